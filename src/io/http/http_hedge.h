/*
 * Deciding when to duplicate a slow request.  Private to this folder.
 */
#ifndef LAKE_HTTP_HEDGE_H
#define LAKE_HTTP_HEDGE_H

#include "io/http/http_transfer.h"

/* Adds a new request's share to the budget of duplicates. */
extern void hedge_note_request(void);

/*
 * Drops the rivals that have lost or failed, and returns the newest one that remains.  transfer
 * is the newest so far.  The result is idle only if it is the last.  Never throws.
 */
extern HttpTransfer *hedge_settle(HttpTransfer *transfer);

/*
 * Returns how many more microseconds to wait for a transfer before it is duplicated, or
 * INT64_MAX.  hedges is the number of earlier duplicates of its request.
 */
extern int64_t hedge_time_left_us(const HttpTransfer *transfer, int hedges);

/* Starts a rival of a transfer in the same arena, and returns it. */
extern HttpTransfer *hedge_start(HttpTransfer *transfer);

#endif							/* LAKE_HTTP_HEDGE_H */
