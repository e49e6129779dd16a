/*
 * Columnar in-memory storage for rows that a transaction has inserted but not
 * yet written to files.
 *
 * Rows are numbered from 0 in insertion order. They can only be appended, or
 * removed from the end when a subtransaction rolls back.
 */
#ifndef LAKE_ROW_BUFFER_H
#define LAKE_ROW_BUFFER_H

#include "base/short_copy.h"
#include "types/type.h"
#include "types/value.h"
#include "types/vector.h"

typedef struct RowBuffer RowBuffer;

/*
 * Accumulates the values of a column or nested field. The vector_append
 * functions allocate in the buffer, and throw LIMIT if lists have too many
 * elements.
 */
typedef struct VectorBuilder VectorBuilder;

/* Allocator for the variable-length values of a chunk. */
typedef struct ByteBlocks
{
	LakeArena  *arena;
	const uint32_t *row_count;	/* points to the chunk's row count */
	struct ByteBlock *newest;
	uint8_t    *next;
	size_t		left;
	size_t		size;			/* size of the block being filled */
} ByteBlocks;

/* The fields are private, and declared here only so that appending can be inlined. */
struct VectorBuilder
{
	LakeArena  *arena;			/* the chunk's arena */
	ByteBlocks *blocks;
	LakeVector	vector;			/* the values appended so far */
	uint32_t	capacity;		/* number of values the arrays can hold */
	uint32_t	first_capacity;
	size_t		width;			/* bytes per value; 0 for nested types */
	/* Writable pointers to the vector's arrays. */
	uint8_t    *values;
	uint8_t    *nulls;			/* allocated when the first NULL is added */
	uint32_t   *offsets;
	VectorBuilder *children;
};

/*
 * Creates an empty buffer, in a child of arena, with one column per top-level
 * field. schema is borrowed.
 */
extern RowBuffer *row_buffer_create(LakeArena *arena, const LakeSchema *schema);

/* Returns the schema that the buffer was created with. */
extern const LakeSchema *row_buffer_schema(const RowBuffer *buffer);

/* Returns the number of complete rows. */
extern uint64_t row_buffer_count(const RowBuffer *buffer);

/* Returns the memory allocated for rows, in bytes. */
extern size_t row_buffer_size(const RowBuffer *buffer);

/*
 * Returns the array of builders for the columns of the next row. It is valid
 * until row_buffer_end_row().
 */
extern VectorBuilder *row_buffer_columns(RowBuffer *buffer);

/* Likewise for one zero-based column. */
static inline VectorBuilder *
row_buffer_column(RowBuffer *buffer, int column)
{
	return &row_buffer_columns(buffer)[column];
}

/* Returns how many rows, at least one, can be appended to those builders a column at a time. */
extern uint32_t row_buffer_room(const RowBuffer *buffer);

/*
 * Completes count rows. Throws INTERNAL unless exactly that many values were
 * appended to each column.
 */
extern void row_buffer_end_rows(RowBuffer *buffer, uint32_t count);

static inline void
row_buffer_end_row(RowBuffer *buffer)
{
	row_buffer_end_rows(buffer, 1);
}

/* Discards the values of an incomplete row, if there is one. */
extern void row_buffer_cancel_row(RowBuffer *buffer);

/*
 * Keeps only the first count complete rows. Pointers into the removed rows
 * become invalid.
 */
extern void row_buffer_truncate(RowBuffer *buffer, uint64_t count);

/*
 * Removes all rows from a buffer of at most BATCH_MAX_ROWS, but keeps its arrays
 * for the next rows.
 */
extern void row_buffer_reuse(RowBuffer *buffer);

/*
 * Appends a NULL to a vector of any type. The functions below must match the
 * layout of the builder's type (see batch.h).
 */
extern void vector_append_null(VectorBuilder *builder);

/* Enlarges a full builder. This is the slow path of vector_builder_next(). */
extern void vector_builder_grow(VectorBuilder *builder);

/*
 * Reserves a non-NULL value of width bytes, and returns its address. The null flag
 * may be uninitialized or left over from a removed row.
 */
