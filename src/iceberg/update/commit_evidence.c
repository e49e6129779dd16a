/*
 * Recognizing a commit in later versions of its table.
 *
 * The evidence is a JSON object with two lists of facts: "before" must hold
 * for a catalog to accept the commit, and "after" holds once it has.  A fact
 * gives the state of one snapshot, ref, property or part of the definition,
 * which is "" if it is absent.  An optional third list, "slot", names the owner of
 * a sequence number.  The member "follows" is the parent of a commit's only snapshot,
 * if that becomes current.  Evidence is stored, so later releases must be able to read it.
 */
#include <stdlib.h>
#include <string.h>

#include "base/bytes_map.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/commit_evidence.h"
#include "iceberg/update/table_update.h"

typedef struct FactList
{
	LakeArena  *arena;
	LakeJson   *json;
	BytesMap	subjects;
} FactList;

static const char *
id_text(LakeArena *arena, int64_t id)
{
	return id == -1 ? "" : lake_printf(arena, "%lld", (long long) id);
}

static const char *
ref_state(LakeArena *arena, const SnapshotRef *ref)
{
	if (ref == NULL)
		return "";
	return lake_printf(arena, "%lld %d %lld %lld %lld",
					   (long long) ref->snapshot_id, ref->is_tag,
					   (long long) ref->max_ref_age_ms,
					   (long long) ref->max_snapshot_age_ms,
					   (long long) ref->min_snapshots_to_keep);
}

/* Values are hashed, because they can be long or confidential. */
static const char *
property_state(LakeArena *arena, const char *value)
{
	if (value == NULL)
		return "";
	return lake_printf(arena, "%llx",
					   (unsigned long long) hash_xxh64(value, strlen(value), 0));
}

/* ---- describing a commit ---- */

static void
facts_init(FactList *facts, LakeArena *arena)
{
	facts->arena = arena;
	facts->json = json_new_array(arena);
	bytes_map_init(&facts->subjects, arena);
}

/* Adds a fact, or returns false if the list has one on the same subject. */
static bool
add_fact(FactList *facts, const char *kind, const char *name, const char *state)
{
	char	   *subject = lake_printf(facts->arena, "%s %s", kind, name);
	LakeBytes	key = text_as_bytes(subject);
	const KeyValue members[] = {{"kind", kind}, {"name", name}, {"state", state}};

	if (bytes_map_find(&facts->subjects, key) != NULL)
		return false;
	bytes_map_add(&facts->subjects, key, subject);
	json_add_strings(json_push_object(facts->json), members, 3);
	return true;
}

/* Adds the effects of an update that does not create a snapshot. */
static void
add_effects(FactList *facts, const TableUpdate *update)
{
	LakeArena  *arena = facts->arena;
	DefinitionPart part = update_selected_part(update);

	/* An id would prove nothing, since a concurrent change gets the same one. */
	if (part != PART_COUNT)
		add_fact(facts, part_keys[part].list, "",
				 property_state(arena, part_signature(arena, part, update->json)));
	else if (update->action == UPDATE_FORMAT_VERSION)
		add_fact(facts, "counter", "format-version", id_text(arena, update->number));
	else if (update->action == UPDATE_SET_SNAPSHOT_REF)
		add_fact(facts, "ref", update->ref->name, ref_state(arena, update->ref));
	else if (update->action == UPDATE_REMOVE_SNAPSHOT_REF)
		add_fact(facts, "ref", update->text, "");
	for (int i = 0; i < update->count; i++)
	{
		if (update->action == UPDATE_REMOVE_SNAPSHOTS)
			add_fact(facts, "snapshot", id_text(arena, update->ids[i]), "");
		else if (update->action == UPDATE_REMOVE_PROPERTIES)
			add_fact(facts, "property", update->properties[i].key, "");
		else if (update->action == UPDATE_SET_PROPERTIES)
			add_fact(facts, "property", update->properties[i].key,
					 property_state(arena, update->properties[i].value));
	}
}

/*
 * Returns the facts that hold after a commit.  The last update of a subject
 * counts.  A new snapshot has a random ID, so it is proof by itself, and is the
 * only fact unless all are wanted.
 */
static LakeJson *
list_effects(LakeArena *arena, const TableUpdates *updates, bool all)
{
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);
	FactList	facts;

	facts_init(&facts, arena);
	while (count-- > 0)
	{
		const char *id;

		if (list[count].action != UPDATE_ADD_SNAPSHOT)
		{
			add_effects(&facts, &list[count]);
			continue;
		}
		id = id_text(arena, json_get_int64(list[count].json, "snapshot-id"));
		if (add_fact(&facts, "snapshot", id, "exists") && !all)
		{
			facts_init(&facts, arena);
			add_fact(&facts, "snapshot", id, "exists");
			break;
		}
	}
	return facts.json;
}

