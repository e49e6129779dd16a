/*
 * Configuration and callbacks of a libcurl easy handle.  The callbacks run
 * while the process waits for any request, and must not throw.
 */
#include <stdarg.h>
#include <sys/socket.h>

#include "io/http/http_time.h"
#include "io/http/http_transfer.h"

#if !CURL_AT_LEAST_VERSION(7, 87, 0)
#error "libcurl 7.87 or later is required"
#endif

#define MAX_HEADER_BYTES	((size_t) 128 << 10)
#define MAX_ERROR_BODY		((size_t) 1 << 20)

/* A request delayed for longer, as by an idle cursor, is authorized again. */
#define MAX_SIGNATURE_AGE_US (INT64_C(120) * 1000000)

#define SET_OPTION(transfer, option, value) \
	check_setup(curl_easy_setopt((transfer)->easy, option, value))

void
transfer_fail(HttpTransfer *transfer, HttpFailureKind kind, const char *fmt,...)
{
	va_list		args;

	if (transfer->failure_kind != HTTP_NO_FAILURE)
		return;
	transfer->failure_kind = kind;
	va_start(args, fmt);
	vsnprintf(transfer->failure, sizeof transfer->failure, fmt, args);
	va_end(args);
}

bool
transfer_is_decisive(const HttpTransfer *transfer)
{
	return transfer->status / 100 == 2 || transfer->status == 404;
}

/* ---- callbacks ---- */

/* Called for each part of a response.  Returns false if a rival has taken over. */
static bool
note_response(HttpTransfer *transfer)
{
	if (transfer->failure_kind != HTTP_NO_FAILURE)
		return false;
	transfer->stalled_us = 0;
	for (HttpTransfer *t = transfer->rival; t != transfer; t = t->rival)
	{
		if (transfer_is_decisive(transfer))
			transfer_fail(t, HTTP_TRANSIENT, "request was superseded");
	}
	return true;
}

/* Appends to a buffer that will not exceed limit.  Returns len, or 0. */
static size_t
try_append(HttpTransfer *transfer, LakeBuffer *buffer, const char *data,
		   size_t len, size_t limit)
{
	size_t		needed = buffer->len + len;

	if (needed >= buffer->capacity)
	{
		/* The extra byte is for a terminating NUL. */
		size_t		capacity = (needed < limit / 2 ? needed * 2 : limit) + 1;
		uint8_t    *grown = lake_alloc_try(buffer->arena, capacity);

		if (grown == NULL)
		{
			transfer_fail(transfer, HTTP_NO_MEMORY, "out of memory");
			return 0;
		}
		if (buffer->data != NULL)
		{
			memcpy(grown, buffer->data, buffer->len);
			lake_free(buffer->arena, buffer->data);
		}
		buffer->data = grown;
		buffer->capacity = capacity;
	}
	memcpy(buffer->data + buffer->len, data, len);
	buffer->len = needed;
	return len;
}

static size_t
on_header(char *data, size_t size, size_t count, void *arg)
{
	HttpTransfer *transfer = arg;
	size_t		len = size * count;
	long		status = 0;

	/* Discard the headers of an interim (1xx) response. */
	curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
	if (status >= 200 && transfer->status < 200)
		transfer->headers.len = 0;
	transfer->status = (int) status;
	if (!note_response(transfer))
		return 0;
	if (transfer->headers.len == 0 && transfer_is_decisive(transfer))
		transfer->latency_us = transfer->waited_us + 1;
	if (len > MAX_HEADER_BYTES - transfer->headers.len)
	{
		transfer_fail(transfer, HTTP_TOO_LARGE, "response headers are too long");
		return 0;
	}
	return try_append(transfer, &transfer->headers, data, len, MAX_HEADER_BYTES);
}

static size_t
on_body(char *data, size_t size, size_t count, void *arg)
{
	HttpTransfer *transfer = arg;
	const HttpRequest *request = &transfer->request;
	LakeBuffer *body = &transfer->body;
	size_t		len = size * count;

	if (!note_response(transfer))
		return 0;
	transfer->bytes_received += len;
	if (transfer->status / 100 != 2)
	{
		size_t		room = MAX_ERROR_BODY - body->len;

		transfer->is_truncated = len > room;
		return try_append(transfer, body, data, len > room ? room : len, MAX_ERROR_BODY);
	}
	if (transfer->bytes_received > request->max_body)
	{
		transfer_fail(transfer, HTTP_TOO_LARGE, "response is longer than %zu bytes",
					  request->max_body);
		return 0;
	}
	if (request->dst == NULL)
		return try_append(transfer, body, data, len, request->max_body);
	memcpy((char *) request->dst + transfer->dst_len, data, len);
	transfer->dst_len += len;
	return len;
}

