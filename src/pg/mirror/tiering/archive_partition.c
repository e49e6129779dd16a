/*
 * lake.archive_partition(), which replaces a heap partition with a lake table.
 *
 * The rows are copied into a standalone foreign table, which gets its triggers
 * and is attached only afterwards, so no trigger fires.  Whatever restricts the
 * partition's contents or use is either carried over or reported as an error.
 *
 * Others can change the partition during the copy; see archive_lock.c.  The attempt
 * is then rolled back and repeated.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/partition.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/datum/typemap.h"
#include "pg/ddl/table/create_metadata.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/definition/deparsed.h"
#include "pg/definition/write.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/load/new_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/mirror/tiering/archive_lock.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/spill.h"
#include "pg/relation/relation.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/internal_query.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_archive_partition);

#define MAX_ATTEMPTS	3

/* One attempt to archive a partition */
typedef struct Archive
{
	Oid			relid;
	const char *server;
	Jsonb	   *options;

	const char *signature;		/* see signature_of() */
	Snapshot	snapshot;		/* of the copy */
	Oid			new_relid;
	uint64		rows;
	bool		runs_as_owner;
	bool		is_outdated;	/* has the partition changed since the copy? */
} Archive;

/* ---- catalog queries; $1 is the partition ---- */

/*
 * The objects that prevent archiving.  The query lists the harmless kinds, so that
 * a kind added by a later PostgreSQL release is not dropped silently.
 */
static const char *const obstacles_query =
"SELECT pg_describe_object(classid, objid, objsubid)"
" FROM pg_depend, pg_type t WHERE t.typrelid = $1 AND (refclassid, refobjid) IN"
"  (('pg_class'::regclass, $1), ('pg_type'::regclass, t.oid), ('pg_type'::regclass, t.typarray))"
" AND classid <> 'pg_statistic_ext'::regclass AND (classid, objid) NOT IN ("
"  VALUES (t.tableoid, t.oid), (t.tableoid, t.typarray)"
"  UNION ALL SELECT tableoid, unnest(ARRAY[oid, reltoastrelid]) FROM pg_class WHERE oid = $1"
"  UNION ALL SELECT 'pg_class'::regclass, indexrelid FROM pg_index"
"   WHERE indrelid = $1 AND NOT indisunique AND NOT indisexclusion"
"  UNION ALL SELECT tableoid, oid FROM pg_attrdef WHERE adrelid = $1"
"  UNION ALL SELECT tableoid, oid FROM pg_constraint WHERE conrelid = $1 AND contype IN ('c', 'n')"
"  UNION ALL SELECT tableoid, oid FROM pg_trigger WHERE tgrelid = $1 OR tgisinternal)"
" UNION SELECT 'transition tables of ' || pg_describe_object(tableoid, oid, 0) FROM pg_trigger"
"  WHERE tgrelid IN (SELECT pg_partition_ancestors($1)) AND coalesce(tgoldtable, tgnewtable) IS NOT NULL"
" UNION SELECT 'row-level security' FROM pg_class WHERE oid = $1 AND relrowsecurity"
" UNION SELECT 'a security label' FROM pg_seclabel"
"  WHERE classoid = 'pg_class'::regclass AND objoid = $1"
" UNION SELECT 'a subscription' FROM pg_subscription_rel"
"  WHERE srrelid IN (SELECT pg_partition_ancestors($1))"
" ORDER BY 1";

static const char *const keys_query =
"SELECT '' FROM pg_index WHERE indrelid = $1 AND (indisunique OR indisexclusion)"
" UNION ALL SELECT '' FROM pg_constraint WHERE conrelid = $1 AND contype = 'f'";

static const char *const publications_query =
"SELECT DISTINCT pubname::text FROM pg_publication, pg_get_publication_tables(pubname::text) t"
" WHERE t.relid IN (SELECT pg_partition_ancestors($1)) ORDER BY 1";

