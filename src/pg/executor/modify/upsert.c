/*
 * INSERT ... ON CONFLICT for a table that has a primary key.
 *
 * Rewriting the statement as a MERGE would insert a key twice if the source repeats it, and
 * would match rows before their BEFORE INSERT triggers have run.  So each row is resolved
 * when the executor inserts it, as for a heap table.  A lookup is a scan, however, so we read
 * ahead in the source, and look up a window of keys at a time, unless a volatile function
 * could tell the difference.
 *
 * Invariants:
 *
 * 1. The window is only a cache.  A key that it lacks, such as one that a trigger has set,
 * begins a new window, and so does any change to the log that is not ours.
 *
 * 2. A window's keys are locked before its version is chosen, so no session can change their
 * rows until we commit.  DO NOTHING and DO SELECT lock only those that they insert.
 * The log moves to another version only between windows.
 *
 * 3. The rows after the log's position at the start of the statement are its own, and
 * cannot be updated.  Those before it keep their numbers, because we hold a view of them.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "executor/nodeModifyTable.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "pg/catalog/registry.h"
#include "pg/config/guc.h"
#include "pg/datum/to_datum.h"
#include "pg/executor/modify/plan_filter.h"
#include "pg/executor/modify/row_check.h"
#include "pg/executor/modify/row_writer.h"
#include "pg/executor/modify/upsert.h"
#include "pg/pending/latest_keys.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_keys.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/statement_target.h"
#include "pg/pushdown/volatility.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/domain_trust.h"
#include "pg/transaction/lock.h"
#include "pg/transaction/row_lock.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

#define MAX_QUEUED_ROWS	100000

/* WCO_VIEW_CONFLICT_CHECK, which the headers of older minor releases lack */
#define VIEW_CONFLICT_CHECK ((WCOKind) (WCO_RLS_MERGE_DELETE_CHECK + 1))

/* If the server put it anywhere else, we would silently update rows that a view hides. */
StaticAssertDecl(VIEW_CONFLICT_CHECK == 6, "WCOKind has been renumbered");

typedef enum MatchState
{
	KEY_IS_FREE,
	KEY_HAS_ROW,
	KEY_HAS_OWN_ROW,			/* one that this statement has written */
	KEY_HAS_SEVERAL_ROWS
} MatchState;

/* What the table has for one key of the window */
typedef struct KeyMatch
{
	MatchState	state;
	RowNumber	number;			/* set only for DO UPDATE */
	HeapTuple	row;			/* not set for DO NOTHING */
} KeyMatch;

/* The source's rows that the executor has yet to see */
typedef struct RowQueue
{
	MemoryContext context;
	ExecProcNodeMtd fetch;		/* returns the source's next row */
	bool		is_at_end;
	LAKE_ARRAY(MinimalTuple) rows;
	size_t		next;
	TupleTableSlot *slot;		/* for the executor */
	TupleTableSlot *peek_slot;
} RowQueue;

typedef struct KeyWindow
{
	MemoryContext context;
	UniqueKeys *keys;			/* NULL if there is no window */
	KeyMatch   *matches;		/* by the number of the key */
	size_t		length;			/* how many proposed rows it was made for */
	size_t		used;			/* how many have been resolved since */
	PendingExtent extent;		/* the log's, after our last change */
} KeyWindow;

/* Stands in for the projection of RETURNING, to which INSERT would pass no old row. */
typedef struct OldRowProjection
{
	ProjectionInfo shell;		/* must be first */
	ProjectionInfo *real;
	TupleTableSlot *old;		/* NULL for an inserted row */
} OldRowProjection;

struct Upsert
{
	ModifyTableState *state;
	ResultRelInfo *result;
	const PrimaryKey *key;
	PendingTable *table;
	PendingPosition start;
	RowQueue	queue;
	KeyWindow	window;
	KeyMatch   *current;		/* that of the last proposed row */

	/* For converting the key of a slot */
	RowWriter  *key_writer;
	RowBuffer  *key_row;
	LakeValue  *values;

