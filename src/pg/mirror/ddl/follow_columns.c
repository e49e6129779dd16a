/*
 * Giving the foreign table and the queue of a mirror the columns and the key of its source.
 *
 * A column of the foreign table keeps its field when it is renamed or retyped.  A new column has
 * no field_id, and is null in the lake until a refresh has added its field (evolve.c).  All rows
 * are marked as stale unless the command is known to have left their stored values alone.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_coerce.h"
#include "parser/parse_type.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/typemap.h"
#include "pg/ddl/table/column_field.h"
#include "pg/ddl/table/ddl_backfill.h"
#include "pg/ddl/table/ddl_cast.h"
#include "pg/ddl/type_users.h"
#include "pg/mirror/boundary.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/command_logger.h"
#include "pg/mirror/ddl/follow_columns.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_state.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/tiering/cold_columns.h"
#include "pg/mirror/tiering/late_rows.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

/* ---- what has changed ---- */

/* Would the lake table store the same values after a cast? */
static bool
cast_keeps_values(const ColumnDefinition *before, const ColumnDefinition *after)
{
	int32		old_typmod = before->typmod;
	int32		typmod = after->typmod;
	Oid			from = getBaseTypeAndTypmod(before->type_oid, &old_typmod);
	Oid			to = getBaseTypeAndTypmod(after->type_oid, &typmod);
	Node	   *value = (Node *) makeVar(1, 1, from, old_typmod, before->collation, 0);
	bool		is_text_to_text = (from == TEXTOID || from == VARCHAROID) &&
		(to == TEXTOID || to == VARCHAROID);

	if ((from == INT2OID && to == INT4OID) || (from == FLOAT4OID && to == FLOAT8OID) ||
		((from == INT2OID || from == INT4OID) && to == INT8OID))
		return true;
	if ((from == NUMERICOID || from == NUMERICARRAYOID) &&
		typemap_decimal_scale(old_typmod) != typemap_decimal_scale(typmod))
		return false;

	/* The lake does not store the padding of char(n). */
	if ((from == BPCHAROID || from == BPCHARARRAYOID) && old_typmod != typmod)
		return false;

	/* A geometry that gives up its SRID becomes a string. */
	if (extension_type_storage(from, old_typmod, true) != NULL &&
		extension_type_storage(to, typmod, true) == NULL)
		return false;
	if (from != to && !is_text_to_text)
		return false;
	return ddl_only_relabels(coerce_to_target_type(NULL, value, from, to, typmod, COERCION_EXPLICIT,
												   COERCE_IMPLICIT_CAST, -1));
}

/* Is USING absent, or just a cast of the column to its new type, as migration tools write it? */
static bool
is_plain_cast(const ColumnDef *clause, const ColumnDefinition *column)
{
	const Node *value = clause->raw_default;

	/*
	 * An analyzed USING clause is kept in clause->constraints; see
	 * ddl_cast.c.
	 */
	if (value == NULL)
		return clause->constraints == NIL;
	if (IsA(value, TypeCast))
	{
		Oid			type;
		int32		typmod;

		typenameTypeIdAndMod(NULL, ((const TypeCast *) value)->typeName, &type, &typmod);
		if (type != column->type_oid || (typmod != column->typmod && typmod >= 0))
			return false;
		value = ((const TypeCast *) value)->arg;
	}
	return IsA(value, ColumnRef) &&
		equal(llast(((const ColumnRef *) value)->fields),
			  makeString(pstrdup(column->key.attribute)));
}

/* Has the command given existing rows new values in the column at this index? */
static bool
changes_values(const TableChange *change, int index, const Node *statement)
{
	const ColumnDefinition *before = &change->before.columns[index];
	const ColumnDefinition *after = &change->after.columns[index];
	const AlterTableCmd *retype;

	if (after->key.attribute == NULL)
		return false;
	if (before->key.attribute == NULL)
		return ddl_backfill_expression(change, index, statement) != NULL;
	retype = ddl_find_subcommand(statement, AT_AlterColumnType, after->key.attribute);
	if (!cast_keeps_values(before, after))
		return true;
	if (retype != NULL && !is_plain_cast(castNode(ColumnDef, retype->def), after))
		return true;
	if (after->generation != NULL && !equal(before->generation, after->generation))
		return true;
	if (after->virtual_value != NULL && retype != NULL)
		return true;
	return !equal(before->virtual_value, after->virtual_value);
}

