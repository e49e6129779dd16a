/*
 * Exact evaluation of predicates on column vectors.
 *
 * Each node filters a selection (an array of row numbers) in place. AND
 * passes the selection from child to child, so later columns are tested only
 * for surviving rows, and are not decoded at all if none survive. For
 * dictionary-encoded vectors, a leaf can be evaluated once per dictionary
 * entry and the result looked up by code.
 */
#include <string.h>

#include "compute/predicate_eval.h"
#include "compute/predicate_term.h"
#include "types/selection_vector.h"
#include "types/type.h"

/* An OR with this many arms is preceded by IN lists for up to so many of its columns. */
#define MIN_GUARDED_ARMS	16
#define MAX_GUARDS			4

/* With this many arms, so are its parts. */
#define MIN_DIVIDED_ARMS	64

typedef struct EvalColumn
{
	int32_t		field_id;
	const LakeVector *vector;	/* current batch, or NULL if not loaded yet */
} EvalColumn;

/* The conditions of an AND that test one column, merged into one leaf. */
typedef struct EvalLeaf
{
	int			column;			/* index into the evaluator's columns */
	const LakeType *type;
	bool		wants_null;		/* IS NULL, which is never merged */
	int			term_count;		/* 0: IS NOT NULL */
	PredicateTerm *terms;

	/* Cached results for the entries of the most recent dictionary. */
	bool		has_dict;
	bool		has_map;
	uint64_t	dict_id;
	uint32_t	pass_count;		/* entries that pass */
	uint64_t	gathered;		/* values tested without the map */
	uint8_t    *map;			/* per entry, 1 if it passes */
	size_t		map_capacity;
} EvalLeaf;

typedef struct EvalNode EvalNode;
struct EvalNode
{
	PredicateOp op;				/* TRUE, FALSE, AND, OR or a leaf operator */
	int			child_count;
	EvalNode  **children;
	EvalLeaf	leaf;
	/* Workspace for OR, allocated on first use. */
	uint32_t   *rest;			/* rows that no child has matched yet */
	uint32_t   *candidates;
	uint8_t    *taken;			/* per row, 1 if a child matched it */
};

struct PredicateEvaluator
{
	LakeArena  *arena;
	VectorLoader load;
	void	   *load_arg;
	EvalNode   *root;
	int			column_count;
	EvalColumn *columns;

	/*
	 * Workspace for BATCH_MAX_ROWS dictionary entries, allocated on first
	 * use.
	 */
	uint32_t   *indexes;
	void	   *gathered;
};

static const LakeVector *
load_column(PredicateEvaluator *evaluator, const EvalLeaf *leaf)
{
	EvalColumn *column = &evaluator->columns[leaf->column];

	if (column->vector == NULL)
		column->vector = evaluator->load(evaluator->load_arg,
										 column->field_id);
	if (leaf->term_count > 0 &&
		column->vector->layout != lake_type_layout(leaf->type))
		lake_throw(LAKE_ERROR_INTERNAL,
				   "column %d has layout %d, expected %d",
				   column->field_id, (int) column->vector->layout,
				   (int) lake_type_layout(leaf->type));
	return column->vector;
}

/* Keeps the rows whose flag in nulls equals wanted (0 or 1). */
static uint32_t
filter_nulls(const uint8_t *nulls, uint8_t wanted, uint32_t *selection,
			 uint32_t count)
{
	uint8_t		passes[BATCH_MAX_ROWS];

	if (count == 0)
		return 0;
	for (size_t i = 0; i < count; i++)
		passes[i] = nulls[selection[i]] == wanted;
	return selection_keep(selection, count, passes, selection);
}

static uint32_t
filter_values(const EvalLeaf *leaf, const void *values, uint32_t *selection,
			  uint32_t count)
{
	for (int i = 0; i < leaf->term_count && count > 0; i++)
		count = leaf->terms[i].filter(&leaf->terms[i], values, selection,
									  count);
	return count;
}

