/*
 * Committing and aborting lake changes with the PostgreSQL transaction.
 */
#ifndef LAKE_XACT_H
#define LAKE_XACT_H

/* Registers the transaction callbacks.  Call once, at load time. */
extern void xact_init(void);

/* Keeps our commit ahead of those of other wrappers.  Call after each statement. */
extern void xact_end_statement(void);

/*
 * Makes our callback the first to run at commit, so that a conflict is raised
 * before other wrappers commit their remote transactions.
 */
extern void xact_run_first(void);

#endif							/* LAKE_XACT_H */
