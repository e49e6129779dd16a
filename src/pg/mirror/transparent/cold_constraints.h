/*
 * Verifying the new constraints of a transparent table on its cold rows.
 */
#ifndef LAKE_COLD_CONSTRAINTS_H
#define LAKE_COLD_CONSTRAINTS_H

#include "utils/snapshot.h"

/*
 * Verifies the unique indexes, CHECK constraints and foreign keys that a locked table has gained or
 * validated since a snapshot, if it is transparent or a partition of such a table.  Its mirror must
 * have followed the command.  "before" is NULL for a table that has been attached as a partition.
 * Raises the errors that the server would for a hot row.  For any table, also verifies the foreign
 * keys to it that have been created again.
 */
extern void cold_constraints_verify(Oid relid, Snapshot before);

/* Verifies the constraints of a domain on the columns of a relation, if that is transparent. */
extern void cold_constraints_verify_domain(Oid relid, Oid domain);

/* Is the server's query for a new foreign key running on behalf of this module? */
extern bool cold_constraints_are_being_verified(void);

#endif							/* LAKE_COLD_CONSTRAINTS_H */
