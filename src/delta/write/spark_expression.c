/*
 * Parsing conditions in Spark SQL.
 *
 * The text comes from the table's log, so it is never passed to PostgreSQL.  It also has
 * another meaning there, in which collations apply and NULL satisfies a constraint.
 *
 * A row that we accept must satisfy the condition in every version of Spark, whatever its
 * settings.  The subset therefore leaves out all that depends on ANSI mode, the session's time
 * zone, the parser's treatment of escapes, or a conversion that can lose digits.  An integer
 * overflow rejects the row, as in ANSI mode.
 */
#include <stdlib.h>
#include <string.h>

#include "base/decimal.h"
#include "base/text.h"
#include "delta/write/spark_expression.h"
#include "runtime/array.h"
#include "types/field_match.h"

#define DIGITS "0123456789"
#define WORD_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_" DIGITS

/* A float has every integer up to this one. */
#define MAX_EXACT_FLOAT (1 << 24)

/* Bounds the recursion of the parser and of the evaluator. */
#define SPARK_MAX_DEPTH 200

/* After the first problem, the parser sees the end of the text, and its nodes are dummies. */
typedef struct Parser
{
	LakeArena  *arena;
	const LakeSchema *schema;
	const char *next;			/* never white space */
	int			depth;
	const char *problem;
} Parser;

static const LakeType boolean = {.kind = LAKE_BOOLEAN};
static const LakeType integer = {.kind = LAKE_INT};

/* ---- nodes and types ---- */

static void
refuse(Parser *parser, const char *problem)
{
	if (parser->problem == NULL)
		parser->problem = problem;
	parser->next = "";
}

static SparkExpr *
make_node(Parser *parser, SparkOp op, LakeType type, int count, SparkExpr *const *args)
{
	SparkExpr  *node = lake_alloc(parser->arena, sizeof *node);

	*node = (SparkExpr) {.op = op, .type = type, .count = count};
	node->args = lake_alloc_array(parser->arena, (size_t) count, sizeof *args);
	for (int i = 0; i < count; i++)
	{
		node->args[i] = args[i];
		node->depth = args[i]->depth >= node->depth ? args[i]->depth + 1 : node->depth;
	}
	if (node->depth > SPARK_MAX_DEPTH)
		refuse(parser, "too many levels of operators");
	return node;
}

/* Refuses the text at the current position, and returns a dummy. */
static SparkExpr *
refuse_syntax(Parser *parser)
{
	int			length = (int) text_prefix(text_as_bytes(parser->next), 20);

	refuse(parser, length == 0 ? "incomplete expression" :
		   lake_printf(parser->arena, "syntax at \"%.*s\"", length, parser->next));
	return make_node(parser, SPARK_LITERAL, boolean, 0, NULL);
}

static void
require_type(Parser *parser, bool is_allowed, const SparkExpr *node)
{
	if (!is_allowed)
		refuse(parser, lake_printf(parser->arena, "this use of type %s",
								   node->type.kind == LAKE_STRING && node->type.limit != 0 ?
								   "char or varchar" : lake_type_text(parser->arena, &node->type)));
}

/* Spark pads char(n) in comparisons, so strings with a limit are not supported. */
static bool
is_string(const LakeType *type)
{
	return type->kind == LAKE_STRING && type->limit == 0;
}

/* Returns the digits before the point, once Spark has converted an exact number to a decimal. */
static int
whole_digits(const LakeType *type)
{
	return type->kind == LAKE_INT ? 10 : type->kind == LAKE_LONG ? 20 :
		type->precision - type->scale;
}

static int
larger(int a, int b)
{
	return a > b ? a : b;
}

static SparkExpr *
make_date(Parser *parser, LakeBytes string)
{
	SparkExpr  *node = make_node(parser, SPARK_LITERAL, (LakeType) {.kind = LAKE_DATE}, 0, NULL);
	int32_t		days = 0;

	if (string.len != 10 || !text_parse_date((const char *) string.data, string.len, &days))
		refuse(parser, "date that is not written as YYYY-MM-DD");
	node->value.i = days;
	return node;
}

/* Returns a node as Spark converts it for a comparison with another type, if it is a literal. */
static SparkExpr *
convert_literal(Parser *parser, SparkExpr *node, const LakeType *other)
{
	char		digits[48];

	if (node->op != SPARK_LITERAL)
		return node;
	if (node->type.kind == LAKE_STRING && other->kind == LAKE_DATE)
		return make_date(parser, node->value.bytes);
	if (!spark_is_exact(&node->type) || value_form(other) != VALUE_FLOAT)
		return node;

	/* It depends on ANSI mode whether an integer becomes a float or a double. */
	if (other->kind == LAKE_FLOAT && node->type.kind != LAKE_DECIMAL &&
		(node->value.decimal > MAX_EXACT_FLOAT || node->value.decimal < -MAX_EXACT_FLOAT))
		return node;
	digits[decimal_format(node->value.decimal, node->type.scale, digits)] = '\0';
	node = make_node(parser, SPARK_LITERAL, (LakeType) {.kind = LAKE_DOUBLE}, 0, NULL);
	node->value.d = strtod(digits, NULL);
	return node;
}

