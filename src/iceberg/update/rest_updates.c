/*
 * Turning the requests of a REST client into validated updates.
 *
 * Only the members that we have checked are copied from a request, because one malformed
 * member can keep every engine from loading the table.  Updates without an effect are left out,
 * so that a client needs no privilege for restating what the table has.
 *
 * Iceberg REST catalog specification, CommitTableRequest and CreateTableRequest.
 */
#include <string.h>

#include "base/json_splice.h"
#include "base/json_writer.h"
#include "base/random.h"
#include "base/sort.h"
#include "base/text.h"
#include "iceberg/metadata/empty_period.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/update/metadata_writer.h"
#include "iceberg/update/property_rules.h"
#include "iceberg/update/rest_definition.h"
#include "iceberg/update/rest_request.h"
#include "iceberg/update/rest_updates.h"
#include "iceberg/update/schema_update.h"
#include "iceberg/update/table_creation.h"
#include "table/property_check.h"

#define DEFAULT_FORMAT_VERSION	2

/* Iceberg's Java library cannot commit to a table whose logs are further in the future. */
#define MAX_CLOCK_SKEW_MS		60000

/* These keep a client from using up the table's sequence numbers and row ids. */
#define MAX_SEQUENCE_STEP		1000000
#define MAX_ADDED_ROWS			((int64_t) 1 << 44)

/* The table after the updates so far */
typedef struct UpdateParser
{
	LakeArena  *arena;
	const LakeTable *base;		/* NULL for a new table */
	TableUpdates *updates;
	const char *author;
	const char *conflict;
	RestDefinition *definition; /* NULL until it is needed */
	int			format_version;
	const char *uuid;
	const char *location;
	int64_t		next_ms;		/* earliest time that follows base */
	int64_t		last_sequence_number;
	int64_t		next_row_id;
	bool		is_replaced;	/* has main been removed? */
	BytesMap	refs;			/* name -> SnapshotRef */
	BytesMap	added;			/* id -> NewSnapshot */
	BytesMap	changed_keys;	/* of properties */
	LakeBuffer	removed;		/* of int64_t: snapshot ids */
} UpdateParser;

/* Returns an integer member that must be in a range, or -1 if it is optional and absent. */
static int64_t
get_number(LakeJson *json, const char *key, bool is_required, int64_t min, int64_t max)
{
	int64_t		number;

	if (!is_required && json_find(json, key) == NULL)
		return -1;
	number = json_get_int64(json, key);
	if (number < min || number > max)
		lake_throw(LAKE_ERROR_INVALID, "\"%s\" is %lld, not between %lld and %lld", key,
				   (long long) number, (long long) min, (long long) max);
	return number;
}

static const char *
get_name(LakeJson *json, const char *key)
{
	if (json_get_string(json, key)[0] == '\0')
		lake_throw(LAKE_ERROR_INVALID, "\"%s\" must not be empty", key);
	return json_get_string(json, key);
}

/*
 * Returns the members of an optional object of strings, except those for which skips is true.
 * The array has room for one more.
 */
static KeyValue *
get_pairs(LakeArena *arena, LakeJson *json, bool (*skips) (const char *key), int *count)
{
	SplicedObject *object = splice_open(arena, text_as_bytes(json == NULL ? "" : json_text(json)));
	KeyValue   *pairs = lake_alloc_array(arena, object->by_name.count + 1, sizeof *pairs);

	*count = 0;
	for (const SplicedMember *member = object->first; member != NULL; member = member->next)
	{
		const char *key = lake_strndup(arena, (const char *) member->name.data, member->name.len);

		if (skips == NULL || !skips(key))
			pairs[(*count)++] = (KeyValue) {key, json_get_string(json, key)};
	}
	return pairs;
}

/* ---- the definition ---- */

static RestDefinition *
definition_of(UpdateParser *parser)
{
	if (parser->definition == NULL)
		parser->definition = rest_definition_create(parser->updates, parser->base);
	return parser->definition;
}

static void
set_format_version(UpdateParser *parser, int version)
{
	schema_check_format_version(version);
	if (version < parser->format_version)
		lake_throw(LAKE_ERROR_INVALID, "cannot downgrade format version %d to %d",
				   parser->format_version, version);
	if (version == parser->format_version)
		return;
	(void) definition_of(parser);
	parser->format_version = version;
	updates_add(parser->updates,
				(TableUpdate) {.action = UPDATE_FORMAT_VERSION, .number = version});
}

