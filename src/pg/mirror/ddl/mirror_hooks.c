/*
 * Mirrors as the wrapper sees them.  relation/replica.h describes each hook.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "commands/comment.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/executor/modify/inserter.h"
#include "pg/mirror/catch_up.h"
#include "pg/mirror/cold/cold_version.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/ddl/mirror_hooks.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_state.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/own_columns.h"
#include "pg/mirror/refresh_time.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/privilege.h"
#include "pg/relation/replica.h"
#include "pg/stats/progress.h"
#include "pg/transaction/metadata_change.h"
#include "pg/transaction/table_build.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"
#include "types/batch.h"

/* ---- definition ---- */

static bool
is_mirror(Oid relid)
{
	return mirror_get(relid) != NULL;
}

static bool
is_source(Oid relid)
{
	return mirror_of_source(relid) != NULL;
}

static bool
has_history(Oid relid)
{
	const Mirror *mirror = mirror_of_source(relid);

	return mirror != NULL && foreign_table_has_option(mirror->target, HISTORY_OPTION);
}

/* For ereport(): says how to get at the earlier versions of a source. */
static int
history_hint(Oid source)
{
	if (kept_history_get(source) != NULL)
		return errhint("The history of an ordinary table has only times and transactions.  See lake.transactions().");
	return errhint("Call lake.keep_history() to give it a history.  Until then, its mirror %s has the versions of its refreshes.",
				   ddl_quoted_name(mirror_of_source(source)->target));
}

/*
 * Returns the table whose row-level security guards a mirror, or InvalidOid.  That is the mirror
 * itself if its source is gone.  The owner's refresh is exempt, because FORCE ROW LEVEL SECURITY
 * would otherwise hide the rows from it.
 */
static Oid
source_of(Oid relid)
{
	const Mirror *mirror = mirror_get(relid);

	if (mirror == NULL)
		return mirror_is_restricted(relid) ? relid : InvalidOid;
	if (mirror_writer_of(relid) != NULL && privilege_is_owner(relid, GetUserId()))
		return InvalidOid;
	return relation_exists(mirror->source) ? mirror->source : relid;
}

static bool
is_tiered(Oid relid)
{
	return mirror_tiering_column(relid) != NULL;
}

/*
 * May a column's type differ from the one that the lake table was written with?  That is possible
 * if any rows are stale, or if the mirror has changed since the active snapshot.  A change of type
 * that not all values survive marks all rows as stale (follow_columns.c).
 */
static bool
may_have_new_types(Oid relid)
{
	MirrorState state = mirror_state_read(relid, GetActiveSnapshot());

	return state.stale != NIL || state.changes != mirror_state_read(relid, NULL).changes;
}

/* Does the catalog's service maintain its tables itself? */
static bool
service_maintains(const Catalog *catalog)
{
	for (const KeyValue *pair = catalog->table_defaults; pair != NULL && pair->key != NULL; pair++)
	{
		if (strcmp(pair->key, PROPERTY_MAINTENANCE) == 0)
			return true;
	}
	return false;
}

/*
 * Returns the properties of a mirror's new lake table, or NULL for any other table.
 *
 * They name this database as the writer, and limit the history to six hours.  Every commit rewrites
 * the list of snapshots, and five days of refreshes would make it tens of megabytes long.  The
 * limit is omitted for a service that maintains its tables, which can refuse such properties.
 */
static const KeyValue *
default_properties(Oid relid, const Catalog *catalog)
{
	KeyValue   *pairs = palloc0(3 * sizeof *pairs);

	if (!is_mirror(relid))
		return NULL;
	pairs[0] = (KeyValue) {PROPERTY_MIRROR_WRITER, catalog_identity_name()};
	if (!service_maintains(catalog))
		pairs[1] = (KeyValue) {"history.expire.max-snapshot-age-ms", "21600000"};
	return pairs;
}

/* Returns the keys of a mirror's source as lists of column names, or NIL for any other table. */
static List *
unique_keys(Oid relid)
{
	const Mirror *mirror = mirror_get(relid);

	return mirror == NULL ? NIL : mirror_unique_keys(mirror->source);
}

