/*
 * Building the converter of a column, recursively for nested types.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/datum/adapters/embedding.h"
#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/adapters/spatial_form.h"
#include "pg/datum/coerce.h"
#include "pg/datum/text_form.h"
#include "pg/datum/to_datum.h"
#include "pg/datum/to_datum_nested.h"
#include "pg/datum/to_datum_scalar.h"
#include "pg/datum/to_jsonb.h"
#include "pg/datum/typemap.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"
#include "types/vector.h"

/* ConvertRows function for jsonb columns. */
static void
json_rows(ColumnConverter *converter, const LakeVector *vector,
		  const uint32 *selection, uint32 count, MemoryContext context,
		  Datum *values, const bool *nulls)
{
	for (uint32 i = 0; i < count; i++)
	{
		values[i] = 0;
		if (!nulls[i])
			values[i] = json_converter_make(converter->json, vector,
											selection[i], context);
		if (!converter_charge_row(converter, values[i], i))
			break;
	}
}

/* ConvertRows function for pgvector's types. */
static void
embedding_rows(ColumnConverter *converter, const LakeVector *vector, const uint32 *selection,
			   uint32 count, MemoryContext context, Datum *values, const bool *nulls)
{
	for (uint32 i = 0; i < count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		values[i] = nulls[i] ? 0 :
			embedding_from_list(converter->embedding, vector, selection[i], context);
		if (!converter_charge_row(converter, values[i], i))
			break;
	}
}

static void
converter_init_embedding(ColumnConverter *converter, Oid base, int32 typmod)
{
	converter->embedding =
		embedding_form_create(converter->type, base, typmod, converter->column_name);
	converter->convert = embedding_rows;
}

/* MakeDatum function for PostGIS's types. */
static Datum
spatial_make(const ColumnConverter *converter, const void *bytes)
{
	LakeBytes	text = spatial_to_text(converter->spatial, *(const LakeBytes *) bytes);

	return converter->parse(converter, &text);
}

static void
converter_init_spatial(ColumnConverter *converter, Oid base, int32 typmod)
{
	converter->spatial = spatial_form_create(converter->type, base, converter->column_name);
	converter_init_text_form(converter, base, typmod);
	converter->parse = converter->make;
	converter->make = spatial_make;
	converter->convert = converter_make_rows;
}

/* Raises an error unless the lake type can be read as the column's type. */
static void
check_readable(const LakeType *type, Oid type_oid, int32 typmod,
			   const char *column_name)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const char *declaration;
	const char *lake_name;

	if (typemap_is_readable(type, type_oid, typmod))
		return;
	declaration = typemap_declaration(arena, type);
	lake_name = name_from_lake(lake_type_text(arena, type));
	if (declaration == NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("column \"%s\" has lake type %s, which is not supported",
					   column_name, lake_name),
				!type->is_mixed ? 0 :
				errhint("Use a foreign table for the files of each type, or load them with COPY."));
	ereport(ERROR,
			errcode(ERRCODE_DATATYPE_MISMATCH),
			errmsg("cannot read lake type %s as %s in column \"%s\"",
				   lake_name, format_type_with_typemod(type_oid, typmod),
				   column_name),
			errhint("Declare the column as %s.", declaration));
}

/* Returns the vector layout of a nested type or variant. */
static VectorLayout
nested_layout(const LakeType *type)
{
	if (type->kind == LAKE_LIST)
		return VECTOR_LIST;
	if (type->kind == LAKE_MAP)
		return VECTOR_MAP;

	/* A variant is also stored as a struct. */
	return VECTOR_STRUCT;
}

/* Sets up the conversion of a list or map to an array type. */
static void
converter_init_array(ColumnConverter *converter, MemoryContext context,
					 Oid array_oid, int32 typmod)
{
	ArrayConverter *array = palloc0(sizeof *array);
	const LakeType *element;

	converter->convert = convert_array_rows;
	converter->array = array;
	array->element_oid = typemap_element_oid(array_oid);
	get_typlenbyvalalign(array->element_oid, &array->element_len,
						 &array->element_by_value, &array->element_align);
	if (converter->type->kind == LAKE_MAP)
	{
		array->entry.kind = LAKE_STRUCT;
		array->entry.field_count = converter->type->field_count;
		array->entry.fields = converter->type->fields;
		array->dimensions = 1;
		element = &array->entry;
	}
	else
		element = typemap_array_element(converter->type, array->element_oid,
										&array->dimensions);
	array->element = column_converter_create(context, element,
											 array->element_oid, typmod,
											 converter->column_name);
	converter->domain_parts = list_copy(array->element->domain_parts);
	converter->has_resources = array->element->has_resources;
}

