/*
 * The file catalog: a warehouse directory in which namespaces and tables are
 * directories, and a table's newest metadata file is found by its name.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/sort.h"
#include "catalogs/file_catalog.h"
#include "catalogs/file_versions.h"
#include "io/backend.h"
#include "io/location.h"
#include "runtime/array.h"
#include "table/metadata_name.h"
#include "table/table_root.h"

static bool
directory_exists(ObjectStore *store, LakeArena *arena, const char *location)
{
	LakeArena  *scratch = lake_arena_create(arena, "directory probe");
	LakeListEntry *entries;
	size_t		count;
	bool		exists = lake_store_list(store, scratch, location, &entries,
										 &count);

	lake_arena_destroy(scratch);
	return exists;
}

/* Returns the name of the non-Iceberg table format in a directory, or NULL. */
static const char *
find_other_format(LakeArena *arena, ObjectStore *store, const char *directory)
{
	for (int i = 0; i < OTHER_FORMATS; i++)
	{
		if (directory_exists(store, arena,
							 location_join(arena, directory,
										   other_formats[i].mark)))
			return other_formats[i].name;
	}
	return NULL;
}

/* Returns a table's newest metadata file, or NULL. */
static const char *
find_metadata(LakeArena *arena, ObjectStore *store, const char *table_location)
{
	const char *found = metadata_find_newest(arena, store,
											 location_join(arena, table_location, "metadata"));

	if (found == NULL)
	{
		const char *format = find_other_format(arena, store, table_location);

		if (format != NULL)
			lake_throw_hint(LAKE_ERROR_UNSUPPORTED, table_root_hint(arena, format),
							"\"%s\" is a %s table, not an Iceberg table", table_location, format);
	}
	return found;
}

bool
file_catalog_locate(LakeArena *arena, ObjectStore *store, const char *location,
					int sample_size, TableHandle *handle)
{
	(void) sample_size;
	handle->location = find_metadata(arena, store, location);
	return handle->location != NULL;
}

[[noreturn]] static void
throw_invalid_name(const char *what, const char *name)
{
	lake_throw_hint(LAKE_ERROR_INVALID,
					"A name cannot be empty, \".\" or \"..\", or contain a slash.",
					"invalid %s name \"%s\"", what, name);
}

/* Is the name a single path component that stays within its parent? */
static bool
is_valid_level(const char *name, size_t len)
{
	return len > 0 && memchr(name, '/', len) == NULL &&
		!(len == 1 && name[0] == '.') &&
		!(len == 2 && name[0] == '.' && name[1] == '.');
}

/* Returns warehouse/a/b for "a.b".  Throws INVALID for an invalid name. */
static char *
namespace_location(LakeArena *arena, const char *warehouse,
				   const char *name_space)
{
	char	   *location = lake_strdup(arena, warehouse);
	const char *level = name_space;

	for (;;)
	{
		size_t		len = strcspn(level, ".");

		if (!is_valid_level(level, len))
			throw_invalid_name("namespace", name_space);
		location = location_join(arena, location,
								 lake_strndup(arena, level, len));
		if (level[len] == '\0')
			return location;
		level += len + 1;
	}
}

const char *
catalog_default_location(LakeArena *arena, const char *warehouse,
						 const char *name_space, const char *table)
{
	if (!is_valid_level(table, strlen(table)))
		throw_invalid_name("table", table);
	return location_join(arena,
						 namespace_location(arena, warehouse, name_space),
						 table);
}

char *
catalog_safe_name(LakeArena *arena, const char *name)
{
	char	   *result = lake_strdup(arena, name);

	/* Slashes stay, so that catalog_default_location() still rejects them. */
	for (char *c = result; *c != '\0'; c++)
	{
		if ((unsigned char) *c < 0x80 && !isalnum((unsigned char) *c) && strchr("_./", *c) == NULL)
			*c = '-';
	}
	return result;
}

/*
 * Returns the directory of an existing namespace, or NULL.  Hive warehouses,
 * which Spark also writes to, name the directory of a database "name.db".
 */
static const char *
find_namespace(LakeArena *arena, ObjectStore *store, const char *warehouse,
			   const char *name_space)
{
	char	   *location = namespace_location(arena, warehouse, name_space);

	if (directory_exists(store, arena, location))
		return location;
	location = lake_printf(arena, "%s.db", location);
	return directory_exists(store, arena, location) ? location : NULL;
}

