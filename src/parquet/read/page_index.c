/*
 * Reading and validating the page index, which consists of the offset index
 * (page locations) and the column index (page bounds and NULL counts).
 *
 * An index is only an optimization, so an invalid one is ignored rather than
 * reported.  That includes invalid Thrift data, since tools that copy row
 * groups have left stale index offsets behind.  Wrong bounds would make scans
 * miss rows, so they are also checked against the footer's statistics.
 *
 * Parquet format: PageIndex.md; parquet.thrift, ColumnIndex and OffsetIndex.
 */
#include "base/bytes.h"
#include "parquet/format/parquet_stats.h"
#include "parquet/format/thrift.h"
#include "parquet/read/footer.h"
#include "parquet/read/page_index.h"
#include "types/vector.h"

#include <string.h>

/* Minimum encoded size of an entry, used to limit allocations */
#define MIN_LOCATION_BYTES	7
#define MIN_BOUNDS_BYTES	3

/* enum BoundaryOrder in parquet.thrift */
enum
{
	BOUNDARY_UNORDERED,
	BOUNDARY_ASCENDING,
	BOUNDARY_DESCENDING
};

struct ParquetPageIndex
{
	const ParquetNode *node;
	const OffsetIndex *pages;
	/* arrays with one entry per page */
	uint8_t    *values;			/* min and max, in the field's layout */
	uint8_t		(*nulls)[2];	/* 1 if that bound is missing */
	int64_t    *null_counts;	/* -1 if unknown */
};

/* A parsed ColumnIndex, before its bounds are decoded and validated */
typedef struct RawColumnIndex
{
	uint32_t	count;			/* page count from the offset index */
	int64_t		order;
	uint8_t    *is_null;
	LakeBytes  *mins;
	LakeBytes  *maxs;
	int64_t    *null_counts;	/* NULL: absent */
} RawColumnIndex;

/*
 * These readers take input that has passed thrift_is_struct().  They return
 * false, rather than throw, on an unexpected type or list length.
 */

static bool
is_integer(int type)
{
	return type >= THRIFT_BYTE && type <= THRIFT_I64;
}

static bool
read_integer(ByteCursor *cursor, const ThriftField *field, int64_t *value)
{
	if (!is_integer(field->type))
		return false;
	*value = thrift_i64(cursor, field);
	return true;
}

/* Reads a list header into *item; false unless there are count elements. */
static bool
open_list(ByteCursor *cursor, const ThriftField *field, uint32_t count,
		  ThriftField *item)
{
	return field->type == THRIFT_LIST &&
		thrift_list(cursor, field, item) == count;
}

static bool
read_flags(ByteCursor *cursor, const ThriftField *field, uint32_t count,
		   uint8_t *flags)
{
	ThriftField item;

	if (!open_list(cursor, field, count, &item) ||
		(item.type != THRIFT_TRUE && item.type != THRIFT_FALSE))
		return false;
	for (uint32_t i = 0; i < count; i++)
		flags[i] = cursor_u8(cursor) == THRIFT_TRUE;
	return true;
}

static bool
read_integers(ByteCursor *cursor, const ThriftField *field, uint32_t count,
			  int64_t *values)
{
	ThriftField item;

	if (!open_list(cursor, field, count, &item) || !is_integer(item.type))
		return false;
	for (uint32_t i = 0; i < count; i++)
		values[i] = thrift_i64(cursor, &item);
	return true;
}

static bool
read_binaries(ByteCursor *cursor, const ThriftField *field, uint32_t count,
			  LakeBytes *values)
{
	ThriftField item;

	if (!open_list(cursor, field, count, &item) ||
		item.type != THRIFT_BINARY)
		return false;
	for (uint32_t i = 0; i < count; i++)
		values[i] = thrift_binary(cursor, &item);
	return true;
}

/* ---- offset index ---- */

static bool
read_location(ByteCursor *cursor, PageLocation *location)
{
	ThriftField field = {0};
	int64_t		values[4] = {-1, -1, -1, -1};	/* by field id */

	while (thrift_next(cursor, &field))
	{
		if (field.id < 1 || field.id > 3)
			thrift_skip(cursor, &field);
		else if (!read_integer(cursor, &field, &values[field.id]))
			return false;
	}
	if (values[1] < 0 || values[2] <= 0 || values[3] < 0 ||
		values[2] > INT32_MAX)
		return false;
	location->offset = (uint64_t) values[1];
	/* cannot overflow: both are below 2^63 */
	location->end = location->offset + (uint64_t) values[2];
	location->first_row = (uint64_t) values[3];
	return true;
}

