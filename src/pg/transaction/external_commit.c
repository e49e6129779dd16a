/*
 * Commits to catalogs that do not take part in PostgreSQL's transaction.
 *
 * The answer to such a commit can be lost, and a proxy can deliver the request twice and
 * pass on only the refusal of its second copy.  Taking either for a failure would delete
 * files that the table refers to, and a retry would apply the change twice.  Hence:
 *
 * 1. A catalog only reports its answer.  decide_outcome() draws the conclusion, and only
 *    this module changes the FilesState of a transaction's files.
 * 2. The files are in doubt, and lake.external_commits has a durable row, before the
 *    catalog is called.  A crash or a FATAL error therefore loses neither.
 * 3. Unless the catalog is certain, we look for the commit in the table's history.
 * 4. Its absence proves nothing after a lost answer, because the request may still be on
 *    its way.  Only a catalog whose protocol permits that sends it again; we raise 08007.
 * 5. Nor does it after a conflict or a transient error that the table does not explain,
 *    because a first copy that is still in progress can cause those.  The attempt then
 *    stays "open": we may retry, but its files are permanent.  If the catalog refuses every
 *    attempt and the table still lacks the commit, we report the catalog's reason.  Any other
 *    failure is reported as 08007, unless another commit has ruled the attempt out.
 *    So is a refusal that a first copy could have caused, if the table cannot be reloaded.
 * 6. The commit cannot be rolled back, so it comes after every other step that may fail
 *    (the last resource protocol).  A window remains until PostgreSQL's commit record is
 *    on disk; lake.external_commits lists the transactions that ended within it.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

#include "io/store.h"
#include "io/uncommitted_files.h"
#include "pg/catalog/commit_intent.h"
#include "pg/catalog/external_reads.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/commit_retry.h"
#include "pg/transaction/external_commit.h"
#include "pg/util/runtime_pg.h"

/* The delays before successive reloads after a lost response */
static const int reload_delays_ms[] = {0, 100, 400};

/* One call of external_commit() */
typedef struct Attempt
{
	Catalog    *catalog;		/* that of the first table */
	int			count;
	const ExternalChange *changes;
	CommitIntent *intents;
	CommitResult result;		/* the catalog's answer */
	CommitOutcome outcome;		/* what we have concluded so far */
	bool		has_changed;	/* was a table found at another version? */
	bool		is_retry;		/* does it repeat an open attempt? */
	ErrorData  *refusal;		/* the catalog's reason, if it has given one */
	bool		has_lost_answer;	/* to it, or to an attempt that it
									 * retries? */
} Attempt;

/* Name of the first external table that we have committed, or NULL */
static const char *committed_table = NULL;

/* True while the outcome of that commit is unknown */
static bool is_uncertain = false;

/* The kind of that table's catalog, for messages */
static const char *catalog_name = NULL;

/* A rejected attempt of the current transaction that may yet take effect, or NULL */
static Attempt *open_attempt = NULL;

/* Returns why two tables in external catalogs cannot share a commit, or NULL if they can. */
static const char *
find_obstacle(const LakeRelation *first, const LakeRelation *second)
{
	if (first->server_oid != second->server_oid)
		return "They are in the external catalogs of different servers.";
	if (!catalog_can_commit_tables(first->catalog, lake_current_arena()))
		return psprintf("Both are in a %s catalog that does not support multi-table commits.",
						first->catalog->ops->name);
	if (first->server->user != second->server->user)
		return "They are accessed as different roles, and a commit has only one set of credentials.";
	return NULL;
}

void
external_commit_check_pair(const LakeRelation *first, const LakeRelation *second)
{
	const Catalog *log = NULL;
	const char *obstacle;

	if (catalog_has(first->catalog, CATALOG_JOINS_TRANSACTION) ||
		catalog_has(second->catalog, CATALOG_JOINS_TRANSACTION))
		return;
	if (catalog_has(first->catalog, CATALOG_IS_TABLE_LOG))
		log = first->catalog;
	else if (catalog_has(second->catalog, CATALOG_IS_TABLE_LOG))
		log = second->catalog;
	if (log != NULL)
		obstacle =
			psprintf("A %s table commits to its own log, which cannot include another table.",
					 log->ops->name);
	else
		obstacle = find_obstacle(first, second);
	if (obstacle == NULL)
		return;
	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("cannot change lake tables \"%s.%s\" and \"%s.%s\" in one transaction",
				   name_from_lake(first->options->name_space),
				   name_from_lake(first->options->table),
				   name_from_lake(second->options->name_space),
				   name_from_lake(second->options->table)),
			errdetail_internal("%s", obstacle),
			log != NULL || first->store->is_managed || second->store->is_managed ?
			errhint("Use separate transactions.") :
			errhint("Use separate transactions, or register the tables in a hosted catalog with lake.register_table."));
}