/*
 * Do the partition, or the tables that ATTACH PARTITION examines, use a function,
 * operator or type that is not built in?  Built-in ones are absent from pg_depend.
 * One of them, satisfies_hash_partition(), simplifies the partition key of any table.
 */
static const char *const user_code_query =
"WITH ancestors AS (SELECT relid::oid FROM pg_partition_ancestors($1)), rels AS (TABLE ancestors"
"  UNION SELECT t.relid FROM pg_partitioned_table, pg_partition_tree(partdefid) t"
"  WHERE partrelid IN (TABLE ancestors))"
" SELECT '' FROM pg_depend"
" WHERE refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass, 'pg_type'::regclass)"
" AND (classid, objid) IN (SELECT 'pg_class'::regclass, relid FROM rels"
"  UNION ALL SELECT classid, objid FROM pg_depend"
"   WHERE refclassid = 'pg_class'::regclass AND refobjid IN (TABLE rels) AND deptype <> 'n')"
" UNION ALL SELECT '' FROM (SELECT conrelid, conbin::text FROM pg_constraint"
"  UNION ALL SELECT adrelid, adbin::text FROM pg_attrdef"
"  UNION ALL SELECT indrelid, concat(indexprs, indpred) FROM pg_index"
"  UNION ALL SELECT stxrelid, stxexprs::text FROM pg_statistic_ext"
"  UNION ALL SELECT partrelid, partexprs::text FROM pg_partitioned_table) e (relid, tree)"
" WHERE relid = ANY (ARRAY(TABLE rels))"
" AND strpos(tree, format(':funcid %s ', 'satisfies_hash_partition'::regproc::oid)) > 0";

/* The schemas of the functions, operators and types that the partition's definition names */
static const char *const schemas_query =
"SELECT DISTINCT s.refobjid::text FROM pg_depend part"
" JOIN pg_depend used USING (classid, objid)"
" JOIN pg_depend s ON (s.classid, s.objid) = (used.refclassid, used.refobjid)"
" WHERE part.refclassid = 'pg_class'::regclass AND part.refobjid = $1"
" AND s.refclassid = 'pg_namespace'::regclass";

static const char *const attach_query =
"SELECT format('ALTER TABLE ONLY %s ATTACH PARTITION %s %s',"
"  inhparent::regclass, $1, pg_get_expr(relpartbound, oid))"
" FROM pg_class, pg_inherits WHERE oid = $1 AND inhrelid = $1";

/* ---- copying privileges ---- */

/*
 * The system catalogs are updated directly, because GRANT cannot record another
 * role as the grantor, and REVOKE ... CASCADE depends on that.
 */

/* Copies the ACL in the given column between rows of pg_class or pg_attribute. */
static void
copy_acl(HeapTuple from, HeapTuple to, int column, Relation target, AttrNumber attnum)
{
	Relation	catalog = table_open(to->t_tableOid, RowExclusiveLock);
	TupleDesc	desc = RelationGetDescr(catalog);
	bool		old_is_null;
	bool		new_is_null;
	Datum		old_acl = heap_getattr(to, column, desc, &old_is_null);
	Datum		new_acl = heap_getattr(from, column, desc, &new_is_null);
	Oid		   *old_roles;
	Oid		   *new_roles;
	int			old_count = aclmembers(old_is_null ? NULL : DatumGetAclP(old_acl), &old_roles);
	int			new_count = aclmembers(new_is_null ? NULL : DatumGetAclP(new_acl), &new_roles);

	if (!old_is_null || !new_is_null)
	{
		CatalogTupleUpdate(catalog, &to->t_self,
						   heap_modify_tuple_by_cols(to, desc, 1, &column, &new_acl, &new_is_null));
		updateAclDependencies(RelationRelationId, RelationGetRelid(target), attnum,
							  target->rd_rel->relowner, old_count, old_roles, new_count, new_roles);
	}
	table_close(catalog, RowExclusiveLock);
}

