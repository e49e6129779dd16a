/*
 * The subquery that takes the place of a transparent table in a query.  It has this form:
 *
 *	SELECT columns
 *	FROM (SELECT columns, (time < boundary) IS NOT TRUE AS is_wanted FROM source
 *		  UNION ALL
 *		  SELECT columns, time < boundary FROM mirror) u
 *	WHERE is_wanted
 *
 * With a WHERE clause of their own, the arms would not be pulled up, and a join could not use the
 * source's indexes.  This way, the planner moves each condition to its table itself.
 *
 * Pulling up the outer SELECT copies the whole union.  So where the query's own WHERE clause can
 * take the condition, it gets the UNION ALL directly.
 */
#include "postgres.h"

#include "access/stratnum.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/key_boundary.h"
#include "pg/mirror/transparent/query_traits.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/planner/plan.h"
#include "pg/planner/time_travel.h"
#include "pg/relation/replica.h"
#include "pg/relation/trusted_constraint.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"
#include "pg/util/lake_objects.h"
#include "pg/util/user_code.h"

/* The enrname, otherwise unused, of the entry for the UNION ALL */
#define UNION_ENTRY_NAME "both tiers"

/* The name of its column that tells whether a row counts.  It is longer than any identifier. */
#define CONDITION_NAME "lakefdw: is this row on the side of the boundary that its table holds?"

typedef struct TierUnion
{
	const Mirror *mirror;
	bool		has_any_ctid;	/* will any ctid do that no hot row has? */
	Relation	source;			/* or the partition that the query names */
	Expr	   *boundary;		/* see key_boundary_expression() */
	List	   *columns;		/* the Vars that the query uses, with varno 1 */
} TierUnion;

/* ---- building blocks ---- */

Query *
tier_select(RangeTblEntry *rte, const List *exprs, Expr *qual)
{
	Query	   *query = makeNode(Query);
	RangeTblRef *reference = makeNode(RangeTblRef);

	reference->rtindex = 1;
	query->commandType = CMD_SELECT;
	query->canSetTag = true;
	query->rtable = list_make1(rte);
	query->jointree = makeFromExpr(list_make1(reference), (Node *) qual);
	foreach_ptr(Expr, expr, exprs)
	{
		AttrNumber	number = foreach_current_index(expr) + 1;

		query->targetList = lappend(query->targetList,
									makeTargetEntry(expr, number, pstrdup("?column?"), false));
	}
	query->hasSubLinks = checkExprHasSubLink((Node *) qual) ||
		checkExprHasSubLink((Node *) rte->securityQuals);
	return query;
}

RangeTblEntry *
tier_subquery_entry(Query *subquery, const char *name)
{
	RangeTblEntry *rte = makeNode(RangeTblEntry);

	rte->rtekind = RTE_SUBQUERY;
	rte->subquery = subquery;
	rte->inFromCl = true;
	rte->eref = makeAlias(name, NIL);
	foreach_node(TargetEntry, entry, subquery->targetList)
	{
		if (!entry->resjunk)
			rte->eref->colnames = lappend(rte->eref->colnames, makeString(entry->resname));
	}
	return rte;
}

RangeTblEntry *
tier_empty_entry(void)
{
	RangeTblEntry *rte = makeNode(RangeTblEntry);

	rte->rtekind = RTE_RESULT;
	rte->eref = makeAlias("*RESULT*", NIL);
	return rte;
}

/*
 * Locks a table, and returns an entry for it.  marker, unless it is NULL, becomes its enrname,
 * which keeps the entry from being replaced in turn.
 */
static RangeTblEntry *
table_entry(Oid relid, const char *marker)
{
	RangeTblEntry *rte = makeNode(RangeTblEntry);

	LockRelationOid(relid, AccessShareLock);
	rte->rtekind = RTE_RELATION;
	rte->relid = relid;
	rte->relkind = get_rel_relkind(relid);
	rte->rellockmode = AccessShareLock;
	rte->inh = rte->relkind == RELKIND_PARTITIONED_TABLE;
	rte->inFromCl = true;
	rte->eref = makeAlias(get_rel_name(relid), NIL);
	rte->enrname = marker == NULL ? NULL : pstrdup(marker);
	return rte;
}

