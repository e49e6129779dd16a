/*
 * Naming what keeps a table's old versions, and with them its deleted rows.
 */
#ifndef LAKE_RETAINERS_H
#define LAKE_RETAINERS_H

#include "pg/relation/relation.h"

/*
 * Returns, as a palloc'd text[], the reasons for which expiration would keep another snapshot than
 * the current one, whatever its age.  The table must satisfy format_has_cleanup().
 */
extern Datum retainers_list(const LakeRelation *relation);

#endif							/* LAKE_RETAINERS_H */
