/*
 * Row sampling for ANALYZE.
 *
 * We divide the table's rows, as counted by the manifests, into equal strata
 * and read one window of consecutive rows at a random offset in each.  A small
 * table is read entirely, as a single window.  Windows are wide and sparsely
 * sampled, because adjacent rows are often similar, which would bias the
 * estimate of n_distinct.
 *
 * The sample is returned in file and row order, from which PostgreSQL computes
 * the correlation.
 */
#include "postgres.h"

#include <math.h>

#include "access/htup_details.h"
#include "catalog/namespace.h"
#include "common/int.h"
#include "common/pg_prng.h"
#include "miscadmin.h"
#include "tcop/pquery.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/sampling.h"
#include "utils/snapmgr.h"

#include "data/read/task_reader.h"
#include "pg/config/option.h"
#include "pg/config/selector.h"
#include "pg/datum/to_datum.h"
#include "pg/datum/typemap.h"
#include "pg/ddl/analyze.h"
#include "pg/executor/scan/scan_column.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
#include "pg/relation/relation_reader.h"
#include "pg/relation/replica.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/footer_visit.h"
#include "table/format.h"
#include "table/task.h"
#include "types/batch.h"
#include "types/type.h"

/* The windows cover at most this many rows per requested sample row. */
#define ROWS_PER_SAMPLE_ROW 100
#define MAX_WINDOWS 64
/* Memory limit for the sample.  Very wide rows result in a smaller sample. */
#define SAMPLE_BYTES_MAX ((Size) 256 << 20)

/* A range [first, end) of the table's rows to sample from. */
typedef struct Window
{
	int64		first;
	int64		end;
	int64		wanted;			/* rows still to be drawn */
} Window;

typedef struct Sample
{
	Relation	rel;
	LakeRelation *relation;
	TaskReader *reader;
	int			column_count;
	ScanColumn *columns;
	MemoryContext row_context;	/* Datums of one batch */
	pg_prng_state random;

	int			window_count;
	Window	   *windows;
	int			next_window;	/* first unfinished window */

	MemoryContext tuple_context;	/* caller's context, for the result */
	HeapTuple  *rows;
	int			capacity;		/* allocated length of rows[] */
	int			count;
	Size		bytes;			/* total size of the tuples in rows[] */
	Size		max_bytes;
	uint64		thinning;		/* keep one in this many drawn rows */
	uint64		drawn;

	/* rows chosen from the current batch */
	uint64		chosen_thinning;	/* the thinning that chose them */
	uint64		offered;		/* calls of keeps_row() */
	uint32		chosen_count;
	uint32		chosen[BATCH_MAX_ROWS];

	/* counters for estimates and ANALYZE VERBOSE */
	int			files;
	uint64		bytes_before;	/* store's bytes_read before sampling */
	double		rows_read;		/* rows in windows, including deleted ones */
	double		rows_live;		/* rows in windows, excluding deleted ones */
} Sample;

/*
 * Returns the names of the columns that the client's ANALYZE lists for a table, or NIL if all may
 * be needed.  The server does not pass them to us.  Statistics on expressions ignore the list.
 */
static List *
listed_columns(Relation rel)
{
	const PlannedStmt *statement = ActivePortal == NULL || list_length(ActivePortal->stmts) != 1 ?
		NULL : linitial_node(PlannedStmt, ActivePortal->stmts);
	const VacuumRelation *target;

	if (statement == NULL || statement->utilityStmt == NULL ||
		!IsA(statement->utilityStmt, VacuumStmt) ||
		list_length(((VacuumStmt *) statement->utilityStmt)->rels) != 1)
		return NIL;
	target = linitial(((VacuumStmt *) statement->utilityStmt)->rels);
	if (target->relation == NULL || RelationGetStatExtList(rel) != NIL ||
		RangeVarGetRelid(target->relation, NoLock, true) != RelationGetRelid(rel))
		return NIL;
	return target->va_cols;
}

