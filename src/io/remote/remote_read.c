/*
 * Ranged reads of objects.
 *
 * Nearby ranges of a batch share a request, and long ones are split over
 * several.  Every response must have the requested range, the expected object
 * size, and the same version as the file's earlier responses.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/cache.h"
#include "base/long_copy.h"
#include "base/text.h"
#include "io/cache_access.h"
#include "io/http/http_time.h"
#include "io/http/url.h"
#include "io/object_version.h"
#include "io/remote/remote_call.h"
#include "io/remote/remote_read.h"

#define MAX_FETCH	((size_t) 8 << 20)

/* A small gap is always read; a large one only if most bytes are wanted. */
#define SMALL_GAP	((uint64_t) 128 << 10)
#define LARGE_GAP	((uint64_t) 1 << 20)

/* Responses get this much room, so that an error page can be recognized. */
#define MIN_RESPONSE_LIMIT 4096

#define HTTP_PRECONDITION_FAILED 412
#define HTTP_RANGE_NOT_SATISFIABLE 416

typedef struct RemoteInput
{
	InputFile	base;
	LakeArena  *arena;
	const char *path;
	LakeBytes	head;			/* the first bytes, if open fetched them */
	uint64_t	seen_version;	/* 0 before the first response */
} RemoteInput;

/* One request of a batch. */
typedef struct Fetch
{
	RemoteCall *call;			/* has its own arena; NULL once complete */
	ReadRange	span;
	const ReadRange **members;	/* to copy from span, if it was coalesced */
	int			member_count;
	struct Fetch *next;			/* the rest of a range that was split */
} Fetch;

/* ---- single requests ---- */

const char *
remote_copy_etag(LakeArena *arena, const char *etag)
{
	size_t		len = 0;

	if (etag == NULL)
		return NULL;
	etag += etag[0] == '"';
	while (etag[len] > ' ' && etag[len] <= '~' && etag[len] != '"')
		len++;
	if (len == 0 || len > MAX_ETAG_LENGTH || etag[len + (etag[len] == '"')] != '\0')
		return NULL;
	return lake_strndup(arena, etag, len);
}

const char *
remote_response_etag(LakeArena *arena, const RemoteCall *call)
{
	const char *name = call->dialect->version_header;

	return remote_copy_etag(arena, http_header_get(&call->response->headers,
												   name != NULL ? name : "ETag"));
}

/* Requests len bytes, or with len 0 the whole of a small object.  etag can be NULL. */
static RemoteCall *
start_get(StoreBackend *backend, LakeArena *arena, const char *path, const char *etag,
		  uint64_t offset, size_t len, void *dst)
{
	RemoteCall *call = remote_call_create(backend, arena, path);
	HttpRequest request = call->dialect->get(call->session->bucket, arena, call->key);

	if (etag != NULL && call->dialect->version_parameter != NULL)
		request.url = url_add_query(arena, request.url, call->dialect->version_parameter, etag);
	else if (etag != NULL)
		http_header_set(arena, &request.headers, "If-Match", lake_printf(arena, "\"%s\"", etag));
	if (len > 0)
		http_header_set(arena, &request.headers, "Range",
						lake_printf(arena, "bytes=%" PRIu64 "-%" PRIu64,
									offset, offset + len - 1));
	request.dst = len < MIN_RESPONSE_LIMIT ? NULL : dst;
	request.max_body = len < MIN_RESPONSE_LIMIT ? MIN_RESPONSE_LIMIT : len;
	call->is_download = true;
	remote_call_start(call, request);
	return call;
}

[[noreturn]] static void
throw_wrong_range(const RemoteCall *call)
{
	lake_throw_hint(LAKE_ERROR_IO,
					"Some services ignore ranges if an object is stored with Content-Encoding gzip.",
					"could not read file \"%s\": server did not return the requested range",
					call->path);
}

/*
 * Verifies that the body starts at offset, and has at least len bytes or reaches
 * the end of the object.  Returns the object's status.
 */
