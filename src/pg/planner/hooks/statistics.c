/*
 * Column statistics for tables that have not been analyzed, derived from the
 * per-file bounds in table metadata and, for large queries, from a sample.
 *
 * get_relation_stats_hook supplies them as a synthetic pg_statistic row, so
 * that the standard estimators handle ranges, equality, LIKE, joins and GROUP
 * BY.  A real pg_statistic row takes precedence.
 */
#include "postgres.h"

#include <math.h>

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_statistic.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/pathnodes.h"
#include "optimizer/optimizer.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "pg/datum/converter.h"
#include "pg/datum/to_datum.h"
#include "pg/planner/cost.h"
#include "pg/planner/hooks/statistics.h"
#include "pg/planner/rel_info.h"
#include "pg/planner/sample_rows.h"
#include "pg/planner/sample_stats.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
#include "pg/util/collation_order.h"
#include "pg/util/compat.h"
#include "pg/util/epoch.h"
#include "pg/util/runtime_pg.h"
#include "table/column_summary.h"
#include "types/type.h"
#include "types/vector.h"

/*
 * No statistics are derived for tables with more files than this.  Reading
 * that many bounds takes about 0.2 s, once per snapshot and column if the
 * result fits in the metadata cache.
 */
#define MAX_FILES_TO_SUMMARIZE 100000

/* If the bounds allow this many times the distinct values of a sample, they have gaps. */
#define SPARSE_FACTOR 4

/* If the bounds leave fewer rows than this for each value, they suffice for ranges. */
#define MIN_ROWS_PER_SKEWED_VALUE 8

/*
 * Declared types that preserve the sort order of a lake type. min and max are
 * the range that the declared type can represent, in the lake type's units.
 * Both are zero if there is no limit.
 */
static const struct
{
	LakeTypeKind kind;
	Oid			type_oid;
	int64		min;
	int64		max;
}			ordered_types[] = {
	{LAKE_BOOLEAN, BOOLOID},
	{LAKE_INT, INT2OID, PG_INT16_MIN, PG_INT16_MAX},
	{LAKE_INT, INT4OID},
	{LAKE_INT, INT8OID},
	{LAKE_INT, FLOAT8OID},
	{LAKE_INT, NUMERICOID},
	{LAKE_LONG, INT2OID, PG_INT16_MIN, PG_INT16_MAX},
	{LAKE_LONG, INT4OID, PG_INT32_MIN, PG_INT32_MAX},
	{LAKE_LONG, INT8OID},
	{LAKE_LONG, NUMERICOID},
	{LAKE_FLOAT, FLOAT4OID},
	{LAKE_FLOAT, FLOAT8OID},
	{LAKE_DOUBLE, FLOAT8OID},
	{LAKE_DECIMAL, NUMERICOID},
	{LAKE_DATE, DATEOID, DATETIME_MIN_JULIAN - UNIX_EPOCH_JDATE,
	DATE_END_JULIAN - UNIX_EPOCH_JDATE - 1},
	{LAKE_DATE, TIMESTAMPOID, DATETIME_MIN_JULIAN - UNIX_EPOCH_JDATE,
	TIMESTAMP_END_JULIAN - UNIX_EPOCH_JDATE - 1},
	{LAKE_TIME, TIMEOID, 0, USECS_PER_DAY},
	{LAKE_TIMESTAMP, TIMESTAMPOID, MIN_TIMESTAMP + USECS_1970_TO_2000,
	PG_INT64_MAX},
	{LAKE_TIMESTAMPTZ, TIMESTAMPTZOID, MIN_TIMESTAMP + USECS_1970_TO_2000,
	PG_INT64_MAX},
	{LAKE_TIMESTAMP_NS, TIMESTAMPOID},
	{LAKE_TIMESTAMPTZ_NS, TIMESTAMPTZOID},
	{LAKE_STRING, TEXTOID},
	{LAKE_STRING, VARCHAROID},
	{LAKE_STRING, BPCHAROID},
	{LAKE_UUID, UUIDOID},
	{LAKE_FIXED, BYTEAOID},
	{LAKE_BINARY, BYTEAOID},
};

