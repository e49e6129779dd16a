/*
 * The LakeWrite node, which inserts the rows of its input into a lake table.
 *
 * It stands between a ModifyTable node and its subplan, and below the Gather of a parallel plan.
 * ModifyTable still opens the table and checks the keys, but gets only the rows that we pass on.
 * Those are the rows of a replica that need its append_row hook.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "access/table.h"
#include "executor/executor.h"
#include "miscadmin.h"

#include "pg/datum/from_datum_scalar.h"
#include "pg/executor/modify/modify.h"
#include "pg/executor/modify/shared_insert.h"
#include "pg/util/compat.h"
#include "pg/vector/expr/vector_type.h"
#include "pg/vector/node/plan_source.h"
#include "pg/vector/node/write_node.h"

typedef struct WriteNode
{
	VectorNode	node;
	BatchSource *input;			/* NULL if the subplan is read by rows */
	const VectorType **types;
	const WordColumn *columns;	/* of the current batch */
	uint32		first_row;		/* of those that are being appended */

	ResultRelInfo *result;		/* these two are set on first use */
	Inserter   *inserter;
	SharedWrite *shared;		/* NULL if there are no workers */
	uint64		rows;			/* that this process has inserted */
	uint64		worker_files;
	bool		has_started;
	bool		is_done;
} WriteNode;

static int
private_value(const WriteNode *self, WritePrivate item)
{
	return intVal(list_nth(vector_node_plan(&self->node)->custom_private, item));
}

/* ModifyTable opens the table only after it has initialized us. */
static void
open_target(WriteNode *self)
{
	EState	   *estate = self->node.state.ss.ps.state;
	Index		target = private_value(self, WRITE_PRIVATE_TARGET);

	if (self->inserter != NULL)
		return;
	if (!IsParallelWorker())
	{
		self->result = estate->es_result_relations[target - 1];
		self->inserter = modify_inserter(self->result);
		return;
	}
	self->result = makeNode(ResultRelInfo);
	InitResultRelInfo(self->result,
					  table_open(exec_rt_fetch(target, estate)->relid, RowExclusiveLock),
					  target, NULL, 0);
	self->inserter = shared_insert_attach(self->shared);
}

static void
count_rows(WriteNode *self, uint64 rows)
{
	self->rows += rows;
	if (private_value(self, WRITE_PRIVATE_SETS_TAG))
		self->node.state.ss.ps.state->es_processed += rows;
}

static void
row_added(WriteNode *self)
{
	pending_rows_added(self->inserter->table, 1);
	ResetPerTupleExprContext(self->node.state.ss.ps.state);
	count_rows(self, 1);
}

static void
insert_row(WriteNode *self, TupleTableSlot *row)
{
	shared_insert_check(self->result, self->node.state.ss.ps.state, row);
	inserter_append(self->inserter, row);
	row_added(self);
}

/* ---- batches ---- */

static void
append_decimals(const DatumWriter *writer, const WordColumn *column, uint32 count,
				VectorBuilder *out)
{
	for (uint32 i = 0; i < count; i++)
	{
		Word		word = column->values[i];

		if (packed_is_valid(word) && packed_scale(word) == writer->type->scale &&
			packed_value(word) < writer->limit && packed_value(word) > -writer->limit)
			vector_append_i64(out, packed_value(word));
		else
			datum_writer_put(writer, numeric_word_to_datum(word), word_is_null(column, i), out);
	}
}

void
write_node_append(const DatumWriter *writer, const VectorType *type, WordColumn column,
				  uint32 count, VectorBuilder *out)
{
	if (type->kind == DATUM_NUMERIC)
		append_decimals(writer, &column, count, out);
	else
		datum_writer_put_column(writer, (const Datum *) column.values, column.nulls, count, out);
}