static void
assign_uuid(UpdateParser *parser, const char *text)
{
	uint8_t		uuid[16];

	if (parser->uuid != NULL && text_equal_ignore_case(parser->uuid, text))
		return;
	if (parser->base != NULL || !text_parse_uuid(text, strlen(text), uuid))
		lake_throw(LAKE_ERROR_INVALID, "cannot assign UUID \"%s\" to the table", text);
	parser->uuid = text_to_lower(parser->arena, text);
	updates_add(parser->updates,
				(TableUpdate) {.action = UPDATE_ASSIGN_UUID, .text = parser->uuid});
}

static void
set_location(UpdateParser *parser, const char *text)
{
	char	   *location = lake_strdup(parser->arena, text);

	for (size_t len = strlen(location); len > 1 && location[len - 1] == '/'; len--)
		location[len - 1] = '\0';
	if (parser->location == NULL || strcmp(parser->location, location) != 0)
		updates_add(parser->updates,
					(TableUpdate) {.action = UPDATE_SET_LOCATION, .text = location});
	parser->location = location;
}

/* Properties that we do not implement are accepted, because they are meant for the client. */
static void
change_property(UpdateParser *parser, KeyValue pair)
{
	bool		is_first = bytes_map_find(&parser->changed_keys, text_as_bytes(pair.key)) == NULL;
	bool		is_unchanged = is_first && parser->base != NULL &&
		properties_have_value(parser->base, pair.key, pair.value);

	/* The client can be lakefdw in another database. */
	if ((!is_unchanged || pair.value == NULL) && !stored_key_is_client_record(pair.key))
		property_check_request(parser->arena, iceberg_correct_property_name, parser->base, pair);
	if (is_unchanged)
		return;
	if (is_first)
		bytes_map_add(&parser->changed_keys, text_as_bytes(pair.key), parser);
	if (pair.value != NULL && iceberg_property_is_implemented(pair.key))
		iceberg_check_property(parser->arena, pair.key, pair.value);
	updates_change_properties(parser->updates, &pair, 1);
}

static bool
is_format_version(const char *key)
{
	return strcmp(key, "format-version") == 0;
}

static void
set_properties(UpdateParser *parser, LakeJson *json)
{
	int			count;
	KeyValue   *pairs = get_pairs(parser->arena, json,
								  parser->base == NULL ? is_format_version : NULL, &count);

	for (int i = 0; i < count; i++)
		change_property(parser, pairs[i]);
}

/* ---- snapshots ---- */

static bool
has_snapshot(const UpdateParser *parser, int64_t id)
{
	return bytes_map_find(&parser->added, (LakeBytes) {(const uint8_t *) &id, sizeof id}) != NULL ||
		(parser->base != NULL && snapshot_find_text(parser->base, id).len > 0);
}

/* A snapshot that the client has seen may have expired since, and its files with it. */
static void
require_snapshot(UpdateParser *parser, int64_t id)
{
	if (!has_snapshot(parser, id))
		parser->conflict = lake_printf(parser->arena, "snapshot %lld does not exist",
									   (long long) id);
}

/* Reusing the id of an expired parent could make the history a cycle. */
static bool
is_parent(const UpdateParser *parser, int64_t id)
{
	const char *digits = lake_printf(parser->arena, "%lld", (long long) id);
	const IcebergTable *base = iceberg_table(parser->base);
	SnapshotIterator *iterator;
	const SnapshotInfo *info;

	/* Searching the text is much faster than parsing it. */
	if (base == NULL || base->snapshot_count == 0 ||
		memmem(base->snapshots.data, base->snapshots.len, digits, strlen(digits)) == NULL)
		return false;
	iterator = iceberg_snapshots(parser->arena, parser->base, NULL, false);
	do
		info = snapshot_iterator_next(iterator, parser->arena);
	while (info != NULL && !(info->has_parent && info->parent_id == id));
	return info != NULL;
}

