/*
 * Checking the rows of existing files against a foreign table's constraints.
 *
 * The planner relies on constraints, so a row outside its partition's bounds
 * would be missing from some results.  A value that is invalid for its column's
 * type would make every query of that column fail.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "rewrite/rewriteHandler.h"
#include "utils/datum.h"
#include "utils/rel.h"

#include "pg/datum/to_datum.h"
#include "pg/datum/typemap.h"
#include "pg/functions/parquet/file_constraints.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/runtime_pg.h"

typedef struct ConstraintCheck
{
	EState	   *estate;			/* its memory context owns the rest */
	ResultRelInfo *result;
	TupleTableSlot *slot;
	TaskReader *reader;
	ColumnConverter **converters;	/* by attribute; NULL if it is not read */
	ExprState **generated;		/* by attribute; NULL unless stored generated */
	bool		has_constraints;	/* if not, only some columns are read */
} ConstraintCheck;

/* Might the PostgreSQL type reject values that the lake type's default accepts? */
static bool
is_narrower(const LakeType *type, Oid type_oid, int32 typmod)
{
	int32		default_typmod;

	if (type->kind == LAKE_LIST && OidIsValid(typemap_element_oid(type_oid)))
		return is_narrower(type->fields[0].type, typemap_element_oid(type_oid), typmod);
	if (lake_type_is_nested(type))
		return type_oid != JSONBOID;
	return typemap_scalar(type, &default_typmod) != (type_oid == VARCHAROID ? TEXTOID : type_oid) ||
		(typmod >= 0 && typmod != default_typmod);
}

/* Does the table have constraints that the lake schema does not imply? */
static bool
has_constraints(Relation rel, const LakeRelation *relation)
{
	TupleDesc	desc = RelationGetDescr(rel);

	for (int i = 0; i < desc->natts; i++)
	{
		const LakeField *field = relation->columns[i].field;

		if (TupleDescAttr(desc, i)->attnotnull && (field == NULL || !field->required))
			return true;
	}
	return rel->rd_rel->relispartition ||
		(desc->constr != NULL && (desc->constr->num_check > 0 || desc->constr->has_generated_stored));
}

/* Prepares the check.  Its reader is NULL if there is nothing to check. */
static ConstraintCheck
begin_check(Relation rel, const LakeRelation *relation, const NameMapping *mapping)
{
	ConstraintCheck check = {.estate = CreateExecutorState()};
	MemoryContext caller = MemoryContextSwitchTo(check.estate->es_query_cxt);
	const LakeField **fields = palloc(relation->column_count * sizeof *fields);
	TaskReaderOptions options;
	int			count = 0;

	check.has_constraints = has_constraints(rel, relation);
	check.result = makeNode(ResultRelInfo);
	InitResultRelInfo(check.result, rel, 0, NULL, 0);
	check.slot = MakeSingleTupleTableSlot(CreateTupleDescCopy(RelationGetDescr(rel)), &TTSOpsVirtual);
	check.slot->tts_tableOid = relation->relid;
	check.converters = palloc0(relation->column_count * sizeof *check.converters);
	check.generated = palloc0(relation->column_count * sizeof *check.generated);
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];

		check.slot->tts_isnull[i] = true;
		if (column->field == NULL ||
			!(check.has_constraints || is_narrower(column->field->type, column->type_oid, column->typmod)))
			continue;
		if (TupleDescAttr(rel->rd_att, i)->attgenerated == ATTRIBUTE_GENERATED_STORED)
			check.generated[i] = ExecPrepareExpr((Expr *) build_column_default(rel, i + 1), check.estate);
		fields[count++] = column->field;
		check.converters[i] = column_converter_create(CurrentMemoryContext, column->field->type,
													  column->type_oid, column->typmod, column->name);
	}
	options = relation_reader_options(relation, fields, count, NULL);
	options.name_mapping = mapping;
	if (check.has_constraints || count > 0)
		check.reader = task_reader_create(lake_current_arena(), &options);
	MemoryContextSwitchTo(caller);
	return check;
}

/* The files are not rewritten, so they must already have the generated values. */
static void
check_generated(const ConstraintCheck *check, int index)
{
	TupleTableSlot *slot = check->slot;
	Form_pg_attribute column = TupleDescAttr(slot->tts_tupleDescriptor, index);
	ExprContext *context = GetPerTupleExprContext(check->estate);
	bool		is_null;
	Datum		value;

	context->ecxt_scantuple = slot;
	value = ExecEvalExprSwitchContext(check->generated[index], context, &is_null);
	if (is_null != slot->tts_isnull[index] ||
		(!is_null && !datum_image_eq(value, slot->tts_values[index], column->attbyval, column->attlen)))
		ereport(ERROR,
				errcode(ERRCODE_GENERATED_ALWAYS),
				errmsg("file does not have the values of generated column \"%s\"", NameStr(column->attname)),
				errhint("Use INSERT ... SELECT to copy the rows and compute the column."));
}

static void
check_batch(const ConstraintCheck *check, const LakeBatch *batch)
{
	Relation	rel = check->result->ri_RelationDesc;
	TupleTableSlot *slot = check->slot;
	int			natts = RelationGetNumberOfAttributes(rel);
	const LakeVector **vectors = palloc(natts * sizeof *vectors);

	for (int i = 0, column = 0; i < natts; i++)
		vectors[i] = check->converters[i] ? task_reader_column(check->reader, column++) : NULL;
	for (uint32 row = 0; row < batch->selected_count; row++)
	{
		CHECK_FOR_INTERRUPTS();
		ResetPerTupleExprContext(check->estate);
		ExecClearTuple(slot);
		for (int i = 0; i < natts; i++)
		{
			if (vectors[i] != NULL)
				column_converter_convert(check->converters[i], vectors[i], &batch->selection[row], 1,
										 MaxAllocSize, GetPerTupleMemoryContext(check->estate),
										 &slot->tts_values[i], &slot->tts_isnull[i]);
		}
		ExecStoreVirtualTuple(slot);
		for (int i = 0; i < natts; i++)
		{
			if (check->generated[i] != NULL)
				check_generated(check, i);
		}
		if (check->has_constraints && rel->rd_att->constr != NULL)
			ExecConstraints(check->result, slot, check->estate);
		if (rel->rd_rel->relispartition)
			ExecPartitionCheck(check->result, slot, check->estate, true);
	}
	pfree(vectors);
}

static void
check_file(const ConstraintCheck *check, const WrittenFile *file)
{
	const ScanTask task = {
		.path = file->path,
		.record_count = file->record_count,
		.size = file->size,
		.spec = file->spec,
		.partition = file->partition,
		.first_row_id = -1
	};
	LakeErrorContext context;
	LakeBatch	batch;

	lake_context_push(&context, "checking the rows of file", file->path);
	task_reader_begin(check->reader, &task);
	while (task_reader_next(check->reader, &batch))
		check_batch(check, &batch);
	lake_context_pop(&context);
}

void
file_constraints_check(const LakeRelation *relation, const NameMapping *mapping,
					   const WrittenFile *const *files, int count)
{
	const TableHandle handle = lake_relation_handle(relation);
	const LakeOpen with_columns = {
		.handle = &handle,
		.selector = &relation->selector,
		.uncommitted = relation->store->uncommitted
	};
	Relation	rel = table_open(relation->relid, NoLock);
	ConstraintCheck check = begin_check(rel, lake_relation_open(relation->relid, &with_columns), mapping);

	for (int i = 0; check.reader != NULL && i < count; i++)
		check_file(&check, files[i]);
	FreeExecutorState(check.estate);
	table_close(rel, NoLock);
}
