/*
 * Building the partition spec and the sort order of a new or altered table.
 *
 * Names, ids and validation rules follow Iceberg's Java library.
 *
 * Iceberg spec, "Partitioning", "Partition Evolution" and "Sorting".
 */
#include <string.h>

#include "base/json_writer.h"
#include "base/text.h"
#include "compute/field_term.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/update/layout_update.h"

typedef struct SpecBuilder
{
	LakeArena  *arena;
	const LakeTable *table;		/* NULL for a new table */
	const LakeSchema *schema;
	bool		is_positional;	/* version 1: fields must keep their places */
	int32_t		last_id;
	LakePartitionSpec spec;
} SpecBuilder;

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

static bool
matches_term(const PartitionField *field, const LakeTerm *term)
{
	return field->source_id == term->source->id &&
		field->transform.kind == term->transform.kind &&
		field->transform.parameter == term->transform.parameter;
}

/* Checks a new field against the other fields and the column names. */
static void
check_field(const SpecBuilder *builder, const PartitionField *field, const LakeTerm *term)
{
	const LakeField *column = lake_schema_find_path(builder->schema, field->name);

	if (field->name[0] == '\0')
		lake_throw(LAKE_ERROR_INVALID, "the name of a partition field must not be empty");
	for (int i = 0; i < builder->spec.field_count; i++)
	{
		const PartitionField *other = &builder->spec.fields[i];

		if (is_redundant(field, other))
			lake_throw(LAKE_ERROR_INVALID,
					   "partition fields \"%s\" and \"%s\" of column \"%s\" are redundant",
					   other->transform.text, field->transform.text, term->path);
		if (strcmp(field->name, other->name) == 0)
			lake_throw(LAKE_ERROR_INVALID, "two partition fields have the name \"%s\"",
					   field->name);
	}
	if (column != NULL && (column->id != field->source_id ||
						   field->transform.kind != TRANSFORM_IDENTITY))
		lake_throw(LAKE_ERROR_INVALID, "partition field \"%s\" has the name of a column",
				   field->name);
}

/*
 * Gives a field the id that it had in an earlier spec, or else a new one.
 * Metadata tables combine all specs, so a name must not be used for two ids.
 */
static void
identify_field(SpecBuilder *builder, PartitionField *field, const LakeTerm *term)
{
	int			count = builder->table == NULL ? 0 : builder->table->spec_count;
	bool		is_taken = false;

	field->name = default_name(builder->arena, term);
	if (builder->table != NULL && term->transform.parameter > 0)
		field->name = lake_printf(builder->arena, "%s_%d", field->name,
								  term->transform.parameter);
	lake_check_interrupts();
	for (int i = count - 1; i >= 0; i--)
	{
		const LakePartitionSpec *spec = &builder->table->specs[i];

		for (int j = 0; j < spec->field_count; j++)
		{
			const PartitionField *old = &spec->fields[j];

			if (!builder->is_positional && matches_term(old, term))
			{
				*field = *old;
				return;
			}
			is_taken |= strcmp(old->name, field->name) == 0;
		}
	}
	if (builder->last_id == INT32_MAX)
		lake_throw(LAKE_ERROR_LIMIT, "table has run out of partition field ids");
	field->field_id = ++builder->last_id;
	if (is_taken)
		field->name = lake_printf(builder->arena, "%s_%d", field->name, field->field_id);
}

static void
append_field(SpecBuilder *builder, PartitionField field)
{
	LakePartitionSpec *spec = &builder->spec;
	size_t		size = (size_t) spec->field_count * sizeof field;

	spec->fields = lake_realloc(builder->arena, spec->fields, size, size + sizeof field);
	spec->fields[spec->field_count++] = field;
}

static void
add_field(SpecBuilder *builder, const LakeTerm *term)
{
	PartitionField field = {.source_id = term->source->id, .transform = term->transform};

	identify_field(builder, &field, term);
	check_field(builder, &field, term);
	append_field(builder, field);
}

static void
remove_field(SpecBuilder *builder, int index)
{
	PartitionField *field = &builder->spec.fields[index];

	if (builder->is_positional)
		field->transform = transform_parse(builder->arena, "void");
	else
		memmove(field, field + 1,
				(size_t) (--builder->spec.field_count - index) * sizeof *field);
}

/* Returns the index of the field with this name. */
static int
find_field(const SpecBuilder *builder, const char *name)
{
	const LakePartitionSpec *spec = &builder->spec;

	for (int i = 0; i < spec->field_count; i++)
	{
		if (strcmp(spec->fields[i].name, name) == 0 &&
			!(builder->is_positional && spec->fields[i].transform.kind == TRANSFORM_VOID))
			return i;
	}
	lake_throw(LAKE_ERROR_UNDEFINED, "partition field \"%s\" does not exist", name);
}

