/*
 * Reading one column chunk: stepping through its pages, loading its
 * dictionary, seeking with the offset index, and building the vectors of flat
 * (top-level primitive) columns.
 *
 * Skipped rows accumulate in leaf->pending until the next read, so a column
 * that is never read again costs nothing.  Byte array values point into their
 * pages, which are therefore retained until the next read.
 */
#include "base/bytes.h"
#include "io/prefetch.h"
#include "parquet/encoding/encoding.h"
#include "parquet/encoding/encoding_plain.h"
#include "parquet/encoding/value_decoder.h"
#include "parquet/read/column_reader.h"
#include "parquet/read/footer.h"
#include "parquet/read/page_index.h"

#include <string.h>

/* Dictionary IDs are unique within a process, so they can be cache keys. */
static uint64_t last_dictionary_id;

void
leaf_init(LeafReader *leaf, LakeArena *arena, const ParquetFile *file,
		  const ParquetNode *node, CodecContext *context,
		  ParquetReaderCounters *counters)
{
	memset(leaf, 0, sizeof *leaf);
	leaf->arena = arena;
	leaf->chunk_arena = lake_arena_create(arena, "Parquet dictionary");
	leaf->file = file;
	leaf->node = node;
	leaf->counters = counters;
	page_stream_init(&leaf->stream, arena, context, counters);
}

static void
drop_page(LeafReader *leaf, Page **page)
{
	page_stream_recycle(&leaf->stream, *page);
	*page = NULL;
}

static const ParquetChunk *
chunk_of(const LeafReader *leaf)
{
	return &leaf->file->row_groups[leaf->row_group].
		chunks[leaf->node->field.leaf];
}

void
leaf_begin(LeafReader *leaf, int row_group, const RowRanges *wanted)
{
	const ParquetChunk *chunk;
	uint64_t	end;

	parquet_chunk_check(leaf->file, row_group, leaf->node, &leaf->start, &end);
	if (row_group != leaf->row_group)
		leaf->skipped = 0;
	leaf->is_counted = leaf->skipped > 0;
	leaf->row_group = row_group;
	chunk = chunk_of(leaf);
	drop_page(leaf, &leaf->page);
	drop_page(leaf, &leaf->retired);
	drop_page(leaf, &leaf->dict_page);
	lake_arena_reset(leaf->chunk_arena);
	leaf->dict = NULL;
	leaf->unread = (uint64_t) chunk->value_count;
	leaf->row = 0;
	leaf->pending = 0;
	leaf->index_requested = false;
	leaf->did_seek = false;
	leaf->index = NULL;
	leaf->next_page = 0;
	leaf->peeked = false;
	leaf->left = 0;
	leaf->block_len = 0;
	leaf->block_pos = 0;
	page_stream_begin(&leaf->stream, leaf->file->file, chunk->codec,
					  leaf->start, end);
	leaf->stream.wanted = *wanted;
	/* ARROW-10353: compressed v2 pages were marked is_compressed = false. */
	leaf->stream.always_compressed =
		parquet_written_before(leaf->file, "parquet-cpp", 2, 0, 0);
}

void *
leaf_reserve(LeafReader *leaf, void *buffer, size_t *capacity, size_t size)
{
	size_t		wanted = *capacity + *capacity / 2;

	/* Allocate even for size 0, since adding 0 to NULL is undefined. */
	if (buffer != NULL && size <= *capacity)
		return buffer;
	if (wanted < size)
		wanted = size;
	buffer = lake_realloc(leaf->arena, buffer, *capacity, wanted);
	*capacity = wanted;
	return buffer;
}

/* ---- pages ---- */

