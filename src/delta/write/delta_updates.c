/*
 * Accumulating and encoding the contents of a Delta commit.
 */
#include <stdlib.h>
#include <string.h>

#include "base/json_token.h"
#include "base/json_writer.h"
#include "base/random.h"
#include "data/conflict/transaction_record.h"
#include "delta/read/delta_history.h"
#include "delta/write/delta_updates.h"
#include "io/location.h"

DeltaAction *const *
delta_updates_actions(const DeltaUpdates *updates, size_t *count)
{
	*count = updates->actions.count;
	return updates->actions.items;
}

DeltaUpdates *
delta_updates_create(LakeArena *arena, const TableFormat *format, const char *location,
					 int64_t version,
					 const DeltaUpdates *earlier)
{
	DeltaUpdates *updates = lake_alloc(arena, sizeof *updates);
	size_t		count = 0;
	DeltaAction *const *actions = earlier == NULL ? NULL : delta_updates_actions(earlier, &count);

	if (earlier != NULL)
		*updates = *earlier;
	updates->arena = arena;
	updates->format = format;
	updates->location = lake_strdup(arena, location);
	updates->version = version;
	if (updates->time_ms < lake_now_ms())
		updates->time_ms = lake_now_ms();
	random_uuid(updates->txn_id);
	updates->summary = properties_copy(arena, updates->summary);
	bytes_map_init(&updates->files, arena);
	lake_array_init(&updates->actions, arena);
	for (size_t i = 0; i < count; i++)
	{
		lake_check_interrupts();
		if (actions[i]->uri != NULL)
			delta_updates_add(updates, *actions[i]);
	}
	return updates;
}

void
delta_updates_add(DeltaUpdates *updates, DeltaAction action)
{
	LakeBytes	key = action_key(updates->arena, updates->location, &action);
	DeltaAction *slot = bytes_map_find(&updates->files, key);

	if (slot == NULL)
	{
		slot = lake_alloc(updates->arena, sizeof *slot);
		bytes_map_add(&updates->files, key, slot);
		lake_array_append(&updates->actions, slot);
	}
	if (slot->uri != NULL && slot->kind != action.kind)
		action.uri = NULL;
	*slot = action;
}

static int
list_length(const DeltaUpdates *updates, const char *key)
{
	int			length = 0;

	while (properties_get(updates->summary,
						  summary_numbered_key(updates->arena, key, length + 1)) != NULL)
		length++;
	return length;
}

static const char *
through_key(const char *key)
{
	return strcmp(key, SUMMARY_REVERTED_ID) == 0 ? SUMMARY_REVERTED_THROUGH_ID :
		SUMMARY_SOURCE_THROUGH_ID;
}

void
delta_updates_list(DeltaUpdates *updates, const char *key, CommitRanges ranges)
{
	LakeArena  *arena = updates->arena;
	int			number = list_length(updates, key);

	for (int i = 0; i < ranges.count; i++)
	{
		CommitRange range = ranges.items[i];

		lake_check_interrupts();
		properties_set(updates->summary, summary_numbered_key(arena, key, ++number),
					   lake_printf(arena, "%lld", (long long) range.first_id));
		properties_set(updates->summary, summary_numbered_key(arena, through_key(key), number),
					   range.first_id == range.last_id ? NULL :
					   lake_printf(arena, "%lld", (long long) range.last_id));
	}
}

void
delta_updates_clear_list(DeltaUpdates *updates, const char *key)
{
	for (int i = list_length(updates, key); i > 0; i--)
	{
		properties_set(updates->summary, summary_numbered_key(updates->arena, key, i), NULL);
		properties_set(updates->summary, summary_numbered_key(updates->arena, through_key(key), i),
					   NULL);
	}
}

const int64_t *
delta_new_snapshots(LakeArena *arena, const TableUpdates *updates, size_t *count)
{
	(void) arena;
	*count = delta_updates(updates)->changes_data ? 1 : 0;
	return &delta_updates(updates)->version;
}

/* The time of a version is normally that of its log file, which the storage sets. */
const TableUpdates *
delta_stamp(LakeArena *arena, const LakeTable *base, const TableUpdates *updates, int64_t time_ms,
			const KeyValue *transaction)
{
	DeltaUpdates *result;

	(void) base;
	(void) time_ms;
	if (transaction->key == NULL || !delta_updates(updates)->changes_data)
		return updates;
	result = lake_alloc(arena, sizeof *result);
	*result = *delta_updates(updates);
	result->summary = properties_copy(arena, result->summary);
	for (const KeyValue *entry = transaction; entry->key != NULL; entry++)
		properties_set(result->summary, entry->key, entry->value);
	return updates_of_delta(result);
}

/* ---- encoding ---- */

