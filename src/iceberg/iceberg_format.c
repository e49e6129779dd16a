/*
 * The TableFormat implementation for Apache Iceberg.
 */
#include "iceberg/commit/commit.h"
#include "iceberg/commit/write_options.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/resolve.h"
#include "iceberg/scan/column_bounds.h"
#include "iceberg/scan/scan_plan.h"
#include "iceberg/update/metadata_writer.h"
#include "iceberg/update/table_creation.h"
#include "io/store.h"
#include "table/changes.h"
#include "table/format.h"

static LakeTable *
iceberg_open(LakeArena *arena, ObjectStore *store,
			 const char *metadata_location)
{
	LakeTable  *table = iceberg_metadata_read(arena, store, metadata_location);

	table->format = &iceberg_format;
	return table;
}

static LakeTable *
iceberg_apply(LakeArena *arena, const LakeTable *base,
			  const TableUpdates *updates, const char *location)
{
	LakeTable  *table = iceberg_metadata_parse(arena,
											   metadata_apply(arena, base, updates),
											   location);

	table->format = &iceberg_format;
	return table;
}

const TableFormat iceberg_format = {
	.name = "iceberg",
	.open = iceberg_open,
	.resolve = iceberg_resolve,
	.plan = iceberg_plan,
	.estimate = iceberg_estimate,
	.write_options = iceberg_write_options,
	.retry_policy = iceberg_retry_policy,
	.commit_create = iceberg_commit_create,
	.commit_build = iceberg_commit_build,
	.commit_updates = iceberg_commit_updates,
	.commit_validate = iceberg_commit_validate,
	.commit_copy = iceberg_commit_copy,
	.commit_discard_originals = iceberg_commit_discard_originals,
	.create = iceberg_create,
	.encode = metadata_encode,
	.apply = iceberg_apply
};
