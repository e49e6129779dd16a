/*
 * Reading and inserting rows of the hosted catalog, which consists of tables
 * in this database.  They have the layout of Iceberg's JDBC catalog, so other
 * engines can share them.
 *
 * Rows are read under an explicit MVCC snapshot, so that lake and local
 * tables are seen as of the same moment and SSI tracks the read.  As with
 * files, the privileges that count are those of the server's owner, who must
 * be able to read every row.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/relation.h"
#include "access/stratnum.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_coerce.h"
#include "parser/parse_relation.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"

#include "pg/catalog/hosted_catalog.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/sql_text.h"

bool		hosted_catalog_is_inserting = false;

#define TABLES "iceberg_tables"
#define PROPERTIES "iceberg_namespace_properties"

/* The property that marks a namespace as existing */
#define EXISTS_KEY "exists"

static const char *const tables_columns[HOSTED_COLUMNS] = {
	"catalog_name", "table_namespace", "table_name", "metadata_location",
	"previous_metadata_location", "iceberg_type"
};

/* columns of iceberg_namespace_properties */
enum
{
	PROPERTY_CATALOG_NAME,
	PROPERTY_NAMESPACE,
	PROPERTY_KEY,
	PROPERTY_VALUE,
	PROPERTIES_COLUMNS
};

static const char *const properties_columns[PROPERTIES_COLUMNS] = {
	"catalog_name", "namespace", "property_key", "property_value"
};

/* ---- opening and checking a catalog table ---- */

/*
 * Opens and locks a table by name, or returns NULL if it does not exist.  We
 * avoid RangeVarGetRelid(), which checks the current user's privileges on the
 * schema.
 */
static Relation
open_heap(const char *schema, const char *table)
{
	for (;;)
	{
		Oid			namespace_oid = get_namespace_oid(schema, true);
		Oid			relid = OidIsValid(namespace_oid) ?
			get_relname_relid(table, namespace_oid) : InvalidOid;
		Relation	rel;

		if (!OidIsValid(relid))
			return NULL;
		rel = try_relation_open(relid, AccessShareLock);
		if (rel == NULL)
			continue;
		/* it could have been renamed while we waited for the lock */
		if (get_relname_relid(table, namespace_oid) == relid)
			return rel;
		relation_close(rel, AccessShareLock);
	}
}

static pg_noinline void
throw_bad_layout(const HostedHeap *heap, int sqlstate, const char *detail)
{
	ereport(ERROR,
			errcode(sqlstate),
			 errmsg("table \"%s.%s\" does not have the layout of an Iceberg JDBC catalog",
					heap->schema, heap->table),
			 errdetail_internal("%s", detail));
}

/* Requires an ordinary, permanent table. */
static void
check_kind(const HostedHeap *heap)
{
	if (heap->rel->rd_rel->relkind != RELKIND_RELATION)
		throw_bad_layout(heap, ERRCODE_WRONG_OBJECT_TYPE,
					"It is not a plain table.");
	if (heap->rel->rd_rel->relpersistence != RELPERSISTENCE_PERMANENT)
		throw_bad_layout(heap, ERRCODE_WRONG_OBJECT_TYPE,
					"It is temporary or unlogged.");
}

/* Looks up the named columns and checks that they have a string type. */
static void
find_columns(HostedHeap *heap, const char *const *names, int count)
{
	for (int i = 0; i < count; i++)
	{
		AttrNumber	attnum = get_attnum(RelationGetRelid(heap->rel), names[i]);
		Oid			type;

		heap->columns[i] = attnum;
		if (attnum == InvalidAttrNumber)
		{
			if (names == tables_columns && i == HOSTED_ICEBERG_TYPE)
				continue;
			throw_bad_layout(heap, ERRCODE_UNDEFINED_COLUMN,
						psprintf("It has no column \"%s\".", names[i]));
		}
		type = TupleDescAttr(RelationGetDescr(heap->rel),
							 attnum - 1)->atttypid;
		if (type != VARCHAROID && type != TEXTOID)
			throw_bad_layout(heap, ERRCODE_DATATYPE_MISMATCH,
						psprintf("Column \"%s\" has type %s, not character varying or text.",
								 names[i], format_type_be(type)));
	}
}

/*
 * Checks the primary key, on which all engines rely for uniqueness.  Like the
 * planner, do not use an index that may lack rows visible to our snapshots
 * (indcheckxmin).
 */
