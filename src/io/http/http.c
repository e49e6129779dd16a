/*
 * The retry policy of the HTTP client.
 */
#include <limits.h>

#include "base/random.h"
#include "io/http/http.h"
#include "io/http/http_hedge.h"
#include "io/http/http_pool.h"
#include "io/http/http_time.h"

#define DEFAULT_CONNECT_TIMEOUT_MS	10000
#define DEFAULT_STALL_TIMEOUT_MS	30000
#define DEFAULT_DEADLINE_MS			60000
#define DEFAULT_MAX_ATTEMPTS		8
#define DEFAULT_BACKOFF_MS			50
#define MAX_BACKOFF_MS				5000

#define DEFAULT_CLEANUP_TIMEOUT_MS	2000
#define CLEANUP_PAUSE_US			100000

/* The time that all calls of http_run_discard() share after a query cancel. */
#define CANCEL_GRACE_US				60000

/* Later attempts are left to the caller, so that prefetches do not prolong an overload. */
#define MAX_EARLY_ATTEMPTS			3

#define NEVER INT64_MAX

struct HttpCall
{
	LakeArena  *arena;
	HttpOptions options;
	HttpRequest request;
	HttpTransfer *transfer;		/* the latest attempt, or its newest rival */
	HttpResponse response;
	int			attempts;
	int			free_attempts;	/* those that max_attempts does not count */
	bool		outlasts_throttling;	/* are throttled attempts free? */
	int64_t		requested_ms;	/* Unix time */
	int64_t		waited_us;
	bool		is_ambiguous;
	bool		is_last_ambiguous;	/* the same, for only the latest attempt */
	bool		was_sent;
	bool		had_transient_error;
	bool		is_done;
	int			hedges;
	int64_t		retry_due_us;	/* monotonic time; 0 until it is computed */
	IoCounters	uncounted;		/* not yet added to options.counters */
	bool		is_unattended;
	LIST_ENTRY	(HttpCall) link;
};

/* Calls that may need a duplicate or a retry, and that nobody has awaited yet */
static LIST_HEAD(, HttpCall) unattended;

static int64_t tend_calls(HttpCall *awaited);

int			http_cleanup_timeout_ms = DEFAULT_CLEANUP_TIMEOUT_MS;
HttpResponder http_responder;
uint64_t	http_total_wait_us;

/* The state of http_run_guarded() and http_run_cleanup(), in monotonic time. */
static int64_t guard_deadline_us = NEVER;
static int64_t skip_cleanups_until_us;
static bool in_cleanup;

/*
 * is_canceled is set during a wait, and stays set if a query cancel ends it.
 * Waits with a guard deadline are part of the abort, and do not clear it.
 */
static bool is_canceled;
static int64_t cancel_grace_us;

static IoCounters *
counters_of(const HttpCall *call)
{
	static IoCounters discarded;

	return call->options.counters == NULL || in_cleanup ?
		&discarded : call->options.counters;
}

static void
attend(HttpCall *call)
{
	if (call->is_unattended)
		LIST_REMOVE(call, link);
	call->is_unattended = false;
}

static void
cancel_call(void *arg)
{
	HttpCall   *call = arg;

	attend(call);
	http_pool_cancel(call->transfer, HTTP_ABANDONED, "request was canceled");
}

static void
start_attempt(HttpCall *call)
{
	HttpRequest copy = call->request;
	size_t		size = (size_t) copy.headers.count * sizeof(HttpHeader);
	uint64_t	earlier_wait_us = http_total_wait_us;

	if (size > 0)
		copy.headers.items = memcpy(lake_alloc_raw(call->arena, size),
									copy.headers.items, size);
	copy.waited_us = call->waited_us;
	if (copy.authorize != NULL)
		copy.authorize(copy.arg, call->arena, &copy);

	/* Otherwise each attempt could wait a whole deadline for credentials. */
	call->waited_us += (int64_t) (http_total_wait_us - earlier_wait_us);
	http_request_check(call->arena, &copy);

	lake_free(call->arena, call->transfer->body.data);
	transfer_prepare(call->transfer, call->arena, &call->options, &copy);
	http_pool_submit(call->transfer, false);
	call->retry_due_us = 0;
	counters_of(call)->requests++;
	if (++call->attempts > 1)
		counters_of(call)->retries++;
	if (http_monotonic_us() < guard_deadline_us)
		http_pool_poll();
}

