/*
 * Enforcing the unique indexes of a transparent table against its cold rows.
 */
#ifndef LAKE_NEW_KEYS_H
#define LAKE_NEW_KEYS_H

#include "executor/tuptable.h"

/*
 * Saves the unique keys of a row that has been stored and indexed in a leaf of a transparent table.
 * "old" is its previous version, or NULL.  The check raises 23505 if a cold row has one of them,
 * and 40001 if the transaction cannot find that out.  See pending_check.h.
 */
extern void new_keys_add(Oid source, Oid leaf, TupleTableSlot *old, TupleTableSlot *row);

#endif							/* LAKE_NEW_KEYS_H */
