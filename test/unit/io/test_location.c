/*
 * Tests for location strings: normalization, path maps and allowed prefixes.
 * These tests do not access the file system.
 */
#include "io/location.h"

#include "unit.h"

static void
path_drops_scheme_and_authority(LakeArena *arena)
{
	static const char *const pairs[][2] = {
		{"/srv/lake/a", "/srv/lake/a"},
		{"file:/srv/lake/a", "/srv/lake/a"},
		{"file:///srv/lake/a", "/srv/lake/a"},
		{"file://localhost/srv/a", "/srv/a"},
		{"hdfs://host:8020/x/y", "/x/y"},
		{"s3a://bucket/key", "/key"},
		{"s3://bucket", ""},
		{"data/t/metadata", "data/t/metadata"},
		{"a:b/c", "a:b/c"},
		{"/a/t=2020-01-01T00:00:00/c", "/a/t=2020-01-01T00:00:00/c"},
		{"", ""},
	};

	for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++)
		CHECK_STRING(location_path(arena, pairs[i][0]), pairs[i][1]);
}

static void
path_drops_dots_and_extra_slashes(LakeArena *arena)
{
	static const char *const pairs[][2] = {
		{"./a/b", "a/b"},
		{"././a", "a"},
		{".//a", "a"},
		{"a/./b", "a/b"},
		{"/a//b///c", "/a/b/c"},
		{"//a/b", "/a/b"},
		{"/./a", "/a"},
		{"/a/.", "/a/"},
		{"/a//", "/a/"},
		{".", ""},
		{"/a/.b/..c/...", "/a/.b/..c/..."},
		{"/a/../b", "/a/../b"},
		{"/a/%2e/b", "/a/%2e/b"},
		{"s3://b//a/./c", "/a/c"},
		{"file:////a", "/a"},
	};

	for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++)
		CHECK_STRING(location_path(arena, pairs[i][0]), pairs[i][1]);
}

static void
clean_location_is_not_copied(LakeArena *arena)
{
	const char *location = "hdfs://host:8020/a/b";

	CHECK(location_path(arena, location) == location + 16);
}

static void
join_inserts_one_slash(LakeArena *arena)
{
	CHECK_STRING(location_join(arena, "/a", "b"), "/a/b");
	CHECK_STRING(location_join(arena, "/a/", "b"), "/a/b");
	CHECK_STRING(location_join(arena, "s3://b//", "/c/d"), "s3://b/c/d");
	CHECK_STRING(location_join(arena, "/", "b"), "/b");
}

static const char *
first_candidate(LakeArena *arena, const LakePathRules *rules, const char *location)
{
	PathCandidates candidates;

	path_rules_check(arena, rules, location, path_rules_map(arena, rules, location),
					 &candidates);
	return candidates.paths[0];
}

/*
 * Resolve a location given one allowed directory and a path map, either of
 * which may be NULL.
 */
static const char *
resolve(LakeArena *arena, const char *allowed, const char *map,
		const char *location)
{
	LakePathRules rules = {0};

	if (map != NULL)
		path_rules_add_map(arena, &rules, map);
	if (allowed != NULL)
		path_rules_allow(arena, &rules, allowed);
	return first_candidate(arena, &rules, location);
}

static void
plain_paths_and_file_uris_resolve(LakeArena *arena)
{
	CHECK_STRING(resolve(arena, "/srv/lake", NULL, "/srv/lake/a"),
				 "/srv/lake/a");
	CHECK_STRING(resolve(arena, "file:///srv/lake/", NULL, "/srv/lake/a"),
				 "/srv/lake/a");
	CHECK_STRING(resolve(arena, "/srv/lake", NULL, "file:/srv/lake/a"),
				 "/srv/lake/a");
	CHECK_STRING(resolve(arena, "/srv/lake", NULL, "FILE:///srv//lake/./a/"),
				 "/srv/lake/a");
	CHECK_STRING(resolve(arena, "/srv/lake", NULL,
						 "file://LOCALHOST/srv/lake/a"), "/srv/lake/a");
	CHECK_STRING(resolve(arena, "/srv/lake", NULL, "/srv/lake"), "/srv/lake");
	CHECK_STRING(resolve(arena, "/", NULL, "/etc/passwd"), "/etc/passwd");
	CHECK_STRING(resolve(arena, "/srv/x/../lake", NULL, "/srv/y/../lake/a"),
				 "/srv/lake/a");
}

