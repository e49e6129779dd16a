/*
 * Opens data files and maps their columns to the fields that a query
 * requests, allowing for schema evolution.
 *
 * Fields are matched by ID. A file without IDs gets them from the name
 * mapping. If there is no mapping either, top-level fields are numbered by
 * position, as in Iceberg's Java library, and nested fields are matched by
 * name. List elements, map keys and map values are always matched by
 * position. Iceberg spec, "Column Projection", "Default values".
 */
#include <string.h>

#include "base/bytes_map.h"
#include "base/cache.h"
#include "base/sort.h"
#include "base/text.h"
#include "data/column/column_map.h"
#include "data/column/stored_type.h"
#include "io/file.h"
#include "io/file_slice.h"
#include "parquet/read/bloom.h"
#include "parquet/read/footer.h"
#include "types/variant_encoding.h"

static const char footer_kind[] = "Parquet footer";

static int
compare_ids(const void *a, const void *b)
{
	const FileFieldId *x = a;
	const FileFieldId *y = b;

	if (x->id != y->id)
		return x->id < y->id ? -1 : 1;
	return (x->position > y->position) - (x->position < y->position);
}

/* Returns the field's stored ID or its ID in the mapping level; -1 if none. */
static int32_t
field_id(FileIds ids, const NameMapping *level, const ParquetField *field)
{
	const MappedName *name;

	if (ids == FILE_IDS_STORED)
		return field->field_id;
	name = level == NULL ? NULL : name_mapping_match(level, field->name, field->field_id);
	return name == NULL ? -1 : name->field_id;
}

static void
index_fields(FileSchema *schema, LakeArena *arena)
{
	schema->index = lake_alloc_array(arena, (size_t) schema->field_count,
									 sizeof(FileFieldId));
	for (int i = 0; i < schema->field_count; i++)
	{
		int32_t		id = schema->ids == FILE_IDS_POSITION ? i + 1 :
			field_id(schema->ids, schema->mapping, schema->fields[i]);

		if (id < 0)
			continue;
		schema->index[schema->index_count].id = id;
		schema->index[schema->index_count].position = i;
		schema->index_count++;
	}
	lake_sort(schema->index, (size_t) schema->index_count,
			  sizeof(FileFieldId), compare_ids);
}

/*
 * Attaches the cached footer to file, parsing and caching it on a miss. The key
 * includes the version of the open handle, in case the path has since been
 * replaced. Hits are not counted in the store's cache_hits, because the file
 * is still read. Returns NULL for an Avro file.
 */
static ParquetFile *
open_cached_parquet(LakeArena *arena, ObjectStore *store, InputFile *file,
					const char *path, const char *what)
{
	LakeFileStatus status;
	LakeArena  *entry;
	ParquetFile *parsed;

	lake_file_cache_key(store, arena, path, FILE_DATA, what, &status);
	if (file->version != 0)
		status.version = file->version;
	parsed = cache_find(store->cache, arena, footer_kind, status.path, status.version);
	if (parsed == NULL)
	{
		entry = lake_arena_create(arena, footer_kind);
		parsed = parquet_file_open_unless_avro(entry, file);
		if (parsed == NULL)
			return NULL;
		parquet_bloom_keep(parsed, entry, store->cache);
		cache_add(store->cache, arena, footer_kind, status.path, status.version, entry,
				  parsed);
	}
	else if (status.identity == 0)
		lake_file_check_access(store, arena, path, FILE_DATA, what);
	return parquet_file_attach(arena, parsed, file);
}

/*
 * Sets the schema's file and footer if the footer is cached, without opening the file yet.  A
 * lookup by key skips most files by their cached Bloom filters, faster than it could open them.
 */
static bool
open_deferred(FileSchema *schema, LakeArena *arena, ObjectStore *store, const char *path)
{
	LakeFileStatus key;
	InputFile  *file = lake_file_open_deferred(store, arena, path, FILE_DATA, schema->what, &key);
	const ParquetFile *parsed = file == NULL ? NULL :
		cache_find(store->cache, arena, footer_kind, key.path, key.version);

	if (parsed == NULL)
		return false;
	schema->file = file;
	schema->parquet = parquet_file_attach(arena, parsed, file);
	return true;
}

