/*
 * Finding rows by their primary key, and keeping keys unique until the commit.
 *
 * A statement checks its keys against one version of the table.  Key locks keep other
 * sessions from adding them afterward, but other engines and bulk loads take no such locks.
 *
 * Invariants:
 *
 * 1. A log records the snapshot that its keys were checked against.  If its commit is built on
 * another one, the rows added in between are compared with its own.  If the checks have read
 * several snapshots, all rows are, since a rollback can restore a row that only one of them lacks.
 *
 * 2. That comparison is by the keys themselves.  Comparing bounds, as the formats do for
 * the filter of an UPDATE, would fail two loads that draw from the same sequence.
 *
 * 3. It reads the version that the commit would produce.  The rows that we have replaced
 * are absent there, wherever a compaction has moved them.  A format that stages its rows
 * cannot open that version, and lists the files with new keys instead.
 *
 * 4. In READ COMMITTED, the log is also compared with each new version that it is applied to.
 * A statement would otherwise see two rows with one key, and could hide the violation from the
 * commit by changing one of them.
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "utils/memutils.h"

#include "io/uncommitted_files.h"
#include "pg/config/guc.h"
#include "pg/pending/conflict_error.h"
#include "pg/pending/pending_changes.h"
#include "pg/pending/pending_keys.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/pending_view.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/file_name.h"
#include "table/history.h"
#include "table/lineage/change_plan.h"
#include "table/segment.h"

/* Listing more keys than this costs more than planning a concurrent commit twice. */
#define LOAD_ROWS 10000

/*
 * What a log's commit has to check for one key in one branch.  An unused log can move to another
 * branch, and two foreign tables can declare different keys.  Rolling back to a savepoint keeps it.
 */
typedef struct PendingKeys
{
	struct PendingKeys *next;
	char	   *branch;
	char	   *constraint;		/* the key's name */
	List	   *field_ids;
	char	   *base;			/* no check has read an older version */
	const LakeTable *base_table;	/* that version, if rows are staged */
	int64		checked_id;		/* the snapshot that all checks read, or -1 */
	char	   *compared;		/* the last committed version of invariant 4 */
	int64		compared_id;	/* the branch's head in it, or -1 */
	int64		last_id;		/* the branch's head as the log ended, or -1 */
	const Predicate *filter;	/* matches the keys; NULL matches all */
	bool		is_retryable;	/* is a duplicate 40001 rather than 23505? */
} PendingKeys;

/* A snapshot in which a commit attempt has compared a key */
typedef struct ComparedKey
{
	int64		snapshot_id;
	const List *field_ids;
} ComparedKey;

DuplicateSearch
pending_key_search(const LakeRelation *version, KeyFields key)
{
	DuplicateSearch search = {
		.arena = lake_current_arena(),
		.options = relation_reader_options(version, key.fields, key.count, NULL),
		.memory = (Size) lake_write_memory_kb * 1024 / 2,
		.added.arena = lake_current_arena()
	};

	search.options.truncate_nanoseconds = false;
	return search;
}

void
pending_keys_throw(const PendingTable *log, const LakeTable *head)
{
	conflict_throw(pending_base(log), log, head, CONFLICT_ADDED_ROWS,
				   "A concurrent commit has added a row with a primary key that this transaction adds too.");
}

void
pending_committed_sources(RowSources *sources, const PendingView *view,
						  const LakeRelation *version, const Predicate *filter)
{
	size_t		first = sources->count;

	if (version->snapshot == NULL || (view != NULL && view->hides_base))
		return;
	row_sources_add_plan(sources, table_plan(sources->arena, version->table, version->store,
											 version->snapshot, filter));
	for (size_t i = first; view != NULL && i < sources->count; i++)
		sources->items[i].deleted = pending_view_deletes(view, sources->items[i].task->path);
}

void
pending_own_sources(RowSources *sources, PendingTable *table, const PendingView *view,
					PendingPosition position, bool is_after)
{
	RowSource	rows = {.rows = table->rows};
	uint64		boundary;

	if (view == NULL)
		return;
	for (int i = 0; i < view->file_count; i++)
	{
		const ScanTask *task = &view->files[i]->task;
		int			index_in_log = view->file_end - view->file_count + i;
		RowSource	file = {.task = task};

		if ((index_in_log >= position.files) != is_after)
			continue;
		file.deleted = pending_view_deletes(view, task->path);
		lake_array_append(sources, file);
	}
	boundary = Min(Max(position.rows, view->first_row), view->row_end);
	rows.from = is_after ? boundary : view->first_row;
	rows.to = is_after ? view->row_end : boundary;
	rows.deleted = view->deleted_rows;
	if (rows.from < rows.to)
		lake_array_append(sources, rows);
}