/* Compares the first of count nodes with the others, which Spark converts to one type. */
static SparkExpr *
make_comparison(Parser *parser, unsigned outcomes, int count, SparkExpr *const *args)
{
	SparkExpr  *node = make_node(parser, SPARK_COMPARE, boolean, count, args);
	const LakeType *first;
	int			whole = 0;
	int			scale = 0;

	node->outcomes = outcomes;
	node->args[0] = convert_literal(parser, args[0], &args[1]->type);
	first = &node->args[0]->type;
	for (int i = 0; i < count; i++)
	{
		const LakeType *type = &(node->args[i] = convert_literal(parser, node->args[i],
																 first))->type;

		require_type(parser, spark_is_exact(first) ? spark_is_exact(type) :
					 value_form(first) == VALUE_FLOAT ? value_form(type) == VALUE_FLOAT :
					 type->kind == first->kind &&
					 (is_string(type) || value_form(type) == VALUE_INTEGER), node->args[i]);
		whole = larger(whole, whole_digits(type));
		scale = larger(scale, type->scale);
	}
	if (whole + scale > DECIMAL_MAX_PRECISION)
		refuse(parser, "comparison that needs more than 38 digits");
	return node;
}

/* The type of a decimal result is at least as wide as Spark's, which is then exact too. */
static SparkExpr *
make_arithmetic(Parser *parser, SparkOp op, SparkExpr *left, SparkExpr *right)
{
	const LakeType *a = &left->type;
	const LakeType *b = &right->type;
	LakeType	type = spark_integer_bits(a) > spark_integer_bits(b) ? *a : *b;

	require_type(parser, spark_is_exact(a), left);
	require_type(parser, spark_is_exact(b), right);
	if (a->kind == LAKE_DECIMAL || b->kind == LAKE_DECIMAL)
	{
		type = (LakeType) {.kind = LAKE_DECIMAL};
		type.scale = op == SPARK_MULTIPLY ? a->scale + b->scale : larger(a->scale, b->scale);
		type.precision = type.scale + 1 +
			(op == SPARK_MULTIPLY ? whole_digits(a) + whole_digits(b) :
			 larger(whole_digits(a), whole_digits(b)));
	}
	if (type.precision > DECIMAL_MAX_PRECISION)
		refuse(parser, "arithmetic that needs more than 38 digits");
	if (op == SPARK_REMAINDER &&
		(type.kind == LAKE_DECIMAL || right->op != SPARK_LITERAL || right->value.decimal <= 0))
		refuse(parser, "remainder other than of an integer by a positive constant");
	return make_node(parser, op, parser->problem == NULL ? type : integer, 2,
					 (SparkExpr *[]) {left, right});
}

/* right is NULL for NOT. */
static SparkExpr *
make_logical(Parser *parser, SparkOp op, SparkExpr *left, SparkExpr *right)
{
	require_type(parser, left->type.kind == LAKE_BOOLEAN, left);
	require_type(parser, right == NULL || right->type.kind == LAKE_BOOLEAN, right);
	return make_node(parser, op, boolean, right == NULL ? 1 : 2, (SparkExpr *[]) {left, right});
}

/* ---- tokens ---- */

static void
advance(Parser *parser, size_t length)
{
	lake_check_interrupts();
	parser->next += length;
	parser->next += strspn(parser->next, " \t\r\n");
	if (strncmp(parser->next, "--", 2) == 0)
		refuse(parser, "comment");
}

/* Consumes a symbol, or a keyword that is given in lower case. */
static bool
accept(Parser *parser, const char *token)
{
	size_t		length = strlen(token);
	bool		is_word = strchr(WORD_CHARACTERS, token[0]) != NULL;

	if (is_word && strspn(parser->next, WORD_CHARACTERS) != length)
		return false;
	for (size_t i = 0; i < length; i++)
	{
		char		c = parser->next[i];

		if ((c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c) != token[i])
			return false;
	}
	advance(parser, length);
	return true;
}

static void
expect(Parser *parser, const char *token)
{
	if (!accept(parser, token))
		(void) refuse_syntax(parser);
}

/* A doubled quote leaves a second string, which the grammar refuses. */
static LakeBytes
parse_string(Parser *parser)
{
	const char *start = parser->next;
	size_t		length = *start == '\'' ? strcspn(start + 1, "'\\") : 0;

	if (*start != '\'' || start[length + 1] != '\'')
	{
		(void) refuse_syntax(parser);
		return text_as_bytes("");
	}
	advance(parser, length + 2);
	return (LakeBytes) {(const uint8_t *) start + 1, length};
}

