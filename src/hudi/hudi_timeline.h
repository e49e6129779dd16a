/*
 * The active timeline of a Hudi table: which commits exist, and in what order.
 *
 * An instant is a time written as the digits yyyyMMddHHmmssSSS, which are read
 * here as a decimal number.  It identifies the action that was requested then.
 */
#ifndef LAKE_HUDI_TIMELINE_H
#define LAKE_HUDI_TIMELINE_H

#include "io/store.h"

#define HUDI_NO_INSTANT (-1)

/* A file of the timeline. */
typedef struct HudiAction
{
	const char *file_name;
	int64_t		file_size;
	uint64_t	file_version;	/* see hudi_entry_version() */
	const char *kind;			/* such as "deltacommit"; NULL if pending */
	int64_t		instant;
	int64_t		completed;		/* the instant, if the name has no other time */
	int64_t		written_ms;		/* modification time of the file that was
								 * created at "completed" */
	int			order;			/* position among the commits, or -1 */
} HudiAction;

typedef struct HudiTimeline
{
	/*
	 * All completed actions, pending ones before first_active, and the
	 * overtaken one, by instant.
	 */
	int			action_count;
	HudiAction *actions;

	/* The completed actions that wrote data, in order of completion. */
	int			commit_count;
	HudiAction **commits;

	/* Earlier instants that are not listed have been archived. */
	int64_t		first_active;

	/*
	 * The oldest pending write that would be ordered before a completed
	 * commit, or INT64_MAX. That happens before table version 8, where
	 * commits are ordered by their start.
	 */
	int64_t		overtaken;
} HudiTimeline;

/*
 * Parses len digits, or returns HUDI_NO_INSTANT.  An old instant without
 * milliseconds gets zeros.
 */
extern int64_t hudi_instant_parse(const char *text, size_t len);

/* Converts an instant to milliseconds since 1970, assuming that it is in UTC. */
extern int64_t hudi_instant_time(int64_t instant);

/* The inverse of hudi_instant_time(), for the years 1000 to 9999. */
extern int64_t hudi_instant_at(int64_t time_ms);

/* Returns a hash of the size, time and ETag of a listed file. */
extern uint64_t hudi_entry_version(const LakeListEntry *entry);

/*
 * Builds a timeline in arena from the listing of its directory, ignoring other
 * files.  Throws CORRUPT if two commits have the same instant.
 */
extern const HudiTimeline *hudi_timeline_create(LakeArena *arena, const LakeListEntry *entries,
												size_t count);

/* Returns the completed commit with this instant, or NULL. */
extern const HudiAction *hudi_timeline_find(const HudiTimeline *timeline, int64_t instant);

/* Does the table, as of the commit head, include what was written at instant? */
extern bool hudi_timeline_includes(const HudiTimeline *timeline, const HudiAction *head,
								   int64_t instant);

#endif							/* LAKE_HUDI_TIMELINE_H */
