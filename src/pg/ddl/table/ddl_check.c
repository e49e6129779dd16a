/*
 * The rules for changing the definition of a lake foreign table.
 *
 * They apply after ddl_evolve.c has changed the lake table, if it does, and
 * reject a definition that does not fit the lake table.  Only what the command
 * changed is checked, which allows a broken definition to be repaired one step
 * at a time.  Attributes of composite types follow the same rules as columns.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/catalog/registry.h"
#include "pg/datum/domain_check.h"
#include "pg/datum/to_datum.h"
#include "pg/datum/typemap.h"
#include "pg/ddl/table/ddl_check.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_log.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/layout_check.h"
#include "pg/relation/trusted_constraint.h"
#include "pg/transaction/lock.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/internal_query.h"
#include "pg/util/lake_objects.h"
#include "types/type.h"

/* A column or an attribute that is being checked. */
typedef struct ColumnChange
{
	const TableChange *table;
	const TableChange *parent;	/* the table, or a composite type within it */
	const ColumnDefinition *before;
	const ColumnDefinition *after;
	const char *path;			/* "column.attribute", for messages */
} ColumnChange;

static bool check_column(const TableChange *table, const TableChange *parent,
						 int index, const char *parent_path);

/* Does the new definition select a branch of a table in a catalog? */
static bool
is_writable(const TableChange *table)
{
	return registry_is_writable(&table->after.parsed) &&
		!table->after.scope.in_history;
}

/* Reports a change that would require schema evolution. */
static void
report_unsupported(const ColumnChange *column, const char *action,
				   const char *detail, bool works_locally)
{
	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("cannot %s column \"%s\" of foreign table \"%s\"",
				   action, column->path, column->table->name),
			errdetail("%s, and this command changes only the foreign table.", detail),
			column->table->after.parsed.shares_schema || !is_writable(column->table) ? 0 :
			works_locally ?
			errhint("Set the option schema_changes to 'lake' to change the lake table too, or to 'local' to confirm.") :
			errhint("Set the option schema_changes to 'lake' to change the lake table too."));
}

/* Returns another column that is bound to the field after the command. */
static const ColumnDefinition *
find_other_column(const ColumnChange *column, const LakeField *field)
{
	for (int i = 0; i < column->parent->column_count; i++)
	{
		const ColumnDefinition *other = &column->parent->after.columns[i];

		if (other != column->after && other->field != NULL &&
			other->field->id == field->id)
			return other;
	}
	return NULL;
}

/* Checks that a column can be dropped while its lake field remains. */
static void
check_dropped(const ColumnChange *column)
{
	const TableChange *table = column->table;
	const LakeField *field = column->before->field;
	const ColumnDefinition *other;

	if (field == NULL || field->id > LAKE_MAX_USER_FIELD_ID ||
		strcmp(table->before.scope.table->location,
			   table->after.scope.table->location) != 0 ||
		lake_schema_find_id(table->after.scope.declared, field->id) == NULL)
		return;
	other = find_other_column(column, field);

	/* This makes INSERT impossible, so the default mode does not allow it. */
	if (other == NULL && field->required && field->write_default == NULL &&
		is_writable(table) &&
		ddl_get_option(table->after.options, "schema_changes") == NULL)
		report_unsupported(column, "drop", "The lake column is required", true);

	/*
	 * Allow dropping a duplicate, unless this command added the other column.
	 */
	if (other != NULL &&
		column->parent->before.columns[other - column->parent->after.columns].is_stored)
		return;
	ereport(NOTICE,
			errmsg("column \"%s\" of foreign table \"%s\" remains in the lake table",
				   column->path, table->name),
			errdetail("Its values are not deleted, and adding the column again will show them."));
}

/* Rejects a column without a field, unless it had none before the command. */
static void
check_unbound(const ColumnChange *column)
{
	const TableChange *table = column->table;
	const ColumnDefinition *before = column->before;
	const ColumnDefinition *after = column->after;
	ColumnScope scope = table->after.scope;

	if (before->is_stored && before->field == NULL &&
		equal(before->options, after->options))
		return;
	if (column->parent == table &&
		(before->is_stored || table->before.options == NIL || after->key.field_id >= 0))
	{
		/* Raise the error that a query would get. */
		if (after->key.field_id != before->key.field_id)
			scope.ids = FIELD_IDS_VALID;
		(void) binding_find_field(&scope, &after->key, false);
	}
	report_unsupported(column, "add", "The lake table has no such column", false);
}