	/* The key's fields, and then those that the action needs of the old row */
	int			field_count;
	const LakeField **fields;
	ColumnConverter **converters;
	AttrNumber *attnums;

	bool		needs_rows;		/* is the action DO UPDATE or DO SELECT? */
	RowUpdater *updater;		/* set only for DO UPDATE */
	StatementTarget *target;
	bool		has_insert_trigger; /* is there one AFTER each row? */
	bool		changes_keys;
	OldRowProjection *returning;	/* NULL until it is needed */
	ResultRelInfo *checked;		/* see row_check_target(); NULL until needed */
};

/* ---- planning ---- */

/* Returns the attribute numbers of a table's key, or NIL.  Opens it only for a record key. */
static List *
target_key(Oid relid)
{
	static const LakeOpen how = {.is_planning = true};
	LakeTableOptions options;
	const PrimaryKey *key;

	options_get_table(relid, &options);
	if (options.primary_key != NULL)
		return primary_key_parse(relid, options.primary_key);
	if (options.format == NULL || !registry_format(options.format)->has_record_keys)
		return NIL;
	key = primary_key_of(lake_relation_open(relid, &how));
	return key == NULL ? NIL : key->attnums;
}

void
upsert_accept_target(PlannerInfo *root)
{
	OnConflictExpr *clause = root->parse->onConflict;
	const RangeTblEntry *rte = planner_rt_fetch(root->parse->resultRelation, root);
	Bitmapset  *columns = NULL;
	List	   *attnums;

	if (rte->relkind != RELKIND_FOREIGN_TABLE || !is_lake_foreign_table(rte->relid))
		return;
	attnums = target_key(rte->relid);
	foreach_ptr(const InferenceElem, element, clause->arbiterElems)
	{
		const Var  *var = (const Var *) element->expr;

		if (!IsA(var, Var) || !list_member_int(attnums, var->varattno) ||
			OidIsValid(element->inferopclass) ||
			(OidIsValid(element->infercollid) && element->infercollid != var->varcollid))
			return;
		columns = bms_add_member(columns, var->varattno);
	}
	if (bms_num_members(columns) == list_length(attnums))
		clause->arbiterElems = NIL;
}

/*
 * The only element of the result says whether we may read ahead.  A serial
 * column must not make a bulk upsert look up each row separately, unless a
 * trigger or another function might observe the sequence.
 */
List *
upsert_plan(const PlannerInfo *root, Relation rel)
{
	Query		query = *root->parse;
	List	   *actions = list_make3(query.onConflict, query.returningList, query.withCheckOptions);
	Volatility	subqueries = volatility_of_subqueries(root);
	bool		has_observer = volatility_of((Node *) actions) != VOLATILITY_NONE ||
		(rel->trigdesc != NULL &&
	 (rel->trigdesc->trig_insert_before_row ||
	  (rel->trigdesc->trig_update_before_row && query.onConflict->action == ONCONFLICT_UPDATE)));
	Volatility	allowed = has_observer ? VOLATILITY_NONE : VOLATILITY_GENERATOR;

	query.onConflict = NULL;
	query.returningList = query.withCheckOptions = NIL;
	return list_make1_int(volatility_of((Node *) &query) <= allowed && subqueries <= allowed);
}

/* ---- reading ahead ---- */

/* The queue and the window's old rows may each take this many bytes. */
static Size
memory_limit(void)
{
	return (Size) lake_write_memory_kb * 1024 / 8;
}

static void
fill_queue(Upsert *upsert)
{
	RowQueue   *queue = &upsert->queue;
	Size		size = 0;

	ExecClearTuple(queue->slot);
	MemoryContextReset(queue->context);
	lake_arena_exempt(lake_arena_of(queue->context), SIZE_MAX);
	lake_array_init(&queue->rows, lake_arena_of(queue->context));
	queue->next = 0;
	while (!queue->is_at_end && queue->rows.count < MAX_QUEUED_ROWS && size < memory_limit())
	{
		TupleTableSlot *slot = queue->fetch(outerPlanState(upsert->state));
		MemoryContext caller = MemoryContextSwitchTo(queue->context);

		queue->is_at_end = TupIsNull(slot);
		if (!queue->is_at_end)
		{
			lake_array_append(&queue->rows, ExecCopySlotMinimalTuple(slot));
			size += GetMemoryChunkSpace(queue->rows.items[queue->rows.count - 1]);
		}
		MemoryContextSwitchTo(caller);
	}
}

