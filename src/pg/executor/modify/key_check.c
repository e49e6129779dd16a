/*
 * Checking that new rows have unique primary keys.
 *
 * Without an index, a lookup for each row would read the table as many times.  So the keys
 * are checked together when the statement ends, like those of a deferrable constraint.  They
 * are read back from the log, which makes one check serve INSERT, COPY, UPDATE and MERGE.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "pg/datum/text_form.h"
#include "pg/datum/to_datum.h"
#include "pg/executor/modify/key_check.h"
#include "pg/pending/latest_keys.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_keys.h"
#include "pg/pending/pending_log.h"
#include "pg/transaction/lock.h"
#include "pg/transaction/row_lock.h"

struct KeyCheck
{
	const PrimaryKey *key;
	PendingTable *table;
	PendingPosition start;
	int			earlier_spills; /* PendingSpill.earlier_count at the start */
};

KeyCheck *
key_check_begin(const LakeRelation *relation, PendingTable *table)
{
	KeyCheck   *check;

	if (!primary_key_is_enforced(relation) || table->users.defers_key_check)
		return NULL;
	check = palloc(sizeof *check);
	check->key = primary_key_of(relation);
	check->table = table;
	check->start = (PendingPosition) {table->extent.files, table->extent.rows};
	check->earlier_spills = table->spill.earlier_count;
	return check;
}

/*
 * An UPDATE keeps its version, although it may have waited for a transaction that has added or
 * deleted one of its new keys.  Given the duplicate in that version or NULL, returns the one to
 * report.  Raises 40001 if a duplicate may be gone, since applications do not retry 23505.
 */
static const LakeValue *
recheck_after_wait(const KeyCheck *check, const DuplicateSearch *search, const LakeValue *duplicate)
{
	if (search->list == NULL || IsolationUsesXactSnapshot() ||
		!row_lock_applies(check->key->relation))
		return duplicate;
	if (duplicate == NULL)
		return pending_keys_find_taken(check->table, search->list);
	lock_check_rows(check->table->relation, search->filter);
	return duplicate;
}

void
key_check_finish(const KeyCheck *check)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake key check",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	PendingTable *table = check->table;
	const PendingView *view = pending_view(table, InvalidCommandId);
	DuplicateSearch search = pending_key_search(table->relation, check->key->key);
	PendingPosition start = check->start;
	RowSources	old = {.arena = search.arena};
	const LakeRelation *version;
	const LakeValue *duplicate;

	/* That has renumbered the buffer.  Checking some rows again does no harm. */
	if (table->spill.earlier_count != check->earlier_spills)
		start.rows = 0;
	pending_own_sources(&search.added, table, view, start, true);
	duplicate_search_begin(&search);
	if (search.count > 0)
	{
		row_lock_new_keys(check->key->relation, search.list);

		/*
		 * Like a unique index, we disregard the snapshot, except that a
		 * SERIALIZABLE transaction must rather fail with 40001.  A rebase
		 * cannot follow a compaction while an UPDATE is running.
		 */
		version = pending_key_version(table, check->key->key,
									  !IsolationIsSerializable() &&
									  table->users.active_deletes == 0);
		search.options = pending_key_search(version, check->key->key).options;
		view = pending_view(table, InvalidCommandId);
		pending_committed_sources(&old, view, version, search.filter);
		pending_own_sources(&old, table, view, start, false);
		duplicate = duplicate_search_finish(&search, &old);
		if (table->users.active_deletes > 0)
			duplicate = recheck_after_wait(check, &search, duplicate);
		if (duplicate != NULL)
			primary_key_throw(check->key, duplicate, false, NULL);
		pending_keys_check_version(table, version, InvalidCommandId);
		pending_keys_note(table, check->key, version, search.filter, false);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/* Rejects the new keys that a scan would reject. */
static void
check_spelling(const PrimaryKey *key, int index, const DuplicateSearch *search)
{
	const LakeColumn *column = &key->relation->columns[list_nth_int(key->attnums, index) - 1];
	int32		typmod = column->typmod;
	Oid			type = getBaseTypeAndTypmod(column->type_oid, &typmod);
	ColumnConverter *converter;
	KeyReader  *reader;
	MemoryContext context;

	if (!text_form_has_spellings(column->field->type, type))
		return;
	converter = column_converter_create(CurrentMemoryContext, column->field->type, type, typmod,
										column->name);
	text_form_require_canonical(converter);
	reader = key_reader_create(search->arena, &search->options, key->key.count, &search->added);
	context = AllocSetContextCreate(CurrentMemoryContext, "lake key value", ALLOCSET_SMALL_SIZES);
	while (key_reader_next(reader))
	{
		Datum		datum;
		bool		is_null;

		(void) column_converter_convert(converter, reader->columns[index], &reader->row, 1,
										MaxAllocSize, context, &datum, &is_null);
		MemoryContextReset(context);
	}
	MemoryContextDelete(context);
}

void
key_check_table(Oid relid)
{
	LakeOpen	how = {.snapshot = GetActiveSnapshot()};
	const LakeRelation *relation = lake_relation_open(relid, &how);
	PendingTable *table = pending_find_visible(relation, InvalidCommandId);
	const RowSources none = {0};
	const PrimaryKey *key = primary_key_of(relation);
	const PendingView *view;
	DuplicateSearch search;
	const LakeValue *duplicate;

	view = table == NULL ? NULL : pending_view(table, InvalidCommandId);
	if (table != NULL)
		relation->store->uncommitted = pending_store(table)->uncommitted;
	search = pending_key_search(relation, key->key);
	pending_committed_sources(&search.added, view, relation, NULL);
	if (table != NULL)
		pending_own_sources(&search.added, table, view, (PendingPosition) {0}, true);
	duplicate_search_begin(&search);
	duplicate = duplicate_search_finish(&search, &none);
	if (duplicate != NULL)
		primary_key_throw(key, duplicate, true, NULL);
	for (int i = 0; i < key->key.count; i++)
		check_spelling(key, i, &search);
}

void
key_check_gained(const LakeRelation *after, const LakeSnapshot *before, bool is_move)
{
	const PrimaryKey *key;
	DuplicateSearch search;
	const LakeValue *duplicate;
	const char *path;

	if (!primary_key_is_enforced(after))
		return;
	key = primary_key_of(after);
	search = pending_key_search(after, key->key);
	search.may_undelete = is_move;
	duplicate = duplicate_search_snapshots(&search, after->table, NULL, before,
										   after->snapshot, &path);
	if (duplicate != NULL)
		primary_key_throw(key, duplicate, false, primary_key_is_required(after) ? NULL :
						  "To accept the rows, drop the primary key first, and add it again after deleting the duplicates.");
	for (int i = 0; i < key->key.count; i++)
		check_spelling(key, i, &search);

	/* A move is never combined with the rows of a concurrent commit. */
	if (!is_move)
		pending_keys_note(pending_get(after), key, after, NULL, false);
}
