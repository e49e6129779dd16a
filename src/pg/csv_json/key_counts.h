/*
 * Counting the keys of a JSON file.
 */
#ifndef LAKE_KEY_COUNTS_H
#define LAKE_KEY_COUNTS_H

#include "base/bytes_map.h"
#include "pg/csv_json/json_fields.h"
#include "runtime/array.h"

typedef struct KeyCount
{
	const char *name;
	uint64		count;			/* of the records that have it */
	uint32		kinds;			/* a bit for each kind of its values other
								 * than null */
} KeyCount;

typedef struct KeyCounts
{
	LAKE_ARRAY(KeyCount *) all;
	BytesMap	by_name;
} KeyCounts;

/* Returns an empty set in arena. */
extern KeyCounts *key_counts_create(LakeArena *arena);

/* JsonMemberVisitor that counts a member of one record in a KeyCounts. */
extern void key_counts_add(void *counts, const JsonMember *member);

/* Returns a palloc'd list of the KeyCount of each key that most of so many records have. */
extern List *key_counts_usual(const KeyCounts *counts, uint64 records);

#endif							/* LAKE_KEY_COUNTS_H */
