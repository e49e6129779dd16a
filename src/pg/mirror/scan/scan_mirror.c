/*
 * The lake's half of a scan of a mirror.
 *
 * If the lake and the source each supplied the rows that they found current, a row could appear
 * twice or not at all.  So one decision, under the query's snapshot, divides the rows.
 *
 * 1. Normally this scan hides the rows whose keys are queued, and queue_scan.c reads those
 * from the source.
 *
 * 2. If the queue may not list every difference, or the matching version of the lake table
 * cannot be read, this scan is bypassed and the source supplies all rows.  So it does if that costs
 * less than looking up the keys of a long queue.
 *
 * 3. Some reasons for that do not follow from the snapshot, so a parallel worker could decide
 * differently.  A leader that bypasses a scan uses no workers, and a worker never does.
 *
 * 4. The source of a tiered mirror lacks the cold rows.  Instead of being bypassed, this scan
 * returns the rows below the boundary whose keys are neither queued nor in the source.  So does
 * the scan of an UPDATE or DELETE.
 *
 * 5. The source is read later, and locks do not stop this session's own commands.  The scan keeps
 * the queue open, so that a cursor prevents them from dropping it or from ignoring its snapshot.
 *
 * 6. For a transparent table, a qual selects the rows below the boundary, so later entries of the
 * queue do not matter.  If other quals exclude those rows, neither table is opened.
 */
#include "postgres.h"

#include <math.h>

#include "access/parallel.h"
#include "access/table.h"
#include "access/tableam.h"
#include "executor/executor.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "data/read/delete_keys.h"
#include "io/cache_access.h"
#include "pg/config/selector.h"
#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/from_datum.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_member.h"
#include "pg/executor/scan/scan_open.h"
#include "pg/executor/scan/scan_translate.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_state.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/scan/lake_exclusion.h"
#include "pg/mirror/scan/scan_mirror.h"
#include "pg/mirror/tiering/attach.h"
#include "pg/mirror/tiering/touched_blocks.h"
#include "pg/mirror/tiering/write_statement.h"
#include "pg/mirror/transparency.h"
#include "pg/pending/open_relation.h"
#include "pg/pushdown/plan_private.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/privilege.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* With more keys than this, their lookups would take longer than reading the source. */
#define MAX_KEY_BYTES	((uint64) 64 << 20)

/* From this many entries on, it is worth planning a query on the source to compare the costs. */
#define LONG_QUEUE_ENTRIES	250

uint64		scans_bypassed = 0;

/* ---- the queued keys ---- */

typedef struct KeyLoader
{
	int			count;
	List	   *names;
	AttrNumber *attnums;		/* in the queue */
	DatumWriter **writers;
	RowBuffer  *rows;
	HiddenKeys *keys;
	int64		loaded;
	TupleTableSlot *entry;		/* being converted */
} KeyLoader;

/* Moves the converted keys from the loader's buffer to its set of hidden keys. */
static void
flush_keys(KeyLoader *loader)
{
	LakeVector *parts = palloc(loader->count * sizeof *parts);
	const LakeVector *const *columns;
	uint32		count;

	row_buffer_cancel_row(loader->rows);
	if (row_buffer_count(loader->rows) == 0)
		return;
	count = row_buffer_batch(loader->rows, 0, &columns);
	for (int i = 0; i < loader->count; i++)
		parts[i] = *columns[i];
	hidden_keys_add(loader->keys, parts, count);
	loader->loaded += count;
	row_buffer_reuse(loader->rows);
}

/* lake_try_data callback: converts the key in the entry of the KeyLoader arg to lake types. */
static void
convert_key(void *arg)
{
	KeyLoader  *loader = arg;
	VectorBuilder *out = row_buffer_columns(loader->rows);

	for (int i = 0; i < loader->count; i++)
		datum_writer_put(loader->writers[i], loader->entry->tts_values[loader->attnums[i] - 1],
						 loader->entry->tts_isnull[loader->attnums[i] - 1], &out[i]);
	row_buffer_end_row(loader->rows);
}

/*
 * Adds the key of an entry to the loader's buffer.  A key that the lake table cannot hold is
 * skipped, since it matches none of that table's rows.
 */
static void
add_key(KeyLoader *loader, TupleTableSlot *entry)
{
	slot_getallattrs(entry);
	loader->entry = entry;
	if (!lake_try_data(convert_key, loader))
		row_buffer_cancel_row(loader->rows);
}

