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
 * keys to it that have been created again.  Of a partition, also verifies the NOT NULL columns.
 *
 * has_new_values says that the table has new cold rows or values.  Its partitions' own constraints
 * are then verified too.
 */
extern void cold_constraints_verify(Oid relid, Snapshot before, bool has_new_values);

/* Raises 23505 or 23503 if the rows of a transparent table violate a key or a foreign key. */
extern void cold_constraints_verify_keys(Oid source);

/*
 * Looks for such rows in the source of a mirror, unless that has been done, and stores the outcome
 * for cold_version_violation().  With "repeats", looks again if there were any.
 */
extern void cold_constraints_record_violation(Oid target, bool repeats);

/* Verifies the constraints of a domain on the columns of a relation, if that is transparent. */
extern void cold_constraints_verify_domain(Oid relid, Oid domain);

#endif							/* LAKE_COLD_CONSTRAINTS_H */
