/*
 * Bounds the cost of rescans, which would otherwise decompress the same pages
 * for each outer row of a nested loop or correlated subquery.
 *
 * When the rescans have done about as much work as reading the whole table
 * takes, the table is read once under the quals whose values have not changed.
 * Later rescans search that copy with the other quals, the "varying" ones.
 * This limits the total work to a small multiple of what the better of the two
 * methods needs, whatever the planner expected.  Work is counted rather than
 * timed, so that a query behaves the same way each time.
 *
 * If all rescans have stopped early, as under a LIMIT, only a prefix of the
 * table is cached.  A rescan that needs more continues in the files.
 *
 * The cache belongs to the scan's binding, which stays in place meanwhile.
 * Cached rows pass through a TaskReader, so they arrive as ordinary batches.
 * They must come in the same order as from the files, or else a subquery with a
 * LIMIT could return two different values for one row of its outer query.
 */
#include "postgres.h"

#include <math.h>

#include "miscadmin.h"

#include "data/read/split_queue.h"
#include "data/sort/row_cache.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_cache.h"
#include "pg/executor/scan/scan_open.h"
#include "pg/executor/scan/scan_pending.h"
#include "pg/executor/scan/scan_top_n.h"
#include "pg/executor/scan/scan_translate.h"
#include "pg/pending/pending_view.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/format.h"

/* The unit of work is the decoding of one value, a few nanoseconds. */
#define BYTE_WORK 0.25			/* reading and decompressing */
#define ROW_WORK 0.25			/* testing a row against the predicate */
#define BIND_WORK 3000.0
#define FILE_OPEN_WORK 5000.0
#define FILE_PRUNE_WORK 15.0	/* with cached manifests */
#define FILE_PLAN_WORK 500.0	/* without them */
#define FILL_START_WORK 20000.0
#define FILL_VALUE_WORK 4.0
#define UNPACK_VALUE_WORK 2.0

/* No cache is considered below this much work, a dozen lookups in a tiny table. */
#define MIN_WORK 100000.0

/* Fill the cache once the rescans have cost this fraction of filling it. */
#define FILL_THRESHOLD 0.5

/*
 * A pass that scans much of the table suggests that nothing can be pruned, so
 * its work counts several times.
 */
#define UNPRUNED_FACTOR 3.0

/* Discarding a cache as unprofitable multiplies the threshold by this factor. */
#define BACKOFF_FACTOR 4.0

/* A prefix has this many times the rows that a rescan has needed so far. */
#define PREFIX_MARGIN 2.0

/* After a prefix has proved too short, the next one is this many times as long. */
#define PREFIX_GROWTH 16.0

/* An ID that no field has, for the column of row numbers */
#define ROW_NUMBER_FIELD (-1)

/* The part of a file that a prefix of the table includes */
typedef struct CachedFile
{
	int64		end;			/* position, or PG_INT64_MAX for all rows */
	char		path[FLEXIBLE_ARRAY_MEMBER];
} CachedFile;

/* What is known about the rescans of a scan; in scan->context */
struct ScanRescans
{
	Bitmapset  *changed_params; /* those of value_params that have changed */
	bool		is_disabled;
	bool		is_starting;	/* has the rescan not read anything yet? */
	double		threshold;		/* FILL_THRESHOLD, after any backoff */

	/* Totals at the start of the current pass */
	double		work_before;
	uint64		rows_before;

	/* Passes that have read the files since the last cache was discarded */
	double		passes;
	double		work;
	double		weighted_work;
	double		prefix_rows;	/* enough to scan for each; may be infinite */

	/*
	 * The CachedFiles of a prefix, and whether the current pass has gone
	 * beyond it
	 */
	List	   *prefix;
	bool		is_resumed;

	/* Size of the table under the constant quals; fill_work is 0 if unknown */
	double		table_rows;
	double		fill_work;

	/* For EXPLAIN ANALYZE */
	uint64		cached_passes;
	RowCacheCounters counters;	/* of the last cache when it was filled */
	List	   *key_names;
};

