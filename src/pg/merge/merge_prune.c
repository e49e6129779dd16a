/*
 * Restricting the scan of a MERGE's target to the keys of its source.
 *
 * Each key column is restricted to a list of values or, if that would be too
 * large, to their range.  The join still evaluates the whole ON condition, so a
 * restriction that cannot be pushed down is simply omitted.
 */
#include "postgres.h"

#include "access/stratnum.h"
#include "catalog/partition.h"
#include "catalog/pg_collation.h"
#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/array.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "compute/predicate.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/merge/merge_keys.h"
#include "pg/merge/merge_prune.h"
#include "pg/pushdown/quals.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* Limits for the lists of all keys together */
#define MAX_LIST_VALUES		100000
#define MAX_LIST_BYTES		((Size) 4 << 20)

/* The source's non-null values of one key */
typedef struct KeyValues
{
	TypeCacheEntry *type;
	ArrayBuildState *list;
	bool		is_truncated;	/* does the list lack some values? */
	Const	   *lower;			/* bounds, with strings in byte order */
	Const	   *upper;
} KeyValues;

/* A key, and its restriction once the source has been read */
typedef struct KeyState
{
	const MergeKey *key;
	Expr	   *qual;
} KeyState;

/* Extends a lower or upper bound to include value. */
static void
extend_bound(TypeCacheEntry *type, Const *bound, Datum value, bool is_upper)
{
	if (!bound->constisnull)
	{
		int			order = DatumGetInt32(FunctionCall2Coll(&type->cmp_proc_finfo, C_COLLATION_OID,
															value, bound->constvalue));

		if (is_upper ? order <= 0 : order >= 0)
			return;
		if (!type->typbyval)
			pfree(DatumGetPointer(bound->constvalue));
	}
	bound->constvalue = datumCopy(value, type->typbyval, type->typlen);
	bound->constisnull = false;
}

/* Runs a key's initplan row by row, since its array could be of any size. */
static void
read_values(KeyValues *values, const MergeKey *key, EState *estate, int key_count)
{
	const SubPlanState *initplan =
		estate->es_param_exec_vals[castNode(Param, key->values)->paramid].execPlan;
	TypeCacheEntry *type = values->type;
	Size		bytes = 0;

	values->lower = makeNullConst(key->value_type, -1, InvalidOid);
	values->upper = copyObject(values->lower);
	for (;;)
	{
		MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
		TupleTableSlot *slot = ExecProcNode(initplan->planstate);
		bool		is_null;
		Datum		stored;
		Datum		value;

		MemoryContextSwitchTo(caller);
		if (TupIsNull(slot))
			return;
		stored = slot_getattr(slot, 1, &is_null);
		if (is_null)
			continue;
		value = type->typlen == -1 ? PointerGetDatum(PG_DETOAST_DATUM(stored)) : stored;
		extend_bound(type, values->lower, value, false);
		extend_bound(type, values->upper, value, true);
		bytes += datumGetSize(value, type->typbyval, type->typlen);
		values->is_truncated |= bytes > MAX_LIST_BYTES / key_count ||
			values->list->nelems >= MAX_LIST_VALUES / key_count;
		if (!values->is_truncated)
			accumArrayResult(values->list, value, false, key->value_type, caller);
		if (value != stored)
			pfree(DatumGetPointer(value));
	}
}

/* Returns "column = ANY (list)". */
static Expr *
make_list_qual(const MergeKey *key, const KeyValues *values)
{
	ScalarArrayOpExpr *qual = makeNode(ScalarArrayOpExpr);
	Datum		array = makeArrayResult(values->list, CurrentMemoryContext);

	qual->opno = key->opno;
	qual->useOr = true;
	qual->inputcollid = key->collation;
	qual->args = list_make2(key->column, makeConst(get_array_type(key->value_type), -1,
												   InvalidOid, -1, array, false, false));
	return (Expr *) qual;
}

/* Returns a comparison of the column with a bound, or else constant true. */
static Expr *
make_bound_qual(const MergeKey *key, const KeyValues *values, bool is_upper)
{
	Oid			left;
	Oid			right;
	Oid			opno;

	op_input_types(key->opno, &left, &right);
	opno = get_opfamily_member(values->type->btree_opf, left, right,
							   is_upper ? BTLessEqualStrategyNumber : BTGreaterEqualStrategyNumber);
	if (!OidIsValid(opno))
		return (Expr *) makeBoolConst(true, false);
	return make_opclause(opno, BOOLOID, false, key->column,
						 (Expr *) (is_upper ? values->upper : values->lower),
						 InvalidOid, C_COLLATION_OID);
}

/* Translates a qual on the statement's target to a predicate for one scan, or NULL. */
static Predicate *
translate_qual(const ModifyTableState *state, const LakeScan *scan, Expr *qual)
{
	const ResultRelInfo *root = state->rootResultRelInfo;
	PushScope	scope = {lake_current_arena(), scan->version.relation, root->ri_RangeTableIndex,
	pushdown_constant};
	List	   *quals = map_partition_varattnos(list_make1(qual), scope.varno,
												scan->node->ss.ss_currentRelation,
												root->ri_RelationDesc);
	Predicate  *predicate;

	return pushdown_qual(&scope, linitial(quals), &predicate) == PUSH_DONE ? predicate : NULL;
}

/* Returns the restriction for one key, or NULL if there is none. */
static Predicate *
restrict_key(const ModifyTableState *state, const LakeScan *scan, KeyState *key_state,
			 int key_count)
{
	const MergeKey *key = key_state->key;
	KeyValues	values = {
		lookup_type_cache(key->value_type, TYPECACHE_CMP_PROC_FINFO | TYPECACHE_BTREE_OPFAMILY),
		initArrayResult(key->value_type, CurrentMemoryContext, false)
	};

	/* The empty list shows whether the types and the collation are suitable. */
	if (translate_qual(state, scan, make_list_qual(key, &values)) == NULL)
		return NULL;
	if (key_state->qual == NULL)
	{
		read_values(&values, key, state->ps.state, key_count);
		key_state->qual = !values.is_truncated ? make_list_qual(key, &values) :
			make_andclause(list_make2(make_bound_qual(key, &values, false),
									  make_bound_qual(key, &values, true)));
	}
	return translate_qual(state, scan, key_state->qual);
}

static void
prune_scan(const ModifyTableState *state, LakeScan *scan, KeyState *keys, int key_count)
{
	LakeArena  *arena = lake_current_arena();
	Predicate **terms = palloc(key_count * sizeof *terms);
	int			count = 0;

	for (int i = 0; i < key_count; i++)
	{
		terms[count] = restrict_key(state, scan, &keys[i], key_count);
		if (terms[count] != NULL)
			count++;
	}
	if (count > 0)
		scan->key_filter =
			predicate_copy(lake_arena_of(scan->context),
						   predicate_normalize(arena, predicate_combine(arena, PREDICATE_AND,
																		terms, count)));
}

void
merge_prune_target(ModifyTableState *state, const List *keys)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake merge keys",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	KeyState   *states = palloc0_array(KeyState, list_length(keys));

	for (int i = 0; i < list_length(keys); i++)
		states[i].key = list_nth(keys, i);
	for (int i = 0; i < state->mt_nrels; i++)
	{
		const ResultRelInfo *result = &state->resultRelInfo[i];
		LakeScan   *scan = result->ri_FdwRoutine == NULL ? NULL :
			scan_find(outerPlanState(state), result->ri_RangeTableIndex);

		/* The planner omits the scan if no row can match. */
		if (scan != NULL && !scan->startup.is_postponed)
			prune_scan(state, scan, states, list_length(keys));
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}
