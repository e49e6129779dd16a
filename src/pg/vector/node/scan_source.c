/*
 * A batch source that reads a lake scan without forming rows.
 *
 * The reader has applied the deletes and the pushed-down quals.  Its batches
 * are narrowed further, a slice at a time, by the run-time filters and then by
 * the remaining quals.
 *
 * A value that cannot be converted must not fail the query if its row is
 * filtered out.  When a qual meets one, the attempt is abandoned.  The slice then
 * goes through scan_filter.c, one row at a time, which knows how to postpone such
 * errors.
 */
#include "postgres.h"

#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"

#include "pg/datum/to_datum_nested.h"
#include "pg/executor/scan/scan.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_column.h"
#include "pg/executor/scan/scan_filter.h"
#include "pg/executor/scan/scan_pending.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/pushdown/plan_private.h"
#include "pg/pushdown/quals/member_path.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/expr/vector_type.h"
#include "pg/vector/node/runtime_filter.h"
#include "pg/vector/node/scan_source.h"
#include "pg/vector/node/scan_words.h"

/* A filter that passes most rows of a sample is skipped for many samples. */
#define FILTER_SAMPLE_ROWS	8192
#define FILTER_MAX_PASSED	0.8
#define FILTER_SKIP_SAMPLES 32

typedef struct ColumnFilter
{
	RuntimeFilter *filter;
	int			attribute;
	Expr	   *column;			/* as in the scan's pushed-down quals */
	uint64		tested;			/* rows of the current sample */
	uint64		passed;
	double		pass_rate;		/* of the last sample */
	int64		rows_to_skip;

	/* The entries of the column's latest dictionary that pass the filter */
	bool	   *passes;			/* NULL if there has been none */
	uint64		dictionary_id;
	uint64		version;		/* of the filter */
} ColumnFilter;

typedef struct ScanSource
{
	BatchSource source;
	LakeScan   *scan;
	WordLoader **loaders;		/* by attribute; created on first use */
	ExprScope  *scope;
	List	   *quals;
	bool		needs_row_filter;	/* the quals could not be compiled */
	List	   *filters;		/* ColumnFilters, the most selective first */
	uint64		filter_versions;	/* sum of those that the scan is bound to */
	BatchMemory memory;
	bool		is_started;

	/* The reader's batch, or a number of rows that have no columns */
	uint64		input_count;
	uint64		input_done;		/* rows that have been filtered */
	uint32		accepted[BATCH_MAX_ROWS];	/* row numbers in the reader */
	uint32		accepted_count;
	uint32		returned_count;

	/* Rows of the last slice whose quals must be tested one at a time */
	uint64		slice_start;	/* index in the reader's selection */
	uint32		slice_length;
	const uint32 *untested;		/* relative to that; in "memory" */
	uint32		untested_count;
	uint32		tested_count;

	const uint32 *rows;			/* the reader's row for each row of our batch */
	bool		is_filtering;	/* are the quals being evaluated? */

	/*
	 * The columns that were parsed from text to filter the last slice, from
	 * which all accepted rows then come.  The array is in "memory", by
	 * attribute, and is NULL if there are none.
	 */
	WordColumn *parsed;
	const uint32 *parsed_rows;	/* their row for each accepted row */
	uint32		batch_start;	/* index of our batch in "accepted" */
} ScanSource;

/* ---- the source ---- */

static TupleDesc
scan_desc(const ScanSource *self)
{
	return self->scan->node->ss.ss_ScanTupleSlot->tts_tupleDescriptor;
}

/* Keeps a column that the quals have fetched, if it would be expensive to fetch again. */
static void
keep_parsed(ScanSource *self, int column, const WordColumn *words, const uint32 *fetched,
			uint32 count)
{
	if (self->accepted_count > 0 || count != self->slice_length ||
		CurrentMemoryContext != self->memory.context ||
		!scan_parses_text(self->scan, self->loaders[column]) ||
		memcmp(fetched, self->rows, count * sizeof(uint32)) != 0)
		return;
	if (self->parsed == NULL)
		self->parsed = palloc0_array(WordColumn, scan_desc(self)->natts);
	self->parsed[column] = *words;
}

