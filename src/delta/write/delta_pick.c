/*
 * Planning a cherry-pick of Delta versions that have been rolled back.
 */
#include "base/json_token.h"
#include "base/roaring/bitmap_build.h"
#include "data/conflict/recorded_reads.h"
#include "delta/read/delta_history.h"
#include "delta/write/delta_evolve.h"
#include "delta/write/delta_pick.h"
#include "delta/write/overwrite_filter.h"

const char *
delta_newer_constraint(const DeltaTable *head, const DeltaTable *earlier)
{
	const Properties *constraints = head->definition->constraints;

	for (int i = 0; i < constraints->count; i++)
	{
		if (properties_get(earlier->definition->constraints, constraints->items[i].key) == NULL)
			return constraints->items[i].value;
	}
	return NULL;
}

/* Does the commit bring back rows of other versions?  Their fate is recorded under those. */
static bool
repeats_rows(LakeArena *scratch, const CommitSummary *commit)
{
	int64_t		target;

	return commit_info_restores(commit->info, &target) ||
		commit_info_version(scratch, commit->info, SUMMARY_SOURCE_ID, 1) >= 0 ||
		commit_info_version(scratch, commit->info, SUMMARY_REVERTED_ID, 1) >= 0;
}

/* Adds the versions after "lowest" that a commit may have reverted to a set. */
static void
add_reverted(LakeArena *scratch, LakeBitmap *reverted, LakeBytes info, int64_t lowest,
			 int64_t version)
{
	int64_t		first = version;
	int64_t		last = -1;
	int64_t		other;

	for (int i = 1; (other = commit_info_version(scratch, info, SUMMARY_REVERTED_ID, i)) >= 0; i++)
	{
		int64_t		through = commit_info_version(scratch, info, SUMMARY_REVERTED_THROUGH_ID, i);

		bitmap_add(reverted, (uint64_t) other);
		first = other < first ? other : first;
		last = through > last ? through : last;
	}
	for (other = first > lowest ? first : lowest; other <= last && other < version; other++)
	{
		lake_check_interrupts();
		bitmap_add(reverted, (uint64_t) other);
	}
}

/*
 * Returns an obstacle unless a restore has undone all of the versions.  Absent files prove
 * nothing, since a compaction may have moved the rows.  This walks back from head, and follows
 * each restore to its target.
 */
static const char *
check_undone(LakeArena *arena, ObjectStore *store, const DeltaTable *head,
			 const PickRequest *request, const char **hint)
{
	LakeArena  *scratch = lake_arena_create(arena, "Delta commit");
	LakeBitmap *reverted = bitmap_create(arena);	/* by later commits */
	int64_t		at = request->target_id;
	CommitSummary commit;

	while (at > request->source_id && delta_summarize(scratch, head, store, at, &commit) &&
		   !commit_info_picks(scratch, commit.info, request->first_id, request->source_id))
	{
		int64_t		target;
		bool		is_restore = commit_info_restores(commit.info, &target);

		if (is_restore && bitmap_contains(reverted, (uint64_t) at))
			return "A later restore has been reverted, so the version's rows might be duplicated.";
		if (is_restore && target < 0)
		{
			*hint = HINT_PICK_FORCE;
			return request->is_forced ? NULL :
				"A later restore has an unknown target, so the version's rows might be duplicated.";
		}
		add_reverted(scratch, reverted, commit.info, request->first_id, at);
		at = is_restore && target < at ? target : at - 1;
		lake_arena_reset(scratch);
	}
	if (at < request->first_id)
		return NULL;
	*hint = HINT_PICK_REVERTED;
	return at > request->source_id ? "The version has already been cherry-picked." :
		"The version has not been rolled back, so its rows would be duplicated.";
}

/*
 * Returns a value of SUMMARY_READS for another engine's overwrite.  schema is NULL if the names in
 * its predicate may mean other columns by now.
 */
