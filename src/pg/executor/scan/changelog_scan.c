/*
 * Producing the splits of a scan for lake.changes.
 *
 * A step is a pair of snapshots to compare, and its parts arrive
 * consecutively.  The changed files are planned and their rows matched for
 * the first part, and the result is reused for the others.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "base/sort.h"
#include "compute/predicate.h"
#include "data/read/step_window.h"
#include "data/read/task_difference.h"
#include "pg/executor/changelog/changelog_ahead.h"
#include "pg/executor/changelog/changelog_match.h"
#include "pg/executor/scan/changelog_scan.h"
#include "pg/pushdown/changelog_part.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/relation.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/history.h"
#include "table/lineage/lineage.h"
#include "table/lineage/net_changes.h"
#include "table/lineage/step_runs.h"
#include "types/type.h"

/* Additional state of a scan for lake.changes */
struct ChangelogScan
{
	ChangePart *part;			/* current part, or NULL */
	MemoryContext part_context;
	ChangeReadAhead *ahead;		/* created on first use */
	ChangeSeries series;		/* begins with the first step */
	StepWindow *window;
	StepRuns   *runs;			/* or NULL */
	int64		steps_begun;
	MemoryContext ahead_context;

	/* State of the current step, in step_context */
	MemoryContext step_context;
	bool		has_step;
	int64		before_id;
	int64		after_id;
	const ChangePlan *plan;
	ChangeMatching matching;
	bool		has_read_ahead;
	bool		is_matched;
	TaskDifference *difference; /* created on first use */
	int			next_source;
	const TaskReader *informed; /* has the remaining splits declared, or NULL */

	ChangelogCounters counters;
};

ChangelogScan *
changelog_scan_create(MemoryContext context)
{
	ChangelogScan *changes = MemoryContextAllocZero(context, sizeof *changes);

	changes->part_context = AllocSetContextCreate(context, "lake change part",
												  ALLOCSET_SMALL_SIZES);
	changes->step_context = AllocSetContextCreate(context, "lake changes",
												  ALLOCSET_DEFAULT_SIZES);
	changes->ahead_context = AllocSetContextCreate(context, "lake changes read-ahead",
												   ALLOCSET_SMALL_SIZES);
	return changes;
}

const ChangelogCounters *
changelog_scan_counters(const ChangelogScan *changes)
{
	return &changes->counters;
}

static bool
has_same_identifiers(const ChangePart *a, const ChangePart *b)
{
	return a->identifier_count == b->identifier_count &&
		memcmp(a->identifiers, b->identifiers, a->identifier_count * sizeof(int32)) == 0;
}

void
changelog_scan_set_part(ChangelogScan *changes, Datum value, bool is_null,
						LakeSelector *selector)
{
	MemoryContext old_context;

	if (is_null)
		elog(ERROR, "unexpected null changelog part");

	/* A rescan can change them, and with them the predicate for planning. */
	if (changes->part != NULL &&
		!has_same_identifiers(changes->part, (const ChangePart *) DatumGetByteaP(value)))
		changelog_scan_forget(changes);
	MemoryContextReset(changes->part_context);
	old_context = MemoryContextSwitchTo(changes->part_context);
	changes->part = (ChangePart *) DatumGetByteaPCopy(value);
	MemoryContextSwitchTo(old_context);
	changes->next_source = 0;
	memset(selector, 0, sizeof *selector);
	selector->kind = LAKE_SELECT_SNAPSHOT;
	selector->snapshot_id = changes->part->version_id;
}

static void
forget_step(ChangelogScan *changes)
{
	changes->has_step = false;
	changes->plan = NULL;
	changes->informed = NULL;
	changes->difference = NULL;
	MemoryContextReset(changes->step_context);
}

void
changelog_scan_forget(ChangelogScan *changes)
{
	forget_step(changes);
	changes->ahead = NULL;
	changes->window = NULL;
	changes->runs = NULL;
	changes->steps_begun = 0;
	MemoryContextReset(changes->ahead_context);
}

void
changelog_scan_rewind(ChangelogScan *changes)
{
	changes->next_source = 0;
}

/* ---- filtering before rows are matched ---- */

/* Do two rows that match always have the same value in this field? */
static bool
is_match_field(const ChangePart *part, int32 field_id)
{
	if (part->identifier_count == 0)
		return field_id <= LAKE_MAX_USER_FIELD_ID;
	for (int i = 0; i < part->identifier_count; i++)
	{
		if (part->identifiers[i] == field_id)
			return true;
	}
	return false;
}

/* Does the predicate reference only fields on which rows are matched? */
static bool
is_comparable(const ChangePart *part, const Predicate *predicate)
{
	for (int i = 0; i < predicate->child_count; i++)
	{
		if (!is_comparable(part, predicate->children[i]))
			return false;
	}
	return predicate->op < PREDICATE_IS_NULL ||
		is_match_field(part, predicate->field_id);
}