/* Does a column have a lake type that hidden keys can have? */
static bool
can_be_key(const LakeColumn *column)
{
	return !lake_type_is_nested(column->field->type) ||
		extension_type_is_embedding(column->field->type, getBaseType(column->type_oid));
}

/* Returns a loader that converts the queue's columns to lake types, as a refresh would. */
static KeyLoader
begin_keys(const LakeRelation *relation, Relation queue)
{
	List	   *names = mirror_columns(RelationGetRelid(queue));
	KeyLoader	loader = {list_length(names), names};
	LakeSchema *schema = palloc0(sizeof *schema);
	LakeField  *copies = palloc(loader.count * sizeof *copies);
	const LakeField **fields = palloc(loader.count * sizeof *fields);

	loader.attnums = palloc(loader.count * sizeof *loader.attnums);
	loader.writers = palloc(loader.count * sizeof *loader.writers);
	for (int i = 0; i < loader.count; i++)
	{
		const char *name = strVal(list_nth(names, i));
		AttrNumber	attnum = get_attnum(relation->relid, name);
		const LakeColumn *column = attnum > 0 ? &relation->columns[attnum - 1] : NULL;

		loader.attnums[i] = get_attnum(RelationGetRelid(queue), name);
		if (column == NULL || column->field == NULL || !can_be_key(column) ||
			column->type_oid != mirror_column_type(RelationGetRelid(queue), name))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("column \"%s\" of mirror \"%s\" does not match its queue",
						   name, relation->name));
		fields[i] = column->field;
		copies[i] = *column->field;
		loader.writers[i] = datum_writer_create(column->field->type, false, column->type_oid,
												column->typmod, name);
	}
	schema->field_count = loader.count;
	schema->fields = copies;
	loader.rows = row_buffer_create(lake_current_arena(), schema);
	loader.keys = hidden_keys_create(lake_current_arena(), fields, loader.count);
	return loader;
}

/*
 * Sets scan->hidden_keys to the queued keys, or for a transparent table's old rows to those below
 * the boundary.  Returns false if may_stop is set and there are too many.
 */
static bool
load_keys(LakeScan *scan, bool may_stop)
{
	Relation	queue = table_open(scan->replica->mirror->queue, AccessShareLock);
	TableScanDesc entries = compat_begin_scan(queue, scan->node->ss.ps.state->es_snapshot);
	TupleTableSlot *entry = table_slot_create(queue, NULL);
	TupleTableSlot *unpacked = mirror_queue_slot(queue);
	KeyLoader	loader = begin_keys(scan->version.relation, queue);
	MemoryContext caller = MemoryContextSwitchTo(scan->cursor.context);
	const Boundary *boundary = &scan->replica->boundary;
	AttrNumber	time = scan->replica->use != MIRROR_USE_OLD_ROWS ? InvalidAttrNumber :
		get_attnum(RelationGetRelid(queue), boundary->column);
	bool		fits = true;

	while (fits && table_scan_getnextslot(entries, ForwardScanDirection, entry))
	{
		if (time != InvalidAttrNumber &&
			!boundary_row_is_in(boundary, entry, time, (TimeSpan) {DT_NOBEGIN, boundary->value}))
			continue;
		add_key(&loader, mirror_queue_unpack(entry, unpacked));
		if (row_buffer_count(loader.rows) < BATCH_MAX_ROWS)
			continue;
		flush_keys(&loader);
		MemoryContextReset(scan->cursor.context);
		fits = !may_stop || hidden_keys_size(loader.keys) <= MAX_KEY_BYTES;
	}
	flush_keys(&loader);
	MemoryContextSwitchTo(caller);
	ExecDropSingleTupleTableSlot(unpacked);
	ExecDropSingleTupleTableSlot(entry);
	table_endscan(entries);
	table_close(queue, NoLock);
	hidden_keys_finish(loader.keys);
	scan->replica->key_count = loader.loaded;
	if (loader.loaded > 0)
		scan->hidden_keys = loader.keys;
	return fits;
}

/*
 * RowCallback: adds a key to the KeyLoader arg.  Resets the current memory context after each
 * batch.
 */
