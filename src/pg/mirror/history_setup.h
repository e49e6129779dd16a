/*
 * Starting, pausing and ending the history of a mirror's source.  See undo/README.md.
 */
#ifndef LAKE_HISTORY_SETUP_H
#define LAKE_HISTORY_SETUP_H

#include "pg/mirror/log/kept_history.h"
#include "pg/mirror/mirror.h"

/* The option of a mirror's foreign table with which a dump asks for the period */
#define HISTORY_OPTION "history"

/* The columns of a log, counting from 0 */
enum
{
	LOG_SOURCE,
	LOG_KEY,
	LOG_TIME,
	LOG_XID,
	LOG_COMMAND,
	LOG_DATA,
	LOG_FIRST_KEY,
	LOG_LAST_KEY,
	LOG_SIGNATURE,
	LOG_COLUMNS
};

/* Is a relation the lake table of some histories?  To all other code, that is a detached mirror. */
extern bool history_is_log(Oid relid);

/* Returns why a mirror's locked source cannot have a history, as a sentence, or NULL. */
extern const char *history_find_obstacle(const Mirror *mirror);

/* Is the history's key still that of the source, and is the source still fit for a history? */
extern bool history_fits(const KeptHistory *history, const Mirror *mirror);

/* Returns the period that a mirror's option asks for, or NULL. */
extern const Interval *history_wanted_period(const Mirror *mirror);

/*
 * Returns why the history that a mirror asks for must begin again, or 0 if it is running or not
 * wanted.  "history" is its definition, and can be NULL.
 */
extern HistoryObstacle history_restart_reason(const Mirror *mirror, const KeptHistory *history);

/* Raises 22023 for an invalid period, and returns whether it is zero. */
extern bool history_period_is_zero(const Interval *period);

/*
 * Starts the history of a source, or changes its period, or ends it if that is zero.  Creates or
 * drops the log as needed.  The caller must have checked privileges, and must have locked all of
 * the source's tables against writers.  Raises 0A000 for the obstacles of history_find_obstacle().
 */
extern void history_keep(const Mirror *mirror, const Interval *period);

/* Ends the history, if any, of a mirror that is ending.  Either table may have been dropped. */
extern void history_end(const Mirror *mirror);

/* Likewise for a mirror that is being detached, but lets it begin again after a restore. */
extern void history_detach(const Mirror *mirror);

/* Ends the histories whose log was this dropped table. */
extern void history_follow_drop(Oid relid);

/* Pauses a history that has lost its key, or lets it begin again with a new one. */
extern void history_follow_table(const Mirror *mirror);

/*
 * Pauses the history of a table that has a new owner, and takes it out of its log.  The next
 * refresh begins it again in a log of that owner.
 */
extern void history_follow_owner(Oid source);

/* Pauses the history of a table, if it has one, until the worker finds the table fit again. */
extern void history_pause(Oid source, HistoryObstacle obstacle);

/* Raises 55000 if a table has a history, whose rows would leave it without being logged. */
extern void history_reject_archive(Oid source);

#endif							/* LAKE_HISTORY_SETUP_H */
