/*
 * The logical replication subscriptions that feed the sources of mirrors.
 *
 * An apply worker skips the changes of rows that it cannot find, so it would lose those of evicted
 * rows.  Therefore keep_local and a subscription exclude each other.  Each side locks the partition
 * tree before it looks for the other, in a mode that conflicts only with the other side's.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_subscription.h"
#include "catalog/pg_subscription_rel.h"
#include "commands/defrem.h"
#include "commands/subscriptioncmds.h"
#include "storage/lmgr.h"
#include "storage/lwlock.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/mirror/boundary.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/mirror/tiering/subscription.h"
#include "pg/util/compat.h"
#include "pg/util/compat_replication.h"
#include "pg/util/lake_objects.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

#define POLICY_LOCK			ShareLock
#define SUBSCRIPTION_LOCK	RowExclusiveLock

/* Returns the tables that a table is a partition of, ending with the root. */
static List *
ancestors_of(Oid relid)
{
	List	   *tables = NIL;

	while (OidIsValid(relid = relation_partition_parent(relid)))
		tables = lappend_oid(tables, relid);
	return tables;
}

/* Returns the tables that share rows with a table, including itself. */
static List *
overlapping_tables(Oid relid)
{
	List	   *tables = list_make1_oid(relid);

	if (get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE)
		tables = with_descendants(tables);
	return list_concat(tables, ancestors_of(relid));
}

/* ---- state ---- */

/*
 * Is the worker that copies a table running, or for InvalidOid the apply worker?  A worker exits
 * at any error, and can hang while it connects.  A standby relies on its primary's.
 */
static bool
worker_is_running(Oid subscription, Oid relid)
{
	const LogicalRepWorker *worker;
	bool		is_running;

	if (RecoveryInProgress())
		return true;
	LWLockAcquire(LogicalRepWorkerLock, LW_SHARED);
	worker = compat_find_replication_worker(subscription, relid);
	is_running = worker != NULL && (OidIsValid(relid) || worker->last_lsn != InvalidXLogRecPtr);
	LWLockRelease(LogicalRepWorkerLock);
	return is_running;
}

/* Returns the state in which one subscription feeds one table. */
static SourceFeed
feed_of_member(const FormData_pg_subscription_rel *member)
{
	HeapTuple	row = SearchSysCache1(SUBSCRIPTIONOID, ObjectIdGetDatum(member->srsubid));
	SourceFeed	feed = {FEED_STREAMING};
	char		state = member->srsubstate;

	if (row == NULL)
		return (SourceFeed) {FEED_NONE};
	feed.subscription = pstrdup(NameStr(((Form_pg_subscription) GETSTRUCT(row))->subname));
	if (!((Form_pg_subscription) GETSTRUCT(row))->subenabled)
		feed.state = FEED_DISABLED;
	else if (!worker_is_running(member->srsubid, InvalidOid))
		feed.state = FEED_FAILING;
	else if (state == SUBREL_STATE_INIT)
		feed.state = FEED_COPYING;
	else if (state != SUBREL_STATE_READY && state != SUBREL_STATE_SYNCDONE)
		feed.state = worker_is_running(member->srsubid, member->srrelid) ?
			FEED_COPYING : FEED_FAILING;
	ReleaseSysCache(row);
	return feed;
}

/* Returns the subscription in the worst state among those of the listed tables. */
static SourceFeed
worst_feed(const List *tables)
{
	SourceFeed	worst = {FEED_NONE};

	foreach_oid(relid, tables)
	{
		SysScanDesc scan = system_scan(SubscriptionRelRelationId,
									   SubscriptionRelSrrelidSrsubidIndexId,
									   Anum_pg_subscription_rel_srrelid, relid, NULL);
		HeapTuple	row;

		while ((row = system_next(scan)) != NULL)
		{
			SourceFeed	feed = feed_of_member((Form_pg_subscription_rel) GETSTRUCT(row));

			if (feed.state > worst.state)
				worst = feed;
		}
	}
	return worst;
}

SourceFeed
subscription_feed(Oid relid)
{
	return worst_feed(overlapping_tables(relid));
}

/* ---- tiering ---- */

/*
 * Takes POLICY_LOCK or SUBSCRIPTION_LOCK on the root of a table's partition tree.  This is a lock
 * on a database object, so it blocks no access to the tables.
 */
static void
lock_tree(Oid relid, LOCKMODE mode)
{
	List	   *path = lcons_oid(relid, ancestors_of(relid));

	LockDatabaseObject(SubscriptionRelRelationId, llast_oid(path), 0, mode);
}

bool
subscription_covers(Oid relid)
{
	lock_tree(relid, POLICY_LOCK);
	return worst_feed(lappend_oid(ancestors_of(relid), relid)).state != FEED_NONE;
}

[[noreturn]] static void
reject_combination(const Mirror *mirror, const char *subscription)
{
	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("table \"%s\" cannot have both keep_local and subscription \"%s\"",
				   get_rel_name(mirror->source), subscription),
			errdetail("The publisher's changes to evicted rows would be lost."),
			errhint("Leave the table out of the subscription, or mirror it without tiering.  To end tiering, call lake.stop_tiering()."));
}

void
subscription_check_policy(const Mirror *mirror)
{
	SourceFeed	feed;

	if (mirror->keep_local == NULL)
		return;
	lock_tree(mirror->source, POLICY_LOCK);
	feed = subscription_feed(mirror->source);
	if (feed.state != FEED_NONE)
		reject_combination(mirror, feed.subscription);
}

