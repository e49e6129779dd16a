/*
 * Undoing the row changes of one commit.
 *
 * The commit's net changes are found as in lake.changes(), but over all lake
 * columns.  The rows that it added are deleted where they are.  Those that are
 * no longer there are looked for in the files that later commits added, and are
 * conflicts if they are not found.  Sets of rows are bitmaps of positions, with
 * NULL for the empty set.
 *
 * The rows that the commit removed are always copied to new files, because both
 * alternatives can lose data.  If a data file were added back, an engine that
 * expires snapshots incrementally would delete it with the snapshot that removed
 * it (Iceberg spec, "Manifest Entry Fields").  If a delete file were dropped, a
 * concurrent compaction that has applied it would not see a conflict.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "base/bytes_map.h"
#include "base/roaring/bitmap_build.h"
#include "data/read/task_difference.h"
#include "data/read/task_reader.h"
#include "data/write/value_limits.h"
#include "io/location.h"
#include "pg/executor/modify/revert_rows.h"
#include "pg/executor/scan/changelog_match.h"
#include "pg/pending/pending_deletes.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/spill.h"
#include "pg/relation/relation_reader.h"
#include "pg/relation/row_counts.h"
#include "pg/util/runtime_pg.h"
#include "table/backfill.h"
#include "table/duplicate_files.h"
#include "table/history.h"

/* Some rows of one data file */
typedef struct FileRows
{
	const ScanTask *task;
	const LakeBitmap *positions;	/* NULL for the whole file */
} FileRows;

typedef struct Revert
{
	LakeArena  *arena;
	const LakeRelation *relation;	/* the current version */
	const LakeSnapshot *snapshot;	/* the commit to undo */
	const ChangePlan *changes;	/* its files */
	BytesMap	current;		/* path -> ScanTask in the current version */
	TaskReader *reader;			/* returns only positions */
	TaskDifference *difference;
	int			column_count;
	const LakeField **fields;	/* the columns, then _row_id if there is one */
	bool		keeps_ids;		/* compare and restore _row_id? */
	bool		allows_unknown; /* read unknown backfilled values as NULL? */

	/* the result of plan_revert() */
	List	   *removals;		/* FileRows of the current version */
	List	   *restorations;	/* FileRows of the commit's parent */
	RevertCounts counts;
} Revert;

/* ---- sets of rows ---- */

static LakeBytes
path_key(const Revert *revert, const ScanTask *task)
{
	const char *path = location_comparable(revert->arena, task->path);

	return (LakeBytes) {(const uint8_t *) path, strlen(path)};
}

/* Returns the same file in the current version, or NULL. */
static const ScanTask *
current_task(const Revert *revert, const ScanTask *task)
{
	return bytes_map_find(&revert->current, path_key(revert, task));
}

static int64
count_rows(const LakeBitmap *rows)
{
	return rows == NULL ? 0 : bitmap_cardinality(rows);
}

/* Returns the rows of the task that the reader has begun, less "except". */
static LakeBitmap *
collect_rows(Revert *revert, const LakeBitmap *except)
{
	LakeBitmap *rows = NULL;
	LakeBatch	batch;

	task_reader_check_count(revert->reader);
	while (task_reader_next(revert->reader, &batch))
	{
		CHECK_FOR_INTERRUPTS();
		for (uint32 i = 0; i < batch.selected_count; i++)
		{
			uint64		position = batch.first_position + batch.selection[i];

			if (except != NULL && bitmap_contains(except, position))
				continue;
			if (rows == NULL)
				rows = bitmap_create(revert->arena);
			bitmap_add(rows, position);
		}
	}
	return rows;
}

/* Returns the rows that were added to or removed from a file, less "except". */
static LakeBitmap *
changed_rows(Revert *revert, const ChangedFile *file, const LakeBitmap *except)
{
	task_reader_begin(revert->reader, file->task);
	if (file->other != NULL)
		task_difference_apply(revert->difference, revert->reader, file->task, file->other);
	return collect_rows(revert, except);
}

/* Returns those of the rows that are live in task, less "except". */
static LakeBitmap *
live_rows(Revert *revert, const ScanTask *task, const LakeBitmap *rows,
		  const LakeBitmap *except)
{
	if (task == NULL || rows == NULL)
		return NULL;
	task_reader_begin(revert->reader, task);
	task_reader_select(revert->reader, rows);
	return collect_rows(revert, except);
}

/* Returns an empty ChangeSource for each file. */
static ChangeSource *
make_sources(Revert *revert, const ChangePlan *plan)
{
	ChangeSource *sources = lake_alloc_array(revert->arena, plan->file_count + 1,
											 sizeof *sources);

	for (int i = 0; i < plan->file_count; i++)
		sources[i].file = &plan->files[i];
	return sources;
}

