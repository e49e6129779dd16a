/*
 * The executor node for the source's half of a scan of a mirror.
 *
 * It is a sibling of the lake scan, which decides what it returns (scan_mirror.c).  Its rows are
 * never converted to lake types, so they can have values that the lake table cannot hold.
 *
 * The rows come from a query of its own, which is planned at the first row.  A child plan would
 * have to be planned for both decisions and for every partition, although the queue is often
 * empty.  Like the query of a view, that query has the owner's privileges but runs as the reader.
 *
 * A nested loop or a correlated subquery must not read all those rows for each of its own.  If
 * the source supplies every row, the query gets the parameters and can use an index.  Otherwise
 * its rows are cached, and found by the hash of the columns that are compared with parameters.
 */
#include "postgres.h"

#include "commands/explain.h"
#include "common/hashfn.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/extensible.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "tcop/tcopprot.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/sort.h"
#include "pg/config/guc.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_translate.h"
#include "pg/mirror/scan/queue_limit.h"
#include "pg/mirror/scan/queue_scan.h"
#include "pg/mirror/scan/scan_mirror.h"
#include "pg/mirror/tiering/write_statement.h"
#include "pg/pushdown/evaluation.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "runtime/array.h"

/* A qual of the form "column = expression on parameters" */
typedef struct CacheKey
{
	ExprState  *sides[2];		/* in that order */
	FmgrInfo	hash[2];
	Oid			collation;
} CacheKey;

typedef struct CachedRow
{
	uint32		hash;
	MinimalTuple tuple;
} CachedRow;

typedef struct QueueScan
{
	CustomScanState state;
	List	   *attnums;		/* the columns that are returned */
	LakeScan   *lake;			/* see lake_half() */
	bool		is_started;		/* has the current pass begun? */
	bool		is_rescanned;	/* has there been an earlier one? */
	bool		is_done;		/* has the query returned its last row? */
	const char *sql;
	PlannedStmt *plan;			/* NULL if the source supplies no rows */
	List	   *arguments;		/* an ExprState for each of its parameters */
	bool		is_correlated;	/* can their values change? */
	QueryDesc  *query;
	MemoryContext query_context;

	/* The cache, which the first rescan tries to fill */
	bool		is_too_large;
	List	   *keys;			/* CacheKeys */
	TupleTableSlot *cached_row; /* NULL unless the cache is in use */
	LAKE_ARRAY(CachedRow) rows;		/* sorted by hash */
	size_t		next_row;
	uint32		wanted_hash;
} QueueScan;

/*
 * Returns the sibling lake scan, which has put itself in an executor parameter.  The result is
 * kept, because EvalPlanQual overwrites parameters with those of the main plan.
 */
static LakeScan *
lake_half(QueueScan *self)
{
	const CustomScan *plan = (CustomScan *) self->state.ss.ps.plan;
	int			param = intVal(list_nth(plan->custom_private, QUEUE_PRIVATE_PARAM));
	Datum		value = self->state.ss.ps.state->es_param_exec_vals[param].value;

	if (self->lake == NULL)
		self->lake = (LakeScan *) DatumGetPointer(value);
	return self->lake;
}

/* Does an expression use a parameter that the executor sets, which a rescan can change? */
static bool
has_executor_parameter(Node *node)
{
	Bitmapset  *parameters = NULL;

	(void) scan_collect_parameters(node, &parameters);
	return parameters != NULL;
}

/* ---- the query ---- */

/* For converting a qual to the columns of the table that a query reads */
typedef struct QualMapping
{
	QueueScan  *scan;
	Oid			from;
	Oid			to;
	bool		has_failed;
} QualMapping;

/*
 * Expression mutator: converts a qual of the scan for its query, as the QualMapping arg says.  Each
 * parameter becomes an argument of the query.  Sets has_failed if a column is missing or has
 * another type.
 */
static Node *
map_qual(Node *node, void *arg)
{
	QualMapping *mapping = arg;
	Var		   *var;
	AttrNumber	attnum = InvalidAttrNumber;

	if (node == NULL)
		return NULL;
	if (IsA(node, Param))
	{
		QueueScan  *self = mapping->scan;
		Param	   *param = (Param *) copyObject(node);

		self->arguments = lappend(self->arguments, ExecInitExpr((Expr *) node, &self->state.ss.ps));
		self->is_correlated |= param->paramkind == PARAM_EXEC;
		param->paramkind = PARAM_EXTERN;
		param->paramid = list_length(self->arguments);
		return (Node *) param;
	}
	if (!IsA(node, Var))
		return expression_tree_mutator(node, map_qual, arg);
	var = (Var *) node;
	if (var->varattno > 0)
		attnum = get_attnum(mapping->to, get_attname(mapping->from, var->varattno, false));
	var = makeVar(1, attnum, var->vartype, var->vartypmod, var->varcollid, 0);
	mapping->has_failed |= get_atttype(mapping->to, var->varattno) != var->vartype;
	return (Node *) var;
}

