/*
 * Following the rows that a range of commits wrote, one commit at a time.
 *
 * These are called our rows below.  A row is identified by its file and position.
 * When a commit removes it from there, it lives on only if the commit is known to
 * have copied it.  The copy is found by row id, or else by value.  Equal values alone
 * prove nothing, because a load that is repeated deletes rows and inserts equal ones.
 *
 * If one of our rows is copied together with an equal row of another origin, the
 * copies cannot be told apart.  We then choose one, and call the others its twins.
 * When a twin is deleted, our row counts as deleted instead, so that a revert
 * never removes more rows than the range certainly has left.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "data/read/step_window.h"
#include "pg/history/merge/row_groups.h"
#include "pg/history/merge/row_origin.h"
#include "pg/util/runtime_pg.h"
#include "table/lineage/copied_rows.h"

/* Beyond this, finding the commits that copied our rows costs less than reading all new ones. */
#define MAX_COMBINED_BYTES (INT64CONST(16) << 20)

/* Reading this much costs about as much as following our rows through one small compaction. */
#define BYTES_PER_COMPACTION (INT64CONST(64) << 10)

/* The state of row_origins_trace() between two commits */
typedef struct Tracker
{
	MemoryContext context;
	const RowSetSource *source;
	const RowColumns *columns;
	const RevertPath *path;
	ChangeSeries *series;
	RowSet	   *own;			/* our rows after the latest commit */
	RowSet	   *twins;			/* rows that cannot be told from ours */
	bool	   *has_revived;	/* by commit: did it bring back our rows? */
	RowOrigins	result;
} Tracker;

/* The kinds of rows that a commit changes, in the order of grouping */
enum
{
	REMOVED_OWN,
	REMOVED_TWIN,
	REMOVED_OTHER,
	ADDED,
	ROW_KINDS
};

/* Removed rows and their copies */
typedef struct Copies
{
	RowSet	   *originals;
	RowSet	   *copies;
	RowSet	   *own;			/* added rows that stand for ours */
	RowSet	   *twins;
} Copies;

/* The work on one commit */
typedef struct Step
{
	int			index;			/* in the path */
	const PathCommit *commit;
	bool		is_in_range;
	const ChangePlan *plan;
	CopiedRows	copied;
	bool		has_ids;		/* do all of its files have row ids? */
	int			value_count;
	const LakeField **values;	/* fields to compare, followed by _row_id */
	RowSet	   *rows[ROW_KINDS];	/* that are not yet explained */
	RowSet	   *own;			/* see Copies */
	RowSet	   *twins;
} Step;

/* Returns a snapshot of the table.  Raises an error if it has expired. */
static const LakeSnapshot *
find_snapshot(const Tracker *tracker, int64 id)
{
	const LakeRelation *relation = tracker->source->relation;
	const LakeSnapshot *snapshot = table_find_snapshot(lake_current_arena(), relation->table,
													   relation->store, id);

	if (snapshot == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("snapshot " INT64_FORMAT " of foreign table \"%s\" has expired", id,
					   relation->name));
	return snapshot;
}

/* ---- copies ---- */

/*
 * Pairs the removed rows in "sets" with equal added rows.  If too few of those
 * exist, our rows are the first to count as deleted, then their twins.  Unless
 * is_complete, pairs that do not concern us may be missed.
 */
static Copies
find_copies(const Step *step, RowSet **sets, const LakeField **fields, int field_count,
			bool is_complete)
{
	const RowSetSource *source = sets[ADDED]->source;
	Copies		found = {
		.originals = row_set_create(source),
		.copies = row_set_create(source),
		.own = row_set_create(source),
		.twins = row_set_create(source)
	};
	RowGroups  *groups = row_groups_begin(sets, ROW_KINDS, is_complete ? ADDED : REMOVED_OTHER,
										  fields, field_count);
	int64		counts[ROW_KINDS];

	while (row_groups_next(groups, counts))
	{
		int64		other = Min(counts[REMOVED_OTHER], counts[ADDED]);
		int64		twin = Min(counts[REMOVED_TWIN], counts[ADDED] - other);
		int64		own = Min(counts[REMOVED_OWN], counts[ADDED] - other - twin);
		int64		inserted = counts[ADDED] - other - twin - own;
		bool		has_twins = counts[REMOVED_OWN] + counts[REMOVED_TWIN] > 0 ||
			(step->is_in_range && inserted > 0);

		row_groups_take(groups, REMOVED_OWN, own, found.originals, NULL);
		row_groups_take(groups, REMOVED_TWIN, twin, found.originals, NULL);
		row_groups_take(groups, REMOVED_OTHER, other, found.originals, NULL);
		row_groups_take(groups, ADDED, own, found.copies, found.own);
		row_groups_take(groups, ADDED, twin + other, found.copies, has_twins ? found.twins : NULL);
		if (has_twins && !step->is_in_range)
			row_groups_take(groups, ADDED, inserted, found.twins, NULL);
	}
	return found;
}