/* Decodes count values into out, converting them to the leaf's layout. */
static void
decode_values(LeafReader *leaf, ValueDecoder *decoder, void *out,
			  uint32_t count)
{
	const ParquetField *field = &leaf->node->field;

	if (field->physical == PARQUET_FIXED_LEN_BYTE_ARRAY &&
		field->type_length == 0 && count > 0)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "fixed-length column \"%s\" has no type length",
				   field->name);
	if (!values_need_conversion(field))
	{
		value_decoder_read(decoder, out, count);
		return;
	}
	leaf->raw = leaf_reserve(leaf, leaf->raw, &leaf->raw_capacity,
							 (size_t) count * sizeof *leaf->raw);
	value_decoder_read(decoder, leaf->raw, count);
	values_convert(field, leaf->raw, out, count);
}

/*
 * Can count PLAIN-encoded values fit in size bytes? This keeps a corrupt
 * count from causing a huge allocation.
 */
static bool
is_count_possible(const ParquetField *field, uint64_t count, uint64_t size)
{
	/* minimum bits per value, indexed by physical type */
	static const uint8_t widths[] = {1, 32, 64, 96, 32, 64, 32, 8};
	uint64_t	width = widths[field->physical];

	if (field->physical == PARQUET_FIXED_LEN_BYTE_ARRAY)
		width *= (uint64_t) field->type_length;
	return width == 0 ? count == 0 : count <= size * 8 / width;
}

static void
load_dictionary(LeafReader *leaf, const PageHeader *header)
{
	const ParquetField *field = &leaf->node->field;
	LakeDictionary *dict;
	ValueDecoder decoder;
	void	   *values;

	if (leaf->dict != NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "column chunk has more than one dictionary page");
	if (header->encoding != PARQUET_ENCODING_PLAIN &&
		header->encoding != PARQUET_ENCODING_PLAIN_DICTIONARY)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "dictionary page encoding %d is not supported",
				   header->encoding);
	if (!is_count_possible(field, header->value_count, header->size))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "dictionary page of %u bytes cannot contain %u values",
				   header->size,
				   header->value_count);
	leaf->dict_page = page_stream_load(&leaf->stream, header);
	dict = lake_alloc(leaf->chunk_arena, sizeof *dict);
	dict->id = ++last_dictionary_id;
	dict->layout = field->layout;
	dict->count = header->value_count;
	value_decoder_init(&decoder, leaf->chunk_arena, PARQUET_ENCODING_PLAIN,
					   field->physical, field->type_length,
					   encoding_bytes(leaf->dict_page->bytes,
									  leaf->dict_page->size), dict->count);
	if (decoder.ops == &plain_fixed_ops && decoder.width == vector_layout_width(dict->layout))
	{
		/*
		 * The page is an array of numbers already, and was checked to be long
		 * enough.
		 */
		dict->values = leaf->dict_page->bytes;
		leaf->dict = dict;
		return;
	}
	values = lake_alloc_raw(leaf->chunk_arena,
							(size_t) dict->count *
							vector_layout_width(dict->layout));
	dict->values = values;
	decode_values(leaf, &decoder, values, dict->count);
	leaf->dict = dict;
	/* Byte array values point into the page. */
	if (field->layout != VECTOR_BYTES)
		drop_page(leaf, &leaf->dict_page);
}

bool
leaf_has_more(const LeafReader *leaf)
{
	return leaf->did_seek ? leaf->next_page < leaf->index->count :
		leaf->unread > 0;
}

void
leaf_discard_index(LeafReader *leaf)
{
	if (leaf->did_seek)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "pages of column chunk do not match its offset index");
	leaf->index = leaf->stream.index = NULL;
}

/*
 * Checks the peeked page's offset, and its row count if known, against the
 * offset index.
 */
static void
check_location(LeafReader *leaf)
{
	const PageHeader *header = &leaf->header;
	const PageLocation *location = &leaf->index->pages[leaf->next_page];
	uint64_t	rows;

	if (leaf->next_page >= leaf->index->count ||
		location->offset != leaf->header_offset)
	{
		leaf_discard_index(leaf);
		return;
	}
	rows = location[1].first_row - location->first_row;
	if (leaf->node->repeated == 0 ? header->value_count != rows :
		header->type == PAGE_DATA_V2 && header->row_count != rows)
		leaf_discard_index(leaf);
}