static SparkExpr *
parse_number(Parser *parser, bool is_negative)
{
	const char *start = parser->next;
	size_t		whole = strspn(start, DIGITS);
	size_t		scale = start[whole] == '.' ? strspn(start + whole + 1, DIGITS) : 0;
	size_t		length = whole + (start[whole] == '.') + scale;
	SparkExpr  *node = make_node(parser, SPARK_LITERAL, integer, 0, NULL);
	LakeInt128 *number = &node->value.decimal;

	if (whole + scale == 0 || whole + scale > DECIMAL_MAX_PRECISION ||
		strspn(start + length, WORD_CHARACTERS ".") > 0 ||
		!decimal_parse(start, length, (int) scale, number))
		return refuse_syntax(parser);
	*number = is_negative ? -*number : *number;
	if (length > whole || *number != (int64_t) *number)
		node->type = (LakeType) {.kind = LAKE_DECIMAL, .precision = (int) (whole + scale),
								 .scale = (int) scale};
	else if (*number != (int32_t) *number)
		node->type.kind = LAKE_LONG;
	advance(parser, length);
	return node;
}

/* ---- the grammar ---- */

static SparkExpr *parse_or(Parser *parser);

static SparkExpr *
parse_column(Parser *parser)
{
	static const char *const reserved[] = {
		"null", "case", "interval", "user", "session_user", "current_user", "current_date",
		"current_time", "current_timestamp"
	};
	const LakeField *fields = parser->schema->fields;
	bool		is_quoted = *parser->next == '`';
	const char *start = parser->next + is_quoted;
	size_t		length = is_quoted ? strcspn(start, "`") : strspn(start, WORD_CHARACTERS);
	const char *name = lake_strndup(parser->arena, start, length);
	NameMatch	match = fields_match_name(fields, parser->schema->field_count, name, true);
	SparkExpr  *node;

	for (size_t i = 0; !is_quoted && i < sizeof reserved / sizeof *reserved; i++)
	{
		if (text_equal_ignore_case(name, reserved[i]))
			return refuse_syntax(parser);
	}
	if (length == 0 || match.kind == NAME_MISSING || match.kind == NAME_AMBIGUOUS ||
		(is_quoted && start[length] != '`'))
		return refuse_syntax(parser);
	node = make_node(parser, SPARK_COLUMN, *fields[match.index].type, 0, NULL);
	node->column = match.index;
	require_type(parser, lake_type_is_supported(&node->type), node);
	advance(parser, length + (is_quoted ? 2 : 0));
	return node;
}

static SparkExpr *
parse_primary(Parser *parser)
{
	const char *start = parser->next;
	bool		is_date = accept(parser, "date");
	bool		is_length = !is_date && accept(parser, "length");
	SparkExpr  *node;

	if (is_date && *parser->next == '\'')
		return make_date(parser, parse_string(parser));
	if (!is_date && accept(parser, "("))
	{
		node = parse_or(parser);
		expect(parser, ")");
		require_type(parser, !is_length || is_string(&node->type), node);
		return is_length ? make_node(parser, SPARK_LENGTH, integer, 1, &node) : node;
	}

	/* Otherwise those words are the names of columns. */
	parser->next = parser->problem == NULL ? start : "";
	if (accept(parser, "-") || strspn(parser->next, DIGITS ".") > 0)
		return parse_number(parser, *start == '-');
	node = make_node(parser, SPARK_LITERAL, boolean, 0, NULL);
	if (*parser->next == '\'')
	{
		node->type.kind = LAKE_STRING;
		node->value.bytes = parse_string(parser);
	}
	else if (accept(parser, "true"))
		node->value.i = 1;
	else if (!accept(parser, "false"))
		return parse_column(parser);
	return node;
}

static SparkExpr *
parse_product(Parser *parser)
{
	SparkExpr  *node = parse_primary(parser);
	bool		multiplies;

	while ((multiplies = accept(parser, "*")) || accept(parser, "%"))
		node = make_arithmetic(parser, multiplies ? SPARK_MULTIPLY : SPARK_REMAINDER, node,
							   parse_primary(parser));
	return node;
}

static SparkExpr *
parse_sum(Parser *parser)
{
	SparkExpr  *node = parse_product(parser);
	bool		adds;

	while ((adds = accept(parser, "+")) || accept(parser, "-"))
		node = make_arithmetic(parser, adds ? SPARK_ADD : SPARK_SUBTRACT, node,
							   parse_product(parser));
	return node;
}

static SparkExpr *
parse_comparison(Parser *parser, unsigned outcomes, SparkExpr *left)
{
	return make_comparison(parser, outcomes, 2, (SparkExpr *[]) {left, parse_sum(parser)});
}

