/*
 * Manipulation of locations (URIs and file names), and the path rules that
 * map them to storage paths and restrict access.
 *
 * All checks here are textual, and reject locations outside the allowed
 * prefixes before anything is opened.  Symbolic links are checked later, by
 * the storage backend.
 */
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/sort.h"
#include "base/text.h"
#include "io/location.h"

#define MAX_LOCATION	PATH_MAX

typedef struct LocationParts
{
	const char *scheme;			/* not NUL-terminated; NULL if absent */
	size_t		scheme_len;
	const char *authority;		/* not NUL-terminated */
	size_t		authority_len;
	const char *path;			/* remainder of the location */
	bool		is_azure;		/* see split_azure_location() */
	bool		has_standard_authority; /* if is_azure */
} LocationParts;

static bool
is_scheme_char(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
		(c >= '0' && c <= '9') || c == '+' || c == '-' || c == '.';
}

static bool
equals_ignore_case(const char *text, size_t len, const char *expected)
{
	if (len != strlen(expected))
		return false;
	for (size_t i = 0; i < len; i++)
	{
		if ((text[i] | 0x20) != (expected[i] | 0x20))
			return false;
	}
	return true;
}

/*
 * Returns the dot after the account in what may be an Azure host, or NULL.  A private link to
 * OneLake has two labels there, "workspace.zNN".
 */
static const char *
find_azure_service(const char *host, size_t len)
{
	const char *dot = memchr(host, '.', len);
	size_t		zone_len = strlen(".zNN");

	if (dot != NULL && (size_t) (host + len - dot) > zone_len && dot[1] == 'z' &&
		dot[zone_len] == '.')
		return dot + zone_len;
	return dot;
}

/*
 * Recognizes an Azure host.  Hadoop writes scheme://container@host/path, whereas
 * Snowflake, DuckDB and Azure's own URLs have scheme://host/container/path.  There,
 * "host/container" becomes the authority, so that all spellings have the same path.
 */
static void
split_azure_location(LocationParts *parts)
{
	static const char *const schemes[] = {"abfss", "abfs", "wasbs", "wasb", "azure", "az", "https"};
	const char *dot = find_azure_service(parts->authority, parts->authority_len);
	bool		is_blob = dot != NULL && strncmp(dot, ".blob.", strlen(".blob.")) == 0;
	const char *container;

	if (!is_blob && (dot == NULL || strncmp(dot, ".dfs.", strlen(".dfs.")) != 0))
		return;
	for (size_t i = 0; i < sizeof schemes / sizeof *schemes && !parts->is_azure; i++)
		parts->is_azure = equals_ignore_case(parts->scheme, parts->scheme_len, schemes[i]);
	parts->has_standard_authority = !is_blob;
	if (!parts->is_azure || memchr(parts->authority, '@', parts->authority_len) != NULL)
		return;
	container = parts->path + strspn(parts->path, "/");
	if (*container == '\0')
		return;
	parts->path = container + strcspn(container, "/");
	parts->authority_len = (size_t) (parts->path - parts->authority);
	parts->has_standard_authority = false;
}

/*
 * Splits a location according to RFC 3986, except that a colon ends a scheme
 * only if a slash follows, because relative paths can contain colons.
 */
static void
split_location(const char *location, LocationParts *parts)
{
	const char *p = location;

	memset(parts, 0, sizeof *parts);
	parts->path = location;
	while (is_scheme_char(*p))
		p++;
	if (p == location || p[0] != ':' || p[1] != '/')
		return;
	parts->scheme = location;
	parts->scheme_len = (size_t) (p - location);
	parts->path = p + 1;
	if (p[2] != '/')
		return;
	parts->authority = p + 3;
	parts->authority_len = strcspn(parts->authority, "/");
	parts->path = parts->authority + parts->authority_len;
	if (parts->authority_len > 0)
		split_azure_location(parts);
}

static bool
is_dot(const char *component)
{
	return component[0] == '.' &&
		(component[1] == '/' || component[1] == '\0');
}

