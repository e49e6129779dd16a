/*
 * The limits of an UPDATE or DELETE on the mirror of a transparent table.
 *
 * Such a statement changes cold rows in the lake, which is much faster for many rows than recalling
 * them.  But the server does not see those changes, so it can neither enforce the source's
 * constraints, nor compute its generated columns, nor publish them.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "catalog/partition.h"
#include "catalog/pg_publication.h"
#include "catalog/pg_type.h"
#include "commands/trigger.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "storage/predicate.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/typcache.h"

#include "pg/mirror/cold_change.h"
#include "pg/mirror/cold_keys.h"
#include "pg/mirror/key_summary.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/transparency.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"

/* Returns the columns that a table's CHECK constraints and generated columns depend on. */
static Bitmapset *
columns_in_expressions(TupleDesc desc)
{
	const TupleConstr *constraints = desc->constr;
	Bitmapset  *columns = NULL;

	for (int i = 0; constraints != NULL && i < constraints->num_check; i++)
		pull_varattnos(stringToNode(constraints->check[i].ccbin), 1, &columns);
	for (int i = 0; constraints != NULL && i < constraints->num_defval; i++)
		pull_varattnos(stringToNode(constraints->defval[i].adbin), 1, &columns);
	return columns;
}

/* Does the server check or compute anything when a column of a table is updated? */
static bool
is_constrained(const Mirror *mirror, Relation rel, AttrNumber attnum)
{
	Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	int			member = attnum - FirstLowInvalidHeapAttributeNumber;
	Bitmapset  *used = columns_in_expressions(RelationGetDescr(rel));

	foreach_ptr(const ColdKey, key, cold_keys_of(mirror->source, RelationGetRelid(rel)))
		used = bms_add_members(used, key->columns);
	return column->attnotnull || column->attgenerated || bms_is_member(member, used) ||
		bms_is_member(InvalidAttrNumber - FirstLowInvalidHeapAttributeNumber, used) ||
		has_partition_attrs(rel, bms_make_singleton(member), NULL) ||
		get_typtype(column->atttypid) == TYPTYPE_DOMAIN;
}

static bool
is_referenced(Relation rel)
{
	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
	{
		if (RI_FKey_trigger_type(rel->trigdesc->triggers[i].tgfoid) == RI_TRIGGER_PK)
			return true;
	}
	return false;
}

/* Returns why one table of the source forbids the statement, or NULL. */
static const char *
find_obstacle(const Mirror *mirror, Relation rel, const List *updated)
{
	const char *name = RelationGetRelationName(rel);
	PublicationDesc publications;

	RelationBuildPublicationDesc(rel, &publications);
	if (updated == NIL ? publications.pubactions.pubdelete : publications.pubactions.pubupdate)
		return psprintf(_("The subscribers of table \"%s\" would not receive the change."), name);
	if (updated == NIL && is_referenced(rel))
		return psprintf(_("A foreign key refers to table \"%s\"."), name);
	foreach_int(target_attnum, updated)
	{
		const char *column = get_attname(mirror->target, target_attnum, false);
		AttrNumber	attnum = get_attnum(RelationGetRelid(rel), column);

		if (attnum > 0 && is_constrained(mirror, rel, attnum))
			return psprintf(_("A constraint or a generated column of table \"%s\" depends on column \"%s\"."),
							name, column);
	}
	return NULL;
}

/* Removes the summaries of the keys that have been dropped, whose columns can now be updated. */
static void
forget_dropped_keys(const Mirror *mirror)
{
	List	   *keys = cold_keys_of_all_tables(mirror->source);

	if (key_summary_has_others(mirror->target, keys) && refresh_lock_target(mirror->target) != NULL)
		key_summary_keep(mirror->target, keys);
}

/* The source is locked as for any write, so that no constraint is added until the commit. */
void
cold_change_check(const Mirror *mirror, const List *updated)
{
	if (!mirror_is_transparent(mirror))
		return;
	foreach_oid(relid, mirror_source_tables(mirror->source, RowExclusiveLock))
	{
		Relation	rel = table_open(relid, NoLock);
		const char *obstacle = find_obstacle(mirror, rel, updated);

		if (obstacle != NULL)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot make this change through mirror \"%s\"",
						   get_rel_name(mirror->target)),
					errdetail_internal("%s", obstacle),
					errhint("Run the statement on table %s instead.",
							ddl_quoted_name(mirror->source)));

		/* A serializable transaction may have read one of the rows while it was hot. */
		CheckTableForSerializableConflictIn(rel);
		table_close(rel, NoLock);
	}
	if (updated != NIL)
		forget_dropped_keys(mirror);
}

/* RowCallback: stores a bigint, which may be null, in the int64 arg. */
static void
receive_checksum(TupleTableSlot *row, void *arg)
{
	bool		is_null;
	Datum		value = slot_getattr(row, 1, &is_null);

	*(int64 *) arg = is_null ? 0 : DatumGetInt64(value);
}

/* Returns a checksum of the old rows and queue entries that a snapshot sees. */
static int64
old_rows_checksum(const Mirror *mirror, const Boundary *boundary, Snapshot snapshot)
{
	QueryScope	scope = {0};
	const char *is_old = boundary_sql(boundary, "<", boundary->value);
	const char *sql = psprintf("SELECT sum(hash) FROM (SELECT hashtid(ctid) # hashoid(tableoid) AS hash"
							   " FROM %s s WHERE %s UNION ALL SELECT 1 FROM %s q WHERE %s) r",
							   mirror_table_sql(&scope, mirror->source), is_old,
							   mirror_table_sql(&scope, mirror->queue), is_old);
	int64		checksum;

	PushCopiedSnapshot(snapshot);
	UpdateActiveSnapshotCommandId();
	(void) mirror_run_query(mirror, internal_select(&scope, sql, list_make1_oid(INT8OID)),
							receive_checksum, &checksum);
	PopActiveSnapshot();
	return checksum;
}

/*
 * The statement has excluded further recalls by now.  But it would overwrite the lake's copy of a
 * row that was recalled between its snapshot and that lock.
 */
bool
cold_change_is_current(const QueryDesc *query)
{
	if (!compat_has_result_relations(query->plannedstmt) || !transparency_is_in_use())
		return true;
	foreach_int(index, compat_result_relations(query->plannedstmt))
	{
		const RangeTblEntry *rte = rt_fetch(index, query->plannedstmt->rtable);
		const Mirror *mirror = rte->relkind == RELKIND_FOREIGN_TABLE ? mirror_get(rte->relid) : NULL;
		Boundary	boundary;
		int64		seen;

		if (mirror == NULL || !mirror_is_transparent(mirror) || mirror->phase != MIRROR_TIERED ||
			mirror_writer_of(rte->relid) != NULL)
			continue;
		boundary = transparency_boundary(mirror, query->snapshot);
		seen = old_rows_checksum(mirror, &boundary, query->snapshot);
		if (seen != old_rows_checksum(mirror, &boundary, GetLatestSnapshot()))
			return false;
	}
	return true;
}
