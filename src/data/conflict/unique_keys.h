/*
 * Lists of primary key values, and reading such values from rows.
 *
 * A key is an array with one LakeValue for each of its fields, none of which is NULL.
 */
#ifndef LAKE_UNIQUE_KEYS_H
#define LAKE_UNIQUE_KEYS_H

#include "base/bytes.h"
#include "base/key_set.h"
#include "data/read/task_reader.h"
#include "runtime/array.h"

/* The top-level primitive fields that make up a key */
typedef struct KeyFields
{
	int			count;
	const LakeField *const *fields;
} KeyFields;

/*
 * Returns bytes that compare as the key does, and that do not change if an int is promoted
 * to a long.  They replace the contents of buffer.
 */
extern LakeBytes key_encode(KeyFields key, const LakeValue *values, LakeBuffer *buffer);

/* Stores the key of a row in values, borrowing its bytes.  Returns false if it has a NULL. */
extern bool key_from_vectors(KeyFields key, const LakeVector *const *columns, uint32_t row,
							 LakeValue *values);

/* Distinct keys, numbered from 0 in the order of their addition */
typedef struct UniqueKeys
{
	KeyFields	key;
	KeySet	   *encoded;		/* see key_encode() */
	LAKE_ARRAY(LakeValue) values;	/* key.count for each key */
	LakeBuffer	scratch;
} UniqueKeys;

/* Creates an empty list in arena.  The fields are borrowed. */
extern UniqueKeys *unique_keys_create(LakeArena *arena, KeyFields key);

/* Adds a copy of a key.  Returns false if the list has it already. */
extern bool unique_keys_add(UniqueKeys *list, const LakeValue *values);

/* Returns the number of a key, or KEY_SET_NONE. */
extern uint32_t unique_keys_find(UniqueKeys *list, const LakeValue *values);

/* Has the list grown so large that the caller should not add to it? */
extern bool unique_keys_are_full(const UniqueKeys *list);

/*
 * Returns a normalized predicate, in arena, that matches the keys of the list.  If they
 * have several fields, it also matches other combinations of their values.
 */
extern const Predicate *unique_keys_filter(const UniqueKeys *list, LakeArena *arena);

/* A data file, or a range of buffered rows */
typedef struct RowSource
{
	const ScanTask *task;		/* NULL for buffered rows */
	RowBuffer  *rows;
	uint64_t	from;
	uint64_t	to;
	const LakeBitmap *deleted;	/* in addition to the task's deletes, or NULL */
} RowSource;

typedef LAKE_ARRAY(RowSource)
RowSources;

/* Appends the files of a plan, which may be NULL.  They are borrowed. */
extern void row_sources_add_plan(RowSources *sources, const ScanPlan *plan);

/* Iterates over the rows of several sources, except those with a NULL in their key. */
typedef struct KeyReader
{
	KeyFields	key;
	const RowSources *sources;
	TaskReader *reader;			/* has the current batch */
	LakeBatch	batch;
	const LakeVector **columns; /* the batch's key columns */
	uint32_t	next;			/* index in the batch's selection */

	/*
	 * The current row, which is valid until the next call of
	 * key_reader_next()
	 */
	const RowSource *source;
	uint32_t	row;			/* index in the batch's vectors */
	LakeValue  *values;
} KeyReader;

/*
 * Creates a reader in arena.  The key is the first key_count of options->columns.  The
 * sources and the objects that options points to are borrowed.
 */
extern KeyReader *key_reader_create(LakeArena *arena, const TaskReaderOptions *options,
									int key_count, const RowSources *sources);

/* Advances to the next row, or returns false.  Throws the errors of task_reader_begin(). */
extern bool key_reader_next(KeyReader *reader);

#endif							/* LAKE_UNIQUE_KEYS_H */
