/*
 * Restricting the scan of a target table to the keys that a join can match.
 */
#ifndef LAKE_KEY_LIST_H
#define LAKE_KEY_LIST_H

#include "pg/executor/scan/scan_state.h"

/* The values that the other side of a join has for one key */
typedef struct KeyList KeyList;

/*
 * Creates an empty list in the current memory context, for values of a type that the
 * equality operator opno takes as its right operand.  The memory limit is shared by the
 * key_count keys of the join, and by scan_count scans.
 */
extern KeyList *key_list_create(Oid type, Oid opno, Oid collation, int key_count, int scan_count);

/* Can the list restrict an expression on the columns of a scan's table? */
extern bool key_list_applies(const KeyList *list, const LakeScan *scan, Expr *column);

/* Copies a non-null value into a list that applies to some scan. */
extern void key_list_add(KeyList *list, Datum value);

/*
 * Lets a scan that has not begun skip the rows whose column is not in the list.  Requires
 * key_list_applies().  Leaves garbage in the current memory context.
 */
extern void key_list_restrict(const KeyList *list, LakeScan *scan, Expr *column);

#endif							/* LAKE_KEY_LIST_H */
