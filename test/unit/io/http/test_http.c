/*
 * The HTTP client against a scripted server.
 */
#include <dirent.h>
#include <netdb.h>
#include <semaphore.h>
#include <sys/syscall.h>

#include "http_server.h"
#include "unit.h"

#include "base/text.h"
#include "io/http/http.h"
#include "io/http/http_pool.h"
#include "io/http/http_time.h"
#include "io/http/url.h"

static const HttpOptions quick = {.backoff_ms = 1};
static const HttpOptions single = {.max_attempts = 1};

static HttpCall *
start_get(LakeArena *arena, const HttpOptions *options, const char *url)
{
	HttpRequest request = {.method = "GET", .url = url};

	return http_start(arena, options, &request);
}

static const HttpResponse *
get(LakeArena *arena, const HttpOptions *options, const char *url)
{
	return http_wait(start_get(arena, options, url));
}

static const HttpResponse *
post_once(LakeArena *arena, const char *url)
{
	HttpRequest request = {.method = "POST", .url = url, .at_most_once = true};

	request.body = text_as_bytes("commit");
	return http_perform(arena, &quick, &request);
}

static char *
filler(LakeArena *arena, size_t len)
{
	return memset(lake_alloc(arena, len + 1), 'x', len);
}

static int
count_fds(void)
{
	DIR		   *directory = opendir("/proc/self/fd");
	int			count = 0;

	while (readdir(directory) != NULL)
		count++;
	closedir(directory);
	return count;
}

/* Runs first, so that no idle connection can be closed in the meantime. */
static void
failures_leak_nothing(LakeArena *arena)
{
	ServerReply replies[750] = {0};
	LakeArena  *scratch = lake_arena_create(arena, "scratch");
	TestServer *server;
	int			fds;
	int			acquired;

	for (int i = 0; i < 750; i++)
		replies[i] = (ServerReply) {.body = "data", .fault = i % 2 ? FAULT_RESET : FAULT_TRUNCATE};
	http_pool_init();
	fds = count_fds();
	acquired = lake_fds_acquired;
	server = server_start(arena, replies, 750);
	for (int i = 0; i < 1000; i++)
	{
		HttpCall   *call;

		if (i == 750)
			server_stop(server);
		call = start_get(scratch, &single, server->url);
		if (i % 3 != 0)
			CHECK_INT(http_wait(call)->failure_kind, HTTP_TRANSIENT);
		lake_arena_reset(scratch);
	}
	CHECK_INT(count_fds(), fds);
	CHECK_INT(lake_fds_acquired, acquired);
}

static void
sends_requests_unchanged(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, {.headers = "ETag:  \"1\" \r\n", .body = "ok"});
	IoCounters	counters = {0};
	HttpOptions options = {.counters = &counters};
	HttpRequest request = {.method = "PUT", .body = text_as_bytes(filler(arena, 3000000))};
	const HttpResponse *response;

	request.url = url_join(arena, server->url, "a/..//b%2F?uploads&p=%2B");
	http_header_set(arena, &request.headers, "x-empty", "");
	response = http_perform(arena, &options, &request);
	CHECK_STRING((const char *) response->body.data, "ok");
	CHECK_STRING(http_header_get(&response->headers, "etag"), "\"1\"");
	CHECK(server_saw(server, 0, "PUT /a/..//b%2F?uploads&p=%2B HTTP/1.1"));
	CHECK(server_saw(server, 0, "\nx-empty:\r"));
	CHECK(!server_saw(server, 0, "Content-Type") && !server_saw(server, 0, "Expect"));
	CHECK_INT(server->requests[0].body.len, 3000000);
	CHECK_INT(counters.bytes_sent, 3000000);
	CHECK_INT(counters.bytes_received, 2);

	request.body.len = 0;
	http_perform(arena, NULL, &request);
	CHECK(server_saw(server, 1, "Content-Length: 0"));
	request.method = "HEAD";
	response = http_perform(arena, NULL, &request);
	CHECK_INT(http_header_get_int(&response->headers, "Content-Length"), 2);
	CHECK_INT(server->connection_count, 1);
}

