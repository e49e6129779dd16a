/*
 * Checking that we reach the same storage as a catalog's server.
 */
#ifndef LAKE_STORAGE_CHECK_H
#define LAKE_STORAGE_CHECK_H

#include "pg/relation/relation.h"

/*
 * Looks for the metadata file of a committed version, through the relation's
 * store.  If the file is missing, raises 58P01 if the endpoint seems to be
 * wrong, and a warning otherwise.  Raises 08006 if the store is unreachable, and
 * does nothing after other failures, such as a denial.
 */
extern void storage_check_metadata(const LakeRelation *relation);

#endif							/* LAKE_STORAGE_CHECK_H */
