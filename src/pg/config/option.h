/*
 * Validation and parsing of server, foreign table and column options.
 *
 * Returned strings are in UTF-8.  They are allocated in the current memory
 * context or borrowed from the option list.  Options that are not set and
 * have no default are NULL.
 */
#ifndef LAKE_OPTION_H
#define LAKE_OPTION_H

#include "access/attnum.h"
#include "nodes/pg_list.h"

#include "io/location.h"
#include "pg/config/option_value.h"
#include "table/catalog.h"
#include "table/format.h"

#define DEFAULT_CATALOG "hosted"

typedef struct LakeServerOptions
{
	List	   *all;			/* DefElems, for catalogs and stores */
	Oid			oid;			/* the foreign server */
	Oid			user;			/* role whose user mapping applies */
	Oid			owner;			/* owner of the foreign server */
	const char *catalog;		/* catalog kind, e.g.  "hosted" or "file" */
	const char *warehouse;		/* root location of the tables, or a name that
								 * a remote catalog resolves */
	const char *allowed_locations;	/* comma-separated list */
	const char *path_map;
	bool		mapping_by_usage;	/* is option "mapping" set to "usage"? */
	const char *catalog_schema; /* schema of a hosted catalog's tables */
	const char *catalog_name;	/* the catalog's key in those tables */
} LakeServerOptions;

typedef struct LakeTableOptions
{
	const char *name_space;
	const char *table;
	const char *metadata_location;
	const char *format;			/* set if the table is addressed by path */
	const char *location;		/* that path */
	int			sample_files;	/* files from which a schema is inferred */
	bool		read_optimized; /* ignore changes that are not compacted? */
	const char *lock_provider;	/* for formats whose writers share a lock */
	const char *lock_path;
	const char *timeline_time_zone;
	const char *path_map;
	LakeSelector selector;		/* from snapshot, as_of or ref */
	const char *table_uuid;		/* table that the field IDs refer to */
	const char *primary_key;	/* see primary_key_parse() */
	bool		enforces_key;
	bool		shares_schema;	/* is "schema_changes" set to "lake"? */
	bool		is_managed;		/* only a claim; see managed_is_recorded() */
	Oid			relid;			/* the foreign table, if known */
} LakeTableOptions;

/*
 * The table's name in its catalog; borrows from options.  As in Spark, the name of a
 * table that is addressed by path consists of its format and location.
 */
static inline TableIdent
options_ident(const LakeTableOptions *options)
{
	return (TableIdent) {options->name_space, options->table};
}

/* The table's path or metadata file, or NULL if it is in the server's catalog. */
static inline const char *
options_path(const LakeTableOptions *options)
{
	return options->location != NULL ? options->location : options->metadata_location;
}

/* Returns the table's path or qualified name, for display. */
extern const char *options_table_name(const LakeTableOptions *options);

/* Validates a location to read from, and the privilege to name it. */
extern void options_check_location(const char *name, const char *value);

/*
 * Validates the options of an object of the given system catalog, apart from the
 * checks that registry_validate_server() makes.
 */
extern void options_validate(List *options, Oid catalog);

/* Fetches the options of a foreign server, for use by the current user. */
extern void options_get_server(Oid server_oid, LakeServerOptions *options);

/* Fetches the options of a foreign table. */
extern void options_get_table(Oid relid, LakeTableOptions *options);

/*
 * Builds a selector from the option snapshot, as_of or ref.
 * Raises an error if more than one is set or if the value is invalid.
 */
extern void options_get_selector(List *options, LakeSelector *selector);

/*
 * Converts a jsonb object to a palloc'd array of properties,
 * and sets *count to the number of pairs.  Raises an error unless the argument
 * is an object whose values are all strings.
 */
extern KeyValue *properties_from_json(Datum properties, int *count);

/*
 * Raises 42501 unless the current user may choose a local directory for a table,
 * where other tables' files might be.  kind is "option" or "property".
 */
extern void options_check_write_role(const char *kind, const char *name);

/*
 * Validates count table properties that a user sets, or removes if their values are NULL.  table is
 * NULL if it is being created.  Throws 22023 for an invalid name or value, and 0A000 for an
 * unsupported property or a read-only format.  Call access_check_properties() first.
 */
extern void properties_check(const TableFormat *format, const LakeTable *table, int count,
							 const KeyValue *pairs);

/* Fetches a column's options.  *field_id is -1 if that option is not set. */
extern void options_get_column(Oid relid, AttrNumber attnum,
							   const char **column_name, int32 *field_id);

/* Extracts foreign table options from a list of DefElems. */
extern void options_parse_table(List *list, LakeTableOptions *options);

/*
 * The same, but leaves out the selector.  Unlike that function, this raises no error for a time
 * that is invalid under the current DateStyle.
 */
extern void options_parse_identity(List *list, LakeTableOptions *options);

/* Extracts column options from a list; *field_id is -1 if it is not set. */
extern void options_parse_column(List *list, const char **column_name,
								 int32 *field_id);

/*
 * Adds each location of a comma-separated list to the allowed locations in
 * rules, allocating in arena.  Throws INVALID for a malformed location.
 */
extern void options_allow_list(LakeArena *arena, LakePathRules *rules,
							   const char *list);

/* Returns a time zone's current offset in seconds east of UTC.  Raises 22023 if it is unknown. */
extern int	options_zone_offset(const char *name);

#endif							/* LAKE_OPTION_H */
