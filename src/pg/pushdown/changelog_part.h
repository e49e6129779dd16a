/*
 * The description of one part of a changelog, which a scan takes as a
 * parameter.
 */
#ifndef LAKE_CHANGELOG_PART_H
#define LAKE_CHANGELOG_PART_H

#include "nodes/primnodes.h"

/* Types of change, in the order in which they are returned for a snapshot */
typedef enum ChangeKind
{
	CHANGE_DELETE,
	CHANGE_UPDATE_BEFORE,
	CHANGE_UPDATE_AFTER,
	CHANGE_INSERT,
	CHANGE_KINDS
} ChangeKind;

/*
 * A part is the set of changes of one type between two snapshots.  It is
 * passed through the plan as a bytea.
 */
typedef struct ChangePart
{
	int32		vl_len_;
	int32		kind;
	int64		version_id;		/* snapshot whose schema is used */
	int64		before_id;		/* old snapshot, or -1 for an empty table */
	int64		after_id;
	int32		identifier_count;	/* 0 if updates are not detected */
	int32		identifiers[FLEXIBLE_ARRAY_MEMBER]; /* field IDs */
} ChangePart;

/*
 * The FuncExpr.funcformat of calls of lake_private.change_parts that the planner has
 * generated.  A user cannot forge it, because the grammar produces this
 * format only for certain built-in functions.
 */
#define CHANGE_PARTS_FORMAT COERCE_SQL_SYNTAX

#endif							/* LAKE_CHANGELOG_PART_H */
