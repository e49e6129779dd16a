/*
 * Detects that a database is a copy of the one that the catalog belongs to.
 *
 * A copy refers to the files of the original, and each would delete files
 * that the other needs.  lake.catalog_identity records the cluster, database
 * and timeline that claimed the catalog.  It is copied along with the
 * catalog, and then no longer matches.  A copy can neither write nor delete.
 * A promoted standby or an upgraded cluster can write, but cannot delete,
 * because only the administrator knows whether the old server has been
 * retired.  Nor can it write to a mirror in an external catalog.
 *
 * The rows of a dump can arrive in any order, so each of the extension's other
 * tables releases the catalog when it receives one; see saved_state.c.  For the
 * time before the first row, see restored_table.c.
 *
 * A base backup that is started without recovery.signal keeps the system
 * identifier and the timeline.  We recognize it by the inode of
 * global/pg_control, a file that the server never replaces.  A disk snapshot
 * preserves even that, and differs only in its host or mount point.  So does
 * a server that was moved or has failed over on shared storage, so it is
 * treated as promoted.  If not even those differ, only the files that it writes
 * reveal it; see cleanup/ownership.c.
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_database.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/rel.h"
#include "utils/rls.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#include "base/hash.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/datum/value_from_datum.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/system_scan.h"
#include "table/metadata_name.h"

/* columns of lake.catalog_identity */
enum
{
	IDENTITY_SYSTEM_IDENTIFIER,
	IDENTITY_DATABASE_OID,
	IDENTITY_TIMELINE,
	IDENTITY_CLAIMED_AT,
	IDENTITY_CONTROL_FILE,		/* NULL if the claim predates this column */
	IDENTITY_CLAIMED_BY,
	IDENTITY_IS_TAKEOVER,
	IDENTITY_HOST_ID,
	IDENTITY_COPIED_FROM,
	IDENTITY_PREDECESSORS,
	IDENTITY_DUMPED_VERSION,	/* NULL if the dump has no such column */
	IDENTITY_COLUMNS
};

/* Hashes the inode number and creation time of pg_control. */
static int64
identify_control_file(void)
{
	static int64 id = 0;
	char		path[MAXPGPATH];
	struct statx status;
	int64		fields[3] = {0};

	if (id != 0)
		return id;
	snprintf(path, sizeof path, "%s/%s", DataDir, XLOG_CONTROL_FILE);
	if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &status) != 0)
		ereport(ERROR,
				errcode_for_file_access(),
				errmsg("could not stat file \"%s\": %m", path));
	fields[0] = (int64) status.stx_ino;
	if (status.stx_mask & STATX_BTIME)
	{
		fields[1] = status.stx_btime.tv_sec;
		fields[2] = status.stx_btime.tv_nsec;
	}
	id = (int64) hash_xxh64(fields, sizeof fields, 0);
	return id;
}

/*
 * Hashes the host name and the data directory's path, without symbolic links.
 */
static int64
identify_host(void)
{
	static int64 id = 0;
	char		host[256];
	char		path[MAXPGPATH];

	if (id != 0)
		return id;
	if (gethostname(host, sizeof host) != 0 || getcwd(path, sizeof path) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_SYSTEM_ERROR),
				errmsg("could not identify host and data directory: %m"));
	id = (int64) hash_xxh64(path, strlen(path), hash_xxh64(host, strlen(host), 0));
	return id;
}

/* ---- writer ids ---- */

/* Returns a nonzero 48-bit id. */
static uint64
hash_writer(uint64 system, TimeLineID timeline, int64 control_file, int64 host, Oid database)
{
	const uint64 fields[] = {system, timeline, (uint64) control_file, (uint64) host, database};

	return hash_xxh64(fields, sizeof fields, 0) >> 16 | 1;
}

/* Returns the id of a database of this server. */
static uint64
make_writer_id(Oid database)
{
	return hash_writer(GetSystemIdentifier(), GetWALInsertionTimeLine(),
					   identify_control_file(), identify_host(), database);
}

