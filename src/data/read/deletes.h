/*
 * Loading of position deletes, deletion vectors and equality deletes.
 *
 * For each data file, these modules provide a bitmap of deleted positions and
 * probes that test rows against equality delete keys.  KeySet, which holds
 * those keys, is also used as a general-purpose set of byte strings.
 *
 * Iceberg spec, "Delete Formats", "Scan Planning".
 */
#ifndef LAKE_DELETES_H
#define LAKE_DELETES_H

#include "base/roaring/bitmap.h"
#include "types/vector.h"
#include "io/store.h"
#include "table/task.h"
#include "data/read/task_reader.h"

/*
 * When the delete cache exceeds this many bytes, it is emptied before the
 * next task's deletes are loaded.  A single task may exceed the limit.
 */
#define DELETES_CACHE_BYTES		((uint64_t) 128 << 20)
/*
 * Position delete files with more rows than this are not cached; each task
 * reads only its own positions.  A cached position takes 2 bytes, or about 80
 * if it is alone in its bitmap block.
 */
#define DELETES_CACHED_ROWS		4000000
/*
 * Maximum number of 65536-row bitmap blocks that position_file_read_path may
 * build.  A block takes about 80 to 8,300 bytes.
 */
#define DELETES_MAX_BLOCKS		((size_t) 1 << 20)
/* Maximum size of a deletion vector blob; a larger one throws LIMIT. */
#define DELETES_MAX_VECTOR_BYTES ((int64_t) 512 << 20)
/* Limits on one key set and on key columns; exceeding them throws LIMIT. */
#define KEY_SET_MAX_KEYS		(UINT32_C(1) << 25)
#define KEY_SET_MAX_BYTES		((size_t) 512 << 20)
#define DELETES_MAX_KEY_FIELDS	1000

/*
 * Reads the deletion vector at deletes->content_offset of file into a bitmap
 * in arena, without consulting the Puffin footer.  Throws CORRUPT if the byte
 * range, length, magic number, checksum or cardinality is wrong, and LIMIT if
 * the blob is too large.
 *
 * Puffin spec, "deletion-vector-v1" blob type.
 */
extern LakeBitmap *deletes_read_vector(LakeArena *arena, LakeFile *file,
									   const DeleteFile *deletes);

/* ---- key_set.c ---- */

/* A set of byte strings, numbered from 0 in insertion order. */
typedef struct KeySet KeySet;

#define KEY_SET_NONE			UINT32_MAX

/* Creates an empty set that allocates all its memory in arena. */
extern KeySet *key_set_create(LakeArena *arena);

/*
 * Returns the number of key, adding a copy of it if it is new.  Throws LIMIT
 * beyond KEY_SET_MAX_KEYS or KEY_SET_MAX_BYTES.
 */
extern uint32_t key_set_add(KeySet *set, LakeBytes key);

/* Returns the number of key, or KEY_SET_NONE if it is absent. */
extern uint32_t key_set_find(const KeySet *set, LakeBytes key);

/* Returns the number of keys in the set. */
extern uint32_t key_set_count(const KeySet *set);

/* Returns the memory used by the set, in bytes. */
extern uint64_t key_set_size(const KeySet *set);

/* A batch of keys; key i is data[starts[i]..starts[i + 1]). */
typedef struct KeyRows
{
	uint32_t	count;
	const uint8_t *data;
	const uint32_t *starts;		/* count + 1 byte offsets */
} KeyRows;

/*
 * Adds each key as key_set_add does and stores its number in numbers, which
 * must have rows->count elements.
 */
extern void key_set_add_rows(KeySet *set, const KeyRows *rows,
							 uint32_t *numbers);

/*
 * Stores the number of each key, or KEY_SET_NONE, in numbers, which must have
 * rows->count elements.
 */
extern void key_set_find_rows(const KeySet *set, const KeyRows *rows,
							  uint32_t *numbers);

/* ---- delete_keys.c ---- */

/*
 * The keys of all equality delete files that have one set of field ids.
 *
 * Keys are passed as one primitive vector per key column ("part"), in the
 * layouts of batch.h, at most BATCH_MAX_ROWS rows at a time.  The type of a
 * part must not change between calls.
 */
typedef struct DeleteKeys DeleteKeys;

/* Creates an empty set of keys with part_count columns, in arena. */
extern DeleteKeys *delete_keys_create(LakeArena *arena, int part_count);

/*
 * Copies count keys into the set and records that they occur in the delete
 * file that the caller numbers "file".  Throws LIMIT if the keys are too many
 * or too long.
 */
extern void delete_keys_add(DeleteKeys *keys, uint32_t file,
							const LakeVector *parts, uint32_t count);

