/*
 * Tests for table lookup and listing in the file catalog, in particular how
 * file names and version-hint.text determine the current metadata file.
 */
#include "catalogs/file_catalog.h"
#include "table/catalog.h"

#include "memory_store.h"
#include "unit.h"

#define META "/lake/ns/t/metadata/"

static MemoryStore *
store_with(LakeArena *arena, const char *const *names, int count)
{
	MemoryStore *memory = memory_store_create(arena);

	for (int i = 0; i < count; i++)
		memory_store_put_text(memory, lake_printf(arena, "/lake/%s", names[i]),
							  "{\"last-updated-ms\":5}");
	return memory;
}

static const char *
find(LakeArena *arena, MemoryStore *memory)
{
	return file_catalog_find(arena, &memory->store, "/lake", "ns", "t");
}

#define STORE(...) \
	store_with(arena, (const char *const[]) {__VA_ARGS__}, \
			   (int) (sizeof((const char *const[]) {__VA_ARGS__}) / \
					  sizeof(char *)))
#define M "ns/t/metadata/"

static MemoryStore *
with_hint(MemoryStore *memory, const char *hint)
{
	memory_store_put_text(memory, META "version-hint.text", hint);
	return memory;
}

static void
versions_are_compared_numerically(LakeArena *arena)
{
	CHECK_STRING(find(arena, STORE(M "v9.metadata.json",
								   M "v10.metadata.json")),
				 META "v10.metadata.json");
	CHECK_STRING(find(arena, STORE(M "00010-a.metadata.json",
								   M "00009-b.metadata.json")),
				 META "00010-a.metadata.json");
	CHECK_STRING(find(arena, STORE(M "100000-a.metadata.json",
								   M "99999-b.metadata.json")),
				 META "100000-a.metadata.json");
}

/*
 * Iceberg's HadoopCatalog names a metadata file after a UUID until it
 * commits.
 */
static void
uncommitted_metadata_file_is_ignored(LakeArena *arena)
{
	CHECK_STRING(find(arena, STORE(M "v1.metadata.json",
								   M "12345678-03fe-4693-9a96-a0705ddf69c1.metadata.json")),
				 META "v1.metadata.json");
}

static void
both_gzip_suffixes_are_recognized(LakeArena *arena)
{
	CHECK_STRING(find(arena, STORE(M "v1.metadata.json",
								   M "v2.gz.metadata.json",
								   M "v3.metadata.json.gz")),
				 META "v3.metadata.json.gz");
	CHECK_STRING(find(arena, STORE(M "00001-x.gz.metadata.json",
								   M "00000-y.metadata.json")),
				 META "00001-x.gz.metadata.json");
}

static void
hint_may_have_white_space(LakeArena *arena)
{
	MemoryStore *memory = with_hint(STORE(M "v2.gz.metadata.json"), " 2\n");

	memory_store_put_text(memory, META "00001-b.metadata.json", "{\"last-updated-ms\":6}");
	CHECK_STRING(find(arena, memory), META "v2.gz.metadata.json");
}

static void
plain_suffix_wins_between_equal_versions(LakeArena *arena)
{
	MemoryStore *memory = STORE(M "v2.metadata.json");

	memory_store_put_text(memory, META "v2.gz.metadata.json", "{\"last-updated-ms\":6}");
	CHECK_STRING(find(arena, memory), META "v2.metadata.json");
}

static void
stale_hint_is_followed_forward(LakeArena *arena)
{
	CHECK_STRING(find(arena, with_hint(STORE(M "v1.metadata.json",
											 M "v2.metadata.json",
											 M "v3.metadata.json.gz"), "1")),
				 META "v3.metadata.json.gz");
}

/* A delayed writer has set the hint back to a file that has outlived its successor. */
static void
outdated_hint_does_not_hide_later_versions(LakeArena *arena)
{
	CHECK_STRING(find(arena, with_hint(STORE(M "v1.metadata.json",
											 M "v3.metadata.json"), "1")),
				 META "v3.metadata.json");
}

static void
invalid_hint_is_ignored(LakeArena *arena)
{
	static const char *const hints[] = {
		"", " ", "garbage", "7", "-1", "99999999999999999999999", "1.5",
		"v1", "\xff\xfe", "../../x"
	};

	for (size_t i = 0; i < sizeof hints / sizeof hints[0]; i++)
		CHECK_STRING(find(arena, with_hint(STORE(M "v1.metadata.json",
												 M "v2.metadata.json"),
										   hints[i])),
					 META "v2.metadata.json");
}

static void
hint_may_name_a_file(LakeArena *arena)
{
	CHECK_STRING(find(arena, with_hint(STORE(M "00001-aa.metadata.json",
											 M "00000-bb.metadata.json"),
									   "00001-aa")),
				 META "00001-aa.metadata.json");
}

