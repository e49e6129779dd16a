/*
 * Checks that depend on where a table is stored and on whose credentials are
 * used for it.
 */
#ifndef LAKE_ACCESS_H
#define LAKE_ACCESS_H

#include "io/store.h"
#include "pg/config/option.h"
#include "table/catalog.h"
#include "table/format.h"

/*
 * Raises an error unless a new store may be used.  Local locations require
 * that the server's owner has pg_read_server_files, and the user mapping must
 * suit the server.
 */
extern void access_check_store(const LakeServerOptions *server,
							   const ObjectStore *store);

/*
 * Raises 42501 if a foreign table is addressed by path and its owner lacks the
 * privileges of the server's owner.  Call it before checking the right to map
 * tables, whose hint would not help.
 */
extern void access_check_location(const LakeServerOptions *server,
								  const LakeTableOptions *table, Oid owner);

/*
 * Raises 42501 if a foreign table's options name a location in an object store
 * and its owner lacks the privileges of the server's owner, or if it has an
 * access_diverting_option().
 */
extern void access_check_table(const LakeServerOptions *server,
							   const LakeTableOptions *table, Oid owner);

/*
 * Returns the name of an option by which a foreign table's owner would choose
 * where credentials of server->user are used that the owner does not have, or
 * NULL if there is none.
 */
extern const char *access_diverting_option(const LakeServerOptions *server,
										   const LakeTableOptions *table, Oid owner);

/*
 * Raises 42501 unless the current user may choose a directory for a table's
 * files.  kind is "option" or "property", and name says which one.
 */
extern void access_check_directory(const LakeServerOptions *server,
								   const ObjectStore *store,
								   const char *kind, const char *name);

/*
 * Raises an error if the current user may not set a property, such as one that
 * names a directory.
 */
extern void access_check_properties(const LakeServerOptions *server,
									const ObjectStore *store,
									const TableFormat *format,
									int count, const KeyValue *pairs);

/* Returns a palloc'd digest of the options that decide which service a bucket name refers to. */
extern const char *access_digest_destination(const LakeServerOptions *server);

/*
 * Notes that this transaction uses the table with this key through catalog.
 * Returns a digest of the configuration and credentials, which is valid in the
 * current memory context, or "" if only local files can be reached.
 *
 * Raises 0A000 if the transaction has used the table through a server that has
 * another owner and reads its files from another place.
 */
extern const char *access_register(const char *key, const Catalog *catalog,
								   const LakeServerOptions *server,
								   const LakeTableOptions *table);

/*
 * Notes the metadata location that a remote catalog has returned for a table.
 * access is the result of access_register().
 */
extern void access_note_version(const char *key, const char *access, const char *location);

/*
 * If this version of a table may have been obtained with other credentials,
 * raises an error unless catalog can load the table too.  access is the result
 * of access_register().
 */
extern void access_check_version(const char *key, const char *access,
								 Catalog *catalog, TableIdent ident,
								 const LakeTable *version);

#endif							/* LAKE_ACCESS_H */