/*
 * Records that the commit has copied the rows in "found".  They leave the step's unexplained rows,
 * and also "sources", the candidates for a further search.
 */
static void
accept_copies(Step *step, RowSet **sources, const Copies *found)
{
	for (int kind = 0; kind < ROW_KINDS; kind++)
	{
		row_set_move(step->rows[kind], kind == ADDED ? found->copies : found->originals, NULL);
		row_set_move(sources[kind], kind == ADDED ? found->copies : found->originals, NULL);
	}
	row_set_add(step->own, found->own);
	row_set_add(step->twins, found->twins);
}

/* Returns the removed rows that certainly were not copied. */
static RowSet *
find_deleted(const Step *step, const CopiedRows *copied)
{
	RowSet	   *deleted = row_set_create(step->own->source);

	if (copied->count == COPIED_ALL)
		return deleted;
	for (int i = 0; i < step->plan->file_count - step->plan->added_count; i++)
	{
		const ChangedFile *file = &step->plan->files[i];

		/*
		 * Only a copy-on-write commit copies rows, and it removes their
		 * files.
		 */
		if (file->other != NULL)
			row_set_add_positions(deleted, file->task, NULL);
		else if (copied->deleted != NULL)
			row_set_add_positions(deleted, file->task, copied->deleted[i]);
	}
	return deleted;
}

/*
 * Is a search for copies worthwhile?  There must be added rows, and removed ones that concern us:
 * ours and their twins, or any if the commit is in the range.
 */
static bool
needs_copies(const Step *step, RowSet **sources)
{
	int64		removed = sources[REMOVED_OWN]->count + sources[REMOVED_TWIN]->count;

	if (step->is_in_range)
		removed += sources[REMOVED_OTHER]->count;
	return sources[ADDED]->count > 0 && removed > 0;
}

/*
 * Explains the rows that the commit copied.
 *
 * If only their number is known, and more rows than that are equal, some were
 * inserted again and we cannot tell which.  Reverting such a commit leaves all equal
 * rows in place, where they stand for the old ones.
 */
static void
follow_copies(Tracker *tracker, Step *step)
{
	CopiedRows	copied = step->copied;
	bool		knows_copies = copied.count == COPIED_ALL || copied.deleted != NULL;
	bool		is_trusted = knows_copies || step->is_in_range || step->commit->is_reverted ||
		step->commit->spares_range;
	bool		is_complete = step->is_in_range || (copied.count > 0 && copied.deleted == NULL);
	const RowSet *deleted = find_deleted(step, &copied);
	RowSet	   *sources[ROW_KINDS];
	Copies		found;

	for (int kind = 0; kind < ROW_KINDS; kind++)
	{
		sources[kind] = row_set_copy(step->rows[kind]);
		if (kind != ADDED)
			row_set_move(sources[kind], deleted, NULL);
	}

	/*
	 * First compare the two lineage columns.  A copy keeps both, while an
	 * update keeps the row id but changes the sequence number.
	 */
	if (step->has_ids && copied.count != 0 && needs_copies(step, sources))
	{
		found = find_copies(step, sources, &tracker->columns->fields[tracker->columns->count], 2,
							is_complete);
		accept_copies(step, sources, &found);
		if (copied.count != COPIED_ALL)
			copied.count = Max(copied.count - found.copies->count, 0);
	}

	/* Then compare values, since not every writer preserves row ids. */
	if (copied.count == 0 || !needs_copies(step, sources))
		return;
	if (copied.count == COPIED_UNKNOWN && !is_trusted && !copied.has_steps)
		return;
	found = find_copies(step, sources, step->values, step->value_count, is_complete);
	if (is_trusted || found.copies->count == copied.count)
		accept_copies(step, sources, &found);
	else if (found.own->count + found.twins->count > 0)
		tracker->result.may_have_copied[step->index] = true;
}

