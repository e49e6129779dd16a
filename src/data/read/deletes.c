/*
 * Loading and caching of the deletes that apply to a scan task.
 *
 * Position and equality delete files are cached, since many tasks can share
 * them.  A deletion vector is read for its task alone and supersedes all
 * position delete files of that data file.  Scan planning has already chosen
 * the applicable files by sequence number and partition.
 *
 * Iceberg spec, "Delete Formats", "Deletion Vectors", "Scan Planning".
 */
#include <string.h>

#include "base/bits.h"
#include "base/hash.h"
#include "base/key_set.h"
#include "base/roaring/bitmap_build.h"
#include "base/roaring/bitmap_parse.h"
#include "base/text.h"
#include "data/read/delete_scan.h"
#include "data/read/deletes.h"
#include "data/read/position_deletes.h"
#include "io/file.h"
#include "io/location.h"
#include "parquet/read/footer.h"
#include "runtime/array.h"

/* A blob is a 4-byte length, a 4-byte magic, the bitmap and a 4-byte CRC. */
#define VECTOR_MAGIC			UINT32_C(0xd1d33964)	/* big-endian */
#define VECTOR_OVERHEAD			12

struct DeleteCache
{
	LakeArena  *parent;
	TaskReaderOptions options;
	LakeArena  *arena;			/* holds everything below */
	uint64_t	position_bytes;
	double		file_bytes;		/* total size of the cached files */
	KeySet	   *files;			/* paths of position delete files */
	uint32_t	file_capacity;
	PositionFile **position_files;
	LAKE_ARRAY(KeyGroup *) groups;
};

/* ---- deletion vectors ---- */

/* The caller has checked that the blob has at least VECTOR_OVERHEAD bytes. */
static LakeBitmap *
parse_vector(LakeArena *arena, const uint8_t *blob, const DeleteFile *deletes)
{
	LakeBytes	bytes;
	LakeBitmap *bitmap;
	uint64_t	cardinality;

	bytes.data = blob + 8;
	bytes.len = (size_t) deletes->content_size - VECTOR_OVERHEAD;
	if (bits_load_u32be(blob) != bytes.len + 4)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "deletion vector has length %u, expected %zu",
				   bits_load_u32be(blob), bytes.len + 4);
	if (bits_load_u32be(blob + 4) != VECTOR_MAGIC)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "deletion vector has an invalid magic number");
	if (hash_crc32(0, blob + 4, bytes.len + 4) !=
		bits_load_u32be(bytes.data + bytes.len))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "deletion vector has an incorrect checksum");
	bitmap = bitmap_parse64(arena, bytes);
	cardinality = bitmap_cardinality(bitmap);
	if (deletes->record_count < 0 ||
		cardinality != (uint64_t) deletes->record_count)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "deletion vector has %llu positions, expected %lld",
				   (unsigned long long) cardinality,
				   (long long) deletes->record_count);
	return bitmap;
}

LakeBitmap *
deletes_read_vector(LakeArena *arena, InputFile *file,
					const DeleteFile *deletes)
{
	int64_t		size = deletes->content_size;
	uint8_t    *blob;

	if (size < VECTOR_OVERHEAD || deletes->content_offset < 0 ||
		(uint64_t) size > file->size ||
		(uint64_t) deletes->content_offset > file->size - (uint64_t) size)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "deletion vector at offset %lld with length %lld does not fit in its file of %llu bytes",
				   (long long) deletes->content_offset, (long long) size,
				   (unsigned long long) file->size);
	if (size > DELETES_MAX_VECTOR_BYTES)
		lake_throw(LAKE_ERROR_LIMIT,
				   "deletion vector size %lld exceeds the limit of %lld bytes",
				   (long long) size, (long long) DELETES_MAX_VECTOR_BYTES);
	blob = lake_alloc_raw(arena, (size_t) size);
	lake_file_read(file, (uint64_t) deletes->content_offset, (size_t) size,
				   blob);
	return parse_vector(arena, blob, deletes);
}

/* ---- the cache ---- */

static void
cache_reset(DeleteCache *cache)
{
	if (cache->arena != NULL)
		lake_arena_destroy(cache->arena);
	cache->arena = lake_arena_create(cache->parent, "delete files");
	cache->position_bytes = 0;
	cache->file_bytes = 0;
	cache->files = key_set_create(cache->arena);
	cache->file_capacity = 0;
	cache->position_files = NULL;
	lake_array_init(&cache->groups, cache->arena);
}

DeleteCache *
delete_cache_create(LakeArena *arena, const TaskReaderOptions *options)
{
	DeleteCache *cache = lake_alloc(arena, sizeof(DeleteCache));

	cache->parent = arena;
	cache->options = *options;
	/* The cache can outlive a reader, so drop the per-reader options. */
	cache->options.column_count = 0;
	cache->options.columns = NULL;
	cache->options.predicate = NULL;
	cache_reset(cache);
	return cache;
}

