/*
 * Opening a table at the version that a statement must see: the committed
 * one, or a private one that includes this transaction's history changes.
 *
 * Invariants:
 *
 * 1. A caller that passes a handle gets that version.  Parallel workers thus read their
 * leader's.
 *
 * 2. A table with a kept pin has a log of pending changes, which chooses the version.
 * Otherwise a statement would miss its own transaction's rollback or schema change.
 */
#include "postgres.h"

#include "access/xact.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/snapmgr.h"

#include "io/store.h"
#include "pg/catalog/registry.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_rebase.h"
#include "pg/relation/committed_version.h"
#include "pg/relation/lookahead.h"
#include "pg/relation/outage.h"
#include "pg/relation/pin.h"
#include "pg/relation/recent_version.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/catalog.h"
#include "table/handle.h"

/* The tables of lake_relations_expect() that have not been rehearsed */
static List *expected_tables = NIL;

/* Who expects them.  A SECURITY DEFINER function must not open them for its caller. */
static Oid	expecting_role = InvalidOid;

/*
 * Sets *handle to the latest version, regardless of any snapshot.  Returns false unless the catalog
 * is transactional and has the table.
 */
static bool
load_latest(const LakeRelation *relation, TableHandle *handle)
{
	Catalog    *catalog = relation->catalog;

	return catalog_has(catalog, CATALOG_JOINS_TRANSACTION) &&
		catalog->ops->load_table(catalog, lake_current_arena(), options_ident(relation->options),
								 NULL, handle);
}

/*
 * Chooses the version of a table that needs a pin.  Sets relation->committed only if the catalog is
 * read under how->snapshot.
 */
static TableHandle
find_version(LakeRelation *relation, const LakeOpen *how)
{
	CommandId	curcid = how->snapshot == NULL ? InvalidCommandId :
		how->snapshot->curcid;
	ObjectStore *store = relation->store;
	const char *key = relation->key;
	CommittedVersion found;

	if (how->latest && load_latest(relation, &found.handle))
		return found.handle;

	/* Invariant 2 */
	Assert(!pin_is_kept(key) || pending_find_key(key) != NULL);
	if (pin_is_kept(key) &&
		(IsolationUsesXactSnapshot() ||
		 (how->snapshot == NULL && !ActiveSnapshotSet())))
		return pending_resolve_version(key, NULL, curcid, &store->uncommitted);
	if (how->is_planning && !pin_is_kept(key) && recent_version_find(relation, &found.handle))
		return found.handle;

	/*
	 * In READ COMMITTED, plan with the latest version.  The planner's
	 * snapshot is from before the statement waited for its locks, so it lacks
	 * the columns of an ALTER TABLE that it waited for.  The statement will
	 * run under a new snapshot.
	 */
	if (!how->is_planning || IsolationUsesXactSnapshot() || IsInParallelMode() ||
		!load_latest(relation, &found.handle))
		found = committed_version_find(relation, how->snapshot);
	if (how->snapshot != NULL)
		relation->committed = found;
	if (!pin_is_kept(key))
		return found.handle;
	if (how->snapshot != NULL)
		return pending_resolve_version(key, &found, curcid, &store->uncommitted);

	/*
	 * The planner needs a private version if there is one, but must not
	 * rebase it past the snapshot that the executor may go on to use.
	 */
	(void) pending_resolve_version(key, NULL, curcid, &store->uncommitted);
	if (store->uncommitted == NULL)
		return found.handle;
	found = committed_version_find_active(relation);
	return pending_resolve_version(key, &found, curcid, &store->uncommitted);
}

/* Chooses the version to open. */
static TableHandle
find_metadata(LakeRelation *relation, const LakeOpen *how)
{
	if (how->handle != NULL)
		return *how->handle;
	if (catalog_has(relation->catalog, CATALOG_NEEDS_NO_PIN))
		return committed_version_load(relation, NULL);
	server_check_catalog(GetForeignServer(relation->server_oid), relation->server);
	return find_version(relation, how);
}

const LakeTable *
lake_table_open(Oid server_oid, const LakeTableOptions *options, Oid role,
				LakeVersion *version)
{
	static const LakeOpen newest;
	LakeRelation relation = {.server_oid = server_oid, .options = options};
	TableHandle handle;

	lake_relation_connect(&relation, role, InvalidOid);
	handle = find_metadata(&relation, &newest);
	lake_relation_move(&relation, &handle);
	*version = relation_resolve(&relation, &options->selector);
	return relation.table;
}

List *
expected_tables_add(List *tables, ExpectedTable table)
{
	for (int i = Max(list_length(tables) - LOOKAHEAD_TABLES, 0); i < list_length(tables); i++)
	{
		if (((const ExpectedTable *) list_nth(tables, i))->relid == table.relid)
			return tables;
	}
	return lappend(tables, memcpy(palloc(sizeof table), &table, sizeof table));
}

void
lake_relations_expect(List *tables, void (*perform) (void *arg), void *arg)
{
	List	   *outer = expected_tables;
	Oid			outer_role = expecting_role;

	if (list_length(tables) < 2)
	{
		perform(arg);
		return;
	}
	expected_tables = tables;
	expecting_role = GetUserId();
	PG_TRY();
	{
		lookahead_scope(perform, arg);
	}
	PG_FINALLY();
	{
		expected_tables = outer;
		expecting_role = outer_role;
	}
	PG_END_TRY();
}

