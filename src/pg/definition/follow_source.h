/*
 * Giving the foreign table of a clone the definition that its source has now.
 */
#ifndef LAKE_DEFINITION_FOLLOW_SOURCE_H
#define LAKE_DEFINITION_FOLLOW_SOURCE_H

#include "pg/definition/definition.h"

/*
 * Alters a locked clone, but not its lake table, which the caller must then replace.  For base, see
 * definition_counterpart().  Returns a DETAIL and changes nothing if a command fails, as it does
 * when a view uses a column that must be dropped.
 */
extern const char *definition_follow(const Definition *clone, const Definition *source,
									 const LakeSchema *base);

/* Gives the sequences of an equal table the source's parameters and last values. */
extern void definition_follow_sequences(Oid relid, const Definition *source);

#endif							/* LAKE_DEFINITION_FOLLOW_SOURCE_H */
