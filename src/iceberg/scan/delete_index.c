/*
 * An index that matches delete files to the data files they apply to.
 *
 * The rules are in Iceberg spec, "Scan Planning".  A deletion vector applies
 * to the data file it references, and supersedes position delete files.
 * Position deletes apply to files in their partition with an equal or lower
 * sequence number.  Equality deletes apply to strictly older files in their
 * partition, or in the whole table if their spec is unpartitioned.
 *
 * Paths are compared without scheme and authority, because engines spell the
 * same location differently and a missed match would resurrect deleted rows.
 * For the same reason, an inconsistent entry raises an error instead of being
 * ignored.
 */
#include <stdckdint.h>
#include <string.h>

#include "base/bytes_map.h"
#include "base/sort.h"
#include "base/text.h"
#include "iceberg/manifest/avro_field.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/scan/delete_index.h"
#include "io/location.h"

struct DeleteEntry
{
	DeleteFile	file;
	const Partition *partition;
	const char *format;			/* unsupported file format, or NULL */
	const char *lower_path;		/* in comparable form; NULL if unknown */
	const char *upper_path;
	bool		is_counted;		/* included in the plan's totals? */
};

/* The deletes that reference one particular data file. */
typedef struct PathDeletes
{
	DeleteEntry *dv;
	bool		has_multiple_dvs;
	DeleteList	positions;
} PathDeletes;

struct DeleteIndex
{
	LakeArena  *arena;			/* owns the scan plan */
	LakeArena  *scratch;
	size_t		count;			/* number of delete files */
	LAKE_ARRAY(const DeleteFile *) files;		/* in arena */
	BytesMap	by_path;		/* comparable path -> PathDeletes */
	DeleteList global;			/* equality deletes of unpartitioned specs */

	/*
	 * The current task's delete files.  If they are a contiguous run of one
	 * list, we just point to it.  Otherwise they are collected in "mixed".
	 */
	const DeleteFile *const *run;
	size_t		run_count;
	LakeBuffer	mixed;			/* of const DeleteFile * */

	/*
	 * The last array copied into the plan, which the next task can often
	 * share.
	 */
	const DeleteFile *const *last;
	size_t		last_size;		/* bytes */
};

DeleteIndex *
delete_index_create(LakeArena *arena, LakeArena *scratch)
{
	DeleteIndex *index = lake_alloc(scratch, sizeof *index);

	index->arena = arena;
	index->scratch = scratch;
	bytes_map_init(&index->by_path, scratch);
	delete_list_init(&index->global, scratch);
	lake_array_init(&index->files, arena);
	buffer_init(&index->mixed, scratch);
	return index;
}

/* ---- lists by sequence number ---- */

void
delete_list_init(DeleteList *list, LakeArena *scratch)
{
	lake_array_init(&list->entries, scratch);
	list->is_sorted = true;
	list->files = NULL;
	list->counted_from = 0;
}

static void
list_add(DeleteList *list, DeleteEntry *entry)
{
	lake_array_append(&list->entries, entry);
	list->is_sorted = false;
}

static int
compare_entries(const void *a, const void *b)
{
	int64_t		left = (*(DeleteEntry *const *) a)->file.sequence_number;
	int64_t		right = (*(DeleteEntry *const *) b)->file.sequence_number;

	return (left > right) - (left < right);
}

static void
list_sort(DeleteList *list, LakeArena *arena)
{
	DeleteEntry **entries = list->entries.items;
	size_t		count = list->entries.count;

	if (list->is_sorted)
		return;
	lake_sort(entries, count, sizeof *entries, compare_entries);
	list->files = lake_alloc_array(arena, count, sizeof *list->files);
	for (size_t i = 0; i < count; i++)
		list->files[i] = &entries[i]->file;
	list->counted_from = count;
	list->is_sorted = true;
}

/* Returns the index of the first entry with at least this sequence number. */
static size_t
list_from(DeleteList *list, LakeArena *arena, int64_t sequence_number)
{
	DeleteEntry **entries = list->entries.items;

	list_sort(list, arena);
	return LOWER_BOUND(size_t, i, list->entries.count,
					   entries[i]->file.sequence_number < sequence_number);
}

/* ---- adding ---- */

static const char *
comparable(LakeArena *arena, LakeBytes path)
{
	return location_comparable(arena,
							   lake_strndup(arena, (const char *) path.data,
											path.len));
}