/* Rejects newly binding a column to a field that another column uses. */
static void
check_duplicate(const ColumnChange *column)
{
	const ColumnDefinition *before = column->before;
	const ColumnDefinition *after = column->after;
	const ColumnDefinition *other;

	if (before->field != NULL &&
		strcmp(before->field->name, after->field->name) == 0)
		return;
	other = find_other_column(column, after->field);
	if (other != NULL)
		binding_report_duplicate(column->table->name, other->key.attribute,
								 after->key.attribute, after->field);
}

/* Does the column's type hold every value of a lake type that it can read? */
static bool
holds_all_values(const LakeType *lake_type, Oid type, int32 typmod)
{
	int32		default_typmod;

	if (lake_type->kind == LAKE_LIST && OidIsValid(typemap_element_oid(type)) &&
		!lake_type_is_nested(lake_type->fields[0].type))
		return holds_all_values(lake_type->fields[0].type, typemap_element_oid(type), typmod);
	if (lake_type->kind == LAKE_DECIMAL &&
		typemap_scalar(lake_type, &default_typmod) == type && typmod == default_typmod)
		return true;
	return typmod < 0 && !typemap_uses_text_form(lake_type, type) &&
		(type == INT4OID ? lake_type->kind == LAKE_INT :
		 type == INT8OID || type == FLOAT8OID || type == NUMERICOID ||
		 type == TEXTOID || type == VARCHAROID || type == JSONBOID);
}

/* Does the command only raise the length limit of a varchar column? */
static bool
lengthens_varchar(const ColumnDefinition *before, const ColumnDefinition *after)
{
	return before->type_oid == VARCHAROID && after->type_oid == VARCHAROID &&
		before->typmod >= 0 && after->typmod > before->typmod;
}

/* Checks the column's type.  Returns true if its values must be scanned. */
static bool
check_type(const ColumnChange *column)
{
	const ColumnDefinition *before = column->before;
	const ColumnDefinition *after = column->after;
	const LakeType *type = after->field->type;
	bool		is_retyped = before->is_stored &&
		(before->type_oid != after->type_oid || before->typmod != after->typmod);
	bool		was_unreadable = before->field != NULL &&
		!typemap_is_readable(before->field->type, before->type_oid,
						 before->typmod);
	int32		typmod;

	if (after->field->is_untyped)
		return is_retyped;

	/* The converter raises the error that a query would get. */
	if (!typemap_is_readable(type, after->type_oid, after->typmod) &&
		(is_retyped || !was_unreadable))
		(void) column_converter_create(CurrentMemoryContext, type,
									   after->type_oid, after->typmod,
									   column->path);
	if (!before->is_stored && column->table->before.scope.table != NULL &&
		(column->parent == column->table || relation_owner(column->table->relid) == GetUserId()))
		return typemap_has_constraints(after->type_oid);

	/* A scan could fail on another column that a sync has yet to repair. */
	if (ddl_is_following_lake() && typemap_default_type(type, &typmod) == after->type_oid &&
		typmod == after->typmod)
		return false;
	return is_retyped && !lengthens_varchar(before, after) &&
		!holds_all_values(type, after->type_oid, after->typmod);
}

/* Checks a NOT NULL change.  Returns true if we must scan for nulls. */
static bool
check_not_null(const ColumnChange *column)
{
	bool		is_required = column->after->field->required;

	if (column->before->not_null && !column->after->not_null && is_required &&
		is_writable(column->table))
		report_unsupported(column, "drop NOT NULL from",
						   "The lake column is required", false);
	return column->after->not_null && !column->before->not_null && !is_required;
}

/* Binds a composite type's attributes to the members of a lake type. */
static void
bind_attributes(ColumnDefinition *attributes, int count, const LakeType *type)
{
	while (type->kind == LAKE_LIST)
		type = type->fields[0].type;
	for (int i = 0; i < count; i++)
	{
		if (attributes[i].is_stored)
			attributes[i].field =
				binding_find_member(type, attributes[i].key.attribute);
		/* A table's constraints do not apply to its row type. */
		attributes[i].not_null = false;
	}
}

