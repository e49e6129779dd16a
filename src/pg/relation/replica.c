/*
 * The hooks through which the wrapper learns about replicas.
 */
#include "postgres.h"

#include "utils/lsyscache.h"

#include "pg/relation/replica.h"

ReplicaTableHooks replica_table;
ReplicaWriteHooks replica_write;
ReplicaScanHooks replica_scan;

void
replica_reject_source(Oid relid)
{
	if (replica_table.is_source(relid))
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("\"%s\" is not a lake table", get_rel_name(relid)),
				replica_table.history_hint(relid));
}

void
replica_report_time(const LakeRelation *relation, const LakeSnapshot *snapshot,
					const LakeSelector *selector)
{
	if (relation->is_replica && selector->kind == LAKE_SELECT_TIME)
		replica_table.report_time(relation, snapshot, selector->time_us);
}
