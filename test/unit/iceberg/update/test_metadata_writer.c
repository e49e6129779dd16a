/*
 * Tests for applying updates to table metadata.  JSON members that an update
 * does not affect must be copied verbatim.
 */
#include "base/json.h"
#include "base/json_scan.h"
#include "codec/codec.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/metadata_writer.h"
#include "iceberg/update/table_update.h"
#include "table/changes.h"
#include "table/format.h"
#include "unit.h"

/* The members that a snapshot needs in order to be current. */
#define REQUIRED ",\"timestamp-ms\":1,\"manifest-list\":\"l\""

static LakeBytes
bytes(const char *text)
{
	LakeBytes	result = {(const uint8_t *) text, strlen(text)};

	return result;
}

/* Return the text of a JSON member, or "(none)" if it is absent. */
static const char *
member(LakeArena *arena, LakeBytes text, const char *key)
{
	LakeBytes	value;

	if (!json_scan_member(text, key, &value))
		return "(none)";
	return lake_strndup(arena, (const char *) value.data, value.len);
}

/* Parse a table with the given members, adding the other required ones. */
static const LakeTable *
table(LakeArena *arena, const char *members, const char *location)
{
	const char *text =
		lake_printf(arena, "{\"table-uuid\":\"u\",\"location\":\"/t\","
				"\"last-column-id\":0,\"current-schema-id\":3,\"schemas\":"
				"[{\"type\":\"struct\",\"schema-id\":3,\"fields\":[]}],"
				"\"default-spec-id\":0,\"last-partition-id\":999,"
				"\"partition-specs\":[{\"spec-id\":0,\"fields\":[]}],"
				"\"default-sort-order-id\":0,\"sort-orders\":[],%s", members + 1);

	return iceberg_metadata_parse(arena, bytes(text), location);
}

/*
 * Apply updates, and check that the table that comes with the encoded file, which
 * is derived from base, equals the result of parsing that file.
 */
static LakeBytes
apply(LakeArena *arena, const LakeTable *base, const TableUpdates *updates)
{
	LakeBytes	text = metadata_apply(arena, base, updates);
	EncodedMetadata file = metadata_encode(arena, base, updates, true);
	const IcebergTable *derived = iceberg_table(file.table);
	const IcebergTable *parsed = iceberg_table(iceberg_metadata_parse(arena, file.contents, ""));
	const SplicedMember *other = parsed->members->first;

	CHECK(text.len == file.contents.len && memcmp(text.data, file.contents.data, text.len) == 0);
	for (const SplicedMember *own = derived->members->first; own != NULL; own = own->next)
	{
		CHECK(own->key.data == other->key.data && own->key.len == other->key.len);
		CHECK(own->value.data == other->value.data && own->value.len == other->value.len);
		other = other->next;
	}
	CHECK(other == NULL);
	CHECK_INT(derived->snapshot_count, parsed->snapshot_count);
	for (size_t i = 0; i < parsed->snapshot_count; i++)
		CHECK(memcmp(&derived->snapshot_texts[i], &parsed->snapshot_texts[i],
					 sizeof(SnapshotText)) == 0);
	return text;
}

static LakeBytes
append(LakeArena *arena, const LakeTable *base, const NewSnapshot *added,
	   const char *branch)
{
	TableUpdates *updates = updates_create(arena, base, NULL, 0);

	updates_add_snapshot(updates, base, added);
	updates_move_branch(updates, base, branch, added->id);
	return apply(arena, base, updates);
}

static LakeBytes
expire(LakeArena *arena, const LakeTable *base, const int64_t *ids, int count)
{
	TableUpdates *updates = updates_create(arena, base, NULL, 5000);

	updates_remove_snapshots(updates, base, ids, count);
	return apply(arena, base, updates);
}

static LakeBytes
set_properties(LakeArena *arena, const LakeTable *base, const KeyValue *pairs,
			   int count)
{
	TableUpdates *updates = updates_create(arena, base, NULL, 1);

	updates_change_properties(updates, pairs, count);
	return apply(arena, base, updates);
}

static const KeyValue summary[] = {{"added-records", "1"}, {"k\"", "v\n"}};

static NewSnapshot
snapshot(int64_t id, int64_t sequence)
{
	NewSnapshot result = {
		.id = id,
		.parent_id = -1,
		.sequence_number = sequence,
		.timestamp_ms = 5000 + sequence,
		.operation = "append",
		.summary_count = 2,
		.summary = summary,
		.manifest_list = "/t/metadata/snap.avro",
		.schema_id = 3
	};

	return result;
}

