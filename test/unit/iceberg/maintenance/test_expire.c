/*
 * Tests for the retention policy, which selects the snapshots and refs to
 * expire.
 */
#include "iceberg/iceberg_format.h"
#include "iceberg/maintenance/expire.h"
#include "iceberg/metadata/iceberg_table.h"
#include "table/format.h"

#include "memory_store.h"
#include "unit.h"

#define LOCATION "/lake/t/metadata/v1.metadata.json"

#define NOW 10000

#define TABLE "\"format-version\":2,\"table-uuid\":\"u\"," \
	"\"location\":\"/lake/t\",\"last-updated-ms\":9000," \
	"\"last-sequence-number\":99,\"last-column-id\":1,\"current-schema-id\":0," \
	"\"schemas\":[{\"type\":\"struct\",\"schema-id\":0,\"fields\":[]}]," \
	"\"default-spec-id\":0,\"partition-specs\":[{\"spec-id\":0,\"fields\":[]}]," \
	"\"last-partition-id\":999,\"default-sort-order-id\":0,\"sort-orders\":[]"

/* A snapshot's ID, parent ID (0 if none) and timestamp in milliseconds. */
typedef struct TestNode
{
	int			id;
	int			parent;
	int			time;
} TestNode;

/* Main is 1-2-3-4-5.  The side chains are 3-6-7 and 2-8. */
static const TestNode tree[] = {
	{1, 0, 1000}, {2, 1, 2000}, {3, 2, 3000}, {4, 3, 4000}, {5, 4, 5000},
	{6, 3, 6000}, {7, 6, 7000}, {8, 2, 8000}, {0}
};

#define MAIN "\"main\":{\"type\":\"branch\",\"snapshot-id\":5}"
#define MAIN_WITH(rest) "\"main\":{\"type\":\"branch\",\"snapshot-id\":5," rest "}"
#define BRANCH(name, id, rest) \
	",\"" name "\":{\"type\":\"branch\",\"snapshot-id\":" id rest "}"
#define TAG(name, id, rest) \
	",\"" name "\":{\"type\":\"tag\",\"snapshot-id\":" id rest "}"

static const LakeTable *
open_table(LakeArena *arena, const TestNode *nodes, const char *refs,
		   const char *properties, int current)
{
	MemoryStore *memory = memory_store_create(arena);
	const char *snapshots = "";
	char	   *text;

	for (const TestNode *node = nodes; node->id != 0; node++)
	{
		snapshots = lake_printf(arena, "%s%s{\"snapshot-id\":%d,"
								"\"timestamp-ms\":%d,\"manifest-list\":\"l\"",
								snapshots, node == nodes ? "" : ",", node->id,
								node->time);
		if (node->parent != 0)
			snapshots = lake_printf(arena, "%s,\"parent-snapshot-id\":%d",
									snapshots, node->parent);
		snapshots = lake_printf(arena, "%s}", snapshots);
	}
	text = lake_printf(arena, "{" TABLE ",\"current-snapshot-id\":%d,"
					   "\"snapshots\":[%s],\"refs\":{%s},"
					   "\"properties\":{%s}}", current, snapshots, refs,
					   properties);
	memory_store_put_text(memory, LOCATION, text);
	return format_open_file(&iceberg_format, arena, &memory->store, LOCATION);
}

/*
 * Describe the expired snapshots and refs, as in "1 2 | audit".  If a
 * requested snapshot cannot expire, return its ID and the refs that point to
 * it.
 */
static const char *
describe(LakeArena *arena, const Expiry *expiry)
{
	const char *text = "";

	if (expiry->needed_by != NULL)
		return lake_printf(arena, "%d: %s", (int) expiry->needed_id,
						   expiry->needed_by);
	for (int i = 0; i < expiry->snapshot_count; i++)
		text = lake_printf(arena, "%s%d ", text, (int) expiry->snapshots[i]);
	text = lake_printf(arena, "%s|", text);
	for (int i = 0; i < expiry->ref_count; i++)
		text = lake_printf(arena, "%s %s", text, expiry->refs[i]);
	return text;
}

typedef struct Case
{
	const char *refs;
	const char *properties;
	int64_t		older_than;		/* 0 to use the table properties */
	int64_t		retain_last;
	const char *expected;
} Case;

