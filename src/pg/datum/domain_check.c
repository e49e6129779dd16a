/*
 * Checking stored values against a domain without running user-defined code.
 *
 * Other engines know nothing of domains, so scans check what they can.  But reading a heap table
 * evaluates no constraint, and the owner of a domain must not gain the privileges of its readers.
 * Only built-in and C functions are trusted, since names in even a superuser's SQL or PL/pgSQL
 * function can be captured.  For the other constraints, see column_converter_check_all().
 *
 * The constraints are read from the catalog, because the type cache would fold their expressions,
 * and would pick up new ones in the middle of a scan.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/datum/built_in_code.h"
#include "pg/datum/domain_check.h"
#include "pg/datum/typemap.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/object_owner.h"
#include "pg/util/system_scan.h"

struct DomainCheck
{
	Oid			domain;
	bool		not_null;
	bool		wants_harmless; /* include the harmless ones of left_out? */
	bool		is_extended;	/* has one been included? */
	bool		has_user_code;	/* has one been found not to be harmless? */
	List	   *left_out;		/* OIDs of the constraints that are not
								 * trusted */
	List	   *constraints;	/* DomainConstraintState */
	ExprContext *context;
};

/* Which objects besides the built-in ones an expression may use */
typedef struct Trust
{
	bool		has_extensions; /* a superuser's C functions, base types and
								 * operators */
} Trust;

/* Is an object built in, or may it count as such because a superuser owns it? */
static bool
has_trusted_owner(const Trust *trust, int cache, AttrNumber owner_column, Oid object)
{
	return object < FirstUnpinnedObjectId ||
		(trust->has_extensions &&
		 superuser_arg(GetSysCacheOid1(cache, owner_column, ObjectIdGetDatum(object))));
}

/* check_function_callback.  satisfies_hash_partition() is immutable, but loads a partition key. */
static bool
is_untrusted_function(Oid function, void *trust)
{
	if (!has_trusted_owner(trust, PROCOID, Anum_pg_proc_proowner, function) ||
		(function >= FirstUnpinnedObjectId && !identity_trusts_function(function)))
		return true;
	return func_volatile(function) != PROVOLATILE_IMMUTABLE ||
		get_func_variadictype(function) == ANYOID;
}

/* Built-in functions call the operators, casts and constraints of the types that they handle. */
static bool
is_untrusted_type(Oid type, const Trust *trust)
{
	if (type < FirstUnpinnedObjectId)
		return get_typtype(type) == TYPTYPE_PSEUDO;
	if (OidIsValid(get_element_type(type)))
		type = get_element_type(type);
	return get_typtype(type) != TYPTYPE_BASE ||
		!has_trusted_owner(trust, TYPEOID, Anum_pg_type_typowner, type);
}

static bool
is_untrusted_operator(Oid operator, Trust *trust)
{
	Oid			negator = operator < FirstUnpinnedObjectId ? InvalidOid : get_negator(operator);

	return !has_trusted_owner(trust, OPEROID, Anum_pg_operator_oprowner, operator) ||
		(OidIsValid(negator) && is_untrusted_function(get_opcode(negator), trust));
}

/*
 * Expression walker.  Operators count as well, because the planner can
 * substitute their negators.
 */
static bool
is_untrusted(Node *node, void *arg)
{
	Oid			operator = InvalidOid;

	if (node == NULL)
		return false;
	switch (nodeTag(node))
	{
		case T_List:
			return expression_tree_walker(node, is_untrusted, arg);
		case T_CoerceToDomainValue:
			return is_untrusted_type(getBaseType(exprType(node)), arg);
		case T_OpExpr:
			operator = ((OpExpr *) node)->opno;
			break;
		case T_ScalarArrayOpExpr:
			operator = ((ScalarArrayOpExpr *) node)->opno;
			break;
		case T_ArrayCoerceExpr:
		case T_ArrayExpr:
		case T_BoolExpr:
		case T_CaseTestExpr:
		case T_Const:
		case T_FuncExpr:
		case T_NullTest:
		case T_RelabelType:
			break;
		default:
			return true;
	}
	return is_untrusted_operator(operator, arg) || is_untrusted_type(exprType(node), arg) ||
		check_functions_in_node(node, is_untrusted_function, arg) ||
		expression_tree_walker(node, is_untrusted, arg);
}

