/*
 * The steps of lake.check_server() that write.
 *
 * A check that sent requests of its own could pass where users' statements fail, and one
 * that failed halfway could litter a production catalog.
 *
 * Invariants:
 *
 * 1. The steps are ordinary SQL statements on a temporary foreign table.  A function cannot
 *    end its transaction, so it runs the lake's part of COMMIT with xact_commit_scratch().
 * 2. They run in a subtransaction that always rolls back.  That removes the foreign table,
 *    the rows of a hosted catalog, the recorded directories and the queued files.
 * 3. The lake table and its files are removed whatever the other steps have done, and even
 *    after a cancel.  What remains is reported.
 * 4. Files are deleted under the rules of orphan removal, but without a delay, since no
 *    other session knows the table's random name.
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"

#include "base/random.h"
#include "io/http/http.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/ownership.h"
#include "pg/functions/cleanup/drop_table.h"
#include "pg/maintenance/scratch_table.h"
#include "pg/pending/open_relation.h"
#include "pg/transaction/xact.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/internal_query.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

#define SCRATCH_NAME "lakefdw_check"

typedef struct Scratch
{
	const ForeignServer *server;
	Catalog    *catalog;
	List	   *namespaces;
	TableIdent	ident;			/* the name is also the foreign table's */
	const char *description;	/* of the lake table */
	bool		exists;			/* as of the last lookup */
	LakeRelation *relation;		/* NULL until the table has been created */
	CleanupTable *files;		/* NULL unless we are to delete its files */
	int64		first_snapshot;
	bool		purges;			/* argument of drop_entry() */
	WriteResults results;
} Scratch;

StepResult
step_failure(const ErrorData *error)
{
	return (StepResult) {STEP_FAILED, error_text(error), error->hint};
}

void
step_add_remedy(StepResult *result, const char *sentence)
{
	result->remedy = result->remedy == NULL ? sentence :
		psprintf("%s  %s", result->remedy, sentence);
}

/* Returns the error of function(scratch), or NULL.  Even a conflict is a result. */
static ErrorData *
try_step(void (*function) (void *arg), Scratch *scratch)
{
	bool		was_canceled = http_was_canceled();
	ErrorData  *error = lake_try_all(function, scratch);

	if (error != NULL && ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_OPERATOR_INTERVENTION)
		ReThrowError(error);

	/* A commit reports a cancel during its request as an unknown outcome. */
	if (!was_canceled && http_was_canceled())
		ereport(ERROR,
				errcode(ERRCODE_QUERY_CANCELED),
				errmsg("canceling statement during a request for %s", scratch->description));
	return error;
}

/* ---- creating and changing the table ---- */

static void
store_bigint(TupleTableSlot *row, void *result)
{
	bool		is_null;

	*(int64 *) result = DatumGetInt64(slot_getattr(row, 1, &is_null));
}

/* Runs a statement with a new snapshot, and returns the bigint in its last row, or 0. */
static int64
run_statement(Query *query)
{
	int64		result = 0;

	CommandCounterIncrement();
	PushActiveSnapshot(GetTransactionSnapshot());
	(void) internal_run(query, store_bigint, &result);
	PopActiveSnapshot();
	return result;
}

static int64
select_bigint(QueryScope *scope, const char *sql)
{
	return run_statement(internal_select(scope, sql, list_make1_oid(INT8OID)));
}

static void
create_table(void *arg)
{
	Scratch    *scratch = arg;
	const char *name = scratch->ident.name;
	const LakeOpen how = {.without_columns = true, .latest = true};
	LakeRelation *relation;

	ddl_run(psprintf("CREATE FOREIGN TABLE pg_temp.%s (id bigint) SERVER %s "
					 "OPTIONS (namespace %s, \"table\" '%s', create_if_missing 'true')",
					 name, quote_identifier(scratch->server->servername),
					 quote_literal_cstr(name_from_lake(scratch->ident.name_space)), name));
	relation = lake_relation_open(RangeVarGetRelid(makeRangeVar("pg_temp", pstrdup(name), -1),
												   NoLock, false), &how);
	if (!relation->store->is_managed &&
		relation->table->format->cleanup->allows_deletion(relation->table))
		scratch->files = cleanup_table_of(relation);
	scratch->relation = relation;
}

/* Commits the changes, and checks the number of rows that a scan then finds. */
static void
commit_changes(const Scratch *scratch, int64 expected)
{
	QueryScope	scope = {0};
	int64		rows;

	xact_commit_scratch(scratch->relation);

	/* count(*) would be answered without reading the files. */
	rows = select_bigint(&scope, psprintf("SELECT count(DISTINCT id) FROM %s",
										  internal_table(&scope, scratch->relation->relid)));
	if (rows != expected)
		ereport(ERROR,
				errcode(ERRCODE_DATA_CORRUPTED),
				errmsg("%s has %lld rows instead of %lld after a commit",
					   scratch->description, (long long) rows, (long long) expected),
				errhint("Check whether a proxy caches the responses of the catalog."));
}

