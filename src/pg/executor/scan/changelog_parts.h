/*
 * What lake.changes() is asked for, as a list of parts: for each snapshot on
 * the way the rows that went, that were updated and that came.
 */
#ifndef LAKE_CHANGELOG_PARTS_H
#define LAKE_CHANGELOG_PARTS_H

#include "nodes/pg_list.h"

typedef struct ChangeRequest
{
	Oid			relid;
	const int64 *from;			/* NULL: the beginning */
	const int64 *to;			/* NULL: the table's own version */
	struct ArrayType *identifiers;	/* names of columns; NULL: the schema's */
	bool		net;			/* as if it was one snapshot */
} ChangeRequest;

/* some of the changed rows: what they have in common, and how to read them */
typedef struct ChangeRow
{
	const char *type;			/* _change_type */
	int32		ordinal;		/* _change_ordinal */
	int64		snapshot_id;	/* _commit_snapshot_id */
	Datum		part;			/* bytea, for a scan of the table */
} ChangeRow;

/*
 * ChangeRow in the order in which they happened, in the current memory context.
 * Throws 42704 for snapshots that the table does not have, 55000 where one does
 * not lead to the other, 42703 for columns.
 */
extern List *changelog_list_parts(const ChangeRequest *request);

#endif							/* LAKE_CHANGELOG_PARTS_H */