/* Parses IN, BETWEEN or LIKE, and what follows it. */
static SparkExpr *
parse_test(Parser *parser, SparkExpr *left)
{
	LAKE_ARRAY(SparkExpr *) list;
	SparkExpr  *node;

	if (accept(parser, "between"))
	{
		/* The operand is evaluated twice, so nesting would take exponential time. */
		require_type(parser, left->type.kind != LAKE_BOOLEAN, left);
		node = parse_comparison(parser, SPARK_GREATER | SPARK_EQUAL, left);
		expect(parser, "and");
		return make_logical(parser, SPARK_AND, node,
							parse_comparison(parser, SPARK_LESS | SPARK_EQUAL, left));
	}
	if (accept(parser, "like"))
	{
		require_type(parser, is_string(&left->type), left);
		node = make_node(parser, SPARK_LIKE, boolean, 1, &left);
		node->pattern = like_compile(parser->arena, parse_string(parser), false);
		return node;
	}
	expect(parser, "in");
	expect(parser, "(");
	lake_array_init(&list, parser->arena);
	lake_array_append(&list, left);
	do
	{
		lake_array_append(&list, node = parse_sum(parser));

		/* Spark puts long lists in a set, in which 0.0 and -0.0 differ. */
		require_type(parser, value_form(&left->type) != VALUE_FLOAT, left);
		require_type(parser, value_form(&node->type) != VALUE_FLOAT, node);

		/* In ANSI mode strings are converted to dates, and otherwise the reverse. */
		require_type(parser, is_string(&left->type) == is_string(&node->type), node);
	} while (accept(parser, ","));
	expect(parser, ")");
	return make_comparison(parser, SPARK_EQUAL, (int) list.count, list.items);
}

static SparkExpr *
parse_predicate(Parser *parser)
{
	static const struct
	{
		const char *symbol;
		unsigned	outcomes;
	}			operators[] = {
		{"<=", SPARK_LESS | SPARK_EQUAL}, {">=", SPARK_GREATER | SPARK_EQUAL},
		{"<>", SPARK_LESS | SPARK_GREATER}, {"!=", SPARK_LESS | SPARK_GREATER},
		{"==", SPARK_EQUAL}, {"=", SPARK_EQUAL}, {"<", SPARK_LESS}, {">", SPARK_GREATER}
	};
	SparkExpr  *node = parse_sum(parser);
	Parser		ahead = *parser;
	bool		tests_null = accept(parser, "is");
	bool		is_negated = accept(parser, "not");

	if (tests_null)
	{
		expect(parser, "null");
		node = make_node(parser, SPARK_IS_NULL, boolean, 1, &node);
	}
	else if (is_negated || accept(&ahead, "in") || accept(&ahead, "between") ||
			 accept(&ahead, "like"))
		node = parse_test(parser, node);
	else
	{
		for (size_t i = 0; i < sizeof operators / sizeof *operators; i++)
		{
			if (accept(parser, operators[i].symbol))
				return parse_comparison(parser, operators[i].outcomes, node);
		}
	}
	return is_negated ? make_logical(parser, SPARK_NOT, node, NULL) : node;
}

static SparkExpr *
parse_not(Parser *parser)
{
	SparkExpr  *node;

	if (++parser->depth > SPARK_MAX_DEPTH)
		refuse(parser, "too many levels of operators");
	node = accept(parser, "not") ? make_logical(parser, SPARK_NOT, parse_not(parser), NULL) :
		parse_predicate(parser);
	parser->depth--;
	return node;
}

static SparkExpr *
parse_and(Parser *parser)
{
	SparkExpr  *node = parse_not(parser);

	while (accept(parser, "and"))
		node = make_logical(parser, SPARK_AND, node, parse_not(parser));
	return node;
}

static SparkExpr *
parse_or(Parser *parser)
{
	SparkExpr  *node = parse_and(parser);

	while (accept(parser, "or"))
		node = make_logical(parser, SPARK_OR, node, parse_and(parser));
	return node;
}

const SparkExpr *
spark_parse(LakeArena *arena, const LakeSchema *schema, const char *text, const char **problem)
{
	Parser		parser = {.arena = arena, .schema = schema, .next = lake_strdup(arena, text)};
	SparkExpr  *node;

	/* Spark substitutes variables even within strings. */
	if (strstr(text, "${") != NULL)
		refuse(&parser, "variable");
	if (!text_is_valid(text_as_bytes(text)))
		refuse(&parser, "invalid UTF-8");
	advance(&parser, 0);
	node = parse_or(&parser);
	if (*parser.next != '\0')
		(void) refuse_syntax(&parser);
	require_type(&parser, node->type.kind == LAKE_BOOLEAN, node);
	*problem = parser.problem;
	return parser.problem == NULL ? node : NULL;
}
