/*
 * Assigning row ids in Delta tables that have the feature rowTracking.
 *
 * The rows of each new file are numbered from the table's high water mark.  Every
 * commit attempt does this again, so concurrent writers never share ids.  Rows that
 * we copy or update get new ids too.  The protocol allows that if the commit says so.
 *
 * Delta protocol, "Writer Requirements for Row Tracking".
 */
#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/text.h"
#include "delta/log/file_stats.h"
#include "delta/write/row_tracking.h"

/* Returns the highest row id that has been assigned, or -1. */
static int64_t
high_water_mark(LakeArena *arena, const DeltaTable *table)
{
	LakeBytes	configuration = {0};
	LakeBytes	mark = {0};
	int64_t		highest;

	if (table->row_domain.data == NULL)
		return -1;
	(void) json_scan_member(table->row_domain, "configuration", &configuration);
	(void) json_scan_member(token_string(arena, configuration, "configuration"), "rowIdHighWaterMark", &mark);
	highest = token_int64(mark, "rowIdHighWaterMark");
	if (highest < -1)
		lake_throw(LAKE_ERROR_CORRUPT, "row id high water mark of the Delta table is negative");
	return highest;
}

void
row_tracking_assign(DeltaUpdates *updates, const DeltaTable *head)
{
	size_t		count;
	DeltaAction *const *actions = delta_updates_actions(updates, &count);
	int64_t		before;
	int64_t		highest;

	updates->tracks_rows = definition_tracks_rows(head->definition);
	if (!updates->tracks_rows || definition_is_enabled(head->definition, "delta.rowTrackingSuspended"))
		return;
	highest = before = high_water_mark(updates->arena, head);
	for (size_t i = 0; i < count; i++)
	{
		DeltaAction *action = actions[i];
		int64_t		rows;

		if (action->uri == NULL || action->kind != ACTION_ADD || action->row_ids.is_assigned)
			continue;
		lake_check_interrupts();
		rows = stats_row_count(action->stats);
		if (rows < 0)
			lake_throw(LAKE_ERROR_UNSUPPORTED, "cannot restore a file without statistics to a Delta table with row tracking");
		if (highest >= INT64_MAX - rows)
			lake_throw(LAKE_ERROR_LIMIT, "Delta table has run out of row ids");
		action->row_ids = (RowIds) {true, highest + 1, updates->version};
		highest += rows;
	}
	if (highest > before)
		updates->row_domain =
			text_as_bytes(lake_printf(updates->arena,
									  "{\"domain\":\"" DELTA_ROW_DOMAIN "\",\"configuration\":\"{\\\"rowIdHighWaterMark\\\":%lld}\",\"removed\":false}",
									  (long long) highest));
}
