/*
 * The executor node for the source's half of a scan of a mirror.
 *
 * It is a sibling of the lake scan, which decides what it returns (scan_mirror.c).  Its rows are
 * never converted to lake types, so they can have values that the lake table cannot hold.
 *
 * The rows come from a query of its own, which is planned at the first row.  A child plan would
 * have to be planned for both decisions and for every partition, although the queue is often
 * empty.  Like the query of a view, that query has the owner's privileges but runs as the reader.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "commands/explain.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/extensible.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "parser/analyze.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "tcop/tcopprot.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/tuplestore.h"

#include "pg/executor/scan/queue_scan.h"
#include "pg/executor/scan/scan_mirror.h"
#include "pg/pushdown/plan_private.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"

typedef struct QueueScan
{
	CustomScanState state;
	List	   *attnums;		/* the columns that are returned */
	bool		is_started;
	bool		is_done;		/* has the query returned its last row? */
	QueryDesc  *query;			/* NULL if there is none */

	/* After a rescan, the rows that the query has returned so far */
	Tuplestorestate *store;
	TupleTableSlot *stored_row;
} QueueScan;

static LakeScan *
lake_half(const QueueScan *self)
{
	const CustomScan *plan = (CustomScan *) self->state.ss.ps.plan;
	int			param = intVal(list_nth(plan->custom_private, QUEUE_PRIVATE_PARAM));

	return (LakeScan *) DatumGetPointer(self->state.ss.ps.state->es_param_exec_vals[param].value);
}

/* ---- the query ---- */

/* For converting a qual to the columns of the table that a query reads */
typedef struct QualMapping
{
	Oid			from;
	Oid			to;
	bool		has_failed;
} QualMapping;

static Node *
map_qual(Node *node, void *arg)
{
	QualMapping *mapping = arg;
	Var		   *var;

	if (node == NULL)
		return NULL;
	mapping->has_failed |= IsA(node, Param) && ((Param *) node)->paramkind != PARAM_EXTERN;
	if (!IsA(node, Var))
		return expression_tree_mutator(node, map_qual, arg);
	var = (Var *) node;
	var = makeVar(1, var->varattno <= 0 ? InvalidAttrNumber :
				  get_attnum(mapping->to, get_attname(mapping->from, var->varattno, false)),
				  var->vartype, var->vartypmod, var->varcollid, 0);
	mapping->has_failed |= get_atttype(mapping->to, var->varattno) != var->vartype;
	return (Node *) var;
}

/*
 * Copies quals into a query on the queue or the source.  They are only an optimization, and must
 * not reveal the rows that a security barrier would have removed.
 */
static void
add_quals(const QueueScan *self, Query *query)
{
	ListCell   *cell;

	foreach(cell, self->state.ss.ps.plan->qual)
	{
		QualMapping mapping = {
			RelationGetRelid(self->state.ss.ss_currentRelation), rt_fetch(1, query->rtable)->relid
		};
		Node	   *qual = lfirst(cell);

		if (contain_subplans(qual) || contain_volatile_functions(qual) || contain_leaked_vars(qual))
			continue;
		qual = map_qual(qual, &mapping);
		if (!mapping.has_failed)
			AddQual(query, qual);
	}
}

/* Without the owner's identity, the reader would need USAGE on the source's schema. */
static Query *
analyze_as_owner(const Mirror *mirror, const char *sql)
{
	SavedIdentity caller = identity_switch(mirror->owner);
	Query	   *query = parse_analyze_fixedparams(linitial(pg_parse_query(sql)), sql, NULL, 0, NULL);
	ListCell   *cell;

	identity_restore(&caller);
	foreach(cell, query->rtable)
	{
		RangeTblEntry *rte = lfirst(cell);

		compat_set_query_user(rte->rtekind == RTE_SUBQUERY ? rte->subquery : query, mirror->owner);
	}
	return query;
}

static void
check_types(const QueueScan *self, TupleDesc result)
{
	Relation	rel = self->state.ss.ss_currentRelation;
	ListCell   *cell;

	foreach(cell, self->attnums)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), lfirst_int(cell) - 1);

		if (getBaseType(column->atttypid) !=
			getBaseType(TupleDescAttr(result, foreach_current_index(cell))->atttypid))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("column \"%s\" of mirror \"%s\" does not match its source",
						   NameStr(column->attname), RelationGetRelationName(rel)));
	}
}

static void
start_query(QueueScan *self, const Mirror *mirror, SourceRows rows)
{
	EState	   *estate = self->state.ss.ps.state;
	Oid			relid = RelationGetRelid(self->state.ss.ss_currentRelation);
	List	   *columns = NIL;
	const char *sql;
	Query	   *query;
	RangeTblEntry *first;
	ListCell   *cell;

	foreach(cell, self->attnums)
		columns = lappend(columns, makeString(get_attname(relid, lfirst_int(cell), false)));
	sql = rows == SOURCE_ALL_ROWS ? mirror_source_rows_sql(mirror, columns) :
		mirror_queued_rows_sql(mirror, columns);
	PushActiveSnapshot(estate->es_snapshot);
	query = analyze_as_owner(mirror, sql);
	first = linitial(query->rtable);
	add_quals(self, first->rtekind == RTE_SUBQUERY ? first->subquery : query);
	self->query = CreateQueryDesc(pg_plan_query(query, sql, 0, estate->es_param_list_info), sql,
								  estate->es_snapshot, InvalidSnapshot, None_Receiver,
								  estate->es_param_list_info, NULL, 0);
	ExecutorStart(self->query, EXEC_FLAG_SKIP_TRIGGERS);
	PopActiveSnapshot();
	check_types(self, self->query->tupDesc);
}

