/*
 * Committing and aborting lake changes with the PostgreSQL transaction.
 */
#ifndef LAKE_XACT_H
#define LAKE_XACT_H

/*
 * Registers the transaction callbacks.  Call once, at load time.  before_end is called before a
 * transaction commits or is prepared, with the time of its lake commits in milliseconds since 1970,
 * or 0 if it has none.  The pending logs still exist then.
 */
extern void xact_init(void (*before_end) (int64 time_ms));

/*
 * Unless NULL, this is called before a transaction commits or is prepared, and can raise an error.
 * Unlike a transaction callback, it precedes any commit to an external catalog.
 */
extern void (*xact_check_hook) (void);

/* Keeps our commit ahead of those of other wrappers.  Call after each statement. */
extern void xact_end_statement(void);

/*
 * Makes our callback the first to run at commit, so that a conflict is raised
 * before other wrappers commit their remote transactions.
 */
extern void xact_run_first(void);

#endif							/* LAKE_XACT_H */
