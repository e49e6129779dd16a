/*
 * Lookups and checks that apply to options of all kinds.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "commands/defrem.h"
#include "nodes/makefuncs.h"
#include "miscadmin.h"
#include "utils/acl.h"

#include "pg/config/option_value.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

const char *
options_find_local(List *options, const char *name)
{
	foreach_node(DefElem, def, options)
	{
		if (strcmp(def->defname, name) == 0)
			return defGetString(def);
	}
	return NULL;
}

const char *
options_find(List *options, const char *name)
{
	const char *value = options_find_local(options, name);

	return value == NULL ? NULL : name_to_lake(value);
}

void
options_set_default(List **options, const char *name, const char *value)
{
	if (options_find_local(*options, name) == NULL)
		*options = lappend(*options,
						   makeDefElem(pstrdup(name), (Node *) makeString(pstrdup(value)), -1));
}

bool
options_is_word(const char *words, const char *value)
{
	size_t		len = strlen(value);

	for (const char *word = words; word != NULL;)
	{
		const char *end = strchr(word, '|');
		size_t		word_len = end == NULL ? strlen(word) : end - word;

		if (word_len == len && memcmp(word, value, len) == 0)
			return true;
		word = end == NULL ? NULL : end + 1;
	}
	return false;
}

char *
options_quote_words(const char *words, const char *separator)
{
	StringInfoData text;

	initStringInfo(&text);
	appendStringInfoChar(&text, '"');
	for (const char *c = words; *c != '\0'; c++)
	{
		if (*c == '|')
			appendStringInfo(&text, "\"%s\"", separator);
		else
			appendStringInfoChar(&text, *c);
	}
	appendStringInfoChar(&text, '"');
	return text.data;
}

void
options_check_word(const char *name, const char *value, const char *words)
{
	if (!options_is_word(words, value))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("invalid value for option \"%s\": \"%s\"", name, value),
				errhint("Valid values are %s.", options_quote_words(words, ", ")));
}

void
options_check_file_role(const char *name)
{
	if (!has_privs_of_role(GetUserId(), ROLE_PG_READ_SERVER_FILES))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to set option \"%s\"", name),
				errdetail("Only roles with privileges of the \"%s\" role may specify files on the server.",
						  "pg_read_server_files"));
}
