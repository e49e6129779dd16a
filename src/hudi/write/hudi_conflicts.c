/*
 * Optimistic concurrency control for Hudi tables.
 *
 * Two writes conflict if they change or replace the same file group.  Hudi finds that out by
 * reading the commits that completed meanwhile.  We compare the group's file slices, which
 * also works if those commits have been archived.  Hudi technical specification,
 * "Concurrency Control".
 */
#include <string.h>

#include "avro/avro_json.h"
#include "base/json_scan.h"
#include "base/sort.h"
#include "base/text.h"
#include "hudi/hudi_slice.h"
#include "hudi/write/hudi_conflicts.h"
#include "io/file.h"

/* Returns the keys, as in HudiFiles.by_name, of the existing groups that updates change. */
static BytesMap
changed_groups(LakeArena *arena, const HudiUpdates *updates)
{
	BytesMap	groups;

	bytes_map_init(&groups, arena);
	for (size_t i = 0; i < updates->file_count + updates->replaced_count; i++)
	{
		const HudiWrittenFile *file = i < updates->file_count ? &updates->files[i] : NULL;
		HudiReplacement group = file == NULL ? updates->replaced[i - updates->file_count] :
			(HudiReplacement) {file->partition, file->file_id, false};
		LakeBytes	key = hudi_group_key(arena, text_as_bytes(group.partition),
										 text_as_bytes(group.file_id));

		if ((file == NULL || file->previous != HUDI_NO_INSTANT) &&
			bytes_map_find(&groups, key) == NULL)
			bytes_map_add(&groups, key, (void *) key.data);
	}
	return groups;
}

/* ---- completed commits ---- */

/* Returns a text that changes with every commit to a file group. */
static const char *
describe_group(LakeArena *arena, const HudiTable *table, LakeBytes key)
{
	const HudiSnapshot *snapshot = (const HudiSnapshot *) table->base.current_snapshot;
	const HudiGroup *group = bytes_map_find(&table->files.by_name, key);
	HudiSlice	slice;
	LakeBuffer	text;

	if (group == NULL || snapshot == NULL ||
		!hudi_slice_find(arena, table, snapshot, group, &slice))
		return "";
	buffer_init(&text, arena);
	buffer_append_text(&text, slice.base == NULL ? "none" : slice.base->name);
	for (int i = 0; i < slice.log_count; i++)
	{
		const HudiFile *log = slice.logs[i];
		int64_t		end = log->recorded_size;

		/* Before version 8, a slice includes the logs of pending writes. */
		if (table->config->has_completion_times)
			end = 0;
		else if (log->recorded_at > snapshot->commit->order)
			continue;
		for (const HudiAppend *append = log->appends; end > 0 && append != NULL;
			 append = append->next)
		{
			if (append->order <= snapshot->commit->order && (int64_t) append->end > end)
				end = (int64_t) append->end;
		}
		buffer_printf(&text, "/%s/%lld", log->name, (long long) end);
	}
	return buffer_cstring(&text);
}

/* Unlike the texts of two schemas, this ignores the names of records, which vary by writer. */
static bool
is_same_field(const ParquetField *a, const ParquetField *b)
{
	if (a->shape != b->shape || a->optional != b->optional || a->logical != b->logical ||
		a->physical != b->physical || a->type_length != b->type_length ||
		a->precision != b->precision || a->scale != b->scale || a->unit != b->unit ||
		a->utc != b->utc || a->child_count != b->child_count)
		return false;
	for (int i = 0; i < a->child_count; i++)
	{
		if (strcmp(a->children[i]->name, b->children[i]->name) != 0 ||
			!is_same_field(a->children[i], b->children[i]))
			return false;
	}
	return true;
}

/* Our commit records the schema of base, and would undo a change. */
static bool
has_same_schema(const HudiTable *base, const HudiTable *head)
{
	/* A LakeSchema is the first member of a HudiSchema. */
	return is_same_field(((const HudiSchema *) base->base.schema)->declared,
						 ((const HudiSchema *) head->base.schema)->declared);
}

/* Returns a key of a that has another value in b, or NULL. */
static const char *
find_changed_property(const Properties *a, const Properties *b)
{
	for (int i = 0; i < a->count; i++)
	{
		const char *value = properties_get(b, a->items[i].key);

		if (strcmp(a->items[i].value, value == NULL ? "" : value) != 0)
			return a->items[i].key;
	}
	return NULL;
}

