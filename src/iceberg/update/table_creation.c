/*
 * Validating a table definition and turning it into updates.
 *
 * Field ids, partition field names and validation rules follow Iceberg's Java
 * library.
 *
 * Iceberg spec, "Table Metadata Fields", "Partitioning" and "Sorting".
 */
#include <string.h>

#include "base/bytes_map.h"
#include "base/json.h"
#include "base/json_writer.h"
#include "base/random.h"
#include "compute/field_term.h"
#include "compute/transform.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/metadata/schema_json.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/update/table_creation.h"
#include "iceberg/update/table_update.h"
#include "io/store.h"
#include "table/changes.h"
#include "table/format.h"
#include "types/type.h"

#define FIRST_PARTITION_ID	1000

/* The format version that added column defaults and several types. */
#define NEW_TYPES_VERSION	3

/*
 * The properties of a new table, unless its definition sets them.  Iceberg's own
 * defaults suit a few large commits, not many small ones.
 */
static const struct
{
	const char *pair[2];		/* key and value */
	int			min_version;	/* first format version that supports it */
}			defaults[] = {

	{{"write.parquet.compression-codec", "zstd"}, 1},
	{{"write.delete.mode", "merge-on-read"}, 2},
	{{"write.update.mode", "merge-on-read"}, 2},
	{{"write.merge.mode", "merge-on-read"}, 2},
	{{"write.metadata.delete-after-commit.enabled", "true"}, 1},
	{{"write.metadata.previous-versions-max", "10"}, 1}
};

typedef struct Creator
{
	LakeArena  *arena;
	const TableCreation *creation;
	int32_t		last_column_id;
	BytesMap	names;			/* full field name -> LakeField */
	LakePartitionSpec spec;
	int			sort_count;
	const LakeTerm *sort;
} Creator;

/* ---- columns ---- */

/* Numbers the given fields first, then the children of each. */
static void
assign_ids(Creator *creator, LakeField *fields, int count, int depth)
{
	if (depth > LAKE_MAX_TYPE_DEPTH)
		lake_throw(LAKE_ERROR_LIMIT, "types are nested more than %d deep",
				   LAKE_MAX_TYPE_DEPTH);
	for (int i = 0; i < count; i++)
	{
		if (creator->last_column_id >= LAKE_MAX_SCHEMA_FIELDS)
			lake_throw(LAKE_ERROR_LIMIT, "table has more than %d fields",
					   LAKE_MAX_SCHEMA_FIELDS);
		fields[i].id = ++creator->last_column_id;
	}
	for (int i = 0; i < count; i++)
		assign_ids(creator, fields[i].type->fields,
				   fields[i].type->field_count, depth + 1);
}

static void
check_version(const Creator *creator, const LakeField *field,
			  const char *path)
{
	int			version = creator->creation->format_version;

	if (version >= NEW_TYPES_VERSION)
		return;
	switch (field->type->kind)
	{
		case LAKE_TIMESTAMP_NS:
		case LAKE_TIMESTAMPTZ_NS:
		case LAKE_UNKNOWN:
		case LAKE_VARIANT:
		case LAKE_GEOMETRY:
		case LAKE_GEOGRAPHY:
			lake_throw(LAKE_ERROR_INVALID,
					   "column \"%s\" of type %s needs format version %d, not %d",
					   path, lake_type_text(creator->arena, field->type),
					   NEW_TYPES_VERSION, version);
		default:
			break;
	}
	if (field->initial_default != NULL || field->write_default != NULL)
		lake_throw(LAKE_ERROR_INVALID,
				   "the default of column \"%s\" needs format version %d, not %d",
				   path, NEW_TYPES_VERSION, version);
}

/* Rejects the names of Iceberg's metadata columns. */
static void
check_reserved(const LakeField *field)
{
	static const char *const reserved[] = {
		"_file", "_pos", "_deleted", "_spec_id", "_partition", "_row_id",
		"_last_updated_sequence_number"
	};

	for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++)
	{
		if (strcmp(field->name, reserved[i]) == 0)
			lake_throw(LAKE_ERROR_INVALID,
					   "column name \"%s\" is reserved in lake tables",
					   field->name);
	}
}

/*
 * Validates fields recursively. Full dotted names must be unique, because
 * other engines look up columns by them.
 */