bool
file_schema_is_cached(LakeArena *holder, const InputFile *file)
{
	return lake_file_cache_peek(file->backend->store, holder, file->location, FILE_DATA,
								footer_kind) != NULL;
}

/* Returns the name that a child of a nested field has in a name mapping. */
static const char *
child_name(const ParquetField *field, int index)
{
	if (field->shape == PARQUET_STRUCT)
		return field->children[index]->name;
	if (field->shape == PARQUET_LIST)
		return "element";
	return index == 0 ? "key" : "value";
}

/*
 * Rejects a field that would have changed the inferred schema if its file had been sampled.  Its
 * values would silently be left out or misread.  wanted is the type to read it as, which can be
 * wider than the inferred one, or NULL.  PARQUET_MAX_NESTING bounds the recursion.
 */
static void
check_inferred(const FileSchema *schema, const NameMapping *level, const char *name,
			   const ParquetField *field, const LakeType *wanted)
{
	const MappedName *mapped = name_mapping_match(level, name, -1);
	LakeType	stored = stored_type_of_column(field);

	if (mapped == NULL)
		lake_throw_hint(LAKE_ERROR_INVALID, "Increase the table option sample_files.",
						"file \"%s\" has field \"%s\", which the files sampled for the schema lack",
						schema->file->location, name);
	if (mapped->type->kind == LAKE_UNSUPPORTED)
		return;
	if (!stored_type_fits(&stored, wanted != NULL ? wanted : mapped->type))
		lake_throw_hint(LAKE_ERROR_INVALID, "Increase the table option sample_files.",
						"field \"%s\" of file \"%s\" has a different type than in the files sampled for the schema",
						name, schema->file->location);
	if (stored.kind == LAKE_VARIANT)
		return;
	for (int i = 0; i < field->child_count; i++)
		check_inferred(schema, mapped->children, child_name(field, i), field->children[i], NULL);
}

/* NameComparator for the fields of a file that finds all spellings, even beside an exact one */
static NameMatchKind
compare_spelling(const char *name, const void *fields, int index)
{
	const ParquetField *field = ((const ParquetField *const *) fields)[index];

	return name_compare(name, field->name) == NAME_MISSING ? NAME_MISSING : NAME_FOLDED;
}

/* A name that matches only in another case must be the only such name on both sides. */
static void
check_top_level(const FileSchema *schema, const ParquetField *field, const LakeType *wanted)
{
	NameMatch	mapped = name_mapping_match_name(schema->mapping, field->name);

	check_inferred(schema, schema->mapping, field->name, field, wanted);
	if (mapped.kind == NAME_EXACT)
		return;
	if (mapped.kind == NAME_AMBIGUOUS ||
		name_match(field->name, true, schema->fields, schema->field_count,
				   compare_spelling).kind == NAME_AMBIGUOUS)
		lake_throw_hint(LAKE_ERROR_INVALID,
						"Several names differ only in case.  Increase the table option sample_files, or read this file separately.",
						"field \"%s\" of file \"%s\" is ambiguous",
						field->name, schema->file->location);
}

/*
 * Checks every field that could belong to a requested column.  The sample may lack a second
 * spelling of its name, a field that has the name of a partition directory, or a new name that
 * replaces the column's.
 */
static void
check_requested(const FileSchema *schema, const LakeField *column, int position)
{
	bool		is_lost = position < 0 && name_mapping_find(schema->mapping, column->name) != NULL;

	for (int i = 0; i < schema->field_count; i++)
	{
		const char *name = schema->fields[i]->name;

		if (name_compare(column->name, name) != NAME_MISSING ||
			(is_lost && name_mapping_match_name(schema->mapping, name).kind == NAME_MISSING))
			check_top_level(schema, schema->fields[i], i == position ? column->type : NULL);
	}
}

/* Opens the schema's file, and reads its footer or header.  See file_schema_open(). */
static void
open_file(FileSchema *schema, LakeArena *arena, ObjectStore *store, const char *path, int64_t size,
		  bool keep)
{
	const char *what = schema->what;

	schema->file = lake_file_open_sized(store, arena, path, size, FILE_DATA, what);

	/* Verifying a cached remote footer would take as long as reading it. */
	if (schema->file->backend->cache_scope != NULL && lake_file_can_prefetch(schema->file))
		keep &= schema->file->is_immutable;
	if (keep)
		schema->parquet = open_cached_parquet(arena, store, schema->file, path,
											  what);
	else
		schema->parquet = parquet_file_open_unless_avro(arena, schema->file);
	if (schema->parquet == NULL)
		schema->avro = avro_rows_open(arena, schema->file, what);
	else if (!schema->file->is_immutable)
		schema->parquet = parquet_file_attach(arena, schema->parquet,
											  lake_file_cache_rest(arena, schema->file));
}

