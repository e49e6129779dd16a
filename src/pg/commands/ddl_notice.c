/*
 * Notices for commands that leave the lake table as it is.
 *
 * Without them, dropping a foreign table, creating it and loading it again would
 * silently double its rows.
 */
#include "postgres.h"

#include "executor/spi.h"

#include "pg/commands/ddl_definition.h"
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
ddl_notice_drop(CommandId start)
{
	SPI_connect();
	if (SPI_execute("SELECT objid, object_name FROM pg_catalog.pg_event_trigger_dropped_objects() "
					"WHERE original", true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not list the objects of a command");
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		HeapTuple	row = SPI_tuptable->vals[i];
		bool		is_null;
		Oid			relid = DatumGetObjectId(SPI_getbinval(row, SPI_tuptable->tupdesc, 1,
														   &is_null));
		List	   *options = ddl_read_old_options(relid, start);
		const char *mode = ddl_get_option(options, "schema_changes");

		if (mode != NULL && strcmp(mode, "lake") == 0)
			ereport(NOTICE,
					errmsg("dropping foreign table \"%s\" does not drop its lake table",
						   SPI_getvalue(row, SPI_tuptable->tupdesc, 2)),
					ddl_get_option(options, "table") == NULL &&
					ddl_get_option(options, "format") != NULL ?
					errhint("To remove the lake table, delete its directory.") :
					errhint("Use lake.drop_table() to drop the lake table."));
	}
	SPI_finish();
}
