/*
 * lake.merge_table() and lake.merge_schema().
 *
 * A merge has four steps:
 *
 * 1. Pair the tables, and take PostgreSQL's locks.
 *
 * 2. Lock the catalog entries of the sources, including those that only get a new tag.  A writer
 * takes that lock last, so any other order would deadlock.
 *
 * 3. Change each source, and clone it again.
 *
 * 4. Advance the sequences, when nothing can refuse the merge any more.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "commands/tablecmds.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "io/file.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/upload_batch.h"
#include "pg/cleanup/holds.h"
#include "pg/clone/clone_table.h"
#include "pg/clone/dropped_columns.h"
#include "pg/clone/id_ranges.h"
#include "pg/clone/merge_checks.h"
#include "pg/clone/merge_table.h"
#include "pg/ddl/table/create_metadata.h"
#include "pg/definition/compare.h"
#include "pg/definition/deparsed.h"
#include "pg/definition/write.h"
#include "pg/executor/modify/branch_check.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/cleanup/drop_table.h"
#include "pg/history/common/restore_rows.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/pending/open_ahead.h"
#include "pg/relation/lookahead.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/privilege.h"
#include "pg/relation/replica.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/lock.h"
#include "pg/util/audit.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_merge_table);
PG_FUNCTION_INFO_V1(lakefdw_merge_schema);

/* Opens the source at its latest state, sets merge->rows.source, and returns its definition. */
static const Definition *
open_source(TableMerge *merge)
{
	merge->rows.source = clone_open_head(merge->target.relid);
	return definition_read_lake(merge->rows.source);
}

/* ---- checks ---- */

/* Returns a DETAIL if a relation is of a kind that cannot be merged into a source, or NULL. */
static const char *
merge_obstacle(Oid relid)
{
	const char *obstacle = clone_find_obstacle(relid);
	LakeTableOptions options;

	if (obstacle != NULL)
		return get_rel_relkind(relid) == RELKIND_VIEW ? "Views are not merged." : obstacle;
	options_get_table(relid, &options);
	if (replica_table.is_replica(relid))
		return "It is a mirror.";

	/* The source's rows need not satisfy its partition constraint. */
	if (get_rel_relispartition(relid))
		return "It has been attached as a partition.";
	if (hold_is_merged(options.table_uuid))
		return "It is the state of a clone before a merge, which must not be applied twice.";
	return managed_is_bound(&options) ? NULL : "It is not a managed table.";
}

/* Raises 42809 if merge_obstacle() finds a reason. */
static void
check_table(Oid relid)
{
	const char *obstacle = merge_obstacle(relid);

	if (obstacle != NULL)
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("table \"%s\" is not a clone", get_rel_name(relid)),
				errdetail_internal("%s", obstacle));
}

/* Returns a DETAIL if the clone has a branch or tag that cloning it again would discard. */
static const char *
find_other_ref(const LakeTable *table)
{
	size_t		count;
	const SnapshotRef *refs = table->format->history->refs(lake_current_arena(), table, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (strcmp(refs[i].name, "main") != 0 && !hold_is_tag(&refs[i]))
			return psprintf("The clone would lose its %s \"%s\".",
							refs[i].is_tag ? "tag" : "branch", name_from_lake(refs[i].name));
	}
	return NULL;
}

/* Returns a DETAIL if the table conflicts as a whole, or NULL. */
static const char *
find_table_conflict(const TableMerge *merge)
{
	const MergeTarget *target = &merge->target;

	if (target->kind == TARGET_UNRELATED)
		return OidIsValid(target->relid) ?
			"It does not descend from the table that has its name in the source schema." :
			"The source has been dropped or renamed.";
	if (target->kind == TARGET_REPLACED && merge_rows_changed(merge->rows.source, target->base_id))
		return "It has been replaced in the clone, and changed in the source.";
	return NULL;
}

[[noreturn]] static void
throw_table_conflict(const TableMerge *merge, const char *conflict)
{
	merge_refuse(merge->rows.clone, conflict,
				 "Use on_conflict => 'skip' to keep the source as it is, or 'overwrite' to give it "
				 "the rows of this table.");
}

/* ---- planning ---- */

/*
 * Opens a table, pairs it with its source, and checks their owners.  origin is NULL unless a whole
 * schema is merged.
 */
