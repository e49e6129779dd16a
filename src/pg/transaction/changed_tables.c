/*
 * The ordinary tables whose rows the current transaction has changed.
 *
 * The server's statistics know them, however they were written, and have forgotten the
 * subtransactions that were rolled back.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "pgstat.h"
#include "utils/lsyscache.h"
#include "utils/pgstat_internal.h"

#include "pg/transaction/changed_tables.h"
#include "pg/util/compat_heap.h"
#include "pg/util/extension_objects.h"

List *
changed_tables_list(void)
{
	List	   *relids = NIL;

	for (const PgStat_SubXactStatus *level =
		 pgstat_get_xact_stack_level(GetCurrentTransactionNestLevel());
		 level != NULL; level = level->prev)
	{
		for (const PgStat_TableXactStatus *table = level->first; table != NULL; table = table->next)
		{
			if (compat_counted_table(table) >= FirstNormalObjectId)
				relids = lappend_oid(relids, compat_counted_table(table));
		}
	}
	return relids;
}

bool
changed_table_needs_undo(Oid relid)
{
	char		kind = get_rel_relkind(relid);

	return (kind == RELKIND_RELATION || kind == RELKIND_PARTITIONED_TABLE ||
			kind == RELKIND_FOREIGN_TABLE) &&
		get_rel_persistence(relid) != RELPERSISTENCE_TEMP && !extension_has_table(relid);
}
