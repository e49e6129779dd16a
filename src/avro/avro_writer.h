/*
 * Writer for Avro container files. Records are encoded into a block, which is
 * compressed and written to the output when it is full.
 */
#ifndef LAKE_AVRO_WRITER_H
#define LAKE_AVRO_WRITER_H

#include "base/bytes.h"
#include "codec/codec.h"
#include "io/store.h"

typedef struct AvroWriter AvroWriter;

/*
 * Creates a writer in arena and writes the file header to output, which must
 * outlive the writer. Throws IO if no random sync marker can be generated.
 *
 * schema is the Avro schema in JSON; records are not validated against it.
 * header holds header_count metadata pairs, to
 * which "avro.schema" and "avro.codec" are added. codec is CODEC_NONE,
 * CODEC_DEFLATE, CODEC_SNAPPY_AVRO or CODEC_ZSTD, and level is its compression
 * level.
 */
extern AvroWriter *avro_writer_create(LakeArena *arena, OutputFile *output,
									  const char *schema,
									  const KeyValue *header,
									  int header_count, LakeCodec codec,
									  int32_t level);

/*
 * Appends an int or a long to the current record. All avro_write functions
 * must be called in schema order. See "Binary Encoding" in the Avro
 * specification.
 */
extern void avro_write_long(AvroWriter *writer, int64_t value);

/* Appends a boolean as one byte. */
extern void avro_write_bool(AvroWriter *writer, bool value);

/* Appends a float as four little-endian bytes. */
extern void avro_write_float(AvroWriter *writer, float value);

/* Appends a double as eight little-endian bytes. */
extern void avro_write_double(AvroWriter *writer, double value);

/* Appends a copy of a bytes or string value, prefixed with its length. */
extern void avro_write_bytes(AvroWriter *writer, LakeBytes value);

/* Appends a copy of a fixed value, whose length must match the schema. */
extern void avro_write_fixed(AvroWriter *writer, LakeBytes value);

/* Selects a union's branch by zero-based index; its value must follow. */
extern void avro_write_branch(AvroWriter *writer, int branch);

/* Begins an array. The caller must then append exactly count items. */
extern void avro_write_array_begin(AvroWriter *writer, size_t count);

/* Ends an array. This is required even if the array is empty. */
extern void avro_write_array_end(AvroWriter *writer);

/* Ends the current record, and writes the block out if it is full. */
extern void avro_writer_end_record(AvroWriter *writer);

/* Writes the last block. The caller must still finish the output. */
extern void avro_writer_finish(AvroWriter *writer);

/* Appends an int, a long or a union's branch to a datum outside any container. */
extern void avro_put_long(LakeBuffer *out, int64_t value);

/* Likewise for a bytes or string value. */
extern void avro_put_bytes(LakeBuffer *out, const void *data, size_t len);

/* Likewise for a C string. */
extern void avro_put_text(LakeBuffer *out, const char *text);

#endif							/* LAKE_AVRO_WRITER_H */
