/*
 * Scalar Datums to values of lake types: the reverse of convert_scalar.c.
 */
#ifndef LAKE_FROM_DATUM_SCALAR_H
#define LAKE_FROM_DATUM_SCALAR_H

#include "utils/numeric.h"

#include "pg/datum/datum_writer.h"
#include "types/row_buffer.h"
#include "types/type.h"

extern void datum_writer_init_scalar(DatumWriter *writer, Oid base);

/* "value 12 of column "a" does not fit lake type int": 22003 */
extern _Noreturn void writer_throw_range(const char *name, const LakeType *type,
										 const char *value);

/* a decimal whose scaled value is exact, checked against the precision */
extern void writer_put_numeric(const char *name, const LakeType *type,
							   Numeric numeric, VectorBuilder *out);
extern void writer_put_integer(const char *name, const LakeType *type,
							   int64 value, VectorBuilder *out);
extern void writer_put_float(const char *name, const LakeType *type,
							 double value, VectorBuilder *out);

/* text of the database's encoding */
extern void writer_put_text(const char *data, int len, VectorBuilder *out);

/* checks the length of fixed: 22001 */
extern void writer_put_bytes(const char *name, const LakeType *type,
							 LakeBytes bytes, VectorBuilder *out);

#endif							/* LAKE_FROM_DATUM_SCALAR_H */