static int
on_progress(void *arg, curl_off_t download_size, curl_off_t downloaded,
			curl_off_t upload_size, curl_off_t uploaded)
{
	HttpTransfer *transfer = arg;

	(void) download_size;
	(void) downloaded;
	(void) upload_size;
	if (transfer->bytes_sent != (uint64_t) uploaded)
		transfer->stalled_us = 0;
	transfer->bytes_sent = (uint64_t) uploaded;
	return 0;
}

/*
 * Called when a connection is ready, just before the request is sent.  If a
 * reused connection closes without a response, libcurl silently sends the
 * request again, whatever its method.  We see that as a second call.
 */
static int
on_send(void *arg, char *remote_ip, char *local_ip, int remote_port, int local_port)
{
	HttpTransfer *transfer = arg;

	(void) remote_ip;
	(void) local_ip;
	(void) remote_port;
	(void) local_port;
	if (transfer->sends > 0 && transfer->request.at_most_once)
		transfer_fail(transfer, HTTP_TRANSIENT, "server closed the connection unexpectedly");
	if (http_monotonic_us() - transfer->prepared_us > MAX_SIGNATURE_AGE_US)
		transfer_fail(transfer, HTTP_TRANSIENT, "request expired before it was sent");
	if (transfer->failure_kind != HTTP_NO_FAILURE)
		return CURL_PREREQFUNC_ABORT;
	transfer->sends++;
	transfer->stalled_us = 0;
	return CURL_PREREQFUNC_OK;
}

