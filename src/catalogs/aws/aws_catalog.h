/*
 * What the Glue and DynamoDB catalogs share.
 *
 * Both store the location of a table's current metadata file in a record that
 * can be updated conditionally (Iceberg specification, "Metastore Tables").  This
 * module implements CatalogOps, and a dialect supplies the requests.
 */
#ifndef LAKE_AWS_CATALOG_H
#define LAKE_AWS_CATALOG_H

#include "catalogs/aws/aws_dialect.h"

/*
 * Creates a catalog in arena, without I/O.  properties has "warehouse" and the
 * settings of the dialect and of aws_json_client().  It and store are borrowed,
 * and may be NULL if only the catalog's capabilities are needed.
 */
extern Catalog *aws_catalog_create(LakeArena *arena, const AwsCatalogDialect *dialect,
								   ObjectStore *store, const Properties *properties);

#endif							/* LAKE_AWS_CATALOG_H */