/*
 * Is path free of "." components and repeated slashes?  This runs for each
 * row of a position delete file, so it uses strchr() rather than a byte loop.
 */
static bool
is_clean(const char *path)
{
	const char *slash;

	if (is_dot(path))
		return false;
	for (slash = strchr(path, '/'); slash != NULL;
		 slash = strchr(slash + 1, '/'))
	{
		if (slash[1] == '/' || is_dot(slash + 1))
			return false;
	}
	return true;
}

const char *
location_path(LakeArena *arena, const char *location)
{
	LocationParts parts;
	char	   *clean;
	char	   *out;
	const char *p;

	split_location(location, &parts);
	if (is_clean(parts.path))
		return parts.path;
	clean = out = lake_alloc_raw(arena, strlen(parts.path) + 1);
	p = parts.path;
	while (*p != '\0')
	{
		size_t		len = strcspn(p, "/");

		if (len == 0)
		{
			if (p == parts.path || (out > clean && out[-1] != '/'))
				*out++ = '/';
			p++;
			continue;
		}
		if (len != 1 || *p != '.')
		{
			memcpy(out, p, len);
			out += len;
		}
		else if (out == clean && p[len] == '/')
			len++;				/* "./a" is "a", not "/a" */
		p += len;
	}
	*out = '\0';
	return clean;
}

char *
location_join(LakeArena *arena, const char *dir, const char *name)
{
	size_t		len = strlen(dir);

	while (len > 0 && dir[len - 1] == '/')
		len--;
	while (*name == '/')
		name++;
	return lake_printf(arena, "%.*s/%s", (int) len, dir, name);
}

/* Copies text without trailing slashes, so that "/" becomes "". */
static char *
trim_slashes(LakeArena *arena, const char *text)
{
	size_t		len = strlen(text);

	while (len > 0 && text[len - 1] == '/')
		len--;
	return lake_strndup(arena, text, len);
}

/*
 * Resolves ".", "..", and repeated or trailing slashes in an absolute path.
 * The parent of the root is the root.
 */
static char *
normalize_path(LakeArena *arena, const char *path)
{
	char	   *result = lake_alloc_raw(arena, strlen(path) + 1);
	char	   *out = result;

	while (*path != '\0')
	{
		size_t		len = strcspn(path, "/");

		if (len == 2 && path[0] == '.' && path[1] == '.')
		{
			while (out > result && *--out != '/')
				;
		}
		else if (len > 0 && !(len == 1 && path[0] == '.'))
		{
			*out++ = '/';
			memcpy(out, path, len);
			out += len;
		}
		path += len;
		if (*path == '/')
			path++;
	}
	*out = '\0';
	return result;
}

/* Hadoop's connectors and Snowflake have their own names for the same buckets. */
static LocationParts
resolve_scheme_alias(LocationParts parts)
{
	static const char *const aliases[][2] = {
		{"s3a", "s3"}, {"s3n", "s3"}, {"gcs", "gs"},
		{"abfs", "abfss"}, {"wasb", "abfss"}, {"wasbs", "abfss"}
	};
	const char *standard = parts.is_azure ? "abfss" : NULL;

	for (size_t i = 0; i < sizeof aliases / sizeof *aliases; i++)
	{
		if (equals_ignore_case(parts.scheme, parts.scheme_len, aliases[i][0]))
			standard = aliases[i][1];
	}
	if (standard != NULL)
	{
		parts.scheme = standard;
		parts.scheme_len = strlen(standard);
	}
	return parts;
}

static bool
has_scheme(const LocationParts *parts, const char *scheme)
{
	LocationParts resolved;

	if (parts->scheme == NULL)
		return strcmp(scheme, "file") == 0;
	resolved = resolve_scheme_alias(*parts);
	return equals_ignore_case(resolved.scheme, resolved.scheme_len, scheme);
}

bool
location_has_scheme(const char *location, const char *scheme)
{
	LocationParts parts;

	split_location(location, &parts);
	return has_scheme(&parts, scheme);
}

