/*
 * Recognizing the constraints that any role can evaluate, although they are not immutable.
 *
 * Typical ones compare a value with now(), or test an enum or an attribute.  A built-in function
 * can still reach another role's code through the types that it handles.  The ban on user-defined
 * code stops what it looks up, such as a cast.  What the server caches is ruled out here: operator
 * classes, the functions of ranges, and the constraints of the domains that it creates values of.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_am.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/datum/built_in_code.h"
#include "pg/datum/typemap.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"

static bool
belongs_to_superuser(int cache, AttrNumber owner_column, Oid object)
{
	return superuser_arg(GetSysCacheOid1(cache, owner_column, ObjectIdGetDatum(object)));
}

/*
 * check_function_callback.  A volatile function could write a file or end a session with its
 * caller's privileges.  A few others read views, check any domain, or load a partition key.
 */
static bool
is_harmful_function(Oid function, void *arg)
{
	const char *name = get_func_name(function);

	if (function == F_CLOCK_TIMESTAMP || function == F_TIMEOFDAY)
		return false;
	if (name == NULL || func_volatile(function) == PROVOLATILE_VOLATILE)
		return true;
	if (function >= FirstNormalObjectId)
		return !identity_trusts_function(function) ||
			!belongs_to_superuser(PROCOID, Anum_pg_proc_proowner, function);
	return function == F_SATISFIES_HASH_PARTITION || strstr(name, "_to_xml") != NULL ||
		strstr(name, "pg_input_") == name;
}

/* Does the server compare and hash an enum or composite type with its own functions? */
static bool
has_built_in_classes(Oid type)
{
	return GetDefaultOpClass(type, BTREE_AM_OID) < FirstNormalObjectId &&
		GetDefaultOpClass(type, HASH_AM_OID) < FirstNormalObjectId;
}

/* Can handling a type's values run user-defined code?  If is_created, a function makes them. */
static bool
is_harmful_type(Oid type, bool is_created)
{
	foreach_oid(part, typemap_contained_types(type))
	{
		char		kind = get_typtype(part);
		bool		is_harmless;

		if (kind == TYPTYPE_PSEUDO)
			is_harmless = part == UNKNOWNOID || (part == RECORDOID && !is_created);
		else if (part < FirstUnpinnedObjectId || OidIsValid(get_element_type(part)))
			is_harmless = true;
		else if (kind == TYPTYPE_BASE)
			is_harmless = belongs_to_superuser(TYPEOID, Anum_pg_type_typowner, part);
		else if (kind == TYPTYPE_ENUM)
			is_harmless = has_built_in_classes(part);
		else if (kind == TYPTYPE_COMPOSITE || kind == TYPTYPE_DOMAIN)
			is_harmless = !is_created && has_built_in_classes(part);
		else
			is_harmless = false;
		if (!is_harmless)
			return true;
	}
	return false;
}

/* The planner can replace an operator with its negator. */
static bool
has_harmful_negator(Oid operator)
{
	Oid			negator = get_negator(operator);

	return OidIsValid(negator) && is_harmful_function(get_opcode(negator), NULL);
}

/* Expression walker */
static bool
is_harmful(Node *node, void *arg)
{
	bool		is_created = false;

	if (node == NULL)
		return false;
	switch (nodeTag(node))
	{
		case T_List:
			return expression_tree_walker(node, is_harmful, arg);
		case T_OpExpr:
		case T_ScalarArrayOpExpr:
			if (has_harmful_negator(IsA(node, OpExpr) ? ((OpExpr *) node)->opno :
									((ScalarArrayOpExpr *) node)->opno))
				return true;
			is_created = true;
			break;
		case T_CoerceViaIO:
		case T_FuncExpr:
			is_created = true;
			break;
		case T_ArrayCoerceExpr:
		case T_ArrayExpr:
		case T_BooleanTest:
		case T_BoolExpr:
		case T_CaseExpr:
		case T_CaseTestExpr:
		case T_CoalesceExpr:
		case T_CoerceToDomainValue:
		case T_CollateExpr:
		case T_Const:
		case T_DistinctExpr:
		case T_FieldSelect:
		case T_MinMaxExpr:
		case T_NamedArgExpr:
		case T_NullIfExpr:
		case T_NullTest:
		case T_RelabelType:
		case T_RowCompareExpr:
		case T_RowExpr:
		case T_SQLValueFunction:
		case T_SubscriptingRef:
		case T_XmlExpr:
#if PG_VERSION_NUM >= 160000
		case T_JsonIsPredicate:
#endif
			break;
		default:
			return true;
	}
	return is_harmful_type(exprType(node), is_created) ||
		check_functions_in_node(node, is_harmful_function, arg) ||
		expression_tree_walker(node, is_harmful, arg);
}

bool
expression_is_harmless(Node *expression)
{
	return !is_harmful(expression, NULL);
}
