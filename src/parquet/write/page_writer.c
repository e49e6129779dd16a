/*
 * Assembly of Parquet data pages (version 1) and dictionary pages. A leaf's
 * buffered levels and values are encoded, compressed and prefixed with a
 * header. Statistics and the Bloom filter are updated along the way.
 *
 * See "Data Pages" in the Parquet format's README.md, and PageHeader in
 * parquet.thrift.
 */
#include <string.h>

#include "base/bits.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "codec/codec.h"
#include "parquet/encoding/encoding.h"
#include "parquet/encoding/hybrid_writer.h"
#include "parquet/format/file_metadata.h"
#include "parquet/format/parquet.h"
#include "parquet/format/thrift_writer.h"
#include "parquet/write/bloom_writer.h"
#include "parquet/write/bounds_writer.h"
#include "parquet/write/dictionary_writer.h"
#include "parquet/write/file_layout.h"
#include "parquet/write/page_writer.h"
#include "parquet/write/value_writer.h"
#include "parquet/write/writer_options.h"
#include "types/vector.h"

/* See choose_codec(). */
#define CODEC_SAMPLE_BYTES	((size_t) 64 << 10)
#define MIN_SAVED_PERCENT	15

/* pages between comparisons of the codec's modes, and the smallest page to use */
#define TRIAL_INTERVAL	32
#define MIN_TRIAL_BYTES	32768

/* See page_may_be_divided(). */
#define MIN_DIVIDED_ROW_BYTES	24
#define MAX_GROWTH_PERCENT		5

/* ---- size estimates ---- */

/* Width 0 is valid for a one-value dictionary, but some readers reject it. */
/* Returns the bit width of the current page's codes, at least 1. */
static int
page_code_width(const LeafWriter *leaf)
{
	return leaf->dict.count < 3 ? 1 : bits_width(leaf->dict.count - 1);
}

size_t
page_code_bytes(const LeafWriter *leaf)
{
	return (leaf->codes.len / sizeof(uint32_t) *
			(size_t) page_code_width(leaf) + 7) / 8;
}

size_t
page_level_width(const LeafWriter *leaf)
{
	return (size_t) (bits_width(leaf->max_def) + bits_width(leaf->max_rep));
}

size_t
page_size(const LeafWriter *leaf)
{
	size_t		levels = leaf->defs == NULL ? 0 :
		(size_t) leaf->page_levels * page_level_width(leaf) / 8;

	if (leaf->coded)
		return levels + page_code_bytes(leaf);
	if (leaf->kind == KIND_1)
		return levels + leaf->values.len / 8;
	if (leaf->kind == KIND_BYTES || leaf->kind == KIND_FIXED)
		return levels + leaf->values.len;
	return levels + (size_t) leaf->page_values *
		value_plain_width(leaf->field);
}

/* ---- encoding and compression ---- */

/* Appends length-prefixed levels to the page; NULL means all equal max. */
static void
write_levels(LeafWriter *leaf, const uint16_t *levels, uint16_t max)
{
	LakeBuffer *page = &leaf->workspace->page;
	LakeBuffer *numbers = &leaf->workspace->numbers;
	size_t		count = (size_t) leaf->page_levels;
	size_t		start = page->len;
	uint32_t	len = 0;

	if (max == 0)
		return;
	buffer_append(page, &len, sizeof len);
	if (levels == NULL)
		hybrid_write_run(page, max, count, bits_width(max));
	else
	{
		uint32_t   *wide;

		numbers->len = 0;
		buffer_reserve(numbers, count * sizeof *wide);
		wide = (uint32_t *) (void *) numbers->data;
		for (size_t i = 0; i < count; i++)
			wide[i] = levels[i];
		hybrid_write(page, wide, count, bits_width(max));
	}
	len = (uint32_t) (page->len - start - sizeof len);
	memcpy(page->data + start, &len, sizeof len);
}

/* Appends buffered values as PLAIN, and adds them to any Bloom filter. */
static void
write_values(LeafWriter *leaf, const LakeBuffer *values, size_t count)
{
	LakeBuffer *page = &leaf->workspace->page;
	size_t		start = page->len;

	if (leaf->kind == KIND_BYTES || leaf->kind == KIND_FIXED)
		buffer_append(page, values->data, values->len);
	else
		values_encode(leaf->field, values->data, count, page);
	if (leaf->has_bloom && count > 0)
		bloom_writer_add(&leaf->bloom, page->data + start, count);
}