/* Checks the attributes of a column of a composite type; see check_column. */
static bool
check_attributes(const ColumnChange *column)
{
	Oid			relid = binding_composite_relid(column->after->type_oid);
	TableChange *type;
	bool		needs_scan = false;

	if (!OidIsValid(relid))
		return false;
	type = ddl_read_change(relid, column->table->start);
	bind_attributes(type->after.columns, type->column_count,
					column->after->field->type);
	if (column->before->field != NULL &&
		column->before->type_oid == column->after->type_oid)
		bind_attributes(type->before.columns, type->column_count,
						column->before->field->type);
	else
		type->before.columns = palloc0_array(ColumnDefinition,
											 type->column_count);
	for (int i = 0; i < type->column_count; i++)
		needs_scan |= check_column(column->table, type, i, column->path);
	return needs_scan;
}

/*
 * Checks one column.  Returns whether its existing values must be checked too.
 */
static bool
check_column(const TableChange *table, const TableChange *parent, int index,
			 const char *parent_path)
{
	const ColumnDefinition *before = &parent->before.columns[index];
	const ColumnDefinition *after = &parent->after.columns[index];
	ColumnChange column = {table, parent, before, after};
	bool		needs_scan = false;

	check_stack_depth();
	if (!before->is_stored && !after->is_stored)
		return false;
	column.path = (before->is_stored ? before : after)->key.attribute;
	if (parent_path != NULL)
		column.path = psprintf("%s.%s", parent_path, column.path);
	if (!after->is_stored)
		check_dropped(&column);
	else if (before->field != NULL &&
			 (after->field == NULL || after->field->id != before->field->id) &&
			 strcmp(before->key.attribute, after->key.attribute) != 0)
		report_unsupported(&column, "rename",
						   "The lake column is matched by name", false);
	else if (after->field == NULL)
		check_unbound(&column);
	else
	{
		check_duplicate(&column);
		needs_scan |= check_type(&column);
		needs_scan |= check_not_null(&column);
		needs_scan |= check_attributes(&column);
	}
	return needs_scan;
}

/*
 * Nothing can be checked if the lake table cannot be opened.  That is
 * acceptable if it does not exist, or if the command is a step towards
 * reaching it.
 */
static void
check_unreachable(const TableChange *change)
{
	if (change->before.error == NULL ||
		ddl_sets_option(change->before.options, change->after.options,
						"table_uuid") ||
		(change->after.error->sqlerrcode != ERRCODE_UNDEFINED_TABLE &&
		 (ddl_changes_row_type(change) ||
		  equal(change->before.options, change->after.options))))
		ReThrowError(change->after.error);
}

List *
ddl_check_change(const TableChange *change)
{
	const TableDefinition *after = &change->after;
	List	   *columns = NIL;

	if (after->error != NULL)
	{
		check_unreachable(change);
		return NIL;
	}
	if (ddl_sets_option(change->before.options, after->options, "table_uuid") &&
		binding_id_state(after->scope.table,
						 after->parsed.table_uuid) != FIELD_IDS_VALID)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("option \"table_uuid\" of foreign table \"%s\" is not the UUID of its lake table",
					   change->name));
	for (int i = 0; i < change->column_count; i++)
	{
		if (check_column(change, change, i, NULL))
			columns = lappend(columns, &after->columns[i]);
	}
	return columns;
}

void
ddl_check_keys(const TableChange *change, List *columns)
{
	foreach_ptr(const ColumnDefinition, column, columns)
	{
		if (ddl_retypes_column(change, column - change->after.columns) ||
			type_is_rowtype(column->type_oid))
		{
			layout_check_partitioning(change->relid, change->after.scope.table);
			layout_check_sort_order(change->relid, change->after.scope.table);
			return;
		}
	}
}

static void
store_boolean(TupleTableSlot *row, void *result)
{
	bool		is_null;

	*(bool *) result = DatumGetBool(slot_getattr(row, 1, &is_null));
}

