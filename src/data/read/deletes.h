/*
 * Loading of position deletes, deletion vectors and equality deletes.
 *
 * For each data file, this module provides a bitmap of deleted positions and
 * probes that test rows against equality delete keys.
 *
 * Iceberg spec, "Delete Formats", "Scan Planning".
 */
#ifndef LAKE_DELETES_H
#define LAKE_DELETES_H

#include "base/roaring/bitmap.h"
#include "data/read/delete_keys.h"
#include "data/read/equality_deletes.h"
#include "data/read/read_options.h"
#include "io/store.h"
#include "table/task.h"

/*
 * When the delete cache exceeds this many bytes, it is emptied before the
 * next task's deletes are loaded, unless that task needs most of its contents.
 */
#define DELETES_CACHE_BYTES		((uint64_t) 128 << 20)

/*
 * Position delete files with more rows than this are not cached; each task
 * reads only its own positions.  A cached position takes 2 bytes, or about 80
 * if it is alone in its bitmap block.
 */
#define DELETES_CACHED_ROWS		4000000

/*
 * Reads the deletion vector at deletes->content_offset of file into a bitmap
 * in arena, without consulting the Puffin footer.  Throws CORRUPT if the byte
 * range, length, magic number, checksum or cardinality is wrong, and LIMIT if
 * the blob is too large.
 *
 * Puffin spec, "deletion-vector-v1" blob type.
 */
extern LakeBitmap *deletes_read_vector(LakeArena *arena, InputFile *file,
									   const DeleteFile *deletes);

/* The equality deletes of one key group that apply to a task. */
typedef struct TaskKeys
{
	int			part_count;
	const KeyPart *parts;
	KeyProbe   *probe;
} TaskKeys;

/* All deletes that apply to one data file. */
typedef struct TaskDeletes
{
	const LakeBitmap *positions;	/* NULL if there are none */
	int			key_count;
	TaskKeys   *keys;
} TaskDeletes;

/*
 * Fills *deletes for a task, reading any delete files that are not cached.
 * The result points into arena and into the cache, so it is valid only until
 * the next call.  Throws CORRUPT if the task has two deletion vectors; errors
 * from reading the files are propagated.
 */
extern void delete_cache_load(DeleteCache *cache, LakeArena *arena,
							  const ScanTask *task, TaskDeletes *deletes);

/*
 * Creates a cache in arena for readers of one table version. They may differ
 * in columns and predicate, but must use the cache one at a time. The options
 * struct is copied.
 */
extern DeleteCache *delete_cache_create(LakeArena *arena,
										const TaskReaderOptions *options);

/* Has a delete file been loaded, so that it need not be read again? */
extern bool delete_cache_has(const DeleteCache *cache, const DeleteFile *deletes);

#endif							/* LAKE_DELETES_H */