/* ---- rows that return ---- */

/*
 * Returns the first commit whose lost rows come back when a span is reverted, or
 * span.last + 1 if there is none.
 */
static int
first_restored(const Tracker *tracker, CommitSpan span)
{
	/* A range that itself brought rows back does not restore those. */
	for (int i = Max(span.first, 0); i <= span.last; i++)
	{
		if (tracker->has_revived[i])
			return span.last + 1;
	}
	return span.first > tracker->path->range.first ? span.first : span.last + 1;
}

/* Returns the lost rows that a commit may bring back. */
static RowSet *
find_revivable(const Tracker *tracker, const PathCommit *commit)
{
	RowSet	   *rows = row_set_create(tracker->source);

	for (int i = 0; commit->is_exact_revert && i < commit->reverted_count; i++)
	{
		CommitSpan	span = commit->reverted[i];

		for (int j = first_restored(tracker, span); j <= span.last; j++)
		{
			if (tracker->result.lost[j] != NULL)
				row_set_add(rows, tracker->result.lost[j]);
		}
	}
	return rows;
}

/* Finds the copies that a revert has made of lost rows, which are then ours again. */
static void
follow_restored(Tracker *tracker, Step *step, RowSet *revivable)
{
	RowSet	   *none = row_set_create(tracker->source);
	bool		has_ids = step->has_ids && row_set_has_ids(revivable);
	RowSet	   *sets[ROW_KINDS] = {revivable, none, none, step->rows[ADDED]};
	Copies		found = find_copies(step, sets, step->values, step->value_count + has_ids, false);

	row_set_move(step->rows[ADDED], found.copies, NULL);
	row_set_add(step->own, found.own);
	row_set_add(step->twins, found.twins);
	for (int i = 0; i < step->index; i++)
	{
		if (tracker->result.lost[i] != NULL)
			row_set_move(tracker->result.lost[i], found.originals, NULL);
	}
}

/*
 * Finds deleted rows whose files have been added again, as by a cherry-pick or rollback.  A lost
 * row is then ours again.  If the range brings back a row that it has removed, the two cancel out.
 */
static void
follow_readded(Tracker *tracker, Step *step)
{
	RowSet	   *returned = row_set_create(tracker->source);

	if (step->is_in_range)
		row_set_move(tracker->result.removed, step->rows[ADDED], returned);
	row_set_move(step->rows[ADDED], returned, NULL);
	for (int i = 0; i < step->index; i++)
	{
		if (tracker->result.lost[i] == NULL)
			continue;
		row_set_move(step->rows[ADDED], tracker->result.lost[i], step->own);
		row_set_move(tracker->result.lost[i], step->own, NULL);
	}
}

/* ---- one commit ---- */

/*
 * Decides who owned the deleted rows that had twins.  Normally, a deleted twin counts against an
 * equal row of ours, which is then lost.  But a revert that cannot have removed our rows must have
 * meant the twins, so a surviving twin takes the place of a deleted row of ours.
 */
static void
resolve_twins(Tracker *tracker, Step *step)
{
	RowSet	   *deleted = row_set_create(tracker->source);
	RowSet	   *live = row_set_create(tracker->source);

	if (step->commit->spares_range)
	{
		row_set_match(step->rows[REMOVED_OWN], tracker->twins, step->values, step->value_count,
					  deleted, live);
		row_set_move(step->rows[REMOVED_OWN], deleted, NULL);
		row_set_move(tracker->twins, live, tracker->own);
	}
	else
	{
		row_set_match(step->rows[REMOVED_TWIN], tracker->own, step->values, step->value_count,
					  deleted, live);
		row_set_move(tracker->own, live, tracker->twins);
		row_set_add(step->rows[REMOVED_OWN], live);
	}
}

/* Does the commit change a file that has, or had, our rows or their twins? */
static bool
is_touched(const Tracker *tracker, const ChangePlan *plan)
{
	for (int i = 0; i < plan->file_count; i++)
	{
		const ChangedFile *file = &plan->files[i];

		CHECK_FOR_INTERRUPTS();
		if (file->is_added)
		{
			if (row_set_has_file(tracker->result.written, file->task))
				return true;
		}
		else if (row_set_has_file(tracker->own, file->task) ||
				 row_set_has_file(tracker->twins, file->task))
			return true;
	}
	return false;
}

