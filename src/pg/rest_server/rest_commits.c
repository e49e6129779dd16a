/*
 * The REST endpoints that commit to tables.
 *
 * A client's updates become the first commit of the table's chain (pending_chain.c), and reach the
 * catalog when the transaction commits, like any other change.
 *
 * Invariants:
 *
 * 1. The catalog entry is locked before the requirements are checked.  The commit is therefore
 * never rebuilt, and the response can name its metadata file.
 *
 * 2. Each update needs the privileges that its effect needs in SQL.  Those that decide where files
 * are written are checked before anything is written.
 *
 * 3. The foreign table fits the result: its columns follow, and its constraints hold.
 */
#include "postgres.h"

#include "access/xact.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "base/json_writer.h"
#include "base/text.h"
#include "iceberg/inspect/client_snapshot.h"
#include "iceberg/maintenance/reachable_files.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/rest_updates.h"
#include "iceberg/update/table_copy.h"
#include "iceberg/update/table_update.h"
#include "io/file.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/holds.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/placement.h"
#include "pg/config/selector.h"
#include "pg/executor/modify/branch_check.h"
#include "pg/functions/manage/sync_table.h"
#include "pg/maintenance/client_lease.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/pending/pending_chain.h"
#include "pg/relation/access.h"
#include "pg/relation/history_events.h"
#include "pg/relation/layout_check.h"
#include "pg/rest_server/rest_commits.h"
#include "pg/rest_server/rest_privileges.h"
#include "pg/rest_server/rest_tables.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/lock.h"
#include "pg/transaction/lock_wait.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* One CommitTableRequest */
typedef struct ClientCommit
{
	RestName	name;
	LakeJson   *json;
	Oid			relid;			/* InvalidOid if it creates the table */
	bool		adds_snapshot;
	const LakeRelation *before;
	const LakeRelation *after;	/* NULL if it has no effect */
	Bitmapset  *actions;		/* of the updates that have an effect */
} ClientCommit;

/* The commits of one request */
typedef struct CommitBatch
{
	const RestRequest *request;
	List	   *commits;		/* of ClientCommit */
	const LakeTable *result;	/* of apply_commits() */
	bool		is_repeated;	/* has an earlier delivery committed them? */
} CommitBatch;

/* ---- checking the result ---- */

/* Returns the first of a snapshot and its ancestors that the commit has not added, or -1. */
static int64
known_ancestor(const ClientCommit *commit, int64 id)
{
	const LakeSnapshot *snapshot;

	while (snapshot_find_text(commit->before->table, id).len == 0 &&
		   (snapshot = iceberg_find_snapshot(lake_current_arena(), commit->after->table,
											 id)) != NULL)
		id = snapshot->parent_id;
	return id;
}

/* Checks the privileges for the net change of a ref, and then the rows that it gains. */
static void
check_ref(const ClientCommit *commit, const SnapshotRef *old, const SnapshotRef *ref)
{
	int64		ancestor = known_ancestor(commit, ref->snapshot_id);

	rest_authorize_ref(commit->before, old, ref, ancestor);
	if (ref->is_tag || (old != NULL && old->snapshot_id == ref->snapshot_id))
		return;
	if (ancestor == ref->snapshot_id)
		branch_check(commit->before, ref->name, ENTRY_SNAPSHOT, ancestor);
	else
		branch_check(commit->before, ref->name, ENTRY_NEW_SNAPSHOT, -1);
}

static void
check_refs(const ClientCommit *commit)
{
	size_t		old_count;
	size_t		count;
	const SnapshotRef *old = iceberg_refs(lake_current_arena(), commit->before->table, &old_count);
	const SnapshotRef *refs = iceberg_refs(lake_current_arena(), commit->after->table, &count);

	for (size_t i = 0, j = 0; i < count; i++)
	{
		while (j < old_count && strcmp(old[j].name, refs[i].name) < 0)
			j++;
		check_ref(commit, j < old_count && strcmp(old[j].name, refs[i].name) == 0 ? &old[j] : NULL,
				  &refs[i]);
	}
}

