/*
 * Changes of a table's history: branches and tags that are moved, made and
 * dropped.  No file of rows is written or removed.
 *
 * Whoever asks for them has looked at the table, so what they have seen of a ref
 * must still be so: a rollback that went on from a newer head would discard a
 * commit that nobody has looked at.
 *
 * Reference, 7; decisions, 6.10.
 */
#include <string.h>

#include "iceberg/commit/cherrypick.h"
#include "iceberg/commit/commit_expiry.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/commit/manage_snapshots.h"
#include "iceberg/commit/snapshot_producer.h"
#include "iceberg/metadata/resolve.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/table_update.h"
#include "table/changes.h"
#include "table/format.h"

/* ---- refs as they are ---- */

static const char *
kind_of(bool is_tag)
{
	return is_tag ? "tag" : "branch";
}

static const Conflict *
check_kind(const LakeCommit *commit, const SnapshotRef *ref)
{
	bool		is_tag = commit->options->history->is_tag;

	if (ref == NULL || ref->is_tag == is_tag)
		return NULL;
	if (commit->attempt == 1)
		lake_throw(LAKE_ERROR_INVALID, "\"%s\" is a %s, not a %s", ref->name,
				   kind_of(ref->is_tag), kind_of(is_tag));
	return conflict_make(commit->arena, CONFLICT_HISTORY,
						 "A concurrent commit has replaced the %s \"%s\" by a "
						 "%s.", kind_of(is_tag), ref->name,
						 kind_of(ref->is_tag));
}

/* the ref is not at the snapshot where it was seen */
static const Conflict *
make_moved(const LakeCommit *commit, const SnapshotRef *ref)
{
	const HistoryChange *history = commit->options->history;
	const char *kind = kind_of(history->is_tag);

	if (ref == NULL)
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "The %s \"%s\", which this transaction has seen "
							 "at snapshot %lld, is not there any more.", kind,
							 history->ref, (long long) history->seen_id);
	if (history->seen_id == -1)
		return conflict_make(commit->arena, CONFLICT_HISTORY,
							 "The %s \"%s\" is there by now, at snapshot %lld.",
							 kind, history->ref,
							 (long long) ref->snapshot_id);
	return conflict_make(commit->arena, CONFLICT_HISTORY,
						 "The %s \"%s\" is at snapshot %lld, no longer at "
						 "%lld, where this transaction has seen it.", kind,
						 history->ref, (long long) ref->snapshot_id,
						 (long long) history->seen_id);
}

/*
 * A ref at a snapshot of the transaction's own stays there whatever others do to
 * it: then it is what is below that snapshot which must be as it was seen.
 */
static const Conflict *
check_below(LakeCommit *commit, const SnapshotRef *ref)
{
	LakeSnapshot at = {.id = ref->snapshot_id};
	int64_t		base_id = commit_base(commit, &at).snapshot_id;

	if (commit->attempt == 1)
		commit->seen_base_id = base_id;
	if (commit->seen_base_id == base_id)
		return NULL;
	return conflict_make(commit->arena, CONFLICT_HISTORY,
						 "The %s \"%s\" is at snapshot %lld, no longer at "
						 "%lld, where this transaction has begun to change "
						 "it.", kind_of(ref->is_tag), ref->name,
						 (long long) base_id,
						 (long long) commit->seen_base_id);
}

static const Conflict *
check_seen(LakeCommit *commit, const SnapshotRef *ref)
{
	const Conflict *conflict = check_kind(commit, ref);

	if (conflict != NULL)
		return conflict;
	if ((ref == NULL ? -1 : ref->snapshot_id) !=
		commit->options->history->seen_id)
		return make_moved(commit, ref);
	return ref == NULL ? NULL : check_below(commit, ref);
}

/* ---- where they shall be ---- */

/* it is read here, so that no ref ever leads to one that cannot be */
static const Conflict *
check_target(const LakeCommit *commit)
{
	const HistoryChange *history = commit->options->history;

	if (iceberg_find_snapshot(commit->scratch, commit->head,
							  history->snapshot_id) != NULL)
		return NULL;
	if (commit->attempt == 1)
		resolve_throw_no_snapshot(commit->scratch, commit->head,
								  history->snapshot_id);
	return conflict_make(commit->arena, CONFLICT_HISTORY,
						 "Snapshot %lld, at which the %s \"%s\" shall be, has "
						 "been removed by a concurrent commit.",
						 (long long) history->snapshot_id,
						 kind_of(history->is_tag), history->ref);
}

/* one member of a ref's retention; true: it changes */
static bool
check_setting(const char *name, int64_t value, int64_t limit, int64_t old)
{
	if (value == -1)
		return false;
	if (value < 1 || value > limit)
		lake_throw(LAKE_ERROR_INVALID, "%s of a ref cannot be %lld", name,
				   (long long) value);
	return value != old;
}

