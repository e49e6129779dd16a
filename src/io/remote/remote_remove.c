/*
 * Deletion of objects.
 *
 * A batch request is only an optimization.  Not every service or remote signer
 * accepts one, so individual requests follow unless it fully succeeds.
 */
#include "io/remote/remote_call.h"
#include "io/remote/remote_remove.h"

#define MAX_BATCH		1000
#define MAX_CONCURRENT	64

typedef struct Removal
{
	StoreBackend *backend;
	const char *const *paths;
	size_t		count;			/* at most MAX_BATCH */
	size_t		removed;
	bool		is_unavailable; /* further requests would only add delay */
	StoreError *error;
} Removal;

static void
record_failure(Removal *removal, const RemoteCall *call)
{
	int			status = call->response->status;

	remote_call_error(call, "remove file", removal->error);
	removal->is_unavailable = status == 0 || status == 503;
}

/* XML parsers reject or alter control characters, and some trim spaces. */
static bool
is_safe_in_batch(const char *key)
{
	for (const char *p = key; *p != '\0'; p++)
	{
		if ((unsigned char) *p < ' ' || (*p == ' ' && (p == key || p[1] == '\0')))
			return false;
	}
	return remote_key_is_valid(key);
}

static void
remove_together(LakeArena *arena, void *arg)
{
	Removal    *removal = arg;
	RemoteCall *call = remote_call_create(removal->backend, arena, removal->paths[0]);
	const char **keys = lake_alloc_array(arena, removal->count, sizeof *keys);

	for (size_t i = 0; i < removal->count; i++)
	{
		RemoteCall *single = remote_call_create(removal->backend, arena, removal->paths[i]);

		if (single->session != call->session || !is_safe_in_batch(single->key))
			return;
		keys[i] = single->key;
	}
	remote_call_start(call, call->dialect->remove_batch(call->session->bucket, arena,
														keys, removal->count));
	if (remote_call_wait(call) != REMOTE_OK)
		record_failure(removal, call);
	else if (call->dialect->parse_remove_batch(arena, call->response))
		removal->removed = removal->count;
}

/* Returns NULL if the path cannot name an object. */
static RemoteCall *
start_removal(StoreBackend *backend, LakeArena *parent, const char *path)
{
	RemoteCall *call;

	if (!remote_key_is_valid(remote_key(backend, path)))
		return NULL;
	call = remote_call_create(backend, lake_arena_create(parent, "lake request"), path);
	remote_call_start(call, call->dialect->remove(call->session->bucket, call->arena,
												  call->key));
	return call;
}

static void
remove_individually(LakeArena *arena, void *arg)
{
	Removal    *removal = arg;
	RemoteCall **calls = lake_alloc_array(arena, removal->count, sizeof *calls);
	size_t		started = 0;

	for (size_t i = 0; i < removal->count && !removal->is_unavailable; i++)
	{
		RemoteOutcome outcome;

		for (; started < removal->count && started < i + MAX_CONCURRENT; started++)
			calls[started] = start_removal(removal->backend, arena, removal->paths[started]);
		outcome = calls[i] == NULL ? REMOTE_ABSENT : remote_call_wait(calls[i]);
		if (outcome == REMOTE_OK || outcome == REMOTE_ABSENT)
			removal->removed++;
		else
			record_failure(removal, calls[i]);
		if (calls[i] != NULL)
			lake_arena_destroy(calls[i]->arena);
	}
}

size_t
remote_remove(StoreBackend *backend, const char *const *paths, size_t count,
			  StoreError *error)
{
	Removal		removal = {.backend = backend, .error = error};
	size_t		failures = count;

	for (size_t done = 0; done < count && !removal.is_unavailable; done += removal.count)
	{
		removal.paths = paths + done;
		removal.count = count - done < MAX_BATCH ? count - done : MAX_BATCH;
		removal.removed = 0;
		if (removal.count > 1 && backend->dialect->remove_batch != NULL)
			(void) http_run_guarded(remove_together, &removal, 0, error);
		if (removal.removed == 0)
			(void) http_run_guarded(remove_individually, &removal, 0, error);
		failures -= removal.removed;
	}
	return failures;
}
