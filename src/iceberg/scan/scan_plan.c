/*
 * Scan planning: finding the data files and delete files that a scan must
 * read (Iceberg spec, "Scan Planning").
 *
 * We prune manifests by their partition summaries, and then data files by
 * their partition tuples and column bounds.  Each remaining file becomes a
 * scan task.  If there are any, we index the delete manifests and attach the
 * applicable delete files to each task.  Delete files are pruned by
 * evaluating the predicate once per partition.
 *
 * If the remaining manifests would exceed the cache, we first drop those in which
 * no file's bounds match, using their much smaller indexes (manifest_cache.c).
 */
#include <stdckdint.h>
#include <string.h>

#include "base/bytes_map.h"
#include "compute/partition_key.h"
#include "compute/predicate_project.h"
#include "iceberg/manifest/manifest_reader.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/scan/delete_index.h"
#include "iceberg/scan/manifest_cache.h"
#include "iceberg/scan/packed_bounds.h"
#include "iceberg/scan/scan_plan.h"
#include "runtime/array.h"

/* The scan's predicate, projected onto the fields of one partition spec. */
typedef struct Projection
{
	const LakePartitionSpec *spec;
	const Predicate *predicate;
} Projection;

typedef struct Planner
{
	LakeArena  *arena;			/* owns the plan */
	LakeArena  *scratch;		/* destroyed after planning */
	const LakeTable *table;
	const LakeSnapshot *snapshot;	/* NULL for an arbitrary set of manifests */
	ObjectStore *store;
	const Predicate *predicate; /* NULL selects all rows */
	const LakeField *field;		/* whose bounds are wanted, or NULL */
	const FilePartition *wanted;	/* NULL selects all partitions */
	size_t		wanted_count;
	TaskFilter *filter;			/* instead of a predicate, or NULL */
	ManifestMemo *memo;			/* or NULL */
	PathSet    *paths;			/* the data files that matter, or NULL for
								 * all; needs a memo */
	bool		bypasses_cache;
	LAKE_ARRAY(LakeBounds) bounds;	/* of it for each task, in arena */
	LakeBuffer	columns;		/* BoundsColumn for it and the predicate's */
	LAKE_ARRAY(Projection) projections;
	BytesMap	partitions;		/* key -> Partition */
	/* State for the current manifest. */
	LakeArena  *manifest_arena; /* pins it; NULL if moved to the plan */
	const LakePartitionSpec *spec;
	LakeBuffer	copies;			/* const ManifestTuple * by tuple index; NULL
								 * if not copied yet */
	DeleteIndex *deletes;
	LakeBuffer	tasks;			/* of ScanTask, in arena */
	LAKE_ARRAY(const ManifestTuple *) task_tuples;	/* for each task */
	ScanPlan   *plan;
} Planner;

/* ---- the predicate ---- */

void
plan_collect_columns(LakeBuffer *columns, const Predicate *predicate)
{
	const BoundsColumn *known = (const void *) columns->data;
	size_t		count = columns->len / sizeof *known;
	BoundsColumn column = {predicate->field_id, predicate->type};

	for (int i = 0; i < predicate->child_count; i++)
		plan_collect_columns(columns, predicate->children[i]);
	if (predicate->child_count > 0 || predicate->type == NULL)
		return;
	for (size_t i = 0; i < count; i++)
	{
		if (known[i].field_id == column.field_id &&
			lake_primitive_equal(known[i].type, column.type))
			return;
	}
	buffer_append(columns, &column, sizeof column);
}

/*
 * Projects the predicate onto spec, caching the result.  NULL if there is
 * none.
 */
static const Predicate *
project(Planner *planner, const LakePartitionSpec *spec)
{
	const Projection *known = planner->projections.items;
	size_t		count = planner->projections.count;
	Projection	projection = {spec, NULL};

	for (size_t i = 0; i < count; i++)
	{
		if (known[i].spec == spec)
			return known[i].predicate;
	}
	if (planner->predicate == NULL)
		return NULL;
	projection.predicate = predicate_project(planner->scratch,
											 planner->predicate, spec);
	lake_array_append(&planner->projections, projection);
	return projection.predicate;
}

