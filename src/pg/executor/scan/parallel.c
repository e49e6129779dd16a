/*
 * Coordination of parallel scans.
 *
 * The leader passes its table handle and selector to the workers, because the
 * catalog may point to a newer version by the time they start.  Each process
 * plans the files and divides them into splits independently, then claims
 * splits by number from a shared counter.  This requires identical file
 * lists, so the first process stores a checksum of its list and the others
 * verify it.
 */
#include "postgres.h"

#include "port/atomics.h"
#include "storage/dsm.h"
#include "storage/shm_toc.h"
#include "storage/spin.h"

#include "base/hash.h"
#include "data/read/task_reader.h"
#include "pg/catalog/registry.h"
#include "pg/executor/scan/parallel.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_open.h"
#include "pg/executor/scan/scan_top_n.h"
#include "pg/pushdown/split_size.h"
#include "pg/relation/relation.h"
#include "pg/stats/io_stats.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"
#include "table/handle.h"
#include "table/task.h"

/* How the last splits are divided further */
#define TAIL_PIECES					8
#define MIN_PIECE_BYTES				((int64) 4 << 20)

/* Minimum space for a ref name, since a rescan may select a longer one */
#define MIN_REF_CAPACITY			((Size) 256)

/* Shared state of a parallel scan, in dynamic shared memory */
struct ParallelScan
{
	pg_atomic_uint64 next_split;

	/* Set by the leader before workers start */
	char		format[NAMEDATALEN];	/* name of the table format */
	Oid			server_oid;
	int			process_count;
	int64		min_split_size;
	bool		reads_backwards;	/* does each file begin with its last
									 * split? */
	LakeSelector selector;		/* the ref name is stored in texts */
	Size		ref_offset;		/* offset of the ref name in texts */
	Size		ref_capacity;	/* bytes reserved, including the terminator */

	slock_t		mutex;			/* protects the following, except texts */
	bool		has_checksum;
	uint64		checksum;		/* checksum from the first process */
	TaskReaderCounters counters;	/* totals of finished workers */
	IoCounters	io;				/* their I/O */
	uint64		plan_bytes;		/* the part of it that was for metadata */

	char		texts[FLEXIBLE_ARRAY_MEMBER];	/* packed handle, ref name */
};

static void
mix(uint64 *checksum, const void *data, Size size)
{
	*checksum = hash_xxh64(data, size, *checksum);
}

/* Hashes the state that determines how splits are numbered and read. */
static uint64
plan_checksum(const LakeScan *scan)
{
	const LakeSnapshot *snapshot = scan->version.relation->snapshot;
	uint64		checksum = scan->binding.column_count * 2 + (scan->binding.predicate != NULL);

	mix(&checksum, &scan->sharing.split_size, sizeof scan->sharing.split_size);
	if (snapshot != NULL)
		mix(&checksum, &snapshot->id, sizeof snapshot->id);
	for (int i = 0; scan->binding.plan != NULL && i < scan->binding.plan->task_count; i++)
	{
		const ScanTask *task = &scan->binding.plan->tasks[i];

		mix(&checksum, task->path, strlen(task->path));
		mix(&checksum, &task->size, sizeof task->size);
	}
	return checksum;
}

/*
 * Computes the split size and checks that all processes have the same plan.
 *
 * Run-time filters can differ between processes, because each has its own hash
 * tables. Any of those filters is valid, so a process that has planned other
 * files leaves the scan to those that agree with the first.
 */
static void
join_scan(LakeScan *scan)
{
	ParallelScan *parallel = scan->sharing.shared;
	uint64		checksum;
	bool		is_equal;

	scan->sharing.split_size = split_bytes(scan->binding.plan == NULL ? 0 :
										   scan->binding.plan->bytes_planned,
										   parallel->process_count,
										   parallel->min_split_size);
	checksum = plan_checksum(scan);
	SpinLockAcquire(&parallel->mutex);
	if (!parallel->has_checksum)
		parallel->checksum = checksum;
	parallel->has_checksum = true;
	is_equal = parallel->checksum == checksum;
	SpinLockRelease(&parallel->mutex);
	if (!is_equal && scan->runtime_columns == NIL)
		ereport(ERROR,
				errcode(ERRCODE_INTERNAL_ERROR),
				errmsg("processes of a parallel scan of %s have planned different files",
					   scan->version.title),
				errhint("A condition might evaluate differently in each process, or the table's files might have been modified in place."));
	scan->cursor.next_task = is_equal ||
		scan->binding.plan == NULL ? 0 : scan->binding.plan->task_count;
	scan->sharing.task_split = 0;
	scan->sharing.split_total = 0;
	for (int i = 0; scan->binding.plan != NULL && i < scan->binding.plan->task_count; i++)
		scan->sharing.split_total += split_count(scan->binding.plan->tasks[i].size,
												 scan->sharing.split_size);
	scan->sharing.has_joined = true;
}

