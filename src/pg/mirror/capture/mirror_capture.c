/*
 * The trigger function that queues the changes of a mirror's source.
 *
 * It runs in the application's transactions, so it must be cheap, and must not fail.
 *
 * 1. It never touches the lake, waits for no row, and runs no code of any role.  New keys that are
 * as old as cold rows are the exception (late_rows.c), and so are those that a cold row of a
 * transparent table may have (new_keys.c).
 *
 * 2. If it cannot queue a change, it records that the mirror must be copied again.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "commands/trigger.h"
#include "utils/datum.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/timestamp.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/mirror/capture/shared_entries.h"
#include "pg/mirror/cold/pending_check.h"
#include "pg/mirror/command_logger.h"
#include "pg/mirror/log/row_logger.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/stale_rows.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/mirror/tiering/cold_truncate.h"
#include "pg/mirror/tiering/late_rows.h"
#include "pg/mirror/transparent/new_keys.h"
#include "pg/util/compat.h"
#include "pg/util/relcache_listener.h"

PG_FUNCTION_INFO_V1(lakefdw_mirror_change);

/* What a row trigger has looked up.  PostgreSQL would keep fn_extra for one statement only. */
typedef struct Capture
{
	Oid			trigger;		/* hash key */
	Oid			relid;
	bool		is_valid;
	Oid			queue;			/* InvalidOid unless the trigger is a mirror's */
	Oid			source;			/* relid, or its ancestor */
	Oid			target;
	MirrorPhase phase;
	bool		has_key;
	bool		is_transparent;
	AttrNumber *attnums;		/* see mirror_queue_map(); in
								 * CacheMemoryContext */
	RowLogger  *logger;			/* likewise; NULL without a running history */

	/* See note_new_key(); tiering_attnum is 0 if no key needs a check. */
	AttrNumber	tiering_attnum;
	Boundary	ceiling;		/* has only a type and a value */
	TimestampTz ceiling_expires;
	bool		accepts_old_rows;	/* see check_without_key() */

	/* The subtransaction that has last marked the mirror as stale, and when */
	TransactionId marked_by;
	uint64		marked_generation;
} Capture;

static HTAB * captures = NULL;
static uint64 invalidations = 0;

/*
 * Relcache invalidation callback: invalidates the Captures that involve a table.  Those without a
 * queue are always invalidated, because the table could be their new queue.
 */
static void
invalidate_captures(Datum arg, Oid relid)
{
	HASH_SEQ_STATUS all;
	Capture    *capture;

	invalidations++;
	hash_seq_init(&all, captures);
	while ((capture = hash_seq_search(&all)) != NULL)
	{
		if (!OidIsValid(relid) || relid == capture->relid || relid == capture->queue ||
			relid == capture->source || !OidIsValid(capture->queue))
			capture->is_valid = false;
	}
}

/*
 * Returns the mirror that a trigger is named after, or NULL.  A trigger with any other name must do
 * nothing, or it would queue rows twice.
 */
static Mirror *
find_mirror(const TriggerData *data)
{
	foreach_ptr(Mirror, mirror, mirrors_containing(RelationGetRelid(data->tg_relation)))
	{
		if (strcmp(data->tg_trigger->tgname,
				   mirror_trigger_name(mirror->name,
									   TRIGGER_FIRED_BY_TRUNCATE(data->tg_event))) == 0)
			return mirror;
	}
	return NULL;
}

/*
 * Is DETACH CONCURRENTLY removing a partition from the source?  The partition keeps its triggers
 * until that has finished.  Without a key, its queued rows would appear in the mirror although the
 * source lacks them.
 */
static bool
is_being_detached(const Mirror *mirror, Oid relid)
{
	return OidIsValid(mirror->source) && relid != mirror->source &&
		!list_member_oid(get_partition_ancestors(relid), mirror->source);
}

/*
 * Looks up the mirror of a trigger, and fills its Capture.  attnums stays NULL if the table's rows
 * cannot be queued.
 */
