/*
 * Finding the entries of the hosted catalog by the directory of their metadata.
 *
 * Other engines rename and register tables there without telling us.  So a table can be in use
 * under a name that neither the deletion queue nor the recorded directories have.
 */
#include "postgres.h"

#include "base/text.h"
#include "io/location.h"
#include "pg/cleanup/hosted_entries.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* The entries whose directories have a path component of one name */
typedef struct EntryBucket
{
	List	   *entries;
} EntryBucket;

static LakeBytes
component_key(Oid server, const char *name, size_t length)
{
	return text_as_bytes(psprintf("%u/%.*s", server, (int) length, name));
}

/*
 * Indexes an entry by each component of its directory.  Resolving the links and the path_map of
 * every entry would be slow, and those normally change only the beginning of a path.
 */
static void
add_entry(HostedEntries *entries, Oid server, HostedEntry *entry)
{
	for (const char *name = entry->directory; *name != '\0'; name += strspn(name, "/"))
	{
		size_t		length = strcspn(name, "/");
		LakeBytes	key = component_key(server, name, length);
		EntryBucket *bucket = bytes_map_find(&entries->by_component, key);

		if (bucket == NULL)
		{
			bucket = palloc0(sizeof *bucket);
			bytes_map_add(&entries->by_component, key, bucket);
		}
		if (bucket->entries == NIL || llast(bucket->entries) != entry)
			bucket->entries = lappend(bucket->entries, entry);
		name += length;
	}
}

/* Adds all entries of a table's catalog. */
static void
read_catalog(HostedEntries *entries, const CleanupTable *table)
{
	MemoryContext caller = MemoryContextSwitchTo(entries->context);
	LakeArena  *arena = lake_current_arena();
	CatalogEntry *rows;
	size_t		count;

	if (entries->servers == NIL)
		bytes_map_init(&entries->by_component, arena);
	(void) table->catalog->ops->list_tables(table->catalog, arena, NULL, true, &rows, &count);
	for (const CatalogEntry *row = rows; row < rows + count; row++)
	{
		HostedEntry *entry;

		if (row->location == NULL)
			continue;
		entry = palloc0(sizeof *entry);
		entry->ident = row->ident;
		entry->directory = location_parent(arena, row->location);
		add_entry(entries, table->server->oid, entry);
	}
	entries->servers = lappend_oid(entries->servers, table->server->oid);
	MemoryContextSwitchTo(caller);
}

List *
hosted_entries_find(HostedEntries *entries, const CleanupTable *table)
{
	Oid			server = table->server->oid;
	List	   *found = NIL;

	Assert(catalog_has(table->catalog, CATALOG_JOINS_TRANSACTION));
	if (!list_member_oid(entries->servers, server))
		read_catalog(entries, table);
	foreach_ptr(const char, directory, table->directories)
	{
		const char *name = location_name(directory);
		const EntryBucket *bucket = bytes_map_find(&entries->by_component,
												   component_key(server, name, strlen(name)));

		if (bucket == NULL)
			continue;
		foreach_ptr(HostedEntry, entry, bucket->entries)
		{
			if (path_is_below(cleanup_table_path(table, entry->directory), directory))
				found = lappend(found, entry);
		}
	}
	return found;
}