/*
 * Copies quals into a query on the queue or the source.  They are only an optimization, and must
 * not reveal the rows that a security barrier would have removed.  Returns true if it has
 * copied all.
 */
static bool
add_quals(QueueScan *self, Query *query, SourceRows rows)
{
	int			copied = 0;
	ListCell   *cell;

	if (rt_fetch(1, query->rtable)->rtekind != RTE_RELATION)
		return false;
	foreach(cell, self->state.ss.ps.plan->qual)
	{
		QualMapping mapping = {
			.scan = self,
			.from = RelationGetRelid(self->state.ss.ss_currentRelation),
			.to = rt_fetch(1, query->rtable)->relid
		};
		Node	   *qual = lfirst(cell);

		if (contain_subplans(qual) || contain_volatile_functions(qual) || contain_leaked_vars(qual))
			continue;

		/* Fetching a parameter can run an initplan that a branch guards. */
		if (has_executor_parameter(qual) &&
			(rows != SOURCE_ALL_ROWS || evaluation_has_branches(qual)))
			continue;
		qual = map_qual(qual, &mapping);
		if (!mapping.has_failed)
			AddQual(query, qual);
		copied += !mapping.has_failed;
	}
	return copied == list_length(self->state.ss.ps.plan->qual);
}

/* Plans the query for the source's share of the rows, and sets self->plan. */
static void
prepare_query(QueueScan *self, const Mirror *mirror, SourceRows rows)
{
	Oid			relid = RelationGetRelid(self->state.ss.ss_currentRelation);
	List	   *limit = list_nth(((CustomScan *) self->state.ss.ps.plan)->custom_private,
								 QUEUE_PRIVATE_LIMIT);
	bool		uses_mirrors = lake_use_mirrors;
	List	   *columns = NIL;
	QueryScope	scope = {0};
	Query	   *query;
	RangeTblEntry *first;
	ListCell   *cell;

	foreach(cell, self->attnums)
		columns = lappend(columns, makeString(get_attname(relid, lfirst_int(cell), false)));
	self->sql = rows == SOURCE_ALL_ROWS ? mirror_source_rows_sql(&scope, mirror, columns) :
		mirror_queued_rows_sql(&scope, mirror, columns);
	query = internal_select(&scope, self->sql, mirror_column_types(relid, columns));
	first = linitial(query->rtable);
	self->arguments = NIL;
	if (add_quals(self, first->rtekind == RTE_SUBQUERY ? first->subquery : query, rows) &&
		rows == SOURCE_ALL_ROWS && limit != NIL)
		queue_limit_add(query, limit, relid, self->attnums);

	/*
	 * Keep the query from reading the mirror again.  Set the variable
	 * directly, because changing the setting would discard every cached plan.
	 */
	PG_TRY();
	{
		lake_use_mirrors = false;
		self->plan = compat_plan_query(query, self->sql, 0, NULL);
	}
	PG_FINALLY();
	{
		lake_use_mirrors = uses_mirrors;
	}
	PG_END_TRY();
	self->query_context = AllocSetContextCreate(CurrentMemoryContext, "mirror queue query",
												ALLOCSET_SMALL_SIZES);
}

/* Ends the query and frees its memory, if it is running. */
static void
end_query(QueueScan *self)
{
	if (self->query == NULL)
		return;
	ExecutorFinish(self->query);
	ExecutorEnd(self->query);
	FreeQueryDesc(self->query);
	self->query = NULL;
	MemoryContextReset(self->query_context);
}

