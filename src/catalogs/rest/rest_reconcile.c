/*
 * Restoring concurrent changes to refs that a REST commit has overwritten.
 *
 * The protocol can require only that a named ref points to a given snapshot.  So
 * remove-snapshots drops a ref that was created after the commit's base, and
 * set-snapshot-ref resets retention settings that were changed since then.
 *
 * The metadata log shows afterwards which version the server applied the commit
 * to.  Usually that is the base, and we make no request.  Otherwise we compare
 * the versions, and restore what was lost with another commit.  If they are
 * gone, an expiration may have dropped a ref, so we fail and its files are kept.
 */
#include <string.h>

#include "catalogs/rest/rest_reconcile.h"
#include "catalogs/rest/rest_route.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/commit_evidence.h"
#include "iceberg/update/rest_request.h"
#include "iceberg/update/table_update.h"
#include "io/file.h"
#include "io/location.h"
#include "table/metadata_name.h"

#define MAX_ATTEMPTS	5

typedef struct Race
{
	RestAccess *access;
	LakeArena  *arena;
	TableIdent	ident;
	const LakeTable *base;		/* the commit was built on this version, */
	const LakeTable *before;	/* was applied to this one, */
	const LakeTable *after;		/* and produced this one */
} Race;

typedef enum RaceOutcome
{
	RACE_NONE,					/* the commit directly follows its base */
	RACE_FOUND,
	RACE_UNKNOWN				/* the history is gone */
} RaceOutcome;

/* Do the names of two metadata files show that no version came in between? */
static bool
are_consecutive(const LakeTable *first, const LakeTable *second)
{
	MetadataName a;
	MetadataName b;

	return metadata_name_parse(location_name(first->metadata_location), &a) &&
		metadata_name_parse(location_name(second->metadata_location), &b) &&
		a.number == b.number - 1;
}

/* Searches backwards for race->before and race->after. */
static RaceOutcome
find_versions(Race *race, const LakeTable *version, const char *evidence)
{
	const TableFormat *format = version->format;
	ObjectStore *store = race->access->store;
	size_t		count;
	const MetadataLogEntry *log = iceberg_metadata_log(race->arena, version, &count);
	LakeArena  *holders[2] = {
		lake_arena_create(race->arena, "table version"),
		lake_arena_create(race->arena, "table version")
	};

	while (count-- > 0)
	{
		LakeArena  *holder = holders[count % 2];

		if (strcmp(log[count].file, race->base->metadata_location) == 0)
			return RACE_NONE;
		lake_arena_reset(holder);
		if (lake_file_find(store, holder, log[count].file) == NULL)
			break;
		race->after = version;
		race->before = version = format_open_file(format, holder, store, log[count].file);
		if (format->match_evidence(holder, race->after, evidence) == EVIDENCE_APPLIED &&
			format->match_evidence(holder, race->before, evidence) != EVIDENCE_APPLIED)
			return RACE_FOUND;
	}
	return are_consecutive(race->base, version) ? RACE_NONE : RACE_UNKNOWN;
}

static bool
has_same_retention(const SnapshotRef *a, const SnapshotRef *b)
{
	return a->max_ref_age_ms == b->max_ref_age_ms &&
		a->max_snapshot_age_ms == b->max_snapshot_age_ms &&
		a->min_snapshots_to_keep == b->min_snapshots_to_keep;
}

/* Takes the concurrent value, unless the commit or a later one chose its own. */
static int64_t
merge_setting(int64_t base, int64_t before, int64_t after, int64_t now)
{
	return after == base && now == base ? before : now;
}

/*
 * Adds an expired snapshot again; returns false if its manifest list is gone.
 *
 * A server accepts only a new sequence number, time and row ID.  The rows are
 * unaffected, since the manifest list records the numbers that files inherit.
 */
static bool
restore_snapshot(const Race *race, TableUpdates *updates, const LakeTable *head, int64_t id)
{
	LakeArena  *arena = updates->arena;
	SnapshotIterator *snapshots = iceberg_snapshot_iterator(arena, race->before);
	const SnapshotInfo *old;
	NewSnapshot snapshot = {.id = id, .timestamp_ms = updates->timestamp_ms};

	do
		old = snapshot_iterator_next(snapshots, arena);
	while (old != NULL && old->id != id);
	if (old == NULL || old->manifest_list == NULL ||
		lake_file_find(race->access->store, arena, old->manifest_list) == NULL)
		return false;
	if (iceberg_table(head)->last_sequence_number == INT64_MAX)
		lake_throw(LAKE_ERROR_LIMIT, "table has no sequence numbers left");
	snapshot.parent_id = old->has_parent ? old->parent_id : -1;
	snapshot.sequence_number = iceberg_table(head)->last_sequence_number + 1;
	snapshot.operation = old->operation != NULL ? old->operation : "overwrite";
	snapshot.summary = old->summary;
	while (snapshot.summary_count < old->summary_count &&
		   old->summary[snapshot.summary_count].value != NULL)
		snapshot.summary_count++;
	snapshot.manifest_list = old->manifest_list;
	snapshot.schema_id = old->schema_id != -1 ? old->schema_id : head->schema->id;
	snapshot.first_row_id = head->next_row_id;
	updates_restore_snapshot(updates, head, &snapshot);
	return true;
}

