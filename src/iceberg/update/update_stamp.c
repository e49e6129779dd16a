/*
 * Giving a chain of updates the time and the record of its transaction.
 *
 * Neither appears in a manifest or a manifest list, so no file has to be written again.  Equal
 * times do not make time travel ambiguous, because the snapshot log gets only the last state of
 * main (metadata_snapshots.c).
 */
#include <string.h>

#include "base/json_writer.h"
#include "base/text.h"
#include "data/conflict/transaction_record.h"
#include "iceberg/metadata/empty_period.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/update/table_update.h"
#include "iceberg/update/update_stamp.h"

static bool
may_change_rows(const TableUpdate *update)
{
	return update->action == UPDATE_ADD_SNAPSHOT &&
		strcmp(json_get_string(json_get(update->json, "summary"), "operation"), "replace") != 0;
}

const int64_t *
iceberg_new_snapshots(LakeArena *arena, const TableUpdates *updates, size_t *count)
{
	size_t		length;
	const TableUpdate *list = updates_list(arena, updates, &length);
	int64_t    *ids = lake_alloc_array(arena, length, sizeof *ids);
	int64_t		added_id = -1;

	*count = 0;
	for (size_t i = 0; i < length; i++)
	{
		const TableUpdate *update = &list[i];

		if (update->action == UPDATE_ADD_SNAPSHOT)
			added_id = json_get_int64(update->json, "snapshot-id");
		if (may_change_rows(update))
			ids[(*count)++] = added_id;

		/* A revert must not take the rest for the whole transaction. */
		if (update->action == UPDATE_SET_SNAPSHOT_REF && strcmp(update->ref->name, "main") == 0 &&
			update->ref->snapshot_id != added_id)
			ids[(*count)++] = update->ref->snapshot_id;
	}
	return ids;
}

static int64_t
later_time(int64_t time_ms, const LakeSnapshot *snapshot)
{
	return snapshot != NULL && snapshot->timestamp_ms > time_ms ? snapshot->timestamp_ms : time_ms;
}

/* Readers ignore a log entry that has the time of its predecessor, so the result is later. */
int64_t
iceberg_earliest_time(LakeArena *arena, const LakeTable *base, const TableUpdates *updates)
{
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);
	int64_t		last_ms = later_time(iceberg_last_updated_ms(base), base->current_snapshot);

	for (size_t i = 0; i < count; i++)
	{
		int64_t		parent_id;

		if (list[i].action == UPDATE_ADD_SNAPSHOT &&
			json_find_int64(list[i].json, "parent-snapshot-id", &parent_id))
			last_ms = later_time(last_ms, iceberg_find_snapshot(arena, base, parent_id));
	}
	return last_ms < INT64_MAX ? last_ms + 1 : last_ms;
}

const TableUpdates *
iceberg_stamp(LakeArena *arena, const LakeTable *base, const TableUpdates *updates,
			  int64_t time_ms, const KeyValue *transaction)
{
	TableUpdates *result = updates_create(arena, base, NULL, time_ms);
	size_t		count;
	const TableRequirement *requirements = updates_requirements(arena, updates, &count);
	const TableUpdate *list;

	for (size_t i = 0; i < count; i++)
		lake_array_append(&result->requirements, requirements[i]);
	list = updates_list(arena, updates, &count);
	for (size_t i = 0; i < count; i++)
	{
		TableUpdate update = list[i];

		if (update.action == UPDATE_ADD_SNAPSHOT)
		{
			/* A retry starts from the original again. */
			update.json = json_parse(arena, text_as_bytes(json_to_cstring(arena, update.json)),
									 "snapshot");
			json_add_int(update.json, "timestamp-ms", time_ms);
			empty_period_record(arena, base, update.json);
		}
		for (const KeyValue *entry = transaction; entry->key != NULL && may_change_rows(&update);
			 entry++)
			json_add_string(json_get(update.json, "summary"), entry->key, entry->value);
		updates_add(result, update);
	}
	return result;
}