static void
fill_indexes(uint32_t *indexes, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		indexes[i] = i;
}

/* Evaluates the leaf for every dictionary entry and fills leaf->map. */
static void
make_map(PredicateEvaluator *evaluator, EvalLeaf *leaf,
		 const LakeDictionary *dict)
{
	size_t		width = vector_layout_width(dict->layout);

	if (leaf->map_capacity < dict->count)
	{
		if (leaf->map != NULL)
			lake_free(evaluator->arena, leaf->map);
		leaf->map = NULL;
		leaf->map_capacity = 0;
		leaf->map = lake_alloc_raw(evaluator->arena, dict->count);
		leaf->map_capacity = dict->count;
	}
	memset(leaf->map, 0, dict->count);
	leaf->pass_count = 0;
	for (uint32_t first = 0; first < dict->count; first += BATCH_MAX_ROWS)
	{
		uint32_t	count = dict->count - first;
		const char *values = (const char *) dict->values + first * width;

		lake_check_interrupts();
		if (count > BATCH_MAX_ROWS)
			count = BATCH_MAX_ROWS;
		fill_indexes(evaluator->indexes, count);
		count = filter_values(leaf, values, evaluator->indexes, count);
		for (uint32_t i = 0; i < count; i++)
			leaf->map[first + evaluator->indexes[i]] = 1;
		leaf->pass_count += count;
	}
	leaf->has_map = true;
}

/* Copy the selected rows' dictionary entries into a contiguous array. */
#define GATHER(width) \
	for (uint32_t i = 0; i < count; i++) \
		memcpy(to + i * (size_t) (width), \
			   from + codes[selection[i]] * (size_t) (width), width)

/* Tests only the dictionary entries that the selected rows refer to. */
static uint32_t
filter_gathered(PredicateEvaluator *evaluator, const EvalLeaf *leaf,
				const LakeDictionary *dict, const uint32_t *codes,
				uint32_t *selection, uint32_t count)
{
	const char *from = dict->values;
	char	   *to = evaluator->gathered;

	switch (vector_layout_width(dict->layout))
	{
		case 1:
			GATHER(1);
			break;
		case 4:
			GATHER(4);
			break;
		case 8:
			GATHER(8);
			break;
		default:
			GATHER(16);
			break;
	}
	fill_indexes(evaluator->indexes, count);
	count = filter_values(leaf, evaluator->gathered, evaluator->indexes,
						  count);
	for (uint32_t i = 0; i < count; i++)
		selection[i] = selection[evaluator->indexes[i]];
	return count;
}

/*
 * Filters a dictionary-encoded vector. Evaluating the whole dictionary is
 * wasteful for a few rows, so wait until the number of rows tested reaches
 * half its size.
 */
static uint32_t
filter_dictionary(PredicateEvaluator *evaluator, EvalLeaf *leaf,
				  const LakeVector *vector, uint32_t *selection,
				  uint32_t count)
{
	const LakeDictionary *dict = vector->dict;

	if (evaluator->gathered == NULL)
	{
		evaluator->indexes = lake_alloc_raw(evaluator->arena,
											BATCH_MAX_ROWS * sizeof(uint32_t));
		evaluator->gathered = lake_alloc_raw(evaluator->arena,
											 BATCH_MAX_ROWS * sizeof(LakeInt128));
	}
	if (!leaf->has_dict || leaf->dict_id != dict->id)
	{
		leaf->has_dict = true;
		leaf->has_map = false;
		leaf->dict_id = dict->id;
		leaf->gathered = 0;
	}
	if (!leaf->has_map)
	{
		leaf->gathered += count;
		if (leaf->gathered < dict->count / 2)
			return filter_gathered(evaluator, leaf, dict, vector->codes,
								   selection, count);
		make_map(evaluator, leaf, dict);
	}
	if (leaf->pass_count == 0)
		return 0;
	if (leaf->pass_count == dict->count)
		return count;
	return selection_keep_codes(selection, count, vector->codes, leaf->map, selection);
}