static CommitAttempt
conflict(ConflictKind kind, const char *reason)
{
	return (CommitAttempt) {.conflict = reason, .conflict_kind = kind};
}

CommitAttempt
hudi_find_conflict(LakeArena *arena, const HudiTable *base, const HudiTable *head,
				   const HudiUpdates *updates)
{
	const char *key = find_changed_property(base->config->properties, head->config->properties);
	BytesMap	groups = changed_groups(arena, updates);

	if (key == NULL)
		key = find_changed_property(head->config->properties, base->config->properties);
	if (key != NULL)
		return conflict(CONFLICT_TABLE,
						lake_printf(arena, "The table property \"%s\" has changed.", key));
	if (!has_same_schema(base, head))
		return conflict(CONFLICT_TABLE, "The table's schema has changed.");
	for (int i = 0; i < base->timeline->commit_count; i++)
	{
		int64_t		instant = base->timeline->commits[i]->instant;

		if (instant >= head->timeline->first_active &&
			hudi_timeline_find(head->timeline, instant) == NULL)
			return conflict(CONFLICT_HISTORY,
							lake_printf(arena, "Commit %lld has been rolled back.",
										(long long) instant));
	}
	for (size_t i = 0; i < groups.capacity; i++)
	{
		LakeBytes	name = groups.entries[i].key;
		const char *partition = groups.entries[i].value;

		lake_check_interrupts();
		if (partition != NULL &&
			strcmp(describe_group(arena, base, name), describe_group(arena, head, name)) != 0)
			return conflict(CONFLICT_REMOVED_FILE,
							lake_printf(arena,
										"Another commit has changed or replaced file group \"%s\".",
										partition + strlen(partition) + 1));
	}
	return conflict(CONFLICT_NONE, NULL);
}

/* ---- pending actions ---- */

static const char *
string_member(LakeArena *arena, LakeBytes object, const char *key)
{
	LakeBytes	value;

	if (!json_scan_member(object, key, &value) || json_scan_is_null(value))
		return NULL;
	value = json_string(json_parse(arena, value, "Hudi plan"), "Hudi plan");
	return lake_strndup(arena, (const char *) value.data, value.len);
}

/* Collects the file groups at any depth, which is limited by that of an Avro schema. */
static void
scan_plan(LakeBuffer *groups, HudiPlan *plan, LakeBytes text)
{
	LakeArena  *arena = groups->arena;
	HudiReplacement group = {0};
	const char *instant;
	LakeBytes	key;
	LakeBytes	value;
	JsonScan	scan;

	lake_check_interrupts();
	if (text.len > 0 && text.data[0] == '[')
	{
		for (json_scan_begin(&scan, text); json_scan_next(&scan, &value);)
			scan_plan(groups, plan, value);
	}
	if (text.len == 0 || text.data[0] != '{')
		return;
	group.partition = string_member(arena, text, "partitionPath");
	group.file_id = string_member(arena, text, "fileId");
	if (group.partition != NULL && group.file_id != NULL)
		buffer_append(groups, &group, sizeof group);
	if ((instant = string_member(arena, text, "commitTime")) != NULL)
		plan->rolled_back = hudi_instant_parse(instant, strlen(instant));
	for (json_scan_begin_object(&scan, text); json_scan_next_member(&scan, &key, &value);)
		scan_plan(groups, plan, value);
}

/* Reads the file of a requested action, which may be empty.  Throws CORRUPT or LIMIT. */
static HudiPlan
hudi_plan_read(LakeArena *arena, InputFile *file)
{
	static const char *const fields[] = {
		"operations", "clusteringPlan", "inputGroups", "slices", "partitionPath", "fileId",
		"instantToRollback", "commitTime", NULL
	};
	HudiPlan	plan = {.rolled_back = HUDI_NO_INSTANT};
	LakeErrorContext context;
	LakeBuffer	groups;

	buffer_init(&groups, arena);
	lake_context_push(&context, "reading Hudi plan", file->location);
	if (file->size > 0)
		scan_plan(&groups, &plan,
				  avro_file_to_json(arena, file, fields, "Hudi plan", HUDI_MAX_COMMIT_BYTES, NULL));
	lake_context_pop(&context);
	plan.groups = (const HudiReplacement *) (void *) groups.data;
	plan.group_count = groups.len / sizeof(HudiReplacement);
	return plan;
}

