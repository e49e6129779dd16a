/*
 * Selectors to versions: snapshot ids, times, branches and tags.
 */
#ifndef LAKE_RESOLVE_H
#define LAKE_RESOLVE_H

#include "table/format.h"

/* TableFormat.resolve */
extern LakeVersion iceberg_resolve(LakeArena *arena, const LakeTable *table,
								   const LakeSelector *selector);

/* UNDEFINED, naming the nearest one that there is */
extern _Noreturn void resolve_throw_no_snapshot(LakeArena *arena,
												const LakeTable *table,
												int64_t id);

#endif							/* LAKE_RESOLVE_H */
