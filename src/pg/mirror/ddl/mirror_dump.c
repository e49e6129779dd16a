/*
 * Carrying mirrors through a dump and its restore.
 *
 * No role can read or write the private tables, so a dump holds requests instead.  Anyone can
 * forge those.  They are granted only to the owner of both tables, and affect only that mirror.
 *
 * 1. The schema has a label on the foreign table and in the name of the source's trigger.  That
 * is enough for a mirror without cold rows, which is simply copied again.
 *
 * 2. The data has rows in lake.saved_state, whose entries have the columns of lake.mirror_dump:
 * one with the policy and the boundary of each tiered mirror, followed by others with its queue.
 * A parallel restore, or one in several steps, can deliver them before or after the trigger.
 *
 * 3. Nothing shows whether a restore is complete, or whether its parts come from one dump.  So the
 * lake table of a tiered mirror is not written until the claim has compared it with the source.
 *
 * 4. One transaction restores the rows of all mirrors.  Meanwhile, the other jobs of a parallel
 * restore lock the same tables in any order, as for a policy with a subquery.  To avoid a deadlock,
 * the dump first names all tables, and the transaction locks them together.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_inherits.h"
#include "foreign/foreign.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"
#include "utils/varlena.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/mirror/cold/table_guard.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/create_mirror.h"
#include "pg/mirror/ddl/mirror_dump.h"
#include "pg/mirror/ddl/whole_restore.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_sql.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/attach.h"
#include "pg/mirror/tiering/set_tiering.h"
#include "pg/pending/open_relation.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/relation_locks.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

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
	DUMP_OBSOLETE,				/* always null */
	DUMP_STALE,					/* see stale_kinds() */
	DUMP_ENTRIES,
	DUMP_ROWS,					/* see whole_restore.c */
	DUMP_COLUMNS
};

typedef struct DumpRow
{
	Datum		values[DUMP_COLUMNS];
	bool		nulls[DUMP_COLUMNS];
	const struct DumpOutput *output;	/* this and the next are for dumping */
	ArrayBuildState *entries;
} DumpRow;

/* ---- dumping ---- */

typedef struct DumpOutput
{
	RowCallback callback;
	void	   *arg;
	TupleTableSlot *slot;
} DumpOutput;

/* Passes a row to the callback of its output. */
static void
emit_row(const DumpRow *row)
{
	TupleTableSlot *slot = ExecClearTuple(row->output->slot);

	memcpy(slot->tts_values, row->values, sizeof row->values);
	memcpy(slot->tts_isnull, row->nulls, sizeof row->nulls);
	row->output->callback(ExecStoreVirtualTuple(slot), row->output->arg);
}

/* Emits a row with the entries that have been collected, if there are any. */
static void
flush_entries(DumpRow *row)
{
	if (row->entries == NULL)
		return;
	row->values[DUMP_ENTRIES] = makeArrayResult(row->entries, CurrentMemoryContext);
	row->nulls[DUMP_ENTRIES] = false;
	emit_row(row);
	pfree(DatumGetPointer(row->values[DUMP_ENTRIES]));
	row->entries = NULL;
}

/* RowCallback: appends the values of a queue's entry, as text, to the DumpRow arg. */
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
		Datum		value = 0;

		if (column->attisdropped)
			continue;
		getTypeOutputInfo(column->atttypid, &function, &is_varlena);
		if (!entry->tts_isnull[i])
			value = CStringGetTextDatum(OidOutputFunctionCall(function, entry->tts_values[i]));
		row->entries = accumArrayResult(row->entries, value, entry->tts_isnull[i], TEXTOID,
										row->output->slot->tts_mcxt);
	}
	if (row->entries != NULL && row->entries->mcontext->mem_allocated > MAX_ROW_BYTES)
		flush_entries(row);
}

/*
 * Returns the qualified name of a table as a text.  A regclass would make COPY fail for all mirrors
 * if the dump omitted one table.
 */
static Datum
table_text(Oid relid)
{
	const char *schema = get_namespace_name(get_rel_namespace(relid));

	return CStringGetTextDatum(quote_qualified_identifier(schema, get_rel_name(relid)));
}

/* Does a table exist, and does the user have the SELECT privilege on it? */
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
		if (rows->kind != MIRROR_KEPT_VERSION && strchr(kinds->data, rows->kind) == NULL)
			appendStringInfoChar(kinds, rows->kind);
	}
	return kinds->data;
}

