/*
 * Telling a table's own metadata files from failed commits and forks.
 *
 * If a second catalog registers the table and commits, or a disk snapshot of this
 * server does, its metadata files land in our directory and may use files that we
 * have expired.  A failed commit leaves the same kind of file, but nothing ever
 * builds on that.  So one file outside the history is an orphan, and a chain of two
 * is a fork.
 *
 * A fork must stay visible after our own versions of that time have been deleted.
 * Age alone therefore does not put another writer's file into the history.  If it is
 * older than the metadata log, it belongs there only if
 *
 * 1. a later version that belongs there names it in its metadata log, or
 * 2. it is in the deletion queue, where commits put the files that leave the log, or
 * 3. it ends the unbroken series of versions from before any were deleted.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/forks.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/metadata_name.h"

typedef struct ForkSearch
{
	ObjectStore *store;
	MetadataFile *files;		/* oldest first */
	size_t		count;
	BytesMap	names;			/* of files */
	bool	   *is_named;		/* for each file: by rule 1 or 2? */
	MemoryContext scratch;		/* holds one version */
} ForkSearch;

typedef struct MetadataRead
{
	ObjectStore *store;
	TableHandle handle;
	const LakeTable *table;
} MetadataRead;

/* lake_try callback for metadata_open_if_valid(). */
static void
read_metadata(void *arg)
{
	MetadataRead *read = arg;

	read->table = metadata_cache_open(read->store, &read->handle, CurrentMemoryContext);
}

const LakeTable *
metadata_open_if_valid(ObjectStore *store, const char *location)
{
	MetadataRead read = {store, registry_file_handle(location), NULL};
	ErrorData  *error = lake_try(read_metadata, &read);

	if (error != NULL && error->sqlerrcode != ERRCODE_DATA_CORRUPTED &&
		error->sqlerrcode != ERRCODE_UNDEFINED_FILE)
		ReThrowError(error);
	return read.table;
}

/* Returns a file's metadata log, valid until the next call; *version may be NULL. */
static const MetadataLogEntry *
read_log(const ForkSearch *search, const MetadataFile *file, size_t *length,
		 const LakeTable **version)
{
	const MetadataLogEntry *log = NULL;
	MemoryContext caller;

	MemoryContextReset(search->scratch);
	caller = MemoryContextSwitchTo(search->scratch);
	*length = 0;
	*version = metadata_open_if_valid(search->store, file->location);
	if (*version != NULL)
		log = (*version)->format->cleanup->metadata_log(lake_current_arena(), *version, length);
	MemoryContextSwitchTo(caller);
	return log;
}

static MetadataFile *
find_file(const ForkSearch *search, const char *location)
{
	return bytes_map_find(&search->names, text_as_bytes(location_name(location)));
}

/* Also a QueueVisitor */
static void
note_named(void *arg, const char *location, Relation rel, HeapTuple row)
{
	const ForkSearch *search = arg;
	const MetadataFile *file = find_file(search, location);

	if (file != NULL)
		search->is_named[file - search->files] = true;
}

/* A disk snapshot has our writer id, but is another instance of the server. */
static bool
is_by_other_writer(const ForkSearch *search, const MetadataFile *file)
{
	return file->is_numbered &&
		(file->writer_id == 0 || file->writer_id != search->store->writer_id ||
		 metadata_name_is_other_instance(file->name, file->writer_id));
}

/* Applies rule 1. */
static bool
has_successor(const ForkSearch *search, size_t index)
{
	const MetadataFile *file = &search->files[index];

	for (size_t i = index + 1; i < search->count && !search->is_named[index]; i++)
	{
		const MetadataFile *next = &search->files[i];
		const MetadataLogEntry *log;
		const LakeTable *version;
		size_t		length;

		if (!next->is_ancestor || !next->is_numbered || next->version - 1 != file->version)
			continue;

		/*
		 * Do not read all of an unbroken series in an object store.  Where
		 * the log begins, however, a fork can happen to continue the numbers.
		 */
		if ((file->is_inferred || next->is_inferred) && !next->is_logged)
			return true;
		log = read_log(search, next, &length, &version);
		while (length-- > 0)
			note_named((void *) search, log[length].file, NULL, NULL);
	}
	return search->is_named[index];
}

/* Applies rule 3. */
static bool
precedes_deletion(const ForkSearch *search, const MetadataFile *file)
{
	const LakeTable *version;
	bool	   *is_present;
	size_t		length;

	if ((uint64) file->version >= search->count)
		return false;
	(void) read_log(search, file, &length, &version);
	if (version == NULL || version->format->cleanup->deletes_old_metadata(version))
		return false;
	is_present = MemoryContextAllocZero(search->scratch, search->count * sizeof *is_present);
	for (const MetadataFile *other = search->files; other < search->files + search->count; other++)
	{
		if (other->is_numbered && other->version <= file->version && !other->is_logged)
			is_present[other->version] = true;
	}
	return memchr(is_present, false, file->version + 1) == NULL;
}

/* Is the file's predecessor outside the history too? */
static bool
continues_fork(const ForkSearch *search, const MetadataFile *file)
{
	const LakeTable *version;
	size_t		length;
	const MetadataLogEntry *log = read_log(search, file, &length, &version);
	const MetadataFile *previous = length == 0 ? NULL : find_file(search, log[length - 1].file);

	return previous != NULL && previous != file && !previous->is_ancestor &&
		is_by_other_writer(search, previous);
}

const MetadataFile *
forks_find(const CleanupTable *table, const LakeTable *head, MetadataFile *files, size_t count,
		   int64 claimed_ms)
{
	ForkSearch	search = {table->catalog->store, files, count};
	const MetadataFile *fork = NULL;
	bool		has_read_queue = false;

	if (count == 0)
		return NULL;
	head->format->cleanup->mark_history(lake_current_arena(), search.store, head, files, count);
	search.is_named = palloc0(count * sizeof(bool));
	search.scratch = AllocSetContextCreate(CurrentMemoryContext, "lake fork search",
										   ALLOCSET_SMALL_SIZES);
	bytes_map_init(&search.names, lake_current_arena());
	for (size_t i = 0; i < count; i++)
		bytes_map_add(&search.names, text_as_bytes(files[i].name), &files[i]);

	/* Newest first, so that one log accounts for many files. */
	for (size_t i = count; i-- > 0 && files[i].updated_ms > claimed_ms;)
	{
		CHECK_FOR_INTERRUPTS();
		if (!files[i].is_ancestor || files[i].is_logged || !is_by_other_writer(&search, &files[i]))
			continue;
		if (!has_read_queue)
			deletion_queue_visit(table->uuid, note_named, &search);
		has_read_queue = true;
		files[i].is_ancestor = has_successor(&search, i) || precedes_deletion(&search, &files[i]);
	}
	for (size_t i = count; fork == NULL && i-- > 0 && files[i].updated_ms > claimed_ms;)
	{
		CHECK_FOR_INTERRUPTS();
		if (!files[i].is_ancestor && is_by_other_writer(&search, &files[i]) &&
			continues_fork(&search, &files[i]))
			fork = &files[i];
	}
	MemoryContextDelete(search.scratch);
	return fork;
}
