/*
 * Parsing the responses of an Iceberg REST catalog.
 */
#include <string.h>

#include "base/json_scan.h"
#include "base/json_splice.h"
#include "base/json_token.h"
#include "base/text.h"
#include "catalogs/rest/rest_idempotency.h"
#include "catalogs/rest/rest_response.h"
#include "catalogs/rest/rest_service.h"
#include "io/http/url.h"

#define MAX_PREFIX_LENGTH 2048
#define MAX_SEPARATOR_LENGTH 16
#define MAX_NAMESPACE_LENGTH 4096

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

/* Returns the traits that follow from the absence of optional endpoints. */
static unsigned
parse_endpoints(LakeJson *endpoints)
{
	static const struct
	{
		const char *endpoint;
		RestTrait	if_absent;
	}			optional[] = {
		{"POST /v1/{prefix}/namespaces/{namespace}/register", REST_NO_REGISTER},
		{"POST /v1/{prefix}/tables/rename", REST_NO_RENAME},
		{"POST /v1/{prefix}/transactions/commit", REST_NO_TRANSACTIONS},
		{"GET /v1/{prefix}/namespaces/{namespace}/views", REST_NO_VIEWS}
	};
	size_t		count = endpoints == NULL ? 0 : json_array_count(endpoints, "endpoints");
	unsigned	traits = 0;

	/* A server that lists none is assumed to have all but those for views. */
	if (count == 0)
		return REST_NO_VIEWS;
	for (size_t i = 0; i < sizeof optional / sizeof *optional; i++)
	{
		size_t		at = 0;

		while (at < count && !token_is(json_string(json_array_at(endpoints, at), "endpoint"),
									   optional[i].endpoint))
			at++;
		if (at == count)
			traits |= optional[i].if_absent;
	}
	return traits;
}

RestConfig
rest_parse_config(LakeArena *arena, LakeBytes body, const Properties *client)
{
	LakeJson   *json = json_parse(arena, body, "configuration of REST catalog");
	Properties *merged = properties_create(arena);
	const char *uri = properties_get(client, "uri");
	const char *prefix = properties_get(client, "prefix");
	const char *separator;
	RestConfig	config = {
		.traits = parse_endpoints(json_find(json, "endpoints")),
		.key_lifetime_ms =
		rest_parse_key_lifetime(json_find_string(json, "idempotency-key-lifetime")),
		.storage = merged
	};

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
	return config;
}

/* Does a member of ReadRestrictions ask for nothing? */
static bool
is_unrestricted(LakeArena *arena, LakeBytes key, LakeBytes value)
{
	LakeJson   *json;

	if (json_scan_is_null(value))
		return true;
	json = json_parse(arena, value, "read-restrictions");
	if (!token_is(key, "required-row-filter"))
		return json_kind(json) == JSON_ARRAY && json_array_count(json, "restrictions") == 0;
	return token_is(value, "true") ||
		(json_kind(json) == JSON_OBJECT && strcmp(json_get_string(json, "type"), "true") == 0);
}

/* A member that we do not know may be a restriction too. */
static bool
has_restrictions(LakeArena *arena, LakeBytes object)
{
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	json_scan_begin_object(&scan, object);
	while (json_scan_next_member(&scan, &key, &value))
	{
		if (!is_unrestricted(arena, key, value))
			return true;
	}
	return false;
}

/*
 * Does table metadata have all that a query needs?  Without its snapshots, a table would
 * even seem to be empty.  Format version 1 may lack more, but reading its file does no harm.
 */
static bool
is_usable(LakeArena *arena, LakeBytes text)
{
	static const char *const required[] = {
		"format-version", "table-uuid", "location", "last-updated-ms", "last-column-id", "schemas",
		"current-schema-id", "partition-specs", "default-spec-id", "last-partition-id",
		"sort-orders", "default-sort-order-id"
	};
	const SplicedObject *metadata = splice_open(arena, text);

	for (size_t i = 0; i < sizeof required / sizeof *required; i++)
	{
		if (splice_get(metadata, required[i]).len == 0)
			return false;
	}
	if (splice_get_int(metadata, "format-version", 1) > 1 &&
		splice_get(metadata, "last-sequence-number").len == 0)
		return false;
	if (splice_get_int(metadata, "current-snapshot-id", -1) == -1)
		return splice_get_int(metadata, "last-sequence-number", 0) == 0 ||
			splice_get(metadata, "current-snapshot-id").len > 0;
	return splice_get(metadata, "snapshots").len > strlen("[ ]");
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
		if (token_is(key, "metadata") && is_usable(arena, value))
			table.metadata = lake_strndup(arena, (const char *) value.data, value.len);
		else if (token_is(key, "metadata-location"))
			table.location = rest_parse_string(arena, json_parse(arena, value, what),
											   "metadata-location");
		else if (token_is(key, "config"))
			table.config = json_parse(arena, value, what);
		else if (token_is(key, "storage-credentials"))
			table.credentials = json_parse(arena, value, what);
		else if (token_is(key, "remote-signing-config"))
			table.signing = json_parse(arena, value, what);
		else if (token_is(key, "read-restrictions"))
			table.is_restricted |= has_restrictions(arena, value);
	}
	if (table.location == NULL || table.location[0] == '\0')
		lake_throw(LAKE_ERROR_CORRUPT, "%s has no metadata location", what);
	return table;
}