/* Reads a snapshot's manifest list, which also shows that the client uses our storage. */
static void
check_manifests(const ClientCommit *commit, int64 snapshot_id)
{
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake manifest list");
	const LakeTable *table = commit->after->table;
	const LakeSnapshot *snapshot = iceberg_find_snapshot(arena, table, snapshot_id);
	size_t		count = 0;
	const ManifestFile *manifests = snapshot == NULL ? NULL :
		manifest_list_read(arena, commit->after->store, snapshot, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (manifests[i].spec_id != -1 && iceberg_find_spec(table, manifests[i].spec_id) == NULL)
			lake_throw(LAKE_ERROR_CONFLICT, "snapshot %lld needs partition spec %d",
					   (long long) snapshot_id, manifests[i].spec_id);

		/* Later delete files would not apply to its rows. */
		if (manifests[i].sequence_number > iceberg_table(table)->last_sequence_number)
			lake_throw(LAKE_ERROR_INVALID,
					   "a manifest's sequence number is above the table's last one");
	}
	lake_arena_destroy(arena);
}

/*
 * Is the server's owner naming a file that is not in the server's storage?  Iceberg's compatibility
 * kit does.  The table never gains access to it: an engine can have copied the entry from a forged
 * manifest, so a commit does not prove that its author vouches for a file.
 */
static bool
is_placeholder(const LakeRelation *relation, LakeArena *arena, const char *location)
{
	ObjectStore *store;
	LakeFileStatus status;

	if (!has_privs_of_role(GetUserId(), relation->server->owner))
		return false;
	store = lake_store_create(relation->server, NULL);
	return !lake_store_allows(store, arena, lake_store_canonical(store, arena, location)) ||
		!lake_file_find_status(store, arena, location, &status);
}

/* FileVisitor; arg is the LakeRelation. */
static void
check_location(void *arg, TableFileKind kind, const char *location, int64 size)
{
	const LakeRelation *relation = arg;
	ObjectStore *store = relation->store;
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake file path");

	/*
	 * A clone can read the source's directory, but must not gain the later
	 * files there.  DuckDB puts a delete file beside its data file, where the
	 * source would remove it as an orphan.
	 */
	if (iceberg_is_clone(relation->table) && !lake_store_owns(store, arena, location))
		lake_throw_hint(LAKE_ERROR_DENIED,
						"Make the change in SQL, or repeat it after lake.rewrite_data_files() with the option rewrite-all.",
						"a commit to a clone cannot add a file in the directory of its source");
	if (!has_privs_of_role(GetUserId(), relation->server->owner))
		(void) lake_store_new_path(store, arena, location);
	if (!lake_store_allows(store, arena, lake_store_canonical(store, arena, location)) &&
		!is_placeholder(relation, arena, location))
		lake_throw(LAKE_ERROR_DENIED, "location \"%s\" leads outside the allowed directories",
				   location);
	lake_arena_destroy(arena);
}

/*
 * Confinement alone would accept a snapshot that we cannot read.  Nor does it protect other
 * engines, other databases, or a later mapping of the table under another path.
 */
static void
check_locations(const ClientCommit *commit, const LakeSnapshot *snapshot)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = commit->after->store;
	const LakeSnapshot *base = commit->before == NULL ? NULL :
		iceberg_find_snapshot(arena, commit->before->table, known_ancestor(commit, snapshot->id));

	if (iceberg_visit_added(arena, store, commit->after->table, snapshot, base, check_location,
							unconstify(LakeRelation *, commit->after)) > 0)
		lake_throw(LAKE_ERROR_INVALID, "a manifest of snapshot %lld is missing",
				   (long long) snapshot->id);
}

/* A commit can expire the parent of its own snapshot. */
static void
check_contents(const ClientCommit *commit, const LakeSnapshot *snapshot)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *table = commit->after->table;
	const LakeTable *base = commit->before == NULL ? NULL : commit->before->table;
	const LakeSnapshot *parent = iceberg_find_snapshot(arena, table, snapshot->parent_id);

	if (parent == NULL && base != NULL)
		parent = iceberg_find_snapshot(arena, base, snapshot->parent_id);
	client_snapshot_check(arena, commit->after->store, table, snapshot, parent,
						  base == NULL ? 0 : base->next_row_id);
}

