/*
 * The entries that the current transaction adds to histories.
 */
#ifndef LAKE_TRANSACTION_LOG_H
#define LAKE_TRANSACTION_LOG_H

#include "nodes/execnodes.h"

#include "pg/mirror/log/heap_log.h"
#include "pg/mirror/log/kept_history.h"

/* Call this at library load. */
extern void transaction_log_init(void);

/* Logs an entry of a source, unless the subtransaction is rolled back. */
extern void transaction_log_add(Oid log, Oid source, CommandId command, LakeBytes key,
								LakeBytes data);

/* Logs an event of the current command, unless the history is paused. */
extern void transaction_log_event(const KeptHistory *history, LakeBytes data);

/* Logs that nothing before this transaction can be read, if the table has a history. */
extern void transaction_log_obstacle(Oid source, HistoryObstacle obstacle);

/* Visits the entries in memory that precede a command.  heap_log_visit() finds the others. */
extern void transaction_log_visit(Oid log, CommandId before, const LogVisitor *visitor);

/* Notes that a statement which changes rows has started, until its executor state is freed. */
extern void transaction_log_note_writer(const EState *estate);

/* Might a snapshot see changes of a running statement, whose triggers have not logged them yet? */
extern bool transaction_log_may_lag(Snapshot snapshot);

/*
 * Writes the records of a transaction that is about to commit or be prepared.  lake_time_ms is the
 * time of its commits to lake tables, or 0.
 */
extern void transaction_log_finish(int64 lake_time_ms);

#endif							/* LAKE_TRANSACTION_LOG_H */
