/*
 * The log of each table that this transaction changes: who may begin one, what
 * is added to it, and what a subtransaction takes back.
 *
 * Memory is the transaction's.  An operation is noted after it is complete, so
 * that an error leaves nothing half done behind that a savepoint would keep.
 */
#include "fdw/staged_int.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/snapmgr.h"

#include "iceberg/iceberg.h"
#include "server/server.h"

dlist_head	staged_tables = DLIST_STATIC_INIT(staged_tables);
uint64		staged_transaction = 0;

void *
staged_grow(MemoryContext context, void *array, int count, int *room,
			Size size)
{
	if (count < *room)
		return array;
	*room = count < 8 ? 8 : count * 2;
	if (array == NULL)
		return MemoryContextAllocHuge(context, size * *room);
	return repalloc_huge(array, size * *room);
}

/* ---- the log ---- */

StagedTable *
staged_find(const LakeRelation *relation)
{
	return staged_find_key(relation->key);
}

StagedTable *
staged_find_key(const char *key)
{
	dlist_iter	iter;

	dlist_foreach(iter, &staged_tables)
	{
		StagedTable *table = dlist_container(StagedTable, node, iter.cur);

		if (strcmp(table->key, key) == 0)
			return table;
	}
	return NULL;
}

const LakeRelation *
staged_base(const StagedTable *table)
{
	return table->former == NULL ? table->relation : table->chain_base;
}

const StagedTable *
staged_first(const StagedTable *table)
{
	while (table->former != NULL)
		table = table->former;
	return table;
}

StagedTable *
staged_find_visible(const LakeRelation *relation, CommandId curcid)
{
	StagedTable *table;

	if (relation->branch == NULL)
		return NULL;
	table = staged_find(relation);
	while (table != NULL && table->former != NULL &&
		   table->begun_cid >= curcid)
		table = table->former;
	return table != NULL && strcmp(table->branch, relation->branch) == 0 ?
		table : NULL;
}

static void
begin_level(StagedTable *table, int nest_level)
{
	StagedLevel *level;

	staged_end_sink(table);
	STAGED_GROW(table, table->levels, table->level_count, table->level_room);
	level = &table->levels[table->level_count++];
	level->nest_level = nest_level;
	level->before = table->extent;
	level->mark_count = table->mark_count;
	if (table->mark_count > 0)
		level->last_mark = table->marks[table->mark_count - 1];
}

static void
begin_mark(StagedTable *table, CommandId cid)
{
	STAGED_GROW(table, table->marks, table->mark_count, table->mark_room);
	if (table->mark_count > 0)
		table->marks[table->mark_count - 1].end = table->extent;
	table->marks[table->mark_count].cid = cid;
	table->marks[table->mark_count++].is_merged = false;
}

int
staged_level(const StagedTable *table)
{
	return table->level_count == 0 ? 1 :
		table->levels[table->level_count - 1].nest_level;
}

/*
 * What the former command has left to do is done first, and counts as its own.
 * Commands can be interleaved (a function that a command calls has some), but
 * the current command id never goes back.
 */
void
staged_note(StagedTable *table)
{
	CommandId	cid;
	int			nest_level;
	bool		is_deeper;
	bool		is_new;

	if (table->is_settling)
		return;
	staged_check_unsealed(table);
	/* a command that touches no heap must count as one all the same */
	cid = GetCurrentCommandId(true);
	nest_level = GetCurrentTransactionNestLevel();
	is_deeper = nest_level > staged_level(table);
	is_new = table->mark_count == 0 ||
		table->marks[table->mark_count - 1].cid != cid;
	if (!is_deeper && !is_new)
		return;
	staged_settle(table);
	/* by the level that they are of: an exception block has its own */
	if (is_new)
		staged_spill_former(table);
	if (nest_level > staged_level(table))
		begin_level(table, nest_level);
	if (is_new)
	{
		begin_mark(table, cid);
		table->extent.operations++;
	}
}

/* ---- beginning ---- */

static void
check_writable(const LakeRelation *relation, StagedUse use)
{
	const char *what = use == STAGED_LOCK ? "lock rows of" : "write to";

	if (relation->options->metadata_location != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot %s foreign table \"%s\": it names a metadata file, not a table of a catalog",
						what, relation->name),
				 errhint("Register the metadata file with lake.register_table, and map that table.")));
	if (relation->branch == NULL)
		ereport(ERROR,
				(errcode(use == STAGED_LOCK ? ERRCODE_FEATURE_NOT_SUPPORTED :
						 ERRCODE_READ_ONLY_SQL_TRANSACTION),
				 errmsg("cannot %s an old version of foreign table \"%s\"",
						what, relation->name),
				 errhint("Reset lakefdw.as_of, lakefdw.branch and the table's options snapshot_id, as_of_timestamp and ref.")));
	if (use != STAGED_LOCK &&
		!has_privs_of_role(relation->server->owner,
						   ROLE_PG_WRITE_SERVER_FILES))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("owner \"%s\" of the foreign server may not write files",
						GetUserNameFromId(relation->server->owner, false)),
				 errhint("Grant it the role \"%s\".", "pg_write_server_files")));
	if (use != STAGED_LOCK)
		catalog_identity_check_write();
}

