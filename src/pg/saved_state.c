/*
 * Carrying the private tables through a dump and its restore.
 *
 * A dump has the rows of lake.saved_state.  Each holds the version of the extension, the kind of
 * state, and an entry: a JSON object with the text of each column.  A later version can therefore
 * add columns and kinds, and still restore the dumps of this one.  Never rename either.
 *
 * The owner of the database may dump and restore it, and can forge any entry.  So each kind has a
 * check of its own.  An entry that fails it is skipped with a warning, since an error would lose
 * all the others.
 *
 * Restored rows describe the files of the original database.  They can arrive before the row of
 * lake.catalog_identity that shows this one to be a copy, or without it.  So the transaction that
 * restores a row of any other table releases the catalog.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tableam.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_namespace.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "executor/spi.h"
#include "foreign/foreign.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "replication/logicalworker.h"
#include "rewrite/rewriteHandler.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/json.h"
#include "utils/jsonb.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"
#include "utils/varlena.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/hosted_catalog.h"
#include "pg/cleanup/holds.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/past_places.h"
#include "pg/config/option_value.h"
#include "pg/mirror/ddl/mirror_dump.h"
#include "pg/relation/seen_columns.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_dump_state);
PG_FUNCTION_INFO_V1(lakefdw_restore_state);
PG_FUNCTION_INFO_V1(lakefdw_admit_entry);

/* The columns of lake.saved_state */
enum
{
	STATE_VERSION,
	STATE_KIND,
	STATE_ENTRY,
	STATE_COLUMNS
};

/*
 * A row of this kind comes first, and gives even a dump without state a version.  If there are
 * tiered mirrors, its entry lists their tables.  A dump can lack that list.
 */
#define KIND_VERSION "version"

/* The entries of this kind have the columns of lake.mirror_dump, and no table. */
#define KIND_MIRROR "mirrors"

/* A kind whose entries are the rows of a private table */
typedef struct StateKind
{
	const char *name;
	const char *table;

	/*
	 * The relation on which a role needs SELECT to dump the rows.  Without
	 * catalog_identity, there is no dump at all.  The queue and the history
	 * can reveal values of other roles' tables, and a restore can do without.
	 */
	const char *guard_schema;
	const char *guard;

	/*
	 * These may change the row, or return false to skip it.  on_dump is
	 * optional.
	 */
	bool		(*on_dump) (TupleTableSlot *row);
	bool		(*on_restore) (TupleTableSlot *row);

	/*
	 * Is an entry skipped without a warning?  Its table or schema need not be
	 * in the dump, and without a record, synchronization leaves more out.
	 */
	bool		is_optional;
} StateKind;

/* ---- the checks of each kind ---- */

static int
column_index(const TupleTableSlot *row, const char *name)
{
	for (int i = 0; i < row->tts_nvalid; i++)
	{
		if (namestrcmp(&TupleDescAttr(row->tts_tupleDescriptor, i)->attname, name) == 0)
			return i;
	}
	elog(ERROR, "private table has no column \"%s\"", name);
}

/* Returns a column that is not null, as text. */
static char *
column_text(const TupleTableSlot *row, const char *name)
{
	int			i = column_index(row, name);
	Oid			function;
	bool		is_varlena;

	Assert(!row->tts_isnull[i]);
	getTypeOutputInfo(TupleDescAttr(row->tts_tupleDescriptor, i)->atttypid, &function, &is_varlena);
	return OidOutputFunctionCall(function, row->tts_values[i]);
}

static bool
is_superuser(TupleTableSlot *row)
{
	return superuser();
}

/* Restoring a dump's data has voided the placeholders that its schema created. */
static bool
dump_placeholder(TupleTableSlot *row)
{
	Datum	   *relid = &row->tts_values[column_index(row, "relid")];
	bool		is_void = OidIsValid(DatumGetObjectId(*relid)) && catalog_identity_has_dump();

	*relid = ObjectIdGetDatum(InvalidOid);
	return !is_void;
}

