/*
 * Writing jsonb values to nested lake types; the inverse of to_jsonb.c.
 *
 * A struct requires an object and a list requires an array.  A map requires
 * an object if its keys are strings, otherwise an array of {"key", "value"}
 * objects.  A key that matches no struct field is an error, since its value
 * would be lost.  A missing field is set to its write-default, or NULL.
 * Scalars use the representations described in json_scalar.c.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/float.h"

#include "base/text.h"
#include "pg/datum/adapters/spatial_form.h"
#include "pg/datum/from_datum_scalar.h"
#include "pg/datum/from_jsonb.h"
#include "pg/datum/json_scalar.h"
#include "pg/datum/variant_from_jsonb.h"
#include "pg/util/runtime_pg.h"
#include "table/write_default.h"
#include "types/row_buffer.h"
#include "types/type.h"
#include "types/vector.h"

struct JsonWriter
{
	const LakeType *type;
	const char *name;			/* column name and field path, for messages */
	bool		required;
	const LakeVector *write_default;	/* NULL if there is none */
	bool		has_string_keys;	/* is this a map with string keys? */
	JsonWriter *children;		/* one per field of the type */
	JsonbValue *keys;			/* field names, as jsonb strings */
};

/* Reports a JSON value of the wrong kind for the lake type. */
static pg_noinline void
throw_kind(const JsonWriter *writer, const JsonbValue *json)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);

	ereport(ERROR,
			errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			errmsg("cannot convert jsonb %s in column \"%s\" to lake type %s",
				   JsonbTypeName((JsonbValue *) json), writer->name,
				   name_from_lake(lake_type_text(arena, writer->type))));
}

/* Reports a JSON string that could not be parsed as the lake type. */
[[noreturn]] static void
throw_text(const JsonWriter *writer, const JsonbValue *json)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);

	ereport(ERROR,
			errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
			errmsg("invalid value \"%s\" in column \"%s\" for lake type %s",
				   pnstrdup(json->val.string.val, json->val.string.len),
				   writer->name,
				   name_from_lake(lake_type_text(arena, writer->type))));
}

/* ---- scalars ---- */

/*
 * Appends a JSON number.  Floats are rounded to the nearest value, because
 * reading produces the shortest decimal that round-trips, not the exact one.
 */
static void
put_number(const JsonWriter *writer, const JsonbValue *json,
		   VectorBuilder *out)
{
	Datum		number = NumericGetDatum(json->val.numeric);

	switch (writer->type->kind)
	{
		case LAKE_INT:
		case LAKE_LONG:
		case LAKE_DECIMAL:
			writer_put_numeric(writer->name, writer->type, json->val.numeric,
							   out);
			break;
		case LAKE_FLOAT:
			vector_append_f32(out,
							  DatumGetFloat4(DirectFunctionCall1(numeric_float4,
																 number)));
			break;
		case LAKE_DOUBLE:
			vector_append_f64(out,
							  DatumGetFloat8(DirectFunctionCall1(numeric_float8,
																 number)));
			break;
		default:
			throw_kind(writer, json);
	}
}

/* Does the JSON string equal text? */
static bool
is_text(const JsonbValue *json, const char *text)
{
	return json->val.string.len == (int) strlen(text) &&
		memcmp(json->val.string.val, text, json->val.string.len) == 0;
}

/* Appends NaN or an infinity, which JSON can represent only as a string. */
static void
put_special_float(const JsonWriter *writer, const JsonbValue *json,
				  VectorBuilder *out)
{
	if (is_text(json, "NaN"))
		writer_put_float(writer->name, writer->type, get_float8_nan(), out);
	else if (is_text(json, "Infinity"))
		writer_put_float(writer->name, writer->type, get_float8_infinity(),
						 out);
	else if (is_text(json, "-Infinity"))
		writer_put_float(writer->name, writer->type, -get_float8_infinity(),
						 out);
	else
		throw_text(writer, json);
}

