/*
 * lake.remove_orphan_files(), which finds files in a table's directory that
 * its metadata does not reference, such as those of crashed writers.
 *
 * An unreferenced file might belong to a commit in progress.  Files written
 * by this cluster have their transaction in their names, so we can check
 * whether the writer has finished; other files must have a minimum age.  The
 * order of steps matters: list the files, check which transactions have
 * ended, and only then read the table's metadata, since those transactions
 * might have committed.
 *
 * Orphans are added to the deletion queue instead of being deleted
 * immediately, because expired snapshots might still have readers.
 */
#include "postgres.h"

#include "access/xlog.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

#include "io/location.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/commit_intent.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/needed_files.h"
#include "pg/cleanup/ownership.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/cleanup/remove_orphans.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
#include "pg/stats/progress.h"
#include "pg/transaction/external_commit.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/metadata_name.h"
#include "table/orphans.h"

PG_FUNCTION_INFO_V1(lakefdw_remove_orphan_files);

#define DAY_MS			INT64CONST(86400000)
#define DEFAULT_AGE_MS	(3 * DAY_MS)

/* ---- arguments ---- */

/* Returns the cutoff for modification times, in milliseconds since 1970. */
static int64
get_older_than(FunctionCallInfo fcinfo)
{
	int64		now = change_now();
	int64		older_than;

	if (PG_ARGISNULL(1))
		return now - DEFAULT_AGE_MS;
	older_than = change_get_time(fcinfo, 1, "older_than");
	if (older_than > now - DAY_MS)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("argument \"older_than\" must be at least one day in the past"),
				errdetail("Newer files might belong to commits that other engines have in progress."));
	return older_than;
}

/*
 * Returns the directory to search.  Only the foreign server's owner can
 * specify one.
 */
static const char *
get_location(FunctionCallInfo fcinfo, const LakeRelation *relation)
{
	if (PG_ARGISNULL(2))
		return relation->table->location;
	if (!has_privs_of_role(GetUserId(), relation->server->owner))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_FOREIGN_SERVER,
					   GetForeignServer(relation->server_oid)->servername);
	return name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(2)));
}

/* ---- the table ---- */

/* Opens the current version; relation is the earlier result when reopening. */
static LakeRelation *
open_newest(Oid relid, const LakeRelation *relation)
{
	static const LakeSelector current;
	LakeOpen	how = {.selector = &current, .without_columns = true};

	/* The statement's snapshot could miss commits of files that we listed. */
	how.latest = relation != NULL;
	return lake_relation_open(relid, &how);
}

/* Raises an error if the table's orphans cannot be identified safely. */
static void
check_table(const LakeRelation *relation)
{
	if (catalog_has(relation->catalog, CATALOG_NEEDS_NO_PIN))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot identify orphan files of foreign table \"%s\" because its metadata_location is fixed",
					   relation->name));
	if (!catalog_has(relation->catalog, CATALOG_CAN_COMMIT))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot identify orphan files of foreign table \"%s\" because it is not in a catalog",
					   relation->name));
	if (relation->store->is_managed)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot remove files of lake table \"%s\" because its catalog manages the storage",
					   change_table_name(relation)),
				errhint("Use the service's own maintenance."));
	if (!relation->table->format->cleanup->allows_deletion(relation->table))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot remove files of lake table \"%s\" because its property gc.enabled is false",
					   change_table_name(relation)),
				errdetail("The files might belong to other tables."));
	if (pending_operation_count(relation->key) > 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("cannot identify orphan files of lake table \"%s\" because this transaction has changed or locked it",
					   change_table_name(relation)),
				errhint("Call the function in a separate transaction."));
}

/*
 * Unlike expired files, orphans are not known ever to have belonged to the table, so
 * even a table that only reads its directory is reason enough to stop.
 */
static MetadataListing
check_ownership(const LakeRelation *relation, const char *location)
{
	const CleanupTable *table = cleanup_table_of(relation);
	const char *path = cleanup_table_path(table, location);
	const char *directory = cleanup_table_find(table, path);

	if (directory == NULL)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("\"%s\" is not within a directory of lake table \"%s\"",
					   name_from_lake(location), change_table_name(relation)),
				errdetail("Files in that location might belong to other tables."));
	catalog_identity_check();
	for (; strcmp(path, directory) != 0; path = location_parent(lake_current_arena(), path))
		ownership_check_subdirectory(table, path);
	return ownership_check(table, OVERLAP_READERS);
}

/* ---- files ---- */

