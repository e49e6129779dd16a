/*
 * Rebasing pending changes onto the version that a new statement reads.
 *
 * In READ COMMITTED every statement looks up the table's current version.  Applying
 * the transaction's log to a newer version than its base could bring deleted rows
 * back, or show two versions of an updated row, if a concurrent commit has rewritten
 * their files.  So the log is first validated against the commits in between.
 *
 * Invariants:
 *
 * 1. A statement rebases a log only if it has looked the table up no earlier than the
 * log's base was.  An older cursor therefore cannot move the log back.
 *
 * 2. A rebase does not rewrite the log.  Deleted rows remain positions in data files, so
 * the log still applies to the older versions that cursors and outer statements are
 * reading.  pending_moves.c follows the rows that a compaction has moved.
 *
 * 3. The commits of a chain (pending_chain.c) are built again as copies.  The files of
 * the originals remain until the transaction ends.
 *
 * 4. A rebase either completes or keeps the old base.
 *
 * 5. ROLLBACK TO SAVEPOINT does not undo a rebase, because any prefix of a valid log is
 * valid too.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "io/uncommitted_files.h"
#include "pg/pending/conflict_error.h"
#include "pg/pending/pending_changes.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_keys.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_moves.h"
#include "pg/pending/pending_rebase.h"
#include "pg/pending/spill.h"
#include "pg/stats/commit_stats.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/format.h"
#include "table/history.h"

LakeRelation *
pending_relation_at(const LakeRelation *from, TableHandle handle)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	LakeRelation *relation = palloc(sizeof *relation);
	LakeVersion version;

	*relation = *from;
	lake_relation_move(relation, &handle);
	if (from->selector.kind == LAKE_SELECT_REF)
	{
		const SnapshotRef *ref = table_find_ref(arena, relation->table,
												from->branch);

		if (ref == NULL || ref->is_tag)
		{
			relation->selector = (LakeSelector) {LAKE_SELECT_CURRENT};
			relation->branch = "main";
		}
	}
	version = relation_resolve(relation, &relation->selector);
	relation->snapshot = version.snapshot;
	relation->schema = version.schema;
	return relation;
}

/* Like pending_relation_at(), for a version that has been opened already. */
static LakeRelation *
relation_with(const LakeRelation *from, const LakeTable *table)
{
	LakeRelation version = *from;

	version.table = table;
	return pending_relation_at(from, lake_relation_handle(&version));
}

static bool
is_based_on(const PendingBase *base, const char *location)
{
	return strcmp(base->committed->table->metadata_location, location) == 0;
}

static PendingBase
current_base(const PendingTable *table)
{
	PendingBase base = {
		.committed = pending_base(table),
		.relation = table->relation,
		.commits = table->basis.commits
	};

	return base;
}

[[noreturn]] static void
throw_conflict(const PendingTable *table, const PendingBase *onto, int kind,
			   const char *reason)
{
	conflict_throw(pending_base(table), table, onto->committed->table, kind, reason);
}

/* Finds the log's current or earlier base at location, or throws 40001. */
static PendingBase
find_base(const PendingTable *table, const char *location)
{
	PendingBase current = current_base(table);
	ListCell   *cell;

	if (is_based_on(&current, location))
		return current;
	foreach(cell, table->basis.old_bases)
	{
		if (is_based_on(lfirst(cell), location))
			return *(const PendingBase *) lfirst(cell);
	}
	throw_conflict(table, &current, CONFLICT_HISTORY,
				   "The statement reads an older version than the one that this transaction's history changes are based on.");
}

/* ---- validation ---- */

/*
 * Raises 40001 if a commit between two bases conflicts with the log's filters from first_read on.
 */
