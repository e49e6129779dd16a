/*
 * The REST endpoints that list, load, create, rename and drop tables.
 */
#ifndef LAKE_REST_TABLES_H
#define LAKE_REST_TABLES_H

#include "pg/rest_server/rest_call.h"

/* See RestRequest for the calling convention, and rest_routes.c for the paths. */
extern const char *rest_get_tables(const RestRequest *request);
extern const char *rest_table_exists(const RestRequest *request);
extern const char *rest_load_table(const RestRequest *request);
extern const char *rest_create_table(const RestRequest *request);
extern const char *rest_register_table(const RestRequest *request);
extern const char *rest_rename_table(const RestRequest *request);
extern const char *rest_drop_table(const RestRequest *request);

/*
 * Creates a table from a CommitTableRequest that has the requirement assert-create, with all of
 * its updates, and returns the first version in the current memory context.
 */
extern const LakeRelation *rest_create_staged(const RestRequest *request, RestName name,
											  LakeJson *commit);

#endif							/* LAKE_REST_TABLES_H */
