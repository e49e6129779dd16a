/*
 * Recognizing tables by their directory layout.
 */
#include <string.h>

#include "base/text.h"
#include "io/backend.h"
#include "io/location.h"
#include "table/metadata_name.h"
#include "table/table_root.h"

/* Deep enough to find a table in a nested namespace of a warehouse. */
#define MAX_DEPTH		4

const OtherFormat other_formats[OTHER_FORMATS] = {
	{"_delta_log", "Delta"}, {".hoodie", "Hudi"}
};

typedef struct RootSearch
{
	LakeArena  *arena;
	ObjectStore *store;
	const char *own_root;
	const char *own_metadata;
} RootSearch;

static bool
is_same_path(const char *path, const char *other)
{
	return other != NULL && strcmp(path, other) == 0;
}

/* Returns the format of the table whose root is directory, or NULL. */
static const char *
find_format(const RootSearch *search, LakeArena *scratch, const char *directory)
{
	ObjectStore *store = search->store;
	const char *metadata = location_join(scratch, directory, "metadata");
	LakeListEntry *entries;
	size_t		count;

	for (int i = 0; i < OTHER_FORMATS; i++)
	{
		const char *mark = location_join(scratch, directory, other_formats[i].mark);

		if (!(is_same_path(mark, search->own_metadata) &&
			  is_same_path(directory, search->own_root)) &&
			lake_store_list_path(store, scratch, mark, &entries, &count))
			return other_formats[i].name;
	}
	/* A table with a log may also be an Iceberg table, as after a conversion. */
	if ((is_same_path(directory, search->own_root) &&
		 !is_same_path(location_join(scratch, directory, other_formats[0].mark),
					   search->own_metadata)) ||
		is_same_path(metadata, search->own_metadata) ||
		!lake_store_list_path(store, scratch, metadata, &entries, &count))
		return NULL;
	for (size_t i = 0; i < count; i++)
	{
		if (is_metadata_file(&entries[i]))
			return "Iceberg";
	}
	return NULL;
}

static const TableRoot *
root_at(const RootSearch *search, const char *directory)
{
	LakeArena  *scratch = lake_arena_create(search->arena, "lake table root");
	const char *format = find_format(search, scratch, directory);
	TableRoot  *root;

	lake_arena_destroy(scratch);
	if (format == NULL)
		return NULL;
	root = lake_alloc(search->arena, sizeof *root);
	root->path = lake_strdup(search->arena, directory);
	root->format = format;
	return root;
}

/*
 * Should we skip a directory of an object store, because its name is a
 * partition value or a hash prefix (write.object-storage.enabled)?  A table has
 * thousands of those, and examining one takes three requests.
 */
static bool
is_data_prefix(const char *directory)
{
	const char *name = location_name(directory);
	size_t		len = strlen(name);

	return !location_has_scheme(directory, "file") &&
		(strchr(name, '=') != NULL ||
		 ((len == 4 || len == 8) && strspn(name, "01") == len));
}

const char *
table_root_candidate(LakeArena *arena, const char *directory)
{
	while (is_data_prefix(directory))
		directory = location_parent(arena, directory);
	return directory;
}

static const TableRoot *
search_below(const RootSearch *search, const char *directory, int depth)
{
	LakeArena  *scratch = lake_arena_create(search->arena, "lake table roots");
	const TableRoot *root = NULL;
	LakeListEntry *entries;
	size_t		count;

	if (!lake_store_list_path(search->store, scratch, directory, &entries,
							  &count))
		count = 0;
	for (size_t i = 0; i < count && root == NULL; i++)
	{
		const char *name = entries[i].name;
		const char *child;

		/* Skip partitions and the hidden directories of other formats. */
		if (!entries[i].is_directory || entries[i].is_link ||
			strchr(name, '=') != NULL || name[0] == '.')
			continue;
		lake_check_interrupts();
		child = location_join(scratch, directory, name);
		if (is_data_prefix(child))
			continue;
		root = root_at(search, child);
		if (root == NULL && depth < MAX_DEPTH)
			root = search_below(search, child, depth + 1);
	}
	lake_arena_destroy(scratch);
	return root;
}

const TableRoot *
table_root_below(LakeArena *arena, ObjectStore *store, const char *directory,
				 const char *own_root, const char *own_metadata)
{
	const RootSearch search = {arena, store, own_root, own_metadata};

	return lake_store_allows(store, arena, directory) ?
		search_below(&search, directory, 1) : NULL;
}

const TableRoot *
table_root_at(LakeArena *arena, ObjectStore *store, const char *directory,
			  const char *own_root, const char *own_metadata)
{
	const RootSearch search = {arena, store, own_root, own_metadata};

	return root_at(&search, directory);
}

const char *
table_root_hint(LakeArena *arena, const char *format)
{
	return lake_printf(arena,
					   "The directory holds a table in %s format. Map it by its location, with format '%s'.",
					   format, text_to_lower(arena, format));
}

const char *
table_root_mismatch_hint(LakeArena *arena, ObjectStore *store, const char *location,
						 const char *expected)
{
	const TableRoot *root = table_root_at(arena, store,
										  lake_store_canonical(store, arena, location),
										  NULL, NULL);

	return root == NULL || text_equal_ignore_case(root->format, expected) ? NULL :
		table_root_hint(arena, root->format);
}
