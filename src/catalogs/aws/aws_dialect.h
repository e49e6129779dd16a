/*
 * The interface that Glue and DynamoDB implement, and their shared request functions.
 */
#ifndef LAKE_AWS_DIALECT_H
#define LAKE_AWS_DIALECT_H

#include "base/bytes.h"
#include "io/aws/aws_json.h"
#include "runtime/array.h"
#include "table/catalog.h"

typedef struct AwsCatalog
{
	Catalog		base;
	const struct AwsCatalogDialect *dialect;
	LakeArena  *arena;
	const Properties *properties;
	AwsJsonClient *client;		/* NULL before the first request */
} AwsCatalog;

/* The record of a table */
typedef struct AwsTable
{
	TableIdent	ident;
	bool		is_iceberg;
	bool		is_view;
	bool		is_link;		/* does it only point to another record? */
	const char *location;		/* metadata file; NULL if damaged */
	const char *version;		/* changes with every update; NULL if damaged */
	const char *other_format;	/* "Delta" or "Hudi", if directory is set */
	const char *directory;		/* see CatalogEntry */
	LakeJson   *json;			/* as the service returned it */
} AwsTable;

/* A listing in progress */
typedef struct AwsListing
{
	AwsCatalog *catalog;
	const char *name_space;		/* the one being listed; set by the dialect */
	bool		wants_namespaces;	/* instead of entries */
	LAKE_ARRAY(CatalogEntry) entries;
	LAKE_ARRAY(const char *) namespaces;
	size_t		size;			/* bytes, including the strings */
	int			pages;
} AwsListing;

/* How a list action is paginated */
typedef struct AwsPaging
{
	const char *items;			/* response member with the array */
	const char *output_token;	/* response member that leads to the next page */
	const char *input_token;	/* request member that receives it */

	/* Process an item, which is freed with arena. */
	void		(*visit) (AwsListing *listing, LakeArena *arena, LakeJson *item);

	/*
	 * Error codes that make the namespace a denied entry instead of throwing,
	 * or NULL
	 */
	const char *skipped_errors;
} AwsPaging;

/* Results are allocated in arena. */
typedef struct AwsCatalogDialect
{
	AwsJsonService service;

	/* Static storage for the operations, whose address identifies the kind */
	CatalogOps *ops;

	/* Error codes that mean that a concurrent change prevented a write */
	const char *conflict_errors;

	/* Read a table's latest record, or return false if there is none. */
	bool		(*get_table) (AwsCatalog *catalog, LakeArena *arena,
							  TableIdent ident, AwsTable *table);

	/* Likewise for a namespace.  *directory is that of new tables, or NULL. */
	bool		(*get_namespace) (AwsCatalog *catalog, LakeArena *arena,
								  const char *name_space, const char **directory);

	/* Add the tables of a namespace, or of all if it is NULL, to a listing. */
	void		(*list) (AwsListing *listing, LakeArena *arena, const char *name_space);

	/* These only build requests.  update_table may modify old->json. */
	AwsJsonRequest (*create_namespace) (AwsCatalog *catalog, LakeArena *arena,
										const char *name_space, int count,
										const KeyValue *properties);
	AwsJsonRequest (*create_table) (AwsCatalog *catalog, LakeArena *arena,
									TableIdent ident, const char *location);
	AwsJsonRequest (*update_table) (AwsCatalog *catalog, LakeArena *arena,
									const AwsTable *old, const TableCommit *commit);
	AwsJsonRequest (*delete_table) (AwsCatalog *catalog, LakeArena *arena,
									const AwsTable *old);

	/* NULL if the service cannot rename atomically */
	AwsJsonRequest (*rename_table) (AwsCatalog *catalog, LakeArena *arena,
									const AwsTable *old, TableIdent to);
} AwsCatalogDialect;

/* Sends a request to the catalog's service; see aws_json_send(). */
extern AwsJsonResponse aws_catalog_send(AwsCatalog *catalog, LakeArena *arena,
										AwsJsonRequest request);

/* Visits the items of all pages.  Throws LIMIT if they do not end. */
extern void aws_listing_fetch(AwsListing *listing, LakeArena *arena,
							  AwsJsonRequest request, const AwsPaging *paging);

/* Copies a view, or a table of a known format, into a listing.  Can throw LIMIT. */
extern void aws_listing_add(AwsListing *listing, const AwsTable *table);

/* Copies the name of a namespace into a listing.  Can throw LIMIT. */
extern void aws_listing_add_namespace(AwsListing *listing, const char *name);

#endif							/* LAKE_AWS_DIALECT_H */
