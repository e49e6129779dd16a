/*
 * Recording which unmerged commits the expired snapshots of main have cherry-picked.
 *
 * A branch with a recorded base can be merged after main's commits since that base have expired.
 * If one of those had picked a row that main has deleted since, the merge would bring it back.  So
 * expiration copies what their summaries say into PROPERTY_EXPIRED_PICKS.
 *
 * That is a list of numbers: the version of the format, ExpiredPicks.since_ms, the newest snapshot
 * that has been examined, and ExpiredPicks.ids, of which the lasting ones are negated.  Other
 * engines expire snapshots without updating it.  So it counts only while that snapshot is a known
 * ancestor of main.
 */
#include <string.h>

#include "base/text.h"
#include "iceberg/commit/expired_picks.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/branch_base.h"
#include "runtime/assertion.h"

#define RECORD_VERSION 1

/* The positions of the numbers in the record */
enum
{
	RECORD_FORMAT,
	RECORD_SINCE,
	RECORD_EXAMINED,
	RECORD_IDS
};

/* Returns the *count numbers of a table's record.  A missing or malformed one has none. */
static const int64_t *
parse_record(LakeArena *arena, const LakeTable *table, size_t *count)
{
	const char *text = properties_get_if_valid(table, PROPERTY_EXPIRED_PICKS);
	LAKE_ARRAY(int64_t) numbers;

	*count = 0;
	lake_array_init(&numbers, arena);
	while (text != NULL && *text != '\0')
	{
		size_t		length = strcspn(text, " ");
		int64_t		number;

		if (!text_to_int64(lake_strndup(arena, text, length), &number))
			return NULL;
		lake_array_append(&numbers, number);
		text += length + strspn(text + length, " ");
	}
	*count = numbers.count;
	return numbers.items;
}

ExpiredPicks
expired_picks_read(const LakeTable *table, const PickHistory *history)
{
	size_t		count;
	const int64_t *record = parse_record(history->arena, table, &count);
	ExpiredPicks picks = {0};

	lake_assert(history->count > 0);
	buffer_init(&picks.ids, history->arena);
	buffer_init(&picks.lasting_ids, history->arena);
	if (history->starts_empty)
		return picks;

	/* The ancestors of a snapshot cannot have picked a later commit. */
	picks.since_ms = history->target[history->count - 1]->timestamp_ms;
	if (count < RECORD_IDS || record[RECORD_FORMAT] != RECORD_VERSION ||
		pick_history_position(history, record[RECORD_EXAMINED]) > history->count)
		return picks;
	if (record[RECORD_SINCE] < picks.since_ms)
		picks.since_ms = record[RECORD_SINCE];
	for (size_t i = RECORD_IDS; i < count; i++)
	{
		bool		is_lasting = record[i] < 0 && record[i] != INT64_MIN;
		int64_t		id = is_lasting ? -record[i] : record[i];

		buffer_append(&picks.ids, &id, sizeof id);
		if (is_lasting)
			buffer_append(&picks.lasting_ids, &id, sizeof id);
	}
	snapshot_ids_sort(&picks.ids);
	snapshot_ids_sort(&picks.lasting_ids);
	return picks;
}

/* Returns the sorted ids of the commits that branches have after their recorded bases. */
static LakeBuffer
list_unmerged(LakeArena *arena, const LakeTable *table, const SnapshotIndex *index)
{
	size_t		ref_count;
	const SnapshotRef *refs = iceberg_refs(arena, table, &ref_count);
	LakeBuffer	ids;

	buffer_init(&ids, arena);
	for (size_t i = 0; i < ref_count; i++)
	{
		LakeArena  *scratch;
		const SnapshotInfo *const *lineage;
		size_t		length;
		size_t		count;

		if (refs[i].is_tag || !branch_has_base(arena, table, refs[i].name))
			continue;
		scratch = lake_arena_create(arena, "lake branch");
		lineage = snapshot_index_lineage(scratch, index, refs[i].snapshot_id, &length);
		if (!branch_base_locate(scratch, table, refs[i].name, lineage, length, &count))
			count = 0;
		for (size_t j = 0; j < count; j++)
			buffer_append(&ids, &lineage[j]->id, sizeof lineage[j]->id);
		lake_arena_destroy(scratch);
	}
	snapshot_ids_sort(&ids);
	return ids;
}

