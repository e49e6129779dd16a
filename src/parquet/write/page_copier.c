/*
 * Copying a column of a Parquet row group to a writer, without encoding its unchanged pages again.
 *
 * Deleting a row from a file means writing the file again, and most of that time goes to
 * compression.  So a PLAIN page of a flat column is copied as it is, unless it loses a row.  All
 * other rows are decoded and added as usual.  That includes those of dictionary pages, since the
 * old dictionary would still contain the deleted values.
 *
 * The new statistics are as exact as if all rows had been decoded.  Those of a copied page come
 * from the page index if that is enough.  It lacks NaN counts and the values for a Bloom filter,
 * and its bounds of byte arrays can be truncated.  Such pages are decoded, but still copied.
 */
#include <math.h>
#include <string.h>

#include "base/hash.h"
#include "parquet/encoding/encoding.h"
#include "parquet/format/parquet_stats.h"
#include "parquet/read/footer.h"
#include "parquet/read/page.h"
#include "parquet/read/page_index.h"
#include "parquet/read/parquet_reader.h"
#include "parquet/write/column_writer.h"
#include "parquet/write/page_copier.h"

/* The most rows and, on average, bytes that are decoded at once */
#define SLICE_ROWS		1024
#define SLICE_BYTES		(8.0 * 1024 * 1024)

/* A page that is less than an eighth full is merged with the rows around it. */
#define MIN_PAGE_SHARE	8

typedef struct ChunkCopy
{
	LakeArena  *arena;
	const WriterNode *node;
	ParquetWorkspace *workspace;
	const ParquetFile *file;
	int			row_group;
	const LakeBitmap *deleted;
	uint64_t	first_position; /* of the row group in the file */
	ParquetReader *reader;

	/* For a column whose pages may be copied */
	LeafWriter *leaf;
	const OffsetIndex *offsets;
	const ParquetPageIndex *index;	/* or NULL */
	bool	   *lacks_bounds;	/* for each page: is it yet to widen the
								 * chunk's? */
	PageStream	stream;
	ParquetReaderCounters counters; /* of stream */
	LakeBuffer	values;			/* of the page that was decoded last */
} ChunkCopy;

/* ---- schemas ---- */

