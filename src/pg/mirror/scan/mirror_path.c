/*
 * Paths that read a mirror: its lake table, followed by the source's queued rows.
 *
 * Both are scans of the same relation, under an Append.  Unlike a UNION ALL, this keeps the
 * table's statistics, and vector nodes, run-time filters and top-N scans already see through it.
 * The lake scan passes itself to the other in an executor parameter.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "nodes/extensible.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "optimizer/paramassign.h"
#include "optimizer/pathnode.h"
#include "optimizer/plancat.h"
#include "optimizer/restrictinfo.h"
#include "parser/parsetree.h"
#include "storage/bufmgr.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/mirror/cold/cold_keys.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/scan/lake_exclusion.h"
#include "pg/mirror/scan/mirror_path.h"
#include "pg/mirror/scan/queue_limit.h"
#include "pg/mirror/scan/queue_scan.h"
#include "pg/mirror/scan/scan_mirror.h"
#include "pg/mirror/transparency.h"
#include "pg/pushdown/evaluation.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* The cost of decoding a lake row's key and testing it, as a multiple of cpu_operator_cost */
#define PROBE_COST 0.8

typedef struct ReplicaPlan
{
	bool		has_key;
	int			param;			/* passes the lake scan to the queue scan */
	double		queued_rows;
} ReplicaPlan;

/* Returns why a query reads a relation, assuming that it is a mirror. */
static MirrorUse
find_use(PlannerInfo *root, const RelOptInfo *rel, const LakePlan *plan)
{
	const RangeTblEntry *rte = planner_rt_fetch(rel->relid, root);

	if (!replica_is_read_for_source(rte))
		return plan->replaces_source ? MIRROR_USE_INSTEAD : MIRROR_USE_NAMED;
	return strcmp(rte->enrname, REPLICA_ALL_ROWS) == 0 ? MIRROR_USE_ALL_ROWS : MIRROR_USE_OLD_ROWS;
}

/* Is this a search for cold rows, which has no use for those of the source? */
static bool
omits_source(PlannerInfo *root, const RelOptInfo *rel)
{
	return strings_equal(planner_rt_fetch(rel->relid, root)->enrname, REPLICA_COLD_ROWS);
}

/* Would the quals exclude the old rows of a transparent table, if the query started now? */
static bool
probably_excludes_old_rows(PlannerInfo *root, const RelOptInfo *rel, const Mirror *mirror)
{
	Snapshot	snapshot = ActiveSnapshotSet() ? GetActiveSnapshot() : GetTransactionSnapshot();
	Boundary	boundary = transparency_boundary(mirror, snapshot);
	Node	   *quals = (Node *) extract_actual_clauses(rel->baserestrictinfo, false);
	PushScope	constants = {.varno = rel->relid, .value = pushdown_constant};

	quals = evaluation_estimate(root, quals);
	return lake_is_excluded(mirror, &boundary, (List *) quals, constants);
}

/* Does a qual equate a column of the relation with a value that is the same for all rows? */
static bool
has_equality(const RelOptInfo *rel, AttrNumber attnum)
{
	foreach_node(RestrictInfo, info, rel->baserestrictinfo)
	{
		const OpExpr *qual = (const OpExpr *) info->clause;

		if (!is_opclause(qual) || list_length(qual->args) != 2 ||
			get_oprrest(qual->opno) != F_EQSEL)
			continue;
		for (int side = 0; side < 2; side++)
		{
			const Var  *column = (const Var *) strip_implicit_coercions(list_nth(qual->args, side));

			if (IsA(column, Var) && column->varattno == attnum &&
				is_pseudo_constant_clause(list_nth(qual->args, 1 - side)))
				return true;
		}
	}
	return false;
}

/* Do the quals give the source's key?  The mirror's key also has the tiering column. */
static bool
is_lookup_by_key(const RelOptInfo *rel, const Mirror *mirror)
{
	List	   *key = mirror->has_key ? mirror_columns(mirror->queue) : NIL;

	if (list_length(key) > 1 && mirror->tiering_column != NULL)
		key = list_delete(key, makeString(pstrdup(mirror->tiering_column)));
	foreach_node(String, name, key)
	{
		if (!has_equality(rel, get_attnum(mirror->target, name->sval)))
			return false;
	}
	return key != NIL;
}

/* Does the summary of keys decide whether the scan needs the lake? */
static bool
has_key_boundary(const RelOptInfo *rel)
{
	foreach_node(RestrictInfo, info, rel->baserestrictinfo)
	{
		if (lake_key_boundary(info->clause) != NULL)
			return true;
	}
	return false;
}

