/*
 * The record of the earlier names and parents of tables.
 *
 * A transaction that creates, renames, moves, attaches, detaches, remaps or drops a table adds one
 * row, with the place that it had before.  Its place at some time is thus in the first row after
 * that time, or else is the present one.  Heap tables count too, since a lake table can take their
 * name or inherit from them.
 *
 * A row without a relation marks a gap: the changes up to its time are unknown.  A dump has only
 * such a row, at the time of the last change, because OIDs mean nothing in another database.
 *
 * PostgreSQL calls the object access hook before a command's change becomes visible, so the first
 * call for a relation finds its committed place.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_type.h"
#include "foreign/foreign.h"
#include "lib/ilist.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/text.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/cleanup/past_places.h"
#include "pg/config/option_value.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

/* The age at which a row can be pruned */
#define KEPT_DAYS 90

/* Zero-based column numbers of lake_private.past_places */
enum
{
	PLACE_CHANGED_AT,
	PLACE_CHANGED_BY,
	PLACE_RELID,
	PLACE_SCHEMA,
	PLACE_NAME,
	PLACE_PARENTS,
	PLACE_LAKE_TABLE,
	PLACE_IS_REMAPPED,
	PLACE_COLUMNS
};

/* The committed place of a relation that this transaction has touched */
typedef struct NotedPlace
{
	Place		place;
	const char *altered_name;	/* name_lake_table() before ALTER, or NULL */
	const char *altered_uuid;	/* its recorded UUID before ALTER, or NULL */
	dlist_node	node;
	MemoryContextCallback callback;
} NotedPlace;

/* NotedPlaces.  Each is in the CurTransactionContext of its command, and ends with that. */
static dlist_head noted_places = DLIST_STATIC_INIT(noted_places);

/*
 * Returns the options that name a foreign table's lake table, as one text.  Invalid options must
 * not prevent a DROP, so this does not parse them.
 */
static const char *
name_lake_table(Oid relid)
{
	static const char *const names[] = {"namespace", "table", "location", "metadata_location"};
	const ForeignTable *table = GetForeignTable(relid);
	char	   *identity = GetForeignServer(table->serverid)->servername;

	for (int i = 0; i < lengthof(names); i++)
	{
		foreach_node(DefElem, option, table->options)
		{
			if (strcmp(option->defname, names[i]) == 0)
				identity = psprintf("%s %s=%s", identity, names[i],
									quote_literal_cstr(strVal(option->arg)));
		}
	}

	/* The relation's own names are the defaults of these options. */
	if (!foreign_table_has_option(relid, "namespace"))
		identity = psprintf("%s %s", identity, get_namespace_name(get_rel_namespace(relid)));
	if (!foreign_table_has_option(relid, "table"))
		identity = psprintf("%s %s", identity, get_rel_name(relid));
	return identity;
}

static const char *
find_uuid(Oid relid)
{
	return options_find(GetForeignTable(relid)->options, "table_uuid");
}

/* Returns a text that stays the same if a lake table is undropped, or mapped again. */
static const char *
identify_lake_table(Oid relid)
{
	const char *uuid = find_uuid(relid);

	return uuid != NULL ? uuid : name_lake_table(relid);
}

/* Are the places of a relation recorded?  A heap partition has no lake table below it. */
static bool
is_tracked(Oid relid)
{
	char		kind = get_rel_relkind(relid);

	if (kind == RELKIND_PARTITIONED_TABLE ||
		(kind == RELKIND_RELATION && !get_rel_relispartition(relid)))
		return get_rel_persistence(relid) != RELPERSISTENCE_TEMP;
	return kind == RELKIND_FOREIGN_TABLE && is_lake_foreign_table(relid);
}

Place
place_of(Oid relid)
{
	Place		place = {.relid = relid};

	if (!is_tracked(relid))
		return place;
	place.schema = get_namespace_name(get_rel_namespace(relid));
	place.name = get_rel_name(relid);
	place.parents = relation_parents(relid, NULL);
	if (is_lake_foreign_table(relid))
		place.lake_table = identify_lake_table(relid);
	return place;
}

