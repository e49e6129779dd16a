/*
 * Reading and changing the cold rows of a tiered mirror in its lake table.
 *
 * All access of lakefdw's own to those rows goes through here, apart from the scans of queries.
 *
 * A user's UPDATE or DELETE on the mirror is much faster for many rows than recalling them.  But
 * the server does not see those changes, so it can neither enforce the source's constraints, nor
 * compute its generated columns, nor publish them.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/partition.h"
#include "catalog/pg_publication.h"
#include "catalog/pg_subscription_rel.h"
#include "catalog/pg_type.h"
#include "commands/trigger.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "storage/predicate.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/typcache.h"

#include "pg/ddl/table/ddl_definition.h"
#include "pg/mirror/boundary.h"
#include "pg/mirror/cold/cold_keys.h"
#include "pg/mirror/cold/key_summary.h"
#include "pg/mirror/cold/repack.h"
#include "pg/mirror/cold/tier_lock.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/log/kept_history.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/stale_rows.h"
#include "pg/mirror/transparency.h"
#include "pg/transaction/lock.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "table/history.h"

/* How long cold rows that were removed in bulk can be recovered */
#define RECOVERY_MS (7 * USECS_PER_DAY / 1000)

const LakeRelation *
cold_rows_open_table(const Mirror *mirror)
{
	SavedIdentity caller = mirror_writer_become(mirror);
	LakeOpen	how = {.snapshot = GetActiveSnapshot(), .without_columns = true};
	const LakeRelation *relation = lake_relation_open(mirror->target, &how);

	identity_restore(&caller);
	return relation;
}

bool
cold_rows_exist(const Mirror *mirror)
{
	if (mirror->phase == MIRROR_SCHEMA_ONLY)
	{
		ddl_push_snapshot();
		boundary_check(mirror, cold_rows_open_table(mirror));
		PopActiveSnapshot();
	}
	return mirror_has_cold_rows(mirror);
}

void
cold_rows_read(const Mirror *mirror, void (*function) (void *arg), void *arg)
{
	MirrorWriter writer = {.mirror = mirror, .number = MIRROR_COLD_CHANGE, .reads_cold_rows = true};

	mirror_writer_run(&writer, function, arg);
}

/* Calls function(arg), for which the foreign table is an ordinary lake table. */
static void
use_lake_table(const Mirror *mirror, void (*function) (void *arg), void *arg)
{
	MirrorWriter writer = {.mirror = mirror, .number = MIRROR_COLD_CHANGE};

	mirror_writer_run(&writer, function, arg);
}

void
cold_rows_change(const Mirror *mirror, void (*function) (void *arg), void *arg)
{
	tier_lock_cold_change(mirror->target);
	use_lake_table(mirror, function, arg);
}

void
cold_rows_retain_version_for(Oid target, const LakeSnapshot *version, const char *name, int64 ms)
{
	const LakeRelation *relation;
	const SnapshotRef *old;
	HistoryChange tag = {
		.kind = HISTORY_SET_REF, .ref = name, .is_tag = true, .snapshot_id = version->id,
		.seen_id = -1, .max_snapshot_age_ms = -1, .min_snapshots_to_keep = -1
	};

	/* Add the age of the snapshot, from which that of a tag is counted. */
	tag.max_ref_age_ms = ms + Max(lake_now_ms() - Max(version->timestamp_ms, 0), 0);
	ddl_push_snapshot();
	relation = history_open(target, InvalidOid);
	if ((old = table_find_ref(lake_current_arena(), relation->table, name)) != NULL)
		tag.seen_id = old->snapshot_id;
	(void) history_change_add(relation, &tag, NULL);
	PopActiveSnapshot();
}

void
cold_rows_retain_version(Oid target, const LakeSnapshot *version, const char *name)
{
	cold_rows_retain_version_for(target, version, name, RECOVERY_MS);
}

/* The arguments and the result of mirror_run_query() */
typedef struct LakeQuery
{
	const Mirror *mirror;
	Query	   *query;
	RowCallback callback;
	void	   *arg;
	uint64		rows;
} LakeQuery;

/* Runs the LakeQuery arg, and stores its number of rows. */
static void
run_lake_query(void *arg)
{
	LakeQuery  *run = arg;

	run->rows = mirror_run_query(run->mirror, run->query, run->callback, run->arg);
}

uint64
cold_rows_query_lake(const Mirror *mirror, Query *query, RowCallback callback, void *arg)
{
	LakeQuery	run = {.mirror = mirror, .query = query, .callback = callback, .arg = arg};
	SavedIdentity caller = mirror_writer_become(mirror);

	use_lake_table(mirror, run_lake_query, &run);
	identity_restore(&caller);
	return run.rows;
}

