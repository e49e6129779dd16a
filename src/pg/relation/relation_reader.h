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
 * A reader of a relation's files with the fields as its columns, which are
 * borrowed, as is the normalised predicate (NULL: all rows).
 */
extern TaskReader *scan_reader_create(LakeArena *arena,
									  const LakeRelation *relation,
									  const LakeField *const *fields,
									  int count, const Predicate *predicate);

/*
 * The same for rows that shall be written again: what the reader would show
 * rounded is an error.
 */
extern TaskReader *scan_rewriter_create(LakeArena *arena,
										const LakeRelation *relation,
										const LakeField *const *fields,
										int count);

/* for a reader of the relation's files */
extern TaskDifference *scan_difference_create(LakeArena *arena,
											  const LakeRelation *relation);

/* Returns the options that scan_reader_create() uses, for callers to adjust. */
extern TaskReaderOptions relation_reader_options(const LakeRelation *relation, const LakeField *const *fields,
			   int count, const Predicate *predicate);

#endif							/* LAKE_RELATION_READER_H */
