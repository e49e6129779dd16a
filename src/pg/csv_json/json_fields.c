/*
 * Splitting a JSON record into input for columns.
 *
 * The server's parser is several times faster if it does not copy keys and strings.  We therefore
 * only note their positions, and have it decode just those that contain a backslash.
 */
#include "postgres.h"

#include "utils/array.h"
#include "utils/jsonfuncs.h"
#include "utils/typcache.h"

#include "base/name_match.h"
#include "base/text.h"
#include "pg/csv_json/column_names.h"
#include "pg/csv_json/json_fields.h"
#include "pg/csv_json/key_counts.h"
#include "pg/csv_json/text_spelling.h"
#include "pg/util/compat.h"
#include "pg/util/compat_json.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/spelling.h"

/* The initial memory of a StringInfo and a lexer, for which three bytes of a line can suffice */
#define BUFFER_BYTES 1536

/* The column for records that are not objects, as in json_array_elements() */
#define VALUE_KEY "value"

/* ---- members ---- */

typedef struct MemberWalk
{
	JsonLexContext *lexer;
	const char *previous_end;	/* the next quote after this begins a key */
	JsonMember	member;
	JsonMemberVisitor visit;
	void	   *arg;
} MemberWalk;

static COMPAT_JSON_ACTION
keep_string(void *arg, char *token, JsonTokenType type)
{
	*(LakeBytes *) arg = text_as_bytes(token);
	COMPAT_JSON_RETURN();
}

/*
 * Returns the contents of a JSON string.  Most have no escapes, and then the
 * result points into the input.
 */
static inline LakeBytes
unquote(const char *string, size_t len)
{
	LakeBytes	text = {(const uint8 *) string + 1, len - 2};

	if (memchr(text.data, '\\', text.len) != NULL)
	{
		JsonSemAction actions = {.semstate = &text, .scalar = keep_string};

		lake_arena_expect(lake_current_arena(), BUFFER_BYTES + 2 * len);
		pg_parse_json_or_ereport(compat_json_lexer((char *) string, len, true), &actions);
	}
	return text;
}

static COMPAT_JSON_ACTION
begin_element(void *arg, bool is_null)
{
	MemberWalk *walk = arg;

	if (walk->lexer->lex_level == 1)
	{
		walk->member.json.data = (const uint8 *) walk->lexer->token_start;
		walk->member.token = walk->lexer->token_type;
	}
	COMPAT_JSON_RETURN();
}

static COMPAT_JSON_ACTION
end_element(void *arg, bool is_null)
{
	MemberWalk *walk = arg;

	CHECK_FOR_INTERRUPTS();
	if (walk->lexer->lex_level == 1)
	{
		walk->previous_end = walk->lexer->prev_token_terminator;
		walk->member.json.len = walk->previous_end - (const char *) walk->member.json.data;
		walk->visit(walk->arg, &walk->member);
	}
	COMPAT_JSON_RETURN();
}

/*
 * The lexer does not copy keys, so name is not set.  Find the key between the
 * end of the previous value and the start of this one.
 */
static COMPAT_JSON_ACTION
begin_member(void *arg, char *name, bool is_null)
{
	MemberWalk *walk = arg;
	const char *start = walk->previous_end;
	const char *end = walk->lexer->token_start;

	if (walk->lexer->lex_level == 1)
	{
		while (*start != '"')
			start++;
		while (end[-1] != '"')
			end--;
		walk->member.key = unquote(start, end - start);
		begin_element(arg, is_null);
	}
	COMPAT_JSON_RETURN();
}

static COMPAT_JSON_ACTION
end_member(void *arg, char *name, bool is_null)
{
	end_element(arg, is_null);
	COMPAT_JSON_RETURN();
}

static void
visit_members(const char *json, int len, JsonMemberVisitor visit, void *arg)
{
	MemberWalk	walk = {
		compat_json_lexer((char *) json, len, false), json, .visit = visit, .arg = arg
	};
	JsonSemAction actions = {
		.semstate = &walk,
		.object_field_start = begin_member,
		.object_field_end = end_member,
		.array_element_start = begin_element,
		.array_element_end = end_element
	};

	pg_parse_json_or_ereport(walk.lexer, &actions);
	pfree(walk.lexer);
}

void
json_record_visit(const char *line, int len, JsonMemberVisitor visit, void *arg)
{
	if (*line != '{')
	{
		line = psprintf("{\"" VALUE_KEY "\": %.*s}", len, line);
		len = strlen(line);
	}
	visit_members(line, len, visit, arg);
}

static inline char *
copy_text(LakeBytes text)
{
	return lake_strndup(lake_current_arena(), (const char *) text.data, text.len);
}

