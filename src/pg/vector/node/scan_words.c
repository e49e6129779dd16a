/*
 * Loading the columns of a lake scan as words.
 *
 * Numbers, dates and timestamps are mapped directly.  Other types, and batches
 * with a value that is out of the ordinary, are converted to Datums as in a
 * scan that returns rows, and with the same errors.  The values of a domain are loaded like those
 * of its base type, and then tested together.
 */
#include "postgres.h"

#include <math.h>

#include "catalog/pg_type.h"

#include "kernel/packed_decimal.h"
#include "pg/datum/coerce.h"
#include "pg/datum/document_datum.h"
#include "pg/datum/to_datum.h"
#include "pg/executor/scan/scan.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_column.h"
#include "pg/executor/scan/scan_document.h"
#include "pg/util/compat.h"
#include "pg/util/epoch.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/node/scan_words.h"

static bool
map_integers(Oid type, WordMapping *mapping)
{
	int64		max = PG_INT64_MAX;

	if (type == INT2OID)
		max = PG_INT16_MAX;
	else if (type == INT4OID)
		max = PG_INT32_MAX;
	*mapping = (WordMapping) {-max - 1, max};
	return type == INT2OID || type == INT4OID || type == INT8OID;
}

/*
 * Finds the mapping that agrees with the column's converter, if there is one.  The precision of a
 * timestamp and the constraints of a domain remain to be checked.
 */
static bool
find_mapping(const ColumnConverter *converter, const VectorType *type, WordMapping *mapping)
{
	int64		max;

	if (converter->coercion != NULL && type->base != TIMESTAMPOID && type->base != TIMESTAMPTZOID)
		return false;
	switch (converter->type->kind)
	{
		case LAKE_INT:
		case LAKE_LONG:
			return map_integers(type->base, mapping);
		case LAKE_FLOAT:
		case LAKE_DOUBLE:
			*mapping = (WordMapping) {PG_INT64_MIN, PG_INT64_MAX};
			return type->base == (converter->type->kind == LAKE_FLOAT ? FLOAT4OID : FLOAT8OID);
		case LAKE_DECIMAL:
			max = converter->layout == VECTOR_I64 ?
				Min(converter->decimal_limit - 1, PACKED_MAX_VALUE) : PACKED_MAX_VALUE;
			*mapping = (WordMapping) {-max, max, PACKED_TAG_BITS,
									  packed_make(0, converter->type->scale)};
			return type->base == NUMERICOID;
		case LAKE_DATE:
			*mapping = (WordMapping) {DATETIME_MIN_JULIAN - UNIX_EPOCH_JDATE,
									  INFINITY_DAY - 1, 0,
									  -DAYS_1970_TO_2000};
			return type->base == DATEOID;
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMPTZ:
			*mapping = (WordMapping) {MIN_TIMESTAMP + USECS_1970_TO_2000,
									  INFINITY_DAY * USECS_PER_DAY - 1, 0, -USECS_1970_TO_2000};
			return type->base == TIMESTAMPOID || type->base == TIMESTAMPTZOID;
		default:
			return false;
	}
}

static WordColumn
fetch_datums(LakeScan *scan, ScanColumn *column, const VectorType *type, const uint32 *rows,
			 uint32 count, int flags, BatchAttempt *attempt)
{
	Datum	   *values = palloc(count * sizeof *values);
	bool	   *nulls = palloc(count);
	WordColumn	result;

	attempt->is_abandoned = !scan_column_fetch(scan, column, rows, count, flags,
											   &attempt->bytes_left, values, nulls);
	if (attempt->is_abandoned)
		return word_null_column();
	result = vector_type_column(type, values, nulls, count);
	if (result.generation == GENERATION_NONE && column->document != NULL)
		result.generation = scan_document_generation(column);
	else if (result.generation == GENERATION_NONE && column->extract == NULL)
		result.generation = column->converter->generation;
	return result;
}

/* The columns are usually in order, so the search goes back from the last place it could have. */
static ScanColumn *
find_column(const LakeScan *scan, int attribute)
{
	int			count = scan->binding.column_count;
	int			position = Min(attribute, count - 1);

	for (int i = 0; i < count; i++, position = (position > 0 ? position : count) - 1)
	{
		if (scan->binding.columns[position].attribute == attribute)
			return &scan->binding.columns[position];
	}
	return NULL;
}

