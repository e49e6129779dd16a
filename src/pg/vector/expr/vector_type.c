/*
 * Converting, hashing and comparing PostgreSQL's values as words.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/lsyscache.h"
#include "utils/uuid.h"

#include "base/hash.h"
#include "pg/datum/numeric_build.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/vector/expr/vector_type.h"

StaticAssertDecl(sizeof(Datum) == sizeof(Word) && FLOAT8PASSBYVAL,
				 "a word must hold the Datum of any 64-bit type");

DatumKind
vector_type_kind(Oid type)
{
	switch (getBaseType(type))
	{
		case BOOLOID:
			return DATUM_BOOL;
		case INT2OID:
			return DATUM_INT16;
		case INT4OID:
		case DATEOID:
			return DATUM_INT32;
		case INT8OID:
		case TIMEOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			return DATUM_INT64;
		case FLOAT8OID:
			return DATUM_DOUBLE;
		case NUMERICOID:
			return DATUM_NUMERIC;
		default:
			return DATUM_OTHER;
	}
}

/* ---- conversions ---- */

Datum
packed_to_datum(Word word)
{
	void	   *numeric = palloc(NUMERIC_BUILD64_SIZE);

	numeric_build64(numeric, packed_value(word), packed_scale(word));
	return PointerGetDatum(numeric);
}

/* Packs a numeric that is neither compressed nor toasted, if it fits. */
static bool
pack_numeric(const struct varlena *numeric, Word *word)
{
	int			scale = numeric_display_scale(numeric);
	int64		value;

	if (scale < 0 || scale > PACKED_MAX_SCALE || !numeric_to_scaled64(numeric, scale, &value) ||
		value > PACKED_MAX_VALUE || value < PACKED_MIN_VALUE)
		return false;
	*word = packed_make(value, scale);
	return true;
}

Word
packed_from_datum(Datum numeric)
{
	Word		word;

	return pack_numeric((struct varlena *) DatumGetPointer(numeric), &word) ? word : (Word) numeric;
}

Word
vector_type_word(const VectorType *type, Datum value, MemoryContext context)
{
	MemoryContext caller;
	Word		word;

	/* Functions may leave the upper bits of a narrow Datum zero or not. */
	switch (type->kind)
	{
		case DATUM_BOOL:
			return DatumGetBool(value);
		case DATUM_INT16:
			return DatumGetInt16(value);
		case DATUM_INT32:
			return DatumGetInt32(value);
		case DATUM_NUMERIC:
			value = PointerGetDatum(PG_DETOAST_DATUM_PACKED(value));
			if (pack_numeric((struct varlena *) DatumGetPointer(value), &word))
				return word;
			break;
		default:
			break;
	}
	if (type->by_value || context == NULL)
		return (Word) value;
	caller = MemoryContextSwitchTo(context);
	value = datumCopy(value, false, type->length);
	MemoryContextSwitchTo(caller);
	return (Word) value;
}

WordColumn
vector_type_column(const VectorType *type, Datum *values, const bool *nulls, uint32 count)
{
	WordColumn	column = {(Word *) values, NULL, GENERATION_PERMANENT};
	bool		needs_conversion = type->kind != DATUM_OTHER;

	if (!needs_conversion && memchr(nulls, true, count) == NULL)
	{
		column.generation = type->by_value ? GENERATION_PERMANENT : GENERATION_NONE;
		return column;
	}
	for (uint32 i = 0; i < count; i++)
	{
		if (nulls[i])
		{
			values[i] = 0;
			column.nulls = nulls;
			continue;
		}
		if (needs_conversion)
			values[i] = (Datum) vector_type_word(type, values[i], NULL);
		if (vector_type_is_pointer(type, (Word) values[i]))
			column.generation = GENERATION_NONE;
	}
	return column;
}

/* ---- WordType callbacks ---- */

static size_t
value_size(const WordType *words, Word word)
{
	const VectorType *type = (const VectorType *) words;

	if (!vector_type_is_pointer(type, word))
		return 0;
	return type->length == -1 ? VARSIZE_ANY(word_to_pointer(word)) :
		datumGetSize((Datum) word, false, type->length);
}

static inline struct varlena *
detoast(Word word)
{
	struct varlena *value = word_to_pointer(word);

	return VARATT_IS_COMPRESSED(value) || VARATT_IS_EXTERNAL(value) ?
		pg_detoast_datum_packed(value) : value;
}

static inline void
free_if_copy(struct varlena *value, Word word)
{
	if (value != word_to_pointer(word))
		pfree(value);
}

static uint64_t
bytes_hash(const WordType *words, Word word)
{
	struct varlena *value = detoast(word);
	uint64		hash = hash_xxh3(VARDATA_ANY(value), VARSIZE_ANY_EXHDR(value));

	free_if_copy(value, word);
	return hash;
}

static bool
bytes_equal(const WordType *words, Word a, Word b)
{
	struct varlena *left = detoast(a);
	struct varlena *right = detoast(b);
	bool		is_equal = VARSIZE_ANY_EXHDR(left) == VARSIZE_ANY_EXHDR(right) &&
		memcmp(VARDATA_ANY(left), VARDATA_ANY(right), VARSIZE_ANY_EXHDR(left)) == 0;

	free_if_copy(left, a);
	free_if_copy(right, b);
	return is_equal;
}

static inline int
unpadded_length(struct varlena *value)
{
	return bpchartruelen(VARDATA_ANY(value), VARSIZE_ANY_EXHDR(value));
}

static uint64_t
padded_hash(const WordType *words, Word word)
{
	struct varlena *value = detoast(word);
	uint64		hash = hash_xxh3(VARDATA_ANY(value), unpadded_length(value));

	free_if_copy(value, word);
	return hash;
}