/* Returns a predicate that accepts the values of one field in the partitions of spec. */
static Predicate *
select_values(LakeArena *arena, const LakePartitionSpec *spec, int index,
			  const FilePartition *partitions, size_t count)
{
	const LakeField field = {.id = spec->fields[index].field_id,
	.type = spec->fields[index].result_type};
	Predicate **terms = lake_alloc_array(arena, 2, sizeof *terms);
	LakeValue  *values = lake_alloc_array(arena, count, sizeof *values);
	int			value_count = 0;
	bool		has_null = false;

	for (const FilePartition *next = partitions; next < partitions + count; next++)
	{
		if (next->spec->id != spec->id)
			continue;
		/* The source column may have been promoted or dropped since. */
		if (field.type == NULL || next->spec->field_count != spec->field_count ||
			!lake_primitive_equal(next->spec->fields[index].result_type, field.type))
			return predicate_constant(arena, true);
		if (next->values[index].is_null)
			has_null = true;
		else
			values[value_count++] = next->values[index];
	}
	terms[0] = value_count == 0 ? predicate_constant(arena, false) :
		predicate_leaf(arena, PREDICATE_IN, &field, values, value_count);
	terms[1] = has_null ? predicate_leaf(arena, PREDICATE_IS_NULL, &field, NULL, 0) :
		predicate_constant(arena, false);
	return predicate_combine(arena, PREDICATE_OR, terms, 2);
}

/*
 * Restricts each spec to those of the partitions that belong to it.  A file can also be
 * listed under another spec than before.  If keeps_others is set, a spec is therefore
 * restricted only if all of the partitions belong to it.
 */
static void
project_partitions(Planner *planner, const FilePartition *partitions, size_t count,
				   bool keeps_others)
{
	LakeArena  *arena = planner->scratch;

	for (int i = 0; i < planner->table->spec_count; i++)
	{
		Projection	projection = {&planner->table->specs[i], NULL};
		const LakePartitionSpec *spec = projection.spec;
		Predicate **terms;
		size_t		own = 0;

		lake_check_interrupts();
		for (size_t j = 0; j < count; j++)
		{
			if (partitions[j].spec == NULL)
				return;
			own += partitions[j].spec->id == spec->id;
		}
		if (keeps_others && own < count)
			continue;
		terms = lake_alloc_array(arena, (size_t) spec->field_count + 1, sizeof *terms);
		terms[0] = own > 0 && planner->predicate != NULL ?
			predicate_project(arena, planner->predicate, spec) : predicate_constant(arena, own > 0);
		for (int j = 0; own > 0 && j < spec->field_count; j++)
			terms[j + 1] = select_values(arena, spec, j, partitions, count);
		projection.predicate =
			predicate_normalize(arena, predicate_combine(arena, PREDICATE_AND, terms,
														 own > 0 ? spec->field_count + 1 : 1));
		lake_array_append(&planner->projections, projection);
	}
}

/* Returns the index of the partition field with this ID and type, or -1. */
static int
find_field(const LakePartitionSpec *spec, int32_t field_id,
		   const LakeType *type)
{
	for (int i = 0; i < spec->field_count; i++)
	{
		const PartitionField *field = &spec->fields[i];

		if (field->field_id == field_id && field->result_type != NULL &&
			field->result_type->kind == type->kind)
			return i;
	}
	return -1;
}

/* ---- manifests ---- */

typedef struct SummaryLookup
{
	const LakePartitionSpec *spec;
	const ManifestFile *manifest;
} SummaryLookup;

/* A BoundsLookup for a manifest's partition summaries. */
static bool
summary_bounds(void *arg, int32_t field_id, const LakeType *type,
			   LakeBounds *bounds)
{
	const SummaryLookup *lookup = arg;
	int			i = find_field(lookup->spec, field_id, type);
	const FieldSummary *summary;

	if (i < 0 || i >= lookup->manifest->summary_count)
		return false;
	summary = &lookup->manifest->summaries[i];
	bounds->value_count = -1;
	/* A summary with neither NULLs nor bounds may just not be filled in. */
	bounds->null_count =
		summary->has_null || summary->lower.data == NULL ? -1 : 0;
	bounds->nan_count = value_form(type) == VALUE_FLOAT && summary->has_nan ? -1 : 0;
	bounds_set(bounds, type, summary->lower, summary->upper);
	/* Iceberg's Java library orders the UUIDs of a summary as signed numbers. */
	if (type->kind == LAKE_UUID)
		bounds->has_lower = bounds->has_upper = false;
	return true;
}

