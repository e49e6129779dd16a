/*
 * Conversions between PostgreSQL's memory contexts, error codes and encoding
 * and their counterparts in runtime/runtime.h.
 */
#ifndef LAKE_RUNTIME_PG_H
#define LAKE_RUNTIME_PG_H

#include "base/text.h"
#include "runtime/runtime.h"

/* Casts a memory context to an arena; they are the same object. */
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

/*
 * Announces that about size bytes are allocated in arena with palloc.  Throws
 * like an allocation.  Call this if a file controls the size or the number of
 * such allocations.
 */
extern void lake_arena_expect(LakeArena *arena, size_t size);

/*
 * Creates a child of the current memory context in which palloc() itself enforces the budget and
 * checks for interrupts.  It is for input and output functions, whose needs cannot be told from
 * their arguments: char(n) is padded, and 1e131000 is printed in full.  What repalloc() adds is
 * noticed only by a later palloc().  MCXT_ALLOC_NO_OOM does not prevent these errors.
 */
extern MemoryContext budgeted_context_create(void);

/* Was this error raised because of lakefdw.max_file_memory? */
extern bool error_is_over_budget(const ErrorData *error);

/* Microseconds that lake_wait_readable() may still wait, or -1 for no limit */
extern int64 lake_wait_allowance_us;

/* If positive, a request fails with 08006 once nothing has been received for this long. */
extern int	lake_silence_limit_ms;

/* Returns the SQLSTATE under which an error code is reported. */
extern int	lake_error_sqlstate(LakeErrorCode code);

/*
 * Did the file system or an object store deny access to an object?  Credentials
 * that are wrong or have expired do not count.
 */
extern bool error_is_denial(const ErrorData *error);

/* Does the error report an outage or bad credentials, which affect all tables? */
extern bool error_concerns_server(const ErrorData *error);

/*
 * Converts a name from the database encoding to UTF-8.  Returns the argument
 * if no conversion is needed, otherwise a palloc'd string.
 */
extern const char *name_to_lake(const char *name);

/*
 * Converts a name from UTF-8 to the database encoding.  Returns the argument
 * or a palloc'd string.  Raises an error for invalid UTF-8 and for characters
 * that the encoding cannot represent.
 */
extern const char *name_from_lake(const char *name);

/* Appends a palloc'd copy of a struct, given as an lvalue or a compound literal, to a List. */
#define lappend_copy(list, ...) \
	lappend(list, memcpy(palloc(sizeof(__VA_ARGS__)), &(__VA_ARGS__), sizeof(__VA_ARGS__)))

#endif							/* LAKE_RUNTIME_PG_H */
