/*
 * The catalog of one Hudi table, which is its own timeline.
 *
 * Hudi has no pointer to swap.  The same effect is achieved under the table's lock, by
 * completing our instant only if the completed actions are still those of the base.
 */
#include <string.h>

#include "catalogs/hudi_catalog.h"
#include "catalogs/metadata_file.h"
#include "catalogs/path_catalog.h"
#include "hudi/write/hudi_format.h"
#include "hudi/write/hudi_lock.h"
#include "hudi/write/hudi_metadata.h"

#define READ_OPTIMIZED_HINT "Write through a foreign table without the option read_optimized."
#define NO_PROVIDER_HINT \
	"Set its option lock_provider to the lock provider of the table's other writers: " \
	"filesystem, storage, or none if they never write at the same time. " \
	"A Hudi table does not record it, and writers without a common lock lose updates."

#define HASHING_DIRECTORY ".hoodie/.bucket_index/consistent_hashing_metadata"

typedef struct HudiCatalog
{
	Catalog		base;
	const char *location;
	HudiOptions options;
} HudiCatalog;

static bool
refresh(Catalog *catalog, LakeArena *arena, TableHandle *handle)
{
	const HudiCatalog *hudi = (const HudiCatalog *) catalog;

	*handle = (TableHandle) {.format = catalog->format};
	return hudi_locate(arena, catalog->store, hudi->location, hudi->options.read_optimized, handle);
}

static bool
load_table(Catalog *catalog, LakeArena *arena, TableIdent ident, void *snapshot,
		   TableHandle *handle)
{
	(void) ident, (void) snapshot;
	if (!refresh(catalog, arena, handle))
		path_catalog_throw_missing(catalog, arena, ((HudiCatalog *) catalog)->location);
	return true;
}

static void
check_writable(Catalog *catalog, LakeArena *arena, const LakeTable *table)
{
	HudiLock	lock;
	LakeListEntry *entries;
	size_t		count;

	/* Unlike the simple bucket index, this one has ordinary file ids. */
	if (((const HudiTable *) table)->config->is_merge_on_read &&
		lake_store_list(catalog->store, arena,
						location_join(arena, table->location, HASHING_DIRECTORY),
						&entries, &count) &&
		count > 0)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot write to a Hudi table with a consistent hashing bucket index");
	hudi_lock_init(&lock, arena, catalog->store, table->location,
				   &((HudiCatalog *) catalog)->options);
}

/* Lists the timeline into *listing, and compares it with the base. */
static CommitResult
verify_base(Catalog *catalog, LakeArena *arena, TableCommit *commit, const HudiListing **listing)
{
	const HudiCatalog *hudi = (const HudiCatalog *) catalog;

	commit->current = (TableHandle) {.format = catalog->format};
	*listing = hudi_locate_listing(arena, arena, catalog->store, hudi->location,
								   hudi->options.read_optimized, false, &commit->current);
	if (*listing == NULL)
		return CATALOG_GONE;
	return strcmp(commit->current.location, commit->base.location) == 0 ? CATALOG_OK :
		CATALOG_STALE;
}

static CommitResult
commit_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	const HudiUpdates *updates = hudi_updates(commit->updates);
	const HudiTable *head = (const HudiTable *) commit->base_table;
	const HudiListing *listing;
	const char *location;
	CommitResult result;
	LakeBytes	contents;
	int64_t		completed;

	/* A listing costs more than the doomed attempt that it would rarely save. */
	if (commit->is_preliminary)
		return CATALOG_OK;
	if (updates == NULL)
		return verify_base(catalog, arena, commit, &listing);

	/* The host processes the cancel before it retries. */
	if (!hudi_instant_lock(updates->instant))
		return CATALOG_STALE;
	result = verify_base(catalog, arena, commit, &listing);
	if (result != CATALOG_OK)
	{
		hudi_instant_unlock(updates->instant, arena);
		return result;
	}
	commit->current = (TableHandle) {0};
	completed = hudi_instant_validate(updates->instant, arena, listing, updates);
	hudi_metadata_commit(arena, catalog->store, head, updates, completed);
	location = hudi_instant_prepare(updates->instant, arena, head->config, updates, completed,
									&contents);
	result = metadata_file_publish(arena, catalog->store, commit, location, contents);
	if (result == CATALOG_STALE)
		lake_throw(LAKE_ERROR_CONFLICT, "another writer has created Hudi commit \"%s\"", location);
	if (result == CATALOG_OK)
		hudi_instant_finish(updates->instant);
	return result;
}

static const CatalogOps read_only_ops = {
	.name = "path",
	.load_table = load_table
};

static const CatalogOps hudi_ops = {
	.name = "Hudi",
	.capabilities = CATALOG_CAN_COMMIT | CATALOG_IS_TABLE_LOG,
	.load_table = load_table,
	.refresh = refresh,
	.check_writable = check_writable,
	.commit = commit_table
};

Catalog *
hudi_catalog_create(LakeArena *arena, ObjectStore *store, const char *location,
					const HudiOptions *options)
{
	HudiCatalog *catalog = lake_alloc(arena, sizeof *catalog);

	catalog->location = lake_strdup(arena, location);
	catalog->options = *options;
	if (options->lock_path != NULL)
		catalog->options.lock_path = lake_strdup(arena, options->lock_path);
	if (options->read_optimized)
		catalog->base.read_only_hint = READ_OPTIMIZED_HINT;
	else if (options->lock_provider == HUDI_LOCK_UNKNOWN)
		catalog->base.read_only_hint = NO_PROVIDER_HINT;
	catalog->base.ops = catalog->base.read_only_hint != NULL ? &read_only_ops : &hudi_ops;
	catalog->base.writer_options = &catalog->options;
	catalog->base.store = store;
	catalog->base.format = &hudi_format;
	catalog->base.description = lake_printf(arena, "Hudi table \"%s\"", location);
	return &catalog->base;
}
