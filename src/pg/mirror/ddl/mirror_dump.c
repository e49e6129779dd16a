/*
 * Carrying mirrors through a dump and its restore.
 *
 * No role can read or write the private tables, so a dump holds requests instead.  Anyone can
 * forge those.  They are granted only to the owner of both tables, and affect only that mirror.
 *
 * 1. The schema has a label on the foreign table and in the name of the source's trigger.  That
 * is enough for a mirror without state.
 *
 * 2. The data has the rows of lake.mirror_dump, which a function supplies and a trigger consumes:
 * one with the state of each mirror, followed by others with the queue of a tiered one.
 *
 * A parallel restore, or one in several steps, can deliver the two in either order.  A dump
 * of only the source has just the trigger, which finds the mirror that DROP TABLE has left waiting.
 *
 * A source is loaded before it has triggers, and can lose or change rows unnoticed.  The first
 * refresh therefore copies its hot rows again.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_inherits.h"
#include "commands/trigger.h"
#include "foreign/foreign.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

#include "pg/mirror/create_mirror.h"
#include "pg/mirror/ddl/mirror_dump.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_sql.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/restored_rows.h"
#include "pg/mirror/tiering/set_tiering.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_dump_mirrors);
PG_FUNCTION_INFO_V1(lakefdw_restore_mirror);
PG_FUNCTION_INFO_V1(lakefdw_rebuild_queue);

/* The memory at which the entries of a queue continue in another row */
#define MAX_ROW_BYTES (4 << 20)

/* The columns of lake.mirror_dump, counting from 0 */
enum
{
	DUMP_MIRROR,
	DUMP_SOURCE,
	DUMP_QUEUE_COLUMNS,
	DUMP_HAS_KEY,
	DUMP_TIERING_COLUMN,
	DUMP_KEEP_LOCAL,
	DUMP_KEEP_LAKE,
	DUMP_TIME_ZONE,
	DUMP_BOUNDARY,
	DUMP_REFRESH,
	DUMP_EVICTION,
	DUMP_STALE,					/* see stale_kinds() */
	DUMP_ENTRIES,
	DUMP_COLUMNS
};

typedef struct DumpRow
{
	Datum		values[DUMP_COLUMNS];
	bool		nulls[DUMP_COLUMNS];
	ReturnSetInfo *result;		/* this and the next are used for dumping */
	ArrayBuildState *entries;
} DumpRow;

/* ---- dumping ---- */

static void
flush_entries(DumpRow *row)
{
	if (row->entries == NULL)
		return;
	row->values[DUMP_ENTRIES] = makeArrayResult(row->entries, CurrentMemoryContext);
	row->nulls[DUMP_ENTRIES] = false;
	tuplestore_putvalues(row->result->setResult, row->result->setDesc, row->values, row->nulls);
	pfree(DatumGetPointer(row->values[DUMP_ENTRIES]));
	row->entries = NULL;
}

/* RowCallback; arg is a DumpRow. */
static void
dump_entry(TupleTableSlot *entry, void *arg)
{
	DumpRow    *row = arg;

	slot_getallattrs(entry);
	for (int i = 1; i < entry->tts_nvalid; i++)
	{
		Form_pg_attribute column = TupleDescAttr(entry->tts_tupleDescriptor, i);
		Oid			function;
		bool		is_varlena;

		if (column->attisdropped)
			continue;
		getTypeOutputInfo(column->atttypid, &function, &is_varlena);
		row->entries = accumArrayResult(row->entries, entry->tts_isnull[i] ? 0 :
										CStringGetTextDatum(OidOutputFunctionCall(function, entry->tts_values[i])),
										entry->tts_isnull[i], TEXTOID,
										row->result->econtext->ecxt_per_query_memory);
	}
	if (row->entries != NULL && row->entries->mcontext->mem_allocated > MAX_ROW_BYTES)
		flush_entries(row);
}

/* A regclass would make COPY fail for all mirrors if the dump omitted one table. */
static Datum
table_text(Oid relid)
{
	return CStringGetTextDatum(quote_qualified_identifier(get_namespace_name(get_rel_namespace(relid)),
														  get_rel_name(relid)));
}

