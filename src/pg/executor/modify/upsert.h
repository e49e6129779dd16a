/*
 * INSERT ... ON CONFLICT for a table that has a primary key.
 */
#ifndef LAKE_UPSERT_H
#define LAKE_UPSERT_H

#include "nodes/execnodes.h"
#include "nodes/pathnodes.h"

#include "pg/executor/modify/update_rows.h"
#include "pg/relation/primary_key.h"

typedef struct Upsert Upsert;

/*
 * If the query's conflict target names the primary key of a lake table, removes it, so that
 * the planner looks for no index.  Call this before the query's plan is created.
 */
extern void upsert_accept_target(PlannerInfo *root);

/* Returns the fdw_private of an INSERT into rel that has ON CONFLICT, for upsert_begin(). */
extern List *upsert_plan(const PlannerInfo *root, Relation rel);

/*
 * Prepares an INSERT node's ON CONFLICT clause for one table, in the query's memory context.
 * updater is NULL except for DO UPDATE.  There it writes the columns of the SET clause, and the
 * log must be pinned.
 */
extern Upsert *upsert_begin(ModifyTableState *state, ResultRelInfo *result, const PrimaryKey *key,
							PendingTable *table, RowUpdater *updater);

/*
 * Returns false if the key of the proposed row in *slot is free.  The caller must then insert
 * the row, and call upsert_inserted().  Otherwise performs the conflict action, and sets *slot
 * to the updated or selected row, or to NULL if there is none.  Raises 21000 if DO UPDATE meets
 * a key twice.
 */
extern bool upsert_resolve(Upsert *upsert, TupleTableSlot **slot);

/* Records that the last proposed row has been added to the log. */
extern void upsert_inserted(Upsert *upsert, TupleTableSlot *slot);

/* Ends the statement.  Returns true if it has changed a key, which has yet to be checked. */
extern bool upsert_end(Upsert *upsert);

#endif							/* LAKE_UPSERT_H */
