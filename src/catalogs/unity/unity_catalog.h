/*
 * The Catalog implementation for Unity Catalog, which has both Iceberg and Delta tables.
 */
#ifndef LAKE_UNITY_CATALOG_H
#define LAKE_UNITY_CATALOG_H

#include "io/remote/remote_options.h"
#include "table/catalog.h"

/*
 * Like rest_catalog_create().  If the properties describe the Iceberg endpoint of Unity Catalog
 * (see rest_client_unity()), the result also has the Delta tables of that catalog.
 */
extern Catalog *unity_catalog_create(LakeArena *arena, ObjectStore *store, RemoteOptions *options);

#endif							/* LAKE_UNITY_CATALOG_H */