static void
parse_summary(UpdateParser *parser, LakeJson *summary, NewSnapshot *snapshot)
{
	static const char *const operations[] = {"append", "replace", "overwrite", "delete"};
	const char *source = json_find_string(summary, "source-snapshot-id");
	KeyValue   *pairs;
	int64_t		id;

	snapshot->operation = json_get_string(summary, "operation");
	if (!names_contain(operations, sizeof operations / sizeof *operations, snapshot->operation))
		lake_throw(LAKE_ERROR_INVALID, "unrecognized operation \"%s\"", snapshot->operation);

	/* We trust our own entries, for example as proof that the rows are valid. */
	pairs = get_pairs(parser->arena, summary, stored_key_is_ours, &snapshot->summary_count);
	pairs[snapshot->summary_count++] = (KeyValue) {SUMMARY_USER, parser->author};
	snapshot->summary = pairs;
	if (source != NULL && text_to_int64(source, &id))
		require_snapshot(parser, id);
}

/*
 * Requirements do not cover commits to other branches, which use up numbers too.  The sequence
 * number of a snapshot that replaces the table does not matter, and clients do not renew it.
 */
static void
parse_numbers(UpdateParser *parser, LakeJson *json, NewSnapshot *snapshot)
{
	int64_t		number = get_number(json, "sequence-number", false, 0, INT64_MAX - 1);

	if (number > parser->last_sequence_number &&
		(parser->format_version == 1 || number - MAX_SEQUENCE_STEP > parser->last_sequence_number))
		lake_throw(LAKE_ERROR_INVALID, "sequence number %lld is too high", (long long) number);
	snapshot->sequence_number = number;
	if (number > parser->last_sequence_number)
		parser->last_sequence_number = number;
	else if (parser->format_version > 1 &&
			 !(parser->is_replaced && snapshot->parent_id == -1 && number > 0))
		parser->conflict = "the snapshot's sequence number is not above the table's last one";
	if (parser->format_version < 3)
		return;
	snapshot->first_row_id = get_number(json, "first-row-id", false, 0, INT64_MAX - MAX_ADDED_ROWS);
	snapshot->added_rows = get_number(json, "added-rows", snapshot->first_row_id != -1, 0,
									  MAX_ADDED_ROWS);
	if (snapshot->first_row_id < parser->next_row_id)
		parser->conflict = "the snapshot's first-row-id is below the table's next-row-id";
	else if (snapshot->first_row_id - MAX_ADDED_ROWS > parser->next_row_id)
		lake_throw(LAKE_ERROR_INVALID, "the snapshot's first-row-id is too high");
	else
		parser->next_row_id = snapshot->first_row_id + snapshot->added_rows;
}

/* A snapshot that seemed old would make its ancestors expire early. */
static void
check_time(UpdateParser *parser, const NewSnapshot *snapshot)
{
	const int64_t id = snapshot->parent_id;
	const NewSnapshot *added = bytes_map_find(&parser->added,
											  (LakeBytes) {(const uint8_t *) &id, sizeof id});
	const LakeSnapshot *old = parser->base == NULL ? NULL :
		iceberg_find_snapshot(parser->arena, parser->base, id);
	int64_t		parent_ms = added != NULL ? added->timestamp_ms : old != NULL ? old->timestamp_ms :
		0;

	if (parent_ms > snapshot->timestamp_ms &&
		parent_ms - snapshot->timestamp_ms > MAX_CLOCK_SKEW_MS)
		lake_throw(LAKE_ERROR_INVALID, "the snapshot is more than a minute older than its parent");
	if (snapshot->timestamp_ms > parser->updates->timestamp_ms)
	{
		if (snapshot->timestamp_ms > lake_now_ms() + MAX_CLOCK_SKEW_MS)
			lake_throw(LAKE_ERROR_INVALID,
					   "the snapshot's time is more than a minute in the future");
		parser->updates->timestamp_ms = snapshot->timestamp_ms;
	}
}

