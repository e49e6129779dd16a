/*
 * Writing files, and tracking them until their transaction ends.
 *
 * Files are kept in creation order for rollback to a mark, and in a hash table
 * because any file that the transaction opens could be one of them.
 */
#include "base/bytes_map.h"
#include "base/text.h"
#include "io/object_version.h"
#include "io/uncommitted_files.h"
#include "runtime/array.h"
#include "runtime/assertion.h"

/* Arena cleanup cannot be interrupted, so it deletes only this many files. */
#define MAX_REMOVED_AT_END 64

/* Files per call of a backend's discard operation. */
#define REMOVE_BATCH 1000

typedef struct TrackedFile
{
	UncommittedFiles *set;
	LakeArena  *arena;			/* owns output and path */
	OutputFile *output;			/* NULL if deleted or never created */
	const char *path;
	const ObjectStoreOps *ops;	/* the backend may be freed before the set */
	OutputFile *discarded;		/* replaces output while it awaits deletion */
	struct TrackedFile *next_discarded;
	DiscardHook hook;			/* set in an entry that is not a file */
	void	   *hook_arg;
} TrackedFile;

/* A location can be written again after its file has been discarded. */
typedef struct TrackedLocation
{
	const char *location;
	TrackedFile *newest;
} TrackedLocation;

struct UncommittedFiles
{
	LakeArena  *arena;
	LAKE_ARRAY(TrackedFile *) files;
	BytesMap	locations;		/* of TrackedLocation */
	LakeArena  *failed;			/* arena to reuse after a failed creation */
	TrackedFile *discarded;		/* list for uncommitted_flush_discards() */
	TrackedFile *postponed;		/* list for uncommitted_resume_discards() */
	bool		postpones;
	int			removals_left;	/* during arena cleanup */
	FilesState	state;
};

static TrackedFile *
find_file(const UncommittedFiles *set, const char *location)
{
	TrackedLocation *entry = bytes_map_find(&set->locations,
											text_as_bytes(location));

	return entry != NULL && entry->newest->output != NULL ? entry->newest : NULL;
}

/* Cleanup callback of an output's arena, which runs before the set is freed. */
static void
discard_unsynced(void *arg)
{
	TrackedFile *file = arg;

	if (file->output == NULL || file->output->is_synced || file->set->removals_left == 0)
		return;
	file->set->removals_left--;
	(void) file->ops->discard(NULL, &file->output, 1);
}

UncommittedFiles *
uncommitted_create(LakeArena *arena)
{
	LakeArena  *set_arena = lake_arena_create(arena, "lake uncommitted files");
	UncommittedFiles *set = lake_alloc(set_arena, sizeof *set);

	set->arena = set_arena;
	set->removals_left = MAX_REMOVED_AT_END;
	lake_array_init(&set->files, set_arena);
	bytes_map_init(&set->locations, set_arena);
	return set;
}

/* ---- writing ---- */

/* Registers a file before creating it, so that no error can leak it. */
static TrackedLocation *
track_file(UncommittedFiles *set, const char *location)
{
	TrackedFile *file = lake_alloc(set->arena, sizeof *file);
	TrackedLocation *entry = bytes_map_find(&set->locations,
											text_as_bytes(location));

	/* With savepoints, creation can fail many times in one transaction. */
	if (set->failed != NULL)
		lake_arena_reset(set->failed);
	else
		set->failed = lake_arena_create(set->arena, "lake output");
	file->set = set;
	file->arena = set->failed;
	lake_defer(file->arena, discard_unsynced, file);
	lake_array_append(&set->files, file);
	if (entry == NULL)
	{
		entry = lake_alloc(set->arena, sizeof *entry);
		entry->location = lake_strdup(set->arena, location);
		bytes_map_add(&set->locations, text_as_bytes(entry->location), entry);
	}
	entry->newest = file;
	return entry;
}

static OutputFile *
add_output(ObjectStore *store, const char *location, bool is_new)
{
	UncommittedFiles *set = store->uncommitted;
	LakeErrorContext context;
	PathCandidates candidates;
	StoreBackend *backend;
	TrackedLocation *entry;
	TrackedFile *file;

	if (set == NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot write file \"%s\": store is read-only",
				   location);
	if (find_file(set, location) != NULL)
		lake_throw(LAKE_ERROR_INVALID, "cannot create file \"%s\" twice",
				   location);
	entry = track_file(set, location);
	file = entry->newest;
	lake_context_push(&context, "writing file", location);
	backend = lake_store_resolve_write(store, file->arena, location, &candidates);
	file->path = candidates.paths[0];
	file->ops = backend->ops;
	file->output = (is_new ? backend->ops->create :
					backend->ops->adopt) (backend, file->arena, file->path);
	file->output->backend = backend;
	file->output->location = entry->location;
	file->output->is_finished = file->output->is_synced = !is_new;
	file->output->is_write_once = file_name_is_unique(location_name(file->path));
	set->failed = NULL;
	lake_context_pop(&context);
	return file->output;
}

