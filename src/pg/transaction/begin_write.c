/*
 * Preparing a table's log for a statement: checking that the table can be
 * written, creating the log, and choosing its version and branch.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/snapmgr.h"

#include "data/write/data_writer.h"
#include "io/file.h"
#include "io/http/http.h"
#include "io/store.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/restored_place.h"
#include "pg/catalog/restored_table.h"
#include "pg/config/guc.h"
#include "pg/config/selector.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_log.h"
#include "pg/relation/pin.h"
#include "pg/relation/replica.h"
#include "pg/relation/write_keys.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/external_commit.h"
#include "pg/transaction/writer_lock.h"
#include "pg/transaction/xact.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/history.h"

/* ---- checking that we reach the storage of a catalog's server ---- */

/*
 * A catalog's server sends us the metadata, so we can write to an empty table without reading any
 * file.  With a wrong endpoint, we would commit files that nobody else can find.  Whether we see
 * the server's metadata file shows whether we reach the same storage, unless the catalog vends
 * credentials that cannot read it.
 */

typedef struct FileProbe
{
	ObjectStore *store;
	const char *location;
	bool		exists;
} FileProbe;

/* http_run_guarded callback: sets exists in a FileProbe. */
static void
probe_file(LakeArena *arena, void *arg)
{
	FileProbe  *probe = arg;
	LakeFileStatus status;

	probe->exists = lake_file_find_status(probe->store, arena, probe->location, &status);
}

/*
 * Is a file known not to exist?  Returns false if we cannot look for it, but raises an error if the
 * store is unreachable.
 */
static bool
is_missing(ObjectStore *store, const char *location)
{
	FileProbe	probe = {.store = store, .location = location};
	StoreError	error;

	if (http_run_guarded(probe_file, &probe, 0, &error))
		return !probe.exists;
	CHECK_FOR_INTERRUPTS();

	/* A write would only wait for the same timeout again. */
	if (error.code == LAKE_ERROR_CONNECTION)
	{
		error.hint =
			"Check that the object store is reachable, and that its endpoint has the right scheme, host and port.";
		store_error_throw(&error);
	}
	return false;
}

/*
 * Looks for the metadata file of a committed version, through the relation's
 * store.  Raises 58P01 if the file is missing, and 08006 if the store is
 * unreachable.  Does nothing after other failures, such as a denial.
 */
static void
storage_check_metadata(const LakeRelation *relation)
{
	const char *location = relation->table->metadata_location;
	const StoreBackend *backend;
	PathCandidates candidates;

	if (!is_missing(relation->store, location))
		return;
	backend = lake_store_resolve(relation->store, lake_current_arena(), location, &candidates);
	if (backend->missing_hint != NULL)
		store_throw_missing(backend, "metadata file", location);
	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_FILE),
			errmsg("metadata file \"%s\" of foreign table \"%s\" does not exist",
				   name_from_lake(location), relation->name),
			errdetail("Other engines might not find the files that would be written here."),
			errhint("Check that the server's endpoint and path_map lead to the storage that the catalog uses.  If the catalog writes no metadata files, add the first rows with another engine."));
}

/* ---- beginning a write ---- */

/* Checks that the catalog, version, server and database allow this use. */
static void
check_writable(const LakeRelation *relation, PendingUse use)
{
	const char *action = use == PENDING_LOCK ? "lock rows of" : "write to";

	if (relation->catalog->read_only_hint != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot %s foreign table \"%s\": it is read-only", action, relation->name),
				errhint("%s", relation->catalog->read_only_hint));
	if (!catalog_has(relation->catalog, CATALOG_CAN_COMMIT))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot %s foreign table \"%s\": it refers to %s instead of a table in a catalog",
					   action, relation->name, relation->catalog->description),
				errhint("Register the metadata file with lake.register_table, and create a foreign table for it."));
	if (relation->branch == NULL)
		ereport(ERROR,
				errcode(use == PENDING_LOCK ? ERRCODE_FEATURE_NOT_SUPPORTED :
						ERRCODE_READ_ONLY_SQL_TRANSACTION),
				errmsg("cannot %s an old version of foreign table \"%s\"",
					   action, relation->name),
				errhint("Reset lakefdw.as_of, lakefdw.branch and the table's options snapshot, as_of and ref."));
	if (use != PENDING_LOCK && path_rules_have_local(relation->store->rules) &&
		!has_privs_of_role(relation->server->owner,
						   ROLE_PG_WRITE_SERVER_FILES))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("owner \"%s\" of the foreign server is not allowed to write files",
					   GetUserNameFromId(relation->server->owner, false)),
				errhint("Grant the role \"%s\" to the server's owner.", "pg_write_server_files"));
	if (use == PENDING_LOCK)
		return;
	catalog_identity_check_write();
	if ((use == PENDING_INSERT && relation->table->current_snapshot != NULL) ||
		(session_has_dump_settings() && restored_table_is_marked(relation->relid)))
		catalog_identity_check_restore();
	restored_place_check_write(relation->server, relation->options, relation->table);
}

