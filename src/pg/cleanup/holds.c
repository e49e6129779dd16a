/*
 * Holds, by which one table keeps a snapshot of another one whose files it shares.
 *
 * Invariants:
 *
 * 1. A held snapshot does not expire.  Its tag tells that to other engines.
 *
 * 2. A clone's claim is recorded twice, as a row and as a tag, and either keeps its files; see
 * needed_files.c.
 *
 * 3. A hold ends only when the holder's purge is carried out.  Until then, a query, a backup or
 * lake.undrop_table() could need the shared files.  Together with invariant 2, this keeps the
 * files of a whole chain of clones, and no step looks further than one link.
 *
 * 4. The absence of a row proves nothing, since tags reach a database without their holds, for
 * example by logical replication.  So the row of an ended hold stays until its tag is gone, and a
 * tag without a row keeps its snapshot, and the files of a dropped table, until it is dropped
 * or the clone is purged here.
 *
 * The rows name tables by UUID, so they are not affected by renaming, dumping or replacing a
 * foreign table or its server.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "io/location.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/dropped_tables.h"
#include "pg/cleanup/holds.h"
#include "pg/config/guc.h"
#include "pg/config/option_value.h"
#include "pg/relation/access.h"
#include "pg/relation/managed_record.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "runtime/array.h"
#include "table/history.h"

#define TAG_PREFIX "lakefdw-clone-"

/* The kept_until of a hold that has ended */
#define HOLD_ENDED DT_NOBEGIN

/* Zero-based column numbers of lake_private.snapshot_holds */
enum
{
	HOLD_HOLDER_UUID,
	HOLD_SOURCE_UUID,
	HOLD_SNAPSHOT_ID,
	HOLD_SIZE,
	HOLD_HOLDER_NAME,
	HOLD_SOURCE_NAME,
	HOLD_DIGEST,
	HOLD_CATALOG,
	HOLD_CREATED_AT,
	HOLD_DIRECTORY,
	HOLD_ID_RANGES,
	HOLD_IS_PAST,
	HOLD_MERGED_INTO,
	HOLD_KEPT_UNTIL,
	HOLD_COLUMNS
};

/* ---- the record ---- */

