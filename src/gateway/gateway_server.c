/*
 * Receiving, limiting, dispatching and logging requests, with one thread per client.
 *
 * libmicrohttpd's own timeout restarts with every byte, so it cannot stop a client that
 * trickles.  Instead, each client has a deadline, at which the main thread shuts its socket down.
 */
#include <err.h>
#include <microhttpd.h>
#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "gateway/access_token.h"
#include "gateway/gateway_options.h"
#include "gateway/gateway_server.h"
#include "gateway/session_pool.h"

#define MAX_BODY		((size_t) options.max_request_mb << 20)

/* The limit without a token.  Bodies up to this size are exempt from MAX_BUFFERED. */
#define SMALL_BODY		((size_t) 16 << 10)

/* The limit for the requests and responses of all clients together */
#define MAX_BUFFERED	(4 * MAX_BODY)

/* Only responses may use this much more, so that stalled uploads cannot block all loads. */
#define RESPONSE_RESERVE	(MAX_BODY / 2)

/* libpq never shrinks its buffers, so a connection is closed after a larger request. */
#define LARGE_BODY		((size_t) 512 << 10)

#define NO_DEADLINE		INT64_MAX

typedef struct ClientRequest
{
	char	   *target;			/* the path and query, still percent-encoded */
	int64_t		started_ms;
	bool		has_headers;
	char	   *body;
	size_t		length;
	size_t		declared;		/* its Content-Length, or 0 */
	size_t		buffered;		/* its share of total_buffered */
	Login		login;			/* empty unless authenticated */
	Reply		reply;
} ClientRequest;

/* A connection.  Other threads use only the socket, the link and the atomic fields. */
typedef struct GatewayClient
{
	int			socket;
	char		address[64];
	atomic_llong deadline_ms;
	atomic_bool authenticated;	/* has it ever sent a valid token? */
	atomic_bool running;		/* is a complete request being answered? */
	ClientRequest request;
	LIST_ENTRY	(GatewayClient) link;
} GatewayClient;

static struct MHD_Daemon *server;
static atomic_bool started;
static atomic_bool stopping;
static atomic_size_t total_buffered;
static pthread_mutex_t clients_lock = PTHREAD_MUTEX_INITIALIZER;
static LIST_HEAD(, GatewayClient) clients;

/* ---- connections ---- */

static void
restart_deadline(GatewayClient *client)
{
	client->deadline_ms = monotonic_ms() + options.client_timeout * 1000;
}

static void
clear_request(GatewayClient *client)
{
	ClientRequest *request = &client->request;

	total_buffered -= request->buffered;
	free(request->target);
	free(request->body);
	free(request->reply.body);
	explicit_bzero(request, sizeof(*request));
	client->running = false;
	restart_deadline(client);
}

/* At the limit, drops the oldest anonymous client, so that idle strangers lock nobody out. */
static void
make_room(void)
{
	GatewayClient *oldest = NULL;
	int			count = 1;

	for (GatewayClient *client = LIST_FIRST(&clients); client; client = LIST_NEXT(client, link))
	{
		count++;
		if (!client->authenticated && client->deadline_ms != NO_DEADLINE)
			oldest = client;
	}
	if (oldest && count >= options.max_clients)
		shutdown(oldest->socket, SHUT_RDWR);
}

/* The library reports the end of a connection before it closes the socket. */
static void
on_connection(void *arg, struct MHD_Connection *connection, void **context,
			  enum MHD_ConnectionNotificationCode event)
{
	GatewayClient *client = *context;

	pthread_mutex_lock(&clients_lock);
	if (event == MHD_CONNECTION_NOTIFY_STARTED)
	{
		const union MHD_ConnectionInfo *info;

		*context = client = check_allocation(calloc(1, sizeof(*client)));
		info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
		client->socket = info->connect_fd;
		info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
		getnameinfo(info->client_addr, sizeof(struct sockaddr_in6), client->address,
					sizeof(client->address), NULL, 0, NI_NUMERICHOST);
		restart_deadline(client);
		make_room();
		LIST_INSERT_HEAD(&clients, client, link);
	}
	else
	{
		LIST_REMOVE(client, link);
		clear_request(client);
		free(client);
	}
	pthread_mutex_unlock(&clients_lock);
}

bool
server_enforce_deadlines(void)
{
	int64_t		now_ms = monotonic_ms();
	bool		running = false;

	pthread_mutex_lock(&clients_lock);
	for (GatewayClient *client = LIST_FIRST(&clients); client; client = LIST_NEXT(client, link))
	{
		if (client->deadline_ms <= now_ms)
			shutdown(client->socket, SHUT_RDWR);
		else if (client->running)
			running = true;
	}
	pthread_mutex_unlock(&clients_lock);
	return running;
}

