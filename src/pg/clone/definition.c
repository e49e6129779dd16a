/*
 * Reading and comparing the definitions of a clone and its source.
 *
 * Both sides number new fields independently, so everything is compared by name.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_proc.h"
#include "commands/comment.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_type.h"
#include "rewrite/rewriteHandler.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"
#include "utils/snapmgr.h"

#include "base/hash.h"
#include "base/text.h"
#include "pg/clone/definition.h"
#include "pg/ddl/ddl_definition.h"
#include "pg/ddl/import.h"
#include "pg/relation/primary_key.h"
#include "pg/table_syntax/table_script.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

/* ---- reading ---- */

/* The text must be the same in every session, for definition_digest(). */
static SavedIdentity
begin_deparsing(void)
{
	SavedIdentity caller = table_script_begin(GetUserId());

	setting_override("quote_all_identifiers", "off");
	setting_override("TimeZone", "UTC");
	return caller;
}

static CloneColumn *
read_column(Relation rel, const LakeColumn *bound)
{
	Oid			relid = RelationGetRelid(rel);
	CloneColumn *column = palloc0(sizeof *column);

	memcpy(&column->attribute, TupleDescAttr(RelationGetDescr(rel), bound->attnum - 1),
		   ATTRIBUTE_FIXED_PART_SIZE);
	column->name = NameStr(column->attribute.attname);
	column->comment = GetComment(relid, RelationRelationId, bound->attnum);
	column->options = GetForeignColumnOptions(relid, bound->attnum);
	column->field = bound->field;
	if (column->attribute.atthasdef)
	{
		List	   *context = deparse_context_for(RelationGetRelationName(rel), relid);

		column->tree = build_column_default(rel, bound->attnum);
		column->expression = deparse_expression(column->tree, context, false, false);
	}
	return column;
}

static CloneColumn *
column_at(const Definition *definition, AttrNumber attnum)
{
	return definition_column(definition, get_attname(definition->relation->relid, attnum, false));
}

static bool
is_serial(const CloneColumn *column, Oid sequence)
{
	Oid			type = column->attribute.atttypid;
	char	   *name = DatumGetCString(DirectFunctionCall1(regclassout,
														   ObjectIdGetDatum(sequence)));

	return (type == INT2OID || type == INT4OID || type == INT8OID) &&
		strings_equal(column->expression,
					  psprintf("nextval(%s::regclass)", quote_literal_cstr(name)));
}

static void
read_sequences(Definition *definition)
{
	foreach_oid(sequence, getOwnedSequences(definition->relation->relid))
	{
		Oid			table;
		int32		attnum;

		if (sequenceIsOwned(sequence, DEPENDENCY_INTERNAL, &table, &attnum) ||
			(sequenceIsOwned(sequence, DEPENDENCY_AUTO, &table, &attnum) &&
			 is_serial(column_at(definition, attnum), sequence)))
		{
			column_at(definition, attnum)->sequence = sequence;
			column_at(definition, attnum)->expression = NULL;
		}
	}
}

static void
read_constraints(Definition *definition)
{
	SysScanDesc scan = system_scan(ConstraintRelationId, ConstraintRelidTypidNameIndexId,
								   Anum_pg_constraint_conrelid, definition->relation->relid, NULL);
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(row);
		CloneConstraint constraint = {form->oid, pstrdup(NameStr(form->conname))};
		bool		is_null;
		Datum		tree = heap_getattr(row, Anum_pg_constraint_conbin,
										RelationGetDescr(scan->heap_rel), &is_null);

		if (compat_not_null_column(row) != InvalidAttrNumber && !form->convalidated)
			column_at(definition, compat_not_null_column(row))->attribute.attnotnull = false;
		else if (form->contype != CONSTRAINT_CHECK)
			continue;

		/*
		 * pg_get_constraintdef() uses the transaction's snapshot, and could
		 * return null.
		 */
		if (IsolationUsesXactSnapshot() &&
			system_row(ConstraintRelationId, ConstraintOidIndexId, form->oid,
					   GetActiveSnapshot()) == NULL)
			ereport(ERROR,
					errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("constraint \"%s\" was added concurrently", constraint.name));
		constraint.text = TextDatumGetCString(DirectFunctionCall1(pg_get_constraintdef,
																  ObjectIdGetDatum(form->oid)));
		constraint.tree = is_null ? NULL : stringToNode(TextDatumGetCString(tree));
		definition->constraints = lappend_copy(definition->constraints, constraint);
	}
}

