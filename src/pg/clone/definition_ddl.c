/*
 * The DDL that carries a definition from one table to another.
 *
 * A copy gets sequences of its own.  A default that used those of the original would prevent
 * dropping that.
 */
#include "postgres.h"

#include "access/attmap.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/heap.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_sequence.h"
#include "commands/comment.h"
#include "commands/defrem.h"
#include "miscadmin.h"
#include "rewrite/rewriteManip.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/clone/definition_ddl.h"
#include "pg/ddl/ddl_definition.h"
#include "pg/ddl/import_default.h"
#include "pg/functions/load/new_table.h"
#include "pg/table_syntax/table_script.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

/* ---- commands ---- */

const char *
clone_try(void (*step) (void *arg), void *arg)
{
	ErrorData  *error = lake_try(step, arg);

	if (error == NULL)
		return NULL;
	switch (ERRCODE_TO_CATEGORY(error->sqlerrcode))
	{
		case ERRCODE_DATA_EXCEPTION:
		case ERRCODE_FEATURE_NOT_SUPPORTED:
		case ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION:
		case ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION:
			return error_text(error);
		default:
			ReThrowError(error);
	}
}

static char *
alter_command(Oid relid, const char *action)
{
	return psprintf("ALTER TABLE ONLY %s %s", ddl_quoted_name(relid), action);
}

/* Runs a command that validates the rows and changes the lake table.  Also a clone_try callback. */
static void
run_checked(void *sql)
{
	SavedIdentity caller = table_script_begin(GetUserId());

	setting_override("check_function_bodies", "on");
	table_script_command(sql);
	identity_restore(&caller);
}

static char *
column_command(Oid relid, const CloneColumn *column, const char *action)
{
	return alter_command(relid, psprintf("ALTER %s %s", quote_identifier(column->name), action));
}

static char *
constraint_command(Oid relid, const CloneConstraint *constraint)
{
	return alter_command(relid, psprintf("ADD CONSTRAINT %s %s", quote_identifier(constraint->name),
										 constraint->text));
}

static char *
name_and_type(const CloneColumn *column)
{
	FormData_pg_attribute attribute = column->attribute;
	StringInfo	sql = makeStringInfo();

	namestrcpy(&attribute.attname, column->name);
	new_table_add_column(sql, &attribute, attribute.attndims);
	return sql->data;
}

/* ---- sequences ---- */

static Form_pg_sequence
sequence_limits(Oid sequence)
{
	return (Form_pg_sequence) GETSTRUCT(system_cached_row(SEQRELID, sequence));
}

static void
copy_sequences(const Definition *definition, Oid relid)
{
	foreach_oid(sequence, getOwnedSequences(relid))
	{
		const CloneColumn *column;
		Form_pg_sequence limits;
		int32		attnum;

		if (!sequenceIsOwned(sequence, DEPENDENCY_AUTO, &relid, &attnum))
			(void) sequenceIsOwned(sequence, DEPENDENCY_INTERNAL, &relid, &attnum);
		column = definition_column(definition, get_attname(relid, attnum, false));
		if (column == NULL)
			continue;
		limits = sequence_limits(column->sequence);
		table_script_command(psprintf("ALTER SEQUENCE %s AS %s INCREMENT %lld MINVALUE %lld "
									  "MAXVALUE %lld START %lld RESTART %lld %s CYCLE",
									  ddl_quoted_name(sequence), format_type_be(limits->seqtypid),
									  (long long) limits->seqincrement, (long long) limits->seqmin,
									  (long long) limits->seqmax, (long long) limits->seqstart,
									  (long long) sequence_next_value(column->sequence),
									  limits->seqcycle ? "" : "NO"));
		if (!column->attribute.attnotnull)
			table_script_command(column_command(relid, column, "DROP NOT NULL"));
	}
}

static bool
is_behind(Oid sequence, int64 value)
{
	int64		next = sequence_next_value(sequence);

	return sequence_limits(sequence)->seqincrement > 0 ? next < value : next > value;
}

/*
 * Without the lock, setval() could undo a concurrent nextval().  Keeping it, as ALTER SEQUENCE
 * would, deadlocks with a writer that inserts into two tables.
 */
void
definition_advance_sequences(const Definition *table, const Definition *other)
{
	foreach_ptr(const CloneColumn, column, table->columns)
	{
		const CloneColumn *twin = definition_column(other, column->name);
		int64		value;

		if (!OidIsValid(column->sequence) || twin == NULL || !OidIsValid(twin->sequence))
			continue;
		value = sequence_next_value(twin->sequence);
		if (!is_behind(column->sequence, value))
			continue;
		if (pg_class_aclcheck(column->sequence, GetUserId(), ACL_UPDATE) != ACLCHECK_OK)
			ereport(ERROR,
					errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("permission denied for sequence %s", get_rel_name(column->sequence)),
					errdetail("A merge needs UPDATE on it, to skip the values that the clone has used."));
		LockRelationOid(column->sequence, ShareRowExclusiveLock);
		if (is_behind(column->sequence, value))
			(void) DirectFunctionCall3(setval3_oid, ObjectIdGetDatum(column->sequence),
									   Int64GetDatum(value), BoolGetDatum(false));
		UnlockRelationOid(column->sequence, ShareRowExclusiveLock);
	}
}

