/*
 * The catalog of one Delta table, which is its own log.
 *
 * A commit creates the log file of the next version with a conditional put.  Unlike
 * other tables that are addressed by path, a Delta table is meant to be written this
 * way; one that leaves its commits to a real catalog says so in its protocol.
 */
#include <string.h>

#include "catalogs/delta_catalog.h"
#include "catalogs/metadata_file.h"
#include "delta/delta_format.h"
#include "delta/write/checkpoint_writer.h"
#include "delta/write/delta_updates.h"
#include "io/file.h"
#include "io/location.h"
#include "io/uncommitted_files.h"
#include "table/table_root.h"

#define DEFAULT_CHECKPOINT_INTERVAL 10
#define VERSION_DIGITS 20

typedef struct DeltaCatalog
{
	Catalog		base;
	const char *location;
} DeltaCatalog;

/* The argument of write_checkpoint() */
typedef struct LogPosition
{
	ObjectStore *store;
	const char *location;		/* of the table */
	int64_t		version;
} LogPosition;

static bool
load_table(Catalog *catalog, LakeArena *arena, TableIdent ident, void *snapshot,
		   TableHandle *handle)
{
	(void) ident, (void) snapshot;
	*handle = (TableHandle) {.format = catalog->format};
	return delta_locate(arena, catalog->store, ((DeltaCatalog *) catalog)->location, handle);
}

static void
attach(Catalog *catalog, TableIdent ident, const TableHandle *handle)
{
	LakeArena  *scratch = lake_arena_create(catalog->store->arena, "Delta log listing");

	(void) ident;
	(void) log_recall_commit(scratch, catalog->store, handle->location);
	lake_arena_destroy(scratch);
}

static const char *
missing_hint(Catalog *catalog, LakeArena *arena, TableIdent ident)
{
	const char *hint = table_root_mismatch_hint(arena, catalog->store,
												((DeltaCatalog *) catalog)->location,
												catalog->format->name);

	(void) ident;
	return hint != NULL ? hint :
		"The location has no commits in _delta_log.  To create a table, use the option create_if_missing.";
}

/* ---- committing ---- */

/* The hidden file is the transaction's own view of the new version. */
static void
prepare(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	commit->metadata_file = metadata_file_write_hidden(arena, catalog->store, catalog->format,
													   commit->base_table, commit->updates);
}

/* Creates the commit file.  It need not have been prepared if lake_store_is_put_checked(). */
static CommitResult
publish(LakeArena *arena, ObjectStore *store, TableCommit *commit)
{
	const DeltaUpdates *updates = delta_updates(commit->updates);
	const char *location = log_commit_location(arena, updates->location, updates->version);
	LakeBytes	text = delta_commit_text(arena, commit->base_table, commit->updates);
	CommitResult result;

	if (commit->metadata_file != NULL)
		lake_store_check_conditional_put(store, arena, commit->metadata_file, text);
	result = metadata_file_publish(arena, store, commit, location, text);
	if (result != CATALOG_OK)
		return result;
	log_note_commit(arena, store, location, text);
	if (commit->metadata_file != NULL)
		uncommitted_discard(store->uncommitted, commit->metadata_file);
	return CATALOG_OK;
}

/*
 * The base of our commit is gone.  If we were delayed before the put, the name may have
 * been free only because the table had been dropped, or because log cleanup had deleted
 * it, and no reader will ever replay our file.  Only a checkpoint of the base or of our
 * own version rules that out.  Otherwise it cannot be told from a delay after the put.
 */
static CommitResult
check_missing_base(LakeArena *arena, ObjectStore *store, TableCommit *commit)
{
	const DeltaUpdates *updates = delta_updates(commit->updates);
	const char *location = log_commit_location(arena, updates->location, updates->version);
	LogListing	listing = log_list_all(arena, store, &delta_table(commit->base_table)->log);
	const LogCheckpoint *checkpoint = log_find_checkpoint(&listing, updates->version);

	if (checkpoint != NULL && checkpoint->version >= updates->version - 1)
		return CATALOG_OK;

	/*
	 * No version is read from the file, but it would pass for proof of
	 * success.
	 */
	lake_store_remove(store, arena, lake_store_new_path(store, arena, location));
	return catalog_report_unknown(commit,
								  "could not determine whether \"%s\" was committed, because the table was dropped or the log has been cleaned up beyond it",
								  location);
}

