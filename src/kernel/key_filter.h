/*
 * A summary of the keys on the build side of a join, which lets a scan discard
 * rows that cannot match.  It is a bitmap if the keys are integers from a small
 * range, and a Bloom filter otherwise.
 */
#ifndef LAKE_KEY_FILTER_H
#define LAKE_KEY_FILTER_H

#include "kernel/vector_words.h"

typedef struct KeyFilter KeyFilter;

/*
 * Creates an empty filter in arena for up to key_count keys of a type, which is
 * borrowed.  If the type has no hash callback, the keys must be from min to max.
 * Returns NULL if a filter of at most max_bytes would reject too little.
 */
extern KeyFilter *key_filter_create(LakeArena *arena, const WordType *type,
									uint64_t key_count, Word min, Word max,
									size_t max_bytes);

/* Adds count keys, ignoring NULLs. */
extern void key_filter_add(KeyFilter *filter, const WordColumn *keys, uint32_t count);

/*
 * Stores rows[i] in result for each of count keys that may have been added, and
 * returns their number.  result may be the same array as rows.
 */
extern uint32_t key_filter_test(const KeyFilter *filter, const WordColumn *keys,
								const uint32_t *rows, uint32_t count, uint32_t *result);

/*
 * Tests all entries of a dictionary that vector_words_load() can read, and returns an array in
 * arena that tells which of them may have been added.
 */
extern bool *key_filter_test_dictionary(const KeyFilter *filter, LakeArena *arena,
										const LakeDictionary *dict, const WordMapping *mapping);

/* Stores each i below count in result if passes[codes[rows[i]]] is set.  Returns their number. */
extern uint32_t key_filter_test_codes(const bool *passes, const uint32_t *codes,
									  const uint32_t *rows, uint32_t count, uint32_t *result);

#endif							/* LAKE_KEY_FILTER_H */
