/*
 * Passing the keys of a hash join to the target of an UPDATE or DELETE.
 */
#ifndef LAKE_HASH_JOIN_KEYS_H
#define LAKE_HASH_JOIN_KEYS_H

#include "executor/execdesc.h"

/* Connects the hash joins of a started query to the target scans that they probe with. */
extern void hash_join_keys_link(QueryDesc *query);

#endif							/* LAKE_HASH_JOIN_KEYS_H */
