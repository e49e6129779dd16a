/*
 * Files that only expired snapshots need.
 *
 * What goes is found by what stays, never by what a snapshot says that it has
 * deleted: files may be shared in ways that no history tells.  First the lists
 * of the snapshots that stay name their manifests; then the other manifests of
 * those that go name their files; then the former are read, and whatever is
 * live there stays.  Memory grows with the files that may go, and with the
 * manifests, not with the table.
 *
 * Files are told apart by their paths: a Puffin file stays as long as one of
 * its vectors is in use.
 *
 * Reference, 10.1.
 */
#include <string.h>

#include "avro/avro.h"
#include "avro/avro_reader.h"
#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/bytes_pool.h"
#include "iceberg/maintenance/expired_files.h"
#include "iceberg/manifest/avro_field.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_directories.h"
#include "iceberg/metadata/table_history.h"
#include "io/location.h"
#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

#include <stdlib.h>

typedef struct Candidate
{
	ExpiredFile file;			/* first: the two are cast to each other */
	bool		is_needed;		/* or not known to be garbage yet */
} Candidate;

struct ExpiredFiles
{
	UnreachableFiles unreachable;	/* must be first */
	LakeArena  *arena;
	LakeArena  *scratch;		/* of the file that is read */
	ObjectStore *store;
	const LakeTable *table;		/* before the snapshots go */
	const SnapshotIndex *snapshots;
	bool	   *is_expired;		/* by their place in the index */
	const TableDirectories *directories;

	/* where expired_files_read() is */
	size_t		next_snapshot;
	size_t		next_manifest;
	LakeBuffer	manifests;		/* new ones of the last snapshot: Candidate * */

	/* lists and manifests that stay; keys are comparable paths */
	BytesMap	needed;
	LakeBuffer	unread;			/* manifests among them: const char * */

	/* what may go; keys are comparable paths, values Candidate */
	BytesMap	files;
	LakeBuffer	order;			/* of Candidate * */
	size_t		counts[EXPIRED_KINDS];
	BytesPool	pool;			/* of paths */
	LakeBuffer	text;			/* the path that is looked at */
};

/* what tells a path from others; it is made in arena, or part of path */
static LakeBytes
make_key(LakeArena *arena, const char *path)
{
	const char *comparable = location_comparable(arena, path);
	LakeBytes	key = {(const uint8_t *) comparable, strlen(comparable)};

	return key;
}

/* a copy for good, and its key */
static const char *
keep_path(ExpiredFiles *garbage, const char *path, LakeBytes *key)
{
	LakeBytes	bytes = {(const uint8_t *) path, strlen(path)};

	path = (const char *) bytes_pool_copy(&garbage->pool, bytes).data;
	*key = make_key(garbage->arena, path);
	return path;
}

/* with an end behind it, until the next call */
static const char *
borrow_path(ExpiredFiles *garbage, LakeBytes path)
{
	garbage->text.len = 0;
	buffer_append(&garbage->text, path.data, path.len);
	buffer_append_byte(&garbage->text, '\0');
	return (const char *) garbage->text.data;
}

/* ---- what may go ---- */

/* NULL if it is known already; else it stays until count_file() */
static Candidate *
add_candidate(ExpiredFiles *garbage, ExpiredFileKind kind, const char *path)
{
	LakeBytes	key = make_key(garbage->scratch, path);
	Candidate  *candidate;

	if (bytes_map_find(&garbage->files, key) != NULL ||
		bytes_map_find(&garbage->needed, key) != NULL)
		return NULL;
	candidate = lake_alloc(garbage->arena, sizeof *candidate);
	candidate->file.kind =
		directories_contain(garbage->scratch, garbage->store,
							garbage->directories, path) ? kind :
		EXPIRED_FOREIGN;
	candidate->file.path = keep_path(garbage, path, &key);
	candidate->is_needed = true;
	bytes_map_add(&garbage->files, key, candidate);
	buffer_append(&garbage->order, &candidate, sizeof candidate);
	return candidate;
}

static void
count_file(ExpiredFiles *garbage, Candidate *candidate)
{
	candidate->is_needed = false;
	garbage->counts[candidate->file.kind]++;
}

