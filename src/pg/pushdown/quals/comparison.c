/*
 * Translation of a comparison with a literal, or with the elements of an array.
 *
 * Most comparisons become one leaf.  This module chooses another translation if the operand is
 * computed from a column, or if its stored values do not compare as the declared type does.
 *
 * Every translation rejects unsupported operands before it asks for a value, because the planner
 * must decide without the values.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_enum.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/catcache.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/typcache.h"
#include "utils/uuid.h"

#include "base/text.h"
#include "pg/datum/value_from_datum.h"
#include "pg/pushdown/quals/case_fold.h"
#include "pg/pushdown/quals/column_operand.h"
#include "pg/pushdown/quals/comparison.h"
#include "pg/pushdown/quals/number_range.h"
#include "pg/pushdown/quals/padded_range.h"
#include "pg/pushdown/quals/time_range.h"
#include "pg/util/collation_order.h"
#include "pg/util/compat.h"

/* The most elements that are translated one by one.  Every row is tested against each. */
#define MAX_SEPARATE_ELEMENTS 100

/* The elements of an array that are not null */
typedef struct Elements
{
	Oid			type_oid;
	Datum	   *values;
	int			count;
	bool		has_null;
} Elements;

static bool
is_inequality(PredicateOp op)
{
	return op >= PREDICATE_LT && op <= PREDICATE_GE;
}

/* ---- strings ---- */

/*
 * Can the comparison be done bytewise under its collation?  Equality and pattern matching require
 * a deterministic collation, and ordering requires one that behaves like "C".
 */
static bool
is_bytewise(const Comparison *comparison, const Operand *operand)
{
	if (!type_is_collatable(operand->type_oid))
		return true;
	if (!OidIsValid(comparison->collation))
		return false;
	if (is_inequality(comparison->op))
		return collation_is_bytewise(comparison->collation);
	return get_collation_isdeterministic(comparison->collation) &&
		(comparison->op < PREDICATE_ILIKE || case_fold_is_supported(comparison->collation));
}

/*
 * Returns false if a LIKE pattern ends with an unpaired escape character.
 * PostgreSQL raises an error for that only if matching reaches the end of the
 * pattern, so such a qual must be left to it.
 */
static bool
is_complete_pattern(LakeBytes pattern)
{
	size_t		escapes = 0;

	while (escapes < pattern.len &&
		   pattern.data[pattern.len - 1 - escapes] == '\\')
		escapes++;
	return escapes % 2 == 0;
}

/* Returns the leaf for a pattern match, or NULL if it must be left to PostgreSQL. */
static Predicate *
match_pattern(const PushScope *scope, const Comparison *comparison, const Operand *operand,
			  Datum pattern)
{
	LakeValue	value;

	if (value_from_datum(scope->arena, operand->field->type, TEXTOID, pattern,
						 &value) != VALUE_EXACT || !is_complete_pattern(value.bytes))
		return NULL;
	if (comparison->op >= PREDICATE_ILIKE)
		return case_fold_leaf(scope->arena, comparison->op, operand->field, value.bytes,
							  comparison->collation);
	return push_leaf(scope, comparison->op, operand->field, &value, 1);
}

/* Returns the predicate for a char(n) column, which is exact if possible, or else NULL. */
static Predicate *
compare_padded(const PushScope *scope, PredicateOp op, const Operand *operand, Oid type_oid,
			   Datum value)
{
	Predicate  *list = op == PREDICATE_EQ ? padded_list(scope, operand, type_oid, &value, 1) : NULL;

	if (list != NULL || !scope->may_widen)
		return list;
	return padded_range_predicate(scope, op, operand->field, type_oid, value);
}

/* ---- enums ---- */

/* Does a member of an enum satisfy an inequality with another? */
static bool
satisfies(const FormData_pg_enum *member, PredicateOp op, const FormData_pg_enum *bound)
{
	if (member->oid == bound->oid)
		return op == PREDICATE_LE || op == PREDICATE_GE;
	return (member->enumsortorder < bound->enumsortorder) ==
		(op == PREDICATE_LT || op == PREDICATE_LE);
}

/*
 * Returns the members of an enum.  ALTER TYPE ... ADD VALUE does not lock the tables that use it,
 * so a transaction that already has their locks may not have learned of a new member.
 */