/* Returns the source's next row to the executor. */
static TupleTableSlot *
next_row(void *arg)
{
	Upsert	   *upsert = arg;
	RowQueue   *queue = &upsert->queue;

	if (queue->next == queue->rows.count)
		fill_queue(upsert);
	return queue->next == queue->rows.count ? NULL :
		ExecStoreMinimalTuple(queue->rows.items[queue->next++], queue->slot, false);
}

/* ---- looking up keys ---- */

/* Returns a row's key, which is valid until the next call, or NULL if it is incomplete. */
static const LakeValue *
key_of(Upsert *upsert, TupleTableSlot *slot)
{
	const LakeVector *const *columns;

	for (int i = 0; i < upsert->key->key.count; i++)
	{
		if (slot_attisnull(slot, upsert->attnums[i]))
			return NULL;
	}
	row_buffer_reuse(upsert->key_row);
	row_writer_append(upsert->key_writer, upsert->key_row, slot);
	(void) row_buffer_batch(upsert->key_row, 0, &columns);
	(void) key_from_vectors(upsert->key->key, columns, 0, upsert->values);
	return upsert->values;
}

/* Lists the keys of a proposed row and of those that follow, up to length rows in all. */
static void
list_keys(Upsert *upsert, TupleTableSlot *slot, size_t length)
{
	KeyWindow  *window = &upsert->window;
	const RowQueue *queue = &upsert->queue;

	window->keys = unique_keys_create(lake_current_arena(), upsert->key->key);
	(void) unique_keys_add(window->keys, key_of(upsert, slot));
	window->length = 1;
	window->used = 0;
	for (size_t i = queue->next;
		 i < queue->rows.count && window->length < length && !unique_keys_are_full(window->keys);
		 i++)
	{
		const LakeValue *values =
			key_of(upsert, ExecStoreMinimalTuple(queue->rows.items[i], queue->peek_slot, false));

		if (values != NULL)
			(void) unique_keys_add(window->keys, values);
		window->length++;
	}
	window->matches = palloc_array(KeyMatch, key_set_count(window->keys->encoded));
}

/* Returns the reader's current row, in which the columns that are not needed are NULL. */
static HeapTuple
form_row(Upsert *upsert, const KeyReader *reader)
{
	TupleTableSlot *slot = ExecClearTuple(upsert->result->ri_onConflict->oc_Existing);
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake upsert row",
												  ALLOCSET_SMALL_SIZES);
	HeapTuple	row;

	memset(slot->tts_isnull, true, slot->tts_tupleDescriptor->natts);
	for (int i = 0; i < upsert->field_count; i++)
		(void) column_converter_convert(upsert->converters[i],
										task_reader_column(reader->reader, i),
										&reader->row, 1, MaxAllocSize, scratch,
										&slot->tts_values[upsert->attnums[i] - 1],
										&slot->tts_isnull[upsert->attnums[i] - 1]);
	row = heap_form_tuple(slot->tts_tupleDescriptor, slot->tts_values, slot->tts_isnull);
	row->t_tableOid = upsert->key->relation->relid;
	MemoryContextDelete(scratch);
	return row;
}

