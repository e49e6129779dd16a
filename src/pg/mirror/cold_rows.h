/*
 * Finding out whether a mirror has cold rows, even if a restore has left out its boundary.
 */
#ifndef LAKE_COLD_ROWS_H
#define LAKE_COLD_ROWS_H

#include "pg/mirror/mirror.h"
#include "pg/pending/open_relation.h"

/*
 * Opens the lake table as its owner, under the active snapshot and without its columns.  Before the
 * claim, this can fail because its metadata file is missing.
 */
extern const LakeRelation *cold_rows_open_table(const Mirror *mirror);

/*
 * Like mirror_has_cold_rows(), for a command that changes the meaning of stored values.  In
 * MIRROR_SCHEMA_ONLY, it opens the lake table, and raises 55000 if that has any rows.
 */
extern bool cold_rows_exist(const Mirror *mirror);

#endif							/* LAKE_COLD_ROWS_H */
