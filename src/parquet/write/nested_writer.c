/*
 * Conversion of structs, lists and maps to the repetition and definition
 * levels of their Parquet leaf columns.
 *
 * We walk the field's tree from the top, starting with one entry per row. An
 * entry holds the levels reached so far and the index of its value. Lists and
 * maps expand an entry into one per element. An entry for a NULL or an empty
 * list is passed unchanged to every leaf below it.
 *
 * See "Nested Encoding" in the Parquet format's README.md.
 */
#include "parquet/write/column_writer.h"
#include "parquet/write/nested_writer.h"

#include <string.h>

/* value index of an entry that ended at a NULL or an empty list */
#define NO_VALUE UINT32_MAX

typedef struct Entries
{
	uint32_t	count;
	uint16_t   *reps;
	uint16_t   *defs;
	uint32_t   *values;			/* index in the node's vector, or NO_VALUE */
} Entries;

static void
allocate(LakeArena *arena, Entries *entries, size_t count)
{
	if (count > INT32_MAX)
		lake_throw(LAKE_ERROR_LIMIT,
				   "too many list elements in a batch of rows: %zu", count);
	entries->count = (uint32_t) count;
	entries->reps = lake_alloc_raw(arena, count * sizeof *entries->reps);
	entries->defs = lake_alloc_raw(arena, count * sizeof *entries->defs);
	entries->values = lake_alloc_raw(arena, count * sizeof *entries->values);
}

/*
 * Derives a node's entries from its parent's: non-NULL values advance to the
 * node's definition level, and NULLs become NO_VALUE.
 */
static void
mark_nulls(const WriterNode *node, const LakeVector *vector,
		   LakeArena *arena, const Entries *outer, Entries *entries)
{
	*entries = *outer;
	entries->defs = lake_alloc_raw(arena, outer->count *
								   sizeof *entries->defs);
	entries->values = lake_alloc_raw(arena, outer->count *
									 sizeof *entries->values);
	for (uint32_t i = 0; i < outer->count; i++)
	{
		uint32_t	value = outer->values[i];

		entries->values[i] = value;
		entries->defs[i] = outer->defs[i];
		if (value == NO_VALUE)
			continue;
		if (!vector_is_null(vector, value))
			entries->defs[i] = node->defined;
		else if (node->field->optional)
			entries->values[i] = NO_VALUE;
		else
			lake_throw(LAKE_ERROR_INTERNAL,
					   "null value in required field \"%s\"",
					   node->field->name);
	}
}

static size_t
count_elements(const LakeVector *vector, const Entries *lists)
{
	size_t		count = 0;

	for (uint32_t i = 0; i < lists->count; i++)
	{
		uint32_t	value = lists->values[i];
		uint32_t	length = value == NO_VALUE ? 0 :
			vector->offsets[value + 1] - vector->offsets[value];

		count += length == 0 ? 1 : length;
	}
	return count;
}

/* Produces one entry per element, and one per NULL or empty list. */
static void
expand_lists(const WriterNode *node, const LakeVector *vector,
			 LakeArena *arena, const Entries *lists, Entries *elements)
{
	uint32_t	at = 0;

	allocate(arena, elements, count_elements(vector, lists));
	for (uint32_t i = 0; i < lists->count; i++)
	{
		uint32_t	value = lists->values[i];
		uint32_t	next = value == NO_VALUE ? 0 : vector->offsets[value];
		uint32_t	end = value == NO_VALUE ? 0 : vector->offsets[value + 1];

		elements->reps[at] = lists->reps[i];
		elements->defs[at] = lists->defs[i];
		elements->values[at] = NO_VALUE;
		if (next == end)
			at++;
		for (uint32_t first = at; next < end; next++, at++)
		{
			if (at > first)
				elements->reps[at] = node->repeated;
			elements->defs[at] = node->element;
			elements->values[at] = next;
		}
	}
}

/* Compact the value indexes in place and pass the entries to the leaf. */
static void
write_leaf(const WriterNode *node, const LakeVector *vector,
		   const Entries *entries)
{
	uint32_t	present = 0;

	for (uint32_t i = 0; i < entries->count; i++)
	{
		entries->values[present] = entries->values[i];
		present += entries->values[i] != NO_VALUE;
	}
	leaf_writer_add_levels(node->leaf, entries->reps, entries->defs,
						   entries->count, vector, entries->values);
}

/* Writes a subtree. schema_check has bounded the recursion depth. */
static void
write_node(const WriterNode *node, const LakeVector *vector,
		   LakeArena *arena, const Entries *outer)
{
	Entries		entries;
	Entries		elements;
	const Entries *inner = &entries;

	mark_nulls(node, vector, arena, outer, &entries);
	if (node->field->shape == PARQUET_PRIMITIVE)
	{
		write_leaf(node, vector, &entries);
		return;
	}
	if (node->field->shape != PARQUET_STRUCT)
	{
		expand_lists(node, vector, arena, &entries, &elements);
		inner = &elements;
	}
	for (int i = 0; i < node->field->child_count; i++)
		write_node(&node->children[i], vector->children[i], arena, inner);
}

void
nested_write(const WriterNode *node, const LakeVector *vector,
			 const uint32_t *selection, uint32_t first, uint32_t count,
			 LakeArena *arena)
{
	Entries		rows;

	allocate(arena, &rows, count);
	memset(rows.reps, 0, count * sizeof *rows.reps);
	memset(rows.defs, 0, count * sizeof *rows.defs);
	for (uint32_t i = 0; i < count; i++)
		rows.values[i] = selection != NULL ? selection[i] : first + i;
	write_node(node, vector, arena, &rows);
	lake_arena_reset(arena);
}
