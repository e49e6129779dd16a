/*
 * Slots to rows in memory: where each field of a table gets its value from, and
 * what it may be.
 */
#ifndef LAKE_ROW_WRITER_H
#define LAKE_ROW_WRITER_H

#include "executor/tuptable.h"

#include "pg/relation/relation.h"
#include "types/row_buffer.h"
#include "types/type.h"

typedef struct RowWriter RowWriter;

/*
 * For rows of the schema of which the relation's columns are given by slots and
 * the others get their write default or NULL.  columns: attribute numbers to
 * take from slots, NULL: all, of which those with reserved fields must be NULL.
 * Throws 0A000, naming the column, when one cannot
 * be written; 23502 when a required field is in no column and has no default.
 */
extern RowWriter *row_writer_create(MemoryContext context,
									const LakeRelation *relation,
									const LakeSchema *schema,
									const Bitmapset *columns);

/*
 * Appends the slot's row, complete; an error leaves rows as they were.  Throws
 * 23502, 22003, 22008, 22021 and so on, naming the column.
 */
extern void row_writer_append(RowWriter *writer, RowBuffer *rows,
							  TupleTableSlot *slot);

#endif							/* LAKE_ROW_WRITER_H */