uint64
catalog_identity_writer_id(void)
{
	/* This is not yet set when a preloaded library is initialized. */
	metadata_name_set_instance((uint64) PgStartTime);
	return RecoveryInProgress() ? 0 : make_writer_id(MyDatabaseId);
}

const char *
catalog_identity_find_database(uint64 writer_id)
{
	SysScanDesc scan = system_scan_all(DatabaseRelationId, NULL);
	const char *name = NULL;
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
	{
		Form_pg_database database = (Form_pg_database) GETSTRUCT(tuple);

		if (make_writer_id(database->oid) == writer_id)
			name = pstrdup(NameStr(database->datname));
	}
	return name;
}

/* ---- origin of this cluster ---- */

/*
 * Was this data directory started from a base backup of the current timeline?
 */
static bool
is_clone(void)
{
	FILE	   *file = AllocateFile(BACKUP_LABEL_OLD, "r");
	char		line[MAXPGPATH];
	TimeLineID	timeline = 0;

	if (file == NULL)
		return false;
	while (timeline == 0 && fgets(line, sizeof line, file) != NULL)
		(void) sscanf(line, "START TIMELINE: %u", &timeline);
	FreeFile(file);
	return timeline == GetWALInsertionTimeLine();
}

/*
 * Was every timeline switch after the given timeline the promotion of a
 * standby?  The history file gives the reason for each.  Recovery to the end
 * of the archive records the same reason, and can be recognized only until
 * the next restart.
 */
static bool
is_promoted_since(TimeLineID since)
{
	TimeLineID	current = GetWALInsertionTimeLine();
	TimeLineID	timeline;
	char		line[MAXPGPATH];
	bool		is_promoted = true;
	FILE	   *file;

	if (current <= since)
		return current == since;
	if (GetXLogReplayRecPtr(&timeline) != InvalidXLogRecPtr &&
		timeline != current && !PromoteIsTriggered())
		return false;
	TLHistoryFilePath(line, current);
	file = AllocateFile(line, "r");
	if (file == NULL)
		return false;
	while (fgets(line, sizeof line, file) != NULL)
	{
		if (sscanf(line, "%u", &timeline) == 1 && timeline >= since &&
			strstr(line, "no recovery target specified") == NULL)
			is_promoted = false;
	}
	FreeFile(file);
	return is_promoted;
}

/* ---- the claim ---- */

/* The system identifier in the row that catalog_identity_release() adds */
#define NO_CLUSTER 0

static const char released[] =
"The catalog has been released, or has received rows from a dump or a subscription.";

typedef struct Claim
{
	const char *mismatch;		/* why it is not ours, as a DETAIL; or NULL */
	bool		may_write;
	int64		takeover_ms;
	const char *name;			/* see catalog_identity_name() */
	int			claim_count;	/* rows, except those of a release */
	List	   *originals;		/* Form_pg_database; see add_originals */
} Claim;

/* Returns a DETAIL if the row does not describe this database, else NULL. */
static const char *
find_mismatch(const Datum *row, const bool *nulls)
{
	if (DatumGetUInt64(row[IDENTITY_SYSTEM_IDENTIFIER]) == NO_CLUSTER)
		return released;
	if (DatumGetUInt64(row[IDENTITY_SYSTEM_IDENTIFIER]) != GetSystemIdentifier())
		return "The catalog was claimed in another cluster.";
	if (DatumGetObjectId(row[IDENTITY_DATABASE_OID]) != MyDatabaseId)
		return "The catalog was claimed by another database of this cluster.";
	if (DatumGetUInt32(row[IDENTITY_TIMELINE]) != GetWALInsertionTimeLine())
		return psprintf("The catalog was claimed on timeline %u, and this is timeline %u: the server has been promoted or recovered since.",
						DatumGetUInt32(row[IDENTITY_TIMELINE]),
						GetWALInsertionTimeLine());
	if (!nulls[IDENTITY_CONTROL_FILE] &&
		DatumGetInt64(row[IDENTITY_CONTROL_FILE]) != identify_control_file())
		return "The catalog was claimed in another data directory, of which this one is a copy.";
	if (!nulls[IDENTITY_HOST_ID] &&
		DatumGetInt64(row[IDENTITY_HOST_ID]) != identify_host())
		return "The catalog was claimed on another host, or with another path of the data directory.";

	/* See the trigger void_claim. */
	if (!nulls[IDENTITY_CLAIMED_BY] &&
		!TransactionIdIsValid(DatumGetTransactionId(row[IDENTITY_CLAIMED_BY])))
		return "A role that cannot claim the catalog has added a row to lake.catalog_identity.";
	return NULL;
}

