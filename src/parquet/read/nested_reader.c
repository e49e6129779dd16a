/*
 * Reading lists, maps and structs.  First, each leaf's levels and values are
 * read for a batch of rows.  Then nested_vectors.c converts the levels
 * into nested vectors.
 *
 * Repetition level 0 starts a row.  A row can span v1 pages, so finding its
 * end may require opening the next page.
 *
 * Long lists without NULLs, such as embeddings, have levels that are mostly
 * runs.  These "dense" lists are read a run at a time.
 *
 * Parquet format: README.md, "Nested Encoding".
 */
#include "parquet/encoding/level.h"
#include "parquet/format/parquet.h"
#include "parquet/read/nested_reader.h"
#include "runtime/interrupts.h"

#include <string.h>

/* Levels decoded at a time, so that a page header cannot dictate memory use */
#define BLOCK_LEVELS	4096

/* The average length from which lists have runs that are worth following */
#define MIN_DENSE_LENGTH 32

/* Levels in a bit-packed group */
#define GROUP_LEVELS 8

/* ---- levels ---- */

[[noreturn]] static void
throw_partial_row(void)
{
	lake_throw(LAKE_ERROR_CORRUPT, "column chunk or page begins in the middle of a row");
}

static void
read_block(LeafReader *leaf)
{
	uint32_t	count = leaf->left < BLOCK_LEVELS ? leaf->left : BLOCK_LEVELS;

	if (leaf->block_reps == NULL)
	{
		leaf->block_reps = lake_alloc_raw(leaf->arena, BLOCK_LEVELS *
										  sizeof *leaf->block_reps);
		leaf->block_defs = lake_alloc_raw(leaf->arena, BLOCK_LEVELS *
										  sizeof *leaf->block_defs);
	}
	lake_check_interrupts();
	levels_read(&leaf->rep, leaf->block_reps, count);
	levels_read(&leaf->def, leaf->block_defs, count);
	leaf->left -= count;
	leaf->block_len = count;
	leaf->block_pos = 0;
}

/*
 * Returns the index in the level block at which the requested rows end, or the
 * block length if no end is found.  *started counts the rows begun, across
 * calls.  Sets *complete if the start of the following row was seen.
 */
static uint32_t
find_end(const LeafReader *leaf, uint64_t rows, uint64_t *started,
		 bool *complete)
{
	uint32_t	i = leaf->block_pos;

	*complete = false;
	for (; i < leaf->block_len; i++)
	{
		if (leaf->block_reps[i] == 0)
		{
			if (*started == rows)
			{
				*complete = true;
				break;
			}
			(*started)++;
		}
		else if (*started == 0)
			throw_partial_row();
	}
	return i;
}

/* Counts the non-NULL values between the block position and end. */
static uint32_t
count_values(const LeafReader *leaf, uint32_t end)
{
	uint32_t	count = 0;

	for (uint32_t i = leaf->block_pos; i < end; i++)
		count += leaf->block_defs[i] == leaf->node->defined;
	return count;
}

static void
check_batch_size(const LeafReader *leaf, uint32_t added)
{
	if (added > PARQUET_MAX_BATCH_LEVELS - leaf->level_count)
		lake_throw(LAKE_ERROR_LIMIT,
				   "batch of rows has more than %u list elements",
				   PARQUET_MAX_BATCH_LEVELS);
}

/* Stores the levels of the dense lists that the batch has so far. */
static void
leave_dense_form(LeafReader *leaf)
{
	for (uint32_t i = 0; i < leaf->level_count; i++)
	{
		lake_poll_interrupts();
		leaf->reps[i] = 1;
		leaf->defs[i] = leaf->node->defined;
	}
	for (uint32_t i = 0; i < leaf->start_count; i++)
		leaf->reps[leaf->starts[i]] = 0;
	leaf->is_dense = false;
}

/* Appends the block's levels up to end, and their values, to the batch. */
static void
keep_levels(LeafReader *leaf, uint32_t end)
{
	uint32_t	count = end - leaf->block_pos;
	uint32_t	values = count_values(leaf, end);
	size_t		size = ((size_t) leaf->level_count + count) *
		sizeof *leaf->reps;

	check_batch_size(leaf, count);
	if (leaf->is_dense && values == count)
	{
		for (uint32_t i = 0; i < count; i++)
		{
			if (leaf->block_reps[leaf->block_pos + i] == 0)
				leaf->starts[leaf->start_count++] = leaf->level_count + i;
		}
	}
	else
	{
		leaf->reps = leaf_reserve(leaf, leaf->reps, &leaf->reps_capacity, size);
		leaf->defs = leaf_reserve(leaf, leaf->defs, &leaf->defs_capacity, size);
		if (leaf->is_dense)
			leave_dense_form(leaf);
		memcpy(leaf->reps + leaf->level_count, leaf->block_reps + leaf->block_pos,
			   count * sizeof *leaf->reps);
		memcpy(leaf->defs + leaf->level_count, leaf->block_defs + leaf->block_pos,
			   count * sizeof *leaf->defs);
	}
	leaf->level_count += count;
	leaf_take_values(leaf, leaf->value_count, values);
	leaf->value_count += values;
}

/* ---- dense lists ---- */

/* Is the leaf the element of lists that are long, and not within other lists? */
static bool
has_long_lists(const LeafReader *leaf)
{
	const ParquetRowGroup *group = &leaf->file->row_groups[leaf->row_group];
	const ParquetField *field = &leaf->node->field;

	return leaf->node->repeated == 1 && field->parent->shape == PARQUET_LIST &&
		group->chunks[field->leaf].value_count / MIN_DENSE_LENGTH >= group->rows;
}