static void
check_cases(LakeArena *arena, const Case *cases, size_t count)
{
	for (size_t i = 0; i < count; i++)
	{
		ExpiryRules rules = {
			.now_ms = NOW,
			.older_than_ms = cases[i].older_than == 0 ? EXPIRY_BY_PROPERTY :
			cases[i].older_than,
			.retain_last = cases[i].retain_last
		};
		const LakeTable *table = open_table(arena, tree, cases[i].refs,
											cases[i].properties, 5);

		CHECK_STRING(describe(arena, iceberg_find_expired(arena, NULL, table,
														  &rules)),
					 cases[i].expected);
	}
}

#define CHECK_CASES(cases) \
	check_cases(arena, cases, sizeof(cases) / sizeof((cases)[0]))

static void
main_retains_snapshots_by_age_and_count(LakeArena *arena)
{
	static const Case cases[] = {
		/* The default maximum age is five days. */
		{MAIN, "", 0, 0, "|"},
		{MAIN, "", 1, 0, "|"},
		{MAIN, "", 1000, 0, "|"},
		{MAIN, "", 1001, 0, "1 |"},
		{MAIN, "", 4000, 0, "1 2 3 |"},
		/* The head is kept; unreferenced snapshots expire by age alone. */
		{MAIN, "", 9000, 0, "1 2 3 4 6 7 8 |"},
		{MAIN, "", 9000, 1, "1 2 3 4 6 7 8 |"},
		{MAIN, "", 9000, 3, "1 2 6 7 8 |"},
		{MAIN, "", 9000, 5, "6 7 8 |"},
		{MAIN, "", 9000, 1000000, "6 7 8 |"},
		{MAIN, "", 7000, 2, "1 2 3 6 |"},

		/*
		 * A cherry-pick of the recent snapshot 8 needs 2, but an explicit
		 * cutoff is literal.
		 */
		{MAIN, "\"history.expire.max-snapshot-age-ms\":\"7000\"", 0, 0, "1 |"},
		{MAIN, "", 3000, 0, "1 2 |"},
		{MAIN, "\"history.expire.max-snapshot-age-ms\":\"0\"", 0, 0,
		"1 2 3 4 6 7 8 |"},
		{MAIN, "\"history.expire.max-snapshot-age-ms\":\"9223372036854775807\"",
		0, 0, "|"},
		{MAIN, "\"history.expire.max-snapshot-age-ms\":\"0\","
		"\"history.expire.min-snapshots-to-keep\":\"4\"", 0, 0, "1 6 7 8 |"},
		/* Arguments override table properties. */
		{MAIN, "\"history.expire.min-snapshots-to-keep\":\"4\"", 9000, 2,
		"1 2 3 6 7 8 |"},
		{MAIN, "\"history.expire.max-snapshot-age-ms\":\"0\"", 2000, 0, "1 |"},
		/* Branch settings override both. */
		{MAIN_WITH("\"min-snapshots-to-keep\":3"), "", 9000, 1, "1 2 6 7 8 |"},
		{MAIN_WITH("\"max-snapshot-age-ms\":7000"), "", 9000, 1,
		"1 2 6 7 8 |"},
		{MAIN_WITH("\"max-snapshot-age-ms\":1"), "", 1, 2, "1 2 3 |"},
		/* The main branch itself never expires. */
		{MAIN_WITH("\"max-ref-age-ms\":1"), "", 1, 0, "|"},
	};

	CHECK_CASES(cases);
}

static void
branches_retain_their_ancestors(LakeArena *arena)
{
	static const Case cases[] = {
		{MAIN BRANCH("audit", "7", ""), "", 9000, 1, "1 2 3 4 6 8 |"},
		{MAIN BRANCH("audit", "7", ""), "", 9000, 2, "1 2 3 8 |"},
		/* Snapshot 3 is kept as long as either branch retains it. */
		{MAIN BRANCH("audit", "7", ",\"min-snapshots-to-keep\":3"), "", 9000,
		1, "1 2 4 8 |"},
		{MAIN BRANCH("audit", "7", ",\"max-snapshot-age-ms\":8000"), "", 9000,
		1, "1 4 8 |"},

		/*
		 * The branch's policy expires 6 although it is recent; main keeps 3.
		 */
		{MAIN BRANCH("audit", "7", ",\"max-snapshot-age-ms\":1"), "", 3000, 1,
		"1 2 6 |"},
		{MAIN_WITH("\"max-snapshot-age-ms\":1"), "", 1, 1, "1 2 3 4 |"},
	};

	CHECK_CASES(cases);
}

