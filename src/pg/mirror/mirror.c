/*
 * The definitions of mirrors, as recorded in lake_private.mirrors.
 *
 * Only that table makes a mirror.  The options of the foreign table and the triggers of the source
 * can be forged, so they merely tell a restore what to ask for (ddl/mirror_dump.c).
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "commands/comment.h"
#include "commands/extension.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/sinval.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/ddl/table/ddl_definition.h"
#include "pg/mirror/cold/cold_version.h"
#include "pg/mirror/cold/key_summary.h"
#include "pg/mirror/cold/pending_check.h"
#include "pg/mirror/cold/table_guard.h"
#include "pg/mirror/mirror.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/util/compat.h"
#include "pg/util/compat_backend.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/relation_locks.h"
#include "pg/util/relcache_listener.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

/* The columns of lake_private.mirrors, counting from 0 */
enum
{
	MIRROR_TARGET,
	MIRROR_SOURCE,
	MIRROR_QUEUE,
	MIRROR_NAME,
	MIRROR_HAS_KEY,
	MIRROR_TIERING_COLUMN,
	MIRROR_KEEP_LOCAL,
	MIRROR_KEEP_LAKE,
	MIRROR_TIME_ZONE,
	MIRROR_PHASE,
	MIRROR_TRANSPARENT,			/* missing in version 0.9.0 */
	MIRROR_COLUMNS
};

/*
 * The permitted changes of phase, besides that any mirror can end.  README.md gives their causes.
 * A foreign table gets its label before its definition is stored, so every mirror begins as a
 * detached one.
 */
static const struct
{
	MirrorPhase from;
	MirrorPhase to;
}			transitions[] = {
	{MIRROR_DETACHED, MIRROR_PLAIN},
	{MIRROR_DETACHED, MIRROR_TIERED},
	{MIRROR_DETACHED, MIRROR_SCHEMA_ONLY},
	{MIRROR_DETACHED, MIRROR_RESTORED},
	{MIRROR_PLAIN, MIRROR_TIERED},
	{MIRROR_PLAIN, MIRROR_DETACHED},
	{MIRROR_TIERED, MIRROR_PLAIN},
	{MIRROR_TIERED, MIRROR_DETACHED},
	{MIRROR_SCHEMA_ONLY, MIRROR_PLAIN},
	{MIRROR_SCHEMA_ONLY, MIRROR_TIERED},
	{MIRROR_SCHEMA_ONLY, MIRROR_RESTORED},
	{MIRROR_SCHEMA_ONLY, MIRROR_DETACHED},
	{MIRROR_RESTORED, MIRROR_PLAIN},
	{MIRROR_RESTORED, MIRROR_TIERED},
	{MIRROR_RESTORED, MIRROR_DETACHED}
};

/*
 * A cached definition, with the storage that it points to.  The cache exists because every query on
 * a lake table asks whether that is a mirror.
 */
typedef struct CachedMirror
{
	Oid			relid;			/* hash key: a source or a target */
	Mirror		mirror;			/* zeros if it is neither */
	NameData	name;
	NameData	tiering_column;
	Interval	keep_local;
	Interval	keep_lake;
	NameData	time_zone;
} CachedMirror;

static HTAB * cache = NULL;

/* ---- reading ---- */

/* Relcache invalidation callback: removes a table from the cache, or all tables for InvalidOid. */
static void
forget_mirror(Datum arg, Oid relid)
{
	if (cache != NULL && OidIsValid(relid))
		(void) hash_search(cache, &relid, HASH_REMOVE, NULL);
	else
	{
		hash_destroy(cache);
		cache = NULL;
	}
}

/*
 * Returns a copy of the latest row of the registry that has relid in a column, or NULL.  column is
 * MIRROR_TARGET or MIRROR_SOURCE.
 */
static HeapTuple
find_row(Relation rel, int column, Oid relid)
{
	Oid			index = get_relname_relid(column == MIRROR_TARGET ?
										  "mirrors_pkey" : "mirrors_source_key",
										  RelationGetNamespace(rel));
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	row;

	ScanKeyInit(&key, column + 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(relid));
	scan = systable_beginscan(rel, index, true, NULL, 1, &key);
	row = heap_copytuple(systable_getnext(scan));
	systable_endscan(scan);
	return row;
}