static void
check_snapshot(const ClientCommit *commit, int64 id)
{
	const LakeTable *table = commit->after->table;
	const LakeSnapshot *snapshot = iceberg_find_snapshot(lake_current_arena(), table, id);
	bool		is_current = table->current_snapshot != NULL && table->current_snapshot->id == id;

	check_manifests(commit, id);
	if (snapshot != NULL && commit->after->store->limit != NULL)
		check_locations(commit, snapshot);

	if (commit->before != NULL)
		rest_authorize_destination(commit->after, id);
	if (snapshot != NULL)
		check_contents(commit, snapshot);

	/* check_refs() covers the current snapshot of an existing table. */
	if (snapshot != NULL && (commit->before == NULL || !is_current))
		branch_check_staged(commit->after, snapshot);
}

/*
 * Checks the locations of the statistics files.  Opening a local one fails if it is a directory, or
 * if its name is too long.  Expiration would queue such a path, and it could never be deleted.
 */
static void
check_statistics(const LakeRelation *relation)
{
	size_t		count;
	const IcebergStatisticsFile *files = iceberg_statistics_files(lake_current_arena(),
																  relation->table, &count);

	for (size_t i = 0; i < count && relation->store->limit != NULL; i++)
	{
		LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake statistics file");

		check_location(unconstify(LakeRelation *, relation), TABLE_FILE_STATISTICS, files[i].path,
					   -1);
		if (!has_privs_of_role(GetUserId(), relation->server->owner) &&
			!lake_store_is_remote(relation->store, arena, files[i].path))
			(void) lake_file_find(relation->store, arena, files[i].path);
		lake_arena_destroy(arena);
	}
}

/* The metadata takes precedence over the segments, so a reused id would falsify the history. */
static void
check_unused_id(const LakeRelation *relation, int64 id)
{
	if (segments_find(table_segments(lake_current_arena(), relation->table, relation->store,
									 PG_INT64_MIN), id) != NULL)
		lake_throw(LAKE_ERROR_INVALID, "snapshot id %lld has already been used", (long long) id);
}

static void
check_update(const ClientCommit *commit, const TableUpdate *update)
{
	const LakeTable *table = commit->after->table;

	if (update->action == UPDATE_SET_PROPERTIES || update->action == UPDATE_REMOVE_PROPERTIES)
		table->format->properties->check_changes(lake_current_arena(), commit->after->store, table,
												 update->count, update->properties);
	if (update->action != UPDATE_ADD_SNAPSHOT)
		return;
	check_unused_id(commit->before, json_get_int64(update->json, "snapshot-id"));

	/*
	 * An old snapshot may have expired before.  Its files then leave the
	 * deletion queue, unless a run has already found them unreferenced.
	 */
	if (json_get_int64(update->json,
					   "timestamp-ms") < iceberg_last_updated_ms(commit->before->table))
		ownership_lock_adoption(table->uuid);
}

/* The DDL fires event triggers.  If one renames the table, its chain is no longer under our key. */
static void
follow_schema(const ClientCommit *commit)
{
	const PendingTable *table;

	sync_all_columns(commit->relid, commit->before->table->schema);
	table = pending_find(commit->before);
	if (table == NULL || table->relation->relid != commit->relid)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("cannot rename or drop foreign table \"%s\" during a commit to it",
					   commit->before->name));
}

