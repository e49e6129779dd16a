/*
 * Tests of the registry of stored keys, and that the manual agrees with it.
 */
#include "base/text.h"
#include "table/stored_keys.h"

#include "unit.h"

static void
finds_keys_and_families(LakeArena *arena)
{
	(void) arena;
	CHECK_STRING(stored_key_find(PLACE_PROPERTY, "lakefdw.type.12")->name, PROPERTY_TYPE);
	CHECK_STRING(stored_key_find(PLACE_SUMMARY, "lakefdw.xid")->name, SUMMARY_XID);
	CHECK(stored_key_find(PLACE_PROPERTY, "lakefdw.xid") == NULL);
	CHECK(stored_key_find(PLACE_PROPERTY, "lakefdw.type") == NULL);
	CHECK(stored_key_find(PLACE_PROPERTY, "lakefdw.infinity2") == NULL);
}

/* Returns the start of a key's row in the manual, up to its meaning. */
static const char *
manual_row(LakeArena *arena, const StoredKey *key)
{
	static const char *const places[] = {"property", "summary", "Delta column", "Delta `txn`"};
	static const char *const types[] = {
		"boolean", "count", "integer", "JSON", "milliseconds", "text"
	};
	static const char *const accesses[] = {"read", "remove", "set"};
	const char *rest = key->name + strcspn(key->name, "%");

	return lake_printf(arena, "| `%.*s%s` | %s | %s | %s | %s | %s | ",
					   (int) (rest - key->name), key->name,
					   *rest == '\0' ? "" : rest[1] == 'd' ? "ID" : "NAME", places[key->place],
					   types[key->type], accesses[key->access], key->since,
					   key->is_copied ? "yes" : "no");
}

static void
manual_lists_all_keys(LakeArena *arena)
{
	FILE	   *file = fopen("doc/table-properties.md", "r");
	const StoredKey *key = stored_keys;
	bool		in_section = false;
	char		line[1024];

	while (fgets(line, sizeof line, file) != NULL)
	{
		const char *row = key->name != NULL ? manual_row(arena, key) : "no further row";

		if (text_has_prefix(line, "## "))
			in_section = strcmp(line, "## Keys that lakefdw stores\n") == 0;
		if (!in_section || !text_has_prefix(line, "| `"))
			continue;
		line[strnlen(line, strlen(row))] = '\0';
		CHECK_STRING(line, row);
		key += key->name != NULL;
	}
	fclose(file);
	CHECK(key->name == NULL);
}

static const UnitTest tests[] = {UNIT(finds_keys_and_families), UNIT(manual_lists_all_keys)};

UNIT_MAIN(tests)
