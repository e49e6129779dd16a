/*
 * Parsing the responses of Unity Catalog's Delta API.
 */
#include "base/json_writer.h"
#include "base/text.h"
#include "catalogs/rest/rest_response.h"
#include "catalogs/unity/unity_response.h"
#include "io/location.h"

#define RESPONSE "response of Unity Catalog"

/* Unless the catalog lists an operation, the Delta protocol prohibits it. */
static bool
allows_compaction(LakeJson *response)
{
	LakeJson   *allowed = json_find(response, "allowed-maintenance-operations");

	for (size_t i = 0; allowed != NULL && i < json_array_count(allowed, "operations"); i++)
	{
		if (strcmp((const char *) json_string(json_array_at(allowed, i), "operation").data,
				   "DATA_REORGANIZATION") == 0)
			return true;
	}
	return false;
}

/* The commits come newest first.  Their names begin with their versions. */
static RatifiedCommits
parse_ratified(LakeArena *arena, LakeJson *response, const char *table_id)
{
	LakeJson   *commits = json_find(response, "commits");
	size_t		count = commits == NULL ? 0 : json_array_count(commits, "commits");
	RatifiedCommits ratified = {
		.table_id = table_id,
		.allows_compaction = allows_compaction(response),
		.latest = json_get_int64(response, "latest-table-version"),
		.staged_count = count,
		.staged = lake_alloc_array(arena, count, sizeof(const char *))
	};

	for (size_t i = 0; i < count; i++)
		ratified.staged[count - 1 - i] =
			rest_parse_string(arena, json_get(json_array_at(commits, i), "file-name"), "file-name");
	return ratified;
}

UnityTable
unity_parse_table(LakeArena *arena, LakeBytes body)
{
	LakeJson   *response = json_parse(arena, body, RESPONSE);
	LakeJson   *metadata = json_get(response, "metadata");
	LakeJson   *properties = json_get(metadata, "properties");
	const char *location = rest_parse_string(arena, json_get(metadata, "location"), "location");
	UnityTable	table = {
		.id = rest_parse_string(arena, json_get(metadata, "table-uuid"), "table-uuid"),
		.location = location_normalize(arena, location),
		.is_uniform = json_find(response, "uniform") != NULL
	};

	if (strings_equal(json_find_string(properties, "delta.feature.catalogManaged"), "supported"))
	{
		table.kind = UNITY_CATALOG_MANAGED;
		table.ratified = parse_ratified(arena, response, table.id);
	}
	else if (strcmp(json_get_string(metadata, "table-type"), "EXTERNAL") != 0)
		table.kind = UNITY_PRIVATE_LOG;
	return table;
}

/* Renames the settings that Iceberg spells differently.  rest_grant.c filters the result. */
static void
convert_config(LakeArena *arena, LakeJson *config, int64_t expires_ms)
{
	static const struct
	{
		const char *key;
		const char *iceberg_key;
		const char *expiry_key;
	}			secrets[] = {
		{"s3.session-token", "s3.session-token", "s3.session-token-expires-at-ms"},
		{"azure.sas-token", "adls.sas-token", "adls.sas-token-expires-at-ms."},
		{"gcs.oauth-token", "gcs.oauth2.token", "gcs.oauth2.token-expires-at"}
	};

	for (size_t i = 0; i < sizeof secrets / sizeof *secrets; i++)
	{
		const char *secret = json_find_string(config, secrets[i].key);

		if (secret == NULL)
			continue;
		json_add_string(config, secrets[i].iceberg_key, lake_strdup(arena, secret));
		json_add_int(config, secrets[i].expiry_key, expires_ms);
	}
}

LakeJson *
unity_parse_credentials(LakeArena *arena, LakeBytes body, int64_t *expires_ms)
{
	LakeJson   *credentials = json_get(json_parse(arena, body, RESPONSE), "storage-credentials");

	*expires_ms = INT64_MAX;
	for (size_t i = 0; i < json_array_count(credentials, "storage-credentials"); i++)
	{
		LakeJson   *credential = json_array_at(credentials, i);
		int64_t		time_ms = INT64_MAX;

		lake_check_interrupts();
		(void) json_find_int64(credential, "expiration-time-ms", &time_ms);
		convert_config(arena, json_get(credential, "config"), time_ms);
		if (time_ms < *expires_ms)
			*expires_ms = time_ms < 0 ? 0 : time_ms;
	}
	return credentials;
}