/* Do the quals give another unique column of the source?  The boundary then depends on it. */
static bool
is_lookup_by_unique_column(const RelOptInfo *rel, const Mirror *mirror)
{
	if (!has_key_boundary(rel))
		return false;
	foreach_ptr(const ColdKey, key, cold_keys_of(mirror->source, mirror->source))
	{
		const Var  *column;

		if (!OidIsValid(key->index) || key->predicate != NULL || list_length(key->parts) != 1 ||
			bms_membership(key->columns) != BMS_SINGLETON)
			continue;
		column = (const Var *) ((const KeyPart *) linitial(key->parts))->value;
		if (IsA(column, Var) &&
			has_equality(rel, get_attnum(mirror->target,
										 get_attname(mirror->source, column->varattno, false))))
			return true;
	}
	return false;
}

/*
 * Does a query want only its newest rows, or a page of keys?  See the cutoff in source_limit.c.
 * Old rows can be needed after all, and a join that expected none could then take very long.
 */
static bool
wants_first_rows(const PlannerInfo *root, const RelOptInfo *rel)
{
	if (bms_membership(root->all_baserels) == BMS_MULTIPLE)
		return false;
	foreach_node(RestrictInfo, info, rel->baserestrictinfo)
	{
		const BooleanTest *test = (const BooleanTest *) info->clause;

		if (!IsA(test, BooleanTest) || !is_opclause(test->arg) ||
			!IsA(get_leftop(test->arg), Param))
			continue;
		if (get_oprrest(((const OpExpr *) test->arg)->opno) == F_SCALARGTSEL ||
			has_key_boundary(rel))
			return root->limit_tuples > 0;
	}
	return false;
}

/* Is this a search for the cold rows with some keys, and nothing else, as for a foreign key? */
static bool
is_plain_key_check(PlannerInfo *root, const RelOptInfo *rel)
{
	return omits_source(root, rel) && bms_equal(rel->relids, root->all_baserels) &&
		has_key_boundary(rel);
}

/*
 * Prepares the scan of a transparent table's old rows.  If estimates could not improve the plan, as
 * when the scan returns at most one row, the lake table is not opened for them, and only the
 * executor needs to check the mirror.  Queued rows are not estimated, since the source's own scan
 * returns most of them.
 */
static void
prepare_old_rows(PlannerInfo *root, RelOptInfo *rel, LakePlan *plan, const Mirror *mirror)
{
	plan->need = NEED_POSSIBLE;
	plan->is_unavailable = is_lookup_by_key(rel, mirror) || wants_first_rows(root, rel) ||
		is_lookup_by_unique_column(rel, mirror) || is_plain_key_check(root, rel) ||
		probably_excludes_old_rows(root, rel, mirror);
	if (plan->is_unavailable)
		rel->tuples = rel->pages = 0;
	else
		(void) mirror_of_target(mirror->target);
}

/* Is the whole statement a SELECT of one row by its key?  It has only one reasonable plan. */
static bool
is_lone_lookup(const PlannerInfo *root, const RelOptInfo *rel, const Mirror *mirror)
{
	return root->parent_root == NULL && root->parse->commandType == CMD_SELECT &&
		bms_equal(rel->relids, root->all_baserels) && is_lookup_by_key(rel, mirror);
}

/* Is the relation no mirror, or one whose source does not contribute to this scan? */
static bool
reads_only_lake(const PlannerInfo *root, const RelOptInfo *rel, const LakePlan *plan)
{
	const LakeRelation *relation = plan->relation;
	const MirrorWriter *writer = mirror_writer_of(relation->relid);

	if (!relation->is_replica || relation->options->selector.kind != LAKE_SELECT_CURRENT)
		return true;

	/* A change of cold rows fails if the source's half returns a row to it. */
	if (bms_is_member(rel->relid, root->all_result_relids) &&
		(mirror_tiering_column(relation->relid) == NULL || root->parse->mergeActionList != NIL))
		return true;
	return (writer != NULL && !writer->reads_cold_rows) ||
		mirror_get(relation->relid)->phase == MIRROR_DETACHED;
}

void
mirror_path_prepare(PlannerInfo *root, RelOptInfo *rel, LakePlan *plan)
{
	MirrorUse	use = find_use(root, rel, plan);
	const Mirror *mirror;
	Relation	queue;
	BlockNumber pages;
	double		visible_fraction;

	if ((use == MIRROR_USE_NAMED || use == MIRROR_USE_INSTEAD) && reads_only_lake(root, rel, plan))
		return;
	mirror = use == MIRROR_USE_OLD_ROWS ? mirror_get(plan->relation->relid) :
		mirror_of_target(plan->relation->relid);
	plan->replica = palloc(sizeof *plan->replica);
	*plan->replica = (ReplicaPlan) {mirror->has_key, assign_special_exec_param(root)};
	plan->replica_private = list_make3_int(plan->replica->param, use, omits_source(root, rel));
	if (use == MIRROR_USE_OLD_ROWS)
	{
		prepare_old_rows(root, rel, plan, mirror);
		return;
	}

	/* The source can stand in for a lake table that cannot be opened. */
	plan->need = NEED_PROBABLE;
	if (use == MIRROR_USE_NAMED && is_lone_lookup(root, rel, mirror))
	{
		plan->is_unavailable = true;
		rel->tuples = rel->pages = 0;
	}
	queue = table_open(mirror->queue, NoLock);
	estimate_rel_size(queue, NULL, &pages, &plan->replica->queued_rows, &visible_fraction);
	/* That estimate assumes at least ten pages before the first VACUUM. */
	plan->replica->queued_rows *= RelationGetNumberOfBlocks(queue) / Max(pages, 1.0);
	table_close(queue, NoLock);
}

