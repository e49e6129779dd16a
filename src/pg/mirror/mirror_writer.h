/*
 * Restricting changes of a mirror's lake table to its refresh, in one database.
 */
#ifndef LAKE_MIRROR_WRITER_H
#define LAKE_MIRROR_WRITER_H

#include "executor/tuptable.h"

#include "pg/mirror/boundary.h"
#include "pg/mirror/mirror.h"
#include "pg/relation/relation.h"
#include "table/stored_keys.h"

/*
 * A refresh or an access to cold rows.  To its statements, the foreign table
 * is an ordinary lake table.
 */
typedef struct MirrorWriter
{
	const Mirror *mirror;
	int64		number;			/* see SUMMARY_MIRROR_REFRESH */
	int64		base_id;		/* the head of main when it began, or -1 */
	bool		admits_workers; /* see ReplicaWriteHooks */
	int64		written_rows;	/* for progress reports */
	int64		rejected_rows;	/* rows that the lake table cannot hold */
	ErrorData  *rejection;		/* the error for the first of them, or NULL */
	MemoryContext context;		/* for rejection */
	bool		reads_cold_rows;	/* do scans omit the hot rows? */

	/* See mirror_writer_holds(); tiering_attnum is 0 if no row is examined. */
	Boundary	boundary;
	AttrNumber	tiering_attnum; /* in the foreign table */
	TimeSpan	released;		/* rows that this transaction will evict */
} MirrorWriter;

/*
 * Keeps other transactions from refreshing a mirror, and returns it, or NULL if it has been
 * dropped.  Unlike refresh_lock(), this neither locks nor checks the source.
 */
extern Mirror *mirror_writer_lock(Oid target);

/*
 * Like mirror_become_owner(), for statements that change the lake table.  They use its main branch.
 */
extern SavedIdentity mirror_writer_become(const Mirror *mirror);

/* Calls function(arg) with the writer in effect. */
extern void mirror_writer_run(MirrorWriter *writer, void (*function) (void *arg), void *arg);

/* Returns the writer in effect for a foreign table, or NULL. */
extern MirrorWriter *mirror_writer_of(Oid relid);

/* Does another database refresh a mirror's lake table, which this one may not take over? */
extern bool mirror_writer_is_other(const LakeRelation *relation);

/*
 * Returns whether a mirror's lake table names this database as its writer.  If not, raises 55000
 * unless this database may take it over.
 */
extern bool mirror_writer_check_database(const LakeRelation *relation);

/*
 * Like mirror_writer_check_database(), but then records this database as the writer, and brings
 * PROPERTY_MIRROR_TIERED up to date.  The table must have been opened with history_open().
 */
extern void mirror_writer_claim(const Mirror *mirror, const LakeRelation *relation);

/* May this database write to the lake table of a mirror?  Does not open it. */
extern bool mirror_may_write(const Mirror *mirror);

/* Is the lake table the empty placeholder that the schema of a dump creates? */
extern bool mirror_awaits_data(const LakeRelation *relation);

/* Can a commit to the lake table survive a crash that undoes the transaction?  Does no I/O. */
extern bool mirror_is_external(const Mirror *mirror);

/*
 * Queues a row again and returns true if it must not be written yet, because it has no key and
 * is below the boundary.  The row has the foreign table's columns.
 */
extern bool mirror_writer_holds(MirrorWriter *writer, TupleTableSlot *row);

/* Returns a palloc'd sentence that identifies a row, which must have the columns of the key. */
extern char *mirror_describe_key(const Mirror *mirror, TupleTableSlot *row);

/*
 * Queues a row again that the lake table cannot hold, and clears the error.  Call this in a
 * PG_CATCH block, after inserter_discard_row().
 */
extern void mirror_writer_reject(MirrorWriter *writer, TupleTableSlot *row);

#endif							/* LAKE_MIRROR_WRITER_H */
