/*
 * The interface that a storage system implements.
 *
 * A backend serves one root: a bucket, or the local file system.  Its paths
 * have passed the path rules and begin with that root, as in "s3://bucket/key"
 * or "/srv/lake/file".  They are not percent-encoded.  Code outside of io/ uses
 * store.h, file.h and uncommitted_files.h instead of calling a backend.
 *
 * To add a storage system, implement ObjectStoreOps, list it in the host's
 * StoreScheme array, and run test/conformance/store_suite.h against it.
 */
#ifndef LAKE_BACKEND_H
#define LAKE_BACKEND_H

#include "runtime/runtime.h"

#define LAKE_SIZE_UNKNOWN (-1)

/* How many bytes of a file of unknown size are fetched when it is opened */
#define LAKE_OPEN_AHEAD_SIZE ((size_t) 256 << 10)

/* Implementations embed this and the two file structs as their first member. */
typedef struct StoreBackend
{
	const struct ObjectStoreOps *ops;
	const struct RemoteDialect *dialect;	/* from the StoreScheme */
	struct ObjectStore *store;	/* for its settings and request counter */
	const char *root;			/* see location_root() */
	struct StoreBackend *next;

	/*
	 * Identifies the endpoint and the credentials, without revealing secrets.
	 * Cache entries are shared only within a scope.  If it is NULL, cache
	 * hits always need a stat, which then serves as the access check.
	 */
	const char *cache_scope;

	/* The state of cache_access.c */
	struct DeferredCheck *deferred;

	/* A static hint for errors about missing files, or NULL */
	const char *missing_hint;
} StoreBackend;

#define MAX_ETAG_LENGTH 128

/*
 * What a file is to its reader, which decides when a cached copy can be used.  A name does not
 * tell, since users choose the names of the files that they import.
 */
typedef enum FileKind
{
	FILE_METADATA,				/* includes deletion vectors */
	FILE_DATA					/* has rows, as delete files do */
} FileKind;

typedef struct InputFile
{
	StoreBackend *backend;
	const char *location;		/* as written in metadata, for messages */
	FileKind	kind;
	uint64_t	size;			/* bytes */
	uint64_t	version;		/* see LakeFileStatus; 0 if unknown */
	bool		is_immutable;	/* can it be cached without a stat? */
	const char *etag;			/* the version that reads require, or NULL */
	char		seen_etag[MAX_ETAG_LENGTH + 1]; /* of the bytes read so far,
												 * or "" */
	int64_t		requested_ms;	/* Unix time of the request to open it, or 0 */

	/*
	 * Does the object have "Content-Encoding: gzip"?  That is known if it was
	 * opened without its size.  Reads return the stored bytes, and fail
	 * unless lake_file_open_stream() has set accepts_gzip or the name
	 * announces gzip.
	 */
	bool		is_gzip_encoded;
	bool		accepts_gzip;
} InputFile;

typedef struct OutputFile
{
	StoreBackend *backend;
	const char *location;		/* as written in metadata, for messages */
	const char *read_path;		/* opens the file between finish and sync */
	uint64_t	size;			/* bytes written */
	bool		is_finished;
	bool		is_synced;

	/*
	 * Set is_exclusive before writing to a name that is not unique.  If an
	 * object has that name, finish then keeps it and sets is_preempted. Local
	 * files are never replaced in any case.
	 */
	bool		is_exclusive;
	bool		is_preempted;

	/*
	 * Will the name never have other contents?  Only then can an upload be
	 * cached, or safely arrive twice.  Clear it before writing to a name that
	 * merely looks unique; is_exclusive has the same effect.
	 */
	bool		is_write_once;
	bool		forbids_hedging;	/* would even an orphan do harm? */
} OutputFile;

typedef struct ReadRange
{
	InputFile  *file;
	uint64_t	offset;
	size_t		len;
	void	   *dst;			/* len bytes, owned by the caller */
} ReadRange;

typedef struct LakeFileStatus
{
	const char *path;			/* with symbolic links resolved */
	uint64_t	size;			/* bytes */
	uint64_t	version;		/* changes when the file is replaced */
	uint64_t	identity;		/* likewise, but unaffected by link and chmod */
	int64_t		modified_ms;	/* Unix time */
	const char *etag;			/* see ObjectVersion */
	int64_t		requested_ms;	/* Unix time; 0 unless a service was asked */
} LakeFileStatus;

/* The version of a file whose name can be reused. */
typedef struct ObjectVersion
{
	const char *location;
	int64_t		size;			/* bytes */
	const char *etag;			/* without quotes or spaces; NULL if unknown */
} ObjectVersion;

/* Should a listing include the entry with this name? */
typedef bool (*LakeNameFilter) (const char *name);