static void
find_key(HostedHeap *heap, const char *const *names)
{
	Relation	index;
	bool		is_key;

	list_free(RelationGetIndexList(heap->rel));
	heap->key_index = heap->rel->rd_pkindex;
	is_key = OidIsValid(heap->key_index);
	if (is_key)
	{
		index = index_open(heap->key_index, AccessShareLock);
		is_key = index->rd_index->indnkeyatts == HOSTED_KEY_COLUMNS;
		for (int i = 0; is_key && i < HOSTED_KEY_COLUMNS; i++)
			is_key = index->rd_index->indkey.values[i] == heap->columns[i];
		heap->index_ok = !index->rd_index->indcheckxmin ||
			TransactionIdPrecedes(HeapTupleHeaderGetXmin(index->rd_indextuple->t_data),
								  TransactionXmin);
		index_close(index, NoLock);
	}
	if (!is_key)
		throw_bad_layout(heap, ERRCODE_INVALID_TABLE_DEFINITION,
					psprintf("Its primary key is not (%s, %s, %s).",
							 names[0], names[1], names[2]));
}

/*
 * Checks that the server's owner could read the whole table with SQL.  Our
 * scans bypass both privileges and row-level security.
 */
static void
check_owner(const HostedHeap *heap, const LakeServerOptions *options)
{
	Oid			relid = RelationGetRelid(heap->rel);
	const char *detail = NULL;
	const char *hint = NULL;

	if (compat_namespace_aclcheck(RelationGetNamespace(heap->rel),
										options->owner, ACL_USAGE) != ACLCHECK_OK)
	{
		detail = "The owner lacks the USAGE privilege on the schema.";
		hint = "Grant USAGE on the schema to the owner.";
	}
	else if (pg_class_aclcheck(relid, options->owner,
							   ACL_SELECT) != ACLCHECK_OK)
	{
		detail = "The owner lacks the SELECT privilege on the table.";
		hint = "Grant SELECT on the table to the owner.";
	}
	else if (check_enable_rls(relid, options->owner, true) == RLS_ENABLED)
	{
		detail = "The owner is subject to row-level security on the table.";
		hint =
			"Give the owner the BYPASSRLS attribute, or disable row-level security on the table.";
	}
	if (detail == NULL)
		return;
	ereport(ERROR,
			errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			 errmsg("owner \"%s\" of the foreign server may not read table \"%s.%s\"",
					GetUserNameFromId(options->owner, false),
					heap->schema, heap->table),
			 errdetail_internal("%s", detail),
			 errhint("%s", hint));
}

/* Opens and verifies a catalog table.  Returns false if it does not exist. */
static bool
heap_open_checked(HostedHeap *heap, const LakeServerOptions *options,
				  const char *table)
{
	bool		is_tables = strcmp(table, TABLES) == 0;
	const char *const *names = is_tables ? tables_columns : properties_columns;

	memset(heap, 0, sizeof *heap);
	heap->schema = name_from_lake(options->catalog_schema);
	heap->table = table;
	heap->rel = open_heap(heap->schema, table);
	if (heap->rel == NULL)
		return false;
	check_kind(heap);
	check_owner(heap, options);
	find_columns(heap, names, is_tables ? HOSTED_COLUMNS : PROPERTIES_COLUMNS);
	find_key(heap, names);
	return true;
}

void
hosted_heap_open(HostedHeap *heap, const LakeServerOptions *options)
{
	if (!heap_open_checked(heap, options, TABLES))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_TABLE),
				 errmsg("catalog table \"%s.%s\" does not exist",
						heap->schema, TABLES),
				 errhint("Set the server's option catalog_schema to the schema of an Iceberg JDBC catalog."));
}

void
hosted_heap_close(HostedHeap *heap)
{
	relation_close(heap->rel, NoLock);
}

void
hosted_heap_check_privilege(const HostedHeap *heap, const LakeServerOptions *options,
							AclMode privilege)
{
	if (pg_class_aclcheck(RelationGetRelid(heap->rel), options->owner, privilege) != ACLCHECK_OK)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("owner \"%s\" of the foreign server may not modify table \"%s.%s\"",
						GetUserNameFromId(options->owner, false), heap->schema, heap->table),
				 errhint("Grant %s on the table to the owner.",
						 privilege == ACL_INSERT ? "INSERT" :
						 privilege == ACL_UPDATE ? "UPDATE" : "DELETE"));
}

