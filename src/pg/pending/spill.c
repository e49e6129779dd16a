/*
 * Rows that leave memory before the commit: a command that adds more of them
 * than lakefdw.write_memory allows goes on in a file sink, and so do the rows of
 * many small ones.  The sink's files join the log when somebody wants to see the
 * rows, so that commands which only add share a file.
 *
 * Only rows leave that no scan and no ctid knows: the running command's, which
 * nobody has seen, or all of them between two commands.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "miscadmin.h"
#include "port.h"
#include "utils/memutils.h"

#include "base/roaring/bitmap.h"
#include "compute/transform.h"
#include "data/write/data_writer.h"
#include "pg/config/guc.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/pending_view.h"
#include "pg/pending/spill.h"
#include "pg/pending/statement.h"
#include "pg/util/runtime_pg.h"
#include "table/changes.h"
#include "types/batch.h"
#include "types/row_buffer.h"

/*
 * Unique, also among clones of this cluster; the transaction's number tells
 * whoever removes orphans whether it was aborted.
 */
char *
pending_make_prefix(void)
{
	uint64		random;

	if (!pg_strong_random(&random, sizeof random))
		elog(ERROR, "could not generate a random number");
	return psprintf("lakefdw-%016llx-%llu-%016llx",
					(unsigned long long) GetSystemIdentifier(),
					(unsigned long long)
					U64FromFullTransactionId(GetTopFullTransactionId()),
					(unsigned long long) random);
}

/* rows that were there before keep their ids */
static bool
rows_have_ids(const PendingTable *table)
{
	return table->write->row_lineage &&
		(table->extent.deletes > 0 || table->extent.reads > 0);
}

void
pending_writer_options(PendingTable *table, DataWriterOptions *options)
{
	if (table->file_prefix == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(table->context);

		table->file_prefix = pending_make_prefix();
		MemoryContextSwitchTo(caller);
	}
	memset(options, 0, sizeof *options);
	options->store = table->relation->store;
	options->write = table->write;
	options->file_prefix = table->file_prefix;
	options->file_number = &table->file_number;
	options->row_ids = rows_have_ids(table);
	options->memory_limit = (Size) lake_write_memory_kb * 1024 / 8 * 3;
}

/* rows in memory, of the memory that a transaction may take for a table */
static Size
store_limit(void)
{
	return (Size) lake_write_memory_kb * 1024 / 4;
}

static CommandId
current_cid(const PendingTable *table)
{
	return table->mark_count == 0 ? FirstCommandId :
		table->marks[table->mark_count - 1].cid;
}

/* the first row that no outer level has added */
static uint64
first_level_row(const PendingTable *table)
{
	return table->level_count == 0 ? 0 :
		table->levels[table->level_count - 1].before.rows;
}

/* the first row that no earlier command, and no outer level, has added */
static uint64
first_own_row(const PendingTable *table)
{
	uint64		first = table->mark_count < 2 ? 0 :
		table->marks[table->mark_count - 2].end.rows;

	return Max(first, first_level_row(table));
}

static void end_sink(PendingTable *table);

static void
begin_sink(PendingTable *table)
{
	DataWriterOptions options;

	if (table->sink != NULL)
		return;
	table->sink_context = AllocSetContextCreate(table->context,
												"lake file sink",
												ALLOCSET_DEFAULT_SIZES);
	pending_writer_options(table, &options);
	table->sink_level = pending_level(table);
	table->sink_failed = false;
	table->sink_has_ids = options.row_ids;
	table->sink = data_writer_create(lake_arena_of(table->sink_context),
									 &options);
}

/* rows from first on are the sink's */
static void
move_rows(PendingTable *table, uint64 first, const LakeBitmap *without)
{
	data_writer_write_buffer(table->sink, table->rows, first,
							 table->extent.rows, without);
	row_buffer_truncate(table->rows, first);
	table->extent.rows = first;
	table->sink_cid = current_cid(table);
}

/*
 * When the sink has the command's rows already and a file takes all of them,
 * they follow while the processor's caches have them still.
 */
void
pending_spill(PendingTable *table)
{
	bool		follows = table->sink != NULL &&
		table->sink_cid == current_cid(table) &&
		partition_spec_is_unpartitioned(table->write->spec);
	uint64		first;

	if (!(follows && table->extent.rows % BATCH_MAX_ROWS == 0) &&
		row_buffer_size(table->rows) <= store_limit())
		return;
	first = first_own_row(table);
	/* many small commands: their rows go together, before the next one */
	if ((table->extent.rows - first) * 2 < table->extent.rows)
		return;
	/* nobody could tell the rows of two commands in one file apart */
	if (table->sink != NULL && table->sink_cid != current_cid(table))
		pending_end_writer(table);
	begin_sink(table);
	move_rows(table, first, NULL);
}