/* Returns a fact for each sequence number that the commit uses up. */
static LakeJson *
list_slots(LakeArena *arena, const TableUpdates *updates)
{
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);
	FactList	facts;

	facts_init(&facts, arena);
	for (size_t i = 0; i < count; i++)
	{
		if (list[i].action == UPDATE_ADD_SNAPSHOT &&
			json_find(list[i].json, "sequence-number") != NULL)
			add_fact(&facts, "sequence",
					 id_text(arena, json_get_int64(list[i].json, "sequence-number")),
					 id_text(arena, json_get_int64(list[i].json, "snapshot-id")));
	}
	return facts.json;
}

/* Returns the value of "follows", or -1 if the commit has none. */
static int64_t
find_followed(LakeArena *arena, const TableUpdates *updates)
{
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);
	LakeJson   *added = NULL;
	int64_t		current = -1;

	for (size_t i = 0; i < count; i++)
	{
		if (list[i].action == UPDATE_ADD_SNAPSHOT && added != NULL)
			return -1;
		if (list[i].action == UPDATE_ADD_SNAPSHOT)
			added = list[i].json;
		else if (list[i].action == UPDATE_SET_SNAPSHOT_REF &&
				 strcmp(list[i].ref->name, "main") == 0)
		{
			if (current != -1)
				return -1;
			current = list[i].ref->snapshot_id;
		}
	}
	if (added == NULL || json_get_int64(added, "snapshot-id") != current ||
		json_find(added, "parent-snapshot-id") == NULL)
		return -1;
	return json_get_int64(added, "parent-snapshot-id");
}

/* Returns the facts that a catalog checks, apart from the table's UUID. */
static LakeJson *
list_conditions(LakeArena *arena, const TableUpdates *updates)
{
	static const char *const counters[] = {
		[ASSERT_CURRENT_SCHEMA_ID] = "current-schema-id",
		[ASSERT_LAST_FIELD_ID] = "last-column-id",
		[ASSERT_DEFAULT_SPEC_ID] = "default-spec-id",
		[ASSERT_LAST_PARTITION_ID] = "last-partition-id",
		[ASSERT_DEFAULT_SORT_ORDER_ID] = "default-sort-order-id"
	};
	size_t		count;
	const TableRequirement *required = updates_requirements(arena, updates, &count);
	const TableUpdate *list;
	FactList	facts;

	facts_init(&facts, arena);
	for (size_t i = 0; i < count; i++)
	{
		if (required[i].kind == ASSERT_REF_SNAPSHOT_ID)
			add_fact(&facts, "head", required[i].name, id_text(arena, required[i].id));
		else if (required[i].kind != ASSERT_CREATE && required[i].kind != ASSERT_TABLE_UUID)
			add_fact(&facts, "counter", counters[required[i].kind], id_text(arena, required[i].id));
	}

	/* Servers check the sequence number only if the snapshot has a parent. */
	list = updates_list(arena, updates, &count);
	for (size_t i = 0; i < count; i++)
	{
		if (list[i].action == UPDATE_ADD_SNAPSHOT &&
			json_find(list[i].json, "parent-snapshot-id") != NULL &&
			json_find(list[i].json, "sequence-number") != NULL)
			add_fact(&facts, "used-sequence",
					 id_text(arena, json_get_int64(list[i].json, "sequence-number")), "");
	}
	return facts.json;
}

const char *
iceberg_commit_evidence(LakeArena *arena, const TableUpdates *updates)
{
	LakeJson   *evidence = json_new_object(arena);
	size_t		count;
	const TableRequirement *list = updates_requirements(arena, updates, &count);
	int64_t		followed = find_followed(arena, updates);

	for (size_t i = 0; followed != -1 && i < count; i++)
	{
		if (list[i].kind == ASSERT_REF_SNAPSHOT_ID && list[i].id == followed &&
			strcmp(list[i].name, "main") == 0)
			json_add_int(evidence, "follows", followed);
	}
	json_add(evidence, "before", list_conditions(arena, updates));
	json_add(evidence, "after", list_effects(arena, updates, false));
	json_add(evidence, "slot", list_slots(arena, updates));
	return json_to_cstring(arena, evidence);
}

