/*
 * Columnar in-memory row storage.
 *
 * A buffer is a sequence of chunks of up to BATCH_MAX_ROWS rows. Each chunk
 * has its own arena and one builder per column, which owns the arrays of a
 * LakeVector. The first chunk's arrays start small and double, because many
 * transactions insert only one row. Rows are added and removed only at the
 * end.
 *
 * Variable-length values are copied into blocks ("blocks") that never move,
 * so vectors can point into them. A block is freed when the row that caused
 * its allocation is removed.
 */
#include <string.h>

#include "base/bytes.h"
#include "runtime/array.h"
#include "types/batch.h"
#include "types/row_buffer.h"
#include "types/variant_encoding.h"

#define FIRST_CAPACITY	16
#define FIRST_BLOCK_SIZE		256
#define MAX_BLOCK_SIZE		((size_t) 64 << 10)

typedef struct ByteBlock
{
	struct ByteBlock *previous;
	uint32_t	first_row;		/* no earlier row of the chunk points into it */
	uint8_t		bytes[];
} ByteBlock;

typedef struct Chunk
{
	LakeArena  *arena;
	ByteBlocks	blocks;
	uint32_t	row_count;
	size_t		full_size;		/* bytes used when the next chunk was added */
	VectorBuilder *columns;
	const LakeVector **vectors; /* one per column */
} Chunk;

struct RowBuffer
{
	LakeArena  *arena;
	const LakeSchema *schema;
	LAKE_ARRAY(Chunk *) chunks;	/* all but the last are full */
	Chunk	   *last;			/* NULL if there are no chunks */
	uint64_t	count;
	bool		in_row;			/* might there be an incomplete row? */
	size_t		full_size;		/* bytes in all chunks but the last */
	/* Result of row_buffer_batch() when it starts within a chunk. */
	LakeVector *slices;
	const LakeVector **slice_pointers;
};

/* ---- builders ---- */

static void
builder_init(VectorBuilder *builder, Chunk *chunk, const LakeType *type,
			 uint32_t first_capacity)
{
	builder->first_capacity = first_capacity;
	builder->arena = chunk->arena;
	builder->blocks = &chunk->blocks;
	builder->vector.layout = lake_type_layout(type);
	builder->width = vector_layout_width(builder->vector.layout);
	if (builder->width > 0)
		return;
	type = lake_type_storage(type);
	builder->vector.child_count = (uint32_t) type->field_count;
	builder->children = lake_alloc_array(chunk->arena,
										 (size_t) type->field_count + 1,
										 sizeof *builder->children);
	builder->vector.children = lake_alloc_array(chunk->arena,
												(size_t) type->field_count + 1,
												sizeof(LakeVector *));
	for (int i = 0; i < type->field_count; i++)
	{
		builder_init(&builder->children[i], chunk, type->fields[i].type,
					 first_capacity);
		builder->vector.children[i] = &builder->children[i].vector;
	}
}

static bool
has_offsets(const VectorBuilder *builder)
{
	return builder->vector.layout == VECTOR_LIST ||
		builder->vector.layout == VECTOR_MAP;
}

/* Returns a larger copy of an array, without freeing the original. */
static void *
grown(const VectorBuilder *builder, const void *old, size_t old_size,
	  size_t size)
{
	uint8_t    *array = lake_alloc_raw(builder->arena, size);

	if (old_size > 0)
		memcpy(array, old, old_size);
	return array;
}

/*
 * Double the builder's capacity. The old arrays are not freed, because a
 * statement may be scanning them while it inserts more rows.
 */
void
vector_builder_grow(VectorBuilder *builder)
{
	size_t		old = builder->capacity;
	size_t		capacity = old == 0 ? builder->first_capacity : old * 2;

	if (capacity > UINT32_MAX / 2)
		lake_throw(LAKE_ERROR_LIMIT,
				   "too many list elements in one statement");
	if (builder->width > 0)
		builder->values = grown(builder, builder->values,
								old * builder->width,
								capacity * builder->width);
	if (builder->nulls != NULL)
		builder->nulls = grown(builder, builder->nulls, old, capacity);
	if (has_offsets(builder))
	{
		builder->offsets = grown(builder, builder->offsets,
								 old == 0 ? 0 : (old + 1) * sizeof(uint32_t),
								 (capacity + 1) * sizeof(uint32_t));
		if (old == 0)
			builder->offsets[0] = 0;
	}
	builder->capacity = (uint32_t) capacity;
	builder->vector.values = builder->values;
	builder->vector.nulls = builder->nulls;
	builder->vector.offsets = builder->offsets;
}