static bool
may_read(Oid relid)
{
	bool		is_missing = false;

	return pg_class_aclcheck_ext(relid, GetUserId(), ACL_SELECT, &is_missing) == ACLCHECK_OK;
}

/* Returns the letter of each StaleKind in a state. */
static char *
stale_kinds(const MirrorState *state)
{
	StringInfo	kinds = makeStringInfo();

	foreach_ptr(const StaleRows, rows, state->stale)
	{
		if (strchr(kinds->data, rows->kind) == NULL)
			appendStringInfoChar(kinds, rows->kind);
	}
	return kinds->data;
}

static void
dump_mirror(ReturnSetInfo *result, const Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->target, GetActiveSnapshot());
	bool		sees_rows = privilege_is_owner(mirror->source, GetUserId()) ||
		check_enable_rls(mirror->source, InvalidOid, true) != RLS_ENABLED;
	StaleRows	all = {MIRROR_ALL_ROWS};
	DumpRow		row = {
		.result = result,
		.values[DUMP_MIRROR] = table_text(mirror->target),
		.values[DUMP_SOURCE] = table_text(mirror->source),
		.values[DUMP_QUEUE_COLUMNS] = CStringGetTextDatum(mirror_column_list_sql(mirror_columns(mirror->queue))),
		.values[DUMP_HAS_KEY] = BoolGetDatum(mirror->has_key),
		.values[DUMP_TIERING_COLUMN] = PointerGetDatum(mirror->tiering_column),
		.values[DUMP_KEEP_LOCAL] = PointerGetDatum(mirror->keep_local),
		.values[DUMP_KEEP_LAKE] = PointerGetDatum(mirror->keep_lake),
		.values[DUMP_TIME_ZONE] = PointerGetDatum(mirror->time_zone),
		.values[DUMP_BOUNDARY] = TimestampGetDatum(state.tiering.boundary),
		.values[DUMP_REFRESH] = Int64GetDatum(state.refresh),
		.values[DUMP_EVICTION] = Int64GetDatum(state.tiering.eviction),
		.nulls[DUMP_TIERING_COLUMN] = mirror->tiering_column == NULL,
		.nulls[DUMP_KEEP_LOCAL] = mirror->keep_local == NULL,
		.nulls[DUMP_KEEP_LAKE] = mirror->keep_lake == NULL,
		.nulls[DUMP_TIME_ZONE] = mirror->time_zone == NULL,
		.nulls[DUMP_BOUNDARY] = !state.is_tiered,
		.nulls[DUMP_REFRESH] = !state.is_copied,
		.nulls[DUMP_ENTRIES] = true
	};

	if (check_enable_rls(mirror->source, InvalidOid, true) == RLS_ENABLED ||
		state.changes != mirror_state_read(mirror->target, NULL).changes)
		state.stale = lappend(state.stale, &all);
	row.values[DUMP_STALE] = CStringGetTextDatum(stale_kinds(&state));
	tuplestore_putvalues(result->setResult, result->setDesc, row.values, row.nulls);

	/* Only the queue tells late rows and deleted ones from cold rows. */
	if (state.is_tiered && sees_rows)
		mirror_queue_visit(mirror->queue, GetActiveSnapshot(), dump_entry, &row);
	flush_entries(&row);
}

/*
 * Returns the rows of lake.mirror_dump for the sources that the current user can read.  A queue has
 * the keys of deleted rows too, so the user must also be able to dump the extension's other tables.
 */
Datum
lakefdw_dump_mirrors(PG_FUNCTION_ARGS)
{
	ListCell   *cell;

	InitMaterializedSRF(fcinfo, 0);
	if (!may_read(get_relname_relid("catalog_identity", get_namespace_oid("lake", false))))
		return (Datum) 0;
	foreach(cell, mirror_targets(INT_MAX))
	{
		const Mirror *mirror = mirror_get(lfirst_oid(cell));

		if (mirror == NULL || !may_read(mirror->source))
			continue;

		/*
		 * DDL locks the foreign table, and then waits for pg_dump's lock on
		 * the source.  So we must lock only the queue, which can be replaced.
		 */
		for (Oid queue = InvalidOid; mirror != NULL && mirror->queue != queue;
			 mirror = mirror_get(lfirst_oid(cell)))
			LockRelationOid(queue = mirror->queue, AccessShareLock);
		if (mirror != NULL && OidIsValid(mirror->owner) && may_read(mirror->source) &&
			get_rel_relkind(mirror->queue) == RELKIND_RELATION && !mirror_key_is_damaged(mirror))
			dump_mirror((ReturnSetInfo *) fcinfo->resultinfo, mirror);
	}
	return (Datum) 0;
}

