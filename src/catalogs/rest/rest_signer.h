/*
 * Remote signing of S3 requests by an Iceberg REST catalog.
 */
#ifndef LAKE_REST_SIGNER_H
#define LAKE_REST_SIGNER_H

#include "catalogs/rest/rest_client.h"

/*
 * Asks the signer named in a grant's properties to sign a request, and returns
 * its response in arena.  token is that of the table, or NULL.  Throws DENIED if the signer
 * is not on the catalog's host.
 */
extern const HttpResponse *rest_signer_call(RestClient *client, LakeArena *arena,
											const Properties *grant,
											const char *token, const HttpRequest *request);

/*
 * Applies the body of the signer's response to request, allocating in arena.
 * Throws CORRUPT, or DENIED if the request would go to another host.
 */
extern void rest_signer_apply(LakeArena *arena, LakeBytes body, HttpRequest *request);

#endif							/* LAKE_REST_SIGNER_H */
