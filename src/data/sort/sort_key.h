/*
 * Normalized sort keys: byte strings that compare like the values they encode.
 */
#ifndef LAKE_SORT_KEY_H
#define LAKE_SORT_KEY_H

#include "base/bytes.h"
#include "compute/sort_order.h"
#include "types/value.h"
#include "types/vector.h"

/* A sort field whose source column has been located in a schema. */
typedef struct SortColumn SortColumn;

/*
 * Appends a value to a key.  No encoded value is a prefix of another, so keys
 * can consist of several values.  Strings compare as bytes, -0.0 precedes 0.0,
 * and NaN follows infinity.  Iceberg spec, "Sorting".
 */
extern void sort_key_append(LakeBuffer *key, ValueForm form,
							const LakeValue *value, bool descending,
							bool nulls_first);

/*
 * Locates a field's source, allocating in arena and borrowing from schema.
 * Returns NULL if the source does not exist outside lists and maps, or the
 * transform cannot be applied to it.
 */
extern const SortColumn *sort_column_bind(LakeArena *arena,
										  const LakeSchema *schema,
										  const LakeSortField *field);

/*
 * Appends the transformed value of one row to a key.  columns has one vector
 * per top-level field of the schema.
 */
extern void sort_column_append(const SortColumn *column,
							   const LakeVector *const *columns, uint32_t row,
							   LakeBuffer *key);

#endif							/* LAKE_SORT_KEY_H */