/* Creates the reader, and a converter for each stored column that is needed. */
static void
create_columns(Sample *sample)
{
	const LakeRelation *relation = sample->relation;
	const List *listed = listed_columns(sample->rel);
	const LakeField **fields;

	fields = palloc(sizeof *fields * (relation->column_count + 1));
	sample->columns = palloc0(sizeof(ScanColumn) *
							  (relation->column_count + 1));
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *source = &relation->columns[i];
		ScanColumn *column = &sample->columns[sample->column_count];
		char	   *name = NameStr(TupleDescAttr(RelationGetDescr(sample->rel), i)->attname);

		if (source->field == NULL || (listed != NIL && !list_member(listed, makeString(name))))
			continue;
		fields[sample->column_count++] = source->field;
		column->source = source;
		column->attribute = i;
		column->converter = column_converter_create(CurrentMemoryContext,
													source->field->type,
													source->type_oid,
													source->typmod,
													source->name);
		column_converter_ignore_domains(column->converter);
		column->values = palloc(sizeof(Datum) * BATCH_MAX_ROWS);
		column->nulls = palloc(sizeof(bool) * BATCH_MAX_ROWS);
	}
	sample->reader = scan_reader_create(lake_arena_of(CurrentMemoryContext),
										relation, fields,
										sample->column_count, NULL);
}

/* ---- choosing rows ---- */

static double
random_fraction(Sample *sample)
{
	return sampler_random_fract(&sample->random);
}

/*
 * Places the windows over "rows" rows, of which "live" are not deleted.  The
 * number of rows to draw is scaled up to compensate for deleted ones.
 */
static void
create_windows(Sample *sample, int64 rows, double live)
{
	double		max_rows = (double) sample->capacity * ROWS_PER_SAMPLE_ROW;
	double		wanted = sample->capacity;
	int			count = rows > max_rows ? MAX_WINDOWS : 1;

	if (live > 0 && live < rows)
		wanted = Min(wanted * (rows / live), (double) rows);
	sample->window_count = count;
	sample->windows = palloc(sizeof(Window) * count);
	for (int i = 0; i < count; i++)
	{
		Window	   *window = &sample->windows[i];
		int64		first = (int64) ((double) rows / count * i);
		int64		end = (int64) ((double) rows / count * (i + 1));
		int64		length = (int64) ceil(Min(max_rows, (double) rows) / count);

		if (i == count - 1)
			end = rows;
		length = Min(length, end - first);
		window->first = first + (int64)
			(random_fraction(sample) * (double) (end - first - length + 1));
		window->end = window->first + length;
		sample->rows_read += (double) length;
		window->wanted = (int64) (wanted * (i + 1) / count) -
			(int64) (wanted * i / count);
	}
}

/*
 * Draws rows from a batch that begins at row number "start" of the table.
 * Each row of a window is equally likely (Knuth's Algorithm S).  Deleted rows
 * can be drawn, but are then discarded.
 */
static void
choose_rows(Sample *sample, const LakeBatch *batch, int64 start)
{
	int64		end = start + batch->row_count;
	uint32		selected = 0;

	sample->chosen_count = 0;
	sample->chosen_thinning = sample->thinning;
	while (sample->next_window < sample->window_count)
	{
		Window	   *window = &sample->windows[sample->next_window];
		int64		stop = Min(window->end, end);

		for (int64 row = Max(window->first, start); row < stop; row++)
		{
			uint32		i = (uint32) (row - start);

			while (selected < batch->selected_count &&
				   batch->selection[selected] < i)
				selected++;
			window->first = row + 1;
			if (selected < batch->selected_count &&
				batch->selection[selected] == i)
				sample->rows_live += 1;
			if (random_fraction(sample) * (double) (window->end - row) >=
				(double) window->wanted)
				continue;
			window->wanted--;
			if (selected < batch->selected_count &&
				batch->selection[selected] == i &&
				sample->drawn++ % sample->thinning == 0)
				sample->chosen[sample->chosen_count++] = i;
		}
		if (window->end > end)
			break;
		sample->next_window++;
	}
}