static void
fill_capture(Capture *capture, const TriggerData *data)
{
	const Mirror *mirror = find_mirror(data);
	Relation	queue;
	const AttrNumber *attnums;
	const KeptHistory *history;

	if (capture->attnums != NULL)
		pfree(capture->attnums);
	if (capture->logger != NULL)
		pfree(capture->logger);
	*capture = (Capture) {capture->trigger, RelationGetRelid(data->tg_relation)};
	if (mirror == NULL)
		return;
	queue = try_table_open(mirror->queue, RowExclusiveLock);
	attnums = queue == NULL ? NULL : mirror_queue_map(queue, RelationGetDescr(data->tg_relation));
	if (attnums != NULL && (mirror->has_key || !is_being_detached(mirror, capture->relid)))
	{
		Size		size = RelationGetNumberOfAttributes(queue) * sizeof *attnums;

		capture->attnums = memcpy(MemoryContextAlloc(CacheMemoryContext, size), attnums, size);
	}
	history = kept_history_get(mirror->source);
	if (history != NULL && !history_is_paused(history) &&
		!is_being_detached(mirror, capture->relid))
		capture->logger = row_logger_create(CacheMemoryContext, history, mirror->target,
											RelationGetDescr(data->tg_relation));
	capture->queue = mirror->queue;
	capture->source = mirror->source;
	capture->target = mirror->target;
	capture->phase = mirror->phase;
	capture->has_key = mirror->has_key;
	capture->is_transparent = mirror_is_transparent(mirror);
	if (mirror->tiering_column != NULL && !mirror_key_is_damaged(mirror))
		capture->tiering_attnum = get_attnum(capture->relid, mirror->tiering_column);
	if (queue != NULL)
		table_close(queue, NoLock);
}

/*
 * Returns the valid Capture of a trigger, and sets *queue to its open queue, or to NULL.  Repeats
 * the lookup if an invalidation arrives during it, or during the wait for the queue's lock.
 */
static Capture *
open_capture(const TriggerData *data, Relation *queue)
{
	Capture    *capture;
	bool		found;

	if (captures == NULL)
	{
		HASHCTL		control = {.keysize = sizeof(Oid), .entrysize = sizeof(Capture)};

		captures = hash_create("mirror triggers", 16, &control, HASH_ELEM | HASH_BLOBS);
		relcache_listen(invalidate_captures);
	}
	/* Tiering can begin while this transaction holds all of its locks. */
	AcceptInvalidationMessages();
	capture = hash_search(captures, &data->tg_trigger->tgoid, HASH_ENTER, &found);
	if (!found)
		*capture = (Capture) {data->tg_trigger->tgoid};
	for (;;)
	{
		uint64		before = invalidations;

		if (!capture->is_valid)
		{
			fill_capture(capture, data);
			capture->is_valid = before == invalidations;
		}
		*queue = OidIsValid(capture->queue) ?
			try_table_open(capture->queue, RowExclusiveLock) : NULL;
		if (capture->is_valid)
			return capture;
		if (*queue != NULL)
			table_close(*queue, NoLock);
	}
}

/*
 * Does an UPDATE change a column of the queue, whose descriptor is desc?  Compares images, because
 * keys that are equal can be stored differently.
 */
static bool
changes_key(const AttrNumber *attnums, TupleDesc desc, TupleTableSlot *old, TupleTableSlot *new)
{
	for (int i = 1; i < desc->natts; i++)
	{
		Form_pg_attribute column;
		bool		was_null;
		bool		is_null;
		Datum		before;
		Datum		after;

		if (attnums[i] == 0)
			continue;
		column = TupleDescAttr(old->tts_tupleDescriptor, attnums[i] - 1);
		before = slot_getattr(old, attnums[i], &was_null);
		after = slot_getattr(new, attnums[i], &is_null);

		if (was_null != is_null ||
			(!is_null && !datum_image_eq(before, after, column->attbyval, column->attlen)))
			return true;
	}
	return false;
}

