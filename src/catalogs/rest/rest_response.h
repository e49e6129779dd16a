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
#include "table/catalog.h"

#define REST_MAX_NAMESPACE_DEPTH 32

/* The parts of a CatalogConfig that we obey. */
typedef struct RestConfig
{
	const char *uri;			/* has the same origin as the configured one */
	const char *base_url;		/* uri, "/v1" and the prefix */
	const char *separator;		/* between namespace levels; percent-encoded */
	unsigned	traits;			/* RestTrait bits that its endpoints imply */
	int64_t		key_lifetime_ms;	/* of an Idempotency-Key; 0 if unsupported */
	const Properties *storage;	/* defaults for the config of each table */
} RestConfig;

/* Merges a CatalogConfig with the client's properties, which include "uri". */
extern RestConfig rest_parse_config(LakeArena *arena, LakeBytes body,
									const Properties *client);

/* A LoadTableResult or CommitTableResponse.  Only location is required. */
typedef struct RestTable
{
	const char *location;		/* of the metadata file */
	const char *metadata;		/* JSON text, not yet validated; NULL if the
								 * file has to be read instead */
	LakeJson   *config;
	LakeJson   *credentials;	/* "storage-credentials" */
	LakeJson   *signing;		/* "remote-signing-config" */
	bool		is_restricted;	/* do "read-restrictions" filter or mask rows? */
} RestTable;

/* Parses a response into arena.  Throws CORRUPT if it has no location. */
extern RestTable rest_parse_table(LakeArena *arena, LakeBytes body);

/* Returns only the location of such a response, or NULL if it is malformed. */
extern const char *rest_parse_location(LakeArena *arena, LakeBytes body);

/* Returns the property "location" of a GetNamespaceResponse, or NULL if it has no valid one. */
extern const char *rest_parse_namespace_location(LakeArena *arena, LakeBytes body);

/* An IcebergErrorResponse or OAuthError.  Either member can be NULL. */
typedef struct RestError
{
	const char *type;
	const char *message;
} RestError;

/* Accepts any input, since a proxy's error page need not be JSON. */
extern RestError rest_parse_error(LakeArena *arena, LakeBytes body);

/*
 * Joins the levels of a Namespace with dots.  Returns NULL if it is malformed, or if a
 * TableIdent cannot express it, as when a level contains a dot.
 */
extern const char *rest_parse_namespace(LakeArena *arena, LakeJson *levels);

/* Parses a TableIdentifier.  Likewise, its name is NULL unless we can address the table. */
extern TableIdent rest_parse_identifier(LakeArena *arena, LakeJson *identifier);

/* Can a URL express the name of a table?  A server would resolve ".." to another resource. */
extern bool rest_is_valid_name(const char *name);

/* Returns a copy of a JSON string, which must be valid UTF-8 without NULs. */
extern const char *rest_parse_string(LakeArena *arena, LakeJson *value,
									 const char *what);

#endif							/* LAKE_REST_RESPONSE_H */
