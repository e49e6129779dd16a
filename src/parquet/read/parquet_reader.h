/*
 * The public row group reader.  It tracks a separate position for each
 * requested top-level field and owns one LeafReader per leaf.  A primitive
 * field is read directly from its leaf; a nested field is assembled from the
 * levels and values of all its leaves.
 */
#ifndef LAKE_PARQUET_READER_H
#define LAKE_PARQUET_READER_H

#include "parquet/format/parquet.h"
#include "types/vector.h"

/*
 * A reader returns column vectors from one row group at a time.  Each column
 * (a top-level field) advances independently.  Pages are fetched and
 * decompressed on demand, so skipping rows is cheap.
 */
typedef struct ParquetReader ParquetReader;

/*
 * Creates a reader in arena for the given top-level fields of file, which must
 * outlive it.  A field within structs can be a column too, which is
 * NULL where a struct is.  Later calls identify a column by its index in columns.
 */
extern ParquetReader *parquet_reader_create(LakeArena *arena,
											const ParquetFile *file,
											const ParquetField *const *columns,
											int column_count);

/*
 * Declares, before the first read, that a column is used to filter rows.
 *
 * If the store can prefetch, the first read in a row group fetches columns in
 * one batch.  Filter columns form a batch of their own, so the others are not
 * fetched for a row group in which no row qualifies.
 */
extern void parquet_reader_mark_filter(ParquetReader *reader, int column);

/*
 * Position all columns at the start of a row group, invalidating earlier
 * vectors.  Throws CORRUPT for invalid column chunk metadata, and UNSUPPORTED
 * for a chunk that needs an unsupported feature such as encryption.
 */
extern void parquet_reader_begin(ParquetReader *reader, int row_group);

/*
 * Starts a row group as parquet_reader_begin() does, declaring that only the
 * given row ranges will be read (all rows if count is 0).  With an offset
 * index, this avoids fetching unneeded pages.  The caller must still skip the
 * rows between ranges.  The ranges must be sorted and disjoint, and are
 * borrowed until the next row group begins.
 */
extern void parquet_reader_begin_rows(ParquetReader *reader, int row_group,
									  const ParquetRows *ranges, int count);

/*
 * Finishes the current row group, if any.  Where an offset index was loaded,
 * the remaining pages are counted as skipped.
 */
extern void parquet_reader_end(ParquetReader *reader);

/*
 * Estimates the average decoded bytes of a row of the current row group, in the reader's
 * columns.  This follows from what the footer claims, and can be any number.
 */
extern double parquet_reader_row_width(const ParquetReader *reader);

/* Likewise, for the widest of their leaves alone. */
extern double parquet_reader_leaf_width(const ParquetReader *reader);

/*
 * Estimates the rows in a page of the primitive column whose pages are shortest, from those that
 * were read last.  Returns UINT32_MAX if nothing is known.
 */
extern uint32_t parquet_reader_page_rows(const ParquetReader *reader);

/*
 * Reads the next count rows of a column.  The vector belongs to the reader and
 * is valid until that column is next read or skipped, or another row group
 * begins.  Its dictionaries remain valid until another row group begins.
 *
 * Throws CORRUPT, UNSUPPORTED or LIMIT if a page cannot be decoded, and
 * INTERNAL if fewer than count rows remain in the row group.
 */
extern const LakeVector *parquet_reader_read(ParquetReader *reader, int column,
											 uint32_t count);

/* Returns the result of a column's last read again.  Throws INTERNAL unless that has succeeded. */
extern const LakeVector *parquet_reader_last(const ParquetReader *reader, int column);

/*
 * Skips count rows of a column; the work is deferred until its next read.
 * Throws INTERNAL if fewer than count rows remain in the row group.
 */
extern void parquet_reader_skip(ParquetReader *reader, int column,
								uint64_t count);

/* Returns the number of rows a column has read or skipped in this row group. */
extern uint64_t parquet_reader_position(const ParquetReader *reader,
										int column);

/* Returns the reader's live counters, which cover all row groups so far. */
extern const ParquetReaderCounters *parquet_reader_counters(
															const ParquetReader *reader);

/*
 * Says that only the first rows of the row group just begun may be read.  The rest of a
 * remote file's chunks is then requested only when reading goes on.
 */
extern void parquet_reader_start_small(ParquetReader *reader);

#endif							/* LAKE_PARQUET_READER_H */
