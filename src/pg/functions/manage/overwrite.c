/*
 * lake.overwrite() and lake.overwrite_partitions(), the equivalents of Spark's
 * static and dynamic INSERT OVERWRITE.
 *
 * Both run an ordinary INSERT, which takes care of privileges, defaults,
 * constraints and triggers.  It gets a log of its own, which is ended at once so
 * that the resulting snapshot can be reported.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/executor/modify/branch_check.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_log.h"
#include "pg/relation/layout_check.h"
#include "pg/relation/privilege.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/lock.h"
#include "pg/util/audit.h"
#include "pg/util/ddl_command.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/sql_text.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_overwrite);
PG_FUNCTION_INFO_V1(lakefdw_overwrite_partitions);

/* ---- building the statement ---- */

/*
 * Checks and locks the target, and returns INSERT INTO rel query.  privilege is
 * the one that is needed to remove the old rows.
 */
static InsertStmt *
make_insert(FunctionCallInfo fcinfo, const char *function, AclMode privilege, SqlText *sql)
{
	InsertStmt *insert = makeNode(InsertStmt);
	Oid			relid;

	change_check_writable(function);
	arguments_require(fcinfo, PG_NARGS());
	relid = PG_GETARG_OID(0);
	inspect_check_lake_table(relid);
	if (pg_class_aclcheck(relid, GetUserId(), privilege) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_FOREIGN_TABLE, get_rel_name(relid));
	LockRelationOid(relid, RowExclusiveLock);

	/* The statement has no DELETE when it replaces whole partitions. */
	if (privilege == ACL_TRUNCATE)
		audit_access(relid, ACL_DELETE);
	insert->relation = makeRangeVar(ddl_schema_name(get_rel_namespace(relid)),
									get_rel_name(relid), -1);
	insert->relation->inh = false;

	/*
	 * As in COPY.  The caller can neither say so nor skip a leading identity
	 * column.
	 */
	insert->override = OVERRIDING_SYSTEM_VALUE;
	insert->selectStmt = sql_text_parse_query(sql, text_to_cstring(PG_GETARG_TEXT_PP(1)),
											  "query");
	return insert;
}

/* Adds a DELETE in a WITH clause, so that neither part sees the other's changes. */
static void
add_delete(InsertStmt *insert, Node *condition)
{
	DeleteStmt *deletion = makeNode(DeleteStmt);
	CommonTableExpr *cte = makeNode(CommonTableExpr);

	deletion->relation = copyObjectImpl(insert->relation);
	deletion->whereClause = condition;
	cte->ctename = "*OVERWRITTEN*";
	cte->ctequery = (Node *) deletion;
	cte->location = -1;
	insert->withClause = makeNode(WithClause);
	insert->withClause->ctes = list_make1(cte);
	insert->withClause->location = -1;
}

/* ---- running it ---- */

/* Returns a log without rows, after turning any pending ones into a snapshot. */
static PendingTable *
begin_log(const LakeRelation *relation)
{
	PendingTable *table = pending_begin(relation, PENDING_DELETE);

	if (!pending_changes_rows(table))
		return table;
	/* The two staged snapshots would be siblings with the same id. */
	if (table->wap_id != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot stage an overwrite of foreign table \"%s\" together with other changes",
					   relation->name));
	return pending_end_log(table, relation, NULL, NULL);
}

/*
 * Makes the log's rows replace their partitions when it ends.  writes is the
 * number of statements that have written to the log.  Ours must be the only one,
 * or a row inserted by a trigger would replace its whole partition.
 */
static void
replace_partitions(PendingTable *table, uint64 writes)
{
	static const ChangeIntent intent = {.replaces_partitions = true};

	if (writes > 1 || table->extent.is_truncated)
		ereport(ERROR,
				errcode(ERRCODE_TRIGGERED_DATA_CHANGE_VIOLATION),
				errmsg("cannot modify foreign table \"%s\" while overwriting its partitions",
					   table->relation->name),
				errdetail("A trigger or a function in the query has written to the table."));
	pending_set_intent(table, &intent);
	/* Conflicts are decided by the removed files and their partitions alone. */
	pending_add_read(table, PENDING_DELETE, predicate_constant(lake_current_arena(), false));
}

/* Returns the number of data files that one of our snapshots has removed. */
static int64
count_deleted_files(const LakeRelation *relation, int64 snapshot_id)
{
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake snapshot");
	SnapshotIterator *iterator = table_snapshots(lake_current_arena(), relation->table,
												 relation->store);
	const SnapshotInfo *info;
	const char *count;

	while ((info = snapshot_iterator_next(iterator, arena)) != NULL && info->id != snapshot_id)
		lake_arena_reset(arena);
	count = info == NULL ? NULL : snapshot_summary_value(info, "deleted-data-files");
	return count == NULL ? 0 : pg_strtoint64(count);
}