static bool
read_locations(LakeArena *arena, ByteCursor *cursor, const ThriftField *field,
			   OffsetIndex *index)
{
	size_t		left = cursor_left(cursor);
	ThriftField item;

	if (index->pages != NULL || field->type != THRIFT_LIST)
		return false;
	index->count = thrift_list(cursor, field, &item);
	if (index->count == 0 || item.type != THRIFT_STRUCT ||
		index->count > left / MIN_LOCATION_BYTES)
		return false;
	index->pages = lake_alloc_array(arena, (size_t) index->count + 1,
									sizeof *index->pages);
	for (uint32_t i = 0; i < index->count; i++)
	{
		if (!read_location(cursor, &index->pages[i]))
			return false;
	}
	return true;
}

static bool
parse_offset_index(LakeArena *arena, LakeBytes bytes, OffsetIndex *index)
{
	ThriftField field = {0};
	ByteCursor	cursor;

	if (!thrift_is_struct(bytes))
		return false;
	cursor_init(&cursor, bytes.data, bytes.len, "Parquet offset index");
	while (thrift_next(&cursor, &field))
	{
		if (field.id != 1)
			thrift_skip(&cursor, &field);
		else if (!read_locations(arena, &cursor, &field, index))
			return false;
	}
	return index->pages != NULL;
}

/*
 * Checks that pages are ordered and disjoint, lie within bytes [start, end),
 * and have first rows that increase from 0 within the row group.
 */
static bool
locations_are_valid(const OffsetIndex *index, uint64_t start, uint64_t end,
					uint64_t rows)
{
	const PageLocation *pages = index->pages;

	if (pages[0].first_row != 0 || pages[0].offset < start)
		return false;
	for (uint32_t i = 1; i < index->count; i++)
	{
		if (pages[i].offset < pages[i - 1].end ||
			pages[i].first_row <= pages[i - 1].first_row)
			return false;
	}
	return pages[index->count - 1].end <= end &&
		pages[index->count - 1].first_row < rows;
}

/*
 * Can the offset index's row numbers be trusted for this leaf? For repeated
 * leaves, some writers have indexed pages that split a row, or counted
 * elements instead of rows (ClickHouse before 25.7, arrow-go before 18.7).
 * We cannot verify pages that we skip, so accept only writers known to be
 * correct.
 */
static bool
writer_counts_rows(const ParquetFile *file, const ParquetNode *leaf)
{
	static const char *const known[] = {
		"parquet-mr ", "parquet-cpp-arrow ", "parquet-rs ", "lakefdw "
	};

	if (leaf->repeated == 0)
		return true;
	if (file->created_by == NULL)
		return false;
	for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
	{
		if (strncmp(file->created_by, known[i], strlen(known[i])) == 0)
			return true;
	}
	return false;
}

const OffsetIndex *
offset_index_read(const ParquetFile *file, LakeArena *arena, int row_group,
				  const ParquetNode *leaf)
{
	const ParquetRowGroup *group = &file->row_groups[row_group];
	const ParquetChunk *chunk = &group->chunks[leaf->field.leaf];
	OffsetIndex *index;
	LakeBytes	bytes;
	uint64_t	start;
	uint64_t	end;

	if (chunk->offset_index.size <= 0 ||
		chunk->unsupported != PARQUET_UNSUPPORTED_NONE ||
		!writer_counts_rows(file, leaf) ||
		!parquet_chunk_extent(file, chunk, &start, &end) ||
		!parquet_file_bytes(file, arena, &chunk->offset_index,
							PARQUET_MAX_INDEX_BYTES, &bytes))
		return NULL;
	index = lake_alloc(arena, sizeof *index);
	if (!parse_offset_index(arena, bytes, index) ||
		!locations_are_valid(index, start, end, (uint64_t) group->rows))
		return NULL;
	index->pages[index->count].offset = end;
	index->pages[index->count].end = end;
	index->pages[index->count].first_row = (uint64_t) group->rows;
	return index;
}

uint32_t
offset_index_find(const OffsetIndex *index, uint64_t row)
{
	uint32_t	low = 0;
	uint32_t	high = index->count;

	/* Find the last page that starts at or before row. */
	while (high - low > 1)
	{
		uint32_t	middle = low + (high - low) / 2;

		if (index->pages[middle].first_row <= row)
			low = middle;
		else
			high = middle;
	}
	return low;
}

/* ---- column index ---- */

