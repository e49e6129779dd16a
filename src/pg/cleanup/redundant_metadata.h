/*
 * Deleting superseded metadata files before lakefdw.deletion_delay has passed.
 */
#ifndef LAKE_REDUNDANT_METADATA_H
#define LAKE_REDUNDANT_METADATA_H

#include "pg/relation/relation.h"
#include "table/format.h"

/*
 * Deletes a limited number of the table's redundant metadata files that are
 * due, and their rows in the deletion queue.  head is its latest committed
 * version.  For use during pre-commit; any requests overlap with the uploads of
 * the relation's uncommitted files.
 *
 * Files that cannot be deleted are left to lake.process_deletions().  Leaves
 * working memory in the current context.
 */
extern void redundant_metadata_delete(const LakeRelation *relation,
									  const LakeTable *head);

#endif							/* LAKE_REDUNDANT_METADATA_H */