/* Is this one of the extension's triggers?  They are meant for other engines and for restores. */
static bool
is_own_trigger(const Trigger *trigger)
{
	int			events = trigger->tgtype & TRIGGER_TYPE_EVENT_MASK;

	if (events == TRIGGER_TYPE_DELETE)
		return strcmp(trigger->tgname, "lakefdw_guard_entry") == 0;

	/* Our insertions fire this one, so it must not have another role's code. */
	return events == TRIGGER_TYPE_INSERT && trigger->tgqual == NULL &&
		get_func_namespace(trigger->tgfoid) == get_namespace_oid(PRIVATE_SCHEMA, false) &&
		strcmp(get_func_name(trigger->tgfoid), "lakefdw_admit_entry") == 0;
}

/*
 * Returns why we cannot write to a table, or NULL.  CatalogTupleUpdate() maintains only simple
 * indexes, and checks no constraint.  Triggers and partition keys need not even be the code of
 * the table's owner, so there is no role that could safely run them.
 */
static const char *
find_obstacle(Relation rel)
{
	const TupleConstr *constraints = RelationGetDescr(rel)->constr;
	const char *reason = NULL;
	ListCell   *cell;

	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
	{
		if (!is_own_trigger(&rel->trigdesc->triggers[i]))
			return "it has triggers";
	}
	if (rel->rd_rules != NULL)
		return "it has rules";
	if (rel->rd_rel->relispartition)
		return "it is a partition";
	if (constraints != NULL && (constraints->num_check > 0 || constraints->has_generated_stored))
		return "it has check constraints or generated columns";
	foreach(cell, RelationGetIndexList(rel))
	{
		Relation	index = index_open(lfirst_oid(cell), AccessShareLock);

		if (!heap_attisnull(index->rd_indextuple, Anum_pg_index_indexprs, NULL) ||
			!heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL) ||
			index->rd_index->indisexclusion || !index->rd_index->indimmediate)
			reason =
				psprintf("its index \"%s\" is a partial, expression, exclusion or deferrable index",
						 RelationGetRelationName(index));
		index_close(index, AccessShareLock);
	}
	return reason;
}

/* Could a write to a table without obstacles still run code that its owner has chosen? */
static bool
has_code(Relation rel, bool inserts)
{
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);

		if (column->atttypid >= FirstNormalObjectId || (inserts && column->atthasdef))
			return true;
	}
	return inserts && rel->rd_rel->relforcerowsecurity;
}

/* Such code runs as the user or the owner, whichever has only privileges that the other has too. */
SavedIdentity
hosted_heap_begin_write(const HostedHeap *heap, const LakeServerOptions *options,
						AclMode privilege)
{
	const char *obstacle;
	SavedIdentity caller;

	LockRelationOid(RelationGetRelid(heap->rel), RowExclusiveLock);
	hosted_heap_check_privilege(heap, options, privilege);
	obstacle = find_obstacle(heap->rel);
	if (obstacle != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot modify catalog table \"%s.%s\": %s",
					   heap->schema, heap->table, obstacle));
	caller = identity_reduce(heap->rel->rd_rel->relowner);
	if (!compat_can_act_as(heap->rel->rd_rel->relowner, GetUserId()) &&
		has_code(heap->rel, privilege == ACL_INSERT))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to modify catalog table \"%s.%s\"",
					   heap->schema, heap->table),
				errdetail("It belongs to another role, and has a default, a user-defined type or forced row-level security."));
	return caller;
}

/* ---- reading rows ---- */

SysScanDesc
hosted_heap_scan(const HostedHeap *heap, Snapshot snapshot,
				 const char *const *values, int count)
{
	ScanKeyData keys[HOSTED_KEY_COLUMNS];

	for (int i = 0; i < count; i++)
	{
		AttrNumber	attnum = heap->columns[i];

		ScanKeyInit(&keys[i], attnum, BTEqualStrategyNumber, F_TEXTEQ,
					CStringGetTextDatum(name_from_lake(values[i])));
		keys[i].sk_collation = TupleDescAttr(RelationGetDescr(heap->rel),
											 attnum - 1)->attcollation;
	}
	return systable_beginscan(heap->rel, heap->key_index, heap->index_ok,
							  snapshot, count, keys);
}

const char *
hosted_heap_text(const HostedHeap *heap, HeapTuple tuple, int column)
{
	Datum		datum = (Datum) 0;
	bool		is_null = true;

	if (heap->columns[column] != InvalidAttrNumber)
		datum = heap_getattr(tuple, heap->columns[column],
							 RelationGetDescr(heap->rel), &is_null);
	if (is_null)
		return NULL;
	return name_to_lake(TextDatumGetCString(datum));
}