/* the same version of the table again, to live as long as the log */
static void
keep_relation(StagedTable *table, const LakeRelation *relation,
			  const LakeSelector *selector)
{
	MemoryContext caller = MemoryContextSwitchTo(table->context);
	LakePutSet *puts = table->relation != NULL ? table->relation->store->puts :
		table->former != NULL ? table->former->relation->store->puts :
		put_set_create(lake_arena_of(table->context));
	LakeOpen	how = {
		.selector = selector,
		.metadata_location = relation->table->metadata_location,
		.puts = puts,
		.without_columns = true
	};
	LakeRelation *kept = lake_relation_open(relation->relid, &how);

	kept->store->durable = enableFsync;
	table->relation = kept;
	table->branch = kept->branch;
	MemoryContextSwitchTo(caller);
}

/* The options point into the metadata, which the log's context must hold. */
static void
load_write_options(StagedTable *table)
{
	MemoryContext caller = MemoryContextSwitchTo(table->context);
	const LakeTable *lake = lake_table_at(table->relation,
										  table->relation->table->metadata_location);

	table->write = lake->format->write_options(lake_arena_of(table->context),
											   lake);
	MemoryContextSwitchTo(caller);
}

/* not for changes of history, which write no rows: properties may forbid them */
static void
begin_writing(StagedTable *table)
{
	if (table->write == NULL)
		load_write_options(table);
}

StagedTable *
staged_create(const LakeRelation *relation, StagedTable *former)
{
	MemoryContext context = AllocSetContextCreate(TopTransactionContext,
												  "lake staged table",
												  ALLOCSET_DEFAULT_SIZES);
	StagedTable *table = MemoryContextAllocZero(context, sizeof *table);

	table->context = context;
	table->key = MemoryContextStrdup(context, relation->key);
	table->former = former;
	table->extent.is_pinned = former != NULL;
	keep_relation(table, relation, &relation->selector);
	return table;
}

/*
 * Moves a log that is not pinned to the version that a statement has opened.
 * Such a log holds only inserted rows, which fit any version of equal layout.
 */
static void
adopt_version(StagedTable *table, const LakeRelation *relation, StagedUse use)
{
	bool		is_moved = strcmp(table->relation->table->metadata_location,
								  relation->table->metadata_location) != 0;

	if (staged_is_blank(table))
	{
		if (!is_moved && table->relation->relid == relation->relid)
			return;
		keep_relation(table, relation, &relation->selector);
		staged_reset_layout(table);
	}
	else if (is_moved && (use != STAGED_INSERT || !staged_has_rows(table) ||
						  strcmp(table->branch, relation->branch) != 0))
	{
		keep_relation(table, relation, &table->relation->selector);
		staged_follow_layout(table);
		/* Files that have been written stay valid under a new partition spec. */
		if (table->write != NULL)
			load_write_options(table);
	}
}

/* From now on the log can move to another version only by a rebase. */
static void
pin_table(StagedTable *table, const LakeRelation *relation)
{
	LakePin		pin;

	if (table->extent.is_pinned)
		return;
	staged_note(table);
	table->base_time = relation->pointer.location != NULL ?
		relation->pointer.time : pin_time_now(relation);
	pin = lake_relation_pin(relation);
	pin_keep(&pin, GetActiveSnapshot());
	table->extent.is_pinned = true;
}

/* has nothing been done to rows yet? */
static bool
is_unused(const StagedTable *table)
{
	return table->rows == NULL && table->sink == NULL && table->writers == 0 &&
		table->registered_count == 0 && table->extent.operations == 0;
}

/*
 * The log for rows of the relation's branch.  Rows for an audit and others cannot
 * be told apart by who reads the branch, so a transaction has one kind.
 */