/*
 * Might a row be below the boundary?
 *
 * Reading the boundary for each statement would slow down ordinary writes, so the row is compared
 * with a cached ceiling, which the boundary cannot exceed for an hour.  Eviction leaves at least a
 * day of rows, and whatever else raises the boundary invalidates the cache.
 */
static bool
may_be_late(Capture *capture, TupleTableSlot *row)
{
	static const Interval half_a_day = {.time = USECS_PER_DAY / 2};
	TimestampTz now;

	if (capture->tiering_attnum == InvalidAttrNumber)
		return false;
	now = GetCurrentTimestamp();
	if (now >= capture->ceiling_expires)
	{
		const Mirror *mirror = mirror_get(capture->target);
		Boundary	boundary = mirror_latest_boundary(mirror);
		Timestamp	cutoff = boundary_cutoff(mirror, &boundary, now, &half_a_day);

		capture->ceiling = (Boundary) {.type = boundary.type, .value = Max(boundary.value, cutoff)};
		capture->ceiling_expires = now + USECS_PER_HOUR;
	}
	return boundary_row_is_in(&capture->ceiling, row, capture->tiering_attnum,
							  (TimeSpan) {DT_NOBEGIN, capture->ceiling.value});
}

/* Is a row below the latest boundary? */
static bool
is_old(Capture *capture, TupleTableSlot *row)
{
	Boundary	boundary;

	if (!may_be_late(capture, row))
		return false;
	boundary = mirror_latest_boundary(mirror_get(capture->target));
	return boundary_row_is_in(&boundary, row, capture->tiering_attnum,
							  (TimeSpan) {DT_NOBEGIN, boundary.value});
}

/*
 * Raises 0A000 for an old row if the source has a key that the mirror cannot use.  A cascade or a
 * concurrent DROP INDEX can leave only such a key.  Cold rows cannot be found by it, so any row as
 * old as they are could duplicate one.
 */
static void
check_without_key(Capture *capture, TupleTableSlot *row)
{
	const Mirror *mirror = mirror_get(capture->target);

	if (!OidIsValid(mirror_unusable_key(mirror, false)))
		capture->accepts_old_rows = true;
	else if (is_old(capture, row))
		mirror_check_tiering_key(mirror, false);
}

/*
 * Makes sure that an inserted or updated row does not duplicate a cold row.  If the row may be
 * late, its key is saved for the check in late_rows.c.
 */
static void
note_new_key(Capture *capture, TupleTableSlot *row, HeapTuple tuple)
{
	if (!may_be_late(capture, row))
		return;
	if (capture->has_key)
		late_rows_add(capture->target,
					  capture->queue, row, &capture->attnums[MIRROR_FIRST_COLUMN - 1],
					  HeapTupleHeaderGetCmin(tuple->t_data));
	else if (!capture->accepts_old_rows)
		check_without_key(capture, row);
}

/*
 * Examines a row that is inserted with the settings of a dump.  Returns true if the comparison with
 * the cold rows must be left to tiering/attach.c, because the lake table may not be readable yet.
 * Such a row is not queued, since a queued key would replace the cold row.
 */
static bool
defers_loaded_row(Capture *capture, TupleTableSlot *row)
{
	if (capture->phase == MIRROR_TIERED && !capture->has_key && is_old(capture, row))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot restore old rows into tiered table \"%s\"",
					   get_rel_name(capture->source)),
				errdetail("Without a key, they cannot be told from the cold rows in \"%s\", which are unchanged.",
						  get_rel_name(capture->target)),
				errhint("Restore them into another table.  Then insert those that the mirror lacks, in a session without the settings of a dump."));
	return capture->phase == MIRROR_SCHEMA_ONLY || capture->phase == MIRROR_RESTORED;
}