void
leaf_peek_page(LeafReader *leaf)
{
	PageHeader *header = &leaf->header;

	while (!leaf->peeked)
	{
		leaf->header_offset = leaf->stream.pos;
		if (!leaf_has_more(leaf) || !page_stream_next(&leaf->stream, header))
			lake_throw(LAKE_ERROR_CORRUPT,
					   "column chunk is truncated: expected %llu more values",
					   (unsigned long long) leaf->unread);
		if (header->type == PAGE_DICTIONARY)
			load_dictionary(leaf, header);
		if ((header->type != PAGE_DATA && header->type != PAGE_DATA_V2) ||
			header->value_count == 0)
			continue;
		if (header->value_count > leaf->unread)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "column chunk has more values than its metadata declares");
		if (leaf->index != NULL)
			check_location(leaf);
		leaf->peeked = true;
	}
}

static void
count_skipped(LeafReader *leaf, uint32_t pages)
{
	if (leaf->is_counted)
		return;
	leaf->skipped += pages;
	leaf->counters->pages_skipped += pages;
}

void
leaf_skip_page(LeafReader *leaf)
{
	leaf->unread -= leaf->header.value_count;
	leaf->peeked = false;
	leaf->next_page++;
	count_skipped(leaf, 1);
}

/* Initializes both level decoders and advances cursor to the page's values. */
static void
start_levels(LeafReader *leaf, ByteCursor *cursor)
{
	const PageHeader *header = &leaf->header;
	const ParquetNode *node = leaf->node;
	LakeBytes	levels;

	if (header->type == PAGE_DATA)
	{
		levels_init_v1(&leaf->rep, cursor, header->rep_encoding,
					   node->repeated, header->value_count);
		levels_init_v1(&leaf->def, cursor, header->def_encoding,
					   node->defined, header->value_count);
		/* Impala reverses the bit order of BIT_PACKED levels (IMPALA-3006). */
		leaf->rep.low_first = leaf->def.low_first =
			leaf->file->created_by != NULL &&
			strncmp(leaf->file->created_by, "impala ", 7) == 0;
		return;
	}
	levels.data = cursor_take(cursor, header->rep_size);
	levels.len = header->rep_size;
	levels_init(&leaf->rep, levels, node->repeated);
	levels.data = cursor_take(cursor, header->def_size);
	levels.len = header->def_size;
	levels_init(&leaf->def, levels, node->defined);
}

/* Go back for the dictionary page if a seek jumped over it. */
static void
fetch_dictionary(LeafReader *leaf)
{
	PageStream *stream = &leaf->stream;
	uint64_t	next = stream->pos;
	PageHeader	header;

	if (leaf->dict != NULL || !leaf->did_seek)
		return;
	stream->pos = leaf->start;
	while (leaf->dict == NULL && stream->pos < leaf->index->pages[0].offset &&
		   page_stream_next(stream, &header))
	{
		if (header.type == PAGE_DICTIONARY)
			load_dictionary(leaf, &header);
	}
	stream->pos = next;
}

/*
 * Checks that a v1 page of a repeated leaf starts a row and has the row count
 * given by the offset index.  A v1 header has no row count, so we scan the
 * repetition levels.
 */
static void
check_page_rows(LeafReader *leaf)
{
	const PageLocation *location = &leaf->index->pages[leaf->next_page];
	LevelDecoder decoder = leaf->rep;
	uint32_t	left = leaf->header.value_count;
	uint64_t	rows = 0;
	uint16_t	levels[1024];

	while (left > 0)
	{
		uint32_t	count = left < 1024 ? left : 1024;

		levels_read(&decoder, levels, count);
		for (uint32_t i = 0; i < count; i++)
			rows += levels[i] == 0;
		if (left == leaf->header.value_count && levels[0] != 0)
			leaf_discard_index(leaf);
		left -= count;
	}
	if (rows != location[1].first_row - location->first_row)
		leaf_discard_index(leaf);
}

