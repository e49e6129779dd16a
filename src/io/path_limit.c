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
};

PathLimit *
path_limit_create(LakeArena *arena)
{
	PathLimit  *limit = lake_alloc(arena, sizeof *limit);

	bytes_map_init(&limit->readable, arena);
	bytes_map_init(&limit->writable, arena);
	return limit;
}

void
path_limit_add(PathLimit *limit, const char *path, PathAccess access)
{
	BytesMap   *paths = access == PATH_WRITE ? &limit->writable : &limit->readable;

	if (!path_limit_allows(limit, path, access))
		bytes_map_add(paths, text_as_bytes(lake_strdup(paths->arena, path)), limit);
}

bool
path_limit_allows(const PathLimit *limit, const char *path, PathAccess access)
{
	if (limit == NULL)
		return true;
	for (LakeBytes prefix = text_as_bytes(path); prefix.len > 0; prefix.len--)
	{
		if (path[prefix.len] != '/' && path[prefix.len] != '\0')
			continue;
		if (bytes_map_find(&limit->writable, prefix) != NULL ||
			(access == PATH_READ && bytes_map_find(&limit->readable, prefix) != NULL))
			return true;
	}
	return false;
}