static void
receive_key(TupleTableSlot *row, void *arg)
{
	KeyLoader  *loader = arg;

	add_key(loader, row);
	if (row_buffer_count(loader->rows) < BATCH_MAX_ROWS)
		return;
	flush_keys(loader);
	MemoryContextReset(CurrentMemoryContext);
}

/* RowCallback: like receive_key(), for a row of one of the source's tables. */
static void
receive_source_row(TupleTableSlot *row, void *arg)
{
	KeyLoader  *loader = arg;

	foreach_node(String, name, loader->names)
		loader->attnums[foreach_current_index(name)] = get_attnum(row->tts_tableOid, name->sval);
	receive_key(row, loader);
}

/*
 * Sets scan->hidden_keys to the keys below the boundary that are queued or in the source, or that a
 * running statement has deleted from it but has yet to queue.
 */
static void
load_old_keys(LakeScan *scan)
{
	const Mirror *mirror = scan->replica->mirror;
	List	   *key = mirror_columns(mirror->queue);
	QueryScope	scope = {0};
	const char *sql = psprintf("SELECT * FROM (%s UNION ALL %s) k WHERE %s",
							   mirror_rows_sql(&scope, mirror->queue, key),
							   mirror_rows_sql(&scope, mirror->source, key),
							   boundary_sql(&scan->replica->boundary, "<",
											scan->replica->boundary.value));
	Query	   *query = internal_select(&scope, sql, mirror_column_types(mirror->queue, key));
	Relation	queue = table_open(mirror->queue, AccessShareLock);
	KeyLoader	loader = begin_keys(scan->version.relation, queue);
	MemoryContext caller = MemoryContextSwitchTo(scan->cursor.context);

	table_close(queue, NoLock);
	for (int i = 0; i < loader.count; i++)
		loader.attnums[i] = i + 1;
	write_statement_push_snapshot(scan->node->ss.ps.state);
	(void) mirror_run_query(mirror, query, receive_key, &loader);
	touched_blocks_visit(mirror, GetActiveSnapshot(), receive_source_row, &loader);
	PopActiveSnapshot();
	flush_keys(&loader);
	MemoryContextSwitchTo(caller);
	hidden_keys_finish(loader.keys);
	scan->replica->key_count = loader.loaded;
	if (loader.loaded > 0)
		scan->hidden_keys = loader.keys;
}

/* ---- the decision ---- */

/* Does the queue, under the snapshot of a state, list every difference between source and lake? */
static bool
queue_is_complete(const Mirror *mirror, const MirrorState *state)
{
	return state->stale == NIL && !mirror_is_being_restored(mirror) &&
		mirror_is_tracking(mirror) && !mirror_queue_lags(mirror) &&
		state->changes == mirror_state_read(mirror->target, NULL).changes;
}

/* Moves the scan to the version that the queue applies to.  Returns false if there is none. */
static bool
choose_version(LakeScan *scan)
{
	Oid			target = scan->replica->mirror->target;
	MirrorState state = mirror_state_read(target, scan->node->ss.ps.state->es_snapshot);
	MirrorVersion version = mirror_find_version(scan->version.relation, &state);

	/*
	 * A refresh adds fields without a lock, so our caches can lag behind the
	 * snapshot.
	 */
	if (version.match != VERSION_MATCHES || binding_lacks_fields(scan->version.relation))
		return false;
	scan->version.relation->snapshot = version.snapshot;
	return true;
}

/* Is the scan part of the plan that a parallel worker has received from its leader? */
static bool
follows_leader(const LakeScan *scan)
{
	return IsParallelWorker() && scan->node->ss.ps.state->es_query_dsa != NULL;
}

/*
 * Returns the source's share of the rows of a mirror without cold rows (invariants 1 to 3), and
 * hides the queued keys from the lake scan.
 */
