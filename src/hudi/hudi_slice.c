/*
 * File slices: the files that make up a file group in one snapshot.
 *
 * A slice is the newest committed base file, and the log files that it does not
 * include.  Hudi technical specification, "Snapshot Queries".
 *
 * A listing alone would give a partial result after the cleaner has run, so the
 * commits serve as a check.  The snapshot's own commits name files that must
 * exist, and so do the archived ones; see hudi_replay.c.  The archive can be
 * incomplete, and has only a group's last slice.  For other files, the evidence is a
 * later commit that changed or replaced them, since the cleaner deletes no others,
 * or a later log that refers to them.
 */
#include <string.h>

#include "base/sort.h"
#include "hudi/hudi_slice.h"

const char *
hudi_slice_location(LakeArena *arena, const HudiSlice *slice, const HudiFile *file)
{
	return hudi_file_location(arena, slice->table->base.location, slice->group, file);
}

static bool
includes(const HudiSlice *slice, int64_t instant)
{
	return hudi_timeline_includes(slice->table->timeline, slice->snapshot->commit, instant);
}

static bool
is_recorded(const HudiSlice *slice, const HudiFile *file)
{
	return file->recorded_at <= slice->snapshot->commit->order;
}

/* A commit that lists its files excludes those that failed tasks left behind. */
static bool
is_committed_base(const HudiSlice *slice, const HudiFile *file)
{
	const HudiAction *commit = hudi_timeline_find(slice->table->timeline, file->instant);

	return !file->is_log && includes(slice, file->instant) &&
		(is_recorded(slice, file) || commit == NULL ||
		 !slice->table->snapshots[commit->order].has_metadata);
}

/*
 * Before table version 8, a log file is named after the base file that it follows,
 * which can be that of a pending compaction.  Its blocks tell who wrote them.
 */
static bool
follows_base(const HudiSlice *slice, const HudiFile *log)
{
	int64_t		base = slice->base == NULL ? HUDI_NO_INSTANT : slice->base->instant;
	const HudiAction *commit;

	if (!log->is_log || (log->size < 0 && !is_recorded(slice, log)))
		return false;
	if (!slice->table->config->has_completion_times)
		return log->instant >= base && log->instant <= slice->snapshot->commit->instant;
	commit = hudi_timeline_find(slice->table->timeline, log->instant);
	return includes(slice, log->instant) &&
		(log->instant >= base || (commit != NULL ? commit->completed : log->completed) > base);
}

static int
compare_files(const void *left, const void *right)
{
	const HudiFile *a = *(const HudiFile *const *) left;
	const HudiFile *b = *(const HudiFile *const *) right;

	if (a->instant != b->instant)
		return a->instant < b->instant ? -1 : 1;
	if (a->version != b->version)
		return a->version < b->version ? -1 : 1;
	return strcmp(a->token, b->token);
}

/* Failed tasks can leave base files with the same instant as the recorded one. */
static bool
supersedes(const HudiSlice *slice, const HudiFile *file, const HudiFile *other)
{
	if (file->instant == other->instant && is_recorded(slice, file) != is_recorded(slice, other))
		return is_recorded(slice, file);
	return compare_files(&file, &other) > 0;
}

/* ---- checks ---- */

[[noreturn]] static void
throw_cleaned(LakeArena *arena, const HudiSlice *slice, const char *name)
{
	lake_throw_hint(LAKE_ERROR_MISSING,
					"If this is an old commit, Hudi's cleaner may have deleted its files, so read a newer one. Otherwise restore the file.",
					"files of Hudi commit %lld have been cleaned or lost, such as \"%s\"",
					(long long) slice->snapshot->base.id,
					hudi_slice_location(arena, slice, &(HudiFile) {.name = name}));
}

static bool
is_truncated(const HudiSlice *slice, const HudiFile *log)
{
	for (const HudiAppend *append = log->appends; append != NULL; append = append->next)
	{
		if (append->order <= slice->snapshot->commit->order && (uint64_t) log->size < append->end)
			return true;
	}
	return is_recorded(slice, log) && log->size < log->recorded_size;
}

static void
check_file(LakeArena *arena, const HudiSlice *slice, const HudiFile *file)
{
	if (file->size < 0)
		throw_cleaned(arena, slice, file->name);
	if (file->is_log && is_truncated(slice, file))
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi log file \"%s\" is truncated",
				   hudi_slice_location(arena, slice, file));
	if (!file->is_log && strcmp(strrchr(file->name, '.'), ".parquet") != 0)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "Hudi base files in format \"%s\" are not supported",
				   strrchr(file->name, '.') + 1);
}