/* ---- new tables ---- */

/* An event trigger can have altered the table, and a copied expression would then misread it. */
static AttrNumber
find_column(Oid relid, const CloneColumn *column)
{
	AttrNumber	attnum = get_attnum(relid, column->name);

	if (attnum == InvalidAttrNumber || get_atttype(relid, attnum) != column->attribute.atttypid)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("column \"%s\" was altered while it was being cloned", column->name));
	return attnum;
}

/* copy_default() supplies the expression. */
static void
append_column(StringInfo sql, const CloneColumn *column)
{
	const FormData_pg_attribute *attribute = &column->attribute;

	appendStringInfoString(sql, sql->len > 0 ? ", " : "");
	if (OidIsValid(column->sequence) && !attribute->attidentity)
		appendStringInfo(sql, "%s serial%d", quote_identifier(column->name), attribute->attlen);
	else
		appendStringInfoString(sql, name_and_type(column));
	if (attribute->attnotnull)
		appendStringInfoString(sql, " NOT NULL");
	if (attribute->attidentity && OidIsValid(column->sequence))
		appendStringInfo(sql, " GENERATED %s AS IDENTITY",
						 attribute->attidentity == ATTRIBUTE_IDENTITY_ALWAYS ?
						 "ALWAYS" : "BY DEFAULT");
	else if (attribute->attgenerated)
		appendStringInfo(sql, " GENERATED ALWAYS AS (NULL) %s",
						 column->field != NULL ? "STORED" : "VIRTUAL");
}

/*
 * Returns an expression for the copy of its table, or NULL if it refers to the whole row.  Parsing
 * its text would give an equivalent one that prints differently, so a merge would be refused.
 */
static Node *
map_expression(const Definition *definition, Oid relid, Node *tree)
{
	AttrMap    *map = make_attrmap(definition->relation->column_count);
	bool		has_whole_row;

	foreach_ptr(const CloneColumn, column, definition->columns)
	{
		if (column->attribute.attnum != InvalidAttrNumber)
			map->attnums[column->attribute.attnum - 1] = find_column(relid, column);
	}
	tree = map_variable_attnos(tree, 1, 0, map, InvalidOid, &has_whole_row);
	return has_whole_row ? NULL : tree;
}

static void
copy_default(const Definition *definition, Oid relid, const CloneColumn *column)
{
	Relation	rel = table_open(relid, NoLock);
	AttrNumber	attnum = find_column(relid, column);

	if (column->attribute.attgenerated)
	{
		(void) deleteDependencyRecordsFor(AttrDefaultRelationId, GetAttrDefaultOid(relid, attnum),
										  false);
		CommandCounterIncrement();
		RemoveAttrDefault(relid, attnum, DROP_RESTRICT, true, true);
	}
	(void) compat_store_default(rel, attnum, map_expression(definition, relid, column->tree));
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

static void
copy_constraint(const Definition *definition, Oid relid, const CloneConstraint *constraint)
{
	const char *sql = constraint_command(relid, constraint);
	Node	   *tree = map_expression(definition, relid, constraint->tree);

	if (tree == NULL)
		table_script_command(sql);
	else
	{
		AlterTableCmd *command = linitial(castNode(AlterTableStmt, ddl_parse(sql))->cmds);
		Constraint *check = castNode(Constraint, command->def);
		Relation	rel = table_open(relid, NoLock);

		check->raw_expr = NULL;
		check->cooked_expr = nodeToString(tree);
		(void) AddRelationNewConstraints(rel, NIL, list_make1(check), false, true, true, NULL);
		table_close(rel, NoLock);
		CommandCounterIncrement();
	}
	CreateComments(get_relation_constraint_oid(relid, constraint->name, false),
				   ConstraintRelationId, 0, GetComment(constraint->oid, ConstraintRelationId, 0));
}

Oid
definition_create(const Definition *definition, Oid schema, const char *name, Oid owner)
{
	const LakeRelation *original = definition->relation;
	const char *server = GetForeignServer(original->server_oid)->servername;
	SavedIdentity caller = table_script_begin(owner);
	StringInfo	columns = makeStringInfo();
	Oid			relid;

	foreach_ptr(const CloneColumn, column, definition->columns)
		append_column(columns, column);
	table_script_command(psprintf("CREATE FOREIGN TABLE %s (%s) SERVER %s",
								  quote_qualified_identifier(ddl_schema_name(schema), name),
								  columns->data, quote_identifier(server)));
	relid = ddl_created_table(schema, name);
	if (GetForeignTable(relid)->serverid != original->server_oid)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("server \"%s\" was renamed concurrently", server));
	copy_sequences(definition, relid);
	foreach_ptr(const CloneColumn, column, definition->columns)
	{
		if (column->expression != NULL)
			copy_default(definition, relid, column);
	}
	foreach_ptr(const CloneConstraint, constraint, definition->constraints)
		copy_constraint(definition, relid, constraint);
	identity_restore(&caller);
	CreateComments(relid, RelationRelationId, 0,
				   GetComment(original->relid, RelationRelationId, 0));
	foreach_ptr(const CloneColumn, column, definition->columns)
		CreateComments(relid, RelationRelationId, find_column(relid, column), column->comment);
	definition_bind(definition, relid);
	return relid;
}

