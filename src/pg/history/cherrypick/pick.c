/*
 * Applying the changes of other snapshots to a branch: cherry-picks and merges.
 *
 * The table format finds the base and checks the history (pick_plan.h).  If it can move
 * the branch or add a commit's files again, no data is copied.  Otherwise three_way.c chooses
 * the rows, which are then committed like those of a DELETE and an INSERT.
 *
 * Invariants:
 *
 * 1. Rows are copied only after a comparison with the base, which finds the conflicts.
 *
 * 2. A commit's files are added again only to main.  Another branch is fast-forwarded, or
 * gets copies of the rows.
 *
 * 3. The result is never staged, since the caller is told that it is the branch's head.
 */
#include "postgres.h"

#include "common/int.h"
#include "utils/builtins.h"
#include "utils/memutils.h"

#include "base/text.h"
#include "pg/config/guc.h"
#include "pg/config/selector.h"
#include "pg/executor/modify/branch_check.h"
#include "pg/functions/change_table.h"
#include "pg/history/cherrypick/pick.h"
#include "pg/history/cherrypick/picked_commits.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/restored_fields.h"
#include "pg/history/merge/fill_values.h"
#include "pg/history/merge/row_groups.h"
#include "pg/history/merge/three_way.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_log.h"
#include "pg/relation/privilege.h"
#include "pg/transaction/begin_write.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/graph/history_tree.h"

/* The plan for a Pick, and the change that carries it out */
typedef struct Picker
{
	const Pick *pick;
	const LakeRelation *target;
	int64		target_id;
	WriteOptions write;			/* its schema may have fill values */
	RowChange  *change;
	RowKey		key;
	PickPlan	plan;
	LAKE_ARRAY(LineageStep) runs;		/* the versions before and after each run */
	const Bitmapset *unseen;	/* see RowChange */
	UnknownReads unknown_reads;

	/* Rows that a concurrent commit must not add; NULL for all */
	const Predicate *condition;
} Picker;

/* Raises the error that refuses a pick or merge, with a reason and a hint, which may be NULL. */
[[noreturn]] static void
throw_cannot_pick(const Pick *pick, const char *detail, const char *hint)
{
	const char *table = change_table_name(pick->head);

	if (pick->branch != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot merge branch \"%s\" of lake table \"%s\"",
					   name_from_lake(pick->branch), table),
				errdetail("%s", detail),
				hint == NULL ? 0 : errhint("%s", hint));
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot cherry-pick changes of lake table \"%s\"", table),
			errdetail("%s", detail),
			hint == NULL ? 0 : errhint("%s", hint));
}

/* ---- the request ---- */

Pick
pick_of_runs(const LakeRelation *head, CommitSelection selection, CommitRanges runs)
{
	Pick		pick = {.head = head, .into = "main", .runs = runs, .selection = selection};

	Assert(runs.count > 0);
	pick.first_id = runs.items[0].first_id;
	pick.source_id = runs.items[runs.count - 1].last_id;
	return pick;
}

/* Returns the head of a branch, or -1 if it has none.  Raises an error for a tag. */
static int64
find_branch(const LakeRelation *head, const char *name)
{
	const LakeSelector selector = {.kind = LAKE_SELECT_REF, .ref = name};
	const LakeSnapshot *snapshot = relation_resolve(head, &selector).snapshot;
	const SnapshotRef *ref = table_find_ref(lake_current_arena(), head->table, name);

	if (ref != NULL && ref->is_tag)
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("\"%s\" is a tag of lake table \"%s\", not a branch",
					   name_from_lake(name), change_table_name(head)));
	return snapshot == NULL ? -1 : snapshot->id;
}

Pick
pick_of_branch(const LakeRelation *head, const char *branch, const char *into)
{
	Pick		pick = {.head = head, .into = into, .branch = branch, .first_id = -1};

	if (strcmp(branch, into) == 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("cannot merge branch \"%s\" into itself", name_from_lake(branch)));
	if (strcmp(branch, "main") == 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("cannot merge branch \"main\" into another branch"),
				errdetail("A merge moves both branches, so it would publish the other one."),
				errhint("Create a new branch from \"main\", and merge the other one into it."));
	(void) find_branch(head, into);
	pick.source_id = find_branch(head, branch);
	return pick;
}

