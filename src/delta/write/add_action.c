/*
 * Describing a new data file in a Delta commit.
 */
#include <math.h>
#include <stdlib.h>

#include "base/bits.h"
#include "base/decimal.h"
#include "base/json_token.h"
#include "base/sort.h"
#include "base/text.h"
#include "delta/write/add_action.h"

#define MICROS_PER_DAY INT64_C(86400000000)
#define DEFAULT_INDEXED_COLUMNS 32

/* ---- values ---- */

/* Is a date between 0001-01-01 and 9999-12-31? */
static bool
has_short_year(int64_t days)
{
	return days >= -719162 && days <= 2932896;
}

/* Returns NULL unless the year has four digits. */
static const char *
date_text(LakeArena *arena, int64_t days)
{
	int64_t		year;
	int			month;
	int			day;

	text_civil_from_days(days, &year, &month, &day);
	return !has_short_year(days) ? NULL :
		lake_printf(arena, "%04d-%02d-%02d", (int) year, month, day);
}

/* Statistics have milliseconds, and partition values have microseconds. */
static const char *
timestamp_text(LakeArena *arena, int64_t micros, bool has_zone, bool is_bound)
{
	int64_t		days = bits_floor_div(micros, MICROS_PER_DAY);
	const char *date = date_text(arena, days);
	char		separator = has_zone || is_bound ? 'T' : ' ';
	int			digits = is_bound ? 3 : 6;
	int			unit = is_bound ? 1000 : 1;
	int64_t		time;

	if (date == NULL)
		return NULL;
	time = micros - days * MICROS_PER_DAY;
	return lake_printf(arena, "%s%c%02d:%02d:%02d.%0*d%s", date, separator,
					   (int) (time / 3600000000), (int) (time / 60000000 % 60),
					   (int) (time / 1000000 % 60),
					   digits, (int) (time % 1000000 / unit), has_zone ? "Z" : "");
}

/* Formats a value that is not NULL.  Returns NULL if that is impossible. */
static const char *
value_text(LakeArena *arena, const LakeType *type, const LakeValue *value, bool is_bound)
{
	char		digits[48];

	switch (type->kind)
	{
		case LAKE_BOOLEAN:
			return value->i ? "true" : "false";
		case LAKE_INT:
		case LAKE_LONG:
			return lake_printf(arena, "%lld", (long long) value->i);
		case LAKE_FLOAT:
		case LAKE_DOUBLE:
			if (isfinite(value->d))
				return lake_printf(arena, "%.17g", value->d);
			if (is_bound)
				return NULL;
			if (isnan(value->d))
				return "NaN";
			return value->d > 0 ? "Infinity" : "-Infinity";
		case LAKE_DECIMAL:
			return lake_strndup(arena, digits, decimal_format(value->decimal, type->scale, digits));
		case LAKE_DATE:
			return date_text(arena, value->i);
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMPTZ:
			return timestamp_text(arena, value->i, type->kind == LAKE_TIMESTAMPTZ, is_bound);
		case LAKE_STRING:
			if (value->bytes.len == 0)
				return "";
			return !text_is_valid(value->bytes) ? NULL :
				lake_strndup(arena, (const char *) value->bytes.data, value->bytes.len);
		default:
			return NULL;
	}
}

void
partition_value_check(const PartitionField *field, const LakeValue *value)
{
	LakeTypeKind kind = field->result_type->kind;
	bool		is_timestamp = kind == LAKE_TIMESTAMP || kind == LAKE_TIMESTAMPTZ;

	if (kind == LAKE_STRING && value->bytes.len == 0)
		lake_throw_hint(LAKE_ERROR_INVALID, "Delta Lake would read it as NULL.",
						"cannot store an empty string in Delta partition column \"%s\"",
						field->name);
	if (kind == LAKE_STRING && !text_is_valid(value->bytes))
		lake_throw(LAKE_ERROR_ENCODING, "value of Delta partition column \"%s\" is not valid UTF-8",
				   field->name);
	if ((kind == LAKE_DATE || is_timestamp) &&
		!has_short_year(is_timestamp ? bits_floor_div(value->i, MICROS_PER_DAY) : value->i))
		lake_throw_hint(LAKE_ERROR_DATETIME, "Only the years 1 to 9999 are supported.",
						"value is out of range for Delta partition column \"%s\"", field->name);
}

const char *
partition_value_text(LakeArena *arena, const PartitionField *field, const LakeValue *value)
{
	if (value->is_null)
		return NULL;
	partition_value_check(field, value);
	return value_text(arena, field->result_type, value, false);
}

/* Starts a member of the object that out ends in. */
static void
append_key(LakeBuffer *out, const char *key)
{
	if (out->data[out->len - 1] != '{')
		buffer_append_byte(out, ',');
	buffer_append_quoted(out, text_as_bytes(key));
	buffer_append_byte(out, ':');
}

static LakeBytes
partition_json(LakeArena *arena, LakeArena *scratch, const DeltaDefinition *definition,
			   const LakeValue *values)
{
	LakeBuffer	out;

	buffer_init(&out, arena);
	buffer_append_byte(&out, '{');
	for (int i = 0; i < definition->spec.field_count; i++)
	{
		const char *text = partition_value_text(scratch, &definition->spec.fields[i], &values[i]);

		append_key(&out,
				   definition->schema->physical.fields[definition->partition_columns[i]].name);
		if (text == NULL)
			buffer_append_text(&out, "null");
		else
			buffer_append_quoted(&out, text_as_bytes(text));
	}
	buffer_append_byte(&out, '}');
	return (LakeBytes) {out.data, out.len};
}