/*
 * Emits the row with the policy and the boundary of a tiered mirror, followed by the rows with its
 * queue.  Emits nothing for another mirror.
 *
 * All rows are dumped as stale if the dump may not see the source as the state describes it: under
 * row-level security, or after a command that ignores snapshots.
 */
static void
dump_mirror(const DumpOutput *output, const Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->target, GetActiveSnapshot());
	bool		sees_rows = privilege_is_owner(mirror->source, GetUserId()) ||
		check_enable_rls(mirror->source, InvalidOid, true) != RLS_ENABLED;
	StaleRows	all = {MIRROR_ALL_ROWS};
	int64		rows = 0;
	DumpRow		row = {
		.output = output,
		.values[DUMP_MIRROR] = table_text(mirror->target),
		.values[DUMP_SOURCE] = table_text(mirror->source),
		.values[DUMP_QUEUE_COLUMNS] =
		CStringGetTextDatum(mirror_column_list_sql(mirror_columns(mirror->queue))),
		.values[DUMP_HAS_KEY] = BoolGetDatum(mirror->has_key),
		.values[DUMP_TIERING_COLUMN] = PointerGetDatum(mirror->tiering_column),
		.values[DUMP_KEEP_LOCAL] = PointerGetDatum(mirror->keep_local),
		.values[DUMP_KEEP_LAKE] = PointerGetDatum(mirror->keep_lake),
		.values[DUMP_TIME_ZONE] = PointerGetDatum(mirror->time_zone),
		.values[DUMP_BOUNDARY] = TimestampGetDatum(state.tiering.boundary),
		.values[DUMP_REFRESH] = Int64GetDatum(state.refresh),
		.nulls[DUMP_KEEP_LOCAL] = mirror->keep_local == NULL,
		.nulls[DUMP_KEEP_LAKE] = mirror->keep_lake == NULL,
		.nulls[DUMP_OBSOLETE] = true,
		.nulls[DUMP_ENTRIES] = true
	};

	if (!state.is_tiered || mirror->tiering_column == NULL)
		return;
	if (check_enable_rls(mirror->source, InvalidOid, true) == RLS_ENABLED ||
		state.changes != mirror_state_read(mirror->target, NULL).changes)
		state.stale = lappend(state.stale, &all);
	row.nulls[DUMP_ROWS] = check_enable_rls(mirror->source, InvalidOid, true) == RLS_ENABLED ||
		!whole_restore_count(mirror, &rows);
	row.values[DUMP_ROWS] = Int64GetDatum(rows);
	row.values[DUMP_STALE] = CStringGetTextDatum(stale_kinds(&state));
	emit_row(&row);

	/* Only the queue tells late rows and deleted ones from cold rows. */
	if (sees_rows)
		mirror_queue_visit(mirror->queue, GetActiveSnapshot(), dump_entry, &row);
	flush_entries(&row);
}

/*
 * Locks the queue of a mirror, and returns the definition as it is then, or NULL if it has ended.
 * The queue can be replaced while we wait, and the new one is then locked too.
 *
 * The foreign table must stay unlocked.  DDL locks it, and then waits for pg_dump's lock on the
 * source.
 */
static const Mirror *
lock_queue(const Mirror *mirror)
{
	Oid			locked = InvalidOid;

	while (mirror != NULL && mirror->queue != locked)
	{
		locked = mirror->queue;
		LockRelationOid(locked, AccessShareLock);
		mirror = mirror_get(mirror->target);
	}
	return mirror;
}

/*
 * May the user dump any mirror, which needs SELECT on lake.catalog_identity?  The privilege on the
 * source is not enough, because a queue has the keys of deleted rows too.
 */
static bool
may_dump_mirrors(void)
{
	return may_read(get_relname_relid("catalog_identity", get_namespace_oid("lake", false)));
}

/* Appends the qualified name of a table, unless it has just been dropped. */
static List *
append_table_name(List *names, Oid relid)
{
	const char *schema = get_namespace_name(get_rel_namespace(relid));
	const char *name = get_rel_name(relid);

	if (schema == NULL || name == NULL)
		return names;
	return lappend(names, quote_qualified_identifier(schema, name));
}

List *
mirror_dump_table_names(void)
{
	List	   *names = NIL;

	if (!may_dump_mirrors())
		return NIL;
	foreach_oid(target, mirror_targets(INT_MAX))
	{
		const Mirror *mirror = mirror_get(target);

		if (mirror == NULL || mirror->tiering_column == NULL || !may_read(mirror->source))
			continue;
		names = append_table_name(names, mirror->target);
		names = append_table_name(names, mirror->source);
	}
	return names;
}

