/*
 * Tracing system calls and making calls fail, in the test library only.
 *
 * The linker's --wrap option redirects the extension's calls to the __wrap_
 * functions, which call the __real_ ones.  With lakefdw.injection_trace on,
 * syncs, links and catalog updates are reported as notices.
 * lakefdw.injection_fault selects a failure: 'write ENOSPC 3' makes the third
 * and all later writes fail with ENOSPC.  'link-version EEXIST' makes every
 * attempt to commit to a Delta table lose its race, without delays between them.
 * 'link WAIT 2 *.json' reaches the injection point "link" once the second file that
 * matches the pattern has its name.
 */
#include "postgres.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/htup.h"
#include "miscadmin.h"
#include "utils/guc.h"
#include "utils/rel.h"

#include "pg/testing/fault_injection.h"
#include "pg/testing/injection_point.h"
#include "table/cleanup.h"

/* Takes the place of an errno value */
#define WAIT (-1)

static bool is_traced = false;
static char *fault_text = "";

/* The parsed value of lakefdw.injection_fault */
static struct
{
	char		call[16];
	int			error;			/* errno value, or 0 for no fault */
	int			left;			/* countdown to the first failing call */
	char		pattern[64];
}			fault;

static const struct
{
	const char *name;
	int			number;
}			errors[] = {
	{"EACCES", EACCES},
	{"EDQUOT", EDQUOT},
	{"EEXIST", EEXIST},
	{"EIO", EIO},
	{"EMFILE", EMFILE},
	{"ENOMEM", ENOMEM},
	{"ENOSPC", ENOSPC},
	{"EROFS", EROFS},
	{"WAIT", WAIT}
};

static void
assign_fault(const char *text, void *extra)
{
	char		error[16] = "";

	fault.error = 0;
	fault.left = 1;
	strcpy(fault.pattern, "*");
	if (sscanf(text, "%15s %15s %d %63s", fault.call, error, &fault.left, fault.pattern) < 2)
		return;
	for (int i = 0; i < lengthof(errors); i++)
	{
		if (strcmp(error, errors[i].name) == 0)
			fault.error = errors[i].number;
	}
}

/* Counts a call.  If it is to fail, sets errno and returns true. */
static bool
should_fail(const char *call)
{
	if (fault.error <= 0 || strcmp(fault.call, call) != 0)
		return false;
	if (fault.left > 1)
	{
		fault.left--;
		return false;
	}
	errno = fault.error;
	return true;
}

/*
 * Sends a notice if tracing is on.  Interrupts are held, because a cancel
 * would leak the caller's file descriptors.
 */
static void
trace(const char *what, const char *name)
{
	int			error = errno;

	if (!is_traced)
		return;
	HOLD_INTERRUPTS();
	ereport(NOTICE, errmsg_internal("%s %s", what, name));
	RESUME_INTERRUPTS();
	errno = error;
}

/* ---- system calls ---- */

extern ssize_t __real_write(int fd, const void *data, size_t size);
extern ssize_t __wrap_write(int fd, const void *data, size_t size);
extern int	__real_fsync(int fd);
extern int	__wrap_fsync(int fd);
extern int	__real_openat(int fd, const char *name, int flags,...);
extern int	__wrap_openat(int fd, const char *name, int flags, mode_t mode);
extern int	__real_mkdirat(int fd, const char *name, mode_t mode);
extern int	__wrap_mkdirat(int fd, const char *name, mode_t mode);
extern int	__real_linkat(int from_fd, const char *from, int to_fd,
						  const char *to, int flags);
extern int	__wrap_linkat(int from_fd, const char *from, int to_fd,
						  const char *to, int flags);

ssize_t
__wrap_write(int fd, const void *data, size_t size)
{
	return should_fail("write") ? -1 : __real_write(fd, data, size);
}

int
__wrap_openat(int fd, const char *name, int flags, mode_t mode)
{
	return should_fail("open") ? -1 : __real_openat(fd, name, flags, mode);
}

int
__wrap_mkdirat(int fd, const char *name, mode_t mode)
{
	return should_fail("mkdir") ? -1 : __real_mkdirat(fd, name, mode);
}

static void
trace_descriptor(const char *what, int fd)
{
	char		link[64];
	char		path[MAXPGPATH];
	ssize_t		len;

	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	len = readlink(link, path, sizeof path - 1);
	path[Max(len, 0)] = '\0';
	trace(what, path);
}

int
__wrap_fsync(int fd)
{
	int			result = should_fail("fsync") ? -1 : __real_fsync(fd);

	trace_descriptor(result == 0 ? "synced" : "could not sync", fd);
	return result;
}