void
hosted_heap_entry(const HostedHeap *heap, HeapTuple tuple, CatalogEntry *row)
{
	row->ident.name_space = hosted_heap_text(heap, tuple, HOSTED_TABLE_NAMESPACE);
	row->ident.name = hosted_heap_text(heap, tuple, HOSTED_TABLE_NAME);
	row->type = hosted_heap_text(heap, tuple, HOSTED_ICEBERG_TYPE);
	if (row->type == NULL)
		row->type = "TABLE";
	row->location = hosted_heap_text(heap, tuple, HOSTED_METADATA_LOCATION);
}

HeapTuple
hosted_catalog_find(const LakeServerOptions *options, TableIdent ident,
					Snapshot snapshot, CatalogEntry *row)
{
	const char *values[HOSTED_KEY_COLUMNS];
	HostedHeap	heap;
	SysScanDesc scan;
	HeapTuple	tuple;

	hosted_heap_open(&heap, options);
	values[HOSTED_CATALOG_NAME] = options->catalog_name;
	values[HOSTED_TABLE_NAMESPACE] = ident.name_space;
	values[HOSTED_TABLE_NAME] = ident.name;
	scan = hosted_heap_scan(&heap, snapshot, values, HOSTED_KEY_COLUMNS);
	tuple = heap_copytuple(systable_getnext(scan));
	if (tuple != NULL)
		hosted_heap_entry(&heap, tuple, row);
	systable_endscan(scan);
	hosted_heap_close(&heap);
	return tuple;
}

/* Is name_space equal to ancestor, or nested in it as "a.b" is in "a"? */
static bool
is_within(const char *name_space, const char *ancestor)
{
	size_t		len = strlen(ancestor);

	return strncmp(name_space, ancestor, len) == 0 &&
		(name_space[len] == '\0' || name_space[len] == '.');
}

static int
compare_rows(const ListCell * a, const ListCell * b)
{
	const CatalogEntry *left = lfirst(a);
	const CatalogEntry *right = lfirst(b);
	int			order = strcmp(left->ident.name_space, right->ident.name_space);

	return order != 0 ? order : strcmp(left->ident.name, right->ident.name);
}

/* Returns the active snapshot, or NULL for the latest one, since maintenance has none. */
static Snapshot
current_snapshot(void)
{
	return ActiveSnapshotSet() ? GetActiveSnapshot() : NULL;
}

/* Does the namespace or one of its descendants have a property? */
static bool
has_property(const LakeServerOptions *options, const char *name_space)
{
	HostedHeap	heap;
	SysScanDesc scan;
	HeapTuple	tuple;
	bool		found = false;

	if (!heap_open_checked(&heap, options, PROPERTIES))
		return false;
	scan = hosted_heap_scan(&heap, current_snapshot(), &options->catalog_name, 1);
	while (!found && (tuple = systable_getnext(scan)) != NULL)
		found = is_within(hosted_heap_text(&heap, tuple, PROPERTY_NAMESPACE),
						  name_space);
	systable_endscan(scan);
	hosted_heap_close(&heap);
	return found;
}

List *
hosted_catalog_list(const LakeServerOptions *options, const char *name_space, bool is_sample,
					bool *exists)
{
	List	   *rows = NIL;
	HostedHeap	heap;
	SysScanDesc scan;
	HeapTuple	tuple;

	*exists = name_space == NULL;
	hosted_heap_open(&heap, options);
	scan = hosted_heap_scan(&heap, current_snapshot(), &options->catalog_name, 1);
	while (!(is_sample && list_length(rows) == CATALOG_SAMPLE_SIZE) &&
		   (tuple = systable_getnext(scan)) != NULL)
	{
		CatalogEntry *row = palloc0(sizeof *row);

		CHECK_FOR_INTERRUPTS();
		hosted_heap_entry(&heap, tuple, row);
		if (name_space != NULL && is_within(row->ident.name_space, name_space))
			*exists = true;
		if (name_space == NULL || strcmp(row->ident.name_space, name_space) == 0)
			rows = lappend(rows, row);
	}
	systable_endscan(scan);
	hosted_heap_close(&heap);
	if (!*exists)
		*exists = has_property(options, name_space);
	list_sort(rows, compare_rows);
	return rows;
}

