/*
 * Enforcement of lakefdw.max_file_memory.
 */
#ifndef LAKE_MEMORY_BUDGET_H
#define LAKE_MEMORY_BUDGET_H

#include <stdckdint.h>

#include "utils/memutils.h"

/* The value of lakefdw.max_file_memory */
extern int	memory_budget_kb;

/* Bytes that can be requested before the next call of the slow path */
extern Size memory_budget_credit;

/* Should new arenas begin with a small block?  That saves memory, but calls malloc more often. */
extern bool memory_budget_starts_small;

/* The identifier of memory contexts that lake_arena_create() has created */
extern const char memory_budget_ident[];

/* Makes tiny requests count too.  It is ORed into the size, since adding could overflow. */
#define MEMORY_BUDGET_OVERHEAD 32

/* Counts a request.  Returns true if the caller must take the slow path. */
static inline bool
memory_budget_is_due(Size size)
{
	return ckd_sub(&memory_budget_credit, memory_budget_credit, size | MEMORY_BUDGET_OVERHEAD);
}

/*
 * The slow path: may size more bytes be allocated in context?  Never raises an
 * error.
 */
extern bool memory_budget_admits(MemoryContext context, Size size);

/* These implement lake_arena_size(), lake_arena_charge() and lake_arena_exempt(). */
extern Size memory_budget_size(MemoryContext context);
extern void memory_budget_charge(MemoryContext context, Size size);
extern void memory_budget_exempt(MemoryContext context, Size size);

#endif							/* LAKE_MEMORY_BUDGET_H */
