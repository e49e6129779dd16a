/*
 * What a store reveals about tables without the help of a catalog: the metadata
 * files in a directory, and which directories are the roots of tables.
 */
#ifndef LAKE_TABLE_TRACES_H
#define LAKE_TABLE_TRACES_H

#include "io/store.h"
#include "table/format.h"

/* a table metadata file found by listing a directory */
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
	bool		is_logged;		/* these two: see iceberg_mark_history */
	bool		is_ancestor;
} MetadataFile;

/*
 * Returns the metadata files in a directory, oldest first, allocated in arena.
 * Hidden and empty files are skipped, and a missing directory is empty.  Normally
 * only the start of each file is read.  Throws DENIED, IO and CORRUPT.
 */
extern MetadataFile *iceberg_list_metadata_files(LakeArena *arena,
												 ObjectStore *store,
												 const char *directory,
												 size_t *count);

/*
 * Classifies the result of iceberg_list_metadata_files.  Sets is_logged for head
 * and the files in its metadata log (specification: "Table Metadata Fields"), and
 * is_ancestor for those and all earlier versions.  Earlier logs are read only if a
 * version number occurs twice; files older than every log that was read are
 * assumed to be ancestors.  Throws DENIED, IO and CORRUPT.
 */
extern void iceberg_mark_history(LakeArena *arena, ObjectStore *store,
								 const LakeTable *head, MetadataFile *files,
								 size_t count);

/* the root directory of a table */
typedef struct TableRoot
{
	const char *path;			/* canonical */
	const char *format;			/* "Iceberg", "Delta" or "Hudi" */
} TableRoot;

/*
 * Look for a table rooted at or above a directory, as far up as the store's rules
 * allow, or a few levels below it.  All paths are canonical (see
 * lake_store_canonical).  The Iceberg table whose root is own_root or whose
 * metadata is in own_metadata is ignored; both may be NULL.  Return NULL if there
 * is none; the result is allocated in arena.  Throw DENIED and IO.
 */
extern const TableRoot *table_root_above(LakeArena *arena, ObjectStore *store,
										 const char *directory,
										 const char *own_root,
										 const char *own_metadata);
extern const TableRoot *table_root_below(LakeArena *arena, ObjectStore *store,
										 const char *directory,
										 const char *own_root,
										 const char *own_metadata);

#endif							/* LAKE_TABLE_TRACES_H */