/* Returns the column's index in ordered_types, or -1 if it is not listed. */
static int
find_ordered_type(const LakeColumn *column)
{
	Oid			base = getBaseType(column->type_oid);

	for (int i = 0; i < lengthof(ordered_types); i++)
	{
		if (ordered_types[i].kind == column->field->type->kind &&
			ordered_types[i].type_oid == base)
			return i;
	}
	return -1;
}

/* ---- building a pg_statistic row ---- */

/*
 * Replaces the quantiles with a copy that the declared type can represent, by
 * truncating nanoseconds and clamping to the range from min to max.
 */
static void
clamp_quantiles(const LakeType *type, LakeVector *quantiles, int64 min,
				int64 max)
{
	Size		size = quantiles->count *
		vector_layout_width(quantiles->layout);
	int32	   *ints = palloc(size);
	int64	   *longs = (int64 *) ints;

	memcpy(ints, quantiles->values, size);
	quantiles->values = ints;
	if (type->has_infinity)
		max = INFINITY_DAY * UNITS_PER_DAY(type);
	for (uint32 i = 0; i < quantiles->count; i++)
	{
		if (type->kind == LAKE_TIMESTAMP_NS ||
			type->kind == LAKE_TIMESTAMPTZ_NS)
			longs[i] -= longs[i] % 1000;
		if (min == max)
			continue;
		if (quantiles->layout == VECTOR_I32)
			ints[i] = (int32) Max(min, Min(max, ints[i]));
		else
			longs[i] = Max(min, Min(max, longs[i]));
	}
}

/* Converts the quantiles to an array of the column's base type. */
static ArrayType *
quantile_array(const LakeColumn *column, Oid base, LakeVector *quantiles,
			   const TypeCacheEntry *type)
{
	uint32		selection[COLUMN_SUMMARY_QUANTILES];
	Datum		values[COLUMN_SUMMARY_QUANTILES];
	bool		nulls[COLUMN_SUMMARY_QUANTILES];
	ColumnConverter *converter;

	for (uint32 i = 0; i < quantiles->count; i++)
		selection[i] = i;
	converter = column_converter_create(CurrentMemoryContext,
										column->field->type, base, -1,
										column->name);
	column_converter_convert(converter, quantiles, selection, quantiles->count,
							 MaxAllocHugeSize, CurrentMemoryContext, values,
							 nulls);
	return construct_array(values, quantiles->count, base, type->typlen,
						   type->typbyval, type->typalign);
}

/* The columns of a pg_statistic row */
typedef struct StatisticRow
{
	Datum		values[Natts_pg_statistic];
	bool		nulls[Natts_pg_statistic];
	int			slot_count;
} StatisticRow;

static void
add_slot(StatisticRow *row, const LakeColumn *column, int kind, const ArrayType *numbers,
		 const ArrayType *values)
{
	TypeCacheEntry *type = lookup_type_cache(getBaseType(column->type_oid),
											 TYPECACHE_LT_OPR | TYPECACHE_EQ_OPR);
	int			slot = row->slot_count++;

	row->values[Anum_pg_statistic_stakind1 - 1 + slot] = Int16GetDatum(kind);
	row->values[Anum_pg_statistic_staop1 - 1 + slot] =
		ObjectIdGetDatum(kind == STATISTIC_KIND_MCV ? type->eq_opr : type->lt_opr);
	row->values[Anum_pg_statistic_stacoll1 - 1 + slot] = ObjectIdGetDatum(column->collation);
	row->values[Anum_pg_statistic_stanumbers1 - 1 + slot] = PointerGetDatum(numbers);
	row->nulls[Anum_pg_statistic_stanumbers1 - 1 + slot] = numbers == NULL;
	row->values[Anum_pg_statistic_stavalues1 - 1 + slot] = PointerGetDatum(values);
	row->nulls[Anum_pg_statistic_stavalues1 - 1 + slot] = values == NULL;
}

