/*
 * Tests for a Delta commit that is delayed while other writers clean up the log.
 */
#include <string.h>

#include "catalogs/delta_catalog.h"
#include "delta/delta_format.h"
#include "delta/log/log_listing.h"
#include "delta/write/checkpoint_writer.h"
#include "io/file.h"
#include "io/uncommitted_files.h"
#include "memory_store.h"
#include "table/changes.h"
#include "types/type.h"
#include "unit.h"

#define TABLE "mem://b/t"

static LakeArena *test_arena;
static ObjectStore *store;
static Catalog *catalog;
static const ObjectStoreOps *memory_ops;

/* These run once, around the creation of a commit file. */
static void (*before_put) (void);
static void (*after_put) (void);

static PutResult
put_with_hooks(StoreBackend *backend, const char *path, LakeBytes bytes, bool if_absent,
			   StoreError *error)
{
	void		(*before) (void) = before_put;
	void		(*after) (void) = after_put;
	PutResult	result;

	if (!delta_catalog_is_version(path))
		return memory_ops->put(backend, path, bytes, if_absent, error);
	before_put = after_put = NULL;
	if (before != NULL)
		before();
	result = memory_ops->put(backend, path, bytes, if_absent, error);
	if (after != NULL)
		after();
	return result;
}

static void
create_table(LakeArena *arena)
{
	static const LakeType type = {.kind = LAKE_INT};
	static const KeyValue properties[] = {{"delta.checkpointInterval", "2"}};
	LakeField	field = {.name = "id", .type = &type};
	LakeSchema	schema = {.field_count = 1, .fields = &field};
	TableCreation creation = {.location = TABLE, .format_version = 1, .schema = &schema,
	.property_count = 1, .properties = properties};
	TableCommit commit = {.updates = delta_format.create(arena, &creation)};
	MemoryStore *memory = memory_store_create(arena);
	ObjectStoreOps *ops = lake_alloc(arena, sizeof *ops);

	path_rules_allow(arena, &memory->rules, "mem://b");
	test_arena = arena;
	store = &memory->store;
	store->uncommitted = uncommitted_create(arena);
	catalog = delta_catalog_create(arena, store, TABLE);
	catalog_prepare(catalog, arena, &commit);
	uncommitted_sync(store, store->uncommitted);
	CHECK(catalog->ops->create_table(catalog, arena, &commit));
	memory_ops = store->backends->ops;
	*ops = *memory_ops;
	ops->put = put_with_hooks;
	store->backends->ops = ops;
}

/* Commits a change of a property, as a writer with its own uncommitted files. */
static CommitResult
commit_change(void)
{
	static int	counter;
	const KeyValue property[] = {{"counter", lake_printf(test_arena, "%d", counter++)}};
	CommitOptions options = {.store = store, .property_count = 1, .properties = property};
	UncommittedFiles *outer = store->uncommitted;
	TableCommit commit = {0};
	CommitResult result;

	store->uncommitted = uncommitted_create(test_arena);
	CHECK(catalog->ops->load_table(catalog, test_arena, commit.ident, NULL, &commit.base));
	commit.base_table = delta_format.open(test_arena, store, &commit.base);
	commit.updates = delta_format.commit_build(delta_format.commit_create(test_arena, &options),
											   commit.base_table).updates;
	catalog_prepare(catalog, test_arena, &commit);
	uncommitted_sync(store, store->uncommitted);
	result = catalog->ops->commit(catalog, test_arena, &commit);
	store->uncommitted = outer;
	return result;
}

/* Makes three commits, and deletes the commit files of versions 0 and 1. */
static void
commit_and_clean_up(void)
{
	for (int i = 0; i < 3; i++)
		CHECK_INT(commit_change(), CATALOG_OK);
	for (int version = 0; version < 2; version++)
		lake_store_remove(store, test_arena, log_commit_location(test_arena, TABLE, version));
}

static bool
has_commit(int version)
{
	return lake_file_find(store, test_arena,
						  log_commit_location(test_arena, TABLE, version)) != NULL;
}

static void
reusing_a_deleted_version_is_no_success(LakeArena *arena)
{
	create_table(arena);
	before_put = commit_and_clean_up;
	CHECK_INT(commit_change(), CATALOG_UNKNOWN);
	CHECK(!has_commit(1));
}

static void
write_checkpoint_and_clean_up(void)
{
	UncommittedFiles *outer = store->uncommitted;

	store->uncommitted = uncommitted_create(test_arena);
	checkpoint_write(test_arena, store, TABLE, 2);
	store->uncommitted = outer;
	commit_and_clean_up();
}

static void
commit_succeeds_if_cleanup_stops_at_it(LakeArena *arena)
{
	create_table(arena);
	CHECK_INT(commit_change(), CATALOG_OK);
	after_put = write_checkpoint_and_clean_up;
	CHECK_INT(commit_change(), CATALOG_OK);
	CHECK(has_commit(2));
}

static const UnitTest tests[] = {
	UNIT(reusing_a_deleted_version_is_no_success),
	UNIT(commit_succeeds_if_cleanup_stops_at_it),
};

UNIT_MAIN(tests)