void
leaf_open(LeafReader *leaf)
{
	const PageHeader *header = &leaf->header;
	const ParquetField *field = &leaf->node->field;
	ByteCursor	cursor;
	LakeBytes	rest;

	/* Retain the old page if the vector's byte arrays may point into it. */
	if (leaf->page != NULL && field->layout == VECTOR_BYTES && !leaf->coded)
	{
		leaf->page->next = leaf->retired;
		leaf->retired = leaf->page;
		leaf->page = NULL;
	}
	else
		drop_page(leaf, &leaf->page);
	leaf->page = page_stream_load(&leaf->stream, header);
	cursor_init(&cursor, leaf->page->bytes, leaf->page->size, "Parquet page");
	start_levels(leaf, &cursor);
	if (leaf->did_seek && leaf->node->repeated > 0 &&
		header->type == PAGE_DATA)
		check_page_rows(leaf);
	rest.data = cursor.pos;
	rest.len = cursor_left(&cursor);
	leaf->coded = header->encoding == PARQUET_ENCODING_RLE_DICTIONARY ||
		header->encoding == PARQUET_ENCODING_PLAIN_DICTIONARY;
	if (leaf->coded)
		fetch_dictionary(leaf);
	if (!leaf->coded)
		value_decoder_init(&leaf->values, leaf->page->arena,
						   header->encoding, field->physical,
						   field->type_length, rest, header->value_count);
	else if (leaf->dict != NULL)
		codes_init(&leaf->codes, rest, leaf->dict->count);
	else
		lake_throw(LAKE_ERROR_CORRUPT,
				   "column chunk has a dictionary-encoded page but no dictionary");
	leaf->unread -= header->value_count;
	leaf->peeked = false;
	leaf->left = header->value_count;
	if (leaf->unread > 0)
		leaf->page_levels = header->value_count;
	leaf->next_page++;
	leaf->counters->pages_read++;
	if (leaf->is_counted && leaf->skipped > 0)
	{
		leaf->skipped--;
		leaf->counters->pages_skipped--;
	}
}

/* ---- the offset index ---- */

/*
 * Loads the offset index, and use it only if it agrees with the position
 * reached by reading the page headers sequentially.
 */
static void
load_offset_index(LeafReader *leaf)
{
	const OffsetIndex *index = offset_index_read(leaf->file, leaf->chunk_arena,
												 leaf->row_group, leaf->node);
	uint64_t	next = leaf->peeked ? leaf->header_offset :
		leaf->stream.pos;
	uint32_t	page = 0;

	leaf->index_requested = true;
	if (index == NULL)
		return;
	while (page < index->count && index->pages[page].offset < next)
		page++;
	if (page != leaf->next_page ||
		(leaf->node->repeated == 0 &&
		 index->pages[page].first_row != leaf->row + leaf->left))
		return;
	leaf->index = leaf->stream.index = index;
}

void
leaf_prefetch_row(LeafReader *leaf, LakeArena *arena, uint64_t row)
{
	ReadRange	ranges[2];
	const OffsetIndex *index;
	int			count = 0;

	if (!leaf->index_requested)
		load_offset_index(leaf);
	index = leaf->index;
	if (index == NULL || index->pages[0].offset > leaf->start)
		ranges[count++] = page_stream_predict_read(&leaf->stream, leaf->start);
	if (index != NULL)
		ranges[count++] = page_stream_predict_read(&leaf->stream,
												   index->pages[offset_index_find(index,
																				  row)].offset);
	prefetch_start(arena, ranges, count);
}