void
mirror_dump_rows(RowCallback callback, void *arg)
{
	DumpOutput	output = {callback, arg};
	Relation	format;
	ListCell   *cell;

	if (!may_dump_mirrors())
		return;
	format = extension_table_open("mirror_dump", AccessShareLock);
	output.slot = MakeSingleTupleTableSlot(RelationGetDescr(format), &TTSOpsVirtual);
	foreach(cell, mirror_targets(INT_MAX))
	{
		const Mirror *mirror = mirror_get(lfirst_oid(cell));

		if (mirror == NULL || !may_read(mirror->source))
			continue;
		mirror = lock_queue(mirror);
		if (mirror != NULL && mirror_has_target(mirror) && may_read(mirror->source) &&
			get_rel_relkind(mirror->queue) == RELKIND_RELATION && !mirror_key_is_damaged(mirror))
			dump_mirror(&output, mirror);
	}
	ExecDropSingleTupleTableSlot(output.slot);
	table_close(format, AccessShareLock);
}

/* ---- restoring ---- */

[[noreturn]] static void
throw_mismatch(void)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("the dump does not match the tables of the mirror"));
}

/* Returns the OID of the table that a text names, or raises an error. */
static Oid
find_table(Datum name)
{
	return DatumGetObjectId(DirectFunctionCall1(regclassin,
												CStringGetDatum(TextDatumGetCString(name))));
}

/* Exclusively locks those of the tables that the user owns, without waiting while it holds any. */
static void
lock_own_tables(const List *relids)
{
	List	   *own = NIL;

	foreach_oid(relid, relids)
	{
		if (privilege_is_owner(relid, GetUserId()))
			own = lappend_oid(own, relid);
	}
	lock_relations_together(own);
}

typedef struct TableLookup
{
	const char *name;
	Oid			relid;
} TableLookup;

/* lake_try callback: sets the relid of the TableLookup arg. */
static void
look_up_table(void *arg)
{
	TableLookup *lookup = arg;

	lookup->relid = find_table(CStringGetTextDatum(lookup->name));
}

void
mirror_restore_lock_tables(const List *names)
{
	List	   *relids = NIL;

	foreach_ptr(const char, name, names)
	{
		TableLookup lookup = {name};

		CHECK_FOR_INTERRUPTS();

		/* Skip a table that cannot be found.  The row of its mirror warns. */
		if (lake_try(look_up_table, &lookup) == NULL)
			relids = lappend_oid(relids, lookup.relid);
	}
	lock_own_tables(relids);
}

/*
 * Checks a dump's request to connect a foreign table with a source, and returns the locked mirror,
 * which may be detached.  Raises 42501 unless the user owns both, and 55000 unless they match.
 */
static Mirror *
lock_requested(Oid target, Oid source)
{
	Mirror	   *mirror = mirror_get(target);
	bool		is_taken;
	ListCell   *cell;

	/*
	 * Lock a source that will become transparent together with its mirror. A
	 * trigger, or a dump with INSERT commands, has a transaction of its own.
	 */
	if (mirror != NULL && mirror->is_transparent)
		lock_own_tables(list_make2_oid(source, target));
	mirror_lock_own_table(target, AccessExclusiveLock);
	mirror_lock_own_table(source, AccessShareLock);
	mirror = mirror_get(target);
	if (mirror == NULL)
		throw_mismatch();

	/* Does the mirror have another source, or the source another mirror? */
	if (OidIsValid(mirror->source))
		is_taken = mirror->source != source;
	else
		is_taken = mirror_of_source(source) != NULL;
	if (is_taken ||
		strlen(mirror_trigger_name(mirror->name, true)) >= NAMEDATALEN ||
		mirror_find_difference(target, source, mirror->tiering_column != NULL) != NULL)
		throw_mismatch();
	/* Other obstacles may be temporary, and only suspend refreshes. */
	if ((get_rel_relkind(source) != RELKIND_RELATION &&
		 get_rel_relkind(source) != RELKIND_PARTITIONED_TABLE) ||
		get_rel_persistence(source) == RELPERSISTENCE_TEMP)
		mirror_check_source(source);
	/* The triggers of an ancestor's mirror must not be diverted. */
	foreach(cell, mirrors_containing(source))
	{
		if (((Mirror *) lfirst(cell))->target != target &&
			strcmp(((Mirror *) lfirst(cell))->name, mirror->name) == 0)
			throw_mismatch();
	}
	return mirror;
}

