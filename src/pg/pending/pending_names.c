/*
 * Pending changes of tables that the transaction renames or drops.
 *
 * A log is found by the name of its table.  If it kept that name, its rows would be committed
 * to nothing, or to the next table of that name.
 *
 * Invariants:
 *
 * 1. No two logs have the same key.  A name can still have the blank log of a table whose
 * creation was rolled back, so renaming exchanges two names.  Doing that again undoes it.
 *
 * 2. The log of a dropped table gets a key that no table can have.  It remains in
 * pending_tables until commit, since a rollback to a savepoint can bring the table back.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/xact.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "io/uncommitted_files.h"
#include "pg/catalog/registry.h"
#include "pg/pending/pending_names.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/spill.h"
#include "pg/util/runtime_pg.h"

#define DROPPED_PREFIX "dropped\n"

typedef struct LogName
{
	char	   *key;
	TableIdent	ident;
} LogName;

typedef struct NameExchange
{
	LogName		from;
	LogName		to;
	int			nest_level;
	MemoryContextCallback callback;
} NameExchange;

/* NameExchanges, oldest first, in TopTransactionContext */
static List *exchanges = NIL;

static void
forget_exchanges(void *arg)
{
	exchanges = NIL;
}

/* Changes the key and the table name of a relation that belongs to a log. */
static void
rename_relation(const LakeRelation *relation, const LogName *name)
{
	LakeTableOptions *options = unconstify(LakeTableOptions *, relation->options);

	unconstify(LakeRelation *, relation)->key = name->key;
	options->name_space = name->ident.name_space;
	options->table = name->ident.name;
}

/* Renames a chain of logs, which may be NULL.  Their relations are private copies. */
static void
rename_logs(PendingTable *table, const LogName *name)
{
	if (table != NULL)
		pending_list_rename(table, name->key);
	for (; table != NULL; table = table->previous)
	{
		ListCell   *cell;

		table->key = name->key;
		rename_relation(table->relation, name);
		rename_relation(pending_base(table), name);
		foreach(cell, table->basis.old_bases)
		{
			rename_relation(((const PendingBase *) lfirst(cell))->committed, name);
			rename_relation(((const PendingBase *) lfirst(cell))->relation, name);
		}
	}
}

/*
 * Exchanges the names of two chains, either of which may not exist, and of their pins.  This runs
 * during abort, so it must not allocate.
 */
static void
exchange_names(const NameExchange *exchange)
{
	PendingTable *from = pending_find_key(exchange->from.key);
	PendingTable *to = pending_find_key(exchange->to.key);

	rename_logs(from, &exchange->to);
	rename_logs(to, &exchange->from);
	pin_exchange(exchange->from.key, exchange->to.key);
}

/*
 * Returns the palloc'd key and identifier under which the logs of a server's table are found.
 * is_path says that the table is addressed by its location, and not by a catalog entry.
 */
static LogName
make_name(const LakeServerOptions *server, TableIdent ident, bool is_path)
{
	const LakeTableOptions *options = registry_entry_options(ident, is_path);

	return (LogName) {lake_table_key(server, options), options_ident(options)};
}

/*
 * Will a running command look for this chain again?  PostgreSQL's own check misses one that has
 * another mapping of the lake table open, and an overwrite that is still planning its query.
 */
static bool
is_in_use(PendingTable *table)
{
	bool		found = table->users.active_writes > 0 || table->users.active_overwrites > 0 ||
		!dlist_is_empty(&table->users.view_holds);

	for (; table != NULL && !found; table = table->previous)
	{
		Relation	rel = try_relation_open(table->relation->relid, AccessShareLock);

		if (rel == NULL)
			continue;
		found = rel->rd_refcnt > 1;
		relation_close(rel, AccessShareLock);
	}
	return found;
}

void
pending_rename(const LakeServerOptions *server, const LakeTableOptions *from, const TableIdent *to)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	NameExchange *exchange = palloc(sizeof *exchange);
	PendingTable *table;

	exchange->callback.func = forget_exchanges;
	MemoryContextRegisterResetCallback(TopTransactionContext, &exchange->callback);
	exchange->from = make_name(server, options_ident(from), from->location != NULL);
	exchange->to = to != NULL ? make_name(server, *to, false) :
		(LogName) {psprintf(DROPPED_PREFIX "%p", exchange), exchange->from.ident};
	exchange->nest_level = GetCurrentTransactionNestLevel();
	table = pending_find_key(exchange->from.key);
	if (table != NULL && is_in_use(table))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("cannot drop or rename lake table \"%s.%s\" because it is being used by active queries in this session",
					   name_from_lake(from->name_space), name_from_lake(from->table)));
	exchanges = lappend(exchanges, exchange);
	MemoryContextSwitchTo(caller);
	exchange_names(exchange);
}

void
pending_names_end_subtransaction(bool is_commit, int nest_level)
{
	for (int i = list_length(exchanges) - 1; i >= 0; i--)
	{
		NameExchange *exchange = list_nth(exchanges, i);

		if (exchange->nest_level < nest_level)
			break;
		exchange->nest_level = nest_level - 1;
		if (is_commit)
			continue;
		exchange_names(exchange);
		exchanges = list_delete_last(exchanges);
	}
}

void
pending_discard_dropped(void)
{
	dlist_mutable_iter iter;

	dlist_foreach_modify(iter, &pending_tables)
	{
		PendingTable *table = dlist_container(PendingTable, node, iter.cur);

		if (strncmp(table->key, DROPPED_PREFIX, strlen(DROPPED_PREFIX)) != 0)
			continue;
		pending_cancel_writer(table);
		uncommitted_discard_since(pending_store(table)->uncommitted, 0);
		pending_list_remove(table);
	}
}