typedef enum WriterState
{
	WRITER_UNKNOWN,				/* another engine or cluster */
	WRITER_RUNNING,
	WRITER_DONE
} WriterState;

/*
 * Returns the state of the transaction that wrote a file.  Our file names
 * contain "lakefdw-<system identifier>-<transaction>-"; see pending_make_prefix().
 */
static WriterState
find_writer(const char *name)
{
	const char *mark = strstr(name, "lakefdw-");
	unsigned long long cluster;
	unsigned long long transaction;
	const volatile PGPROC *process;

	if (mark == NULL || sscanf(mark, "lakefdw-%16llx-%llu-", &cluster, &transaction) != 2 ||
		cluster != GetSystemIdentifier())
		return WRITER_UNKNOWN;
	process = BackendPidGetProc((int) (transaction >> 32));
	return process != NULL && compat_local_xid(process) == (LocalTransactionId) transaction ?
		WRITER_RUNNING : WRITER_DONE;
}

/*
 * Can other databases commit to the table over the network?  Then the end of a
 * transaction proves nothing: a clone of this cluster uses the same IDs, and
 * the request of another database's failed transaction may still arrive.
 */
static bool
is_shared(const LakeRelation *relation)
{
	return !catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION) &&
		external_commit_is_remote(relation);
}

/*
 * Keeps the files of running transactions and the recent files of unknown
 * writers.  With always_check_age, keep all recent files.  This must be done
 * before the table is reopened.
 */
static void
keep_recent_files(const OrphanSearch *search, int64 older_than,
				  bool always_check_age)
{
	size_t		position = 0;
	OrphanFile *file;

	while ((file = orphans_next(search, &position)) != NULL)
	{
		WriterState state = find_writer(file->name);

		progress_advance(PROGRESS_FILES, 1);
		file->is_needed = state == WRITER_RUNNING ||
			((state == WRITER_UNKNOWN || always_check_age) &&
			 file->modified_ms >= older_than);
	}
}

/* Callback that excludes a file that is already in the deletion queue. */
static void
keep_queued_file(void *arg, const QueuedFile *file)
{
	orphans_mark_needed(arg, file->path);
}

/* Guesses the kind of a file from its name. */
static TableFileKind
kind_of(const char *name)
{
	size_t		len = strlen(name);

	if (has_metadata_name(name))
		return TABLE_FILE_METADATA;
	if (len > 5 && strcmp(name + len - 5, ".avro") == 0)
		return strncmp(name, "snap-", 5) == 0 ? TABLE_FILE_MANIFEST_LIST :
			TABLE_FILE_MANIFEST;
	return TABLE_FILE_DATA;
}

/*
 * Keeps the metadata files of a catalog that deletes superseded ones itself.  It does
 * not know about those outside the table's history.
 */
static void
keep_catalog_metadata(const OrphanSearch *search, MetadataListing listing)
{
	List	   *strays = NIL;
	size_t		position = 0;
	OrphanFile *file;

	for (size_t i = 0; i < listing.count; i++)
	{
		if (!listing.files[i].is_ancestor)
			strays = lappend(strays, makeString((char *) listing.files[i].name));
	}
	while ((file = orphans_next(search, &position)) != NULL)
		file->is_needed = kind_of(file->name) == TABLE_FILE_METADATA &&
			!list_member(strays, makeString((char *) file->name));
}

/* Warns and returns true if a failed transaction's commit might yet succeed. */
static bool
has_pending_commit(const LakeRelation *relation)
{
	if (!commit_intent_is_pending(relation->table->uuid))
		return false;
	ereport(WARNING,
			errcode(ERRCODE_OBJECT_IN_USE),
			errmsg("skipping lake table \"%s\" because it has an unresolved commit",
				   change_table_name(relation)),
			errhint("Call lake.resolve_commits() first."));
	return true;
}

/*
 * Adds the orphans to the result, if there is one, and except in a dry run to the
 * queue.  Returns their number.
 */
static int64
process_orphans(ReturnSetInfo *result, const LakeRelation *relation,
				const OrphanSearch *search, bool dry_run)
{
	DeletionQueue *queue = dry_run ? NULL :
		deletion_queue_begin(cleanup_table_of(relation));
	size_t		position = 0;
	int64		count = 0;
	const OrphanFile *file;

	while ((file = orphans_next(search, &position)) != NULL)
	{
		Datum		value;
		bool		is_null = false;

		if (!dry_run && !deletion_queue_add(queue, kind_of(file->name),
											file->location, file->size))
			continue;
		count++;
		if (result == NULL)
			continue;
		value = inspect_text(file->location);
		tuplestore_putvalues(result->setResult, result->setDesc, &value,
							 &is_null);
		pfree(DatumGetPointer(value));
	}
	if (!dry_run)
		deletion_queue_end(queue);
	return count;
}