bool
external_commit_is_remote(const LakeRelation *relation)
{
	return catalog_has(relation->catalog, CATALOG_NEEDS_NETWORK) ||
		!lake_store_maps_to_local(relation->store, lake_current_arena(),
								  relation->table->metadata_location);
}

/* ---- the commit ---- */

/* Sets attempt->intents, and records them durably in lake.external_commits. */
static void
record_intents(Attempt *attempt)
{
	attempt->intents = palloc(attempt->count * sizeof *attempt->intents);
	for (int i = 0; i < attempt->count; i++)
	{
		const ExternalChange *change = &attempt->changes[i];
		const TableCommit *commit = change->commit;
		CommitIntent intent = {
			.server = GetForeignServer(change->relation->server_oid)->servername,
			.ident = commit->ident,
			.table_uuid = commit->base_table->uuid,
			.base_location = commit->base.location,
			.evidence = commit->base.format->commit_evidence(lake_current_arena(),
															 commit->updates),
			.snapshot_id = change->snapshot_id,
			.is_remote = external_commit_is_remote(change->relation)
		};

		attempt->intents[i] = intent;
	}
	commit_intent_record(attempt->intents, attempt->count);
}

/* Sets the state of the uncommitted files of all of the attempt's tables. */
static void
set_files(const Attempt *attempt, FilesState state)
{
	for (int i = 0; i < attempt->count; i++)
		uncommitted_set_state(attempt->changes[i].relation->store->uncommitted, state);
}

/* Sends the commit and sets the result.  Throws the error that the catalog reports. */
static void
send_commit(Attempt *attempt)
{
	TableCommit *first = attempt->changes[0].commit;

	/* Rule 2 */
	Assert(attempt->intents != NULL && is_uncertain);

	for (int i = 0; i < attempt->count; i++)
	{
		TableCommit *commit = attempt->changes[i].commit;

		commit->next = i + 1 < attempt->count ? attempt->changes[i + 1].commit : NULL;
		memset(&commit->current, 0, sizeof commit->current);
	}
	memset(&first->report, 0, sizeof first->report);
	attempt->result = attempt->catalog->ops->commit(attempt->catalog, lake_current_arena(), first);
	if (attempt->result == CATALOG_REJECTED || attempt->result == CATALOG_UNKNOWN)
		store_error_throw(&first->report.error);
}

/*
 * Calls send_commit() with interrupts held.  A local commit is brief, so a cancel need not leave
 * its outcome open.
 */
static void
send_local_commit(Attempt *attempt)
{
	HOLD_INTERRUPTS();
	send_commit(attempt);
	RESUME_INTERRUPTS();
}

/*
 * Reloads the tables, and sets the outcome.  It is unknown if only some of them show the
 * commit, because some servers apply a transaction one table at a time.
 */
static void
find_outcome(Attempt *attempt)
{
	int			found[OUTCOME_UNKNOWN + 1] = {0};

	attempt->outcome = OUTCOME_UNKNOWN;
	for (int i = 0; i < attempt->count; i++)
	{
		const CommitIntent *intent = &attempt->intents[i];
		TableHandle *current = &attempt->changes[i].commit->current;
		CommitOutcome outcome = commit_intent_outcome(intent, attempt->changes[i].relation->catalog,
													  current);

		if (outcome == OUTCOME_UNKNOWN)
			return;
		found[outcome]++;
		attempt->has_changed |= strcmp(current->location, intent->base_location) != 0;
	}
	if (found[OUTCOME_COMMITTED] == attempt->count)
		attempt->outcome = OUTCOME_COMMITTED;
	else if (found[OUTCOME_COMMITTED] == 0)
		attempt->outcome = found[OUTCOME_FAILED] > 0 ? OUTCOME_FAILED : OUTCOME_PENDING;
}

/*
 * Is the outcome known well enough to stop looking?  Finding the commit always is enough.  Its
 * absence counts only if the catalog has refused it; see rule 4.
 */
static bool
is_settled(const Attempt *attempt)
{
	return attempt->outcome == OUTCOME_COMMITTED ||
		(attempt->outcome != OUTCOME_UNKNOWN && attempt->result == CATALOG_REJECTED);
}

/* Looks for the commit, and waits briefly if it may be about to appear. */
static void
await_outcome(Attempt *attempt)
{
	for (int i = 0; i < lengthof(reload_delays_ms) && !is_settled(attempt); i++)
	{
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
						 reload_delays_ms[i], PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
		find_outcome(attempt);
	}
}

/*
 * Runs a step and returns its error, even a cancel, or NULL.  External catalogs
 * acquire no PostgreSQL resources, so this needs no subtransaction.
 */
