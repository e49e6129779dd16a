/*
 * Loading tables from a REST catalog, and giving a store access to their files.
 *
 * Loading a table also passes its grants (see rest_grant.h) to the store, which
 * renews them as they expire.
 */
#ifndef LAKE_REST_ACCESS_H
#define LAKE_REST_ACCESS_H

#include "catalogs/rest/rest_client.h"
#include "io/remote/remote_options.h"

/* One store's connection to a catalog.  It lives in the store's arena. */
typedef struct RestAccess
{
	RemoteDelegate delegate;
	RestClient *client;
	ObjectStore *store;
	const Properties *properties;
	struct Grant *grants;
	Properties *tokens;			/* by the name of their table */
} RestAccess;

/* Returns the delegate of the store's options, creating it if there is none. */
extern RestAccess *rest_access_get(ObjectStore *store, RemoteOptions *options);

/*
 * Loads a table into arena, or returns false if it does not exist.  Throws UNSUPPORTED if
 * the catalog does not let us read all of its files.
 */
extern bool rest_access_load(RestAccess *access, LakeArena *arena, TableIdent ident,
							 TableHandle *handle);

/* Like rest_access_load(), for a caller that reads no rows, and so accepts any table. */
extern bool rest_access_find(RestAccess *access, LakeArena *arena, TableIdent ident,
							 TableHandle *handle);

/* Returns the bearer token that came with a loaded table, in arena, or NULL. */
extern const char *rest_access_token(RestAccess *access, LakeArena *arena, TableIdent ident);

/* Implements CatalogOps.attach. */
extern void rest_access_attach(RestAccess *access, TableIdent ident,
							   const TableHandle *handle);

#endif							/* LAKE_REST_ACCESS_H */