/*
 * Did a row that does not match get here by promotion, pg_upgrade or a move?
 * All preserve the database's OID and the row's xmin, which a dump does not.
 * An upgraded cluster has a new system identifier and starts on timeline 1.
 */
static bool
is_inherited(HeapTuple tuple, const Datum *row, const bool *nulls)
{
	TimeLineID	timeline = DatumGetUInt32(row[IDENTITY_TIMELINE]);

	if (DatumGetObjectId(row[IDENTITY_DATABASE_OID]) != MyDatabaseId ||
		(!nulls[IDENTITY_CLAIMED_BY] &&
		 DatumGetTransactionId(row[IDENTITY_CLAIMED_BY]) !=
		 HeapTupleHeaderGetRawXmin(tuple->t_data)))
		return false;
	if (timeline == GetWALInsertionTimeLine() && !nulls[IDENTITY_CONTROL_FILE] &&
		DatumGetUInt64(row[IDENTITY_SYSTEM_IDENTIFIER]) == GetSystemIdentifier())
		return DatumGetInt64(row[IDENTITY_CONTROL_FILE]) == identify_control_file();
	if (is_clone())
		return false;
	if (DatumGetUInt64(row[IDENTITY_SYSTEM_IDENTIFIER]) != GetSystemIdentifier())
		return is_promoted_since(1);
	return timeline < GetWALInsertionTimeLine() && is_promoted_since(timeline);
}

/*
 * Adds a database to claim->originals if it still exists.  A template is
 * skipped, because it is not in use and would block its copies forever.
 */
static void
add_original(Claim *claim, Datum oid)
{
	HeapTuple	tuple;

	if (DatumGetObjectId(oid) == MyDatabaseId)
		return;
	tuple = SearchSysCacheCopy1(DATABASEOID, oid);
	if (HeapTupleIsValid(tuple) &&
		!((Form_pg_database) GETSTRUCT(tuple))->datistemplate)
		claim->originals = lappend(claim->originals, GETSTRUCT(tuple));
}

/*
 * Adds the existing databases from which a row of this cluster was copied,
 * directly or not.  They need their files even if they never write.  That an
 * original in another cluster is gone cannot be checked; the claim asserts
 * it.
 */
static void
add_originals(Claim *claim, const Datum *row, const bool *nulls)
{
	Datum	   *oids;
	bool	   *is_null;		/* the owner of the database can insert any
								 * row */
	int			count;

	add_original(claim, row[IDENTITY_DATABASE_OID]);
	if (nulls[IDENTITY_COPIED_FROM])
		return;
	deconstruct_array(DatumGetArrayTypeP(row[IDENTITY_COPIED_FROM]), OIDOID,
					  sizeof(Oid), true, TYPALIGN_INT, &oids, &is_null, &count);
	for (int i = 0; i < count; i++)
	{
		if (!is_null[i])
			add_original(claim, oids[i]);
	}
}

/*
 * Reads lake.catalog_identity and compares it with this database.  A restored
 * dump has two rows: the original's and the one from CREATE EXTENSION.
 */