/* From table version 8, a log file has the instant of the commit that wrote it. */
static bool
is_unread_log(const HudiSlice *slice, int64_t instant)
{
	if (slice->table->reads_logs || !slice->table->config->has_completion_times ||
		slice->base == NULL)
		return false;
	lake_check_interrupts();
	for (const HudiFile *file = slice->group->files; file != NULL; file = file->next)
	{
		if (file->is_log && file->instant == instant)
			return true;
	}
	return false;
}

/* Did a later commit change or replace a slice that is gone? */
static bool
is_cleaned(const HudiSlice *slice)
{
	const HudiGroup *group = slice->group;
	int64_t		newest = HUDI_NO_INSTANT;

	for (const HudiFile *file = group->files; file != NULL; file = file->next)
	{
		if (file->size >= 0 && file->instant > newest && includes(slice, file->instant))
			newest = file->instant;
	}
	for (const HudiSuccessor *successor = group->successors; successor != NULL;
		 successor = successor->next)
	{
		if (successor->previous > newest && includes(slice, successor->previous) &&
			!is_unread_log(slice, successor->previous))
			return true;
	}

	/* After a savepoint, the commit that created the group may be archived. */
	return group->replaced_at != HUDI_NEVER && group->files == NULL &&
		slice->snapshot->commit->instant >= slice->table->timeline->first_active;
}

void
hudi_slice_check(LakeArena *arena, const HudiSlice *slice)
{
	if (slice->base != NULL)
		check_file(arena, slice, slice->base);
	for (int i = 0; i < slice->log_count; i++)
		check_file(arena, slice, slice->logs[i]);
	if (is_cleaned(slice))
		throw_cleaned(arena, slice, slice->group->file_id);
}

void
hudi_slice_require_base(LakeArena *arena, const HudiSlice *slice, int64_t instant)
{
	if ((slice->base == NULL || slice->base->instant < instant) && includes(slice, instant))
		throw_cleaned(arena, slice, slice->group->file_id);
}

bool
hudi_slice_find(LakeArena *arena, const HudiTable *table, const HudiSnapshot *snapshot,
				const HudiGroup *group,
				HudiSlice *slice)
{
	size_t		logs = 0;

	*slice = (HudiSlice) {.table = table, .snapshot = snapshot, .group = group};
	if (group->replaced_at <= snapshot->commit->order)
		return false;
	for (const HudiFile *file = group->files; file != NULL; file = file->next)
	{
		logs += file->is_log && table->reads_logs;
		if (is_committed_base(slice, file) &&
			(slice->base == NULL || supersedes(slice, file, slice->base)))
			slice->base = file;
	}
	if (logs > 0)
	{
		slice->logs = lake_alloc_array(arena, logs, sizeof *slice->logs);
		for (const HudiFile *file = group->files; file != NULL; file = file->next)
		{
			if (follows_base(slice, file))
				slice->logs[slice->log_count++] = file;
		}
		lake_sort(slice->logs, (size_t) slice->log_count, sizeof *slice->logs, compare_files);
	}
	return slice->base != NULL || slice->log_count > 0 || is_cleaned(slice);
}

/* Did the commit at position order complete between the two snapshots? */
static bool
separates(int order, const HudiSnapshot *a, const HudiSnapshot *b)
{
	return (order <= a->commit->order) != (order <= b->commit->order);
}

/*
 * Equal lists of files are not enough.  Before table version 8, a commit can append to a log
 * file, and the cleaner may have deleted the files in which the slices differed.
 */
bool
hudi_slice_is_shared(LakeArena *arena, const HudiSlice *slice, const HudiSnapshot *other)
{
	const HudiTable *table = slice->table;
	int			order = slice->snapshot->commit->order;
	int			first = order < other->commit->order ? order : other->commit->order;
	HudiSlice	twin;

	if (!hudi_slice_find(arena, table, other, slice->group, &twin) || twin.base != slice->base ||
		twin.log_count != slice->log_count)
		return false;
	for (const HudiSuccessor *next = slice->group->successors; next != NULL; next = next->next)
	{
		if (separates(next->order, slice->snapshot, other))
			return false;
	}
	for (int i = 0; i < slice->log_count; i++)
	{
		if (twin.logs[i] != slice->logs[i] ||
			separates(slice->logs[i]->recorded_at, slice->snapshot, other))
			return false;
		for (const HudiAppend *next = slice->logs[i]->appends; next != NULL; next = next->next)
		{
			if (separates(next->order, slice->snapshot, other))
				return false;
		}
	}

	/* A commit that does not list its files may have appended to any log. */
	for (int i = first + 1; slice->log_count > 0 && separates(i, slice->snapshot, other); i++)
	{
		if (!table->snapshots[i].has_metadata)
			return false;
	}
	return true;
}
