/*
 * Telling, without opening the lake table, whether the cold rows of a transparent table have been
 * changed there.  target is the OID of its mirror.  Snapshots must be MVCC snapshots.
 */
#ifndef LAKE_COLD_VERSION_H
#define LAKE_COLD_VERSION_H

#include "utils/snapshot.h"

/*
 * Does a snapshot see a version of the lake table that only this database's commits through the
 * mirror separate from the one that cold_version_record() saw?
 */
extern bool cold_version_is_known(Oid target, Snapshot snapshot);

/* Might a commit since the snapshot have changed cold rows, other than by a refresh? */
extern bool cold_version_has_changed(Oid target, Snapshot snapshot);

/*
 * Records the version that the active snapshot sees, and returns false if there is none.  The
 * caller must exclude refreshes.  is_verified says that the table's rows violate no key.
 */
extern bool cold_version_record(Oid target, bool is_verified);

/* Removes the record. */
extern void cold_version_forget(Oid target);

/* Follows a commit through the mirror, which has replaced one metadata file by another. */
extern void cold_version_advance(Oid target, const char *from, const char *to,
								 bool changes_cold_rows);

/*
 * Returns a message for a key or a foreign key that the table's rows violate, "" if they violate
 * none, or NULL if the recorded version has not been verified.
 */
extern const char *cold_version_violation(Oid target, Snapshot snapshot);

/* Stores such a message, or "", unless the snapshot's version is unknown or replaced. */
extern void cold_version_set_violation(Oid target, Snapshot snapshot, const char *violation);

#endif							/* LAKE_COLD_VERSION_H */
