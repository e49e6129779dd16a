/*
 * Deriving a lake field from a column, for CREATE FOREIGN TABLE and ADD COLUMN.
 *
 * Iceberg spec, "Default values" and "JSON single-value serialization".
 */
#include "postgres.h"

#include <math.h>

#include "access/htup_details.h"
#include "access/relation.h"
#include "commands/comment.h"
#include "executor/executor.h"
#include "foreign/foreign.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/json_writer.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/config/option.h"
#include "pg/config/option_value.h"
#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/domain_check.h"
#include "pg/datum/from_datum.h"
#include "pg/datum/json_scalar.h"
#include "pg/datum/text_form.h"
#include "pg/datum/typemap.h"
#include "pg/ddl/table/column_field.h"
#include "pg/relation/column_binding.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

/* Serializes a value, or returns NULL if other engines might reject it. */
static LakeJson *
value_to_json(const LakeType *type, const LakeValue *value)
{
	LakeArena  *arena = lake_current_arena();
	const char *text = lake_value_text(arena, type, value);
	JsonbValue	iso;

	switch (type->kind)
	{
		case LAKE_FLOAT:
		case LAKE_DOUBLE:
			if (!isfinite(value->d))
				return NULL;
			/* Iceberg's Java library rejects an integer literal here. */
			if (strpbrk(text, ".eE") == NULL)
				text = psprintf("%s.0", text);
			[[fallthrough]];
		case LAKE_BOOLEAN:
		case LAKE_INT:
		case LAKE_LONG:
			return json_parse(arena, (LakeBytes) {(const uint8 *) text, strlen(text)},
							  "default value");
		case LAKE_DECIMAL:

			/*
			 * Spark's vectorized reader (Iceberg 1.10) cannot read a decimal
			 * column that has a default.
			 */
			return NULL;
		case LAKE_STRING:
		case LAKE_UUID:
			return json_new_string(arena, text);
		case LAKE_DATE:
		case LAKE_TIME:
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMPTZ:
			/* Years are portable from 1 to 9999. */
			if (strspn(text, "0123456789") > 4 || strstr(text, "BC") != NULL)
				return NULL;
			json_set_value(&iso, type, value);
			return json_new_string(arena, pnstrdup(iso.val.string.val, iso.val.string.len));
		default:
			return NULL;
	}
}

typedef struct DefaultRequest
{
	Node	   *expression;
	const LakeType *type;
	Oid			domain;			/* whose built-in constraints apply, if any */
	const LakeVector *result;	/* one row, or NULL for a null value */
} DefaultRequest;

/* lake_try callback: computes the value and converts it as INSERT would. */
static void
evaluate_default(void *arg)
{
	DefaultRequest *request = arg;
	Node	   *expression = request->expression;
	LakeField	field = {.name = "default", .type = request->type};
	LakeSchema	schema = {.field_count = 1, .fields = &field};
	RowBuffer  *rows = row_buffer_create(lake_current_arena(), &schema);
	EState	   *estate = CreateExecutorState();
	const LakeVector *const *vectors;
	bool		is_null;
	Datum		datum = ExecEvalExpr(ExecPrepareExpr((Expr *) expression, estate),
									 GetPerTupleExprContext(estate), &is_null);

	if (OidIsValid(request->domain))
		domain_check_value(domain_check_create(estate->es_query_cxt, request->domain),
						   datum, is_null);
	if (!is_null)
	{
		datum_writer_put(datum_writer_create(field.type, false, exprType(expression),
											 exprTypmod(expression), field.name),
						 datum, false, row_buffer_column(rows, 0));
		row_buffer_end_row(rows);
		(void) row_buffer_batch(rows, 0, &vectors);
		request->result = vectors[0];
	}
	FreeExecutorState(estate);
}

/* As for a heap table, a bad default is an error only when a row needs it. */
static LakeJson *
try_default(Node *expression, const LakeType *type, Oid domain)
{
	DefaultRequest request = {expression, type, domain};
	LakeValue	value;

	if (value_form(type) == VALUE_NONE || contain_var_clause(expression) ||
		lake_try(evaluate_default, &request) != NULL || request.result == NULL)
		return NULL;
	lake_value_from_slot(type, vector_value(request.result, 0), &value);
	return value_to_json(type, &value);
}

LakeJson *
column_evaluate_default(Node *expression, const LakeType *type)
{
	return try_default(expression, type, InvalidOid);
}

/* Also serializes decimals, binary values and lists.  Returns NULL if it cannot. */
static LakeJson *
fill_to_json(const LakeType *type, const LakeVector *vector, uint32 row)
{
	LakeArena  *arena = lake_current_arena();
	LakeValue	value;
	char	   *hex;

	if (type->kind == LAKE_LIST)
	{
		LakeJson   *array = json_new_array(arena);

		for (uint32 i = vector->offsets[row]; i < vector->offsets[row + 1]; i++)
		{
			LakeJson   *element = vector_is_null(vector->children[0], i) ? NULL :
				fill_to_json(type->fields[0].type, vector->children[0], i);

			if (element == NULL)
				return NULL;
			json_push(array, element);
		}
		return array;
	}
	if (value_form(type) == VALUE_NONE)
		return NULL;
	lake_value_from_slot(type, vector_value(vector, row), &value);
	if (type->kind == LAKE_DECIMAL)
		return json_new_string(arena, lake_value_text(arena, type, &value));
	if (type->kind != LAKE_BINARY)
		return value_to_json(type, &value);
	hex = palloc0(2 * value.bytes.len + 1);
	(void) hex_encode((const char *) value.bytes.data, value.bytes.len, hex);
	return json_new_string(arena, hex);
}

