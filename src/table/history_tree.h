/*
 * A table's snapshots as a tree, the newest first: which follows which, where
 * refs lead, and what has become of those that no ref leads to.
 */
#ifndef LAKE_HISTORY_TREE_H
#define LAKE_HISTORY_TREE_H

#include "io/store.h"
#include "table/format.h"
#include "table/history.h"

#define COUNT_UNKNOWN INT64_MIN

/*
 * What a snapshot has changed, by its summary; COUNT_UNKNOWN: it does not say.
 * Rows of files that were written anew count on both sides; a compaction
 * changes none.  Equality deletes do not tell how many rows they remove.
 */
typedef struct ChangeCounts
{
	int64_t		files_added;	/* delete files too */
	int64_t		files_removed;
	int64_t		rows_added;
	int64_t		rows_removed;
} ChangeCounts;

extern void snapshot_count_changes(const SnapshotInfo *info,
								  ChangeCounts *counts);

typedef enum HistoryFormat
{
	HISTORY_TEXT,				/* as logs of version control have it */
	HISTORY_MERMAID,
	HISTORY_DOT					/* Graphviz */
} HistoryFormat;

typedef struct HistoryPicture
{
	HistoryFormat format;
	size_t		limit;			/* snapshots that are shown, the newest ones */
	bool		is_ascii;		/* other characters are escaped */

	/* a time in arena, as the user reads it; any number must do */
	const char *(*time_text) (LakeArena *arena, int64_t milliseconds);

	/* gets the lines in order, in UTF-8 and without their ends */
	void		(*put_line) (void *arg, const char *line);
	void	   *arg;
} HistoryPicture;

#define HISTORY_NONE	SIZE_MAX
#define HISTORY_NEVER	INT64_MIN

/* bytes that are kept of each text of a summary: more than anybody is shown */
#define HISTORY_MAX_TEXT	400

/* marks of a snapshot */
#define HISTORY_IS_MAIN			0x01	/* main's head, or what that follows */
#define HISTORY_IS_REFERENCED	0x02	/* the same of another branch or a tag */
#define HISTORY_WAS_MAIN		0x04	/* it has been so, by the log */
#define HISTORY_IS_PICKED		0x08	/* one that is shown repeats it */
#define HISTORY_IS_CIRCULAR		0x10	/* it follows one that follows it */

/* what the summary says; texts may be NULL */
typedef struct HistoryDetails
{
	const char *operation;
	ChangeCounts counts;
	const char *user;
	const char *job;			/* application, engine or its job */
	const char *wap_id;
	const char *published_wap_id;
	bool		has_source;		/* it repeats another one (cherry-pick) */
	int64_t		source_id;
} HistoryDetails;

typedef struct HistoryNode
{
	const SnapshotInfo *info;	/* without its summary */
	size_t		parent;			/* place, always a later one, or HISTORY_NONE */
	size_t		root;			/* where following the parents ends */
	unsigned	marks;

	/*
	 * When main went on without it, of the last one that it had of a line;
	 * else HISTORY_NEVER.
	 */
	int64_t		left_main_ms;
	size_t		ref_count;
	const SnapshotRef *const *refs;	/* main, branches, tags */
	const HistoryDetails *details;	/* of those that are shown */
} HistoryNode;

typedef struct HistoryTree
{
	size_t		count;
	size_t		shown;			/* how many of them, from the first */
	size_t		main_head;		/* HISTORY_NONE: main has no snapshot */
	HistoryNode *nodes;			/* the newest first, none after its parent */
} HistoryTree;

/* limit: how many will be shown at most; in arena */
extern const HistoryTree *history_tree_create(LakeArena *arena,
											  const LakeTable *table,
											  ObjectStore *store, size_t limit);

#endif							/* LAKE_HISTORY_TREE_H */