static List *
key_of(Oid relid)
{
	const Mirror *mirror = mirror_get(relid);
	List	   *names = NIL;

	if (mirror == NULL || !mirror->has_key || !relation_exists(mirror->queue))
		return NIL;
	foreach_node(String, name, mirror_columns(mirror->queue))
		names = lappend(names, strVal(name));
	return names;
}

/* The entries of a history that has ended stay in a shared log until the next refresh. */
static bool
is_in_history(Oid relid)
{
	const Mirror *mirror = mirror_get(relid);

	if (mirror == NULL || !OidIsValid(mirror->source))
		return false;
	foreach_ptr(const HistoryProgress, progress, history_progress_list(InvalidOid, NULL))
	{
		if (progress->source == mirror->source)
			return true;
	}
	return kept_history_get(mirror->source) != NULL;
}

/* Raises 55000 if a command sets, changes or removes an option that a mirror relies on. */
static void
check_label(const TableChange *change, const char *option, const char *hint)
{
	if (ddl_sets_option(change->before.options, change->after.options, option) ||
		ddl_sets_option(change->after.options, change->before.options, option))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot change option \"%s\" of foreign table \"%s\"", option, change->name),
				errhint("%s", hint));
}

[[noreturn]] static void
reject_log_change(const char *name)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change \"%s\" because it holds the history of ordinary tables", name),
			errhint("Use lake.keep_history() on those tables."));
}

/* Does a statement change more than the name, the schema or the owner of a log that is in use? */
static bool
alters_used_log(const TableChange *change, const Node *statement)
{
	bool		alters = IsA(statement, RenameStmt) &&
		((const RenameStmt *) statement)->subname != NULL;

	if (IsA(statement, AlterTableStmt))
	{
		foreach_node(AlterTableCmd, subcommand, ((const AlterTableStmt *) statement)->cmds)
			alters |= subcommand->subtype != AT_ChangeOwner;
	}
	return alters && history_is_log(change->relid) && kept_history_list(change->relid) != NIL;
}

/*
 * Raises 55000 for a forbidden change of a lake foreign table.  Returns false if the command must
 * leave the lake table alone.
 *
 * Changes that come from the source wait for the next refresh.  But a tiered mirror applies those
 * of a composite type at once, since its cold rows are never copied again.
 */
static bool
check_alter(const TableChange *change, const Node *statement, bool adds_constraints,
			bool in_column_type)
{
	static const char *const selectors[] = {"snapshot", "as_of", "ref"};
	const Mirror *mirror = mirror_get(change->relid);
	bool		is_guarded = mirror != NULL && OidIsValid(mirror->source) &&
		mirror_writer_of(change->relid) == NULL;

	if (in_column_type)
		return !is_guarded || is_tiered(change->relid);
	if (ddl_is_following_lake() || IsA(statement, DropStmt) || IsA(statement, DropOwnedStmt))
		return !is_guarded;
	check_label(change, "mirror", _("Use lake.mirror() or lake.drop_mirror()."));
	check_label(change, "tiering_column", _("Use lake.set_tiering()."));
	check_label(change, "transparent", _("Use lake.set_tiering()."));
	check_label(change, HISTORY_OPTION, _("Use lake.keep_history()."));
	if (alters_used_log(change, statement))
		reject_log_change(change->name);
	if (is_guarded)
	{
		if (ddl_get_option(change->before.options, "managed") != NULL)
			check_label(change, "managed", _("Use lake.drop_mirror() first."));
		check_label(change, "format", _("Use lake.drop_mirror() first."));

		/*
		 * Forbid selecting another version, whose rows would be taken for the
		 * cold rows.
		 */
		for (int i = 0; i < lengthof(selectors); i++)
		{
			if (ddl_get_option(change->after.options, selectors[i]) != NULL)
				check_label(change, selectors[i],
							_("Use lake.at() to read another version of a mirror."));
		}
		return !own_columns_alter(change, adds_constraints);
	}
	return true;
}

void
mirror_before_drop(Oid relid, AttrNumber attnum, int flags)
{
	if ((flags & PERFORM_DELETION_QUIETLY) == 0 ||
		get_rel_persistence(relid) == RELPERSISTENCE_TEMP)
		return;
	foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
	{
		const char *column = get_attname(relid, attnum, true);
		AttrNumber	queued = column == NULL ? 0 : get_attnum(mirror->queue, column);

		/*
		 * Forget the type of a packed column, so that its values are not
		 * taken for those of a later type with the same OID.  After
		 * pg_upgrade, the column does not depend on its type, and so outlives
		 * it.
		 */
		if (queued > 0 && relid == mirror->source)
			DeleteComments(mirror->queue, RelationRelationId, queued);
		mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	}
}