/* Returns the approximate memory used by the keys, in bytes. */
extern uint64_t delete_keys_size(const DeleteKeys *keys);

/* State for testing rows against the keys of a subset of the delete files. */
typedef struct KeyProbe KeyProbe;

/*
 * Creates a probe in arena for the files with applies[file] != 0.  applies
 * needs an element for every file in keys.  Both must outlive the probe.
 */
extern KeyProbe *key_probe_create(LakeArena *arena, DeleteKeys *keys,
								  const uint8_t *applies);

/*
 * Sets mask[i] to 1 for each of the count rows that is deleted, leaving other
 * elements unchanged.  Throws LIMIT if the rows' keys are too long.
 */
extern void key_probe_mark(KeyProbe *probe, const LakeVector *parts,
						   uint32_t count, uint8_t *mask);

/* ---- position_deletes.c ---- */

/* The contents of a position delete file: one bitmap per data file. */
typedef struct PositionFile PositionFile;
typedef struct DeleteScan DeleteScan;

/* Returns the static name mapping for position delete files without ids. */
extern const NameMapping *position_file_mapping(void);

/*
 * Reads a whole position delete file, opened by delete_scan_open, into arena.
 * Throws CORRUPT if any row has a NULL, a negative position or a path with a
 * zero byte.
 *
 * Iceberg spec, "Position Delete Files".
 */
extern PositionFile *position_file_read(LakeArena *arena, DeleteScan *scan);

/* Returns the approximate memory used by the loaded file, in bytes. */
extern uint64_t position_file_size(const PositionFile *file);

/*
 * Returns the deleted positions of a data file, or NULL if there are none.
 * data_path must come from location_comparable.  The bitmap belongs to file.
 */
extern LakeBitmap *position_file_find(const PositionFile *file,
									  const char *data_path);

/*
 * Reads only the positions of data_path (from location_comparable) into a
 * bitmap in arena, which may be empty.  Throws CORRUPT for an invalid row,
 * and LIMIT beyond DELETES_MAX_BLOCKS.
 */
extern LakeBitmap *position_file_read_path(LakeArena *arena, DeleteScan *scan,
										   const char *data_path);

/* ---- equality_deletes.c ---- */

/*
 * One column of an equality key.  "column" is the top-level field containing
 * the key, pruned so that each enclosing struct has a single child.
 */
typedef struct KeyPart
{
	int32_t		field_id;
	const LakeField *column;
	int			depth;			/* number of enclosing structs */
} KeyPart;

/* All loaded equality delete files that have one set of field ids. */
typedef struct KeyGroup
{
	int			part_count;
	KeyPart    *parts;			/* by ascending field id */
	DeleteKeys *keys;
	KeySet	   *files;			/* paths of the files loaded into keys */
} KeyGroup;

/*
 * Sets *ids to the delete file's equality field ids, sorted, deduplicated and
 * allocated in arena, and returns their number.  Throws CORRUPT if there are
 * none, and LIMIT beyond DELETES_MAX_KEY_FIELDS.
 */
extern int	key_group_ids(LakeArena *arena, const DeleteFile *deletes,
						  int32_t **ids);

/*
 * Creates an empty group in arena for ids from key_group_ids.  The schemas in
 * options must outlive it.  Throws CORRUPT if an id is not found in any
 * schema (lists and maps are not searched), and UNSUPPORTED if a key field is
 * not primitive.
 */
extern KeyGroup *key_group_create(LakeArena *arena,
								  const TaskReaderOptions *options,
								  const int32_t *ids, int count);

/* Returns true if the group's field ids are exactly these sorted ids. */
extern bool key_group_has_ids(const KeyGroup *group, const int32_t *ids,
							  int count);

/*
 * Reads an equality delete file that is not yet in the group, and returns its
 * file number.  arena is used only for temporary memory.  Throws MISSING if
 * the file is absent, CORRUPT if it lacks a key column, and LIMIT if the
 * group grows too large.
 *
 * Iceberg spec, "Equality Delete Files".
 */
extern uint32_t key_group_load(KeyGroup *group, LakeArena *arena,
							   const TaskReaderOptions *options,
							   const char *path);

/*
 * Extracts the key's vector from the vector of part->column.  The key is NULL
 * wherever an enclosing struct is NULL.  For a nested key, nulls must provide
 * column->count bytes.  *result points into column and nulls.
 */
extern void key_part_vector(const KeyPart *part, const LakeVector *column,
							uint8_t *nulls, LakeVector *result);

/* ---- deletes.c ---- */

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

#endif							/* LAKE_DELETES_H */
