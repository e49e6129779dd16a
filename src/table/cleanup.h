/*
 * Which files and directories belong to a table, independent of its format.
 *
 * The PostgreSQL layer uses these operations to keep tables from overlapping,
 * and to check that a table does not need a file before deleting it.
 */
#ifndef LAKE_CLEANUP_H
#define LAKE_CLEANUP_H

#include "base/bytes_map.h"
#include "io/store.h"
#include "table/format.h"
#include "table/segment.h"

/* The role of a file, as lake.deletion_queue reports it.  History segments store these numbers. */
typedef enum TableFileKind
{
	TABLE_FILE_DATA,
	TABLE_FILE_DELETES,			/* delete files and deletion vectors */
	TABLE_FILE_EQUALITY_DELETES,	/* only from visit_expired */
	TABLE_FILE_MANIFEST,		/* lists data or delete files */
	TABLE_FILE_MANIFEST_LIST,
	TABLE_FILE_METADATA,		/* describes one version of the table */
	TABLE_FILE_STATISTICS,
	TABLE_FILE_HISTORY,			/* belongs to a history segment or the index */
	TABLE_FILE_KINDS
} TableFileKind;

/*
 * Receives a file.  location is valid only during the call.  size is in bytes, or
 * negative if the metadata does not record it.
 */
typedef void (*FileVisitor) (void *arg, TableFileKind kind, const char *location, int64_t size);

/* Which files to visit.  Each scope includes the previous one. */
typedef enum VisitScope
{
	VISIT_VERSIONS,				/* metadata files, or the log */
	VISIT_METADATA,				/* everything but data and delete files */
	VISIT_LIVE,					/* files that a snapshot of the metadata reads */
	VISIT_ALL,					/* files that are only recorded as removed,
								 * and those of history segments */
	VISIT_UNSHARED				/* likewise, except in the manifests that a
								 * clone shares with its source */
} VisitScope;

#define TABLE_MAX_DIRECTORIES 8

/* The directories that a table writes to, according to its metadata */
typedef struct TableDirectories
{
	const char *metadata;		/* location of new metadata files */
	int			count;
	const char *locations[TABLE_MAX_DIRECTORIES];	/* as in the metadata */
} TableDirectories;

/* An earlier metadata file that a table still refers to. */
typedef struct MetadataLogEntry
{
	int64_t		timestamp_ms;
	const char *file;
} MetadataLogEntry;

/* A table metadata file found by listing a directory. */
typedef struct MetadataFile
{
	const char *location;
	const char *name;			/* last component of location */
	const char *table_uuid;		/* NULL if the file has none */
	int64_t		updated_ms;		/* last-updated-ms; -1 if it has none */
	bool		is_file_catalog;	/* named vN.metadata.json */
	bool		is_numbered;	/* named NNNNN-*, as other catalogs do */
	uint64_t	writer_id;		/* see ObjectStore; 0 for other engines */
	uint64_t	size;			/* in bytes */
	int64_t		version;		/* NNNNN, if is_numbered */
	bool		is_inferred;	/* not read: table_uuid is that of its
								 * neighbors, and updated_ms is an estimate */
	bool		is_logged;		/* set by CleanupOps.mark_history */
	bool		is_ancestor;	/* set by CleanupOps.mark_history */
} MetadataFile;

/* The files in a table's metadata directory, oldest first */
typedef struct MetadataListing
{
	MetadataFile *files;
	size_t		count;
} MetadataListing;

#define EXPIRY_BY_PROPERTY INT64_MIN

typedef enum RetentionKind
{
	RETAINED_BY_AGE,			/* ExpiryRules.older_than_ms */
	RETAINED_BY_COUNT,			/* ExpiryRules.retain_last, or its property */
	RETAINED_BY_REF,			/* its head, settings or unmerged commits */
	RETAINED_BY_ID				/* ExpiryRules.kept */
} RetentionKind;

/* Why expiration keeps a snapshot */
typedef struct RetentionReason
{
	RetentionKind kind;
	const struct SnapshotRef *ref;	/* for RETAINED_BY_REF */
	int64_t		id;				/* for RETAINED_BY_ID */
} RetentionReason;