static void
validate_reads(PendingTable *table, int first_read, const PendingBase *from,
			   const PendingBase *onto)
{
	const TableFormat *format = onto->relation->table->format;
	const LakeSnapshot *seen = from->relation->snapshot;
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	ChangeSet	changes = {.base_snapshot_id = -1, .base_table = from->relation->table};
	CommitOptions options = {.store = pending_store(table), .changes = &changes};
	LakeCommit *new_previous = onto->commits == NIL ? NULL : llast(onto->commits);
	LakeCommit *commit;
	CommitAttempt attempt;

	if (seen != NULL)
	{
		changes.base_snapshot_id = seen->id;
		changes.base_sequence_number = seen->sequence_number;
	}
	if (strcmp(table->branch, "main") != 0)
		options.branch = table->branch;
	if (from->commits != NIL)
		options.previous = llast(from->commits);
	pending_describe_reads(table, arena, &changes);
	changes.reads += first_read;
	changes.read_count -= first_read;
	commit = format->commit_copy(arena, format->commit_create(arena, &options), new_previous, NULL);
	attempt = format->commit_validate(commit, onto->relation->table);
	if (attempt.conflict != NULL)
		throw_conflict(table, onto, attempt.conflict_kind, attempt.conflict);
}

void
pending_validate_read(PendingTable *table, const LakeRelation *relation)
{
	PendingBase onto = current_base(table);
	PendingBase from = {.relation = relation};

	if (!table->basis.has_stale_deleter ||
		is_based_on(&onto, relation->committed.handle.location))
		return;
	if (table->basis.commits != NIL)
		from = find_base(table, relation->committed.handle.location);
	validate_reads(table, table->extent.reads - 1, &from, &onto);
}

void
pending_validate_truncated(const PendingTable *table, int step,
						   const LakeTable *head)
{
	for (const PendingTable *log = table; log != NULL; log = log->previous)
	{
		if (list_length(log->basis.commits) == step && log->extent.is_truncated &&
			log->extent.deletes > 0 &&
			strcmp(head->metadata_location, log->relation->table->metadata_location) != 0)
			(void) pending_validate_deletes(log, relation_with(log->relation, head));
	}
}

bool
pending_keeps_locks(const PendingTable *table, const LakeTable *head)
{
	bool		locks_table = false;

	if (table->previous != NULL || table->extent.locks_other_branch)
		return false;
	for (int i = 0; i < table->extent.locks; i++)
		locks_table |= table->log.locks[i] == NULL;
	return locks_table ? pending_is_only_maintained(table->relation, head) :
		pending_keeps_rows(table->relation, head,
						   predicate_combine(lake_current_arena(), PREDICATE_OR, table->log.locks,
											 table->extent.locks));
}

/* ---- moving the log ---- */

/*
 * Builds copies of the chain's commits on the new version; cursors may still
 * be reading the files of the originals.  Returns the metadata files of both,
 * all of which must be discarded at commit.
 */
static List *
rebuild_chain(PendingTable *table, PendingBase *onto)
{
	const LakeTable *head = onto->committed->table;
	LakeCommit *commit = NULL;
	List	   *versions = list_copy(table->basis.versions);
	ListCell   *cell;

	foreach(cell, table->basis.commits)
	{
		CommitAttempt attempt;
		const char *location;

		pending_validate_truncated(table, foreach_current_index(cell), head);
		commit = head->format->commit_copy(lake_arena_of(CurrentMemoryContext),
										   lfirst(cell), commit,
										   pending_make_prefix());
		attempt = head->format->commit_build(commit, head);
		if (attempt.conflict != NULL)
			throw_conflict(table, onto, attempt.conflict_kind, attempt.conflict);
		onto->commits = lappend(onto->commits, commit);
		if (!attempt.changed)
			continue;
		location = pending_write_version(onto->committed, attempt.updates);
		versions = lappend(versions, (void *) location);
		head = lake_table_at(table->relation, location);
	}
	onto->relation = relation_with(table->relation, head);
	return versions;
}

/*
 * Validates the log against a version and makes that its base, which is
 * allocated in the current memory context.
 */