/*
 * Rejects a write to main while lakefdw.branch names another branch.  Under lakefdw.wap_id,
 * log_of_branch() either stages the rows or refuses them.
 */
static void
check_private(const LakeRelation *relation)
{
	if (!selector_has_branch() || strcmp(relation->branch, "main") != 0)
		return;
	if (relation->selector.kind == LAKE_SELECT_CURRENT &&
		table_find_ref(lake_current_arena(), relation->table, name_to_lake(lake_branch)) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot write to lake table \"%s\" because it has no branch \"%s\"",
					   relation->name, lake_branch),
				errhint("Create the branch with lake.create_branch(), if the table's format has "
						"branches.  To write to \"main\", run %s first.",
						selector_reset_command("lakefdw.branch")));
	selector_protect_main("change branch \"main\" of", relation->name);
}

void
pending_reject_read_only(Oid relid)
{
	static const LakeOpen how = {.without_columns = true};
	const LakeRelation *relation = lake_relation_create(relid, &how);

	/*
	 * This always fails.  A table that is not loaded has no branch, so
	 * check_writable() reports an old version unless it finds an earlier
	 * reason.
	 */
	format_require_writable(relation->catalog->format);
	check_writable(relation, PENDING_UPDATE);
}

/*
 * Sets table->write.  The options point into the metadata, so that is opened again in the log's
 * memory context.
 */
static void
load_write_options(PendingTable *table)
{
	MemoryContext caller = MemoryContextSwitchTo(table->context);
	const LakeTable *lake = lake_table_at(table->relation,
										  table->relation->table->metadata_location);

	table->write = write_options_with_keys(table->relation, lake);
	MemoryContextSwitchTo(caller);
}

/*
 * Loads the write options on first use.  History changes skip this, so that
 * they work even if the table's properties prevent us from writing rows.
 */
static void
ensure_write_options(PendingTable *table)
{
	if (table->write == NULL)
		load_write_options(table);
}

/* Would a commit through the relation take the same lock and use the same clock as the log's? */
static bool
commits_alike(const PendingTable *table, const LakeRelation *relation)
{
	const LakeTableOptions *a = table->relation->options;
	const LakeTableOptions *b = relation->options;

	return strings_equal(a->lock_provider, b->lock_provider) &&
		strings_equal(a->lock_path, b->lock_path) &&
		strings_equal(a->timeline_time_zone, b->timeline_time_zone);
}

/*
 * Moves a log that is not pinned to the version that a statement has opened.
 * Such a log holds only inserted rows, which fit any version of equal layout.
 */
static void
adopt_version(PendingTable *table, const LakeRelation *relation, PendingUse use)
{
	bool		is_moved = strcmp(table->relation->table->metadata_location,
								  relation->table->metadata_location) != 0;
	bool		adds_to_inserts = use == PENDING_INSERT && pending_has_rows(table);

	if (pending_is_blank(table))
	{
		if (!is_moved && table->relation->relid == relation->relid &&
			strcmp(table->relation->access, relation->access) == 0 &&
			commits_alike(table, relation))
			return;
		pending_set_relation(table, relation, &relation->selector);
		pending_reset_layout(table);
		table->is_storage_checked = false;
	}
	else if (is_moved && (!adds_to_inserts || strcmp(table->branch, relation->branch) != 0))
	{
		pending_set_relation(table, relation, &table->relation->selector);
		pending_follow_layout(table);

		/*
		 * Files that have been written stay valid under a new partition spec.
		 */
		if (table->write != NULL)
			load_write_options(table);
	}
}

/* Pins the log to its version, so that only a rebase can move it to another one. */
static void
pin_table(PendingTable *table, const LakeRelation *relation)
{
	PinInfo		pin;

	if (table->extent.is_pinned)
		return;
	pending_begin_operation(table);
	table->basis.time = relation->committed.handle.location != NULL ?
		relation->committed.time : pin_time_now(relation->catalog);
	pin = lake_relation_pin(relation);
	pin_keep(&pin, ActiveSnapshotSet() ? GetActiveSnapshot() : NULL);
	table->extent.is_pinned = true;
}

