/*
 * Parser for the partition_by and sort_by options, such as 'day(a),
 * bucket(16, b), c' and 'a DESC NULLS LAST, b'.
 *
 * Names refer to Iceberg columns, with dots for nested fields. An unquoted
 * name without an exact match is matched case-insensitively, if that is
 * unambiguous. A quoted name must match exactly; as in SQL, "" stands for a
 * double quote.
 */
#include "compute/field_term.h"
#include "runtime/array.h"
#include "types/field_match.h"

#include <string.h>
#include <strings.h>

typedef enum TokenKind
{
	TOKEN_END,
	TOKEN_WORD,					/* unquoted name or keyword */
	TOKEN_QUOTED,				/* a name in double quotes */
	TOKEN_NUMBER,
	TOKEN_PUNCT					/* ( ) , . */
} TokenKind;

typedef struct TermParser
{
	LakeArena  *arena;
	const LakeSchema *schema;
	const char *option;			/* option name, for error messages */
	const char *next;			/* input after the current token */
	/* the current token */
	TokenKind	kind;
	const char *start;
	const char *text;			/* NUL-terminated, without quotes */
	char		punct;
} TermParser;

/* ---- tokens ---- */

[[noreturn]] static void
throw_syntax(const TermParser *parser)
{
	if (parser->kind == TOKEN_END)
		lake_throw(LAKE_ERROR_INVALID, "syntax error at the end of %s",
				   parser->option);
	lake_throw(LAKE_ERROR_INVALID, "syntax error in %s at \"%s\"",
			   parser->option, parser->start);
}

static bool
is_digit(char c)
{
	return c >= '0' && c <= '9';
}

/* As in SQL, any non-ASCII byte counts as a letter. */
static bool
is_letter(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' ||
		(unsigned char) c >= 0x80;
}

static void
scan_quoted(TermParser *parser)
{
	char	   *name = lake_alloc(parser->arena, strlen(parser->next));
	size_t		len = 0;
	const char *c = parser->next + 1;

	for (;; c++)
	{
		if (*c == '\0')
			lake_throw(LAKE_ERROR_INVALID, "unterminated quoted name in %s",
					   parser->option);
		if (*c == '"' && *++c != '"')
			break;
		name[len++] = *c;
	}
	if (len == 0)
		throw_syntax(parser);
	parser->kind = TOKEN_QUOTED;
	parser->text = name;
	parser->next = c;
}

static void
next_token(TermParser *parser)
{
	const char *c = parser->next + strspn(parser->next, " \t\r\n");

	parser->next = parser->start = c;
	parser->punct = '\0';
	if (*c == '"')
	{
		scan_quoted(parser);
		return;
	}
	if (*c == '\0')
		parser->kind = TOKEN_END;
	else if (strchr("(),.", *c) != NULL)
	{
		parser->kind = TOKEN_PUNCT;
		parser->punct = *c++;
	}
	else if (is_digit(*c))
	{
		parser->kind = TOKEN_NUMBER;
		while (is_digit(*c))
			c++;
	}
	else if (is_letter(*c))
	{
		parser->kind = TOKEN_WORD;
		while (is_letter(*c) || is_digit(*c) || *c == '$')
			c++;
	}
	else
	{
		parser->kind = TOKEN_PUNCT;
		throw_syntax(parser);
	}
	parser->text = lake_strndup(parser->arena, parser->start,
								(size_t) (c - parser->start));
	parser->next = c;
}

static void
expect_punct(TermParser *parser, char punct)
{
	if (parser->punct != punct)
		throw_syntax(parser);
	next_token(parser);
}

/* Consumes the keyword and returns true if it is the current token. */
static bool
accept_keyword(TermParser *parser, const char *word)
{
	if (parser->kind != TOKEN_WORD || strcasecmp(parser->text, word) != 0)
		return false;
	next_token(parser);
	return true;
}

/* ---- columns ---- */

/* Returns the field that the current token names, or NULL. */
static const LakeField *
find_field(const TermParser *parser, const LakeField *fields, int count)
{
	NameMatch	match = fields_match_name(fields, count, parser->text, parser->kind == TOKEN_WORD);

	if (match.kind == NAME_AMBIGUOUS)
		lake_throw(LAKE_ERROR_INVALID, "\"%s\" in %s could be column \"%s\" or \"%s\"",
				   parser->text, parser->option, fields[match.index].name,
				   fields[match.rival].name);
	return match.kind == NAME_MISSING ? NULL : &fields[match.index];
}

