/*
 * The interface that a catalog implements.
 *
 * A catalog maps a table's name to its current version, and replaces that
 * version atomically.  A writer calls catalog_refresh(), builds its updates on
 * that version, calls catalog_prepare(), syncs the store's uncommitted files,
 * and calls commit().  After CATALOG_STALE it builds and prepares again.
 *
 * All strings are UTF-8, and results are allocated in the arena passed in.
 * Absence and lost races are return values; other failures throw.  The host
 * decides by a catalog's capabilities, never by which operations it has.  The
 * wrappers at the end of this file hide the optional ones.
 *
 * Every writable catalog must pass test/conformance/catalog_suite.c.
 */
#ifndef LAKE_CATALOG_H
#define LAKE_CATALOG_H

#include "io/store.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/handle.h"

typedef struct Catalog Catalog;

typedef struct TableIdent
{
	const char *name_space;		/* levels joined by dots */
	const char *name;
} TableIdent;

typedef struct CatalogEntry
{
	TableIdent	ident;
	const char *type;			/* "TABLE", "VIEW" or another kind */
	const char *location;		/* current metadata file, or NULL */

	/*
	 * Set for a table that the catalog only lists, and that is addressed by
	 * its path.  type is then the name of its format, such as "Delta".
	 */
	const char *directory;

	/*
	 * If set, access to the entry was denied with this message, and it may
	 * not be a table at all.  See Catalog.access_guard.
	 */
	const char *denial;
} CatalogEntry;

/*
 * Call function(arg).  Return NULL, or the message of a DENIED or FORBIDDEN error
 * that it throws.  Other errors are passed on.
 */
typedef const char *(*AccessGuard) (void (*function) (void *arg), void *arg);

typedef enum CommitResult
{
	CATALOG_OK,					/* applied; the base was still current */
	CATALOG_STALE,				/* another writer committed first */
	CATALOG_GONE,				/* the table was dropped, renamed or replaced */

	/* Only commit() returns these, and explains them in its CommitReport. */
	CATALOG_REJECTED,			/* a server has refused the request */
	CATALOG_UNKNOWN				/* it may have been applied, or may yet be */
} CommitResult;

/* What a catalog that is not transactional knows about its latest request */
typedef struct CommitReport
{
	/*
	 * Set before the change can take effect, and cleared if it certainly has
	 * not.  While it is set, an error or a cancel means CATALOG_UNKNOWN.
	 */
	bool		may_be_applied;

	/* the unique metadata file that the request names, or NULL */
	const char *metadata_file;

	StoreError	error;			/* for CATALOG_REJECTED and CATALOG_UNKNOWN */

	/* for CATALOG_REJECTED */
	bool		is_conflict;	/* the server blames a concurrent change */
	bool		may_be_conflict;	/* likewise, if the table has changed */
	bool		had_transient_error;	/* such as throttling */
	bool		has_lost_answer;	/* did it refuse only a repeat of the
									 * request? */
} CommitReport;

/* A change to one catalog entry.  Zero it once, and reuse it for retries. */
typedef struct TableCommit
{
	TableIdent	ident;

	/*
	 * The expected version, from catalog_refresh() or from "current" after a
	 * failed attempt, and its parsed metadata.  Both are zero for a new
	 * table.
	 */
	TableHandle base;
	const LakeTable *base_table;

	/* Without updates and metadata_file, commit() only verifies the base. */
	const TableUpdates *updates;
	bool		exclusive;		/* lock as a writer even if only verifying */
	bool		is_preliminary; /* will a commit with updates follow this
								 * verification, and repeat it? */
	bool		is_private;		/* can no other writer know of this new table? */
	struct TableCommit *next;	/* see can_commit_tables; otherwise NULL */

	/* set by the catalog */
	const char *metadata_file;	/* written by prepare(), or NULL */
	LakeTable  *new_table;		/* metadata_file in an arena of its own, which
								 * the host may take over; can be NULL */
	void	   *state;			/* private to the catalog */
	TableHandle current;		/* the entry after CATALOG_OK or
								 * CATALOG_STALE; a remote catalog may omit it */
	CommitReport report;		/* of the first table, if there are several */
} TableCommit;

