/*
 * Saving the definition of a table, and creating the table again from it.
 *
 * A saved definition has names and SQL text.  Unlike OIDs and parse trees, those survive
 * pg_upgrade, and still work after a type or function has been dropped and created again.
 *
 * It is an array of text, with the format's version and then the fields, in the order in which the
 * transfer functions visit them.  The same functions save and load, so that the two directions
 * cannot disagree.  Arrays are stored, so any change needs a new version.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/pg_enum.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_type.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"
#include "utils/syscache.h"

#include "base/text.h"
#include "pg/datum/typemap.h"
#include "pg/definition/deparsed.h"
#include "pg/definition/saved.h"
#include "pg/definition/write.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/grants.h"
#include "pg/util/lake_objects.h"
#include "pg/util/object_owner.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

#define FORMAT_VERSION	"2"

/* The version that lacks the labels of enums, and operator_path */
#define UNLABELED_VERSION "1"

#define RECOVERY_HINT \
	"To get the rows back, call lake.clone_schema() with as_of, or register and map the " \
	"metadata_location that lake.dropped_tables shows."

/* A value of an enum that a column uses.  Its OID survives a rename, and pg_upgrade. */
typedef struct SavedLabel
{
	Oid			type;
	Oid			value;
	const char *label;
} SavedLabel;

typedef struct SavedDefinition
{
	Definition	table;
	List	   *objects;		/* see used_objects() */
	const char *calls;			/* see list_calls(); NULL from 0.8.0 */
	const char *grants;			/* for a notice, or NULL */
	List	   *omissions;		/* Strings: see report_omissions() */
	List	   *labels;			/* SavedLabels */
	bool		has_triggers;	/* has definition_load() left out any? */
} SavedDefinition;

typedef struct Transfer
{
	ArrayBuildState *output;	/* NULL while loading */
	ArrayIterator input;		/* NULL while saving */
} Transfer;

/* ---- the array ---- */

/*
 * Transfers one element, which may be NULL.  While saving, appends the value and returns it.  While
 * loading, ignores the value and returns the next element.
 */
static const char *
transfer_text(Transfer *transfer, const char *value)
{
	Datum		element = value == NULL ? 0 : CStringGetTextDatum(value);
	bool		is_null = value == NULL;

	if (transfer->output != NULL)
		(void) accumArrayResult(transfer->output, element, is_null, TEXTOID, CurrentMemoryContext);
	else if (!array_iterate(transfer->input, &element, &is_null))
		elog(ERROR, "saved table definition is truncated");
	return is_null ? NULL : TextDatumGetCString(element);
}

/* Like transfer_text(), for an integer or a boolean. */
static int64
transfer_integer(Transfer *transfer, int64 value)
{
	return pg_strtoint64(transfer_text(transfer, psprintf(INT64_FORMAT, value)));
}

/*
 * Transfers the length of a list, and then each item with transfer_item.  While loading, the list
 * must be empty, and each item begins as "size" zero bytes.
 */
static List *
transfer_list(Transfer *transfer, List *list, Size size, void (*transfer_item) (Transfer *, void *))
{
	int			length = transfer_integer(transfer, list_length(list));

	for (int i = 0; i < length; i++)
	{
		if (transfer->input != NULL)
			list = lappend(list, palloc0(size));
		transfer_item(transfer, list_nth(list, i));
	}
	return list;
}

/* Transfers a String.  This and the following functions update the item in place. */
static void
transfer_setting(Transfer *transfer, void *item)
{
	String	   *setting = item;

	*setting = *makeString(pstrdup(transfer_text(transfer, setting->sval)));
}

static void
transfer_option(Transfer *transfer, void *item)
{
	DefElem    *option = item;
	const char *name = transfer_text(transfer, option->defname);
	const char *value = transfer_text(transfer, option->arg == NULL ? NULL : strVal(option->arg));

	*option = *makeDefElem(pstrdup(name), (Node *) makeString(pstrdup(value)), -1);
}

