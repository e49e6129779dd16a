/*
 * The commits of lake tables, as transactions.
 *
 * A commit that this database has made in the hosted catalog has the id of its transaction, like
 * the changes of ordinary tables.  Any other gets a negative id, which is a hash.  So do those from
 * before the last claim, since a restore makes the server use their transaction IDs again.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/snapmgr.h"

#include "base/hash.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/functions/arguments.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/whole_commits.h"
#include "pg/mirror/undo/lake_commits.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/stored_keys.h"

const LakeRelation *
lake_commits_open(Oid relid)
{
	LakeOpen	how = {.snapshot = GetActiveSnapshot(), .without_columns = true};
	const LakeSelector *selector;
	const LakeRelation *relation;

	LockRelationOid(relid, AccessShareLock);
	if (!is_lake_foreign_table(relid) || replica_table.is_replica(relid) ||
		!inspect_may_select(relid, INSPECT_ANY_COLUMN))
		return NULL;
	selector = &lake_relation_create(relid, &how)->options->selector;
	if (selector->kind != LAKE_SELECT_CURRENT &&
		(selector->kind != LAKE_SELECT_REF || strcmp(selector->ref, "main") != 0))
		return NULL;
	relation = lake_relation_open(relid, &how);
	return relation->table->format->history->plan_changes != NULL ? relation : NULL;
}

/* Returns the transaction ID in a snapshot's summary, or 0. */
static int64
xid_of(const SnapshotInfo *info)
{
	int64		xid;

	return snapshot_summary_id(info, SUMMARY_XID, &xid) && xid > 0 ? xid : 0;
}

static int64
id_of(const LakeRelation *relation, const LakeCommit *commit, int64 claimed_ms)
{
	const char *table = relation->table->uuid != NULL ? relation->table->uuid : relation->key;
	uint64		hash;

	if (commit->xid == 0)
		hash = hash_xxh64(table, strlen(table), commit->first->info.id);
	else if (catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION) &&
			 commit->time_ms > claimed_ms)
		return commit->xid;
	else
		hash = hash_xxh64(&commit->time_ms, sizeof commit->time_ms, commit->xid);
	return -(int64) (hash >> 2) - 1;
}

static bool
is_listed(const SnapshotInfo *info)
{
	return info->segment == NULL && !snapshot_has_operation(info, "replace") &&
		snapshot_summary_value(info, SUMMARY_MIRROR_REFRESH) == NULL;
}

/* Does the snapshot after a commit belong to it? */
static bool
continues(CommitFinder *finder, const LakeCommit *commit)
{
	const SnapshotInfo *last = &commit->last->info;
	const SnapshotInfo *next = &commit->last[1].info;

	if (commit->xid != 0 || xid_of(next) != 0)
		return commit->xid == xid_of(next) && next->timestamp_ms == last->timestamp_ms;
	return is_listed(next) && commit_bond(finder, last->id, next->id) == BOND_PROVEN;
}

List *
lake_commits_list(const LakeRelation *relation, HistoryPeriod period)
{
	const RevertPath *path = restore_read_path(relation, inspect_current_id(relation->table),
											   period);
	const PathCommit *end = path->commits + path->count;
	CommitFinder finder = whole_commits_finder(relation);
	int64		claimed_ms = catalog_identity_takeover_ms();
	List	   *commits = NIL;

	for (const PathCommit *next = path->commits; next < end; next++)
	{
		LakeCommit	commit = {.xid = xid_of(&next->info), .first = next, .last = next};

		CHECK_FOR_INTERRUPTS();
		if (!is_listed(&next->info) || next->info.timestamp_ms > period.until_ms)
			continue;
		while (commit.last + 1 < end && continues(&finder, &commit))
			commit.last++;
		next = commit.last;
		commit.time_ms = commit.last->info.timestamp_ms;
		commit.id = id_of(relation, &commit, claimed_ms);
		if (commit.time_ms >= period.since_ms && commit.time_ms <= period.until_ms)
			commits = lappend_copy(commits, commit);
	}
	return commits;
}
