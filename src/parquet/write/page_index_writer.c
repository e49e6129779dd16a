/*
 * Serialization of the Parquet page index, which lets readers skip pages. A
 * chunk's column index holds the bounds of its pages, and its offset index
 * their locations. Both are buffered until all row groups are written.
 *
 * See PageIndex.md, and ColumnIndex and OffsetIndex in parquet.thrift.
 */
#include "parquet/format/parquet_stats.h"
#include "parquet/format/thrift.h"
#include "parquet/format/thrift_writer.h"
#include "parquet/write/page_index_writer.h"
#include "types/vector.h"

/* BoundaryOrder in parquet.thrift */
enum
{
	BOUNDARY_UNORDERED,
	BOUNDARY_ASCENDING,
	BOUNDARY_DESCENDING
};

/*
 * Does every page with values have both bounds? A column index can omit bounds
 * only by marking a page as all NULL, which would make readers skip its
 * values.
 */
static bool
has_all_bounds(const PageRecord *pages, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
	{
		if (!pages[i].is_null && (pages[i].bounds[0].bytes.data == NULL ||
								  pages[i].bounds[1].bytes.data == NULL))
			return false;
	}
	return true;
}

/* Determines whether both minimums and maximums are sorted across pages. */
static void
compare_adjacent(const ParquetField *field, LakeArena *arena,
				 const PageRecord *pages, uint32_t count, bool *ascending,
				 bool *descending)
{
	size_t		width = vector_layout_width(field->layout);
	uint8_t    *last = NULL;

	*ascending = *descending = true;
	for (uint32_t i = 0; i < count; i++)
	{
		uint8_t    *next;
		uint8_t		nulls[2];

		if (pages[i].is_null)
			continue;
		next = lake_alloc(arena, 2 * width);
		if (!bounds_decode(field, pages[i].bounds[0].bytes,
						   pages[i].bounds[1].bytes, next, nulls))
		{
			*ascending = *descending = false;
			return;
		}
		for (size_t side = 0; last != NULL && side < 2; side++)
		{
			if (bounds_are_inverted(field, last + side * width,
									next + side * width))
				*ascending = false;
			if (bounds_are_inverted(field, next + side * width,
									last + side * width))
				*descending = false;
		}
		last = next;
	}
}

static int32_t
boundary_order(const ParquetField *field, LakeArena *arena,
			   const PageRecord *pages, uint32_t count)
{
	LakeArena  *work = lake_arena_create(arena, "Parquet boundary order");
	bool		ascending;
	bool		descending;

	compare_adjacent(field, work, pages, count, &ascending, &descending);
	lake_arena_destroy(work);
	if (ascending)
		return BOUNDARY_ASCENDING;
	return descending ? BOUNDARY_DESCENDING : BOUNDARY_UNORDERED;
}

/* Appends a ColumnIndex. */
static void
write_columns(LakeBuffer *out, const ParquetField *field,
			  const PageRecord *pages, uint32_t count)
{
	ThriftOutput output = {.out = out};
	int32_t		order = boundary_order(field, out->arena, pages, count);

	thrift_write_list(&output, 1, THRIFT_TRUE, count);
	for (uint32_t i = 0; i < count; i++)
		thrift_add_bool(&output, pages[i].is_null);
	for (int side = 0; side < 2; side++)
	{
		thrift_write_list(&output, side + 2, THRIFT_BINARY, count);
		for (uint32_t i = 0; i < count; i++)
		{
			LakeBytes	bytes = pages[i].bounds[side].bytes;

			thrift_add_binary(&output, bytes.data,
							  pages[i].is_null ? 0 : bytes.len);
		}
	}
	thrift_write_i32(&output, 4, order);
	thrift_write_list(&output, 5, THRIFT_I64, count);
	for (uint32_t i = 0; i < count; i++)
		thrift_add_integer(&output, pages[i].null_count);
	if (counts_nans(field))
	{
		thrift_write_list(&output, 8, THRIFT_I64, count);
		for (uint32_t i = 0; i < count; i++)
			thrift_add_integer(&output, pages[i].nan_count);
	}
	thrift_end(&output);
}

/* Appends an OffsetIndex for consecutive pages starting at a file offset. */
static void
write_offsets(LakeBuffer *out, const PageRecord *pages, uint32_t count,
			  int64_t offset)
{
	ThriftOutput output = {.out = out};

	thrift_write_list(&output, 1, THRIFT_STRUCT, count);
	for (uint32_t i = 0; i < count; i++)
	{
		thrift_add_struct(&output);
		thrift_write_i64(&output, 1, offset);
		thrift_write_i32(&output, 2, (int32_t) pages[i].size);
		thrift_write_i64(&output, 3, pages[i].first_row);
		thrift_end(&output);
		offset += (int64_t) pages[i].size;
	}
	thrift_end(&output);
}

void
page_index_add(PageIndexWriter *writer, const ParquetField *field,
			   const PageRecord *pages, uint32_t count, int64_t offset,
			   ChunkRecord *chunk)
{
	size_t		columns = writer->columns.len;
	size_t		offsets = writer->offsets.len;

	if (count == 0)
		return;
	if (has_all_bounds(pages, count))
		write_columns(&writer->columns, field, pages, count);
	write_offsets(&writer->offsets, pages, count, offset);
	chunk->column_index.offset = (int64_t) columns;
	chunk->column_index.size = (int64_t) (writer->columns.len - columns);
	chunk->offset_index.offset = (int64_t) offsets;
	chunk->offset_index.size = (int64_t) (writer->offsets.len - offsets);
}