static void
add_snapshot(UpdateParser *parser, LakeJson *json)
{
	const TableUpdates *updates = parser->updates;
	NewSnapshot *snapshot = lake_alloc(parser->arena, sizeof *snapshot);
	const LakeSchema *schema = parser->definition == NULL ? parser->base->schema :
		rest_definition_schema(parser->definition);

	snapshot->id = get_number(json, "snapshot-id", true, 0, INT64_MAX);
	snapshot->parent_id = get_number(json, "parent-snapshot-id", false, -1, INT64_MAX);
	snapshot->timestamp_ms = get_number(json, "timestamp-ms", true, 0, INT64_MAX);
	snapshot->manifest_list = get_name(json, "manifest-list");
	snapshot->schema_id = schema->id;
	/* For another schema, make finish() check that it exists. */
	if (json_find_int32(json, "schema-id", &snapshot->schema_id) &&
		snapshot->schema_id != schema->id)
		(void) definition_of(parser);
	if (json_find(json, "key-id") != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "encrypted snapshots are not supported");
	if (has_snapshot(parser, snapshot->id) || is_parent(parser, snapshot->id))
		lake_throw(LAKE_ERROR_INVALID, "snapshot id %lld has already been used",
				   (long long) snapshot->id);
	check_time(parser, snapshot);
	if (snapshot->parent_id != -1)
		require_snapshot(parser, snapshot->parent_id);
	parse_summary(parser, json_get(json, "summary"), snapshot);
	parse_numbers(parser, json, snapshot);
	bytes_map_add(&parser->added,
				  (LakeBytes) {(const uint8_t *) &snapshot->id, sizeof snapshot->id}, snapshot);
	updates_restore_snapshot(parser->updates,
							 &(LakeTable) {.format_version = parser->format_version}, snapshot);
	if (parser->base != NULL)
		empty_period_record(parser->arena, parser->base,
							updates->updates.items[updates->updates.count - 1].json);
}

/* ---- refs ---- */

/* Returns the state of a ref, whose snapshot_id is -1 if it does not exist. */
static SnapshotRef *
ref_state(UpdateParser *parser, const char *name)
{
	SnapshotRef *ref = bytes_map_find(&parser->refs, text_as_bytes(name));

	if (ref == NULL)
	{
		ref = lake_alloc(parser->arena, sizeof *ref);
		*ref = (SnapshotRef) {name, false, -1, -1, -1, -1};
		bytes_map_add(&parser->refs, text_as_bytes(name), ref);
	}
	return ref;
}

static void
set_ref(UpdateParser *parser, LakeJson *json)
{
	SnapshotRef *state = ref_state(parser, get_name(json, "ref-name"));
	SnapshotRef *ref = lake_alloc(parser->arena, sizeof *ref);
	const char *type = json_get_string(json, "type");
	int64_t		id = json_get_int64(json, "snapshot-id");

	ref->name = state->name;
	ref->is_tag = text_equal_ignore_case(type, "tag");
	ref->max_ref_age_ms = get_number(json, "max-ref-age-ms", false, 1, INT64_MAX);
	ref->max_snapshot_age_ms = get_number(json, "max-snapshot-age-ms", false, 1, INT64_MAX);
	ref->min_snapshots_to_keep = get_number(json, "min-snapshots-to-keep", false, 1, INT32_MAX);
	if (!ref->is_tag ? !text_equal_ignore_case(type, "branch") :
		strcmp(ref->name, "main") == 0 || ref->max_snapshot_age_ms != -1 ||
		ref->min_snapshots_to_keep != -1)
		lake_throw(LAKE_ERROR_INVALID, "reference \"%s\" cannot have type \"%s\"", ref->name, type);
	require_snapshot(parser, id);

	/* Some clients omit the retention settings when they move a branch. */
	if (id != state->snapshot_id && !state->is_tag &&
		snapshot_ref_same_settings(ref, &(SnapshotRef) {NULL, false, -1, -1, -1, -1}))
		*ref = *state;
	ref->snapshot_id = id;
	if (id == state->snapshot_id && snapshot_ref_same_settings(ref, state))
		return;
	updates_require_ref(parser->updates, ref->name, state->snapshot_id);
	*state = *ref;

	/* Keep the snapshot log sorted, even if the client's clock is behind. */
	updates_add(parser->updates,
				(TableUpdate) {.action = UPDATE_SET_SNAPSHOT_REF, .ref = ref,
							   .number = parser->next_ms});
}

static void
remove_ref(UpdateParser *parser, const char *name)
{
	SnapshotRef *state = ref_state(parser, name);

	if (state->snapshot_id == -1)
		return;
	updates_remove_ref(parser->updates, state);
	*state = (SnapshotRef) {name, false, -1, -1, -1, -1};
	parser->is_replaced |= strcmp(name, "main") == 0;
}

