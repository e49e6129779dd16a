/*
 * The DDL that gives a table a definition.
 *
 * A copy gets sequences of its own.  A default that used the original's sequences would prevent
 * dropping the original.
 *
 * While the original exists, its expressions are copied as trees.  Parsing their text could run
 * user-defined code, or find other objects of the same names.
 */
#include "postgres.h"

#include "access/attmap.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/heap.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_trigger.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_relation.h"
#include "rewrite/rewriteManip.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "pg/ddl/import_default.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/definition/deparsed.h"
#include "pg/definition/write.h"
#include "pg/functions/load/new_table.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/sql_text.h"

/* A sequence of the copy */
typedef struct NewSequence
{
	const DefinedSequence *original;
	const DefinedColumn *column;
	const char *name;
	const char *quoted_name;	/* with the schema */
	Oid			oid;
} NewSequence;

typedef struct DefinitionWriter
{
	const Definition *definition;
	Oid			relid;
	List	   *sequences;		/* NewSequences */
	List	   *replacements;	/* NameReplacements for those */
	bool		is_extending;	/* are columns added one at a time? */
} DefinitionWriter;

/* ---- commands ---- */

static char *
alter_command(Oid relid, const char *action)
{
	return psprintf("ALTER TABLE ONLY %s %s", ddl_quoted_name(relid), action);
}

static void
alter_column(Oid relid, const DefinedColumn *column, const char *action)
{
	ddl_run(alter_command(relid, psprintf("ALTER %s %s", quote_identifier(column->name), action)));
}

/* Runs COMMENT ON for an object whose name is already quoted, unless the comment is NULL. */
static void
add_comment(const char *kind, const char *object, const char *comment)
{
	if (comment != NULL)
		ddl_run(psprintf("COMMENT ON %s %s IS %s", kind, object, quote_literal_cstr(comment)));
}

/* Returns the text by which COMMENT ON names a constraint or a trigger. */
static char *
part_name(Oid relid, const char *name)
{
	return psprintf("%s ON %s", quote_identifier(name), ddl_quoted_name(relid));
}

/* ---- sequences ---- */

/* Does a relation of the schema have this name, or has it been chosen for another new sequence? */
static bool
is_name_taken(const DefinitionWriter *writer, Oid schema, const char *name)
{
	foreach_ptr(const NewSequence, sequence, writer->sequences)
	{
		if (strcmp(sequence->name, name) == 0)
			return true;
	}
	return OidIsValid(get_relname_relid(name, schema));
}

/*
 * Chooses a name for the copy of a sequence, and creates it unless an identity column will.  The
 * sequence keeps its name if its table does, since applications call nextval() by name.
 */
static void
begin_sequence(DefinitionWriter *writer, NewSequence sequence, Oid schema, const char *table)
{
	const char *schema_name = ddl_schema_name(schema);
	NameReplacement name = {sequence.original->constant};

	if (strcmp(table, writer->definition->name) == 0)
		sequence.name = sequence.original->name;
	for (int i = 0; sequence.name == NULL || is_name_taken(writer, schema, sequence.name); i++)
		sequence.name = makeObjectName(table, sequence.column->name,
									   i == 0 ? "seq" : psprintf("seq%d", i));
	sequence.quoted_name = quote_qualified_identifier(schema_name, sequence.name);
	name.replacement = deparsed_regclass(schema_name, sequence.name);
	writer->sequences = lappend_copy(writer->sequences, sequence);
	writer->replacements = lappend_copy(writer->replacements, name);
	if (!sequence.original->is_identity)
		ddl_run(psprintf("CREATE SEQUENCE %s", sequence.quoted_name));
}

/*
 * Gives a new sequence the parameters, owning column, comment and last value of its original, and
 * sets its OID.  The column must exist.
 */
static void
complete_sequence(NewSequence *sequence, Oid relid)
{
	const DefinedSequence *original = sequence->original;
	const char *owner = original->is_identity ? "" :
		psprintf(" OWNED BY %s.%s", ddl_quoted_name(relid),
			 quote_identifier(sequence->column->name));

	ddl_run(psprintf("ALTER SEQUENCE %s %s RESTART%s", sequence->quoted_name, original->parameters,
					 owner));
	if (original->is_unlogged)
		ddl_run(psprintf("ALTER SEQUENCE %s SET UNLOGGED", sequence->quoted_name));
	add_comment("SEQUENCE", sequence->quoted_name, original->comment);
	sequence->oid = get_relname_relid(sequence->name, get_rel_namespace(relid));
	(void) DirectFunctionCall3(setval3_oid, ObjectIdGetDatum(sequence->oid),
							   Int64GetDatum(original->last_value),
							   BoolGetDatum(original->is_called));
}