/* ---- concurrent commits ---- */

/* Returns the log's entry for a key in a branch, or NULL. */
static PendingKeys *
find_keys(const PendingTable *table, KeyFields key, const char *branch)
{
	for (PendingKeys *keys = table->keys; keys != NULL; keys = keys->next)
	{
		bool		is_same = strcmp(keys->branch, branch) == 0 &&
			key.count == list_length(keys->field_ids);

		for (int i = 0; is_same && i < key.count; i++)
			is_same = list_member_int(keys->field_ids, key.fields[i]->id);
		if (is_same)
			return keys;
	}
	return NULL;
}

/* Returns the committed version that a version of the log's table rests on. */
static const LakeTable *
committed_table(const PendingTable *log, const LakeRelation *version)
{
	return log->previous == NULL ? version->table : pending_base(log)->table;
}

/* Records that the log's keys have been compared with a committed version; see invariant 4. */
static void
set_compared(const PendingTable *log, PendingKeys *keys, const LakeTable *committed)
{
	const LakeSnapshot *head = pending_branch_head(committed, log->relation->store, keys->branch);
	char	   *location = MemoryContextStrdup(log->context, committed->metadata_location);

	if (keys->compared != NULL)
		pfree(keys->compared);
	keys->compared = location;
	keys->compared_id = head == NULL ? -1 : head->id;
}

void
pending_keys_note(PendingTable *table, const PrimaryKey *key, const LakeRelation *version,
				  const Predicate *filter, bool is_upsert)
{
	const LakeRelation *base = pending_base(table);
	MemoryContext caller = MemoryContextSwitchTo(table->context);
	PendingKeys *keys = find_keys(table, key->key, table->branch);
	int64		checked_id;

	/*
	 * A chain records no checked snapshot, because its snapshots are rebuilt
	 * on top of the concurrent ones that we must examine.
	 */
	checked_id = table->previous != NULL || version->snapshot == NULL ? -1 : version->snapshot->id;
	if (keys == NULL)
	{
		keys = palloc0(sizeof *keys);
		keys->next = table->keys;
		keys->branch = pstrdup(table->branch);
		keys->constraint = primary_key_name(key->relation->relid);
		for (int i = 0; i < key->key.count; i++)
			keys->field_ids = lappend_int(keys->field_ids, key->key.fields[i]->id);
		keys->base = pstrdup(base->table->metadata_location);
		if (format_stages_rows(base->table->format))
			keys->base_table = lake_table_at(base, keys->base);
		keys->checked_id = checked_id;
		set_compared(table, keys, committed_table(table, version));
		keys->last_id = -1;
		keys->filter = filter == NULL ? NULL : predicate_copy(lake_current_arena(), filter);
		table->keys = keys;
	}
	else
		keys->filter = NULL;
	if (keys->checked_id != checked_id)
		keys->checked_id = -1;
	keys->is_retryable |= is_upsert;
	MemoryContextSwitchTo(caller);
}

const LakeSnapshot *
pending_branch_head(const LakeTable *table, ObjectStore *store, const char *branch)
{
	const SnapshotRef *ref = strcmp(branch, "main") == 0 ? NULL :
		table_find_ref(lake_current_arena(), table, branch);

	return ref == NULL ? table->current_snapshot :
		table_find_snapshot(lake_current_arena(), table, store, ref->snapshot_id);
}

void
pending_keys_end_log(PendingTable *table, const LakeTable *version)
{
	for (PendingKeys *keys = table->keys; keys != NULL; keys = keys->next)
	{
		const LakeSnapshot *last = pending_branch_head(version, table->relation->store,
													   keys->branch);

		keys->last_id = last == NULL ? -1 : last->id;
	}
}

/*
 * Raises 23505 for a key that another transaction has committed, or 40001 if the keys are retryable
 * or the other row was not written by this cluster.
 *
 * path is the file with the other row, or NULL if its name does not show who wrote it.  The DETAIL
 * omits the key, since the role that commits may not be the one that wrote it.
 */