/* Pairs equal removed and added rows; see changelog_match_fields(). */
static void
match_sources(Revert *revert, ChangeSource *sources, int count)
{
	ChangeMatching matching = {
		.relation = revert->relation,
		.context = CurrentMemoryContext,
		.source_count = count,
		.sources = sources
	};
	bool		has_rows[2] = {false, false};

	for (int i = 0; i < count; i++)
	{
		has_rows[sources[i].file->is_added] |= sources[i].single != NULL;
		sources[i].updated = NULL;
	}
	if (has_rows[0] && has_rows[1])
		changelog_match_fields(&matching, revert->fields,
							   revert->column_count + revert->keeps_ids);
}

/* ---- planning ---- */

/* Appends a FileRows to *list, and adds its size to *total. */
static void
add_rows(List **list, int64 *total, const ScanTask *task, const LakeBitmap *positions)
{
	FileRows   *rows = palloc(sizeof *rows);

	rows->task = task;
	rows->positions = positions;
	*list = lappend(*list, rows);
	*total += positions == NULL ? task->record_count : count_rows(positions);
}

/*
 * Finds rows that later commits have moved to other files.  missing maps a path
 * to the positions that are no longer live in it.
 *
 * Other moved rows are accounted for first.  If one of several equal rows has
 * been deleted, we thus report a conflict instead of removing another copy.
 */
static void
find_moved_rows(Revert *revert, const BytesMap *missing)
{
	const LakeRelation *relation = revert->relation;
	const ChangePlan *later = table_plan_changes(revert->arena, relation->table,
												 relation->store, revert->snapshot,
												 relation->snapshot, NULL);
	ChangeSource *sources = make_sources(revert, later);
	int			first_added = later->file_count - later->added_count;

	for (int i = 0; i < later->file_count; i++)
		sources[i].single =
			changed_rows(revert, &later->files[i],
						 bytes_map_find(missing, path_key(revert, later->files[i].task)));
	match_sources(revert, sources, later->file_count);
	for (int i = 0; i < first_added; i++)
		sources[i].single = bytes_map_find(missing, path_key(revert, later->files[i].task));
	match_sources(revert, sources, later->file_count);
	for (int i = first_added; i < later->file_count; i++)
	{
		if (sources[i].updated != NULL)
			add_rows(&revert->removals, &revert->counts.removed,
					 later->files[i].task, sources[i].updated);
	}
}

/*
 * Plans the removal of the rows that the commit added to one file.  Those that
 * are no longer there are entered in missing.
 */
static void
plan_removal(Revert *revert, const ChangeSource *source, BytesMap *missing)
{
	const ScanTask *task = source->file->task;
	const ScanTask *current = current_task(revert, task);
	const LakeBitmap *live = live_rows(revert, current, source->single, NULL);

	if (live != NULL)
		add_rows(&revert->removals, &revert->counts.removed, current, live);
	if (count_rows(live) < count_rows(source->single))
		bytes_map_add(missing, path_key(revert, task),
					  live == NULL ? source->single :
					  live_rows(revert, task, source->single, live));
}

/* Plans to restore the rows that the commit removed from one file. */
static void
plan_restoration(Revert *revert, const ChangeSource *source)
{
	const ScanTask *task = source->file->task;

	add_rows(&revert->restorations, &revert->counts.restored, task, source->single);
	/* Another engine may have brought the file or its rows back. */
	revert->counts.conflicts +=
		count_rows(live_rows(revert, current_task(revert, task), source->single, NULL));
}

/* Is this an appended file that can be removed without reading its rows? */
static bool
is_untouched_append(const Revert *revert, const ChangedFile *file)
{
	const ScanTask *current = current_task(revert, file->task);

	return revert->changes->added_count == revert->changes->file_count &&
		file->other == NULL && file->task->delete_count == 0 &&
		current != NULL && current->delete_count == 0 && current->record_count > 0;
}

/* Determines the rows to remove and to restore, and counts the conflicts. */
static void
plan_revert(Revert *revert)
{
	const ChangePlan *changes = revert->changes;
	ChangeSource *sources = make_sources(revert, changes);
	List	   *untouched = NIL;
	BytesMap	missing;
	int64		added;

	revert->removals = revert->restorations = NIL;
	revert->counts = (RevertCounts) {0};
	bytes_map_init(&missing, revert->arena);
	for (int i = 0; i < changes->file_count; i++)
	{
		const ChangedFile *file = &changes->files[i];

		if (is_untouched_append(revert, file))
		{
			const ScanTask *task = current_task(revert, file->task);

			add_rows(&revert->removals, &revert->counts.removed, task, NULL);
			untouched = lappend(untouched, unconstify(ScanTask *, task));
		}
		else
			sources[i].single = changed_rows(revert, file, NULL);
	}
	row_counts_check(revert->relation, untouched);
	added = revert->counts.removed;
	match_sources(revert, sources, changes->file_count);
	for (int i = 0; i < changes->file_count; i++)
	{
		if (sources[i].file->is_added)
		{
			added += count_rows(sources[i].single);
			plan_removal(revert, &sources[i], &missing);
		}
		else if (sources[i].single != NULL)
			plan_restoration(revert, &sources[i]);
	}
	if (missing.count > 0)
		find_moved_rows(revert, &missing);
	revert->counts.conflicts += added - revert->counts.removed;
}