bool
relation_is_readable(Oid relid, Oid user)
{
	Oid			role = OidIsValid(user) ? user : GetUserId();

	return pg_class_aclcheck(relid, role, ACL_SELECT) == ACLCHECK_OK ||
		pg_attribute_aclcheck_all(relid, role, ACL_SELECT, ACLMASK_ANY) == ACLCHECK_OK;
}

/* Opens an ExpectedTable and calls its read(), only to fill the caches. */
static void
rehearse_table(void *arg)
{
	const ExpectedTable *table = arg;
	LakeOpen	how = {
		.user = table->user, .without_columns = true, .defers_checks = true, .is_planning = true
	};
	LakeRelation *relation;

	/* The statement may not have checked privileges yet. */
	if (!relation_is_readable(table->relid, table->user))
		return;
	relation = lake_relation_create(table->relid, &how);

	/* Opening a table with pending changes can build a private version. */
	if (pin_is_kept(relation->key))
		return;
	lake_relation_load(relation, &how);
	table->read(relation, table->arg);
}

/*
 * Rehearses an expected table with others of its server.  Including other servers would make
 * a statement wait for an outage that does not concern it.
 */
static void
rehearse_batch(void *arg)
{
	const LakeRelation *relation = arg;
	List	   *batch = NIL;
	List	   *unfinished;
	ListCell   *cell;

	foreach_ptr(ExpectedTable, table, expected_tables)
	{
		if (table->relid == relation->relid)
			batch = list_make1(table);
	}
	if (batch == NIL)
		return;
	expected_tables = list_delete_ptr(expected_tables, linitial(batch));
	foreach(cell, expected_tables)
	{
		ExpectedTable *table = lfirst(cell);

		if (list_length(batch) == LOOKAHEAD_TABLES)
			break;
		if (GetForeignServerIdByRelId(table->relid) == relation->server_oid)
			batch = lappend(batch, table);
	}
	unfinished = lookahead_rehearse_first(batch, rehearse_table, &relation->store->counters);
	foreach(cell, batch)
	{
		if (!list_member_ptr(unfinished, lfirst(cell)))
			expected_tables = list_delete_ptr(expected_tables, lfirst(cell));
	}
}

/*
 * Rehearses the expected tables if a remote one is being opened.
 *
 * The planner needs what it rehearses, so it always tries.  A scan may never run, so it does not
 * try during a known outage, or one statement after another would wait for its files.
 */
static void
rehearse_expected(LakeRelation *relation, const LakeOpen *how)
{
	if (expected_tables == NIL || relation->access[0] == '\0' || lookahead_is_rehearsing() ||
		IsInParallelMode() || GetUserId() != expecting_role)
		return;
	if (how->is_planning)
		(void) lake_try_briefly(rehearse_batch, relation, outage_max_wait_ms());
	else
		(void) outage_try(relation->server_oid, NEED_POSSIBLE, rehearse_batch, relation);
}

/*
 * Raises an error if ALTER COLUMN TYPE is converting the table's rows.  A function in USING would
 * see only the rows converted so far.
 */
static void
check_not_converting(const LakeRelation *relation)
{
	const PendingTable *log = pending_find(relation);

	if (log != NULL && log->users.is_converting)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("cannot access foreign table \"%s\" while its rows are being converted",
					   relation->name),
				errhint("Add a column of the new type, and fill it with UPDATE."));
}

void
lake_relation_load(LakeRelation *relation, const LakeOpen *how)
{
	LakeErrorContext error_context;
	TableHandle handle;

	if (how->handle == NULL)
		check_not_converting(relation);
	rehearse_expected(relation, how);
	lake_context_push(&error_context, OPENING_RELATION, relation->name);
	handle = find_metadata(relation, how);
	lake_context_pop(&error_context);
	lake_relation_bind(relation, &handle, how);
}

bool
lake_relation_is_current(LakeRelation *relation, const LakeOpen *how)
{
	LakeErrorContext error_context;
	TableHandle handle;

	Assert(catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION) && how->handle == NULL);
	check_not_converting(relation);
	relation->committed = (CommittedVersion) {0};
	relation->store->uncommitted = NULL;
	lake_context_push(&error_context, OPENING_RELATION, relation->name);
	handle = find_version(relation, how);
	lake_context_pop(&error_context);

	/*
	 * After a rollback to a savepoint, another private version could get the
	 * same name.
	 */
	return relation->store->uncommitted == NULL && handle.metadata == NULL &&
		strcmp(handle.location, relation->table->metadata_location) == 0;
}

LakeRelation *
lake_relation_open(Oid relid, const LakeOpen *how)
{
	LakeRelation *relation = lake_relation_create(relid, how);

	lake_relation_load(relation, how);
	if (how->snapshot != NULL)
		lake_relation_show_pin(relation);
	return relation;
}

LakeRelation *
lake_relation_open_latest(Oid relid)
{
	static const LakeSelector current = {.kind = LAKE_SELECT_CURRENT};
	static const LakeOpen how = {.selector = &current, .without_columns = true, .latest = true};

	return lake_relation_open(relid, &how);
}