[[noreturn]] static void
throw_entry(const ManifestEntry *entry, const char *problem)
{
	lake_throw(LAKE_ERROR_CORRUPT, "delete file \"%.*s\" %s",
			   (int) entry->path.len, (const char *) entry->path.data,
			   problem);
}

/*
 * Converts the path bounds of a position delete file to comparable form.  This
 * is valid only if both have the same scheme and authority, since every path
 * between them then has that prefix too.
 */
static void
set_path_bounds(LakeArena *scratch, const ManifestEntry *manifest_entry,
				DeleteEntry *entry)
{
	LakeBytes	bounds[] = {manifest_entry->lower_path,
	manifest_entry->upper_path};
	const char *texts[2];
	size_t		removed[2];

	for (int i = 0; i < 2; i++)
	{
		const char *bound;

		if (bounds[i].data == NULL ||
			memchr(bounds[i].data, '\0', bounds[i].len) != NULL)
			return;
		bound = lake_strndup(scratch, (const char *) bounds[i].data,
							 bounds[i].len);
		/* A bound that is truncated within the bucket name is of no use. */
		if (location_path(scratch, bound)[0] == '\0')
			return;
		texts[i] = location_comparable(scratch, bound);
		removed[i] = bounds[i].len - strlen(texts[i]);
		/* Removing anything but a prefix could change the sort order. */
		if (strcmp(bound + removed[i], texts[i]) != 0)
			return;
	}
	if (removed[0] != removed[1] ||
		memcmp(bounds[0].data, bounds[1].data, removed[0]) != 0 ||
		strcmp(texts[0], texts[1]) > 0)
		return;
	entry->lower_path = texts[0];
	entry->upper_path = texts[1];
}

/*
 * If a position delete file references a single data file, return its
 * comparable path, or else NULL.  Equal bounds identify the file too, unless
 * they look truncated: a truncated path would match no data file, and the
 * deletes would be lost.  If the result is NULL, the entry's path bounds are set.
 */
static const char *
single_path(LakeArena *scratch, const ManifestEntry *manifest_entry, DeleteEntry *entry)
{
	const char *name;

	if (manifest_entry->referenced_file.data != NULL)
		return comparable(scratch, manifest_entry->referenced_file);
	set_path_bounds(scratch, manifest_entry, entry);
	if (entry->lower_path == NULL ||
		strcmp(entry->lower_path, entry->upper_path) != 0)
		return NULL;
	name = strrchr(entry->lower_path, '/');
	return name != NULL && strchr(name, '.') != NULL ? entry->lower_path : NULL;
}

const char *
delete_entry_data_path(LakeArena *arena, const ManifestEntry *manifest_entry)
{
	DeleteEntry entry = {0};

	return single_path(arena, manifest_entry, &entry);
}

static PathDeletes *
path_deletes(DeleteIndex *index, const char *path)
{
	LakeBytes	key = text_as_bytes(path);
	PathDeletes *deletes = bytes_map_find(&index->by_path, key);

	if (deletes == NULL)
	{
		deletes = lake_alloc(index->scratch, sizeof *deletes);
		delete_list_init(&deletes->positions, index->scratch);
		bytes_map_add(&index->by_path, key, deletes);
	}
	return deletes;
}

static void
add_dv(DeleteIndex *index, const ManifestEntry *manifest_entry,
	   DeleteEntry *entry)
{
	PathDeletes *deletes;

	if (manifest_entry->content != CONTENT_POSITION_DELETES)
		throw_entry(manifest_entry, "is a Puffin file, which cannot contain equality deletes");
	if (manifest_entry->referenced_file.data == NULL)
		throw_entry(manifest_entry, "has no \"referenced_data_file\"");
	if (manifest_entry->content_offset < 0 ||
		manifest_entry->content_size < 0)
		throw_entry(manifest_entry, "has no \"content_offset\" and "
					"\"content_size_in_bytes\"");
	if (manifest_entry->record_count < 0)
		throw_entry(manifest_entry, "has no \"record_count\"");
	entry->file.kind = DELETE_VECTOR;
	entry->file.content_offset = manifest_entry->content_offset;
	entry->file.content_size = manifest_entry->content_size;
	deletes = path_deletes(index,
						   comparable(index->scratch,
									  manifest_entry->referenced_file));
	if (deletes->dv == NULL)
		deletes->dv = entry;
	else
		deletes->has_multiple_dvs = true;
}

static void
add_positions(DeleteIndex *index, const ManifestEntry *manifest_entry,
			  Partition *partition, DeleteEntry *entry)
{
	const char *path;

	entry->file.kind = DELETE_POSITION;
	path = single_path(index->scratch, manifest_entry, entry);
	list_add(path != NULL ? &path_deletes(index, path)->positions :
			 &partition->position_deletes, entry);
}