/* ---- changing the log ---- */

/* Returns a required field that is NULL in one value or its members, if any. */
static const LakeField *
find_null(const LakeField *field, const LakeVector *vector, uint32 row)
{
	const LakeType *type = field->type;
	const LakeField *found = NULL;

	if (vector_is_null(vector, row))
		return field->required ? field : NULL;
	for (int i = 0; lake_type_is_nested(type) && i < type->field_count; i++)
	{
		uint32		first = vector->layout == VECTOR_STRUCT ? row : vector->offsets[row];
		uint32		end = vector->layout == VECTOR_STRUCT ? row + 1 : vector->offsets[row + 1];

		for (uint32 j = first; j < end && found == NULL; j++)
			found = find_null(&type->fields[i], vector->children[i], j);
	}
	return found;
}

/* A field may have become required since the rows were removed. */
static void
check_not_null(const Revert *revert, const LakeField *field,
			   const LakeVector *column, const LakeBatch *batch)
{
	if (!lake_type_is_nested(field->type) && (!field->required || column->nulls == NULL))
		return;
	for (uint32 i = 0; i < batch->selected_count; i++)
	{
		const LakeField *found = find_null(field, column, batch->selection[i]);

		if (found != NULL)
			ereport(ERROR,
					errcode(ERRCODE_NOT_NULL_VIOLATION),
					errmsg("cannot restore a null value in column \"%s\" of foreign table \"%s\"",
						   name_from_lake(field->name), revert->relation->name),
					errdetail("Field \"%s\" is now required.", name_from_lake(found->name)));
	}
}

/*
 * Copies the rows to restore, using the current schema and partition spec.  The
 * lineage columns that are not copied are NULL, so that the commit assigns them.
 */
static void
restore_rows(Revert *revert, PendingTable *table)
{
	int			count = revert->column_count + revert->keeps_ids;
	int			total = pending_row_schema(table)->field_count;
	TaskReader *reader = scan_rewriter_create(revert->arena, revert->relation,
											  revert->fields, count);
	const LakeVector **columns = palloc((total + 1) * sizeof *columns);
	LakeVector	unassigned = {
		.layout = VECTOR_I64,
		.nulls = memset(palloc(BATCH_MAX_ROWS), 1, BATCH_MAX_ROWS),
		.values = palloc0(BATCH_MAX_ROWS * sizeof(int64))
	};
	ListCell   *cell;

	for (int i = count; i < total; i++)
		columns[i] = &unassigned;
	foreach(cell, revert->restorations)
	{
		const FileRows *rows = lfirst(cell);
		LakeBatch	batch;

		task_reader_begin(reader, rows->task);
		task_reader_check_count(reader);
		if (rows->positions != NULL)
			task_reader_select(reader, rows->positions);
		while (task_reader_next(reader, &batch))
		{
			CHECK_FOR_INTERRUPTS();
			for (int i = 0; i < count; i++)
			{
				columns[i] = task_reader_column(reader, i);
				check_not_null(revert, &pending_row_schema(table)->fields[i], columns[i], &batch);
				for (uint32 j = 0; table->write->has_limits && j < batch.selected_count; j++)
					limits_check_value(&pending_row_schema(table)->fields[i], columns[i], batch.selection[j]);
			}
			unassigned.count = batch.row_count;
			pending_write_vectors(table, columns, batch.selection, batch.selected_count);
		}
	}
}

static void
apply_revert(Revert *revert, PendingTable *table)
{
	ChangeIntent intent = {
		.reverted_id = psprintf("%lld", (long long) revert->snapshot->id)
	};
	ListCell   *cell;

	pending_set_intent(table, &intent);
	/* Any concurrent equality delete might match a row that we remove. */
	pending_add_read(table, PENDING_DELETE, revert->removals != NIL ? NULL :
					 predicate_constant(revert->arena, false));
	foreach(cell, revert->removals)
	{
		const FileRows *rows = lfirst(cell);

		if (rows->positions == NULL)
			(void) pending_delete_file(table, rows->task);
		else
			pending_delete_positions(table, rows->task, rows->positions);
	}
	if (revert->restorations != NIL)
		restore_rows(revert, table);
}