static ErrorData *
run_step(void (*step) (Attempt *attempt), Attempt *attempt)
{
	MemoryContext context = CurrentMemoryContext;
	ErrorData  *volatile error = NULL;

	PG_TRY();
	{
		step(attempt);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		commit_timer_explain(error);
	}
	PG_END_TRY();
	return error;
}

static char *
table_name(TableIdent ident)
{
	return psprintf("%s.%s", name_from_lake(ident.name_space), name_from_lake(ident.name));
}

/* Raises 08007, with the message of the error that has left the outcome unknown. */
static void
report_unknown_outcome(const Attempt *attempt, const ErrorData *error)
{
	committed_table = NULL;		/* the warning would repeat this error */
	ereport(ERROR,
			errcode(ERRCODE_TRANSACTION_RESOLUTION_UNKNOWN),
			errmsg("outcome of the commit to lake table \"%s\" is unknown: %s",
				   table_name(attempt->intents[0].ident), error->message),
			errdetail("The commit's files have been kept, and the rest of the transaction was rolled back."),
			errhint("Call lake.resolve_commits() before you retry the transaction."));
}

/*
 * Reports a refusal that we could not confirm, because the table cannot be reloaded or does
 * not explain it.  The row in lake.external_commits remains, and so do the files.
 */
static void
report_unconfirmed_refusal(ErrorData *error)
{
	committed_table = NULL;
	error->detail =
		pstrdup("In case a proxy has repeated the request, the commit's files have been kept until lake.resolve_commits() finds its outcome.");
	ReThrowError(error);
}

/*
 * Returns OUTCOME_COMMITTED, OUTCOME_FAILED, or OUTCOME_PENDING if the attempt stays open.
 * Raises an error if it is none of these.  error is that of send_commit(), or NULL.
 */
static CommitOutcome
decide_outcome(Attempt *attempt, ErrorData *error)
{
	const CommitReport *report = &attempt->changes[0].commit->report;
	bool		is_examined = false;

	if (error == NULL)
		return attempt->result == CATALOG_OK ? OUTCOME_COMMITTED : OUTCOME_FAILED;
	if (attempt->result == CATALOG_UNKNOWN)
	{
		if (!report->may_be_applied)
			return OUTCOME_FAILED;

		/*
		 * Seeing the commit is no proof of success after a failed fsync, or
		 * if the catalog has ignored a part of it.
		 */
		if (!attempt->intents[0].is_remote || error->sqlerrcode == ERRCODE_FEATURE_NOT_SUPPORTED)
			ReThrowError(error);
	}
	attempt->intents[0].own_file = report->metadata_file;
	if (error->sqlerrcode != ERRCODE_QUERY_CANCELED)
		is_examined = run_step(await_outcome, attempt) == NULL;
	attempt->has_lost_answer |= report->has_lost_answer;
	if (attempt->result == CATALOG_REJECTED && !attempt->has_lost_answer)
		attempt->refusal = error;

	/*
	 * Report a refusal as a plain failure only if nothing suggests that a
	 * first copy has succeeded, or that a table has received its part of the
	 * commit.  The client would retry the transaction.
	 */
	if (!is_settled(attempt))
	{
		bool		may_have_lost_to_copy = report->is_conflict || report->had_transient_error ||
			(report->may_be_conflict && !is_examined);
		bool		is_suspect = may_have_lost_to_copy || attempt->has_changed || attempt->is_retry;

		if (attempt->refusal != NULL && !is_suspect)
			report_unconfirmed_refusal(error);
		report_unknown_outcome(attempt, error);
	}

	/* Rule 5: only a conflict or a transient error keeps an attempt open. */
	if (attempt->outcome == OUTCOME_PENDING && !report->is_conflict && !report->had_transient_error)
		return OUTCOME_FAILED;
	return attempt->outcome;
}

/*
 * Returns a palloc'd copy of an attempt that stays open.  The copy gets new TableCommits, since
 * find_outcome() overwrites them.
 */
static Attempt *
copy_attempt(const Attempt *attempt)
{
	Attempt    *copy = palloc(sizeof *copy);
	ExternalChange *changes = palloc(attempt->count * sizeof *changes);

	for (int i = 0; i < attempt->count; i++)
	{
		changes[i] = attempt->changes[i];
		changes[i].commit = palloc0(sizeof(TableCommit));
	}
	*copy = *attempt;
	copy->changes = changes;
	copy->outcome = OUTCOME_PENDING;
	return copy;
}