static Claim
read_claim(void)
{
	Relation	rel = extension_table_open("catalog_identity", AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	Claim		claim = {0};
	HeapTuple	tuple;
	int			count = 0;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Datum		row[IDENTITY_COLUMNS];
		bool		nulls[IDENTITY_COLUMNS];
		const char *mismatch = NULL;

		heap_deform_tuple(tuple, RelationGetDescr(rel), row, nulls);

		/* The row of the original tells more than that of a release. */
		if (claim.mismatch == NULL || claim.mismatch == released)
			mismatch = find_mismatch(row, nulls);
		if (mismatch != NULL)
			claim.mismatch = mismatch;
		claim.may_write = claim.mismatch == NULL ||
			(count == 0 && is_inherited(tuple, row, nulls));
		claim.name = psprintf(INT64_FORMAT "/" UINT64_FORMAT "/%u",
							  timestamp_to_unix_ms(DatumGetTimestampTz(row[IDENTITY_CLAIMED_AT])),
							  DatumGetUInt64(row[IDENTITY_SYSTEM_IDENTIFIER]),
							  DatumGetObjectId(row[IDENTITY_DATABASE_OID]));
		if (DatumGetBool(row[IDENTITY_IS_TAKEOVER]))
			claim.takeover_ms =
				timestamp_to_unix_ms(DatumGetTimestampTz(row[IDENTITY_CLAIMED_AT]));
		if (claim.may_write ||
			DatumGetUInt64(row[IDENTITY_SYSTEM_IDENTIFIER]) == GetSystemIdentifier())
			add_originals(&claim, row, nulls);
		claim.claim_count += DatumGetUInt64(row[IDENTITY_SYSTEM_IDENTIFIER]) != NO_CLUSTER;
		count++;
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	if (count == 0)
		claim.mismatch = "Table lake.catalog_identity is empty.";
	return claim;
}

static pg_noinline void
throw_copy(const char *action, const char *detail)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot %s because this database might be a copy",
				   action),
			errdetail_internal("%s", detail),
			errhint("If the original database is no longer in use, call lake.claim_catalog()."));
}

void
catalog_identity_check(void)
{
	Claim		claim = read_claim();

	if (claim.mismatch != NULL)
		throw_copy("delete lake files", claim.mismatch);
	if (claim.originals != NIL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot delete files that database \"%s\" may still need",
					   NameStr(((Form_pg_database) linitial(claim.originals))->datname)),
				errdetail("The current database is a copy of that one."),
				errhint("Drop that database.  If the two share no lake tables, set lake.catalog_identity.copied_from to null and claim the catalog again."));
}

bool
catalog_identity_allows_deletion(void)
{
	Claim		claim = read_claim();

	return claim.mismatch == NULL && claim.originals == NIL;
}

void
catalog_identity_check_write(void)
{
	Claim		claim;

	PreventCommandDuringRecovery("a write to a lake table");
	claim = read_claim();
	if (!claim.may_write)
		throw_copy("write to lake tables", claim.mismatch);
}

bool
catalog_identity_may_write(void)
{
	return !RecoveryInProgress() && read_claim().may_write;
}

void
catalog_identity_check_claimed(const char *action)
{
	Claim		claim = read_claim();

	if (claim.mismatch != NULL)
		throw_copy(action, claim.mismatch);
}

const char *
catalog_identity_name(void)
{
	Claim		claim = read_claim();

	return claim.may_write ? claim.name : NULL;
}

/*
 * With ALTER DATABASE SET, its owner could make every session of other roles
 * look like a restore.
 */
static bool
is_set_by_session(const char *name)
{
	return compat_setting_source(name) >= PGC_S_CLIENT;
}

/* The settings of a SECURITY DEFINER function can come from any of its callers. */
bool
session_skips_validation(void)
{
	return !check_function_bodies && !InLocalUserIdChange() &&
		is_set_by_session("check_function_bodies");
}

/* Every dump sets these, except that --enable-row-security leaves row_security on. */
bool
session_has_dump_settings(void)
{
	return !check_function_bodies && is_set_by_session("check_function_bodies") &&
		((!row_security && is_set_by_session("row_security")) ||
		 (namespace_search_path[0] == '\0' && is_set_by_session("search_path")));
}

bool
session_restores_dump(void)
{
	return !InLocalUserIdChange() && session_has_dump_settings();
}

/*
 * A dump can load a table's rows before those of lake.catalog_identity, while
 * the database still looks like a new one.  Its SECURITY DEFINER triggers must not write either.
 */
