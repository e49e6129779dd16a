/*
 * Credential vending, which gives a client the access to S3 that its role has to a table.
 *
 * Results are JSON in the current memory context.  These functions raise 42501 if the credentials
 * would reach a table that the current user may not read, and 58000 if STS refuses them.  They also
 * raise the errors of s3_probe_vending().
 */
#ifndef LAKE_REST_VENDING_H
#define LAKE_REST_VENDING_H

#include "pg/cleanup/recorded_directories.h"
#include "pg/rest_server/rest_call.h"

/* Returns the LoadTableResult of a table that the user has created, or rest_open_table() opened. */
extern const char *rest_load_result(const LakeRelation *relation);

/* Likewise for a staged creation, whose placement has been checked. */
extern const char *rest_staged_result(const CleanupTable *staged, const LakeTable *table);

/* The endpoint loadCredentials */
extern const char *rest_load_credentials(const RestRequest *request);

#endif							/* LAKE_REST_VENDING_H */
