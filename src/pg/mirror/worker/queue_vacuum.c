/*
 * Vacuuming a private table whose rows last for seconds.
 *
 * Every scan of a mirror or a history reads the whole of its queue, and autovacuum comes too
 * seldom.  Truncation locks out writers for a moment, and conflicts with queries on a standby, so
 * it must be rare.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/table.h"
#include "commands/vacuum.h"
#include "storage/bufmgr.h"
#include "utils/snapmgr.h"

#include "pg/mirror/worker/queue_vacuum.h"
#include "pg/stats/progress.h"
#include "pg/util/compat.h"

/* The sizes, in pages, at which a queue is vacuumed, and truncated if it is quiet or busy */
#define VACUUM_PAGES		8
#define QUIET_TRUNCATE_PAGES 128
#define BUSY_TRUNCATE_PAGES	2048

static bool
is_empty(Relation queue)
{
	TableScanDesc scan = compat_begin_scan(queue, GetActiveSnapshot());
	bool		has_row = heap_getnext(scan, ForwardScanDirection) != NULL;

	table_endscan(scan);
	return !has_row;
}

void
queue_vacuum(Oid relid)
{
	VacuumParams params = {
		.options = VACOPT_VACUUM,
		.freeze_min_age = -1,
		.freeze_table_age = -1,
		.multixact_freeze_min_age = -1,
		.multixact_freeze_table_age = -1,
		.COMPAT_VACUUM_LOG_DURATION = -1,
		.index_cleanup = VACOPTVALUE_AUTO,
		.nworkers = -1
	};
	Relation	queue = table_open(relid, NoLock);
	BlockNumber pages = RelationGetNumberOfBlocks(queue);
	bool		truncates;

	PushActiveSnapshot(GetTransactionSnapshot());
	truncates = pages >= BUSY_TRUNCATE_PAGES || (pages >= QUIET_TRUNCATE_PAGES && is_empty(queue));
	params.truncate = truncates ? VACOPTVALUE_ENABLED : VACOPTVALUE_DISABLED;
	progress_end();
	if (pages >= VACUUM_PAGES)
		table_relation_vacuum(queue, &params, NULL);
	PopActiveSnapshot();
	table_close(queue, NoLock);
}