/* ---- examining a version ---- */

typedef struct TableState
{
	LakeArena  *arena;
	const LakeTable *table;
	const SnapshotIndex *snapshots;
	const SnapshotRef *refs;
	size_t		ref_count;
} TableState;

static TableState
table_state(LakeArena *arena, const LakeTable *table)
{
	TableState	state = {arena, table, iceberg_index_snapshots(arena, table), NULL, 0};

	state.refs = iceberg_refs(arena, table, &state.ref_count);
	return state;
}

static const char *
subject_state(const TableState *state, const char *kind, const char *name)
{
	const SnapshotRef *ref;

	if (strcmp(kind, "snapshot") == 0)
		return snapshot_index_find(state->snapshots,
								   strtoll(name, NULL, 10)) != NULL ? "exists" : "";
	if (strcmp(kind, "used-sequence") == 0)
		return state->table->format_version > 1 &&
			strtoll(name, NULL, 10) <= iceberg_table(state->table)->last_sequence_number ?
			"exists" : "";
	if (strcmp(kind, "property") == 0)
	{
		const char *value = properties_get_if_valid(state->table, name);

		return properties_have_value(state->table, name, value) ?
			property_state(state->arena, value) : "invalid";
	}
	if (strcmp(kind, "counter") == 0)
		return id_text(state->arena, strcmp(name, "current-schema-id") == 0 ?
					   state->table->schema->id : metadata_integer(state->table, name));
	for (DefinitionPart part = 0; part < PART_COUNT; part++)
	{
		if (strcmp(kind, part_keys[part].list) == 0)
			return property_state(state->arena,
								  part_current_signature(state->arena, state->table, part));
	}
	ref = snapshot_refs_find(state->refs, state->ref_count, name);
	if (strcmp(kind, "head") == 0)
		return id_text(state->arena, ref == NULL ? -1 : ref->snapshot_id);
	return ref_state(state->arena, ref);
}

static bool
facts_hold(const TableState *state, LakeJson *facts)
{
	for (size_t i = 0; i < json_array_count(facts, "commit evidence"); i++)
	{
		LakeJson   *fact = json_array_at(facts, i);

		if (strcmp(subject_state(state, json_get_string(fact, "kind"),
								 json_get_string(fact, "name")),
				   json_get_string(fact, "state")) != 0)
			return false;
	}
	return true;
}

/*
 * Does another snapshot have one of the commit's sequence numbers?  They are never
 * reused, even after a rollback, except that all are 0 in format version 1.
 */
static bool
is_slot_taken(const TableState *state, LakeJson *facts)
{
	for (size_t i = 0; facts != NULL && i < json_array_count(facts, "commit evidence"); i++)
	{
		LakeJson   *fact = json_array_at(facts, i);
		int64_t		number = strtoll(json_get_string(fact, "name"), NULL, 10);
		int64_t		id = strtoll(json_get_string(fact, "state"), NULL, 10);

		for (size_t j = 0; number > 0 && j < state->snapshots->count; j++)
		{
			const SnapshotInfo *info = &state->snapshots->snapshots[j];

			if (info->sequence_number == number && info->id != id)
				return true;
		}
	}
	return false;
}

/*
 * Does the snapshot log show that a snapshot was current only once, and was followed
 * by a child that still exists?  That identifies the winner without sequence numbers.
 * Had the commit been applied, rolled back and expired, the parent's last entry would
 * be that of the rollback, which has a later time than the snapshot itself.
 */
static bool
has_lasting_successor(const TableState *state, int64_t id)
{
	size_t		count;
	const SnapshotLogEntry *log = iceberg_snapshot_log(state->arena, state->table, &count);
	const SnapshotInfo *parent = snapshot_index_find(state->snapshots, id);
	const SnapshotInfo *child;
	size_t		next = count;

	while (next > 0 && log[next - 1].snapshot_id != id)
		next--;
	if (parent == NULL || next == 0 || next == count ||
		log[next - 1].timestamp_ms != parent->timestamp_ms)
		return false;
	child = snapshot_index_find(state->snapshots, log[next].snapshot_id);
	return child != NULL && child->has_parent && child->parent_id == id;
}

