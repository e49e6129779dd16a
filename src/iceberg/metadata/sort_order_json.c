/*
 * Reading a table's sort order from its metadata.
 */
#include <strings.h>

#include "base/json.h"
#include "base/json_splice.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/sort_order_json.h"

/* Returns the JSON array of the default sort order's fields, or NULL. */
static LakeJson *
read_sort_fields(LakeArena *arena, const LakeTable *table)
{
	static const char key[] = "sort-orders";
	LakeBytes	text = splice_get(iceberg_table(table)->members, key);
	LakeJson   *orders;

	if (text.len == 0)
		return NULL;
	orders = json_parse(arena, text, key);
	for (size_t i = 0; i < json_array_count(orders, key); i++)
	{
		LakeJson   *order = json_array_at(orders, i);

		if (json_get_int32(order, "order-id") ==
			iceberg_table(table)->default_sort_order_id)
			return json_get(order, "fields");
	}
	return NULL;
}

const LakeSortOrder *
iceberg_sort_order(LakeArena *arena, const LakeTable *table)
{
	int32_t		id = iceberg_table(table)->default_sort_order_id;
	LakeJson   *array = id == 0 ? NULL : read_sort_fields(arena, table);
	size_t		count = array == NULL ? 0 : json_array_count(array, "fields");
	LakeSortField *fields;
	LakeSortOrder *order;

	if (count == 0)
		return NULL;
	fields = lake_alloc_array(arena, count, sizeof *fields);
	for (size_t i = 0; i < count; i++)
	{
		LakeJson   *json = json_array_at(array, i);

		if (!json_find_int32(json, "source-id", &fields[i].source_id))
			fields[i].source_id = -1;
		fields[i].transform = transform_parse(arena, json_get_string(json, "transform"));
		fields[i].descending =
			strcasecmp(json_get_string(json, "direction"), "desc") == 0;
		fields[i].nulls_first =
			strcasecmp(json_get_string(json, "null-order"), "nulls-first") == 0;
	}
	order = lake_alloc(arena, sizeof *order);
	order->id = id;
	order->field_count = (int) count;
	order->fields = fields;
	return order;
}