/* ---- planning ---- */

/* Starts an empty change of a snapshot, with the picker's schema, and finds its key. */
static void
begin_change(Picker *picker, const LakeSnapshot *snapshot)
{
	LakeRelation *relation = palloc(sizeof *relation);

	*relation = *picker->target;
	relation->snapshot = snapshot;
	relation->schema = picker->write.schema;
	picker->change = row_change_create(relation, &picker->write);
	picker->change->unseen = picker->unseen;
	picker->key = row_change_key(picker->change);
}

/* Opens the branch that receives the changes, with its columns. */
static LakeRelation *
open_target(const Pick *pick)
{
	const LakeSelector main_branch = {.kind = LAKE_SELECT_CURRENT};
	const LakeSelector other = {.kind = LAKE_SELECT_REF, .ref = pick->into};

	return restore_open_version(pick->head,
								strcmp(pick->into, "main") == 0 ? &main_branch : &other);
}

/*
 * Asks the table format how to apply one run of commits, and appends its versions to picker->runs.
 * The plan is in arena.  Raises an error if the history forbids the run.
 */
static PickPlan
plan_run(Picker *picker, LakeArena *arena, CommitRange run)
{
	const LakeRelation *target = picker->target;
	const Pick *pick = picker->pick;
	const PickRequest request = {
		.target_id = picker->target_id,
		.first_id = run.first_id,
		.source_id = run.last_id,
		.has_key = picker->key.count > 0,
		.is_forced = pick->is_forced,
		.is_part = pick->runs.count > 1 || picker->unseen != NULL,
		.branch = strcmp(pick->into, "main") == 0 ? pick->branch : NULL,
		.merged_id = pick->merged_id
	};
	PickPlan	plan = {.reads.arena = arena,.reverted.arena = arena};

	target->table->format->plan_pick(arena, target->table, target->store, &request, &plan);
	if (plan.obstacle != NULL)
		throw_cannot_pick(pick, name_from_lake(plan.obstacle), plan.hint);
	lake_array_append(&picker->runs, (LineageStep) {plan.base_id, run.last_id});
	return plan;
}

/* Adds a later run to the plan.  Several runs can be applied only by copying rows. */
static void
extend_plan(Picker *picker, CommitRange run)
{
	LakeArena  *scratch = lake_arena_create(lake_current_arena(), "lake pick plan");
	PickPlan	part = plan_run(picker, scratch, run);

	picker->plan.method = PICK_ROWS;
	picker->plan.row_ids = Min(picker->plan.row_ids, part.row_ids);
	picker->plan.has_base &= part.has_base;
	for (size_t i = 0; i < part.reads.count; i++)
		lake_array_append(&picker->plan.reads, pstrdup(part.reads.items[i]));
	for (size_t i = 0; i < part.reverted.count; i++)
		lake_array_append(&picker->plan.reverted, part.reverted.items[i]);
	lake_arena_destroy(scratch);
}

/*
 * Is the source older than a generated column, or one that was filled with a value for each row?
 * Its files then cannot be added again, because their rows need those values.
 */
static bool
lacks_computed_column(const Picker *picker)
{
	const ComputedColumns *computed = picker->change->computed;

	return computed_columns_find_newer(computed, bms_union(computed->generated, computed->filled),
									   picker->pick->source_id) != NULL;
}

/* Plans all runs of a cherry-pick, or the single one of a merge, replacing any earlier plan. */
static void
plan_runs(Picker *picker)
{
	const Pick *pick = picker->pick;
	LakeArena  *arena = lake_current_arena();

	begin_change(picker, picker->target->snapshot);
	lake_array_init(&picker->runs, arena);
	picker->plan = plan_run(picker, arena, pick->runs.count > 0 ? pick->runs.items[0] :
							(CommitRange) {-1, pick->source_id});
	for (int i = 1; i < pick->runs.count; i++)
		extend_plan(picker, pick->runs.items[i]);
}