/* ---- the changes of this transaction ---- */

/* Memory context callback that unlinks a NotedPlace. */
static void
forget_place(void *noted)
{
	dlist_delete(&((NotedPlace *) noted)->node);
}

/* Returns the NotedPlace of a relation, or NULL. */
static NotedPlace *
find_noted(Oid relid)
{
	dlist_iter	iter;

	dlist_foreach(iter, &noted_places)
	{
		NotedPlace *noted = dlist_container(NotedPlace, node, iter.cur);

		if (noted->place.relid == relid)
			return noted;
	}
	return NULL;
}

/* Adds a NotedPlace which says that a relation did not exist. */
static NotedPlace *
add_noted(Oid relid)
{
	NotedPlace *noted = MemoryContextAllocZero(CurTransactionContext, sizeof *noted);

	noted->place.relid = relid;
	noted->callback.func = forget_place;
	noted->callback.arg = noted;
	MemoryContextRegisterResetCallback(CurTransactionContext, &noted->callback);
	dlist_push_head(&noted_places, &noted->node);
	return noted;
}

/* Notes the place of a relation, unless this transaction has done so before. */
static void
note_place(Oid relid, bool sets_options)
{
	NotedPlace *known = find_noted(relid);
	NotedPlace *noted = known != NULL ? known : add_noted(relid);
	MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(noted));

	if (known == NULL)
		noted->place = place_of(relid);

	/* Unlike ALTER, lake.rename_table() changes the options without a hook. */
	else if (noted->place.lake_table != NULL && noted->altered_name == NULL)
		noted->place.lake_table = identify_lake_table(relid);
	if (sets_options && noted->altered_name == NULL)
	{
		noted->altered_name = name_lake_table(relid);
		noted->altered_uuid = find_uuid(relid);
	}
	MemoryContextSwitchTo(caller);
}

/* Notes that a relation is new.  Its catalog rows are not visible yet, but it is open. */
static void
note_creation(Oid relid)
{
	Relation	rel = RelationIdGetRelation(relid);
	char		kind;

	if (rel == NULL)
		return;
	kind = rel->rd_rel->relkind;
	if (rel->rd_rel->relpersistence != RELPERSISTENCE_TEMP &&
		(kind == RELKIND_RELATION || kind == RELKIND_PARTITIONED_TABLE ||
		 kind == RELKIND_FOREIGN_TABLE))
		(void) add_noted(relid);
	RelationClose(rel);
}

/* Notes the places of the relations in a schema that is being renamed. */
static void
note_schema(Oid schema)
{
	SysScanDesc scan = system_scan_all(RelationRelationId, NULL);
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		const FormData_pg_class *form = (Form_pg_class) GETSTRUCT(row);

		if (form->relnamespace == schema && is_tracked(form->oid))
			note_place(form->oid, false);
	}
}

void
past_places_object_accessed(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id)
{
	bool		is_options = class_id == ForeignTableRelationId;
	bool		is_relation = class_id == RelationRelationId || class_id == InheritsRelationId;

	if (sub_id != 0 || IsBinaryUpgrade)
		return;
	if (access == OAT_POST_CREATE && class_id == RelationRelationId)
		note_creation(object_id);
	else if (access == OAT_POST_ALTER && class_id == NamespaceRelationId)
		note_schema(object_id);
	else if ((access == OAT_POST_ALTER || access == OAT_DROP) && (is_relation || is_options) &&
			 is_tracked(object_id))
		note_place(object_id, is_options);
}

/* Has ALTER given a foreign table another lake table?  A new UUID shows that one was replaced. */
static bool
is_remapped(const NotedPlace *noted, const Place *now)
{
	const char *uuid;

	if (noted->altered_name == NULL)
		return false;
	if (now->name == NULL || strcmp(noted->altered_name, name_lake_table(now->relid)) != 0)
		return true;
	uuid = find_uuid(now->relid);
	return uuid != NULL && noted->altered_uuid != NULL && strcmp(uuid, noted->altered_uuid) != 0;
}

