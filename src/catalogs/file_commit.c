/*
 * Commits to the file catalog.
 *
 * A writer commits by creating v<N+1>.metadata.json with a conditional put,
 * so only one of several succeeds.  The version hint is written afterwards
 * and can lag behind.
 *
 * Iceberg spec, "File System Tables".
 */
#include <string.h>
#include <strings.h>

#include "catalogs/file_commit.h"
#include "base/text.h"
#include "catalogs/file_versions.h"
#include "catalogs/metadata_file.h"
#include "codec/codec.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/properties.h"
#include "io/backend.h"
#include "io/file.h"
#include "io/location.h"
#include "io/uncommitted_files.h"
#include "table/cleanup.h"
#include "table/commit_outcome.h"
#include "table/metadata_name.h"

/* The newest version is never deleted, and its metadata log has at least one more. */
#define MIN_KEPT_VERSIONS	2

/* On a table that is busier than this allows for, other writers correct the hint. */
#define MAX_HINT_WRITES		3

/* Returns the N of a file named v<N>.  Throws UNSUPPORTED for other names. */
static int64_t
version_number(const char *location)
{
	MetadataName name;

	if (!metadata_name_parse(location_name(location), &name) ||
		!name.is_versioned)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"The table belongs to another catalog. To take it over, stop using that catalog, register the metadata file with lake.register_table, and create a foreign table for it.",
						"cannot commit to a file catalog after \"%s\": concurrent commits can be detected only with file names v1, v2 and so on",
						location);
	return name.number;
}

/* ---- checks before a commit ---- */

bool
file_catalog_newest(LakeArena *arena, ObjectStore *store,
					const char *table_location, FileVersion *newest)
{
	LakeFileStatus status;

	newest->location = metadata_refresh_newest(arena, store,
											   location_join(arena, table_location, "metadata"));
	if (newest->location == NULL)
		return false;
	lake_file_stat(store, arena, newest->location, "metadata file",
				   &status);
	newest->file = status.identity;
	return true;
}

/*
 * Data files and manifests are written under the location recorded in the
 * metadata.  For a copied table that is the original's directory, where they
 * would be deleted as orphans.
 */
static void
check_location(LakeArena *arena, ObjectStore *store, const LakeTable *table)
{
	const char *directory = location_join(arena, table->location, "metadata");
	const char *version = table->metadata_location;
	const char *recorded;
	LakeFileStatus status;
	LakeFileStatus recorded_status;

	/* A transaction's version may have been superseded and deleted. */
	if (!lake_file_find_status(store, arena, version, &status))
	{
		const char *newest = metadata_refresh_newest(arena, store, location_parent(arena, version));

		if (newest != NULL)
			version = newest;
		lake_file_stat(store, arena, version, "metadata file", &status);
	}
	recorded = location_join(arena, directory, location_name(version));
	if (lake_file_find(store, arena, recorded) != NULL)
	{
		lake_file_stat(store, arena, recorded, "metadata file", &recorded_status);
		if (strcmp(status.path, recorded_status.path) == 0)
			return;
	}
	lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
					"If the table was copied, use the option path_map to map its old location to the new one.",
					"cannot commit to \"%s\": the table's recorded location is \"%s\"",
					table->metadata_location, table->location);
}

void
file_catalog_check_commit(LakeArena *arena, ObjectStore *store,
						  const LakeTable *table)
{
	static const char key[] = "write.metadata.path";
	LakeArena  *scratch = lake_arena_create(arena, "file catalog check");

	(void) version_number(table->metadata_location);
	if (iceberg_property(table, key) != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "table property \"%s\" is not supported in a file catalog",
				   key);
	check_location(scratch, store, table);
	lake_arena_destroy(scratch);
}

/* ---- checksum files ---- */

/*
 * Hadoop's local file system keeps a checksum file next to each file that it
 * writes, and would verify our new contents against a stale checksum.
 */
static void
remove_checksum(LakeArena *arena, ObjectStore *store, const char *directory,
				const char *name)
{
	const char *location = lake_printf(arena, "%s/.%s.crc", directory, name);

	if (location_has_scheme(path_rules_map(arena, store->rules, location), "file"))
		(void) lake_store_try_remove(store,
									 lake_store_new_path(store, arena, location));
}