static void
check_fields(Creator *creator, const LakeField *fields, int count,
			 const char *parent)
{
	for (int i = 0; i < count; i++)
	{
		const LakeField *field = &fields[i];
		const char *path = parent == NULL ? field->name :
			lake_printf(creator->arena, "%s.%s", parent, field->name);
		LakeBytes	key = {(const uint8_t *) path, strlen(path)};

		lake_check_interrupts();
		if (field->name[0] == '\0')
			lake_throw(LAKE_ERROR_INVALID,
					   "the name of a lake column must not be empty");
		if (bytes_map_find(&creator->names, key) != NULL)
			lake_throw(LAKE_ERROR_INVALID,
					   "column \"%s\" specified more than once", path);
		bytes_map_add(&creator->names, key, (void *) (uintptr_t) field);
		check_version(creator, field, path);
		check_fields(creator, field->type->fields, field->type->field_count,
					 path);
	}
}

static void
prepare_schema(Creator *creator)
{
	LakeSchema *schema = creator->creation->schema;

	if (schema->field_count == 0)
		lake_throw(LAKE_ERROR_INVALID,
				   "a lake table must have at least one column");
	for (int i = 0; i < schema->field_count; i++)
		check_reserved(&schema->fields[i]);
	schema->id = 0;
	assign_ids(creator, schema->fields, schema->field_count, 1);
	bytes_map_init(&creator->names, creator->arena);
	check_fields(creator, schema->fields, schema->field_count, NULL);
}

/* ---- partition fields ---- */

static const char *
default_name(LakeArena *arena, const LakeTerm *term)
{
	static const char *const suffixes[] = {
		[TRANSFORM_IDENTITY] = "",
		[TRANSFORM_BUCKET] = "_bucket",
		[TRANSFORM_TRUNCATE] = "_trunc",
		[TRANSFORM_YEAR] = "_year",
		[TRANSFORM_MONTH] = "_month",
		[TRANSFORM_DAY] = "_day",
		[TRANSFORM_HOUR] = "_hour"
	};

	return lake_printf(arena, "%s%s", term->path,
					   suffixes[term->transform.kind]);
}

static bool
is_time(TransformKind kind)
{
	return kind == TRANSFORM_YEAR || kind == TRANSFORM_MONTH ||
		kind == TRANSFORM_DAY || kind == TRANSFORM_HOUR;
}

/* Do both apply the same transform, or two time transforms, to one column? */
static bool
is_redundant(const PartitionField *a, const PartitionField *b)
{
	if (a->source_id != b->source_id)
		return false;
	return strcmp(a->transform.text, b->transform.text) == 0 ||
		(is_time(a->transform.kind) && is_time(b->transform.kind));
}

/* Checks a field against the count preceding ones and the column names. */
static void
check_partition_field(const Creator *creator, int count,
					  const PartitionField *field, const LakeTerm *term)
{
	LakeBytes	key = {(const uint8_t *) field->name, strlen(field->name)};
	const LakeField *column = bytes_map_find(&creator->names, key);

	for (int i = 0; i < count; i++)
	{
		const PartitionField *other = &creator->spec.fields[i];

		if (is_redundant(field, other))
			lake_throw(LAKE_ERROR_INVALID,
					   "partition fields \"%s\" and \"%s\" of column \"%s\" are redundant",
					   other->transform.text, field->transform.text,
					   term->path);
		if (strcmp(field->name, other->name) == 0)
			lake_throw(LAKE_ERROR_INVALID,
					   "two partition fields have the name \"%s\"",
					   field->name);
	}
	if (column != NULL && (column->id != field->source_id ||
						   field->transform.kind != TRANSFORM_IDENTITY))
		lake_throw(LAKE_ERROR_INVALID,
				   "partition field \"%s\" has the name of a column",
				   field->name);
}

static void
prepare_spec(Creator *creator)
{
	const TableCreation *creation = creator->creation;
	const LakeTerm *terms;
	int			count;

	if (creation->partition_by == NULL)
		return;
	terms = lake_terms_parse(creator->arena, creation->schema,
							 "partition_by", creation->partition_by, false,
							 &count);
	creator->spec.fields = lake_alloc_array(creator->arena, (size_t) count,
											sizeof(PartitionField));
	for (int i = 0; i < count; i++)
	{
		PartitionField *field = &creator->spec.fields[i];

		field->source_id = terms[i].source->id;
		field->field_id = FIRST_PARTITION_ID + i;
		field->name = default_name(creator->arena, &terms[i]);
		field->transform = terms[i].transform;
		check_partition_field(creator, i, field, &terms[i]);
	}
	creator->spec.field_count = count;
}

/* ---- the updates ---- */