static CatCList *
current_members(Oid type_oid)
{
	AcceptInvalidationMessages();
	return SearchSysCacheList1(ENUMTYPOIDNAME, ObjectIdGetDatum(type_oid));
}

/* Returns an inequality of enums as the list of the labels that satisfy it. */
static Predicate *
list_labels(const PushScope *scope, PredicateOp op, const Operand *operand, Datum value)
{
	CatCList   *members = current_members(operand->type_oid);
	LakeValue  *labels = lake_alloc_array(scope->arena, members->n_members + 1, sizeof *labels);
	Form_pg_enum bound = NULL;
	int			count = 0;

	/* ALTER TYPE can renumber the members, so all must come from one list. */
	for (int i = 0; i < members->n_members; i++)
	{
		Form_pg_enum member = (Form_pg_enum) GETSTRUCT(&members->members[i]->tuple);

		if (member->oid == DatumGetObjectId(value))
			bound = member;
	}
	for (int i = 0; bound != NULL && i < members->n_members; i++)
	{
		Form_pg_enum member = (Form_pg_enum) GETSTRUCT(&members->members[i]->tuple);

		if (satisfies(member, op, bound))
			labels[count++].bytes =
				text_as_bytes(lake_strdup(scope->arena, NameStr(member->enumlabel)));
	}
	ReleaseSysCacheList(members);
	if (bound == NULL)
		return NULL;
	return push_leaf(scope, count == 0 ? PREDICATE_FALSE : PREDICATE_IN, operand->field, labels,
					 count);
}

/* ---- UUIDs as text ---- */

/* Is this an equality or its negation between a uuid column that is cast to text, and text? */
static bool
match_uuid_text(const PushScope *scope, const Comparison *comparison, Oid type_oid,
				Operand *operand)
{
	const CoerceViaIO *cast = (const CoerceViaIO *) comparison->operand;

	return (comparison->op == PREDICATE_EQ || comparison->op == PREDICATE_NE) &&
		IsA(cast, CoerceViaIO) && cast->resulttype == TEXTOID && type_oid == TEXTOID &&
		OidIsValid(comparison->collation) && get_collation_isdeterministic(comparison->collation) &&
		column_operand_match(scope->relation, scope->varno, (Node *) cast->arg, operand) &&
		operand->type_oid == UUIDOID && operand->field->type->kind == LAKE_UUID;
}

/* Returns the predicate for such a comparison.  Only one spelling of a UUID can be equal. */
static Predicate *
compare_uuid_text(const PushScope *scope, PredicateOp op, const LakeField *field, Datum value)
{
	const char *string = TextDatumGetCString(value);
	pg_uuid_t	uuid;
	char		spelling[37];

	if (text_parse_uuid(string, strlen(string), uuid.data))
	{
		text_format_uuid(uuid.data, spelling);
		if (strcmp(string, spelling) == 0)
			return push_compare_field(scope, op, field, UUIDOID, UUIDPGetDatum(&uuid));
	}
	return push_leaf(scope, op == PREDICATE_EQ ? PREDICATE_FALSE : PREDICATE_NOT_NULL, field,
					 NULL, 0);
}

/* ---- single values ---- */

/* Can the stored values of a column be tested against a literal of this type? */
static bool
is_comparable(const PushScope *scope, const Comparison *comparison, const Operand *operand,
			  Oid type_oid)
{
	if (!value_is_comparable(operand->field->type, type_oid) || !is_bytewise(comparison, operand))
		return false;
	if (operand->form != STORED_PADDED)
		return true;
	if (comparison->op == PREDICATE_EQ && operand->max_length > 0)
		return true;
	return scope->may_widen && padded_range_supports(comparison->op);
}

/* Returns the predicate for a column and a value that is not null, or NULL. */
static Predicate *
compare_column(const PushScope *scope, const Comparison *comparison, const Operand *operand,
			   Oid type_oid, Datum value)
{
	if (operand->form == STORED_PADDED)
		return compare_padded(scope, comparison->op, operand, type_oid, value);
	if (comparison->op >= PREDICATE_LIKE)
		return match_pattern(scope, comparison, operand, value);
	if (operand->form == STORED_LABEL && is_inequality(comparison->op))
		return list_labels(scope, comparison->op, operand, value);
	return push_compare_field(scope, comparison->op, operand->field, type_oid, value);
}