static void
apply_default(int *setting, int value)
{
	if (*setting <= 0)
		*setting = value;
}

HttpCall *
http_start(LakeArena *arena, const HttpOptions *options, const HttpRequest *request)
{
	HttpCall   *call = lake_alloc(arena, sizeof *call);

	call->arena = arena;
	call->requested_ms = lake_now_ms();
	call->transfer = lake_alloc(arena, sizeof *call->transfer);
	call->transfer->rival = call->transfer;
	call->request = *request;
	call->waited_us = request->waited_us;
	if (request->dst == NULL && request->max_body == 0)
		call->request.max_body = HTTP_DEFAULT_MAX_BODY;
	if (options != NULL)
		call->options = *options;
	call->outlasts_throttling = call->options.max_attempts <= 0;
	apply_default(&call->options.connect_timeout_ms, DEFAULT_CONNECT_TIMEOUT_MS);
	apply_default(&call->options.stall_timeout_ms, DEFAULT_STALL_TIMEOUT_MS);
	apply_default(&call->options.deadline_ms, DEFAULT_DEADLINE_MS);
	apply_default(&call->options.max_attempts, DEFAULT_MAX_ATTEMPTS);
	apply_default(&call->options.backoff_ms, DEFAULT_BACKOFF_MS);

	lake_check_interrupts();
	if (guard_deadline_us == NEVER)
		is_canceled = false;
	http_pool_init();
	call->is_done = http_responder != NULL && request->identity != NULL &&
		http_responder(arena, &call->options, &call->request, &call->response);
	if (call->is_done)
		return call;
	lake_defer(arena, cancel_call, call);
	start_attempt(call);
	hedge_note_request();
	call->is_unattended = request->hedge != HEDGE_NEVER;
	if (call->is_unattended)
		LIST_INSERT_HEAD(&unattended, call, link);
	return call;
}

/* Waits for one event.  Returns false if a cancel cannot be processed. */
static bool
wait_once(HttpCall *call, int64_t until_us)
{
	int64_t		timeout_us = tend_calls(call);
	int64_t		start = http_monotonic_us();
	bool		stays_canceled = is_canceled && guard_deadline_us != NEVER;
	bool		can_continue;
	int64_t		waited;

	if (timeout_us > until_us - start)
		timeout_us = until_us - start;
	if (!stays_canceled)
		cancel_grace_us = CANCEL_GRACE_US;
	is_canceled = true;
	can_continue = http_pool_wait(call->transfer, timeout_us);
	is_canceled = stays_canceled || !can_continue;

	waited = http_monotonic_us() - start;
	call->waited_us += waited;
	http_total_wait_us += (uint64_t) waited;
	counters_of(call)->wait_us += (uint64_t) waited;
	return can_continue;
}

/* Sets call->response from the attempt that has finished. */
static void
take_response(HttpCall *call)
{
	HttpTransfer *transfer = call->transfer;

	call->response = transfer_response(transfer);
	call->is_last_ambiguous = call->response.is_ambiguous || transfer->rival_sends > 0;
	call->is_ambiguous |= call->is_last_ambiguous;
	call->response.is_ambiguous = call->is_ambiguous;
	call->was_sent |= transfer->sends + transfer->rival_sends > 0;
	call->response.was_sent = call->was_sent;
	call->response.had_transient_error = call->had_transient_error;
	call->response.attempts = call->attempts;
	call->response.requested_ms = call->requested_ms;
}

