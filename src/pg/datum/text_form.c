/*
 * The strings that store values of types without a lake equivalent.
 *
 * A value is written by its type's output function and read by its input
 * function.  Both run under fixed settings, which are part of the storage
 * format and must not change.  Equal values can have different strings, such as
 * 1.0 and 1.00, and the order of the strings is meaningless.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/bytea.h"
#include "utils/datum.h"
#include "utils/float.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/jsonfuncs.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/numeric.h"
#include "utils/typcache.h"
#include "utils/xml.h"

#include "base/long_copy.h"
#include "document/json_search.h"
#include "pg/datum/document_datum.h"
#include "pg/datum/from_datum_scalar.h"
#include "pg/datum/json_scalar.h"
#include "pg/datum/jsonb_build.h"
#include "pg/datum/text_form.h"
#include "pg/datum/to_datum_scalar.h"
#include "pg/datum/typemap.h"
#include "pg/util/compat.h"
#include "pg/util/compat_json.h"
#include "pg/util/identity.h"
#include "pg/util/redaction.h"
#include "pg/util/runtime_pg.h"
#include "runtime/runtime.h"

struct TextForm
{
	Oid			type_oid;
	int32		typmod;
	int16		length;
	bool		by_value;
	FmgrInfo	input;
	FmgrInfo	output;
	Oid			io_param;
	bool		is_key;			/* see text_form_require_canonical() */
	/* These describe the type together with all types that it contains. */
	bool		has_names;		/* does it refer to database objects? */
	bool		has_money;		/* does it depend on lc_monetary? */
	bool		has_domain;		/* or a composite, which can get one any time */
	bool		has_resources;	/* can input acquire more than memory? */
	MemoryContext scratch;		/* reset for each value */
};

/* ---- settings ---- */

/*
 * Settings that are switched by assigning their variables.  Going through
 * set_config_option() would cost far more than converting a value.
 */
typedef struct Styles
{
	int			date_style;
	int			date_order;
	int			interval_style;
	int			float_digits;
	int			bytea_format;
	int			xml_option;
	bool		array_nulls;
	bool		quote_all;
	pg_tz	   *zone;
} Styles;

/* ---- semantic actions for PostgreSQL's JSON parser ---- */

/*
 * jsonb_in() can take over 50 bytes of memory for each byte of input, and neither
 * it nor json_in() checks for interrupts.
 */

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
																ObjectIdGetDatum(InvalidOid),
																	Int32GetDatum(-1)));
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

/*
 * Like jsonb_in() or json_in() of UTF-8 text, but checks for interrupts and
 * observes the memory budget.  The result is allocated in context, and garbage
 * in the current memory context.
 */
static Datum
json_input(LakeBytes text, bool is_jsonb, MemoryContext context)
{
	JsonbInput	input = {0};
	JsonSemAction validate = {.array_element_start = check_element,
		.object_field_start = check_member};
	JsonSemAction build = {
		.semstate = &input, .object_start = begin_object, .object_end = end_container,
			.array_start = begin_array,
		.array_end = end_container, .object_field_start = add_key, .scalar = add_scalar
	};
	JsonbValue	source;
	int			len;
	void	   *json;

	json_set_string(&source, text);
	len = source.val.string.len;
	pg_parse_json_or_ereport(compat_json_lexer(source.val.string.val, len, is_jsonb),
		is_jsonb ? &build : &validate);
	if (is_jsonb)
		return JsonbPGetDatum(jsonb_build(&input.result, context));
	json = lake_alloc_raw(lake_arena_of(context), VARHDRSZ + len);
	SET_VARSIZE(json, VARHDRSZ + len);
	long_copy(VARDATA(json), source.val.string.val, len);
	return PointerGetDatum(json);
}

/* ---- text forms ---- */

/* Installs the given styles, and returns the previous ones. */
static Styles
swap_styles(const Styles *styles)
{
	Styles		old = {
		DateStyle, DateOrder, IntervalStyle, extra_float_digits, bytea_output,
		xmloption, Array_nulls, quote_all_identifiers, session_timezone
	};

	DateStyle = styles->date_style;
	DateOrder = styles->date_order;
	IntervalStyle = styles->interval_style;
	extra_float_digits = styles->float_digits;
	bytea_output = styles->bytea_format;
	xmloption = styles->xml_option;
	Array_nulls = styles->array_nulls;
	quote_all_identifiers = styles->quote_all;
	session_timezone = styles->zone;
	return old;
}

