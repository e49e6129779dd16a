/*
 * PostgreSQL implementation of runtime/runtime.h.
 *
 * Arenas are memory contexts, lake_throw() calls ereport(), and error
 * contexts are entries on error_context_stack.
 *
 * Messages can quote text from untrusted files, so control characters and
 * bytes that are invalid in the database encoding are replaced.
 */
#include "postgres.h"

#include <stdckdint.h>

#include "access/xact.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "utils/memutils.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/wait_event.h"

#include "io/http/http.h"
#include "pg/util/compat.h"
#include "pg/util/memory_budget.h"
#include "pg/util/redaction.h"
#include "pg/util/runtime_pg.h"

/* Messages can quote arbitrarily long names; truncate them to this size. */
#define MESSAGE_MAX 2048

/* How long guarded code can continue after a cancel */
#define GUARD_GRACE_MS 50

/* Guarded code can be a commit, whose outcome is unknown if we stop waiting. */
#define GUARDED_SILENCE_FACTOR 6

/* Bytes that are zeroed between two checks for interrupts */
#define ZERO_STEP ((size_t) 8 << 20)

StaticAssertDecl(sizeof(ErrorContextCallback) ==
				 sizeof(((LakeErrorContext *) NULL)->host),
				 "LakeErrorContext.host must match ErrorContextCallback in size");

/* The state of a lake_run_guarded() call. */
typedef struct Guard
{
	LakeCaughtError *error;
	volatile bool is_filled;
} Guard;

static Guard *current_guard;

/* When the outermost guarded call first saw a pending cancel, or 0 */
static TimestampTz guard_canceled_at;

/* Has lake_alloc_try() failed because of the budget, since the last error? */
static bool budget_has_refused;

int64		lake_wait_allowance_us = -1;
int			lake_silence_limit_ms = 0;

/* How long we have waited since a socket was last readable */
static int64 silent_us;

static const int sqlstates[] = {
	[LAKE_ERROR_CORRUPT] = ERRCODE_DATA_CORRUPTED,
	[LAKE_ERROR_UNSUPPORTED] = ERRCODE_FEATURE_NOT_SUPPORTED,
	[LAKE_ERROR_IO] = ERRCODE_IO_ERROR,
	[LAKE_ERROR_MISSING] = ERRCODE_UNDEFINED_FILE,
	[LAKE_ERROR_DENIED] = ERRCODE_INSUFFICIENT_PRIVILEGE,
	[LAKE_ERROR_CONFLICT] = ERRCODE_T_R_SERIALIZATION_FAILURE,
	[LAKE_ERROR_LIMIT] = ERRCODE_PROGRAM_LIMIT_EXCEEDED,
	[LAKE_ERROR_NO_MEMORY] = ERRCODE_OUT_OF_MEMORY,
	[LAKE_ERROR_INVALID] = ERRCODE_INVALID_PARAMETER_VALUE,
	[LAKE_ERROR_OUT_OF_RANGE] = ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE,
	[LAKE_ERROR_TOO_LONG] = ERRCODE_STRING_DATA_RIGHT_TRUNCATION,
	[LAKE_ERROR_NOT_NULL] = ERRCODE_NOT_NULL_VIOLATION,
	[LAKE_ERROR_DATETIME] = ERRCODE_DATETIME_FIELD_OVERFLOW,
	[LAKE_ERROR_ENCODING] = ERRCODE_CHARACTER_NOT_IN_REPERTOIRE,
	[LAKE_ERROR_CHECK] = ERRCODE_CHECK_VIOLATION,
	[LAKE_ERROR_UNDEFINED] = ERRCODE_UNDEFINED_OBJECT,
	[LAKE_ERROR_NO_TABLE] = ERRCODE_UNDEFINED_TABLE,
	[LAKE_ERROR_UNKNOWN_OUTCOME] = ERRCODE_TRANSACTION_RESOLUTION_UNKNOWN,
	[LAKE_ERROR_AUTH] = ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION,
	[LAKE_ERROR_FORBIDDEN] = ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION,
	[LAKE_ERROR_CONNECTION] = ERRCODE_CONNECTION_FAILURE,
	[LAKE_ERROR_UNAVAILABLE] = ERRCODE_IO_ERROR,
	[LAKE_ERROR_LOCKED] = ERRCODE_LOCK_NOT_AVAILABLE,
	[LAKE_ERROR_INTERNAL] = ERRCODE_INTERNAL_ERROR,
};