/* ---- storing rows ---- */

/*
 * Converts chosen rows to Datums, starting at index "first".  Returns how many
 * fit in memory at once.
 */
static uint32
convert_rows(Sample *sample, uint32 first)
{
	uint32		count = sample->chosen_count - first;

	MemoryContextReset(sample->row_context);
	for (int i = 0; i < sample->column_count; i++)
		count = scan_column_sample(&sample->columns[i], sample->reader, i,
								   sample->chosen + first, count,
								   sample->row_context);
	return count;
}

/*
 * Discards every second row of the sample, and halves the sampling rate for
 * the remaining input.
 */
static void
halve_sample(Sample *sample)
{
	int			kept = 0;

	for (int i = 0; i < sample->count; i++)
	{
		if (i % 2 == 0)
			sample->rows[kept++] = sample->rows[i];
		else
		{
			sample->bytes -= sample->rows[i]->t_len;
			heap_freetuple(sample->rows[i]);
		}
	}
	sample->count = kept;
	sample->thinning = Min(sample->thinning * 2, UINT64_C(1) << 62);
}

/* Applies the halvings since the batch's rows were chosen to the next of them. */
static bool
keeps_row(Sample *sample)
{
	return sample->offered++ % (sample->thinning / sample->chosen_thinning) == 0;
}

/*
 * Adds count converted rows to the sample, halving it whenever it is full.  At
 * least one row is kept, regardless of its size.
 */
static void
store_rows(Sample *sample, uint32 count)
{
	TupleDesc	desc = RelationGetDescr(sample->rel);
	int			natts = desc->natts;
	Datum	   *values = palloc(sizeof(Datum) * natts);
	bool	   *nulls = palloc(sizeof(bool) * natts);
	MemoryContext old_context = CurrentMemoryContext;

	memset(nulls, true, sizeof(bool) * natts);
	for (uint32 row = 0; row < count; row++)
	{
		HeapTuple	tuple;

		CHECK_FOR_INTERRUPTS();
		if (!keeps_row(sample))
			continue;
		for (int i = 0; i < sample->column_count; i++)
		{
			const ScanColumn *column = &sample->columns[i];

			values[column->attribute] = column->values[row];
			nulls[column->attribute] = column->nulls[row];
		}
		while (sample->count > 1 &&
			   (sample->count == sample->capacity ||
				sample->bytes > sample->max_bytes))
			halve_sample(sample);
		/* A small inheritance child may be allotted only one row. */
		if (sample->count == sample->capacity)
			break;
		MemoryContextSwitchTo(sample->tuple_context);
		tuple = heap_form_tuple(desc, values, nulls);
		MemoryContextSwitchTo(old_context);
		sample->rows[sample->count++] = tuple;
		sample->bytes += tuple->t_len;
		/* A heap table's sample can have rows of up to a page too. */
		if (tuple->t_len > BLCKSZ)
			lake_arena_expect(lake_arena_of(sample->tuple_context), tuple->t_len);
	}
	pfree(values);
	pfree(nulls);
}

/* ---- reading ---- */

/* Samples one file, which begins at row number "start" of the table. */
static void
sample_task(Sample *sample, const ScanTask *task, int64 start)
{
	LakeBatch	batch;

	task_reader_advance(sample->reader, task);
	sample->files++;
	while (task_reader_next(sample->reader, &batch))
	{
		CHECK_FOR_INTERRUPTS();
		choose_rows(sample, &batch, start + batch.first_position);
		for (uint32 first = 0; first < sample->chosen_count;)
		{
			uint32		count = convert_rows(sample, first);

			store_rows(sample, count);
			first += count;
		}
		if (sample->next_window == sample->window_count ||
			sample->windows[sample->next_window].first >=
			start + task->record_count)
			break;
	}
}