static const char base_v2[] =
"{ \"format-version\" : 2,\"x-other\": {\"a\" : [1,  2]},\n"
"\"last-updated-ms\":4000,\"last-sequence-number\":7,"
"\"current-snapshot-id\":-1,\"refs\":{},\"snapshots\":[],"
"\"snapshot-log\":[],\"metadata-log\":[],"
"\"properties\":{\"a\":\"1\", \"b\":\"2\"}}";

static void
first_snapshot_is_added(LakeArena *arena)
{
	NewSnapshot added = snapshot(42, 8);
	LakeBytes	text = append(arena, table(arena, base_v2, "/t/m/0.json"), &added, "main");

	json_parse(arena, text, "metadata");
	CHECK_STRING(member(arena, text, "x-other"), "{\"a\" : [1,  2]}");
	CHECK_STRING(member(arena, text, "properties"),
				 "{\"a\":\"1\", \"b\":\"2\"}");
	CHECK_STRING(member(arena, text, "last-updated-ms"), "5008");
	CHECK_STRING(member(arena, text, "last-sequence-number"), "8");
	CHECK_STRING(member(arena, text, "current-snapshot-id"), "42");
	CHECK_STRING(member(arena, text, "refs"),
				 "{\"main\":{\"snapshot-id\":42,\"type\":\"branch\"}}");
	CHECK_STRING(member(arena, text, "snapshots"),
				 "[{\"sequence-number\":8,\"snapshot-id\":42,"
				 "\"timestamp-ms\":5008,\"summary\":{\"operation\":\"append\","
				 "\"added-records\":\"1\",\"k\\\"\":\"v\\n\"},"
				 "\"manifest-list\":\"/t/metadata/snap.avro\","
				 "\"schema-id\":3}]");
	CHECK_STRING(member(arena, text, "snapshot-log"),
				 "[{\"timestamp-ms\":5008,\"snapshot-id\":42}]");
	CHECK_STRING(member(arena, text, "metadata-log"),
				 "[{\"timestamp-ms\":4000,\"metadata-file\":\"/t/m/0.json\"}]");
	CHECK_STRING(member(arena, text, "next-row-id"), "(none)");
}

static void
existing_snapshots_refs_and_logs_are_copied_verbatim(LakeArena *arena)
{
	static const char base[] =
		"{\"format-version\":3,\"last-updated-ms\":4000,"
	"\"last-sequence-number\":7,\"next-row-id\":100,"
	"\"current-snapshot-id\":1,"
	"\"refs\":{\"main\":{\"type\":\"branch\", \"snapshot-id\":1, "
	"\"max-ref-age-ms\":9},\"t\":{\"snapshot-id\" : 1,\"type\":\"tag\"}},"
	"\"snapshots\":[{\"snapshot-id\" : 1 " REQUIRED "}],"
	"\"snapshot-log\":[{\"timestamp-ms\" : 1,\"snapshot-id\":1}],"
	"\"metadata-log\":[{\"timestamp-ms\":1,\"metadata-file\":\"a\"}],"
	"\"properties\":{\"write.metadata.previous-versions-max\":\"1\"}}";
	NewSnapshot added = snapshot(42, 8);
	LakeBytes	text;

	added.parent_id = 1;
	added.first_row_id = 100;
	added.added_rows = 11;
	text = append(arena, table(arena, base, "b"), &added, "main");
	json_parse(arena, text, "metadata");
	CHECK_STRING(member(arena, text, "refs"),
				 "{\"main\":{\"snapshot-id\":42,\"type\":\"branch\","
				 "\"max-ref-age-ms\":9},"
				 "\"t\":{\"snapshot-id\" : 1,\"type\":\"tag\"}}");
	CHECK(strstr(member(arena, text, "snapshots"),
				 "[{\"snapshot-id\" : 1 " REQUIRED "},{") != NULL);
	CHECK(strstr(member(arena, text, "snapshots"),
				 "\"first-row-id\":100,\"added-rows\":11}]") != NULL);
	CHECK_STRING(member(arena, text, "snapshot-log"),
				 "[{\"timestamp-ms\" : 1,\"snapshot-id\":1},"
				 "{\"timestamp-ms\":5008,\"snapshot-id\":42}]");
	/* The table property limits the log to one previous version. */
	CHECK_STRING(member(arena, text, "metadata-log"),
				 "[{\"timestamp-ms\":4000,\"metadata-file\":\"b\"}]");
	CHECK_STRING(member(arena, text, "next-row-id"), "111");
}

