/*
 * Listing the tables and views of an Iceberg REST catalog.
 */
#ifndef LAKE_REST_LISTING_H
#define LAKE_REST_LISTING_H

#include "catalogs/rest/rest_client.h"

/*
 * Like CatalogOps.list_tables, without locations.  With may_deny, a listing of the whole
 * catalog reports a namespace that it cannot list as a denied entry.  Throws LIMIT if the
 * listing is unreasonably long.
 */
extern bool rest_list_tables(RestClient *client, LakeArena *arena, const char *name_space,
							 bool may_deny, CatalogEntry **entries, size_t *count);

#endif							/* LAKE_REST_LISTING_H */