/*
 * Returns "abfss://container@account.dfs.domain" followed by path, in arena.  The
 * host account.blob.domain serves the same files.
 */
static const char *
respell_azure(LakeArena *arena, const LocationParts *parts, const char *path)
{
	const char *host = parts->authority;
	const char *host_end = host + strcspn(host, "/");
	const char *dot = find_azure_service(host, (size_t) (host_end - host));
	const char *domain = strchr(dot + 1, '.');
	const char *container = parts->path;

	while (container > host_end && container[-1] != '/')
		container--;
	return lake_printf(arena, "abfss://%.*s%s%.*s.dfs%.*s%s",
					   (int) (parts->path - container), container,
					   container < parts->path ? "@" : "", (int) (dot - host), host,
					   (int) (host_end - domain), domain, path);
}

/* A file system's host is often omitted or spelled in several ways. */
static bool
has_bucket(const LocationParts *parts)
{
	return parts->authority_len > 0 &&
		!equals_ignore_case(parts->scheme, parts->scheme_len, "file") &&
		!equals_ignore_case(parts->scheme, parts->scheme_len, "hdfs") &&
		!equals_ignore_case(parts->scheme, parts->scheme_len, "webhdfs") &&
		!equals_ignore_case(parts->scheme, parts->scheme_len, "viewfs");
}

const char *
location_comparable(LakeArena *arena, const char *location)
{
	const char *path = location_path(arena, location);
	LocationParts parts;

	split_location(location, &parts);
	if (!has_bucket(&parts))
		return path;
	if (parts.is_azure && !parts.has_standard_authority)
		return respell_azure(arena, &parts, path) + strlen("abfss:");
	if (path == parts.path)
		return parts.authority - strlen("//");
	return lake_printf(arena, "//%.*s%s", (int) parts.authority_len, parts.authority, path);
}

const char *
location_root(LakeArena *arena, const char *location)
{
	LocationParts parts;
	char	   *root;

	split_location(location, &parts);
	if (has_scheme(&parts, "file"))
		return "";
	if (parts.is_azure)
		return respell_azure(arena, &parts, "");
	parts = resolve_scheme_alias(parts);
	root = lake_printf(arena, "%.*s://%.*s", (int) parts.scheme_len, parts.scheme,
					   (int) parts.authority_len,
					   parts.authority == NULL ? "" : parts.authority);
	for (size_t i = 0; i < parts.scheme_len; i++)
		root[i] |= 0x20;		/* lower case, whatever the locale */
	return root;
}

char *
location_normalize(LakeArena *arena, const char *location)
{
	LocationParts parts;

	split_location(location, &parts);
	if (parts.scheme == NULL && parts.path[0] != '/')
		return lake_strdup(arena, location);
	return lake_printf(arena, "%s%s", location_root(arena, location),
					   normalize_path(arena, parts.path));
}

/* Returns the absolute path of a local location.  Throws UNSUPPORTED, DENIED. */
static const char *
local_path(const char *location, const LocationParts *parts)
{
	if (parts->scheme == NULL && parts->path[0] != '/')
		lake_throw_hint(LAKE_ERROR_DENIED,
						"Use path_map to map its prefix to an absolute path.",
						"location \"%s\" is relative", location);
	if (parts->authority_len != 0 &&
		!equals_ignore_case(parts->authority, parts->authority_len, "localhost"))
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"If the files are also in a local directory, use path_map to map the location to it.",
						"location \"%s\" is on another host", location);
	return parts->path;
}

bool
path_is_below(const char *path, const char *prefix)
{
	size_t		len = strlen(prefix);

	return strncmp(path, prefix, len) == 0 &&
		(path[len] == '/' || path[len] == '\0');
}

static bool
is_allowed(const LakePathRules *rules, const char *path)
{
	for (int i = 0; i < rules->allowed_count; i++)
	{
		if (path_is_below(path, rules->allowed[i]))
			return true;
	}
	return false;
}

