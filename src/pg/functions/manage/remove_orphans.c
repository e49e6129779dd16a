/*
 * lake.remove_orphan_files(): files in a table's directory that no version of it
 * has, left behind by killed transactions and other engines' failures.
 *
 * A file that is not in the table may be about to come into it.  Of files of this
 * cluster's own transactions, which have the transaction's number in their names,
 * it is known whether that has ended; others must be old.  The order matters:
 * list the files, see which transactions have ended, and only then read which
 * files the table has, since those transactions may have committed them.
 *
 * What is found is queued: old versions, which have expired, may have readers.
 *
 * Reference, 10.2; decisions, 2.4.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xlog.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/procarray.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

#include "iceberg/maintenance/expire.h"
#include "iceberg/maintenance/orphans.h"
#include "io/location.h"
#include "io/store.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/known_tables.h"
#include "pg/cleanup/ownership.h"
#include "pg/functions/arguments.h"
#include "pg/functions/manage/change_table.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
#include "pg/util/runtime_pg.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/metadata_name.h"

PG_FUNCTION_INFO_V1(lakefdw_remove_orphan_files);

#define DAY_MS			INT64CONST(86400000)
#define DEFAULT_AGE_MS	(3 * DAY_MS)

/* transactions older than that have ended for sure: the server would not run */
#define MAX_RUNNING_AGE	(UINT64CONST(1) << 31)

/* ---- arguments ---- */

/* files that were modified before may go, in milliseconds since 1970 */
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
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("argument \"older_than\" must be a day ago at least"),
				 errdetail("Younger files may belong to commits of other engines that are under way.")));
	return older_than;
}

static const char *
get_location(FunctionCallInfo fcinfo, const LakeRelation *relation)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const char *location;

	if (PG_ARGISNULL(2))
		return relation->table->location;
	if (!has_privs_of_role(GetUserId(), relation->server->owner))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_FOREIGN_SERVER,
					   GetForeignServer(relation->server_oid)->servername);
	location = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(2)));
	if (!directories_contain(arena, relation->store,
							 table_directories(arena, relation->table), location))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" is not within a directory of lake table \"%s\"",
						name_from_lake(location), change_table_name(relation)),
				 errdetail("Its files may belong to others.")));
	return location;
}

/* ---- the table ---- */

static LakeRelation *
open_newest(Oid relid, const LakeRelation *relation)
{
	static const LakeSelector current;
	LakeOpen	how = {.selector = &current, .without_columns = true};

	/* the statement's snapshot would miss commits whose files are listed */
	how.latest = relation != NULL;
	return lake_relation_open(relid, &how);
}

static void
check_table(const LakeRelation *relation)
{
	if (relation->catalog->ops->immutable)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot tell which files of foreign table \"%s\" are orphans, since its metadata_location is fixed",
						relation->name)));
	if (!iceberg_allows_deletion(relation->table))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot remove files of lake table \"%s\", since its property gc.enabled is false",
						change_table_name(relation)),
				 errdetail("They may belong to other tables.")));
	if (pending_operation_count(relation->key) > 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("cannot look for orphans of lake table \"%s\", since this transaction has changed or locked it",
						change_table_name(relation)),
				 errhint("Do it in a transaction of its own.")));
}

/*
 * Unlike expired files, orphans are not known ever to have belonged to the table,
 * so a neighbor that cannot be read is reason enough to stop.  Returns the result
 * of ownership_check.
 */
static List *
check_ownership(const LakeRelation *relation, const char *location)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	ObjectStore *store = relation->store;
	const KnownTable *table = known_table_of(relation);
	List	   *known = known_tables_near(table);
	List	   *strays = ownership_check(table, known);
	ListCell   *cell;

	ownership_check_directory(table, known,
							  lake_store_canonical(store, arena, location));
	foreach(cell, known)
	{
		const KnownTable *other = lfirst(cell);

		if (other->kind == KNOWN_ENTRY && other->error != NULL &&
			strcmp(lake_table_key(relation->server, other->options),
				   other->key) == 0 &&
			lake_store_allows(store, arena,
							  lake_store_canonical(store, arena,
												   other->metadata_location)))
			ereport(ERROR,
					(errcode(other->error->sqlerrcode),
					 errmsg("could not determine the directories of %s: %s",
							other->description, other->error->message)));
	}
	return strays;
}

