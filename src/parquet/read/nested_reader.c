/*
 * Reading lists, maps and structs.  First, each leaf's levels and values are
 * read for a batch of rows.  Then the levels are converted into nested
 * vectors with NULL maps and offsets (a columnar form of Dremel record
 * assembly).
 *
 * Repetition level 0 starts a row.  A row can span v1 pages, so finding its
 * end may require opening the next page.
 *
 * Parquet format: README.md, "Nested Encoding".
 */
#include "parquet/encoding/level.h"
#include "parquet/format/column_values.h"
#include "parquet/format/parquet.h"
#include "parquet/read/nested_reader.h"
#include "runtime/interrupts.h"

#include <string.h>

/* Levels decoded at a time, so that a page header cannot dictate memory use */
#define BLOCK_LEVELS	4096

/* Levels that are assembled between two checks for interrupts */
#define STEP_LEVELS (1U << 20)

/* ---- levels ---- */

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
			lake_throw(LAKE_ERROR_CORRUPT,
					   "column chunk or page begins in the middle of a row");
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

/* Appends the block's levels up to end, and their values, to the batch. */
static void
keep_levels(LeafReader *leaf, uint32_t end)
{
	uint32_t	count = end - leaf->block_pos;
	uint32_t	values = count_values(leaf, end);
	size_t		size = ((size_t) leaf->level_count + count) *
		sizeof *leaf->reps;

	if (count > PARQUET_MAX_BATCH_LEVELS - leaf->level_count)
		lake_throw(LAKE_ERROR_LIMIT,
				   "batch of rows has more than %u list elements",
				   PARQUET_MAX_BATCH_LEVELS);
	leaf->reps = leaf_reserve(leaf, leaf->reps, &leaf->reps_capacity, size);
	leaf->defs = leaf_reserve(leaf, leaf->defs, &leaf->defs_capacity, size);
	memcpy(leaf->reps + leaf->level_count, leaf->block_reps + leaf->block_pos,
		   count * sizeof *leaf->reps);
	memcpy(leaf->defs + leaf->level_count, leaf->block_defs + leaf->block_pos,
		   count * sizeof *leaf->defs);
	leaf->level_count += count;
	leaf_take_values(leaf, leaf->value_count, values);
	leaf->value_count += values;
}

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
	if (rows == 0)
		return;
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

/* ---- vectors ---- */

/*
 * The innermost list or map around a field, or the batch itself at top level.
 * The field's vector has one slot for each level pair with rep <= repeated
 * and def >= element.
 */
typedef struct Scope
{
	LakeArena  *arena;
	LeafReader *leaves;
	int			first_leaf;		/* index of leaves[0] in the file */
	uint16_t	repeated;
	uint16_t	element;
	uint32_t	slots;
} Scope;

static LakeVector *build(const Scope *scope, const ParquetNode *node);

/*
 * Returns the node's first leaf, whose levels determine its NULLs and offsets.
 */
static LeafReader *
first_leaf_reader(const Scope *scope, const ParquetNode *node)
{
	return &scope->leaves[node->first_leaf - scope->first_leaf];
}

/*
 * Moves the end of a loop towards count, and checks for interrupts.  Returns false
 * if it is there already.  Polling for each level would slow the loop down.
 */
static inline bool
next_step(uint32_t *end, uint32_t count)
{
	if (*end == count)
		return false;
	lake_check_interrupts();
	*end = count - *end > STEP_LEVELS ? *end + STEP_LEVELS : count;
	return true;
}

[[noreturn]] static void
throw_inconsistent(const ParquetNode *node)
{
	lake_throw(LAKE_ERROR_CORRUPT,
			   "levels of nested column \"%s\" are inconsistent",
			   node->field.name);
}

static LakeVector *
create_vector(const Scope *scope, const ParquetNode *node)
{
	LakeVector *vector = lake_alloc(scope->arena, sizeof *vector);

	vector->layout = node->field.layout;
	vector->count = scope->slots;
	return vector;
}

/* Marks as NULL the slots whose definition level is below node->defined. */
static void
build_nulls(const Scope *scope, const ParquetNode *node, LakeVector *vector)
{
	const LeafReader *leaf = first_leaf_reader(scope, node);
	uint8_t    *nulls = lake_alloc_raw(scope->arena, scope->slots);
	uint32_t	slot = 0;
	uint32_t	found = 0;

	for (uint32_t i = 0, end = 0; i < end || next_step(&end, leaf->level_count); i++)
	{
		if (leaf->reps[i] > scope->repeated || leaf->defs[i] < scope->element)
			continue;
		if (slot == scope->slots)
			throw_inconsistent(node);
		nulls[slot] = leaf->defs[i] < node->defined;
		found += nulls[slot++];
	}
	if (slot != scope->slots)
		throw_inconsistent(node);
	if (found > 0)
		vector->nulls = nulls;
}

/*
 * Fills a primitive vector.  Without NULLs it points directly into
 * leaf->decoded; otherwise the values are copied and spread out.
 */
static void
build_leaf(const Scope *scope, const ParquetNode *node, LakeVector *vector)
{
	const LeafReader *leaf = first_leaf_reader(scope, node);
	const DecodedValues *decoded = &leaf->decoded;
	bool		coded = decoded->dict != NULL;
	size_t		width = coded ? sizeof *decoded->codes :
		vector_layout_width(vector->layout);
	const void *dense = coded ? (const void *) decoded->codes : decoded->values;
	uint8_t    *slots;
	uint32_t	nulls = 0;

	build_nulls(scope, node, vector);
	for (uint32_t i = 0; vector->nulls != NULL && i < scope->slots; i++)
		nulls += vector->nulls[i];
	if (leaf->value_count != scope->slots - nulls)
		throw_inconsistent(node);
	if (nulls > 0)
	{
		slots = lake_alloc_raw(scope->arena, scope->slots * width);
		if (leaf->value_count > 0)
			memcpy(slots, dense, leaf->value_count * width);
		values_spread(slots, width, vector->nulls, scope->slots,
					  leaf->value_count);
		dense = slots;
	}
	vector->dict = decoded->dict;
	if (coded)
		vector->codes = dense;
	else
		vector->values = dense;
}