/* Finds the split with this number, which must not be lower than the last one's. */
static bool
find_split(LakeScan *scan, uint64 number, ScanSplit *split)
{
	for (; scan->cursor.next_task < scan->binding.plan->task_count; scan->cursor.next_task++)
	{
		const ScanTask *task = &scan->binding.plan->tasks[scan->cursor.next_task];
		int64		count = split_count(task->size, scan->sharing.split_size);
		int64		step = Max(task->size, 0) / count;
		int64		part;

		part = number - scan->sharing.task_split;
		if (part < count)
		{
			if (scan->sharing.shared->reads_backwards)
				part = count - 1 - part;
			split->task = task;
			split->from = step * part;
			split->to = part + 1 == count ? PG_INT64_MAX : step * (part + 1);
			return true;
		}
		scan->sharing.task_split += count;
	}
	return false;
}

/* Narrows a split to one of its pieces.  Returns false if it has fewer pieces. */
static bool
select_piece(ScanSplit *split, int64 piece)
{
	int64		size = Min(split->to, split->task->size) - split->from;
	int64		count = Max(Min(size / MIN_PIECE_BYTES, TAIL_PIECES), 1);

	if (piece + 1 < count)
		split->to = split->from + size / count * (piece + 1);
	split->from += size / count * piece;
	return piece < count;
}

/*
 * The last split of each process is claimed in pieces, so that none is idle for long
 * while another finishes.
 */
bool
parallel_next_split(LakeScan *scan, ScanSplit *split)
{
	int64		whole;

	if (!scan->sharing.has_joined)
		join_scan(scan);
	if (scan->binding.plan == NULL || scan->cursor.next_task == scan->binding.plan->task_count)
		return false;
	whole = Max(scan->sharing.split_total - scan->sharing.shared->process_count, 0);
	for (;;)
	{
		int64		number = pg_atomic_fetch_add_u64(&scan->sharing.shared->next_split, 1);

		if (number < whole)
			return find_split(scan, number, split);
		if (!find_split(scan, whole + (number - whole) / TAIL_PIECES, split))
			return false;
		if (select_piece(split, (number - whole) % TAIL_PIECES))
			return true;
	}
}

int64
parallel_claim_limit(LakeScan *scan)
{
	int64		claimed = pg_atomic_read_u64(&scan->sharing.shared->next_split);

	return 2 + Max(scan->sharing.split_total - claimed,
				   0) / (2 * scan->sharing.shared->process_count);
}

/* ---- the leader ---- */

/*
 * DSM detach callback that collects the workers' counters.  Our shutdown
 * callback would be too early, because under a LIMIT the workers may finish
 * after it.
 */
static void
collect_counters(dsm_segment *segment, Datum arg)
{
	LakeScan   *scan = (LakeScan *) DatumGetPointer(arg);

	scan_add_counters(&scan->totals.counters, &scan->sharing.shared->counters);
	io_counters_add(&scan->totals.io_before, &scan->sharing.shared->io);
	scan->totals.plan_bytes += scan->sharing.shared->plan_bytes;
	if (!io_stats_are_shared())
		io_stats_add(scan->sharing.shared->server_oid, &scan->sharing.shared->io);
	scan->sharing.shared = NULL;
	scan->sharing.segment = NULL;
}

/*
 * Cancels the detach callback if the scan's memory is freed first, as happens
 * after an error or when a cursor is closed.
 */
static void
forget_segment(void *arg)
{
	LakeScan   *scan = arg;

	if (scan->sharing.segment != NULL)
		cancel_on_dsm_detach(scan->sharing.segment, collect_counters, PointerGetDatum(scan));
}

/* Arranges to collect the workers' counters when the segment is detached. */
static void
watch_segment(LakeScan *scan, dsm_segment *segment)
{
	MemoryContextCallback *callback;

	callback = MemoryContextAllocZero(scan->context, sizeof *callback);
	callback->func = forget_segment;
	callback->arg = scan;
	MemoryContextRegisterResetCallback(scan->context, callback);
	on_dsm_detach(segment, collect_counters, PointerGetDatum(scan));
	scan->sharing.segment = segment;
}

/* Copies a selector into shared memory. */
static void
put_selector(ParallelScan *parallel, const LakeSelector *selector)
{
	parallel->selector = *selector;
	parallel->selector.ref = NULL;
	if (selector->kind != LAKE_SELECT_REF)
		return;
	if (strlen(selector->ref) >= parallel->ref_capacity)
		ereport(ERROR,
				errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				errmsg("ref \"%s\" is too long for a rescan of a parallel scan",
					   name_from_lake(selector->ref)));
	strcpy(parallel->texts + parallel->ref_offset, selector->ref);
}

