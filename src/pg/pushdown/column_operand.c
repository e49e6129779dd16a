/*
 * Recognizing the columns whose values PostgreSQL and the scan compare alike.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"

#include "pg/pushdown/column_operand.h"
#include "pg/relation/relation.h"
#include "types/type.h"

/*
 * PostgreSQL types that show every value of a lake type as itself, so that a
 * comparison of theirs is a comparison of the lake's values.  Casts between
 * two rows of one kind lose nothing.
 */
static const struct
{
	LakeTypeKind kind;
	Oid			type_oid;
}			exact_types[] = {
	{LAKE_BOOLEAN, BOOLOID},
	{LAKE_INT, INT4OID},
	{LAKE_INT, INT8OID},
	{LAKE_INT, NUMERICOID},
	{LAKE_INT, FLOAT8OID},
	{LAKE_LONG, INT8OID},
	{LAKE_LONG, NUMERICOID},
	{LAKE_FLOAT, FLOAT4OID},
	{LAKE_FLOAT, FLOAT8OID},
	{LAKE_DOUBLE, FLOAT8OID},
	{LAKE_DECIMAL, NUMERICOID},
	{LAKE_DATE, DATEOID},
	{LAKE_TIME, TIMEOID},
	{LAKE_TIMESTAMP, TIMESTAMPOID},
	{LAKE_TIMESTAMPTZ, TIMESTAMPTZOID},
	{LAKE_STRING, TEXTOID},
	{LAKE_STRING, VARCHAROID},
	{LAKE_UUID, UUIDOID},
	{LAKE_FIXED, BYTEAOID},
	{LAKE_BINARY, BYTEAOID},
};

static bool
is_exact_type(LakeTypeKind kind, Oid type_oid)
{
	for (int i = 0; i < lengthof(exact_types); i++)
	{
		if (exact_types[i].kind == kind && exact_types[i].type_oid == type_oid)
			return true;
	}
	return false;
}

/*
 * Does the type modifier leave every value of the field as it is?  A narrower
 * one makes PostgreSQL raise an error for some rows, which a pushed qual would
 * hide.
 */
static bool
is_exact_typmod(const LakeType *type, Oid type_oid, int32 typmod)
{
	int			precision;
	int			scale;

	if (typmod < 0)
		return true;
	switch (type_oid)
	{
		case NUMERICOID:
			if (type->kind != LAKE_DECIMAL)
				return false;
			precision = ((typmod - VARHDRSZ) >> 16) & 0xffff;
			/* an 11-bit signed number (numeric.c) */
			scale = (((typmod - VARHDRSZ) & 0x7ff) ^ 1024) - 1024;
			return scale >= type->scale &&
				precision - scale >= type->precision - type->scale;
		case TIMEOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			return typmod >= MAX_TIMESTAMP_PRECISION;
		default:
			return false;
	}
}

/*
 * Text is compared as UTF-8 bytes, which says nothing about another encoding's
 * order, nor about values that it cannot express.
 */
static bool
is_exact_encoding(LakeTypeKind kind)
{
	return kind != LAKE_STRING || GetDatabaseEncoding() == PG_UTF8;
}

static bool
match_var(const LakeRelation *relation, Index varno,
		  const Var *var, Operand *operand)
{
	const LakeColumn *column;
	const LakeField *field;

	if (var->varno != varno || var->varlevelsup != 0 ||
		var->varattno <= 0 || var->varattno > relation->column_count)
		return false;
	column = &relation->columns[var->varattno - 1];
	field = column->field;
	if (field == NULL || !is_exact_encoding(field->type->kind) ||
		!is_exact_type(field->type->kind, column->type_oid) ||
		!is_exact_typmod(field->type, column->type_oid, column->typmod))
		return false;
	operand->field = field;
	operand->type_oid = column->type_oid;
	return true;
}

/*
 * A column, or one under casts that keep every value.  Only the casts
 * themselves count, not any function of the same shape: pg_cast is asked.
 */
bool
column_operand_match(const LakeRelation *relation, Index varno,
		  Node *node, Operand *operand)
{
	Node	   *arg;
	Oid			result_type = exprType(node);
	Oid			cast_function;

	if (IsA(node, Var))
		return match_var(relation, varno, (Var *) node, operand);
	if (IsA(node, RelabelType))
		arg = (Node *) ((RelabelType *) node)->arg;
	else if (IsA(node, FuncExpr) &&
			 list_length(((FuncExpr *) node)->args) == 1)
		arg = linitial(((FuncExpr *) node)->args);
	else
		return false;
	/* at most two deep: varchar to text, or one numeric widening */
	if (!IsA(arg, Var) || !match_var(relation, varno, (Var *) arg, operand) ||
		!is_exact_type(operand->field->type->kind, result_type))
		return false;
	if (IsA(node, FuncExpr) &&
		(find_coercion_pathway(result_type, operand->type_oid,
							   COERCION_EXPLICIT,
							   &cast_function) != COERCION_PATH_FUNC ||
		 cast_function != ((FuncExpr *) node)->funcid))
		return false;
	operand->type_oid = result_type;
	return true;
}
