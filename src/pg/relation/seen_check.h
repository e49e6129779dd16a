/*
 * Keeping a rename in the lake from showing what a foreign table's grantees may not read.
 */
#ifndef LAKE_SEEN_CHECK_H
#define LAKE_SEEN_CHECK_H

#include "pg/config/option.h"
#include "pg/relation/seen_columns.h"
#include "table/format.h"

/*
 * For a foreign table whose name in the catalog now means a table with another UUID: does its
 * schema know that one as a different table?  If not, it is a replacement.
 */
extern bool seen_as_other_table(Oid relid, const LakeTableOptions *options, const char *uuid);

/*
 * Raises 55000 if a locked foreign table would show such a different table to a role that cannot
 * read it anyway, or would show a column that it leaves out.
 */
extern void seen_check_table(Oid relid, const LakeTableOptions *options, const LakeTable *table);

/*
 * Likewise during ALTER TABLE, given the options and the record from before the command.  "keys"
 * has the ColumnKeys of the columns that the command has neither dropped nor bound again.
 */
extern void seen_check_altered(Oid relid, const LakeTableOptions *options, const LakeTable *table,
							   const SeenColumns *seen, const List *keys);

#endif							/* LAKE_SEEN_CHECK_H */
