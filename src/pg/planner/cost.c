/*
 * Size and cost estimation for scans of lake tables.
 *
 * Row and byte counts come from table metadata.  The rows of the files that
 * survive pruning are an upper bound on the result, and we use the smaller of
 * that bound and the planner's selectivity-based estimate.  Applying the
 * selectivity to the bound would count the same quals twice.
 */
#include "postgres.h"

#include <math.h>

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "catalog/pg_statistic.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/paths.h"
#include "optimizer/restrictinfo.h"
#include "utils/lsyscache.h"
#include "utils/selfuncs.h"

#include "base/text.h"
#include "pg/datum/typemap.h"
#include "pg/pending/pending_view.h"
#include "pg/planner/cost.h"
#include "pg/planner/footer_estimate.h"
#include "pg/planner/group_sample.h"
#include "pg/planner/key_lookup.h"
#include "pg/pushdown/evaluation.h"
#include "pg/pushdown/quals/member_path.h"
#include "pg/pushdown/split_size.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/file_name.h"
#include "table/format.h"
#include "table/history.h"

/*
 * Tables with more files than this are estimated from snapshot totals.  A
 * better estimate is not worth reading their manifests both here and in the
 * executor.
 */
#define MAX_FILES_TO_PLAN 5000

/*
 * One cost unit is about 3 microseconds on a machine where a heap scan of 6
 * million TPC-H lineitem rows takes half a second.  Each scan loads table
 * metadata, each file requires reading a footer, and compressed data is
 * decoded at about 0.9 GB/s.
 */
#define SCAN_START_COST 50.0
#define FILE_COST 30.0
#define FILE_PROBE_COST 5.0		/* if its Bloom filter excludes it */
#define BLOCK_READ_COST 3.0		/* per BLCKSZ bytes of column data */
#define ROW_FILTER_COST 0.0005	/* per row and pushed-down qual */

/* See files_to_charge(). */
#define GENERIC_PLAN_FREE_FILES 16

/*
 * The costs per byte of building a json or jsonb value, and of searching its text for members.  A
 * document is taken to have at least MIN_DOCUMENT_BYTES, since the default width is much too small.
 */
#define DOCUMENT_BUILD_COST 0.001
#define DOCUMENT_SEARCH_COST 0.0002
#define MIN_DOCUMENT_BYTES 128

/*
 * The costs of an input function for each value, and for each byte that it returns.  A column with
 * at most DICTIONARY_VALUES values is taken to have dictionaries, whose entries are parsed once.
 */
#define INPUT_CALL_COST 0.05
#define INPUT_BYTE_COST 0.009
#define DICTIONARY_VALUES 1000

/* The number of fields, of equal size, that a variant is assumed to have */
#define ASSUMED_SHREDDED_FIELDS 20.0

/* Rescan costs: binding new parameters, and pruning each cached file entry */
#define RESCAN_START_COST 5.0
#define FILE_PRUNE_COST 0.02
/* Assumed size of a row group, the least that a parameterized scan reads */
#define ROW_GROUP_BYTES (8.0 * 1024 * 1024)

/*
 * A worker takes about 20 ms to start, far more than the default parallel_setup_cost
 * implies, although the leader scans in the meantime.  These factors are
 * multiples of that setting, which Gather charges once more.
 */
#define WORKERS_START_FACTOR 2.0
#define WORKER_START_FACTOR 2.0

/* Row width to assume if the metadata lacks a row count or a size */
#define BYTES_PER_UNKNOWN_ROW 100.0

/* Row count to assume if nothing is known */
#define UNKNOWN_ROWS 1000.0