/* Runs the query from its start, with the current values of its parameters. */
static void
start_query(QueueScan *self)
{
	ExprContext *econtext = self->state.ss.ps.ps_ExprContext;
	MemoryContext caller = MemoryContextSwitchTo(self->query_context);
	ParamListInfo params;

	end_query(self);
	params = makeParamList(list_length(self->arguments));
	for (int i = 0; i < params->numParams; i++)
	{
		ExprState  *argument = list_nth(self->arguments, i);
		ParamExternData *param = &params->params[i];

		*param = (ParamExternData) {.ptype = exprType((Node *) argument->expr)};
		param->value = ExecEvalExpr(argument, econtext, &param->isnull);
	}
	self->query = CreateQueryDesc(self->plan, self->sql, GetActiveSnapshot(), InvalidSnapshot,
								  None_Receiver, params, NULL, 0);
	ExecutorStart(self->query, EXEC_FLAG_SKIP_TRIGGERS);
	self->is_done = false;
	MemoryContextSwitchTo(caller);
}

/* Returns the query's next row, or NULL. */
static TupleTableSlot *
query_next(QueueScan *self)
{
	MemoryContext caller;
	TupleTableSlot *row;

	if (self->query == NULL || self->is_done)
		return NULL;
	caller = MemoryContextSwitchTo(self->query->estate->es_query_cxt);
	row = ExecProcNode(self->query->planstate);
	MemoryContextSwitchTo(caller);
	self->is_done = TupIsNull(row);
	return self->is_done ? NULL : row;
}

/* Stores a row of the query, or none, in the scan slot. */
static TupleTableSlot *
store_row(QueueScan *self, TupleTableSlot *row)
{
	TupleTableSlot *slot = ExecClearTuple(self->state.ss.ss_ScanTupleSlot);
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
	slot->tts_tableOid = RelationGetRelid(self->state.ss.ss_currentRelation);
	return ExecStoreVirtualTuple(slot);
}

/* ---- the cache ---- */

/*
 * Adds a CacheKey if a qual is a hashable equality with a column on the given side, and an
 * expression on parameters on the other.
 */
static void
add_key(QueueScan *self, const OpExpr *qual, int side)
{
	Node	   *column = list_nth(qual->args, side);
	Node	   *value = list_nth(qual->args, 1 - side);
	CacheKey   *key = palloc(sizeof *key);
	Oid			functions[2];

	if (!IsA(strip_implicit_coercions(column), Var) || contain_leaked_vars(column))
		return;
	if (contain_var_clause(value) || !has_executor_parameter(value) ||
		contain_subplans(value) || contain_volatile_functions(value))
		return;
	if (!op_strict(qual->opno) || !op_hashjoinable(qual->opno, exprType(linitial(qual->args))) ||
		!get_op_hash_functions(qual->opno, &functions[0], &functions[1]))
		return;
	for (int i = 0; i < 2; i++)
	{
		key->sides[i] = ExecInitExpr(list_nth(qual->args, i ^ side), &self->state.ss.ps);
		fmgr_info(functions[i ^ side], &key->hash[i]);
	}
	key->collation = qual->inputcollid;
	self->keys = lappend(self->keys, key);
}

/* Hashes the keys of the row in the scan slot (side 0), or the values that are wanted (side 1). */
static uint32
hash_keys(QueueScan *self, int side)
{
	ExprContext *econtext = self->state.ss.ps.ps_ExprContext;
	MemoryContext caller = MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);
	uint32		hash = 0;

	econtext->ecxt_scantuple = self->state.ss.ss_ScanTupleSlot;
	foreach_ptr(CacheKey, key, self->keys)
	{
		bool		is_null;
		Datum		value = ExecEvalExpr(key->sides[side], econtext, &is_null);

		value = is_null ? 0 : FunctionCall1Coll(&key->hash[side], key->collation, value);
		hash = hash_combine(hash, DatumGetUInt32(value));
	}
	MemoryContextSwitchTo(caller);
	ResetExprContext(econtext);
	return hash;
}

COMPARE_BY_NUMBER(compare_rows, CachedRow, hash);

/*
 * Reads all rows of a query that has just started into the cache.  If they exceed hash memory, sets
 * is_too_large and starts the query again.
 */
static void
fill_cache(QueueScan *self)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "mirror queue rows",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller;
	TupleTableSlot *row;
	ListCell   *cell;

	foreach(cell, self->state.ss.ps.plan->qual)
	{
		if (!is_opclause(lfirst(cell)) || get_rightop(lfirst(cell)) == NULL)
			continue;
		add_key(self, lfirst(cell), 0);
		add_key(self, lfirst(cell), 1);
	}
	caller = MemoryContextSwitchTo(context);
	lake_array_init(&self->rows, lake_current_arena());
	while (!self->is_too_large && (row = query_next(self)) != NULL)
	{
		MinimalTuple copy = ExecCopySlotMinimalTuple(row);

		(void) store_row(self, row);
		lake_array_append(&self->rows, (CachedRow) {hash_keys(self, 0), copy});
		self->is_too_large = context->mem_allocated > get_hash_memory_limit();
	}
	MemoryContextSwitchTo(caller);
	if (self->is_too_large)
	{
		MemoryContextDelete(context);
		start_query(self);
		return;
	}
	lake_sort(self->rows.items, self->rows.count, sizeof(CachedRow), compare_rows);
	self->cached_row = ExecInitExtraTupleSlot(self->state.ss.ps.state,
											  CreateTupleDescCopy(self->query->tupDesc),
											  &TTSOpsMinimalTuple);
}

