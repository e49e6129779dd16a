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
	bool		is_write_once;	/* an unconditional PUT of such a file */

	HttpRequest request;
	HttpCall   *http;
	int			renewals;		/* of the backend, at the latest attempt */
	int			denials;
	int			moves;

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

#endif							/* LAKE_REMOTE_CALL_H */
