/*
 * The storage endpoints that a REST catalog names.
 */
#include <string.h>

#include "base/text.h"
#include "catalogs/rest/rest_endpoint.h"
#include "io/aws/aws_service.h"
#include "io/http/url.h"
#include "io/location.h"
#include "io/s3/s3_bucket.h"

#define DEFAULT_AWS_DOMAIN "amazonaws.com"

/* Iceberg's Java library takes an account's endpoint from this setting, followed by its name. */
#define ACCOUNT_ENDPOINT "adls.connection-string."

static const struct
{
	const char *scheme;
	const char *key;
	const char *hint;
}			services[] = {
	{"s3", "s3.endpoint", "Set the server's option endpoint to the URL of that service."},
	{"abfss", "adls.endpoint",
	"Set the server's options azure_account and azure_endpoint for that service."},
	{"gs", "gcs.service.host", "Set the server's option gcs_endpoint to the URL of that service."},
};

#define SERVICE_COUNT (sizeof services / sizeof *services)

/* Returns the domain of "s3.amazonaws.com", "s3.REGION.DOMAIN" or one of its variants, or NULL. */
static const char *
find_aws_domain(LakeArena *arena, const char *host)
{
	static const char *const starts[] = {
		"s3.dualstack.", "s3-fips.dualstack.", "s3-fips.", "s3.", "s3-"
	};

	for (size_t i = 0; i < sizeof starts / sizeof *starts; i++)
	{
		if (strncmp(host, starts[i], strlen(starts[i])) == 0)
		{
			const char *rest = host + strlen(starts[i]);
			const char *region = lake_strndup(arena, rest, strcspn(rest, "."));
			const char *domain = aws_region_domain(region);

			if (strcmp(rest, DEFAULT_AWS_DOMAIN) == 0)
				return rest;
			if (domain == NULL || strcmp(rest, lake_printf(arena, "%s.%s", region, domain)) != 0)
				return NULL;
			return domain;
		}
	}
	return NULL;
}

/* Does a setting say no more than that the files are where its service looks by default? */
static bool
is_public(LakeArena *arena, const char *key, const char *endpoint)
{
	const char *domain;
	Url			url;

	if (!url_parse(arena, endpoint, &url))
		return endpoint[0] == '\0';
	if (strcmp(key, "s3.endpoint") == 0)
		return strings_equal(find_aws_domain(arena, url.host), DEFAULT_AWS_DOMAIN);
	if (strcmp(key, "gcs.service.host") == 0)
		return strcmp(url.host, "storage.googleapis.com") == 0;
	domain = url.host + strcspn(url.host, ".");
	return strcmp(domain, ".blob.core.windows.net") == 0 ||
		strcmp(domain, ".dfs.core.windows.net") == 0 ||
		strcmp(domain, ".blob.fabric.microsoft.com") == 0 ||
		strcmp(domain, ".dfs.fabric.microsoft.com") == 0;
}

/* Is it an S3 endpoint in the AWS partition of the region that the server's options name? */
static bool
is_own_partition(LakeArena *arena, const char *endpoint, const Properties *base)
{
	Url			url;
	const char *domain = url_parse(arena, endpoint, &url) ? find_aws_domain(arena, url.host) : NULL;

	return domain != NULL && strings_equal(domain, aws_region_domain(s3_configured_region(base)));
}

const char *
rest_azure_host(LakeArena *arena, const char *location)
{
	const char *at = strchr(location_root(arena, location), '@');

	return at != NULL && location_has_scheme(location, "abfss") ? at + 1 : NULL;
}

const char *
rest_endpoint_of_account(LakeArena *arena, const Properties *settings, const char *location)
{
	const char *host = rest_azure_host(arena, location);
	const char *key;
	const char *endpoint;
	const char *service;
	Url			url;

	if (host == NULL)
		return NULL;
	key = lake_printf(arena, ACCOUNT_ENDPOINT "%s", host);
	endpoint = properties_get(settings, key);
	if (endpoint == NULL)
		endpoint = properties_get(settings, lake_printf(arena, ACCOUNT_ENDPOINT "%.*s",
														(int) strcspn(host, "."), host));
	if (endpoint == NULL || !url_parse(arena, endpoint, &url) || is_public(arena, key, endpoint))
		return NULL;
	service = strstr(endpoint, ".dfs.");
	return service == NULL ? endpoint :
		lake_printf(arena, "%.*s.blob.%s", (int) (service - endpoint), endpoint,
					service + strlen(".dfs."));
}

/* Adds the endpoints in one set of settings to found. */
static void
add_endpoints(Properties *found, const Properties *settings, const RestTable *table)
{
	LakeArena  *arena = found->arena;
	const char *account = table == NULL ? NULL :
		rest_endpoint_of_account(arena, settings, location_normalize(arena, table->location));

	if (account != NULL)
		properties_set(found, "adls.endpoint", account);
	for (size_t i = 0; i < SERVICE_COUNT; i++)
	{
		const char *endpoint = properties_get(settings, services[i].key);

		if (endpoint != NULL && !is_public(arena, services[i].key, endpoint))
			properties_set(found, services[i].key, endpoint);
	}
}

Properties *
rest_endpoints_find(LakeArena *arena, const RestTable *table, const Properties *defaults)
{
	Properties *found = properties_create(arena);
	Properties *settings = properties_copy(arena, defaults);
	LakeJson   *credentials = table == NULL ? NULL : table->credentials;
	size_t		count = credentials == NULL ? 0 :
		json_array_count(credentials, "storage-credentials");

	properties_overlay_json(settings, table == NULL ? NULL : table->config);
	add_endpoints(found, settings, table);
	for (size_t i = 0; i < count; i++)
	{
		lake_check_interrupts();
		settings = properties_create(arena);
		properties_overlay_json(settings, json_find(json_array_at(credentials, i), "config"));
		add_endpoints(found, settings, table);
	}
	return found;
}

bool
rest_endpoint_is_default(const Properties *base, const char *path)
{
	for (size_t i = 0; i < SERVICE_COUNT; i++)
	{
		if (location_has_scheme(path, services[i].scheme))
			return properties_get(base, services[i].key) == NULL;
	}
	return false;
}

/* The message shows only the host and port, because the rest of a URL can contain secrets. */
void
rest_endpoints_check(LakeArena *arena, const Properties *endpoints, const Properties *base,
					 const char *path)
{
	for (size_t i = 0; i < SERVICE_COUNT; i++)
	{
		const char *endpoint = properties_get(endpoints, services[i].key);
		Url			url;

		if (endpoint == NULL || !location_has_scheme(path, services[i].scheme) ||
			properties_get(base, services[i].key) != NULL ||
			(location_has_scheme(path, "s3") && is_own_partition(arena, endpoint, base)))
			continue;
		lake_throw_hint(LAKE_ERROR_DENIED, services[i].hint,
						"cannot use the user mapping's credentials for \"%s\" because only the REST catalog names its storage endpoint%s",
						location_root(arena, path),
						url_parse(arena, endpoint, &url) ?
						lake_printf(arena, " (%s)", url.authority) : "");
	}
}