static bool
changes_retention(const HistoryChange *history, const SnapshotRef *ref)
{
	SnapshotRef	old = {.max_ref_age_ms = -1, .max_snapshot_age_ms = -1,
	.min_snapshots_to_keep = -1};
	bool		is_changed;

	if (ref != NULL)
		old = *ref;
	if (history->is_tag && (history->max_snapshot_age_ms != -1 ||
							history->min_snapshots_to_keep != -1))
		lake_throw(LAKE_ERROR_INVALID,
				   "tag \"%s\" keeps one snapshot: only a branch can say how "
				   "many, and of what age", history->ref);
	is_changed = check_setting("max-ref-age-ms", history->max_ref_age_ms,
							   INT64_MAX, old.max_ref_age_ms);
	is_changed |= check_setting("max-snapshot-age-ms",
								history->max_snapshot_age_ms, INT64_MAX,
								old.max_snapshot_age_ms);
	is_changed |= check_setting("min-snapshots-to-keep",
								history->min_snapshots_to_keep, INT32_MAX,
								old.min_snapshots_to_keep);
	return is_changed;
}

static void
put_ref(LakeCommit *commit, int64_t snapshot_id)
{
	const HistoryChange *history = commit->options->history;
	SnapshotRef	ref = {history->ref, history->is_tag, snapshot_id, -1, -1, -1};

	if (history->kind == HISTORY_SET_REF)
	{
		ref.max_ref_age_ms = history->max_ref_age_ms;
		ref.max_snapshot_age_ms = history->max_snapshot_age_ms;
		ref.min_snapshots_to_keep = history->min_snapshots_to_keep;
	}
	updates_set_ref(commit->updates, commit->head, &ref);
	commit->result_id = snapshot_id;
}

/* a branch must be somewhere, and the table may have no snapshot to offer */
static void
make_empty_branch(LakeCommit *commit)
{
	commit->parent = NULL;
	commit_snapshot_build_empty(commit);
	put_ref(commit, commit->snapshot_id);
}

/* ---- the changes ---- */

static void
check_arguments(const HistoryChange *history)
{
	bool		is_main = strcmp(history->ref, "main") == 0;

	if (history->ref[0] == '\0')
		lake_throw(LAKE_ERROR_INVALID, "the name of a %s must not be empty",
				   kind_of(history->is_tag));
	if (is_main && history->is_tag)
		lake_throw(LAKE_ERROR_INVALID, "\"main\" is a branch, not a tag");
	if (is_main && history->kind == HISTORY_DROP_REF)
		lake_throw(LAKE_ERROR_INVALID, "branch \"main\" cannot be dropped");
	if (history->snapshot_id == -1 && history->kind != HISTORY_DROP_REF &&
		(is_main || history->is_tag || history->kind != HISTORY_SET_REF))
		lake_throw(LAKE_ERROR_INVALID, "%s \"%s\" needs a snapshot",
				   kind_of(history->is_tag), history->ref);
}

static const Conflict *
set_ref(LakeCommit *commit)
{
	const HistoryChange *history = commit->options->history;
	const SnapshotRef *ref = iceberg_find_ref(commit->scratch, commit->head,
											 history->ref);
	const Conflict *conflict = check_seen(commit, ref);
	bool		is_changed = false;

	if (conflict != NULL)
		return conflict;
	if (history->kind == HISTORY_SET_REF)
		is_changed = changes_retention(history, ref);
	if (history->snapshot_id == -1)
	{
		make_empty_branch(commit);
		return NULL;
	}
	conflict = check_target(commit);
	if (conflict != NULL)
		return conflict;
	if (is_changed || ref == NULL || ref->snapshot_id != history->snapshot_id)
		put_ref(commit, history->snapshot_id);
	commit->result_id = history->snapshot_id;
	return NULL;
}

static const Conflict *
drop_ref(LakeCommit *commit)
{
	const HistoryChange *history = commit->options->history;
	const SnapshotRef *ref = iceberg_find_ref(commit->scratch, commit->head,
											 history->ref);
	const Conflict *conflict = check_seen(commit, ref);

	if (conflict != NULL || ref == NULL)
		return conflict;
	updates_remove_ref(commit->updates, ref);
	return NULL;
}

const Conflict *
history_update(LakeCommit *commit)
{
	const HistoryChange *history = commit->options->history;

	switch (history->kind)
	{
		case HISTORY_MOVE_BRANCH:
		case HISTORY_SET_REF:
			check_arguments(history);
			return set_ref(commit);
		case HISTORY_DROP_REF:
			check_arguments(history);
			return drop_ref(commit);
		case HISTORY_CHERRYPICK:
			return pick_update(commit);
		case HISTORY_EXPIRE:
			return expiry_update(commit);
	}
	lake_throw(LAKE_ERROR_INTERNAL, "change of history of kind %d",
			   (int) history->kind);
}
