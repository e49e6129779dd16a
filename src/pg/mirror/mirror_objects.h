/*
 * Creating and dropping the queue and the triggers of a mirror.
 *
 * The caller must be connected to SPI, and must have checked privileges.
 */
#ifndef LAKE_MIRROR_OBJECTS_H
#define LAKE_MIRROR_OBJECTS_H

#include "pg/mirror/mirror.h"

/*
 * Returns the names (Strings) of the columns that identify the rows of a locked table, or NIL if
 * it has no suitable primary key or replica identity index.
 */
extern List *mirror_choose_key(Oid source);

/*
 * Returns the definitions of the listed columns of a locked table, as the queue and the foreign
 * table declare them: without constraints, defaults or domains.
 */
extern char *mirror_describe_columns(Oid source, const List *columns);

/* Returns an unused name for the queue of a table. */
extern char *mirror_choose_name(Oid source);

/* Creates an empty queue with its links.  key is NIL for a queue of whole rows. */
extern void mirror_create_queue(const char *name, Oid source, Oid target, const List *key);

/* Gives the queue row-level security, without policies, if and as the source has it. */
extern void mirror_protect_queue(Oid source, Oid queue);

/* Replaces the queue with an empty one.  All three tables must be locked exclusively. */
extern void mirror_replace_queue(const Mirror *mirror, const List *key);

/* Runs an action of ALTER TABLE as a superuser.  It must not run any role's code. */
extern void mirror_alter(Oid relid, const char *action);

/* Adds a column of the source to the foreign table or the queue, or gives it the source's type. */
extern void mirror_copy_column(Oid source, Oid relid, const char *name);

/*
 * Creates the triggers that are missing from a table and its partitions, and enables them.  The
 * table is the source or one of its partitions.
 */
extern void mirror_create_triggers(const Mirror *mirror, Oid relid);

/* Drops the mirror's triggers from the source, or from a table that has been detached from it. */
extern void mirror_drop_triggers(const Mirror *mirror, Oid relid);

/* Sets an option of a mirror's foreign table, or removes it if value is NULL. */
extern void mirror_set_option(Oid target, const char *name, const char *value);

/* Drops what is left of the triggers, the queue, the state and the options of a mirror. */
extern void mirror_drop_objects(const Mirror *mirror);

#endif							/* LAKE_MIRROR_OBJECTS_H */
