/*
 * Decoding of write-defaults, including those of nested types.
 */
#include "base/json.h"
#include "table/write_default.h"
#include "types/row_buffer.h"
#include "types/type.h"
#include "types/value.h"
#include "types/vector.h"

static void append_json(LakeArena *arena, VectorBuilder *out,
						const LakeField *field, LakeJson *json);

/* Members are keyed by field id.  A missing one takes its own default. */
static void
append_struct(LakeArena *arena, VectorBuilder *out, const LakeType *type,
			  LakeJson *json)
{
	vector_append_struct(out);
	for (int i = 0; i < type->field_count; i++)
	{
		const LakeField *field = &type->fields[i];
		LakeJson   *member = json_find(json,
									   lake_printf(arena, "%d", (int) field->id));

		append_json(arena, vector_child(out, i), field,
					member != NULL ? member : field->write_default);
	}
}

/* A list is an array, and a map is two arrays named "keys" and "values". */
static void
append_collection(LakeArena *arena, VectorBuilder *out, const LakeField *field,
				  LakeJson *json)
{
	bool		is_map = field->type->kind == LAKE_MAP;
	LakeJson   *first = is_map ? json_get(json, "keys") : json;
	LakeJson   *second = is_map ? json_get(json, "values") : NULL;
	size_t		count = json_array_count(first, "write-default");

	if (is_map && json_array_count(second, "write-default") != count)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "write-default of field \"%s\" has different numbers of keys and values",
				   field->name);
	vector_append_list(out, (uint32_t) count);
	for (size_t i = 0; i < count; i++)
	{
		lake_check_interrupts();
		append_json(arena, vector_child(out, 0), &field->type->fields[0],
					json_array_at(first, i));
		if (is_map)
			append_json(arena, vector_child(out, 1), &field->type->fields[1],
						json_array_at(second, i));
	}
}

/* LAKE_MAX_TYPE_DEPTH bounds the recursion. */
static void
append_json(LakeArena *arena, VectorBuilder *out, const LakeField *field,
			LakeJson *json)
{
	LakeValue	value;

	if (json == NULL && field->required)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "write-default has no value for required field \"%s\"",
				   field->name);
	if (json == NULL)
		vector_append_null(out);
	else if (field->type->kind == LAKE_STRUCT)
		append_struct(arena, out, field->type, json);
	else if (lake_type_is_nested(field->type))
		append_collection(arena, out, field, json);
	else
	{
		lake_value_from_json(arena, field->type, json, &value);
		vector_append_value(out, field->type, &value);
	}
}

const LakeVector *
write_default_vector(LakeArena *arena, const LakeField *field)
{
	LakeField	column = *field;
	LakeSchema	schema = {.field_count = 1, .fields = &column};
	const LakeVector *const *vectors;
	RowBuffer  *rows;

	if (field->write_default == NULL)
		return NULL;
	rows = row_buffer_create(arena, &schema);
	append_json(arena, row_buffer_column(rows, 0), field, field->write_default);
	row_buffer_end_row(rows);
	(void) row_buffer_batch(rows, 0, &vectors);
	return vectors[0];
}
