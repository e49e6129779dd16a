/*
 * The SQL text in a definition.
 *
 * The server has deparsed this text, so it has no comments, dollar quotes or backslash escapes.
 */
#include "postgres.h"

#include "lib/stringinfo.h"
#include "utils/builtins.h"

#include "pg/definition/deparsed.h"
#include "pg/util/compat.h"

void
deparsed_fix_settings(void)
{
	static const char *const settings[][2] = {
		{"search_path", "pg_catalog, pg_temp"}, {"quote_all_identifiers", "off"},
		{"standard_conforming_strings", "on"}, {"DateStyle", "ISO"}, {"IntervalStyle", "postgres"},
		{"extra_float_digits", "3"}, {"array_nulls", "on"}, {"lc_monetary", "C"},
		{"xmloption", "content"}, {"bytea_output", "hex"}, {"transform_null_equals", "off"}
	};

	for (int i = 0; i < lengthof(settings); i++)
		setting_override(settings[i][0], settings[i][1]);
}

SavedIdentity
definition_begin(Oid role)
{
	SavedIdentity caller = identity_begin_parsing(role);

	deparsed_fix_settings();
	setting_override("check_function_bodies", "off");

	/* Otherwise, CREATE FOREIGN TABLE would create a placeholder. */
	setting_override("row_security", "on");
	setting_override("max_parallel_workers_per_gather", "0");
	return caller;
}

/* Skips a whole literal or quoted identifier, or else one byte. */
static const char *
skip_token(const char *sql)
{
	char		quote = *sql;

	if (quote != '\'' && quote != '"')
		return sql + 1;
	while (*sql == quote)
	{
		sql = strchr(sql + 1, quote);
		if (sql == NULL)
			elog(ERROR, "unterminated quotes in a table definition");
		sql++;
	}
	return sql;
}

const char *
deparsed_find(const char *sql, const char *string)
{
	for (; *sql != '\0'; sql = skip_token(sql))
	{
		if (strncmp(sql, string, strlen(string)) == 0)
			return sql;
	}
	return NULL;
}

/* quote_literal_cstr() would escape backslashes. */
char *
deparsed_regclass(const char *schema, const char *name)
{
	StringInfo	sql = makeStringInfo();

	for (const char *c = quote_qualified_identifier(schema, name); *c != '\0'; c++)
	{
		if (*c == '\'')
			appendStringInfoChar(sql, *c);
		appendStringInfoChar(sql, *c);
	}
	return psprintf("'%s'::regclass", sql->data);
}

char *
deparsed_replace(const char *sql, const List *replacements)
{
	StringInfo	result = makeStringInfo();

	for (const char *next; *sql != '\0'; sql = next)
	{
		const NameReplacement *match = NULL;

		foreach_ptr(const NameReplacement, name, replacements)
		{
			if (strncmp(sql, name->constant, strlen(name->constant)) == 0)
				match = name;
		}
		next = match != NULL ? sql + strlen(match->constant) : skip_token(sql);
		if (match != NULL)
			appendStringInfoString(result, match->replacement);
		else
			appendBinaryStringInfo(result, sql, next - sql);
	}
	return result->data;
}
