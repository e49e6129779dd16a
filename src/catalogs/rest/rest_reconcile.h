/*
 * Restoring concurrent changes to refs that a REST commit has overwritten.
 */
#ifndef LAKE_REST_RECONCILE_H
#define LAKE_REST_RECONCILE_H

#include "catalogs/rest/rest_access.h"

/* Implements CatalogOps.reconcile.  Warns about each ref that it restores. */
extern void rest_reconcile(RestAccess *access, LakeArena *arena, TableIdent ident,
						   const LakeTable *base, const LakeTable *current,
						   const char *evidence);

#endif							/* LAKE_REST_RECONCILE_H */