static SourceRows
divide_rows(LakeScan *scan)
{
	const Mirror *mirror = scan->replica->mirror;
	Snapshot	snapshot = scan->node->ss.ps.state->es_snapshot;
	bool		is_worker = follows_leader(scan);
	int64		entries;

	if (IsParallelWorker())
	{
		MirrorState state = mirror_state_read(mirror->target, snapshot);

		if (!is_worker && !queue_is_complete(mirror, &state))
			return SOURCE_ALL_ROWS;
		scan_open(scan);
	}
	if (scan->startup.is_postponed || !choose_version(scan))
	{
		if (is_worker)
			elog(ERROR, "parallel worker cannot read mirror \"%s\"", mirror->name);
		return SOURCE_ALL_ROWS;
	}
	if (scan->explain_only)
		return SOURCE_QUEUED_ROWS;
	entries = mirror_queue_count(mirror, snapshot, mirror->has_key ? LONG_QUEUE_ENTRIES : 1);
	if (entries == 0)
		return SOURCE_NO_ROWS;

	/* A leader must have decided when it starts its workers. */
	scan->replica->has_long_queue = entries == LONG_QUEUE_ENTRIES && !IsParallelWorker() &&
		!scan->node->ss.ps.state->es_plannedstmt->parallelModeNeeded;
	if (mirror->has_key && !scan->replica->has_long_queue && !load_keys(scan, !is_worker))
		return SOURCE_ALL_ROWS;
	return SOURCE_QUEUED_ROWS;
}

/* Raises 40001 for a scan whose snapshot is too old for the mirror. */
[[noreturn]] static void
throw_outdated(const Mirror *mirror, const char *detail)
{
	ereport(ERROR,
			errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			errmsg("could not serialize access to mirror \"%s\"", get_rel_name(mirror->target)),
			errdetail_internal("%s", detail),
			errhint("The transaction might succeed if retried."));
}

/*
 * Raises 40001 if a partition has left since the query's snapshot, and the scan may need its rows.
 * DROP and DETACH ignore snapshots, so the source may lack rows that the query's version of the
 * lake table lacks too.
 */
static void
check_drops(const LakeScan *scan, const MirrorState *state, SourceRows rows)
{
	const Mirror *mirror = scan->replica->mirror;
	MirrorState latest = mirror_state_read(mirror->target, NULL);
	TimeSpan	dropped = {DT_NOBEGIN, latest.tiering.boundary};
	Snapshot	snapshot = scan->node->ss.ps.state->es_snapshot;
	bool		needs_dropped_rows;

	if (latest.tiering.drops == state->tiering.drops)
		return;
	needs_dropped_rows = rows == SOURCE_ALL_ROWS ||
		(mirror->has_key &&
		 mirror_queue_has_span(mirror, &scan->replica->boundary, dropped, snapshot));
	if (needs_dropped_rows)
		throw_outdated(mirror,
					   _("A partition of its source has been dropped or detached since the snapshot was taken."));
}

/* Does the scan supply the rows that an UPDATE or DELETE of the mirror changes? */
static bool
is_target_scan(const LakeScan *scan)
{
	return list_nth(((ForeignScan *) scan->node->ss.ps.plan)->fdw_private, LAKE_PRIVATE_TARGET) !=
		NIL;
}

/*
 * Can the source alone supply a tiered mirror's rows, because some are stale and none is cold?  The
 * lake table may then have outdated types.
 */
static bool
needs_only_source(const LakeScan *scan, const MirrorState *state)
{
	Oid			target = scan->replica->mirror->target;
	bool		has_no_cold_rows = state->is_tiered && state->tiering.boundary == DT_NOBEGIN;
	bool		needs_comparison = scan->replica->mirror->phase == MIRROR_RESTORED &&
		state->tiering.restore != RESTORE_IS_WHOLE;

	if (needs_comparison || is_target_scan(scan))
		return false;
	return has_no_cold_rows && state->stale != NIL &&
		state->tiering.drops == mirror_state_read(target, NULL).tiering.drops;
}

/* Does the query see an entry of the queue for a row that the scan may have to return? */
static bool
has_queued_rows(const LakeScan *scan)
{
	const ReplicaScan *self = scan->replica;
	Snapshot	snapshot = scan->node->ss.ps.state->es_snapshot;

	if (self->use == MIRROR_USE_OLD_ROWS)
		return mirror_queue_has_span(self->mirror, &self->boundary,
									 (TimeSpan) {DT_NOBEGIN, self->boundary.value}, snapshot);
	return mirror_queue_count(self->mirror, snapshot, 1) > 0;
}

/*
 * Returns the source's share of the rows of a tiered mirror, which cannot do without its lake
 * table.  If the queue lists every difference, the rows are divided as by divide_rows().  Otherwise
 * the lake scan is restricted to the cold rows (invariant 4).
 */
