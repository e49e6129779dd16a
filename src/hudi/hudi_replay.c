/*
 * What the archived commits of a Hudi table say about its current files.
 *
 * For each file group that has not been replaced, we keep the writes that make up its last
 * slice, and treat them like those of active commits.  A listing cannot take their place:
 *
 * - A slice is identified by the commits to its logs (hudi_plan.c, hudi_conflicts.c).  If
 *   archival hid one, a writer would overlook a conflict and lose an update.
 * - From table version 8, only its completion time tells whether a compaction includes a log.
 * - A commit whose outcome is unknown may have been archived before it is resolved.
 *
 * Hudi does not need its archive, so operators delete parts of it.  A group that has neither
 * a file nor an active commit is ignored, since a missing commit may have replaced it.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/sort.h"
#include "base/text.h"
#include "hudi/hudi_replay.h"
#include "runtime/array.h"

/* Replaced groups are freed when they outnumber the others by this much. */
#define MAX_EXTRA_REPLACED 1024

/* A commit that the archive has */
typedef struct KnownInstant
{
	int64_t		instant;
	int64_t		completed;		/* 0 if unknown */
	bool		is_archived;
	bool		is_in_history;	/* does the LSM archive have it? */
	bool		is_replayed;	/* have we seen its metadata? */
} KnownInstant;

typedef struct ArchivedWrite
{
	struct ArchivedWrite *next;
	HudiWrite	write;
	int64_t		commit;			/* instant of the commit */
	int64_t		named;			/* instant in the file's name */
	int64_t		included_after; /* base files after this instant supersede it */
	bool		is_log;
	char		text[];			/* holds the strings of write */
} ArchivedWrite;

typedef struct ArchivedGroup
{
	ArchivedWrite *writes;		/* NULL if it has been replaced */
	int64_t		base;			/* instant of the newest base file */
} ArchivedGroup;

struct HudiReplay
{
	LakeArena  *arena;
	BytesMap	groups;			/* in an arena of its own, with the groups */
	size_t		replaced_count;
	LAKE_ARRAY(KnownInstant) instants;	/* in order */
};

/* ---- instants ---- */

/* Returns false if the instant is absent.  *position is then where it belongs. */
static bool
locate_instant(const HudiReplay *replay, int64_t instant, size_t *position)
{
	size_t		low = LOWER_BOUND(size_t, i, replay->instants.count,
								  replay->instants.items[i].instant < instant);

	*position = low;
	return low < replay->instants.count && replay->instants.items[low].instant == instant;
}

static KnownInstant
find_instant(const HudiReplay *replay, int64_t instant)
{
	size_t		position;

	return locate_instant(replay, instant, &position) ?
		replay->instants.items[position] : (KnownInstant) {0};
}

/* Finds or adds an instant.  The result is valid until the next call. */
static KnownInstant *
enter_instant(HudiReplay *replay, int64_t instant)
{
	KnownInstant known = {.instant = instant};
	size_t		count = replay->instants.count;
	size_t		position;

	if (!locate_instant(replay, instant, &position))
	{
		lake_array_append(&replay->instants, known);
		memmove(&replay->instants.items[position + 1], &replay->instants.items[position],
				(count - position) * sizeof known);
		replay->instants.items[position] = known;
	}
	return &replay->instants.items[position];
}

static void
advance(int64_t *latest, int64_t instant)
{
	if (instant > *latest)
		*latest = instant;
}

/* ---- groups ---- */

static void
push_write(LakeArena *arena, ArchivedGroup *group, const ArchivedWrite *source)
{
	const char *base_name = source->write.base_name == NULL ? "" : source->write.base_name;
	size_t		path_size = strlen(source->write.path) + 1;
	ArchivedWrite *copy = lake_alloc(arena, sizeof *copy + path_size + strlen(base_name) + 1);

	*copy = *source;
	copy->write.path = strcpy(copy->text, source->write.path);
	copy->write.base_name = strcpy(copy->text + path_size, base_name);
	copy->next = group->writes;
	group->writes = copy;
}