/* ---- statistics ---- */

static void
copy_number(LakeJson *to, LakeJson *from, const char *key)
{
	json_add_int(to, key, json_get_int64(from, key));
}

/* Iceberg spec, "Table Statistics" */
static void
copy_blob(LakeArena *arena, LakeJson *to, LakeJson *from)
{
	LakeJson   *fields = json_get(from, "fields");
	int			count;
	KeyValue   *properties = get_pairs(arena, json_find(from, "properties"), NULL, &count);

	json_add_string(to, "type", json_get_string(from, "type"));
	copy_number(to, from, "snapshot-id");
	copy_number(to, from, "sequence-number");
	for (size_t i = 0; i < json_array_count(fields, "fields"); i++)
	{
		if ((uint64_t) json_int64(json_array_at(fields, i), "fields") > INT32_MAX)
			lake_throw(LAKE_ERROR_INVALID, "statistics have an invalid field id");
	}
	json_add(to, "fields", fields);
	json_add_strings(json_add_object(to, "properties"), properties, count);
}

static void
set_statistics(UpdateParser *parser, UpdateAction action, LakeJson *from)
{
	LakeJson   *to = json_new_object(parser->arena);
	int64_t		id = json_get_int64(from, "snapshot-id");

	updates_add(parser->updates, (TableUpdate) {.action = action, .number = id, .json = to});
	require_snapshot(parser, id);
	copy_number(to, from, "snapshot-id");
	json_add_string(to, "statistics-path", get_name(from, "statistics-path"));
	copy_number(to, from, "file-size-in-bytes");
	if (action == UPDATE_SET_STATISTICS)
	{
		LakeJson   *blobs = json_get(from, "blob-metadata");
		LakeJson   *copies = json_add_array(to, "blob-metadata");

		copy_number(to, from, "file-footer-size-in-bytes");
		for (size_t i = 0; i < json_array_count(blobs, "blob-metadata"); i++)
			copy_blob(parser->arena, json_push_object(copies), json_array_at(blobs, i));
	}
}

/* ---- requests ---- */

/* Applies an action to each element of the array json[key]. */
static void
remove_each(UpdateParser *parser, UpdateAction action, LakeJson *json, const char *key)
{
	for (size_t i = 0; i < json_array_count(json_get(json, key), key); i++)
	{
		LakeJson   *element = json_array_at(json_get(json, key), i);
		int64_t		id = action == UPDATE_REMOVE_PROPERTIES ? -1 : json_int64(element, key);

		lake_check_interrupts();
		if (action == UPDATE_REMOVE_PROPERTIES)
		{
			LakeBytes	name = json_string(element, key);

			change_property(parser,
							(KeyValue) {lake_strndup(parser->arena, (const char *) name.data,
													 name.len), NULL});
		}
		else if (action != UPDATE_REMOVE_SNAPSHOTS)
			rest_definition_remove(definition_of(parser),
								   action == UPDATE_REMOVE_SPEC ? PART_SPEC : PART_SCHEMA, id);
		else if (has_snapshot(parser, id))
			buffer_append(&parser->removed, &id, sizeof id);
	}
}

