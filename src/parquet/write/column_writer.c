/*
 * Buffering of one Parquet leaf column: collects levels and values, chooses
 * their encoding and decides where pages end. Finished pages stay in memory
 * until the row group is written.
 *
 * A chunk starts with dictionary encoding, unless that is disabled or the
 * column is boolean. It falls back to PLAIN if too many values are distinct or
 * the dictionary fills up. A page has only one encoding, so the current page
 * is then either converted or finished, and any rows that the dictionary
 * rejected are added again.
 *
 * See "Data Pages" in the Parquet format's README.md, and Encodings.md.
 */
#include "base/bytes.h"
#include "parquet/format/parquet.h"
#include "parquet/write/bloom_writer.h"
#include "parquet/write/bounds_writer.h"
#include "parquet/write/column_writer.h"
#include "parquet/write/dictionary_writer.h"
#include "parquet/write/page_writer.h"
#include "parquet/write/value_writer.h"
#include "parquet/write/writer_options.h"
#include "types/value.h"

#include <string.h>

/*
 * Dictionary efficiency is checked after FIRST_CHECK values and whenever the
 * count has doubled. max_new_percent gives, for each check, the highest
 * acceptable percentage of new values since the previous one. Early checks are
 * lenient because even a column with only 10,000 distinct values looks nearly
 * unique at first.
 */
#define FIRST_CHECK		4096

static const uint32_t max_new_percent[] = {97, 90, 80, 60, 40, 30, 20};

/* largest input dictionary to map; zeroing a larger map costs too much */
#define MAX_MAPPED		65536

/* the rows of the page that decides whether a chunk gets short ones */
#define TRIAL_PAGE_ROWS	(4 * SHORT_PAGE_ROWS)

#define LAST_RATE		(sizeof(max_new_percent) / sizeof(max_new_percent[0]) - 1)

static size_t
min_size(size_t a, size_t b)
{
	return a < b ? a : b;
}

void
leaf_writer_begin(LeafWriter *leaf)
{
	const ParquetWriterOptions *options = leaf->options;

	leaf->page_rows = 0;
	leaf->page_levels = 0;
	leaf->page_values = 0;
	leaf->defs = NULL;
	leaf->reps = NULL;
	leaf->level_capacity = 0;
	buffer_init(&leaf->values, leaf->arena);
	buffer_init(&leaf->codes, leaf->arena);
	leaf->coded = options->dictionary_bytes > 0 && leaf->kind != KIND_1;
	if (leaf->coded)
		dict_init(&leaf->dict, leaf->arena, leaf->field,
				  min_size(options->dictionary_bytes,
						   PARQUET_MAX_PAGE_BYTES / 2));
	leaf->map = NULL;
	leaf->map_id = 0;
	leaf->check_count = 0;
	leaf->next_check = FIRST_CHECK;
	leaf->last_check = 0;
	leaf->last_entries = 0;
	leaf->chunk_values = 0;
	leaf->chunk_value_bytes = 0;
	leaf->chunk_levels = 0;
	leaf->chunk_nulls = 0;
	leaf->chunk_rows = 0;
	leaf->encoded = 0;
	leaf->plain = 0;
	leaf->coded_pages = 0;
	leaf->next_trial = 0;
	leaf->integer_mode = false;
	leaf->page_length = options->wants_short_pages && leaf->path_length == 1 &&
		leaf->kind == KIND_BYTES ? PAGES_ON_TRIAL : PAGES_LONG;
	leaf->blocks = NULL;
	leaf->last_block = &leaf->blocks;
	lake_array_init(&leaf->pages, leaf->arena);
	bounds_init(&leaf->bounds, leaf->arena);
	if (leaf->has_bloom)
		bloom_writer_init(&leaf->bloom, leaf->arena, leaf->field,
						  &options->bloom[leaf->field->leaf]);
}

/* ---- values ---- */

/*
 * Converts the current page's codes back to values. Returns false, changing
 * nothing, if an earlier page needs the dictionary anyway or the values would
 * exceed limit bytes.
 */
