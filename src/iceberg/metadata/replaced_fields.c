/*
 * The fields that have held one column across changes of its type.
 *
 * A change that Iceberg cannot express gives the column a new field, and records the old one in
 * PROPERTY_REPLACES.  A rollback of the definition can bring an old field back, so each field is
 * related to all others that go back to the same original.
 */
#include <string.h>

#include "base/bytes_map.h"
#include "base/sort.h"
#include "base/text.h"
#include "iceberg/metadata/replaced_fields.h"
#include "runtime/array.h"
#include "table/stored_keys.h"

/* The fields of one column */
typedef struct FieldFamily
{
	LAKE_ARRAY(int32_t) ids;
} FieldFamily;

static FieldFamily *
find_family(const BytesMap *families, const int32_t *id)
{
	return bytes_map_find(families, (LakeBytes) {(const uint8_t *) id, sizeof *id});
}

static void
join_family(LakeArena *arena, BytesMap *families, FieldFamily *family, int32_t id)
{
	if (find_family(families, &id) != NULL)
		return;
	lake_array_append(&family->ids, id);
	bytes_map_add(families, bytes_copy(arena, (LakeBytes) {(const uint8_t *) &id, sizeof id}),
				  family);
}

/* A property that says which field a new one has replaced */
typedef struct FieldLink
{
	int32_t		new_id;
	int32_t		old_id;
} FieldLink;

static bool
parse_link(const IcebergProperty *property, FieldLink *link)
{
	size_t		prefix_length = strcspn(PROPERTY_REPLACES, "%");
	int64_t		new_id;
	int64_t		old_id;

	if (property->key == NULL || property->value == NULL ||
		strncmp(property->key, PROPERTY_REPLACES, prefix_length) != 0 ||
		!text_to_int64(property->key + prefix_length, &new_id) ||
		!text_to_int64(property->value, &old_id))
		return false;
	*link = (FieldLink) {(int32_t) new_id, (int32_t) old_id};
	return link->new_id == new_id && link->old_id == old_id;
}

static int
compare_links(const void *a, const void *b)
{
	int32_t		first = ((const FieldLink *) a)->new_id;
	int32_t		second = ((const FieldLink *) b)->new_id;

	return (first > second) - (first < second);
}

/*
 * Returns the id of the last field that a command has written into all rows, or -1.  A mirror
 * replaces fields without that, and hides the earlier files until its next refresh.
 */
static int64_t
last_filled_id(const IcebergTable *table)
{
	const IcebergProperty *property = bytes_map_find(&table->properties_by_key,
													 text_as_bytes(PROPERTY_LAST_FILLED));
	int64_t		id;

	return property != NULL && property->value != NULL && text_to_int64(property->value, &id) ?
		id : -1;
}

/*
 * Maps the id of each linked field to its FieldFamily, and returns false if there are none.  Ids
 * ascend with time, so in their order a link's old field has its family already, or is the first.
 */
static bool
find_families(LakeArena *arena, const IcebergTable *table, BytesMap *families)
{
	LAKE_ARRAY(FieldLink) links = {.arena = arena};
	int64_t		last_id = last_filled_id(table);
	FieldLink	link;

	for (int i = 0; i < table->property_count && last_id != -1; i++)
	{
		if (parse_link(&table->properties[i], &link) && link.new_id <= last_id)
			lake_array_append(&links, link);
	}
	if (links.count == 0)
		return false;
	lake_sort(links.items, links.count, sizeof link, compare_links);
	bytes_map_init(families, arena);
	for (size_t i = 0; i < links.count; i++)
	{
		FieldFamily *family = find_family(families, &links.items[i].old_id);

		if (family == NULL)
		{
			family = lake_alloc(arena, sizeof *family);
			lake_array_init(&family->ids, arena);
			join_family(arena, families, family, links.items[i].old_id);
		}
		join_family(arena, families, family, links.items[i].new_id);
	}
	return true;
}

/* Files may lack a field that has been replaced, so only those of the current schema are marked. */
static void
mark_schema(const BytesMap *families, const LakeSchema *schema, const LakeSchema *current)
{
	for (int i = 0; i < schema->field_count; i++)
	{
		LakeField  *field = &schema->fields[i];
		const FieldFamily *family = find_family(families, &field->id);

		if (family == NULL || lake_schema_find_id(current, field->id) == NULL)
			continue;
		field->replaced_count = (int) family->ids.count;
		field->replaced_ids = family->ids.items;
	}
}

void
replaced_fields_mark(LakeArena *arena, IcebergTable *table)
{
	const LakeSchema *current = table->table.schema;
	BytesMap	families;

	if (!find_families(arena, table, &families))
		return;
	mark_schema(&families, current, current);
	for (int i = 0; i < table->table.schema_count; i++)
		mark_schema(&families, table->table.schemas[i], current);
}
