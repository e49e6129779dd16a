/*
 * What pictures of a table's history say of a snapshot, in words.
 */
#ifndef LAKE_HISTORY_LABEL_H
#define LAKE_HISTORY_LABEL_H

#include "table/history.h"
#include "table/history_tree.h"

extern const char *history_ref_text(LakeArena *arena, const SnapshotRef *ref,
									bool is_ascii);

/* the first of a list, and how many there are more */
extern const char *history_refs_text(LakeArena *arena,
									 const SnapshotRef *const *refs,
									 size_t count, bool is_ascii);

/* by whom it was made, "" if nobody says */
extern const char *history_author_text(LakeArena *arena,
									   const HistoryDetails *details,
									   bool is_ascii);

/* what has become of it, and what it repeats; "" for what goes without saying */
extern const char *history_notes_text(LakeArena *arena,
									  const HistoryTree *tree,
									  const HistoryNode *node,
									  const HistoryPicture *picture);

/* the operation's word, "?" for others than the format's */
extern const char *history_operation_text(const HistoryDetails *details);

/* "+12", "-?" where it is not known, "" for 0 */
extern const char *history_count_text(LakeArena *arena, char sign,
									  int64_t count);

/* of those that are not shown: how many, and their refs */
extern const char *history_rest_text(LakeArena *arena,
									 const HistoryTree *tree,
									 const HistoryPicture *picture);

#endif							/* LAKE_HISTORY_LABEL_H */