/* Programs that the host runs must not inherit our connections. */
static curl_socket_t
on_open_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *address)
{
	(void) arg;
	(void) purpose;
	return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

/* ---- setup ---- */

static void
check_setup(CURLcode result)
{
	if (result != CURLE_OK)
		lake_throw(result == CURLE_OUT_OF_MEMORY ? LAKE_ERROR_NO_MEMORY : LAKE_ERROR_IO,
				   "could not prepare HTTP request: %s", curl_easy_strerror(result));
}

static void
set_callbacks(HttpTransfer *transfer)
{
	SET_OPTION(transfer, CURLOPT_PRIVATE, transfer);
	SET_OPTION(transfer, CURLOPT_ERRORBUFFER, transfer->curl_error);
	SET_OPTION(transfer, CURLOPT_HEADERFUNCTION, on_header);
	SET_OPTION(transfer, CURLOPT_HEADERDATA, transfer);
	SET_OPTION(transfer, CURLOPT_WRITEFUNCTION, on_body);
	SET_OPTION(transfer, CURLOPT_WRITEDATA, transfer);
	SET_OPTION(transfer, CURLOPT_XFERINFOFUNCTION, on_progress);
	SET_OPTION(transfer, CURLOPT_XFERINFODATA, transfer);
	SET_OPTION(transfer, CURLOPT_NOPROGRESS, 0L);
	SET_OPTION(transfer, CURLOPT_PREREQFUNCTION, on_send);
	SET_OPTION(transfer, CURLOPT_PREREQDATA, transfer);
	SET_OPTION(transfer, CURLOPT_OPENSOCKETFUNCTION, on_open_socket);
}

static void
set_transport(HttpTransfer *transfer)
{
	const HttpOptions *options = transfer->options;

	SET_OPTION(transfer, CURLOPT_PROTOCOLS_STR, "http,https");
	SET_OPTION(transfer, CURLOPT_NOSIGNAL, 1L);
	SET_OPTION(transfer, CURLOPT_TCP_KEEPALIVE, 1L);
	SET_OPTION(transfer, CURLOPT_BUFFERSIZE, 128L * 1024);

	/* Object stores limit the throughput of each connection. */
	SET_OPTION(transfer, CURLOPT_HTTP_VERSION, (long) CURL_HTTP_VERSION_1_1);

	/* On cancel, detach a resolver thread instead of waiting for it. */
	SET_OPTION(transfer, CURLOPT_QUICK_EXIT, 1L);

	/*
	 * Racing with the server's idle timeout would leave the outcome unknown,
	 * so a request that cannot be repeated needs a recently used connection.
	 */
	SET_OPTION(transfer, CURLOPT_MAXAGE_CONN, transfer->request.at_most_once ? 2L : 60L);

	SET_OPTION(transfer, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
	if (options->proxy != NULL)
	{
		SET_OPTION(transfer, CURLOPT_PROXY, options->proxy);
		SET_OPTION(transfer, CURLOPT_NOPROXY, "");
	}

	SET_OPTION(transfer, CURLOPT_SSLVERSION, (long) CURL_SSLVERSION_TLSv1_2);
	if (options->ca_file != NULL)
	{
		SET_OPTION(transfer, CURLOPT_CAINFO, options->ca_file);
		SET_OPTION(transfer, CURLOPT_PROXY_CAINFO, options->ca_file);
	}

	/*
	 * If it also has a CA directory, libcurl parses the CA file again for
	 * each connection.  Not every TLS library supports these two options.
	 */
	if (options->ca_file != NULL || curl_version_info(CURLVERSION_NOW)->cainfo != NULL)
		curl_easy_setopt(transfer->easy, CURLOPT_CAPATH, NULL);
	curl_easy_setopt(transfer->easy, CURLOPT_CA_CACHE_TIMEOUT, 300L);
}

static void
add_header_line(HttpTransfer *transfer, const char *line)
{
	struct curl_slist *list = curl_slist_append(transfer->header_list, line);

	if (list == NULL)
		check_setup(CURLE_OUT_OF_MEMORY);
	transfer->header_list = list;
}

/* To libcurl, "Name;" is an empty header and "Name:" removes a default one. */
static void
set_headers(HttpTransfer *transfer)
{
	const HttpHeaders *headers = &transfer->request.headers;

	for (int i = 0; i < headers->count; i++)
	{
		const HttpHeader *header = &headers->items[i];
		const char *value = header->value + strspn(header->value, " \t");

		add_header_line(transfer, lake_printf(transfer->arena, "%s%s%s", header->name,
											  value[0] == '\0' ? ";" : ": ", value));
	}
	if (http_header_get(headers, "Content-Type") == NULL)
		add_header_line(transfer, "Content-Type:");
	if (http_header_get(headers, "Expect") == NULL)
		add_header_line(transfer, "Expect:");
	SET_OPTION(transfer, CURLOPT_HTTPHEADER, transfer->header_list);
	SET_OPTION(transfer, CURLOPT_USERAGENT, "lakefdw/" LAKE_VERSION);
	if (transfer->request.accept_compression)
		SET_OPTION(transfer, CURLOPT_ACCEPT_ENCODING, "gzip");
}

void
transfer_prepare(HttpTransfer *transfer, LakeArena *arena,
				 const HttpOptions *options, const HttpRequest *request)
{
	bool		follows_failure = transfer->failure_kind != HTTP_NO_FAILURE;

	*transfer = (HttpTransfer) {.arena = arena, .options = options, .request = *request,
								.rival = transfer->rival};
	transfer->prepared_us = http_monotonic_us();
	buffer_init(&transfer->headers, arena);
	buffer_init(&transfer->body, arena);
	transfer->easy = curl_easy_init();
	if (transfer->easy == NULL)
		check_setup(CURLE_OUT_OF_MEMORY);
	set_callbacks(transfer);
	set_transport(transfer);
	set_headers(transfer);

	/* Whatever broke one connection may have broken all the idle ones too. */
	SET_OPTION(transfer, CURLOPT_FRESH_CONNECT, (long) follows_failure);

	SET_OPTION(transfer, CURLOPT_URL, request->url);
	SET_OPTION(transfer, CURLOPT_PATH_AS_IS, 1L);
	SET_OPTION(transfer, CURLOPT_CUSTOMREQUEST, request->method);
	if (strcmp(request->method, "HEAD") == 0)
		SET_OPTION(transfer, CURLOPT_NOBODY, 1L);
	else if (request->body.len > 0 || strcmp(request->method, "PUT") == 0 ||
			 strcmp(request->method, "POST") == 0)
	{
		SET_OPTION(transfer, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t) request->body.len);
		SET_OPTION(transfer, CURLOPT_POSTFIELDS,
				   request->body.len > 0 ? (const char *) request->body.data : "");
	}
}

bool
transfer_can_repeat(const HttpTransfer *transfer)
{
	return http_monotonic_us() - transfer->prepared_us < MAX_SIGNATURE_AGE_US / 2;
}

void
transfer_repeat(HttpTransfer *transfer, const HttpTransfer *original)
{
	HttpRequest request = original->request;
	int64_t		signed_us = original->prepared_us;

	transfer_prepare(transfer, original->arena, original->options, &request);
	transfer->prepared_us = signed_us;
}

/* ---- results ---- */

/* libcurl's detailed message is mostly avoided: it can quote a proxy password. */
static void
record_failure(HttpTransfer *transfer, CURLcode result)
{
	long		os_error = 0;
	long		proxy_status = 0;

	curl_easy_getinfo(transfer->easy, CURLINFO_HTTP_CONNECTCODE, &proxy_status);
	if (proxy_status >= 300)
		transfer_fail(transfer, proxy_status >= 500 ? HTTP_TRANSIENT : HTTP_PERMANENT,
					  "proxy refused the connection with HTTP status %ld", proxy_status);

	switch (result)
	{
		case CURLE_COULDNT_RESOLVE_HOST:
			transfer_fail(transfer, HTTP_TRANSIENT, "could not resolve host name");
			break;
		case CURLE_COULDNT_CONNECT:
			curl_easy_getinfo(transfer->easy, CURLINFO_OS_ERRNO, &os_error);
			transfer_fail(transfer, HTTP_TRANSIENT, "could not connect to server%s%s",
						  os_error == 0 ? "" : ": ",
						  os_error == 0 ? "" : strerror((int) os_error));
			break;
		case CURLE_GOT_NOTHING:
		case CURLE_PARTIAL_FILE:
		case CURLE_RECV_ERROR:
		case CURLE_SEND_ERROR:
			transfer_fail(transfer, HTTP_TRANSIENT, "server closed the connection unexpectedly");
			break;
		case CURLE_PEER_FAILED_VERIFICATION:
			transfer_fail(transfer, HTTP_PERMANENT, "could not verify server certificate: %s",
						  transfer->curl_error);
			break;
		case CURLE_SSL_CACERT_BADFILE:
			transfer_fail(transfer, HTTP_PERMANENT, "could not load CA certificates");
			break;
		case CURLE_UNSUPPORTED_PROTOCOL:
		case CURLE_URL_MALFORMAT:
			transfer_fail(transfer, HTTP_PERMANENT, "%s", curl_easy_strerror(result));
			break;
		case CURLE_OUT_OF_MEMORY:
			transfer_fail(transfer, HTTP_NO_MEMORY, "out of memory");
			break;
		default:
			transfer_fail(transfer, HTTP_TRANSIENT, "%s", curl_easy_strerror(result));
			break;
	}
}

/* libcurl reports success if the connection closes within the headers. */
static bool
has_complete_headers(const HttpTransfer *transfer)
{
	const LakeBuffer *headers = &transfer->headers;

	return transfer->status >= 200 && headers->len > 0 &&
		(memmem(headers->data, headers->len, "\n\r\n", 3) != NULL ||
		 memmem(headers->data, headers->len, "\n\n", 2) != NULL);
}

void
transfer_finish(HttpTransfer *transfer, CURLcode result)
{
	if (transfer->easy == NULL)
		return;
	if (result == CURLE_OK && !has_complete_headers(transfer))
		result = CURLE_PARTIAL_FILE;
	if (result != CURLE_OK && !transfer->is_truncated)
		record_failure(transfer, result);
	curl_easy_cleanup(transfer->easy);
	curl_slist_free_all(transfer->header_list);
	transfer->easy = NULL;
	transfer->header_list = NULL;
	transfer->finished_us = http_monotonic_us();
}

/* Some proxies send 408 or 499 when they abandon a request they have forwarded. */
static bool
is_ambiguous_status(int status)
{
	return status == 408 || status >= 499;
}

HttpResponse
transfer_response(HttpTransfer *transfer)
{
	HttpResponse response = {.body.data = (const uint8_t *) ""};
	LakeBytes	headers = {transfer->headers.data, transfer->headers.len};

	if (transfer->failure_kind != HTTP_NO_FAILURE)
	{
		response.failure_kind = transfer->failure_kind;
		response.failure = lake_strdup(transfer->arena, transfer->failure);
		response.is_ambiguous = transfer->sends > 0;
		return response;
	}
	response.status = transfer->status;
	response.is_ambiguous = transfer->sends > 1 || is_ambiguous_status(response.status);
	response.headers = http_headers_parse(transfer->arena, headers);
	if (http_succeeded(&response) && transfer->request.dst != NULL)
		response.body = (LakeBytes) {transfer->request.dst, transfer->dst_len};
	else
		response.body = (LakeBytes) {(uint8_t *) buffer_cstring(&transfer->body),
									 transfer->body.len};
	return response;
}