static void
branch_commit_leaves_main_unchanged(LakeArena *arena)
{
	static const char base[] =
		"{\"format-version\":2,\"last-updated-ms\":4000,"
	"\"last-sequence-number\":7,\"current-snapshot-id\":1,"
	"\"snapshots\":[{\"snapshot-id\":1" REQUIRED "}]}";
	NewSnapshot added = snapshot(42, 8);
	LakeBytes	text = append(arena, table(arena, base, "x"), &added, "a\"b");

	CHECK_STRING(member(arena, text, "refs"),
				 "{\"main\":{\"snapshot-id\":1,\"type\":\"branch\"},"
				 "\"a\\\"b\":{\"snapshot-id\":42,\"type\":\"branch\"}}");
	CHECK_STRING(member(arena, text, "current-snapshot-id"), "1");
	CHECK_STRING(member(arena, text, "snapshot-log"), "(none)");
}

static void
properties_are_set_and_unset(LakeArena *arena)
{
	const KeyValue changes[] = {{"b", "3\\"}, {"c", "4"}, {"a", NULL}};
	LakeBytes	text = set_properties(arena, table(arena, base_v2, "x"), changes, 3);

	CHECK_STRING(member(arena, text, "properties"),
				 "{\"b\":\"3\\\\\",\"c\":\"4\"}");
	/* The timestamp must not decrease if another writer's clock was ahead. */
	CHECK_STRING(member(arena, text, "last-updated-ms"), "4000");
}

static void
reserved_properties_are_rejected(LakeArena *arena)
{
	const KeyValue changes[] = {{"current-schema", "x"}};

	CHECK_THROWS(LAKE_ERROR_INVALID, "reserved",
				 set_properties(arena, table(arena, base_v2, "x"), changes, 1));
}

static void
unmet_requirements_are_rejected(LakeArena *arena)
{
	const LakeTable *base = table(arena, base_v2, "x");
	TableUpdates *updates = updates_create(arena, base, NULL, 0);
	NewSnapshot added = snapshot(42, 8);
	IcebergTable other = *iceberg_table(base);

	other.table.uuid = "v";
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "assert-table-uuid",
				 apply(arena, &other.table, updates));
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "assert-table-uuid",
				 apply(arena, NULL, updates));
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "assert-create",
				 apply(arena, base, updates_create(arena, NULL, NULL, 0)));
	updates_require_ref(updates, "main", 1);
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "assert-ref-snapshot-id(main)",
				 apply(arena, base, updates));
	added.schema_id = 4;
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "assert-current-schema-id",
				 append(arena, base, &added, "main"));
}

static void
sequence_number_must_increase(LakeArena *arena)
{
	NewSnapshot added = snapshot(42, 7);

	CHECK_THROWS(LAKE_ERROR_INTERNAL, "sequence number",
				 append(arena, table(arena, base_v2, "x"), &added, "main"));
}

static const char base_log[] =
"{\"format-version\":2,\"last-updated-ms\":4000,\"last-sequence-number\":7,"
"\"current-snapshot-id\":4,"
"\"refs\":{\"main\":{\"snapshot-id\":4,\"type\":\"branch\"},"
"\"old\":{\"snapshot-id\":1,\"type\":\"tag\"}, "
"\"s\\u0065en\": {\"type\":\"tag\",\"snapshot-id\":3}},"
"\"snapshots\":[{\"snapshot-id\":1}, {\"snapshot-id\" :2" REQUIRED "},"
"{\"snapshot-id\":3 " REQUIRED "},"
"{\"snapshot-id\":4" REQUIRED "}],"
"\"statistics\":[{\"snapshot-id\":2,\"statistics-path\":\"a\"},"
"{\"snapshot-id\":3, \"statistics-path\":\"b\"},7],"
"\"partition-statistics\":[ {\"snapshot-id\":3}],"
"\"snapshot-log\":[{\"timestamp-ms\":10,\"snapshot-id\":1},"
"{\"timestamp-ms\":20,\"snapshot-id\":2},{\"timestamp-ms\":30,\"snapshot-id\":1},"
"{\"snapshot-id\":4, \"timestamp-ms\":40}]}";

