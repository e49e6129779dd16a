/*
 * The REST endpoints that list, load, create, rename and drop tables.
 */
#include "postgres.h"

#include "pg/rest/rest_tables.h"

const char *
rest_load_table(const RestRequest *request)
{
	return rest_table_result(rest_open_table(rest_find_table(request->name, false))->table);
}

const LakeTable *
rest_create_staged(const RestRequest *request, RestName name, LakeJson *commit)
{
	elog(ERROR, "not implemented");
}