/* Returns the kind of a requested action that can conflict with a write, or NULL. */
static const char *
requested_kind(const char *name)
{
	static const KeyValue kinds[] = {
		{".compaction.requested", "compaction"}, {".logcompaction.requested", "compaction"},
		{".clustering.requested", "clustering"}, {".replacecommit.requested", "clustering"},
		{".rollback.requested", "rollback"}, {".restore.requested", "restore"}
	};
	size_t		len = strspn(name, "0123456789");

	return len == 0 ? NULL : pairs_get(kinds, sizeof kinds / sizeof kinds[0], name + len);
}

static bool
is_completed(const HudiTimeline *timeline, int64_t instant)
{
	for (int i = 0; i < timeline->action_count; i++)
	{
		if (timeline->actions[i].instant == instant && timeline->actions[i].kind != NULL)
			return true;
	}
	return false;
}

static void
check_plan(LakeArena *arena, InputFile *file, const char *kind, int64_t instant,
		   const BytesMap *groups)
{
	HudiPlan	plan = hudi_plan_read(arena, file);

	if (plan.rolled_back == instant)
		lake_throw(LAKE_ERROR_CONFLICT, "Hudi instant %lld is being rolled back by another writer",
				   (long long) instant);
	for (size_t i = 0; i < plan.group_count; i++)
	{
		if (bytes_map_find(groups, hudi_group_key(arena, text_as_bytes(plan.groups[i].partition),
												  text_as_bytes(plan.groups[i].file_id))) != NULL)
			lake_throw_hint(LAKE_ERROR_CONFLICT,
							"Retry the transaction after another engine has executed the plan.",
							"Hudi file group \"%s\" is part of the pending %s \"%s\"",
							plan.groups[i].file_id, kind, file->location);
	}
}

void
hudi_check_pending(LakeArena *arena, ObjectStore *store, const char *directory,
				   const HudiListing *listing, int64_t instant, const HudiUpdates *updates)
{
	const HudiTimeline *timeline = listing->timeline;
	BytesMap	groups = changed_groups(arena, updates);

	for (size_t i = 0; i < listing->count; i++)
	{
		const char *name = listing->entries[i].name;
		const char *kind = requested_kind(name);
		LakeArena  *scratch;
		InputFile  *file;

		lake_check_interrupts();
		if (kind == NULL || is_completed(timeline, hudi_instant_parse(name, strcspn(name, "."))))
			continue;
		if (strcmp(kind, "restore") == 0)
			lake_throw(LAKE_ERROR_CONFLICT, "Hudi table has the pending restore \"%s/%s\"",
					   directory, name);
		if (groups.count == 0 && strcmp(kind, "rollback") != 0)
			continue;
		scratch = lake_arena_create(arena, "Hudi plan");
		file = lake_file_find(store, scratch, location_join(scratch, directory, name));
		if (file != NULL)
			check_plan(scratch, file, kind, instant, &groups);
		lake_arena_destroy(scratch);
	}
}

/* ---- commits whose outcome is unknown ---- */

static int64_t
parse_evidence(const char *evidence)
{
	int64_t		instant = hudi_instant_parse(evidence, strlen(evidence));

	if (instant == HUDI_NO_INSTANT)
		lake_throw(LAKE_ERROR_CORRUPT, "invalid evidence of a Hudi commit");
	return instant;
}

/* Other commits do not keep an instant from completing. */
EvidenceMatch
hudi_match_evidence(LakeArena *arena, const LakeTable *table, const char *evidence)
{
	(void) arena;
	return hudi_timeline_find(((const HudiTable *) table)->timeline,
							  parse_evidence(evidence)) != NULL ?
		EVIDENCE_APPLIED : EVIDENCE_APPLICABLE;
}

/* An instant before the active ones may have been archived.  Its files then prove that. */
EvidenceMatch
hudi_search_timeline(LakeArena *arena, const LakeTable *base, ObjectStore *store,
					 const char *evidence)
{
	const HudiTable *table = (const HudiTable *) base;
	const HudiTimeline *timeline = table->timeline;
	int64_t		instant = parse_evidence(evidence);

	(void) arena, (void) store;
	if (timeline->commit_count == 0 ||
		!hudi_timeline_includes(timeline, timeline->commits[timeline->commit_count - 1], instant))
		return EVIDENCE_REFUTED;
	for (size_t i = 0; i < table->files.count; i++)
	{
		for (const HudiFile *file = table->files.groups[i]->files; file != NULL; file = file->next)
		{
			if (file->instant == instant && file->recorded_at != HUDI_NEVER)
				return EVIDENCE_APPLIED;
		}
	}
	return EVIDENCE_CONFLICTS;
}