static const char *
describe_overwrite(LakeArena *arena, const LakeSchema *schema, LakeBytes parameters)
{
	LakeBytes	predicate = commit_info_member(parameters, "predicate");
	ChangeRead	read = {.is_update = true, .isolation = CHANGE_SERIALIZABLE};
	const ChangeSet changes = {.read_count = 1, .reads = &read};

	if (schema == NULL || predicate.len == 0 || predicate.data[0] != '"')
		return RECORDED_ANY_FILTER;
	read.filter = overwrite_filter_parse(arena, schema,
										 token_cstring(arena, predicate, "predicate"));
	return recorded_reads_encode(arena, &changes, RECORDED_MAX_SIZE);
}

/*
 * Returns what a version's statements read, or NULL.  Other engines record only whether they
 * did.  That matters for an upsert that only inserted, since no removed row can show a conflict.
 */
static const char *
find_reads(LakeArena *arena, const LakeSchema *schema, const CommitSummary *commit)
{
	LakeBytes	summary = commit_info_member(commit->info, DELTA_SUMMARY_MEMBER);
	LakeBytes	parameters = commit_info_member(commit->info, "operationParameters");
	LakeBytes	entry = commit_info_member(summary, SUMMARY_READS);

	if (entry.data != NULL)
		return (const char *) json_string(json_parse(arena, entry, SUMMARY_READS),
										  SUMMARY_READS).data;

	/* An overwrite would also have removed rows that have arrived since. */
	if (commit_info_member(summary, "replace-partitions").data != NULL)
		return RECORDED_ANY_FILTER;
	if (token_is(commit_info_member(parameters, "mode"), "\"Overwrite\""))
		return describe_overwrite(arena, schema, parameters);
	if (commit->changes_data && commit->adds_rows && !commit->removes_rows &&
		(token_is(commit_info_member(commit->info, "isBlindAppend"), "false") ||
		 token_is(commit_info_member(commit->info, "operation"), "\"MERGE\"")))
		return RECORDED_ANY_FILTER;
	return NULL;
}

static bool
accepts_files(LakeArena *arena, ObjectStore *store, const DeltaTable *head, int64_t version)
{
	const DeltaTable *source = delta_get_version(arena, head, store, version);

	return definition_reads_files_of(arena, head->definition, source->definition) &&
		delta_newer_constraint(head, source) == NULL;
}

void
delta_plan_pick(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				const PickRequest *request, PickPlan *plan)
{
	LakeArena  *scratch = lake_arena_create(arena, "Delta cherry-pick");
	const DeltaTable *head = delta_table(table);
	const LakeSnapshot *base = table_find_snapshot(scratch, table, store, request->first_id - 1);
	bool		keeps_schema = base != NULL && base->schema != NULL &&
		lake_schema_equal(base->schema, table->schema);

	plan->first_id = request->first_id;
	plan->base_id = request->first_id - 1;
	plan->has_base = base != NULL;
	lake_array_init(&plan->reads, arena);
	if (request->first_id > request->source_id)
	{
		plan->obstacle = "The range ends before it begins.";
		plan->hint = HINT_PICK_RANGE;
	}
	else
		plan->obstacle = check_undone(scratch, store, head, request, &plan->hint);
	for (int64_t id = request->first_id; id <= request->source_id && plan->obstacle == NULL; id++)
	{
		CommitSummary commit;
		const char *reads;

		lake_arena_reset(scratch);
		if (!delta_summarize(scratch, head, store, id, &commit))
			plan->obstacle = lake_printf(arena, "Version %lld has expired.", (long long) id);
		else if (repeats_rows(scratch, &commit))
			plan->obstacle = lake_printf(arena,
										 "Version %lld is a restore, revert or cherry-pick, whose "
										 "rows come from another version.", (long long) id);
		else
		{
			keeps_schema = keeps_schema && !commit.changes_definition;
			reads = find_reads(scratch, keeps_schema ? table->schema : NULL, &commit);
			if (reads != NULL)
				lake_array_append(&plan->reads, lake_strdup(arena, reads));
		}
		if (plan->obstacle == NULL && request->first_id == request->source_id &&
			commit.adds_rows && !commit.removes_rows && accepts_files(scratch, store, head, id))
			plan->method = PICK_FILES;
	}
	lake_arena_destroy(scratch);
}