static void
add_equality(DeleteIndex *index, const ManifestEntry *manifest_entry,
			 Partition *partition, DeleteEntry *entry)
{
	int			count = manifest_entry->equality_count;
	int32_t    *ids = lake_alloc_array(index->arena, (size_t) count,
									   sizeof *ids);

	for (int i = 0; i < count; i++)
		ids[i] = (int32_t) manifest_entry->equality_ids[i];
	entry->file.kind = DELETE_EQUALITY;
	entry->file.equality_count = count;
	entry->file.equality_ids = ids;
	list_add(partition_spec_is_unpartitioned(partition->spec) ?
			 &index->global : &partition->equality_deletes, entry);
}

void
delete_index_add(DeleteIndex *index, const ManifestEntry *manifest_entry,
				 Partition *partition)
{
	DeleteEntry *entry;
	const DeleteFile *file;
	LakeBytes	format = manifest_entry->format;

	/* There is no safe default; assuming 0 would lose the deletes. */
	if (manifest_entry->sequence_number < 0)
		throw_entry(manifest_entry, "has no sequence number");
	if (index->count == ICEBERG_MAX_PLANNED_FILES)
		lake_throw(LAKE_ERROR_LIMIT,
				   "the snapshot has more than %d delete files",
				   ICEBERG_MAX_PLANNED_FILES);
	entry = lake_alloc(index->arena, sizeof *entry);
	entry->file.sequence_number = manifest_entry->sequence_number;
	entry->partition = partition;
	entry->file.path = lake_strndup(index->arena,
									(const char *) manifest_entry->path.data,
									manifest_entry->path.len);
	entry->file.record_count = manifest_entry->record_count;
	entry->file.size = manifest_entry->size;
	entry->file.index = (int) index->count++;
	file = &entry->file;
	lake_array_append(&index->files, file);
	if (avro_field_is_word(format, "puffin"))
	{
		add_dv(index, manifest_entry, entry);
		return;
	}

	/*
	 * Report an unsupported format only if the file turns out to be needed.
	 */
	if (!avro_field_is_word(format, "parquet") && !avro_field_is_word(format, "avro"))
		entry->format = lake_strndup(index->scratch,
									 (const char *) format.data, format.len);
	if (manifest_entry->content == CONTENT_EQUALITY_DELETES)
		add_equality(index, manifest_entry, partition, entry);
	else
		add_positions(index, manifest_entry, partition, entry);
}

bool
delete_index_is_empty(const DeleteIndex *index)
{
	return index->count == 0;
}

const DeleteFile *const *
delete_index_files(const DeleteIndex *index, int *count)
{
	*count = (int) index->count;
	return index->files.items;
}

/* ---- attaching ---- */

/* Counts a delete file on its first use, and checks that we can read it. */
static void
count_in_plan(DeleteEntry *entry, ScanPlan *plan)
{
	int64_t		count = entry->file.record_count;

	if (entry->is_counted)
		return;
	if (entry->format != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "delete file \"%s\" has the format %s, which is not "
				   "supported", entry->file.path, entry->format);
	entry->is_counted = true;
	plan->delete_files++;
	if (entry->file.kind == DELETE_EQUALITY)
		plan->has_equality_deletes = true;
	else if (count > 0 &&
			 ckd_add(&plan->rows_deleted, plan->rows_deleted, count))
		plan->rows_deleted = INT64_MAX;
}

/*
 * Copies the current run, if any, to index->mixed so that files can be added.
 */
static void
flush_run(DeleteIndex *index)
{
	buffer_append(&index->mixed, index->run,
				  index->run_count * sizeof *index->run);
	index->run_count = 0;
}

static void
apply(DeleteIndex *index, DeleteEntry *entry, ScanPlan *plan)
{
	const DeleteFile *file = &entry->file;

	count_in_plan(entry, plan);
	flush_run(index);
	buffer_append(&index->mixed, &file, sizeof file);
}

/*
 * Applies all entries of a list starting at index "from".  A table that
 * receives streaming upserts has as many equality delete files as data files,
 * so tasks share the list's array to avoid quadratic memory use.
 */
