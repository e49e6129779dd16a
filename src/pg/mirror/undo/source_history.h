/*
 * The history of one ordinary table, opened for a role that may read it.
 *
 * All of this uses the active snapshot, and allocates in the current memory context.
 */
#ifndef LAKE_SOURCE_HISTORY_H
#define LAKE_SOURCE_HISTORY_H

#include "nodes/execnodes.h"

#include "pg/mirror/log/kept_history.h"
#include "pg/mirror/log/log_entry.h"
#include "pg/mirror/mirror.h"

typedef struct SourceHistory
{
	Oid			relid;
	const char *name;
	const Mirror *mirror;
	const KeptHistory *kept;
	TupleDesc	desc;			/* a copy; a row has a cell for each column */
	Bitmapset  *absent;			/* indexes of dropped and virtual columns */

	/* These are set by source_history_begin(). */
	TimestampTz after;
	LakeBytes  *fills;			/* for a column that was added, the cell of
								 * rows deleted earlier; empty if unknown */
	List	   *versions;		/* LogEntries of the kind ENTRY_VERSION */
	List	   *reverts;		/* likewise of ENTRY_REVERT, newest first */

	/* For source_history_row() */
	TupleTableSlot *slot;
	ExprState **virtual_values; /* by index; NULL if there are none */
	ExprContext *context;
} SourceHistory;

/* Has the current user the owner's privileges, and does no policy of the table apply to it? */
extern bool source_history_may_read(Oid relid);

/* Raises 42501 if not. */
extern void source_history_check_privilege(Oid relid);

/* Returns the definition of a table's history if that is running, or else NULL. */
extern const KeptHistory *source_history_if_running(Oid relid);

/* Makes that check, locks the table and its mirror, and raises 55000 unless the history runs. */
extern SourceHistory *source_history_open(Oid relid);

/*
 * Prepares to undo the changes after a time, or after the start of the history for DT_NOBEGIN.
 * Raises 42704 if the history does not go back that far, and 40001 if the snapshot is too old.
 */
extern void source_history_begin(SourceHistory *history, TimestampTz after);

/* Raises that 42704. */
[[noreturn]] extern void source_history_throw_start(const SourceHistory *history,
													HistoryStart start);

/* Returns the column with a position in the key. */
static inline Form_pg_attribute
source_history_key_column(const SourceHistory *history, int position)
{
	return TupleDescAttr(history->desc, history->kept->key[position] - 1);
}

/* Sets the cells of a row to copies of the values of all columns. */
extern void source_history_cells(const SourceHistory *history, const Datum *values,
								 const bool *nulls,
								 LakeBytes *cells);

/* Returns a slot with a row, until the next call.  An empty cell is null. */
extern TupleTableSlot *source_history_row(SourceHistory *history, const LakeBytes *cells);

/* Likewise, but returns a value of the table's row type, or a null if cells is NULL. */
extern NullableDatum source_history_value(SourceHistory *history, const LakeBytes *cells);

/* Returns a copy of a row and its bytes, or NULL for NULL. */
extern LakeBytes *source_history_copy(const SourceHistory *history, const LakeBytes *cells);

/* Are two rows equal in all stored columns? */
extern bool source_history_equal(const SourceHistory *history, const LakeBytes *a,
								 const LakeBytes *b);

/*
 * Returns a select list with the table's columns for an alias, in which the dropped ones are null,
 * and sets *types to their types.
 */
extern char *source_history_columns_sql(const SourceHistory *history, const char *alias,
										List **types);

#endif							/* LAKE_SOURCE_HISTORY_H */