/*
 * Reads the definition whose target or source is a table, but does not set its owner.  Returns
 * zeros if there is none.
 */
static Mirror
read_definition(Oid relid)
{
	Relation	rel = private_table_open("mirrors", AccessShareLock);
	HeapTuple	row = find_row(rel, MIRROR_TARGET, relid);
	Datum		values[MIRROR_COLUMNS] = {0};
	bool		nulls[MIRROR_COLUMNS];

	if (row == NULL)
		row = find_row(rel, MIRROR_SOURCE, relid);
	if (row != NULL)
		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
	table_close(rel, AccessShareLock);

	/* A null column has the value 0, which becomes InvalidOid or NULL. */
	return (Mirror)
	{
		.phase = DatumGetInt16(values[MIRROR_PHASE]),
			.is_transparent = DatumGetBool(values[MIRROR_TRANSPARENT]),
			.target = DatumGetObjectId(values[MIRROR_TARGET]),
			.source = DatumGetObjectId(values[MIRROR_SOURCE]),
			.queue = DatumGetObjectId(values[MIRROR_QUEUE]),
			.name = DatumGetCString(values[MIRROR_NAME]),
			.has_key = DatumGetBool(values[MIRROR_HAS_KEY]),
			.tiering_column = DatumGetCString(values[MIRROR_TIERING_COLUMN]),
			.keep_local = DatumGetIntervalP(values[MIRROR_KEEP_LOCAL]),
			.keep_lake = DatumGetIntervalP(values[MIRROR_KEEP_LAKE]),
			.time_zone = DatumGetCString(values[MIRROR_TIME_ZONE])
	};
}

#define COPY_FIELD(to, from, field) \
	((to)->mirror.field = (from)->field == NULL ? NULL : \
	 memcpy(&(to)->field, (from)->field, sizeof (to)->field))

/* Copies a definition, and all that it points to, into a CachedMirror.  Returns the copy. */
static Mirror *
copy_definition(CachedMirror *to, const Mirror *from)
{
	to->mirror = *from;
	COPY_FIELD(to, from, name);
	COPY_FIELD(to, from, tiering_column);
	COPY_FIELD(to, from, keep_local);
	COPY_FIELD(to, from, keep_lake);
	COPY_FIELD(to, from, time_zone);
	return &to->mirror;
}

/* Reads the definition that mentions a table into the cache, and returns its entry. */
static CachedMirror *
load_definition(Oid relid)
{
	static const HASHCTL control = {.keysize = sizeof(Oid), .entrysize = sizeof(CachedMirror)};
	static bool has_callback = false;
	CachedMirror *entry;
	Mirror		mirror;
	uint64		invalidations;

	if (!has_callback)
		relcache_listen(forget_mirror);
	has_callback = true;

	/*
	 * Repeat the read if an invalidation arrives during it, because that
	 * would otherwise be lost.
	 */
	do
	{
		invalidations = SharedInvalidMessageCounter;
		mirror = read_definition(relid);
	} while (invalidations != SharedInvalidMessageCounter);
	if (cache == NULL)
		cache = hash_create("mirrors", 16, &control, HASH_ELEM | HASH_BLOBS);
	entry = hash_search(cache, &relid, HASH_ENTER, NULL);
	(void) copy_definition(entry, &mirror);
	return entry;
}

/*
 * Can lake_private.mirrors be read?
 *
 * That must not depend on the extension's version, because applications keep writing to their
 * sources between the installation of a new library and ALTER EXTENSION.  It cannot be read during
 * pg_upgrade, which creates our tables in any order, and fills them last.
 */
static bool
has_registry(void)
{
	if (IsBinaryUpgrade)
		return false;
	return extension_is_supported() || (OidIsValid(get_extension_oid("lakefdw", true)) &&
										OidIsValid(get_namespace_oid(PRIVATE_SCHEMA, true)));
}

/*
 * Returns a palloc'd copy of the stored definition that has a table as its source, if is_source is
 * set, or else as its target.  Returns NULL if there is none.
 */
static Mirror *
find_registered(Oid relid, bool is_source)
{
	CachedMirror *entry = cache == NULL ? NULL : hash_search(cache, &relid, HASH_FIND, NULL);
	Mirror	   *mirror;

	if (!has_registry())
		return NULL;
	if (entry == NULL)
		entry = load_definition(relid);
	if (!OidIsValid(relid) || relid != (is_source ? entry->mirror.source : entry->mirror.target))
		return NULL;
	mirror = copy_definition(palloc(sizeof *entry), &entry->mirror);
	mirror->owner = relation_owner(mirror->target);
	return mirror;
}