static bool
codes_to_values(LeafWriter *leaf, size_t limit)
{
	const uint32_t *codes = (const uint32_t *) (void *) leaf->codes.data;
	size_t		count = leaf->codes.len / sizeof *codes;

	if (leaf->coded_pages > 0 ||
		dict_measure(&leaf->dict, codes, count, limit) > limit)
		return false;
	dict_look_up(&leaf->dict, codes, count, &leaf->values);
	leaf->codes.len = 0;
	return true;
}

/* Fall back to PLAIN encoding for the rest of the chunk. */
static void
abandon_dictionary(LeafWriter *leaf)
{
	if (!codes_to_values(leaf, 2 * leaf->options->page_bytes) &&
		leaf->page_levels > 0)
		page_finish(leaf);
	leaf->coded = false;
	dict_close(&leaf->dict);
}

static void
check_lengths(const ParquetField *field, const LakeBytes *values,
			  uint32_t count)
{
	size_t		width = value_plain_width(field);

	for (uint32_t i = 0; i < count; i++)
	{
		if (values[i].len != width)
			lake_throw(LAKE_ERROR_INTERNAL,
					   "column \"%s\" has a value of %zu bytes, expected %zu",
					   field->name, values[i].len, width);
	}
}

/* Returns the cached map from an input dictionary's codes to ours. */
static uint32_t *
map_of(LeafWriter *leaf, const LakeDictionary *dict)
{
	if (leaf->map == NULL || leaf->map_id != dict->id)
	{
		lake_free(leaf->arena, leaf->map);
		leaf->map = NULL;
		leaf->map = lake_alloc_array(leaf->arena, dict->count,
									 sizeof *leaf->map);
		leaf->map_id = dict->id;
	}
	return leaf->map;
}

/*
 * Computes our codes for a dictionary-encoded vector, hashing each distinct
 * value only once. Returns false if dict_add fails.
 */
static bool
add_mapped(LeafWriter *leaf, const LakeVector *vector, const uint32_t *rows,
		   uint32_t first, uint32_t count, uint32_t *codes)
{
	uint32_t   *map = map_of(leaf, vector->dict);

	for (uint32_t i = 0; i < count; i++)
	{
		uint32_t	row = rows != NULL ? rows[i] : first + i;
		uint32_t	code = vector->codes[row];

		/* The map stores code + 1, so zero means not yet looked up. */
		if (map[code] == 0)
		{
			const LakeBytes *bytes = vector_value(vector, row);

			if (leaf->kind == KIND_FIXED)
				check_lengths(leaf->field, bytes, 1);
			if (!dict_add(&leaf->dict, bytes, 1, &codes[i]))
				return false;
			map[code] = codes[i] + 1;
		}
		codes[i] = map[code] - 1;
	}
	return true;
}

/*
 * Appends the rows' codes to the page. Returns false if dict_add fails; the
 * caller must then restore codes.len.
 */
static bool
add_codes(LeafWriter *leaf, const LakeVector *vector, const uint32_t *rows,
		  uint32_t first, uint32_t count)
{
	const void *values;
	uint32_t   *codes;

	buffer_reserve(&leaf->codes, count * sizeof *codes);
	codes = (uint32_t *) (void *) (leaf->codes.data + leaf->codes.len);
	leaf->codes.len += count * sizeof *codes;
	if (vector->dict != NULL && vector->dict->count <= MAX_MAPPED)
		return add_mapped(leaf, vector, rows, first, count, codes);
	values = values_gather(vector, rows, first, count,
						   &leaf->workspace->values);
	if (leaf->kind == KIND_FIXED)
		check_lengths(leaf->field, values, count);
	return dict_add(&leaf->dict, values, count, codes);
}

static void
add_plain(LeafWriter *leaf, const LakeVector *vector, const uint32_t *rows,
		  uint32_t first, uint32_t count)
{
	const void *values = values_gather(vector, rows, first, count,
									   &leaf->workspace->values);

	if (leaf->kind == KIND_FIXED)
		check_lengths(leaf->field, values, count);
	values_append(leaf->field, leaf->kind, values, count, &leaf->values);
}

