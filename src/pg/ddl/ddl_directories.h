/*
 * Recording the directories of a foreign table or server that has been created or altered.
 */
#ifndef LAKE_DDL_DIRECTORIES_H
#define LAKE_DDL_DIRECTORIES_H

#include "pg/config/option.h"
#include "table/format.h"

/*
 * Records the directories of a foreign table that has been created, altered or
 * synchronized.  version is its lake table, or NULL.  In that case, the table
 * is loaded if may_load is set.  Checks the privileges of its owner.  Ignores
 * errors, since the lake table need not be readable yet.
 */
extern void directories_record_mapping(Oid relid, const LakeTable *version, bool may_load);

/* Likewise for a table that is about to be imported, whose creation fires no event trigger. */
extern void directories_record_import(Oid server, const LakeTableOptions *options,
									  const LakeTable *version);

/*
 * If the server has a hosted catalog, records where its entries have their metadata,
 * without reading them.  They may predate the server, and purging one must not delete the
 * files of another in the same directory.  Ignores errors.
 */
extern void directories_record_entries(Oid server_oid);

#endif							/* LAKE_DDL_DIRECTORIES_H */
