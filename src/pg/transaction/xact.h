/*
 * From staged tables to commits, in PRE_COMMIT.
 */
#ifndef LAKE_XACT_H
#define LAKE_XACT_H

/* registers the callbacks of transactions */
extern void xact_init(void);

/*
 * Lets our callback be the first to run at commit, before other wrappers commit
 * what cannot be taken back (decisions 6.5).
 */
extern void xact_run_first(void);

#endif							/* LAKE_XACT_H */
