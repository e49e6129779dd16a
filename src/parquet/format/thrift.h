/*
 * Decoder for the Thrift compact protocol, in which Parquet stores its
 * metadata.
 */
#ifndef LAKE_THRIFT_H
#define LAKE_THRIFT_H

#include "base/bytes.h"

enum
{
	THRIFT_STOP,
	THRIFT_TRUE,
	THRIFT_FALSE,
	THRIFT_BYTE,
	THRIFT_I16,
	THRIFT_I32,
	THRIFT_I64,
	THRIFT_DOUBLE,
	THRIFT_BINARY,
	THRIFT_LIST,
	THRIFT_SET,
	THRIFT_MAP,
	THRIFT_STRUCT,
	THRIFT_UUID
};

/*
 * A field header.  Initialize it to {0} before reading each struct, because
 * field IDs are delta-encoded.
 */
typedef struct ThriftField
{
	int			type;
	int32_t		id;
} ThriftField;

/*
 * Unless noted otherwise, these functions advance the cursor and throw
 * CORRUPT if the input is truncated, malformed or of the wrong type.  field
 * is the header obtained from thrift_next() or thrift_list().
 */

/* Reads the next field header. Returns false at the end of the struct. */
extern bool thrift_next(ByteCursor *cursor, ThriftField *field);

/* Reads an integer of any Thrift width. */
extern int64_t thrift_i64(ByteCursor *cursor, const ThriftField *field);

/* Reads an integer of any Thrift width; its value must fit in 32 bits. */
extern int32_t thrift_i32(ByteCursor *cursor, const ThriftField *field);

/*
 * Returns a boolean field's value, which is stored in its header.  Not usable
 * for list elements.
 */
extern bool thrift_bool(ByteCursor *cursor, const ThriftField *field);

/* Reads a string or binary value. The result points into the input. */
extern LakeBytes thrift_binary(ByteCursor *cursor, const ThriftField *field);

/* Checks that field is a struct; the caller then reads its fields. */
extern void thrift_struct(ByteCursor *cursor, const ThriftField *field);

/*
 * Reads a list or set header and returns the element count, which never exceeds
 * the remaining bytes.  Sets *element to the header with which to read each
 * element.
 */
extern uint32_t thrift_list(ByteCursor *cursor, const ThriftField *field,
							ThriftField *element);

/* Skips a field's value, including any nested values. */
extern void thrift_skip(ByteCursor *cursor, const ThriftField *field);

/*
 * Returns true if bytes starts with a complete, well-formed struct.  Never
 * throws.  After this check, a caller can avoid errors by testing each
 * field's type before reading it.
 */
extern bool thrift_is_struct(LakeBytes bytes);

/*
 * Stores the size in bytes of the struct at the cursor in *size, without
 * moving the cursor.  Returns false if the struct is truncated.
 */
extern bool thrift_measure_struct(const ByteCursor *cursor, size_t *size);

#endif							/* LAKE_THRIFT_H */