static void
check_result(const ClientCommit *commit, const TableUpdates *updates)
{
	const LakeTable *table = commit->after->table;
	ErrorContextCallback context;

	rest_push_input_context(&context);
	for (size_t i = 0; i < updates->updates.count; i++)
		check_update(commit, &updates->updates.items[i]);
	if (bms_is_member(UPDATE_REMOVE_SPEC, commit->actions))
	{
		for (size_t i = 0; i < iceberg_table(table)->snapshot_count; i++)
			check_manifests(commit, iceberg_table(table)->snapshot_texts[i].id);
	}
	if (bms_is_member(UPDATE_SET_STATISTICS, commit->actions) ||
		bms_is_member(UPDATE_SET_PARTITION_STATISTICS, commit->actions))
		check_statistics(commit->after);
	if (bms_is_member(UPDATE_SET_LOCATION, commit->actions))
		placement_check_existing(cleanup_table_of(commit->after));
	if (bms_is_member(UPDATE_SET_CURRENT_SCHEMA, commit->actions))
		follow_schema(commit);
	if (bms_is_member(UPDATE_SET_DEFAULT_SPEC, commit->actions))
		layout_check_partitioning(commit->relid, table);
	if (bms_is_member(UPDATE_SET_DEFAULT_SORT_ORDER, commit->actions))
		layout_check_sort_order(commit->relid, table);
	for (size_t i = 0; i < updates->updates.count; i++)
	{
		if (updates->updates.items[i].action == UPDATE_ADD_SNAPSHOT)
			check_snapshot(commit, json_get_int64(updates->updates.items[i].json, "snapshot-id"));
	}
	check_refs(commit);
	holds_check_change(commit->before, table, false);
	error_context_stack = context.previous;
}

/* ---- committing ---- */

/*
 * Finds and locks the foreign table.  Its final lock must precede that of the catalog entry, which
 * writers take last.
 */
static void
begin_commit(ClientCommit *commit)
{
	RestName	name = commit->name;
	LakeJson   *json = commit->json;
	ErrorContextCallback context;
	LakeJson   *selection;
	int32		schema_id;
	bool		creates;

	rest_push_input_context(&context);
	creates = rest_updates_find(json, "requirements", "type", "assert-create") != NULL;
	commit->adds_snapshot = rest_updates_find(json, "updates", "action", "add-snapshot") != NULL;
	selection = rest_updates_find(json, "updates", "action", "set-current-schema");
	schema_id = selection == NULL ? LAST_ADDED : json_get_int32(selection, "schema-id");
	error_context_stack = context.previous;
	commit->relid = rest_find_table(name, creates);
	if (!OidIsValid(commit->relid))
		return;
	rest_authorize_writer(commit->relid);
	if (selection != NULL && !creates && privilege_is_owner(commit->relid, GetUserId()) &&
		schema_id != rest_open_table(commit->relid)->table->schema->id)
	{
		/* Two requests that upgraded their locks would deadlock. */
		UnlockRelationOid(commit->relid, AccessShareLock);
		LockRelationOid(commit->relid, AccessExclusiveLock);
		if (rest_find_table(name, false) != commit->relid)
			lake_throw(LAKE_ERROR_CONFLICT, "the table has been replaced");
	}
	LockRelationOid(commit->relid, RowExclusiveLock);
}

/* Returns the updates, which last as long as the transaction.  Raises 40001 for a conflict. */
static const TableUpdates *
parse_updates(const ClientCommit *commit)
{
	LakeArena  *arena = lake_arena_create(lake_arena_of(CurTransactionContext),
										  "lake REST updates");
	ErrorContextCallback context;
	const TableUpdates *updates;
	const char *conflict;

	rest_push_input_context(&context);
	updates = rest_updates_for_commit(arena, commit->before->table, commit->json, rest_author(),
									  &conflict);
	error_context_stack = context.previous;
	if (updates != NULL)
		return updates;
	commit_stats_conflict(relation_commit_stats(commit->before), CONFLICT_HISTORY);
	lake_throw(LAKE_ERROR_CONFLICT, "%s", conflict);
}