static bool
parse_column_index(LakeArena *arena, LakeBytes bytes, RawColumnIndex *raw)
{
	ThriftField field = {0};
	ByteCursor	cursor;
	unsigned	seen = 0;
	bool		is_sound = true;

	if (!thrift_is_struct(bytes) || raw->count > bytes.len / MIN_BOUNDS_BYTES)
		return false;
	raw->is_null = lake_alloc(arena, raw->count);
	raw->mins = lake_alloc_array(arena, raw->count, sizeof *raw->mins);
	raw->maxs = lake_alloc_array(arena, raw->count, sizeof *raw->maxs);
	cursor_init(&cursor, bytes.data, bytes.len, "Parquet column index");
	while (is_sound && thrift_next(&cursor, &field))
	{
		if (field.id >= 1 && field.id <= 5)
			seen |= 1u << field.id;
		switch (field.id)
		{
			case 1:
				is_sound = read_flags(&cursor, &field, raw->count,
									  raw->is_null);
				break;
			case 2:
				is_sound = read_binaries(&cursor, &field, raw->count,
										 raw->mins);
				break;
			case 3:
				is_sound = read_binaries(&cursor, &field, raw->count,
										 raw->maxs);
				break;
			case 4:
				is_sound = read_integer(&cursor, &field, &raw->order);
				break;
			case 5:
				raw->null_counts = lake_alloc_array(arena, raw->count,
													sizeof(int64_t));
				is_sound = read_integers(&cursor, &field, raw->count,
										 raw->null_counts);
				break;
			default:
				thrift_skip(&cursor, &field);
		}
	}
	/* Fields 1 to 4 are required; null_counts is optional. */
	return is_sound && (seen & 0x1e) == 0x1e;
}

static int64_t
page_rows(const OffsetIndex *pages, uint32_t page)
{
	return (int64_t) (pages->pages[page + 1].first_row -
					  pages->pages[page].first_row);
}

/*
 * Stores or infer each page's NULL count.  Returns false if the counts
 * contradict the all-NULL flags or total, the footer's count (-1 if unknown).
 */
static bool
load_null_counts(ParquetPageIndex *index, const RawColumnIndex *raw,
				 int64_t total)
{
	int64_t		sum = 0;

	for (uint32_t i = 0; i < raw->count; i++)
	{
		int64_t		rows = page_rows(index->pages, i);
		int64_t		count = -1;

		if (raw->null_counts != NULL)
		{
			count = raw->null_counts[i];
			if (count < 0 || count > rows ||
				(count == rows) != raw->is_null[i])
				return false;
		}
		else if (raw->is_null[i])
			count = rows;
		else if (total == 0)
			count = 0;
		index->null_counts[i] = count;
		/* no overflow: the pages have no more rows than the group */
		sum += count > 0 ? count : 0;
	}
	return total < 0 ||
		(raw->null_counts != NULL ? sum == total : sum <= total);
}

/* Returns a pointer to a page's minimum (side 0) or maximum (side 1). */
static const void *
bound_of(const ParquetPageIndex *index, uint32_t page, int side)
{
	size_t		width = vector_layout_width(index->node->field.layout);

	return index->values + (2 * (size_t) page + (size_t) side) * width;
}

/* Do the page bounds follow the declared boundary order? */
static bool
follows_boundary_order(const ParquetPageIndex *index, int64_t order)
{
	const ParquetField *field = &index->node->field;

	if (order == BOUNDARY_UNORDERED)
		return true;
	if (order != BOUNDARY_ASCENDING && order != BOUNDARY_DESCENDING)
		return false;
	for (int side = 0; side < 2; side++)
	{
		const void *last = NULL;

		for (uint32_t i = 0; i < index->pages->count; i++)
		{
			const void *bound = bound_of(index, i, side);

			if (index->nulls[i][side])
				continue;
			if (last != NULL &&
				(order == BOUNDARY_ASCENDING ?
				 bounds_are_inverted(field, last, bound) :
				 bounds_are_inverted(field, bound, last)))
				return false;
			last = bound;
		}
	}
	return true;
}

/*
 * Checks the page bounds against the row group's.  Each page's range must lie
 * within the row group's range, or merely overlap it for byte arrays.  For
 * types with exact bounds, the row group's minimum and maximum must each be
 * reached by some page.
 */
static bool
bounds_agree(const ParquetPageIndex *index, const ParquetStatistics *whole)
{
	const ParquetField *field = &index->node->field;
	size_t		width = vector_layout_width(field->layout);
	const uint8_t *outer = whole->bounds.values;
	bool		is_exact = field->layout != VECTOR_BYTES &&
		field->layout != VECTOR_F32 && field->layout != VECTOR_F64;
	bool		is_met[2] = {!is_exact, !is_exact};

	if (!whole->has_min || !whole->has_max)
		return true;
	for (uint32_t i = 0; i < index->pages->count; i++)
	{
		const void *min = bound_of(index, i, 0);
		const void *max = bound_of(index, i, 1);

		if (index->nulls[i][0] || index->nulls[i][1])
			continue;
		/* Truncated page bounds can be wider than the row group's. */
		if (bounds_are_inverted(field, min, outer + width) ||
			bounds_are_inverted(field, outer, max))
			return false;
		if (field->layout != VECTOR_BYTES &&
			(bounds_are_inverted(field, outer, min) ||
			 bounds_are_inverted(field, max, outer + width)))
			return false;
		is_met[0] = is_met[0] || !bounds_are_inverted(field, min, outer);
		is_met[1] = is_met[1] || !bounds_are_inverted(field, outer + width,
													  max);
	}
	return is_met[0] && is_met[1];
}

