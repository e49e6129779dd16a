/*
 * A set of paths that narrows what a store's path rules allow to the files of one table.
 *
 * A table can have imported thousands of single files, so the paths are hashed.
 */
#include "io/path_limit.h"

#include "base/text.h"

struct PathLimit
{
	BytesMap	readable;
	BytesMap	writable;
	BytesMap	shared;			/* PathShares by path */
	BytesMap	shares;			/* and by root */
	uint64_t	lengths;		/* bit n is set if a path's length is n modulo
								 * 64 */
};

PathLimit *
path_limit_create(LakeArena *arena)
{
	PathLimit  *limit = lake_alloc(arena, sizeof *limit);

	bytes_map_init(&limit->readable, arena);
	bytes_map_init(&limit->writable, arena);
	bytes_map_init(&limit->shared, arena);
	bytes_map_init(&limit->shares, arena);
	return limit;
}

/* Returns the value of a path or of its nearest parent, or NULL. */
static void *
find_prefix(const PathLimit *limit, const BytesMap *paths, const char *path)
{
	void	   *value = NULL;

	if (paths->count == 0)
		return NULL;
	for (LakeBytes prefix = text_as_bytes(path); prefix.len > 0 && value == NULL; prefix.len--)
	{
		if ((limit->lengths >> (prefix.len % 64) & 1) != 0 &&
			(path[prefix.len] == '/' || path[prefix.len] == '\0'))
			value = bytes_map_find(paths, prefix);
	}
	return value;
}

static void
add_path(PathLimit *limit, BytesMap *paths, const char *path, void *value)
{
	LakeBytes	key = text_as_bytes(lake_strdup(paths->arena, path));

	limit->lengths |= UINT64_C(1) << (key.len % 64);
	bytes_map_add(paths, key, value);
}

static bool
allows_unshared(const PathLimit *limit, const char *path, PathAccess access)
{
	return find_prefix(limit, &limit->writable, path) != NULL ||
		(access == PATH_READ && find_prefix(limit, &limit->readable, path) != NULL);
}

void
path_limit_add(PathLimit *limit, const char *path, PathAccess access)
{
	BytesMap   *paths = access == PATH_WRITE ? &limit->writable : &limit->readable;

	if (!allows_unshared(limit, path, access))
		add_path(limit, paths, path, limit);
}

void
path_limit_share(PathLimit *limit, const char *path, const char *root)
{
	LakeArena  *arena = limit->shares.arena;
	PathShare  *share = bytes_map_find(&limit->shares, text_as_bytes(root));

	if (share == NULL)
	{
		share = lake_alloc(arena, sizeof *share);
		share->root = lake_strdup(arena, root);
		bytes_map_add(&limit->shares, text_as_bytes(share->root), share);
	}
	if (bytes_map_find(&limit->shared, text_as_bytes(path)) == NULL)
		add_path(limit, &limit->shared, path, share);
}

size_t
path_limit_share_count(const PathLimit *limit)
{
	return limit == NULL ? 0 : limit->shares.count;
}

bool
path_limit_shares_only(const PathLimit *limit, const char *root)
{
	return path_limit_share_count(limit) == 1 &&
		bytes_map_find(&limit->shares, text_as_bytes(root)) != NULL;
}

PathShare *
path_limit_find_share(const PathLimit *limit, const char *path)
{
	PathShare  *share = limit == NULL ? NULL : find_prefix(limit, &limit->shared, path);

	return share == NULL || allows_unshared(limit, path, PATH_READ) ? NULL : share;
}

bool
path_limit_allows(const PathLimit *limit, const char *path, PathAccess access)
{
	return limit == NULL || allows_unshared(limit, path, access) ||
		(access == PATH_READ && find_prefix(limit, &limit->shared, path) != NULL);
}