/*
 * Plans again, to copy rows, if the commits were made while a column was dropped that has been
 * restored since.  Their files must not replace those that have its values.  Raises an error if
 * other commits of the pick may have written the column.
 */
static void
plan_unseen_fields(Picker *picker)
{
	UnseenFields unseen = unseen_fields_find(picker->target, picker->runs.items,
											 picker->runs.count);

	if (unseen.written != NULL)
		throw_cannot_pick(picker->pick,
						  psprintf("Only some of the commits were made while column \"%s\" was "
								   "dropped.", name_from_lake(unseen.written->name)),
						  "Cherry-pick those and the others in separate calls, oldest first.");
	if (unseen.indexes == NULL)
		return;
	picker->unseen = unseen.indexes;
	plan_runs(picker);
	picker->plan.method = PICK_ROWS;
}

/*
 * Plans a pick without comparing rows, and chooses the cheapest method that may be correct.  The
 * comparison can still show that rows must be copied.
 */
static Picker
begin_pick(const Pick *pick, const LakeRelation *target)
{
	LakeArena  *arena = lake_current_arena();
	const WriteOptions *write = target->table->format->write_options(arena, target->table);
	Picker		picker = {pick, target, target->snapshot == NULL ? -1 : target->snapshot->id};
	PickPlan   *plan = &picker.plan;

	privilege_check_comparison(target);
	picker.write = *write;
	plan_runs(&picker);
	if (plan->has_base)
		plan_unseen_fields(&picker);
	if (plan->method == PICK_FAST_FORWARD)
		return picker;
	if (plan->has_base)
	{
		int64		oldest_id = plan->base_id != -1 ? plan->base_id : plan->first_id;

		picker.write.schema = fill_values_apply(target, write->schema, oldest_id, pick->source_id);
		begin_change(&picker, target->snapshot);
		if (picker.key.count == 0)
			picker.unknown_reads = picked_commits_unknown_reads(target, picker.runs.items,
																picker.runs.count);
	}
	if (picker.write.schema != write->schema || strcmp(pick->into, "main") != 0 ||
		(plan->has_base && lacks_computed_column(&picker)))
		plan->method = PICK_ROWS;
	return picker;
}

/*
 * Must the rows be compared with the base?  Always if they are copied, and never in a fast-forward.
 *
 * Files that only add rows can conflict only by key or row id, or if they come from another
 * engine's upsert.  If the base has expired, the check of the key still rejects conflicts, but it
 * can neither list nor resolve them.
 */
static bool
needs_comparison(const Picker *picker)
{
	const PickPlan *plan = &picker->plan;

	if (plan->method != PICK_FILES)
		return plan->method == PICK_ROWS;
	if (picker->key.count > 0)
		return plan->has_base || picker->pick->action != RESOLVE_ERROR;
	if (picker->unknown_reads != UNKNOWN_READS_NONE)
		return true;

	/* An earlier cherry-pick may have brought a later version of these rows. */
	return plan->has_base && picker->write.row_lineage && plan->row_ids == ROW_IDS_REASSIGNED;
}

/*
 * Returns a snapshot whose rows are to be compared, or NULL for -1.  Raises an error if one of its
 * fields has been converted to another type since.
 */
static const LakeSnapshot *
open_snapshot(const Picker *picker, int64 id)
{
	const LakeRelation *target = picker->target;
	const LakeField *converted;

	if (id == -1)
		return NULL;
	converted = restore_find_converted_field(target, id);
	if (converted != NULL)
		throw_cannot_pick(picker->pick,
						  psprintf("The type of field \"%s\" has been replaced since snapshot "
								   INT64_FORMAT ".", name_from_lake(converted->name), id),
						  "Run the statements that made the changes again.");
	return table_find_snapshot(lake_current_arena(), target->table, target->store, id);
}

/*
 * Runs the three-way merge, which fills picker->change.  Raises an error if the base has expired.
 */
