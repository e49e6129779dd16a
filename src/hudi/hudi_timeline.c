/*
 * The active timeline of a Hudi table.
 *
 * A completed action is a file named instant.kind or, from table version 8,
 * instant_completion.kind.  Names that end in "requested" or "inflight" mark the
 * earlier states.  Hudi technical specification, "Timeline".
 */
#include <string.h>

#include "base/hash.h"
#include "base/sort.h"
#include "base/text.h"
#include "hudi/hudi_timeline.h"

#define DIGITS "0123456789"

int64_t
hudi_instant_parse(const char *text, size_t len)
{
	int64_t		instant = 0;

	if (len == 0 || len > 17)
		return HUDI_NO_INSTANT;
	for (size_t i = 0; i < len; i++)
	{
		if (text[i] < '0' || text[i] > '9')
			return HUDI_NO_INSTANT;
		instant = instant * 10 + (text[i] - '0');
	}
	return len == 14 ? instant * 1000 : instant;
}

int64_t
hudi_instant_time(int64_t instant)
{
	int64_t		date = instant / 1000000000;
	int64_t		time = instant % 1000000000;
	int			month = (int) (date / 100 % 100);

	if (month < 1 || month > 12)
		return 0;
	return ((text_days_from_civil(date / 10000, month,
								  1) + date % 100 - 1) * 24 + time / 10000000) * 3600000 +
		time / 100000 % 100 * 60000 + time % 100000;
}

int64_t
hudi_instant_at(int64_t time_ms)
{
	int64_t		time = (time_ms % 86400000 + 86400000) % 86400000;
	int64_t		year;
	int			month;
	int			day;

	text_civil_from_days((time_ms - time) / 86400000, &year, &month, &day);
	return (year * 10000 + month * 100 + day) * 1000000000 + time / 3600000 * 10000000 +
		time / 60000 % 60 * 100000 + time % 60000;
}

static bool
is_commit(const HudiAction *action)
{
	return action->kind != NULL && (strcmp(action->kind, "commit") == 0 ||
									strcmp(action->kind, "deltacommit") == 0 ||
									strcmp(action->kind, "replacecommit") == 0);
}

uint64_t
hudi_entry_version(const LakeListEntry *entry)
{
	uint64_t	hash = hash_xxh64(&entry->size, sizeof entry->size, (uint64_t) entry->modified_ms);

	return entry->etag == NULL ? hash : hash_xxh64(entry->etag, strlen(entry->etag), hash);
}

/* Returns false if the entry is not a file of the timeline. */
static bool
parse_action(LakeArena *arena, const LakeListEntry *entry, HudiAction *action)
{
	const char *name = entry->name;
	size_t		len = strspn(name, DIGITS);
	size_t		completion_len = name[len] == '_' ? strspn(name + len + 1, DIGITS) : 0;
	size_t		dot = completion_len == 0 ? len : len + 1 + completion_len;
	const char *state = strrchr(name, '.');
	bool		is_pending;

	if (entry->is_directory || len == 0 || name[dot] != '.' ||
		name[dot + strspn(name + dot, "abcdefghijklmnopqrstuvwxyz.")] != '\0')
		return false;
	is_pending = strcmp(state, ".requested") == 0 || strcmp(state, ".inflight") == 0;
	if (!is_pending && state != name + dot)
		return false;
	action->file_name = lake_strdup(arena, name);
	action->file_size = (int64_t) entry->size;
	action->file_version = hudi_entry_version(entry);
	action->kind = is_pending ? NULL : action->file_name + dot + 1;
	action->instant = hudi_instant_parse(name, len);
	action->completed = completion_len == 0 ? action->instant :
		hudi_instant_parse(name + len + 1, completion_len);
	action->written_ms = entry->modified_ms;
	action->order = -1;
	if (action->instant == HUDI_NO_INSTANT || action->completed == HUDI_NO_INSTANT)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Hudi instant \"%s\" has more than 17 digits, which is not supported",
				   name);
	return true;
}

/* Orders actions by instant, with a commit before the other files of its instant. */
static int
compare_instants(const void *left, const void *right)
{
	const HudiAction *a = left;
	const HudiAction *b = right;

	if (a->instant != b->instant)
		return a->instant < b->instant ? -1 : 1;
	return is_commit(a) != is_commit(b) ? is_commit(b) - is_commit(a) :
		strcmp(a->file_name, b->file_name);
}

static int
compare_completions(const void *left, const void *right)
{
	const HudiAction *a = *(const HudiAction *const *) left;
	const HudiAction *b = *(const HudiAction *const *) right;

	if (a->completed != b->completed)
		return a->completed < b->completed ? -1 : 1;
	return (a->instant > b->instant) - (a->instant < b->instant);
}