static ArrayType *
number_array(double number)
{
	Datum		datum = Float4GetDatum((float4) number);

	return construct_array(&datum, 1, FLOAT4OID, sizeof(float4), true, TYPALIGN_INT);
}

/*
 * Adds a histogram, or a most common value if the column has only one.  String bounds
 * are in byte order, so their histogram is usable only under a collation that behaves
 * like "C".
 */
static void
add_bounds(StatisticRow *row, const LakeColumn *column, ColumnEstimate *estimate)
{
	int			entry = find_ordered_type(column);
	Oid			base = ordered_types[entry].type_oid;
	bool		is_single = estimate->quantiles.count == 1;

	if (estimate->quantiles.count == 0)
		return;
	if (column->field->type->kind == LAKE_STRING &&
		(GetDatabaseEncoding() != PG_UTF8 ||
		 !(is_single || collation_is_bytewise(column->collation))))
		return;
	clamp_quantiles(column->field->type, &estimate->quantiles,
					ordered_types[entry].min, ordered_types[entry].max);
	add_slot(row, column, is_single ? STATISTIC_KIND_MCV : STATISTIC_KIND_HISTOGRAM,
			 is_single ? number_array(1 - Max(estimate->null_fraction, 0)) : NULL,
			 quantile_array(column, base, &estimate->quantiles, lookup_type_cache(base, 0)));
}

/*
 * Adds the slots of a sampled column, and completes the estimate.  Metadata describes all
 * files, including the newest, so it prevails unless it is vague.
 */
static void
add_sample(StatisticRow *row, const LakeColumn *column, ColumnEstimate *estimate,
		   const SampleStats *sample)
{
	if (estimate->null_fraction < 0)
		estimate->null_fraction = sample->null_fraction;
	if (estimate->distinct == 0 || estimate->is_distinct_guessed ||
		estimate->distinct > sample->distinct * SPARSE_FACTOR)
		estimate->distinct = sample->distinct;
	if (sample->common_values != NULL)
		add_slot(row, column, STATISTIC_KIND_MCV, sample->common_frequencies,
				 sample->common_values);
	if (estimate->quantiles.count == COLUMN_SUMMARY_QUANTILES)
		add_bounds(row, column, estimate);
	else if (sample->histogram != NULL)
		add_slot(row, column, STATISTIC_KIND_HISTOGRAM, NULL, sample->histogram);
	add_slot(row, column, STATISTIC_KIND_CORRELATION, number_array(sample->correlation), NULL);
}

/* Is this the schema's only identifier field, and so presumably unique? */
static bool
is_identifier(const LakeRelation *relation, const LakeField *field)
{
	return relation->schema->identifier_count == 1 &&
		relation->schema->identifier_ids[0] == field->id;
}

/*
 * Forms a pg_statistic tuple in the current memory context.  Returns NULL if nothing
 * is known, since PostgreSQL's defaults are better than what it derives from an empty
 * tuple, such as a single row for any BETWEEN.  sample can be NULL.
 */
static HeapTuple
make_statistic(const LakeRelation *relation, const LakeColumn *column,
			   ColumnEstimate *estimate, const SampleStats *sample)
{
	StatisticRow row = {0};
	Datum	   *values = row.values;
	Relation	catalog;
	HeapTuple	tuple;

	for (int i = 0; i < STATISTIC_NUM_SLOTS; i++)
	{
		row.nulls[Anum_pg_statistic_stanumbers1 - 1 + i] = true;
		row.nulls[Anum_pg_statistic_stavalues1 - 1 + i] = true;
	}
	if (sample != NULL && sample->distinct > 0)
		add_sample(&row, column, estimate, sample);
	else
		add_bounds(&row, column, estimate);
	if (is_identifier(relation, column->field))
		estimate->distinct = -1;
	if (estimate->null_fraction < 0 && estimate->distinct == 0 && estimate->quantiles.count == 0)
		return NULL;
	values[Anum_pg_statistic_starelid - 1] = ObjectIdGetDatum(relation->relid);
	values[Anum_pg_statistic_staattnum - 1] = Int16GetDatum(column->attnum);
	values[Anum_pg_statistic_stanullfrac - 1] =
		Float4GetDatum((float4) Max(estimate->null_fraction, 0));
	values[Anum_pg_statistic_stawidth - 1] =
		Int32GetDatum(cost_default_width(column->type_oid, column->typmod));
	values[Anum_pg_statistic_stadistinct - 1] =
		Float4GetDatum((float4) estimate->distinct);
	catalog = table_open(StatisticRelationId, AccessShareLock);
	tuple = heap_form_tuple(RelationGetDescr(catalog), values, row.nulls);
	table_close(catalog, AccessShareLock);
	return tuple;
}

