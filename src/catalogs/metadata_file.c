/*
 * Naming and writing metadata files, for catalogs that do not do it
 * themselves.
 */
#include <string.h>

#include "base/random.h"
#include "catalogs/metadata_file.h"
#include "codec/codec.h"
#include "iceberg/update/metadata_rewind.h"
#include "io/file.h"
#include "io/location.h"
#include "io/uncommitted_files.h"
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

/* Returns the first eight digits of the UUID in the name of a version of the hosted catalog. */
static const char *
fingerprint_text(LakeArena *arena, const LakeTable *table, int64_t commits)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake fingerprint");
	unsigned	fingerprint = metadata_fingerprint(scratch, table, commits);

	lake_arena_destroy(scratch);
	return lake_printf(arena, "%08x", fingerprint);
}

/* Writes the file as <prefix><uuid><suffix> and returns its location. */
static const char *
put_file(LakeArena *arena, ObjectStore *store, const EncodedMetadata *file,
		 const char *prefix, bool is_hosted)
{
	const char *location;
	OutputFile *output;
	char		uuid[37];

	random_uuid(uuid);
	if (is_hosted)
		memcpy(uuid, fingerprint_text(arena, file->table, 0), 8);

	/* This lets a listing reveal that two databases write to one directory. */
	if (store->writer_id != 0)
		metadata_name_sign(uuid, store->writer_id);
	location = location_join(arena, file->directory,
							 lake_printf(arena, "%s%s%s", prefix, uuid, file->suffix));
	output = lake_output_create(store, location);

	/*
	 * A table's first file must not be hedged.  If a duplicate arrived after
	 * a rollback, the next table here would seem to share its directory,
	 * which blocks cleanup.
	 */
	output->forbids_hedging = version_of(location) == 0;
	lake_output_write(output, file->contents.data, file->contents.len);
	lake_output_finish(output);
	return location;
}

/* Writes the next version, and returns it in a new child of arena. */
static LakeTable *
write_version(LakeArena *arena, ObjectStore *store, const TableFormat *format,
			  const LakeTable *base, const TableUpdates *updates, bool is_hosted)
{
	LakeArena  *own = lake_arena_create(arena, "lake table");
	EncodedMetadata file = format->encode(own, base, updates, is_hosted);
	long long	version = base == NULL ? 0 : version_of(base->metadata_location) + 1;

	file.table->format = format;
	file.table->metadata_location = put_file(own, store, &file,
											 lake_printf(own, "%05lld-", version), is_hosted);
	return file.table;
}

const char *
metadata_file_write(LakeArena *arena, ObjectStore *store,
					const TableFormat *format, const LakeTable *base,
					const TableUpdates *updates)
{
	LakeTable  *table = write_version(arena, store, format, base, updates, false);
	const char *location = lake_strdup(arena, table->metadata_location);

	lake_arena_destroy(table->arena);
	return location;
}

/*
 * Only the hosted catalog compresses files unasked.  Other catalogs have readers of
 * their own, which may not support that.
 */
void
metadata_file_prepare(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	commit->new_table = write_version(arena, catalog->store, catalog->format,
									  commit->base_table, commit->updates,
									  catalog_has(catalog, CATALOG_JOINS_TRANSACTION));
	commit->metadata_file = lake_strdup(arena, commit->new_table->metadata_location);
}

bool
metadata_file_can_rebuild(LakeArena *arena, const LakeTable *later, const char *location)
{
	int64_t		commits = version_of(later->metadata_location) - version_of(location);
	const char *name = location_name(location);

	return commits > 0 && metadata_name_writer(name) != 0 &&
		strncmp(strchr(name, '-') + 1, fingerprint_text(arena, later, commits), 8) == 0;
}

LakeBytes
metadata_file_derive(LakeArena *arena, const LakeTable *later, const char *location)
{
	return metadata_rewind(arena, later,
						   version_of(later->metadata_location) - version_of(location));
}

void
metadata_file_rebuild(LakeArena *arena, ObjectStore *store, const LakeTable *later,
					  const char *location)
{
	LakeBytes	text = metadata_file_derive(arena, later, location);
	LakeBuffer	packed;
	StoreError	error;
	PutResult	result;

	if (name_has_suffix(location, ".gz.metadata.json"))
	{
		buffer_init(&packed, arena);
		codec_compress_append(codec_context_create(arena), CODEC_GZIP, CODEC_DEFAULT_LEVEL,
							  text.data, text.len, &packed);
		text = (LakeBytes) {packed.data, packed.len};
	}
	result = lake_store_put_if_absent(store, arena, location, text, &error);
	if (result != PUT_OK && result != PUT_EXISTS)
		store_error_throw(&error);
}

const char *
metadata_file_write_hidden(LakeArena *arena, ObjectStore *store,
						   const TableFormat *format, const LakeTable *base,
						   const TableUpdates *updates)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake metadata file");
	EncodedMetadata file = format->encode(scratch, base, updates, false);
	const char *location;

	if (base != NULL)
		file.directory = location_parent(scratch, base->metadata_location);
	location = put_file(arena, store, &file, ".", false);
	lake_arena_destroy(scratch);
	return location;
}

/*
 * If a proxy sends our request twice, the second copy can be refused although the first
 * has created the file.  Our callers have more to do once it exists, so we compare its
 * contents instead of leaving that case to the host.
 */
CommitResult
metadata_file_publish(LakeArena *arena, ObjectStore *store, TableCommit *commit,
					  const char *location, LakeBytes contents)
{
	CommitReport *report = &commit->report;
	PutResult	result;

	report->may_be_applied = true;
	result = lake_store_put_if_absent(store, arena, location, contents, &report->error);
	if (result == PUT_OK || result == PUT_UNKNOWN)
		return result == PUT_OK ? CATALOG_OK : CATALOG_UNKNOWN;
	if (result != PUT_FAILED && !lake_store_maps_to_local(store, arena, location))
	{
		InputFile  *existing = lake_file_find(store, arena, location);

		if (existing != NULL && existing->size == contents.len &&
			memcmp(lake_file_read_all(existing, arena, SIZE_MAX).data,
				   contents.data, contents.len) == 0)
			return CATALOG_OK;
		if (existing == NULL && result == PUT_EXISTS)
			return catalog_report_unknown(commit,
										  "could not determine who created \"%s\", because it has been deleted",
										  location);
	}
	report->may_be_applied = false;
	if (result == PUT_FAILED)
		store_error_throw(&report->error);
	return result == PUT_EXISTS ? CATALOG_STALE : CATALOG_REJECTED;
}

bool
metadata_file_is_created(const TableCommit *commit, CommitResult result)
{
	if (result == CATALOG_REJECTED || result == CATALOG_UNKNOWN)
		store_error_throw(&commit->report.error);
	return result == CATALOG_OK;
}