static size_t
length_of(const LakeVector *vector, uint32_t row)
{
	return ((const LakeBytes *) vector_value(vector, row))->len;
}

/* Returns the total length of some byte arrays; see values_gather for the arguments. */
static uint64_t
total_length(const LakeVector *vector, const uint32_t *rows, uint32_t first, uint32_t count)
{
	uint64_t	total = 0;

	for (uint32_t i = 0; i < count; i++)
		total += length_of(vector, rows != NULL ? rows[i] : first + i);
	return total;
}

/*
 * Adds non-NULL values to the current page; see values_gather for the
 * arguments. Returns false, adding nothing, if the dictionary rejected them.
 * The leaf has then switched to PLAIN and may have started a new page, so the
 * caller must recompute how many rows fit and retry.
 */
static bool
add_values(LeafWriter *leaf, const LakeVector *vector, const uint32_t *rows,
		   uint32_t first, uint32_t count)
{
	size_t		coded = leaf->codes.len;

	if (count == 0)
		return true;
	if (!leaf->coded)
		add_plain(leaf, vector, rows, first, count);
	else if (!add_codes(leaf, vector, rows, first, count))
	{
		leaf->codes.len = coded;
		abandon_dictionary(leaf);
		return false;
	}
	leaf->page_values += count;
	leaf->chunk_values += count;
	if (leaf->kind == KIND_BYTES)
		leaf->chunk_value_bytes += total_length(vector, rows, first, count);
	return true;
}

/* Reports whether too many values were new, and schedule the next check. */
static bool
is_dictionary_inefficient(LeafWriter *leaf)
{
	uint64_t	values = leaf->chunk_values - leaf->last_check;
	uint64_t	added = leaf->dict.count - leaf->last_entries;
	size_t		rate = min_size(leaf->check_count, LAST_RATE);

	leaf->check_count++;
	leaf->last_check = leaf->chunk_values;
	leaf->last_entries = leaf->dict.count;
	leaf->next_check = 2 * leaf->chunk_values;
	return added * 100 > values * max_new_percent[rate];
}

/*
 * Returns the number of rows at which the current page is full.  The page can have more if it has
 * just lost its dictionary.  Codes are quick to decompress, so their pages stay long.
 */
static uint32_t
page_row_limit(const LeafWriter *leaf)
{
	size_t		rows = leaf->page_length == PAGES_SHORT ? SHORT_PAGE_ROWS : TRIAL_PAGE_ROWS;

	if (leaf->coded || leaf->page_length == PAGES_LONG)
		return leaf->options->page_rows;
	return (uint32_t) min_size(rows - (size_t) leaf->chunk_rows % SHORT_PAGE_ROWS,
							   leaf->options->page_rows);
}

/* After adding rows, drop an inefficient dictionary and finish a full page. */
static void
check_page_and_dictionary(LeafWriter *leaf)
{
	uint32_t	rows = leaf->page_rows;

	if (leaf->coded && leaf->chunk_values >= leaf->next_check &&
		is_dictionary_inefficient(leaf))
		abandon_dictionary(leaf);
	if (leaf->page_rows < page_row_limit(leaf) && page_size(leaf) < leaf->options->page_bytes)
		return;
	page_finish(leaf);
	if (!leaf->coded && leaf->page_length == PAGES_ON_TRIAL)
		leaf->page_length = page_may_be_divided(leaf, rows) ? PAGES_SHORT : PAGES_LONG;
}

/* ---- rows of flat columns ---- */

/*
 * Counts the leading rows whose PLAIN byte arrays fit in the available bytes.
 */