/*
 * A role may speak only for its own servers.  Whether those can access a directory is checked when
 * it matters.
 */
static bool
restore_directory(TupleTableSlot *row)
{
	const ForeignServer *server;

	if (superuser())
		return true;
	server = GetForeignServerByName(column_text(row, "server"), true);
	row->tts_isnull[column_index(row, "route")] = true;
	row->tts_isnull[column_index(row, "path_map")] = true;
	return server != NULL && has_privs_of_role(GetUserId(), server->owner);
}

/* A forged origin would divert another role's merge. */
static bool
restore_origin(TupleTableSlot *row)
{
	Oid			schema = get_namespace_oid(column_text(row, "schema_name"), true);

	return OidIsValid(schema) && compat_owns_namespace(schema, GetUserId());
}

static Oid
find_relation(const char *schema, const char *name)
{
	return get_relname_relid(name, get_namespace_oid(schema, false));
}

static bool
has_privilege(Oid relid, AclMode mode)
{
	return OidIsValid(relid) && pg_class_aclcheck(relid, GetUserId(), mode) == ACLCHECK_OK;
}

/* Does a foreign table of a role that we are not a member of have one of these UUIDs? */
static bool
is_of_other_role(const char *uuid, const char *other_uuid)
{
	foreach_oid(relid, foreign_tables_list(InvalidOid))
	{
		const char *own = options_find(GetForeignTable(relid)->options, "table_uuid");

		if (own != NULL && (strcmp(own, uuid) == 0 || strcmp(own, other_uuid) == 0) &&
			!is_member_of_role(GetUserId(), relation_owner(relid)))
			return true;
	}
	return false;
}

/*
 * A forged hold would keep another role's files.  A role that cannot restore the catalog's entries
 * has no clones to restore either.
 */
static bool
restore_hold(TupleTableSlot *row)
{
	const char *holder = column_text(row, "holder_uuid");
	Relation	holds = private_table_open("snapshot_holds", RowExclusiveLock);
	bool		exists = extension_table_find(holds, "snapshot_holds_pkey", holder) != NIL;

	table_close(holds, NoLock);
	return !exists &&
		(superuser() || (has_privilege(find_relation("lake", "iceberg_tables"), ACL_INSERT) &&
						 !is_of_other_role(holder, column_text(row, "source_uuid"))));
}

/* A dump identifies the foreign table by its schema and name. */
static bool
dump_seen_columns(TupleTableSlot *row)
{
	Datum	   *relid = &row->tts_values[column_index(row, "relid")];
	Oid			table = DatumGetObjectId(*relid);
	const char *name = get_rel_name(table);
	const char *schema = get_namespace_name(get_rel_namespace(table));
	int			column = column_index(row, "relation");

	if (name == NULL || schema == NULL || get_rel_persistence(table) == RELPERSISTENCE_TEMP)
		return false;
	*relid = ObjectIdGetDatum(InvalidOid);
	row->tts_values[column] = CStringGetTextDatum(quote_qualified_identifier(schema, name));
	row->tts_isnull[column] = false;
	return true;
}

/* A forged record would make synchronization show the hidden columns of another role's table. */
static bool
restore_seen_columns(TupleTableSlot *row)
{
	int			column = column_index(row, "relation");
	List	   *names = row->tts_isnull[column] ? NIL :
		textToQualifiedNameList(DatumGetTextPP(row->tts_values[column]));
	Oid			relid = names == NIL ? InvalidOid :
		RangeVarGetRelid(makeRangeVarFromNameList(names), NoLock, true);

	if (!OidIsValid(relid) || !is_lake_foreign_table(relid) ||
		!privilege_is_owner(relid, GetUserId()))
		return false;
	seen_columns_store(relid, NULL);
	row->tts_values[column_index(row, "relid")] = ObjectIdGetDatum(relid);
	row->tts_isnull[column] = true;
	return true;
}

