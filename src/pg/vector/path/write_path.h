/*
 * Paths that insert into a lake table in batches or in parallel.
 */
#ifndef LAKE_WRITE_PATH_H
#define LAKE_WRITE_PATH_H

#include "nodes/pathnodes.h"

/* Call this before planning a statement with these CURSOR_OPT_* flags. */
extern void write_path_prepare(Query *query, int options);

/* Call this from get_relation_info_hook.  Permits parallel paths if the statement can use them. */
extern void write_path_note_relation(PlannerInfo *root);

/* Replaces the final paths of an INSERT if a LakeWrite node is cheaper.  input has its rows. */
extern void write_path_add(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output);

#endif							/* LAKE_WRITE_PATH_H */
