/*
 * Uploads of new files.
 *
 * A file of up to PART_SIZE bytes is stored with one request, which is deferred
 * until sync unless memory runs short.  A small commit therefore sends all its
 * files in one round trip, and a rollback or a superseded metadata file costs
 * no request.  Larger files are uploaded in parts while they are written.
 *
 * Both kinds of payload stay in a queue until the service has confirmed them.
 * One that fails, perhaps during a later statement that is then rolled back, is
 * sent again when it is next awaited.
 */
#include <sys/queue.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/random.h"
#include "base/text.h"
#include "io/cached_file.h"
#include "io/remote/part_buffer.h"
#include "io/remote/remote_call.h"
#include "io/remote/remote_remove.h"
#include "io/remote/remote_write.h"
#include "io/store.h"
#include "runtime/array.h"

#define MAX_PARTS			10000

/* Queued bytes at which a set of files starts to send, and starts to wait. */
#define SEND_THRESHOLD		((size_t) 8 << 20)
#define WAIT_THRESHOLD		((size_t) 34 << 20)

/* Queued bytes of the whole process at which every writer waits. */
#define PROCESS_THRESHOLD	((size_t) 64 << 20)

/* Accounts for a request's own memory, and limits the length of the queue. */
#define PAYLOAD_OVERHEAD	((size_t) 64 << 10)

/* Each reader gets a copy of an unsent file, so larger ones are uploaded. */
#define MAX_UNSENT_READ		((size_t) 2 << 20)

/* A deletion waits at least this long for uploads that it must not overtake. */
#define MIN_TRANSIT_MS		5000

/* Few enough files to delete within the timeout of http_run_cleanup(). */
#define DISCARD_BATCH		100

typedef struct RemoteOutput
{
	OutputFile	base;
	LakeArena  *arena;
	const UncommittedFiles *owner;
	PartBuffer *buffer;			/* the next payload; NULL after finish */

	RemoteUpload upload;
	int			part_count;
	LAKE_ARRAY(const char *) tags;		/* by part number */
	uint64_t	generation;		/* see cached_file_add_part() */

	/* What there may be to delete. */
	bool		has_upload;
	bool		has_object;

	/*
	 * For delete_detached(), a backend in arena; set before the first
	 * request.
	 */
	RemoteBackend *detached;
} RemoteOutput;

/* A whole file or a part that the service has not confirmed yet. */
typedef struct Payload
{
	TAILQ_ENTRY (Payload) link;
	LakeArena  *arena;			/* destroying it dequeues the payload */
	RemoteOutput *output;
	RemotePart	part;			/* number 0 is a whole file */
	LakeArena  *call_arena;
	RemoteCall *call;			/* NULL if it has to be sent */
} Payload;

/* Oldest first.  Writers send and await only their own set's payloads. */
static TAILQ_HEAD(, Payload) queue = TAILQ_HEAD_INITIALIZER(queue);

/* ---- requests ---- */

/* Copies the settings of a call into a backend without store or delegate. */
static RemoteBackend *
detach_backend(LakeArena *arena, const RemoteCall *call)
{
	RemoteBackend *copy = lake_alloc(arena, sizeof *copy);

	copy->base.root = lake_strdup(arena, call->backend->base.root);
	copy->base.dialect = call->dialect;
	copy->options.properties = properties_copy(arena, call->session->properties);
	copy->http = http_options_from_properties(arena, call->backend->options.properties, NULL);
	return copy;
}

static RemoteCall *
create_call(RemoteOutput *output, LakeArena *arena)
{
	RemoteCall *call = remote_call_create(output->base.backend, arena,
										  output->base.read_path);

	if (output->detached == NULL)
		output->detached = detach_backend(output->arena, call);
	return call;
}

static bool
is_write_once(const RemoteOutput *output)
{
	return output->base.is_write_once && !output->base.is_exclusive;
}

static void
send_payload(Payload *payload)
{
	RemoteOutput *output = payload->output;
	const RemotePart *part = &payload->part;
	LakeArena  *arena = payload->call_arena;
	RemoteCall *call;

	if (payload->call != NULL)
		return;
	lake_arena_reset(arena);
	call = create_call(output, arena);
	call->is_write_once = part->number == 0 && is_write_once(output) &&
		!output->base.forbids_hedging;
	remote_call_start(call, part->number == 0 ?
					  call->dialect->put(call->session->bucket, arena, call->key,
										 part->bytes, output->base.is_exclusive) :
					  call->dialect->put_part(call->session->bucket, arena,
											  &output->upload, part));
	/* The object with an exclusive output's name may not be ours to delete. */
	output->has_object |= part->is_last && !output->base.is_exclusive;
	payload->call = call;
}

