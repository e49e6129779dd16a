/*
 * Running a column converter: NULLs, dictionaries, type modifiers and domains.
 */
#ifndef LAKE_CONVERTER_H
#define LAKE_CONVERTER_H

#include "nodes/pg_list.h"

#include "pg/datum/coerce.h"
#include "pg/util/compat.h"
#include "types/type.h"
#include "types/vector.h"

/* how one column's vectors become Datums; made once a scan */
typedef struct ColumnConverter ColumnConverter;

/* shows a nested type or a variant as jsonb; made once a column */
typedef struct JsonConverter JsonConverter;

typedef struct ArrayConverter ArrayConverter;
typedef struct RowConverter RowConverter;

typedef void (*ConvertRows) (ColumnConverter *converter,
							 const LakeVector *vector,
							 const uint32 *selection, uint32 count,
							 MemoryContext context, Datum *values,
							 const bool *nulls);

/* one by-reference Datum, in the current memory context */
typedef Datum (*MakeDatum) (const ColumnConverter *converter,
							const void *value);

struct ColumnConverter
{
	const char *column_name;
	const LakeType *type;
	VectorLayout layout;
	ConvertRows convert;
	MakeDatum	make;
	Coercion   *coercion;		/* NULL: the Datums are right as they are */
	DomainCheck *domain;		/* NULL: no domain */
	List	   *domain_parts;	/* converters with a domain, here and below */
	int64		decimal_limit;	/* 10^precision, up to precision 18 */
	/* of the current call: bytes that may be used, rows that were converted */
	Size		room;
	uint32		done;
	/* Datums of the current dictionary's entries, 0 = not made yet */
	uint64		dict_id;		/* 0 none */
	Datum	   *entries;
	MemoryContext dict_context;
	/* arrays, composites, jsonb; NULL for other types */
	ArrayConverter *array;
	RowConverter *row;
	JsonConverter *json;
};

/* counts a row's Datum; false if it is the last that there is room for */
static inline bool
converter_has_room(ColumnConverter *converter, Datum value, uint32 row)
{
	Size		size = value == 0 ? 0 : VARSIZE(DatumGetPointer(value));

	converter->done = row + 1;
	if (size >= converter->room)
		return false;
	converter->room -= size;
	return true;
}

/*
 * Datums of the selected rows, in selection order.  By-reference Datums are in
 * context (reset by the caller a batch) or, for dictionary entries, owned by
 * the converter until it meets another dictionary.  Returns the number of rows
 * converted: fewer than count, but one at least, once Datums in context have
 * taken room bytes.  Throws 22003, 22001, 22008, 22021 as decisions 3.5 says.
 */
extern uint32_t column_converter_convert(ColumnConverter *converter,
										 const LakeVector *vector,
										 const uint32_t *selection,
										 uint32_t count, Size room,
										 MemoryContext context,
										 Datum *values, bool *nulls);

/* column_converter_convert without a frame of its own */
extern uint32 converter_convert(ColumnConverter *converter,
								const LakeVector *vector,
								const uint32 *selection, uint32 count,
								Size room, MemoryContext context,
								Datum *values, bool *nulls);

#endif							/* LAKE_CONVERTER_H */
