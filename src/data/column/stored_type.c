/*
 * The lake types of Parquet fields, for files whose types no table schema dictates.
 *
 * Parquet format, "Logical Type Definitions".
 */
#include "data/column/stored_type.h"
#include "parquet/format/parquet_schema.h"
#include "types/spatial.h"

#define UINT64_DIGITS 20

static LakeTypeKind
primitive_kind(const ParquetField *field)
{
	static const LakeTypeKind physical_kinds[] = {
		[PARQUET_BOOLEAN] = LAKE_BOOLEAN,
		[PARQUET_INT32] = LAKE_INT,
		[PARQUET_INT64] = LAKE_LONG,
		[PARQUET_INT96] = LAKE_TIMESTAMP,
		[PARQUET_FLOAT] = LAKE_FLOAT,
		[PARQUET_DOUBLE] = LAKE_DOUBLE,
		[PARQUET_BYTE_ARRAY] = LAKE_BINARY,
		[PARQUET_FIXED_LEN_BYTE_ARRAY] = LAKE_BINARY
	};

	if (parquet_unsupported_type(field) != NULL)
		return LAKE_UNSUPPORTED;
	switch (field->logical)
	{
		case PARQUET_LOGICAL_STRING:
		case PARQUET_LOGICAL_ENUM:
		case PARQUET_LOGICAL_JSON:
			return LAKE_STRING;
		case PARQUET_LOGICAL_UUID:
			return LAKE_UUID;
		case PARQUET_LOGICAL_DATE:
			return LAKE_DATE;
		case PARQUET_LOGICAL_TIME:
			return LAKE_TIME;
		case PARQUET_LOGICAL_TIMESTAMP:
			if (field->unit == PARQUET_NANOS)
				return field->utc ? LAKE_TIMESTAMPTZ_NS : LAKE_TIMESTAMP_NS;
			return field->utc ? LAKE_TIMESTAMPTZ : LAKE_TIMESTAMP;
		case PARQUET_LOGICAL_INTEGER:
			if (field->is_signed || field->bits < 32)
				return physical_kinds[field->physical];
			return field->bits == 32 ? LAKE_LONG : LAKE_DECIMAL;
		case PARQUET_LOGICAL_DECIMAL:
			return LAKE_DECIMAL;
		case PARQUET_LOGICAL_FLOAT16:
			return LAKE_FLOAT;
		case PARQUET_LOGICAL_UNKNOWN:
			return LAKE_UNKNOWN;
		default:
			return physical_kinds[field->physical];
	}
}

LakeType
stored_type_of(const ParquetField *field)
{
	LakeType	type = {0};

	if (field->shape == PARQUET_PRIMITIVE)
		type.kind = primitive_kind(field);
	else if (field->shape == PARQUET_STRUCT)
		type.kind = field->logical == PARQUET_LOGICAL_VARIANT ? LAKE_VARIANT : LAKE_STRUCT;
	else
		type.kind = field->shape == PARQUET_LIST ? LAKE_LIST : LAKE_MAP;
	type.name = parquet_unsupported_type(field);
	if (type.kind == LAKE_DECIMAL && field->logical == PARQUET_LOGICAL_INTEGER)
	{
		type.precision = UINT64_DIGITS;
		type.is_unsigned = type.reads_narrower = true;
	}
	else if (field->shape == PARQUET_PRIMITIVE && field->logical == PARQUET_LOGICAL_DECIMAL)
	{
		type.precision = field->precision;
		type.scale = field->scale;
	}
	return type;
}

bool
stored_type_fits(const LakeType *from, const LakeType *to)
{
	/* One file with an unsupported type blocks the column, not the table. */
	if (to->kind == LAKE_UNSUPPORTED)
		return !lake_type_is_nested(from);
	if (from->kind == to->kind)
		return from->scale == to->scale && from->precision <= to->precision &&
			spatial_parameters_equal(from->geo_parameters, to->geo_parameters);
	return from->kind == LAKE_UNKNOWN ||
		(lake_type_is_spatial(from) && to->kind == LAKE_BINARY) ||
		(from->is_interval && to->duration_unit != 0) ||
		(from->kind == LAKE_INT && to->kind == LAKE_LONG) ||
		((from->kind == LAKE_INT || from->kind == LAKE_LONG) && to->is_unsigned) ||
		((from->kind == LAKE_INT || from->kind == LAKE_LONG) && to->is_mixed) ||
		(from->kind == LAKE_FLOAT && to->kind == LAKE_DOUBLE);
}

/* Files often differ in their time unit, and PostgreSQL has only microseconds. */
LakeType
stored_type_of_column(const ParquetField *field)
{
	LakeType	type = stored_type_of(field);

	if (type.kind == LAKE_TIMESTAMP_NS)
		type.kind = LAKE_TIMESTAMP;
	else if (type.kind == LAKE_TIMESTAMPTZ_NS)
		type.kind = LAKE_TIMESTAMPTZ;
	else if (field->duration_unit != 0 || field->logical == PARQUET_LOGICAL_INTERVAL)
		type = (LakeType) {
			.kind = LAKE_STRING, .is_interval = true, .duration_unit = field->duration_unit
		};
	else if (field->logical == PARQUET_LOGICAL_GEOMETRY)
		type.kind = LAKE_GEOMETRY;
	else if (field->logical == PARQUET_LOGICAL_GEOGRAPHY)
		type.kind = LAKE_GEOGRAPHY;
	type.geo_parameters = field->geo_parameters;
	type.has_file_calendar = true;
	return type;
}
