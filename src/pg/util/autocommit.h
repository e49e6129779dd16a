/*
 * Detection of single-statement transactions.
 */
#ifndef LAKE_AUTOCOMMIT_H
#define LAKE_AUTOCOMMIT_H

/*
 * Is the whole transaction one SELECT that calls the function directly?  With
 * alone, it must also use no table and no other user-defined function.
 */
extern bool autocommit_calls(Oid function, bool alone);

/* Is the whole transaction one SELECT that reads a single table? */
extern bool autocommit_reads_one_table(void);

/* Is the whole transaction one TRUNCATE that has not written anything yet? */
extern bool autocommit_truncates(void);

#endif							/* LAKE_AUTOCOMMIT_H */
