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

/* Writes a boolean as field "id" of the current struct. */
extern void thrift_write_bool(ThriftOutput *output, int32_t id, bool value);

/* Writes a byte as field "id" of the current struct. */
extern void thrift_write_byte(ThriftOutput *output, int32_t id, int8_t value);

/* Writes a 32-bit integer as field "id" of the current struct. */
extern void thrift_write_i32(ThriftOutput *output, int32_t id, int32_t value);

/* Writes a 64-bit integer as field "id" of the current struct. */
extern void thrift_write_i64(ThriftOutput *output, int32_t id, int64_t value);

/* Writes len bytes as a binary field. */
extern void thrift_write_binary(ThriftOutput *output, int32_t id,
								const void *data, size_t len);

/* Writes a null-terminated string as a binary field. */
extern void thrift_write_text(ThriftOutput *output, int32_t id,
							  const char *text);

/*
 * Begins a list field whose elements have the given THRIFT_ type. The caller
 * must then append exactly count elements with the thrift_add functions.
 */
extern void thrift_write_list(ThriftOutput *output, int32_t id, int type,
							  size_t count);

/* Begins a struct field. Throws INTERNAL beyond THRIFT_OUTPUT_DEPTH. */
extern void thrift_begin(ThriftOutput *output, int32_t id);

/* Ends the current struct. The outermost struct must be ended too. */
extern void thrift_end(ThriftOutput *output);

/* Writes an empty struct field, as used for many union members. */
extern void thrift_write_empty(ThriftOutput *output, int32_t id);

/* Appends a boolean to the current list. */
extern void thrift_add_bool(ThriftOutput *output, bool value);

/* Appends an i32 or i64 to the current list. */
extern void thrift_add_integer(ThriftOutput *output, int64_t value);

/* Appends a binary value of len bytes to the current list. */
extern void thrift_add_binary(ThriftOutput *output, const void *data,
							  size_t len);

/* Appends a C string, without its terminator, to the current list. */
extern void thrift_add_text(ThriftOutput *output, const char *text);

/*
 * Begins a struct as a list element; close it with thrift_end. Throws INTERNAL
 * beyond THRIFT_OUTPUT_DEPTH.
 */
extern void thrift_add_struct(ThriftOutput *output);

#endif							/* LAKE_THRIFT_WRITER_H */
