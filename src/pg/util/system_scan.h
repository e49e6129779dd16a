/*
 * Reading the system catalogs.  A NULL snapshot means the catalog snapshot.
 */
#ifndef LAKE_SYSTEM_SCAN_H
#define LAKE_SYSTEM_SCAN_H

#include "access/genam.h"
#include "access/relscan.h"

/* Opens a catalog and begins a scan of all rows.  Every scan must be read to its end. */
extern SysScanDesc system_scan_all(Oid catalog, Snapshot snapshot);

/* Likewise, for the rows that have an OID in a column, with which the index must begin. */
extern SysScanDesc system_scan(Oid catalog, Oid index, AttrNumber column, Oid oid,
							   Snapshot snapshot);

/* Likewise, for the rows of pg_depend that refer to an object. */
extern SysScanDesc system_scan_dependents(Oid class_id, Oid object_id, Snapshot snapshot);

/* Returns a row that is valid until the next call, or else closes the scan and returns NULL. */
extern HeapTuple system_next(SysScanDesc scan);

/* Returns a palloc'd copy of the row whose first column, which is unique, is oid, or NULL. */
extern HeapTuple system_row(Oid catalog, Oid index, Oid oid, Snapshot snapshot);

/* Returns a palloc'd copy of the row with an OID in a system cache, which must exist. */
extern HeapTuple system_cached_row(int cache, Oid oid);

/* Return the OIDs of a relation's direct parents or children, even during a detach.  Lock none. */
extern List *relation_parents(Oid relid, Snapshot snapshot);
extern List *relation_children(Oid relid, Snapshot snapshot);

/*
 * Returns the parent of a partition, or InvalidOid.  Unlike
 * get_partition_parent(), needs no lock.
 */
extern Oid	relation_partition_parent(Oid relid);

/* Returns the ObjectAddresses on which an object depends. */
extern List *object_dependencies(Oid class_id, Oid object_id);

/* Returns those of them of which it is an internal part. */
extern List *object_containers(Oid class_id, Oid object_id);

#endif							/* LAKE_SYSTEM_SCAN_H */
