/*
 * Finding the tables of remote catalogs that no foreign table maps.
 *
 * A shared catalog can have thousands of tables, whose manifests we cannot all
 * read.  Unless its metadata suggests that a table shares files, we keep only an
 * outline with its directories.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "pg/catalog/registry.h"
#include "pg/cleanup/unmapped_tables.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/catalog.h"

/* After this many connection failures in a row, a service counts as down. */
#define MAX_FAILURES	3

typedef struct Search
{
	const SearchScope *scope;
	List	   *known;

	/* the server being searched */
	LakeServerOptions *server;
	const char *server_name;
	KnownTable *unlisted;		/* stands for the tables that we fail to list */
	const char *name_space;		/* to be listed; NULL for all */
	List	   *entries;		/* of CatalogEntry */
} Search;

/* Describes an entry, with a store of its own for any vended credentials. */
static KnownTable *
make_table(const Search *search, TableIdent ident)
{
	LakeTableOptions *options = palloc0(sizeof *options);
	KnownTable *table = known_table_make(lake_store_create(search->server, NULL),
										 search->server, NULL, NULL);

	options->name_space = ident.name_space;
	options->table = ident.name;
	table->options = options;
	table->key = lake_table_key(search->server, options);
	table->description = psprintf("a table of server \"%s\"", search->server_name);
	table->catalog = registry_catalog(search->server, NULL, table->store);
	table->is_remote = table->catalog_responds = true;
	table->kind = KNOWN_READER;
	return table;
}

/* lake_try callback: loads a table.  It remains a reader if it is gone. */
static void
load_table(void *arg)
{
	KnownTable *table = arg;
	TableIdent	ident = options_ident(table->options);
	TableHandle handle;

	if (!table->catalog->ops->load_table(table->catalog, lake_current_arena(), ident, NULL, &handle))
		return;
	table->kind = KNOWN_ENTRY;
	table->metadata_location = handle.location;
	table->inline_metadata = handle.metadata;
	known_table_read(table, CurrentMemoryContext);
}

/* lake_try callback, since the database encoding may lack a character. */
static void
name_table(void *arg)
{
	KnownTable *table = arg;

	table->description = psprintf("lake table \"%s.%s\" of server \"%s\"",
								  name_from_lake(table->options->name_space),
								  name_from_lake(table->options->table),
								  GetForeignServer(table->server->oid)->servername);
}

/* Two servers can lead to one catalog, so also compare names and versions. */
static bool
is_known(const Search *search, const KnownTable *table)
{
	ListCell   *cell;

	foreach(cell, search->known)
	{
		const KnownTable *other = lfirst(cell);

		if (strcmp(other->key, table->key) == 0)
			return true;
		if (other->has_remote_catalog &&
			table->metadata_location != NULL && other->metadata_location != NULL &&
			strcmp(other->metadata_location, table->metadata_location) == 0 &&
			strcmp(other->options->name_space, table->options->name_space) == 0 &&
			strcmp(other->options->table, table->options->table) == 0)
			return true;
	}
	return false;
}

/* Iceberg's snapshot procedure marks a table that borrows files with gc.enabled. */
static bool
may_share_files(const KnownTable *table, const SearchScope *scope)
{
	ListCell   *cell;

	foreach(cell, table->directories)
	{
		if (scope_overlaps(scope, lfirst(cell)))
			return true;
	}
	return table->is_gc_disabled || scope_has_uuid(scope, table->uuid);
}

static KnownTable *
make_outline(const KnownTable *table)
{
	KnownTable *outline = palloc0(sizeof *outline);
	ListCell   *cell;

	outline->is_outline = true;
	outline->has_failed = table->error != NULL;
	outline->kind = KNOWN_ENTRY;
	outline->key = pstrdup(table->key);
	outline->description = pstrdup(table->description);
	foreach(cell, table->directories)
		outline->directories = lappend(outline->directories, pstrdup(lfirst(cell)));
	return outline;
}

