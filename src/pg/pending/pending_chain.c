/*
 * Chains of commits to one table, for transactions that change its history, properties
 * or definition, or write to several of its branches.
 *
 * Later commands must see such a change, but a log can describe only the rows of one
 * branch.  Committing the change at once would survive a ROLLBACK, and show other
 * transactions half of this one.  Instead, the current log ends and is written out as a
 * commit, the change becomes another, and a new log begins on the resulting metadata file.
 *
 * Invariants:
 *
 * 1. The catalog is not updated before COMMIT, so the chain's versions are private.
 *
 * 2. A command reads the last log that began before it, so open cursors keep their version.
 *
 * 3. If a commit cannot be added, its files are discarded and the log remains current.
 *
 * 4. After a concurrent commit, the whole chain is validated and rebuilt (see
 * pending_rebase.c and pg/transaction/table_build.c).
 *
 * 5. Rolling back a subtransaction discards its commits and their files.
 *
 * 6. Every log but the last is sealed, and only the last is in pending_tables.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "miscadmin.h"
#include "utils/guc.h"
#include "utils/rel.h"

#include "data/conflict/recorded_reads.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "pg/config/guc.h"
#include "pg/pending/conflict_error.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_changes.h"
#include "pg/pending/pending_keys.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/pending_rebase.h"
#include "pg/pending/spill.h"
#include "pg/relation/constraint_digest.h"
#include "pg/relation/pin.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/redaction.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"
#include "table/history.h"
#include "table/lineage/copied_rows.h"
#include "table/stored_keys.h"

/* ---- commit options ---- */

/*
 * Returns what a cherry-pick of the changes must validate, or NULL.  A commit to main is
 * rarely picked, so it gets less room in the table's metadata.
 */
static const char *
describe_reads(const PendingTable *table, const ChangeSet *changes)
{
	bool		is_main = table->wap_id == NULL && strcmp(table->branch, "main") == 0;
	bool		reads_all = pin_was_scanned(table->key);

	if (changes->rewrite != NULL || strings_equal(changes->copied_records, "all") ||
		intent_replays_history(&changes->intent))
		return NULL;

	/*
	 * A change that deletes rows of a table with a primary key is picked by
	 * comparing keys.
	 */
	if (changes->removed_count + changes->referenced_count > 0 &&
		table->relation->options->primary_key != NULL)
		return NULL;
	for (const PendingTable *log = table; log != NULL; log = log->previous)
		reads_all |= log->extent.locks > 0;
	if (reads_all)
		return RECORDED_ALL_ROWS;
	return recorded_reads_encode(lake_current_arena(), changes, is_main ? 512 : RECORDED_MAX_SIZE);
}

/* The room in a summary, besides the intent's entries and two for each range of commits */
#define MAX_SUMMARY_ENTRIES 22

/* Appends a key and value to an array of *count pairs, unless the value is NULL. */
static void
add_entry(KeyValue *pairs, int *count, const char *key, const char *value)
{
	pairs[*count] = (KeyValue) {key, value};
	*count += value != NULL;
}

/* Appends two numbered entries for each range of commits: its first and its last snapshot id. */
static void
add_ranges(KeyValue *pairs, int *count, const char *first_key, const char *last_key,
		   CommitRanges ranges)
{
	for (int i = 0; i < ranges.count; i++)
	{
		add_entry(pairs, count, summary_numbered_key(lake_current_arena(), first_key, i + 1),
				  psprintf("%lld", (long long) ranges.items[i].first_id));
		add_entry(pairs, count, summary_numbered_key(lake_current_arena(), last_key, i + 1),
				  psprintf("%lld", (long long) ranges.items[i].last_id));
	}
}

/*
 * May a log have the first snapshot of a table that this transaction has created?  Then no other
 * session has yet seen the table empty, and a time before the commit must not select that state.
 */
