/*
 * Serialization of a JsonbValue in the on-disk format, which utils/jsonb.h
 * describes.
 *
 * JsonbValueToJsonb() cannot be interrupted, and a file of a few kilobytes can
 * hold a value for which it needs a second.  The bytes are the same.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "base/long_copy.h"
#include "pg/datum/jsonb_build.h"
#include "pg/util/runtime_pg.h"

/* A first pass without data only measures the result. */
typedef struct JsonbOutput
{
	char	   *data;
	Size		len;
} JsonbOutput;

static void
append(JsonbOutput *out, const void *data, Size len)
{
	if (out->data != NULL)
		long_copy(out->data + out->len, data, len);
	out->len += len;
}

static void
align(JsonbOutput *out)
{
	for (; out->len != INTALIGN(out->len); out->len++)
	{
		if (out->data != NULL)
			out->data[out->len] = 0;
	}
}

static JEntry append_value(JsonbOutput *out, const JsonbValue *value);

/* The children of an object are all of its keys, followed by all of its values. */
static const JsonbValue *
child_at(const JsonbValue *value, int index)
{
	if (value->type == jbvArray)
		return &value->val.array.elems[index];
	return index < value->val.object.nPairs ? &value->val.object.pairs[index].key :
		&value->val.object.pairs[index - value->val.object.nPairs].value;
}

static void
append_container(JsonbOutput *out, const JsonbValue *value, uint32 header, int child_count)
{
	Size		entries;
	Size		first;

	check_stack_depth();
	align(out);
	append(out, &header, sizeof header);
	entries = out->len;
	first = out->len += child_count * sizeof(JEntry);
	for (int i = 0; i < child_count; i++)
	{
		Size		start = out->len;
		JEntry		entry = append_value(out, child_at(value, i));

		CHECK_FOR_INTERRUPTS();
		entry |= i % JB_OFFSET_STRIDE == 0 ? JENTRY_HAS_OFF | (out->len - first) : out->len - start;
		if (out->data != NULL)
			((JEntry *) (out->data + entries))[i] = entry;
	}
}

/* Returns the type bits of the value's JEntry. */
static JEntry
append_value(JsonbOutput *out, const JsonbValue *value)
{
	switch (value->type)
	{
		case jbvNull:
			return JENTRY_ISNULL;
		case jbvBool:
			return value->val.boolean ? JENTRY_ISBOOL_TRUE : JENTRY_ISBOOL_FALSE;
		case jbvString:
			append(out, value->val.string.val, value->val.string.len);
			return JENTRY_ISSTRING;
		case jbvNumeric:
			align(out);
			append(out, value->val.numeric, VARSIZE_ANY(value->val.numeric));
			return JENTRY_ISNUMERIC;
		case jbvArray:
			append_container(out, value,
							 JB_FARRAY | (value->val.array.rawScalar ? JB_FSCALAR :
										  0) | value->val.array.nElems,
							 value->val.array.nElems);
			return JENTRY_ISCONTAINER;
		case jbvObject:
			append_container(out, value, JB_FOBJECT | value->val.object.nPairs,
							 2 * value->val.object.nPairs);
			return JENTRY_ISCONTAINER;
		default:
			elog(ERROR, "unexpected jsonb value type %d", value->type);
	}
	pg_unreachable();
}

Jsonb *
jsonb_build(const JsonbValue *value, MemoryContext context)
{
	JsonbValue	wrapper = {.type = jbvArray,.val.array = {.nElems = 1,
	.elems = (JsonbValue *) value, .rawScalar = true}};
	const JsonbValue *root = IsAJsonbScalar(value) ? &wrapper : value;
	JsonbOutput out = {.len = VARHDRSZ};

	(void) append_value(&out, root);
	if (out.len - VARHDRSZ > JENTRY_OFFLENMASK)
		lake_throw(LAKE_ERROR_LIMIT, "value of %zu bytes is too large for jsonb", out.len);
	out.data = lake_alloc_raw(lake_arena_of(context), out.len);
	SET_VARSIZE(out.data, out.len);
	out.len = VARHDRSZ;
	(void) append_value(&out, root);
	return (Jsonb *) out.data;
}