/* ---- writing ---- */

[[noreturn]] static void
reject_change(const LakeRelation *relation)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change mirror \"%s\"", relation->name),
			errhint("Change its source instead.  lake.at() can read the rows that the source used to have."));
}

/*
 * Is this session restoring a dump's rows into the empty placeholder of a mirror?  A dump that
 * includes foreign data does that for each mirror.  Any other session that inserts into a mirror is
 * mistaken.
 */
static bool
may_load(const Mirror *mirror, const LakeRelation *relation)
{
	if (mirror->phase != MIRROR_PLAIN && mirror->phase != MIRROR_SCHEMA_ONLY)
		return false;
	if (relation->snapshot != NULL || mirror_state_read(mirror->target, NULL).is_copied)
		return false;
	return privilege_is_owner(mirror->target, GetUserId()) && session_restores_dump();
}

/*
 * Raises an error if a relation is a mirror whose rows must not be changed now.  Only a
 * MirrorWriter or a restore may change them, unless the mirror is detached.
 */
static void
check_change(const LakeRelation *relation, bool is_dml)
{
	const Mirror *mirror = mirror_get(relation->relid);

	if (mirror_is_restricted(relation->relid))
		privilege_check_rows(relation->relid, InvalidOid);
	if (mirror == NULL)
		return;
	if (history_is_log(relation->relid) && mirror_writer_of(relation->relid) == NULL &&
		!(is_dml && session_restores_dump()))
		reject_log_change(relation->name);
	if (mirror->phase == MIRROR_DETACHED)
	{
		privilege_check_rows(relation->relid, InvalidOid);

		/* The values of a column that no refresh has added yet would be lost. */
		if (is_dml && binding_lacks_fields(relation))
			mirror_check(mirror);
		return;
	}
	if (mirror_writer_of(relation->relid) == NULL && !(is_dml && may_load(mirror, relation)))
		reject_change(relation);
	(void) mirror_writer_check_database(relation);
}

/*
 * Marks a table's pending changes as a refresh, with its number, or as a change of cold rows.  The
 * mark goes into the summary of the lake snapshot, where mirror_find_version() looks for it.
 */
static void
mark_log(PendingTable *table, Oid relid)
{
	const MirrorWriter *writer = mirror_writer_of(relid);

	/*
	 * The transaction that has ended a mirror can add rows of its own to the
	 * last refresh.
	 */
	if (writer == NULL && table->replica_mark.key != NULL && !is_mirror(relid))
		table->replica_mark = (KeyValue) {NULL};
	if (writer == NULL)
		return;
	table->replica_base = writer->base_id;
	table->replica_mark = writer->number == MIRROR_COLD_CHANGE ?
		(KeyValue) {SUMMARY_MIRROR_COLD, "true"} :
		(KeyValue) {SUMMARY_MIRROR_REFRESH};
	if (writer->number > 0)
		table->replica_mark.value = MemoryContextStrdup(table->context,
														psprintf(INT64_FORMAT, writer->number));
}

/* Returns the id of a table's current snapshot, or -1 if it has none. */
static int64
current_id(const LakeTable *table)
{
	return table->current_snapshot == NULL ? -1 : table->current_snapshot->id;
}

/*
 * Raises a conflict if the lake table's rows have changed since the refresh that is being committed
 * began.  Compactions, changes of cold rows and our own earlier attempt are allowed.
 *
 * The request of an earlier refresh, whose answer was lost, can arrive during the next one.  An
 * append would normally be added to it, and the mirror would have those rows twice.  A refresh on
 * top of another engine's commit would hide that commit from mirror_find_version().
 */