static uint32_t
filter_leaf(PredicateEvaluator *evaluator, EvalLeaf *leaf,
			uint32_t *selection, uint32_t count)
{
	const LakeVector *vector = load_column(evaluator, leaf);

	if (leaf->wants_null)
		return vector->nulls == NULL ? 0 :
			filter_nulls(vector->nulls, 1, selection, count);
	if (vector->nulls != NULL)
		count = filter_nulls(vector->nulls, 0, selection, count);
	if (count == 0 || leaf->term_count == 0)
		return count;
	if (vector->dict != NULL)
		return filter_dictionary(evaluator, leaf, vector, selection, count);
	return filter_values(leaf, vector->values, selection, count);
}

static uint32_t filter_node(PredicateEvaluator *evaluator, EvalNode *node,
							uint32_t *selection, uint32_t count);

/* Is the node a leaf that needs a value, in a column that is NULL throughout the batch? */
static bool
lacks_values(PredicateEvaluator *evaluator, const EvalNode *node)
{
	const LakeVector *vector;

	if (node->op <= PREDICATE_IS_NULL)
		return false;
	vector = load_column(evaluator, &node->leaf);
	return vector->nulls != NULL && memchr(vector->nulls, 0, vector->count) == NULL;
}

/* Marks the first count candidates of an OR as matches. */
static void
mark_taken(EvalNode *node, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		node->taken[node->candidates[i]] = 1;
}

/*
 * Evaluates OR, testing each child only on rows that have not matched yet.  Often only one child
 * matches any row of a batch, so its rows are not set aside until another has to be tested.
 */
static uint32_t
filter_or(PredicateEvaluator *evaluator, EvalNode *node, uint32_t *selection,
		  uint32_t count)
{
	uint32_t	left = count;
	uint32_t	matched = 0;	/* in candidates, and still among the rest */

	if (node->rest == NULL)
	{
		node->candidates = lake_alloc_array(evaluator->arena, BATCH_MAX_ROWS,
											sizeof(uint32_t));
		node->taken = lake_alloc(evaluator->arena, BATCH_MAX_ROWS);
		node->rest = lake_alloc_array(evaluator->arena, BATCH_MAX_ROWS,
									  sizeof(uint32_t));
	}
	memset(node->taken, 0, BATCH_MAX_ROWS);
	memcpy(node->rest, selection, count * sizeof(uint32_t));
	for (int i = 0; i < node->child_count && matched < left; i++)
	{
		if (lacks_values(evaluator, node->children[i]))
			continue;
		if (matched > 0)
		{
			mark_taken(node, matched);
			left = filter_nulls(node->taken, 0, node->rest, left);
		}
		memcpy(node->candidates, node->rest, left * sizeof(uint32_t));
		matched = filter_node(evaluator, node->children[i], node->candidates, left);
	}
	if (matched == left)
		return count;
	if (left == count)
	{
		memcpy(selection, node->candidates, matched * sizeof(uint32_t));
		return matched;
	}
	mark_taken(node, matched);
	return filter_nulls(node->taken, 1, selection, count);
}

static uint32_t
filter_node(PredicateEvaluator *evaluator, EvalNode *node,
			uint32_t *selection, uint32_t count)
{
	switch (node->op)
	{
		case PREDICATE_TRUE:
			return count;
		case PREDICATE_FALSE:
			return 0;
		case PREDICATE_AND:
			for (int i = 0; i < node->child_count && count > 0; i++)
				count = filter_node(evaluator, node->children[i], selection,
									count);
			return count;
		case PREDICATE_OR:
			return filter_or(evaluator, node, selection, count);
		default:
			return filter_leaf(evaluator, &node->leaf, selection, count);
	}
}