/* ---- choosing columns ---- */

/*
 * Returns the columns in restriction clauses, join clauses and equivalence
 * classes, whose statistics the planner is likely to request.
 */
static Bitmapset *
likely_attnums(PlannerInfo *root, const RelOptInfo *rel)
{
	Bitmapset  *attnums = NULL;
	int			member = -1;
	ListCell   *cell;

	foreach(cell, rel->baserestrictinfo)
		pull_varattnos((Node *) lfirst_node(RestrictInfo, cell)->clause,
					   rel->relid, &attnums);
	foreach(cell, rel->joininfo)
		pull_varattnos((Node *) lfirst_node(RestrictInfo, cell)->clause,
					   rel->relid, &attnums);
	while ((member = bms_next_member(rel->eclass_indexes, member)) >= 0)
	{
		const EquivalenceClass *eclass = list_nth(root->eq_classes, member);

		foreach(cell, eclass->ec_members)
			pull_varattnos((Node *) lfirst_node(EquivalenceMember,
												cell)->em_expr,
						   rel->relid, &attnums);
	}
	return attnums;
}

/* Is this a supported column that is neither analyzed nor summarized yet? */
static bool
is_wanted(const LakePlan *plan, const LakeColumn *column)
{
	return column->field != NULL &&
		column->field->id <= LAKE_MAX_USER_FIELD_ID &&
		!bms_is_member(column->attnum, plan->summarized) &&
		find_ordered_type(column) >= 0 &&
		!SearchSysCacheExists3(STATRELATTINH,
							   ObjectIdGetDatum(plan->relation->relid),
							   Int16GetDatum(column->attnum),
							   BoolGetDatum(false));
}

/* The arguments and results of TableFormat.estimate */
typedef struct EstimateCall
{
	const LakeRelation *relation;
	const LakeField *const *fields;
	int			count;
	ColumnEstimate *estimates;
} EstimateCall;

static void
call_estimate(void *arg)
{
	const EstimateCall *call = arg;
	const LakeRelation *relation = call->relation;

	relation->table->format->estimate(lake_arena_of(CurrentMemoryContext), relation->table,
									  relation->store, relation->snapshot, call->fields,
									  call->count, call->estimates);
}

/*
 * Returns an estimate for each field, or NULL if there are none.  A sample can
 * include an unreadable file that the query prunes, which must not be an error.
 */
static ColumnEstimate *
estimate_fields(const LakePlan *plan, const LakeField *const *fields, int count)
{
	const LakeRelation *relation = plan->relation;
	EstimateCall call = {relation, fields, count, palloc(sizeof(ColumnEstimate) * count)};
	TableNeed	need = plan->need;

	if (relation->table->format->estimate_samples_files)
	{
		if (IsInParallelMode())
			return NULL;
		need = Max(need, NEED_PROBABLE);
	}
	return outage_try(relation->server_oid, need, call_estimate, &call) ? call.estimates : NULL;
}

/* Returns the columns in a relation's quals, or only in those that ask for single values. */
static Bitmapset *
filtered_attnums(const RelOptInfo *rel, bool only_equalities)
{
	Bitmapset  *attnums = NULL;

	foreach_ptr(const RestrictInfo, info, rel->baserestrictinfo)
	{
		if (!only_equalities || info->mergeopfamilies != NIL ||
			IsA(info->clause, ScalarArrayOpExpr))
			pull_varattnos((Node *) info->clause, rel->relid, &attnums);
	}
	return attnums;
}