/* ---- expressions ---- */

/*
 * Raises 0A000 unless the copy of a trigger or constraint uses the same objects as its original,
 * whose "uses" and tree are given.
 *
 * Triggers, and constraints on the whole row, can only be copied as text, in which even a qualified
 * call can now mean another role's overload or domain.  So this check must pass before any
 * user-defined code runs.  saved.c has the check for an original that no longer exists.
 */
static void
check_uses(Oid class_id, Oid copy, const List *uses, Node *tree)
{
	if (!equal(definition_part_uses(class_id, copy), uses) ||
		strcmp(deparsed_calls(definition_part_tree(class_id, copy)), deparsed_calls(tree)) != 0)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("%s would use other functions, operators or types than its original",
					   getObjectDescriptionOids(class_id, copy)),
				errhint("Drop the original, and create it again afterwards."));
}

/*
 * Returns the number of a column in the copy.  Raises 55000 if it is missing or has another type:
 * an event trigger can have altered the table, and a copied expression would then misread the
 * column.
 */
static AttrNumber
find_column(Oid relid, const DefinedColumn *column)
{
	AttrNumber	attnum = get_attnum(relid, column->name);

	if (attnum == InvalidAttrNumber || get_atttype(relid, attnum) != column->attribute.atttypid)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("column \"%s\" was altered while it was being copied", column->name));
	return attnum;
}

/* Walks a tree, and points the constants that name the original's sequences at their copies. */
static bool
map_sequences(Node *node, void *arg)
{
	const DefinitionWriter *writer = arg;
	Const	   *constant = (Const *) node;
	Oid			relid;

	if (node == NULL || !IsA(node, Const) || constant->consttype != REGCLASSOID ||
		constant->constisnull)
		return expression_tree_walker(node, map_sequences, arg);
	relid = DatumGetObjectId(constant->constvalue);
	foreach_ptr(const NewSequence, sequence, writer->sequences)
	{
		if (relid == sequence->original->oid)
			constant->constvalue = ObjectIdGetDatum(sequence->oid);
	}
	return false;
}

/*
 * Returns a copy of an expression that refers to the columns and sequences of the new table.  A
 * reference to the whole row keeps its original type.
 */
static Node *
map_expression(const DefinitionWriter *writer, Node *tree)
{
	AttrMap    *map = make_attrmap(MaxHeapAttributeNumber);
	bool		has_whole_row;

	foreach_ptr(const DefinedColumn, column, writer->definition->columns)
	{
		if (column->attribute.attnum != InvalidAttrNumber)
			map->attnums[column->attribute.attnum - 1] = find_column(writer->relid, column);
	}
	foreach_node(Var, var, pull_var_clause(tree, 0))
	{
		if (var->varattno > 0 && map->attnums[var->varattno - 1] == InvalidAttrNumber)
			ereport(ERROR,
					errcode(ERRCODE_UNDEFINED_COLUMN),
					errmsg("column \"%s\" is missing or has another type",
						   get_attname(writer->definition->relid, var->varattno, false)));
	}
	tree = map_variable_attnos(copyObject(tree), 1, 0, map, InvalidOid, &has_whole_row);
	(void) map_sequences(tree, unconstify(DefinitionWriter *, writer));
	return tree;
}

/*
 * Sets a column's default to an analyzed tree.  The command's text is not analyzed; it only
 * supplies the statement into which the tree is put.
 */
static void
set_default(Oid relid, const DefinedColumn *column, Node *tree)
{
	const char *sql = alter_command(relid, psprintf("ALTER %s SET DEFAULT %s",
													quote_identifier(column->name),
													column->expression));
	AlterTableStmt *statement = castNode(AlterTableStmt, ddl_parse(sql));
	AlterTableCmd *command = linitial(statement->cmds);

	command->subtype = AT_CookedColumnDefault;
	command->num = find_column(relid, column);
	command->def = tree;
	ddl_run_parsed(sql, statement);
}

