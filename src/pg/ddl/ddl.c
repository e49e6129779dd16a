/*
 * Event triggers that find, check and evolve the lake foreign tables affected
 * by DDL.
 *
 * Unlike a utility hook, an event trigger also works in a session that has not
 * loaded the library yet.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "commands/event_trigger.h"
#include "commands/tablecmds.h"
#include "commands/trigger.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "base/sort.h"
#include "base/text.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/commit_intent.h"
#include "pg/catalog/restored_place.h"
#include "pg/catalog/restored_table.h"
#include "pg/cleanup/past_definitions.h"
#include "pg/config/selector.h"
#include "pg/ddl/ddl_directories.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/ddl_seen.h"
#include "pg/ddl/import.h"
#include "pg/ddl/import_default.h"
#include "pg/ddl/table/create_placeholder.h"
#include "pg/ddl/table/create_table.h"
#include "pg/ddl/table/ddl_backfill.h"
#include "pg/ddl/table/ddl_bind.h"
#include "pg/ddl/table/ddl_cast.h"
#include "pg/ddl/table/ddl_check.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/ddl/table/ddl_evolve.h"
#include "pg/ddl/table/ddl_history.h"
#include "pg/ddl/table/ddl_key.h"
#include "pg/ddl/type_users.h"
#include "pg/relation/replica.h"
#include "pg/transaction/metadata_change.h"
#include "pg/transaction/recorded_settings.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "types/type.h"

PG_FUNCTION_INFO_V1(lakefdw_ddl_end);

/* ---- one foreign table ---- */

/*
 * Makes statements read and write a branch ("" for main), whatever the session's
 * settings.  Returns the nest level for AtEOXact_GUC().
 */
static int
select_branch(const char *branch)
{
	static const char *const settings[] = {"lakefdw.branch", "lakefdw.as_of", "lakefdw.wap_id"};
	int			nest_level = NewGUCNestLevel();

	for (int i = 0; i < lengthof(settings); i++)
		(void) set_config_option(settings[i], i == 0 ? branch : "", PGC_SUSET, PGC_S_SESSION,
								 GUC_ACTION_SAVE, true, 0, false);
	return nest_level;
}

/*
 * Makes the command work on the version that other sessions read: the session's
 * settings do not apply, and the snapshot includes the commits that it has
 * waited for.  Returns the argument for end_table().
 */
static int
begin_table(void)
{
	int			nest_level = select_branch("");

	PushCopiedSnapshot(GetTransactionSnapshot());
	return nest_level;
}

static void
end_table(int nest_level)
{
	PopActiveSnapshot();
	AtEOXact_GUC(true, nest_level);
	CommandCounterIncrement();
}

/* Does any column have a field_id option after the command? */
static bool
has_field_ids(const TableChange *change)
{
	for (int i = 0; i < change->column_count; i++)
	{
		if (ddl_get_option(change->after.columns[i].options, "field_id") != NULL)
			return true;
	}
	return false;
}

/* Sets the DEFAULT of each added column from its field's write-default. */
static void
import_defaults(const TableChange *change)
{
	for (int i = 0; i < change->column_count; i++)
	{
		const LakeField *field = change->after.columns[i].field;

		if (field != NULL && !change->before.columns[i].is_stored)
			import_column_default(change->relid, i + 1, field);
	}
}

/* A dump has its own record, which the metadata of today must not replace. */
static void
record_directories(const TableChange *change, bool may_load)
{
	extension_check_version();
	directories_record_mapping(change->relid,
							   session_skips_validation() ? NULL : change->after.scope.table,
							   may_load);
}

/* Does the command make the foreign table map another lake table? */
static bool
is_remapped(const TableChange *change)
{
	static const char *const names[] = {"namespace", "table", "metadata_location", "location",
	"format", "path_map"};
	bool		result = false;

	for (int i = 0; i < lengthof(names); i++)
		result |= ddl_sets_option(change->before.options, change->after.options, names[i]);
	return result;
}

/* Keeps a reader from choosing another version through its TimeZone or DateStyle. */
static void
store_absolute_time(TableChange *change)
{
	TableDefinition *after = &change->after;

	if (!ddl_sets_option(change->before.options, after->options, "as_of"))
		return;
	after->options =
		ddl_with_option(after->options, "as_of",
						selector_absolute_time(ddl_get_option(after->options, "as_of")));
	ddl_store_table_options(change->relid, after->options);
}