static List *
key_options(List *names, bool is_enforced)
{
	StringInfo	key = makeStringInfo();

	if (names == NIL)
		return NIL;
	foreach_ptr(const char, name, names)
		appendStringInfo(key, "%s%s", key->len > 0 ? ", " : "", quote_identifier(name));
	return ddl_with_option(ddl_with_option(NIL, "primary_key", key->data),
						   "enforce_key", is_enforced ? NULL : "false");
}

Definition *
definition_read(const LakeRelation *relation)
{
	Definition *definition = palloc0(sizeof *definition);
	Relation	rel = table_open(relation->relid, NoLock);
	SavedIdentity caller = begin_deparsing();
	const char *key = relation->options->primary_key;
	List	   *key_names = NIL;

	definition->relation = relation;
	for (int i = 0; i < relation->column_count; i++)
	{
		if (!TupleDescAttr(RelationGetDescr(rel), i)->attisdropped)
			definition->columns = lappend(definition->columns,
										  read_column(rel, &relation->columns[i]));
	}
	read_sequences(definition);
	read_constraints(definition);
	foreach_int(attnum, key == NULL ? NIL : primary_key_parse(relation->relid, key))
		key_names = lappend(key_names, get_attname(relation->relid, attnum, false));
	definition->key_options = key_options(key_names, relation->options->enforces_key);
	identity_restore(&caller);
	table_close(rel, NoLock);
	return definition;
}

CloneColumn *
definition_column(const Definition *definition, const char *name)
{
	foreach_ptr(CloneColumn, column, definition->columns)
	{
		if (strcmp(column->name, name) == 0)
			return column;
	}
	return NULL;
}

/* ---- earlier versions ---- */

static const CloneColumn *
column_of_field(const Definition *definition, int32 field_id)
{
	foreach_ptr(const CloneColumn, column, definition->columns)
	{
		if (column->field != NULL && column->field->id == field_id)
			return column;
	}
	return NULL;
}

static const char *
field_type(const LakeField *field)
{
	return name_from_lake(lake_type_text(lake_current_arena(), field->type));
}

/* Returns NULL if the field is not declared, or cannot be. */
static CloneColumn *
rewind_column(const Definition *definition, const LakeField *field)
{
	const LakeRelation *relation = definition->relation;
	const CloneColumn *present = column_of_field(definition, field->id);
	CloneColumn *column = palloc0(sizeof *column);
	const char *name;
	const char *type;

	if (present == NULL && definition->columns != NIL &&
		lake_schema_find_id(relation->table->schema, field->id) != NULL)
		return NULL;
	if ((type = import_column_type(relation->table, field, relation->name, &name)) == NULL)
		return NULL;
	if (present != NULL && strcmp(field_type(present->field), field_type(field)) == 0)
		*column = *present;
	else
	{
		/* The last argument is a bool in 15 and a pointer in later versions. */
		parseTypeString(type, &column->attribute.atttypid, &column->attribute.atttypmod, 0);
		column->attribute.attcollation = get_typcollation(column->attribute.atttypid);
		column->comment = field->doc == NULL ? NULL : name_from_lake(field->doc);
	}
	column->name = present != NULL && strcmp(present->field->name, field->name) == 0 ?
		present->name : name;
	column->field = field;
	column->attribute.attnotnull = field->required;
	if (column->attribute.attgenerated || (column->attribute.attidentity && !field->required))
	{
		ereport(NOTICE, errmsg("column \"%s\" of the clone is not generated", column->name));
		column->attribute.attgenerated = column->attribute.attidentity = '\0';
		column->expression = NULL;
		column->sequence = InvalidOid;
	}
	return column;
}

Definition *
definition_rewind(const Definition *definition, const LakeSchema *schema)
{
	const LakeTableOptions *options = definition->relation->options;
	Definition *old = palloc(sizeof *old);
	SavedIdentity caller = table_script_begin(GetUserId());
	List	   *key_names = NIL;

	*old = *definition;
	old->columns = NIL;
	for (int i = 0; i < schema->field_count; i++)
	{
		CloneColumn *column = rewind_column(definition, &schema->fields[i]);

		if (column != NULL)
			old->columns = lappend(old->columns, column);
	}
	identity_restore(&caller);
	for (int i = 0; i < schema->identifier_count; i++)
	{
		const CloneColumn *column = column_of_field(old, schema->identifier_ids[i]);

		if (column == NULL)
			return old;
		key_names = lappend(key_names, pstrdup(column->name));
	}
	if (key_names != NIL)
		old->key_options = key_options(key_names, options->enforces_key);
	return old;
}