/* Moves to the first row that can match the current parameters. */
static void
search_cache(QueueScan *self)
{
	size_t		end = self->rows.count;

	self->wanted_hash = end == 0 ? 0 : hash_keys(self, 1);
	for (self->next_row = 0; self->next_row < end;)
	{
		size_t		middle = (self->next_row + end) / 2;

		if (self->rows.items[middle].hash < self->wanted_hash)
			self->next_row = middle + 1;
		else
			end = middle;
	}
}

/* ---- callbacks ---- */

/* Starts the first scan or a rescan, by running the query or by searching the cache. */
static void
begin_pass(QueueScan *self)
{
	MemoryContext caller = MemoryContextSwitchTo(self->state.ss.ps.state->es_query_cxt);
	SourceRows	rows = scan_mirror_decide(lake_half(self));

	if (rows != SOURCE_NO_ROWS && self->cached_row == NULL)
	{
		/* The lake scan returns the rows that this statement recalls. */
		write_statement_push_snapshot(self->state.ss.ps.state);
		if (self->plan == NULL)
			prepare_query(self, self->lake->replica->mirror, rows);
		start_query(self);
		if (self->is_rescanned && !self->is_correlated && !self->is_too_large)
			fill_cache(self);
		PopActiveSnapshot();
	}
	if (self->cached_row != NULL)
		search_cache(self);
	self->is_started = true;
	MemoryContextSwitchTo(caller);
}

/* Returns the next row of the query or the cache in the scan slot, which is empty at the end. */
static TupleTableSlot *
queue_next(ScanState *node)
{
	QueueScan  *self = (QueueScan *) node;

	if (!self->is_started)
		begin_pass(self);
	if (self->cached_row == NULL)
		return store_row(self, query_next(self));
	if (self->next_row == self->rows.count ||
		self->rows.items[self->next_row].hash != self->wanted_hash)
		return store_row(self, NULL);
	return store_row(self, ExecStoreMinimalTuple(self->rows.items[self->next_row++].tuple,
												 self->cached_row, false));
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
	QueueScan  *self = (QueueScan *) node;
	LakeScan   *lake = lake_half(self);
	const Plan *source;

	self->attnums = list_nth(((CustomScan *) node->ss.ps.plan)->custom_private,
							 QUEUE_PRIVATE_ATTNUMS);

	/* With parameters, the cost would be that of only one among many passes. */
	if (lake == NULL || !lake->replica->has_long_queue ||
		has_executor_parameter((Node *) node->ss.ps.plan->qual))
		return;
	prepare_query(self, lake->replica->mirror, SOURCE_ALL_ROWS);
	source = self->plan->planTree;
	if (scan_mirror_weigh_queue(lake, source->total_cost + source->plan_rows * cpu_tuple_cost) !=
		SOURCE_ALL_ROWS)
		self->plan = NULL;
}

static void
queue_rescan(CustomScanState *node)
{
	QueueScan  *self = (QueueScan *) node;

	ExecScanReScan(&node->ss);
	self->is_rescanned |= self->is_started;
	self->is_started = false;
}

static void
queue_end(CustomScanState *node)
{
	QueueScan  *self = (QueueScan *) node;

	ExecClearTuple(node->ss.ss_ScanTupleSlot);
	end_query(self);
}

/* Shows the source, and whether it supplies all rows or only the queued ones. */
static void
queue_explain(CustomScanState *node, List *ancestors, ExplainState *es)
{
	const ReplicaScan *decision = lake_half((QueueScan *) node)->replica;

	if (decision->mirror == NULL)
		return;
	ExplainPropertyText("Source", get_rel_name(decision->mirror->source), es);
	ExplainPropertyText("Source Rows",
						decision->source_rows == SOURCE_ALL_ROWS ? "all" : "queued", es);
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
