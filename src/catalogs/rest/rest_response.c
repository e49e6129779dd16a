/*
 * Parsing the responses of an Iceberg REST catalog.
 */
#include <string.h>

#include "base/json_scan.h"
#include "base/text.h"
#include "catalogs/rest/rest_response.h"
#include "io/http/url.h"

#define MAX_PREFIX_LENGTH 2048
#define MAX_SEPARATOR_LENGTH 16
#define MAX_NAMESPACE_LENGTH 4096

static bool
is_text(LakeBytes bytes, const char *text)
{
	return bytes.len == strlen(text) && memcmp(bytes.data, text, bytes.len) == 0;
}

const char *
rest_parse_string(LakeArena *arena, LakeJson *value, const char *what)
{
	LakeBytes	text = json_string(value, what);

	if (!text_is_valid(text))
		lake_throw(LAKE_ERROR_CORRUPT, "%s from REST catalog is not valid UTF-8", what);
	return lake_strndup(arena, (const char *) text.data, text.len);
}

/*
 * Servers send prefixes that contain slashes and percent escapes, and expect
 * them back unchanged.  Encode only what cannot be part of a URL's path.
 */
static const char *
encode_prefix(LakeArena *arena, const char *prefix)
{
	char	   *result;
	char	   *end;

	if (strlen(prefix) > MAX_PREFIX_LENGTH)
		lake_throw(LAKE_ERROR_LIMIT, "prefix of REST catalog is too long");
	result = end = lake_alloc(arena, 3 * strlen(prefix) + 1);
	for (; *prefix != '\0'; prefix++)
	{
		const char	one[] = {*prefix, '\0'};

		end = stpcpy(end, strchr("/%:@", *prefix) ? one : url_encode(arena, one));
	}
	return result;
}

/*
 * A catalog can move us to another path, as Nessie does, but not to another
 * origin, which would receive our credentials.
 */
static const char *
choose_uri(LakeArena *arena, const char *configured, const char *proposed)
{
	Url			ours = url_require(arena, configured, "URI of REST catalog");
	Url			theirs;

	if (url_parse(arena, proposed, &theirs) && url_same_origin(&ours, &theirs) &&
		strchr(proposed, '?') == NULL)
		return proposed;
	return lake_strdup(arena, configured);
}

RestConfig
rest_parse_config(LakeArena *arena, LakeBytes body, const Properties *client)
{
	LakeJson   *json = json_parse(arena, body, "configuration of REST catalog");
	Properties *merged = properties_create(arena);
	const char *uri = properties_get(client, "uri");
	const char *prefix = properties_get(client, "prefix");
	const char *separator;
	RestConfig	config = {.endpoints = json_find(json, "endpoints"), .storage = merged};

	properties_overlay_json(merged, json_find(json, "defaults"));
	properties_set(merged, "uri", uri);
	if (prefix != NULL)
		properties_set(merged, "prefix", prefix);
	properties_overlay_json(merged, json_find(json, "overrides"));

	config.uri = choose_uri(arena, uri, properties_get(merged, "uri"));
	config.base_url = url_join(arena, config.uri, "v1");
	prefix = properties_get(merged, "prefix");
	if (prefix != NULL)
		config.base_url = url_join(arena, config.base_url, encode_prefix(arena, prefix));
	separator = properties_get(merged, "namespace-separator");
	if (separator != NULL && strlen(separator) > MAX_SEPARATOR_LENGTH)
		lake_throw(LAKE_ERROR_LIMIT, "namespace separator of REST catalog is too long");
	config.separator = separator == NULL || separator[0] == '\0' ? "%1F" :
		encode_prefix(arena, separator);
	if (config.endpoints != NULL && json_array_count(config.endpoints, "endpoints") == 0)
		config.endpoints = NULL;
	return config;
}

bool
rest_config_lists(const RestConfig *config, const char *endpoint)
{
	size_t		count = config->endpoints == NULL ? 0 :
		json_array_count(config->endpoints, "endpoints");

	for (size_t i = 0; i < count; i++)
	{
		if (is_text(json_string(json_array_at(config->endpoints, i), "endpoint"), endpoint))
			return true;
	}
	return false;
}

/* The metadata can be large, so it is only scanned here. */
RestTable
rest_parse_table(LakeArena *arena, LakeBytes body)
{
	static const char what[] = "response of REST catalog";
	RestTable	table = {0};
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	json_scan_begin_object(&scan, body);
	while (json_scan_next_member(&scan, &key, &value))
	{
		if (json_scan_is_null(value))
			continue;
		if (is_text(key, "metadata"))
			table.metadata = lake_strndup(arena, (const char *) value.data, value.len);
		else if (is_text(key, "metadata-location"))
			table.location = rest_parse_string(arena, json_parse(arena, value, what),
											   "metadata-location");
		else if (is_text(key, "config"))
			table.config = json_parse(arena, value, what);
		else if (is_text(key, "storage-credentials"))
			table.credentials = json_parse(arena, value, what);
	}
	if (table.location == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "%s has no metadata location", what);
	return table;
}

typedef struct ErrorParse
{
	LakeArena  *arena;
	LakeBytes	body;
	RestError	error;
} ErrorParse;

static void
parse_error(LakeArena *scratch, void *arg)
{
	ErrorParse *parse = arg;
	LakeJson   *json = json_parse(scratch, parse->body, "error");
	LakeJson   *type = json_find(json, "error");

	/* OAuth2 and AWS do not nest the error in an object. */
	if (json_kind(type) == JSON_OBJECT)
	{
		json = type;
		type = json_find(json, "type");
	}
	if (type != NULL)
		parse->error.type = rest_parse_string(parse->arena, type, "type");
	parse->error.message = rest_parse_string(parse->arena, json_get(json, "message"),
											 "message");
}

RestError
rest_parse_error(LakeArena *arena, LakeBytes body)
{
	ErrorParse	parse = {.arena = arena, .body = body};
	LakeCaughtError ignored;

	(void) lake_run_guarded(parse_error, &parse, &ignored);
	return parse.error;
}

const char *
rest_parse_namespace(LakeArena *arena, LakeJson *levels)
{
	size_t		depth = json_array_count(levels, "namespace");
	char		name[MAX_NAMESPACE_LENGTH];
	size_t		len = 0;

	if (depth > REST_MAX_NAMESPACE_DEPTH)
		lake_throw(LAKE_ERROR_LIMIT, "namespace has more than %d levels",
				   REST_MAX_NAMESPACE_DEPTH);
	for (size_t i = 0; i < depth; i++)
	{
		const char *level = rest_parse_string(arena, json_array_at(levels, i), "namespace");

		if (level[0] == '\0' || strchr(level, '.') != NULL)
			return NULL;
		if (strlen(level) >= sizeof name - len)
			lake_throw(LAKE_ERROR_LIMIT, "namespace from REST catalog is too long");
		len = (size_t) (stpcpy(name + len, level) - name);
		name[len++] = '.';
		lake_free(arena, (void *) level);
	}
	return len == 0 ? NULL : lake_strndup(arena, name, len - 1);
}
