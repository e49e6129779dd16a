/*
 * Deleting superseded metadata files before lakefdw.deletion_delay has passed.
 *
 * Each metadata file repeats the table's whole history, so their total size
 * grows with the square of the number of commits.  A file is "redundant" if its
 * successor describes all of its snapshots, since lake.repair_table() can then
 * do without it.  Commits queue such files (file_cleanup.c), and later commits
 * delete them here.
 *
 * The full ownership check is too slow for a commit.  It is enough that the
 * file was committed through the table's own catalog entry, and that nothing
 * else in this database or in the table's catalog points to it.  Another server's
 * remote catalog may point to it as well, and asking can take a request for each
 * table.  So if one can reach the file, we leave it to lake.process_deletions(),
 * for which it is due just as early.
 *
 * Listing the table's own remote catalog takes an unknown number of requests, and
 * a session may not last long enough to learn it.  So every 16th version may spend 4
 * requests, every 32nd 8, and so on, and gives up if they do not suffice.  A larger
 * catalog is thus checked less often, and a commit averages less than one request.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_foreign_table.h"
#include "commands/defrem.h"
#include "utils/builtins.h"
#include "utils/rel.h"

#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/local_entries.h"
#include "pg/cleanup/deletion_horizon.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/redundant_metadata.h"
#include "pg/cleanup/unreadable_tables.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/cleanup.h"
#include "table/metadata_name.h"

/* Files are deleted in batches, to amortize the cost of the checks. */
#define MIN_FILES			4
#define MAX_FILES			(2 * MAX_PERIOD)

/* The numbers of commits between listings of a remote catalog; powers of two */
#define MIN_PERIOD			16
#define MAX_PERIOD			512
#define COMMITS_PER_REQUEST	4

typedef struct Batch
{
	const LakeRelation *relation;
	const LakeTable *head;
	Relation	rel;
	int			period;			/* the batch has at most twice as many files */
	int			count;
	HeapTuple	rows[MAX_FILES];
	const char *paths[MAX_FILES];
	bool		is_needed[MAX_FILES];
	bool		is_local;		/* beyond the reach of other remote catalogs? */
	List	   *remote_entries; /* locations in the table's own catalog */
} Batch;

/* Returns the longest period that ends with this version, or 0 if none does. */
static int
listing_period(const LakeTable *head)
{
	MetadataName name;
	int			period = MAX_PERIOD;

	if (!metadata_name_parse(location_name(head->metadata_location), &name))
		return 0;
	while (period >= MIN_PERIOD && name.number % period != 0)
		period /= 2;
	return period >= MIN_PERIOD ? period : 0;
}

/* Collects the oldest due rows.  A copy of the table has the same UUID. */
static void
find_due_rows(Batch *batch)
{
	LakeArena  *arena = lake_current_arena();
	const char *directory =
		location_parent(arena, lake_store_new_path(batch->relation->store, arena,
											   batch->head->metadata_location));
	DeletionHorizon horizon = deletion_horizon(batch->rel);
	SysScanDesc scan = deletion_queue_scan_metadata(batch->rel, batch->head->uuid, true);
	HeapTuple	tuple;

	while (batch->count < 2 * batch->period &&
		   (tuple = systable_getnext_ordered(scan, ForwardScanDirection)) != NULL &&
		   deletion_is_due(&horizon, batch->rel, tuple))
	{
		const char *path = deletion_queue_path(batch->rel, tuple);

		if (strcmp(location_parent(arena, path), directory) != 0)
			continue;
		batch->paths[batch->count] = path;
		batch->rows[batch->count++] = heap_copytuple(tuple);
	}
	deletion_queue_end_scan(scan);
}

/* Lists the metadata files that the entries of the table's remote catalog point to. */
static List *
list_remote_entries(const Batch *batch, const SearchScope *scope)
{
	const LakeRelation *relation = batch->relation;
	const char *name_space = scope_ignores_server(scope, relation->server_oid) ?
		relation->options->name_space : NULL;
	List	   *locations = NIL;
	const CatalogEntry *entries;
	size_t		count;

	uncommitted_start_sync(relation->store->uncommitted);
	entries = relation->catalog->ops->list_within(relation->catalog, lake_current_arena(),
												  name_space, batch->period / COMMITS_PER_REQUEST,
												  &count);
	for (size_t i = 0; i < count; i++)
	{
		if (entries[i].location != NULL)
			locations = lappend(locations, unconstify(char *, entries[i].location));
	}
	return locations;
}

/*
 * lake_try callback: sets is_local and remote_entries.  All files of a batch are in
 * one directory.
 */
static void
check_remote_catalogs(void *arg)
{
	Batch	   *batch = arg;
	SearchScope scope = {
		.directories = list_make1(lake_store_real_path(batch->relation->store, lake_current_arena(),
													   batch->paths[0])),
		.server_oids = list_make1_oid(batch->relation->server_oid)
	};

	batch->is_local = !remote_catalogs_may_use(&scope);
	if (batch->is_local && batch->relation->catalog->ops->remote)
		batch->remote_entries = list_remote_entries(batch, &scope);
}