static WordColumn
fetch_parsed(const ScanSource *self, int column, const uint32 *rows, uint32 count)
{
	LakeArena  *arena = lake_current_arena();

	if (!self->is_filtering)
		rows = word_select_rows(arena, self->parsed_rows + self->batch_start, rows, count);
	return word_select(arena, &self->parsed[column], rows, count);
}

static WordColumn
scan_source_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count,
				  BatchAttempt *attempt)
{
	ScanSource *self = (ScanSource *) source;
	WordColumn	words;

	/* A join can hold a batch while its cursor is rolled back to a savepoint. */
	if (unlikely(self->scan->binding.pending != NULL))
		pending_scan_check(self->scan);
	if (self->parsed != NULL && column >= 0 && self->parsed[column].values != NULL)
		return fetch_parsed(self, column, rows, count);
	rows = word_select_rows(lake_current_arena(), self->rows, rows, count);
	if (unlikely(column < 0))
		return scan_fetch_row_identity(self->scan, column + 1, rows, count, attempt);
	if (unlikely(self->loaders[column] == NULL))
	{
		MemoryContext caller = MemoryContextSwitchTo(self->memory.parent);

		self->loaders[column] = word_loader_create(self->scan, column);
		MemoryContextSwitchTo(caller);
	}
	words = scan_fetch_words(self->scan, self->loaders[column], rows, count,
							 self->is_filtering || attempt->defers_errors, attempt);
	if (self->is_filtering && !attempt->is_abandoned)
		keep_parsed(self, column, &words, rows, count);
	return words;
}

static bool
scan_source_fetch_elements(BatchSource *source, int attribute, AttrNumber member,
						   const uint32 *rows, uint32 count, ElementList *result)
{
	ScanSource *self = (ScanSource *) source;
	LakeScan   *scan = self->scan;
	const ScanColumn *column = scan->binding.columns;
	const ScanColumn *end = column + scan->binding.column_count;
	ScanColumn	elements = {};
	LakeErrorContext errctx;
	uint32	   *owners;
	Oid			type;
	int			total;

	if (unlikely(scan->binding.pending != NULL))
		pending_scan_check(scan);
	while (column < end && column->attribute != attribute)
		column++;
	rows = word_select_rows(lake_current_arena(), self->rows, rows, count);
	lake_context_push(&errctx, "scanning", scan->version.title);
	total = column == end ? -1 :
		scan_column_fetch_elements(scan, column, member, rows, count, &owners, &elements);
	lake_context_pop(&errctx);
	if (total < 0)
		return false;
	type = member == 0 ? column->converter->array->element_oid :
		TupleDescAttr(column->converter->array->element->row->desc, member - 1)->atttypid;
	*result = (ElementList) {total, owners};
	result->elements = vector_type_column(vector_type_create(type), elements.values,
										  elements.nulls, total);
	if (result->elements.generation == GENERATION_NONE)
		result->elements.generation = elements.converter->generation;
	return true;
}

static bool
scan_source_fetch_cast(BatchSource *source, int attribute, Oid type, const uint32 *rows,
					   uint32 count, WordColumn *result)
{
	ScanSource *self = (ScanSource *) source;

	if (unlikely(self->scan->binding.pending != NULL))
		pending_scan_check(self->scan);
	return scan_fetch_cast(self->scan, attribute, type,
						   word_select_rows(lake_current_arena(), self->rows, rows, count), count,
						   result);
}

/* ---- run-time filters ---- */