char *
json_member_text(const JsonMember *member)
{
	return copy_text(member->token != JSON_TOKEN_STRING ? member->json :
					 unquote((const char *) member->json.data, member->json.len));
}

/* ---- columns ---- */

#define LIKENESSES 256

typedef struct JsonColumn
{
	LakeBytes	name;
	bool		is_wanted;
	bool		is_json;
	bool		is_hstore;
	bool		is_integer;
	Oid			type;			/* not a domain */
	bool		has_string;		/* in matched_line? */
	struct JsonColumn *element; /* of an array type */
	JsonFields *attributes;		/* of a composite type */
	uint64		matched_line;	/* the last one with a key for this column */
	LakeBytes	matched_key;	/* valid while that line is parsed */
	int			likeness;		/* of its name */
	char	   *lookalike;		/* a key of the current line without a column */
} JsonColumn;

struct JsonFields
{
	int			count;
	JsonColumn *columns;
	NameIndex	names;
	bool		rejects_unknown;
	uint64		line;
	int			expected;		/* the column after the last match */
	char		unused_key[NAMEDATALEN];
	char	  **values;
	bool		has_likeness[LIKENESSES];	/* for the wanted columns */
	bool		has_lookalike;
	uint64		earlier_lines;	/* before the current file */
	KeyCounts  *unused_keys;	/* NULL for the attributes of a column */
};

typedef struct ArrayLiteral
{
	StringInfoData text;
	const JsonColumn *element;
	int			depth;
} ArrayLiteral;

static char *column_input(const JsonColumn *column, const JsonMember *member);

/* The types of extensions have no fixed OIDs. */
static bool
is_hstore(Oid type)
{
	Oid			function;
	Oid			parameter;

	getTypeInputInfo(type, &function, &parameter);
	return strings_equal(get_func_name(function), "hstore_in");
}

static void
describe_type(JsonColumn *column, Oid type)
{
	check_stack_depth();
	type = getBaseType(type);
	column->type = type;
	column->is_wanted = true;
	column->is_json = type == JSONOID || type == JSONBOID;
	column->is_hstore = is_hstore(type);
	column->is_integer = type == INT2OID || type == INT4OID || type == INT8OID;
	if (type_is_array(type))
	{
		column->element = palloc0(sizeof *column);
		describe_type(column->element, get_element_type(type));
	}
	else if (get_typtype(type) == TYPTYPE_COMPOSITE)
	{
		TupleDesc	desc = lookup_rowtype_tupdesc_copy(type, -1);
		const char **names = palloc_array(const char *, desc->natts);
		Oid		   *types = palloc_array(Oid, desc->natts);
		int			count = 0;

		for (int i = 0; i < desc->natts; i++)
		{
			names[count] = NameStr(TupleDescAttr(desc, i)->attname);
			types[count] = TupleDescAttr(desc, i)->atttypid;
			count += !TupleDescAttr(desc, i)->attisdropped;
		}
		column->attributes = json_fields_create(count, names, types, false);
	}
}

/* Returns a hash that is the same for names that column_names_look_alike() accepts. */
static int
likeness(LakeBytes name)
{
	unsigned	hash = 0;

	for (size_t i = 0; i < name.len; i++)
	{
		if (name.data[i] != '_' && name.data[i] != '-' && name.data[i] != ' ')
			hash = hash * 31 + (name.data[i] | ('a' - 'A'));
	}
	return hash % LIKENESSES;
}

JsonFields *
json_fields_create(int count, const char *const *names, const Oid *types, bool rejects_unknown)
{
	JsonFields *fields = palloc0(sizeof *fields);

	fields->count = count;
	fields->columns = palloc0_array(JsonColumn, count + 1);
	fields->rejects_unknown = rejects_unknown;
	name_index_init(&fields->names, lake_current_arena());
	for (int i = 0; i < count; i++)
	{
		fields->columns[i].name = text_as_bytes(names[i]);
		name_index_add(&fields->names, names[i], i);
		if (!OidIsValid(types[i]))
			continue;
		describe_type(&fields->columns[i], types[i]);
		fields->columns[i].likeness = likeness(fields->columns[i].name);
		fields->has_likeness[fields->columns[i].likeness] = true;
	}
	for (int i = 0; i < count && !rejects_unknown; i++)
		name_index_add(&fields->names, column_names_original(names[i]), i);
	return fields;
}

/* Quotes an item of an array or record literal. */
static void
append_quoted(StringInfo literal, const char *text)
{
	lake_arena_expect(lake_current_arena(), 2 * strlen(text));
	appendStringInfoChar(literal, '"');
	for (; *text != '\0'; text++)
	{
		if (*text == '"' || *text == '\\')
			appendStringInfoChar(literal, '\\');
		appendStringInfoCharMacro(literal, *text);
	}
	appendStringInfoChar(literal, '"');
}