/* Waits for a request that may create the object, and throws if it fails. */
static void
await_write(RemoteOutput *output, RemoteCall *call)
{
	if (remote_call_wait(call) != REMOTE_EXISTS || !output->base.is_exclusive)
		remote_call_require(call, "write file");
	else if (call->response->is_ambiguous)
		lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME,
				   "could not determine whether file \"%s\" was written", output->base.location);
	else
		output->base.is_preempted = true;
}

/* Waits until the service has a payload, and frees it. */
static void
await_payload(Payload *payload)
{
	RemoteOutput *output = payload->output;
	const RemotePart *part = &payload->part;
	RemoteCall *call;

	send_payload(payload);
	call = payload->call;
	payload->call = NULL;
	await_write(output, call);
	if (part->number > 0 && !output->base.is_preempted && call->dialect->parse_part != NULL)
		output->tags.items[part->number - 1] =
			text_copy_or_null(output->arena,
							  call->dialect->parse_part(call->arena, part, call->response));
	if (is_write_once(output))
		cached_file_add_part(call->arena, &output->base, &output->generation, part->offset,
							 part->bytes);
	if (part->number == 0)
		cached_file_publish(call->arena, &output->base, output->generation);
	lake_arena_destroy(payload->arena);
}

static Payload *
first_payload(const RemoteOutput *output)
{
	Payload    *payload = TAILQ_FIRST(&queue);

	while (payload != NULL && payload->output != output)
		payload = TAILQ_NEXT(payload, link);
	return payload;
}

static void
await_output(const RemoteOutput *output)
{
	Payload    *payload;

	while ((payload = first_payload(output)) != NULL)
		await_payload(payload);
}

/* ---- the queue ---- */

static void
dequeue_payload(void *arg)
{
	TAILQ_REMOVE(&queue, (Payload *) arg, link);
}

/* Turns an output's buffer into a payload. */
static Payload *
enqueue_buffer(RemoteOutput *output, int number, bool is_last)
{
	LakeArena  *arena = output->buffer->arena;
	Payload    *payload = lake_alloc(arena, sizeof *payload);

	payload->arena = arena;
	payload->call_arena = lake_arena_create(arena, "lake request");
	payload->output = output;
	payload->part.number = number;
	payload->part.offset = number == 0 ? 0 : (uint64_t) (number - 1) * PART_SIZE;
	payload->part.bytes = part_buffer_finish(output->buffer);
	payload->part.is_last = is_last;
	lake_defer(arena, dequeue_payload, payload);
	TAILQ_INSERT_TAIL(&queue, payload, link);
	output->buffer = NULL;
	return payload;
}

static void
send_all(const UncommittedFiles *owner)
{
	for (Payload *p = TAILQ_FIRST(&queue); p != NULL; p = TAILQ_NEXT(p, link))
	{
		if (p->output->owner == owner)
			send_payload(p);
	}
}

/* Sends and await a set's payloads until the queue is within its limits. */
static void
limit_queue(const UncommittedFiles *owner)
{
	for (;;)
	{
		Payload    *oldest = NULL;
		size_t		total = 0;
		size_t		own = 0;

		for (Payload *p = TAILQ_FIRST(&queue); p != NULL; p = TAILQ_NEXT(p, link))
		{
			size_t		size = p->part.bytes.len + PAYLOAD_OVERHEAD;

			total += size;
			if (p->output->owner != owner)
				continue;
			own += size;
			if (oldest == NULL)
				oldest = p;
		}
		if (own > SEND_THRESHOLD || total > PROCESS_THRESHOLD)
			send_all(owner);
		if (oldest == NULL || (own <= WAIT_THRESHOLD && total <= PROCESS_THRESHOLD))
			return;
		await_payload(oldest);
	}
}

bool
remote_find_unsent(StoreBackend *backend, LakeArena *arena, const char *path,
				   ObjectHead *head)
{
	for (Payload *p = TAILQ_FIRST(&queue); p != NULL; p = TAILQ_NEXT(p, link))
	{
		LakeBytes	bytes = p->part.bytes;

		if (p->part.number != 0 || p->output->owner != backend->store->uncommitted ||
			strcmp(p->output->base.read_path, path) != 0)
			continue;
		if (bytes.len > MAX_UNSENT_READ)
		{
			await_payload(p);
			return false;
		}
		head->bytes.data = memcpy(lake_alloc_raw(arena, bytes.len + 1), bytes.data, bytes.len);
		head->status.size = head->bytes.len = bytes.len;
		head->status.path = lake_strdup(arena, path);
		head->status.identity = head->status.version = hash_xxh64(bytes.data, bytes.len, 0) | 1;
		head->status.modified_ms = lake_now_ms();
		return true;
	}
	return false;
}

/* ---- multipart uploads ---- */