static ThreeWayMerge
compare_rows(const Picker *picker)
{
	const PickPlan *plan = &picker->plan;
	VersionPair *pairs = palloc0_array(VersionPair, picker->runs.count);

	if (!plan->has_base)
		throw_cannot_pick(picker->pick, restore_expired_parent(plan->first_id, plan->base_id),
						  NULL);
	for (size_t i = 0; i < picker->runs.count && plan->base_id != picker->pick->source_id; i++)
	{
		pairs[i].base = open_snapshot(picker, picker->runs.items[i].before_id);
		pairs[i].source = open_snapshot(picker, picker->runs.items[i].after_id);
	}
	return three_way_merge(picker->change, pairs, picker->runs.count, plan->row_ids,
						   picker->pick->action);
}

/*
 * Is a commit of the target, which has picked or merged "range", the result of this request?  A
 * merge counts only if its branch has not moved since, and the merged snapshot is retained.
 */
static bool
has_applied(const Pick *pick, const LakeRelation *target, const SnapshotInfo *info,
			CommitRange range)
{
	if (pick->branch == NULL)
		return range.first_id == pick->first_id;
	return info->id == pick->source_id &&
		strings_equal(snapshot_summary_value(info, SUMMARY_MERGED_BRANCH), pick->branch) &&
		table_find_snapshot(lake_current_arena(), target->table, target->store,
							range.last_id) != NULL;
}

/*
 * If the target has received the changes already, sets it and the pick back to their state before
 * that.  lake.conflicts() can then list the conflicts that were resolved.
 */
static void
rewind_pick(Pick *pick, LakeRelation *target)
{
	const RevertPath *path = restore_read_path(target, outcome_unchanged(target).current_id,
											   relation_period(target, pick->source_id, -1));

	for (int i = path->count - 1; i > 0; i--)
	{
		const SnapshotInfo *info = &path->commits[i].info;
		CommitRange range;

		for (int position = 0; snapshot_next_picked(info, &position, &range);)
		{
			if (!has_applied(pick, target, info, range))
				continue;
			if (pick->branch != NULL)
			{
				pick->source_id = range.last_id;
				pick->merged_id = range.first_id;
			}
			target->snapshot = table_find_snapshot(lake_current_arena(), target->table,
												   target->store, snapshot_builds_on(info));
			restore_report_resolved(info->id);
			return;
		}
		i = Min(i, revert_path_find(path, snapshot_builds_on(info)) + 1);
	}
}

RowConflicts
pick_find_conflicts(const Pick *request)
{
	Pick		pick = *request;
	LakeRelation *target = open_target(&pick);
	Picker		picker;

	rewind_pick(&pick, target);
	picker = begin_pick(&pick, target);
	return needs_comparison(&picker) ? compare_rows(&picker).conflicts : (RowConflicts) {0};
}

/* ---- conflicts ---- */

/* Returns the arguments with which lake.conflicts() lists the conflicts of a pick. */
static const char *
conflicts_arguments(const Pick *pick)
{
	const char *branch;

	if (pick->branch == NULL)
		return selection_as_arguments(&pick->selection, "cherrypick");
	branch = psprintf("merge => %s", quote_literal_cstr(name_from_lake(pick->branch)));
	return strcmp(pick->into, "main") == 0 ? branch :
		psprintf("%s, \"into\" => %s", branch, quote_literal_cstr(name_from_lake(pick->into)));
}

/*
 * Should the error about a merge's conflicts advise a primary key?  It should if nothing identifies
 * the rows, and on_conflict has failed or the changes add rows.
 */
static bool
needs_key(const ThreeWayMerge *merge, ConflictAction action)
{
	return merge->conflicts.key.count == 0 &&
		(action != RESOLVE_ERROR || merge->change->additions->count > 0);
}

const char *
pick_check_conflicts(const ThreeWayMerge *merge, ConflictAction action, bool is_forced)
{
	if (merge->conflicts.count == 0 || (action != RESOLVE_ERROR && !merge->may_duplicate))
		return NULL;
	if (needs_key(merge, action))
		return "To use on_conflict, declare a primary key.";
	if (action == RESOLVE_ERROR)
		return "Use on_conflict => 'skip' to keep the current values, or 'overwrite' to take the "
			"incoming ones.";
	return is_forced ? NULL :
		"One side has deleted some of them and has inserted rows, so an item might be "
		"duplicated. Declare a primary key, or pass force => true if those are other items.";
}

