/*
 * lake.revert_schema() and lake.rollback_schema().
 *
 * Both lock all lake tables of the schema, so that no transaction is undone in only some of them,
 * and so that live writers cannot make the commit fail.  They then plan every table before they
 * change the first, since the repair of one can take minutes.  The ordinary tables that have a
 * history are undone through common/local_undo.h.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/text.h"
#include "data/conflict/transaction_record.h"
#include "pg/cleanup/dropped_tables.h"
#include "pg/cleanup/past_definitions.h"
#include "pg/config/selector.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/common/local_undo.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/restored_ids.h"
#include "pg/history/moved_tables.h"
#include "pg/history/new_tables.h"
#include "pg/history/revert/revert.h"
#include "pg/history/revert/revert_cascade.h"
#include "pg/history/rollback/rollback.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/primary_key.h"
#include "pg/relation/privilege.h"
#include "pg/relation/replica.h"
#include "pg/stats/progress.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/external_commit.h"
#include "pg/transaction/lock.h"
#include "pg/transaction/row_lock.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"
#include "table/lineage/lineage.h"

PG_FUNCTION_INFO_V1(lakefdw_revert_schema);
PG_FUNCTION_INFO_V1(lakefdw_rollback_schema);

/*
 * The hint for a schema with a Hudi table.  Hudi does not record what a rollback has undone, so
 * repeating the call after repairing that table would fail again.
 */
#define HUDI_HINT \
	"Use lake.rollback_to_snapshot() for the Hudi table, and repair the other tables one by one."

/* One relation of the schema, and what the call does to it */
typedef struct UndoneTable
{
	TableOutcome outcome;
	const LakeRelation *relation;	/* NULL if it is omitted */
	LakeSelector start;			/* the time after which changes are undone */
	int64		start_id;		/* the version of that time */
	bool		has_changes;
} UndoneTable;

/* A transaction that changed several lake tables */
typedef struct UndoneTransaction
{
	const char *record;
	int64		time_ms;
	const UndoneTable *last_table;
	int			table_count;	/* of those in which it is undone */
} UndoneTransaction;

/*
 * The state of one call.  plan() returns whether a table has anything to undo, and apply() undoes
 * it.
 */
typedef struct SchemaUndo
{
	const char *name;			/* of the SQL function */
	bool		(*plan) (struct SchemaUndo *undo, const UndoneTable *table);
	TableOutcome (*apply) (const struct SchemaUndo *undo, const UndoneTable *table);
	CommitSelection selection;
	ConflictAction action;
	bool		with_definitions;

	MemoryContext context;
	Oid			schema;
	List	   *relids;			/* of the schema's relations */
	List	   *tables;			/* an UndoneTable for each */
	List	   *repaired;		/* the OIDs of those that are not omitted */
	List	   *transactions;	/* UndoneTransactions */
	BytesMap	by_record;		/* finds those by their record */
	SelectedCommits selected;	/* the roles and matches of all tables */
	bool		is_rollback;
	LocalUndo  *local;			/* for the ordinary tables with a history */
} SchemaUndo;

/* ---- the tables ---- */

/* Leaves a table out of the call.  The reason becomes the detail of its result row. */
static void
omit_table(UndoneTable *table, const char *reason)
{
	table->relation = NULL;
	table->outcome = (TableOutcome) {table->outcome.relid, -1, -1, .detail = reason};
}

/*
 * Adds the lake partitions and children that the schema's tables have in other schemas.  Without
 * them, such a table would show a mix of two times.
 */
static List *
add_outside_partitions(List *relids)
{
	List	   *result = list_copy(relids);

	foreach_oid(parent, relids)
	{
		if (!has_subclass(parent))
			continue;
		foreach_oid(relid, find_all_inheritors(parent, AccessShareLock, NULL))
		{
			if (get_rel_namespace(relid) != get_rel_namespace(parent) &&
				is_lake_foreign_table(relid))
				result = list_append_unique_oid(result, relid);
		}
	}
	return result;
}