static bool
manifest_may_match(Planner *planner, const ManifestFile *manifest)
{
	SummaryLookup lookup;
	const Predicate *projected;

	lookup.manifest = manifest;
	lookup.spec = iceberg_find_spec(planner->table, manifest->spec_id);
	/* Summaries are usable only if they correspond to the spec's fields. */
	if (lookup.spec == NULL ||
		manifest->summary_count != lookup.spec->field_count)
		return true;
	projected = project(planner, lookup.spec);
	return projected == NULL ||
		predicate_may_match(projected, summary_bounds, &lookup);
}

const bool *
manifests_with_partitions(LakeArena *arena, const LakeTable *table, const ManifestFile *manifests,
						  size_t count, const FilePartition *partitions, size_t partition_count)
{
	Planner		planner = {.scratch = lake_arena_create(arena, "partition filter"), .table = table};
	bool	   *flags = lake_alloc_array(arena, count, sizeof *flags);

	lake_array_init(&planner.projections, planner.scratch);
	project_partitions(&planner, partitions, partition_count, false);
	for (size_t i = 0; i < count; i++)
	{
		lake_check_interrupts();
		flags[i] = manifest_may_match(&planner, &manifests[i]);
	}
	lake_arena_destroy(planner.scratch);
	return flags;
}

/* ---- partitions ---- */

/*
 * Copies a tuple out of a manifest that the plan will not keep pinned.  Only
 * the values must outlive planning.
 */
static const ManifestTuple *
copy_tuple(Planner *planner, const ManifestTuple *tuple)
{
	ManifestTuple *copy = lake_alloc(planner->scratch, sizeof *copy);

	copy->key = bytes_copy(planner->scratch, tuple->key);
	copy->values = partition_values_copy(planner->arena, planner->spec,
										 tuple->values);
	return copy;
}

/*
 * Returns the copy of a tuple of the current manifest, creating it if needed.
 */
static const ManifestTuple *
planned_tuple(Planner *planner, const ManifestTuple *tuple)
{
	const ManifestTuple **copies =
		(const ManifestTuple **) (void *) planner->copies.data;

	if (copies[tuple->index] == NULL)
		copies[tuple->index] = copy_tuple(planner, tuple);
	return copies[tuple->index];
}

bool
plan_tuple_bounds(void *arg, int32_t field_id, const LakeType *type,
				  LakeBounds *bounds)
{
	const FilePartition *lookup = arg;
	int			i = find_field(lookup->spec, field_id, type);

	if (i < 0)
		return false;
	bounds_set_value(bounds, type, &lookup->values[i]);
	return true;
}

/*
 * Finds or creates a Partition.  These are needed only to match delete files.
 */
static Partition *
find_partition(Planner *planner, const LakePartitionSpec *spec,
			   const ManifestTuple *tuple)
{
	Partition  *partition = bytes_map_find(&planner->partitions, tuple->key);
	FilePartition lookup = {spec, tuple->values};
	const Predicate *projected;

	if (partition != NULL)
		return partition;
	partition = lake_alloc(planner->scratch, sizeof *partition);
	partition->key = bytes_copy(planner->scratch, tuple->key);
	partition->spec = spec;
	delete_list_init(&partition->position_deletes, planner->scratch);
	delete_list_init(&partition->equality_deletes, planner->scratch);
	projected = project(planner, spec);
	partition->may_match = projected == NULL ||
		predicate_may_match(projected, plan_tuple_bounds, &lookup);
	bytes_map_add(&planner->partitions, partition->key, partition);
	return partition;
}

/* ---- data files ---- */

/* Bitmap of the files in a manifest that may match the predicate. */
typedef struct Survivors
{
	size_t		count;
	uint64_t   *blocks;
} Survivors;

static uint64_t
files_without_rows(const ManifestDataFile *files, uint64_t among)
{
	uint64_t	empty = 0;

	for (; among != 0; among &= among - 1)
	{
		int			bit = __builtin_ctzll(among);

		if (files[bit].record_count == 0)
			empty |= UINT64_C(1) << bit;
	}
	return empty;
}

/* Returns the bounds of each of planner->columns, in arena. */
static const PackedBounds **
find_bounds(const Planner *planner, LakeArena *arena, const ManifestContents *contents)
{
	const BoundsColumn *columns = (const void *) planner->columns.data;
	size_t		count = planner->columns.len / sizeof *columns;
	const PackedBounds **bounds = lake_alloc_array(arena, count, sizeof *bounds);

	for (size_t i = 0; i < count; i++)
		bounds[i] = manifest_contents_bounds(contents, &columns[i]);
	return bounds;
}