const char *
path_rules_describe(const LakePathRules *rules, char *text, size_t size)
{
	size_t		len = 0;

	snprintf(text, size, "none");
	for (int i = 0; i < rules->allowed_count && len < size; i++)
	{
		const char *prefix = rules->allowed[i];

		len += (size_t) snprintf(text + len, size - len, "%s%s",
								 i == 0 ? "" : ", ",
								 prefix[0] == '\0' ? "/" : prefix);
	}
	return text;
}

void
path_rules_allow(LakeArena *arena, LakePathRules *rules, const char *location)
{
	size_t		size = (size_t) rules->allowed_count * sizeof(char *);
	LocationParts parts;
	const char *prefix;
	const char **allowed;

	split_location(location, &parts);
	if (parts.scheme == NULL && parts.path[0] != '/')
		lake_throw(LAKE_ERROR_INVALID,
				   "\"%s\" is not an absolute path or URI", location);
	if (has_scheme(&parts, "file"))
		prefix = normalize_path(arena, local_path(location, &parts));
	else
		prefix = location_normalize(arena, location);

	/*
	 * Skip duplicates; the warehouse is often also the target of a path map.
	 */
	if (names_contain(rules->allowed, (size_t) rules->allowed_count, prefix))
		return;
	allowed = lake_alloc(arena, size + sizeof(char *));
	if (size > 0)
		memcpy(allowed, rules->allowed, size);
	allowed[rules->allowed_count] = prefix;
	rules->allowed = allowed;
	rules->allowed_count++;
}

/* Returns the root of an object's location, or "" for any file system. */
static const char *
bucket_of(LakeArena *arena, const char *location)
{
	LocationParts parts;

	split_location(location, &parts);
	return has_bucket(&parts) ? location_root(arena, location) : "";
}

/* Parses and appends a single from=to pair. */
static void
add_map(LakeArena *arena, LakePathRules *rules, const char *text, size_t len)
{
	size_t		size = (size_t) rules->map_count * sizeof(LakePathMap);
	const char *end;
	const char *equals;
	LakePathMap *maps;
	LakePathMap *map;
	const char *from;
	const char *to;

	while (len > 0 && *text == ' ')
	{
		text++;
		len--;
	}
	while (len > 0 && text[len - 1] == ' ')
		len--;
	end = text + len;
	equals = memchr(text, '=', len);
	if (equals == NULL || equals == text || equals + 1 == end)
		lake_throw_hint(LAKE_ERROR_INVALID,
						"The syntax of a path map is from=to[,from=to].",
						"invalid path map \"%.*s\"", (int) len, text);
	maps = lake_alloc(arena, size + sizeof(LakePathMap));
	if (size > 0)
		memcpy(maps, rules->maps, size);
	map = &maps[rules->map_count];
	from = lake_strndup(arena, text, (size_t) (equals - text));
	to = lake_strndup(arena, equals + 1, (size_t) (end - equals - 1));
	map->bucket = bucket_of(arena, from);
	map->from = trim_slashes(arena, location_path(arena, from));
	map->to = trim_slashes(arena, to);
	path_rules_allow(arena, rules, to);
	rules->maps = maps;
	rules->map_count++;
}

void
path_rules_add_map(LakeArena *arena, LakePathRules *rules, const char *text)
{
	for (;;)
	{
		size_t		len = strcspn(text, ",");

		add_map(arena, rules, text, len);
		if (text[len] == '\0')
			break;
		text += len + 1;
	}
}

/*
 * Where "to" is below "from", as it is when "from" stands for a whole bucket, a
 * location below "to" has been mapped already.
 */
static bool
is_mapped_already(LakeArena *arena, const LakePathMap *map,
				  const char *location, const char *path)
{
	const char *to = location_path(arena, map->to);

	return path_is_below(to, map->from) && path_is_below(path, to) &&
		strcmp(location_root(arena, location), location_root(arena, map->to)) == 0;
}