void
leaf_seek(LeafReader *leaf)
{
	const PageLocation *pages;
	uint64_t	target = leaf->row + leaf->pending;
	uint32_t	page;

	if (!leaf->index_requested &&
		(leaf->stream.wanted.count > 0 ||
		 (leaf->pending > 0 && !page_stream_is_ahead(&leaf->stream))))
		load_offset_index(leaf);
	if (leaf->index == NULL || leaf->pending == 0)
		return;
	page = offset_index_find(leaf->index, target);
	if (page < leaf->next_page)
		return;
	pages = leaf->index->pages;
	if (page > leaf->next_page)
	{
		count_skipped(leaf, page - leaf->next_page);
		leaf->stream.pos = pages[page].offset;
		leaf->next_page = page;
		leaf->peeked = false;
		if (leaf->node->repeated == 0)
			leaf->unread = pages[leaf->index->count].first_row -
				pages[page].first_row;
	}
	leaf->did_seek = true;
	leaf->left = 0;
	leaf->block_len = leaf->block_pos = 0;
	leaf->row = pages[page].first_row;
	leaf->pending = target - leaf->row;
}

void
leaf_end(LeafReader *leaf)
{
	if (leaf->index == NULL)
		return;
	count_skipped(leaf, leaf->index->count - leaf->next_page);
	leaf->next_page = leaf->index->count;
}

/* ---- values ---- */

void
leaf_start(LeafReader *leaf)
{
	drop_page(leaf, &leaf->retired);
	leaf->decoded.empty = true;
	leaf->decoded.dict = NULL;
	leaf->level_count = 0;
	leaf->value_count = 0;
}

static uint8_t *
reserve_values(LeafReader *leaf, uint32_t count)
{
	DecodedValues *decoded = &leaf->decoded;
	size_t		width = vector_layout_width(leaf->node->field.layout);

	decoded->values = leaf_reserve(leaf, decoded->values, &decoded->values_capacity,
								   (size_t) count * width);
	return decoded->values;
}

static uint32_t *
reserve_codes(LeafReader *leaf, uint32_t count)
{
	DecodedValues *decoded = &leaf->decoded;

	decoded->codes = leaf_reserve(leaf, decoded->codes, &decoded->codes_capacity,
								  (size_t) count * sizeof *decoded->codes);
	return decoded->codes;
}

void
leaf_take_values(LeafReader *leaf, uint32_t at, uint32_t count)
{
	DecodedValues *decoded = &leaf->decoded;
	size_t		width = vector_layout_width(leaf->node->field.layout);

	if (decoded->empty)
	{
		decoded->empty = false;
		decoded->dict = leaf->coded ? leaf->dict : NULL;
	}
	if (leaf->coded && decoded->dict != NULL)
	{
		codes_read(&leaf->codes, reserve_codes(leaf, at + count) + at, count);
		return;
	}
	/* The writer fell back from dictionary encoding; expand earlier codes. */
	if (decoded->dict != NULL)
	{
		values_look_up(decoded->dict, decoded->codes, reserve_values(leaf, at), at);
		decoded->dict = NULL;
	}
	reserve_values(leaf, at + count);
	if (leaf->coded)
	{
		codes_read(&leaf->codes, reserve_codes(leaf, count), count);
		values_look_up(leaf->dict, decoded->codes,
					   decoded->values + (size_t) at * width, count);
	}
	else
		decode_values(leaf, &leaf->values, decoded->values + (size_t) at * width,
					  count);
}

void
leaf_skip_values(LeafReader *leaf, uint64_t count)
{
	if (leaf->coded)
		codes_skip(&leaf->codes, count);
	else
		value_decoder_skip(&leaf->values, count);
}

/* ---- flat columns ---- */

/* Skips the pending rows, decompressing only a page that is partly skipped. */
static void
skip_flat(LeafReader *leaf)
{
	while (leaf->pending > 0)
	{
		uint32_t	count;

		if (leaf->left == 0)
		{
			leaf_peek_page(leaf);
			count = leaf->header.value_count;
			if (count <= leaf->pending)
			{
				leaf->pending -= count;
				leaf->row += count;
				leaf_skip_page(leaf);
				continue;
			}
			leaf_open(leaf);
		}
		count = leaf->left < leaf->pending ? leaf->left :
			(uint32_t) leaf->pending;
		leaf_skip_values(leaf, levels_skip(&leaf->def, count));
		leaf->left -= count;
		leaf->pending -= count;
		leaf->row += count;
	}
}