static void
tags_keep_one_snapshot(LakeArena *arena)
{
	static const Case cases[] = {
		{MAIN TAG("v1", "2", ""), "", 9000, 1, "1 3 4 6 7 8 |"},
		{MAIN TAG("v1", "7", ""), "", 9000, 1, "1 2 3 4 6 8 |"},
		{MAIN TAG("v1", "7", ""), "", 6000, 1, "1 2 3 4 |"},
	};

	CHECK_CASES(cases);
}

static void
old_refs_expire(LakeArena *arena)
{
	static const Case cases[] = {
		{MAIN TAG("v1", "2", ",\"max-ref-age-ms\":8000"), "", 1, 0, "|"},
		/* The tag expires, but main still retains its snapshot. */
		{MAIN TAG("v1", "2", ",\"max-ref-age-ms\":7999"), "", 1, 0, "| v1"},
		{MAIN TAG("v1", "2", ",\"max-ref-age-ms\":7999"), "", 9000, 1,
		"1 2 3 4 6 7 8 | v1"},
		{MAIN BRANCH("audit", "7", ",\"max-ref-age-ms\":1"), "", 6500, 1,
		"1 2 3 4 6 | audit"},
		{MAIN TAG("v1", "2", "") BRANCH("audit", "7", ""),
		"\"history.expire.max-ref-age-ms\":\"5000\"", 1, 0, "| v1"},
		{MAIN TAG("v1", "2", ",\"max-ref-age-ms\":9000"),
		"\"history.expire.max-ref-age-ms\":\"5000\"", 1, 0, "|"},
	};

	CHECK_CASES(cases);
}

static void
negative_retention_settings_are_ignored(LakeArena *arena)
{
	static const Case cases[] = {
		{MAIN TAG("v1", "2", ",\"max-ref-age-ms\":-5"), "", 1, 0, "|"},
		{MAIN_WITH("\"max-snapshot-age-ms\":-9223372036854775808"), "", 2000,
		0, "1 |"},
		{MAIN_WITH("\"min-snapshots-to-keep\":-1"), "", 9000, 5, "6 7 8 |"},
	};

	CHECK_CASES(cases);
}

static void
named_snapshots_also_expire(LakeArena *arena)
{
	static const int64_t middle[] = {3, 8, 3};
	static const int64_t head[] = {4, 5};
	static const int64_t tagged[] = {2};
	ExpiryRules rules = {.now_ms = NOW, .older_than_ms = 2000,
		.named = middle, .named_count = 3
	};
	const LakeTable *table =
		open_table(arena, tree, MAIN TAG("v1", "2", ",\"max-ref-age-ms\":8000")
			   TAG("v2", "2", "") TAG("v3", "5", ""), "", 5);

	/* Named snapshots expire even if recent or in the middle of a branch. */
	CHECK_STRING(describe(arena, iceberg_find_expired(arena, NULL, table, &rules)),
				 "1 3 8 |");
	CHECK_INT(iceberg_find_expired(arena, NULL, table, &rules)->newest_ms, 8000);
	rules.named = head;
	rules.named_count = 2;
	CHECK_STRING(describe(arena, iceberg_find_expired(arena, NULL, table, &rules)),
				 "5: \"main\", \"v3\"");
	rules.named = tagged;
	rules.named_count = 1;
	CHECK_STRING(describe(arena, iceberg_find_expired(arena, NULL, table, &rules)),
				 "2: \"v1\", \"v2\"");
	/* An expiring ref does not protect its snapshot. */
	rules.now_ms = NOW + 1;
	CHECK_STRING(describe(arena, iceberg_find_expired(arena, NULL, table, &rules)),
				 "2: \"v2\"");
}

static void
unknown_snapshots_are_undefined(LakeArena *arena)
{
	static const int64_t unknown[] = {3, 42};
	ExpiryRules rules = {.now_ms = NOW, .older_than_ms = EXPIRY_BY_PROPERTY,
		.named = unknown, .named_count = 2
	};
	const LakeTable *table = open_table(arena, tree, MAIN, "", 5);

	CHECK_THROWS_HINT(LAKE_ERROR_UNDEFINED, "snapshot 42 does not exist",
					  "nearest of its 8 snapshots is 8",
					  iceberg_find_expired(arena, NULL, table, &rules));
}