/* The cache in use; in scan->binding.context */
struct ScanCache
{
	RowCache   *rows;
	LakeSchema	schema;
	MemoryContext search_context;
	bool		has_predicate;	/* is it up to date with the parameters? */
	const Predicate *predicate; /* of the varying quals, or NULL */
	double		saved_work;		/* compared to reading the files */
};

/* Returns the work that all passes have done on rows and bytes. */
static double
total_work(const LakeScan *scan)
{
	TaskReaderCounters counters = scan_counters(scan);
	double		work = counters.values_decoded + counters.rows_scanned * ROW_WORK +
		scan_bytes_read(scan) * BYTE_WORK;

	if (scan->binding.cached != NULL)
		work += row_cache_counters(scan->binding.cached->rows)->values_unpacked * UNPACK_VALUE_WORK;
	return work;
}

static void
begin_pass(LakeScan *scan)
{
	scan->rescans->work_before = total_work(scan);
	scan->rescans->rows_before = scan_counters(scan).rows_scanned;
}

static void
forget_prefix(ScanRescans *rescans)
{
	list_free_deep(rescans->prefix);
	rescans->prefix = NIL;
	rescans->is_resumed = false;
}

/* Frees any cache, and starts to count work from zero. */
static void
start_over(LakeScan *scan)
{
	ScanRescans *rescans = scan->rescans;

	if (scan->binding.cached != NULL)
		scan_unbind(scan);
	rescans->passes = rescans->work = rescans->weighted_work = 0;
	rescans->fill_work = rescans->prefix_rows = 0;
}

/* Estimates the size of the table, and the work of caching it. */
static void
estimate_fill(LakeScan *scan)
{
	LakeRelation *relation = scan->version.relation;
	ScanRescans *rescans = scan->rescans;
	double		files = 0;
	PendingEstimate pending;

	rescans->table_rows = 0;
	if (scan->binding.plan != NULL)
	{
		MemoryContext context = AllocSetContextCreate(scan->binding.context, "lake scan estimate",
													  ALLOCSET_DEFAULT_SIZES);
		uint64		bytes_before = relation->store->counters.bytes_read;
		const Predicate *predicate = scan_translate_quals(scan, context, false, NULL);
		const ScanPlan *plan;

		plan = table_plan(lake_arena_of(context), relation->table,
						  relation->store,
						  relation->snapshot, predicate);
		scan->totals.plan_bytes += relation->store->counters.bytes_read - bytes_before;
		files = plan->task_count;
		rescans->table_rows = plan->rows_planned >= 0 ? plan->rows_planned :
			plan->bytes_planned / 100.0;
		MemoryContextDelete(context);
	}
	if (scan->binding.pending != NULL && pending_scan_estimate(relation, &pending))
		rescans->table_rows += pending.added;
	rescans->fill_work = FILL_START_WORK + files * FILE_OPEN_WORK + rescans->table_rows *
		(scan->binding.column_count + bms_num_members(rescans->changed_params) +
		 1) * FILL_VALUE_WORK;
}

/* Accounts for a pass that has read the files. */
static void
count_direct_pass(LakeScan *scan, double work)
{
	ScanRescans *rescans = scan->rescans;
	double		rows = scan_counters(scan).rows_scanned - rescans->rows_before;
	double		files = scan->binding.plan == NULL ? 0 : scan->binding.plan->files_total;

	work += BIND_WORK + scan->cursor.next_task * FILE_OPEN_WORK + files * FILE_PRUNE_WORK;
	rescans->passes++;
	rescans->work += work;
	rescans->weighted_work += work;
	rescans->prefix_rows = scan->cursor.in_task ?
		Max(rescans->prefix_rows, rows * PREFIX_MARGIN) : INFINITY;
	if (rescans->fill_work == 0 && rescans->work >= MIN_WORK + files * FILE_PLAN_WORK)
		estimate_fill(scan);
	if (rescans->fill_work > 0 && rows >= rescans->table_rows / 2)
		rescans->weighted_work += (UNPRUNED_FACTOR - 1) * work;
}