/* Returns the size of the packed table handle. */
static Size
handle_size(const LakeScan *scan)
{
	TableHandle handle = lake_relation_handle(scan->version.relation);

	return handle_packed_size(&handle);
}

/* Copies the table handle into shared memory. */
static void
put_handle(ParallelScan *parallel, const LakeScan *scan)
{
	TableHandle handle = lake_relation_handle(scan->version.relation);

	strlcpy(parallel->format, handle.format->name, sizeof parallel->format);
	handle_pack(&handle, parallel->texts);
}

/* Returns the number of bytes to reserve for a ref name. */
static Size
ref_size(const LakeSelector *selector)
{
	Size		needed = selector->kind == LAKE_SELECT_REF ?
		strlen(selector->ref) + 1 : 0;

	return Max(needed, MIN_REF_CAPACITY);
}

Size
lakeEstimateDSMForeignScan(ForeignScanState *node, ParallelContext *context)
{
	LakeScan   *scan = node->fdw_state;
	LakeSelector selector;

	/*
	 * We have no version to pass to workers.  Do without them, as the server
	 * does when it has no shared memory segment to spare.
	 */
	if (scan->startup.is_postponed)
	{
		context->nworkers = 0;
		return 0;
	}
	scan_open(scan);
	scan_selector(scan, &selector);
	/* Remember the size, since a volatile selector may change its length. */
	scan->sharing.ref_capacity = ref_size(&selector);
	return offsetof(ParallelScan, texts) + handle_size(scan) +
		scan->sharing.ref_capacity;
}

void
lakeInitializeDSMForeignScan(ForeignScanState *node, ParallelContext *context,
							 void *coordinate)
{
	LakeScan   *scan = node->fdw_state;
	ParallelScan *parallel = coordinate;
	LakeSelector selector;

	/* Without a segment there are no workers, so scan serially. */
	if (context->seg == NULL)
		return;
	memset(parallel, 0, offsetof(ParallelScan, texts));
	pg_atomic_init_u64(&parallel->next_split, 0);
	SpinLockInit(&parallel->mutex);
	parallel->server_oid = scan->version.relation->server_oid;
	parallel->process_count = context->nworkers + 1;
	parallel->min_split_size = split_min_bytes();
	/* Times and IDs usually ascend, so that finds the latest rows first. */
	parallel->reads_backwards = scan->top_n != NULL && scan->top_n->descending;
	put_handle(parallel, scan);
	scan_selector(scan, &selector);
	parallel->ref_offset = handle_size(scan);
	parallel->ref_capacity = scan->sharing.ref_capacity;
	put_selector(parallel, &selector);
	watch_segment(scan, context->seg);
	scan->sharing.shared = parallel;
	scan->sharing.has_joined = false;
}

/*
 * The previous workers have exited.  The ReScan callback may run either
 * before or after this one.
 */
void
lakeReInitializeDSMForeignScan(ForeignScanState *node,
							   ParallelContext *context, void *coordinate)
{
	LakeScan   *scan = node->fdw_state;
	ParallelScan *parallel = coordinate;
	LakeSelector selector;

	if (scan->sharing.shared == NULL)
		return;
	scan_selector(scan, &selector);
	put_selector(parallel, &selector);
	parallel->has_checksum = false;
	pg_atomic_write_u64(&parallel->next_split, 0);
	scan->sharing.has_joined = false;
}

/* ---- workers ---- */

void
lakeInitializeWorkerForeignScan(ForeignScanState *node, shm_toc *toc,
								void *coordinate)
{
	LakeScan   *scan = node->fdw_state;
	ParallelScan *parallel = coordinate;
	LakeSelector *selector = MemoryContextAlloc(scan->context, sizeof *selector);
	TableHandle *handle = MemoryContextAlloc(scan->context, sizeof *handle);

	*selector = parallel->selector;
	if (selector->kind == LAKE_SELECT_REF)
		selector->ref = parallel->texts + parallel->ref_offset;
	*handle = handle_unpack(registry_format(parallel->format), parallel->texts);
	scan->sharing.shared = parallel;
	scan->startup.leader_selector = selector;
	scan->startup.leader_handle = handle;
	scan->startup.is_postponed = true;
}

void
lakeShutdownForeignScan(ForeignScanState *node)
{
	LakeScan   *scan = node->fdw_state;
	ParallelScan *parallel = scan->sharing.shared;
	TaskReaderCounters counters;
	IoCounters	io;

	if (!IsParallelWorker() || parallel == NULL || scan->sharing.has_reported)
		return;
	counters = scan_counters(scan);
	io = scan_io(scan);
	SpinLockAcquire(&parallel->mutex);
	scan_add_counters(&parallel->counters, &counters);
	io_counters_add(&parallel->io, &io);
	parallel->plan_bytes += scan->totals.plan_bytes;
	SpinLockRelease(&parallel->mutex);
	scan->sharing.has_reported = true;
}