/* What a transaction is going to commit to a table, as far as that is known */
typedef struct PlannedCommit
{
	const LakeTable *base;
	const TableUpdates *updates;	/* those that have been built, or NULL */
	bool		adds_snapshot;	/* will rows that are being written add
								 * another? */
	const char *branch;			/* of that snapshot; NULL if it is only staged */
	bool		adds_position_deletes;	/* as files of their own, not as
										 * vectors? */
} PlannedCommit;

/* What the host may ask of a catalog, and what it must do for it */
typedef enum CatalogCapability
{
	/* It has commit and create_table.  Others stand for one given location. */
	CATALOG_CAN_COMMIT = 1 << 0,

	/* It has drop_table and create_namespace, and can register tables. */
	CATALOG_CAN_MANAGE = 1 << 1,

	/* It has rename_table. */
	CATALOG_CAN_RENAME = 1 << 2,

	/* drop_table accepts purge. */
	CATALOG_CAN_PURGE = 1 << 3,

	/*
	 * The host passes its MVCC snapshot, and takes locks with "lock". Changes
	 * roll back with its (sub)transaction, and commit() locks the entry until
	 * that ends.  Otherwise the host pins the versions that it reads, commits
	 * last, and calls undo_create when it aborts.
	 */
	CATALOG_JOINS_TRANSACTION = 1 << 4,

	/* An entry never changes, so it needs neither a snapshot nor a pin. */
	CATALOG_NEEDS_NO_PIN = 1 << 5,

	/*
	 * The host avoids needless operations, expects a request to outlive its
	 * transaction, and does not share answers between user mappings.
	 */
	CATALOG_NEEDS_NETWORK = 1 << 6,

	/*
	 * The host leaves it to the catalog's server to place tables, and to
	 * write and delete metadata files.  The server checks only the
	 * requirements of a commit, and not its base.
	 */
	CATALOG_WRITES_METADATA = 1 << 7,

	/*
	 * A table's directory is its entry, so the host must accept no other
	 * location.  The catalog's own metadata files are named v<N>.
	 */
	CATALOG_DICTATES_LOCATION = 1 << 8,

	/*
	 * The catalog is one table's own log.  Messages name that table by the
	 * catalog's description, and it cannot be registered in another catalog.
	 */
	CATALOG_IS_TABLE_LOG = 1 << 9
} CatalogCapability;