const char *
pick_check_lost_field(const ThreeWayMerge *merge)
{
	return merge->lost_field == NULL ? NULL :
		psprintf("The changes were made while column \"%s\" was dropped, so updated rows would "
				 "lose their values in it.", name_from_lake(merge->lost_field->name));
}

char *
pick_describe_changed_keys(const RowChange *change)
{
	return psprintf("The changes were made while column \"%s\" was dropped. They may have changed "
					"the keys of rows, which would lose their values in it.",
					name_from_lake(row_change_unseen_field(change)->name));
}

/* Raises an error if a row may have got another key while a column that it has was dropped. */
static void
check_changed_keys(const Picker *picker)
{
	if (!picker->pick->is_forced && picker->key.count > 0 && picker->change->merged.inserts &&
		row_change_unseen_field(picker->change) != NULL &&
		picked_commits_may_change_keys(picker->change, picker->runs.items, picker->runs.count))
		throw_cannot_pick(picker->pick, pick_describe_changed_keys(picker->change),
						  HINT_CHANGED_KEYS);
}

/* Raises an error if conflicts remain, or if updated rows would lose a column's values. */
static void
check_conflicts(const Pick *pick, const ThreeWayMerge *merge)
{
	int64		count = merge->conflicts.count;
	const char *advice = pick_check_conflicts(merge, pick->action, pick->is_forced);
	const char *detail = pick_check_lost_field(merge);

	if (detail != NULL)
		throw_cannot_pick(pick, detail, HINT_LOST_FIELD);
	if (advice == NULL)
		return;
	detail = psprintf(INT64_FORMAT " %s with branch \"%s\".", count,
					  count == 1 ? "changed row conflicts" : "changed rows conflict",
					  name_from_lake(pick->into));
	if (needs_key(merge, pick->action))
	{
		detail = psprintf("%s No key or row id shows which rows are versions of each other.",
						  detail);
		advice = psprintf("%s Otherwise cherry-pick the commits one by one, and run the "
						  "statements of those that conflict again.", advice);
	}
	throw_cannot_pick(pick, detail,
					  psprintf("%s %s",
							   restore_conflicts_hint(pick->head, conflicts_arguments(pick)),
							   advice));
}

/*
 * Decides whether to validate the statements' conditions.  Without a key, only the conditions show
 * that both sides have inserted the same row, as two upserts do.  Changes that add no rows cannot
 * cause that, and "skip" would be useless for them if the updated versions of the skipped rows
 * counted as new.
 */
bool
pick_needs_conditions(const ThreeWayMerge *merge, ConflictAction action, bool is_forced)
{
	bool		skips_without_key = action == RESOLVE_SKIP && merge->conflicts.key.count == 0 &&
		merge->conflicts.count > 0;

	if (is_forced)
		return false;
	return !skips_without_key || merge->change->additions->count > 0;
}

/*
 * Raises an error if the statements that made the changes might have had another effect on the
 * target.  Sets picker->condition, which extends that check to concurrent commits.
 */
static void
check_conditions(Picker *picker, const ThreeWayMerge *merge)
{
	const Pick *pick = picker->pick;

	picker->condition = predicate_constant(lake_current_arena(), false);
	if (!pick_needs_conditions(merge, pick->action, pick->is_forced))
		return;
	if (three_way_hides_conflict(merge))
		throw_cannot_pick(pick, "Both sides have deleted the same rows, and one of them may have "
						  "inserted those again.",
						  "Declare a primary key, or pass force => true if the inserted rows are "
						  "other items.");
	if (three_way_violates_reads(merge, picker->plan.reads.items, picker->plan.reads.count,
								 &picker->condition))
		throw_cannot_pick(pick,
						  psprintf("The statements that made the changes might find other rows in "
								   "branch \"%s\", and no primary key shows whether those "
								   "conflict.", name_from_lake(pick->into)),
						  "Pass force => true to change only the rows that they changed, which can "
						  "leave two versions of an item, or run the statements again.");
	if (repeated_items_exist(merge, picker->unknown_reads))
		throw_cannot_pick(pick,
						  psprintf("The changes add rows that appear to be other versions of rows "
								   "in branch \"%s\", and no primary key shows whether they are.",
								   name_from_lake(pick->into)),
						  "Declare a primary key and use on_conflict, or pass force => true to "
						  "keep both rows.");
}