const char *
file_catalog_location(LakeArena *arena, ObjectStore *store, const char *warehouse,
					  const char *name_space, const char *table)
{
	const char *location = find_namespace(arena, store, warehouse, name_space);
	const char *default_location = catalog_default_location(arena, warehouse, name_space,
															table);

	return location == NULL ? default_location : location_join(arena, location, table);
}

const char *
file_catalog_find(LakeArena *arena, ObjectStore *store, const char *warehouse,
				  const char *name_space, const char *table)
{
	char	   *plain = namespace_location(arena, warehouse, name_space);
	const char *location;
	const char *found;

	if (!is_valid_level(table, strlen(table)))
		throw_invalid_name("table", table);
	/* Avoid listing the namespace, which may have thousands of tables. */
	found = find_metadata(arena, store, location_join(arena, plain, table));
	if (found != NULL)
		return found;

	/*
	 * Search Hive's directory even if the plain one exists.  Otherwise, a
	 * role could hide its tables by creating that one, and then take their
	 * names.
	 */
	location = lake_printf(arena, "%s.db", plain);
	if (!directory_exists(store, arena, location))
		return NULL;
	return find_metadata(arena, store, location_join(arena, location, table));
}

/*
 * Does the directory hold a table?  Other formats count too, and set
 * *other_format, so that the caller can address them by path.
 */
static bool
is_table(LakeArena *arena, ObjectStore *store, const char *directory,
		 const char **other_format)
{
	LakeArena  *scratch = lake_arena_create(arena, "table directory");
	LakeListEntry *entries;
	size_t		count = 0;
	MetadataName name;
	bool		found = false;

	*other_format = NULL;
	if (lake_store_list(store, scratch,
						location_join(scratch, directory, "metadata"),
						&entries, &count))
	{
		for (size_t i = 0; i < count && !found; i++)
			found = !entries[i].is_directory &&
				metadata_name_parse(entries[i].name, &name);
	}
	if (!found)
		*other_format = find_other_format(scratch, store, directory);
	lake_arena_destroy(scratch);
	return found || *other_format != NULL;
}

/* The arguments and results of is_table() */
typedef struct TableProbe
{
	LakeArena  *arena;
	ObjectStore *store;
	const char *directory;
	const char *other_format;
	bool		is_table;
} TableProbe;

static void
run_probe(void *arg)
{
	TableProbe *probe = arg;

	probe->is_table = is_table(probe->arena, probe->store, probe->directory, &probe->other_format);
}

/* A namespace found during a listing */
typedef struct Namespace
{
	const char *name;			/* levels joined by dots */
	const char *location;
} Namespace;

/* The results of a listing so far */
typedef struct Listing
{
	LakeArena  *arena;
	ObjectStore *store;
	AccessGuard guard;			/* may be NULL */
	bool		is_sample;		/* see Catalog.lists_sample */
	size_t		current;		/* the namespace being listed */
	LAKE_ARRAY(CatalogEntry) tables;
	LAKE_ARRAY(Namespace) namespaces;
} Listing;

/* Records a namespace directory.  parent is NULL at the top level. */
static void
add_namespace(Listing *listing, const char *parent, const char *directory,
			  const char *location)
{
	LakeArena  *arena = listing->arena;
	char	   *name = lake_strdup(arena, directory);
	Namespace	namespace;

	if (name_has_suffix(name, ".db"))
		name[strlen(name) - strlen(".db")] = '\0';
	/* No namespace name maps to such a directory. */
	if (name[0] == '\0' || strchr(name, '.') != NULL)
		return;
	if (listing->namespaces.count == FILE_CATALOG_MAX_DIRECTORIES)
		lake_throw(LAKE_ERROR_LIMIT,
				   "the warehouse has more than %d directories",
				   FILE_CATALOG_MAX_DIRECTORIES);
	namespace.name = parent == NULL ? name :
		lake_printf(arena, "%s.%s", parent, name);
	namespace.location = location;
	lake_array_append(&listing->namespaces, namespace);
}

