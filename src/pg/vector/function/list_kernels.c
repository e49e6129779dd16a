/*
 * Kernels for the length of an array, and for IN and NOT IN with a list of strings or integers.
 *
 * Such values are equal only if their bytes are, so the list becomes a hash set.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "optimizer/optimizer.h"
#include "utils/array.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "base/bytes_map.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/function/list_kernels.h"

/* The variant for NOT IN */
#define NEGATED		1

typedef struct ValueSet
{
	BytesMap	values;			/* the contents of strings, or Words */
	bool		has_null;
} ValueSet;

/* Returns an array of at most one dimension, or else NULL.  A short header is unaligned. */
static const ArrayType *
simple_array(Word word)
{
	const ArrayType *array = word_to_pointer(word);

	return VARATT_IS_4B_U(array) && ARR_NDIM(array) <= 1 ? array : NULL;
}

static RowResult
compute_length(FunctionKernel *kernel, const Word *args, Word *result)
{
	const ArrayType *array = simple_array(args[0]);

	if (array == NULL)
		return ROW_DECLINED;
	if (ARR_NDIM(array) == 0 || args[1] != 1)
		return ROW_NULL;
	return kernel_return(ARR_DIMS(array)[0], result);
}

static RowResult
compute_cardinality(FunctionKernel *kernel, const Word *args, Word *result)
{
	const ArrayType *array = simple_array(args[0]);

	if (array == NULL)
		return ROW_DECLINED;
	return kernel_return(ARR_NDIM(array) == 0 ? 0 : ARR_DIMS(array)[0], result);
}

const KernelSpec array_kernels[] = {
	{"array_length", compute_length, 0, KERNEL_CHEAP},
	{"array_cardinality", compute_cardinality, 0, KERNEL_CHEAP},
	{NULL}
};

/* Returns the key of an element of an array, in the current memory context. */
static LakeBytes
element_key(Datum value, Oid type)
{
	Word	   *word;

	if (type != INT2OID && type != INT4OID && type != INT8OID)
		return kernel_bytes(word_from_pointer(DatumGetPointer(value)));
	word = palloc(sizeof *word);
	if (type == INT2OID)
		*word = DatumGetInt16(value);
	else
		*word = type == INT4OID ? DatumGetInt32(value) : DatumGetInt64(value);
	return (LakeBytes) {(const uint8 *) word, sizeof *word};
}

/* Builds the set.  Declines an empty array, for which the result is not NULL if the value is. */
static bool
prepare_set(FunctionKernel *kernel, const Word *args)
{
	ArrayType  *array = DatumGetArrayTypePCopy(PointerGetDatum(word_to_pointer(args[1])));
	ArrayIterator elements = array_create_iterator(array, 0, NULL);
	Oid			type = getBaseType(ARR_ELEMTYPE(array));
	ValueSet   *set = palloc0(sizeof *set);
	Datum		value;
	bool		is_null;

	bytes_map_init(&set->values, lake_current_arena());
	while (array_iterate(elements, &value, &is_null))
	{
		LakeBytes	key;

		set->has_null |= is_null;
		if (is_null)
			continue;
		key = element_key(value, type);
		if (bytes_map_find(&set->values, key) == NULL)
			bytes_map_add(&set->values, key, set);
	}
	kernel->state = set;
	return set->has_null || set->values.count > 0;
}

static inline RowResult
look_up(const FunctionKernel *kernel, LakeBytes key, Word *result)
{
	const ValueSet *set = kernel->state;
	bool		is_found = bytes_map_find(&set->values, key) != NULL;

	if (!is_found && set->has_null)
		return ROW_NULL;
	return kernel_return(is_found != (kernel->variant == NEGATED), result);
}

static RowResult
compute_string(FunctionKernel *kernel, const Word *args, Word *result)
{
	return look_up(kernel, kernel_bytes(args[0]), result);
}

static RowResult
compute_integer(FunctionKernel *kernel, const Word *args, Word *result)
{
	return look_up(kernel, (LakeBytes) {(const uint8 *) &args[0], sizeof(Word)}, result);
}

const KernelSpec *
list_kernel_match(const ScalarArrayOpExpr *expr)
{
	static const KernelSpec strings[] = {
		{"IN", compute_string, 0, KERNEL_BYTEWISE | KERNEL_FIXED(1), prepare_set},
		{"NOT IN", compute_string, NEGATED, KERNEL_BYTEWISE | KERNEL_FIXED(1), prepare_set}
	};
	static const KernelSpec integers[] = {
		{"IN", compute_integer, 0, KERNEL_CHEAP | KERNEL_FIXED(1), prepare_set},
		{"NOT IN", compute_integer, NEGATED, KERNEL_CHEAP | KERNEL_FIXED(1), prepare_set}
	};

	if (contain_var_clause(lsecond(expr->args)))
		return NULL;
	switch (expr->opfuncid)
	{
		case F_TEXTEQ:
			return expr->useOr ? &strings[0] : NULL;
		case F_TEXTNE:
			return expr->useOr ? NULL : &strings[NEGATED];
		case F_INT2EQ:
		case F_INT4EQ:
		case F_INT8EQ:
		case F_INT24EQ:
		case F_INT84EQ:
			return expr->useOr ? &integers[0] : NULL;
		case F_INT2NE:
		case F_INT4NE:
		case F_INT8NE:
		case F_INT24NE:
		case F_INT84NE:
			return expr->useOr ? NULL : &integers[NEGATED];
		default:
			return NULL;
	}
}