/*
 * Completes CREATE FOREIGN TABLE: creates the lake table or imports its
 * columns if requested, and records the column binding.
 *
 * The columns of a plain declaration are not checked, since the lake table may
 * be created later.  For one restored from a dump, the lake is not even
 * accessed; see is_restore_step().
 */
static void
table_created(Oid relid, const Node *statement, CommandId start)
{
	bool		is_checked = create_lake_table(relid);
	TableChange *change = ddl_read_change(relid, start);
	List	   *constraints = is_checked || !session_skips_validation() ?
		ddl_new_constraints(change) : NIL;
	List	   *columns = NIL;
	bool		imports = change->column_count == 0 && IsA(statement, CreateForeignTableStmt) &&
		((const CreateStmt *) statement)->tableElts == NIL &&
		((const CreateStmt *) statement)->inhRelations == NIL;

	store_absolute_time(change);
	if (imports)
	{
		ddl_seen_created(change, true);
		import_columns(relid);
	}
	else if (is_checked || has_field_ids(change))
	{
		int			nest_level = begin_table();

		ddl_bind(change);
		if (is_checked)
			columns = ddl_check_change(change);
		ddl_record_binding(change);
		ddl_check_rows(change, columns);
		end_table(nest_level);
	}
	else if (!session_skips_validation())
		ddl_bind(change);
	if (!imports)
		ddl_seen_created(change, false);
	if (!imports && !session_skips_validation())
		import_layout(relid);
	if (constraints != NIL || (!session_skips_validation() && !imports &&
							   ddl_get_option(change->after.options, "primary_key") != NULL))
	{
		int			nest_level = begin_table();

		ddl_check_constraints(change, constraints, NIL);
		ddl_check_primary_key(change);
		end_table(nest_level);
	}
	(void) ddl_store_key_name(relid);
	import_defaults(change);
	record_directories(change, imports && !session_skips_validation());
	if (!is_checked && session_restores_dump() && !has_hosted_entry(relid))
	{
		restored_table_mark(relid);
		if (!has_own_catalog(relid))
			restored_place_record(GetForeignServerIdByRelId(relid), relid);
	}
	else if (is_checked || !session_skips_validation())
		recorded_settings_begin(relid);
	if (!is_checked && !imports)
		create_placeholder(relid, PLACEHOLDER_RESTORED);
	if (!is_checked)
		past_definitions_begin(relid);
}

/* Rejects the creation options that would have no effect in ALTER. */
static void
check_creation_options(const TableChange *change, bool evolves)
{
	ListCell   *cell;

	foreach(cell, change->after.options)
	{
		const char *name = lfirst_node(DefElem, cell)->defname;

		if (!is_creation_option(change->after.options, name) ||
			!ddl_sets_option(change->before.options, change->after.options, name))
			continue;
		if (!ddl_is_evolution_option(name))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("option \"%s\" can only be specified in CREATE FOREIGN TABLE",
						   name),
					strcmp(name, "properties") != 0 ? 0 :
					errhint("Use lake.set_properties() to change table properties."));
		if (change->after.error != NULL)
			ReThrowError(change->after.error);
		if (!evolves)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot apply option \"%s\" to the lake table of foreign table \"%s\"",
						   name, change->name),
					errhint("The foreign table must be writable and have the option schema_changes set to 'lake'."));
	}
}

/*
 * Rejects a new or changed stored generated column if the lake table is not to
 * be rewritten.  Dumps are not affected, since they declare generated
 * columns in CREATE FOREIGN TABLE.
 */
static void
reject_new_generation(const TableChange *change)
{
	const ColumnDefinition *column = ddl_newly_generated(change);

	if (column != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot add or change stored generated column \"%s\" of foreign table \"%s\"",
					   column->key.attribute, change->name),
				errdetail("The values in the lake table would not be recomputed."),
				errhint("Set the option schema_changes to 'lake' to change the lake table too."));
}

