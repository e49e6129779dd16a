/*
 * What a table's properties ask of files that are written to it.
 */
#ifndef LAKE_WRITE_OPTIONS_H
#define LAKE_WRITE_OPTIONS_H

#include "table/changes.h"
#include "table/format.h"

/* TableFormat.retry_policy and write_options */
extern RetryPolicy iceberg_retry_policy(const LakeTable *table);
extern const WriteOptions *iceberg_write_options(LakeArena *arena,
												 const LakeTable *table);

#endif							/* LAKE_WRITE_OPTIONS_H */
