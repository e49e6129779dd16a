/*
 * Tests for the REST catalog request bodies that commit to and create tables.
 */
#include "base/json.h"
#include "base/json_writer.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/update/metadata_writer.h"
#include "iceberg/update/rest_request.h"
#include "iceberg/update/table_creation.h"
#include "iceberg/update/table_update.h"
#include "table/changes.h"
#include "table/format.h"
#include "types/type.h"

#include "commit_fixture.h"
#include "unit.h"

#define ASSERT_UUID \
	"{'type':'assert-table-uuid','uuid':'9c12d441-03fe-4693-9a96-a0705ddf69c1'}"
#define SCHEMA \
	"{'type':'struct','schema-id':0,'fields':" \
	"[{'id':1,'name':'id','required':false,'type':'int'}]}"
#define SPEC \
	"{'spec-id':0,'fields':" \
	"[{'name':'id','transform':'identity','source-id':1,'field-id':1000}]}"
#define ORDER \
	"{'order-id':1,'fields':[{'transform':'identity','source-id':1," \
	"'direction':'desc','null-order':'nulls-last'}]}"

/* Returns JSON with single quotes, which keeps the expected values readable. */
static const char *
show(LakeArena *arena, LakeJson *json)
{
	char	   *text = json_to_cstring(arena, json);

	for (char *quote = text; (quote = strchr(quote, '"')) != NULL;)
		*quote = '\'';
	return text;
}

static const char *
request_member(LakeArena *arena, const TableUpdates *updates, const char *key)
{
	static const char *const levels[] = {"a", "b"};

	return show(arena, json_get(rest_commit_request(arena, levels, 2, "t", updates), key));
}

static void
transaction_is_one_request(LakeArena *arena)
{
	static const KeyValue pairs[] = {{"k", "v"}, {"old", NULL}};
	Lake	   *lake = lake_create(arena, 2, 0, "\"old\":\"1\"");
	long long	a = lake_append(lake, lake_data(lake, "/a", 1, -1, 1, 1));
	LakeSteps  *steps = lake_steps(lake);
	LakeChanges *rows = lake_add(lake_changes(lake), lake_data(lake, "/b", 1, -1, 1, 1));
	long long	b = lake_step_changes(steps, rows)->snapshot_id;
	const LakeTable *first = lake_step_head(steps, 1);
	LakeBytes	added = snapshot_find_text(first, first->current_snapshot->id);
	HistoryChange *tag = lake_history(lake, HISTORY_SET_REF, "v1", b);
	HistoryChange *back = lake_history(lake, HISTORY_MOVE_BRANCH, "main", a);
	CommitOptions options = {.property_count = 2, .properties = pairs};
	const TableUpdates *updates;

	tag->is_tag = true;
	tag->max_ref_age_ms = 9;
	back->seen_id = b;
	lake_step_history(steps, tag);
	lake_step_history(steps, back);
	updates = lake_step(steps, &options)->updates;
	CHECK_STRING(request_member(arena, updates, "identifier"),
				 "{'namespace':['a','b'],'name':'t'}");
	CHECK_STRING(request_member(arena, updates, "requirements"),
				 lake_printf(arena, "[" ASSERT_UUID ","
							 "{'type':'assert-ref-snapshot-id','ref':'main','snapshot-id':%lld},"
							 "{'type':'assert-current-schema-id','current-schema-id':0},"
							 "{'type':'assert-ref-snapshot-id','ref':'v1','snapshot-id':null}]",
							 a));
	CHECK_STRING(request_member(arena, updates, "updates"),
				 lake_printf(arena, "[{'action':'add-snapshot','snapshot':%s},"
							 "{'action':'set-snapshot-ref','ref-name':'main',"
							 "'snapshot-id':%lld,'type':'branch'},"
							 "{'action':'set-snapshot-ref','ref-name':'v1',"
							 "'snapshot-id':%lld,'type':'tag','max-ref-age-ms':9},"
							 "{'action':'set-snapshot-ref','ref-name':'main',"
							 "'snapshot-id':%lld,'type':'branch'},"
							 "{'action':'remove-properties','removals':['old']},"
							 "{'action':'set-properties','updates':{'k':'v'}}]",
							 show(arena, json_parse(arena, added, "snapshot")), b, b, a));
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "creation",
				 rest_create_request(arena, "t", updates));
}