/*
 * Must the constraints that scans skip be checked?  On a heap table, the existing ones run only
 * when a column gets its type, so no other command may run those of an unrelated role.
 */
static bool
needs_all_constraints(const TableChange *change, const ColumnDefinition *column)
{
	int			index = get_attnum(change->relid, column->key.attribute) - 1;
	const ColumnDefinition *before = &change->before.columns[index];
	bool		is_unrelated = false;
	bool		is_partial = false;

	if (index < 0 || index >= change->column_count)
		elog(ERROR, "column \"%s\" was changed during the command", column->key.attribute);
	if (!before->is_stored || ddl_retypes_column(change, index))
		return true;
	if (change->after.columns[index].not_null && !before->not_null)
		return false;
	foreach_oid(part, typemap_contained_types(column->type_oid))
	{
		Oid			owner = GetSysCacheOid1(TYPEOID, Anum_pg_type_typowner, ObjectIdGetDatum(part));

		if (get_typtype(part) != TYPTYPE_DOMAIN && !type_is_rowtype(part))
			continue;
		is_unrelated |= !has_privs_of_role(GetUserId(), owner) &&
			!compat_can_act_as(owner, GetUserId());
		is_partial |= domain_check_is_partial(part);
	}
	if (is_unrelated && is_partial)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot alter a type that foreign table \"%s\" uses", change->name),
				errdetail("Checking column \"%s\" could run another role's domain constraints.",
						  column->key.attribute),
				errhint("Give the table and the types in that column the same owner."));
	return !is_unrelated;
}

/* Scans one column, converting every value and checking NOT NULL. */
static void
check_column_values(const TableChange *change, const ColumnDefinition *column)
{
	QueryScope	scope = {0};
	const char *name = quote_identifier(column->key.attribute);

	/*
	 * count() would not parse a jsonb value, and so would miss an invalid
	 * one.
	 */
	const char *test = getBaseType(column->type_oid) == JSONBOID ?
		psprintf("count(*) FILTER (WHERE num_nulls(t.%s) > 0) > 0", name) :
		psprintf("count(t.%s) < count(*)", name);
	const char *sql = psprintf("SELECT %s FROM %s t", test, internal_table(&scope, change->relid));
	Query	   *query = internal_select(&scope, sql, list_make1_oid(BOOLOID));
	bool		has_nulls;

	compat_set_query_user(query, GetUserId());
	if (needs_all_constraints(change, column))
		query->querySource = QSRC_VALIDATION;
	(void) internal_run(query, store_boolean, &has_nulls);
	if (column->not_null && has_nulls)
		ereport(ERROR,
				errcode(ERRCODE_NOT_NULL_VIOLATION),
				errmsg("column \"%s\" of relation \"%s\" contains null values",
					   column->key.attribute, get_rel_name(change->relid)));
}

void
ddl_check_rows(const TableChange *change, List *columns)
{
	ListCell   *cell;

	if (columns == NIL)
		return;
	lock_check_snapshot(change->relid);
	ddl_push_snapshot();
	foreach(cell, columns)
		check_column_values(change, lfirst(cell));
	PopActiveSnapshot();
}

void
ddl_check_types(const TableChange *change, List *columns)
{
	List	   *nullable = NIL;

	foreach_ptr(const ColumnDefinition, column, columns)
	{
		int			index = column - change->after.columns;
		ColumnDefinition *copy;

		if (change->before.columns[index].is_stored && !ddl_retypes_column(change, index) &&
			!OidIsValid(binding_composite_relid(column->type_oid)))
			continue;
		copy = palloc(sizeof *copy);
		*copy = *column;
		copy->not_null = false;
		nullable = lappend(nullable, copy);
	}
	ddl_check_rows(change, nullable);
}

/* The scan runs as the table's owner, who may have chosen other constraints. */
void
ddl_check_domain(const TableChange *change, Oid domain)
{
	Oid			owner = relation_owner(change->relid);
	List	   *columns = NIL;
	SavedIdentity caller;

	for (int i = 0; i < change->column_count; i++)
	{
		ColumnDefinition *column = &change->after.columns[i];

		if (column->is_stored && list_member_oid(typemap_contained_types(column->type_oid), domain))
			columns = lappend(columns, column);
	}
	if (columns == NIL || owner == GetUserId())
	{
		ddl_check_rows(change, columns);
		return;
	}
	if (!superuser())
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot alter a domain that foreign table \"%s\" uses", change->name),
				errdetail("The rows of the table would have to be checked, but it is owned by another role."));
	caller = identity_restrict(owner);
	ddl_check_rows(change, columns);
	identity_restore(&caller);
}