static TableMerge *
begin_merge(Oid relid, const SchemaOrigin *origin)
{
	TableMerge *merge = palloc0(sizeof *merge);

	merge->rows.clone = clone_open_head(relid);
	merge->clone = definition_read_lake(merge->rows.clone);
	merge->target = origin != NULL ? merge_target_in_schema(merge->clone, origin) :
		merge_target_of(merge->clone);
	merge->rows.base_id = merge->target.base_id;
	merge_check_owners(merge);
	if (merge->target.kind == TARGET_CLONED)
		merge->rows.cloned_schema =
			definition_find_base(merge->clone, hold_of(merge->rows.clone->table)->digest);
	audit_access(relid, ACL_SELECT);
	if (OidIsValid(merge->target.relid))
		audit_access(merge->target.relid, ACL_SELECT);
	return merge;
}

/*
 * Checks the privileges to change the source, and locks it.  Adding columns takes the lock of ALTER
 * TABLE.  Does nothing if the clone has no changes.
 */
static void
prepare_source(TableMerge *merge)
{
	Oid			relid = merge->target.relid;
	const Definition *source;

	if (!merge->target.has_changes)
		return;
	change_check_privilege(relid, CHANGE_AS_WRITER);
	maintenance_check_execute("cherrypick_snapshot");
	LockRelationOid(relid, RowExclusiveLock);
	source = open_source(merge);
	if (definition_added_columns(merge->clone, source, merge->rows.cloned_schema) != NIL)
		privilege_lock_own_table(relid, AccessExclusiveLock);
}

/* ---- merging one table ---- */

/* Makes the table a new clone of the source.  Returns a DETAIL if that is not possible. */
static const char *
clone_again(TableMerge *merge)
{
	const Definition *source = open_source(merge);
	const LakeTable *table = source->relation->table;
	const char *obstacle = definition_compare(merge->clone, source);
	const LakeSchema *followed = NULL;
	TableOrigin base = {
		.name = get_rel_name(merge->rows.clone->relid),
		.uuid = table->uuid,
		.snapshot_id = inspect_current_id(table)
	};

	if (obstacle == NULL && definition_added_columns(merge->clone, source, NULL) != NIL)
		obstacle = "The clone has columns that the source lacks.";

	/* A clone that differs must first be altered like its source. */
	if (obstacle != NULL)
	{
		followed = merge->rows.cloned_schema;
		if (followed == NULL)
			return obstacle;
	}
	obstacle = find_other_ref(merge->rows.clone->table);
	if (obstacle != NULL)
		return obstacle;
	obstacle = clone_reset(merge->clone, source, followed, merge->target.has_changes,
						   merge->previous_id);
	if (obstacle != NULL)
		return obstacle;
	merge->is_reset = true;
	if (merge->target.origin != NULL)
		origin_store(merge->target.origin, &base);
	return NULL;
}

/*
 * Handles a table of which the source takes nothing, and returns an outcome with this action.  If
 * the source has changed, the table is cloned again, or else left as it is with a warning.  source
 * is NULL if it is gone.
 */
static TableOutcome
follow_source(TableMerge *merge, const Definition *source, const char *action)
{
	const MergeTarget *target = &merge->target;
	TableOutcome outcome = {.action = action, .conflicts = target->has_changes};
	const char *obstacle = "The source has been dropped or renamed.";

	if (source != NULL)
	{
		if (!target->has_changes)
			merge_check_past(merge);
		if (target->kind == TARGET_CLONED &&
			!merge_rows_changed(source->relation, target->base_id) &&
			definition_digest(source) == definition_digest(merge->clone))
			return outcome;
		obstacle = source->relation->is_replica ? "Its source is a mirror." : clone_again(merge);
	}
	if (obstacle == NULL)
		return outcome;
	ereport(WARNING,
			errmsg("clone \"%s\" does not have the current rows of its source",
				   merge->rows.clone->name),
			errdetail_internal("%s", obstacle));
	outcome.detail = psprintf("The clone is not updated. %s", obstacle);
	return outcome;
}

/*
 * Creates a table in the source schema, with the definition and the rows of one that only the
 * cloned schema has.  It gets the same owner and constraints, so its rows need no validation.
 */
static TableOutcome
create_source(TableMerge *merge)
{
	const LakeRelation *original = merge->rows.clone;
	Definition	copy = *merge->clone;
	SavedIdentity caller;
	Oid			relid;

	copy.triggers = NIL;
	merge_check_dependencies(merge, &copy);

	/* The owner must not get a table into a schema that is closed to it. */
	caller = definition_begin(copy.owner);
	relid = definition_create(&copy, merge->target.origin->source, copy.name, original->server_oid);
	identity_restore(&caller);
	(void) create_table_copy(relid, clone_options(&copy, relid), original, NULL);
	merge->target.relid = relid;
	(void) open_source(merge);
	return merge_rows_overwrite(&merge->rows);
}

