/*
 * Runtime services for the core: memory, errors, interrupts and logging.
 *
 * The core is the code that does not include PostgreSQL headers.  It reaches
 * its host program only through these functions.  pg/util/runtime_pg.c
 * implements them with memory contexts and ereport();
 * test/fixtures/runtime_std.c uses malloc and siglongjmp, for unit tests,
 * fuzzers and command-line tools.
 *
 * To "throw" is to raise an error with lake_throw(), which does not return.
 * Comments name error codes without their LAKE_ERROR_ prefix, and usually do
 * not mention that any function that allocates can throw: NO_MEMORY, LIMIT if
 * the host's memory budget is exceeded, or the error of a pending cancel.  Core
 * code follows three rules:
 *
 * 1. It throws errors but never catches them.  Expected outcomes, such as an
 * absent file, a lost race or the end of the data, are return values.
 *
 * 2. It never throws through an external library's stack frame or out of a
 * thread.  It registers the cleanup of each library handle with lake_defer()
 * before creating it, so that no error can leak the handle.
 *
 * 3. It updates long-lived state with a single assignment, after every step
 * that can throw.
 */
#ifndef LAKE_RUNTIME_H
#define LAKE_RUNTIME_H

#include <stddef.h>
#include <stdint.h>

/* Error categories.  The server runtime maps each to the SQLSTATE shown. */
typedef enum LakeErrorCode
{
	LAKE_ERROR_CORRUPT,			/* XX001 data violates its file format */
	LAKE_ERROR_UNSUPPORTED,		/* 0A000 valid, but not supported */
	LAKE_ERROR_IO,				/* 58030 storage operation failed */
	LAKE_ERROR_MISSING,			/* 58P01 required file does not exist */
	LAKE_ERROR_DENIED,			/* 42501 path outside the allowed prefixes */
	LAKE_ERROR_CONFLICT,		/* 40001 conflict with a concurrent change */
	LAKE_ERROR_LIMIT,			/* 54000 a documented limit is exceeded */
	LAKE_ERROR_NO_MEMORY,		/* 53200 out of memory */
	LAKE_ERROR_INVALID,			/* 22023 invalid user-supplied argument */
	LAKE_ERROR_OUT_OF_RANGE,	/* 22003 number does not fit the target type */
	LAKE_ERROR_TOO_LONG,		/* 22001 string does not fit the target type */
	LAKE_ERROR_NOT_NULL,		/* 23502 NULL where a value is required */
	LAKE_ERROR_DATETIME,		/* 22008 date or time out of range */
	LAKE_ERROR_ENCODING,		/* 22021 text is not valid UTF-8 or has NUL */
	LAKE_ERROR_CHECK,			/* 23514 row violates a constraint */
	LAKE_ERROR_UNDEFINED,		/* 42704 unknown snapshot or ref */
	LAKE_ERROR_NO_TABLE,		/* 42P01 no such lake table */
	LAKE_ERROR_UNKNOWN_OUTCOME, /* 08007 commit may or may not have succeeded */
	LAKE_ERROR_AUTH,			/* 28000 credentials are missing or rejected */
	LAKE_ERROR_FORBIDDEN,		/* 28000 valid credentials lack a permission */
	LAKE_ERROR_CONNECTION,		/* 08006 no response from a remote service */
	LAKE_ERROR_UNAVAILABLE,		/* 58030 a remote service is down or busy */
	LAKE_ERROR_LOCKED,			/* 55P03 a lock was not released in time */
	LAKE_ERROR_INTERNAL			/* XX000 bug in lakefdw */
} LakeErrorCode;

/*
 * An arena owns memory, cleanup callbacks and child arenas.  All are released,
 * children first, when the arena or an ancestor is reset or destroyed, which
 * is also how the host cleans up after an error.  In the server an arena is a
 * memory context.  Allocations are 8-byte aligned.
 */
typedef struct LakeArena LakeArena;

/*
 * Creates an arena owned by parent, or by the host's current memory context if
 * parent is NULL.  name is not copied and must be a string literal.
 */
extern LakeArena *lake_arena_create(LakeArena *parent, const char *name);

/*
 * Destroys the arena's children, run its cleanup callbacks and frees its
 * allocations.  The arena itself remains usable.
 */
extern void lake_arena_reset(LakeArena *arena);

/* Releases everything that the arena owns, and then the arena itself. */
extern void lake_arena_destroy(LakeArena *arena);

/*
 * Makes arena a child of parent.  This cannot fail, so a caller can build an
 * object under a short-lived arena, where an error would release it, and
 * transfer it to a long-lived one when it is complete.
 */
extern void lake_arena_adopt(LakeArena *parent, LakeArena *arena);

/* Returns the bytes that the arena and its descendants hold or are charged. */
extern size_t lake_arena_size(const LakeArena *arena);

/*
 * Counts size bytes that a library is about to allocate against the memory
 * budget, until the arena is reset.  Throws like an allocation.
 */
extern void lake_arena_charge(LakeArena *arena, size_t size);

/*
 * Exempts up to size bytes of the arena and its descendants from the memory
 * budget, until the arena is reset.  This is for memory that has a limit of its
 * own, such as work_mem.  Can throw NO_MEMORY.
 */
extern void lake_arena_exempt(LakeArena *arena, size_t size);

/* Allocates size zeroed bytes in arena.  Throws NO_MEMORY on failure. */
extern void *lake_alloc(LakeArena *arena, size_t size);

/* Allocates size uninitialized bytes in arena.  Throws NO_MEMORY on failure. */
extern void *lake_alloc_raw(LakeArena *arena, size_t size);

