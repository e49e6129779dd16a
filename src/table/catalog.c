/*
 * Wrappers for the optional operations of a catalog.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "io/uncommitted_files.h"
#include "table/catalog.h"

void
catalog_attach(Catalog *catalog, TableIdent ident, const TableHandle *handle)
{
	if (catalog->ops->attach != NULL)
		catalog->ops->attach(catalog, ident, handle);
}

const char *
catalog_missing_hint(Catalog *catalog, LakeArena *arena, TableIdent ident)
{
	return catalog->ops->missing_hint == NULL ? NULL :
		catalog->ops->missing_hint(catalog, arena, ident);
}

void
catalog_check_writable(Catalog *catalog, LakeArena *arena, const LakeTable *table)
{
	if (catalog->ops->check_writable != NULL)
		catalog->ops->check_writable(catalog, arena, table);
}

void
catalog_check_commit(Catalog *catalog, LakeArena *arena, const PlannedCommit *plan)
{
	if (catalog->ops->check_commit != NULL)
		catalog->ops->check_commit(catalog, arena, plan);
}

bool
catalog_can_commit_tables(Catalog *catalog, LakeArena *arena)
{
	return catalog->ops->can_commit_tables != NULL &&
		catalog->ops->can_commit_tables(catalog, arena);
}

const char *
catalog_new_location(Catalog *catalog, LakeArena *arena, TableIdent ident)
{
	return catalog->ops->default_location == NULL ? NULL :
		catalog->ops->default_location(catalog, arena, ident);
}

const char **
catalog_list_namespaces(Catalog *catalog, LakeArena *arena, const char *parent, size_t *count)
{
	CatalogEntry *entries = NULL;
	size_t		total = 0;
	const char **names;

	if (catalog->ops->list_namespaces != NULL)
		return catalog->ops->list_namespaces(catalog, arena, parent, count);
	if (parent == NULL)
		(void) catalog->ops->list_tables(catalog, arena, NULL, false, &entries, &total);
	names = lake_alloc_array(arena, total, sizeof *names);
	for (size_t i = 0; i < total; i++)
	{
		TableIdent	ident = entries[i].ident;

		/* A denied entry at the top level has only a name. */
		names[i] = ident.name_space != NULL ? ident.name_space : ident.name;
	}
	*count = total;
	return names;
}

bool
catalog_refresh(Catalog *catalog, LakeArena *arena, TableIdent ident,
				TableHandle *handle)
{
	if (catalog->ops->refresh != NULL)
		return catalog->ops->refresh(catalog, arena, handle);
	return catalog->ops->load_table(catalog, arena, ident, NULL, handle);
}

void
catalog_prepare(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	if (commit->metadata_file != NULL)
		uncommitted_discard(catalog->store->uncommitted, commit->metadata_file);
	commit->metadata_file = NULL;
	commit->new_table = NULL;
	if (commit->updates != NULL && catalog->ops->prepare != NULL)
		catalog->ops->prepare(catalog, arena, commit);
}

CommitResult
catalog_report_unknown(TableCommit *commit, const char *fmt,...)
{
	StoreError *error = &commit->report.error;
	va_list		args;

	error->code = LAKE_ERROR_UNKNOWN_OUTCOME;
	error->hint = "Check whether the table has the change before you retry the transaction.";
	va_start(args, fmt);
	vsnprintf(error->message, sizeof error->message, fmt, args);
	va_end(args);
	return CATALOG_UNKNOWN;
}

void
catalog_check_properties(const Catalog *catalog, int count,
						 const KeyValue *properties)
{
	const char *key = catalog->ops->forbidden_property;

	for (int i = 0; key != NULL && i < count; i++)
	{
		if (properties[i].value != NULL && strcmp(properties[i].key, key) == 0)
			lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
							"Use a hosted catalog to keep metadata outside the table's directory.",
							"table property \"%s\" is not supported in a %s catalog",
							key, catalog->ops->name);
	}
}
