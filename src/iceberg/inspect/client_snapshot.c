/*
 * Checking a snapshot that another engine has written against its own metadata.
 *
 * Scans trust partition values, and changelogs and conflict detection trust the operation and the
 * statuses of entries.  A client's mistake in any of them would give wrong rows without an error.
 *
 * We find what has really changed by comparing the manifests that the snapshot and its parent do
 * not share.  Shared ones are read only for the partitions whose position deletes change, and for
 * the deletes that a compaction has applied.  Data files are read only if they lack bounds.
 */
#include <math.h>
#include <string.h>

#include "base/bytes_map.h"
#include "base/text.h"
#include "data/read/position_deletes.h"
#include "iceberg/inspect/client_snapshot.h"
#include "iceberg/inspect/partition_check.h"
#include "iceberg/manifest/avro_field.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/scan/delete_index.h"
#include "iceberg/scan/scan_plan.h"
#include "io/location.h"
#include "runtime/array.h"

#define HINT_WRITER \
	"Make the change in SQL or with another client. To restore an old version, roll back to it."
#define HINT_UTC \
	"Partition values must be computed in UTC. In DuckDB, run SET TimeZone = 'UTC', and repeat the write."
#define HINT_COMPACT \
	"Make the change in SQL, or repeat it after lake.rewrite_data_files() with the option rewrite-all."

/* A data file, delete file or deletion vector */
typedef struct ListedFile
{
	FileContent content;
	bool		is_vector;
	const char *path;
	const char *data_path;		/* comparable, of itself or its only data
								 * file; or NULL */
	FilePartition partition;
	LakeBytes	partition_key;
	int64_t		sequence_number;
	int64_t		rows;
	int64_t		size;
	int			before;			/* number of entries in the parent */
	int			after;			/* and in the snapshot */
} ListedFile;

/* A data file that is removed, or whose position deletes change.  Doubles cannot overflow. */
typedef struct TouchedFile
{
	const ListedFile *data;		/* NULL unless it is found */
	const ListedFile *added;	/* one of its new delete files, or NULL */
	bool		is_marked;		/* does an entry have the status DELETED? */
	int			vectors;		/* in the snapshot */
	double		old_rows;		/* deleted by the parent, at most */
	double		required_rows;	/* that the snapshot must still delete */
	double		new_rows;		/* deleted by its new files, or by its vector */
} TouchedFile;

typedef struct ClientCheck
{
	LakeArena  *arena;
	ObjectStore *store;
	const LakeTable *table;
	const LakeSnapshot *snapshot;
	const LakeSnapshot *parent;
	int64_t		first_row_id;
	LAKE_ARRAY(ManifestFile) shared;
	LAKE_ARRAY(ListedFile *) files;
	BytesMap	by_entry;		/* see list_file() */
	BytesMap	touched;		/* comparable path -> TouchedFile */
	LAKE_ARRAY(FilePartition) partitions;	/* whose position deletes change */
	BytesMap	vector_partitions;	/* keys of those whose vectors change */
	int64_t		oldest_data;	/* lowest data sequence number in the snapshot */
} ClientCheck;

static bool
has_operation(const ClientCheck *check, const char *operation)
{
	return strcmp(check->snapshot->operation, operation) == 0;
}

[[noreturn]] static void
reject(const ListedFile *file, const char *problem, const char *hint)
{
	lake_throw_hint(LAKE_ERROR_INVALID, hint, "%s file \"%s\" %s",
					file->content == CONTENT_DATA ? "data" : "delete", file->path, problem);
}

[[noreturn]] static void
reject_operation(const ClientCheck *check, const char *effect)
{
	lake_throw_hint(LAKE_ERROR_INVALID,
					"Use the operation \"overwrite\", or make the change in SQL.",
					"a snapshot with operation \"%s\" cannot %s",
					check->snapshot->operation, effect);
}

static const char *
comparable(LakeArena *arena, LakeBytes path)
{
	return location_comparable(arena, lake_strndup(arena, (const char *) path.data, path.len));
}

static TouchedFile *
find_touched(const ClientCheck *check, const char *path)
{
	return path == NULL ? NULL : bytes_map_find(&check->touched, text_as_bytes(path));
}

static TouchedFile *
touch(ClientCheck *check, const char *path)
{
	if (find_touched(check, path) == NULL)
		bytes_map_add(&check->touched, text_as_bytes(lake_strdup(check->arena, path)),
					  lake_alloc(check->arena, sizeof(TouchedFile)));
	return find_touched(check, path);
}

