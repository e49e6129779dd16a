/*
 * Converts vectors read from Parquet to the layouts that batch.h defines for
 * the requested types.
 *
 * Converters form a tree that mirrors the requested type. A dictionary is
 * converted once and its codes are reused. Vectors that need no conversion
 * are passed through. A primitive field that the file lacks becomes a
 * dictionary with one entry. Values that do not fit the type ("misfits") are
 * reported in a separate step, so that unused rows need not cause errors.
 * That step also builds shredded variants.
 */
#include "data/column/conversion.h"
#include "data/column/variant_unshred.h"
#include "data/column/vector_convert.h"
#include "parquet/read/legacy_calendar.h"
#include "table/write_default.h"
#include "types/batch.h"
#include "types/type.h"

#include <string.h>

struct VectorConverter
{
	LakeArena  *arena;
	const ColumnMap *map;
	VectorLayout layout;		/* layout of the result */
	bool		is_identity;	/* no conversion needed at any depth */
	Conversion	conversion;		/* for primitives stored in the file */
	Unshredder *unshredder;		/* for variants stored in the file */
	uint64_t	source_dictionary;	/* ID of the last dictionary converted */
	LakeDictionary dictionary;	/* converted or constant; id 0: none */
	void	   *entries;		/* values of the converted dictionary */
	size_t		entries_size;	/* bytes */
	/* Converted values or, for a constant, all-zero codes or list offsets. */
	void	   *buffer;
	size_t		buffer_size;	/* bytes */
	void	   *nulls;			/* all ones, for a NULL constant */
	size_t		nulls_size;
	ScalarSlot	constant;
	LakeArena  *default_arena;	/* holds the result for a nested default */
	LakeVector	result;
	const LakeVector *input;	/* the vector last loaded */
	bool		has_failure;	/* some input value may not fit, or is
								 * shredded */
	bool		dictionary_has_failure;
	int			child_count;
	VectorConverter **children;
	LakeVector **child_vectors;
};

void
vector_value_to_slot(const LakeType *type, const LakeValue *value, void *slot)
{
	int32_t		number = (int32_t) value->i;
	int64_t		decimal = (int64_t) value->decimal;
	float		single = (float) value->d;

	switch (lake_type_layout(type))
	{
		case VECTOR_BOOL:
			*(uint8_t *) slot = value->i != 0;
			break;
		case VECTOR_I32:
			memcpy(slot, &number, sizeof number);
			break;
		case VECTOR_I64:
			memcpy(slot, type->kind == LAKE_DECIMAL ? &decimal : &value->i,
				   sizeof(int64_t));
			break;
		case VECTOR_I128:
			memcpy(slot, &value->decimal, sizeof(LakeInt128));
			break;
		case VECTOR_F32:
			memcpy(slot, &single, sizeof single);
			break;
		case VECTOR_F64:
			memcpy(slot, &value->d, sizeof(double));
			break;
		case VECTOR_BYTES:
			memcpy(slot, &value->bytes, sizeof(LakeBytes));
			break;
		case VECTOR_LIST:
		case VECTOR_MAP:
		case VECTOR_STRUCT:
			lake_throw(LAKE_ERROR_INTERNAL,
					   "cannot convert a scalar to a nested type");
	}
}

/*
 * Assigns a dictionary ID. These count down from the maximum to avoid the
 * Parquet reader's IDs, which count up.
 */
static uint64_t
next_dictionary_id(void)
{
	static uint64_t next = UINT64_MAX;

	return next--;
}

static void
init_constant(VectorConverter *converter)
{
	const ColumnMap *map = converter->map;

	if (!map->is_null)
		vector_value_to_slot(map->field->type, &map->constant,
							 converter->constant.bytes);
	converter->dictionary.id = next_dictionary_id();
	converter->dictionary.layout = converter->layout;
	converter->dictionary.count = 1;
	converter->dictionary.values = converter->constant.bytes;
}