/* Declares the files that overlap a window. */
static void
declare_files(const Sample *sample, const ScanPlan *plan)
{
	int64		window = sample->next_window;
	int64		start = 0;

	for (int i = 0; i < plan->task_count; i++)
	{
		while (window < sample->window_count && sample->windows[window].end <= start)
			window++;
		start += plan->tasks[i].record_count;
		if (window < sample->window_count && sample->windows[window].first < start)
			task_reader_declare(sample->reader, &plan->tasks[i], NULL);
	}
}

/* Samples each file that overlaps a window. */
static void
sample_files(Sample *sample, const ScanPlan *plan)
{
	int64		start = 0;

	declare_files(sample, plan);
	for (int i = 0; i < plan->task_count; i++)
	{
		int64		end = start + plan->tasks[i].record_count;

		/*
		 * Skip windows left unfinished by a file that was shorter than
		 * expected.
		 */
		while (sample->next_window < sample->window_count &&
			   sample->windows[sample->next_window].end <= start)
			sample->next_window++;
		if (sample->next_window < sample->window_count &&
			sample->windows[sample->next_window].first < end)
			sample_task(sample, &plan->tasks[i], start);
		start = end;
	}
}

/*
 * Returns the table's live row count.  It is exact if all rows were read, and
 * otherwise comes from the manifests.  Those do not record how many rows
 * equality deletes remove, so in that case we extrapolate from the windows.
 */
static double
total_rows(const Sample *sample, const ScanPlan *plan, double rows)
{
	if (sample->window_count == 1)
		return sample->rows_live;
	if (plan->has_equality_deletes)
		return rint(rows * sample->rows_live / sample->rows_read);
	return Max(rows - (double) plan->rows_deleted, 0);
}

/* Reports how much of the table was read, for ANALYZE VERBOSE. */
static void
report_sampling(const Sample *sample, const ScanPlan *plan, double rows, int elevel)
{
	const TaskReaderCounters *counters = task_reader_counters(sample->reader);

	ereport(elevel,
			errmsg("\"%s\": read %d of %d files, %llu of their %llu row groups, %.0f of %.0f rows",
				   RelationGetRelationName(sample->rel), sample->files,
				   plan->task_count,
				   (unsigned long long) counters->row_groups_read,
				   (unsigned long long) counters->row_groups_total,
				   sample->rows_read, rows),
			errdetail("Bytes read: %llu, bytes of data files: %lld.",
					  (unsigned long long) (sample->relation->store->counters.bytes_read -
											sample->bytes_before),
					  (long long) plan->bytes_planned));
}

/* Collects the sample and returns the estimated number of live rows. */
static double
sample_table(Sample *sample, int elevel)
{
	const LakeRelation *relation = sample->relation;
	const ScanPlan *plan;
	int64		rows = 0;
	double		live;

	plan = table_plan(lake_arena_of(CurrentMemoryContext),
					  relation->table, relation->store,
					  relation->snapshot, NULL);
	plan = footers_count_rows(lake_current_arena(), relation->store, plan);
	for (int i = 0; i < plan->task_count; i++)
	{
		if (pg_add_s64_overflow(rows, plan->tasks[i].record_count, &rows))
			lake_throw(LAKE_ERROR_LIMIT, "table has too many rows");
	}
	if (rows == 0)
		return 0;
	live = Max((double) rows - (double) plan->rows_deleted, 0);

	/* A replica's lake table gets a new type only at the next refresh. */
	for (int i = 0; relation->is_replica && i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];

		if (column->field != NULL &&
			!typemap_is_readable(column->field->type, column->type_oid, column->typmod))
			return live;
	}
	sample->bytes_before = relation->store->counters.bytes_read;
	create_columns(sample);
	create_windows(sample, rows, live);
	sample_files(sample, plan);
	report_sampling(sample, plan, (double) rows, elevel);
	return total_rows(sample, plan, (double) rows);
}

