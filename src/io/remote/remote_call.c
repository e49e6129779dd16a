/*
 * Requests to an object store: credentials, retries and error messages.
 */
#include <stdio.h>
#include <string.h>

#include "io/http/url.h"
#include "io/remote/remote_call.h"
#include "io/store.h"

/* Retries of one request after its credentials were rejected. */
#define MAX_DENIALS 2

/* Likewise, after it was sent to the wrong region */
#define MAX_MOVES 2

/* The longest response to an upload or deletion; many of them run at once. */
#define MAX_CONFIRMATION_SIZE ((size_t) 1 << 20)

/* Sessions beyond this number are freed when no call uses them. */
#define KEPT_SESSIONS 8

/* Links a call to a session.  Their arenas can be reset in either order. */
typedef struct SessionUse
{
	LIST_ENTRY	(SessionUse) link;
	bool		is_linked;
} SessionUse;

const char *
remote_key(const StoreBackend *backend, const char *path)
{
	const char *rest = path + strlen(backend->root);

	return rest[0] == '/' ? rest + 1 : rest;
}

bool
remote_key_is_valid(const char *key)
{
	bool		has_name = false;

	while (*key != '\0')
	{
		size_t		len = strcspn(key, "/");

		if ((len == 1 || len == 2) && strspn(key, ".") == len)
			return false;
		has_name |= len > 0;
		key += len > 0 ? len : 1;
	}
	return has_name;
}

/* ---- credentials ---- */

static bool
properties_equal(const Properties *a, const Properties *b)
{
	if (a->count != (b == NULL ? 0 : b->count))
		return false;
	for (int i = 0; i < a->count; i++)
	{
		if (strcmp(a->items[i].key, b->items[i].key) != 0 ||
			strcmp(a->items[i].value, b->items[i].value) != 0)
			return false;
	}
	return true;
}

static void
end_use(void *arg)
{
	SessionUse *use = arg;

	if (use->is_linked)
		LIST_REMOVE(use, link);
	use->is_linked = false;
}

static void
end_all_uses(void *arg)
{
	RemoteSession *session = arg;

	while (!LIST_EMPTY(&session->uses))
		end_use(LIST_FIRST(&session->uses));
}

/* Keeps a session until holder is reset. */
static const RemoteSession *
use_session(RemoteSession *session, LakeArena *holder)
{
	SessionUse *use = lake_alloc(holder, sizeof *use);

	lake_defer(holder, end_use, use);
	LIST_INSERT_HEAD(&session->uses, use, link);
	use->is_linked = true;
	return session;
}

/* Each renewal of vended credentials leaves a session behind. */
static void
free_old_sessions(RemoteBackend *backend)
{
	RemoteSession **link = &backend->sessions;

	for (int age = 0; *link != NULL; age++)
	{
		RemoteSession *session = *link;

		if (age < KEPT_SESSIONS || !LIST_EMPTY(&session->uses))
			link = &session->next;
		else
		{
			*link = session->next;
			lake_arena_destroy(session->arena);
		}
	}
}

static RemoteSession *
open_session(RemoteBackend *backend, LakeArena *scratch, const Properties *properties)
{
	LakeArena  *arena = lake_arena_create(scratch, "lake bucket");
	RemoteSession *session = lake_alloc(arena, sizeof *session);

	if (backend->base.store != NULL)
		backend->http.counters = &backend->base.store->counters;
	session->arena = arena;
	lake_defer(arena, end_all_uses, session);
	session->properties = properties_copy(arena, properties);
	session->bucket = backend->base.dialect->open(arena, backend->base.root,
												  session->properties, &backend->http);
	session->next = backend->sessions;
	lake_arena_adopt(backend->arena, arena);
	backend->sessions = session;
	free_old_sessions(backend);
	return session;
}

/* Returns the session for a path, which stays valid until arena is reset. */
static const RemoteSession *
current_session(RemoteBackend *backend, LakeArena *arena, const char *path)
{
	RemoteDelegate *delegate = backend->options.delegate;
	const Properties *properties = delegate == NULL ? NULL :
		delegate->properties(delegate, arena, backend->options.properties, path);

	if (properties == NULL)
		properties = backend->options.properties;
	for (RemoteSession *session = backend->sessions; session != NULL; session = session->next)
	{
		if (properties_equal(session->properties, properties))
			return use_session(session, arena);
	}
	return use_session(open_session(backend, arena, properties), arena);
}

static void
authorize_attempt(void *arg, LakeArena *arena, HttpRequest *copy)
{
	RemoteCall *call = arg;
	RemoteDelegate *delegate = call->backend->options.delegate;
	const char *region = NULL;

	if (call->http != NULL)
		call->session = current_session(call->backend, arena, call->path);
	call->renewals = call->backend->renewals;
	if (call->dialect->locate != NULL)
		region = call->dialect->locate(call->session->bucket, arena, copy);
	if (delegate == NULL || delegate->sign == NULL ||
		!delegate->sign(delegate, arena, call->path, region, copy))
		call->dialect->authorize(call->session->bucket, arena, copy);
}

