/*
 * The cache of tables that the transaction has opened for INSERT.
 */
#ifndef LAKE_INSERTER_H
#define LAKE_INSERTER_H

#include "data/write/value_limits.h"
#include "pg/executor/modify/row_writer.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/pending_table.h"

/*
 * State for inserting into a foreign table.  It is cached across the
 * statements of a transaction, because opening the table costs ten times as
 * much as inserting a row.  An INSERT does not depend on the table's
 * snapshot, so the entry remains valid until the system catalogs change.
 */
typedef struct Inserter Inserter;
struct Inserter
{
	Inserter   *next;			/* next inserter of the same PendingTable */
	bool		is_for_settings;	/* depends on settings, so not reusable */
	Oid			relid;
	uint64		generation;		/* relation_generation at creation */
	int			refcount;		/* may be too high after errors */
	MemoryContext context;		/* holds this struct, relation and writer */
	LakeRelation *relation;
	PendingTable *table;
	RowWriter  *writer;
};

/*
 * Returns the user's inserter for a table, or raises an error if the table cannot
 * be written.  The caller must increment refcount while using it.
 */
extern Inserter *inserter_get(Oid relid, Oid user, Snapshot snapshot);

/* Frees the unused inserters of a foreign table that the transaction has finished with. */
extern void inserter_release(Oid relid);

/* Buffers a row of the foreign table.  The caller must then call pending_rows_added(). */
static inline void
inserter_append(const Inserter *inserter, TupleTableSlot *row)
{
	row_writer_append(inserter->writer, pending_next_row(inserter->table), row);
	limits_check_last_rows(inserter->table->write, inserter->table->rows, 1);
}

/*
 * Call this on catching an error of inserter_append().  Returns true, and removes what is left of
 * the row, if the table cannot hold one of its values.
 */
extern bool inserter_discard_row(const Inserter *inserter);

#endif							/* LAKE_INSERTER_H */
