/*
 * What a table's properties ask of files that are written to it.
 */
#ifndef LAKE_WRITE_OPTIONS_H
#define LAKE_WRITE_OPTIONS_H

#include "table/changes.h"
#include "table/format.h"

/* as Java reads it: everything but "true", in any case, is false */
extern bool iceberg_property_bool(const LakeTable *table, const char *key,
								  bool if_unset);

/* TableFormat.retry_policy and write_options */
extern RetryPolicy iceberg_retry_policy(const LakeTable *table);
extern const WriteOptions *iceberg_write_options(LakeArena *arena,
												 const LakeTable *table);

/* a property as a number; throws INVALID, naming it */
extern int64_t iceberg_property_int64(const LakeTable *table, const char *key,
									  int64_t minimum, int64_t if_unset);

#endif							/* LAKE_WRITE_OPTIONS_H */
