/*
 * Fuzzer for the Avro reader.
 *
 * If a file can be read with fields projected, it must yield the same number
 * of records when all fields are skipped.
 *
 * Input: an Avro object container file.
 */
#include <stdlib.h>

#include "runtime_std.h"

#include "avro/avro.h"
#include "avro/avro_reader.h"
#include "io/file.h"
#include "io/store.h"
#include "memory_file.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Forces the reads in touch(), so that sanitizers validate the pointers. */
static volatile uint8_t touched;

static void
touch(const AvroSlot *slot)
{
	switch (slot->kind)
	{
		case AVRO_BYTES:
			for (size_t i = 0; i < slot->bytes.len; i += 64)
				touched ^= slot->bytes.data[i];
			if (slot->bytes.len > 0)
				touched ^= slot->bytes.data[slot->bytes.len - 1];
			break;
		case AVRO_LIST:
			for (size_t i = 0; i < slot->list.count; i++)
				touch(&slot->list.items[i]);
			break;
		case AVRO_NULL:
		case AVRO_BOOL:
		case AVRO_INT:
		case AVRO_FLOAT:
		case AVRO_DOUBLE:
			break;
	}
}

typedef enum ProjectionKind
{
	BY_FIELD,
	BY_POSITION,
	BY_ENTRY,
	BY_RECORDS
} ProjectionKind;

/* Add a projection, ignoring the error if the schema does not allow it. */
static void
try_project(AvroReader *reader, ProjectionKind projection, const int32_t *path, int depth,
			int number)
{
	static const int32_t ids[] = {509, 518, 510, 511};
	LakeTry		try;

	if (!lake_try_begin(&try))
		return;
	switch (projection)
	{
		case BY_FIELD:
			avro_reader_project(reader, path, depth);
			break;
		case BY_POSITION:
			avro_reader_project_position(reader, path, depth, number);
			break;
		case BY_ENTRY:
			avro_reader_project_map_entry(reader, path, depth, number);
			break;
		case BY_RECORDS:
			avro_reader_project_records(reader, path, depth, ids, 4);
			break;
	}
	lake_try_end(&try);
}

/*
 * Project manifest and manifest list fields, then top-level ones by position.
 */
static void
project_fields(AvroReader *reader)
{
	static const int32_t paths[][3] = {
		{0}, {1}, {500}, {2, 100}, {2, 103}, {2, 132}, {2, 102, 1000},
		{2, 125}, {2, 128}, {2, 108}, {507}
	};
	static const int depths[] = {1, 1, 1, 2, 2, 2, 3, 2, 2, 2, 1};

	for (size_t i = 0; i < sizeof depths / sizeof depths[0]; i++)
	{
		try_project(reader, BY_FIELD, paths[i], depths[i], 0);
		try_project(reader, BY_ENTRY, paths[i], depths[i], 1);
		try_project(reader, BY_ENTRY, paths[i], depths[i], 3);
		try_project(reader, BY_RECORDS, paths[i], depths[i], 0);
	}
	for (int i = 0; i < avro_reader_record_fields(reader, NULL, 0) && i < 50;
		 i++)
		try_project(reader, BY_POSITION, NULL, 0, i);
}

/* Return the number of records, or -1 if the file is rejected. */
static long
count_records(const uint8_t *data, size_t size, bool projection)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	LakeBytes	bytes = {.data = data, .len = size};
	volatile long count = 0;
	LakeTry		try;

	if (lake_try_begin(&try))
	{
		InputFile  *file = lake_file_from_memory(arena, "input", bytes);
		AvroReader *reader = avro_reader_open(arena, file, "manifest", NULL);
		const AvroSlot *slots;
		int			slot_count;

		if (projection)
			project_fields(reader);

		/*
		 * An absent field gets the next slot number, which is the slot count.
		 */
		slot_count = avro_reader_project_position(reader, NULL, 0, -1);
		while ((slots = avro_reader_next(reader)) != NULL)
		{
			for (int i = 0; i < slot_count; i++)
				touch(&slots[i]);
			/* A tiny file can hold a huge number of empty records. */
			if (++count > 100000)
				break;
		}
		lake_try_end(&try);
	}
	else
		count = -1;
	lake_arena_destroy(arena);
	return count;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	long		projected = count_records(data, size, true);
	long		skipped = count_records(data, size, false);

	if (projected >= 0 && projected != skipped)
		abort();
	return 0;
}
