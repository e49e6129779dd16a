/*
 * Refreshes a mirror for a command that gives its lake snapshot a name.
 *
 * A query on a mirror takes the queued and the stale rows from the source.  A clone, a tag or a
 * branch has only the lake's rows, so those must first be brought up to date.  The refresh is part
 * of the command's transaction, and runs as the mirror's owner like any other.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/ddl/table/ddl_definition.h"
#include "pg/mirror/catch_up.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_state.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/util/lake_objects.h"

static bool
has_source(const Mirror *mirror)
{
	return mirror != NULL && mirror->phase != MIRROR_DETACHED;
}

/* Are any rows queued or stale under a snapshot? */
static bool
is_behind(const Mirror *mirror, Snapshot snapshot)
{
	return mirror_state_read(mirror->target, snapshot).stale != NIL ||
		mirror_queue_count(mirror, snapshot, 1) > 0;
}

bool
catch_up_lock(Oid relid)
{
	const Mirror *mirror = has_source(mirror_get(relid)) ? mirror_writer_lock(relid) : NULL;
	bool		may_be_behind = has_source(mirror);

	/* With a snapshot for each command, changes can still arrive. */
	if (may_be_behind && IsolationUsesXactSnapshot())
	{
		CommandCounterIncrement();
		PushActiveSnapshot(GetTransactionSnapshot());
		may_be_behind = is_behind(mirror, GetActiveSnapshot());
		PopActiveSnapshot();
	}
	return may_be_behind;
}

/* Raises an error for rows that a refresh has left in the queue.  Only the owner may see them. */
[[noreturn]] static void
throw_incomplete(const Mirror *mirror, ErrorData *rejection)
{
	if (rejection != NULL && privilege_is_owner(mirror->target, GetUserId()))
		ReThrowError(rejection);
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("mirror \"%s\" has rows that cannot be written to its lake table yet",
				   get_rel_name(mirror->target)),
			errhint("Call lake.refresh_mirrors() first, or select an earlier version."));
	pg_unreachable();
}

void
catch_up(Oid relid, bool needs_all_rows)
{
	const Mirror *mirror = mirror_get(relid);
	MirrorState state;
	RefreshResult result;

	if (!has_source(mirror) || !is_behind(mirror, GetActiveSnapshot()))
		return;
	mirror = refresh_lock(relid);
	state = mirror_state_read(relid, NULL);
	refresh_check_snapshot(mirror, &state);
	result = refresh_mirror(mirror, GetActiveSnapshot());

	/* Rejected rows stay queued, as do late rows without a key. */
	ddl_push_snapshot();
	if (needs_all_rows && mirror_queue_count(mirror, GetActiveSnapshot(),
											 result.renewed_entries + 1) > result.renewed_entries)
		throw_incomplete(mirror, result.rejection);
	PopActiveSnapshot();
}
