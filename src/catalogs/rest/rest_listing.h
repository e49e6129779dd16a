/*
 * Listing the tables and views of an Iceberg REST catalog.
 */
#ifndef LAKE_REST_LISTING_H
#define LAKE_REST_LISTING_H

#include "catalogs/rest/rest_client.h"

/*
 * Like CatalogOps.list_tables, without locations.  If the catalog has an access guard, a
 * listing of all namespaces reports one that it cannot list as a denied entry.  Throws
 * LIMIT if the listing is unreasonably long.
 */
extern bool rest_list_tables(const Catalog *catalog, RestClient *client, LakeArena *arena,
							 const char *name_space, CatalogEntry **entries, size_t *count);

/* Like CatalogOps.list_namespaces. */
extern const char **rest_list_namespaces(const Catalog *catalog, RestClient *client,
										 LakeArena *arena, const char *parent, size_t *count);

#endif							/* LAKE_REST_LISTING_H */
