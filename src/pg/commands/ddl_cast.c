/*
 * Checking ALTER COLUMN TYPE on stored strings.
 *
 * After the command, the new type's input function reads the strings that the
 * old type wrote.  That does not always give the result of a cast: the interval
 * '1 day' is stored as P1D, and the text of a box is valid as another polygon.
 * Rewriting the table would not help, because old snapshots keep their strings.
 */
#include "postgres.h"

#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "parser/parse_coerce.h"
#include "parser/parsetree.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "pg/commands/ddl_cast.h"
#include "pg/datum/typemap.h"
#include "pg/transaction/lock.h"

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

/* Is the stored string of a type the result of casting it to text, under any settings? */
static bool
stores_cast_to_text(Oid type)
{
	Oid			function;
	bool		is_varlena;
	ListCell   *cell;

	if (find_coercion_pathway(TEXTOID, type, COERCION_ASSIGNMENT, &function) == COERCION_PATH_FUNC)
		return false;
	foreach(cell, typemap_contained_types(type))
	{
		getTypeOutputInfo(lfirst_oid(cell), &function, &is_varlena);
		if (get_typtype(lfirst_oid(cell)) == TYPTYPE_BASE &&
			func_volatile(function) != PROVOLATILE_IMMUTABLE)
			return false;
	}
	return true;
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
		return stores_cast_to_text(from);
	for (int i = 0; i < lengthof(pairs); i++)
	{
		if ((pairs[i][0] == from && pairs[i][1] == to) ||
			(pairs[i][0] == to && pairs[i][1] == from))
			return true;
	}
	return type_is_enum(from) && type_is_enum(to);
}

static _Noreturn void
throw_needs_cast(const TableChange *change, int index)
{
	const ColumnDefinition *after = &change->after.columns[index];

	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("cannot change the type of column \"%s\" of foreign table \"%s\"",
				   after->key.attribute, change->name),
			errdetail("Stored values of type %s cannot be converted to %s.",
					  format_type_be(change->before.columns[index].type_oid),
					  format_type_be(after->type_oid)),
			errhint("Add a column of the new type, fill it with UPDATE, and drop the old one."));
}

/*
 * Does the new type show a difference that the old one hid, such as trailing blanks or
 * duplicate keys?  Another engine or an earlier type can have written such a value.
 */
static bool
has_other_spelling(const TableChange *change, int index)
{
	const ColumnDefinition *before = &change->before.columns[index];
	const ColumnDefinition *after = &change->after.columns[index];
	const char *name = quote_identifier(after->key.attribute);

	lock_check_snapshot(change->relid);
	return ddl_any_row(change->relid,
					   psprintf("pg_catalog.textne(%s::%s::%s::pg_catalog.text COLLATE pg_catalog.\"C\", %s::pg_catalog.text)",
								name, format_type_with_typemod(before->type_oid, before->typmod),
								format_type_with_typemod(after->type_oid, after->typmod), name));
}

static void
check_cast(const TableChange *change, int index)
{
	const ColumnDefinition *before = &change->before.columns[index];
	const ColumnDefinition *after = &change->after.columns[index];
	const LakeType *stored = after->field->type;
	Oid			from = innermost_type(before->type_oid);
	Oid			to = innermost_type(after->type_oid);
	bool		to_string = TypeCategory(to) == TYPCATEGORY_STRING;

	while (stored->kind == LAKE_LIST)
		stored = stored->fields[0].type;
	if (from == BPCHAROID && to_string &&
		(stores_blanks(before) != stores_blanks(after) ||
		 (to != BPCHAROID && has_other_spelling(change, index))))
		throw_needs_cast(change, index);
	if (!typemap_uses_text_form(stored, from))
		return;
	if (!needs_no_cast(from, to) ||
		(TypeCategory(from) != TYPCATEGORY_STRING && from != JSONOID && !type_is_enum(from) &&
		 has_other_spelling(change, index)))
		throw_needs_cast(change, index);
}

void
ddl_check_casts(const TableChange *change, List *targets)
{
	for (int i = 0; i < change->column_count; i++)
	{
		if (change->after.columns[i].field != NULL && ddl_retypes_column(change, i) &&
			get_tle_by_resno(targets, i + 1) == NULL)
			check_cast(change, i);
	}
}