/* Names regular files that a listing leaves out, so that they do not count toward its limit */
typedef struct OmittedFiles
{
	bool		(*contains) (void *arg, const char *name);
	void	   *arg;
} OmittedFiles;

typedef struct ListRequest
{
	const char *prefix;			/* includes the root and the slash after it */
	bool		is_delimited;	/* group names at the next slash */
	const char *page_token;		/* NULL for the first page */
	LakeNameFilter filter;		/* or NULL; a backend may ignore it */
	const char *after;			/* likewise: omit names up to this one */
	const OmittedFiles *omitted;	/* or NULL; likewise */
	bool		is_trial;		/* is the page useless if "after" is ignored? */
} ListRequest;

typedef struct LakeListEntry
{
	const char *name;			/* path after the prefix's last slash */
	bool		is_directory;	/* common prefix; name lacks the final slash */
	bool		is_link;		/* the other fields describe its target */
	bool		is_temporary;	/* belongs to a write that is not complete */
	uint64_t	size;			/* bytes; files only */
	int64_t		modified_ms;	/* Unix time; files only */
	const char *etag;			/* see ObjectVersion */
} LakeListEntry;

/* Is an entry among the request's OmittedFiles? */
static inline bool
list_request_omits(const ListRequest *request, const LakeListEntry *entry, const char *name)
{
	return request->omitted != NULL && !entry->is_directory && !entry->is_link &&
		request->omitted->contains(request->omitted->arg, name);
}

/* More entries than this in one listing are a LIMIT error. */
#define LAKE_MAX_LIST_ENTRIES 1000000

typedef struct ListPage
{
	LakeListEntry *entries;		/* in any order */
	size_t		count;			/* can be 0 before the last page */
	const char *next_token;		/* NULL on the last page */
	bool		directory_exists;	/* set only by real file systems */
} ListPage;

/* An error that is returned, because some callers must not throw. */
typedef struct StoreError
{
	LakeErrorCode code;
	const char *hint;			/* a string literal, or NULL */
	char		message[8192];
} StoreError;

typedef enum PutResult
{
	PUT_OK,						/* stored and durable */
	PUT_EXISTS,					/* another writer's object has the name */
	PUT_FAILED,					/* certainly not stored */
	PUT_REJECTED,				/* not stored, unless a proxy sent it twice */
	PUT_UNKNOWN					/* may have been stored, or may yet be */
} PutResult;

/*
 * Results are allocated in the arena passed in.  Absence and lost races are
 * return values.  Other failures throw, unless the operation takes a
 * StoreError; those run after a commit or during an abort.
 */