/* ---- comparing the manifests ---- */

/* Finds or adds an entry's file.  With another partition or sequence number, it is another file. */
static ListedFile *
list_file(ClientCheck *check, const ManifestReader *reader, const ManifestEntry *entry,
		  LakeArena *scratch)
{
	LakeArena  *arena = check->arena;
	const int64_t numbers[] = {entry->content, entry->content_offset, entry->sequence_number};
	ListedFile *file;
	LakeBuffer	key;
	LakeBytes	copy;
	size_t		partition_len;

	buffer_init(&key, scratch);
	manifest_reader_partition_key(reader, &key);
	partition_len = key.len;
	buffer_append(&key, numbers, sizeof numbers);
	buffer_append(&key, entry->path.data, entry->path.len);
	buffer_append(&key, "", 1);
	if ((file = bytes_map_find(&check->by_entry, (LakeBytes) {key.data, key.len})) != NULL)
		return file;
	copy = bytes_copy(arena, (LakeBytes) {key.data, key.len});
	file = lake_alloc(arena, sizeof *file);
	file->content = entry->content;
	file->is_vector = avro_field_is_word(entry->format, "puffin");
	file->path = (const char *) copy.data + partition_len + sizeof numbers;
	file->partition.spec = manifest_reader_spec(reader);
	file->partition.values = manifest_reader_partition(reader, arena);
	file->partition_key = (LakeBytes) {copy.data, partition_len};
	file->sequence_number = entry->sequence_number;
	file->rows = entry->record_count;
	file->size = entry->size;
	if (entry->content == CONTENT_DATA)
		file->data_path = location_comparable(arena, file->path);
	else if (entry->content == CONTENT_POSITION_DELETES)
		file->data_path = delete_entry_data_path(arena, entry);
	bytes_map_add(&check->by_entry, copy, file);
	lake_array_append(&check->files, file);
	return file;
}

/* Ids from first on, unless it is -1, must be at least lowest, and below those of later commits. */
static void
check_row_ids(const ClientCheck *check, const char *path, int64_t first, int64_t rows,
			  int64_t lowest)
{
	if (check->table->format_version >= 3 && first >= 0 && rows > 0 &&
		(first < lowest || rows > check->table->next_row_id - first))
		lake_throw_hint(LAKE_ERROR_INVALID, HINT_COMPACT,
						"file \"%s\" has row ids that the commit does not reserve", path);
}

/* Checks the reader's current entry, which the parent lacks. */
static void
check_added(const ClientCheck *check, const ManifestFile *manifest, ManifestReader *reader,
			const ManifestEntry *entry, const ListedFile *file, LakeArena *scratch)
{
	const LakeSnapshot *snapshot = check->snapshot;
	bool		is_data = file->content == CONTENT_DATA;
	const PartitionField *field = !is_data ? NULL :
		partition_find_contradiction(scratch, check->store, check->table, reader, entry);

	if (field != NULL)
		reject(file,
			   lake_printf(check->arena, "has values outside its partition \"%s\"", field->name),
			   field->source_type->kind == LAKE_TIMESTAMPTZ ? HINT_UTC : HINT_WRITER);
	if (has_operation(check, is_data ? "delete" : "append"))
		reject_operation(check, is_data ? "add data files" : "add delete files");

	/* A snapshot without a parent conflicts with every concurrent change. */
	if (check->parent == NULL)
		return;
	if (manifest->snapshot_id != snapshot->id || manifest->added_files == 0 ||
		(is_data && entry->snapshot_id != snapshot->id))
		reject(file, "is new, but is not recorded as added by the snapshot", HINT_WRITER);
	if (file->sequence_number < 0 || file->sequence_number > snapshot->sequence_number ||
		(file->sequence_number <= check->parent->sequence_number &&
		 snapshot->sequence_number > 0 && !has_operation(check, "replace")))
		reject(file, "is new, but does not have the snapshot's sequence number", HINT_WRITER);
	if (is_data)
		check_row_ids(check, file->path, entry->first_row_id, file->rows, check->first_row_id);
}

/* Does an entry concern only a data file that the snapshot leaves alone? */
static bool
is_untouched(const ClientCheck *check, const ManifestEntry *entry, LakeArena *scratch)
{
	const char *path = NULL;

	if (entry->content == CONTENT_DATA)
		path = comparable(scratch, entry->path);
	else if (entry->content == CONTENT_POSITION_DELETES)
		path = delete_entry_data_path(scratch, entry);
	return path != NULL && find_touched(check, path) == NULL;
}