static bool
has_parent_with_history(Oid relid)
{
	while (OidIsValid(relid = relation_partition_parent(relid)))
	{
		if (replica_table.has_history(relid))
			return true;
	}
	return false;
}

/* Returns the reason for omitting a relation without opening it, or NULL. */
static const char *
find_omission(Oid relid)
{
	static const LakeOpen how = {.without_columns = true};
	const LakeRelation *relation;
	const LakeSelector *selector;
	bool		shows_main;

	if (get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE)
		return "Omitted: only its partitions have rows.";
	if (get_rel_relkind(relid) == RELKIND_RELATION && has_parent_with_history(relid))
		return "Omitted: the history of its parent covers it.";
	if (!is_lake_foreign_table(relid))
		return "Omitted: it is not a lake table.";
	if (replica_table.is_log(relid))
		return "Omitted: it holds the history of ordinary tables.";
	if (replica_table.is_replica(relid))
		return "Omitted: it is a mirror.";
	relation = lake_relation_create(relid, &how);
	selector = &relation->options->selector;
	shows_main = selector->kind == LAKE_SELECT_CURRENT ||
		(selector->kind == LAKE_SELECT_REF && strcmp(selector->ref, "main") == 0);
	if (!shows_main)
		return "Omitted: it shows another version than branch \"main\".";
	if (relation->catalog->read_only_hint != NULL ||
		!catalog_has(relation->catalog, CATALOG_CAN_COMMIT))
		return "Omitted: it is read-only.";
	return NULL;
}

/*
 * Does a foreign table show the lake table of a mirror?  That can also have ordinary foreign
 * tables, in any schema and on any server.
 */
static bool
shows_mirror(const LakeRelation *relation)
{
	if (relation->table->uuid == NULL)
		return false;
	foreach_oid(relid, managed_find_all(relation->table->uuid))
	{
		if (replica_table.is_replica(relid))
			return true;
	}
	return false;
}

/*
 * Of two foreign tables for one lake table, should we use "table" rather than "other"?  We prefer
 * the managed one, then one with a primary key, and then the lower OID.
 */
static bool
is_preferred(const UndoneTable *table, const UndoneTable *other)
{
	bool		is_managed = managed_is_bound(table->relation->options);

	if (is_managed != managed_is_bound(other->relation->options))
		return is_managed;
	if (primary_key_exists(table->relation) != primary_key_exists(other->relation))
		return primary_key_exists(table->relation);
	return table->outcome.relid < other->outcome.relid;
}

/*
 * Adds a relation to undo->tables.  Unless it is omitted, checks the privileges, and locks and
 * opens it.  Of several foreign tables for one lake table, all but one are omitted.
 */
static void
add_table(SchemaUndo *undo, Oid relid)
{
	UndoneTable *table = palloc0(sizeof *table);

	table->outcome.relid = relid;
	omit_table(table, find_omission(relid));
	if (table->outcome.detail == NULL)
	{
		change_check_privilege(relid, CHANGE_AS_WRITER);
		selector_check_settings(relid);
		if (undo->with_definitions && past_definitions_uuid(relid) != NULL)
			definition_rollback_lock(relid);
		LockRelationOid(relid, RowExclusiveLock);
		table->relation = lake_relation_open_latest(relid);
		selector_set_time(&table->start, undo->selection.since);
		if (shows_mirror(table->relation))
			omit_table(table, "Omitted: its lake table belongs to a mirror.");
	}
	foreach_ptr(UndoneTable, other, undo->tables)
	{
		if (table->relation != NULL && other->relation != NULL &&
			strcmp(other->relation->key, table->relation->key) == 0)
			omit_table(is_preferred(table, other) ? other : table,
					   "Omitted: another foreign table of the schema has the same lake table.");
	}
	undo->tables = lappend(undo->tables, table);
}