/*
 * Replaces a column's generation expression with an analyzed tree.  This changes the catalogs
 * directly, because no command does it before PostgreSQL 17.
 */
static void
set_generation(Oid relid, const DefinedColumn *column, Node *tree)
{
	Relation	rel = table_open(relid, NoLock);
	AttrNumber	attnum = find_column(relid, column);

	Assert(CheckRelationLockedByMe(rel, AccessExclusiveLock, true));
	(void) deleteDependencyRecordsFor(AttrDefaultRelationId, GetAttrDefaultOid(relid, attnum),
									  false);
	CommandCounterIncrement();
	RemoveAttrDefault(relid, attnum, DROP_RESTRICT, true, true);
	(void) compat_store_default(rel, attnum, tree);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

/* Returns the analyzed default or generation expression of a saved column, which has only text. */
static Node *
parse_default(const DefinitionWriter *writer, const DefinedColumn *column)
{
	const char *sql = deparsed_replace(column->expression, writer->replacements);
	Relation	rel = table_open(writer->relid, NoLock);
	ParseState *state = make_parsestate(NULL);
	Node	   *tree;

	addNSItemToQuery(state, addRangeTableEntryForRelation(state, rel, AccessShareLock, NULL, false,
														  true), true, true, true);
	tree = cookDefault(state, sql_text_parse_expression(&(SqlText) {0}, sql, "expression"),
					   column->attribute.atttypid, column->attribute.atttypmod, column->name,
					   column->attribute.attgenerated);
	table_close(rel, NoLock);
	return tree;
}

/* Gives an existing column of the copy the default or generation expression of its original. */
static void
copy_default(const DefinitionWriter *writer, const DefinedColumn *column)
{
	Node	   *tree = column->tree != NULL ? map_expression(writer, column->tree) :
		parse_default(writer, column);

	if (column->attribute.attgenerated)
		set_generation(writer->relid, column, tree);
	else
		set_default(writer->relid, column, tree);
}

/* ---- columns ---- */

/* Returns the start of a column's declaration, without its constraints and default. */
static char *
name_and_type(const DefinedColumn *column)
{
	FormData_pg_attribute attribute = column->attribute;
	StringInfo	sql = makeStringInfo();

	namestrcpy(&attribute.attname, column->name);
	new_table_add_column(sql, &attribute, attribute.attndims);
	return sql->data;
}

/* Returns the clause that creates a column's new identity sequence, or "" if it gets none. */
static const char *
identity_clause(const DefinitionWriter *writer, const DefinedColumn *column)
{
	foreach_ptr(const NewSequence, sequence, writer->sequences)
	{
		if (sequence->column == column && sequence->original->is_identity)
			return psprintf(" GENERATED %s AS IDENTITY (SEQUENCE NAME %s)",
							column->attribute.attidentity == ATTRIBUTE_IDENTITY_ALWAYS ?
							"ALWAYS" : "BY DEFAULT", sequence->quoted_name);
	}
	return "";
}

/*
 * Does the column get its default or generation expression after it has been created?  A tree
 * cannot be part of a command's text, and an expression can use columns that are yet to be added.
 */
static bool
sets_default_later(const DefinitionWriter *writer, const DefinedColumn *column)
{
	return column->tree != NULL || (column->expression != NULL && writer->is_extending);
}

/*
 * Appends a column's declaration to a list.  A generated column whose expression is set later gets
 * NULL as a placeholder.
 */
static void
append_column(const DefinitionWriter *writer, StringInfo sql, const DefinedColumn *column)
{
	const FormData_pg_attribute *attribute = &column->attribute;
	const char *expression = NULL;

	if (column->expression != NULL && !sets_default_later(writer, column))
		expression = deparsed_replace(column->expression, writer->replacements);
	appendStringInfo(sql, "%s%s", sql->len > 0 ? ", " : "", name_and_type(column));
	if (attribute->attnotnull && column->not_null.name != NULL)
		appendStringInfo(sql, " CONSTRAINT %s %s", quote_identifier(column->not_null.name),
						 column->not_null.text);
	else if (attribute->attnotnull)
		appendStringInfoString(sql, " NOT NULL");
	appendStringInfoString(sql, identity_clause(writer, column));
	if (attribute->attgenerated)
	{
		bool		is_stored = attribute->attgenerated == ATTRIBUTE_GENERATED_STORED;
		const char *kind = is_stored ? "STORED" : "VIRTUAL";

		appendStringInfo(sql, " GENERATED ALWAYS AS (%s) %s",
						 expression != NULL ? expression : "NULL", kind);
	}
	else if (expression != NULL)
		appendStringInfo(sql, " DEFAULT (%s)", expression);
}

/* Returns the declarations of all columns, separated by commas. */
static char *
list_columns(const DefinitionWriter *writer)
{
	StringInfo	sql = makeStringInfo();

	foreach_ptr(const DefinedColumn, column, writer->definition->columns)
		append_column(writer, sql, column);
	return sql->data;
}

char *
definition_column_list(const Definition *definition)
{
	return list_columns(&(DefinitionWriter) {definition});
}

void
definition_add_defaults(const Definition *definition, Oid relid)
{
	foreach_ptr(const DefinedColumn, column, definition->columns)
	{
		if (column->tree != NULL)
			copy_default(&(DefinitionWriter) {definition, relid}, column);
	}
}

/*
 * Some servers, such as 15.20, keep the version of each column in this option.  It is not ours to
 * copy, and a server that rejects it could not undrop a table after pg_upgrade.
 */
#define SET_COLUMN_VERSION "SET (pg_attver "

/* Gives a column its settings and its comment. */
static void
annotate_column(Oid relid, const DefinedColumn *column)
{
	foreach_ptr(String, setting, column->settings)
	{
		if (strncmp(strVal(setting), SET_COLUMN_VERSION, strlen(SET_COLUMN_VERSION)) != 0)
			alter_column(relid, column, strVal(setting));
	}
	add_comment("COLUMN", psprintf("%s.%s", ddl_quoted_name(relid), quote_identifier(column->name)),
				column->comment);
}

void
definition_annotate(const Definition *definition, Oid relid)
{
	add_comment("FOREIGN TABLE", ddl_quoted_name(relid), definition->comment);
	foreach_ptr(const DefinedColumn, column, definition->columns)
	{
		annotate_column(relid, column);
		if (column->attribute.attnotnull && column->not_null.name != NULL)
			add_comment("CONSTRAINT", part_name(relid, column->not_null.name),
						column->not_null.comment);
	}
}

void
definition_bind(const Definition *definition, Oid relid)
{
	foreach_ptr(const DefinedColumn, column, definition->columns)
	{
		List	   *options = ddl_with_option(column->options, "missing_value", NULL);

		if (column->field == NULL)
			continue;
		options = ddl_with_option(options, "column_name", name_from_lake(column->field->name));
		options = ddl_with_option(options, "field_id", psprintf("%d", column->field->id));
		ddl_store_column_options(relid, find_column(relid, column), options);
	}
}

/* ---- constraints and triggers ---- */

/* Does an expression refer to the whole row of its table? */
static bool
refers_to_row(Node *tree)
{
	Bitmapset  *columns = NULL;

	pull_varattnos(tree, 1, &columns);
	return bms_is_member(InvalidAttrNumber - FirstLowInvalidHeapAttributeNumber, columns);
}

/*
 * Adds a constraint, with its comment.  Its tree is used if there is one, unless that refers to the
 * whole row, whose type is the original's.  Such a constraint is added as text, and checked.
 */
static void
add_constraint(const DefinitionWriter *writer, const DefinedConstraint *constraint)
{
	Node	   *tree = constraint->tree == NULL ? NULL : map_expression(writer, constraint->tree);
	bool		has_whole_row = tree != NULL && refers_to_row(tree);

	/* In an earlier version, the columns can have each other's names. */
	const char *text = has_whole_row ? deparsed_check(constraint->text, tree, writer->relid) :
		deparsed_replace(constraint->text, writer->replacements);
	const char *action = psprintf("ADD CONSTRAINT %s %s", quote_identifier(constraint->name),
								  deparsed_name_row(text, get_rel_name(writer->relid)));
	const char *sql = alter_command(writer->relid, action);
	AlterTableStmt *statement = castNode(AlterTableStmt, ddl_parse(sql));
	Constraint *check = castNode(Constraint, linitial_node(AlterTableCmd, statement->cmds)->def);

	if (tree != NULL && !has_whole_row)
	{
		check->raw_expr = NULL;
		check->cooked_expr = nodeToString(tree);
	}
	ddl_run_parsed(sql, statement);
	if (has_whole_row)
		check_uses(ConstraintRelationId,
				   get_relation_constraint_oid(writer->relid, constraint->name, false),
				   constraint->uses, tree);
	add_comment("CONSTRAINT", part_name(writer->relid, constraint->name), constraint->comment);
}

void
definition_add_constraints(const Definition *definition, Oid relid)
{
	foreach_ptr(const DefinedConstraint, constraint, definition->constraints)
		add_constraint(&(DefinitionWriter) {definition, relid}, constraint);
}

/*
 * Creates the triggers, and sets their states and comments.  An inherited trigger only gets those
 * two, and only in a partition: ATTACH PARTITION has created it, but does not restore its state.
 */
static void
add_triggers(const DefinitionWriter *writer)
{
	Oid			relid = writer->relid;

	foreach_ptr(const DefinedTrigger, trigger, writer->definition->triggers)
	{
		if (!trigger->is_inherited)
			ddl_run(psprintf("%s%s%s", trigger->head, ddl_quoted_name(relid),
							 deparsed_replace(trigger->tail, writer->replacements)));
		else if (!get_rel_relispartition(relid))
			continue;
		if (OidIsValid(trigger->oid) && !trigger->is_inherited)
			check_uses(TriggerRelationId, get_trigger_oid(relid, trigger->name, false),
					   trigger->uses, trigger->tree);
		ddl_run(alter_command(relid, psprintf("%s TRIGGER %s", trigger->state,
											  quote_identifier(trigger->name))));
		add_comment("TRIGGER", part_name(relid, trigger->name), trigger->comment);
	}
}

void
definition_add_triggers(const Definition *definition, Oid relid)
{
	add_triggers(&(DefinitionWriter) {definition, relid});
}

/* ---- new tables ---- */

/* Lets the text of a saved definition find its operators, until identity_restore(). */
static void
use_operator_path(const Definition *definition)
{
	if (definition->operator_path != NULL)
		setting_override("search_path", definition->operator_path);
}

/*
 * Changes the owner directly.  ALTER TABLE would insist that the owner has CREATE on the schema,
 * which is not so in a new schema with the tables of several roles.
 *
 * The owner matters because ANALYZE and many other commands run a table's code as its owner.  A
 * copy with another owner would lend that role's privileges to the author of the code.
 */
void
definition_keep_owner(Oid relid, Oid owner)
{
	Assert(has_privs_of_role(GetUserId(), owner));
	ATExecChangeOwner(relid, owner, true, AccessExclusiveLock);
	CommandCounterIncrement();
}

Oid
definition_create_bare(Oid schema, const char *name, const char *columns, Oid server)
{
	const char *server_name = GetForeignServer(server)->servername;
	Oid			relid;

	ddl_run(psprintf("CREATE FOREIGN TABLE %s %s SERVER %s",
					 quote_qualified_identifier(ddl_schema_name(schema), name), columns,
					 quote_identifier(server_name)));
	relid = ddl_created_table(schema, name);
	if (GetForeignTable(relid)->serverid != server)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("server \"%s\" was renamed concurrently", server_name));
	return relid;
}