OutputFile *
lake_output_create(ObjectStore *store, const char *location)
{
	return add_output(store, location, true);
}

void
uncommitted_adopt(ObjectStore *store, const char *location)
{
	(void) add_output(store, location, false);
}

void
lake_output_write(OutputFile *output, const void *data, size_t size)
{
	LakeErrorContext context;

	if (size == 0)
		return;
	if (output->is_finished)
		lake_throw(LAKE_ERROR_INTERNAL, "cannot write to finished file \"%s\"",
				   output->location);
	lake_context_push(&context, "writing file", output->location);
	output->backend->ops->write(output, data, size);
	output->size += size;
	output->backend->store->counters.bytes_written += size;
	lake_context_pop(&context);
}

uint64_t
lake_output_size(const OutputFile *output)
{
	return output->size;
}

void
lake_output_finish(OutputFile *output)
{
	LakeErrorContext context;

	if (output->is_finished)
		return;
	lake_context_push(&context, "writing file", output->location);
	output->backend->ops->finish(output);
	output->is_finished = true;
	lake_context_pop(&context);
}

void
lake_store_put(ObjectStore *store, const char *location, LakeBytes bytes)
{
	OutputFile *output = lake_output_create(store, location);

	lake_output_write(output, bytes.data, bytes.len);
	lake_output_finish(output);
}

const char *
uncommitted_path(const UncommittedFiles *set, const char *location)
{
	const TrackedFile *file = find_file(set, location);

	if (file == NULL || !file->output->is_finished)
		return NULL;
	return file->output->is_synced ? file->path : file->output->read_path;
}

/* ---- committing ---- */

static bool
needs_sync(const TrackedFile *file, const StoreBackend *backend)
{
	return file->output != NULL && !file->output->is_synced &&
		file->output->backend == backend;
}

/* Syncs one backend's files in a single call, so that their waits overlap. */
static void
sync_backend(UncommittedFiles *set, LakeArena *scratch, StoreBackend *backend)
{
	OutputFile **outputs = lake_alloc_array(scratch, set->files.count,
											sizeof *outputs);
	size_t		count = 0;

	for (size_t i = 0; i < set->files.count; i++)
	{
		const TrackedFile *file = set->files.items[i];

		if (!needs_sync(file, backend))
			continue;
		if (!file->output->is_finished)
			lake_throw(LAKE_ERROR_INTERNAL, "cannot sync unfinished file \"%s\"",
					   file->output->location);
		outputs[count++] = file->output;
	}
	if (backend->ops->sync != NULL)
		backend->ops->sync(backend, outputs, count);
	for (size_t i = 0; i < set->files.count; i++)
	{
		if (needs_sync(set->files.items[i], backend))
			set->files.items[i]->output->is_synced = true;
	}
}

void
uncommitted_start_sync(UncommittedFiles *set)
{
	const ObjectStoreOps *started = NULL;

	for (size_t i = 0; i < set->files.count; i++)
	{
		const TrackedFile *file = set->files.items[i];

		if (file->output == NULL || file->output->is_synced || file->ops == started ||
			file->ops->is_local || file->ops->sync == NULL)
			continue;
		started = file->ops;
		started->sync(file->output->backend, NULL, 0);
	}
}

void
uncommitted_sync(ObjectStore *store, UncommittedFiles *set)
{
	LakeArena  *scratch = lake_arena_create(set->arena, "lake sync");

	uncommitted_start_sync(set);
	for (size_t i = 0; i < set->files.count; i++)
	{
		const TrackedFile *file = set->files.items[i];

		if (file->output == NULL || file->output->is_synced)
			continue;

		/* Several stores can share a set; the committing one decides. */
		file->output->backend->store->durable = store->durable;
		sync_backend(set, scratch, file->output->backend);
	}
	lake_arena_destroy(scratch);
}

const PendingUpload *
uncommitted_list_uploads(UncommittedFiles *set, LakeArena *arena, size_t *count)
{
	PendingUpload *uploads = lake_alloc_array(arena, set->files.count + 1, sizeof *uploads);

	*count = 0;
	for (size_t i = 0; i < set->files.count; i++)
	{
		const TrackedFile *file = set->files.items[i];

		if (file->output == NULL || file->output->is_synced)
			continue;
		if (file->ops->is_local || file->ops->sync == NULL || !file->output->is_finished)
			return NULL;
		uploads[(*count)++] = (PendingUpload) {set, file->output->location};
	}
	return uploads;
}