/* ---- restoring ---- */

static _Noreturn void
throw_mismatch(void)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("the dump does not match the tables of the mirror"));
}

/* Could lake.mirror() have created the foreign table?  Scans of the source check no constraint. */
static bool
is_plain_copy(Oid target, Oid source)
{
	Relation	rel = table_open(target, NoLock);
	List	   *options = GetForeignTable(target)->options;
	bool		result = rel->rd_att->constr == NULL && !has_superclass(target) &&
		options_find(options, "format") == NULL && options_find(options, "primary_key") == NULL;
	ListCell   *cell;

	table_close(rel, NoLock);
	/* See own_columns.c. */
	foreach(cell, mirror_columns(options_find(options, "tiering_column") != NULL ? source : target))
	{
		const char *name = strVal(lfirst(cell));

		/* With another type modifier, a refresh could round the values. */
		result = result && get_atttype(target, get_attnum(target, name)) == mirror_column_type(source, name) &&
			mirror_define_column(target, name)->typeName->typemod == mirror_define_column(source, name)->typeName->typemod;
	}
	return result;
}

/* Checks the privileges for a request, and returns the locked mirror.  It may lack a queue. */
static Mirror *
lock_requested(Oid target, Oid source)
{
	Mirror	   *mirror;
	ListCell   *cell;

	mirror_lock_own_table(target, AccessExclusiveLock);
	mirror_lock_own_table(source, AccessShareLock);
	mirror = mirror_get(target);
	if (mirror == NULL || mirror->owner != relation_owner(source) ||
		(OidIsValid(mirror->source) ? mirror->source != source : mirror_of_source(source) != NULL) ||
		strlen(mirror_trigger_name(mirror->name, true)) >= NAMEDATALEN || !is_plain_copy(target, source))
		throw_mismatch();
	/* Other obstacles may be temporary, and only suspend refreshes. */
	if ((get_rel_relkind(source) != RELKIND_RELATION && get_rel_relkind(source) != RELKIND_PARTITIONED_TABLE) ||
		get_rel_persistence(source) == RELPERSISTENCE_TEMP)
		mirror_check_source(source);
	/* The triggers of an ancestor's mirror must not be diverted. */
	foreach(cell, mirrors_containing(source))
	{
		if (((Mirror *) lfirst(cell))->target != target && strcmp(((Mirror *) lfirst(cell))->name, mirror->name) == 0)
			throw_mismatch();
	}
	mirror->source = source;
	return mirror;
}

/* lake_try callback; arg is a Mirror with only the two tables. */
static void
adopt(void *arg)
{
	Mirror	   *mirror = lock_requested(((Mirror *) arg)->target, ((Mirror *) arg)->source);

	if (OidIsValid(mirror->queue))
		return;
	tiering_set_policy(mirror, options_find_local(GetForeignTable(mirror->target)->options, "tiering_column"),
					   mirror->keep_local, mirror->keep_lake, mirror->time_zone);
	mirror_create_queue(mirror, mirror_choose_key(mirror), false);
	restored_rows_mark(mirror);
}

/* One owner's mirror must not keep the others from being restored. */
static void
try_restoring(void (*function) (void *arg), void *arg, const char *name)
{
	const ErrorData *error = lake_try(function, arg);

	if (error != NULL)
		ereport(WARNING,
				errcode(error->sqlerrcode),
				errmsg("could not restore mirror \"%s\": %s", name, error_text(error)),
				error->hint != NULL ? errhint("%s", error->hint) : 0);
}

void
mirror_adopt(Oid source, const char *name)
{
	List	   *targets = NIL;
	ListCell   *cell;

	if (mirror_of_source(source) != NULL)
		return;
	foreach(cell, foreign_tables_list(InvalidOid))
	{
		const Mirror *mirror = mirror_get(lfirst_oid(cell));

		if (mirror != NULL && !OidIsValid(mirror->source) && strcmp(mirror->name, name) == 0 &&
			mirror->owner == relation_owner(source))
			targets = lappend_oid(targets, mirror->target);
	}
	if (list_length(targets) == 1)
		try_restoring(adopt, &(Mirror) {linitial_oid(targets), .source = source},
					  get_rel_name(linitial_oid(targets)));
	else
		ereport(WARNING,
				errmsg("table \"%s\" is no longer mirrored", get_rel_name(source)),
				errdetail("Its mirror has not been restored with it, or has another owner."));
}

