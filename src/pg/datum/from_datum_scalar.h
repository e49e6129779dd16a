/*
 * Appending scalar Datums to vectors; the inverse of to_datum_scalar.c.
 *
 * The writer_put functions copy a value into out, and raise an error if the
 * lake type cannot represent it exactly.  name is the column name to report.
 */
#ifndef LAKE_FROM_DATUM_SCALAR_H
#define LAKE_FROM_DATUM_SCALAR_H

#include "utils/numeric.h"

#include "pg/datum/datum_writer.h"
#include "types/row_buffer.h"
#include "types/type.h"

/*
 * Sets up a writer from the PostgreSQL base type to writer->type.  The pair
 * must satisfy typemap_is_readable().
 */
extern void datum_writer_init_scalar(DatumWriter *writer, Oid base);

/* Appends a numeric as a decimal, int or long. */
extern void writer_put_numeric(const char *name, const LakeType *type,
							   Numeric numeric, VectorBuilder *out);

/* Appends a floating-point number as a float or double. */
extern void writer_put_float(const char *name, const LakeType *type,
							 double value, VectorBuilder *out);

/* Appends len bytes of text, converted from the database encoding to UTF-8. */
extern void writer_put_text(const char *data, int len, VectorBuilder *out);

/* Appends a binary or fixed value, checking the length of the latter. */
extern void writer_put_bytes(const char *name, const LakeType *type,
							 LakeBytes bytes, VectorBuilder *out);

/* Connects an attribute of a tuple to a column of a row buffer; both are zero-based. */
typedef struct ColumnWriter
{
	const DatumWriter *writer;
	int			attribute;
	int			field;
} ColumnWriter;

/* Equivalent to datum_writer_put() for each of count columns, but faster. */
extern void datum_writer_put_row(const ColumnWriter *columns, int count, const Datum *values,
								 const bool *nulls, VectorBuilder *builders);

/* Likewise for count values of one column.  nulls may be NULL. */
extern void datum_writer_put_column(const DatumWriter *writer, const Datum *values,
									const bool *nulls, uint32 count, VectorBuilder *out);

/* Are the values integers or floats that are stored without a conversion? */
extern bool datum_writer_copies_numbers(const DatumWriter *writer);

#endif							/* LAKE_FROM_DATUM_SCALAR_H */
