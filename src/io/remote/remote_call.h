/*
 * Requests to an object store: credentials, retries and error messages.
 * Private to this folder.
 */
#ifndef LAKE_REMOTE_CALL_H
#define LAKE_REMOTE_CALL_H

#include <sys/queue.h>

#include "io/http/http.h"
#include "io/remote/dialect.h"
#include "io/remote/remote_options.h"

#define MAX_PROBES 64

/* A bucket, opened with one set of properties. */
typedef struct RemoteSession
{
	LakeArena  *arena;
				LIST_HEAD(, SessionUse) uses;	/* by calls that still exist */
	const Properties *properties;
	RemoteBucket *bucket;
	struct RemoteSession *next;
} RemoteSession;

typedef struct RemoteBackend
{
	StoreBackend base;
	LakeArena  *arena;
	RemoteOptions options;
	HttpOptions http;
	RemoteSession *sessions;	/* newest first */
	int			renewals;		/* how often credentials were invalidated */
	int64_t		connected_us;	/* monotonic time */
	const char *deferred_path;	/* the first file whose check was deferred */
	bool		has_checked_deferred;
	struct RemoteCall *probes[MAX_PROBES];	/* a ring; see
											 * remote_revalidate_ahead() */
	unsigned	probe_count;	/* how many were ever started */
} RemoteBackend;

typedef struct RemoteCall
{
	LakeArena  *arena;
	RemoteBackend *backend;
	const RemoteDialect *dialect;
	const RemoteSession *session;
	const char *path;
	const char *key;			/* points into path */
	bool		is_download;	/* a successful body is an object's contents */

	HttpRequest request;
	HttpCall   *http;
	int			renewals;		/* of the backend, at the latest attempt */
	int			denials;
	int64_t		authorized_us;	/* monotonic time of the latest attempt */
	int64_t		statement;		/* in which that attempt began */

	/* Set by remote_call_wait(). */
	const HttpResponse *response;
	RemoteVerdict verdict;
} RemoteCall;

/* Returns a pointer to the key within a path, which is "" for the root. */
extern const char *remote_key(const StoreBackend *backend, const char *path);

/*
 * Can a request name this key?  An empty key would address the bucket itself,
 * and a server or proxy could resolve "." and ".." to another key.
 */
extern bool remote_key_is_valid(const char *key);

/*
 * Prepares a call for a path, which must live as long as arena.  Resetting arena
 * cancels the call.  Throws the errors of the delegate and of the dialect.
 */
extern RemoteCall *remote_call_create(StoreBackend *backend, LakeArena *arena,
									  const char *path);

/* Sends a request that was built for call->session. */
extern void remote_call_start(RemoteCall *call, HttpRequest request);

/* Waits for the final response.  Without one, the outcome is REMOTE_FAILED. */
extern RemoteOutcome remote_call_wait(RemoteCall *call);

/* Describes a failed call.  action is a phrase such as "read file". */
extern void remote_call_error(const RemoteCall *call, const char *action,
							  StoreError *error);

/* Waits for the final response, and throws unless it is REMOTE_OK. */
extern void remote_call_require(RemoteCall *call, const char *action);

/* Records that a call has read or written its object; see remote_was_accessed(). */
extern void remote_note_access(const RemoteCall *call);

/*
 * Has this process accessed an object with the backend's credentials within the
 * period?  Only a limited number of objects is remembered.
 */
extern bool remote_was_accessed(const RemoteBackend *backend, const char *path,
								AccessPeriod period);

/* If this call succeeds, will remote_was_accessed() return true for path? */
extern bool remote_call_proves_access(const RemoteCall *call, const char *path);

/* See remote_store_set_statement_source(). */
extern int64_t (*remote_statement_source) (void);

#endif							/* LAKE_REMOTE_CALL_H */