void
hold_record(const Hold *hold, const LakeServerOptions *server)
{
	Relation	rel = private_table_open("snapshot_holds", RowExclusiveLock);
	bool		nulls[HOLD_COLUMNS] = {
		[HOLD_MERGED_INTO] = !hold->is_merged,
		[HOLD_KEPT_UNTIL] = hold->kept_until == 0,
	};
	Datum		values[HOLD_COLUMNS] = {
		[HOLD_HOLDER_UUID] = CStringGetTextDatum(name_from_lake(hold->holder_uuid)),
		[HOLD_SOURCE_UUID] = CStringGetTextDatum(name_from_lake(hold->source_uuid)),
		[HOLD_SNAPSHOT_ID] = Int64GetDatum(hold->snapshot_id),
		[HOLD_SIZE] = Int64GetDatum(hold->size),
		[HOLD_HOLDER_NAME] = CStringGetTextDatum(hold->holder_name),
		[HOLD_SOURCE_NAME] = CStringGetTextDatum(hold->source_name),
		[HOLD_DIGEST] = Int64GetDatum(hold->digest),
		[HOLD_CATALOG] = CStringGetTextDatum(registry_catalog_key(server)),
		[HOLD_CREATED_AT] = TimestampTzGetDatum(GetCurrentTimestamp()),
		[HOLD_DIRECTORY] = CStringGetTextDatum(name_from_lake(hold->directory)),
		[HOLD_ID_RANGES] = CStringGetTextDatum(hold->id_ranges),
		[HOLD_IS_PAST] = BoolGetDatum(hold->is_past),
		[HOLD_MERGED_INTO] = Int64GetDatum(hold->merged_into),
		[HOLD_KEPT_UNTIL] = TimestampTzGetDatum(hold->kept_until),
	};

	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

/*
 * Returns the Holds, including ended ones, that an index has for a UUID.  The primary key is on the
 * holder's UUID, and the other index on the source's.  A NULL UUID matches nothing.
 */
static List *
find_rows(const char *index, const char *uuid)
{
	Relation	rel;
	List	   *holds = NIL;

	if (uuid == NULL)
		return NIL;
	rel = private_table_open("snapshot_holds", AccessShareLock);
	foreach_ptr(HeapTupleData, row, extension_table_find(rel, index, name_from_lake(uuid)))
	{
		Hold	   *hold = palloc(sizeof *hold);
		Datum		values[HOLD_COLUMNS];
		bool		nulls[HOLD_COLUMNS];

		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
		hold->holder_uuid = name_to_lake(TextDatumGetCString(values[HOLD_HOLDER_UUID]));
		hold->source_uuid = name_to_lake(TextDatumGetCString(values[HOLD_SOURCE_UUID]));
		hold->snapshot_id = DatumGetInt64(values[HOLD_SNAPSHOT_ID]);
		hold->size = DatumGetInt64(values[HOLD_SIZE]);
		hold->created_at = DatumGetTimestampTz(values[HOLD_CREATED_AT]);
		hold->holder_name = TextDatumGetCString(values[HOLD_HOLDER_NAME]);
		hold->source_name = TextDatumGetCString(values[HOLD_SOURCE_NAME]);
		hold->digest = DatumGetInt64(values[HOLD_DIGEST]);
		hold->catalog = TextDatumGetCString(values[HOLD_CATALOG]);
		hold->directory = nulls[HOLD_DIRECTORY] ? NULL :
			name_to_lake(TextDatumGetCString(values[HOLD_DIRECTORY]));
		hold->id_ranges = TextDatumGetCString(values[HOLD_ID_RANGES]);
		hold->is_past = DatumGetBool(values[HOLD_IS_PAST]);
		hold->is_merged = !nulls[HOLD_MERGED_INTO];
		hold->merged_into = hold->is_merged ? DatumGetInt64(values[HOLD_MERGED_INTO]) : -1;
		hold->kept_until = nulls[HOLD_KEPT_UNTIL] ? 0 :
			DatumGetTimestampTz(values[HOLD_KEPT_UNTIL]);
		hold->tid = row->t_self;
		holds = lappend(holds, hold);
	}
	table_close(rel, AccessShareLock);
	return holds;
}

/* Returns the Holds of find_rows() that have not ended. */
static List *
find_holds(const char *index, const char *uuid)
{
	List	   *holds = NIL;

	foreach_ptr(Hold, hold, find_rows(index, uuid))
	{
		if (hold->kept_until != HOLD_ENDED)
			holds = lappend(holds, hold);
	}
	return holds;
}

/* Deletes the row of an ended hold, unless another transaction is changing it. */
static void
delete_row(Hold *hold)
{
	Relation	rel = private_table_open("snapshot_holds", RowExclusiveLock);

	/* Invariant 3 */
	Assert(hold->kept_until == HOLD_ENDED);
	(void) extension_table_try_delete(rel, &hold->tid);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

/*
 * Accepts only a row that agrees with the source in the holder's metadata.  The database's owner
 * can add rows, but must not be able to give a table another source.
 */
Hold *
hold_of(const LakeTable *holder)
{
	const char *source_uuid = table_property(lake_current_arena(), holder, PROPERTY_CLONE_OF);

	foreach_ptr(Hold, hold, find_holds("snapshot_holds_pkey", holder->uuid))
	{
		if (strings_equal(hold->source_uuid, source_uuid))
			return hold;
	}
	return NULL;
}

/*
 * Stores the columns of a hold that can change.  Unless wait is set, leaves the row alone if
 * another transaction is changing it.
 */
static void
update_row(const Hold *hold, bool wait)
{
	Relation	rel = private_table_open("snapshot_holds", RowExclusiveLock);
	int			columns[] = {
		HOLD_DIRECTORY + 1, HOLD_ID_RANGES + 1, HOLD_MERGED_INTO + 1, HOLD_KEPT_UNTIL + 1
	};
	Datum		values[] = {
		hold->directory == NULL ? 0 : CStringGetTextDatum(name_from_lake(hold->directory)),
		CStringGetTextDatum(hold->id_ranges), Int64GetDatum(hold->merged_into),
		TimestampTzGetDatum(hold->kept_until)
	};
	bool		nulls[] = {hold->directory == NULL, false, !hold->is_merged, hold->kept_until == 0};
	const char *uuid = name_from_lake(hold->holder_uuid);

	foreach_ptr(HeapTupleData, row, extension_table_find(rel, "snapshot_holds_pkey", uuid))
	{
		HeapTuple	new = heap_modify_tuple_by_cols(row, rel->rd_att, lengthof(columns), columns,
													values, nulls);

		if (wait)
			extension_table_delete(rel, &row->t_self);
		if (wait || extension_table_try_delete(rel, &row->t_self))
			extension_table_insert(rel, new, 0);
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
hold_update(const Hold *hold)
{
	update_row(hold, true);
}

bool
hold_is_merged(const char *holder_uuid)
{
	List	   *holds = find_holds("snapshot_holds_pkey", holder_uuid);

	return holds != NIL && ((Hold *) linitial(holds))->is_merged;
}

bool
holds_delay_purge(const char *uuid)
{
	foreach_ptr(const Hold, hold, find_holds("snapshot_holds_pkey", uuid))
	{
		/* A delay of zero is how a superuser frees space at once. */
		if (hold->kept_until > GetCurrentTimestamp() && lake_deletion_delay_s > 0)
			return true;
	}
	return holds_on(uuid) != NIL;
}

List *
holds_on(const char *source_uuid)
{
	return find_holds("snapshot_holds_source", source_uuid);
}

/* Has any hold, even an ended one, been recorded in the server's catalog? */
static bool
catalog_has_holds(const LakeServerOptions *server)
{
	Relation	rel = private_table_open("snapshot_holds", AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, SnapshotSelf, 0, NULL);
	const char *key = registry_catalog_key(server);
	bool		found = false;
	HeapTuple	row;

	while (!found && (row = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Datum		catalog = heap_getattr(row, HOLD_CATALOG + 1, rel->rd_att, &is_null);

		found = strcmp(TextDatumGetCString(catalog), key) == 0;
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return found;
}

typedef struct UuidLookup
{
	LakeServerOptions server;
	TableHandle handle;
	const char *uuid;
} UuidLookup;

/* lake_try callback: sets the uuid of a UuidLookup, if its server may read the metadata file. */
static void
read_uuid(void *arg)
{
	UuidLookup *lookup = arg;
	ObjectStore *store = lake_store_create(&lookup->server, NULL);
	LakeArena  *arena = lake_current_arena();
	const char *path = lake_store_canonical(store, arena, lookup->handle.location);

	access_check_store(&lookup->server, store);
	if (lake_store_allows(store, arena, path))
		lookup->uuid = metadata_cache_open(store, &lookup->handle, CurrentMemoryContext)->uuid;
}

bool
holds_involve(const LakeServerOptions *server, const char *metadata_location)
{
	UuidLookup	lookup = {.server = *server, .handle = registry_file_handle(metadata_location)};
	ErrorData  *error;

	if (!catalog_has_holds(server))
		return false;
	lookup.server.user = server->owner;
	error = lake_try(read_uuid, &lookup);

	/* It must be possible to drop a damaged table. */
	if (error != NULL && error->sqlerrcode != ERRCODE_UNDEFINED_FILE &&
		error->sqlerrcode != ERRCODE_DATA_CORRUPTED)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("could not check whether a clone shares the files of the table"),
				errdetail_internal("%s", error->message),
				errhint("Drop the table in PostgreSQL, or check the user mapping of the server's owner."));
	return holds_on(lookup.uuid) != NIL || find_holds("snapshot_holds_pkey", lookup.uuid) != NIL;
}

char *
hold_tag(const Hold *hold)
{
	return psprintf(TAG_PREFIX "%s", hold->holder_uuid);
}

HistoryChange
hold_tag_change(const Hold *hold)
{
	HistoryChange change = {
		.kind = HISTORY_SET_REF,
		.ref = hold_tag(hold),
		.is_tag = true,
		.snapshot_id = hold->snapshot_id,
		.seen_id = -1,
		.max_ref_age_ms = HOLD_MAX_AGE_MS,
		.max_snapshot_age_ms = -1,
		.min_snapshots_to_keep = -1
	};

	return change;
}

bool
hold_is_tag(const SnapshotRef *ref)
{
	return ref->is_tag && strncmp(ref->name, TAG_PREFIX, strlen(TAG_PREFIX)) == 0;
}

/* Returns the hold that a clone's tag stands for, even if it has ended, or NULL. */
static const Hold *
find_tag_hold(const LakeTable *table, const SnapshotRef *tag)
{
	foreach_ptr(const Hold, hold, find_rows("snapshot_holds_pkey", tag->name + strlen(TAG_PREFIX)))
	{
		if (strings_equal(hold->source_uuid, table->uuid))
			return hold;
	}
	return NULL;
}

bool
hold_tag_is_released(const LakeRelation *relation, const SnapshotRef *ref)
{
	const Hold *hold;

	if (!hold_is_tag(ref) || !catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION))
		return false;
	hold = find_tag_hold(relation->table, ref);
	return hold != NULL && hold->kept_until == HOLD_ENDED;
}

/* ---- the source ---- */

/* Returns the SnapshotRefs of the clones that this database has no record of. */
static List *
find_unknown_tags(const LakeTable *table)
{
	size_t		count;
	const SnapshotRef *refs = table->format->history->refs(lake_current_arena(), table, &count);
	List	   *tags = NIL;

	for (size_t i = 0; i < count; i++)
	{
		if (hold_is_tag(&refs[i]) && find_tag_hold(table, &refs[i]) == NULL)
			tags = lappend(tags, (void *) &refs[i]);
	}
	return tags;
}

const char *
holds_find_unknown_tag(const LakeTable *table)
{
	List	   *tags = find_unknown_tags(table);

	return tags == NIL ? NULL : ((const SnapshotRef *) linitial(tags))->name;
}

const ExpiryRules *
holds_extend_rules(const LakeRelation *relation, const ExpiryRules *rules)
{
	LakeArena  *arena = lake_current_arena();
	ExpiryRules *result = palloc(sizeof *result);
	LAKE_ARRAY(int64_t) kept = {.arena = arena};
	LAKE_ARRAY(const char *) released = {.arena = arena};
	const SnapshotRef *refs;
	const Hold *own;
	size_t		count;

	/*
	 * Leave the tags of a table in an external catalog to the database that
	 * hosts it.
	 */
	if (!catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION))
		return rules;
	for (int i = 0; i < rules->kept_count; i++)
		lake_array_append(&kept, rules->kept[i]);
	foreach_ptr(const Hold, hold, holds_on(relation->table->uuid))
		lake_array_append(&kept, hold->snapshot_id);

	/*
	 * Keep a clone's base, from which its changes are listed.  The files of
	 * that snapshot stay anyway.
	 */
	if ((own = hold_of(relation->table)) != NULL)
		lake_array_append(&kept, own->snapshot_id);
	refs = relation->table->format->history->refs(arena, relation->table, &count);
	for (size_t i = 0; i < count; i++)
	{
		if (hold_tag_is_released(relation, &refs[i]))
			lake_array_append(&released, refs[i].name);
	}
	*result = *rules;
	result->kept = kept.items;
	result->kept_count = (int) kept.count;
	result->expired_refs = released.items;
	result->expired_ref_count = released.count;
	return result;
}

/* Does the version "after" lack a snapshot that "before" has? */
static bool
loses_snapshot(ObjectStore *store, const LakeTable *before, const LakeTable *after, int64 id)
{
	return table_find_snapshot(lake_current_arena(), after, store, id) == NULL &&
		table_find_snapshot(lake_current_arena(), before, store, id) != NULL;
}

/* Does the version "after" remove or move a tag that "before" has, or change its maximum age? */
static bool
changes_tag(const LakeTable *before, const LakeTable *after, const char *name)
{
	const SnapshotRef *old = table_find_ref(lake_current_arena(), before, name);
	const SnapshotRef *new = table_find_ref(lake_current_arena(), after, name);

	return old != NULL &&
		(new == NULL || !new->is_tag || new->snapshot_id != old->snapshot_id ||
		 new->max_ref_age_ms != old->max_ref_age_ms);
}

/* Raises 2BP01 if a new version loses the snapshot of a hold, or changes its tag. */
static void
check_recorded_clones(const LakeRelation *relation, const LakeTable *after)
{
	foreach_ptr(const Hold, hold, holds_on(relation->table->uuid))
	{
		if (changes_tag(relation->table, after, hold_tag(hold)) ||
			loses_snapshot(relation->store, relation->table, after, hold->snapshot_id))
			ereport(ERROR,
					errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
					errmsg("cannot release snapshot %lld of lake table \"%s\" because a clone needs it",
						   (long long) hold->snapshot_id, relation->name),
					errhint("Its tag expires when the clone has been dropped and "
							"lakefdw.deletion_delay has passed. See the view lake.clones."));
	}
}

/*
 * Raises 2BP01 if a new version changes a clone's tag that has no hold, and 42939 if it adds such a
 * tag.  See holds_check_change() for the exception.
 */
static void
check_unknown_clones(const LakeRelation *relation, const LakeTable *after, bool is_drop_tag)
{
	bool		may_drop = is_drop_tag && has_privs_of_role(GetUserId(), relation->server->owner);

	foreach_ptr(const SnapshotRef, tag, find_unknown_tags(relation->table))
	{
		const char *clone_uuid = tag->name + strlen(TAG_PREFIX);

		if (!changes_tag(relation->table, after, tag->name))
			continue;
		if (!may_drop || managed_find_all(clone_uuid) != NIL)
			ereport(ERROR,
					errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
					errmsg("cannot release snapshot %lld of lake table \"%s\" because a clone might need it",
						   (long long) tag->snapshot_id, relation->name),
					errdetail("Tag \"%s\" belongs to a clone that this database has no record of.",
							  name_from_lake(tag->name)),
					errhint("Once that clone and all clones of it are gone, the owner of the foreign server can remove the tag with lake.drop_tag()."));
	}
	foreach_ptr(const SnapshotRef, tag, find_unknown_tags(after))
	{
		const SnapshotRef *old = table_find_ref(lake_current_arena(), relation->table, tag->name);

		if (old == NULL || !old->is_tag)
			ereport(ERROR,
					errcode(ERRCODE_RESERVED_NAME),
					errmsg("unacceptable tag name \"%s\"", name_from_lake(tag->name)),
					errdetail("The prefix \"%s\" is reserved for the tags of clones.", TAG_PREFIX));
	}
}

void
holds_check_change(const LakeRelation *relation, const LakeTable *after, bool is_drop_tag)
{
	check_recorded_clones(relation, after);
	check_unknown_clones(relation, after, is_drop_tag);
}

/*
 * Deletes the rows of the ended holds on a table whose tags a version lacks, or of all ended holds
 * if version is NULL.  Only the server's catalog counts, because a copy of the table in another
 * catalog has the same UUID, but tags of its own.
 */
static void
forget_ended(const LakeServerOptions *server, const char *uuid, const LakeTable *version)
{
	foreach_ptr(Hold, hold, find_rows("snapshot_holds_source", uuid))
	{
		if (hold->kept_until != HOLD_ENDED ||
			strcmp(hold->catalog, registry_catalog_key(server)) != 0)
			continue;
		if (version == NULL ||
			table_find_ref(lake_current_arena(), version, hold_tag(hold)) == NULL)
			delete_row(hold);
	}
}

void
holds_forget_ended(const LakeRelation *committed)
{
	forget_ended(committed->server, committed->table->uuid, committed->table);
}

/* ---- the holder ---- */

/*
 * Fills in the missing directories of clones' holds from the catalog.  Like the update script, it
 * trusts a UUID only if a single managed table has it.
 */
void
holds_record_directories(Oid server)
{
	LakeArena  *arena = lake_current_arena();

	foreach_oid(relid, foreign_tables_list(server))
	{
		const char *uuid = options_find(GetForeignTable(relid)->options, "table_uuid");

		foreach_ptr(Hold, hold, find_holds("snapshot_holds_pkey", uuid))
		{
			LakeTableOptions options;
			TableHandle handle;
			Catalog    *catalog;

			if (hold->directory != NULL || !equal(managed_find_all(uuid), list_make1_oid(relid)))
				continue;
			options_get_table(relid, &options);
			catalog = registry_open_server(server, NULL);
			if (options_path(&options) != NULL ||
				!catalog->ops->load_table(catalog, arena, options_ident(&options), NULL, &handle))
				continue;
			hold->directory = location_parent(arena, location_parent(arena, handle.location));
			hold_update(hold);
		}
	}
}

/*
 * Is the purged table really the clone that has this hold?  Warns and returns false if the hold has
 * no directory.
 *
 * An equal UUID is no proof: that of a table that was not managed comes from its files, and can be
 * copied from another role's clone.  The directory cannot be forged.
 */
static bool
is_holder(const Hold *hold, const CleanupTable *purged)
{
	if (strcmp(hold->catalog, registry_catalog_key(purged->server)) != 0 ||
		managed_uuid_is_taken(purged->server, purged->options, purged->uuid))
		return false;
	if (hold->directory == NULL)
		ereport(WARNING,
				errmsg("keeping the files of %s that clone %s shares", hold->source_name,
					   hold->holder_name),
				errdetail("A table with the clone's UUID was purged, but version 0.8.0 did not record the clone's directory."),
				errhint("If the clone no longer exists, a superuser can set its kept_until in lake_private.snapshot_holds to -infinity."));
	return hold->directory != NULL &&
		path_is_below(cleanup_table_path(purged, purged->metadata_directory),
					  cleanup_table_path(purged, hold->directory));
}

/* Returns the owner of the managed table with this UUID, which may be dropped, or InvalidOid. */
static Oid
find_owner(const LakeServerOptions *server, const char *uuid)
{
	Oid			relid = managed_find(server->oid, uuid);

	return OidIsValid(relid) ? relation_owner(relid) : dropped_table_owner(uuid);
}

/*
 * Records an ended hold only if the clone's owner has the privileges of the source's owner.
 *
 * A role that can write its table's files can make the table look like any clone, so other roles'
 * tables do not count.  The source's owner gains nothing, since it could delete the source's files
 * by hand.
 */
bool
hold_release_unrecorded(const CleanupTable *holder, const LakeTable *clone)
{
	Hold		hold = {
		.holder_uuid = holder->uuid,
		.source_uuid = table_property(lake_current_arena(), clone, PROPERTY_CLONE_OF),
		.holder_name = "",
		.source_name = "",
		.directory = clone->location,
		.id_ranges = "",
		.kept_until = HOLD_ENDED
	};
	Oid			clone_owner;
	Oid			source_owner;

	/* Invariant 3 */
	Assert(holder->version == NULL);

	if (hold.source_uuid == NULL || hold.directory == NULL ||
		find_rows("snapshot_holds_pkey", holder->uuid) != NIL ||
		managed_find_all(holder->uuid) != NIL)
		return false;
	clone_owner = dropped_table_owner(holder->uuid);
	source_owner = find_owner(holder->server, hold.source_uuid);
	if (!OidIsValid(clone_owner) || !OidIsValid(source_owner) ||
		!has_privs_of_role(clone_owner, source_owner))
		return false;
	dropped_table_forget(holder->uuid);
	hold_record(&hold, holder->server);
	return true;
}

void
hold_release(const CleanupTable *holder)
{
	/* Invariant 3 */
	Assert(holder->version == NULL);
	foreach_ptr(Hold, hold, find_holds("snapshot_holds_pkey", holder->uuid))
	{
		if (!is_holder(hold, holder))
			continue;

		/* Keep the row until its tag is gone.  An empty source has no tag. */
		hold->kept_until = HOLD_ENDED;
		if (hold->snapshot_id == -1)
			delete_row(hold);
		else
			update_row(hold, false);
		confine_unshare(holder);
	}
}

void
holds_forget_purged(const CleanupTable *source)
{
	/* Invariant 4: a table that still exists can have the tags. */
	Assert(source->version == NULL);
	if (!managed_uuid_is_taken(source->server, source->options, source->uuid))
		forget_ended(source->server, source->uuid, NULL);
}
