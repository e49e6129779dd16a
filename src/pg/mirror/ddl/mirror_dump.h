/*
 * Carrying mirrors through a dump and its restore.
 */
#ifndef LAKE_MIRROR_DUMP_H
#define LAKE_MIRROR_DUMP_H

#include "pg/util/internal_query.h"

/*
 * Passes the rows that a dump must hold for the tiered mirrors whose sources the current user can
 * read.  They have the columns of lake.mirror_dump, and last only for the call.
 */
extern void mirror_dump_rows(RowCallback callback, void *arg);

/*
 * Returns the qualified names of the tiered mirrors that the current user may dump, and of their
 * sources, as palloc'd strings.
 */
extern List *mirror_dump_table_names(void);

/*
 * Exclusively locks those of the named tables that exist and that the current user owns.  A restore
 * calls this with the result of mirror_dump_table_names(), before its first mirror_restore_row().
 */
extern void mirror_restore_lock_tables(const List *names);

/*
 * Restores a row from mirror_dump_rows(), if the current user owns the tables.  Raises 55000 if it
 * names no tables, and reports other errors as warnings.
 */
extern void mirror_restore_row(const TupleTableSlot *slot);

/*
 * Gives a locked table without a mirror to the detached one that its new row trigger names, unless
 * that may have cold rows.  name is the label of the trigger and of the foreign table.  Reports
 * errors as warnings.
 */
extern void mirror_adopt(Oid source, const char *name);

/* Gives a transparent table its guards once pg_upgrade has created its trigger. */
extern void mirror_guard_upgraded(const CreateTrigStmt *trigger);

/*
 * Ends a restore, once the catalog is claimed.  Resumes each restored mirror whose source matches
 * its lake table, and detaches the others with a warning.  After an error, such as an outage, a
 * mirror stays restored until the next claim.
 */
extern void mirror_finish_restore(void);

#endif							/* LAKE_MIRROR_DUMP_H */