static void
update_time_breaks_version_ties(LakeArena *arena)
{
	MemoryStore *memory = STORE(M "00003-a.metadata.json",
								M "00003-c.metadata.json");

	memory_store_put_text(memory, META "00003-b.metadata.json",
						  "{\"last-updated-ms\":6}");
	CHECK_STRING(find(arena, memory), META "00003-b.metadata.json");
	CHECK_STRING(find(arena, STORE(M "00003-a.metadata.json",
								   M "00003-c.metadata.json")),
				 META "00003-c.metadata.json");
}

static void
update_time_decides_between_naming_schemes(LakeArena *arena)
{
	MemoryStore *memory = STORE(M "v7.metadata.json");

	memory_store_put_text(memory, META "00001-b.metadata.json",
						  "{\"last-updated-ms\":6}");
	CHECK_STRING(find(arena, memory), META "00001-b.metadata.json");
	CHECK_STRING(find(arena, with_hint(memory, "7")),
				 META "v7.metadata.json");
	CHECK_STRING(find(arena, STORE(M "v1.metadata.json",
								   M "00009-b.metadata.json")),
				 META "v1.metadata.json");
}

static void
unrelated_files_are_ignored(LakeArena *arena)
{
	CHECK(find(arena, STORE(M "vfinal.metadata.json", M ".v1.metadata.json",
							M "v1.metadata.json.crc", M "v3.1.metadata.json",
							M "snap-1.avro", M "0001.metadata.json",
							M "v.metadata.json",
							M "v1.metadata.json/x")) == NULL);
	CHECK(find(arena, memory_store_create(arena)) == NULL);
}

static void
delta_and_hudi_are_unsupported(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "Delta",
				 find(arena, STORE("ns/t/_delta_log/0.json")));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "Hudi",
				 find(arena, STORE("ns/t/.hoodie/hoodie.properties")));
	/* A Delta table that also has Iceberg metadata is accepted. */
	CHECK(find(arena, STORE("ns/t/_delta_log/0.json",
							M "v1.metadata.json")) != NULL);
}

static void
namespaces_nest(LakeArena *arena)
{
	MemoryStore *memory = STORE("a/b/t/metadata/v1.metadata.json");

	CHECK_STRING(file_catalog_find(arena, &memory->store, "/lake/", "a.b",
								   "t"),
				 "/lake/a/b/t/metadata/v1.metadata.json");
}

static void
hive_directory_is_a_fallback_for_namespace(LakeArena *arena)
{
	MemoryStore *memory = STORE("ns.db/t/metadata/v1.metadata.json");

	CHECK_STRING(find(arena, memory), "/lake/ns.db/t/metadata/v1.metadata.json");
	memory_store_put_text(memory, "/lake/ns/other/x", "");
	CHECK_STRING(find(arena, memory), "/lake/ns.db/t/metadata/v1.metadata.json");
}

static void
names_cannot_escape_the_warehouse(LakeArena *arena)
{
	MemoryStore *memory = STORE(M "v1.metadata.json");
	static const char *const namespaces[] = {
		"", "..", ".", "a..b", ".a", "a.", "a/b", "../lake/ns"
	};
	static const char *const tables[] = {"", ".", "..", "a/b", "../t"};

	for (size_t i = 0; i < sizeof namespaces / sizeof namespaces[0]; i++)
		CHECK_THROWS(LAKE_ERROR_INVALID, "namespace",
					 file_catalog_find(arena, &memory->store, "/lake",
									   namespaces[i], "t"));
	for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++)
	{
		CHECK_THROWS(LAKE_ERROR_INVALID, "invalid table name",
					 file_catalog_find(arena, &memory->store, "/lake", "ns",
									   tables[i]));
		CHECK_THROWS(LAKE_ERROR_INVALID, "invalid table name",
					 catalog_default_location(arena, "/lake", "ns", tables[i]));
	}
	CHECK_STRING(catalog_default_location(arena, "/lake", "a.b", "t"),
				 "/lake/a/b/t");
}