/*
 * Accounts for a pass that has used the cache.  Files can be the faster source,
 * because they are also pruned by range conditions.
 */
static void
count_cached_pass(LakeScan *scan, double work)
{
	ScanRescans *rescans = scan->rescans;

	scan->binding.cached->saved_work += rescans->work / rescans->passes - work;
	if (scan->binding.cached->saved_work < -rescans->fill_work)
	{
		rescans->threshold *= BACKOFF_FACTOR;
		start_over(scan);
	}
}

/* Marks the quals that use a parameter whose value has changed. */
static void
note_changed_params(LakeScan *scan, const Bitmapset *changed)
{
	ScanRescans *rescans = scan->rescans;
	MemoryContext caller;
	int			param = -1;

	while ((param = bms_next_member(changed, param)) >= 0)
	{
		if (!bms_is_member(param, scan->value_params) ||
			bms_is_member(param, rescans->changed_params))
			continue;
		start_over(scan);
		caller = MemoryContextSwitchTo(scan->context);
		rescans->changed_params = bms_add_member(rescans->changed_params, param);
		for (int i = 0; i < scan->qual_count; i++)
		{
			Bitmapset  *params = NULL;

			scan_collect_parameters((Node *) scan->quals[i].clause, &params);
			scan->quals[i].is_varying |= bms_is_member(param, params);
			bms_free(params);
		}
		MemoryContextSwitchTo(caller);
	}
}

void
scan_cache_rescan(LakeScan *scan)
{
	const Bitmapset *changed = scan->node->ss.ps.chgParam;
	ScanRescans *rescans = scan->rescans;

	/*
	 * Processes share a parallel scan, a changelog has its own splits, and
	 * pushed-down aggregates bind the scan for each of their passes.
	 */
	if (scan->node->ss.ps.plan->parallel_aware || scan->changes != NULL || scan->returns_aggregates)
		return;
	/* The cache cannot reproduce any order but the table's. */
	if (scan->top_n != NULL && !scan->top_n->keeps_order)
		return;
	if (rescans == NULL)
	{
		if (!scan->binding.is_bound)
			return;
		rescans = scan->rescans = MemoryContextAllocZero(scan->context, sizeof *rescans);
		rescans->threshold = FILL_THRESHOLD;
	}
	note_changed_params(scan, changed);
	if (scan->binding.is_bound && !rescans->is_starting && !rescans->is_disabled)
	{
		double		work = Max(total_work(scan) - rescans->work_before, 0);

		if (scan->binding.cached != NULL)
			count_cached_pass(scan, work);
		else
			count_direct_pass(scan, work);
	}
	if (scan->binding.cached != NULL && bms_overlap(changed, scan->value_params))
		scan->binding.cached->has_predicate = false;
	if (scan->binding.cached == NULL)
		forget_prefix(rescans);
	rescans->is_starting = true;
	begin_pass(scan);
}

/* ---- filling the cache ---- */

/* Returns the position of a field in an array, or -1. */
static int
find_field(const LakeField *fields, int count, int32 id)
{
	for (int i = 0; i < count; i++)
	{
		if (fields[i].id == id)
			return i;
	}
	return -1;
}

/*
 * Builds the schema of the cache from the scan's columns.  Returns false if a
 * field is read as two types, since a reader finds cached fields by ID.
 */
static bool
build_schema(const LakeScan *scan, LakeSchema *schema)
{
	static const LakeType long_type = {.kind = LAKE_LONG};

	schema->fields = MemoryContextAlloc(scan->binding.context,
										sizeof(LakeField) * (scan->binding.column_count + 1));
	for (int i = 0; i < scan->binding.column_count; i++)
	{
		const LakeField *field = scan->binding.columns[i].source->field;
		int			other = find_field(schema->fields, i, field->id);

		if (other >= 0 && schema->fields[other].type != field->type)
			return false;
		schema->fields[schema->field_count++] = *field;
	}
	if (scan->wants_tid)
		schema->fields[schema->field_count++] = (LakeField)
	{
		.id = ROW_NUMBER_FIELD, .name = "ctid", .type = &long_type
	};
	return true;
}