static void
add_file(ExpiredFiles *garbage, ExpiredFileKind kind, const char *path)
{
	Candidate  *candidate = add_candidate(garbage, kind, path);

	if (candidate != NULL)
		count_file(garbage, candidate);
}

/* ---- what stays ---- */

static void
keep_file(ExpiredFiles *garbage, const char *path)
{
	Candidate  *candidate =
		bytes_map_find(&garbage->files, make_key(garbage->scratch, path));

	if (candidate == NULL || candidate->is_needed)
		return;
	candidate->is_needed = true;
	garbage->counts[candidate->file.kind]--;
}

static bool
is_known(ExpiredFiles *garbage, const char *path)
{
	return bytes_map_find(&garbage->needed,
						  make_key(garbage->scratch, path)) != NULL;
}

/* what the metadata or a list names; returns the path for good */
static const char *
need(ExpiredFiles *garbage, const char *path)
{
	LakeBytes	key;

	keep_file(garbage, path);
	path = keep_path(garbage, path, &key);
	bytes_map_add(&garbage->needed, key, (void *) path);
	return path;
}

static void
need_manifest(ExpiredFiles *garbage, const char *path)
{
	if (is_known(garbage, path))
		return;
	path = need(garbage, path);
	buffer_append(&garbage->unread, &path, sizeof path);
}

/* ---- lists ---- */

typedef void (*ManifestVisit) (ExpiredFiles *garbage, const char *path);

/* v1 snapshots without a list have their manifests in the metadata */
static void
visit_inline_manifests(ExpiredFiles *garbage, const LakeTable *table, int64_t id,
					   ManifestVisit visit)
{
	const IcebergSnapshot *snapshot = (const IcebergSnapshot *)
	iceberg_find_snapshot(garbage->scratch, table, id);

	for (int i = 0; i < snapshot->manifest_count; i++)
		visit(garbage, snapshot->manifests[i]);
}

/* the manifests of a snapshot; false if may_lack, and there is no list any more */
static bool
visit_manifests(ExpiredFiles *garbage, const LakeTable *table,
				const SnapshotInfo *snapshot, bool may_lack,
				ManifestVisit visit)
{
	static const int32_t path_id = 500;
	const char *list = snapshot->manifest_list;
	const AvroSlot *slots;
	AvroReader *avro;
	LakeErrorContext frame;
	int			slot;

	lake_arena_reset(garbage->scratch);
	if (list == NULL)
	{
		visit_inline_manifests(garbage, table, snapshot->id, visit);
		return false;
	}
	lake_context_push(&frame, "reading manifest list", list);
	avro = may_lack ?
		avro_field_find(garbage->scratch, garbage->store, list,
						AVRO_MANIFEST_LIST) :
		avro_field_open(garbage->scratch, garbage->store, list,
						LAKE_SIZE_UNKNOWN, AVRO_MANIFEST_LIST);
	if (avro != NULL)
	{
		slot = avro_reader_project(avro, &path_id, 1);
		while ((slots = avro_reader_next(avro)) != NULL)
			visit(garbage,
				  borrow_path(garbage,
							  avro_field_location(&slots[slot],
												  "manifest_path")));
	}
	lake_context_pop(&frame);
	return avro != NULL;
}

/* snapshots that stay (is_expired NULL: all), but for those whose lists are known */
static void
need_snapshots(ExpiredFiles *garbage, const LakeTable *table,
			   const SnapshotIndex *index, const bool *is_expired)
{
	for (size_t i = 0; i < index->count; i++)
	{
		const SnapshotInfo *snapshot = &index->snapshots[i];

		lake_check_interrupts();
		if ((is_expired != NULL && is_expired[i]) ||
			(snapshot->manifest_list != NULL &&
			 is_known(garbage, snapshot->manifest_list)))
			continue;
		/* a list is known when all of it is */
		if (visit_manifests(garbage, table, snapshot, false, need_manifest))
			(void) need(garbage, snapshot->manifest_list);
	}
}

/* ---- manifests ---- */

/*
 * The paths of live files, to add them or to keep them; false if they should be
 * added and the manifest is gone.
 */
