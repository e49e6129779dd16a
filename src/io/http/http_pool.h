/*
 * The process's connection pool and event loop.  Private to this folder.
 */
#ifndef LAKE_HTTP_POOL_H
#define LAKE_HTTP_POOL_H

#include "io/http/http_transfer.h"

/* Background transfers beyond this number are queued. */
#define HTTP_MAX_ACTIVE 64

/* Creates the pool unless it exists.  The process must not fork afterwards. */
extern void http_pool_init(void);

/* Queues a prepared transfer.  It becomes TRANSFER_IDLE when it finishes. */
extern void http_pool_submit(HttpTransfer *transfer, bool is_urgent);

/* Counts the transfers that have made no progress for this long. */
extern int	http_pool_count_stalled(int64_t stalled_us);

/* Makes a transfer and its rivals fail, unless they have finished.  Never throws. */
extern void http_pool_cancel(HttpTransfer *transfer, HttpFailureKind kind,
							 const char *reason);

/*
 * Unless this is called again with NULL, which an error prevents, the transfer is canceled
 * before anything advances.
 */
extern void http_pool_guard(HttpTransfer *transfer);

/* Advances all transfers without blocking.  Never throws. */
extern void http_pool_poll(void);

/*
 * Waits up to timeout_us for any event, and advances all transfers.  If the
 * given one is queued, it starts now; if the wait throws, it is canceled.
 * Returns the result of lake_wait_readable().
 */
extern bool http_pool_wait(HttpTransfer *transfer, int64_t timeout_us);

#endif							/* LAKE_HTTP_POOL_H */