const char *
path_rules_map(LakeArena *arena, const LakePathRules *rules, const char *location)
{
	const char *path = location_path(arena, location);
	const LakePathMap *best = NULL;
	size_t		best_len = 0;

	for (int i = 0; i < rules->map_count; i++)
	{
		const LakePathMap *map = &rules->maps[i];
		size_t		len = strlen(map->from);

		if (!path_is_below(path, map->from) ||
			(best != NULL && len <= best_len) ||
			strcmp(bucket_of(arena, location), map->bucket) != 0)
			continue;
		best = map;
		best_len = len;
	}
	if (best == NULL || is_mapped_already(arena, best, location, path))
		return location;
	return lake_printf(arena, "%s%s", best->to, path + best_len);
}

static void
add_candidate(const LakePathRules *rules, PathCandidates *candidates, char *path)
{
	if (is_allowed(rules, path) &&
		(candidates->count == 0 || strcmp(candidates->paths[0], path) != 0))
		candidates->paths[candidates->count++] = path;
}

/*
 * Adds the literal path and, for a URI, the percent-decoded one.  Each is checked on
 * its own: the directory of a partition can have an escaped "/../" in its name.
 */
static void
add_local_candidates(LakeArena *arena, const LakePathRules *rules,
					 const char *path, bool is_uri, PathCandidates *candidates)
{
	add_candidate(rules, candidates, normalize_path(arena, path));
	if (is_uri && strchr(path, '%') != NULL)
		add_candidate(rules, candidates, normalize_path(arena, text_percent_decode(arena, path)));
}

static void
add_object_candidates(LakeArena *arena, const LakePathRules *rules,
					  const char *location, const char *key,
					  PathCandidates *candidates)
{
	char	   *literal = lake_printf(arena, "%s%s/",
									  location_root(arena, location), key);

	/* A server or proxy could resolve dots to a key outside of the prefix. */
	if (strstr(literal, "/../") == NULL && strstr(literal, "/./") == NULL)
		add_candidate(rules, candidates, trim_slashes(arena, literal));
	add_candidate(rules, candidates, location_normalize(arena, location));
}

void
path_rules_check(LakeArena *arena, const LakePathRules *rules,
				 const char *location, const char *mapped,
				 PathCandidates *candidates)
{
	char		allowed[PATH_MAX];
	LocationParts original;
	LocationParts parts;

	if (strlen(location) >= MAX_LOCATION)
		lake_throw(LAKE_ERROR_LIMIT,
				   "location of %zu bytes is too long: \"%.100s...\"",
				   strlen(location), location);
	split_location(location, &original);
	split_location(mapped, &parts);
	candidates->count = 0;
	if (has_scheme(&parts, "file"))
		add_local_candidates(arena, rules, local_path(mapped, &parts),
							 original.scheme != NULL, candidates);
	else if (parts.authority_len > 0)
		add_object_candidates(arena, rules, mapped, parts.path, candidates);
	if (candidates->count == 0)
		lake_throw_hint(LAKE_ERROR_DENIED,
						rules->hint != NULL ? rules->hint :
						"Add its directory to the server's option allowed_locations, or map it with path_map.",
						"location \"%s\" is outside the allowed directories: %s",
						location,
						path_rules_describe(rules, allowed, sizeof allowed));
}

const char *
location_name(const char *location)
{
	const char *slash = strrchr(location, '/');

	return slash == NULL ? location : slash + 1;
}

char *
location_parent(LakeArena *arena, const char *location)
{
	const char *slash = strrchr(location, '/');

	return lake_strndup(arena, location,
						slash == NULL ? 0 : (size_t) (slash - location));
}

static int
count_local(const LakePathRules *rules)
{
	int			count = 0;

	for (int i = 0; i < rules->allowed_count; i++)
		count += location_has_scheme(rules->allowed[i], "file");
	return count;
}

bool
path_rules_have_local(const LakePathRules *rules)
{
	return count_local(rules) > 0;
}

bool
path_rules_have_remote(const LakePathRules *rules)
{
	return count_local(rules) < rules->allowed_count;
}