/*
 * Marks all rows as stale, unless this subtransaction has done so since it last replaced a mirror's
 * state.
 */
static void
mark_stale_once(Capture *capture)
{
	if (capture->marked_by == GetCurrentTransactionId() &&
		capture->marked_generation == mirror_state_generation)
		return;
	mirror_state_mark_stale(capture->target, MIRROR_ALL_ROWS, false);
	capture->marked_by = GetCurrentTransactionId();
	capture->marked_generation = mirror_state_generation;
}

/* Has an UPDATE changed the tiering column, whose type is passed by value? */
static bool
moves_in_time(const Capture *capture, const TriggerData *data)
{
	bool		is_null;

	return capture->tiering_attnum != InvalidAttrNumber &&
		slot_getattr(data->tg_trigslot, capture->tiering_attnum, &is_null) !=
		slot_getattr(data->tg_newslot, capture->tiering_attnum, &is_null);
}

/*
 * Queues the keys that an INSERT, UPDATE or DELETE of one row affects.  Without a key, it queues an
 * inserted row whole.  For a change that cannot be queued, it marks all rows as stale.
 */
static void
queue_change(Capture *capture, Relation queue, const TriggerData *data)
{
	bool		is_insert = TRIGGER_FIRED_BY_INSERT(data->tg_event);
	bool		is_update = TRIGGER_FIRED_BY_UPDATE(data->tg_event);
	bool		keeps_key;

	if (is_insert && session_restores_dump() && defers_loaded_row(capture, data->tg_trigslot))
	{
		/*
		 * Leave a mark for the first refresh, which, unlike the claim, does
		 * not wait for a load that is in progress.
		 */
		if (capture->phase == MIRROR_SCHEMA_ONLY)
			mark_stale_once(capture);
		return;
	}

	/*
	 * Refuse to change an old row before the claim.  A restored row may be a
	 * copy of a cold one, which its queued key would delete.
	 */
	if (!is_insert && capture->phase == MIRROR_RESTORED && capture->has_key &&
		is_old(capture, data->tg_trigslot))
		boundary_check_claimed(mirror_get(capture->target));
	if (is_update && !capture->has_key)
	{
		note_new_key(capture, data->tg_newslot, data->tg_newtuple);

		/*
		 * Queue a row that moves below the boundary.  After a restore, only
		 * the queue tells an old row from the copy of a cold one.
		 */
		if (capture->attnums != NULL && moves_in_time(capture, data) &&
			is_old(capture, data->tg_newslot))
			mirror_queue_insert(queue, capture->attnums, data->tg_newslot);
	}
	if (capture->attnums == NULL || (!is_insert && !capture->has_key))
	{
		mark_stale_once(capture);
		return;
	}
	keeps_key = is_update && !changes_key(capture->attnums, RelationGetDescr(queue),
										  data->tg_trigslot, data->tg_newslot);
	if (keeps_key && capture->phase == MIRROR_PLAIN)
		shared_entries_add(queue, capture->attnums, data->tg_trigslot);
	else
		mirror_queue_insert(queue, capture->attnums, data->tg_trigslot);
	if (is_insert)
		note_new_key(capture, data->tg_trigslot, data->tg_trigtuple);
	else if (is_update && !keeps_key)
	{
		mirror_queue_insert(queue, capture->attnums, data->tg_newslot);
		note_new_key(capture, data->tg_newslot, data->tg_newtuple);
	}
}

/* Makes sure that the unique indexes of a transparent table cover its cold rows. */
static void
note_unique_keys(const Capture *capture, const TriggerData *data)
{
	/* The lake table may not be readable while a dump is being restored. */
	if (!capture->is_transparent || capture->phase == MIRROR_SCHEMA_ONLY ||
		(capture->phase == MIRROR_RESTORED && session_restores_dump()))
		return;
	if (TRIGGER_FIRED_BY_INSERT(data->tg_event))
		new_keys_add(capture->source, capture->relid, NULL, data->tg_trigslot);
	else if (TRIGGER_FIRED_BY_UPDATE(data->tg_event))
		new_keys_add(capture->source, capture->relid, data->tg_trigslot, data->tg_newslot);
}

