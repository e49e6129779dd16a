/*
 * The names of namespaces and tables in the URLs and bodies of REST requests.
 *
 * A route is the percent-encoded part of a URL after /v1/{prefix}/.  Results are
 * allocated in the arena passed in.
 */
#ifndef LAKE_REST_ROUTE_H
#define LAKE_REST_ROUTE_H

#include "catalogs/rest/rest_client.h"

/* Adds the levels of a namespace to a request, as its member "namespace". */
extern void rest_add_namespace(LakeArena *arena, LakeJson *object, const char *name_space);

/* Splits a namespace at its dots.  Throws INVALID if a level is empty. */
extern const char **rest_namespace_levels(LakeArena *arena, const char *name_space,
										  int *depth);

/* Returns a namespace as it appears in a path or query string. */
extern const char *rest_namespace_encode(RestClient *client, LakeArena *arena,
										 const char *name_space);

/* Returns the route of a namespace's resource, such as "tables". */
extern const char *rest_namespace_route(RestClient *client, LakeArena *arena,
										const char *name_space, const char *resource);

/* Returns the route of a table.  Throws INVALID if a URL cannot express it. */
extern const char *rest_table_route(RestClient *client, LakeArena *arena,
									TableIdent ident);

/* Returns the qualified name of a table, for messages. */
extern const char *rest_table_name(LakeArena *arena, TableIdent ident);

#endif							/* LAKE_REST_ROUTE_H */