/* Turns the newest past place into the mark of a gap, and omits the others. */
static bool
dump_last_change(TupleTableSlot *row)
{
	int			time = column_index(row, "changed_at");

	for (int i = 0; i < row->tts_nvalid; i++)
		row->tts_isnull[i] = i != time;
	return DatumGetTimestampTz(row->tts_values[time]) == past_places_last_change();
}

/* A forged place could hide a swap, but a gap only makes a repair fail. */
static bool
is_gap(TupleTableSlot *row)
{
	return !OidIsValid(DatumGetObjectId(row->tts_values[column_index(row, "relid")]));
}

static const StateKind kinds[] = {
	{"deletion_queue", "queued_deletions", "lake", "deletion_queue", NULL, is_superuser},
	{"history_events", "history_events", PRIVATE_SCHEMA, "history_events", NULL, is_superuser},
	{"past_places", "past_places", "lake", "catalog_identity", dump_last_change, is_gap},
	{"schema_origins", "schema_origins", "lake", "catalog_identity", NULL, restore_origin},
	{"seen_columns", "seen_columns", "lake", "catalog_identity", dump_seen_columns,
	restore_seen_columns, .is_optional = true},
	{"seen_tables", "seen_tables", "lake", "catalog_identity", NULL, restore_origin,
	.is_optional = true},
	{"snapshot_holds", "snapshot_holds", "lake", "catalog_identity", NULL, restore_hold},
	{"table_directories", "table_directories", "lake", "catalog_identity", NULL, restore_directory},
	{"table_placeholders", "table_placeholders", "lake", "catalog_identity", dump_placeholder,
	is_superuser}
};

/* ---- entries ---- */

/* Returns the entry for a row.  It omits the null columns. */
static Jsonb *
entry_from_row(TupleTableSlot *row)
{
	StringInfo	json = makeStringInfo();

	slot_getallattrs(row);
	appendStringInfoChar(json, '{');
	for (int i = 0; i < row->tts_nvalid; i++)
	{
		const char *name = NameStr(TupleDescAttr(row->tts_tupleDescriptor, i)->attname);

		if (row->tts_isnull[i])
			continue;
		appendStringInfo(json, "%s\"%s\": ", json->len > 1 ? ", " : "", name);
		escape_json(json, column_text(row, name));
	}
	appendStringInfoChar(json, '}');
	return DatumGetJsonbP(DirectFunctionCall1(jsonb_in, CStringGetDatum(json->data)));
}

/* Returns the entry of KIND_VERSION for a list of table names, or NULL if it is empty. */
static Jsonb *
entry_from_names(const List *names)
{
	StringInfo	json = makeStringInfo();

	if (names == NIL)
		return NULL;
	appendStringInfoString(json, "{\"mirror_tables\": [");
	foreach_ptr(const char, name, names)
	{
		if (foreach_current_index(name) > 0)
			appendStringInfoString(json, ", ");
		escape_json(json, name);
	}
	appendStringInfoString(json, "]}");
	return DatumGetJsonbP(DirectFunctionCall1(jsonb_in, CStringGetDatum(json->data)));
}

/* Returns the table names in an entry of KIND_VERSION, which may be NULL or have any form. */
static List *
names_from_entry(Jsonb *entry)
{
	static const char key[] = "mirror_tables";
	List	   *names = NIL;
	JsonbValue *array;
	JsonbContainer *items;

	if (entry == NULL || !JB_ROOT_IS_OBJECT(entry))
		return NIL;
	array = getKeyJsonValueFromContainer(&entry->root, key, strlen(key), NULL);
	if (array == NULL || array->type != jbvBinary || !JsonContainerIsArray(array->val.binary.data))
		return NIL;
	items = array->val.binary.data;
	for (uint32 i = 0; i < JsonContainerSize(items); i++)
	{
		const JsonbValue *item = getIthJsonbValueFromContainer(items, i);

		CHECK_FOR_INTERRUPTS();
		if (item->type == jbvString)
			names = lappend(names, pnstrdup(item->val.string.val, item->val.string.len));
	}
	return names;
}

