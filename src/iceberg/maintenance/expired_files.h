/*
 * Finding the files that only expired snapshots reference.
 */
#ifndef LAKE_EXPIRED_FILES_H
#define LAKE_EXPIRED_FILES_H

#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

typedef enum ExpiredFileKind
{
	EXPIRED_DATA,
	EXPIRED_POSITION_DELETES,	/* includes deletion vector files */
	EXPIRED_EQUALITY_DELETES,
	EXPIRED_MANIFEST,
	EXPIRED_MANIFEST_LIST,
	EXPIRED_STATISTICS,
	/* outside the table's directories, so possibly shared; never deleted */
	EXPIRED_FOREIGN,
	EXPIRED_KINDS
} ExpiredFileKind;

typedef struct ExpiredFile
{
	ExpiredFileKind kind;
	const char *path;			/* as recorded in the metadata */
	int64_t		size;			/* in bytes; -1 if unknown */
} ExpiredFile;

typedef struct ExpiredFiles ExpiredFiles;

/*
 * Starts a search, in arena, for the files of count expired snapshots. table
 * must still contain those snapshots. Reads the manifest lists of the
 * retained snapshots, and throws if one is unreadable.
 *
 * Before deleting anything, the caller must call expired_files_read() until
 * it returns false, and then expired_files_finish().
 */
extern ExpiredFiles *expired_files_create(LakeArena *arena, ObjectStore *store,
										  const LakeTable *table, const int64_t *expired,
										  int count);

/*
 * Reads the next manifest list or manifest of the expired snapshots, ignoring
 * a missing one. Returns false at the end. The caller may catch an error and
 * continue; files listed only in the unread part are then kept.
 */
extern bool expired_files_read(ExpiredFiles *search);

/*
 * Excludes the candidates that retained snapshots reference. Throws if a retained
 * manifest is unreadable, in which case nothing may be deleted.
 */
extern void expired_files_finish(ExpiredFiles *search);

/* Returns the number of unreferenced files of one kind. */
extern size_t expired_files_count(const ExpiredFiles *search, ExpiredFileKind kind);

/*
 * Returns the next file to delete, or NULL at the end. Start with *position
 * set to 0. Skips EXPIRED_FOREIGN files. The search owns the result.
 */
extern const ExpiredFile *expired_files_next(const ExpiredFiles *search,
											 size_t *position);

/* Implements CleanupOps.visit_expired with the functions above. */
extern void iceberg_visit_expired(LakeArena *arena, ObjectStore *store, const LakeTable *table,
								  const Expiry *expiry, DamageGuard guard,
								  FileVisitor visitor, void *arg);

#endif							/* LAKE_EXPIRED_FILES_H */
