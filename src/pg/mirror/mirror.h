/*
 * The objects that make up a mirror, and the links between them.  See README.md.
 */
#ifndef LAKE_MIRROR_H
#define LAKE_MIRROR_H

#include "nodes/pg_list.h"
#include "utils/relcache.h"
#include "utils/snapshot.h"

/* The names of the queue's triggers, whose FROM clauses name the other two tables */
#define MIRROR_LINK_KEYS	"keys_of"
#define MIRROR_LINK_ROWS	"rows_of"
#define MIRROR_LINK_TARGET	"feeds"

/* The queue's first column.  The others have the names of the source's columns. */
#define MIRROR_TIME_COLUMN	"lakefdw_queued_at"

typedef struct Mirror
{
	const char *name;			/* of the queue, which is in schema lake */
	Oid			queue;
	Oid			source;			/* InvalidOid if the link is missing */
	Oid			target;			/* the foreign table; likewise */
	Oid			owner;			/* of the queue */
	bool		has_key;		/* if not, the queue holds whole inserted rows */
} Mirror;

/*
 * Reads the links of the queue with this name, and locks the foreign table and the queue in
 * ACCESS SHARE mode.  Returns NULL if there is no such table.  Like all Mirrors, the result is in
 * the current memory context.  It can be incomplete, as during a restore; see mirror_check().
 */
extern Mirror *mirror_find(const char *name);

/* Returns the mirror whose foreign table is this relation, or NULL.  Takes no lock. */
extern Mirror *mirror_get(Oid target);

/* Returns the mirror whose source is this very table, or NULL.  Takes no lock. */
extern Mirror *mirror_of_source(Oid relid);

/* Does a snapshot of the system catalogs show any link? */
extern bool mirrors_exist(Snapshot snapshot);

/* Returns the OID of the function of all links, or InvalidOid. */
extern Oid	mirror_link_function(void);

/* Returns the option "mirror" of a relation, or NULL if it has none. */
extern const char *mirror_option(Oid relid);

/* Does the mirror have a foreign table, and does that name the queue? */
extern bool mirror_has_target(const Mirror *mirror);

/* Likewise, but slower, and takes no lock. */
extern Mirror *mirror_peek(const char *name);

/*
 * Returns the mirror of a foreign table whose option "mirror" is name, and locks its source in
 * ACCESS SHARE mode.  Raises the errors of mirror_check().
 */
extern Mirror *mirror_of_target(Oid relid, const char *name);

/*
 * Returns the mirrors into which the changes of a locked table or partition are queued.  They
 * are not checked, and their source can be an ancestor.
 */
extern List *mirrors_of_source(Relation rel);

/* Returns the names of all queues that have a link, in alphabetical order.  Takes no locks. */
extern List *mirror_names(void);

/* Raises 55000 unless the three tables exist, refer to each other and have one owner. */
extern void mirror_check(const Mirror *mirror);

/* Does the locked source have the trigger that fills the queue, and does it always fire? */
extern bool mirror_is_tracking(const Mirror *mirror);

/* Returns the palloc'd name of a source's trigger for rows, or for TRUNCATE. */
extern char *mirror_trigger_name(const char *name, bool is_truncate);

/* Returns the names of a locked table's columns, as Strings.  Omits MIRROR_TIME_COLUMN. */
extern List *mirror_columns(Oid relid);

/* Returns the palloc'd name of a table, qualified and quoted. */
extern char *mirror_quoted_name(Oid relid);

/*
 * Returns a query for the source's rows that are queued, with the listed columns (Strings).
 * Its first FROM item is the queue, or a subquery with the queue as its only FROM item.
 */
extern char *mirror_queued_rows_sql(const Mirror *mirror, const List *columns);

/* Returns a query for all of the source's rows. */
extern char *mirror_source_rows_sql(const Mirror *mirror, const List *columns);

/* Returns a condition that the rows with two aliases have the same key. */
extern char *mirror_same_key_sql(const Mirror *mirror, const char *left, const char *right);

/* Returns a comma-separated list of quoted column names. */
extern char *mirror_column_list_sql(const List *columns);

#endif							/* LAKE_MIRROR_H */
