/*
 * The seam on PostgreSQL: arenas are memory contexts, throws are error reports,
 * frames are error contexts.
 */
#ifndef LAKE_RUNTIME_PG_H
#define LAKE_RUNTIME_PG_H

#include "runtime/runtime.h"

/* a memory context as an arena and back: they are the same object */
static inline LakeArena *
lake_arena_of(MemoryContext context)
{
	return (LakeArena *) context;
}

/* The current memory context as an arena. */
static inline LakeArena *
lake_current_arena(void)
{
	return lake_arena_of(CurrentMemoryContext);
}

/* SQLSTATE of an error kind (the one table of them) */
extern int	lake_error_sqlstate(LakeErrorCode code);

/*
 * Names from the database's encoding to UTF-8 and back.  The argument itself if
 * there is nothing to convert, else palloc'd.  name_from_lake throws 22021 for
 * invalid UTF-8 and 22P05 for what the encoding cannot express.
 */
extern const char *name_to_lake(const char *name);
extern const char *name_from_lake(const char *name);

#endif							/* LAKE_RUNTIME_PG_H */