/* Callback of lake_relations_expect() that adds all relations of the schema. */
static void
add_tables(void *arg)
{
	SchemaUndo *undo = arg;

	foreach_oid(relid, undo->relids)
		add_table(undo, relid);
}

/*
 * Implements ExpectedTable.read.  Reads the metadata of a table's changes since the start, only to
 * fill the caches.
 */
static void
read_changes(LakeRelation *relation, void *arg)
{
	LakeSelector start = {0};
	const LakeSnapshot *before;

	selector_set_time(&start, ((const SchemaUndo *) arg)->selection.since);
	before = relation_resolve(relation, &start).snapshot;
	if (before != NULL && relation->snapshot != NULL && before->id != relation->snapshot->id)
		(void) table_plan_changes(lake_current_arena(), relation->table, relation->store, before,
								  relation->snapshot, NULL);
}

/*
 * Finds and opens the tables of the schema.  Then locks the rows and the catalog entries of those
 * that are not omitted.
 */
static void
lock_tables(SchemaUndo *undo)
{
	List	   *relations = NIL;
	List	   *expected = NIL;

	undo->relids = add_outside_partitions(schema_lock_relations(undo->schema, AccessShareLock));
	foreach_oid(relid, undo->relids)
	{
		if (is_lake_foreign_table(relid) && !replica_table.is_replica(relid))
			expected = expected_tables_add(expected,
										   (ExpectedTable) {relid, InvalidOid, read_changes, undo});
	}
	lake_relations_expect(expected, add_tables, undo);
	foreach_ptr(const UndoneTable, table, undo->tables)
	{
		if (table->relation == NULL)
			continue;
		relations = lappend(relations, unconstify(LakeRelation *, table->relation));
		undo->repaired = lappend_oid(undo->repaired, table->outcome.relid);
	}
	row_lock_tables(relations);
	PushActiveSnapshot(GetTransactionSnapshot());
	lock_catalog_entries(undo->repaired);
	PopActiveSnapshot();
}

/* ---- planning ---- */

/* lake_try callback that finds the snapshot that an UndoneTable had at the start. */
static void
find_start(void *arg)
{
	UndoneTable *table = arg;

	table->start_id = inspect_resolve(table->relation, table->start);
}

/*
 * Finds out whether a table has anything to undo.  If it has no version at the start, it is omitted
 * if it has been created since, and is an error otherwise.
 */
static void
plan_table(SchemaUndo *undo, UndoneTable *table)
{
	ErrorData  *error = lake_try(find_start, table);

	table->outcome = outcome_unchanged(table->relation);
	if (error == NULL)
		table->has_changes = undo->plan(undo, table);
	else if (error->sqlerrcode != ERRCODE_UNDEFINED_OBJECT)
		ReThrowError(error);
	else if (new_table_begins_after(table->relation, undo->selection.since))
	{
		new_table_check_omission(table->relation, undo->selection.since, undo->selection.role);
		if (table->relation->snapshot != NULL)
			ereport(WARNING,
					errmsg("omitting table \"%s\", whose history begins after that time",
						   table->relation->name));
		omit_table(table, "Omitted: it has been created since.");
	}
	else
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_OBJECT),
				errmsg("history of table \"%s\" does not go back to %s", table->relation->name,
					   timestamptz_to_str(undo->selection.since)),
				error->hint == NULL ? 0 : errdetail_internal("%s", error->hint),
				errhint("Choose a later time, or repair the other tables one by one."));
}

/*
 * Raises an error unless the changes of two tables commit atomically.  Other transactions may
 * combine a hosted and an external table, but a crash can tear those.
 */