uint32_t
predicate_evaluate(PredicateEvaluator *evaluator, uint32_t *selection,
				   uint32_t in_count)
{
	if (in_count == 0)
		return 0;
	if (in_count > BATCH_MAX_ROWS ||
		selection[in_count - 1] >= BATCH_MAX_ROWS)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "batch has more than %d rows", BATCH_MAX_ROWS);
	for (int i = 0; i < evaluator->column_count; i++)
		evaluator->columns[i].vector = NULL;
	return filter_node(evaluator, evaluator->root, selection, in_count);
}

/* Returns the index of the field's column, adding it if necessary. */
static int
find_column(PredicateEvaluator *evaluator, int32_t field_id)
{
	int			i = 0;

	while (i < evaluator->column_count &&
		   evaluator->columns[i].field_id != field_id)
		i++;
	if (i == evaluator->column_count)
		evaluator->columns[evaluator->column_count++].field_id = field_id;
	return i;
}

/* Finds a child leaf into which a condition on column can be merged. */
static EvalLeaf *
find_sibling(EvalNode *node, int column)
{
	for (int i = 0; i < node->child_count; i++)
	{
		EvalNode   *child = node->children[i];

		if (child->op >= PREDICATE_IS_NULL && !child->leaf.wants_null &&
			child->leaf.column == column)
			return &child->leaf;
	}
	return NULL;
}

static void
add_term(PredicateEvaluator *evaluator, EvalLeaf *leaf,
		 const Predicate *predicate)
{
	size_t		size = (size_t) leaf->term_count * sizeof(PredicateTerm);

	if (predicate->op == PREDICATE_IS_NULL ||
		predicate->op == PREDICATE_NOT_NULL)
		return;
	leaf->terms = lake_realloc(evaluator->arena, leaf->terms, size,
							   size + sizeof(PredicateTerm));
	predicate_term_init(&leaf->terms[leaf->term_count], evaluator->arena,
						predicate, lake_type_layout(predicate->type));
	leaf->term_count++;
}

/* Returns the term by which an AND compares a field with one value, or NULL. */
static const Predicate *
find_equality(const Predicate *arm, int32_t field_id)
{
	for (int i = 0; arm->op == PREDICATE_AND && i < arm->child_count; i++)
	{
		if (arm->children[i]->op == PREDICATE_EQ && arm->children[i]->field_id == field_id)
			return arm->children[i];
	}
	return NULL;
}

/* Returns an IN list with the value that each arm of an OR requires in a term's field, or NULL. */
static const Predicate *
derive_list(LakeArena *arena, const Predicate *any, const Predicate *term)
{
	Predicate	list = {.op = PREDICATE_IN, .field_id = term->field_id, .type = term->type};

	for (int i = 0; i < any->child_count; i++)
	{
		if (find_equality(any->children[i], term->field_id) == NULL)
			return NULL;
	}
	list.value_count = any->child_count;
	list.values = lake_alloc_array(arena, (size_t) list.value_count, sizeof *list.values);
	for (int i = 0; i < any->child_count; i++)
		list.values[i] = find_equality(any->children[i], term->field_id)->values[0];
	return predicate_normalize(arena, &list);
}

static EvalNode *create_node(PredicateEvaluator *evaluator, const Predicate *predicate);

/* Creates the node of an AND or OR. */
static EvalNode *
create_combination(PredicateEvaluator *evaluator, const Predicate *predicate)
{
	EvalNode   *node = lake_alloc(evaluator->arena, sizeof *node);

	node->op = predicate->op;
	node->children = lake_alloc_array(evaluator->arena,
									  (size_t) predicate->child_count,
									  sizeof(EvalNode *));
	for (int i = 0; i < predicate->child_count; i++)
	{
		const Predicate *child = predicate->children[i];
		EvalLeaf   *sibling = NULL;

		if (node->op == PREDICATE_AND && child->op > PREDICATE_IS_NULL)
			sibling = find_sibling(node, find_column(evaluator,
													 child->field_id));
		if (sibling != NULL)
			add_term(evaluator, sibling, child);
		else
			node->children[node->child_count++] = create_node(evaluator,
															  child);
	}
	return node;
}

