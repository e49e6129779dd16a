/*
 * Collects the next part of an upload, in memory or in a temporary file.
 */
#include <string.h>

#include "io/remote/part_buffer.h"

#define MEMORY_BUDGET	((size_t) 32 << 20)

/* Buffers of this size are allowed even beyond the budget. */
#define MIN_CAPACITY	((size_t) 1024)

static size_t total_capacity;

static void
release_budget(void *arg)
{
	PartBuffer *buffer = arg;

	total_capacity -= buffer->capacity;
	buffer->capacity = 0;
}

PartBuffer *
part_buffer_create(LakeArena *parent)
{
	LakeArena  *arena = lake_arena_create(parent, "lake upload part");
	PartBuffer *buffer = lake_alloc(arena, sizeof *buffer);

	buffer->arena = arena;
	lake_defer(arena, release_budget, buffer);
	return buffer;
}

static void
spill_to_file(PartBuffer *buffer)
{
	LakeTempFile *file;

	buffer->file_arena = lake_arena_create(buffer->arena, "lake upload spill");
	file = lake_temp_create(buffer->file_arena);
	if (buffer->len > 0)
		lake_temp_write(file, 0, buffer->data, buffer->len);
	buffer->file = file;
	lake_free(buffer->arena, buffer->data);
	buffer->data = NULL;
	release_budget(buffer);
}

static void
grow_or_spill(PartBuffer *buffer, size_t needed)
{
	size_t		capacity = MIN_CAPACITY;

	while (capacity < needed)
		capacity *= 2;
	if (capacity > MIN_CAPACITY &&
		total_capacity + capacity - buffer->capacity > MEMORY_BUDGET)
	{
		spill_to_file(buffer);
		return;
	}
	buffer->data = lake_realloc(buffer->arena, buffer->data, buffer->capacity, capacity);
	total_capacity += capacity - buffer->capacity;
	buffer->capacity = capacity;
}

void
part_buffer_append(PartBuffer *buffer, const void *data, size_t len)
{
	if (buffer->file == NULL && buffer->len + len > buffer->capacity)
		grow_or_spill(buffer, buffer->len + len);
	if (buffer->file != NULL)
		lake_temp_write(buffer->file, buffer->len, data, len);
	else
		memcpy(buffer->data + buffer->len, data, len);
	buffer->len += len;
}

LakeBytes
part_buffer_finish(PartBuffer *buffer)
{
	buffer->data = lake_realloc(buffer->arena, buffer->data, buffer->capacity,
								buffer->len > 0 ? buffer->len : 1);
	release_budget(buffer);
	if (buffer->file != NULL)
	{
		lake_temp_read(buffer->file, 0, buffer->data, buffer->len);
		lake_arena_destroy(buffer->file_arena);
		buffer->file = NULL;
	}
	return (LakeBytes) {buffer->data, buffer->len};
}
