/*
 * Committing to the tables of an Iceberg REST catalog.
 *
 * A request that the server may have executed is repeated only as rest_idempotency.c
 * describes.  Its requirements keep it from adding its snapshots twice.  We report the last
 * response, from which the host determines the outcome.
 */
#include <string.h>

#include "base/json_writer.h"
#include "catalogs/rest/rest_commit.h"
#include "catalogs/rest/rest_route.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/commit_evidence.h"
#include "iceberg/update/rest_request.h"
#include "iceberg/update/table_update.h"

/* ---- updates that must not be sent ---- */

static int
count_snapshots(LakeArena *arena, const TableUpdates *updates)
{
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);
	int			snapshots = 0;

	for (size_t i = 0; i < count; i++)
		snapshots += list[i].action == UPDATE_ADD_SNAPSHOT;
	return snapshots;
}

static bool
sets_tag(LakeArena *arena, const TableUpdates *updates)
{
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (list[i].action == UPDATE_SET_SNAPSHOT_REF && list[i].ref->is_tag)
			return true;
	}
	return false;
}

/* Is each new snapshot made the head of main, with no other change to a ref? */
static bool
only_advances_main(LakeArena *arena, const TableUpdates *updates)
{
	int64_t		staged_id = -1;
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (list[i].action == UPDATE_ADD_SNAPSHOT)
		{
			if (staged_id != -1)
				return false;
			staged_id = json_get_int64(list[i].json, "snapshot-id");
		}
		else if (list[i].action == UPDATE_SET_SNAPSHOT_REF)
		{
			if (strcmp(list[i].ref->name, "main") != 0 || list[i].ref->snapshot_id != staged_id)
				return false;
			staged_id = -1;
		}
	}
	return staged_id == -1;
}

/*
 * Nessie accepts these changes, but ignores some and publishes every new snapshot.  We
 * recognize its tables even without the preset.
 */
static void
check_refs(RestClient *client, LakeArena *arena, const PlannedCommit *plan)
{
	bool		is_nessie =
		properties_get_if_valid(plan->base, "nessie.catalog.content-id") != NULL;
	const RestService *service = is_nessie ? rest_service_find("nessie") :
		rest_client_service(client);

	if ((service->traits & REST_ONLY_MAIN) != 0 &&
		(!only_advances_main(arena, plan->updates) ||
		 (plan->adds_snapshot && (plan->branch == NULL || strcmp(plan->branch, "main") != 0))))
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "%s does not support rollback, staged snapshots, branches or tags of a table",
				   service->title);
	if (sets_tag(arena, plan->updates))
		rest_client_require(client, REST_NO_TAGS, "tags");
}

void
rest_check_commit(RestAccess *access, LakeArena *arena, const PlannedCommit *plan)
{
	const RestService *service = rest_client_service(access->client);

	check_refs(access->client, arena, plan);
	if ((service->traits & REST_ONE_SNAPSHOT) != 0 &&
		count_snapshots(arena, plan->updates) + plan->adds_snapshot > 1)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Commit the transaction's earlier changes to the table first.",
						"%s does not support adding more than one snapshot to a table in a transaction",
						service->title);
	if ((service->traits & REST_NO_POSITION_DELETES) != 0 && plan->adds_position_deletes)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Set the table properties write.delete.mode, write.update.mode and write.merge.mode to copy-on-write.",
						"%s does not support position delete files", service->title);
}

/* ---- sending ---- */

/* The argument of a commit request's callbacks */
typedef struct Attempt
{
	HttpRequest request;		/* with the client's own callbacks */
	CommitReport *report;
} Attempt;

/* If we cannot get a token for the first try, the commit has certainly failed. */
static void
authorize(void *arg, LakeArena *arena, HttpRequest *copy)
{
	Attempt    *attempt = arg;

	attempt->request.authorize(attempt->request.arg, arena, copy);
	attempt->report->may_be_applied = true;
}

static HttpRetry
should_retry(void *arg, LakeArena *arena, const HttpResponse *response)
{
	Attempt    *attempt = arg;

	return attempt->request.should_retry(attempt->request.arg, arena, response);
}

const HttpResponse *
rest_commit_send(RestAccess *access, LakeArena *arena, TableCommit *commit, const char *target,
				 LakeJson *body)
{
	HttpRequest wrapped = rest_request(access->client, arena, "POST", target, body);
	Attempt		attempt = {wrapped, &commit->report};

	if (commit->next == NULL)
		rest_use_token(&wrapped, rest_access_token(access, arena, commit->ident));
	wrapped.authorize = authorize;
	wrapped.should_retry = should_retry;
	wrapped.arg = &attempt;
	return rest_send(access->client, arena, &wrapped);
}

