/*
 * Finding rows by their primary key, and keeping keys unique until the commit.
 */
#ifndef LAKE_PENDING_KEYS_H
#define LAKE_PENDING_KEYS_H

#include "data/conflict/duplicate_keys.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/primary_key.h"

/* A position in a log, which separates the rows added before and after it */
typedef struct PendingPosition
{
	int			files;
	uint64		rows;
} PendingPosition;

/* Returns a search for the key's duplicates in a version, in the current memory context. */
extern DuplicateSearch pending_key_search(const LakeRelation *version, KeyFields key);

/*
 * Appends the rows of a version that may match a normalized filter, as a view of the log
 * shows them.  The view may be NULL.  The files are planned in the arena of sources.
 */
extern void pending_committed_sources(RowSources *sources, const PendingView *view,
									  const LakeRelation *version, const Predicate *filter);

/*
 * Appends the rows that a view of the whole log, which may be NULL, has from a position on if
 * is_after is set, and otherwise those before it.
 */
extern void pending_own_sources(RowSources *sources, PendingTable *table, const PendingView *view,
								PendingPosition position, bool is_after);

/* Raises 40001 for a key that both the log and a commit up to head have added. */
[[noreturn]] extern void pending_keys_throw(const PendingTable *log, const LakeTable *head);

/* Returns the head of a branch, or that of main if it has yet to be created.  NULL if empty. */
extern const LakeSnapshot *pending_branch_head(const LakeTable *table, ObjectStore *store,
											   const char *branch);

/*
 * Records that a statement has found its keys, which match filter, to be unique in a version,
 * which is the log's base or a later one.  The commit then checks the rows that others have
 * added.  A NULL filter matches all.
 */
extern void pending_keys_note(PendingTable *table, const PrimaryKey *key,
							  const LakeRelation *version, const Predicate *filter, bool is_upsert);

/*
 * Raises 40001 if another transaction has added to a version a key that commands before curcid
 * have added to the log.  Call it before applying the log to that version.  A chain is
 * checked at its current base instead.  Does nothing above READ COMMITTED.
 */
extern void pending_keys_check_version(PendingTable *log, const LakeRelation *version,
									   CommandId curcid);

/*
 * Raises 40001 if a chain that has been rebuilt on a new base adds a key that another transaction
 * has added too.
 */
extern void pending_keys_check_chain(const PendingTable *table, const PendingBase *onto);

/* Records the version that has the rows of a log which is about to be sealed. */
extern void pending_keys_end_log(PendingTable *table, const LakeTable *version);

/*
 * Raises 23505 or 40001 if applying updates to head, the latest committed version, would
 * give a row of the chain the key of a row that another transaction has added.
 */
extern void pending_keys_validate(PendingTable *table, const LakeTable *head,
								  const TableUpdates *updates);

#endif							/* LAKE_PENDING_KEYS_H */