static void
put_date(const JsonWriter *writer, const JsonbValue *json,
		 VectorBuilder *out)
{
	int32		days;

	if (!text_parse_date(json->val.string.val, json->val.string.len, &days))
		throw_text(writer, json);
	vector_append_i32(out, days);
}

static void
put_time(const JsonWriter *writer, const JsonbValue *json,
		 VectorBuilder *out)
{
	int64_t		usecs;

	if (!text_parse_time(json->val.string.val, json->val.string.len, 6,
						 &usecs) || usecs >= USECS_PER_DAY)
		throw_text(writer, json);
	vector_append_i64(out, usecs);
}

/* Appends an ISO 8601 timestamp, in units of 10^-digits seconds. */
static void
put_timestamp(const JsonWriter *writer, const JsonbValue *json, int digits,
			  bool zone, VectorBuilder *out)
{
	int64_t		ticks;

	if (!text_parse_timestamp(json->val.string.val, json->val.string.len,
							  digits, zone, &ticks))
		throw_text(writer, json);
	vector_append_i64(out, ticks);
}

static void
put_uuid(const JsonWriter *writer, const JsonbValue *json,
		 VectorBuilder *out)
{
	uint8		uuid[16];
	LakeBytes	bytes = {uuid, sizeof uuid};

	if (!text_parse_uuid(json->val.string.val, json->val.string.len, uuid))
		throw_text(writer, json);
	vector_append_bytes(out, bytes);
}

/* Appends a binary value given in bytea's hex format. */
static void
put_hex(const JsonWriter *writer, const JsonbValue *json, VectorBuilder *out)
{
	const char *text = json->val.string.val;
	int			len = json->val.string.len;
	LakeBytes	bytes;

	if (len < 2 || text[0] != '\\' || text[1] != 'x' ||
		!text_parse_hex(lake_arena_of(CurrentMemoryContext), text + 2,
						len - 2, &bytes))
		throw_text(writer, json);
	if (lake_type_is_spatial(writer->type))
		spatial_put_wkb(writer->name, bytes, out);
	else
		writer_put_bytes(writer->name, writer->type, bytes, out);
}

/* Parses a JSON string according to the lake type, and appends the value. */
static void
put_string(const JsonWriter *writer, const JsonbValue *json,
		   VectorBuilder *out)
{
	switch (writer->type->kind)
	{
		case LAKE_STRING:
			writer_put_text(json->val.string.val, json->val.string.len, out);
			break;
		case LAKE_FLOAT:
		case LAKE_DOUBLE:
			put_special_float(writer, json, out);
			break;
		case LAKE_DATE:
			put_date(writer, json, out);
			break;
		case LAKE_TIME:
			put_time(writer, json, out);
			break;
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMPTZ:
			put_timestamp(writer, json, 6,
						  writer->type->kind == LAKE_TIMESTAMPTZ, out);
			break;
		case LAKE_TIMESTAMP_NS:
		case LAKE_TIMESTAMPTZ_NS:
			put_timestamp(writer, json, 9,
						  writer->type->kind == LAKE_TIMESTAMPTZ_NS, out);
			break;
		case LAKE_UUID:
			put_uuid(writer, json, out);
			break;
		case LAKE_FIXED:
		case LAKE_BINARY:
		case LAKE_GEOMETRY:
		case LAKE_GEOGRAPHY:
			put_hex(writer, json, out);
			break;
		default:
			throw_kind(writer, json);
	}
}

/* ---- nested values ---- */

static void put_value(const JsonWriter *writer, const JsonbValue *json,
					  VectorBuilder *out);

/* Appends NULL, or raises an error if the field is required. */
static void
put_null(const JsonWriter *writer, VectorBuilder *out)
{
	if (writer->required)
		writer_throw_null(writer->name);
	vector_append_null(out);
}

