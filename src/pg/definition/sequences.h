/*
 * Making the sequences of a table skip the values that its copy has used.
 */
#ifndef LAKE_DEFINITION_SEQUENCES_H
#define LAKE_DEFINITION_SEQUENCES_H

#include "pg/definition/definition.h"

/*
 * Returns a palloc'd list of the changes that would move the sequences of a locked table forward to
 * those of the other's columns.  Raises 42501 or 22003 if one of them is not possible.
 */
extern List *sequences_plan(const Definition *table, const Definition *other);

/* Makes such changes, without waiting for writers.  As with setval(), they are never undone. */
extern void sequences_advance(const List *changes);

#endif							/* LAKE_DEFINITION_SEQUENCES_H */