/*
 * Opens the version that the table's options select.  Statistics are shared by
 * all sessions, so settings such as lakefdw.as_of are ignored.
 */
static LakeRelation *
open_relation(Relation rel)
{
	LakeTableOptions options;
	LakeOpen	how = {
		.snapshot = GetActiveSnapshot(),
		.selector = &options.selector,
		.user = rel->rd_rel->relowner
	};

	options_get_table(RelationGetRelid(rel), &options);
	return lake_relation_open(RelationGetRelid(rel), &how);
}

/*
 * Returns the memory limit for a sample of target rows.  context also holds the
 * samples of earlier partitions, with which this one shares SAMPLE_BYTES_MAX.
 */
static Size
sample_limit(MemoryContext context, int target)
{
	Size		held = Min(MemoryContextMemAllocated(context, false), SAMPLE_BYTES_MAX);

	return Max(SAMPLE_BYTES_MAX - held, Min((Size) target * BLCKSZ, SAMPLE_BYTES_MAX));
}

/*
 * AcquireSampleRowsFunc: stores up to target tuples in rows, allocated in the
 * caller's memory context, and returns their number.
 */
static int
acquire_sample(Relation rel, int elevel, HeapTuple *rows, int target,
			   double *total, double *dead_rows)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext,
												  "lake sample",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext old_context = MemoryContextSwitchTo(context);
	Sample	   *sample = palloc0(sizeof *sample);
	int			count;
	int			guc_level = NewGUCNestLevel();
	LakeErrorContext error_context;

	/* Truncated timestamps yield better statistics than missing ones. */
	setting_override("lakefdw.truncate_nanoseconds", "on");
	sample->rel = rel;
	sample->relation = open_relation(rel);
	lake_context_push(&error_context, "sampling", sample->relation->name);
	sample->rows = rows;
	sample->capacity = target;
	sample->max_bytes = sample_limit(old_context, target);
	sample->thinning = 1;
	sample->tuple_context = old_context;
	sampler_random_init_state(pg_prng_uint32(&pg_global_prng_state),
							  &sample->random);
	sample->row_context = AllocSetContextCreate(context, "lake sample rows",
												ALLOCSET_DEFAULT_SIZES);
	*total = sample->relation->snapshot == NULL ? 0 :
		sample_table(sample, elevel);
	*dead_rows = 0;
	AtEOXact_GUC(true, guc_level);
	lake_context_pop(&error_context);
	MemoryContextSwitchTo(old_context);
	/* pg_stats knows nothing of the row-level security of a mirror's source. */
	count = OidIsValid(privilege_protected_source(RelationGetRelid(rel))) ? 0 : sample->count;
	/* During a refresh, we are not told whether there is any. */
	if (replica_table.is_replica(rel->rd_id) && !OidIsValid(replica_table.source(rel->rd_id)))
		count = 0;
	ereport(elevel,
			errmsg("\"%s\": %d rows in sample, %.0f estimated total rows",
				   RelationGetRelationName(rel), count, *total));
	MemoryContextDelete(context);
	return count;
}

bool
lakeAnalyzeForeignTable(Relation relation, AcquireSampleRowsFunc *func,
						BlockNumber *total_pages)
{
	LakeRelation *lake = open_relation(relation);
	int64		size = 0;

	if (lake->options->selector.kind == LAKE_SELECT_CURRENT)
	{
		selector_check_settings(lake->relid);
		selector_report_unused("ANALYZE");
	}
	if (lake->snapshot != NULL)
		size = table_totals(lake_arena_of(CurrentMemoryContext), lake->table, lake->store,
							lake->snapshot).total_size;
	*func = acquire_sample;
	*total_pages = Min(Max(size, 0) / BLCKSZ + 1, MaxBlockNumber - 1);
	return true;
}
