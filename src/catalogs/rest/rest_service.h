/*
 * Presets for the services that implement the Iceberg REST protocol.
 */
#ifndef LAKE_REST_SERVICE_H
#define LAKE_REST_SERVICE_H

#include "base/property_map.h"

/* The ways in which a service departs from the specification */
typedef enum RestTrait
{
	/* It deletes unused files itself, and does not let clients do so. */
	REST_MANAGES_STORAGE = 1 << 0,

	/*
	 * Each table has a bucket of its own, which clients reach with their own
	 * keys.
	 */
	REST_TABLE_BUCKETS = 1 << 1,

	/* The client must choose the location of a new table. */
	REST_NEEDS_LOCATION = 1 << 2,

	/* A table cannot be dropped without its files. */
	REST_NEEDS_PURGE = 1 << 3,

	/* A request can add only one snapshot. */
	REST_ONE_SNAPSHOT = 1 << 4,

	/*
	 * The only change to a ref is that a new snapshot becomes the head of
	 * main.
	 */
	REST_ONLY_MAIN = 1 << 5,

	/*
	 * It sets gc.enabled to false in every table, even if no files are
	 * shared.
	 */
	REST_DISABLES_GC = 1 << 6,

	/* These are refused, even if the service lists their endpoints. */
	REST_NO_NESTING = 1 << 7,	/* of namespaces */
	REST_NO_POSITION_DELETES = 1 << 8,
	REST_NO_PURGE = 1 << 9,
	REST_NO_REGISTER = 1 << 10,
	REST_NO_RENAME = 1 << 11,
	REST_NO_TAGS = 1 << 12,
	REST_NO_TRANSACTIONS = 1 << 13,
	REST_NO_VIEWS = 1 << 14,

	/* It signs requests only at the route that preceded Iceberg 1.12. */
	REST_OLD_SIGNER = 1 << 15
} RestTrait;

#define REST_MAX_DEFAULTS 6

typedef struct RestService
{
	const char *name;			/* value of the property "rest.service" */
	const char *title;			/* for messages */
	unsigned	traits;			/* RestTrait bits */
	const char *aws_name;		/* the AWS service to reach and sign for, or
								 * NULL */

	/* connection properties; "{key}" stands for the value of another one */
	KeyValue	defaults[REST_MAX_DEFAULTS];

	/* see Catalog.table_defaults */
	const KeyValue *table_defaults;
} RestService;

/* All presets.  The last entry has a NULL name. */
extern const RestService rest_services[];

/*
 * Returns the preset with this name.  For NULL or an unknown name, returns that of a
 * catalog which follows the specification.
 */
extern const RestService *rest_service_find(const char *name);

/*
 * Adds the defaults of the service that the property "rest.service" names, except those
 * that are set already or depend on one that is not.  Throws INVALID for a malformed
 * AWS region.
 */
extern void rest_service_apply(Properties *properties);

#endif							/* LAKE_REST_SERVICE_H */
