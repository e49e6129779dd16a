/*
 * The version and the tables of the extension in the current database.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/heaptoast.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "catalog/pg_extension.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "nodes/execnodes.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/relcache_listener.h"

#define UPDATE_HINT "Run ALTER EXTENSION lakefdw UPDATE."

/* Returns a number that orders versions, or 0.  A patch release changes no SQL object. */
static int
version_number(const char *version)
{
	int			major;
	int			minor;

	return sscanf(version, "%3d.%3d", &major, &minor) == 2 ? major * 1000 + minor : 0;
}

const char *
extension_version(void)
{
	Relation	rel = table_open(ExtensionRelationId, AccessShareLock);
	HeapTuple	tuple = get_catalog_object_by_oid(rel, Anum_pg_extension_oid,
												  get_extension_oid("lakefdw", true));
	const char *version = "";
	bool		is_null;

	if (HeapTupleIsValid(tuple))
		version = TextDatumGetCString(heap_getattr(tuple, Anum_pg_extension_extversion,
												   RelationGetDescr(rel), &is_null));
	table_close(rel, AccessShareLock);

	/* The test suites install the newest objects as version "test". */
	return strcmp(version, "test") == 0 ? LAKE_VERSION : version;
}

static bool is_known_supported = false;

/* pg_extension has no invalidations, but an update that matters changes some function. */
static void
forget_version(Datum arg, int cache, uint32 hash)
{
	is_known_supported = false;
}

bool
extension_is_supported(void)
{
	static bool has_callback = false;

	if (is_known_supported)
		return true;
	if (!has_callback)
		CacheRegisterSyscacheCallback(PROCOID, forget_version, (Datum) 0);
	has_callback = true;
	is_known_supported = version_number(extension_version()) == version_number(LAKE_VERSION);
	return is_known_supported;
}

void
extension_check_library(void)
{
	const char *version = extension_version();

	if (version_number(version) > version_number(LAKE_VERSION))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("version %s of extension \"lakefdw\" is newer than the loaded library, %s",
					   version, LAKE_VERSION),
				errhint("Install the new library.  Then restart the server, or reconnect if the library is not preloaded."));
}

void
extension_check_version(void)
{
	if (extension_is_supported() || creating_extension || IsBinaryUpgrade)
		return;
	extension_check_library();
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("extension \"lakefdw\" is too old for its library, %s", LAKE_VERSION),
			errhint(UPDATE_HINT));
}

void
extension_check_dump(const char *version)
{
	if (version_number(version) > version_number(extension_version()))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot use a dump of lakefdw %s with version %s",
					   version, extension_version()),
				errhint("Install that version or a later one, and restore the dump into a new database."));
}

bool
extension_has_table(Oid relid)
{
	Oid			extension = get_extension_oid("lakefdw", true);

	return OidIsValid(extension) &&
		(getExtensionOfObject(RelationRelationId, relid) == extension ||
		 get_rel_namespace(relid) == get_namespace_oid(PRIVATE_SCHEMA, true));
}

/* The tables that are known to be members.  Every query on a lake table opens several. */
static Oid	known_members[16];

/* Relcache invalidation callback */
static void
forget_member(Datum arg, Oid relid)
{
	for (int i = 0; i < lengthof(known_members); i++)
	{
		if (!OidIsValid(relid) || known_members[i] == relid)
			known_members[i] = InvalidOid;
	}
}

static bool
is_member(Oid relid)
{
	static bool has_callback = false;
	static int	oldest = 0;

	for (int i = 0; i < lengthof(known_members); i++)
	{
		if (known_members[i] == relid)
			return true;
	}
	if (!has_callback)
		relcache_listen(forget_member);
	has_callback = true;
	if (getExtensionOfObject(RelationRelationId, relid) != get_extension_oid("lakefdw", false))
		return false;
	known_members[oldest] = relid;
	oldest = (oldest + 1) % lengthof(known_members);
	return true;
}

static Relation
open_member(const char *schema, const char *name, LOCKMODE mode)
{
	Oid			relid = get_relname_relid(name, get_namespace_oid(schema, true));

	if (!OidIsValid(relid))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_TABLE),
				errmsg("table \"%s.%s\" does not exist", schema, name),
				errhint(UPDATE_HINT));

	/*
	 * Callers trust the table's columns and contents, but the owner of the
	 * schema can rename it and create another table under the same name.
	 */
	if (!is_member(relid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("table \"%s.%s\" is not a member of extension \"lakefdw\"",
					   schema, name));
	return table_open(relid, mode);
}