/*
 * Replaces the table and column privileges of target with those of source.  Both
 * must be locked, and have the same owner and column names.
 */
static void
copy_privileges(Oid source, Oid target)
{
	Relation	rel = table_open(target, NoLock);

	copy_acl(SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(source)),
			 SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(target)), Anum_pg_class_relacl, rel, 0);
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		const char *name = NameStr(TupleDescAttr(RelationGetDescr(rel), i)->attname);
		HeapTuple	from = SearchSysCacheCopyAttName(source, name);

		if (HeapTupleIsValid(from))
			copy_acl(from, SearchSysCacheCopyAttName(target, name),
					 Anum_pg_attribute_attacl, rel, i + 1);
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

/* ---- archiving ---- */

/* RowCallback: appends the row's text, unless it is null, to the List that "strings" points to. */
static void
append_string(TupleTableSlot *row, void *strings)
{
	bool		is_null;
	Datum		value = slot_getattr(row, 1, &is_null);

	if (!is_null)
		*(List **) strings = lappend(*(List **) strings, TextDatumGetCString(value));
}

/* Runs one of the catalog queries of this file for a partition, and returns a list of C strings. */
static List *
query_strings(const char *query, Oid relid)
{
	QueryScope	scope = {0};
	List	   *strings = NIL;

	(void) internal_expression(&scope, (Node *) makeConst(REGCLASSOID, -1, InvalidOid, sizeof(Oid),
														  ObjectIdGetDatum(relid), false, true));
	CommandCounterIncrement();
	PushActiveSnapshot(GetTransactionSnapshot());
	(void) internal_run(internal_select(&scope, query, list_make1_oid(TEXTOID)), append_string,
						&strings);
	PopActiveSnapshot();
	return strings;
}

/* ---- checking the partition ---- */

/* Raises 55000 if DETACH CONCURRENTLY has begun for a partition. */
static void
check_attached(Oid relid)
{
	if (PartitionHasPendingDetach(relid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot archive partition \"%s\" because it is being detached",
					   get_rel_name(relid)));
}

/*
 * Raises 55000 if a partition or one of its ancestors has a mirror.  Changes of a foreign partition
 * cannot be queued, so the mirror could never be refreshed.
 */
static void
check_no_replica(Oid relid)
{
	foreach_oid(ancestor, lcons_oid(relid, get_partition_ancestors(relid)))
	{
		if (replica_table.is_source(ancestor))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("cannot archive partition \"%s\" because table \"%s\" has a mirror",
						   get_rel_name(relid), get_rel_name(ancestor)),
					errhint("Use lake.set_tiering() to move its old rows to the lake."));
	}
}

/* Raises 2BP01 if a partition has objects that a lake table cannot take over. */
static void
check_dependents(Oid relid)
{
	StringInfo	obstacles = makeStringInfo();
	ListCell   *cell;

	foreach(cell, query_strings(obstacles_query, relid))
		appendStringInfo(obstacles, "%s%s", obstacles->len > 0 ? ", " : "", (char *) lfirst(cell));
	if (obstacles->len > 0)
		ereport(ERROR,
				errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				errmsg("cannot archive partition \"%s\" because other objects depend on it",
					   get_rel_name(relid)),
				errdetail("The following objects cannot be transferred to a lake table: %s.",
						  obstacles->data),
				query_strings(keys_query, relid) == NIL ? 0 : errhint(ARCHIVE_ALTERNATIVES));
}

/*
 * Could archiving run code that another role has chosen?  A mutable built-in
 * function counts, since query_to_xml() runs any query.
 */
static bool
runs_user_code(Relation rel)
{
	const TupleConstr *constraints = RelationGetDescr(rel)->constr;

	for (int i = 0; constraints != NULL && i < constraints->num_check; i++)
	{
		if (contain_mutable_functions(stringToNode(constraints->check[i].ccbin)))
			return true;
	}
	return query_strings(user_code_query, RelationGetRelid(rel)) != NIL;
}