static void
expiration_removes_refs_statistics_and_log_entries(LakeArena *arena)
{
	const int64_t removed[] = {2, 1};
	LakeBytes	text = expire(arena, table(arena, base_log, "x"), removed, 2);

	CHECK_STRING(member(arena, text, "snapshots"),
				 "[{\"snapshot-id\":3 " REQUIRED "},{\"snapshot-id\":4" REQUIRED "}]");
	CHECK_STRING(member(arena, text, "refs"),
				 "{\"main\":{\"snapshot-id\":4,\"type\":\"branch\"},"
				 "\"s\\u0065en\":{\"type\":\"tag\",\"snapshot-id\":3}}");
	CHECK_STRING(member(arena, text, "statistics"),
				 "[{\"snapshot-id\":3, \"statistics-path\":\"b\"},7]");
	CHECK_STRING(member(arena, text, "partition-statistics"),
				 "[ {\"snapshot-id\":3}]");
	CHECK_STRING(member(arena, text, "snapshot-log"),
				 "[{\"snapshot-id\":4, \"timestamp-ms\":40}]");
	CHECK_STRING(member(arena, text, "current-snapshot-id"), "4");
	CHECK_STRING(member(arena, text, "last-sequence-number"), "7");
}

/*
 * Snapshot 1 is retained, but its first log entry precedes that of the
 * expired snapshot 2 and must be removed with it.
 */
static void
log_is_truncated_at_expired_snapshot(LakeArena *arena)
{
	const int64_t removed[] = {2};
	LakeBytes	text = expire(arena, table(arena, base_log, "x"), removed, 1);

	CHECK_STRING(member(arena, text, "snapshot-log"),
				 "[{\"timestamp-ms\":30,\"snapshot-id\":1},"
				 "{\"snapshot-id\":4, \"timestamp-ms\":40}]");
}

static void
ref_names_are_compared_unescaped(LakeArena *arena)
{
	const LakeTable *base = table(arena, base_log, "x");
	TableUpdates *updates = updates_create(arena, base, NULL, 0);
	SnapshotRef tag = {"seen", true, 4, 9, -1, -1};
	LakeBytes	text;

	updates_set_ref(updates, base, &tag);
	updates_remove_ref(updates, iceberg_find_ref(arena, base, "old"));
	text = apply(arena, base, updates);
	CHECK_STRING(member(arena, text, "refs"),
				 "{\"main\":{\"snapshot-id\":4,\"type\":\"branch\"},"
				 "\"s\\u0065en\":{\"snapshot-id\":4,\"type\":\"tag\","
				 "\"max-ref-age-ms\":9}}");
	CHECK(strstr(base_log, member(arena, text, "snapshot-log")) != NULL);
}

static void
intermediate_versions_are_not_logged(LakeArena *arena)
{
	const LakeTable *base = table(arena, base_log, "x");
	const LakeTable *head = base;
	TableUpdates *updates = NULL;

	/* main goes from 4 through 2 and 3 back to 4. */
	for (int id = 2; id <= 4; id++)
	{
		const char *end = id == 4 ? ":40}]" :
			lake_printf(arena, ":40},{\"timestamp-ms\":%d,\"snapshot-id\":%d}]",
					5000 + id, id);
		LakeBytes	text;

		updates = updates_create(arena, head, updates, 5000 + id);
		updates_move_branch(updates, head, "main", id);
		text = apply(arena, base, updates);
		CHECK(strstr(member(arena, text, "snapshot-log"), end) != NULL);
		CHECK_STRING(member(arena, text, "metadata-log"),
					 "[{\"timestamp-ms\":4000,\"metadata-file\":\"x\"}]");
		head = iceberg_metadata_parse(arena, text, "pending");
		CHECK_INT(head->current_snapshot->id, id);
	}
}

/* Returns a table of more than 1 MB, with snapshots 1 to 20000. */
static const LakeTable *
large_table(LakeArena *arena, const char *properties)
{
	LakeBuffer	text;

	buffer_init(&text, arena);
	buffer_printf(&text, "{\"format-version\":2,\"last-updated-ms\":1,\"last-sequence-number\":0,"
				  "\"properties\":{%s},\"snapshots\":[", properties);
	for (int id = 1; id <= 20000; id++)
		buffer_printf(&text, "%s{\"snapshot-id\":%d" REQUIRED "} ", id > 1 ? "," : "", id);
	buffer_append_text(&text, "]}");
	return table(arena, buffer_cstring(&text), "x");
}