static const Styles *
storage_styles(void)
{
	static Styles styles = {
		.date_style = USE_ISO_DATES,
		.date_order = DATEORDER_YMD,
		.interval_style = INTSTYLE_ISO_8601,
		.float_digits = 1,
		.bytea_format = BYTEA_OUTPUT_HEX,
		.xml_option = XMLOPTION_CONTENT,
		.array_nulls = true
	};

	if (styles.zone == NULL)
		styles.zone = pg_tzset("GMT");
	return &styles;
}

/* Calls function(form, argument) under the settings of the storage format. */
static Datum
call_with_settings(Datum (*function) (TextForm *, Datum), TextForm *form, Datum argument)
{
	const Styles session = swap_styles(storage_styles());
	volatile int nest_level = form->has_names || form->has_money ? NewGUCNestLevel() : 0;
	volatile Datum result;

	PG_TRY();
	{
		if (form->has_names)
			setting_override("search_path", "pg_catalog, pg_temp");
		if (form->has_money)
			setting_override("lc_monetary", "C");
		result = function(form, argument);
	}
	PG_FINALLY();
	{
		if (nest_level > 0)
			AtEOXact_GUC(false, nest_level);
		(void) swap_styles(&session);
	}
	PG_END_TRY();
	return result;
}

/* ---- the functions of a type ---- */

/* Is this one of the OID alias types, whose values print as object names? */
static bool
is_oid_alias(Oid type_oid)
{
	static const Oid aliases[] = {
		REGCLASSOID, REGCOLLATIONOID, REGCONFIGOID, REGDICTIONARYOID, REGNAMESPACEOID,
		REGOPEROID, REGOPERATOROID, REGPROCOID, REGPROCEDUREOID, REGROLEOID, REGTYPEOID,
		REGDATABASEOID
	};

	for (int i = 0; i < lengthof(aliases); i++)
	{
		if (aliases[i] == type_oid)
			return true;
	}
	return false;
}

bool
text_form_names_objects(Oid type_oid)
{
	foreach_oid(contained, typemap_contained_types(type_oid))
	{
		if (is_oid_alias(contained) || contained == ACLITEMOID)
			return true;
	}
	return false;
}

/* The input function of a range compares its bounds, which reading a heap table would not. */
static void
check_range_order(Oid range)
{
	foreach_oid(part, typemap_contained_types(range))
	{
		const TypeCacheEntry *entry = lookup_type_cache(part,
														TYPECACHE_CMP_PROC | TYPECACHE_RANGE_INFO);
		Oid			function = entry->rng_cmp_proc_finfo.fn_oid;

		if (identity_trusts_function(function))
			function = entry->cmp_proc;
		if (!identity_trusts_function(function))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot use type %s in a lake table", format_type_be(range)),
					errdetail("Every reader would run its comparison function."),
					errhint("Function \"%s\" would have to be built in or written in C.",
							get_func_name(function)));
	}
}

/* An input function cannot be told to skip the constraints of the types within its own. */
static void
check_input_constraints(Oid type_oid, Oid part)
{
	if (!domain_input_is_trusted(part))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot use type %s for a string in a lake table", format_type_be(type_oid)),
				errdetail("Every reader would run the constraints of type %s.",
						  format_type_be(part)),
				errhint("Make a superuser the owner of that type, and use only built-in operators and immutable functions in its constraints."));
}

static TextForm *
text_form_create(Oid base, int32 typmod)
{
	TextForm   *form = palloc0(sizeof *form);

	/* Without its argument types, an overloaded name could not be read back. */
	Oid			io_type = base == REGPROCOID ? REGPROCEDUREOID :
		base == REGOPEROID ? REGOPERATOROID : base;
	Oid			function;
	bool		is_varlena;

	form->type_oid = base;
	form->typmod = typmod;
	get_typlenbyval(base, &form->length, &form->by_value);
	getTypeInputInfo(io_type, &function, &form->io_param);
	fmgr_info(function, &form->input);
	getTypeOutputInfo(io_type, &function, &is_varlena);
	/* xml_out() would rewrite the XML declaration. */
	fmgr_info(base == XMLOID ? F_TEXTOUT : function, &form->output);
	foreach_oid(part, typemap_contained_types(base))
	{
		if (type_is_range(part))
			check_range_order(part);
		form->has_names |= is_oid_alias(part);
		form->has_money |= part == MONEYOID && part != base;
		if (get_typtype(part) == TYPTYPE_DOMAIN || type_is_rowtype(part))
		{
			check_input_constraints(base, part);
			form->has_domain = true;
		}
		form->has_resources |= is_oid_alias(part) || type_is_rowtype(part) ||
			(part >= FirstUnpinnedObjectId && !type_is_enum(part));
	}
	return form;
}