typedef struct CatalogOps
{
	const char *name;			/* value of the server option "catalog" */
	unsigned	capabilities;	/* CatalogCapability bits */

	/* a property that would move metadata out of the catalog's sight, or NULL */
	const char *forbidden_property;

	/* ---- reading ---- */

	/*
	 * Find a table's current version; return false if there is no such table.
	 * A transactional catalog reads under snapshot, or reads the latest
	 * committed entry if that is NULL.  Other catalogs ignore snapshot.
	 */
	bool		(*load_table) (Catalog *catalog, LakeArena *arena,
							   TableIdent ident, void *snapshot,
							   TableHandle *handle);

	/*
	 * Optional: give catalog->store the access to a table's files that
	 * load_table would, for a handle that was obtained with another store.
	 */
	void		(*attach) (Catalog *catalog, TableIdent ident,
						   const TableHandle *handle);

	/* Optional: catalog_refresh(), if it should differ from load_table. */
	bool		(*refresh) (Catalog *catalog, LakeArena *arena,
							TableHandle *handle);

	/*
	 * List the entries of a namespace, sorted by name, or those of all
	 * namespaces if it is NULL.  Return false if it does not exist. Locations
	 * may be omitted unless with_locations is set.
	 */
	bool		(*list_tables) (Catalog *catalog, LakeArena *arena,
								const char *name_space, bool with_locations,
								CatalogEntry **entries, size_t *count);

	/*
	 * Optional: return the full names of the namespaces directly below
	 * parent, which is NULL for the top level.  Names can repeat.
	 */
	const char **(*list_namespaces) (Catalog *catalog, LakeArena *arena,
									 const char *parent, size_t *count);

	/* Optional: return a HINT for the error that a table does not exist. */
	const char *(*missing_hint) (Catalog *catalog, LakeArena *arena,
								 TableIdent ident);

	/* ---- committing ---- */

	/* Optional: throw UNSUPPORTED if commits to the table would be unsafe. */
	void		(*check_writable) (Catalog *catalog, LakeArena *arena,
								   const LakeTable *table);

	/*
	 * Optional: throw UNSUPPORTED if the catalog would refuse or mishandle a
	 * commit.  The host calls this whenever a statement adds to one.
	 */
	void		(*check_commit) (Catalog *catalog, LakeArena *arena, const PlannedCommit *plan);

	/*
	 * Optional: write the new metadata to the store's uncommitted files and
	 * set commit->metadata_file.  Readers must not notice, even after a sync.
	 */
	void		(*prepare) (Catalog *catalog, LakeArena *arena,
							TableCommit *commit);

	/*
	 * Apply the prepared change if the entry is still at commit->base.
	 *
	 * The catalog only reports the answer that it got.  It neither repeats a
	 * request that may have been executed, nor decides which files are kept;
	 * see pg/transaction/external_commit.c.  CATALOG_STALE and CATALOG_GONE
	 * promise that the change will never be applied, so they are wrong for a
	 * refusal that may be that of a proxy's second copy.
	 */
	CommitResult (*commit) (Catalog *catalog, LakeArena *arena,
							TableCommit *commit);

	/*
	 * Optional: can commit() apply a list of changes atomically?  They are
	 * linked by "next", and all have updates.  This may ask the server.
	 */
	bool		(*can_commit_tables) (Catalog *catalog, LakeArena *arena);

	/*
	 * Block other writers until the (sub)transaction ends.  Return false if
	 * nowait is set and another transaction holds the lock.  A missing table
	 * is not an error.
	 */
	bool		(*lock) (Catalog *catalog, TableIdent ident, bool nowait);

	/* ---- creating and dropping ---- */

	/*
	 * Optional: return the directory for a new table, or NULL if there is
	 * none.
	 */
	const char *(*default_location) (Catalog *catalog, LakeArena *arena,
									 TableIdent ident);

	/*
	 * Create a table, and its namespace if needed, from a prepared and synced
	 * commit without a base.  Return false if the name is taken.  A commit
	 * without updates registers an existing metadata_file.
	 */
	bool		(*create_table) (Catalog *catalog, LakeArena *arena,
								 TableCommit *commit);

	/*
	 * Undo a successful create_table while the host aborts.  Return false if
	 * the entry may remain and still need commit->metadata_file.  Never
	 * throws.  Transactional catalogs do not need it.
	 */
	bool		(*undo_create) (Catalog *catalog, const TableCommit *commit);

	/*
	 * Remove an entry; return CATALOG_GONE if there is none.  *last receives
	 * its final version, whose location is NULL for a damaged entry.  Return
	 * CATALOG_STALE if another table has taken the name since the caller
	 * loaded expected, which can be NULL, and always is for a transactional
	 * catalog.
	 *
	 * With purge, the catalog's server deletes every file that the table
	 * refers to.  expected must then still be the current version.
	 */
	CommitResult (*drop_table) (Catalog *catalog, LakeArena *arena, TableIdent ident,
								const LakeTable *expected, bool purge, TableHandle *last);

	/*
	 * Optional: throw unless a table's files are its own, so that the host
	 * may purge them.
	 */
	void		(*check_purge) (Catalog *catalog, LakeArena *arena, TableIdent ident);

	/*
	 * Optional: throw if the user's credentials would not reach the service
	 * that has a location.  The host uses them before a table is registered,
	 * and after it is dropped.
	 */
	void		(*check_location) (Catalog *catalog, LakeArena *arena, const char *location);

	/*
	 * Rename an entry, leaving its files in place.  Return CATALOG_GONE if it
	 * does not exist, or CATALOG_STALE if the new name is taken.
	 */
	CommitResult (*rename_table) (Catalog *catalog, LakeArena *arena,
								  TableIdent from, TableIdent to);

	/*
	 * Create a namespace with count properties.  Return false if it exists.
	 */
	bool		(*create_namespace) (Catalog *catalog, LakeArena *arena,
									 const char *name_space, int count,
									 const KeyValue *properties);
} CatalogOps;

