/*
 * Recognizing the columns that can be operands of a pushed-down qual.
 *
 * A column qualifies if comparing its stored values has the same result as
 * converting them to the declared type and comparing those.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"

#include "pg/pushdown/column_operand.h"
#include "pg/pushdown/struct_member.h"
#include "pg/util/compat.h"

/*
 * PostgreSQL types that represent every value of a lake type exactly.  A
 * value of the lake type survives any cast between the types listed for it.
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

/* Is this pair of types listed in exact_types? */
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
 * Does the type modifier allow every value of the lake type?  A narrower one
 * raises an error for some rows, which a pushed-down qual would hide.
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

			/*
			 * The scale is an 11-bit signed number; see PostgreSQL's
			 * numeric.c.
			 */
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
 * Strings are compared as UTF-8 bytes.  Another server encoding may sort them
 * differently, or be unable to represent them.
 */
static bool
is_exact_encoding(LakeTypeKind kind)
{
	return kind != LAKE_STRING || GetDatabaseEncoding() == PG_UTF8;
}

/*
 * A smallint column is stored as int, so a pushed-down qual can skip a value that
 * would raise an error.  For a partition column, pruning matters more.
 */
static bool
is_smallint_partition(const LakeTable *table, const LakeColumn *column)
{
	if (column->type_oid != INT2OID || column->field->type->kind != LAKE_INT)
		return false;
	lake_check_interrupts();
	for (int i = 0; i < table->spec_count; i++)
	{
		for (int j = 0; j < table->specs[i].field_count; j++)
		{
			if (table->specs[i].fields[j].source_id == column->field->id)
				return true;
		}
	}
	return false;
}

/* Implements column_operand_match() for a Var without a cast. */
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
		!(is_exact_type(field->type->kind, column->type_oid) ||
		  is_smallint_partition(relation->table, column)) ||
		!is_exact_typmod(field->type, column->type_oid, column->typmod))
		return false;
	operand->field = field;
	operand->type_oid = column->type_oid;
	return true;
}

/*
 * Is the text of a member in jsonb valid input for the type, which preserves
 * its value?  This is the usual way to use a number: (attrs ->> 'qty')::int.
 */
static bool
is_exact_json_cast(LakeTypeKind kind, Oid type_oid)
{
	return (kind == LAKE_BOOLEAN || kind == LAKE_INT || kind == LAKE_LONG ||
			kind == LAKE_DECIMAL) &&
		is_exact_type(kind, type_oid);
}

/* Implements column_operand_match() for a Var or a member of a struct. */
static bool
match_column(const LakeRelation *relation, Index varno, Node *node, Operand *operand)
{
	bool		is_parsed = IsA(node, CoerceViaIO);
	MemberPath	path;
	LakeTypeKind kind;

	if (IsA(node, Var))
		return match_var(relation, varno, (Var *) node, operand);
	if (!member_path_match(is_parsed ? (Node *) ((CoerceViaIO *) node)->arg : node, varno, &path))
		return false;
	operand->field = member_path_field(relation, &path);
	operand->type_oid = exprType(node);
	if (operand->field == NULL)
		return false;
	kind = operand->field->type->kind;
	if (is_parsed)
		return path.is_json && is_exact_json_cast(kind, operand->type_oid);
	return is_exact_encoding(kind) && is_exact_type(kind, operand->type_oid) &&
		is_exact_typmod(operand->field->type, operand->type_oid, exprTypmod(node));
}

/*
 * A function call counts as a cast only if pg_cast lists it; having the right
 * argument and result types is not enough.
 */
bool
column_operand_match(const LakeRelation *relation, Index varno,
					 Node *node, Operand *operand)
{
	Node	   *arg;
	Oid			result_type = exprType(node);
	Oid			cast_function;

	if (IsA(node, RelabelType))
		arg = (Node *) ((RelabelType *) node)->arg;
	else if (IsA(node, FuncExpr) &&
			 list_length(((FuncExpr *) node)->args) == 1)
		arg = linitial(((FuncExpr *) node)->args);
	else
		return match_column(relation, varno, node, operand);
	/* Accept a single cast: varchar to text, or a numeric widening. */
	if (!match_column(relation, varno, arg, operand) ||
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

const LakeField *
column_operand_sort_field(const LakeRelation *relation, Index varno, Node *node, Oid collation)
{
	Operand		operand;

	if (!column_operand_match(relation, varno, node, &operand) ||
		(operand.field->type->kind == LAKE_STRING &&
		 !(OidIsValid(collation) && compat_collation_is_c(collation))))
		return NULL;
	return operand.field;
}