/*
 * Chooses the columns that a copy shares with its original.  ADD COLUMN copies all rows to
 * fill the column, so a commit that only copies is not compared in columns that are newer
 * than its base.  In any other commit, a value in such a column may come from an UPDATE.
 */
static void
choose_values(const Tracker *tracker, Step *step, const LakeSnapshot *base)
{
	const RowColumns *columns = tracker->columns;
	const LakeSchema *old = NULL;

	if (base != NULL && step->copied.count == COPIED_ALL)
		old = relation_snapshot_schema(tracker->source->relation, base->id);
	step->values = palloc((columns->count + 1) * sizeof *step->values);
	for (int i = 0; i < columns->count; i++)
	{
		if (old == NULL || lake_schema_find_id(old, columns->fields[i]->id) != NULL)
			step->values[step->value_count++] = columns->fields[i];
	}
	step->values[step->value_count] = columns->has_lineage ? columns->fields[columns->count] : NULL;
}

/*
 * Collects the rows that a commit has added and removed, by kind, and takes the removed ones out of
 * the tracker.  base is the snapshot that the commit changed, or NULL.
 */
static void
begin_step(Tracker *tracker, Step *step, const LakeSnapshot *base)
{
	const LakeRelation *relation = tracker->source->relation;
	const RowColumns *columns = tracker->columns;

	step->copied = copied_rows_find(lake_current_arena(), relation->table, relation->store,
									&step->commit->info, step->plan);
	step->own = row_set_create(tracker->source);
	step->twins = row_set_create(tracker->source);
	for (int kind = 0; kind < ROW_KINDS; kind++)
		step->rows[kind] = row_set_create(tracker->source);
	step->has_ids = columns->has_lineage;
	row_set_declare_changes(tracker->source, step->plan);
	for (int i = 0; i < step->plan->file_count; i++)
	{
		const ChangedFile *file = &step->plan->files[i];

		row_set_add_changed(step->rows[file->is_added ? ADDED : REMOVED_OTHER], file);
		step->has_ids &= file->task->first_row_id >= 0;
	}
	row_set_move(tracker->own, step->rows[REMOVED_OTHER], step->rows[REMOVED_OWN]);
	row_set_move(tracker->twins, step->rows[REMOVED_OTHER], step->rows[REMOVED_TWIN]);
	row_set_move(step->rows[REMOVED_OTHER], step->rows[REMOVED_OWN], NULL);
	row_set_move(step->rows[REMOVED_OTHER], step->rows[REMOVED_TWIN], NULL);
	choose_values(tracker, step, base);
}

/*
 * Records the rows that remain unexplained as inserted and deleted.  A row that the range inserts
 * becomes ours.  A row of ours that any other commit deletes is lost.
 */
static void
end_step(Tracker *tracker, Step *step)
{
	if (step->is_in_range)
	{
		row_set_add(step->own, step->rows[ADDED]);
		row_set_add(tracker->result.removed, step->rows[REMOVED_TWIN]);
		row_set_add(tracker->result.removed, step->rows[REMOVED_OTHER]);
	}
	row_set_move(step->twins, step->own, NULL);
	row_set_add(tracker->own, step->own);
	row_set_add(tracker->twins, step->twins);
	tracker->result.is_ambiguous |= step->twins->count > 0;
	if (step->is_in_range)
		return;
	resolve_twins(tracker, step);

	/* A revert among the steps may have deleted only the twins. */
	if (step->copied.has_steps && step->commit->reverted_count > 0 && !step->commit->spares_range)
		tracker->result.may_have_copied[step->index] |= tracker->result.is_ambiguous;
	if (step->rows[REMOVED_OWN]->count > 0)
	{
		MemoryContext caller = MemoryContextSwitchTo(tracker->context);
		RowOrigins *result = &tracker->result;

		/* No row is ours before the first selected commit. */
		Assert(step->index > tracker->path->range.first);
		if (result->lost[step->index] == NULL)
			result->lost[step->index] = row_set_create(tracker->source);
		row_set_add(result->lost[step->index], step->rows[REMOVED_OWN]);
		if (!snapshot_has_operation(&step->commit->info, "delete"))
			result->may_have_updated[step->index] = true;
		MemoryContextSwitchTo(caller);
	}
}

/*
 * Follows our rows through a commit at or within an index of the path.  plan lists its files, or
 * is NULL.  Returns true if the tracker now refers to tasks in the current memory context.
 */
