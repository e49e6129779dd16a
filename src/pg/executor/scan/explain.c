/*
 * EXPLAIN output for lake scans: the snapshot, pushed-down quals, and file
 * and byte counts.
 *
 * Without ANALYZE, only the catalog and table metadata are read; no data file
 * is opened.
 */
#include "postgres.h"

#include "common/int.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/tlist.h"
#include "utils/ruleutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "compute/predicate.h"
#include "data/read/task_reader.h"
#include "io/cache_access.h"
#include "pg/config/option.h"
#include "pg/executor/scan/changelog_scan.h"
#include "pg/executor/scan/explain.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_cache.h"
#include "pg/executor/scan/scan_filter.h"
#include "pg/executor/scan/scan_open.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/executor/scan/scan_top_n.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/relation.h"
#include "pg/stats/io_stats.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"
#include "table/task.h"
#include "types/type.h"

/*
 * Returns the table's name in its catalog, or its location, in the
 * server encoding.
 */
static const char *
lake_name(Oid relid)
{
	LakeTableOptions options;

	options_get_table(relid, &options);
	return name_from_lake(options_table_name(&options));
}

/* Formats a Unix time in a static buffer. Returns NULL if out of range. */
static const char *
snapshot_time(int64 milliseconds)
{
	const int64 epoch = POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE;
	TimestampTz time;

	if (pg_mul_s64_overflow(milliseconds, 1000, &time) ||
		pg_sub_s64_overflow(time, epoch * USECS_PER_DAY, &time) ||
		!IS_VALID_TIMESTAMP(time))
		return NULL;
	return timestamptz_to_str(time);
}

/*
 * Expression mutator that makes the executor's parameters print as $n.  A wrapper is
 * not told the plan's ancestors, which set them, and from PostgreSQL 17 on, the
 * deparser asserts that it can find the source of such a parameter.
 */
static Node *
number_params(Node *node, void *arg)
{
	node = expression_tree_mutator(node, number_params, arg);
	if (node != NULL && IsA(node, Param))
		((Param *) node)->paramkind = PARAM_EXTERN;
	return node;
}

/* The ways in which a scan uses a qual */
typedef enum QualUse
{
	QUAL_EXACT,
	QUAL_WIDENED,
	QUAL_DOCUMENT,				/* is widened to a test of stored documents */
	QUAL_LOCAL					/* has fallen back to row-by-row evaluation */
} QualUse;

static QualUse
qual_use(const ScanQual *qual)
{
	if (qual->is_widened)
		return qual->filters_documents ? QUAL_DOCUMENT : QUAL_WIDENED;
	return qual->is_local ? QUAL_LOCAL : QUAL_EXACT;
}

/* Deparses the quals that the scan uses in one way.  Returns NULL if there are none. */
static const char *
deparsed_quals(const LakeScan *scan, QualUse use, ExplainState *es)
{
	List	   *clauses = NIL;
	List	   *context = set_deparse_context_plan(es->deparse_cxt,
												   scan->node->ss.ps.plan, NIL);

	for (int i = 0; i < scan->qual_count; i++)
	{
		if (qual_use(&scan->quals[i]) == use)
			clauses = lappend(clauses, scan->quals[i].clause);
	}
	if (clauses == NIL)
		return NULL;
	return deparse_expression(number_params((Node *) make_ands_explicit(clauses), NULL), context,
							  list_length(es->rtable) > 1 || es->verbose,
							  false);
}

/* Returns a schema in which fields have the foreign table's column names. */
static const LakeSchema *
declared_schema(const LakeRelation *relation)
{
	LakeSchema *schema = palloc0(sizeof *schema);

	schema->fields = palloc0(sizeof *schema->fields *
							 (relation->column_count + 1));
	for (int i = 0; i < relation->column_count; i++)
	{
		LakeField  *field = &schema->fields[schema->field_count];

		if (relation->columns[i].field == NULL)
			continue;
		*field = *relation->columns[i].field;
		field->name = relation->columns[i].name;
		schema->field_count++;
	}
	return schema;
}

/*
 * Returns the text of the predicate for the exact or the widened quals, or NULL if there is none.
 * If its values are unknown or vary between rescans, returns the original quals instead.  So
 * it does with a join's keys, which the user might not be allowed to read.
 */
static const char *
filter_text(const LakeScan *scan, QualUse use, ExplainState *es)
{
	const Predicate *predicate;

	if (scan->version.relation == NULL || scan->binding.has_unknown ||
		scan->value_params != NULL || scan->runtime_quals != NIL || scan->key_filter != NULL)
		return deparsed_quals(scan, use, es);
	predicate = scan->binding.is_bound ? scan_bound_terms(scan, use == QUAL_WIDENED) : NULL;
	if (predicate == NULL)
		return NULL;
	return predicate_text(lake_arena_of(CurrentMemoryContext), predicate,
						  declared_schema(scan->version.relation));
}