bool
delete_cache_has(const DeleteCache *cache, const DeleteFile *deletes)
{
	LakeBytes	key = text_as_bytes(deletes->path);

	for (size_t i = 0; i < cache->groups.count; i++)
		if (key_set_find(cache->groups.items[i]->files, key) != KEY_SET_NONE)
			return true;
	return key_set_find(cache->files, key) != KEY_SET_NONE;
}

static uint64_t
cache_size(const DeleteCache *cache)
{
	uint64_t	size = cache->position_bytes;

	for (size_t i = 0; i < cache->groups.count; i++)
		size += delete_keys_size(cache->groups.items[i]->keys);
	return size;
}

/*
 * Should a cache that exceeds its limit be emptied for this task?  Not if it would
 * have to read most of the contents again, which for a large set of equality deletes
 * would happen for each data file.  Nor if it will add nothing.
 */
static bool
is_worth_emptying(const DeleteCache *cache, const ScanTask *task)
{
	double		reused_bytes = 0;
	bool		will_grow = false;

	for (int i = 0; i < task->delete_count; i++)
	{
		if (delete_cache_has(cache, task->deletes[i]))
			reused_bytes += (double) task->deletes[i]->size;
		else if (task->deletes[i]->kind != DELETE_VECTOR)
			will_grow = true;
	}
	return will_grow && 2 * reused_bytes <= cache->file_bytes;
}

static void
remember_position_file(DeleteCache *cache, const char *path,
					   PositionFile *file)
{
	LakeBytes	key = text_as_bytes(path);
	uint32_t	number = key_set_count(cache->files);

	if (number == cache->file_capacity)
	{
		uint32_t	capacity = number == 0 ? 16 : number * 2;

		cache->position_files = lake_realloc(cache->arena,
											 cache->position_files,
											 number * sizeof(PositionFile *),
											 capacity *
											 sizeof(PositionFile *));
		cache->file_capacity = capacity;
	}
	cache->position_files[number] = file;
	cache->position_bytes += position_file_size(file);
	key_set_add(cache->files, key);
}

/*
 * Reads a position delete file and returns the positions for data_path (NULL
 * or empty if there are none).  The bitmap belongs to the cache, unless the
 * file is too large to cache, in which case it is allocated in arena.
 */
static LakeBitmap *
load_positions(DeleteCache *cache, LakeArena *arena, const DeleteFile *deletes,
			   const char *data_path)
{
	LakeArena  *temporary = lake_arena_create(arena, "position delete file");
	LakeBitmap *bitmap;
	DeleteScan	scan;

	delete_scan_open(&scan, temporary, &cache->options, deletes,
					 position_file_mapping());
	if ((scan.schema->parquet == NULL ? deletes->record_count :
		 parquet_file_rows(scan.schema->parquet)) > DELETES_CACHED_ROWS)
		bitmap = position_file_read_path(arena, &scan, data_path);
	else
	{
		PositionFile *file = position_file_read(cache->arena, &scan);

		remember_position_file(cache, deletes->path, file);
		cache->file_bytes += (double) deletes->size;
		bitmap = position_file_find(file, data_path);
	}
	lake_arena_destroy(temporary);
	return bitmap;
}

/* Gets a data file's positions from the cache, reading the file on a miss. */
static LakeBitmap *
find_positions(DeleteCache *cache, LakeArena *arena, const DeleteFile *deletes,
			   const char *data_path)
{
	LakeBytes	key = text_as_bytes(deletes->path);
	uint32_t	number = key_set_find(cache->files, key);

	if (number == KEY_SET_NONE)
		return load_positions(cache, arena, deletes, data_path);
	return position_file_find(cache->position_files[number], data_path);
}

/* ---- tasks ---- */

static const DeleteFile *
find_vector(const ScanTask *task)
{
	const DeleteFile *found = NULL;

	for (int i = 0; i < task->delete_count; i++)
	{
		if (task->deletes[i]->kind != DELETE_VECTOR)
			continue;
		if (found != NULL)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "data file \"%s\" has more than one deletion vector",
					   task->path);
		found = task->deletes[i];
	}
	return found;
}

static const LakeBitmap *
load_vector(DeleteCache *cache, LakeArena *arena, const DeleteFile *deletes)
{
	LakeErrorContext error_context;
	InputFile  *file;
	LakeBitmap *bitmap;

	if (deletes->inline_blob != NULL)
		return parse_vector(arena, deletes->inline_blob, deletes);
	lake_context_push(&error_context, "reading deletion vector", deletes->path);
	file = lake_file_open_sized(cache->options.store, arena, deletes->path,
								deletes->size, FILE_METADATA, "deletion vector file");
	bitmap = deletes_read_vector(arena, file, deletes);
	lake_context_pop(&error_context);
	return bitmap;
}

