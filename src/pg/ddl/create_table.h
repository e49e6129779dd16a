/*
 * Creation of lake tables by CREATE FOREIGN TABLE with create_if_missing.
 */
#ifndef LAKE_CREATE_TABLE_H
#define LAKE_CREATE_TABLE_H

#include "nodes/primnodes.h"

#include "pg/cleanup/recorded_directories.h"

/* Is this one of the options that only CREATE FOREIGN TABLE accepts? */
extern bool is_creation_option(List *options, const char *name);

/* Returns a copy of a list of DefElems without the creation options. */
extern List *without_creation_options(List *options);

/*
 * Acts on the creation options of a new foreign table and removes them:
 * creates the lake table, or raises 42P07 if it exists with other settings.
 * Returns whether create_if_missing was set.
 */
extern bool create_lake_table(Oid relid);

/*
 * Raises 42501 if a role may not have these names turned into a location.  Whoever creates a table
 * for another role, under names that it has chosen, must call this first.
 */
extern void create_table_check_names(Oid server_oid, Oid role, const char *name_space,
									 const char *table);

/*
 * Makes create_lake_table() raise 42P07 rather than map an existing lake table for
 * the foreign table of this schema-qualified name.  Returns the previous setting,
 * which the caller must restore, even after an error.
 */
extern const RangeVar *create_table_require_new(const RangeVar *relation);

/* A new table of a hosted catalog, as another engine has defined it */
typedef struct SuppliedTable
{
	LakeServerOptions server;
	LakeTableOptions entry;		/* only the names are set */
	const TableUpdates *updates;
	const LakeTable *table;		/* their result */
	bool		is_placed;		/* have we chosen its location and UUID? */
	bool		has_files;		/* may the engine have written some already? */
} SuppliedTable;

/*
 * Checks its names, properties and directories as CREATE TABLE would, and returns a palloc'd
 * description.  The caller must check USAGE on the server.
 */
extern CleanupTable *create_table_check_supplied(const SuppliedTable *supplied);

/*
 * Makes create_lake_table() use this definition for the entry that it names.  The caller must
 * then pass NULL, even after an error.
 */
extern void create_table_supply(const SuppliedTable *supplied);

/*
 * Creates the lake table of a locked foreign table with TableFormat.copy, in the source's catalog.
 * Stores a list of table options, which must name it, and records it as managed.  Returns its
 * palloc'd metadata.  The caller must check privileges, and must keep the version's files.
 */
extern const LakeTable *create_table_copy(Oid relid, List *stored, const LakeRelation *source,
										  const LakeVersion *version);

typedef enum PlaceholderCause
{
	PLACEHOLDER_RESTORED,		/* the foreign table is new */
	PLACEHOLDER_COLUMN_CHANGED, /* by a later step of the dump */
	PLACEHOLDER_SERVER_CHANGED
} PlaceholderCause;

/*
 * Gives a foreign table that a dump has just created a placeholder, if its lake table is
 * missing from the hosted catalog.  The other causes only renew a placeholder that the foreign
 * table has defined.  Accesses no storage, and does nothing if that is not possible.
 */
extern void create_placeholder(Oid relid, PlaceholderCause cause);

#endif							/* LAKE_CREATE_TABLE_H */
