/*
 * Runs the conformance suite on the in-memory object store, and tests routing,
 * access checks and caching across buckets.
 */
#include "memory_store.h"
#include "store_suite.h"

#define UNIQUE_NAME "snap-1-0a1b2c3d-0000-4000-8000-0123456789ab.avro"

static const char *
store_suite_setup(LakeArena *arena, const StoreScheme **schemes)
{
	*schemes = memory_store_create(arena)->schemes;
	return "mem://bucket/prefix";
}

static MemoryStore *
two_buckets(LakeArena *arena)
{
	MemoryStore *memory = memory_store_create(arena);

	path_rules_allow(arena, &memory->rules, "mem://a/lake");
	path_rules_allow(arena, &memory->rules, "mem://b");
	memory->store.uncommitted = uncommitted_create(arena);
	memory->store.cache = cache_create(lake_arena_create(arena, "cache"));
	return memory;
}

static void
one_transaction_spans_backends(LakeArena *arena)
{
	const char *paths[] = {"mem://a/lake/x", "mem://b/lake/x", "/lake/x", "mem://a/lake/y"};
	MemoryStore *memory = two_buckets(arena);
	ObjectStore *store = &memory->store;
	ReadRange	ranges[4];
	ReadBatch  *batch;

	for (int i = 0; i < 4; i++)
	{
		lake_store_put(store, paths[i], as_bytes(paths[i]));
		ranges[i] = (ReadRange) {lake_file_find(store, arena, paths[i]), 0,
								 strlen(paths[i]), lake_alloc(arena, 20)};
	}
	batch = lake_read_start(arena, ranges, 4);
	CHECK_INT(memory->batches, 3);
	for (int i = 0; i < 4; i++)
	{
		lake_read_wait(batch, i);
		CHECK_STRING(ranges[i].dst, paths[i]);
	}
	uncommitted_sync(store, store->uncommitted);
	CHECK_INT(uncommitted_remove_synced(store->uncommitted, 4), 0);
	for (int i = 0; i < 4; i++)
		CHECK_STRING(contents(store, paths[i]), "(absent)");
}

static void
access_depends_on_the_bucket(LakeArena *arena)
{
	const char *denied[] = {"mem://c/lake/x", "mem://bb/x", "mem://a/lake/../x",
	"mem://a/../b/x", "mem://b@c/x", "mem:///lake/x", "/x"};
	ObjectStore *store = &two_buckets(arena)->store;
	LakeListEntry *entries;
	size_t		count;

	for (size_t i = 0; i < sizeof denied / sizeof *denied; i++)
	{
		const char *path = denied[i];

		CHECK(!lake_store_allows(store, arena,
								 lake_store_canonical(store, arena, path)));
		CHECK_THROWS(LAKE_ERROR_DENIED, path, contents(store, path));
		CHECK_THROWS(LAKE_ERROR_DENIED, path, lake_output_create(store, path));
		CHECK_THROWS(LAKE_ERROR_DENIED, path, lake_store_remove(store, arena, path));
		CHECK_THROWS(LAKE_ERROR_DENIED, path,
					 lake_store_list_path(store, arena, path, &entries, &count));
	}
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "\"hdfs\"", contents(store, "hdfs://b/x"));
	CHECK_INT(store->counters.requests, 0);
}

static void
path_map_selects_the_backend(LakeArena *arena)
{
	MemoryStore *memory = memory_store_create(arena);

	path_rules_add_map(arena, &memory->rules, "hdfs://host=mem://a/copy");
	memory_store_put_text(memory, "mem://a/copy/x", "1");
	CHECK_STRING(contents(&memory->store, "hdfs://host/x"), "1");
	CHECK_STRING(contents(&memory->store, "mem://a/copy/x"), "1");
}

static void
keys_with_empty_components(LakeArena *arena)
{
	MemoryStore *memory = two_buckets(arena);
	LakeListEntry *entries;
	size_t		count;

	memory_store_put_text(memory, "mem://b/d/", "");
	memory_store_put_text(memory, "mem://b/d/x", "normalized");
	CHECK_STRING(contents(&memory->store, "mem://b/d//x"), "normalized");
	memory_store_put_text(memory, "mem://b/d//x", "literal");
	CHECK_STRING(contents(&memory->store, "mem://b/d//x"), "literal");
	CHECK(lake_store_list(&memory->store, arena, "mem://b/d", &entries, &count));
	CHECK_INT(count, 1);
}

static void
cache_is_keyed_by_bucket_and_credentials(LakeArena *arena)
{
	MemoryStore *memory = two_buckets(arena);
	ObjectStore *store = &memory->store;
	ObjectStore *other = object_store_create(arena, store->rules, store->schemes);

	CHECK(!is_cached(store, "mem://a/lake/" UNIQUE_NAME));
	CHECK(is_cached(store, "MEM://a/lake/" UNIQUE_NAME));
	CHECK(!is_cached(store, "mem://b/lake/" UNIQUE_NAME));
	CHECK_INT(store->counters.requests, 0);
	other->cache = store->cache;
	CHECK(is_cached(other, "mem://a/lake/" UNIQUE_NAME));
	memory->cache_scope = "other credentials";
	CHECK(!is_cached(other, "mem://b/lake/" UNIQUE_NAME));
}

static void
cache_notices_a_rewritten_uncommitted_file(LakeArena *arena)
{
	ObjectStore *store = &two_buckets(arena)->store;

	for (int i = 0; i < 2; i++)
	{
		lake_store_put(store, "mem://b/" UNIQUE_NAME, as_bytes(i == 0 ? "a" : "b"));
		CHECK(!is_cached(store, "mem://b/" UNIQUE_NAME));
		uncommitted_discard_since(store->uncommitted, 0);
	}
}

static const UnitTest tests[] = {
	STORE_SUITE_TESTS,
	UNIT(one_transaction_spans_backends),
	UNIT(access_depends_on_the_bucket),
	UNIT(path_map_selects_the_backend),
	UNIT(keys_with_empty_components),
	UNIT(cache_is_keyed_by_bucket_and_credentials),
	UNIT(cache_notices_a_rewritten_uncommitted_file),
};

UNIT_MAIN(tests)
