/*
 * Creating, altering and dropping the queue and the foreign table of a mirror.
 *
 * The caller must have checked privileges, unless a function says that it does.  No event trigger
 * sees these changes.
 */
#ifndef LAKE_MIRROR_OBJECTS_H
#define LAKE_MIRROR_OBJECTS_H

#include "nodes/parsenodes.h"

#include "pg/mirror/mirror.h"

/*
 * If mirror_choose_key() finds no key, returns the source's primary key or replica identity index,
 * if any.  With only_if_new, this transaction must have created or altered it.  Locks the source.
 */
extern Oid	mirror_unusable_key(const Mirror *mirror, bool only_if_new);

/* Raises 0A000 if the mirror is tiered and mirror_unusable_key() finds an index. */
extern void mirror_check_tiering_key(const Mirror *mirror, bool only_if_new);

/* Does the queue have exactly this key, a list of Strings in any order?  NIL stands for none. */
extern bool mirror_has_key(const Mirror *mirror, const List *key);

/*
 * Returns the definitions of the listed columns of a locked table, as the foreign table
 * declares them: without constraints, defaults or domains.
 */
extern char *mirror_describe_columns(Oid source, const List *columns);

/* Like mirror_describe_columns(), but returns the parse tree of one column. */
extern ColumnDef *mirror_define_column(Oid source, const char *name);

/* Returns an unused name for the queue of a table. */
extern char *mirror_choose_name(Oid source);

/*
 * Gives a mirror a new queue, and stores its definition.  key is NIL for a queue of whole rows.
 * The foreign table must be locked exclusively.  If keeps_entries is set, the entries of the old
 * queue are cast to the new columns, but older snapshots see none of them.
 */
extern void mirror_create_queue(Mirror *mirror, const List *key, bool keeps_entries);

/* Adds a column of the source to the foreign table, or gives it the source's type. */
extern void mirror_copy_column(const Mirror *mirror, const char *name);

/* Drops a column from the foreign table and the queue. */
extern void mirror_drop_column(const Mirror *mirror, const char *name, DropBehavior behavior);

/*
 * Renames a column in the foreign table, in the tables that inherit from it, and in the queue, and
 * locks them all exclusively.  Raises 42501 unless the current user owns each of them other than
 * the queue, and 42P16 if one inherits the column from several parents.
 */
extern void mirror_rename_column(const Mirror *mirror, const char *from, const char *to);

/*
 * Locks a mirror exclusively, and detaches it.  Neither its lake table nor its source is touched;
 * the triggers of the source then do nothing.  Warns unless reason, a sentence, is NULL.
 */
extern void mirror_detach(Mirror *mirror, const char *reason);

/* Warns that a mirror is detached.  reason is a sentence. */
extern void mirror_warn_detached(const Mirror *mirror, const char *reason);

/* Returns why a locked foreign table cannot mirror a locked source, as a sentence, or NULL. */
extern const char *mirror_find_difference(Oid target, Oid source, bool is_tiered);

/*
 * Ends a mirror, if the table is one: drops its triggers, queue, state and definition.  Its source
 * and its foreign table remain, and may have been dropped already.
 *
 * Also drops the foreign table's columns that no refresh has given a field yet.  If that fails, as
 * it does if a view uses one, those columns are bound to field ids that do not exist.
 */
extern void mirror_drop_objects(Oid target);

#endif							/* LAKE_MIRROR_OBJECTS_H */
