/*
 * Keeping the rows of a mirror whose source is dropped.
 */
#ifndef LAKE_DROPPED_SOURCE_H
#define LAKE_DROPPED_SOURCE_H

#include "pg/mirror/mirror.h"

/*
 * Raises the error of dropped_source_write() if the lake lacks changes and does not answer.  Call
 * this before locking the source, so that the application does not wait for the timeout too.
 */
extern void dropped_source_probe(Mirror *mirror);

/*
 * Writes what the lake table lacks, before a command that drops the source but not the foreign
 * table.  The user must be allowed to drop the source.  Both tables must be locked exclusively.
 *
 * Raises an error with the SQLSTATE of the cause if the rows cannot be written.  Returns false if
 * the mirror is up to date but this database must not write to it, or if it stays stale.  The
 * caller must end such a mirror, or dropped_source_check() would refuse the command.
 */
extern bool dropped_source_write(const Mirror *mirror);

/*
 * Raises 0A000 if a source has been dropped while its lake table lacked some of its changes.  The
 * foreign table must still exist.
 */
extern void dropped_source_check(const Mirror *mirror);

#endif							/* LAKE_DROPPED_SOURCE_H */
