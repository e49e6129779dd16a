/*
 * Recognizing that a restore has brought back all rows of a transparent table.
 *
 * A dump has the table's cold rows too, and then needs no warehouse.  But it can also leave rows
 * out, or a COPY can fail, and the lake then still has the only copy.  So the dump records the
 * number of rows.  A source that gets this number has no cold rows, and works like a plain table.
 * The claim tags its former lake version, and the next refresh replaces that.
 *
 * A restore delivers the number, the rows and the triggers in any order, and from several sessions.
 * So the rows are counted after each of its commands, once the triggers exist.  Only such commands
 * count them, since an application's inserts could reach the number by chance.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_inherits.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/mirror/ddl/whole_restore.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/dump_access.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/try.h"

typedef struct RowCount
{
	const Mirror *mirror;
	int64		rows;
	int64		rows_in_leaves; /* which pg_dump reads one by one */
} RowCount;

/* Counts the hot and the cold rows of the source, or of one of its partitions. */
static int64
count_table(const Mirror *mirror, Oid relid)
{
	Mirror		part = *mirror;

	part.source = relid;
	return internal_run(tier_select_from_source(&part, NIL, NULL), NULL, NULL);
}

/* lake_try callback: fills in the RowCount arg. */
static void
count_all_rows(void *arg)
{
	RowCount   *count = arg;
	const Mirror *mirror = count->mirror;
	SavedIdentity caller = mirror_writer_become(mirror);

	count->rows = count_table(mirror, mirror->source);
	foreach_oid(relid, mirror_source_tables(mirror->source, AccessShareLock))
	{
		if (get_rel_relkind(relid) == RELKIND_RELATION)
			count->rows_in_leaves += relid == mirror->source ? count->rows :
				count_table(mirror, relid);
	}
	identity_restore(&caller);
}

bool
whole_restore_count(const Mirror *mirror, int64 *rows)
{
	RowCount	count = {mirror};

	dump_access_lock(mirror->source);

	/* Without our hooks, the dump's COPY may have read only the heap. */
	if (!mirror_is_transparent(mirror) || !transparency_is_preloaded() ||
		lake_try(count_all_rows, &count) != NULL)
		return false;

	/* Earlier versions dropped partitions that no gap partition can replace. */
	if (count.rows_in_leaves < count.rows)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot dump table \"%s\" because some of its cold rows have no partition",
					   get_rel_name(mirror->source)),
				errhint("Create partitions that accept them, such as a default one."));
	*rows = count.rows;
	return true;
}

/*
 * Locks a table and its partitions for reading, and returns false if that would wait.  The job that
 * has such a lock may be waiting for us, and counts the rows itself when it has finished.
 */
static bool
try_to_lock(Oid source)
{
	foreach_oid(relid, find_all_inheritors(source, NoLock, NULL))
	{
		if (!ConditionalLockRelationOid(relid, AccessShareLock))
			return false;
	}
	return true;
}

/* Counts the rows in the heap, as of now. */
static int64
count_restored_rows(const Mirror *mirror)
{
	QueryScope	scope = {0};
	Query	   *query = internal_select(&scope, mirror_rows_sql(&scope, mirror->source, NIL), NIL);
	int64		rows;

	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	rows = mirror_run_query(mirror, query, NULL, NULL);
	PopActiveSnapshot();
	return rows;
}

static bool
awaits_rows(const Mirror *mirror)
{
	return mirror != NULL && mirror->phase == MIRROR_RESTORED &&
		mirror_state_read(mirror->target, NULL).tiering.restore == RESTORE_AWAITS_ROWS;
}

void
whole_restore_check(Oid relid)
{
	const Mirror *mirror = session_restores_dump() ? transparent_mirror_containing(relid) : NULL;
	TieringState tiering;

	if (!awaits_rows(mirror) || !privilege_is_owner(mirror->target, GetUserId()))
		return;
	if (!ConditionalLockRelationOid(mirror->source, AccessShareLock) || !mirror_is_tracking(mirror))
		return;

	/* Of several jobs, the last to get this lock sees the rows of all. */
	mirror = mirror_writer_lock(mirror->target);
	if (!awaits_rows(mirror) || !try_to_lock(mirror->source))
		return;
	tiering = mirror_state_read(mirror->target, NULL).tiering;
	if (count_restored_rows(mirror) != tiering.dumped_rows)
		return;
	tiering.restore = RESTORE_IS_WHOLE;
	tiering.boundary = DT_NOBEGIN;
	mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	mirror_state_set_tiering(mirror->target, &tiering);
}