/*
 * Returns the conjuncts of the predicate that can be applied before matching,
 * or NULL if there are none.  They must accept either both rows of a matching
 * pair or neither; otherwise the remaining row would look like a change.
 */
static const Predicate *
comparable_predicate(const ChangePart *part, const Predicate *predicate)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	Predicate **terms;
	int			count = 0;

	if (predicate == NULL || is_comparable(part, predicate))
		return predicate;
	if (predicate->op != PREDICATE_AND)
		return NULL;
	terms = palloc(sizeof *terms * predicate->child_count);
	for (int i = 0; i < predicate->child_count; i++)
	{
		if (is_comparable(part, predicate->children[i]))
			terms[count++] = predicate->children[i];
	}
	if (count == 0)
		return NULL;
	return predicate_normalize(arena, predicate_combine(arena, PREDICATE_AND,
														terms, count));
}

/* ---- snapshots ---- */

/* Looks up a snapshot. Returns NULL for -1, which means an empty table. */
static const LakeSnapshot *
find_snapshot(const LakeRelation *relation, int64 id)
{
	const LakeSnapshot *snapshot;

	if (id == -1)
		return NULL;
	snapshot = table_find_snapshot(lake_arena_of(CurrentMemoryContext),
								   relation->table,
								   relation->store, id);
	if (snapshot == NULL)
		elog(ERROR, "could not find changelog snapshot " INT64_FORMAT, id);
	return snapshot;
}

static const LakeSchema *
schema_of(const LakeRelation *relation, const LakeSnapshot *snapshot)
{
	const LakeTable *table = relation->table;

	/* Resolving the snapshot's id would parse it again. */
	for (int i = 0; snapshot->schema == NULL && i < table->schema_count; i++)
	{
		if (snapshot->schema_id != -1 && table->schemas[i]->id == snapshot->schema_id)
			return table->schemas[i];
	}
	return snapshot->schema != NULL ?
		snapshot->schema : relation_snapshot_schema(relation, snapshot->id);
}

/* Does a change of type separate the field from the files of a version with this schema? */
static bool
is_converted(const LakeRelation *relation, const LakeField *field, const LakeSchema *schema)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const LakeField *stored = lake_schema_find_id(schema, field->id);

	/* Other engines do not count their conversions, so compare the types too. */
	if (stored != NULL)
	{
		const LakeField *last = lake_schema_find_id(schema_of(relation, relation->snapshot),
													field->id);

		return stored->conversions != (last != NULL ? last : field)->conversions ||
			binding_misreads(relation->table, stored->type, field->type);
	}

	/* Net changes can lead from a later version to an earlier one. */
	for (int i = 0; i < schema->field_count; i++)
	{
		int32		id = schema->fields[i].id;
		const LakeField *earlier = binding_field_index(relation->schema, id) >= 0 ? NULL :
			table_replaced_field(arena, relation->table, relation->schema, id);

		if (earlier != NULL && earlier->id == field->id)
			return true;
	}
	return table_replaced_field(arena, relation->table, schema, field->id) != NULL;
}

/* Returns a column whose type was replaced between a snapshot and the end of the range, or NULL. */
static const LakeColumn *
find_converted(const LakeRelation *relation, const LakeSnapshot *snapshot)
{
	const LakeSchema *schema = schema_of(relation, snapshot);

	if (schema == schema_of(relation, relation->snapshot))
		return NULL;
	for (int i = 0; i < relation->column_count; i++)
	{
		if (relation->columns[i].field != NULL &&
			is_converted(relation, relation->columns[i].field, schema))
			return &relation->columns[i];
	}
	return NULL;
}

/*
 * Checks the rows that a snapshot has and the other one lacks.  Either can be NULL.  All steps
 * are read with the same fields, which would give null or wrong values across a change of type.
 */
static void
check_types(const LakeRelation *relation, const LakeSnapshot *snapshot, const LakeSnapshot *other)
{
	LakeArena  *arena = lake_current_arena();
	const LakeColumn *column = snapshot == NULL ? NULL : find_converted(relation, snapshot);
	SnapshotLineage later;
	int64		start = -1;

	if (column == NULL ||
		table_plan_changes(arena, relation->table, relation->store, other, snapshot,
						   NULL)->added_count == 0)
		return;
	later = table_lineage(arena, relation->table, relation->store, snapshot->id,
						  relation->snapshot->id);
	if (later.is_complete)
	{
		size_t		first =
			LOWER_BOUND(size_t, i, later.count,
					find_converted(relation,
								   find_snapshot(relation, later.steps[i].after_id)) != NULL);

		start = first < later.count ? later.steps[first].after_id : relation->snapshot->id;
	}
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot list changes of foreign table \"%s\" across the change of type of column \"%s\"",
				   relation->name, column->name),
			errdetail("Snapshot " INT64_FORMAT " stores the column differently.", snapshot->id),
			start == -1 ?
			errhint("Choose from_snapshot and to_snapshot on the same side of that change.") :
			errhint("Read snapshot " INT64_FORMAT " with lake.at(), and use it as from_snapshot.",
					start));
}

