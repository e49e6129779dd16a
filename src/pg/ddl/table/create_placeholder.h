/*
 * Defining placeholders for the tables that a dump restores; see catalog/placeholder.c.
 */
#ifndef LAKE_CREATE_PLACEHOLDER_H
#define LAKE_CREATE_PLACEHOLDER_H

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

/* Does a foreign table name an entry of the catalog in the schema lake? */
extern bool has_own_catalog(Oid relid);

/*
 * Is a foreign table's lake table in the hosted catalog?  A restored table then is this database's
 * own, since a dump defines its tables before their entries.  Returns false if that is unknown.
 */
extern bool has_hosted_entry(Oid relid);

#endif							/* LAKE_CREATE_PLACEHOLDER_H */