/*
 * Could cold rows belong to a table?  They cannot if it is in a range partition above the boundary,
 * as a newly added table usually is.
 */
static bool
overlaps_cold_rows(const Mirror *mirror, Oid relid)
{
	List	   *ancestors = ancestors_of(relid);
	Boundary	boundary;

	if (!mirror_has_cold_rows(mirror))
		return false;
	boundary = mirror_latest_boundary(mirror);
	foreach_oid(parent, ancestors)
	{
		LockRelationOid(parent, AccessShareLock);
		foreach_ptr(const RangePartition, partition, cold_partition_list(parent, &boundary))
		{
			if (partition->span.from >= boundary.value &&
				(partition->relid == relid || list_member_oid(ancestors, partition->relid)))
				return false;
		}
	}
	return true;
}

/*
 * Raises 0A000 if a subscribed table shares rows with a source that has keep_local.  Returns the
 * OIDs of the sources whose cold rows it overlaps.
 */
static List *
check_subscribed(Oid relid, const char *subscription)
{
	List	   *sources = NIL;

	lock_tree(relid, SUBSCRIPTION_LOCK);
	foreach_oid(table, overlapping_tables(relid))
	{
		const Mirror *mirror = mirror_of_source(table);

		if (mirror != NULL && mirror->keep_local != NULL)
			reject_combination(mirror, subscription);
		if (mirror != NULL && overlaps_cold_rows(mirror, relid))
			sources = lappend_oid(sources, table);
	}
	return sources;
}

void
subscription_check_partition(Oid relid)
{
	foreach_oid(table, with_descendants(list_make1_oid(relid)))
	{
		const Mirror *mirror = mirror_of_source(table);
		SourceFeed	feed = worst_feed(list_make1_oid(table));

		if (mirror != NULL)
			subscription_check_policy(mirror);
		if (feed.state != FEED_NONE)
			(void) check_subscribed(table, feed.subscription);
	}
}

/*
 * lake_try_all callback: checks the tables that this transaction has added to the subscription
 * named arg.  Other tables are skipped, since one that already had both keep_local and the
 * subscription must not keep that from being altered.
 */
static void
check_new_tables(void *arg)
{
	const char *name = arg;
	Oid			subscription = get_subscription_oid(name, false);
	SysScanDesc scan = system_scan_all(SubscriptionRelRelationId, NULL);
	List	   *sources = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_subscription_rel member = (Form_pg_subscription_rel) GETSTRUCT(row);
		List	   *cold;

		if (member->srsubid != subscription ||
			!TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)))
			continue;
		cold = check_subscribed(member->srrelid, name);
		if (cold != NIL && member->srsubstate == SUBREL_STATE_INIT &&
			list_member_oid(ancestors_of(member->srrelid), linitial_oid(cold)))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("subscription \"%s\" cannot copy into partition \"%s\" because table \"%s\" has cold rows",
						   name, get_rel_name(member->srrelid), get_rel_name(linitial_oid(cold))),
					errdetail("Cold rows that the publisher has in that partition would be duplicated."),
					errhint("If the partition is new and empty on both sides, detach it, repeat this command, and attach it again.  Otherwise, end tiering with lake.stop_tiering(), delete the rows that the publisher has in it, and repeat this command."));
		if (cold != NIL && member->srsubstate == SUBREL_STATE_INIT)
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("subscription \"%s\" cannot copy into table \"%s\" because it has cold rows",
						   name, get_rel_name(linitial_oid(cold))),
					errdetail("Rows that the publisher still has would be duplicated."),
					errhint("End tiering with lake.stop_tiering(), delete the rows that the publisher has, and subscribe again.  Use copy_data = false only if all tables that this command adds are up to date."));
		sources = list_concat_unique_oid(sources, cold);
	}

	/*
	 * Only warn.  The subscription is safe if the publisher no longer has the
	 * cold rows, which we cannot tell.
	 */
	foreach_oid(source, sources)
		ereport(WARNING,
				errmsg("subscription \"%s\" cannot change the cold rows of table \"%s\"",
					   name, get_rel_name(source)),
				errhint("If the publisher still has those rows, drop the subscription, end tiering with lake.stop_tiering(), empty the table, and subscribe again."));
}

/* Does CREATE SUBSCRIPTION create a replication slot on the publisher? */
static bool
creates_slot(const CreateSubscriptionStmt *statement)
{
	foreach_node(DefElem, option, statement->options)
	{
		if ((strcmp(option->defname, "create_slot") == 0 ||
			 strcmp(option->defname, "connect") == 0) && !defGetBoolean(option))
			return false;
	}
	return true;
}

void
subscription_check_command(const Node *statement)
{
	const CreateSubscriptionStmt *create = (const CreateSubscriptionStmt *) statement;
	ErrorData  *error;

	if (IsA(statement, AlterSubscriptionStmt))
		check_new_tables(((const AlterSubscriptionStmt *) statement)->subname);
	if (!IsA(statement, CreateSubscriptionStmt) ||
		(error = lake_try_all(check_new_tables, create->subname)) == NULL)
		return;

	/* A rollback would leave the slot, which retains the publisher's WAL. */
	if (creates_slot(create))
	{
		DropSubscriptionStmt *drop = makeNode(DropSubscriptionStmt);

		drop->subname = create->subname;
		DropSubscription(drop, true);
	}
	ReThrowError(error);
}