static uint32_t
byte_rows_that_fit(const LakeVector *vector, const uint32_t *selection,
				   uint32_t first, uint32_t count, size_t available)
{
	uint32_t	fitting = 0;

	for (; fitting < count; fitting++)
	{
		uint32_t	row = selection != NULL ? selection[fitting] :
			first + fitting;
		size_t		size;

		if (vector_is_null(vector, row))
			continue;
		size = length_of(vector, row) + 4;
		if (size > available)
			break;
		available -= size;
	}
	return fitting;
}

/*
 * Returns how many of the next rows fit in the current page. Zero means that
 * the page must be finished first; an empty page accepts at least one row.
 */
static uint32_t
rows_that_fit(const LeafWriter *leaf, const LakeVector *vector,
			  const uint32_t *selection, uint32_t first, uint32_t count)
{
	uint32_t	limit = page_row_limit(leaf);
	uint32_t	left = limit > leaf->page_rows ? limit - leaf->page_rows : 0;
	size_t		used = page_size(leaf);
	size_t		available = leaf->options->page_bytes > used ?
		leaf->options->page_bytes - used : 0;
	uint32_t	fitting = count < left ? count : left;

	if (leaf->coded || leaf->kind == KIND_1)
		return fitting;
	if (leaf->kind == KIND_BYTES)
		fitting = byte_rows_that_fit(vector, selection, first, fitting, available);
	else
		fitting = (uint32_t) min_size(fitting, available /
									  value_plain_width(leaf->field));
	return fitting == 0 && leaf->page_rows == 0 ? 1 : fitting;
}

/*
 * Reserves space for "more" additional levels. If the definition levels were
 * implicit so far, fill in max_def for the existing entries.
 */
static void
reserve_levels(LeafWriter *leaf, size_t more)
{
	size_t		used = (size_t) leaf->page_levels;
	size_t		capacity = leaf->level_capacity;

	if (leaf->defs != NULL && used + more <= capacity)
		return;
	while (capacity < used + more)
		capacity = capacity < 64 ? 64 : capacity * 2;
	if (leaf->defs == NULL)
	{
		leaf->defs = lake_alloc_raw(leaf->arena,
									capacity * sizeof *leaf->defs);
		for (size_t i = 0; i < used; i++)
			leaf->defs[i] = leaf->max_def;
	}
	else
		leaf->defs = lake_realloc(leaf->arena, leaf->defs,
								  leaf->level_capacity * sizeof *leaf->defs,
								  capacity * sizeof *leaf->defs);
	if (leaf->max_rep > 0)
		leaf->reps = lake_realloc(leaf->arena, leaf->reps,
								  leaf->level_capacity * sizeof *leaf->reps,
								  capacity * sizeof *leaf->reps);
	leaf->level_capacity = capacity;
}

/*
 * Returns the indexes of the non-NULL rows, and their number in *present. The
 * result is either selection, which can be NULL, or an array in the workspace.
 */
static const uint32_t *
present_rows(LeafWriter *leaf, const LakeVector *vector,
			 const uint32_t *selection, uint32_t first, uint32_t count,
			 uint32_t *present)
{
	LakeBuffer *rows = &leaf->workspace->rows;
	uint32_t	n = 0;
	uint32_t   *list;

	*present = count;
	if (vector->nulls == NULL)
		return selection;
	rows->len = 0;
	buffer_reserve(rows, ((size_t) count + 1) * sizeof *list);
	list = (uint32_t *) (void *) rows->data;
	for (uint32_t i = 0; i < count; i++)
	{
		uint32_t	row = selection != NULL ? selection[i] : first + i;

		list[n] = row;
		n += vector->nulls[row] == 0;
	}
	if (n == count && selection == NULL)
		return NULL;
	*present = n;
	return list;
}

static void
add_flat_levels(LeafWriter *leaf, const LakeVector *vector,
				const uint32_t *selection, uint32_t first, uint32_t count)
{
	uint16_t   *defs;

	reserve_levels(leaf, count);
	defs = leaf->defs + leaf->page_levels;
	for (uint32_t i = 0; i < count; i++)
	{
		uint32_t	row = selection != NULL ? selection[i] : first + i;

		defs[i] = !vector_is_null(vector, row);
	}
}

