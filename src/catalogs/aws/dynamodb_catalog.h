/*
 * Iceberg's catalog in a DynamoDB table.
 */
#ifndef LAKE_DYNAMODB_CATALOG_H
#define LAKE_DYNAMODB_CATALOG_H

#include "catalogs/aws/aws_catalog.h"

/* Its properties are dynamodb.endpoint and dynamodb.table-name. */
extern const AwsCatalogDialect dynamodb_dialect;

#endif							/* LAKE_DYNAMODB_CATALOG_H */
