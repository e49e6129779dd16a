/*
 * Encoding of partition tuples as hash keys, and copying of tuples.
 *
 * In a key, NULL equals NULL, NaN equals NaN, and -0.0 differs from 0.0.
 * Keys are only used in memory.
 */
#ifndef LAKE_PARTITION_KEY_H
#define LAKE_PARTITION_KEY_H

#include <string.h>

#include "base/bytes.h"
#include "compute/transform.h"
#include "types/value.h"

/* Maximum encoded size of a value, excluding the data of a byte string. */
#define PARTITION_KEY_FIXED	(1 + sizeof(LakeInt128))

/* Returns the form of a field's values, or VALUE_NONE for an unknown type. */
static inline ValueForm
partition_form(const PartitionField *field)
{
	return field->result_type == NULL ? VALUE_NONE :
		value_form(field->result_type);
}

/*
 * Returns the number of bytes that a value needs beyond PARTITION_KEY_FIXED.
 */
static inline size_t
partition_key_extra(ValueForm form, const LakeValue *value)
{
	return form == VALUE_BYTES && !value->is_null ? value->bytes.len : 0;
}

/* Encodes a value into space reserved by the caller; returns the new end. */
static inline uint8_t *
partition_key_put(uint8_t *end, ValueForm form, const LakeValue *value)
{
	uint64_t	len;
	double		number;

	*end++ = value->is_null ? UINT8_MAX : (uint8_t) form;
	if (value->is_null)
		return end;
	switch (form)
	{
		case VALUE_INTEGER:
			memcpy(end, &value->i, sizeof value->i);
			return end + sizeof value->i;
		case VALUE_FLOAT:
			number = value->d != value->d ? __builtin_nan("") : value->d;
			memcpy(end, &number, sizeof number);
			return end + sizeof number;
		case VALUE_DECIMAL:
			memcpy(end, &value->decimal, sizeof value->decimal);
			return end + sizeof value->decimal;
		case VALUE_BYTES:
			len = value->bytes.len;
			memcpy(end, &len, sizeof len);
			end += sizeof len;
			if (len > 0)
				memcpy(end, value->bytes.data, len);
			return end + len;
		case VALUE_NONE:
			break;
	}
	return end;
}

/* Appends one value to key.  form is ignored if the value is NULL. */
extern void partition_key_append(LakeBuffer *key, ValueForm form,
								 const LakeValue *value);

/*
 * Appends to key a byte string that identifies a partition: keys are equal
 * when both the spec and the tuple are equal.
 */
extern void partition_values_key(const LakePartitionSpec *spec,
								 const LakeValue *values, LakeBuffer *key);

/*
 * Returns a deep copy of a partition tuple in arena, with NaNs canonicalized.
 */
extern const LakeValue *partition_values_copy(LakeArena *arena,
											  const LakePartitionSpec *spec,
											  const LakeValue *values);

/*
 * Can a tuple of one spec be used with the other?  Equal ids do not prove that.  Types change
 * between versions of a table, all specs of a Delta table have one id, and an Iceberg manifest
 * can define its own spec.
 */
extern bool partition_specs_equal(const LakePartitionSpec *a, const LakePartitionSpec *b);

#endif							/* LAKE_PARTITION_KEY_H */
