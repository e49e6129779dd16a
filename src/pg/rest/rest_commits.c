/*
 * The REST endpoints that commit to tables.
 */
#include "postgres.h"

#include "pg/rest/rest_commits.h"
#include "pg/rest/rest_tables.h"

const char *
rest_update_table(const RestRequest *request)
{
	return rest_table_result(rest_create_staged(request, request->name, request->body));
}

const char *
rest_commit_transaction(const RestRequest *request)
{
	elog(ERROR, "not implemented");
}
