/*
 * Runs the table format conformance tests on Delta Lake, through its catalog.
 */
#include "catalogs/delta_catalog.h"
#include "delta/delta_format.h"
#include "delta/write/delta_updates.h"

#include "format_suite.h"

static const LakeTable *
commit_to_log(LakeArena *arena, ObjectStore *store, const LakeTable *base,
			  const TableUpdates *updates)
{
	Catalog    *catalog = delta_catalog_create(arena, store, delta_updates(updates)->location);
	TableCommit commit = {.base_table = base, .updates = updates};
	TableHandle handle;

	commit.base.location = base == NULL ? NULL : base->metadata_location;
	catalog_prepare(catalog, arena, &commit);
	uncommitted_sync(store, store->uncommitted);
	CHECK(base == NULL ? catalog->ops->create_table(catalog, arena, &commit) :
		  catalog->ops->commit(catalog, arena, &commit) == CATALOG_OK);
	CHECK(catalog->ops->load_table(catalog, arena, commit.ident, NULL, &handle));
	return delta_format.open(arena, store, &handle);
}

int
main(void)
{
	/* Deletes rewrite files by default, so any boolean property will do. */
	static const FormatTarget targets[] = {
		{&delta_format, 1, {"delta.appendOnly", "false"}, .commit = commit_to_log}
	};

	return format_suite_run(targets, sizeof targets / sizeof *targets);
}