/*
 * Consumes the page's repetition levels until the batch has this many rows, and returns their
 * number.  Sets *complete if the start of the following row was seen.
 */
static uint32_t
find_starts(LeafReader *leaf, uint32_t rows, bool *complete)
{
	uint32_t	taken = 0;

	while (taken < leaf->left && !*complete)
	{
		uint16_t	reps[GROUP_LEVELS];
		uint64_t	run = levels_peek_run(&leaf->rep, &reps[0]);
		uint32_t	count = leaf->left - taken;
		LevelDecoder before = leaf->rep;

		lake_poll_interrupts();
		if (run > 0 && reps[0] != 0)
		{
			count = run < count ? (uint32_t) run : count;
			hybrid_skip(&leaf->rep.hybrid, count);
			taken += count;
			continue;
		}
		count = count < GROUP_LEVELS ? count : GROUP_LEVELS;
		levels_read(&leaf->rep, reps, count);
		for (uint32_t i = 0; i < count; i++, taken++)
		{
			if (reps[i] != 0)
				continue;
			if (leaf->start_count == rows)
			{
				leaf->rep = before;
				(void) levels_skip(&leaf->rep, i);
				*complete = true;
				break;
			}
			leaf->starts[leaf->start_count++] = leaf->level_count + taken;
		}
	}
	return taken;
}

/* Adds rows to a dense batch, from a page whose remaining levels all have values. */
static void
keep_dense(LeafReader *leaf, uint32_t rows, bool *complete)
{
	uint32_t	count = find_starts(leaf, rows, complete);

	if (leaf->start_count == 0 || leaf->starts[0] != 0)
		throw_partial_row();
	check_batch_size(leaf, count);
	(void) levels_skip(&leaf->def, count);
	leaf->left -= count;
	leaf->level_count += count;
	leaf_take_values(leaf, leaf->value_count, count);
	leaf->value_count += count;
}

/* ---- rows ---- */

/*
 * Returns true if the next page is known to start a new row without opening
 * it, or if the chunk has ended.
 */
static bool
is_at_row_boundary(LeafReader *leaf)
{
	/* Indexed pages must start a row; leaf_open() checks this for v1 pages. */
	if (leaf->node->repeated == 0 || !leaf_has_more(leaf) || leaf->did_seek)
		return true;
	leaf_peek_page(leaf);
	return leaf->header.type == PAGE_DATA_V2;
}

/*
 * Returns the row count of the peeked page.  Valid only if
 * is_at_row_boundary() is true, because v1 headers have no row count.
 */
static uint64_t
peeked_rows(const LeafReader *leaf)
{
	const PageLocation *location;

	if (leaf->node->repeated == 0)
		return leaf->header.value_count;
	if (!leaf->did_seek)
		return leaf->header.row_count;
	location = &leaf->index->pages[leaf->next_page];
	return location[1].first_row - location->first_row;
}

/*
 * Skips whole pages whose row counts are known, up to the given number of
 * rows.  Returns the number of rows still to be skipped.
 */
static uint64_t
skip_pages(LeafReader *leaf, uint64_t rows)
{
	while (rows > 0 && leaf->left == 0 &&
		   leaf->block_pos == leaf->block_len && is_at_row_boundary(leaf))
	{
		uint64_t	page_rows;

		leaf_peek_page(leaf);
		page_rows = peeked_rows(leaf);
		if (page_rows > rows)
			break;
		leaf_skip_page(leaf);
		rows -= page_rows;
	}
	return rows;
}

/*
 * Advances over rows, adding their levels and values to the batch if keep is
 * set.
 */
static void
consume_rows(LeafReader *leaf, uint64_t rows, bool keep)
{
	uint64_t	started = 0;
	bool		complete = false;

	while (!complete)
	{
		uint32_t	end;

		if (leaf->block_pos == leaf->block_len)
		{
			if (leaf->left == 0)
			{
				if (started == rows && is_at_row_boundary(leaf))
					return;
				leaf_peek_page(leaf);
				if (leaf->index != NULL && leaf->row + started !=
					leaf->index->pages[leaf->next_page].first_row)
					leaf_discard_index(leaf);
				leaf_open(leaf);
			}
			if (keep && leaf->is_dense && levels_all_max(&leaf->def, leaf->left))
			{
				keep_dense(leaf, (uint32_t) rows, &complete);
				started = leaf->start_count;
				continue;
			}
			read_block(leaf);
		}
		end = find_end(leaf, rows, &started, &complete);
		if (keep)
			keep_levels(leaf, end);
		else
			leaf_skip_values(leaf, count_values(leaf, end));
		leaf->block_pos = end;
	}
}

void
leaf_read_levels(LeafReader *leaf, uint32_t rows)
{
	uint64_t	skipped;

	leaf_start(leaf);
	leaf->start_count = 0;
	leaf->is_dense = rows > 0 && has_long_lists(leaf);
	if (rows == 0)
		return;
	if (leaf->is_dense)
		leaf->starts = leaf_reserve(leaf, leaf->starts, &leaf->starts_capacity,
									rows * sizeof *leaf->starts);
	leaf_seek(leaf);
	skipped = skip_pages(leaf, leaf->pending);
	leaf->row += leaf->pending - skipped;
	leaf->pending = 0;
	if (skipped > 0)
		consume_rows(leaf, skipped, false);
	leaf->row += skipped;
	consume_rows(leaf, rows, true);
	leaf->row += rows;
}

void
leaf_check_end(const LeafReader *leaf)
{
	if (leaf->block_pos < leaf->block_len || leaf->left > 0 ||
		leaf_has_more(leaf))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "column chunk has more rows than its row group");
}
