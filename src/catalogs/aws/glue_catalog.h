/*
 * The AWS Glue Data Catalog.
 */
#ifndef LAKE_GLUE_CATALOG_H
#define LAKE_GLUE_CATALOG_H

#include "catalogs/aws/aws_catalog.h"

/* Its properties are glue.endpoint, glue.id and glue.skip-archive. */
extern const AwsCatalogDialect glue_dialect;

#endif							/* LAKE_GLUE_CATALOG_H */
