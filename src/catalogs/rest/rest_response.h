/*
 * Parsing the responses of an Iceberg REST catalog.
 *
 * The names of responses are those of the REST catalog specification.  Results
 * are allocated in arena.  Unless noted otherwise, malformed input throws
 * CORRUPT.
 */
#ifndef LAKE_REST_RESPONSE_H
#define LAKE_REST_RESPONSE_H

#include "base/property_map.h"

#define REST_MAX_NAMESPACE_DEPTH 32

/* The parts of a CatalogConfig that we obey. */
typedef struct RestConfig
{
	const char *uri;			/* has the same origin as the configured one */
	const char *base_url;		/* uri, "/v1" and the prefix */
	const char *separator;		/* between namespace levels; percent-encoded */
	LakeJson   *endpoints;		/* array, or NULL for the default set */
	const Properties *storage;	/* defaults for the config of each table */
} RestConfig;

/* Merges a CatalogConfig with the client's properties, which include "uri". */
extern RestConfig rest_parse_config(LakeArena *arena, LakeBytes body,
									const Properties *client);

/* Is an endpoint, such as "GET /v1/{prefix}/namespaces", explicitly listed? */
extern bool rest_config_lists(const RestConfig *config, const char *endpoint);

/* A LoadTableResult or CommitTableResponse.  Only location is required. */
typedef struct RestTable
{
	const char *location;		/* of the metadata file */
	const char *metadata;		/* JSON text, not yet validated */
	LakeJson   *config;
	LakeJson   *credentials;	/* "storage-credentials" */
} RestTable;

/* Parses a response into arena.  Throws CORRUPT if it has no location. */
extern RestTable rest_parse_table(LakeArena *arena, LakeBytes body);

/* An IcebergErrorResponse or OAuthError.  Either member can be NULL. */
typedef struct RestError
{
	const char *type;
	const char *message;
} RestError;

/* Accepts any input, since a proxy's error page need not be JSON. */
extern RestError rest_parse_error(LakeArena *arena, LakeBytes body);

/*
 * Joins the levels of a Namespace with dots.  Returns NULL if a level is empty
 * or contains a dot, because a TableIdent cannot express that.
 */
extern const char *rest_parse_namespace(LakeArena *arena, LakeJson *levels);

/* Returns a copy of a JSON string, which must be valid UTF-8 without NULs. */
extern const char *rest_parse_string(LakeArena *arena, LakeJson *value,
									 const char *what);

#endif							/* LAKE_REST_RESPONSE_H */
