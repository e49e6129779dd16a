/*
 * lake.set_properties() and lake.unset_properties(), which change table
 * properties as part of the current transaction.
 *
 * MAINTAIN is not enough.  A name mapping decides which values a column shows,
 * and adding a Delta constraint tests any condition on the rows.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "utils/array.h"
#include "utils/builtins.h"

#include "pg/catalog/confinement.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/placement.h"
#include "pg/config/option.h"
#include "pg/functions/change_table.h"
#include "pg/functions/manage/change_properties.h"
#include "pg/relation/access.h"
#include "pg/relation/relation.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_set_properties);
PG_FUNCTION_INFO_V1(lakefdw_unset_properties);

/* confine_widen callback: checks and records the directory of a property; arg is its KeyValue. */
static List *
add_directory(const LakeRelation *relation, void *arg)
{
	CleanupTable *table = cleanup_table_of(relation);
	CleanupTable added = *table;
	CleanupTable used = *table;
	const KeyValue *property = arg;

	/* Ignore the current directories, so a table can leave a shared one. */
	added.directories = NIL;
	(void) placement_add_properties(&added, 1, property);
	ownership_lock_placement(relation->server);
	placement_check(&added, relation->table->location, OVERLAP_OWNERS);

	/* Setting a path that another engine has set already approves it. */
	used.directories = list_copy(table->directories);
	placement_add_named(&used);
	placement_check_empty(&added, &used);
	foreach_ptr(const char, directory, added.directories)
	{
		if (cleanup_table_find(table, directory) == NULL)
			confine_revoke(table->server, directory);
		directories_add_path(table, directory, DIRECTORY_OWNED);
	}
	if (added.directories == NIL)
		return NIL;
	return lappend_copy(NIL, (ConfinedPath) {property->value, PATH_WRITE});
}

void
properties_add_directories(const LakeRelation *relation, int count, const KeyValue *pairs)
{
	for (int i = 0; i < count; i++)
	{
		KeyValue	pair = pairs[i];
		bool		moves_metadata = strcmp(pair.key, "write.metadata.path") == 0;

		if (!property_is_path(relation->table->format, pair.key))
			continue;
		directories_ensure(cleanup_table_of(relation));
		confine_widen(relation, moves_metadata ? pair.value : NULL, add_directory, &pair);
	}
}

/* Set the properties given as a jsonb object of strings. */
Datum
lakefdw_set_properties(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open(fcinfo, "lake.set_properties()",
										 CHANGE_AS_OWNER);
	int			count;
	KeyValue   *pairs = properties_from_json(PG_GETARG_DATUM(1), &count);

	access_check_properties(relation->server, relation->store,
							relation->table->format, count, pairs);
	properties_check(relation->table->format, relation->table, count, pairs);
	properties_add_directories(relation, count, pairs);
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
	KeyValue   *pairs;

	deconstruct_array(PG_GETARG_ARRAYTYPE_P(1), TEXTOID, -1, false, TYPALIGN_INT,
					  &keys, &nulls, &count);
	pairs = palloc0_array(KeyValue, count);
	for (int i = 0; i < count; i++)
	{
		if (nulls[i])
			ereport(ERROR,
					errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
					errmsg("names of table properties must not be NULL"));
		pairs[i].key = name_to_lake(TextDatumGetCString(keys[i]));
	}
	properties_check(relation->table->format, relation->table, count, pairs);
	property_change_add(relation, count, pairs);
	PG_RETURN_VOID();
}