/* Returns the command that has inserted a version of a row.  COPY FREEZE hides its transaction. */
static CommandId
inserting_command(HeapTuple row)
{
	if (HeapTupleHeaderXminFrozen(row->t_data))
		return HeapTupleHeaderGetRawCommandId(row->t_data);
	return HeapTupleHeaderGetCmin(row->t_data);
}

/*
 * Logs a change for the source's history, under the command that has made it.  The order of the
 * triggers would be wrong if one of them has changed a later row of the same statement.
 */
static void
log_change(const RowLogger *logger, const TriggerData *data)
{
	if (TRIGGER_FIRED_BY_INSERT(data->tg_event))
		row_logger_add(logger, ENTRY_INSERT, data->tg_trigslot,
					   inserting_command(data->tg_trigtuple));
	else if (TRIGGER_FIRED_BY_DELETE(data->tg_event))
		row_logger_add(logger, ENTRY_DELETE, data->tg_trigslot,
					   HeapTupleHeaderGetCmax(data->tg_trigtuple->t_data));
	else
		row_logger_update(logger, data->tg_trigslot, data->tg_newslot,
						  inserting_command(data->tg_newtuple));
}

/* Handles one call of the row trigger.  Queues nothing if the trigger has no queue. */
static void
capture_row(const TriggerData *data)
{
	Relation	queue;
	Capture    *capture = open_capture(data, &queue);

	if (capture->logger != NULL)
		log_change(capture->logger, data);
	if (queue == NULL)
		return;
	queue_change(capture, queue, data);
	table_close(queue, NoLock);
	note_unique_keys(capture, data);
}

/* Might the TRUNCATE of a table delete cold rows that a history needs? */
static bool
truncates_cold_rows(const Mirror *mirror, Oid relid)
{
	if (kept_history_get(mirror->source) == NULL || !mirror_has_cold_rows(mirror))
		return false;
	return relid == mirror->source || cold_partition_has_rows(mirror, relid);
}

/* Records a changed row, or a TRUNCATE, for the mirror that the calling trigger belongs to. */
Datum
lakefdw_mirror_change(PG_FUNCTION_ARGS)
{
	const TriggerData *data = (TriggerData *) fcinfo->context;
	bool		is_trigger = CALLED_AS_TRIGGER(fcinfo);
	bool		is_truncate = is_trigger && TRIGGER_FIRED_BY_TRUNCATE(data->tg_event);
	bool		is_after_row = is_trigger && TRIGGER_FIRED_FOR_ROW(data->tg_event) &&
		TRIGGER_FIRED_AFTER(data->tg_event);
	Mirror	   *mirror;

	if (!is_truncate && !is_after_row)
		ereport(ERROR,
				errcode(ERRCODE_E_R_I_E_TRIGGER_PROTOCOL_VIOLATED),
				errmsg("function \"%s\" was not called by a trigger of a mirror",
					   "lakefdw_mirror_change"));
	if (!is_truncate)
		capture_row(data);
	else if ((mirror = find_mirror(data)) != NULL)
	{
		/*
		 * Check the pending keys of a replicated transaction while the source
		 * still has its rows.
		 */
		pending_check_run(0);
		history_truncate(mirror, RelationGetRelid(data->tg_relation),
						 truncates_cold_rows(mirror, RelationGetRelid(data->tg_relation)));
		if (mirror_is_transparent(mirror))
			cold_truncate(mirror, RelationGetRelid(data->tg_relation));
		mirror_queue_old_rows(mirror, RelationGetRelid(data->tg_relation));
		stale_mark_partition(mirror, RelationGetRelid(data->tg_relation), false);
	}
	PG_RETURN_POINTER(NULL);
}
