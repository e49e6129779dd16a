/*
 * Options of servers, foreign tables and columns: one table of them, the
 * validator, and readers.
 */
#ifndef LAKE_OPTION_H
#define LAKE_OPTION_H

#include "access/attnum.h"
#include "nodes/pg_list.h"

#include "io/location.h"
#include "table/catalog.h"
#include "table/format.h"

#define DEFAULT_CATALOG "hosted"

typedef struct LakeServerOptions
{
	List	   *all;			/* DefElems, for catalogs and stores */
	Oid			owner;			/* of the server */
	const char *catalog;		/* "hosted", "file" */
	const char *warehouse;		/* NULL: none */
	const char *allowed_locations;	/* comma list, NULL: none */
	const char *path_map;
	bool		mapping_by_usage;	/* mapping 'usage' */
	const char *catalog_schema; /* of a hosted catalog; "lake" */
	const char *catalog_name;	/* its key in the tables; "lake" */
} LakeServerOptions;

typedef struct LakeTableOptions
{
	const char *name_space;
	const char *table;
	const char *metadata_location;
	const char *path_map;
	LakeSelector selector;		/* of snapshot_id, as_of_timestamp, ref */
	const char *table_uuid;		/* that the field ids belong to, or NULL */
	bool		shares_schema;	/* schema_changes 'lake' */
} LakeTableOptions;

/* The table's name in its catalog; borrows from options. */
static inline TableIdent
options_ident(const LakeTableOptions *options)
{
	return (TableIdent) {options->name_space, options->table};
}

/* Return an option's value in UTF-8, or NULL if no DefElem has that name. */
extern const char *options_find(List *options, const char *name);

/* Raise 22023 unless value is one of words, which have the form "a|b|c". */
extern void options_check_word(const char *name, const char *value,
							   const char *words);

/*
 * Validate the options of an object of the given system catalog, apart from the
 * checks that registry_validate_server() makes.
 */
extern void options_validate(List *options, Oid catalog);

/* strings are UTF-8, in the current memory context */
extern void options_get_server(Oid server_oid, LakeServerOptions *options);
extern void options_get_table(Oid relid, LakeTableOptions *options);

/*
 * The version that DefElems named snapshot_id, as_of_timestamp or ref ask for;
 * throws 22023 for two of them, and as selector.c does for their values.
 */
extern void options_get_selector(List *options, LakeSelector *selector);

/*
 * Properties in a jsonb object: count names and values, in turn, in UTF-8.  Throws
 * 22023 for other values than strings.
 */
extern const char **properties_from_json(Datum properties, int *count);

/*
 * Validates count table properties (key, value, ...) that a user sets.  Throws
 * 22023 for an invalid value, 0A000 for an unsupported property or a read-only
 * format, and 42501 if a property names a directory and the current user may not
 * write server files.
 */
extern void properties_check(const TableFormat *format, int count,
							 const char *const *pairs);

/* column_name (NULL) and field_id (-1) of an attribute */
extern void options_get_column(Oid relid, AttrNumber attnum,
							   const char **column_name, int32 *field_id);

/* Like options_get_table and options_get_column, for lists of DefElems. */
extern void options_parse_table(List *list, LakeTableOptions *options);
extern void options_parse_column(List *list, const char **column_name,
								 int32 *field_id);

/* finds the candidate that wanted was probably meant to be */
typedef struct NearMatch
{
	const char *wanted;
	const char *best;			/* borrowed candidate; NULL: none is near */
	int			distance;		/* of best, in edits */
} NearMatch;

extern void near_match_init(NearMatch *match, const char *wanted);
extern void near_match_consider(NearMatch *match, const char *candidate);

/* allows each location of a comma-separated list; throws INVALID */
extern void options_allow_list(LakeArena *arena, LakePathRules *rules,
							   const char *list);

#endif							/* LAKE_OPTION_H */
