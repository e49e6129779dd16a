/*
 * lake.table_size(), the counterpart of pg_table_size() for lake tables.
 */
#include "postgres.h"

#include "utils/snapmgr.h"

#include "base/bytes_map.h"
#include "pg/functions/arguments.h"
#include "pg/pending/open_relation.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_table_size);

/* Adds up the data files of the relation's snapshot and their delete files. */
static int64
sum_file_sizes(const LakeRelation *relation)
{
	LakeArena  *arena = lake_current_arena();
	const ScanPlan *plan = table_plan(arena, relation->table, relation->store,
									  relation->snapshot, NULL);
	int64		size = plan->bytes_planned;
	BytesMap	seen;

	bytes_map_init(&seen, arena);
	for (int i = 0; i < plan->task_count; i++)
	{
		lake_check_interrupts();
		for (int j = 0; j < plan->tasks[i].delete_count; j++)
		{
			const DeleteFile *file = plan->tasks[i].deletes[j];
			LakeBytes	path = {(const uint8 *) file->path, strlen(file->path)};

			if (file->kind == DELETE_VECTOR)
				size += file->content_size;
			else if (bytes_map_find(&seen, path) == NULL)
			{
				bytes_map_add(&seen, path, unconstify(DeleteFile *, file));
				size += file->size;
			}
		}
	}
	return size;
}

Datum
lakefdw_table_size(PG_FUNCTION_ARGS)
{
	Oid			relid = inspect_open(fcinfo, INSPECT_ANY_COLUMN)->relid;
	const LakeOpen how = {.snapshot = GetActiveSnapshot(), .without_columns = true};

	/* Unlike inspect_open(), choose the version as a query would. */
	const LakeRelation *relation = lake_relation_open(relid, &how);
	int64		size = relation->snapshot == NULL ? 0 :
		table_totals(lake_current_arena(), relation->table, relation->store,
				 relation->snapshot).total_size;

	PG_RETURN_INT64(size > 0 ? size : sum_file_sizes(relation));
}