/* Returns the option "mirror" of a lake foreign table, or NULL. */
static const char *
label_of(Oid relid)
{
	/* Every scan asks several times, and most tables have no such option. */
	if (!foreign_table_has_option(relid, "mirror") || !is_lake_foreign_table(relid))
		return NULL;
	return options_find_local(GetForeignTable(relid)->options, "mirror");
}

bool
mirror_is_restricted(Oid relid)
{
	return strings_equal(label_of(relid), MIRROR_RESTRICTED) && mirror_get(relid) == NULL;
}

Mirror *
mirror_get(Oid target)
{
	Mirror	   *mirror = find_registered(target, false);
	const char *label;

	if (mirror != NULL)
		return mirror;
	label = label_of(target);
	if (label == NULL || strcmp(label, MIRROR_RESTRICTED) == 0)
		return NULL;
	mirror = palloc0(sizeof *mirror);
	mirror->target = target;
	mirror->owner = relation_owner(target);
	mirror->name = label;
	mirror->phase = MIRROR_DETACHED;
	mirror->tiering_column = options_find_local(GetForeignTable(target)->options, "tiering_column");
	mirror->is_transparent = mirror->tiering_column != NULL &&
		options_find(GetForeignTable(target)->options, "transparent") != NULL;
	return mirror;
}

Mirror *
mirror_of_target(Oid target)
{
	Mirror	   *mirror = mirror_get(target);

	/* Report a table that is no mirror as one without a source. */
	if (mirror == NULL)
		mirror_check(&(Mirror) {.target = target, .owner = relation_owner(target)});
	if (OidIsValid(mirror->source))
	{
		LockRelationOid(mirror->source, AccessShareLock);
		LockRelationOid(mirror->queue, AccessShareLock);
	}
	mirror_check(mirror);
	return mirror;
}

Mirror *
mirror_of_source(Oid relid)
{
	return find_registered(relid, true);
}

List *
mirrors_containing(Oid relid)
{
	List	   *mirrors = NIL;

	for (; OidIsValid(relid); relid = relation_partition_parent(relid))
	{
		Mirror	   *mirror = mirror_of_source(relid);

		if (mirror != NULL)
			mirrors = lappend(mirrors, mirror);
	}
	return mirrors;
}

List *
mirror_targets(int limit)
{
	List	   *targets = NIL;
	Relation	rel;
	SysScanDesc scan;
	HeapTuple	row;
	bool		is_null;

	if (!has_registry())
		return NIL;
	rel = private_table_open("mirrors", AccessShareLock);
	scan = systable_beginscan(rel, get_relname_relid("mirrors_name", RelationGetNamespace(rel)),
							  true, NULL, 0, NULL);
	while (list_length(targets) < limit && (row = systable_getnext(scan)) != NULL)
		targets = lappend_oid(targets,
							  DatumGetObjectId(heap_getattr(row, MIRROR_TARGET + 1,
															RelationGetDescr(rel), &is_null)));
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return targets;
}

Oid
mirror_registry(void)
{
	if (!has_registry())
		return InvalidOid;
	return get_relname_relid("mirrors", get_namespace_oid(PRIVATE_SCHEMA, true));
}

/* Was a row of the registry written by another transaction that committed after a snapshot? */
static bool
is_newer_than(HeapTuple row, Snapshot snapshot)
{
	TransactionId writer = HeapTupleHeaderGetXmin(row->t_data);

	return XidInMVCCSnapshot(writer, snapshot) && TransactionIdDidCommit(writer);
}

/*
 * Returns the OIDs of the tables that are transparent under a snapshot.  Unless since is NULL, only
 * the rows of the registry that are newer than that snapshot count.  With is_detached, returns the
 * foreign tables of the transparent mirrors that have no source instead.
 */