/* Frees the writes that a base file with this instant includes. */
static void
drop_writes(HudiReplay *replay, ArchivedGroup *group, int64_t base)
{
	for (ArchivedWrite **link = &group->writes; *link != NULL;)
	{
		ArchivedWrite *write = *link;

		if (write->included_after >= base)
			link = &write->next;
		else
		{
			*link = write->next;
			lake_free(replay->groups.arena, write);
		}
	}
}

static ArchivedGroup *
add_group(HudiReplay *replay, LakeBytes key)
{
	ArchivedGroup *group = lake_alloc(replay->groups.arena, sizeof *group + key.len);

	bytes_map_add(&replay->groups, (LakeBytes) {memcpy(group + 1, key.data, key.len), key.len},
				  group);
	return group;
}

/* Gives the replay a new map, with copies of the groups that are not replaced. */
static void
copy_groups(HudiReplay *replay, BytesMap source)
{
	bytes_map_init(&replay->groups, lake_arena_create(replay->arena, "Hudi archived file groups"));
	replay->replaced_count = 0;
	for (size_t i = 0; i < source.capacity; i++)
	{
		const ArchivedGroup *group = source.entries[i].value;
		ArchivedGroup *copy;

		if (group == NULL || group->writes == NULL)
			continue;
		lake_check_interrupts();
		copy = add_group(replay, source.entries[i].key);
		*copy = *group;
		copy->writes = NULL;
		for (const ArchivedWrite *write = group->writes; write != NULL; write = write->next)
			push_write(replay->groups.arena, copy, write);
	}
}

HudiReplay *
hudi_replay_create(LakeArena *arena, const HudiReplay *previous)
{
	HudiReplay *replay = lake_alloc(arena, sizeof *replay);

	if (previous != NULL)
		*replay = *previous;
	replay->arena = arena;
	copy_groups(replay, replay->groups);
	lake_array_init(&replay->instants, arena);
	for (size_t i = 0; previous != NULL && i < previous->instants.count; i++)
		lake_array_append(&replay->instants, previous->instants.items[i]);
	return replay;
}

/* ---- adding commits ---- */

/*
 * A write can follow the replacement of its group, if a savepoint delayed its
 * archival or if it ran concurrently.
 */
static ArchivedGroup *
enter_group(HudiReplay *replay, LakeBytes key)
{
	ArchivedGroup *group = bytes_map_find(&replay->groups, key);

	if (group != NULL && group->writes != NULL)
		return group;
	if (group == NULL)
		group = add_group(replay, key);
	else
		replay->replaced_count--;
	*group = (ArchivedGroup) {0};
	return group;
}

static void
add_write(HudiReplay *replay, LakeArena *scratch, const HudiWrite *source, KnownInstant commit)
{
	ArchivedWrite write = {.write = *source, .commit = commit.instant};
	ArchivedGroup *group;
	HudiPath	path;

	/* Commits also list the logs of their failed tasks, but without counts. */
	if (!hudi_path_parse(source->path, &path) ||
		(path.file.is_log && source->rows == 0 && source->deletes == 0))
		return;
	write.is_log = path.file.is_log;
	write.included_after = write.named = path.file.instant;
	if (write.is_log && write.named == commit.instant)
		advance(&write.included_after, commit.completed - 1);
	group = enter_group(replay, hudi_group_key(scratch, path.partition, path.file_id));
	if (write.included_after < group->base)
		return;
	if (!write.is_log)
	{
		group->base = write.named;
		drop_writes(replay, group, group->base);
	}
	push_write(replay->groups.arena, group, &write);
}

/*
 * The group is forgotten rather than hidden.  Its id can be used again, and Hudi
 * archives a replace commit only after cleaning.
 */