static void
check_atomic(const LakeRelation *first, const LakeRelation *other)
{
	external_commit_check_pair(first, other);
	if (catalog_has(first->catalog, CATALOG_JOINS_TRANSACTION) !=
		catalog_has(other->catalog, CATALOG_JOINS_TRANSACTION))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot change tables \"%s\" and \"%s\" atomically", first->name,
					   other->name),
				errdetail("Only one of them is in the hosted catalog."),
				format_stages_rows(first->table->format) ||
				format_stages_rows(other->table->format) ? errhint(HUDI_HINT) :
				errhint("Repair the tables outside that catalog one by one first."));
}

/* Counts a table for the transaction of an undone commit, if that changed several tables. */
static void
note_transaction(SchemaUndo *undo, const UndoneTable *table, const SnapshotInfo *info)
{
	const char *record = snapshot_summary_value(info, SUMMARY_TRANSACTION);
	UndoneTransaction *entry;
	MemoryContext caller;

	if (transaction_record_table_count(record) < 2)
		return;
	caller = MemoryContextSwitchTo(undo->context);
	entry = bytes_map_find(&undo->by_record, text_as_bytes(record));
	if (entry == NULL)
	{
		entry = palloc0(sizeof *entry);
		entry->record = pstrdup(record);
		entry->time_ms = info->timestamp_ms;
		bytes_map_add(&undo->by_record, text_as_bytes(entry->record), entry);
		undo->transactions = lappend(undo->transactions, entry);
	}
	entry->table_count += entry->last_table != table;
	entry->last_table = table;
	MemoryContextSwitchTo(caller);
}

/* Calls note_transaction() for each commit in a history segment. */
static void
note_segment(SchemaUndo *undo, const UndoneTable *table, const HistorySegment *segment)
{
	const LakeRelation *relation = table->relation;
	LakeArena  *holder = lake_arena_create(lake_current_arena(), "lake history segment");
	const LakeTable *file = segment_open(holder, relation->table, relation->store, segment);
	SnapshotIterator *iterator = table_snapshots(holder, file, relation->store);
	const SnapshotInfo *info;

	while ((info = snapshot_iterator_next(iterator, holder)) != NULL)
		note_transaction(undo, table, info);
	lake_arena_destroy(holder);
}

/* Calls note_transaction() for each commit of a span, including those in history segments. */
static void
note_transactions(SchemaUndo *undo, const UndoneTable *table, const RevertPath *path,
				  CommitSpan span)
{
	for (int i = span.first; i <= span.last; i++)
	{
		const SnapshotInfo *info = &path->commits[i].info;

		if (info->segment == NULL)
			note_transaction(undo, table, info);
		else if ((info->segment->flags & SEGMENT_SPANS_TABLES) != 0)
			note_segment(undo, table, info->segment);
	}
}

/* Warns, at most once, if an undone transaction also changed tables outside the schema. */
static void
warn_of_other_schemas(const SchemaUndo *undo)
{
	foreach_ptr(const UndoneTransaction, entry, undo->transactions)
	{
		if (entry->table_count < transaction_record_table_count(entry->record) &&
			cascade_warn_outside(entry->last_table->relation, entry->record, entry->time_ms,
								 undo->schema))
			return;
	}
}

/*
 * Lists the tables of the schema that have been dropped since the start, which no name leads to and
 * the result cannot show.  That discloses nothing, because every role could see them in pg_class.
 */
static void
report_dropped_tables(const SchemaUndo *undo)
{
	foreach_ptr(const DroppedTable, dropped,
				dropped_tables_list(get_namespace_name(undo->schema), NULL))
	{
		if (dropped->dropped_at > undo->selection.since)
			ereport(NOTICE,
					errmsg("omitting table \"%s\", which has been dropped since", dropped->name),
					errhint("Its owner can bring it back with lake.undrop_table()."));
	}
}

/* ---- running ---- */

/* Error context callback.  arg is the table's name. */
static void
name_table(void *arg)
{
	errcontext("while undoing changes of table \"%s\"", (const char *) arg);
}