/*
 * Like tier_select(), for an entry from table_entry().  As in a view, the table is read with its
 * owner's privileges.
 */
static Query *
select_as_owner(RangeTblEntry *rte, const List *exprs, Expr *qual)
{
	Query	   *query = tier_select(rte, exprs, qual);

	compat_require_privilege(query, rte, ACL_SELECT, relation_owner(rte->relid));
	return query;
}

/* Returns a Var for a column of the table with range table index 1. */
static Var *
column_var(Oid relid, const char *name)
{
	AttrNumber	attnum = get_attnum(relid, name);
	Oid			type;
	int32		typmod;
	Oid			collation;

	if (attnum <= 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("column \"%s\" of \"%s\" does not exist", name, get_rel_name(relid)),
				errdetail("A transparent table and its mirror must have the same columns."));
	get_atttypetypmodcoll(relid, attnum, &type, &typmod, &collation);
	return makeVar(1, attnum, type, typmod, collation, 0);
}

static Expr *
relabel(Expr *expr, Oid type, int32 typmod, Oid collation)
{
	return (Expr *) applyRelabelType((Node *) expr, type, typmod, collation, COERCE_IMPLICIT_CAST,
									 -1, false);
}

/* Returns a value of a domain as one of its base type. */
static Expr *
base_value(const Node *value)
{
	int32		typmod = exprTypmod(value);
	Oid			type = getBaseTypeAndTypmod(exprType(value), &typmod);

	return relabel(copyObjectImpl(value), type, typmod, exprCollation(value));
}

static Expr *
source_constant(const Mirror *mirror)
{
	return (Expr *) makeConst(REGCLASSOID, -1, InvalidOid, sizeof(Oid),
							  ObjectIdGetDatum(mirror->source), false, true);
}

/* Returns "time < boundary" for the source or the mirror, with range table index 1. */
static Expr *
is_old(const TierUnion *self, Oid relid)
{
	Expr	   *time = base_value((const Node *) column_var(relid, self->mirror->tiering_column));

	return (Expr *) internal_comparison((Node *) time, BTLessStrategyNumber,
										copyObjectImpl(self->boundary), InvalidOid);
}

Query *
tier_select_from_source(const Mirror *mirror, const List *exprs, Expr *qual)
{
	RangeTblEntry *rte = table_entry(mirror->source, NULL);

	rte->inh = true;
	return select_as_owner(rte, exprs, qual);
}

/* ---- the mirror's columns ---- */

static Expr *mirror_value(const TierUnion *self, const Var *var);

/*
 * Wraps a row constructor, so that the planner does not split it into its fields.  The planner
 * would count the null that stands for a dropped column, and conclude that IS NOT NULL is false.
 */
static Expr *
opaque_row(RowExpr *row)
{
	ConvertRowtypeExpr *result = makeNode(ConvertRowtypeExpr);

	result->arg = (Expr *) row;
	result->resulttype = row->row_typeid;
	result->convertformat = COERCE_IMPLICIT_CAST;
	result->location = -1;
	return (Expr *) result;
}

/* Returns the equivalent of a whole-row Var of the source, built from the mirror's columns. */
static Expr *
mirror_row(const TierUnion *self, const Var *var)
{
	TupleDesc	desc = RelationGetDescr(self->source);
	RowExpr    *row = makeNode(RowExpr);
	bool		has_dropped = false;

	for (int i = 0; i < desc->natts; i++)
	{
		const FormData_pg_attribute *column = TupleDescAttr(desc, i);
		Expr	   *value = (Expr *) makeNullConst(INT4OID, -1, InvalidOid);

		if (!column->attisdropped)
			value = mirror_value(self, makeVar(1, column->attnum, column->atttypid,
											   column->atttypmod, column->attcollation, 0));
		row->args = lappend(row->args, value);
		has_dropped |= column->attisdropped;
	}
	row->row_typeid = var->vartype;
	row->row_format = COERCE_IMPLICIT_CAST;
	row->location = -1;
	return has_dropped ? opaque_row(row) : (Expr *) row;
}

