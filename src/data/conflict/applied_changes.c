/*
 * Following cherry-picks and merges to their sources.
 *
 * A snapshot has only one parent, so its summary is the only record of a merge.  File paths
 * would not identify a change, because compaction replaces them.
 */
#include "data/conflict/applied_changes.h"

static LakeBytes
id_key(const int64_t *id)
{
	return (LakeBytes) {(const uint8_t *) id, sizeof *id};
}

void
applied_changes_init(AppliedChanges *changes, LakeArena *arena, const SnapshotIndex *index)
{
	changes->index = index;
	changes->ids = key_set_create(arena);
	lake_array_init(&changes->list, arena);
	lake_array_init(&changes->incomplete, arena);
}

/* Returns the snapshot, or NULL if it has expired. */
static const SnapshotInfo *
add_change(AppliedChanges *changes, int64_t id, const SnapshotInfo *commit)
{
	AppliedChange change = {id, commit, commit};

	lake_check_interrupts();
	if (id != commit->id)
		change.info = snapshot_index_find(changes->index, id);
	if (key_set_add(changes->ids, id_key(&id)) == changes->list.count)
		lake_array_append(&changes->list, change);
	return change.info;
}

static void
add_range(AppliedChanges *changes, CommitRange range, const SnapshotInfo *commit)
{
	int64_t		id = range.last_id;

	(void) add_change(changes, range.first_id, commit);

	/* Taking more steps than there are snapshots indicates a cycle. */
	for (size_t steps = 0; id != range.first_id; steps++)
	{
		const SnapshotInfo *info = add_change(changes, id, commit);

		if (info == NULL || !info->has_parent || steps == changes->index->count)
		{
			lake_array_append(&changes->incomplete, range.first_id);
			return;
		}
		id = info->parent_id;
	}
}

static void
add_sources(AppliedChanges *changes, const SnapshotInfo *info, const SnapshotInfo *commit)
{
	CommitRange range;
	int64_t		id;

	if (snapshot_summary_id(info, SUMMARY_ORIGIN_ID, &id))
		(void) add_change(changes, id, commit);
	for (int position = 0; snapshot_next_picked(info, &position, &range);)
		add_range(changes, range, commit);
}

void
applied_changes_add(AppliedChanges *changes, const SnapshotInfo *commit)
{
	size_t		next = changes->list.count;

	(void) add_change(changes, commit->id, commit);
	for (; next < changes->list.count; next++)
	{
		if (changes->list.items[next].info != NULL)
			add_sources(changes, changes->list.items[next].info, commit);
	}
}

const AppliedChange *
applied_changes_find(const AppliedChanges *changes, int64_t id)
{
	uint32_t	number = key_set_find(changes->ids, id_key(&id));

	return number == KEY_SET_NONE ? NULL : &changes->list.items[number];
}

const AppliedChange *
applied_changes_overlap(const AppliedChanges *changes, const AppliedChanges *other)
{
	const AppliedChange *found = NULL;

	for (size_t i = 0; i < other->list.count && found == NULL; i++)
		found = applied_changes_find(changes, other->list.items[i].id);
	return found;
}
