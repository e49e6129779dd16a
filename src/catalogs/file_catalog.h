/*
 * Catalogs outside of PostgreSQL: the file catalog now, REST later.
 */
#ifndef LAKE_METASTORE_H
#define LAKE_METASTORE_H

#include "table/table.h"

/* directories that one listing looks into */
#define FILE_CATALOG_MAX_DIRECTORIES 100000

/* a namespace is "a.b": levels joined by dots */
typedef struct CatalogTable
{
	const char *name_space;
	const char *name;			/* directory name */
	const char *other_format;	/* "Delta", "Hudi"; NULL: Iceberg */
} CatalogTable;

/*
 * The location of the newest metadata file of warehouse/ns/…/table (Hadoop
 * layout and its relatives): version-hint.text as far as it can be believed,
 * then the highest vN.metadata.json (all three gzip spellings) or
 * NNNNN-uuid.metadata.json.  NULL when there is no such table.  Throws
 * UNSUPPORTED when the directory is a Delta or Hudi table, and CORRUPT when it
 * holds the metadata of several tables.
 */
extern const char *file_catalog_find(LakeArena *arena, LakeStore *store,
									 const char *warehouse,
									 const char *name_space,
									 const char *table);

/*
 * The same for the directory of a table that was identified earlier, as in a
 * commit.  With a usable hint, this never lists the directory.
 */
extern const char *file_catalog_find_metadata(LakeArena *arena,
											  LakeStore *store,
											  const char *table_location);

/*
 * Tables of one namespace, sorted by name, Delta and Hudi tables among them;
 * false when the namespace does not exist.  name_space NULL: of all namespaces,
 * each after the ones that contain it.  Throws LIMIT when those are more
 * directories than FILE_CATALOG_MAX_DIRECTORIES.
 */
extern bool file_catalog_list(LakeArena *arena, LakeStore *store,
							  const char *warehouse, const char *name_space,
							  CatalogTable **tables, size_t *count);

/*
 * warehouse/a/b/table of namespace a.b, as Java has it for other catalogs too.
 * Throws INVALID for names that would lead elsewhere.
 */
extern const char *catalog_default_place(LakeArena *arena,
										 const char *warehouse,
										 const char *name_space,
										 const char *table);

/* the directory that a table has, or would have if it were made now */
extern const char *file_catalog_place(LakeArena *arena, LakeStore *store,
									  const char *warehouse,
									  const char *name_space,
									  const char *table);

/* ---- file_commit.c: the next version of a table ---- */

/* a metadata file: names alone can come again when a table is made anew */
typedef struct FileVersion
{
	const char *location;		/* NULL: none */
	uint64_t	file;			/* see LakeFileStatus.identity */
} FileVersion;

/* the newest one of a table's own directory; false: there is no table */
extern bool file_catalog_newest(LakeArena *arena, LakeStore *store,
								const char *table_location,
								FileVersion *newest);

/*
 * Throws UNSUPPORTED, with the cure, for a table that cannot be committed to
 * safely: its newest metadata is not named by versions, or is not where its
 * metadata says that the table is.
 */
extern void file_catalog_check_commit(LakeArena *arena, LakeStore *store,
									  const LakeTable *table);

/*
 * What a commit has in the store's put set.  metadata has a hidden name
 * (CommitOptions); the hint is file_catalog_write_hint's.
 */
typedef struct FileCommit
{
	const char *metadata;
	const char *hint;			/* NULL: not written */
} FileCommit;

/*
 * Writes the hint that will go with the version after base (NULL: the first one),
 * instead of a former one; publish it together with the rest.
 */
extern void file_catalog_write_hint(LakeArena *arena, LakeStore *store,
									const char *base, FileCommit *commit);

typedef enum FileSwap
{
	FILE_UNCHANGED,				/* it was as expected; if asked for, it is
								 * next */
	FILE_MOVED,					/* somebody else has committed */
	FILE_GONE					/* there is no table, or it was made anew */
} FileSwap;

/*
 * Compares a table's newest version with the expected one (location NULL: no
 * table), and makes next, which has been published, the one after it; next NULL:
 * compares only.  Nobody can be locked out: what decides is who gives the next
 * version its name.  *current: the newest version then, in arena.
 *
 * From when the version may have its name, the put set's files are kept; a throw
 * can leave it open whether it has (put_set_is_kept).
 */
extern FileSwap file_catalog_swap(LakeArena *arena, LakeStore *store,
								  const char *table_location,
								  const FileVersion *expected,
								  const FileCommit *next,
								  FileVersion *current);

#endif							/* LAKE_METASTORE_H */
