/*
 * The REST endpoints for namespaces.
 */
#ifndef LAKE_REST_NAMESPACES_H
#define LAKE_REST_NAMESPACES_H

#include "pg/rest_server/rest_call.h"

/* See RestRequest for the calling convention, and rest_routes.c for the paths. */
extern const char *rest_get_namespaces(const RestRequest *request);
extern const char *rest_namespace_exists(const RestRequest *request);
extern const char *rest_load_namespace(const RestRequest *request);
extern const char *rest_create_namespace(const RestRequest *request);
extern const char *rest_update_namespace(const RestRequest *request);
extern const char *rest_drop_namespace(const RestRequest *request);

#endif							/* LAKE_REST_NAMESPACES_H */
