/*
 * Encoder for the Thrift compact protocol, in which Parquet stores metadata.
 * Maps, sets and doubles are omitted because no structure we write uses them.
 */
#ifndef LAKE_THRIFT_WRITER_H
#define LAKE_THRIFT_WRITER_H

#include "base/bytes.h"

/* maximum struct nesting; a schema element's TimeUnit, the deepest, needs 6 */
#define THRIFT_OUTPUT_DEPTH 8

/*
 * Encoder state. Set out and zero the rest to start writing the fields of the
 * outermost struct.
 */
typedef struct ThriftOutput
{
	LakeBuffer *out;
	int			depth;
	int32_t		last[THRIFT_OUTPUT_DEPTH];	/* previous field ID per depth */
} ThriftOutput;

/* Write a boolean as field "id" of the current struct. */
extern void thrift_write_bool(ThriftOutput *output, int32_t id, bool value);

/* Write a byte as field "id" of the current struct. */
extern void thrift_write_byte(ThriftOutput *output, int32_t id, int8_t value);

/* Write a 32-bit integer as field "id" of the current struct. */
extern void thrift_write_i32(ThriftOutput *output, int32_t id, int32_t value);

/* Write a 64-bit integer as field "id" of the current struct. */
extern void thrift_write_i64(ThriftOutput *output, int32_t id, int64_t value);

/* Write len bytes as a binary field. */
extern void thrift_write_binary(ThriftOutput *output, int32_t id,
								const void *data, size_t len);

/* Write a null-terminated string as a binary field. */
extern void thrift_write_text(ThriftOutput *output, int32_t id,
							  const char *text);

/*
 * Begin a list field whose elements have the given THRIFT_ type. The caller
 * must then append exactly count elements with the thrift_add functions.
 */
extern void thrift_write_list(ThriftOutput *output, int32_t id, int type,
							  size_t count);

/* Begin a struct field. Throws INTERNAL beyond THRIFT_OUTPUT_DEPTH. */
extern void thrift_begin(ThriftOutput *output, int32_t id);

/* End the current struct. The outermost struct must be ended too. */
extern void thrift_end(ThriftOutput *output);

/* Write an empty struct field, as used for many union members. */
extern void thrift_write_empty(ThriftOutput *output, int32_t id);

/* Append a boolean to the current list. */
extern void thrift_add_bool(ThriftOutput *output, bool value);

/* Append an i32 or i64 to the current list. */
extern void thrift_add_integer(ThriftOutput *output, int64_t value);

/* Append a binary value of len bytes to the current list. */
extern void thrift_add_binary(ThriftOutput *output, const void *data,
							  size_t len);

/* Append a C string, without its terminator, to the current list. */
extern void thrift_add_text(ThriftOutput *output, const char *text);

/*
 * Begin a struct as a list element; close it with thrift_end. Throws INTERNAL
 * beyond THRIFT_OUTPUT_DEPTH.
 */
extern void thrift_add_struct(ThriftOutput *output);

#endif							/* LAKE_THRIFT_WRITER_H */
