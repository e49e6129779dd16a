/*
 * Tests of name matching, by search and by index, and of suggestions.
 */
#include "base/name_match.h"
#include "base/text.h"

#include "unit.h"

static const char *const candidates[] = {"Total", "ID", "Id", "Key", "key", "\xc3\x89", ""};

#define COUNT ((int) (sizeof candidates / sizeof *candidates))

static NameMatchKind
compare_string(const char *name, const void *names, int index)
{
	return name_compare(name, ((const char *const *) names)[index]);
}

static void
search_and_index_agree(LakeArena *arena)
{
	static const struct
	{
		const char *name;
		NameMatch	match;
	}			cases[] = {
		{"Total", {NAME_EXACT, 0, -1}}, {"TOTAL", {NAME_FOLDED, 0, -1}},
		{"Id", {NAME_EXACT, 2, -1}}, {"id", {NAME_AMBIGUOUS, 1, 2}},
		{"key", {NAME_EXACT, 4, -1}}, {"", {NAME_EXACT, 6, -1}},
		{"\xc3\xa9", {NAME_MISSING, -1, -1}}, {"totals", {NAME_MISSING, -1, -1}}
	};
	NameIndex	index;

	name_index_init(&index, arena);
	for (int i = 0; i < 2 * COUNT; i++)
		name_index_add(&index, candidates[i % COUNT], i);
	for (size_t i = 0; i < 2 * sizeof cases / sizeof *cases; i++)
	{
		const char *name = cases[i / 2].name;
		bool		may_fold = i % 2 == 0;
		NameMatch	expected = cases[i / 2].match;
		NameMatch	searched = name_match(name, may_fold, candidates, COUNT, compare_string);
		NameMatch	indexed = name_index_match(&index, text_as_bytes(name), may_fold);

		if (!may_fold && expected.kind != NAME_EXACT)
			expected = (NameMatch) {NAME_MISSING, -1, -1};
		CHECK(memcmp(&searched, &expected, sizeof expected) == 0);
		CHECK(memcmp(&indexed, &expected, sizeof expected) == 0);
	}
	CHECK_INT(name_index_match(&index, text_as_bytes("KEY"), true).kind, NAME_AMBIGUOUS);
	CHECK_INT(name_index_match(&index, text_as_bytes("KEY"), true).index, 4);
}

static const char *
suggest(const char *name, size_t max_edits)
{
	NearestName nearest = {name, max_edits, NULL};

	for (int i = 0; i < COUNT; i++)
		nearest_name_consider(&nearest, candidates[i]);
	return nearest.best;
}

static void
suggests_the_first_nearest_name(LakeArena *arena)
{
	(void) arena;
	CHECK_STRING(suggest("totla", 2), "Total");
	CHECK_STRING(suggest("keys", 2), "Key");
	CHECK(suggest("totla", 1) == NULL && suggest("xy", 2) == NULL);
}

static const UnitTest tests[] = {
	UNIT(search_and_index_agree), UNIT(suggests_the_first_nearest_name)
};

UNIT_MAIN(tests)