/* ---- files ---- */

typedef enum WriterState
{
	WRITER_UNKNOWN,				/* another engine, another cluster */
	WRITER_RUNNING,
	WRITER_DONE
} WriterState;

/* "...lakefdw-<cluster>-<transaction>-<random>..." (pending_make_prefix) */
static WriterState
find_writer(const char *name)
{
	uint64		next = U64FromFullTransactionId(ReadNextFullTransactionId());
	const char *mark = strstr(name, "lakefdw-");
	unsigned long long cluster;
	unsigned long long xid;

	if (mark == NULL ||
		sscanf(mark, "lakefdw-%16llx-%llu-", &cluster, &xid) != 2 ||
		cluster != GetSystemIdentifier() || xid >= next)
		return WRITER_UNKNOWN;
	if (next - xid < MAX_RUNNING_AGE &&
		TransactionIdIsInProgress((TransactionId) xid))
		return WRITER_RUNNING;
	return WRITER_DONE;
}

/* before the table is read */
static void
keep_young_files(const OrphanSearch *search, int64 older_than,
				 bool is_for_all)
{
	size_t		position = 0;
	OrphanFile *file;

	while ((file = orphans_next(search, &position)) != NULL)
	{
		WriterState state = find_writer(file->name);

		CHECK_FOR_INTERRUPTS();
		file->is_needed = state == WRITER_RUNNING ||
			((state == WRITER_UNKNOWN || is_for_all) &&
			 file->modified_ms >= older_than);
	}
}

static void
keep_queued_file(void *arg, const char *path)
{
	orphans_need(arg, path);
}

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

/* Strays that are too young to be orphans may be commits in progress. */
static void
check_strays(const LakeRelation *relation, const OrphanSearch *search,
			 List *strays)
{
	const KnownTable *table = known_table_of(relation);
	size_t		position = 0;
	const OrphanFile *file;
	ListCell   *cell;

	while ((file = orphans_next(search, &position)) != NULL)
	{
		if (kind_of(file->name) != TABLE_FILE_METADATA)
			continue;
		foreach(cell, strays)
		{
			const KnownTable *stray = lfirst(cell);

			if (strcmp(location_name(stray->metadata_location), file->name) == 0)
				ownership_check_stray(table, stray);
		}
	}
}

static void
report(ReturnSetInfo *result, const LakeRelation *relation,
	   const OrphanSearch *search, bool is_dry)
{
	DeletionQueue *queue = is_dry ? NULL :
		deletion_queue_begin(relation->server_oid, relation->store,
						 relation->table);
	size_t		position = 0;
	const OrphanFile *file;

	while ((file = orphans_next(search, &position)) != NULL)
	{
		Datum		value;
		bool		is_null = false;

		if (!is_dry && !deletion_queue_add(queue, kind_of(file->name),
										   file->location))
			continue;
		value = inspect_text(file->location);
		tuplestore_putvalues(result->setResult, result->setDesc, &value,
							 &is_null);
		pfree(DatumGetPointer(value));
	}
	if (!is_dry)
		deletion_queue_end(queue);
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

Datum
lakefdw_remove_orphan_files(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	Oid			relid = change_check(fcinfo, "lake.remove_orphan_files()",
									 CHANGE_AS_OWNER);
	LakeRelation *relation = open_newest(relid, NULL);
	int64		older_than = get_older_than(fcinfo);
	const char *location = get_location(fcinfo, relation);
	OrphanSearch *search;
	List	   *strays;

	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	check_may_see_paths(relation);
	require_iceberg(fcinfo, relation->table->format);
	check_table(relation);
	strays = check_ownership(relation, location);
	search = orphans_list(lake_arena_of(CurrentMemoryContext), relation->store,
						  relation->table, location);
	keep_young_files(search, older_than, !PG_ARGISNULL(1));
	relation = open_newest(relid, relation);
	require_iceberg(fcinfo, relation->table->format);
	orphans_match(search, relation->table);
	deletion_queue_visit(keep_queued_file, search);
	check_strays(relation, search, strays);
	report(result, relation, search, PG_ARGISNULL(3) || PG_GETARG_BOOL(3));
	return (Datum) 0;
}
