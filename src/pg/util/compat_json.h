/*
 * Compatibility wrappers for PostgreSQL's JSON parser; see compat.h.
 */
#ifndef LAKE_COMPAT_JSON_H
#define LAKE_COMPAT_JSON_H

#include "common/jsonapi.h"
#include "mb/pg_wchar.h"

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

#endif							/* LAKE_COMPAT_JSON_H */
