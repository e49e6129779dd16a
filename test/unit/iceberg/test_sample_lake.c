/*
 * End-to-end tests on tables written by other engines.  The tables of the
 * sample lake are looked up, opened and planned, and pruning must never skip
 * a file that has a matching row.  Run from the project root.
 */
#include <stdlib.h>
#include <unistd.h>

#include "base/json_scan.h"
#include "catalogs/file_catalog.h"
#include "compute/predicate.h"
#include "data/read/read_options.h"
#include "data/read/task_reader.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/snapshot.h"
#include "io/location.h"
#include "io/store.h"
#include "local_fixture.h"
#include "table/format.h"
#include "table/task.h"
#include "types/batch.h"
#include "types/type.h"
#include "types/value.h"
#include "types/vector.h"
#include "unit.h"

#define VALUES_PER_FILE 12

static const char *const namespaces[] = {
	"shop", "cases", "transforms", "nested.deep", "py"
};

/* Tables that cannot be planned because their data files are ORC. */
static const char *const unsupported[] = {"orc_files"};

typedef struct Lake
{
	LakeArena  *arena;
	LakePathRules rules;
	ObjectStore *store;
	char	   *directory;
} Lake;

static Lake *
open_lake(LakeArena *arena)
{
	Lake	   *lake = lake_alloc(arena, sizeof *lake);
	char	   *here = getcwd(NULL, 0);

	lake_defer(arena, free, here);
	lake->arena = arena;
	lake->directory = lake_printf(arena, "%s/test/data/lake", here);
	path_rules_add_map(arena, &lake->rules,
					   lake_printf(arena, "file:///srv/lake=%s",
								   lake->directory));
	lake->store = local_store_create(arena, &lake->rules);
	return lake;
}

static bool
is_unsupported(const char *table)
{
	for (size_t i = 0; i < sizeof unsupported / sizeof unsupported[0]; i++)
	{
		if (strcmp(unsupported[i], table) == 0)
			return true;
	}
	return false;
}

/* Call fn for each supported table.  Return the total number of tables. */
static int
each_table(LakeArena *arena, void (*fn) (Lake *lake, const LakeTable *table))
{
	Lake	   *lake = open_lake(arena);
	int			seen = 0;

	for (size_t i = 0; i < sizeof namespaces / sizeof namespaces[0]; i++)
	{
		CatalogEntry *tables;
		size_t		count;

		if (!file_catalog_list(arena, lake->store, lake->directory,
							   namespaces[i], NULL, false, &tables, &count))
			lake_throw(LAKE_ERROR_MISSING, "no namespace %s", namespaces[i]);
		for (size_t j = 0; j < count; j++)
		{
			LakeArena  *inner = lake_arena_create(arena, "table");
			const char *location =
				file_catalog_find(inner, lake->store, lake->directory,
							  namespaces[i], tables[j].ident.name);

			seen++;
			if (location == NULL)
				lake_throw(LAKE_ERROR_MISSING, "no table %s.%s",
						   namespaces[i], tables[j].ident.name);
			if (!is_unsupported(tables[j].ident.name))
				fn(lake, format_open_file(&iceberg_format, inner, lake->store, location));
			lake_arena_destroy(inner);
		}
	}
	return seen;
}

static void
check_totals(Lake *lake, const LakeTable *table)
{
	LakeBytes	snapshots = ((const IcebergTable *) table)->snapshots;
	JsonScan	scan;
	LakeBytes	text;

	json_scan_begin(&scan, snapshots);
	while (json_scan_next(&scan, &text))
	{
		int64_t		id;
		const LakeSnapshot *snapshot;
		const ScanPlan *plan;
		IcebergTotals totals;

		snapshot_scan(text, &id, NULL);
		snapshot = iceberg_find_snapshot(table->arena, table, id);
		plan = table_plan(table->arena, table, lake->store, snapshot,
						  NULL);
		iceberg_totals(table->arena, lake->store, snapshot, &totals);
		CHECK_INT(plan->task_count, snapshot->total_data_files);
		CHECK_INT(plan->rows_planned, snapshot->total_records);
		CHECK_INT(plan->bytes_planned <= snapshot->total_size, 1);
		CHECK_INT(totals.data_files, snapshot->total_data_files);
		CHECK_INT(totals.data_rows, snapshot->total_records);
	}
}

static void
plan_totals_match_snapshot_summary(LakeArena *arena)
{
	CHECK(each_table(arena, check_totals) >= 40);
}