static bool
read_manifest(ExpiredFiles *garbage, const char *path, bool adds)
{
	static const ExpiredFileKind kinds[] = {
		[CONTENT_DATA] = EXPIRED_DATA,
		[CONTENT_POSITION_DELETES] = EXPIRED_POSITION_DELETES,
		[CONTENT_EQUALITY_DELETES] = EXPIRED_EQUALITY_DELETES
	};
	AvroReader *avro;
	LakeErrorContext frame;
	EntryIterator *entries;
	const IcebergEntry *entry;

	lake_arena_reset(garbage->scratch);
	lake_context_push(&frame, "reading manifest", path);
	avro = adds ?
		avro_field_find(garbage->scratch, garbage->store, path, AVRO_MANIFEST) :
		avro_field_open(garbage->scratch, garbage->store, path,
						LAKE_SIZE_UNKNOWN, AVRO_MANIFEST);
	if (avro == NULL)
	{
		lake_context_pop(&frame);
		return false;
	}
	entries = entry_iterator_create(garbage->scratch, avro, NULL, 0);
	while ((entry = entry_iterator_next(entries)) != NULL)
	{
		const char *location = borrow_path(garbage, entry->path);

		if (adds)
			add_file(garbage, kinds[entry->content], location);
		else
			keep_file(garbage, location);
	}
	lake_context_pop(&frame);
	return true;
}

/* ---- the whole ---- */

static void
add_statistics(ExpiredFiles *garbage)
{
	size_t		count;
	const IcebergStatisticsFile *files =
		iceberg_statistics_files(garbage->arena, garbage->table, &count);
	const SnapshotIndex *index = garbage->snapshots;

	for (int is_expired = 0; is_expired <= 1; is_expired++)
	{
		for (size_t i = 0; i < count; i++)
		{
			const SnapshotInfo *snapshot =
				snapshot_index_find(index, files[i].snapshot_id);

			if ((snapshot != NULL &&
				 garbage->is_expired[snapshot - index->snapshots]) !=
				is_expired)
				continue;
			if (is_expired)
				add_file(garbage, EXPIRED_STATISTICS, files[i].path);
			else
				(void) need(garbage, files[i].path);
		}
	}
}

ExpiredFiles *
expired_files_create(LakeArena *arena, ObjectStore *store, const LakeTable *table,
					 const int64_t *expired, int count)
{
	ExpiredFiles *garbage = lake_alloc(arena, sizeof *garbage);

	garbage->arena = arena;
	garbage->scratch = lake_arena_create(arena, "garbage of a file");
	garbage->store = store;
	garbage->table = table;
	bytes_map_init(&garbage->needed, arena);
	bytes_map_init(&garbage->files, arena);
	bytes_pool_init(&garbage->pool, arena);
	buffer_init(&garbage->manifests, arena);
	buffer_init(&garbage->unread, arena);
	buffer_init(&garbage->order, arena);
	buffer_init(&garbage->text, arena);
	garbage->directories = iceberg_directories(arena, table);
	garbage->snapshots = iceberg_index_snapshots(arena, table);
	garbage->is_expired = lake_alloc_array(arena,
										   garbage->snapshots->count + 1,
										   sizeof(bool));
	for (int i = 0; i < count; i++)
	{
		const SnapshotInfo *snapshot =
			snapshot_index_find(garbage->snapshots, expired[i]);

		if (snapshot != NULL)
			garbage->is_expired[snapshot - garbage->snapshots->snapshots] =
				true;
	}
	need_snapshots(garbage, table, garbage->snapshots, garbage->is_expired);
	add_statistics(garbage);
	return garbage;
}

/* of a snapshot that goes: each has one turn to be read */
static void
note_manifest(ExpiredFiles *garbage, const char *path)
{
	Candidate  *manifest = add_candidate(garbage, EXPIRED_MANIFEST, path);

	if (manifest != NULL)
		buffer_append(&garbage->manifests, &manifest, sizeof manifest);
}

/* false after the last of those that go */
static bool
read_next_list(ExpiredFiles *garbage)
{
	while (garbage->next_snapshot < garbage->snapshots->count)
	{
		size_t		i = garbage->next_snapshot++;
		const SnapshotInfo *snapshot = &garbage->snapshots->snapshots[i];

		if (!garbage->is_expired[i])
			continue;
		garbage->next_manifest = 0;
		garbage->manifests.len = 0;
		if (visit_manifests(garbage, garbage->table, snapshot, true,
							note_manifest))
			add_file(garbage, EXPIRED_MANIFEST_LIST, snapshot->manifest_list);
		return true;
	}
	return false;
}