/*
 * A copy moves its cold rows back without writing to the lake (see unclaimed.c), so even the dump
 * that it came from seems newer.  That boundary would show the lake's versions of those rows too.
 */
static void
check_recalled_source(const Mirror *mirror, const MirrorState *state, const DumpRow *row)
{
	Boundary	boundary = boundary_of(mirror, state);

	if (!state->is_tiered || boundary.value != DT_NOBEGIN || state->refresh == 0 || state->tiering.drops == 0 ||
		row->nulls[DUMP_BOUNDARY])
		return;
	boundary.value = DatumGetTimestamp(row->values[DUMP_BOUNDARY]);

	/* A key does not help, since deleted rows would return. */
	boundary.is_lost = true;
	if (restored_rows_may_repeat(mirror, mirror->source, &boundary, GetActiveSnapshot()))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cold rows of the dump may have been moved back to \"%s\"", get_rel_name(mirror->source)),
				errhint("If the mirror lacks rows, move the source's rows with %s to another table, restore lake.mirror_dump again, and reconcile the mirror with that table.",
						boundary_sql(&boundary, "<", boundary.value)));
}

/* Returns a positive number if the dump is newer than the state, and a negative one if it is older. */
static int
compare_with_state(const DumpRow *row, const MirrorState *state)
{
	int64		refresh = DatumGetInt64(row->values[DUMP_REFRESH]);
	int64		eviction = DatumGetInt64(row->values[DUMP_EVICTION]);
	Timestamp	boundary = DatumGetTimestamp(row->values[DUMP_BOUNDARY]);

	if (refresh != state->refresh)
		return refresh > state->refresh ? 1 : -1;
	if (!state->is_tiered || row->nulls[DUMP_BOUNDARY])
		return -1;
	if (boundary != state->tiering.boundary)
		return boundary > state->tiering.boundary ? 1 : -1;
	return (eviction > state->tiering.eviction) - (eviction < state->tiering.eviction);
}

/*
 * Returns true if tiering is involved and the dump has nothing new, as when it is restored again for
 * another mirror's sake.  It would discard queued deletions, and bring back a former policy.
 */
static bool
skip_known_state(const Mirror *mirror, const MirrorState *state, const DumpRow *row)
{
	int			order = compare_with_state(row, state);

	if (order > 0 || state->refresh == 0 || (!state->is_tiered && row->nulls[DUMP_BOUNDARY]))
		return false;
	if (order < 0)
		ereport(WARNING,
				errmsg("mirror \"%s\" is newer than the dump", get_rel_name(mirror->target)),
				errdetail("It keeps its tiering policy and its cold rows."));
	mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	return true;
}

/* Marks all rows as stale, and keeps what the former state and the dump's say about the cold rows. */
static void
restore_marks(const Mirror *mirror, const MirrorState *state, const char *dumped, bool checks_old_rows)
{
	static const StaleKind lasting[] = {MIRROR_LOADED_ROWS, MIRROR_DOUBTFUL_ROWS, MIRROR_CONTESTED_ROWS};
	const char *kinds = psprintf("%s%s", stale_kinds(state), mirror->tiering_column != NULL ? dumped : "");

	mirror_state_mark_stale(mirror->target, checks_old_rows ? MIRROR_RESTORED_ROWS : MIRROR_ALL_ROWS, true);
	for (int i = 0; i < lengthof(lasting); i++)
	{
		if (strchr(kinds, lasting[i]) != NULL)
			mirror_state_mark_stale(mirror->target, lasting[i], true);
	}
}

