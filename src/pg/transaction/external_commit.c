/*
 * Tables of file catalogs, whose versions are committed by giving them names.
 *
 * A name cannot be taken back when the transaction fails after all, and nobody
 * else can be locked out while it commits.  So such a table is the last resource
 * of a commit: it gets its name when all else that may fail has been done, and
 * there is one at most.  What remains open is the moment until the transaction's
 * own record is on disk; lake.file_commits tells of those who ended in it.
 *
 * Sessions of this database queue up for a lock first, so that they do not lose
 * races against each other.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/memutils.h"

#include "catalogs/file_commit.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "pg/catalog/commit_intent.h"
#include "pg/catalog/external_reads.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/catalog_commit.h"
#include "pg/transaction/external_commit.h"
#include "pg/transaction/lock.h"
#include "pg/util/runtime_pg.h"

/* the table that has got a version by this transaction; NULL: none has */
static const char *named_table = NULL;

/* ... or may have got it: an error came before all was seen */
static bool is_uncertain = false;

bool
is_in_files(const LakeRelation *relation)
{
	return relation->options->metadata_location == NULL &&
		strcmp(relation->server->catalog, "file") == 0;
}

/* of any version, committed or not: they are all in one directory */
static const char *
table_directory(const LakeRelation *relation)
{
	char	   *directory = pstrdup(relation->table->metadata_location);

	*strrchr(directory, '/') = '\0';
	*strrchr(directory, '/') = '\0';
	return directory;
}

const char *
file_pointer_latest(const LakeRelation *relation)
{
	FileVersion newest;

	return file_catalog_newest(lake_arena_of(CurrentMemoryContext),
							   relation->store, table_directory(relation),
							   &newest) ? newest.location : NULL;
}

/* ---- what can be written to ---- */

void
file_table_throw_second(const LakeRelation *first, const LakeRelation *second)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot change lake tables \"%s.%s\" and \"%s.%s\" in one transaction",
					name_from_lake(first->options->name_space),
					name_from_lake(first->options->table),
					name_from_lake(second->options->name_space),
					name_from_lake(second->options->table)),
			 errdetail("Both are in file catalogs, which cannot commit two tables at once."),
			 errhint("Commit in between, or register the tables in a hosted catalog with lake.register_table.")));
}

void
file_table_check_property(const char *key)
{
	if (strcmp(key, "write.metadata.path") == 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a table of a file catalog cannot have property \"%s\"",
						key),
				 errdetail("Its metadata is found in its own directory.")));
}

/* early, to spare who has much to write: the commit looks for itself */
void
file_table_check(PendingTable *table)
{
	const LakeRelation *relation = table->relation;
	dlist_iter	iter;

	if (!is_in_files(relation))
		return;
	dlist_foreach(iter, &pending_tables)
	{
		const PendingTable *other = dlist_container(PendingTable, node,
													iter.cur);

		if (other != table && is_in_files(other->relation) &&
			pending_has_changes(other))
			file_table_throw_second(other->relation, relation);
	}
	if (table->is_checked || table->previous != NULL)
		return;
	file_catalog_check_commit(lake_arena_of(CurrentMemoryContext),
							  relation->store, relation->table);
	table->is_checked = true;
}

/* ---- the pointer ---- */

bool
file_pointer_find(TablePointer *pointer)
{
	const LakeRelation *relation = pointer->table->relation;
	FileVersion newest;

	if (!file_catalog_newest(lake_arena_of(CurrentMemoryContext),
							 relation->store, table_directory(relation),
							 &newest))
		return false;
	pointer->location = newest.location;
	pointer->file = newest.file;
	return true;
}

void
file_pointer_lock(TablePointer *pointer)
{
	lock_commits(pointer->table->relation, !pointer->may_move,
				 pointer->table->stats);
	INSTR_TIME_SET_CURRENT(pointer->locked_at);
}

static bool
compare_or_swap(TablePointer *pointer, const char *next)
{
	const LakeRelation *relation = pointer->table->relation;
	const FileVersion expected = {
		.location = pointer->location,
		.file = pointer->file
	};
	FileVersion current;

	switch (file_catalog_swap(lake_arena_of(CurrentMemoryContext),
							  relation->store, table_directory(relation),
							  &expected, next, &current))
	{
		case FILE_UNCHANGED:
			return true;
		case FILE_MOVED:
			pointer->location = current.location;
			pointer->file = current.file;
			return false;
		case FILE_GONE:
			break;
	}
	pointer_throw_gone(pointer);
	return false;
}

/*
 * All that can still fail, but for the disk and the server, does so before the
 * name is given.  Returns what the table is called, for the rest of the
 * transaction.
 */
static const char *
make_ready(const TablePointer *pointer)
{
	const LakeRelation *relation = pointer->table->relation;
	const char *ident =
		psprintf("%s.%s", name_from_lake(relation->options->name_space),
			 name_from_lake(relation->options->table));

	ident = MemoryContextStrdup(TopTransactionContext, ident);
	ForceSyncCommit();
	file_reads_validate();
	file_commit_note(relation, ident, pointer->location,
					 pointer->snapshot_id);
	injection_point("before-name");
	return ident;
}

/* an error after the name was given does not take the version back */
static bool
give_name(TablePointer *pointer, const char *next, const char *ident)
{
	const UncommittedFiles *puts = pointer->table->relation->store->puts;
	volatile bool done = false;

	PG_TRY();
	{
		done = compare_or_swap(pointer, next);
	}
	PG_CATCH();
	{
		is_uncertain = uncommitted_is_kept(puts);
		if (is_uncertain)
			named_table = ident;
		PG_RE_THROW();
	}
	PG_END_TRY();
	if (done)
		named_table = ident;
	return done;
}

bool
file_pointer_swap(TablePointer *pointer)
{
	const char *ident;

	if (!compare_or_swap(pointer, NULL))
		return false;
	if (pointer->next == NULL)
		return true;
	ident = make_ready(pointer);
	/* a cancel would come too late: see file_pointer_rest */
	HOLD_INTERRUPTS();
	if (give_name(pointer, pointer->next, ident))
		return true;
	RESUME_INTERRUPTS();
	return false;
}

/* ---- the rest of the transaction ---- */

/* other wrappers commit now, which may take time and can be canceled */
void
file_pointer_rest(void)
{
	if (named_table != NULL)
		RESUME_INTERRUPTS();
	else
		file_reads_validate();	/* make_ready has not done it */
}

/* the last callback before the server itself commits, and the last after it */
static void
end_transaction(XactEvent event, void *arg)
{
	switch (event)
	{
		case XACT_EVENT_PRE_COMMIT:
			if (named_table != NULL)
				HOLD_INTERRUPTS();
			return;
		case XACT_EVENT_COMMIT:
			if (named_table != NULL)
				RESUME_INTERRUPTS();
			break;
		case XACT_EVENT_ABORT:
			if (named_table != NULL)
				ereport(WARNING,
						(errcode(ERRCODE_TRANSACTION_RESOLUTION_UNKNOWN),
						 is_uncertain ?
						 errmsg("changes of lake table \"%s\" may have been committed, but nothing else of the transaction",
								named_table) :
						 errmsg("changes of lake table \"%s\" have been committed, but nothing else of the transaction",
								named_table),
						 errdetail("The table is in a file catalog, which cannot take a version back."),
						 errhint("Table lake.file_commits has the version: lake.rollback_to_snapshot() leads back to the one before it.")));
			break;
		default:
			return;
	}
	named_table = NULL;
	is_uncertain = false;
	file_commit_forget();
}

void
file_pointer_init(void)
{
	RegisterXactCallback(end_transaction, NULL);
}