/* ---- setup ---- */

/*
 * Maps the paths of a snapshot's files to their tasks.  Positions do not identify
 * the rows of a file that is listed twice, so that is an error.
 */
static void
index_files(Revert *revert, const LakeSnapshot *snapshot, BytesMap *files)
{
	const LakeTable *lake = revert->relation->table;
	const ScanPlan *plan = lake->format->plan(revert->arena, lake,
											  revert->relation->store, snapshot, NULL);

	bytes_map_init(files, revert->arena);
	for (int i = 0; i < plan->task_count; i++)
	{
		LakeBytes	key = path_key(revert, &plan->tasks[i]);

		if (bytes_map_find(files, key) != NULL)
			duplicate_file_throw(plan->tasks[i].path);
		bytes_map_add(files, key, unconstify(ScanTask *, &plan->tasks[i]));
	}
}

/* Copies fields, making them and their members optional. */
static LakeField *
copy_as_optional(const LakeField *fields, int count)
{
	LakeField  *copies = palloc(count * sizeof *copies);

	for (int i = 0; i < count; i++)
	{
		copies[i] = fields[i];
		copies[i].required = false;
		if (lake_type_is_nested(fields[i].type))
		{
			LakeType   *type = palloc(sizeof *type);

			*type = *fields[i].type;
			type->fields = copy_as_optional(type->fields, type->field_count);
			copies[i].type = type;
		}
	}
	return copies;
}

/* The files to read are those of revert->snapshot, of parent, or newer. */
static void
begin_revert(Revert *revert, PendingTable *table, const LakeSnapshot *parent)
{
	const LakeRelation *relation = revert->relation;
	const LakeSchema *schema = pending_row_schema(table);

	/* Old files may predate a required field; see check_not_null(). */
	LakeField  *fields = copy_as_optional(schema->fields, schema->field_count);
	const Backfills *backfills = backfills_load(revert->arena, relation->table);

	index_files(revert, relation->snapshot, &revert->current);
	revert->reader = scan_reader_create(revert->arena, relation, NULL, 0, NULL);
	revert->difference = scan_difference_create(revert->arena, relation);
	revert->column_count = table->write->schema->field_count;
	revert->fields = palloc((schema->field_count + 1) * sizeof *revert->fields);
	for (int i = 0; i < schema->field_count; i++)
	{
		if (!backfills_apply(backfills, parent, &fields[i]))
			(void) backfills_apply(backfills, revert->snapshot, &fields[i]);
		fields[i].has_unknown_default &= !revert->allows_unknown;
		revert->fields[i] = &fields[i];
	}
	revert->keeps_ids = table->write->row_lineage;
	for (int i = 0; i < revert->changes->file_count; i++)
		revert->keeps_ids &= revert->changes->files[i].task->first_row_id >= 0;
}

RevertCounts
revert_rows(PendingTable *table, const LakeSnapshot *snapshot, const ChangePlan *changes)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake revert",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	Revert		revert = {
		.arena = lake_arena_of(context),
		.relation = table->relation,
		.snapshot = snapshot,
		.changes = changes
	};
	const LakeSnapshot *parent = snapshot->parent_id == -1 ? NULL :
		table_find_snapshot(revert.arena, table->relation->table, table->relation->store,
						snapshot->parent_id);
	BytesMap	unused;

	index_files(&revert, snapshot, &unused);
	begin_revert(&revert, table, parent);
	plan_revert(&revert);

	/*
	 * Not every writer preserves row ids.  Values alone may select another of
	 * several equal rows, so the restored rows then need new ids to be
	 * unique.
	 */
	if (revert.counts.conflicts > 0 && revert.keeps_ids)
	{
		revert.keeps_ids = false;
		plan_revert(&revert);
	}
	if (revert.counts.conflicts == 0 && revert.counts.removed + revert.counts.restored > 0)
		apply_revert(&revert, table);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return revert.counts;
}

void
revert_rewrite_files(PendingTable *table, const LakeSnapshot *snapshot,
					 const ChangePlan *changes, bool allows_unknown)
{
	Revert		revert = {
		.arena = lake_current_arena(),
		.relation = table->relation,
		.snapshot = snapshot,
		.changes = changes,
		.allows_unknown = allows_unknown
	};

	begin_revert(&revert, table, NULL);
	pending_add_read(table, PENDING_DELETE, predicate_constant(revert.arena, false));
	for (int i = changes->file_count - changes->added_count; i < changes->file_count; i++)
	{
		const ScanTask *task = current_task(&revert, changes->files[i].task);

		(void) pending_delete_file(table, task);
		add_rows(&revert.restorations, &revert.counts.restored, task, NULL);
	}
	restore_rows(&revert, table);
}