static void
transfer_sequence(Transfer *transfer, void *item)
{
	DefinedSequence *sequence = item;

	sequence->name = transfer_text(transfer, sequence->name);
	sequence->constant = transfer_text(transfer, sequence->constant);
	sequence->parameters = transfer_text(transfer, sequence->parameters);
	sequence->comment = transfer_text(transfer, sequence->comment);
	sequence->is_identity = transfer_integer(transfer, sequence->is_identity);
	sequence->is_unlogged = transfer_integer(transfer, sequence->is_unlogged);
	sequence->last_value = transfer_integer(transfer, sequence->last_value);
	sequence->is_called = transfer_integer(transfer, sequence->is_called);
}

static void
transfer_constraint(Transfer *transfer, void *item)
{
	DefinedConstraint *constraint = item;

	constraint->name = transfer_text(transfer, constraint->name);
	constraint->text = transfer_text(transfer, constraint->text);
	constraint->comment = transfer_text(transfer, constraint->comment);
}

/* Transfers the type and collation of a column by name, and looks up their OIDs while loading. */
static void
transfer_type(Transfer *transfer, Form_pg_attribute attribute)
{
	const char *type = NULL;
	const char *collation = NULL;

	if (transfer->output != NULL)
	{
		type = format_type_with_typemod(attribute->atttypid, attribute->atttypmod);
		if (attribute->attcollation != get_typcollation(attribute->atttypid))
			collation = generate_collation_name(attribute->attcollation);
	}
	type = transfer_text(transfer, type);
	collation = transfer_text(transfer, collation);
	if (transfer->output != NULL)
		return;

	/* The last argument is a bool in 15 and a pointer in later versions. */
	parseTypeString(type, &attribute->atttypid, &attribute->atttypmod, 0);
	attribute->attcollation = collation == NULL ? get_typcollation(attribute->atttypid) :
		DatumGetObjectId(DirectFunctionCall1(regcollationin, CStringGetDatum(collation)));
}

static void
transfer_column(Transfer *transfer, void *item)
{
	DefinedColumn *column = item;
	Form_pg_attribute attribute = &column->attribute;

	column->name = transfer_text(transfer, column->name);
	transfer_type(transfer, attribute);
	attribute->attndims = transfer_integer(transfer, attribute->attndims);
	attribute->attnotnull = transfer_integer(transfer, attribute->attnotnull);
	attribute->attidentity = transfer_integer(transfer, attribute->attidentity);
	attribute->attgenerated = transfer_integer(transfer, attribute->attgenerated);
	transfer_constraint(transfer, &column->not_null);
	column->expression = transfer_text(transfer, column->expression);
	column->comment = transfer_text(transfer, column->comment);
	column->sequences = transfer_list(transfer, column->sequences, sizeof(DefinedSequence),
									  transfer_sequence);
	column->settings = transfer_list(transfer, column->settings, sizeof(String), transfer_setting);
	column->options = transfer_list(transfer, column->options, sizeof(DefElem), transfer_option);
}

static void
transfer_trigger(Transfer *transfer, void *item)
{
	DefinedTrigger *trigger = item;

	trigger->name = transfer_text(transfer, trigger->name);
	trigger->head = transfer_text(transfer, trigger->head);
	trigger->tail = transfer_text(transfer, trigger->tail);
	trigger->state = transfer_text(transfer, trigger->state);
	trigger->comment = transfer_text(transfer, trigger->comment);
	trigger->is_inherited = transfer_integer(transfer, trigger->is_inherited);
}

static void
transfer_object(Transfer *transfer, void *item)
{
	ObjectAddress *object = item;

	object->classId = transfer_integer(transfer, object->classId);
	object->objectId = transfer_integer(transfer, object->objectId);
}

static void
transfer_label(Transfer *transfer, void *item)
{
	SavedLabel *label = item;

	label->type = transfer_integer(transfer, label->type);
	label->value = transfer_integer(transfer, label->value);
	label->label = transfer_text(transfer, label->label);
}