void
text_form_check_input(Oid base)
{
	(void) text_form_create(base, -1);
}

void
text_form_check_ranges(Oid type_oid)
{
	foreach_oid(part, typemap_contained_types(type_oid))
	{
		if (type_is_range(part))
			text_form_check_input(part);
	}
}

/* ---- writing ---- */

/* Returns a cstring.  money is a plain number, which other engines can cast. */
static Datum
format_value(TextForm *form, Datum value)
{
	if (form->type_oid == MONEYOID)
		return DirectFunctionCall1(numeric_out,
								   NumericGetDatum(int64_div_fast_to_numeric(DatumGetInt64(value),
								   	2)));
	return CStringGetDatum(OutputFunctionCall(&form->output, value));
}

static void
write_text_form(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	/* A lasting context would take 8 kB for each column of each partition. */
	MemoryContext scratch = budgeted_context_create();
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	char	   *string = DatumGetCString(call_with_settings(format_value,
															writer->text_form, datum));
	int			length = (int) strlen(string);

	MemoryContextSwitchTo(caller);
	writer_put_text(string, length, out);
	MemoryContextDelete(scratch);

	/* write_memory applies only between rows, so it cannot limit an array. */
	lake_arena_charge(lake_arena_of(caller), length);
}

void
datum_writer_init_text_form(DatumWriter *writer, Oid base)
{
	writer->text_form = text_form_create(base, -1);
	writer->write = write_text_form;
}

/* ---- reading ---- */

static pg_noinline void
throw_inexact(const TextForm *form, const char *string)
{
	ereport(ERROR,
			errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
			errmsg("value \"%s\" cannot be represented exactly in type %s",
				   string, format_type_with_typemod(form->type_oid, form->typmod)));
}

static pg_noinline void
throw_not_canonical(void)
{
	ereport(ERROR,
			errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
			errmsg("value of a primary key column is not stored in its canonical form"),
			errdetail("Keys are compared as stored, so its duplicates would not be found."),
			errhint("Declare the column as text, or rewrite it with UPDATE while the table has no primary key."));
}

static Datum
parse_money(const TextForm *form, const char *string)
{
	Datum		amount = DirectFunctionCall3(numeric_in, CStringGetDatum(string),
											 ObjectIdGetDatum(InvalidOid), Int32GetDatum(-1));
	Datum		cents = DirectFunctionCall2(numeric_mul, amount,
											NumericGetDatum(int64_to_numeric(100)));
	Datum		value = DirectFunctionCall1(numeric_int8, cents);

	if (!DatumGetBool(DirectFunctionCall2(numeric_eq, cents,
										  DirectFunctionCall1(int8_numeric, value))))
		throw_inexact(form, string);
	return value;
}

/* Parses a cstring, without the rounding and truncation that some types allow. */
static Datum
parse_value(TextForm *form, Datum argument)
{
	char	   *string = DatumGetCString(argument);
	Oid			type = form->type_oid;
	Datum		value;

	if (type == MONEYOID)
		return parse_money(form, string);
	/* The converter's coercion applies the typmod of a numeric. */
	value = InputFunctionCall(&form->input, string, form->io_param,
							  type == NUMERICOID ? -1 : form->typmod);
	if ((type == NAMEOID || type == CHAROID) &&
		strcmp(OutputFunctionCall(&form->output, value), string) != 0)
		throw_inexact(form, string);
	if ((type == INTERVALOID || type == TIMETZOID) && form->typmod >= 0 &&
		!datumIsEqual(value, InputFunctionCall(&form->input, string, form->io_param, -1),
					  form->by_value, form->length))
		throw_inexact(form, string);
	return value;
}

static Datum
parse_key(TextForm *form, Datum string)
{
	Datum		value = parse_value(form, string);

	if (strcmp(DatumGetCString(format_value(form, value)), DatumGetCString(string)) != 0)
		throw_not_canonical();
	return value;
}

