/*
 * Decoding of default values, including those of nested types.
 */
#include <string.h>

#include "base/json.h"
#include "table/write_default.h"
#include "types/row_buffer.h"
#include "types/value.h"

/* Limit on the JSON text of an initial default, times the rows that repeat it */
#define MAX_REPEATED_BYTES ((size_t) 64 << 20)

static void append_json(LakeArena *arena, VectorBuilder *out,
						const LakeField *field, LakeJson *json, bool is_initial);

/* Members are keyed by field id.  A missing one takes its own default. */
static void
append_struct(LakeArena *arena, VectorBuilder *out, const LakeType *type,
			  LakeJson *json, bool is_initial)
{
	vector_append_struct(out);
	for (int i = 0; i < type->field_count; i++)
	{
		const LakeField *field = &type->fields[i];
		LakeJson   *member = json_find(json,
									   lake_printf(arena, "%d", (int) field->id));

		if (member == NULL)
			member = is_initial ? field->initial_default : field->write_default;
		append_json(arena, vector_child(out, i), field, member, is_initial);
	}
}

/* A list is an array, and a map is two arrays named "keys" and "values". */
static void
append_collection(LakeArena *arena, VectorBuilder *out, const LakeField *field,
				  LakeJson *json, bool is_initial)
{
	const char *what = is_initial ? "initial-default" : "write-default";
	bool		is_map = field->type->kind == LAKE_MAP;
	LakeJson   *first = is_map ? json_get(json, "keys") : json;
	LakeJson   *second = is_map ? json_get(json, "values") : NULL;
	size_t		count = json_array_count(first, what);

	if (is_map && json_array_count(second, what) != count)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "%s of field \"%s\" has different numbers of keys and values",
				   what, field->name);
	vector_append_list(out, (uint32_t) count);
	for (size_t i = 0; i < count; i++)
	{
		lake_check_interrupts();
		append_json(arena, vector_child(out, 0), &field->type->fields[0],
					json_array_at(first, i), is_initial);
		if (is_map)
			append_json(arena, vector_child(out, 1), &field->type->fields[1],
						json_array_at(second, i), is_initial);
	}
}

/* LAKE_MAX_TYPE_DEPTH bounds the recursion. */
static void
append_json(LakeArena *arena, VectorBuilder *out, const LakeField *field,
			LakeJson *json, bool is_initial)
{
	LakeValue	value;

	if (json == NULL && field->required)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "%s has no value for required field \"%s\"",
				   is_initial ? "initial-default" : "write-default", field->name);
	if (json == NULL)
		vector_append_null(out);
	else if (field->type->kind == LAKE_STRUCT)
		append_struct(arena, out, field->type, json, is_initial);
	else if (lake_type_is_nested(field->type))
		append_collection(arena, out, field, json, is_initial);
	else
	{
		lake_value_from_json(arena, field->type, json, &value);
		vector_append_value(out, field->type, &value);
	}
}

/* The rows are built as the elements of one list, which can be of any length. */
static const LakeVector *
repeat_json(LakeArena *arena, const LakeField *field, bool is_initial, uint32_t count)
{
	LakeField	element = *field;
	LakeType	list = {.kind = LAKE_LIST, .field_count = 1, .fields = &element};
	LakeField	column = {.name = field->name, .type = &list};
	LakeSchema	schema = {.field_count = 1, .fields = &column};
	RowBuffer  *rows = row_buffer_create(arena, &schema);
	VectorBuilder *out = row_buffer_column(rows, 0);
	const LakeVector *const *vectors;

	vector_append_list(out, count);
	for (uint32_t i = 0; i < count; i++)
		append_json(arena, vector_child(out, 0), field,
					is_initial ? field->initial_default : field->write_default, is_initial);
	row_buffer_end_row(rows);
	(void) row_buffer_batch(rows, 0, &vectors);
	return vectors[0]->children[0];
}

const LakeVector *
write_default_vector(LakeArena *arena, const LakeField *field)
{
	return field->write_default == NULL ? NULL : repeat_json(arena, field, false, 1);
}

const LakeVector *
initial_default_vector(LakeArena *arena, const LakeField *field, uint32_t count)
{
	if (count > 1 && strlen(json_text(field->initial_default)) > MAX_REPEATED_BYTES / count)
		lake_throw(LAKE_ERROR_LIMIT, "initial-default of field \"%s\" is too large", field->name);
	return repeat_json(arena, field, true, count);
}
