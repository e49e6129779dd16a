/*
 * Presets for the services that implement the Iceberg REST protocol.
 *
 * A catalog's configuration does not tell everything that it will refuse.  Without this
 * table, a user would find out at COMMIT, after all the work had been done.  Everything
 * that we know about a particular service belongs here, and doc/services.md describes it.
 */
#include <string.h>
#include <strings.h>

#include "catalogs/rest/rest_service.h"
#include "io/aws/aws_service.h"
#include "io/http/url.h"
#include "table/stored_keys.h"

#define BOTH_DELEGATIONS "vended-credentials,remote-signing"

/* The service compacts tables and deletes their old metadata files. */
#define SELF_MAINTAINED \
	{PROPERTY_MAINTENANCE, NULL}, \
	{"write.metadata.delete-after-commit.enabled", NULL}, \
	{"write.metadata.previous-versions-max", NULL}

static const KeyValue managed_tables[] = {SELF_MAINTAINED, {0}};

/* Databricks cannot read position delete files, and chooses the codec itself. */
static const KeyValue unity_tables[] = {
	SELF_MAINTAINED,
	{"write.delete.mode", NULL},
	{"write.update.mode", NULL},
	{"write.merge.mode", NULL},
	{"write.parquet.compression-codec", NULL},
	{0}
};

const RestService rest_services[] = {
	{
		"s3tables", "Amazon S3 Tables",
		REST_MANAGES_STORAGE | REST_TABLE_BUCKETS | REST_NEEDS_PURGE | REST_NO_NESTING |
		REST_NO_REGISTER | REST_NO_TRANSACTIONS,
		.aws_name = "s3tables",
		.defaults = {{"rest.access-delegation", "none"}},
		.table_defaults = managed_tables
	},
	{
		"glue", "the REST endpoint of AWS Glue",
		REST_NEEDS_LOCATION | REST_NO_NESTING | REST_NO_PURGE | REST_NO_RENAME |
		REST_NO_TRANSACTIONS,
		.aws_name = "glue"
	},
	{
		"unity", "Unity Catalog",
		REST_MANAGES_STORAGE | REST_DISABLES_GC | REST_ONE_SNAPSHOT | REST_NO_NESTING |
		REST_NO_POSITION_DELETES | REST_NO_TRANSACTIONS,
		.defaults = {{"oauth2-server-uri", "{origin}/oidc/v1/token"}, {"scope", "all-apis"}},
		.table_defaults = unity_tables
	},
	{
		"snowflake", "Snowflake Horizon Catalog",
		REST_MANAGES_STORAGE | REST_NO_TAGS | REST_NO_TRANSACTIONS | REST_NO_VIEWS,
		.table_defaults = managed_tables
	},
	{
		"onelake", "OneLake", REST_NO_NESTING | REST_NO_TRANSACTIONS,
		.defaults = {
			{"uri", "https://onelake.table.fabric.microsoft.com/iceberg"},
			{"rest.auth.type", "azure"}
		}
	},
	{
		"biglake", "BigLake metastore", REST_NO_RENAME | REST_NO_TRANSACTIONS,
		.defaults = {
			{"uri", "https://biglake.googleapis.com/iceberg/v1/restcatalog"},
			{"rest.auth.type", "google"},
			{"header.x-goog-user-project", "{gcs.user-project}"}
		}
	},
	{"r2", "R2 Data Catalog", .defaults = {{"client.region", "auto"}}},
	{"polaris", "Apache Polaris", .defaults = {{"scope", "PRINCIPAL_ROLE:ALL"}}},
	{
		"lakekeeper", "Lakekeeper",
		.defaults = {{"scope", "lakekeeper"}, {"rest.access-delegation", BOTH_DELEGATIONS}}
	},
	{"gravitino", "Apache Gravitino", .traits = REST_NO_TRANSACTIONS},
	{
		"nessie", "Nessie", REST_ONLY_MAIN,
		.defaults = {{"rest.access-delegation", BOTH_DELEGATIONS}}
	},
	{.title = "the REST catalog"}
};

const RestService *
rest_service_find(const char *name)
{
	const RestService *service = rest_services;

	while (service->name != NULL && (name == NULL || strcmp(service->name, name) != 0))
		service++;
	return service;
}

/* The names of headers are case-insensitive. */
static void
set_default(Properties *properties, const char *key, const char *value)
{
	for (int i = 0; i < properties->count; i++)
	{
		if (strcasecmp(properties->items[i].key, key) == 0)
			return;
	}
	properties_set(properties, key, value);
}

/*
 * Replaces the "{key}" with which a default may begin, or returns NULL if that property is
 * not set.  "{origin}" is the scheme, host and port of the catalog.
 */
static const char *
expand(const Properties *properties, const char *text)
{
	LakeArena  *arena = properties->arena;
	const char *end = strchr(text, '}');
	const char *key;
	const char *value;

	if (text[0] != '{')
		return text;
	key = lake_strndup(arena, text + 1, (size_t) (end - text - 1));
	value = properties_get(properties, strcmp(key, "origin") == 0 ? "uri" : key);
	if (value != NULL && strcmp(key, "origin") == 0)
	{
		const char *host = strstr(value, "://") + 3;

		value = lake_strndup(arena, value, (size_t) (host - value) + strcspn(host, "/"));
	}
	return value == NULL ? NULL : lake_printf(arena, "%s%s", value, end + 1);
}

/* Returns the region in "arn:partition:service:region:...", or NULL. */
static const char *
region_of_arn(LakeArena *arena, const char *arn)
{
	size_t		len;

	if (arn == NULL || strncmp(arn, "arn:", 4) != 0)
		return NULL;
	for (int i = 0; i < 3 && arn != NULL; i++)
		arn = strchr(arn + 1, ':');
	len = arn == NULL ? 0 : strspn(++arn, "abcdefghijklmnopqrstuvwxyz0123456789-");
	return len > 0 && arn[len] == ':' ? lake_strndup(arena, arn, len) : NULL;
}

static void
apply_aws(Properties *properties, const char *name)
{
	LakeArena  *arena = properties->arena;
	const char *region;

	set_default(properties, "client.region",
				region_of_arn(arena, properties_get(properties, "warehouse")));
	set_default(properties, "rest.sigv4-enabled", "true");
	set_default(properties, "rest.signing-name", name);
	region = properties_get(properties, "client.region");
	if (region != NULL && properties_get(properties, "uri") == NULL)
		properties_set(properties, "uri",
					   url_join(arena, aws_default_endpoint(arena, name, region), "iceberg"));
}

void
rest_service_apply(Properties *properties)
{
	const RestService *service = rest_service_find(properties_get(properties, "rest.service"));

	if (service->aws_name != NULL)
		apply_aws(properties, service->aws_name);
	for (int i = 0; i < REST_MAX_DEFAULTS && service->defaults[i].key != NULL; i++)
		set_default(properties, service->defaults[i].key,
					expand(properties, service->defaults[i].value));
}