bool
expression_is_built_in(Node *expression)
{
	return !is_untrusted(expression, &(Trust) {.has_extensions = false});
}

/* Adds the constraints of one type, and returns its row of pg_type. */
static Form_pg_type
add_constraints(DomainCheck *check, Oid type_oid)
{
	Form_pg_type type = (Form_pg_type) GETSTRUCT(system_cached_row(TYPEOID, type_oid));
	SysScanDesc scan = system_scan(ConstraintRelationId, ConstraintTypidIndexId,
								   Anum_pg_constraint_contypid, type_oid, NULL);
	HeapTuple	row;

	check->not_null |= type->typnotnull;
	while ((row = system_next(scan)) != NULL)
	{
		DomainConstraintState *constraint = makeNode(DomainConstraintState);
		bool		is_null;
		Datum		tree = heap_getattr(row, Anum_pg_constraint_conbin,
										RelationGetDescr(scan->heap_rel), &is_null);

		if (is_null)
			continue;
		constraint->name = pstrdup(NameStr(((Form_pg_constraint) GETSTRUCT(row))->conname));
		constraint->check_expr = stringToNode(TextDatumGetCString(tree));
		if (is_untrusted((Node *) constraint->check_expr, &(Trust) {.has_extensions = true}))
		{
			check->left_out = lappend_oid(check->left_out,
										  ((Form_pg_constraint) GETSTRUCT(row))->oid);
			if (!check->wants_harmless || !expression_is_harmless((Node *) constraint->check_expr))
			{
				check->has_user_code = true;
				continue;
			}
			check->is_extended = true;
		}
		check->constraints = lappend(check->constraints, constraint);
	}
	return type;
}

/* list_sort comparator */
static int
compare_names(const ListCell *a, const ListCell *b)
{
	return strcmp(lfirst_node(DomainConstraintState, a)->name,
				  lfirst_node(DomainConstraintState, b)->name);
}

/* Returns a palloc'd DomainCheck whose constraints have not been compiled. */
static DomainCheck *
read_constraints(Oid domain, bool wants_harmless)
{
	DomainCheck *check = palloc0(sizeof *check);

	check->wants_harmless = wants_harmless;

	/* A constraint can rely on those of its base type, and on earlier names. */
	for (Oid type = domain; OidIsValid(type);)
	{
		List	   *later = check->constraints;

		check->constraints = NIL;
		type = add_constraints(check, type)->typbasetype;
		list_sort(check->constraints, compare_names);
		check->constraints = list_concat(check->constraints, later);
	}
	check->domain = domain;
	return check;
}

/* Forbids user-defined code if a check needs that.  Returns whether it was forbidden before. */
static bool
begin_evaluation(const DomainCheck *check)
{
	return identity_forbid_user_code(check->is_extended || identity_forbids_user_code());
}

static DomainCheck *
create_check(MemoryContext context, Oid domain, bool wants_harmless)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	DomainCheck *check = read_constraints(domain, wants_harmless);
	bool		was_forbidden = begin_evaluation(check);

	foreach_ptr(DomainConstraintState, constraint, check->constraints)
		constraint->check_exprstate = ExecInitExpr(expression_planner(constraint->check_expr),
												   NULL);
	(void) identity_forbid_user_code(was_forbidden);
	check->context = CreateStandaloneExprContext();
	MemoryContextSwitchTo(caller);
	return check;
}

DomainCheck *
domain_check_create(MemoryContext context, Oid domain)
{
	return create_check(context, domain, false);
}

DomainCheck *
domain_check_create_harmless(MemoryContext context, Oid domain)
{
	return create_check(context, domain, true);
}

bool
domain_check_is_extended(const DomainCheck *check)
{
	return check != NULL && check->is_extended;
}

