/*
 * Finding and listing the tables of a file catalog.
 */
#ifndef LAKE_FILE_CATALOG_H
#define LAKE_FILE_CATALOG_H

#include "io/store.h"
#include "table/catalog.h"

/* directories that one listing looks into */
#define FILE_CATALOG_MAX_DIRECTORIES 100000

/*
 * The location of the newest metadata file of warehouse/ns/…/table (Hadoop
 * layout and its relatives): version-hint.text as far as it can be believed,
 * then the highest vN.metadata.json (all three gzip spellings) or
 * NNNNN-uuid.metadata.json.  NULL when there is no such table.  Throws
 * UNSUPPORTED when the directory is a Delta or Hudi table, and CORRUPT when it
 * holds the metadata of several tables.
 */
extern const char *file_catalog_find(LakeArena *arena, ObjectStore *store,
									 const char *warehouse,
									 const char *name_space,
									 const char *table);

/*
 * The same for the directory of a table that was identified earlier, as in a
 * commit.  With a usable hint, this never lists the directory.
 */
extern const char *file_catalog_find_metadata(LakeArena *arena,
											  ObjectStore *store,
											  const char *table_location);

/*
 * Tables of one namespace, sorted by name, Delta and Hudi tables among them;
 * false when the namespace does not exist.  name_space NULL: of all namespaces,
 * each after the ones that contain it.  Throws LIMIT when those are more
 * directories than FILE_CATALOG_MAX_DIRECTORIES.
 */
extern bool file_catalog_list(LakeArena *arena, ObjectStore *store,
							  const char *warehouse, const char *name_space,
							  CatalogEntry **tables, size_t *count);

/*
 * warehouse/a/b/table of namespace a.b, as Java has it for other catalogs too.
 * Throws INVALID for names that would lead elsewhere.
 */
extern const char *catalog_default_place(LakeArena *arena,
										 const char *warehouse,
										 const char *name_space,
										 const char *table);

/* the directory that a table has, or would have if it were made now */
extern const char *file_catalog_place(LakeArena *arena, ObjectStore *store,
									  const char *warehouse,
									  const char *name_space,
									  const char *table);

/* the location of v<number> in whichever spelling it has, or NULL */
extern const char *metadata_find_version(LakeArena *arena, ObjectStore *store,
										 const char *directory,
										 int64_t number);

#endif							/* LAKE_FILE_CATALOG_H */