static bool
texts_equal(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static bool
primitives_equal(const ParquetField *a, const ParquetField *b)
{
	if (a->physical != b->physical ||
		(a->physical == PARQUET_FIXED_LEN_BYTE_ARRAY && a->type_length != b->type_length))
		return false;
	if (a->logical == PARQUET_LOGICAL_DECIMAL)
		return a->precision == b->precision && a->scale == b->scale;
	if (a->logical == PARQUET_LOGICAL_TIME || a->logical == PARQUET_LOGICAL_TIMESTAMP)
		return a->unit == b->unit && a->utc == b->utc;
	if (a->logical == PARQUET_LOGICAL_INTEGER)
		return a->bits == b->bits && a->is_signed == b->is_signed;
	return texts_equal(a->geo_parameters, b->geo_parameters);
}

/* The children of lists and maps have no names.  PARQUET_MAX_NESTING bounds the recursion. */
static bool
fields_equal(const ParquetField *a, const ParquetField *b, bool has_name)
{
	/* A negative id is not stored. */
	if ((a->field_id != b->field_id && (a->field_id >= 0 || b->field_id >= 0)) ||
		a->shape != b->shape || a->optional != b->optional ||
		a->logical != b->logical || a->child_count != b->child_count ||
		(has_name && strcmp(a->name, b->name) != 0))
		return false;
	for (int i = 0; i < a->child_count; i++)
	{
		if (!fields_equal(a->children[i], b->children[i], a->shape == PARQUET_STRUCT))
			return false;
	}
	return a->shape != PARQUET_PRIMITIVE || primitives_equal(a, b);
}

/* Other writers can have another calendar, or page indexes that are only approximate. */
bool
page_copier_accepts(const ParquetFile *file, const ParquetField *const *fields, int count)
{
	static const char ours[] = "lakefdw version ";

	if (file->created_by == NULL || strncmp(file->created_by, ours, strlen(ours)) != 0 ||
		file->field_count != count)
		return false;
	for (int i = 0; i < count; i++)
	{
		lake_check_interrupts();
		if (!fields_equal(file->fields[i], fields[i], true))
			return false;
	}
	return true;
}

/* ---- decoding ---- */

/* Decodes some of the rows from first up to end, and sets *count to their number. */
static const LakeVector *
read_slice(ChunkCopy *copy, uint64_t first, uint64_t end, uint32_t *count)
{
	double		width = parquet_reader_row_width(copy->reader);
	uint32_t	limit = width * SLICE_ROWS > SLICE_BYTES ? (uint32_t) ceil(SLICE_BYTES / width) :
		SLICE_ROWS;

	lake_check_interrupts();
	if (parquet_reader_position(copy->reader, 0) > first)
		parquet_reader_begin(copy->reader, copy->row_group);
	parquet_reader_skip(copy->reader, 0, first - parquet_reader_position(copy->reader, 0));
	*count = end - first < limit ? (uint32_t) (end - first) : limit;
	return parquet_reader_read(copy->reader, 0, *count);
}

/* Decodes the rows from first up to end, and adds those that are not deleted. */
static void
add_rows(ChunkCopy *copy, uint64_t first, uint64_t end)
{
	for (uint32_t count; first < end; first += count)
	{
		const LakeVector *vector = read_slice(copy, first, end, &count);
		uint8_t		is_deleted[SLICE_ROWS] = {0};
		uint32_t	rows[SLICE_ROWS];
		const uint32_t *selection = NULL;
		uint32_t	kept = count;

		if (bitmap_mark(copy->deleted, copy->first_position + first, count, is_deleted) > 0)
		{
			selection = rows;
			kept = 0;
			for (uint32_t i = 0; i < count; i++)
			{
				rows[kept] = i;
				kept += !is_deleted[i];
			}
		}
		if (kept == 0)
			continue;
		if (copy->node->leaf != NULL)
			leaf_writer_add(copy->node->leaf, vector, selection, 0, kept);
		else
			nested_write(copy->node, vector, selection, 0, kept, copy->workspace->nested);
	}
}

/* Decodes the values of a page into copy->values, and returns how many are not NULL. */
static size_t
decode_page(ChunkCopy *copy, uint32_t page)
{
	const LeafWriter *leaf = copy->leaf;
	uint64_t	first = copy->offsets->pages[page].first_row;
	uint64_t	end = copy->offsets->pages[page + 1].first_row;
	size_t		total = 0;

	copy->values.len = 0;
	for (uint32_t count; first < end; first += count)
	{
		const LakeVector *vector = read_slice(copy, first, end, &count);
		uint32_t	rows[SLICE_ROWS];
		uint32_t	present = 0;

		for (uint32_t i = 0; i < count; i++)
		{
			rows[present] = i;
			present += !vector_is_null(vector, i);
		}
		if (present > 0)
			values_append(leaf->field, leaf->kind,
						  values_gather(vector, rows, 0, present, &copy->workspace->values),
						  present, &copy->values);
		total += present;
	}
	return total;
}

/* ---- statistics ---- */

/* Gets a page's bounds and NULL count from the page index.  Returns false if it lacks any. */
static bool
look_up_page(const ChunkCopy *copy, uint32_t page, Bounds *bounds, int64_t *null_count)
{
	size_t		width = vector_layout_width(copy->leaf->field->layout);
	ParquetStatistics statistics;

	if (copy->index == NULL)
		return false;
	parquet_page_index_statistics(copy->index, copy->arena, (int) page, &statistics);
	*null_count = statistics.null_count;
	bounds->is_set = statistics.has_min && statistics.has_max;
	for (uint32_t side = 0; bounds->is_set && side < 2; side++)
		memcpy(&bounds->values[side], vector_value(&statistics.bounds, side), width);
	return statistics.null_count >= 0 &&
		bounds->is_set == (statistics.null_count < statistics.value_count);
}

static bool
needs_values(const LeafWriter *leaf)
{
	return counts_nans(leaf->field) || (leaf->has_bloom && !leaf->bloom.is_omitted);
}

/* Adds the count decoded values to the Bloom filter, which takes them in PLAIN encoding. */
static void
add_to_bloom(ChunkCopy *copy, size_t count)
{
	LeafWriter *leaf = copy->leaf;
	LakeBuffer *plain = &copy->values;

	if (leaf->kind != KIND_BYTES && leaf->kind != KIND_FIXED)
	{
		plain = &copy->workspace->page;
		plain->len = 0;
		values_encode(leaf->field, copy->values.data, count, plain);
	}
	bloom_writer_add(&leaf->bloom, plain->data, count);
}

/* Fills in the statistics of a copied page, and adds them to the chunk's bounds and filter. */
static void
describe_page(ChunkCopy *copy, uint32_t page, int64_t rows, PageRecord *record)
{
	LeafWriter *leaf = copy->leaf;
	Bounds		bounds = {0};
	uint64_t	nans = 0;

	if (!needs_values(leaf) && look_up_page(copy, page, &bounds, &record->null_count))
		copy->lacks_bounds[page] = bounds.is_set && leaf->field->layout == VECTOR_BYTES;
	else
	{
		size_t		count = decode_page(copy, page);

		record->null_count = rows - (int64_t) count;
		bounds_find(leaf->field, leaf->kind, &copy->values, leaf->has_bounds ? count : 0, &bounds,
					&nans);
		if (leaf->has_bloom && count > 0)
			add_to_bloom(copy, count);
	}
	record->nan_count = (int64_t) nans;
	record->is_null = record->null_count == rows;
	bounds_check(leaf->field, &bounds);
	for (int side = 0; side < 2; side++)
		record->bounds[side] = bound_encode(leaf->field, leaf->arena, &bounds, side);
	if (!copy->lacks_bounds[page])
		bounds_widen(leaf->field, &leaf->bounds, &bounds);
}

/* Does a page that has yet to widen the chunk's bounds exceed these on one side? */
static bool
exceeds(const ChunkCopy *copy, uint32_t page, const Bounds *limit, int side, Bounds *bounds)
{
	const BoundValue *own = &bounds->values[side];
	const BoundValue *other = &limit->values[side];
	int64_t		null_count;

	if (!copy->lacks_bounds[page] || !look_up_page(copy, page, bounds, &null_count))
		return false;
	return !limit->is_set || (side == 0 ? bounds_are_inverted(copy->leaf->field, other, own) :
							  bounds_are_inverted(copy->leaf->field, own, other));
}

static void
widen_by_page(ChunkCopy *copy, uint32_t page)
{
	LeafWriter *leaf = copy->leaf;
	size_t		count = decode_page(copy, page);
	Bounds		bounds = {0};
	uint64_t	nans;

	bounds_find(leaf->field, leaf->kind, &copy->values, count, &bounds, &nans);
	bounds_widen(leaf->field, &leaf->bounds, &bounds);
	copy->lacks_bounds[page] = false;
}

/*
 * Completes one side of the chunk's bounds, by decoding the copied pages that might exceed it.
 * The most extreme one comes first, since it usually rules out all others.
 */
static void
complete_bound(ChunkCopy *copy, int side)
{
	uint32_t	count = copy->offsets->count;
	uint32_t	extreme = count;
	Bounds		limit = copy->leaf->bounds;
	Bounds		bounds = {0};

	for (uint32_t page = 0; page < count; page++)
	{
		if (!exceeds(copy, page, &limit, side, &bounds))
			continue;
		extreme = page;
		limit = bounds;
	}
	if (extreme < count)
		widen_by_page(copy, extreme);
	for (uint32_t page = 0; page < count; page++)
	{
		if (exceeds(copy, page, &copy->leaf->bounds, side, &bounds))
			widen_by_page(copy, page);
	}
}

/* ---- pages ---- */

/* Reads the header of a page.  Returns false unless the page can be copied, and is worth it. */
static bool
is_reusable(ChunkCopy *copy, const PageLocation *page, PageHeader *header)
{
	static const ParquetRows no_rows = {0};
	const ParquetWriterOptions *options = copy->leaf->options;
	uint64_t	rows = page[1].first_row - page->first_row;
	uint64_t	position = copy->first_position + page->first_row;

	if (rows > options->page_rows ||
		bitmap_count_range(copy->deleted, position, position + rows) > 0)
		return false;
	page_stream_begin(&copy->stream, copy->file->file, codec_parquet_id(options->codec),
					  page->offset, page->end);

	/* Keep the stream from reading ahead of the header. */
	copy->stream.index = copy->offsets;
	copy->stream.wanted.ranges = &no_rows;
	copy->stream.wanted.count = 1;
	return page_stream_next(&copy->stream, header) && header->type == PAGE_DATA &&
		header->encoding == PARQUET_ENCODING_PLAIN && header->value_count == rows &&
		header->has_crc && header->offset + header->stored_size == page->end &&
		(rows >= options->page_rows / MIN_PAGE_SHARE ||
		 header->size >= options->page_bytes / MIN_PAGE_SHARE);
}

/* Copies a page as it is.  Returns false if its rows must be decoded, which also reports damage. */
static bool
copy_page(ChunkCopy *copy, uint32_t number)
{
	const PageLocation *page = &copy->offsets->pages[number];
	LeafWriter *leaf = copy->leaf;
	PageRecord	record = {.size = page->end - page->offset};
	PageHeader	header;
	PageBlock  *block;
	size_t		header_size;

	lake_check_interrupts();
	if (!is_reusable(copy, page, &header))
		return false;
	header_size = (size_t) (header.offset - page->offset);
	block = lake_alloc_raw(leaf->arena, sizeof *block + (size_t) record.size);
	block->next = NULL;
	block->size = (size_t) record.size;
	lake_file_read(copy->file->file, page->offset, block->size, block->bytes);
	if (hash_crc32(0, block->bytes + header_size, header.stored_size) != header.crc)
		return false;

	/*
	 * The buffered rows must reach the Bloom filter first, since the first
	 * page decides on it.
	 */
	leaf_writer_end_page(leaf);
	describe_page(copy, number, header.value_count, &record);
	leaf_writer_add_page(leaf, block, record, header.value_count, header_size + header.size);
	return true;
}

/* Returns false, having done nothing, if no page of the column can be copied. */
static bool
copy_pages(ChunkCopy *copy, const ParquetField *field)
{
	LeafWriter *leaf = copy->leaf = copy->node->leaf;

	if (leaf == NULL || copy->file->row_groups[copy->row_group].chunks[field->leaf].codec !=
		codec_parquet_id(leaf->options->codec))
		return false;
	copy->offsets = offset_index_read(copy->file, copy->arena, copy->row_group,
									  parquet_node(field));
	if (copy->offsets == NULL)
		return false;
	if (leaf->has_bounds)
		copy->index = parquet_page_index_read(copy->file, copy->arena, copy->row_group, field);
	if (copy->index != NULL &&
		(uint32_t) parquet_page_index_count(copy->index) != copy->offsets->count)
		copy->index = NULL;
	copy->lacks_bounds = lake_alloc_array(copy->arena, copy->offsets->count, sizeof(bool));
	buffer_init(&copy->values, copy->arena);
	page_stream_init(&copy->stream, copy->arena, copy->workspace->context, &copy->counters);
	for (uint32_t i = 0; i < copy->offsets->count; i++)
	{
		if (!copy_page(copy, i))
			add_rows(copy, copy->offsets->pages[i].first_row,
					 copy->offsets->pages[i + 1].first_row);
	}
	for (int side = 0; side < 2; side++)
		complete_bound(copy, side);
	return true;
}

void
page_copier_run(const WriterNode *node, ParquetWorkspace *workspace, const ParquetFile *file,
				int row_group, int column, const LakeBitmap *deleted)
{
	ChunkCopy	copy = {
		.arena = lake_arena_create(workspace->arena, "Parquet copy"),
		.node = node, .workspace = workspace, .file = file, .row_group = row_group,
		.deleted = deleted,
		.first_position = (uint64_t) parquet_row_group_first_row(file, row_group)
	};

	copy.reader = parquet_reader_create(copy.arena, file, &file->fields[column], 1);
	parquet_reader_begin(copy.reader, row_group);
	if (!copy_pages(&copy, file->fields[column]))
		add_rows(&copy, 0, (uint64_t) parquet_row_group_rows(file, row_group));
	lake_arena_destroy(copy.arena);
}