static void
check_commit(const TableBuild *commit, const LakeTable *head)
{
	LakeArena  *arena = lake_current_arena();
	int64		id = current_id(head);
	int64		base = id;
	const SnapshotIndex *index;

	for (const PendingTable *log = commit->table; log != NULL; log = log->previous)
	{
		if (log->replica_mark.value != NULL &&
			strcmp(log->replica_mark.key, SUMMARY_MIRROR_REFRESH) == 0)
			base = log->replica_base;
	}
	if (id == base)
		return;
	index = snapshot_index_build(arena, table_snapshots(arena, head, pending_store(commit->table)));

	/* The base can be a change of cold rows in our own transaction. */
	if (base != -1 && commit->table->previous != NULL && snapshot_index_find(index, base) == NULL)
		base = current_id(pending_base(commit->table)->table);
	for (size_t i = 0; id != base; i++)
	{
		const SnapshotInfo *info = i < index->count ? snapshot_index_find(index, id) : NULL;
		bool		keeps_hot_rows;

		if (commit->attempts > 0 && id == commit->attempt.snapshot_id)
			return;
		keeps_hot_rows = info != NULL &&
			(snapshot_has_operation(info, "replace") ||
			 snapshot_summary_value(info, SUMMARY_MIRROR_COLD) != NULL);
		if (!keeps_hot_rows)
			table_build_throw_conflict(commit->entry, SERVER_CONFLICT_LOCKED_ROWS,
									   "The rows of the mirror have changed during its refresh.");
		id = info->has_parent ? info->parent_id : -1;
	}
}

/* Follows a commit to the lake table of a transparent table. */
static void
note_commit(const PendingTable *table, const char *from, const char *to)
{
	const Mirror *mirror = mirror_get(table->relation->relid);
	bool		changes_cold_rows = false;

	if (mirror == NULL || !mirror_is_transparent(mirror) || from == NULL)
		return;
	for (const PendingTable *log = table; log != NULL; log = log->previous)
		changes_cold_rows |= strings_equal(log->replica_mark.key, SUMMARY_MIRROR_COLD);
	cold_version_advance(mirror->target, from, to, changes_cold_rows);
}

/*
 * Appends a row that does not come from a MirrorWriter, or raises 55000 if the mirror accepts none.
 * Returns false if the row is skipped.  Loading rows into a tiered mirror detaches it.
 */
static bool
load_row(const Inserter *inserter, TupleTableSlot *row)
{
	Mirror	   *mirror = mirror_get(inserter->relid);
	MirrorPhase phase = mirror == NULL ? MIRROR_ENDED : mirror->phase;

	/*
	 * Check again, because a cached inserter can outlast the refresh that
	 * opened it.
	 */
	if (phase == MIRROR_ENDED ||
		(phase != MIRROR_DETACHED && !may_load(mirror, inserter->relation)))
		reject_change(inserter->relation);

	/*
	 * Skip the row.  The first refresh would replace it with the source's,
	 * and a restored history begins again.
	 */
	if (phase == MIRROR_PLAIN || history_is_log(inserter->relid))
		return false;
	if (phase != MIRROR_DETACHED)
		mirror_detach(mirror, _("Its hot and cold rows are being loaded together."));
	inserter_append(inserter, row);
	return true;
}

/*
 * Appends a row to a mirror's lake table, and returns false if it is skipped.  A row that the table
 * cannot hold is queued again, because one bad value must not stop the mirror.
 */
static bool
append_row(const Inserter *inserter, TupleTableSlot *row)
{
	MirrorWriter *writer = mirror_writer_of(inserter->relid);
	MemoryContext context = CurrentMemoryContext;
	volatile bool is_added = true;

	if (writer == NULL)
	{
		MemoryContextSwitchTo(AllocSetContextCreate(context, "mirror row", ALLOCSET_SMALL_SIZES));
		is_added = load_row(inserter, row);
		MemoryContextDelete(MemoryContextSwitchTo(context));
		return is_added;
	}
	if (++writer->written_rows % BATCH_MAX_ROWS == 0)
		progress_advance(PROGRESS_ROWS, BATCH_MAX_ROWS);
	slot_getallattrs(row);
	if (mirror_writer_holds(writer, row))
		return false;
	PG_TRY();
	{
		inserter_append(inserter, row);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		if (!inserter_discard_row(inserter))
			PG_RE_THROW();
		mirror_writer_reject(writer, row);
		is_added = false;
	}
	PG_END_TRY();
	return is_added;
}

