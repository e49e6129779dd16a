/*
 * Every file that a table's metadata leads to, for whoever removes the table.
 */
#ifndef LAKE_REACHABLE_FILES_H
#define LAKE_REACHABLE_FILES_H

#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

/* Implements CleanupOps.visit_files. */
extern size_t iceberg_visit_files(LakeArena *arena, ObjectStore *store,
								  const LakeTable *table, VisitScope scope,
								  FileVisitor visitor, void *arg);

#endif							/* LAKE_REACHABLE_FILES_H */
