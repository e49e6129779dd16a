/*
 * The rows of a lake table that a running statement has updated or deleted.
 *
 * As with a heap table, a row that the statement itself has already changed
 * is skipped, but a row changed by a nested command causes an error.
 */
#include "postgres.h"

#include "access/xact.h"

#include "base/roaring/bitmap.h"
#include "base/roaring/bitmap_build.h"
#include "base/roaring/bitmap_int.h"
#include "pg/pending/pending_deletes.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/statement.h"
#include "pg/pending/statement_target.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

struct StatementTarget
{
	PendingTable *table;
	CommandId	cid;
	LakeBitmap *rows;			/* row numbers deleted one at a time */
	LakeBitmap *files;			/* first row numbers of files deleted whole */
};

StatementTarget *
statement_target(EState *estate, PendingTable *table)
{
	OpenStatement *statement = statement_register(estate);
	StatementTarget *target;
	MemoryContext caller;
	ListCell   *cell;

	foreach(cell, statement->targets)
	{
		target = lfirst(cell);
		if (target->table == table)
			return target;
	}
	caller = MemoryContextSwitchTo(estate->es_query_cxt);
	target = palloc(sizeof *target);
	target->table = table;
	target->cid = estate->es_output_cid;
	target->rows = bitmap_create(lake_arena_of(CurrentMemoryContext));
	target->files = bitmap_create(lake_arena_of(CurrentMemoryContext));
	statement->targets = lappend(statement->targets, target);
	MemoryContextSwitchTo(caller);
	return target;
}

PendingTable *
statement_target_log(EState *estate, const LakeRelation *relation)
{
	foreach_ptr(const StatementTarget, target, statement_register(estate)->targets)
	{
		if (strcmp(target->table->key, relation->key) == 0)
			pending_check_unsealed(target->table);
	}
	return pending_find(relation);
}

bool
statement_has_deleted(const StatementTarget *target, RowNumber number)
{
	const PendingFile *file = pending_file_of(target->table, number);

	return bitmap_contains(target->rows, number) ||
		(file != NULL && bitmap_contains(target->files, file->first));
}

bool
statement_delete_row(StatementTarget *target, RowNumber number,
					 CmdType operation)
{
	if (pending_delete_row(target->table, number))
	{
		bitmap_add(target->rows, number);
		return true;
	}

	/*
	 * The row is visible to the statement's snapshot, so either the statement
	 * or a later command has deleted it.
	 */
	if (!statement_has_deleted(target, number))
		ereport(ERROR,
				errcode(ERRCODE_TRIGGERED_DATA_CHANGE_VIOLATION),
				operation == CMD_UPDATE ?
				errmsg("tuple to be updated was already modified by an operation triggered by the current command") :
				errmsg("tuple to be deleted was already modified by an operation triggered by the current command"),
				errhint("Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows."));
	return false;
}

bool
statement_delete_file(StatementTarget *target, const ScanTask *task,
					  uint64 *rows)
{
	RowNumber	first;
	const RegisteredFile *file;

	if (task->record_count == 0)
		return true;
	first = pending_register_task(target->table, task);
	file = (const RegisteredFile *) pending_file_of(target->table, first);
	if (file->deleted != NULL && GetCurrentCommandId(false) != target->cid)
		return false;
	*rows += pending_delete_file(target->table, task);
	bitmap_add(target->files, first);
	return true;
}
