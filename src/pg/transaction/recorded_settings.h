/*
 * Keeping the option table_settings of a hosted table up to date.
 */
#ifndef LAKE_RECORDED_SETTINGS_H
#define LAKE_RECORDED_SETTINGS_H

#include "pg/relation/relation.h"

/*
 * Returns the palloc'd settings of a version of the relation's lake table, or NULL if the option
 * has them already, is not kept for such a table, or they cannot be read.  Can run during COMMIT.
 */
extern const char *recorded_settings_of(const LakeRelation *relation, const LakeTable *version);

/*
 * Stores such a result, unless it is NULL, or the metadata file at location is no longer the
 * current one.  The catalog entry then stays locked until the transaction ends.  Can run during
 * COMMIT.
 */
extern void recorded_settings_store(const LakeRelation *relation, const char *settings,
									const char *location);

/* Does both for the version that the relation has opened. */
extern void recorded_settings_update(const LakeRelation *relation);

/*
 * Sets the option of a foreign table that this transaction has created or locked exclusively, if
 * its lake table can be read without an upload.  Does not lock the catalog entry.
 */
extern void recorded_settings_begin(Oid relid);

/* Likewise for a clone of source, whose first version is given. */
extern void recorded_settings_begin_clone(Oid relid, const LakeRelation *source,
										  const LakeTable *table);

#endif							/* LAKE_RECORDED_SETTINGS_H */