/* Records what the client has changed besides adding snapshots.  DDL has recorded the columns. */
static void
record_events(const ClientCommit *commit, const TableUpdates *updates)
{
	static const char *const descriptions[] = {
		[UPDATE_FORMAT_VERSION] = "set format_version",
		[UPDATE_SET_DEFAULT_SPEC] = "set partition_by",
		[UPDATE_SET_DEFAULT_SORT_ORDER] = "set sort_by",
		[UPDATE_SET_LOCATION] = "set location"
	};
	const LakeRelation *before = commit->before;
	LAKE_ARRAY(KeyValue) properties = {.arena = lake_current_arena()};

	history_events_add_refs(before->server, NULL, before->table, commit->after->table);
	for (size_t i = 0; i < updates->updates.count; i++)
	{
		const TableUpdate *update = &updates->updates.items[i];

		if (update->action != UPDATE_SET_PROPERTIES && update->action != UPDATE_REMOVE_PROPERTIES)
			continue;
		for (int j = 0; j < update->count; j++)
			lake_array_append(&properties, update->properties[j]);
	}
	history_events_add_properties(before->server, before->table, (int) properties.count,
								  properties.items);
	for (int action = 0; action < lengthof(descriptions); action++)
	{
		if (descriptions[action] != NULL && bms_is_member(action, commit->actions))
			history_events_add_alteration(before->server, before->table, descriptions[action]);
	}
	history_events_follow(before->server, before->table, commit->after->table);
}

/* lake_try callback: does the compaction that the worker has deferred; see client_lease.c. */
static void
compact_table(void *arg)
{
	const ClientCommit *commit = arg;
	MemoryContext caller = MemoryContextSwitchTo(CurTransactionContext);

	/* The table's owner could have other credentials than this transaction. */
	SavedIdentity client = identity_begin_work(GetUserId());

	setting_override("lakefdw.truncate_nanoseconds", "off");
	maintenance_compact_briefly(commit->relid);
	identity_restore(&client);
	MemoryContextSwitchTo(caller);
}

/* A failure of the compaction must not fail the client's commit. */
static void
renew_lease(ClientCommit *commit)
{
	const LakeSnapshot *head = commit->after->table->current_snapshot;
	ErrorData  *error;

	/* A client that compacts in several commits still needs its input files. */
	if (!client_lease_renew(commit->after, true) || head == NULL ||
		strings_equal(head->operation, "replace"))
		return;
	error = lake_try_all(compact_table, commit);
	if (error != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
	if (error != NULL)
		ereport(LOG,
				errmsg("could not compact foreign table \"%s\": %s",
					   commit->before->name, error->message));
	(void) client_lease_renew(pending_get(commit->before)->relation, false);
}

/*
 * Adds a commit to the transaction, and returns the resulting version.  That is final if the commit
 * is alone.  Several get a common timestamp later, and their response has no metadata.
 */
static const LakeTable *
apply_commit(ClientCommit *commit, bool is_alone)
{
	const LakeRelation *relation = commit->before = rest_open_table(commit->relid);
	const TableUpdates *updates;
	PendingTable *table = pending_find(relation);
	CommitOptions *options;

	if (table != NULL && !pending_is_blank(table))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot commit to foreign table \"%s\", which the transaction has already changed",
					   relation->name));
	updates = parse_updates(commit);
	if (updates_are_empty(updates))
		return relation->table;
	lock_queue_join(relation);
	for (size_t i = 0; i < updates->updates.count; i++)
	{
		rest_authorize_update(relation, &updates->updates.items[i]);
		commit->actions = bms_add_member(commit->actions, updates->updates.items[i].action);
	}
	confine_client_table(relation);
	table = pending_begin(relation, PENDING_HISTORY);
	options = pending_commit_options(table, NULL);
	options->updates = updates;
	options->updates_base = lake_strdup(updates->arena, relation->table->metadata_location);
	commit->after = pending_end_log(table, relation, options, NULL)->relation;
	check_result(commit, updates);
	record_events(commit, updates);
	if (commit->adds_snapshot)
		renew_lease(commit);

	/* Compacting, or validating a rollback, can add commits. */
	table = pending_get(relation);
	table->link.is_announced = is_alone;
	return table->relation->table;
}