[[noreturn]] static void
throw_duplicate(const PendingTable *log, const PendingKeys *keys, const LakeTable *head,
				const char *path)
{
	const char *ours = psprintf(LAKE_FILE_PREFIX "%016llx-",
								(unsigned long long) GetSystemIdentifier());

	if (keys->is_retryable || (path != NULL && strstr(path, ours) == NULL))
		pending_keys_throw(log, head);
	ereport(ERROR,
			errcode(ERRCODE_UNIQUE_VIOLATION),
			errmsg("duplicate key value violates unique constraint \"%s\"", keys->constraint),
			errdetail("A concurrent transaction has committed the same key."),
			err_generic_string(PG_DIAG_CONSTRAINT_NAME, keys->constraint));
}

/* Sets up a search for the log's key in a version.  Returns false if that lacks the key. */
static bool
begin_search(DuplicateSearch *search, const PendingKeys *keys, const LakeRelation *version)
{
	const LakeField **fields = palloc(list_length(keys->field_ids) * sizeof *fields);
	ListCell   *cell;

	foreach(cell, keys->field_ids)
	{
		fields[foreach_current_index(cell)] = lake_schema_find_id(version->schema,
																  lfirst_int(cell));
		/* Dropping a column drops the key. */
		if (fields[foreach_current_index(cell)] == NULL)
			return false;
	}
	*search = pending_key_search(version, (KeyFields) {list_length(keys->field_ids), fields});
	search->ignores_repeats = true;
	return true;
}

/*
 * Lists the files that may match a filter, and that a version has gained since the log was last
 * compared, without the rows that a view deletes.  The view and the filter may be NULL.
 */
static RowSources
gained_rows(const PendingKeys *keys, const PendingView *view, const LakeRelation *version,
			const Predicate *filter)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = version->store;
	const LakeTable *base = keys->base_table;
	const LakeTable *head = version->table;
	RowSources	rows = {.arena = arena};
	const ChangePlan *plan;

	if (base != NULL)
		plan = change_plan_compare(arena,
								   table_plan(arena, base, store, base->current_snapshot, filter),
								   table_plan(arena, head, store, head->current_snapshot, filter));
	else
		plan = table_plan_changes(arena, head, store, keys->compared_id == -1 ? NULL :
								  table_find_snapshot(arena, head, store, keys->compared_id),
								  version->snapshot, filter);
	for (int i = plan->file_count - plan->added_count; i < plan->file_count; i++)
	{
		const ScanTask *task = plan->files[i].task;
		const LakeBitmap *deleted = view == NULL ? NULL : pending_view_deletes(view, task->path);

		lake_array_append(&rows, (RowSource) {task, .deleted = deleted});
	}
	return rows;
}

/*
 * Estimates the rows of sources.  A file without statistics is assumed to have a row for each byte.
 */
static double
estimate_rows(const RowSources *sources)
{
	double		rows = 0;

	for (size_t i = 0; i < sources->count; i++)
	{
		const ScanTask *task = sources->items[i].task;

		if (task == NULL)
			rows += sources->items[i].to - sources->items[i].from;
		else
			rows += task->record_count >= 0 ? task->record_count : task->size;
	}
	return rows;
}

/* Has a version gained a key that a view of the log has added? */
static bool
has_gained_key(PendingTable *log, const PendingKeys *keys, const PendingView *view,
			   const LakeRelation *version)
{
	RowSources	own = {.arena = lake_current_arena()};
	RowSources	gained;
	DuplicateSearch search;

	pending_own_sources(&own, log, view, (PendingPosition) {0}, true);
	if (own.count == 0 || !begin_search(&search, keys, version))
		return false;
	search.options.store = pending_store(log);

	/*
	 * Deleted rows count too: a cursor may see them, or a rollback restore
	 * them.
	 */
	for (size_t i = 0; i < own.count; i++)
		own.items[i].deleted = NULL;

	/* Do not read a whole load again after each small concurrent commit. */
	if (estimate_rows(&own) > LOAD_ROWS)
	{
		search.added = gained_rows(keys, view, version, NULL);
		if (estimate_rows(&search.added) < estimate_rows(&own))
		{
			duplicate_search_begin(&search);
			return duplicate_search_finish(&search, &own) != NULL;
		}
	}
	search.added = own;
	duplicate_search_begin(&search);
	gained = gained_rows(keys, view, version, search.filter);
	return duplicate_search_finish(&search, &gained) != NULL;
}

