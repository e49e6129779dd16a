/*
 * Keeping the generated ids of a clone apart from those of its source.
 *
 * Tables must be locked.  Results are in the current memory context.
 */
#ifndef LAKE_ID_RANGES_H
#define LAKE_ID_RANGES_H

#include "pg/clone/merge_rows.h"
#include "pg/definition/definition.h"

/*
 * Makes the sequences of a source skip a range each, and moves the copies that a new clone has to
 * those ranges.  Returns the value for Hold.id_ranges.  A rollback does not return the ranges.
 */
extern const char *id_ranges_reserve(const Definition *source, Oid clone);

/*
 * Returns a list of the advances that the source's sequences need to take the clone's rows.  Unless
 * those replace all rows, raises 55000 if both sides have the same new id.  Also raises 42501 and
 * 22003 if an advance is impossible, and 55006 if another session might still insert such an id.
 * The list is allocated in context.
 */
extern List *id_ranges_plan(const RowMerge *merge, const Definition *clone,
							const Definition *source, bool replaces, MemoryContext context);

/* Makes those advances, which are never undone.  A new writer can still cause 55006. */
extern void id_ranges_advance(const List *advances);

#endif							/* LAKE_ID_RANGES_H */
