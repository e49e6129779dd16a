/*
 * Remembering manifests across a series of scan plans.
 */
#include "base/bytes_map.h"
#include "base/text.h"
#include "iceberg/scan/manifest_memo.h"

/* The size that we assume for a manifest whose recorded length is less, or unknown */
#define MIN_MANIFEST_BYTES	4096

/* A memo of manifests up to this total size is never emptied. */
#define MIN_TRIMMED_BYTES	(1 << 20)

/* The limit on the total size of the delete manifests, whose contents the cache cannot evict */
#define MAX_PINNED_BYTES	(4 << 20)

typedef struct KnownManifest
{
	bool		has_deletes;
	int32_t		spec_id;		/* these two are inherited from the list */
	int64_t		sequence_number;
	bool		is_excluded;
	const ManifestContents *contents;	/* of a delete manifest, or NULL */
	const LakePartitionSpec *spec;	/* of those */
	const PathIndex *index;		/* or NULL */
} KnownManifest;

struct ManifestMemo
{
	LakeArena  *holder;			/* owns the map, and pins the contents */
	BytesMap	by_path;		/* to KnownManifest */
	double		bytes;			/* total size of their files */
	double		pinned_bytes;	/* of those with contents */
};

ManifestMemo *
manifest_memo_create(LakeArena *arena)
{
	ManifestMemo *memo = lake_alloc(arena, sizeof *memo);

	memo->holder = lake_arena_create(arena, "manifest memo");
	bytes_map_init(&memo->by_path, memo->holder);
	return memo;
}

static double
manifest_bytes(const ManifestFile *manifest)
{
	return manifest->length < MIN_MANIFEST_BYTES ? MIN_MANIFEST_BYTES : (double) manifest->length;
}

void
manifest_memo_trim(ManifestMemo *memo, const ManifestFile *manifests, size_t count)
{
	double		listed = 0;

	if (memo == NULL || memo->bytes <= MIN_TRIMMED_BYTES)
		return;
	for (size_t i = 0; i < count; i++)
		listed += manifest_bytes(&manifests[i]);
	if (memo->bytes <= 2 * listed)
		return;
	lake_arena_reset(memo->holder);
	bytes_map_init(&memo->by_path, memo->holder);
	memo->bytes = 0;
	memo->pinned_bytes = 0;
}

static KnownManifest *
find_known(const ManifestMemo *memo, const ManifestFile *manifest)
{
	KnownManifest *known = bytes_map_find(&memo->by_path, text_as_bytes(manifest->path));

	return known != NULL && known->has_deletes == manifest->has_deletes &&
		known->spec_id == manifest->spec_id &&
		known->sequence_number == manifest->sequence_number ? known : NULL;
}

/* Finds or adds a manifest.  A new one replaces whatever is known about the same file. */
static KnownManifest *
remember(ManifestMemo *memo, const ManifestFile *manifest)
{
	KnownManifest *known = find_known(memo, manifest);

	if (known != NULL)
		return known;
	known = bytes_map_find(&memo->by_path, text_as_bytes(manifest->path));
	if (known == NULL)
	{
		known = lake_alloc(memo->holder, sizeof *known);
		bytes_map_add(&memo->by_path, text_as_bytes(lake_strdup(memo->holder, manifest->path)),
					  known);
	}
	*known = (KnownManifest) {0};
	known->has_deletes = manifest->has_deletes;
	known->spec_id = manifest->spec_id;
	known->sequence_number = manifest->sequence_number;
	memo->bytes += manifest_bytes(manifest);
	return known;
}

void
manifest_memo_exclude(ManifestMemo *memo, const ManifestFile *manifest)
{
	if (memo != NULL)
		remember(memo, manifest)->is_excluded = true;
}

bool
manifest_memo_has(const ManifestMemo *memo, const ManifestFile *manifest)
{
	const KnownManifest *known = memo == NULL ? NULL : find_known(memo, manifest);

	return known != NULL && (known->is_excluded || known->contents != NULL);
}

bool
manifest_memo_can_hold(const ManifestMemo *memo, const ManifestFile *manifest)
{
	return memo != NULL && (memo->pinned_bytes + manifest_bytes(manifest) <= MAX_PINNED_BYTES ||
							manifest_memo_has(memo, manifest));
}

const ManifestContents *
manifest_memo_deletes(ManifestMemo *memo, const LakeTable *table, ObjectStore *store,
					  const ManifestFile *manifest, const LakePartitionSpec **spec)
{
	KnownManifest *known = remember(memo, manifest);

	if (known->contents == NULL)
	{
		known->contents = manifest_contents_get(memo->holder, memo->holder, table, store, manifest,
												NULL, 0, &known->spec);
		memo->pinned_bytes += manifest_bytes(manifest);
	}
	*spec = known->spec;
	return known->contents;
}

const PathIndex *
manifest_memo_index(const ManifestMemo *memo, const ManifestFile *manifest)
{
	const KnownManifest *known = find_known(memo, manifest);

	return known == NULL ? NULL : known->index;
}

const PathIndex *
manifest_memo_add_index(ManifestMemo *memo, const ManifestFile *manifest,
						const ManifestContents *contents)
{
	KnownManifest *known = remember(memo, manifest);

	/* The file can have been replaced, and its numbers must stay in range. */
	if (known->index == NULL || !path_index_fits(known->index, contents))
		known->index = path_index_create(memo->holder, contents);
	return known->index;
}