/*
 * Parses a dotted column name. Only structs can be traversed, because lists
 * and maps do not have a single value per row.
 */
static void
parse_column(TermParser *parser, LakeTerm *term)
{
	const LakeField *fields = parser->schema->fields;
	int			count = parser->schema->field_count;
	const char *path = NULL;

	for (;;)
	{
		const LakeField *field;

		if (parser->kind != TOKEN_WORD && parser->kind != TOKEN_QUOTED)
			throw_syntax(parser);
		field = find_field(parser, fields, count);
		path = path == NULL ? parser->text :
			lake_printf(parser->arena, "%s.%s", path, parser->text);
		if (field == NULL)
			lake_throw(LAKE_ERROR_INVALID,
					   "%s names column \"%s\", which the table does not have",
					   parser->option, path);
		term->source = field;
		next_token(parser);
		if (parser->punct != '.')
			break;
		if (field->type->kind != LAKE_STRUCT)
			lake_throw(LAKE_ERROR_INVALID,
					   "%s names a field of column \"%s\", which is not a struct",
					   parser->option, path);
		next_token(parser);
		fields = field->type->fields;
		count = field->type->field_count;
	}
	term->path = lake_schema_path(parser->arena, parser->schema,
								  term->source->id);
}

/* ---- transforms ---- */

/* Maps Spark's and Trino's spellings to Iceberg transform names. */
static const struct
{
	const char *word;
	const char *name;
	bool		has_parameter;
}			transform_words[] = {
	{"identity", "identity", false},
	{"bucket", "bucket", true},
	{"truncate", "truncate", true},
	{"year", "year", false},
	{"years", "year", false},
	{"month", "month", false},
	{"months", "month", false},
	{"day", "day", false},
	{"days", "day", false},
	{"date", "day", false},
	{"hour", "hour", false},
	{"hours", "hour", false},
	{"date_hour", "hour", false},
};

static const char *
parse_number(TermParser *parser)
{
	const char *number = parser->text;

	if (parser->kind != TOKEN_NUMBER)
		throw_syntax(parser);
	next_token(parser);
	return number;
}

/* Parses a transform's arguments. The number may come first or last. */
static void
parse_arguments(TermParser *parser, size_t word, LakeTerm *term)
{
	const char *name = transform_words[word].name;
	const char *number = NULL;

	expect_punct(parser, '(');
	if (!transform_words[word].has_parameter)
		parse_column(parser, term);
	else if (parser->kind == TOKEN_NUMBER)
	{
		number = parse_number(parser);
		expect_punct(parser, ',');
		parse_column(parser, term);
	}
	else
	{
		parse_column(parser, term);
		expect_punct(parser, ',');
		number = parse_number(parser);
	}
	expect_punct(parser, ')');
	if (number != NULL)
		name = lake_printf(parser->arena, "%s[%s]", name, number);
	term->transform = transform_parse(parser->arena, name);
	if (term->transform.kind == TRANSFORM_UNKNOWN)
		lake_throw(LAKE_ERROR_INVALID,
				   "%s has invalid transform %s(%s): the parameter must be between 1 and %d",
				   parser->option, transform_words[word].name, number,
				   INT32_MAX);
	/* Normalize the number by removing leading zeros. */
	if (number != NULL)
		term->transform.text = lake_printf(parser->arena, "%s[%d]",
										   transform_words[word].name,
										   term->transform.parameter);
}

static void
parse_transform(TermParser *parser, const char *word, LakeTerm *term)
{
	for (size_t i = 0; i < sizeof transform_words / sizeof *transform_words; i++)
	{
		if (strcasecmp(word, transform_words[i].word) != 0)
			continue;
		parse_arguments(parser, i, term);
		return;
	}
	lake_throw_hint(LAKE_ERROR_INVALID,
					"Transforms are bucket(n, column), truncate(n, column), "
					"year(column), month(column), day(column), hour(column).",
					"%s has unrecognized transform \"%s\"", parser->option,
					word);
}