static List *
transparent_sources(Snapshot snapshot, Snapshot since, bool is_detached)
{
	Relation	rel = private_table_open("mirrors", AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, snapshot, 0, NULL);
	List	   *sources = NIL;
	HeapTuple	row;

	while ((row = systable_getnext(scan)) != NULL)
	{
		Datum		values[MIRROR_COLUMNS] = {0};
		bool		nulls[MIRROR_COLUMNS];

		if (since != NULL && !is_newer_than(row, since))
			continue;
		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
		if (DatumGetBool(values[MIRROR_TRANSPARENT]) && nulls[MIRROR_SOURCE] == is_detached)
			sources = lappend_oid(sources, DatumGetObjectId(values[is_detached ? MIRROR_TARGET :
																   MIRROR_SOURCE]));
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return sources;
}

List *
mirror_transparent_sources(Snapshot snapshot)
{
	return transparent_sources(snapshot, NULL, false);
}

List *
mirror_detached_transparent(void)
{
	return transparent_sources(NULL, NULL, true);
}

bool
mirror_was_transparent(Oid source, Snapshot snapshot)
{
	List	   *visible = transparent_sources(snapshot, NULL, false);
	List	   *newer = transparent_sources(SnapshotAny, snapshot, false);
	bool		is_found = list_member_oid(visible, source) || list_member_oid(newer, source);

	/* An SQL function keeps its memory context across any number of calls. */
	list_free(visible);
	list_free(newer);
	return is_found;
}

bool
mirror_name_is_used(const char *name)
{
	Relation	rel = private_table_open("mirrors", AccessShareLock);
	Oid			index = get_relname_relid("mirrors_name", RelationGetNamespace(rel));
	ScanKeyData key;
	SysScanDesc scan;
	bool		result;

	ScanKeyInit(&key, MIRROR_NAME + 1, BTEqualStrategyNumber, F_NAMEEQ, CStringGetDatum(name));
	scan = systable_beginscan(rel, index, true, NULL, 1, &key);
	result = systable_getnext(scan) != NULL;
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return result;
}

const char *
mirror_tiering_column(Oid target)
{
	const Mirror *mirror = mirror_get(target);

	return mirror == NULL || mirror->phase == MIRROR_DETACHED ? NULL : mirror->tiering_column;
}

/* ---- writing ---- */

/* Are two intervals identical, or both NULL? */
static bool
limits_equal(const Interval *a, const Interval *b)
{
	if (a == NULL || b == NULL)
		return a == b;
	return memcmp(a, b, sizeof *a) == 0;
}

/* Do two definitions have the same tiering policy? */
static bool
policies_equal(const Mirror *a, const Mirror *b)
{
	return a->is_transparent == b->is_transparent &&
		strings_equal(a->tiering_column, b->tiering_column) &&
		strings_equal(a->time_zone, b->time_zone) &&
		limits_equal(a->keep_local, b->keep_local) && limits_equal(a->keep_lake, b->keep_lake);
}

/*
 * Locks the foreign table, and a transparent source, without ever waiting for one while it holds
 * the other.  No fixed order would avoid deadlocks: a query on a mirror locks the foreign table
 * first, but a query on a transparent table locks the source first.
 */
void
mirror_lock_exclusively(const Mirror *mirror)
{
	if (mirror_is_transparent(mirror))
		lock_relations_together(list_make2_oid(mirror->source, mirror->target));
	else
		LockRelationOid(mirror->target, AccessExclusiveLock);
}

void
mirror_lock_definition(const Mirror *mirror)
{
	const Mirror *latest;

	mirror_lock_exclusively(mirror);
	latest = mirror_get(mirror->target);

	/*
	 * Comparing the queues covers the source and the key, because changing
	 * either replaces the queue.
	 */
	if (latest == NULL || latest->queue != mirror->queue || latest->phase != mirror->phase ||
		!policies_equal(latest, mirror))
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access due to concurrent change of a mirror"));
}

bool
mirror_holds_exclusive_lock(Oid relid)
{
	LOCKTAG		tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	return compat_holds_lock(&tag, AccessExclusiveLock);
}

bool
mirror_excludes_refreshes(Oid target)
{
	LOCKTAG		tag;

	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, ForeignTableRelationId, target, 0);
	return compat_holds_lock(&tag, ExclusiveLock) || mirror_holds_exclusive_lock(target);
}

static Datum
name_datum(const char *name)
{
	return name == NULL ? 0 : DirectFunctionCall1(namein, CStringGetDatum(name));
}

