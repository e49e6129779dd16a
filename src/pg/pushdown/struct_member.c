/*
 * Recognizing expressions that select a primitive member of a struct column.
 *
 * Parquet stores such a member as a column of its own, with its own statistics.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/config/guc.h"
#include "pg/pushdown/struct_member.h"
#include "pg/relation/column_binding.h"
#include "types/value.h"

/* If node applies the jsonb operator to a constant key, adds that to the path. */
static bool
take_key(Node **node, Oid function, MemberPath *path)
{
	const OpExpr *expr = (OpExpr *) *node;
	const Const *key;

	if (!IsA(expr, OpExpr) || get_opcode(expr->opno) != function)
		return false;
	key = lsecond(expr->args);
	if (!IsA(key, Const) || key->constisnull)
		return false;
	path->names = lcons(TextDatumGetCString(key->constvalue), path->names);
	*node = linitial(expr->args);
	return true;
}

/* If node selects an attribute of a composite type, adds that to the path. */
static bool
take_attribute(Node **node, MemberPath *path)
{
	const FieldSelect *select = (FieldSelect *) *node;
	TupleDesc	desc;
	bool		exists;

	if (!IsA(select, FieldSelect) ||
		get_typtype(exprType((Node *) select->arg)) != TYPTYPE_COMPOSITE)
		return false;
	desc = lookup_rowtype_tupdesc(exprType((Node *) select->arg), -1);
	exists = select->fieldnum > 0 && select->fieldnum <= desc->natts &&
		!TupleDescAttr(desc, select->fieldnum - 1)->attisdropped;
	if (exists)
	{
		path->names = lcons(pstrdup(NameStr(TupleDescAttr(desc, select->fieldnum - 1)->attname)),
							path->names);
		*node = (Node *) select->arg;
	}
	ReleaseTupleDesc(desc);
	return exists;
}

bool
member_path_match(Node *node, Index varno, MemberPath *path)
{
	path->names = NIL;
	path->is_json = take_key(&node, F_JSONB_OBJECT_FIELD_TEXT, path);
	while (path->is_json ? take_key(&node, F_JSONB_OBJECT_FIELD, path) :
		   take_attribute(&node, path))
		;
	path->column = (Var *) node;
	return path->names != NIL && IsA(node, Var) && path->column->varno == varno &&
		path->column->varlevelsup == 0 && path->column->varattno > 0;
}

/* Unlike the names of attributes, jsonb keys must match exactly. */
static const LakeField *
find_key(const LakeType *type, const char *key)
{
	const LakeSchema members = {.field_count = type->field_count, .fields = type->fields};

	return GetDatabaseEncoding() == PG_UTF8 ? lake_schema_find_name(&members, key) : NULL;
}

const LakeField *
member_path_field(const LakeRelation *relation, const MemberPath *path)
{
	const LakeField *field;
	ListCell   *cell;

	if (path->column->varattno > relation->column_count)
		return NULL;
	field = relation->columns[path->column->varattno - 1].field;
	foreach(cell, path->names)
	{
		if (field == NULL || field->type->kind != LAKE_STRUCT)
			return NULL;
		field = path->is_json ? find_key(field->type, lfirst(cell)) :
			binding_find_member(field->type, lfirst(cell));
	}

	/*
	 * Readers find columns by id, but the members that a replica's lake table
	 * has yet to get share these ids (see column_binding.c).
	 */
	if (field == NULL || field->id <= 0 || field->id == LAKE_MAX_USER_FIELD_ID)
		return NULL;
	return value_form(field->type) != VALUE_NONE ? field : NULL;
}

bool
member_path_is_in_text(const LakeRelation *relation, const MemberPath *path)
{
	const LakeField *field = path->column->varattno > relation->column_count ? NULL :
		relation->columns[path->column->varattno - 1].field;

	return field != NULL && field->type->kind == LAKE_STRING && path->column->vartype == JSONBOID &&
		GetDatabaseEncoding() == PG_UTF8;
}

bool
member_path_is_column(const LakeRelation *relation, const MemberPath *path)
{
	return member_path_field(relation, path) != NULL ||
		(lake_enable_vectorized && member_path_is_in_text(relation, path));
}