/* Returns the columns that the expressions need, as an integer list. */
static List *
needed_columns(const RelOptInfo *rel, Node *exprs)
{
	const LakeRelation *relation = ((const LakePlan *) rel->fdw_private)->relation;
	Bitmapset  *used = NULL;
	List	   *attnums = NIL;

	pull_varattnos(exprs, rel->relid, &used);
	for (int i = 1; i <= relation->column_count; i++)
	{
		if (OidIsValid(get_atttype(relation->relid, i)) &&
			(bms_is_member(i - FirstLowInvalidHeapAttributeNumber, used) ||
			 bms_is_member(InvalidAttrNumber - FirstLowInvalidHeapAttributeNumber, used)))
			attnums = lappend_int(attnums, i);
	}
	return attnums;
}

/* Creates the plan of the queue scan; see QueuePrivate. */
static Plan *
create_queue_plan(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist,
				  List *clauses, List *children)
{
	const LakePlan *plan = rel->fdw_private;
	CustomScan *scan = makeNode(CustomScan);
	List	   *quals = extract_actual_clauses(clauses, false);

	scan->methods = GetCustomScanMethods(QUEUE_SCAN_NAME, false);
	scan->flags = path->flags;
	scan->scan.scanrelid = rel->relid;
	scan->scan.plan.targetlist = tlist;
	scan->scan.plan.qual = quals;
	scan->custom_private =
		list_make3(makeInteger(plan->replica->param),
				   needed_columns(rel, (Node *) list_make2(path->path.pathtarget->exprs, quals)),
				   plan->replaces_source ? NIL : queue_limit_find(root, rel));
	return &scan->scan.plan;
}

/*
 * Returns the path for the source's half that goes with a path for the lake's half.  Its cost
 * includes the lake scan's work to hide the queued keys.
 */
static Path *
create_queue_path(const Path *lake)
{
	static const CustomPathMethods methods = {QUEUE_SCAN_NAME, create_queue_plan};
	RelOptInfo *rel = lake->parent;
	const LakePlan *plan = rel->fdw_private;
	CustomPath *path = makeNode(CustomPath);
	Cost		per_row = cpu_tuple_cost + rel->baserestrictcost.per_tuple;

	/* Rescans replay the rows that the first scan has looked up. */
	if (lake->param_info == NULL && plan->replica->has_key)
		per_row += QUEUED_KEY_COST * cpu_tuple_cost;
	path->methods = &methods;
	path->flags = CUSTOMPATH_SUPPORT_PROJECTION;
	path->path.pathtype = T_CustomScan;
	path->path.parent = rel;
	path->path.pathtarget = rel->reltarget;
	path->path.param_info = lake->param_info;
	path->path.parallel_safe = rel->consider_parallel;
	path->path.rows = Min(plan->replica->queued_rows * lake->rows / Max(rel->tuples, 1),
						  lake->rows);
	path->path.total_cost = plan->replica->queued_rows * per_row;
	if (plan->replica->queued_rows > 0 && plan->replica->has_key)
		path->path.total_cost += PROBE_COST * cpu_operator_cost *
			plan->planned_rows * Min(lake->rows / rel->rows, 1);
	return &path->path;
}

Path *
mirror_path_complete(PlannerInfo *root, Path *lake)
{
	RelOptInfo *rel = lake->parent;
	Path	   *queue;
	List	   *serial;
	List	   *partial = NIL;
	Cost		cost;
	AppendPath *path;

	if (((const LakePlan *) rel->fdw_private)->replica == NULL || omits_source(root, rel))
		return lake;
	queue = create_queue_path(lake);
	cost = lake->total_cost + queue->total_cost;
	serial = list_make1(queue);
	if (lake->parallel_aware)
		partial = list_make1(lake);
	else
		serial = lcons(lake, serial);
	path = compat_append_path(root, rel, serial, partial, NIL, PATH_REQ_OUTER(lake),
							  lake->parallel_workers, lake->parallel_aware, lake->rows);

	/*
	 * Omit the Append's own cost for each row.  With it, the scan of a narrow
	 * source would displace this path before a vector node could read it in
	 * batches.
	 */
	path->path.total_cost = cost;
	return &path->path;
}