/* ---- checking rows ---- */

void
hosted_table_check(const LakeServerOptions *options, const CatalogEntry *row)
{
	const char *name = psprintf("%s.%s", name_from_lake(row->ident.name_space),
								name_from_lake(row->ident.name));

	if (strcmp(row->type, "VIEW") == 0)
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("\"%s\" is an Iceberg view, not a table", name),
				 errhint("Views of other engines are listed by lake.tables, but cannot be read."));
	if (strcmp(row->type, "TABLE") != 0)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("\"%s\" has iceberg_type \"%s\", which is not supported",
						name, name_from_lake(row->type)));
	if (row->location == NULL || row->location[0] == '\0')
		ereport(ERROR,
				errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("lake table \"%s\" has no metadata_location in catalog \"%s\" of schema \"%s\"",
						name, name_from_lake(options->catalog_name),
						name_from_lake(options->catalog_schema)),
				 errhint("Delete the row from iceberg_tables, then add it again with lake.register_table."));
}

/* ---- inserting rows ---- */

typedef struct InsertColumn
{
	const char *name;
	const char *value;			/* UTF-8 */
} InsertColumn;

/*
 * Builds INSERT ... ON CONFLICT DO NOTHING.  SQL text would name the table, and the
 * owner of the schema can give that name to another one in spite of our lock.
 */
static Query *
make_insert(Relation rel, const InsertColumn *columns, int count)
{
	ParseState *pstate = make_parsestate(NULL);
	Query	   *query = makeNode(Query);

	(void) addRangeTableEntryForRelation(pstate, rel, RowExclusiveLock, NULL, false, false);
	compat_set_range_table(query, pstate);
	compat_set_query_user(query, rel->rd_rel->relowner);
	query->commandType = CMD_INSERT;
	query->canSetTag = true;
	query->resultRelation = 1;
	query->jointree = makeFromExpr(NIL, NULL);
	query->onConflict = makeNode(OnConflictExpr);
	query->onConflict->action = ONCONFLICT_NOTHING;
	for (int i = 0; i < count; i++)
	{
		AttrNumber	attnum = get_attnum(RelationGetRelid(rel), columns[i].name);
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
		Node	   *value =
			(Node *) makeConst(TEXTOID, -1, DEFAULT_COLLATION_OID, -1,
							   CStringGetTextDatum(name_from_lake(columns[i].value)), false, false);

		value = coerce_to_target_type(pstate, value, TEXTOID, column->atttypid, column->atttypmod,
									  COERCION_ASSIGNMENT, COERCE_IMPLICIT_CAST, -1);
		query->targetList = lappend(query->targetList,
									makeTargetEntry((Expr *) value, attnum, NULL, false));
	}
	return query;
}

/* Inserts a row.  Returns false if its key exists. */
static bool
insert_row(const HostedHeap *heap, const LakeServerOptions *options,
		   const InsertColumn *columns, int count)
{
	SavedIdentity caller = hosted_heap_begin_write(heap, options, ACL_INSERT);
	bool		was_inserting = hosted_catalog_is_inserting;
	volatile bool is_new = false;

	PG_TRY();
	{
		hosted_catalog_is_inserting = true;
		is_new = sql_text_run(&(SqlText) {"INSERT"},
							  (Node *) make_insert(heap->rel, columns, count),
							  NULL, None_Receiver) > 0;
	}
	PG_FINALLY();
	{
		hosted_catalog_is_inserting = was_inserting;
	}
	PG_END_TRY();
	identity_restore(&caller);
	CommandCounterIncrement();
	return is_new;
}

/* Inserts a namespace property.  Returns false if it is already set. */
static bool
insert_property(const HostedHeap *heap, const LakeServerOptions *options,
				const char *name_space, const char *key, const char *value)
{
	return insert_row(heap, options, (InsertColumn[])
					  {
						  {properties_columns[PROPERTY_CATALOG_NAME],
						  options->catalog_name},
						  {properties_columns[PROPERTY_NAMESPACE], name_space},
						  {properties_columns[PROPERTY_KEY], key},
						  {properties_columns[PROPERTY_VALUE], value}
					  }, PROPERTIES_COLUMNS);
}

/*
 * Marks a namespace as existing, as Iceberg's JdbcCatalog does, unless it
 * already has a property.
 */