/* Fills the window's matches.  Returns false if their rows take too much memory. */
static bool
match_rows(Upsert *upsert, const LakeRelation *version, const Predicate *filter)
{
	KeyWindow  *window = &upsert->window;
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake upsert scan");
	const PendingView *view = pending_view(upsert->table, InvalidCommandId);
	TaskReaderOptions options = pending_key_search(version, upsert->key->key).options;
	RowSources	sources = {.arena = arena};
	size_t		first_own;
	KeyReader  *reader;
	Size		size = 0;

	memset(window->matches, 0, key_set_count(window->keys->encoded) * sizeof *window->matches);
	pending_committed_sources(&sources, view, version, filter);
	pending_own_sources(&sources, upsert->table, view, upsert->start, false);
	first_own = sources.count;
	pending_own_sources(&sources, upsert->table, view, upsert->start, true);
	options.columns = upsert->fields;
	options.column_count = upsert->field_count;
	options.predicate = filter;
	reader = key_reader_create(arena, &options, upsert->key->key.count, &sources);
	while ((size < memory_limit() || window->length == 1) && key_reader_next(reader))
	{
		uint32		number = unique_keys_find(window->keys, reader->values);
		const ScanTask *task = reader->source->task;
		KeyMatch   *match;

		if (number == KEY_SET_NONE)
			continue;
		match = &window->matches[number];
		match->state = reader->source >= sources.items + first_own ? KEY_HAS_OWN_ROW :
			match->state == KEY_IS_FREE ? KEY_HAS_ROW : KEY_HAS_SEVERAL_ROWS;
		if (!upsert->needs_rows || match->row != NULL)
			continue;
		match->row = form_row(upsert, reader);
		size += GetMemoryChunkSpace(match->row);
		if (match->state != KEY_HAS_ROW || upsert->updater == NULL)
			continue;

		/*
		 * Row numbers come from the manifest; extra rows would alias other
		 * files.
		 */
		if (task != NULL)
			task_reader_check_count(reader->reader);
		match->number = reader->batch.first_position + reader->row +
			(task == NULL ? PENDING_FIRST_ROW : pending_register_task(upsert->table, task));
	}
	lake_arena_destroy(arena);
	return size < memory_limit() || window->length == 1;
}

static void
close_window(Upsert *upsert)
{
	if (upsert->needs_rows)
		ExecClearTuple(upsert->result->ri_onConflict->oc_Existing);
	upsert->window.keys = NULL;
	MemoryContextReset(upsert->window.context);
}

/* Returns the window's keys that have no row. */
static UniqueKeys *
free_keys(const KeyWindow *window)
{
	UniqueKeys *keys = unique_keys_create(lake_current_arena(), window->keys->key);

	for (uint32 i = 0; i < key_set_count(window->keys->encoded); i++)
	{
		if (window->matches[i].state == KEY_IS_FREE)
			(void) unique_keys_add(keys, &window->keys->values.items[(size_t) i * keys->key.count]);
	}
	return keys;
}

/*
 * Fills the window's matches for DO NOTHING or DO SELECT.  Returns the version that they are
 * from, or NULL if their rows take too much memory.
 *
 * Locking existing rows would make transactions deadlock that change nothing.  So the lookup
 * comes first, and is repeated if the table has changed by the time that we have the locks.
 */
static const LakeRelation *
match_and_lock_free_keys(Upsert *upsert, const Predicate *filter)
{
	const LakeRelation *relation = upsert->key->relation;
	int			room = key_lock_room();
	const char *location = NULL;
	UniqueKeys *locked = NULL;

	row_lock_await_writers(relation, upsert->window.keys);
	for (;;)
	{
		const LakeRelation *version = pending_key_version(upsert->table, upsert->key->key,
														  !IsolationUsesXactSnapshot());
		bool		is_settled = true;

		if (strings_equal(location, version->table->metadata_location))
			return version;
		location = pstrdup(version->table->metadata_location);
		if (!match_rows(upsert, version, filter))
		{
			key_lock_release(room);
			return NULL;
		}
		for (uint32 i = 0; is_settled && i < key_set_count(upsert->window.keys->encoded); i++)
		{
			const LakeValue *key =
				&upsert->window.keys->values.items[(size_t) i * upsert->key->key.count];

			is_settled = (upsert->window.matches[i].state == KEY_IS_FREE) ==
				(locked != NULL && unique_keys_find(locked, key) != KEY_SET_NONE);
		}
		if (is_settled || !row_lock_applies(relation))
			return version;
		key_lock_release(room);
		locked = free_keys(&upsert->window);
		row_lock_keys(relation, locked);
	}
}