const Predicate *
cost_known_predicate(const PushScope *scope, const List *quals,
					 void (*prepare) (void *arg, const RestrictInfo *qual))
{
	Predicate **children;
	int			count = 0;

	Assert(scope->may_widen);
	children = palloc(sizeof *children * (list_length(quals) + 1));
	foreach_ptr(RestrictInfo, info, quals)
	{
		if (prepare != NULL)
			prepare(scope->value_arg, info);
		if (pushdown_qual(scope, info->clause,
						  &children[count]) == PUSH_DONE)
			count++;
	}
	if (count == 0)
		return NULL;
	return predicate_normalize(scope->arena,
							   predicate_combine(scope->arena, PREDICATE_AND,
												 children, count));
}

const ScanPlan *
cost_plan_files(const LakeRelation *relation, const Predicate *predicate)
{
	return table_plan(lake_arena_of(CurrentMemoryContext),
					  relation->table, relation->store,
					  relation->snapshot, predicate);
}

/*
 * Estimates the whole table from the snapshot summary, falling back on the
 * table format's totals for missing counts.
 */
static void
estimate_table(LakePlan *plan)
{
	const LakeRelation *relation = plan->relation;
	LakeSnapshot totals = table_totals(lake_arena_of(CurrentMemoryContext), relation->table,
									   relation->store, relation->snapshot);
	double		rows = totals.total_records;
	double		bytes = totals.total_size;

	if (rows < 0)
		rows = bytes > 0 ? bytes / BYTES_PER_UNKNOWN_ROW : UNKNOWN_ROWS;
	if (bytes < 0)
		bytes = rows * BYTES_PER_UNKNOWN_ROW;
	rows -= Max(totals.total_position_deletes, 0);
	plan->table_rows = Max(rows, 0);
	plan->planned_rows = plan->table_rows;
	plan->planned_files = Max(totals.total_data_files, 1);
	plan->planned_bytes = bytes;
	plan->counts_rows = totals.total_position_deletes == 0 && totals.total_equality_deletes == 0;
}

/*
 * A PushValue callback that also knows times such as now() - interval '1 day'.  A scan of the last
 * day would otherwise cost as much as one of the whole table, and start parallel workers.
 */
static bool
estimate_value(void *arg, Expr *expr, Datum *value, bool *is_null)
{
	Const	   *constant = evaluation_constant((Node *) expr);

	return constant != NULL && pushdown_constant(NULL, (Expr *) constant, value, is_null);
}

const Predicate *
cost_planned_predicate(const LakePlan *plan, Index varno)
{
	PushScope	scope = {
		.arena = lake_arena_of(CurrentMemoryContext),
		.relation = plan->relation,
		.varno = varno,
		.value = estimate_value,
		.may_widen = true,
	};

	return cost_known_predicate(&scope, list_concat_copy(plan->pushed, plan->widened), NULL);
}

/* Refines the estimates by pruning files with the quals whose values are known. */
static void
estimate_files(LakePlan *plan, Index varno)
{
	const ScanPlan *files = cost_plan_files(plan->relation, cost_planned_predicate(plan, varno));

	if (files->rows_planned >= 0)
		plan->planned_rows = Max(files->rows_planned - files->rows_deleted, 0);
	if (plan->pushed == NIL && plan->widened == NIL)
		plan->table_rows = plan->planned_rows;
	plan->planned_files = files->task_count;
	for (int i = 0; plan->pushed != NIL && i < files->task_count; i++)
		plan->own_files += file_name_is_ours(text_as_bytes(files->tasks[i].path));
	plan->planned_bytes = Max(files->bytes_planned, 0);
	plan->counts_rows = files->delete_files == 0 && files->rows_planned >= 0;
	plan->knows_files = true;
}

/*
 * Estimates lake.changes.  The changes of all snapshots in the range are
 * approximated by the difference between the first and the last.
 */
