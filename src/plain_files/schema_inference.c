/*
 * Deriving a table schema from the schemas of Parquet files.
 */
#include <string.h>

#include "base/bytes_map.h"
#include "base/hash.h"
#include "base/text.h"
#include "data/column/stored_type.h"
#include "plain_files/schema_inference.h"

typedef struct FileMerge
{
	SchemaInference *inference;
	LakeArena  *scratch;
	const char *location;
} FileMerge;

/* Appends a field of unknown type, for which the parent must have room. */
static LakeField *
add_field(SchemaInference *inference, LakeType *parent, const char *name)
{
	LakeField  *field = &parent->fields[parent->field_count++];
	LakeType   *type = lake_alloc(inference->arena, sizeof *type);

	if (inference->last_id == LAKE_MAX_SCHEMA_FIELDS)
		lake_throw(LAKE_ERROR_LIMIT, "files have more than %d fields", LAKE_MAX_SCHEMA_FIELDS);
	type->kind = LAKE_UNKNOWN;
	*field = (LakeField) {.id = ++inference->last_id, .type = type};
	field->name = lake_strdup(inference->arena, name);
	return field;
}

static void merge_field(const FileMerge *merge, LakeField *field, const ParquetField *source);

/* Indexes the names of a file's fields, in the scratch arena. */
static void
index_sources(const FileMerge *merge, BytesMap *names, const ParquetField *const *sources,
			  int count)
{
	bytes_map_init(names, merge->scratch);
	for (int i = 0; i < count; i++)
	{
		if (bytes_map_find(names, text_as_bytes(sources[i]->name)) != NULL)
			lake_throw(LAKE_ERROR_INVALID, "file \"%s\" has more than one column named \"%s\"",
					   merge->location, sources[i]->name);
		bytes_map_add(names, text_as_bytes(sources[i]->name), names);
	}
}

static LakeBytes
folded_name(const FileMerge *merge, const char *name)
{
	return text_as_bytes(text_to_lower(merge->scratch, name));
}

/* As jsonb, a struct shows the names of its members, so choosing one would change values. */
static void
block_struct(const FileMerge *merge, LakeType *type, const char *member, const char *other)
{
	merge->inference->has_mixed_types = true;
	*type = (LakeType) {.kind = LAKE_UNSUPPORTED, .is_mixed = true};
	type->name = lake_printf(merge->inference->arena, "struct with member %s (%s in other files)",
							 member, other);
}

/*
 * Names that differ only in case are one field, unless a file has both.  As two fields, each would
 * be null in the files that have the other.
 */
static void
merge_struct(const FileMerge *merge, LakeType *type, const ParquetField *const *sources, int count)
{
	BytesMap	in_file;
	BytesMap	exact;
	BytesMap	others;

	type->fields = lake_realloc(merge->inference->arena, type->fields,
								(size_t) type->field_count * sizeof *type->fields,
								(size_t) (type->field_count + count + 1) * sizeof *type->fields);
	index_sources(merge, &in_file, sources, count);
	bytes_map_init(&exact, merge->scratch);
	bytes_map_init(&others, merge->scratch);
	for (LakeField *field = type->fields; field < type->fields + type->field_count; field++)
	{
		if (bytes_map_find(&in_file, text_as_bytes(field->name)) != NULL)
			bytes_map_add(&exact, text_as_bytes(field->name), field);
		else if (bytes_map_find(&others, folded_name(merge, field->name)) == NULL)
			bytes_map_add(&others, folded_name(merge, field->name), field);
	}
	for (int i = 0; i < count; i++)
	{
		LakeField  *field = bytes_map_find(&exact, text_as_bytes(sources[i]->name));

		if (field == NULL)
			field = bytes_map_find(&others, folded_name(merge, sources[i]->name));
		if (field == NULL)
			field = add_field(merge->inference, type, sources[i]->name);
		if (type != &merge->inference->row && strcmp(field->name, sources[i]->name) != 0)
		{
			block_struct(merge, type, field->name, sources[i]->name);
			return;
		}
		merge_field(merge, field, sources[i]);
	}
}

static void
merge_repeated(const FileMerge *merge, LakeType *type, const ParquetField *source)
{
	if (type->fields == NULL)
	{
		type->fields = lake_alloc_array(merge->inference->arena, 2, sizeof *type->fields);
		add_field(merge->inference, type, type->kind == LAKE_LIST ? "element" : "key");
		if (type->kind == LAKE_MAP)
			add_field(merge->inference, type, "value");
	}
	for (int i = 0; i < source->child_count; i++)
		merge_field(merge, &type->fields[i], source->children[i]);
}

static const char *
type_name(LakeArena *arena, const LakeType *type)
{
	if (type->kind == LAKE_STRUCT)
		return "struct";
	if (type->kind == LAKE_LIST)
		return "list";
	if (type->kind == LAKE_MAP)
		return "map";
	return type->is_interval ? "interval" : lake_type_text(arena, type);
}