/*
 * Does the command look like part of restoring a dump?
 *
 * A dump sets options, defaults, comments and NOT NULL one column at a time,
 * and attaches partitions, before the catalog's rows are loaded.  All of these
 * must be restored exactly as they were, without changing the lake table.
 * Dumps turn off check_function_bodies to defer checks of this kind.
 *
 * So do many migrations, whose constraints must be verified.  Until a dump has
 * loaded its data, it adds constraints with ALTER TABLE ONLY.
 */
static bool
is_restore_step(const TableChange *change, const Node *statement, bool adds_constraints)
{
	if (!session_skips_validation() || ddl_changes_row_type(change) ||
		ddl_newly_generated(change) != NULL ||
		!equal(change->before.options, change->after.options))
		return false;
	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *before = &change->before.columns[i];
		const ColumnDefinition *after = &change->after.columns[i];

		if ((before->not_null && !after->not_null) ||
			(before->options != NIL && !equal(before->options, after->options)))
			return false;
		adds_constraints |= after->not_null && !before->not_null;
	}
	return !adds_constraints || catalog_identity_has_dump() ||
		(IsA(statement, AlterTableStmt) && !((const AlterTableStmt *) statement)->relation->inh);
}

/* Does a step of a dump change the field that would be created for a column? */
static bool
restores_field(const TableChange *change)
{
	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *before = &change->before.columns[i];
		const ColumnDefinition *after = &change->after.columns[i];

		if (before->not_null != after->not_null ||
			ddl_sets_option(before->options, after->options, "lake_type") ||
			(ddl_sets_option(before->options, after->options, "column_name") &&
			 strcmp(ddl_get_option(after->options, "column_name"), after->key.attribute) != 0))
			return true;
	}
	return false;
}

/*
 * Rejects a type change that requires scanning another role's table, because
 * the scan would run domain constraints chosen by that role.  PostgreSQL
 * rejects such a change if any heap table uses the type.
 */
static void
check_may_scan(const TableChange *change)
{
	if (relation_owner(change->relid) != GetUserId())
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot alter a type that foreign table \"%s\" uses",
					   change->name),
				errdetail("The rows of the table would have to be checked, but it is owned by another role."));
}

/* Is this a lake foreign table whose option schema_changes is 'lake'? */
static bool
shares_schema(Oid relid)
{
	const char *mode = !is_lake_foreign_table(relid) ? NULL :
		ddl_get_option(GetForeignTable(relid)->options, "schema_changes");

	return mode != NULL && strcmp(mode, "lake") == 0;
}

/* Points out that RENAME TO does not reach the lake, unlike other commands. */
static void
report_table_rename(Oid relid, const Node *statement)
{
	const RenameStmt *rename = (const RenameStmt *) statement;
	const char *name = ddl_get_option(GetForeignTable(relid)->options, "table");
	const char *managed = ddl_get_option(GetForeignTable(relid)->options, "managed");

	if (IsA(statement, RenameStmt) && rename->subname == NULL && rename->relation != NULL &&
		name != NULL && strcmp(name, rename->relation->relname) == 0 && shares_schema(relid) &&
		(managed == NULL || strcmp(managed, "true") != 0))
		ereport(NOTICE,
				errmsg("the lake table of foreign table \"%s\" keeps the name \"%s\"",
					   get_rel_name(relid), name),
				errhint("Use lake.rename_table() to rename it for other engines."));
}

static void
branch_error_context(void *arg)
{
	errcontext("applying the change to branch \"%s\"", (const char *) arg);
}

/* Writes the values of retyped and new columns in the branch that the session selects. */
static void
rewrite_rows(const TableChange *change, List *targets)
{
	if (ddl_first_converted(change) != NULL)
		ddl_convert_rows(change);
	if (targets != NIL)
		ddl_backfill(change->relid, copyObject(targets));
}

/* Checks and fills the rows of the branches besides main, which share its schema. */
static void
alter_other_branches(const TableChange *change, List *columns, List *targets)
{
	ListCell   *cell;

	if (change->after.parsed.selector.kind != LAKE_SELECT_CURRENT)
		return;
	foreach(cell, ddl_other_branches(change))
	{
		int			nest_level = select_branch(lfirst(cell));
		ErrorContextCallback context = {error_context_stack, branch_error_context, lfirst(cell)};

		error_context_stack = &context;
		rewrite_rows(change, targets);
		ddl_check_types(change, columns);
		ddl_check_constraints(change, NIL, targets);
		error_context_stack = context.previous;
		AtEOXact_GUC(true, nest_level);
	}
}