static SourceRows
divide_tiered_rows(LakeScan *scan)
{
	ReplicaScan *self = scan->replica;
	const Mirror *mirror = self->mirror;
	Snapshot	snapshot = scan->node->ss.ps.state->es_snapshot;
	MirrorState state = mirror_state_read(mirror->target, snapshot);
	bool		is_target = is_target_scan(scan);
	const MirrorWriter *writer = mirror_writer_of(mirror->target);
	bool		is_cold_only = (writer != NULL && writer->reads_cold_rows) ||
		(is_target && mirror->is_transparent);
	LakeRelation *relation;
	MirrorVersion version;
	bool		lacks_version;
	bool		uses_queue;
	SourceRows	rows = SOURCE_ALL_ROWS;

	scan_open(scan);
	relation = scan->version.relation;
	boundary_check(mirror, relation);
	if (mirror->phase == MIRROR_RESTORED)
		attach_check_restored(mirror, snapshot);
	version = mirror_find_version(relation, &state);
	lacks_version = version_is_missing(&version) ||
		(version.match == VERSION_EXPIRED && version.last_refresh != state.refresh);
	if (lacks_version && !follows_leader(scan) &&
		mirror_state_read(mirror->target, NULL).refresh != state.refresh)
		throw_outdated(mirror,
					   _("The version of its lake table that the snapshot needs has expired."));

	/*
	 * A foreign key is enforced under a later snapshot than the
	 * transaction's.
	 */
	if (lacks_version && !follows_leader(scan))
		refresh_check_snapshot(mirror, &state);
	mirror_check_version(relation, &version);
	if (is_target && version.last_refresh != state.refresh)
		throw_outdated(mirror,
					   _("A refresh has changed its lake table, and is not visible to the snapshot."));
	if (is_target && binding_lacks_fields(relation))
		throw_outdated(mirror, _("Its lake table gets the new columns at the next refresh."));
	relation->snapshot = version.snapshot;
	if (follows_leader(scan))
		uses_queue = true;
	else if (is_target || is_cold_only)
		uses_queue = false;
	else
		uses_queue = version.match == VERSION_MATCHES && !binding_lacks_fields(relation) &&
			queue_is_complete(mirror, &state);
	if (uses_queue)
		rows = scan->explain_only || has_queued_rows(scan) ? SOURCE_QUEUED_ROWS : SOURCE_NO_ROWS;
	if (rows == SOURCE_ALL_ROWS)
		scan->restriction = boundary_predicate(&self->boundary, relation);
	if (scan->explain_only || rows == SOURCE_NO_ROWS)
		return rows;
	check_drops(scan, &state, rows);
	if (mirror->has_key && rows == SOURCE_ALL_ROWS && !self->omits_source)
		load_old_keys(scan);
	else if (mirror->has_key)
		(void) load_keys(scan, false);
	return is_cold_only ? SOURCE_NO_ROWS : rows;
}

/* Records the source's share of the rows. */
static void
set_decision(LakeScan *scan, SourceRows rows)
{
	/* Invariants 3, 4 and 5, in that order */
	Assert(rows != SOURCE_ALL_ROWS || !follows_leader(scan));
	Assert(rows != SOURCE_ALL_ROWS || scan->replica->boundary.column == NULL ||
		   scan->restriction != NULL);
	Assert(rows == SOURCE_NO_ROWS || scan->replica->queue != NULL);
	scan->replica->is_decided = true;
	scan->replica->source_rows = rows;
	scans_bypassed += rows == SOURCE_ALL_ROWS;
}

/* Does a qual use a parameter that the executor sets, such as the result of a subquery? */
static bool
has_parameters(Node *qual)
{
	Bitmapset  *parameters = NULL;

	(void) scan_collect_parameters(qual, &parameters);
	return parameters != NULL;
}

/*
 * Does a qual look for keys that no old row has?  lake_is_excluded() would find that too, but takes
 * much longer, and this is the usual case.
 */
static bool
has_only_hot_keys(const LakeScan *scan, const Expr *qual)
{
	ExprContext *econtext = scan->node->ss.ps.ps_ExprContext;
	Expr	   *boundary = lake_key_boundary(qual);
	ExprState  *state;
	Datum		value;
	bool		is_null;

	if (boundary == NULL || scan->explain_only)
		return false;
	state = ExecInitExprWithParams(boundary, econtext->ecxt_param_list_info);
	value = ExecEvalExprSwitchContext(state, econtext, &is_null);
	return boundary_from_datum(&scan->replica->boundary, value) == DT_NOBEGIN;
}