/* Is the current token a word that an argument list follows? */
static bool
is_call(const TermParser *parser)
{
	return parser->kind == TOKEN_WORD &&
		parser->next[strspn(parser->next, " \t\r\n")] == '(';
}

static void
parse_term(TermParser *parser, LakeTerm *term)
{
	if (is_call(parser))
	{
		const char *word = parser->text;

		next_token(parser);
		parse_transform(parser, word, term);
	}
	else
	{
		parse_column(parser, term);
		term->transform = transform_parse(parser->arena, "identity");
	}
	if (transform_result_type(parser->arena, &term->transform,
							  term->source->type) == NULL)
		lake_throw(LAKE_ERROR_INVALID,
				   "%s cannot apply transform \"%s\" to column \"%s\" of type %s",
				   parser->option, term->transform.text, term->path,
				   lake_type_text(parser->arena, term->source->type));
}

/* Parses ASC/DESC and NULLS FIRST/LAST, with PostgreSQL's defaults. */
static void
parse_order(TermParser *parser, LakeTerm *term)
{
	term->descending = accept_keyword(parser, "desc");
	if (!term->descending)
		(void) accept_keyword(parser, "asc");
	term->nulls_first = term->descending;
	if (!accept_keyword(parser, "nulls"))
		return;
	term->nulls_first = accept_keyword(parser, "first");
	if (!term->nulls_first && !accept_keyword(parser, "last"))
		throw_syntax(parser);
}

const LakeTerm *
lake_terms_parse(LakeArena *arena, const LakeSchema *schema,
				 const char *option, const char *text, bool ordered, int *count)
{
	TermParser	parser = {
		.arena = arena,
		.schema = schema,
		.option = option,
		.next = text
	};
	LAKE_ARRAY(LakeTerm) terms;

	lake_array_init(&terms, arena);
	next_token(&parser);
	for (;;)
	{
		LakeTerm	term = {0};

		lake_check_interrupts();
		parse_term(&parser, &term);
		if (ordered)
			parse_order(&parser, &term);
		lake_array_append(&terms, term);
		lake_check_key_fields(terms.count, option);
		if (parser.kind == TOKEN_END)
			break;
		expect_punct(&parser, ',');
	}
	*count = (int) terms.count;
	return terms.items;
}

/* Parses the argument list of zorder, which must end the input. */
static const LakeTerm *
parse_zorder(TermParser *parser, int *count)
{
	LakeTerm   *terms = lake_alloc_array(parser->arena, SORT_MAX_ZORDER_FIELDS,
										 sizeof *terms);

	*count = 0;
	do
	{
		if (*count == SORT_MAX_ZORDER_FIELDS)
			lake_throw(LAKE_ERROR_INVALID,
					   "zorder in %s cannot have more than %d columns",
					   parser->option, SORT_MAX_ZORDER_FIELDS);
		next_token(parser);
		parse_term(parser, &terms[(*count)++]);
	} while (parser->punct == ',');
	expect_punct(parser, ')');
	if (parser->kind != TOKEN_END)
		throw_syntax(parser);
	return terms;
}

const LakeSortOrder *
lake_sort_order_parse(LakeArena *arena, const LakeSchema *schema,
					  const char *option, const char *text)
{
	TermParser	parser = {
		.arena = arena,
		.schema = schema,
		.option = option,
		.next = text
	};
	LakeSortOrder *order = lake_alloc(arena, sizeof *order);
	const LakeTerm *terms;
	LakeSortField *fields;

	next_token(&parser);
	order->is_zorder = is_call(&parser) && accept_keyword(&parser, "zorder");
	terms = order->is_zorder ? parse_zorder(&parser, &order->field_count) :
		lake_terms_parse(arena, schema, option, text, true, &order->field_count);
	fields = lake_alloc_array(arena, (size_t) order->field_count, sizeof *fields);
	for (int i = 0; i < order->field_count; i++)
	{
		fields[i].source_id = terms[i].source->id;
		fields[i].transform = terms[i].transform;
		fields[i].descending = terms[i].descending;
		fields[i].nulls_first = terms[i].nulls_first;
	}
	order->fields = fields;
	return order;
}
