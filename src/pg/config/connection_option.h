/*
 * The server and user mapping options for object stores and remote catalogs,
 * and their translation to the properties that code outside src/pg reads.
 */
#ifndef LAKE_CONNECTION_OPTION_H
#define LAKE_CONNECTION_OPTION_H

#include "nodes/pg_list.h"

#include "base/property_map.h"

/* Determines how a value is validated and converted, and who may set it. */
typedef enum ConnectionOptionType
{
	OPTION_TEXT,				/* a single line */
	OPTION_WORD,				/* one of ConnectionOption.words */
	OPTION_BOOLEAN,
	OPTION_COUNT,				/* an integer between 1 and 100 */
	OPTION_DURATION,			/* such as "5s"; converted to milliseconds */
	OPTION_HOST_LABEL,			/* becomes part of a host name */
	OPTION_JSON,				/* a JSON object, passed on as text */
	OPTION_HEADERS,				/* a JSON object; the key is a prefix */
	OPTION_ENDPOINT,			/* a URL; see lakefdw.allowed_endpoints */
	OPTION_SERVICE,				/* a preset, which can imply a URL */
	OPTION_FILE,				/* requires pg_read_server_files */
	OPTION_AMBIENT				/* a Boolean that only superusers can enable */
} ConnectionOptionType;

typedef struct ConnectionOption
{
	const char *name;
	Oid			object;			/* system catalog of the owning object */
	const char *key;			/* name of the property */
	ConnectionOptionType type;
	const char *words;			/* valid values, as "a|b|c" */
	const char *catalogs;		/* those that accept it, or NULL for all */
	const char *needs;			/* one of these options must be set too */
	const char *excludes;		/* none of these options may be set */
} ConnectionOption;

/* All options.  The last entry has a NULL name. */
extern const ConnectionOption connection_options[];

/* Looks up an option of one kind of object; returns NULL if it is unknown. */
extern const ConnectionOption *connection_option_find(const char *name, Oid object);

/* Does the option affect which host receives the server's requests? */
extern bool connection_option_is_destination(const ConnectionOption *option);

/*
 * Validates the connection options in a list of DefElems, and checks that the
 * current user may set them.  Errors never show the values of a user mapping.
 */
extern void connection_options_validate(List *options, Oid object);

/* Raises an error if one of the options is meant for another kind of catalog. */
extern void connection_options_check_catalog(List *options, Oid object,
											 const char *catalog);

/* Returns the user mapping option that enables ambient credentials, or NULL. */
extern const char *connection_ambient_option(List *options);

/*
 * Raises an error if the role's user mapping cannot be used with its server,
 * which has this kind of catalog.  The validator sees only one of the two.
 */
extern void connection_check_mapping(Oid server_oid, Oid role, const char *catalog);

/*
 * Returns the properties of a server and of the role's user mapping, or else of
 * the PUBLIC mapping, in the current memory context.  A mapping is optional.
 * One that enables ambient credentials is ignored unless a superuser owns the
 * server.
 */
extern Properties *connection_properties(Oid server_oid, Oid role);

/* Do a server's options enable credential vending?  Its owner's mapping then acts as PUBLIC's. */
extern bool connection_vends(List *options);

/* Returns the URL of a REST catalog, given its server's options, or NULL if they imply none. */
extern const char *connection_catalog_uri(List *options);

/* Does the role have a user mapping with options, other than that for PUBLIC? */
extern bool connection_has_own_credentials(Oid server_oid, Oid role);

/*
 * Returns the option that corresponds to a property of Iceberg or PyIceberg, such as
 * "s3.endpoint", or NULL.  If there are several, prefers one of the given catalog.
 */
extern const ConnectionOption *connection_option_for_property(const char *name, Oid catalog);

#endif							/* LAKE_CONNECTION_OPTION_H */