/*
 * Do the scan's quals exclude all rows below the boundary?  Those with parameters count only once
 * the scan has begun to wait for them, and their result holds only until a rescan.
 */
static bool
excludes_old_rows(LakeScan *scan)
{
	const ReplicaScan *self = scan->replica;
	List	   *quals = NIL;
	bool		is_excluded = false;

	/*
	 * Only the lake table can tell whether a restore has left out the
	 * boundary.
	 */
	if (self->mirror->phase == MIRROR_SCHEMA_ONLY)
		return false;
	foreach_ptr(Expr, qual, ((ForeignScan *) scan->node->ss.ps.plan)->fdw_exprs)
	{
		if (has_parameters((Node *) qual) != self->awaits_parameters)
			continue;
		quals = lappend(quals, scan_has_members(scan) ? scan_table_expression(scan, qual) : qual);
	}

	/* A stable function in the quals must run under the query's snapshot. */
	PushActiveSnapshot(scan->node->ss.ps.state->es_snapshot);
	foreach_ptr(const Expr, qual, quals)
		is_excluded |= has_only_hot_keys(scan, qual);
	is_excluded = is_excluded ||
		lake_is_excluded(self->mirror, &self->boundary, quals, scan_push_scope(scan));
	PopActiveSnapshot();
	return is_excluded;
}

/* Likewise, for a scan that waits for its parameters, and may be repeated many times. */
static bool
parameters_exclude_old_rows(LakeScan *scan)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "old rows",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	bool		is_excluded = excludes_old_rows(scan);

	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return is_excluded;
}

SourceRows
scan_mirror_weigh_queue(LakeScan *scan, Cost source_cost)
{
	MemoryContext caller = MemoryContextSwitchTo(scan->context);
	Snapshot	snapshot = scan->node->ss.ps.state->es_snapshot;
	double		entries = ceil(source_cost / (QUEUED_KEY_COST * cpu_tuple_cost));
	bool		is_cheaper = entries < PG_INT32_MAX &&
		mirror_queue_count(scan->replica->mirror, snapshot, entries) == entries;

	scan->replica->has_long_queue = false;
	if (is_cheaper || !load_keys(scan, true))
		set_decision(scan, SOURCE_ALL_ROWS);
	MemoryContextSwitchTo(caller);
	return scan->replica->source_rows;
}

SourceRows
scan_mirror_decide(LakeScan *scan)
{
	if (scan->replica->has_long_queue)
		return scan_mirror_weigh_queue(scan, INFINITY);
	if (!scan->replica->is_decided && scan->replica->awaits_parameters &&
		parameters_exclude_old_rows(scan))
		return SOURCE_NO_ROWS;
	if (!scan->replica->is_decided)
	{
		MemoryContext caller = MemoryContextSwitchTo(scan->context);

		if (scan->replica->boundary.column != NULL)
			set_decision(scan, divide_tiered_rows(scan));
		else
			set_decision(scan, divide_rows(scan));
		MemoryContextSwitchTo(caller);
	}
	return scan->replica->source_rows;
}

/* scan_try callback: raises an error if the storage of the LakeScan arg cannot be reached. */
static void
check_store(void *arg)
{
	cache_access_finish(((LakeScan *) arg)->version.relation->store);
}

/*
 * Opens a mirror in place of its source, which the query has named.  The source cannot take over
 * once rows have been returned, so cached metadata must not hide an outage.
 */
static void
begin_for_source(LakeScan *scan)
{
	static const LakeSelector current = {LAKE_SELECT_CURRENT};

	scan->mapping.oid = scan->replica->mirror->owner;
	scan->startup.need = NEED_POSSIBLE;
	scan->startup.leader_selector = &current;
	scan_begin_relation(scan);
	if (!scan->startup.is_postponed && !scan_try(scan, check_store))
		scan->startup.is_postponed = true;
}

/*
 * Can the decision wait for the parameters of a scan of old rows?  A leader must decide before it
 * starts workers, and whether the queue lags behind the snapshot can be told only now.
 */