/* ---- constraints that the planner trusts ---- */

static bool
has_constraint(const TableDefinition *definition, const TrustedConstraint *constraint)
{
	foreach_ptr(const TrustedConstraint, other, definition->constraints)
	{
		/*
		 * Users add a constraint again in order to check another engine's
		 * rows.
		 */
		if (other->oid == constraint->oid && equal(other->expression, constraint->expression))
			return true;
	}
	return false;
}

List *
ddl_new_constraints(TableChange *change)
{
	Relation	rel = table_open(change->relid, NoLock);
	List	   *bound = ddl_new_bound(rel, change->start);
	List	   *constraints = NIL;
	bool		is_redefined = false;
	ListCell   *cell;

	/* TRUNCATE of the new parent would delete rows that it does not show. */
	if (rel->rd_rel->relispartition && find_inheritance_children(change->relid, NoLock) != NIL)
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("cannot attach inheritance parent as partition"));
	for (int i = 0; i < change->column_count; i++)
	{
		const Node *before = change->before.columns[i].virtual_value;
		const Node *after = change->after.columns[i].virtual_value;

		is_redefined |= change->before.columns[i].key.attribute != NULL && after != NULL &&
			!equal(before, after);
	}
	foreach(cell, change->after.constraints)
	{
		if (is_redefined || !has_constraint(&change->before, lfirst(cell)))
			constraints = lappend(constraints, lfirst(cell));
	}
	change->after.constraints = list_concat(change->after.constraints, bound);
	table_close(rel, NoLock);
	return list_concat(constraints, bound);
}

/* Can the foreign table be queried with this definition? */
static bool
is_bound(const TableChange *change, const TableDefinition *definition)
{
	for (int i = 0; i < change->column_count; i++)
	{
		if (definition->columns[i].is_stored && definition->columns[i].field == NULL)
			return false;
	}
	return definition->scope.table != NULL;
}

/*
 * May the command have made the foreign table show rows that it did not show before?
 * Any option counts, unless it is known to be harmless.
 */
static bool
shows_other_rows(const TableChange *change)
{
	static const char *const harmless[] = {
		"schema_changes", "table_uuid", "partition_by", "sort_by", "format_version", "primary_key",
		"primary_key_name", "enforce_key", "table_settings", "leftover"
	};
	List	   *before = change->before.options;
	List	   *after = change->after.options;

	for (int i = 0; i < lengthof(harmless); i++)
	{
		before = ddl_with_option(before, harmless[i], NULL);
		after = ddl_with_option(after, harmless[i], NULL);
	}
	return !equal(before, after) || !is_bound(change, &change->before);
}

/* Does the expression use a column that is new, has another field or is rewritten? */
static bool
uses_changed_column(const TableChange *change, Expr *expression, List *targets)
{
	Bitmapset  *used = NULL;
	bool		uses_all;

	pull_varattnos((Node *) expression, 1, &used);
	uses_all = bms_is_member(-FirstLowInvalidHeapAttributeNumber, used);
	for (int i = 0; i < change->column_count; i++)
	{
		const LakeField *before = change->before.columns[i].field;
		const LakeField *after = change->after.columns[i].field;

		if (after != NULL &&
			(before == NULL || before->id != after->id ||
			 get_tle_by_resno(targets, i + 1) != NULL) &&
			(uses_all || bms_is_member(i + 1 - FirstLowInvalidHeapAttributeNumber, used)))
			return true;
	}
	return false;
}

/*
 * Does a condition hold for any row?  It is pushed down, so pruning often answers.
 *
 * The table is read with the privileges and the user mapping of reader.  That role
 * may lack privileges on a default partition, which is then read as its owner.
 */
