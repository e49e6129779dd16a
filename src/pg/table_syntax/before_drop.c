/*
 * Saving the definitions of managed tables while a DROP command removes them.
 *
 * An event trigger runs too late to deparse a definition.  So does the hook for the table itself,
 * because its defaults, constraints, triggers and sequences are deleted first.  We therefore save
 * the definition when the first of its parts is about to go, in case the table follows.
 *
 * Dropping a table discards its uncommitted changes, and the committed rows need not fit a
 * definition that has changed since.  So we also save that before a transaction first alters it.
 * If the table remains, COMMIT stores that definition, to which a rollback can then return.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/relation.h"
#include "access/reloptions.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_enum.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "commands/tablecmds.h"
#include "foreign/fdwapi.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/registry.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/definition/saved.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/replica.h"
#include "pg/table_syntax/before_drop.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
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
	bool		is_committed;	/* did it have its committed columns? */
	List	   *objects;		/* ObjectAddresses that the script names */
	MemoryContextCallback callback;
} SavedTable;

bool		before_drop_is_active = false;

/* SavedTables, newest first.  Each is in the CurTransactionContext of its command. */
static List *saved_tables = NIL;

static void
forget_table(void *saved)
{
	saved_tables = list_delete_ptr(saved_tables, saved);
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

static const SavedTable *
find_oldest(Oid relid)
{
	const SavedTable *oldest = NULL;

	foreach_ptr(const SavedTable, saved, saved_tables)
	{
		if (saved->relid == relid)
			oldest = saved;
	}
	return oldest;
}

/* Has this transaction written one of the rows that system_scan() finds? */
static bool
has_written(Oid catalog, Oid index, AttrNumber column, Oid oid)
{
	SysScanDesc scan = system_scan(catalog, index, column, oid, NULL);
	bool		found = false;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
		found |= TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data));
	return found;
}

/*
 * Has it altered one of these objects, or one that they depend on, such as their schema?  Saved
 * text could then name another object, and the committed rows need not fit their types.
 */
static bool
has_altered(const List *objects, ObjectAddresses *seen)
{
	check_stack_depth();
	foreach_ptr(const ObjectAddress, object, objects)
	{
		Oid			class = object->classId;
		Oid			id = object->objectId;
		Oid			composite = class == TypeRelationId ? get_typ_typrelid(id) : InvalidOid;

		if (!is_objectclass_supported(class) || object_address_present(object, seen))
			continue;
		add_exact_object_address(object, seen);
		if (has_written(class, get_object_oid_index(class), get_object_attnum_oid(class), id) ||
			has_altered(object_dependencies(class, id), seen))
			return true;
		if (class == TypeRelationId &&
			(has_written(EnumRelationId, EnumTypIdLabelIndexId, Anum_pg_enum_enumtypid, id) ||
			 has_written(ConstraintRelationId, ConstraintTypidIndexId,
						 Anum_pg_constraint_contypid, id)))
			return true;
		if (OidIsValid(composite) &&
			(has_written(AttributeRelationId, AttributeRelidNumIndexId,
						 Anum_pg_attribute_attrelid, composite) ||
			 has_altered(object_dependencies(RelationRelationId, composite), seen)))
			return true;
	}
	return false;
}

/* Returns a table with its last name and its first definition, or NULL if that is unusable. */
static DroppedTable *
as_committed(const SavedTable *first, const DroppedTable *last)
{
	DroppedTable *table;
	List	   *options;

	/* A new owner must not get code that was removed before the transfer. */
	if (last == NULL || !first->is_committed || first->table.owner != last->owner ||
		has_altered(first->objects, new_object_addresses()))
		return NULL;
	options = untransformRelOptions(first->table.options);
	foreach_node(DefElem, option, untransformRelOptions(last->options))
	{
		const char *name = option->defname;

		/* A merge gives a clone another lake table. */
		if (strcmp(name, "table_uuid") == 0 &&
			!strings_equal(ddl_get_option(options, name), strVal(option->arg)))
			return NULL;

		/* The files are queued under the last name. */
		if (strcmp(name, "namespace") == 0 || strcmp(name, "table") == 0)
			options = ddl_with_option(options, name, strVal(option->arg));
	}
	table = palloc(sizeof *table);
	*table = *last;
	table->script = first->table.script;
	table->options = transformRelOptions((Datum) 0, options, NULL, NULL, false, false);
	return table;
}

DroppedTable *
before_drop_find_committed(Oid relid)
{
	return as_committed(find_oldest(relid), before_drop_find(relid));
}

static bool
is_new_table(Oid relid)
{
	Relation	rel = relation_open(relid, NoLock);
	bool		is_new = rel->rd_createSubid != InvalidSubTransactionId;

	relation_close(rel, NoLock);
	return is_new;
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
	LakeServerOptions server;
	const PendingTable *log;
	MemoryContext caller;
	List	   *objects;
	Datum		script;
	Datum		options;
	bool		is_null;

	options_parse_identity(GetForeignTable(saved->relid)->options, &identity);
	identity.relid = saved->relid;
	if (!managed_is_recorded(&identity) || replica_table.is_replica(saved->relid))
		return;
	options_get_server(GetForeignServerIdByRelId(saved->relid), &server);
	log = pending_find_key(lake_table_key(&server, &identity));
	script = definition_save(saved->relid, &objects);
	options = SysCacheGetAttr(FOREIGNTABLEREL, system_cached_row(FOREIGNTABLEREL, saved->relid),
							  Anum_pg_foreign_table_ftoptions, &is_null);
	caller = MemoryContextSwitchTo(GetMemoryChunkContext(saved));
	saved->table.options = PointerGetDatum(PG_DETOAST_DATUM_COPY(options));
	saved->table.script = PointerGetDatum(PG_DETOAST_DATUM_COPY(script));
	saved->table.owner = relation_owner(saved->relid);
	saved->table.schema = get_namespace_name(get_rel_namespace(saved->relid));
	saved->table.name = get_rel_name(saved->relid);
	foreach_ptr(const ObjectAddress, object, objects)
		saved->objects = lappend_copy(saved->objects, *object);
	saved->is_committed = !is_new_table(saved->relid) && (log == NULL || !log->link.is_evolved);
	MemoryContextSwitchTo(caller);
}