static void
rejects_injection(LakeArena *arena)
{
	HttpHeader	header = {"a", "b\r\nc: d"};
	HttpRequest request = {.method = "GET", .url = "http://127.0.0.1:1", .headers = {1, &header}};

	CHECK_THROWS(LAKE_ERROR_INVALID, "control character", http_start(arena, NULL, &request));
	header = (HttpHeader) {"a\nb", "c"};
	CHECK_THROWS(LAKE_ERROR_INVALID, "header name", http_start(arena, NULL, &request));
	request.method = "GET /";
	CHECK_THROWS(LAKE_ERROR_INVALID, "method", http_start(arena, NULL, &request));
	CHECK_THROWS(LAKE_ERROR_INVALID, "URL", get(arena, NULL, "file:///etc/passwd"));
}

static void
retries_transient_failures(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, {.fault = FAULT_RESET},
									 {.fault = FAULT_TRUNCATE_HEADERS},
									 {.status = 429}, {.status = 503, .body = "slow down"},
									 {.body = "XXXX", .fault = FAULT_TRUNCATE},
									 {.body = "data"}, {.status = 500});
	IoCounters	counters = {0};
	HttpOptions options = {.backoff_ms = 1, .max_attempts = 6, .counters = &counters};
	char		dst[5] = "";
	HttpRequest request = {.method = "GET", .url = server->url, .dst = dst, .max_body = 4};

	CHECK(http_perform(arena, &options, &request)->is_ambiguous);
	CHECK_STRING(dst, "data");
	CHECK_INT(counters.requests, 6);
	CHECK_INT(counters.retries, 5);
	CHECK(counters.wait_us > 0);
	CHECK_THROWS(LAKE_ERROR_IO, "read: HTTP status 500: why",
				 http_throw(get(arena, &options, server->url), "why", "read"));
	CHECK_INT(server->request_count, 12);
}

static void
retries_on_a_new_connection(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, {.status = 200}, {.status = 200}, {.status = 200},
									 {.body = "data", .fault = FAULT_TRUNCATE}, {.status = 200});
	HttpCall   *calls[3];

	/* Delay the replies, so that each request leaves a connection in the pool. */
	pthread_mutex_lock(&server->lock);
	for (int i = 0; i < 3; i++)
		calls[i] = start_get(arena, &single, server->url);
	pthread_mutex_unlock(&server->lock);
	for (int i = 0; i < 3; i++)
		http_wait(calls[i]);
	CHECK_INT(server->connection_count, 3);
	CHECK_INT(get(arena, &quick, server->url)->attempts, 2);
	CHECK_INT(server->connection_count, 4);
}

static void
honors_retry_after(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, {.status = 429, .headers = "Retry-After: 1\r\n"},
									 {.status = 503,
									  .headers = "Retry-After: Fri, 01 Jan 2500 00:00:00 GMT\r\n"});
	int64_t		start = http_monotonic_us();

	/* The second delay exceeds the deadline. */
	CHECK_INT(get(arena, &quick, server->url)->attempts, 2);
	CHECK(http_monotonic_us() - start >= 1000000);
}

static void
sends_at_most_once(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, {.status = 429}, {.status = 200}, {.status = 503},
									 {.fault = FAULT_CLOSE}, {.status = 200},
									 {.fault = FAULT_CLOSE}, {.status = 412});
	const HttpResponse *response = post_once(arena, server->url);

	CHECK(response->status == 200 && !response->is_ambiguous);
	response = post_once(arena, server->url);
	CHECK(response->status == 503 && response->is_ambiguous);

	/* libcurl would resend this one, because its connection was reused. */
	response = post_once(arena, server->url);
	CHECK(response->status == 0 && response->is_ambiguous);
	CHECK_INT(server->request_count, 4);

	/* Where that resend is allowed, it is reported. */
	get(arena, &single, server->url);
	response = get(arena, &single, server->url);
	CHECK(response->status == 412 && response->is_ambiguous);

	server_stop(server);
	response = post_once(arena, server->url);
	CHECK(response->attempts > 1 && !response->is_ambiguous);
	CHECK_THROWS(LAKE_ERROR_CONNECTION, "could not connect", http_throw(response, NULL, "x"));
}

