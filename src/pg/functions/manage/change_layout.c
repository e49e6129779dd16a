/*
 * lake.add_partition_field(), lake.drop_partition_field() and
 * lake.set_sort_order(), which determine the layout of future data files.
 */
#include "postgres.h"

#include "utils/builtins.h"

#include "pg/functions/change_table.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_add_partition_field);
PG_FUNCTION_INFO_V1(lakefdw_drop_partition_field);
PG_FUNCTION_INFO_V1(lakefdw_set_sort_order);

/* Returns a text argument in UTF-8, or NULL. */
static const char *
text_argument(FunctionCallInfo fcinfo, int index)
{
	return PG_ARGISNULL(index) ? NULL : name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(index)));
}

Datum
lakefdw_add_partition_field(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open(fcinfo, "lake.add_partition_field()", CHANGE_AS_OWNER);
	TableEvolution evolution = {
		.add_partition = text_argument(fcinfo, 1),
		.partition_name = text_argument(fcinfo, 2)
	};

	definition_change_add(relation, &evolution);
	PG_RETURN_VOID();
}

Datum
lakefdw_drop_partition_field(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open(fcinfo, "lake.drop_partition_field()", CHANGE_AS_OWNER);
	TableEvolution evolution = {.drop_partition = text_argument(fcinfo, 1)};

	definition_change_add(relation, &evolution);
	PG_RETURN_VOID();
}

Datum
lakefdw_set_sort_order(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open(fcinfo, "lake.set_sort_order()", CHANGE_AS_OWNER);
	TableEvolution evolution = {.sort_by = text_argument(fcinfo, 1)};

	definition_change_add(relation, &evolution);
	PG_RETURN_VOID();
}
