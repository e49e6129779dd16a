/*
 * Conflicts as errors: 40001, with what the transaction has read, what the table
 * has now, what stands in the way, and what to do about it.
 */
#include "postgres.h"

#include "pg/pending/conflict_error.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/commit_stats.h"
#include "pg/relation/relation.h"
#include "pg/util/redaction.h"
#include "pg/util/runtime_pg.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/history.h"

#define RETRY "The transaction might succeed if retried."

#define RETRY_LOCKED RETRY " To make other commits wait, call lake.lock_table() first, in a READ COMMITTED transaction."

/* by kind; NULL: no more than that */
static const char *const hints[SERVER_CONFLICT_KINDS] = {
	[CONFLICT_ADDED_ROWS] = RETRY " Rows that others add are no conflict if the table's property write.update.isolation-level or write.delete.isolation-level is snapshot.",
	[CONFLICT_REMOVED_FILE] = RETRY " With lakefdw.write_lock on, sessions that write to the table wait for each other instead.",
	[CONFLICT_DELETED_ROWS] = RETRY " With lakefdw.write_lock on, sessions that write to the table wait for each other instead.",
	[SERVER_CONFLICT_SERIALIZABLE] = RETRY " In REPEATABLE READ, changes that do not concern each other are both committed.",
	[SERVER_CONFLICT_LOCKED_ROWS] = RETRY " lake.lock_table() makes other commits wait instead.",
	[SERVER_CONFLICT_TABLE_LOCK] = RETRY " In READ COMMITTED it would go on with what the table has now.",
	[SERVER_CONFLICT_RETRIES] = RETRY " The table's property commit.retry.num-retries allows more tries; with lakefdw.write_lock on, sessions that write to the table wait for each other.",
};

/* the operations of the transaction, as SQL calls them */
static const char *
operations_text(const PendingTable *table)
{
	bool		has_delete = false;
	bool		has_update = false;
	bool		has_rows = false;
	bool		has_truncate = false;
	bool		is_locked = false;
	bool		has_history = table->commits != NIL;
	StringInfoData text;

	initStringInfo(&text);
	for (; table != NULL; table = table->previous)
	{
		for (int i = 0; i < table->extent.reads; i++)
		{
			has_update |= table->reads[i].use == PENDING_UPDATE;
			has_delete |= table->reads[i].use == PENDING_DELETE;
		}
		has_rows |= table->extent.rows > 0 || table->extent.files > 0;
		has_truncate |= table->extent.is_truncated;
		is_locked |= table->extent.is_locked;
	}
	/* rows of updates are added, too */
	if (!has_update && has_rows)
		appendStringInfoString(&text, ", INSERT");
	if (has_update)
		appendStringInfoString(&text, ", UPDATE");
	if (has_delete)
		appendStringInfoString(&text, ", DELETE");
	if (has_truncate)
		appendStringInfoString(&text, ", TRUNCATE");
	if (has_history)
		appendStringInfoString(&text, ", change of history");
	if (is_locked)
		appendStringInfoString(&text, ", SELECT FOR UPDATE or SHARE");
	return text.len == 0 ? "" : psprintf("'s %s", text.data + 2);
}

static const char *
base_text(const LakeRelation *base, const char *name)
{
	if (base->snapshot == NULL)
		return psprintf("table \"%s\" without a snapshot", name);
	return psprintf("snapshot %lld of table \"%s\"",
					(long long) base->snapshot->id, name);
}

/* what is at the head of the branch now that the transaction has worked on */
static const char *
head_text(const LakeRelation *base, const LakeTable *table)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const LakeSnapshot *head = table->current_snapshot;
	const char *whose = "The table's current snapshot";
	const SnapshotRef *ref = base->branch == NULL ||
		strcmp(base->branch, "main") == 0 ? NULL :
		table_find_ref(arena, table, base->branch);

	if (ref != NULL)
	{
		head = table_find_snapshot(arena, table, base->store, ref->snapshot_id);
		whose = psprintf("The snapshot of branch \"%s\"",
						 name_from_lake(base->branch));
	}
	if (head == NULL)
		return "The table has no snapshot now.";
	if (base->snapshot != NULL && base->snapshot->id == head->id)
		return psprintf("%s is the same, in other metadata.", whose);
	return psprintf("%s is %lld, operation %s.", whose, (long long) head->id,
					head->operation == NULL ? "unknown" :
					name_from_lake(head->operation));
}

static const char *
hint_text(const PendingTable *table, int kind)
{
	/* No isolation level lets a history change or TRUNCATE skip a commit. */
	if (table != NULL && (table->commits != NIL || table->extent.is_truncated) &&
		(kind == CONFLICT_HISTORY || kind == CONFLICT_ADDED_ROWS ||
		 kind == SERVER_CONFLICT_SERIALIZABLE))
		return RETRY_LOCKED;
	return hints[kind] == NULL ? RETRY : hints[kind];
}

/*
 * The reason for a conflict between rows quotes a file path and the filter,
 * whose values may come from a view or a SECURITY DEFINER function.
 */
static const char *
reason_text(int kind, const char *reason)
{
	static const char *const redacted[SERVER_CONFLICT_KINDS] = {
		[CONFLICT_ADDED_ROWS] = "A concurrent commit has added rows that this transaction should have seen.",
		[CONFLICT_DELETED_ROWS] = "A concurrent commit has deleted rows that this transaction depends on.",
	};

	if (redaction_is_active() && redacted[kind] != NULL)
		return redacted[kind];
	return redact_paths(pstrdup(name_from_lake(reason)));
}

void
conflict_throw(const LakeRelation *base, const PendingTable *table,
			   const char *location, int kind, const char *reason)
{
	const LakeTable *latest = lake_table_at(base, location);
	const char *name = psprintf("%s.%s",
								name_from_lake(base->options->name_space),
								name_from_lake(base->options->table));

	commit_stats_conflict(commit_stats_of(base), kind);
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("could not serialize access to lake table \"%s\" due to a concurrent commit",
					name),
			 errdetail("%s The transaction%s is based on %s. %s",
					   reason_text(kind, reason),
					   table == NULL ? "" : operations_text(table),
					   base_text(base, name), head_text(base, latest)),
			 errhint("%s", hint_text(table, kind))));
}
