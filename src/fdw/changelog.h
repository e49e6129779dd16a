/*
 * Rows that changed between snapshots: lake.changes() as a scan.
 *
 * A call in FROM becomes a join of two things (changelog_query.c): the function
 * lake.change_parts, which lists what there is to read, and the table itself,
 * whose scan takes a part from each row of that list as lake.at takes a
 * snapshot.
 */
#ifndef LAKE_CHANGELOG_H
#define LAKE_CHANGELOG_H

#include "fdw/fdw.h"

#include "iceberg/iceberg.h"
#include "compute/row_match.h"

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

/* ---- changelog_query.c ---- */

/* puts a query over list and table in the place of a call of lake.changes */
extern void changelog_convert_call(RangeTblEntry *rte, const FuncExpr *call,
								   Oid view_owner);

/*
 * The snapshots that a table's entry is to be compared between, as the call gave
 * them, for estimates; false if the entry is none of a changelog's.
 */
extern bool changelog_bounds(const RangeTblEntry *rte, Expr **from, Expr **to);

/* ---- changelog_plan.c ---- */

/* sets what a plan needs to know of the table; bounds as changelog_bounds */
extern void changelog_open_for_plan(PlannerInfo *root, Oid relid,
									LakePlan *plan, Expr *from, Expr *to);

/* ---- changelog_join.c: list and table in one scan ---- */

extern void changelog_join_init(void);

/* the plan of such a path; parts: that of the list */
extern ForeignScan *changelog_join_plan(PlannerInfo *root,
										const ForeignPath *path, List *tlist,
										Plan *parts);

/*
 * The rows of the node below, each with a part for the scan to read, and columns
 * to be shown beside those of the table.
 */
typedef struct ScanFeed
{
	PlanState  *outer;
	TupleTableSlot *row;		/* NULL: none yet, or no more */
	Oid			relid;			/* the foreign table */
	int			part;			/* the part's column */
	int			count;
	int		   *attributes;		/* of the scan's rows, by index, ascending */
	int		   *columns;		/* of the outer rows, that they show */
} ScanFeed;

/* columns: LAKE_PRIVATE_FEED; attnums: LAKE_PRIVATE_ATTNUMS */
extern void scan_feed_begin(LakeScan *scan, Oid relid, const List *columns,
							const List *attnums);

/* the next row, whose part scan_open takes then; false after the last */
extern bool scan_feed_next(LakeScan *scan);
extern void scan_feed_rewind(ScanFeed *feed);
extern Datum scan_feed_part(const ScanFeed *feed, bool *is_null);

/* sets those of a slot's first natts attributes that are not valid yet */
extern void scan_feed_fill(const ScanFeed *feed, TupleTableSlot *slot,
						   int natts);

/* the relation as the quals of the plan see it, whose varno is INDEX_VAR */
extern const LakeRelation *scan_feed_relation(const LakeScan *scan);

/* ---- changelog_scan.c: parts as units of a scan ---- */

/* for EXPLAIN, over all parts */
typedef struct ChangelogCounters
{
	uint64		files;			/* in which snapshots differ */
	uint64		rows_compared;	/* of files that may have equal ones */
} ChangelogCounters;

/* of a scan that reads changes; lives as long as context */
extern ChangelogScan *changelog_scan_create(MemoryContext context);
extern const ChangelogCounters *changelog_scan_counters(const ChangelogScan *changes);

/* takes a part, and says which version is to be open for it */
extern void changelog_scan_set_part(ChangelogScan *changes, Datum value,
									bool is_null, LakeSelector *selector);

/* the part from its start again */
extern void changelog_scan_rewind(ChangelogScan *changes);

/* version or predicate are about to change */
extern void changelog_scan_forget(ChangelogScan *changes);

/* the part's next file; false after the last */
extern bool changelog_scan_next_unit(LakeScan *scan, ScanUnit *unit);

/* restricts the reader, which has begun the unit, to what its other task lacks */
extern void changelog_scan_restrict(LakeScan *scan, const ScanUnit *unit);

/* ---- changelog_match.c: which rows are on both sides ---- */

/* of a file, what is left of its changed rows by a comparison */
typedef struct ChangeSource
{
	const ChangedFile *file;
	LakeBitmap *single;			/* rows of no equal on the other side; NULL:
								 * none */
	LakeBitmap *updated;		/* the same, but its identifier is there */
} ChangeSource;

typedef struct ChangeMatching
{
	const LakeRelation *relation;
	MemoryContext context;		/* gets the bitmaps */
	const Predicate *predicate; /* of rows to be compared; NULL: all */
	int			identifier_count;
	const int32 *identifiers;
	int			source_count;
	ChangeSource *sources;
	uint64		rows;			/* that were compared, for EXPLAIN */
} ChangeMatching;

/* sets single and updated of the sources */
extern void changelog_match(ChangeMatching *matching);

#endif							/* LAKE_CHANGELOG_H */
