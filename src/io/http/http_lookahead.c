/*
 * Overlapping the requests of independent tasks that each wait for every response.
 *
 * Opening a table is a chain of requests that depends on its catalog and format, so
 * opening hundreds of tables in turn takes many seconds.  Instead of making each of
 * those steps asynchronous, the caller rehearses its tasks.  Each fails at its first
 * unanswered request, which continues in the background.  The next rehearsal gets one
 * step further, and the real run finds its responses waiting.
 *
 * Invariants:
 *
 * 1. A response answers only an equal request with equal credentials.
 * 2. Only requests without side effects have an identity.  Others are sent as usual.
 * 3. The real run uses a response at most once, so a task that repeats a request to
 *    see a change does reach the service.
 * 4. Failures are not kept.  The real run repeats the request, with the usual retries
 *    and error messages.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/text.h"
#include "io/http/http.h"
#include "io/http/http_lookahead.h"

/* Larger responses, and those beyond the total, are left to the real run. */
#define MAX_RESPONSE_BYTES	((size_t) 2 << 20)
#define MAX_TOTAL_BYTES		((size_t) 96 << 20)

/* Accounts for a request's own memory. */
#define REQUEST_BYTES		((size_t) 16 << 10)

typedef struct EarlyRequest
{
	HttpCall   *call;
	size_t		max_body;
	const HttpResponse *response;	/* NULL until awaited, and once used up */
	struct EarlyRequest *next;	/* in Lookahead.pending */
	bool		is_required;
	bool		is_late;		/* left pending without a response */
} EarlyRequest;

typedef struct Lookahead
{
	LakeArena  *arena;
	IoCounters *counters;
	bool		is_rehearsal;
	BytesMap	requests;		/* of EarlyRequest, by request_key() */
	EarlyRequest *pending;
	size_t		bytes;			/* kept, or reserved for pending requests */
	struct Lookahead *outer;	/* the state to restore */
} Lookahead;

static Lookahead lookahead;

/* A rehearsal can teach its caller an ETag, which must not hide the response from the next run. */
static LakeBytes
request_key(LakeArena *arena, const HttpRequest *request)
{
	LakeBuffer	key;

	buffer_init(&key, arena);
	buffer_printf(&key, "%s\n%s %s\n", request->identity, request->method, request->url);
	for (int i = 0; i < request->headers.count; i++)
	{
		const HttpHeader *header = &request->headers.items[i];

		if (strcmp(header->name, "If-None-Match") != 0)
			buffer_printf(&key, "%s: %s\n", header->name, header->value);
	}
	buffer_append_byte(&key, '\n');
	if (request->body.len > 0)
		buffer_append(&key, request->body.data, request->body.len);
	return (LakeBytes) {key.data, key.len};
}

static HttpHeaders
copy_headers(LakeArena *arena, HttpHeaders headers)
{
	HttpHeader *items = lake_alloc_array(arena, (size_t) headers.count, sizeof *items);

	for (int i = 0; i < headers.count; i++)
		items[i] = (HttpHeader) {lake_strdup(arena, headers.items[i].name),
								 lake_strdup(arena, headers.items[i].value)};
	return (HttpHeaders) {headers.count, items};
}

/* Sends a copy of a request, whose own memory and callbacks will soon be gone. */
static void
send_early(LakeArena *scratch, const HttpOptions *options, const HttpRequest *request)
{
	LakeArena  *arena = lookahead.arena;
	HttpOptions once = *options;
	HttpRequest signed_request = *request;
	HttpRequest copy = {.method = request->method, .max_body = request->max_body};
	EarlyRequest *early;
	LakeBytes	key;

	if (copy.max_body == 0 || copy.max_body > MAX_RESPONSE_BYTES)
		copy.max_body = MAX_RESPONSE_BYTES;
	if ((request->dst != NULL && request->max_body > copy.max_body) ||
		lookahead.bytes + copy.max_body > MAX_TOTAL_BYTES)
		return;
	key = request_key(arena, request);
	signed_request.headers = copy_headers(scratch, request->headers);
	if (request->authorize != NULL)
		request->authorize(request->arg, scratch, &signed_request);
	copy.url = lake_strdup(arena, signed_request.url);
	copy.headers = copy_headers(arena, signed_request.headers);
	copy.body = (LakeBytes) {key.data + key.len - request->body.len, request->body.len};
	copy.hedge = request->hedge;
	copy.accept_compression = request->accept_compression;
	once.ca_file = text_copy_or_null(arena, once.ca_file);
	once.proxy = text_copy_or_null(arena, once.proxy);
	once.max_attempts = 1;
	once.counters = lookahead.counters;

	early = lake_alloc(arena, sizeof *early);
	*early = (EarlyRequest) {http_start(arena, &once, &copy), copy.max_body, NULL,
							 lookahead.pending, false, false};
	bytes_map_add(&lookahead.requests, key, early);
	lookahead.pending = early;
	lookahead.bytes += copy.max_body + REQUEST_BYTES;
}

