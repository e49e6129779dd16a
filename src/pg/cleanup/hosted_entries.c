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
#include "pg/util/runtime_pg.h"

typedef struct HostedEntry
{
	TableIdent	ident;
	const char *directory;		/* of its metadata file, as the entry has it */
	struct HostedEntry *same_key;
} HostedEntry;

/*
 * Returns the key of a metadata directory: its last two components.  Resolving the links and the
 * path_map of every entry would be slow, and those normally change only the beginning of a path.
 */
static LakeBytes
directory_key(Oid server, const char *directory)
{
	const char *parent = location_parent(lake_current_arena(), directory);

	return text_as_bytes(psprintf("%u/%s/%s", server, location_name(parent),
								  location_name(directory)));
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
		bytes_map_init(&entries->by_directory, arena);
	(void) table->catalog->ops->list_tables(table->catalog, arena, NULL, true, &rows, &count);
	for (const CatalogEntry *row = rows; row < rows + count; row++)
	{
		HostedEntry *entry;
		HostedEntry *first;
		LakeBytes	key;

		if (row->location == NULL)
			continue;
		entry = palloc0(sizeof *entry);
		entry->ident = row->ident;
		entry->directory = location_parent(arena, row->location);
		key = directory_key(table->server->oid, entry->directory);
		if ((first = bytes_map_find(&entries->by_directory, key)) == NULL)
			bytes_map_add(&entries->by_directory, key, entry);
		else
		{
			entry->same_key = first->same_key;
			first->same_key = entry;
		}
	}
	entries->servers = lappend_oid(entries->servers, table->server->oid);
	MemoryContextSwitchTo(caller);
}

const TableIdent *
hosted_entries_find(HostedEntries *entries, const CleanupTable *table)
{
	const char *directory = cleanup_table_path(table, table->metadata_directory);
	const HostedEntry *entry;

	Assert(catalog_has(table->catalog, CATALOG_JOINS_TRANSACTION));
	if (!list_member_oid(entries->servers, table->server->oid))
		read_catalog(entries, table);
	entry = bytes_map_find(&entries->by_directory, directory_key(table->server->oid, directory));
	while (entry != NULL && strcmp(cleanup_table_path(table, entry->directory), directory) != 0)
		entry = entry->same_key;
	return entry == NULL ? NULL : &entry->ident;
}