/* Undoes the changes of one table, and keeps its outcome for the result. */
static void
apply_table(SchemaUndo *undo, UndoneTable *table)
{
	table->outcome = undo->apply(undo, table);
	if (table->outcome.detail != NULL)
		table->outcome.detail = MemoryContextStrdup(undo->context, table->outcome.detail);
	injection_point("undone-table");
}

/*
 * Calls visit() for a table, with a new snapshot and in a temporary memory context.  Names the
 * table in progress reports and errors.
 */
static void
visit_table(SchemaUndo *undo, UndoneTable *table, const char *phase,
			void (*visit) (SchemaUndo *undo, UndoneTable *table))
{
	MemoryContext work = AllocSetContextCreate(undo->context, "lake undo", ALLOCSET_DEFAULT_SIZES);
	ErrorContextCallback callback = {
		error_context_stack, name_table, unconstify(char *, table->relation->name)
	};

	progress_table(table->outcome.relid);
	progress_phase(phase);
	error_context_stack = &callback;
	MemoryContextSwitchTo(work);
	PushActiveSnapshot(GetTransactionSnapshot());
	visit(undo, table);
	PopActiveSnapshot();
	MemoryContextSwitchTo(undo->context);
	error_context_stack = callback.previous;
	MemoryContextDelete(work);
}

/* Plans all tables, and returns those that have something to undo. */
static List *
plan_tables(SchemaUndo *undo)
{
	List	   *changed = NIL;

	foreach_ptr(UndoneTable, table, undo->tables)
	{
		if (table->relation == NULL)
			continue;
		table->relation = change_open_checked_branch(table->outcome.relid);
		visit_table(undo, table, "planning", plan_table);
		if (!table->has_changes)
			continue;
		if (changed != NIL)
			check_atomic(((const UndoneTable *) linitial(changed))->relation, table->relation);
		changed = lappend(changed, table);
	}
	return changed;
}

/* Selects the transactions of the ordinary tables.  "changed" is the result of plan_tables(). */
static void
plan_ordinary_tables(SchemaUndo *undo, const List *changed)
{
	LocalRange	range = {NIL, undo->repaired, undo->selection, undo->is_rollback};
	const LakeRelation *lake = changed == NIL ?
		NULL : ((UndoneTable *) linitial(changed))->relation;

	foreach_oid(relid, undo->relids)
	{
		if (replica_table.has_history(relid))
			range.sources = lappend_oid(range.sources, relid);
	}
	undo->local = local_undo.select(&range, &undo->selected);
	if (lake != NULL && !catalog_has(lake->catalog, CATALOG_JOINS_TRANSACTION) &&
		local_undo.has_changes(undo->local))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot change table \"%s\" and ordinary tables atomically", lake->name),
				errdetail("It is not in the hosted catalog."),
				errhint("Repair the tables outside that catalog one by one first, or use lake.revert_transactions()."));
}

/* Undoes those transactions, and replaces the outcomes of their tables. */
static void
apply_ordinary_tables(SchemaUndo *undo)
{
	ConflictAction action = undo->is_rollback ? RESOLVE_OVERWRITE : undo->action;

	foreach_ptr(const TableOutcome, outcome, local_undo.apply(undo->local, action))
	{
		foreach_ptr(UndoneTable, table, undo->tables)
		{
			if (table->outcome.relid == outcome->relid)
				table->outcome = *outcome;
		}
	}
}

/*
 * Locks, plans and changes the tables of the schema in the first argument, and puts a row for each
 * into the function's result.  Returns false if there was nothing to undo.
 */