/* Lists the files of a manifest of the parent, the snapshot or both.  The parent's come first. */
static void
read_manifest(ClientCheck *check, const ManifestFile *manifest, bool before, bool after)
{
	LakeArena  *arena = lake_arena_create(check->arena, "checked manifest");
	LakeArena  *scratch = lake_arena_create(arena, "checked entry");
	const LakePartitionSpec *spec = iceberg_find_spec(check->table, manifest->spec_id);
	LAKE_ARRAY(BoundsColumn) columns = {.arena = arena};
	ManifestReader *reader;
	ManifestEntry entry;

	for (int i = 0; !before && spec != NULL && i < spec->field_count; i++)
	{
		const BoundsColumn column = {spec->fields[i].source_id, spec->fields[i].source_type};

		if (column.type != NULL)
			lake_array_append(&columns, column);
	}
	reader = manifest_reader_open(arena, check->arena, check->table, check->store, manifest,
								  columns.items, (int) columns.count);
	while (manifest->live_files != 0 && manifest_reader_next(reader, &entry))
	{
		ListedFile *file;

		lake_check_interrupts();
		lake_arena_reset(scratch);
		if (before && after && is_untouched(check, &entry, scratch))
			continue;
		file = list_file(check, reader, &entry, scratch);
		file->before += before;
		file->after += after;
		if (!before && entry.content == CONTENT_DATA)
			check_row_ids(check, file->path, entry.first_row_id, file->rows, 0);
		if (before || file->after <= file->before)
			continue;
		check_added(check, manifest, reader, &entry, file, scratch);
		if (!manifests_with_partitions(scratch, check->table, manifest, 1, &file->partition, 1)[0])
			reject(file, "is outside the partition summary of its manifest", HINT_WRITER);
	}
	lake_arena_destroy(arena);
}

/* Notes the data files that a manifest records as removed. */
static void
read_removals(ClientCheck *check, const ManifestFile *manifest)
{
	static const LakePartitionSpec no_fields = {.id = -1};
	LakeArena  *arena = lake_arena_create(check->arena, "checked manifest");
	EntryIterator *iter = entry_iterator_open(arena, check->table, check->store, manifest,
											  &no_fields, false);
	const IcebergEntry *entry;

	while ((entry = entry_iterator_next(iter)) != NULL)
	{
		lake_check_interrupts();
		if (entry->status == STATUS_DELETED)
			touch(check, comparable(arena, entry->path))->is_marked = true;
	}
	lake_arena_destroy(arena);
}

/* Entries inherit from the manifest list, so an equal path does not imply equal contents. */
static bool
is_same_manifest(const ManifestFile *a, const ManifestFile *b)
{
	return a->sequence_number == b->sequence_number && a->spec_id == b->spec_id &&
		a->has_deletes == b->has_deletes && a->live_files == b->live_files;
}

static void
compare_manifests(ClientCheck *check)
{
	LakeArena  *arena = check->arena;
	size_t		old_count = 0;
	size_t		count;
	const ManifestFile *old = check->parent == NULL ? NULL :
		manifest_list_read(arena, check->store, check->parent, &old_count);
	const ManifestFile *new = manifest_list_read(arena, check->store, check->snapshot, &count);
	bool	   *is_shared = lake_alloc_array(arena, count, sizeof *is_shared);
	BytesMap	by_path;

	bytes_map_init(&by_path, arena);
	for (size_t i = 0; i < count; i++)
	{
		if (bytes_map_find(&by_path, text_as_bytes(new[i].path)) == NULL)
			bytes_map_add(&by_path, text_as_bytes(new[i].path), (void *) &new[i]);
		if (!new[i].has_deletes && new[i].live_files != 0 &&
			new[i].min_sequence_number < check->oldest_data)
			check->oldest_data = new[i].min_sequence_number;
	}
	for (size_t i = 0; i < old_count; i++)
	{
		const ManifestFile *same = bytes_map_find(&by_path, text_as_bytes(old[i].path));

		if (same != NULL && !is_shared[same - new] && is_same_manifest(same, &old[i]))
		{
			/* The first commit after an upgrade gives the old rows their ids. */
			if (same->first_row_id != old[i].first_row_id)
				check_row_ids(check, same->path, same->first_row_id, old[i].live_rows,
							  check->first_row_id);
			is_shared[same - new] = true;
			lake_array_append(&check->shared, old[i]);
		}
		else
			read_manifest(check, &old[i], true, false);
	}
	for (size_t i = 0; i < count; i++)
	{
		if (!is_shared[i])
			read_manifest(check, &new[i], false, true);
		if (new[i].snapshot_id == check->snapshot->id && !new[i].has_deletes &&
			new[i].deleted_files != 0)
			read_removals(check, &new[i]);
	}
}

