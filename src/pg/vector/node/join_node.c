/*
 * The executor node for vectorized hash joins.
 *
 * This file has the node's callbacks.  join_build.c reads the build side, and
 * join_output.c matches the probe side against it.
 */
#include "postgres.h"

#include "catalog/pg_operator.h"
#include "nodes/extensible.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/memutils.h"

#include "pg/util/compat.h"
#include "pg/vector/expr/projection.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/node/join_node.h"
#include "pg/vector/node/join_output.h"
#include "pg/vector/node/join_search.h"
#include "pg/vector/node/join_state.h"
#include "pg/vector/node/plan_source.h"
#include "pg/vector/node/runtime_filter.h"
#include "pg/vector/node/shared_source.h"

#define PROBE_CHILD 0
#define BUILD_CHILD 1

/* A partition with this many build rows from each process stays in the CPU cache. */
#define PARTITION_ROWS 8192
#define MIN_SHARED_BITS 5

/* A semi join returns the first pair of each row, as PostgreSQL's does. */
static const JoinRules join_rules[] = {
	[VECTOR_JOIN_INNER] = {"Inner", .returns_pairs = true},
	[VECTOR_JOIN_LEFT] = {"Left", .returns_pairs = true, .keeps_probe = true},
	[VECTOR_JOIN_RIGHT] = {"Right", .returns_pairs = true, .keeps_build = true},
	[VECTOR_JOIN_FULL] = {"Full", .returns_pairs = true, .keeps_probe = true, .keeps_build = true},
	[VECTOR_JOIN_SEMI] = {"Semi", .returns_pairs = true, .once_per_probe = true},
	[VECTOR_JOIN_ANTI] = {"Anti", .keeps_probe = true, .once_per_probe = true},
	[VECTOR_JOIN_RIGHT_SEMI] = {"Right Semi", .returns_pairs = true, .once_per_build = true},
	[VECTOR_JOIN_RIGHT_ANTI] = {"Right Anti", .keeps_build = true, .once_per_build = true},
};

static List *
hash_clauses(const VectorJoin *join)
{
	return linitial(vector_node_exprs(&join->node));
}

static List *
join_quals(const VectorJoin *join)
{
	return lsecond(vector_node_exprs(&join->node));
}

static List *
search_conditions(const VectorJoin *join)
{
	return lthird(vector_node_exprs(&join->node));
}

/* A join without hash clauses has a constant key, which makes it a nested loop. */
static List *
key_clauses(const VectorJoin *join)
{
	Expr	   *key;

	if (hash_clauses(join) != NIL)
		return hash_clauses(join);
	key = (Expr *) makeBoolConst(false, false);
	return list_make1(make_opclause(BooleanEqualOperator, BOOLOID, false, key, key, InvalidOid,
									InvalidOid));
}

/*
 * Passes a filter of a join above us to the side that has the column. The side of
 * a semi or anti join that is only tested for matches must stay complete. So must
 * the nullable side of an outer join, or the expressions above us would see
 * null-extended rows that do not exist.
 */
static bool
join_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	VectorJoin *join = vector_node_of(VectorJoin, source);

	if (column < join->build.first_attribute)
		return !join->rules->once_per_build && !join->rules->keeps_build &&
			batch_source_add_filter(join->probe.input, join->probe.columns[column], filter);
	if (join->rules->once_per_probe || join->rules->keeps_probe ||
		!batch_source_add_filter(join->build.input,
								 join->build.columns[column - join->build.first_attribute], filter))
		return false;
	join->build_filters = lappend(join->build_filters, filter);
	return true;
}

/* ---- setup ---- */

/* Sets up a side.  needed has the scan tuple's attributes that are used. */
static ExprScope *
set_up_side(VectorJoin *join, JoinSide *side, int child, int first_attribute,
			const Bitmapset *needed)
{
	const Plan *plan = list_nth(vector_node_plan(&join->node)->custom_plans, child);
	int			width = list_length(plan->targetlist);
	ExprScope  *scope = expr_scope_create(&join->node.state.ss, first_attribute);
	List	   *exprs = NIL;

	side->first_attribute = first_attribute;
	side->reader.memory = &join->node.memory;
	side->types = palloc(sizeof *side->types * (join->key_count + width));
	side->columns = memset(palloc(sizeof *side->columns * width), -1,
						   sizeof *side->columns * width);
	foreach_ptr(const OpExpr, clause, key_clauses(join))
	{
		Expr	   *key = list_nth(clause->args, child);
		VectorExpr *expr = vector_expr_compile(scope, key);

		if (vector_expr_column(expr) >= 0)
			side->columns[vector_expr_column(expr)] = list_length(exprs);
		side->types[list_length(exprs)] =
			&vector_type_create_key(exprType((Node *) key), clause->opno,
									clause->inputcollid)->words;
		exprs = lappend(exprs, expr);
	}
	for (int i = 0; i < width; i++)
	{
		if (side->columns[i] >= 0 || !bms_is_member(first_attribute + i, needed))
			continue;
		side->columns[i] = list_length(exprs);
		side->types[list_length(exprs)] =
			&vector_type_create(exprType((Node *)
										 vector_node_attribute(&join->node,
															   first_attribute + i)))->words;
		exprs = lappend(exprs, vector_expr_for_column(i));
	}
	side->column_count = list_length(exprs);
	side->input = projection_create(scope, plan_source_create(&join->node, child), NIL, exprs);
	side->spilled = vector_node_spill_source(&side->spill);
	return scope;
}