void
pending_keys_check_version(PendingTable *log, const LakeRelation *version, CommandId curcid)
{
	MemoryContext context;
	MemoryContext caller;

	if (log->keys == NULL || IsolationUsesXactSnapshot() || log->extent.is_truncated ||
		log->users.defers_key_check)
		return;
	if (log->previous != NULL)
		version = log->relation;
	context = AllocSetContextCreate(CurrentMemoryContext, "lake key check", ALLOCSET_DEFAULT_SIZES);
	caller = MemoryContextSwitchTo(context);
	for (PendingKeys *keys = log->keys; keys != NULL; keys = keys->next)
	{
		const LakeTable *head = committed_table(log, version);
		const PendingView *view;

		if (strcmp(keys->branch, log->branch) != 0 ||
			strcmp(keys->compared, head->metadata_location) == 0)
			continue;
		view = pending_view(log, curcid);
		if (version->snapshot != NULL && has_gained_key(log, keys, view, version))
			pending_keys_throw(log, head);
		/* A cursor's view can lack rows that later statements will see. */
		if (pending_marks_before(log, curcid) == log->log.mark_count)
			set_compared(log, keys, head);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/*
 * For a format that stages its rows, compares the keys that they add with the files that head has
 * gained since the base.  Raises an error for a duplicate.
 */
static void
compare_inserted(PendingTable *log, const PendingKeys *keys, const LakeTable *head,
				 const TableUpdates *updates)
{
	LakeArena  *arena = lake_current_arena();
	LakeRelation version = *log->relation;
	RowSources	old;
	DuplicateSearch search;

	version.table = head;
	version.schema = head->schema;
	if (strcmp(head->metadata_location, keys->base) == 0 || log->extent.is_truncated ||
		!begin_search(&search, keys, &version))
		return;
	row_sources_add_plan(&search.added, head->format->plan_inserted(arena, updates));
	duplicate_search_begin(&search);
	if (search.count == 0)
		return;
	old = gained_rows(keys, pending_view(log, InvalidCommandId), &version, search.filter);
	if (duplicate_search_finish(&search, &old) != NULL)
		throw_duplicate(log, keys, head, NULL);
}

/* Adds to a list of ComparedKey.  Returns false if it already has the entry. */
static bool
note_compared(List **compared, const PendingKeys *keys, const LakeSnapshot *snapshot)
{
	ComparedKey *entry;

	foreach_ptr(const ComparedKey, other, *compared)
	{
		if (other->snapshot_id == snapshot->id && equal(other->field_ids, keys->field_ids))
			return false;
	}
	entry = palloc(sizeof *entry);
	*entry = (ComparedKey) {snapshot->id, keys->field_ids};
	*compared = lappend(*compared, entry);
	return true;
}

/* Returns the snapshot with this id if result has it and head lacks it, or else NULL. */
static const LakeSnapshot *
find_new_snapshot(const LakeRelation *result, const LakeTable *head, int64 id)
{
	LakeArena  *arena = lake_current_arena();
	const LakeSnapshot *snapshot;
	SegmentList segments;

	if (id == -1 || table_lists_snapshot(arena, head, result->store, id) ||
		!table_lists_snapshot(arena, result->table, result->store, id))
		return NULL;

	/*
	 * Look in head's history segments too.  Only a rollback brings back a
	 * snapshot that is old enough to need their index.
	 */
	snapshot = table_find_snapshot(arena, result->table, result->store, id);
	segments = table_segments(arena, head, result->store, snapshot->timestamp_ms);
	return segments_find(segments, id) == NULL ? snapshot : NULL;
}

/*
 * Raises an error if a snapshot of result, the version that the commit would produce, has a key
 * twice because of a commit after "since".  It checks last, which may be NULL, and its new
 * ancestors with the same schema, since a tag or a rollback can expose those.  Snapshots in
 * *compared are skipped, and the checked ones are added to it.
 */
static void
compare_keys(const PendingTable *log, const PendingKeys *keys, const LakeTable *head,
			 const LakeSnapshot *since, const LakeRelation *result, const LakeSnapshot *last,
			 List **compared)
{
	const LakeSnapshot *before = pending_branch_head(head, log->relation->store, keys->branch);
	const LakeSnapshot *base = log->link.is_sealed ? NULL : log->relation->snapshot;
	const LakeSnapshot *after = last;
	DuplicateSearch search;
	const char *path;

	while (after != NULL && after->schema_id == last->schema_id &&
		   note_compared(compared, keys, after) && begin_search(&search, keys, result))
	{
		/*
		 * The duplicates that a checked snapshot already had are not ours.
		 * But rewriting an unchecked row puts it in the same files as our new
		 * rows.
		 */
		search.ignores_repeats = base != NULL && base->id == keys->checked_id;
		if (duplicate_search_snapshots(&search, result->table, since, before, after, &path) != NULL)
		{
			/* A repetition may be older than the transaction; a retry tells. */
			if (path == NULL && !keys->is_retryable)
				ereport(ERROR,
						errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("could not verify primary key \"%s\" due to a concurrent commit",
							   keys->constraint),
						errdetail("The rows that this transaction writes repeat a key, which that commit may have added."),
						errhint("The transaction might succeed if retried."));
			throw_duplicate(log, keys, head, path);
		}
		after = find_new_snapshot(result, head, after->parent_id);
	}
}

/*
 * Might others have added one of the log's keys by the time of head?  Sets *since to the snapshot
 * that the keys were checked against, or leaves it NULL if that is unknown.
 */
static bool
needs_comparison(const PendingTable *log, const PendingKeys *keys, const LakeTable *head,
				 const LakeSnapshot **since)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = log->relation->store;
	const LakeSnapshot *latest = pending_branch_head(head, store, keys->branch);
	const Predicate *filter = NULL;

	if (strcmp(head->metadata_location, keys->base) == 0)
		return false;
	/* The chain may have created this branch from any other. */
	if (log->previous != NULL && strcmp(keys->branch, "main") != 0)
		return true;
	if (latest == NULL)
		return false;
	if (keys->checked_id != -1)
		*since = table_find_snapshot(arena, head, store, keys->checked_id);
	if (*since == NULL && keys->filter == NULL)
		return true;

	/* The filter fits only the schema that the log was written with. */
	if (log->write != NULL && lake_schema_equal(head->schema, log->write->schema))
		filter = keys->filter;
	return table_plan_changes(arena, head, store, *since, latest, filter)->added_count > 0;
}

void
pending_keys_check_chain(const PendingTable *table, const PendingBase *onto)
{
	const LakeTable *head = onto->committed->table;
	const LakeRelation *result = onto->relation;
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake key check",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	List	   *compared = NIL;

	/* The last log records the keys of a preceding revert or cherry-pick. */
	for (const PendingTable *log = table; log != NULL; log = log->previous)
	{
		for (const PendingKeys *keys = log->keys; keys != NULL; keys = keys->next)
		{
			const LakeSnapshot *since = NULL;
			PendingKeys retryable = *keys;

			/*
			 * Raise 40001, because a handler for 23505 would blame the
			 * current statement's row.
			 */
			retryable.is_retryable = true;
			if (needs_comparison(log, keys, head, &since))
				compare_keys(log, &retryable, head, since, result,
							 pending_branch_head(result->table, result->store, keys->branch),
							 &compared);
		}
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

void
pending_keys_validate(PendingTable *table, const LakeTable *head, const TableUpdates *updates)
{
	LakeRelation result = *table->relation;
	const char *location = NULL;
	List	   *compared = NIL;

	for (const PendingTable *log = table; log != NULL && updates != NULL; log = log->previous)
	{
		for (const PendingKeys *keys = log->keys; keys != NULL; keys = keys->next)
		{
			const LakeSnapshot *since = NULL;

			if (format_stages_rows(head->format))
				compare_inserted(table, keys, head, updates);
			else if (needs_comparison(log, keys, head, &since))
			{
				if (location == NULL)
				{
					result.table = head;
					location = pending_write_version(&result, updates);
					result.table = lake_table_at(&result, location);
					result.schema = result.table->schema;
				}
				compare_keys(log, keys, head, since, &result,
							 pending_branch_head(result.table, result.store, keys->branch),
							 &compared);
				/* The branch may since have moved, or got another schema. */
				compare_keys(log, keys, head, since, &result,
							 find_new_snapshot(&result, head, keys->last_id), &compared);
			}
		}
	}
	if (location != NULL)
		uncommitted_discard(result.store->uncommitted, location);
}