/* ---- comparing ---- */

/* A trait is a phrase, such as: column "a" of type integer. */
static List *
add_column_traits(List *traits, const CloneColumn *column)
{
	const FormData_pg_attribute *attribute = &column->attribute;
	const char *label = psprintf("column \"%s\"", column->name);
	const char *type = format_type_with_typemod(attribute->atttypid, attribute->atttypmod);

	traits = lappend(traits, psprintf("%s of type %s", label, type));
	if (attribute->attcollation != get_typcollation(attribute->atttypid))
		traits = lappend(traits, psprintf("%s with collation %s", label,
										  generate_collation_name(attribute->attcollation)));
	if (attribute->attnotnull)
		traits = lappend(traits, psprintf("NOT NULL on %s", label));
	if (column->expression != NULL)
		traits = lappend(traits, psprintf("%s %s %s", label,
										  attribute->attgenerated ? "generated as" : "with default",
										  column->expression));
	if (OidIsValid(column->sequence))
		traits = lappend(traits, psprintf("%s %s", !attribute->attidentity ? "serial" :
										  attribute->attidentity == ATTRIBUTE_IDENTITY_ALWAYS ?
										  "GENERATED ALWAYS" : "GENERATED BY DEFAULT", label));
	if (column->field != NULL && strcmp(name_from_lake(column->field->name), column->name) != 0)
		traits = lappend(traits, psprintf("%s stored as \"%s\"", label,
										  name_from_lake(column->field->name)));
	return traits;
}

static const char *
describe_term(const LakeSchema *schema, LakeTransform transform, int32 source_id)
{
	const char *path = lake_schema_path(lake_current_arena(), schema, source_id);

	return name_from_lake(psprintf("%s(%s)", transform.text, path == NULL ? "" : path));
}

static List *
add_layout_traits(List *traits, const LakeTable *table)
{
	const WriteOptions *write = table->format->write_options(lake_current_arena(), table);

	for (int i = 0; i < write->spec->field_count; i++)
	{
		const PartitionField *field = &write->spec->fields[i];
		const char *term = describe_term(table->schema, field->transform, field->source_id);

		if (field->transform.kind != TRANSFORM_VOID)
			traits = lappend(traits, psprintf("partitioning by %s", term));
	}
	for (int i = 0; write->sort_order != NULL && i < write->sort_order->field_count; i++)
	{
		const LakeSortField *field = &write->sort_order->fields[i];
		const char *term = describe_term(table->schema, field->transform, field->source_id);

		traits = lappend(traits, psprintf("sort key %d on %s %s NULLS %s", i + 1, term,
										  field->descending ? "DESC" : "ASC",
										  field->nulls_first ? "FIRST" : "LAST"));
	}
	return lappend(traits, psprintf("format version %d", table->format_version));
}

/* Lists the traits of a definition, except those of some columns. */
static List *
list_traits(const Definition *definition, const List *ignored)
{
	const LakeTable *table = definition->relation->table;
	SavedIdentity caller = begin_deparsing();
	List	   *traits = NIL;

	foreach_ptr(const CloneColumn, column, list_difference_ptr(definition->columns, ignored))
		traits = add_column_traits(traits, column);
	for (int i = 0; i < table->schema->field_count; i++)
	{
		const LakeField *field = &table->schema->fields[i];

		CHECK_FOR_INTERRUPTS();
		if (!list_member_ptr(ignored, column_of_field(definition, field->id)))
			traits = lappend(traits, psprintf("lake column \"%s\" of type %s",
											  name_from_lake(field->name), field_type(field)));
	}
	foreach_ptr(const CloneConstraint, constraint, definition->constraints)
		traits = lappend(traits, psprintf("the constraint %s", constraint->text));
	foreach_ptr(const DefElem, option, definition->key_options)
		traits = lappend(traits, psprintf("%s (%s)", option->defname, strVal(option->arg)));
	identity_restore(&caller);
	return add_layout_traits(traits, table);
}