static void
estimate_changes(LakePlan *plan, Index varno)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const LakeRelation *relation = plan->relation;
	PushScope	scope = {
		.arena = arena,
		.relation = relation,
		.varno = varno,
		.value = pushdown_constant,
		.may_widen = true,
	};
	const ChangePlan *changes;

	if (plan->before == NULL || plan->hides_values)
	{
		estimate_table(plan);
		return;
	}
	changes = table_plan_changes(arena, relation->table, relation->store,
								 plan->before, relation->snapshot,
								 cost_known_predicate(&scope, plan->pushed,
													  NULL));
	plan->table_rows = plan->planned_rows = changes->rows;
	plan->planned_files = changes->file_count;
	plan->planned_bytes = changes->bytes;
}

/* Adjusts the estimates for the current transaction's pending changes. */
static void
estimate_pending(LakePlan *plan)
{
	PendingEstimate pending;

	if (!pending_scan_estimate(plan->relation, &pending))
		return;
	if (pending.hides_base)
	{
		plan->table_rows = plan->planned_rows = 0;
		plan->planned_files = plan->own_files = plan->planned_bytes = 0;
	}
	plan->table_rows = Max(plan->table_rows + pending.added - pending.deleted,
						   0);
	plan->planned_rows += pending.added;
	plan->planned_files += pending.files;
	plan->planned_bytes += pending.bytes;
}

/* Returns the attributes that are returned or used in pushed-down quals. */
static Bitmapset *
read_attnums(const RelOptInfo *baserel, const LakePlan *plan)
{
	Bitmapset  *attnums = bms_copy(plan->attnums);

	pull_varattnos((Node *) extract_actual_clauses(plan->pushed, false), baserel->relid, &attnums);
	return attnums;
}

/*
 * PostgreSQL expects a varchar(n) to be half full, which makes 516 bytes of a varchar(255) in
 * UTF-8.  But such a limit says little about the values, so it can only lower our estimate.
 */
int32
cost_default_width(Oid type_oid, int32 typmod)
{
	Oid			base = getBaseTypeAndTypmod(type_oid, &typmod);
	int32		width = get_typavgwidth(base, typmod);

	return base == VARCHAROID ? Min(width, get_typavgwidth(TEXTOID, -1)) : width;
}

/* Replaces the planner's guesses at the widths of the columns that have not been analyzed. */
static void
set_default_widths(RelOptInfo *baserel, const LakePlan *plan)
{
	foreach_ptr(const Var, column, baserel->reltarget->exprs)
	{
		int32	   *width;
		int32		default_width;

		if (!IsA(column, Var) || column->varno != baserel->relid || column->varattno <= 0)
			continue;
		width = &baserel->attr_widths[column->varattno - baserel->min_attr];
		default_width = cost_default_width(column->vartype, column->vartypmod);
		if (*width == default_width || get_attavgwidth(plan->relation->relid, column->varattno) > 0)
			continue;
		baserel->reltarget->width += default_width - *width;
		*width = default_width;
	}
}

/* Does the scan need all of a column that it reads, rather than only some members? */
static bool
reads_whole_column(const LakePlan *plan, const LakeColumn *column)
{
	return plan->members == NIL || list_member_int(plan->whole_columns, column->attnum);
}

/* Counts the members that need a column's values.  Testing the column for NULL does not. */
static int
count_members(const LakePlan *plan, const LakeColumn *column)
{
	int			count = 0;

	foreach_ptr(Node, member, plan->members)
	{
		MemberPath	path;

		count += member_path_match(member, &path) && IsA(path.root, Var) &&
			((Var *) path.root)->varattno == column->attnum &&
			(path.use != MEMBER_NULL_TEST || path.selectors != NIL);
	}
	return count;
}

/* Estimates the fraction of a column that is read.  A variant is assumed to be shredded. */
static double
member_fraction(const LakePlan *plan, const LakeColumn *column)
{
	if (reads_whole_column(plan, column))
		return 1;
	if (column->field->type->kind == LAKE_VARIANT)
		return Min(Max(count_members(plan, column), 1) / ASSUMED_SHREDDED_FIELDS, 1);
	return column->field->type->kind == LAKE_STRING && count_members(plan, column) == 0 ? 0 : 1;
}