/* Has a snapshot returned any row that a commit changed to its earlier state? */
static bool
has_undone(Picker picker, LineageStep commit, int64 snapshot_id)
{
	const VersionPair pair = {
		open_snapshot(&picker, commit.before_id), open_snapshot(&picker, commit.after_id)
	};
	ThreeWayMerge merge;

	begin_change(&picker, open_snapshot(&picker, snapshot_id));
	merge = three_way_merge(picker.change, &pair, 1, ROW_IDS_UNRELIABLE, RESOLVE_SKIP);
	row_set_cancel(merge.change->removals, merge.change->additions, merge.change->columns.fields,
				   merge.change->columns.count, NULL);
	return !row_change_is_empty(merge.change);
}

/*
 * Refuses a merge if one of the branch's commits has been cherry-picked, and either side has undone
 * a part of it since.
 *
 * Suppose that an INSERT of the branch has been cherry-picked, and that one side has then deleted
 * the row.  That side equals the base again, so the merge would silently keep the row.
 */
static void
check_repeated(const Picker *picker)
{
	const Pick *pick = picker->pick;

	for (size_t i = 0; i < picker->plan.repeated.count && !pick->is_forced; i++)
	{
		LineageStep commit = picker->plan.repeated.items[i];
		LakeArena  *scratch = lake_arena_create(lake_current_arena(), "lake picked commit");
		MemoryContext caller = MemoryContextSwitchTo((MemoryContext) scratch);

		if (has_undone(*picker, commit, picker->target_id) ||
			has_undone(*picker, commit, pick->source_id))
			throw_cannot_pick(pick,
							  psprintf("Snapshot %lld has already been cherry-picked, but one of "
									   "the branches lacks some of its changes.",
									   (long long) commit.after_id),
							  "Cherry-pick the branch's other snapshots, or pass force => true "
							  "if those changes may come back.");
		MemoryContextSwitchTo(caller);
		lake_arena_destroy(scratch);
	}
}

/* ---- changing the branch ---- */

/* Fast-forwards the branch or adds a commit's files to it, and returns its new head. */
static int64
apply_files(const Picker *picker)
{
	const Pick *pick = picker->pick;
	const LakeRelation *head = pick->head;
	LakeArena  *arena = lake_current_arena();
	bool		has_one_commit = pick->first_id == pick->source_id;
	bool		is_single = picker->plan.method == PICK_FILES ||
		(has_one_commit && table_lists_snapshot(arena, head->table, head->store, pick->source_id));
	HistoryChange change = {
		.kind = is_single ? HISTORY_CHERRYPICK : HISTORY_MOVE_BRANCH,
		.ref = pick->into,
		.snapshot_id = pick->source_id,
		.seen_id = picker->target_id,
		.may_fast_forward = true,
		.source_branch = pick->branch,
		.is_forced = pick->is_forced
	};

	/* Invariant 2 */
	Assert(picker->plan.method == PICK_FAST_FORWARD || strcmp(pick->into, "main") == 0);

	/* A key that COMMIT enforces takes the place of the recorded conditions. */
	change.is_forced |= needs_comparison(picker) && primary_key_is_enforced(picker->target);
	return restore_change_add(head, &change);
}

/*
 * Adds the picker's change to the branch as a new snapshot, and validates the added rows.  Returns
 * the branch's head, which stays the same if the change is empty.
 */
