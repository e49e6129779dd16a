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

/*
 * Readable paths of another table, of which only one snapshot's files may be used.  The table
 * format must check that.  The store only ensures that no other path leads there through a link.
 */
typedef struct PathShare
{
	const char *root;			/* location of the snapshot's manifest list */
	void	   *contents;		/* for use by the format; initially NULL */
} PathShare;

/* Returns a limit, allocated in arena, that allows nothing. */
extern PathLimit *path_limit_create(LakeArena *arena);

/* Allows access to a file, or to everything in a directory.  The path is copied. */
extern void path_limit_add(PathLimit *limit, const char *path, PathAccess access);

/* Adds a path to the share with this root.  Both are copied. */
extern void path_limit_share(PathLimit *limit, const char *path, const char *root);

/* Returns the number of shares.  limit can be NULL. */
extern size_t path_limit_share_count(const PathLimit *limit);

/* Is this the root of the only share? */
extern bool path_limit_shares_only(const PathLimit *limit, const char *root);

/* Returns the share that contains a path, unless path_limit_add() has covered that, or NULL. */
extern PathShare *path_limit_find_share(const PathLimit *limit, const char *path);

/* Is the access allowed?  A NULL limit allows everything.  Never allocates or throws. */
extern bool path_limit_allows(const PathLimit *limit, const char *path, PathAccess access);

#endif							/* LAKE_PATH_LIMIT_H */
