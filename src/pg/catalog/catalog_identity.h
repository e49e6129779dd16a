/*
 * Detects that a database is a copy of the one that the catalog belongs to.
 */
#ifndef LAKE_CATALOG_IDENTITY_H
#define LAKE_CATALOG_IDENTITY_H

#include "nodes/pg_list.h"

/*
 * Throws 55000 unless this database has claimed the catalog, and also while
 * the original of a copy exists in this cluster.  Call this before deleting
 * lake files or queuing them for deletion.  Must not be called during
 * recovery.
 */
extern void catalog_identity_check(void);

/* Returns whether catalog_identity_check() would succeed. */
extern bool catalog_identity_allows_deletion(void);

/*
 * Throws 55000 in a restored or cloned database that has not claimed the
 * catalog.  Unlike catalog_identity_check(), this accepts a promoted standby
 * and an upgraded cluster.  Throws 25006 during recovery.
 */
extern void catalog_identity_check_write(void);

/* Would that check pass? */
extern bool catalog_identity_may_write(void);

/*
 * Throws 55000, with the message "cannot <action>", unless this very database has claimed the
 * catalog.  Must not be called during recovery.
 */
extern void catalog_identity_check_claimed(const char *action);

/*
 * Returns the palloc'd name of the claim under which this database writes, or NULL if it may not.
 * It has the form "Unix milliseconds/system identifier/database OID", and survives a promotion
 * and pg_upgrade.  Must not be called during recovery.
 */
extern const char *catalog_identity_name(void);

/*
 * Has the session itself turned off check_function_bodies?  False in a
 * SECURITY DEFINER function.
 */
extern bool session_skips_validation(void);

/* Likewise, but does it also have the other settings of pg_dump's output? */
extern bool session_restores_dump(void);

/* Likewise, but also in a SECURITY DEFINER function.  Use this only to refuse a command. */
extern bool session_has_dump_settings(void);

/*
 * Throws 55000 if the session is restoring a dump and lake.claim_catalog() has
 * never been called.  Call this before inserting into a table that has data.
 */
extern void catalog_identity_check_restore(void);

/* Might the data of a dump have been restored since the last claim? */
extern bool catalog_identity_has_dump(void);

/*
 * Returns this database's ObjectStore.writer_id, or 0 during recovery.  Also sets
 * the instance that goes with it (see metadata_name_set_instance).
 */
extern uint64 catalog_identity_writer_id(void);

/*
 * Returns the palloc'd name of the database in this cluster that has the
 * given writer id, or NULL.
 */
extern const char *catalog_identity_find_database(uint64 writer_id);

/*
 * Returns when lake.claim_catalog() was last called, in milliseconds since
 * the Unix epoch, or 0 if it never was.
 */
extern int64 catalog_identity_takeover_ms(void);

/*
 * Records this database and server as the owner of the catalog.  The caller
 * must have checked privileges.  Throws 0A000 after the restore of a newer dump.
 */
extern void catalog_identity_claim(void);

/* Makes this database a copy until the next claim.  The caller must have checked privileges. */
extern void catalog_identity_release(void);

#endif							/* LAKE_CATALOG_IDENTITY_H */
