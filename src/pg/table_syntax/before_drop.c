/*
 * Saving the definitions of managed tables while a DROP command removes them.
 *
 * An event trigger runs too late to deparse a definition.  So does the hook for the table itself,
 * because its defaults, constraints, triggers and sequences are deleted first.  We therefore save
 * the definition when the first of its parts is about to go, in case the table follows.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_trigger.h"
#include "foreign/foreign.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/ddl/ddl_event.h"
#include "pg/definition/saved.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/replica.h"
#include "pg/table_syntax/before_drop.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

typedef struct SavedTable
{
	Oid			relid;

	/*
	 * These identify the DROP command.  After one that dropped only a part or
	 * was rolled back, the definition can change again.
	 */
	CommandId	command;
	SubTransactionId subtransaction;
	DroppedTable table;			/* name is NULL if it cannot be undropped */
	MemoryContextCallback callback;
} SavedTable;

bool		before_drop_is_active = false;

/* SavedTables, newest first, in TopTransactionContext */
static List *saved_tables = NIL;

static void
forget_tables(void *arg)
{
	saved_tables = NIL;
}

static SavedTable *
find_saved(Oid relid)
{
	foreach_ptr(SavedTable, saved, saved_tables)
	{
		if (saved->relid == relid && saved->command == GetActiveSnapshot()->curcid &&
			saved->subtransaction == GetCurrentSubTransactionId())
			return saved;
	}
	return NULL;
}

DroppedTable *
before_drop_find(Oid relid)
{
	SavedTable *saved = find_saved(relid);

	return saved == NULL || saved->table.name == NULL ? NULL : &saved->table;
}

/* Returns the relation that an object is or belongs to, or InvalidOid. */
static Oid
table_of(Oid class_id, Oid object_id)
{
	HeapTuple	row;
	Oid			relid;
	int32		attnum;

	switch (class_id)
	{
		case AttrDefaultRelationId:
			return GetAttrDefaultColumnAddress(object_id).objectId;
		case ConstraintRelationId:
			return GetSysCacheOid1(CONSTROID, Anum_pg_constraint_conrelid,
								   ObjectIdGetDatum(object_id));
		case TriggerRelationId:
			row = system_row(TriggerRelationId, TriggerOidIndexId, object_id, NULL);
			return row == NULL ? InvalidOid : ((Form_pg_trigger) GETSTRUCT(row))->tgrelid;
		case RelationRelationId:
			if (get_rel_relkind(object_id) == RELKIND_SEQUENCE &&
				(sequenceIsOwned(object_id, DEPENDENCY_AUTO, &relid, &attnum) ||
				 sequenceIsOwned(object_id, DEPENDENCY_INTERNAL, &relid, &attnum)))
				return relid;
			return object_id;
		default:
			return InvalidOid;
	}
}

/* lake_try callback: fills a SavedTable. */
static void
read_definition(void *arg)
{
	SavedTable *saved = arg;
	LakeTableOptions identity;
	MemoryContext caller;
	Datum		script;
	Datum		options;
	bool		is_null;

	options_parse_identity(GetForeignTable(saved->relid)->options, &identity);
	identity.relid = saved->relid;
	if (!managed_is_recorded(&identity) || replica_table.is_replica(saved->relid))
		return;
	script = definition_save(saved->relid);
	options = SysCacheGetAttr(FOREIGNTABLEREL, system_cached_row(FOREIGNTABLEREL, saved->relid),
							  Anum_pg_foreign_table_ftoptions, &is_null);
	caller = MemoryContextSwitchTo(TopTransactionContext);
	saved->table.options = PointerGetDatum(PG_DETOAST_DATUM_COPY(options));
	saved->table.script = PointerGetDatum(PG_DETOAST_DATUM_COPY(script));
	saved->table.owner = relation_owner(saved->relid);
	saved->table.schema = get_namespace_name(get_rel_namespace(saved->relid));
	saved->table.name = get_rel_name(saved->relid);
	MemoryContextSwitchTo(caller);
}

/* An error must not prevent the drop.  The command may be dropping our own tables too. */
static void
save_table(Oid relid)
{
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext, "table definition",
											   ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	SavedTable *saved = palloc(sizeof *saved);
	const ErrorData *error;

	*saved = (SavedTable) {relid, GetActiveSnapshot()->curcid, GetCurrentSubTransactionId()};
	saved->callback.func = forget_tables;
	MemoryContextRegisterResetCallback(TopTransactionContext, &saved->callback);
	saved_tables = lcons(saved, saved_tables);
	MemoryContextSwitchTo(work);
	if ((error = lake_try(read_definition, saved)) != NULL)
		ereport(LOG, errmsg("could not save the definition of table \"%s\" for undropping: %s",
							get_rel_name(relid), error->message));
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(work);
}

void
before_drop_object(Oid class_id, Oid object_id, int sub_id, int flags)
{
	Oid			relid;

	if (!before_drop_is_active || (flags & PERFORM_DELETION_INTERNAL) != 0 || !ActiveSnapshotSet())
		return;
	relid = table_of(class_id, object_id);
	if (!is_lake_foreign_table(relid) || find_saved(relid) != NULL)
		return;
	ddl_protect_main(relid == object_id && sub_id == 0 ? "drop" : "alter", get_rel_name(relid));
	LockRelationOid(relid, AccessShareLock);
	save_table(relid);
}
