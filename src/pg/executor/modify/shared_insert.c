/*
 * Inserting rows from several processes, for INSERT and COPY.
 *
 * Each process fills a log as a serial INSERT would.  In the end, the workers' files join the
 * leader's log, where the primary key is checked as usual.  A worker with few rows sends those
 * instead, so that a load that turns out to be small still writes one file.
 *
 * A worker's message has its number of rows and files, the files, and then any packed rows.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "data/sort/packed_row.h"
#include "data/write/written_file.h"
#include "io/uncommitted_files.h"
#include "pg/datum/typemap.h"
#include "pg/executor/modify/shared_insert.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/spill.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* Rows that take less memory than this do not get a file of their own. */
#define MIN_FILE_BYTES		((Size) 16 << 20)

/* Likewise, if they would be divided among partitions */
#define MIN_PARTITIONED_BYTES ((Size) 64 << 20)

/* ---- what can run in parallel mode ---- */

static bool
has_domain(Oid type)
{
	if (type < FirstGenbkiObjectId)
		return false;
	foreach_oid(part, typemap_contained_types(type))
	{
		if (get_typtype(part) == TYPTYPE_DOMAIN)
			return true;
	}
	return false;
}

static bool
any_has_domain(List *types)
{
	foreach_oid(type, types)
	{
		if (has_domain(type))
			return true;
	}
	return false;
}

/*
 * A check_function_callback.  Such a function must see the rows that the
 * statement has inserted so far.
 */
static bool
is_volatile_user_function(Oid function, void *context)
{
	return function >= FirstUnpinnedObjectId && func_volatile(function) == PROVOLATILE_VOLATILE;
}

/*
 * A domain's constraints can call anything, also from an input function, and
 * no label reveals that.
 */
static bool
has_hidden_hazard(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, has_hidden_hazard, NULL, 0);
	if (IsA(node, RangeTblFunction) && any_has_domain(((RangeTblFunction *) node)->funccoltypes))
		return true;
	if (IsA(node, TableFunc) && any_has_domain(((TableFunc *) node)->coltypes))
		return true;
	if (IsA(node, TargetEntry) && has_domain(exprType((Node *) ((TargetEntry *) node)->expr)))
		return true;
	if ((IsA(node, Var) || IsA(node, FuncExpr) ||
		 IsA(node, CoerceViaIO) || IsA(node, CoerceToDomain)) &&
		has_domain(exprType(node)))
		return true;
	return check_functions_in_node(node, is_volatile_user_function, NULL) ||
		expression_tree_walker(node, has_hidden_hazard, NULL);
}

bool
shared_insert_admits_query(Query *query)
{
	return max_parallel_hazard(query) != PROPARALLEL_UNSAFE &&
		!has_hidden_hazard((Node *) query, NULL);
}

/*
 * A user's function could read a lake table, and would not see the
 * transaction's changes in a worker.
 */
bool
shared_insert_admits_table(Relation rel, List *defaults)
{
	const TupleConstr *constraints = rel->rd_att->constr;
	List	   *exprs = list_copy(defaults);
	List	   *tables;
	List	   *functions;
	bool		has_policies;

	for (int i = 0; constraints != NULL && i < constraints->num_check; i++)
		exprs = lappend(exprs, stringToNode(constraints->check[i].ccbin));
	extract_query_dependencies((Node *) exprs, &tables, &functions, &has_policies);
	return functions == NIL &&
		!has_domain(rel->rd_rel->reltype) && !has_hidden_hazard((Node *) exprs, NULL) &&
		max_parallel_hazard(&(Query) {.type = T_Query, .havingQual = (Node *) exprs}) ==
		PROPARALLEL_SAFE;
}

/* ---- inserting rows ---- */