static LakeFileStatus
verify_response(RemoteCall *call, uint64_t offset, size_t len)
{
	const HttpResponse *response = call->response;
	const char *etag = remote_response_etag(call->arena, call);
	LakeFileStatus status = {0};
	int64_t		size = (int64_t) response->body.len;
	int64_t		first = 0;
	int64_t		last = size - 1;

	if (response->failure_kind == HTTP_TOO_LARGE)
		throw_wrong_range(call);
	remote_call_require(call, "read file");
	if (!http_content_range(&response->headers, &first, &last, &size) &&
		response->status != 200)
		throw_wrong_range(call);
	if ((uint64_t) first != offset || last >= size ||
		(uint64_t) (last - first + 1) != response->body.len ||
		(response->body.len < len && last != size - 1))
		throw_wrong_range(call);

	/* An object of unknown age must not look old enough to delete. */
	if (!http_parse_date(http_header_get(&response->headers, "Last-Modified"),
						 &status.modified_ms))
		status.modified_ms = lake_now_ms();
	status.etag = etag;
	if (etag == NULL)
		etag = http_header_get(&response->headers, "ETag");
	if (etag == NULL)
		etag = http_header_get(&response->headers, "Last-Modified");
	if (etag == NULL)
		etag = "";
	status.size = (uint64_t) size;
	status.identity = status.version = object_version_hash(etag, status.size);
	return status;
}

/* An empty object has no satisfiable range. */
static bool
is_empty_object(const HttpResponse *response)
{
	return response->status == HTTP_RANGE_NOT_SATISFIABLE ||
		(response->status == 206 && response->body.len == 0);
}

/* Some writers give all objects the label, so the first bytes of the object must confirm it. */
static bool
is_gzip_encoded(const HttpResponse *response, LakeBytes start)
{
	const char *encoding = http_header_get(&response->headers, "Content-Encoding");

	return encoding != NULL && text_equal_ignore_case(encoding, "gzip") &&
		start.len >= 2 && start.data[0] == 0x1F && start.data[1] == 0x8B;
}

/* Throws if the reader of a file would take its compressed bytes for its contents. */
static void
check_encoding(const InputFile *file)
{
	if (file->is_gzip_encoded && !file->accepts_gzip &&
		strstr(location_name(file->location), ".gz") == NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED, "Upload the file again without that encoding.",
						"cannot read file \"%s\" because it is stored with Content-Encoding gzip",
						file->location);
}

static ObjectHead
copy_head(LakeArena *arena, RemoteCall *call, size_t len)
{
	LakeBytes	body = call->response->body;
	ObjectHead	head = {.status = verify_response(call, 0, len)};
	const char *etag = http_header_get(&call->response->headers, "ETag");

	head.etag = etag == NULL ? NULL : lake_strdup(arena, etag);
	head.is_gzip_encoded = is_gzip_encoded(call->response, body);
	head.status.etag = remote_response_etag(arena, call);
	head.status.requested_ms = call->response->requested_ms;
	head.status.path = lake_strdup(arena, call->path);
	head.bytes.data = memcpy(lake_alloc_raw(arena, body.len + 1), body.data, body.len);
	head.bytes.len = body.len;
	return head;
}

bool
remote_fetch_head(StoreBackend *backend, LakeArena *arena, const char *path,
				  size_t len, ObjectHead *head)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake request");
	RemoteCall *call = start_get(backend, scratch, path, NULL, 0, len, NULL);
	bool		exists;

	(void) remote_call_wait(call);
	if (is_empty_object(call->response))
		call = start_get(backend, scratch, path, NULL, 0, 0, NULL);

	exists = remote_call_wait(call) != REMOTE_ABSENT;
	if (exists)
		*head = copy_head(arena, call, len);
	lake_arena_destroy(scratch);
	return exists;
}

InputFile *
remote_input_create(LakeArena *arena, const char *path, const ObjectHead *head)
{
	RemoteInput *input = lake_alloc(arena, sizeof *input);

	input->arena = arena;
	input->path = lake_strdup(arena, path);
	input->head = head->bytes;
	input->base.size = head->status.size;
	input->base.is_gzip_encoded = head->is_gzip_encoded;
	input->base.requested_ms = head->status.requested_ms;
	input->base.version = input->seen_version = head->status.version;
	return &input->base;
}

void *
remote_open_start(StoreBackend *backend, LakeArena *arena, const char *path, size_t len)
{
	if (!remote_key_is_valid(remote_key(backend, path)))
		return NULL;
	return start_get(backend, arena, path, NULL, 0, len, NULL);
}

InputFile *
remote_open_wait(void *opening, LakeArena *arena)
{
	RemoteCall *call = opening;
	ObjectHead	head;

	if (remote_call_wait(call) == REMOTE_ABSENT || is_empty_object(call->response))
		return NULL;
	head = copy_head(arena, call, 1);
	return remote_input_create(arena, call->path, &head);
}

