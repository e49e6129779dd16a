/*
 * Drives a libcurl multi handle.  All its sockets are in one epoll set, so the
 * host has to wait for only one descriptor.
 *
 * Timeouts are enforced here, because libcurl's would also count the time in
 * which nobody drives it, such as between two fetches from a cursor.
 */
#include <errno.h>
#include <signal.h>
#include <sys/epoll.h>

#include "io/http/http_pool.h"
#include "io/http/http_time.h"

/* Limits the work, such as TLS handshakes, between checks for interrupts. */
#define MAX_EVENTS 16

#define MAX_WAIT_US 1000000

/* Each time this many bytes are transferred, an attempt gains one second. */
#define MIN_BYTES_PER_SECOND 8192

/*
 * Connections beyond those of background transfers: one for the transfer being
 * waited for, and idle ones to other hosts.
 */
#define SPARE_CONNECTIONS 3

/* The epoll set and the multi handle's socket pair. */
#define FIXED_FDS 3

/* The pool grows only while the host has this many descriptors left. */
#define FD_HEADROOM 16

TAILQ_HEAD(TransferList, HttpTransfer);

static CURLM * multi;
static int	epoll_fd = -1;
static struct TransferList queued = TAILQ_HEAD_INITIALIZER(queued);
static struct TransferList active = TAILQ_HEAD_INITIALIZER(active);
static int	active_count;
static int	active_limit = 1;

/*
 * Set during a wait, and therefore still set if the wait threw.  The buffers of
 * that transfer may have been on the stack, so it must never advance again.
 */
static HttpTransfer *interrupted;

/*
 * Returning an error would abort every transfer.  If a socket cannot be
 * watched, only its own transfer times out.
 */
static int
on_socket(CURL * easy, curl_socket_t fd, int what, void *arg, void *socket_arg)
{
	struct epoll_event event = {.data.fd = fd};

	(void) easy;
	(void) arg;
	(void) socket_arg;
	if (what & CURL_POLL_IN)
		event.events |= EPOLLIN;
	if (what & CURL_POLL_OUT)
		event.events |= EPOLLOUT;
	if (event.events == 0)
		epoll_ctl(epoll_fd, EPOLL_CTL_DEL, fd, NULL);
	else if (epoll_ctl(epoll_fd, EPOLL_CTL_ADD, fd, &event) != 0)
		epoll_ctl(epoll_fd, EPOLL_CTL_MOD, fd, &event);
	return 0;
}

/* Reserves count descriptors, provided that headroom more are available. */
static bool
reserve_fds(int count, int headroom)
{
	int			held = 0;
	bool		succeeded;

	while (held < count + headroom && lake_fd_try_acquire())
		held++;
	succeeded = held == count + headroom;
	for (; held > (succeeded ? count : 0); held--)
		lake_fd_release();
	return succeeded;
}

static void
apply_connection_limit(void)
{
	long		limit = active_limit + SPARE_CONNECTIONS;

	curl_multi_setopt(multi, CURLMOPT_MAX_TOTAL_CONNECTIONS, limit);
	curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, limit);
}

/*
 * Allows one more connection, if possible.  Its descriptor stays reserved,
 * because libcurl does not report every socket that it closes.
 */
static bool
grow_pool(void)
{
	if (active_limit == HTTP_MAX_ACTIVE || !reserve_fds(1, FD_HEADROOM))
		return false;
	active_limit++;
	apply_connection_limit();
	return true;
}

void
http_pool_init(void)
{
	static bool has_fds;

	if (multi != NULL)
		return;
	if (!has_fds && !reserve_fds(FIXED_FDS + active_limit + SPARE_CONNECTIONS, 0))
		lake_throw(LAKE_ERROR_LIMIT, "too many open files");
	has_fds = true;
	if (epoll_fd < 0 && (epoll_fd = epoll_create1(EPOLL_CLOEXEC)) < 0)
		lake_throw(LAKE_ERROR_IO, "could not create epoll descriptor: %s", strerror(errno));
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK ||
		(multi = curl_multi_init()) == NULL)
		lake_throw(LAKE_ERROR_IO, "could not initialize libcurl");
	curl_multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, on_socket);
	apply_connection_limit();
}

static void
finish(HttpTransfer *transfer, CURLcode result)
{
	if (transfer->state == TRANSFER_QUEUED)
		TAILQ_REMOVE(&queued, transfer, link);
	else if (transfer->state == TRANSFER_ACTIVE)
	{
		TAILQ_REMOVE(&active, transfer, link);
		active_count--;
		curl_multi_remove_handle(multi, transfer->easy);
	}
	transfer->state = TRANSFER_IDLE;
	transfer_finish(transfer, result);
}

static void
activate(HttpTransfer *transfer)
{
	if (curl_multi_add_handle(multi, transfer->easy) != CURLM_OK)
	{
		finish(transfer, CURLE_FAILED_INIT);
		return;
	}
	TAILQ_REMOVE(&queued, transfer, link);
	TAILQ_INSERT_TAIL(&active, transfer, link);
	transfer->state = TRANSFER_ACTIVE;
	active_count++;
}

void
http_pool_submit(HttpTransfer *transfer, bool is_urgent)
{
	if (is_urgent)
		TAILQ_INSERT_HEAD(&queued, transfer, link);
	else
		TAILQ_INSERT_TAIL(&queued, transfer, link);
	transfer->state = TRANSFER_QUEUED;
}