/* ---- the log ---- */

/* Prints a quoted field of at most 500 bytes, escaped so that it cannot forge another. */
static void
log_field(const char *text, size_t length)
{
	fputs(" \"", stderr);
	for (size_t i = 0; i < length && i < 500 && text[i] != '\0'; i++)
	{
		unsigned char c = (unsigned char) text[i];

		if (c == '"' || c == '\\')
			fputc('\\', stderr);
		if (c < ' ' || c > '~')
			fprintf(stderr, "\\x%02x", c);
		else
			fputc(c, stderr);
	}
	fputc('"', stderr);
}

/* Leaves out the query, in which a client might have put its credentials. */
static void
log_request(const GatewayClient *client, const char *method)
{
	const ClientRequest *request = &client->request;
	time_t		now = time(NULL);
	struct tm	fields;
	char		timestamp[32];

	strftime(timestamp, sizeof(timestamp), "%FT%TZ", gmtime_r(&now, &fields));
	flockfile(stderr);
	fprintf(stderr, "%s %s", timestamp, client->address);
	log_field(request->login.role, SIZE_MAX);
	log_field(method, SIZE_MAX);
	log_field(request->target, strcspn(request->target, "?"));
	fprintf(stderr, " %u %dms", request->reply.status,
			(int) (monotonic_ms() - request->started_ms));
	if (request->reply.note[0] != '\0')
		log_field(request->reply.note, SIZE_MAX);
	fputc('\n', stderr);
	funlockfile(stderr);
}

/* After startup, the library's messages may quote what a client sent. */
static void
log_startup_error(void *arg, const char *format, va_list arguments)
{
	if (!started)
		vfprintf(stderr, format, arguments);
}

/* ---- requests ---- */

