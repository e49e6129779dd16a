/*
 * The version and the tables of the extension in the current database.
 */
#ifndef LAKE_EXTENSION_OBJECTS_H
#define LAKE_EXTENSION_OBJECTS_H

#include "access/htup.h"
#include "storage/lockdefs.h"
#include "utils/relcache.h"

/* The schema of the state that no role but a superuser can change */
#define PRIVATE_SCHEMA "lake_private"

/* Returns the version of the SQL objects in the current memory context, or "" if there are none. */
extern const char *extension_version(void);

/* Is the extension installed in the library's own version, apart from the patch number? */
extern bool extension_is_supported(void);

/*
 * Throws 55000 unless extension_is_supported(), since its functions may then have other arguments.
 * Code that also runs for DDL on unrelated objects must not call this.
 */
extern void extension_check_version(void);

/* Throws 55000 only if the SQL objects are newer than this library. */
extern void extension_check_library(void);

/* Throws 0A000 if the version of a dump is newer than the SQL objects. */
extern void extension_check_dump(const char *version);

/* Is a table a member of the extension, or in its private schema? */
extern bool extension_has_table(Oid relid);

/*
 * Opens and locks a table in the extension's schema.  Throws 42P01 if it does not
 * exist, and 55000 if another table has taken its name.
 */
extern Relation extension_table_open(const char *name, LOCKMODE mode);

/* Likewise, for a table in PRIVATE_SCHEMA. */
extern Relation private_table_open(const char *name, LOCKMODE mode);

/*
 * Returns palloc'd copies of the current rows that have a text value in the first column of the
 * named index.  Needs no snapshot, and takes no predicate locks.
 */
extern List *extension_table_find(Relation rel, const char *index, const char *value);

/*
 * Inserts a row that is meaningful only in this database, with the options of
 * heap_insert(), and indexes it.  Logical decoding does not see the row, so a
 * publication of all tables cannot stall on it.  Updates would be published:
 * delete the row and insert another one instead.
 */
extern void extension_table_insert(Relation rel, HeapTuple tuple, int options);

/* Deletes such a row, like simple_heap_delete(), without publishing that. */
extern void extension_table_delete(Relation rel, ItemPointer tid);

/* The same, but returns false if another transaction has locked or deleted the row. */
extern bool extension_table_try_delete(Relation rel, ItemPointer tid);

/*
 * Likewise for the row of any table that moves elsewhere.  A statement whose snapshot still sees
 * the row then raises 40001, instead of taking it for deleted.
 */
extern bool try_move_row_out(Relation rel, ItemPointer tid);

/*
 * Updates a table whose first column is the name of a server that has been renamed.  If
 * to is NULL, deletes the server's rows.  Closes the table.
 */
extern void extension_table_rename_server(Relation rel, const char *from, const char *to);

#endif							/* LAKE_EXTENSION_OBJECTS_H */
