/*
 * Deriving a deleted metadata file of the hosted catalog from a later one.
 *
 * Such a file is deleted long before the other files of its version (cleanup/redundant_metadata.c),
 * although a backup or a standby may still point to it.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "catalogs/metadata_file.h"
#include "io/location.h"
#include "pg/catalog/lost_metadata.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/cleanup.h"
#include "table/metadata_name.h"

/* The arguments and the result of format_open_cached() */
typedef struct VersionRead
{
	LakeArena  *holder;
	ObjectStore *store;
	TableHandle handle;
	const LakeTable *table;
} VersionRead;

/* lake_try_in_place callback: opens the version of the VersionRead arg. */
static void
read_version(void *arg)
{
	VersionRead *read = arg;

	read->table = format_open_cached(read->holder, read->store, &read->handle);
}

static bool
is_missing(int sqlstate)
{
	return sqlstate == ERRCODE_UNDEFINED_FILE;
}

static bool
is_missing_or_corrupt(int sqlstate)
{
	return is_missing(sqlstate) || sqlstate == ERRCODE_DATA_CORRUPTED;
}

const LakeTable *
lost_metadata_find_later(ObjectStore *store, const TableFormat *format, const char *location)
{
	LakeArena  *arena = lake_current_arena();
	MetadataListing listing = format_list_metadata(format, arena, store,
												   location_parent(arena, location));
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake later version",
												  ALLOCSET_SMALL_SIZES);
	int64		version = strtoi64(location_name(location), NULL, 10);

	for (size_t i = 0; i < listing.count; i++)
	{
		VersionRead read = {.store = store};

		if (listing.files[i].version <= version)
			continue;
		read.holder = lake_arena_of(scratch);
		read.handle = (TableHandle) {.format = format, .location = listing.files[i].location};
		if (lake_try_in_place(read_version, &read, is_missing_or_corrupt) &&
			metadata_file_can_rebuild(read.holder, read.table, location))
			return read.table;
		MemoryContextReset(scratch);
	}
	MemoryContextDelete(scratch);
	return NULL;
}

const LakeTable *
lost_metadata_open(LakeArena *holder, ObjectStore *store, const TableHandle *handle)
{
	VersionRead read = {holder, store, *handle};
	const LakeTable *later;

	if (handle->format->metadata_text == NULL || handle->metadata != NULL ||
		metadata_name_writer(location_name(handle->location)) == 0)
		return format_open_cached(holder, store, handle);
	if (lake_try_in_place(read_version, &read, is_missing))
		return read.table;
	later = lost_metadata_find_later(store, handle->format, handle->location);
	if (later != NULL)
	{
		LakeBytes	text = metadata_file_derive(lake_current_arena(), later, handle->location);

		read.handle.metadata = pnstrdup((const char *) text.data, text.len);
	}

	/* Without a later version, this reports the missing file. */
	return format_open_cached(holder, store, &read.handle);
}
