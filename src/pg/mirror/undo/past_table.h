/*
 * lake.at() for an ordinary table.
 */
#ifndef LAKE_PAST_TABLE_H
#define LAKE_PAST_TABLE_H

#include "nodes/pathnodes.h"

/* Implements SourceHistoryHooks.convert_at. */
extern void past_table_convert(RangeTblEntry *rte, const FuncExpr *call);

/*
 * For set_rel_pathlist_hook.  If a function in FROM comes from that conversion, and the query wants
 * only one key, passes the key to it.
 */
extern void past_table_pass_key(const RelOptInfo *rel, RangeTblEntry *rte);

#endif							/* LAKE_PAST_TABLE_H */
