/*
 * PostgreSQL implementation of runtime/temp_file.h.
 *
 * The files use virtual descriptors, so any number of them can be open.
 */
#include "postgres.h"

#include "storage/fd.h"
#include "utils/wait_event.h"

#include "runtime/temp_file.h"

struct LakeTempFile
{
	File		file;			/* 0 if it could not be opened */
};

static void
close_temp_file(void *arg)
{
	LakeTempFile *temp = arg;

	if (temp->file > 0)
		FileClose(temp->file);
}

LakeTempFile *
lake_temp_create(LakeArena *arena)
{
	LakeTempFile *temp = lake_alloc(arena, sizeof *temp);

	/* The arena can outlive the current resource owner. */
	lake_defer(arena, close_temp_file, temp);
	temp->file = OpenTemporaryFile(true);
	return temp;
}

void
lake_temp_write(LakeTempFile *file, uint64_t offset, const void *data, size_t len)
{
	if (FileWrite(file->file, unconstify(void *, data), len, offset,
				  WAIT_EVENT_BUFFILE_WRITE) != (ssize_t) len)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not write to temporary file: %m")));
}

void
lake_temp_read(LakeTempFile *file, uint64_t offset, void *data, size_t len)
{
	/* A short read does not set errno. */
	errno = EIO;
	if (FileRead(file->file, data, len, offset, WAIT_EVENT_BUFFILE_READ) != (ssize_t) len)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not read from temporary file: %m")));
}
