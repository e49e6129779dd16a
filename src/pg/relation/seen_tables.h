/*
 * The record of the lake tables that each schema maps, leaves out, or used to map.
 *
 * All results are in the current memory context.  Nothing here checks privileges.
 */
#ifndef LAKE_SEEN_TABLES_H
#define LAKE_SEEN_TABLES_H

#include "storage/itemptr.h"

#include "pg/config/option.h"
#include "table/catalog.h"

/* These values are stored. */
typedef enum SeenState
{
	SEEN_MAPPED,				/* left out too, once it has no foreign table */
	SEEN_LEFT_OUT,
	SEEN_FORMER					/* another engine has taken it from its name */
} SeenState;

/* A name in a server's catalog, as one schema sees it */
typedef struct SeenPlace
{
	const char *server;
	const char *schema;
	TableIdent	ident;			/* in UTF-8; see options_ident() */
} SeenPlace;

typedef struct SeenTable
{
	SeenPlace	place;
	SeenState	state;
	const char *uuid;			/* "" if it has none; NULL if not looked up */
	const char *grants;			/* for SEEN_FORMER: see grant_limit.h */
	const char *columns;		/* likewise: see seen_columns_format() */
	ItemPointerData tid;
} SeenTable;

/* Returns the place of a foreign table that has these options. */
extern SeenPlace seen_place_of(Oid relid, const LakeTableOptions *options);

/* Do both have the same namespace and name? */
extern bool seen_idents_equal(TableIdent a, TableIdent b);

/* Return the SeenTables of a place, of all places in its schema, or of a UUID in any schema. */
extern List *seen_tables_at(SeenPlace place);
extern List *seen_tables_in_schema(const char *server, const char *schema);
extern List *seen_tables_with_uuid(const char *server, const char *uuid);

/*
 * Stores a row.  A place has one row that is not SEEN_FORMER, and former rows for only the last
 * lake table that has left it.
 */
extern void seen_tables_store(const SeenTable *table);

/* Deletes the row of a place that is not SEEN_FORMER. */
extern void seen_tables_forget(SeenPlace place);

/* Returns the SEEN_FORMER row that describes a locked foreign table. */
extern SeenTable *seen_tables_describe(Oid relid, SeenPlace place, const char *uuid);

/*
 * Ask and record whether a schema's rows cover all that it has left out of a namespace.  The name
 * in the place is ignored.
 */
extern bool seen_namespace_is_known(SeenPlace place);
extern void seen_namespace_store(SeenPlace place);

/* Replaces a schema's name in all rows, or deletes them if "to" is NULL. */
extern void seen_tables_rename_schema(const char *from, const char *to);

#endif							/* LAKE_SEEN_TABLES_H */