static void
insert_namespace(const LakeServerOptions *options, const char *name_space)
{
	HostedHeap	heap;
	SysScanDesc scan;
	const char *values[2];
	bool		has_properties;

	if (!heap_open_checked(&heap, options, PROPERTIES))
		return;
	values[PROPERTY_CATALOG_NAME] = options->catalog_name;
	values[PROPERTY_NAMESPACE] = name_space;
	scan = hosted_heap_scan(&heap, current_snapshot(), values, 2);
	has_properties = systable_getnext(scan) != NULL;
	systable_endscan(scan);
	if (!has_properties)
		insert_property(&heap, options, name_space, EXISTS_KEY, "true");
	hosted_heap_close(&heap);
}

static void
open_properties(HostedHeap *heap, const LakeServerOptions *options)
{
	if (!heap_open_checked(heap, options, PROPERTIES))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_TABLE),
				 errmsg("catalog table \"%s.%s\" does not exist",
						name_from_lake(options->catalog_schema), PROPERTIES),
				 errhint("In this catalog, a namespace is created implicitly with its first table."));
}

List *
hosted_catalog_properties(const LakeServerOptions *options, const char *name_space)
{
	const char *values[] = {options->catalog_name, name_space};
	List	   *pairs = NIL;
	HostedHeap	heap;
	SysScanDesc scan;
	HeapTuple	tuple;

	if (!heap_open_checked(&heap, options, PROPERTIES))
		return NIL;
	scan = hosted_heap_scan(&heap, NULL, values, lengthof(values));
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		KeyValue	pair = {
			hosted_heap_text(&heap, tuple, PROPERTY_KEY),
			hosted_heap_text(&heap, tuple, PROPERTY_VALUE)
		};

		if (pair.value != NULL && strcmp(pair.key, EXISTS_KEY) != 0)
			pairs = lappend_copy(pairs, pair);
	}
	systable_endscan(scan);
	hosted_heap_close(&heap);
	return pairs;
}

bool
hosted_catalog_set_property(const LakeServerOptions *options, const char *name_space, KeyValue pair)
{
	const char *values[] = {options->catalog_name, name_space, pair.key};
	bool		existed = false;
	HostedHeap	heap;
	SysScanDesc scan;
	HeapTuple	tuple;

	open_properties(&heap, options);
	scan = hosted_heap_scan(&heap, NULL, values, lengthof(values) - (pair.key == NULL));
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		SavedIdentity caller = hosted_heap_begin_write(&heap, options, ACL_DELETE);

		CatalogTupleDelete(heap.rel, &tuple->t_self);
		identity_restore(&caller);
		existed = true;
	}
	systable_endscan(scan);
	CommandCounterIncrement();
	if (pair.value != NULL)
		insert_property(&heap, options, name_space, pair.key, pair.value);
	hosted_heap_close(&heap);
	return existed;
}

bool
hosted_catalog_create_namespace(const LakeServerOptions *options,
								const char *name_space, int count,
								const KeyValue *properties)
{
	HostedHeap	heap;
	bool		exists;

	(void) hosted_catalog_list(options, name_space, false, &exists);
	open_properties(&heap, options);
	/* The primary key detects concurrent creation of the namespace. */
	exists = exists ||
		!insert_property(&heap, options, name_space, EXISTS_KEY, "true");
	for (int i = 0; !exists && i < count; i++)
	{
		if (strcmp(properties[i].key, EXISTS_KEY) != 0)
			insert_property(&heap, options, name_space, properties[i].key,
							properties[i].value);
	}
	hosted_heap_close(&heap);
	return !exists;
}

bool
hosted_catalog_insert(const LakeServerOptions *options,
					  const CatalogEntry *row)
{
	HostedHeap	heap;
	bool		is_new;
	const InsertColumn columns[] = {
		{tables_columns[HOSTED_CATALOG_NAME], options->catalog_name},
		{tables_columns[HOSTED_TABLE_NAMESPACE], row->ident.name_space},
		{tables_columns[HOSTED_TABLE_NAME], row->ident.name},
		{tables_columns[HOSTED_METADATA_LOCATION], row->location},
		{tables_columns[HOSTED_ICEBERG_TYPE], row->type}
	};

	hosted_heap_open(&heap, options);
	/* Only layout V1 has the last column. */
	is_new = insert_row(&heap, options, columns, lengthof(columns) -
						(heap.columns[HOSTED_ICEBERG_TYPE] == InvalidAttrNumber));
	hosted_heap_close(&heap);
	if (is_new)
		insert_namespace(options, row->ident.name_space);
	return is_new;
}