void
leaf_writer_add(LeafWriter *leaf, const LakeVector *vector,
				const uint32_t *selection, uint32_t first, uint32_t count)
{
	while (count > 0)
	{
		uint32_t	n = rows_that_fit(leaf, vector, selection, first, count);
		const uint32_t *rows;
		uint32_t	present;

		if (n == 0)
		{
			page_finish(leaf);
			continue;
		}
		rows = present_rows(leaf, vector, selection, first, n, &present);
		if (present < n && leaf->max_def == 0)
			lake_throw(LAKE_ERROR_INTERNAL,
					   "null value in required column \"%s\"",
					   leaf->field->name);
		if (!add_values(leaf, vector, rows, first, present))
			continue;
		if (present < n || leaf->defs != NULL)
			add_flat_levels(leaf, vector, selection, first, n);
		leaf->page_levels += n;
		leaf->page_rows += n;
		check_page_and_dictionary(leaf);
		selection = selection == NULL ? NULL : selection + n;
		first += n;
		count -= n;
	}
}

/* ---- rows of nested columns ---- */

/* The size of a sequence of whole rows of a nested leaf. */
typedef struct LevelRun
{
	uint32_t	levels;
	uint32_t	rows;
	uint32_t	values;
} LevelRun;

/*
 * Measures the whole rows that fit in the current page. Zero rows means that
 * the page must be finished first; an empty page accepts at least one row.
 */
static LevelRun
levels_that_fit(const LeafWriter *leaf, const uint16_t *reps,
				const uint16_t *defs, uint32_t count,
				const LakeVector *vector, const uint32_t *values)
{
	uint32_t	max_rows = leaf->options->page_rows - leaf->page_rows;
	size_t		used = page_size(leaf);
	size_t		available = leaf->options->page_bytes > used ?
		8 * (leaf->options->page_bytes - used) : 0;
	size_t		level_bits = page_level_width(leaf);
	size_t		value_bits = 8 * value_plain_width(leaf->field);
	bool		has_lengths = !leaf->coded && leaf->kind == KIND_BYTES;
	size_t		bits = 0;
	LevelRun	fitting = {0, 0, 0};
	uint32_t	value = 0;

	/* The final code width is not known yet, so use an estimate. */
	if (leaf->coded)
		value_bits = 16;
	for (uint32_t i = 0; i < count && fitting.rows < max_rows;)
	{
		do
		{
			bits += level_bits;
			if (defs[i] == leaf->max_def)
			{
				bits += value_bits;
				if (has_lengths)
					bits += 8 * length_of(vector, values[value]);
				value++;
			}
			i++;
		} while (i < count && reps[i] != 0);
		if (bits > available && (fitting.rows > 0 || leaf->page_rows > 0))
			break;
		fitting.levels = i;
		fitting.values = value;
		fitting.rows++;

		/*
		 * A page of long lists would otherwise be coded before the first
		 * check.
		 */
		if (leaf->coded && leaf->chunk_values + value >= leaf->next_check)
			break;
	}
	return fitting;
}

void
leaf_writer_add_levels(LeafWriter *leaf, const uint16_t *reps,
					   const uint16_t *defs, uint32_t count,
					   const LakeVector *vector, const uint32_t *values)
{
	while (count > 0)
	{
		LevelRun	next = levels_that_fit(leaf, reps, defs, count, vector,
										   values);

		if (next.rows == 0)
		{
			page_finish(leaf);
			continue;
		}
		if (!add_values(leaf, vector, values, 0, next.values))
			continue;
		reserve_levels(leaf, next.levels);
		memcpy(leaf->defs + leaf->page_levels, defs,
			   next.levels * sizeof *defs);
		if (leaf->max_rep > 0)
			memcpy(leaf->reps + leaf->page_levels, reps,
				   next.levels * sizeof *reps);
		leaf->chunk_value_bytes += (uint64_t) (next.levels - next.rows) * PARQUET_ELEMENT_BYTES;
		leaf->page_levels += next.levels;
		leaf->page_rows += next.rows;
		check_page_and_dictionary(leaf);
		reps += next.levels;
		defs += next.levels;
		values += next.values;
		count -= next.levels;
	}
}