LakeJson *
column_evaluate_fill(Node *expression, const LakeType *type)
{
	DefaultRequest request = {expression, type};

	if (contain_var_clause(expression) || lake_try(evaluate_default, &request) != NULL ||
		request.result == NULL)
		return NULL;
	return fill_to_json(type, request.result, 0);
}

Node *
column_default_expression(Oid relid, AttrNumber attnum)
{
	Relation	rel = relation_open(relid, AccessShareLock);
	Node	   *expression = build_column_default(rel, attnum);

	relation_close(rel, NoLock);
	return expression;
}

/*
 * On a heap table, the command would not evaluate the default.  It need not be the owner's
 * code, since it can come from another role's domain, from a parent, or from LIKE.
 */
LakeJson *
column_write_default(Oid relid, AttrNumber attnum, const LakeType *type)
{
	Node	   *expression = column_default_expression(relid, attnum);
	Oid			domain = InvalidOid;

	if (expression == NULL)
		return NULL;
	if (IsA(expression, CoerceToDomain))
	{
		domain = exprType(expression);
		expression = (Node *) ((CoerceToDomain *) expression)->arg;
	}
	return IsA(expression, Const) || expression_is_built_in(expression) ?
		try_default(expression, type, domain) : NULL;
}

/* The shortest text of a float denotes another number when read as a double. */
LakeJson *
column_widen_default(LakeJson *json, const LakeType *from, const LakeType *to)
{
	LakeValue	value;

	if (json == NULL || from->kind != LAKE_FLOAT)
		return json;
	lake_value_from_json(lake_current_arena(), from, json, &value);
	return isfinite(value.d) ? value_to_json(to, &value) : json;
}

int
column_declared_dimensions(Oid relid, const char *name)
{
	HeapTuple	tuple = SearchSysCacheCopyAttName(relid, name);
	int			dimensions;
	ListCell   *cell;

	if (!HeapTupleIsValid(tuple))
		return 0;
	dimensions = ((Form_pg_attribute) GETSTRUCT(tuple))->attndims;
	foreach(cell, relation_parents(relid, NULL))
	{
		if (dimensions == 0)
			dimensions = column_declared_dimensions(lfirst_oid(cell), name);
	}
	return dimensions;
}

const char *
column_lake_name(const char *attribute)
{
	const char *name = binding_escape_name(attribute);

	if (name != attribute)
		ereport(NOTICE,
				errmsg("column \"%s\" is named \"%s\" in the lake table", attribute, name),
				errdetail("The original name is reserved for a metadata column."));
	return name_to_lake(pstrdup(name));
}

bool
column_allows_lake_type(Oid type_oid, const char *lake_type)
{
	if (lake_type == NULL)
		return true;
	if (strcmp(lake_type, "string") == 0)
		return typemap_has_text_form(type_oid);
	return getBaseType(type_oid) == JSONBOID;
}

/* Returns the lake type of a column that has the option lake_type. */
static const LakeType *
chosen_type(const char *name, Oid type_oid, const char *path)
{
	static const LakeType variant = {.kind = LAKE_VARIANT};
	static const LakeType string = {.kind = LAKE_STRING};
	bool		is_string = strcmp(name, "string") == 0;

	if (!column_allows_lake_type(type_oid, name))
		ereport(ERROR,
				errcode(ERRCODE_DATATYPE_MISMATCH),
				is_string ? errmsg("type of column \"%s\" cannot be converted to a string", path) :
				errmsg("column \"%s\" must be of type jsonb to be stored as a variant", path));
	return is_string ? &string : &variant;
}

LakeField
column_lake_field(Oid relid, AttrNumber attnum, const char *path, bool with_default)
{
	Relation	rel = relation_open(relid, AccessShareLock);
	Form_pg_attribute attribute = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	const char *comment = GetComment(relid, RelationRelationId, attnum);
	LakeField	field = {.id = LAKE_NEW_FIELD, .required = attribute->attnotnull};
	const char *lake_type = options_find_local(GetForeignColumnOptions(relid, attnum), "lake_type");
	int32		id;

	options_get_column(relid, attnum, &field.name, &id);
	if (field.name == NULL)
		field.name = rel->rd_rel->relkind == RELKIND_FOREIGN_TABLE ?
			column_lake_name(NameStr(attribute->attname)) :
			name_to_lake(pstrdup(NameStr(attribute->attname)));
	field.type = typemap_lake_type(lake_current_arena(), attribute->atttypid,
								   attribute->atttypmod,
								   column_declared_dimensions(relid, NameStr(attribute->attname)),
								   path);
	if (!session_restores_dump())
		text_form_check_ranges(attribute->atttypid);
	if (text_form_names_objects(attribute->atttypid))
		ereport(NOTICE,
				errmsg("column \"%s\" stores the names of objects instead of their OIDs", path),
				errdetail("A value does not follow a renamed object, and cannot be read while no object has its name."),
				errhint("Use type text to keep names, or type oid to keep OIDs."));
	if (lake_type != NULL)
		field.type = chosen_type(lake_type, attribute->atttypid, path);
	field.doc = comment == NULL ? NULL : name_to_lake(comment);
	if (with_default)
		field.write_default = column_write_default(relid, attnum, field.type);
	relation_close(rel, NoLock);
	return field;
}

void
column_use_extension_type(LakeField *field, Oid relid, AttrNumber attnum, bool allows_spatial)
{
	const LakeType *type;
	Oid			type_oid;
	int32		typmod;
	Oid			collation;

	get_atttypetypmodcoll(relid, attnum, &type_oid, &typmod, &collation);
	type = extension_type_storage(type_oid, typmod, allows_spatial);
	if (type == NULL ||
		options_find_local(GetForeignColumnOptions(relid, attnum), "lake_type") != NULL)
		return;
	field->type = type;
	field->write_default = NULL;
}
