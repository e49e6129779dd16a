/*
 * lake.set_properties() and lake.unset_properties(), which change table
 * properties as part of the current transaction.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "utils/array.h"
#include "utils/builtins.h"

#include "pg/cleanup/empty_directory.h"
#include "pg/cleanup/known_tables.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/table_inventory.h"
#include "pg/config/option.h"
#include "pg/functions/manage/change_table.h"
#include "pg/relation/access.h"
#include "pg/relation/relation.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_set_properties);
PG_FUNCTION_INFO_V1(lakefdw_unset_properties);

/* Check directories named by the new properties against other tables. */
static void
check_new_directories(const LakeRelation *relation, int count,
					  const char *const *pairs)
{
	KnownTable *table = known_table_of(relation);

	/* Ignore the current directories, so a table can leave a shared one. */
	table->directories = NIL;
	if (!placement_add_properties(table, count, pairs))
		return;
	ownership_lock(OWNERSHIP_PLACE);
	placement_check(table, known_tables_near(table));
	placement_check_empty(table, known_table_of(relation));
}

/* Set the properties given as a jsonb object of strings. */
Datum
lakefdw_set_properties(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open(fcinfo, "lake.set_properties()",
										 CHANGE_AS_OWNER);
	int			count;
	const char **pairs = properties_from_json(PG_GETARG_DATUM(1), &count);

	access_check_properties(relation->server, relation->store,
							relation->table->format, count, pairs);
	properties_check(relation->table->format, count, pairs);
	check_new_directories(relation, count, pairs);
	property_change_add(relation, count, pairs);
	PG_RETURN_VOID();
}

/* Remove the properties named in a text array. */
Datum
lakefdw_unset_properties(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open(fcinfo, "lake.unset_properties()",
										 CHANGE_AS_OWNER);
	Datum	   *keys;
	bool	   *nulls;
	int			count;
	const char **pairs;

	deconstruct_array(PG_GETARG_ARRAYTYPE_P(1), TEXTOID, -1, false, TYPALIGN_INT,
					  &keys, &nulls, &count);
	pairs = palloc0_array(const char *, 2 * count + 1);
	for (int i = 0; i < count; i++)
	{
		if (nulls[i])
			ereport(ERROR,
					(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
					 errmsg("names of table properties must not be NULL")));
		pairs[2 * i] = name_to_lake(TextDatumGetCString(keys[i]));
	}
	property_change_add(relation, count, pairs);
	PG_RETURN_VOID();
}