/* Shows the aggregates that the scan computes. */
static void
explain_aggregates(const LakeScan *scan, ExplainState *es)
{
	ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	List	   *context = set_deparse_context_plan(es->deparse_cxt, &plan->scan.plan, NIL);

	ExplainPropertyText("Pushed Aggregate",
						deparse_expression((Node *) get_tlist_exprs(plan->fdw_scan_tlist, true),
										   context, false, false), es);
}

/* Shows the sort key by which the scan skips rows, if any. */
static void
explain_top_n(const LakeScan *scan, ExplainState *es)
{
	const ScanTopN *top = scan->top_n;
	List	   *context;
	const char *key;
	const char *nulls = "";

	if (top == NULL || !top->is_limited || scan->version.relation == NULL ||
		scan_top_n_column(scan) < 0)
		return;
	context = set_deparse_context_plan(es->deparse_cxt, scan->node->ss.ps.plan, NIL);
	key = deparse_expression((Node *) top->key, context, false, false);
	if (top->nulls_first != top->descending)
		nulls = top->nulls_first ? " NULLS FIRST" : " NULLS LAST";
	ExplainPropertyText("Top-N Key",
						psprintf("%s%s%s", key, top->descending ? " DESC" : "", nulls), es);
}

/* Shows the columns by which joins filter the scan. */
static void
explain_runtime_filters(const LakeScan *scan, ExplainState *es)
{
	List	   *context;

	if (scan->runtime_columns == NIL)
		return;
	context = set_deparse_context_plan(es->deparse_cxt, scan->node->ss.ps.plan, NIL);
	ExplainPropertyText("Runtime Filter",
						deparse_expression((Node *) scan->runtime_columns, context, false, false),
						es);
}

/* Shows the results of file pruning. */
static void
explain_files(const LakeScan *scan, ExplainState *es)
{
	static const ScanPlan no_files;
	const ScanPlan *plan = scan->binding.plan != NULL ? scan->binding.plan : &no_files;

	ExplainPropertyInteger("Files Total", NULL, plan->files_total, es);
	ExplainPropertyInteger("Files Skipped By Partition", NULL,
						   plan->files_skipped_by_partition, es);
	ExplainPropertyInteger("Files Skipped By Bounds", NULL,
						   plan->files_skipped_by_bounds, es);
	ExplainPropertyInteger("Delete Files", NULL, plan->delete_files, es);
	ExplainPropertyInteger("Bytes Planned", NULL, plan->bytes_planned, es);
}

/* Shows the changelog counters, which are known only after execution. */
static void
explain_changes(const LakeScan *scan, ExplainState *es)
{
	const ChangelogCounters *counters;

	if (!es->analyze)
		return;
	counters = changelog_scan_counters(scan->changes);
	ExplainPropertyInteger("Files Changed", NULL, counters->files, es);
	ExplainPropertyInteger("Rows Compared", NULL, counters->rows_compared, es);
}

/*
 * Shows all waits of the statement, including those of planning and writing.  Before PostgreSQL
 * 18, an extension cannot add to the summary of a plan, so the first lake node shows this.
 */
static void
explain_statement_wait(ExplainState *es)
{
	static const char label[] = "Statement Wait Time";
	const char *shown = es->format == EXPLAIN_FORMAT_XML ? "Statement-Wait-Time" : label;
	uint64		wait_us = io_stats_statement_wait_us();

	if (es->analyze && es->timing && wait_us > 0 && strstr(es->str->data, shown) == NULL)
		ExplainPropertyFloat(label, "ms", (double) wait_us / 1000.0, 3, es);
}

void
lakeExplainForeignModify(ModifyTableState *node, ResultRelInfo *target, List *fdw_private,
						 int subplan_index, ExplainState *es)
{
	explain_statement_wait(es);
}

/* Shows the reader's counters, for EXPLAIN ANALYZE. */
static void
explain_execution(const LakeScan *scan, ExplainState *es)
{
	TaskReaderCounters counters = scan_counters(scan);
	IoCounters	io = scan_io(scan);

	if (counters.files_skipped > 0)
		ExplainPropertyInteger("Files Skipped By Threshold", NULL, counters.files_skipped, es);
	ExplainPropertyInteger("Row Groups Total", NULL,
						   counters.row_groups_total, es);
	ExplainPropertyInteger("Row Groups Skipped", NULL,
						   counters.row_groups_skipped, es);
	if (counters.row_groups_skipped_by_bloom > 0)
		ExplainPropertyInteger("Row Groups Skipped By Bloom", NULL,
							   counters.row_groups_skipped_by_bloom, es);
	ExplainPropertyInteger("Pages Skipped", NULL, counters.pages_skipped, es);
	ExplainPropertyInteger("Bytes Read", NULL, scan_bytes_read(scan), es);
	ExplainPropertyInteger("Rows Removed By Deletes", NULL,
						   counters.rows_deleted, es);
	if (scan->runtime_columns != NIL && scan->key_filter == NULL)
		ExplainPropertyInteger("Rows Removed By Runtime Filter", NULL,
							   counters.rows_runtime_filtered, es);
	scan_cache_explain(scan, es);
	ExplainPropertyInteger("Cache Hits", NULL, io.cache_hits, es);
	if (scan->version.relation->access[0] == '\0')
		return;					/* only local files */
	ExplainPropertyInteger("Requests", NULL, io.requests, es);
	ExplainPropertyInteger("Retries", NULL, io.retries, es);
	ExplainPropertyInteger("Bytes Received", NULL, io.bytes_received, es);
	if (es->timing)
		ExplainPropertyFloat("Request Wait Time", "ms", (double) io.wait_us / 1000.0, 3, es);
	explain_statement_wait(es);
}

