/*
 * The keys by which the rows of a foreign table are looked up.  New files index their columns.
 */
#ifndef LAKE_WRITE_KEYS_H
#define LAKE_WRITE_KEYS_H

#include "pg/relation/relation.h"

/* Returns the keys, each a list of field ids in a version of the relation's lake table. */
extern List *write_keys_find(const LakeRelation *relation, const LakeTable *version);

/*
 * Returns TableFormat.write_options for a version of the relation's lake table, with key_ids
 * filled in.  The result is in the current memory context, and borrows the version.  The relation
 * need not have columns.
 */
extern const WriteOptions *write_options_with_keys(const LakeRelation *relation,
												   const LakeTable *version);

#endif							/* LAKE_WRITE_KEYS_H */