void
uncommitted_upload(LakeArena *arena, const PendingUpload *uploads, size_t count)
{
	OutputFile **outputs = lake_alloc_array(arena, count + 1, sizeof *outputs);
	size_t		needed = 0;

	for (size_t i = 0; i < count; i++)
	{
		const TrackedFile *file = find_file(uploads[i].set, uploads[i].location);

		if (file != NULL && !file->output->is_synced)
			outputs[needed++] = file->output;
	}
	if (needed > 0)
		outputs[0]->backend->ops->sync(outputs[0]->backend, outputs, needed);
	for (size_t i = 0; i < needed; i++)
		outputs[i]->is_synced = true;
}

bool
uncommitted_is_synced(const UncommittedFiles *set)
{
	for (size_t i = 0; i < set->files.count; i++)
	{
		const TrackedFile *file = set->files.items[i];

		if (file->output != NULL && !file->output->is_synced)
			return false;
	}
	return true;
}

void
uncommitted_set_state(UncommittedFiles *set, FilesState state)
{
	if (set->state != FILES_PERMANENT)
		set->state = state;
}

/* ---- deleting ---- */

/* Queues a file for uncommitted_flush_discards(). */
static void
discard_file(TrackedFile *file)
{
	TrackedFile **list;

	if (file == NULL || file->output == NULL ||
		(file->output->is_synced && file->set->state == FILES_PERMANENT))
		return;

	/* A postponed deletion must not hit a new file of the same name. */
	list = file->set->postpones && file->output->is_write_once && file->output->is_synced &&
		!file->ops->is_local ? &file->set->postponed : &file->set->discarded;
	file->discarded = file->output;
	file->output = NULL;
	file->next_discarded = *list;
	*list = file;
}

void
uncommitted_postpone_discards(UncommittedFiles *set)
{
	set->postpones = true;
}

void
uncommitted_resume_discards(UncommittedFiles *set)
{
	(void) uncommitted_flush_discards(set);
	set->discarded = set->postponed;
	set->postponed = NULL;
	set->postpones = false;
	(void) uncommitted_flush_discards(set);
}

void
uncommitted_queue_discard(UncommittedFiles *set, const char *location)
{
	discard_file(find_file(set, location));
}

size_t
uncommitted_flush_discards(UncommittedFiles *set)
{
	size_t		left = 0;

	while (set->discarded != NULL)
	{
		TrackedFile *end = set->discarded;
		StoreBackend *backend = end->discarded->backend;
		OutputFile *outputs[REMOVE_BATCH];
		size_t		count = 0;

		for (; end != NULL && end->discarded->backend == backend && count < REMOVE_BATCH;
			 end = end->next_discarded)
			outputs[count++] = end->discarded;
		left += set->discarded->ops->discard(backend, outputs, count);
		for (; set->discarded != end; set->discarded = set->discarded->next_discarded)
			lake_arena_destroy(set->discarded->arena);
	}
	return left;
}

void
uncommitted_discard(UncommittedFiles *set, const char *location)
{
	uncommitted_queue_discard(set, location);
	(void) uncommitted_flush_discards(set);
}

bool
uncommitted_keep(UncommittedFiles *set, const char *location)
{
	TrackedFile *file = find_file(set, location);

	if (file == NULL || !file->output->is_synced)
		return false;
	file->output = NULL;
	return true;
}

void *
uncommitted_add_hook(UncommittedFiles *set, DiscardHook hook, size_t size, LakeArena **arena)
{
	TrackedFile *entry = lake_alloc(set->arena, sizeof *entry);

	*arena = lake_arena_create(set->arena, "lake discard hook");
	entry->hook = hook;
	entry->hook_arg = lake_alloc(*arena, size);
	lake_array_append(&set->files, entry);
	return entry->hook_arg;
}

static void
run_hooks(UncommittedFiles *set, size_t mark)
{
	for (size_t i = set->files.count; i-- > mark;)
	{
		TrackedFile *entry = set->files.items[i];
		DiscardHook hook = entry->hook;

		entry->hook = NULL;
		if (hook != NULL)
			hook(entry->hook_arg, set->state);
	}
}

size_t
uncommitted_mark(const UncommittedFiles *set)
{
	return set->files.count;
}

void
uncommitted_discard_since(UncommittedFiles *set, size_t mark)
{
	lake_assert(mark <= set->files.count);
	run_hooks(set, mark);
	for (size_t i = mark; i < set->files.count; i++)
		discard_file(set->files.items[i]);
	(void) uncommitted_flush_discards(set);
}

size_t
uncommitted_remove_synced(UncommittedFiles *set, size_t limit)
{
	size_t		left = 0;

	run_hooks(set, 0);
	if (set->state != FILES_DISPOSABLE)
		return 0;
	for (size_t i = set->files.count; i-- > 0;)
	{
		TrackedFile *file = set->files.items[i];

		if (file->output == NULL || (file->ops->is_local && !file->output->is_synced))
			continue;
		if (file->ops->is_local && limit == 0)
			left++;
		else
		{
			limit -= file->ops->is_local;
			discard_file(file);
		}
	}
	return left + uncommitted_flush_discards(set);
}