/* Returns a PastPlace for each relation whose place this transaction has changed. */
static List *
list_changes(TimestampTz changed_at)
{
	List	   *changes = NIL;
	dlist_iter	iter;

	dlist_foreach(iter, &noted_places)
	{
		const NotedPlace *noted = dlist_container(NotedPlace, node, iter.cur);
		PastPlace	past = {noted->place, changed_at};
		Place		now = place_of(past.place.relid);

		past.is_remapped = is_remapped(noted, &now);
		if (past.place.name == NULL && now.name == NULL)
			continue;
		if (!past.is_remapped && strings_equal(now.schema, past.place.schema) &&
			strings_equal(now.name, past.place.name) && equal(now.parents, past.place.parents))
			continue;
		past.changed_by = GetUserNameFromId(GetSessionUserId(), true);
		changes = lappend_copy(changes, past);
	}
	return changes;
}

/* ---- the table ---- */

/* Sets a column of a row to a text, which may be NULL. */
static void
set_text(Datum *values, bool *nulls, int column, const char *text)
{
	nulls[column] = text == NULL;
	if (text != NULL)
		values[column] = CStringGetTextDatum(text);
}

static Datum
oids_to_array(const List *oids)
{
	ArrayBuildState *array = initArrayResult(OIDOID, CurrentMemoryContext, false);

	foreach_oid(oid, oids)
		accumArrayResult(array, ObjectIdGetDatum(oid), false, OIDOID, CurrentMemoryContext);
	return makeArrayResult(array, CurrentMemoryContext);
}

static List *
oids_from_array(Datum array)
{
	List	   *oids = NIL;
	Datum	   *items;
	int			count;

	deconstruct_array(DatumGetArrayTypeP(array), OIDOID, sizeof(Oid), true, TYPALIGN_INT, &items,
					  NULL, &count);
	for (int i = 0; i < count; i++)
		oids = lappend_oid(oids, DatumGetObjectId(items[i]));
	return oids;
}

static void
insert_row(const PastPlace *past)
{
	Relation	rel = private_table_open("past_places", RowExclusiveLock);
	bool		nulls[PLACE_COLUMNS] = {false};
	Datum		values[PLACE_COLUMNS] = {
		[PLACE_CHANGED_AT] = TimestampTzGetDatum(past->changed_at),
		[PLACE_RELID] = ObjectIdGetDatum(past->place.relid),
		[PLACE_PARENTS] = oids_to_array(past->place.parents),
		[PLACE_IS_REMAPPED] = BoolGetDatum(past->is_remapped)
	};

	set_text(values, nulls, PLACE_CHANGED_BY, past->changed_by);
	set_text(values, nulls, PLACE_SCHEMA, past->place.schema);
	set_text(values, nulls, PLACE_NAME, past->place.name);
	set_text(values, nulls, PLACE_LAKE_TABLE, past->place.lake_table);
	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
}

/* Has the restore of a dump created or attached a relation?  That does not move it. */
static bool
is_restored(const Place *before)
{
	return session_restores_dump() &&
		(before->name == NULL ||
		 (before->parents == NIL && get_rel_relispartition(before->relid)));
}

void
past_places_record(int64 time_ms)
{
	TimestampTz changed_at;

	if (dlist_is_empty(&noted_places) || !extension_is_supported())
		return;
	changed_at = time_ms == 0 ? GetCurrentTimestamp() :
		TimestampTzPlusMilliseconds(time_t_to_timestamptz(0), time_ms);
	CommandCounterIncrement();
	foreach_ptr(const PastPlace, past, list_changes(changed_at))
	{
		if (!is_restored(&past->place))
			insert_row(past);
	}
}

void
past_places_add_gap(TimestampTz until)
{
	const PastPlace gap = {.changed_at = until};

	insert_row(&gap);
}