/*
 * Checks that the table was not dropped or recreated during the put.  identity is that of the
 * base file before the put.  In a recreated table, our commit file would add data files
 * that no longer exist, so we delete it.  If it already has a successor, however, it must
 * stay, or the log would have a gap.
 */
static CommitResult
check_base(LakeArena *arena, ObjectStore *store, TableCommit *commit, uint64_t identity)
{
	const DeltaUpdates *updates = delta_updates(commit->updates);
	const char *location = log_commit_location(arena, updates->location, updates->version);
	LakeFileStatus status;
	TableHandle head = {.format = commit->base.format};
	const LakeTable *table;

	if (!lake_file_find_status(store, arena, commit->base.location, &status))
		return check_missing_base(arena, store, commit);
	if (status.identity == identity || !delta_locate(arena, store, updates->location, &head))
		return CATALOG_OK;
	table = head.format->open(arena, store, &commit->base);
	if (format_is_same_table(commit->base_table, table))
		return CATALOG_OK;
	if (strcmp(head.location, location) == 0 &&
		delta_search_log(arena, head.format->open(arena, store, &head), store,
						 delta_commit_evidence(arena, commit->updates)) == EVIDENCE_APPLIED)
		lake_store_remove(store, arena, lake_store_new_path(store, arena, location));
	return catalog_report_unknown(commit,
								  "table was dropped and recreated while \"%s\" was being committed",
								  location);
}

static void
write_checkpoint(LakeArena *arena, void *arg)
{
	const LogPosition *position = arg;

	position->store->uncommitted = uncommitted_create(arena);
	checkpoint_write(arena, position->store, position->location, position->version);
}

void
delta_catalog_checkpoint(ObjectStore *store, const TableCommit *commit)
{
	const DeltaUpdates *updates = delta_updates(commit->updates);
	int64_t		interval = definition_number(delta_table(commit->base_table)->definition,
											 "delta.checkpointInterval",
											 DEFAULT_CHECKPOINT_INTERVAL);
	LogPosition position = {store, updates->location, updates->version};
	UncommittedFiles *files = store->uncommitted;
	LakeCaughtError error;
	bool		is_written;

	if (interval == 0 || updates->version % interval != 0)
		return;
	is_written = lake_run_guarded(write_checkpoint, &position, &error);
	store->uncommitted = files;
	if (!is_written)
		lake_log(LAKE_LOG_WARNING, "could not write a checkpoint of Delta table \"%s\": %s",
				 updates->location, error.message);
}

/*
 * log_confirm_head() proves only that the base still exists.  With a short retention, a cleanup
 * that deletes files out of order could free the name of its successor during our statement.
 */
static bool
may_clean_log_early(LakeArena *arena, const LakeTable *table)
{
	return table_property(arena, table, "delta.logRetentionDuration") != NULL;
}

