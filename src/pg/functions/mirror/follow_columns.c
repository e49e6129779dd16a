/*
 * Giving the foreign table and the queue of a mirror the columns and the key of its source.
 *
 * A column of the foreign table keeps its field when it is renamed or retyped.  A new column has
 * no field_id, and is null in the lake until a refresh has added its field (evolve.c).  All rows
 * are marked as stale unless the command is known to have left their stored values alone.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_coerce.h"
#include "parser/parse_type.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/commands/ddl_backfill.h"
#include "pg/commands/ddl_cast.h"
#include "pg/datum/typemap.h"
#include "pg/functions/mirror/follow_columns.h"
#include "pg/functions/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_state.h"
#include "pg/util/lake_objects.h"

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

	if ((from == INT2OID && to == INT4OID) || (from == FLOAT4OID && to == FLOAT8OID) ||
		((from == INT2OID || from == INT4OID) && to == INT8OID))
		return true;
	if (from == NUMERICOID && typemap_decimal_scale(old_typmod) != typemap_decimal_scale(typmod))
		return false;
	return (from == to ||
			((from == TEXTOID || from == VARCHAROID) && (to == TEXTOID || to == VARCHAROID))) &&
		ddl_only_relabels(coerce_to_target_type(NULL, value, from, to, typmod, COERCION_EXPLICIT,
												COERCE_IMPLICIT_CAST, -1));
}

/* Is USING absent, or just a cast of the column to its new type, as migration tools write it? */
static bool
is_plain_cast(const ColumnDef *clause, const ColumnDefinition *column)
{
	const Node *value = clause->raw_default;

	/* See ddl_cast.c for constraints. */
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
		equal(((const ColumnRef *) value)->fields,
			  list_make1(makeString(pstrdup(column->key.attribute))));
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
	return !cast_keeps_values(before, after) ||
		(retype != NULL && !is_plain_cast(castNode(ColumnDef, retype->def), after)) ||
		(after->generation != NULL && !equal(before->generation, after->generation)) ||
		!equal(before->virtual_value, after->virtual_value);
}

/* Does a condition that is waiting for a refresh seem to use this column? */
static bool
is_in_condition(const Mirror *mirror, const char *column)
{
	ListCell   *cell;

	foreach(cell, mirror_state_read(mirror->name, NULL).stale)
	{
		if (strcmp(lfirst(cell), MIRROR_NO_ROWS) != 0 &&
			(strstr(lfirst(cell), column) != NULL || strchr(column, '"') != NULL))
			return true;
	}
	return false;
}

/* ---- the foreign table and the queue ---- */

static bool
has_column(Oid relid, const char *name)
{
	return list_member(mirror_columns(relid), makeString(pstrdup(name)));
}

static bool
drops_with_cascade(const Node *statement, const char *column)
{
	const AlterTableCmd *drop = ddl_find_subcommand(statement, AT_DropColumn, column);

	return drop == NULL || drop->behavior == DROP_CASCADE;
}

/* Applies the change of the source's column at this index to the foreign table or the queue. */
static void
alter_column(Oid relid, bool adds, const TableChange *change, int index, const Node *statement)
{
	const char *old_name = change->before.columns[index].key.attribute;
	const char *name = change->after.columns[index].key.attribute;

	if (old_name != NULL && !has_column(relid, old_name))
		return;
	if (name == NULL)
		mirror_alter(relid, psprintf("DROP %s%s", quote_identifier(old_name),
									 drops_with_cascade(statement, old_name) ? " CASCADE" : ""));
	else if (old_name != NULL && strcmp(old_name, name) != 0)
		mirror_alter(relid, psprintf("RENAME %s TO %s", quote_identifier(old_name),
									 quote_identifier(name)));
	else if (old_name != NULL || adds)
		mirror_copy_column(change->relid, relid, name);
}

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

/*
 * Does the queue have the columns that it should?  A parallel restore can create the links before
 * the key's index.
 */
static bool
has_right_key(const Mirror *mirror, const List *key, bool has_changed)
{
	List	   *columns = mirror_columns(mirror->queue);

	if (key == NIL)
		return !mirror->has_key || (session_restores_dump() && !has_changed);
	return mirror->has_key && list_difference(key, columns) == NIL &&
		list_difference(columns, key) == NIL;
}

/* ---- cold rows ---- */

static bool
has_cold_rows(const Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->name, NULL);

	return state.is_tiered && state.tiering.boundary != DT_NOBEGIN;
}

