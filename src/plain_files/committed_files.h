/*
 * Listing plain Parquet files, without those that a commit log excludes.
 */
#ifndef LAKE_COMMITTED_FILES_H
#define LAKE_COMMITTED_FILES_H

#include "io/file_pattern.h"
#include "table/table_root.h"

/*
 * Like file_pattern_list(), but omits the files that the log of Spark's streaming file
 * sink or Databricks' commit markers show to be uncommitted or removed.  A pattern that
 * names one file always yields it.
 *
 * Unless it is NULL, *table is set to an Iceberg, Delta or Hudi table that holds some of
 * the files, with its path as the pattern spells it, or else to zeros.  Also throws
 * CORRUPT, UNSUPPORTED and LIMIT for a log that cannot be read.
 */
extern FileList committed_files_list(LakeArena *arena, ObjectStore *store, const char *pattern,
									 bool keeps_empty, TableRoot *table);

#endif							/* LAKE_COMMITTED_FILES_H */