static void
end_query(QueueScan *self)
{
	if (self->query == NULL)
		return;
	ExecutorFinish(self->query);
	ExecutorEnd(self->query);
	FreeQueryDesc(self->query);
	self->query = NULL;
}

/* Returns the query's next row, or NULL. */
static TupleTableSlot *
query_next(QueueScan *self)
{
	MemoryContext caller = MemoryContextSwitchTo(self->state.ss.ps.state->es_query_cxt);
	TupleTableSlot *row = NULL;

	if (!self->is_started)
	{
		LakeScan   *lake = lake_half(self);
		SourceRows	rows = scan_mirror_decide(lake);

		if (rows != SOURCE_NO_ROWS)
			start_query(self, lake->mirror->mirror, rows);
		self->is_started = true;
	}
	if (self->query != NULL && !self->is_done)
	{
		MemoryContextSwitchTo(self->query->estate->es_query_cxt);
		row = ExecProcNode(self->query->planstate);
	}
	MemoryContextSwitchTo(caller);
	self->is_done = TupIsNull(row);
	return self->is_done ? NULL : row;
}

/* Likewise, but a rescan replays the rows that the query has already returned. */
static TupleTableSlot *
next_source_row(QueueScan *self)
{
	TupleTableSlot *row;

	if (self->store == NULL)
		return query_next(self);
	if (self->stored_row != NULL && !tuplestore_ateof(self->store) &&
		tuplestore_gettupleslot(self->store, true, false, self->stored_row))
		return self->stored_row;
	row = query_next(self);
	if (row == NULL)
		return NULL;
	if (self->stored_row == NULL)
	{
		EState	   *estate = self->state.ss.ps.state;
		MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);

		self->stored_row = ExecInitExtraTupleSlot(estate, CreateTupleDescCopy(self->query->tupDesc),
												  &TTSOpsMinimalTuple);
		/* At its end, the store does not return the rows that are added. */
		(void) tuplestore_gettupleslot(self->store, true, false, self->stored_row);
		MemoryContextSwitchTo(caller);
	}
	tuplestore_puttupleslot(self->store, row);
	return row;
}

/* ---- callbacks ---- */

static TupleTableSlot *
queue_next(ScanState *node)
{
	QueueScan  *self = (QueueScan *) node;
	TupleTableSlot *slot = ExecClearTuple(node->ss_ScanTupleSlot);
	TupleTableSlot *row = next_source_row(self);
	ListCell   *cell;

	if (row == NULL)
		return slot;
	slot_getallattrs(row);
	memset(slot->tts_isnull, true, slot->tts_tupleDescriptor->natts);
	foreach(cell, self->attnums)
	{
		slot->tts_values[lfirst_int(cell) - 1] = row->tts_values[foreach_current_index(cell)];
		slot->tts_isnull[lfirst_int(cell) - 1] = row->tts_isnull[foreach_current_index(cell)];
	}
	slot->tts_tableOid = RelationGetRelid(node->ss_currentRelation);
	return ExecStoreVirtualTuple(slot);
}

static bool
queue_recheck(ScanState *node, TupleTableSlot *slot)
{
	return true;
}

static TupleTableSlot *
queue_execute(CustomScanState *node)
{
	return ExecScan(&node->ss, queue_next, queue_recheck);
}

static void
queue_begin(CustomScanState *node, EState *estate, int eflags)
{
	((QueueScan *) node)->attnums = list_nth(((CustomScan *) node->ss.ps.plan)->custom_private,
											 QUEUE_PRIVATE_ATTNUMS);
}

/* The query has no executor parameters, so its rows are the same for every rescan. */
static void
queue_rescan(CustomScanState *node)
{
	QueueScan  *self = (QueueScan *) node;

	ExecScanReScan(&node->ss);
	if (self->store != NULL)
		tuplestore_rescan(self->store);
	else if (self->query != NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(node->ss.ps.state->es_query_cxt);

		self->store = tuplestore_begin_heap(false, false, work_mem);
		self->is_done = false;
		ExecutorRewind(self->query);
		MemoryContextSwitchTo(caller);
	}
}

static void
queue_end(CustomScanState *node)
{
	QueueScan  *self = (QueueScan *) node;

	ExecClearTuple(node->ss.ss_ScanTupleSlot);
	if (self->store != NULL)
		tuplestore_end(self->store);
	end_query(self);
}

static void
queue_explain(CustomScanState *node, List *ancestors, ExplainState *es)
{
	const ScanMirror *decision = lake_half((QueueScan *) node)->mirror;

	if (decision->mirror == NULL)
		return;
	ExplainPropertyText("Source", get_rel_name(decision->mirror->source), es);
	ExplainPropertyText("Source Rows", decision->source_rows == SOURCE_ALL_ROWS ? "all" : "queued", es);
}

static Node *
queue_create(CustomScan *plan)
{
	static const CustomExecMethods methods = {
		.CustomName = QUEUE_SCAN_NAME,
		.BeginCustomScan = queue_begin,
		.ExecCustomScan = queue_execute,
		.EndCustomScan = queue_end,
		.ReScanCustomScan = queue_rescan,
		.ExplainCustomScan = queue_explain
	};
	QueueScan  *self = (QueueScan *) newNode(sizeof(QueueScan), T_CustomScanState);

	self->state.methods = &methods;
	return (Node *) self;
}

void
queue_scan_init(void)
{
	static const CustomScanMethods methods = {QUEUE_SCAN_NAME, queue_create};

	RegisterCustomScanMethods(&methods);
}