/* Returns a list for a message, or NULL if there are none. */
static const char *
find_missing_traits(List *traits, List *others)
{
	StringInfo	missing = makeStringInfo();
	BytesMap	known;

	bytes_map_init(&known, lake_current_arena());
	foreach_ptr(char, trait, others)
	{
		if (bytes_map_find(&known, text_as_bytes(trait)) == NULL)
			bytes_map_add(&known, text_as_bytes(trait), trait);
	}
	foreach_ptr(const char, trait, traits)
	{
		if (bytes_map_find(&known, text_as_bytes(trait)) == NULL)
			appendStringInfo(missing, "%s%s", missing->len > 0 ? "; " : "", trait);
	}
	return missing->len > 0 ? missing->data : NULL;
}

List *
definition_added_columns(const Definition *clone, const Definition *source)
{
	List	   *added = NIL;

	foreach_ptr(CloneColumn, column, clone->columns)
	{
		if (definition_column(source, column->name) == NULL)
			added = lappend(added, column);
	}
	return added;
}

const char *
definition_compare(const Definition *clone, const Definition *source)
{
	List	   *clone_traits = list_traits(clone, definition_added_columns(clone, source));
	List	   *source_traits = list_traits(source, NIL);
	const char *own = find_missing_traits(clone_traits, source_traits);
	const char *other = find_missing_traits(source_traits, clone_traits);

	if (own != NULL && other != NULL)
		return psprintf("The clone has %s. The source has %s.", own, other);
	if (own != NULL)
		return psprintf("Only the clone has %s.", own);
	return other == NULL ? NULL : psprintf("Only the source has %s.", other);
}

int64
definition_digest(const Definition *definition)
{
	uint64		digest = definition->relation->table->schema->id;

	foreach_ptr(const char, trait, list_traits(definition, NIL))
		digest += hash_xxh3(trait, strlen(trait));
	return (int64) digest;
}

/* ---- dependencies ---- */

const char *
definition_find_dependency(const Definition *definition, Oid schema)
{
	Oid			relid = definition->relation->relid;
	List	   *objects = NIL;

	foreach_ptr(const CloneColumn, column, definition->columns)
	{
		Oid			type = column->attribute.atttypid;
		Oid			collation = column->attribute.attcollation;
		Oid			expression = GetAttrDefaultOid(relid, column->attribute.attnum);

		objects = lappend_copy(objects, (ObjectAddress) {TypeRelationId, type});
		if (OidIsValid(collation))
			objects = lappend_copy(objects, (ObjectAddress) {CollationRelationId, collation});
		if (column->expression != NULL)
			objects = list_concat(objects, object_dependencies(AttrDefaultRelationId, expression));
	}
	foreach_ptr(const CloneConstraint, check, definition->constraints)
		objects = list_concat(objects, object_dependencies(ConstraintRelationId, check->oid));
	foreach_ptr(const ObjectAddress, object, objects)
	{
		if ((object->classId != RelationRelationId || object->objectId != relid) &&
			is_objectclass_supported(object->classId) && get_object_namespace(object) == schema)
			return getObjectDescription(object, false);
	}
	return NULL;
}

static bool
is_untrusted_function(Oid function, void *context)
{
	return !identity_trusts_function(function) || func_volatile(function) != PROVOLATILE_IMMUTABLE;
}

static bool
has_untrusted_call(Node *node, void *context)
{
	return node != NULL &&
		(IsA(node, CoerceToDomain) || check_functions_in_node(node, is_untrusted_function, NULL) ||
		 expression_tree_walker(node, has_untrusted_call, NULL));
}

bool
expression_is_untrusted(Node *tree)
{
	return has_untrusted_call(tree, NULL);
}

/* The constraints of a column's domain run as the domain's owner anyway. */
bool
definition_has_untrusted_code(const Definition *definition)
{
	if (has_privs_of_role(relation_owner(definition->relation->relid), GetUserId()))
		return false;
	foreach_ptr(const CloneColumn, column, definition->columns)
	{
		if (column->attribute.attgenerated && expression_is_untrusted(column->tree))
			return true;
	}
	foreach_ptr(const CloneConstraint, constraint, definition->constraints)
	{
		if (expression_is_untrusted(constraint->tree))
			return true;
	}
	return false;
}