static void
check_value(DomainCheck *check, Datum value, bool is_null)
{
	if (is_null && check->not_null)
		ereport(ERROR,
				errcode(ERRCODE_NOT_NULL_VIOLATION),
				errmsg("domain %s does not allow null values", format_type_be(check->domain)),
				errdatatype(check->domain));
	check->context->domainValue_datum = value;
	check->context->domainValue_isNull = is_null;
	foreach_ptr(DomainConstraintState, constraint, check->constraints)
	{
		CHECK_FOR_INTERRUPTS();
		if (!ExecCheck(constraint->check_exprstate, check->context))
			ereport(ERROR,
					errcode(ERRCODE_CHECK_VIOLATION),
					errmsg("value for domain %s violates check constraint \"%s\"",
						   format_type_be(check->domain), constraint->name),
					errdomainconstraint(check->domain, constraint->name));
	}
	ReScanExprContext(check->context);
}

void
domain_check_values(DomainCheck *check, const Datum *values, const bool *nulls, uint32 count)
{
	bool		was_forbidden = begin_evaluation(check);

	for (uint32 i = 0; i < count; i++)
		check_value(check, values[i], nulls[i]);
	(void) identity_forbid_user_code(was_forbidden);
}

void
domain_check_value(DomainCheck *check, Datum value, bool is_null)
{
	domain_check_values(check, &value, &is_null, 1);
}

/* Tree mutator that replaces VALUE with the expression arg. */
static Node *
replace_value(Node *node, void *arg)
{
	if (node != NULL && IsA(node, CoerceToDomainValue))
		return (Node *) makeRelabelType(arg, exprType(node), exprTypmod(node), exprCollation(node),
										COERCE_IMPLICIT_CAST);
	return expression_tree_mutator(node, replace_value, arg);
}

List *
domain_check_conditions(Expr *value)
{
	DomainCheck *check = read_constraints(exprType((Node *) value), false);
	List	   *conditions = NIL;

	if (check->not_null)
	{
		NullTest   *test = makeNode(NullTest);

		test->arg = value;
		test->nulltesttype = IS_NOT_NULL;
		test->location = -1;
		conditions = list_make1(test);
	}
	foreach_ptr(DomainConstraintState, constraint, check->constraints)
	{
		Node	   *condition = replace_value((Node *) constraint->check_expr, value);

		conditions = lappend(conditions, expression_planner((Expr *) condition));
	}
	return conditions;
}

bool
domain_check_is_partial(Oid type_oid)
{
	DomainCheck check = {type_oid};

	(void) add_constraints(&check, type_oid);
	return check.left_out != NIL;
}

/* Do superusers own all that these constraints name?  They would run as any reader. */
static bool
uses_only_superusers(const List *constraints)
{
	foreach_oid(constraint, constraints)
	{
		foreach_ptr(const ObjectAddress, object,
					object_dependencies(ConstraintRelationId, constraint))
		{
			if (!superuser_arg(object_owner(*object)))
				return false;
		}
	}
	return true;
}

DomainCode
domain_check_user_code(Oid type_oid)
{
	DomainCode	code = {.is_harmless = true, .may_run = !identity_has_other_caller()};
	Oid			only_owner = InvalidOid;

	foreach_oid(part, type_oid < FirstUnpinnedObjectId ? NIL : typemap_contained_types(type_oid))
	{
		DomainCheck check = {.domain = part, .wants_harmless = true};
		Oid			owner;

		if (get_typtype(part) != TYPTYPE_DOMAIN && !type_is_rowtype(part))
			continue;
		owner = add_constraints(&check, part)->typowner;
		code.exists |= check.left_out != NIL;
		code.is_harmless &= !check.has_user_code;
		if (superuser_arg(owner))
		{
			code.may_run &= uses_only_superusers(check.left_out);
			continue;
		}
		code.may_run &= compat_can_act_as(GetUserId(), owner) &&
			has_privs_of_role(GetUserId(), owner) &&
			(!OidIsValid(only_owner) || only_owner == owner);
		only_owner = owner;
	}
	return code;
}

/* The owner of a composite type can add an attribute of any domain. */
bool
domain_input_is_trusted(Oid type_oid)
{
	DomainCheck check = {type_oid};

	return superuser_arg(add_constraints(&check, type_oid)->typowner) && check.left_out == NIL;
}
