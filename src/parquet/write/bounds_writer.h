/*
 * Minimum and maximum statistics (bounds) for the Parquet writer. They are
 * computed per page and merged for the column chunk and the file.
 */
#ifndef LAKE_BOUNDS_WRITER_H
#define LAKE_BOUNDS_WRITER_H

#include "base/bytes.h"
#include "parquet/format/parquet.h"
#include "parquet/write/value_writer.h"

typedef union BoundValue
{
	LakeInt128	wide;
	LakeBytes	bytes;
	int64_t		i64;
	int32_t		i32;
	double		f64;
	float		f32;
	uint8_t		u8;
} BoundValue;

/* Minimum and maximum of a set of values, in the field's vector layout. */
typedef struct Bounds
{
	bool		is_set;
	BoundValue	values[2];		/* byte arrays are borrowed or held in store */
	LakeBuffer	store[2];
} Bounds;

/* Initializes empty bounds that will copy byte arrays into arena. */
extern void bounds_init(Bounds *bounds, LakeArena *arena);

/*
 * Computes the bounds of count buffered values. Byte array bounds point into
 * values. NaNs are excluded and counted in *nan_count; is_set is false if no
 * other value exists.
 */
extern void bounds_find(const ParquetField *field, ValueKind kind,
						const LakeBuffer *values, size_t count,
						Bounds *bounds, uint64_t *nan_count);

/*
 * Extends bounds to include "by", copying any byte arrays. bounds must have
 * been initialized with bounds_init.
 */
extern void bounds_widen(const ParquetField *field, Bounds *bounds,
						 const Bounds *by);

/* Throws OUT_OF_RANGE if a decimal bound exceeds the field's precision. */
extern void bounds_check(const ParquetField *field, const Bounds *bounds);

/* Longer string and binary bounds are truncated to this many bytes. */
#define BOUND_BYTES 64
/* A bound that cannot be truncated is omitted if it is longer than this. */
#define BOUND_MAX_BYTES 4096

typedef struct EncodedBound
{
	LakeBytes	bytes;			/* data is NULL if there is no bound */
	bool		is_exact;
} EncodedBound;

/*
 * Encodes one side of bounds for the footer or page index (parquet.thrift,
 * Statistics), allocating in arena. A long value is truncated and marked
 * inexact, or omitted.
 */
extern EncodedBound bound_encode(const ParquetField *field, LakeArena *arena,
								 const Bounds *bounds, int side);

#endif							/* LAKE_BOUNDS_WRITER_H */
