/*
 * Naming and writing metadata files, for catalogs that do not do it
 * themselves.
 */
#include <string.h>

#include "base/random.h"
#include "catalogs/metadata_file.h"
#include "io/file.h"
#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "table/changes.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/metadata_name.h"

/*
 * Returns the number that a metadata file's name begins with, or -1 if there
 * is none or location is NULL.
 */
static int64_t
version_of(const char *location)
{
	MetadataName name;
	const char *rest = location == NULL ? NULL :
		metadata_name_prefix(location_name(location), &name);

	if (rest == NULL || name.is_versioned || name.number >= INT32_MAX ||
		(*rest != '-' && *rest != '.'))
		return -1;
	return name.number;
}

/* Writes the file as <prefix><uuid><suffix> and returns its location. */
static const char *
put_file(LakeArena *arena, ObjectStore *store, const EncodedMetadata *file,
		 const char *prefix)
{
	const char *location;
	char		uuid[37];

	random_uuid(uuid);

	/* This lets a listing reveal that two databases write to one directory. */
	if (store->writer_id != 0)
		metadata_name_sign(uuid, store->writer_id);
	location = location_join(arena, file->directory,
							 lake_printf(arena, "%s%s%s", prefix, uuid, file->suffix));
	lake_store_put(store, location, file->contents);
	return location;
}

/* Writes the next version, and returns it in a new child of arena. */
static LakeTable *
write_version(LakeArena *arena, ObjectStore *store, const TableFormat *format,
			  const LakeTable *base, const TableUpdates *updates)
{
	LakeArena  *own = lake_arena_create(arena, "lake table");
	EncodedMetadata file = format->encode(own, base, updates);
	long long	version = base == NULL ? 0 : version_of(base->metadata_location) + 1;

	file.table->format = format;
	file.table->metadata_location = put_file(own, store, &file,
											 lake_printf(own, "%05lld-", version));
	return file.table;
}

const char *
metadata_file_write(LakeArena *arena, ObjectStore *store,
					const TableFormat *format, const LakeTable *base,
					const TableUpdates *updates)
{
	LakeTable  *table = write_version(arena, store, format, base, updates);
	const char *location = lake_strdup(arena, table->metadata_location);

	lake_arena_destroy(table->arena);
	return location;
}

void
metadata_file_prepare(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	commit->new_table = write_version(arena, catalog->store, catalog->format,
									  commit->base_table, commit->updates);
	commit->metadata_file = lake_strdup(arena, commit->new_table->metadata_location);
}

const char *
metadata_file_write_hidden(LakeArena *arena, ObjectStore *store,
						   const TableFormat *format, const LakeTable *base,
						   const TableUpdates *updates)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake metadata file");
	EncodedMetadata file = format->encode(scratch, base, updates);
	const char *location;

	if (base != NULL)
		file.directory = location_parent(scratch, base->metadata_location);
	location = put_file(arena, store, &file, ".");
	lake_arena_destroy(scratch);
	return location;
}

/* Is the file at location this version of the table, or in its metadata log? */
static bool
is_in_history(LakeArena *arena, const LakeTable *head, const char *location)
{
	const char *name = location_name(location);
	size_t		count;
	const MetadataLogEntry *log = head->format->cleanup->metadata_log(arena, head, &count);

	lake_check_interrupts();
	for (size_t i = 0; i < count; i++)
	{
		if (strcmp(location_name(log[i].file), name) == 0)
			return true;
	}
	return strcmp(location_name(head->metadata_location), name) == 0;
}

/* Is head a version of the table that the commit changes or creates? */
static bool
is_same_table(LakeArena *arena, ObjectStore *store, const LakeTable *head,
			  const TableCommit *commit)
{
	const LakeTable *own = commit->base_table != NULL ? commit->base_table :
		format_open_file(head->format, arena, store, commit->metadata_file);

	return format_is_same_table(own, head);
}

bool
metadata_file_is_committed(LakeArena *arena, ObjectStore *store, const TableFormat *format,
						   const TableCommit *commit, const char *location,
						   const char *current)
{
	return strcmp(location_name(current), location_name(location)) == 0 ||
		metadata_file_is_ancestor(arena, store, commit, location,
								  format_open_file(format, arena, store, current));
}

bool
metadata_file_is_ancestor(LakeArena *arena, ObjectStore *store, const TableCommit *commit,
						  const char *location, const LakeTable *head)
{
	const TableFormat *format = head->format;
	EvidenceMatch match;

	if (!is_same_table(arena, store, head, commit))
		return false;
	if (commit->base_table == NULL || is_in_history(arena, head, location))
		return true;
	if (is_in_history(arena, head, commit->base_table->metadata_location))
		return false;

	/* So many commits have followed that the log no longer reaches ours. */
	match = format->match_evidence(arena, head, format->commit_evidence(arena, commit->updates));
	if (match != EVIDENCE_APPLIED && match != EVIDENCE_REFUTED)
		lake_throw_hint(LAKE_ERROR_UNKNOWN_OUTCOME,
						"Check whether the table has the change before you retry the transaction.",
						"could not determine whether \"%s\" was committed, because too many other commits have followed",
						location);
	return match == EVIDENCE_APPLIED;
}

/*
 * If a proxy sends our request twice, the second copy can be rejected although the
 * first has created the file.  Old versions are deleted in order, so if the file is
 * missing while its predecessor exists, it was never created.
 */
bool
metadata_file_publish(LakeArena *arena, ObjectStore *store, const char *previous,
					  const char *location, LakeBytes contents)
{
	StoreError	error;
	PutResult	result = uncommitted_commit(store, arena, location, contents, &error);
	LakeFileStatus status;
	InputFile  *existing;

	if (result == PUT_OK || lake_store_maps_to_local(store, arena, location))
		return result == PUT_OK;
	uncommitted_keep(store->uncommitted);
	existing = lake_file_find(store, arena, location);
	if (existing != NULL && existing->size == contents.len &&
		memcmp(lake_file_read_all(existing, arena, SIZE_MAX).data,
			   contents.data, contents.len) == 0)
		return true;
	if (existing == NULL &&
		(result == PUT_EXISTS ||
		 (previous != NULL && !lake_file_find_status(store, arena, previous, &status))))
		lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME,
				   "could not determine who created \"%s\", because it has been deleted", location);
	uncommitted_release(store->uncommitted);
	if (result == PUT_REJECTED)
		store_error_throw(&error);
	return false;
}
