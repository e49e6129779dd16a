/*
 * Reads the record keys and ordering values of Hudi's base files and log blocks.
 */
#ifndef LAKE_HUDI_KEYS_H
#define LAKE_HUDI_KEYS_H

#include "base/key_set.h"
#include "base/roaring/bitmap.h"
#include "compute/predicate.h"
#include "data/column/column_map.h"
#include "hudi/hudi_config.h"
#include "hudi/hudi_schema.h"

typedef enum HudiRecordKind
{
	HUDI_RECORD_ROW,
	HUDI_RECORD_DELETE,
	HUDI_RECORD_UNORDERED_DELETE	/* applies whatever the ordering values
									 * are */
} HudiRecordKind;

/* One version of a record. */
typedef struct HudiRecord
{
	HudiRecordKind kind;
	LakeBytes	key;
	LakeBytes	ordering;		/* the greater value has the greater bytes */
	int64_t		row;			/* position in its file or block; -1 if none */
	bool		is_partial;		/* does it lack the unchanged columns? */
} HudiRecord;

/* Receives a record, whose bytes are valid only during the call. */
typedef void (*HudiRecordVisitor) (void *arg, const HudiRecord *record);

/* The columns that merging needs. */
typedef struct HudiKeyColumns
{
	int			count;
	LakeField  *fields;			/* the key comes first */
	const NameMapping *mapping; /* open files with this */
	bool		has_millis;		/* is an ordering column in milliseconds? */
} HudiKeyColumns;

/* Returns the columns in arena.  Throws UNSUPPORTED for keys or types that we cannot compare. */
extern const HudiKeyColumns *hudi_key_columns(LakeArena *arena, const HudiConfig *config,
											  const HudiSchema *schema);

/* Up to this many keys, a search by hudi_keys_filter() is faster than reading all keys. */
#define HUDI_MAX_FILTER_KEYS 1024

/* Returns a normalized predicate, in arena, that a string field has one of the keys. */
extern const Predicate *hudi_keys_filter(LakeArena *arena, const LakeField *field,
										 const KeySet *keys);

/*
 * Visits the wanted rows of a base file or data block, or all if that is NULL.  Throws CORRUPT for
 * a missing key, and UNSUPPORTED for partial updates that lack an ordering column.
 */
extern void hudi_keys_read_rows(LakeArena *arena, const HudiKeyColumns *columns, FileSchema *file,
								bool is_partial, const LakeBitmap *wanted,
								HudiRecordVisitor visit, void *arg);

/* Visits the content of a delete block.  Throws CORRUPT or UNSUPPORTED. */
extern void hudi_keys_read_deletes(LakeArena *arena, const HudiKeyColumns *columns,
								   LakeBytes content,
								   HudiRecordVisitor visit, void *arg);

#endif							/* LAKE_HUDI_KEYS_H */