/* ---- creating the next version ---- */

/*
 * Is the file still there, and without a successor?  This is much cheaper than a
 * listing, but it is also true if the successor has been deleted.
 */
static bool
seems_newest(LakeArena *arena, ObjectStore *store, const FileVersion *version)
{
	LakeFileStatus status;

	return version->location != NULL &&
		metadata_find_version(arena, store, location_parent(arena, version->location),
							  version_number(version->location) + 1) == NULL &&
		lake_file_find_status(store, arena, version->location, &status) &&
		status.identity == version->file;
}

/* Finds the newest version, in *current, and compare it with expected. */
static CommitResult
compare_version(LakeArena *arena, ObjectStore *store, const char *table_location,
				const FileVersion *expected, const TableCommit *commit, FileVersion *current)
{
	bool		exists;

	/*
	 * If a new version is going to be written, the cheap check is enough,
	 * because create_version() lists the versions after the put.
	 */
	if ((commit->metadata_file != NULL || commit->is_preliminary) &&
		seems_newest(arena, store, expected))
	{
		*current = *expected;
		return CATALOG_OK;
	}
	exists = file_catalog_newest(arena, store, table_location, current);
	if (expected->location == NULL)
		return exists ? CATALOG_STALE : CATALOG_OK;
	if (!exists)
		return CATALOG_GONE;
	if (strcmp(expected->location, current->location) != 0)
		return CATALOG_STALE;
	return expected->file == current->file ? CATALOG_OK : CATALOG_GONE;
}

/* Opens a version, or returns NULL if its file has been deleted. */
static const LakeTable *
open_if_exists(LakeArena *arena, ObjectStore *store, const char *location)
{
	LakeBytes	text = iceberg_find_metadata_text(arena, store, location);
	TableHandle handle = {.format = &iceberg_format, .location = location};

	if (text.len == 0)
		return NULL;
	handle.metadata = lake_strndup(arena, (const char *) text.data, text.len);
	return iceberg_format.open(arena, store, &handle);
}

/* Has another writer created a version's file with a different suffix? */
static bool
has_rival(LakeArena *arena, ObjectStore *store, const char *location)
{
	const char *directory = location_parent(arena, location);

	for (int i = 0; i < METADATA_SUFFIX_COUNT; i++)
	{
		const char *other = lake_printf(arena, "v%lld%s", (long long) version_number(location),
										metadata_suffixes[i]);

		if (strcmp(other, location_name(location)) != 0 &&
			lake_file_find(store, arena,
						   location_join(arena, directory, other)) != NULL)
			return true;
	}
	return false;
}

/*
 * Returns CATALOG_OK if the version that we have just created is the newest one, or an
 * ancestor of it.  It is stale if the name was free only because the table had long passed
 * that version and deleted its file (write.metadata.delete-after-commit.enabled).
 *
 * If another engine has used the same number with another suffix, we delete our file,
 * because that engine does not detect the collision.  A third writer may already be
 * building on our version, however, so we report an unknown outcome.  If a later
 * version already exists, its ancestry decides instead.
 */
