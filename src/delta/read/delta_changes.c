/*
 * Planning the changes of consecutive commits from their actions.
 *
 * A commit alone does not show its changes.  A remove action can lack the file's size, partition
 * and statistics, and an add action can repeat a live file.  So we index the files of the first
 * version, and keep that index up to date with each commit.
 */
#include "base/bytes_map.h"
#include "delta/read/delta_changes.h"
#include "delta/read/delta_scan.h"
#include "delta/read/delta_table.h"
#include "table/lineage/change_plan.h"

/* The index is rebuilt instead of following more commits than this to reach a step. */
#define MAX_SKIPPED_COMMITS 100

/* It is also rebuilt once it has seen this many actions, plus twice its first size. */
#define MIN_ACTIONS_FOR_REBUILD 10000

/* ChangeSeries.state: the live files of one version */
typedef struct FileIndex
{
	LakeArena  *holder;			/* owns the rest, and pins the first version */
	int64_t		version;		/* -1 if the index is invalid */
	BytesPool	pool;
	BytesMap	by_key;			/* logical_file_key() -> DeltaFileSource,
								 * which is zeroed once the file is removed */
	int64_t		actions_left;	/* until it is rebuilt */
} FileIndex;

/* The files that some commits mention, as they were before and after them */
typedef struct Mentioned
{
	LAKE_ARRAY(DeltaFileSource) old;
	LAKE_ARRAY(DeltaFileSource) new;
} Mentioned;

/* Finds or adds a file. */
static DeltaFileSource *
enter_file(FileIndex *index, LakeBytes key)
{
	DeltaFileSource *source = bytes_map_find(&index->by_key, key);

	if (source == NULL)
	{
		source = lake_alloc(index->holder, sizeof *source);
		bytes_map_add(&index->by_key, bytes_pool_copy(&index->pool, key), source);
	}
	return source;
}

static void
build_index(FileIndex *index, const ChangeSeries *series, LakeArena *scratch, int64_t version)
{
	LakeArena  *keys = lake_arena_create(scratch, "Delta file");
	const DeltaTable *table;

	index->version = -1;
	lake_arena_reset(index->holder);
	bytes_pool_init(&index->pool, index->holder);
	bytes_map_init(&index->by_key, index->holder);
	table = delta_get_version(index->holder, delta_table(series->table), series->store, version);
	table = delta_with_files(scratch, table, series->store);
	for (int i = 0; i < table->file_count; i++)
	{
		lake_check_interrupts();
		enter_file(index, delta_file_key(keys, &table->files[i]))->file = &table->files[i];
		lake_arena_reset(keys);
	}
	index->actions_left = MIN_ACTIONS_FOR_REBUILD + 2 * (int64_t) table->file_count;
	index->version = version;
}

/*
 * Advances the index to a later version, and lists the files that this affects, in scratch.
 * Returns false, without a change, if a commit is missing or changes the table's definition.
 */
static bool
apply_commits(FileIndex *index, const ChangeSeries *series, LakeArena *scratch, int64_t version,
			  Mentioned *mentioned)
{
	const DeltaLog *log = &delta_table(series->table)->log;
	LogReplay	replay;

	lake_array_init(&mentioned->old, scratch);
	lake_array_init(&mentioned->new, scratch);
	replay_init(&replay, scratch, series->store, log, FILE_ACTIONS);
	if (replay_add_commits(&replay, index->version + 1, version) >= 0 ||
		replay.metadata.data != NULL || replay.protocol.data != NULL)
		return false;
	index->version = -1;
	for (size_t i = 0; i < replay.actions.count; i++)
	{
		const DeltaAction *action = &replay.actions.items[i];
		DeltaFileSource *source = enter_file(index, action_key(scratch, log->location, action));
		DeltaAction *copy;

		lake_check_interrupts();
		if (source->file != NULL || source->action != NULL)
			lake_array_append(&mentioned->old, *source);
		*source = (DeltaFileSource) {0};
		if (action->kind != ACTION_ADD)
			continue;
		source->action = copy = lake_alloc(index->holder, sizeof *copy);
		*copy = action_copy(&index->pool, action);
		lake_array_append(&mentioned->new, *source);
	}
	index->actions_left -= (int64_t) replay.actions.count;
	index->version = version;
	return true;
}

/* Returns the series' index at a version. */
static FileIndex *
index_at(ChangeSeries *series, LakeArena *scratch, int64_t version)
{
	FileIndex  *index = series->state;
	Mentioned	skipped;

	if (index == NULL)
	{
		index = lake_alloc(series->arena, sizeof *index);
		index->holder = lake_arena_create(series->arena, "Delta file index");
		index->version = -1;
		series->state = index;
	}
	if (index->version < 0 || index->version > version || index->actions_left < 0 ||
		version - index->version > MAX_SKIPPED_COMMITS ||
		!apply_commits(index, series, scratch, version, &skipped))
		build_index(index, series, scratch, version);
	return index;
}

static const ScanPlan *
plan_sources(LakeArena *arena, const ChangeSeries *series, const LakeSnapshot *snapshot,
			 const DeltaFileSource *sources, size_t count)
{
	const DeltaTable *version = delta_get_version(arena, delta_table(series->table), series->store,
												  snapshot->id);

	return delta_plan_files(arena, delta_table_part(arena, version, sources, count),
							series->predicate);
}

const ChangePlan *
delta_plan_step(LakeArena *arena, ChangeSeries *series, const LakeSnapshot *before,
				const LakeSnapshot *after)
{
	const ChangePlan *plan = NULL;

	if (before != NULL && after != NULL && after->id == before->id + 1 &&
		after->id <= delta_committed_version(delta_table(series->table)))
	{
		LakeArena  *scratch = lake_arena_create(arena, "Delta commit");
		Mentioned	mentioned;

		if (apply_commits(index_at(series, scratch, before->id), series, scratch, after->id,
						  &mentioned))
		{
			const ScanPlan *old = plan_sources(arena, series, before, mentioned.old.items,
											   mentioned.old.count);
			const ScanPlan *new = plan_sources(arena, series, after, mentioned.new.items,
											   mentioned.new.count);

			plan = change_plan_compare(arena, old, new);
		}
		lake_arena_destroy(scratch);
	}
	return plan != NULL ? plan :
		delta_plan_changes(arena, series->table, series->store, before, after, series->predicate);
}