/* ---- statistics ---- */

static const ColumnMetrics *
find_metrics(const WrittenFile *file, const LakeField *physical)
{
	return file->metric_count == 0 ? NULL :
		bsearch(&physical->id, file->metrics, (size_t) file->metric_count, sizeof(ColumnMetrics),
				compare_int32);
}

static const char *
bound_text(LakeArena *scratch, const LakeType *type, LakeBytes bound)
{
	LakeValue	value;

	return bound.data == NULL || type->kind == LAKE_BOOLEAN ||
		!lake_value_from_bound(type, bound, &value) ?
		NULL : value_text(scratch, type, &value, true);
}

static bool
is_partition_column(const DeltaDefinition *definition, int column)
{
	lake_check_interrupts();
	for (int i = 0; i < definition->spec.field_count; i++)
	{
		if (definition->partition_columns[i] == column)
			return true;
	}
	return false;
}

/* Adds a column to the objects minValues, maxValues and nullCount. */
static void
append_column(LakeArena *scratch, const LakeField *field, const ColumnMetrics *metrics,
			  LakeBuffer objects[3])
{
	const char *bounds[] = {
		bound_text(scratch, field->type, metrics->lower),
		bound_text(scratch, field->type, metrics->upper)
	};
	LakeTypeKind kind = field->type->kind;

	/*
	 * Spark orders NaN above all numbers, so bounds that ignore it would be
	 * wrong.
	 */
	for (int i = 0; i < 2 && bounds[0] != NULL && bounds[1] != NULL && metrics->nan_count <= 0; i++)
	{
		append_key(&objects[i], field->name);
		if (kind == LAKE_STRING || kind == LAKE_DATE || kind == LAKE_TIMESTAMP ||
			kind == LAKE_TIMESTAMPTZ)
			buffer_append_quoted(&objects[i], text_as_bytes(bounds[i]));
		else
			buffer_append_text(&objects[i], bounds[i]);
	}
	append_key(&objects[2], field->name);
	buffer_printf(&objects[2], "%lld", (long long) metrics->null_count);
}

const bool *
indexed_columns(LakeArena *arena, const DeltaDefinition *definition)
{
	int			count = definition->schema->physical.field_count;
	int64_t		left = definition_number(definition, "delta.dataSkippingNumIndexedCols",
										 DEFAULT_INDEXED_COLUMNS);
	const char *setting = properties_get(definition->configuration,
										 "delta.dataSkippingNumIndexedCols");
	bool	   *is_indexed = lake_alloc_array(arena, (size_t) count, sizeof *is_indexed);

	/* Chosen columns and clustering columns can be anywhere in the schema. */
	if ((setting != NULL && strcmp(setting, "-1") == 0) ||
		properties_get(definition->configuration, "delta.dataSkippingStatsColumns") != NULL ||
		properties_get(definition->protocol.writer_features, "clustering") != NULL)
		left = count;
	for (int i = 0; i < count; i++)
		is_indexed[i] = !is_partition_column(definition, i) && left-- > 0;
	return is_indexed;
}

static LakeBytes
stats_json(LakeArena *arena, LakeArena *scratch, const DeltaDefinition *definition,
		   const WrittenFile *file)
{
	const LakeSchema *schema = &definition->schema->physical;
	const bool *is_indexed = indexed_columns(scratch, definition);
	LakeBuffer	objects[3];

	for (int i = 0; i < 3; i++)
	{
		buffer_init(&objects[i], scratch);
		buffer_append_byte(&objects[i], '{');
	}
	for (int i = 0; i < schema->field_count; i++)
	{
		const ColumnMetrics *metrics = find_metrics(file, &schema->fields[i]);

		if (is_indexed[i] && metrics != NULL && metrics->null_count >= 0)
			append_column(scratch, &schema->fields[i], metrics, objects);
	}
	return text_as_bytes(lake_printf(arena,
									 "{\"numRecords\":%lld,\"minValues\":%s},\"maxValues\":%s},\"nullCount\":%s}}",
									 (long long) file->record_count, buffer_cstring(&objects[0]),
									 buffer_cstring(&objects[1]), buffer_cstring(&objects[2])));
}

DeltaAction
add_action_create(LakeArena *arena, const DeltaDefinition *definition, const char *table_location,
				  const WrittenFile *file)
{
	LakeArena  *scratch = lake_arena_create(arena, "Delta add action");
	DeltaAction action = {.kind = ACTION_ADD, .size = file->size};

	action.uri = action_uri(arena, table_location, file->path);
	action.partition = partition_json(arena, scratch, definition, file->partition);
	action.stats = stats_json(arena, scratch, definition, file);
	lake_arena_destroy(scratch);
	return action;
}

LakeBytes
feed_actions_create(LakeArena *arena, const DeltaDefinition *definition,
					const char *table_location, const ChangeSet *changes)
{
	LakeArena  *scratch = lake_arena_create(arena, "Delta cdc action");
	LakeBuffer	out;

	buffer_init(&out, arena);
	for (int i = 0; i < changes->feed_count; i++)
	{
		const WrittenFile *file = changes->feed[i];
		LakeBytes	partition = partition_json(scratch, scratch, definition, file->partition);

		buffer_printf(&out,
					  "{\"cdc\":{\"path\":\"%s\",\"partitionValues\":%.*s,\"size\":%lld,\"dataChange\":false}}\n",
					  action_uri(scratch, table_location, file->path), (int) partition.len,
					  partition.data, (long long) file->size);
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
	return (LakeBytes) {out.data, out.len};
}