static bool
is_known_version(const char *version)
{
	return strcmp(version, FORMAT_VERSION) == 0 || strcmp(version, UNLABELED_VERSION) == 0;
}

/* Transfers all that follows the format's version. */
static void
transfer_definition(Transfer *transfer, SavedDefinition *saved, const char *version)
{
	Definition *table = &saved->table;

	/* The saved names of types can belong to any role by now. */
	Assert(identity_forbids_user_code());
	table->name = transfer_text(transfer, table->name);
	table->comment = transfer_text(transfer, table->comment);
	table->columns = transfer_list(transfer, table->columns, sizeof(DefinedColumn),
								   transfer_column);
	table->constraints = transfer_list(transfer, table->constraints, sizeof(DefinedConstraint),
									   transfer_constraint);
	table->triggers = transfer_list(transfer, table->triggers, sizeof(DefinedTrigger),
									transfer_trigger);
	saved->objects = transfer_list(transfer, saved->objects, sizeof(ObjectAddress),
								   transfer_object);
	saved->calls = transfer_text(transfer, saved->calls);
	saved->grants = transfer_text(transfer, saved->grants);
	saved->omissions = transfer_list(transfer, saved->omissions, sizeof(String), transfer_setting);
	if (strcmp(version, UNLABELED_VERSION) == 0)
		return;
	saved->labels = transfer_list(transfer, saved->labels, sizeof(SavedLabel), transfer_label);
	table->operator_path = transfer_text(transfer, table->operator_path);
}

/* ---- the arrays of version 0.8.0 ---- */

/*
 * Such an array is a series of SQL commands, called steps, each of which has these elements.  The
 * first step creates the table.
 */
enum
{
	STEP_HEAD,					/* if empty, the next two are a used object */
	STEP_COLUMN,				/* if set, the target is its sequence */
	STEP_TAIL,
	STEP_GRANTEE,				/* an OID, if the command is a GRANT */
	STEP_SUFFIX,
	STEP_FIELDS
};

/*
 * Runs one step on the table, or on the sequence of one of its columns.  A GRANT is not run, but
 * added to saved->grants for a notice.
 */
static void
run_step(char **step, const Definition *table, SavedDefinition *saved)
{
	const DefinedColumn *column = definition_column(table, step[STEP_COLUMN]);
	Oid			target = column == NULL ? table->relid :
		((const DefinedSequence *) linitial(column->sequences))->oid;
	const char *sql = psprintf("%s %s%s", step[STEP_HEAD], ddl_quoted_name(target),
							   step[STEP_TAIL]);
	Oid			grantee = atooid(step[STEP_GRANTEE]);
	const char *role = grantee == ACL_ID_PUBLIC ? "public" : GetUserNameFromId(grantee, true);

	if (step[STEP_GRANTEE][0] == '\0')
		ddl_run(psprintf("%s%s", sql, step[STEP_SUFFIX]));
	else if (role != NULL && grantee != table->owner)
	{
		const char *earlier = saved->grants == NULL ? "" : psprintf("%s; ", saved->grants);

		saved->grants = psprintf("%s%s%s%s", earlier, sql + strlen("GRANT "),
								 quote_identifier(role), step[STEP_SUFFIX]);
	}
}

/*
 * Creates a table from an array of version 0.8.0, and returns its OID.  Sets the objects and the
 * grants of "saved".
 */
static Oid
run_steps(Datum array, Oid schema, const char *name, Oid server, SavedDefinition *saved)
{
	const Definition *table;
	Datum	   *elements;
	int			count;

	deconstruct_array(DatumGetArrayTypeP(array), TEXTOID, -1, false, TYPALIGN_INT, &elements, NULL,
					  &count);
	table = definition_read(definition_create_bare(schema, name,
												   TextDatumGetCString(elements[STEP_TAIL]),
												   server));
	for (int i = STEP_FIELDS; i + STEP_FIELDS <= count; i += STEP_FIELDS)
	{
		char	   *step[STEP_FIELDS];
		ObjectAddress object;

		for (int j = 0; j < STEP_FIELDS; j++)
			step[j] = TextDatumGetCString(elements[i + j]);
		ObjectAddressSet(object, atooid(step[STEP_COLUMN]), atooid(step[STEP_TAIL]));
		if (step[STEP_HEAD][0] == '\0')
			saved->objects = lappend_copy(saved->objects, object);
		else
			run_step(step, table, saved);
	}
	return table->relid;
}