/* A registered mirror may have seen changes since, so its state and the dump's are merged. */
static void
restore_state(Mirror *mirror, const DumpRow *row, const List *key)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);
	bool		is_new = !OidIsValid(mirror->queue);
	bool		keeps_queue = !is_new && mirror_has_key(mirror, key);
	int64		refresh = DatumGetInt64(row->values[DUMP_REFRESH]);
	int64		eviction = DatumGetInt64(row->values[DUMP_EVICTION]);
	bool		has_cold_rows = !row->nulls[DUMP_BOUNDARY] && DatumGetTimestamp(row->values[DUMP_BOUNDARY]) != DT_NOBEGIN;
	const char *stale = row->nulls[DUMP_STALE] ? "" : TextDatumGetCString(row->values[DUMP_STALE]);

	if (!is_new && skip_known_state(mirror, &state, row))
		return;
	tiering_set_policy(mirror, DatumGetCString(row->values[DUMP_TIERING_COLUMN]),
					   DatumGetIntervalP(row->values[DUMP_KEEP_LOCAL]),
					   DatumGetIntervalP(row->values[DUMP_KEEP_LAKE]),
					   DatumGetCString(row->values[DUMP_TIME_ZONE]));
	if (Max(refresh, eviction) > PG_INT64_MAX / 2 || (!keeps_queue && state.refresh > 0) ||
		(mirror->tiering_column == NULL && !row->nulls[DUMP_BOUNDARY]))
		throw_mismatch();
	if (keeps_queue)
		mirror_store(mirror);
	else
		mirror_create_queue(mirror, key, false);
	mirror_check(mirror);
	(void) boundary_of(mirror, &state);
	foreach_ptr(const String, name, key)
	{
		if (!mirror_is_key_type(mirror_column_type(mirror->queue, name->sval)))
			throw_mismatch();
	}

	/* The source may have been changed while its boundary was unknown. */
	if (!is_new && !state.is_tiered && has_cold_rows)
		restored_rows_check_doubt(mirror, &state);
	check_recalled_source(mirror, &state, row);

	/*
	 * A subscriber has queued the publisher's evictions as deletions, which
	 * would remove those rows from the lake.  The dump has the right entries.
	 */
	if (keeps_queue && !row->nulls[DUMP_BOUNDARY] && refresh >= state.refresh)
		mirror_queue_clear(mirror, GetActiveSnapshot());
	state.is_copied |= !row->nulls[DUMP_REFRESH];
	state.refresh = Max(state.refresh, refresh);

	/* Rows may have moved back, which the next refresh must then record. */
	if (refresh > 0 && stale[0] != '\0')
		state.tiering.drops++;
	if (state.is_copied)
		mirror_state_replace(mirror->target, NULL, &state);

	/* Without a key, a stale queue need not have the dump's own late rows. */
	restore_marks(mirror, &state, stale, has_cold_rows &&
				  (mirror->has_key || !is_new || stale[0] == '\0' ||
				   strchr(stale, MIRROR_RESTORED_ROWS) != NULL));
	state.tiering.refresh = state.refresh;
	state.tiering.eviction = eviction == MIRROR_UNCLAIMED_EVICTION ? eviction : Max(state.tiering.eviction, eviction);
	state.tiering.boundary = Max(state.is_tiered ? state.tiering.boundary : DT_NOBEGIN,
								 DatumGetTimestamp(row->values[DUMP_BOUNDARY]));
	if (!row->nulls[DUMP_BOUNDARY])
		mirror_state_set_tiering(mirror->target, &state.tiering);
}

typedef struct Entries
{
	const Mirror *mirror;
	const List *columns;
	ArrayType  *values;
} Entries;

/* lake_try callback.  As for the source's rows, reading a domain runs the owner's constraints. */
static void
restore_entries(void *arg)
{
	const Entries *entries = arg;
	bool		is_for_owner = identity_callers_have(entries->mirror->owner);
	SavedIdentity caller = is_for_owner ? identity_restrict(entries->mirror->owner) :
		mirror_become_owner(entries->mirror);
	Relation	queue = table_open(entries->mirror->queue, RowExclusiveLock);
	TupleTableSlot *entry = ExecStoreAllNullTuple(mirror_queue_slot(queue));
	AttInMetadata *input = TupleDescGetAttInMetadata(entry->tts_tupleDescriptor);
	ArrayIterator values = array_create_iterator(entries->values, 0, NULL);
	int			width = list_length(entries->columns);
	Datum		value;
	bool		is_null;

	for (int i = 0; width > 0 && array_iterate(values, &value, &is_null); i = (i + 1) % width)
	{
		int			column = get_attnum(RelationGetRelid(queue), strVal(list_nth(entries->columns, i))) - 1;

		CHECK_FOR_INTERRUPTS();
		if (column < 1)
			throw_mismatch();
		entry->tts_isnull[column] = is_null;
		entry->tts_values[column] = is_null ? 0 :
			InputFunctionCall(&input->attinfuncs[column], TextDatumGetCString(value),
							  input->attioparams[column], input->atttypmods[column]);
		if (i == width - 1)
			mirror_queue_add(entries->mirror, entry);
	}
	ExecDropSingleTupleTableSlot(entry);
	table_close(queue, NoLock);
	identity_restore(&caller);
}

