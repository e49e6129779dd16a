/*
 * Functions that make, replace and drop branches and tags.
 */
#ifndef LAKE_CHANGE_REFS_H
#define LAKE_CHANGE_REFS_H

#include "iceberg/metadata/table_history.h"
#include "table/format.h"

/* a branch or tag, in the current memory context; NULL: there is none */
extern const IcebergRef *find_ref(const LakeTable *table, const char *name);

#endif							/* LAKE_CHANGE_REFS_H */
