/*
 * Finding, replaying and caching the archived timeline of a Hudi table.
 */
#ifndef LAKE_HUDI_ARCHIVE_H
#define LAKE_HUDI_ARCHIVE_H

#include "hudi/hudi_config.h"
#include "hudi/hudi_replay.h"

/*
 * Returns the replay of the archive of the table at location, valid until holder is
 * reset.  If the store's cache has an earlier one, only new files are read.
 * An absent or incomplete archive is not an error, but invalid contents are: they
 * throw CORRUPT, LIMIT or UNSUPPORTED.
 */
extern const HudiReplay *hudi_archive_read(LakeArena *holder, ObjectStore *store,
										   const char *location,
										   const HudiConfig *config);

#endif							/* LAKE_HUDI_ARCHIVE_H */