/* Estimates the fraction of a file's bytes in the columns that are read. */
static double
column_fraction(const RelOptInfo *baserel, const LakePlan *plan)
{
	Bitmapset  *attnums = read_attnums(baserel, plan);
	bool		whole_row =
		bms_is_member(0 - FirstLowInvalidHeapAttributeNumber, attnums);
	double		total = 0;
	double		wanted = 0;

	for (int i = 0; i < plan->relation->column_count; i++)
	{
		const LakeColumn *column = &plan->relation->columns[i];
		int			width = 0;

		if (column->field == NULL)
			continue;
		if (column->attnum <= baserel->max_attr)
			width = baserel->attr_widths[column->attnum - baserel->min_attr];
		if (width <= 0)
			width = cost_default_width(column->type_oid, column->typmod);
		total += width;
		if (whole_row ||
			bms_is_member(column->attnum - FirstLowInvalidHeapAttributeNumber,
						  attnums))
			wanted += width * member_fraction(plan, column);
	}
	return total > 0 ? wanted / total : 0;
}

static Selectivity
selectivity(PlannerInfo *root, const RelOptInfo *baserel, List *quals)
{
	return clauselist_selectivity(root, quals, baserel->relid, JOIN_INNER,
								  NULL);
}

static int
compare_selectivities(const void *a, const void *b)
{
	Selectivity left = *(const Selectivity *) a;
	Selectivity right = *(const Selectivity *) b;

	return (left > right) - (left < right);
}

/* Is the number of distinct values known for all columns of a qual? */
static bool
has_statistics(PlannerInfo *root, const RelOptInfo *baserel, const RestrictInfo *info)
{
	bool		is_default = false;
	ListCell   *cell;

	foreach(cell, pull_var_clause((Node *) info->clause, PVC_RECURSE_PLACEHOLDERS))
	{
		VariableStatData data;

		examine_variable(root, lfirst(cell), baserel->relid, &data);
		(void) get_variable_numdistinct(&data, &is_default);
		ReleaseVariableStats(data);
		if (is_default)
			break;
	}
	return !is_default;
}

/*
 * Returns the selectivity of the quals of a table that has not been analyzed.
 * The product of several guesses is often far too small, which leads to nested
 * loops.  So the guess for each set of columns counts half as much as the one
 * before it ("exponential backoff").
 */
static Selectivity
cautious_selectivity(PlannerInfo *root, const RelOptInfo *baserel)
{
	int			capacity = list_length(baserel->baserestrictinfo);
	Bitmapset **columns = palloc(sizeof *columns * capacity);
	List	  **groups = palloc0(sizeof *groups * capacity);
	Selectivity *factors = palloc(sizeof *factors * capacity);
	List	   *known = NIL;
	Selectivity result = 1.0;
	int			count = 0;

	foreach_ptr(RestrictInfo, info, baserel->baserestrictinfo)
	{
		int			group = 0;

		if (has_statistics(root, baserel, info))
		{
			known = lappend(known, info);
			continue;
		}
		columns[count] = NULL;
		pull_varattnos((Node *) info->clause, baserel->relid, &columns[count]);
		while (!bms_equal(columns[group], columns[count]))
			group++;
		groups[group] = lappend(groups[group], info);
		count = Max(count, group + 1);
	}
	for (int i = 0; i < count; i++)
		factors[i] = selectivity(root, baserel, groups[i]);
	qsort(factors, count, sizeof *factors, compare_selectivities);
	while (count-- > 0)
		result = factors[count] * sqrt(result);
	return known == NIL ? result : selectivity(root, baserel, known) * sqrt(result);
}

/* Estimates a table from its metadata.  arg is its RelOptInfo. */
static void
estimate_from_metadata(void *arg)
{
	const RelOptInfo *baserel = arg;
	LakePlan   *plan = baserel->fdw_private;

	plan->table_rows = 0;
	plan->counts_rows = true;
	if (plan->reads_changes && plan->relation->snapshot != NULL)
		estimate_changes(plan, baserel->relid);
	else if (plan->relation->snapshot != NULL)
	{
		estimate_table(plan);
		if (plan->planned_files <= MAX_FILES_TO_PLAN && !plan->hides_values)
			estimate_files(plan, baserel->relid);
	}
}

