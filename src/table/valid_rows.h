/*
 * The summary entry which states that all rows of a snapshot satisfy a set of constraints.
 */
#ifndef LAKE_VALID_ROWS_H
#define LAKE_VALID_ROWS_H

/*
 * A digest of the constraints.  In CommitOptions, it covers only the rows that the commit adds.
 * A format must therefore omit it unless the parent of the current attempt has the same digest,
 * or no data files.
 */
#define SUMMARY_CONSTRAINTS "lakefdw.constraints"

#endif							/* LAKE_VALID_ROWS_H */