typedef struct ObjectStoreOps
{
	/*
	 * Is this a file system?  Every cache hit then needs a stat, even if the
	 * file has a unique name, and discard has no time limit.
	 */
	bool		is_local;

	/*
	 * Allocate a backend and set its cache_scope, without making a request.
	 * options comes from the StoreScheme.
	 */
	StoreBackend *(*connect) (LakeArena *arena, const char *root, void *options);

	/*
	 * Open a file until arena is reset, and set its size and version. Returns
	 * NULL if it is absent.  Unless size is LAKE_SIZE_UNKNOWN, the backend
	 * may skip the request.  Reads must then throw MISSING if the file is
	 * absent, and CORRUPT if it has another size.
	 */
	InputFile  *(*open) (StoreBackend *backend, LakeArena *arena,
						 const char *path, int64_t size);

	/*
	 * Optional: like open for a file that stat has found, but leave the work
	 * to the first read, which throws if the file has been replaced.
	 */
	InputFile  *(*open_deferred) (StoreBackend *backend, LakeArena *arena,
								  const LakeFileStatus *status);

	/*
	 * Optional: start opening a file of unknown size in the background,
	 * fetching its first len (at least 1) bytes, and return a handle or NULL.
	 * Resetting arena cancels the request.  open_wait can be called
	 * repeatedly.  It returns the file in its own arena, or NULL if open must
	 * decide, and throws the request's error.
	 */
	void	   *(*open_start) (StoreBackend *backend, LakeArena *arena, const char *path,
							   size_t len);
	InputFile  *(*open_wait) (void *opening, LakeArena *arena);

	/* Fill one range.  Ranges are never empty and lie within their file. */
	void		(*read) (const ReadRange *range);

	/*
	 * Optional: fetch ranges of any of this backend's files in the
	 * background, and return a handle for read_wait.  ranges lives as long as
	 * arena, and resetting arena cancels the batch.  read_wait returns when
	 * one range is filled, or throws that range's error; it is interruptible.
	 */
	void	   *(*read_start) (StoreBackend *backend, LakeArena *arena,
							   const ReadRange *ranges, int count);
	void		(*read_wait) (void *batch, int index);

	/* Optional: advance background reads, without blocking or throwing. */
	void		(*poll) (void);

	/* Optional: can a range probably be read from a cache? */
	bool		(*is_cached) (const ReadRange *range);

	/* Fill status, or return false if the file is absent. */
	bool		(*stat) (StoreBackend *backend, LakeArena *arena,
						 const char *path, LakeFileStatus *status);

	/* Return one page, of any size, of the paths that start with a prefix. */
	ListPage	(*list) (StoreBackend *backend, LakeArena *arena,
						 const ListRequest *request);

	/*
	 * Start a file with a unique name and set its read_path; path lives as
	 * long as arena.  Other readers see nothing before finish, and the whole
	 * file after sync at the latest.
	 */
	OutputFile *(*create) (StoreBackend *backend, LakeArena *arena,
						   const char *path);
	void		(*write) (OutputFile *output, const void *data, size_t size);
	void		(*finish) (OutputFile *output);

	/*
	 * Return an output that stands for a synced file of another process, and
	 * that can only be discarded.  Only a parallel write needs this.
	 */
	OutputFile *(*adopt) (StoreBackend *backend, LakeArena *arena, const char *path);

	/*
	 * Delete outputs in any state, and return how many may remain.  Never
	 * throws.  In a cleanup callback of an output's arena, the backend may
	 * have been freed.  It is then NULL, and the one output is not synced.
	 */
	size_t		(*discard) (StoreBackend *backend, OutputFile **outputs, size_t count);

	/*
	 * Make finished outputs durable under their final names; NULL if finish
	 * does that.  May reorder the array.  After an error they are discarded.
	 * Remote outputs may belong to other backends.  If count is 0, this
	 * starts the uploads of all of the store's finished outputs.
	 */
	void		(*sync) (StoreBackend *backend, OutputFile **outputs,
						 size_t count);

	/*
	 * Store a whole object atomically.  Sets error unless the result is
	 * PUT_OK or PUT_EXISTS.  A backend that retries must not return
	 * PUT_EXISTS for an object that its own earlier attempt may have created.
	 */
	PutResult	(*put) (StoreBackend *backend, const char *path, LakeBytes bytes,
						bool if_absent, StoreError *error);

	/*
	 * Optional: like put, but return PUT_EXISTS unless the object exists and
	 * contains expected.  The comparison is atomic with respect to other
	 * calls of replace.  After a retry, PUT_EXISTS can also mean that the
	 * first attempt has succeeded.  can_replace, unless it is NULL, tells
	 * whether the backend's service supports this.
	 */
	PutResult	(*replace) (StoreBackend *backend, const char *path, LakeBytes expected,
							LakeBytes bytes, StoreError *error);
	bool		(*can_replace) (const StoreBackend *backend);

	/*
	 * Optional: throw UNSUPPORTED if put would ignore if_absent.  For path
	 * and bytes, see lake_store_check_conditional_put().
	 */
	void		(*check_put) (StoreBackend *backend, LakeArena *arena, const char *path,
							  LakeBytes bytes);

	/* Required with check_put: would it return without a test? */
	bool		(*is_put_checked) (const StoreBackend *backend);

	/*
	 * Delete files, ignoring absent ones.  Tries all of them, and returns the
	 * number of failures, one of which is described in error.
	 */
	size_t		(*remove) (StoreBackend *backend, const char *const *paths,
						   size_t count, StoreError *error);

	/*
	 * The rest is optional and meant for file systems.  real_path resolves
	 * symbolic links without an access check, or returns NULL if the path is
	 * absent.  A backend that has links must itself confine all operations
	 * above to the allowed prefixes.  For the others, see store.h.
	 */
	char	   *(*real_path) (LakeArena *arena, const char *path);
	uint64_t	(*directory_version) (const char *path);
	void		(*check_writable) (StoreBackend *backend, LakeArena *arena,
								   const char *path);
	void		(*remove_directory) (StoreBackend *backend, const char *path);
} ObjectStoreOps;

/* Fills error with a printf-formatted message and no hint.  Never throws. */
extern void store_error_set(StoreError *error, LakeErrorCode code,
							const char *fmt,...)
			__attribute__((format(printf, 3, 4)));

/* Throws an error that an operation returned. */
[[noreturn]] extern void store_error_throw(const StoreError *error);

/* Throws MISSING for a file of a backend.  what is its kind, such as "manifest". */
[[noreturn]] extern void store_throw_missing(const StoreBackend *backend, const char *what,
											 const char *location);

#endif							/* LAKE_BACKEND_H */
