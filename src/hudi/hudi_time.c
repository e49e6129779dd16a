/*
 * The times of Hudi commits.
 *
 * Writers use their local time unless the table says otherwise, and do not record
 * their zone.  But a writer creates a file of the timeline right after it has read
 * the clock, so the file's modification time reveals the offset.  It can differ
 * between commits, because of daylight saving time or another writer.
 *
 * Copying a table resets the modification times.  A copied file can suggest an
 * offset by chance, so an adjacent commit has to confirm it.
 */
#include <stdckdint.h>
#include <stdlib.h>

#include "base/text.h"
#include "hudi/hudi_time.h"
#include "table/format.h"

#define MINUTE			INT64_C(60000)
#define NO_OFFSET		INT64_MIN

/* How far a modification time may be from the instant.  No zone is close to UTC. */
#define UTC_TOLERANCE	(10 * MINUTE)
#define ZONE_TOLERANCE	(MINUTE / 2)

static int64_t
observed_offset(const HudiAction *commit)
{
	/* The zones that are not a whole number of hours from UTC, in minutes */
	static const int fractional[] = {-570, -210, -150, 210, 270, 330, 345, 390, 525, 570, 630, 765,
	825};
	int64_t		difference;
	int64_t		hours;

	if (ckd_sub(&difference, hudi_instant_time(commit->completed), commit->written_ms) ||
		difference < HUDI_MIN_ZONE_OFFSET - ZONE_TOLERANCE ||
		difference > HUDI_MAX_ZONE_OFFSET + ZONE_TOLERANCE)
		return NO_OFFSET;
	if (llabs(difference) <= UTC_TOLERANCE)
		return 0;
	for (size_t i = 0; i < sizeof fractional / sizeof fractional[0]; i++)
	{
		if (llabs(difference - fractional[i] * MINUTE) <= ZONE_TOLERANCE)
			return fractional[i] * MINUTE;
	}
	hours = (difference + (difference < 0 ? -30 : 30) * MINUTE) / (60 * MINUTE);
	return llabs(difference - hours * 60 * MINUTE) <= ZONE_TOLERANCE ? hours * 60 * MINUTE :
		NO_OFFSET;
}

static bool
has_offset(const HudiTimeline *timeline, int order, int64_t offset)
{
	return order >= 0 && order < timeline->commit_count &&
		observed_offset(timeline->commits[order]) == offset;
}

int64_t
hudi_commit_time(const HudiConfig *config, const HudiTimeline *timeline, int order)
{
	const char *zone = properties_get(config->properties, "hoodie.table.timeline.timezone");
	const HudiAction *commit = timeline->commits[order];
	int64_t		offset = zone != NULL && text_equal_ignore_case(zone, "UTC") ? 0 :
		observed_offset(commit);

	if (offset == NO_OFFSET ||
		(offset != 0 && !has_offset(timeline, order - 1, offset) &&
		 !has_offset(timeline, order + 1, offset)))
		return LAKE_UNKNOWN_TIME;
	return hudi_instant_time(commit->completed) - offset;
}
