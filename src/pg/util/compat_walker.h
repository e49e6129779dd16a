/*
 * Compatibility wrappers for tree walkers and mutators.
 * Include compat.h instead of this file.
 *
 * PostgreSQL 15 declares their callbacks with "()", which in C23 means that they take no arguments.
 * These macros cast the callback, as PostgreSQL 16 and later do themselves.
 */
#ifndef LAKE_COMPAT_WALKER_H
#define LAKE_COMPAT_WALKER_H

#include "nodes/nodeFuncs.h"

#if PG_VERSION_NUM < 160000
#define compat_walker(function) ((bool (*) (void)) (pg_funcptr_t) (function))
#define compat_mutator(function) ((Node *(*) (void)) (pg_funcptr_t) (function))

#define expression_tree_walker(node, walker, context) \
	expression_tree_walker(node, compat_walker(walker), context)
#define expression_tree_mutator(node, mutator, context) \
	expression_tree_mutator(node, compat_mutator(mutator), context)
#define query_tree_walker(query, walker, context, flags) \
	query_tree_walker(query, compat_walker(walker), context, flags)
#define query_tree_mutator(query, mutator, context, flags) \
	query_tree_mutator(query, compat_mutator(mutator), context, flags)
#define range_table_walker(rtable, walker, context, flags) \
	range_table_walker(rtable, compat_walker(walker), context, flags)
#define range_table_entry_walker(rte, walker, context, flags) \
	range_table_entry_walker(rte, compat_walker(walker), context, flags)
#define planstate_tree_walker(state, walker, context) \
	planstate_tree_walker(state, compat_walker(walker), context)
#endif

#endif							/* LAKE_COMPAT_WALKER_H */