static void
cyclic_and_incomplete_histories_terminate(LakeArena *arena)
{
	static const TestNode cycle[] = {{1, 3, 1000}, {2, 1, 2000}, {3, 2, 3000}, {0}};
	static const TestNode self_parent[] = {{5, 5, 1000}, {0}};
	static const TestNode orphans[] = {{5, 99, 5000}, {4, 0, 4000}, {0}};
	static const TestNode none[] = {{0}};
	static const struct
	{
		const TestNode *nodes;
		int			current;
		int64_t		retain_last;
		const char *expected;
	}			cases[] = {
		{cycle, 3, 1, "1 2 |"},
		{cycle, 3, 1000000, "|"},
		{self_parent, 5, 9, "|"},
		/* Without parent links, retain_last protects only the head. */
		{orphans, 5, 9, "4 |"},
		{none, -1, 1, "|"},
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
	{
		ExpiryRules rules = {.now_ms = NOW, .older_than_ms = 9000,
			.retain_last = cases[i].retain_last
		};
		const LakeTable *table = open_table(arena, cases[i].nodes, "", "",
											cases[i].current);

		CHECK_STRING(describe(arena, iceberg_find_expired(arena, NULL, table,
														  &rules)),
					 cases[i].expected);
	}
}

static void
the_limit_spares_what_merges_need(LakeArena *arena)
{
	/*
	 * main is 1 to 5; 6 forks from it, 7 from the empty table, and 8 from
	 * expired history.
	 */
	static const TestNode nodes[] = {
		{1, 0, 1000}, {2, 1, 2000}, {3, 2, 3000}, {4, 3, 4000}, {5, 4, 5000},
		{6, 3, 3500}, {7, 0, 500}, {8, 99, 500}, {0}
	};
	static const struct
	{
		const char *ref;
		const char *properties;
		const char *expected;
	}			cases[] = {
		{"5,\"type\":\"branch\"", "", "1 2 4 |"},
		{"6,\"type\":\"branch\"", "", "1 2 |"},
		{"7,\"type\":\"branch\"", "", "|"},
		{"8,\"type\":\"branch\"", "", "1 2 4 |"},
		{"2,\"type\":\"tag\"", "", "1 4 |"},
		{"5,\"type\":\"branch\",\"max-snapshot-age-ms\":9000", "", "|"},
		{"5,\"type\":\"tag\"", "\"history.expire.max-snapshot-age-ms\":\"9000\"", "|"},
		{"5,\"type\":\"tag\"", "\"history.expire.min-snapshots-to-keep\":\"1\"", "|"},
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
	{
		const char *refs = lake_printf(arena, MAIN ",\"a\":{\"snapshot-id\":%s}", cases[i].ref);
		const LakeTable *table = open_table(arena, nodes, refs, cases[i].properties, 5);
		ExpiryRules rules = {.now_ms = 6000, .older_than_ms = EXPIRY_BY_PROPERTY,
			.excess_before_ms = iceberg_limit_cutoff(arena, table, 1, false)
		};

		CHECK_STRING(describe(arena, iceberg_find_expired(arena, NULL, table, &rules)),
					 cases[i].expected);
	}
}

static void
properties_must_be_numbers(LakeArena *arena)
{
	static const char *const keys[] = {
		"max-snapshot-age-ms", "min-snapshots-to-keep", "max-ref-age-ms"
	};
	ExpiryRules rules = {.now_ms = NOW, .older_than_ms = EXPIRY_BY_PROPERTY};

	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
	{
		const char *text = lake_printf(arena, "\"history.expire.%s\":\"5d\"",
									   keys[i]);
		const LakeTable *table = open_table(arena, tree, MAIN, text, 5);

		CHECK_THROWS(LAKE_ERROR_INVALID, keys[i],
					 iceberg_find_expired(arena, NULL, table, &rules));
	}
}

static void
gc_enabled_controls_file_deletion(LakeArena *arena)
{
	static const struct
	{
		const char *properties;
		bool		allows;
	}			cases[] = {
		{"", true}, {"\"gc.enabled\":\"TRUE\"", true},
		{"\"gc.enabled\":\"false\"", false}, {"\"gc.enabled\":\"no\"", false}
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
		CHECK_INT(iceberg_allows_deletion(open_table(arena, tree, MAIN,
													 cases[i].properties, 5)),
				  cases[i].allows);
}

static const UnitTest tests[] = {
	UNIT(main_retains_snapshots_by_age_and_count),
	UNIT(branches_retain_their_ancestors),
	UNIT(tags_keep_one_snapshot),
	UNIT(old_refs_expire),
	UNIT(negative_retention_settings_are_ignored),
	UNIT(named_snapshots_also_expire),
	UNIT(unknown_snapshots_are_undefined),
	UNIT(cyclic_and_incomplete_histories_terminate),
	UNIT(properties_must_be_numbers),
	UNIT(the_limit_spares_what_merges_need),
	UNIT(gc_enabled_controls_file_deletion),
};

UNIT_MAIN(tests)