/* Returns the id of main's newest expiring snapshot, at which its history will end, or -1. */
static int64_t
find_cut(const LakeCommit *commit, const SnapshotIndex *index, const LakeBuffer *expired)
{
	const LakeSnapshot *head = commit->head->current_snapshot;
	size_t		count;
	const SnapshotInfo *const *lineage = snapshot_index_lineage(commit->scratch, index,
																head == NULL ? -1 : head->id,
																&count);

	for (size_t i = 0; i < count; i++)
	{
		if (snapshot_ids_contain(expired, lineage[i]->id))
			return lineage[i]->id;
	}
	return -1;
}

/*
 * Has a commit been picked by one of the expiring snapshots or their ancestors, and has main not
 * reverted that pick?  The revert can be later than the snapshots that expire.
 */
static bool
is_lasting_pick(const PickHistory *expiring, const ExpiredPicks *earlier, const PickHistory *whole,
				int64_t id)
{
	const AppliedChange *change = applied_changes_find(&expiring->applied, id);
	size_t		position;

	if (change == NULL)
		return snapshot_ids_contain(&earlier->lasting_ids, id);
	position = pick_history_position(whole, change->applied_by->id);
	return pick_history_find_revert(whole, position, position) == NULL;
}

/* Returns the record for a snapshot and its ancestors.  unmerged is from list_unmerged(). */
static const char *
make_record(LakeArena *arena, const LakeTable *table, int64_t cut_id, const LakeBuffer *unmerged)
{
	PickHistory history = pick_history_read(arena, table, NULL, RECENT_HISTORY, cut_id);
	PickHistory whole = pick_history_read(arena, table, NULL, RECENT_HISTORY,
										  table->current_snapshot->id);
	ExpiredPicks earlier = expired_picks_read(table, &history);
	const int64_t *ids = (const void *) unmerged->data;
	const char *record = lake_printf(arena, "%d %lld %lld", RECORD_VERSION,
									 (long long) earlier.since_ms, (long long) cut_id);
	LakeBuffer	text;

	buffer_init(&text, arena);
	buffer_append(&text, record, strlen(record));
	for (size_t i = 0; i < unmerged->len / sizeof *ids; i++)
	{
		const char *word;
		bool		is_lasting;

		/* Several branches can have the same commit. */
		if (i > 0 && ids[i] == ids[i - 1])
			continue;
		if (!snapshot_ids_contain(&earlier.ids, ids[i]) &&
			!pick_history_has_applied(&history, snapshot_index_find(history.index, ids[i])))
			continue;
		is_lasting = ids[i] > 0 && is_lasting_pick(&history, &earlier, &whole, ids[i]);
		word = lake_printf(arena, " %s%lld", is_lasting ? "-" : "", (long long) ids[i]);
		buffer_append(&text, word, strlen(word));
	}
	return lake_strndup(arena, (const char *) text.data, text.len);
}

void
expired_picks_update(LakeCommit *commit, const LakeBuffer *expired)
{
	const SnapshotIndex *index = iceberg_index_snapshots(commit->scratch, commit->head);
	int64_t		cut_id = find_cut(commit, index, expired);
	KeyValue	pair = {PROPERTY_EXPIRED_PICKS, NULL};
	LakeBuffer	unmerged;

	if (cut_id == -1)
		return;
	unmerged = list_unmerged(commit->scratch, commit->head, index);
	if (unmerged.len > 0)
		pair.value = make_record(commit->scratch, commit->head, cut_id, &unmerged);
	if (!properties_have_value(commit->head, pair.key, pair.value))
		updates_change_properties(commit->updates, &pair, 1);
}
