/*
 * Determining what became of the external commits of failed transactions.
 */
#ifndef LAKE_RESOLVE_COMMITS_H
#define LAKE_RESOLVE_COMMITS_H

#include "pg/catalog/commit_intent.h"

/* The default of lake.resolve_commits()'s min_age, in microseconds */
#define RESOLVE_MIN_AGE USECS_PER_HOUR

/*
 * Removes a row of lake.external_commits, and returns a palloc'd description of its
 * outcome.  Returns NULL and keeps the row if the commit is still pending.
 */
extern char *resolve_and_describe(CommitIntent *intent);

#endif							/* LAKE_RESOLVE_COMMITS_H */
