/*
 * lake.clone_schema(), which clones the lake tables of a schema and recreates its views.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_rewrite.h"
#include "commands/comment.h"
#include "commands/view.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "rewrite/rewriteHandler.h"
#include "rewrite/rewriteSupport.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/ruleutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

#include "pg/catalog/upload_batch.h"
#include "pg/clone/clone_table.h"
#include "pg/clone/schema_origin.h"
#include "pg/clone/view_guard.h"
#include "pg/config/selector.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/definition/deparsed.h"
#include "pg/definition/write.h"
#include "pg/functions/arguments.h"
#include "pg/pending/open_ahead.h"
#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"
#include "pg/util/grants.h"
#include "pg/util/lake_objects.h"
#include "pg/util/sql_text.h"
#include "pg/util/system_scan.h"

PG_FUNCTION_INFO_V1(lakefdw_clone_schema);

typedef struct SchemaCloner
{
	FunctionCallInfo fcinfo;
	const SchemaOrigin *origin;
	LakeSelector selector;
	List	   *views;			/* OIDs of the views still to be cloned */

	/* arguments and results of the functions that clone_try calls */
	Oid			relid;
	const DroppedTable *dropped;
	CloneSource source;
} SchemaCloner;

/* Adds the result row for a relation.  omission says why it was left out, or is NULL. */
static void
report(const SchemaCloner *cloner, const char *name, const char *omission)
{
	const char *texts[] = {name, omission != NULL ? "omitted" : "cloned", omission};

	result_add_texts(cloner->fcinfo, texts);
}

/* Does the new schema have a relation of this name yet? */
static bool
has_clone(const SchemaCloner *cloner, const char *name)
{
	return OidIsValid(get_relname_relid(name, cloner->origin->schema));
}

/* ---- tables ---- */

/* Sets cloner->source for the dropped table, or else for relid.  This is a clone_try callback. */
static void
open_source(void *arg)
{
	SchemaCloner *cloner = arg;

	if (cloner->dropped != NULL)
		cloner->source = clone_open_dropped(cloner->dropped, &cloner->selector);
	else
		cloner->source = clone_open_source(cloner->relid, &cloner->selector);
}

/*
 * Clones the table that the cloner has been set to, records its origin, and reports it.  A table
 * that cannot be cloned is reported as omitted.
 */
static void
clone_member(SchemaCloner *cloner, const char *name)
{
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext, "lake clone",
											   ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(work);
	const char *omission = cloner->dropped != NULL ? NULL : clone_find_obstacle(cloner->relid);

	if (omission == NULL)
		omission = clone_try(open_source, cloner);
	if (omission == NULL)
	{
		const LakeSnapshot *snapshot = cloner->source.version.snapshot;
		const char *uuid = cloner->source.definition->relation->table->uuid;
		const TableOrigin base = {
			.name = name,
			.uuid = uuid,
			.snapshot_id = snapshot == NULL ? -1 : snapshot->id
		};

		(void) clone_create(&cloner->source, cloner->origin->schema, name);
		origin_store(cloner->origin, &base);
		injection_point("cloned-table");
	}
	report(cloner, name, omission);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(work);
}

/* Clones the current user's tables that have been dropped since a time, under their last names. */
static void
clone_dropped_tables(SchemaCloner *cloner, TimestampTz time)
{
	foreach_ptr(const DroppedTable, dropped,
				dropped_tables_list(get_namespace_name(cloner->origin->source), NULL))
	{
		cloner->dropped = dropped;
		if (dropped->dropped_at > time && !has_clone(cloner, dropped->name) &&
			has_privs_of_role(GetUserId(), dropped->owner) && dropped_table_lock(dropped))
			clone_member(cloner, dropped->name);
	}
	cloner->dropped = NULL;
}

/* ---- views ---- */

