/*
 * Put sets: files that a transaction has written and nobody may see yet.
 *
 * A set is a list of outputs, which are found by location: every file that a
 * transaction opens could be one of them.  They leave it by being published or
 * discarded; what is still there when the set's arena ends is taken away.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"

/* temporary files that the end of an arena removes: it must not take long */
#define MAX_REMOVED_AT_END 64

#define FIRST_SLOTS 64

typedef struct Put
{
	OutputFile *output;			/* NULL: dropped */
	ObjectStore *store;
	LakeArena  *arena;			/* the output's */
	uint64_t	hash;			/* of the location */
	const char *location;
	const char *path;
	bool		is_published;
} Put;

struct UncommittedFiles
{
	LakeArena  *arena;
	LakeBuffer	puts;			/* of Put */

	/*
	 * Open addressing, half full at most: places in puts + 1, 0: free.  Puts
	 * that were dropped stay.
	 */
	size_t	   *slots;
	size_t		slot_count;		/* a power of two */
	LakeArena  *failed;			/* of an output that was not created */
	int			removals_left;	/* when the arena ends */
	bool		is_kept;		/* published files may be referenced */
};

/* arenas end with what is below them first: each output sees to itself */
typedef struct PutEnd
{
	UncommittedFiles *set;
	size_t		index;
	/* Copied from the store, which may be freed before the set is. */
	void		(*discard) (OutputFile *output);
} PutEnd;

static Put *
put_at(const UncommittedFiles *set, size_t i)
{
	return (Put *) (void *) set->puts.data + i;
}

static size_t
put_count(const UncommittedFiles *set)
{
	return set->puts.len / sizeof(Put);
}

static uint64_t
hash_location(const char *location)
{
	return hash_xxh64(location, strlen(location), 0);
}

static Put *
find_put(const UncommittedFiles *set, const char *location)
{
	uint64_t	hash = hash_location(location);
	size_t		mask = set->slot_count - 1;

	for (size_t i = hash & mask; set->slots[i] != 0; i = (i + 1) & mask)
	{
		Put		   *put = put_at(set, set->slots[i] - 1);

		if (put->hash == hash && put->output != NULL &&
			strcmp(put->location, location) == 0)
			return put;
	}
	return NULL;
}

static void
add_slot(UncommittedFiles *set, size_t index)
{
	size_t		mask = set->slot_count - 1;
	size_t		i = put_at(set, index)->hash & mask;

	while (set->slots[i] != 0)
		i = (i + 1) & mask;
	set->slots[i] = index + 1;
}

/* room for one more put */
static void
reserve_slot(UncommittedFiles *set)
{
	size_t	   *old = set->slots;

	if (2 * (put_count(set) + 1) <= set->slot_count)
		return;
	set->slots = lake_alloc_array(set->arena, 2 * set->slot_count,
								  sizeof *set->slots);
	set->slot_count *= 2;
	for (size_t i = 0; i < put_count(set); i++)
		add_slot(set, i);
	lake_free(set->arena, old);
}

/* an output's arena ends, and it is still in the set */
static void
end_put(void *arg)
{
	const PutEnd *end = arg;
	Put		   *put = put_at(end->set, end->index);

	if (put->output == NULL || put->is_published || end->set->removals_left == 0)
		return;
	end->set->removals_left--;
	end->discard(put->output);
}

UncommittedFiles *
uncommitted_create(LakeArena *arena)
{
	LakeArena  *own = lake_arena_create(arena, "lake put set");
	UncommittedFiles *set = lake_alloc(own, sizeof *set);

	set->arena = own;
	set->removals_left = MAX_REMOVED_AT_END;
	buffer_init(&set->puts, own);
	set->slot_count = FIRST_SLOTS;
	set->slots = lake_alloc_array(own, FIRST_SLOTS, sizeof *set->slots);
	return set;
}

OutputFile *
lake_output_create(ObjectStore *store, const char *location)
{
	UncommittedFiles *set = store->puts;
	LakeErrorContext frame;
	PutEnd	   *end;
	Put			put = {0};

	if (set == NULL || store->ops->create == NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "file \"%s\" cannot be written: its store is read-only",
				   location);
	if (find_put(set, location) != NULL)
		lake_throw(LAKE_ERROR_INVALID, "file \"%s\" is written twice",
				   location);
	/* a transaction can fail here often, and go on */
	if (set->failed != NULL)
		lake_arena_destroy(set->failed);
	put.store = store;
	put.arena = set->failed = lake_arena_create(set->arena, "lake output");
	put.location = lake_strdup(put.arena, location);
	put.hash = hash_location(location);
	lake_context_push(&frame, "writing file", put.location);
	put.path = path_rules_resolve(put.arena, store->rules, put.location);
	/* the place first: what is created must be known to the set */
	buffer_reserve(&set->puts, sizeof put);
	reserve_slot(set);
	end = lake_alloc(put.arena, sizeof *end);
	end->set = set;
	end->index = put_count(set);
	end->discard = store->ops->discard;
	put.output = store->ops->create(store, put.arena, put.path);
	put.output->store = store;
	put.output->location = put.location;
	lake_defer(put.arena, end_put, end);
	buffer_append(&set->puts, &put, sizeof put);
	add_slot(set, end->index);
	set->failed = NULL;
	lake_context_pop(&frame);
	return put.output;
}