static bool
copy_from_head(const ReadRange *range)
{
	const RemoteInput *input = (const RemoteInput *) range->file;

	check_encoding(range->file);
	if (range->offset + range->len > input->head.len)
		return false;
	memcpy(range->dst, input->head.data + range->offset, range->len);
	return true;
}

static RemoteCall *
start_range(LakeArena *arena, const ReadRange *range)
{
	return start_get(range->file->backend, arena, ((RemoteInput *) range->file)->path,
					 range->file->etag, range->offset, range->len, range->dst);
}

/*
 * The version that we expected may come from a listing that is cached with its table, as a Hudi
 * table's is.  Every later statement would then fail too.
 */
[[noreturn]] static void
throw_replaced(const InputFile *file)
{
	LakeCache  *cache = file->backend->store->cache;

	if (cache != NULL)
		cache_invalidate(cache);
	lake_throw_hint(LAKE_ERROR_IO, "Retry the statement.",
					"file \"%s\" was replaced while it was being read", file->location);
}

/* Some services ignore If-Match. */
static bool
has_other_version(const RemoteCall *call, const char *etag)
{
	const char *found = http_succeeded(call->response) ?
		remote_response_etag(call->arena, call) : NULL;

	return call->response->status == HTTP_PRECONDITION_FAILED ||
		(found != NULL && strcmp(found, etag) != 0);
}

/*
 * Some services spell an ETag differently in listings and in responses.  So a mismatch means that
 * the file was replaced only if a new listing agrees.  Returns a call with the range, or throws.
 */
static RemoteCall *
confirm_version(RemoteCall *call, const ReadRange *range)
{
	const RemoteInput *input = (RemoteInput *) range->file;
	StoreBackend *backend = input->base.backend;
	LakeFileStatus status;
	ListPage	page;

	if (call->response->status == HTTP_PRECONDITION_FAILED)
		call = start_get(backend, call->arena, input->path, NULL, range->offset, range->len,
						 range->dst);
	if (remote_call_wait(call) == REMOTE_ABSENT ||
		call->response->status == HTTP_RANGE_NOT_SATISFIABLE)
		throw_replaced(&input->base);
	status = verify_response(call, range->offset, range->len);
	if (status.version == input->seen_version)
		return call;
	page = backend->ops->list(backend, call->arena,
							  &(ListRequest) {.prefix = input->path, .is_delimited = true});
	for (const LakeListEntry *entry = page.entries; entry < page.entries + page.count; entry++)
	{
		/* The time reveals a file that was replaced, and then put back. */
		if (strcmp(entry->name, location_name(input->path)) == 0 && entry->etag != NULL &&
			strcmp(entry->etag, input->base.etag) == 0 &&
			entry->modified_ms / 1000 <= status.modified_ms / 1000)
			return call;
	}
	throw_replaced(&input->base);
}

static void
finish_range(RemoteCall *call, const ReadRange *range)
{
	RemoteInput *input = (RemoteInput *) range->file;
	const char *location = input->base.location;
	LakeFileStatus status = {0};

	if (remote_call_wait(call) == REMOTE_ABSENT)
		store_throw_missing(range->file->backend, "file", location);
	if (input->base.etag != NULL && has_other_version(call, input->base.etag))
		call = confirm_version(call, range);
	if (call->response->status != HTTP_RANGE_NOT_SATISFIABLE)
		status = verify_response(call, range->offset, range->len);
	if (status.size != input->base.size)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "file \"%s\" does not have the expected size of %" PRIu64 " bytes",
				   location, input->base.size);

	/* A late duplicate of an upload can give the same contents a new ETag. */
	if (input->seen_version != 0 && input->seen_version != status.version &&
		!input->base.is_immutable)
		throw_replaced(&input->base);
	input->seen_version = status.version;
	if (input->base.seen_etag[0] == '\0' && status.etag != NULL)
		strcpy(input->base.seen_etag, status.etag);
	if (input->base.kind == FILE_DATA)
		cache_access_note_read(range->file->backend, input->path, FILE_DATA,
							   call->response->requested_ms);
	if (call->request.dst == NULL)
		long_copy(range->dst, call->response->body.data, range->len);
	if (range->offset == 0 && is_gzip_encoded(call->response, (LakeBytes) {range->dst, range->len}))
		input->base.is_gzip_encoded = true;
	check_encoding(&input->base);
}

