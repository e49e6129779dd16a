/*
 * Writes Hudi log files.
 */
#ifndef LAKE_HUDI_LOG_WRITER_H
#define LAKE_HUDI_LOG_WRITER_H

#include "base/bytes.h"
#include "hudi/hudi_log.h"
#include "table/changes.h"

typedef struct HudiLogWriter HudiLogWriter;

/*
 * Creates a writer in arena for a log file of the commit at instant.  avro_schema is the
 * table's schema in JSON, with or without the meta fields.  write is HudiLayout.files, so the
 * schema has none of the types that hudi_layout_create() refuses.  output and write are
 * borrowed.  The writer buffers one block of about 8 MB.  The format is the same in table
 * versions 6, 8 and 9.
 */
extern HudiLogWriter *hudi_log_writer_create(LakeArena *arena, OutputFile *output, int64_t instant,
											 const char *avro_schema, const WriteOptions *write);

/*
 * Appends count rows.  columns has a vector for each top-level field of write->schema, in the
 * layout of batch.h.  selection has their row numbers, or is NULL for the first count rows.
 * Throws INVALID for a value that the Avro type cannot hold, such as NULL outside a union.
 */
extern void hudi_log_write_rows(HudiLogWriter *writer, const LakeVector *const *columns,
								const uint32_t *selection, uint32_t count);

/*
 * Appends the deletion of a record key in a partition path.  It applies whatever the record's
 * ordering value is.  Rows and deletions get separate blocks, in no particular order, so a
 * file must not have both for one key.
 */
extern void hudi_log_write_delete(HudiLogWriter *writer, LakeBytes key, const char *partition);

/*
 * Writes the last blocks and finishes the output.  Sets the size, the record count (without
 * deletions) and the metrics of file, which are allocated in arena.
 */
extern void hudi_log_writer_finish(HudiLogWriter *writer, LakeArena *arena, WrittenFile *file);

/*
 * Appends a complete block to out.  Hudi technical specification, "Log File Format".
 */
extern void hudi_log_append_block(LakeBuffer *out, HudiBlockType type, int64_t instant,
								  const char *avro_schema, LakeBytes content);

#endif							/* LAKE_HUDI_LOG_WRITER_H */