/*
 * Raises an error unless the stored phase may change to that of a new definition.  All builds check
 * this, because a wrong phase could make a refresh delete cold rows.
 */
static void
check_transition(const Mirror *mirror)
{
	const Mirror *old = find_registered(mirror->target, false);
	MirrorPhase from = old == NULL ? MIRROR_DETACHED : old->phase;

	if (mirror->phase == MIRROR_ENDED)
		return;
	Assert((mirror->phase == MIRROR_DETACHED) == !OidIsValid(mirror->source));
	Assert((mirror->phase == MIRROR_DETACHED) == !OidIsValid(mirror->queue));
	Assert(mirror->phase == MIRROR_DETACHED ||
		   (mirror->phase == MIRROR_PLAIN) == (mirror->tiering_column == NULL));
	for (int i = 0; i < lengthof(transitions); i++)
	{
		if (transitions[i].from == from && transitions[i].to == mirror->phase)
			return;
	}
	if (from != mirror->phase)
		elog(ERROR, "invalid transition of mirror \"%s\" from phase %d to %d",
			 mirror->name, from, mirror->phase);
}

/*
 * A mirror that is being restored needs no key yet, since a dump can create that after the trigger.
 */
static bool
lacks_key(const Mirror *mirror)
{
	return mirror != NULL && mirror_is_transparent(mirror) && !mirror->has_key &&
		mirror->phase == MIRROR_TIERED;
}

[[noreturn]] static void
throw_missing_key(const Mirror *mirror, const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("transparent table \"%s\" must have a primary key",
				   get_rel_name(mirror->source)),
			errhint("%s", hint));
}

/* CheckFunction: raises 0A000 if the mirror batch->object still lacks a key. */
static void
check_replaced_key(PendingCheck *batch)
{
	const Mirror *mirror = mirror_get(batch->object);

	if (lacks_key(mirror))
		throw_missing_key(mirror, _("To replace the key, drop and add it in one transaction."));
}

/*
 * Raises 0A000 for a transparent table without a key, but only at the commit if it has had one.
 * Migration tools drop a key and add its successor in separate statements.  The table is locked
 * exclusively in between, so no other transaction sees it without one.
 */
static void
require_key(const Mirror *mirror, bool is_replaced)
{
	if (!is_replaced)
		throw_missing_key(mirror,
						  _("Add a primary key, or specify transparent => false to keep the cold rows only in the mirror."));
	(void) pending_check_begin(check_replaced_key, mirror->target, true, sizeof(PendingCheck));
}

/*
 * Checks that a new definition leaves a transparent table its key and its mirror.  If the table
 * becomes transparent or ceases to be, locks it and announces that to all sessions.
 */
static void
change_transparency(const Mirror *mirror, Relation registry)
{
	const Mirror *old = find_registered(mirror->target, false);
	bool		was_transparent = old != NULL && mirror_is_transparent(old);

	if (lacks_key(mirror))
		require_key(mirror, was_transparent && old->phase == MIRROR_TIERED);
	if (was_transparent == mirror_is_transparent(mirror))
		return;
	if (was_transparent && mirror->phase == MIRROR_ENDED && relation_exists(old->source))
		ereport(ERROR,
				errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				errmsg("cannot drop the mirror of transparent table \"%s\"",
					   get_rel_name(old->source)),
				errdetail("Queries on the table would silently lose its cold rows."),
				errhint("First call lake.stop_tiering(), or lake.set_tiering() with transparent => false."));

	/* A session learns of the change when it locks the table. */
	mirror_lock_exclusively(was_transparent ? old : mirror);
	CacheInvalidateRelcache(registry);

	/* A parallel restore may be loading the partitions. */
	if (!was_transparent && !mirror_is_being_restored(mirror))
		(void) find_all_inheritors(mirror->source, AccessExclusiveLock, NULL);
}

void
mirror_set_guards(const Mirror *mirror, Oid source)
{
	bool		is_guarded = mirror->is_transparent && mirror->phase != MIRROR_ENDED;

	if (is_guarded && !relation_exists(source))
		return;
	if (table_guard_set(mirror->target,
						is_guarded ? find_all_inheritors(source, NoLock, NULL) : NIL))
		CacheInvalidateRelcacheByRelid(mirror_registry());
}

