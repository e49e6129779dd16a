/*
 * Commits to catalogs that do not take part in PostgreSQL's transaction.
 *
 * Such a commit cannot be rolled back, so we use the last resource protocol: a
 * transaction changes at most one external table, and commits it after every
 * other step that may fail.  A window remains until PostgreSQL's commit record
 * is on disk; lake.file_commits lists the transactions that ended within it.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/memutils.h"

#include "io/store.h"
#include "io/uncommitted_files.h"
#include "pg/catalog/commit_intent.h"
#include "pg/catalog/external_reads.h"
#include "pg/relation/relation.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/external_commit.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"

/* Name of the external table that this transaction has committed, or NULL */
static const char *committed_table = NULL;

/* True if an error has left the outcome of that commit unknown */
static bool is_uncertain = false;

/* The kind of that table's catalog, for messages */
static const char *catalog_name = NULL;

void
external_commit_check_pair(const LakeRelation *first, const LakeRelation *second)
{
	const CatalogOps *a = first->catalog->ops;
	const CatalogOps *b = second->catalog->ops;

	if (a->transactional || b->transactional)
		return;
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot change lake tables \"%s.%s\" and \"%s.%s\" in one transaction",
					name_from_lake(first->options->name_space),
					name_from_lake(first->options->table),
					name_from_lake(second->options->name_space),
					name_from_lake(second->options->table)),
			 errdetail("Both are in %s catalogs, which cannot commit two tables at once.",
					   a == b ? a->name : "external"),
			 errhint("Use separate transactions, or register the tables in a hosted catalog with lake.register_table.")));
}

/*
 * Commit, and remember for the abort callback whether it may have succeeded.
 */
static CommitResult
commit_and_track(Catalog *catalog, TableCommit *commit, const char *ident)
{
	volatile CommitResult result = CATALOG_STALE;

	catalog_name = catalog->ops->name;
	PG_TRY();
	{
		result = catalog->ops->commit(catalog, lake_current_arena(), commit);
	}
	PG_CATCH();
	{
		is_uncertain = uncommitted_is_kept(catalog->store->uncommitted);
		if (is_uncertain)
			committed_table = ident;
		PG_RE_THROW();
	}
	PG_END_TRY();
	if (result == CATALOG_OK)
		committed_table = ident;
	return result;
}

CommitResult
external_commit(const LakeRelation *relation, TableCommit *commit,
				int64 snapshot_id)
{
	const char *ident = psprintf("%s.%s", name_from_lake(commit->ident.name_space),
								 name_from_lake(commit->ident.name));
	CommitResult result;

	ident = MemoryContextStrdup(TopTransactionContext, ident);
	ForceSyncCommit();
	external_reads_validate();
	commit_intent_record(relation->server_oid, ident, commit->base.location,
						 snapshot_id);
	injection_point("before-name");

	/* A cancel could now abort only PostgreSQL's half of the transaction. */
	HOLD_INTERRUPTS();
	result = commit_and_track(relation->catalog, commit, ident);
	if (result != CATALOG_OK)
		RESUME_INTERRUPTS();
	return result;
}

/* ---- the rest of the transaction ---- */

/* Other wrappers commit next.  That can take long, so allow cancels again. */
void
external_commit_finish(void)
{
	if (committed_table != NULL)
		RESUME_INTERRUPTS();
	else
		external_reads_validate();	/* external_commit has not done it */
}

/*
 * Transaction callback.  It is registered first, so it runs last.  After an
 * external commit, hold interrupts while PostgreSQL commits, and warn if it
 * aborts instead.
 */
static void
end_transaction(XactEvent event, void *arg)
{
	switch (event)
	{
		case XACT_EVENT_PRE_COMMIT:
			if (committed_table != NULL)
				HOLD_INTERRUPTS();
			return;
		case XACT_EVENT_COMMIT:
			if (committed_table != NULL)
				RESUME_INTERRUPTS();
			break;
		case XACT_EVENT_ABORT:
			if (committed_table != NULL)
				ereport(WARNING,
						(errcode(ERRCODE_TRANSACTION_RESOLUTION_UNKNOWN),
						 is_uncertain ?
						 errmsg("changes to lake table \"%s\" might have been committed, but the rest of the transaction was rolled back",
								committed_table) :
						 errmsg("changes to lake table \"%s\" have been committed, but the rest of the transaction was rolled back",
								committed_table),
						 errdetail("The table is in a %s catalog, which cannot roll back a commit.",
								   catalog_name),
						 errhint("Find the commit in lake.file_commits, and use lake.rollback_to_snapshot() to undo it.")));
			break;
		default:
			return;
	}
	committed_table = NULL;
	is_uncertain = false;
	commit_intent_forget();
}

void
external_commit_init(void)
{
	RegisterXactCallback(end_transaction, NULL);
}