static CommitResult
check_ancestry(LakeArena *arena, ObjectStore *store, TableCommit *commit,
			   const char *location, const char *newest)
{
	const LakeTable *base = commit->base_table;
	MetadataName name;
	const LakeTable *head;
	CommitOutcome outcome;

	if (newest == NULL)
		return CATALOG_STALE;
	if (metadata_name_parse(location_name(newest), &name) &&
		name.number == version_number(location) && has_rival(arena, store, location))
	{
		lake_store_remove(store, arena, lake_store_new_path(store, arena, location));
		return catalog_report_unknown(commit,
									  "could not determine whether \"%s\" was committed, because another writer created the same version with different compression",
									  location);
	}
	if (strcmp(location_name(newest), location_name(location)) == 0)
		return CATALOG_OK;

	/*
	 * The newest version may have been superseded and deleted since the
	 * listing.
	 */
	while ((head = open_if_exists(arena, store, newest)) == NULL)
	{
		const char *later = metadata_refresh_newest(arena, store, location_parent(arena, location));

		if (later == NULL || strcmp(later, newest) == 0)
			return catalog_report_unknown(commit,
										  "could not determine whether \"%s\" was committed, because \"%s\" has been deleted",
										  location, newest);
		newest = later;
	}
	if (!format_is_same_table(head, base != NULL ? base :
							  format_open_file(head->format, arena, store, commit->metadata_file)))
		return CATALOG_STALE;
	outcome = base == NULL ? OUTCOME_COMMITTED :
		commit_outcome_find(arena, store, head, base->metadata_location, location,
							head->format->commit_evidence(arena, commit->updates));
	if (outcome == OUTCOME_UNKNOWN)
		return catalog_report_unknown(commit,
									  "could not determine whether \"%s\" was committed, because too many other commits have followed",
									  location);
	return outcome == OUTCOME_COMMITTED ? CATALOG_OK : CATALOG_STALE;
}

static LakeBytes
read_file(LakeArena *arena, ObjectStore *store, const char *location)
{
	return lake_file_read_all(lake_file_open(store, arena, location, "metadata file"),
							  arena, SIZE_MAX);
}

/* Does the file at location belong to a different table than base?  location can be NULL. */
static bool
is_other_table(LakeArena *arena, ObjectStore *store, const char *location, const LakeTable *base)
{
	const LakeTable *table = location == NULL ? NULL : open_if_exists(arena, store, location);

	return table != NULL && !format_is_same_table(base, table);
}

/*
 * Was the table dropped before we created the version at location?
 *
 * If the base file exists, check whether it now belongs to another table.  If it is
 * gone, check the same for version 1.  A missing base also proves a drop if ours is the
 * newest version, because only later commits delete the base of a live table.
 */
static bool
is_table_dropped(LakeArena *arena, ObjectStore *store, const FileVersion *expected,
				 const LakeTable *base, const char *location)
{
	const char *directory = location_parent(arena, location);
	const char *newest;
	LakeFileStatus status;

	if (lake_file_find_status(store, arena, expected->location, &status))
		return status.identity != expected->file &&
			is_other_table(arena, store, expected->location, base);
	if (is_other_table(arena, store, metadata_find_version(arena, store, directory, 1), base))
		return true;
	newest = metadata_refresh_newest(arena, store, directory);
	return newest != NULL && strcmp(location_name(newest), location_name(location)) == 0;
}

/*
 * Deletes our version of a table that was dropped during the put.  It would revive the
 * table or damage a new one, but the file of that name may by now be the new table's.
 */
static CommitResult
withdraw_version(LakeArena *arena, ObjectStore *store, TableCommit *commit, const char *location)
{
	const LakeTable *created = open_if_exists(arena, store, location);

	if (created != NULL && format_is_same_table(commit->base_table, created))
		lake_store_remove(store, arena, lake_store_new_path(store, arena, location));
	return catalog_report_unknown(commit,
								  "table was dropped or recreated while \"%s\" was being committed",
								  location);
}

/* Other engines need the hint.  Failure is harmless, as they search forward from an old one. */
static void
write_hint(LakeArena *arena, ObjectStore *store, const char *version)
{
	const char *directory = location_parent(arena, version);
	char	   *text = lake_printf(arena, "%lld",
								   (long long) version_number(version));
	LakeBytes	bytes = text_as_bytes(text);

	remove_checksum(arena, store, directory, VERSION_HINT_NAME);
	(void) lake_store_try_overwrite(store, arena,
									location_join(arena, directory, VERSION_HINT_NAME), bytes);
}

/*
 * Writes the hint of a table that deletes old versions.  If we are delayed, we set
 * it back, possibly to a file that has outlived its successor.  Other engines would
 * then stay at that version, and commit on it.
 */
static void
write_checked_hint(LakeArena *arena, ObjectStore *store, const char *version)
{
	const char *directory = location_parent(arena, version);

	for (int i = 0; i < MAX_HINT_WRITES; i++)
	{
		const char *newest;

		write_hint(arena, store, version);
		newest = metadata_refresh_newest(arena, store, directory);
		if (newest == NULL || location_name(newest)[0] != 'v' ||
			version_number(newest) - version_number(version) <= MIN_KEPT_VERSIONS)
			break;
		version = newest;
	}
}