void
follow_check_no_cold_rows(const Mirror *mirror)
{
	if (has_cold_rows(mirror))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot convert the cold rows of mirror \"%s\"", get_rel_name(mirror->target)),
				errhint("Add a new column, and fill it in the source and in the mirror."));
}

/* Cold rows cannot be copied again, so some changes of a column are refused. */
static void
follow_tiering(const Mirror *mirror, const TableChange *change, int index, const Node *statement)
{
	const ColumnDefinition *before = &change->before.columns[index];
	const ColumnDefinition *after = &change->after.columns[index];
	const char *column = mirror_tiering_column(mirror->target);
	bool		is_rewritten = changes_values(change, index, statement);

	if (column != NULL && before->key.attribute != NULL && strcmp(before->key.attribute, column) == 0)
	{
		if (after->key.attribute == NULL || is_rewritten)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot drop or convert tiering column \"%s\" of table \"%s\"",
						   column, get_rel_name(mirror->source)));
		mirror_set_option(mirror->target, "tiering_column", after->key.attribute);
	}
	else if (is_rewritten && before->key.attribute != NULL)
		follow_check_no_cold_rows(mirror);
	else if (is_rewritten && has_cold_rows(mirror))
		ereport(WARNING,
				errmsg("column \"%s\" is null in the cold rows of mirror \"%s\"",
					   after->key.attribute, get_rel_name(mirror->target)),
				errhint("After the next refresh, an UPDATE of the mirror can set it."));
}

/* Below the boundary, only the old key tells which lake rows are copies of the source's. */
static void
check_key_change(const Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->name, NULL);
	Boundary	boundary = boundary_of(mirror, &state);
	const char *column = quote_identifier(boundary.column);

	if (boundary_query(relation_owner(mirror->source),
					   psprintf("SELECT FROM (SELECT %s FROM %s UNION ALL SELECT %s FROM ONLY %s) s"
								" WHERE %s AND isfinite(%s) LIMIT 1",
								column, mirror_quoted_name(mirror->source),
								column, mirror_quoted_name(mirror->queue),
								boundary_sql(&boundary, "<", boundary.value), column), NULL, NULL) > 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot change the key of table \"%s\" while it has rows below the tiering boundary",
					   get_rel_name(mirror->source)),
				errhint("Call lake.refresh_mirrors() to move them to the lake first."));
}

void
follow_columns(const Mirror *mirror, const Node *statement, CommandId start)
{
	const TableChange *change = ddl_read_change(mirror->source, start);
	List	   *changed = NIL;
	bool		is_stale = false;
	bool		needs_queue = mirror->has_key && has_cold_rows(mirror);
	List	   *key;
	ListCell   *cell;

	for (int i = 0; i < change->column_count; i++)
	{
		const char *old_name = change->before.columns[i].key.attribute;

		if (!is_changed(change, i, statement))
			continue;
		changed = lappend_int(changed, i);
		follow_tiering(mirror, change, i, statement);
		is_stale |= changes_values(change, i, statement) ||
			(old_name != NULL && is_in_condition(mirror, old_name));
	}
	foreach(cell, changed)
	{
		int			index = lfirst_int(cell);

		alter_column(mirror->target, true, change, index, statement);
		if (!is_stale || needs_queue)
			alter_column(mirror->queue, !mirror->has_key && change->after.columns[index].is_stored,
						 change, index, statement);
	}
	key = mirror_choose_key(mirror->source);
	if (key != NIL && mirror_tiering_column(mirror->target) != NULL)
		key = list_append_unique(key, makeString(pstrdup(mirror_tiering_column(mirror->target))));
	if ((is_stale && !needs_queue) || !has_right_key(mirror, key, changed != NIL))
	{
		LockRelationOid(mirror->target, AccessExclusiveLock);
		LockRelationOid(mirror->source, AccessExclusiveLock);
		LockRelationOid(mirror->queue, AccessExclusiveLock);
		PushActiveSnapshot(GetLatestSnapshot());
		if (needs_queue)
			check_key_change(mirror);
		is_stale |= mirror_queue_count(mirror, GetActiveSnapshot(), 1) > 0;
		PopActiveSnapshot();
		mirror_replace_queue(mirror, key);
	}
	else if (changed == NIL)
		return;
	mirror_state_mark_stale(mirror->name, is_stale ? MIRROR_ALL_ROWS : MIRROR_NO_ROWS, true);
}
