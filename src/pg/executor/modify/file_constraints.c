/*
 * Checking the rows of existing files against a foreign table's constraints.
 *
 * The planner relies on constraints, so a row outside its partition's bounds
 * would be missing from some results.  A value that is invalid for its column's
 * type would make every query of that column fail.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "utils/datum.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "pg/datum/to_datum.h"
#include "pg/datum/typemap.h"
#include "pg/executor/modify/file_constraints.h"
#include "pg/pending/open_relation.h"
#include "pg/pushdown/quals.h"
#include "pg/relation/relation_reader.h"
#include "pg/relation/trusted_constraint.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/history.h"

/* How pull_varattnos() represents attribute number 0 */
#define WHOLE_ROW (-FirstLowInvalidHeapAttributeNumber)

typedef struct ConstraintCheck
{
	EState	   *estate;			/* its memory context owns the rest */
	ResultRelInfo *result;
	TupleTableSlot *slot;
	TaskReader *reader;
	ColumnConverter **converters;	/* by attribute; NULL if it is not read */
	ExprState **generated;		/* by attribute; NULL unless stored generated */
	bool		has_constraints;	/* are all constraints checked, as for
									 * INSERT? */
	const TrustedConstraint *trusted;	/* if not NULL, the only one to check */
	ExprState  *violation;		/* of that constraint */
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

/* Returns the attribute numbers of such columns, offset as by pull_varattnos(). */
static Bitmapset *
narrower_columns(const LakeRelation *relation)
{
	Bitmapset  *columns = NULL;

	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];

		if (column->field != NULL &&
			is_narrower(column->field->type, column->type_oid, column->typmod))
			columns = bms_add_member(columns, WHOLE_ROW + i + 1);
	}
	return columns;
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
		(desc->constr != NULL &&
		 (desc->constr->num_check > 0 || desc->constr->has_generated_stored));
}

/*
 * Prepares a check that reads a set of attribute numbers, offset as by pull_varattnos().
 * predicate may be NULL.
 */
static ConstraintCheck
begin_check(Relation rel, const LakeRelation *relation, const Bitmapset *columns,
			const Predicate *predicate, const NameMapping *mapping)
{
	ConstraintCheck check = {.estate = CreateExecutorState()};
	MemoryContext caller = MemoryContextSwitchTo(check.estate->es_query_cxt);
	const LakeField **fields = palloc(relation->column_count * sizeof *fields);
	TaskReaderOptions options;
	int			count = 0;

	check.result = makeNode(ResultRelInfo);
	InitResultRelInfo(check.result, rel, 0, NULL, 0);
	check.slot = MakeSingleTupleTableSlot(CreateTupleDescCopy(RelationGetDescr(rel)),
										  &TTSOpsVirtual);
	check.slot->tts_tableOid = relation->relid;
	check.converters = palloc0(relation->column_count * sizeof *check.converters);
	check.generated = palloc0(relation->column_count * sizeof *check.generated);
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];

		check.slot->tts_isnull[i] = true;
		if (column->field == NULL ||
			!(bms_is_member(WHOLE_ROW, columns) || bms_is_member(WHOLE_ROW + i + 1, columns)))
			continue;
		if (TupleDescAttr(rel->rd_att, i)->attgenerated == ATTRIBUTE_GENERATED_STORED)
			check.generated[i] = ExecPrepareExpr((Expr *) build_column_default(rel, i + 1),
												 check.estate);
		fields[count++] = column->field;
		check.converters[i] = column_converter_create(CurrentMemoryContext, column->field->type,
													  column->type_oid, column->typmod,
													  column->name);
		column_converter_validate(check.converters[i]);
	}
	options = relation_reader_options(relation, fields, count, predicate);
	if (mapping != NULL)
		options.name_mapping = mapping;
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
		(!is_null && !datum_image_eq(value, slot->tts_values[index], column->attbyval,
									 column->attlen)))
		ereport(ERROR,
				errcode(ERRCODE_GENERATED_ALWAYS),
				errmsg("file does not have the values of generated column \"%s\"",
					   NameStr(column->attname)),
				errhint("Use INSERT ... SELECT to copy the rows and compute the column."));
}

/* Raises the error that INSERT would for the row in the slot. */
static void
check_new_row(const ConstraintCheck *check)
{
	Relation	rel = check->result->ri_RelationDesc;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		if (check->generated[i] != NULL)
			check_generated(check, i);
	}
	if (rel->rd_att->constr != NULL)
		ExecConstraints(check->result, check->slot, check->estate);
	if (rel->rd_rel->relispartition)
		ExecPartitionCheck(check->result, check->slot, check->estate, true);
}