bool
shared_insert_is_possible(Relation rel)
{
	const TriggerDesc *triggers = rel->trigdesc;

	if (rel->rd_rel->relispartition ||
		(triggers != NULL &&
		 (triggers->trig_insert_before_row || triggers->trig_insert_after_row ||
		  triggers->trig_insert_before_statement || triggers->trig_insert_after_statement)))
		return false;
	for (int i = 0; i < rel->rd_att->natts; i++)
	{
		if (TupleDescAttr(rel->rd_att, i)->attgenerated)
			return false;
	}
	return true;
}

void
shared_insert_check(ResultRelInfo *result, EState *estate, TupleTableSlot *row)
{
	row->tts_tableOid = RelationGetRelid(result->ri_RelationDesc);
	if (result->ri_RelationDesc->rd_att->constr != NULL)
		ExecConstraints(result, row, estate);
}

Inserter *
shared_insert_attach(SharedWrite *shared)
{
	Inserter   *inserter = palloc0(sizeof *inserter);

	inserter->table = shared_write_attach(shared, &inserter->relation);
	inserter->relid = inserter->relation->relid;
	inserter->writer = row_writer_create(CurrentMemoryContext, inserter->relation,
										 row_buffer_schema(pending_rows(inserter->table)), NULL);
	return inserter;
}

static void
pack_rows(LakeBuffer *message, RowBuffer *rows)
{
	const LakeVector *const *columns;
	LakeBuffer	packed;
	uint32		count;

	buffer_init(&packed, lake_current_arena());
	for (uint64 first = 0; (count = row_buffer_batch(rows, first, &columns)) > 0; first += count)
	{
		CHECK_FOR_INTERRUPTS();
		for (uint32 row = 0; row < count; row++)
		{
			packed.len = 0;
			row_pack(&packed, columns, row_buffer_schema(rows)->field_count, row);
			buffer_append_varint(message, packed.len);
			buffer_append(message, packed.data, packed.len);
		}
	}
}

/* The leader finishes its files now too, rather than after waiting for the others. */
void
shared_insert_finish(SharedWrite *shared, const Inserter *inserter, uint64 rows)
{
	PendingTable *table = inserter->table;
	LakeBuffer	message;

	pending_begin_operation(table);
	pending_spill_command(table, partition_spec_is_unpartitioned(table->write->spec) ?
						  MIN_FILE_BYTES : MIN_PARTITIONED_BYTES);
	if (!IsParallelWorker())
	{
		shared_write_leave(shared);
		return;
	}
	buffer_init(&message, lake_current_arena());
	buffer_append_varint(&message, rows);
	buffer_append_varint(&message, table->extent.files);
	for (int i = 0; i < table->extent.files; i++)
		written_file_pack(&message, table->log.files[i]->file.written);
	pack_rows(&message, table->rows);
	shared_write_send(shared, table, &message);
}

static void
add_files(PendingTable *table, ByteCursor *message, uint64 count)
{
	/* The files of earlier commands must come first in the log. */
	if (count > 0)
		pending_end_writer(table);
	while (count-- > 0)
	{
		const WrittenFile *file = written_file_unpack(lake_arena_of(table->context), message,
													  table->write->spec);

		uncommitted_adopt(pending_store(table), file->path);
		pending_add_file(table, file, NULL);
	}
}

WorkerTotals
shared_insert_collect(SharedWrite *shared, const Inserter *inserter)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "worker's rows",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	PendingTable *table = inserter->table;
	WorkerTotals totals = {0};
	ByteCursor	message;

	pending_begin_operation(table);
	for (; shared_write_receive(shared, &message); MemoryContextReset(context))
	{
		uint64		files;

		totals.rows += cursor_varint(&message);
		totals.files += files = cursor_varint(&message);
		add_files(table, &message, files);
		while (cursor_left(&message) > 0)
		{
			CHECK_FOR_INTERRUPTS();
			row_unpack(pending_next_row(table), cursor_take(&message, cursor_varint(&message)));
			pending_rows_added(table, 1);
		}
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return totals;
}