static void
listing_finds_tables_only(LakeArena *arena)
{
	MemoryStore *memory = STORE("ns/b/metadata/v1.metadata.json",
								"ns/a/metadata/00000-x.metadata.json",
								"ns/inner/c/metadata/v1.metadata.json",
								"ns/empty/metadata/x", "ns/file",
								"ns/delta/_delta_log/0.json",
								"ns.db/b/metadata/v1.metadata.json",
								"ns.db/hudi/.hoodie/hoodie.properties");
	CatalogEntry *tables;
	size_t		count;

	CHECK(file_catalog_list(arena, &memory->store, "/lake", "ns", NULL, false, &tables,
							&count));
	CHECK_INT(count, 4);
	CHECK_STRING(tables[0].ident.name, "a");
	CHECK_STRING(tables[1].ident.name, "b");
	CHECK_STRING(tables[1].ident.name_space, "ns");
	/* Unsupported formats are listed so that the caller can report them. */
	CHECK_STRING(tables[2].ident.name, "delta");
	CHECK_STRING(tables[3].ident.name, "hudi");
	CHECK(!file_catalog_list(arena, &memory->store, "/lake", "nowhere", NULL, false,
							 &tables, &count));
	CHECK(file_catalog_list(arena, &memory->store, "/lake", "ns.inner", NULL, false,
							&tables, &count));
	CHECK_INT(count, 1);
}

static void
listing_all_finds_nested_and_hive_namespaces(LakeArena *arena)
{
	MemoryStore *memory = STORE("b/t/metadata/v1.metadata.json",
								"a/inner/c/metadata/v1.metadata.json",
								"a/t/metadata/v1.metadata.json",
								"a/t/data/x/y.parquet",
								"hive.db/t/_delta_log/0.json",
								"no.name/t/metadata/v1.metadata.json",
								"t/metadata/v1.metadata.json");
	static const char *const expected[] = {"a.t", "b.t", "hive.t", "a.inner.c"};
	CatalogEntry *tables;
	size_t		count;

	CHECK(file_catalog_list(arena, &memory->store, "/lake", NULL, NULL, false, &tables,
							&count));
	CHECK_INT(count, 4);
	for (size_t i = 0; i < 4; i++)
		CHECK_STRING(lake_printf(arena, "%s.%s", tables[i].ident.name_space,
								 tables[i].ident.name), expected[i]);
	CHECK_STRING(tables[2].type, "Delta");
	CHECK_STRING(tables[3].type, "TABLE");
}

static void
files_of_two_tables_are_an_error(LakeArena *arena)
{
	static const char *const names[] = {
		META "00000-b.metadata.json", META "00004-b.metadata.json",
		META "00005-b.metadata.json", META "v1.metadata.json"
	};
	static const char first[] = "{\"table-uuid\":\"a\",\"last-updated-ms\":5}";

	for (int i = 0; i < 8; i++)
	{
		MemoryStore *memory = memory_store_create(arena);

		memory_store_put_text(memory, META "00004-a.metadata.json", first);
		memory_store_put_text(memory, META "00005-a.metadata.json", first);
		memory_store_put_text(memory, names[i % 4], i < 4 ?
							  "{\"table-uuid\":\"a\"}" :
							  "{\"table-uuid\":\"b\"}");
		if (i < 4)
			CHECK_STRING(find(arena, memory), META "00005-a.metadata.json");
		else
			CHECK_THROWS(LAKE_ERROR_CORRUPT, "different table UUIDs",
						 find(arena, memory));
	}
}

static void
hint_is_not_followed_into_another_table(LakeArena *arena)
{
	MemoryStore *memory = memory_store_create(arena);

	memory_store_put_text(memory, META "version-hint.text", "1");
	memory_store_put_text(memory, META "v1.metadata.json", "{\"table-uuid\":\"a\"}");
	memory_store_put_text(memory, META "v2.metadata.json", "{\"table-uuid\":\"a\"}");
	CHECK_STRING(find(arena, memory), META "v2.metadata.json");
	memory_store_put_text(memory, META "v3.metadata.json", "{\"table-uuid\":\"b\"}");
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "different table UUIDs", find(arena, memory));
}

static const UnitTest tests[] = {
	UNIT(hint_is_not_followed_into_another_table),
	UNIT(versions_are_compared_numerically),
	UNIT(uncommitted_metadata_file_is_ignored),
	UNIT(both_gzip_suffixes_are_recognized),
	UNIT(hint_may_have_white_space),
	UNIT(plain_suffix_wins_between_equal_versions),
	UNIT(stale_hint_is_followed_forward),
	UNIT(outdated_hint_does_not_hide_later_versions),
	UNIT(invalid_hint_is_ignored),
	UNIT(hint_may_name_a_file),
	UNIT(update_time_breaks_version_ties),
	UNIT(update_time_decides_between_naming_schemes),
	UNIT(files_of_two_tables_are_an_error),
	UNIT(unrelated_files_are_ignored),
	UNIT(delta_and_hudi_are_unsupported),
	UNIT(namespaces_nest),
	UNIT(hive_directory_is_a_fallback_for_namespace),
	UNIT(names_cannot_escape_the_warehouse),
	UNIT(listing_finds_tables_only),
	UNIT(listing_all_finds_nested_and_hive_namespaces),
};

UNIT_MAIN(tests)
