/*
 * Conflicts as errors: 40001, with what the transaction has read, what the table
 * has now, what stands in the way, and what to do about it.
 */
#ifndef LAKE_CONFLICT_ERROR_H
#define LAKE_CONFLICT_ERROR_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"

/*
 * Throws 40001.  base is the table as the transaction has read it, location the
 * metadata that it has now; table what was to be committed, or NULL; reason a
 * sentence that names what stands in the way.
 */
extern _Noreturn void conflict_throw(const LakeRelation *base,
									 const PendingTable *table,
									 const char *location, int kind,
									 const char *reason);

#endif							/* LAKE_CONFLICT_ERROR_H */