/*
 * Applies a command to the lake table if it is meant to, checks the foreign
 * table, and updates its column binding.  Returns the targets of ddl_backfill().
 */
static List *
apply_change(TableChange *change, const Node *statement, bool is_changed)
{
	Oid			relid = change->relid;
	bool		evolves;
	List	   *targets = NIL;
	List	   *columns;

	/* Owning a type is not enough to change the lake tables that use it. */
	evolves = ddl_should_evolve(change) &&
		(is_changed || has_privs_of_role(GetUserId(), relation_owner(relid)));
	check_creation_options(change, evolves);
	if (evolves)
		targets = ddl_evolve(change, statement);
	else
		reject_new_generation(change);
	ddl_reject_using(change);
	columns = ddl_check_change(change);

	/* Altering only a composite type has not locked the table exclusively. */
	if (is_changed)
		ddl_record_binding(change);
	else if (columns != NIL)
		check_may_scan(change);
	if (evolves)
	{
		ddl_check_keys(change, columns);
		alter_other_branches(change, columns, targets);
	}
	rewrite_rows(change, targets);
	ddl_check_rows(change, columns);
	ddl_check_primary_key(change);
	if (evolves)
		ddl_require_fields(change);

	/*
	 * End the rewrite's snapshot.  If later statements shared it, a revert
	 * would take all of the table's rows for changed.
	 */
	if (targets != NIL || ddl_first_converted(change) != NULL)
	{
		ddl_push_snapshot();
		(void) history_open(relid, InvalidOid);
		PopActiveSnapshot();
	}
	import_defaults(change);
	return targets;
}

/*
 * Like ddl_read_statement(), but SET NOT NULL always counts as a change.  The lake field may
 * be optional although the column had the constraint, as after a rollback.
 */
static TableChange *
read_alteration(Oid relid, const Node *statement, CommandId start)
{
	TableChange *change = ddl_read_statement(relid, statement, start);

	for (int i = 0; i < change->column_count; i++)
	{
		ColumnDefinition *before = &change->before.columns[i];

		if (before->is_stored &&
			ddl_find_subcommand(statement, AT_SetNotNull, before->key.attribute) != NULL &&
			shares_schema(relid))
			before->not_null = false;
	}
	ddl_find_using(change, statement);
	return change;
}

/* in_column_type is true if a composite type that the table uses has changed. */
static void
table_altered(Oid relid, const Node *statement, CommandId start, bool in_column_type)
{
	TableChange *change = read_alteration(relid, statement, start);
	bool		is_changed = ddl_changes_definition(change) || ddl_newly_generated(change) != NULL;
	bool		applies = in_column_type || is_changed ||
		(ddl_changes_annotations(change) && shares_schema(relid));
	List	   *constraints = ddl_new_constraints(change);
	const char *description = NULL;
	List	   *targets = NIL;
	int			nest_level;

	if (relid == ddl_detached_table)
		return;
	store_absolute_time(change);

	/* A path in the options may have become valid with a new owner. */
	record_directories(change, is_remapped(change));
	if (!replica_table.check_alter(change, statement, constraints != NIL, in_column_type))
		return;
	if (!in_column_type && is_restore_step(change, statement, constraints != NIL))
	{
		if (restores_field(change))
			create_placeholder(relid, PLACEHOLDER_COLUMN_CHANGED);
		return;
	}
	if (shares_schema(relid))
	{
		ddl_find_lake_types(change);
		description = ddl_describe_change(change);
	}
	if (!applies && constraints == NIL && description == NULL)
		return;
	ddl_follow_key(change, statement);
	change->after.options = ddl_store_key_name(relid);
	nest_level = begin_table();
	ddl_bind(change);
	ddl_seen_check(change);
	if (description != NULL)
		ddl_record_event(change, description);
	if (applies)
		targets = apply_change(change, statement, is_changed);
	if (is_changed)
		ddl_seen_altered(change);
	if (is_changed || constraints != NIL)
		ddl_check_constraints(change, constraints, targets);
	end_table(nest_level);
}

/* ---- finding the affected tables ---- */

