/*
 * IMPORT FOREIGN SCHEMA, and CREATE FOREIGN TABLE without columns.
 */
#ifndef LAKE_IMPORT_H
#define LAKE_IMPORT_H

#include "foreign/foreign.h"
#include "nodes/parsenodes.h"

#include "pg/config/option.h"
#include "table/catalog.h"
#include "table/format.h"

#define IMPORT_VIEW_REASON "views of other engines cannot be read"

/* A lake table to import, and the foreign table to create for it. */
typedef struct ImportTarget
{
	struct Import *import;		/* private to import.c */
	Oid			server_oid;
	const char *server_name;
	const char *name_space;		/* in the database's encoding */
	const char *name;			/* in the database's encoding */
	const char *local_name;
	bool		is_view;
	const char *format;			/* set if the table is addressed by path */
	const char *location;		/* that path, in UTF-8 */
	List	   *version;		/* time travel options, as DefElems */
	const char *uuid;			/* the required import_uuid(), or NULL for any */
	List	   *limits;			/* SeenColumns whose hidden fields are omitted */
	const LakeTable *table;		/* set by import_open(); else NULL */
	const LakeSchema *schema;	/* likewise */
} ImportTarget;

/* Lists a namespace, in the current memory context.  Raises 3F000 if it is missing. */
extern CatalogEntry *import_list(Catalog *catalog, const char *name_space, size_t *count);

/*
 * Returns a palloc'd target for an entry of import_list(), which borrows the arguments.
 * Returns NULL, with a warning, if the entry's name is invalid.
 */
extern ImportTarget *import_target(const ForeignServer *server, const char *name_space,
								   const CatalogEntry *entry);

/* Returns the palloc'd options with which a target's lake table is opened. */
extern LakeTableOptions *import_options(const ImportTarget *target);

/* Opens a target's lake table, and returns its UUID, or "" if it has none. */
extern const char *import_uuid(const ImportTarget *target);

/* Likewise, and keeps the table in the target until the current memory context is reset. */
extern const char *import_open(ImportTarget *target);

/* Does opening a table of the catalog need the network? */
extern bool import_is_remote(Catalog *catalog);

/* Calls lookahead_run() for tasks that each open a table of the catalog. */
extern void import_each(Catalog *catalog, List *tasks, void (*rehearse) (void *task),
						void (*perform) (void *task));

/* Makes the requests that importing an ImportTarget needs. */
extern void import_rehearse(void *target);

/* Imports one table into a schema, and returns it.  Raises an error instead of skipping it. */
extern Oid	import_create(const ImportTarget *target, Oid schema);

/*
 * Adds the lake table's columns to a new foreign table that has none.  Raises
 * an error if the lake table cannot be opened.
 */
extern void import_columns(Oid relid);

/*
 * Detects and stores the options that a new foreign table with columns omits, if it reads CSV or
 * JSON files.  They need not be readable yet, except that the option header has no safe default.
 */
extern void import_layout(Oid relid);

/*
 * Returns the statements for an IMPORT FOREIGN SCHEMA.  Unless import_create() has issued it, sets
 * the catalog, and appends the ImportTargets that LIMIT TO or EXCEPT leaves out.
 */
extern List *import_statements(ImportForeignSchemaStmt *stmt, Oid server_oid, Catalog **opened,
							   List **left_out);

/*
 * Returns the SQL definition of a column for a field, and sets *name to its
 * name.  Returns NULL, with a notice, if the field cannot be imported.
 */
extern char *import_column_definition(const LakeTable *table, const LakeField *field,
									  const char *table_name, const char **name);

/* Likewise, but returns only the column's type. */
extern const char *import_column_type(const LakeTable *table, const LakeField *field,
									  const char *table_name, const char **name);

#endif							/* LAKE_IMPORT_H */