/* Reserves the next value and returns its index. */
static inline uint32_t
next_row(VectorBuilder *builder)
{
	if (builder->vector.count == builder->capacity)
		vector_builder_grow(builder);
	return builder->vector.count++;
}

void
vector_append_null(VectorBuilder *builder)
{
	uint32_t	row = next_row(builder);

	if (builder->nulls == NULL)
	{
		builder->nulls = lake_alloc(builder->arena, builder->capacity);
		builder->vector.nulls = builder->nulls;
	}
	builder->nulls[row] = 1;
	if (builder->width > 0)
		memset(builder->values + row * builder->width, 0, builder->width);
	else if (has_offsets(builder))
		builder->offsets[row + 1] = builder->offsets[row];
	else
	{
		for (uint32_t i = 0; i < builder->vector.child_count; i++)
			vector_append_null(&builder->children[i]);
	}
}

static uint8_t *
blocks_add(ByteBlocks *blocks, size_t size)
{
	ByteBlock  *block = lake_alloc_raw(blocks->arena, sizeof *block + size);

	block->previous = blocks->newest;
	block->first_row = *blocks->row_count;
	blocks->newest = block;
	return block->bytes;
}

/* Frees the blocks that hold only bytes of rows that have been removed. */
static void
blocks_truncate(ByteBlocks *blocks)
{
	while (blocks->newest != NULL &&
		   blocks->newest->first_row >= *blocks->row_count)
	{
		ByteBlock  *block = blocks->newest;

		blocks->newest = block->previous;
		blocks->left = blocks->size = 0;
		lake_free(blocks->arena, block);
	}
}

static uint8_t *
blocks_alloc(ByteBlocks *blocks, size_t size)
{
	uint8_t    *place;

	if (size > blocks->left)
	{
		size_t		next = blocks->size == 0 ? FIRST_BLOCK_SIZE :
			blocks->size < MAX_BLOCK_SIZE ? blocks->size * 2 : MAX_BLOCK_SIZE;

		/* A large value gets its own block. */
		if (size >= next / 2)
			return blocks_add(blocks, size);
		blocks->next = blocks_add(blocks, next - sizeof(ByteBlock));
		blocks->left = next - sizeof(ByteBlock);
		blocks->size = next;
	}
	place = blocks->next;
	blocks->next += size;
	blocks->left -= size;
	return place;
}

uint8_t *
vector_append_bytes_uninit(VectorBuilder *builder, size_t size)
{
	uint8_t    *place = size == 0 ? NULL :
		blocks_alloc(builder->blocks, size);
	uint32_t	row = next_row(builder);
	LakeBytes  *values = (LakeBytes *) (void *) builder->values;

	if (builder->nulls != NULL)
		builder->nulls[row] = 0;
	/* Even an empty value needs a non-NULL data pointer. */
	values[row].data = place == NULL ? (const uint8_t *) "" : place;
	values[row].len = size;
	return place;
}

void
vector_append_struct(VectorBuilder *builder)
{
	uint32_t	row = next_row(builder);

	if (builder->nulls != NULL)
		builder->nulls[row] = 0;
}

void
vector_append_list(VectorBuilder *builder, uint32_t count)
{
	uint32_t	row = next_row(builder);

	if (count > UINT32_MAX - builder->offsets[row])
		lake_throw(LAKE_ERROR_LIMIT,
				   "too many list elements in one statement");
	if (builder->nulls != NULL)
		builder->nulls[row] = 0;
	builder->offsets[row + 1] = builder->offsets[row] + count;
}

VectorBuilder *
vector_child(VectorBuilder *builder, int child)
{
	return &builder->children[child];
}

void
vector_append_value(VectorBuilder *builder, const LakeType *type,
					const LakeValue *value)
{
	if (value->is_null)
	{
		vector_append_null(builder);
		return;
	}
	switch (builder->vector.layout)
	{
		case VECTOR_BOOL:
			vector_append_bool(builder, value->i != 0);
			break;
		case VECTOR_I32:
			vector_append_i32(builder, (int32_t) value->i);
			break;
		case VECTOR_I64:
			vector_append_i64(builder, type->kind == LAKE_DECIMAL ?
							  (int64_t) value->decimal : value->i);
			break;
		case VECTOR_I128:
			vector_append_i128(builder, value->decimal);
			break;
		case VECTOR_F32:
			vector_append_f32(builder, (float) value->d);
			break;
		case VECTOR_F64:
			vector_append_f64(builder, value->d);
			break;
		case VECTOR_BYTES:
			vector_append_bytes(builder, value->bytes);
			break;
		case VECTOR_LIST:
		case VECTOR_MAP:
		case VECTOR_STRUCT:
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot convert a scalar to a nested type");
	}
}