/*
 * Locks a lake table, and returns whether it still is one.  A command on its
 * parent or on a type has not locked it, so it can be dropped or get another
 * owner while we wait.  only_own excludes those of other roles.
 */
static bool
lock_affected_table(Oid relid, LOCKMODE mode, bool only_own)
{
	const char *name = get_rel_name(relid);

	if (name == NULL || !is_lake_foreign_table(relid))
		return false;
	ddl_protect_main("alter", name);
	if (only_own && !privilege_is_owner(relid, GetUserId()))
		return false;
	LockRelationOid(relid, mode);
	return is_lake_foreign_table(relid) && (!only_own || privilege_is_owner(relid, GetUserId()));
}

/* Returns the relations that were created or altered, or lost columns. */
static List *
command_relations(bool is_drop)
{
	List	   *relids = NIL;

	foreach_ptr(const ObjectAddress, object,
				ddl_event_objects(is_drop ? EVENT_DROPPED : EVENT_CHANGED))
	{
		if (object->classId == RelationRelationId && (!is_drop || object->objectSubId > 0))
			relids = list_append_unique_oid(relids, object->objectId);
	}
	return relids;
}

/*
 * Adds to relids the users of a changed row type that have to be checked.  Any
 * role can use a row type, so an unrelated role's table may only prevent what
 * a heap table would prevent, which is changing the type of a column, and what
 * could give an attribute the values of an earlier one with the same name.
 */
static List *
add_checked_users(List *relids, const TableChange *change)
{
	List	   *users = type_users(get_rel_type_id(change->relid));

	foreach_oid(relid, users)
	{
		Oid			owner = relation_owner(relid);
		bool		is_related = owner == relation_owner(change->relid) ||
			is_member_of_role_nosuper(GetUserId(), owner);
		bool		is_lake = is_lake_foreign_table(relid) && !replica_table.is_replica(relid);

		if (!is_related && is_lake && shares_schema(relid) && ddl_may_reuse_name(change))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot alter \"%s\" because foreign table \"%s\" of another role uses its row type",
						   change->name, get_rel_name(relid)),
					errdetail("Its lake table would keep the old attributes, which are matched by name."),
					errhint("Give both the same owner, or run the command as a member of role \"%s\".",
							GetUserNameFromId(owner, false)));
		if (is_related || ddl_retypes_any_column(change))
			relids = list_append_unique_oid(relids, relid);
		else if (is_lake)
			ereport(WARNING,
					errmsg("foreign table \"%s\" may no longer match its lake table",
						   get_rel_name(relid)),
					errdetail("It uses type \"%s\", but was not checked because another role owns it.",
							  change->name));
	}
	return relids;
}

/*
 * Moves the tables that change their lake table to the front, since the others
 * may map the same lake table.
 */
static List *
evolving_first(List *relids)
{
	List	   *first = NIL;

	foreach_oid(relid, relids)
	{
		if (shares_schema(relid))
			first = lappend_oid(first, relid);
	}
	return list_concat_unique_oid(first, relids);
}

/* Carries COMMENT on a table, column or attribute over to lake tables. */
static void
comment_changed(const CommentStmt *statement, CommandId start)
{
	List	   *relids;
	bool		is_attribute;

	/* For dumps, see is_restore_step(). */
	if (session_skips_validation() ||
		(statement->objtype != OBJECT_COLUMN && statement->objtype != OBJECT_FOREIGN_TABLE))
		return;
	relids = command_relations(false);
	is_attribute = relids != NIL && get_rel_relkind(linitial_oid(relids)) == RELKIND_COMPOSITE_TYPE;
	if (is_attribute)
		relids = type_users(get_rel_type_id(linitial_oid(relids)));
	foreach_oid(relid, relids)
	{
		if (lock_affected_table(relid, AccessShareLock, true) && shares_schema(relid))
			table_altered(relid, (const Node *) statement, start, is_attribute);
	}
}

/* Validates a new domain constraint, which PostgreSQL does only for heap tables. */
static void
domain_altered(const AlterDomainStmt *statement, CommandId start)
{
	Oid			domain = constrained_domain(statement);
	List	   *relids = OidIsValid(domain) ? type_users(domain) : NIL;

	foreach_oid(relid, relids)
	{
		int			nest_level;

		if (!is_lake_foreign_table(relid) || replica_table.is_replica(relid) ||
			!lock_affected_table(relid, ShareLock, false))
			continue;
		nest_level = begin_table();
		ddl_check_domain(ddl_read_change(relid, start), domain);
		end_table(nest_level);
	}
}