static bool
is_created_with_snapshot(const PendingTable *table)
{
	Relation	rel;
	bool		is_new;

	if (table->relation->table->current_snapshot != NULL ||
		!relation_exists(table->relation->relid))
		return false;
	rel = RelationIdGetRelation(table->relation->relid);
	is_new = rel->rd_createSubid != InvalidSubTransactionId;
	RelationClose(rel);
	return is_new;
}

/* Adds the session's role, application and commit message. */
static void
add_author(KeyValue *pairs, int *count)
{
	add_entry(pairs, count, SUMMARY_USER,
			  name_to_lake(GetUserNameFromId(GetSessionUserId(), false)));
	if (application_name != NULL && application_name[0] != '\0')
		add_entry(pairs, count, SUMMARY_APPLICATION, name_to_lake(application_name));
	if (lake_commit_message[0] != '\0')
		add_entry(pairs, count, SUMMARY_MESSAGE, name_to_lake(lake_commit_message));
}

/* Returns our snapshot summary entries, as *count pairs of key and value. */
static const KeyValue *
make_summary(const PendingTable *table, const ChangeSet *changes, int *count)
{
	const ChangeIntent *intent = changes == NULL ? &(ChangeIntent) {0} : &changes->intent;
	int			capacity = MAX_SUMMARY_ENTRIES + intent->summary_count +
		2 * (intent->reverted.count + intent->picked.count);
	KeyValue   *pairs = palloc_array(KeyValue, capacity);
	const char *branch = table->wap_id == NULL ? table->branch : "";

	*count = 0;
	add_entry(pairs, count, SUMMARY_XID,
			  psprintf(UINT64_FORMAT, U64FromFullTransactionId(GetTopFullTransactionId())));
	/* A refresh only copies the changes of others. */
	if (!strings_equal(table->replica_mark.key, SUMMARY_MIRROR_REFRESH))
		add_author(pairs, count);
	/* The rows of one foreign table have not met the constraints of another. */
	add_entry(pairs, count, SUMMARY_CONSTRAINTS,
			  table->users.mixes_tables ? "unknown" : constraint_digest(table->relation, branch));
	add_entry(pairs, count, SUMMARY_EMPTY_SINCE,
			  is_created_with_snapshot(table) ? psprintf(INT64_FORMAT, PG_INT64_MAX) : NULL);
	if (changes == NULL)
		return pairs;
	add_ranges(pairs, count, SUMMARY_REVERTED_ID, SUMMARY_REVERTED_THROUGH_ID,
			   changes->intent.reverted);
	add_entry(pairs, count, SUMMARY_INEXACT_REVERT,
			  changes->intent.is_inexact_revert ? "true" : NULL);
	add_ranges(pairs, count, SUMMARY_SOURCE_ID, SUMMARY_SOURCE_THROUGH_ID, changes->intent.picked);
	add_entry(pairs, count, SUMMARY_MERGED_BRANCH, changes->intent.source_branch);
	add_entry(pairs, count, "published-wap-id", changes->intent.source_wap_id);
	add_entry(pairs, count, SUMMARY_COPIED_RECORDS, changes->copied_records);
	add_entry(pairs, count, SUMMARY_DELETED_POSITIONS, changes->deleted_positions);
	add_entry(pairs, count, SUMMARY_MOVED_FROM_HEAP, table->extent.has_heap_rows ? "true" : NULL);
	add_entry(pairs, count, "replace-partitions",
			  changes->intent.replaces_partitions ? "true" : NULL);
	add_entry(pairs, count, SUMMARY_READS, describe_reads(table, changes));
	add_entry(pairs, count, "wap.id", table->wap_id == NULL ? NULL : name_to_lake(table->wap_id));
	add_entry(pairs, count, table->replica_mark.key, table->replica_mark.value);
	for (int i = 0; i < intent->summary_count; i++)
		add_entry(pairs, count, pstrdup(intent->summary[i].key), pstrdup(intent->summary[i].value));
	Assert(*count < capacity);
	return pairs;
}