static StagedTable *
log_of_branch(StagedTable *table, const LakeRelation *relation)
{
	const char *wap_id;

	begin_writing(table);
	/* This setting applies even if a table option has chosen the branch. */
	selector_check_setting(relation->relid, "lakefdw.wap_id", lake_wap_id);
	wap_id = lake_wap_id[0] != '\0' ? lake_wap_id : NULL;
	if (wap_id != NULL && !table->write->stages_for_audit)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("lakefdw.wap_id is set, but foreign table \"%s\" does not allow staged writes",
						relation->name),
				 errhint("Set the table property write.wap.enabled to true, or reset lakefdw.wap_id.")));
	if (is_unused(table))
	{
		LakeRelation version = *relation;

		/* The statement may be reading an older version than the log's. */
		version.table = table->relation->table;
		if (strcmp(table->branch, relation->branch) != 0)
			keep_relation(table, &version, &relation->selector);
		table->wap_id = wap_id == NULL ? NULL :
			MemoryContextStrdup(table->context, wap_id);
		return table;
	}
	if ((wap_id == NULL) != (table->wap_id == NULL) ||
		(wap_id != NULL && strcmp(wap_id, table->wap_id) != 0))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("lakefdw.wap_id has changed since the transaction wrote to foreign table \"%s\"",
						relation->name),
				 errhint("Commit before you change the setting.")));
	if (strcmp(table->branch, relation->branch) == 0)
		return table;
	pin_table(table, relation);
	return staged_end_log(table, relation, NULL, NULL);
}

/* Files are written at commit; report now what would make that fail. */
static void
check_files_writable(const StagedTable *table, StagedUse use)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	LakeStore  *store = table->relation->store;
	const WriteOptions *write = table->write;

	lake_store_check_writable(store, arena, write->metadata_directory);
	if (use == STAGED_TRUNCATE)
	{
		iceberg_check_truncate(arena, store, table->relation->table,
							   table->relation->snapshot);
		return;
	}
	lake_store_check_writable(store, arena, write->data_directory);
	if (use != STAGED_DELETE || !write->delete_merges ||
		write->format_version == 1)
		file_sink_check(arena, write);
}

StagedTable *
staged_begin(const LakeRelation *relation, StagedUse use)
{
	StagedTable *table;

	check_writable(relation, use);
	table = staged_find(relation);
	if (table == NULL)
	{
		table = staged_create(relation, NULL);
		dlist_push_tail(&staged_tables, &table->node);
	}
	staged_check_table(table, relation->table, false);
	if (!table->extent.is_pinned)
		adopt_version(table, relation, use);
	else
		staged_check_version(table, relation, use);
	if (use != STAGED_LOCK)
		file_table_check(table);
	if (use != STAGED_LOCK && use != STAGED_HISTORY)
		table = log_of_branch(table, relation);
	xact_run_first();
	if (use != STAGED_INSERT)
		pin_table(table, relation);
	if (use != STAGED_HISTORY)
		begin_writing(table);
	if (use != STAGED_LOCK && use != STAGED_HISTORY)
		check_files_writable(table, use);
	if (use == STAGED_LOCK)
	{
		staged_note(table);
		table->extent.is_locked = true;
	}
	return table;
}

bool
staged_is_pinned(const LakeRelation *relation)
{
	const StagedTable *table = staged_find(relation);

	return table != NULL && table->extent.is_pinned;
}

const WriteOptions *
staged_write_options(const StagedTable *table)
{
	return table->write;
}

LakeStore *
staged_store(StagedTable *table)
{
	return table->relation->store;
}

/* ---- rows ---- */

/*
 * Rows have the table's columns, and in v3 what they bring along when they have
 * been updated: their row id (reference, 9.6).
 */
static const LakeSchema *
make_row_schema(StagedTable *table)
{
	static const LakeType type_long = {.kind = LAKE_LONG};
	const LakeSchema *schema = table->write->schema;
	LakeArena  *arena = lake_arena_of(table->context);
	int			count = schema->field_count;
	LakeSchema *rows;

	if (table->write->format_version < 3)
		return schema;
	rows = lake_alloc(arena, sizeof *rows);
	*rows = *schema;
	rows->field_count = count + 2;
	rows->fields = lake_alloc_array(arena, count + 2, sizeof *rows->fields);
	memcpy(rows->fields, schema->fields, count * sizeof *rows->fields);
	rows->fields[count].id = LAKE_FIELD_ROW_ID;
	rows->fields[count].name = "_row_id";
	rows->fields[count].type = &type_long;
	rows->fields[count + 1].id = LAKE_FIELD_SEQUENCE;
	rows->fields[count + 1].name = "_last_updated_sequence_number";
	rows->fields[count + 1].type = &type_long;
	return rows;
}

const LakeSchema *
staged_row_schema(StagedTable *table)
{
	if (table->row_schema == NULL)
		table->row_schema = make_row_schema(table);
	return table->row_schema;
}