static Relation
open_time_index(Relation rel)
{
	return index_open(get_relname_relid("past_places_time", RelationGetNamespace(rel)),
					  AccessShareLock);
}

/* Returns copies of the tuples whose time compares with a limit as given, oldest first. */
static List *
find_tuples(Relation rel, StrategyNumber strategy, RegProcedure comparison, TimestampTz limit)
{
	Relation	index = open_time_index(rel);
	List	   *tuples = NIL;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&key, PLACE_CHANGED_AT + 1, strategy, comparison, TimestampTzGetDatum(limit));
	scan = systable_beginscan_ordered(rel, index, NULL, 1, &key);
	while ((tuple = systable_getnext_ordered(scan, ForwardScanDirection)) != NULL)
		tuples = lappend(tuples, heap_copytuple(tuple));
	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	return tuples;
}

static const char *
get_text(const Datum *values, const bool *nulls, int column)
{
	return nulls[column] ? NULL : TextDatumGetCString(values[column]);
}

static PastPlace
decode_row(Relation rel, HeapTuple tuple)
{
	Datum		values[PLACE_COLUMNS];
	bool		nulls[PLACE_COLUMNS];
	PastPlace	past;

	heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
	past.changed_at = DatumGetTimestampTz(values[PLACE_CHANGED_AT]);
	past.changed_by = get_text(values, nulls, PLACE_CHANGED_BY);
	past.place.relid = DatumGetObjectId(values[PLACE_RELID]);
	past.place.schema = get_text(values, nulls, PLACE_SCHEMA);
	past.place.name = get_text(values, nulls, PLACE_NAME);
	past.place.parents = oids_from_array(values[PLACE_PARENTS]);
	past.place.lake_table = get_text(values, nulls, PLACE_LAKE_TABLE);
	past.is_remapped = DatumGetBool(values[PLACE_IS_REMAPPED]);
	return past;
}

TimestampTz
past_places_last_change(void)
{
	Relation	rel = private_table_open("past_places", AccessShareLock);
	Relation	index = open_time_index(rel);
	SysScanDesc scan = systable_beginscan_ordered(rel, index, GetActiveSnapshot(), 0, NULL);
	PastPlace	last = decode_row(rel, systable_getnext_ordered(scan, BackwardScanDirection));

	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	table_close(rel, AccessShareLock);
	return last.changed_at;
}

/* Returns the time before which rows can be pruned. */
static TimestampTz
pruning_limit(void)
{
	return GetCurrentTimestamp() - KEPT_DAYS * USECS_PER_DAY;
}

List *
past_places_since(TimestampTz since)
{
	Relation	rel = private_table_open("past_places", AccessShareLock);
	List	   *later = NIL;

	foreach_ptr(HeapTupleData, tuple,
				find_tuples(rel, BTGreaterStrategyNumber, F_TIMESTAMPTZ_GT, since))
	{
		PastPlace	past = decode_row(rel, tuple);

		if (!OidIsValid(past.place.relid) || past.changed_at < pruning_limit())
			ereport(ERROR,
					errcode(ERRCODE_UNDEFINED_OBJECT),
					errmsg("history of table names does not go back to %s",
						   timestamptz_to_str(since)),
					errdetail("Changes of names and partitions are kept for %d days, and those before a restore or the update to 0.11.0 are unknown.",
							  KEPT_DAYS),
					errhint("Choose a later time, or repair the tables one by one."));
		later = lappend_copy(later, past);
	}
	table_close(rel, AccessShareLock);
	return list_concat(later, list_changes(GetCurrentTimestamp()));
}

void
past_places_prune(void)
{
	Relation	rel = private_table_open("past_places", RowExclusiveLock);
	List	   *old = find_tuples(rel, BTLessStrategyNumber, F_TIMESTAMPTZ_LT, pruning_limit());

	/*
	 * The newest one stays, to show past_places_since() how far the record is
	 * complete.
	 */
	foreach_ptr(HeapTupleData, tuple, list_delete_last(old))
		(void) extension_table_try_delete(rel, &tuple->t_self);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}
