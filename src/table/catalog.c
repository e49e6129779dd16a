/*
 * Wrappers for the optional operations of a catalog.
 */
#include <stdarg.h>
#include <stdio.h>

#include "io/uncommitted_files.h"
#include "table/catalog.h"
#include "table/handle.h"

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
	if (catalog->ops->check_property == NULL)
		return;
	for (int i = 0; i < count; i++)
	{
		if (properties[i].value != NULL)
			catalog->ops->check_property(properties[i].key);
	}
}