/* Returns the set of all files in the block that starts with file number "first". */
static uint64_t
block_files(const ManifestContents *contents, size_t first)
{
	size_t		left = contents->file_count - first;

	return left < PACKED_BLOCK ? (UINT64_C(1) << left) - 1 : UINT64_MAX;
}

/*
 * Prunes data files by partition and then by bounds, counting both in the
 * plan.
 */
static void
prune_files(Planner *planner, const ManifestContents *contents,
			Survivors *survivors)
{
	int			column_count = (int) (planner->columns.len / sizeof(BoundsColumn));
	const PackedBounds **bounds = find_bounds(planner, planner->manifest_arena, contents);
	const Predicate *projected = project(planner, planner->spec);
	ScanPlan   *plan = planner->plan;

	for (size_t first = 0; first < contents->file_count; first += PACKED_BLOCK)
	{
		size_t		block = first / PACKED_BLOCK;
		uint64_t	files = block_files(contents, first);
		int			counts[3];

		lake_check_interrupts();
		counts[0] = __builtin_popcountll(files);
		if (projected != NULL)
			files = packed_bounds_match(projected, contents->tuple_bounds,
										contents->tuple_bounds_count, block,
										files);
		counts[1] = __builtin_popcountll(files);
		if (planner->predicate != NULL)
		{
			files = packed_bounds_match(planner->predicate, bounds,
										column_count, block, files);
			files &= ~files_without_rows(&contents->files[first], files);
		}
		counts[2] = __builtin_popcountll(files);
		plan->files_total += counts[0];
		plan->files_skipped_by_partition += counts[0] - counts[1];
		plan->files_skipped_by_bounds += counts[1] - counts[2];
		survivors->blocks[block] = files;
		survivors->count += (size_t) counts[2];
	}
}

/*
 * A data file with a future sequence number would be immune to DELETE, and such a delete file
 * would hide rows that are inserted later.  A pending snapshot can be ahead of the table.
 * Version 1 has no delete files, so a number there does no harm.
 */
static inline void
check_sequence_number(const Planner *planner, int64_t number)
{
	if (planner->snapshot != NULL && number > planner->snapshot->sequence_number &&
		number > iceberg_table(planner->table)->last_sequence_number &&
		planner->table->format_version > 1)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "a file has sequence number %lld, above the table's last one",
				   (long long) number);
}

/* Returns a task without deletes, which borrows the file's path and tuple. */
static inline ScanTask
make_task(const Planner *planner, const ManifestDataFile *file)
{
	ScanTask	task = {
		.path = file->path, .record_count = file->record_count, .size = file->size,
		.spec = planner->spec, .partition = file->tuple->values,
		.sequence_number = file->sequence_number, .first_row_id = file->first_row_id,
		.snapshot_id = file->snapshot_id == -1 ? 0 : file->snapshot_id
	};

	if (planner->tasks.len / sizeof task == ICEBERG_MAX_PLANNED_FILES)
		lake_throw(LAKE_ERROR_LIMIT,
				   "the scan has more than %d data files",
				   ICEBERG_MAX_PLANNED_FILES);
	if (file->format != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "data file \"%s\" has the format %s, which is not "
				   "supported", file->path, file->format);
	check_sequence_number(planner, file->sequence_number);
	return task;
}

/* Adds a task, borrowing the file's path and tuple if is_shared. */
static void
add_task(Planner *planner, const ManifestDataFile *file, bool is_shared)
{
	const ManifestTuple *tuple = is_shared ? file->tuple : planned_tuple(planner, file->tuple);
	ScanTask	task = make_task(planner, file);

	if (!is_shared)
		task.path = lake_strdup(planner->arena, file->path);
	task.partition = tuple->values;
	buffer_append(&planner->tasks, &task, sizeof task);
	lake_array_append(&planner->task_tuples, tuple);
}

