/*
 * Recognizing the snapshots that were committed under a foreign table's present constraints.
 */
#ifndef LAKE_CONSTRAINT_DIGEST_H
#define LAKE_CONSTRAINT_DIGEST_H

#include "pg/relation/relation.h"

/*
 * Returns the palloc'd value of SUMMARY_CONSTRAINTS for a commit to a branch.  The foreign table
 * need not be locked, and may have been dropped.  No user-defined code runs.
 */
extern char *constraint_digest(const LakeRelation *relation, const char *branch);

/* Were all rows of a snapshot committed to the branch under the present constraints and schema? */
extern bool constraint_digest_matches(const LakeRelation *relation, const char *branch,
									  int64 snapshot_id);

#endif							/* LAKE_CONSTRAINT_DIGEST_H */