RowStore *
staged_rows(StagedTable *table)
{
	if (table->rows == NULL)
		table->rows = row_store_create(lake_arena_of(table->context),
									   staged_row_schema(table));
	return table->rows;
}

/* former rows may leave memory now, not when there is another one behind them */
RowStore *
staged_next_row(StagedTable *table)
{
	staged_note(table);
	return staged_rows(table);
}

void
staged_row_added(StagedTable *table)
{
	table->extent.rows = row_store_count(table->rows);
	staged_spill(table);
}

void
staged_truncate(StagedTable *table)
{
	staged_note(table);
	staged_end_sink(table);
	table->extent.is_truncated = true;
	table->extent.truncated_rows = table->extent.rows;
	table->extent.truncated_files = table->extent.files;
}

void
staged_add_read(StagedTable *table, StagedUse use, const Predicate *filter)
{
	StagedRead *read;

	staged_note(table);
	STAGED_GROW(table, table->reads, table->extent.reads, table->read_room);
	read = &table->reads[table->extent.reads];
	read->use = use;
	read->filter = filter == NULL ? NULL :
		predicate_copy(lake_arena_of(table->context), filter);
	table->extent.reads++;
}

void
staged_defer(StagedTable *table, void (*fn) (void *arg), void *arg)
{
	staged_note(table);
	STAGED_GROW(table, table->deferred, table->extent.deferred,
				table->deferred_room);
	table->deferred[table->extent.deferred].fn = fn;
	table->deferred[table->extent.deferred].arg = arg;
	table->extent.deferred++;
}

/*
 * A subtransaction that settles what is from before it takes that back when it
 * rolls back, and it is done again later.
 */
void
staged_settle(StagedTable *table)
{
	int			nest_level = GetCurrentTransactionNestLevel();

	if (table->is_settling || table->extent.settled == table->extent.deferred)
		return;
	if (nest_level > staged_level(table))
		begin_level(table, nest_level);
	table->is_settling = true;
	while (table->extent.settled < table->extent.deferred)
	{
		const StagedDeferred *next = &table->deferred[table->extent.settled];

		next->fn(next->arg);
		table->extent.settled++;
	}
	table->is_settling = false;
}

/* ---- subtransactions ---- */

static void
roll_back(StagedTable *table, const StagedLevel *level)
{
	if (table->sink != NULL && table->sink_level >= level->nest_level)
		staged_cancel_sink(table);
	while (table->extent.deletes > level->before.deletes)
		staged_undelete(table, table->deletes[--table->extent.deletes]);
	for (int i = level->before.files; i < table->extent.files; i++)
		put_set_discard(table->relation->store->puts,
						table->files[i]->file.task.path);
	if (table->rows != NULL)
		row_store_truncate(table->rows, level->before.rows);
	if (table->extent.is_pinned && !level->before.is_pinned)
		pin_release(table->key);
	table->extent = level->before;
	table->is_settling = false;
	staged_invalidate_views(table);
	table->mark_count = level->mark_count;
	if (table->mark_count > 0)
		table->marks[table->mark_count - 1] = level->last_mark;
}

static void
end_level(StagedTable *table, bool is_commit, int nest_level)
{
	if (is_commit && table->begun_level >= nest_level)
		table->begun_level = nest_level - 1;
	if (is_commit && table->sink != NULL && table->sink_level >= nest_level)
		table->sink_level = nest_level - 1;
	while (table->level_count > 0 &&
		   table->levels[table->level_count - 1].nest_level >= nest_level)
	{
		StagedLevel *level = &table->levels[table->level_count - 1];

		if (!is_commit)
		{
			table->level_count--;
			roll_back(table, level);
		}
		else if (nest_level > 2 &&
				 (table->level_count == 1 ||
				  level[-1].nest_level < nest_level - 1))
		{
			level->nest_level = nest_level - 1;
			break;
		}
		else
			table->level_count--;
	}
}

void
staged_end_subtransaction(bool is_commit, int nest_level)
{
	dlist_mutable_iter iter;

	dlist_foreach_modify(iter, &staged_tables)
	{
		StagedTable *table = dlist_container(StagedTable, node, iter.cur);

		while (!is_commit && table->former != NULL &&
			   table->begun_level >= nest_level)
			table = staged_resume_log(table);
		for (; table != NULL; table = table->former)
			end_level(table, is_commit, nest_level);
	}
}

void
staged_forget(void)
{
	dlist_init(&staged_tables);
	staged_transaction++;
}

int
staged_operation_count(const char *key)
{
	int			count = 0;

	for (StagedTable *log = staged_find_key(key); log != NULL; log = log->former)
		count += log->extent.operations;
	return count;
}
