/*
 * Reading the rows that one of the private tables has for a mirror.
 */
#ifndef LAKE_MIRROR_RECORDS_H
#define LAKE_MIRROR_RECORDS_H

#include "access/genam.h"
#include "access/stratnum.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"

/*
 * Begins a scan of them.  The table and its only index must begin with the OID of the mirror's
 * foreign table.  A NULL snapshot stands for the latest.
 */
static inline SysScanDesc
mirror_records_scan(Relation rel, Oid target, Snapshot snapshot)
{
	ScanKeyData key;

	ScanKeyInit(&key, 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(target));
	return systable_beginscan(rel, linitial_oid(RelationGetIndexList(rel)), true,
							  snapshot, 1, &key);
}

#endif							/* LAKE_MIRROR_RECORDS_H */