/* Makes the schema's readers use the copy of a small file that came with its footer, if any. */
static void
read_from_memory(FileSchema *schema, LakeArena *arena)
{
	LakeBytes	contents = parquet_file_contents(schema->parquet);

	if (contents.len == 0)
		return;
	schema->file = file_slice_of_bytes(arena, contents, schema->file->location);
	schema->parquet = parquet_file_attach(arena, schema->parquet, schema->file);
}

FileSchema *
file_schema_open(LakeArena *arena, ObjectStore *store, const char *path,
				 int64_t size, const char *what, const NameMapping *mapping, bool keep)
{
	FileSchema *schema = lake_alloc(arena, sizeof(FileSchema));

	schema->what = what;
	keep &= store->cache != NULL;
	if (!keep || !open_deferred(schema, arena, store, path))
		open_file(schema, arena, store, path, size, keep);
	if (store->known_files != NULL && schema->parquet != NULL)
		read_from_memory(schema, arena);
	file_schema_init(schema, arena, mapping);
	return schema;
}

/* Sets the top-level fields, and returns whether the file stores field IDs. */
static bool
load_fields(FileSchema *schema)
{
	if (schema->parquet != NULL)
	{
		schema->field_count = parquet_file_fields(schema->parquet, &schema->fields);
		return parquet_file_has_field_ids(schema->parquet);
	}
	schema->field_count = avro_rows_fields(schema->avro)->child_count;
	schema->fields = (const ParquetField *const *) avro_rows_fields(schema->avro)->children;
	for (int i = 0; i < schema->field_count; i++)
		if (schema->fields[i]->field_id >= 0)
			return true;
	return false;
}

void
file_schema_init(FileSchema *schema, LakeArena *arena, const NameMapping *mapping)
{
	if (load_fields(schema) &&
		(mapping == NULL || !mapping->overrides_ids))
		schema->ids = FILE_IDS_STORED;
	else if (mapping != NULL)
	{
		schema->ids = FILE_IDS_MAPPED;
		schema->mapping = mapping;
	}
	else
		schema->ids = FILE_IDS_POSITION;
	index_fields(schema, arena);

	/* An unrelated file would add rows of nulls. */
	if (schema->ids == FILE_IDS_MAPPED && schema->mapping->is_inferred &&
		schema->index_count == 0 && schema->field_count > 0)
		lake_throw(LAKE_ERROR_INVALID, "file \"%s\" has no column in common with other files",
				   schema->file->location);
}

/* Returns the position of the first top-level field with this ID, or -1. */
static int
find_top_level(const FileSchema *schema, int32_t id)
{
	int			low = LOWER_BOUND(int, i, schema->index_count, schema->index[i].id < id);

	if (low == schema->index_count || schema->index[low].id != id)
		return -1;
	return schema->index[low].position;
}

static ParquetShape
wanted_shape(const LakeType *type)
{
	switch (type->kind)
	{
		case LAKE_STRUCT:
		case LAKE_VARIANT:
			return PARQUET_STRUCT;
		case LAKE_LIST:
			return PARQUET_LIST;
		case LAKE_MAP:
			return PARQUET_MAP;
		case LAKE_BOOLEAN:
		case LAKE_INT:
		case LAKE_LONG:
		case LAKE_FLOAT:
		case LAKE_DOUBLE:
		case LAKE_DECIMAL:
		case LAKE_DATE:
		case LAKE_TIME:
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMPTZ:
		case LAKE_TIMESTAMP_NS:
		case LAKE_TIMESTAMPTZ_NS:
		case LAKE_STRING:
		case LAKE_UUID:
		case LAKE_FIXED:
		case LAKE_BINARY:
		case LAKE_UNKNOWN:
		case LAKE_GEOMETRY:
		case LAKE_GEOGRAPHY:
		case LAKE_UNSUPPORTED:
			break;
	}
	return PARQUET_PRIMITIVE;
}