/* Appends the input for an element or an attribute. */
static void
append_item(StringInfo literal, const JsonColumn *item, const char *text)
{
	text_spelling_check_unit(item->type, text);
	append_quoted(literal, text);
}

/*
 * Appends a JSON value to an array literal.  A nested array becomes another
 * dimension, unless the element type can itself hold an array.
 */
static void
append_element(void *arg, const JsonMember *member)
{
	ArrayLiteral *array = arg;
	bool		takes_arrays = array->element->is_json || array->element->element != NULL;

	if (array->depth > 0 && array->text.data[array->text.len - 1] != '{')
		appendStringInfoChar(&array->text, ',');
	if (member->token == JSON_TOKEN_ARRAY_START && array->depth <= (takes_arrays ? 0 : MAXDIM))
	{
		appendStringInfoChar(&array->text, '{');
		array->depth++;
		visit_members((const char *) member->json.data, member->json.len, append_element, array);
		array->depth--;
		appendStringInfoChar(&array->text, '}');
	}
	else if (member->token == JSON_TOKEN_NULL)
		appendStringInfoString(&array->text, "NULL");
	else
		append_item(&array->text, array->element, column_input(array->element, member));
}

static char *
record_literal(JsonFields *attributes, LakeBytes json)
{
	char	  **values = palloc0_array(char *, attributes->count);
	StringInfo	literal = makeStringInfo();

	lake_arena_expect(lake_current_arena(), BUFFER_BYTES + 2 * attributes->count * sizeof *values);
	json_fields_parse(attributes, (const char *) json.data, json.len, values);
	appendStringInfoChar(literal, '(');
	for (int i = 0; i < attributes->count; i++)
	{
		if (i > 0)
			appendStringInfoChar(literal, ',');
		if (values[i] != NULL)
			append_item(literal, &attributes->columns[i], values[i]);
	}
	appendStringInfoChar(literal, ')');
	return literal->data;
}

/* Appends a member to an hstore literal.  to_json() writes that type as an object. */
static void
append_pair(void *arg, const JsonMember *member)
{
	StringInfo	literal = arg;

	if (literal->len > 0)
		appendStringInfoChar(literal, ',');
	append_quoted(literal, copy_text(member->key));
	appendStringInfoString(literal, "=>");
	if (member->token == JSON_TOKEN_NULL)
		appendStringInfoString(literal, "NULL");
	else
		append_quoted(literal, json_member_text(member));
}

/* pandas writes the integers of a column that has a null as 3.0. */
static char *
integer_input(char *number)
{
	char		whole[SPELLING_WHOLE_SIZE];

	return strpbrk(number, ".eE") != NULL && spelling_make_whole(number, whole) ?
		pstrdup(whole) : number;
}

/*
 * Returns the text for a column's input function.  Those of arrays and
 * composite types do not accept JSON, so their values are rewritten as
 * literals.
 */
static char *
column_input(const JsonColumn *column, const JsonMember *member)
{
	if (member->token == JSON_TOKEN_ARRAY_START && column->element != NULL)
	{
		ArrayLiteral array = {.element = column->element};

		lake_arena_expect(lake_current_arena(), BUFFER_BYTES);
		initStringInfo(&array.text);
		append_element(&array, member);
		return array.text.data;
	}
	if (member->token == JSON_TOKEN_OBJECT_START && column->attributes != NULL)
		return record_literal(column->attributes, member->json);
	if (member->token == JSON_TOKEN_OBJECT_START && column->is_hstore)
	{
		StringInfo	literal = makeStringInfo();

		lake_arena_expect(lake_current_arena(), BUFFER_BYTES);
		visit_members((const char *) member->json.data, member->json.len, append_pair, literal);
		return literal->data;
	}
	if (member->token == JSON_TOKEN_NUMBER && column->is_integer)
		return integer_input(copy_text(member->json));
	return column->is_json ? copy_text(member->json) : json_member_text(member);
}

/* Like find_column(), for what the index does not ignore: spaces, and case beyond ASCII. */
static JsonColumn *
find_similar_column(const JsonFields *fields, LakeBytes key)
{
	bool		is_unusual = key.len > 0 && (key.data[0] == ' ' || key.data[key.len - 1] == ' ');
	char	   *name;

	for (size_t i = 0; i < key.len; i++)
		is_unusual |= IS_HIGHBIT_SET(key.data[i]);
	if (!is_unusual)
		return NULL;
	name = copy_text(key);
	for (JsonColumn *column = fields->columns; column < fields->columns + fields->count; column++)
	{
		if (column_names_are_similar((const char *) column->name.data, name))
			return column;
	}
	return NULL;
}

