/*
 * SERIALIZABLE for tables of file catalogs.
 *
 * PostgreSQL tracks a hosted table through its catalog row.  A table of a file
 * catalog has no row, so three checks take its place:
 *
 * - A reader takes a predicate lock that stands for the table, and a writer
 *   reports a conflict on it (file_commits.c).  This lets SSI find cycles that
 *   involve heap and hosted tables, or commits that run at the same time.
 * - The version is pinned later than the snapshot is taken.  If this database
 *   has committed to the table in between, the two disagree and the read fails.
 * - At commit, the tables that were read must be unchanged.  This covers other
 *   engines, which SSI does not know about.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/memutils.h"

#include "catalogs/file_catalog.h"
#include "io/store.h"
#include "pg/catalog/commit_intent.h"
#include "pg/catalog/external_reads.h"
#include "pg/config/option.h"
#include "pg/util/autocommit.h"
#include "pg/util/runtime_pg.h"

typedef struct FileRead
{
	ObjectStore *store;
	const char *warehouse;
	const char *name_space;
	const char *table;
	const char *location;		/* metadata file that was read */
} FileRead;

/* In TopTransactionContext.  Like predicate locks, reads survive ROLLBACK TO. */
static List *reads = NIL;

static void
forget_reads(void *arg)
{
	reads = NIL;
}

static pg_noinline void
throw_changed(const char *name_space, const char *table)
{
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("could not serialize access to lake table \"%s.%s\" due to a concurrent commit",
					name_from_lake(name_space), name_from_lake(table)),
			 errdetail("This SERIALIZABLE transaction reads the table, which is in a file catalog and has changed since the transaction began."),
			 errhint("The transaction might succeed if retried.")));
}

void
file_reads_add(const LakeServerOptions *server, const LakeTableOptions *table,
			   ObjectStore *store, const char *location, Snapshot snapshot)
{
	MemoryContext caller;
	FileRead   *read;

	if (!file_commits_watch(location, snapshot) && !autocommit_reads_one_table())
		throw_changed(table->name_space, table->table);
	caller = MemoryContextSwitchTo(TopTransactionContext);
	if (reads == NIL)
	{
		MemoryContextCallback *callback = palloc0(sizeof *callback);

		callback->func = forget_reads;
		MemoryContextRegisterResetCallback(TopTransactionContext, callback);
	}
	read = palloc(sizeof *read);
	read->store = store;
	read->warehouse = pstrdup(server->warehouse);
	read->name_space = pstrdup(table->name_space);
	read->table = pstrdup(table->table);
	read->location = pstrdup(location);
	reads = lappend(reads, read);
	MemoryContextSwitchTo(caller);
}

void
file_reads_validate(void)
{
	ListCell   *cell;

	/* A pure reader of one table is ordered before any later commit to it. */
	if (list_length(reads) == 1 &&
		!TransactionIdIsValid(GetTopTransactionIdIfAny()))
		return;
	foreach(cell, reads)
	{
		const FileRead *read = lfirst(cell);
		const char *latest =
			file_catalog_find(lake_arena_of(CurrentMemoryContext), read->store,
						  read->warehouse, read->name_space, read->table);

		if (latest == NULL || strcmp(latest, read->location) != 0)
			throw_changed(read->name_space, read->table);
	}
}

bool
file_reads_exist(void)
{
	return reads != NIL;
}