/*
 * Returns the position in parent of each member of a struct, or -1 for those that
 * it lacks.  The array is allocated in arena.
 */
static int *
find_members(LakeArena *arena, const FileSchema *schema, bool by_name, const NameMapping *level,
			 const ParquetField *parent, const LakeType *type)
{
	int		   *positions = lake_alloc_array(arena, (size_t) type->field_count, sizeof(int));
	BytesMap	members;

	bytes_map_init(&members, arena);
	for (int i = 0; i < type->field_count; i++)
	{
		const LakeField *field = &type->fields[i];

		positions[i] = -1;
		bytes_map_add(&members, by_name ? text_as_bytes(field->name) :
					  (LakeBytes) {(const uint8_t *) &field->id, sizeof field->id}, &positions[i]);
	}
	for (int i = 0; i < parent->child_count; i++)
	{
		const ParquetField *child = parent->children[i];
		int32_t		id = by_name ? -1 : field_id(schema->ids, level, child);
		int		   *position = bytes_map_find(&members, by_name ? text_as_bytes(child->name) :
											  (LakeBytes) {(const uint8_t *) &id, sizeof id});

		if (position != NULL && *position < 0)
			*position = i;
	}
	lake_free(arena, members.entries);
	return positions;
}

/*
 * Should the members of a struct be matched by name instead of by ID?
 *
 * Migration from Hive can number nested fields differently in the name
 * mapping and in the schema. If the mapping pairs fields of different shapes,
 * such as a list and a string, assume that it is wrong and use names.
 */
static bool
should_match_by_name(LakeArena *arena, const FileSchema *schema, const NameMapping *level,
					 const ParquetField *source, const LakeType *type)
{
	const int  *positions;

	if (schema->ids != FILE_IDS_MAPPED)
		return schema->ids == FILE_IDS_POSITION;
	positions = find_members(arena, schema, false, level, source, type);
	for (int i = 0; i < type->field_count; i++)
	{
		int			position = positions[i];

		if (position >= 0 && source->children[position]->shape !=
			wanted_shape(type->fields[i].type))
			return true;
	}
	return false;
}

static const NameMapping *
child_mapping(const NameMapping *level, const char *name, int32_t stored_id)
{
	const MappedName *found = level == NULL ? NULL :
		name_mapping_match(level, name, stored_id);

	return found == NULL ? NULL : found->children;
}

static void
allocate_children(ColumnMap *map, LakeArena *arena, int count)
{
	map->child_count = count;
	map->children = lake_alloc_array(arena, (size_t) count, sizeof(ColumnMap));
}

/*
 * Maps field to NULL. A nested vector needs children even if it is all NULL.
 */
static void
map_null(ColumnMap *map, LakeArena *arena, const LakeField *field)
{
	const LakeType *type = lake_type_storage(field->type);

	memset(map, 0, sizeof *map);
	map->field = field;
	map->position = -1;
	map->is_null = true;
	map->constant.is_null = true;
	allocate_children(map, arena, type->field_count);
	for (int i = 0; i < map->child_count; i++)
		map_null(&map->children[i], arena, &type->fields[i]);
}

void
column_map_constant(ColumnMap *map, const LakeField *field,
					const LakeValue *value)
{
	memset(map, 0, sizeof *map);
	map->field = field;
	map->position = -1;
	map->is_null = value->is_null;
	map->constant = *value;
}

/* See lake_type_is_supported(). */
static void
check_supported(LakeArena *arena, const LakeField *field)
{
	if (!lake_type_is_supported(field->type))
		lake_throw(LAKE_ERROR_UNSUPPORTED, "column \"%s\" has lake type %s, which is not supported",
				   field->name, lake_type_text(arena, field->type));
}

void
column_map_absent(ColumnMap *map, LakeArena *arena, const LakeField *field)
{
	LakeValue	value;

	if (field->initial_default == NULL)
	{
		if (field->required)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "missing required field \"%s\" (id %d)", field->name,
					   (int) field->id);
		map_null(map, arena, field);
		return;
	}
	check_supported(arena, field);
	if (lake_type_is_nested(field->type))
		*map = (ColumnMap) {.field = field, .position = -1};
	else
	{
		lake_value_from_json(arena, field->type, field->initial_default,
							 &value);
		column_map_constant(map, field, &value);
	}
}