PushResult
comparison_push(const PushScope *scope, const Comparison *comparison, Predicate **result)
{
	Oid			type_oid = getBaseType(exprType((Node *) comparison->literal));
	Operand		operand;
	NullableDatum literal;
	bool		is_uuid_text = match_uuid_text(scope, comparison, type_oid, &operand);

	if (!is_uuid_text &&
		(!column_operand_match(scope->relation, scope->varno, comparison->operand, &operand) ||
		 !is_comparable(scope, comparison, &operand, type_oid)))
	{
		PushResult	status = time_range_push(scope, comparison, result);

		if (status == PUSH_NO && scope->may_widen)
			status = number_range_push(scope, comparison, result);
		return status;
	}
	if (!push_evaluate(scope, comparison->literal, &literal))
		return PUSH_LATER;
	if (literal.isnull)
		*result = predicate_constant(scope->arena, false);
	else if (is_uuid_text)
		*result = compare_uuid_text(scope, comparison->op, operand.field, literal.value);
	else
		*result = compare_column(scope, comparison, &operand, type_oid, literal.value);
	return *result != NULL ? PUSH_DONE : PUSH_NO;
}

/* ---- arrays ---- */

/*
 * Takes an array apart.  type_oid must come from the expression, because a varchar[] that is
 * relabeled as text[] still has varchar in its header.
 */
static Elements
read_elements(Oid type_oid, Datum array)
{
	Elements	elements = {type_oid};
	int16		length;
	bool		by_value;
	char		alignment;
	bool	   *nulls;
	int			count;

	get_typlenbyvalalign(type_oid, &length, &by_value, &alignment);
	deconstruct_array(DatumGetArrayTypeP(array), type_oid, length, by_value, alignment,
					  &elements.values, &nulls, &count);
	for (int i = 0; i < count; i++)
	{
		if (nulls[i])
			elements.has_null = true;
		else
			elements.values[elements.count++] = elements.values[i];
	}
	pfree(nulls);
	return elements;
}

/*
 * Returns "field [NOT] IN (elements)", without the elements that the field cannot hold.  Returns
 * NULL if one cannot be converted.
 */
static Predicate *
compare_list(const PushScope *scope, PredicateOp op, const LakeField *field,
			 const Elements *elements)
{
	LakeValue  *values = lake_alloc_array(scope->arena, elements->count, sizeof *values);
	int			count = 0;

	for (int i = 0; i < elements->count; i++)
	{
		ValueFit	fit = value_from_datum(scope->arena, field->type, elements->type_oid,
										   elements->values[i], &values[count]);

		if (fit == VALUE_UNKNOWN)
			return NULL;
		count += fit == VALUE_EXACT;
	}
	if (count == 0)
		op = op == PREDICATE_IN ? PREDICATE_FALSE : PREDICATE_NOT_NULL;
	return push_leaf(scope, op, field, values, count);
}

/* Translates a comparison with one element in place of its array. */
static PushResult
push_element(const PushScope *scope, Comparison comparison, Oid type_oid, NullableDatum element,
			 Predicate **result)
{
	Const	   *literal = makeNullConst(type_oid, -1, InvalidOid);

	literal->constvalue = element.value;
	literal->constisnull = element.isnull;
	comparison.literal = (Expr *) literal;
	return comparison_push(scope, &comparison, result);
}

/* Translates the comparison with each element, and combines the results by AND or OR. */
static PushResult
push_separately(const PushScope *scope, const Comparison *comparison, PredicateOp op,
				const Elements *elements, Predicate **result)
{
	Predicate **children = lake_alloc_array(scope->arena, elements->count, sizeof *children);

	for (int i = 0; i < elements->count; i++)
	{
		PushResult	status = push_element(scope, *comparison, elements->type_oid,
										  (NullableDatum) {elements->values[i]}, &children[i]);

		if (status != PUSH_DONE)
			return status;
	}
	*result = predicate_combine(scope->arena, op, children, elements->count);
	return PUSH_DONE;
}

