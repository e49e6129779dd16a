/*
 * Files that only expired snapshots need.
 */
#ifndef LAKE_EXPIRED_FILES_H
#define LAKE_EXPIRED_FILES_H

#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

typedef enum ExpiredFileKind
{
	EXPIRED_DATA,
	EXPIRED_POSITION_DELETES,	/* files of deletion vectors too */
	EXPIRED_EQUALITY_DELETES,
	EXPIRED_MANIFEST,
	EXPIRED_MANIFEST_LIST,
	EXPIRED_STATISTICS,
	/* outside of the table's directories: may be somebody else's, and stays */
	EXPIRED_FOREIGN,
	EXPIRED_KINDS
} ExpiredFileKind;

typedef struct ExpiredFile
{
	ExpiredFileKind kind;
	const char *path;			/* as the metadata has it */
} ExpiredFile;

typedef struct ExpiredFiles ExpiredFiles;

/*
 * Begins with the table as it is with the snapshots that shall go; all in arena.
 * Reads the manifest lists of the others, and throws where one cannot be read.
 * Then expired_files_read() until it is false, then expired_files_recheck(): nothing may be
 * deleted before.
 */
extern ExpiredFiles *expired_files_create(LakeArena *arena, ObjectStore *store,
										  const LakeTable *table, const int64_t *expired,
										  int count);

/*
 * Reads one of the lists and manifests that go.  What is absent is passed over.
 * A throw concerns that one alone: who catches it can call again, and the files
 * that it names stay.
 */
extern bool expired_files_read(ExpiredFiles *garbage);

/*
 * Finds the files that snapshots still need among those that may go.  With newer,
 * those of another version of the table too; what both have is not read again.
 * Throws where a manifest that stays cannot be read: then nothing may be deleted.
 */
extern void expired_files_recheck(ExpiredFiles *garbage, const LakeTable *newer);

extern size_t expired_files_count(const ExpiredFiles *garbage, ExpiredFileKind kind);

/* all but foreign files, from position 0 on; NULL at the end */
extern const ExpiredFile *expired_files_next(const ExpiredFiles *garbage,
											 size_t *position);

/* Returns the format-independent view of the set, with the same lifetime. */
extern UnreachableFiles *expired_files_unreachable(ExpiredFiles *files);

#endif							/* LAKE_EXPIRED_FILES_H */