/* The entries of version 0.8.0 also have numbers and booleans. */
static char *
value_text(JsonbValue *value)
{
	if (value->type == jbvString)
		return pnstrdup(value->val.string.val, value->val.string.len);
	return JsonbToCString(NULL, &JsonbValueToJsonb(value)->root, 0);
}

/* Returns a row of rel for an entry.  A column that it lacks gets the default. */
static TupleTableSlot *
row_from_entry(Relation rel, Jsonb *entry, EState *estate)
{
	TupleDesc	desc = RelationGetDescr(rel);
	TupleTableSlot *row = ExecInitExtraTupleSlot(estate, desc, &TTSOpsVirtual);
	AttInMetadata *input = TupleDescGetAttInMetadata(desc);

	if (entry == NULL || !JB_ROOT_IS_OBJECT(entry))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("an entry of lake.saved_state must be a JSON object"));
	ExecStoreAllNullTuple(row);
	for (int i = 0; i < desc->natts; i++)
	{
		const char *name = NameStr(TupleDescAttr(desc, i)->attname);
		JsonbValue *value = getKeyJsonValueFromContainer(&entry->root, name, strlen(name), NULL);
		Expr	   *fill = value == NULL ? (Expr *) build_column_default(rel, i + 1) : NULL;

		if (fill != NULL)
			row->tts_values[i] = ExecEvalExpr(ExecPrepareExpr(fill, estate),
											  GetPerTupleExprContext(estate), &row->tts_isnull[i]);
		if (value == NULL || value->type == jbvNull)
			continue;
		row->tts_isnull[i] = false;
		row->tts_values[i] = InputFunctionCall(&input->attinfuncs[i],
											   value_text(value),
											   input->attioparams[i], input->atttypmods[i]);
	}
	return row;
}

/* ---- dumping ---- */

typedef struct Dump
{
	ReturnSetInfo *result;
	Datum		version;
	MemoryContext scratch;		/* is reset after each row */
} Dump;

/* Adds a row to the result.  entry may be NULL. */
static void
dump_entry(const Dump *dump, const char *kind, Jsonb *entry)
{
	Datum		values[STATE_COLUMNS] = {
		dump->version, CStringGetTextDatum(kind), JsonbPGetDatum(entry)
	};
	bool		nulls[STATE_COLUMNS] = {[STATE_ENTRY] = entry == NULL};

	tuplestore_putvalues(dump->result->setResult, dump->result->setDesc, values, nulls);
}

static void
dump_row(const Dump *dump, const char *kind, TupleTableSlot *row)
{
	MemoryContext caller = MemoryContextSwitchTo(dump->scratch);

	dump_entry(dump, kind, entry_from_row(row));
	MemoryContextSwitchTo(caller);
	MemoryContextReset(dump->scratch);
}

static void
dump_table(const Dump *dump, const StateKind *kind)
{
	Relation	rel = private_table_open(kind->table, AccessShareLock);
	TableScanDesc scan = compat_begin_scan(rel, GetActiveSnapshot());
	TupleTableSlot *row = table_slot_create(rel, NULL);

	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		CHECK_FOR_INTERRUPTS();
		slot_getallattrs(row);
		if (kind->on_dump == NULL || kind->on_dump(row))
			dump_row(dump, kind->name, row);
	}
	ExecDropSingleTupleTableSlot(row);
	table_endscan(scan);
	table_close(rel, AccessShareLock);
}

/* RowCallback; arg is a Dump. */
static void
dump_mirror_row(TupleTableSlot *row, void *arg)
{
	dump_row(arg, KIND_MIRROR, row);
}

