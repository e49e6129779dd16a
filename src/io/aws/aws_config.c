/*
 * Reading the local AWS configuration (AWS SDKs and Tools Reference Guide,
 * "Shared config and credentials files").
 */
#include <stdint.h>
#include <string.h>

#include "base/text.h"
#include "io/aws/aws_config.h"
#include "io/http/ambient.h"

#define WHITE_SPACE		" \t\r\n"

static char *
trim(char *text)
{
	size_t		len = strlen(text);

	while (len > 0 && strchr(WHITE_SPACE, text[len - 1]) != NULL)
		text[--len] = '\0';
	return text + strspn(text, WHITE_SPACE);
}

/* A comment begins at the start of a line or after white space. */
static char *
strip_comment(char *line)
{
	for (char *c = line; (c = strpbrk(c, "#;")) != NULL; c++)
	{
		if (c == line || c[-1] == ' ' || c[-1] == '\t')
		{
			*c = '\0';
			break;
		}
	}
	return trim(line);
}

static bool
is_section_of(char *header, const char *name, bool is_config)
{
	header[strcspn(header, "]")] = '\0';
	header = trim(header + 1);
	if (is_config && strncmp(header, "profile", 7) == 0 && strspn(header + 7, " \t") > 0)
		return strcmp(trim(header + 7), name) == 0;
	return strcmp(header, name) == 0 && (!is_config || strcmp(name, "default") == 0);
}

void
aws_profile_parse(Properties *settings, char *text, const char *name, bool is_config)
{
	bool		is_selected = false;
	size_t		setting_indent = SIZE_MAX;	/* deeper lines are subsettings */
	char	   *rest;

	for (char *line = strtok_r(text, "\n", &rest); line != NULL;
		 line = strtok_r(NULL, "\n", &rest))
	{
		size_t		indent = strspn(line, " \t");
		char	   *value;

		line = strip_comment(line);
		if (line[0] == '[')
		{
			is_selected = is_section_of(line, name, is_config);
			setting_indent = SIZE_MAX;
		}
		else if (is_selected && indent <= setting_indent && (value = strchr(line, '=')) != NULL)
		{
			*value = '\0';
			value = trim(value + 1);
			properties_set(settings, text_to_lower(settings->arena, trim(line)),
						   value[0] == '\0' ? NULL : value);
			setting_indent = indent;
		}
	}
}

static void
load_file(Properties *settings, const char *path, const char *name, bool is_config)
{
	const char *home = ambient_getenv("HOME", NULL);
	char	   *text;

	if (strncmp(path, "~/", 2) == 0)
	{
		if (home == NULL)
			return;
		path = lake_printf(settings->arena, "%s%s", home, path + 1);
	}
	text = ambient_read_file(settings->arena, path, true);
	aws_profile_parse(settings, text, name, is_config);
	lake_free(settings->arena, text);
}

const Properties *
aws_profile_load(LakeArena *arena, const char *name)
{
	Properties *settings = properties_create(arena);

	load_file(settings, ambient_getenv("AWS_CONFIG_FILE", "~/.aws/config"), name, true);
	load_file(settings, ambient_getenv("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials"),
			  name, false);
	return settings;
}
