/*
 * What a pass over mirrors does for the histories of their sources.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/namespace.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/mirror/history_setup.h"
#include "pg/mirror/log/heap_log.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_state.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/undo/log_move.h"
#include "pg/mirror/worker/history_steps.h"
#include "pg/mirror/worker/queue_vacuum.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/relation_locks.h"

/* How long a history that must begin again waits for a moment without writers */
#define RESTART_WAIT_MS 1000

/* Before its first refresh, a restored mirror may still be waiting for its data. */
bool
history_step_is_possible(Oid target)
{
	const Mirror *mirror = foreign_table_has_option(target, HISTORY_OPTION) ?
		mirror_get(target) : NULL;

	return mirror != NULL && OidIsValid(mirror->source) && mirror_may_write(mirror) &&
		(kept_history_get(mirror->source) != NULL || mirror_state_read(target, NULL).is_copied);
}

bool
history_step_must_restart(Oid target)
{
	const Mirror *mirror = mirror_get(target);

	return mirror != NULL &&
		history_restart_reason(mirror, kept_history_get(mirror->source)) != OBSTACLE_NONE;
}

Oid
history_step_log(Oid target)
{
	const Mirror *mirror = mirror_get(target);
	const KeptHistory *history = mirror == NULL ? NULL : kept_history_get(mirror->source);

	return history == NULL ? InvalidOid : history->log;
}

int64
history_backlog_bytes(void)
{
	Relation	rel = private_table_open(HEAP_LOG_TABLE, AccessShareLock);
	int64		bytes = (int64) RelationGetNumberOfBlocks(rel) * BLCKSZ;

	table_close(rel, AccessShareLock);
	return bytes;
}

/* The application never waits behind these lock requests, which do not join the queue. */
void
history_step_restart(void *arg)
{
	const HistoryStep *step = arg;
	const Mirror *mirror;
	const Interval *period;

	LockRelationOid(step->target, ShareUpdateExclusiveLock);
	if (relation_owner(step->target) != GetUserId() || !history_step_must_restart(step->target))
		return;
	mirror = mirror_of_target(step->target);
	period = history_wanted_period(mirror);

	/* The table may stay unfit for long, as without a key. */
	if (period == NULL || history_find_obstacle(mirror) != NULL)
		return;
	foreach_oid(relid, mirror_source_tables(mirror->source, AccessShareLock))
	{
		if (!lock_relation_within(relid, ShareRowExclusiveLock, RESTART_WAIT_MS))
			return;
	}
	PushActiveSnapshot(GetTransactionSnapshot());
	history_keep(mirror, period);
	PopActiveSnapshot();
}

void
history_step_move(void *arg)
{
	const HistoryStep *step = arg;

	if (!step->is_automatic)
		setting_override("lock_timeout", psprintf("%d", step->lock_timeout_ms));
	log_move(step->log, step->is_automatic);
}

void
history_step_vacuum(void *arg)
{
	Oid			relid = get_relname_relid(HEAP_LOG_TABLE, get_namespace_oid(PRIVATE_SCHEMA, false));

	if (ConditionalLockRelationOid(relid, ShareUpdateExclusiveLock))
		queue_vacuum(relid);
}
