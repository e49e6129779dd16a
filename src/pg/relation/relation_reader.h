/*
 * Creating readers for the data files of a relation.
 */
#ifndef LAKE_RELATION_READER_H
#define LAKE_RELATION_READER_H

#include "compute/predicate.h"
#include "data/read/read_options.h"
#include "data/read/task_difference.h"
#include "data/read/task_reader.h"
#include "pg/relation/relation.h"
#include "types/type.h"

/*
 * Creates a reader, in arena, that returns count fields from the relation's
 * files.  predicate is normalized, or NULL for all rows.  The fields and the
 * predicate must outlive the reader.
 */
extern TaskReader *scan_reader_create(LakeArena *arena,
									  const LakeRelation *relation,
									  const LakeField *const *fields,
									  int count, const Predicate *predicate);

/*
 * Creates an unfiltered reader, in arena, for rows that will be rewritten.  It
 * ignores lakefdw.truncate_nanoseconds, so that no precision is silently lost.
 */
extern TaskReader *scan_rewriter_create(LakeArena *arena,
										const LakeRelation *relation,
										const LakeField *const *fields,
										int count);

/* Creates a TaskDifference for the relation's files, in arena. */
extern TaskDifference *scan_difference_create(LakeArena *arena,
											  const LakeRelation *relation);

/*
 * Returns the options that scan_reader_create() uses, for callers to adjust.
 */
extern TaskReaderOptions relation_reader_options(const LakeRelation *relation,
												 const LakeField *const *fields,
												 int count, const Predicate *predicate);

#endif							/* LAKE_RELATION_READER_H */