CommitOptions *
pending_commit_options(PendingTable *table, const ChangeSet *changes)
{
	MemoryContext caller = MemoryContextSwitchTo(table->context);
	CommitOptions *options = palloc0(sizeof *options);

	options->store = table->relation->store;
	options->changes = changes;
	options->summary = make_summary(table, changes, &options->summary_count);
	options->file_prefix = pending_make_prefix();
	options->memory = (Size) lake_write_memory_kb * 1024;
	options->writer_options = table->relation->catalog->writer_options;
	options->table_uuid = table->relation->table->uuid;
	if (changes != NULL && strcmp(table->branch, "main") != 0)
		options->branch = table->branch;
	options->is_staged_only = changes != NULL && table->wap_id != NULL;
	if (table->basis.commits != NIL)
		options->previous = llast(table->basis.commits);
	MemoryContextSwitchTo(caller);
	return options;
}

/* ---- ending a log ---- */

/* A chain that is being extended */
typedef struct Chain
{
	PendingTable *table;		/* the log that ends */
	const LakeTable *head;		/* result of the commits so far */
	List	   *commits;
	List	   *versions;
	bool		is_evolved;		/* did a new commit change the definition? */
	CommitAttempt attempt;		/* outcome of the last commit */
} Chain;

/*
 * Builds a commit on the chain's head and appends it.  Returns false if it has no effect, or if it
 * is rejected.  Only a rejection sets chain->attempt.conflict.
 */
static bool
add_commit(Chain *chain, CommitOptions *options)
{
	const TableFormat *format = chain->head->format;
	const LakeSchema *schema = chain->head->schema;
	uint64		rules = chain->head->write_rules;
	const LakeRelation *base = pending_base(chain->table);
	LakeCommit *commit;
	const char *location;

	if (chain->commits != NIL)
		options->previous = llast(chain->commits);
	commit = format->commit_create(lake_arena_of(chain->table->context),
								   options);
	chain->attempt = format->commit_build(commit, chain->head);
	if (!chain->attempt.changed)
		return false;
	catalog_check_commit(base->catalog, lake_current_arena(),
						 &(PlannedCommit) {.base = base->table, .updates = chain->attempt.updates});
	location = pending_write_version(base, chain->attempt.updates);
	chain->commits = lappend(chain->commits, commit);
	chain->versions = lappend(chain->versions, (void *) location);
	chain->head = lake_table_at(chain->table->relation, location);

	/* In some formats, a rollback also restores the schema. */
	chain->is_evolved |= options->definition != NULL || options->updates != NULL ||
		rules != chain->head->write_rules ||
		(options->history != NULL && !lake_schema_equal(schema, chain->head->schema));
	return true;
}

/*
 * Reports a change that the table's state forbids.  No concurrent commit is
 * involved, so this is not a serialization failure.
 */
static pg_noinline void
throw_invalid_change(const LakeRelation *relation, const HistoryChange *change,
					 const CommitAttempt *attempt)
{
	const char *hint = attempt->hint;

	if (hint == NULL && change != NULL && change->kind == HISTORY_CHERRYPICK)
		hint =
			"If the table lacks the change, run the statements that made it again, on the current version.";
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change the history of lake table \"%s.%s\"",
				   name_from_lake(relation->options->name_space),
				   name_from_lake(relation->options->table)),
			errdetail("%s", redact_paths(pstrdup(name_from_lake(attempt->conflict)))),
			hint != NULL ? errhint("%s", hint) : 0);
}

/*
 * Appends commits for the log's rows and for options, if any.  Returns false
 * if the change in options has no effect.
 */
