/*
 * Files that only expired snapshots need.
 */
#ifndef LAKE_EXPIRED_FILES_H
#define LAKE_EXPIRED_FILES_H

#include "io/store.h"
#include "table/format.h"

typedef enum GarbageKind
{
	GARBAGE_DATA,
	GARBAGE_POSITION_DELETES,	/* files of deletion vectors too */
	GARBAGE_EQUALITY_DELETES,
	GARBAGE_MANIFEST,
	GARBAGE_MANIFEST_LIST,
	GARBAGE_STATISTICS,
	/* outside of the table's directories: may be somebody else's, and stays */
	GARBAGE_FOREIGN,
	GARBAGE_KINDS
} GarbageKind;

typedef struct GarbageFile
{
	GarbageKind kind;
	const char *path;			/* as the metadata has it */
} GarbageFile;

typedef struct Garbage Garbage;

/*
 * Begins with the table as it is with the snapshots that shall go; all in arena.
 * Reads the manifest lists of the others, and throws where one cannot be read.
 * Then garbage_read() until it is false, then garbage_settle(): nothing may be
 * deleted before.
 */
extern Garbage *garbage_create(LakeArena *arena, LakeStore *store,
							   const LakeTable *table, const int64_t *expired,
							   int count);

/*
 * Reads one of the lists and manifests that go.  What is absent is passed over.
 * A throw concerns that one alone: who catches it can call again, and the files
 * that it names stay.
 */
extern bool garbage_read(Garbage *garbage);

/*
 * Finds the files that snapshots still need among those that may go.  With newer,
 * those of another version of the table too; what both have is not read again.
 * Throws where a manifest that stays cannot be read: then nothing may be deleted.
 */
extern void garbage_settle(Garbage *garbage, const LakeTable *newer);

extern size_t garbage_count(const Garbage *garbage, GarbageKind kind);

/* all but foreign files, from position 0 on; NULL at the end */
extern const GarbageFile *garbage_next(const Garbage *garbage,
									   size_t *position);

#endif							/* LAKE_EXPIRED_FILES_H */