uint64
cold_rows_visit(const Mirror *mirror, QueryScope *scope, const char *sql, const List *types,
				RowCallback callback, void *arg)
{
	LakeQuery	run = {.mirror = mirror, .callback = callback, .arg = arg};
	SavedIdentity caller;

	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	run.query = internal_select(scope, sql, types);
	caller = mirror_writer_become(mirror);

	/* The transaction can be pinned to a version that lacks some cold values. */
	lock_check_snapshot(mirror->target);
	cold_rows_read(mirror, run_lake_query, &run);
	identity_restore(&caller);
	PopActiveSnapshot();
	return run.rows;
}

uint64
cold_rows_count(const Mirror *mirror, QueryScope *scope, const char *condition)
{
	const char *rows = mirror_rows_sql(scope, mirror->target, NIL);

	return cold_rows_visit(mirror, scope, psprintf("%s WHERE %s", rows, condition), NIL, NULL,
						   NULL);
}

/* ---- UPDATE and DELETE on the mirror of a transparent table ---- */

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
			return psprintf(
							_("A constraint or a generated column of table \"%s\" depends on column \"%s\"."),
							name, column);
	}
	return NULL;
}

/* Removes the summaries of the keys that have been dropped, whose columns can now be updated. */
static void
forget_dropped_keys(const Mirror *mirror)
{
	List	   *keys = cold_keys_of_all_tables(mirror->source);

	if (key_summary_has_others(mirror->target, keys) && mirror_writer_lock(mirror->target) != NULL)
		key_summary_keep(mirror->target, keys);
}