static EvalNode *create_long_or(PredicateEvaluator *evaluator, const Predicate *any, bool divides);

/* Creates an OR of about as many shorter ones as each of those has arms. */
static EvalNode *
divide_arms(PredicateEvaluator *evaluator, const Predicate *any)
{
	EvalNode   *node = lake_alloc(evaluator->arena, sizeof *node);
	int			size = MIN_GUARDED_ARMS;

	while (size < any->child_count / size)
		size++;
	node->op = PREDICATE_OR;
	node->children = lake_alloc_array(evaluator->arena, (size_t) (any->child_count / size) + 1,
									  sizeof(EvalNode *));
	for (int first = 0; first < any->child_count; first += size)
	{
		Predicate	part = *any;

		part.children += first;
		part.child_count = any->child_count - first < size ? any->child_count - first : size;
		node->children[node->child_count++] = create_long_or(evaluator, &part, false);
	}
	return node;
}

/*
 * Returns a node that tests the IN lists that a long OR implies, and then the OR itself.  That is
 * the form of "(a, b) IN (...)", and each row would otherwise be tested against every arm.  Many
 * rows may pass the lists, so if "divides" is set, the parts of the OR get lists of their own.
 */
static EvalNode *
create_long_or(PredicateEvaluator *evaluator, const Predicate *any, bool divides)
{
	const Predicate *first = any->children[0];
	EvalNode   *node = lake_alloc(evaluator->arena, sizeof *node);

	node->op = PREDICATE_AND;
	node->children = lake_alloc_array(evaluator->arena, MAX_GUARDS + 1, sizeof(EvalNode *));
	for (int i = 0; first->op == PREDICATE_AND && i < first->child_count && i < MAX_GUARDS; i++)
	{
		const Predicate *list = first->children[i]->op != PREDICATE_EQ ? NULL :
			derive_list(evaluator->arena, any, first->children[i]);

		if (list != NULL)
			node->children[node->child_count++] = create_node(evaluator, list);
	}
	if (node->child_count == 0)
		return create_combination(evaluator, any);
	node->children[node->child_count] = divides ? divide_arms(evaluator, any) :
		create_combination(evaluator, any);
	node->child_count++;
	return node;
}

static EvalNode *
create_node(PredicateEvaluator *evaluator, const Predicate *predicate)
{
	EvalNode   *node;

	if (predicate->op == PREDICATE_OR && predicate->child_count >= MIN_GUARDED_ARMS)
		return create_long_or(evaluator, predicate, predicate->child_count >= MIN_DIVIDED_ARMS);
	if (predicate->op == PREDICATE_AND || predicate->op == PREDICATE_OR)
		return create_combination(evaluator, predicate);
	if (predicate->op == PREDICATE_NOT)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "cannot evaluate a predicate that is not normalized");
	node = lake_alloc(evaluator->arena, sizeof *node);
	node->op = predicate->op;
	if (predicate->op == PREDICATE_TRUE || predicate->op == PREDICATE_FALSE)
		return node;
	node->leaf.column = find_column(evaluator, predicate->field_id);
	node->leaf.type = predicate->type;
	node->leaf.wants_null = predicate->op == PREDICATE_IS_NULL;
	add_term(evaluator, &node->leaf, predicate);
	return node;
}

PredicateEvaluator *
predicate_evaluator_create(LakeArena *arena, const Predicate *predicate,
						   VectorLoader load, void *arg)
{
	PredicateEvaluator *evaluator = lake_alloc(arena, sizeof *evaluator);
	size_t		leaves = (size_t) predicate_leaf_count(predicate);

	evaluator->arena = arena;
	evaluator->load = load;
	evaluator->load_arg = arg;
	evaluator->columns = lake_alloc_array(arena, leaves, sizeof(EvalColumn));
	evaluator->root = create_node(evaluator, predicate);
	return evaluator;
}