/* ---- deletes ---- */

static void
check_same_partition(const ListedFile *deletes, const ListedFile *other)
{
	LakeBytes	key = deletes->partition_key;

	if (key.len != other->partition_key.len ||
		memcmp(key.data, other->partition_key.data, key.len) != 0)
		reject(deletes, "does not have the partition spec and partition of its data file",
			   HINT_COMPACT);
}

/* Counts the rows that a file deletes from a data file.  Unchanged files must come last. */
static void
count_deletes(TouchedFile *touched, const ListedFile *file, double rows)
{
	bool		is_added = file->after > file->before;

	if (is_added && touched->added != NULL)
		check_same_partition(file, touched->added);
	if (is_added)
		touched->added = file;
	if (file->is_vector)
		touched->vectors += file->after;
	if (file->before > 0)
		touched->old_rows += rows;
	if (is_added || (file->is_vector && file->after > 0))
		touched->new_rows += rows;

	/* Readers ignore position delete files once there is a vector. */
	else if (file->after == 0 || touched->vectors > 0)
		touched->required_rows = fmax(touched->required_rows, rows);
}

/* Counts the rows of a position delete file whose entry does not name its data files. */
static void
read_positions(ClientCheck *check, const ListedFile *file)
{
	LakeArena  *arena = lake_arena_create(check->arena, "checked delete file");
	const PositionFile *positions;
	const char *path;
	DeleteScan	scan;

	delete_scan_open(&scan, arena, &(TaskReaderOptions) {.store = check->store},
					 &(DeleteFile) {.path = file->path, .size = file->size},
					 position_file_mapping());
	positions = position_file_read(arena, &scan);
	for (uint32_t i = 0; (path = position_file_path(arena, positions, i)) != NULL; i++)
	{
		if (file->before != file->after || find_touched(check, path) != NULL)
			count_deletes(touch(check, path), file,
						  (double) bitmap_cardinality(position_file_find(positions, path)));
	}
	lake_arena_destroy(arena);
}

/* Handles a file that has been added or removed. */
static void
note_change(ClientCheck *check, const ListedFile *file)
{
	if (file->content == CONTENT_POSITION_DELETES)
	{
		lake_array_append(&check->partitions, file->partition);
		if (file->is_vector &&
			bytes_map_find(&check->vector_partitions, file->partition_key) == NULL)
			bytes_map_add(&check->vector_partitions, file->partition_key, check);
		if (file->data_path != NULL)
			count_deletes(touch(check, file->data_path), file, (double) file->rows);
		else
			read_positions(check, file);
	}
	else if (file->after > file->before)
		return;
	else if (has_operation(check, "append") &&
			 (file->content == CONTENT_DATA || file->sequence_number > check->oldest_data))
		reject_operation(check, "remove files");
	else if (file->content == CONTENT_DATA && !touch(check, file->data_path)->is_marked)
		reject(file, "is gone, but is not recorded as removed by the snapshot", HINT_WRITER);
}

/* Matches the listed files from *next on with the touched ones, and returns how many it finds. */
static size_t
match_files(ClientCheck *check, size_t *next)
{
	size_t		found = 0;

	for (; *next < check->files.count; ++*next)
	{
		const ListedFile *file = check->files.items[*next];
		TouchedFile *touched = find_touched(check, file->data_path);

		if (touched != NULL && file->content == CONTENT_DATA)
		{
			found += touched->data == NULL;
			if (touched->data == NULL || file->after > 0)
				touched->data = file;
		}
		else if (touched != NULL && file->before == file->after)
			count_deletes(touched, file, (double) file->rows);
		else if (file->content == CONTENT_POSITION_DELETES && file->data_path == NULL &&
				 file->before == file->after &&
				 bytes_map_find(&check->vector_partitions, file->partition_key) != NULL)
			read_positions(check, file);
	}
	return found;
}

/* Has the data file of a new delete file not been found yet? */
static bool
has_stray_deletes(const ClientCheck *check)
{
	for (size_t i = 0; i < check->touched.capacity; i++)
	{
		const TouchedFile *touched = check->touched.entries[i].value;

		if (touched != NULL && touched->added != NULL && touched->data == NULL)
			return true;
	}
	return false;
}