static bool
undo_schema(FunctionCallInfo fcinfo, SchemaUndo *undo)
{
	List	   *changed;

	undo->context = CurrentMemoryContext;
	undo->schema = PG_GETARG_OID(0);
	bytes_map_init(&undo->by_record, lake_current_arena());
	schema_check_usage(undo->schema);
	InitMaterializedSRF(fcinfo, 0);
	progress_begin(undo->name, InvalidOid);
	progress_phase("locking tables");
	lock_tables(undo);
	moved_tables_check(undo->schema, undo->relids, undo->repaired, &undo->selection);
	changed = plan_tables(undo);
	plan_ordinary_tables(undo, changed);
	foreach_ptr(UndoneTable, table, changed)
		visit_table(undo, table, psprintf("table %d of %d", foreach_current_index(table) + 1,
										  list_length(changed)), apply_table);
	apply_ordinary_tables(undo);
	warn_of_other_schemas(undo);
	report_dropped_tables(undo);
	foreach_ptr(const UndoneTable, table, changed)
		sequences_cover_rows(table->outcome.relid, table->outcome.previous_id);
	foreach_ptr(const UndoneTable, table, undo->tables)
		outcome_add(fcinfo, &table->outcome);
	progress_end();
	return changed != NIL || local_undo.has_changes(undo->local);
}

/* ---- revert ---- */

/*
 * Returns the selection with which to plan a table, which for Hudi has no role.  Hudi records none,
 * so selecting by one would silently leave the role's changes in place.  Without the role,
 * plan_revert() finds them and raises an error.
 */
static CommitSelection
selection_to_plan(CommitSelection selection, const LakeRelation *relation)
{
	if (format_stages_rows(relation->table->format))
		selection.role = NULL;
	return selection;
}

/* Implements SchemaUndo.plan for a revert: does the table have selected commits? */
static bool
plan_revert(SchemaUndo *undo, const UndoneTable *table)
{
	RevertRequest request = revert_select(table->relation,
										  selection_to_plan(undo->selection, table->relation));
	CommitRanges runs = request.selected.runs;
	MemoryContext caller = MemoryContextSwitchTo(undo->context);

	undo->selected.roles = list_union(undo->selected.roles, copyObject(request.selected.roles));
	undo->selected.has_match |= request.selected.has_match;
	MemoryContextSwitchTo(caller);
	selection_check_start(&undo->selection, table->relation, request.path, false);
	if (runs.count > 0 && format_stages_rows(table->relation->table->format))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("table format \"%s\" does not support lake.revert_schema()",
					   table->relation->table->format->name),
				errhint(HUDI_HINT));
	for (int i = 0; i < runs.count; i++)
		note_transactions(undo, table, request.path, revert_path_span(request.path, runs.items[i]));
	return runs.count > 0;
}

/*
 * Implements SchemaUndo.apply for a revert.  It selects the commits again, because keeping the
 * histories of all tables since the planning would take too much memory.
 */
static TableOutcome
apply_revert(const SchemaUndo *undo, const UndoneTable *table)
{
	RevertRequest request = revert_select(change_open_checked_branch(table->outcome.relid),
										  undo->selection);

	request.has_other_tables = local_undo.has_changes(undo->local);
	return revert_apply(&request, undo->action);
}

/*
 * Describes the tables that were examined, for the message that nothing was selected.  An omitted
 * lake table may well have commits in the range.
 */
static char *
describe_examined(const SchemaUndo *undo)
{
	const char *schema = get_namespace_name(undo->schema);

	foreach_ptr(const UndoneTable, table, undo->tables)
	{
		if (table->relation == NULL && is_lake_foreign_table(table->outcome.relid))
			return psprintf("the remaining tables of schema \"%s\"", schema);
	}
	return psprintf("schema \"%s\"", schema);
}

/* lake.revert_schema(): reverts the commits of a period in all tables of a schema. */
Datum
lakefdw_revert_schema(PG_FUNCTION_ARGS)
{
	SchemaUndo	undo = {"revert_schema", plan_revert, apply_revert};

	change_check_command("lake.revert_schema()");
	maintenance_check_execute("revert_snapshot");
	arguments_require(fcinfo, 1);
	undo.selection = selection_from_arguments(fcinfo, NULL, NULL);
	undo.action = restore_conflict_action(fcinfo, 4, RESOLVE_MATCH);
	if (!undo_schema(fcinfo, &undo))
		selection_report_empty(&undo.selection, &undo.selected, describe_examined(&undo));
	return (Datum) 0;
}