/* The caller's retention settings. Times are Unix milliseconds. */
typedef struct ExpiryRules
{
	int64_t		now_ms;
	int64_t		older_than_ms;	/* EXPIRY_BY_PROPERTY to use the table
								 * property */
	int64_t		retain_last;	/* per branch; 0 to use the table property */
	/* Measure age from when a snapshot was superseded, not from its commit? */
	bool		ages_when_superseded;
	/* the result of CleanupOps.limit_cutoff, or 0 to keep any number */
	int64_t		excess_before_ms;
	bool		saves_excess;	/* in history segments? */
	/* ids of snapshots to expire regardless of their age */
	int			named_count;
	const int64_t *named;
	/* snapshots to keep regardless of any retention setting */
	int64_t		keep_since_ms;	/* those of this time or later; 0 for none */
	int64_t		save_since_ms;	/* likewise, but a segment suffices */
	int			kept_count;
	const int64_t *kept;		/* ids, which need not exist */
	size_t		kept_time_count;
	const int64_t *kept_times;	/* at which segments must stay readable */
	/* names of refs to expire regardless of their age */
	size_t		expired_ref_count;
	const char *const *expired_refs;
	/* Discard the segments whose index is damaged, regardless of their age? */
	bool		discards_lost;

	/*
	 * If set, this is called with each reason for keeping another snapshot
	 * than the current one, possibly more than once.  It is not called for
	 * keep_since_ms, save_since_ms and kept_times, nor by formats without
	 * refs.
	 */
	void		(*explain) (void *arg, RetentionReason reason);
	void	   *explain_arg;
} ExpiryRules;

/* A snapshot that goes into a history segment */
typedef struct SavedSnapshot
{
	int64_t		id;
	int64_t		until_ms;		/* when it was superseded */
} SavedSnapshot;

/* The snapshots and refs that leave the metadata, and the segments that have expired. */
typedef struct Expiry
{
	int			snapshot_count;
	const int64_t *snapshots;	/* oldest first */
	int64_t		newest_ms;		/* timestamp of the last one */
	int			ref_count;
	const char *const *refs;

	/* Consecutive commits, oldest first.  Some may stay in the metadata too. */
	size_t		saved_count;
	const SavedSnapshot *saved;
	SegmentList segments;
	int			restored_count;
	const int64_t *restored;	/* kept snapshots that only these have */
	bool		discards_lost;	/* see SegmentList.has_lost_pages */

	/* For a format whose log outlives the files of its versions */
	int64_t		first_kept;		/* oldest version whose files are retained */
	int64_t		first_logged;	/* oldest version that stays in the log */
	int			unlogged_count; /* versions that now leave the log */

	/*
	 * If retained refs point to a named snapshot, these are its id and their
	 * quoted names, and nothing expires. Otherwise needed_by is NULL.
	 */
	int64_t		needed_id;
	const char *needed_by;
} Expiry;

/* Returns the number of all things that an Expiry removes. */
static inline int
expiry_count(const Expiry *expiry)
{
	return expiry->snapshot_count + expiry->ref_count + expiry->unlogged_count +
		(int) expiry->segments.count + expiry->discards_lost;
}

/*
 * Returns read(state), which reads one file of an expired snapshot and tells whether
 * there are more.  May catch its error and return true, so that a damaged snapshot can
 * still expire.
 */
typedef bool (*DamageGuard) (bool (*read) (void *state), void *state);

/* Sizes as recorded in the metadata, which has none for manifest lists. */
typedef struct StorageUsage
{
	uint64_t	metadata_bytes; /* the table's JSON and current manifests */
	uint64_t	history_bytes;	/* files that only other snapshots need */
	uint64_t	manifests;		/* of the snapshot in question */
	int64_t		first_kept;		/* see Expiry; 0 for other formats */
} StorageUsage;

