/*
 * What a scan reads under the current values: the version that its selector
 * names, and of that the predicate, columns and files.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "access/sysattr.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "compute/predicate.h"
#include "pg/datum/converter.h"
#include "pg/datum/to_datum.h"
#include "pg/executor/scan/changelog_input.h"
#include "pg/executor/scan/changelog_scan.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_filter.h"
#include "pg/executor/scan/scan_pending.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/pending/open_relation.h"
#include "pg/pushdown/plan_private.h"
#include "pg/pushdown/quals.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"
#include "table/handle.h"

/* ---- values of expressions in pushed quals ---- */

static ExprState *
value_state(LakeScan *scan, Expr *expr)
{
	ListCell   *cell;
	ScanValue  *value;
	MemoryContext old_context;

	foreach(cell, scan->values)
	{
		value = lfirst(cell);
		if (value->expr == expr)
			return value->state;
	}
	old_context = MemoryContextSwitchTo(scan->context);
	value = palloc(sizeof *value);
	value->expr = expr;
	value->state = ExecInitExpr(expr, &scan->node->ss.ps);
	scan->values = lappend(scan->values, value);
	MemoryContextSwitchTo(old_context);
	return value->state;
}

/*
 * Is there a parameter whose value is not known without executing something?
 * EXPLAIN (GENERIC_PLAN) comes without any.
 */
static bool
has_open_parameter(Node *node, void *arg)
{
	const LakeScan *scan = arg;

	if (node == NULL)
		return false;
	if (IsA(node, Param))
		return ((Param *) node)->paramkind == PARAM_EXEC ||
			scan->node->ss.ps.state->es_param_list_info == NULL;
	return expression_tree_walker(node, has_open_parameter, arg);
}

/* the PushValue of the executor */
static bool
scan_value(void *arg, Expr *expr, Datum *value, bool *is_null)
{
	LakeScan   *scan = arg;

	if (scan->explain_only && has_open_parameter((Node *) expr, scan))
		return false;
	*value = ExecEvalExprSwitchContext(value_state(scan, expr),
									   scan->node->ss.ps.ps_ExprContext,
									   is_null);
	return true;
}

bool
scan_collect_parameters(Node *node, void *arg)
{
	Bitmapset **parameters = arg;

	if (node == NULL)
		return false;
	if (IsA(node, Param) && ((Param *) node)->paramkind == PARAM_EXEC)
		*parameters = bms_add_member(*parameters, ((Param *) node)->paramid);
	return expression_tree_walker(node, scan_collect_parameters, arg);
}

/* ---- binding: quals to predicate, columns, files ---- */

/*
 * The predicate under the current values.  A qual that cannot be pushed after
 * all (its value has no exact image, a column's type changed since planning)
 * is evaluated here, row by row.
 */
static void
bind_quals(LakeScan *scan)
{
	PushScope	scope = {
		.arena = lake_arena_of(scan->bind_context),
		.relation = scan->feed != NULL ? scan_feed_relation(scan) :
		scan->relation,
		.varno = scan->feed != NULL ? INDEX_VAR :
		((Scan *) scan->node->ss.ps.plan)->scanrelid,
		.value = scan_value,
		.value_arg = scan,
	};
	Predicate **children;
	Predicate  *predicate;
	int			count = 0;

	scan->has_unknown = false;
	scan->has_local = false;
	children = lake_alloc_array(scope.arena, scan->qual_count + 1,
								sizeof *children);
	for (int i = 0; i < scan->qual_count; i++)
	{
		ScanQual   *qual = &scan->quals[i];
		PushResult	result = pushdown_qual(&scope, qual->clause,
										   &children[count]);

		qual->is_local = result == PUSH_NO;
		if (result == PUSH_DONE)
			count++;
		else if (result == PUSH_LATER)
			scan->has_unknown = true;
		else
		{
			scan->has_local = true;
			if (qual->local == NULL)
			{
				MemoryContextSwitchTo(scan->context);
				qual->local = ExecInitQual(list_make1(qual->clause),
										   &scan->node->ss.ps);
				MemoryContextSwitchTo(scan->bind_context);
			}
		}
	}
	predicate = predicate_normalize(scope.arena,
									predicate_combine(scope.arena,
													  PREDICATE_AND,
													  children, count));
	scan->predicate = predicate->op == PREDICATE_TRUE ? NULL : predicate;
}

/* what the plan wants, and what quals evaluated here need */
static List *
returned_attnums(const LakeScan *scan)
{
	Index		varno = ((Scan *) scan->node->ss.ps.plan)->scanrelid;
	Bitmapset  *attnums = NULL;
	List	   *result = NIL;
	int			member = -1;
	ListCell   *cell;

	/* a feed's rows have the columns of quals in any case */
	if (!scan->has_local || scan->feed != NULL)
		return scan->attnums;
	foreach(cell, scan->attnums)
		attnums = bms_add_member(attnums, lfirst_int(cell) -
								 FirstLowInvalidHeapAttributeNumber);
	for (int i = 0; i < scan->qual_count; i++)
	{
		if (scan->quals[i].is_local)
			pull_varattnos((Node *) scan->quals[i].clause, varno, &attnums);
	}
	while ((member = bms_next_member(attnums, member)) >= 0)
		result = lappend_int(result, member +
							 FirstLowInvalidHeapAttributeNumber);
	return result;
}