bool
expired_files_read(ExpiredFiles *garbage)
{
	Candidate  *const *manifests =
	(Candidate *const *) (const void *) garbage->manifests.data;
	Candidate  *manifest;

	lake_check_interrupts();
	if (garbage->next_manifest == garbage->manifests.len / sizeof *manifests)
		return read_next_list(garbage);
	manifest = manifests[garbage->next_manifest++];
	if (read_manifest(garbage, manifest->file.path, true))
		count_file(garbage, manifest);
	return true;
}

static bool
has_content_files(const ExpiredFiles *garbage)
{
	return garbage->counts[EXPIRED_DATA] > 0 ||
		garbage->counts[EXPIRED_POSITION_DELETES] > 0 ||
		garbage->counts[EXPIRED_EQUALITY_DELETES] > 0 ||
		garbage->counts[EXPIRED_FOREIGN] > 0;
}

static void
need_newer(ExpiredFiles *garbage, const LakeTable *newer)
{
	size_t		count;
	const IcebergStatisticsFile *files =
		iceberg_statistics_files(garbage->arena, newer, &count);

	need_snapshots(garbage, newer,
				   iceberg_index_snapshots(garbage->arena, newer), NULL);
	for (size_t i = 0; i < count; i++)
		keep_file(garbage, files[i].path);
}

void
expired_files_recheck(ExpiredFiles *garbage, const LakeTable *newer)
{
	if (newer != NULL)
		need_newer(garbage, newer);
	while (garbage->unread.len > 0 && has_content_files(garbage))
	{
		size_t		last = garbage->unread.len - sizeof(char *);
		const char *manifest;

		lake_check_interrupts();
		memcpy(&manifest, garbage->unread.data + last, sizeof manifest);
		(void) read_manifest(garbage, manifest, false);
		garbage->unread.len = last;
	}
}

size_t
expired_files_count(const ExpiredFiles *garbage, ExpiredFileKind kind)
{
	return garbage->counts[kind];
}

const ExpiredFile *
expired_files_next(const ExpiredFiles *garbage, size_t *position)
{
	Candidate  *const *candidates =
	(Candidate *const *) (const void *) garbage->order.data;

	while (*position < garbage->order.len / sizeof *candidates)
	{
		const Candidate *candidate = candidates[(*position)++];

		if (!candidate->is_needed &&
			candidate->file.kind != EXPIRED_FOREIGN)
			return &candidate->file;
	}
	return NULL;
}

/* ---- the UnreachableFiles interface ---- */

static const TableFileKind expired_files_kinds[] = {
	[EXPIRED_DATA] = TABLE_FILE_DATA,
	[EXPIRED_POSITION_DELETES] = TABLE_FILE_DELETES,
	[EXPIRED_EQUALITY_DELETES] = TABLE_FILE_DELETES,
	[EXPIRED_MANIFEST] = TABLE_FILE_MANIFEST,
	[EXPIRED_MANIFEST_LIST] = TABLE_FILE_MANIFEST_LIST,
	[EXPIRED_STATISTICS] = TABLE_FILE_STATISTICS
};

static size_t
count_expired_files(const ExpiredFiles *garbage)
{
	size_t		count = 0;

	for (int kind = 0; kind < EXPIRED_FOREIGN; kind++)
		count += expired_files_count(garbage, kind);
	return count;
}

static void
visit_unreachable(const UnreachableFiles *unreachable, FileVisitor visitor,
				  void *arg)
{
	const ExpiredFiles *files = (const ExpiredFiles *) unreachable;
	size_t		position = 0;
	const ExpiredFile *file;

	while ((file = expired_files_next(files, &position)) != NULL)
		visitor(arg, expired_files_kinds[file->kind], file->path);
}

static bool
recheck_unreachable(UnreachableFiles *unreachable, const LakeTable *newer)
{
	ExpiredFiles *files = (ExpiredFiles *) unreachable;
	size_t		before = count_expired_files(files);

	expired_files_recheck(files, newer);
	return count_expired_files(files) < before;
}

UnreachableFiles *
expired_files_unreachable(ExpiredFiles *files)
{
	files->unreachable.visit = visit_unreachable;
	files->unreachable.recheck = recheck_unreachable;
	return &files->unreachable;
}