static void
expiration_requires_unchanged_refs(LakeArena *arena)
{
	static const char *const dropped[] = {"old"};
	Lake	   *lake = lake_create(arena, 2, 0, "");
	int64_t		a = lake_append(lake, lake_data(lake, "/a", 1, -1, 1, 1));
	HistoryChange expiry = {
		.kind = HISTORY_EXPIRE,
		.expired_count = 1, .expired = &a,
		.dropped_count = 1, .dropped = dropped
	};
	const TableUpdates *updates;

	lake_append(lake, lake_data(lake, "/b", 1, -1, 1, 1));
	lake_change_history(lake, lake_history(lake, HISTORY_SET_REF, "old", a));
	updates = lake_step_history(lake_steps(lake), &expiry)->updates;
	CHECK_STRING(request_member(arena, updates, "updates"),
				 lake_printf(arena, "[{'action':'remove-snapshot-ref','ref-name':'old'},"
							 "{'action':'remove-snapshots','snapshot-ids':[%lld]}]",
							 (long long) a));
	CHECK(updates_find_unmet(arena, updates, lake_head(lake)) == NULL);
	lake_roll_back(lake, a);
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "assert-ref-snapshot-id(main)",
				 lake_apply(lake, updates));
}

#define PROPERTIES "'write.parquet.compression-codec':'zstd'," \
	"'write.delete.mode':'merge-on-read','write.update.mode':'merge-on-read'," \
	"'write.merge.mode':'merge-on-read'," \
	"'write.metadata.delete-after-commit.enabled':'true'," \
	"'write.metadata.previous-versions-max':'10','lakefdw.maintenance.enabled':'true'"

static void
creation_has_two_forms(LakeArena *arena)
{
	static const LakeType type = {.kind = LAKE_INT};
	LakeField	field = {.name = "id", .type = &type};
	LakeSchema	schema = {.field_count = 1, .fields = &field};
	TableCreation creation = {
		.location = "/t", .format_version = 3, .schema = &schema,
		.partition_by = "id", .sort_by = "id DESC NULLS LAST"
	};
	const TableUpdates *updates = iceberg_create(arena, &creation);
	const LakeTable *table = iceberg_format.apply(arena, NULL, updates, "");

	CHECK_STRING(show(arena, rest_create_request(arena, "t", updates)),
				 "{'name':'t','location':'/t','schema':" SCHEMA ",'partition-spec':" SPEC
				 ",'write-order':" ORDER ",'stage-create':false,'properties':"
				 "{'format-version':'3'," PROPERTIES "}}");
	CHECK_STRING(request_member(arena, updates, "requirements"),
				 "[{'type':'assert-create'}]");
	CHECK_STRING(request_member(arena, updates, "updates"),
				 lake_printf(arena, "[{'action':'upgrade-format-version','format-version':3},"
							 "{'action':'assign-uuid','uuid':'%s'},"
							 "{'action':'set-location','location':'/t'},"
							 "{'action':'add-schema','schema':" SCHEMA ",'last-column-id':1},"
							 "{'action':'set-current-schema','schema-id':-1},"
							 "{'action':'add-spec','spec':" SPEC "},"
							 "{'action':'set-default-spec','spec-id':-1},"
							 "{'action':'add-sort-order','sort-order':" ORDER "},"
							 "{'action':'set-default-sort-order','sort-order-id':-1},"
							 "{'action':'set-properties','updates':"
							 "{" PROPERTIES "}}]", table->uuid));

	creation.location = NULL;
	updates = iceberg_create(arena, &creation);
	CHECK(json_find(rest_create_request(arena, "t", updates), "location") == NULL);
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "no location", metadata_encode(arena, NULL, updates, false));
}

static const UnitTest tests[] = {
	UNIT(transaction_is_one_request),
	UNIT(expiration_requires_unchanged_refs),
	UNIT(creation_has_two_forms),
};

UNIT_MAIN(tests)