/* The cleanup operations of a TableFormat. */
typedef struct CleanupOps
{
	/* The default directory for metadata, relative to the table's location. */
	const char *metadata_subdirectory;

	/* A subdirectory that has data files although its name is hidden, or NULL */
	const char *hidden_data_directory;

	/* Returns the table's location and all other directories it writes to. */
	const TableDirectories *(*directories) (LakeArena *arena,
											const LakeTable *table);

	/* May we delete data files that the table no longer needs? */
	bool		(*allows_deletion) (const LakeTable *table);

	/*
	 * Optional.  Calls visitor once for each file that this version of the
	 * table refers to, through any retained snapshot.  Returns the number of
	 * manifests and similar files that are missing; the files that only those
	 * listed are not visited.  History segments can repeat a file.
	 */
	size_t		(*visit_files) (LakeArena *arena, ObjectStore *store,
								const LakeTable *table, VisitScope scope,
								FileVisitor visitor, void *arg);

	/*
	 * Optional.  Calls visitor, possibly more than once, for the index and
	 * the segments of the table's history.  With with_contents, it adds every
	 * file that their snapshots need and VISIT_LIVE may omit.  Throws if it
	 * cannot read what would tell those files.
	 */
	void		(*visit_segments) (LakeArena *arena, ObjectStore *store, const LakeTable *table,
								   bool with_contents, FileVisitor visitor, void *arg);

	/*
	 * A format provides the next three operations if we can clean up its
	 * tables.  It then also gets orphan removal and automatic maintenance.
	 */

	/*
	 * Applies the retention rules.  The result is in arena.  Throws UNDEFINED
	 * if a named snapshot does not exist, and INVALID for a malformed
	 * retention property.
	 */
	const Expiry *(*find_expired) (LakeArena *arena, ObjectStore *store, const LakeTable *table,
								   const ExpiryRules *rules);

	/*
	 * Calls visitor for each file that only the expired snapshots need,
	 * wherever it is, once all reading is done.  Throws if a file of a
	 * retained snapshot is unreadable.
	 */
	void		(*visit_expired) (LakeArena *arena, ObjectStore *store, const LakeTable *table,
								  const Expiry *expiry, DamageGuard guard,
								  FileVisitor visitor, void *arg);

	/*
	 * Takes the place of visit_expired for a table that has or gets history
	 * segments, which may keep the files for longer.  Writes uncommitted
	 * files whose names contain prefix, and returns HistoryChange.new_index
	 * in arena. If prefix is NULL, it only visits the files.
	 */
	const char *(*update_segments) (LakeArena *arena, ObjectStore *store, const LakeTable *table,
									const Expiry *expiry, const char *prefix, DamageGuard guard,
									FileVisitor visitor, void *arg);

	/*
	 * Optional.  Calls visitor for the history files that the table's index
	 * does not lead to, and for the files that they list.  It passes over
	 * those whose names are keys of "known".
	 */
	void		(*visit_lost_segments) (LakeArena *arena, ObjectStore *store,
										const LakeTable *table, const BytesMap *known,
										FileVisitor visitor, void *arg);

	/*
	 * Measures the table.  snapshot may be NULL; arena is for temporary use.
	 * history_bytes takes reads for every snapshot, and is 0 unless
	 * with_history.
	 */
	StorageUsage (*storage_usage) (LakeArena *arena, ObjectStore *store,
								   const LakeTable *table, const LakeSnapshot *snapshot,
								   bool with_history);

	/*
	 * Optional; for a format whose commits cost more with every snapshot.
	 * Returns the Unix time in milliseconds before which the snapshots of
	 * main must go to leave "limit" of them, or 0 if there is no excess.
	 * Unless they are saved, this leaves more if a merge needs them, and all
	 * if the table has a retention of its own.  arena is for temporary use.
	 */
	int64_t		(*limit_cutoff) (LakeArena *arena, const LakeTable *table, size_t limit,
								 bool saves_excess);

	/*
	 * The remaining operations apply to formats in which a catalog chooses
	 * the current metadata file, so that one directory can hold several
	 * competing histories.  A format whose directory is its only commit log
	 * has no such files, and leaves them NULL.
	 */

	/*
	 * Returns the metadata files in a directory, oldest first.  A missing
	 * directory is empty.  Throws DENIED, IO and CORRUPT.
	 */
	MetadataFile *(*list_metadata) (LakeArena *arena, ObjectStore *store,
									const char *directory, size_t *count);

	/*
	 * In the result of list_metadata, sets is_logged for head and the files
	 * in its metadata log, and is_ancestor for those and all earlier ones.
	 */
	void		(*mark_history) (LakeArena *arena, ObjectStore *store,
								 const LakeTable *head, MetadataFile *files,
								 size_t count);

	/* Returns the earlier metadata files that are tracked, oldest first. */
	const MetadataLogEntry *(*metadata_log) (LakeArena *arena,
											 const LakeTable *table,
											 size_t *count);

	/* Returns the log's maximum length after updates.  Can throw INVALID. */
	size_t		(*log_limit) (LakeArena *arena, const LakeTable *base, const TableUpdates *updates);

	/* Should files that leave the metadata log be deleted?  Never throws. */
	bool		(*deletes_old_metadata) (const LakeTable *table);
} CleanupOps;

/* The operations of a format whose tables own no directory and no file. */
extern const CleanupOps cleanup_read_only;

/* Can we expire snapshots, remove orphan files and maintain tables of this format? */
static inline bool
format_has_cleanup(const TableFormat *format)
{
	return format->cleanup->find_expired != NULL;
}

/* Returns all directories that the table writes to, allocated in arena. */
extern const TableDirectories *table_directories(LakeArena *arena,
												 const LakeTable *table);

/*
 * Visits the table's files as described for CleanupOps.visit_files.  Throws
 * UNSUPPORTED if the format lacks that operation.
 */
extern size_t table_visit_files(LakeArena *arena, ObjectStore *store,
								const LakeTable *table, VisitScope scope,
								FileVisitor visitor, void *arg);

/* Calls CleanupOps.list_metadata.  The result is empty if the format lacks that. */
extern MetadataListing format_list_metadata(const TableFormat *format, LakeArena *arena,
											ObjectStore *store, const char *directory);

/*
 * Adds a directory, unless location is NULL or the root directory.  Borrows
 * location and allocates in arena.  Throws LIMIT if the set is full.
 */
extern void directories_add(LakeArena *arena, TableDirectories *directories,
							const char *location);

#endif							/* LAKE_CLEANUP_H */