static void
fetch_token(void *url, LakeArena *arena, HttpRequest *copy)
{
	CHECK_INT(copy->headers.count, 0);
	http_header_set(arena, &copy->headers, "Token",
					(const char *) get(arena, NULL, url)->body.data);
}

static HttpRetry
is_first_attempt(void *arg, LakeArena *arena, const HttpResponse *response)
{
	(void) arg;
	(void) arena;
	return response->attempts == 1 ? HTTP_RETRY : HTTP_NO_RETRY;
}

static void
authorizes_each_attempt(LakeArena *arena)
{
	TestServer *issuer = TEST_SERVER(arena, {.body = "old"}, {.body = "new"});
	TestServer *server = TEST_SERVER(arena, {.status = 401}, {.status = 403}, {.body = "<Error/>"});
	HttpRequest request = {
		.method = "POST", .url = server->url, .at_most_once = true,
		.authorize = fetch_token, .should_retry = is_first_attempt, .arg = (void *) issuer->url,
	};

	CHECK_THROWS(LAKE_ERROR_AUTH, "403",
				 http_throw(http_perform(arena, &quick, &request), NULL, "x"));
	CHECK(server_saw(server, 0, "Token: old") && server_saw(server, 1, "Token: new"));
	CHECK(http_perform(arena, &quick, &request)->is_ambiguous);
	CHECK_INT(server->request_count, 3);
}

static atomic_int skipped_seconds;

/* Replaces the C library's clock with one that a test can advance. */
int
clock_gettime(clockid_t id, struct timespec *now)
{
	int			result = (int) syscall(SYS_clock_gettime, id, now);

	if (id == CLOCK_MONOTONIC)
		now->tv_sec += skipped_seconds;
	return result;
}

static void
times_out_only_while_waiting(LakeArena *arena)
{
	TestServer *stalled = TEST_SERVER(arena, {.fault = FAULT_STALL},
									  {.body = "data", .fault = FAULT_STALL_BODY});
	TestServer *server = TEST_SERVER(arena, {.status = 503}, {.status = 200});
	HttpOptions options = {.stall_timeout_ms = 50, .deadline_ms = 40, .backoff_ms = 1};
	HttpCall   *call;

	CHECK_INT(get(arena, &options, stalled->url)->attempts, 1);
	CHECK_STRING(get(arena, &options, stalled->url)->failure, "timed out while waiting for server");

	options.connect_timeout_ms = options.stall_timeout_ms = options.deadline_ms = 60000;
	options.max_attempts = 2;
	call = start_get(arena, &options, server->url);
	skipped_seconds += 61;
	CHECK_INT(http_wait(call)->status, 200);
}

static void
bounds_responses(LakeArena *arena)
{
	const char *big = filler(arena, 2000000);
	TestServer *server =
		TEST_SERVER(arena, {.body = big}, {.body = big}, {.status = 404, .body = big},
					{.headers = lake_printf(arena, "a: %.70000s\r\nb: %.70000s\r\n", big, big)});
	HttpRequest request = {.method = "GET", .url = server->url, .max_body = 2000000};
	const HttpResponse *response = http_perform(arena, NULL, &request);

	CHECK(strcmp((const char *) response->body.data, big) == 0);
	request.dst = lake_alloc(arena, --request.max_body);
	response = http_perform(arena, NULL, &request);
	CHECK_THROWS(LAKE_ERROR_LIMIT, "longer than 1999999 bytes", http_throw(response, NULL, "x"));
	response = http_perform(arena, NULL, &request);
	CHECK_INT(response->body.len, 1 << 20);
	CHECK_THROWS(LAKE_ERROR_MISSING, "404", http_throw(response, NULL, "x"));
	CHECK_STRING(http_perform(arena, NULL, &request)->failure, "response headers are too long");
}

static void
ignores_redirects(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, {.status = 307, .headers = "Location: /other\r\n"});

	CHECK_INT(get(arena, NULL, server->url)->status, 307);
	CHECK_INT(server->request_count, 1);
}