static ColumnConverter *
converter(LakeScan *scan, const LakeColumn *column)
{
	ColumnConverter **place = &scan->converters[column->attnum - 1];

	if (*place == NULL)
		*place = column_converter_create(scan->open_context, column->field->type,
										 column->type_oid, column->typmod,
										 column->name);
	return *place;
}

static void
bind_columns(LakeScan *scan)
{
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	List	   *unused = list_nth(plan->fdw_private, LAKE_PRIVATE_UNUSED);
	List	   *attnums = returned_attnums(scan);
	int			position = 0;
	ListCell   *cell;

	scan->column_count = 0;
	scan->columns = palloc0(sizeof(ScanColumn) * (list_length(attnums) + 1));
	foreach(cell, attnums)
	{
		int			attnum = lfirst_int(cell);
		ScanColumn *column = &scan->columns[scan->column_count];
		const LakeColumn *source;

		/* the slot has it by itself */
		if (attnum == SelfItemPointerAttributeNumber)
			continue;
		/* a column of the feed's */
		if (attnum == 0)
		{
			position++;
			continue;
		}
		source = &scan->relation->columns[attnum - 1];
		column->attribute = scan->is_exact ? position++ : attnum - 1;
		/* a column that was dropped since planning reads as NULL */
		if (source->field == NULL)
			continue;
		column->source = source;
		column->converter = converter(scan, source);
		column->is_unused = list_member_int(unused, attnum);
		if (column->is_unused)
			column_converter_ignore_domains(column->converter);
		column->values = palloc(sizeof(Datum) * SCAN_RUN_ROWS);
		column->nulls = palloc(sizeof(bool) * SCAN_RUN_ROWS);
		scan->column_count++;
	}
}

static void
bind_files(LakeScan *scan)
{
	LakeRelation *relation = scan->relation;
	uint64		bytes_before = relation->store->bytes_read;
	LakeArena  *arena = lake_arena_of(scan->bind_context);

	scan->plan = NULL;
	/* those of a changelog are found part by part */
	if (scan->changes != NULL)
		return;
	if (relation->snapshot != NULL)
		scan->plan = relation->table->format->plan(arena, relation->table,
												   relation->store,
												   relation->snapshot,
												   scan->predicate);
	scan->plan_bytes += relation->store->bytes_read - bytes_before;
	pending_scan_bind(scan);
}

void
scan_unbind(LakeScan *scan)
{
	scan->counters = scan_counters(scan);
	scan->reader = NULL;
	scan->plan = NULL;
	scan->pending = NULL;
	scan->columns = NULL;
	scan->filters = NIL;
	scan->is_bound = false;
	if (scan->changes != NULL)
		changelog_scan_forget(scan->changes);
	MemoryContextReset(scan->bind_context);
}

/* ---- opening: selector to version ---- */

Oid
scan_relid(const LakeScan *scan)
{
	const ForeignScanState *node = scan->node;
	const ForeignScan *plan = (ForeignScan *) node->ss.ps.plan;
	int			rtindex;

	if (node->ss.ss_currentRelation != NULL)
		return RelationGetRelid(node->ss.ss_currentRelation);
	if (scan->feed != NULL)
		return scan->feed->relid;
	rtindex = bms_next_member(compat_scan_relids(plan), -1);
	return exec_rt_fetch(rtindex, node->ss.ps.state)->relid;
}

/* what it points to lives until the next row */
static void
evaluate_selector(LakeScan *scan, LakeSelector *selector)
{
	ExprContext *econtext = scan->node->ss.ps.ps_ExprContext;
	MemoryContext old_context =
		MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);
	bool		is_null;
	Datum		value;

	if (scan->feed != NULL)
		value = scan_feed_part(scan->feed, &is_null);
	else
		value = ExecEvalExpr(scan->selector_state, econtext, &is_null);
	if (scan->changes != NULL)
		changelog_scan_set_part(scan->changes, value, is_null, selector);
	else
		time_travel_value(scan->selector, value, is_null, selector);
	MemoryContextSwitchTo(old_context);
}

static bool
is_same_selector(const LakeSelector *a, const LakeSelector *b)
{
	if (a->kind != b->kind)
		return false;
	if (a->kind == LAKE_SELECT_REF)
		return strcmp(a->ref, b->ref) == 0;
	return a->snapshot_id == b->snapshot_id && a->time_us == b->time_us;
}