static void
parse_update(UpdateParser *parser, LakeJson *json)
{
	const char *name = json_get_string(json, "action");
	const char *key;
	UpdateAction action = rest_action_parse(name, &key);

	lake_check_interrupts();
	for (DefinitionPart part = 0; part < PART_COUNT; part++)
	{
		if (action == part_add_actions[part])
			rest_definition_add(definition_of(parser), part, json_get(json, key),
								parser->format_version);
		else if (action == part_select_actions[part])
			rest_definition_select(definition_of(parser), part, json_get_int32(json, key));
	}
	if (action == UPDATE_ASSIGN_UUID)
		assign_uuid(parser, json_get_string(json, key));
	else if (action == UPDATE_FORMAT_VERSION)
		set_format_version(parser, json_get_int32(json, key));
	else if (action == UPDATE_SET_LOCATION)
		set_location(parser, get_name(json, key));
	else if (action == UPDATE_ADD_SNAPSHOT)
		add_snapshot(parser, json_get(json, key));
	else if (action == UPDATE_SET_SNAPSHOT_REF)
		set_ref(parser, json);
	else if (action == UPDATE_REMOVE_SNAPSHOT_REF)
		remove_ref(parser, json_get_string(json, key));
	else if (action == UPDATE_SET_PROPERTIES)
		set_properties(parser, json_get(json, key));
	else if (action == UPDATE_SET_STATISTICS || action == UPDATE_SET_PARTITION_STATISTICS)
		set_statistics(parser, action, json_get(json, key));
	else if (action == UPDATE_REMOVE_STATISTICS || action == UPDATE_REMOVE_PARTITION_STATISTICS)
		updates_add(parser->updates,
					(TableUpdate) {.action = action, .number = json_get_int64(json, key)});
	else if (action == UPDATE_REMOVE_SNAPSHOTS || action == UPDATE_REMOVE_PROPERTIES ||
			 action == UPDATE_REMOVE_SCHEMA || action == UPDATE_REMOVE_SPEC)
		remove_each(parser, action, json, key);
}

/* Returns why a requirement is not met, or NULL.  Clients recognize these phrases. */
static const char *
check_requirement(UpdateParser *parser, LakeJson *json)
{
	static const char *const failures[] = {
		[ASSERT_CREATE] = "table already exists",
		[ASSERT_TABLE_UUID] = "UUID does not match",
		[ASSERT_CURRENT_SCHEMA_ID] = "current schema changed",
		[ASSERT_LAST_FIELD_ID] = "last assigned field id changed",
		[ASSERT_DEFAULT_SPEC_ID] = "default partition spec changed",
		[ASSERT_LAST_PARTITION_ID] = "last assigned partition id changed",
		[ASSERT_DEFAULT_SORT_ORDER_ID] = "default sort order changed"
	};
	const char *type = json_get_string(json, "type");
	TableRequirement wanted = {ASSERT_CREATE, "", -1};

	lake_check_interrupts();
	while (strcmp(type, requirement_type(wanted.kind)) != 0)
	{
		if (wanted.kind++ == ASSERT_DEFAULT_SORT_ORDER_ID)
			lake_throw(LAKE_ERROR_INVALID, "unrecognized requirement \"%s\"", type);
	}
	if (wanted.kind == ASSERT_REF_SNAPSHOT_ID)
	{
		const SnapshotRef *ref = ref_state(parser, json_get_string(json, "ref"));

		(void) json_find_int64(json, "snapshot-id", &wanted.id);
		return ref->snapshot_id == wanted.id ? NULL :
			lake_printf(parser->arena, "%s %s has changed", ref->is_tag ? "tag" : "branch",
						ref->name);
	}
	if (wanted.kind == ASSERT_TABLE_UUID)
		wanted.name = json_get_string(json, "uuid");
	else if (wanted.kind != ASSERT_CREATE)
		wanted.id = json_get_int64(json, type + strlen("assert-"));
	return requirement_is_met(parser->arena, &wanted, parser->base) ? NULL : failures[wanted.kind];
}

static void
begin(UpdateParser *parser, LakeArena *arena, const LakeTable *base, LakeJson *request)
{
	const SnapshotRef *refs;
	size_t		count;

	*parser = (UpdateParser) {.arena = arena, .base = base};
	parser->updates = updates_create(arena, base, NULL, lake_now_ms());
	json_push(json_new_array(arena), request);	/* keeps it alive */
	bytes_map_init(&parser->refs, arena);
	bytes_map_init(&parser->added, arena);
	bytes_map_init(&parser->changed_keys, arena);
	buffer_init(&parser->removed, arena);
	if (base == NULL)
		return;
	parser->format_version = base->format_version;
	parser->uuid = base->uuid;
	parser->location = base->location;
	parser->next_ms = iceberg_table(base)->last_updated_ms;
	parser->next_ms += parser->next_ms < INT64_MAX;
	parser->last_sequence_number = iceberg_table(base)->last_sequence_number;
	parser->next_row_id = base->next_row_id;
	if (parser->updates->timestamp_ms < parser->next_ms)
		parser->updates->timestamp_ms = parser->next_ms;
	refs = iceberg_refs(arena, base, &count);
	for (size_t i = 0; i < count; i++)
		*ref_state(parser, refs[i].name) = refs[i];
}

