/*
 * Finding the transparent tables of a statement, before it is planned.
 *
 * Views, rules and policies have been expanded by then.  But the planner itself inlines SQL
 * functions in FROM, where no hook sees them.  So a function that reads a transparent table is
 * inlined here.  The planner may inline no function that could not be, as it otherwise might once
 * it has simplified the arguments.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "replication/walsender.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/cold_constraints.h"
#include "pg/mirror/transparent/expand_tables.h"
#include "pg/mirror/transparent/source_limit.h"
#include "pg/mirror/transparent/upsert_recall.h"
#include "pg/mirror/transparent/write_check.h"
#include "pg/mirror/transparent/written_tables.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"
#include "pg/util/system_scan.h"

typedef struct ExpandWalk
{
	Expansion	result;
	List	   *outer;			/* the Querys around the current node */
	List	   *functions;		/* the OIDs of those that are being inlined */
	int			tables;			/* transparent ones seen so far */
} ExpandWalk;

static bool expand_node(Node *node, void *arg);

/* Returns the set-returning SQL function that an entry calls, or InvalidOid. */
static Oid
sql_function_of(const RangeTblEntry *rte)
{
	const FuncExpr *call;
	Oid			language;

	if (rte->rtekind != RTE_FUNCTION || list_length(rte->functions) != 1)
		return InvalidOid;
	call = (const FuncExpr *) linitial_node(RangeTblFunction, rte->functions)->funcexpr;
	if (!IsA(call, FuncExpr) || !call->funcretset)
		return InvalidOid;
	language = GetSysCacheOid1(PROCOID, Anum_pg_proc_prolang, ObjectIdGetDatum(call->funcid));
	return language == SQLlanguageId ? call->funcid : InvalidOid;
}

/*
 * Returns a copy of an entry's only function, with its arguments in order and its defaults filled
 * in.  They are not simplified, since the call may be in a branch that never runs.
 */
static List *
with_all_arguments(const List *functions)
{
	RangeTblFunction *copy = copyObjectImpl(linitial(functions));
	FuncExpr   *call = (FuncExpr *) copy->funcexpr;

	call->args = expand_function_arguments(call->args, false, call->funcresulttype,
										   system_cached_row(PROCOID, call->funcid));
	return list_make1(copy);
}

/*
 * Inlines an SQL function in FROM, as preprocess_function_rtes() would, if its body has a
 * transparent table.  A function that cannot be inlined is recorded as declined.
 */
static void
expand_function(ExpandWalk *walk, Query *query, RangeTblEntry *rte)
{
	PlannerInfo root = {.type = T_PlannerInfo, .parse = query};
	RangeTblEntry call = *rte;
	int			tables_before = walk->tables;
	Oid			function = sql_function_of(rte);
	Query	   *body;

	if (walk->result.inlined == NULL)
		walk->result.inlined = makeNode(PlannerGlobal);
	root.glob = walk->result.inlined;
	call.functions = with_all_arguments(rte->functions);
	body = list_member_oid(walk->functions, function) ? NULL : compat_inline_function(&root, &call);
	if (body == NULL)
	{
		walk->result.declined = lappend_oid(walk->result.declined, function);
		return;
	}
	walk->functions = lappend_oid(walk->functions, function);
	expand_node((Node *) body, walk);
	walk->functions = list_delete_last(walk->functions);
	if (walk->tables == tables_before)
		return;

	/* The functions stay, since they give the type of the whole row. */
	rte->rtekind = RTE_SUBQUERY;
	rte->subquery = body;
	rte->functions = call.functions;
}

/*
 * Replaces the transparent tables that a query level reads, and adds checks for those that it
 * changes.  Its subqueries come first, so that a check copies them in their final form.
 */
static void
expand_query(ExpandWalk *walk, Query *query)
{
	int			own_tables = 0;

	check_stack_depth();
	walk->outer = lappend(walk->outer, query);
	query_tree_walker(query, expand_node, walk, QTW_IGNORE_JOINALIASES);
	foreach_node(RangeTblEntry, rte, query->rtable)
	{
		if (OidIsValid(sql_function_of(rte)))
			expand_function(walk, query, rte);
		own_tables += tier_union_mirror(rte) != NULL;
	}
	walk->outer = list_delete_last(walk->outer);
	walk->tables += own_tables;
	if (own_tables > 0)
	{
		source_limit_add_cutoff(query);
		replace_read_tables(query);
	}
	upsert_recall_add(query);
	if (walk->tables > 0)
		walk->result.has_checks |= write_checks_add(query, walk->outer);
}

/* Tree walker: calls expand_query() for each Query.  arg is an ExpandWalk. */
static bool
expand_node(Node *node, void *arg)
{
	if (node == NULL || !IsA(node, Query))
		return expression_tree_walker(node, expand_node, arg);
	expand_query(arg, (Query *) node);
	return false;
}

static bool
starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Is this the query by which the server validates a foreign key, or the DETACH of its target? */
static bool
validates_reference(const char *text)
{
	return starts_with(text, "SELECT fk.\"") && strstr(text, " pk ON ( pk.\"") != NULL;
}