/*
 * Implementations embed this as their first member.  One is created whenever a
 * table is opened, so constructors must be cheap and do no I/O.
 */
struct Catalog
{
	const CatalogOps *ops;
	ObjectStore *store;			/* for metadata files */
	const TableFormat *format;	/* format of new tables */
	const char *description;	/* for messages, such as: warehouse "/lake" */

	/* Without CATALOG_CAN_COMMIT, how to make the table writable, or NULL */
	const char *read_only_hint;

	/* What the format needs for commits but tables do not record, or NULL */
	const void *writer_options;

	/*
	 * NULL, or properties of new tables, ending with a NULL key.  They
	 * replace the format's defaults, and a NULL value leaves a property
	 * unset.
	 */
	const KeyValue *table_defaults;

	/*
	 * If the host sets this, list_tables may report entries as denied instead
	 * of throwing.  They can hide any number of tables.
	 */
	AccessGuard access_guard;

	/*
	 * If the host sets this, a listing stops after the first page that has
	 * entries, or after CATALOG_SAMPLE_SIZE of them if there are no pages.
	 */
	bool		lists_sample;
};

#define CATALOG_SAMPLE_SIZE 16

/* Call function(arg) through guard, or directly if guard is NULL. */
static inline const char *
access_guard_call(AccessGuard guard, void (*function) (void *arg), void *arg)
{
	if (guard != NULL)
		return guard(function, arg);
	function(arg);
	return NULL;
}

/* Does the catalog have any of these CatalogCapability bits? */
static inline bool
catalog_has(const Catalog *catalog, unsigned capabilities)
{
	return (catalog->ops->capabilities & capabilities) != 0;
}

/*
 * Does the catalog find and commit the versions of a table of this format in the table's own log?
 * One that keeps tables of a second format does so at least in part.
 */
static inline bool
catalog_uses_log(const Catalog *catalog, const TableFormat *format)
{
	return catalog_has(catalog, CATALOG_IS_TABLE_LOG) || format != catalog->format;
}

/* These call an optional operation, or else do nothing and return NULL or false. */
extern void catalog_attach(Catalog *catalog, TableIdent ident, const TableHandle *handle);
extern const char *catalog_missing_hint(Catalog *catalog, LakeArena *arena, TableIdent ident);
extern void catalog_check_writable(Catalog *catalog, LakeArena *arena, const LakeTable *table);
extern void catalog_check_commit(Catalog *catalog, LakeArena *arena, const PlannedCommit *plan);
extern bool catalog_can_commit_tables(Catalog *catalog, LakeArena *arena);
extern const char *catalog_new_location(Catalog *catalog, LakeArena *arena, TableIdent ident);

/*
 * Calls list_namespaces.  Without that operation, the top level consists of the
 * namespaces of all tables.
 */
extern const char **catalog_list_namespaces(Catalog *catalog, LakeArena *arena,
											const char *parent, size_t *count);

/*
 * Replaces *handle, which is any version of the table, with the latest
 * committed one, for use as the base of a commit.  Returns false if the table
 * no longer exists.
 */
extern bool catalog_refresh(Catalog *catalog, LakeArena *arena,
							TableIdent ident, TableHandle *handle);

/*
 * Discards the metadata file of the commit's previous attempt, and writes the
 * files that its updates need, if any.  arena must outlive the commit.
 */
extern void catalog_prepare(Catalog *catalog, LakeArena *arena,
							TableCommit *commit);

/* Puts a message in the commit's report, and returns CATALOG_UNKNOWN. */
extern CommitResult catalog_report_unknown(TableCommit *commit, const char *fmt,...)
			__attribute__((format(printf, 2, 3)));

/*
 * Throws UNSUPPORTED if the catalog forbids one of count table properties.  Keys with
 * a NULL value are not checked.
 */
extern void catalog_check_properties(const Catalog *catalog, int count,
									 const KeyValue *properties);

#endif							/* LAKE_CATALOG_H */
