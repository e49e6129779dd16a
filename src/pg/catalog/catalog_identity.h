/*
 * Detects that a database is a copy of the one that the catalog belongs to.
 */
#ifndef LAKE_CATALOG_IDENTITY_H
#define LAKE_CATALOG_IDENTITY_H

#include "storage/lockdefs.h"
#include "utils/relcache.h"

/*
 * Throws 55000 unless this database has claimed the catalog: the first thing
 * that whoever removes files of a lake, or lets them be removed, must call.  Not
 * during recovery.  Also throws while the original of a copy exists in this cluster.
 */
extern void catalog_identity_check(void);

/*
 * Throws 55000 in a restored or cloned database that has not claimed the catalog.
 * Unlike the above, it accepts a promoted standby and an upgraded cluster.
 */
extern void catalog_identity_check_write(void);

/*
 * Throws 55000 if the session is restoring a dump and lake.claim_catalog() has
 * never been called.  Call this before inserting into a table that has data.
 */
extern void catalog_identity_check_restore(void);

/* ObjectStore.writer_id of this database; 0 during recovery */
extern uint64 catalog_identity_writer_id(void);

/* the name (palloc'd) of the database of this cluster with that id, or NULL */
extern const char *catalog_identity_find_database(uint64 writer_id);

/* when lake.claim_catalog() was last called, in ms since 1970; 0: never */
extern int64 catalog_identity_takeover_ms(void);

/* records the running server and this database as whose it is */
extern void catalog_identity_claim(void);

/* a table of the extension; throws 42P01 if an older version has none */
extern Relation own_table_open(const char *name, LOCKMODE mode);

#endif							/* LAKE_CATALOG_IDENTITY_H */