static void
apply_run(DeleteIndex *index, DeleteList *list, size_t from, ScanPlan *plan)
{
	size_t		count = list->entries.count;

	while (list->counted_from > from)
	{
		list->counted_from--;
		count_in_plan(list->entries.items[list->counted_from], plan);
	}
	if (from == count)
		return;
	if (index->run_count > 0 || index->mixed.len > 0)
	{
		flush_run(index);
		buffer_append(&index->mixed, list->files + from,
					  (count - from) * sizeof *list->files);
		return;
	}
	index->run = list->files + from;
	index->run_count = count - from;
}

/* A delete file must be in the same partition as the file it references. */
static void
check_partition(const DeleteEntry *entry, const ScanTask *task,
				const Partition *partition)
{
	if (entry->partition != partition)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "delete file \"%s\" references data file \"%s\" in another partition",
				   entry->file.path, task->path);
}

static void
apply_dv(DeleteIndex *index, const PathDeletes *deletes,
		 const ScanTask *task, const Partition *partition, ScanPlan *plan)
{
	if (deletes->has_multiple_dvs)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "data file \"%s\" has several deletion vectors",
				   task->path);
	check_partition(deletes->dv, task, partition);
	if (deletes->dv->file.sequence_number < task->sequence_number)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "deletion vector in \"%s\" is older than its data file "
				   "\"%s\"", deletes->dv->file.path, task->path);
	apply(index, deletes->dv, plan);
}

/* Applies the equality deletes that are strictly newer than the data file. */
static void
apply_equality(DeleteIndex *index, DeleteList *list, const ScanTask *task,
			   ScanPlan *plan)
{
	if (list->entries.count == 0)
		return;
	if (task->sequence_number < 0)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "data file \"%s\" has no sequence number, which is required to apply equality deletes",
				   task->path);
	if (task->sequence_number < INT64_MAX)
		apply_run(index, list,
				  list_from(list, index->arena, task->sequence_number + 1),
				  plan);
}

/* Applies partition-scoped position deletes whose bounds may include path. */
static void
apply_partition(DeleteIndex *index, DeleteList *list, const char *path,
				const ScanTask *task, ScanPlan *plan)
{
	size_t		count = list->entries.count;

	for (size_t i = list_from(list, index->arena, task->sequence_number);
		 i < count; i++)
	{
		DeleteEntry *entry = list->entries.items[i];

		if (entry->lower_path == NULL ||
			(strcmp(path, entry->lower_path) >= 0 &&
			 strcmp(path, entry->upper_path) <= 0))
			apply(index, entry, plan);
	}
}

/* Applies the position delete files that reference only this data file. */
static void
apply_by_path(DeleteIndex *index, DeleteList *list, const ScanTask *task,
			  const Partition *partition, ScanPlan *plan)
{
	size_t		count = list->entries.count;

	for (size_t i = list_from(list, index->arena, task->sequence_number);
		 i < count; i++)
	{
		DeleteEntry *entry = list->entries.items[i];

		check_partition(entry, task, partition);
		apply(index, entry, plan);
	}
}

/* Stores the collected delete files in task, sharing an array if possible. */
static void
set_deletes(DeleteIndex *index, ScanTask *task)
{
	size_t		size = index->mixed.len;

	if (index->run_count > 0)
	{
		task->deletes = index->run;
		task->delete_count = (int) index->run_count;
		return;
	}
	if (size == 0)
		return;
	if (size != index->last_size ||
		memcmp(index->mixed.data, index->last, size) != 0)
	{
		const DeleteFile **copy = lake_alloc_raw(index->arena, size);

		memcpy(copy, index->mixed.data, size);
		index->last = copy;
		index->last_size = size;
	}
	task->deletes = index->last;
	task->delete_count = (int) (size / sizeof(DeleteFile *));
}

void
delete_index_attach(DeleteIndex *index, ScanTask *task, Partition *partition,
					ScanPlan *plan)
{
	const char *path;
	LakeBytes	key;
	PathDeletes *deletes;

	path = location_comparable(index->scratch, task->path);
	key.data = (const uint8_t *) path;
	key.len = strlen(path);
	deletes = bytes_map_find(&index->by_path, key);
	index->run_count = 0;
	index->mixed.len = 0;
	if (deletes != NULL && deletes->dv != NULL)
		apply_dv(index, deletes, task, partition, plan);
	else
	{
		apply_partition(index, &partition->position_deletes, path, task, plan);
		if (deletes != NULL)
			apply_by_path(index, &deletes->positions, task, partition,
						  plan);
	}
	apply_equality(index, &partition->equality_deletes, task, plan);
	apply_equality(index, &index->global, task, plan);
	set_deletes(index, task);
}