/* Like apply_commit(), for one that completes a staged creation. */
static const LakeTable *
apply_creation(const RestRequest *request, ClientCommit *commit)
{
	ErrorContextCallback context;
	const IcebergTable *table;

	commit->after = rest_create_staged(request, commit->name, commit->json);
	table = iceberg_table(commit->after->table);
	rest_push_input_context(&context);
	for (size_t i = 0; i < table->snapshot_count; i++)
		check_snapshot(commit, table->snapshot_texts[i].id);
	check_statistics(commit->after);
	error_context_stack = context.previous;
	(void) client_lease_renew(commit->after, true);
	return commit->after->table;
}

/*
 * Applies a list of ClientCommits, and returns the new version of the last table.  Those that add
 * snapshots must come first.  If none of them has an effect, the request has arrived twice, and a
 * conflict in the rest would make the client delete the files that it has committed.
 */
static const LakeTable *
apply_commits(const RestRequest *request, List *commits)
{
	const LakeTable *result = NULL;
	List	   *relids = NIL;
	bool		is_new = false;

	if (IsolationUsesXactSnapshot() || selector_has_settings())
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("a REST commit must apply to the latest version of a table"),
				errhint("Use READ COMMITTED, and reset lakefdw.as_of, lakefdw.branch and lakefdw.wap_id."));
	foreach_ptr(const ClientCommit, commit, commits)
	{
		if (OidIsValid(commit->relid))
			relids = lappend_oid(relids, commit->relid);
	}

	/* The statement's snapshot can predate a table that we waited for. */
	PushActiveSnapshot(GetTransactionSnapshot());
	lock_lake_tables(relids, false);
	PopActiveSnapshot();
	foreach_ptr(ClientCommit, commit, commits)
	{
		if (result != NULL && !is_new && !commit->adds_snapshot)
			break;
		result = OidIsValid(commit->relid) ? apply_commit(commit, list_length(commits) == 1) :
			apply_creation(request, commit);
		is_new |= !commit->adds_snapshot || commit->after != NULL;
	}
	return result;
}

/* lake_try callback */
static void
apply_batch(void *arg)
{
	CommitBatch *batch = arg;
	List	   *ordered = NIL;

	foreach_ptr(ClientCommit, commit, batch->commits)
	{
		begin_commit(commit);
		ordered = commit->adds_snapshot ? lcons(commit, ordered) : lappend(ordered, commit);
	}
	batch->result = apply_commits(batch->request, ordered);
}

/* ---- repeated requests ---- */

/* Returns the latest version of a table that the role can read, or NULL.  Takes no lock on it. */
static const LakeTable *
peek_table(Oid relid, const char *uuid)
{
	LakeTableOptions options;
	LakeRelation relation = {.options = &options};
	TableHandle handle;

	if (!rest_serves_table(relid) ||
		pg_class_aclcheck(relid, GetUserId(), ACL_SELECT) != ACLCHECK_OK)
		return NULL;
	options_get_table(relid, &options);
	if (uuid != NULL &&
		(options.table_uuid == NULL || pg_strcasecmp(options.table_uuid, uuid) != 0))
		return NULL;
	relation.server_oid = GetForeignServerIdByRelId(relid);
	lake_relation_connect(&relation, relation_owner(relid), InvalidOid);
	if (!relation.catalog->ops->load_table(relation.catalog, lake_current_arena(),
										   options_ident(&options), NULL, &handle))
		return NULL;
	return metadata_cache_open(relation.store, &handle, CurrentMemoryContext);
}

/*
 * Like peek_table(), for the table of a commit, even if it has been renamed.
 * Sets commit->relid.
 */
static const LakeTable *
peek_target(ClientCommit *commit)
{
	LakeJson   *requirement = rest_updates_find(commit->json, "requirements", "type",
												"assert-table-uuid");
	const char *uuid = requirement == NULL ? NULL : json_get_string(requirement, "uuid");
	const LakeTable *table;

	commit->relid = get_relname_relid(commit->name.table,
									  rest_find_schema(commit->name.schema, true));
	table = peek_table(commit->relid, NULL);
	if (uuid == NULL || (table != NULL && strings_equal(table->uuid, uuid)))
		return table;
	foreach_oid(relid, foreign_tables_list(InvalidOid))
	{
		CHECK_FOR_INTERRUPTS();
		commit->relid = relid;
		if ((table = peek_table(relid, uuid)) != NULL)
			return table;
	}
	return NULL;
}