/* Can a new collation make values of the column at this index equal? */
static bool
merges_values(const TableChange *change, int index)
{
	Oid			collation = change->after.columns[index].collation;

	return OidIsValid(collation) && collation != change->before.columns[index].collation &&
		!get_collation_isdeterministic(collation);
}

/* ---- the foreign table and the queue ---- */

/* Was a column dropped with CASCADE, or by a cascade from another object? */
static bool
drops_with_cascade(const Node *statement, const char *column)
{
	const AlterTableCmd *drop = ddl_find_subcommand(statement, AT_DropColumn, column);

	return drop == NULL || drop->behavior == DROP_CASCADE;
}

/* Applies the change of the source's column at this index to the foreign table. */
static void
alter_column(const Mirror *mirror, const TableChange *change, int index, const Node *statement)
{
	const char *old_name = change->before.columns[index].key.attribute;
	const char *name = change->after.columns[index].key.attribute;

	/*
	 * A column can outlive that of the source; see mirror_before_drop().  Its
	 * privileges and views must not expose another column's values.
	 */
	if (name != NULL && !strings_equal(old_name, name) && get_attnum(mirror->target, name) > 0)
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_COLUMN),
				errmsg("column \"%s\" of mirror \"%s\" already exists",
					   name, get_rel_name(mirror->target)),
				errhint("Drop the mirror's column first."));
	if (old_name != NULL && get_attnum(mirror->target, old_name) == InvalidAttrNumber)
		return;					/* it is omitted, or has been set aside */
	if (name == NULL)
		mirror_drop_column(mirror, old_name,
						   drops_with_cascade(statement, old_name) ? DROP_CASCADE : DROP_RESTRICT);
	else if (old_name != NULL && strcmp(old_name, name) != 0)
		mirror_rename_column(mirror, old_name, name);
	else
		mirror_copy_column(mirror, name);
}

/* Has the command added, dropped, renamed, retyped or rewritten the column at this index? */
static bool
is_changed(const TableChange *change, int index, const Node *statement)
{
	const ColumnDefinition *before = &change->before.columns[index];
	const ColumnDefinition *after = &change->after.columns[index];

	if (before->key.attribute == NULL || after->key.attribute == NULL)
		return before->key.attribute != after->key.attribute;
	return strcmp(before->key.attribute, after->key.attribute) != 0 ||
		before->type_oid != after->type_oid || before->typmod != after->typmod ||
		before->collation != after->collation || changes_values(change, index, statement) ||
		ddl_find_subcommand(statement, AT_AlterColumnType, after->key.attribute) != NULL;
}

/* ---- the whole command ---- */

/* What a command has done to the source's columns.  The lists hold indexes into the change. */
typedef struct ColumnChanges
{
	List	   *changed;
	List	   *rewritten;		/* those with new values */
	bool		converts;		/* did any of these exist before? */
	bool		spoils_queue;	/* are its entries useless? */
	bool		alters_queue;	/* does it need other columns? */
} ColumnChanges;

/*
 * Does a column of the source declare other array dimensions than the foreign table's?  They
 * determine its lake type.
 */
static bool
dimensions_differ(const Mirror *mirror, const char *name)
{
	return Max(column_declared_dimensions(mirror->source, name), 1) !=
		Max(column_declared_dimensions(mirror->target, name), 1);
}