/* Java would drop a ref whose snapshot is removed, and so lose a concurrent tag or rollback. */
static void
remove_snapshots(UpdateParser *parser)
{
	TableUpdate update = {
		.action = UPDATE_REMOVE_SNAPSHOTS, .ids = (const void *) parser->removed.data
	};

	update.count = (int) (parser->removed.len / sizeof(int64_t));
	updates_add(parser->updates, update);
	snapshot_ids_sort(&parser->removed);
	for (size_t i = 0; i < parser->refs.capacity; i++)
	{
		const SnapshotRef *ref = parser->refs.entries[i].value;

		if (ref != NULL && snapshot_ids_contain(&parser->removed, ref->snapshot_id))
			parser->conflict = lake_printf(parser->arena,
										   "cannot remove the snapshot of reference \"%s\"",
										   ref->name);
	}
}

/* Can a branch still have rows from before the request?  All are read with the current schema. */
static bool
keeps_rows(const UpdateParser *parser)
{
	for (size_t i = 0; i < parser->refs.capacity; i++)
	{
		const SnapshotRef *ref = parser->refs.entries[i].value;
		int64_t		id = ref == NULL || ref->is_tag ? -1 : ref->snapshot_id;
		const LakeBytes key = {(const uint8_t *) &id, sizeof id};
		const NewSnapshot *added;

		lake_check_interrupts();
		while ((added = bytes_map_find(&parser->added, key)) != NULL)
			id = added->parent_id;
		if (id != -1)
			return true;
	}
	return parser->base != NULL && parser->base->current_snapshot != NULL && !parser->is_replaced;
}

/* Checks the table that results from a change of the definition. */
static void
finish(UpdateParser *parser)
{
	LakeArena  *arena = parser->arena;
	const LakeTable *table;
	SnapshotIterator *iterator;
	const SnapshotInfo *info;
	char		uuid[37];

	if (parser->location == NULL)
		lake_throw(LAKE_ERROR_INVALID, "the new table has no location");
	if (parser->uuid == NULL)
	{
		random_uuid(uuid);
		assign_uuid(parser, uuid);
	}
	table = rest_definition_finish(parser->definition,
								   keeps_rows(parser) ? parser->base->schema : NULL);
	iterator = iceberg_snapshots(arena, table, NULL, false);
	while ((info = snapshot_iterator_next(iterator, arena)) != NULL)
	{
		bool		is_found = info->schema_id == -1;

		for (int i = 0; !is_found && i < table->schema_count; i++)
			is_found = table->schemas[i]->id == info->schema_id;
		if (!is_found)
			parser->conflict = lake_printf(arena, "snapshot %lld needs schema %d",
										   (long long) info->id, info->schema_id);
	}
}

/* Is a snapshot the head of a ref, or one of its ancestors? */
static bool
ref_contains(UpdateParser *parser, const char *name, int64_t wanted)
{
	int64_t		id = ref_state(parser, name)->snapshot_id;
	LakeArena  *arena = lake_arena_create(parser->arena, "lake ancestors");
	size_t		steps = iceberg_table(parser->base)->snapshot_count;
	const LakeSnapshot *snapshot;

	while (id != wanted && steps-- > 0 &&
		   (snapshot = iceberg_find_snapshot(arena, parser->base, id)) != NULL)
		id = snapshot->parent_id;
	lake_arena_destroy(arena);
	return id == wanted;
}

static bool
was_current(const UpdateParser *parser, int64_t id)
{
	size_t		count;
	const SnapshotLogEntry *log = iceberg_snapshot_log(parser->arena, parser->base, &count);

	while (count > 0 && log[count - 1].snapshot_id != id)
		count--;
	return count > 0;
}

/*
 * Has an earlier delivery of the request committed its snapshots?  After a definite failure, the
 * client would delete their files, or add their rows again.
 */