void
cost_read_metadata(LakeRelation *relation)
{
	LakePlan	plan = {.relation = relation};

	if (relation->snapshot == NULL)
		return;
	estimate_table(&plan);
	if (plan.planned_files <= MAX_FILES_TO_PLAN)
		(void) cost_plan_files(relation, NULL);
}

/* Estimates a table from what ANALYZE has stored in pg_class, if anything. */
static void
estimate_from_catalog(const RelOptInfo *baserel, LakePlan *plan)
{
	plan->table_rows = baserel->tuples >= 0 ? baserel->tuples : UNKNOWN_ROWS;
	plan->planned_rows = plan->table_rows;
	plan->planned_files = 1;
	plan->planned_bytes = baserel->pages > 0 ? (double) baserel->pages * BLCKSZ :
		plan->table_rows * BYTES_PER_UNKNOWN_ROW;
}

/*
 * The planner estimates a restriction that it derives from a join's OR before the table is
 * opened, and so without our statistics.  It would keep using that default estimate.
 */
static void
forget_selectivities(List *clauses)
{
	foreach_ptr(RestrictInfo, info, clauses)
	{
		if (is_andclause(info))
			forget_selectivities(((BoolExpr *) info)->args);
		else if (IsA(info, RestrictInfo) && !info->pseudoconstant && info->norm_selec <= 1)
		{
			info->norm_selec = -1;
			if (info->orclause != NULL)
				forget_selectivities(((BoolExpr *) info->orclause)->args);
		}
	}
}

static void
estimate_rows(PlannerInfo *root, RelOptInfo *baserel, const LakePlan *plan, bool is_analyzed)
{
	double		limit;

	forget_selectivities(baserel->baserestrictinfo);
	set_baserel_size_estimates(root, baserel);
	if (!is_analyzed && list_length(baserel->baserestrictinfo) > 1)
		baserel->rows = baserel->tuples * cautious_selectivity(root, baserel);
	limit = plan->planned_rows *
		selectivity(root, baserel, list_difference_ptr(plan->local, plan->widened));
	baserel->rows = clamp_row_est(Min(baserel->rows, limit));
}

/* Estimates the rows whose value of a column is needed, including those that a qual rejects. */
static double
rows_needing(PlannerInfo *root, const RelOptInfo *baserel, const LakePlan *plan, AttrNumber attnum)
{
	List	   *quals = NIL;

	foreach_node(RestrictInfo, qual, list_difference_ptr(plan->local, plan->widened))
	{
		Bitmapset  *attnums = NULL;

		pull_varattnos((Node *) qual->clause, baserel->relid, &attnums);
		if (bms_is_member(attnum - FirstLowInvalidHeapAttributeNumber, attnums))
			quals = lappend(quals, qual);
	}
	return Min(baserel->rows / Max(selectivity(root, baserel, quals), 1e-9),
			   Max(plan->planned_rows, baserel->rows));
}

/* Returns the cost of parsing the documents of a scan. */
static Cost
document_cost(PlannerInfo *root, const RelOptInfo *baserel, const LakePlan *plan)
{
	Cost		cost = 0;

	for (int i = 0; i < Min(plan->relation->column_count, baserel->max_attr); i++)
	{
		const LakeColumn *column = &plan->relation->columns[i];
		double		bytes = Max(baserel->attr_widths[column->attnum - baserel->min_attr],
								MIN_DOCUMENT_BYTES);

		if (column->field == NULL ||
			(column->type_oid != JSONBOID && column->type_oid != JSONOID) ||
			!bms_is_member(column->attnum - FirstLowInvalidHeapAttributeNumber, plan->attnums))
			continue;
		bytes *= rows_needing(root, baserel, plan, column->attnum);
		if (reads_whole_column(plan, column))
			cost += bytes * DOCUMENT_BUILD_COST;
		else if (column->field->type->kind == LAKE_STRING)
			cost += bytes * DOCUMENT_SEARCH_COST * member_fraction(plan, column);
	}
	return cost;
}

