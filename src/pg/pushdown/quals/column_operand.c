/*
 * Recognizing the columns that can be operands of a pushed-down qual.
 *
 * This is the one rule for what a declared type allows.  Apart from the types that are stored as
 * their text, every type that can read a field preserves its values and their order, or raises an
 * error.  So a narrower type or a domain makes no difference, although a skipped row can then hide
 * its conversion error.  StoredForm names the few exceptions.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "utils/lsyscache.h"

#include "pg/config/guc.h"
#include "pg/datum/typemap.h"
#include "pg/pushdown/quals/column_operand.h"
#include "pg/pushdown/quals/member_path.h"
#include "pg/util/collation_order.h"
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

/* Is the field a single value that comparisons can read? */
static bool
is_plain_field(const LakeField *field)
{
	LakeTypeKind kind = field->type->kind;

	return !lake_type_is_nested(field->type) && kind != LAKE_VARIANT && kind != LAKE_GEOMETRY &&
		kind != LAKE_GEOGRAPHY;
}

/* Fills *operand for a field that is read as a type.  Returns false if it cannot be compared. */
static bool
describe_field(const LakeField *field, Oid type_oid, Operand *operand)
{
	LakeTypeKind kind = field->type->kind;
	Oid			base = getBaseType(type_oid);

	*operand = (Operand) {field, base, STORED_VALUE};
	if (!is_plain_field(field) || !typemap_is_readable(field->type, base, -1))
		return false;

	/*
	 * Another server encoding may sort strings differently, or be unable to
	 * represent them.
	 */
	if (kind == LAKE_STRING && GetDatabaseEncoding() != PG_UTF8)
		return false;
	if (base == BPCHAROID)
		operand->form = STORED_PADDED;
	else if (kind == LAKE_TIMESTAMP_NS || kind == LAKE_TIMESTAMPTZ_NS)
		operand->form = STORED_NANOSECONDS;
	else if (typemap_uses_text_form(field->type, base))
	{
		operand->form = STORED_LABEL;
		return type_is_enum(base);
	}
	return true;
}

/* Returns the column that a node is a Var of, if it is bound to a field, or else NULL. */
static const LakeColumn *
find_column(const LakeRelation *relation, Index varno, const Node *node)
{
	const Var  *var = (const Var *) node;

	if (!IsA(node, Var) || var->varno != varno || var->varlevelsup != 0 ||
		var->varattno <= 0 || var->varattno > relation->column_count ||
		relation->columns[var->varattno - 1].field == NULL)
		return NULL;
	return &relation->columns[var->varattno - 1];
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

/* Implements column_operand_match() for a member of a struct. */
static bool
match_member(const LakeRelation *relation, Index varno, Node *node, Operand *operand)
{
	bool		is_parsed = IsA(node, CoerceViaIO);
	MemberPath	path;
	const LakeField *field;

	if (!member_path_match(is_parsed ? (Node *) ((CoerceViaIO *) node)->arg : node, &path) ||
		(field = member_path_field(relation, varno, &path)) == NULL)
		return false;
	if (is_parsed &&
		!(path.use == MEMBER_TEXT && is_exact_json_cast(field->type->kind, exprType(node))))
		return false;
	return describe_field(field, exprType(node), operand);
}

/* Returns the argument if node might be a cast without a type modifier, or else NULL. */
static Node *
cast_argument(const Node *node)
{
	if (IsA(node, RelabelType))
		return (Node *) ((const RelabelType *) node)->arg;
	if (IsA(node, CoerceViaIO))
		return (Node *) ((const CoerceViaIO *) node)->arg;
	if (IsA(node, FuncExpr) && list_length(((const FuncExpr *) node)->args) == 1)
		return linitial(((const FuncExpr *) node)->args);
	return NULL;
}

/*
 * Applies a cast to *operand, and returns whether it preserves the values.  A function call counts
 * as a cast only if pg_cast lists it; having the right argument and result types is not enough.
 */
static bool
apply_cast(const Node *cast, Operand *operand)
{
	Oid			source = operand->type_oid;
	Oid			target = getBaseType(exprType(cast));
	bool		is_text = target == TEXTOID || target == VARCHAROID;
	Oid			function;

	operand->type_oid = target;
	if (IsA(cast, RelabelType) && source == target)
		return true;
	if (IsA(cast, CoerceViaIO))
	{
		bool		is_label = operand->form == STORED_LABEL;

		operand->form = STORED_VALUE;
		return is_label && is_text;
	}
	if (IsA(cast, FuncExpr) &&
		(((const FuncExpr *) cast)->funcid >= FirstNormalObjectId ||
		 find_coercion_pathway(target, source, COERCION_EXPLICIT,
							   &function) != COERCION_PATH_FUNC ||
		 function != ((const FuncExpr *) cast)->funcid))
		return false;
	if (target == BPCHAROID && (source == TEXTOID || source == VARCHAROID))
	{
		operand->form = STORED_PADDED;
		return true;
	}
	return operand->form != STORED_LABEL && is_exact_type(operand->field->type->kind, target);
}

/* Returns n for a column of type char(n), or of a domain over it.  Otherwise returns 0. */
static int
padded_length(const LakeColumn *column)
{
	int32		typmod = column->typmod;
	Oid			base = getBaseTypeAndTypmod(column->type_oid, &typmod);

	return base == BPCHAROID && typmod >= 0 ? typmod - VARHDRSZ : 0;
}

bool
column_operand_match(const LakeRelation *relation, Index varno, Node *node, Operand *operand)
{
	const LakeColumn *column = find_column(relation, varno, node);
	Node	   *argument = cast_argument(node);

	check_stack_depth();
	if (column != NULL)
	{
		if (!describe_field(column->field, column->type_oid, operand))
			return false;
		operand->max_length = padded_length(column);
		return true;
	}
	if (match_member(relation, varno, node, operand))
		return true;
	return argument != NULL && column_operand_match(relation, varno, argument, operand) &&
		apply_cast(node, operand);
}

const LakeField *
column_operand_null_field(const LakeRelation *relation, Index varno, Node *node)
{
	const LakeColumn *column = find_column(relation, varno, node);
	Operand		operand;

	if (column != NULL && is_plain_field(column->field) &&
		typemap_is_readable(column->field->type, column->type_oid, column->typmod))
		return column->field;
	return column_operand_match(relation, varno, node, &operand) ? operand.field : NULL;
}

const LakeField *
column_operand_sort_field(const LakeRelation *relation, Index varno, Node *node, Oid collation)
{
	Operand		operand;

	if (!column_operand_match(relation, varno, node, &operand))
		return NULL;
	if (type_is_collatable(operand.type_oid) &&
		!(OidIsValid(collation) && collation_is_bytewise(collation)))
		return NULL;

	/*
	 * Truncation makes ties, which a threshold on the stored values would
	 * break.
	 */
	if (operand.form == STORED_NANOSECONDS && !lake_truncate_nanoseconds)
		return operand.field;
	return operand.form == STORED_VALUE ? operand.field : NULL;
}