static void
verifies_certificates(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, {.body = filler(arena, 1000000)});
	const char *wrong_host = lake_printf(arena, "https://127.0.0.1:%d", server->port);
	HttpOptions options = {0};

	server_use_tls(arena, server);
	options.ca_file = server->ca_file;
	CHECK_INT(get(arena, &options, server->url)->body.len, 1000000);
	CHECK_INT(get(arena, NULL, server->url)->failure_kind, HTTP_PERMANENT);
	CHECK_INT(get(arena, &options, wrong_host)->failure_kind, HTTP_PERMANENT);
	CHECK_INT(server->request_count, 1);
}

static void
uses_proxy(LakeArena *arena)
{
	TestServer *proxy = TEST_SERVER(arena, {.status = 200}, {.status = 407});
	Properties *properties = properties_create(arena);
	HttpOptions options;

	properties_set(properties, "http.proxy", proxy->url);
	properties_set(properties, "http.max-attempts", "1");
	options = http_options_from_properties(arena, properties, NULL);
	CHECK_INT(get(arena, &options, "http://lake.invalid/a")->status, 200);
	CHECK(server_saw(proxy, 0, "GET http://lake.invalid/a "));
	CHECK_STRING(get(arena, &options, "https://lake.invalid/a")->failure,
				 "proxy refused the connection with HTTP status 407");
	options.proxy = "bad://user:secret@127.0.0.1:1";
	CHECK(strstr(get(arena, &options, "http://lake.invalid/")->failure, "secret") == NULL);
}

static void
queues_and_cancels(LakeArena *arena)
{
	TestServer *stalled = TEST_SERVER(arena, {.fault = FAULT_STALL});
	TestServer *server = TEST_SERVER(arena, {.status = 200});
	LakeArena  *scratch = lake_arena_create(arena, "scratch");
	HttpCall   *calls[200];

	for (int i = 0; i < 100; i++)
		start_get(scratch, NULL, stalled->url);
	while (stalled->request_count < HTTP_MAX_ACTIVE)
		http_poll();
	for (int i = 0; i < 200; i++)
		calls[i] = start_get(arena, &single, server->url);

	/* A request that is waited for bypasses the queue. */
	CHECK_INT(http_wait(calls[199])->status, 200);
	CHECK_INT(stalled->connection_count, HTTP_MAX_ACTIVE);
	CHECK(lake_fds_acquired > HTTP_MAX_ACTIVE);
	lake_arena_reset(scratch);
	for (int i = 0; i < 200; i++)
		CHECK_INT(http_wait(calls[i])->status, 200);
	CHECK(server->connection_count <= HTTP_MAX_ACTIVE + 1);
	CHECK_INT(stalled->request_count, HTTP_MAX_ACTIVE);
}

static bool
always(void)
{
	return true;
}

static void
interrupted_wait_cancels_request(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, {.fault = FAULT_STALL});
	HttpCall   *call = start_get(arena, &single, server->url);

	lake_cancel_hook = always;
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "canceled", http_wait(call));
	lake_cancel_hook = NULL;
	http_poll();
	CHECK_STRING(http_wait(call)->failure, "request was interrupted");
}

static sem_t resolver_release;
static atomic_bool resolver_started;
static atomic_bool resolver_blocks_signals;

/* Replaces the C library's resolver with one that hangs until released. */
int
getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
			struct addrinfo **result)
{
	sigset_t	mask;

	(void) host;
	(void) service;
	(void) hints;
	(void) result;
	pthread_sigmask(SIG_BLOCK, NULL, &mask);
	resolver_blocks_signals = sigismember(&mask, SIGINT) && sigismember(&mask, SIGALRM);
	resolver_started = true;
	sem_wait(&resolver_release);
	return EAI_FAIL;
}

static bool
is_resolving(void)
{
	return resolver_started;
}

static void
cancels_during_name_lookup(LakeArena *arena)
{
	HttpOptions options = {.proxy = "", .max_attempts = 1};

	/* Joining the resolver thread would deadlock. */
	alarm(UNIT_TIMEOUT_S);
	sem_init(&resolver_release, 0, 0);
	lake_cancel_hook = is_resolving;
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "canceled", get(arena, &options, "http://a.invalid/"));
	lake_cancel_hook = NULL;
	lake_arena_reset(arena);
	CHECK(resolver_blocks_signals);
	options.connect_timeout_ms = 20;
	CHECK_STRING(get(arena, &options, "http://b.invalid/")->failure,
				 "timed out while connecting to server");
	for (int i = 0; i < 3; i++)
		sem_post(&resolver_release);
	CHECK_STRING(get(arena, &single, "http://c.invalid/")->failure, "could not resolve host name");
	alarm(0);
}