static bool
padded_equal(const WordType *words, Word a, Word b)
{
	struct varlena *left = detoast(a);
	struct varlena *right = detoast(b);
	int			length = unpadded_length(left);
	bool		is_equal = length == unpadded_length(right) &&
		memcmp(VARDATA_ANY(left), VARDATA_ANY(right), length) == 0;

	free_if_copy(left, a);
	free_if_copy(right, b);
	return is_equal;
}

/*
 * Hashes an enum by its OID.  A type without hash and equality callbacks is taken to sort as its
 * words do, but OIDs are not in the enum's order.
 */
static uint64_t
enum_hash(const WordType *words, Word word)
{
	return word_mix(0, DatumGetObjectId((Datum) word));
}

static bool
enum_equal(const WordType *words, Word a, Word b)
{
	return DatumGetObjectId((Datum) a) == DatumGetObjectId((Datum) b);
}

static uint64_t
uuid_word_hash(const WordType *words, Word word)
{
	return hash_xxh3(word_to_pointer(word), UUID_LEN);
}

static bool
uuid_word_equal(const WordType *words, Word a, Word b)
{
	return memcmp(word_to_pointer(a), word_to_pointer(b), UUID_LEN) == 0;
}

/* A numeric may be too long to pack only because of its trailing zeros. */
static uint64_t
decimal_hash(const WordType *words, Word word)
{
	Datum		trimmed;

	if (packed_is_valid(word))
		return packed_normalize(word);
	trimmed = DirectFunctionCall1(numeric_trim_scale, (Datum) word);
	if (pack_numeric((struct varlena *) DatumGetPointer(trimmed), &word))
		return word;
	return DatumGetUInt32(DirectFunctionCall1(hash_numeric, trimmed));
}

static bool
decimal_equal(const WordType *words, Word a, Word b)
{
	const VectorType *type = (const VectorType *) words;

	if (packed_is_valid(a & b))
		return packed_normalize(a) == packed_normalize(b);
	return DatumGetBool(DirectFunctionCall2(numeric_eq, vector_type_datum(type, a),
											vector_type_datum(type, b)));
}

static uint64_t
operator_hash(const WordType *words, Word word)
{
	VectorType *type = (VectorType *) words;

	return DatumGetUInt32(FunctionCall1Coll(&type->hash, type->collation,
											vector_type_datum(type, word)));
}

static bool
operator_equal(const WordType *words, Word a, Word b)
{
	VectorType *type = (VectorType *) words;

	/* A poor hash function can lead to any number of calls for one batch. */
	CHECK_FOR_INTERRUPTS();
	return DatumGetBool(FunctionCall2Coll(&type->equal, type->collation,
										  vector_type_datum(type, a),
										  vector_type_datum(type, b)));
}

/* ---- creating types ---- */

VectorType *
vector_type_create(Oid type_oid)
{
	VectorType *type = palloc0(sizeof *type);

	type->base = getBaseType(type_oid);
	type->kind = vector_type_kind(type->base);
	get_typlenbyval(type->base, &type->length, &type->by_value);
	if (!type->by_value)
		type->words.size = value_size;
	return type;
}

VectorType *
vector_type_create_bytes(Oid type_oid)
{
	VectorType *type = vector_type_create(type_oid);

	type->words.hash = bytes_hash;
	type->words.equal = bytes_equal;
	return type;
}

/* Does the function compare its arguments as the integers that they are? */
static bool
is_integer_equality(Oid function)
{
	static const Oid functions[] = {
		F_BOOLEQ, F_INT2EQ, F_INT4EQ, F_INT8EQ, F_INT24EQ, F_INT42EQ, F_INT28EQ, F_INT82EQ,
		F_INT48EQ, F_INT84EQ, F_DATE_EQ, F_TIME_EQ, F_TIMESTAMP_EQ, F_TIMESTAMPTZ_EQ
	};

	for (int i = 0; i < lengthof(functions); i++)
	{
		if (functions[i] == function)
			return true;
	}
	return false;
}

VectorType *
vector_type_create_key(Oid type_oid, Oid operator, Oid collation)
{
	VectorType *type = vector_type_create(type_oid);
	Oid			function = get_opcode(operator);
	bool		is_bytewise = OidIsValid(collation) && get_collation_isdeterministic(collation);
	RegProcedure left_hash;
	RegProcedure right_hash;

	privilege_check_execute(function);
	if (type->kind <= DATUM_INT64 && is_integer_equality(function))
		return type;
	if (function == F_BYTEAEQ || (function == F_TEXTEQ && is_bytewise))
		return vector_type_create_bytes(type_oid);
	if (function == F_BPCHAREQ && is_bytewise)
	{
		type->words.hash = padded_hash;
		type->words.equal = padded_equal;
	}
	else if (function == F_ENUM_EQ)
	{
		type->words.hash = enum_hash;
		type->words.equal = enum_equal;
	}
	else if (function == F_UUID_EQ)
	{
		type->words.hash = uuid_word_hash;
		type->words.equal = uuid_word_equal;
	}
	else if (type->kind == DATUM_NUMERIC && function == F_NUMERIC_EQ)
	{
		type->words.hash = decimal_hash;
		type->words.equal = decimal_equal;
	}
	else
	{
		if (!get_op_hash_functions(operator, &left_hash, &right_hash))
			elog(ERROR, "could not find hash function for hash operator %u", operator);
		fmgr_info(left_hash, &type->hash);
		fmgr_info(function, &type->equal);
		type->calls_operator = true;
		type->collation = collation;
		type->words.hash = operator_hash;
		type->words.equal = operator_equal;
	}
	return type;
}
