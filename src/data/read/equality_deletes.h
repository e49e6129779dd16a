/*
 * Resolution of equality delete key columns, and loading of their values.
 */
#ifndef LAKE_EQUALITY_DELETES_H
#define LAKE_EQUALITY_DELETES_H

#include "base/key_set.h"
#include "data/read/delete_keys.h"
#include "data/read/read_options.h"
#include "table/task.h"
#include "types/type.h"
#include "types/vector.h"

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
 * none, and LIMIT beyond LAKE_MAX_KEY_FIELDS.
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
							   const DeleteFile *file);

/*
 * Extracts the key's vector from the vector of part->column.  The key is NULL
 * wherever an enclosing struct is NULL.  For a nested key, nulls must provide
 * column->count bytes.  *result points into column and nulls.
 */
extern void key_part_vector(const KeyPart *part, const LakeVector *column,
							uint8_t *nulls, LakeVector *result);

#endif							/* LAKE_EQUALITY_DELETES_H */