static void
copy_scalar(VectorBuilder *builder, const LakeVector *vector, uint32_t row)
{
	const void *value = vector_value(vector, row);

	if (builder->vector.layout == VECTOR_BYTES)
	{
		vector_append_bytes(builder, *(const LakeBytes *) value);
		return;
	}
	row = next_row(builder);
	if (builder->nulls != NULL)
		builder->nulls[row] = 0;
	memcpy(builder->values + row * builder->width, value, builder->width);
}

void
vector_append_copy(VectorBuilder *builder, const LakeVector *vector,
				   uint32_t row)
{
	if (builder->vector.layout != vector->layout ||
		(builder->width == 0 &&
		 builder->vector.child_count != vector->child_count))
		lake_throw(LAKE_ERROR_INTERNAL,
				   "cannot copy between vectors of different layouts");
	if (vector_is_null(vector, row))
		vector_append_null(builder);
	else if (builder->width > 0)
		copy_scalar(builder, vector, row);
	else if (!has_offsets(builder))
	{
		vector_append_struct(builder);
		for (uint32_t i = 0; i < vector->child_count; i++)
			vector_append_copy(&builder->children[i], vector->children[i],
							   row);
	}
	else
	{
		uint32_t	first = vector->offsets[row];
		uint32_t	end = vector->offsets[row + 1];

		vector_append_list(builder, end - first);
		for (uint32_t i = 0; i < vector->child_count; i++)
		{
			for (uint32_t at = first; at < end; at++)
				vector_append_copy(&builder->children[i],
								   vector->children[i], at);
		}
	}
}

/* Keeps only the first count values and their nested elements. */
static void
builder_truncate(VectorBuilder *builder, uint32_t count)
{
	if (count >= builder->vector.count)
		return;
	for (uint32_t i = 0; i < builder->vector.child_count; i++)
		builder_truncate(&builder->children[i],
						 has_offsets(builder) ? builder->offsets[count] :
						 count);
	builder->vector.count = count;
}

/* ---- chunks ---- */

static Chunk *
add_chunk(RowBuffer *buffer)
{
	LakeArena  *arena = lake_arena_create(buffer->arena, "lake rows");
	Chunk	   *chunk = lake_alloc(arena, sizeof *chunk);
	Chunk	   *last = buffer->last;
	size_t		count = (size_t) buffer->schema->field_count;

	chunk->arena = arena;
	chunk->blocks.arena = arena;
	chunk->blocks.row_count = &chunk->row_count;
	chunk->columns = lake_alloc_array(arena, count + 1,
									  sizeof *chunk->columns);
	chunk->vectors = lake_alloc_array(arena, count + 1,
									  sizeof *chunk->vectors);
	for (size_t i = 0; i < count; i++)
	{
		builder_init(&chunk->columns[i], chunk,
					 buffer->schema->fields[i].type,
					 last == NULL ? FIRST_CAPACITY : BATCH_MAX_ROWS);
		chunk->vectors[i] = &chunk->columns[i].vector;
	}
	if (last != NULL)
	{
		last->full_size = lake_arena_size(last->arena);
		buffer->full_size += last->full_size;
	}
	lake_array_append(&buffer->chunks, chunk);
	buffer->last = chunk;
	return chunk;
}

RowBuffer *
row_buffer_create(LakeArena *arena, const LakeSchema *schema)
{
	LakeArena  *own = lake_arena_create(arena, "lake row buffer");
	RowBuffer  *buffer = lake_alloc(own, sizeof *buffer);
	size_t		count = (size_t) schema->field_count + 1;

	buffer->arena = own;
	buffer->schema = schema;
	lake_array_init(&buffer->chunks, own);
	buffer->slices = lake_alloc_array(own, count, sizeof *buffer->slices);
	buffer->slice_pointers = lake_alloc_array(own, count,
											  sizeof *buffer->slice_pointers);
	return buffer;
}

const LakeSchema *
row_buffer_schema(const RowBuffer *buffer)
{
	return buffer->schema;
}

uint64_t
row_buffer_count(const RowBuffer *buffer)
{
	return buffer->count;
}

size_t
row_buffer_size(const RowBuffer *buffer)
{
	return buffer->full_size +
		(buffer->last == NULL ? 0 : lake_arena_size(buffer->last->arena));
}

