/*
 * The storage backend for services that are reached over HTTP: opening files,
 * listing, and the conditional put that commits to a file catalog.
 */
#include "base/bytes.h"
#include "base/hash.h"
#include "io/cached_file.h"
#include "io/http/digest.h"
#include "io/remote/remote_call.h"
#include "io/remote/remote_read.h"
#include "io/remote/remote_remove.h"
#include "io/remote/remote_store.h"
#include "io/remote/remote_write.h"

/* Files of unknown size are mostly metadata, which this reads in one request. */
#define OPEN_READ_SIZE LAKE_OPEN_AHEAD_SIZE

/* The longest key or page token, in bytes, that a listing may return. */
#define MAX_LISTED_TEXT 4096

/* How many buckets a process remembers as supporting conditional puts. */
#define MAX_VERIFIED 64

static uint64_t verified[MAX_VERIFIED];
static size_t verified_count;

/* Secrets are hashed too: knowing a key ID must not unlock cached data. */
static const char *
compute_cache_scope(LakeArena *arena, const RemoteOptions *options)
{
	const Properties *properties = options->properties;
	LakeBuffer	text;

	buffer_init(&text, arena);
	if (options->delegate != NULL)
		buffer_printf(&text, "delegate %s", options->delegate->identity);
	buffer_append_byte(&text, '\0');
	for (int i = 0; properties != NULL && i < properties->count; i++)
	{
		const KeyValue *entry = &properties->items[i];

		buffer_append(&text, entry->key, strlen(entry->key) + 1);
		buffer_append(&text, entry->value, strlen(entry->value) + 1);
	}
	return digest_to_hex(arena, digest_sha256(arena, (LakeBytes) {text.data, text.len}));
}

static StoreBackend *
remote_connect(LakeArena *arena, const char *root, void *options)
{
	RemoteBackend *backend = lake_alloc(arena, sizeof *backend);

	(void) root;
	backend->arena = arena;
	backend->options = *(const RemoteOptions *) options;
	backend->http = http_options_from_properties(arena, backend->options.properties, NULL);
	backend->base.cache_scope = compute_cache_scope(arena, &backend->options);
	return &backend->base;
}

/* ---- opening ---- */

static InputFile *
remote_open(StoreBackend *backend, LakeArena *arena, const char *path, int64_t size)
{
	ObjectHead	head = {.status.size = (uint64_t) size};

	if (!remote_key_is_valid(remote_key(backend, path)))
		return NULL;
	if (!remote_find_unsent(backend, arena, path, &head) && size == LAKE_SIZE_UNKNOWN &&
		!remote_fetch_head(backend, arena, path, OPEN_READ_SIZE, &head))
		return NULL;
	return remote_input_create(arena, path, &head);
}

static bool
remote_stat(StoreBackend *backend, LakeArena *arena, const char *path,
			LakeFileStatus *status)
{
	ObjectHead	head = {0};

	if (!remote_key_is_valid(remote_key(backend, path)))
		return false;
	if (!remote_find_unsent(backend, arena, path, &head) &&
		!remote_fetch_head(backend, arena, path, 1, &head))
		return false;
	lake_free(arena, (void *) head.bytes.data);
	*status = head.status;
	return true;
}

/* ---- listing ---- */

/*
 * Copies an entry into arena, with a name relative to the listed directory.
 * Listings decide what is deleted, so a key outside the request is an error.
 */
static LakeListEntry
relative_entry(LakeArena *arena, const RemoteCall *call, bool is_delimited,
			   LakeListEntry entry)
{
	const char *slash = strrchr(call->key, '/');

	if (strncmp(entry.name, call->key, strlen(call->key)) == 0)
	{
		const char *name = entry.name + (slash == NULL ? 0 : slash + 1 - call->key);
		size_t		len = strlen(name);

		/* Some services list a directory marker as an object. */
		if (is_delimited && len > 0 && name[len - 1] == '/')
		{
			entry.is_directory = true;
			len--;
		}
		entry.name = lake_strndup(arena, name, len);
		entry.etag = remote_copy_etag(arena, entry.etag);
		if (!is_delimited || strchr(entry.name, '/') == NULL)
			return entry;
	}
	lake_throw(LAKE_ERROR_CORRUPT, "listing of \"%s\" contains an object from elsewhere",
			   call->path);
}