WordLoader *
word_loader_create(const LakeScan *scan, int attribute)
{
	TupleDesc	desc = scan->node->ss.ss_ScanTupleSlot->tts_tupleDescriptor;
	WordLoader *loader = palloc0(sizeof *loader);

	loader->attribute = attribute;
	loader->type = vector_type_create(TupleDescAttr(desc, attribute)->atttypid);
	return loader;
}

const LakeVector *
scan_fetch_vector(LakeScan *scan, const WordLoader *loader, const uint32 *rows, uint32 count,
				  WordMapping *mapping)
{
	const ScanColumn *column = find_column(scan, loader->attribute);
	const LakeVector *vector;
	LakeErrorContext errctx;

	if (column == NULL || column->extract != NULL ||
		!find_mapping(column->converter, loader->type, mapping))
		return NULL;
	lake_context_push(&errctx, "scanning", scan->version.title);
	vector = task_reader_column_rows(scan->binding.reader, column->input, rows, count);
	lake_context_pop(&errctx);
	return vector;
}

/* Maps the rows of a vector to *result.  Returns false if its converter must decide on a value. */
static bool
map_words(const ColumnConverter *converter, const LakeVector *vector, const WordMapping *mapping,
		  const uint32 *rows, uint32 count, WordColumn *result)
{
	return vector_words_load(lake_current_arena(), vector, mapping, rows, count, result) &&
		(converter->coercion == NULL ||
		 coercion_passes_times(converter->coercion, (const Datum *) result->values, count));
}

static bool
passes_domain(LakeScan *scan, WordLoader *loader, const WordColumn *values, uint32 count)
{
	if (loader->domain == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(loader));

		loader->domain = domain_batch_create(&scan->node->ss, loader->attribute);
		MemoryContextSwitchTo(caller);
	}
	return domain_batch_passes(loader->domain, values, count);
}

bool
scan_parses_text(LakeScan *scan, const WordLoader *loader)
{
	const ScanColumn *column = find_column(scan, loader->attribute);

	return column != NULL && column->converter->text_form != NULL;
}

WordColumn
scan_fetch_words(LakeScan *scan, WordLoader *loader, const uint32 *rows, uint32 count,
				 bool missing_ok, BatchAttempt *attempt)
{
	ScanColumn *column = find_column(scan, loader->attribute);
	int			flags = missing_ok ? FETCH_MISSING_OK : 0;
	const LakeVector *vector = NULL;
	bool		tests_domain;
	LakeErrorContext errctx;
	WordMapping mapping;
	WordColumn	result;

	if (column == NULL || attempt->is_abandoned)
		return word_null_column();
	tests_domain = column->extract == NULL && column_converter_checks_own_domain(column->converter);
	if (tests_domain || !column->converter->checks_domain)
		vector = scan_fetch_vector(scan, loader, rows, count, &mapping);
	lake_context_push(&errctx, "scanning", scan->version.title);
	if (vector == NULL || !map_words(column->converter, vector, &mapping, rows, count, &result))
		result = fetch_datums(scan, column, loader->type, rows, count,
							  tests_domain ? flags | FETCH_SKIP_DOMAIN : flags, attempt);

	/*
	 * The converter raises or postpones the error of a value that violates
	 * its domain.
	 */
	if (tests_domain && !attempt->is_abandoned && !passes_domain(scan, loader, &result, count))
		result = fetch_datums(scan, column, loader->type, rows, count, flags, attempt);
	lake_context_pop(&errctx);
	return result;
}

WordColumn
scan_fetch_row_identity(LakeScan *scan, AttrNumber attnum, const uint32 *rows, uint32 count,
						BatchAttempt *attempt)
{
	Datum	   *values = palloc_array(Datum, count);
	LakeErrorContext errctx;

	if (attnum == SelfItemPointerAttributeNumber)
	{
		ItemPointer tids = palloc_array(ItemPointerData, count);

		scan_get_tids(scan, rows, count, tids);
		for (uint32 i = 0; i < count; i++)
			values[i] = PointerGetDatum(&tids[i]);
	}
	else if (!attempt->is_abandoned)
	{
		lake_context_push(&errctx, "scanning", scan->version.title);
		attempt->is_abandoned = !scan_column_fetch_rows(scan, rows, count, attempt->defers_errors,
														&attempt->bytes_left, values);
		lake_context_pop(&errctx);
	}
	return attempt->is_abandoned ?
		word_null_column() : (WordColumn) {(Word *) values, NULL, GENERATION_NONE};
}

