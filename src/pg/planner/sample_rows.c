/*
 * Reading a small sample of a lake table while a query is planned.
 *
 * Unlike ANALYZE, this must take only milliseconds, so it touches few pages, and only
 * those of the requested columns.  The windows are spread evenly over the table's bytes.
 */
#include "postgres.h"

#include "common/pg_prng.h"
#include "miscadmin.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/roaring/bitmap_build.h"
#include "pg/datum/to_datum.h"
#include "pg/planner/sample_rows.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/footer_visit.h"

#define ROWS_PER_WINDOW 512
#define MAX_VALUE_BYTES 256

/* The windows are placed among about this many files, and within their first rows. */
#define MAX_FILES 1000
#define MAX_FILE_ROWS (INT64CONST(1) << 26)

typedef struct Sampler
{
	TaskFilter	filter;
	int64		files_seen;
	int64		file_step;
	const LakeRelation *relation;
	const LakeColumn *const *columns;
	int			count;
	ColumnValues *result;
	ColumnConverter **converters;
	TaskReader *reader;
	MemoryContext value_context;
	pg_prng_state random;
	int			window;			/* the first window of the current file */
} Sampler;

static bool
keeps_file(TaskFilter *filter, const ScanTask *task)
{
	Sampler    *sampler = (Sampler *) filter;

	return sampler->files_seen++ % sampler->file_step == 0;
}

/* Adds a row of the reader's batch.  One at a time, large values take little memory. */
static void
add_row(Sampler *sampler, uint32 row, int window)
{
	for (int i = 0; i < sampler->count; i++)
	{
		ColumnValues *column = &sampler->result[i];
		int16		length;
		bool		by_value;
		Datum		value;
		bool		is_null;

		MemoryContextReset(sampler->value_context);
		column_converter_convert(sampler->converters[i], task_reader_column(sampler->reader, i),
								 &row, 1, MaxAllocHugeSize, sampler->value_context, &value,
								 &is_null);
		get_typlenbyval(sampler->columns[i]->type_oid, &length, &by_value);
		if (is_null)
			column->null_count++;
		else if (datumGetSize(value, by_value, length) > MAX_VALUE_BYTES)
			column->wide_count++;
		else if (column->count < SAMPLE_WINDOWS * ROWS_PER_WINDOW)
		{
			column->values[column->count] =
				(SampleValue) {datumCopy(value, by_value, length), column->count, window};
			column->count++;
		}
	}
}

/* Chooses rows at irregular distances, lest they match a period in the data. */
static LakeBitmap *
choose_rows(Sampler *sampler, int64 rows, int windows)
{
	LakeBitmap *positions = bitmap_create(lake_current_arena());
	double		stratum = (double) rows / windows;
	double		span = Min(stratum, SAMPLE_WINDOW_SPAN);
	double		step = span / ROWS_PER_WINDOW;

	for (int window = 0; window < windows; window++)
	{
		for (int i = 0; i < ROWS_PER_WINDOW; i++)
			bitmap_add(positions, (uint64) (window * stratum + i * step) +
					   (uint64) (pg_prng_double(&sampler->random) * step));
	}
	return positions;
}

static void
sample_file(Sampler *sampler, const ScanTask *task, int windows)
{
	int64		rows = Min(task->record_count, MAX_FILE_ROWS);
	LakeBatch	batch;

	if (rows <= 0)
		return;
	task_reader_advance(sampler->reader, task);
	task_reader_select(sampler->reader, choose_rows(sampler, rows, windows));
	while (task_reader_next(sampler->reader, &batch))
	{
		CHECK_FOR_INTERRUPTS();
		for (uint32 i = 0; i < batch.selected_count; i++)
			add_row(sampler, batch.selection[i], sampler->window +
					(batch.first_position + batch.selection[i]) * windows / rows);
	}
}

/* A task with a merger is left out, since opening it can read several whole files. */
static double
task_weight(const ScanTask *task)
{
	return task->merger != NULL ? 0 : Max(task->size, 1);
}

static void
sample_files(Sampler *sampler, const ScanPlan *plan)
{
	double		total = 0;
	double		passed = 0;
	ScanTask   *tasks = palloc_array(ScanTask, SAMPLE_WINDOWS);
	ScanPlan	chosen = {.tasks = tasks};
	int			starts[SAMPLE_WINDOWS + 1] = {0};	/* each file's first
													 * window */

	for (int i = 0; i < plan->task_count; i++)
		total += task_weight(&plan->tasks[i]);
	for (int i = 0; i < plan->task_count && total > 0; i++)
	{
		int			end;

		passed += task_weight(&plan->tasks[i]);
		end = (int) (passed / total * SAMPLE_WINDOWS + 0.5);
		if (end <= starts[chosen.task_count] || end > SAMPLE_WINDOWS)
			continue;
		if (plan->tasks[i].record_count < 0)
			chosen.rows_planned = -1;
		tasks[chosen.task_count++] = plan->tasks[i];
		starts[chosen.task_count] = end;
	}
	plan = footers_count_rows(lake_current_arena(), sampler->relation->store, &chosen);
	for (int i = 0; i < plan->task_count; i++)
		task_reader_declare(sampler->reader, &plan->tasks[i], NULL);
	for (int i = 0; i < plan->task_count; i++)
	{
		sampler->window = starts[i];
		sample_file(sampler, &plan->tasks[i], starts[i + 1] - starts[i]);
	}
}

ColumnValues *
sample_rows(const LakeRelation *relation, const LakeColumn *const *columns, int count)
{
	LakeArena  *arena = lake_current_arena();
	const LakeField **fields = palloc_array(const LakeField *, count);
	LakeSnapshot totals = table_totals(arena, relation->table, relation->store, relation->snapshot);
	Sampler		sampler = {
		{keeps_file}, 0, Max(totals.total_data_files, 0) / MAX_FILES + 1, relation, columns, count,
		palloc0_array(ColumnValues, count), palloc_array(ColumnConverter *, count)
	};

	sampler.value_context = AllocSetContextCreate(CurrentMemoryContext, "lake sample value",
												  ALLOCSET_SMALL_SIZES);
	pg_prng_seed(&sampler.random, 0);
	for (int i = 0; i < count; i++)
	{
		fields[i] = columns[i]->field;
		sampler.result[i].values = palloc_array(SampleValue, SAMPLE_WINDOWS * ROWS_PER_WINDOW);
		/* The constraints of a domain must not run in the planner. */
		sampler.converters[i] = column_converter_create(CurrentMemoryContext, fields[i]->type,
														getBaseType(columns[i]->type_oid), -1,
														columns[i]->name);
	}
	sampler.reader = scan_reader_create(arena, relation, fields, count, NULL);
	sample_files(&sampler, table_plan_filtered(arena, relation->table, relation->store,
											   relation->snapshot, &sampler.filter));
	return sampler.result;
}