/* Locks and looks up a window's keys.  Returns false if it must be shorter. */
static bool
try_window(Upsert *upsert, TupleTableSlot *slot, size_t length)
{
	PendingTable *table = upsert->table;
	const LakeRelation *version;
	const Predicate *filter;

	close_window(upsert);
	lake_arena_exempt(lake_current_arena(), 2 * memory_limit());
	list_keys(upsert, slot, length);
	filter = unique_keys_filter(upsert->window.keys, lake_current_arena());
	if (upsert->updater == NULL)
	{
		version = match_and_lock_free_keys(upsert, filter);
		if (version == NULL)
			return false;
	}
	else
	{
		row_lock_keys(upsert->key->relation, upsert->window.keys);
		version = pending_key_version(table, upsert->key->key, !IsolationUsesXactSnapshot());
		if (!match_rows(upsert, version, filter))
			return false;
	}

	/*
	 * COMMIT checks neither a row that we only look at, nor one that we
	 * insert and then delete.
	 */
	if (IsolationUsesXactSnapshot())
	{
		UniqueKeys *absent = free_keys(&upsert->window);

		if (key_set_count(absent->encoded) < key_set_count(upsert->window.keys->encoded))
			lock_check_rows(version, filter);
		pending_keys_check_free(table, absent);
	}
	pending_keys_check_version(table, version, InvalidCommandId);
	pending_keys_note(table, upsert->key, version, filter, true);
	if (upsert->updater != NULL)
	{
		pending_hold_writer(table, PENDING_UPDATE);
		pending_add_read(table, PENDING_UPDATE, filter)->ignores_inserts = true;
	}
	upsert->window.extent = table->extent;
	return true;
}

/*
 * Begins a window at a proposed row.  If triggers keep ending windows early, looking up the
 * whole queue each time would take quadratic time.
 */
static void
open_window(Upsert *upsert, TupleTableSlot *slot)
{
	KeyWindow  *window = &upsert->window;
	MemoryContext caller = MemoryContextSwitchTo(window->context);
	size_t		length = window->length == 0 ? MAX_QUEUED_ROWS :
		window->used < window->length ? window->used : 4 * window->length;

	while (!try_window(upsert, slot, length))
		length = window->length / 2;
	MemoryContextSwitchTo(caller);
}

/* Has nothing else changed the log?  A writable CTE does so without beginning an operation. */
static bool
window_is_current(const Upsert *upsert)
{
	const PendingExtent *seen = &upsert->window.extent;
	const PendingExtent *now = &upsert->table->extent;

	return seen->operations == now->operations &&
		seen->rows == now->rows && seen->files == now->files &&
		seen->deletes == now->deletes && seen->set_rows == now->set_rows;
}

static KeyMatch *
find_match(Upsert *upsert, TupleTableSlot *slot)
{
	KeyWindow  *window = &upsert->window;
	uint32		number = KEY_SET_NONE;

	/* A record key needs no NOT NULL constraint. */
	for (int i = 0; i < upsert->key->key.count; i++)
	{
		if (slot_attisnull(slot, upsert->attnums[i]))
			ereport(ERROR,
					errcode(ERRCODE_NOT_NULL_VIOLATION),
					errmsg("null value in key column \"%s\"",
						   upsert->key->relation->columns[upsert->attnums[i] - 1].name));
	}
	if (window->keys != NULL && window_is_current(upsert))
		number = unique_keys_find(window->keys, key_of(upsert, slot));
	if (number == KEY_SET_NONE)
	{
		open_window(upsert, slot);
		number = 0;
	}
	window->used++;
	return &window->matches[number];
}

/* ---- DO UPDATE and DO SELECT ---- */

