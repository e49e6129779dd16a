/*
 * Committing to the tables of an Iceberg REST catalog.
 *
 * A request that the server may have executed is never repeated.  Without a
 * definite answer we throw while the files are kept, and the host determines
 * the outcome.
 */
#include <string.h>

#include "base/json_writer.h"
#include "catalogs/rest/rest_commit.h"
#include "catalogs/rest/rest_verify.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/update/rest_request.h"
#include "iceberg/update/table_update.h"
#include "io/uncommitted_files.h"
#include "table/cleanup.h"
#include "table/commit_outcome.h"

typedef struct Attempt
{
	RestAccess *access;
	LakeArena  *arena;
	UncommittedFiles *files;
	TableCommit **commits;		/* those with updates */
	int			count;
	HttpRequest request;
} Attempt;

/* Sets commit->current, and compare it with the base. */
static CommitResult
reload(const Attempt *attempt, TableCommit *commit)
{
	if (!rest_access_load(attempt->access, attempt->arena, commit->ident, &commit->current))
		return CATALOG_GONE;
	return strcmp(commit->current.location, commit->base.location) == 0 ?
		CATALOG_OK : CATALOG_STALE;
}

static const LakeTable *
open_current(const Attempt *attempt, LakeArena *arena, const TableCommit *commit)
{
	return commit->current.format->open(arena, attempt->access->store, &commit->current);
}

/* ---- sending ---- */

/*
 * Marks the files as kept only once we have a token.  If we cannot get one for the
 * first attempt, nothing has been sent, and the commit has certainly failed.
 */
static void
authorize(void *arg, LakeArena *arena, HttpRequest *copy)
{
	Attempt    *attempt = arg;

	attempt->request.authorize(attempt->request.arg, arena, copy);
	uncommitted_keep(attempt->files);
}

static bool
should_retry(void *arg, LakeArena *arena, const HttpResponse *response)
{
	Attempt    *attempt = arg;

	return attempt->request.should_retry(attempt->request.arg, arena, response);
}

static const HttpResponse *
send_updates(Attempt *attempt)
{
	LakeArena  *arena = attempt->arena;
	RestClient *client = attempt->access->client;
	const char *route = "transactions/commit";
	LakeJson   *body = json_new_object(arena);
	LakeJson   *changes = json_add_array(body, "table-changes");
	HttpRequest wrapped;

	for (int i = 0; i < attempt->count; i++)
	{
		const TableCommit *commit = attempt->commits[i];
		int			depth;
		const char **levels = rest_namespace_levels(arena, commit->ident.name_space, &depth);

		rest_check_updates(arena, commit->updates, commit->base_table);
		json_push(changes, rest_commit_request(arena, levels, depth, commit->ident.name,
											   commit->updates));
	}
	if (attempt->count == 1)
	{
		route = rest_table_route(client, arena, attempt->commits[0]->ident);
		body = json_array_at(changes, 0);
	}
	wrapped = attempt->request = rest_request(client, arena, "POST", route, body);
	wrapped.authorize = authorize;
	wrapped.should_retry = should_retry;
	wrapped.arg = attempt;
	return rest_send(client, arena, &wrapped);
}

/* ---- interpreting the response ---- */

/* Would a server accept the updates for this version of the table? */
static bool
can_apply(LakeArena *arena, const TableUpdates *updates, const LakeTable *head)
{
	size_t		count;
	const TableUpdate *list = updates_list(arena, updates, &count);
	int64_t		last = iceberg_table(head)->last_sequence_number;

	/*
	 * Servers do not check the sequence number of a snapshot without a
	 * parent.
	 */
	for (const TableUpdate *update = list; update < list + count; update++)
	{
		if (update->action == UPDATE_ADD_SNAPSHOT && head->format_version > 1 &&
			json_find(update->json, "parent-snapshot-id") != NULL &&
			json_get_int64(update->json, "sequence-number") <= last)
			return false;
	}
	return updates_find_unmet(arena, updates, head) == NULL;
}

/* Looks for the commit in the history of commit->current. */
static CommitOutcome
find_outcome(const Attempt *attempt, LakeArena *arena, const TableCommit *commit)
{
	const LakeTable *head = open_current(attempt, arena, commit);
	CommitOutcome outcome;

	if (!format_is_same_table(commit->base_table, head))
		return OUTCOME_UNKNOWN;
	outcome = commit_outcome_find(arena, attempt->access->store, head, commit->base.location,
								  head->format->commit_evidence(arena, commit->updates));

	/* The evidence covers only some of the conditions that the server checks. */
	return outcome == OUTCOME_PENDING && !can_apply(arena, commit->updates, head) ?
		OUTCOME_FAILED : outcome;
}

/*
 * Reloads the tables after a rejection, and releases the files unless the commit may
 * have been applied.  Returns CATALOG_OK if no table has changed.
 *
 * A rejection can hide a success: a proxy may have sent the request twice, and
 * some servers apply a transaction one table at a time.  A table that is gone
 * may have been renamed since then, and still need our files.
 */
