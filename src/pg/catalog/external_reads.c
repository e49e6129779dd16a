/*
 * SERIALIZABLE for tables of catalogs that are not transactional.
 *
 * PostgreSQL tracks a hosted table through its catalog row.  A table of a
 * file catalog has no row, so three checks take its place:
 *
 * A reader takes a predicate lock that stands for the table, and a writer
 * reports a conflict on it (commit_intent.c).  This lets SSI find cycles that
 * involve heap and hosted tables, or commits that run at the same time.
 *
 * The version is pinned later than the snapshot is taken.  If this database
 * has committed to the table in between, the two disagree and the read fails.
 *
 * At commit, the tables that were read must be unchanged.  This covers other
 * engines, which SSI does not know about.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/memutils.h"

#include "pg/catalog/commit_intent.h"
#include "pg/catalog/external_reads.h"
#include "pg/util/autocommit.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/handle.h"

typedef struct ExternalRead
{
	Catalog    *catalog;
	TableIdent	ident;			/* zero for a table addressed by path */
	const char *name;			/* for messages */
	const char *location;		/* metadata file that was read */
} ExternalRead;

/*
 * In TopTransactionContext.  Like predicate locks, reads survive ROLLBACK TO.
 */
static List *reads = NIL;

static void
forget_reads(void *arg)
{
	reads = NIL;
}

/* Reports that a table that the transaction reads has changed. */
static pg_noinline void
throw_changed(const Catalog *catalog, const char *name)
{
	ereport(ERROR,
			errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			errmsg("could not serialize access to lake table \"%s\" due to a concurrent commit",
				   name_from_lake(name)),
			errdetail("This SERIALIZABLE transaction reads the table, which is in a %s catalog and has changed since the transaction began.",
					  catalog->ops->name),
			errhint("The transaction might succeed if retried."));
}

void
external_reads_add(Catalog *catalog, const LakeTableOptions *table,
				   const char *location, Snapshot snapshot)
{
	MemoryContext caller;
	ExternalRead *read;

	if (!commit_intent_watch(location, snapshot) && !autocommit_reads_one_table())
		throw_changed(catalog, options_table_name(table));
	caller = MemoryContextSwitchTo(TopTransactionContext);
	if (reads == NIL)
	{
		MemoryContextCallback *callback = palloc0(sizeof *callback);

		callback->func = forget_reads;
		MemoryContextRegisterResetCallback(TopTransactionContext, callback);
	}
	read = palloc0(sizeof *read);
	read->catalog = catalog;
	read->name = pstrdup(options_table_name(table));
	if (options_path(table) == NULL)
		read->ident = (TableIdent) {pstrdup(table->name_space), pstrdup(table->table)};
	read->location = pstrdup(location);
	reads = lappend(reads, read);
	MemoryContextSwitchTo(caller);
}

void
external_reads_validate(void)
{
	/* A pure reader of one table is ordered before any later commit to it. */
	if (list_length(reads) == 1 &&
		!TransactionIdIsValid(GetTopTransactionIdIfAny()))
		return;
	foreach_ptr(const ExternalRead, read, reads)
	{
		TableHandle latest;

		if (!read->catalog->ops->load_table(read->catalog, lake_current_arena(),
											read->ident, NULL, &latest) ||
			strcmp(latest.location, read->location) != 0)
			throw_changed(read->catalog, read->name);
	}
}

bool
external_reads_exist(void)
{
	return reads != NIL;
}