static void
insert_rows(void *arg)
{
	Scratch    *scratch = arg;
	Oid			relid = scratch->relation->relid;
	QueryScope	scope = {0};

	run_statement(internal_insert(&scope, relid, "SELECT 1::bigint"));
	commit_changes(scratch, 1);
	scratch->first_snapshot =
		select_bigint(&scope, psprintf("SELECT snapshot_id FROM lake.snapshots('%u')", relid));
	run_statement(internal_insert(&scope, relid, "SELECT 2::bigint"));
	commit_changes(scratch, 2);
}

static void
roll_back(void *arg)
{
	Scratch    *scratch = arg;

	select_bigint(&(QueryScope) {0},
				  psprintf("SELECT current_snapshot_id FROM lake.rollback_to_snapshot('%u', '%lld')",
						   scratch->relation->relid, (long long) scratch->first_snapshot));
	commit_changes(scratch, 1);
}

/* Runs a step that commits, and returns its result. */
static StepResult
change_table(void (*function) (void *arg), Scratch *scratch, const char *detail)
{
	ErrorData  *error = try_step(function, scratch);

	xact_forget_scratch(scratch->relation);
	if (error == NULL)
		return (StepResult) {STEP_OK, detail};

	/* Its hint is to resolve the commit, which is pointless for this table. */
	if (error->sqlerrcode == ERRCODE_TRANSACTION_RESOLUTION_UNKNOWN)
		return (StepResult) {STEP_FAILED, error->message, "Check the log of the catalog."};
	return step_failure(error);
}

/* ---- removing the table ---- */

static void
look_up(void *arg)
{
	Scratch    *scratch = arg;
	TableHandle handle;

	scratch->exists = scratch->catalog->ops->load_table(scratch->catalog, lake_current_arena(),
														scratch->ident, NULL, &handle);
}

static void
drop_entry(void *arg)
{
	Scratch    *scratch = arg;

	look_up(scratch);
	if (scratch->exists && drop_lake_table(scratch->server, scratch->ident, scratch->purges))
		scratch->files = NULL;
}

static void
remove_directory(const CleanupTable *table, const char *directory)
{
	LakeArena  *arena = lake_current_arena();
	LakeListEntry *entries;
	size_t		count;

	check_stack_depth();
	if (!lake_store_list_path(table->catalog->store, arena, directory, &entries, &count))
		return;
	for (const LakeListEntry *entry = entries; entry < entries + count; entry++)
	{
		const char *path = location_join(arena, directory, entry->name);

		if (entry->is_link || entry->name[0] == '\0')
			continue;
		if (entry->is_directory)
		{
			ownership_check_subdirectory(table, path);
			remove_directory(table, path);
		}
		else
			lake_store_remove(table->catalog->store, arena, path);
	}

	/* In a file catalog, even an empty directory would be a namespace. */
	if (directory[0] == '/')
		(void) rmdir(directory);
}

static void
remove_files(void *arg)
{
	const Scratch *scratch = arg;
	CleanupTable *table = scratch->files;

	table->version = NULL;
	(void) ownership_check(table, OVERLAP_OWNERS);
	foreach_ptr(const char, directory, table->directories)
	{
		remove_directory(table, directory);
		if (directory[0] == '/' && strcmp(scratch->ident.name_space, SCRATCH_NAME) == 0)
			(void) rmdir(location_parent(lake_current_arena(), directory));
	}
}

/* Drops the lake table if it exists, deletes its files, and sets results.drop. */
static void
remove_table(void *arg)
{
	Scratch    *scratch = arg;
	bool		has_entry = catalog_has(scratch->catalog, CATALOG_CAN_MANAGE);
	StepResult *result = &scratch->results.drop;
	ErrorData  *purge_error;
	ErrorData  *error;

	/* Some services drop a table only with purge, and others only without. */
	scratch->purges = true;
	purge_error = has_entry ? try_step(drop_entry, scratch) : NULL;
	scratch->purges = false;
	if (purge_error != NULL && (error = try_step(drop_entry, scratch)) != NULL)
	{
		*result = step_failure(error);
		if (strcmp(purge_error->message, error->message) != 0)
			result->detail = psprintf("%s (with purge: %s)", result->detail,
									  error_text(purge_error));
		step_add_remedy(result, psprintf("The catalog may still have %s; drop it there.",
										 scratch->description));
		return;
	}
	*result = (StepResult) {STEP_OK, "dropped the table, and left its files to the catalog"};
	if (scratch->files == NULL)
		return;
	result->detail = "dropped the table and deleted its files";
	if ((error = try_step(remove_files, scratch)) == NULL)
		return;
	result->status = has_entry ? STEP_OK : STEP_FAILED;
	result->detail = psprintf("%s files remain: %s",
							  has_entry ? "dropped the table, but its" : "the table's",
							  error_text(error));
	result->remedy = psprintf("Unless the service cleans up, delete \"%s\".",
							  name_from_lake(scratch->relation->table->location));
}

