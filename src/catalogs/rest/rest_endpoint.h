/*
 * The storage endpoints that a REST catalog names.
 *
 * A grant is used with its endpoint.  The user's own credentials never go to a host that a catalog
 * has chosen (see rest_grant.h), but neither may they go to a public cloud once the catalog has
 * said that the files are elsewhere.  The user must then name an endpoint too.
 */
#ifndef LAKE_REST_ENDPOINT_H
#define LAKE_REST_ENDPOINT_H

#include "catalogs/rest/rest_response.h"

/*
 * Returns the endpoints outside the public clouds that came with a table or with the catalog's
 * defaults, in arena.  The keys are those of the user's settings.  Either argument may be NULL.
 */
extern Properties *rest_endpoints_find(LakeArena *arena, const RestTable *table,
									   const Properties *defaults);

/*
 * Throws DENIED if endpoints has one for the scheme of a normalized path, and the user's settings
 * in base have none.
 */
extern void rest_endpoints_check(LakeArena *arena, const Properties *endpoints,
								 const Properties *base, const char *path);

/* Do the user's settings in base leave it to a default which host has a normalized path? */
extern bool rest_endpoint_is_default(const Properties *base, const char *path);

/*
 * Returns the Blob service that a catalog's settings name for the account of a normalized
 * location, in arena.  Returns NULL if they name none, or if it is the public one.
 */
extern const char *rest_endpoint_of_account(LakeArena *arena, const Properties *settings,
											const char *location);

/* Returns the host in a normalized Azure location, in arena, or NULL for any other location. */
extern const char *rest_azure_host(LakeArena *arena, const char *location);

#endif							/* LAKE_REST_ENDPOINT_H */