/* Keeps the fields that agree with the start of the list, and adds the rest. */
static void
replace_fields(SpecBuilder *builder, const char *text)
{
	int			count = 0;
	int			next = 0;
	const LakeTerm *terms = builder->table != NULL && text[0] == '\0' ? NULL :
		lake_terms_parse(builder->arena, builder->schema, "partition_by", text, false, &count);

	for (int i = 0; i < builder->spec.field_count; i++)
	{
		if (next < count && matches_term(&builder->spec.fields[i], &terms[next]))
			next++;
		else
		{
			remove_field(builder, i);
			if (!builder->is_positional)
				i--;
		}
	}
	for (; next < count; next++)
		add_field(builder, &terms[next]);
}

const LakeField *
layout_successor(LakeArena *arena, const LakeSchema *old, const LakeSchema *schema, int32_t id)
{
	const char *path = lake_schema_find_id(schema, id) == NULL ?
		lake_schema_path(arena, old, id) : NULL;

	return path == NULL ? NULL : lake_schema_find_path(schema, path);
}

static void
check_successor(LakeArena *arena, const LakeField *source, const LakeTransform *transform,
				const char *use)
{
	if (lake_type_is_nested(source->type) ||
		transform_result_type(arena, transform, source->type) == NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Set the option partition_by or sort_by in the same command.",
						"transform %s in the %s cannot be applied to column \"%s\" of type %s",
						transform->text, use, source->name, lake_type_text(arena, source->type));
}

/* Applies the transforms of replaced fields to their successors. */
static void
follow_sources(SpecBuilder *builder)
{
	for (int i = 0; i < builder->spec.field_count; i++)
	{
		PartitionField *field = &builder->spec.fields[i];
		LakeTerm	term = {.transform = field->transform};

		term.source = layout_successor(builder->arena, builder->table->schema, builder->schema,
									   field->source_id);
		if (term.source == NULL || term.transform.kind == TRANSFORM_VOID)
			continue;
		check_successor(builder->arena, term.source, &term.transform, "partition spec");
		term.path = lake_schema_path(builder->arena, builder->schema, term.source->id);
		field->source_id = term.source->id;
		identify_field(builder, field, &term);
	}
}

LakeJson *
layout_follow_sort_order(LakeArena *arena, LakeJson *order, const LakeSchema *old,
						 const LakeSchema *schema)
{
	LakeJson   *copy = json_parse(arena, text_as_bytes(json_to_cstring(arena, order)),
								  "sort order");
	LakeJson   *fields = json_get(copy, "fields");
	bool		is_changed = false;

	for (size_t i = 0; i < json_array_count(fields, "fields"); i++)
	{
		LakeJson   *field = json_array_at(fields, i);
		const LakeField *source = layout_successor(arena, old, schema,
												   json_get_int32(field, "source-id"));
		LakeTransform transform = transform_parse(arena, json_get_string(field, "transform"));

		if (source == NULL)
			continue;
		check_successor(arena, source, &transform, "sort order");
		json_add_int(field, "source-id", source->id);
		is_changed = true;
	}
	return is_changed ? copy : NULL;
}

LakeJson *
layout_build_spec(LakeArena *arena, const LakeTable *table, const LakeSchema *schema,
				  const TableEvolution *evolution, int32_t *last_id)
{
	SpecBuilder builder = {.arena = arena, .table = table, .schema = schema, .last_id = *last_id};
	LakeJson   *json = json_new_object(arena);

	if (table != NULL)
	{
		const LakePartitionSpec *old =
			iceberg_find_spec(table, iceberg_table(table)->default_spec_id);

		partition_spec_check_writable(old);
		builder.is_positional = table->format_version == 1 && evolution->format_version <= 1;
		for (int i = 0; i < old->field_count; i++)
			append_field(&builder, old->fields[i]);
	}
	if (evolution->partition_by != NULL)
		replace_fields(&builder, evolution->partition_by);
	if (evolution->replaces_fields && !builder.is_positional)
		follow_sources(&builder);
	if (evolution->drop_partition != NULL)
		remove_field(&builder, find_field(&builder, evolution->drop_partition));
	json_add_int(json, "spec-id", 0);
	json_add(json, "fields", partition_spec_to_json(arena, &builder.spec));
	*last_id = builder.last_id;
	return json;
}

LakeJson *
layout_build_sort_order(LakeArena *arena, const LakeSchema *schema, const char *sort_by)
{
	LakeJson   *order = json_new_object(arena);
	LakeJson   *fields;
	int			count = 0;
	const LakeTerm *terms = sort_by == NULL ? NULL :
		lake_terms_parse(arena, schema, "sort_by", sort_by, true, &count);

	/* Order id 0 is reserved for unsorted tables. */
	json_add_int(order, "order-id", count == 0 ? 0 : 1);
	fields = json_add_array(order, "fields");
	for (int i = 0; i < count; i++)
	{
		LakeJson   *field = json_push_object(fields);

		json_add_string(field, "transform", terms[i].transform.text);
		json_add_int(field, "source-id", terms[i].source->id);
		json_add_string(field, "direction", terms[i].descending ? "desc" : "asc");
		json_add_string(field, "null-order",
						terms[i].nulls_first ? "nulls-first" : "nulls-last");
	}
	return order;
}
