/*
 * Remote signing of S3 requests by an Iceberg REST catalog.
 */
#ifndef LAKE_REST_SIGNER_H
#define LAKE_REST_SIGNER_H

#include "catalogs/rest/rest_client.h"

/* The signer of one table */
typedef struct RestSigner
{
	RestClient *client;
	TableIdent	ident;
	const Properties *grant;
	const char *token;			/* that of the table, or NULL */
} RestSigner;

/*
 * Asks the signer to sign a request to a region, and returns its response in arena.  Throws DENIED
 * if the signer is not on the catalog's host.
 */
extern const HttpResponse *rest_signer_call(const RestSigner *signer, LakeArena *arena,
											const char *region, const HttpRequest *request);

/*
 * Applies the body of the signer's response to request, allocating in arena.
 * Throws CORRUPT, or DENIED if the request would go to another host.
 */
extern void rest_signer_apply(LakeArena *arena, LakeBytes body, HttpRequest *request);

#endif							/* LAKE_REST_SIGNER_H */