bool
text_form_is_input_error(int sqlstate)
{
	switch (ERRCODE_TO_CATEGORY(sqlstate))
	{
		case ERRCODE_DATA_EXCEPTION:
		case ERRCODE_FEATURE_NOT_SUPPORTED:
		case ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION:
		case ERRCODE_INVALID_SCHEMA_NAME:
		case ERRCODE_PROGRAM_LIMIT_EXCEEDED:
		case ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION:
			return true;
		default:
			return sqlstate == ERRCODE_INTERNAL_ERROR;
	}
}

/*
 * Rethrows an input error as a data exception, which is how a scan recognizes
 * an unconvertible value.  Any part of the error can quote the value, even its
 * context, so redaction has to replace all of it.
 */
static pg_noinline void
rethrow_input_error(const TextForm *form)
{
	ErrorData  *error;

	if (!text_form_is_input_error(geterrcode()))
		PG_RE_THROW();
	MemoryContextSwitchTo(form->scratch);
	error = CopyErrorData();
	FlushErrorState();

	/* Exceeding the memory budget does not make the value invalid. */
	if (error_is_over_budget(error))
		ReThrowError(error);
	if (ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_DATA_EXCEPTION)
		error->sqlerrcode = ERRCODE_INVALID_TEXT_REPRESENTATION;
	if (redaction_is_active())
		ereport(ERROR, errcode(error->sqlerrcode), errmsg("invalid stored value"));
	ReThrowError(error);
}

/* Validates a lake string, and returns it as a cstring in the database encoding. */
static Datum
server_string(LakeBytes bytes)
{
	char	   *utf8;

	text_check(bytes);
	utf8 = pnstrdup(bytes.len == 0 ? "" : (const char *) bytes.data, bytes.len);
	return CStringGetDatum(GetDatabaseEncoding() == PG_UTF8 ? utf8 :
						   pg_any_to_server(utf8, (int) bytes.len, PG_UTF8));
}

/*
 * The assumed memory of an input function, per byte of its input.  The higher
 * figure is for a long list of tiny elements, which json_input() counts itself.
 */
#define INPUT_EXPANSION 8
#define LONG_INPUT_EXPANSION 64
#define LONG_INPUT ((Size) 64 << 10)

/* Builds an ordinary jsonb value without the input function.  Returns 0 for any other. */
static Datum
try_jsonb(const TextForm *form, LakeBytes string)
{
	MemoryContext caller;
	DocumentValue document;
	JsonSpan	span;

	if (form->type_oid != JSONBOID || form->is_key || string.len > LONG_INPUT ||
		GetDatabaseEncoding() != PG_UTF8 || !json_search_run(NULL, string, &span))
		return (Datum) 0;
	caller = MemoryContextSwitchTo(form->scratch);
	json_span_value(lake_current_arena(), string, span, &document);
	MemoryContextSwitchTo(caller);
	return document_to_jsonb(&document, form->scratch);
}

/* The strings that one call of parse_rows() converts */
typedef struct ParseRequest
{
	ColumnConverter *converter;
	const LakeVector *vector;
	const uint32 *selection;
	uint32		count;
	Datum	   *values;
	const bool *nulls;
} ParseRequest;

/* Parses the LakeBytes that argument points to.  The garbage stays in the scratch context. */
static Datum
parse_string(TextForm *form, Datum argument)
{
	const LakeBytes string = *(const LakeBytes *) DatumGetPointer(argument);
	LakeArena  *arena = lake_current_arena();
	MemoryContext caller;
	Datum		value;

	MemoryContextReset(form->scratch);
	lake_arena_expect(arena, string.len *
					  (string.len > LONG_INPUT ? LONG_INPUT_EXPANSION : INPUT_EXPANSION));
	caller = MemoryContextSwitchTo(form->scratch);
	value = (form->is_key ? parse_key : parse_value) (form, server_string(string));
	MemoryContextSwitchTo(caller);
	if (form->length == -1)
		lake_arena_expect(arena, VARSIZE_ANY(DatumGetPointer(value)));
	return datumCopy(value, form->by_value, form->length);
}

/* Like parse_string(), for a long JSON document. */
static Datum
parse_long_json(TextForm *form, Datum argument)
{
	const LakeBytes string = *(const LakeBytes *) DatumGetPointer(argument);
	MemoryContext caller;
	Datum		value;

	lake_arena_expect(lake_current_arena(), string.len * INPUT_EXPANSION);
	caller = MemoryContextSwitchTo(form->scratch);
	value = json_input(string, form->type_oid == JSONBOID, caller);
	MemoryContextSwitchTo(caller);
	return value;
}