/* Until the old partitions are removed, their keys would seem to be duplicates. */
static pg_noinline int64
run_insert(PendingTable *table, const SqlText *sql, InsertStmt *insert, bool by_partition)
{
	volatile int64 count = 0;

	table->users.defers_key_check = by_partition;
	table->users.active_overwrites++;
	PG_TRY();
	{
		count = sql_text_run(sql, (Node *) insert, NULL, None_Receiver);
	}
	PG_FINALLY();
	{
		table->users.defers_key_check = false;
		table->users.active_overwrites--;
	}
	PG_END_TRY();
	return count;
}

/* Raises 55000 if the table has no partitions, of which a query could replace only some. */
static void
require_partitioning(const LakeRelation *relation)
{
	const LakeTable *table = relation->table;

	if (partition_spec_is_unpartitioned(table->format->write_options(lake_current_arena(),
																	 table)->spec))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot overwrite partitions of foreign table \"%s\" because it is not partitioned",
					   relation->name),
				errhint("Use lake.overwrite() to replace all rows, or those that satisfy a condition."));
}

/* Runs the statement as one snapshot, and returns the function's result. */
static Datum
overwrite(FunctionCallInfo fcinfo, const SqlText *sql, InsertStmt *insert, bool by_partition)
{
	LakeOpen	how = {.without_columns = true};
	CommitAttempt attempt = {0};
	const LakeRelation *relation;
	PendingTable *table;
	uint64		earlier_writes;
	int64		result[3] = {-1, 0, 0};

	/* As in any volatile function, see everything that has happened so far. */
	CommandCounterIncrement();
	PushActiveSnapshot(GetTransactionSnapshot());
	(void) lock_open_head(PG_GETARG_OID(0), InvalidOid);
	PopActiveSnapshot();

	/* That may have waited for a commit, which we must see in all tables. */
	PushActiveSnapshot(GetTransactionSnapshot());
	how.snapshot = GetActiveSnapshot();
	relation = lake_relation_open(PG_GETARG_OID(0), &how);

	/*
	 * The rows that disappear are known to have the new rows' partition
	 * values.
	 */
	if (by_partition && !privilege_reads_partitions(relation, GetUserId()))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied for foreign table %s", relation->name),
				errdetail("Overwriting partitions requires the SELECT privilege on all partition columns."));
	table = begin_log(relation);
	if (by_partition)
	{
		require_partitioning(relation);
		layout_check_partitioning(relation->relid, relation->table);
	}
	earlier_writes = table->users.started_writes;
	result[2] = run_insert(table, sql, insert, by_partition);
	pending_check_unsealed(table);

	/* Rows that went to another log would be added without replacing any. */
	if (result[2] > 0 && !pending_changes_rows(table))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("foreign table \"%s\" was mapped to another lake table while a statement was writing to it",
					   relation->name));
	if (pending_changes_rows(table))
	{
		if (by_partition)
			replace_partitions(table, table->users.started_writes - earlier_writes);
		table = pending_end_log(table, relation, NULL, &attempt);

		/* A staged snapshot is checked when it is published. */
		if (by_partition && attempt.changed && table->previous->wap_id == NULL)
			branch_check(relation, relation->branch, ENTRY_INSERTED_ROWS, -1);
	}
	if (attempt.changed)
	{
		result[0] = attempt.snapshot_id;
		result[1] = count_deleted_files(table->relation, attempt.snapshot_id);
	}
	PopActiveSnapshot();
	return change_result(fcinfo, result, lengthof(result));
}

/* Replace the rows that satisfy a condition with the result of a query. */
Datum
lakefdw_overwrite(PG_FUNCTION_ARGS)
{
	SqlText		sql = {0};
	InsertStmt *insert = make_insert(fcinfo, "lake.overwrite()", ACL_DELETE, &sql);

	add_delete(insert,
			   sql_text_parse_expression(&sql, text_to_cstring(PG_GETARG_TEXT_PP(2)), "where"));
	return overwrite(fcinfo, &sql, insert, false);
}

/*
 * Replace the partitions for which a query returns rows.  This bypasses DELETE
 * triggers, so it needs the TRUNCATE privilege.
 */
Datum
lakefdw_overwrite_partitions(PG_FUNCTION_ARGS)
{
	SqlText		sql = {0};
	InsertStmt *insert = make_insert(fcinfo, "lake.overwrite_partitions()", ACL_TRUNCATE, &sql);

	return overwrite(fcinfo, &sql, insert, true);
}