static void
location_under_map_target_is_not_remapped(LakeArena *arena)
{
	/* Mapping a whole bucket makes the source a prefix of every path. */
	const char *bucket = "s3://bucket=file:///srv/copy/";

	CHECK_STRING(resolve(arena, NULL, bucket, "s3://bucket/ns/a"),
				 "/srv/copy/ns/a");
	CHECK_STRING(resolve(arena, NULL, bucket, "/srv/copy/ns/a"),
				 "/srv/copy/ns/a");
	CHECK_STRING(resolve(arena, NULL, bucket, "file:/srv/copy/ns/a"),
				 "/srv/copy/ns/a");
	CHECK_STRING(resolve(arena, NULL, bucket, "s3://bucket/srv/copy/a"),
				 "/srv/copy/srv/copy/a");
	CHECK_STRING(resolve(arena, NULL, "/a=/b,/a/keep=/a/keep", "/a/keep/x"),
				 "/a/keep/x");
}

static void
nothing_is_allowed_by_default(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_DENIED, "none",
				 resolve(arena, NULL, NULL, "/srv/lake/a"));
}

static void
denial_reports_path_and_allowed_prefixes(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_DENIED, "\"/etc/passwd\"",
				 resolve(arena, "/srv/lake", NULL, "/etc/passwd"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "/srv/lake",
				 resolve(arena, "/srv/lake", NULL, "/etc/passwd"));
}

static void
prefix_matches_whole_components(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_DENIED, "lakeside",
				 resolve(arena, "/srv/lake", NULL, "/srv/lakeside/a"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "/srv/lak\"",
				 resolve(arena, "/srv/lake", NULL, "/srv/lak"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "/srv",
				 resolve(arena, "/srv/lake", NULL, "/srv"));
}

static void
path_traversal_is_denied(LakeArena *arena)
{
	static const char *const locations[] = {
		"/srv/lake/../secret",
		"/srv/lake/a/../../secret",
		"file:///srv/lake/../../../../etc/passwd",
		"/srv/lake/..",
		"/../etc/passwd",
	};

	for (size_t i = 0; i < sizeof locations / sizeof locations[0]; i++)
		CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
					 resolve(arena, "/srv/lake", NULL, locations[i]));
	CHECK_STRING(resolve(arena, "/srv/lake", NULL, "/srv/lake/a/../b"),
				 "/srv/lake/b");
	/* Escaped dots are part of a name, and must not be tried in decoded form. */
	CHECK_STRING(resolve(arena, "/srv/lake", NULL, "file:///srv/lake/a%2f..%2f..%2fsecret"),
				 "/srv/lake/a%2f..%2f..%2fsecret");
}

static void
literal_name_is_tried_before_decoded_name(LakeArena *arena)
{
	CHECK_STRING(resolve(arena, "/srv/lake", NULL, "file:/srv/lake/d=a%2Fb"),
				 "/srv/lake/d=a%2Fb");
	/* Only the decoded name is under the allowed prefix. */
	CHECK_STRING(resolve(arena, "/srv/my lake", NULL,
						 "file:///srv/my%20lake/a"), "/srv/my lake/a");
}

