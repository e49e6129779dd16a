/*
 * Computing generated columns and volatile defaults for restored and merged rows.
 */
#ifndef LAKE_COMPUTED_COLUMNS_H
#define LAKE_COMPUTED_COLUMNS_H

#include "pg/history/merge/row_set.h"

/*
 * The columns of a table whose values may have to be computed for a copied row.  The sets have
 * indexes into columns.fields.
 */
typedef struct ComputedColumns
{
	const LakeRelation *relation;
	RowColumns	columns;
	Bitmapset  *generated;
	Bitmapset  *filled;			/* by ADD COLUMN, with a value for each row */
} ComputedColumns;

/* Returns a relation's computed columns, in the current memory context.  Evaluates nothing. */
extern const ComputedColumns *computed_columns_find(const LakeRelation *relation,
													RowColumns columns);

/* Returns the computed columns that a reader's file lacks, in the current memory context. */
extern Bitmapset *computed_columns_missing(const ComputedColumns *computed,
										   const TaskReader *reader);

/* Returns the field of a column in "which" that a retained snapshot lacks, or NULL. */
extern const LakeField *computed_columns_find_newer(const ComputedColumns *computed,
													const Bitmapset *which, int64 snapshot_id);

/*
 * Computes the columns in "which" for the selected rows of a batch, and replaces their vectors by
 * new ones in the current memory context.  A default replaces only nulls.  Runs the table's
 * expressions with no more privileges than its owner has, and raises their errors.
 */
extern void computed_columns_apply(const ComputedColumns *computed, const Bitmapset *which,
								   const LakeVector **vectors, const LakeBatch *batch);

#endif							/* LAKE_COMPUTED_COLUMNS_H */
