/*
 * Runs the table format conformance tests on each version of Iceberg.
 */
#include "catalogs/metadata_file.h"
#include "iceberg/iceberg_format.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/handle.h"
#include "table/task.h"

#include "format_suite.h"

#define MERGE_ON_READ {"write.delete.mode", "merge-on-read"}

static const LakeTable *
commit_metadata(LakeArena *arena, ObjectStore *store, const LakeTable *base,
				const TableUpdates *updates)
{
	TableHandle handle = {
		.format = &iceberg_format,
		.location = metadata_file_write(arena, store, &iceberg_format, base, updates)
	};

	uncommitted_sync(store, store->uncommitted);
	return iceberg_format.open(arena, store, &handle);
}

int
main(void)
{
	static const FormatTarget targets[] = {
		{&iceberg_format, 1, MERGE_ON_READ, .commit = commit_metadata},
		{&iceberg_format, 2, MERGE_ON_READ, .commit = commit_metadata,
		.delete_mode = CHANGE_MERGE_ON_READ, .delete_kind = DELETE_POSITION},
		{&iceberg_format, 3, MERGE_ON_READ, .commit = commit_metadata,
		.delete_mode = CHANGE_MERGE_ON_READ, .delete_kind = DELETE_VECTOR, .row_lineage = true}
	};

	return format_suite_run(targets, sizeof targets / sizeof *targets);
}
