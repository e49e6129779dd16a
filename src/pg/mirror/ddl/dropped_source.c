/*
 * Keeping the rows of a mirror whose source is dropped.
 *
 * A query on a mirror takes the queued and the stale rows from the source.  Without a last
 * refresh, the mirror would return to an earlier state, which can be empty.
 *
 * 1. If a command is known to drop the source, the mirror is refreshed before it, in the same
 * transaction.  If that fails, so does the command.
 *
 * 2. A cascade from any other object is noticed only when the rows are gone.  It fails unless the
 * mirror was up to date.
 *
 * 3. A copy of the database cannot write to the lake, so it can drop a source only if the mirror
 * is up to date.  The copy could be a restored database that has yet to be claimed.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/mirror/ddl/dropped_source.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/lake_objects.h"
#include "pg/util/try.h"

typedef struct LastRefresh
{
	const Mirror *mirror;
	bool		is_foreign;		/* does another database refresh the mirror? */
} LastRefresh;

/* Are any rows queued or stale under the latest snapshot? */
static bool
lacks_changes(const Mirror *mirror)
{
	Snapshot	snapshot;
	bool		result;

	CommandCounterIncrement();
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	result = mirror_state_read(mirror->target, snapshot).stale != NIL ||
		(relation_exists(mirror->queue) && mirror_queue_count(mirror, snapshot, 1) > 0);
	UnregisterSnapshot(snapshot);
	return result;
}

/* Raises the error of the DROP in a copy of the database. */
[[noreturn]] static void
throw_in_copy(const Mirror *mirror)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot drop table \"%s\" because its rows cannot be written to mirror \"%s\"",
				   get_rel_name(mirror->source), get_rel_name(mirror->target)),
			errdetail("This database might be a copy of the one that refreshes the mirror."),
			errhint("In a test copy, first call lake.abandon_mirror(), which keeps only the rows that the lake already has.  If the original is no longer in use, call lake.claim_catalog()."));
}

/*
 * lake_try callback: makes the last refresh of a plain mirror, and raises an error if a row cannot
 * be stored.  If another database refreshes the mirror, only sets is_foreign in the LastRefresh
 * arg.
 */
static void
refresh_plain(void *arg)
{
	LastRefresh *last = arg;
	const Mirror *mirror = last->mirror;
	SavedIdentity caller = mirror_writer_become(mirror);
	MirrorState state;
	RefreshResult result;

	last->is_foreign = mirror_writer_is_other(history_open(mirror->target, InvalidOid));
	identity_restore(&caller);
	if (last->is_foreign)
		return;
	mirror = refresh_lock(mirror->target);
	PushCopiedSnapshot(GetLatestSnapshot());
	state = mirror_state_read(mirror->target, GetActiveSnapshot());
	refresh_check_snapshot(mirror, &state);
	result = refresh_final(mirror, GetActiveSnapshot());
	PopActiveSnapshot();
	if (result.rejection != NULL)
		ReThrowError(result.rejection);
}

/* lake_try callback: makes all rows of a tiered mirror cold. */
static void
refresh_tiered(void *arg)
{
	const Mirror *mirror = ((const LastRefresh *) arg)->mirror;

	(void) cold_partition_leave(mirror->target, mirror->source, DEPARTURE_DROP);
}

/*
 * Raises the error of the DROP, and hides its cause from all but the mirror's owner.  The owner of
 * a schema can drop the source too, and the cause could quote values of its rows.
 */
[[noreturn]] static void
throw_unwritten(const Mirror *mirror, const ErrorData *cause)
{
	const char *target = get_rel_name(mirror->target);
	const char *detail = privilege_is_owner(mirror->target, GetUserId()) ? error_text(cause) :
		_("The mirror's owner can see the cause by calling lake.refresh_mirrors().");

	ereport(ERROR,
			errcode(cause->sqlerrcode),
			errmsg("cannot drop table \"%s\" because its rows cannot be written to mirror \"%s\"",
				   get_rel_name(mirror->source), target),
			errdetail_internal("%s", detail),
			mirror_has_cold_rows(mirror) ?
			errhint("The mirror has the only copy of its cold rows.  Remove the cause, and try again.") :
			errhint("Remove the cause, or drop the mirror first.  To keep only the rows that the lake already has, call lake.abandon_mirror() first."));
}

/* lake_try callback: probes the lake if the last refresh of a Mirror will have to write to it. */
static void
probe_lake(void *mirror)
{
	if (mirror_may_write(mirror) && lacks_changes(mirror))
		refresh_probe_lake(mirror);
}

void
dropped_source_probe(Mirror *mirror)
{
	const ErrorData *error = lake_try(probe_lake, mirror);

	/*
	 * The mirror is not locked yet, so other errors may only mean that it has
	 * been dropped.
	 */
	if (error != NULL && error->sqlerrcode == ERRCODE_CONNECTION_FAILURE)
		throw_unwritten(mirror, error);
}

bool
dropped_source_write(const Mirror *mirror)
{
	LastRefresh last = {mirror};
	bool		is_tiered = mirror->tiering_column != NULL;
	bool		was_behind = lacks_changes(mirror);
	ErrorData  *error = NULL;

	/* No change may follow the last refresh. */
	Assert(mirror_holds_exclusive_lock(mirror->source));
	Assert(mirror_holds_exclusive_lock(mirror->target));
	if (mirror_may_write(mirror))
		error = lake_try(is_tiered ? refresh_tiered : refresh_plain, &last);
	else
		last.is_foreign = true;
	if (last.is_foreign && was_behind)
		throw_in_copy(mirror);

	/* Tiering explains its own refusals. */
	if (error != NULL && is_tiered &&
		(error->sqlerrcode == ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE ||
		 !privilege_is_owner(mirror->target, GetUserId())))
		ReThrowError(error);

	/* The source of an idle mirror can be dropped even if its lake is gone. */
	if (error != NULL && (was_behind || is_tiered))
		throw_unwritten(mirror, error);

	/* The empty source of a restored schema stays stale; see refresh.c. */
	return !last.is_foreign && (is_tiered || !lacks_changes(mirror));
}

void
dropped_source_check(const Mirror *mirror)
{
	bool		is_complete;

	/* cold_partition_leave() raises the boundary above all rows. */
	if (mirror->tiering_column != NULL)
		is_complete = mirror_state_read(mirror->target, NULL).tiering.boundary == DT_NOEND;
	else
		is_complete = !lacks_changes(mirror);

	if (!is_complete && !mirror_may_write(mirror) && lacks_changes(mirror))
		throw_in_copy(mirror);
	if (!is_complete)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				mirror->tiering_column != NULL ?
				errmsg("cannot drop the source of tiered mirror \"%s\" indirectly",
					   get_rel_name(mirror->target)) :
				errmsg("cannot drop the source of mirror \"%s\" indirectly while it has unwritten changes",
					   get_rel_name(mirror->target)),
				errhint("Drop the source with DROP TABLE first, or call lake.drop_mirror()."));
}