static void
begin_upload(RemoteOutput *output)
{
	LakeArena  *scratch = lake_arena_create(output->arena, "lake request");
	RemoteCall *call = create_call(output, scratch);
	const RemoteDialect *dialect = call->dialect;

	output->upload.if_absent = output->base.is_exclusive;
	random_fill(&output->upload.nonce, sizeof output->upload.nonce);
	if (dialect->begin_upload != NULL)
	{
		remote_call_start(call, dialect->begin_upload(call->session->bucket, scratch,
													  &output->upload));
		remote_call_require(call, "create file");
		output->upload.id = lake_strdup(output->arena,
										dialect->parse_upload(call->session->bucket,
															  scratch, call->response));
	}
	output->has_upload = true;
	lake_arena_destroy(scratch);
}

static void
send_part(RemoteOutput *output, bool is_last)
{
	const char *no_tag = NULL;

	if (output->part_count == MAX_PARTS)
		lake_throw(LAKE_ERROR_LIMIT, "cannot upload a file of more than %zu MB",
				   (PART_SIZE >> 20) * MAX_PARTS);
	if (!output->has_upload)
		begin_upload(output);
	if (output->base.backend->dialect->has_sequential_parts)
		await_output(output);
	lake_array_append(&output->tags, no_tag);
	send_payload(enqueue_buffer(output, ++output->part_count, is_last));
}

static void
complete_upload(RemoteOutput *output)
{
	LakeArena  *scratch = lake_arena_create(output->arena, "lake request");
	RemoteCall *call = create_call(output, scratch);
	ObjectHead	head;
	bool		is_gone;
	bool		was_completed;

	remote_call_start(call, call->dialect->complete_upload(call->session->bucket, scratch,
														   &output->upload, output->tags.items,
														   output->part_count));

	/* If a response was lost, the retry can find that the upload is gone. */
	was_completed = remote_call_wait(call) != REMOTE_OK && call->response->is_ambiguous &&
		!output->base.is_exclusive &&
		remote_fetch_head(output->base.backend, scratch, call->path, 1, &head) &&
		head.status.size == output->base.size;

	/*
	 * In Azure, the upload that takes a name discards the parts of its
	 * rivals.
	 */
	is_gone = call->response->status == 400 && !call->response->is_ambiguous;
	if (is_gone && output->base.is_exclusive &&
		remote_fetch_head(output->base.backend, scratch, call->path, 1, &head))
		output->base.is_preempted = true;
	else if (!was_completed)
		await_write(output, call);
	lake_arena_destroy(scratch);
}

/* ---- writing ---- */

OutputFile *
remote_create(StoreBackend *backend, LakeArena *arena, const char *path)
{
	RemoteOutput *output = lake_alloc(arena, sizeof *output);

	output->upload.key = remote_key(backend, path);
	if (!remote_key_is_valid(output->upload.key))
		lake_throw(LAKE_ERROR_INVALID, "invalid object name \"%s\"", path);
	output->base.read_path = path;
	output->arena = arena;
	output->owner = backend->store->uncommitted;
	output->buffer = part_buffer_create(arena);
	lake_array_init(&output->tags, arena);
	return &output->base;
}

OutputFile *
remote_adopt(StoreBackend *backend, LakeArena *arena, const char *path)
{
	RemoteOutput *output = lake_alloc(arena, sizeof *output);

	output->base.read_path = path;
	output->owner = backend->store->uncommitted;
	output->has_object = true;
	return &output->base;
}

static void
check_writable(const RemoteOutput *output)
{
	if (output->buffer == NULL)
		lake_throw(LAKE_ERROR_IO, "cannot continue to write file \"%s\" after an error",
				   output->base.location);
}

void
remote_write(OutputFile *file, const void *data, size_t size)
{
	RemoteOutput *output = (RemoteOutput *) file;

	check_writable(output);
	for (size_t done = 0; done < size;)
	{
		size_t		len = size - done;

		/* A full part is held back until we know that it is not the last. */
		if (output->buffer->len == PART_SIZE)
		{
			send_part(output, false);
			limit_queue(output->owner);
			output->buffer = part_buffer_create(output->arena);
		}
		if (len > PART_SIZE - output->buffer->len)
			len = PART_SIZE - output->buffer->len;
		part_buffer_append(output->buffer, (const char *) data + done, len);
		done += len;
	}
	if (!TAILQ_EMPTY(&queue))
		http_poll();
}

void
remote_finish(OutputFile *file)
{
	RemoteOutput *output = (RemoteOutput *) file;

	check_writable(output);
	if (output->part_count == 0)
	{
		(void) enqueue_buffer(output, 0, true);
		if (file->is_exclusive)
			await_output(output);
		output->has_object |= file->is_exclusive && !file->is_preempted;
		limit_queue(output->owner);
		return;
	}
	send_part(output, true);
	await_output(output);
	if (file->backend->dialect->complete_upload != NULL && !file->is_preempted)
		complete_upload(output);
	output->has_upload = file->is_preempted;
	cached_file_publish(output->arena, file, output->generation);
	output->has_object |= file->is_exclusive && !file->is_preempted;
}

