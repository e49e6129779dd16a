/*
 * Semantic actions for PostgreSQL's JSON parser.
 *
 * jsonb_in() can take over 50 bytes of memory for each byte of input, and neither
 * it nor json_in() checks for interrupts.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/jsonfuncs.h"

#include "base/long_copy.h"
#include "pg/datum/json_input.h"
#include "pg/datum/json_scalar.h"
#include "pg/datum/jsonb_build.h"
#include "pg/util/compat.h"
#include "pg/util/compat_json.h"
#include "pg/util/runtime_pg.h"

typedef struct JsonbInput
{
	JsonbParseState *state;
	JsonbValue	result;
} JsonbInput;

static void
push(JsonbInput *input, JsonbIteratorToken token, JsonbValue *value)
{
	JsonbValue *container = jsonb_push(&input->state, token, value);

	CHECK_FOR_INTERRUPTS();
	if (input->state == NULL)
		input->result = *container;
}

static JsonbValue
string_value(char *string)
{
	return (JsonbValue) {.type = jbvString, .val.string = {.len = strlen(string), .val = string}};
}

static COMPAT_JSON_ACTION
begin_object(void *input)
{
	push(input, WJB_BEGIN_OBJECT, NULL);
	COMPAT_JSON_RETURN();
}

static COMPAT_JSON_ACTION
begin_array(void *input)
{
	push(input, WJB_BEGIN_ARRAY, NULL);
	COMPAT_JSON_RETURN();
}

static COMPAT_JSON_ACTION
end_container(void *arg)
{
	JsonbInput *input = arg;

	push(input, input->state->contVal.type == jbvObject ? WJB_END_OBJECT : WJB_END_ARRAY, NULL);
	COMPAT_JSON_RETURN();
}

static COMPAT_JSON_ACTION
add_key(void *input, char *name, bool is_null)
{
	JsonbValue	key = string_value(name);

	push(input, WJB_KEY, &key);
	COMPAT_JSON_RETURN();
}

static COMPAT_JSON_ACTION
add_scalar(void *arg, char *token, JsonTokenType type)
{
	JsonbInput *input = arg;
	JsonbValue	value = {.type = jbvNull};

	if (type == JSON_TOKEN_STRING)
		value = string_value(token);
	else if (type == JSON_TOKEN_NUMBER)
	{
		value.type = jbvNumeric;
		value.val.numeric = DatumGetNumeric(DirectFunctionCall3(numeric_in, CStringGetDatum(token),
																ObjectIdGetDatum(InvalidOid), Int32GetDatum(-1)));
	}
	else if (type != JSON_TOKEN_NULL)
		json_set_bool(&value, type == JSON_TOKEN_TRUE);
	if (input->state == NULL)
		input->result = value;
	else
		push(input, input->state->contVal.type == jbvObject ? WJB_VALUE : WJB_ELEM, &value);
	COMPAT_JSON_RETURN();
}

static COMPAT_JSON_ACTION
check_element(void *arg, bool is_null)
{
	CHECK_FOR_INTERRUPTS();
	COMPAT_JSON_RETURN();
}

static COMPAT_JSON_ACTION
check_member(void *arg, char *name, bool is_null)
{
	CHECK_FOR_INTERRUPTS();
	COMPAT_JSON_RETURN();
}

Datum
json_input(LakeBytes text, bool is_jsonb, MemoryContext context)
{
	JsonbInput	input = {0};
	JsonSemAction validate = {.array_element_start = check_element, .object_field_start = check_member};
	JsonSemAction build = {
		.semstate = &input, .object_start = begin_object, .object_end = end_container, .array_start = begin_array,
		.array_end = end_container, .object_field_start = add_key, .scalar = add_scalar
	};
	JsonbValue	source;
	int			len;
	void	   *json;

	json_set_string(&source, text);
	len = source.val.string.len;
	pg_parse_json_or_ereport(compat_json_lexer(source.val.string.val, len, is_jsonb), is_jsonb ? &build : &validate);
	if (is_jsonb)
		return JsonbPGetDatum(jsonb_build(&input.result, context));
	json = lake_alloc_raw(lake_arena_of(context), VARHDRSZ + len);
	SET_VARSIZE(json, VARHDRSZ + len);
	long_copy(VARDATA(json), source.val.string.val, len);
	return PointerGetDatum(json);
}