/*
 * Is the version after base compressed?  The conditional put excludes only writers
 * that choose the same name, so a commit must not apply its own change of the codec.
 */
static bool
is_successor_compressed(const LakeTable *base)
{
	const char *codec = base == NULL ? NULL :
		properties_get_if_valid(base, "write.metadata.compression-codec");

	return codec != NULL && strcasecmp(codec, "gzip") == 0;
}

/* Returns the text of a metadata file, with or without compression. */
static LakeBytes
transcode(LakeArena *arena, ObjectStore *store, const char *location, bool compress)
{
	LakeBytes	text = iceberg_read_metadata_text(arena, store, location);
	LakeBuffer	packed;

	if (!compress)
		return text;
	buffer_init(&packed, arena);
	codec_compress_append(codec_context_create(arena), CODEC_GZIP, CODEC_DEFAULT_LEVEL,
						  text.data, text.len, &packed);
	return (LakeBytes) {packed.data, packed.len};
}

/* Creates the next version, and sets *created to its location. */
static CommitResult
create_version(LakeArena *arena, ObjectStore *store, const FileVersion *expected,
			   TableCommit *commit, const char **created)
{
	const char *next = commit->metadata_file;
	int64_t		number = expected->location == NULL ? 1 :
		version_number(expected->location) + 1;
	const char *directory = location_parent(arena, next);
	bool		gzip = is_successor_compressed(commit->base_table);
	const char *name = lake_printf(arena, "v%lld%s", (long long) number,
								   metadata_suffixes[gzip]);
	const char *location = location_join(arena, directory, name);
	LakeBytes	bytes = read_file(arena, store, next);
	const char *newest;
	CommitResult result;

	*created = location;
	lake_store_check_conditional_put(store, arena, next, bytes);
	if (gzip != name_has_suffix(next, metadata_suffixes[1]))
		bytes = transcode(arena, store, next, gzip);
	remove_checksum(arena, store, directory, name);
	result = metadata_file_publish(arena, store, commit, location, bytes);
	if (result != CATALOG_OK)
		return result;
	if (expected->location != NULL &&
		is_table_dropped(arena, store, expected, commit->base_table, location))
		return withdraw_version(arena, store, commit, location);
	newest = metadata_refresh_newest(arena, store, directory);
	result = check_ancestry(arena, store, commit, location, newest);
	if (result == CATALOG_STALE)
	{
		/* If this fails, the version remains, so its files must be kept too. */
		lake_store_remove(store, arena, lake_store_new_path(store, arena, location));
		commit->report.may_be_applied = false;
	}

	/*
	 * The hint must not go back.  A new table gets none, because rolling back
	 * its creation would leave the hint behind.
	 */
	if (result != CATALOG_OK || expected->location == NULL ||
		strcmp(location_name(newest), name) != 0)
		return result;
	if (iceberg_format.cleanup->deletes_old_metadata(commit->base_table))
		write_checked_hint(arena, store, location);
	else
		write_hint(arena, store, location);
	return CATALOG_OK;
}

CommitResult
file_catalog_commit(LakeArena *arena, ObjectStore *store,
					const char *table_location, const FileVersion *expected,
					TableCommit *commit, FileVersion *current)
{
	LakeArena  *scratch = lake_arena_create(arena, "file catalog commit");
	CommitResult result = compare_version(arena, store, table_location, expected,
										  commit, current);
	const char *location = NULL;

	if (result == CATALOG_OK && commit->metadata_file != NULL)
	{
		result = create_version(scratch, store, expected, commit, &location);
		if (result == CATALOG_STALE)
			(void) file_catalog_newest(arena, store, table_location, current);
		else if (result == CATALOG_OK)
		{
			current->location = lake_strdup(arena, location);
			uncommitted_discard(store->uncommitted, commit->metadata_file);
		}
	}
	lake_arena_destroy(scratch);
	return result;
}