int
lake_error_sqlstate(LakeErrorCode code)
{
	return sqlstates[code];
}

/*
 * FORBIDDEN has the same SQLSTATE as AUTH, and UNAVAILABLE the same as IO.  They are
 * distinguished by ErrorData.saved_errno, which ereport() takes from errno.
 */
static int
errno_for_lake(LakeErrorCode code)
{
	return code == LAKE_ERROR_FORBIDDEN ? EACCES : code == LAKE_ERROR_UNAVAILABLE ? EHOSTDOWN : 0;
}

static int
errcode_for_lake(LakeErrorCode code)
{
	if (code == LAKE_ERROR_FORBIDDEN)
		errdetail_internal("The credentials lack the permission for this request.");
	return errcode(sqlstates[code]);
}

static bool
has_code(const ErrorData *error, LakeErrorCode code)
{
	return error->sqlerrcode == sqlstates[code] &&
		(errno_for_lake(code) == 0 || error->saved_errno == errno_for_lake(code));
}

bool
error_is_denial(const ErrorData *error)
{
	return has_code(error, LAKE_ERROR_DENIED) || has_code(error, LAKE_ERROR_FORBIDDEN);
}

bool
error_concerns_server(const ErrorData *error)
{
	return has_code(error, LAKE_ERROR_CONNECTION) || has_code(error, LAKE_ERROR_UNAVAILABLE) ||
		(has_code(error, LAKE_ERROR_AUTH) && !has_code(error, LAKE_ERROR_FORBIDDEN));
}

/* ---- memory ---- */

#define OVER_BUDGET "memory needed for lake files exceeds lakefdw.max_file_memory"

static MemoryContext
context_of(LakeArena *arena)
{
	return (MemoryContext) arena;
}

[[noreturn]] static void
throw_over_budget(void)
{
	lake_throw_hint(LAKE_ERROR_LIMIT,
					"A file may be damaged or malicious. Otherwise, a superuser can increase the setting.",
					OVER_BUDGET " (%d kB)", memory_budget_kb);
}

bool
error_is_over_budget(const ErrorData *error)
{
	return has_code(error, LAKE_ERROR_LIMIT) &&
		strncmp(error->message, OVER_BUDGET, strlen(OVER_BUDGET)) == 0;
}

/*
 * The slow path of allocations.  Checking for interrupts here covers every loop
 * that allocates; such code is already prepared for an error.
 */
static pg_noinline void
enforce_budget(LakeArena *arena, size_t size)
{
	if (!memory_budget_admits(context_of(arena), size))
		throw_over_budget();
	lake_check_interrupts();
}

void
lake_arena_expect(LakeArena *arena, size_t size)
{
	if (unlikely(memory_budget_is_due(size)))
		enforce_budget(arena, size);
}

/* The methods of an AllocSet, and a copy that allocates through budgeted_alloc() */
static const MemoryContextMethods *plain_methods;
static MemoryContextMethods budgeted_methods;

static void *
budgeted_alloc(COMPAT_ALLOC_PARAMETERS)
{
	lake_arena_expect(lake_arena_of(context), size);
	return plain_methods->alloc(COMPAT_ALLOC_ARGUMENTS);
}

MemoryContext
budgeted_context_create(void)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake type I/O",
												  ALLOCSET_DEFAULT_SIZES);

	plain_methods = context->methods;
	budgeted_methods = *plain_methods;
	budgeted_methods.alloc = budgeted_alloc;
	context->methods = &budgeted_methods;
	return context;
}

