/*
 * lake.revert_transactions(), and the other functions that revert changes of an ordinary table.
 */
#ifndef LAKE_REVERT_TRANSACTIONS_H
#define LAKE_REVERT_TRANSACTIONS_H

#include "fmgr.h"

/* Implement LocalUndoHooks.revert and list_conflicts. */
extern void revert_transactions_of_table(FunctionCallInfo fcinfo, Oid source);
extern void revert_transactions_list_conflicts(FunctionCallInfo fcinfo, Oid source);

#endif							/* LAKE_REVERT_TRANSACTIONS_H */