/* ---- replacing it ---- */

/* Returns a comma-separated list of the quoted columns that are not generated. */
static char *
copied_columns(const Definition *definition)
{
	StringInfo	names = makeStringInfo();

	foreach_ptr(const DefinedColumn, column, definition->columns)
	{
		if (!column->attribute.attgenerated)
			appendStringInfo(names, "%s%s", names->len > 0 ? ", " : "",
							 quote_identifier(column->name));
	}
	return names->data;
}

/* Runs a query on the new table with the current user's mapping, since its owner may have none. */
static uint64
run_on_copy(Query *query, Snapshot snapshot)
{
	uint64		rows;

	compat_set_query_user(query, GetUserId());
	PushActiveSnapshot(snapshot);
	rows = internal_run(query, NULL, NULL);
	PopActiveSnapshot();
	return rows;
}

/*
 * Reads back the columns of the new table that involve domains.  A heap table can
 * hold values that violate a domain constraint, such as a NOT VALID one, but a
 * scan of a lake table could fail on them.
 */
static void
check_domain_values(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);
		bool		has_constraints = false;
		QueryScope	scope = {0};
		const char *sql;
		ListCell   *cell;

		foreach(cell, typemap_contained_types(column->atttypid))
			has_constraints |= typemap_has_constraints(lfirst_oid(cell));
		if (!has_constraints)
			continue;
		sql = psprintf("SELECT sum(pg_column_size(t.%s)) FROM %s t",
					   quote_identifier(NameStr(column->attname)), internal_table(&scope, relid));
		(void) run_on_copy(internal_select(&scope, sql, list_make1_oid(INT8OID)),
						   GetTransactionSnapshot());
	}
	table_close(rel, NoLock);
}

/* Returns a text that changes with any DDL that the copy would not reflect. */
static char *
signature_of(Relation rel, const Definition *definition)
{
	StringInfo	text = makeStringInfo();

	appendStringInfo(text, "%u %u %d %u %s %s", rel->rd_rel->relfilenode, definition->owner,
					 rel->rd_rel->relnatts, RelationGetNamespace(rel),
					 quote_identifier(definition->name), definition_column_list(definition));
	foreach_ptr(const DefinedColumn, column, definition->columns)
		appendStringInfoString(text, nodeToString(column->tree));
	return text->data;
}

/*
 * Checks the locked partition before the copy or the exchange.  Returns the identity to restore.
 *
 * Switches to the partition's owner only if the step could run that role's code, because the owner
 * may lack privileges that the caller has.  Once the copy has run as the owner, so does the
 * exchange: the owner's code may have added more code to the new table.
 */
static SavedIdentity
begin_step(Archive *archive, Relation rel)
{
	ListCell   *cell;

	if (rel->rd_tableam != GetHeapamTableAmRoutine())
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("\"%s\" is not a heap partition", RelationGetRelationName(rel)));
	check_attached(archive->relid);
	check_no_replica(archive->relid);
	check_dependents(archive->relid);
	CheckTableNotInUse(rel, "archive");
	foreach(cell, query_strings(schemas_query, archive->relid))
		(void) ddl_schema_name(atooid(lfirst(cell)));
	archive->runs_as_owner |= !identity_is_confined_to(rel->rd_rel->relowner) &&
		runs_user_code(rel);
	return archive->runs_as_owner ? identity_restrict(rel->rd_rel->relowner) :
		(SavedIdentity) {InvalidOid};
}

/*
 * Returns the clauses for the new table.  An owner that may not map tables could not
 * read it unless it is managed.  The lake table then gets its name from the final RENAME.
 */
