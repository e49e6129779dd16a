/*
 * Keeping a database that was made from a schema-only dump from writing to the original's tables.
 */
#ifndef LAKE_RESTORED_PLACE_H
#define LAKE_RESTORED_PLACE_H

#include "pg/config/option.h"
#include "table/catalog.h"

/*
 * Records where a server that a dump has just created leads.  If relid is valid, does so for that
 * foreign table of the server instead.  Accesses no catalog and reads no file.
 */
extern void restored_place_record(Oid server_oid, Oid relid);

/* Records that this database has created the lake table with this UUID, which may be NULL. */
extern void restored_place_note_creation(const char *uuid);

/* Might a lake table be one of the database that was dumped? */
extern bool restored_place_is_shared(const LakeServerOptions *server,
									 const LakeTableOptions *options, const LakeTable *table);

/* Raises 55000 if a lake table might be one of the database that was dumped. */
extern void restored_place_check_write(const LakeServerOptions *server,
									   const LakeTableOptions *options, const LakeTable *table);

/*
 * Raises 55000 if an entry is outside this database, and might be that of the database's original.
 * This covers all kinds of copies.  Call it before dropping or renaming the entry.
 */
extern void restored_place_check_entry(const LakeServerOptions *server, Catalog *catalog,
									   TableIdent ident);

/* Deletes all records.  Only the claim calls this. */
extern void restored_place_forget_all(void);

#endif							/* LAKE_RESTORED_PLACE_H */
