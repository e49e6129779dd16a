/*
 * Notices for commands that leave the lake table as it is.
 */
#ifndef LAKE_DDL_NOTICE_H
#define LAKE_DDL_NOTICE_H

#include "pg/relation/relation.h"

/* Reports that create_if_missing has found a table that has been written to. */
extern void ddl_notice_reuse(const LakeRelation *relation);

/*
 * In the sql_drop event of DROP FOREIGN TABLE, reports the lake tables that
 * remain.  start is the command's first command id.
 */
extern void ddl_notice_drop(CommandId start);

#endif							/* LAKE_DDL_NOTICE_H */
