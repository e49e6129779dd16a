/*
 * Reading the definition of a table from the system catalogs.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_sequence.h"
#include "catalog/pg_trigger.h"
#include "commands/comment.h"
#include "commands/sequence.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "rewrite/rewriteHandler.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/ddl/table/column_field.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/definition/definition.h"
#include "pg/definition/deparsed.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/primary_key.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

List *
definition_part_uses(Oid class_id, Oid object_id)
{
	List	   *uses = NIL;

	foreach_ptr(const ObjectAddress, object, object_dependencies(class_id, object_id))
	{
		if (object->classId != RelationRelationId)
			uses = list_append_unique_oid(uses, object->objectId);
	}
	list_sort(uses, list_oid_cmp);
	return uses;
}

Node *
definition_part_tree(Oid class_id, Oid object_id)
{
	Relation	catalog = table_open(class_id, AccessShareLock);
	HeapTuple	row = system_row(class_id, get_object_oid_index(class_id), object_id, NULL);
	AttrNumber	attnum = class_id == TriggerRelationId ?
		Anum_pg_trigger_tgqual : Anum_pg_constraint_conbin;
	bool		is_null = true;
	Datum		tree = row == NULL ? 0 : heap_getattr(row, attnum, catalog->rd_att, &is_null);

	table_close(catalog, AccessShareLock);
	return is_null ? NULL : stringToNode(TextDatumGetCString(tree));
}

/* ---- columns ---- */

/* Returns the keyword of SET STORAGE for a value of attstorage. */
static const char *
storage_keyword(char storage)
{
	switch (storage)
	{
		case TYPSTORAGE_PLAIN:
			return "PLAIN";
		case TYPSTORAGE_MAIN:
			return "MAIN";
		case TYPSTORAGE_EXTERNAL:
			return "EXTERNAL";
		default:
			return "EXTENDED";
	}
}

/*
 * Returns DefinedColumn.settings for a row of pg_attribute: the actions of ALTER COLUMN that set
 * its statistics target, storage and options, where those are not the defaults.
 */
static List *
read_settings(HeapTuple row)
{
	Form_pg_attribute attribute = (Form_pg_attribute) GETSTRUCT(row);
	char		storage = attribute->attstorage;
	List	   *settings = NIL;
	bool		is_null;
	Datum		target = SysCacheGetAttr(ATTNAME, row, Anum_pg_attribute_attstattarget, &is_null);

	if (!is_null && DatumGetInt16(target) >= 0)
		settings = list_make1(makeString(psprintf("SET STATISTICS %d", DatumGetInt16(target))));
	if (storage != get_typstorage(attribute->atttypid))
	{
		const char *mode = storage_keyword(storage);

		settings = lappend(settings, makeString(psprintf("SET STORAGE %s", mode)));
	}
	foreach_ptr(const DefElem, option, ddl_row_options(ATTNAME, row, Anum_pg_attribute_attoptions))
	{
		char	   *action = psprintf("SET (%s = %s)", quote_identifier(option->defname),
									  quote_literal_cstr(strVal(option->arg)));

		settings = lappend(settings, makeString(action));
	}
	return settings;
}

/* Describes a column.  Its sequences, NOT NULL constraint and field are added later. */
static DefinedColumn *
read_column(Relation rel, Form_pg_attribute attribute, List *deparse_context)
{
	Oid			relid = RelationGetRelid(rel);
	DefinedColumn *column = palloc0(sizeof *column);

	memcpy(&column->attribute, attribute, ATTRIBUTE_FIXED_PART_SIZE);
	column->name = NameStr(column->attribute.attname);
	column->attribute.attndims = column_declared_dimensions(relid, column->name);
	column->comment = GetComment(relid, RelationRelationId, column->attribute.attnum);
	column->options = GetForeignColumnOptions(relid, column->attribute.attnum);
	column->settings = read_settings(SearchSysCacheCopyAttName(relid, column->name));
	if (column->attribute.atthasdef)
	{
		column->tree = build_column_default(rel, column->attribute.attnum);
		column->expression = deparse_expression(column->tree, deparse_context, false, false);
	}
	return column;
}

DefinedColumn *
definition_column(const Definition *definition, const char *name)
{
	foreach_ptr(DefinedColumn, column, definition->columns)
	{
		if (strcmp(column->name, name) == 0)
			return column;
	}
	return NULL;
}

const DefinedColumn *
definition_column_of_field(const Definition *definition, int32 id)
{
	foreach_ptr(const DefinedColumn, column, definition->columns)
	{
		if (column->field != NULL && column->field->id == id)
			return column;
	}
	return NULL;
}

static DefinedColumn *
column_at(const Definition *definition, AttrNumber attnum)
{
	return definition_column(definition, get_attname(definition->relid, attnum, false));
}


/* ---- sequences ---- */

/*
 * Reads the sequence's tuple directly, because no SQL function shows the position of a sequence
 * that has been restarted but not used.
 */
