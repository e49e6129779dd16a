/*
 * Recognizing the aggregates that return the first value of a column in some
 * order: min, max, bool_and and bool_or.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_aggregate.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "pg/pushdown/min_max.h"
#include "pg/util/system_scan.h"

static Oid
sort_operator(Oid function)
{
	return ((Form_pg_aggregate) GETSTRUCT(system_cached_row(AGGFNOID, function)))->aggsortop;
}

bool
min_max_match(const Aggref *aggregate, MinMaxCall *call)
{
	const TypeCacheEntry *type;
	const Expr *column;

	if (aggregate->aggfnoid >= FirstGenbkiObjectId || list_length(aggregate->args) != 1 ||
		aggregate->aggorder != NIL)
		return false;
	column = call->argument = linitial_node(TargetEntry, aggregate->args)->expr;
	if (IsA(column, RelabelType))
		column = ((const RelabelType *) column)->arg;
	if (!IsA(column, Var))
		return false;
	type = lookup_type_cache(aggregate->aggtype, TYPECACHE_LT_OPR | TYPECACHE_GT_OPR);
	call->attnum = ((const Var *) column)->varattno;
	call->sort_operator = sort_operator(aggregate->aggfnoid);
	call->is_max = call->sort_operator == type->gt_opr;
	return OidIsValid(call->sort_operator) && (call->is_max || call->sort_operator == type->lt_opr);
}