static bool
scan_source_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	ScanSource *self = (ScanSource *) source;
	LakeScan   *scan = self->scan;
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	Form_pg_attribute form = TupleDescAttr(scan_desc(self), column);
	const List *target = list_nth(plan->fdw_private, LAKE_PRIVATE_TARGET);
	const List *keys = list_nth(plan->fdw_private, LAKE_PRIVATE_KEYS);
	ColumnFilter *entry;

	/*
	 * A MERGE has restricted its target already, and detects conflicts by
	 * that predicate.
	 */
	if (target != NIL && linitial_int(target) == CMD_MERGE)
		return false;
	if (target != NIL)
		runtime_filter_list_more(filter, plan->scan.plan.plan_rows);
	entry = palloc0(sizeof *entry);
	entry->filter = filter;
	entry->attribute = column;
	if (plan->fdw_scan_tlist != NIL)
		entry->column = list_nth_node(TargetEntry, plan->fdw_scan_tlist, column)->expr;
	else
		entry->column = (Expr *) makeVar(plan->scan.scanrelid, column + 1, form->atttypid,
										 form->atttypmod, form->attcollation, 0);
	if (IsA(entry->column, Var) && list_member_int(keys, ((Var *) entry->column)->varattno))
		runtime_filter_list_for_lookup(filter);
	self->filters = lappend(self->filters, entry);
	scan->runtime_columns = list_append_unique(scan->runtime_columns, entry->column);
	return true;
}

/*
 * Gives the scan the quals of the filters, if they have changed.
 *
 * Planning the files again for each rescan would cost more than it saves, so a
 * scan usually gets the quals only once.  But the leader of a parallel scan must
 * plan the same files as its workers, for which every rescan is the first.
 */
static void
bind_filters(ScanSource *self)
{
	LakeScan   *scan = self->scan;
	uint64		versions = 0;
	List	   *quals = NIL;
	ListCell   *cell;

	foreach(cell, self->filters)
		versions += ((ColumnFilter *) lfirst(cell))->filter->version;
	if (versions == self->filter_versions)
		return;
	foreach_ptr(ColumnFilter, entry, self->filters)
	{
		if (scan->node->ss.ps.plan->parallel_aware ||
			(self->filter_versions == 0 && scan->value_params == NULL))
			quals = list_concat(quals, runtime_filter_quals(entry->filter, entry->column));
	}
	scan_set_runtime_quals(scan, quals);
	self->filter_versions = versions;
}

static int
compare_pass_rates(const ListCell *a, const ListCell *b)
{
	double		left = ((ColumnFilter *) lfirst(a))->pass_rate;
	double		right = ((ColumnFilter *) lfirst(b))->pass_rate;

	return (left > right) - (left < right);
}

/* Returns true if this completes a sample. */
static bool
count_filtered(ColumnFilter *entry, uint32 tested, uint32 passed)
{
	entry->tested += tested;
	entry->passed += passed;
	if (entry->tested < FILTER_SAMPLE_ROWS)
		return false;
	entry->pass_rate = (double) entry->passed / entry->tested;
	if (entry->pass_rate > FILTER_MAX_PASSED)
		entry->rows_to_skip = FILTER_SAMPLE_ROWS * FILTER_SKIP_SAMPLES;
	entry->tested = entry->passed = 0;
	return true;
}

/* Applies a filter to *count rows, in place.  Returns false if their keys cannot be loaded. */
static bool
test_keys(ScanSource *self, ColumnFilter *entry, uint32 *rows, uint32 *count)
{
	BatchAttempt attempt = batch_attempt_begin(false, false);
	WordColumn	keys = scan_source_fetch(&self->source, entry->attribute,
										 rows[*count - 1] == *count - 1 ? word_all_rows() : rows,
										 *count, &attempt);

	if (!attempt.is_abandoned)
		*count = key_filter_test(entry->filter->bits, &keys, rows, *count, rows);
	return !attempt.is_abandoned;
}

/*
 * Likewise, by testing each entry of the column's dictionary once.  That pays only for a full
 * slice, which no other filter has reduced.
 */
static bool
test_codes(ScanSource *self, ColumnFilter *entry, uint32 *rows, uint32 *count)
{
	const WordLoader *loader = self->loaders[entry->attribute];
	const LakeVector *vector;
	WordMapping mapping;

	if (*count < VECTOR_ROWS || loader == NULL)
		return false;
	vector = scan_fetch_vector(self->scan, loader, self->rows, *count, &mapping);
	if (vector == NULL || vector->dict == NULL || vector->nulls != NULL)
		return false;
	if (entry->dictionary_id != vector->dict->id || entry->version != entry->filter->version)
	{
		LakeArena  *arena = lake_arena_of(self->memory.parent);
		bool	   *old = entry->passes;

		entry->passes = key_filter_test_dictionary(entry->filter->bits, arena, vector->dict,
												   &mapping);
		entry->dictionary_id = vector->dict->id;
		entry->version = entry->filter->version;
		lake_free(arena, old);
	}
	*count = key_filter_test_codes(entry->passes, vector->codes, self->rows, *count, rows);
	return true;
}

