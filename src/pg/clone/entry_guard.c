/*
 * A trigger that keeps JDBC clients from dropping a clone or its source.
 *
 * Such a client purges a table by deleting its row of lake.iceberg_tables, and then all files that
 * the table names.  Some ignore gc.enabled, so the other table would be destroyed.  Our own
 * deletions fire no triggers.
 */
#include "postgres.h"

#include "commands/trigger.h"
#include "executor/spi.h"
#include "foreign/fdwapi.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "pg/cleanup/holds.h"
#include "pg/relation/managed_record.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_guard_entry);

static const char *
key_column(const TriggerData *trigger, AttrNumber attnum)
{
	char	   *value = SPI_getvalue(trigger->tg_trigtuple, trigger->tg_relation->rd_att, attnum);

	return value == NULL ? "" : name_to_lake(value);
}

Datum
lakefdw_guard_entry(PG_FUNCTION_ARGS)
{
	const TriggerData *trigger = (const TriggerData *) fcinfo->context;

	if (!CALLED_AS_TRIGGER(fcinfo) || !TRIGGER_FIRED_FOR_ROW(trigger->tg_event))
		ereport(ERROR,
				errcode(ERRCODE_E_R_I_E_TRIGGER_PROTOCOL_VIOLATED),
				errmsg("lakefdw_guard_entry() must be called as a row-level trigger"));
	foreach_oid(relid, managed_find_named(key_column(trigger, 2), key_column(trigger, 3)))
	{
		LakeServerOptions server;
		LakeTableOptions options;

		options_get_server(GetForeignServerIdByRelId(relid), &server);
		options_get_table(relid, &options);
		if (strings_equal(server.catalog_name, key_column(trigger, 1)) &&
			holds_involve(options.table_uuid))
			ereport(ERROR,
					errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
					errmsg("cannot drop table \"%s\" from another engine, because it is a clone or has one",
						   get_rel_name(relid)),
					errhint("Use DROP TABLE in PostgreSQL, which keeps the shared files."));
	}
	return PointerGetDatum(trigger->tg_trigtuple);
}