/* Adds a schema, partition spec or sort order and makes it the current one. */
static void
add_and_select(TableUpdates *updates, UpdateAction add, UpdateAction select,
			   LakeJson *json, int64_t last_id)
{
	TableUpdate update = {.action = add, .json = json, .number = last_id};

	updates_add(updates, update);
	update.action = select;
	updates_add(updates, update);
}

static LakeJson *
sort_order_to_json(LakeArena *arena, const Creator *creator)
{
	LakeJson   *order = json_new_object(arena);
	LakeJson   *fields;

	/* Order id 0 is reserved for unsorted tables. */
	json_add_int(order, "order-id", creator->sort_count == 0 ? 0 : 1);
	fields = json_add_array(order, "fields");
	for (int i = 0; i < creator->sort_count; i++)
	{
		const LakeTerm *term = &creator->sort[i];
		LakeJson   *field = json_push_object(fields);

		json_add_string(field, "transform", term->transform.text);
		json_add_int(field, "source-id", term->source->id);
		json_add_string(field, "direction", term->descending ? "desc" : "asc");
		json_add_string(field, "null-order",
						term->nulls_first ? "nulls-first" : "nulls-last");
	}
	return order;
}

static bool
has_property(const TableCreation *creation, const char *key)
{
	for (int i = 0; i < creation->property_count; i++)
	{
		if (strcmp(creation->properties[2 * i], key) == 0)
			return true;
	}
	return false;
}

static void
add_properties(TableUpdates *updates, const TableCreation *creation)
{
	const char *pairs[2 * (sizeof defaults / sizeof *defaults)];
	int			count = 0;

	for (size_t i = 0; i < sizeof defaults / sizeof *defaults; i++)
	{
		if (creation->format_version >= defaults[i].min_version &&
			!has_property(creation, defaults[i].pair[0]))
			memcpy(&pairs[2 * count++], defaults[i].pair, sizeof defaults[i].pair);
	}
	updates_change_properties(updates, pairs, count);
	updates_change_properties(updates, creation->properties, creation->property_count);
}

static TableUpdates *
build_updates(LakeArena *arena, const Creator *creator)
{
	const TableCreation *creation = creator->creation;
	TableUpdates *updates = updates_create(arena, NULL, NULL, iceberg_now_ms());
	LakeJson   *spec = json_new_object(arena);
	char	   *uuid = lake_alloc(arena, 37);
	TableUpdate version = {.action = UPDATE_FORMAT_VERSION, .number = creation->format_version};
	TableUpdate identity = {.action = UPDATE_ASSIGN_UUID, .text = uuid};
	TableUpdate location = {.action = UPDATE_SET_LOCATION};

	random_uuid(uuid);
	updates_add(updates, version);
	updates_add(updates, identity);

	/* A REST catalog can choose the location itself. */
	if (creation->location != NULL)
	{
		location.text = lake_strdup(arena, creation->location);
		updates_add(updates, location);
	}
	add_and_select(updates, UPDATE_ADD_SCHEMA, UPDATE_SET_CURRENT_SCHEMA,
				   lake_schema_to_json(arena, creation->schema),
				   creator->last_column_id);
	json_add_int(spec, "spec-id", 0);
	json_add(spec, "fields", partition_spec_to_json(arena, &creator->spec));
	add_and_select(updates, UPDATE_ADD_SPEC, UPDATE_SET_DEFAULT_SPEC, spec,
				   FIRST_PARTITION_ID + creator->spec.field_count - 1);
	add_and_select(updates, UPDATE_ADD_SORT_ORDER, UPDATE_SET_DEFAULT_SORT_ORDER,
				   sort_order_to_json(arena, creator), 0);
	add_properties(updates, creation);
	return updates;
}

const TableUpdates *
iceberg_create(LakeArena *arena, const TableCreation *creation)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake table creation");
	Creator		creator = {.arena = scratch, .creation = creation};
	const TableUpdates *updates;

	if (creation->format_version < 1 || creation->format_version > 3)
		lake_throw(LAKE_ERROR_INVALID,
				   "format version %d is not between 1 and 3",
				   creation->format_version);
	prepare_schema(&creator);
	prepare_spec(&creator);
	if (creation->sort_by != NULL)
		creator.sort = lake_terms_parse(scratch, creation->schema, "sort_by",
										creation->sort_by, true,
										&creator.sort_count);
	updates = build_updates(arena, &creator);
	lake_arena_destroy(scratch);
	return updates;
}
