/*
 * The history of a Delta table, in which each version is a snapshot.
 */
#ifndef LAKE_DELTA_HISTORY_H
#define LAKE_DELTA_HISTORY_H

#include "delta/read/delta_table.h"
#include "table/history.h"

/* What one commit did */
typedef struct CommitSummary
{
	LakeBytes	info;			/* its commitInfo; data is NULL if it has none */
	bool		changes_data;
	bool		changes_definition;
	bool		removes_rows;
	bool		adds_rows;
	int64_t		files[2];		/* data files, indexed by ACTION_ADD and
								 * ACTION_REMOVE */
	int64_t		bytes[2];		/* -1 if unknown */
	int64_t		records[2];		/* likewise */
	int64_t		deleted_positions;	/* by new deletion vectors, net of the old
									 * ones */
} CommitSummary;

/* Reads and summarizes a commit, in arena.  Returns false if it does not exist. */
extern bool delta_summarize(LakeArena *arena, const DeltaTable *table, ObjectStore *store,
							int64_t version, CommitSummary *summary);

/* Returns the version under a summary_numbered_key() of a commitInfo, or -1.  Uses arena. */
extern int64_t commit_info_version(LakeArena *arena, LakeBytes info, const char *key, int number);

/* Has the commit cherry-picked any of the versions from first to last? */
extern bool commit_info_picks(LakeArena *arena, LakeBytes info, int64_t first, int64_t last);

/* Has the commit reverted any of the versions from first to last? */
extern bool commit_info_reverts(LakeArena *arena, LakeBytes info, int64_t first, int64_t last);

/* Returns the last version of the range that starts in an entry of SUMMARY_REVERTED_ID. */
extern int64_t commit_info_reverted_through(LakeArena *arena, LakeBytes info, int number);

/* Does a commitInfo describe a restore?  If so, sets *target, to -1 if it is unknown. */
extern bool commit_info_restores(LakeBytes info, int64_t *target);

/* Returns the last version in the log that is no later than a Unix time, or -1. */
extern int64_t delta_version_as_of(LakeArena *arena, const DeltaTable *table, ObjectStore *store,
								   int64_t time_ms);

/* TableFormat.resolve */
extern LakeVersion delta_resolve(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								 const LakeSelector *selector);

extern const HistoryOps delta_history_ops;

#endif							/* LAKE_DELTA_HISTORY_H */
