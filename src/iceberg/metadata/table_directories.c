/*
 * The directories whose files belong to a table alone.
 *
 * Files elsewhere were added to the table where they were, and others may have
 * them, too: nobody removes them for this table's sake.
 */
#include <string.h>

#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/table_directories.h"
#include "io/location.h"
#include "table/format.h"

/* they say where a table's files go; old names count as well */
static const char *const path_properties[] = {
	"write.metadata.path",
	"write.data.path",
	"write.object-storage.path",
	"write.folder-storage.path"
};

#define PATH_PROPERTIES (sizeof path_properties / sizeof *path_properties)

/* and the table's location, and where metadata is by default */
#define MAX_DIRECTORIES (PATH_PROPERTIES + 2)

const OtherFormat other_formats[OTHER_FORMATS] = {
	{"_delta_log", "Delta"}, {".hoodie", "Hudi"}
};

struct TableDirectories
{
	int			count;
	const char *paths[MAX_DIRECTORIES]; /* comparable, no slash at the end */
	const char *locations[MAX_DIRECTORIES]; /* as the metadata has them */
};

static void
add_directory(LakeArena *arena, TableDirectories *directories,
			  const char *location)
{
	const char *comparable;
	size_t		len;

	if (location == NULL)
		return;
	comparable = location_comparable(arena, location);
	len = strlen(comparable);
	while (len > 0 && comparable[len - 1] == '/')
		len--;
	/* the root directory is no table's own */
	if (len == 0)
		return;
	directories->locations[directories->count] = location;
	directories->paths[directories->count++] =
		lake_strndup(arena, comparable, len);
}

const TableDirectories *
iceberg_directories(LakeArena *arena, const LakeTable *table)
{
	TableDirectories *directories = lake_alloc(arena, sizeof *directories);

	add_directory(arena, directories, table->location);
	add_directory(arena, directories, metadata_directory(arena, table));
	for (size_t i = 0; i < PATH_PROPERTIES; i++)
		add_directory(arena, directories,
					  iceberg_property(table, path_properties[i]));
	return directories;
}

bool
iceberg_is_path_property(const char *key)
{
	for (size_t i = 0; i < PATH_PROPERTIES; i++)
	{
		if (strcmp(key, path_properties[i]) == 0)
			return true;
	}
	return false;
}

const char *
iceberg_directory_at(const TableDirectories *directories, int index)
{
	return index < directories->count ? directories->locations[index] : NULL;
}

/* dots could lead out of the directory */
static bool
has_dots(const char *path)
{
	for (const char *dots = strstr(path, "/.."); dots != NULL;
		 dots = strstr(dots + 1, "/.."))
	{
		if (dots[3] == '/' || dots[3] == '\0')
			return true;
	}
	return false;
}

bool
iceberg_directories_have(const TableDirectories *directories,
						 const char *comparable)
{
	if (has_dots(comparable))
		return false;
	for (int i = 0; i < directories->count; i++)
	{
		if (path_is_below(comparable, directories->paths[i]))
			return true;
	}
	return false;
}

const char *
metadata_directory_for(LakeArena *arena, const char *location, const char *path)
{
	char	   *copy;
	size_t		len;

	if (path == NULL)
		return location_join(arena, location, "metadata");
	copy = lake_strdup(arena, path);
	for (len = strlen(copy); len > 1 && copy[len - 1] == '/'; len--)
		copy[len - 1] = '\0';
	return copy;
}

const char *
metadata_directory(LakeArena *arena, const LakeTable *table)
{
	return metadata_directory_for(arena, table->location,
								  iceberg_property(table, "write.metadata.path"));
}
