/*
 * The tables that store the maintenance schedule and log.
 *
 * These functions are called between steps, and commit; see maintenance_commit().
 */
#ifndef LAKE_MAINTENANCE_RECORDS_H
#define LAKE_MAINTENANCE_RECORDS_H

#include "datatype/timestamp.h"
#include "nodes/pg_list.h"

/* A foreign table or server, with its row of lake_private.maintenance_schedule. */
typedef struct MaintenanceTarget
{
	Oid			relid;			/* InvalidOid for a server's deletion queue */
	Oid			server;
	Oid			owner;
	const char *name;			/* quoted, and qualified for a table */
	int64		version;		/* hash of the metadata location last examined */
	int32		failures;		/* consecutive runs that did not complete */
	TimestampTz poll_at;		/* the worker ignores the target until then;
								 * for DT_NOEND, see catalog/restored_table.c */
	TimestampTz review_at;		/* then examine even an unchanged table */
	TimestampTz cleanup_at;		/* then look for orphans; DT_NOEND for never */
} MaintenanceTarget;

/* The outcome of one action, as shown by lake.maintenance_log. */
typedef struct MaintenanceEntry
{
	const MaintenanceTarget *target;
	const char *action;
	const char *unit;			/* what "processed" counts, in the singular */
	bool		is_automatic;
	TimestampTz started_at;
	int64		processed;
	const ErrorData *error;		/* NULL after success */
	const char *message;		/* describes a success; may be NULL */
} MaintenanceEntry;

/*
 * Returns a MaintenanceTarget for each lake foreign table and then each server,
 * in the current memory context.  Forgets the schedules of dropped ones.
 */
extern List *maintenance_targets(void);

/*
 * Did the table's last run fail, or is it postponed or still at work?  Unlike the other
 * functions, this one uses the current transaction.
 */
extern bool maintenance_has_failed(Oid relid);

/* Stores a target's schedule. */
extern void maintenance_save_schedule(const MaintenanceTarget *target);

/* Appends to the log, and removes the oldest entries if it is full. */
extern void maintenance_log(const MaintenanceEntry *entry);

/* Does the error only mean that other transactions took precedence? */
static inline bool
maintenance_is_postponed(const ErrorData *error)
{
	return error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE ||
		error->sqlerrcode == ERRCODE_T_R_SERIALIZATION_FAILURE ||
		error->sqlerrcode == ERRCODE_T_R_DEADLOCK_DETECTED;
}

#endif							/* LAKE_MAINTENANCE_RECORDS_H */
