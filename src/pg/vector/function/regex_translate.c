/*
 * Translation of PostgreSQL's regular expressions for PCRE2.
 *
 * Both engines agree on whether there is a match, and on where the first one starts, if
 * they agree on single characters.  So we ask PostgreSQL's engine which ASCII characters
 * each class or letter matches, and list those.  Where the locale decides about other
 * characters, the translation is valid only for ASCII subjects.
 *
 * They can disagree on where a match and its groups end: PostgreSQL looks for the longest
 * match, and PCRE2 takes the first that backtracking finds.  Consider a pattern as a
 * sequence of items, and a match as the positions at which they end.  Suppose that
 *
 * 1. each item tries its longer matches first, and that
 * 2. of any two matches, the greater position for each item again gives a match.
 *
 * Then one match is the greatest in all positions at once, and both engines find it.  The
 * second condition holds for items of a fixed length, and for repetitions of one character.
 * It holds for any other item if one of its matches cannot start within another, which is
 * certain if it has none of the characters that can precede it.  The argument is the same
 * for the shortest match, if all quantifiers are non-greedy.
 */
#include "postgres.h"

#include "lib/stringinfo.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "regex/regex.h"

#include "pg/vector/function/regex_translate.h"

#define MAX_PATTERN_BYTES	1000

#define VARIABLE			(-1)	/* as a length */
#define UNBOUNDED			(-1)	/* as a number of repetitions */

/* A bit for each ASCII character.  That of NUL stands for all other characters. */
typedef unsigned __int128 CharSet;

#define CHAR_BIT_OF(c)		((CharSet) 1 << (c))
#define NON_ASCII			CHAR_BIT_OF(0)
#define ALL_CHARS			(~(CharSet) 0)

/* A translated part of the pattern */
typedef struct Piece
{
	const char *text;
	int64		length;			/* in characters */
	bool		is_nullable;	/* can it match the empty string? */
	bool		is_group;
	bool		has_capture;
	CharSet		chars;			/* that its matches can contain */
	CharSet		last;			/* that they can end with */
} Piece;

typedef struct Translator
{
	const char *pos;
	int			flags;			/* for pg_regcomp() */
	Oid			collation;
	int			depth;			/* of parentheses */
	bool		is_unsupported;
	bool		has_greedy;
	bool		has_lazy;
	bool		has_top_branches;
	RegexTranslation *result;
} Translator;

static Piece parse_branches(Translator *self, CharSet preceding);

