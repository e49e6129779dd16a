/*
 * Counting the keys of a JSON file that have no column.
 */
#ifndef LAKE_UNUSED_KEYS_H
#define LAKE_UNUSED_KEYS_H

#include "nodes/pg_list.h"

#include "runtime/runtime.h"

typedef struct UnusedKeys UnusedKeys;

/* Returns an empty set, which allocates in the current memory context from now on. */
extern UnusedKeys *unused_keys_create(void);

/* Counts a key of one record. */
extern void unused_keys_add(UnusedKeys *keys, LakeBytes name);

/* Returns the names, as C strings, that most of so many records have.  The list is palloc'd. */
extern List *unused_keys_usual(const UnusedKeys *keys, uint64 records);

#endif							/* LAKE_UNUSED_KEYS_H */
