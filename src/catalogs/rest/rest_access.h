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
	Properties *endpoints;		/* of all tables so far; see rest_endpoint.h */
	Properties *tokens;			/* by the name of their table */

	/*
	 * For rest_access_accept_delta(): the latest answer, and how to get a new
	 * one
	 */
	bool		is_read_only;
	void		(*renew_delta) (struct RestAccess *access, LakeArena *arena, TableIdent ident);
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

/*
 * Like rest_access_load(), but returns NULL if it has loaded the table, or else the response, in
 * arena, with which the catalog has refused; see rest_is_refused().
 */
extern const HttpResponse *rest_access_try_load(RestAccess *access, LakeArena *arena,
												TableIdent ident, TableHandle *handle);

/* Do the user's options allow the catalog to provide access to storage? */
extern bool rest_access_accepts_delegation(const RestAccess *access);

/*
 * Gives the store the credentials for a Delta table, whose files only the catalog may delete.
 * table has a file in its log as the location.  Returns TableHandle.storage_config, in arena.
 */
extern const char *rest_access_accept_delta(RestAccess *access, LakeArena *arena, TableIdent ident,
											const RestTable *table, bool may_write);

/*
 * Gives the store the access that came with a handle.  Returns false if the handle was loaded with
 * other credentials, so that the catalog must be asked whether it admits these too.
 */
extern bool rest_access_adopt(RestAccess *access, TableIdent ident, const TableHandle *handle);

/* Lets the store know the endpoints in the catalog's configuration, before any table is loaded. */
extern void rest_access_note_defaults(RestAccess *access, LakeArena *arena);

/* Returns the bearer token that came with a loaded table, in arena, or NULL. */
extern const char *rest_access_token(RestAccess *access, LakeArena *arena, TableIdent ident);

/* Implements CatalogOps.attach. */
extern void rest_access_attach(RestAccess *access, TableIdent ident,
							   const TableHandle *handle);

#endif							/* LAKE_REST_ACCESS_H */
