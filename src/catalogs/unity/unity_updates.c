/*
 * Describing the changes of a Delta commit to Unity Catalog.
 *
 * The catalog does not read commits, so a request must repeat all but their file actions.
 *
 * Unity Catalog Managed Tables Specification, "Catalog and log consistency".
 */
#include "base/json_writer.h"
#include "base/text.h"
#include "catalogs/unity/unity_updates.h"

LakeJson *
unity_request_create(LakeArena *arena, const char *table_id)
{
	LakeJson   *request = json_new_object(arena);
	LakeJson   *requirement = json_push_object(json_add_array(request, "requirements"));

	json_add_string(requirement, "type", "assert-table-uuid");
	json_add_string(requirement, "uuid", table_id);
	json_add_array(request, "updates");
	return request;
}

LakeJson *
unity_request_add(LakeJson *request, const char *action)
{
	LakeJson   *update = json_push_object(json_get(request, "updates"));

	json_add_string(update, "action", action);
	return update;
}

/*
 * Converts a type, a field or a protocol from the log's spelling to the API's.  The JSON parser
 * has limited its depth.
 */
static LakeJson *
convert(LakeArena *arena, LakeJson *value)
{
	static const char *const names[][2] = {
		{"name", "name"}, {"type", "type"}, {"nullable", "nullable"}, {"fields", "fields"},
		{"elementType", "element-type"}, {"containsNull", "contains-null"},
		{"keyType", "key-type"}, {"valueType", "value-type"},
		{"valueContainsNull", "value-contains-null"},
		{"minReaderVersion", "min-reader-version"}, {"minWriterVersion", "min-writer-version"},
		{"readerFeatures", "reader-features"}, {"writerFeatures", "writer-features"}
	};
	LakeJson   *result;

	lake_check_interrupts();
	if (json_kind(value) == JSON_ARRAY)
	{
		result = json_new_array(arena);
		for (size_t i = 0; i < json_array_count(value, "fields"); i++)
			json_push(result, convert(arena, json_array_at(value, i)));
		return result;
	}
	if (json_kind(value) != JSON_OBJECT)
		return value;
	result = json_new_object(arena);
	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
	{
		if (json_find(value, names[i][0]) != NULL)
			json_add(result, names[i][1], convert(arena, json_find(value, names[i][0])));
	}
	if (json_find(value, "metadata") != NULL)
		json_add(result, "metadata", json_find(value, "metadata"));
	else if (json_find(value, "name") != NULL)
		json_add_object(result, "metadata");
	return result;
}

static LakeJson *
partition_names(LakeArena *arena, const DeltaDefinition *definition)
{
	LakeJson   *names = json_new_array(arena);

	for (int i = 0; i < definition->spec.field_count; i++)
		json_push_string(names, definition->spec.fields[i].name);
	return names;
}

/* The catalog rejects columns that lack its partition columns, so these go together. */
static void
describe_columns(LakeArena *arena, LakeJson *request, const DeltaDefinition *old,
				 const DeltaDefinition *new)
{
	LakeJson   *partitions = partition_names(arena, new);

	if (strcmp(old->schema_string, new->schema_string) == 0 &&
		strcmp(json_text(partition_names(arena, old)), json_text(partitions)) == 0)
		return;
	json_add(unity_request_add(request, "set-columns"), "columns",
			 convert(arena, json_parse(arena, text_as_bytes(new->schema_string), "Delta schema")));
	json_add(unity_request_add(request, "set-partition-columns"), "partition-columns", partitions);
}

static void
describe_properties(LakeArena *arena, LakeJson *request, const Properties *old,
					const Properties *new)
{
	Properties *changed = properties_create(arena);
	LakeJson   *removed = json_new_array(arena);

	for (int i = 0; i < new->count; i++)
	{
		if (!strings_equal(properties_get(old, new->items[i].key), new->items[i].value))
			properties_set(changed, new->items[i].key, new->items[i].value);
	}
	for (int i = 0; i < old->count; i++)
	{
		if (properties_get(new, old->items[i].key) == NULL)
			json_push_string(removed, old->items[i].key);
	}
	if (changed->count > 0)
		json_add(unity_request_add(request, "set-properties"), "updates",
				 properties_to_json(arena, changed));
	if (json_array_count(removed, "removals") > 0)
		json_add(unity_request_add(request, "remove-properties"), "removals", removed);
}

const DeltaDefinition *
unity_new_definition(LakeArena *arena, const DeltaDefinition *base, const DeltaUpdates *updates)
{
	LakeBytes	protocol = updates->protocol;
	LakeBytes	metadata = updates->metadata;

	if (protocol.data == NULL && metadata.data == NULL)
		return base;
	return definition_parse(arena, protocol.data != NULL ? protocol : base->protocol_json,
							metadata.data != NULL ? metadata : base->metadata_json);
}

void
unity_request_describe(LakeArena *arena, LakeJson *request, const DeltaDefinition *base,
					   const DeltaUpdates *updates)
{
	const DeltaDefinition *new = unity_new_definition(arena, base, updates);

	if (new != base)
	{
		describe_columns(arena, request, base, new);
		describe_properties(arena, request, base->configuration, new->configuration);
	}
	if (updates->protocol.data != NULL)
		json_add(unity_request_add(request, "set-protocol"), "protocol",
				 convert(arena, json_parse(arena, updates->protocol, "Delta protocol")));
	if (updates->row_domain.data != NULL)
	{
		LakeJson   *domain = json_parse(arena, updates->row_domain, DELTA_ROW_DOMAIN);
		LakeBytes	text = json_string(json_get(domain, "configuration"), DELTA_ROW_DOMAIN);

		json_add(json_add_object(unity_request_add(request, "set-domain-metadata"), "updates"),
				 DELTA_ROW_DOMAIN, json_parse(arena, text, DELTA_ROW_DOMAIN));
	}
}
