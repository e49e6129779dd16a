/*
 * Parsing and lookup of name mappings.
 *
 * The table property schema.name-mapping.default supplies field ids for files
 * that have none.  Each nesting level becomes an array sorted by name.  A
 * field may have several names, but a name must be unique within its level.
 * A name without a field id gets the id -1, and its column is ignored.
 *
 * Iceberg spec, "Column Projection", "Name Mapping Serialization".
 */
#include "base/json.h"
#include "base/sort.h"
#include "base/text.h"
#include "table/name_mapping.h"

#include <stdlib.h>
#include <string.h>

typedef struct MappingParser
{
	LakeArena  *arena;
	size_t		name_count;		/* names seen so far, at any level */
} MappingParser;

COMPARE_BY_STRING(compare_names, MappedName, name);

void
name_mapping_sort(NameMapping *mapping)
{
	lake_sort(mapping->names, (size_t) mapping->count, sizeof(MappedName), compare_names);
}

/* Counts the names of one level and enforces the limit on the total. */
static size_t
count_names(MappingParser *parser, LakeJson *array, size_t length)
{
	size_t		count = 0;

	for (size_t i = 0; i < length; i++)
		count += json_array_length(json_get(json_array_at(array, i), "names"),
								   "names of a name mapping");
	parser->name_count += count;
	if (parser->name_count > LAKE_MAX_SCHEMA_FIELDS)
		lake_throw(LAKE_ERROR_LIMIT, "name mapping has more than %d names",
				   LAKE_MAX_SCHEMA_FIELDS);
	return count;
}

static void
check_unique(const NameMapping *mapping)
{
	for (int i = 1; i < mapping->count; i++)
		if (strcmp(mapping->names[i - 1].name, mapping->names[i].name) == 0)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "name mapping contains name \"%s\" twice",
					   mapping->names[i].name);
}

/*
 * Parses one level and its children; a NULL array yields an empty level.
 * JSON_MAX_DEPTH bounds the recursion.
 */
static NameMapping *
parse_level(MappingParser *parser, LakeJson *array)
{
	NameMapping *mapping = lake_alloc(parser->arena, sizeof(NameMapping));
	size_t		length = array == NULL ? 0 :
		json_array_length(array, "name mapping");
	MappedName *next;

	if (length == 0)
		return mapping;
	mapping->count = (int) count_names(parser, array, length);
	mapping->names = next = lake_alloc_array(parser->arena,
											 (size_t) mapping->count,
											 sizeof(MappedName));
	for (size_t i = 0; i < length; i++)
	{
		LakeJson   *field = json_array_at(array, i);
		LakeJson   *names = json_get(field, "names");
		NameMapping *children = parse_level(parser,
											json_find(field, "fields"));
		int32_t		id;

		if (!json_find_int32(field, "field-id", &id))
			id = -1;
		for (size_t j = 0; j < json_array_length(names, "names"); j++)
		{
			LakeBytes	name = json_string(json_array_at(names, j), "name");

			next->name = lake_strndup(parser->arena,
									  (const char *) name.data, name.len);
			next->field_id = id;
			next->children = children;
			next++;
		}
	}
	name_mapping_sort(mapping);
	check_unique(mapping);
	return mapping;
}

NameMapping *
name_mapping_parse(LakeArena *arena, LakeBytes json)
{
	MappingParser parser = {.arena = arena};
	LakeArena  *tree = lake_arena_create(arena, "JSON of a name mapping");
	LakeJson   *array = json_parse(tree, json, "name mapping");
	NameMapping *mapping;

	if (array == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "name mapping is null");
	mapping = parse_level(&parser, array);
	lake_arena_destroy(tree);
	return mapping;
}

const MappedName *
name_mapping_find(const NameMapping *mapping, const char *name)
{
	MappedName	key = {.name = name};

	if (mapping->count == 0)
		return NULL;
	return bsearch(&key, mapping->names, (size_t) mapping->count,
				   sizeof(MappedName), compare_names);
}

static NameMatchKind
compare_mapped(const char *name, const void *names, int index)
{
	return name_compare(name, ((const MappedName *) names)[index].name);
}

NameMatch
name_mapping_match_name(const NameMapping *mapping, const char *name)
{
	const MappedName *exact = name_mapping_find(mapping, name);

	if (exact != NULL)
		return (NameMatch) {NAME_EXACT, (int) (exact - mapping->names), -1};
	if (!mapping->ignores_case)
		return (NameMatch) {NAME_MISSING, -1, -1};
	return name_match(name, true, mapping->names, mapping->count, compare_mapped);
}

const MappedName *
name_mapping_match(const NameMapping *mapping, const char *name, int32_t stored_id)
{
	const MappedName *found;

	if (!mapping->translates_ids || stored_id < 0)
	{
		NameMatch	match = name_mapping_match_name(mapping, name);

		return match.kind == NAME_MISSING ? NULL : &mapping->names[match.index];
	}
	found = name_mapping_find(mapping, name);
	if (found != NULL && found->stored_id == stored_id)
		return found;
	lake_check_interrupts();
	for (int i = 0; i < mapping->count; i++)
	{
		if (mapping->names[i].stored_id == stored_id)
			return &mapping->names[i];
	}
	return NULL;
}

NameMapping *
name_mapping_create(LakeArena *arena, const LakeField *fields, int count)
{
	NameMapping *mapping = lake_alloc(arena, sizeof *mapping);

	if (count == 0)
		return mapping;
	mapping->count = count;
	mapping->names = lake_alloc_array(arena, (size_t) count, sizeof(MappedName));
	for (int i = 0; i < count; i++)
	{
		const LakeType *type = fields[i].type;

		mapping->names[i].name = fields[i].name;
		mapping->names[i].field_id = fields[i].id;
		mapping->names[i].type = type;
		mapping->names[i].children = name_mapping_create(arena, type->fields, type->field_count);
	}
	name_mapping_sort(mapping);
	return mapping;
}

NameMapping *
name_mapping_append(LakeArena *arena, const NameMapping *mapping, const LakeField *field)
{
	NameMapping *copy = lake_alloc(arena, sizeof *copy);

	*copy = *mapping;
	copy->names = lake_alloc_array(arena, (size_t) ++copy->count, sizeof *copy->names);
	for (int i = 0; i < mapping->count; i++)
		copy->names[i] = mapping->names[i];
	copy->names[mapping->count] =
		(MappedName) {field->name, field->id, name_mapping_create(arena, NULL, 0), -1, NULL};
	name_mapping_sort(copy);
	return copy;
}
