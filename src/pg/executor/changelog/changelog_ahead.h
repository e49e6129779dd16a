/*
 * Reading ahead for the rows that the next commits of a changelog delete.
 */
#ifndef LAKE_CHANGELOG_AHEAD_H
#define LAKE_CHANGELOG_AHEAD_H

#include "pg/executor/changelog/changelog_match.h"
#include "pg/pushdown/changelog_part.h"
#include "table/lineage/step_runs.h"

typedef struct ChangeReadAhead ChangeReadAhead;

/* Creates the state for one table version and predicate.  It is freed with context. */
extern ChangeReadAhead *changelog_ahead_create(MemoryContext context);

/*
 * Call this once for each step, before reading the rows that it removed.  Sets "task" and
 * "changed" in the sources whose rows are known.  Those are valid until the next call, or until
 * matching->context is reset.  runs can be NULL.
 */
extern void changelog_ahead_apply(ChangeReadAhead *ahead, const ChangePart *part,
								  ChangeMatching *matching, StepRuns *runs);

#endif							/* LAKE_CHANGELOG_AHEAD_H */