/* ---- rollback ---- */

/* Returns the plan for restoring a table's definition, or NULL if none is wanted or needed. */
static const DefinitionRollback *
plan_definition(const SchemaUndo *undo, const UndoneTable *table, const LakeRelation *relation)
{
	if (!undo->with_definitions)
		return NULL;

	/* This rejects the tables that add_table() has not locked. */
	definition_rollback_lock(relation->relid);
	return definition_rollback_plan(relation, &table->start, table->start_id);
}

/*
 * Implements SchemaUndo.plan for a rollback.  A table has something to undo if its rows have
 * changed since the start, if main is on another line of history, or if there is a definition to
 * restore.  Maintenance does not count, since undoing only that would waste its work.
 */
static bool
plan_rollback(SchemaUndo *undo, const UndoneTable *table)
{
	const HistoryPeriod start = {table->start.time_us / 1000, table->start.time_us / 1000};
	const RevertPath *path = restore_read_path(table->relation, table->outcome.previous_id, start);
	CommitSpan	undone = {path->count, path->count - 1};
	bool		changes_rows = false;
	int64		kept_id;

	while (undone.first > 0)
	{
		const SnapshotInfo *info = &path->commits[undone.first - 1].info;

		if (info->id == table->start_id || info->timestamp_ms <= table->start.time_us / 1000)
			break;
		changes_rows |= !snapshot_has_operation(info, "replace");
		undone.first--;
	}

	/*
	 * An external table may have been repaired separately, as check_atomic()
	 * advises.  Its commits then cancel out, and it must not fail that check
	 * again.
	 */
	if (!catalog_has(table->relation->catalog, CATALOG_JOINS_TRANSACTION))
		changes_rows = !selection_cancels_out(path, undone);
	note_transactions(undo, table, path, undone);
	if (plan_definition(undo, table, table->relation) != NULL || changes_rows)
		return true;

	/* Has main been moved to another line of history since? */
	kept_id = undone.first == 0 ? -1 : path->commits[undone.first - 1].info.id;
	return table->start_id != kept_id;
}

/* Implements SchemaUndo.apply for a rollback.  The numbers of rows remain unknown. */
static TableOutcome
apply_rollback(const SchemaUndo *undo, const UndoneTable *table)
{
	const LakeRelation *relation = change_open_checked_branch(table->outcome.relid);
	TableOutcome outcome = outcome_unchanged(relation);
	const DefinitionRollback *definition = plan_definition(undo, table, relation);

	outcome.current_id = rollback_main(relation, table->start_id, definition);
	if (!undo->with_definitions && table->start_id != -1)
		restore_report_dropped_columns(relation, table->start_id, "rollback");
	if (definition != NULL)
		outcome.detail = "Restored the definition.";
	outcome.added = outcome.removed = -1;
	return outcome;
}

/* lake.rollback_schema(): returns all tables of a schema to their versions at a time. */
Datum
lakefdw_rollback_schema(PG_FUNCTION_ARGS)
{
	SchemaUndo	undo = {"rollback_schema", plan_rollback, apply_rollback, .is_rollback = true};

	change_check_command("lake.rollback_schema()");
	maintenance_check_execute("rollback_to_snapshot");
	maintenance_check_execute("set_current_snapshot");
	arguments_require(fcinfo, 2);
	(void) change_get_time(fcinfo, 1, "as_of");
	undo.selection.since = PG_GETARG_TIMESTAMPTZ(1);
	undo.with_definitions = !PG_ARGISNULL(2) && PG_GETARG_BOOL(2);
	(void) undo_schema(fcinfo, &undo);
	return (Datum) 0;
}