/*
 * Would a sample add to the bounds?  They suffice for the densely numbered keys of a large
 * table, unless the query asks for some values of a column that may be skewed.  However wide
 * its range is, any column may be, unless it is declared to be a key.
 */
static bool
needs_sample(const RelOptInfo *rel, const LakeColumn *column, const ColumnEstimate *estimate)
{
	const LakePlan *plan = rel->fdw_private;
	bool		is_sparse = estimate->distinct >= plan->table_rows / MIN_ROWS_PER_SKEWED_VALUE;

	if (estimate->quantiles.count == 1)
		return false;
	if (estimate->distinct == 0 || estimate->is_distinct_guessed)
		return true;
	/* key_overlap.c needs the correlations of a filtered dimension. */
	if (plan->table_rows <= SAMPLE_COVERED_ROWS)
		return filtered_attnums(rel, false) != NULL;
	return !is_identifier(plan->relation, column->field) &&
		bms_is_member(column->attnum - FirstLowInvalidHeapAttributeNumber,
					  filtered_attnums(rel, is_sparse));
}

/* Stores the statistics of count columns in the relation's LakePlan. */
static void
store_statistics(PlannerInfo *root, const RelOptInfo *rel, const LakeColumn **columns,
				 ColumnEstimate *estimates, int count)
{
	LakePlan   *plan = rel->fdw_private;
	const LakeColumn **sampled = palloc0_array(const LakeColumn *, count + 1);
	const SampleStats **samples = NULL;
	int			next = 0;

	for (int i = 0; i < count; i++)
	{
		if (needs_sample(rel, columns[i], &estimates[i]))
			sampled[next++] = columns[i];
	}
	if (next > 0 && sample_stats_can_pay(root, rel))
		samples = sample_stats_get(plan, sampled, next);
	next = 0;
	for (int i = 0; i < count; i++)
		plan->statistics[columns[i]->attnum - 1] =
			make_statistic(plan->relation, columns[i], &estimates[i],
						   samples != NULL && sampled[next] == columns[i] ? samples[next++] : NULL);
}

/*
 * Builds statistics for attnum.  The first call includes the other columns
 * that are likely to be needed, to save passes over the metadata.
 */
static void
summarize(PlannerInfo *root, const RelOptInfo *rel, LakePlan *plan,
		  AttrNumber attnum)
{
	const LakeRelation *relation = plan->relation;
	Bitmapset  *likely = plan->statistics == NULL ?
		likely_attnums(root, rel) : NULL;
	const LakeField **fields;
	ColumnEstimate *estimates;
	const LakeColumn **columns;
	int			count = 0;

	fields = palloc(sizeof *fields * relation->column_count);
	columns = palloc(sizeof *columns * relation->column_count);
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];

		if ((column->attnum != attnum &&
			 !bms_is_member(column->attnum - FirstLowInvalidHeapAttributeNumber,
							likely)) ||
			!is_wanted(plan, column))
			continue;
		columns[count] = column;
		fields[count++] = column->field;
	}
	plan->summarized = bms_add_member(plan->summarized, attnum);
	if (count == 0)
		return;
	if (plan->statistics == NULL)
		plan->statistics = palloc0(sizeof *plan->statistics *
								   relation->column_count);
	estimates = estimate_fields(plan, fields, count);
	for (int i = 0; i < count; i++)
	{
		plan->summarized = bms_add_member(plan->summarized, columns[i]->attnum);

		/* The search for a join order would repeat this thousands of times. */
		if (privilege_reads_column(relation->relid, columns[i]->attnum,
								   OidIsValid(rel->userid) ? rel->userid : GetUserId()))
			plan->readable = bms_add_member(plan->readable, columns[i]->attnum);
	}
	if (estimates != NULL)
		store_statistics(root, rel, columns, estimates, count);
}