/* Return the rows of lake.saved_state that the current user may dump. */
Datum
lakefdw_dump_state(PG_FUNCTION_ARGS)
{
	Dump		dump = {
		(ReturnSetInfo *) fcinfo->resultinfo, CStringGetTextDatum(extension_version()),
		AllocSetContextCreate(CurrentMemoryContext, "saved state", ALLOCSET_DEFAULT_SIZES)
	};

	extension_check_version();
	InitMaterializedSRF(fcinfo, 0);
	dump_entry(&dump, KIND_VERSION, entry_from_names(mirror_dump_table_names()));
	for (int i = 0; i < lengthof(kinds); i++)
	{
		if (has_privilege(find_relation(kinds[i].guard_schema, kinds[i].guard), ACL_SELECT))
			dump_table(&dump, &kinds[i]);
	}
	mirror_dump_rows(dump_mirror_row, &dump);
	return (Datum) 0;
}

/* ---- restoring ---- */

typedef struct Restore
{
	EState	   *estate;			/* for one row */
	const StateKind *skipped;	/* the last kind that the statement has warned
								 * of */
} Restore;

static void
restore_table_row(const StateKind *kind, Jsonb *entry, Restore *restore)
{
	Relation	rel = private_table_open(kind->table, RowExclusiveLock);
	TupleTableSlot *row = row_from_entry(rel, entry, restore->estate);
	ResultRelInfo *target = makeNode(ResultRelInfo);

	InitResultRelInfo(target, rel, 0, NULL, 0);
	ExecConstraints(target, row, restore->estate);
	if (kind->on_restore(row))
		extension_table_insert(rel, ExecCopySlotHeapTuple(row), 0);
	else if (restore->skipped != kind && !kind->is_optional)
	{
		restore->skipped = kind;
		ereport(WARNING,
				errmsg("skipping entries of kind \"%s\" in the dump", kind->name),
				superuser() ? 0 : errhint("Restore the dump as a superuser."));
	}
	table_close(rel, NoLock);
}

static void
restore_entry(const char *name, Jsonb *entry, Restore *restore)
{
	for (int i = 0; i < lengthof(kinds); i++)
	{
		if (strcmp(name, kinds[i].name) == 0)
		{
			restore_table_row(&kinds[i], entry, restore);
			return;
		}
	}
	if (strcmp(name, KIND_MIRROR) == 0)
	{
		Relation	format = extension_table_open("mirror_dump", AccessShareLock);

		mirror_restore_row(row_from_entry(format, entry, restore->estate));
		table_close(format, AccessShareLock);
	}
	else if (strcmp(name, KIND_VERSION) == 0)
		mirror_restore_lock_tables(names_from_entry(entry));
	else
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("unrecognized kind \"%s\" in lake.saved_state", name));
}

static Jsonb *
get_entry(const TupleTableSlot *row)
{
	int			i = column_index(row, "entry");

	return row->tts_isnull[i] ? NULL : DatumGetJsonbP(row->tts_values[i]);
}

/* Is this the first row of a dump by a version that did not record past places? */
static bool
lacks_past_places(const TupleTableSlot *row)
{
	const char *version = column_text(row, "version");

	return strcmp(column_text(row, "kind"), KIND_VERSION) == 0 &&
		(strcmp(version, "0.9.0") == 0 || strcmp(version, "0.10.0") == 0);
}

/* Restores a row of lake.saved_state, or of a table that dumps of version 0.8.0 name. */
static void
restore_row(const char *table, TupleTableSlot *row, Restore *restore)
{
	if (strcmp(table, "saved_state") == 0)
	{
		if (row->tts_isnull[STATE_VERSION] || row->tts_isnull[STATE_KIND])
			ereport(ERROR,
					errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
					errmsg("a row of lake.saved_state must have a version and a kind"));
		extension_check_dump(column_text(row, "version"));
		if (lacks_past_places(row))
			past_places_add_gap(GetCurrentTimestamp());
		restore_entry(column_text(row, "kind"), get_entry(row), restore);
	}
	else if (strcmp(table, "deletion_queue_dump") == 0)
		restore_entry("deletion_queue", get_entry(row), restore);
	else
		restore_entry(strcmp(table, "mirror_dump") == 0 ? KIND_MIRROR : table, entry_from_row(row),
					  restore);
}