/* Archival can pass over commits that have a savepoint, and so leave gaps. */
static int64_t
find_first_active(const HudiAction *actions, int count)
{
	int64_t		first = HUDI_NO_INSTANT;

	for (int i = 0; i < count; i++)
	{
		bool		has_savepoint = false;

		if (!is_commit(&actions[i]))
			continue;
		first = actions[i].instant;
		for (int j = i + 1; j < count && actions[j].instant == first; j++)
			has_savepoint |= strstr(actions[j].file_name, ".savepoint") != NULL;
		if (!has_savepoint)
			break;
	}
	return first;
}

/* Without a completion time, a commit's time is that of the first file of its instant. */
static int64_t
first_written(const HudiAction *actions, int count)
{
	int64_t		first = actions[0].written_ms;

	for (int i = 1; i < count && actions[i].instant == actions[0].instant; i++)
	{
		if (actions[i].written_ms < first)
			first = actions[i].written_ms;
	}
	return first;
}

/* Is it a file of a write that changes rows?  A clustering's inflight file is empty. */
static bool
is_pending_write(const HudiAction *action)
{
	const char *suffix = strchr(action->file_name, '.');

	return strcmp(suffix, ".commit.requested") == 0 ||
		strcmp(suffix, ".deltacommit.requested") == 0 ||
		(strcmp(suffix, ".replacecommit.inflight") == 0 && action->file_size > 0);
}

/* Returns the oldest unfinished write that precedes a commit without a completion time, or NULL. */
static const HudiAction *
find_overtaken(const HudiAction *actions, int count)
{
	const HudiAction *pending = NULL;
	int64_t		committed = HUDI_NO_INSTANT;

	for (int i = 0; i < count; i++)
	{
		if (is_commit(&actions[i]))
		{
			if (pending != NULL && strchr(actions[i].file_name, '_') == NULL)
				return pending;
			committed = actions[i].instant;
		}
		else if (pending == NULL && actions[i].instant != committed &&
				 is_pending_write(&actions[i]))
			pending = &actions[i];
	}
	return NULL;
}

const HudiTimeline *
hudi_timeline_create(LakeArena *arena, const LakeListEntry *entries, size_t count)
{
	HudiTimeline *timeline = lake_alloc(arena, sizeof *timeline);
	HudiAction *actions = lake_alloc_array(arena, count + 1, sizeof *actions);
	HudiAction **commits = lake_alloc_array(arena, count + 1, sizeof *commits);
	const HudiAction *overtaken;
	int			found = 0;

	for (size_t i = 0; i < count; i++)
		found += parse_action(arena, &entries[i], &actions[found]);
	lake_sort(actions, (size_t) found, sizeof *actions, compare_instants);
	timeline->first_active = find_first_active(actions, found);
	overtaken = find_overtaken(actions, found);
	timeline->overtaken = overtaken == NULL ? INT64_MAX : overtaken->instant;
	for (int i = 0; i < found; i++)
	{
		HudiAction *action = &actions[timeline->action_count];

		if (actions[i].kind == NULL && actions[i].instant >= timeline->first_active &&
			&actions[i] != overtaken)
			continue;
		*action = actions[i];
		timeline->action_count++;
		if (!is_commit(action))
			continue;
		if (action > actions && action[-1].instant == action->instant)
			lake_throw(LAKE_ERROR_CORRUPT, "Hudi timeline has two commits at instant %lld",
					   (long long) action->instant);
		if (action->completed == action->instant)
			action->written_ms = first_written(&actions[i], found - i);
		commits[timeline->commit_count++] = action;
	}
	lake_sort(commits, (size_t) timeline->commit_count, sizeof *commits, compare_completions);
	for (int i = 0; i < timeline->commit_count; i++)
		commits[i]->order = i;
	timeline->actions = actions;
	timeline->commits = commits;
	return timeline;
}

/* Returns the first action with this instant, or NULL. */
static const HudiAction *
find_action(const HudiTimeline *timeline, int64_t instant)
{
	int			low = LOWER_BOUND(int, i, timeline->action_count,
								  timeline->actions[i].instant < instant);

	return low < timeline->action_count && timeline->actions[low].instant == instant ?
		&timeline->actions[low] : NULL;
}

const HudiAction *
hudi_timeline_find(const HudiTimeline *timeline, int64_t instant)
{
	const HudiAction *action = find_action(timeline, instant);

	return action != NULL && action->order >= 0 ? action : NULL;
}

bool
hudi_timeline_includes(const HudiTimeline *timeline, const HudiAction *head, int64_t instant)
{
	const HudiAction *action = find_action(timeline, instant);

	if (action != NULL)
		return action->order >= 0 && action->order <= head->order;

	/*
	 * Only completed commits are archived.  A rollback deletes the files of
	 * others.
	 */
	return instant >= 0 && instant < timeline->first_active && instant < head->instant;
}