LakeArena *
lake_arena_create(LakeArena *parent, const char *name)
{
	MemoryContext parent_context = parent == NULL ?
		CurrentMemoryContext : context_of(parent);
	Size		first_block = memory_budget_starts_small ?
		ALLOCSET_SMALL_INITSIZE : ALLOCSET_DEFAULT_INITSIZE;
	MemoryContext context;

	lake_arena_expect(lake_arena_of(parent_context), first_block);
	context = AllocSetContextCreateInternal(parent_context, name, ALLOCSET_DEFAULT_MINSIZE,
											first_block, ALLOCSET_DEFAULT_MAXSIZE);
	context->ident = memory_budget_ident;
	return lake_arena_of(context);
}

void
lake_arena_reset(LakeArena *arena)
{
	MemoryContextReset(context_of(arena));
}

void
lake_arena_destroy(LakeArena *arena)
{
	MemoryContextDelete(context_of(arena));
}

void
lake_arena_adopt(LakeArena *parent, LakeArena *arena)
{
	MemoryContextSetParent(context_of(arena), context_of(parent));
}

size_t
lake_arena_size(const LakeArena *arena)
{
	return memory_budget_size((MemoryContext) arena);
}

void
lake_arena_charge(LakeArena *arena, size_t size)
{
	lake_arena_expect(arena, size);
	memory_budget_charge(context_of(arena), size);
}

void
lake_arena_exempt(LakeArena *arena, size_t size)
{
	memory_budget_exempt(context_of(arena), size);
}

/* The slow path of lake_alloc().  Zeroing a gigabyte would delay a cancel. */
static pg_noinline void *
alloc_zeroed_slowly(LakeArena *arena, size_t size)
{
	char	   *memory;

	enforce_budget(arena, size);
	memory = MemoryContextAllocHuge(context_of(arena), size);
	for (size_t done = 0; done < size; done += ZERO_STEP)
	{
		CHECK_FOR_INTERRUPTS();
		memset(memory + done, 0, Min(size - done, ZERO_STEP));
	}
	return memory;
}

void *
lake_alloc(LakeArena *arena, size_t size)
{
	if (unlikely(memory_budget_is_due(size)))
		return alloc_zeroed_slowly(arena, size);
	return MemoryContextAllocExtended(context_of(arena), size,
									  MCXT_ALLOC_HUGE | MCXT_ALLOC_ZERO);
}

static pg_noinline void *
alloc_slowly(LakeArena *arena, size_t size)
{
	enforce_budget(arena, size);
	return MemoryContextAllocHuge(context_of(arena), size);
}

void *
lake_alloc_raw(LakeArena *arena, size_t size)
{
	if (unlikely(memory_budget_is_due(size)))
		return alloc_slowly(arena, size);
	return MemoryContextAllocHuge(context_of(arena), size);
}

void *
lake_alloc_try(LakeArena *arena, size_t size)
{
	if (memory_budget_is_due(size) && !memory_budget_admits(context_of(arena), size))
	{
		budget_has_refused = true;
		return NULL;
	}
	return MemoryContextAllocExtended(context_of(arena), size,
									  MCXT_ALLOC_HUGE | MCXT_ALLOC_NO_OOM);
}

void *
lake_alloc_array(LakeArena *arena, size_t count, size_t size)
{
	size_t		total;

	if (ckd_mul(&total, count, size))
		throw_over_budget();
	return lake_alloc(arena, total);
}

void *
lake_realloc(LakeArena *arena, void *ptr, size_t old_size, size_t new_size)
{
	if (ptr == NULL)
		return lake_alloc_raw(arena, new_size);
	if (new_size > old_size)
		lake_arena_expect(arena, new_size - old_size);
	return repalloc_huge(ptr, new_size);
}

void
lake_free(LakeArena *arena, void *ptr)
{
	if (ptr != NULL)
		pfree(ptr);
}