void
lake_output_write(OutputFile *output, const void *data, size_t size)
{
	LakeErrorContext frame;

	if (size == 0)
		return;
	if (output->is_finished)
		lake_throw(LAKE_ERROR_INTERNAL, "file \"%s\" is written after its end",
				   output->location);
	lake_context_push(&frame, "writing file", output->location);
	output->store->ops->write(output, data, size);
	output->size += size;
	output->store->bytes_written += size;
	lake_context_pop(&frame);
}

uint64_t
lake_output_size(const OutputFile *output)
{
	return output->size;
}

void
lake_output_finish(OutputFile *output)
{
	LakeErrorContext frame;

	if (output->is_finished)
		return;
	lake_context_push(&frame, "writing file", output->location);
	output->store->ops->finish(output);
	output->is_finished = true;
	lake_context_pop(&frame);
}

void
lake_store_put(ObjectStore *store, const char *location, LakeBytes bytes)
{
	OutputFile *output = lake_output_create(store, location);

	lake_output_write(output, bytes.data, bytes.len);
	lake_output_finish(output);
}

void
uncommitted_sync(ObjectStore *store, UncommittedFiles *set)
{
	size_t		count = 0;
	LakeArena  *scratch = lake_arena_create(set->arena, "lake publish");
	OutputFile **outputs = lake_alloc_array(scratch, put_count(set) + 1,
											sizeof *outputs);

	for (size_t i = 0; i < put_count(set); i++)
	{
		Put		   *put = put_at(set, i);

		if (put->output == NULL || put->is_published)
			continue;
		if (!put->output->is_finished)
			lake_throw(LAKE_ERROR_INTERNAL,
					   "file \"%s\" is published before its end",
					   put->location);
		outputs[count++] = put->output;
	}
	if (count > 0)
		store->ops->publish(store, outputs, count);
	for (size_t i = 0; i < put_count(set); i++)
		put_at(set, i)->is_published = put_at(set, i)->output != NULL;
	lake_arena_destroy(scratch);
}

static void
drop(Put *put)
{
	if (put->is_published)
		(void) put->store->ops->remove(put->store, put->path);
	else
		put->store->ops->discard(put->output);
	put->output = NULL;
	lake_arena_destroy(put->arena);
}

void
uncommitted_discard(UncommittedFiles *set, const char *location)
{
	Put		   *put = find_put(set, location);

	if (put != NULL)
		drop(put);
}

size_t
uncommitted_mark(const UncommittedFiles *set)
{
	return put_count(set);
}

void
uncommitted_discard_since(UncommittedFiles *set, size_t mark)
{
	for (size_t i = mark; i < put_count(set); i++)
	{
		Put		   *put = put_at(set, i);

		if (put->output != NULL)
			drop(put);
	}
}

size_t
uncommitted_remove_synced(UncommittedFiles *set, size_t limit)
{
	size_t		left = 0;

	if (set->is_kept)
		return 0;
	for (size_t i = put_count(set); i-- > 0;)
	{
		Put		   *put = put_at(set, i);

		if (put->output == NULL || !put->is_published)
			continue;
		if (limit == 0)
		{
			left++;
			continue;
		}
		limit--;
		if (put->store->ops->remove(put->store, put->path))
			put->output = NULL;
		else
			left++;
	}
	return left;
}

/* ---- names that are given later ---- */

static Put *
find_published(const UncommittedFiles *set, const char *location)
{
	Put		   *put = find_put(set, location);

	return put != NULL && put->is_published ? put : NULL;
}

bool
lake_store_link(ObjectStore *store, const char *location, const char *name)
{
	const Put  *put = find_published(store->puts, location);
	LakeErrorContext frame;
	bool		done;

	if (put == NULL || store->ops->link == NULL)
		lake_throw(LAKE_ERROR_INTERNAL, "file \"%s\" cannot be named \"%s\"",
				   location, name);
	lake_context_push(&frame, "naming file", location);
	done = store->ops->link(store, put->path, name, &store->puts->is_kept);
	lake_context_pop(&frame);
	return done;
}

bool
uncommitted_is_kept(const UncommittedFiles *set)
{
	return set->is_kept;
}

void
uncommitted_release(UncommittedFiles *set)
{
	set->is_kept = false;
}

bool
lake_store_replace(ObjectStore *store, const char *location, const char *name)
{
	Put		   *put = find_published(store->puts, location);

	if (put == NULL || !store->ops->replace(store, put->path, name))
		return false;
	put->output = NULL;
	return true;
}

const char *
uncommitted_path(const UncommittedFiles *set, const char *location)
{
	const Put  *put = find_put(set, location);

	if (put == NULL || put->is_published || !put->output->is_finished)
		return NULL;
	return put->output->temporary;
}

void
lake_store_check_writable(ObjectStore *store, LakeArena *arena,
						  const char *directory)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake directory check");
	const char *path = path_rules_resolve(scratch, store->rules, directory);

	if (store->ops->check_writable != NULL)
		store->ops->check_writable(store, scratch, path);
	lake_arena_destroy(scratch);
}