/* Are a column's values, or the elements of its arrays, built by their type's input function? */
static bool
is_parsed(const LakeColumn *column)
{
	const LakeType *type = column->field->type;
	Oid			base = getBaseType(column->type_oid);

	if (type->kind == LAKE_LIST && type_is_array(base))
		base = getBaseType(get_element_type(base));
	while (type->kind == LAKE_LIST)
		type = type->fields[0].type;
	return typemap_uses_text_form(type, base) && !type_is_enum(base);
}

/* Returns the cost for each row of a column that is parsed. */
static Cost
value_input_cost(PlannerInfo *root, const RelOptInfo *baserel, const LakeColumn *column)
{
	Var		   *var = makeVar(baserel->relid, column->attnum, column->type_oid, column->typmod,
							  InvalidOid, 0);
	int			width = cost_default_width(column->type_oid, column->typmod);
	VariableStatData statistics;
	bool		is_guess;
	double		values;

	examine_variable(root, (Node *) var, 0, &statistics);
	values = get_variable_numdistinct(&statistics, &is_guess);
	if (HeapTupleIsValid(statistics.statsTuple))
		width = ((Form_pg_statistic) GETSTRUCT(statistics.statsTuple))->stawidth;
	ReleaseVariableStats(statistics);
	if (!is_guess && values <= DICTIONARY_VALUES)
		return 0;
	return INPUT_CALL_COST + width * INPUT_BYTE_COST;
}

/*
 * Returns the cost of parsing the values that are stored as strings, such as those of a tsvector.
 * It matters only against a source that has them in binary.  Other plans of a scan all pay it.
 */
static Cost
input_cost(PlannerInfo *root, const RelOptInfo *baserel, const LakePlan *plan)
{
	Cost		cost = 0;

	for (int i = 0; i < Min(plan->relation->column_count, baserel->max_attr); i++)
	{
		const LakeColumn *column = &plan->relation->columns[i];

		if (column->field != NULL &&
			bms_is_member(column->attnum - FirstLowInvalidHeapAttributeNumber, plan->attnums) &&
			is_parsed(column))
			cost += rows_needing(root, baserel, plan, column->attnum) *
				value_input_cost(root, baserel, column);
	}
	return cost;
}

static bool
has_external_param(Node *node, void *arg)
{
	if (node != NULL && IsA(node, Param))
		return ((Param *) node)->paramkind == PARAM_EXTERN;
	return expression_tree_walker(node, has_external_param, arg);
}

/*
 * Returns the number of files that a scan is charged for opening.  A generic plan prunes as many
 * files as a custom one, but only when it runs.  If it paid for all of them, the plan cache would
 * plan every execution, which takes several times as long as a lookup in a small table.  The
 * discount is limited, since the values can decide the order of a join, or the use of workers.
 * Partitions get none, because theirs would add up.  One file always remains, as in a custom plan
 * that finds its row.
 */
static double
files_to_charge(const RelOptInfo *baserel, const LakePlan *plan)
{
	List	   *conditions = list_concat_copy(plan->pushed, plan->widened);
	List	   *quals = extract_actual_clauses(conditions, false);

	if (IS_OTHER_REL(baserel) || !has_external_param((Node *) quals, NULL))
		return plan->planned_files;
	return Max(plan->planned_files - GENERIC_PLAN_FREE_FILES, Min(plan->planned_files, 1));
}

