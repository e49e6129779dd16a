/*
 * The clock that orders the transactions in a history.
 */
#ifndef LAKE_LOG_CLOCK_H
#define LAKE_LOG_CLOCK_H

#include "datatype/timestamp.h"

/* For the shared memory hooks */
extern void log_clock_request_memory(void);
extern void log_clock_attach_memory(void);

/* Is the clock shared?  If not, it orders only the transactions of one session with certainty. */
extern bool log_clock_is_shared(void);

/* Returns a time that is not before that of any transaction which has committed so far. */
extern TimestampTz log_clock_read(void);

/* Returns "wanted", or the first time after "floor" if that is later, and advances the clock. */
extern TimestampTz log_clock_take(TimestampTz wanted, TimestampTz floor);

#endif							/* LAKE_LOG_CLOCK_H */