typedef struct CopyRequest
{
	LakeScan   *scan;
	ScanCache  *cache;
	ScanBatchSource source;
	double		max_rows;		/* to scan; may be infinite */
} CopyRequest;

/*
 * Adds the current batch to the prefix; is_new tells whether it begins a task.  Returns false if
 * its rows have no positions at which a scan could resume.
 */
static bool
extend_prefix(LakeScan *scan, bool is_new)
{
	ScanRescans *rescans = scan->rescans;
	const ScanTask *task = scan->cursor.task;

	if (task == NULL || task->merger != NULL)
		return false;
	if (is_new)
	{
		MemoryContext caller = MemoryContextSwitchTo(scan->context);
		CachedFile *file = palloc(offsetof(CachedFile, path) + strlen(task->path) + 1);

		strcpy(file->path, task->path);
		if (rescans->prefix != NIL)
			((CachedFile *) llast(rescans->prefix))->end = PG_INT64_MAX;
		rescans->prefix = lappend(rescans->prefix, file);
		MemoryContextSwitchTo(caller);
	}
	((CachedFile *) llast(rescans->prefix))->end =
		scan->cursor.batch.first_position + scan->cursor.batch.row_count;
	return true;
}

/*
 * lake_try_data() callback.  A stored value that does not fit the type of its field must fail the
 * query only if a rescan asks for its row.  The reader's resources all belong to the binding,
 * which the caller then discards.
 */
static void
copy_rows(void *arg)
{
	const CopyRequest *request = arg;
	LakeScan   *scan = request->scan;
	ScanCache  *cache = request->cache;
	const LakeVector **columns =
		MemoryContextAlloc(cache->search_context,
					   sizeof *columns * (scan->binding.column_count + 1));
	int64	   *numbers = MemoryContextAlloc(cache->search_context,
											 sizeof *numbers * BATCH_MAX_ROWS);
	LakeVector	row_numbers = {.layout = VECTOR_I64, .values = numbers};
	double		end = scan_counters(scan).rows_scanned + request->max_rows;
	const ScanTask *previous = NULL;
	bool		is_prefix = false;

	columns[scan->binding.column_count] = &row_numbers;
	while (!is_prefix && request->source(scan))
	{
		if (!isinf(end) && !extend_prefix(scan, scan->cursor.task != previous))
			end = INFINITY;
		previous = scan->cursor.task;
		is_prefix = scan_counters(scan).rows_scanned >= end;
		for (int i = 0; i < scan->binding.column_count; i++)
			columns[i] = task_reader_column(scan->binding.reader, scan->binding.columns[i].input);
		for (uint32 i = 0; scan->wants_tid && i < scan->cursor.batch.row_count; i++)
			numbers[i] = pending_scan_first_row(scan) + scan->cursor.batch.first_position + i;
		row_cache_add(cache->rows, columns, &scan->cursor.batch);
	}
	if (!is_prefix)
		forget_prefix(scan->rescans);
	row_cache_finish(cache->rows);
}

/* Saves what EXPLAIN ANALYZE shows, while scan->binding.columns matches the schema. */
static void
describe_cache(LakeScan *scan, const RowCache *rows)
{
	MemoryContext caller = MemoryContextSwitchTo(scan->context);

	scan->rescans->counters = *row_cache_counters(rows);
	scan->rescans->key_names = NIL;
	for (int i = 0; i < scan->binding.column_count; i++)
	{
		if (row_cache_is_key(rows, i))
			scan->rescans->key_names = lappend(scan->rescans->key_names,
											   pstrdup(scan->binding.columns[i].source->name));
	}
	MemoryContextSwitchTo(caller);
}

/* Returns to the first split, as a scan that is not bound yet. */
static void
rewind_unbound(LakeScan *scan)
{
	scan_unbind(scan);
	scan->cursor.next_task = 0;
	scan->cursor.in_task = false;
}

/*
 * Binds the scan without its varying quals, and caches the rows that it finds among
 * about max_rows.  "example" is the current predicate of those quals, whose
 * equalities become the cache's keys.
 * Returns false if the rows cannot be cached; the caller must then bind again.
 */
