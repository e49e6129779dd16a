/*
 * Keeping the option table_settings of a hosted table up to date.
 */
#ifndef LAKE_RECORDED_SETTINGS_H
#define LAKE_RECORDED_SETTINGS_H

#include "pg/relation/relation.h"

/*
 * Returns the palloc'd settings of a version of the relation's lake table, or NULL if they are not
 * recorded for such a table or cannot be read.  Can run during COMMIT.
 */
extern const char *recorded_settings_of(const LakeRelation *relation, const LakeTable *version);

/*
 * Stores such a result, unless it is NULL, or the metadata file at location is no longer the
 * current one.  Can run during COMMIT.
 */
extern void recorded_settings_store(const LakeRelation *relation, const char *settings,
									const char *location);

/* Does both for the latest version of a locked foreign table's lake table, if it can be read. */
extern void recorded_settings_update(Oid relid);

#endif							/* LAKE_RECORDED_SETTINGS_H */
