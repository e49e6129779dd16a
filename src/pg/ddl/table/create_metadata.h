/*
 * Writing the first metadata file and the catalog entry of a new lake table.
 */
#ifndef LAKE_CREATE_METADATA_H
#define LAKE_CREATE_METADATA_H

#include "utils/relcache.h"

#include "pg/cleanup/recorded_directories.h"
#include "table/changes.h"

/* Parsed creation options.  Strings are UTF-8, or NULL if not specified. */
typedef struct CreateRequest
{
	Oid			relid;			/* the foreign table */
	Oid			role;			/* must be allowed to map the server's tables */
	bool		create_if_missing;
	bool		must_be_new;	/* is an existing lake table an error? */
	bool		is_placed;		/* did we choose the option "location"? */
	bool		has_options;	/* was any option below specified? */
	const char *partition_by;
	const char *sort_by;
	const char *location;
	int			format_version; /* 0 if not specified */
	int			property_count; /* number of key/value pairs */
	const KeyValue *properties;
	bool		is_batched;		/* see upload_batch.h */
} CreateRequest;

/*
 * Raises 42501 if a role may not have these names turned into a location.  Whoever creates a table
 * for another role, under names that it has chosen, must call this first.
 */
extern void create_table_check_names(Oid server_oid, Oid role, const char *name_space,
									 const char *table);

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
 * Creates the lake table of a locked foreign table with TableFormat.copy, in the source's catalog.
 * Stores a list of table options, which must name it, and records it as managed.  Returns its
 * palloc'd metadata.  The caller must check privileges, and must keep the version's files.
 */
extern const LakeTable *create_table_copy(Oid relid, List *stored, const LakeRelation *source,
										  const LakeVersion *version);

/* Validates the definition and location, and creates the lake table.  Returns its UUID. */
extern const char *create_new_table(Relation rel, const CreateRequest *request,
									const LakeServerOptions *server,
									const LakeTableOptions *options);

/* Like create_new_table(), for a supplied definition. */
extern const char *create_supplied_table(Relation rel, const CreateRequest *request,
										 const SuppliedTable *supplied);

/*
 * Derives a lake schema for a format version from the stored columns, without field ids.  A
 * restored table gets no defaults, and its columns may declare any ids.
 */
extern LakeSchema *creation_make_schema(LakeArena *arena, Relation rel, const TableFormat *format,
										int version, bool is_restored);

/* Makes the key's columns the identifier fields, whose ids will follow the column order. */
extern void creation_add_identifiers(LakeSchema *schema, Relation rel, const char *primary_key);

/* Adds the recorded types of the columns to the properties of a new table. */
extern void creation_add_recorded_types(TableCreation *creation, TupleDesc desc);

/* Returns the location for a new table, or NULL if a server will choose it. */
extern const char *creation_default_location(Catalog *catalog, TableIdent ident);

/* Returns a copy of a location in arena, without trailing slashes. */
extern const char *creation_trim_slashes(LakeArena *arena, const char *location);

#endif							/* LAKE_CREATE_METADATA_H */
