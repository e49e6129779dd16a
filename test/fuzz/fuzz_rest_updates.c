/*
 * Fuzzer for the requests of REST clients.  The input is an array of requests, of which the first
 * creates a table.  Each one that is accepted must result in metadata that we can read.
 */
#include "runtime_std.h"

#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/sort_order_json.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/metadata_writer.h"
#include "iceberg/update/rest_updates.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define MAX_REQUESTS 8

/* Returns NULL if the request does not exist or is rejected. */
static const TableUpdates *
parse_request(LakeArena *arena, const LakeTable *table, LakeBytes input, size_t index)
{
	const TableUpdates *updates;
	const char *conflict;
	LakeJson   *requests;
	LakeTry		try;

	if (!lake_try_begin(&try))
		return NULL;
	requests = json_parse(arena, input, "requests");
	if (index >= json_array_count(requests, "requests"))
		updates = NULL;
	else if (index == 0 && json_find(json_array_at(requests, 0), "schema") != NULL)
		updates = rest_updates_for_create(arena, json_array_at(requests, 0), "/t",
										  "00000000-0000-0000-0000-000000000000");
	else
		updates = rest_updates_for_commit(arena, table, json_array_at(requests, index), "role",
										  &conflict);
	lake_try_end(&try);
	return updates;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	const LakeTable *table = NULL;

	for (size_t i = 0; i < MAX_REQUESTS; i++)
	{
		const TableUpdates *updates = parse_request(arena, table, (LakeBytes) {data, size}, i);
		SnapshotIterator *snapshots;
		size_t		count;

		if (updates == NULL)
			break;
		table = iceberg_metadata_parse(arena, metadata_apply(arena, table, updates), "/t/v");
		(void) iceberg_refs(arena, table, &count);
		(void) iceberg_snapshot_log(arena, table, &count);
		(void) iceberg_statistics_files(arena, table, &count);
		(void) iceberg_sort_order(arena, table);
		snapshots = iceberg_snapshot_iterator(arena, table);
		while (snapshot_iterator_next(snapshots, arena) != NULL)
			lake_check_interrupts();
	}
	lake_arena_destroy(arena);
	return 0;
}