/* ---- the sequence of steps ---- */

/* Tries the namespaces in turn.  Returns whether there may be a table to remove. */
static bool
create_somewhere(Scratch *scratch)
{
	StepResult *result = &scratch->results.create;
	ListCell   *cell;

	foreach(cell, scratch->namespaces)
	{
		ErrorData  *error;

		scratch->ident.name_space = lfirst(cell);
		scratch->description = psprintf("lake table \"%s.%s\"", name_from_lake(lfirst(cell)),
										scratch->ident.name);
		if ((error = try_step(create_table, scratch)) == NULL)
		{
			*result = (StepResult) {STEP_OK, psprintf("created %s", scratch->description)};
			return true;
		}
		if (result->status == STEP_SKIPPED)
			*result = step_failure(error);

		/* The response may have been lost, or undoing the creation refused. */
		if (try_step(look_up, scratch) == NULL ? scratch->exists :
			error->sqlerrcode == ERRCODE_TRANSACTION_RESOLUTION_UNKNOWN)
			return true;
		if (error_concerns_server(error))
			break;
	}
	return false;
}

static void
run_steps(void *arg)
{
	static const char *const settings[][2] = {
		{"lakefdw.branch", ""}, {"lakefdw.as_of", ""}, {"lakefdw.wap_id", ""},
		{"lakefdw.write_lock", "off"}, {"client_min_messages", "warning"}
	};
	Scratch    *scratch = arg;
	WriteResults *results = &scratch->results;

	for (int i = 0; i < lengthof(settings); i++)
		(void) set_config_option(settings[i][0], settings[i][1], PGC_SUSET, PGC_S_SESSION,
								 GUC_ACTION_LOCAL, true, 0, false);
	if (!create_somewhere(scratch))
		return;
	if (results->create.status == STEP_OK)
		results->commit = change_table(insert_rows, scratch, "committed two inserts and read them");
	if (results->commit.status == STEP_OK)
		results->roll_back = change_table(roll_back, scratch, "rolled back the second insert");
	remove_table(scratch);
}

/* Waits no longer than an abort would.  There is no result to report leftovers in. */
static void
clean_up_after_cancel(void *arg)
{
	Scratch    *scratch = arg;
	const StepResult *result = &scratch->results.drop;

	if (scratch->relation != NULL)
		xact_forget_scratch(scratch->relation);
	(void) lake_try_briefly(remove_table, scratch, http_cleanup_timeout_ms);
	if (result->remedy != NULL)
		ereport(WARNING,
				errmsg("could not remove %s: %s", scratch->description, result->detail),
				errhint("%s", result->remedy));
}

WriteResults
scratch_table_check(const ForeignServer *server, List *namespaces)
{
	Scratch		scratch = {server, registry_open_server(server->serverid, NULL)};
	StepResult *create = &scratch.results.create;
	unsigned long long suffix;
	ErrorData  *error;

	random_fill(&suffix, sizeof suffix);
	scratch.ident.name = psprintf("%s_%016llx", SCRATCH_NAME, suffix);
	scratch.namespaces = namespaces != NIL ? namespaces : list_make1(SCRATCH_NAME);
	error = lake_try_and_undo(run_steps, &scratch);
	if (error != NULL)
	{
		/* The postmaster signals a cancel twice, and the second can be late. */
		if (scratch.description != NULL && lake_try_all(clean_up_after_cancel, &scratch) != NULL)
			(void) lake_try_all(clean_up_after_cancel, &scratch);
		ReThrowError(error);
	}
	if (scratch.relation != NULL)
		xact_forget_scratch(scratch.relation);

	/* Catalogs have no operation for dropping a namespace. */
	if (namespaces == NIL && create->status == STEP_OK &&
		catalog_has(scratch.catalog, CATALOG_NEEDS_NETWORK))
		create->remedy = "The namespace \"" SCRATCH_NAME "\" remains; drop it in the catalog.";
	return scratch.results;
}