static void
write_codes(LeafWriter *leaf)
{
	LakeBuffer *page = &leaf->workspace->page;
	int			width = page_code_width(leaf);

	buffer_append_byte(page, (uint8_t) width);
	hybrid_write(page, (const uint32_t *) (void *) leaf->codes.data,
				 leaf->codes.len / sizeof(uint32_t), width);
}

static void
write_header(LeafWriter *leaf, int type, uint32_t count, int encoding,
			 const LakeBuffer *body)
{
	LakeBuffer *header = &leaf->workspace->header;
	ThriftOutput output = {.out = header};
	uint32_t	crc = hash_crc32(0, body->data, body->len);

	header->len = 0;
	thrift_write_i32(&output, 1, type);
	thrift_write_i32(&output, 2, (int32_t) leaf->workspace->page.len);
	thrift_write_i32(&output, 3, (int32_t) body->len);
	thrift_write_i32(&output, 4, (int32_t) crc);
	thrift_begin(&output, type == PAGE_DATA ? 5 : 7);
	thrift_write_i32(&output, 1, (int32_t) count);
	thrift_write_i32(&output, 2, encoding);
	if (type == PAGE_DATA)
	{
		thrift_write_i32(&output, 3, PARQUET_ENCODING_RLE);
		thrift_write_i32(&output, 4, PARQUET_ENCODING_RLE);
	}
	thrift_end(&output);
	thrift_end(&output);
}

/*
 * Compresses workspace->page into workspace->packed. The codec's integer mode does
 * not suit all integers, so an occasional page is compressed both ways, and the
 * mode with the smaller result is used until the next trial.
 */
static void
compress_page(LeafWriter *leaf, bool has_integers)
{
	const ParquetWriterOptions *options = leaf->options;
	CodecContext *context = leaf->workspace->context;
	const LakeBuffer *page = &leaf->workspace->page;
	LakeBuffer *packed = &leaf->workspace->packed;
	size_t		standard_size;

	packed->len = 0;
	if (has_integers && leaf->integer_mode && leaf->pages.count < leaf->next_trial &&
		codec_compress_integers(context, options->codec, options->level,
								page->data, page->len, packed))
		return;
	codec_compress_append(context, options->codec, options->level,
						  page->data, page->len, packed);
	if (!has_integers || leaf->pages.count < leaf->next_trial || page->len < MIN_TRIAL_BYTES)
		return;

	standard_size = packed->len;
	leaf->next_trial = (uint32_t) leaf->pages.count + TRIAL_INTERVAL;
	leaf->integer_mode = codec_compress_integers(context, options->codec, options->level,
												 page->data, page->len, packed) &&
		packed->len - standard_size <= standard_size;
	if (leaf->integer_mode)
	{
		packed->len -= standard_size;
		memcpy(packed->data, packed->data + standard_size, packed->len);
	}
	else
		packed->len = standard_size;
}

/* Compresses workspace->page into a new block, which the caller must link. */
static PageBlock *
make_block(LeafWriter *leaf, int type, uint32_t count, int encoding)
{
	ParquetWorkspace *workspace = leaf->workspace;
	const LakeBuffer *header = &workspace->header;
	const LakeBuffer *body = &workspace->page;
	PageBlock  *block;

	if (workspace->page.len > PARQUET_MAX_PAGE_BYTES)
		lake_throw(LAKE_ERROR_LIMIT,
				   "column \"%s\" has a page of %zu bytes, more than the limit of %zu",
				   leaf->field->name, workspace->page.len,
				   PARQUET_MAX_PAGE_BYTES);
	if (leaf->codec != CODEC_NONE)
	{
		compress_page(leaf, type == PAGE_DATA && encoding == PARQUET_ENCODING_PLAIN &&
					  leaf->field->physical == PARQUET_INT64);
		body = &workspace->packed;
	}
	write_header(leaf, type, count, encoding, body);
	block = lake_alloc_raw(leaf->arena, sizeof *block + header->len +
						   body->len);
	block->next = NULL;
	block->size = header->len + body->len;
	memcpy(block->bytes, header->data, header->len);
	if (body->len > 0)
		memcpy(block->bytes + header->len, body->data, body->len);
	leaf->encoded += block->size;
	leaf->plain += header->len + workspace->page.len;
	return block;
}

