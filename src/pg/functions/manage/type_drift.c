/*
 * Finding out whether a column's type has been left behind by a change in the lake.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/datum/to_datum.h"
#include "pg/datum/typemap.h"
#include "pg/functions/manage/type_drift.h"
#include "pg/relation/column_binding.h"
#include "pg/util/try.h"
#include "types/value.h"

/* Some formats allow more changes than Iceberg, such as from integer to decimal. */
static bool
is_wider(const LakeType *old, const LakeType *new)
{
	return lake_type_widens(old, new) ||
		(new->reads_narrower && value_form(new) != VALUE_NONE &&
		 !lake_primitive_equal(old, new) && !lake_type_widens(new, old));
}

/* Compares the members of two structs, or the keys and values of two maps. */
static TypeDrift
composite_drift(const LakeType *old, const LakeType *new, Oid type_oid)
{
	TupleDesc	desc = lookup_rowtype_tupdesc_copy(getBaseType(type_oid), -1);

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);
		const char *name = NameStr(attribute->attname);
		const LakeField *before = attribute->attisdropped ? NULL : binding_find_member(old, name);
		const LakeField *after = before == NULL ? NULL : binding_find_member(new, name);

		if (after != NULL && type_drift(before->type, after->type, attribute->atttypid,
										attribute->atttypmod) != DRIFT_NONE)
			return DRIFT_IN_COMPOSITE;
	}
	return DRIFT_NONE;
}

static bool
is_default_type(const LakeType *type, Oid type_oid, int32 typmod)
{
	int32		default_typmod;

	return typemap_scalar(type, &default_typmod) == type_oid && default_typmod == typmod;
}

TypeDrift
type_drift(const LakeType *old, const LakeType *new, Oid type_oid, int32 typmod)
{
	Oid			element = typemap_element_oid(type_oid);

	check_stack_depth();
	if (old->kind == LAKE_LIST && new->kind == LAKE_LIST && OidIsValid(element))
		return type_drift(old->fields[0].type, new->fields[0].type,
						  old->fields[0].type->kind == LAKE_LIST ? type_oid : element, typmod);
	if (old->kind == LAKE_MAP && OidIsValid(element))
		type_oid = element;
	if (old->kind == new->kind && (old->kind == LAKE_STRUCT || old->kind == LAKE_MAP))
		return type_is_rowtype(type_oid) ? composite_drift(old, new, type_oid) : DRIFT_NONE;

	/*
	 * Any type can read a string, but one that suited a nested type will not
	 * parse it.
	 */
	if (old->kind == LAKE_LIST || old->kind == LAKE_STRUCT || old->kind == LAKE_MAP)
		return new->kind == LAKE_STRING &&
			!is_default_type(new, type_oid, typmod) ? DRIFT_REPLACED : DRIFT_NONE;
	if (!is_default_type(old, type_oid, typmod) || is_default_type(new, type_oid, typmod) ||
		lake_type_widens(new, old))
		return DRIFT_NONE;
	return is_wider(old, new) ? DRIFT_WIDENED : DRIFT_REPLACED;
}

typedef struct ReadTrial
{
	const LakeType *type;
	Oid			type_oid;
	int32		typmod;
	const char *column_name;
} ReadTrial;

/* lake_try callback */
static void
create_converter(void *arg)
{
	const ReadTrial *trial = arg;

	(void) column_converter_create(CurrentMemoryContext, trial->type, trial->type_oid,
								   trial->typmod, trial->column_name);
}

const char *
type_read_error(const LakeType *type, Oid type_oid, int32 typmod, const char *column_name)
{
	ReadTrial	trial = {type, type_oid, typmod, column_name};
	const ErrorData *error;

	/* This saves a subtransaction for nearly every column. */
	if (typemap_is_readable(type, type_oid, typmod) &&
		!OidIsValid(binding_composite_relid(type_oid)))
		return NULL;
	error = lake_try(create_converter, &trial);
	return error == NULL ? NULL : error->message;
}