static bool
is_alnum(char c)
{
	return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

static bool
is_one_of(char c, const char *set)
{
	return c != '\0' && strchr(set, c) != NULL;
}

/* Ends the translation. */
static Piece
unsupported(Translator *self)
{
	self->is_unsupported = true;
	self->pos = "";
	return (Piece) {""};
}

/* ---- single characters ---- */

/*
 * Compiles len bytes of a pattern with PostgreSQL's engine, and returns whether they are
 * valid.  If set is not NULL, it adds the ASCII characters that they match.
 */
static bool
ask_server(const Translator *self, const char *pattern, int len, CharSet *set)
{
	pg_wchar   *wide = palloc((len + 1) * sizeof *wide);
	regex_t		regex;
	int			status = pg_regcomp(&regex, wide, pg_mb2wchar_with_len(pattern, wide, len),
									self->flags, self->collation);

	if (status != REG_OKAY)
		return false;
	for (pg_wchar c = 1; set != NULL && c < 128 && status <= REG_NOMATCH; c++)
	{
		status = pg_regexec(&regex, &c, 1, 0, NULL, 0, NULL, 0);
		*set |= status == REG_OKAY ? CHAR_BIT_OF(c) : 0;
	}
	pg_regfree(&regex);
	CHECK_FOR_INTERRUPTS();
	return status <= REG_NOMATCH;
}

static Piece
piece_for_set(CharSet set)
{
	CharSet		listed = (set & NON_ASCII) ? ~set : set;
	StringInfoData text;

	if (listed == 0)
		return (Piece) {set == 0 ? "(?:(?!))" : ".", 1, .chars = set, .last = set};
	initStringInfo(&text);
	appendStringInfoString(&text, listed == set ? "[" : "[^");
	for (int c = 1; c < 128; c++)
	{
		if (listed & CHAR_BIT_OF(c))
			appendStringInfo(&text, "\\x%02x", c);
	}
	appendStringInfoChar(&text, ']');
	return (Piece) {text.data, 1, .chars = set, .last = set};
}

/* Translates the next len bytes, which match one character.  set has NON_ASCII or is 0. */
static Piece
parse_set(Translator *self, int len, CharSet set)
{
	if (!ask_server(self, self->pos, len, &set))
		return unsupported(self);
	self->pos += len;
	return piece_for_set(set);
}

/* Is the letter of an escape one that stands for a single character? */
static bool
check_escape(Translator *self, char letter)
{
	self->result->needs_ascii |= is_one_of(letter, "dDsSwW") || IS_HIGHBIT_SET(letter);
	return letter != '\0' && (!is_alnum(letter) || is_one_of(letter, "dDsSwWfnrtv"));
}

static Piece
parse_bracket(Translator *self)
{
	bool		is_negated = self->pos[1] == '^';
	const char *end = self->pos + 1 + is_negated;

	for (end += *end == ']'; *end != ']'; end++)
	{
		self->result->needs_ascii |= IS_HIGHBIT_SET(*end) != 0;
		if (*end == '\0' || (*end == '\\' && !check_escape(self, end[1])))
			return unsupported(self);
		if (*end == '\\')
			end++;
		else if (*end == '[' && is_one_of(end[1], ".=:"))
		{
			int			len = strspn(end + 2, "abcdefghijklmnopqrstuvwxyz");

			if (end[1] != ':' || strncmp(end + 2 + len, ":]", 2) != 0)
				return unsupported(self);
			self->result->needs_ascii = true;
			end += len + 3;
		}
	}
	return parse_set(self, end + 1 - self->pos, is_negated ? NON_ASCII : 0);
}

static Piece
parse_literal(Translator *self)
{
	const char *first = self->pos;
	int			len = pg_utf_mblen((const unsigned char *) first);

	if ((self->flags & REG_ICASE) && (len > 1 || is_alnum(*first)))
		return parse_set(self, len, 0);
	self->pos += len;
	if (len == 1)
		return piece_for_set(CHAR_BIT_OF(*first));
	return (Piece) {psprintf("(?:%.*s)", len, first), 1, .chars = NON_ASCII, .last = NON_ASCII};
}

/* ---- atoms and quantifiers ---- */

static Piece
parse_constraint(Translator *self, int len, const char *text)
{
	self->pos += len;
	return (Piece) {text, 0, true};
}

static Piece
parse_word_boundary(Translator *self, const char *text)
{
	CharSet		word = 0;

	self->result->needs_ascii = true;
	if (!ask_server(self, "\\w", 2, &word))
		return unsupported(self);
	for (int c = 1; c < 128; c++)
	{
		if (((word & CHAR_BIT_OF(c)) != 0) != (is_alnum(c) || c == '_'))
			return unsupported(self);
	}
	return parse_constraint(self, 2, text);
}

static Piece
parse_escape(Translator *self)
{
	char		letter = self->pos[1];

	if (letter == 'A' || letter == 'Z')
		return parse_constraint(self, 2, letter == 'A' ? "\\A" : "\\z");
	if (is_one_of(letter, "mMy"))
		return parse_word_boundary(self, letter == 'm' ? "\\b(?=\\w)" :
								   letter == 'M' ? "\\b(?!\\w)" : "\\b");
	if (IS_HIGHBIT_SET(letter) || !check_escape(self, letter))
		return unsupported(self);
	if (is_alnum(letter))
		return parse_set(self, 2, 0);
	self->pos++;
	return parse_literal(self);
}

static Piece
parse_group(Translator *self, CharSet preceding)
{
	bool		captures = self->pos[1] != '?';
	Piece		piece;

	if (!captures && self->pos[2] != ':')
		return unsupported(self);
	self->pos += captures ? 1 : 3;
	self->result->group_count += captures;
	self->depth++;
	piece = parse_branches(self, preceding);
	self->depth--;
	if (*self->pos != ')')
		return unsupported(self);
	self->pos++;
	piece.text = psprintf(captures ? "(%s)" : "(?:%s)", piece.text);
	piece.is_group = true;
	piece.has_capture |= captures;
	return piece;
}

static Piece
parse_atom(Translator *self, CharSet preceding)
{
	switch (*self->pos)
	{
		case '(':
			return parse_group(self, preceding);
		case '[':
			return parse_bracket(self);
		case '\\':
			return parse_escape(self);
		case '^':
			return parse_constraint(self, 1, "\\A");
		case '$':
			return parse_constraint(self, 1, "\\z");
		case '.':
			self->pos++;
			return piece_for_set(ALL_CHARS);
		default:
			return is_one_of(*self->pos, "*+?{") ? unsupported(self) : parse_literal(self);
	}
}

/* Parses the bounds of a quantifier.  Returns false if it is {m}, which has no preference. */
static bool
parse_bounds(Translator *self, int *min, int *max)
{
	char		symbol = *self->pos++;
	char	   *end;

	*min = symbol == '+';
	*max = symbol == '?' ? 1 : UNBOUNDED;
	if (symbol != '{')
		return true;
	*min = strtol(self->pos, &end, 10);
	symbol = *end;
	if (symbol != ',')
		*max = *min;
	else if (*++end != '}')
		*max = strtol(end, &end, 10);
	/* Unless a digit follows it, a brace is an ordinary character. */
	if (*self->pos < '0' || *self->pos > '9' || *end != '}' || *max == 0)
		unsupported(self);
	else
		self->pos = end + 1;
	return symbol == ',';
}

static Piece
parse_quantifier(Translator *self, Piece atom, CharSet preceding)
{
	const char *first = self->pos;
	int			min;
	int			max;
	bool		has_preference = parse_bounds(self, &min, &max);
	bool		is_lazy = *self->pos == '?';

	if (self->is_unsupported || (!atom.is_group && atom.length == 0))
		return unsupported(self);
	self->pos += is_lazy;
	self->has_lazy |= has_preference && is_lazy;
	self->has_greedy |= has_preference && !is_lazy;
	if (atom.is_group &&
		(is_lazy || atom.is_nullable || (min != max && (atom.chars & preceding) != 0) ||
		 (max != 1 && (atom.length == VARIABLE || atom.has_capture))))
		self->result->has_positions = false;
	atom.text = psprintf("%s%.*s", atom.text, (int) (self->pos - first), first);
	atom.length = min == max && atom.length != VARIABLE && atom.length < PG_INT32_MAX ?
		atom.length * min : VARIABLE;
	atom.is_nullable |= min == 0;
	return atom;
}

/* ---- sequences and alternatives ---- */

static Piece
parse_sequence(Translator *self, CharSet preceding)
{
	Piece		sequence = {NULL, 0, true};
	const char *literal = self->pos;
	StringInfoData text;

	initStringInfo(&text);
	while (*self->pos != '\0' && *self->pos != '|' && *self->pos != ')')
	{
		bool		is_literal = !is_one_of(*self->pos, "([\\^$.");
		Piece		item = parse_atom(self, preceding);

		if (is_one_of(*self->pos, "*+?{"))
		{
			item = parse_quantifier(self, item, preceding);
			is_literal = false;
		}
		if (!is_literal || self->is_unsupported || self->depth > 0 || (self->flags & REG_ICASE))
			literal = self->pos;
		else if (self->pos - literal > self->result->literal.len)
			self->result->literal = (LakeBytes) {(const uint8 *) literal, self->pos - literal};
		appendStringInfoString(&text, item.text);
		sequence.length = sequence.length == VARIABLE || item.length == VARIABLE ? VARIABLE :
			sequence.length + item.length;
		sequence.is_nullable &= item.is_nullable;
		sequence.has_capture |= item.has_capture;
		sequence.chars |= item.chars;
		sequence.last = item.last | (item.is_nullable ? sequence.last : 0);
		preceding = item.last | (item.is_nullable ? preceding : 0);
	}
	sequence.text = text.data;
	return sequence;
}

/* A branch that is longer than all before it is moved to the front, so it is tried first. */
static Piece
parse_branches(Translator *self, CharSet preceding)
{
	Piece		all;
	int64		longest;
	int64		shortest;

	check_stack_depth();
	all = parse_sequence(self, preceding);
	longest = shortest = all.length;
	while (*self->pos == '|')
	{
		Piece		branch;

		self->pos++;
		self->has_greedy = true;
		self->has_top_branches |= self->depth == 0;
		branch = parse_sequence(self, preceding);
		all.text = branch.length >= longest ? psprintf("%s|%s", branch.text, all.text) :
			psprintf("%s|%s", all.text, branch.text);
		if (branch.length < longest && branch.length > shortest)
			self->result->has_positions = false;
		longest = Max(longest, branch.length);
		shortest = Min(shortest, branch.length);
		all.length = longest == shortest ? longest : VARIABLE;
		all.is_nullable |= branch.is_nullable;
		all.has_capture |= branch.has_capture;
		all.chars |= branch.chars;
		all.last |= branch.last;
		if (shortest == VARIABLE || all.has_capture ||
			(longest != shortest && (all.chars & preceding) != 0))
			self->result->has_positions = false;
	}
	return all;
}

bool
regex_translate(LakeBytes pattern, bool ignores_case, Oid collation, RegexTranslation *result)
{
	Translator	self = {pnstrdup((const char *) pattern.data, pattern.len), REG_ADVANCED,
	collation};
	bool		starts_with_anchor;
	Piece		piece;

	self.flags |= ignores_case ? REG_ICASE : 0;
	if (pattern.len > MAX_PATTERN_BYTES || !ask_server(&self, self.pos, pattern.len, NULL))
		return false;
	if (strncmp(self.pos, "(?i)", 4) == 0)
	{
		self.pos += 4;
		self.flags |= REG_ICASE;
	}
	self.result = result;
	*result = (RegexTranslation) {.needs_ascii = self.flags & REG_ICASE, .has_positions = true};
	starts_with_anchor = *self.pos == '^';
	piece = parse_branches(&self, 0);
	if (self.has_top_branches || starts_with_anchor)
		result->literal.len = 0;
	result->has_positions &= !(self.has_greedy && self.has_lazy);

	/* PCRE2's own search would restart the match limit at each position. */
	result->pattern = psprintf(starts_with_anchor && !self.has_top_branches ? "(%s)" : ".*?(%s)",
							   piece.text);
	return !self.is_unsupported && *self.pos == '\0';
}
