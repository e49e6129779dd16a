/*
 * Reading a file that is embedded in another.
 */
#include "base/long_copy.h"
#include "io/file.h"
#include "io/file_slice.h"

typedef struct FileSlice
{
	InputFile	file;
	StoreBackend backend;
	ObjectStore store;			/* empty; the outer file's store counts reads */
	InputFile  *outer;
	uint64_t	offset;
	const uint8_t *data;		/* if there is no outer file */
} FileSlice;

static void
read_slice(const ReadRange *range)
{
	const FileSlice *slice = (const FileSlice *) range->file;

	if (slice->outer != NULL)
		lake_file_read(slice->outer, slice->offset + range->offset, range->len, range->dst);
	else if (range->len > 0)
		long_copy(range->dst, slice->data + range->offset, range->len);
}

static FileSlice *
create_slice(LakeArena *arena, const char *location, uint64_t size)
{
	static const ObjectStoreOps ops = {.read = read_slice};
	FileSlice  *slice = lake_alloc(arena, sizeof *slice);

	slice->file = (InputFile) {.backend = &slice->backend, .location = location, .size = size};
	slice->backend = (StoreBackend) {.ops = &ops, .store = &slice->store};
	return slice;
}

InputFile *
file_slice_open(LakeArena *arena, InputFile *file, uint64_t offset, uint64_t size)
{
	FileSlice  *slice = create_slice(arena, file->location, size);

	slice->outer = file;
	slice->offset = offset;
	return &slice->file;
}

InputFile *
file_slice_of_bytes(LakeArena *arena, LakeBytes bytes, const char *location)
{
	FileSlice  *slice = create_slice(arena, location, bytes.len);

	slice->data = bytes.data;
	return &slice->file;
}