Relation
extension_table_open(const char *name, LOCKMODE mode)
{
	return open_member("lake", name, mode);
}

Relation
private_table_open(const char *name, LOCKMODE mode)
{
	return open_member(PRIVATE_SCHEMA, name, mode);
}

List *
extension_table_find(Relation rel, const char *index_name, const char *value)
{
	Relation	index = index_open(get_relname_relid(index_name, RelationGetNamespace(rel)),
								   AccessShareLock);
	List	   *rows = NIL;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	row;

	ScanKeyInit(&key, index->rd_index->indkey.values[0], BTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(value));
	PushActiveSnapshot(GetCatalogSnapshot(RelationRelationId));
	scan = systable_beginscan_ordered(rel, index, SnapshotSelf, 1, &key);
	while ((row = systable_getnext_ordered(scan, ForwardScanDirection)) != NULL)
		rows = lappend(rows, toast_flatten_tuple(row, RelationGetDescr(rel)));
	systable_endscan_ordered(scan);
	PopActiveSnapshot();
	index_close(index, AccessShareLock);
	return rows;
}

void
extension_table_insert(Relation rel, HeapTuple tuple, int options)
{
	CatalogIndexState indexes = CatalogOpenIndexes(rel);

	/* TOAST needs a snapshot, which maintenance does not have. */
	PushActiveSnapshot(GetCatalogSnapshot(RelationRelationId));
	heap_insert(rel, tuple, GetCurrentCommandId(true), options | HEAP_INSERT_NO_LOGICAL, NULL);
	PopActiveSnapshot();
	for (int i = 0; i < indexes->ri_NumIndices; i++)
	{
		IndexInfo  *info = indexes->ri_IndexRelationInfo[i];
		Datum		values[INDEX_MAX_KEYS];
		bool		nulls[INDEX_MAX_KEYS];

		if (info->ii_Expressions != NIL)
			elog(ERROR, "table \"%s\" has an expression index", RelationGetRelationName(rel));
		for (int j = 0; j < info->ii_NumIndexAttrs; j++)
			values[j] = heap_getattr(tuple, info->ii_IndexAttrNumbers[j], RelationGetDescr(rel),
									 &nulls[j]);
		if (info->ii_ReadyForInserts)
			(void) index_insert(indexes->ri_IndexRelationDescs[i], values, nulls, &tuple->t_self,
								rel,
								info->ii_Unique ? UNIQUE_CHECK_YES : UNIQUE_CHECK_NO, false, info);
	}
	CatalogCloseIndexes(indexes);
}

/*
 * There is no counterpart of HEAP_INSERT_NO_LOGICAL, but a deletion is not published
 * unless the old row was logged, which depends on the replica identity.
 */
static bool
delete_unpublished(Relation rel, ItemPointer tid, bool wait, bool is_moved)
{
	char		identity = rel->rd_rel->relreplident;
	volatile bool is_deleted = true;

	PG_TRY();
	{
		rel->rd_rel->relreplident = REPLICA_IDENTITY_NOTHING;
		if (wait)
			simple_heap_delete(rel, tid);
		else
			is_deleted = compat_try_delete(rel, tid, InvalidSnapshot, is_moved);
	}
	PG_FINALLY();
	{
		rel->rd_rel->relreplident = identity;
	}
	PG_END_TRY();
	return is_deleted;
}

void
extension_table_delete(Relation rel, ItemPointer tid)
{
	(void) delete_unpublished(rel, tid, true, false);
}

bool
extension_table_try_delete(Relation rel, ItemPointer tid)
{
	return delete_unpublished(rel, tid, false, false);
}

bool
try_move_row_out(Relation rel, ItemPointer tid)
{
	return delete_unpublished(rel, tid, false, true);
}

void
extension_table_rename_server(Relation rel, const char *from, const char *to)
{
	int			column = 1;
	Datum		value = DirectFunctionCall1(namein, CStringGetDatum(to == NULL ? "" : to));
	bool		is_null = false;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&key, column, BTEqualStrategyNumber, F_NAMEEQ, CStringGetDatum(from));
	scan = systable_beginscan(rel, InvalidOid, false, NULL, 1, &key);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		HeapTuple	copy = heap_modify_tuple_by_cols(tuple, RelationGetDescr(rel),
													 1, &column, &value, &is_null);

		extension_table_delete(rel, &tuple->t_self);
		if (to != NULL)
			extension_table_insert(rel, copy, 0);
		heap_freetuple(copy);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
}