/*
 * Reduces rows to those that may match, in place.  The filters are leakproof, so
 * they can run before the quals of a policy or view.
 */
static uint32
apply_filters(ScanSource *self, uint32 *rows, uint32 count)
{
	bool		has_sample = false;

	foreach_ptr(ColumnFilter, entry, self->filters)
	{
		uint32		passed = count;

		if (entry->filter->bits == NULL || count == 0 || entry->rows_to_skip > 0)
		{
			entry->rows_to_skip -= count;
			continue;
		}
		if (!test_codes(self, entry, rows, &passed) && !test_keys(self, entry, rows, &passed))
			continue;
		self->scan->totals.counters.rows_runtime_filtered += count - passed;
		has_sample |= count_filtered(entry, count, passed);
		count = passed;
	}
	if (has_sample)
		list_sort(self->filters, compare_pass_rates);
	return count;
}

/* ---- quals ---- */

/* Returns the reader's row numbers, from an index in its selection on. */
static const uint32 *
reader_rows(const ScanSource *self, uint64 first)
{
	return self->scan->cursor.in_task ? self->scan->cursor.batch.selection + first :
		word_all_rows();
}

/* Accepts the untested rows that satisfy the quals; only one if may_stop is set. */
static void
filter_by_row(ScanSource *self, bool may_stop)
{
	const uint32 *rows = reader_rows(self, self->slice_start);

	while (self->tested_count < self->untested_count && !(may_stop && self->accepted_count > 0))
	{
		uint32		row = self->untested[self->tested_count];

		CHECK_FOR_INTERRUPTS();
		if (scan_test_row(self->scan, self->slice_start + row, self->tested_count++ == 0))
			self->accepted[self->accepted_count++] = rows[row];
	}
}

/*
 * Reduces rows of the slice to those that satisfy the quals, in place.  If that
 * cannot be done for all at once, leaves them to filter_by_row() and returns 0.
 */
static uint32
apply_quals(ScanSource *self, uint32 *rows, uint32 count, bool may_stop)
{
	LakeScan   *scan = self->scan;

	if (scan->binding.filters == NIL || count == 0)
		return count;
	self->untested = memcpy(palloc(count * sizeof *rows), rows, count * sizeof *rows);
	if (!self->needs_row_filter && !scan->binding.has_local)
	{
		BatchAttempt attempt = batch_attempt_begin(false, may_stop);
		uint32		passed = vector_expr_filter(self->quals, &self->source, rows, count, &attempt);

		if (!attempt.is_abandoned)
		{
			scan_filter_count_removed(scan, count - passed);
			return passed;
		}
	}
	self->parsed = NULL;
	self->untested_count = count;
	self->tested_count = 0;
	return 0;
}

/* ---- batches ---- */

/* Filters the next rows of the reader's batch, and appends them to "accepted". */
static void
filter_slice(ScanSource *self, bool may_stop)
{
	MemoryContext caller = batch_memory_begin(&self->memory);
	uint32		length = Min(self->memory.limit, self->input_count - self->input_done);
	uint32	   *rows = memcpy(palloc(length * sizeof *rows), word_all_rows(),
							  length * sizeof *rows);
	uint32		count;

	self->slice_start = self->input_done;
	self->slice_length = length;
	self->rows = reader_rows(self, self->slice_start);
	self->is_filtering = true;
	self->parsed_rows = rows;
	count = apply_quals(self, rows, apply_filters(self, rows, length), may_stop);
	self->is_filtering = false;
	memcpy(self->accepted + self->accepted_count, count == length ? self->rows :
		   word_select_rows(lake_current_arena(), self->rows, rows, count), count * sizeof *rows);
	self->accepted_count += count;
	self->input_done += length;
	MemoryContextSwitchTo(caller);
}