/*
 * Advances from level i to the next one that no list inside the scope repeats.
 */
static uint32_t
next_in_scope(const Scope *scope, const LeafReader *leaf, uint32_t i)
{
	while (i < leaf->level_count && leaf->reps[i] > scope->repeated)
		i++;
	return i;
}

/*
 * Do two leaves describe the same enclosing lists?  Offsets are computed from
 * one leaf only, so a sibling that disagreed would have its values assigned to
 * the wrong rows.
 */
static bool
leaves_are_aligned(const Scope *scope, const LeafReader *a, const LeafReader *b)
{
	size_t		size = a->level_count * sizeof *a->reps;

	if (size > 0 && a->level_count == b->level_count &&
		memcmp(a->reps, b->reps, size) == 0 &&
		memcmp(a->defs, b->defs, size) == 0)
		return true;
	for (uint32_t i = 0, j = 0;; i++, j++)
	{
		lake_poll_interrupts();
		i = next_in_scope(scope, a, i);
		j = next_in_scope(scope, b, j);
		if (i == a->level_count || j == b->level_count)
			return i == a->level_count && j == b->level_count;
		if (a->reps[i] != b->reps[j] ||
			(a->defs[i] < scope->element) != (b->defs[j] < scope->element))
			return false;
	}
}

static void
build_children(const Scope *scope, const ParquetNode *node,
			   LakeVector *vector)
{
	vector->child_count = (uint32_t) node->field.child_count;
	vector->children = lake_alloc_array(scope->arena,
										(size_t) node->field.child_count,
										sizeof *vector->children);
	for (int i = 0; i < node->field.child_count; i++)
	{
		const ParquetNode *child = parquet_node(node->field.children[i]);

		if (i > 0 && scope->repeated > 0 && child->leaf_count > 0 &&
			!leaves_are_aligned(scope, first_leaf_reader(scope, node),
								first_leaf_reader(scope, child)))
			throw_inconsistent(node);
		vector->children[i] = build(scope, child);
	}
}

/* Computes the index of each list's first element, plus a final end offset. */
static void
build_offsets(const Scope *scope, const ParquetNode *node, LakeVector *vector)
{
	const LeafReader *leaf = first_leaf_reader(scope, node);
	uint32_t   *offsets = lake_alloc_array(scope->arena,
										   (size_t) scope->slots + 1,
										   sizeof *offsets);
	uint32_t	slot = 0;
	uint32_t	elements = 0;

	for (uint32_t i = 0, end = 0; i < end || next_step(&end, leaf->level_count); i++)
	{
		uint16_t	rep = leaf->reps[i];
		uint16_t	def = leaf->defs[i];

		if (rep <= scope->repeated)
		{
			if (def < scope->element)
				continue;
			if (slot == scope->slots)
				throw_inconsistent(node);
			offsets[slot++] = elements;
		}
		else if (slot == 0 || def < node->element ||
				 leaf->defs[i - 1] < node->element)
			throw_inconsistent(node);
		if (rep <= node->repeated && def >= node->element)
			elements++;
	}
	if (slot != scope->slots)
		throw_inconsistent(node);
	offsets[slot] = elements;
	vector->offsets = offsets;
}

static void
build_list(const Scope *scope, const ParquetNode *node, LakeVector *vector)
{
	Scope		inner = *scope;

	if (node->leaf_count == 0)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "list \"%s\" with no leaf columns is not supported",
				   node->field.name);
	build_nulls(scope, node, vector);
	build_offsets(scope, node, vector);
	inner.repeated = node->repeated;
	inner.element = node->element;
	inner.slots = vector->offsets[vector->count];
	build_children(&inner, node, vector);
}

static void
build_struct(const Scope *scope, const ParquetNode *node, LakeVector *vector)
{
	if (node->leaf_count > 0)
		build_nulls(scope, node, vector);
	else if (node->field.optional)
	{
		/*
		 * No leaf records whether the struct is present, so treat it as NULL.
		 */
		uint8_t    *nulls = lake_alloc_raw(scope->arena, scope->slots);

		if (scope->slots > 0)
			memset(nulls, 1, scope->slots);
		vector->nulls = nulls;
	}
	build_children(scope, node, vector);
}

/* Builds a node's vector. PARQUET_MAX_NESTING limits the recursion depth. */
static LakeVector *
build(const Scope *scope, const ParquetNode *node)
{
	LakeVector *vector = create_vector(scope, node);

	switch (node->field.shape)
	{
		case PARQUET_PRIMITIVE:
			build_leaf(scope, node, vector);
			break;
		case PARQUET_STRUCT:
			build_struct(scope, node, vector);
			break;
		case PARQUET_LIST:
		case PARQUET_MAP:
			build_list(scope, node, vector);
			break;
	}
	return vector;
}

LakeVector *
nested_build(LakeArena *arena, const ParquetNode *node, LeafReader *leaves,
			 uint32_t rows)
{
	Scope		scope = {0};

	scope.arena = arena;
	scope.leaves = leaves;
	scope.first_leaf = node->first_leaf;
	scope.slots = rows;
	return build(&scope, node);
}
