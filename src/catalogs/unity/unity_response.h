/*
 * Parsing the responses of Unity Catalog's Delta API.
 *
 * The names of responses are those of its specification, api/delta.yaml.  Results are allocated
 * in arena, and malformed input throws CORRUPT.
 */
#ifndef LAKE_UNITY_RESPONSE_H
#define LAKE_UNITY_RESPONSE_H

#include "base/json.h"
#include "delta/log/ratified_commits.h"

/* Who decides which commit gets a version */
typedef enum UnityKind
{
	UNITY_EXTERNAL,				/* the table's log */
	UNITY_CATALOG_MANAGED,		/* the catalog */
	UNITY_PRIVATE_LOG			/* the log, but only the service may write it */
} UnityKind;

/* The parts of a DeltaLoadTableResponse that we use.  The log has the rest. */
typedef struct UnityTable
{
	const char *id;
	const char *location;		/* normalized */
	UnityKind	kind;
	bool		is_uniform;		/* does it also have Iceberg metadata? */
	RatifiedCommits ratified;	/* if catalog-managed; without storage, and
								 * not yet checked by ratified_encode() */
} UnityTable;

extern UnityTable unity_parse_table(LakeArena *arena, LakeBytes body);

/*
 * Converts a DeltaCredentialsResponse to the "storage-credentials" of an Iceberg catalog.  Sets
 * *expires_ms to the Unix time at which the first of them expires, or to INT64_MAX.
 */
extern LakeJson *unity_parse_credentials(LakeArena *arena, LakeBytes body, int64_t *expires_ms);

#endif							/* LAKE_UNITY_RESPONSE_H */