/*
 * Adds what the columns' declarations lack: the remaining defaults, the options and the
 * constraints.
 */
static void
complete_table(const DefinitionWriter *writer)
{
	/* Invariant 2 of the README */
	Assert(identity_forbids_user_code());
	foreach_ptr(const DefinedColumn, column, writer->definition->columns)
	{
		if (sets_default_later(writer, column))
			copy_default(writer, column);
		ddl_store_column_options(writer->relid, find_column(writer->relid, column),
								 column->options);
	}
	foreach_ptr(const DefinedConstraint, constraint, writer->definition->constraints)
		add_constraint(writer, constraint);
}

Oid
definition_create(const Definition *definition, Oid schema, const char *name, Oid server)
{
	SavedIdentity caller = definition_begin(GetUserId());
	DefinitionWriter writer = {definition};

	use_operator_path(definition);
	foreach_ptr(const DefinedColumn, column, definition->columns)
	{
		foreach_ptr(const DefinedSequence, sequence, column->sequences)
			begin_sequence(&writer, (NewSequence) {sequence, column}, schema, name);
	}
	writer.relid = definition_create_bare(schema, name, psprintf("(%s)", list_columns(&writer)),
										  server);
	foreach_ptr(NewSequence, sequence, writer.sequences)
		complete_sequence(sequence, writer.relid);
	definition_keep_owner(writer.relid, definition->owner);
	complete_table(&writer);
	add_triggers(&writer);
	definition_annotate(definition, writer.relid);
	definition_bind(definition, writer.relid);
	identity_restore(&caller);
	return writer.relid;
}