/*
 * Binds a scan that was never executed. auto_explain runs after the query has
 * ended, with no active snapshot, but functions in quals may need one.
 */
static void
bind_late(void *arg)
{
	LakeScan   *scan = arg;

	PushActiveSnapshot(scan->node->ss.ps.state->es_snapshot);
	scan->explain_only = true;
	scan_bind(scan);
	if (scan->version.relation != NULL)
		cache_access_finish(scan->version.relation->store);
	PopActiveSnapshot();
}

/* Shows the selector expression of lake.at, unless it is a constant. */
static void
explain_selector(const LakeScan *scan, ExplainState *es)
{
	static const char *const labels[] = {
		[LAKE_SELECT_SNAPSHOT] = "Snapshot",
		[LAKE_SELECT_TIME] = "As Of",
		[LAKE_SELECT_REF] = "Ref",
	};
	List	   *context;
	ListCell   *cell;

	if (scan->selection.expr == NULL || IsA(scan->selection.expr, Const) ||
		scan->changes != NULL)
		return;
	context = set_deparse_context_plan(es->deparse_cxt,
									   scan->node->ss.ps.plan, NIL);
	foreach(cell, time_travel_arguments(scan->selection.expr))
		ExplainPropertyText(labels[time_travel_kind(exprType(lfirst(cell)))],
							deparse_expression(number_params(lfirst(cell), NULL), context,
											   list_length(es->rtable) > 1 ||
											   es->verbose, false), es);
}

/* Shows the snapshot that the scan reads. */
static void
explain_version(const LakeScan *scan, ExplainState *es)
{
	const LakeRelation *relation = scan->version.relation;
	const char *time;

	if (relation == NULL || scan->changes != NULL)
		return;
	if (relation->snapshot != NULL)
	{
		ExplainPropertyInteger("Snapshot Id", NULL, relation->snapshot->id,
							   es);
		time = snapshot_time(relation->snapshot->timestamp_ms);
		if (time != NULL)
			ExplainPropertyText("Snapshot Time", time, es);
	}
	/* explain_selector() has already shown a ref that is not a constant. */
	if (relation->selector.kind == LAKE_SELECT_REF &&
		(scan->selection.expr == NULL || IsA(scan->selection.expr, Const)))
		ExplainPropertyText("Ref", name_from_lake(relation->selector.ref), es);
}

void
lakeExplainForeignScan(ForeignScanState *node, ExplainState *es)
{
	LakeScan   *scan = node->fdw_state;
	const char *filter;

	if (!scan->binding.is_bound && !scan->startup.is_postponed)
		(void) scan_try(scan, bind_late);
	else if (scan->version.relation != NULL)
		cache_access_finish(scan->version.relation->store);
	ExplainPropertyText("Lake Table", lake_name(scan_relid(scan)), es);
	explain_selector(scan, es);
	explain_version(scan, es);
	if (scan->returns_aggregates)
		explain_aggregates(scan, es);
	filter = filter_text(scan, QUAL_EXACT, es);
	if (filter != NULL)
		ExplainPropertyText("Pushed Filter", filter, es);
	filter = filter_text(scan, QUAL_WIDENED, es);
	if (filter != NULL)
		ExplainPropertyText("Widened Filter", filter, es);
	filter = deparsed_quals(scan, QUAL_DOCUMENT, es);
	if (filter != NULL)
		ExplainPropertyText("Document Filter", filter, es);
	filter = deparsed_quals(scan, QUAL_LOCAL, es);
	if (filter != NULL)
		ExplainPropertyText("Local Filter", filter, es);
	explain_top_n(scan, es);
	explain_runtime_filters(scan, es);
	if (scan->version.relation == NULL || !scan_filter_may_show_counts(scan))
		return;
	if (scan->changes != NULL)
		explain_changes(scan, es);
	else
		explain_files(scan, es);
	if (es->analyze)
		explain_execution(scan, es);
}
