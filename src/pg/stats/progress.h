/*
 * Progress reporting for long operations, as shown by lake.stat_progress.
 *
 * A session reports one operation at a time.  An error ends the report, so
 * callers need no cleanup.  All strings are copied, and must not be derived
 * from column values.
 */
#ifndef LAKE_PROGRESS_H
#define LAKE_PROGRESS_H

#include "datatype/timestamp.h"
#include "utils/backend_status.h"

#define PROGRESS_NAME_BYTES 32

typedef enum ProgressUnit
{
	PROGRESS_FILES,
	PROGRESS_BYTES,
	PROGRESS_ROWS,
	PROGRESS_UNITS
} ProgressUnit;

typedef struct Progress
{
	char		operation[PROGRESS_NAME_BYTES];
	char		phase[PROGRESS_NAME_BYTES];
	TimestampTz started_at;
	int64		done[PROGRESS_UNITS];
	int64		total[PROGRESS_UNITS];	/* -1 if unknown */
} Progress;

/*
 * Starts a report, replacing any current one.  operation is the name of the SQL
 * function, and relid its foreign table or InvalidOid.
 */
extern void progress_begin(const char *operation, Oid relid);

/* Moves on to another foreign table.  The counters keep their values. */
extern void progress_table(Oid relid);

/* Names the current phase.  The counters keep their values. */
extern void progress_phase(const char *phase);

/* Sets the expected amount of work. */
extern void progress_total(ProgressUnit unit, int64 total);

/*
 * Adds to the work done, checks for interrupts, and sleeps if the session is
 * throttled.  Cheap enough to call for each batch of rows.
 */
extern void progress_advance(ProgressUnit unit, int64 amount);

/* Makes progress_advance() sleep for half of the time. */
extern void progress_throttle(bool on);

/* Ends the report. */
extern void progress_end(void);

/* Copies a backend's report to *result.  Returns false if it has none. */
extern bool progress_read(const PgBackendStatus *backend, Progress *result);

#endif							/* LAKE_PROGRESS_H */