/* Returns the column of a key, or NULL.  As in a CSV header, one key fills only one column. */
static JsonColumn *
find_column(const JsonFields *fields, LakeBytes key)
{
	bool		may_fold = !fields->rejects_unknown;
	NameMatch	match = name_index_match(&fields->names, key, may_fold);

	if (match.kind == NAME_MISSING && may_fold && key.len >= NAMEDATALEN)
	{
		key.len = pg_mbcliplen((const char *) key.data, key.len, NAMEDATALEN - 1);
		match = name_index_match(&fields->names, key, true);
	}
	if (match.kind != NAME_MISSING)
		return &fields->columns[match.index];
	return may_fold ? find_similar_column(fields, key) : NULL;
}

/* Notes the columns whose name a key without a column may be another spelling of. */
static void
note_lookalike(JsonFields *fields, LakeBytes key)
{
	int			hash = likeness(key);

	for (int i = 0; fields->has_likeness[hash] && i < fields->count; i++)
	{
		JsonColumn *column = &fields->columns[i];

		if (column->is_wanted && column->likeness == hash &&
			column_names_look_alike((const char *) column->name.data, copy_text(key)))
		{
			column->lookalike = copy_text(key);
			fields->has_lookalike = true;
		}
	}
}

/* Raises an error if the record has a column's value only under such a key. */
static void
check_lookalikes(JsonFields *fields)
{
	fields->has_lookalike = false;
	for (JsonColumn *column = fields->columns; column < fields->columns + fields->count; column++)
	{
		if (column->lookalike != NULL && column->matched_line != fields->line)
			column_names_report_unmatched(copy_text(column->name), column->lookalike);
		column->lookalike = NULL;
	}
}

/*
 * Stores a member in its column.  Keys usually come in the order of the
 * columns, so trying the next column first saves a hash lookup.
 */
static void
assign_member(void *arg, const JsonMember *member)
{
	JsonFields *fields = arg;
	JsonColumn *column = &fields->columns[fields->expected];
	LakeBytes	key = member->key;

	if (key.len == 0 || key.len != column->name.len ||
		memcmp(key.data, column->name.data, key.len) != 0)
		column = find_column(fields, key);
	if (column == NULL)
	{
		if (fields->rejects_unknown && member->token != JSON_TOKEN_NULL)
			ereport(ERROR,
					errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
					errmsg("key \"%s\" is not among the inferred columns", copy_text(key)),
					errhint("Declare the columns of the table."));
		if (fields->unused_key[0] == '\0' && member->token != JSON_TOKEN_NULL)
			memcpy(fields->unused_key, key.data,
				   pg_mbcliplen((const char *) key.data, key.len, NAMEDATALEN - 1));
		if (member->token != JSON_TOKEN_NULL)
			note_lookalike(fields, key);
		if (fields->unused_keys != NULL)
			key_counts_add(fields->unused_keys, member);
		return;
	}
	if (column->matched_line == fields->line && column->is_wanted &&
		!strings_equal(copy_text(column->matched_key), copy_text(key)))
		column_names_report_ambiguous(copy_text(column->name), copy_text(column->matched_key),
									  copy_text(key));
	column->matched_line = fields->line;
	column->matched_key = key;
	column->has_string = member->token == JSON_TOKEN_STRING;
	fields->expected = column - fields->columns + 1;
	if (column->is_wanted)
		fields->values[fields->expected - 1] =
			member->token == JSON_TOKEN_NULL ? NULL : column_input(column, member);
}

void
json_fields_parse(JsonFields *fields, const char *line, int len, char **values)
{
	if (*line != '{' &&
		name_index_match(&fields->names, text_as_bytes(VALUE_KEY), false).kind == NAME_MISSING)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
				errmsg("record is not a JSON object"),
				errhint("Other JSON values need a column named \"%s\".", VALUE_KEY));
	fields->values = values;
	fields->expected = 0;
	fields->line++;
	json_record_visit(line, len, assign_member, fields);
	if (fields->has_lookalike)
		check_lookalikes(fields);
}

bool
json_fields_is_string(const JsonFields *fields, int index)
{
	return fields->columns[index].has_string;
}

bool
json_fields_was_supplied(const JsonFields *fields, int index)
{
	return fields->columns[index].matched_line > 0;
}

const char *
json_fields_unused_key(const JsonFields *fields)
{
	return fields->unused_key;
}

void
json_fields_begin_file(JsonFields *fields)
{
	fields->earlier_lines = fields->line;
	fields->unused_keys = key_counts_create(lake_current_arena());
}

bool
json_fields_file_lacks(const JsonFields *fields, int index)
{
	return fields->columns[index].matched_line <= fields->earlier_lines;
}

List *
json_fields_usual_unused_keys(const JsonFields *fields)
{
	return key_counts_usual(fields->unused_keys, fields->line - fields->earlier_lines);
}
