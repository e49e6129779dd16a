/*
 * Refusing to revert a commit that received rows from a heap partition.
 *
 * A heap table has no history from which the old versions could be restored.  Other directions
 * need no check, because UPDATE and MERGE cannot move a row out of a lake partition.
 */
#include "postgres.h"

#include "pg/functions/change_table.h"
#include "pg/history/row_movement.h"
#include "table/copied_rows.h"

void
row_movement_check_revert(const LakeRelation *relation, const SnapshotInfo *info)
{
	if (snapshot_summary_value(info, SUMMARY_MOVED_FROM_HEAP) != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot revert snapshot " INT64_FORMAT " of lake table \"%s\"",
					   info->id, change_table_name(relation)),
				errdetail("It moved rows here from a heap partition. A revert would leave them "
						  "in neither partition."),
				errhint("List its rows with lake.changes(), delete them, and insert them into the "
						"partitioned table with their earlier values. Other commits can be "
						"reverted separately."));
}