/*
 * Returns an expression that raises an error, in place of a system column of an old row.  A null
 * would make a later UPDATE by ctid miss the row.  But if the query only compares the ctid for
 * equality, it gets an invalid one, since a ctid that has been read equals that of no cold row.
 */
static Expr *
mirror_system_column(const TierUnion *self, const Var *var)
{
	static const Oid types[] = {REGCLASSOID, ANYELEMENTOID, ANYOID};
	const Mirror *mirror = self->mirror;

	if (self->has_any_ctid && var->varattno == SelfItemPointerAttributeNumber)
		return (Expr *) makeConst(TIDOID, -1, InvalidOid, sizeof(ItemPointerData),
								  PointerGetDatum(palloc0(sizeof(ItemPointerData))), false, false);
	return (Expr *) makeFuncExpr(time_travel_companion("system_column", types, lengthof(types)),
								 var->vartype,
								 list_make3(source_constant(mirror),
											makeNullConst(var->vartype, -1, InvalidOid),
											column_var(mirror->target, mirror->tiering_column)),
								 InvalidOid, InvalidOid, COERCE_EXPLICIT_CALL);
}

/* Returns the equivalent of a Var of the source, for the mirror with range table index 1. */
static Expr *
mirror_value(const TierUnion *self, const Var *var)
{
	const Mirror *mirror = self->mirror;
	const char *name;
	Var		   *column;

	if (var->varattno == InvalidAttrNumber)
		return mirror_row(self, var);
	if (var->varattno < 0)
		return mirror_system_column(self, var);
	name = get_attname(RelationGetRelid(self->source), var->varattno, false);
	column = column_var(mirror->target, name);

	/*
	 * The mirror has the base type of a domain, whose constraints the source
	 * has enforced.
	 */
	if (column->vartype != getBaseType(var->vartype))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("column \"%s\" of mirror \"%s\" does not have the type of its source",
					   name, get_rel_name(mirror->target)));
	return relabel((Expr *) column, var->vartype, var->vartypmod, var->varcollid);
}

/* Callback of replace_rte_variables(): returns the mirror's equivalent of a Var of the source. */
static Node *
translate_var(COMPAT_REPLACED_VAR * var, replace_rte_variables_context * context)
{
	Node	   *value = (Node *) mirror_value(context->callback_arg, var);

	IncrementVarSublevelsUp(value, var->varlevelsup, 0);
	return value;
}

/* Returns the equivalent of expressions on the source, where both have range table index 1. */
static Node *
for_mirror(TierUnion *self, Node *node)
{
	return replace_rte_variables(node, 1, 0, translate_var, self, NULL);
}

/* ---- the subquery ---- */

/*
 * Returns the policies of the table that the query names, preceded by its bounds if it is a
 * partition.  As a policy, those keep the query's functions from seeing another partition's rows.
 */
static List *
with_bounds(const TierUnion *self, List *policies)
{
	Oid			relid = RelationGetRelid(self->source);
	Expr	   *bounds;

	if (relid == self->mirror->source)
		return policies;

	/* A dump by a superuser must not run the owner's functions. */
	if (user_code_in_partition_keys(relid) &&
		!has_privs_of_role(self->source->rd_rel->relowner, GetUserId()))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot find the cold rows of partition \"%s\"",
					   RelationGetRelationName(self->source)),
				errdetail("Its partition key has a user-defined function."),
				errhint("Use table \"%s\" instead, or run the command as the partition's owner.",
						get_rel_name(self->mirror->source)));
	bounds = trusted_partition_qual(relid);
	return bounds == NULL ? policies : lcons(bounds, list_copy(policies));
}

/*
 * Returns a query for self->columns, followed by "more", in the mirror under the source's policies.
 * marker is one of those in replica.h.
 */
static Query *
select_from_mirror(TierUnion *self, const char *marker, List *policies, List *more, Expr *qual)
{
	RangeTblEntry *rte = table_entry(self->mirror->target, marker);
	List	   *values = NIL;

	foreach_node(Var, var, self->columns)
		values = lappend(values, mirror_value(self, var));
	rte->securityQuals = (List *) for_mirror(self, (Node *) with_bounds(self, policies));
	return select_as_owner(rte, list_concat(values, more), qual);
}

/*
 * Returns the arm of the union that reads the mirror.  Its last column tells whether a row is below
 * the boundary.
 */
