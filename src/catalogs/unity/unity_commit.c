/*
 * Committing to the Delta tables of Unity Catalog.
 *
 * A commit to a catalog-managed table takes effect when the catalog ratifies its staged file.
 * Publishing that file in the log comes afterward, and any writer may do it.  An external table
 * commits to its log, and the catalog learns only of changes to its definition.
 *
 * Delta protocol, "Catalog-managed tables", and Unity Catalog Managed Tables Specification,
 * "Write a Commit".
 */
#include "base/json_writer.h"
#include "base/random.h"
#include "base/text.h"
#include "catalogs/delta_catalog.h"
#include "catalogs/rest/rest_commit.h"
#include "catalogs/rest/rest_route.h"
#include "catalogs/unity/unity_access.h"
#include "catalogs/unity/unity_commit.h"
#include "catalogs/unity/unity_updates.h"
#include "io/file.h"
#include "io/http/http.h"
#include "io/uncommitted_files.h"

#define PUT_ATTEMPTS 3

/* The limit on the work that follows a successful commit, apart from a checkpoint */
#define FOLLOW_UP_MS 30000

/* A commit that has succeeded */
typedef struct FollowUp
{
	RestAccess *access;
	const TableCommit *commit;
	const char *table_id;
	LakeBytes	text;			/* of the commit, if it is to be published */
	bool		is_published;
} FollowUp;

void
unity_check_commit(LakeArena *arena, const PlannedCommit *plan)
{
	/* The catalog requires these, but does not check them in every request. */
	static const char *const fixed[] = {"io.unitycatalog.tableId", DELTA_VECTORS_PROPERTY};
	const DeltaTable *base = delta_table(plan->base);
	const DeltaUpdates *updates = delta_updates(plan->updates);
	const DeltaDefinition *new;

	if (updates != NULL && updates->expiration != NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED, "Use the service's own maintenance.",
						"expiring versions of a Delta table in Unity Catalog is not supported");
	if (updates == NULL || base->log.ratified == NULL)
		return;
	new = unity_new_definition(arena, base->definition, updates);
	for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++)
	{
		if (!strings_equal(properties_get(base->definition->configuration, fixed[i]),
						   properties_get(new->configuration, fixed[i])))
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot change property \"%s\" of a catalog-managed Delta table", fixed[i]);
	}
}

/* Sends a request that is not itself a commit. */
static void
post_update(const FollowUp *done, LakeArena *arena, LakeJson *request)
{
	RestClient *client = done->access->client;
	TableIdent	ident = done->commit->ident;
	const char *url = unity_table_url(done->access, arena, ident);

	rest_check(client, arena, rest_call(client, arena, "POST", url, request), "update table",
			   rest_table_name(arena, ident));
}

/* ---- catalog-managed tables ---- */

/* All who write a file of this name write the same contents, so the put can be repeated. */
static void
put_log_file(ObjectStore *store, LakeArena *arena, const char *location, LakeBytes text)
{
	PutResult	result = PUT_UNKNOWN;
	StoreError	error;

	for (int i = 0; i < PUT_ATTEMPTS && result == PUT_UNKNOWN; i++)
		result = lake_store_put_if_absent(store, arena, location, text, &error);
	if (result == PUT_OK || result == PUT_EXISTS)
		return;
	if (result == PUT_UNKNOWN)
		lake_throw(LAKE_ERROR_IO, "could not write Delta log file \"%s\": %s", location,
				   error.message);
	store_error_throw(&error);
}

/* The catalog may then forget these commits, so their copies must be durable. */
static void
add_published(LakeJson *request, int64_t version)
{
	json_add_int(unity_request_add(request, "set-latest-backfilled-version"),
				 "latest-published-version", version);
}

/*
 * Publishes the commits that other writers have left staged.  The log must be written in order,
 * and the catalog refuses commits while too many are unpublished.
 */