/* Only this callback sees the target before it is decoded.  Returns the request's context. */
static void *
on_request_line(void *arg, const char *target, struct MHD_Connection *connection)
{
	GatewayClient *client;

	client = MHD_get_connection_info(connection,
									 MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
	clear_request(client);
	client->request.target = check_allocation(strdup(target ? target : ""));
	client->request.started_ms = monotonic_ms();
	return client;
}

static void
on_request_end(void *arg, struct MHD_Connection *connection, void **context,
			   enum MHD_RequestTerminationCode reason)
{
	if (*context)
		clear_request(*context);
}

/* Records that a request now holds "size" bytes, and returns whether there is room for them. */
static bool
set_buffered(ClientRequest *request, size_t size)
{
	size_t		change = size - request->buffered;
	size_t		total = atomic_fetch_add(&total_buffered, change) + change;
	size_t		limit = MAX_BUFFERED + (request->reply.body ? RESPONSE_RESERVE : 0);

	request->buffered = size;
	return size <= SMALL_BODY || total <= limit || total == size;
}

static void
discard_body(ClientRequest *request)
{
	free(request->body);
	request->body = NULL;
	set_buffered(request, 0);
}

/*
 * A body also needs room for libpq's copy.  Reserving its declared length at once keeps
 * concurrent uploads from all failing halfway.
 */
static void
append_body(ClientRequest *request, const char *data, size_t size)
{
	size_t		length = request->length + size;
	size_t		expected = length > request->declared ? length : request->declared;

	if (expected > (request->login.role[0] != '\0' ? MAX_BODY : SMALL_BODY))
		reply_error(&request->reply, 413, "BadRequestException", "the request is too large");
	else if (expected > SMALL_BODY && 2 * expected > request->buffered &&
			 !set_buffered(request, 2 * expected))
		reply_unavailable(&request->reply, "too many large requests are in progress");
	else
	{
		request->body = check_allocation(realloc(request->body, length + 1));
		memcpy(request->body + request->length, data, size);
		request->body[length] = '\0';
		request->length = length;
		return;
	}
	discard_body(request);
}

/* The caller keeps its database connection meanwhile, which limits the responses that wait. */
static bool
await_room(ClientRequest *request, size_t size)
{
	int64_t		deadline_ms = monotonic_ms() + options.lock_timeout * 1000;

	while (!set_buffered(request, size))
	{
		set_buffered(request, 0);
		if (monotonic_ms() >= deadline_ms)
			return false;
		usleep(5000);
	}
	return true;
}

static void
forward_request(ClientRequest *request, const char *method)
{
	Reply	   *reply = &request->reply;
	PoolSlot   *slot = pool_acquire(&request->login, reply);

	if (slot == NULL)
		return;
	session_run(slot->conn, method, request->target, request->body, request->length, reply);
	if (request->length > LARGE_BODY)
	{
		PQfinish(slot->conn);
		slot->conn = NULL;
	}
	discard_body(request);

	/* The outcome of a change is reported even if there is no room. */
	if (reply->body && !await_room(request, strlen(reply->body)) && method_is_safe(method))
		reply_unavailable(reply, "too many large responses are in progress");
	pool_release(slot);
}

static enum MHD_Result
send_reply(struct MHD_Connection *connection, Reply *reply)
{
	size_t		length = reply->body ? strlen(reply->body) : 0;
	struct MHD_Response *response;
	enum MHD_Result result;

	response = MHD_create_response_from_buffer(length, reply->body, MHD_RESPMEM_MUST_FREE);
	check_allocation(response);
	reply->body = NULL;
	MHD_add_response_header(response, "Cache-Control", "no-store");
	if (length > 0)
		MHD_add_response_header(response, "Content-Type", "application/json");
	if (reply->status == 401)
		MHD_add_response_header(response, "WWW-Authenticate", "Bearer realm=\"lakefdw\"");
	if (reply->status == 503)
		MHD_add_response_header(response, "Retry-After", "1");
	if (stopping)
		MHD_add_response_header(response, "Connection", "close");
	result = MHD_queue_response(connection, reply->status, response);
	MHD_destroy_response(response);
	return result;
}

/*
 * Called after the headers, for each part of the body, and at its end.  The body of a refused
 * request is skipped, since closing the connection would keep the client from seeing the error.
 */
static enum MHD_Result
on_request(void *arg, struct MHD_Connection *connection, const char *path, const char *method,
		   const char *version, const char *data, size_t *size, void **context)
{
	GatewayClient *client = *context;
	ClientRequest *request = &client->request;
	Reply	   *reply = &request->reply;
	bool		is_health = method_is_safe(method) && strcmp(path, "/health") == 0;
	bool		is_grant = strcmp(method, "POST") == 0 && strcmp(path, "/v1/oauth/tokens") == 0;
	const char *authorization;

	authorization = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Authorization");
	if (!request->has_headers)
	{
		const char *length = MHD_lookup_connection_value(connection, MHD_HEADER_KIND,
														 "Content-Length");

		request->has_headers = true;
		request->declared = length ? strtoul(length, NULL, 10) : 0;
		if (is_health || is_grant)
			return MHD_YES;
		if (token_authenticate(authorization, &request->login))
			client->authenticated = true;
		else
			reply_error(reply, 401, "NotAuthorizedException",
						"the bearer token is missing, invalid or expired");
		return MHD_YES;
	}
	if (*size > 0)
	{
		if (reply->status == 0)
			append_body(request, data, *size);
		*size = 0;
		return MHD_YES;
	}

	/* Set these before testing "stopping", or server_stop() could miss us. */
	client->deadline_ms = NO_DEADLINE;
	client->running = true;
	if (reply->status == 0)
	{
		if (stopping)
			reply_unavailable(reply, "the catalog is shutting down");
		else if (is_grant)
			token_grant(client->address, authorization, request->body, &request->login, reply);
		else if (!is_health)
			forward_request(request, method);
		else if (database_is_ready())
			reply_printf(reply, 200, "{\"status\":\"ok\"}");
		else
			reply_unavailable(reply, "the database does not accept connections");
	}
	log_request(client, method);
	restart_deadline(client);
	return send_reply(connection, reply);
}

void
server_start(int listener, const char *certificate, const char *key)
{
	server = MHD_start_daemon(MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD |
							  MHD_USE_ITC | MHD_USE_ERROR_LOG | (key ? MHD_USE_TLS : 0),
							  0, NULL, NULL, on_request, NULL,
							  MHD_OPTION_EXTERNAL_LOGGER, log_startup_error, NULL,
							  MHD_OPTION_LISTEN_SOCKET, listener,
							  MHD_OPTION_CONNECTION_LIMIT, (unsigned) options.max_clients,
							  MHD_OPTION_THREAD_STACK_SIZE, (size_t) 1 << 20,
							  MHD_OPTION_NOTIFY_CONNECTION, on_connection, NULL,
							  MHD_OPTION_URI_LOG_CALLBACK, on_request_line, NULL,
							  MHD_OPTION_NOTIFY_COMPLETED, on_request_end, NULL,
							  key ? MHD_OPTION_HTTPS_MEM_KEY : MHD_OPTION_END, key,
							  MHD_OPTION_HTTPS_MEM_CERT, certificate,
							  MHD_OPTION_HTTPS_PRIORITIES, "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1",
							  MHD_OPTION_END);
	if (server == NULL)
		errx(1, "could not start the HTTP server");
	started = true;
}

void
server_stop(void)
{
	stopping = true;
	shutdown(MHD_quiesce_daemon(server), SHUT_RDWR);
	while (server_enforce_deadlines())
		usleep(10000);
	MHD_stop_daemon(server);
}