/* Returns true if another attempt could have different credentials. */
static bool
renew_credentials(RemoteCall *call)
{
	RemoteBackend *backend = call->backend;
	RemoteDelegate *delegate = backend->options.delegate;

	if (++call->denials > MAX_DENIALS)
		return false;

	/* Concurrent requests fail together, but need only one renewal. */
	if (call->renewals != backend->renewals)
		return true;
	if ((delegate != NULL && delegate->invalidate(delegate, call->path)) ||
		(call->dialect->invalidate != NULL &&
		 call->dialect->invalidate(call->session->bucket)))
	{
		backend->renewals++;
		return true;
	}
	return false;
}

/* ---- calls ---- */

static RemoteVerdict
classify_response(const RemoteCall *call, LakeArena *arena, const HttpResponse *response)
{
	if (response->status == 0)
		return (RemoteVerdict) {.outcome = REMOTE_FAILED};
	if (!call->is_download || !http_succeeded(response))
		return call->dialect->classify(call->session->bucket, arena, &call->request, response);

	/* Only the headers can distinguish an object from an error page. */
	if (response->status != 206 &&
		http_header_get(&response->headers, "ETag") == NULL &&
		http_header_get(&response->headers, "Last-Modified") == NULL)
		return (RemoteVerdict) {REMOTE_RETRY, "response is not an object", NULL};
	return (RemoteVerdict) {.outcome = REMOTE_OK};
}

static HttpRetry
should_retry(void *arg, LakeArena *arena, const HttpResponse *response)
{
	RemoteCall *call = arg;
	RemoteOutcome outcome = classify_response(call, arena, response).outcome;

	if (outcome == REMOTE_MOVED)
		return ++call->moves <= MAX_MOVES ? HTTP_RETRY : HTTP_NO_RETRY;
	if (outcome == REMOTE_DENIED || outcome == REMOTE_FORBIDDEN)
		return renew_credentials(call) ? HTTP_RETRY : HTTP_NO_RETRY;
	return outcome == REMOTE_RETRY ? HTTP_RETRY : HTTP_NO_RETRY;
}

static const RemoteDialect *
choose_dialect(RemoteBackend *backend)
{
	const RemoteDialect *dialect = backend->base.dialect;

	if (backend->sessions == NULL && dialect->substitute != NULL &&
		(dialect = dialect->substitute(backend->options.properties)) != NULL)
		backend->base.dialect = dialect;
	return backend->base.dialect;
}

RemoteCall *
remote_call_create(StoreBackend *backend, LakeArena *arena, const char *path)
{
	RemoteCall *call = lake_alloc(arena, sizeof *call);

	call->arena = arena;
	call->backend = (RemoteBackend *) backend;
	call->dialect = choose_dialect(call->backend);
	call->path = path;
	call->key = remote_key(backend, path);
	call->session = current_session(call->backend, arena, path);
	return call;
}

static HedgeClass
hedge_class(const RemoteCall *call)
{
	if (call->backend->http.max_attempts == 1)
		return HEDGE_NEVER;
	if (strcmp(call->request.method, "GET") == 0)
		return call->is_download ? HEDGE_READ : HEDGE_LIST;
	return call->is_write_once ? HEDGE_WRITE : HEDGE_NEVER;
}

void
remote_call_start(RemoteCall *call, HttpRequest request)
{
	if (request.max_body == 0 && strcmp(request.method, "GET") != 0)
		request.max_body = MAX_CONFIRMATION_SIZE;
	call->request = request;
	call->request.authorize = authorize_attempt;
	call->request.should_retry = should_retry;
	call->request.hedge = hedge_class(call);
	call->request.arg = call;
	if (strcmp(request.method, "GET") == 0)
		call->request.identity = call->backend->base.cache_scope;
	call->http = http_start(call->arena, &call->backend->http, &call->request);
}

RemoteOutcome
remote_call_wait(RemoteCall *call)
{
	if (call->response == NULL)
	{
		const HttpResponse *response = http_wait(call->http);

		call->verdict = classify_response(call, call->arena, response);
		call->response = response;
		if (call->verdict.outcome == REMOTE_ABSENT)
			call->backend->base.missing_hint = call->verdict.hint;
	}
	return call->verdict.outcome;
}

/* Name only the host and port, because the rest of a URL can contain secrets. */
static void
append_endpoint(const RemoteCall *call, StoreError *error)
{
	size_t		len = strlen(error->message);
	Url			url;

	if (url_parse(call->arena, call->request.url, &url))
		snprintf(error->message + len, sizeof error->message - len, " (endpoint %s:%d)",
				 url.host, url.port);
}

void
remote_call_error(const RemoteCall *call, const char *action, StoreError *error)
{
	http_error_set(error, call->response, call->verdict.detail,
				   "could not %s \"%s\"", action, call->path);
	if (error->code == LAKE_ERROR_CONNECTION)
		append_endpoint(call, error);
	if (call->verdict.hint != NULL)
		error->hint = call->verdict.hint;
	if (call->verdict.outcome == REMOTE_DENIED)
		error->code = LAKE_ERROR_AUTH;
	else if (call->verdict.outcome == REMOTE_FORBIDDEN)
		error->code = LAKE_ERROR_FORBIDDEN;

	/* A 404 from a wrong endpoint does not show that a file is absent. */
	if (error->code == LAKE_ERROR_MISSING && call->verdict.outcome != REMOTE_ABSENT)
		error->code = LAKE_ERROR_IO;
}

void
remote_call_require(RemoteCall *call, const char *action)
{
	StoreError	error;

	if (remote_call_wait(call) == REMOTE_OK)
		return;
	remote_call_error(call, action, &error);
	store_error_throw(&error);
}