void
definition_extend(const Definition *definition, const Definition *table)
{
	DefinitionWriter writer = {
		.definition = definition,
		.relid = table->relid,
		.is_extending = true
	};
	Oid			schema = get_rel_namespace(table->relid);
	List	   *kept = NIL;

	use_operator_path(definition);
	foreach_ptr(const DefinedColumn, column, definition->columns)
	{
		const DefinedColumn *present = definition_column(table, column->name);
		List	   *existing = present == NULL ? NIL : present->sequences;
		StringInfo	sql = makeStringInfo();

		for (int i = 0; i < list_length(column->sequences); i++)
		{
			NewSequence sequence = {list_nth(column->sequences, i), column};

			if (i >= list_length(existing))
				begin_sequence(&writer, sequence, schema, table->name);
			else
			{
				const DefinedSequence *own = list_nth(existing, i);
				NameReplacement name = {sequence.original->constant, own->constant};

				sequence.oid = own->oid;
				kept = lappend_copy(kept, sequence);
				writer.replacements = lappend_copy(writer.replacements, name);
			}
		}
		append_column(&writer, sql, column);
		if (present == NULL)
			ddl_run(alter_command(table->relid, psprintf("ADD %s", sql->data)));
		else if (identity_clause(&writer, column)[0] != '\0')
			alter_column(table->relid, column, psprintf("ADD%s", identity_clause(&writer, column)));
	}
	foreach_ptr(NewSequence, sequence, writer.sequences)
	{
		definition_keep_owner(get_relname_relid(sequence->name, schema), table->owner);
		complete_sequence(sequence, table->relid);
	}
	writer.sequences = list_concat(writer.sequences, kept);
	complete_table(&writer);
	definition_annotate(definition, table->relid);
}