/* Returns which of the source's columns a command has changed, and what that does to the queue. */
static ColumnChanges
find_changes(const Mirror *mirror, const TableChange *change, const Node *statement)
{
	ColumnChanges result = {0};

	for (int i = 0; i < change->column_count; i++)
	{
		const char *old_name = change->before.columns[i].key.attribute;
		const char *name = change->after.columns[i].key.attribute;
		bool		is_key = mirror->has_key && old_name != NULL &&
			get_attnum(mirror->queue, old_name) > 0;
		bool		keeps_name = old_name != NULL && strings_equal(old_name, name);

		if (!is_changed(change, i, statement))
			continue;
		result.changed = lappend_int(result.changed, i);
		result.alters_queue |= (is_key || !mirror->has_key) && !IsA(statement, RenameStmt);
		result.spoils_queue |= is_key && (name == NULL || merges_values(change, i));

		if (changes_values(change, i, statement) || (keeps_name && dimensions_differ(mirror, name)))
		{
			result.rewritten = lappend_int(result.rewritten, i);
			result.converts |= old_name != NULL;

			/*
			 * A copy of the database keeps its queued keys when it adds a
			 * column, since giving them up can require a write to the lake.
			 */
			result.spoils_queue |= old_name != NULL || mirror->tiering_column == NULL ||
				mirror_may_write(mirror);
		}
	}
	return result;
}

/*
 * Follows a rename of the tiering column.  Raises 0A000 if the command has dropped the column or
 * rewritten its values, because the boundary would lose its meaning.
 */
static void
follow_tiering_column(Mirror *mirror, const TableChange *change, const ColumnChanges *columns)
{
	const char *column = mirror->tiering_column;
	ListCell   *cell;

	if (column == NULL)
		return;
	foreach(cell, columns->changed)
	{
		const char *old_name = change->before.columns[lfirst_int(cell)].key.attribute;
		const char *name = change->after.columns[lfirst_int(cell)].key.attribute;

		if (old_name == NULL || strcmp(old_name, column) != 0)
			continue;
		if (name == NULL || list_member_int(columns->rewritten, lfirst_int(cell)))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot drop or convert tiering column \"%s\" of table \"%s\"",
						   column, get_rel_name(mirror->source)),
					errhint("Move the cold rows back first with lake.stop_tiering()."));
		mirror->tiering_column = name;
		LockRelationOid(mirror->target, AccessExclusiveLock);
		mirror_store(mirror);
	}
}

/*
 * Renames the foreign table's columns that the source has dropped, so that they keep their cold
 * values, and returns their new names as C strings.  A column that was kept earlier is renamed
 * again if the source takes its name, since it must not lend its values to the new column.
 */
static List *
set_columns_aside(const Mirror *mirror, const TableChange *change, const ColumnChanges *columns)
{
	List	   *names = NIL;

	if (mirror->tiering_column == NULL)
		return NIL;
	foreach_int(index, columns->changed)
	{
		const char *old_name = change->before.columns[index].key.attribute;
		const char *name = change->after.columns[index].key.attribute;
		const char *taken = name != NULL ? name : old_name;

		LockRelationOid(mirror->target, AccessExclusiveLock);
		if (!strings_equal(old_name, name) && get_attnum(mirror->target, taken) > 0 &&
			cold_rows_exist(mirror))
			names = lappend(names, cold_columns_set_aside(mirror, taken));
	}
	return names;
}

/*
 * Reports the lake tables and sources that inherit from the foreign table or use its row type.  A
 * change of the foreign table fires no event trigger, so their lake tables would keep the old
 * values.
 *
 * This is normally an error.  But any role can use the row type, so another owner's table causes
 * only a warning, unless it could show the old values after the change.
 */
static void
check_dependents(const Mirror *mirror, CommandId start)
{
	const TableChange *change = ddl_read_change(mirror->target, start);
	bool		is_unsafe = ddl_may_reuse_name(change) || ddl_retypes_any_column(change);

	foreach_oid(member, with_descendants(list_make1_oid(mirror->target)))
	{
		foreach_oid(relid, lcons_oid(member, type_users(get_rel_type_id(member))))
		{
			bool		is_error;

			if (relid == mirror->target)
				continue;
			if (!is_lake_foreign_table(relid) && mirror_of_source(relid) == NULL)
				continue;
			is_error = is_unsafe || relid == member || relation_owner(relid) == mirror->owner;
			ereport(is_error ? ERROR : WARNING,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("lake table of \"%s\" cannot follow a change of the columns of mirror \"%s\"",
						   get_rel_name(relid), get_rel_name(mirror->target)),
					errdetail("The table inherits from the mirror or uses its row type."));
		}
	}
}

