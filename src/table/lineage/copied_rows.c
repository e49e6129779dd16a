/*
 * Writing and reading the summary entries that describe a commit's copies and updates.
 */
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/roaring/bitmap_build.h"
#include "base/sort.h"
#include "base/text.h"
#include "table/lineage/copied_rows.h"

/* Every metadata file repeats the summaries, so they must stay small. */
#define MAX_POSITIONS_BYTES 400

/* Bounds the time and memory that a summary entry can demand. */
#define MAX_POSITIONS (INT64_C(1) << 27)

COMPARE_BY_STRING(compare_rewritten, RewrittenFile, path);

/* Appends the runs of a bitmap, but stops once the text is too long. */
static void
encode_runs(LakeBuffer *out, const LakeBitmap *positions)
{
	uint64_t	first;

	for (uint64_t next = 0; out->len <= MAX_POSITIONS_BYTES &&
		 bitmap_list(positions, next, &first, 1) > 0;)
	{
		const char *text = lake_printf(out->arena, "%s%llu", next == 0 ? "" : ",",
									   (unsigned long long) first);

		next = first + 1;
		while (bitmap_count_range(positions, next, next + 1024) == 1024)
			next += 1024;
		while (bitmap_contains(positions, next))
			next++;
		if (next > first + 1)
			text = lake_printf(out->arena, "%s-%llu", text, (unsigned long long) next - 1);
		buffer_append(out, text, strlen(text));
	}
}

const char *
copied_rows_encode(LakeArena *arena, RewrittenFile *files, int count)
{
	LakeBuffer	out;

	if (count > MAX_POSITIONS_BYTES)
		return NULL;
	lake_sort(files, (size_t) count, sizeof *files, compare_rewritten);
	buffer_init(&out, arena);
	for (int i = 0; i < count; i++)
	{
		if (files[i].deleted == NULL)
			buffer_append_byte(&out, '*');
		else
			encode_runs(&out, files[i].deleted);
		buffer_append_byte(&out, i + 1 < count ? ';' : '\0');
	}
	return out.len > MAX_POSITIONS_BYTES ? NULL : (const char *) out.data;
}

/*
 * Adds the runs at the start of text to a bitmap, and deducts their size from
 * *budget.  Returns the rest of the text, or NULL if it is invalid.
 */
static const char *
parse_runs(const char *text, LakeBitmap *positions, int64_t *budget)
{
	char	   *end;

	do
	{
		int64_t		first = strtoll(text, &end, 10);
		int64_t		last = *end == '-' ? strtoll(end + 1, &end, 10) : first;

		if (end == text || first < 0 || last < first || last == INT64_MAX ||
			last - first >= *budget)
			return NULL;
		*budget -= last - first + 1;
		for (int64_t position = first; position <= last; position++)
		{
			lake_check_interrupts();
			bitmap_add(positions, (uint64_t) position);
		}
		text = end + 1;
	} while (*end == ',');
	return end;
}

static int
compare_changed(const void *a, const void *b)
{
	return strcmp((*(const ChangedFile *const *) a)->task->path,
				  (*(const ChangedFile *const *) b)->task->path);
}

/* Returns CopiedRows.deleted. */
static const LakeBitmap **
parse_positions(LakeArena *arena, const char *text, const ChangePlan *plan)
{
	const LakeBitmap **deleted = lake_alloc_array(arena, (size_t) plan->file_count + 1,
												  sizeof *deleted);
	const ChangedFile **removed = lake_alloc_array(arena, (size_t) plan->file_count + 1,
												   sizeof *removed);
	int64_t		budget = MAX_POSITIONS;
	size_t		count = 0;

	for (int i = 0; i < plan->file_count - plan->added_count; i++)
	{
		if (plan->files[i].other == NULL)
			removed[count++] = &plan->files[i];
	}
	if (count > MAX_POSITIONS_BYTES || strlen(text) > MAX_POSITIONS_BYTES)
		return NULL;
	lake_sort(removed, count, sizeof *removed, compare_changed);
	for (size_t i = 0; i < count; i++)
	{
		LakeBitmap *positions = *text == '*' ? NULL : bitmap_create(arena);

		text = positions == NULL ? text + 1 : parse_runs(text, positions, &budget);
		if (text == NULL || *text++ != (i + 1 < count ? ';' : '\0'))
			return NULL;
		deleted[removed[i] - plan->files] = positions;
	}
	return deleted;
}

/* Returns the least number of copies, given the value of SUMMARY_NEW_RECORDS. */
static int64_t
count_minimum(const char *new_records, const ChangePlan *plan)
{
	int64_t		count;

	if (!text_to_int64(new_records, &count) || count < 0)
		return COPIED_UNKNOWN;
	if (count == 0)
		return COPIED_ALL;
	count = -count;
	for (int i = plan->file_count - plan->added_count; i < plan->file_count; i++)
	{
		const ScanTask *task = plan->files[i].task;

		if (task->delete_count > 0 || ckd_add(&count, count, task->record_count))
			return COPIED_UNKNOWN;
	}
	return count > 0 ? count : COPIED_UNKNOWN;
}

CopiedRows
copied_rows_find(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				 const SnapshotInfo *info,
				 const ChangePlan *plan)
{
	const HistoryOps *history = table->format->history;
	const char *records = snapshot_summary_value(info, SUMMARY_COPIED_RECORDS);
	const char *positions = snapshot_summary_value(info, SUMMARY_DELETED_POSITIONS);
	const char *new_records = snapshot_summary_value(info, SUMMARY_NEW_RECORDS);
	CopiedRows	copied = {.has_steps = new_records != NULL};

	if (snapshot_has_operation(info, "replace") || (records != NULL && strcmp(records, "all") == 0))
		copied.count = COPIED_ALL;
	else if (plan->added_count == 0 || plan->added_count == plan->file_count)
		copied.count = 0;
	else if (records == NULL && copied.has_steps)
		copied.count = count_minimum(new_records, plan);
	else if (records == NULL)
		copied.count = history->count_copies == NULL ? COPIED_UNKNOWN :
			history->count_copies(arena, table, store, info, plan);
	else if (!text_to_int64(records, &copied.count) || copied.count < 0)
		copied.count = COPIED_UNKNOWN;
	else if (positions != NULL)
		copied.deleted = parse_positions(arena, positions, plan);
	return copied;
}
