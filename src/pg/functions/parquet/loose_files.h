/*
 * Checks for functions that access files which belong to no table.
 */
#ifndef LAKE_LOOSE_FILES_H
#define LAKE_LOOSE_FILES_H

#include "io/file_pattern.h"
#include "pg/config/option.h"

/*
 * Raises 42501 unless the current user has the privileges of the server's owner,
 * and 22023 unless the UTF-8 location is absolute.
 */
extern void loose_files_check_location(const LakeServerOptions *server, const char *location);

/*
 * Raises 55000 if one of the files, which need not exist,
 * is in a table's directory.  That table's cleanup could delete it.
 */
extern void loose_files_check_unowned(const LakeServerOptions *server, ObjectStore *store,
									  FileList list);

#endif							/* LAKE_LOOSE_FILES_H */
