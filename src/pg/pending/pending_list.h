/*
 * Changing the list pending_tables, and searching it by key.
 */
#ifndef LAKE_PENDING_LIST_H
#define LAKE_PENDING_LIST_H

#include "pg/pending/pending_table.h"

/* The sum of users.active_deletes over all logs */
extern int	pending_active_deletes;

/* Appends the first log of a table. */
extern void pending_list_add(PendingTable *table);

/* The remaining functions do not allocate, so they can run during abort. */

/* Returns the log with this key, or NULL. */
extern PendingTable *pending_list_find(const char *key);

/* Replaces a log with another one of its chain. */
extern void pending_list_replace(PendingTable *old, PendingTable *new);

/* Sets the key of a listed log. */
extern void pending_list_rename(PendingTable *table, char *key);

/* Removes a log. */
extern void pending_list_remove(PendingTable *table);

/* Removes all logs. */
extern void pending_list_clear(void);

#endif							/* LAKE_PENDING_LIST_H */