/* Adds a table unless it is known.  Returns its error if that is an outage. */
static ErrorData *
add_table(Search *search, TableIdent ident)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake unmapped table",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	KnownTable *table = make_table(search, ident);
	bool		is_new = !is_known(search, table);

	if (is_new)
	{
		(void) lake_try(name_table, table);
		table->error = lake_try(load_table, table);
		if (table->error != NULL && table->metadata_location != NULL)
			known_table_guess_location(table);
		is_new = !is_known(search, table);
	}
	MemoryContextSwitchTo(caller);
	if (is_new && (error_is_outage(table->error) || may_share_files(table, search->scope)))
	{
		search->known = lappend(search->known, table);
		return error_is_outage(table->error) ? table->error : NULL;
	}
	if (is_new && (table->directories != NIL || table->error != NULL))
		search->known = lappend(search->known, make_outline(table));
	MemoryContextDelete(context);
	return NULL;
}

/* lake_try callback: adds to search->entries, if the server is in scope. */
static void
list_entries(void *arg)
{
	Search	   *search = arg;
	Catalog    *catalog;
	CatalogEntry *entries;
	size_t		count;

	search->unlisted = make_table(search, (TableIdent) {"", ""});
	catalog = search->unlisted->catalog;
	if (!known_table_reaches(search->unlisted, search->scope))
		return;
	server_check_catalog(GetForeignServer(search->server->oid), search->server);
	if (!catalog->ops->list_tables(catalog, lake_current_arena(), search->name_space, false,
								   &entries, &count))
		return;
	for (size_t i = 0; i < count; i++)
		search->entries = lappend(search->entries, &entries[i]);
}

/* A role that may not list the whole catalog can often list what it uses. */
static void
list_mapped_namespaces(Search *search)
{
	List	   *names = NIL;
	ListCell   *cell;

	foreach(cell, search->known)
	{
		const KnownTable *table = lfirst(cell);

		if (table->has_remote_catalog && table->error == NULL &&
			table->server->oid == search->server->oid)
			names = list_append_unique(names, makeString(pstrdup(table->options->name_space)));
	}
	foreach(cell, names)
	{
		search->name_space = strVal(lfirst(cell));
		(void) lake_try(list_entries, search);
	}
}

/* Adds the tables of search->server. */
static void
search_server(Search *search)
{
	ErrorData  *error = lake_try(list_entries, search);
	int			failures = 0;

	if (error != NULL)
		list_mapped_namespaces(search);
	for (int i = 0; i < list_length(search->entries) && failures < MAX_FAILURES; i++)
	{
		ErrorData  *outage = add_table(search, ((CatalogEntry *) list_nth(search->entries, i))->ident);

		CHECK_FOR_INTERRUPTS();
		if (outage == NULL || outage->sqlerrcode != ERRCODE_CONNECTION_FAILURE)
			failures = 0;
		else if (++failures == MAX_FAILURES)
			error = outage;
	}
	if (search->unlisted != NULL && error_is_outage(error))
	{
		/* Fail at once only for a catalog that the files belong to. */
		search->unlisted->error = error;
		search->unlisted->catalog_responds =
			(search->entries != NIL && failures < MAX_FAILURES) ||
			!list_member_oid(search->scope->server_oids, search->server->oid);
		search->known = lappend(search->known, search->unlisted);
	}
	else if (error != NULL)
	{
		if (search->unlisted != NULL)
		{
			search->unlisted->error = error;
			search->known = lappend(search->known, make_outline(search->unlisted));
		}
		ereport(WARNING,
				(errcode(error->sqlerrcode),
				 errmsg("could not check all tables of server \"%s\" for shared files: %s",
						search->server_name, error->message)));
	}
}

List *
unmapped_tables_add(List *known, const SearchScope *scope)
{
	ListCell   *cell;

	/* The scope's own servers come first, so that their credentials are used. */
	foreach(cell, list_union_oid(scope->server_oids, lake_servers_list()))
	{
		Search		search = {.scope = scope, .known = known};

		if (!is_lake_server(lfirst_oid(cell)))
			continue;
		search.server = palloc(sizeof *search.server);
		search.server_name = GetForeignServer(lfirst_oid(cell))->servername;
		options_get_server(lfirst_oid(cell), search.server);
		if (registry_catalog(search.server, NULL, NULL)->ops->remote)
			search_server(&search);
		known = search.known;
	}
	return known;
}
