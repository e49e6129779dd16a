/*
 * The table properties that record the PostgreSQL types of columns.
 *
 * Only importing a column reads them; queries use the declared type.  Anyone
 * who can commit to the lake table can set a property, so its text is resolved
 * to a type and checked, and never copied into a command.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "parser/parse_type.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/to_datum.h"
#include "pg/datum/typemap.h"
#include "pg/ddl/table/recorded_type.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/stored_keys.h"

const char *
recorded_type_key(int32 field_id)
{
	return psprintf(PROPERTY_TYPE, field_id);
}

/* Does the column contain a text form, an extension's type or a multidimensional array? */
static bool
needs_record(const LakeType *type, Oid type_oid)
{
	Oid			base = getBaseType(type_oid);
	Oid			element = typemap_element_oid(base);
	TupleDesc	desc;

	if (extension_type_is_embedding(type, base) || extension_type_is_spatial(type, base))
		return true;
	if (type->kind == LAKE_LIST && OidIsValid(element))
		return type->fields[0].type->kind == LAKE_LIST ||
			needs_record(type->fields[0].type, element);
	if (type->kind != LAKE_STRUCT || !type_is_rowtype(base))
		return typemap_uses_text_form(type, base);
	desc = lookup_rowtype_tupdesc_copy(base, -1);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);
		int			field = attribute->attisdropped ? -1 :
			struct_field_index(type, NameStr(attribute->attname));

		if (field >= 0 && needs_record(type->fields[field].type, attribute->atttypid))
			return true;
	}
	return false;
}

/* Formats a type independently of search_path, with all its array dimensions. */
static char *
format_declaration(const LakeType *type, Oid type_oid, int32 typmod)
{
	char	   *text = format_type_extended(type_oid, typmod,
											FORMAT_TYPE_TYPEMOD_GIVEN | FORMAT_TYPE_FORCE_QUALIFY);
	Oid			element = typemap_element_oid(type_oid);
	int			dimensions = 1;

	if (type->kind == LAKE_LIST && OidIsValid(element))
		(void) typemap_array_element(type, element, &dimensions);
	for (int i = 1; i < dimensions; i++)
		text = psprintf("%s[]", text);
	return text;
}

const char *
recorded_type_value(const LakeType *type, Oid type_oid, int32 typmod)
{
	if (!needs_record(type, type_oid))
		return NULL;
	return name_to_lake(format_declaration(type, type_oid, typmod));
}

const char *
recorded_type_find(const LakeTable *table, int32 field_id)
{
	return table_property(lake_current_arena(), table, recorded_type_key(field_id));
}

/*
 * The owner of a type can attach code to it at any time, as a constraint or a
 * cast, and that code runs as the reader.  So the owner must already have the
 * current user's privileges.
 */
static void
check_trusted(Oid type_oid)
{
	Type		tuple = typeidType(type_oid);
	Form_pg_type type = (Form_pg_type) GETSTRUCT(tuple);

	if (!compat_can_act_as(type->typowner, GetUserId()))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("type %s is owned by another role", format_type_be(type_oid)));
	if (isAnyTempNamespace(type->typnamespace))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("type %s is temporary", format_type_be(type_oid)));
	ReleaseSysCache(tuple);
}

typedef struct TypeRequest
{
	const LakeTable *table;
	const LakeField *field;
	const char *declaration;	/* the result */
} TypeRequest;

/* lake_try callback: resolves and checks the recorded type, if there is one. */
static void
resolve_type(void *arg)
{
	TypeRequest *request = arg;
	const LakeField *field = request->field;
	const char *recorded = recorded_type_find(request->table, field->id);
	Oid			type_oid;
	int32		typmod;

	if (recorded == NULL)
		return;
	/* The last argument is a bool in 15 and a pointer in later versions. */
	parseTypeString(name_from_lake(recorded), &type_oid, &typmod, 0);
	foreach_oid(contained, typemap_contained_types(type_oid))
		check_trusted(contained);
	typemap_check_storable(type_oid, name_from_lake(field->name));
	if (!DatumGetBool(DirectFunctionCall2(has_type_privilege_id, ObjectIdGetDatum(type_oid),
										  CStringGetTextDatum("USAGE"))))
		aclcheck_error_type(ACLCHECK_NO_PRIV, type_oid);
	(void) column_converter_create(CurrentMemoryContext, field->type, type_oid, typmod,
								   name_from_lake(field->name));

	/*
	 * IMPORT takes only text, so keep the schema's owner from replacing the
	 * type.
	 */
	if (type_oid >= FirstNormalObjectId)
	{
		LockDatabaseObject(TypeRelationId, type_oid, 0, AccessShareLock);
		(void) ddl_schema_name(get_object_namespace(&(ObjectAddress) {TypeRelationId, type_oid}));
	}
	request->declaration = format_declaration(field->type, type_oid, typmod);
}

const char *
recorded_type_declaration(const LakeTable *table, const LakeField *field, const char *table_name)
{
	TypeRequest request = {table, field};
	ErrorData  *error;

	if (field->type->kind != LAKE_STRING && !lake_type_is_nested(field->type) &&
		!lake_type_is_spatial(field->type))
		return NULL;
	error = lake_try(resolve_type, &request);
	if (error != NULL)
		ereport(NOTICE,
				errmsg("ignoring the recorded type of column \"%s\" of lake table \"%s\": %s",
					   name_from_lake(field->name), table_name, error->message),
				errhint("Use ALTER FOREIGN TABLE to choose the type of the column."));
	return request.declaration;
}
