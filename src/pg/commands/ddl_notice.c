/*
 * Notices for commands that leave the lake table as it is.
 *
 * Without them, dropping a foreign table, creating it and loading it again would
 * silently double its rows.
 */
#include "postgres.h"

#include "pg/commands/ddl_notice.h"

void
ddl_notice_reuse(const LakeRelation *relation)
{
	const LakeSnapshot *snapshot = relation->table->current_snapshot;

	/* In some formats, even the creation of a table is a snapshot. */
	if (snapshot != NULL && (snapshot->parent_id != -1 || snapshot->total_data_files != 0))
		ereport(NOTICE,
				errmsg("foreign table \"%s\" uses an existing lake table and its rows",
					   relation->name));
}

void
ddl_notice_drop(const char *name, const LakeTableOptions *options)
{
	if (options->shares_schema)
		ereport(NOTICE,
				errmsg("dropping foreign table \"%s\" does not drop its lake table", name),
				options->location != NULL ?
				errhint("To remove the lake table, delete its directory.") :
				errhint("Use lake.drop_table() to drop the lake table."));
}
