/*
 * Run-time filters.
 *
 * A filter has two parts.  The range or the short list of its keys becomes a
 * pushed-down qual, which prunes files, row groups and pages.  A bitmap or Bloom
 * filter then rejects most of the remaining rows before their other columns are
 * decoded.
 */
#include "postgres.h"

#include "access/stratnum.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/typcache.h"

#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/array_elements.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/node/runtime_filter.h"

#define MIN_LISTED_KEYS		64
#define MAX_PROBED_KEYS		1000
#define MAX_LISTED_KEYS		100000
#define ROWS_PER_LISTED_KEY 128
#define BYTES_PER_LISTED_KEY ((Size) 1 << 10)
#define MAX_LISTED_BYTES	((Size) 4 << 20)
#define MAX_FILTER_BYTES	((Size) 8 << 20)

RuntimeFilter *
runtime_filter_create(const VectorType *type, int key)
{
	RuntimeFilter *filter;

	if (type->calls_operator)
		return NULL;
	filter = palloc0(sizeof *filter);
	filter->type = type;
	filter->word_type = &type->words;
	filter->key = key;
	filter->max_listed = MIN_LISTED_KEYS;
	filter->context = AllocSetContextCreate(CurrentMemoryContext, "lake run-time filter",
											ALLOCSET_DEFAULT_SIZES);
	return filter;
}

void
runtime_filter_list_more(RuntimeFilter *filter, double rows)
{
	filter->max_listed = Max(filter->max_listed, Min(rows / ROWS_PER_LISTED_KEY, MAX_LISTED_KEYS));
}

void
runtime_filter_list_for_lookup(RuntimeFilter *filter)
{
	filter->max_listed = Max(filter->max_listed, MAX_PROBED_KEYS);
}

void
runtime_filter_reset(RuntimeFilter *filter)
{
	MemoryContextReset(filter->context);
	filter->version++;
	filter->element_count = 0;
	filter->min = PG_INT64_MAX;
	filter->max = PG_INT64_MIN;
	filter->bits = NULL;
	filter->values = MemoryContextAlloc(filter->context, sizeof *filter->values);
	key_table_init(filter->values, lake_arena_of(filter->context), &filter->word_type, 1, 1, 0);
}

static void
add_keys(RuntimeFilter *filter, const WordColumn *column, uint32 count)
{
	LakeArena  *arena = lake_current_arena();
	const uint32 *rows = word_rows_without_nulls(arena, column, 1, &count);
	WordColumn	keys = word_select(arena, column, rows, count);
	Word		min = filter->min;
	Word		max = filter->max;

	for (uint32 i = 0; i < count; i++)
	{
		min = Min(min, keys.values[i]);
		max = Max(max, keys.values[i]);
	}
	filter->min = min;
	filter->max = max;
	if (filter->values != NULL)
	{
		key_table_insert(filter->values, &keys, count, word_alloc_rows(arena, count));
		if (filter->values->records.count > filter->max_listed ||
			filter->values->records.value_bytes >
			Min(filter->max_listed * BYTES_PER_LISTED_KEY, MAX_LISTED_BYTES))
			filter->values = NULL;
	}
	if (filter->bits != NULL)
		key_filter_add(filter->bits, &keys, count);
}

