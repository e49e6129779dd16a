/*
 * Removing a table from its catalog.
 */
#ifndef LAKE_DROP_TABLE_H
#define LAKE_DROP_TABLE_H

#include "foreign/foreign.h"

#include "table/catalog.h"

/*
 * Drops a table from a catalog with CATALOG_CAN_MANAGE.  With purge, returns true if
 * the catalog deletes the files, and otherwise queues them.  The caller must check
 * privileges, and that the transaction can bear a drop that may not roll back.
 */
extern bool drop_lake_table(const ForeignServer *server, TableIdent table, bool purge);

#endif							/* LAKE_DROP_TABLE_H */