static CommitResult
commit_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	const DeltaUpdates *updates = delta_updates(commit->updates);
	bool		is_remote = lake_store_is_remote(catalog->store, arena, commit->base.location);
	LakeFileStatus base = {0};
	CommitResult result;

	if (updates != NULL &&
		definition_is_catalog_managed(delta_table(commit->base_table)->definition))
		lake_throw(LAKE_ERROR_INTERNAL, "commit would bypass the catalog of a Delta table");
	if (updates != NULL && !is_remote)
		(void) lake_file_find_status(catalog->store, arena, commit->base.location, &base);

	/*
	 * A free name does not prove that the base is current: log cleanup frees
	 * names too, and the table may have been deleted.  The statement's
	 * listing predates the uploads, and check_base() cannot always take a
	 * commit out of a recreated table's log, so ask the store again.
	 */
	commit->current = commit->base;
	if ((updates == NULL || may_clean_log_early(arena, commit->base_table) ||
		 !log_confirm_head(arena, catalog->store, &commit->current)) &&
		!load_table(catalog, arena, commit->ident, NULL, &commit->current))
		return CATALOG_GONE;
	if (strcmp(commit->current.location, commit->base.location) != 0)
		return CATALOG_STALE;
	if (commit->base.token != NULL && commit->current.token != NULL &&
		strcmp(commit->current.token, commit->base.token) != 0)
		return CATALOG_GONE;
	if (updates == NULL)
		return CATALOG_OK;

	/*
	 * The listing identifies the base file, so this normally takes no
	 * request.  A base that was not refreshed has no token.
	 */
	if (is_remote)
	{
		lake_file_cache_key(catalog->store, arena, commit->base.location,
							FILE_METADATA, "Delta log file", &base);
		base.identity = base.version;
		if (!format_is_same_table(commit->base_table,
								  format_open_cached(arena, catalog->store, &commit->current)))
			return CATALOG_GONE;
	}
	commit->current.location = commit->current.token = NULL;
	result = publish(arena, catalog->store, commit);
	if (result == CATALOG_OK)
		result = check_base(arena, catalog->store, commit, base.identity);
	if (result != CATALOG_OK)
		return result;
	commit->current.location = log_commit_location(arena, updates->location, updates->version);
	delta_catalog_checkpoint(catalog->store, commit);
	return CATALOG_OK;
}

/* ---- creating ---- */

static const char *
default_location(Catalog *catalog, LakeArena *arena, TableIdent ident)
{
	(void) arena, (void) ident;
	return ((DeltaCatalog *) catalog)->location;
}

static bool
create_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	const char *location = log_commit_location(arena, ((DeltaCatalog *) catalog)->location, 0);

	commit->state = lake_strdup(arena, lake_store_new_path(catalog->store, arena, location));
	return metadata_file_is_created(commit, publish(arena, catalog->store, commit));
}

/*
 * Version 0 must stay if another writer can commit version 1.  That could happen
 * just after we have looked for it, and its log would then be unreadable.
 */
static bool
undo_create(Catalog *catalog, const TableCommit *commit)
{
	if (commit->is_private)
		return lake_store_try_remove(catalog->store, commit->state);
	lake_log(LAKE_LOG_WARNING,
			 "new Delta table \"%s\" was not removed, because other writers might be using it",
			 ((DeltaCatalog *) catalog)->location);
	return false;
}

static const CatalogOps delta_ops = {
	.name = "Delta",
	.capabilities = CATALOG_CAN_COMMIT | CATALOG_IS_TABLE_LOG,
	.load_table = load_table,
	.attach = attach,
	.missing_hint = missing_hint,
	.prepare = prepare,
	.commit = commit_table,
	.default_location = default_location,
	.create_table = create_table,
	.undo_create = undo_create
};

Catalog *
delta_catalog_create(LakeArena *arena, ObjectStore *store, const char *location)
{
	DeltaCatalog *catalog = lake_alloc(arena, sizeof *catalog);

	/* Versions and files are compared by location, however it was spelled. */
	catalog->location = location_normalize(arena, location);
	catalog->base.ops = &delta_ops;
	catalog->base.store = store;
	catalog->base.format = &delta_format;
	catalog->base.description = lake_printf(arena, "Delta table \"%s\"", catalog->location);
	return &catalog->base;
}

bool
delta_catalog_is_version(const char *location)
{
	static const char directory[] = "/_delta_log/";
	const char *slash = strrchr(location, '/');
	size_t		len = strlen(directory);

	return slash != NULL && (size_t) (slash + 1 - location) >= len &&
		strncmp(slash + 1 - len, directory, len) == 0 &&
		strspn(slash + 1, "0123456789") == VERSION_DIGITS;
}