static Query *
lake_arm(TierUnion *self, List *policies)
{
	return select_from_mirror(self, REPLICA_OLD_ROWS, policies,
							  list_make1(is_old(self, self->mirror->target)), NULL);
}

/*
 * Returns the arm of the union that reads the source.  It reuses the query's own entry, with its
 * privilege checks.  Its last column tells whether a row is not below the boundary.
 */
static Query *
source_arm(const TierUnion *self, const Query *query, RangeTblEntry *rte, List *policies)
{
	BooleanTest *is_recent = makeNode(BooleanTest);
	Query	   *arm;

	is_recent->arg = is_old(self, RelationGetRelid(self->source));
	is_recent->booltesttype = IS_NOT_TRUE;
	is_recent->location = -1;
	rte->securityQuals = policies;
	rte->enrname = pstrdup(INTERNAL_ENTRY_NAME);
	arm = tier_select(rte, lappend(copyObject(self->columns), is_recent), NULL);
	compat_move_permissions(arm, rte, query);
	return arm;
}

/* Returns Vars for the columns of a subquery with range table index 1. */
static List *
output_vars(const Query *subquery)
{
	List	   *vars = NIL;

	foreach_node(TargetEntry, entry, subquery->targetList)
		vars = lappend(vars, makeVarFromTargetEntry(1, entry));
	return vars;
}

/* Returns the UNION ALL of the source's arm and the mirror's, in that order. */
static Query *
union_all(Query *first, Query *second)
{
	List	   *columns = output_vars(first);
	Query	   *query = tier_select(tier_subquery_entry(first, "hot"), columns, NULL);
	SetOperationStmt *operation = makeNode(SetOperationStmt);
	RangeTblRef *right = makeNode(RangeTblRef);

	query->rtable = lappend(query->rtable, tier_subquery_entry(second, "cold"));
	right->rtindex = 2;
	operation->op = SETOP_UNION;
	operation->all = true;
	operation->larg = linitial(query->jointree->fromlist);
	operation->rarg = (Node *) right;
	foreach_node(Var, column, columns)
	{
		operation->colTypes = lappend_oid(operation->colTypes, column->vartype);
		operation->colTypmods = lappend_int(operation->colTypmods, column->vartypmod);
		operation->colCollations = lappend_oid(operation->colCollations, column->varcollid);
	}
	query->jointree->fromlist = NIL;
	query->setOperations = (Node *) operation;
	return query;
}

/* Gives the columns of a query the names that they have in the source, for EXPLAIN. */
static Query *
name_columns(const TierUnion *self, Query *query)
{
	ListCell   *entry;
	ListCell   *column;

	forboth(entry, query->targetList, column, self->columns)
	{
		AttrNumber	attnum = lfirst_node(Var, column)->varattno;

		lfirst_node(TargetEntry, entry)->resname =
			attnum == InvalidAttrNumber ? pstrdup("*") :
			get_attname(RelationGetRelid(self->source), attnum, false);
	}
	return query;
}

/* Returns the number of the subquery's column for a Var of the source, adding one if needed. */
static AttrNumber
use_column(TierUnion *self, const Var *var)
{
	foreach_node(Var, column, self->columns)
	{
		if (column->varattno == var->varattno)
			return foreach_current_index(column) + 1;
	}
	self->columns = lappend(self->columns, makeVar(1, var->varattno, var->vartype, var->vartypmod,
												   var->varcollid, 0));
	return list_length(self->columns);
}

/*
 * Callback of replace_rte_variables(): makes a Var of the source refer to a column of the subquery.
 * The whole row becomes a column like any other.
 */
static Node *
renumber_var(COMPAT_REPLACED_VAR * var, replace_rte_variables_context * context)
{
	Var		   *result = copyObjectImpl(var);

	result->varattno = result->varattnosyn = use_column(context->callback_arg, var);
	result->varnosyn = result->varno;
	return (Node *) result;
}

/* Is an entry an item of a SELECT's FROM list, so that no outer join can make its columns null? */
static bool
is_from_item(const Query *query, Index rtindex)
{
	foreach_ptr(const RangeTblRef, item, query->jointree->fromlist)
	{
		if (IsA(item, RangeTblRef) && item->rtindex == rtindex)
			return query->commandType == CMD_SELECT;
	}
	return false;
}