/*
 * lake_try callback: corrects the phase of the Mirror arg from its lake table.  A tiered mirror
 * whose table is empty has no cold rows.  One whose table may have cold rows must stay detached.
 */
static void
examine_lake_table(void *arg)
{
	Mirror	   *mirror = arg;
	const LakeRelation *relation = cold_rows_open_table(mirror);

	if (relation->snapshot == NULL && mirror->tiering_column != NULL)
		mirror->phase = MIRROR_SCHEMA_ONLY;
	if (relation->snapshot != NULL &&
		table_property(lake_current_arena(), relation->table, PROPERTY_MIRROR_TIERED) != NULL)
		mirror->phase = MIRROR_DETACHED;
}

/* Have rows been loaded into a table or its partitions? */
static bool
has_data(Oid source)
{
	bool		found = false;

	foreach_oid(relid, mirror_source_tables(source, AccessShareLock))
	{
		Relation	rel = table_open(relid, NoLock);

		found |= rel->rd_rel->relkind == RELKIND_RELATION && RelationGetNumberOfBlocks(rel) > 0;
		table_close(rel, NoLock);
	}
	return found;
}

/*
 * lake_try callback: gives a detached mirror its source and a queue, unless it may have cold rows.
 * arg is a Mirror with only the two tables.
 */
static void
adopt(void *arg)
{
	const Mirror *request = arg;
	Mirror	   *mirror = lock_requested(request->target, request->source);
	MirrorState state = mirror_state_read(mirror->target, NULL);
	const ErrorData *error = NULL;

	if (mirror->phase != MIRROR_DETACHED)
		return;
	if (mirror->tiering_column == NULL)
		mirror->phase = MIRROR_PLAIN;
	if (!state.is_tiered && !mirror_is_external(mirror))
		error = lake_try(examine_lake_table, mirror);

	/*
	 * Assume an empty lake table if the owner may not open it yet, because a
	 * dump grants USAGE on the server last.  Queries, refreshes and DDL in
	 * this phase check that assumption.
	 */
	if (error != NULL && error->sqlerrcode == ERRCODE_INSUFFICIENT_PRIVILEGE &&
		mirror->tiering_column != NULL)
		mirror->phase = MIRROR_SCHEMA_ONLY;

	/*
	 * Do not connect a loaded source to an empty lake table.  Without the
	 * catalog, the hot rows would silently pass for all of the mirror's rows.
	 */
	if (mirror->phase == MIRROR_SCHEMA_ONLY && has_data(request->source))
		mirror->phase = MIRROR_DETACHED;
	if (mirror->phase == MIRROR_DETACHED)
	{
		/*
		 * Register the detached mirror, so that lake.mirrors shows it.  In a
		 * parallel restore, the catalog and the boundary may still follow.
		 */
		mirror_store(mirror);
		mirror_set_guards(mirror, request->source);
		if (!catalog_identity_has_dump())
			mirror_warn_detached(mirror,
								 _("A tiered mirror resumes only if this restore includes the whole database."));
		return;
	}
	mirror->source = request->source;
	if (mirror->phase != MIRROR_PLAIN)
		tiering_set_policy(mirror, mirror->tiering_column, mirror->keep_local, mirror->keep_lake,
						   mirror->time_zone);
	mirror_create_queue(mirror, mirror_choose_key(mirror), false);
	if (mirror->phase != MIRROR_SCHEMA_ONLY)
		mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
}

/*
 * Calls function(arg), and turns its error into a warning about the named mirror.  One owner's
 * mirror must not keep the others from being restored.
 */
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

	foreach(cell, foreign_tables_list(InvalidOid))
	{
		const Mirror *mirror = mirror_get(lfirst_oid(cell));

		if (mirror != NULL && mirror->phase == MIRROR_DETACHED && strcmp(mirror->name, name) == 0 &&
			mirror->owner == relation_owner(source))
			targets = lappend_oid(targets, mirror->target);
	}
	if (list_length(targets) == 1)
		try_restoring(adopt, &(Mirror) {.target = linitial_oid(targets), .source = source},
					  get_rel_name(linitial_oid(targets)));
	else
		ereport(WARNING,
				errmsg("table \"%s\" is no longer mirrored", get_rel_name(source)),
				errdetail("Its mirror has not been restored with it, or has another owner."));
}