static void
check_cardinality(const Upsert *upsert, MatchState state)
{
	if (state == KEY_HAS_OWN_ROW && upsert->updater != NULL)
		ereport(ERROR,
				errcode(ERRCODE_CARDINALITY_VIOLATION),
				errmsg("ON CONFLICT DO UPDATE command cannot affect row a second time"),
				errhint("Ensure that no rows proposed for insertion within the same command have duplicate constrained values."));
	if (state == KEY_HAS_SEVERAL_ROWS)
		ereport(ERROR,
				errcode(ERRCODE_CARDINALITY_VIOLATION),
				errmsg("several rows of foreign table \"%s\" have the key of a proposed row",
					   upsert->key->relation->name),
				errdetail("Other engines, and writes with enforce_key off, do not check the primary key."));
}

static Datum
project_with_old_row(ExprState *state, ExprContext *econtext, bool *is_null)
{
	OldRowProjection *projection = (OldRowProjection *) ((char *) state -
														 offsetof(ProjectionInfo, pi_state));
	ExprState  *real = &projection->real->pi_state;

	compat_set_old_row(real, state, econtext, projection->old);
	return real->evalfunc(real, econtext, is_null);
}

/* Provides OLD to the RETURNING list of PostgreSQL 18 and later. */
static void
return_old_row(Upsert *upsert, TupleTableSlot *old)
{
	ProjectionInfo **projection = &upsert->result->ri_projectReturning;

	if (*projection == NULL)
		return;
	if (upsert->returning == NULL)
	{
		upsert->returning = MemoryContextAlloc(upsert->state->ps.state->es_query_cxt,
											   sizeof(OldRowProjection));
		*upsert->returning = (OldRowProjection) {**projection, *projection};
		upsert->returning->shell.pi_state.evalfunc = project_with_old_row;
		*projection = &upsert->returning->shell;
	}
	upsert->returning->old = old;
}

/* The counterpart of ExecOnConflictUpdate().  Returns the new row, or NULL. */
static TupleTableSlot *
update_row(Upsert *upsert, KeyMatch *match, TupleTableSlot *old)
{
	ResultRelInfo *result = upsert->result;
	const OnConflictActionState *clause = result->ri_onConflict;
	const TupleConstr *constraints = RelationGetDescr(result->ri_RelationDesc)->constr;
	EState	   *estate = upsert->state->ps.state;
	TupleTableSlot *new;
	bool		is_undisturbed;

	new = ExecProject(clause->oc_ProjInfo);
	if (result->ri_TrigDesc != NULL)
		ExecMaterializeSlot(new);
	if (result->ri_TrigDesc != NULL && result->ri_TrigDesc->trig_update_before_row &&
		!compat_before_update_triggers(upsert->state, result, match->row, new))
		return NULL;
	new->tts_tableOid = old->tts_tableOid;
	if (constraints != NULL && constraints->has_generated_stored)
		ExecComputeStoredGenerated(result, estate, new, CMD_UPDATE);
	if (upsert->checked == NULL)
		upsert->checked = row_check_target(estate, result, upsert->key->relation);
	row_check_update(estate, upsert->checked, new);

	/* The expressions and triggers may have run other commands. */
	is_undisturbed = window_is_current(upsert);
	if (!statement_delete_row(upsert->target, match->number, CMD_UPDATE))
		return NULL;
	row_updater_add(upsert->updater, match->number, new, old);
	match->state = KEY_HAS_OWN_ROW;
	if (unique_keys_find(upsert->window.keys, key_of(upsert, new)) !=
		match - upsert->window.matches)
	{
		upsert->changes_keys = true;
		upsert->window.keys = NULL;
	}
	else if (is_undisturbed)
		upsert->window.extent = upsert->table->extent;
	ExecARUpdateTriggers(estate, result, NULL, NULL, NULL, match->row, new, NIL, NULL, false);
	return new;
}