/* A ColumnAppender; arg is the WriteNode. */
static void
append_column(void *arg, int attribute, const DatumWriter *writer, uint32 count, VectorBuilder *out)
{
	const WriteNode *self = arg;

	write_node_append(writer, self->types[attribute],
					  word_column_from(self->columns[attribute], self->first_row), count, out);
}

/* Does the batch have to be checked a row at a time? */
static bool
needs_rows(const WriteNode *self, uint32 count)
{
	TupleDesc	desc = RelationGetDescr(self->result->ri_RelationDesc);

	for (int i = 0; i < desc->natts; i++)
	{
		const bool *nulls = self->columns[i].nulls;

		if (TupleDescAttr(desc, i)->attnotnull && nulls != NULL &&
			memchr(nulls, true, count) != NULL)
			return true;
	}
	return (desc->constr != NULL && desc->constr->num_check > 0) ||
		!row_writer_takes_columns(self->inserter->writer);
}

static void
insert_by_rows(WriteNode *self, uint32 count)
{
	TupleTableSlot *slot = self->node.state.ss.ss_ScanTupleSlot;

	for (uint32 row = 0; row < count; row++)
	{
		MemoryContext caller =
			MemoryContextSwitchTo(GetPerTupleMemoryContext(self->node.state.ss.ps.state));

		CHECK_FOR_INTERRUPTS();
		ExecClearTuple(slot);
		for (int i = 0; i < slot->tts_tupleDescriptor->natts; i++)
		{
			slot->tts_isnull[i] = word_is_null(&self->columns[i], row);
			slot->tts_values[i] = vector_type_datum(self->types[i], self->columns[i].values[row]);
		}
		MemoryContextSwitchTo(caller);
		insert_row(self, ExecStoreVirtualTuple(slot));
	}
}

static void
insert_by_columns(WriteNode *self, uint32 total)
{
	PendingTable *table = self->inserter->table;
	uint32		count;

	for (self->first_row = 0; self->first_row < total; self->first_row += count)
	{
		RowBuffer  *rows = pending_next_row(table);

		count = Min(total - self->first_row, row_buffer_room(rows));
		row_writer_append_columns(self->inserter->writer, rows, count, append_column, self);
		limits_check_last_rows(table->write, rows, count);
		pending_rows_added(table, count);
	}
	count_rows(self, total);
}

static void
insert_batches(WriteNode *self)
{
	int			column_count = list_length(vector_node_plan(&self->node)->custom_scan_tlist);
	BatchReader reader = {&self->node.memory};

	while ((self->columns = batch_reader_columns(&reader, self->input, false, column_count,
												 (const WordType *const *) self->types)) != NULL)
	{
		if (needs_rows(self, reader.count))
			insert_by_rows(self, reader.count);
		else
			insert_by_columns(self, reader.count);
	}
}

/* ---- rows ---- */

/* Returns false if the leader must deal with a replica's row. */
static bool
try_replica_row(WriteNode *self, TupleTableSlot *row)
{
	MemoryContext context = CurrentMemoryContext;
	volatile bool is_added = true;

	if (!IsParallelWorker())
		return false;
	shared_insert_check(self->result, self->node.state.ss.ps.state, row);
	slot_getallattrs(row);
	PG_TRY();
	{
		inserter_append(self->inserter, row);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		if (!inserter_discard_row(self->inserter))
			PG_RE_THROW();
		FlushErrorState();
		is_added = false;
	}
	PG_END_TRY();
	if (is_added)
		row_added(self);
	return is_added;
}

/* Inserts rows until one has to be passed on, and returns that, or NULL at the end. */
static TupleTableSlot *
insert_rows(WriteNode *self)
{
	PlanState  *subplan = linitial(self->node.state.custom_ps);

	for (;;)
	{
		TupleTableSlot *row = ExecProcNode(subplan);

		if (TupIsNull(row))
			return NULL;
		if (!self->inserter->relation->is_replica)
			insert_row(self, row);
		else if (!try_replica_row(self, row))
			return row;
	}
}