static bool
has_row(Relation rel, Expr *condition, Oid reader)
{
	Oid			relid = RelationGetRelid(rel);
	QueryScope	scope = {0};
	const char *sql = psprintf("SELECT FROM %s LIMIT 1", internal_table(&scope, relid));
	Query	   *query = internal_select(&scope, sql, NIL);
	int			nest_level = NewGUCNestLevel();
	bool		found;

	/* The planner must not assume what is being checked. */
	setting_override("constraint_exclusion", "off");
	query->jointree->quals = (Node *) condition;
	compat_set_query_user(query, pg_class_aclcheck(relid, reader, ACL_SELECT) == ACLCHECK_OK ?
						  reader : rel->rd_rel->relowner);

	lock_check_snapshot(relid);
	ddl_push_snapshot();
	found = internal_run(query, NULL, NULL) > 0;
	PopActiveSnapshot();
	AtEOXact_GUC(true, nest_level);
	return found;
}

/*
 * A new constraint runs as the current user, as it would for a heap table.  The others
 * are the owner's code, which the user has no reason to expect: even dropping a type
 * with CASCADE can repair the definition of another role's table.
 */
static bool
is_violated(Relation rel, Expr *violation, bool is_new)
{
	Oid			user = GetUserId();
	SavedIdentity caller = identity_reduce(is_new ? InvalidOid : rel->rd_rel->relowner);
	bool		result = has_row(rel, violation, user);

	identity_restore(&caller);
	return result;
}

/*
 * Has the command created the foreign table, over a lake table without rows?
 * Planning a check would then run code that a new heap table does not, and
 * that a parent or LIKE can have taken from another role.
 */
static bool
is_new_and_empty(const TableChange *change)
{
	const LakeRelation *relation;
	PendingTable *table;

	if (change->before.options != NIL)
		return false;
	lock_check_snapshot(change->relid);
	ddl_push_snapshot();
	relation = lake_relation_open(change->relid, &(LakeOpen) {.snapshot = GetActiveSnapshot(),
															  .without_columns = true});
	PopActiveSnapshot();
	table = pending_find_visible(relation, InvalidCommandId);
	return relation->snapshot == NULL &&
		(table == NULL || pending_view(table, InvalidCommandId) == NULL);
}

/*
 * Returns the table's constraints, with its existing partition bound if the
 * command may have changed any value.  Loading the bound runs the code in the
 * keys of its ancestors, which other roles can own.
 */
static List *
constraints_to_consider(const TableChange *change, Relation rel, List *targets)
{
	List	   *constraints = change->after.constraints;
	Var		   *row = makeVar(1, InvalidAttrNumber, RECORDOID, -1, InvalidOid, 0);

	foreach_ptr(const TrustedConstraint, constraint, constraints)
	{
		if (constraint->kind == TRUSTED_BOUND || constraint->kind == TRUSTED_DEFAULT_BOUND)
			return constraints;
	}
	if (!shows_other_rows(change) && !uses_changed_column(change, (Expr *) row, targets))
		return constraints;
	return list_concat_copy(constraints, trusted_bound(rel, TRUSTED_BOUND));
}

void
ddl_check_constraints(const TableChange *change, List *constraints, List *targets)
{
	const TableDefinition *after = &change->after;
	Relation	rel;
	bool		checks_all;
	ListCell   *cell;

	/* A lake table that does not exist yet has no rows. */
	if (after->error != NULL && constraints != NIL &&
		after->error->sqlerrcode != ERRCODE_UNDEFINED_TABLE)
		ReThrowError(after->error);

	/* The command that completes the repair of a definition will check it. */
	if (after->error != NULL || !is_bound(change, after))
		return;
	if (constraints != NIL && is_new_and_empty(change))
		return;
	rel = table_open(change->relid, NoLock);
	checks_all = shows_other_rows(change);
	foreach(cell, constraints_to_consider(change, rel, targets))
	{
		Expr	   *violation = trusted_violation(rel, lfirst(cell));
		bool		is_new = list_member_ptr(constraints, lfirst(cell));

		if ((checks_all || is_new || uses_changed_column(change, violation, targets)) &&
			is_violated(rel, violation, is_new))
			trusted_throw(rel, lfirst(cell), NULL, NULL);
	}
	table_close(rel, NoLock);
}