/*
 * Gives an existing source the clone's new columns and its changes of rows, and validates the
 * result.  A table that is no clone of the source replaces all rows instead.  The sequences are
 * only checked, and are advanced at the end of the merge.
 */
static TableOutcome
change_source(TableMerge *merge, const Definition *source)
{
	const RowMerge *rows = &merge->rows;
	bool		is_clone = merge->target.kind == TARGET_CLONED;
	List	   *added = merge_check_definitions(merge, source);
	TableOutcome outcome;
	StringInfo	names = makeStringInfo();

	/* Invariant 4 of the README: neither code nor rows pass to another role. */
	Assert(source->owner == merge->clone->owner);
	merge_check_dropped_columns(merge);
	merge->advances = id_ranges_plan(rows, merge->clone, source, !is_clone,
									 GetMemoryChunkContext(merge));
	foreach_ptr(const DefinedColumn, column, added)
	{
		LakeJson   *fill = NULL;

		if (is_clone)
			fill = merge_rows_fill(rows->clone, rows->base_id, column->field);
		definition_add_column(merge->target.relid, column, fill);
		appendStringInfo(names, "%s%s", names->len > 0 ? ", " : "", quote_identifier(column->name));
	}
	if (added != NIL)
		(void) open_source(merge);
	outcome = is_clone ? merge_rows(rows) : merge_rows_overwrite(rows);
	outcome.detail = added == NIL ? NULL : psprintf("Added columns: %s.", names->data);
	if (outcome.added > 0)
		branch_check(rows->source, "main", ENTRY_NEW_FILES, -1);
	foreach_ptr(const DefinedColumn, column, added)
		definition_complete_column(merge->target.relid, column);
	return outcome;
}

/*
 * Merges one table, and makes it a new clone of the result.  source is NULL if there is no such
 * table yet, or any more.
 */
static TableOutcome
run_merge(TableMerge *merge, const Definition *source)
{
	const char *conflict;
	const char *obstacle;
	TableOutcome outcome;

	if (!merge->target.has_changes)
		return follow_source(merge, source, "unchanged");
	conflict = find_table_conflict(merge);
	if (conflict != NULL && merge->rows.action == RESOLVE_ERROR)
		throw_table_conflict(merge, conflict);
	if (conflict != NULL && merge->rows.action == RESOLVE_SKIP)
		return follow_source(merge, source, "skipped");
	obstacle = find_other_ref(merge->rows.clone->table);
	if (obstacle != NULL)
		merge_refuse(merge->rows.clone, obstacle, "Drop it first.");
	if (source == NULL)
	{
		outcome = create_source(merge);
		outcome.action = "created";
	}
	else
	{
		outcome = change_source(merge, source);
		outcome.action = merge->target.kind == TARGET_CLONED ? "merged" : "overwritten";
	}
	if (conflict != NULL)
		outcome.conflicts++;

	/* With its old base, the clone's changes would be merged a second time. */
	obstacle = clone_again(merge);
	if (obstacle != NULL)
		merge_refuse(merge->rows.clone, obstacle,
					 merge->rows.cloned_schema != NULL ?
					 "Drop what depends on the altered columns of the clone." :
					 "Add the new columns to the source first.");
	return outcome;
}

/* ---- the SQL functions ---- */

/*
 * Replaces the active snapshot.  Each step needs a snapshot from after the locks that precede it.
 */
static void
renew_snapshot(void)
{
	CommandCounterIncrement();
	PopActiveSnapshot();
	PushActiveSnapshot(GetTransactionSnapshot());
}

/*
 * Takes AccessExclusiveLock on a table of the current user, and checks that it can be merged and
 * that no query of this session is using it.
 */
static void
lock_clone(Oid relid)
{
	Relation	rel;

	privilege_lock_own_table(relid, AccessExclusiveLock);
	check_table(relid);
	rel = table_open(relid, NoLock);
	CheckTableNotInUse(rel, "merge");
	table_close(rel, NoLock);
}

/*
 * Moves the sources' sequences past the ids of their clones, and then gives the new clones their
 * ranges.
 */
static void
advance_sequences(List *merges)
{
	List	   *advances = NIL;

	foreach_ptr(const TableMerge, merge, merges)
	{
		/* Invariant 6 of the README: every merge is complete by now. */
		Assert(merge->is_reset || merge->advances == NIL);
		advances = list_concat(advances, merge->advances);
	}
	id_ranges_advance(advances);
	foreach_ptr(const TableMerge, merge, merges)
	{
		if (merge->is_reset)
			clone_reserve_ids(merge->clone->relid, merge->target.relid);
	}
}