/* Returns the options of a view as a list for ALTER VIEW ...  SET, which is "" if it has none. */
static char *
view_options(Oid relid)
{
	StringInfo	sql = makeStringInfo();
	List	   *options = ddl_row_options(RELOID, system_cached_row(RELOID, relid),
										  Anum_pg_class_reloptions);

	foreach_ptr(const DefElem, option, options)
		appendStringInfo(sql, "%s%s = %s", sql->len > 0 ? ", " : "",
						 quote_identifier(option->defname),
						 quote_literal_cstr(strVal(option->arg)));
	return sql->data;
}

/* Returns the ObjectAddresses of what a view's query uses. */
static List *
view_dependencies(Oid relid)
{
	return object_dependencies(RewriteRelationId,
							   get_rewrite_oid(relid, ViewSelectRuleName, false));
}

/*
 * Returns the search_path under which to deparse a view: its own schema, and those of its
 * operators.  JOIN USING, NULLIF and the like cannot qualify their operators.
 */
static char *
view_search_path(Oid relid)
{
	List	   *schemas = list_make1_oid(get_rel_namespace(relid));
	StringInfo	path = makeStringInfo();

	foreach_ptr(const ObjectAddress, object, view_dependencies(relid))
	{
		if (object->classId == OperatorRelationId)
			schemas = list_append_unique_oid(schemas, get_object_namespace(object));
	}
	foreach_oid(schema, schemas)
	{
		if (schema != PG_CATALOG_NAMESPACE)
			appendStringInfo(path, "%s, ", quote_identifier(ddl_schema_name(schema)));
	}
	return psprintf("%spg_temp", path->data);
}

/* Appends a function's OID to a list, unless it is built in. */
static bool
add_function(Oid function, void *calls)
{
	if (function >= FirstNormalObjectId)
		*(List **) calls = lappend_oid(*(List **) calls, function);
	return false;
}

/* Walks a query, and appends the user-defined functions that it calls to a list. */
static bool
find_calls(Node *node, void *calls)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, find_calls, calls, 0);
	(void) check_functions_in_node(node, add_function, calls);
	return expression_tree_walker(node, find_calls, calls);
}

/* Returns the OIDs of the user-defined functions that a view calls, also for operators. */
static List *
view_calls(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	List	   *calls = NIL;

	(void) find_calls((Node *) copyObject(get_view_query(rel)), &calls);
	table_close(rel, NoLock);
	return calls;
}

/* Returns the relation that an object is, or whose rows a type consists of, or InvalidOid. */
static Oid
relation_of(const ObjectAddress *object)
{
	Oid			id = object->objectId;

	if (object->classId == TypeRelationId)
		return get_typ_typrelid(type_is_array(id) ? get_element_type(id) : id);
	return object->classId == RelationRelationId ? id : InvalidOid;
}

/*
 * Does the copy of a view depend only on what the original does, or on clones with the same names
 * and owners, and does it call the same functions?
 *
 * The copy was parsed from text, so any role that can create objects on the path could have
 * captured a name, even with a table that it has dropped.  Built-in objects have no dependencies,
 * so only the calls show that a built-in operator has taken the place of another.
 */
static bool
is_faithful_copy(Oid copy, Oid original)
{
	ObjectAddresses *allowed = new_object_addresses();
	List	   *clones = NIL;

	foreach_ptr(const ObjectAddress, object, view_dependencies(original))
	{
		Oid			used = relation_of(object);
		Oid			clone = InvalidOid;

		if (get_rel_namespace(used) == get_rel_namespace(original))
			clone = get_relname_relid(get_rel_name(used), get_rel_namespace(copy));
		add_exact_object_address(object, allowed);
		if (OidIsValid(clone) && relation_owner(clone) == relation_owner(used))
			clones = lappend_oid(clones, clone);
	}
	foreach_ptr(const ObjectAddress, object, view_dependencies(copy))
	{
		if (!object_address_present(object, allowed) &&
			!list_member_oid(clones, relation_of(object)))
			return false;
	}
	return equal(view_calls(copy), view_calls(original));
}

/*
 * Returns the query for the copy of a view in the new schema.  The view is deparsed with its own
 * schema on the path, so the names in that schema are not qualified.  It is then parsed with the
 * new schema first, so that they find their clones.
 */
