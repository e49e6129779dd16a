/*
 * Plans that encode a Parquet export in batches or in parallel.
 *
 * The node changes the result type of the query, so it is added after planning.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "utils/lsyscache.h"

#include "pg/config/guc.h"
#include "pg/copy/copy_to.h"
#include "pg/datum/typemap.h"
#include "pg/util/compat.h"
#include "pg/vector/path/export_path.h"
#include "pg/vector/path/vector_path.h"
#include "pg/vector/path/write_path.h"

/* With less of lakefdw.write_memory for each worker, row groups would be too small. */
#define MIN_WORKER_KB (32 * 1024)

/* Only values tell an array's dimensions, and the checks of a domain may be unsafe in a worker. */
static bool
has_plain_types(TupleDesc desc)
{
	for (int i = 0; i < desc->natts; i++)
	{
		if (OidIsValid(typemap_element_oid(TupleDescAttr(desc, i)->atttypid)))
			return false;
		foreach_oid(type, typemap_contained_types(TupleDescAttr(desc, i)->atttypid))
		{
			if (get_typtype(type) == TYPTYPE_DOMAIN || get_typtype(type) == TYPTYPE_PSEUDO)
				return false;
		}
	}
	return desc->natts > 0;
}

void
export_path_choose(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output)
{
	ExportRequest *request = copy_to_request;
	Query	   *query = root->parse;
	int			workers = Min(max_parallel_workers_per_gather,
							  lake_write_memory_kb / MIN_WORKER_KB);
	Path	   *best;

	if (request == NULL || request->query != query || query->commandType != CMD_SELECT ||
		!vector_path_is_enabled(root) || !has_plain_types(request->desc) ||
		!vector_path_can_read(input))
		return;
	set_cheapest(output);
	best = vector_path_input(output);
	if (workers > 1 && output->consider_parallel && input->partial_pathlist != NIL &&
		query->sortClause == NIL && !limit_needed(query))
	{
		Path	   *partial = linitial(input->partial_pathlist);
		Cost		saving = write_path_cost(best->rows * best->pathtarget->width) *
			(workers - 1) / workers;
		double		rows = 0;

		if (vector_path_input_cost(partial) + parallel_setup_cost <
			vector_path_input_cost(best) + saving &&
			compat_disabled_nodes(partial) <= compat_disabled_nodes(best))
		{
			best = (Path *) create_gather_path(root, output, partial, partial->pathtarget,
											   NULL, &rows);
			((GatherPath *) best)->num_workers = request->workers = workers;
		}
	}
	request->is_accepted = request->workers > 0 || vector_path_has_batches(best);
	output->pathlist = list_make1(best);
}

void
export_path_finish(const Query *query, PlannedStmt *plan)
{
	const ExportRequest *request = copy_to_request;
	TargetEntry *packed;
	Plan	  **input = &plan->planTree;
	CustomScan *scan;

	if (request == NULL || request->query != query || !request->is_accepted)
		return;
	packed = makeTargetEntry((Expr *) makeNullConst(BYTEAOID, -1, InvalidOid), 1, NULL, false);
	scan = makeNode(CustomScan);
	if (request->workers > 0)
	{
		Plan	   *gather = &castNode(Gather, plan->planTree)->plan;

		gather->targetlist =
			list_make1(makeTargetEntry((Expr *) makeVarFromTargetEntry(OUTER_VAR, packed), 1,
									   NULL, false));
		input = &gather->lefttree;

		/* The ID has to be unique only below the Gather. */
		scan->scan.plan.plan_node_id = gather->plan_node_id;
		scan->scan.plan.parallel_aware = true;
	}
	for (int i = 0; i < request->desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(request->desc, i);
		Const	   *value = makeNullConst(column->atttypid, column->atttypmod,
										  column->attcollation);

		scan->custom_scan_tlist = lappend(scan->custom_scan_tlist,
										  makeTargetEntry((Expr *) value, i + 1,
														  NameStr(column->attname), false));
	}
	scan->scan.plan.targetlist = list_make1(packed);
	scan->methods = GetCustomScanMethods(VECTOR_EXPORT_NAME, false);
	scan->custom_plans = list_make1(*input);
	scan->custom_exprs = list_make2(NIL, NIL);
	scan->custom_private = list_make3(makeBoolean(false), makeInteger(request->codec),
									  makeInteger(Max(request->workers, 1)));
	*input = &scan->scan.plan;
}