static void map_field(ColumnMap *map, LakeArena *arena,
					  const FileSchema *schema, const NameMapping *level,
					  const ParquetField *source, const LakeField *field);

static void
map_struct(ColumnMap *map, LakeArena *arena, const FileSchema *schema,
		   const NameMapping *level)
{
	const LakeType *type = map->field->type;
	bool		by_name = should_match_by_name(arena, schema, level, map->source, type);
	const int  *positions = find_members(arena, schema, by_name, level, map->source, type);

	allocate_children(map, arena, type->field_count);
	for (int i = 0; i < type->field_count; i++)
	{
		const LakeField *field = &type->fields[i];
		int			position = positions[i];
		const ParquetField *source = position < 0 ? NULL : map->source->children[position];

		if (source == NULL)
		{
			column_map_absent(&map->children[i], arena, field);
			continue;
		}
		map_field(&map->children[i], arena, schema,
				  child_mapping(level, source->name, source->field_id), source, field);
		map->children[i].position = position;
	}
}

/* Maps a list's element, or a map's key and value, by position. */
static void
map_repeated(ColumnMap *map, LakeArena *arena, const FileSchema *schema,
			 const NameMapping *level)
{
	const LakeType *type = map->field->type;

	allocate_children(map, arena, type->field_count);
	for (int i = 0; i < type->field_count; i++)
	{
		const LakeField *field = &type->fields[i];

		if (i >= map->source->child_count)
		{
			map_null(&map->children[i], arena, field);
			continue;
		}
		map_field(&map->children[i], arena, schema,
				  child_mapping(level, field->name, -1), map->source->children[i],
				  field);
		map->children[i].position = i;
	}
}

/*
 * Maps field to the column source. LAKE_MAX_TYPE_DEPTH bounds the recursion.
 */
static void
map_field(ColumnMap *map, LakeArena *arena, const FileSchema *schema,
		  const NameMapping *level, const ParquetField *source,
		  const LakeField *field)
{
	static const char *const shape_names[] = {
		[PARQUET_PRIMITIVE] = "a primitive",
		[PARQUET_STRUCT] = "a struct",
		[PARQUET_LIST] = "a list",
		[PARQUET_MAP] = "a map",
	};

	if (field->type->kind == LAKE_UNKNOWN ||
		(source->shape == PARQUET_PRIMITIVE &&
		 source->logical == PARQUET_LOGICAL_UNKNOWN))
	{
		map_null(map, arena, field);
		return;
	}
	if (source->shape != wanted_shape(field->type))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "column \"%s\" is %s in the file and cannot be read as %s",
				   field->name, shape_names[source->shape],
				   lake_type_text(arena, field->type));
	memset(map, 0, sizeof *map);
	map->field = field;
	map->source = source;
	map->position = -1;
	if (field->type->kind == LAKE_STRUCT)
		map_struct(map, arena, schema, level);
	else if (lake_type_is_nested(field->type))
		map_repeated(map, arena, schema, level);
}

/*
 * Refuses a file that lacks a field because it has the values under the column's earlier type.
 * Iceberg lets a writer commit such a file after the change of type, and it would read as null.
 */
static void
check_converted(const FileSchema *schema, const LakeField *field)
{
	for (int i = 0; i < field->replaced_count; i++)
	{
		if (find_top_level(schema, field->replaced_ids[i]) >= 0)
			lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
							"Another engine has committed it after the change.  Undo that commit with lake.revert_snapshot() or a rollback, and repeat the write.",
							"file was written before the change of type of column \"%s\"",
							field->name);
	}
}

bool
column_map_resolve(ColumnMap *map, LakeArena *arena, const FileSchema *schema,
				   const LakeField *field)
{
	int			position = find_top_level(schema, field->id);
	const ParquetField *source;

	if (schema->ids == FILE_IDS_MAPPED && schema->mapping->is_inferred)
		check_requested(schema, field, position);
	if (position < 0)
	{
		check_converted(schema, field);
		return false;
	}
	check_supported(arena, field);
	source = schema->fields[position];
	map_field(map, arena, schema, child_mapping(schema->mapping, source->name, source->field_id),
			  source, field);
	map->position = position;
	return true;
}
