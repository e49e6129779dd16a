/*
 * The description of one part of a changelog, which a scan takes as a parameter.
 */
#ifndef LAKE_CHANGELOG_PART_H
#define LAKE_CHANGELOG_PART_H

#include "nodes/primnodes.h"

/* rows of one kind, in the order in which those of a snapshot come */
typedef enum ChangeKind
{
	CHANGE_DELETE,
	CHANGE_UPDATE_BEFORE,
	CHANGE_UPDATE_AFTER,
	CHANGE_INSERT,
	CHANGE_KINDS
} ChangeKind;

/* what a scan reads in one go; a bytea to PostgreSQL */
typedef struct ChangePart
{
	int32		vl_len_;
	int32		kind;
	int64		version_id;		/* the snapshot that says what columns are */
	int64		before_id;		/* the rows of these two are compared; -1: an
								 * empty table */
	int64		after_id;
	int32		identifier_count;	/* 0: updates are not told */
	int32		identifiers[FLEXIBLE_ARRAY_MEMBER]; /* field ids */
} ChangePart;

/*
 * How calls of lake.change_parts are known that the planner hook has made: the
 * grammar has this form for some functions of the server only.
 */
#define CHANGE_PARTS_FORMAT COERCE_SQL_SYNTAX

#endif							/* LAKE_CHANGELOG_PART_H */