DroppedTable *
before_drop_describe(Oid relid, bool has_changes)
{
	const SavedTable *first = find_oldest(relid);
	SavedTable *now = palloc0(sizeof *now);

	now->relid = relid;
	read_definition(now);
	if (now->table.name == NULL)
		return NULL;
	return has_changes ? as_committed(first != NULL ? first : now, &now->table) : &now->table;
}

/* An error must not prevent the drop.  The command may be dropping our own tables too. */
static void
save_table(Oid relid, CommandId command)
{
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext, "table definition",
											   ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	SavedTable *saved = MemoryContextAlloc(CurTransactionContext, sizeof *saved);
	const ErrorData *error;

	*saved = (SavedTable) {relid, command, GetCurrentSubTransactionId()};
	saved->callback.func = forget_table;
	saved->callback.arg = saved;
	MemoryContextRegisterResetCallback(CurTransactionContext, &saved->callback);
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
	save_table(relid, GetActiveSnapshot()->curcid);
}

void
before_drop_note_table(Oid relid)
{
	if (find_oldest(relid) == NULL && !is_new_table(relid))
		save_table(relid, InvalidCommandId);
}

void
before_drop_note_undropped(Oid relid)
{
	SavedTable *saved;

	save_table(relid, InvalidCommandId);
	saved = linitial(saved_tables);
	saved->is_committed = saved->table.name != NULL;
}

/* mode is the command's own lock, since upgrading a weaker one could deadlock. */
static void
save_before_change(const RangeVar *name, LOCKMODE mode)
{
	Oid			root = RangeVarGetRelid(name, NoLock, true);
	List	   *tables = list_make1_oid(root);

	if (!OidIsValid(root))
		return;
	foreach_oid(relid, name->inh ? with_descendants(tables) : tables)
	{
		if (!is_lake_foreign_table(relid) || find_oldest(relid) != NULL ||
			!has_privs_of_role(GetUserId(), relation_owner(root)) ||
			!extension_is_supported() || replica_table.is_replica(relid))
			continue;
		LockRelationOid(root, mode);
		LockRelationOid(relid, AccessShareLock);
		if (is_lake_foreign_table(relid))
			before_drop_note_table(relid);
	}
}

void
before_drop_note_change(const Node *statement)
{
	const AlterTableStmt *alter = (const AlterTableStmt *) statement;
	const RenameStmt *rename = (const RenameStmt *) statement;

	if (IsA(statement, RenameStmt) && rename->relation != NULL && rename->subname != NULL)
		save_before_change(rename->relation, AccessExclusiveLock);
	else if (IsA(statement, AlterTableStmt))
	{
		LOCKMODE	mode = AlterTableGetLockLevel(alter->cmds);
		bool		affects_rows = false;

		foreach_node(AlterTableCmd, command, alter->cmds)
			affects_rows |= command->subtype == AT_ValidateConstraint ||
			(mode == AccessExclusiveLock && command->subtype != AT_DetachPartition);
		if (affects_rows)
			save_before_change(alter->relation, mode);
	}
}

/* ---- definitions that ALTER has replaced ---- */

static const char *
saved_uuid(const SavedTable *saved)
{
	return saved->table.name == NULL ? NULL :
		ddl_get_option(untransformRelOptions(saved->table.options), "table_uuid");
}

PastDefinition *
before_drop_find_replaced(Oid relid)
{
	const SavedTable *saved = find_oldest(relid);
	const char *uuid = saved == NULL ? NULL : past_definitions_uuid(relid);
	PastDefinition *past;
	const PendingTable *log;

	/* A merge gives a clone another lake table. */
	if (uuid == NULL || is_new_table(relid) ||
		(saved_uuid(saved) != NULL && strcmp(saved_uuid(saved), uuid) != 0))
		return NULL;
	log = pending_find_key(lake_relation_key(relid));
	past = palloc(sizeof *past);
	*past = (PastDefinition)
	{
		PG_INT64_MAX, log == NULL ? -1 : pending_base(log)->table->schema->id, saved->table.owner,
			saved->table.options, saved_uuid(saved) == NULL ? 0 : saved->table.script
	};
	return past;
}

/* Returns a time after that of all earlier commits, which no later one can precede. */
static int64
next_millisecond(void)
{
	pg_usleep(1000);
	return lake_now_ms();
}

void
before_drop_record_replaced(int64 time_ms)
{
	if (saved_tables == NIL || !extension_is_supported())
		return;
	foreach_ptr(const SavedTable, saved, saved_tables)
	{
		PastDefinition *past;

		if (!is_lake_foreign_table(saved->relid) || saved != find_oldest(saved->relid))
			continue;
		if (saved_uuid(saved) != NULL && past_definitions_uuid(saved->relid) == NULL)
			past_definitions_forget(saved_uuid(saved));

		/* A dump builds each definition in many steps. */
		if (session_restores_dump() || (past = before_drop_find_replaced(saved->relid)) == NULL)
			continue;
		if (time_ms == 0)
			time_ms = next_millisecond();
		past->replaced_ms = time_ms;
		past_definition_record(saved->relid, past);
	}
}