/* Returns the union of the task's position deletes; may be NULL if none. */
static const LakeBitmap *
load_all_positions(DeleteCache *cache, LakeArena *arena, const ScanTask *task)
{
	const char *data_path = location_comparable(arena, task->path);
	LakeBitmap *result = NULL;
	bool		is_own = false;

	for (int i = 0; i < task->delete_count; i++)
	{
		LakeErrorContext error_context;
		LakeBitmap *bitmap;

		if (task->deletes[i]->kind != DELETE_POSITION)
			continue;
		lake_context_push(&error_context, "reading delete file", task->deletes[i]->path);
		bitmap = find_positions(cache, arena, task->deletes[i], data_path);
		lake_context_pop(&error_context);
		if (bitmap == NULL)
			continue;
		if (result == NULL)
		{
			result = bitmap;
			continue;
		}
		/* Copy before merging, because cached bitmaps are shared. */
		if (!is_own)
		{
			LakeBitmap *own = bitmap_create(arena);

			bitmap_union(own, result);
			result = own;
			is_own = true;
		}
		bitmap_union(result, bitmap);
	}
	return result;
}

/* Returns the group for a delete file's field ids, creating it if needed. */
static KeyGroup *
find_or_add_group(DeleteCache *cache, LakeArena *arena,
				  const DeleteFile *deletes)
{
	int32_t    *ids;
	int			count = key_group_ids(arena, deletes, &ids);
	KeyGroup   *group;

	for (size_t i = 0; i < cache->groups.count; i++)
		if (key_group_has_ids(cache->groups.items[i], ids, count))
			return cache->groups.items[i];
	group = key_group_create(cache->arena, &cache->options, ids, count);
	lake_array_append(&cache->groups, group);
	return group;
}

static bool
has_same_ids(const DeleteFile *a, const DeleteFile *b)
{
	return a->equality_count == b->equality_count &&
		memcmp(a->equality_ids, b->equality_ids, (size_t) a->equality_count * sizeof(int32_t)) == 0;
}

/*
 * Returns a delete file's number in its group, reading the file if needed.  Tasks mostly list
 * their files in the same order, so comparing the path with a guess usually saves hashing it.
 */
static uint32_t
find_or_load_keys(DeleteCache *cache, LakeArena *arena, KeyGroup *group,
				  const DeleteFile *deletes, uint32_t guess)
{
	LakeBytes	key = text_as_bytes(deletes->path);
	uint32_t	number;
	LakeErrorContext error_context;

	if (guess < key_set_count(group->files) &&
		value_compare_bytes(key_set_get(group->files, guess), key) == 0)
		return guess;
	number = key_set_find(group->files, key);
	if (number != KEY_SET_NONE)
		return number;
	lake_context_push(&error_context, "reading delete file", deletes->path);
	number = key_group_load(group, arena, &cache->options, deletes);
	cache->file_bytes += (double) deletes->size;
	lake_context_pop(&error_context);
	return number;
}

/* Loads the task's equality deletes and creates one probe per group used. */
static void
load_all_keys(DeleteCache *cache, LakeArena *arena, const ScanTask *task,
			  TaskDeletes *deletes)
{
	size_t		count = (size_t) task->delete_count;
	KeyGroup  **groups = lake_alloc_array(arena, count, sizeof(KeyGroup *));
	uint32_t   *numbers = lake_alloc_array(arena, count, sizeof(uint32_t));

	for (size_t i = 0; i < count; i++)
	{
		const DeleteFile *file = task->deletes[i];

		if (file->kind != DELETE_EQUALITY)
			continue;
		if (i > 0 && groups[i - 1] != NULL && has_same_ids(task->deletes[i - 1], file))
			groups[i] = groups[i - 1];
		else
			groups[i] = find_or_add_group(cache, arena, file);
		numbers[i] = find_or_load_keys(cache, arena, groups[i], file,
									   i > 0 ? numbers[i - 1] + 1 : 0);
	}
	deletes->keys = lake_alloc_array(arena, cache->groups.count,
									 sizeof(TaskKeys));
	for (size_t g = 0; g < cache->groups.count; g++)
	{
		KeyGroup   *group = cache->groups.items[g];
		uint8_t    *applies = NULL;
		TaskKeys   *keys = &deletes->keys[deletes->key_count];

		for (size_t i = 0; i < count; i++)
		{
			if (groups[i] != group)
				continue;
			if (applies == NULL)
				applies = lake_alloc(arena, key_set_count(group->files));
			applies[numbers[i]] = 1;
		}
		if (applies == NULL)
			continue;
		keys->part_count = group->part_count;
		keys->parts = group->parts;
		keys->probe = key_probe_create(arena, group->keys, applies);
		deletes->key_count++;
	}
}

void
delete_cache_load(DeleteCache *cache, LakeArena *arena, const ScanTask *task,
				  TaskDeletes *deletes)
{
	const DeleteFile *vector = find_vector(task);

	memset(deletes, 0, sizeof *deletes);
	if (task->delete_count == 0)
		return;
	if (cache_size(cache) > DELETES_CACHE_BYTES && is_worth_emptying(cache, task))
		cache_reset(cache);
	deletes->positions = vector != NULL ? load_vector(cache, arena, vector) :
		load_all_positions(cache, arena, task);
	load_all_keys(cache, arena, task, deletes);
}