int
http_pool_count_stalled(int64_t stalled_us)
{
	int			count = 0;

	for (HttpTransfer *t = TAILQ_FIRST(&active); t != NULL; t = TAILQ_NEXT(t, link))
		count += t->stalled_us >= stalled_us;
	return count;
}

static void
cancel_one(HttpTransfer *transfer, HttpFailureKind kind, const char *reason)
{
	if (transfer == interrupted)
		interrupted = NULL;
	if (transfer->easy == NULL)
		return;
	transfer_fail(transfer, kind, "%s", reason);
	finish(transfer, CURLE_ABORTED_BY_CALLBACK);
}

void
http_pool_cancel(HttpTransfer *transfer, HttpFailureKind kind, const char *reason)
{
	for (HttpTransfer *t = transfer->rival; t != transfer; t = t->rival)
		cancel_one(t, kind, reason);
	cancel_one(transfer, kind, reason);
}

static void
cancel_interrupted(void)
{
	if (interrupted != NULL)
		http_pool_cancel(interrupted, HTTP_TRANSIENT, "request was interrupted");
}

void
http_pool_guard(HttpTransfer *transfer)
{
	if (transfer != NULL)
		cancel_interrupted();
	interrupted = transfer;
}

/*
 * Lets libcurl handle a ready socket or its timers.  It may start a resolver
 * thread, which inherits the signal mask and must never run the host's signal
 * handlers.
 */
static void
run_curl(curl_socket_t fd)
{
	sigset_t	all;
	sigset_t	saved;
	CURLMsg    *message;
	int			count;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &saved);
	curl_multi_socket_action(multi, fd, 0, &count);
	pthread_sigmask(SIG_SETMASK, &saved, NULL);

	while ((message = curl_multi_info_read(multi, &count)) != NULL)
	{
		char	   *transfer;

		if (message->msg != CURLMSG_DONE)
			continue;
		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
		finish((HttpTransfer *) transfer, message->data.result);
	}
}

void
http_pool_poll(void)
{
	struct epoll_event events[MAX_EVENTS];
	int			count;

	cancel_interrupted();
	if (multi == NULL)
		return;
	count = epoll_wait(epoll_fd, events, MAX_EVENTS, 0);
	for (int i = 0; i < count; i++)
		run_curl(events[i].data.fd);
	while (!TAILQ_EMPTY(&queued) && (active_count < active_limit || grow_pool()))
		activate(TAILQ_FIRST(&queued));
	run_curl(CURL_SOCKET_TIMEOUT);
}

/*
 * Returns how much longer we will wait for a transfer to make progress.  The
 * overall limit ends a response that trickles in, but not a large one.
 */
static int64_t
time_left_us(const HttpTransfer *transfer)
{
	const HttpOptions *options = transfer->options;
	int64_t		bytes = (int64_t) (transfer->bytes_sent + transfer->bytes_received);
	int64_t		stall_ms = transfer->sends == 0 ?
		options->connect_timeout_ms : options->stall_timeout_ms;
	int64_t		overall_ms = stall_ms + options->deadline_ms + bytes * 1000 / MIN_BYTES_PER_SECOND;
	int64_t		stall_left = stall_ms * 1000 - transfer->stalled_us;
	int64_t		overall_left = overall_ms * 1000 - transfer->waited_us;

	return stall_left < overall_left ? stall_left : overall_left;
}

static void
cancel_stalled(void)
{
	HttpTransfer *next;

	for (HttpTransfer *transfer = TAILQ_FIRST(&active); transfer != NULL; transfer = next)
	{
		next = TAILQ_NEXT(transfer, link);
		if (time_left_us(transfer) <= 0)
			cancel_one(transfer, HTTP_TRANSIENT, transfer->sends == 0 ?
					   "timed out while connecting to server" :
					   "timed out while waiting for server");
	}
}

/* Shortens a wait so that it ends at the next timeout, ours or libcurl's. */
static int
next_timeout_ms(int64_t timeout_us)
{
	long		curl_ms = -1;

	if (timeout_us > MAX_WAIT_US)
		timeout_us = MAX_WAIT_US;
	curl_multi_timeout(multi, &curl_ms);
	if (curl_ms >= 0 && curl_ms * 1000 < timeout_us)
		timeout_us = curl_ms * 1000;
	for (HttpTransfer *t = TAILQ_FIRST(&active); t != NULL; t = TAILQ_NEXT(t, link))
	{
		if (time_left_us(t) < timeout_us)
			timeout_us = time_left_us(t);
	}
	return timeout_us <= 0 ? 0 : (int) ((timeout_us + 999) / 1000);
}

bool
http_pool_wait(HttpTransfer *transfer, int64_t timeout_us)
{
	int64_t		start = http_monotonic_us();
	int64_t		waited;
	bool		can_continue;

	cancel_interrupted();
	if (transfer->state == TRANSFER_QUEUED)
		activate(transfer);

	interrupted = transfer;
	can_continue = lake_wait_readable(epoll_fd, next_timeout_ms(timeout_us));
	interrupted = NULL;

	waited = http_monotonic_us() - start;
	for (HttpTransfer *t = TAILQ_FIRST(&active); t != NULL; t = TAILQ_NEXT(t, link))
	{
		t->stalled_us += waited;
		t->waited_us += waited;
	}
	http_pool_poll();
	cancel_stalled();
	return can_continue;
}
