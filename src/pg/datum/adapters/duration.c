/*
 * Choosing between an interval and a number for a column of plain files.
 *
 * A file's durations are inferred as intervals; see data/column/interval_text.c.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "parser/parse_coerce.h"
#include "utils/lsyscache.h"

#include "pg/datum/adapters/duration.h"

/* Looks through lists. */
static const LakeType *
innermost(const LakeType *type)
{
	while (type->kind == LAKE_LIST)
		type = type->fields[0].type;
	return type;
}

/* Looks through arrays and domains. */
static TYPCATEGORY
innermost_category(Oid type_oid)
{
	while (OidIsValid(get_base_element_type(type_oid)))
		type_oid = get_base_element_type(type_oid);
	return TypeCategory(getBaseType(type_oid));
}

/* Copies a field, with another innermost type. */
static LakeField *
with_innermost(const LakeField *field, LakeType inner)
{
	LakeField  *copy = palloc(sizeof *copy);
	LakeType   *type = palloc(sizeof *type);

	*copy = *field;
	*type = *field->type;
	copy->type = type;
	if (type->kind == LAKE_LIST)
		type->fields = with_innermost(&type->fields[0], inner);
	else
		*type = inner;
	return copy;
}

const LakeField *
duration_field(const LakeField *field, const LakeType *overall, Oid type_oid)
{
	int32		unit = innermost(overall)->duration_unit;
	LakeType	counts = {.kind = LAKE_LONG};

	if (innermost(field->type)->duration_unit == 0 ||
		innermost_category(type_oid) != TYPCATEGORY_NUMERIC)
		return field;
	if (type_oid == FLOAT8OID)
		counts = (LakeType) {.kind = LAKE_DOUBLE, .is_mixed = true, .reads_narrower = true};
	counts.duration_unit = unit != 0 ? unit : DURATION_UNITS_DIFFER;
	return with_innermost(field, counts);
}

void
duration_reject_numbers(const LakeType *type, Oid type_oid, const char *column_name)
{
	LakeTypeKind kind = innermost(type)->kind;
	bool		is_number = kind == LAKE_INT || kind == LAKE_LONG || kind == LAKE_FLOAT ||
		kind == LAKE_DOUBLE || kind == LAKE_DECIMAL;

	if (is_number && innermost_category(type_oid) == TYPCATEGORY_TIMESPAN)
		ereport(ERROR,
				errcode(ERRCODE_DATATYPE_MISMATCH),
				errmsg("cannot load numbers without a unit into interval column \"%s\"",
					   column_name),
				errhint("Load them into a numeric column, and multiply them by their unit, such as interval '1 millisecond'."));
}