void
scan_open_version(LakeScan *scan, const LakeSelector *selector,
				  const TableHandle *handle)
{
	LakeOpen	how = {
		.snapshot = scan->node->ss.ps.state->es_snapshot,
		.selector = selector,
		.handle = handle
	};
	MemoryContext old_context = MemoryContextSwitchTo(scan->open_context);
	LakeRelation *relation;

	relation = lake_relation_open(scan_relid(scan), &how);
	scan->converters = palloc0(sizeof *scan->converters *
							   Max(relation->column_count, 1));
	scan->title = relation->snapshot == NULL ? relation->name :
		psprintf("%s at snapshot " INT64_FORMAT, relation->name,
				 relation->snapshot->id);
	scan->relation = relation;
	scan->plan_bytes += relation->store->bytes_read;
	MemoryContextSwitchTo(old_context);
}

static void
close_relation(LakeScan *scan)
{
	scan_unbind(scan);
	scan->bytes_before += scan->relation->store->bytes_read;
	scan->hits_before = scan_cache_hits(scan);
	scan->relation = NULL;
	scan->title = NULL;
	scan->converters = NULL;
	scan->deletes = NULL;
	MemoryContextReset(scan->open_context);
}

/* opens the relation under the selector's value, unless it is open so */
static void
apply_selector(LakeScan *scan)
{
	LakeSelector selector;

	if (scan->explain_only &&
		(scan->selector_is_open ||
		 has_open_parameter((Node *) scan->selector, scan)))
		return;
	evaluate_selector(scan, &selector);
	if (scan->relation == NULL)
		scan_open_version(scan, &selector, NULL);
	else if (!is_same_selector(&scan->relation->selector, &selector))
	{
		close_relation(scan);
		scan_open_version(scan, &selector, NULL);
	}
	scan->selector_is_stale = false;
}

void
scan_open(LakeScan *scan)
{
	if (scan->relation == NULL || scan->selector_is_stale)
		apply_selector(scan);
}

void
scan_selector(LakeScan *scan, LakeSelector *selector)
{
	if (scan->selector_is_open)
		evaluate_selector(scan, selector);
	else
		*selector = scan->relation->selector;
}

void
scan_begin_relation(LakeScan *scan)
{
	bool		is_open = IsParallelWorker() &&
		scan->node->ss.ps.plan->parallel_aware;
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	List	   *function = list_nth(plan->fdw_private, LAKE_PRIVATE_SELECTOR);
	List	   *feed;
	AclResult	result;

	if (function == NIL)
	{
		if (!is_open)
			scan_open_version(scan, NULL, NULL);
		return;
	}
	/* as the executor does for functions that are called */
	result = compat_function_aclcheck(linitial_oid(function), GetUserId());
	if (result != ACLCHECK_OK)
		aclcheck_error(result, OBJECT_FUNCTION,
					   get_func_name(linitial_oid(function)));
	InvokeFunctionExecuteHook(linitial_oid(function));
	feed = list_nth(plan->fdw_private, LAKE_PRIVATE_FEED);
	if (feed != NIL)
	{
		scan_feed_begin(scan, lsecond_oid(function), feed,
						list_nth(plan->fdw_private, LAKE_PRIVATE_ATTNUMS));
		scan->changes = changelog_scan_create(scan->context);
		scan->selector_is_open = true;
		return;
	}
	scan->selector = linitial(plan->fdw_exprs);
	if (exprType((Node *) scan->selector) == BYTEAOID)
		scan->changes = changelog_scan_create(scan->context);
	/* Subplans have slots, which the executor clears after the scan ends. */
	MemoryContextSwitchTo(scan->node->ss.ps.state->es_query_cxt);
	scan->selector_state = ExecInitExpr(scan->selector, &scan->node->ss.ps);
	MemoryContextSwitchTo(scan->context);
	scan_collect_parameters((Node *) scan->selector, &scan->selector_params);
	scan->selector_is_open = is_open || scan->selector_params != NULL ||
		contain_subplans((Node *) scan->selector);
	if (!scan->selector_is_open)
		apply_selector(scan);
}

/* selector, predicate, columns and files under the current values */
void
scan_bind(LakeScan *scan)
{
	TupleTableSlot *slot = scan->slot;
	MemoryContext old_context;
	LakeErrorContext frame;

	scan_open(scan);
	if (scan->relation == NULL || scan->is_bound)
		return;
	lake_context_push(&frame, "planning the scan of", scan->title);
	old_context = MemoryContextSwitchTo(scan->bind_context);
	bind_quals(scan);
	bind_columns(scan);
	scan_filter_bind(scan);
	bind_files(scan);
	MemoryContextSwitchTo(old_context);
	lake_context_pop(&frame);

	/* attributes that the scan does not return stay NULL from here on */
	ExecClearTuple(slot);
	memset(slot->tts_isnull, true, slot->tts_tupleDescriptor->natts);
	scan->is_bound = true;
}
