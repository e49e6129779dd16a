/*
 * Saving the definitions of managed tables while a DROP command removes them.
 */
#ifndef LAKE_BEFORE_DROP_H
#define LAKE_BEFORE_DROP_H

#include "pg/cleanup/dropped_tables.h"
#include "pg/cleanup/past_definitions.h"

/* Is the innermost utility command a DROP?  The utility hook maintains this. */
extern bool before_drop_is_active;

/* The object access hook for OAT_DROP.  flags are those of performDeletion(). */
extern void before_drop_object(Oid class_id, Oid object_id, int sub_id, int flags);

/*
 * Returns the names, owner, options and script of a table that the current command has dropped,
 * or NULL if they were not saved.  The result lasts until the end of the transaction.
 */
extern DroppedTable *before_drop_find(Oid relid);

/*
 * Likewise, but with the options and script from before this transaction altered the table.
 * Returns NULL if those are unknown, or if it has altered an object that they use.
 * The result is palloc'd.
 */
extern DroppedTable *before_drop_find_committed(Oid relid);

/* Likewise for a locked table that still exists.  Without has_changes, it is described as it is. */
extern DroppedTable *before_drop_describe(Oid relid, bool has_changes);

/* Saves those for the tables that an ALTER TABLE is about to change, and locks them. */
extern void before_drop_note_change(const Node *statement);

/* Likewise for a locked table, before changing it without such a command. */
extern void before_drop_note_table(Oid relid);

/* Likewise for a table that has just been undropped, whose definition fits its committed rows. */
extern void before_drop_note_undropped(Oid relid);

/* Returns the committed definition of a table that this transaction has altered, or NULL. */
extern PastDefinition *before_drop_find_replaced(Oid relid);

/* Stores them all in lake_private.past_definitions.  For time_ms, see xact_init(). */
extern void before_drop_record_replaced(int64 time_ms);

#endif							/* LAKE_BEFORE_DROP_H */