/* ---- statistics and page completion ---- */

/* Returns a zeroed workspace array with a flag for every dictionary code. */
static uint8_t *
reserve_marks(LeafWriter *leaf)
{
	ParquetWorkspace *workspace = leaf->workspace;
	size_t		count = workspace->mark_count;

	if (count >= leaf->dict.count)
		return workspace->marks;
	while (count < leaf->dict.count)
		count = count < 1024 ? 1024 : count * 2;
	lake_free(workspace->arena, workspace->marks);
	workspace->marks = NULL;
	workspace->mark_count = 0;
	workspace->marks = lake_alloc(workspace->arena, count);
	workspace->mark_count = count;
	return workspace->marks;
}

/* Stores a coded page's distinct values in *values and returns their number. */
static size_t
find_distinct(LeafWriter *leaf, LakeBuffer *values)
{
	LakeBuffer *numbers = &leaf->workspace->numbers;
	const uint32_t *codes = (const uint32_t *) (void *) leaf->codes.data;
	size_t		count = leaf->codes.len / sizeof *codes;
	uint8_t    *marks = reserve_marks(leaf);
	size_t		distinct = 0;
	uint32_t   *list;

	numbers->len = 0;
	buffer_reserve(numbers, (count + 1) * sizeof *list);
	list = (uint32_t *) (void *) numbers->data;
	if (leaf->dict.count <= count)
	{
		/* Setting the marks without reading them is much faster. */
		for (size_t i = 0; i < count; i++)
			marks[codes[i]] = 1;
		for (uint32_t code = 0; code < leaf->dict.count; code++)
		{
			list[distinct] = code;
			distinct += marks[code];
		}
	}
	else
	{
		for (size_t i = 0; i < count; i++)
		{
			list[distinct] = codes[i];
			distinct += marks[codes[i]] == 0;
			marks[codes[i]] = 1;
		}
	}
	for (size_t i = 0; i < distinct; i++)
		marks[list[i]] = 0;
	values->len = 0;
	dict_look_up(&leaf->dict, list, distinct, values);
	return distinct;
}

static uint64_t
count_coded_nans(const LeafWriter *leaf)
{
	const uint32_t *codes = (const uint32_t *) (void *) leaf->codes.data;
	size_t		count = leaf->codes.len / sizeof *codes;
	const float *narrow = (const float *) (void *) leaf->dict.values.data;
	const double *wide = (const double *) (void *) leaf->dict.values.data;
	uint64_t	nans = 0;

	for (size_t i = 0; i < count; i++)
	{
		nans += leaf->field->layout == VECTOR_F32 ?
			narrow[codes[i]] != narrow[codes[i]] :
			wide[codes[i]] != wide[codes[i]];
	}
	return nans;
}

/* Computes the page's statistics and adds them to the running totals. */
static void
compute_statistics(LeafWriter *leaf, PageRecord *page)
{
	const ParquetField *field = leaf->field;
	uint64_t	nans = 0;
	Bounds		bounds = {0};

	page->null_count = (int64_t) (leaf->page_levels - leaf->page_values);
	page->is_null = leaf->page_values == 0;
	leaf->chunk_nulls += leaf->page_levels - leaf->page_values;
	if (!leaf->has_bounds || leaf->page_values == 0)
		return;
	if (leaf->coded)
	{
		LakeBuffer *values = &leaf->workspace->values;
		size_t		distinct = find_distinct(leaf, values);

		bounds_find(field, leaf->kind, values, distinct, &bounds, &nans);
		if (nans > 0)
			nans = count_coded_nans(leaf);
	}
	else
		bounds_find(field, leaf->kind, &leaf->values,
					(size_t) leaf->page_values, &bounds, &nans);
	bounds_check(field, &bounds);
	page->nan_count = (int64_t) nans;
	leaf->totals->nan_count += (int64_t) nans;
	bounds_widen(field, &leaf->bounds, &bounds);
	for (int side = 0; side < 2; side++)
		page->bounds[side] = bound_encode(field, leaf->arena, &bounds, side);
}

/*
 * Chooses a chunk's codec by the values of its first page.  Lists of floats are usually embeddings.
 * Compression saves a few percent of those, and makes a search several times slower.
 */