static bool
is_repeated(UpdateParser *parser, LakeJson *list)
{
	const IcebergSnapshot *old = NULL;
	int64_t		id = -1;
	bool		is_detached = false;

	for (size_t i = 0; i < json_array_count(list, "updates"); i++)
	{
		LakeJson   *json = json_array_at(list, i);
		const char *key;
		UpdateAction action = rest_action_parse(json_get_string(json, "action"), &key);

		lake_check_interrupts();
		if (old != NULL && action == UPDATE_SET_SNAPSHOT_REF &&
			!ref_contains(parser, get_name(json, "ref-name"), json_get_int64(json, "snapshot-id")))
			is_detached = true;
		if (action != UPDATE_ADD_SNAPSHOT)
			continue;
		json = json_get(json, key);
		id = json_get_int64(json, "snapshot-id");
		old = (const IcebergSnapshot *) iceberg_find_snapshot(parser->arena, parser->base, id);
		if (old == NULL || old->manifest_list == NULL ||
			strcmp(old->manifest_list, get_name(json, "manifest-list")) != 0)
			return false;
	}
	if (is_detached && !was_current(parser, id))
		lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME,
				   "the snapshot exists, and may have been committed and then rolled back");
	return old != NULL;
}

bool
rest_updates_are_repeated(LakeArena *arena, const LakeTable *base, LakeJson *request)
{
	UpdateParser parser;

	begin(&parser, arena, base, request);
	return is_repeated(&parser, json_get(request, "updates"));
}

LakeJson *
rest_updates_find(LakeJson *request, const char *list, const char *key, const char *value)
{
	LakeJson   *array = json_get(request, list);

	for (size_t i = 0; i < json_array_count(array, list); i++)
	{
		if (strcmp(json_get_string(json_array_at(array, i), key), value) == 0)
			return json_array_at(array, i);
	}
	return NULL;
}

const TableUpdates *
rest_updates_for_create(LakeArena *arena, LakeJson *request, const char *location, const char *uuid)
{
	static const KeyValue hosted[] = {HOSTED_PROPERTIES};
	TableCreation defaults = {
		.property_count = sizeof hosted / sizeof *hosted, .properties = hosted
	};
	LakeJson   *properties = json_find(request, "properties");
	const char *text = properties == NULL ? NULL : json_find_string(properties, "format-version");
	int64_t		version = DEFAULT_FORMAT_VERSION;
	UpdateParser parser;

	if (text != NULL && (!text_to_int64(text, &version) || version != (int) version))
		lake_throw(LAKE_ERROR_INVALID, "invalid format version \"%s\"", text);
	begin(&parser, arena, NULL, request);
	set_format_version(&parser, (int) version);
	assign_uuid(&parser, uuid);
	set_location(&parser, location);
	rest_definition_initialize(parser.definition, request, parser.format_version);
	defaults.format_version = parser.format_version;
	creation_add_properties(parser.updates, &defaults);
	set_properties(&parser, properties);
	finish(&parser);
	return parser.updates;
}

const TableUpdates *
rest_updates_for_commit(LakeArena *arena, const LakeTable *base, LakeJson *request,
						const char *author, const char **conflict)
{
	LakeJson   *requirements = json_get(request, "requirements");
	LakeJson   *list = json_get(request, "updates");
	LakeJson   *upgrade = rest_updates_find(request, "updates", "action", "upgrade-format-version");
	UpdateParser parser;

	begin(&parser, arena, base, request);
	parser.author = lake_strdup(arena, author);
	*conflict = NULL;
	if (base != NULL && is_repeated(&parser, list))
		return parser.updates;
	for (size_t i = 0; parser.conflict == NULL &&
		 i < json_array_count(requirements, "requirements"); i++)
	{
		const char *failure = check_requirement(&parser, json_array_at(requirements, i));

		if (failure != NULL)
			parser.conflict = lake_printf(arena, "Requirement failed: %s", failure);
	}
	if (base == NULL)
		set_format_version(&parser,
						   upgrade == NULL ?
						   DEFAULT_FORMAT_VERSION : json_get_int32(upgrade, "format-version"));
	for (size_t i = 0; parser.conflict == NULL && i < json_array_count(list, "updates"); i++)
		parse_update(&parser, json_array_at(list, i));
	if (parser.conflict == NULL && parser.removed.len > 0)
		remove_snapshots(&parser);
	if (parser.conflict == NULL && parser.definition != NULL)
		finish(&parser);
	*conflict = parser.conflict;
	return parser.conflict == NULL ? parser.updates : NULL;
}