/* Has no statement used this log yet? */
static bool
is_unused(const PendingTable *table)
{
	return table->rows == NULL && table->spill.writer == NULL && table->users.active_writes == 0 &&
		table->registry.count == 0 && table->extent.operations == 0;
}

/* Has an earlier log of the transaction become a snapshot with this id? */
static bool
has_staged(const PendingTable *table, const char *wap_id)
{
	for (const PendingTable *log = table->previous; log != NULL; log = log->previous)
	{
		if (log->wap_id != NULL && strcmp(log->wap_id, wap_id) == 0 && pending_changes_rows(log))
			return true;
	}
	return false;
}

/*
 * Returns the log for the relation's branch, ending the current log if it is
 * for another branch.  Staged (write-audit-publish) rows cannot share a log
 * with other rows, so lakefdw.wap_id must not change once the log is in use.
 */
static PendingTable *
log_of_branch(PendingTable *table, const LakeRelation *relation)
{
	const char *wap_id;
	bool		has_only_locked;

	ensure_write_options(table);
	/* This setting applies even if a table option has chosen the branch. */
	selector_check_setting(relation->relid, "lakefdw.wap_id", lake_wap_id);
	wap_id = lake_wap_id[0] != '\0' ? lake_wap_id : NULL;
	if (wap_id != NULL && !table->write->stages_for_audit)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("lakefdw.wap_id is set, but foreign table \"%s\" does not allow staged writes",
					   relation->name),
				errhint("Set the table property write.wap.enabled to true, or reset lakefdw.wap_id."));
	if (wap_id != NULL && has_staged(table, wap_id))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot stage further changes of foreign table \"%s\" under the same lakefdw.wap_id",
					   relation->name),
				errdetail("The transaction has already completed a staged snapshot, and only one could be published."),
				errhint("Use a branch to stage an overwrite together with other changes."));
	if (is_unused(table))
	{
		LakeRelation version = *relation;

		/* The statement may be reading an older version than the log's. */
		version.table = table->relation->table;
		if (strcmp(table->branch, relation->branch) != 0)
			pending_set_relation(table, &version, &relation->selector);
	}
	/* Locking rows does not decide whether the later writes are staged. */
	has_only_locked = !pending_changes_rows(table) && table->extent.reads == 0 &&
		table->users.active_writes == 0;
	if (is_unused(table) || has_only_locked)
		table->wap_id = wap_id == NULL ? NULL : MemoryContextStrdup(table->context, wap_id);
	else if ((wap_id == NULL) != (table->wap_id == NULL) ||
			 (wap_id != NULL && strcmp(wap_id, table->wap_id) != 0))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("lakefdw.wap_id has changed since the transaction wrote to foreign table \"%s\"",
					   relation->name),
				errhint("Commit before you change the setting."));
	if (strcmp(table->branch, relation->branch) == 0)
		return table;
	pin_table(table, relation);
	(void) writer_lock_share(relation->key);
	return pending_end_log(table, relation, NULL, NULL);
}

/* Reports now what would make writing the files fail, which may happen only at commit. */
static void
check_files_writable(const PendingTable *table, PendingUse use, bool may_copy)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	ObjectStore *store = table->relation->store;
	const WriteOptions *write = table->write;

	lake_store_check_writable(store, arena, write->metadata_directory);
	if (use == PENDING_TRUNCATE)
	{
		const LakeTable *lake = table->relation->table;

		lake->format->check_truncate(arena, store, lake,
									 table->relation->snapshot);
		return;
	}
	if (use != PENDING_INSERT && write->is_append_only)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot update or delete rows of foreign table \"%s\"",
					   table->relation->name),
				errdetail("The lake table is append-only."));
	if (use != PENDING_DELETE && write->row_check != NULL && write->row_check->unsupported != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "%s", write->row_check->unsupported);
	lake_store_check_writable(store, arena, write->data_directory);
	if (use != PENDING_DELETE || (may_copy && write->delete_mode == CHANGE_COPY_ON_WRITE))
		data_writer_check(arena, write);
}

