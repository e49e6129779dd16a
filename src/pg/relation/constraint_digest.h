/*
 * Recognizing the snapshots that were committed under a foreign table's present constraints.
 */
#ifndef LAKE_CONSTRAINT_DIGEST_H
#define LAKE_CONSTRAINT_DIGEST_H

#include "pg/relation/relation.h"

#define SUMMARY_CONSTRAINTS "lakefdw.constraints"

/*
 * Returns the palloc'd value of that summary entry for a commit to a branch.  The foreign table
 * need not be locked, and may have been dropped.  No user-defined code runs.
 */
extern char *constraint_digest(Oid relid, const char *branch);

/*
 * Was a snapshot committed to the branch under the present constraints and lake schema, with no
 * other writer among its retained ancestors?  Returns false rather than read more than
 * max_summaries of the table's snapshots.
 */
extern bool constraint_digest_matches(const LakeRelation *relation, const char *branch,
									  int64 snapshot_id, double max_summaries);

#endif							/* LAKE_CONSTRAINT_DIGEST_H */