static void
init_nested(VectorConverter *converter)
{
	const ColumnMap *map = converter->map;

	converter->child_count = map->child_count;
	converter->children = lake_alloc_array(converter->arena,
										   (size_t) map->child_count,
										   sizeof(VectorConverter *));
	converter->child_vectors = lake_alloc_array(converter->arena,
												(size_t) map->child_count,
												sizeof(LakeVector *));
	converter->is_identity = map->source != NULL &&
		map->source->child_count == map->child_count;
	for (int i = 0; i < map->child_count; i++)
	{
		VectorConverter *child = vector_converter_create(converter->arena,
														 &map->children[i],
														 converter->conversion.truncate);

		converter->children[i] = child;
		if (!child->is_identity || map->children[i].position != i)
			converter->is_identity = false;
	}
}

/* LAKE_MAX_TYPE_DEPTH bounds the recursion through init_nested(). */
VectorConverter *
vector_converter_create(LakeArena *arena, const ColumnMap *map,
						bool truncate_nanoseconds)
{
	VectorConverter *converter = lake_alloc(arena, sizeof(VectorConverter));

	converter->arena = arena;
	converter->map = map;
	converter->conversion.truncate = truncate_nanoseconds;
	converter->layout = lake_type_layout(map->field->type);
	if (map->field->type->kind == LAKE_VARIANT && map->source != NULL)
		converter->unshredder = unshredder_create(arena, map->source);
	else if (vector_layout_width(converter->layout) == 0)
		init_nested(converter);
	else if (map->source == NULL)
		init_constant(converter);
	else
	{
		conversion_find(&converter->conversion, arena, map->source,
						map->field->type);
		converter->is_identity = converter->conversion.convert == NULL;
	}
	return converter;
}

void
vector_converter_set_calendar(VectorConverter *converter, const ParquetFile *file)
{
	const ColumnMap *map = converter->map;
	LegacyCalendar *calendar = map->source == NULL ? NULL :
		legacy_calendar_find(converter->arena, file, map->source, map->field->type);

	if (calendar != NULL)
	{
		conversion_set_calendar(&converter->conversion, map->field->type, calendar);
		converter->is_identity = false;
	}
	for (int i = 0; i < converter->child_count; i++)
	{
		vector_converter_set_calendar(converter->children[i], file);
		converter->is_identity &= converter->children[i]->is_identity;
	}
}

bool
vector_converter_is_indexed(const VectorConverter *converter, const LakeValue *value)
{
	const LegacyCalendar *calendar = converter->conversion.calendar;

	return calendar == NULL || legacy_calendar_is_safe(calendar, value->i);
}

/*
 * Ensures that *buffer has at least size bytes. Growing it replaces the
 * contents with zeros.
 */
static void
reserve(LakeArena *arena, void **buffer, size_t *capacity, size_t size)
{
	if (size <= *capacity && *buffer != NULL)
		return;
	if (*buffer != NULL)
		lake_free(arena, *buffer);
	*buffer = NULL;
	*buffer = lake_alloc(arena, size);
	*capacity = size;
}

/* Ensures that a constant's null flags and codes cover count rows. */
static void
fill_constant(VectorConverter *converter, uint32_t count)
{
	size_t		rows = count < BATCH_MAX_ROWS ? BATCH_MAX_ROWS : count;
	size_t		capacity = converter->nulls_size;

	if (converter->map->is_null)
	{
		reserve(converter->arena, &converter->nulls, &converter->nulls_size,
				rows);
		if (capacity != converter->nulls_size)
			memset(converter->nulls, 1, rows);
	}
	/* Zeros serve both as dictionary codes and as offsets of empty lists. */
	reserve(converter->arena, &converter->buffer, &converter->buffer_size,
			(rows + 1) * sizeof(uint32_t));
}

static const LakeVector *
apply_constant(VectorConverter *converter, uint32_t count)
{
	LakeVector *result = &converter->result;
	bool		is_list = converter->layout == VECTOR_LIST ||
		converter->layout == VECTOR_MAP;

	fill_constant(converter, count);
	memset(result, 0, sizeof *result);
	result->layout = converter->layout;
	result->count = count;
	if (converter->map->is_null)
		result->nulls = converter->nulls;
	if (is_list)
		result->offsets = converter->buffer;
	else if (converter->layout != VECTOR_STRUCT)
	{
		result->dict = &converter->dictionary;
		result->codes = converter->buffer;
	}
	for (int i = 0; i < converter->child_count; i++)
		converter->child_vectors[i] = (LakeVector *)
			vector_converter_load(converter->children[i], NULL,
								  is_list ? 0 : count);
	result->child_count = (uint32_t) converter->child_count;
	result->children = converter->child_vectors;
	return result;
}

