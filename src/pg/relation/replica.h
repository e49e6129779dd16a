/*
 * What the wrapper needs to know about replicas.
 *
 * A replica is a lake table that code above the wrapper fills from a local table, its source.
 * Mirrors are the only kind.  All hooks are set when the library is loaded.  No option of a
 * foreign table may take their place, because its owner could forge that.
 */
#ifndef LAKE_REPLICA_H
#define LAKE_REPLICA_H

#include "nodes/execnodes.h"
#include "nodes/pathnodes.h"

#include "pg/relation/relation.h"

struct Inserter;
struct LakePlan;
struct LakeScan;
struct PendingTable;
struct TableBuild;
struct TableChange;

/* What is a relation, and which definition may it have?  These take no locks on it. */
typedef struct ReplicaTableHooks
{
	bool		(*is_replica) (Oid relid);
	bool		(*is_source) (Oid relid);

	/* Has the history of a source been asked for? */
	bool		(*has_history) (Oid relid);

	/*
	 * Is it the lake table with such histories?  That counts as a replica
	 * whose source is gone.
	 */
	bool		(*is_log) (Oid relid);

	/* Can such a table have old values of a replica's source? */
	bool		(*is_in_history) (Oid relid);

	/* For ereport(): says where the history of a source is. */
	int			(*history_hint) (Oid source);

	/*
	 * Returns the table whose row-level security guards it, or InvalidOid.
	 * Returns a present or former replica itself if that table is gone.
	 */
	Oid			(*source) (Oid relid);

	/* Does a replica keep rows that have left its source? */
	bool		(*has_own_rows) (Oid relid);

	/*
	 * May a column have got another type since the lake table was written, as
	 * the active snapshot sees that?
	 */
	bool		(*may_have_new_types) (Oid relid);

	/*
	 * Sends a notice if the snapshot that a time has selected may lack
	 * earlier changes of the source.  snapshot can be NULL.  The time is in
	 * microseconds since 1970.
	 */
	void		(*report_time) (const LakeRelation *relation, const LakeSnapshot *snapshot,
								int64 time_us);

	/* Returns default properties in the form of Catalog.table_defaults. */
	const KeyValue *(*default_properties) (Oid relid, const Catalog *catalog);

	/* Returns the source's keys for write_keys.h, as lists of column names. */
	List	   *(*unique_keys) (Oid relid);

	/* Returns the names of the columns that identify its rows, or NIL. */
	List	   *(*key) (Oid relid);

	/*
	 * Raises 55000 for a forbidden change of any lake foreign table.  Returns
	 * false if the command must leave the lake table alone.
	 */
	bool		(*check_alter) (const struct TableChange *change, const Node *statement,
								bool adds_constraints, bool in_column_type);
} ReplicaTableHooks;

/* May a table be written? */
typedef struct ReplicaWriteHooks
{
	/*
	 * Raises 55000 if the rows of the relation must not be changed now.
	 * is_dml is false for a change whose rows bypass append_row.
	 */
	void		(*check_change) (const LakeRelation *relation, bool is_dml);

	/* May set the log's replica_mark.  Each commit attempt checks the marks. */
	void		(*mark_log) (struct PendingTable *table, Oid relid);
	void		(*check_commit) (const struct TableBuild *commit, const LakeTable *head);

	/* Is called once a replica's catalog entry names a new metadata file. */
	void		(*note_commit) (const struct PendingTable *table, const char *from, const char *to);

	/*
	 * Replaces inserter_append() for a replica.  Returns false to skip the
	 * row.
	 */
	bool		(*append_row) (const struct Inserter *inserter, TupleTableSlot *row);

	/*
	 * May workers take part in the INSERT that is being planned?  They leave
	 * the rows that they cannot store to append_row, in parallel mode.
	 */
	bool		(*admits_workers) (Oid relid);

	/*
	 * Calls open(arg), which opens the target of a scan that has a
	 * restriction, with the change permitted.  updated lists the attributes
	 * that an UPDATE sets.
	 */
	void		(*open_target) (const ResultRelInfo *result, const List *updated,
								void (*open) (void *arg), void *arg);

	/* Raises 55000 when such a statement reaches a row of the source. */
	void		(*reject_source_row) (const LakeRelation *relation);

	/*
	 * Excludes other refreshes of a replica until the transaction ends.
	 * Returns false if the relation is certain to need none.
	 */
	bool		(*lock_refresh) (Oid relid);

	/*
	 * Writes the rows and columns that a replica shows under the active
	 * snapshot to its lake table, as pending changes.  That snapshot must
	 * follow lock_refresh.  With needs_all_rows, raises an error if a row
	 * cannot be written yet.
	 */
	void		(*refresh) (Oid relid, bool needs_all_rows);

	/* Is called before snapshots of a replica expire. */
	void		(*before_expiry) (const LakeRelation *relation);
} ReplicaWriteHooks;