/*
 * Checks the lake foreign tables among the altered relations, their
 * descendants, and the users of their row types.
 */
static void
relations_altered(List *relids, const Node *statement, CommandId start, bool is_drop)
{
	List	   *reshaped = NIL;
	List	   *type_users = NIL;
	MemoryContext work;
	ListCell   *cell;

	foreach(cell, relids)
	{
		if (ddl_changes_row_type(ddl_read_change(lfirst_oid(cell), start)))
			reshaped = lappend_oid(reshaped, lfirst_oid(cell));
	}
	foreach(cell, with_descendants(reshaped))
		type_users = add_checked_users(type_users,
									   ddl_read_change(lfirst_oid(cell), start));

	/* Do not keep the metadata of all partitions in memory at once. */
	work = AllocSetContextCreate(CurrentMemoryContext, "lake DDL",
								 ALLOCSET_DEFAULT_SIZES);
	foreach_oid(relid, evolving_first(with_descendants(list_concat(relids, type_users))))
	{
		MemoryContext caller = MemoryContextSwitchTo(work);

		/* Another role's table must not prevent DROP ... CASCADE either. */
		if (lock_affected_table(relid, AccessShareLock, is_drop))
		{
			report_table_rename(relid, statement);
			table_altered(relid, statement, start, list_member_oid(type_users, relid));
		}
		MemoryContextSwitchTo(caller);
		MemoryContextReset(work);
	}
}

/* Checks the default partitions that new partitions have narrowed. */
static void
partitions_created(List *relids, const Node *statement, CommandId start)
{
	foreach_oid(relid, relids)
	{
		Oid			sibling = !get_rel_relispartition(relid) ? InvalidOid :
			get_default_partition_oid(get_partition_parent(relid, true));

		if (OidIsValid(sibling) && sibling != relid)
			relations_altered(list_make1_oid(sibling), statement, start, false);
	}
}

/*
 * Only a cascading drop removes columns of a table that remains.  ALTER TABLE
 * does so too, but it is checked later, at ddl_command_end.
 */
static bool
drop_needs_check(const Node *statement)
{
	if (IsA(statement, DropStmt))
		return ((const DropStmt *) statement)->behavior == DROP_CASCADE;
	return !IsA(statement, AlterTableStmt);
}

/* Gives the rows that name a server another name.  If that is NULL, deletes them. */
static void
rename_server_records(const char *from, const char *to)
{
	LOCKMODE	mode = RowExclusiveLock;

	extension_table_rename_server(private_table_open("queued_deletions", mode), from, to);
	extension_table_rename_server(private_table_open("table_directories", mode), from, to);
	extension_table_rename_server(private_table_open("past_definitions", mode), from, to);
	extension_table_rename_server(private_table_open("restored_places", mode), from, to);
	extension_table_rename_server(private_table_open("seen_tables", mode), from, to);
}

/*
 * Cleanup's rows hold the name of their server.  The owner of a dropped server must not
 * leave any to a later one, which would delete or block files with its own privileges.
 */
static void
forget_former_server(const char *name)
{
	extension_check_version();
	rename_server_records(name, NULL);
}

/* With IF NOT EXISTS, the command may have created nothing. */
static void
server_created(const CreateForeignServerStmt *statement)
{
	if (ddl_event_objects(EVENT_CHANGED) != NIL &&
		is_lake_server(get_foreign_server_oid(statement->servername, false)))
	{
		forget_former_server(statement->servername);
		if (session_restores_dump())
			restored_place_record(get_foreign_server_oid(statement->servername, false), InvalidOid);
		directories_record_entries(get_foreign_server_oid(statement->servername, false));
	}
}