List *
definition_options(const Definition *definition, Oid relid)
{
	List	   *options = definition->key_options;
	const char *name = get_rel_name(relid);

	if (options != NIL)
		options = ddl_with_option(options, "primary_key_name", makeObjectName(name, NULL, "pkey"));
	options = ddl_with_option(options, "managed", "true");
	options = ddl_with_option(options, "namespace", get_namespace_name(get_rel_namespace(relid)));
	options = ddl_with_option(options, "table", name);
	return ddl_with_option(options, "schema_changes", "lake");
}

void
definition_bind(const Definition *definition, Oid relid)
{
	foreach_ptr(const CloneColumn, column, definition->columns)
	{
		List	   *options = ddl_with_option(column->options, "missing_value", NULL);

		if (column->field == NULL)
			continue;
		options = ddl_with_option(options, "column_name", name_from_lake(column->field->name));
		options = ddl_with_option(options, "field_id", psprintf("%d", column->field->id));
		ddl_store_column_options(relid, find_column(relid, column), options);
	}
}

static void
try_constraint(Oid relid, const char *description, char *sql)
{
	const char *problem = clone_try(run_checked, sql);

	if (problem != NULL)
		ereport(NOTICE,
				errmsg("clone \"%s\" does not have %s", get_rel_name(relid), description),
				errdetail_internal("%s", problem));
}

void
definition_try_constraints(const Definition *definition, Oid relid)
{
	StringInfo	key = makeStringInfo();

	foreach_ptr(const DefElem, option, definition->key_options)
		appendStringInfo(key, "%s%s %s", key->len > 0 ? ", " : "", option->defname,
						 quote_literal_cstr(strVal(option->arg)));
	if (key->len > 0)
		try_constraint(relid, "the primary key",
					   alter_command(relid, psprintf("OPTIONS (%s)", key->data)));
	foreach_ptr(const CloneConstraint, constraint, definition->constraints)
		try_constraint(relid, psprintf("constraint \"%s\"", constraint->name),
					   constraint_command(relid, constraint));
}

void
relation_revoke_defaults(Oid relid)
{
	foreach_oid(part, lappend_oid(getOwnedSequences(relid), relid))
	{
		bool		is_null;
		Datum		value = SysCacheGetAttr(RELOID, system_cached_row(RELOID, part),
											Anum_pg_class_relacl, &is_null);
		const Acl  *acl = is_null ? NULL : DatumGetAclP(value);

		for (int i = 0; acl != NULL && i < ACL_NUM(acl); i++)
		{
			Oid			role = ACL_DAT(acl)[i].ai_grantee;

			if (role != GetUserId())
				run_checked(psprintf("REVOKE ALL ON %s FROM %s", ddl_quoted_name(part),
									 role == ACL_ID_PUBLIC ? "PUBLIC" :
									 quote_identifier(GetUserNameFromId(role, false))));
		}
	}
}

/* ---- added columns ---- */

void
definition_add_column(Oid relid, const CloneColumn *column, LakeJson *fill)
{
	SavedIdentity caller = table_script_begin(GetUserId());
	const char *lake_type = ddl_get_option(column->options, "lake_type");
	int32		typmod = column->attribute.atttypmod;
	Oid			type = getBaseTypeAndTypmod(column->attribute.atttypid, &typmod);
	LakeField	field = *column->field;
	const char *literal;
	char	   *sql;

	field.write_default = fill;
	literal = import_default_literal(&field, format_type_with_typemod(type, typmod));
	if (fill != NULL && literal == NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot merge the default of column \"%s\"", column->name),
				errhint("Add the column to the source first."));
	sql = psprintf("ADD %s DEFAULT %s", name_and_type(column), literal != NULL ? literal : "NULL");
	if (lake_type != NULL)
		sql = psprintf("%s, ALTER %s OPTIONS (lake_type %s)", sql, quote_identifier(column->name),
					   quote_literal_cstr(lake_type));
	run_checked(alter_command(relid, sql));
	identity_restore(&caller);
}

void
definition_complete_column(Oid relid, const CloneColumn *column)
{
	run_checked(column_command(relid, column, column->expression == NULL ? "DROP DEFAULT" :
							   psprintf("SET DEFAULT %s", column->expression)));
	if (column->attribute.attnotnull)
		run_checked(column_command(relid, column, "SET NOT NULL"));
	if (column->comment != NULL)
		run_checked(psprintf("COMMENT ON COLUMN %s.%s IS %s", ddl_quoted_name(relid),
							 quote_identifier(column->name), quote_literal_cstr(column->comment)));
}