/* Returns the data of a row-level trigger on one of our tables, or raises 39P01. */
static const TriggerData *
get_trigger(FunctionCallInfo fcinfo)
{
	const TriggerData *trigger = (TriggerData *) fcinfo->context;

	if (!CALLED_AS_TRIGGER(fcinfo) || !TRIGGER_FIRED_FOR_ROW(trigger->tg_event) ||
		!extension_has_table(RelationGetRelid(trigger->tg_relation)))
		ereport(ERROR,
				errcode(ERRCODE_E_R_I_E_TRIGGER_PROTOCOL_VIOLATED),
				errmsg("%s() must be called as a row-level trigger of the extension's tables",
					   get_func_name(fcinfo->flinfo->fn_oid)));
	return trigger;
}

/* Returns the state of the statement that restores rows.  Its first row releases the catalog. */
static Restore *
begin_restore(FunctionCallInfo fcinfo)
{
	Relation	rel = ((TriggerData *) fcinfo->context)->tg_relation;

	if (fcinfo->flinfo->fn_extra != NULL)
		return fcinfo->flinfo->fn_extra;

	/* The INSERT privilege would also admit pg_write_all_data. */
	if (!has_privs_of_role(GetUserId(), ROLE_PG_DATABASE_OWNER))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, RelationGetRelationName(rel));
	extension_check_version();
	catalog_identity_release();
	fcinfo->flinfo->fn_extra = MemoryContextAllocZero(fcinfo->flinfo->fn_mcxt, sizeof(Restore));
	return fcinfo->flinfo->fn_extra;
}

/* The trigger of the tables that restore_row() accepts.  It stores nothing in them. */
Datum
lakefdw_restore_state(PG_FUNCTION_ARGS)
{
	const TriggerData *trigger = get_trigger(fcinfo);
	Restore    *restore = begin_restore(fcinfo);
	MemoryContext caller;

	restore->estate = CreateExecutorState();
	caller = MemoryContextSwitchTo(restore->estate->es_query_cxt);
	slot_getallattrs(trigger->tg_trigslot);
	restore_row(RelationGetRelationName(trigger->tg_relation), trigger->tg_trigslot, restore);
	MemoryContextSwitchTo(caller);
	ExecResetTupleTable(restore->estate->es_tupleTable, false);
	FreeExecutorState(restore->estate);
	PG_RETURN_POINTER(NULL);
}

/*
 * Cancels the purge of the table that another engine's new row registers, as lake.register_table()
 * would.  That engine could move the table's metadata to where the deletion run would not find it.
 */
static void
adopt_entry(const TriggerData *trigger)
{
	TupleDesc	columns = RelationGetDescr(trigger->tg_relation);
	int			column = SPI_fnumber(columns, "metadata_location");
	const char *location = column > 0 ? SPI_getvalue(trigger->tg_trigtuple, columns, column) : NULL;
	const char *uuid = location == NULL ? NULL : ownership_cancel_purge(name_to_lake(location));

	/*
	 * Even the last version can lack a clone's tag.  Nothing would then keep
	 * the engine from expiring the snapshot, and deleting its files.
	 */
	if (holds_on(uuid) != NIL)
		ereport(ERROR,
				errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				errmsg("cannot register a purged table from another engine, because it has a clone"),
				errhint("Use lake.undrop_table() or lake.register_table() in PostgreSQL, which keep the shared files."));
}

/*
 * The trigger of the hosted catalog's tables: releases the catalog if the row comes from another
 * database.  Other engines insert rows too, and only the session tells those apart.
 */
Datum
lakefdw_admit_entry(PG_FUNCTION_ARGS)
{
	const TriggerData *trigger = get_trigger(fcinfo);

	if (hosted_catalog_is_inserting)
		PG_RETURN_POINTER(trigger->tg_trigtuple);
	if (IsLogicalWorker())
		catalog_identity_release();
	else if (session_restores_dump())
		(void) begin_restore(fcinfo);
	else
		adopt_entry(trigger);
	PG_RETURN_POINTER(trigger->tg_trigtuple);
}
