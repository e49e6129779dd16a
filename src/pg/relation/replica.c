/*
 * The hooks through which the wrapper learns about replicas.
 */
#include "postgres.h"

#include "utils/lsyscache.h"

#include "pg/relation/replica.h"

SourceHistoryHooks source_history;
ReplicaTableHooks replica_table;
ReplicaWriteHooks replica_write;
ReplicaScanHooks replica_scan;

Oid
replica_source_with_history(Oid row_type)
{
	Oid			relid = get_typ_typrelid(row_type);

	return OidIsValid(relid) && replica_table.has_history(relid) ? relid : InvalidOid;
}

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