/* ---- saving and restoring ---- */

/*
 * Returns the ObjectAddresses of what a definition names, and of the objects that those are part
 * of.  The latter show the true author: the constructor of any role's range type belongs to a
 * superuser.
 */
static List *
used_objects(const Definition *definition)
{
	List	   *objects = NIL;

	foreach_ptr(ObjectAddress, object, definition_dependencies(definition))
		objects = list_concat(lappend(objects, object),
							  object_containers(object->classId, object->objectId));
	return objects;
}

/*
 * Returns all expressions of a definition.  Inherited triggers are left out, because a restored
 * table does not have them.
 */
static List *
list_trees(const Definition *definition)
{
	List	   *trees = NIL;

	foreach_ptr(const DefinedColumn, column, definition->columns)
		trees = lappend(trees, column->tree);
	foreach_ptr(const DefinedConstraint, constraint, definition->constraints)
		trees = lappend(trees, constraint->tree);
	foreach_ptr(const DefinedTrigger, trigger, definition->triggers)
		trees = lappend(trees, trigger->is_inherited ? NULL : trigger->tree);
	return trees;
}

static char *
list_calls(const Definition *definition)
{
	return deparsed_calls((Node *) list_trees(definition));
}

/* Returns the OIDs of the enums within the columns of a definition. */
static List *
used_enums(const Definition *definition)
{
	List	   *enums = NIL;

	foreach_ptr(const DefinedColumn, column, definition->columns)
	{
		foreach_oid(type, typemap_contained_types(column->attribute.atttypid))
		{
			if (type_is_enum(type))
				enums = list_append_unique_oid(enums, type);
		}
	}
	return enums;
}

static List *
list_labels(const Definition *definition)
{
	List	   *labels = NIL;

	foreach_oid(type, used_enums(definition))
	{
		SysScanDesc scan = system_scan(EnumRelationId, EnumTypIdLabelIndexId,
									   Anum_pg_enum_enumtypid, type, NULL);
		HeapTuple	row;

		while ((row = system_next(scan)) != NULL)
		{
			Form_pg_enum value = (Form_pg_enum) GETSTRUCT(row);
			SavedLabel	label = {type, value->oid, pstrdup(NameStr(value->enumlabel))};

			labels = lappend_copy(labels, label);
		}
	}
	return labels;
}

/*
 * Raises 55000 if a label has been renamed while no table used its enum.  Files store labels, so
 * their rows would be unreadable, or would mean something else.
 */
static void
check_labels(const SavedDefinition *saved, const char *name)
{
	List	   *enums = used_enums(&saved->table);

	foreach_ptr(const SavedLabel, old, saved->labels)
	{
		HeapTuple	row = SearchSysCacheCopy1(ENUMOID, ObjectIdGetDatum(old->value));
		Form_pg_enum value = row == NULL ? NULL : (Form_pg_enum) GETSTRUCT(row);

		if (value == NULL || value->enumtypid != old->type || !list_member_oid(enums, old->type) ||
			namestrcmp(&value->enumlabel, old->label) == 0)
			continue;
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot restore table \"%s\" because a value of type %s has been renamed",
					   name, format_type_be(old->type)),
				errdetail("Its files store the label \"%s\", which is now \"%s\".", old->label,
						  NameStr(value->enumlabel)),
				errhint("Give the value its former label with ALTER TYPE ... RENAME VALUE."));
	}
}

/*
 * Returns a search_path with the schemas of a definition's operators, if its text cannot name one
 * of them, or else NULL.  check_calls() verifies that the text then has its former meaning.
 */