static Query *
analyze_view(Oid relid, const char *quoted_schema)
{
	const char *path = view_search_path(relid);
	SavedIdentity caller = definition_begin(GetUserId());
	const char *sql;
	Query	   *query;

	setting_override("search_path", path);
	PushActiveSnapshot(GetLatestSnapshot());
	sql = TextDatumGetCString(DirectFunctionCall1(pg_get_viewdef, ObjectIdGetDatum(relid)));
	setting_override("search_path", psprintf("%s, %s", quoted_schema, path));
	query = sql_text_analyze_query(sql);
	PopActiveSnapshot();
	identity_restore(&caller);
	return query;
}

/* Returns a select list of nulls that has the columns of a query. */
static char *
null_columns(const Query *query)
{
	TupleDesc	desc = ExecCleanTypeFromTL(query->targetList);
	StringInfo	sql = makeStringInfo();

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(desc, i);

		appendStringInfo(sql, "%sNULL::%s", i > 0 ? ", " : "",
						 format_type_with_typemod(column->atttypid, column->atttypmod));
		if (column->attcollation != get_typcollation(column->atttypid))
			appendStringInfo(sql, " COLLATE %s", generate_collation_name(column->attcollation));
		appendStringInfo(sql, " AS %s", quote_identifier(NameStr(column->attname)));
	}
	return sql->data;
}

/*
 * Creates the copy of the view cloner->relid.  This is a clone_try callback.
 *
 * The view is created with a dummy query, and gets the real one afterwards, because no command may
 * run under the search_path that the real one needs.  Event triggers would inherit that path, and
 * could call another role's functions as the current user.
 */
static void
create_view(void *arg)
{
	const SchemaCloner *cloner = arg;
	const char *schema = quote_identifier(ddl_schema_name(cloner->origin->schema));
	const char *name = get_rel_name(cloner->relid);
	const char *options = view_options(cloner->relid);
	SavedIdentity caller;
	Query	   *query;
	Oid			view;

	clone_check_source(cloner->relid);
	query = analyze_view(cloner->relid, schema);
	caller = definition_begin(GetUserId());
	ddl_run(psprintf("CREATE VIEW %s.%s AS SELECT %s", schema, quote_identifier(name),
					 null_columns(query)));
	view = get_relname_relid(name, cloner->origin->schema);
	definition_keep_owner(view, relation_owner(cloner->relid));
	StoreViewQuery(view, query, true);
	CommandCounterIncrement();
	if (!is_faithful_copy(view, cloner->relid))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("a copy of view \"%s\" would use other tables, functions or operators",
					   name));
	view_guard_add(view, query);
	CreateComments(view, RelationRelationId, 0, GetComment(cloner->relid, RelationRelationId, 0));
	if (options[0] != '\0')
		ddl_run(psprintf("ALTER VIEW %s SET (%s)", ddl_quoted_name(view), options));
	identity_restore(&caller);
	relation_revoke_all(view);
}

/*
 * Must a view that uses this relation of the source schema be omitted?  If the relation has a
 * clone, that lacks the rows of any child tables.  If it has none, the view would use the original,
 * and could write to lake tables of the source.  Other views are assumed to do so.
 */
static bool
lacks_clone(const SchemaCloner *cloner, Oid relid)
{
	List	   *family = with_descendants(list_make1_oid(relid));

	if (has_clone(cloner, get_rel_name(relid)))
		return list_length(family) > 1;
	foreach_oid(member, family)
	{
		if (clone_find_obstacle(member) == NULL)
			return true;
	}
	return get_rel_relkind(relid) == RELKIND_VIEW;
}

