/*
 * SERIALIZABLE for tables of the hosted catalog.
 */
#ifndef LAKE_HOSTED_SSI_H
#define LAKE_HOSTED_SSI_H

#include "pg/catalog/hosted_catalog.h"

/*
 * Tells SSI that the transaction reads a table under an MVCC snapshot.  Does nothing below
 * SERIALIZABLE.  Raises 40001, or the errors of hosted_heap_open().
 */
extern void hosted_ssi_read(const LakeServerOptions *options, TableIdent ident, Snapshot snapshot);

/* Tells SSI that the transaction has just updated a table's row.  Can raise 40001. */
extern void hosted_ssi_write(const HostedHeap *heap, const LakeServerOptions *options,
							 TableIdent ident);

#endif							/* LAKE_HOSTED_SSI_H */
