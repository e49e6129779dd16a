/*
 * Restricting a clone to those files of its source that the cloned snapshot has.
 *
 * A clone's store can read the source's directories, and whoever can write the clone's manifests
 * could name the source's later files in them.  So a reference that leads into those directories
 * from outside must also occur in the cloned snapshot.  References within them were written by the
 * source's writers, and need no check.
 *
 * Files are checked when they are parsed, and not on a cache hit.  That is safe because every
 * confined store that reaches a clone's files also has its shares.
 *
 * An unchanged clone costs one comparison.  Checking a manifest that the clone has rewritten
 * reads the snapshot's manifests only until the files are found, and begins with those that the
 * clone has replaced.
 */
#include <openssl/sha.h>
#include <string.h>

#include "base/cache.h"
#include "base/text.h"
#include "iceberg/manifest/avro_field.h"
#include "iceberg/manifest/shared_files.h"
#include "iceberg/metadata/iceberg_table.h"
#include "io/file.h"
#include "runtime/array.h"

/* Part of the SHA-256 of a location, so that a million fit into the cache; zero if unused */
typedef struct LocationDigest
{
	uint32_t	words[3];
} LocationDigest;

typedef struct SharedManifest
{
	const char *location;
	uint64_t	listed_at;		/* when a clone's list last named it, or 0 */
	bool		is_done;		/* has it been read, or must it not be? */
} SharedManifest;

/* What is known so far about a cloned snapshot */
typedef struct SharedSnapshot
{
	LakeArena  *arena;
	LAKE_ARRAY(SharedManifest) manifests;
	BytesMap	by_location;	/* points into manifests */
	uint64_t	clock;			/* the greatest listed_at */

	/* a hash set of the files of the manifests that have been read */
	LakeArena  *files_arena;
	LocationDigest *files;
	size_t		file_count;
	size_t		capacity;
} SharedSnapshot;

struct ReferenceCheck
{
	ObjectStore *store;
	LakeArena  *scratch;
	const PathShare *trusted;	/* contains the referrer, or is NULL */
};

/* ---- the set of files ---- */

static LocationDigest
digest_location(LakeBytes location)
{
	unsigned char whole[SHA256_DIGEST_LENGTH];
	LocationDigest digest;

	if (SHA256(location.data, location.len, whole) == NULL)
		lake_throw(LAKE_ERROR_NO_MEMORY, "could not compute SHA-256");
	memcpy(&digest, whole, sizeof digest);
	digest.words[0] |= 1;
	return digest;
}

/* Returns the slot that has the digest, or the unused one where it belongs. */
static LocationDigest *
find_slot(LocationDigest *slots, size_t capacity, LocationDigest digest)
{
	size_t		i = digest.words[1] % capacity;

	while (slots[i].words[0] != 0 && memcmp(&slots[i], &digest, sizeof digest) != 0)
		i = (i + 1) % capacity;
	return &slots[i];
}

static void
grow_set(SharedSnapshot *snapshot)
{
	LakeArena  *arena = lake_arena_create(snapshot->arena, "shared files");
	size_t		capacity = snapshot->capacity + snapshot->capacity / 2 + 64;
	LocationDigest *slots = lake_alloc_array(arena, capacity, sizeof *slots);

	for (size_t i = 0; i < snapshot->capacity; i++)
	{
		if (snapshot->files[i].words[0] != 0)
			*find_slot(slots, capacity, snapshot->files[i]) = snapshot->files[i];
	}
	if (snapshot->files_arena != NULL)
		lake_arena_destroy(snapshot->files_arena);
	snapshot->files_arena = arena;
	snapshot->files = slots;
	snapshot->capacity = capacity;
}

static void
add_file(SharedSnapshot *snapshot, LakeBytes location)
{
	LocationDigest digest = digest_location(location);
	LocationDigest *slot;

	if (snapshot->file_count >= snapshot->capacity / 4 * 3)
		grow_set(snapshot);
	slot = find_slot(snapshot->files, snapshot->capacity, digest);
	snapshot->file_count += slot->words[0] == 0;
	*slot = digest;
}

/* ---- the cloned snapshot ---- */

static void
add_manifest(SharedSnapshot *snapshot, LakeBytes location)
{
	SharedManifest manifest = {
		.location = lake_strndup(snapshot->arena, (const char *) location.data, location.len)
	};

	if (snapshot->manifests.count == ICEBERG_MAX_MANIFEST_LIST_ENTRIES)
		lake_throw(LAKE_ERROR_LIMIT, "manifest list has more than %d entries",
				   ICEBERG_MAX_MANIFEST_LIST_ENTRIES);
	lake_array_append(&snapshot->manifests, manifest);
}

/* Adds the locations in a file.  The ordinary readers would check those in turn, without end. */
static void
read_locations(const ReferenceCheck *check, SharedSnapshot *snapshot, const char *location,
			   AvroFileKind kind)
{
	static const struct
	{
		int32_t		path[2];
		int			depth;
		const char *name;
		void		(*add) (SharedSnapshot *snapshot, LakeBytes location);
	}			fields[] = {
		[AVRO_MANIFEST] = {{2, 100}, 2, "file_path", add_file},
		[AVRO_MANIFEST_LIST] = {{500}, 1, "manifest_path", add_manifest}
	};
	LakeArena  *arena = lake_arena_create(check->scratch, "shared manifest");
	AvroReader *avro = avro_field_open(arena, check->store, location, LAKE_SIZE_UNKNOWN, kind);
	int			slot = avro_reader_project(avro, fields[kind].path, fields[kind].depth);
	const AvroSlot *slots;

	while ((slots = avro_reader_next(avro)) != NULL)
	{
		lake_check_interrupts();
		fields[kind].add(snapshot, avro_field_location(&slots[slot], fields[kind].name));
	}
	lake_arena_destroy(arena);
}