/* Returns the updates to head that restore a ref of race->before, or NULL. */
static const TableUpdates *
plan_ref(const Race *race, LakeArena *arena, const LakeTable *head, const SnapshotRef *before)
{
	const SnapshotRef *base = iceberg_find_ref(arena, race->base, before->name);
	const SnapshotRef *after = iceberg_find_ref(arena, race->after, before->name);
	const SnapshotRef *now = iceberg_find_ref(arena, head, before->name);
	TableUpdates *updates = updates_create(arena, head, NULL, lake_now_ms());
	SnapshotRef *ref = lake_alloc(arena, sizeof *ref);

	*ref = now != NULL ? *now : *before;
	if (after == NULL && now == NULL)
	{
		/* If its snapshot has remained, the ref was dropped on purpose. */
		if (iceberg_find_snapshot(arena, race->after, ref->snapshot_id) != NULL ||
			(iceberg_find_snapshot(arena, head, ref->snapshot_id) == NULL &&
			 !restore_snapshot(race, updates, head, ref->snapshot_id)))
			return NULL;
	}
	else if (base == NULL || after == NULL || now == NULL || now->is_tag != before->is_tag)
		return NULL;
	else
	{
#define MERGE(field) \
	(ref->field = merge_setting(base->field, before->field, after->field, now->field))
		MERGE(max_ref_age_ms);
		MERGE(max_snapshot_age_ms);
		MERGE(min_snapshots_to_keep);
		if (has_same_retention(ref, now))
			return NULL;
	}
	updates_require_ref(updates, ref->name, now != NULL ? now->snapshot_id : -1);
	updates_add(updates, (TableUpdate) {.action = UPDATE_SET_SNAPSHOT_REF, .ref = ref});
	return updates;
}

/* Restores a ref in the latest version.  Returns false if a retry is needed. */
static bool
try_restore(const Race *race, LakeArena *arena, const SnapshotRef *ref, bool may_retry)
{
	RestClient *client = race->access->client;
	const char *name = rest_table_name(arena, race->ident);
	int			depth;
	const char **levels = rest_namespace_levels(arena, race->ident.name_space, &depth);
	HttpRequest request;
	const HttpResponse *response;
	const TableUpdates *updates;
	const LakeTable *head;
	TableHandle handle;

	if (!rest_access_load(race->access, arena, race->ident, &handle))
		lake_throw(LAKE_ERROR_NO_TABLE, "lake table \"%s\" does not exist", name);
	head = handle.format->open(arena, race->access->store, &handle);
	if (!format_is_same_table(race->base, head))
		lake_throw(LAKE_ERROR_NO_TABLE, "lake table \"%s\" has been replaced", name);
	updates = plan_ref(race, arena, head, ref);
	if (updates == NULL)
		return true;
	request = rest_request(client, arena, "POST", rest_table_route(client, arena, race->ident),
						   rest_commit_request(arena, levels, depth, race->ident.name, updates));
	rest_use_token(&request, rest_access_token(race->access, arena, race->ident));
	response = rest_send(client, arena, &request);
	if (may_retry && (response->status == 400 || response->status == 409))
		return false;
	rest_check(client, arena, response, "restore reference", ref->name);
	lake_log(LAKE_LOG_WARNING, "restored a concurrent change to %s \"%s\" of lake table \"%s\"",
			 ref->is_tag ? "tag" : "branch", ref->name, name);
	return true;
}

/* Restores the refs that were concurrently created or changed, if overwritten. */
static void
restore_refs(const Race *race)
{
	LakeArena  *scratch = lake_arena_create(race->arena, "restored ref");
	size_t		count;
	size_t		base_count;
	const SnapshotRef *refs = iceberg_refs(race->arena, race->before, &count);
	const SnapshotRef *base_refs = iceberg_refs(race->arena, race->base, &base_count);

	for (size_t i = 0; i < count; i++)
	{
		const SnapshotRef *base = snapshot_refs_find(base_refs, base_count, refs[i].name);

		lake_arena_reset(scratch);
		if ((base != NULL && has_same_retention(base, &refs[i])) ||
			plan_ref(race, scratch, race->after, &refs[i]) == NULL)
			continue;
		for (int attempt = 1; !try_restore(race, scratch, &refs[i],
										   attempt < MAX_ATTEMPTS); attempt++)
			lake_arena_reset(scratch);
	}
}

void
rest_reconcile(RestAccess *access, LakeArena *arena, TableIdent ident,
			   const LakeTable *base, const LakeTable *current, const char *evidence)
{
	Race		race = {.access = access, .ident = ident, .base = base};
	RaceOutcome outcome;

	/* A server writes no version for a commit that changes nothing. */
	if (base != NULL && strcmp(base->metadata_location, current->metadata_location) == 0)
		return;
	race.arena = lake_arena_create(arena, "commit reconciliation");
	outcome = base == NULL ? RACE_UNKNOWN : find_versions(&race, current, evidence);
	if (outcome == RACE_UNKNOWN && base != NULL)
		outcome = find_versions(&race, format_open_complete(race.arena, access->store, current),
								evidence);
	if (outcome == RACE_FOUND)
		restore_refs(&race);
	else if (outcome == RACE_UNKNOWN && iceberg_evidence_expires(race.arena, evidence))
		lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME,
				   "metadata log does not show whether snapshot expiration dropped a new branch or tag");
	lake_arena_destroy(race.arena);
}