/*
 * This uses one request however long the range is.  After an error in one
 * request, others would continue to write to the caller's buffer.
 */
void
remote_read(const ReadRange *range)
{
	LakeArena  *scratch;

	if (copy_from_head(range))
		return;
	scratch = lake_arena_create(((RemoteInput *) range->file)->arena, "lake request");
	finish_range(start_range(scratch, range), range);
	lake_arena_destroy(scratch);
}

/* ---- batches ---- */

static int
compare_ranges(const void *left, const void *right)
{
	const ReadRange *a = *(const ReadRange *const *) left;
	const ReadRange *b = *(const ReadRange *const *) right;

	if (a->file != b->file)
		return (uintptr_t) a->file < (uintptr_t) b->file ? -1 : 1;
	return (a->offset > b->offset) - (a->offset < b->offset);
}

/* Plans one request for as many of the sorted ranges as is worthwhile. */
static Fetch *
coalesce_ranges(LakeArena *arena, const ReadRange **sorted, int count)
{
	Fetch	   *fetch = lake_alloc(arena, sizeof *fetch);
	ReadRange  *span = &fetch->span;
	uint64_t	wanted = sorted[0]->len;

	*span = *sorted[0];
	fetch->members = sorted;
	for (fetch->member_count = 1; fetch->member_count < count; fetch->member_count++)
	{
		const ReadRange *range = sorted[fetch->member_count];
		uint64_t	start = range->offset - span->offset;
		uint64_t	gap = start > span->len ? start - span->len : 0;
		uint64_t	len = start + range->len > span->len ? start + range->len : span->len;

		wanted += range->len;
		if (range->file != span->file || len > MAX_FETCH ||
			gap > (len <= 2 * wanted ? LARGE_GAP : SMALL_GAP))
			break;
		span->len = (size_t) len;
	}
	return fetch;
}

/* Starts a planned request, splitting it if it is too long. */
static void
start_fetch(LakeArena *arena, Fetch *fetch)
{
	for (; fetch != NULL; fetch = fetch->next)
	{
		LakeArena  *own = lake_arena_create(arena, "lake request");
		ReadRange  *span = &fetch->span;

		if (fetch->member_count > 1)
			span->dst = lake_alloc_raw(own, span->len);
		else if (span->len > MAX_FETCH)
		{
			fetch->next = lake_alloc(arena, sizeof *fetch);
			fetch->next->span = (ReadRange) {span->file, span->offset + MAX_FETCH,
											 span->len - MAX_FETCH, (char *) span->dst + MAX_FETCH};
			span->len = MAX_FETCH;
		}
		fetch->call = start_range(own, span);
	}
}

/* The handle is an array with each range's Fetch, or NULL if it needs none. */
void *
remote_read_start(StoreBackend *backend, LakeArena *arena, const ReadRange *ranges,
				  int count)
{
	Fetch	  **fetches = lake_alloc_array(arena, (size_t) count, sizeof *fetches);
	const ReadRange **sorted = lake_alloc_array(arena, (size_t) count, sizeof *sorted);
	int			needed = 0;

	(void) backend;
	for (int i = 0; i < count; i++)
	{
		if (!copy_from_head(&ranges[i]))
			sorted[needed++] = &ranges[i];
	}
	qsort(sorted, (size_t) needed, sizeof *sorted, compare_ranges);
	for (int done = 0; done < needed;)
	{
		Fetch	   *fetch = coalesce_ranges(arena, sorted + done, needed - done);

		for (int i = 0; i < fetch->member_count; i++)
			fetches[sorted[done++] - ranges] = fetch;
	}

	/* Requests may be queued, so send them in the caller's order. */
	for (int i = 0; i < count; i++)
	{
		if (fetches[i] != NULL && fetches[i]->call == NULL)
			start_fetch(arena, fetches[i]);
	}
	return fetches;
}

void
remote_read_wait(void *batch, int index)
{
	for (Fetch *fetch = ((Fetch **) batch)[index]; fetch != NULL; fetch = fetch->next)
	{
		const ReadRange *span = &fetch->span;

		if (fetch->call == NULL)
			continue;
		finish_range(fetch->call, span);
		for (int i = 0; fetch->member_count > 1 && i < fetch->member_count; i++)
		{
			const ReadRange *member = fetch->members[i];

			long_copy(member->dst, (char *) span->dst + (member->offset - span->offset),
					  member->len);
		}
		lake_arena_destroy(fetch->call->arena);
		fetch->call = NULL;
	}
}