void
remote_sync(StoreBackend *backend, OutputFile **files, size_t count)
{
	if (count == 0)
		send_all(backend->store->uncommitted);
	for (size_t i = 0; i < count; i++)
	{
		Payload    *payload = first_payload((RemoteOutput *) files[i]);

		if (payload != NULL)
			send_payload(payload);
	}
	for (size_t i = 0; i < count; i++)
		await_output((RemoteOutput *) files[i]);
}

/* ---- deleting ---- */

typedef struct Discard
{
	StoreBackend *backend;
	OutputFile **files;
	size_t		count;
} Discard;

/* Cancels an output's requests.  Returns true if it has anything to delete. */
static bool
cancel_output(RemoteOutput *output)
{
	Payload    *payload;

	while ((payload = first_payload(output)) != NULL)
		lake_arena_destroy(payload->arena);
	return output->has_upload || output->has_object;
}

/*
 * Lets the service finish storing the files that it has received, since a
 * deletion could overtake them.  After a query cancel, returning promptly is
 * more important; orphan removal finds such a file later.
 */
static void
await_sent_files(LakeArena *arena, void *arg)
{
	const Discard *discard = arg;

	(void) arena;
	for (size_t i = 0; i < discard->count; i++)
	{
		RemoteOutput *output = (RemoteOutput *) discard->files[i];
		Payload    *payload = first_payload(output);

		if (payload == NULL || payload->call == NULL || payload->part.number > 0 ||
			!http_is_sent(payload->call->http))
			(void) cancel_output(output);
	}
	for (size_t i = 0; i < discard->count; i++)
	{
		Payload    *payload = first_payload((RemoteOutput *) discard->files[i]);

		if (payload != NULL)
			http_wait_attempt(payload->call->http);
	}
}

static void
delete_outputs(LakeArena *arena, void *arg)
{
	const Discard *discard = arg;
	const RemoteDialect *dialect = discard->backend->dialect;
	RemoteCall **aborts = lake_alloc_array(arena, discard->count, sizeof *aborts);
	const char **paths = lake_alloc_array(arena, discard->count, sizeof *paths);
	size_t		abort_count = 0;
	size_t		path_count = 0;
	size_t		failures;
	StoreError	error;

	for (size_t i = 0; i < discard->count; i++)
	{
		RemoteOutput *output = (RemoteOutput *) discard->files[i];
		RemoteCall *call;

		if (output->has_object)
			paths[path_count++] = output->base.read_path;
		if (!output->has_upload || dialect->abort_upload == NULL)
			continue;
		call = remote_call_create(discard->backend, arena, output->base.read_path);
		remote_call_start(call, dialect->abort_upload(call->session->bucket, arena,
													  &output->upload));
		aborts[abort_count++] = call;
	}
	failures = remote_remove(discard->backend, paths, path_count, &error);
	for (size_t i = 0; i < abort_count; i++)
		(void) remote_call_wait(aborts[i]);
	if (failures > 0)
		store_error_throw(&error);
}

static void
delete_detached(LakeArena *arena, void *arg)
{
	OutputFile *file = arg;
	RemoteBackend *backend = lake_alloc(arena, sizeof *backend);
	Discard		discard = {&backend->base, &file, 1};

	*backend = *((RemoteOutput *) file)->detached;
	backend->arena = arena;
	delete_outputs(arena, &discard);
}

size_t
remote_discard(StoreBackend *backend, OutputFile **files, size_t count)
{
	Discard		discard = {backend, files, count};
	int			transit_ms = http_cleanup_timeout_ms > MIN_TRANSIT_MS ?
		http_cleanup_timeout_ms : MIN_TRANSIT_MS;
	bool		needs_request = false;
	size_t		left = 0;

	if (backend == NULL)
		return cancel_output((RemoteOutput *) files[0]) &&
			!http_run_discard(delete_detached, files[0]);
	if (!http_was_canceled())
		(void) http_run_guarded(await_sent_files, &discard, transit_ms, NULL);
	for (size_t i = 0; i < count; i++)
		needs_request |= cancel_output((RemoteOutput *) files[i]);
	for (size_t done = 0; needs_request && done < count; done += discard.count)
	{
		discard.files = files + done;
		discard.count = count - done < DISCARD_BATCH ? count - done : DISCARD_BATCH;
		if (!http_run_discard(delete_outputs, &discard))
			left += discard.count;
	}
	return left;
}