/*
 * Combines types of which neither holds the other.  pandas writes integers as doubles in each file
 * in which they have a null.  Any other conflict blocks the column, but not the table.
 */
static LakeType
mixed_type(const FileMerge *merge, const LakeType *a, const LakeType *b)
{
	LakeType	type = {.kind = LAKE_DOUBLE, .is_mixed = true};

	merge->inference->has_mixed_types = true;
	if (stored_type_fits(a, &type) && stored_type_fits(b, &type))
		type.reads_narrower = true;
	else if (lake_type_is_spatial(a) && lake_type_is_spatial(b))
		type = (LakeType) {.kind = LAKE_BINARY};
	else
	{
		type.kind = LAKE_UNSUPPORTED;
		if (a->duration_unit != 0 || b->duration_unit != 0)
			type.duration_unit = DURATION_UNITS_DIFFER;
		type.name = lake_printf(merge->inference->arena, "%s (%s in other files)",
								type_name(merge->scratch, a), type_name(merge->scratch, b));
	}
	return type;
}

/* PARQUET_MAX_NESTING bounds the recursion. */
static void
merge_field(const FileMerge *merge, LakeField *field, const ParquetField *source)
{
	LakeType   *type = (LakeType *) field->type;	/* allocated by
													 * add_field() */
	LakeType	found = stored_type_of_column(source);

	if (type->kind != LAKE_UNSUPPORTED && !stored_type_fits(&found, type))
	{
		*type = stored_type_fits(type, &found) ? found : mixed_type(merge, type, &found);
		type->geo_parameters = text_copy_or_null(merge->inference->arena, type->geo_parameters);
	}
	if (type->is_interval && found.is_interval && type->duration_unit != found.duration_unit)
		type->duration_unit = DURATION_UNITS_DIFFER;
	if (type->kind == LAKE_UNSUPPORTED)
		return;
	if (found.kind == LAKE_STRUCT)
		merge_struct(merge, type, (const ParquetField *const *) source->children,
					 source->child_count);
	else if (lake_type_is_nested(&found))
		merge_repeated(merge, type, source);
}

/* Returns the bit of a file's layout, or 0 if its fields have been noted already. */
static uint64_t
add_layout(const FileMerge *merge, const FileSchema *file)
{
	FileLayouts *layouts = &merge->inference->layouts;
	uint64_t	hash = 0;

	for (int i = 0; i < file->field_count; i++)
		hash += hash_xxh64(file->fields[i]->name, strlen(file->fields[i]->name), 0);
	for (int i = 0; i < layouts->count; i++)
	{
		if (layouts->hashes[i] == hash)
			return 0;
	}
	if (layouts->count < MAX_FILE_LAYOUTS)
	{
		layouts->hashes[layouts->count] = hash;
		layouts->locations[layouts->count++] = lake_strdup(merge->inference->arena,
														   merge->location);
	}
	return UINT64_C(1) << (layouts->count - 1);
}

/* Notes which fields occur together, after a file has been merged. */
static void
note_layout(const FileMerge *merge, const FileSchema *file)
{
	SchemaInference *inference = merge->inference;
	FileLayouts *layouts = &inference->layouts;
	uint64_t	bit = add_layout(merge, file);
	BytesMap	names;

	if (bit == 0)
		return;
	layouts->by_field = lake_realloc(inference->arena, layouts->by_field,
									 (size_t) layouts->id_count * sizeof(uint64_t),
									 (size_t) (inference->last_id + 1) * sizeof(uint64_t));
	while (layouts->id_count <= inference->last_id)
		layouts->by_field[layouts->id_count++] = 0;
	bytes_map_init(&names, merge->scratch);
	for (int i = 0; i < file->field_count; i++)
	{
		LakeBytes	name = folded_name(merge, file->fields[i]->name);

		if (bytes_map_find(&names, name) == NULL)
			bytes_map_add(&names, name, &names);
	}
	for (int i = 0; i < inference->row.field_count; i++)
	{
		const LakeField *field = &inference->row.fields[i];

		if (bytes_map_find(&names, folded_name(merge, field->name)) != NULL)
			layouts->by_field[field->id] |= bit;
	}
}

void
inference_add_file(SchemaInference *inference, LakeArena *scratch, const FileSchema *file)
{
	const FileMerge merge = {inference, scratch, file->file->location};
	int			before = inference->row.field_count;

	merge_struct(&merge, &inference->row, file->fields, file->field_count);
	if (before > 0 && file->field_count > 0 &&
		inference->row.field_count == before + file->field_count)
		lake_throw(LAKE_ERROR_INVALID, "file \"%s\" has no column in common with other files",
				   merge.location);
	note_layout(&merge, file);
}
