/*
 * The LakeExport node, which returns its input as packed Parquet row groups, for COPY TO.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "executor/executor.h"

#include "pg/copy/export_parquet.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/node/export_node.h"
#include "pg/vector/node/plan_source.h"
#include "pg/vector/node/write_node.h"

typedef struct ExportNode
{
	VectorNode	node;
	BatchSource *input;
	BatchReader reader;
	const WordType **types;
	const ParallelContext *parallel;	/* set in the leader of a parallel
										 * plan */
	Export	   *export;			/* created on first use */
	LakeBuffer	packed;
	bool		is_done;
} ExportNode;

/* Returns false at the end of the input. */
static bool
encode_batch(ExportNode *self)
{
	Export	   *export = self->export;
	const WordColumn *columns = batch_reader_columns(&self->reader, self->input, false,
													 export->desc->natts, self->types);

	for (uint32 first = 0, count; columns != NULL && first < self->reader.count; first += count)
	{
		VectorBuilder *out = row_buffer_columns(export->rows);
		MemoryContext caller = MemoryContextSwitchTo(export->row_context);

		count = Min(self->reader.count - first, row_buffer_room(export->rows));
		for (int i = 0; i < export->desc->natts; i++)
		{
			write_node_append(export->columns[i], (const VectorType *) self->types[i],
							  word_column_from(columns[i], first), count, &out[i]);
			MemoryContextReset(export->row_context);
		}
		MemoryContextSwitchTo(caller);
		row_buffer_end_rows(export->rows, count);
		export_parquet_flush(export, false);
	}
	return columns != NULL;
}

static TupleTableSlot *
export_exec(CustomScanState *state)
{
	ExportNode *self = (ExportNode *) state;
	const List *private = vector_node_plan(&self->node)->custom_private;
	TupleTableSlot *slot = ExecClearTuple(state->ss.ps.ps_ResultTupleSlot);

	/*
	 * A row group exceeds the tuple queue, so a busy leader would stall the
	 * workers.
	 */
	if (self->is_done || (self->parallel != NULL && self->parallel->nworkers_launched > 0))
		return NULL;
	if (self->export == NULL)
	{
		self->export = export_parquet_begin(state->ss.ps.state->es_query_cxt,
											state->ss.ss_ScanTupleSlot->tts_tupleDescriptor,
											NULL, intVal(list_nth(private, EXPORT_PRIVATE_CODEC)),
											intVal(list_nth(private, EXPORT_PRIVATE_ENCODERS)));
		buffer_init(&self->packed, lake_arena_of(self->export->context));
		buffer_reserve(&self->packed, VARHDRSZ);
	}
	do
		self->is_done = !encode_batch(self);
	while (!self->is_done && !plain_writer_is_full(self->export->writer));
	export_parquet_flush(self->export, true);
	self->packed.len = VARHDRSZ;
	parquet_writer_pack(plain_writer_parquet(self->export->writer), &self->packed);
	if (!AllocSizeIsValid(self->packed.len))
		ereport(ERROR,
				errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				errmsg("row is too large to export"));
	SET_VARSIZE(self->packed.data, self->packed.len);
	slot->tts_values[0] = PointerGetDatum(self->packed.data);
	slot->tts_isnull[0] = false;
	return ExecStoreVirtualTuple(slot);
}

/* The node shares nothing, and is parallel-aware only to learn whether workers have started. */
static Size
export_estimate(CustomScanState *state, ParallelContext *context)
{
	((ExportNode *) state)->parallel = context;
	return 0;
}

static void
export_begin(CustomScanState *state, EState *estate, int eflags)
{
	ExportNode *self = (ExportNode *) state;

	vector_node_begin(&self->node, eflags);
	self->input = plan_source_create(&self->node, 0);
	self->reader.memory = &self->node.memory;
	self->types = vector_node_types(&self->node,
									list_length(vector_node_plan(&self->node)->custom_scan_tlist));
}

/* The node is at the top of its plan, and is never rescanned. */
void
export_node_init(void)
{
	static const CustomExecMethods methods = {
		.CustomName = VECTOR_EXPORT_NAME,
		.BeginCustomScan = export_begin,
		.ExecCustomScan = export_exec,
		.EndCustomScan = vector_node_end,
		.EstimateDSMCustomScan = export_estimate
	};

	vector_node_register(&methods, sizeof(ExportNode));
}
