/*
 * Authenticated requests to an Iceberg REST catalog.
 *
 * Results are allocated in the arena passed in.  The first function that needs the
 * catalog's configuration fetches it, and throws if that fails.
 */
#ifndef LAKE_REST_CLIENT_H
#define LAKE_REST_CLIENT_H

#include "catalogs/rest/rest_response.h"
#include "catalogs/rest/rest_service.h"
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

/* Returns the preset that the client's properties select. */
extern const RestService *rest_client_service(const RestClient *client);

/* Where Unity Catalog has the tables that its Iceberg endpoint does not serve */
typedef struct RestUnity
{
	const char *api;			/* the URL that all of its APIs begin with */
	const char *catalog;		/* percent-encoded */
} RestUnity;

/* Returns that if the client's URI is such an endpoint, or else NULL.  It belongs to the client. */
extern const RestUnity *rest_client_unity(const RestClient *client);

/* Does the catalog have any of these RestTrait bits, by its preset or its configuration? */
extern bool rest_client_has(RestClient *client, unsigned traits);

/* Adds a trait that a response has revealed, for as long as the configuration is cached. */
extern void rest_client_learn(RestClient *client, RestTrait trait);

/* Throws UNSUPPORTED if rest_client_has() the trait.  feature completes "does not support". */
extern void rest_client_require(RestClient *client, RestTrait trait, const char *feature);

/*
 * Builds a request, with an optional body, for rest_send().
 * target is a route (see rest_route.h), or a URL with the catalog's origin; other URLs throw
 * DENIED.  After an ambiguous failure, GET requests are repeated, and changes at a route as
 * described in rest_idempotency.c.
 */
extern HttpRequest rest_request(RestClient *client, LakeArena *arena,
								const char *method, const char *target,
								LakeJson *body);

/*
 * Makes a request of rest_request() carry the bearer token that the catalog has issued for
 * a table, in place of the user's.  Does nothing if token is NULL.
 */
extern void rest_use_token(const HttpRequest *request, const char *token);

/*
 * Sends a request and returns the response, whatever its status.  If a change is answered
 * with a 2xx status but an error in the body, the result is an ambiguous failure.  However a
 * server says that it lacks the operation, the result has status 406.
 */
extern const HttpResponse *rest_send(RestClient *client, LakeArena *arena,
									 const HttpRequest *request);

/* Calls rest_request() and rest_send(). */
extern const HttpResponse *rest_call(RestClient *client, LakeArena *arena,
									 const char *method, const char *target,
									 LakeJson *body);

/* Does the catalog itself, rather than a proxy, report a missing object? */
extern bool rest_is_missing(LakeArena *arena, const HttpResponse *response);

/* Likewise for an Iceberg table.  A NotFoundException means that only its metadata file is gone. */
extern bool rest_is_missing_table(LakeArena *arena, const HttpResponse *response);

/*
 * Has the catalog refused this particular request?  That excludes outages, throttling and
 * rejected credentials, which would make other requests fail too.
 */
extern bool rest_is_refused(LakeArena *arena, const HttpResponse *response);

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

#endif							/* LAKE_REST_CLIENT_H */
