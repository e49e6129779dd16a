/*
 * Writing a Parquet file that belongs to no table.
 */
#ifndef LAKE_PLAIN_WRITER_H
#define LAKE_PLAIN_WRITER_H

#include "io/store.h"
#include "types/row_buffer.h"

typedef struct PlainWriter PlainWriter;

/*
 * Creates a writer in arena, borrowing output and schema.  A row group ends when
 * it takes memory_limit bytes.  Throws UNSUPPORTED for an unwritable schema.
 */
extern PlainWriter *plain_writer_create(LakeArena *arena, OutputFile *output,
										const LakeSchema *schema, size_t memory_limit);

/* Writes all rows of a buffer that has the writer's schema. */
extern void plain_writer_write(PlainWriter *writer, RowBuffer *rows);

/* Writes the footer.  The caller must then finish the output. */
extern void plain_writer_finish(PlainWriter *writer);

#endif							/* LAKE_PLAIN_WRITER_H */