/* Repeats the initial default of a nested field, reusing the last result. */
static const LakeVector *
apply_nested_default(VectorConverter *converter, uint32_t count)
{
	if (converter->default_arena == NULL)
		converter->default_arena = lake_arena_create(converter->arena, "initial default");
	else if (converter->result.count == count && count > 0)
		return &converter->result;
	converter->result.count = 0;
	lake_arena_reset(converter->default_arena);
	converter->result = *initial_default_vector(converter->default_arena,
												converter->map->field, count);
	return &converter->result;
}

static void
throw_failure(const VectorConverter *converter)
{
	conversion_throw(&converter->conversion, converter->arena,
					 converter->map->source, converter->map->field->type);
}

/* Converts the values that fit, and returns whether all of them do. */
static bool
convert_values(VectorConverter *converter, VectorLayout layout, const void *in,
			   const uint8_t *nulls, uint32_t count, void *out)
{
	Conversion *conversion = &converter->conversion;
	uint32_t	done = conversion->convert(conversion, in, nulls, count, out);

	/* A conversion to text continues after a failure. */
	for (uint32_t i = done; i < count && conversion->text_size == 0; i++)
	{
		const char *from = (const char *) in + i * vector_layout_width(layout);
		char	   *to = conversion->checks_only ? NULL :
			(char *) out + i * vector_layout_width(converter->layout);

		/* A value of the wrong length means that the file is corrupt. */
		if ((nulls == NULL || !nulls[i]) &&
			conversion->convert(conversion, from, NULL, 1, to) == 0 &&
			conversion->failure == CONVERSION_WRONG_LENGTH)
			throw_failure(converter);
	}
	return done == count;
}

/* Returns the bytes of output that a conversion needs for each value. */
static size_t
converted_size(const VectorConverter *converter)
{
	return vector_layout_width(converter->layout) + converter->conversion.text_size;
}

static void
convert_dictionary(VectorConverter *converter, const LakeDictionary *source)
{
	size_t		width = converted_size(converter);

	if (converter->dictionary.id != 0 &&
		source->id == converter->source_dictionary)
		return;
	converter->dictionary.id = 0;
	if (!converter->conversion.checks_only)
		reserve(converter->arena, &converter->entries,
				&converter->entries_size, source->count * width);
	converter->dictionary_has_failure =
		!convert_values(converter, source->layout, source->values, NULL,
						source->count, converter->entries);
	converter->dictionary.id = next_dictionary_id();
	converter->dictionary.layout = converter->layout;
	converter->dictionary.count = source->count;
	converter->dictionary.values = converter->entries;
	converter->source_dictionary = source->id;
}

static const LakeVector *
apply_primitive(VectorConverter *converter, const LakeVector *vector)
{
	LakeVector *result = &converter->result;

	if (vector->count == 0)
	{
		/* An empty vector may have neither a dictionary nor values. */
		*result = *vector;
		result->layout = converter->layout;
		result->dict = NULL;
		return result;
	}
	if (vector->dict != NULL)
	{
		convert_dictionary(converter, vector->dict);
		converter->has_failure = converter->dictionary_has_failure;
	}
	else
	{
		if (!converter->conversion.checks_only)
			reserve(converter->arena, &converter->buffer,
					&converter->buffer_size,
					vector->count * converted_size(converter));
		converter->has_failure =
			!convert_values(converter, vector->layout, vector->values,
							vector->nulls, vector->count, converter->buffer);
	}
	if (converter->conversion.checks_only)
		return vector;
	*result = *vector;
	result->layout = converter->layout;
	if (vector->dict != NULL)
		result->dict = &converter->dictionary;
	else
		result->values = converter->buffer;
	return result;
}

