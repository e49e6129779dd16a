/*
 * Comparing rows across an ADD COLUMN that has written its default into them.
 */
#ifndef LAKE_FILL_VALUES_H
#define LAKE_FILL_VALUES_H

#include "pg/relation/relation.h"

/*
 * Returns a copy of the target's current schema, in the current memory context, in which the fields
 * that ADD COLUMN has filled with one value since the base have that value as their
 * initial-default.  Returns schema itself if there are none.  The snapshots must be retained.
 * Throws CORRUPT for a malformed table property.
 */
extern const LakeSchema *fill_values_apply(const LakeRelation *target, const LakeSchema *schema,
										   int64 base_id, int64 source_id);

/*
 * Returns the value that rows older than a field have in the relation's snapshot, in the form of an
 * initial-default, or NULL.  If has_history is false, the snapshot is assumed to have been filled.
 */
extern LakeJson *fill_value_of(const LakeRelation *relation, const LakeField *field,
							   bool has_history);

/* Is it known that ADD COLUMN has written values of the field into the rows? */
extern bool fill_was_written(const LakeRelation *relation, const LakeField *field);

/* Have those values been written into the rows of a retained snapshot that has the field? */
extern bool fill_has_reached(const LakeRelation *relation, int64 snapshot_id,
							 const LakeField *field);

/* Has ADD COLUMN filled the field without recording one value for all rows? */
extern bool fill_value_varies(const LakeRelation *relation, const LakeField *field);

#endif							/* LAKE_FILL_VALUES_H */