/* Which rows must a scan hide, and what supplies them instead?  None is called per row. */
typedef struct ReplicaScanHooks
{
	/*
	 * Sets plan->replica and replica_private if the source has to be read
	 * too.  Sets plan->is_unavailable if the plan needs no estimates.
	 */
	void		(*prepare_plan) (PlannerInfo *root, RelOptInfo *rel, struct LakePlan *plan);

	/*
	 * Returns a path that adds the source's rows to any ForeignPath, if
	 * needed.
	 */
	Path	   *(*complete_path) (PlannerInfo *root, Path *lake);

	/* Replaces scan_begin_relation() if the plan has LAKE_PRIVATE_REPLICA. */
	void		(*begin) (struct LakeScan *scan);

	/*
	 * Must a scan return no rows?  If not, its hidden_keys and restriction
	 * are set.
	 */
	bool		(*is_bypassed) (struct LakeScan *scan);
	void		(*end) (struct LakeScan *scan);
} ReplicaScanHooks;

/* lake.at() and lake.changes() for a source that has a history */
typedef struct SourceHistoryHooks
{
	/*
	 * Turns an entry with a call of lake.at() into a subquery, unless its
	 * arguments need the function to be called.
	 */
	void		(*convert_at) (RangeTblEntry *rte, const FuncExpr *call);

	/* Implements lake.changes(). */
	void		(*list_changes) (FunctionCallInfo fcinfo, Oid source);
} SourceHistoryHooks;

extern SourceHistoryHooks source_history;
extern ReplicaTableHooks replica_table;
extern ReplicaWriteHooks replica_write;
extern ReplicaScanHooks replica_scan;

/*
 * The enrnames of an entry by which a query on a source reads its replica.  Only the privileges and
 * policies of the source apply.  No SQL can set that field of a table's entry.
 */
#define REPLICA_OLD_ROWS "old rows"
#define REPLICA_COLD_ROWS "cold rows"	/* old ones, of which the hot may be
										 * left out */
#define REPLICA_ALL_ROWS "all rows"

static inline bool
replica_is_read_for_source(const RangeTblEntry *rte)
{
	if (rte->enrname == NULL)
		return false;
	return strcmp(rte->enrname, REPLICA_OLD_ROWS) == 0 ||
		strcmp(rte->enrname, REPLICA_COLD_ROWS) == 0 ||
		strcmp(rte->enrname, REPLICA_ALL_ROWS) == 0;
}

/* Returns the table with a row type if that is a source with a history, or else InvalidOid. */
extern Oid	replica_source_with_history(Oid row_type);

/* Raises 42809 if a locked table that should be a lake table is the source of a replica. */
extern void replica_reject_source(Oid relid);

/* Calls report_time if the relation is a replica, and a time has selected the snapshot. */
extern void replica_report_time(const LakeRelation *relation, const LakeSnapshot *snapshot,
								const LakeSelector *selector);

#endif							/* LAKE_REPLICA_H */