/* ---- casts of the members of documents ---- */

/* Finds the mapping from the unscaled values of numbers to an integer type or to numeric. */
static inline bool
map_numbers(int scale, Oid type, WordMapping *mapping)
{
	if (type != NUMERICOID)
		return map_integers(type, mapping) && scale == 0;
	*mapping = (WordMapping) {-PACKED_MAX_VALUE, PACKED_MAX_VALUE, PACKED_TAG_BITS,
							  packed_make(0, scale)};
	return true;
}

/* Casts a value to double precision, if the result is sure to be that of parsing its text. */
static bool
cast_to_double(const DocumentValue *value, Word *result)
{
	double		real;

	if (value->kind == DOCUMENT_DOUBLE && isfinite(value->real))
		real = value->real + 0.0;	/* jsonb has no negative zero */
	else if (value->kind == DOCUMENT_NUMBER && value->scale <= PACKED_MAX_DIGITS &&
			 value->unscaled > -EXACT_DOUBLE_LIMIT && value->unscaled < EXACT_DOUBLE_LIMIT)
		real = (double) value->unscaled / (double) packed_power(value->scale);
	else
		return false;
	*result = (Word) Float8GetDatum(real);
	return true;
}

/* Casts an ordinary value of the type's own kind.  Returns false for any other. */
static inline bool
cast_value(DocumentValue *value, Oid type, Word *result)
{
	WordMapping mapping;

	if (type == FLOAT8OID)
		return cast_to_double(value, result);
	if (type == BOOLOID)
	{
		*result = value->kind == DOCUMENT_TRUE;
		return value->kind == DOCUMENT_TRUE || value->kind == DOCUMENT_FALSE;
	}
	document_simplify_double(value);
	if (value->kind != DOCUMENT_NUMBER || !map_numbers(value->scale, type, &mapping) ||
		value->unscaled < mapping.min || value->unscaled > mapping.max)
		return false;
	*result = (Word) (((uint64) value->unscaled << mapping.shift) + (uint64) mapping.addend);
	return true;
}

/* Implements scan_fetch_cast() by decoding each value. */
static bool
cast_rows(const ScanColumn *column, Oid type, const uint32 *rows, uint32 count, WordColumn *result)
{
	DocumentValue *values = palloc_array(DocumentValue, count);
	Word	   *words = palloc0_array(Word, count);
	bool	   *nulls = palloc(count);
	bool		is_cast = scan_document_values(column, rows, count, values);

	*result = (WordColumn) {words, NULL, GENERATION_PERMANENT};
	for (uint32 i = 0; i < count && is_cast; i++)
	{
		nulls[i] = values[i].kind == DOCUMENT_MISSING;
		if (nulls[i])
			result->nulls = nulls;
		else
			is_cast = cast_value(&values[i], type, &words[i]);
	}
	pfree(values);
	return is_cast;
}

bool
scan_fetch_cast(LakeScan *scan, int attribute, Oid type, const uint32 *rows, uint32 count,
				WordColumn *result)
{
	const ScanColumn *column = find_column(scan, attribute);
	const LakeVector *typed;
	const LakeType *stored;
	LakeErrorContext errctx;
	WordMapping mapping;
	bool		is_cast;

	if (column == NULL || column->document == NULL)
		return false;
	lake_context_push(&errctx, "scanning", scan->version.title);
	typed = scan_document_typed(column, rows, count, &stored);
	if (typed != NULL && typed->layout == VECTOR_I64 && map_numbers(stored->scale, type, &mapping))
		is_cast = vector_words_load(lake_current_arena(), typed, &mapping, rows, count, result);
	else
		is_cast = cast_rows(column, type, rows, count, result);
	lake_context_pop(&errctx);
	return is_cast;
}
