/*
 * Running our utility statements after the hooks of all other extensions.
 */
#ifndef LAKE_HOOK_CHAIN_H
#define LAKE_HOOK_CHAIN_H

#include "pg/util/ddl_command.h"

/* Call once, from _PG_init(). */
extern void hook_chain_init(void);

/* Passes a statement to the next hook, and calls table_statement_run() at the end of the chain. */
extern void hook_chain_run(ProcessUtility_hook_type next, UtilityCall *call,
						   bool is_read_only_tree);

#endif							/* LAKE_HOOK_CHAIN_H */