/* Finds and reports a key of the object that matches no field. */
static pg_noinline void
throw_unknown_key(const JsonWriter *writer, JsonbContainer *object)
{
	JsonbIterator *iterator = JsonbIteratorInit(object);
	JsonbIteratorToken token;
	JsonbValue	json;

	while ((token = JsonbIteratorNext(&iterator, &json, true)) != WJB_DONE)
	{
		bool		is_known = token != WJB_KEY;

		lake_check_interrupts();
		for (int i = 0; !is_known && i < writer->type->field_count; i++)
			is_known = writer->keys[i].val.string.len == json.val.string.len &&
				memcmp(writer->keys[i].val.string.val, json.val.string.val,
					   json.val.string.len) == 0;
		if (!is_known)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("column \"%s\" has no field that matches jsonb key \"%s\"",
						   writer->name,
						   pnstrdup(json.val.string.val,
									json.val.string.len)));
	}
	elog(ERROR, "duplicate key in jsonb object of column \"%s\"", writer->name);
}

/* Appends the members of a struct or map entry to the children of out. */
static void
put_members(const JsonWriter *writer, JsonbContainer *object,
			VectorBuilder *out)
{
	uint32		found = 0;

	for (int i = 0; i < writer->type->field_count; i++)
	{
		const JsonbValue *key = &writer->keys[i];
		JsonbValue	buffer;
		JsonbValue *json = getKeyJsonValueFromContainer(object,
														key->val.string.val,
														key->val.string.len,
														&buffer);

		if (json == NULL && writer->children[i].write_default != NULL)
			vector_append_copy(vector_child(out, i), writer->children[i].write_default,
							   0);
		else if (json == NULL)
			put_null(&writer->children[i], vector_child(out, i));
		else
		{
			found++;
			put_value(&writer->children[i], json, vector_child(out, i));
		}
	}
	if (found < JsonContainerSize(object))
		throw_unknown_key(writer, object);
}

/* Appends a JSON array as a list. */
static void
put_list(const JsonWriter *writer, JsonbContainer *array, VectorBuilder *out)
{
	JsonbIterator *iterator = JsonbIteratorInit(array);
	JsonbIteratorToken token;
	JsonbValue	json;
	VectorBuilder *child;

	vector_append_list(out, JsonContainerSize(array));
	child = vector_child(out, 0);
	while ((token = JsonbIteratorNext(&iterator, &json, true)) != WJB_DONE)
	{
		if (token == WJB_ELEM)
			put_value(&writer->children[0], &json, child);
	}
}

/* Appends a JSON object as a map with string keys. */
static void
put_object_map(const JsonWriter *writer, JsonbContainer *object,
			   VectorBuilder *out)
{
	JsonbIterator *iterator = JsonbIteratorInit(object);
	JsonbIteratorToken token;
	JsonbValue	json;

	vector_append_list(out, JsonContainerSize(object));
	while ((token = JsonbIteratorNext(&iterator, &json, true)) != WJB_DONE)
	{
		if (token == WJB_KEY)
			put_value(&writer->children[0], &json, vector_child(out, 0));
		else if (token == WJB_VALUE)
			put_value(&writer->children[1], &json, vector_child(out, 1));
	}
}

/* Appends an array of {"key", "value"} objects as a map. */
static void
put_entry_map(const JsonWriter *writer, JsonbContainer *array,
			  VectorBuilder *out)
{
	JsonbIterator *iterator = JsonbIteratorInit(array);
	JsonbIteratorToken token;
	JsonbValue	json;

	vector_append_list(out, JsonContainerSize(array));
	while ((token = JsonbIteratorNext(&iterator, &json, true)) != WJB_DONE)
	{
		if (token != WJB_ELEM)
			continue;
		if (json.type != jbvBinary ||
			!JsonContainerIsObject(json.val.binary.data))
			throw_kind(writer, &json);
		put_members(writer, json.val.binary.data, out);
	}
}