/* Paths contain partition values, and MAINTAIN does not imply SELECT. */
static void
check_may_see_paths(const LakeRelation *relation)
{
	if (!privilege_reads_partitions(relation, GetUserId()))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied for foreign table %s",
					   relation->name),
				errdetail("Listing orphan files requires the SELECT privilege on all partition columns."));
}

/*
 * Keeps the files that the table's history segments and clones need.  They would not be deleted
 * anyway, but must not be reported as orphans.
 */
static void
apply_decision(OrphanSearch *search, const LakeRelation *relation)
{
	const FileCandidates candidates = {
		.table = cleanup_table_of(relation),
		.widest = FILE_CLASS_CONTENTS,
		.scope = OVERLAP_READERS,
		.keep = orphans_mark_location,
		.arg = search
	};
	FileDecision decision = needed_files_decide(&candidates);

	if (decision.obstacle != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot identify orphan files of lake table \"%s\" because %s",
					   change_table_name(relation), decision.obstacle));
}

/*
 * Returns the table's orphans, or NULL if they cannot be identified at present.
 * Replaces *relation with the version that was searched.
 */
static OrphanSearch *
find_orphans(LakeRelation **relation, const char *location, int64 older_than,
			 bool always_check_age)
{
	const LakeTable *listed = (*relation)->table;
	const TableFormat *format = listed->format;
	OrphanSearch *search;
	MetadataListing listing;

	check_table(*relation);
	progress_begin("remove_orphan_files", (*relation)->relid);
	listing = check_ownership(*relation, location);
	progress_phase("listing files");
	search = orphans_list(lake_current_arena(), (*relation)->store, (*relation)->table,
						  location);
	keep_recent_files(search, older_than, always_check_age);
	if (has_pending_commit(*relation))
		return NULL;
	progress_phase("checking references");
	*relation = open_newest((*relation)->relid, *relation);
	format_require((*relation)->table->format, (*relation)->table->format == format,
				   "lake.remove_orphan_files()");
	if (!format_is_same_table(listed, (*relation)->table))
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("lake table \"%s\" was replaced while its files were being listed",
					   change_table_name(*relation)));
	deletion_queue_visit(listed->uuid, keep_queued_file, search);
	orphans_match(search, format_open_complete(lake_current_arena(), (*relation)->store,
											   (*relation)->table));
	if (orphans_have_contents(search))
		apply_decision(search, *relation);
	if (catalog_has((*relation)->catalog, CATALOG_WRITES_METADATA))
		keep_catalog_metadata(search, listing);
	return search;
}

int64
remove_own_orphans(Oid relid, bool *has_more)
{
	LakeRelation *relation = open_newest(relid, NULL);
	int64		cutoff = is_shared(relation) ? change_now() - DAY_MS : PG_INT64_MAX;
	OrphanSearch *search;
	OrphanFile *file;
	size_t		position = 0;

	*has_more = false;
	if (relation->store->is_managed ||
		!relation->table->format->cleanup->allows_deletion(relation->table))
		return 0;
	/* Never treat the file of an unknown writer as old enough. */
	search = find_orphans(&relation, relation->table->location, PG_INT64_MIN, false);
	*has_more = search == NULL;
	while (search != NULL && (file = orphans_next(search, &position)) != NULL)
	{
		file->is_needed = file->modified_ms >= cutoff;
		*has_more |= file->is_needed;
	}
	return search == NULL ? 0 : process_orphans(NULL, relation, search, false);
}

Datum
lakefdw_remove_orphan_files(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	Oid			relid = change_check(fcinfo, "lake.remove_orphan_files()",
									 CHANGE_AS_MAINTAINER);
	LakeRelation *relation = open_newest(relid, NULL);
	int64		older_than = get_older_than(fcinfo);
	const char *location = get_location(fcinfo, relation);
	OrphanSearch *search;

	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	check_may_see_paths(relation);
	require_cleanup(fcinfo, relation->table->format);
	search = find_orphans(&relation, location, older_than,
						  !PG_ARGISNULL(1) || is_shared(relation));
	if (search != NULL)
		(void) process_orphans(result, relation, search, PG_ARGISNULL(3) || PG_GETARG_BOOL(3));
	progress_end();
	return (Datum) 0;
}