static const char *
find_operator_path(const SavedDefinition *saved)
{
	const char *path = "pg_catalog";
	List	   *schemas = NIL;

	if (!deparsed_loses_operator((Node *) list_trees(&saved->table)))
		return NULL;
	foreach_ptr(const ObjectAddress, object, saved->objects)
	{
		if (object->classId == OperatorRelationId &&
			strings_equal(get_opname(object->objectId), "="))
			schemas = list_append_unique_oid(schemas, get_object_namespace(object));
	}
	foreach_oid(schema, schemas)
		path = psprintf("%s, %s", path, quote_identifier(get_namespace_name(schema)));
	return psprintf("%s, pg_temp", path);
}

Datum
definition_save(Oid relid, List **objects)
{
	SavedIdentity caller = definition_begin(GetUserId());
	Transfer	transfer = {.output = initArrayResult(TEXTOID, CurrentMemoryContext, false)};
	SavedDefinition saved = {*definition_read(relid)};

	*objects = saved.objects = used_objects(&saved.table);
	saved.table.operator_path = find_operator_path(&saved);
	saved.calls = list_calls(&saved.table);
	saved.grants = relation_describe_grants(relid);
	saved.labels = list_labels(&saved.table);
	(void) transfer_text(&transfer, FORMAT_VERSION);
	transfer_definition(&transfer, &saved, FORMAT_VERSION);
	identity_restore(&caller);
	return makeArrayResult(transfer.output, CurrentMemoryContext);
}

/*
 * Raises 42501 if a restored table uses an object that its original did not, unless that object
 * belongs to the table's owner or a superuser.  Otherwise, any role could have its code run by
 * others, by taking the name of a dropped function or domain.
 */
static void
check_objects(const Definition *table, const SavedDefinition *saved)
{
	Oid			relid = table->relid;
	ObjectAddresses *originals = new_object_addresses();

	foreach_ptr(const ObjectAddress, object, saved->objects)
		add_exact_object_address(object, originals);
	foreach_ptr(const ObjectAddress, object, used_objects(table))
	{
		Oid			owner;

		if (object_address_present(object, originals))
			continue;
		owner = object_owner(*object);
		if (owner != relation_owner(relid) && !superuser_arg(owner))
			ereport(ERROR,
					errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("table \"%s\" would depend on an object of role \"%s\"",
						   get_rel_name(relid), GetUserNameFromId(owner, false)),
					errdetail("The %s has been replaced.", getObjectDescription(object, false)),
					errhint("Check that object, and give it to the table's owner."));
	}
}

/*
 * Returns the signature of a saved operator that still exists but is not in calls, or NULL.  This
 * is for version 0.8.0, which saved only the set of operators and no list of calls.
 */
static const char *
find_lost_operator(const SavedDefinition *saved, const char *calls)
{
	foreach_ptr(const ObjectAddress, object, saved->objects)
	{
		if (object->classId == OperatorRelationId && get_opname(object->objectId) != NULL &&
			strstr(calls, format_operator_qualified(object->objectId)) == NULL)
			return format_operator_qualified(object->objectId);
	}
	return NULL;
}

/* Raises 0A000 unless a restored table calls the same functions and operators as its original. */
static void
check_calls(const Definition *table, const SavedDefinition *saved)
{
	const char *calls = list_calls(table);
	const char *former = saved->calls != NULL ? saved->calls : find_lost_operator(saved, calls);

	/* Without its triggers, whose calls come last, it needs only a prefix. */
	if (table->triggers == NIL && saved->has_triggers && strncmp(former, calls, strlen(calls)) == 0)
		return;
	if (former != NULL && strcmp(former, calls) != 0)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("table \"%s\" would use other functions or operators than before",
					   table->name),
				errdetail("Its expressions called [%s], and would call [%s].", former, calls),
				errhint(RECOVERY_HINT));
}