/* Is this a query by which the server checks a reference, or carries out its action? */
static bool
enforces_reference(const char *text)
{
	return InNoForceRLSOperation() && strstr(text, " OPERATOR(") != NULL &&
		(starts_with(text, "SELECT 1 FROM ") || starts_with(text, "UPDATE ") ||
		 starts_with(text, "DELETE FROM "));
}

/*
 * Decides whether a transparent table's entry in one of the server's own queries covers the cold
 * rows.  Only their text tells those queries apart, and imitating it gains no access.
 *
 * Foreign keys cover all rows, although their queries say ONLY.  The exception is the referencing
 * table of a new key, whose mirror may not have its columns yet; cold_constraints.c repeats
 * that query.  The first copy for a subscription has only the hot rows, as COPY of the table does.
 */
static void
adjust_server_entry(RangeTblEntry *rte, const char *text)
{
	bool		is_validation = validates_reference(text);
	bool		is_early = is_validation && strcmp(rte->eref->aliasname, "fk") == 0 &&
		strstr(text, " fk LEFT OUTER JOIN ") != NULL && !cold_constraints_are_being_verified();

	if (is_early || (am_walsender && starts_with(text, "COPY (SELECT ")))
		rte->enrname = pstrdup(INTERNAL_ENTRY_NAME);
	else if (is_validation || enforces_reference(text))
		rte->inh = true;
}

/* Is ALTER TABLE changing the columns of a source, which its mirror has yet to follow? */
static bool
is_being_altered(const Mirror *mirror)
{
	Relation	source = table_open(mirror->source, NoLock);
	bool		differs = false;

	foreach_node(String, name, mirror_columns(mirror->source))
	{
		Oid			type = get_atttype(mirror->source, get_attnum(mirror->source, name->sval));

		differs |= getBaseType(type) !=
			get_atttype(mirror->target, get_attnum(mirror->target, name->sval));
	}
	differs &= CheckRelationLockedByMe(source, AccessExclusiveLock, false);
	table_close(source, NoLock);
	return differs;
}

/*
 * Does a query validate a foreign key to cold rows that cannot be read yet?
 *
 * After ALTER TABLE, cold_constraints.c repeats the query.  A dump has yet to grant the use of the
 * server.  Like its other constraints, the key is trusted then.
 */
static bool
validates_too_early(const RangeTblEntry *rte, const Mirror *mirror, const char *text)
{
	if (!validates_reference(text) || strcmp(rte->eref->aliasname, "pk") != 0 ||
		cold_constraints_are_being_verified())
		return false;
	if (mirror->phase == MIRROR_RESTORED)
		return session_restores_dump();
	return mirror->phase == MIRROR_TIERED && is_being_altered(mirror);
}

Expansion
expand_transparent_tables(Query *statement, const char *text)
{
	ExpandWalk	walk = {0};

	if (!transparency_is_in_use())
		return (Expansion) {.is_skipped = true};
	foreach_node(RangeTblEntry, rte, statement->rtable)
	{
		bool		is_table = text != NULL && rte->rtekind == RTE_RELATION && rte->enrname == NULL;
		const Mirror *mirror = is_table ? transparent_mirror(rte->relid) : NULL;

		if (mirror != NULL && validates_too_early(rte, mirror, text))
		{
			/* Without cold rows, the heap has all that the query needs. */
			rte->enrname = pstrdup(INTERNAL_ENTRY_NAME);
			if (mirror_has_cold_rows(mirror))
				statement->jointree->quals = makeBoolConst(false, false);
		}
		else if (mirror != NULL)
			adjust_server_entry(rte, text);
	}
	expand_node((Node *) statement, &walk);
	return walk.result;
}

/* The functions that the statements which are being planned must not inline */
static List *declined_functions = NIL;

bool
expansion_forbids_inlining(Oid function)
{
	return list_member_oid(declined_functions, function);
}

/* Calls the planner, and keeps it from inlining the listed functions (OIDs). */
static PlannedStmt *
plan_without_inlining(List *functions, planner_hook_type planner, COMPAT_PLANNER_PARAMETERS)
{
	List	   *outer = declined_functions;
	PlannedStmt *volatile plan;

	PG_TRY();
	{
		declined_functions = functions;
		plan = planner(COMPAT_PLANNER_ARGUMENTS);
	}
	PG_FINALLY();
	{
		declined_functions = outer;
	}
	PG_END_TRY();
	return plan;
}

PlannedStmt *
expansion_plan(const Expansion *expansion, planner_hook_type planner, COMPAT_PLANNER_PARAMETERS)
{
	PlannedStmt *plan = expansion->declined == NIL ? planner(COMPAT_PLANNER_ARGUMENTS) :
		plan_without_inlining(expansion->declined, planner, COMPAT_PLANNER_ARGUMENTS);

	/*
	 * Do not keep the plan if the planner has waited for a table to become
	 * transparent.
	 */
	if (expansion->is_skipped && transparency_is_in_use())
		plan->transientPlan = true;
	if (expansion->inlined != NULL)
	{
		plan->invalItems = list_concat(plan->invalItems, expansion->inlined->invalItems);
		plan->dependsOnRole |= expansion->inlined->dependsOnRole;
	}
	return plan;
}
