/*
 * PostgreSQL implementation of runtime/temp_file.h.
 *
 * The files use virtual descriptors, so any number of them can be open.  Only
 * files that belong to a transaction may be placed in temp_tablespaces.
 */
#include "postgres.h"

#include <fcntl.h>

#include "commands/tablespace.h"
#include "lib/ilist.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/resowner.h"
#include "utils/wait_event.h"

#include "runtime/temp_file.h"

#define DISCARD_BYTES ((off_t) 32 << 20)

/* One system call transfers less than 2 GB, and a block of rows can be larger. */
#define MAX_IO_BYTES ((size_t) 16 << 20)

struct LakeTempFile
{
	File		file;			/* 0 if it is not open */
	dlist_node	node;			/* in open_files */
};

static dlist_head open_files = DLIST_STATIC_INIT(open_files);

static void
close_temp_file(void *arg)
{
	LakeTempFile *temp = arg;
	File		file = temp->file;

	if (file <= 0)
		return;
	temp->file = 0;
	dlist_delete(&temp->node);
	FileClose(file);
}

/* Files must be closed before the transaction ends, but arenas are freed after. */
static void
release_files(ResourceReleasePhase phase, bool is_commit, bool is_top_level, void *arg)
{
	while (CurrentResourceOwner == TopTransactionResourceOwner && !dlist_is_empty(&open_files))
		close_temp_file(dlist_head_element(LakeTempFile, node, &open_files));
}

LakeTempFile *
lake_temp_create(LakeArena *arena)
{
	static ResourceOwner owner = NULL;
	ResourceOwner caller = CurrentResourceOwner;
	LakeTempFile *temp = lake_alloc(arena, sizeof *temp);

	/*
	 * A separate owner lets the file outlive its statement and
	 * subtransaction.
	 */
	if (owner == NULL)
	{
		RegisterResourceReleaseCallback(release_files, NULL);
		owner = ResourceOwnerCreate(NULL, "lake temporary files");
	}
	lake_defer(arena, close_temp_file, temp);
	PrepareTempTablespaces();
	CurrentResourceOwner = owner;
	PG_TRY();
	{
		temp->file = OpenTemporaryFile(false);
	}
	PG_FINALLY();
	{
		CurrentResourceOwner = caller;
	}
	PG_END_TRY();
	dlist_push_tail(&open_files, &temp->node);
	return temp;
}

void
lake_temp_write(LakeTempFile *file, uint64_t offset, const void *data, size_t len)
{
	for (size_t done = 0; done < len; done += MAX_IO_BYTES)
	{
		int			part = Min(len - done, MAX_IO_BYTES);

		if (FileWrite(file->file, (char *) unconstify(void *, data) + done, part, offset + done,
					  WAIT_EVENT_BUFFILE_WRITE) != part)
			ereport(ERROR,
					errcode_for_file_access(),
					errmsg("could not write to temporary file: %m"));
	}
}

void
lake_temp_read(LakeTempFile *file, uint64_t offset, void *data, size_t len)
{
	for (size_t done = 0; done < len; done += MAX_IO_BYTES)
	{
		int			part = Min(len - done, MAX_IO_BYTES);

		/* A short read does not set errno. */
		errno = EIO;
		if (file->file <= 0 || FileRead(file->file, (char *) data + done, part, offset + done,
										WAIT_EVENT_BUFFILE_READ) != part)
			ereport(ERROR,
					errcode_for_file_access(),
					errmsg("could not read from temporary file: %m"));
	}
}

/*
 * Truncating the file would hide its size from log_temp_files and the statistics.
 * A failure is harmless, since closing the file deletes the rest.
 */
void
lake_temp_discard(LakeTempFile *file)
{
#ifdef FALLOC_FL_PUNCH_HOLE
	/* FileSize() also reopens a descriptor that the server has closed. */
	for (off_t end = DISCARD_BYTES; file->file > 0 &&
		 end < FileSize(file->file); end += DISCARD_BYTES)
	{
		if (fallocate(FileGetRawDesc(file->file), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
					  end - DISCARD_BYTES, DISCARD_BYTES) != 0)
			break;
		CHECK_FOR_INTERRUPTS();
	}
#endif
}