DefinedSequence *
definition_read_sequence(Oid oid)
{
	SysScanDesc scan = system_scan_all(oid, NULL);
	Form_pg_sequence form = (Form_pg_sequence) GETSTRUCT(system_cached_row(SEQRELID, oid));
	DefinedSequence *sequence = palloc0(sizeof *sequence);
	HeapTuple	row;

	sequence->oid = oid;
	sequence->name = get_rel_name(oid);
	sequence->constant = deparsed_regclass(get_namespace_name(get_rel_namespace(oid)),
										   sequence->name);
	sequence->parameters =
		psprintf("AS %s INCREMENT %lld MINVALUE %lld MAXVALUE %lld START %lld CACHE %lld %s",
				 format_type_be(form->seqtypid), (long long) form->seqincrement,
				 (long long) form->seqmin, (long long) form->seqmax, (long long) form->seqstart,
				 (long long) form->seqcache, form->seqcycle ? "CYCLE" : "NO CYCLE");
	sequence->comment = GetComment(oid, RelationRelationId, 0);
	sequence->is_unlogged = get_rel_persistence(oid) == RELPERSISTENCE_UNLOGGED;
	while ((row = system_next(scan)) != NULL)
	{
		sequence->last_value = ((Form_pg_sequence_data) GETSTRUCT(row))->last_value;
		sequence->is_called = ((Form_pg_sequence_data) GETSTRUCT(row))->is_called;
	}
	return sequence;
}

/* Adds each sequence of the table to the column that owns it.  An identity sequence comes first. */
static void
read_sequences(Definition *definition)
{
	List	   *oids = getOwnedSequences(definition->relid);

	list_sort(oids, list_oid_cmp);
	foreach_oid(oid, oids)
	{
		DefinedSequence *sequence = definition_read_sequence(oid);
		DefinedColumn *column;
		Oid			table = InvalidOid;
		int32		attnum = InvalidAttrNumber;

		sequence->is_identity = sequenceIsOwned(oid, DEPENDENCY_INTERNAL, &table, &attnum);
		if (!sequence->is_identity)
			(void) sequenceIsOwned(oid, DEPENDENCY_AUTO, &table, &attnum);

		/* OWNED BY can name a system column, and can change concurrently. */
		if (table != definition->relid || attnum <= 0)
			continue;
		column = column_at(definition, attnum);
		column->sequences = sequence->is_identity ? lcons(sequence, column->sequences) :
			lappend(column->sequences, sequence);
	}
}

/* ---- constraints and triggers ---- */

/*
 * Returns the text of a constraint.  Raises 40001 if the transaction's snapshot does not see it,
 * because pg_get_constraintdef() uses that snapshot, and could return null.
 */
static const char *
deparse_constraint(const DefinedConstraint *constraint)
{
	if (IsolationUsesXactSnapshot() &&
		system_row(ConstraintRelationId, ConstraintOidIndexId, constraint->oid,
				   GetTransactionSnapshot()) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("constraint \"%s\" was added concurrently", constraint->name));
	return TextDatumGetCString(DirectFunctionCall1(pg_get_constraintdef,
												   ObjectIdGetDatum(constraint->oid)));
}

/*
 * Adds the CHECK constraints, and the NOT NULL constraints that are NOT VALID, to the table.  A
 * valid NOT NULL constraint goes to its column instead.
 */
static void
read_constraints(Definition *definition)
{
	SysScanDesc scan = system_scan(ConstraintRelationId, ConstraintRelidTypidNameIndexId,
								   Anum_pg_constraint_conrelid, definition->relid, NULL);
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(row);
		DefinedConstraint constraint = {form->oid, pstrdup(NameStr(form->conname))};
		AttrNumber	not_null = compat_not_null_column(row);

		constraint.comment = GetComment(form->oid, ConstraintRelationId, 0);
		if (not_null != InvalidAttrNumber && form->convalidated)
		{
			constraint.text = form->connoinherit ? "NOT NULL NO INHERIT" : "NOT NULL";
			column_at(definition, not_null)->not_null = constraint;
			continue;
		}
		if (not_null != InvalidAttrNumber)
			column_at(definition, not_null)->attribute.attnotnull = false;
		else if (form->contype != CONSTRAINT_CHECK)
			continue;
		constraint.text = deparse_constraint(&constraint);
		constraint.uses = definition_part_uses(ConstraintRelationId, form->oid);
		constraint.tree = definition_part_tree(ConstraintRelationId, form->oid);
		if (deparsed_find(constraint.text, ".*") != NULL)
			constraint.text = deparsed_check(constraint.text, constraint.tree, definition->relid);
		definition->constraints = lappend_copy(definition->constraints, constraint);
	}
}