void
mirror_guard_upgraded(const CreateTrigStmt *trigger)
{
	Oid			source = RangeVarGetRelid(trigger->relation, NoLock, false);

	/* The private tables are still empty, so only the labels tell. */
	foreach_oid(relid, foreign_tables_list(InvalidOid))
	{
		const Mirror *mirror = mirror_get(relid);

		if (mirror != NULL && mirror->is_transparent && mirror->owner == relation_owner(source) &&
			strcmp(trigger->trigname, mirror_trigger_name(mirror->name, false)) == 0)
			(void) table_guard_set(relid, find_all_inheritors(source, AccessShareLock, NULL));
	}
}

/*
 * Has nothing but a restore touched the mirror and its source?  DDL and detaching count as changes
 * in the state, but loading rows does not.
 *
 * A boundary describes the tables as they were dumped.  Once they have been used, it could be too
 * low, or the cold rows could have missed a change of the source.
 */
static bool
is_unused(const Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);

	if (state.is_copied || state.is_tiered || state.changes > 0)
		return false;
	return mirror->phase == MIRROR_DETACHED ||
		(mirror->phase == MIRROR_SCHEMA_ONLY && mirror_queue_count(mirror, SnapshotSelf, 1) == 0);
}

/* Does a result of stale_kinds() stand for any rows?  MIRROR_NO_ROWS only asks for a refresh. */
static bool
has_stale_rows(const char *kinds)
{
	for (const char *kind = kinds; *kind != '\0'; kind++)
	{
		if (*kind != MIRROR_NO_ROWS)
			return true;
	}
	return false;
}

/*
 * Raises 55000 unless a restored queue suits its mirror.  A forged dump could name any columns, and
 * "key" lists those that it has named.
 */
static void
check_restored_queue(const Mirror *mirror, const MirrorState *state, const List *key)
{
	mirror_check(mirror);

	/* This fails unless the queue has the tiering column, with a valid type. */
	(void) boundary_of(mirror, state);
	foreach_ptr(const String, name, key)
	{
		if (!mirror_is_key_type(mirror_column_type(mirror->queue, name->sval)))
			throw_mismatch();
	}
}

/*
 * Restores the policy, the boundary and the number of the last refresh from a dump's row, and puts
 * the mirror in MIRROR_RESTORED.  key lists the columns of the dumped key, or is NIL.
 */
static void
restore_state(Mirror *mirror, Oid source, const DumpRow *row, const List *key)
{
	const char *stale = row->nulls[DUMP_STALE] ? "" : TextDatumGetCString(row->values[DUMP_STALE]);
	MirrorState state = {.is_copied = true, .refresh = DatumGetInt64(row->values[DUMP_REFRESH])};
	bool		keeps_queue = mirror->phase == MIRROR_SCHEMA_ONLY && mirror_has_key(mirror, key);

	if (!is_unused(mirror))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("it has already been used in this database"),
				errhint("Its cold rows are unchanged.  Restore the whole dump into a new database."));

	/* Reject a number that could overflow. */
	if (state.refresh > PG_INT64_MAX / 2)
		throw_mismatch();
	mirror->phase = MIRROR_RESTORED;
	mirror->source = source;
	tiering_set_policy(mirror, DatumGetCString(row->values[DUMP_TIERING_COLUMN]),
					   DatumGetIntervalP(row->values[DUMP_KEEP_LOCAL]),
					   DatumGetIntervalP(row->values[DUMP_KEEP_LAKE]),
					   DatumGetCString(row->values[DUMP_TIME_ZONE]));
	if (keeps_queue)
		mirror_store(mirror);
	else
		mirror_create_queue(mirror, key, false);
	check_restored_queue(mirror, &state, key);
	mirror_state_replace(mirror->target, NULL, &state);

	/*
	 * The dump does not say which rows were stale, so all are.  The claim
	 * then accepts a source that lacks rows, which MIRROR_NO_ROWS must not
	 * cause.
	 */
	if (has_stale_rows(stale))
		mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	state.tiering.refresh = state.refresh;
	state.tiering.boundary = DatumGetTimestamp(row->values[DUMP_BOUNDARY]);
	if (!row->nulls[DUMP_ROWS])
	{
		state.tiering.restore = RESTORE_AWAITS_ROWS;
		state.tiering.dumped_rows = DatumGetInt64(row->values[DUMP_ROWS]);
	}
	mirror_state_set_tiering(mirror->target, &state.tiering);
	whole_restore_check(source);
}