static LakeCodec
choose_codec(const LeafWriter *leaf)
{
	const ParquetWriterOptions *options = leaf->options;
	const LakeBuffer *values = leaf->coded ? &leaf->dict.values : &leaf->values;
	LakeBuffer *packed = &leaf->workspace->packed;
	size_t		size = values->len < CODEC_SAMPLE_BYTES ? values->len : CODEC_SAMPLE_BYTES;

	if (options->codec == CODEC_NONE || leaf->max_rep == 0 ||
		leaf->field->physical != PARQUET_FLOAT || size < MIN_TRIAL_BYTES)
		return options->codec;
	packed->len = 0;
	codec_compress_append(leaf->workspace->context, options->codec, options->level, values->data,
						  size, packed);
	return packed->len > size / 100 * (100 - MIN_SAVED_PERCENT) ? CODEC_NONE : options->codec;
}

static PageRecord *
add_record(LeafWriter *leaf)
{
	lake_array_append(&leaf->pages, (PageRecord) {0});
	return &leaf->pages.items[leaf->pages.count - 1];
}

void
page_finish(LeafWriter *leaf)
{
	PageRecord *page = add_record(leaf);
	uint32_t	levels = (uint32_t) leaf->page_levels;
	PageBlock  *block;

	lake_check_interrupts();
	if (leaf->page_levels > INT32_MAX)
		lake_throw(LAKE_ERROR_LIMIT,
				   "column \"%s\" has more than %d elements in a page",
				   leaf->field->name, INT32_MAX);
	compute_statistics(leaf, page);
	if (leaf->pages.count == 1)
		leaf->codec = choose_codec(leaf);
	leaf->workspace->page.len = 0;
	write_levels(leaf, leaf->reps, leaf->max_rep);
	write_levels(leaf, leaf->defs, leaf->max_def);
	if (leaf->coded)
		write_codes(leaf);
	else
		write_values(leaf, &leaf->values, (size_t) leaf->page_values);
	block = make_block(leaf, PAGE_DATA, levels, leaf->coded ?
					   PARQUET_ENCODING_RLE_DICTIONARY :
					   PARQUET_ENCODING_PLAIN);
	*leaf->last_block = block;
	leaf->last_block = &block->next;
	page->size = block->size;
	page->first_row = leaf->chunk_rows;
	leaf->coded_pages += leaf->coded;
	leaf->chunk_rows += leaf->page_rows;
	leaf->chunk_levels += leaf->page_levels;
	leaf->page_rows = 0;
	leaf->page_levels = 0;
	leaf->page_values = 0;
	leaf->values.len = 0;
	leaf->codes.len = 0;
	/* A flat column needs no level array until its next NULL. */
	if (leaf->max_rep == 0 && leaf->max_def <= 1 && leaf->defs != NULL)
	{
		lake_free(leaf->arena, leaf->defs);
		leaf->defs = NULL;
		leaf->level_capacity = 0;
	}
}

/*
 * The codec builds its tables for each page, which would slow down scans of narrow values.  Hashes
 * and tokens compress equally well in short pages, but prose does not, so the page is compressed
 * again in pieces.
 */
bool
page_may_be_divided(LeafWriter *leaf, uint32_t rows)
{
	const LakeBuffer *page = &leaf->workspace->page;
	LakeBuffer *packed = &leaf->workspace->packed;
	size_t		pieces = rows / SHORT_PAGE_ROWS;
	size_t		whole = packed->len;

	if (pieces < 2 || page->len / rows < MIN_DIVIDED_ROW_BYTES)
		return false;
	if (leaf->codec == CODEC_NONE)
		return true;
	packed->len = 0;
	for (size_t i = 0; i < pieces; i++)
		codec_compress_append(leaf->workspace->context, leaf->codec, leaf->options->level,
							  page->data + i * (page->len / pieces), page->len / pieces, packed);
	return packed->len <= whole + whole * MAX_GROWTH_PERCENT / 100;
}

void
page_add_dictionary(LeafWriter *leaf)
{
	DictWriter *dict = &leaf->dict;
	PageBlock  *block;

	leaf->workspace->page.len = 0;
	write_values(leaf, &dict->values, dict->count);
	block = make_block(leaf, PAGE_DICTIONARY, dict->count,
					   PARQUET_ENCODING_PLAIN);
	block->next = leaf->blocks;
	leaf->blocks = block;
}