static const HttpResponse *
send_updates(RestAccess *access, LakeArena *arena, TableCommit *first)
{
	RestClient *client = access->client;
	const char *route = "transactions/commit";
	LakeJson   *body = json_new_object(arena);
	LakeJson   *changes = json_add_array(body, "table-changes");

	for (const TableCommit *commit = first; commit != NULL; commit = commit->next)
	{
		int			depth;
		const char **levels = rest_namespace_levels(arena, commit->ident.name_space, &depth);

		json_push(changes, rest_commit_request(arena, levels, depth, commit->ident.name,
											   commit->updates));
	}
	if (first->next == NULL)
	{
		route = rest_table_route(client, arena, first->ident);
		body = json_array_at(changes, 0);
	}
	return rest_commit_send(access, arena, first, route, body);
}

/* ---- interpreting the response ---- */

/* Does the metadata log show a version between the base and head? */
static bool
has_other_commits(LakeArena *arena, const TableCommit *commit, const LakeTable *head)
{
	size_t		count;
	const MetadataLogEntry *log = iceberg_metadata_log(arena, head, &count);

	return count > 0 && strcmp(log[count - 1].file, commit->base.location) != 0 &&
		strcmp(head->metadata_location, commit->base.location) != 0;
}

/*
 * Checks that commit->current shows a commit that the server has accepted.  Nessie, for
 * example, answers a rollback with status 200 and changes nothing.  If a later commit may
 * have undone ours, the outcome is unknown, so that the host searches the earlier versions.
 * If another table has taken the name, there is nothing to compare with.
 */
static CommitResult
verify_applied(RestAccess *access, LakeArena *arena, TableCommit *first, const TableCommit *commit)
{
	const LakeTable *head = commit->current.format->open(arena, access->store, &commit->current);
	const char *name = rest_table_name(arena, commit->ident);
	const char *ignored = !format_is_same_table(commit->base_table, head) ? NULL :
		iceberg_find_ignored(arena, commit->updates, commit->base_table, head);

	/* The response may be partial, and lack a snapshot that has no ref. */
	if (ignored != NULL)
	{
		head = format_open_complete(arena, access->store, head);
		ignored = iceberg_find_ignored(arena, commit->updates, commit->base_table, head);
	}
	if (ignored == NULL)
		return CATALOG_OK;
	if (has_other_commits(arena, commit, head))
		return catalog_report_unknown(first,
									  "REST catalog accepted the %s of table \"%s\" but does not show it",
									  ignored, name);

	/* The rest of the commit may have been applied, and refer to our files. */
	first->report.may_be_applied = first->next != NULL ||
		count_snapshots(arena, commit->updates) > 0;
	lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
					"Some catalogs, such as Nessie, manage history themselves and do not support rollback, branches or tags on tables.",
					"REST catalog ignored the %s of table \"%s\"", ignored, name);
}

/* The response to a transaction has no body, so its tables are reloaded. */
static CommitResult
accept_success(RestAccess *access, LakeArena *arena, TableCommit *first,
			   const HttpResponse *response)
{
	LakeArena  *scratch = lake_arena_create(arena, "commit verification");
	CommitResult result = CATALOG_OK;

	for (TableCommit *commit = first; commit != NULL && result == CATALOG_OK; commit = commit->next)
	{
		if (first->next == NULL)
		{
			RestTable	table = rest_parse_table(arena, response->body);

			commit->current = commit->base;
			commit->current.location = table.location;
			commit->current.metadata = table.metadata;
		}
		else if (!rest_access_load(access, arena, commit->ident, &commit->current))
			continue;
		result = verify_applied(access, scratch, first, commit);
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
	return result;
}

CommitResult
rest_commit(RestAccess *access, LakeArena *arena, TableCommit *commit)
{
	const HttpResponse *response;

	if (commit->updates == NULL)
	{
		if (!rest_access_load(access, arena, commit->ident, &commit->current))
			return CATALOG_GONE;
		return strcmp(commit->current.location, commit->base.location) == 0 ?
			CATALOG_OK : CATALOG_STALE;
	}
	response = send_updates(access, arena, commit);
	return http_succeeded(response) ? accept_success(access, arena, commit, response) :
		rest_commit_failure(access, arena, commit, response);
}

CommitResult
rest_commit_failure(RestAccess *access, LakeArena *arena, TableCommit *commit,
					const HttpResponse *response)
{
	CommitReport *report = &commit->report;
	int			status = response->status;

	/*
	 * A repeat that meets a conflict has lost either to its first attempt or
	 * to another writer.  The host finds out which, as it does after
	 * throttling.
	 */
	bool		has_lost_repeat = response->attempts > 1 && status == 409;

	report->may_be_applied = response->was_sent;
	rest_describe_error(access->client, arena, response, "commit to table",
						rest_table_name(arena, commit->ident), &report->error);
	if (!response->was_sent)
		store_error_throw(&report->error);
	if ((response->is_ambiguous && !has_lost_repeat) || (status != 0 && status / 100 != 4))
		return CATALOG_UNKNOWN;

	/* Some servers report an outdated sequence number with status 400. */
	report->is_conflict = status == 409;
	report->may_be_conflict = status == 400 || status == 404;
	report->had_transient_error = response->had_transient_error || response->is_ambiguous;
	report->has_lost_answer = response->is_ambiguous;
	return CATALOG_REJECTED;
}