/* It must come first, if it has the in-commit timestamp. */
static void
append_commit_info(LakeBuffer *out, const DeltaUpdates *updates)
{
	LakeJson   *line = json_new_object(out->arena);
	LakeJson   *info = json_add_object(line, action_names[ACTION_COMMIT_INFO]);

	if (updates->has_commit_time)
		json_add_int(info, "inCommitTimestamp", updates->time_ms);
	json_add_int(info, "timestamp", updates->time_ms);
	json_add_string(info, "operation", updates->operation);
	json_add_strings(json_add_object(info, "operationParameters"), &updates->parameter,
					 updates->parameter.key != NULL);
	if (updates->version > 0)
		json_add_int(info, "readVersion", updates->version - 1);
	json_add_string(info, "isolationLevel",
					updates->changes_data ? "Serializable" : "SnapshotIsolation");
	json_add_bool(info, "isBlindAppend", !updates->has_read);
	/* Only a blind append is certain not to have given rows new ids. */
	if (updates->tracks_rows)
		json_add_string(json_add_object(info, "tags"), "delta.rowTracking.preserved",
						updates->has_read ? "false" : "true");
	json_add_string(info, "engineInfo", "lakefdw/" LAKE_VERSION);
	json_add_string(info, "txnId", updates->txn_id);
	json_add(info, DELTA_SUMMARY_MEMBER, properties_to_json(out->arena, updates->summary));
	json_write(out, line);
	buffer_append_byte(out, '\n');
}

LakeBytes
delta_commit_text(LakeArena *arena, const LakeTable *base, const TableUpdates *opaque)
{
	const DeltaUpdates *updates = delta_updates(opaque);
	const DeltaAction protocol = {.kind = ACTION_PROTOCOL, .body = updates->protocol};
	const DeltaAction metadata = {.kind = ACTION_METADATA, .body = updates->metadata};
	const DeltaAction domain = {.kind = ACTION_DOMAIN, .body = updates->row_domain};
	size_t		count;
	DeltaAction *const *actions = delta_updates_actions(updates, &count);
	LakeBuffer	out;

	if (updates->version != (base == NULL ? 0 : delta_table(base)->snapshot.id + 1))
		lake_throw(LAKE_ERROR_INTERNAL, "Delta commit was built on another version");
	buffer_init(&out, arena);
	append_commit_info(&out, updates);
	if (protocol.body.data != NULL)
		action_append(&out, &protocol);
	if (metadata.body.data != NULL)
		action_append(&out, &metadata);
	if (updates->expiration != NULL)
		buffer_append_text(&out, updates->expiration);
	if (domain.body.data != NULL)
		action_append(&out, &domain);
	if (updates->feed.len > 0)
		buffer_append(&out, updates->feed.data, updates->feed.len);
	for (size_t i = 0; i < count; i++)
	{
		DeltaAction action = *actions[i];

		lake_check_interrupts();
		action.changes_data = updates->changes_data;
		if (action.uri != NULL)
			action_append(&out, &action);
	}
	return (LakeBytes) {out.data, out.len};
}

EncodedMetadata
delta_encode(LakeArena *arena, const LakeTable *base, const TableUpdates *opaque, bool may_compress)
{
	const DeltaUpdates *updates = delta_updates(opaque);
	const char *ratified = delta_ratified_text(arena, delta_table(base));
	LakeBuffer	out = {.arena = arena};
	EncodedMetadata file = {
		.contents = delta_commit_text(arena, base, opaque),
		.directory = location_join(arena, updates->location, DELTA_LOG_DIRECTORY),
		.suffix = lake_printf(arena, ".%020lld.json" DELTA_PRIVATE_SUFFIX,
							  (long long) updates->version)
	};

	(void) may_compress;
	if (ratified == NULL)
		return file;
	buffer_printf(&out, "%c%s\n", DELTA_RATIFIED_MARK, ratified);
	buffer_append(&out, file.contents.data, file.contents.len);
	file.contents = (LakeBytes) {out.data, out.len};
	return file;
}

LakeTable *
delta_apply(LakeArena *arena, const LakeTable *base, const TableUpdates *opaque,
			const char *location)
{
	const DeltaUpdates *updates = delta_updates(opaque);
	LakeArena  *scratch = lake_arena_create(arena, "Delta commit");
	LakeTable  *table =
		delta_table_apply(arena, updates->format, updates->location, delta_table(base),
					  delta_commit_text(scratch, base, opaque), location);

	lake_arena_destroy(scratch);
	return table;
}

/* ---- recognizing a commit ---- */

const char *
delta_commit_evidence(LakeArena *arena, const TableUpdates *updates)
{
	return lake_printf(arena, "%lld \"%s\"", (long long) delta_updates(updates)->version,
					   delta_updates(updates)->txn_id);
}

EvidenceMatch
delta_search_log(LakeArena *arena, const LakeTable *table, ObjectStore *store, const char *evidence)
{
	char	   *end;
	int64_t		version = strtoll(evidence, &end, 10);
	CommitSummary commit;

	if (*end != ' ' || version < 0)
		lake_throw(LAKE_ERROR_CORRUPT, "invalid evidence of a Delta commit");
	if (version > delta_table(table)->snapshot.id)
		return EVIDENCE_APPLICABLE;
	if (!delta_summarize(arena, delta_table(table), store, version, &commit))
		return EVIDENCE_CONFLICTS;
	return token_is(commit_info_member(commit.info, "txnId"), end + 1) ? EVIDENCE_APPLIED :
		EVIDENCE_REFUTED;
}
