/*
 * The Catalog implementation for tables stored in this database.
 */
#ifndef LAKE_HOSTED_OPS_H
#define LAKE_HOSTED_OPS_H

#include "io/store.h"
#include "pg/config/option.h"
#include "table/catalog.h"

/*
 * Creates a server's hosted catalog in the current memory context.  The
 * arguments are borrowed.  Operations use the privileges of the server's
 * owner.
 */
extern Catalog *hosted_catalog_create(const LakeServerOptions *server,
									  ObjectStore *store);

#endif							/* LAKE_HOSTED_OPS_H */