/* Matches an attribute to a struct field by name, and creates its converter. */
static void
init_attribute(ColumnConverter *converter, MemoryContext context,
			   Form_pg_attribute attribute, Oid row_oid)
{
	RowConverter *row = converter->row;
	RowAttribute *slot = &row->attributes[row->attribute_count++];
	const char *name = NameStr(attribute->attname);

	slot->attribute = attribute->attnum - 1;
	slot->field = struct_field_index(converter->type, name);
	if (slot->field < 0)
		struct_throw_no_field(converter->type, converter->column_name,
							  row_oid, name);
	slot->converter =
		column_converter_create(context,
								converter->type->fields[slot->field].type,
								attribute->atttypid, attribute->atttypmod,
								psprintf("%s.%s", converter->column_name,
										 name));
	converter->domain_parts = list_concat(converter->domain_parts,
										  slot->converter->domain_parts);
	converter->has_resources |= slot->converter->has_resources;
}

/* Sets up the conversion of a struct to a composite type. */
static void
converter_init_row(ColumnConverter *converter, MemoryContext context,
				   Oid row_oid)
{
	RowConverter *row = palloc0(sizeof *row);

	converter->convert = convert_composite_rows;
	converter->row = row;
	row->desc = lookup_rowtype_tupdesc_copy(row_oid, -1);
	row->attributes = palloc0(sizeof *row->attributes *
							  (row->desc->natts + 1));
	row->values = palloc0(sizeof *row->values * (row->desc->natts + 1));
	row->nulls = palloc(sizeof *row->nulls * (row->desc->natts + 1));
	memset(row->nulls, true, row->desc->natts);
	for (int i = 0; i < row->desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(row->desc, i);

		if (!attribute->attisdropped)
			init_attribute(converter, context, attribute, row_oid);
	}
}

ColumnConverter *
column_converter_create(MemoryContext context, const LakeType *type,
						Oid type_oid, int32 typmod, const char *column_name)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	ColumnConverter *converter = palloc0(sizeof *converter);
	Oid			base;

	check_readable(type, type_oid, typmod, column_name);
	if (GetDatabaseEncoding() == PG_SQL_ASCII &&
		(type->kind == LAKE_STRING || type->kind == LAKE_VARIANT ||
		 lake_type_is_nested(type)))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("column \"%s\" cannot be read in a database with encoding SQL_ASCII",
					   column_name));

	converter->column_name = pstrdup(column_name);
	converter->type = type;
	converter->type_oid = type_oid;
	converter->layout = nested_layout(type);
	base = getBaseTypeAndTypmod(type_oid, &typmod);
	converter->builds_documents = base == JSONBOID || base == JSONOID;
	if (typemap_uses_text_form(type, base))
		converter_init_text_form(converter, base, typmod);
	else if (extension_type_is_embedding(type, base))
		converter_init_embedding(converter, base, typmod);
	else if (extension_type_is_spatial(type, base))
		converter_init_spatial(converter, base, typmod);
	else if (base == JSONBOID)
	{
		converter->convert = json_rows;
		converter->json = json_converter_create(context, type);
	}
	else if (type->kind == LAKE_LIST || type->kind == LAKE_MAP)
		converter_init_array(converter, context, base, typmod);
	else if (type->kind == LAKE_STRUCT)
		converter_init_row(converter, context, base);
	else
	{
		converter_init_scalar(converter, context, base);
		converter->coercion = coercion_create(context, type, base, typmod);
	}
	if (base != type_oid && typemap_has_constraints(type_oid))
	{
		converter->checks_domain = true;
		converter->domain_parts = lappend(converter->domain_parts, converter);
	}
	MemoryContextSwitchTo(caller);
	return converter;
}

bool
column_converter_checks_domains(const ColumnConverter *converter)
{
	return converter->domain_parts != NIL;
}

bool
column_converter_checks_own_domain(const ColumnConverter *converter)
{
	return converter->checks_domain && list_length(converter->domain_parts) == 1 &&
		converter->validated_types == NIL && !domain_check_is_extended(converter->trusted_check);
}

void
column_converter_ignore_domains(ColumnConverter *converter)
{
	foreach_ptr(ColumnConverter, part, converter->domain_parts)
		part->checks_domain = false;
	converter->domain_parts = NIL;
}

void
column_converter_validate(ColumnConverter *converter)
{
	MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(converter));

	foreach_ptr(ColumnConverter, part, converter->domain_parts)
		part->validated_types = typemap_contained_types(part->type_oid);
	MemoryContextSwitchTo(caller);
}

/* Work that lakefdw starts runs no such code, and only copies values within the lake. */
void
column_converter_check_all(ColumnConverter *converter)
{
	DomainCode	code;

	if (converter->domain_parts == NIL || identity_forbids_user_code())
		return;
	code = domain_check_user_code(converter->type_oid);
	if (!code.exists)
		return;
	if (code.is_harmless)
	{
		foreach_ptr(ColumnConverter, part, converter->domain_parts)
			part->trusted_check = domain_check_create_harmless(GetMemoryChunkContext(converter),
															   part->type_oid);
		return;
	}
	if (!code.may_run)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot check the values of column \"%s\" against type %s",
					   converter->column_name, format_type_be(converter->type_oid)),
				errdetail("Its constraints call user-defined code or volatile functions, which would run with the privileges of another role."),
				errhint("Declare the column with the domain's base type, and cast its values to the domain."));
	foreach_ptr(ColumnConverter, part, converter->domain_parts)
		part->validates_for_reader = true;
	column_converter_validate(converter);
}
