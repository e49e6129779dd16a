/*
 * Loading Delta tables from Unity Catalog, and giving a store access to their files.
 *
 * Results are allocated in the arena passed in.
 */
#ifndef LAKE_UNITY_ACCESS_H
#define LAKE_UNITY_ACCESS_H

#include "catalogs/rest/rest_access.h"
#include "catalogs/unity/unity_response.h"

/* Returns the URL of a table in the Delta API.  Throws INVALID if it cannot have one. */
extern const char *unity_table_url(RestAccess *access, LakeArena *arena, TableIdent ident);

/*
 * Asks for a Delta table.  Returns NULL and fills in *table, or returns the response with which
 * the catalog has refused; see rest_is_refused().  Other failures throw.
 */
extern const HttpResponse *unity_describe(RestAccess *access, LakeArena *arena, TableIdent ident,
										  UnityTable *table);

/*
 * Gives the store access to a table that has been described, and finds its latest version.
 * Throws MISSING if its log is empty.
 */
extern TableHandle unity_locate(RestAccess *access, LakeArena *arena, TableIdent ident,
								const UnityTable *table);

/* Implements RestAccess.renew_delta. */
extern void unity_renew(RestAccess *access, LakeArena *arena, TableIdent ident);

/* Has unity_locate() been called for this name, since any unity_forget()?  This is a hint. */
extern bool unity_is_known(RestAccess *access, LakeArena *arena, TableIdent ident);

/* Discards what this process remembers about a table, including its credentials. */
extern void unity_forget(RestAccess *access, LakeArena *arena, TableIdent ident);

#endif							/* LAKE_UNITY_ACCESS_H */