/* A new path_map or allowed location changes which directories foreign tables read. */
static void
server_altered(const Node *statement)
{
	const char *name = IsA(statement, RenameStmt) ? ((const RenameStmt *) statement)->newname :
		IsA(statement, AlterOwnerStmt) ? strVal(((const AlterOwnerStmt *) statement)->object) :
		((const AlterForeignServerStmt *) statement)->servername;
	Oid			server = get_foreign_server_oid(name, true);

	if (!OidIsValid(server) || !is_lake_server(server))
		return;
	extension_check_version();
	if (IsA(statement, RenameStmt))
	{
		const char *old_name = strVal(((const RenameStmt *) statement)->object);

		forget_former_server(name);
		rename_server_records(old_name, name);
		commit_intent_rename_server(old_name, name);
		return;
	}
	foreach_oid(relid, foreign_tables_list(server))
	{
		create_placeholder(relid, PLACEHOLDER_SERVER_CHANGED);
		directories_record_mapping(relid, NULL, false);
	}
}

/* pg_restore --disable-triggers would lose the private state, which arrives through a trigger. */
static void
keep_restore_trigger(const AlterTableStmt *alter)
{
	AlterTableType type = linitial_node(AlterTableCmd, alter->cmds)->subtype;
	AlterTableCmd enable = {T_AlterTableCmd, AT_EnableAlwaysTrig, "restore_state"};
	Oid			relid;

	if ((type != AT_DisableTrigAll && type != AT_EnableTrigAll) ||
		!strings_equal(alter->relation->schemaname, "lake"))
		return;
	relid = RangeVarGetRelid(alter->relation, NoLock, true);
	if (!OidIsValid(relid) || !extension_has_table(relid) ||
		!OidIsValid(get_trigger_oid(relid, enable.name, true)))
		return;
	EventTriggerAlterTableStart((Node *) alter);
	AlterTableInternal(relid, list_make1(&enable), false);
	EventTriggerAlterTableEnd();
}

static void
command_ended(void *arg)
{
	EventTriggerData *trigger = arg;
	CommandId	start;
	bool		is_drop;

	if (IsBinaryUpgrade)
		return;
	is_drop = strcmp(trigger->event, "sql_drop") == 0;
	if (is_drop && !IsA(trigger->parsetree, AlterTableStmt))
		ddl_seen_dropped();

	/* CONCURRENTLY commands end without a snapshot, but change no columns. */
	if (!ActiveSnapshotSet() || (is_drop && !drop_needs_check(trigger->parsetree)))
		return;

	if (trigger->tag == CMDTAG_IMPORT_FOREIGN_SCHEMA)
	{
		ddl_seen_imported(command_relations(false));
		return;
	}
	if (trigger->tag == CMDTAG_CREATE_SERVER)
	{
		server_created((CreateForeignServerStmt *) trigger->parsetree);
		return;
	}
	if (trigger->tag == CMDTAG_ALTER_SERVER)
	{
		server_altered(trigger->parsetree);
		return;
	}

	/* The command's own snapshot does not see what the command has done. */
	start = GetActiveSnapshot()->curcid;
	if (IsA(trigger->parsetree, AlterTableStmt))
		keep_restore_trigger((AlterTableStmt *) trigger->parsetree);
	if (IsA(trigger->parsetree, CommentStmt))
		comment_changed((CommentStmt *) trigger->parsetree, start);
	else if (IsA(trigger->parsetree, AlterDomainStmt))
		domain_altered((AlterDomainStmt *) trigger->parsetree, start);
	else if (IsA(trigger->parsetree, AlterEnumStmt))
		check_enum_change((AlterEnumStmt *) trigger->parsetree);
	else if (IsA(trigger->parsetree, CreateSchemaStmt))
		partitions_created(command_relations(false), trigger->parsetree, start);
	else if (!IsA(trigger->parsetree, CreateForeignTableStmt) &&
			 !IsA(trigger->parsetree, CreateStmt) && !IsA(trigger->parsetree, CreateTableAsStmt))
		relations_altered(command_relations(is_drop), trigger->parsetree, start, is_drop);
	else
	{
		foreach_oid(relid, command_relations(is_drop))
		{
			if (!is_lake_foreign_table(relid))
				continue;
			ddl_protect_main("create", get_rel_name(relid));
			table_created(relid, trigger->parsetree, start);
		}
		partitions_created(command_relations(false), trigger->parsetree, start);
	}
}

/*
 * The function of the extension's ddl_command_end and sql_drop event triggers.
 */
Datum
lakefdw_ddl_end(PG_FUNCTION_ARGS)
{
	return ddl_event_handle(fcinfo, command_ended);
}