static TableUpdates *
add_to_main(LakeArena *arena, const LakeTable *base, int64_t id)
{
	TableUpdates *updates = updates_create(arena, base, NULL, 0);
	NewSnapshot added = snapshot(id, id);

	updates_add_snapshot(updates, base, &added);
	updates_move_branch(updates, base, "main", id);
	return updates;
}

static const char *
suffix_for(LakeArena *arena, const char *properties, bool may_compress)
{
	const LakeTable *base = large_table(arena, properties);

	return metadata_encode(arena, base, add_to_main(arena, base, 30000), may_compress).suffix;
}

static void
large_files_are_compressed_if_allowed(LakeArena *arena)
{
	CHECK_STRING(suffix_for(arena, "", true), ".gz.metadata.json");
	CHECK_STRING(suffix_for(arena, "", false), ".metadata.json");
	CHECK_STRING(suffix_for(arena, "\"write.metadata.compression-codec\":\"none\"", true),
				 ".metadata.json");
	CHECK_STRING(suffix_for(arena, "\"write.metadata.compression-codec\":\"gzip\"", false),
				 ".gz.metadata.json");
}

/* Encodes the next version in a new child of arena, and checks its file. */
static const LakeTable *
encode_large(LakeArena *arena, const LakeTable *base, const TableUpdates *updates)
{
	EncodedMetadata file = metadata_encode(lake_arena_create(arena, "version"), base,
										   updates, true);
	LakeBytes	expected = metadata_apply(arena, base, updates);
	LakeBuffer	text;

	buffer_init(&text, arena);
	codec_decompress_append(codec_context_create(arena), CODEC_GZIP,
							file.contents.data, file.contents.len, &text, SIZE_MAX);
	CHECK(text.len == expected.len && memcmp(text.data, expected.data, text.len) == 0);
	CHECK(file.contents.len < text.len / 5);
	file.table->metadata_location = "x";
	return file.table;
}

static void
check_history(LakeArena *arena, const LakeTable *version, size_t snapshots, size_t logged)
{
	size_t		count;

	CHECK_INT(iceberg_index_snapshots(arena, version)->count, snapshots);
	(void) iceberg_snapshot_log(arena, version, &count);
	CHECK_INT(count, logged);
}

static void
large_versions_do_not_affect_each_other(LakeArena *arena)
{
	const LakeTable *base = large_table(arena, "");
	const LakeTable *first = encode_large(arena, base, add_to_main(arena, base, 30001));
	const LakeTable *second = encode_large(arena, first, add_to_main(arena, first, 30002));
	const LakeTable *rival = encode_large(arena, first, add_to_main(arena, first, 30003));
	TableUpdates *updates = updates_create(arena, second, NULL, 0);

	CHECK(iceberg_table(second)->snapshots.data == iceberg_table(first)->snapshots.data);
	check_history(arena, first, 20001, 1);
	CHECK_INT(snapshot_find_text(first, 30002).len, 0);
	lake_arena_destroy(first->arena);
	check_history(arena, second, 20002, 2);
	check_history(arena, rival, 20002, 2);
	CHECK(iceberg_find_snapshot(arena, rival, 30001) != NULL);
	CHECK(iceberg_find_snapshot(arena, rival, 30002) == NULL);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "two snapshots",
				 metadata_encode(arena, base, add_to_main(arena, base, 7), true));

	updates_change_properties(updates, summary, 1);
	check_history(arena, encode_large(arena, second, updates), 20002, 2);
	updates_remove_snapshots(updates, second, (int64_t[]) {7, 30001}, 2);
	base = encode_large(arena, second, updates);
	check_history(arena, base, 20000, 1);
	check_history(arena, encode_large(arena, base, add_to_main(arena, base, 30004)), 20001, 2);
}

static const UnitTest tests[] = {
	UNIT(large_files_are_compressed_if_allowed),
	UNIT(large_versions_do_not_affect_each_other),
	UNIT(first_snapshot_is_added),
	UNIT(existing_snapshots_refs_and_logs_are_copied_verbatim),
	UNIT(branch_commit_leaves_main_unchanged),
	UNIT(properties_are_set_and_unset),
	UNIT(reserved_properties_are_rejected),
	UNIT(unmet_requirements_are_rejected),
	UNIT(sequence_number_must_increase),
	UNIT(expiration_removes_refs_statistics_and_log_entries),
	UNIT(log_is_truncated_at_expired_snapshot),
	UNIT(ref_names_are_compared_unescaped),
	UNIT(intermediate_versions_are_not_logged),
};

UNIT_MAIN(tests)