void
catalog_identity_check_restore(void)
{
	if (session_has_dump_settings() && read_claim().takeover_ms == 0)
		throw_copy("write to lake tables",
				   "A dump is being restored into a lake table that has data or was restored from a dump.");
}

bool
catalog_identity_has_dump(void)
{
	return read_claim().claim_count != 1;
}

int64
catalog_identity_takeover_ms(void)
{
	return read_claim().takeover_ms;
}

void
catalog_identity_claim(void)
{
	Relation	rel = extension_table_open("catalog_identity",
										   ShareRowExclusiveLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0,
										  NULL);
	Datum		values[IDENTITY_COLUMNS];
	bool		nulls[IDENTITY_COLUMNS] = {false};
	ArrayBuildState *originals = initArrayResult(OIDOID, CurrentMemoryContext, false);
	Claim		claim = read_claim();
	HeapTuple	tuple;
	ListCell   *cell;

	foreach(cell, claim.originals)
		accumArrayResult(originals,
						 ObjectIdGetDatum(((Form_pg_database) lfirst(cell))->oid),
						 false, OIDOID, CurrentMemoryContext);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Datum		version = heap_getattr(tuple, IDENTITY_DUMPED_VERSION + 1,
										   RelationGetDescr(rel), &is_null);

		/*
		 * Without the dump's private state, cleanup could delete files of
		 * clones.
		 */
		if (!is_null)
			extension_check_dump(TextDatumGetCString(version));
		CatalogTupleDelete(rel, &tuple->t_self);
	}
	systable_endscan(scan);
	values[IDENTITY_SYSTEM_IDENTIFIER] = UInt64GetDatum(GetSystemIdentifier());
	values[IDENTITY_DATABASE_OID] = ObjectIdGetDatum(MyDatabaseId);
	values[IDENTITY_TIMELINE] = UInt32GetDatum(GetWALInsertionTimeLine());
	values[IDENTITY_CLAIMED_AT] = TimestampTzGetDatum(GetCurrentTimestamp());
	values[IDENTITY_CONTROL_FILE] = Int64GetDatum(identify_control_file());
	values[IDENTITY_CLAIMED_BY] = TransactionIdGetDatum(GetCurrentTransactionId());
	values[IDENTITY_IS_TAKEOVER] = BoolGetDatum(!creating_extension);
	values[IDENTITY_HOST_ID] = Int64GetDatum(identify_host());
	values[IDENTITY_COPIED_FROM] = makeArrayResult(originals, CurrentMemoryContext);
	nulls[IDENTITY_PREDECESSORS] = nulls[IDENTITY_DUMPED_VERSION] = true;
	tuple = heap_form_tuple(RelationGetDescr(rel), values, nulls);

	/*
	 * A subscriber that lacks the extension must not stall on CREATE
	 * EXTENSION.
	 */
	if (creating_extension)
		extension_table_insert(rel, tuple, 0);
	else
		CatalogTupleInsert(rel, tuple);
	heap_freetuple(tuple);
	table_close(rel, NoLock);
	/* Later calls in the same statement must see the claim. */
	CommandCounterIncrement();
}

/*
 * Adds a row that matches no database.  With no row at all, a dump of this database would not be
 * recognized as a copy.  The lock excludes a claim, but not the other jobs of a parallel restore.
 */
void
catalog_identity_release(void)
{
	Relation	rel = extension_table_open("catalog_identity", RowExclusiveLock);
	Datum		values[IDENTITY_COLUMNS] = {
		[IDENTITY_SYSTEM_IDENTIFIER] = UInt64GetDatum(NO_CLUSTER),
		[IDENTITY_CLAIMED_AT] = TimestampTzGetDatum(GetCurrentTimestamp())
	};
	bool		nulls[IDENTITY_COLUMNS];

	for (int i = 0; i < IDENTITY_COLUMNS; i++)
		nulls[i] = i > IDENTITY_CLAIMED_AT && i != IDENTITY_IS_TAKEOVER;
	if (read_claim().may_write)
		extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}