/* Attaches delete files to a task, unless tuple is NULL, and adds it to the plan's totals. */
static inline void
finish_task(Planner *planner, ScanTask *task, const ManifestTuple *tuple)
{
	ScanPlan   *plan = planner->plan;

	lake_check_interrupts();
	if (tuple != NULL)
		delete_index_attach(planner->deletes, task,
							find_partition(planner, task->spec, tuple), plan);

	/* delete_index_attach() has already thrown if the number was needed. */
	if (task->sequence_number < 0)
		task->sequence_number = 0;
	if (ckd_add(&plan->bytes_planned, plan->bytes_planned, task->size))
		plan->bytes_planned = INT64_MAX;
	if (task->record_count < 0 || plan->rows_planned < 0 ||
		ckd_add(&plan->rows_planned, plan->rows_planned, task->record_count))
		plan->rows_planned = -1;
}

/* Adds the finished tasks that planner->filter keeps.  The deletes must have been indexed. */
static void
filter_data_files(Planner *planner, const ManifestContents *contents)
{
	bool		has_deletes = !delete_index_is_empty(planner->deletes);

	planner->plan->files_total += (int64_t) contents->file_count;
	for (size_t i = 0; i < contents->file_count; i++)
	{
		ScanTask	task = make_task(planner, &contents->files[i]);

		finish_task(planner, &task, has_deletes ? contents->files[i].tuple : NULL);
		if (!planner->filter->keeps(planner->filter, &task))
			continue;
		task.path = lake_strdup(planner->arena, task.path);
		task.partition = partition_values_copy(planner->arena, task.spec, task.partition);
		buffer_append(&planner->tasks, &task, sizeof task);
	}
}

static LakeBytes
copy_bytes(LakeArena *arena, LakeBytes bytes)
{
	if (bytes.len > 0)
		bytes = bytes_copy(arena, bytes);
	return bytes;
}

/* Records the bounds of planner->field in a file of a manifest. */
static void
add_bounds(Planner *planner, const ManifestContents *contents, size_t file)
{
	BoundsColumn column = {planner->field->id, planner->field->type};
	LakeBounds	bounds = {0};

	packed_bounds_get_facts(manifest_contents_bounds(contents, &column), file, &bounds);
	if (lake_type_has_bytes(column.type))
	{
		bounds.lower.bytes = copy_bytes(planner->arena, bounds.lower.bytes);
		bounds.upper.bytes = copy_bytes(planner->arena, bounds.upper.bytes);
	}
	lake_array_append(&planner->bounds, bounds);
}

/*
 * If the plan uses much of a large manifest, it pins the cached contents and
 * points into them.  Otherwise it is cheaper to copy the paths and tuples.
 */
static bool
is_worth_pinning(const ManifestContents *contents, size_t count)
{
	return count >= 1000 && count >= contents->file_count / 4;
}

/* Removes the survivors that are not among the entries. */
static void
keep_entries(Survivors *survivors, size_t block_count, const EntryList *entries)
{
	size_t		next = 0;

	survivors->count = 0;
	for (size_t block = 0; block < block_count; block++)
	{
		uint64_t	kept = 0;

		for (; next < entries->count && entries->numbers[next] / PACKED_BLOCK == block; next++)
			kept |= UINT64_C(1) << (entries->numbers[next] % PACKED_BLOCK);
		survivors->blocks[block] &= kept;
		survivors->count += (size_t) __builtin_popcountll(survivors->blocks[block]);
	}
}

/* Adds tasks for some entries, or for all if that is NULL.  Does any file of the manifest match? */
static bool
plan_data_files(Planner *planner, const ManifestContents *contents, const EntryList *entries)
{
	size_t		block_count = (contents->file_count + PACKED_BLOCK - 1) /
		PACKED_BLOCK;
	Survivors	survivors = {0};
	bool		has_matches;
	bool		is_shared;

	survivors.blocks = lake_alloc_array(planner->manifest_arena, block_count,
										sizeof *survivors.blocks);
	prune_files(planner, contents, &survivors);
	has_matches = survivors.count > 0;
	if (entries != NULL)
		keep_entries(&survivors, block_count, entries);
	is_shared = is_worth_pinning(contents, survivors.count);
	buffer_reserve(&planner->tasks, survivors.count * sizeof(ScanTask));
	if (survivors.count > 0 && !is_shared)
	{
		size_t		size = contents->tuple_count * sizeof(ManifestTuple *);

		planner->copies.len = 0;
		buffer_reserve(&planner->copies, size);
		memset(planner->copies.data, 0, size);
	}
	for (size_t block = 0; block < block_count; block++)
	{
		const ManifestDataFile *files = &contents->files[block * PACKED_BLOCK];

		lake_check_interrupts();
		for (uint64_t left = survivors.blocks[block]; left != 0;
			 left &= left - 1)
		{
			add_task(planner, &files[__builtin_ctzll(left)], is_shared);
			if (planner->field != NULL)
				add_bounds(planner, contents,
						   block * PACKED_BLOCK + (size_t) __builtin_ctzll(left));
		}
	}
	if (is_shared)
	{
		lake_arena_adopt(planner->arena, planner->manifest_arena);
		planner->manifest_arena = NULL;
	}
	return has_matches;
}

