/*
 * The Catalog implementation for the Iceberg REST protocol.
 */
#ifndef LAKE_REST_CATALOG_H
#define LAKE_REST_CATALOG_H

#include "io/remote/remote_options.h"
#include "table/catalog.h"

/* A catalog that extends this one embeds a copy. */
typedef struct RestCatalog
{
	Catalog		base;
	RemoteOptions *options;
} RestCatalog;

/*
 * Creates a catalog in arena, without I/O.  options must belong to store alone,
 * because the catalog becomes their delegate.  store is NULL if the caller
 * only inspects the operations.  The properties are:
 *
 * - uri (required), warehouse and prefix
 * - rest.service, after rest_service_apply() has added its defaults
 * - token, or else credential, oauth2-server-uri, scope, audience and resource
 * - without those, rest.auth.type: google or azure, for a token from the credentials
 *   of google_identity.h or azure_identity.h
 * - rest.sigv4-enabled, rest.signing-name and rest.signing-region, with the keys
 *   of aws_credentials.h after the prefix "rest."
 * - header.NAME for additional headers
 * - rest.access-delegation: the value of the delegation header, or none
 */
extern Catalog *rest_catalog_create(LakeArena *arena, ObjectStore *store,
									RemoteOptions *options);

#endif							/* LAKE_REST_CATALOG_H */