/* Returns the action of ALTER TABLE that gives a trigger a value of tgenabled. */
static const char *
trigger_state(char enabled)
{
	switch (enabled)
	{
		case TRIGGER_DISABLED:
			return "DISABLE";
		case TRIGGER_FIRES_ALWAYS:
			return "ENABLE ALWAYS";
		case TRIGGER_FIRES_ON_REPLICA:
			return "ENABLE REPLICA";
		default:
			return "ENABLE";
	}
}

/*
 * Adds the table's triggers, except internal ones.  The text of each is split around the table's
 * name, so that a copy can insert its own.
 */
static void
read_triggers(Definition *definition)
{
	SysScanDesc scan = system_scan(TriggerRelationId, TriggerRelidNameIndexId,
								   Anum_pg_trigger_tgrelid, definition->relid, NULL);
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_trigger form = (Form_pg_trigger) GETSTRUCT(row);
		DefinedTrigger trigger = {form->oid, pstrdup(NameStr(form->tgname))};
		const char *sql;
		const char *table;

		if (form->tgisinternal)
			continue;
		sql = TextDatumGetCString(DirectFunctionCall1(pg_get_triggerdef,
													  ObjectIdGetDatum(form->oid)));
		table = deparsed_find(sql, " ON ") + strlen(" ON ");
		trigger.head = pnstrdup(sql, table - sql);
		trigger.tail = deparsed_find(table, " ");
		trigger.state = trigger_state(form->tgenabled);
		trigger.uses = definition_part_uses(TriggerRelationId, form->oid);
		trigger.tree = definition_part_tree(TriggerRelationId, form->oid);
		trigger.comment = GetComment(form->oid, TriggerRelationId, 0);
		trigger.is_inherited = OidIsValid(form->tgparentid);
		definition->triggers = lappend_copy(definition->triggers, trigger);
	}
}

/* ---- tables ---- */

Definition *
definition_read(Oid relid)
{
	Definition *definition = palloc0(sizeof *definition);
	Relation	rel = table_open(relid, NoLock);
	SavedIdentity caller = definition_begin(GetUserId());
	List	   *context = deparse_context_for(RelationGetRelationName(rel), relid);

	/* The text must be the same in every session, for definition_digest(). */
	setting_override("TimeZone", "UTC");
	definition->relid = relid;
	definition->owner = rel->rd_rel->relowner;
	definition->name = get_rel_name(relid);
	definition->comment = GetComment(relid, RelationRelationId, 0);
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);

		if (!column->attisdropped)
			definition->columns = lappend(definition->columns, read_column(rel, column, context));
	}
	read_sequences(definition);
	read_constraints(definition);
	read_triggers(definition);
	identity_restore(&caller);
	table_close(rel, NoLock);
	return definition;
}

List *
definition_key_options(List *names, bool is_enforced)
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
definition_read_lake(const LakeRelation *relation)
{
	Definition *definition = definition_read(relation->relid);
	SavedIdentity caller = definition_begin(GetUserId());
	const char *key = relation->options->primary_key;
	List	   *key_names = NIL;

	binding_require_all(relation);
	definition->relation = relation;
	foreach_ptr(DefinedColumn, column, definition->columns)
	{
		Assert(column->attribute.attnum <= relation->column_count);
		column->field = relation->columns[column->attribute.attnum - 1].field;
	}
	foreach_int(attnum, key == NULL ? NIL : primary_key_parse(relation->relid, key))
		key_names = lappend(key_names, get_attname(relation->relid, attnum, false));
	definition->key_options = definition_key_options(key_names, relation->options->enforces_key);
	identity_restore(&caller);
	return definition;
}

List *
definition_dependencies(const Definition *definition)
{
	List	   *own = list_make1_oid(definition->relid);
	List	   *objects = NIL;
	List	   *others = NIL;

	Assert(OidIsValid(definition->relid));
	foreach_ptr(const DefinedColumn, column, definition->columns)
	{
		Oid			type = column->attribute.atttypid;
		Oid			collation = column->attribute.attcollation;
		Oid			expression = GetAttrDefaultOid(definition->relid, column->attribute.attnum);

		objects = lappend_copy(objects, (ObjectAddress) {TypeRelationId, type});
		if (OidIsValid(collation))
			objects = lappend_copy(objects, (ObjectAddress) {CollationRelationId, collation});
		if (column->expression != NULL)
			objects = list_concat(objects, object_dependencies(AttrDefaultRelationId, expression));
		foreach_ptr(const DefinedSequence, sequence, column->sequences)
			own = lappend_oid(own, sequence->oid);
	}
	foreach_ptr(const DefinedConstraint, check, definition->constraints)
		objects = list_concat(objects, object_dependencies(ConstraintRelationId, check->oid));
	foreach_ptr(const DefinedTrigger, trigger, definition->triggers)
		objects = list_concat(objects, object_dependencies(TriggerRelationId, trigger->oid));
	foreach_ptr(ObjectAddress, object, objects)
	{
		if (object->classId != RelationRelationId || !list_member_oid(own, object->objectId))
			others = lappend(others, object);
	}
	return others;
}