CommitResult
external_commit(const ExternalChange *changes, int count)
{
	Catalog    *catalog = changes[0].relation->catalog;
	const CommitReport *report = &changes[0].commit->report;
	Attempt		attempt = {
		.catalog = catalog,
		.count = count,
		.changes = changes,
		.result = CATALOG_UNKNOWN,
		.outcome = OUTCOME_UNKNOWN,
		.has_lost_answer = open_attempt != NULL && open_attempt->has_lost_answer
	};
	const char *name = table_name(changes[0].commit->ident);
	bool		is_remote = external_commit_is_remote(changes[0].relation);
	bool		was_open = open_attempt != NULL;
	CommitOutcome outcome;
	ErrorData  *error;

	/* Rule 6: a transaction makes at most one external commit. */
	Assert(committed_table == NULL);
	ForceSyncCommit();
	external_reads_validate();
	record_intents(&attempt);

	/* A retry makes the same change, so it also stands for the open attempt. */
	if (was_open)
		commit_intent_retract(open_attempt->intents, open_attempt->count);
	open_attempt = NULL;
	attempt.is_retry = was_open;
	injection_point("before-name");

	/* Set these first, since a FATAL error cannot be caught. */
	committed_table = MemoryContextStrdup(TopTransactionContext, name);
	catalog_name = catalog->ops->name;
	is_uncertain = true;
	set_files(&attempt, FILES_IN_DOUBT);
	if (is_remote)
		commit_timer_begin_request();
	error = run_step(is_remote ? send_commit : send_local_commit, &attempt);
	outcome = decide_outcome(&attempt, error);
	set_files(&attempt, outcome == OUTCOME_FAILED ? FILES_DISPOSABLE : FILES_PERMANENT);
	commit_timer_end_request();
	is_uncertain = false;
	if (outcome == OUTCOME_COMMITTED)
	{
		/* A cancel could now abort only PostgreSQL's half of the transaction. */
		HOLD_INTERRUPTS();
		return CATALOG_OK;
	}

	/* Rule 4: a lost answer is never taken for a failure. */
	Assert(attempt.result != CATALOG_UNKNOWN || !report->may_be_applied);
	committed_table = NULL;
	if (outcome == OUTCOME_PENDING || was_open)
		open_attempt = copy_attempt(&attempt);
	else
		commit_intent_retract(attempt.intents, count);
	if (error == NULL)
		return attempt.result;
	if (report->is_conflict || (report->may_be_conflict && attempt.has_changed))
		return CATALOG_STALE;
	ReThrowError(error);
}

/* ---- the rest of the transaction ---- */

bool
external_commit_has_begun(void)
{
	return committed_table != NULL || open_attempt != NULL;
}

void
external_commit_check_failure(void)
{
	ErrorData  *error;
	ErrorData  *refusal;
	bool		is_lost;
	bool		is_unexplained;

	if (open_attempt == NULL)
		return;
	error = CopyErrorData();
	FlushErrorState();
	commit_timer_explain(error);
	is_lost = error->sqlerrcode == ERRCODE_T_R_SERIALIZATION_FAILURE;
	if (is_lost)
		(void) run_step(find_outcome, open_attempt);
	refusal = open_attempt->refusal;
	is_unexplained = open_attempt->outcome == OUTCOME_PENDING && !open_attempt->has_changed;
	if (refusal != NULL && is_unexplained &&
		(is_lost || strcmp(error->message, refusal->message) == 0))
		report_unconfirmed_refusal(refusal);
	if (open_attempt->outcome != OUTCOME_FAILED)
		report_unknown_outcome(open_attempt, error);
	ReThrowError(error);
}

/*
 * Treats an open attempt like a successful one.  This is for a retry that had nothing left to send,
 * most likely because the open attempt has been applied.
 */
static void
close_attempt(Attempt *attempt)
{
	committed_table = MemoryContextStrdup(TopTransactionContext,
										  table_name(attempt->intents[0].ident));
	is_uncertain = true;
	commit_intent_delete_own();
}

/* Cancels are allowed again because other wrappers commit next, which can take long. */
void
external_commit_finish(void)
{
	if (open_attempt != NULL)
		close_attempt(open_attempt);
	else if (committed_table != NULL)
		RESUME_INTERRUPTS();
	else
		external_reads_validate();	/* external_commit has not done it */
}

/*
 * Transaction callback: after an external commit, holds interrupts while PostgreSQL commits, and
 * warns if it aborts instead.  It is registered first, so it runs last.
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
						errcode(ERRCODE_TRANSACTION_RESOLUTION_UNKNOWN),
						is_uncertain ?
						errmsg("changes to lake table \"%s\" might have been committed, but the rest of the transaction was rolled back",
							   committed_table) :
						errmsg("changes to lake table \"%s\" have been committed, but the rest of the transaction was rolled back",
							   committed_table),
						errdetail("The table is in a %s catalog, which cannot roll back a commit.",
								  catalog_name),
						errhint("Find the commit in lake.external_commits, and use lake.rollback_to_snapshot() to undo it."));
			break;
		default:
			return;
	}
	committed_table = NULL;
	is_uncertain = false;
	open_attempt = NULL;
}

void
external_commit_init(void)
{
	RegisterXactCallback(end_transaction, NULL);
}