/* Merges one table, and adds its row to the function's result. */
static void
merge_and_report(FunctionCallInfo fcinfo, TableMerge *merge)
{
	const Definition *source = OidIsValid(merge->target.relid) ? open_source(merge) : NULL;
	TableOutcome outcome;

	merge->previous_id = source == NULL ? -1 : inspect_current_id(source->relation->table);
	outcome = run_merge(merge, source);
	outcome.relid = merge->clone->relid;
	outcome.previous_id = outcome.current_id = -1;
	if (OidIsValid(merge->target.relid))
	{
		outcome.relid = merge->target.relid;
		outcome.previous_id = merge->previous_id;
		outcome.current_id = inspect_current_id(merge->rows.source->table);
	}
	outcome_add(fcinfo, &outcome);
}

/* The merge of one table, as a task for lookahead_run() */
typedef struct MergeTask
{
	FunctionCallInfo fcinfo;
	TableMerge *merge;
	bool		is_rehearsed;
} MergeTask;

/* Will the clone's lake table probably be replaced, because either side has changed? */
static bool
expects_reset(const TableMerge *merge)
{
	const MergeTarget *target = &merge->target;

	return target->has_changes ||
		(target->kind == TARGET_CLONED && OidIsValid(target->relid) &&
		 merge_rows_changed(clone_open_head(target->relid), target->base_id));
}

/*
 * Checks that a store may read a data or delete file.  Only the first file needs a request.  This
 * is a FileVisitor.
 */
static void
prove_access(void *store, TableFileKind kind, const char *location, int64 size)
{
	if (kind == TABLE_FILE_DATA || kind == TABLE_FILE_DELETES)
		lake_file_check_access(store, lake_current_arena(), location, FILE_DATA, NULL);
}

/*
 * Makes the requests that replacing a clone's lake table will need, so that those of several tables
 * overlap.  The clone is locked, so its files stay the same until then.
 */
static void
rehearse_task(void *arg)
{
	const MergeTask *task = arg;
	const LakeRelation *clone = task->merge->rows.clone;

	if (!task->is_rehearsed)
		return;
	purge_rehearse(clone);

	/* Its own files are cached, but the source's prove no access to them. */
	(void) table_visit_files(lake_current_arena(), clone->store, clone->table, VISIT_UNSHARED,
							 prove_access, clone->store);
}

/* Calls merge_and_report() for a MergeTask, under a new snapshot and in its own memory context. */
static void
run_task(void *arg)
{
	const MergeTask *task = arg;
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext, "lake merge",
											   ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(work);

	renew_snapshot();
	merge_and_report(task->fcinfo, task->merge);
	injection_point("merged-table");
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(work);
}

/* Merges the tables in their order.  Only those in remote storage are worth rehearsing. */
static void
run_merges(FunctionCallInfo fcinfo, List *merges)
{
	List	   *tasks = NIL;

	if (merges == NIL)
		return;
	foreach_ptr(TableMerge, merge, merges)
	{
		bool		is_remote = merge->rows.clone->access[0] != '\0';
		MergeTask	task = {fcinfo, merge, is_remote && expects_reset(merge)};

		tasks = lappend_copy(tasks, task);
	}
	lookahead_run(tasks, rehearse_task, run_task, -1,
				  &((TableMerge *) llast(merges))->rows.clone->store->counters);
	upload_batch_flush();
}

/* Begins to open the clones and their probable sources, which have the same names, concurrently. */
static void
open_ahead(List *clones, const SchemaOrigin *origin)
{
	List	   *relids = list_copy(clones);

	foreach_oid(relid, clones)
		relids = lappend_oid(relids, get_relname_relid(get_rel_name(relid), origin->source));
	lake_relations_open_ahead(relids, NIL);
}

/*
 * Runs the four steps for a list of locked tables.  origin is NULL unless a whole schema is merged.
 */
static void
merge_tables(FunctionCallInfo fcinfo, List *relids, const SchemaOrigin *origin)
{
	ConflictAction action = restore_conflict_action(fcinfo, 1, RESOLVE_OVERWRITE);
	List	   *merges = NIL;
	List	   *sources = NIL;

	/* A copy of the database could not purge the clones' old lake tables. */
	catalog_identity_check();
	if (origin != NULL)
		open_ahead(relids, origin);
	PushActiveSnapshot(GetTransactionSnapshot());
	lock_catalog_entries(relids);
	foreach_oid(relid, relids)
	{
		TableMerge *merge = begin_merge(relid, origin);

		merge->rows.action = action;
		merge->rows.is_forced = !PG_ARGISNULL(2) && PG_GETARG_BOOL(2);
		merges = lappend(merges, merge);
		if (!OidIsValid(merge->target.relid))
			continue;
		prepare_source(merge);
		if (!replica_table.is_replica(merge->target.relid))
			sources = lappend_oid(sources, merge->target.relid);
	}
	renew_snapshot();
	lock_catalog_entries(sources);
	run_merges(fcinfo, merges);
	advance_sequences(merges);
	PopActiveSnapshot();
}