EvidenceMatch
iceberg_match_evidence(LakeArena *arena, const LakeTable *table,
					   const char *evidence)
{
	LakeBytes	text = text_as_bytes(evidence);
	LakeJson   *json = json_parse(arena, text, "commit evidence");
	LakeJson   *after = json_get(json, "after");
	TableState	state = table_state(arena, table);

	if (json_array_count(after, "commit evidence") > 0 && facts_hold(&state, after))
		return EVIDENCE_APPLIED;
	if (facts_hold(&state, json_get(json, "before")))
		return EVIDENCE_APPLICABLE;
	if (json_find(json, "follows") != NULL &&
		has_lasting_successor(&state, json_get_int64(json, "follows")))
		return EVIDENCE_REFUTED;
	return is_slot_taken(&state, json_find(json, "slot")) ? EVIDENCE_REFUTED : EVIDENCE_CONFLICTS;
}

/* Manifests outlive their snapshot, and keep its ID and sequence number. */
static EvidenceMatch
match_manifests(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				int64_t number, int64_t id)
{
	size_t		count;
	const ManifestFile *manifests = manifest_list_read(arena, store, table->current_snapshot,
													   &count);

	for (size_t i = 0; i < count; i++)
	{
		if (manifests[i].sequence_number == number && manifests[i].snapshot_id != -1)
			return manifests[i].snapshot_id == id ? EVIDENCE_APPLIED : EVIDENCE_REFUTED;
	}
	return EVIDENCE_CONFLICTS;
}

EvidenceMatch
iceberg_search_manifests(LakeArena *arena, const LakeTable *table, ObjectStore *store,
						 const char *evidence)
{
	LakeBytes	text = text_as_bytes(evidence);
	LakeJson   *facts = json_find(json_parse(arena, text, "commit evidence"), "slot");
	TableState	state = {.snapshots = iceberg_index_snapshots(arena, table)};
	EvidenceMatch match = is_slot_taken(&state, facts) ? EVIDENCE_REFUTED : EVIDENCE_CONFLICTS;
	size_t		count = facts == NULL ? 0 : json_array_count(facts, "commit evidence");

	for (size_t i = 0; i < count && match == EVIDENCE_CONFLICTS; i++)
	{
		LakeJson   *fact = json_array_at(facts, i);
		int64_t		number = strtoll(json_get_string(fact, "name"), NULL, 10);
		int64_t		id = strtoll(json_get_string(fact, "state"), NULL, 10);

		if (number > iceberg_table(table)->last_sequence_number)
			match = EVIDENCE_REFUTED;
		else if (number > 0 && table->current_snapshot != NULL)
			match = match_manifests(arena, table, store, number, id);
	}
	return match;
}

/* ---- ignored updates ---- */

static const char *
describe_effect(LakeArena *arena, const char *kind, const char *name, const char *state)
{
	if (strcmp(kind, "snapshot") == 0)
		return lake_printf(arena, "%s snapshot %s", state[0] != '\0' ? "new" : "removal of", name);
	if (strcmp(kind, "counter") == 0)
		return lake_printf(arena, "format version %s", state);
	if (strcmp(kind, "ref") == 0)
		return lake_printf(arena, "change to reference \"%s\"", name);
	if (strcmp(kind, "property") == 0)
		return lake_printf(arena, "change to property \"%s\"", name);
	return lake_printf(arena, "change to the %s", kind);
}

/*
 * We cannot demand exactly the state that we asked for, because of later commits.  An
 * update counts as ignored if something that should have changed has its old value.
 */
const char *
iceberg_find_ignored(LakeArena *arena, const TableUpdates *updates, const LakeTable *base,
					 const LakeTable *result)
{
	LakeJson   *facts = list_effects(arena, updates, true);
	TableState	after = table_state(arena, result);
	TableState	before = base == NULL ? after : table_state(arena, base);
	bool		has_moved = strcmp(subject_state(&before, "head", "main"),
								   subject_state(&after, "head", "main")) != 0;

	for (size_t i = json_array_count(facts, "commit evidence"); i-- > 0;)
	{
		const char *kind = json_get_string(json_array_at(facts, i), "kind");
		const char *name = json_get_string(json_array_at(facts, i), "name");
		const char *wanted = json_get_string(json_array_at(facts, i), "state");
		const char *found;

		/*
		 * A server assigns the IDs of a new table, and may edit its
		 * properties.  Nessie shows only the newest snapshot of main.
		 */
		if (base == NULL ? strcmp(kind, "counter") != 0 :
			has_moved && strcmp(wanted, "exists") == 0)
			continue;
		found = subject_state(&after, kind, name);
		if (strcmp(found, wanted) != 0 && strcmp(found, subject_state(&before, kind, name)) == 0)
			return describe_effect(arena, kind, name, wanted);
	}
	return NULL;
}
