/*
 * Finding and listing the tables of a file catalog.
 *
 * Results are allocated in the arena passed in.
 */
#ifndef LAKE_FILE_CATALOG_H
#define LAKE_FILE_CATALOG_H

#include "io/store.h"
#include "table/catalog.h"

/* Maximum number of namespace directories in one listing */
#define FILE_CATALOG_MAX_DIRECTORIES 100000

/*
 * Returns the location of a table's newest metadata file, or NULL if there is
 * no such table.  README.md describes how the file is chosen.  Throws INVALID
 * for an invalid name, UNSUPPORTED if the directory is a Delta Lake or Hudi
 * table, and CORRUPT if it holds the metadata of several tables.
 */
extern const char *file_catalog_find(LakeArena *arena, ObjectStore *store,
									 const char *warehouse,
									 const char *name_space,
									 const char *table);

/*
 * Lists the tables of a namespace, by directory and name, including Delta Lake
 * and Hudi tables.  Returns false if the namespace does not exist.  If name_space
 * is NULL, list all namespaces, parents first.  Throws LIMIT if there are
 * more than FILE_CATALOG_MAX_DIRECTORIES of them.
 *
 * An unreadable directory is an error if guard is NULL; see Catalog.access_guard.  For
 * is_sample, see Catalog.lists_sample.
 */
extern bool file_catalog_list(LakeArena *arena, ObjectStore *store,
							  const char *warehouse, const char *name_space,
							  AccessGuard guard, bool is_sample, CatalogEntry **tables,
							  size_t *count);

/*
 * Returns the conventional directory of a table: warehouse/a/b/table for the
 * namespace "a.b".  Throws INVALID if a level of the name is empty, is "." or
 * "..", or contains a slash.
 */
extern const char *catalog_default_location(LakeArena *arena,
											const char *warehouse,
											const char *name_space,
											const char *table);

/*
 * Replaces the characters of a name that have a meaning in URLs or patterns, for a directory that
 * also gets a random suffix.  Engines disagree on whether locations are percent-encoded.
 */
extern char *catalog_safe_name(LakeArena *arena, const char *name);

/*
 * Returns the directory of a table, which need not exist.  An existing
 * "<namespace>.db" directory is used if there is none without the suffix.
 * Throws INVALID for an invalid name.
 */
extern const char *file_catalog_location(LakeArena *arena, ObjectStore *store,
										 const char *warehouse,
										 const char *name_space,
										 const char *table);

/* The TableLocator for an Iceberg table's directory; see file_catalog_find(). */
extern bool file_catalog_locate(LakeArena *arena, ObjectStore *store, const char *location,
								int sample_size, TableHandle *handle);

#endif							/* LAKE_FILE_CATALOG_H */