/* Like call_with_settings(), but turns input errors into data exceptions. */
static Datum
call_parser(Datum (*parser) (TextForm *, Datum), TextForm *form, const void *argument)
{
	volatile Datum value = 0;

	PG_TRY();
	{
		value = call_with_settings(parser, form, PointerGetDatum(argument));
	}
	PG_CATCH();
	{
		/* A size limit does not make the value invalid. */
		if (parser == parse_long_json && geterrcode() == ERRCODE_PROGRAM_LIMIT_EXCEEDED)
			PG_RE_THROW();
		rethrow_input_error(form);
	}
	PG_END_TRY();
	return value;
}

static bool
is_json(const TextForm *form)
{
	return form->type_oid == JSONBOID || form->type_oid == JSONOID;
}

/* MakeDatum function */
static Datum
text_form_make(const ColumnConverter *converter, const void *bytes)
{
	TextForm   *form = converter->text_form;
	const LakeBytes *string = bytes;
	Datum		value;

	MemoryContextReset(form->scratch);
	if ((value = try_jsonb(form, *string)) != 0)
		return value;
	return call_parser(is_json(form) && string->len > LONG_INPUT ? parse_long_json : parse_string,
					   form, string);
}

/* Converts the strings of the ParseRequest that argument points to. */
static Datum
parse_rows(TextForm *form, Datum argument)
{
	const ParseRequest *request = (const ParseRequest *) DatumGetPointer(argument);

	for (uint32 i = 0; i < request->count; i++)
	{
		Datum		value = 0;

		CHECK_FOR_INTERRUPTS();
		if (!request->nulls[i])
		{
			const void *string = vector_value(request->vector, request->selection[i]);

			value = is_json(form) ? text_form_make(request->converter, string) :
				parse_string(form, PointerGetDatum(string));
		}
		request->values[i] = value;
		if (form->length == -1 && !converter_charge_row(request->converter, value, i))
			break;
	}
	return (Datum) 0;
}

/*
 * ConvertRows function for strings.  Changing the settings and preparing for errors would take
 * longer than parsing a short value, so that is done once, except for JSON.
 */
static void
text_form_rows(ColumnConverter *converter, const LakeVector *vector,
			   const uint32 *selection, uint32 count, MemoryContext context,
			   Datum *values, const bool *nulls)
{
	const ParseRequest request = {converter, vector, selection, count, values, nulls};
	MemoryContext caller = MemoryContextSwitchTo(context);

	if (is_json(converter->text_form))
		(void) parse_rows(converter->text_form, PointerGetDatum(&request));
	else
		(void) call_parser(parse_rows, converter->text_form, &request);
	MemoryContextSwitchTo(caller);
}

void
converter_init_text_form(ColumnConverter *converter, Oid base, int32 typmod)
{
	TextForm   *form = text_form_create(base, typmod);

	form->scratch = budgeted_context_create();
	converter->text_form = form;
	converter->layout = VECTOR_BYTES;
	converter->convert = text_form_rows;
	converter->make = text_form_make;
	converter->coercion = coercion_create(CurrentMemoryContext, converter->type, base, typmod);
	converter->dict_context = AllocSetContextCreate(CurrentMemoryContext, "lake dictionary",
													ALLOCSET_DEFAULT_SIZES);
	converter->has_resources = form->has_resources;
	if (form->has_domain)
		converter->domain_parts = list_make1(converter);
}

/* MakeDatum function for a char(n) key, which is written without its padding. */
static Datum
unpadded_make(const ColumnConverter *converter, const void *bytes)
{
	const LakeBytes *string = bytes;

	if (string->len > 0 && string->data[string->len - 1] == ' ')
		throw_not_canonical();
	return text_make(converter, bytes);
}

bool
text_form_has_spellings(const LakeType *type, Oid type_oid)
{
	Oid			base;

	if (type->kind != LAKE_STRING)
		return false;
	base = getBaseType(type_oid);
	return base == BPCHAROID || (typemap_uses_text_form(type, base) && !type_is_enum(base));
}

void
text_form_require_canonical(ColumnConverter *converter)
{
	if (converter->text_form != NULL)
		converter->text_form->is_key = true;
	else
	{
		converter->make = unpadded_make;
		converter->convert = converter_make_rows;
	}
}
