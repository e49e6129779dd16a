/*
 * The record of the lake columns that a foreign table shows, and of those that it leaves out.
 *
 * All results are in the current memory context, and all names are in UTF-8.
 */
#ifndef LAKE_SEEN_COLUMNS_H
#define LAKE_SEEN_COLUMNS_H

#include "nodes/bitmapset.h"
#include "nodes/pg_list.h"

#include "table/format.h"

typedef struct SeenColumns
{
	bool		is_complete;	/* if not, any other field may be hidden */
	bool		is_late;		/* is the foreign table older than its record? */
	const char *uuid;			/* of the table that the ids belong to, or
								 * NULL */
	List	   *fields;			/* private to seen_columns.c */
} SeenColumns;

/* What a record says about a field of today's schema */
typedef enum FieldVerdict
{
	FIELD_IS_NEW,
	FIELD_WAS_SHOWN,
	FIELD_WAS_LEFT_OUT,
	FIELD_MAY_BE_HIDDEN			/* it is unknown, but need not be new */
} FieldVerdict;

/* Returns the ColumnKeys of a locked foreign table's columns. */
extern List *seen_columns_keys(Oid relid);

/*
 * Returns the record of a foreign table whose columns have these ColumnKeys.  Without a stored
 * record, the result is incomplete and late.
 */
extern SeenColumns *seen_columns_read(Oid relid, const List *keys);

/* Returns the record of a new foreign table with a column for each field that it can show. */
extern SeenColumns *seen_columns_of_import(const char *uuid, const List *keys);

/* Returns the verdict on each field of one of a table's schemas. */
extern FieldVerdict *seen_columns_judge(const SeenColumns *seen, const LakeTable *table,
										const LakeSchema *schema);

/*
 * Returns the complete record for a schema.  "bound" has the indexes of the fields that have a
 * column.  A new field without one is not recorded, so it stays new.
 */
extern SeenColumns *seen_columns_advance(const SeenColumns *seen, const LakeTable *table,
										 const LakeSchema *schema, const Bitmapset *bound);

/* Returns one of the ColumnKeys whose name has passed to a field that was left out, or NULL. */
extern const struct ColumnKey *seen_columns_find_exposed(const SeenColumns *seen, const List *keys,
														 const LakeTable *table);

/* Adds the names that a table's predecessor has left out. */
extern void seen_columns_inherit(SeenColumns *seen, const SeenColumns *former);

/* Convert a record to its stored form, and back. */
extern const char *seen_columns_format(const SeenColumns *seen);
extern SeenColumns *seen_columns_parse(const char *json);

/* Is this the record that is stored for the table? */
extern bool seen_columns_is_stored(Oid relid, const SeenColumns *seen);

/* Replaces the record of a locked or dropped table.  If seen is NULL, deletes it. */
extern void seen_columns_store(Oid relid, const SeenColumns *seen);

#endif							/* LAKE_SEEN_COLUMNS_H */