static const char *
copy_clauses(const Archive *archive, Relation rel)
{
	const ForeignServer *server = get_lake_server(archive->server);
	LakeServerOptions server_options;
	Datum		options;

	create_table_check_names(server->serverid, rel->rd_rel->relowner,
							 ddl_schema_name(RelationGetNamespace(rel)),
							 RelationGetRelationName(rel));
	options_get_server(server->serverid, &server_options);
	if (server_may_map(server, &server_options, rel->rd_rel->relowner))
		return new_table_clauses(archive->server, archive->options, RelationGetRelationName(rel));
	options = DirectFunctionCall1(jsonb_in, CStringGetDatum("{\"managed\": true}"));
	options = DirectFunctionCall2(jsonb_concat, options, JsonbPGetDatum(archive->options));
	return new_table_clauses(archive->server, DatumGetJsonbP(options), NULL);
}

/* Creates the new table under a provisional name, since renaming the old one would lock it. */
static void
create_copy(Archive *archive, Relation rel, const char *definitions)
{
	const char *name = RelationGetRelationName(rel);
	Oid			schema = RelationGetNamespace(rel);
	const char *clauses = copy_clauses(archive, rel);

	archive->new_relid = new_table_create(makeRangeVar(ddl_schema_name(schema),
													   ChooseRelationName(name, NULL, "archived",
																		  schema, false), -1),
										  definitions, clauses);
	ddl_run(psprintf("ALTER TABLE %s OWNER TO %s", ddl_quoted_name(archive->new_relid),
					 quote_identifier(GetUserNameFromId(rel->rd_rel->relowner, false))));
}

/* Copies the rows that the snapshot sees.  Their files are completed now, rather than at COMMIT. */
static void
insert_rows(Archive *archive, const char *columns)
{
	QueryScope	scope = {0};
	const char *sql = psprintf("SELECT %s FROM %s",
							   columns, internal_table(&scope, archive->relid));
	LakeOpen	how = {.snapshot = archive->snapshot, .without_columns = true};
	PendingTable *table;

	archive->rows = run_on_copy(internal_insert(&scope, archive->new_relid, sql),
								archive->snapshot);
	table = pending_find(lake_relation_open(archive->new_relid, &how));
	if (table != NULL)
	{
		/* Undoing this commit would leave the rows in neither table. */
		table->extent.has_heap_rows = true;
		pending_end_writer(table);
	}
	check_domain_values(archive->new_relid);
}

/* Creates and fills the new table.  All locks on the old ones go to copy_locks. */
static void
copy_partition(Archive *archive, ResourceOwner copy_locks)
{
	ResourceOwner outer = CurrentResourceOwner;
	const Definition *definition;
	SavedIdentity caller;
	Relation	rel;

	CurrentResourceOwner = copy_locks;
	rel = table_open(archive->relid, NoLock);
	caller = begin_step(archive, rel);
	definition = definition_read(archive->relid);
	archive->signature = signature_of(rel, definition);

	CurrentResourceOwner = outer;
	create_copy(archive, rel, definition_column_list(definition));
	definition_add_defaults(definition, archive->new_relid);
	CommandCounterIncrement();
	archive->snapshot = RegisterSnapshot(GetTransactionSnapshot());

	CurrentResourceOwner = copy_locks;
	table_close(rel, NoLock);
	insert_rows(archive, copied_columns(definition));
	CurrentResourceOwner = outer;
	identity_restore(&caller);
}

/*
 * Drops the partition, and attaches the new table with its constraints and triggers.
 *
 * The heap has enforced the constraints and bounds, so this uses a dump's setting to skip the scans
 * that would verify them.  In a SECURITY DEFINER function, that setting works only in a restricted
 * operation of our own.
 */
static void
attach_unverified(const Definition *definition, Oid relid, const char *attach_command)
{
	SavedIdentity caller = InLocalUserIdChange() ? identity_restrict(GetUserId()) :
		(SavedIdentity) {InvalidOid};

	setting_override("check_function_bodies", "off");
	definition_add_constraints(definition, relid);

	/* This fails if a copied expression still refers to the partition. */
	ddl_run(psprintf("DROP TABLE %s RESTRICT", ddl_quoted_name(definition->relid)));
	ddl_run(attach_command);
	definition_add_triggers(definition, relid);
	identity_restore(&caller);
}