static const LakeVector *
apply_nested(VectorConverter *converter, const LakeVector *vector)
{
	LakeVector *result = &converter->result;

	*result = *vector;
	result->layout = converter->layout;
	for (int i = 0; i < converter->child_count; i++)
	{
		int			position = converter->map->children[i].position;
		const LakeVector *child = position < 0 ? NULL :
			vector->children[position];
		uint32_t	count = vector->count;

		if (child != NULL)
			count = child->count;
		else if (converter->layout != VECTOR_STRUCT)
			count = vector->child_count == 0 ? 0 : vector->children[0]->count;
		converter->child_vectors[i] = (LakeVector *)
			vector_converter_load(converter->children[i], child, count);
		converter->has_failure |= converter->children[i]->has_failure;
	}
	result->child_count = (uint32_t) converter->child_count;
	result->children = converter->child_vectors;
	return result;
}

const LakeVector *
vector_converter_load(VectorConverter *converter, const LakeVector *vector,
					  uint32_t count)
{
	converter->input = vector;
	converter->has_failure = false;
	if (converter->is_identity)
		return vector;
	if (converter->map->source == NULL)
		return !converter->map->is_null && lake_type_is_nested(converter->map->field->type) ?
			apply_nested_default(converter, count) : apply_constant(converter, count);
	if (converter->unshredder != NULL)
	{
		converter->has_failure = unshredder_needs_building(converter->unshredder);
		return unshredder_begin(converter->unshredder, vector);
	}
	if (vector_layout_width(converter->layout) == 0)
		return apply_nested(converter, vector);
	return apply_primitive(converter, vector);
}

/* Converts one value, only to find out whether that fails. */
static bool
value_fits(Conversion *conversion, const void *value)
{
	alignas(LakeInt128) char result[sizeof(LakeBytes) + CONVERSION_MAX_TEXT];

	return conversion->convert == NULL ||
		conversion->convert(conversion, value, NULL, 1, result) == 1;
}

/* Throws if the input row, or a value nested in it, does not fit its type. */
static void
check_row(VectorConverter *converter, uint32_t row)
{
	const LakeVector *vector = converter->input;
	uint32_t	first = row;
	uint32_t	end = row + 1;

	if (!converter->has_failure || vector_is_null(vector, row))
		return;
	if (converter->unshredder != NULL)
		unshredder_build(converter->unshredder, row);
	else if (converter->child_count == 0 &&
			 !value_fits(&converter->conversion, vector_value(vector, row)))
		throw_failure(converter);
	if (converter->layout == VECTOR_LIST || converter->layout == VECTOR_MAP)
	{
		first = vector->offsets[row];
		end = vector->offsets[row + 1];
	}
	for (int i = 0; i < converter->child_count; i++)
	{
		for (uint32_t element = first; element < end; element++)
			check_row(converter->children[i], element);
	}
}

void
vector_converter_check(VectorConverter *converter, const uint32_t *selection,
					   uint32_t count)
{
	for (uint32_t i = 0; converter->has_failure && i < count; i++)
		check_row(converter, selection == NULL ? i : selection[i]);
}

bool
vector_converter_all_fit(const VectorConverter *converter)
{
	return !converter->has_failure;
}

void
vector_converter_check_live(VectorConverter *converter, const uint8_t *deleted,
							uint32_t count)
{
	for (uint32_t i = 0; converter->has_failure && i < count; i++)
		if (deleted == NULL || !deleted[i])
			check_row(converter, i);
}

const LakeVector *
vector_converter_apply(VectorConverter *converter, const LakeVector *vector,
					   uint32_t count)
{
	const LakeVector *result = vector_converter_load(converter, vector, count);

	vector_converter_check(converter, NULL, count);
	return result;
}

bool
vector_converter_value(VectorConverter *converter, const LakeVector *vector,
					   uint32_t row, LakeValue *value)
{
	const void *slot = vector_value(vector, row);
	Conversion *conversion = &converter->conversion;
	ScalarSlot	result;

	if (conversion->text_size > 0)
		return false;
	if (conversion->convert != NULL)
	{
		if (conversion->convert(conversion, slot, NULL, 1, result.bytes) != 1)
			return false;
		if (!conversion->checks_only)
			slot = result.bytes;
	}
	lake_value_from_slot(converter->map->field->type, slot, value);
	return true;
}