/* Waits for the current attempt and sets call->response. */
static void
finish_attempt(HttpCall *call)
{
	/* If the wait throws, the buffers can vanish, so nobody else may resend. */
	attend(call);
	while ((call->transfer = hedge_settle(call->transfer))->state != TRANSFER_IDLE)
	{
		if (http_monotonic_us() >= guard_deadline_us)
			http_pool_cancel(call->transfer, HTTP_ABANDONED, "timed out while waiting for server");
		else if (!wait_once(call, guard_deadline_us))
			cancel_call(call);
	}
	/* If an earlier wait threw while preparing this attempt, it never ran. */
	cancel_call(call);

	call->uncounted.bytes_sent += call->transfer->bytes_sent;
	call->uncounted.bytes_received += call->transfer->bytes_received;
	io_counters_add(counters_of(call), &call->uncounted);
	call->uncounted = (IoCounters) {0};
	take_response(call);
}

/* A parsed body can be far larger than its text, so it is freed at once. */
static HttpRetry
service_wants_retry(const HttpCall *call)
{
	LakeArena  *scratch = lake_arena_create(call->arena, "lake response check");
	HttpRetry	result = call->request.should_retry(call->request.arg, scratch, &call->response);

	lake_arena_destroy(scratch);
	return result;
}

static bool
needs_retry(HttpCall *call)
{
	const HttpRequest *request = &call->request;
	HttpResponse *response = &call->response;
	HttpRetry	retry = response->status == 429 || response->status == 503 ?
		HTTP_THROTTLED : HTTP_RETRY;

	if (!http_is_transient(response))
	{
		if (response->status == 0 || request->should_retry == NULL ||
			(retry = service_wants_retry(call)) == HTTP_NO_RETRY)
			return false;
		/* An error within a 2xx response is equivalent to a 5xx status. */
		if (http_succeeded(response))
			call->is_ambiguous = call->is_last_ambiguous = response->is_ambiguous = true;
	}
	if (response->status != 0 && response->status != 401 && response->status != 403 &&
		response->status != 419)
		call->had_transient_error = response->had_transient_error = true;

	/*
	 * A service needs time to add capacity, so only the deadline limits the
	 * wait.
	 */
	call->free_attempts += retry == HTTP_THROTTLED && call->outlasts_throttling;
	return call->attempts - call->free_attempts < call->options.max_attempts;
}

/* Does the request allow another attempt after this delay?  See HttpRequest.at_most_once. */
static bool
may_repeat(const HttpCall *call, int64_t delay_us)
{
	const HttpRequest *request = &call->request;

	if (!request->at_most_once || !call->is_ambiguous)
		return true;
	if (request->repeat_window_ms > 0)
		return lake_now_ms() + delay_us / 1000 - call->requested_ms < request->repeat_window_ms;
	return !call->is_last_ambiguous ||
		(request->repeats_if_asked && call->response.status == 503 &&
		 http_header_get(&call->response.headers, "Retry-After") != NULL);
}

/* Returns the delay that the server asks for (RFC 9110, section 10.2.3). */
static int64_t
retry_after_ms(const HttpHeaders *headers)
{
	int64_t		seconds = http_header_get_int(headers, "Retry-After");
	int64_t		date;
	int64_t		now;

	if (seconds >= 0)
		return (seconds < INT_MAX ? seconds : INT_MAX) * 1000;
	if (!http_parse_date(http_header_get(headers, "Retry-After"), &date))
		return 0;
	if (!http_parse_date(http_header_get(headers, "Date"), &now))
		now = lake_now_ms();
	return date > now ? date - now : 0;
}

/* Returns a random time between half of and the full exponential backoff. */
static int64_t
backoff_us(const HttpCall *call)
{
	int64_t		ms = call->options.backoff_ms;
	uint32_t	jitter;

	for (int i = 1; i < call->attempts && ms < MAX_BACKOFF_MS; i++)
		ms = ms * 2 < MAX_BACKOFF_MS ? ms * 2 : MAX_BACKOFF_MS;
	random_fill(&jitter, sizeof jitter);
	return ms * 500 + jitter % (ms * 500);
}

static int64_t
retry_due_us(HttpCall *call)
{
	if (call->retry_due_us == 0)
		call->retry_due_us = call->transfer->finished_us + backoff_us(call) +
			retry_after_ms(&call->response.headers) * 1000;
	return call->retry_due_us;
}