static void
rename_table(Oid relid, const char *name)
{
	ddl_run(psprintf("ALTER TABLE %s RENAME TO %s", ddl_quoted_name(relid),
					 quote_identifier(name)));
}

/* Puts the new table in the place of the locked and checked partition. */
static void
exchange_tables(const Definition *definition, Oid new_relid)
{
	Oid			relid = definition->relid;
	const char *name = definition->name;
	const char *attach_command;
	ListCell   *cell;

	(void) ddl_quoted_name(get_partition_parent(relid, false));
	attach_command = linitial(query_strings(attach_query, relid));
	foreach(cell, query_strings(publications_query, relid))
		ereport(WARNING,
				errmsg("publication \"%s\" will no longer include partition \"%s\"",
					   (char *) lfirst(cell), name));
	copy_privileges(relid, new_relid);
	rename_table(relid, ChooseRelationName(name, NULL, "heap", get_rel_namespace(relid), false));
	rename_table(new_relid, name);
	definition_annotate(definition, new_relid);
	attach_unverified(definition, new_relid, attach_command);
}

/*
 * lake_try_all callback: copies the partition of the Archive arg, and exchanges the tables.  If the
 * partition has changed in between, sets is_outdated and raises 40001.
 */
static void
attempt(void *arg)
{
	Archive    *archive = arg;
	ResourceOwner copy_locks = archive_lock_for_copy(archive->relid);
	int			nest_level = NewGUCNestLevel();
	const Definition *definition;
	SavedIdentity caller;
	Relation	rel;

	deparsed_fix_settings();
	setting_override("check_function_bodies", "on");
	setting_override("lakefdw.as_of", "");
	copy_partition(archive, copy_locks);
	archive_lock_for_exchange(archive->relid, copy_locks);
	rel = table_open(archive->relid, NoLock);
	caller = begin_step(archive, rel);
	definition = definition_read(archive->relid);
	archive->is_outdated = strcmp(archive->signature, signature_of(rel, definition)) != 0 ||
		!archive_has_same_rows(rel, archive->snapshot);
	if (archive->is_outdated)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not archive partition \"%s\" because it keeps changing",
					   RelationGetRelationName(rel)),
				errhint("Try again later, or first block its writers with LOCK TABLE on the parent."));
	table_close(rel, NoLock);
	UnregisterSnapshot(archive->snapshot);
	exchange_tables(definition, archive->new_relid);
	identity_restore(&caller);
	AtEOXact_GUC(true, nest_level);
}

/* Moves a heap partition to the lake, and returns the number of its rows. */
Datum
lakefdw_archive_partition(PG_FUNCTION_ARGS)
{
	change_check_command("lake.archive_partition()");
	arguments_require(fcinfo, PG_NARGS());
	if (IsolationUsesXactSnapshot())
		ereport(ERROR,
				errcode(ERRCODE_INVALID_TRANSACTION_STATE),
				errmsg("lake.archive_partition() requires isolation level READ COMMITTED"),
				errdetail("The transaction's snapshot might not include all rows of the partition."));
	archive_lock_claim(PG_GETARG_OID(0));
	for (int number = 1;; number++)
	{
		Archive		archive = {
			.relid = PG_GETARG_OID(0),
			.server = NameStr(*PG_GETARG_NAME(1)),
			.options = PG_GETARG_JSONB_P(2)
		};
		ErrorData  *error = lake_try_all(attempt, &archive);

		if (error == NULL)
			PG_RETURN_INT64(archive.rows);
		if (!archive.is_outdated || number == MAX_ATTEMPTS ||
			error->sqlerrcode != ERRCODE_T_R_SERIALIZATION_FAILURE)
			ReThrowError(error);
	}
}