/* Finds the touched data files and their other deletes in the shared manifests. */
static void
read_shared(ClientCheck *check)
{
	const ManifestFile *shared = check->shared.items;
	size_t		count = check->shared.count;
	const bool *may_match = check->partitions.count == 0 ? lake_alloc(check->arena, count) :
		manifests_with_partitions(check->arena, check->table, shared, count,
							  check->partitions.items, check->partitions.count);
	size_t		next = 0;
	size_t		found = match_files(check, &next);

	for (size_t i = 0; i < count && check->touched.count > 0; i++)
	{
		if (shared[i].has_deletes ?
			has_operation(check, "replace") || (may_match[i] && check->table->format_version >= 3) :
			may_match[i] && found < check->touched.count)
			read_manifest(check, &shared[i], true, true);
		found += match_files(check, &next);
	}
	if (!has_stray_deletes(check))
		return;

	/* That is harmless only if no other partition has the file either. */
	for (size_t i = 0; i < count; i++)
	{
		if (!shared[i].has_deletes && !may_match[i])
			read_manifest(check, &shared[i], true, true);
	}
	(void) match_files(check, &next);
}

/* Checks the deletes of a data file that the snapshot has. */
static void
check_deletes(const ClientCheck *check, const TouchedFile *touched)
{
	const ListedFile *data = touched->data;

	if (touched->added != NULL)
		check_same_partition(touched->added, data);
	if (touched->vectors > 1)
		reject(data, "would have several deletion vectors", HINT_COMPACT);
	if (touched->vectors > 0 && touched->added != NULL && !touched->added->is_vector)
		reject(data, "has a deletion vector, which would hide the new position deletes",
			   HINT_COMPACT);
	if (touched->new_rows < touched->required_rows)
		reject(data, "would lose deletes, so that deleted rows would come back", HINT_COMPACT);
	if (has_operation(check, "replace") && data->before > 0 &&
		touched->new_rows > touched->old_rows)
		reject_operation(check, "delete rows");
}

/* A compaction drops the rows that were deleted from its input files, and no others. */
static void
check_row_count(const ClientCheck *check)
{
	double		dropped = 0;
	double		at_least = 0;
	double		at_most = 0;

	for (size_t i = 0; i < check->files.count; i++)
	{
		const ListedFile *file = check->files.items[i];
		const TouchedFile *touched = find_touched(check, file->data_path);
		double		rows = (double) file->rows;

		if (file->rows < 0)
			return;
		if (file->content != CONTENT_DATA)
		{
			if (file->before > 0 && file->data_path == NULL)
				at_most += file->content == CONTENT_EQUALITY_DELETES ? HUGE_VAL : rows;
			continue;
		}
		dropped += rows * (file->before - file->after);
		if (touched != NULL && file->before == 0)
			dropped += touched->new_rows;
		if (touched != NULL && file->after == 0)
		{
			at_least += fmax(touched->required_rows, touched->new_rows);
			at_most += touched->old_rows;
		}
	}
	if (dropped < at_least || dropped > at_most)
		reject_operation(check, "change the number of rows");
}

void
client_snapshot_check(LakeArena *arena, ObjectStore *store, const LakeTable *table,
					  const LakeSnapshot *snapshot, const LakeSnapshot *parent,
					  int64_t first_row_id)
{
	ClientCheck check = {
		.arena = lake_arena_create(arena, "checked snapshot"), .store = store, .table = table,
		.snapshot = snapshot, .parent = parent, .first_row_id = first_row_id,
		.oldest_data = INT64_MAX
	};

	lake_array_init(&check.shared, check.arena);
	lake_array_init(&check.files, check.arena);
	lake_array_init(&check.partitions, check.arena);
	bytes_map_init(&check.by_entry, check.arena);
	bytes_map_init(&check.touched, check.arena);
	bytes_map_init(&check.vector_partitions, check.arena);
	compare_manifests(&check);
	for (size_t i = 0; i < check.files.count; i++)
	{
		lake_check_interrupts();
		if (check.files.items[i]->before != check.files.items[i]->after)
			note_change(&check, check.files.items[i]);
	}
	read_shared(&check);
	for (size_t i = 0; i < check.touched.capacity; i++)
	{
		const TouchedFile *touched = check.touched.entries[i].value;

		if (touched != NULL && touched->data != NULL && touched->data->after > 0)
			check_deletes(&check, touched);
	}
	if (has_operation(&check, "replace"))
		check_row_count(&check);
	lake_arena_destroy(check.arena);
}
