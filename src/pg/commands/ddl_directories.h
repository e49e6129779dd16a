/*
 * Recording the directories of a foreign table that has been created or altered.
 */
#ifndef LAKE_DDL_DIRECTORIES_H
#define LAKE_DDL_DIRECTORIES_H

#include "table/format.h"

/*
 * Records the directories of a foreign table that has been created or altered.
 * version is its lake table, or NULL.  In that case, the table is loaded if
 * may_load is set.  Checks the privileges of its owner.  Returns any error
 * instead of raising it, since the lake table need not be readable yet.
 */
extern ErrorData *directories_record_mapping(Oid relid, const LakeTable *version, bool may_load);

#endif							/* LAKE_DDL_DIRECTORIES_H */