static inline void *
vector_builder_next(VectorBuilder *builder, size_t width)
{
	uint32_t	row = builder->vector.count;

	if (__builtin_expect(row == builder->capacity, 0))
		vector_builder_grow(builder);
	builder->vector.count = row + 1;
	if (builder->nulls != NULL)
		builder->nulls[row] = 0;
	/* A wide row has more arrays than the CPU's own prefetcher can follow. */
	__builtin_prefetch((void *) ((uintptr_t) builder->values + row * width + 128), 1);
	return builder->values + row * width;
}

/* Appends a value to a vector of booleans. */
static inline void
vector_append_bool(VectorBuilder *builder, bool value)
{
	*(uint8_t *) vector_builder_next(builder, sizeof value) = value;
}

/* Appends a value to a vector of 32-bit integers. */
static inline void
vector_append_i32(VectorBuilder *builder, int32_t value)
{
	*(int32_t *) vector_builder_next(builder, sizeof value) = value;
}

/* Appends a value to a vector of 64-bit integers. */
static inline void
vector_append_i64(VectorBuilder *builder, int64_t value)
{
	*(int64_t *) vector_builder_next(builder, sizeof value) = value;
}

/* Appends a value to a vector of 128-bit integers. */
static inline void
vector_append_i128(VectorBuilder *builder, LakeInt128 value)
{
	*(LakeInt128 *) vector_builder_next(builder, sizeof value) = value;
}

/* Appends a value to a vector of floats. */
static inline void
vector_append_f32(VectorBuilder *builder, float value)
{
	*(float *) vector_builder_next(builder, sizeof value) = value;
}

/* Appends a value to a vector of doubles. */
static inline void
vector_append_f64(VectorBuilder *builder, double value)
{
	*(double *) vector_builder_next(builder, sizeof value) = value;
}

/*
 * Appends a value of size bytes and returns its storage, which the caller must
 * fill immediately. Returns NULL if size is 0.
 */
extern uint8_t *vector_append_bytes_uninit(VectorBuilder *builder, size_t size);

/* Appends a copy of value to a vector of byte strings. */
static inline __attribute__((always_inline))
void
vector_append_bytes(VectorBuilder *builder, LakeBytes value)
{
	ByteBlocks *blocks = builder->blocks;
	uint8_t    *place = blocks->next;

	if (__builtin_expect(value.len < blocks->left, 1))
	{
		*(LakeBytes *) vector_builder_next(builder, sizeof value) = (LakeBytes) {place, value.len};
		blocks->next += value.len;
		blocks->left -= value.len;
	}
	else
		place = vector_append_bytes_uninit(builder, value.len);
	short_copy(place, value.data, value.len);
}

/*
 * Appends a non-NULL struct. The caller must then append one value to each
 * child. (For a NULL struct, vector_append_null() does that itself.)
 */
extern void vector_append_struct(VectorBuilder *builder);

/*
 * Appends a list or map of count entries. The caller must then append exactly
 * count values to each child.
 */
extern void vector_append_list(VectorBuilder *builder, uint32_t count);

/*
 * Returns the builder of a struct field (by position), of list elements (0),
 * or of map keys (0) or values (1). The buffer owns it.
 */
extern VectorBuilder *vector_child(VectorBuilder *builder, int child);

/*
 * Appends a copy of a scalar of the given type. Throws UNSUPPORTED for a
 * nested type unless the value is NULL.
 */
extern void vector_append_value(VectorBuilder *builder, const LakeType *type,
								const LakeValue *value);

/*
 * Appends a deep copy of one row of vector. Throws INTERNAL if its layout or
 * nesting differs from the builder's.
 */
extern void vector_append_copy(VectorBuilder *builder,
							   const LakeVector *vector, uint32_t row);

/*
 * Sets *columns to one vector per column, starting at row first, and returns
 * the number of rows, or 0 at the end. A batch ends no later than the next
 * multiple of BATCH_MAX_ROWS.
 *
 * The buffer owns the vectors. If first is a multiple of BATCH_MAX_ROWS, they
 * stay valid until their rows are removed, even if rows are appended.
 * Otherwise they are valid until the next call.
 */
extern uint32_t row_buffer_batch(RowBuffer *buffer, uint64_t first,
								 const LakeVector *const **columns);

/*
 * Sets *columns to the batch that has the last row, and returns its length.  The buffer must
 * not be empty.
 */
extern uint32_t row_buffer_last_batch(const RowBuffer *buffer, const LakeVector *const **columns);

#endif							/* LAKE_ROW_BUFFER_H */