VectorBuilder *
row_buffer_columns(RowBuffer *buffer)
{
	Chunk	   *chunk = buffer->last;

	if (chunk == NULL || chunk->row_count == BATCH_MAX_ROWS)
		chunk = add_chunk(buffer);
	buffer->in_row = true;
	return chunk->columns;
}

uint32_t
row_buffer_room(const RowBuffer *buffer)
{
	return BATCH_MAX_ROWS - (uint32_t) (buffer->count % BATCH_MAX_ROWS);
}

void
row_buffer_end_rows(RowBuffer *buffer, uint32_t count)
{
	Chunk	   *chunk = buffer->last;

	for (int i = 0; i < buffer->schema->field_count; i++)
	{
		if (chunk->columns[i].vector.count != chunk->row_count + count)
			lake_throw(LAKE_ERROR_INTERNAL,
					   "buffered row has %u values for column \"%s\", expected %u",
					   chunk->columns[i].vector.count - chunk->row_count,
					   buffer->schema->fields[i].name, count);
	}
	chunk->row_count += count;
	buffer->count += count;
	buffer->in_row = false;
}

/* Removes the values that follow the last complete row. */
static void
trim_columns(RowBuffer *buffer)
{
	Chunk	   *chunk = buffer->last;

	if (chunk == NULL)
		return;
	for (int i = 0; i < buffer->schema->field_count; i++)
		builder_truncate(&chunk->columns[i], chunk->row_count);
}

void
row_buffer_cancel_row(RowBuffer *buffer)
{
	if (buffer->in_row)
		trim_columns(buffer);
}

void
row_buffer_truncate(RowBuffer *buffer, uint64_t count)
{
	Chunk	   *chunk;

	if (count >= buffer->count)
	{
		row_buffer_cancel_row(buffer);
		return;
	}
	while ((chunk = buffer->last) != NULL)
	{
		uint64_t	before = (buffer->chunks.count - 1) *
			(uint64_t) BATCH_MAX_ROWS;

		if (before < count)
		{
			chunk->row_count = (uint32_t) (count - before);
			blocks_truncate(&chunk->blocks);
			break;
		}
		lake_arena_destroy(chunk->arena);
		buffer->chunks.count--;
		buffer->last = before == 0 ? NULL :
			buffer->chunks.items[buffer->chunks.count - 1];
		if (buffer->last != NULL)
			buffer->full_size -= buffer->last->full_size;
	}
	buffer->count = count;
	trim_columns(buffer);
}

void
row_buffer_reuse(RowBuffer *buffer)
{
	if (buffer->last == NULL)
		return;
	buffer->count = buffer->last->row_count = 0;
	blocks_truncate(&buffer->last->blocks);
	trim_columns(buffer);
}

/* Sets *out to a view of vector that starts at row first. */
static void
slice(const LakeVector *vector, uint32_t first, LakeArena *arena,
	  LakeVector *out)
{
	size_t		width = vector_layout_width(vector->layout);

	*out = *vector;
	out->count -= first;
	if (vector->nulls != NULL)
		out->nulls = vector->nulls + first;
	if (width > 0)
		out->values = (const char *) vector->values + first * width;
	else if (vector->layout != VECTOR_STRUCT)
		out->offsets = vector->offsets + first;
	else
	{
		out->children = lake_alloc_array(arena, vector->child_count + 1,
										 sizeof(LakeVector *));
		for (uint32_t i = 0; i < vector->child_count; i++)
		{
			out->children[i] = lake_alloc(arena, sizeof(LakeVector));
			slice(vector->children[i], first, arena, out->children[i]);
		}
	}
}

uint32_t
row_buffer_batch(RowBuffer *buffer, uint64_t first,
				 const LakeVector *const **columns)
{
	Chunk	   *chunk;
	uint32_t	skipped = (uint32_t) (first % BATCH_MAX_ROWS);

	if (first >= buffer->count)
		return 0;
	chunk = buffer->chunks.items[first / BATCH_MAX_ROWS];
	*columns = chunk->vectors;
	if (skipped > 0)
	{
		for (int i = 0; i < buffer->schema->field_count; i++)
		{
			slice(chunk->vectors[i], skipped, chunk->arena,
				  &buffer->slices[i]);
			buffer->slice_pointers[i] = &buffer->slices[i];
		}
		*columns = buffer->slice_pointers;
	}
	return chunk->row_count - skipped;
}

uint32_t
row_buffer_last_batch(const RowBuffer *buffer, const LakeVector *const **columns)
{
	const Chunk *chunk = buffer->chunks.items[(buffer->count - 1) / BATCH_MAX_ROWS];

	*columns = chunk->vectors;
	return chunk->row_count;
}
