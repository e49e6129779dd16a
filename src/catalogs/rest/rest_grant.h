/*
 * The storage access that a REST catalog grants for a table.
 *
 * Vended settings and the user's credentials are never combined: a request
 * uses either a grant or the user's configuration.  Otherwise a catalog could
 * name an endpoint and receive requests signed with the user's keys.
 */
#ifndef LAKE_REST_GRANT_H
#define LAKE_REST_GRANT_H

#include "catalogs/rest/rest_response.h"

/* The setting of a grant that has the JSON text of RestTable.signing */
#define REST_SIGNING_CONFIG "rest.remote-signing.config"

/*
 * Returns a JSON object, owned by arena, that maps normalized prefixes to the
 * vended settings for the files below them.  It has only prefixes in object
 * stores that come with credentials or remote signing, and only settings that
 * a catalog may choose.  defaults may be NULL.  Throws CORRUPT or LIMIT.
 */
extern LakeJson *rest_grants_build(LakeArena *arena, const RestTable *table,
								   const Properties *defaults);

/*
 * Returns the store's properties for a grant, in arena.  base is the user's.
 * If it sets rest.vended-endpoints-enabled to false, an endpoint that base does
 * not override throws DENIED.
 */
extern const Properties *rest_grant_properties(LakeArena *arena,
											   const Properties *vended,
											   const Properties *base);

/* Does the catalog sign requests instead of providing credentials? */
extern bool rest_grant_signs(const Properties *vended);

/* Return when the credentials expire, in Unix milliseconds, or INT64_MAX. */
extern int64_t rest_grant_expiry(const Properties *vended);

#endif							/* LAKE_REST_GRANT_H */
