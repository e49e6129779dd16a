/*
 * Authenticated requests to an Iceberg REST catalog.
 *
 * A route is the percent-encoded part of a URL after /v1/{prefix}/.  Results
 * are allocated in the arena passed in.  The first function that needs the
 * catalog's configuration fetches it, and throws if that fails.
 */
#ifndef LAKE_REST_CLIENT_H
#define LAKE_REST_CLIENT_H

#include "catalogs/rest/rest_response.h"
#include "io/http/http_message.h"
#include "table/catalog.h"

typedef struct RestClient RestClient;

/*
 * Creates a client in the store's arena, without I/O.  properties, which are
 * described in rest_catalog.h, must outlive it.  Clients with equal properties
 * share their configuration and OAuth2 token through the store's cache.
 */
extern RestClient *rest_client_create(ObjectStore *store, const Properties *properties);

/* Returns a digest of the client's properties, including its credentials. */
extern const char *rest_client_identity(const RestClient *client);

/* Returns the catalog's configuration, which belongs to the client. */
extern const RestConfig *rest_client_config(RestClient *client);

/*
 * Builds a request, with an optional body, for rest_send().
 * target is a route, or a URL with the catalog's origin; other URLs throw
 * DENIED.  Only GET requests are repeated after an ambiguous failure.
 */
extern HttpRequest rest_request(RestClient *client, LakeArena *arena,
								const char *method, const char *target,
								LakeJson *body);

/*
 * Sends a request and returns the response, whatever its status.  If a change is answered
 * with a 2xx status but an error in the body, the result is an ambiguous failure.
 */
extern const HttpResponse *rest_send(RestClient *client, LakeArena *arena,
									 const HttpRequest *request);

/* Calls rest_request() and rest_send(). */
extern const HttpResponse *rest_call(RestClient *client, LakeArena *arena,
									 const char *method, const char *target,
									 LakeJson *body);

/* Requests a table's metadata and access to its files. */
extern const HttpResponse *rest_get_table(RestClient *client, LakeArena *arena,
										  TableIdent ident);

/* Is the client configured to accept vended credentials or remote signing? */
extern bool rest_accepts_delegation(const RestClient *client);

/* Does the catalog itself, rather than a proxy, report a missing object? */
extern bool rest_is_missing(LakeArena *arena, const HttpResponse *response);

/* Unless the request succeeded, throw: could not <action> "<name>" ... */
extern void rest_check(RestClient *client, LakeArena *arena,
					   const HttpResponse *response, const char *action,
					   const char *name);

/* Fills *error with what rest_check() would throw for a failed request. */
extern void rest_describe_error(RestClient *client, LakeArena *arena,
								const HttpResponse *response, const char *action,
								const char *name, StoreError *error);

/*
 * Like rest_check(), for a request that changes the catalog.  Throws
 * UNKNOWN_OUTCOME if the request may have been executed.
 */
extern void rest_check_change(RestClient *client, LakeArena *arena,
							  const HttpResponse *response, const char *action,
							  const char *name);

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

#endif							/* LAKE_REST_CLIENT_H */