/* The store pins the result, since rebuilding it for each manifest would take quadratic time. */
static SharedSnapshot *
get_snapshot(const ReferenceCheck *check, PathShare *share)
{
	static const char what[] = "manifest list of the source";
	ObjectStore *store = check->store;
	SharedSnapshot *snapshot;
	LakeFileStatus status;
	LakeArena  *arena;

	if (share->contents == NULL)
		share->contents = lake_file_cache_lookup(store, store->arena, share->root, what, &status);
	if (share->contents != NULL)
		return share->contents;
	arena = lake_arena_create(check->scratch, "shared snapshot");
	snapshot = lake_alloc(arena, sizeof *snapshot);
	snapshot->arena = snapshot->manifests.arena = arena;
	grow_set(snapshot);
	read_locations(check, snapshot, share->root, AVRO_MANIFEST_LIST);
	bytes_map_init(&snapshot->by_location, arena);
	for (size_t i = 0; i < snapshot->manifests.count; i++)
	{
		SharedManifest *manifest = &snapshot->manifests.items[i];

		/*
		 * The writers of the source's own source must not vouch for its
		 * files.
		 */
		manifest->is_done = lake_store_find_share(store, check->scratch,
												  manifest->location) != share;
		if (bytes_map_find(&snapshot->by_location, text_as_bytes(manifest->location)) == NULL)
			bytes_map_add(&snapshot->by_location, text_as_bytes(manifest->location), manifest);
	}
	lake_file_cache_insert(store, store->arena, what, &status, arena, snapshot);
	share->contents = snapshot;
	return snapshot;
}

/* Returns an unread manifest, if possible one that the last list lacked, or NULL. */
static SharedManifest *
choose_manifest(SharedSnapshot *snapshot)
{
	SharedManifest *best = NULL;

	for (size_t i = 0; i < snapshot->manifests.count; i++)
	{
		SharedManifest *manifest = &snapshot->manifests.items[i];

		if (!manifest->is_done && (best == NULL || manifest->listed_at < best->listed_at))
			best = manifest;
	}
	return best;
}

/* ---- checks ---- */

[[noreturn]] static void
reject(const char *location)
{
	/* The usual cause is that DuckDB puts a delete file beside its data file. */
	lake_throw_hint(LAKE_ERROR_DENIED,
					"If a client's commit has failed, make the change in SQL, or repeat it after lake.rewrite_data_files() with the option rewrite-all.",
					"file \"%s\" belongs to the source of the clone, but not to the cloned snapshot",
					location);
}

void
shared_check_root(ObjectStore *store, LakeArena *arena, const char *location)
{
	const PathShare *share = path_limit_shares_only(store->limit, location) ? NULL :
		lake_store_find_share(store, arena, location);

	if (share != NULL && strcmp(share->root, location) != 0)
		reject(location);
}

ReferenceCheck *
shared_check_begin(ObjectStore *store, LakeArena *arena, const char *referrer)
{
	const PathShare *trusted = lake_store_find_share(store, arena, referrer);
	ReferenceCheck *check;

	if (path_limit_share_count(store->limit) == (trusted != NULL ? 1 : 0))
		return NULL;
	check = lake_alloc(arena, sizeof *check);
	*check = (ReferenceCheck) {store, lake_arena_create(arena, "reference check"), trusted};
	return check;
}

/* Returns the snapshot that must contain a location, or NULL if none need. */
static SharedSnapshot *
find_snapshot(const ReferenceCheck *check, const char *location)
{
	PathShare  *share = lake_store_find_share(check->store, check->scratch, location);

	return share == NULL || share == check->trusted ? NULL : get_snapshot(check, share);
}

void
shared_check_manifest(ReferenceCheck *check, const char *location)
{
	SharedSnapshot *snapshot;
	SharedManifest *manifest;

	if (check == NULL)
		return;
	lake_arena_reset(check->scratch);
	snapshot = find_snapshot(check, location);
	if (snapshot == NULL)
		return;
	manifest = bytes_map_find(&snapshot->by_location, text_as_bytes(location));
	if (manifest == NULL)
		reject(location);
	manifest->listed_at = ++snapshot->clock;
}

void
shared_check_file(ReferenceCheck *check, LakeBytes location)
{
	const char *text;
	SharedSnapshot *snapshot;
	LocationDigest digest;

	if (check == NULL)
		return;
	lake_arena_reset(check->scratch);
	text = lake_strndup(check->scratch, (const char *) location.data, location.len);
	snapshot = find_snapshot(check, text);
	if (snapshot == NULL)
		return;
	digest = digest_location(location);
	while (find_slot(snapshot->files, snapshot->capacity, digest)->words[0] == 0)
	{
		SharedManifest *manifest = choose_manifest(snapshot);

		if (manifest == NULL)
			reject(text);
		read_locations(check, snapshot, manifest->location, AVRO_MANIFEST);
		manifest->is_done = true;
		if (check->store->cache != NULL)
			cache_measure(check->store->cache, snapshot);
	}
}
