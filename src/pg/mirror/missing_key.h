/*
 * Transparent tables that have lost their key in this transaction.
 */
#ifndef LAKE_MISSING_KEY_H
#define LAKE_MISSING_KEY_H

#include "pg/mirror/mirror.h"

/*
 * Checks that a definition which is about to be stored has a key if it needs one.  "old" is the
 * stored definition, or NULL.  Raises 0A000, but if the table is already transparent and tiered,
 * only at the commit, and only if it has no key then.
 */
extern void missing_key_check(const Mirror *mirror, const Mirror *old);

#endif							/* LAKE_MISSING_KEY_H */