/*
 * Allocates size uninitialized bytes in arena, or returns NULL on failure.
 * Never throws, so it is safe in callbacks from external libraries.  The caller
 * must later throw NO_MEMORY, which the host reports as LIMIT if it applies.
 */
extern void *lake_alloc_try(LakeArena *arena, size_t size);

/*
 * Allocates count zeroed elements of size bytes each in arena.  Throws
 * on failure, including overflow of count * size.
 */
extern void *lake_alloc_array(LakeArena *arena, size_t count, size_t size);

/*
 * Resizes ptr, which must be NULL or allocated in arena, to new_size bytes.
 * The first min(old_size, new_size) bytes are preserved; any others are
 * uninitialized.  The old pointer becomes invalid.  Throws NO_MEMORY on
 * failure.
 */
extern void *lake_realloc(LakeArena *arena, void *ptr, size_t old_size,
						  size_t new_size);

/*
 * Frees ptr, which must be NULL or allocated in arena.  The arena may retain
 * the memory of small allocations until it is reset.
 */
extern void lake_free(LakeArena *arena, void *ptr);

/* Copies a NUL-terminated string into arena. */
extern char *lake_strdup(LakeArena *arena, const char *text);

/* Copies exactly len bytes into arena and appends a NUL. */
extern char *lake_strndup(LakeArena *arena, const char *text, size_t len);

/* Returns a printf-formatted string allocated in arena. */
extern char *lake_printf(LakeArena *arena, const char *fmt,...)
			__attribute__((format(printf, 2, 3)));

/*
 * Registers fn(arg) to run once when the arena is reset or destroyed.
 * Callbacks run in reverse order of registration.  Can throw NO_MEMORY.
 */
extern void lake_defer(LakeArena *arena, void (*fn) (void *), void *arg);

/* Raises an error with a printf-formatted message. */
[[noreturn]] extern void lake_throw(LakeErrorCode code, const char *fmt,...)
			__attribute__((format(printf, 2, 3)));

/*
 * Raises an error with a printf-formatted message and a HINT that suggests a
 * fix.  hint is a complete sentence, not a format string.
 */
[[noreturn]] extern void lake_throw_hint(LakeErrorCode code, const char *hint,
										 const char *fmt,...)
			__attribute__((format(printf, 3, 4)));

/*
 * An entry in the error context stack, normally a local variable.  An error
 * thrown while the entry is on the stack reports its activity and object name
 * as CONTEXT.
 */
typedef struct LakeErrorContext
{
	void	   *host[3];		/* private to the runtime */
	const char *what;			/* activity, such as "reading manifest" */
	const char *name;			/* path or object name, or NULL */
} LakeErrorContext;

/*
 * Pushes an error context.  context, what and name must remain valid until it is
 * popped.  Unwinding after an error pops it automatically.
 */
extern void lake_context_push(LakeErrorContext *context, const char *what,
							  const char *name);

/* Pops context, which must be the innermost error context. */
extern void lake_context_pop(LakeErrorContext *context);

/*
 * Throws if a query cancel is pending.  This is cheap enough to call for every
 * page or file.
 */
extern void lake_check_interrupts(void);

/*
 * Waits until fd is readable or timeout_ms has passed, or possibly less long.
 * Throws if the query is canceled.  Where interrupts cannot be processed,
 * returns false instead and leaves the cancel pending.
 */
extern bool lake_wait_readable(int fd, int timeout_ms);

/* Like lake_wait_readable(), but waits only for the time to pass. */
extern bool lake_sleep(int timeout_ms);

/* Returns the time in milliseconds since 1970 UTC. */
extern int64_t lake_now_ms(void);

/* Returns how many milliseconds the user wants to wait for a lock, or 0 if that is not set. */
extern int	lake_lock_timeout(void);

typedef void (*LakeGuardedFn) (LakeArena *arena, void *arg);

typedef struct LakeCaughtError
{
	LakeErrorCode code;
	char		message[2048];
} LakeCaughtError;

/*
 * Runs fn in a temporary arena without processing interrupts.  If it throws,
 * fill *error and return false.  This exception to rule 1 is for code that must
 * not throw, such as cleanup callbacks.  Only the arena is released after an
 * error, so fn must not acquire locks or other resources of the host.
 */
extern bool lake_run_guarded(LakeGuardedFn fn, void *arg, LakeCaughtError *error);

typedef enum LakeLogLevel
{
	LAKE_LOG_DEBUG,
	LAKE_LOG_NOTICE,
	LAKE_LOG_WARNING
} LakeLogLevel;

/* Emits a printf-formatted message at the given level. */
extern void lake_log(LakeLogLevel level, const char *fmt,...)
			__attribute__((format(printf, 2, 3)));

/*
 * Counts one file descriptor that the core opens itself against the host's
 * limit.  Throws LIMIT if no more descriptors are available.
 */
extern void lake_fd_acquire(void);

/* Like lake_fd_acquire(), but return false instead of throwing. */
extern bool lake_fd_try_acquire(void);

/* Undoes one lake_fd_acquire().  This does not close the descriptor. */
extern void lake_fd_release(void);

/* A byte string that does not own its data and need not end with a NUL. */
typedef struct LakeBytes
{
	const uint8_t *data;
	size_t		len;
} LakeBytes;

/* A property, or an entry of a snapshot summary or a file header. */
typedef struct KeyValue
{
	const char *key;
	const char *value;
} KeyValue;

/*
 * A 128-bit integer with its alignment reduced to the 8 bytes that arenas
 * guarantee.  See decimal.h for its use in decimals.
 */
typedef __int128 LakeInt128 __attribute__((aligned(8)));

#endif							/* LAKE_RUNTIME_H */