static bool
may_await_parameters(const LakeScan *scan)
{
	const ForeignScan *plan = (const ForeignScan *) scan->node->ss.ps.plan;

	return scan->replica->use == MIRROR_USE_OLD_ROWS && !scan->explain_only &&
		!IsParallelWorker() && !scan->node->ss.ps.state->es_plannedstmt->parallelModeNeeded &&
		has_parameters((Node *) plan->fdw_exprs) && !mirror_queue_lags(scan->replica->mirror);
}

/*
 * Opens a mirror for its transparent source, which the query has named, unless the quals exclude
 * the old rows.  It always reads the current version, because another could show rows that have
 * been erased.
 */
static void
begin_transparent(LakeScan *scan)
{
	static const LakeSelector current = {LAKE_SELECT_CURRENT};
	ReplicaScan *self = scan->replica;

	self->mirror = mirror_get(scan_relid(scan));
	if (self->mirror == NULL || !mirror_is_transparent(self->mirror))
		elog(ERROR, "table is no longer transparent");
	transparency_check_drops(self->mirror, scan->node->ss.ps.state->es_snapshot);
	self->boundary = transparency_boundary(self->mirror, scan->node->ss.ps.state->es_snapshot);
	if (self->use == MIRROR_USE_OLD_ROWS && excludes_old_rows(scan))
	{
		scan->startup.is_postponed = true;
		set_decision(scan, SOURCE_NO_ROWS);
		return;
	}
	self->mirror = mirror_of_target(scan_relid(scan));
	self->queue = table_open(self->mirror->queue, NoLock);
	scan->startup.leader_selector = &current;

	/*
	 * Leave opening the lake table to the decision, which cannot ignore a
	 * failure.
	 */
	scan->startup.is_postponed = true;
	self->awaits_parameters = may_await_parameters(scan);
	if (!IsParallelWorker() && !self->awaits_parameters)
		(void) scan_mirror_decide(scan);
}

/* Do the settings select another version than main, to which the queue does not apply? */
static bool
is_redirected(LakeScan *scan)
{
	LakeSelector selector;
	const LakeOpen how = {
		.snapshot = scan->node->ss.ps.state->es_snapshot,
		.user = scan->mapping.oid,
		.without_columns = true
	};

	return selector_of_settings(scan_relid(scan), &selector) &&
		(selector.kind != LAKE_SELECT_REF ||
		 lake_relation_open(scan_relid(scan), &how)->selector.kind == LAKE_SELECT_REF);
}

void
scan_mirror_begin(LakeScan *scan)
{
	EState	   *estate = scan->node->ss.ps.state;
	List	   *param = list_nth(((ForeignScan *) scan->node->ss.ps.plan)->fdw_private,
								 LAKE_PRIVATE_REPLICA);
	MirrorUse	use = lsecond_int(param);
	bool		replaces_source = use == MIRROR_USE_INSTEAD;
	Oid			relid = scan_relid(scan);
	MirrorState state;

	estate->es_param_exec_vals[linitial_int(param)].value = PointerGetDatum(scan);
	scan->replica = palloc0(sizeof *scan->replica);
	scan->replica->use = use;
	scan->replica->omits_source = lthird_int(param);
	if (use == MIRROR_USE_OLD_ROWS || use == MIRROR_USE_ALL_ROWS)
	{
		begin_transparent(scan);
		return;
	}
	privilege_check_rows(relid, compat_scan_user(scan->node));
	if (!replaces_source && is_redirected(scan))
		set_decision(scan, SOURCE_NO_ROWS);
	else
	{
		scan->replica->mirror = mirror_of_target(relid);
		scan->replica->queue = table_open(scan->replica->mirror->queue, NoLock);
		state = mirror_state_read(relid, estate->es_snapshot);
		if (!replaces_source && !needs_only_source(scan, &state))
			scan->replica->boundary = boundary_of(scan->replica->mirror, &state);
		scan->startup.is_postponed = !IsParallelWorker() &&
			scan->replica->boundary.column == NULL &&
			!queue_is_complete(scan->replica->mirror, &state);
	}
	if (replaces_source)
		begin_for_source(scan);
	else
		scan_begin_relation(scan);
	if (!IsParallelWorker())
		(void) scan_mirror_decide(scan);
}

void
scan_mirror_end(LakeScan *scan)
{
	if (scan->replica != NULL && scan->replica->queue != NULL)
		table_close(scan->replica->queue, NoLock);
}