static void
move_log(PendingTable *table, TableHandle handle)
{
	PendingBase *from = palloc(sizeof *from);
	PendingBase onto = {.committed = pending_relation_at(pending_base(table), handle)};
	List	   *versions;
	List	   *tasks;

	*from = current_base(table);
	pending_check_table(table, onto.committed->table, false);
	for (const PendingTable *log = table; log != NULL; log = log->previous)
	{
		if (log->extent.locks > 0 && !pending_keeps_locks(table, onto.committed->table))
			throw_conflict(table, &onto, SERVER_CONFLICT_LOCKED_ROWS,
						   "The table has changed since its rows were locked by SELECT FOR UPDATE or SHARE.");
	}
	versions = rebuild_chain(table, &onto);
	if (table->previous != NULL)
		pending_keys_check_chain(table, &onto);
	if (strcmp(onto.relation->branch, table->branch) != 0 &&
		(table->rows != NULL || table->extent.operations > 0 || table->users.active_writes > 0))
		throw_conflict(table, &onto, CONFLICT_HISTORY,
					   psprintf("The table has no branch \"%s\".", table->branch));
	/* As at COMMIT, statements that changed nothing conflict with nothing. */
	if (pending_has_rows(table) || table->extent.is_truncated ||
		table->users.active_deletes > 0)
		validate_reads(table, 0, from, &onto);
	(void) pending_follow_moves(table, onto.relation);
	tasks = pending_validate_deletes(table, onto.relation);

	/*
	 * Set the flag first.  If memory runs out halfway, the next use of the
	 * log then repeats the refresh.
	 */
	table->basis.has_stale_deleter = true;
	pending_refresh_tasks(table, tasks);
	if (table->basis.commits != NIL)
		table->basis.old_bases = lappend(table->basis.old_bases, from);
	table->basis.has_stale_deleter = table->users.active_deletes > 0;
	table->basis.committed = onto.committed;
	table->relation = unconstify(LakeRelation *, onto.relation);
	table->branch = onto.relation->branch;
	table->basis.commits = onto.commits;
	table->basis.versions = versions;
}

/*
 * Moves the log and its pin to a newer version, cleaning up after an error.
 */
static void
rebase(PendingTable *table, const CommittedVersion *pointer)
{
	MemoryContext context = AllocSetContextCreate(table->context, "lake rebase",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	UncommittedFiles *uncommitted = pending_store(table)->uncommitted;
	size_t		mark = uncommitted_mark(uncommitted);
	PinInfo		pin;

	/* Invariant 1 */
	Assert(table->extent.is_pinned && !pin_time_precedes(&pointer->time, &table->basis.time));
	PG_TRY();
	{
		move_log(table, pointer->handle);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		uncommitted_discard_since(uncommitted, mark);
		MemoryContextDelete(context);
		PG_RE_THROW();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(caller);
	table->basis.time = pointer->time;

	/*
	 * Free the previous base, unless there is a chain: the copies of its
	 * commits refer to their originals.
	 */
	if (table->basis.context != NULL && table->basis.commits == NIL)
		MemoryContextDelete(table->basis.context);
	table->basis.context = context;
	pending_follow_layout(table);
	pin = lake_relation_pin(table->relation);
	pin_move(&pin);
}

bool
pending_rebase_if_moved(PendingTable *table, TableHandle handle)
{
	CommittedVersion version = {.handle = handle, .time = table->basis.time};

	if (table->extent.deletes == 0 ||
		strcmp(handle.location, pending_base(table)->table->metadata_location) == 0 ||
		!pending_follow_moves(table, pending_relation_at(table->relation, handle)))
		return false;
	rebase(table, &version);
	return true;
}

/* ---- the version that a statement reads ---- */

TableHandle
pending_resolve_version(const char *key, const CommittedVersion *pointer, CommandId curcid,
						UncommittedFiles **uncommitted)
{
	PendingTable *table = pending_find_key(key);

	if (pointer != NULL && !pin_time_precedes(&pointer->time, &table->basis.time))
	{
		if (strcmp(pending_base(table)->table->metadata_location,
				   pointer->handle.location) != 0)
			rebase(table, pointer);
		else
			pending_validate_stale_deletes(table);
	}
	while (table->previous != NULL && table->link.begun_cid >= curcid)
		table = table->previous;
	if (table->basis.commits != NIL)
		*uncommitted = pending_store(table)->uncommitted;
	if (pointer == NULL || curcid == InvalidCommandId)
		return lake_relation_handle(table->relation);
	if (table->basis.commits == NIL)
		return pointer->handle;
	return lake_relation_handle(find_base(table, pointer->handle.location).relation);
}