/*
 * Sleeps until the next attempt is due, or returns false if there can be none
 * at that time.  The delay starts at the failure, so that the delays of concurrent
 * requests overlap.
 */
static bool
wait_for_retry(HttpCall *call)
{
	int64_t		now = http_monotonic_us();
	int64_t		due = retry_due_us(call);

	if (due < now)
		due = now;
	if (due >= guard_deadline_us || !may_repeat(call, due - now) ||
		call->waited_us + (due - now) >= (int64_t) call->options.deadline_ms * 1000)
		return false;
	while (http_monotonic_us() < due)
	{
		if (!wait_once(call, due))
			return false;
	}
	return true;
}

/* This and the next two functions return the microseconds until they have more to do. */
static int64_t
hedge_if_slow(HttpCall *call)
{
	int64_t		left = hedge_time_left_us(call->transfer, call->hedges);

	if (left > 0)
		return left;
	call->transfer = hedge_start(call->transfer);
	call->hedges++;
	call->uncounted.requests++;
	call->uncounted.retries++;
	return 0;
}

/* A transient failure needs none of the call's callbacks, which could throw. */
static int64_t
retry_early(HttpCall *call)
{
	HttpTransfer *transfer = call->transfer;
	HttpResponse outcome = {.status = transfer->status, .failure_kind = transfer->failure_kind};
	int64_t		left;

	if (!http_is_transient(&outcome) || call->attempts >= MAX_EARLY_ATTEMPTS ||
		call->attempts >= call->options.max_attempts || !transfer_can_repeat(transfer))
	{
		attend(call);
		return NEVER;
	}
	if (call->retry_due_us == 0)
		take_response(call);
	if ((left = retry_due_us(call) - http_monotonic_us()) > 0)
		return left;
	io_counters_add(&call->uncounted,
					&(IoCounters) {.requests = 1, .retries = 1, .bytes_sent = transfer->bytes_sent,
								   .bytes_received = transfer->bytes_received});
	call->had_transient_error |= call->response.status != 0;
	call->attempts++;
	call->retry_due_us = 0;
	lake_free(call->arena, transfer->body.data);
	transfer_repeat(transfer, transfer);
	http_pool_submit(transfer, true);
	return 0;
}

static int64_t
tend_calls(HttpCall *awaited)
{
	int64_t		soonest;
	HttpCall   *next;

	/* An abort must not repeat the uploads that it is deleting. */
	if (guard_deadline_us != NEVER)
		return NEVER;
	http_pool_guard(awaited->transfer);
	soonest = hedge_if_slow(awaited);
	for (HttpCall *call = LIST_FIRST(&unattended); call != NULL; call = next)
	{
		int64_t		left;

		next = LIST_NEXT(call, link);
		call->transfer = hedge_settle(call->transfer);
		left = call->transfer->state == TRANSFER_IDLE ? retry_early(call) : hedge_if_slow(call);
		if (left < soonest)
			soonest = left;
	}
	http_pool_guard(NULL);
	return soonest;
}

const HttpResponse *
http_wait(HttpCall *call)
{
	/* Keep other requests moving even if this one needs no waiting. */
	if (call->transfer->state == TRANSFER_IDLE)
		http_pool_poll();
	while (!call->is_done)
	{
		finish_attempt(call);
		if (needs_retry(call) && wait_for_retry(call))
			start_attempt(call);
		else
			call->is_done = true;
	}
	if (in_cleanup && (http_is_transient(&call->response) ||
					   call->response.failure_kind == HTTP_ABANDONED))
		skip_cleanups_until_us = http_monotonic_us() + CLEANUP_PAUSE_US;
	return &call->response;
}

bool
http_wait_briefly(HttpCall *call, int64_t *allowance_us)
{
	while ((call->transfer = hedge_settle(call->transfer))->state != TRANSFER_IDLE)
	{
		int64_t		start = http_monotonic_us();

		if (*allowance_us <= 0)
			return false;
		attend(call);
		if (!wait_once(call, start + *allowance_us))
			return false;
		*allowance_us -= http_monotonic_us() - start;
	}
	return true;
}

