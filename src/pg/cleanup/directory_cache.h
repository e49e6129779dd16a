/*
 * Session-level cache of the directories that each table writes to.
 */
#ifndef LAKE_DIRECTORY_CACHE_H
#define LAKE_DIRECTORY_CACHE_H

#include "pg/cleanup/known_tables.h"

/* Copies the directories of table, which has been read through its store. */
extern void directory_cache_add(const KnownTable *table);

/*
 * Is other, at its present metadata file, known not to overlap table?  A
 * symbolic link that has changed since other was read can make the answer
 * wrong.
 */
extern bool directory_cache_is_disjoint(const KnownTable *other,
										const KnownTable *table);

#endif							/* LAKE_DIRECTORY_CACHE_H */
