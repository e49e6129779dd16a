/*
 * The statistics of Delta data files, in a compact form.
 *
 * Delta protocol, "Per-file Statistics".
 */
#ifndef LAKE_FILE_STATS_H
#define LAKE_FILE_STATS_H

#include "base/bytes.h"
#include "compute/predicate_bounds.h"
#include "delta/log/delta_definition.h"

/* What is known about one top-level column of a file */
typedef struct PackedColumn
{
	int64_t		null_count;		/* -1 if unknown */
	LakeBytes	lower;			/* see lake_value_to_bound(); data is NULL if
								 * unknown */
	LakeBytes	upper;
} PackedColumn;

/*
 * Replaces the contents of out with the packed form of a file's "stats", which may
 * be absent, and returns its number of rows or -1.  Bounds that writers round are
 * widened, and whatever cannot be parsed is omitted.
 */
extern int64_t stats_pack(const DeltaDefinition *definition, LakeBytes json, LakeBuffer *out);

/* Returns the number of rows in a file's "stats", or -1. */
extern int64_t stats_row_count(LakeBytes json);

/* Fills in count consecutive columns from the packed statistics, which they borrow from. */
extern void stats_unpack(LakeBytes packed, int first, int count, PackedColumn *columns);

/* Converts a JSON value in statistics, without widening it.  Returns false if it is not valid. */
extern bool stats_parse_bound(LakeArena *scratch, const LakeType *type, LakeBytes token,
							  LakeValue *value);

#endif							/* LAKE_FILE_STATS_H */
