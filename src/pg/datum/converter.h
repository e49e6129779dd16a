/*
 * Conversion of column vectors to Datums.
 */
#ifndef LAKE_CONVERTER_H
#define LAKE_CONVERTER_H

#include "nodes/pg_list.h"

#include "pg/datum/coerce.h"
#include "pg/datum/domain_check.h"
#include "pg/util/compat.h"
#include "types/type.h"
#include "types/vector.h"

/* Conversion state of one column, created once per scan */
typedef struct ColumnConverter ColumnConverter;

/* Additional state for jsonb, array and composite columns */
typedef struct JsonConverter JsonConverter;

typedef struct ArrayConverter ArrayConverter;
typedef struct RowConverter RowConverter;
typedef struct TextForm TextForm;

/*
 * Convert count selected rows, allocating in context.  nulls[] is already set.
 * A function that stops early must set converter->done.
 */
typedef void (*ConvertRows) (ColumnConverter *converter,
							 const LakeVector *vector,
							 const uint32 *selection, uint32 count,
							 MemoryContext context, Datum *values,
							 const bool *nulls);

/* Build one pass-by-reference Datum in the current memory context. */
typedef Datum (*MakeDatum) (const ColumnConverter *converter,
							const void *value);

struct ColumnConverter
{
	const char *column_name;
	const LakeType *type;
	Oid			type_oid;
	VectorLayout layout;
	ConvertRows convert;
	MakeDatum	make;
	Coercion   *coercion;		/* NULL if there is no typmod to enforce */
	bool		checks_domain;	/* is its own type a domain with constraints? */
	void	   *domain_cache;	/* for domain_check() */
	List	   *domain_parts;	/* converters that check a domain, at any
								 * depth */
	DomainCheck *trusted_check; /* used unless validated_types is set */
	List	   *validated_types;	/* see column_converter_validate() */
	bool		validates_for_reader;	/* see column_converter_check_all() */
	bool		has_resources;	/* can an error leave more than memory behind? */
	bool		builds_documents;	/* are its values json or jsonb? */
	int64		decimal_limit;	/* 10^precision, up to precision 18 */
	/* Remaining bytes, and number of rows converted, in the current call */
	Size		budget;
	uint32		done;
	/* Cached Datums of the current dictionary; 0 if not converted yet */
	uint64		dict_id;		/* 0 if nothing is cached */
	Datum	   *entries;
	MemoryContext dict_context;
	uint64		dict_generation;	/* of the entries; see kernel/word.h */
	uint64		generation;		/* of the Datums of the last call */
	/* At most one of these is set, depending on the column's type. */
	ArrayConverter *array;
	RowConverter *row;
	JsonConverter *json;
	struct EmbeddingForm *embedding;
	TextForm   *text_form;
	/* A geometry also has a text_form, and its function to parse the text. */
	struct SpatialForm *spatial;
	MakeDatum	parse;
};

/*
 * Marks a row as converted and charge its varlena Datum (0 for NULL) to the
 * memory budget.  Returns false if the caller should stop after this row.
 */
static inline bool
converter_charge_row(ColumnConverter *converter, Datum value, uint32 row)
{
	Size		size = value == 0 ? 0 : VARSIZE(DatumGetPointer(value));

	converter->done = row + 1;
	if (size >= converter->budget)
		return false;
	converter->budget -= size;
	return true;
}

/*
 * Converts count selected rows to values[] and nulls[], in selection order.
 *
 * Pass-by-reference Datums are allocated in context, except for dictionary
 * entries, which the converter owns until it sees another dictionary.
 * Returns the number of rows converted.  Conversion can stop early, after at
 * least one row, once budget bytes have been used.  Raises an error if a
 * value is not valid for the column's type.
 */
extern uint32_t column_converter_convert(ColumnConverter *converter,
										 const LakeVector *vector,
										 const uint32_t *selection,
										 uint32_t count, Size budget,
										 MemoryContext context,
										 Datum *values, bool *nulls);

/* Like column_converter_convert(), but leaves it to the caller to check the column's own domain. */
extern uint32 column_converter_convert_base(ColumnConverter *converter, const LakeVector *vector,
											const uint32 *selection, uint32 count, Size budget,
											MemoryContext context, Datum *values, bool *nulls);

/* Like column_converter_convert(), but sets up no error context. */
extern uint32 converter_convert(ColumnConverter *converter,
								const LakeVector *vector,
								const uint32 *selection, uint32 count,
								Size budget, MemoryContext context,
								Datum *values, bool *nulls);

#endif							/* LAKE_CONVERTER_H */
