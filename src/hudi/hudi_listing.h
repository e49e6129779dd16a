/*
 * Listing the directory of a Hudi timeline.
 */
#ifndef LAKE_HUDI_LISTING_H
#define LAKE_HUDI_LISTING_H

#include "hudi/hudi_config.h"
#include "hudi/hudi_timeline.h"

/*
 * By default, Hudi archives all but 20 to 30 commits.  Only a timeline with at least this many
 * is worth a cached listing and a digest.
 */
#define HUDI_LONG_TIMELINE 32

typedef struct HudiListing
{
	/*
	 * The files, in no particular order.  The "requested" and "inflight"
	 * files of plain writes may lack their size and time, and are left out
	 * once the write is complete.
	 */
	size_t		count;
	const LakeListEntry *entries;
	const HudiTimeline *timeline;
} HudiListing;

/*
 * Lists the timeline of the table at location.  The result is valid as long as holder.  If
 * may_reuse is set, it can be the current statement's last listing of a local directory that has
 * not changed since, so the sizes can be out of date.  Throws like hudi_timeline_create().
 */
extern const HudiListing *hudi_listing_get(LakeArena *holder, ObjectStore *store,
										   const char *location, const HudiConfig *config,
										   bool may_reuse);

#endif							/* LAKE_HUDI_LISTING_H */