static void
scheme_and_bucket_must_match(LakeArena *arena)
{
	CHECK_STRING(resolve(arena, "s3n://b/x/", NULL, "S3A://b/x/a"), "s3://b/x/a");
	CHECK_STRING(resolve(arena, "s3://b", NULL, "s3://b/../c/a"), "s3://b/c/a");
	CHECK_THROWS(LAKE_ERROR_DENIED, "", resolve(arena, "/", NULL, "s3://b/a"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "", resolve(arena, "s3://b", NULL, "/a"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "", resolve(arena, "s3://b", NULL, "gs://b/a"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "", resolve(arena, "s3://", NULL, "s3://b/a"));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "another host",
				 resolve(arena, "/srv", NULL, "file://h/srv/a"));
}

static void
relative_location_is_denied(LakeArena *arena)
{
	LakeTry		try;

	CHECK_THROWS(LAKE_ERROR_DENIED, "relative",
				 resolve(arena, "/", NULL, "data/t/metadata/v1.json"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "relative", resolve(arena, "/", NULL, ""));
	if (lake_try_begin(&try))
	{
		resolve(arena, "/", NULL, "data/t");
		lake_try_end(&try);
	}
	CHECK(strstr(try.hint, "path_map") != NULL);
}

static void
map_replaces_its_prefix(LakeArena *arena)
{
	CHECK_STRING(resolve(arena, NULL, "s3://b/wh=/srv/lake",
						 "s3://b/wh/t/data/x"), "/srv/lake/t/data/x");
	CHECK_STRING(resolve(arena, NULL, "/wh=file:///srv/lake/", "hdfs://b/wh"),
				 "/srv/lake");
	CHECK_STRING(resolve(arena, NULL, "s3://b/=/srv/lake/", "s3://b/x"),
				 "/srv/lake/x");
	CHECK_STRING(resolve(arena, NULL, "data/t=/srv/lake", "./data//t/m/v1"),
				 "/srv/lake/m/v1");
	CHECK_STRING(resolve(arena, NULL, "/wh=/", "/wh/x"), "/x");
	CHECK_STRING(resolve(arena, NULL, "/a=/srv/a , /b=/srv/b", "/b/x"),
				 "/srv/b/x");
	CHECK_STRING(resolve(arena, NULL, "/a=/srv/a=b", "/a/x"), "/srv/a=b/x");
}

static void
map_matches_at_a_separator_only(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 resolve(arena, NULL, "/wh=/srv/lake", "/whale/x"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "relative",
				 resolve(arena, NULL, "/wh=/srv/lake", "wh/x"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 resolve(arena, NULL, "wh=/srv/lake", "/wh/x"));
}

static void
longest_map_wins_and_then_the_first(LakeArena *arena)
{
	CHECK_STRING(resolve(arena, NULL, "/a=/x,/a/b=/y,/=/z", "/a/b/c"), "/y/c");
	CHECK_STRING(resolve(arena, NULL, "/a=/x,/a/b=/y,/=/z", "/a/bc"), "/x/bc");
	CHECK_STRING(resolve(arena, NULL, "/a=/x,/a/b=/y,/=/z", "/d"), "/z/d");
	CHECK_STRING(resolve(arena, NULL, "/a=/x,hdfs://b/a=/y", "/a/c"), "/x/c");
}

static void
path_traversal_cannot_leave_a_map_target(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 resolve(arena, NULL, "s3://b/wh=/srv/lake",
						 "s3://b/wh/../../etc/passwd"));
	CHECK_STRING(resolve(arena, NULL, "s3://b/wh=/srv/lake", "s3://b/wh/%2e%2e/secret"),
				 "/srv/lake/%2e%2e/secret");
}

static void
malformed_maps_are_rejected(LakeArena *arena)
{
	static const char *const maps[] = {
		"", "a", "=/a", "/a=", "/a=b", "/a=/b,", "/a=/b,,/c=/d", " = "
	};

	for (size_t i = 0; i < sizeof maps / sizeof maps[0]; i++)
		CHECK_THROWS(LAKE_ERROR_INVALID, "",
					 resolve(arena, NULL, maps[i], "/a"));
}

static void
relative_prefix_is_rejected(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_INVALID, "\"srv/lake\"",
				 resolve(arena, "srv/lake", NULL, "/a"));
	CHECK_THROWS(LAKE_ERROR_INVALID, "", resolve(arena, "", NULL, "/a"));
}

static void
allowed_directories_are_deduplicated(LakeArena *arena)
{
	LakePathRules rules = {0};

	path_rules_allow(arena, &rules, "/srv/lake");
	path_rules_add_map(arena, &rules, "s3://b/d=/srv/lake/,/c=/srv/c");
	path_rules_allow(arena, &rules, "file:///srv/./c");
	CHECK_INT(rules.allowed_count, 2);
	CHECK_THROWS(LAKE_ERROR_DENIED, "directories: /srv/lake, /srv/c",
				 first_candidate(arena, &rules, "/etc/passwd"));
}

static void
very_long_location_is_rejected(LakeArena *arena)
{
	char	   *location = lake_alloc(arena, 100001);

	memset(location, 'a', 100000);
	location[0] = '/';
	CHECK_THROWS(LAKE_ERROR_LIMIT, "too long",
				 resolve(arena, "/", NULL, location));
}

static void
bucket_is_part_of_a_location(LakeArena *arena)
{
	LakePathRules rules = {0};
	const char *unmapped[] = {"s3://c/t/x", "s3://ab/t/x", "gs://a/t/x", "/t/x", "s3://a/u/x"};

	path_rules_add_map(arena, &rules, "s3://a/t=/one,s3://b/t=s3://d/two,/u=/three");
	CHECK_STRING(path_rules_map(arena, &rules, "s3a://a/t/x"), "/one/x");
	CHECK_STRING(path_rules_map(arena, &rules, "s3://b/t/x"), "s3://d/two/x");
	for (size_t i = 0; i < sizeof unmapped / sizeof *unmapped; i++)
		CHECK_STRING(path_rules_map(arena, &rules, unmapped[i]), unmapped[i]);
	CHECK_STRING(location_comparable(arena, "s3://a/t/x"), "//a/t/x");
	CHECK_STRING(location_comparable(arena, "s3a://b/t//x"), "//b/t/x");
	CHECK_STRING(location_comparable(arena, "//a/t/x"), "/a/t/x");
	CHECK_STRING(location_comparable(arena, "hdfs://a:1/t/x"), "/t/x");
}

static void
spellings_of_a_place_are_equal(LakeArena *arena)
{
	static const char *const places[][10] = {
		{"s3://b/d/f", "s3a://b/d/f", "S3N://b/d//f"},
		{"gs://b/d/f", "gcs://b/d/f"},
		{"abfss://c@a.dfs.core.windows.net/d/f", "abfs://c@a.dfs.core.windows.net/d/f",
			"wasbs://c@a.blob.core.windows.net/d/f", "azure://a.blob.core.windows.net/c/d/f",
			"az://a.blob.core.windows.net/c/d/f", "abfss://a.dfs.core.windows.net/c/d/f",
		"https://a.dfs.core.windows.net/c/d/f", "HTTPS://a.blob.core.windows.net//c/./d/f"},
		{"abfss://W_1@onelake.dfs.fabric.microsoft.com/d/f",
			"https://onelake.dfs.fabric.microsoft.com/W_1/d/f",
		"azure://onelake.blob.fabric.microsoft.com/W_1/d/f"},
	};

	for (size_t i = 0; i < sizeof places / sizeof *places; i++)
	{
		const char *standard = places[i][0];

		for (const char *const *other = places[i]; *other != NULL; other++)
		{
			const char *directory = location_parent(arena, *other);

			CHECK_STRING(location_normalize(arena, *other), standard);
			CHECK_STRING(location_path(arena, *other), "/d/f");
			CHECK_STRING(location_comparable(arena, *other), strstr(standard, "//"));
			CHECK_STRING(resolve(arena, directory, NULL, standard), standard);
			CHECK_STRING(resolve(arena, NULL, lake_printf(arena, "%s=/m", directory), standard),
						 "/m/f");
		}
	}
}

static void
container_in_a_path_is_a_bucket(LakeArena *arena)
{
	const char *allowed = "azure://a.blob.core.windows.net/c";

	CHECK_STRING(resolve(arena, allowed, NULL, "https://a.dfs.core.windows.net/c/../e/f"),
				 "abfss://c@a.dfs.core.windows.net/e/f");
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 resolve(arena, allowed, NULL, "azure://a.blob.core.windows.net/cc/f"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 resolve(arena, allowed, NULL, "https://e.dfs.x/c@a.dfs.core.windows.net/f"));
	CHECK_THROWS(LAKE_ERROR_DENIED, "outside",
				 resolve(arena, "https://a.dfs.core.windows.net/", NULL,
						 "https://a.dfs.core.windows.net//c/f"));
	CHECK_STRING(location_normalize(arena, "https://example.com/c/f"), "https://example.com/c/f");
	CHECK_STRING(location_normalize(arena, "s3://a.blob.b/c/f"), "s3://a.blob.b/c/f");
}

static const UnitTest tests[] = {
	UNIT(spellings_of_a_place_are_equal),
	UNIT(container_in_a_path_is_a_bucket),
	UNIT(bucket_is_part_of_a_location),
	UNIT(path_drops_scheme_and_authority),
	UNIT(path_drops_dots_and_extra_slashes),
	UNIT(clean_location_is_not_copied),
	UNIT(join_inserts_one_slash),
	UNIT(plain_paths_and_file_uris_resolve),
	UNIT(location_under_map_target_is_not_remapped),
	UNIT(nothing_is_allowed_by_default),
	UNIT(denial_reports_path_and_allowed_prefixes),
	UNIT(prefix_matches_whole_components),
	UNIT(path_traversal_is_denied),
	UNIT(literal_name_is_tried_before_decoded_name),
	UNIT(scheme_and_bucket_must_match),
	UNIT(relative_location_is_denied),
	UNIT(map_replaces_its_prefix),
	UNIT(map_matches_at_a_separator_only),
	UNIT(longest_map_wins_and_then_the_first),
	UNIT(path_traversal_cannot_leave_a_map_target),
	UNIT(malformed_maps_are_rejected),
	UNIT(relative_prefix_is_rejected),
	UNIT(allowed_directories_are_deduplicated),
	UNIT(very_long_location_is_rejected),
};

UNIT_MAIN(tests)