/* Clones a view after the views that it reads, and reports it. */
static void
clone_view(SchemaCloner *cloner, Oid relid)
{
	const char *omission = NULL;

	check_stack_depth();
	cloner->views = list_delete_oid(cloner->views, relid);
	foreach_ptr(const ObjectAddress, object, view_dependencies(relid))
	{
		Oid			used = object->objectId;

		if (object->classId != RelationRelationId || used == relid ||
			get_rel_namespace(used) != cloner->origin->source)
			continue;
		if (list_member_oid(cloner->views, used))
			clone_view(cloner, used);
		if (lacks_clone(cloner, used))
			omission = psprintf("It depends on \"%s\", which is omitted or has child tables.",
								get_rel_name(used));
	}
	cloner->relid = relid;
	if (omission == NULL)
		omission = clone_try(create_view, cloner);
	report(cloner, get_rel_name(relid), omission);
}

/* ---- the schema ---- */

/*
 * Creates the schema for the clones, and records its origin.  It gets the owner of the source
 * schema if the current user can act as that role.  Otherwise it belongs to the user, who may own
 * only some of the tables, as in the schema public.
 */
static const SchemaOrigin *
create_schema(Oid source, List *names)
{
	const char *name = strVal(linitial(names));
	Oid			owner;

	(void) LookupExplicitNamespace(ddl_schema_name(source), false);
	if (list_length(names) != 1)
		ereport(ERROR, errcode(ERRCODE_INVALID_NAME), errmsg("invalid name syntax"));
	owner = schema_owner(source);
	if (!compat_can_act_as(GetUserId(), owner))
		owner = GetUserId();
	ddl_run(psprintf("CREATE SCHEMA %s AUTHORIZATION %s", quote_identifier(name),
					 quote_identifier(GetUserNameFromId(owner, false))));
	return origin_create(get_namespace_oid(name, false), source);
}

/*
 * Grants a privilege on the new schema to each owner of a clone who has it on the source schema.
 * The owner needs it to use the clone, or to undrop it.
 */
static void
admit_owners(const SchemaOrigin *origin, AclMode privilege, const char *keyword)
{
	foreach_oid(relid, schema_lock_relations(origin->schema, AccessShareLock))
	{
		Oid			owner = relation_owner(relid);

		if (compat_namespace_aclcheck(origin->source, owner, privilege) == ACLCHECK_OK &&
			compat_namespace_aclcheck(origin->schema, owner, privilege) != ACLCHECK_OK)
			ddl_run(psprintf("GRANT %s ON SCHEMA %s TO %s", keyword,
							 quote_identifier(ddl_schema_name(origin->schema)),
							 quote_identifier(GetUserNameFromId(owner, false))));
	}
}

/*
 * Implements lake.clone_schema().  All tables are cloned under one snapshot, and the views follow.
 */
Datum
lakefdw_clone_schema(PG_FUNCTION_ARGS)
{
	SchemaCloner cloner = {fcinfo};
	List	   *relids;

	clone_check_command("lake.clone_schema()");
	arguments_require(fcinfo, 2);
	if (!PG_ARGISNULL(2))
		selector_set_time(&cloner.selector, PG_GETARG_TIMESTAMPTZ(2));
	InitMaterializedSRF(fcinfo, 0);
	cloner.origin = create_schema(PG_GETARG_OID(0), textToQualifiedNameList(PG_GETARG_TEXT_PP(1)));
	relids = schema_lock_relations(cloner.origin->source, AccessShareLock);
	lake_relations_open_ahead(relids, NIL);
	clone_push_snapshot(relids);
	if (!PG_ARGISNULL(2))
		clone_dropped_tables(&cloner, PG_GETARG_TIMESTAMPTZ(2));
	foreach_oid(relid, relids)
	{
		cloner.relid = relid;
		if (has_clone(&cloner, get_rel_name(relid)))
			continue;
		if (get_rel_relkind(relid) == RELKIND_VIEW)
			cloner.views = lappend_oid(cloner.views, relid);
		else
			clone_member(&cloner, get_rel_name(relid));
	}
	upload_batch_flush();
	PopActiveSnapshot();
	while (cloner.views != NIL)
		clone_view(&cloner, linitial_oid(cloner.views));
	admit_owners(cloner.origin, ACL_USAGE, "USAGE");
	admit_owners(cloner.origin, ACL_CREATE, "CREATE");
	return (Datum) 0;
}