/* Estimates the reading of this fraction of the row groups. */
static void
estimate_reading(PlannerInfo *root, const RelOptInfo *baserel, LakePlan *plan, double fraction)
{
	double		files = files_to_charge(baserel, plan);

	plan->read_bytes = plan->planned_bytes * fraction * column_fraction(baserel, plan);
	plan->read_cost =
		files * (fraction * FILE_COST + (1 - fraction) * FILE_PROBE_COST) +
		plan->read_bytes / BLCKSZ * BLOCK_READ_COST +
		plan->planned_rows * fraction * list_length(plan->pushed) * ROW_FILTER_COST +
		document_cost(root, baserel, plan);
	if (plan->replaces_source)
		plan->read_cost += input_cost(root, baserel, plan);
}

/* Might a scan start workers because of the time that it is expected to spend reading? */
static bool
may_start_workers(const RelOptInfo *baserel, const LakePlan *plan)
{
	return baserel->consider_parallel && max_parallel_workers_per_gather > 0 &&
		plan->read_cost > Max(cost_start_workers(1), DEFAULT_PARALLEL_SETUP_COST);
}

void
cost_estimate_size(PlannerInfo *root, RelOptInfo *baserel, LakePlan *plan)
{
	bool		is_analyzed = baserel->tuples >= 0;
	double		fraction;

	/* The totals of the snapshot remain valid if its files cannot be pruned. */
	if (plan->is_unavailable ||
		(!plan_try_estimate(plan, estimate_from_metadata, baserel) && plan->planned_files == 0))
		estimate_from_catalog(baserel, plan);
	if (!plan->reads_changes)
		estimate_pending(plan);
	baserel->tuples = plan->table_rows;
	baserel->pages = Min(plan->planned_bytes / BLCKSZ, MaxBlockNumber - 1);
	estimate_rows(root, baserel, plan, is_analyzed);
	if (group_sample_request(root, baserel))
		estimate_rows(root, baserel, plan, is_analyzed);
	set_default_widths(baserel, plan);
	fraction = key_lookup_fraction(root, baserel, plan);
	estimate_reading(root, baserel, plan, fraction);
	if (may_start_workers(baserel, plan))
	{
		const Predicate *predicate = cost_planned_predicate(plan, baserel->relid);
		double		share = footer_estimate_fraction(plan, predicate);

		baserel->rows = clamp_row_est(Min(baserel->rows, plan->planned_rows * share));
		estimate_reading(root, baserel, plan, Min(fraction, share));
	}
}

void
cost_scan(PlannerInfo *root, const RelOptInfo *baserel, LakePlan *plan,
		  Cost *startup, Cost *total)
{
	QualCost	local;
	double		rows;

	cost_qual_eval(&local, extract_actual_clauses(plan->local, false), root);
	/* rows that reach the local quals */
	rows = Min(plan->planned_rows,
			   baserel->rows /
			   Max(selectivity(root, baserel, list_difference_ptr(plan->local, plan->widened)),
				   1.0e-10));
	*startup = SCAN_START_COST + local.startup +
		baserel->reltarget->cost.startup;
	*total = *startup + plan->read_cost +
		rows * (cpu_tuple_cost + local.per_tuple) +
		baserel->rows * baserel->reltarget->cost.per_tuple;
}

int
cost_parallel_workers(RelOptInfo *baserel, const LakePlan *plan)
{
	/* Columns that compress well still take time to process. */
	double		bytes = plan->read_bytes > 0 ?
		Max(plan->read_bytes, plan->planned_rows * sizeof(Datum)) : 0;
	int			workers;
	double		splits;

	/* A member without a partial path could keep its Append from having one. */
	if (plan->is_unavailable)
		return Min(max_parallel_workers_per_gather, 1);
	workers = compute_parallel_worker(baserel, ceil(bytes / BLCKSZ), -1,
									  max_parallel_workers_per_gather);
	splits = parallel_splits(plan->planned_files, plan->planned_bytes,
							 workers + 1);
	return Min(workers, Max(splits - 1, 0));
}