static CommitResult
examine_rejection(const Attempt *attempt, const HttpResponse *response)
{
	LakeArena  *scratch = lake_arena_create(attempt->arena, "rejected commit");
	CommitResult result = CATALOG_OK;
	bool		is_applicable = true;

	for (int i = 0; i < attempt->count; i++)
	{
		TableCommit *commit = attempt->commits[i];
		CommitResult state = reload(attempt, commit);
		CommitOutcome outcome = state == CATALOG_GONE ? OUTCOME_UNKNOWN :
			state == CATALOG_OK ? OUTCOME_PENDING : find_outcome(attempt, scratch, commit);

		if (outcome == OUTCOME_COMMITTED || outcome == OUTCOME_UNKNOWN)
			lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME,
					   "REST catalog rejected a commit but may have applied it to table \"%s\"",
					   rest_table_name(scratch, commit->ident));
		if (state != CATALOG_OK)
			result = state;
		is_applicable &= outcome == OUTCOME_PENDING;
	}
	if (is_applicable && (response->status == 409 || response->had_transient_error))
		uncommitted_retain(attempt->files);
	uncommitted_release(attempt->files);
	lake_arena_destroy(scratch);
	return result;
}

/* Does the metadata log show a version between the base and head? */
static bool
has_other_commits(LakeArena *arena, const TableCommit *commit, const LakeTable *head)
{
	size_t		count;
	const MetadataLogEntry *log = head->format->cleanup->metadata_log(arena, head, &count);

	return count > 0 && strcmp(log[count - 1].file, commit->base.location) != 0 &&
		strcmp(head->metadata_location, commit->base.location) != 0;
}

/*
 * Throws unless commit->current shows the commit.  If a later commit may have
 * undone it, throw UNKNOWN_OUTCOME, so that the host searches the earlier versions.
 * If another table has taken the name, there is nothing to compare with.
 */
static void
verify_applied(const Attempt *attempt, const TableCommit *commit)
{
	LakeArena  *scratch = lake_arena_create(attempt->arena, "commit verification");
	const LakeTable *head = open_current(attempt, scratch, commit);
	const char *ignored = !format_is_same_table(commit->base_table, head) ? NULL :
		rest_find_ignored(scratch, commit->updates, commit->base_table, head);

	if (ignored != NULL && has_other_commits(scratch, commit, head))
		lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME,
				   "REST catalog accepted the %s of table \"%s\" but does not show it",
				   ignored, rest_table_name(scratch, commit->ident));
	if (ignored != NULL)
	{
		/* Otherwise, a part of the commit may reference our files. */
		if (attempt->count == 1 && !rest_adds_snapshot(scratch, commit->updates))
			uncommitted_release(attempt->files);
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Some catalogs, such as Nessie, manage history themselves and do not support rollback, branches or tags on tables.",
						"REST catalog ignored the %s of table \"%s\"", ignored,
						rest_table_name(scratch, commit->ident));
	}
	lake_arena_destroy(scratch);
}

/* The response to a transaction has no body, so its tables are reloaded. */
static void
accept_success(const Attempt *attempt, const HttpResponse *response)
{
	for (int i = 0; i < attempt->count; i++)
	{
		TableCommit *commit = attempt->commits[i];

		if (attempt->count == 1)
		{
			RestTable	table = rest_parse_table(attempt->arena, response->body);

			commit->current = commit->base;
			commit->current.location = table.location;
			commit->current.metadata = table.metadata;
		}
		else if (reload(attempt, commit) == CATALOG_GONE)
			continue;
		verify_applied(attempt, commit);
	}
}

static CommitResult
commit_updates(Attempt *attempt)
{
	const HttpResponse *response = send_updates(attempt);
	int			status = response->status;

	if (!response->was_sent)
		uncommitted_release(attempt->files);
	else if (!response->is_ambiguous && (status == 0 || status / 100 == 4))
	{
		bool		is_stale = examine_rejection(attempt, response) != CATALOG_OK;

		/* Some servers report an outdated sequence number with status 400. */
		if (status == 409 || (is_stale && (status == 400 || status == 404)))
			return CATALOG_STALE;
	}
	rest_check(attempt->access->client, attempt->arena, response, "commit to table",
			   rest_table_name(attempt->arena, attempt->commits[0]->ident));
	accept_success(attempt, response);
	return CATALOG_OK;
}

CommitResult
rest_commit(RestAccess *access, LakeArena *arena, TableCommit *const *commits, int count)
{
	Attempt		attempt = {
		.access = access,
		.arena = arena,
		.files = access->store->uncommitted,
		.commits = lake_alloc_array(arena, (size_t) count, sizeof(TableCommit *))
	};

	for (int i = 0; i < count; i++)
	{
		CommitResult result = CATALOG_OK;

		if (commits[i]->updates != NULL)
			attempt.commits[attempt.count++] = commits[i];
		else if (commits[i]->metadata_file != NULL)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot replace the metadata file of a table in a REST catalog");
		else
			result = reload(&attempt, commits[i]);
		if (result != CATALOG_OK)
			return result;
	}
	return attempt.count == 0 ? CATALOG_OK : commit_updates(&attempt);
}