static bool
follow_commit(Tracker *tracker, StepWindow *window, int index, const PathCommit *commit,
			  const ChangePlan *plan)
{
	Step		step = {.index = index, .commit = commit, .is_in_range = commit->is_selected};
	RowSet	   *revivable = find_revivable(tracker, commit);
	bool		is_needed = revivable->count > 0 ||
		(step.is_in_range && !snapshot_has_operation(&commit->info, "replace"));
	bool		has_rows = tracker->own->count + tracker->twins->count > 0;
	bool		only_appends = snapshot_has_operation(&commit->info, "append") &&
		commit->base_id == commit->info.parent_id;
	bool		may_remove_ours = has_rows && !only_appends;
	const LakeSnapshot *base;

	if (!is_needed && !commit->may_readd && !may_remove_ours)
		return false;
	if (plan == NULL)
		step_window_advance(window, commit->info.id);
	base = index == 0 ? NULL : find_snapshot(tracker, commit->base_id);
	if (plan == NULL)
		plan = table_plan_step(lake_current_arena(), tracker->series, base,
							   find_snapshot(tracker, commit->info.id));
	step.plan = plan;
	if (!is_needed && !is_touched(tracker, step.plan))
		return false;
	begin_step(tracker, &step, base);

	/*
	 * Look for rows of ours that return, unless this commit may have been
	 * reverted.  They would then be gone again, and that may not show,
	 * because a revert leaves in place whatever it takes for a copy.
	 */
	if (!commit->may_be_reverted || step.copied.count == 0)
	{
		follow_readded(tracker, &step);
		if (revivable->count > 0)
			follow_restored(tracker, &step, revivable);
	}
	tracker->has_revived[index] |= step.own->count > 0;
	follow_copies(tracker, &step);
	end_step(tracker, &step);
	return step.is_in_range || step.own->count + step.twins->count > 0;
}

