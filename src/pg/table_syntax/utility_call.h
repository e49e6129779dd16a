/*
 * Running other statements in place of a utility statement.
 */
#ifndef LAKE_UTILITY_CALL_H
#define LAKE_UTILITY_CALL_H

#include "storage/lockdefs.h"

#include "pg/util/ddl_command.h"

/* Replaces the call's statement by a copy, and returns that for modification. */
extern void *utility_edit(UtilityCall *call);

/*
 * Calls body(call, arg) between the event triggers for statement, as one command.  body runs
 * its parts with PROCESS_UTILITY_SUBCOMMAND.  Raises 25006 in a read-only transaction.
 */
extern void utility_run_command(const UtilityCall *call, void *statement,
								void (*body) (const UtilityCall *call, void *arg), void *arg);

/*
 * Returns the lake foreign table of this name, or InvalidOid.  Takes no lock and checks no
 * privilege on the table, so the statement must look the name up again.
 */
extern Oid	utility_find_table(const RangeVar *name);

/*
 * Likewise for a command that alters the table, but requires ownership and takes the lock, so
 * that the caller reads the definition that the command will see.
 */
extern Oid	utility_lock_table(const RangeVar *name, LOCKMODE mode);

/* Raises 0A000 for a clause that lake tables do not support.  hint may be NULL. */
[[noreturn]] extern void utility_reject(const char *clause, const char *hint);

/* Reports that an index is not created. */
extern void utility_notice_index(void);

#endif							/* LAKE_UTILITY_CALL_H */