/* Records a subdirectory of a namespace, or of the warehouse if parent is NULL. */
static void
add_directory(Listing *listing, const char *parent, const char *name,
			  const char *location)
{
	TableProbe	probe = {lake_arena_create(listing->arena, "table probe"), listing->store, location,
	NULL, false};
	CatalogEntry entry = {.ident = {parent, name}, .type = "TABLE"};

	entry.denial = access_guard_call(listing->guard, run_probe, &probe);
	lake_arena_destroy(probe.arena);
	if (probe.other_format != NULL)
	{
		entry.type = probe.other_format;
		entry.directory = location;
	}
	if (entry.denial != NULL || (probe.is_table && parent != NULL))
		lake_array_append(&listing->tables, entry);
	else if (!probe.is_table)
		add_namespace(listing, parent, name, location);
}

/* Each directory costs several requests, so a sample has few of them. */
static bool
is_complete(const Listing *listing, size_t directories)
{
	return listing->is_sample &&
		(directories >= CATALOG_SAMPLE_SIZE || listing->tables.count >= CATALOG_SAMPLE_SIZE);
}

/*
 * Adds the tables and child namespaces of a namespace, or of the warehouse if
 * name is NULL.  Returns false if the directory does not exist.
 */
static bool
list_namespace(Listing *listing, const char *name, const char *location)
{
	LakeListEntry *entries;
	size_t		count;
	size_t		probed = 0;

	if (!lake_store_list(listing->store, listing->arena, location, &entries,
						 &count))
		return false;
	for (size_t i = 0; i < count && !is_complete(listing, probed); i++)
	{
		lake_check_interrupts();
		probed += entries[i].is_directory;
		if (entries[i].is_directory)
			add_directory(listing, name, entries[i].name,
						  location_join(listing->arena, location, entries[i].name));
	}
	return true;
}

static void
list_current_namespace(void *arg)
{
	Listing    *listing = arg;
	Namespace	current = listing->namespaces.items[listing->current];

	(void) list_namespace(listing, current.name, current.location);
}

COMPARE_BY_STRING(compare_tables, CatalogEntry, ident.name);

/* Adds the tables of "plain.db" that those of plain do not hide.  Returns whether either exists. */
static bool
list_hive_directory(Listing *listing, const char *name, const char *plain, bool has_plain)
{
	Namespace	hive = {name, lake_printf(listing->arena, "%s.db", plain)};
	size_t		first = listing->tables.count;
	size_t		kept = first;

	if (!has_plain)
		return list_namespace(listing, hive.name, hive.location);
	listing->current = listing->namespaces.count;
	lake_array_append(&listing->namespaces, hive);

	/* Credentials can be limited to the plain directory. */
	(void) access_guard_call(listing->guard, list_current_namespace, listing);
	for (size_t i = first; i < listing->tables.count; i++)
	{
		CatalogEntry *tables = listing->tables.items;

		if (bsearch(&tables[i], tables, first, sizeof *tables, compare_tables) == NULL)
			tables[kept++] = tables[i];
	}
	listing->tables.count = kept;
	return true;
}

bool
file_catalog_list(LakeArena *arena, ObjectStore *store, const char *warehouse,
				  const char *name_space, AccessGuard guard, bool is_sample,
				  CatalogEntry **tables, size_t *count)
{
	Listing		listing = {.arena = arena, .store = store, .guard = guard, .is_sample = is_sample};
	const char *location = warehouse;
	bool		exists;

	lake_array_init(&listing.tables, arena);
	lake_array_init(&listing.namespaces, arena);
	if (name_space != NULL)
		location = namespace_location(arena, warehouse, name_space);
	exists = list_namespace(&listing, name_space, location);
	if (name_space != NULL)
		exists = list_hive_directory(&listing, name_space, location, exists);
	for (; name_space == NULL && listing.current < listing.namespaces.count &&
		 !is_complete(&listing, listing.current); listing.current++)
	{
		CatalogEntry entry = {.ident.name = listing.namespaces.items[listing.current].name,
		.type = "TABLE"};

		entry.denial = access_guard_call(guard, list_current_namespace, &listing);
		if (entry.denial != NULL)
			lake_array_append(&listing.tables, entry);
	}
	*tables = listing.tables.items;
	*count = listing.tables.count;
	return exists;
}