/* Removes what is derived from the cold rows of a mirror, if it has been transparent. */
static void
forget_summaries(Oid target)
{
	const Mirror *old = find_registered(target, false);

	if (old == NULL || !mirror_is_transparent(old))
		return;
	key_summary_keep(target, NIL);
	cold_version_forget(target);
}

void
mirror_store(const Mirror *mirror)
{
	Relation	rel = private_table_open("mirrors", RowExclusiveLock);
	HeapTuple	old = find_row(rel, MIRROR_TARGET, mirror->target);
	Datum		values[MIRROR_COLUMNS] = {
		[MIRROR_TARGET] = ObjectIdGetDatum(mirror->target),
		[MIRROR_SOURCE] = ObjectIdGetDatum(mirror->source),
		[MIRROR_QUEUE] = ObjectIdGetDatum(mirror->queue),
		[MIRROR_NAME] = name_datum(mirror->name),
		[MIRROR_HAS_KEY] = BoolGetDatum(mirror->has_key),
		[MIRROR_TIERING_COLUMN] = name_datum(mirror->tiering_column),
		[MIRROR_KEEP_LOCAL] = PointerGetDatum(mirror->keep_local),
		[MIRROR_KEEP_LAKE] = PointerGetDatum(mirror->keep_lake),
		[MIRROR_TIME_ZONE] = name_datum(mirror->time_zone),
		[MIRROR_PHASE] = Int16GetDatum(mirror->phase),
		[MIRROR_TRANSPARENT] = BoolGetDatum(mirror->is_transparent)
	};
	bool		nulls[MIRROR_COLUMNS] = {
		[MIRROR_SOURCE] = !OidIsValid(mirror->source),
		[MIRROR_TIERING_COLUMN] = mirror->tiering_column == NULL,
		[MIRROR_KEEP_LOCAL] = mirror->keep_local == NULL,
		[MIRROR_KEEP_LAKE] = mirror->keep_lake == NULL,
		[MIRROR_TIME_ZONE] = mirror->time_zone == NULL
	};

	check_transition(mirror);
	change_transparency(mirror, rel);
	if (!mirror_is_transparent(mirror) || mirror->phase != MIRROR_TIERED)
		forget_summaries(mirror->target);
	if (old != NULL)
		extension_table_delete(rel, &old->t_self);
	if (mirror->phase != MIRROR_ENDED)
		extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);

	/*
	 * Clear our own cache directly, because a dropped table can get no
	 * further invalidation.
	 */
	forget_mirror(0, InvalidOid);
	if (relation_exists(mirror->source))
		CacheInvalidateRelcacheByRelid(mirror->source);
	if (relation_exists(mirror->target))
	{
		List	   *options = ddl_with_option(GetForeignTable(mirror->target)->options, "mirror",
											  mirror->name);

		options = ddl_with_option(options, "tiering_column", mirror->tiering_column);
		options = ddl_with_option(options, "transparent", mirror->is_transparent ? "true" : NULL);
		if (mirror->phase != MIRROR_ENDED)
			options = ddl_with_option(options, "leftover", NULL);
		CacheInvalidateRelcacheByRelid(mirror->target);
		ddl_store_table_options(mirror->target, options);

		/* A restore must not lock the partitions until it creates triggers. */
		if (mirror->phase != MIRROR_RESTORED || !mirror->is_transparent)
			mirror_set_guards(mirror, mirror->source);
	}
	CommandCounterIncrement();
}

/* ---- columns ---- */

List *
mirror_columns(Oid relid)
{
	List	   *names = NIL;
	char	   *name;

	for (AttrNumber attnum = 1; (name = get_attname(relid, attnum, true)) != NULL; attnum++)
	{
		if (OidIsValid(get_atttype(relid, attnum)) && strcmp(name, MIRROR_TIME_COLUMN) != 0)
			names = lappend(names, makeString(name));
	}
	return names;
}

void
mirror_require_columns(const Mirror *mirror, const List *columns)
{
	foreach_node(String, name, list_difference(columns, mirror_columns(mirror->target)))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("mirror \"%s\" omits column \"%s\"",
					   get_rel_name(mirror->target), strVal(name)),
				errdetail("A mirror needs the columns of the key, and a tiered one needs all columns."),
				errhint("Add it to the mirror with ALTER TABLE."));
}

