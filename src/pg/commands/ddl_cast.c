/*
 * Casting stored strings in ALTER COLUMN TYPE.
 *
 * After the command, the new type's input function reads the strings that the
 * old type wrote.  That does not always give the result of a cast: the interval
 * '1 day' is stored as P1D, and the text of a box is valid as another polygon.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "parser/parse_collate.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "pg/commands/ddl_cast.h"
#include "pg/datum/typemap.h"

/* Returns the base type within any domains and arrays. */
static Oid
innermost_type(Oid type)
{
	while (OidIsValid(typemap_element_oid(getBaseType(type))))
		type = typemap_element_oid(getBaseType(type));
	return getBaseType(type);
}

/* Is the innermost type bpchar without a length, which stores trailing blanks? */
static bool
stores_blanks(const ColumnDefinition *column)
{
	int32		typmod = column->typmod;
	Oid			type = getBaseTypeAndTypmod(column->type_oid, &typmod);

	while (OidIsValid(typemap_element_oid(type)))
		type = getBaseTypeAndTypmod(typemap_element_oid(type), &typmod);
	return type == BPCHAROID && typmod < 0;
}

/* Does reading one type's string as the other preserve the value, or else fail? */
static bool
needs_no_cast(Oid from, Oid to)
{
	static const Oid pairs[][2] = {
		{JSONOID, JSONBOID}, {CIDROID, INETOID}, {BITOID, VARBITOID}, {MACADDROID, MACADDR8OID}
	};

	if (from == to || TypeCategory(from) == TYPCATEGORY_STRING)
		return true;
	if (TypeCategory(to) == TYPCATEGORY_STRING)
		return from == JSONOID || from == JSONBOID || from == NUMERICOID || type_is_enum(from);
	for (int i = 0; i < lengthof(pairs); i++)
	{
		if ((pairs[i][0] == from && pairs[i][1] == to) ||
			(pairs[i][0] == to && pairs[i][1] == from))
			return true;
	}
	return type_is_enum(from) && type_is_enum(to);
}

/* Returns NULL if the expression is NULL or there is no such cast. */
static Node *
cast_to(Node *expression, Oid type, int32 typmod, CoercionContext context)
{
	if (expression == NULL)
		return NULL;
	return coerce_to_target_type(NULL, expression, exprType(expression), type, typmod,
								 context, COERCE_IMPLICIT_CAST, -1);
}

Node *
ddl_cast_expression(const TableChange *change, int index)
{
	const ColumnDefinition *before = &change->before.columns[index];
	const ColumnDefinition *after = &change->after.columns[index];
	const LakeType *stored = after->field->type;
	Oid			from = innermost_type(before->type_oid);
	Oid			to = innermost_type(after->type_oid);
	bool		changes_blanks = from == BPCHAROID && TypeCategory(to) == TYPCATEGORY_STRING &&
		stores_blanks(before) != stores_blanks(after);
	Node	   *value = NULL;

	while (stored->kind == LAKE_LIST)
		stored = stored->fields[0].type;
	if (!changes_blanks && (!typemap_uses_text_form(stored, from) || needs_no_cast(from, to)))
		return NULL;

	/*
	 * A string type shows the stored text, from which the old value can be
	 * recovered, unless parsing it depends on lc_monetary.
	 */
	if (TypeCategory(to) == TYPCATEGORY_STRING &&
		!list_member_oid(typemap_contained_types(from), MONEYOID))
	{
		value = (Node *) makeVar(1, index + 1, after->type_oid, after->typmod,
								 get_typcollation(after->type_oid), 0);
		value = cast_to(value, before->type_oid, before->typmod, COERCION_EXPLICIT);
		value = cast_to(value, after->type_oid, after->typmod, COERCION_ASSIGNMENT);
	}
	if (value == NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot change the type of column \"%s\" of foreign table \"%s\"",
					   after->key.attribute, change->name),
				errdetail("Stored values of type %s cannot be converted to %s.",
						  format_type_be(before->type_oid), format_type_be(after->type_oid)),
				errhint("Add a column of the new type, fill it with UPDATE, and drop the old one."));
	assign_expr_collations(NULL, value);
	return value;
}