static ListPage
remote_list(StoreBackend *backend, LakeArena *arena, const ListRequest *request)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake request");
	RemoteCall *call = remote_call_create(backend, scratch, request->prefix);
	ListRequest by_key = *request;
	ListPage	parsed = {0};
	ListPage	page = {0};

	by_key.prefix = call->key;
	remote_call_start(call, call->dialect->list(call->session->bucket, scratch, &by_key));
	if (remote_call_wait(call) != REMOTE_ABSENT || request->page_token != NULL)
	{
		remote_call_require(call, "list directory");
		parsed = call->dialect->parse_list(scratch, call->response);
	}
	page.entries = lake_alloc_array(arena, parsed.count + 1, sizeof *page.entries);
	for (size_t i = 0; i < parsed.count; i++)
	{
		if (strlen(parsed.entries[i].name) > MAX_LISTED_TEXT)
			lake_throw(LAKE_ERROR_LIMIT, "listing of \"%s\" contains a name that is too long",
					   call->path);
		page.entries[page.count++] = relative_entry(arena, call, request->is_delimited,
													parsed.entries[i]);
	}
	if (parsed.next_token != NULL)
	{
		if (strlen(parsed.next_token) > MAX_LISTED_TEXT ||
			(request->page_token != NULL && strcmp(parsed.next_token, request->page_token) == 0))
			lake_throw(LAKE_ERROR_LIMIT,
					   "listing of \"%s\" has a repeated or oversized page token", call->path);
		page.next_token = lake_strdup(arena, parsed.next_token);
	}
	lake_arena_destroy(scratch);
	return page;
}

/* ---- atomic put ---- */

typedef struct Put
{
	StoreBackend *backend;
	const char *path;
	LakeBytes	bytes;
	bool		if_absent;
	PutResult	result;			/* valid at any point that can throw */
	StoreError *error;
	LakeBytes	expected;		/* for send_replacement() */
	const char *if_match;		/* an ETag, or NULL */
	bool		is_malformed;	/* did the service refuse it with status 400? */
} Put;

static void
send_put(LakeArena *arena, void *arg)
{
	Put		   *put = arg;
	RemoteCall *call = remote_call_create(put->backend, arena, put->path);
	HttpRequest request;
	RemoteOutcome outcome;

	if (!remote_key_is_valid(call->key))
		lake_throw(LAKE_ERROR_INVALID, "invalid object name \"%s\"", put->path);
	request = call->dialect->put(call->session->bucket, arena, call->key, put->bytes,
								 put->if_absent);
	if (put->if_match != NULL)
		http_header_set(arena, &request.headers, "If-Match", put->if_match);
	remote_call_start(call, request);
	put->result = PUT_UNKNOWN;
	outcome = remote_call_wait(call);
	if (outcome == REMOTE_OK)
	{
		put->result = PUT_OK;
		if (put->if_absent)
			cached_file_add_version(arena, put->backend, put->path,
									remote_response_etag(arena, call), put->bytes);
		return;
	}
	remote_call_error(call, "write file", put->error);
	if (call->response->is_ambiguous || http_succeeded(call->response))
		return;
	put->is_malformed = call->response->status == 400;

	/*
	 * A transient error can be caused by a proxy's copy that is still in
	 * progress.
	 */
	if (put->if_match != NULL ? outcome == REMOTE_EXISTS || outcome == REMOTE_ABSENT :
		outcome == REMOTE_EXISTS && put->if_absent)
		put->result = PUT_EXISTS;
	else if (!call->response->was_sent)
		put->result = PUT_FAILED;
	else if (!call->response->had_transient_error)
		put->result = PUT_REJECTED;
}

/*
 * After a lost response, the object's contents show who created it.  If there
 * is no object, the outcome stays unknown: our request may still arrive.
 */
static void
resolve_put(LakeArena *arena, void *arg)
{
	Put		   *put = arg;
	size_t		len = put->bytes.len;
	ObjectHead	head;

	if (remote_fetch_head(put->backend, arena, put->path, len + 1, &head))
		put->result = head.bytes.len == len &&
			(len == 0 || memcmp(head.bytes.data, put->bytes.data, len) == 0) ?
			PUT_OK : PUT_EXISTS;
}

