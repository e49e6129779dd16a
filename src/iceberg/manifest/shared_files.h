/*
 * Restricting a clone to those files of its source that the cloned snapshot has.
 *
 * The checks throw DENIED, or the errors of reading that snapshot's manifests.  They do nothing
 * unless the store's limit has a PathShare.
 */
#ifndef LAKE_SHARED_FILES_H
#define LAKE_SHARED_FILES_H

#include "io/store.h"

typedef struct ReferenceCheck ReferenceCheck;

/* Checks a manifest list, or an inline manifest, that a metadata file names. */
extern void shared_check_root(ObjectStore *store, LakeArena *arena, const char *location);

/*
 * Prepares, in arena, to check the locations in the manifest list or manifest "referrer".  Returns
 * NULL if they need no check, which the following functions accept.
 */
extern ReferenceCheck *shared_check_begin(ObjectStore *store, LakeArena *arena,
										  const char *referrer);

/* Checks an entry of a manifest list. */
extern void shared_check_manifest(ReferenceCheck *check, const char *location);

/* Checks an entry of a manifest. */
extern void shared_check_file(ReferenceCheck *check, LakeBytes location);

#endif							/* LAKE_SHARED_FILES_H */
