/*
 * The names by which we recognize the data and delete files that we have written.
 */
#ifndef LAKE_FILE_NAME_H
#define LAKE_FILE_NAME_H

#include "base/bytes.h"

/* How they begin.  Tables outlive releases, so this must not change. */
#define LAKE_FILE_PREFIX "lakefdw-"

/* Does the location of a data or delete file end in a name that lakefdw has chosen? */
extern bool file_name_is_ours(LakeBytes location);

#endif							/* LAKE_FILE_NAME_H */
