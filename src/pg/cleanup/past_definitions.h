/*
 * The record of the earlier definitions of managed tables in the hosted catalog.
 *
 * Times are in milliseconds since 1970 UTC.  Results are in the current memory context.  The caller
 * must check privileges.
 */
#ifndef LAKE_PAST_DEFINITIONS_H
#define LAKE_PAST_DEFINITIONS_H

#include "pg/relation/relation.h"

/* A row of lake_private.past_definitions */
typedef struct PastDefinition
{
	int64		replaced_ms;	/* it was in force until just before this */
	int32		schema_id;		/* -1 if the lake schema stayed the same */
	Oid			owner;
	Datum		options;		/* as in pg_foreign_table */
	Datum		script;			/* see definition/saved.h; 0 if it is unknown */
} PastDefinition;

/* Returns the UUID of an existing relation whose definitions are recorded, or else NULL. */
extern const char *past_definitions_uuid(Oid relid);

/* Records an earlier definition of a relation for which past_definitions_uuid() is not NULL. */
extern void past_definition_record(Oid relid, const PastDefinition *past);

/* Notes that the earlier definitions of a relation are unknown, if its definitions are recorded. */
extern void past_definitions_begin(Oid relid);

/*
 * Returns the PastDefinitions that were replaced after a time, oldest first.
 * past_definitions_uuid() must not be NULL for the relation.
 */
extern List *past_definitions_since(Oid relid, int64 time_ms);

/* Deletes the definitions from times to which the transaction's version can no longer travel. */
extern void past_definitions_expire(const LakeRelation *relation);

/* Deletes the rows of a lake table, unless a foreign table still manages it. */
extern void past_definitions_forget(const char *uuid);

#endif							/* LAKE_PAST_DEFINITIONS_H */
