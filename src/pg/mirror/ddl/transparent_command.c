/*
 * The steps around a utility command that may concern a transparent table.
 *
 * Event triggers cannot take these steps.  COPY and TRUNCATE fire none, nor does any command during
 * pg_upgrade, and an event trigger cannot replace or skip its command.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "miscadmin.h"

#include "pg/mirror/ddl/mirror_dump.h"
#include "pg/mirror/ddl/transparent_command.h"
#include "pg/mirror/ddl/whole_restore.h"
#include "pg/mirror/tiering/cold_truncate.h"
#include "pg/mirror/tiering/gap_partition.h"
#include "pg/mirror/tiering/tiering_limits.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/dump_access.h"

void
transparent_command_run(UtilityCall *call, bool is_read_only_tree, RunUtility run)
{
	Node	   *statement = call->statement->utilityStmt;
	const CopyStmt *copy = IsA(statement, CopyStmt) ? (const CopyStmt *) statement : NULL;
	List	   *gaps;

	if (gap_partition_ignores(statement))
		return;
	gaps = gap_partitions_yield(statement, call->source);
	if (copy != NULL)
		dump_access_prepare_copy(call);
	if (IsA(statement, TruncateStmt))
		cold_truncate_prepare((const TruncateStmt *) statement);
	if (IsA(statement, ReindexStmt) && transparency_is_in_use())
		tiering_check_reindex((ReindexStmt *) statement);

	run(call, is_read_only_tree);

	gap_partitions_replace(gaps);
	if (IsBinaryUpgrade && IsA(statement, CreateTrigStmt))
		mirror_guard_upgraded((const CreateTrigStmt *) statement);
	if (copy != NULL && copy->is_from)
		whole_restore_check(RangeVarGetRelid(copy->relation, NoLock, true));
}
