/*
 * Removing a table from its catalog.
 */
#ifndef LAKE_DROP_TABLE_H
#define LAKE_DROP_TABLE_H

#include "datatype/timestamp.h"
#include "foreign/foreign.h"

#include "pg/config/option.h"
#include "pg/relation/relation.h"
#include "table/catalog.h"
#include "table/cleanup.h"

/*
 * Drops a table from a catalog with CATALOG_CAN_MANAGE.  With purge, returns true if
 * the catalog deletes the files, and otherwise queues them.  The caller must check
 * privileges, and that the transaction can bear a drop that may not roll back.
 */
extern bool drop_lake_table(const ForeignServer *server, TableIdent table, bool purge);

/*
 * Queues the files of every version of a dropped table for deletion.  last is its final
 * version.  Raises 55000 if they may have another owner, or if the database is a copy.
 * Returns their queued_at.
 */
extern TimestampTz purge_files(const ForeignServer *server, const LakeServerOptions *catalog,
							   const LakeTableOptions *options, const TableHandle *last);

/*
 * Calls visitor for the history files that a table's index no longer leads to, and for the files
 * that they list.  Omits those that are queued already.  Some may still be in use.
 */
extern void visit_lost_segments(ObjectStore *store, const LakeTable *table, FileVisitor visitor,
								void *arg);

/* Makes the requests of purge_files() for a clone, without any effect; see lookahead.h. */
extern void purge_rehearse(const LakeRelation *clone);

#endif							/* LAKE_DROP_TABLE_H */
