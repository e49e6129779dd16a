/*
 * Dividing a call of lake.changes() into parts, one for each snapshot and
 * type of change.
 */
#ifndef LAKE_CHANGELOG_PARTS_H
#define LAKE_CHANGELOG_PARTS_H

#include "nodes/pg_list.h"

#include "table/format.h"

typedef struct ChangeRequest
{
	Oid			relid;
	Oid			user;			/* see LakeOpen */
	const LakeSelector *from;	/* start version; NULL for an empty table */
	const LakeSelector *to;		/* end version, or NULL for the default */
	struct ArrayType *identifiers;	/* column names, or NULL for default */
	bool		net;			/* compare only the two end points? */
} ChangeRequest;

/* One result row of lake_private.change_parts */
typedef struct ChangeRow
{
	const char *type;			/* _change_type */
	int32		ordinal;		/* _change_ordinal */
	int64		snapshot_id;	/* _commit_snapshot_id; -1 is null */
	Datum		part;			/* ChangePart to pass to the scan */
} ChangeRow;

/*
 * Returns a list of ChangeRow in commit order, allocated in the current
 * memory context.  Raises an error if a snapshot or identifier column does
 * not exist, or, unless net is set, if "from" is not an ancestor of "to".
 */
extern List *changelog_list_parts(const ChangeRequest *request);

#endif							/* LAKE_CHANGELOG_PARTS_H */