/* Returns the effective number of processes, like get_parallel_divisor(). */
static double
cost_parallel_divisor(int workers)
{
	double		leader = 1.0 - 0.3 * workers;

	return parallel_leader_participation && leader > 0 ? workers + leader :
		workers;
}

Cost
cost_start_workers(int workers)
{
	return parallel_setup_cost * (WORKERS_START_FACTOR + WORKER_START_FACTOR * workers);
}

/*
 * Returns a scan's share of the cost of starting workers.  The members of an append relation
 * share the workers of one Gather, but only its lake scans are charged for them.  The division is
 * approximate: some may get no partial path, and each level of partitions is counted separately.
 */
static Cost
workers_start_cost(PlannerInfo *root, const RelOptInfo *baserel, int workers)
{
	Cost		cost = cost_start_workers(workers);
	int			scans = 0;
	Index		parent;

	if (baserel->reloptkind != RELOPT_OTHER_MEMBER_REL)
		return cost;
	parent = root->append_rel_array[baserel->relid]->parent_relid;
	foreach_ptr(const AppendRelInfo, info, root->append_rel_list)
	{
		RelOptInfo *member = root->simple_rel_array[info->child_relid];

		if (info->parent_relid == parent && member != NULL &&
			plan_is_lake_rel(member) && !IS_DUMMY_REL(member))
			scans++;
	}

	/*
	 * The mirror of a transparent table is costed before it is added to the
	 * list.
	 */
	return cost / Max(scans, 1);
}

void
cost_parallel_scan(PlannerInfo *root, const RelOptInfo *baserel,
				   LakePlan *plan, int workers, double *rows, Cost *startup,
				   Cost *total)
{
	double		divisor = cost_parallel_divisor(workers);
	Cost		run_cost;

	cost_scan(root, baserel, plan, startup, total);
	run_cost = *total - *startup;
	*startup += workers_start_cost(root, baserel, workers);
	*total = *startup + run_cost / divisor;
	*rows = clamp_row_est(baserel->rows / divisor);
}

void
cost_param_scan(PlannerInfo *root, const RelOptInfo *baserel, double rows,
				const ParamScan *scan, Cost *startup, Cost *total)
{
	const LakePlan *plan = baserel->fdw_private;
	List	   *quals = list_concat_copy(plan->local, scan->local);
	double		bytes = Max(plan->read_bytes * scan->bytes_fraction,
							Min(ROW_GROUP_BYTES, plan->planned_bytes) *
							plan->read_bytes / Max(plan->planned_bytes, 1));
	QualCost	local;

	cost_qual_eval(&local, extract_actual_clauses(quals, false), root);
	*startup = RESCAN_START_COST + plan->planned_files * FILE_PRUNE_COST +
		local.startup + baserel->reltarget->cost.startup;
	*total = *startup + scan->files * FILE_COST +
		bytes / BLCKSZ * BLOCK_READ_COST +
		plan->planned_rows * bytes / Max(plan->read_bytes, 1) *
		(list_length(plan->pushed) + list_length(scan->pushed)) *
		ROW_FILTER_COST +
		rows / Max(selectivity(root, baserel, quals), 1.0e-10) *
		(cpu_tuple_cost + local.per_tuple) +
		rows * baserel->reltarget->cost.per_tuple;
}

void
cost_aggregates(const LakePlan *plan, const List *tlist, Cost *startup, Cost *total)
{
	ListCell   *cell;

	*total = SCAN_START_COST + cpu_tuple_cost;
	foreach(cell, tlist)
	{
		/* min and max read at most a part of one file, as a rule. */
		if (!castNode(Aggref, lfirst_node(TargetEntry, cell)->expr)->aggstar)
			*total += plan->read_cost / Max(plan->planned_files, 10) / list_length(tlist);
		else if (!plan->counts_rows)
			*total += plan->planned_files * FILE_COST;
	}
	*startup = *total - cpu_tuple_cost;
}
