/*
 * Tests for deciding whether a file is inside a table's directories.
 */
#include "memory_store.h"
#include "table/cleanup.h"
#include "unit.h"

static void
same_key_in_another_store_is_foreign(LakeArena *arena)
{
	MemoryStore *memory = memory_store_create(arena);
	const ObjectStore *store = &memory->store;
	TableDirectories own = {0};

	directories_add(arena, &own, "s3://a/t");
	CHECK(directories_contain(arena, store, &own, "s3a://a/t/x"));
	CHECK(!directories_contain(arena, store, &own, "s3://a/t/../x"));
	CHECK(!directories_contain(arena, store, &own, "s3://b/t/x"));
	CHECK(!directories_contain(arena, store, &own, "/t/x"));
	path_rules_add_map(arena, &memory->rules, "s3://a/t=/t");
	CHECK(directories_contain(arena, store, &own, "/t/x"));
}

static const UnitTest tests[] = {UNIT(same_key_in_another_store_is_foreign)};

UNIT_MAIN(tests)