/* Indexes the delete files of some entries, or all if that is NULL. */
static void
plan_deletes(Planner *planner, const ManifestContents *contents, const EntryList *entries)
{
	for (size_t i = 0; i < (entries == NULL ? contents->delete_count : entries->count); i++)
	{
		const ManifestDeleteFile *file =
			&contents->deletes[entries == NULL ? i : entries->numbers[i]];
		Partition  *partition = find_partition(planner, planner->spec,
											   file->tuple);

		lake_check_interrupts();
		check_sequence_number(planner, file->entry.sequence_number);
		/* Deletes in a pruned partition cannot affect any task. */
		if (partition->may_match)
			delete_index_add(planner->deletes, &file->entry, partition);
	}
}

/* Lets later plans skip a manifest, unless they might want other partitions. */
static void
exclude_manifest(Planner *planner, const ManifestFile *manifest)
{
	if (planner->wanted == NULL && !manifest->has_deletes)
		manifest_memo_exclude(planner->memo, manifest);
}

/* Returns the entries of the current manifest that concern planner->paths, or NULL for all. */
static const EntryList *
find_entries(Planner *planner, const ManifestFile *manifest, const ManifestContents *contents)
{
	const PathIndex *index = planner->paths == NULL ? NULL :
		manifest_memo_add_index(planner->memo, manifest, contents);
	EntryList  *entries;

	if (index == NULL)
		return NULL;
	entries = lake_alloc(planner->scratch, sizeof *entries);
	*entries = path_index_search(planner->scratch, index, planner->paths);
	return entries;
}

/* Does the memo show that a manifest has nothing to add to the plan? */
static bool
is_known_to_be_useless(Planner *planner, const ManifestFile *manifest)
{
	const PathIndex *index = planner->paths == NULL ? NULL :
		manifest_memo_index(planner->memo, manifest);

	if (index != NULL && path_index_search(planner->scratch, index, planner->paths).count == 0)
		return true;
	return !manifest->has_deletes && manifest_memo_has(planner->memo, manifest);
}

static void
plan_manifest(Planner *planner, const ManifestFile *manifest)
{
	const BoundsColumn *columns = (const void *) planner->columns.data;
	int			column_count =
		(int) (planner->columns.len / sizeof *columns);
	bool		has_matches = false;
	const ManifestContents *contents;
	const EntryList *entries;
	LakeErrorContext context;

	lake_context_push(&context, "reading manifest", manifest->path);
	if (planner->manifest_arena == NULL)
		planner->manifest_arena = lake_arena_create(planner->scratch,
													"manifest planning");
	if (planner->bypasses_cache)
		contents = manifest_contents_read(planner->manifest_arena, planner->arena, planner->table,
										  planner->store, manifest, &planner->spec);
	else if (manifest->has_deletes && manifest_memo_can_hold(planner->memo, manifest))
		contents = manifest_memo_deletes(planner->memo, planner->table, planner->store, manifest,
										 &planner->spec);
	else
		contents = manifest_contents_get(planner->manifest_arena, planner->arena, planner->table,
										 planner->store, manifest, columns,
										 manifest->has_deletes ? 0 : column_count, &planner->spec);
	entries = find_entries(planner, manifest, contents);
	if (contents->delete_count > 0)
		plan_deletes(planner, contents, entries);
	if (planner->filter != NULL)
		filter_data_files(planner, contents);
	else if (contents->file_count > 0)
		has_matches = plan_data_files(planner, contents, entries);
	if (!has_matches && contents->delete_count == 0)
		exclude_manifest(planner, manifest);
	lake_context_pop(&context);
	if (planner->manifest_arena != NULL)
		lake_arena_reset(planner->manifest_arena);
}