static void
set_up_filters(VectorJoin *join)
{
	for (int key = 0; key < list_length(hash_clauses(join)) && !join->rules->keeps_probe; key++)
	{
		RuntimeFilter *filter = runtime_filter_create((const VectorType *) join->build.types[key],
													  key);

		if (filter != NULL && batch_source_add_filter(join->probe.input, key, filter))
			join->filters = lappend(join->filters, filter);
	}
}

static void
set_up_sharing(VectorJoin *join)
{
	const Plan *build = lsecond(vector_node_plan(&join->node)->custom_plans);
	int			bits = MIN_SHARED_BITS;

	while (bits < MAX_PARTITION_BITS && build->plan_rows > PARTITION_ROWS << bits)
		bits++;
	join->build.shared = shared_source_create(join->build.types, join->build.column_count,
											  join->key_count, bits, join->filters != NIL);
	join->probe.shared = shared_source_create(join->probe.types, join->probe.column_count,
											  join->key_count, bits, false);
	join->node.shared_sources = list_make2(join->build.shared, join->probe.shared);
}

static void
join_begin(CustomScanState *state, EState *estate, int eflags)
{
	VectorJoin *join = (VectorJoin *) state;
	const CustomScan *plan = vector_node_plan(&join->node);
	int			probe_width = list_length(((Plan *) linitial(plan->custom_plans))->targetlist);
	Bitmapset  *needed = bms_join(vector_node_output_columns(&join->node),
								  vector_node_references(join_quals(join)));

	vector_node_begin(&join->node, eflags);
	join->node.source = (BatchSource) {join_output_next, join_output_fetch, NULL, join_add_filter};
	join->rules = &join_rules[intVal(vector_node_private(&join->node, VECTOR_PRIVATE_MODE))];
	join->matches.once_per_probe = join->rules->once_per_probe;
	join->matches.once_per_build = join->rules->once_per_build;
	join->key_count = list_length(key_clauses(join));
	set_up_side(join, &join->probe, PROBE_CHILD, 0, needed);
	join->build_has_params =
		set_up_side(join, &join->build, BUILD_CHILD, probe_width, needed)->has_params;
	set_up_filters(join);
	if (plan->scan.plan.parallel_aware)
		set_up_sharing(join);
	join->scope = expr_scope_create(&state->ss, 0);
	join->search = join_search_create(join, search_conditions(join));
	join->build_has_params |= join->scope->has_params;
	join->quals = vector_expr_compile_list(join->scope, join_quals(join));
	join->table_context = AllocSetContextCreate(CurrentMemoryContext, "lake join table",
												ALLOCSET_DEFAULT_SIZES);
	join->spill_context = AllocSetContextCreate(CurrentMemoryContext, "lake join partitions",
												ALLOCSET_DEFAULT_SIZES);
}

static void
join_rescan(CustomScanState *state)
{
	VectorJoin *join = (VectorJoin *) state;
	const PlanState *build = list_nth(state->custom_ps, BUILD_CHILD);

	join->step = JOIN_STEP_START;
	batch_reader_rewind(&join->probe.reader);
	batch_reader_rewind(&join->build.reader);
	expr_scope_rewind(join->scope);
	batch_source_rewind(join->probe.input);
	batch_source_rewind(join->build.input);
	vector_node_rescan(&join->node);
	if (build->chgParam != NULL || join->build_has_params || state->ss.ps.plan->parallel_aware)
		join->is_reusable = false;
}

static void
join_end(CustomScanState *state)
{
	VectorJoin *join = (VectorJoin *) state;

	if (join->table != NULL)
		join_table_discard(join->table);
	MemoryContextDelete(join->table_context);
	MemoryContextDelete(join->spill_context);
	vector_node_end(state);
}

/* ---- EXPLAIN ---- */

static void
explain_search(VectorJoin *join, List *ancestors, ExplainState *es)
{
	List	   *conditions = search_conditions(join);
	List	   *arms = NIL;
	ListCell   *cell;

	foreach(cell, conditions)
	{
		if (IsA(lfirst(cell), List))
			arms = lappend(arms, make_ands_explicit(lfirst(cell)));
	}
	if (arms != NIL)
		conditions = list_length(arms) > 1 ? list_make1(make_orclause(arms)) : arms;
	vector_node_explain_quals(&join->node, "Search Cond", conditions, ancestors, es);
}

static void
join_explain(CustomScanState *state, List *ancestors, ExplainState *es)
{
	VectorJoin *join = (VectorJoin *) state;
	const Instrumentation *instrument = state->ss.ps.instrument;

	ExplainPropertyText("Join Type", join->rules->name, es);
	vector_node_explain_quals(&join->node, "Hash Cond", hash_clauses(join), ancestors, es);
	explain_search(join, ancestors, es);
	vector_node_explain_quals(&join->node, "Join Filter", join_quals(join), ancestors, es);
	if (es->analyze && instrument != NULL && instrument->nfiltered2 > 0)
		ExplainPropertyFloat("Rows Removed by Join Filter", NULL,
							 instrument->nfiltered2 / Max(instrument->nloops, 1), 0, es);
	vector_node_explain(state, ancestors, es);
}

void
join_node_init(void)
{
	static const CustomExecMethods methods = {
		.CustomName = VECTOR_JOIN_NAME,
		.BeginCustomScan = join_begin,
		.EndCustomScan = join_end,
		.ReScanCustomScan = join_rescan,
		.ExplainCustomScan = join_explain
	};

	vector_node_register(&methods, sizeof(VectorJoin));
}