static bool
fill_cache(LakeScan *scan, const Predicate *example, ScanBatchSource source, double max_rows)
{
	ScanCache  *cache;

	forget_prefix(scan->rescans);
	rewind_unbound(scan);
	scan->omits_varying = true;
	scan_bind(scan);
	scan->omits_varying = false;
	cache = MemoryContextAllocZero(scan->binding.context, sizeof *cache);
	cache->search_context = AllocSetContextCreate(scan->binding.context, "lake cache search",
												  ALLOCSET_DEFAULT_SIZES);

	/* A scan that only counts rows gets them from metadata. */
	if ((scan->binding.column_count == 0 && scan->binding.predicate == NULL) ||
		!build_schema(scan, &cache->schema))
		return false;
	cache->rows = row_cache_create(lake_arena_create(lake_arena_of(scan->binding.context),
													 "lake row cache"),
								   &cache->schema, example, get_hash_memory_limit());
	if (!lake_try_data(copy_rows, &(CopyRequest) {scan, cache, source, max_rows}))
		return false;
	describe_cache(scan, cache->rows);
	for (int i = 0; i < scan->qual_count; i++)
		scan->quals[i].is_local &= !scan->quals[i].is_varying;
	if (scan->binding.queue != NULL)
		split_queue_clear(scan->binding.queue);
	scan->binding.queue = NULL;
	scan->cursor.in_task = false;
	scan->binding.cached = cache;
	scan_rebind_columns(scan);
	return true;
}

static void
consider_filling(LakeScan *scan, ScanBatchSource source)
{
	ScanRescans *rescans = scan->rescans;
	ScanTopN   *top_n = scan->top_n;
	double		max_rows = INFINITY;
	double		work = rescans->fill_work;
	MemoryContext context;
	const Predicate *example;

	if (rescans->is_disabled || rescans->fill_work == 0)
		return;
	if (rescans->prefix_rows < rescans->table_rows / 2)
	{
		/* A prefix also costs what a pass needs to get its first rows. */
		double		start_work = PREFIX_MARGIN * rescans->work / rescans->passes;

		max_rows = rescans->prefix_rows;
		work = start_work + work * max_rows / rescans->table_rows;
	}
	if (rescans->weighted_work < work * rescans->threshold)
		return;
	context = AllocSetContextCreate(scan->context, "lake cache keys", ALLOCSET_SMALL_SIZES);
	example = scan_translate_quals(scan, context, true, NULL);
	/* A NULL parameter does not show which quals are equalities. */
	if (example == NULL || example->op != PREDICATE_FALSE)
	{
		/* A threshold holds for one pass only, but the cache serves all. */
		if (top_n != NULL)
		{
			top_n->read.threshold = NULL;
			top_n->files = NULL;
		}
		scan->top_n = NULL;
		rescans->is_disabled = !fill_cache(scan, example, source, max_rows);
		scan->top_n = top_n;
		if (rescans->is_disabled)
		{
			rewind_unbound(scan);
			scan_bind(scan);
		}
		begin_pass(scan);
	}
	MemoryContextDelete(context);
}

/* ---- searching the cache ---- */

/* Creates a reader of all cached fields.  The scan may now have fewer columns. */
static void
create_cache_reader(LakeScan *scan)
{
	const LakeSchema *schema = &scan->binding.cached->schema;
	LakeArena  *arena = lake_arena_of(scan->binding.context);
	const LakeField **fields = lake_alloc_array(arena, schema->field_count + 1, sizeof *fields);
	TaskReaderOptions options;

	for (int i = 0; i < schema->field_count; i++)
		fields[i] = &schema->fields[i];
	for (int i = 0; i < scan->binding.column_count; i++)
	{
		ScanColumn *column = &scan->binding.columns[i];

		column->input = find_field(schema->fields, schema->field_count, column->source->field->id);
		if (column->input < 0)
			elog(ERROR, "column \"%s\" is not in the rescan cache", column->source->name);
	}
	options = relation_reader_options(scan->version.relation, fields, schema->field_count, NULL);
	options.deletes = scan->version.deletes;
	if (scan->top_n != NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(scan->binding.context);

		scan->top_n->read.threshold = NULL;
		scan_top_n_create_threshold(scan);
		options.top_n = scan->top_n->read;
		MemoryContextSwitchTo(caller);
	}
	scan->binding.reader = task_reader_create(arena, &options);
}