static Oid
find_table(Datum name)
{
	return DatumGetObjectId(DirectFunctionCall1(regclassin, CStringGetDatum(TextDatumGetCString(name))));
}

/* lake_try callback; arg is a DumpRow. */
static void
restore_row(void *arg)
{
	const DumpRow *row = arg;
	Mirror	   *mirror = lock_requested(find_table(row->values[DUMP_MIRROR]),
										find_table(row->values[DUMP_SOURCE]));
	List	   *columns;
	const ErrorData *error;
	ListCell   *cell;

	if (!SplitIdentifierString(TextDatumGetCString(row->values[DUMP_QUEUE_COLUMNS]), ',', &columns) ||
		list_length(columns) > MaxHeapAttributeNumber)
		throw_mismatch();
	foreach(cell, columns)
		lfirst(cell) = makeString(lfirst(cell));
	if (row->nulls[DUMP_ENTRIES])
	{
		restore_state(mirror, row, DatumGetBool(row->values[DUMP_HAS_KEY]) ? columns : NIL);
		return;
	}
	mirror_check(mirror);

	/* A key that has become cold since would be taken for a deletion. */
	if (DatumGetInt64(row->values[DUMP_REFRESH]) != mirror_state_read(mirror->target, NULL).refresh)
	{
		mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
		return;
	}
	error = lake_try(restore_entries, &(Entries) {mirror, columns, DatumGetArrayTypeP(row->values[DUMP_ENTRIES])});
	if (error == NULL)
		return;
	ereport(WARNING,
			errmsg("mirror \"%s\" will be copied again: %s", get_rel_name(mirror->target), error_text(error)));
	mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
}

/* The trigger of lake.mirror_dump */
Datum
lakefdw_restore_mirror(PG_FUNCTION_ARGS)
{
	const TriggerData *data = (TriggerData *) fcinfo->context;
	DumpRow		row;

	if (!CALLED_AS_TRIGGER(fcinfo) ||
		RelationGetRelid(data->tg_relation) != get_relname_relid("mirror_dump", get_namespace_oid("lake", false)))
		ereport(ERROR,
				errcode(ERRCODE_E_R_I_E_TRIGGER_PROTOCOL_VIOLATED),
				errmsg("function \"%s\" was not called by a trigger of a mirror",
					   "lakefdw_restore_mirror"));
	heap_deform_tuple(data->tg_trigtuple, RelationGetDescr(data->tg_relation), row.values, row.nulls);
	if (row.nulls[DUMP_MIRROR] || row.nulls[DUMP_SOURCE] || row.nulls[DUMP_QUEUE_COLUMNS])
		throw_mismatch();
	try_restoring(restore_row, &row, TextDatumGetCString(row.values[DUMP_MIRROR]));
	CommandCounterIncrement();
	PG_RETURN_POINTER(NULL);
}

/* Replaces a mirror's queue, which in 0.7.0 could have any types.  The update script calls this. */
Datum
lakefdw_rebuild_queue(PG_FUNCTION_ARGS)
{
	Mirror	   *mirror;

	LockRelationOid(PG_GETARG_OID(0), AccessExclusiveLock);
	mirror = mirror_of_target(PG_GETARG_OID(0));
	LockRelationOid(mirror->source, AccessExclusiveLock);
	mirror_create_queue(mirror, mirror->has_key ? mirror_columns(mirror->queue) : NIL, true);
	mirror_state_mark_stale(mirror->target, MIRROR_NO_ROWS, true);
	PG_RETURN_VOID();
}
