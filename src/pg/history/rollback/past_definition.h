/*
 * Finding the definition that a table had at an earlier time.
 *
 * The table must be locked, and be one for which past_definitions_uuid() succeeds.  Results are in
 * the current memory context.  The caller must have the privileges of the owner.
 */
#ifndef LAKE_PAST_DEFINITION_H
#define LAKE_PAST_DEFINITION_H

#include "pg/cleanup/past_definitions.h"
#include "pg/definition/definition.h"

/* Returns the time of a LAKE_SELECT_TIME selector, in milliseconds since 1970. */
extern int64 past_definition_time(const LakeSelector *selector);

/*
 * Returns the time whose definition a selector stands for, in the same unit.  The selector has
 * resolved to snapshot_id.  A tag that was put on the current snapshot stands for that moment, and
 * any other ref or snapshot for the snapshot's commit.  Raises 55000 if the time of a tag is
 * unknown and matters.
 */
extern int64 past_definition_time_of(const LakeRelation *relation, const LakeSelector *selector,
									 int64 snapshot_id);

/*
 * Returns the record for a time, or NULL if nobody has altered the table since, not even this
 * transaction.  Its schema_id is never -1.
 */
extern const PastDefinition *past_definition_find(const LakeRelation *relation, int64 time_ms);

/* Returns the lake schema of a record, or else fallback if another engine has removed it. */
extern const LakeSchema *past_definition_schema(const LakeRelation *relation,
												const PastDefinition *past,
												const LakeSchema *fallback);

/* Raises 42501 if the table had another owner at that time. */
extern void past_definition_check_owner(const LakeRelation *relation, const PastDefinition *past);

/*
 * Loads a record's definition with definition_load(), and adds its key and the fields of *schema.
 * If that schema lacks a column, sets *schema to fallback.  Raises 55000 if that lacks one too.
 */
extern Definition *past_definition_load(const LakeRelation *relation, const PastDefinition *past,
										const LakeSchema **schema, const LakeSchema *fallback);

/* Returns a copy of a list of table options with the primary key of another, or with none. */
extern List *with_key_options(List *options, List *source);

#endif							/* LAKE_PAST_DEFINITION_H */