/* Starts a search with the current values of the parameters. */
static void
begin_search(LakeScan *scan)
{
	ScanCache  *cache = scan->binding.cached;

	if (!cache->has_predicate)
	{
		MemoryContextReset(cache->search_context);
		cache->predicate = scan_translate_quals(scan, cache->search_context, true, &cache->schema);
		cache->has_predicate = true;
	}
	if (scan->binding.reader == NULL)
		create_cache_reader(scan);
	scan_top_n_refresh(scan);
	row_cache_search(cache->rows, cache->predicate);
	scan->rescans->cached_passes++;
}

void
scan_cache_repeat_search(LakeScan *scan)
{
	row_cache_search(scan->binding.cached->rows, scan->binding.cached->predicate);
}

bool
scan_cache_prepare(LakeScan *scan, ScanBatchSource source)
{
	if (scan->rescans->is_starting)
	{
		scan->rescans->is_starting = false;
		if (scan->has_new_version)
			start_over(scan);
		scan->has_new_version = false;
		if (scan->binding.cached == NULL)
			consider_filling(scan, source);
		if (scan->binding.cached != NULL)
			begin_search(scan);
	}
	return scan->binding.cached != NULL;
}

bool
scan_cache_begin_rows(LakeScan *scan)
{
	RowBuffer  *rows = row_cache_next(scan->binding.cached->rows);

	if (rows == NULL)
		return false;
	task_reader_begin_rows(scan->binding.reader, rows, 0, row_buffer_count(rows));
	task_reader_filter_rows(scan->binding.reader, scan->binding.cached->predicate);
	scan->cursor.in_task = true;
	return true;
}

bool
scan_cache_resume_in_files(LakeScan *scan)
{
	ScanRescans *rescans = scan->rescans;

	if (rescans->prefix == NIL)
		return false;
	rescans->is_resumed = true;
	rescans->prefix_rows *= PREFIX_GROWTH;
	rewind_unbound(scan);
	scan_bind(scan);
	begin_pass(scan);
	return true;
}

int64
scan_cache_first_unread(LakeScan *scan, const ScanTask *task)
{
	if (scan->rescans == NULL || !scan->rescans->is_resumed || task == NULL)
		return 0;
	foreach_ptr(CachedFile, file, scan->rescans->prefix)
	{
		int64		end = file->end;

		if (end == 0 || strcmp(file->path, task->path) != 0)
			continue;
		/* A table can list a file twice. */
		file->end = 0;
		return end;
	}
	return 0;
}

uint64
scan_cache_row_number(const LakeScan *scan, uint32 row)
{
	const LakeVector *numbers = task_reader_column(scan->binding.reader,
												   scan->binding.cached->schema.field_count - 1);

	return ((const uint64 *) numbers->values)[row];
}

void
scan_cache_explain(const LakeScan *scan, ExplainState *es)
{
	const ScanRescans *rescans = scan->rescans;

	if (rescans == NULL || rescans->cached_passes == 0)
		return;
	if (rescans->key_names != NIL)
		ExplainPropertyList("Rescan Cache Key", rescans->key_names, es);
	ExplainPropertyInteger("Rescan Cache Searches", NULL, rescans->cached_passes, es);
	ExplainPropertyInteger("Rescan Cache Rows", NULL, rescans->counters.rows, es);
	ExplainPropertyInteger("Rescan Cache Memory", "kB",
						   (rescans->counters.memory_bytes + 1023) / 1024, es);
	if (rescans->counters.disk_bytes > 0)
		ExplainPropertyInteger("Rescan Cache Disk", "kB",
							   (rescans->counters.disk_bytes + 1023) / 1024, es);
}