/* Returns the entry for all rows of a table.  May add a condition to the query. */
static RangeTblEntry *
all_rows(TierUnion *self, Query *query, Index rtindex, List *policies)
{
	RangeTblEntry *rte = rt_fetch(rtindex, query->rtable);
	Query	   *cold = lake_arm(self, policies);
	Query	   *both = name_columns(self, union_all(source_arm(self, query, rte, policies), cold));
	RangeTblEntry *entry = tier_subquery_entry(both, rte->eref->aliasname);
	List	   *columns = output_vars(both);
	Expr	   *is_wanted = llast(columns);
	Query	   *wanted;

	entry->enrname = pstrdup(UNION_ENTRY_NAME);
	llast(entry->eref->colnames) = makeString(pstrdup(CONDITION_NAME));
	if (is_from_item(query, rtindex))
	{
		Var		   *qual = makeVarFromTargetEntry(rtindex, llast(both->targetList));

		query->jointree->quals = make_and_qual(query->jointree->quals, (Node *) qual);
		return entry;
	}
	wanted = tier_select(entry, list_delete_last(columns), is_wanted);
	return tier_subquery_entry(name_columns(self, wanted), rte->eref->aliasname);
}

/* Returns the entry for the old rows that the lake has. */
static RangeTblEntry *
old_rows(TierUnion *self, const RangeTblEntry *rte, List *policies)
{
	Query	   *old = select_from_mirror(self, REPLICA_COLD_ROWS, policies, NIL,
										 is_old(self, self->mirror->target));

	return tier_subquery_entry(name_columns(self, old), rte->eref->aliasname);
}

int
tier_union_condition(const RangeTblEntry *rte)
{
	foreach_node(String, name, rte->eref->colnames)
	{
		if (strcmp(name->sval, CONDITION_NAME) == 0)
			return foreach_current_index(name);
	}
	return -1;
}

bool
tier_union_is_entry(const RangeTblEntry *rte)
{
	return rte->enrname != NULL && rte->inh && strcmp(rte->enrname, UNION_ENTRY_NAME) == 0;
}

Mirror *
tier_union_mirror(const RangeTblEntry *rte)
{
	bool		has_no_rows = rte->relkind == RELKIND_PARTITIONED_TABLE && !rte->inh;

	if (rte->rtekind != RTE_RELATION || rte->enrname != NULL || has_no_rows)
		return NULL;
	return transparent_mirror_containing(rte->relid);
}

/* Raises an error if a query may not read a transparent table through this entry. */
static void
check_entry(const Query *query, RangeTblEntry *rte)
{
	if (rte->tablesample != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("TABLESAMPLE is not supported for transparent table \"%s\"",
					   get_rel_name(rte->relid)),
				errhint("Use a condition such as random() < 0.1 instead."));

	/*
	 * The planner would otherwise show the mirror's statistics to the
	 * operators of any role.
	 */
	plan_check_privileges(query, rte);
}

void
tier_union_replace(Query *query, Index rtindex, const Mirror *mirror, TierRows rows)
{
	RangeTblEntry *rte = rt_fetch(rtindex, query->rtable);
	TierUnion	self = {.mirror = mirror, .source = table_open(rte->relid, NoLock)};
	List	   *policies = copyObject(rte->securityQuals);

	check_entry(query, rte);
	self.boundary = key_boundary_expression(mirror, query, rtindex);
	ChangeVarNodes((Node *) policies, rtindex, 1, 0);
	self.has_any_ctid = rows == TIER_OLD_ROWS && query_only_equates_ctid(query, rtindex);
	rte->securityQuals = NIL;
	*query = *(Query *) replace_rte_variables((Node *) query, rtindex, 0, renumber_var, &self,
											  NULL);
	if (rows == TIER_OLD_ROWS)
		rte = old_rows(&self, rt_fetch(rtindex, query->rtable), policies);
	else
		rte = all_rows(&self, query, rtindex, policies);
	lfirst(list_nth_cell(query->rtable, rtindex - 1)) = rte;
	table_close(self.source, NoLock);
}