bool
http_is_sent(const HttpCall *call)
{
	return call->hedges > 0 ||
		(call->transfer->sends > 0 && call->transfer->bytes_sent >= call->request.body.len);
}

void
http_wait_attempt(HttpCall *call)
{
	if (!call->is_done)
		finish_attempt(call);
	call->is_done = true;
}

const HttpResponse *
http_perform(LakeArena *arena, const HttpOptions *options, const HttpRequest *request)
{
	return http_wait(http_start(arena, options, request));
}

void
http_poll(void)
{
	http_pool_poll();
}

/* ---- callers that must not throw ---- */

bool
http_run_guarded(LakeGuardedFn fn, void *arg, int timeout_ms, StoreError *error)
{
	int64_t		outer_deadline = guard_deadline_us;
	int64_t		deadline = http_monotonic_us() + (int64_t) timeout_ms * 1000;
	LakeCaughtError caught;
	bool		succeeded;

	if (timeout_ms > 0 && deadline < outer_deadline)
		guard_deadline_us = deadline;
	succeeded = lake_run_guarded(fn, arg, &caught);
	guard_deadline_us = outer_deadline;
	if (!succeeded && error != NULL)
		store_error_set(error, caught.code, "%s", caught.message);
	return succeeded;
}

bool
http_run_cleanup(LakeGuardedFn fn, void *arg, StoreError *error)
{
	bool		was_in_cleanup = in_cleanup;
	bool		succeeded;

	if (http_monotonic_us() < skip_cleanups_until_us)
	{
		if (error != NULL)
			store_error_set(error, LAKE_ERROR_CONNECTION,
							"cleanup was skipped because a remote service is unavailable");
		return false;
	}
	in_cleanup = true;
	succeeded = http_run_guarded(fn, arg, http_cleanup_timeout_ms, error);
	in_cleanup = was_in_cleanup;
	return succeeded;
}

void
http_note_cancel(void)
{
	if (!is_canceled)
		cancel_grace_us = CANCEL_GRACE_US;
	is_canceled = true;
}

bool
http_was_canceled(void)
{
	return is_canceled;
}

bool
http_run_discard(LakeGuardedFn fn, void *arg)
{
	int64_t		outer_deadline = guard_deadline_us;
	int64_t		skip_until = skip_cleanups_until_us;
	int64_t		start = http_monotonic_us();
	bool		succeeded;

	if (!is_canceled)
		return http_run_cleanup(fn, arg, NULL);
	if (cancel_grace_us <= 0)
		return false;
	if (start + cancel_grace_us < outer_deadline)
		guard_deadline_us = start + cancel_grace_us;
	succeeded = http_run_cleanup(fn, arg, NULL);
	guard_deadline_us = outer_deadline;
	cancel_grace_us -= http_monotonic_us() - start;

	/* Missing such a short deadline does not mean that the service is down. */
	skip_cleanups_until_us = skip_until;
	return succeeded;
}

/* ---- configuration ---- */

static int
int_property(const Properties *properties, const char *key)
{
	return (int) properties_get_int(properties, key, 0, 1, INT_MAX);
}

static const char *
string_property(LakeArena *arena, const Properties *properties, const char *key)
{
	const char *value = properties_get(properties, key);

	return value == NULL ? NULL : lake_strdup(arena, value);
}

HttpOptions
http_options_from_properties(LakeArena *arena, const Properties *properties,
							 IoCounters *counters)
{
	HttpOptions options = {
		.ca_file = string_property(arena, properties, "http.ca-file"),
		.proxy = string_property(arena, properties, "http.proxy"),
		.connect_timeout_ms = int_property(properties, "http.connect-timeout-ms"),
		.stall_timeout_ms = int_property(properties, "http.stall-timeout-ms"),
		.deadline_ms = int_property(properties, "http.deadline-ms"),
		.max_attempts = int_property(properties, "http.max-attempts"),
		.backoff_ms = int_property(properties, "http.backoff-ms"),
		.counters = counters,
	};

	return options;
}