/* lake_try callback: sets is_repeated. */
static void
detect_repetition(void *arg)
{
	CommitBatch *batch = arg;

	foreach_ptr(ClientCommit, commit, batch->commits)
	{
		const LakeTable *table;

		if (rest_updates_find(commit->json, "updates", "action", "add-snapshot") == NULL)
			continue;
		table = peek_target(commit);
		batch->is_repeated = table != NULL &&
			rest_updates_are_repeated(lake_current_arena(), table, commit->json);
		if (!batch->is_repeated)
			return;
	}
}

/*
 * Has an earlier delivery committed the batch that has just failed?  If the storage or the history
 * cannot tell, raises 08007, unless the failure already says so.
 */
static bool
was_committed(CommitBatch *batch, const ErrorData *failure)
{
	ErrorData  *error = lake_try(detect_repetition, batch);

	if (error != NULL && error->sqlerrcode != failure->sqlerrcode &&
		(ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_CONNECTION_EXCEPTION ||
		 ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_SYSTEM_ERROR))
		lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME,
				   "could not determine whether the snapshot has already been committed");
	return error == NULL && batch->is_repeated;
}

/*
 * Waits for other deliveries of a request that adds snapshots.  One that is stalled, for example
 * by a synchronous standby, could commit after we have reported a lock timeout as a conflict.
 */
static void
lock_request(const RestRequest *request)
{
	const char *body = json_text(request->body);

	if (strstr(body, "\"add-snapshot\"") != NULL)
	{
		LOCKTAG		tag = lock_tag(psprintf("%u %s", GetUserId(), body), LAKE_LOCK_REQUEST);
		int			nest_level = NewGUCNestLevel();

		setting_override("lock_timeout", "0");
		(void) LockAcquire(&tag, ExclusiveLock, false, false);
		AtEOXact_GUC(true, nest_level);
	}
}

/*
 * Like apply_commits(), but returns NULL instead of failing if an earlier delivery has committed.
 * DuckDB repeats a request whose response is lost, and deletes its data files after any error,
 * such as a lock timeout.
 */
static const LakeTable *
apply_once(const RestRequest *request, List *commits)
{
	CommitBatch batch = {request, commits};
	ErrorData  *error;

	lock_request(request);
	error = lake_try_all(apply_batch, &batch);
	if (error != NULL &&
		(error->sqlerrcode == ERRCODE_QUERY_CANCELED || !was_committed(&batch, error)))
		ReThrowError(error);
	return batch.result;
}

/* ---- endpoints ---- */

const char *
rest_update_table(const RestRequest *request)
{
	ClientCommit commit = {request->name, request->body};
	const LakeTable *table = apply_once(request, list_make1(&commit));

	if (table != NULL)
		return rest_commit_result(table);

	/* The response needs the same privileges as loading the table. */
	if (!ConditionalLockRelationOid(commit.relid, AccessShareLock) ||
		compat_namespace_aclcheck(get_rel_namespace(commit.relid), GetUserId(), ACL_USAGE) !=
		ACLCHECK_OK)
		lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME,
				   "the snapshot has been committed, but the table cannot be loaded");
	return rest_commit_result(rest_open_table(commit.relid)->table);
}

const char *
rest_commit_transaction(const RestRequest *request)
{
	LakeJson   *changes = rest_member(request->body, "table-changes", JSON_ARRAY, true);
	List	   *commits = NIL;

	for (size_t i = 0; i < json_array_count(changes, "table-changes"); i++)
	{
		LakeJson   *json = json_array_at(changes, i);
		RestName	name = rest_identifier(rest_member(json, "identifier", JSON_OBJECT, true));
		ClientCommit *commit = palloc(sizeof *commit);

		*commit = (ClientCommit) {name, json};
		commits = lappend(commits, commit);
	}
	(void) apply_once(request, commits);
	return NULL;
}
