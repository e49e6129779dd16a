/*
 * Writing a Parquet file that belongs to no table.
 */
#ifndef LAKE_PLAIN_WRITER_H
#define LAKE_PLAIN_WRITER_H

#include "parquet/write/parquet_writer.h"
#include "types/row_buffer.h"

typedef struct PlainWriter PlainWriter;

/*
 * Creates a writer in arena, borrowing output and schema.  A row group ends when
 * it takes memory_limit bytes.  Throws UNSUPPORTED for an unwritable schema.
 * If output is NULL, the caller ends row groups with parquet_writer_pack().
 * The footer has PROPERTY_INFINITY, so the schema must reserve those values.
 */
extern PlainWriter *plain_writer_create(LakeArena *arena, OutputFile *output,
										const LakeSchema *schema, LakeCodec codec,
										size_t memory_limit);

/* Writes all rows of a buffer that has the writer's schema. */
extern void plain_writer_write(PlainWriter *writer, RowBuffer *rows);

/* For a writer without output: is it time to end the row group? */
extern bool plain_writer_is_full(const PlainWriter *writer);

/* Returns the underlying writer, with which the caller packs row groups or finishes the file. */
extern ParquetWriter *plain_writer_parquet(const PlainWriter *writer);

#endif							/* LAKE_PLAIN_WRITER_H */