int
__wrap_linkat(int from_fd, const char *from, int to_fd, const char *to,
			  int flags)
{
	bool		is_version = strspn(to, "0123456789") == 20 && strcmp(to + 20, ".json") == 0;
	int			result = should_fail("link") || (is_version && should_fail("link-version")) ? -1 :
		__real_linkat(from_fd, from, to_fd, to, flags);

	if (result == 0)
	{
		trace("named", from);
		trace("as", to);
		if (fault.error == WAIT && fnmatch(fault.pattern, to, 0) == 0 && --fault.left == 0)
			injection_point("link");
	}
	return result;
}

/* ---- server functions ---- */

extern void *__real_palloc(Size size);
extern void *__wrap_palloc(Size size);
extern void *__real_palloc0(Size size);
extern void *__wrap_palloc0(Size size);
extern void *__real_MemoryContextAllocExtended(MemoryContext context,
											   Size size, int flags);
extern void *__wrap_MemoryContextAllocExtended(MemoryContext context,
											   Size size, int flags);
extern void *__real_MemoryContextAllocHuge(MemoryContext context, Size size);
extern void *__wrap_MemoryContextAllocHuge(MemoryContext context, Size size);
extern void __real_CatalogTupleUpdate(Relation rel, ItemPointer tid,
									  HeapTuple tuple);
extern void __wrap_CatalogTupleUpdate(Relation rel, ItemPointer tid,
									  HeapTuple tuple);

extern void __real_commit_retry_back_off(const void *retry, const void *policy);
extern void __wrap_commit_retry_back_off(const void *retry, const void *policy);

void
__wrap_commit_retry_back_off(const void *retry, const void *policy)
{
	if (fault.error == 0 || strcmp(fault.call, "link-version") != 0)
		__real_commit_retry_back_off(retry, policy);
}

static void
maybe_fail_alloc(Size size)
{
	if (should_fail("alloc"))
		ereport(ERROR,
				errcode(ERRCODE_OUT_OF_MEMORY),
				errmsg("out of memory"),
				errdetail("Failed on request of size %zu.", size));
}

void *
__wrap_palloc(Size size)
{
	maybe_fail_alloc(size);
	return __real_palloc(size);
}

void *
__wrap_palloc0(Size size)
{
	maybe_fail_alloc(size);
	return __real_palloc0(size);
}

void *
__wrap_MemoryContextAllocExtended(MemoryContext context, Size size, int flags)
{
	if ((flags & MCXT_ALLOC_NO_OOM) == 0)
		maybe_fail_alloc(size);
	else if (should_fail("alloc"))
		return NULL;
	return __real_MemoryContextAllocExtended(context, size, flags);
}

void *
__wrap_MemoryContextAllocHuge(MemoryContext context, Size size)
{
	maybe_fail_alloc(size);
	return __real_MemoryContextAllocHuge(context, size);
}

/* Traces commits to a hosted catalog. */
void
__wrap_CatalogTupleUpdate(Relation rel, ItemPointer tid, HeapTuple tuple)
{
	__real_CatalogTupleUpdate(rel, tid, tuple);
	if (strcmp(RelationGetRelationName(rel), "iceberg_tables") == 0)
		trace("updated a catalog entry in", RelationGetRelationName(rel));
}

extern size_t __real_table_visit_files(LakeArena *arena, ObjectStore *store, const LakeTable *table,
									   VisitScope scope, FileVisitor visitor, void *arg);
extern size_t __wrap_table_visit_files(LakeArena *arena, ObjectStore *store, const LakeTable *table,
									   VisitScope scope, FileVisitor visitor, void *arg);

/* Imitates a bug that makes all files of a table seem unused. */
size_t
__wrap_table_visit_files(LakeArena *arena, ObjectStore *store, const LakeTable *table,
						 VisitScope scope, FileVisitor visitor, void *arg)
{
	return should_fail("references") ? 0 :
		__real_table_visit_files(arena, store, table, scope, visitor, arg);
}

void
fault_injection_init(void)
{
	DefineCustomBoolVariable("lakefdw.injection_trace",
							 "Reports file syncs, links and catalog updates to the client.",
							 NULL, &is_traced, false, PGC_SUSET, 0,
							 NULL, NULL, NULL);
	DefineCustomStringVariable("lakefdw.injection_fault",
							   "Sets the call that fails, its error code, and its first failing occurrence.",
							   NULL, &fault_text, "", PGC_SUSET, 0,
							   NULL, assign_fault, NULL);
}