/*
 * Implements lake.merge_table(): merges one clone into its source, makes it a new clone of the
 * result, and returns a row that reports the outcome.
 */
Datum
lakefdw_merge_table(PG_FUNCTION_ARGS)
{
	clone_check_command("lake.merge_table()");
	arguments_require(fcinfo, 1);
	InitMaterializedSRF(fcinfo, 0);
	lock_clone(PG_GETARG_OID(0));
	merge_tables(fcinfo, list_make1_oid(PG_GETARG_OID(0)), NULL);
	return (Datum) 0;
}

/* Returns the origin of a schema.  Raises 42809 if it is not a clone. */
static const SchemaOrigin *
require_origin(Oid schema)
{
	const SchemaOrigin *origin = origin_read(schema);

	if (origin == NULL)
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("schema \"%s\" is not a clone of an existing schema",
					   get_namespace_name(schema)));
	return origin;
}

/* Implements lake.merge_schema().  Relations that cannot be merged are reported as omitted. */
Datum
lakefdw_merge_schema(PG_FUNCTION_ARGS)
{
	Oid			schema = PG_GETARG_OID(0);
	List	   *all;
	List	   *tables = NIL;

	clone_check_command("lake.merge_schema()");
	arguments_require(fcinfo, 1);
	InitMaterializedSRF(fcinfo, 0);
	(void) require_origin(schema);
	if (!compat_owns_namespace(schema, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_SCHEMA, get_namespace_name(schema));
	all = schema_lock_relations(schema, AccessExclusiveLock);
	foreach_oid(relid, all)
	{
		if (merge_obstacle(relid) != NULL)
			continue;
		lock_clone(relid);
		tables = lappend_oid(tables, relid);
	}

	/* Read the origin again: a merge that we have waited for has changed it. */
	merge_tables(fcinfo, tables, require_origin(schema));
	foreach_oid(relid, list_difference_oid(all, tables))
	{
		const TableOutcome outcome = {
			.relid = relid,
			.previous_id = -1,
			.current_id = -1,
			.detail = merge_obstacle(relid),
			.action = "omitted"
		};

		outcome_add(fcinfo, &outcome);
	}
	return (Datum) 0;
}

/* Returns the source with the rows that it had before the holder was merged into it. */
static const LakeRelation *
source_before_merge(const LakeRelation *source, const Hold *hold)
{
	const LakeSelector then = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = hold->merged_into};
	LakeRelation *copy = palloc(sizeof *copy);

	Assert(hold->is_merged);
	*copy = *source;
	copy->snapshot = hold->merged_into == -1 ? NULL : relation_resolve(source, &then).snapshot;
	return copy;
}

RowConflicts
merge_find_conflicts(Oid relid)
{
	TableMerge *merge;
	const Definition *source = NULL;
	const Hold *hold = clone_find_obstacle(relid) ? NULL : hold_of(clone_open_head(relid)->table);
	bool		is_merged = hold != NULL && hold->is_merged;

	/*
	 * The state before a merge cannot be merged again, but can be examined. A
	 * table without a hold is accepted only in a cloned schema.
	 */
	if ((!is_merged && merge_obstacle(relid) != NULL) ||
		(hold == NULL && origin_read(get_rel_namespace(relid)) == NULL))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("lake.conflicts requires exactly one of revert, cherrypick, and merge"),
				errdetail("Only a clone needs none of them."));
	merge = begin_merge(relid, NULL);
	if (OidIsValid(merge->target.relid))
		source = open_source(merge);
	if (merge->target.has_changes)
	{
		const char *conflict = find_table_conflict(merge);

		if (conflict != NULL)
			throw_table_conflict(merge, conflict);
		if (source != NULL)
			(void) merge_check_definitions(merge, source);
	}
	if (merge->target.kind != TARGET_CLONED)
		return (RowConflicts) {0};
	if (is_merged)
		merge->rows.source = source_before_merge(merge->rows.source, hold);
	if (!merge->target.has_changes)
		return (RowConflicts) {0};
	return merge_rows_find_conflicts(&merge->rows);
}