void
lake_defer(LakeArena *arena, void (*fn) (void *), void *arg)
{
	MemoryContextCallback *callback;

	callback = MemoryContextAlloc(context_of(arena), sizeof *callback);
	callback->func = fn;
	callback->arg = arg;
	MemoryContextRegisterResetCallback(context_of(arena), callback);
}

/* ---- messages ---- */

/*
 * Redact paths, and replace control characters and invalidly encoded bytes
 * with '?', in place.  This runs during error reporting and must not fail, so
 * UTF-8 text is not converted to the database encoding.
 */
static void
sanitize_message(char *text)
{
	int			encoding = GetDatabaseEncoding();
	int			left;

	redact_paths(text);
	left = (int) strlen(text);
	while (left > 0)
	{
		unsigned char byte = (unsigned char) *text;
		int			len = 1;

		if (byte >= 0x80)
			len = pg_encoding_verifymbchar(encoding, text, left);
		else if (byte == 0x7f || (byte < 0x20 && byte != '\n' && byte != '\t'))
			len = -1;
		if (len < 1)
		{
			*text = '?';
			len = 1;
		}
		text += len;
		left -= len;
	}
}

/* The format attribute requires a separate declaration. */
static void format_message(char message[MESSAGE_MAX], const char *fmt,
						   va_list args) pg_attribute_printf(2, 0);

static pg_noinline void
format_message(char message[MESSAGE_MAX], const char *fmt, va_list args)
{
	vsnprintf(message, MESSAGE_MAX, fmt, args);
	sanitize_message(message);
}

/*
 * Guarded code may run while another error is being handled.  Recovering from
 * ereport() would flush that error too, so unwind without reporting anything.
 */
static void
throw_if_guarded(LakeErrorCode code, const char *message)
{
	if (current_guard == NULL)
		return;
	current_guard->error->code = code;
	strlcpy(current_guard->error->message, message,
			sizeof current_guard->error->message);
	current_guard->is_filled = true;
	PG_RE_THROW();
}

void
lake_throw(LakeErrorCode code, const char *fmt,...)
{
	char		message[MESSAGE_MAX];
	va_list		args;
	bool		is_over_budget = budget_has_refused && code == LAKE_ERROR_NO_MEMORY;

	/* The refusal is reported after a guarded attempt to parse the response. */
	if (is_over_budget || current_guard == NULL)
		budget_has_refused = false;
	if (is_over_budget)
		throw_over_budget();
	va_start(args, fmt);
	format_message(message, fmt, args);
	va_end(args);
	throw_if_guarded(code, message);
	errno = errno_for_lake(code);
	ereport(ERROR,
			errcode_for_lake(code),
			errmsg_internal("%s", message));
	pg_unreachable();
}

void
lake_throw_hint(LakeErrorCode code, const char *hint, const char *fmt,...)
{
	char		message[MESSAGE_MAX];
	char		sanitized[MESSAGE_MAX];
	va_list		args;

	va_start(args, fmt);
	format_message(message, fmt, args);
	va_end(args);
	throw_if_guarded(code, message);
	/* The hint can also quote names from a file. */
	snprintf(sanitized, sizeof sanitized, "%s", hint);
	sanitize_message(sanitized);
	errno = errno_for_lake(code);
	ereport(ERROR,
			errcode_for_lake(code),
			errmsg_internal("%s", message),
			errhint("%s", sanitized));
	pg_unreachable();
}

/* Error context callback; arg is a LakeErrorContext. */
static void
error_context_callback(void *arg)
{
	const LakeErrorContext *context = arg;
	char		name[MESSAGE_MAX];

	if (context->name == NULL)
	{
		errcontext("%s", context->what);
		return;
	}
	snprintf(name, sizeof name, "%s", context->name);
	sanitize_message(name);
	errcontext("%s %s", context->what, name);
}

