/*
 * Conversion of Iceberg write-defaults to SQL literals.
 *
 * PostgreSQL fills in omitted columns before a foreign-data wrapper sees the
 * row, so the default of a declared column has to be a local one.
 *
 * A column whose default has no literal gets one that raises an error.  Without
 * any, new rows would have null where those of other engines have a value.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/pg_type.h"
#include "common/fe_memutils.h"
#include "miscadmin.h"
#include "parser/parse_type.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/datum/converter.h"
#include "pg/datum/domain_check.h"
#include "pg/datum/to_datum.h"
#include "pg/datum/typemap.h"
#include "pg/ddl/import_default.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/write_default.h"
#include "types/vector.h"

PG_FUNCTION_INFO_V1(lakefdw_refuse_default);

typedef struct DefaultValue
{
	const LakeField *field;
	Oid			type_oid;
	ColumnConverter *converter;
	Datum		value;
	bool		is_null;
} DefaultValue;

/*
 * Parsing the literal of an array or a row runs the constraints of the domains
 * in it, which declaring a heap column would not.  The owner of a domain or
 * composite type could also add one after this check.
 */
static void
check_literal_type(Oid type_oid)
{
	foreach_oid(part, typemap_contained_types(getBaseType(type_oid)))
	{
		Oid			owner = GetSysCacheOid1(TYPEOID, Anum_pg_type_typowner, ObjectIdGetDatum(part));

		if ((get_typtype(part) == TYPTYPE_DOMAIN || type_is_rowtype(part)) &&
			(!compat_can_act_as(owner, GetUserId()) || domain_check_is_partial(part)))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("type %s could run user-defined constraints", format_type_be(part)));
	}
}

/* lake_try callback: converts a write-default to a Datum. */
static void
convert_default(void *arg)
{
	DefaultValue *result = arg;
	const LakeVector *vector = write_default_vector(lake_current_arena(), result->field);
	uint32		row = 0;

	check_literal_type(result->type_oid);
	(void) column_converter_convert(result->converter, vector, &row, 1, MaxAllocSize,
									CurrentMemoryContext, &result->value, &result->is_null);
}

/* Returns text that reads back as the same value under any settings. */
static char *
output_exactly(Datum value, Oid type_oid)
{
	int			nest_level = NewGUCNestLevel();
	Oid			function;
	bool		is_varlena;
	char	   *text;

	setting_override("datestyle", "ISO");
	setting_override("extra_float_digits", "3");
	getTypeOutputInfo(type_oid, &function, &is_varlena);
	text = OidOutputFunctionCall(function, value);
	AtEOXact_GUC(true, nest_level);
	return text;
}

/*
 * Returns the write-default as a quoted literal, or NULL if it is null or unusable.  Sets *error to
 * the reason why it is unusable, or to NULL.
 */
static char *
default_literal(const LakeField *field, Oid type_oid, int32 typmod, ErrorData **error)
{
	DefaultValue result = {field, type_oid};

	result.converter = column_converter_create(CurrentMemoryContext, field->type, type_oid,
											   typmod, name_from_lake(field->name));
	*error = lake_try(convert_default, &result);
	if (*error != NULL || result.is_null)
		return NULL;
	return quote_literal_cstr(output_exactly(result.value, type_oid));
}

/* Returns the expression for a DEFAULT clause, or NULL if the write-default is null. */
static char *
default_expression(const LakeField *field, Oid type_oid, int32 typmod)
{
	ErrorData  *error;
	char	   *literal = default_literal(field, type_oid, typmod, &error);

	if (error == NULL)
		return literal;
	return psprintf("lake.lakefdw_refuse_default(NULL::%s, %s, %s)",
					format_type_be_qualified(type_oid),
					quote_literal_cstr(name_from_lake(field->name)),
					quote_literal_cstr(error->message));
}

/* Stands in for an unusable default, and raises 0A000.  The first argument only gives the type. */
Datum
lakefdw_refuse_default(PG_FUNCTION_ARGS)
{
	const char *name = PG_ARGISNULL(1) ? "" : text_to_cstring(PG_GETARG_TEXT_PP(1));
	const char *cause = PG_ARGISNULL(2) ? "" : text_to_cstring(PG_GETARG_TEXT_PP(2));

	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("cannot use the default of lake column \"%s\": %s", name, cause),
			errhint("Supply a value for the column, or set or drop its default with ALTER TABLE."));
	PG_RETURN_NULL();
}

char *
import_default_literal(const LakeField *field, Oid type_oid, int32 typmod)
{
	ErrorData  *error;

	return field->write_default == NULL ? NULL : default_literal(field, type_oid, typmod, &error);
}

char *
import_default_expression(const LakeField *field, const char *type_name)
{
	Oid			type_oid;
	int32		typmod;

	if (field->write_default == NULL)
		return NULL;
	/* The last argument is a bool in 15 and a pointer in later versions. */
	parseTypeString(type_name, &type_oid, &typmod, 0);
	return default_expression(field, type_oid, typmod);
}

/* Does the column have a default, an identity, or a domain default? */
static bool
has_local_default(Oid relid, AttrNumber attnum)
{
	Relation	rel = table_open(relid, NoLock);
	Form_pg_attribute attribute = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	bool		result = attribute->atthasdef || attribute->attidentity != '\0' ||
		get_typdefault(attribute->atttypid) != NULL;

	table_close(rel, NoLock);
	return result;
}

void
import_column_default(Oid relid, AttrNumber attnum, const LakeField *field)
{
	Oid			type_oid;
	int32		typmod;
	Oid			collation;
	char	   *expression;

	if (field->write_default == NULL || has_local_default(relid, attnum))
		return;
	get_atttypetypmodcoll(relid, attnum, &type_oid, &typmod, &collation);
	type_oid = getBaseTypeAndTypmod(type_oid, &typmod);
	if (!typemap_is_readable(field->type, type_oid, typmod))
		return;
	expression = default_expression(field, type_oid, typmod);
	if (expression == NULL)
		return;
	ddl_follow_lake(relid, true,
					psprintf("ALTER %s SET DEFAULT %s",
							 quote_identifier(get_attname(relid, attnum, false)), expression));
}
