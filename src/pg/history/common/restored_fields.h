/*
 * Commits that were made while a field was dropped, which a rollback has restored since.
 *
 * The snapshots must be retained.  Memory is left in the current context.
 */
#ifndef LAKE_RESTORED_FIELDS_H
#define LAKE_RESTORED_FIELDS_H

#include "pg/relation/relation.h"
#include "table/history.h"

/* The fields of the current schema that some of a series of commits did not see */
typedef struct UnseenFields
{
	Bitmapset  *indexes;		/* into that schema */

	/* One of them that other commits of the series may have written, or NULL */
	const LakeField *written;
} UnseenFields;

/* Does a snapshot lack a field because that had been dropped, and not because it is newer? */
extern bool field_was_dropped(const LakeRelation *relation, int64 snapshot_id,
							  const LakeField *field);

/*
 * Returns the fields that were dropped while some of the commits in count runs were made.  The runs
 * are oldest first, and a before_id of -1 is the empty table.
 */
extern UnseenFields unseen_fields_find(const LakeRelation *relation, const LineageStep *runs,
									   size_t count);

/* Raises 55000 if a snapshot for main is from a time when a present field was dropped. */
extern void unseen_fields_check(const LakeRelation *relation, int64 snapshot_id);

#endif							/* LAKE_RESTORED_FIELDS_H */
