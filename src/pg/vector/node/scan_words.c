/*
 * Loading the columns of a lake scan as words.
 *
 * Numbers, dates and timestamps are mapped directly.  Other types, and batches
 * with a value that is out of the ordinary, are converted to Datums as in a
 * scan that returns rows, and with the same errors.  The values of a domain are loaded like those
 * of its base type, and then tested together.
 */
#include "postgres.h"

#include "catalog/pg_type.h"

#include "pg/datum/coerce.h"
#include "pg/datum/to_datum.h"
#include "pg/executor/scan/scan.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_column.h"
#include "pg/util/compat.h"
#include "pg/util/epoch.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/node/scan_words.h"

static bool
map_integers(const VectorType *type, WordMapping *mapping)
{
	int64		max = type->base == INT2OID ? PG_INT16_MAX :
		type->base == INT4OID ? PG_INT32_MAX : PG_INT64_MAX;

	*mapping = (WordMapping) {-max - 1, max};
	return type->base == INT2OID || type->base == INT4OID || type->base == INT8OID;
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
			return map_integers(type, mapping);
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
	if (result.generation == GENERATION_NONE && column->extract == NULL)
		result.generation = column->converter->generation;
	return result;
}

static ScanColumn *
find_column(const LakeScan *scan, int attribute)
{
	for (int i = 0; i < scan->binding.column_count; i++)
	{
		if (scan->binding.columns[i].attribute == attribute)
			return &scan->binding.columns[i];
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

	if (column == NULL || !find_mapping(column->converter, loader->type, mapping))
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