static void
check_restored_row(const ConstraintCheck *check)
{
	ExprContext *context = GetPerTupleExprContext(check->estate);

	context->ecxt_scantuple = check->slot;
	if (ExecQual(check->violation, context))
		trusted_throw(check->result->ri_RelationDesc, check->trusted,
					  "The row is among those that the command would restore.",
					  check->trusted->kind == TRUSTED_BOUND ? "Detach the partition first." :
					  "Drop the constraint first, or add it again as NOT VALID.");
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
				column_converter_convert(check->converters[i], vectors[i], &batch->selection[row],
										 1,
										 MaxAllocSize, GetPerTupleMemoryContext(check->estate),
										 &slot->tts_values[i], &slot->tts_isnull[i]);
		}
		ExecStoreVirtualTuple(slot);
		if (check->has_constraints)
			check_new_row(check);
		else if (check->trusted != NULL)
			check_restored_row(check);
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
	const LakeRelation *bound = lake_relation_open(relation->relid, &with_columns);
	bool		checks_rows = has_constraints(rel, bound);
	Bitmapset  *columns = checks_rows ? bms_make_singleton(WHOLE_ROW) : narrower_columns(bound);
	ConstraintCheck check;

	/* An administrator who adds the files need not trust the owner's code. */
	SavedIdentity caller = identity_reduce_for_table(relation->relid);

	check = begin_check(rel, bound, columns, NULL, mapping);
	check.has_constraints = checks_rows;
	for (int i = 0; columns != NULL && i < count; i++)
		check_file(&check, files[i]);
	FreeExecutorState(check.estate);
	identity_restore(&caller);
	table_close(rel, NoLock);
}

/* ---- rows that a change of history restores ---- */

typedef struct ChangeSearch
{
	const LakeRelation *relation;
	const LakeSnapshot *before;
	const Predicate *predicate; /* accepts every violating row; may be NULL */
	const ChangePlan *plan;
} ChangeSearch;

static void
plan_changes(void *arg)
{
	ChangeSearch *search = arg;
	const LakeRelation *relation = search->relation;

	search->plan = table_plan_changes(lake_current_arena(), relation->table, relation->store,
									  search->before, relation->snapshot, search->predicate);
}

/* Returns the normalized predicate for the terms that can be pushed down, or NULL. */
static const Predicate *
push_terms(const LakeRelation *relation, const List *terms)
{
	PushScope	scope = {lake_current_arena(), relation, 1, pushdown_constant};
	Predicate **pushed = palloc_array(Predicate *, list_length(terms));
	int			count = 0;
	ListCell   *cell;

	foreach(cell, terms)
		count += pushdown_qual(&scope, lfirst(cell), &pushed[count]) == PUSH_DONE;
	return count == 0 ? NULL :
		predicate_normalize(scope.arena,
							predicate_combine(scope.arena, PREDICATE_AND, pushed, count));
}

/* If constraint is NULL, checks that the values fit the types of the columns. */
static void
check_changes(Relation rel, ChangeSearch search, const TrustedConstraint *constraint)
{
	List	   *terms = constraint == NULL ? NIL :
		make_ands_implicit(expression_planner(trusted_violation(rel, constraint)));
	TaskDifference *difference = scan_difference_create(lake_current_arena(), search.relation);
	Bitmapset  *columns = constraint == NULL ? narrower_columns(search.relation) : NULL;
	ConstraintCheck check;

	if (constraint == NULL && columns == NULL)
		return;

	/*
	 * Damage to the snapshot that is being replaced must not prevent a
	 * rollback.
	 */
	search.predicate = push_terms(search.relation, terms);
	if (lake_try(plan_changes, &search) != NULL)
	{
		search.before = NULL;
		plan_changes(&search);
	}
	pull_varattnos((Node *) terms, 1, &columns);
	check = begin_check(rel, search.relation, columns, search.predicate, NULL);
	check.trusted = constraint;
	check.violation = ExecPrepareQual(terms, check.estate);
	for (int i = search.plan->file_count - search.plan->added_count; i < search.plan->file_count; i++)
	{
		const ChangedFile *file = &search.plan->files[i];
		LakeBatch	batch;

		task_reader_begin(check.reader, file->task);
		if (file->other != NULL)
			task_difference_apply(difference, check.reader, file->task, file->other);
		while (task_reader_next(check.reader, &batch))
			check_batch(&check, &batch);
	}
	FreeExecutorState(check.estate);
}

void
file_constraints_check_changes(const LakeRelation *relation, const LakeSnapshot *before,
							   const List *constraints)
{
	Relation	rel = table_open(relation->relid, NoLock);
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake constraint",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	ListCell   *cell;

	foreach(cell, constraints)
	{
		check_changes(rel, (ChangeSearch) {relation, before}, lfirst(cell));
		MemoryContextReset(context);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	table_close(rel, NoLock);
}
