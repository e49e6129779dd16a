/*
 * Appending tuples to a columnar row buffer.
 */
#ifndef LAKE_ROW_WRITER_H
#define LAKE_ROW_WRITER_H

#include "executor/tuptable.h"

#include "pg/datum/datum_writer.h"
#include "pg/relation/relation.h"
#include "types/row_buffer.h"
#include "types/type.h"

typedef struct RowWriter RowWriter;

/*
 * Creates a writer, allocated in context, for rows of the given schema.
 * columns is the set of attribute numbers to take from each slot; other
 * fields get their write default or NULL.  If columns is NULL, all attributes
 * are used, and metadata columns must be null.
 *
 * Raises an error if a column cannot be written, or if a required field has
 * neither a column nor a default.
 */
extern RowWriter *row_writer_create(MemoryContext context,
									const LakeRelation *relation,
									const LakeSchema *schema,
									const Bitmapset *columns);

/*
 * Copies the slot's row into the buffer.  Raises an error that names the
 * column if a value cannot be stored in its field; no row is added in that
 * case.
 */
extern void row_writer_append(RowWriter *writer, RowBuffer *rows,
							  TupleTableSlot *slot);

/* Appends count values of a zero-based attribute to out.  The caller resets the memory context. */
typedef void (*ColumnAppender) (void *arg, int attribute, const DatumWriter *writer, uint32 count,
								VectorBuilder *out);

/* Can the writer do without slots?  Not if the table has metadata columns. */
extern bool row_writer_takes_columns(const RowWriter *writer);

/* Like row_writer_append() for count rows, at most row_buffer_room(), a column at a time. */
extern void row_writer_append_columns(RowWriter *writer, RowBuffer *rows, uint32 count,
									  ColumnAppender append, void *arg);

#endif							/* LAKE_ROW_WRITER_H */
