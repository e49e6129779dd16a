/*
 * Decides which version of each record of a Hudi file slice is current.
 *
 * The caller numbers the base file and the data blocks as parts, and adds the
 * records of the logs in order, then those of the base file.  The result is a
 * bitmap of the obsolete rows of each part.  If the current version is a partial
 * update, other rows supply the columns that it lacks; these are its fragments.
 */
#ifndef LAKE_HUDI_RESOLVER_H
#define LAKE_HUDI_RESOLVER_H

#include "base/roaring/bitmap.h"
#include "hudi/hudi_keys.h"

typedef struct HudiResolver HudiResolver;

/*
 * A row that supplies columns to a partially updated record.  The fragment with the
 * lowest rank takes precedence.  If its row is obsolete, so is the record.
 */
typedef struct HudiFragment
{
	uint64_t	record;			/* the same for all its fragments */
	uint64_t	rank;
	int64_t		row;
	int			part;
} HudiFragment;

typedef void (*HudiFragmentVisitor) (void *arg, const HudiFragment *fragment);

/*
 * Creates a resolver in arena that adds rows to obsolete[part].  It keeps the keys
 * of the logs in about "memory" bytes, and uses temporary files beyond that.
 * visit receives each fragment once; it can be NULL if no record is partial.
 */
extern HudiResolver *hudi_resolver_create(LakeArena *arena, size_t memory,
										  LakeBitmap *const *obsolete,
										  HudiFragmentVisitor visit, void *arg);

/* Adds a record of a log block. */
extern void hudi_resolver_add_log(HudiResolver *resolver, int part, const HudiRecord *record);

/* Adds a row of the base file.  No log record may follow. */
extern void hudi_resolver_add_base(HudiResolver *resolver, int part, const HudiRecord *record);

/* Completes the bitmaps. */
extern void hudi_resolver_finish(HudiResolver *resolver);

#endif							/* LAKE_HUDI_RESOLVER_H */
