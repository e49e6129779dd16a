/*
 * Encoding of partition tuples as hash keys, and copying of tuples.
 */
#include "compute/partition_key.h"

void
partition_key_append(LakeBuffer *key, ValueForm form, const LakeValue *value)
{
	uint8_t    *end;

	buffer_reserve(key, PARTITION_KEY_FIXED + partition_key_extra(form, value));
	end = partition_key_put(key->data + key->len, form, value);
	key->len = (size_t) (end - key->data);
}

void
partition_values_key(const LakePartitionSpec *spec, const LakeValue *values,
					 LakeBuffer *key)
{
	buffer_append(key, &spec->id, sizeof spec->id);
	for (int i = 0; i < spec->field_count; i++)
	{
		ValueForm	form = partition_form(&spec->fields[i]);

		if (form != VALUE_NONE)
			partition_key_append(key, form, &values[i]);
	}
}

const LakeValue *
partition_values_copy(LakeArena *arena, const LakePartitionSpec *spec,
					  const LakeValue *values)
{
	LakeValue  *copy = lake_alloc_array(arena, (size_t) spec->field_count + 1,
										sizeof *copy);

	for (int i = 0; i < spec->field_count; i++)
	{
		ValueForm	form = partition_form(&spec->fields[i]);

		copy[i] = values[i];
		if (values[i].is_null)
			continue;
		if (form == VALUE_FLOAT && values[i].d != values[i].d)
			copy[i].d = __builtin_nan("");
		else if (form == VALUE_BYTES)
			copy[i].bytes = bytes_copy(arena, values[i].bytes);
	}
	return copy;
}

bool
partition_specs_equal(const LakePartitionSpec *a, const LakePartitionSpec *b)
{
	if (a->id != b->id || a->field_count != b->field_count)
		return false;
	for (int i = 0; a != b && i < a->field_count; i++)
	{
		const PartitionField *x = &a->fields[i];
		const PartitionField *y = &b->fields[i];

		if (x->field_id != y->field_id || x->source_id != y->source_id ||
			x->transform.kind != y->transform.kind ||
			x->transform.parameter != y->transform.parameter ||
			!lake_primitive_equal(x->result_type, y->result_type))
			return false;
	}
	return true;
}
