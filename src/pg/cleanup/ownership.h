/*
 * Which table owns which files: the tables that this database knows, where a
 * table may be placed, and whether its files may be deleted.
 *
 * Everything is allocated in the current memory context.  Locations and paths are
 * UTF-8; text for messages is in the database encoding.
 */
#ifndef LAKE_OWNERSHIP_H
#define LAKE_OWNERSHIP_H

#include "server/server.h"

/* ---- known_tables.c ---- */

typedef enum KnownKind
{
	KNOWN_HOSTED,				/* an entry of a hosted catalog */
	KNOWN_FILE,					/* a table of a file catalog */
	KNOWN_READER				/* needs files, but owns no directory */
} KnownKind;

typedef struct KnownTable
{
	KnownKind	kind;
	const char *key;			/* equal for all mappings of a catalog entry */
	const char *description;	/* such as: lake table "a.b" */
	LakeStore  *store;
	const LakeServerOptions *server;
	const LakeTableOptions *options;	/* NULL: not in a catalog */
	const char *metadata_location;	/* NULL: not known */
	ErrorData  *error;			/* why it could not be read; NULL: it could */
	const char *uuid;			/* NULL: not known */
	const char *metadata_directory; /* where new metadata files go */
	const char *root;			/* canonical path of the table's location */
	List	   *directories;	/* canonical paths of all that it writes to */
	bool		is_gc_disabled; /* property gc.enabled is false */
	bool		may_be_current; /* a reader that no failed commit explains */
} KnownTable;

/*
 * Describes a catalog entry.  Its metadata is table, or NULL if there is none
 * yet; then known_table_locate must follow.  The arguments are borrowed.
 */
extern KnownTable *known_table_make(LakeStore *store,
									const LakeServerOptions *server,
									const LakeTableOptions *options,
									const LakeTable *table);

/* Describes the catalog entry of an open relation, which is borrowed. */
extern KnownTable *known_table_of(const LakeRelation *relation);

/* Describes a metadata file that no catalog entry points to. */
extern KnownTable *known_reader_make(LakeStore *store, const char *location);

/* Opens a metadata file; returns NULL if it is incomplete, corrupt or gone. */
extern const LakeTable *metadata_open_if_valid(LakeStore *store,
											   const char *location);

/* Sets the table's location, with its default data and metadata directories. */
extern void known_table_locate(KnownTable *known, const char *location);

/* Adds another directory that the table writes to. */
extern void known_table_add_directory(KnownTable *known, const char *location);

/* Is the canonical path inside one of the table's directories? */
extern bool known_table_contains(const KnownTable *known, const char *path);

/*
 * Returns a KnownTable for every entry of every hosted catalog of this database,
 * and for every other table that a foreign table maps, as of now and regardless
 * of privileges.  Entries that only other transactions can see are readers.
 * Entries that no server of their own catalog can read are tried with server.
 */
extern List *known_tables_list(const LakeServerOptions *server);

/*
 * The same, but may omit hosted tables that this session has found not to overlap
 * table.  That is faster, but too weak for the final check before a deletion.
 */
extern List *known_tables_near(const KnownTable *table);

/* ---- ownership.c ---- */

/*
 * Throws 55000, naming the evidence, if anything suggests that table is not the
 * only owner of its directories.  known is the result of known_tables_list.
 *
 * Returns a reader for each metadata file that is either left over from another
 * engine's failed commit or the current version in a catalog that we cannot see.
 * The files that those refer to must be kept as long as they exist.
 */
extern List *ownership_check(const KnownTable *table, List *known);

/*
 * Throws 55000 unless stray, one of the readers that ownership_check returned, is
 * left over from a failed commit.  Call this before deleting metadata files.
 */
extern void ownership_check_stray(const KnownTable *table,
								  const KnownTable *stray);

/*
 * Throws 55000 if a directory (a canonical path) from which files of table are
 * about to be deleted is inside another table.
 */
extern void ownership_check_directory(const KnownTable *table, List *known,
									  const char *directory);

/*
 * Throws 42P17 if one of the directories of table is inside or around another
 * table.  A second catalog entry for the same table is accepted.
 */
extern void placement_check(const KnownTable *table, List *known);

/* The same, and the metadata directory must hold no files of another table. */
extern void placement_check_new(const KnownTable *table, List *known);

/*
 * Adds the directories that count table properties name (key, value, key, ...) to
 * table.  Returns whether there were any.
 */
extern bool placement_add_properties(KnownTable *table, int count,
									 const char *const *properties);

typedef enum OwnershipLock
{
	OWNERSHIP_PLACE,			/* choosing a directory; one at a time */
	OWNERSHIP_ADOPT,			/* pointing an entry at existing files */
	OWNERSHIP_DELETE			/* deleting files; conflicts with ADOPT */
} OwnershipLock;

/* Takes a database-wide lock until the end of the transaction. */
extern void ownership_lock(OwnershipLock purpose);

#endif							/* LAKE_OWNERSHIP_H */
