/*
 * Finding the words with given ranks without sorting all of them.
 */
#ifndef LAKE_RANK_SELECT_H
#define LAKE_RANK_SELECT_H

#include "kernel/word.h"

/*
 * Rearranges count words so that words[ranks[i]] is what it would be after sorting them as
 * integers.  The rank_count ranks are zero-based and ascending, and can repeat.
 */
extern void rank_select(Word *words, size_t count, const uint64_t *ranks, size_t rank_count);

#endif							/* LAKE_RANK_SELECT_H */
