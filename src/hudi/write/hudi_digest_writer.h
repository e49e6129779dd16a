/*
 * Keeping the digest of a Hudi table up to date.
 */
#ifndef LAKE_HUDI_DIGEST_WRITER_H
#define LAKE_HUDI_DIGEST_WRITER_H

#include "hudi/hudi_table.h"

/*
 * Replaces the digest with one of this version, if it lacks enough of the version's commits.
 * A failure is only logged, but interrupts are processed.  Uses arena for temporary memory.
 */
extern void hudi_digest_update(LakeArena *arena, ObjectStore *store, const HudiTable *table);

#endif							/* LAKE_HUDI_DIGEST_WRITER_H */