static void
publish_backlog(ObjectStore *store, LakeArena *arena, const DeltaLog *log, LakeJson *request)
{
	const RatifiedCommits *ratified = log->ratified;
	LakeArena  *scratch = lake_arena_create(arena, "Delta commit");

	for (int64_t version = ratified_first_staged(ratified); version <= ratified->latest; version++)
	{
		InputFile  *file = lake_file_open_sized(store, scratch,
												log_commit_file(scratch, log, version),
												LAKE_SIZE_UNKNOWN, FILE_METADATA, "Delta log file");

		put_log_file(store, scratch, log_commit_location(scratch, log->location, version),
					 lake_file_read_all(file, scratch, DELTA_MAX_COMMIT_BYTES));
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
	if (ratified->staged_count > 0)
		add_published(request, ratified->latest);
}

/*
 * Writes the staged file, and proposes it in the request.  The file is never deleted, since a
 * delayed request could still have it ratified.
 */
static void
stage(ObjectStore *store, LakeArena *arena, const DeltaUpdates *updates, LakeBytes text,
	  LakeJson *request)
{
	LakeJson   *proposal = json_add_object(unity_request_add(request, "add-commit"), "commit");
	char		uuid[37];
	const char *name;

	random_uuid(uuid);
	name = lake_printf(arena, "%020lld.%s.json", (long long) updates->version, uuid);
	put_log_file(store, arena, log_staged_location(arena, updates->location, name), text);
	json_add_int(proposal, "version", updates->version);
	json_add_int(proposal, "timestamp", updates->time_ms);
	json_add_string(proposal, "file-name", name);
	json_add_int(proposal, "file-size", (int64_t) text.len);
	json_add_int(proposal, "file-modification-timestamp", lake_now_ms());
}

static void
publish_own(LakeArena *arena, void *arg)
{
	FollowUp   *done = arg;
	const DeltaUpdates *updates = delta_updates(done->commit->updates);
	LakeJson   *request = unity_request_create(arena, done->table_id);

	put_log_file(done->access->store, arena,
				 log_commit_location(arena, updates->location, updates->version), done->text);
	done->is_published = true;
	add_published(request, updates->version);
	post_update(done, arena, request);
}

static CommitResult
commit_managed(RestAccess *access, LakeArena *arena, TableCommit *commit)
{
	ObjectStore *store = access->store;
	const DeltaTable *base = delta_table(commit->base_table);
	const DeltaUpdates *updates = delta_updates(commit->updates);
	const char *table_id = base->log.ratified->table_id;
	FollowUp	done = {.access = access, .commit = commit, .table_id = table_id};
	LakeJson   *request = unity_request_create(arena, table_id);
	const HttpResponse *response;
	StoreError	error;

	done.text = delta_commit_text(arena, commit->base_table, commit->updates);

	/* Once the store has passed this test, the host prepares no more files. */
	if (commit->metadata_file != NULL)
	{
		lake_store_check_conditional_put(store, arena, commit->metadata_file, done.text);
		uncommitted_discard(store->uncommitted, commit->metadata_file);
	}
	publish_backlog(store, arena, &base->log, request);
	unity_request_describe(arena, request, base->definition, updates);
	stage(store, arena, updates, done.text, request);
	response = rest_commit_send(access, arena, commit,
								unity_table_url(access, arena, commit->ident), request);
	if (!http_succeeded(response))
		return rest_commit_failure(access, arena, commit, response);
	if (!http_run_guarded(publish_own, &done, FOLLOW_UP_MS, &error))
		lake_log(LAKE_LOG_WARNING,
				 "version %lld of Delta table \"%s\" was committed, but the next writer must publish it: %s",
				 (long long) updates->version, rest_table_name(arena, commit->ident),
				 error.message);
	if (done.is_published)
		delta_catalog_checkpoint(store, commit);
	return CATALOG_OK;
}

/* ---- external tables ---- */

static void
report_definition(LakeArena *arena, void *arg)
{
	const FollowUp *done = arg;
	const DeltaUpdates *updates = delta_updates(done->commit->updates);
	LakeJson   *request = unity_request_create(arena, done->table_id);
	LakeJson   *version = unity_request_add(request, "update-metadata-snapshot-version");

	json_add_int(version, "last-commit-version", updates->version);
	json_add_int(version, "last-commit-timestamp-ms", updates->time_ms);
	unity_request_describe(arena, request, delta_table(done->commit->base_table)->definition,
						   updates);
	post_update(done, arena, request);
}

static CommitResult
commit_to_log(RestAccess *access, LakeArena *arena, TableCommit *commit, const UnityTable *table)
{
	Catalog    *log = delta_catalog_create(arena, access->store, table->location);
	const DeltaUpdates *updates = delta_updates(commit->updates);
	FollowUp	done = {.access = access, .commit = commit, .table_id = table->id};
	CommitResult result = log->ops->commit(log, arena, commit);
	StoreError	error;

	/*
	 * Discard the handle that the log has returned.  It has no credentials,
	 * and the table may have become catalog-managed.
	 */
	commit->current = (TableHandle) {0};
	if (result == CATALOG_OK && updates != NULL &&
		(updates->metadata.data != NULL || updates->protocol.data != NULL) &&
		!http_run_guarded(report_definition, &done, FOLLOW_UP_MS, &error))
		lake_log(LAKE_LOG_WARNING,
				 "Unity Catalog still shows the previous definition of Delta table \"%s\": %s",
				 rest_table_name(arena, commit->ident), error.message);
	return result;
}

CommitResult
unity_commit(RestAccess *access, LakeArena *arena, TableCommit *commit)
{
	const char *base = commit->base.location;
	const HttpResponse *refusal;
	UnityTable	table;

	commit->current = (TableHandle) {0};
	if (commit->updates != NULL && delta_table(commit->base_table)->log.ratified != NULL)
		return commit_managed(access, arena, commit);

	/* A log stays in place when its table is dropped from the catalog. */
	refusal = unity_describe(access, arena, commit->ident, &table);
	if (refusal != NULL && !rest_is_missing(arena, refusal))
		rest_check(access->client, arena, refusal, "load table",
				   rest_table_name(arena, commit->ident));
	if (refusal != NULL ||
		strcmp(table.location, location_parent(arena, location_parent(arena, base))) != 0)
		return CATALOG_GONE;
	if (table.kind == UNITY_CATALOG_MANAGED && commit->updates == NULL)
		return log_name_version(location_name(base)) == table.ratified.latest ?
			CATALOG_OK : CATALOG_STALE;
	if (table.kind != UNITY_EXTERNAL && commit->updates != NULL)
		return CATALOG_STALE;
	return commit_to_log(access, arena, commit, &table);
}
