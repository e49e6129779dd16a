/*
 * The values of partition columns in the directory names of a Hudi table.
 *
 * Files normally store these columns too, but can disagree: with a global index, an
 * update can change one without moving the row, and the empty string shares NULL's
 * directory.  Spark returns the directory's value, which also keeps pruning correct.
 * We do the same wherever the name determines the value.
 */
#include <math.h>
#include <string.h>

#include "base/text.h"
#include "compute/hive_partition.h"
#include "hudi/hudi_partition.h"

#define DEFAULT_PARTITION "__HIVE_DEFAULT_PARTITION__"

/* Returns the end of a field's value, or NULL.  A value can contain slashes. */
static const char *
find_value_end(const HudiPartition *partition, int field, const char *text)
{
	const LakePartitionSpec *spec = &partition->table->spec;
	const char *separator = "/";
	const char *end;
	int			later = 0;

	if (field == spec->field_count - 1)
		return text + strlen(text);
	if (partition->table->config->is_hive_style)
		separator = lake_printf(partition->arena, "/%s=", spec->fields[field + 1].name);
	end = strstr(text, separator);
	for (const char *next = end; next != NULL; next = strstr(next + 1, separator))
		later++;

	/* With extra separators, there is no telling which value has them. */
	return later == (partition->table->config->is_hive_style ? 1 : spec->field_count - field - 1) ?
		end : NULL;
}

static void
split_path(HudiPartition *partition)
{
	const HudiConfig *config = partition->table->config;
	const LakePartitionSpec *spec = &partition->table->spec;
	const char *text = partition->path;

	for (int i = 0; i < spec->field_count; i++)
	{
		size_t		len = strlen(spec->fields[i].name);
		const char *value;
		const char *end;

		if (config->is_hive_style &&
			(strncmp(text, spec->fields[i].name, len) != 0 || text[len] != '='))
			return;
		text += config->is_hive_style ? len + 1 : 0;
		if ((end = find_value_end(partition, i, text)) == NULL)
			return;
		value = lake_strndup(partition->arena, text, (size_t) (end - text));
		if (config->is_url_encoded)
			value = text_percent_decode(partition->arena, value);
		partition->is_known[i] = config->shows_value[i] && value[0] != '\0' &&
			text_is_valid(text_as_bytes(value));
		if (partition->is_known[i] && strcmp(value, DEFAULT_PARTITION) != 0)
			partition->values[i] = (LakeValue) {.bytes = text_as_bytes(value)};
		text = end + (*end == '/');
	}
}

/*
 * Writers name the directory of a timestamp after a number in some unit, or after
 * the time in some zone.  Spark misreads these names, and the file has the value.
 */
static bool
has_standard_text(const LakeType *type)
{
	return type->kind == LAKE_STRING || type->kind == LAKE_INT || type->kind == LAKE_LONG ||
		type->kind == LAKE_BOOLEAN || type->kind == LAKE_DATE || type->kind == LAKE_DECIMAL ||
		type->kind == LAKE_FLOAT || type->kind == LAKE_DOUBLE;
}

/* Returns false unless the directory determines the value of a field. */
static bool
get_value(const HudiPartition *partition, int field, const LakeType *type, LakeValue *value)
{
	return partition->is_known[field] &&
		(partition->values[field].is_null || has_standard_text(type)) &&
		hive_parse_value(partition->arena, type, &partition->values[field], value);
}

bool
hudi_partition_bounds(void *arg, int32_t field_id, const LakeType *type, LakeBounds *bounds)
{
	const HudiPartition *partition = arg;
	const LakePartitionSpec *spec = &partition->table->spec;
	LakeValue	value;

	for (int i = 0; i < spec->field_count; i++)
	{
		if (spec->fields[i].source_id != field_id || !get_value(partition, i, type, &value))
			continue;
		*bounds = (LakeBounds) {.value_count = 1, .null_count = value.is_null, .lower = value,
								.upper = value};
		bounds->nan_count = !value.is_null && value_form(type) == VALUE_FLOAT && isnan(value.d);
		bounds->has_lower = bounds->has_upper = !value.is_null && bounds->nan_count == 0;
		return true;
	}
	return false;
}

static bool
is_in_directory(const HudiPartition *partition, int field)
{
	const char *name = partition->table->spec.fields[field].name;
	const LakeField *column = lake_schema_find_name(&partition->schema->schema, name);
	LakeValue	value;

	if (column != NULL && get_value(partition, field, column->type, &value))
		return true;
	if (partition->table->config->drops_partition_columns)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Hudi table has dropped partition column \"%s\" from its files, and directory names do not determine it",
				   name);
	return false;
}

static void
update_mapping(HudiPartition *partition)
{
	const LakePartitionSpec *spec = &partition->table->spec;
	const NameMapping *full = partition->schema->mapping;
	NameMapping *copy = NULL;

	if (partition->mapping == NULL)
		partition->mapping = full;
	for (int i = 0; i < spec->field_count; i++)
	{
		const MappedName *name = name_mapping_find(full, spec->fields[i].name);
		int32_t		id = name == NULL || is_in_directory(partition, i) ? -1 : name->field_id;

		if (name == NULL || partition->mapping->names[name - full->names].field_id == id)
			continue;
		if (copy == NULL)
		{
			copy = lake_alloc(partition->arena, sizeof *copy);
			*copy = *partition->mapping;
			copy->names = lake_alloc_array(partition->arena, (size_t) copy->count,
										   sizeof *copy->names);
			memcpy(copy->names, partition->mapping->names,
				   (size_t) copy->count * sizeof *copy->names);
			partition->mapping = copy;
		}
		copy->names[name - full->names].field_id = id;
	}
}

void
hudi_partition_enter(HudiPartition *partition, const char *path)
{
	int			count = partition->table->spec.field_count;

	partition->path = path;
	partition->values = lake_alloc_array(partition->arena, (size_t) count,
										 sizeof *partition->values);
	partition->is_known = lake_alloc_array(partition->arena, (size_t) count,
										   sizeof *partition->is_known);
	for (int i = 0; i < count; i++)
		partition->values[i].is_null = true;
	split_path(partition);
	update_mapping(partition);
}
