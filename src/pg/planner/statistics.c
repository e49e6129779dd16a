/*
 * Column statistics for tables that have not been analyzed, derived from the
 * per-file bounds in table metadata.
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
#include "foreign/fdwapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/pathnodes.h"
#include "optimizer/optimizer.h"
#include "optimizer/paths.h"
#include "parser/parsetree.h"
#include "utils/array.h"
#include "utils/date.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/selfuncs.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "pg/datum/converter.h"
#include "pg/datum/to_datum.h"
#include "pg/planner/rel_info.h"
#include "pg/planner/statistics.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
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

/*
 * Fills the first statistics slot with a histogram, or with a most common
 * value if the column has only one.  String bounds are in byte order, so
 * their histogram is usable only under a collation that behaves like "C".
 */
static void
set_slot(const LakeColumn *column, ColumnEstimate *estimate, Datum *values,
		 bool *nulls)
{
	int			entry = find_ordered_type(column);
	Oid			base = ordered_types[entry].type_oid;
	TypeCacheEntry *type = lookup_type_cache(base, TYPECACHE_LT_OPR |
											 TYPECACHE_EQ_OPR);
	bool		is_single = estimate->quantiles.count == 1;
	Datum		frequency;

	if (estimate->quantiles.count == 0)
		return;
	if (column->field->type->kind == LAKE_STRING &&
		(GetDatabaseEncoding() != PG_UTF8 ||
		 !(is_single || compat_collation_is_c(column->collation))))
		return;
	clamp_quantiles(column->field->type, &estimate->quantiles,
					ordered_types[entry].min, ordered_types[entry].max);
	values[Anum_pg_statistic_stakind1 - 1] =
		Int16GetDatum(is_single ? STATISTIC_KIND_MCV :
					  STATISTIC_KIND_HISTOGRAM);
	values[Anum_pg_statistic_staop1 - 1] =
		ObjectIdGetDatum(is_single ? type->eq_opr : type->lt_opr);
	values[Anum_pg_statistic_stacoll1 - 1] =
		ObjectIdGetDatum(column->collation);
	if (is_single)
	{
		frequency = Float4GetDatum((float4)
								   (1 - Max(estimate->null_fraction, 0)));
		values[Anum_pg_statistic_stanumbers1 - 1] =
			PointerGetDatum(construct_array(&frequency, 1, FLOAT4OID,
											sizeof(float4), true,
											TYPALIGN_INT));
		nulls[Anum_pg_statistic_stanumbers1 - 1] = false;
	}
	values[Anum_pg_statistic_stavalues1 - 1] =
		PointerGetDatum(quantile_array(column, base, &estimate->quantiles,
									   type));
	nulls[Anum_pg_statistic_stavalues1 - 1] = false;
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
 * tuple, such as a single row for any BETWEEN.
 */
static HeapTuple
make_statistic(const LakeRelation *relation, const LakeColumn *column,
			   ColumnEstimate *estimate)
{
	Datum		values[Natts_pg_statistic] = {0};
	bool		nulls[Natts_pg_statistic] = {0};
	Relation	catalog;
	HeapTuple	tuple;

	for (int i = 0; i < STATISTIC_NUM_SLOTS; i++)
	{
		nulls[Anum_pg_statistic_stanumbers1 - 1 + i] = true;
		nulls[Anum_pg_statistic_stavalues1 - 1 + i] = true;
	}
	if (is_identifier(relation, column->field))
		estimate->distinct = -1;
	if (estimate->null_fraction < 0 && estimate->distinct == 0 && estimate->quantiles.count == 0)
		return NULL;
	values[Anum_pg_statistic_starelid - 1] = ObjectIdGetDatum(relation->relid);
	values[Anum_pg_statistic_staattnum - 1] = Int16GetDatum(column->attnum);
	values[Anum_pg_statistic_stanullfrac - 1] =
		Float4GetDatum((float4) Max(estimate->null_fraction, 0));
	values[Anum_pg_statistic_stawidth - 1] =
		Int32GetDatum(get_typavgwidth(column->type_oid, column->typmod));
	values[Anum_pg_statistic_stadistinct - 1] =
		Float4GetDatum((float4) estimate->distinct);
	set_slot(column, estimate, values, nulls);
	catalog = table_open(StatisticRelationId, AccessShareLock);
	tuple = heap_form_tuple(RelationGetDescr(catalog), values, nulls);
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

/*
 * Builds statistics for attnum.  The first call includes the other columns
 * that are likely to be needed, to save passes over the metadata.
 */
static void
summarize(PlannerInfo *root, const RelOptInfo *rel, LakePlan *plan,
		  AttrNumber attnum)
{
	const LakeRelation *relation = plan->relation;
	Bitmapset  *likely = plan->summarized == NULL ?
		likely_attnums(root, rel) : NULL;
	const LakeField **fields;
	ColumnEstimate *estimates;
	int		   *attributes;
	int			count = 0;

	fields = palloc(sizeof *fields * relation->column_count);
	attributes = palloc(sizeof *attributes * relation->column_count);
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];

		if ((column->attnum != attnum &&
			 !bms_is_member(column->attnum - FirstLowInvalidHeapAttributeNumber,
							likely)) ||
			!is_wanted(plan, column))
			continue;
		attributes[count] = i;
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
		const LakeColumn *column = &relation->columns[attributes[i]];

		if (estimates != NULL)
			plan->statistics[attributes[i]] = make_statistic(relation, column, &estimates[i]);
		plan->summarized = bms_add_member(plan->summarized, column->attnum);
	}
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
	if (plan->relation->snapshot == NULL || plan->hides_values ||
		plan->planned_files > MAX_FILES_TO_SUMMARIZE || has_only_one_plan(root))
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
	vardata->acl_ok = root->qual_security_level == 0 &&
		privilege_reads_column(rte->relid, attnum, OidIsValid(rel->userid) ?
							   rel->userid : GetUserId());
	return true;
}