typedef struct Entries
{
	const Mirror *mirror;
	const List *columns;
	ArrayType  *values;
} Entries;

/*
 * lake_try callback: queues the dumped Entries arg, whose array has one text for each column of
 * each entry.  Reading a domain runs the owner's constraints, as it does for the source's rows, so
 * this runs as the owner.
 */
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
		int			column =
			get_attnum(RelationGetRelid(queue), strVal(list_nth(entries->columns, i))) - 1;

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

/*
 * lake_try callback: restores the DumpRow arg, which has either a mirror's state or entries of its
 * queue.  Detaches the mirror if the entries cannot be restored.
 */
static void
restore_row(void *arg)
{
	const DumpRow *row = arg;
	Oid			source = find_table(row->values[DUMP_SOURCE]);
	Mirror	   *mirror = lock_requested(find_table(row->values[DUMP_MIRROR]), source);
	List	   *columns;
	const ErrorData *error;
	ListCell   *cell;

	if (mirror->tiering_column == NULL ||
		!SplitIdentifierString(TextDatumGetCString(row->values[DUMP_QUEUE_COLUMNS]),
							   ',', &columns) ||
		list_length(columns) > MaxHeapAttributeNumber)
		throw_mismatch();
	foreach(cell, columns)
		lfirst(cell) = makeString(lfirst(cell));
	if (row->nulls[DUMP_ENTRIES])
	{
		restore_state(mirror, source, row, DatumGetBool(row->values[DUMP_HAS_KEY]) ? columns : NIL);
		return;
	}

	/*
	 * Skip the entries if their state was refused.  A key that has become
	 * cold since would be taken for a deletion.
	 */
	if (mirror->phase != MIRROR_RESTORED ||
		DatumGetInt64(row->values[DUMP_REFRESH]) != mirror_state_read(mirror->target, NULL).refresh)
		return;
	mirror_check(mirror);
	error = lake_try(restore_entries,
					 &(Entries) {mirror, columns, DatumGetArrayTypeP(row->values[DUMP_ENTRIES])});
	if (error != NULL)
		mirror_detach(mirror, error_text(error));
}

void
mirror_restore_row(const TupleTableSlot *slot)
{
	DumpRow		row;

	Assert(slot->tts_nvalid == DUMP_COLUMNS);
	memcpy(row.values, slot->tts_values, sizeof row.values);
	memcpy(row.nulls, slot->tts_isnull, sizeof row.nulls);
	if (row.nulls[DUMP_MIRROR] || row.nulls[DUMP_SOURCE] || row.nulls[DUMP_QUEUE_COLUMNS] ||
		row.nulls[DUMP_BOUNDARY] || row.nulls[DUMP_TIERING_COLUMN])
		throw_mismatch();
	try_restoring(restore_row, &row, TextDatumGetCString(row.values[DUMP_MIRROR]));
	CommandCounterIncrement();
}

/* ---- the claim ---- */

/*
 * lake_try callback: ends the restore of one mirror, by resuming its tiering or leaving it
 * detached.  arg points to the OID of the foreign table.  An error leaves the mirror to the next
 * claim.
 */
static void
finish_restore(void *arg)
{
	Mirror	   *mirror = mirror_writer_lock(*(Oid *) arg);

	if (mirror == NULL)
		return;
	if (mirror->phase == MIRROR_RESTORED)
		attach_resume(refresh_lock(mirror->target));
	else if (mirror->phase == MIRROR_DETACHED)
	{
		mirror_store(mirror);
		if (!history_is_log(mirror->target))
			mirror_warn_detached(mirror, _("It has not been restored together with a source."));
	}
	else if (mirror->phase == MIRROR_SCHEMA_ONLY && cold_rows_open_table(mirror)->snapshot != NULL)
		attach_release_source(mirror, _("Its tiering boundary has not been restored."));
}

void
mirror_finish_restore(void)
{
	foreach_oid(relid, foreign_tables_list(InvalidOid))
	{
		const Mirror *mirror = mirror_get(relid);

		if (mirror == NULL || mirror->phase == MIRROR_PLAIN || mirror->phase == MIRROR_TIERED)
			continue;
		ddl_push_snapshot();
		try_restoring(finish_restore, &relid, get_rel_name(relid));
		PopActiveSnapshot();
	}
}
