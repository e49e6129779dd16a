/*
 * Locking mirrors before their sources, as readers do.
 */
#ifndef LAKE_LOCK_ORDER_H
#define LAKE_LOCK_ORDER_H

#include "nodes/parsenodes.h"

/*
 * If the current user owns a table, exclusively locks the foreign tables that mirror it or its
 * descendants.  Returns their Mirrors.
 */
extern List *lock_order_lock_targets(Oid relid);

/* Exclusively locks the table of a DROP TRIGGER, if it is a source that the current user owns. */
extern void lock_order_drop_trigger(const DropStmt *drop);

/*
 * Exclusively locks the user's mirrors of the tables whose readers a statement will block.  Call
 * this before a utility statement that other statements may follow in its transaction.
 */
extern void lock_order_prepare(const Node *statement);

/*
 * Takes all locks at once that ALTER TABLE, DROP TABLE or TRUNCATE needs on a transparent table.  A
 * query that names a partition locks its parent later, and would deadlock with the server's order.
 */
extern void lock_order_lock_transparent(const Node *statement);

#endif							/* LAKE_LOCK_ORDER_H */