static void
value_of(const LakeType *type, const LakeVector *vector, uint32_t row,
		 LakeValue *value)
{
	const void *stored = vector_value(vector, row);

	value->is_null = false;
	switch (vector->layout)
	{
		case VECTOR_BOOL:
			value->i = *(const uint8_t *) stored;
			break;
		case VECTOR_I32:
			value->i = *(const int32_t *) stored;
			break;
		case VECTOR_I64:
			if (type->kind == LAKE_DECIMAL)
				value->decimal = *(const int64_t *) stored;
			else
				value->i = *(const int64_t *) stored;
			break;
		case VECTOR_I128:
			value->decimal = *(const LakeInt128 *) stored;
			break;
		case VECTOR_F32:
			value->d = *(const float *) stored;
			break;
		case VECTOR_F64:
			value->d = *(const double *) stored;
			break;
		default:
			value->bytes = *(const LakeBytes *) stored;
			break;
	}
}

/* Check that the plan for "field op value" includes the file. */
static void
check_kept(Lake *lake, const LakeTable *table, const char *path,
		   const LakeField *field, PredicateOp op, const LakeValue *value)
{
	LakeArena  *arena = lake_arena_create(lake->arena, "pruned plan");
	const Predicate *predicate =
		predicate_normalize(arena, predicate_leaf(arena, op, field, value,
											  value == NULL ? 0 : 1));
	const ScanPlan *plan = table_plan(arena, table, lake->store,
									  table->current_snapshot,
									  predicate);
	bool		found = false;

	for (int i = 0; i < plan->task_count && !found; i++)
		found = strcmp(plan->tasks[i].path, path) == 0;
	if (!found)
		fprintf(stderr, "%s is lost by a predicate on %s\n", path,
				field->name);
	CHECK(found);
	lake_arena_destroy(arena);
}

static void
check_values(Lake *lake, const LakeTable *table, const ScanTask *task,
			 const LakeField *field)
{
	static const PredicateOp ops[] = {
		PREDICATE_EQ, PREDICATE_LE, PREDICATE_GE
	};
	LakeArena  *arena = lake_arena_create(lake->arena, "file");
	TaskReaderOptions options = {.store = lake->store,
		.schema = table->schema, .schema_count = table->schema_count,
		.schemas = table->schemas, .column_count = 1, .columns = &field,
	.name_mapping = table->name_mapping};
	TaskReader *reader = task_reader_create(arena, &options);
	ScanTask	bare = *task;
	LakeBatch	batch;
	int			values = 0;
	int			nulls = 0;

	/* Pruning ignores deletes, so read the deleted rows too. */
	bare.delete_count = 0;
	task_reader_begin(reader, &bare);
	while (task_reader_next(reader, &batch) && values < VALUES_PER_FILE)
	{
		const LakeVector *vector = task_reader_column(reader, 0);

		for (uint32_t i = 0;
			 i < batch.selected_count && values < VALUES_PER_FILE;
			 i += 1 + batch.selected_count / VALUES_PER_FILE)
		{
			LakeValue	value;

			if (vector_is_null(vector, batch.selection[i]))
			{
				if (nulls++ == 0)
					check_kept(lake, table, task->path, field,
							   PREDICATE_IS_NULL, NULL);
				continue;
			}
			if (values++ == 0)
				check_kept(lake, table, task->path, field,
						   PREDICATE_NOT_NULL, NULL);
			value_of(field->type, vector, batch.selection[i], &value);
			for (size_t j = 0; j < sizeof ops / sizeof ops[0]; j++)
				check_kept(lake, table, task->path, field, ops[j], &value);
		}
	}
	lake_arena_destroy(arena);
}

static void
check_pruning(Lake *lake, const LakeTable *table)
{
	const ScanPlan *plan = table_plan(table->arena, table,
									  lake->store,
									  table->current_snapshot, NULL);

	for (int i = 0; i < plan->task_count; i++)
	{
		for (int j = 0; j < table->schema->field_count; j++)
		{
			const LakeField *field = &table->schema->fields[j];

			if (field->type->kind < LAKE_UNKNOWN)
				check_values(lake, table, &plan->tasks[i], field);
		}
	}
}

static void
matching_files_are_never_pruned(LakeArena *arena)
{
	CHECK(each_table(arena, check_pruning) >= 40);
}

static void
orc_data_files_are_unsupported(LakeArena *arena)
{
	Lake	   *lake = open_lake(arena);
	const char *location = file_catalog_find(arena, lake->store, lake->directory, "cases",
											 "orc_files");
	const LakeTable *table = format_open_file(&iceberg_format, arena, lake->store, location);

	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "ORC",
				 table_plan(arena, table, lake->store, table->current_snapshot, NULL));
}

static const UnitTest tests[] = {
	UNIT(plan_totals_match_snapshot_summary),
	UNIT(matching_files_are_never_pruned),
	UNIT(orc_data_files_are_unsupported),
};

UNIT_MAIN(tests)