/*
 * Applies the changes of the source's columns to the foreign table, and to the cold rows if they
 * need new values.  Returns the names of the columns that set_columns_aside() has kept.
 */
static List *
alter_target(const Mirror *mirror, const TableChange *change, const ColumnChanges *columns,
			 const Node *statement)
{
	bool		writes_lake = columns->rewritten != NIL && cold_rows_exist(mirror);
	List	   *kept;
	ListCell   *cell;

	if (writes_lake)
		cold_columns_retype(mirror, change, columns->rewritten, statement);

	/* Drop the option lake_type where it does not suit the new type. */
	foreach_int(index, columns->changed)
	{
		const ColumnDefinition *column = &change->after.columns[index];
		AttrNumber	attnum = ddl_retypes_column(change, index) ?
			get_attnum(mirror->target, column->key.attribute) : 0;
		List	   *options = attnum > 0 ? GetForeignColumnOptions(mirror->target, attnum) : NIL;

		if (!column_allows_lake_type(column->type_oid, ddl_get_option(options, "lake_type")))
			ddl_store_column_options(mirror->target, attnum,
									 ddl_with_option(options, "lake_type", NULL));
	}
	kept = set_columns_aside(mirror, change, columns);
	foreach(cell, columns->changed)
	{
		int			index = lfirst_int(cell);

		if (!writes_lake || change->before.columns[index].key.attribute != NULL)
			alter_column(mirror, change, index, statement);
		else
			cold_columns_add(mirror, change, index, statement);
	}
	if (!writes_lake)
		return kept;
	foreach(cell, columns->rewritten)
	{
		const ColumnDefinition *column = &change->after.columns[lfirst_int(cell)];

		/* A change of type casts stored values instead of recomputing them. */
		if (column->virtual_value != NULL ||
			(column->generation != NULL &&
			 !equal(change->before.columns[lfirst_int(cell)].generation, column->generation)))
			cold_columns_generate(mirror, change, lfirst_int(cell));
	}
	return kept;
}

/*
 * Raises 23502 if a cold row is null in a column that the command has made NOT NULL, or in a NOT
 * NULL column that it has rewritten.  A restore needs no exemption, since it sets NOT NULL before
 * the table becomes a source.
 */
static void
check_not_null(const Mirror *mirror, const TableChange *change, const List *rewritten)
{
	for (int i = 0; i < change->column_count; i++)
	{
		if (change->after.columns[i].not_null &&
			(!change->before.columns[i].not_null || list_member_int(rewritten, i)) &&
			cold_rows_exist(mirror))
			cold_columns_check_not_null(mirror, change->after.columns[i].key.attribute);
	}
}

/*
 * Locks the mirror in order to replace its queue, and marks the rows that the entries stood for as
 * stale.  Returns true if cold_columns_isolate() has deleted the lake's copies of the hot rows, so
 * that the command must end with a refresh.
 */
static bool
give_up_queue(const Mirror *mirror, const ColumnChanges *columns, const Node *statement)
{
	bool		has_cold_rows;
	bool		is_stale;

	mirror_lock_definition(mirror);
	LockRelationOid(mirror->source, AccessExclusiveLock);
	LockRelationOid(mirror->queue, AccessExclusiveLock);
	has_cold_rows = mirror_has_cold_rows(mirror);
	PushActiveSnapshot(GetLatestSnapshot());
	is_stale = columns->rewritten != NIL || has_cold_rows ||
		mirror_queue_count(mirror, GetActiveSnapshot(), 1) > 0;
	PopActiveSnapshot();

	/*
	 * Leave an unused mirror in MIRROR_SCHEMA_ONLY unmarked.  A mark would
	 * keep the dump that adds the key from restoring the boundary.
	 */
	if (is_stale || mirror->phase != MIRROR_SCHEMA_ONLY)
		mirror_state_mark_stale(mirror->target, is_stale ? MIRROR_ALL_ROWS : MIRROR_NO_ROWS, true);

	/* DROP ... CASCADE has already taken a column of the key from the queue. */
	if (columns->changed != NIL && !IsA(statement, AlterTableStmt))
		follow_check_no_cold_rows(mirror);
	return has_cold_rows && cold_columns_isolate(mirror, statement, columns->converts);
}