Oid
mirror_packed_type(Oid relid, AttrNumber attnum)
{
	const char *comment;
	Oid			type;

	if (get_atttype(relid, attnum) != BYTEAOID ||
		get_rel_namespace(relid) != get_namespace_oid(PRIVATE_SCHEMA, false))
		return InvalidOid;
	comment = GetComment(relid, RelationRelationId, attnum);
	if (comment == NULL || sscanf(comment, MIRROR_PACKED_COMMENT, &type) != 1)
		return InvalidOid;
	return get_typisdefined(type) ? type : InvalidOid;
}

Oid
mirror_column_type(Oid relid, const char *name)
{
	AttrNumber	attnum = get_attnum(relid, name);
	Oid			packed;

	if (attnum <= 0)
		return InvalidOid;
	packed = mirror_packed_type(relid, attnum);
	return OidIsValid(packed) ? packed : getBaseType(get_atttype(relid, attnum));
}

/*
 * Detects a dropped column of the queue: the queue then has more attributes than MIRROR_TIME_COLUMN
 * and the remaining columns of the key.
 */
bool
mirror_key_is_damaged(const Mirror *mirror)
{
	AttrNumber	after_key;

	if (!mirror->has_key)
		return false;
	after_key = MIRROR_FIRST_COLUMN + list_length(mirror_columns(mirror->queue));
	return get_attname(mirror->queue, after_key, true) != NULL;
}

/* Returns why a mirror cannot be used, as a DETAIL, or NULL. */
static const char *
find_damage(const Mirror *mirror)
{
	List	   *key = mirror->has_key ? mirror_columns(mirror->queue) : NIL;
	ListCell   *cell;

	if (!relation_exists(mirror->source))
		return _("It has no source.");
	if (relation_owner(mirror->source) != mirror->owner)
		return _("Its source and its foreign table have different owners.");
	if (get_rel_relkind(mirror->queue) != RELKIND_RELATION)
		return _("It has no queue.");
	if (mirror_key_is_damaged(mirror))
		return _("A column of its key has been dropped.");
	if (get_rel_persistence(mirror->queue) != RELPERSISTENCE_PERMANENT)
		return _("Its queue is unlogged, so a crash would empty it unnoticed.");
	foreach(cell, key)
	{
		const char *name = strVal(lfirst(cell));
		Oid			type = mirror_column_type(mirror->queue, name);

		if (mirror_column_type(mirror->source, name) != type ||
			mirror_column_type(mirror->target, name) != type)
			return psprintf(_("Column \"%s\" does not match its queue."), name);
	}
	return NULL;
}

int
mirror_attach_hint(Oid target)
{
	return errhint("Detaching deletes no rows.  Resume tiering with lake.attach_mirror(source, %1$s, column, boundary), or make it an ordinary lake table with lake.drop_mirror(%1$s).  If it has never been tiered, use DROP TABLE on it and call lake.mirror() again.",
				   quote_literal_cstr(ddl_quoted_name(target)));
}

void
mirror_check(const Mirror *mirror)
{
	const char *damage = find_damage(mirror);
	Oid			source_owner = relation_owner(mirror->source);
	bool		owners_differ = OidIsValid(source_owner) && source_owner != mirror->owner;

	if (mirror->phase == MIRROR_DETACHED && relation_exists(mirror->target))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("mirror \"%s\" is detached from its source", get_rel_name(mirror->target)),
				mirror_attach_hint(mirror->target));

	if (damage != NULL)
	{
		const char *name = mirror_has_target(mirror) ? get_rel_name(mirror->target) : mirror->name;

		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("mirror \"%s\" is incomplete", name),
				errdetail_internal("%s", damage),
				owners_differ ?
				errhint("Give both the same owner with ALTER TABLE.") :
				errhint("Use lake.drop_mirror() to turn it into an ordinary lake table."));
	}
}

SavedIdentity
mirror_become_owner(const Mirror *mirror)
{
	Mirror		current = *mirror;

	current.owner = relation_owner(mirror->target);

	/* If the owners differ, mirror_check() raises the error. */
	if (relation_exists(mirror->source) &&
		relation_owner(mirror->source) != current.owner)
		mirror_check(&current);
	return identity_begin_work(current.owner);
}

void
mirror_check_not_nested(void)
{
	if (InSecurityRestrictedOperation())
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot change a mirror or its source within security-restricted operation"));
}
