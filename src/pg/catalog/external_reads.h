/*
 * SERIALIZABLE for tables of catalogs that are not transactional.
 */
#ifndef LAKE_EXTERNAL_READS_H
#define LAKE_EXTERNAL_READS_H

#include "utils/snapshot.h"

#include "pg/config/option.h"
#include "table/catalog.h"

/*
 * Records the first read of a table, at the metadata file location.  catalog
 * must live as long as the transaction; the other arguments are copied.
 * Throws 40001 if that version may disagree with the snapshot.
 */
extern void external_reads_add(Catalog *catalog, const LakeTableOptions *table,
							   const char *location, Snapshot snapshot);

/* Called before commit.  Throws 40001 if a recorded table has changed. */
extern void external_reads_validate(void);

/* Has the transaction recorded a read? */
extern bool external_reads_exist(void);

#endif							/* LAKE_EXTERNAL_READS_H */
