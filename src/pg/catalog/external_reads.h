/*
 * SERIALIZABLE for tables of file catalogs.
 */
#ifndef LAKE_EXTERNAL_READS_H
#define LAKE_EXTERNAL_READS_H

#include "utils/snapshot.h"

#include "io/store.h"
#include "pg/config/option.h"

/*
 * Records the first read of a table, at the metadata file location.  store must
 * live as long as the transaction; the other arguments are copied.  Throws 40001
 * if that version may disagree with the snapshot.
 */
extern void file_reads_add(const LakeServerOptions *server,
						   const LakeTableOptions *table, ObjectStore *store,
						   const char *location, Snapshot snapshot);

/* Called before commit.  Throws 40001 if a recorded table has changed. */
extern void file_reads_validate(void);

/* Has the transaction recorded a read? */
extern bool file_reads_exist(void);

#endif							/* LAKE_EXTERNAL_READS_H */