/* Returns copies of the manifests of one kind whose summaries may match, and updates *count. */
static ManifestFile *
select_manifests(Planner *planner, const ManifestFile *manifests, size_t *count, bool has_deletes)
{
	LAKE_ARRAY(ManifestFile) selected;

	lake_array_init(&selected, planner->scratch);
	for (size_t i = 0; i < *count; i++)
	{
		const ManifestFile *manifest = &manifests[i];

		lake_check_interrupts();
		if (manifest->has_deletes != has_deletes || manifest->live_files == 0 ||
			is_known_to_be_useless(planner, manifest))
			continue;
		if (manifest_may_match(planner, manifest))
			lake_array_append(&selected, *manifest);
		else if (!has_deletes && manifest->live_files > 0)
		{
			planner->plan->files_total += manifest->live_files;
			planner->plan->files_skipped_by_partition += manifest->live_files;
		}
	}
	*count = selected.count;
	return selected.items;
}

/* ---- pruning with indexes ---- */

static bool
index_may_match(Planner *planner, LakeArena *arena, const ManifestFile *manifest)
{
	const BoundsColumn *columns = (const void *) planner->columns.data;
	int			column_count = (int) (planner->columns.len / sizeof *columns);
	const ManifestContents *index = manifest_index_get(arena, planner->table, planner->store,
													   manifest, columns, column_count);
	const PackedBounds **bounds = find_bounds(planner, arena, index);

	if (index->delete_count > 0)
		return true;
	for (size_t first = 0; first < index->file_count; first += PACKED_BLOCK)
	{
		lake_check_interrupts();
		if (packed_bounds_match(planner->predicate, bounds, column_count, first / PACKED_BLOCK,
								block_files(index, first)) != 0)
			return true;
	}
	planner->plan->files_total += (int64_t) index->file_count;
	planner->plan->files_skipped_by_bounds += (int64_t) index->file_count;
	return false;
}

/* Removes the manifests that their indexes rule out from an array.  Returns the new count. */
static size_t
prune_by_index(Planner *planner, ManifestFile *manifests, size_t count)
{
	LakeArena  *arena = lake_arena_create(planner->scratch, "manifest index");
	FileWindow *window = manifest_window_create(planner->scratch, planner->store, manifests, count);
	size_t		kept = 0;

	for (size_t i = 0; window != NULL && i < count; i++)
		manifest_index_prefetch(window, planner->store, &manifests[i],
								(const void *) planner->columns.data,
								(int) (planner->columns.len / sizeof(BoundsColumn)));
	for (size_t i = 0; i < count; i++)
	{
		LakeErrorContext context;

		file_window_advance(window, manifests[i].path);
		lake_context_push(&context, "reading manifest", manifests[i].path);
		if (index_may_match(planner, arena, &manifests[i]))
			manifests[kept++] = manifests[i];
		else
			exclude_manifest(planner, &manifests[i]);
		lake_context_pop(&context);
		lake_arena_reset(arena);
	}
	file_window_destroy(window);
	return kept;
}

/* Processes either the data manifests or the delete manifests of a list. */
static void
plan_manifests(Planner *planner, const ManifestFile *manifests, size_t count, bool has_deletes)
{
	const BoundsColumn *columns = (const void *) planner->columns.data;
	int			column_count = has_deletes ? 0 : (int) (planner->columns.len / sizeof *columns);
	ManifestFile *selected = select_manifests(planner, manifests, &count, has_deletes);
	bool		is_large = manifests_exceed_cache(planner->store, selected, count);
	FileWindow *window;

	if (is_large && planner->predicate != NULL)
		count = prune_by_index(planner, selected, count);
	planner->bypasses_cache = is_large && planner->filter != NULL;
	window = manifest_window_create(planner->scratch, planner->store, selected, count);
	for (size_t i = 0; window != NULL && i < count; i++)
	{
		lake_check_interrupts();
		if (planner->bypasses_cache)
			file_window_add(window, selected[i].path, selected[i].length);
		else if (!manifest_memo_has(planner->memo, &selected[i]))
			manifest_contents_prefetch(window, planner->store, &selected[i], columns, column_count);
	}
	for (size_t i = 0; i < count; i++)
	{
		lake_check_interrupts();
		file_window_advance(window, selected[i].path);
		plan_manifest(planner, &selected[i]);
	}
	file_window_destroy(window);
}

/* ---- the plan ---- */