/* Appends an object or array, checking that it suits the lake type. */
static void
put_container(const JsonWriter *writer, const JsonbValue *json,
			  VectorBuilder *out)
{
	JsonbContainer *container = json->val.binary.data;
	bool		is_object = JsonContainerIsObject(container);

	switch (writer->type->kind)
	{
		case LAKE_STRUCT:
			if (!is_object)
				throw_kind(writer, json);
			vector_append_struct(out);
			put_members(writer, container, out);
			break;
		case LAKE_LIST:
			if (is_object)
				throw_kind(writer, json);
			put_list(writer, container, out);
			break;
		case LAKE_MAP:
			if (is_object != writer->has_string_keys)
				throw_kind(writer, json);
			if (is_object)
				put_object_map(writer, container, out);
			else
				put_entry_map(writer, container, out);
			break;
		default:
			throw_kind(writer, json);
	}
}

/* Appends a JSON value of any kind. */
static void
put_value(const JsonWriter *writer, const JsonbValue *json,
		  VectorBuilder *out)
{
	check_stack_depth();
	CHECK_FOR_INTERRUPTS();

	/*
	 * Within a nested type, a JSON null stands for NULL where that is
	 * allowed.
	 */
	if (writer->type->kind == LAKE_VARIANT && (json->type != jbvNull || writer->required))
	{
		variant_from_jsonb(writer->name, json, out);
		return;
	}
	switch (json->type)
	{
		case jbvNull:
			put_null(writer, out);
			break;
		case jbvBool:
			if (writer->type->kind != LAKE_BOOLEAN)
				throw_kind(writer, json);
			vector_append_bool(out, json->val.boolean);
			break;
		case jbvNumeric:
			put_number(writer, json, out);
			break;
		case jbvString:
			put_string(writer, json, out);
			break;
		case jbvBinary:
			put_container(writer, json, out);
			break;
		default:
			elog(ERROR, "unexpected jsonb value type: %d", json->type);
	}
}

/*
 * WriteDatum function for jsonb.  A top-level scalar is stored as a
 * one-element array, so extract it before it can be mistaken for a list.
 */
static void
write_json(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	Jsonb	   *jsonb = DatumGetJsonbP(datum);
	JsonbValue	json;

	if (JB_ROOT_IS_SCALAR(jsonb))
		(void) JsonbExtractScalar(&jsonb->root, &json);
	else
		JsonbToJsonbValue(jsonb, &json);
	if (writer->type->kind == LAKE_VARIANT)
		variant_from_jsonb(writer->name, &json, out);
	else if (json.type == jbvBinary)
		put_container(writer->json, &json, out);
	else
		throw_kind(writer->json, &json);
}

/* Initializes the writer of a type and, recursively, those of its fields. */
static void
init_writer(JsonWriter *writer, const LakeType *type, bool required,
			const char *name)
{
	int			count = type->field_count;

	check_stack_depth();
	writer->type = type;
	writer->name = name;
	writer->required = required;
	writer->children = palloc0(sizeof(JsonWriter) * (count + 1));
	writer->keys = palloc0(sizeof(JsonbValue) * (count + 1));
	for (int i = 0; i < count; i++)
	{
		const LakeField *field = &type->fields[i];
		LakeBytes	key = {(const uint8 *) field->name, strlen(field->name)};
		const char *child = type->kind == LAKE_LIST ? name :
			psprintf("%s.%s", name, name_from_lake(field->name));

		json_set_string(&writer->keys[i], key);
		/* Map keys cannot be NULL, regardless of the schema. */
		init_writer(&writer->children[i], field->type, field->required ||
					(type->kind == LAKE_MAP && i == 0), child);
		writer->children[i].write_default =
			write_default_vector(lake_arena_of(CurrentMemoryContext), field);
	}
	writer->has_string_keys = type->kind == LAKE_MAP &&
		type->fields[0].type->kind == LAKE_STRING;
}

void
datum_writer_init_json(DatumWriter *writer)
{
	writer->write = write_json;
	writer->json = palloc0(sizeof *writer->json);
	init_writer(writer->json, writer->type, writer->required, writer->name);
}