void
follow_check_no_cold_rows(const Mirror *mirror)
{
	if (cold_rows_exist(mirror))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot convert the cold rows of mirror \"%s\"",
					   get_rel_name(mirror->target)),
				errhint("Its owner or a superuser can replace the column with one of a new type, move the cold rows back with lake.stop_tiering(%1$s), or stop protecting them with lake.drop_mirror(%1$s).",
						quote_literal_cstr(ddl_quoted_name(mirror->target))));
}

/*
 * Rejects the changes of a row type that cold rows cannot follow.  Their values cannot be kept for
 * a dropped attribute, and the text of a range would lack a new one.  A rename must reach the lake
 * at once, which it does not if an unrelated role makes it (ddl/ddl.c).
 */
void
follow_attributes(const Mirror *mirror, const TableChange *type)
{
	bool		is_related = mirror->owner == relation_owner(type->relid) ||
		is_member_of_role_nosuper(GetUserId(), mirror->owner);

	mirror_state_mark_stale(mirror->target, MIRROR_NO_ROWS, false);
	for (int i = 0; i < type->column_count; i++)
	{
		const char *old_name = type->before.columns[i].key.attribute;
		const char *name = type->after.columns[i].key.attribute;
		bool		is_unfollowable;

		if (strings_equal(old_name, name) || !cold_rows_exist(mirror))
			continue;
		if (old_name == NULL)
			is_unfollowable = list_member_oid(range_users(get_rel_type_id(type->relid)),
											  mirror->target);
		else
			is_unfollowable = name == NULL || !is_related;
		if (is_unfollowable)
			follow_check_no_cold_rows(mirror);
	}
}

void
follow_columns(Mirror *mirror, const Node *statement, CommandId start)
{
	const TableChange *change = ddl_read_statement(mirror->source, statement, start);
	ColumnChanges columns = find_changes(mirror, change, statement);
	bool		needs_refresh = false;
	List	   *key;
	List	   *kept;

	if (columns.changed != NIL && mirror->owner != relation_owner(mirror->source))
		mirror_check(mirror);
	if (get_attnum(mirror->source, MIRROR_TIME_COLUMN) != InvalidAttrNumber)
		mirror_check_source(mirror->source);
	follow_tiering_column(mirror, change, &columns);
	key = mirror_choose_key(mirror);
	if (mirror->phase == MIRROR_TIERED)
		mirror_check_tiering_key(mirror, true);

	/*
	 * Replace the queue if the key has changed, but not for the indexes of a
	 * restore.  A dump restores the queue with its key, and then creates the
	 * indexes in any order.  The claim compares the result.
	 */
	if (!IsA(statement, RenameStmt) && (columns.changed != NIL || mirror->phase != MIRROR_RESTORED))
		columns.spoils_queue |= !mirror_has_key(mirror, key);
	if (columns.spoils_queue)
		needs_refresh = give_up_queue(mirror, &columns, statement);
	kept = alter_target(mirror, change, &columns, statement);
	if (columns.changed != NIL)
		check_dependents(mirror, start);
	if (columns.spoils_queue || columns.alters_queue)
		mirror_create_queue(mirror, key, !columns.spoils_queue);
	if (columns.changed != NIL)
		mirror_state_mark_stale(mirror->target, MIRROR_NO_ROWS, true);
	if (columns.rewritten != NIL)
		mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	history_follow_columns(mirror, change, statement, columns.converts);

	/* With its new key, an old row of the source could replace a cold row. */
	if (columns.spoils_queue)
		late_rows_check_attached(mirror, mirror->source);
	if (needs_refresh)
		cold_columns_finish(mirror->target);
	else if (columns.spoils_queue)
		mirror_queue_late_rows(mirror);
	check_not_null(mirror, change, columns.rewritten);
	foreach_ptr(const char, name, kept)
		cold_columns_release(mirror, name);
}