/*
 * Only local times that are converted to instants lose their order.  One that the clocks skip
 * becomes a later instant than the next valid one does.
 */
bool
comparison_keeps_order(const Node *operand, Oid type_oid)
{
	return getBaseType(type_oid) != TIMESTAMPOID ||
		getBaseType(exprType(operand)) != TIMESTAMPTZOID;
}

/* Widens "operand IN (elements)" to the range from the least to the greatest element. */
static PushResult
push_span(const PushScope *scope, Comparison comparison, const Elements *elements,
		  Predicate **result)
{
	FmgrInfo   *order =
		&lookup_type_cache(elements->type_oid, TYPECACHE_CMP_PROC_FINFO)->cmp_proc_finfo;
	NullableDatum least = {elements->values[0]};
	NullableDatum greatest = least;
	Predicate  *lower;
	Predicate  *upper;

	comparison.collation = C_COLLATION_OID;
	for (int i = 1; i < elements->count; i++)
	{
		Datum		value = elements->values[i];

		CHECK_FOR_INTERRUPTS();
		if (DatumGetInt32(FunctionCall2Coll(order, C_COLLATION_OID, value, least.value)) < 0)
			least.value = value;
		if (DatumGetInt32(FunctionCall2Coll(order, C_COLLATION_OID, value, greatest.value)) > 0)
			greatest.value = value;
	}
	comparison.op = PREDICATE_GE;
	if (push_element(scope, comparison, elements->type_oid, least, &lower) != PUSH_DONE)
		return PUSH_NO;
	comparison.op = PREDICATE_LE;
	if (push_element(scope, comparison, elements->type_oid, greatest, &upper) != PUSH_DONE)
		return PUSH_NO;
	*result = push_combine(scope, PREDICATE_AND, lower, upper);
	return PUSH_DONE;
}

/* Implements comparison_push_array() for an array that has elements other than NULL. */
static PushResult
push_elements(const PushScope *scope, const Comparison *comparison, bool is_any,
			  const Elements *elements, Predicate **result)
{
	bool		is_list = comparison->op == (is_any ? PREDICATE_EQ : PREDICATE_NE);
	Operand		operand;

	if (is_list &&
		column_operand_match(scope->relation, scope->varno, comparison->operand, &operand) &&
		is_comparable(scope, comparison, &operand, elements->type_oid))
	{
		Assert(is_any || operand.form != STORED_PADDED);
		if (operand.form == STORED_PADDED)
			*result = padded_list(scope, &operand, elements->type_oid, elements->values,
								  elements->count);
		else
			*result = compare_list(scope, is_any ? PREDICATE_IN : PREDICATE_NOT_IN, operand.field,
								   elements);
		if (*result != NULL)
			return PUSH_DONE;
	}
	if (elements->count <= MAX_SEPARATE_ELEMENTS)
		return push_separately(scope, comparison, is_any ? PREDICATE_OR : PREDICATE_AND, elements,
							   result);
	if (is_list && is_any && scope->may_widen &&
		comparison_keeps_order(comparison->operand, elements->type_oid))
		return push_span(scope, *comparison, elements, result);
	return PUSH_NO;
}

PushResult
comparison_push_array(const PushScope *scope, const Comparison *comparison, bool is_any,
					  Predicate **result)
{
	Oid			array_type = exprType((Node *) comparison->literal);
	Oid			type_oid = getBaseType(get_base_element_type(array_type));
	NullableDatum array;
	Elements	elements;
	PushResult	status;

	/* A NULL shows whether the operand and the types are supported. */
	status = push_element(scope, *comparison, type_oid, (NullableDatum) {.isnull = true}, result);
	if (status == PUSH_NO)
		return PUSH_NO;
	if (!push_evaluate(scope, comparison->literal, &array) || status == PUSH_LATER)
		return PUSH_LATER;
	if (array.isnull)
		return PUSH_DONE;
	elements = read_elements(type_oid, array.value);
	if (elements.has_null && !is_any)
		*result = predicate_constant(scope->arena, false);
	else if (elements.count == 0)
		*result = predicate_constant(scope->arena, !is_any);
	else
		status = push_elements(scope, comparison, is_any, &elements, result);
	pfree(elements.values);
	return status;
}