/* Reports now, rather than at commit, that the catalog rejects the change. */
static void
check_catalog(PendingTable *table)
{
	Catalog    *catalog = table->relation->catalog;
	dlist_iter	iter;

	if (!catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
	{
		dlist_foreach(iter, &pending_tables)
		{
			const PendingTable *other = dlist_container(PendingTable, node, iter.cur);

			if (other != table && pending_has_changes(other))
				external_commit_check_pair(other->relation, table->relation);
		}
	}
	if (table->is_checked || table->previous != NULL)
		return;
	catalog_check_writable(catalog, lake_current_arena(), table->relation->table);
	table->is_checked = true;
}

/* Might a statement write position delete files? */
static bool
adds_position_deletes(const WriteOptions *write, PendingUse use)
{
	if (write->delete_kind != DELETE_POSITION)
		return false;
	if (use == PENDING_DELETE)
		return write->delete_mode == CHANGE_MERGE_ON_READ;

	/* A MERGE begins as an UPDATE. */
	return use == PENDING_UPDATE &&
		(write->update_mode == CHANGE_MERGE_ON_READ || write->merge_mode == CHANGE_MERGE_ON_READ);
}

/* Reports now, rather than at commit, that the catalog would reject the log's snapshot. */
static void
check_snapshot(const PendingTable *table, PendingUse use)
{
	const LakeRelation *base = pending_base(table);
	PlannedCommit plan = {
		.base = base->table,
		.adds_snapshot = true,
		.branch = table->wap_id == NULL ? table->branch : NULL,
		.adds_position_deletes = adds_position_deletes(table->write, use)
	};

	if (table->basis.commits != NIL)
		plan.updates = base->table->format->commit_updates(llast(table->basis.commits));
	catalog_check_commit(base->catalog, lake_current_arena(), &plan);
}

/*
 * Checks, once for a chain, that we use the same storage as the catalog's server.  A commit with a
 * parent snapshot needs no check, since it reads the parent's files.
 */
static void
check_storage(PendingTable *table, const LakeRelation *relation)
{
	const LakeRelation *base = pending_base(table);

	if (!catalog_has(base->catalog, CATALOG_WRITES_METADATA) ||
		(base->table->current_snapshot != NULL && relation->snapshot != NULL))
		return;
	for (const PendingTable *log = table; log != NULL; log = log->previous)
	{
		if (log->is_storage_checked)
			return;
	}
	storage_check_metadata(base);
	table->is_storage_checked = true;
}

/*
 * Raises 0A000 if the relation has other credentials or lock options than a log that is in use.  A
 * table's changes are committed together, with those of its log.  The relation's credentials might
 * not be allowed to write, and the commit would not take its lock.
 */
static void
check_same_access(const PendingTable *table, const LakeRelation *relation)
{
	if (!pending_is_blank(table) && strcmp(table->relation->access, relation->access) != 0)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot change foreign table \"%s\" with different credentials in one transaction",
					   relation->name),
				errdetail("The transaction has changed or locked the lake table using other server or user mapping options."));
	if (!pending_is_blank(table) && !commits_alike(table, relation))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot change foreign table \"%s\" with different lock options in one transaction",
					   relation->name),
				errdetail("The transaction has changed or locked the lake table using another lock_provider, lock_path or timeline_time_zone."));
}

/* Implements pending_begin().  may_copy says whether to check now that rows can be copied. */
static PendingTable *
begin_use(const LakeRelation *relation, PendingUse use, bool may_copy)
{
	bool		changes_rows = use != PENDING_LOCK && use != PENDING_HISTORY;
	PendingTable *table;

	format_require_writable(relation->table->format);
	check_writable(relation, use);
	if (use != PENDING_HISTORY)
		replica_write.check_change(relation, true);
	if (changes_rows)
		check_private(relation);
	if (use == PENDING_HISTORY || IsolationIsSerializable())
		(void) writer_lock_share(relation->key);
	table = pending_find(relation);
	if (table == NULL)
	{
		table = pending_create(relation, NULL);
		pending_list_add(table);
	}
	check_same_access(table, relation);
	table->users.mixes_tables |= table->relation->relid != relation->relid;
	pending_check_table(table, relation->table, false);
	if (!table->extent.is_pinned)
		adopt_version(table, relation, use);
	else
		pending_check_version(table, relation, use);
	if (use != PENDING_LOCK)
	{
		check_catalog(table);
		check_storage(table, relation);
	}
	if (changes_rows)
		table = log_of_branch(table, relation);
	if (use != PENDING_HISTORY)
		replica_write.mark_log(table, relation->relid);
	xact_run_first();
	if (use != PENDING_INSERT)
		pin_table(table, relation);
	if (use != PENDING_HISTORY)
		ensure_write_options(table);
	if (changes_rows)
	{
		check_snapshot(table, use);
		check_files_writable(table, use, may_copy);
	}
	return table;
}

PendingTable *
pending_begin(const LakeRelation *relation, PendingUse use)
{
	return begin_use(relation, use, true);
}

PendingTable *
pending_begin_removal(const LakeRelation *relation)
{
	return begin_use(relation, PENDING_DELETE, false);
}