/* An all-NULL page has empty bounds; arrow-rs before 53 wrote a zero byte. */
static bool
is_placeholder(LakeBytes bound)
{
	return bound.len == 0 || (bound.len == 1 && bound.data[0] == 0);
}

/* Are the all-NULL flags consistent with the page and row group bounds? */
static bool
null_pages_agree(const RawColumnIndex *raw, const ParquetStatistics *whole)
{
	bool		has_values = false;

	for (uint32_t i = 0; i < raw->count; i++)
	{
		if (!raw->is_null[i])
			has_values = true;
		else if (!is_placeholder(raw->mins[i]) || !is_placeholder(raw->maxs[i]))
			return false;
	}
	return has_values || !(whole->has_min || whole->has_max);
}

/* Decodes all page bounds; returns false if any is invalid or out of order. */
static bool
decode_page_bounds(ParquetPageIndex *index, const RawColumnIndex *raw)
{
	const ParquetField *field = &index->node->field;
	size_t		width = vector_layout_width(field->layout);

	for (uint32_t i = 0; i < raw->count; i++)
	{
		if (!raw->is_null[i] &&
			!bounds_decode(field, raw->mins[i], raw->maxs[i],
						   index->values + 2 * i * width, index->nulls[i]))
			return false;
		lake_check_interrupts();
	}
	return follows_boundary_order(index, raw->order);
}

/* Fills index from raw; returns false if any consistency check fails. */
static bool
load_column_index(const ParquetFile *file, LakeArena *arena, int row_group,
				  const RawColumnIndex *raw, ParquetPageIndex *index)
{
	const ParquetField *field = &index->node->field;
	size_t		width = vector_layout_width(field->layout);
	ParquetStatistics whole;

	index->values = lake_alloc_array(arena, raw->count, 2 * width);
	index->nulls = lake_alloc_array(arena, raw->count, sizeof *index->nulls);
	index->null_counts = lake_alloc_array(arena, raw->count,
										  sizeof *index->null_counts);
	memset(index->nulls, 1, raw->count * sizeof *index->nulls);
	parquet_statistics_get(file, arena, row_group, field, &whole);
	return load_null_counts(index, raw, whole.null_count) &&
		null_pages_agree(raw, &whole) &&
		(!bounds_are_ordered(file, field) ||
		 (decode_page_bounds(index, raw) && bounds_agree(index, &whole)));
}

/* ---- public functions ---- */

ParquetPageIndex *
parquet_page_index_read(const ParquetFile *file, LakeArena *arena,
						int row_group, const ParquetField *field)
{
	const ParquetNode *node = parquet_node(field);
	const ParquetChunk *chunk;
	ParquetPageIndex *index;
	RawColumnIndex raw;
	LakeBytes	bytes;
	LakeErrorContext error_context;

	if (field->shape != PARQUET_PRIMITIVE || node->repeated > 0)
		return NULL;
	chunk = &file->row_groups[row_group].chunks[field->leaf];
	if (chunk->column_index.size <= 0)
		return NULL;
	lake_context_push(&error_context, "reading page index", file->file->location);
	index = lake_alloc(arena, sizeof *index);
	index->node = node;
	index->pages = offset_index_read(file, arena, row_group, node);
	memset(&raw, 0, sizeof raw);
	raw.count = index->pages == NULL ? 0 : index->pages->count;
	if (index->pages == NULL ||
		!parquet_file_bytes(file, arena, &chunk->column_index,
							PARQUET_MAX_INDEX_BYTES, &bytes) ||
		!parse_column_index(arena, bytes, &raw) ||
		!load_column_index(file, arena, row_group, &raw, index))
		index = NULL;
	lake_context_pop(&error_context);
	return index;
}

int
parquet_page_index_count(const ParquetPageIndex *index)
{
	return (int) index->pages->count;
}

int64_t
parquet_page_index_row(const ParquetPageIndex *index, int page)
{
	return (int64_t) index->pages->pages[page].first_row;
}

void
parquet_page_index_statistics(const ParquetPageIndex *index, LakeArena *arena,
							  int page, ParquetStatistics *statistics)
{
	(void) arena;
	memset(statistics, 0, sizeof *statistics);
	statistics->value_count = page_rows(index->pages, (uint32_t) page);
	statistics->null_count = index->null_counts[page];
	statistics_set_bounds(statistics, &index->node->field,
						  bound_of(index, (uint32_t) page, 0),
						  index->nulls[page]);
}