/* Attaches delete files to the tasks and computes the plan's totals. */
static void
finish_tasks(Planner *planner)
{
	ScanPlan   *plan = planner->plan;
	ScanTask   *tasks = (ScanTask *) (void *) planner->tasks.data;
	const ManifestTuple *const *tuples = planner->task_tuples.items;
	bool		has_deletes = !delete_index_is_empty(planner->deletes);

	plan->live_deletes = delete_index_files(planner->deletes, &plan->live_delete_count);
	plan->tasks = tasks;
	plan->task_count = (int) (planner->tasks.len / sizeof *tasks);
	for (size_t i = 0; i < planner->task_tuples.count; i++)
		finish_task(planner, &tasks[i], has_deletes ? tuples[i] : NULL);
}

/* Processes the delete manifests, after the data manifests of a plan that has a memo. */
static void
plan_needed_deletes(Planner *planner, const ManifestFile *manifests, size_t count)
{
	const ScanTask *tasks = (const ScanTask *) (void *) planner->tasks.data;

	if (planner->tasks.len == 0)
		return;
	planner->paths = lake_alloc(planner->scratch, sizeof *planner->paths);
	path_set_init(planner->paths, planner->scratch);
	for (size_t i = 0; i < planner->tasks.len / sizeof *tasks; i++)
	{
		lake_check_interrupts();
		path_set_add(planner->paths, tasks[i].path);
	}
	plan_manifests(planner, manifests, count, true);
}

/* Plans a scan of count manifests.  The caller has set the planner's inputs and zeroed the rest. */
static const ScanPlan *
plan_files(Planner *planner, const ManifestFile *manifests, size_t count)
{
	LakeArena  *arena = planner->arena;
	LakeArena  *scratch = lake_arena_create(arena, "scan planning");

	planner->scratch = scratch;
	planner->plan = lake_alloc(arena, sizeof *planner->plan);
	buffer_init(&planner->columns, scratch);
	lake_array_init(&planner->projections, scratch);
	buffer_init(&planner->copies, scratch);
	lake_array_init(&planner->task_tuples, scratch);
	buffer_init(&planner->tasks, arena);
	lake_array_init(&planner->bounds, arena);
	bytes_map_init(&planner->partitions, scratch);
	planner->deletes = delete_index_create(arena, scratch);
	if (planner->predicate != NULL)
		plan_collect_columns(&planner->columns, planner->predicate);
	if (planner->field != NULL)
		plan_collect_columns(&planner->columns,
							 predicate_leaf(scratch, PREDICATE_NOT_NULL, planner->field, NULL, 0));
	if (planner->wanted != NULL)
		project_partitions(planner, planner->wanted, planner->wanted_count, true);
	if (planner->filter != NULL)
		plan_manifests(planner, manifests, count, true);
	plan_manifests(planner, manifests, count, false);
	if (planner->memo != NULL)
		plan_needed_deletes(planner, manifests, count);
	else if (planner->filter == NULL && (planner->tasks.len > 0 || planner->predicate == NULL))
		plan_manifests(planner, manifests, count, true);
	finish_tasks(planner);
	lake_arena_destroy(scratch);
	return planner->plan;
}

const ScanPlan *
plan_manifest_files(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					const ManifestFile *manifests, size_t count,
					const PlanRequest *request, PathSet *paths, ManifestMemo *memo)
{
	Planner		planner = {
		.arena = arena,
		.table = table,
		.store = store,
		.predicate = request->predicate,
		.wanted = request->partitions,
		.wanted_count = request->partition_count,
		.memo = memo,
		.paths = paths
	};

	return plan_files(&planner, manifests, count);
}

const ScanPlan *
iceberg_plan(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			 const LakeSnapshot *snapshot, PlanRequest *request)
{
	Planner		planner = {
		.arena = arena,
		.table = table,
		.snapshot = snapshot,
		.store = store,
		.predicate = request->predicate,
		.field = request->bounds_field,
		.wanted = request->partitions,
		.wanted_count = request->partition_count,
		.filter = request->filter
	};
	LakeArena  *scratch;
	const ManifestFile *manifests;
	size_t		count;

	if (snapshot == NULL)
		return lake_alloc(arena, sizeof(ScanPlan));
	scratch = lake_arena_create(arena, "manifest list");
	manifests = manifest_list_read(scratch, store, snapshot, &count);
	(void) plan_files(&planner, manifests, count);
	lake_arena_destroy(scratch);
	if (planner.field != NULL)
		request->bounds = planner.bounds.items;
	request->is_narrowed = planner.wanted != NULL || planner.filter != NULL;
	return planner.plan;
}
