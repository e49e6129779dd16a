/*
 * Reading lists, maps and structs.  First, each leaf's levels and values are
 * read for a batch of rows.  Then the levels are converted into nested
 * vectors with NULL maps and offsets (a columnar form of Dremel record
 * assembly).
 */
#ifndef LAKE_NESTED_READER_H
#define LAKE_NESTED_READER_H

#include "parquet/format/file_metadata.h"
#include "parquet/read/column_reader.h"
#include "types/vector.h"

/*
 * Skips the pending rows and reads the given number of rows into leaf->reps,
 * defs and decoded, setting level_count and value_count.  The results are
 * valid until the next call.  Throws page decoding errors, and LIMIT above
 * PARQUET_MAX_BATCH_LEVELS levels.
 */
extern void leaf_read_levels(LeafReader *leaf, uint32_t rows);

/* Throws CORRUPT if levels remain after the row group's last row was read. */
extern void leaf_check_end(const LeafReader *leaf);

#endif							/* LAKE_NESTED_READER_H */