static void
add_replacement(HudiReplay *replay, LakeArena *scratch, const HudiReplacement *replaced)
{
	LakeBytes	key = hudi_group_key(scratch, text_as_bytes(replaced->partition),
									 text_as_bytes(replaced->file_id));
	ArchivedGroup *group = bytes_map_find(&replay->groups, key);

	if (group == NULL || group->writes == NULL)
		return;
	drop_writes(replay, group, INT64_MAX);
	if (2 * ++replay->replaced_count > replay->groups.count + MAX_EXTRA_REPLACED)
	{
		LakeArena  *old = replay->groups.arena;

		copy_groups(replay, replay->groups);
		lake_arena_destroy(old);
	}
}

void
hudi_replay_add(HudiReplay *replay, int64_t instant, const HudiCommit *commit)
{
	KnownInstant known = *enter_instant(replay, instant);
	LakeArena  *scratch;

	if (known.is_replayed)
		return;
	enter_instant(replay, instant)->is_archived = true;
	if (commit == NULL)
		return;
	scratch = lake_arena_create(replay->arena, "Hudi archived commit");
	for (size_t i = 0; i < commit->write_count; i++)
	{
		lake_check_interrupts();
		add_write(replay, scratch, &commit->writes[i], known);
	}
	for (size_t i = 0; i < commit->replacement_count; i++)
		add_replacement(replay, scratch, &commit->replacements[i]);
	enter_instant(replay, instant)->is_replayed = true;
	lake_arena_destroy(scratch);
}

bool
hudi_replay_complete(HudiReplay *replay, int64_t instant, int64_t completed)
{
	KnownInstant *known = enter_instant(replay, instant);

	known->is_in_history = true;
	advance(&known->completed, completed);
	return !known->is_archived;
}

size_t
hudi_replay_count_history(const HudiReplay *replay)
{
	size_t		count = 0;

	for (size_t i = 0; i < replay->instants.count; i++)
		count += replay->instants.items[i].is_in_history;
	return count;
}

/* ---- applying the result ---- */

static bool
is_known_commit(const HudiReplay *replay, const HudiTimeline *timeline, int64_t instant)
{
	return find_instant(replay, instant).is_archived ||
		hudi_timeline_find(timeline, instant) != NULL;
}

/*
 * Before table version 8, a log file can be named after a pending compaction, and is
 * renamed if that is unscheduled.
 */
static bool
may_be_renamed(const HudiReplay *replay, const HudiTimeline *timeline, const HudiGroup *listed,
			   const ArchivedWrite *write)
{
	if (!write->is_log || is_known_commit(replay, timeline, write->named))
		return false;
	lake_check_interrupts();
	for (const HudiFile *file = listed->files; file != NULL; file = file->next)
	{
		if (file->instant == write->named)
			return false;
	}
	return true;
}

/* Returns the position of the first active commit that includes an archived one. */
static int
first_including(const HudiTimeline *timeline, int64_t instant)
{
	int			order = 0;

	while (order < timeline->commit_count &&
		   !hudi_timeline_includes(timeline, timeline->commits[order], instant))
		order++;
	return order;
}

static void
set_completion_times(const HudiReplay *replay, HudiFiles *files)
{
	for (size_t i = 0; i < files->by_name.capacity; i++)
	{
		const HudiGroup *group = files->by_name.entries[i].value;

		for (HudiFile *file = group == NULL ? NULL : group->files; file != NULL; file = file->next)
			file->completed = file->is_log ? find_instant(replay, file->instant).completed : 0;
	}
}

void
hudi_replay_apply(const HudiReplay *replay, HudiFiles *files, const HudiTimeline *timeline)
{
	for (size_t i = 0; i < replay->groups.capacity; i++)
	{
		const ArchivedGroup *group = replay->groups.entries[i].value;
		const HudiGroup *listed;

		if (group == NULL)
			continue;
		lake_check_interrupts();
		listed = bytes_map_find(&files->by_name, replay->groups.entries[i].key);
		if (listed == NULL)
			continue;
		for (const ArchivedWrite *write = group->writes; write != NULL; write = write->next)
		{
			int			order = first_including(timeline, write->commit);

			if (order < timeline->commit_count && !may_be_renamed(replay, timeline, listed, write))
				hudi_files_add_write(files, &write->write, order);
		}
	}
	set_completion_times(replay, files);
}