/* Takes apart one array at a time, since each can be large. */
static void
add_arrays(RuntimeFilter *filter, const WordColumn *column, uint32 count)
{
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake filter elements",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);

	for (uint32 row = 0; row < count; row++)
	{
		BatchAttempt attempt = batch_attempt_begin(true, false);
		WordColumn	array = word_column_from(*column, row);
		ElementList list = array_elements(filter->type, &array, 1, &attempt);

		for (uint32 first = 0; first < list.count; first += VECTOR_ROWS)
		{
			WordColumn	keys = word_column_from(list.elements, first);

			add_keys(filter, &keys, Min(list.count - first, VECTOR_ROWS));
		}
		filter->element_count += list.count;
		MemoryContextReset(scratch);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}

void
runtime_filter_add(RuntimeFilter *filter, const WordColumn *columns, uint32 count)
{
	(filter->reads_arrays ? add_arrays : add_keys) (filter, &columns[filter->key], count);
}

void
runtime_filter_allocate(RuntimeFilter *filter, uint64 key_count, bool has_range)
{
	has_range &= filter->min <= filter->max;
	filter->bits = key_filter_create(lake_arena_of(filter->context), filter->word_type, key_count,
									 has_range ? filter->min : PG_INT64_MIN,
									 has_range ? filter->max : PG_INT64_MAX, MAX_FILTER_BYTES);
}

void
runtime_filter_summarize(RuntimeFilter *filter, const RecordArray *records, double total_rows)
{
	MemoryContext batch = AllocSetContextCreate(CurrentMemoryContext, "lake filter keys",
												ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(batch);

	runtime_filter_allocate(filter, total_rows != 0 ? (uint64) Min(total_rows, MAX_FILTER_BYTES) :
							filter->reads_arrays ? filter->element_count : records->count,
							total_rows == 0);
	for (uint32 first = 0; filter->bits != NULL && first < records->count; first += VECTOR_ROWS)
	{
		uint32		count = Min(records->count - first, VECTOR_ROWS);
		WordColumn *columns = record_array_range(lake_current_arena(), records, filter->key + 1,
												 first, count);

		CHECK_FOR_INTERRUPTS();
		if (filter->reads_arrays)
			add_arrays(filter, &columns[filter->key], count);
		else
			key_filter_add(filter->bits, &columns[filter->key], count);
		MemoryContextReset(batch);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(batch);
}

uint64
runtime_filter_versions(const List *filters)
{
	uint64		sum = 0;
	ListCell   *cell;

	foreach(cell, filters)
		sum += ((RuntimeFilter *) lfirst(cell))->version;
	return sum;
}

/* ---- quals ---- */

typedef struct FilterQual
{
	VectorExpr	expr;
	RuntimeFilter *filter;
	int			column;
} FilterQual;

static WordColumn
eval_filter(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			BatchAttempt *attempt)
{
	const FilterQual *self = (FilterQual *) expr;
	RuntimeFilter *filter = self->filter;
	WordColumn	keys = source->fetch(source, self->column, rows, count, attempt);
	Word	   *passes = palloc0_array(Word, count);
	uint32	   *ids = word_alloc_rows(lake_current_arena(), count);

	if (attempt->is_abandoned)
		return word_null_column();
	if (filter->values != NULL)
	{
		key_table_find(filter->values, &keys, count, ids);
		for (uint32 i = 0; i < count; i++)
			passes[i] = ids[i] != RECORD_NONE;
		return (WordColumn) {passes, NULL, GENERATION_PERMANENT};
	}
	if (filter->bits != NULL)
		count = key_filter_test(filter->bits, &keys, word_all_rows(), count, ids);
	for (uint32 i = 0; i < count; i++)
	{
		uint32		row = filter->bits != NULL ? ids[i] : i;

		passes[row] = !word_is_null(&keys, row) &&
			(filter->word_type->hash != NULL ||
			 (keys.values[row] >= filter->min && keys.values[row] <= filter->max));
	}
	return (WordColumn) {passes, NULL, GENERATION_PERMANENT};
}

VectorExpr *
runtime_filter_as_qual(RuntimeFilter *filter, int column)
{
	FilterQual *qual = palloc(sizeof *qual);

	*qual = (FilterQual) {{eval_filter}, filter, column};
	return &qual->expr;
}

/* Returns the built-in operator that compares a column with the keys, if any. */
static Oid
find_operator(const RuntimeFilter *filter, const Expr *column, int strategy)
{
	TypeCacheEntry *left = lookup_type_cache(getBaseType(exprType((const Node *) column)),
											 TYPECACHE_BTREE_OPFAMILY);
	TypeCacheEntry *right = lookup_type_cache(filter->type->base, TYPECACHE_BTREE_OPFAMILY);

	if (!OidIsValid(left->btree_opf) || left->btree_opf != right->btree_opf)
		return InvalidOid;
	return get_opfamily_member(left->btree_opf, left->btree_opintype, right->btree_opintype,
							   strategy);
}

static List *
add_bound(List *quals, const RuntimeFilter *filter, Expr *column, int strategy, Word bound)
{
	const VectorType *type = filter->type;
	Oid			operator = find_operator(filter, column, strategy);
	Const	   *value = makeConst(type->base, -1, InvalidOid, type->length, (Datum) bound, false,
								  true);

	if (!OidIsValid(operator))
		return quals;
	return lappend(quals, make_opclause(operator, BOOLOID, false, column,
										(Expr *) value, InvalidOid, InvalidOid));
}

/* Returns "column = ANY (keys)" as a list, or NIL. */
static List *
list_quals(const RuntimeFilter *filter, Expr *column)
{
	const VectorType *type = filter->type;
	const RecordArray *records = &filter->values->records;
	ScalarArrayOpExpr *qual = makeNode(ScalarArrayOpExpr);
	Datum	   *keys = palloc_array(Datum, records->count);
	ArrayType  *array;

	qual->opno = find_operator(filter, column, BTEqualStrategyNumber);
	if (!OidIsValid(qual->opno))
		return NIL;
	for (uint32 id = 0; id < records->count; id++)
		keys[id] = vector_type_datum(type, *(const Word *) record_at(records, id));
	array = construct_array(keys, records->count, type->base, type->length, type->by_value,
							lookup_type_cache(type->base, 0)->typalign);
	qual->useOr = true;
	qual->inputcollid = type_is_collatable(type->base) ? C_COLLATION_OID : InvalidOid;
	qual->args = list_make2(column, makeConst(get_array_type(type->base), -1, qual->inputcollid,
											  -1, PointerGetDatum(array), false, false));
	return list_make1(qual);
}

List *
runtime_filter_quals(const RuntimeFilter *filter, Expr *column)
{
	if (filter->values != NULL)
		return list_quals(filter, column);
	if (filter->word_type->hash != NULL)
		return NIL;
	return add_bound(add_bound(NIL, filter, column, BTGreaterEqualStrategyNumber, filter->min),
					 filter, column, BTLessEqualStrategyNumber, filter->max);
}