/* Deletes the batch's rows, up to the first that another session has locked. */
static void
take_rows(Batch *batch)
{
	for (int i = 0; i < batch->count; i++)
	{
		HeapTuple	row = batch->rows[i];

		if (!extension_table_try_delete(batch->rel, &row->t_self))
		{
			batch->count = i;
			return;
		}
		/* An asynchronous commit is visible before it is durable. */
		XLogFlush(TransactionIdGetCommitLSN(HeapTupleHeaderGetXmin(row->t_data)));
	}
}

/* Returns the values of an option in a system catalog, as a list of strings. */
static List *
list_option_values(Oid catalog, AttrNumber column, const char *name)
{
	Relation	rel = table_open(catalog, AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	List	   *values = NIL;
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Datum		options = heap_getattr(tuple, column, RelationGetDescr(rel), &is_null);
		ListCell   *cell;

		foreach(cell, is_null ? NIL : untransformRelOptions(options))
		{
			if (strcmp(lfirst_node(DefElem, cell)->defname, name) == 0)
				values = lappend(values, defGetString(lfirst(cell)));
		}
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return values;
}

/* Lists the metadata files that hosted entries and foreign tables point to. */
static List *
list_referenced(void)
{
	List	   *schemas = list_option_values(ForeignServerRelationId,
											 Anum_pg_foreign_server_srvoptions,
											 "catalog_schema");

	return list_concat(local_entries_locations(schemas),
					   list_option_values(ForeignTableRelationId,
										  Anum_pg_foreign_table_ftoptions,
										  "metadata_location"));
}

/*
 * Might the file be in use?  It is if the table has gone back to an earlier
 * version.  Only names are compared, since others may use another path_map.
 */
static bool
is_needed(const char *path, const char *oldest_logged, List *referenced)
{
	const char *name = location_name(path);
	MetadataName file;
	MetadataName oldest;
	ListCell   *cell;

	if (!metadata_name_parse(name, &file) ||
		!metadata_name_parse(location_name(oldest_logged), &oldest) ||
		file.number >= oldest.number)
		return true;
	foreach(cell, referenced)
	{
		if (strcmp(location_name(lfirst(cell)), name) == 0)
			return true;
	}
	return false;
}

/* lake_try callback: sets is_needed, and deletes the other files. */
static void
delete_files(void *arg)
{
	Batch	   *batch = arg;
	const LakeTable *head = batch->head;
	List	   *referenced = list_concat(list_referenced(), batch->remote_entries);
	const char *paths[MAX_FILES];
	size_t		count = 0;
	size_t		length;
	const MetadataLogEntry *log =
		head->format->cleanup->metadata_log(lake_current_arena(), head, &length);

	for (int i = 0; i < batch->count; i++)
	{
		batch->is_needed[i] = length == 0 ||
			is_needed(batch->paths[i], log[0].file, referenced);
		if (!batch->is_needed[i])
			paths[count++] = batch->paths[i];
	}
	lake_store_remove_all(batch->relation->store, lake_current_arena(), paths, count);
}

/* Queues a file again as an ordinary one, so that commits do not retry it. */
static void
requeue(Relation rel, HeapTuple row)
{
	int			column = QUEUE_IS_REDUNDANT + 1;
	Datum		value = 0;
	bool		is_null = true;

	extension_table_insert(rel, heap_modify_tuple_by_cols(row, RelationGetDescr(rel), 1,
														  &column, &value, &is_null), 0);
}

static void
log_failure(const Batch *batch, const ErrorData *error)
{
	ereport(LOG_SERVER_ONLY,
			(errcode(error->sqlerrcode),
			 errmsg("could not delete superseded metadata files of foreign table \"%s\": %s",
					batch->relation->name, error->message)));
}

/* If the transaction aborts, the rows return, and a later commit drops them. */
static void
delete_batch(Batch *batch)
{
	const ErrorData *error = lake_try_in_commit(check_remote_catalogs, batch);

	/* Running out of requests is expected, except in the longest period. */
	if (error != NULL &&
		(error->sqlerrcode != ERRCODE_PROGRAM_LIMIT_EXCEEDED || batch->period == MAX_PERIOD))
		log_failure(batch, error);
	if (error != NULL || !batch->is_local)
		return;
	take_rows(batch);
	if (batch->count == 0)
		return;
	uncommitted_start_sync(batch->relation->store->uncommitted);
	error = lake_try_in_commit(delete_files, batch);
	if (error != NULL)
		log_failure(batch, error);
	for (int i = 0; i < batch->count; i++)
	{
		if (error != NULL || batch->is_needed[i])
			requeue(batch->rel, batch->rows[i]);
	}
}

void
redundant_metadata_delete(const LakeRelation *relation, const LakeTable *head)
{
	const CleanupOps *cleanup = head->format->cleanup;
	Batch		batch = {.relation = relation, .head = head};

	batch.period = relation->catalog->ops->remote ? listing_period(head) : MIN_PERIOD;
	if (batch.period == 0 || head->uuid == NULL || cleanup->deletes_old_metadata == NULL ||
		!cleanup->deletes_old_metadata(head) || !cleanup->allows_deletion(relation->table))
		return;
	batch.rel = extension_table_open("deletion_queue", RowExclusiveLock);
	find_due_rows(&batch);
	if (batch.count >= MIN_FILES && catalog_identity_allows_deletion())
		delete_batch(&batch);
	table_close(batch.rel, NoLock);
}