/* Frees the cached results of the quals and of the constraints of domains. */
static void
clear_caches(ScanSource *self)
{
	expr_scope_rewind(self->scope);
	for (int i = 0; i < scan_desc(self)->natts; i++)
	{
		if (self->loaders[i] != NULL && self->loaders[i]->domain != NULL)
			domain_batch_rewind(self->loaders[i]->domain);
	}
}

/* Advances to the reader's next batch.  Returns false at the end. */
static bool
next_input(ScanSource *self)
{
	MemoryContext caller = batch_memory_begin(&self->memory);

	if (!self->is_started)
		bind_filters(self);
	self->is_started = true;
	self->input_count = scan_next_batch(self->scan);
	self->input_done = 0;
	MemoryContextSwitchTo(caller);
	if (self->input_count == 0)
	{
		clear_caches(self);
		batch_memory_release(&self->memory);
	}
	return self->input_count > 0;
}

static uint32
scan_source_next(BatchSource *source, uint32 limit, bool may_stop)
{
	ScanSource *self = (ScanSource *) source;
	LakeScan   *scan = self->scan;
	uint32		count;

	if (unlikely(scan->binding.pending != NULL))
		pending_scan_check(scan);
	while (self->returned_count == self->accepted_count)
	{
		self->accepted_count = self->returned_count = 0;
		self->parsed = NULL;
		if (self->tested_count < self->untested_count)
		{
			filter_by_row(self, may_stop);
			continue;
		}
		if (self->input_done == self->input_count && !next_input(self))
			return 0;
		if (self->filters == NIL && scan->binding.filters == NIL)
		{
			count = Min(limit, self->input_count - self->input_done);
			self->rows = reader_rows(self, self->input_done);
			self->input_done += count;
			return count;
		}
		while (self->accepted_count <= limit / 2 && self->input_done < self->input_count &&
			   self->tested_count == self->untested_count && self->parsed == NULL)
			filter_slice(self, may_stop);
	}
	count = Min(limit, self->accepted_count - self->returned_count);
	self->batch_start = self->returned_count;
	self->rows = self->accepted + self->returned_count;
	self->returned_count += count;
	return count;
}

static void
scan_source_rewind(BatchSource *source)
{
	ScanSource *self = (ScanSource *) source;

	self->is_started = false;
	self->input_count = self->input_done = 0;
	self->accepted_count = self->returned_count = 0;
	self->untested_count = self->tested_count = 0;
	clear_caches(self);
}

List *
scan_source_computed_columns(const ForeignScanState *node)
{
	bool		is_target = node->fdwroutine->IterateForeignScan == lakeIterateForeignScan &&
		((const LakeScan *) node->fdw_state)->wants_tid;
	List	   *exprs = NIL;

	foreach_ptr(const TargetEntry, entry, node->ss.ps.plan->targetlist)
	{
		if (!is_target || !IsA(entry->expr, Var) ||
			((const Var *) entry->expr)->varattno < SelfItemPointerAttributeNumber)
			exprs = lappend(exprs, entry->expr);
	}
	return exprs;
}

BatchSource *
scan_source_create(ForeignScanState *node)
{
	List	   *quals = node->ss.ps.plan->qual;
	ScanSource *self;

	if (node->fdwroutine->IterateForeignScan != lakeIterateForeignScan ||
		!scan_has_batches(node->fdw_state))
		return NULL;
	self = palloc0(sizeof *self);
	self->source = (BatchSource)
	{
		scan_source_next, scan_source_fetch, scan_source_rewind, scan_source_add_filter,
			scan_source_fetch_elements, scan_source_fetch_cast
	};
	self->scan = node->fdw_state;
	self->loaders = palloc0(sizeof *self->loaders * scan_desc(self)->natts);
	self->scope = expr_scope_create(&node->ss, 0);
	/* A subplan must not be run through two expression states. */
	self->needs_row_filter = !vector_expr_is_supported((Node *) quals, false);
	if (!self->needs_row_filter)
		self->quals = vector_expr_compile_list(self->scope, quals);
	batch_memory_init(&self->memory);
	return &self->source;
}