/* The source is locked as for any write, so that no constraint is added until the commit. */
void
cold_rows_check_change(const Mirror *mirror, const List *updated)
{
	if (!mirror_is_transparent(mirror))
		return;
	foreach_oid(relid, mirror_source_tables(mirror->source, RowExclusiveLock))
	{
		Relation	rel = table_open(relid, NoLock);
		const char *obstacle = kept_history_get(mirror->source) != NULL ?
			_("The history of its source would miss the change.") :
			find_obstacle(mirror, rel, updated);

		if (obstacle != NULL)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot make this change through mirror \"%s\"",
						   get_rel_name(mirror->target)),
					errdetail_internal("%s", obstacle),
					errhint("Run the statement on table %s instead.",
							ddl_quoted_name(mirror->source)));

		/*
		 * A serializable transaction may have read one of the rows while it
		 * was hot.
		 */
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
	const char *sql = psprintf("SELECT sum(hash) FROM"
							   " (SELECT hashtid(ctid) # hashoid(tableoid) AS hash"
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
cold_rows_are_current(const QueryDesc *query)
{
	if (!compat_has_result_relations(query->plannedstmt) || !transparency_is_in_use())
		return true;
	foreach_int(index, compat_result_relations(query->plannedstmt))
	{
		const RangeTblEntry *rte = rt_fetch(index, query->plannedstmt->rtable);
		const Mirror *mirror = rte->relkind == RELKIND_FOREIGN_TABLE ?
			mirror_get(rte->relid) : NULL;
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

/* ---- the source's old rows, after another engine's commit ---- */

/* Does a subscription feed the source?  Its rows must then stay, to receive their changes. */
static bool
is_subscribed(const Mirror *mirror)
{
	bool		is_found = false;

	foreach_oid(relid, mirror_source_tables(mirror->source, AccessShareLock))
	{
		SysScanDesc scan = system_scan(SubscriptionRelRelationId,
									   SubscriptionRelSrrelidSrsubidIndexId,
									   Anum_pg_subscription_rel_srrelid, relid, NULL);

		while (system_next(scan) != NULL)
			is_found = true;
	}
	return is_found;
}

/* Returns a query for those of some rows of the source that are old and not queued. */
static char *
unqueued_rows_sql(QueryScope *scope, const Mirror *mirror, const Boundary *boundary,
				  const char *rows)
{
	return psprintf("SELECT * FROM (%s WHERE %s) s WHERE NOT EXISTS (SELECT FROM %s q WHERE %s)",
					rows, boundary_sql(boundary, "<", boundary->value),
					mirror_table_sql(scope, mirror->queue), mirror_same_key_sql(scope, mirror));
}

/* RowCallback: raises 55000 for a row, whose only column is its key.  arg is the Mirror. */
static void
report_conflict(TupleTableSlot *row, void *arg)
{
	const Mirror *mirror = arg;

	slot_getallattrs(row);
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("refresh of mirror \"%s\" could undo another engine's change",
				   get_rel_name(mirror->target)),
			errdetail("The lake table lacks the source's version of old row (%s)=%s.",
					  mirror_column_list_sql(mirror_columns(mirror->queue)),
					  TextDatumGetCString(row->tts_values[0])),
			errhint("Delete each such row from table %s, or update it with the values that it should have.",
					ddl_quoted_name(mirror->source)));
}

/* Raises 55000 if an old row of the source is not queued, and differs from the lake table. */
static void
check_old_rows(const Mirror *mirror, const Boundary *boundary)
{
	QueryScope	scope = {0};
	List	   *columns = mirror_columns(mirror->source);
	const char *local = unqueued_rows_sql(&scope, mirror, boundary,
										  mirror_source_rows_sql(&scope, mirror, columns));
	const char *same_key = mirror_same_key_sql(&scope, mirror);

	/* Select the lake's rows by key first, so that few need to be formatted. */
	const char *lake = psprintf("SELECT * FROM (%s) s WHERE EXISTS (SELECT FROM (%s) q WHERE %s)",
								boundary_rows_sql(&scope, mirror->target, columns, boundary),
								local, same_key);
	const char *sql = psprintf("SELECT ROW(%s)::text FROM (%s) s WHERE NOT EXISTS"
							   " (SELECT FROM (%s) q"
							   " WHERE %s AND ROW(s.*)::text = ROW(q.*)::text COLLATE \"C\")",
							   mirror_column_list_sql(mirror_columns(mirror->queue)), local, lake,
							   same_key);

	(void) mirror_run_query(mirror, internal_select(&scope, sql, list_make1_oid(TEXTOID)),
							report_conflict, unconstify(Mirror *, mirror));
}

typedef struct Removal
{
	const Mirror *mirror;
	bool		has_begun;
} Removal;

/* RowCallback: evicts the row with a tableoid and a ctid.  arg is the Removal. */
static void
evict_row(TupleTableSlot *row, void *arg)
{
	Removal    *self = arg;
	Relation	rel;

	if (!self->has_begun)
		tier_lock_eviction(self->mirror->target);
	self->has_begun = true;
	slot_getallattrs(row);
	rel = table_open(DatumGetObjectId(row->tts_values[0]), RowExclusiveLock);
	repack_check_eviction(rel);
	if (!try_move_row_out(rel, (ItemPointer) DatumGetPointer(row->tts_values[1])))
		ereport(ERROR,
				errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				errmsg("could not obtain lock on row in relation \"%s\"",
					   RelationGetRelationName(rel)),
				errdetail("Another engine may have changed the row in the lake."));
	table_close(rel, NoLock);
}

/* Evicts the old rows of the source that are not queued, and returns whether there were any. */
static bool
evict_old_rows(const Mirror *mirror, const Boundary *boundary)
{
	QueryScope	scope = {0};
	Removal		removal = {mirror};
	List	   *columns = list_concat(list_make2(makeString("tableoid"), makeString("ctid")),
									  mirror_columns(mirror->queue));
	const char *sql = psprintf("SELECT s.tableoid, s.ctid FROM (%s) s",
							   unqueued_rows_sql(&scope, mirror, boundary,
												 mirror_rows_sql(&scope, mirror->source, columns)));

	return mirror_run_query(mirror, internal_select(&scope, sql, list_make2_oid(OIDOID, TIDOID)),
							evict_row, &removal) > 0;
}

/*
 * The refresh is about to copy all rows of the source again, so a row that a statement has only
 * locked would undo the engine's change.  Evicting the row leaves the lake's version, if any.  But
 * if rows are stale or the history has expired, the source may have the only copy of a change.
 */
void
cold_rows_keep_changes(const Mirror *mirror, VersionMatch match)
{
	MirrorState state;
	Boundary	boundary;

	if ((match != VERSION_CHANGED && match != VERSION_EXPIRED) || !mirror_is_transparent(mirror) ||
		mirror->phase != MIRROR_TIERED || !mirror->has_key || !mirror_has_cold_rows(mirror))
		return;

	/* The snapshot must see every recall of a former version. */
	tier_lock_cold_change(mirror->target);
	PushCopiedSnapshot(GetLatestSnapshot());
	state = mirror_state_read(mirror->target, GetActiveSnapshot());
	boundary = boundary_of(mirror, &state);
	if (match == VERSION_EXPIRED || stale_rows_sql(&(QueryScope) {0}, mirror, &state) != NULL ||
		is_subscribed(mirror))
		check_old_rows(mirror, &boundary);
	else if (evict_old_rows(mirror, &boundary))
	{
		state.tiering.refresh = state.refresh;
		mirror_state_set_tiering(mirror->target, &state.tiering);
	}
	PopActiveSnapshot();
}