static PutResult
remote_put(StoreBackend *backend, const char *path, LakeBytes bytes, bool if_absent,
		   StoreError *error)
{
	Put			put = {backend, path, bytes, if_absent, PUT_FAILED, .error = error};

	(void) http_run_guarded(send_put, &put, 0, error);
	if (put.result == PUT_UNKNOWN && if_absent)
		(void) http_run_guarded(resolve_put, &put, 0, NULL);
	if (put.result == PUT_UNKNOWN)
	{
		error->code = LAKE_ERROR_UNKNOWN_OUTCOME;
		error->hint = "The file may have been written nevertheless.";
	}
	return put.result;
}

static void
send_replacement(LakeArena *arena, void *arg)
{
	Put		   *put = arg;
	size_t		len = put->expected.len;
	ObjectHead	head;

	if (!remote_fetch_head(put->backend, arena, put->path, len + 1, &head) ||
		head.bytes.len != len || memcmp(head.bytes.data, put->expected.data, len) != 0)
	{
		put->result = PUT_EXISTS;
		return;
	}
	if (head.etag == NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "object \"%s\" has no ETag", put->path);

	/*
	 * Ceph takes an If-Match with quotes for another version, and S3 does not
	 * need them.  Cloudflare R2 does, and calls the request malformed.
	 */
	head.etag += head.etag[0] == '"';
	put->if_match = lake_strndup(arena, head.etag, strcspn(head.etag, "\""));
	send_put(arena, put);
	if (put->is_malformed)
	{
		put->if_match = lake_printf(arena, "\"%s\"", put->if_match);
		send_put(arena, put);
	}
}

static PutResult
remote_replace(StoreBackend *backend, const char *path, LakeBytes expected, LakeBytes bytes,
			   StoreError *error)
{
	Put			put = {backend, path, bytes, false, PUT_FAILED, error, .expected = expected};

	(void) http_run_guarded(send_replacement, &put, 0, error);
	return put.result;
}

static bool
remote_can_replace(const StoreBackend *backend)
{
	return backend->dialect->has_if_match;
}

static uint64_t
hash_bucket(const StoreBackend *backend)
{
	return hash_xxh64(backend->root, strlen(backend->root),
					  hash_xxh64(backend->cache_scope, strlen(backend->cache_scope), 0)) | 1;
}

static bool
remote_is_put_checked(const StoreBackend *backend)
{
	uint64_t	hash = hash_bucket(backend);

	for (int i = 0; i < MAX_VERIFIED; i++)
	{
		if (verified[i] == hash)
			return true;
	}
	return false;
}

/*
 * Some S3-compatible services ignore If-None-Match.  Test each bucket once per
 * process and configuration, with a conditional put that has to fail.
 */
static void
remote_check_put(StoreBackend *backend, LakeArena *arena, const char *path, LakeBytes bytes)
{
	uint64_t	hash = hash_bucket(backend);
	RemoteCall *call;

	if (remote_is_put_checked(backend))
		return;
	call = remote_call_create(backend, arena, path);
	remote_call_start(call, call->dialect->put(call->session->bucket, arena, call->key,
											   bytes, true));
	if (remote_call_wait(call) != REMOTE_EXISTS)
	{
		remote_call_require(call, "write file");
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"File catalogs and exports need them to avoid overwriting files. Use another kind of catalog or another store.",
						"object store \"%s\" does not support conditional writes", backend->root);
	}
	verified[verified_count++ % MAX_VERIFIED] = hash;
}

const ObjectStoreOps remote_store_ops = {
	.connect = remote_connect,
	.open = remote_open,
	.open_start = remote_open_start,
	.open_wait = remote_open_wait,
	.read = remote_read,
	.read_start = remote_read_start,
	.read_wait = remote_read_wait,
	.poll = http_poll,
	.stat = remote_stat,
	.list = remote_list,
	.create = remote_create,
	.adopt = remote_adopt,
	.write = remote_write,
	.finish = remote_finish,
	.discard = remote_discard,
	.sync = remote_sync,
	.put = remote_put,
	.replace = remote_replace,
	.can_replace = remote_can_replace,
	.check_put = remote_check_put,
	.is_put_checked = remote_is_put_checked,
	.remove = remote_remove,
};
