/*
 * Whose privileges apply to lake.at and lake.changes in a view or rule.
 *
 * Tables in a view or rule are accessed with the privileges of its owner.
 * Since PostgreSQL 16, the rewriter records that role only for relations, not
 * for functions in FROM.  Once it has merged a rule or an updatable view into
 * the user's query, nothing tells the owner's calls from the user's.
 *
 * So each call is marked with the OID of its rule when the rule is stored.  The
 * mark is kept in FuncExpr.funccollid.  Both functions return rows, which have
 * no collation: the parser always leaves the field zero, so that SQL cannot
 * forge a mark, and neither deparsing nor dependency tracking reads it.  A call
 * without a mark gains no privileges.
 *
 * Dumps contain no marks; they are set again when the rule is restored.  That
 * needs the library to be loaded, which an event trigger ensures.  pg_upgrade
 * restores event triggers last, but its session has loaded the library to
 * validate the extension's functions.
 */
#include "fdw/calls.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/objectaccess.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_rewrite.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

PG_FUNCTION_INFO_V1(lakefdw_rule_start);
PG_FUNCTION_INFO_V1(lakefdw_mark_rules);

static object_access_hook_type previous_object_access;

/* ---- reading marks ---- */

/* security_invoker applies to the query of a view, not to its other rules. */
static Oid
rule_owner(Oid relid, bool is_select)
{
	Relation	rel = table_open(relid, AccessShareLock);
	Oid			owner = rel->rd_rel->relowner;

	if (is_select && rel->rd_rel->relkind == RELKIND_VIEW &&
		RelationHasSecurityInvoker(rel))
		owner = InvalidOid;
	table_close(rel, NoLock);
	return owner;
}

Oid
call_owner_of_view(Oid view)
{
	return rule_owner(view, true);
}

Oid
call_owner(const FuncExpr *call, Oid otherwise)
{
	Relation	catalog;
	HeapTuple	tuple;
	Form_pg_rewrite rule;

	if (!OidIsValid(call->funccollid))
		return otherwise;
	catalog = table_open(RewriteRelationId, AccessShareLock);
	tuple = get_catalog_object_by_oid(catalog, Anum_pg_rewrite_oid,
									  call->funccollid);
	table_close(catalog, AccessShareLock);
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "could not find tuple for rule %u", call->funccollid);
	rule = (Form_pg_rewrite) GETSTRUCT(tuple);
	return rule_owner(rule->ev_class, rule->ev_type == '0' + CMD_SELECT);
}

/* ---- setting marks ---- */

typedef struct RuleMarks
{
	Oid			rule;
	int			count;			/* calls marked so far */
} RuleMarks;

static bool
mark_calls(Node *node, void *arg)
{
	RuleMarks  *marks = arg;

	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, mark_calls, arg, 0);
	if (IsA(node, RangeTblFunction))
	{
		FuncExpr   *call = (FuncExpr *) ((RangeTblFunction *) node)->funcexpr;

		if (IsA(call, FuncExpr) &&
			time_travel_identify(call->funcid) != FUNCTION_OTHER)
		{
			call->funccollid = marks->rule;
			marks->count++;
		}
	}
	return expression_tree_walker(node, mark_calls, arg);
}

/* Updates a row of pg_rewrite, if it has any of our calls. */
static void
mark_rule(Relation catalog, HeapTuple tuple)
{
	Form_pg_rewrite rule = (Form_pg_rewrite) GETSTRUCT(tuple);
	TupleDesc	desc = RelationGetDescr(catalog);
	int			columns[] = {Anum_pg_rewrite_ev_qual, Anum_pg_rewrite_ev_action};
	Node	   *trees[lengthof(columns)];
	Datum		values[lengthof(columns)];
	bool		nulls[lengthof(columns)];
	RuleMarks	marks = {.rule = rule->oid};

	for (int i = 0; i < lengthof(columns); i++)
	{
		values[i] = heap_getattr(tuple, columns[i], desc, &nulls[i]);
		trees[i] = stringToNode(TextDatumGetCString(values[i]));
		mark_calls(trees[i], &marks);
	}
	if (marks.count == 0)
		return;
	for (int i = 0; i < lengthof(columns); i++)
		values[i] = CStringGetTextDatum(nodeToString(trees[i]));
	/* A command cannot update a row that it has inserted itself. */
	CommandCounterIncrement();
	tuple = heap_modify_tuple_by_cols(tuple, desc, lengthof(columns), columns,
									  values, nulls);
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	CacheInvalidateRelcacheByRelid(rule->ev_class);
}

/* PostgreSQL reports a replaced rule as created, too. */
static void
mark_new_rule(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
			  void *arg)
{
	Relation	catalog;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	if (previous_object_access != NULL)
		previous_object_access(access, class_id, object_id, sub_id, arg);
	if (access != OAT_POST_CREATE || class_id != RewriteRelationId)
		return;
	catalog = table_open(RewriteRelationId, RowExclusiveLock);
	ScanKeyInit(&key, Anum_pg_rewrite_oid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(object_id));
	scan = systable_beginscan(catalog, RewriteOidIndexId, true, SnapshotSelf,
							  1, &key);
	tuple = systable_getnext(scan);
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "could not find tuple for rule %u", object_id);
	mark_rule(catalog, tuple);
	systable_endscan(scan);
	table_close(catalog, RowExclusiveLock);
}

/* Marks the rules of the whole database; called by the update script. */
Datum
lakefdw_mark_rules(PG_FUNCTION_ARGS)
{
	Relation	catalog = table_open(RewriteRelationId, RowExclusiveLock);
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext,
												  "lake rule",
												  ALLOCSET_DEFAULT_SIZES);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&key, Anum_pg_rewrite_oid, BTGreaterEqualStrategyNumber,
				F_OIDGE, ObjectIdGetDatum(FirstNormalObjectId));
	scan = systable_beginscan(catalog, RewriteOidIndexId, true, NULL, 1, &key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		MemoryContext caller = MemoryContextSwitchTo(context);

		mark_rule(catalog, tuple);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(context);
	}
	systable_endscan(scan);
	table_close(catalog, RowExclusiveLock);
	PG_RETURN_VOID();
}

/* The event trigger has done its work by loading the library. */
Datum
lakefdw_rule_start(PG_FUNCTION_ARGS)
{
	PG_RETURN_VOID();
}

void
call_owner_init(void)
{
	previous_object_access = object_access_hook;
	object_access_hook = mark_new_rule;
}