static bool
is_usable(LakeArena *arena, const HttpRequest *request, const HttpResponse *response)
{
	bool		is_conditional = http_header_get(&request->headers, "If-None-Match") != NULL;

	return response != NULL &&
		(http_succeeded(response) || response->status == 404 ||
		 (response->status == HTTP_NOT_MODIFIED && is_conditional)) &&
		(request->max_body == 0 || response->body.len <= request->max_body) &&
		(request->should_retry == NULL ||
		 request->should_retry(request->arg, arena, response) == HTTP_NO_RETRY);
}

/* Implements HttpResponder. */
static bool
respond(LakeArena *arena, const HttpOptions *options, const HttpRequest *request,
		HttpResponse *response)
{
	EarlyRequest *early = bytes_map_find(&lookahead.requests, request_key(arena, request));

	if (early != NULL && is_usable(arena, request, early->response))
	{
		LakeBytes	body = early->response->body;
		void	   *dst = request->dst != NULL && http_succeeded(early->response) ?
			request->dst : lake_alloc(arena, body.len + 1);

		*response = *early->response;
		response->headers = copy_headers(arena, response->headers);
		response->body.data = body.len == 0 ? dst : memcpy(dst, body.data, body.len);
		if (!lookahead.is_rehearsal)
			early->response = NULL;
		return true;
	}
	if (!lookahead.is_rehearsal)
		return false;
	if (early == NULL)
		send_early(arena, options, request);
	else if (early->is_late)
	{
		early->is_late = false;
		early->next = lookahead.pending;
		lookahead.pending = early;
	}
	*response = (HttpResponse) {.failure = "response has not arrived yet",
								.failure_kind = HTTP_ABANDONED};
	return true;
}

void
http_lookahead_begin(LakeArena *arena, IoCounters *counters)
{
	Lookahead  *outer = lake_alloc(arena, sizeof *outer);
	Lookahead	inner = {.arena = arena, .counters = counters, .outer = outer};

	bytes_map_init(&inner.requests, arena);
	*outer = lookahead;
	lookahead = inner;
	http_responder = respond;
}

void
http_lookahead_rehearse(void)
{
	/* Do not wait again for a request that an earlier rehearsal gave up on. */
	lookahead.pending = NULL;
	lookahead.is_rehearsal = true;
}

bool
http_lookahead_wait(void)
{
	bool		has_pending = lookahead.pending != NULL;

	for (; lookahead.pending != NULL; lookahead.pending = lookahead.pending->next)
	{
		EarlyRequest *early = lookahead.pending;

		early->response = http_wait(early->call);
		lookahead.bytes = lookahead.bytes - early->max_body + early->response->body.len;
	}
	return has_pending;
}

bool
http_lookahead_require(void)
{
	for (EarlyRequest *early = lookahead.pending; early != NULL; early = early->next)
		early->is_required = true;
	return lookahead.pending != NULL;
}

void
http_lookahead_wait_required(int64_t *grace_us)
{
	uint64_t	waited_before = http_total_wait_us;

	for (EarlyRequest *early = lookahead.pending; early != NULL; early = early->next)
	{
		if (early->is_required)
			(void) http_wait(early->call);
	}
	*grace_us += (int64_t) (http_total_wait_us - waited_before) / 2;
	for (EarlyRequest **link = &lookahead.pending; *link != NULL;)
	{
		(*link)->is_late = !http_wait_briefly((*link)->call, grace_us);
		if ((*link)->is_late)
			*link = (*link)->next;
		else
			link = &(*link)->next;
	}
	(void) http_lookahead_wait();
}

void
http_lookahead_perform(void)
{
	lookahead.is_rehearsal = false;
}

void
http_lookahead_end(void)
{
	lookahead = *lookahead.outer;
	if (lookahead.outer == NULL)
		http_responder = NULL;
}