static bool
admits_workers(Oid relid)
{
	const MirrorWriter *writer = mirror_writer_of(relid);

	return writer != NULL && writer->admits_workers;
}

/*
 * Checks an UPDATE or DELETE of a mirror's cold rows, and calls open(arg) with the change
 * permitted.  updated lists the attributes that an UPDATE sets.  It must not set the key or the
 * tiering column, because the row could then become hot, or replace a row of the source.
 */
static void
open_cold_rows(const ResultRelInfo *result, const List *updated, void (*open) (void *arg),
			   void *arg)
{
	Oid			relid = RelationGetRelid(result->ri_RelationDesc);
	const Mirror *mirror = mirror_get(relid);
	List	   *identifying;
	ListCell   *cell;

	mirror_check_target_triggers(relid);
	if (GetConfigOption("lakefdw.wap_id", false, false)[0] != '\0')
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot stage a change of the cold rows of mirror \"%s\"",
					   get_rel_name(relid)),
				errhint("Reset lakefdw.wap_id."));
	if (mirror->has_key)
		identifying = mirror_columns(mirror->queue);
	else
		identifying = list_make1(makeString(pstrdup(mirror_tiering_column(relid))));
	foreach(cell, identifying)
	{
		if (list_member_int(updated, get_attnum(relid, strVal(lfirst(cell)))))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot update column \"%s\" of mirror \"%s\"",
						   strVal(lfirst(cell)), get_rel_name(relid)),
					errdetail("The key and the tiering column identify a cold row."),
					errhint("Delete the row from the mirror, and insert the new version into the source."));
	}
	cold_rows_check_change(mirror, updated);
	cold_rows_change(mirror, open, arg);
}

static void
reject_source_row(const LakeRelation *relation)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change a row of mirror \"%s\" that is still in its source",
				   relation->name),
			errhint("Change such rows in the source first, or exclude them with a condition on column \"%s\".",
					mirror_tiering_column(relation->relid)));
}

/*
 * Records, before snapshots expire, whether the current snapshot still has the hot rows of the last
 * refresh.  If it does, sets PROPERTY_MIRROR_VERIFIED, and otherwise marks all rows as stale.
 *
 * Only the history since that refresh shows whether another writer has changed the hot rows.
 * Without this record, they would have to be copied again once it has expired.
 */
static void
before_expiry(const LakeRelation *relation)
{
	MirrorState state = mirror_state_read(relation->relid, NULL);
	MirrorVersion version = mirror_find_version(relation, &state);
	KeyValue	verified = {PROPERTY_MIRROR_VERIFIED};

	if (!state.is_copied || relation->snapshot == NULL || version.last_refresh != state.refresh)
		return;

	/* A refresh can have committed since the table was opened. */
	if (version_is_missing(&version))
		return;
	if (version.match != VERSION_MATCHES || version.snapshot == NULL ||
		version.snapshot->id != relation->snapshot->id)
		mirror_state_mark_stale(relation->relid, MIRROR_ALL_ROWS, false);
	else
	{
		verified.value = psprintf(INT64_FORMAT " " INT64_FORMAT, state.refresh,
								  (int64) version.snapshot->id);
		property_change_add(relation, 1, &verified);
	}
}

void
mirror_hooks_install(void)
{
	static const ReplicaTableHooks table = {
		.is_replica = is_mirror,
		.is_source = is_source,
		.is_log = history_is_log,
		.has_history = has_history,
		.history_hint = history_hint,
		.source = source_of,
		.has_own_rows = is_tiered,
		.may_have_new_types = may_have_new_types,
		.report_time = refresh_time_report,
		.default_properties = default_properties,
		.unique_keys = unique_keys,
		.key = key_of,
		.is_in_history = is_in_history,
		.check_alter = check_alter
	};
	static const ReplicaWriteHooks write = {
		.check_change = check_change,
		.mark_log = mark_log,
		.check_commit = check_commit,
		.note_commit = note_commit,
		.append_row = append_row,
		.admits_workers = admits_workers,
		.open_target = open_cold_rows,
		.reject_source_row = reject_source_row,
		.lock_refresh = catch_up_lock,
		.refresh = catch_up,
		.before_expiry = before_expiry
	};

	replica_table = table;
	replica_write = write;
}