/* ---- whole pages ---- */

void
leaf_writer_end_page(LeafWriter *leaf)
{
	if (leaf->coded)
		abandon_dictionary(leaf);
	if (leaf->page_levels > 0)
		page_finish(leaf);
}

void
leaf_writer_add_page(LeafWriter *leaf, PageBlock *block, PageRecord record, uint32_t rows,
					 size_t plain_size)
{
	record.first_row = leaf->chunk_rows;
	lake_array_append(&leaf->pages, record);
	*leaf->last_block = block;
	leaf->last_block = &block->next;
	leaf->codec = leaf->options->codec;
	leaf->encoded += block->size;
	leaf->plain += plain_size;
	leaf->chunk_rows += rows;
	leaf->chunk_levels += rows;
	leaf->chunk_nulls += (uint64_t) record.null_count;
	leaf->chunk_values += rows - (uint64_t) record.null_count;
	if (leaf->kind == KIND_BYTES)
		leaf->chunk_value_bytes += plain_size;
	leaf->totals->nan_count += record.nan_count;
}

/* ---- the chunk ---- */

uint64_t
leaf_writer_size(const LeafWriter *leaf)
{
	uint64_t	waiting = page_size(leaf);

	if (leaf->coded || leaf->coded_pages > 0)
		waiting += leaf->dict.values.len;
	/* Assume that buffered data compresses as well as the finished pages. */
	if (leaf->plain > 0)
		waiting = (uint64_t) ((double) waiting * (double) leaf->encoded /
							  (double) leaf->plain);
	return leaf->encoded + waiting;
}

static void
add_to_totals(LeafWriter *leaf)
{
	ParquetLeafTotals *totals = leaf->totals;

	totals->size += (int64_t) leaf->encoded;
	totals->value_count += (int64_t) leaf->chunk_levels;
	totals->null_count += (int64_t) leaf->chunk_nulls;
	if (leaf->has_totals)
		bounds_widen(leaf->field, &leaf->total_bounds, &leaf->bounds);
}

void
leaf_writer_finish(LeafWriter *leaf, LakeArena *arena, ChunkRecord *chunk)
{
	/* Write a single-page chunk as PLAIN if the dictionary saves no space. */
	if (leaf->coded && leaf->coded_pages == 0 &&
		codes_to_values(leaf, leaf->dict.values.len + page_code_bytes(leaf)))
		leaf->coded = false;
	if (leaf->page_levels > 0)
		page_finish(leaf);
	chunk->has_dictionary = leaf->coded_pages > 0;
	if (chunk->has_dictionary)
		page_add_dictionary(leaf);
	chunk->is_compressed = leaf->codec != CODEC_NONE || leaf->encoded == 0;
	chunk->size = (int64_t) leaf->encoded;
	chunk->plain_size = (int64_t) leaf->plain;
	chunk->value_count = (int64_t) leaf->chunk_levels;
	chunk->null_count = (int64_t) leaf->chunk_nulls;
	chunk->nan_count = 0;
	for (size_t i = 0; i < leaf->pages.count; i++)
		chunk->nan_count += leaf->pages.items[i].nan_count;
	chunk->coded_pages = (int32_t) leaf->coded_pages;
	chunk->plain_pages = (int32_t) (leaf->pages.count - leaf->coded_pages);
	for (int side = 0; side < 2; side++)
		chunk->bounds[side] = bound_encode(leaf->field, arena, &leaf->bounds,
										   side);
	if (leaf->field->logical == PARQUET_LOGICAL_UUID && leaf->bounds.is_set &&
		uuid_bounds_change_sign(chunk->bounds[0].bytes, chunk->bounds[1].bytes))
		chunk->bounds[0] = chunk->bounds[1] = (EncodedBound) {0};
	add_to_totals(leaf);
}
