/*
 * The foreign tables that a dump has defined since the last claim.
 */
#ifndef LAKE_RESTORED_TABLE_H
#define LAKE_RESTORED_TABLE_H

/* The columns of lake_private.maintenance_schedule, counting from 0 */
enum
{
	SCHEDULE_RELID, SCHEDULE_SERVER, SCHEDULE_VERSION, SCHEDULE_FAILURES, SCHEDULE_POLL_AT,
	SCHEDULE_REVIEW_AT, SCHEDULE_CLEANUP_AT, SCHEDULE_COLUMNS
};

/* Marks a foreign table that the current transaction has created. */
extern void restored_table_mark(Oid relid);

/* Is a foreign table marked? */
extern bool restored_table_is_marked(Oid relid);

/* Removes the mark of a foreign table, if it has one, or all marks if relid is InvalidOid. */
extern void restored_table_unmark(Oid relid);

#endif							/* LAKE_RESTORED_TABLE_H */