/* Performs DO UPDATE or DO SELECT.  Returns the row for RETURNING, or NULL. */
static TupleTableSlot *
perform_action(Upsert *upsert, KeyMatch *match, TupleTableSlot *proposed)
{
	const OnConflictActionState *clause = upsert->result->ri_onConflict;
	ExprContext *econtext = upsert->state->ps.ps_ExprContext;
	TupleTableSlot *old;

	check_cardinality(upsert, match->state);
	old = ExecStoreHeapTuple(match->row, clause->oc_Existing, false);

	/* Not even the WHERE clause may see a row that the target view hides. */
	ExecWithCheckOptions(VIEW_CONFLICT_CHECK, upsert->result, old, upsert->state->ps.state);
	econtext->ecxt_scantuple = old;
	econtext->ecxt_innertuple = proposed;
	econtext->ecxt_outertuple = NULL;
	if (!ExecQual(clause->oc_WhereClause, econtext))
	{
		InstrCountFiltered1(upsert->state, 1);
		return NULL;
	}
	return_old_row(upsert, old);
	return upsert->updater != NULL ? update_row(upsert, match, old) : old;
}

bool
upsert_resolve(Upsert *upsert, TupleTableSlot **slot)
{
	KeyMatch   *match = upsert->current = find_match(upsert, *slot);

	/* The executor treats whatever we return as an inserted row. */
	if (upsert->has_insert_trigger)
		upsert->result->ri_TrigDesc->trig_insert_after_row = match->state == KEY_IS_FREE;
	if (upsert->returning != NULL)
		upsert->returning->old = NULL;
	if (match->state == KEY_IS_FREE)
		return false;
	InstrCountTuples2(upsert->state, 1);
	*slot = upsert->needs_rows ? perform_action(upsert, match, *slot) : NULL;
	return true;
}

void
upsert_inserted(Upsert *upsert, TupleTableSlot *slot)
{
	/* DO SELECT returns the row again if the source repeats its key. */
	if (upsert->needs_rows && upsert->updater == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(upsert->window.context);

		upsert->current->row = ExecCopySlotHeapTuple(slot);
		upsert->current->row->t_tableOid = upsert->key->relation->relid;
		MemoryContextSwitchTo(caller);
	}
	upsert->current->state = KEY_HAS_OWN_ROW;
	upsert->window.extent = upsert->table->extent;
}

/* ---- startup and shutdown ---- */

/* Can the update, or anything that sees it, depend on the old value of this column? */
static bool
needs_old_value(const Upsert *upsert, AttrNumber attnum)
{
	const ModifyTable *plan = (const ModifyTable *) upsert->state->ps.plan;
	const int	offset = FirstLowInvalidHeapAttributeNumber;
	Bitmapset  *used = NULL;

	if (upsert->result->ri_TrigDesc != NULL || plan->returningLists != NIL ||
		plan->withCheckOptionLists != NIL || !list_member_int(plan->onConflictCols, attnum))
		return true;
	pull_varattnos((Node *) list_make2(plan->onConflictSet, plan->onConflictWhere),
				   upsert->result->ri_RangeTableIndex, &used);
	return bms_is_member(attnum - offset, used) || bms_is_member(-offset, used);
}

/* Can the statement, a view or a trigger see the old value of a column? */
static bool
shows_old_value(const Upsert *upsert, AttrNumber attnum)
{
	const ModifyTable *plan = (ModifyTable *) upsert->state->ps.plan;
	int			offset = FirstLowInvalidHeapAttributeNumber;
	Bitmapset  *used = NULL;

	pull_varattnos((Node *) list_make4(plan->onConflictSet, plan->onConflictWhere,
									   plan->returningLists, plan->withCheckOptionLists),
				   upsert->result->ri_RangeTableIndex, &used);
	return upsert->result->ri_TrigDesc != NULL || bms_is_member(attnum - offset, used) ||
		bms_is_member(-offset, used);
}

static void
add_column(Upsert *upsert, const LakeColumn *column)
{
	ColumnConverter *converter = !upsert->needs_rows ? NULL :
		column_converter_create(CurrentMemoryContext, column->field->type, column->type_oid,
							column->typmod, column->name);

	if (converter != NULL && relation_has_unchecked_domains(upsert->key->relation) &&
		shows_old_value(upsert, column->attnum))
		column_converter_check_all(converter);
	upsert->fields[upsert->field_count] = column->field;
	upsert->attnums[upsert->field_count] = column->attnum;
	upsert->converters[upsert->field_count++] = converter;
}

