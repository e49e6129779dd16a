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
 * Returns the version in which to look for a key whose lock the caller holds.  That is the
 * latest one if wants_latest is set and the log can be applied to it, or else the log's own.
 * The log may be rebased, which can raise 40001.  The result is valid until the next rebase,
 * or until the current memory context is reset.
 */
extern const LakeRelation *pending_key_version(PendingTable *table, KeyFields key,
											   bool wants_latest);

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

/*
 * Returns one of the keys that another transaction has added since the log's base, or NULL.  The
 * keys must have no committed row in the log's view.  Allocates in the current memory context.
 */
extern const LakeValue *pending_keys_find_taken(PendingTable *table, UniqueKeys *keys);

/* Raises 40001 if there is such a key. */
extern void pending_keys_check_free(PendingTable *table, UniqueKeys *keys);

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
 * Raises 23505 or 40001 if the log's staged rows repeat a key, as they do after it has updated
 * a concurrently added duplicate.  Call it before building the commit, which deletes those rows.
 */
extern void pending_keys_check_staged(PendingTable *log);

/* Records the version that has the rows of a log which is about to be sealed. */
extern void pending_keys_end_log(PendingTable *table, const LakeTable *version);

/*
 * Raises 23505 or 40001 if applying updates to head, the latest committed version, would
 * give a row of the chain the key of a row that another transaction has added.
 */
extern void pending_keys_validate(PendingTable *table, const LakeTable *head,
								  const TableUpdates *updates);

#endif							/* LAKE_PENDING_KEYS_H */