static bool
build_commits(Chain *chain, CommitOptions *options)
{
	PendingTable *table = chain->table;
	const ChangeSet *changes;

	pending_keys_check_version(table, table->relation, InvalidCommandId);
	changes = pending_changes(table);
	if (changes != NULL)
	{
		(void) add_commit(chain, pending_commit_options(table, changes));
		if (chain->attempt.conflict != NULL)
			conflict_throw(table->relation, table, table->relation->table,
						   chain->attempt.conflict_kind,
						   chain->attempt.conflict);
	}
	pending_keys_end_log(table, chain->head);
	if (options == NULL)
		return true;
	if (add_commit(chain, options))
		return true;
	if (chain->attempt.conflict != NULL)
		throw_invalid_change(table->relation, options->history, &chain->attempt);
	return false;
}

/*
 * Seals the log and creates its successor on the chain's head.  If this is
 * inlined into a PG_TRY block, gcc 14 warns of a clobbered variable.
 */
static pg_noinline PendingTable *
begin_next_log(const Chain *chain, const LakeRelation *relation, size_t mark)
{
	PendingTable *table = chain->table;
	LakeRelation version = *relation;
	PendingTable *next;
	PinInfo		pin;

	version.table = chain->head;
	next = pending_create(&version, table);
	next->basis.commits = chain->commits;
	next->basis.versions = chain->versions;
	next->link.is_evolved = table->link.is_evolved || chain->is_evolved;
	next->basis.committed = pending_base(table);
	next->basis.time = table->basis.time;
	next->link.file_mark = mark;
	next->link.begun_cid = GetCurrentCommandId(true);
	next->link.begun_level = GetCurrentTransactionNestLevel();

	/* Invariant 2 */
	Assert(table->previous == NULL || table->link.begun_cid <= next->link.begun_cid);
	pin = lake_relation_pin(next->relation);
	pin_replace(&pin);
	table->link.is_sealed = true;
	pending_list_replace(table, next);
	return next;
}

PendingTable *
pending_end_log(PendingTable *table, const LakeRelation *relation,
				CommitOptions *options, CommitAttempt *attempt)
{
	UncommittedFiles *uncommitted = table->relation->store->uncommitted;
	MemoryContext caller = MemoryContextSwitchTo(table->context);
	PendingTable *volatile next = table;
	Chain		chain = {.table = table, .head = table->relation->table};
	bool		only_copies = pending_changes_rows(table) && pending_only_copies(table);
	size_t		mark;

	/* Invariant 6 */
	Assert(!table->link.is_sealed && pending_find_key(table->key) == table);
	format_require(chain.head->format, !format_stages_rows(chain.head->format), "this operation");

	/* Ending the log counts as an operation, but not as one that writes rows. */
	pending_begin_operation(table);
	if (only_copies)
		pending_mark_copies(table);

	/*
	 * Finish earlier writes before the mark, so their files are not
	 * discarded.
	 */
	pending_flush_rows(table);
	pending_end_writer(table);
	mark = uncommitted_mark(uncommitted);
	chain.commits = list_copy(table->basis.commits);
	chain.versions = list_copy(table->basis.versions);
	PG_TRY();
	{
		if (build_commits(&chain, options))
			next = begin_next_log(&chain, relation, mark);
		else
			uncommitted_discard_since(uncommitted, mark);
	}
	PG_CATCH();
	{
		table->link.superseded = NIL;
		uncommitted_discard_since(uncommitted, mark);
		PG_RE_THROW();
	}
	PG_END_TRY();
	if (next == table)
		table->link.superseded = NIL;
	MemoryContextSwitchTo(caller);
	if (attempt != NULL)
		*attempt = chain.attempt;
	return next;
}

PendingTable *
pending_resume_log(PendingTable *table)
{
	PendingTable *previous = table->previous;

	/* Invariant 6 */
	Assert(previous->link.is_sealed && !table->link.is_sealed);
	pending_cancel_writer(table);
	uncommitted_discard_since(table->relation->store->uncommitted, table->link.file_mark);
	pin_release(table->key);
	previous->link.is_sealed = false;
	previous->link.superseded = NIL;
	pending_list_replace(table, previous);
	return previous;
}