void
lake_context_push(LakeErrorContext *context, const char *what, const char *name)
{
	ErrorContextCallback *callback = (ErrorContextCallback *) context->host;

	context->what = what;
	context->name = name;
	callback->callback = error_context_callback;
	callback->arg = context;
	callback->previous = error_context_stack;
	error_context_stack = callback;
}

void
lake_context_pop(LakeErrorContext *context)
{
	error_context_stack = ((ErrorContextCallback *) context->host)->previous;
}

/*
 * The postmaster signals a cancel twice, to the process and to its group.  If the second signal
 * comes late, it must not stop the abort from releasing a remote lock.  That has a time limit.
 */
static bool
is_asked_to_stop(void)
{
	bool		in_abort = current_guard != NULL && !IsTransactionState() && http_was_canceled();

	return ProcDiePending || (QueryCancelPending && !in_abort);
}

/*
 * Guarded code cannot process a cancel, but it can read files of any size.  It
 * therefore fails after a grace period, and leaves the cancel pending.
 */
static pg_noinline void
handle_interrupts(void)
{
	CHECK_FOR_INTERRUPTS();
	if (current_guard == NULL || !is_asked_to_stop())
		return;
	if (guard_canceled_at == 0)
		guard_canceled_at = GetCurrentTimestamp();
	else if (TimestampDifferenceExceeds(guard_canceled_at, GetCurrentTimestamp(), GUARD_GRACE_MS))
		lake_throw(LAKE_ERROR_INTERNAL, "interrupted by a cancel request");
}

void
lake_check_interrupts(void)
{
	if (INTERRUPTS_PENDING_CONDITION())
		handle_interrupts();
}

static uint32
remote_wait_event(void)
{
	static uint32 event = PG_WAIT_EXTENSION;

#if PG_VERSION_NUM >= 170000
	/* Registration takes a lock, which guarded code must not do. */
	if (event == PG_WAIT_EXTENSION && current_guard == NULL)
		event = WaitEventExtensionNew("LakeRemoteRequest");
#endif
	return event;
}

/* Has lake_silence_limit_ms passed?  If so, the next request starts afresh. */
static bool
is_silent(void)
{
	int64		limit_us = lake_silence_limit_ms * INT64CONST(1000) *
		(current_guard == NULL ? 1 : GUARDED_SILENCE_FACTOR);
	bool		has_passed = limit_us > 0 && silent_us >= limit_us;

	if (has_passed || limit_us == 0)
		silent_us = 0;
	return has_passed;
}

/*
 * While interrupts are held, the commit record may have been written.  Exiting would then try to
 * abort the transaction, and panic, so we treat the postmaster's death like a pending cancel.
 */
static int
postmaster_event(void)
{
	return INTERRUPTS_CAN_BE_PROCESSED() ? WL_EXIT_ON_PM_DEATH : WL_POSTMASTER_DEATH;
}

bool
lake_wait_readable(int fd, int timeout_ms)
{
	bool		is_limited = lake_wait_allowance_us >= 0 && current_guard == NULL;
	bool		is_late = is_silent() || (is_limited && lake_wait_allowance_us == 0);
	TimestampTz start = GetCurrentTimestamp();
	int			events = 0;
	int64		waited_us;

	CHECK_FOR_INTERRUPTS();
	if (!INTERRUPTS_CAN_BE_PROCESSED() && (is_asked_to_stop() || is_late))
		return false;
	if (is_late)
		lake_throw(LAKE_ERROR_CONNECTION, "the remote service did not respond in time");
	if (is_limited)
		timeout_ms = Min(timeout_ms, lake_wait_allowance_us / 1000 + 1);
	if (current_guard == NULL)
		InvalidateCatalogSnapshotConditionally();
	if (timeout_ms > 0)
		events = WaitLatchOrSocket(MyLatch, WL_LATCH_SET | WL_SOCKET_READABLE | WL_TIMEOUT |
								   postmaster_event(), fd, timeout_ms, remote_wait_event());
	if (events & WL_LATCH_SET)
	{
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
	waited_us = GetCurrentTimestamp() - start;
	silent_us = (events & WL_SOCKET_READABLE) != 0 ? 0 : silent_us + waited_us;
	if (is_limited)
		lake_wait_allowance_us = Max(lake_wait_allowance_us - waited_us, 0);
	return (events & WL_POSTMASTER_DEATH) == 0;
}

bool
lake_sleep(int timeout_ms)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, timeout_ms,
					 PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
	return !QueryCancelPending && !ProcDiePending;
}

