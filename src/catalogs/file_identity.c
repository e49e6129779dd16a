/*
 * Detecting a metadata directory that holds the files of several tables.
 *
 * A catalog that drops a table without purging it leaves the files behind,
 * and a new table of the same name restarts the numbering.  The highest
 * number may then belong to the dropped table.  Reading every file for every
 * query would be too slow, so we read only those that do not fit into a
 * single history.
 */
#include <stdlib.h>
#include <string.h>

#include "base/json_scan.h"
#include "base/sort.h"
#include "catalogs/file_identity.h"
#include "iceberg/metadata/metadata.h"
#include "io/backend.h"
#include "io/location.h"
#include "io/store.h"
#include "table/metadata_name.h"

/* How many breaks in the numbering are examined, starting at the highest. */
#define MAX_BREAKS 4

typedef struct NumberedFile
{
	const LakeListEntry *entry;
	MetadataName name;
} NumberedFile;

typedef struct IdentityCheck
{
	LakeArena  *arena;
	ObjectStore *store;
	const char *directory;
	const char *newest;			/* file name */
	const char *uuid;			/* of that file; NULL until it is read */
} IdentityCheck;

/*
 * Returns the table UUID in a file, or "" if it has none or has been deleted.
 */
static const char *
read_uuid(const IdentityCheck *check, const char *name)
{
	static const char key[] = "table-uuid";
	LakeArena  *scratch = lake_arena_create(check->arena, "metadata file");
	const char *location = location_join(scratch, check->directory, name);
	LakeBytes	text = iceberg_find_metadata_text(scratch, check->store, location);
	const char *uuid = "";
	LakeBytes	value;

	if (text.len > 0 && json_scan_member(text, key, &value) && !json_scan_is_null(value))
		uuid = lake_strndup(check->arena, (const char *) value.data, value.len);
	lake_arena_destroy(scratch);
	return uuid;
}

/* Throws CORRUPT if the file's table UUID differs from the newest file's. */
static void
check_file(IdentityCheck *check, const char *name)
{
	const char *uuid;

	if (strcmp(name, check->newest) == 0)
		return;
	if (check->uuid == NULL)
		check->uuid = read_uuid(check, check->newest);
	uuid = read_uuid(check, name);
	if (uuid[0] != '\0' && check->uuid[0] != '\0' &&
		strcmp(uuid, check->uuid) != 0)
		lake_throw_hint(LAKE_ERROR_CORRUPT,
						"If the table was dropped and recreated, delete the old table's metadata files, or use the option metadata_location.",
						"cannot identify the current table in \"%s\": \"%s\" and \"%s\" have different table UUIDs",
						check->directory, check->newest, name);
}

void
metadata_check_same_table(LakeArena *arena, ObjectStore *store,
						  const char *directory, const char *older,
						  const char *newest)
{
	IdentityCheck check = {arena, store, directory, newest, NULL};

	check_file(&check, older);
}

/* Sorts by naming scheme, then by descending number. */
static int
compare_files(const void *left, const void *right)
{
	const NumberedFile *a = left;
	const NumberedFile *b = right;

	if (a->name.is_versioned != b->name.is_versioned)
		return a->name.is_versioned ? -1 : 1;
	if (a->name.number != b->name.number)
		return a->name.number > b->name.number ? -1 : 1;
	return strcmp(a->entry->name, b->entry->name);
}

void
metadata_check_one_table(LakeArena *arena, ObjectStore *store,
						 const char *directory, const LakeListEntry *entries,
						 size_t entry_count, const char *newest)
{
	LakeArena  *scratch = lake_arena_create(arena, "table identity");
	IdentityCheck check = {scratch, store, directory, newest, NULL};
	NumberedFile *files = lake_alloc_array(scratch, entry_count, sizeof *files);
	const NumberedFile *last_written = files;
	size_t		count = 0;
	int			breaks = 0;

	for (size_t i = 0; i < entry_count; i++)
	{
		if (!entries[i].is_directory && entries[i].size > 0 &&
			metadata_name_parse(entries[i].name, &files[count].name))
			files[count++].entry = &entries[i];
	}
	lake_sort(files, count, sizeof *files, compare_files);
	for (size_t i = 1; i < count; i++)
	{
		const NumberedFile *file = &files[i];
		const NumberedFile *above = &files[i - 1];

		if (file->entry->modified_ms > last_written->entry->modified_ms)
			last_written = file;
		if (file->name.is_versioned != above->name.is_versioned ||
			(file->name.number != above->name.number - 1 &&
			 breaks++ < MAX_BREAKS))
		{
			check_file(&check, above->entry->name);
			check_file(&check, file->entry->name);
		}
	}
	if (count > 0)
		check_file(&check, last_written->entry->name);
	lake_arena_destroy(scratch);
}
