/*
 * The REST endpoints that commit to tables.
 */
#ifndef LAKE_REST_COMMITS_H
#define LAKE_REST_COMMITS_H

#include "pg/rest_server/rest_call.h"

/* The operations updateTable and commitTransaction */
extern const char *rest_update_table(const RestRequest *request);
extern const char *rest_commit_transaction(const RestRequest *request);

#endif							/* LAKE_REST_COMMITS_H */
