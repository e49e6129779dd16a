/*
 * Compatibility wrappers for PostgreSQL's JSON parser; see compat.h.
 */
#ifndef LAKE_COMPAT_JSON_H
#define LAKE_COMPAT_JSON_H

#include "common/jsonapi.h"
#include "mb/pg_wchar.h"
#include "utils/jsonb.h"

/* Semantic actions return a status since PostgreSQL 16. */
#if PG_VERSION_NUM >= 160000
#define COMPAT_JSON_ACTION JsonParseErrorType
#define COMPAT_JSON_RETURN() return JSON_SUCCESS
#else
#define COMPAT_JSON_ACTION void
#define COMPAT_JSON_RETURN() return
#endif

/* makeJsonLexContextCstringLen() for text in the database encoding */
static inline JsonLexContext *
compat_json_lexer(char *text, int len, bool need_escapes)
{
#if PG_VERSION_NUM >= 170000
	return makeJsonLexContextCstringLen(NULL, text, len, GetDatabaseEncoding(), need_escapes);
#else
	return makeJsonLexContextCstringLen(text, len, GetDatabaseEncoding(), need_escapes);
#endif
}

/* pushJsonbValue().  After the end of the outermost container, returns that container. */
static inline JsonbValue *
compat_push_jsonb(JsonbParseState **stack, JsonbIteratorToken token, JsonbValue *value)
{
#if PG_VERSION_NUM >= 190000
	JsonbInState state = {.parseState = *stack};

	pushJsonbValue(&state, token, value);
	*stack = state.parseState;
	return state.result;
#else
	return pushJsonbValue(stack, token, value);
#endif
}

#endif							/* LAKE_COMPAT_JSON_H */