/*
 * Zero-copy path for PLAIN numbers: consume count values and return a pointer
 * into the page, valid until the next read.  Returns NULL unless the values
 * are aligned, known to be non-NULL and all in the current page.
 */
static const void *
borrow_values(LeafReader *leaf, uint32_t count)
{
	size_t		width = leaf->values.width;
	const uint8_t *values = leaf->values.cursor.pos;

	if (leaf->coded || leaf->values.ops != &plain_fixed_ops ||
		count > leaf->left || (uintptr_t) values % width != 0 ||
		(size_t) count * width > cursor_left(&leaf->values.cursor) ||
		(leaf->node->defined > 0 && !levels_all_max(&leaf->def, count)))
		return NULL;
	levels_skip(&leaf->def, count);
	value_decoder_skip(&leaf->values, count);
	leaf->left -= count;
	return values;
}

/*
 * Decodes count rows of the current page into leaf->decoded, starting at slot
 * "at". Returns true if any is NULL; only then is that part of leaf->nulls
 * guaranteed to be filled in.
 */
static bool
take_flat(LeafReader *leaf, uint32_t at, uint32_t count)
{
	DecodedValues *decoded = &leaf->decoded;
	uint8_t    *nulls;
	uint32_t	dense;

	if (leaf->node->defined == 0 || levels_all_max(&leaf->def, count))
	{
		levels_skip(&leaf->def, count);
		leaf_take_values(leaf, at, count);
		return false;
	}
	leaf->nulls = leaf_reserve(leaf, leaf->nulls, &leaf->nulls_capacity,
							   at + count);
	nulls = leaf->nulls + at;
	dense = (uint32_t) levels_read_nulls(&leaf->def, nulls, count);
	leaf_take_values(leaf, at, dense);
	if (dense == count)
		return false;
	if (decoded->dict != NULL)
		values_spread(reserve_codes(leaf, at + count) + at,
					  sizeof *decoded->codes, nulls, count, dense);
	else
	{
		size_t		width = vector_layout_width(leaf->node->field.layout);

		values_spread(reserve_values(leaf, at + count) + (size_t) at * width,
					  width, nulls, count, dense);
	}
	return true;
}

const LakeVector *
leaf_read_flat(LeafReader *leaf, uint32_t count)
{
	LakeVector *vector = &leaf->vector;
	const void *borrowed = NULL;
	bool		has_nulls = false;
	uint32_t	done = 0;

	leaf_start(leaf);
	if (count > 0)
	{
		leaf_seek(leaf);
		skip_flat(leaf);
		leaf->row += count;
	}
	while (done < count)
	{
		uint32_t	step;

		if (leaf->left == 0)
		{
			leaf_peek_page(leaf);
			leaf_open(leaf);
		}
		if (done == 0 && (borrowed = borrow_values(leaf, count)) != NULL)
			break;
		step = leaf->left < count - done ? leaf->left : count - done;
		if (take_flat(leaf, done, step))
		{
			if (!has_nulls)
				memset(leaf->nulls, 0, done);
			has_nulls = true;
		}
		else if (has_nulls)
		{
			leaf->nulls = leaf_reserve(leaf, leaf->nulls,
									   &leaf->nulls_capacity, done + step);
			memset(leaf->nulls + done, 0, step);
		}
		leaf->left -= step;
		done += step;
	}
	memset(vector, 0, sizeof *vector);
	vector->layout = leaf->node->field.layout;
	vector->count = count;
	vector->nulls = has_nulls ? leaf->nulls : NULL;
	vector->dict = leaf->decoded.dict;
	if (vector->dict != NULL)
		vector->codes = leaf->decoded.codes;
	else
		vector->values = borrowed != NULL ? borrowed : leaf->decoded.values;
	return vector;
}