static void
begin_series(LakeScan *scan)
{
	ChangelogScan *changes = scan->changes;
	const LakeRelation *relation = scan->version.relation;
	MemoryContext caller = MemoryContextSwitchTo(changes->ahead_context);

	changes->series = (ChangeSeries)
	{
		lake_current_arena(), relation->table, relation->store,
			comparable_predicate(changes->part, scan->binding.predicate)
	};
	MemoryContextSwitchTo(caller);
}

/* A SnapshotTest for a LakeRelation.  check_types() must see the steps that fail it. */
static bool
has_same_types(const void *relation, const LakeSnapshot *snapshot)
{
	return find_converted(relation, snapshot) == NULL;
}

/* Prepares to plan and prefetch later steps.  This waits, as a query may want only one. */
static void
look_ahead(LakeScan *scan)
{
	ChangelogScan *changes = scan->changes;
	const LakeRelation *relation = scan->version.relation;
	const LineageStep rest = {changes->part->before_id, changes->part->version_id};
	bool		reads_files = scan->binding.column_count > 0 || scan->binding.predicate != NULL;
	SnapshotLineage lineage = {0};

	changes->runs = step_runs_create(&changes->series, rest, has_same_types, relation);
	changes->window = step_window_create(changes->series.arena, relation->table, relation->store,
										 reads_files, changes->series.predicate);
	if (changes->window != NULL)
		lineage = table_lineage(lake_current_arena(), relation->table, relation->store,
								rest.before_id, rest.after_id);
	for (size_t i = 0; i < lineage.count; i++)
		step_window_add(changes->window, lineage.steps[i]);
}

/* The arguments and the result of net_plan_around_rewrites() */
typedef struct NetPlanning
{
	ChangeSeries series;
	const LakeSnapshot *before;
	const LakeSnapshot *after;
	const ChangePlan *plan;
} NetPlanning;

static void
plan_around_rewrites(void *arg)
{
	NetPlanning *net = arg;

	net->plan = net_plan_around_rewrites(net->series.arena, &net->series, net->before,
										 net->after, net->plan);
}

static bool
is_missing_file(int sqlstate)
{
	return sqlstate == ERRCODE_UNDEFINED_FILE;
}

/*
 * Is a column not in a snapshot's schema?  A compaction of that time does not preserve it, whether
 * it is a metadata column, or a dropped one that a rollback has restored since.
 */
static bool
has_other_column(const LakeRelation *relation, const LakeSnapshot *snapshot)
{
	const LakeSchema *schema = schema_of(relation, snapshot);

	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeField *field = relation->columns[i].field;

		if (field != NULL && lake_schema_find_id(schema, field->id) == NULL)
			return true;
	}
	return false;
}

/*
 * Returns the files to read for a step.  Net changes omit the compactions in their range, unless
 * the files of the snapshots in between have been deleted.
 */
static const ChangePlan *
plan_step(ChangelogScan *changes, const LakeRelation *relation, LineageStep step)
{
	NetPlanning net = {changes->series};
	const ChangePlan *known;

	step_runs_advance(changes->runs, step);
	known = step_runs_plan(lake_current_arena(), changes->runs, step);
	if (known == NULL || known->file_count > 0)
		step_window_advance(changes->window, step.after_id);
	if (known != NULL)
		return known;
	net.before = find_snapshot(relation, step.before_id);
	net.after = find_snapshot(relation, step.after_id);
	check_types(relation, net.before, net.after);
	check_types(relation, net.after, net.before);
	net.plan = table_plan_step(lake_current_arena(), &changes->series, net.before, net.after);
	if (!net_plan_may_shrink(net.plan, net.before, net.after) ||
		has_other_column(relation, net.after))
		return net.plan;
	net.series.arena = lake_arena_create(lake_current_arena(), "lake net changes");
	net.series.state = NULL;
	if (!lake_try_in_place(plan_around_rewrites, &net, is_missing_file))
		lake_arena_destroy(net.series.arena);
	return net.plan;
}