static TupleTableSlot *
write_exec(CustomScanState *state)
{
	WriteNode  *self = (WriteNode *) state;
	TupleTableSlot *row;

	if (self->is_done)
		return NULL;
	open_target(self);
	if (!self->has_started && !IsParallelWorker())
		shared_write_join(self->shared);
	self->has_started = true;
	if (self->input != NULL)
		insert_batches(self);
	else if ((row = insert_rows(self)) != NULL)
		return row;
	self->is_done = true;
	if (self->shared != NULL)
		shared_insert_finish(self->shared, self->inserter, self->rows);
	return NULL;
}

/* ---- parallel query ---- */

static Size
write_estimate(CustomScanState *state, ParallelContext *context)
{
	WriteNode  *self = (WriteNode *) state;
	Size		size;

	open_target(self);
	size = shared_write_size(self->inserter->table);
	if (size == 0)
		context->nworkers = 0;
	return size;
}

static void
write_initialize(CustomScanState *state, ParallelContext *context, void *address)
{
	WriteNode  *self = (WriteNode *) state;

	if (context->seg == NULL || context->nworkers == 0)
		return;
	self->shared = address;
	shared_write_initialize(self->shared, context->seg, self->inserter->table,
							self->inserter->relation);
}

static void
write_attach(CustomScanState *state, shm_toc *toc, void *address)
{
	((WriteNode *) state)->shared = address;
}

/* Gather has waited for the workers by now, since ModifyTable reads it to the end. */
static void
write_shutdown(CustomScanState *state)
{
	WriteNode  *self = (WriteNode *) state;
	WorkerTotals totals;

	if (self->shared == NULL || IsParallelWorker())
		return;
	totals = shared_insert_collect(self->shared, self->inserter);
	self->shared = NULL;
	self->worker_files = totals.files;
	count_rows(self, totals.rows);
}

/* ---- other methods ---- */

static void
write_begin(CustomScanState *state, EState *estate, int eflags)
{
	WriteNode  *self = (WriteNode *) state;

	vector_node_begin(&self->node, eflags);

	/* Rows that are passed on stay in the subplan's slot. */
	state->ss.ps.resultopsset = true;
	state->ss.ps.resultopsfixed = false;
	if (!private_value(self, WRITE_PRIVATE_READS_BATCHES))
		return;
	self->input = plan_source_create(&self->node, 0);
	self->types = (const VectorType **)
		vector_node_types(&self->node,
						  list_length(vector_node_plan(&self->node)->custom_scan_tlist));
}

static void
write_end(CustomScanState *state)
{
	WriteNode  *self = (WriteNode *) state;

	if (IsParallelWorker() && self->result != NULL)
		table_close(self->result->ri_RelationDesc, NoLock);
	vector_node_end(state);
}

static void
write_rescan(CustomScanState *state)
{
	elog(ERROR, "cannot rescan a write to a lake table");
}

static void
write_explain(CustomScanState *state, List *ancestors, ExplainState *es)
{
	WriteNode  *self = (WriteNode *) state;

	if (!es->analyze)
		return;
	ExplainPropertyUInteger("Rows Written", NULL, self->rows, es);
	if (state->ss.ps.plan->parallel_aware)
		ExplainPropertyUInteger("Files Written by Workers", NULL, self->worker_files, es);
}

void
write_node_init(void)
{
	static const CustomExecMethods methods = {
		.CustomName = VECTOR_WRITE_NAME,
		.BeginCustomScan = write_begin,
		.ExecCustomScan = write_exec,
		.EndCustomScan = write_end,
		.ReScanCustomScan = write_rescan,
		.EstimateDSMCustomScan = write_estimate,
		.InitializeDSMCustomScan = write_initialize,
		.InitializeWorkerCustomScan = write_attach,
		.ShutdownCustomScan = write_shutdown,
		.ExplainCustomScan = write_explain
	};

	vector_node_register(&methods, sizeof(WriteNode));
}