static int64
apply_rows(const Picker *picker)
{
	const Pick *pick = picker->pick;
	const PickPlan *plan = &picker->plan;
	const CommitRange merged = {plan->first_id, pick->source_id};
	const ChangeIntent intent = {
		.reverted = {plan->reverted.count, plan->reverted.items},
		.is_inexact_revert = plan->reverted.count > 0,
		.picked = pick->runs.count > 0 ? pick->runs : (CommitRanges) {1, &merged},
		.source_branch = pick->branch,
		.source_wap_id = plan->wap_id
	};
	PendingUse	use = row_change_added(picker->change) > 0 ? PENDING_UPDATE : PENDING_DELETE;
	PendingTable *table;
	CommitAttempt attempt;

	/* Invariant 1 */
	Assert(plan->has_base);
	if (row_change_is_empty(picker->change))
	{
		ereport(NOTICE, errmsg("there are no changes to apply to branch \"%s\"",
							   name_from_lake(pick->into)));
		return picker->target_id;
	}
	table = pending_begin(picker->target, use);

	/* Invariant 3 */
	Assert(table->wap_id == NULL);
	pending_set_intent(table, &intent);
	row_change_apply(picker->change, table, use, true);
	pending_add_read(table, use, picker->condition);
	(void) pending_end_log(table, picker->target, NULL, &attempt);
	if (row_change_added(picker->change) > 0)
		branch_check(picker->target, pick->into, row_change_entry(picker->change), pick->source_id);
	return attempt.snapshot_id;
}

/*
 * Sets the numbers of added and removed rows from the summaries of the applied commits, or to -1 if
 * those do not tell.  This is for the methods that copy no rows.
 */
static void
count_summarized_rows(const Picker *picker, TableOutcome *outcome)
{
	LakeArena  *arena = lake_current_arena();
	HistoryPeriod period = relation_period(picker->target, picker->plan.first_id,
										   picker->pick->source_id);
	SnapshotIterator *iterator = view_snapshots(arena, relation_history(picker->target, period));
	const SnapshotInfo *const *commits;
	size_t		count;

	if (iterator->skip_to != NULL)
		iterator->skip_to(iterator, picker->plan.first_id);
	commits = snapshot_index_lineage(arena, snapshot_index_build(arena, iterator),
									 picker->pick->source_id, &count);
	for (size_t i = 0; i < count && (i == 0 || commits[i - 1]->id != picker->plan.first_id); i++)
	{
		ChangeCounts counts;

		snapshot_count_changes(commits[i], &counts);
		if (counts.rows_added < 0 || counts.rows_removed < 0 ||
			pg_add_s64_overflow(outcome->added, counts.rows_added, &outcome->added) ||
			pg_add_s64_overflow(outcome->removed, counts.rows_removed, &outcome->removed))
		{
			outcome->added = outcome->removed = -1;
			return;
		}
	}
}

TableOutcome
pick_apply(const Pick *pick)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake cherry-pick",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	TableOutcome result;
	Picker		picker;

	if (strcmp(pick->into, "main") == 0)
		selector_protect_main("change branch \"main\" of", pick->head->name);
	if (lake_wap_id[0] != '\0')
		throw_cannot_pick(pick, "The result cannot be staged.", "Reset \"lakefdw.wap_id\".");

	/* Reject a read-only table before reading it, and hold off compaction. */
	(void) pending_begin(pick->head, PENDING_HISTORY);
	picker = begin_pick(pick, open_target(pick));
	result = outcome_unchanged(picker.target);
	result.source_id = pick->first_id;
	if (needs_comparison(&picker))
	{
		ThreeWayMerge merge = compare_rows(&picker);

		check_conflicts(pick, &merge);
		check_changed_keys(&picker);
		check_conditions(&picker, &merge);
		check_repeated(&picker);
		result.conflicts = merge.conflicts.count;
		if (merge.conflicts.count + merge.present > 0)
			picker.plan.method = PICK_ROWS;
	}
	if (picker.plan.method == PICK_ROWS)
		outcome_count_rows(&result, picker.change);
	else
		count_summarized_rows(&picker, &result);
	if (picker.plan.method == PICK_FAST_FORWARD)
		result.detail = "Fast-forwarded.";
	result.current_id = picker.plan.method == PICK_ROWS ? apply_rows(&picker) :
		apply_files(&picker);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return result;
}