/* takes deletes of rows in memory out of the level's part of the log */
static void
forget_deletes(PendingTable *table, uint64 first)
{
	uint64		kept = table->level_count == 0 ? 0 :
		table->levels[table->level_count - 1].before.deletes;

	for (uint64 i = kept; i < table->extent.deletes; i++)
	{
		RowNumber	number = table->deletes[i];

		if ((number & PENDING_WHOLE_FILE) != 0 ||
			number < PENDING_FIRST_ROW + first)
			table->deletes[kept++] = number;
	}
	table->extent.deletes = kept;
	for (uint64 row = first; row < table->deleted_words * 64; row++)
		table->deleted_rows[row / 64] &= ~(UINT64CONST(1) << (row % 64));
}

/*
 * A file is visible as a whole, so it must not mix rows that an open statement
 * can see with rows that it cannot.  The older rows stay in memory.
 */
static void
spill_previous(PendingTable *table)
{
	CommandId	boundary = statement_newest_snapshot(current_cid(table));
	int			visible = pending_marks_before(table, boundary);
	CommandId	extended_cid;
	uint64		first = first_level_row(table);
	LakeArena  *scratch;

	if (visible > 0)
		first = Max(first, table->marks[visible - 1].end.rows);
	/* what a TRUNCATE has hidden stays where it is */
	if (table->extent.is_truncated)
		first = Max(first, table->extent.truncated_rows);
	if (table->extent.rows <= first ||
		(table->extent.rows - first) * 2 < table->extent.rows)
		return;
	if (table->sink != NULL &&
		(table->sink_cid < boundary ||
		 (!table->sink_has_ids && rows_have_ids(table))))
		end_sink(table);
	extended_cid = table->sink != NULL ? table->sink_cid : InvalidCommandId;
	begin_sink(table);
	scratch = lake_arena_create(lake_arena_of(table->context), "lake deletes");
	move_rows(table, first,
			  pending_bits_to_bitmap(scratch, table->deleted_rows,
									 table->deleted_words));
	lake_arena_destroy(scratch);
	forget_deletes(table, first);
	pending_drop_view(table);
	/* the last mark's end comes with the next one */
	for (int i = visible; i < table->mark_count - 1; i++)
	{
		if (table->marks[i].end.rows > first ||
			table->marks[i].cid >= extended_cid)
		{
			table->marks[i].is_merged = true;
			table->marks[i].end = table->extent;
		}
	}
}

static void
end_sink(PendingTable *table)
{
	const WrittenFile *const *files;
	int			count;

	/* the running command's last rows are worth no file of their own */
	if (table->rows != NULL && table->sink_cid == current_cid(table) &&
		table->sink_level == pending_level(table))
		move_rows(table, first_own_row(table), NULL);
	files = data_writer_finish(table->sink, &count);
	/* the context stays: it has the files' descriptions */
	table->sink = NULL;
	for (int i = 0; i < count; i++)
		pending_add_file(table, files[i]);
	for (int i = table->mark_count - 2;
		 i >= 0 && table->marks[i].cid >= table->sink_cid; i--)
		table->marks[i].end.files += count;
}

void
pending_check_writer(const PendingTable *table)
{
	if (table->sink != NULL && table->sink_failed)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_TRANSACTION_STATE),
				 errmsg("rows added to foreign table \"%s\" could not be written",
						table->relation->name),
				 errhint("Roll back the transaction, or to a savepoint that is older than these rows.")));
}

/*
 * What an outer level has is whole or of no use, and an error here ends an inner
 * one only.  So interrupts wait until it is done; and if something else fails,
 * that level must roll back, too, unless its rows are all in memory still.
 */
static void
run_for_level(PendingTable *table, void (*fn) (PendingTable *table))
{
	const DataWriter *before = table->sink;

	pending_check_writer(table);
	if (GetCurrentTransactionNestLevel() <= pending_level(table))
	{
		fn(table);
		return;
	}
	HOLD_INTERRUPTS();
	PG_TRY();
	{
		fn(table);
	}
	PG_CATCH();
	{
		if (before == NULL)
			pending_cancel_writer(table);
		else
			table->sink_failed = true;
		PG_RE_THROW();
	}
	PG_END_TRY();
	RESUME_INTERRUPTS();
}

/*
 * What former commands of this level have added becomes rows of files together.
 * The numbers of those rows end, which running scans would have; and nobody can
 * look at some of those commands only from then on (see pending_view).
 */
void
pending_spill_previous(PendingTable *table)
{
	if (table->rows != NULL && dlist_is_empty(&table->view_holds) &&
		row_buffer_size(table->rows) > store_limit())
		run_for_level(table, spill_previous);
}

void
pending_end_writer(PendingTable *table)
{
	if (table->sink != NULL)
		run_for_level(table, end_sink);
}

void
pending_cancel_writer(PendingTable *table)
{
	if (table->sink == NULL)
		return;
	data_writer_cancel(table->sink);
	table->sink = NULL;
	MemoryContextDelete(table->sink_context);
}
