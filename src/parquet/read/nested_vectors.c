/*
 * Converting the levels that nested_reader.c has read into nested vectors with
 * NULL maps and offsets (a columnar form of Dremel record assembly).
 *
 * Parquet format: README.md, "Nested Encoding".
 */
#include <string.h>

#include "parquet/format/column_values.h"
#include "parquet/format/parquet.h"
#include "parquet/read/nested_vectors.h"
#include "runtime/interrupts.h"

/* Levels that are assembled between two checks for interrupts */
#define STEP_LEVELS (1U << 20)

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
	uint8_t    *nulls;
	uint32_t	slot = 0;
	uint32_t	found = 0;

	if (leaf->is_dense)
		return;
	nulls = lake_alloc_raw(scope->arena, scope->slots);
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

	vector->offsets = offsets;
	if (leaf->is_dense)
	{
		if (leaf->start_count != scope->slots)
			throw_inconsistent(node);
		memcpy(offsets, leaf->starts, scope->slots * sizeof *offsets);
		offsets[scope->slots] = leaf->level_count;
		return;
	}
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