int
lake_lock_timeout(void)
{
	return LockTimeout;
}

/* Consumes an error that PostgreSQL itself raised, without allocating memory. */
static void
catch_server_error(LakeCaughtError *error)
{
	int			sqlstate = geterrcode();

	error->code = sqlstate == ERRCODE_OUT_OF_MEMORY ?
		LAKE_ERROR_NO_MEMORY : LAKE_ERROR_INTERNAL;
	if (error->code == LAKE_ERROR_NO_MEMORY)
		strlcpy(error->message, "out of memory", sizeof error->message);
	else
		snprintf(error->message, sizeof error->message,
				 "unexpected error with SQLSTATE %s", unpack_sql_state(sqlstate));
	FlushErrorState();
}

bool
lake_run_guarded(LakeGuardedFn fn, void *arg, LakeCaughtError *error)
{
	Guard		guard = {.error = error};
	Guard	   *outer_guard = current_guard;
	MemoryContext outer_context = CurrentMemoryContext;
	ResourceOwner outer_owner = CurrentResourceOwner;
	uint32		holdoff = InterruptHoldoffCount;
	uint32		cancel_holdoff = QueryCancelHoldoffCount;
	volatile	MemoryContext context = NULL;

	/* The current context and resource owner may be partly released. */
	CurrentResourceOwner = NULL;
	if (outer_guard == NULL)
		guard_canceled_at = 0;
	current_guard = &guard;
	HOLD_INTERRUPTS();
	PG_TRY();
	{
		context = AllocSetContextCreate(TopMemoryContext, "lakefdw guarded call",
										ALLOCSET_DEFAULT_SIZES);
		MemoryContextSwitchTo(context);
		fn(lake_arena_of(context), arg);
	}
	PG_CATCH();
	{
		if (!guard.is_filled)
			catch_server_error(error);
		guard.is_filled = true;
	}
	PG_END_TRY();
	InterruptHoldoffCount = holdoff;
	QueryCancelHoldoffCount = cancel_holdoff;
	current_guard = outer_guard;
	CurrentResourceOwner = outer_owner;
	MemoryContextSwitchTo(outer_context);
	if (context != NULL)
		MemoryContextDelete(context);
	return !guard.is_filled;
}

void
lake_log(LakeLogLevel level, const char *fmt,...)
{
	static const int levels[] = {
		[LAKE_LOG_DEBUG] = DEBUG1,
		[LAKE_LOG_NOTICE] = NOTICE,
		[LAKE_LOG_WARNING] = WARNING,
	};
	char		message[MESSAGE_MAX];
	va_list		args;

	if (!message_level_is_interesting(levels[level]))
		return;
	va_start(args, fmt);
	format_message(message, fmt, args);
	va_end(args);
	ereport(levels[level], errmsg_internal("%s", message));
}

/* ---- file descriptors ---- */

void
lake_fd_acquire(void)
{
	if (!AcquireExternalFD())
		lake_throw(LAKE_ERROR_LIMIT, "too many open files: %m");
}

bool
lake_fd_try_acquire(void)
{
	return AcquireExternalFD();
}

void
lake_fd_release(void)
{
	ReleaseExternalFD();
}

/* ---- encoding conversion of names ---- */

const char *
name_to_lake(const char *name)
{
	return pg_server_to_any(name, (int) strlen(name), PG_UTF8);
}

const char *
name_from_lake(const char *name)
{
	return pg_any_to_server(name, (int) strlen(name), PG_UTF8);
}
