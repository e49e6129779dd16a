/*
 * The directories in which a table writes its files.
 *
 * Files outside these directories may have been imported in place and may be
 * shared with other tables, so maintenance of this table must not delete
 * them.
 */
#include <string.h>

#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/table_directories.h"
#include "io/location.h"

const char *const iceberg_path_properties[ICEBERG_PATH_PROPERTIES] = {
	"write.metadata.path",
	"write.data.path",
	"write.object-storage.path",
	"write.folder-storage.path"
};

const TableDirectories *
iceberg_directories(LakeArena *arena, const LakeTable *table)
{
	TableDirectories *directories = lake_alloc(arena, sizeof *directories);

	directories->metadata = metadata_directory(arena, table);
	directories_add(arena, directories, table->location);
	directories_add(arena, directories, directories->metadata);
	for (size_t i = 0; i < ICEBERG_PATH_PROPERTIES; i++)
		directories_add(arena, directories,
						iceberg_property(table, iceberg_path_properties[i]));
	return directories;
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