static void
choose_columns(Upsert *upsert)
{
	const LakeRelation *relation = upsert->key->relation;
	LakeSchema *schema = palloc0(sizeof *schema);
	Bitmapset  *key_columns = NULL;
	ListCell   *cell;

	upsert->fields = palloc_array(const LakeField *, relation->column_count);
	upsert->converters = palloc_array(ColumnConverter *, relation->column_count);
	upsert->attnums = palloc_array(AttrNumber, relation->column_count);
	upsert->values = palloc_array(LakeValue, upsert->key->key.count);
	schema->fields = palloc_array(LakeField, upsert->key->key.count);
	foreach(cell, upsert->key->attnums)
	{
		schema->fields[schema->field_count++] = *relation->columns[lfirst_int(cell) - 1].field;
		key_columns = bms_add_member(key_columns, lfirst_int(cell));
		add_column(upsert, &relation->columns[lfirst_int(cell) - 1]);
	}
	upsert->key_writer = row_writer_create(CurrentMemoryContext, relation, schema, key_columns);
	upsert->key_row = row_buffer_create(lake_current_arena(), schema);
	for (int i = 0; upsert->needs_rows && i < relation->column_count; i++)
	{
		if (relation->columns[i].missing != NULL && shows_old_value(upsert, i + 1))
			binding_require_column(&relation->columns[i]);
		if (relation->columns[i].field != NULL && !bms_is_member(i + 1, key_columns) &&
			needs_old_value(upsert, i + 1))
			add_column(upsert, &relation->columns[i]);
	}
}

/* The source's rows have the table's attribute numbers. */
static void
begin_queue(Upsert *upsert)
{
	RowQueue   *queue = &upsert->queue;
	PlanState  *source = outerPlanState(upsert->state);

	queue->context = AllocSetContextCreate(CurrentMemoryContext, "lake upsert queue",
										   ALLOCSET_DEFAULT_SIZES);
	queue->slot = ExecInitExtraTupleSlot(source->state, ExecGetResultType(source),
										 &TTSOpsMinimalTuple);
	queue->peek_slot = ExecInitExtraTupleSlot(source->state, ExecGetResultType(source),
											  &TTSOpsMinimalTuple);
	queue->fetch = plan_filter_replace(source, next_row, upsert);
}

Upsert *
upsert_begin(ModifyTableState *state, ResultRelInfo *result, const PrimaryKey *key,
			 PendingTable *table, RowUpdater *updater)
{
	const ModifyTable *plan = (const ModifyTable *) state->ps.plan;
	Upsert	   *upsert = palloc(sizeof *upsert);
	const PendingView *view = pending_view(table, state->ps.state->es_snapshot->curcid);

	if (compat_conflict_selects(plan) && compat_conflict_locks(plan))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("ON CONFLICT DO SELECT cannot lock rows of foreign table \"%s\"",
					   key->relation->name),
				errhint("Omit the locking clause, or use ON CONFLICT DO UPDATE."));
	*upsert = (Upsert) {state, result, key, table, .updater = updater};
	upsert->needs_rows = updater != NULL || compat_conflict_selects(plan);
	if (view != NULL)
		upsert->start = (PendingPosition) {view->file_end, view->row_end};
	upsert->window.context = AllocSetContextCreate(CurrentMemoryContext, "lake upsert keys",
												   ALLOCSET_DEFAULT_SIZES);
	choose_columns(upsert);
	/* A parent's rows may be for any of its partitions. */
	if (result->ri_RootResultRelInfo == NULL && linitial_int(linitial(plan->fdwPrivLists)))
		begin_queue(upsert);
	if (updater != NULL)
		upsert->target = statement_target(state->ps.state, table);
	upsert->has_insert_trigger = upsert->needs_rows && result->ri_TrigDesc != NULL &&
		result->ri_TrigDesc->trig_insert_after_row;
	return upsert;
}

bool
upsert_end(Upsert *upsert)
{
	close_window(upsert);
	pending_flush_rows(upsert->table);
	return upsert->changes_keys;
}