/* Plans the files that differ between the current part's snapshots. */
static void
begin_step(LakeScan *scan)
{
	ChangelogScan *changes = scan->changes;
	const ChangePart *part = changes->part;
	LakeRelation *relation = scan->version.relation;
	uint64		bytes_before = relation->store->counters.bytes_read;
	ChangeMatching *matching = &changes->matching;
	MemoryContext old_context;

	forget_step(changes);
	old_context = MemoryContextSwitchTo(changes->step_context);
	if (changes->steps_begun++ == 0)
		begin_series(scan);
	if (changes->steps_begun == 2)
		look_ahead(scan);
	memset(matching, 0, sizeof *matching);
	matching->relation = relation;
	matching->context = changes->step_context;
	matching->predicate = changes->series.predicate;
	changes->plan = plan_step(changes, relation, (LineageStep) {part->before_id, part->after_id});
	matching->source_count = changes->plan->file_count;
	matching->sources = palloc0(sizeof *matching->sources *
								(matching->source_count + 1));
	for (int i = 0; i < matching->source_count; i++)
	{
		matching->sources[i].file = &changes->plan->files[i];
		matching->sources[i].task = changes->plan->files[i].task;
	}
	MemoryContextSwitchTo(old_context);
	scan->totals.plan_bytes += relation->store->counters.bytes_read - bytes_before;
	changes->counters.files += changes->plan->file_count;
	changes->before_id = part->before_id;
	changes->after_id = part->after_id;
	changes->has_read_ahead = false;
	changes->is_matched = false;
	changes->has_step = true;
}

/* Matching is needed only if the step both removes and adds rows. */
static bool
must_match(const ChangePlan *plan)
{
	return plan->added_count > 0 && plan->added_count < plan->file_count;
}

static void
read_ahead(ChangelogScan *changes)
{
	if (changes->ahead == NULL)
		changes->ahead = changelog_ahead_create(changes->ahead_context);
	changelog_ahead_apply(changes->ahead, changes->part, &changes->matching, changes->runs);
	changes->has_read_ahead = true;
}

/* Matches the removed and added rows of the current step. */
static void
match_rows(ChangelogScan *changes)
{
	MemoryContext old_context = MemoryContextSwitchTo(changes->step_context);
	ChangeMatching *matching = &changes->matching;

	matching->identifier_count = changes->part->identifier_count;
	matching->identifiers = changes->part->identifiers;
	changelog_match(matching);
	changes->counters.rows_compared += matching->rows;
	changes->is_matched = true;
	MemoryContextSwitchTo(old_context);
}

/* ---- splits ---- */

static bool
is_added_kind(int32 kind)
{
	return kind == CHANGE_INSERT || kind == CHANGE_UPDATE_AFTER;
}

/* Describes a source of the step.  Returns false if it has no rows for the current part. */
static bool
make_split(const ChangelogScan *changes, int index, ScanSplit *split)
{
	const ChangeSource *source = &changes->matching.sources[index];
	int32		kind = changes->part->kind;
	bool		is_update = kind == CHANGE_UPDATE_BEFORE || kind == CHANGE_UPDATE_AFTER;

	split->from = 0;
	split->to = PG_INT64_MAX;
	split->task = source->task;
	split->other = changes->is_matched || source->changed != NULL ? NULL : source->file->other;
	split->selected = !changes->is_matched ? source->changed :
		is_update ? source->updated : source->single;
	return source->file->is_added == is_added_kind(kind) &&
		(changes->is_matched ? split->selected != NULL : !is_update);
}

bool
changelog_scan_next_split(LakeScan *scan, ScanSplit *split)
{
	ChangelogScan *changes = scan->changes;
	const ChangePart *part = changes->part;

	if (!changes->has_step || changes->before_id != part->before_id ||
		changes->after_id != part->after_id)
		begin_step(scan);
	if (!changes->has_read_ahead && (must_match(changes->plan) || part->kind == CHANGE_DELETE))
		read_ahead(changes);
	if (must_match(changes->plan) && !changes->is_matched)
		match_rows(changes);
	if (changes->next_source == 0)
		changes->informed = NULL;
	while (changes->next_source < changes->plan->file_count)
	{
		if (make_split(changes, changes->next_source++, split))
			return true;
	}
	return false;
}

void
changelog_scan_begin_split(LakeScan *scan, const ScanSplit *split)
{
	ChangelogScan *changes = scan->changes;
	TaskReader *reader = scan->binding.reader;
	ScanSplit	next;

	for (int i = changes->next_source - 1;
		 changes->informed != reader && i < changes->plan->file_count; i++)
	{
		if (make_split(changes, i, &next))
			task_reader_declare(reader, next.task, next.other);
	}
	changes->informed = reader;
	task_reader_advance(reader, split->task);
}

void
changelog_scan_restrict(LakeScan *scan, const ScanSplit *split)
{
	ChangelogScan *changes = scan->changes;

	if (changes->difference == NULL)
		changes->difference =
			scan_difference_create(lake_arena_of(changes->step_context),
								   scan->version.relation);
	task_difference_apply(changes->difference, scan->binding.reader, split->task,
						  split->other);
}
