/*
 * Running the checks for cold rows that write_check.c has added to a statement.
 */
#ifndef LAKE_RUN_CHECKS_H
#define LAKE_RUN_CHECKS_H

#include "executor/execdesc.h"

/*
 * The names of the checks' first columns, by which their plans are found.  They are longer than any
 * identifier.  LATE_SUFFIX marks a check that has side effects, and so cannot be repeated.
 */
#define CHECK_PREFIX	"lakefdw: the statement must not miss any cold row of a transparent table: "
#define ROWS_CHECK		CHECK_PREFIX "rows"
#define RESERVE_CHECK	CHECK_PREFIX "further rows"
#define CURSOR_CHECK	CHECK_PREFIX "cursor"
#define LATE_SUFFIX		", late"

/* The columns of the checks for rows, counting from 0.  CURSOR_CHECK has only a cursor's name. */
enum
{
	CHECK_SOURCE,				/* the table's OID */
	CHECK_ROW,					/* an old row, hot or cold */
	CHECK_WANTED,				/* how many to recall; null for all */
	CHECK_WAIT_POLICY
};

/*
 * A check that wants only some rows returns up to this many more, in case some are hot or are
 * skipped.  If that is not enough, the RESERVE_CHECK that follows it returns all.
 */
#define SPARE_ROWS 100

/*
 * Runs the checks of a started plan that can be repeated, and recalls the rows that they find.
 * Returns false if the statement needs a new snapshot.  Raises the errors of row_recall.h.
 */
extern bool write_checks_start(QueryDesc *query);

/*
 * Runs the other checks, before the plan's first row.  Raises 40001 if a row has changed in the
 * lake, or has moved at a higher isolation level, and 0A000 for WHERE CURRENT OF a cursor that
 * could be on a cold row.
 */
extern void write_checks_finish(QueryDesc *query);

#endif							/* LAKE_RUN_CHECKS_H */
