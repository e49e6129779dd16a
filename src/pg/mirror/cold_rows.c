/*
 * Finding out whether a mirror has cold rows, even if a restore has left out its boundary.
 */
#include "postgres.h"

#include "utils/snapmgr.h"

#include "pg/ddl/table/ddl_definition.h"
#include "pg/mirror/boundary.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/refresh.h"

const LakeRelation *
cold_rows_open_table(const Mirror *mirror)
{
	SavedIdentity caller = refresh_become_owner(mirror);
	LakeOpen	how = {.snapshot = GetActiveSnapshot(), .without_columns = true};
	const LakeRelation *relation = lake_relation_open(mirror->target, &how);

	identity_restore(&caller);
	return relation;
}

bool
cold_rows_exist(const Mirror *mirror)
{
	if (mirror->phase == MIRROR_SCHEMA_ONLY)
	{
		ddl_push_snapshot();
		boundary_check(mirror, cold_rows_open_table(mirror));
		PopActiveSnapshot();
	}
	return mirror_has_cold_rows(mirror);
}