static void
get_or_throw(LakeArena *arena, void *arg)
{
	TestServer *server = arg;
	const HttpResponse *response = get(arena, &single, server->url);

	if (!http_succeeded(response))
		http_throw(response, NULL, "get");
}

static void
guarded_requests_do_not_throw(LakeArena *arena)
{
	TestServer *stalled = TEST_SERVER(arena, {.fault = FAULT_STALL});
	TestServer *server = TEST_SERVER(arena, {.status = 403}, {.status = 200}, {.status = 503});
	StoreError	error;

	CHECK(!http_run_guarded(get_or_throw, stalled, 20, &error));
	CHECK_STRING(error.message, "get: timed out while waiting for server");
	lake_cancel_hook = always;
	CHECK(!http_run_guarded(get_or_throw, stalled, 0, &error));
	lake_cancel_hook = NULL;
	CHECK_STRING(error.message, "get: request was canceled");

	CHECK(!http_run_cleanup(get_or_throw, server, &error));
	CHECK_INT(error.code, LAKE_ERROR_AUTH);
	CHECK(http_run_cleanup(get_or_throw, server, NULL));
	for (int i = 0; i < 100; i++)
		CHECK(!http_run_cleanup(get_or_throw, server, NULL));
	CHECK(server->request_count < 10);
}

static HttpRetry
is_throttled(void *arg, LakeArena *arena, const HttpResponse *response)
{
	(void) arg;
	(void) arena;
	return response->status == 400 ? HTTP_THROTTLED : HTTP_NO_RETRY;
}

static void
throttling_is_limited_by_time(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, {.status = 429}, {.status = 503}, {.status = 400},
									 {.status = 500});
	TestServer *busy = TEST_SERVER(arena, {.status = 503});
	HttpRequest request = {.method = "GET", .url = server->url, .should_retry = is_throttled};
	HttpOptions brief = {.backoff_ms = 1, .deadline_ms = 50};
	HttpOptions counted = {.backoff_ms = 1, .max_attempts = 2};

	CHECK_INT(http_perform(arena, &(HttpOptions) {.backoff_ms = 1}, &request)->attempts, 3 + 8);
	CHECK_INT(get(arena, &brief, busy->url)->status, 503);
	CHECK_INT(get(arena, &counted, busy->url)->attempts, 2);
}

static void
repeats_only_as_permitted(LakeArena *arena)
{
	TestServer *server = TEST_SERVER(arena, {.status = 503, .headers = "Retry-After: 0\r\n"},
									 {.status = 429}, {.status = 503},
									 {.status = 502}, {.fault = FAULT_CLOSE},
									 {.status = 503, .headers = "Retry-After: 20\r\n"});
	HttpRequest request = {
		.method = "POST", .url = server->url, .at_most_once = true, .repeats_if_asked = true
	};

	CHECK_INT(http_perform(arena, &quick, &request)->attempts, 3);
	request.repeat_window_ms = 20000;
	CHECK_INT(http_perform(arena, &quick, &request)->attempts, 3);
}

static const UnitTest tests[] = {
	UNIT(failures_leak_nothing),
	UNIT(sends_requests_unchanged),
	UNIT(rejects_injection),
	UNIT(retries_transient_failures),
	UNIT(retries_on_a_new_connection),
	UNIT(honors_retry_after),
	UNIT(sends_at_most_once),
	UNIT(throttling_is_limited_by_time),
	UNIT(repeats_only_as_permitted),
	UNIT(authorizes_each_attempt),
	UNIT(times_out_only_while_waiting),
	UNIT(bounds_responses),
	UNIT(ignores_redirects),
	UNIT(verifies_certificates),
	UNIT(uses_proxy),
	UNIT(queues_and_cancels),
	UNIT(interrupted_wait_cancels_request),
	UNIT(cancels_during_name_lookup),
	UNIT(guarded_requests_do_not_throw),
};

UNIT_MAIN(tests)