bool
statistics_know_common_values(const RelOptInfo *rel, Node *clause)
{
	const LakePlan *plan = rel->fdw_private;
	Bitmapset  *members = NULL;

	if (plan->statistics == NULL)
		return true;
	pull_varattnos(clause, rel->relid, &members);
	for (int i = 0; i < plan->relation->column_count; i++)
	{
		const LakeColumn *column = &plan->relation->columns[i];

		if (plan->statistics[i] != NULL && !is_identifier(plan->relation, column->field) &&
			bms_is_member(column->attnum - FirstLowInvalidHeapAttributeNumber, members))
			return false;
	}
	return true;
}

/* ---- the hook ---- */

/* Returns the RelOptInfo of a range table entry for a lake table, or NULL. */
static RelOptInfo *
find_lake_relation(PlannerInfo *root, const RangeTblEntry *rte)
{
	if (rte->rtekind != RTE_RELATION || rte->relkind != RELKIND_FOREIGN_TABLE ||
		rte->inh)
		return NULL;
	for (int i = 1; i < root->simple_rel_array_size; i++)
	{
		RelOptInfo *rel = root->simple_rel_array[i];

		if (root->simple_rte_array[i] == rte)
			return rel != NULL && plan_is_lake_rel(rel) &&
				rel->fdw_private != NULL ? rel : NULL;
	}
	return NULL;
}

/*
 * Is this an UPDATE or DELETE without joins?  Statistics cannot improve its plan, and
 * would cost it a pass over all manifests, however few it changes.
 */
static bool
has_only_one_plan(const PlannerInfo *root)
{
	return (root->parse->commandType == CMD_UPDATE || root->parse->commandType == CMD_DELETE) &&
		!root->parse->hasSubLinks && bms_membership(root->all_baserels) == BMS_SINGLETON;
}

/* A freefunc that does nothing, since the LakePlan owns the tuple. */
static void
keep_statistic(HeapTuple tuple)
{
}

/* A replica that the query has not named gets the statistics and the privileges of its source. */
static void
use_source_statistic(PlannerInfo *root, const AppendRelInfo *link, AttrNumber attnum,
					 VariableStatData *vardata)
{
	VariableStatData source;

	examine_variable(root, (Node *) makeVar(link->parent_relid, link->parent_colnos[attnum - 1],
											vardata->atttype, vardata->atttypmod, InvalidOid, 0),
					 0, &source);
	vardata->statsTuple = source.statsTuple;
	vardata->freefunc = source.freefunc;
	vardata->acl_ok = source.acl_ok;
}

bool
lake_relation_stats(PlannerInfo *root, RangeTblEntry *rte, AttrNumber attnum,
					VariableStatData *vardata)
{
	RelOptInfo *rel;
	LakePlan   *plan;
	MemoryContext old_context;
	LakeErrorContext errctx;

	rel = attnum > 0 ? find_lake_relation(root, rte) : NULL;
	if (rel == NULL)
		return false;
	plan = rel->fdw_private;
	if (plan->replaces_source)
	{
		use_source_statistic(root, root->append_rel_array[rel->relid], attnum, vardata);
		return true;
	}
	if (plan->relation->snapshot == NULL || plan->hides_values ||
		plan->planned_files > MAX_FILES_TO_SUMMARIZE || has_only_one_plan(root))
		return false;

	/* The query's operators would misread a column retyped since parsing. */
	if (vardata->atttype != plan->relation->columns[attnum - 1].type_oid)
		return false;

	if (!bms_is_member(attnum, plan->summarized))
	{
		/* Under GEQO, the current context is too short-lived. */
		old_context = MemoryContextSwitchTo(GetMemoryChunkContext(plan));
		lake_context_push(&errctx, "estimating column statistics of", plan->relation->name);
		summarize(root, rel, plan, attnum);
		lake_context_pop(&errctx);
		MemoryContextSwitchTo(old_context);
	}
	if (plan->statistics == NULL || plan->statistics[attnum - 1] == NULL)
		return false;
	vardata->statsTuple = plan->statistics[attnum - 1];
	vardata->freefunc = keep_statistic;
	/* This lets operators that are not leakproof see the values. */
	vardata->acl_ok = root->qual_security_level == 0 && bms_is_member(attnum, plan->readable);
	return true;
}