/* Calls follow_commit() in a memory context that lasts only if it has to. */
static void
follow_one(Tracker *tracker, StepWindow *window, int index, const PathCommit *commit,
		   const ChangePlan *plan)
{
	MemoryContext context = AllocSetContextCreate(tracker->context, "lake revert step",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	bool		is_referenced = follow_commit(tracker, window, index, commit, plan);

	MemoryContextSwitchTo(caller);
	if (!is_referenced)
		MemoryContextDelete(context);
	CHECK_FOR_INTERRUPTS();
}

/* Prefetches what follow_commit() will read for some commits of a path. */
static StepWindow *
prefetch_commits(LakeArena *arena, const Tracker *tracker, const RevertPath *path, CommitSpan span)
{
	const LakeRelation *relation = tracker->source->relation;
	StepWindow *window = step_window_create(arena, relation->table, relation->store, false, NULL);

	for (int i = span.first; i <= span.last; i++)
	{
		const PathCommit *commit = &path->commits[i];

		if (!commit->is_rolled_back && commit->info.segment == NULL &&
			(commit->is_selected || !snapshot_has_operation(&commit->info, "append")))
			step_window_add(window, (LineageStep) {commit->base_id, commit->info.id});
	}
	return window;
}

/* ---- several commits at once ---- */

/*
 * Returns a made-up compaction that leads from before the commit "first" to after "last".  If those
 * commits have removed no rows, they can only have copied ours, and so can be followed as one.
 */
static PathCommit
combine_commits(const Tracker *tracker, int first, int last)
{
	const PathCommit *commits = tracker->path->commits;
	PathCommit	combined = {
		.info = {.id = commits[last].info.id, .operation = "replace"},
		.base_id = commits[first].base_id
	};

	return combined;
}

/* Returns the files that a commit has changed, in arena. */
static const ChangePlan *
plan_commit(LakeArena *arena, const Tracker *tracker, const PathCommit *commit)
{
	return table_plan_step(arena, tracker->series, find_snapshot(tracker, commit->base_id),
						   find_snapshot(tracker, commit->info.id));
}

/* Is a commit an unselected append or compaction, or a collapsed segment of those? */
static bool
keeps_rows(const PathCommit *commit)
{
	return !commit->is_selected && !commit->is_rolled_back && !commit->may_readd &&
		commit->reverted_count == 0 && commit->base_id == commit->info.parent_id &&
		(snapshot_has_operation(&commit->info, "append") ||
		 snapshot_has_operation(&commit->info, "replace"));
}

/* Does a commit keep all rows, but possibly move them to other files? */
static bool
may_compact(const PathCommit *commit)
{
	return keeps_rows(commit) &&
		(commit->info.segment != NULL || snapshot_has_operation(&commit->info, "replace"));
}

/* Returns the last compaction in the series of appends and compactions that begins at first. */
static int
last_compaction(const RevertPath *path, int first, int last)
{
	int			found = first;

	for (int i = first; i <= last && keeps_rows(&path->commits[i]); i++)
	{
		if (may_compact(&path->commits[i]))
			found = i;
	}
	return found;
}

/*
 * Tries to follow a series of appends and compactions in one step, because maintenance copies the
 * newest rows again and again until their file has grown.  Returns false, and leaves the tracker as
 * it was, if that would read too much or is not conclusive: single steps may tell equal rows apart.
 */
static bool
follow_compactions(Tracker *tracker, StepWindow *window, int first, int last)
{
	const PathCommit *commits = tracker->path->commits;
	PathCommit	all = combine_commits(tracker, first, last);
	RowOrigins *result = &tracker->result;
	Tracker		before = *tracker;
	LakeArena  *arena;
	double		bytes;
	int64		budget = 0;

	if (first == last || tracker->own->count == 0 || tracker->twins->count > 0)
		return false;
	for (int i = first; i <= last; i++)
	{
		if (commits[i].info.segment != NULL)
			budget += MAX_COMBINED_BYTES;
		else if (may_compact(&commits[i]))
			budget += BYTES_PER_COMPACTION;
	}
	step_window_advance(window, commits[first].info.id);
	arena = lake_arena_create(lake_current_arena(), "lake history");
	bytes = plan_commit(arena, tracker, &all)->bytes;
	lake_arena_destroy(arena);
	if (bytes > Min(budget, MAX_COMBINED_BYTES))
		return false;

	tracker->own = row_set_copy(before.own);
	tracker->twins = row_set_create(tracker->source);
	follow_one(tracker, NULL, last, &all, NULL);
	if (tracker->twins->count == 0 && result->lost[last] == NULL)
		return true;
	*tracker = before;
	result->lost[last] = NULL;
	result->may_have_updated[last] = false;
	return false;
}

/* ---- collapsed history segments ---- */

/* Opens the history segment at an index of the path, and follows each of its commits. */
static void
follow_inside(LakeArena *arena, Tracker *tracker, int index)
{
	const LakeRelation *relation = tracker->source->relation;
	PathCommit	commit = tracker->path->commits[index];
	const LakeTable *file = segment_open(arena, relation->table, relation->store,
										 commit.info.segment);
	const RevertPath *inside = revert_path_read(arena, file, NULL, commit.info.id, RECENT_HISTORY);
	StepWindow *window = prefetch_commits(arena, tracker, inside,
										  (CommitSpan) {0, inside->count - 1});

	for (int i = 0; i < inside->count; i++)
	{
		commit.info = inside->commits[i].info;
		commit.base_id = inside->commits[i].base_id;
		follow_one(tracker, window, index, &commit, NULL);
	}
	step_window_destroy(window);
}

/*
 * Follows our rows through consecutive history segments.  They are skipped if they leave our files
 * alone, and taken as one compaction if they are small and remove no rows.  Otherwise we bisect
 * them, since few segments touch our files, and opening one is expensive.
 */
static void
follow_segments(Tracker *tracker, int first, int last)
{
	const PathCommit *commits = tracker->path->commits;
	PathCommit	all = combine_commits(tracker, first, last);
	LakeArena  *arena;
	const ChangePlan *plan;
	bool		is_copy;

	if (tracker->own->count + tracker->twins->count == 0)
		return;
	arena = lake_arena_create(lake_current_arena(), "lake history");
	plan = plan_commit(arena, tracker, &all);
	is_copy = plan->bytes <= MAX_COMBINED_BYTES;
	for (int i = first; i <= last; i++)
		is_copy &= (commits[i].info.segment->flags & SEGMENT_REMOVES_ROWS) == 0;
	if (is_touched(tracker, plan))
	{
		lake_arena_reset(arena);
		if (is_copy)
			follow_one(tracker, NULL, last, &all, NULL);
		else if (first == last)
			follow_inside(arena, tracker, first);
		else
		{
			follow_segments(tracker, first, (first + last) / 2);
			follow_segments(tracker, (first + last) / 2 + 1, last);
		}
	}
	lake_arena_destroy(arena);
}

/* ---- the whole path ---- */

/*
 * Follows our rows through the commits from "first" to "last", except for those that were rolled
 * back.  first_plan lists the files that the first one changed, or is NULL.
 */
static void
follow_commits(Tracker *tracker, int first, int last, const ChangePlan *first_plan)
{
	const PathCommit *commits = tracker->path->commits;
	StepWindow *window = prefetch_commits(lake_current_arena(), tracker, tracker->path,
										  (CommitSpan) {first, last});
	int			combined_until = -1;	/* end of the latest series that was
										 * tried */

	for (int i = first; i <= last; i++)
	{
		int			start = i;

		if (commits[i].is_rolled_back)
			continue;
		if (i > combined_until && may_compact(&commits[i]))
		{
			combined_until = last_compaction(tracker->path, i, last);
			if (follow_compactions(tracker, window, i, combined_until))
			{
				i = combined_until;
				continue;
			}
		}
		if (commits[i].info.segment == NULL || commits[i].is_selected)
		{
			follow_one(tracker, window, i, &commits[i], i == first ? first_plan : NULL);
			continue;
		}
		while (i < last && commits[i + 1].info.segment != NULL)
			i++;
		follow_segments(tracker, start, i);
	}
	step_window_destroy(window);
}

/* Moves those of our rows that the head has in the same place to the surviving ones. */
static void
settle_rows(Tracker *tracker, SnapshotFiles *head_files)
{
	row_set_add(tracker->result.surviving, row_set_live(tracker->own, head_files));
	row_set_move(tracker->own, tracker->result.surviving, NULL);
}

bool
row_origins_may_be_readded(const RevertPath *path, const RowSet *set, SnapshotFiles *head_files)
{
	for (int i = 0; i < path->count; i++)
	{
		if (path->commits[i].may_readd && path->commits[i].may_be_reverted)
			return true;
	}
	snapshot_files_load(head_files, set);
	for (const FileRows *file = set->files; file != NULL; file = file->next)
	{
		const ScanTask *current = bytes_map_find(&head_files->tasks, file->key);

		if (file->count > 0 && current != NULL && current->snapshot_id != file->task->snapshot_id)
			return true;
	}
	return false;
}

RowOrigins
row_origins_trace(const RowSetSource *source, const RowColumns *columns, const RevertPath *path,
				  const ChangePlan *first, SnapshotFiles *head_files, RowKey key, RowSet *wanted)
{
	ChangeSeries series = {
		lake_arena_create(lake_current_arena(), "lake history"), source->relation->table,
		source->relation->store
	};
	Tracker		tracker = {
		.context = CurrentMemoryContext, .source = source, .columns = columns, .path = path,
		.series = &series, .own = row_set_create(source), .twins = row_set_create(source),
		.has_revived = palloc0(path->count * sizeof(bool)),
		.result = {
			.written = row_set_create(source), .removed = row_set_create(source),
			.surviving = row_set_create(source), .lost = palloc0(path->count * sizeof(RowSet *)),
			.may_have_copied = palloc0(path->count * sizeof(bool)),
			.may_have_updated = palloc0(path->count * sizeof(bool))
		}
	};

	Assert(path->commits[path->range.first].is_selected);
	Assert(wanted == NULL || key.count > 0);
	follow_commits(&tracker, path->range.first, path->range.last, first);
	if (wanted != NULL)
		tracker.own = row_set_semijoin(key, tracker.own, wanted);
	row_set_add(tracker.result.written, tracker.own);
	for (int i = path->range.first; i < path->range.last; i++)
	{
		if (tracker.result.lost[i] != NULL)
			row_set_add(tracker.result.written, tracker.result.lost[i]);
	}

	/* If no row has moved, the later commits need not be read at all. */
	if (tracker.twins->count == 0 && !row_origins_may_be_readded(path, tracker.own, head_files))
		settle_rows(&tracker, head_files);
	follow_commits(&tracker, path->range.last + 1, path->count - 1, NULL);
	settle_rows(&tracker, head_files);
	if (tracker.own->count > 0)
		ereport(ERROR,
				errcode(ERRCODE_DATA_CORRUPTED),
				errmsg("history of foreign table \"%s\" has an append that removes rows",
					   source->relation->name));
	return tracker.result;
}
