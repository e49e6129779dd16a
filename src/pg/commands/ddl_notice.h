/*
 * Notices for commands that leave the lake table as it is.
 */
#ifndef LAKE_DDL_NOTICE_H
#define LAKE_DDL_NOTICE_H

#include "pg/relation/relation.h"

/* Reports that create_if_missing has found a table that has been written to. */
extern void ddl_notice_reuse(const LakeRelation *relation);

/* Reports that the lake table of a dropped foreign table with these options remains. */
extern void ddl_notice_drop(const char *name, const LakeTableOptions *options);

#endif							/* LAKE_DDL_NOTICE_H */