/* The argument of a parser that runs in lake_run_guarded() */
typedef struct GuardedParse
{
	LakeArena  *arena;			/* for the results */
	LakeBytes	body;
	const char *location;
	RestError	error;
} GuardedParse;

static void
parse_location(LakeArena *scratch, void *arg)
{
	GuardedParse *parse = arg;

	parse->location = lake_strdup(parse->arena, rest_parse_table(scratch, parse->body).location);
}

const char *
rest_parse_location(LakeArena *arena, LakeBytes body)
{
	GuardedParse parse = {.arena = arena, .body = body};
	LakeCaughtError ignored;

	(void) lake_run_guarded(parse_location, &parse, &ignored);
	return parse.location;
}

/* Unity Catalog sends "not_used", and OneLake a relative path. */
static void
parse_namespace_location(LakeArena *scratch, void *arg)
{
	GuardedParse *parse = arg;
	LakeJson   *properties = json_get(json_parse(scratch, parse->body, "namespace"), "properties");
	const char *location = rest_parse_string(scratch, json_get(properties, "location"), "location");

	if (location[0] == '/' || strstr(location, ":/") != NULL)
		parse->location = lake_strdup(parse->arena, location);
}

const char *
rest_parse_namespace_location(LakeArena *arena, LakeBytes body)
{
	GuardedParse parse = {.arena = arena, .body = body};
	LakeCaughtError ignored;

	(void) lake_run_guarded(parse_namespace_location, &parse, &ignored);
	return parse.location;
}

/* Returns a JSON string if it is valid text, or else NULL.  It belongs to value. */
static const char *
find_text(LakeJson *value)
{
	LakeBytes	text;

	if (json_kind(value) != JSON_STRING)
		return NULL;
	text = json_string(value, "name");
	return text_is_valid(text) ? (const char *) text.data : NULL;
}

/* Returns a copy in arena of a member, or else of the other, if it is text; or NULL. */
static const char *
copy_either(LakeArena *arena, LakeJson *object, const char *key, const char *other_key)
{
	const char *text = find_text(json_find(object, key));

	if (text == NULL && other_key != NULL)
		text = find_text(json_find(object, other_key));
	return text == NULL ? NULL : lake_strdup(arena, text);
}

static void
parse_error(LakeArena *scratch, void *arg)
{
	GuardedParse *parse = arg;
	LakeJson   *json = json_parse(scratch, parse->body, "error");

	/*
	 * OneLake has the type in "code".  OAuth2 and AWS have forms of their
	 * own.
	 */
	if (json_kind(json_find(json, "error")) == JSON_OBJECT)
	{
		json = json_find(json, "error");
		parse->error.type = copy_either(parse->arena, json, "type", "code");
	}
	else if (json_kind(json_find(json, "Output")) == JSON_OBJECT)
		parse->error.type = copy_either(parse->arena, json_find(json, "Output"), "__type", NULL);
	else
		parse->error.type = copy_either(parse->arena, json, "error", NULL);
	parse->error.message = copy_either(parse->arena, json, "message", "Message");
}

RestError
rest_parse_error(LakeArena *arena, LakeBytes body)
{
	GuardedParse parse = {.arena = arena, .body = body};
	LakeCaughtError ignored;

	(void) lake_run_guarded(parse_error, &parse, &ignored);
	return parse.error;
}

const char *
rest_parse_namespace(LakeArena *arena, LakeJson *levels)
{
	size_t		depth = json_kind(levels) == JSON_ARRAY ? json_array_count(levels, "namespace") : 0;
	char		name[MAX_NAMESPACE_LENGTH];
	size_t		len = 0;

	if (depth == 0 || depth > REST_MAX_NAMESPACE_DEPTH)
		return NULL;
	for (size_t i = 0; i < depth; i++)
	{
		const char *level = find_text(json_array_at(levels, i));

		if (level == NULL || level[0] == '\0' || strchr(level, '.') != NULL ||
			strlen(level) >= sizeof name - len)
			return NULL;
		len = (size_t) (stpcpy(name + len, level) - name);
		name[len++] = '.';
	}
	return lake_strndup(arena, name, len - 1);
}

TableIdent
rest_parse_identifier(LakeArena *arena, LakeJson *identifier)
{
	TableIdent	ident = {0};
	const char *name;

	if (json_kind(identifier) != JSON_OBJECT)
		return ident;
	ident.name_space = rest_parse_namespace(arena, json_find(identifier, "namespace"));
	name = find_text(json_find(identifier, "name"));
	if (ident.name_space != NULL && name != NULL && rest_is_valid_name(name))
		ident.name = lake_strdup(arena, name);
	return ident;
}

bool
rest_is_valid_name(const char *name)
{
	return name[0] != '\0' && strcmp(name, ".") != 0 && strcmp(name, "..") != 0;
}
