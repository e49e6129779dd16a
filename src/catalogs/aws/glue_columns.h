/*
 * The copy of a table's schema that Glue displays.
 */
#ifndef LAKE_GLUE_COLUMNS_H
#define LAKE_GLUE_COLUMNS_H

#include "table/format.h"

/*
 * Return an array of Glue Column objects in arena: the current columns, followed
 * by those of earlier schemas.
 */
extern LakeJson *glue_columns(LakeArena *arena, const LakeTable *table);

#endif							/* LAKE_GLUE_COLUMNS_H */
