/*
 * Types and limits shared by the Parquet reader, the writer and their callers.
 *
 * Schemas and vectors are normalized: a list has one child and a map has two,
 * whichever legacy layout the file uses.  Values keep their physical
 * representation, except for decimals and half-precision floats (see
 * ParquetField.layout).  The caller interprets all other logical types.
 *
 * A "leaf" is a primitive field, which Parquet stores as one column chunk per
 * row group.  Row groups, columns, pages and rows are numbered from 0, and
 * callers must pass valid numbers.  Functions that access the file can throw
 * I/O errors in addition to the errors listed in their comments.
 */
#ifndef LAKE_PARQUET_H
#define LAKE_PARQUET_H

#include "types/vector.h"

typedef enum ParquetPhysical
{
	PARQUET_BOOLEAN,
	PARQUET_INT32,
	PARQUET_INT64,
	PARQUET_INT96,
	PARQUET_FLOAT,
	PARQUET_DOUBLE,
	PARQUET_BYTE_ARRAY,
	PARQUET_FIXED_LEN_BYTE_ARRAY
} ParquetPhysical;

typedef enum ParquetLogical
{
	PARQUET_LOGICAL_NONE,
	PARQUET_LOGICAL_STRING,
	PARQUET_LOGICAL_ENUM,
	PARQUET_LOGICAL_JSON,
	PARQUET_LOGICAL_BSON,
	PARQUET_LOGICAL_UUID,
	PARQUET_LOGICAL_DATE,
	PARQUET_LOGICAL_TIME,		/* unit, utc */
	PARQUET_LOGICAL_TIMESTAMP,	/* unit, utc */
	PARQUET_LOGICAL_INTEGER,	/* bits, is_signed */
	PARQUET_LOGICAL_DECIMAL,	/* precision, scale */
	PARQUET_LOGICAL_FLOAT16,
	PARQUET_LOGICAL_INTERVAL,
	PARQUET_LOGICAL_UNKNOWN,	/* always NULL */
	PARQUET_LOGICAL_UNRECOGNIZED,	/* only the physical type is known */
	PARQUET_LOGICAL_GEOMETRY,	/* geo_parameters */
	PARQUET_LOGICAL_GEOGRAPHY,	/* geo_parameters */
	/* annotations of groups */
	PARQUET_LOGICAL_LIST,
	PARQUET_LOGICAL_MAP,
	PARQUET_LOGICAL_VARIANT
} ParquetLogical;

typedef enum ParquetUnit
{
	PARQUET_MILLIS,
	PARQUET_MICROS,
	PARQUET_NANOS
} ParquetUnit;

typedef enum ParquetShape
{
	PARQUET_PRIMITIVE,
	PARQUET_STRUCT,				/* zero or more children */
	PARQUET_LIST,				/* children[0] is the element */
	PARQUET_MAP					/* children are the key and, if the file
								 * stores one, the value */
} ParquetShape;

typedef struct ParquetField ParquetField;
struct ParquetField
{
	const char *name;
	int32_t		field_id;		/* -1 if the file has none */
	ParquetShape shape;
	bool		optional;		/* field is nullable */
	ParquetLogical logical;
	/* PARQUET_PRIMITIVE only */
	ParquetPhysical physical;
	int32_t		type_length;	/* FIXED_LEN_BYTE_ARRAY size in bytes */
	int32_t		precision;		/* for DECIMAL */
	int32_t		scale;
	ParquetUnit unit;			/* for TIME and TIMESTAMP */
	bool		utc;
	int32_t		bits;			/* for INTEGER */
	bool		is_signed;
	int32_t		duration_unit;	/* in nanoseconds; 0 unless it is a duration */
	const char *geo_parameters; /* as in LakeType */
	bool		is_union;		/* stands for an Avro union of several types */
	int			leaf;			/* column chunk index; -1 for a group */

	/*
	 * Vector layout.  Booleans and numbers use BOOL, I32, I64, F32 or F64,
	 * following the physical type.  FLOAT16 uses F32.  A DECIMAL stored as a
	 * byte array uses I64 up to precision 18, and I128 above that.  INT96 and
	 * other byte arrays use BYTES.
	 */
	VectorLayout layout;
	int			child_count;
	ParquetField *const *children;
	const ParquetField *parent; /* NULL at top level */
};

typedef struct ParquetFile ParquetFile;

/* Exceeding any of these limits throws LAKE_ERROR_LIMIT. */
#define PARQUET_MAX_FOOTER_BYTES	((size_t) 256 << 20)
#define PARQUET_MAX_PAGE_BYTES		((size_t) 512 << 20)
#define PARQUET_MAX_SCHEMA_NODES	100000
#define PARQUET_MAX_NESTING			200
/* list elements per leaf in one read, counting NULLs and empty lists */
#define PARQUET_MAX_BATCH_LEVELS	((uint32_t) 1 << 27)

/* What a list element adds to the width of a row.  In the file, it can take less than a bit. */
#define PARQUET_ELEMENT_BYTES		8

/*
 * Row group or page statistics for a leaf that is not inside a list or map.
 * Unreliable bounds are omitted, for example if their sort order is undefined
 * or min > max.
 */
typedef struct ParquetStatistics
{
	int64_t		value_count;	/* rows, NULLs included */
	int64_t		null_count;		/* -1 if unknown */

	/*
	 * Minimum and maximum, as a two-element vector in the field's layout; a
	 * missing bound is NULL.  String and binary bounds may be truncated, so
	 * they need not occur in the data.  Floating-point bounds ignore NaN,
	 * which may be present regardless of them.
	 */
	LakeVector	bounds;
	bool		has_min;
	bool		has_max;
	bool		is_inexact;		/* the writer says that a bound is not a value */
} ParquetStatistics;

typedef struct ParquetReaderCounters
{
	uint64_t	pages_read;
	uint64_t	pages_skipped;	/* never decompressed */
} ParquetReaderCounters;

/* rows first .. end - 1 of a row group */
typedef struct ParquetRows
{
	int64_t		first;
	int64_t		end;
} ParquetRows;

#endif							/* LAKE_PARQUET_H */
