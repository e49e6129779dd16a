/*
 * Deriving write and retry settings from a table's properties.
 */
#ifndef LAKE_WRITE_OPTIONS_H
#define LAKE_WRITE_OPTIONS_H

#include "table/changes.h"
#include "table/format.h"

/* Returns the commit.retry settings, using defaults for malformed values. */
extern RetryPolicy iceberg_retry_policy(const LakeTable *table);

/*
 * Returns the settings for new files. The result is in arena and points into
 * table. Throws INVALID for a malformed property, UNSUPPORTED if we cannot
 * write to the table, and CORRUPT if its default partition spec is missing.
 */
extern const WriteOptions *iceberg_write_options(LakeArena *arena,
												 const LakeTable *table);

#endif							/* LAKE_WRITE_OPTIONS_H */
