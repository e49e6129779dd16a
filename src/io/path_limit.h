/*
 * A set of paths that narrows what a store's path rules allow to the files of one table.
 *
 * Paths are in the form of location_normalize().  Symbolic links in them are never followed,
 * since the table's writers could create those.
 */
#ifndef LAKE_PATH_LIMIT_H
#define LAKE_PATH_LIMIT_H

#include "base/bytes_map.h"

typedef struct PathLimit PathLimit;

typedef enum PathAccess
{
	PATH_READ,
	PATH_WRITE					/* includes reading */
} PathAccess;

/* Returns a limit, allocated in arena, that allows nothing. */
extern PathLimit *path_limit_create(LakeArena *arena);

/* Allows access to a file, or to everything in a directory.  The path is copied. */
extern void path_limit_add(PathLimit *limit, const char *path, PathAccess access);

/* Is the access allowed?  A NULL limit allows everything.  Never allocates or throws. */
extern bool path_limit_allows(const PathLimit *limit, const char *path, PathAccess access);

#endif							/* LAKE_PATH_LIMIT_H */