/*
 * Replaces the hint of an error about a function or operator.  The parser's hint is to add casts,
 * but nobody can edit saved text.  This is an error context callback.
 */
static void
replace_parser_hint(void *arg)
{
	if (geterrcode() == ERRCODE_UNDEFINED_FUNCTION || geterrcode() == ERRCODE_AMBIGUOUS_FUNCTION)
		errhint("If it was dropped, create it again.  " RECOVERY_HINT);
}

/* Warns of each part that was not saved, because version 1 has no operator_path. */
static void
report_omissions(const SavedDefinition *saved, const char *name)
{
	foreach_ptr(String, text, saved->omissions)
		ereport(WARNING,
				errmsg("table \"%s\" is restored without a part of its definition", name),
				errdetail("This text cannot name the schema of its operator: %s", strVal(text)),
				errhint("Add that part again, with the operator's schema in search_path."));
}

/*
 * Creates a table from its saved definition.  The former grants are only reported, and not
 * repeated, because one may have been revoked since, as by DROP OWNED, which cannot see the saved
 * definition.
 */
Oid
definition_restore(Datum array, Oid schema, const char *name, Oid server, Oid owner)
{
	SavedIdentity caller = definition_begin(owner);
	Transfer	transfer = {.input = array_create_iterator(DatumGetArrayTypeP(array), 0, NULL)};
	SavedDefinition saved = {.table.owner = owner};
	const char *version = transfer_text(&transfer, NULL);
	ErrorContextCallback context = {error_context_stack, replace_parser_hint};
	Oid			relid;

	error_context_stack = &context;
	if (is_known_version(version))
	{
		transfer_definition(&transfer, &saved, version);
		check_labels(&saved, name);
		relid = definition_create(&saved.table, schema, name, server);
	}
	else if (strcmp(version, "CREATE FOREIGN TABLE") == 0)
		relid = run_steps(array, schema, name, server, &saved);
	else
		elog(ERROR, "saved table definition has unknown version \"%s\"", version);
	error_context_stack = context.previous;
	check_objects(definition_read(relid), &saved);
	check_calls(definition_read(relid), &saved);
	relation_revoke_all(relid);
	identity_restore(&caller);
	report_omissions(&saved, name);
	if (saved.grants != NULL)
		ereport(NOTICE,
				errmsg("only the owner has privileges on table \"%s\" now", name),
				errdetail("The former grants were %s.", saved.grants));
	return relid;
}

Definition *
definition_load(Datum array, Oid owner)
{
	SavedIdentity caller = definition_begin(owner);
	Transfer	transfer = {.input = array_create_iterator(DatumGetArrayTypeP(array), 0, NULL)};
	SavedDefinition *saved = palloc0(sizeof *saved);
	const char *version = transfer_text(&transfer, NULL);

	if (!is_known_version(version))
		elog(ERROR, "saved table definition has unknown version \"%s\"", version);
	transfer_definition(&transfer, saved, version);
	identity_restore(&caller);
	saved->has_triggers = saved->table.triggers != NIL;
	saved->table.triggers = NIL;
	saved->table.owner = owner;
	return &saved->table;
}

void
definition_verify(const Definition *loaded, Oid relid)
{
	const SavedDefinition *saved = (const SavedDefinition *) loaded;
	SavedIdentity caller = definition_begin(loaded->owner);
	Definition *table = definition_read(relid);
	List	   *columns = NIL;

	/* Only a result of definition_load() is part of a SavedDefinition. */
	Assert(!OidIsValid(loaded->relid));

	/* The calls were listed in the former order of the columns. */
	foreach_ptr(const DefinedColumn, column, loaded->columns)
	{
		if (definition_column(table, column->name) != NULL)
			columns = lappend(columns, definition_column(table, column->name));
	}
	table->columns = list_concat_unique_ptr(columns, table->columns);
	table->triggers = NIL;
	check_objects(table, saved);
	check_calls(table, saved);
	check_labels(saved, table->name);
	identity_restore(&caller);
	report_omissions(saved, table->name);
}
