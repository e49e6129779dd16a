/*
 * Widened conditions on char(n), whose stored values can have any number of trailing spaces.
 *
 * lakefdw stores none, but other engines do.  All spellings of a value lie between the value itself
 * and the value followed by "!", which is the character after the space.
 */
#include "postgres.h"

#include "pg/datum/value_from_datum.h"
#include "pg/pushdown/padded_range.h"

/* Returns "field op text", where the text is the first bytes of a string, and then a suffix. */
static Predicate *
compare_prefix(const PushScope *scope, PredicateOp op, const LakeField *field, LakeBytes string,
			   size_t length, const char *suffix)
{
	const char *text = lake_printf(scope->arena, "%.*s%s", (int) length, string.data, suffix);
	LakeValue	value = {.bytes = {(const uint8 *) text, length + strlen(suffix)}};

	return push_leaf(scope, op, field, &value, 1);
}

/* Returns the number of bytes before the first space, control character or byte of "stops". */
static size_t
plain_length(LakeBytes string, const char *stops)
{
	size_t		length = 0;

	while (length < string.len && string.data[length] > ' ' &&
		   strchr(stops, string.data[length]) == NULL)
		length++;
	return length;
}

bool
padded_range_supports(PredicateOp op)
{
	return op != PREDICATE_NE && op <= PREDICATE_LIKE;
}

Predicate *
padded_range_predicate(const PushScope *scope, PredicateOp op, const LakeField *field,
					   Oid type_oid, Datum value)
{
	LakeValue	literal;
	LakeBytes	string;
	size_t		length;

	Assert(padded_range_supports(op));
	if (value_from_datum(scope->arena, field->type, type_oid, value, &literal) != VALUE_EXACT)
		return NULL;
	string = literal.bytes;
	if (op == PREDICATE_GT || op == PREDICATE_GE)
		return push_leaf(scope, op, field, &literal, 1);
	if (op == PREDICATE_EQ)
		return push_combine(scope, PREDICATE_AND,
							push_leaf(scope, PREDICATE_GE, field, &literal, 1),
							compare_prefix(scope, PREDICATE_LT, field, string, string.len, "!"));

	/*
	 * Padding takes "a" beyond "a\tb", so an upper bound ends before such a
	 * byte.
	 */
	if (op != PREDICATE_LIKE)
		return compare_prefix(scope, PREDICATE_LT, field, string, plain_length(string, ""), "!");
	length = plain_length(string, "%_\\");
	return length == 0 ? NULL : compare_prefix(scope, PREDICATE_LIKE, field, string, length, "%");
}