/* ---- tables that have rows ---- */

/* Like definition_begin(), but commands do validate the rows and change the lake table. */
static SavedIdentity
begin_validating(void)
{
	SavedIdentity caller = definition_begin(GetUserId());

	setting_override("check_function_bodies", "on");
	return caller;
}

void
definition_constrain(const Definition *definition, Oid relid)
{
	SavedIdentity caller = begin_validating();
	StringInfo	key = makeStringInfo();

	foreach_ptr(const DefElem, option, definition->key_options)
		appendStringInfo(key, "%s%s %s", key->len > 0 ? ", " : "", option->defname,
						 quote_literal_cstr(strVal(option->arg)));
	if (key->len > 0)
		ddl_run(alter_command(relid, psprintf("OPTIONS (%s)", key->data)));
	definition_add_constraints(definition, relid);
	identity_restore(&caller);
}

void
definition_add_column(Oid relid, const DefinedColumn *column, LakeJson *fill)
{
	SavedIdentity caller = begin_validating();
	const char *lake_type = ddl_get_option(column->options, "lake_type");
	int32		typmod = column->attribute.atttypmod;
	Oid			type = getBaseTypeAndTypmod(column->attribute.atttypid, &typmod);
	LakeField	field = *column->field;
	const char *literal;
	char	   *sql;

	field.write_default = fill;
	literal = import_default_literal(&field, type, typmod);
	if (fill != NULL && literal == NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot merge the default of column \"%s\"", column->name),
				errhint("Add the column to the source first."));
	sql = psprintf("ADD %s DEFAULT %s", name_and_type(column), literal != NULL ? literal : "NULL");
	if (lake_type != NULL)
		sql = psprintf("%s, ALTER %s OPTIONS (lake_type %s)", sql, quote_identifier(column->name),
					   quote_literal_cstr(lake_type));
	ddl_run(alter_command(relid, sql));
	identity_restore(&caller);
}

void
definition_complete_column(Oid relid, const DefinedColumn *column)
{
	SavedIdentity caller = begin_validating();

	if (column->tree == NULL)
		alter_column(relid, column, "DROP DEFAULT");
	else
		set_default(relid, column, column->tree);
	if (column->attribute.attnotnull)
		alter_column(relid, column, "SET NOT NULL");
	annotate_column(relid, column);
	identity_restore(&caller);
}
