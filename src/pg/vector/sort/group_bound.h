/*
 * Discarding the rows that cannot be among the first N of their group.
 */
#ifndef LAKE_GROUP_BOUND_H
#define LAKE_GROUP_BOUND_H

#include "pg/vector/sort/order_key.h"

typedef struct GroupBound GroupBound;

/*
 * Returns a palloc'd filter for a bound as described in sort_plan.h, which takes about
 * "memory" bytes.  The first group_count keys form the groups, and have the given types
 * for hashing.  The next key must be a number.  keys and types are borrowed.
 */
extern GroupBound *group_bound_create(const OrderKey *keys, const WordType *const *types,
									  int group_count, int bound, bool is_dense, Size memory);

/*
 * Returns the group numbers of count rows as a palloc'd column.  keys has the columns of
 * the group's keys.  Groups for which there is no room get a number that keeps all rows.
 */
extern WordColumn group_bound_lookup(GroupBound *bound, const WordColumn *keys, uint32 count);

/*
 * Stores the numbers of the rows that might be needed in "rows", and returns how many there
 * are.  groups and key have the group numbers and the key that follows, for count rows.
 */
extern uint32 group_bound_filter(const GroupBound *bound, const WordColumn *groups,
								 const WordColumn *key, uint32 count, uint32 *rows);

/* Have all groups so far found room? */
extern bool group_bound_is_complete(const GroupBound *bound);

/* Lets rows tighten the filter.  No row may be added twice. */
extern void group_bound_add(GroupBound *bound, const WordColumn *groups, const WordColumn *key,
							uint32 count);

#endif							/* LAKE_GROUP_BOUND_H */
