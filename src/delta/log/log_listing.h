/*
 * Finding the commits and checkpoints in a Delta table's _delta_log directory.
 *
 * Delta protocol, "Delta Log Entries", "Checkpoints" and "Last Checkpoint File".
 */
#ifndef LAKE_LOG_LISTING_H
#define LAKE_LOG_LISTING_H

#include "delta/log/ratified_commits.h"
#include "io/file_window.h"
#include "table/handle.h"

#define DELTA_LOG_DIRECTORY "_delta_log"

/* The highest version; file names with greater numbers are ignored. */
#define DELTA_MAX_VERSION (INT64_MAX / 2)

/* Where the commits of a table are */
typedef struct DeltaLog
{
	const char *location;		/* of the table */
	const RatifiedCommits *ratified;	/* NULL unless it is catalog-managed */
} DeltaLog;

typedef struct LogCommit
{
	int64_t		version;
	int64_t		modified_ms;
	int64_t		size;			/* bytes */
} LogCommit;

/* A checkpoint of which all parts exist */
typedef struct LogCheckpoint
{
	int64_t		version;
	int64_t		modified_ms;
	double		size;			/* bytes in all parts, without sidecars */
	int			part_count;
	const char **parts;			/* locations */
} LogCheckpoint;

/* Commits and checkpoints are sorted, and have at most one element for each version. */
typedef struct LogListing
{
	size_t		commit_count;
	const LogCommit *commits;
	size_t		checkpoint_count;
	const LogCheckpoint *checkpoints;
	size_t		file_count;
	LakeListEntry *files;		/* all that were listed, by name */
} LogListing;

/* Returns the location of a file in the log, in arena. */
extern char *log_file_location(LakeArena *arena, const char *table_location, const char *name);

/* Returns the location at which a version's commit is or will be published, in arena. */
extern char *log_commit_location(LakeArena *arena, const char *table_location, int64_t version);

/* Returns the location of the staged commit with this name, in arena. */
extern char *log_staged_location(LakeArena *arena, const char *table_location, const char *name);

/* Returns the file from which a version's commit must be read, in arena. */
extern char *log_commit_file(LakeArena *arena, const DeltaLog *log, int64_t version);

/* Returns the version that a file name starts with, or -1. */
extern int64_t log_name_version(const char *name);

/* Returns the version in _last_checkpoint, or 0.  arena is for temporary memory. */
extern int64_t log_read_hint(LakeArena *arena, ObjectStore *store, const char *table_location);

/*
 * Lists the whole log, in arena.  The result is empty if there is none.  It includes ratified
 * commits that are only staged, without their times and sizes.
 */
extern LogListing log_list_all(LakeArena *arena, ObjectStore *store, const DeltaLog *log);

/* Like log_list_all(), but may omit files that are not needed to read version or later ones. */
extern LogListing log_list_for(LakeArena *arena, ObjectStore *store, const DeltaLog *log,
							   int64_t version);

/* Does the listing have a checkpoint at or before version, or the first commit? */
extern bool log_has_start(const LogListing *listing, int64_t version);

/* Returns the newest checkpoint at or before version, or NULL. */
extern const LogCheckpoint *log_find_checkpoint(const LogListing *listing, int64_t version);

/* Returns the commit with this version, or NULL. */
extern const LogCommit *log_find_commit(const LogListing *listing, int64_t version);

/* Returns the file that identifies a version, in arena, or NULL if the listing has none. */
extern const char *log_version_location(LakeArena *arena, const LogListing *listing,
										const char *table_location, int64_t version);

/* Like a TableLocator, for Delta tables. */
extern bool delta_locate(LakeArena *arena, ObjectStore *store, const char *location,
						 TableHandle *handle);

/*
 * If this statement has just listed a file of a remote log, declares that version of it to the
 * store, so that the disk cache can serve it.  arena is for temporary memory.
 */
extern void log_declare_file(LakeArena *arena, ObjectStore *store, const char *location);

/*
 * Likewise, so that lookups of parsed versions need no request.  If the listing lacks the ETag,
 * this fetches it once.  Returns the file, valid as long as arena, or NULL if it was not listed.
 */
extern const LakeListEntry *log_recall_commit(LakeArena *arena, ObjectStore *store,
											  const char *location);

/* Declares a file, and opens it until arena is reset.  Returns NULL if it does not exist. */
extern InputFile *log_find_file(LakeArena *arena, ObjectStore *store, const char *location);

/*
 * Where listings lack ETags, a new one would need a second request to identify its head.  This
 * makes only that request, and returns whether handle is the head of the statement's listing
 * and its file is unchanged.  If so, sets its token, in arena.  Elsewhere, it returns false.
 */
extern bool log_confirm_head(LakeArena *arena, ObjectStore *store, TableHandle *handle);

/* Records a successful commit, which saves the next statement a request in such a store. */
extern void log_note_commit(LakeArena *arena, ObjectStore *store, const char *location,
							LakeBytes contents);

/*
 * Starts fetching the remote commits from first to last that are not cached, until arena is
 * reset.  Returns their window, which is at the first.  The versions can descend.
 */
extern FileWindow *log_prefetch_commits(LakeArena *arena, ObjectStore *store,
										const DeltaLog *log, int64_t first, int64_t last);

#endif							/* LAKE_LOG_LISTING_H */
