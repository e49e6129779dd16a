/*
 * Pins, which record the metadata file that each lake table is read from.
 *
 * Tables are identified by LakeRelation.key.
 */
#ifndef LAKE_PIN_H
#define LAKE_PIN_H

#include "datatype/timestamp.h"
#include "nodes/pg_list.h"
#include "utils/snapshot.h"

#include "table/catalog.h"
#include "table/handle.h"

/* When a catalog entry was read.  Only times of one table can be compared. */
typedef struct PinTime
{
	TransactionId xmax;			/* hosted catalog: the snapshot's xmax */
	uint32		running;		/* hosted catalog: the snapshot's xcnt */
	uint64		step;			/* command id, or external lookup counter */
} PinTime;

/* The committed version that a catalog entry named at some time. */
typedef struct CommittedVersion
{
	TableHandle handle;			/* zeroed unless looked up under a snapshot */
	PinTime		time;
} CommittedVersion;

/* One row of lake.pins(). */
typedef struct PinInfo
{
	Oid			relid;			/* foreign table that took the pin */
	const char *key;			/* identity of the lake table */
	const char *catalog;		/* server option; NULL for metadata_location */
	const char *ident;			/* ns.table, or the metadata location */
	const char *ref;			/* requested branch or tag, or NULL */
	int64		snapshot_id;	/* -1 for an empty table */
	const char *metadata_location;
	TimestampTz pinned_at;
	bool		is_transaction; /* held by the transaction, not a statement? */
} PinInfo;

/*
 * Returns a PinInfo for each table version in use by the transaction, its
 * running statements or its open cursors, in the current memory context.
 */
extern List *pin_list(void);

/* Returns the time to record for a catalog lookup that has just finished. */
extern PinTime pin_time_now(const Catalog *catalog);

/* Was lookup a made strictly before lookup b? */
extern bool pin_time_precedes(const PinTime *a, const PinTime *b);

/*
 * Makes everything under the snapshot read the table at its latest version,
 * which the caller has just looked up after waiting for a lock.  READ
 * COMMITTED only.  This is for changes of history or definition, and for a table
 * that the snapshot cannot see at all.  A query that locks rows gets a new snapshot.
 */
extern void pin_advance(const Catalog *catalog, const char *key,
						Snapshot snapshot, const TableHandle *latest);

/*
 * Records that pending changes depend on this version, until pin_release or
 * the end of the transaction.  snapshot, unless it is NULL, stays registered to
 * protect the files.
 */
extern void pin_keep(const PinInfo *pin, Snapshot snapshot);

/* Adds a kept pin for a version that this transaction has created. */
extern void pin_replace(const PinInfo *pin);

/* Updates the table's newest kept pin after a rebase. */
extern void pin_move(const PinInfo *pin);

/* Undoes the table's latest pin_keep or pin_replace. */
extern void pin_release(const char *key);

/*
 * Exchanges what pin_keep() and pin_note_scan() have recorded for two keys, which must last
 * until the transaction ends.  Never throws.
 */
extern void pin_exchange(const char *a, const char *b);

/* Makes the future copies of the active snapshot read the same versions. */
extern void pin_share_with_copies(void);

/*
 * Returns the version that pin_add() or pin_advance() recorded for the table
 * under snapshot, or NULL.  The result is valid until the next pin is added.
 */
extern const TableHandle *pin_find(const char *key, Snapshot snapshot);

/* Pins the table to a version under snapshot.  Copies key and handle. */
extern void pin_add(const char *key, Snapshot snapshot,
					const TableHandle *handle);

/*
 * Records the UUID of a pinned version that has been opened.  Returns false if it
 * had another one before, which means that a recreated table has reused the location.
 */
extern bool pin_confirm(const char *key, const char *location, const char *uuid);

/* Makes pin_confirm() accept a table that this transaction has recreated itself. */
extern void pin_note_creation(const char *key);

/* A pinned version's parsed metadata, and whose credentials have read it */
typedef struct PinnedMetadata
{
	const LakeTable *table;		/* valid until the transaction ends, or NULL */
	Oid			server_oid;
	Oid			user;
} PinnedMetadata;

/*
 * Returns the place where the caller can keep the metadata of a version, or NULL
 * unless that version is pinned for the whole transaction.
 */
extern PinnedMetadata *pin_metadata(const char *key, const char *location);

/* Returns the time of the table's pin, or of snapshot if there is no pin. */
extern PinTime pin_time(const char *key, Snapshot snapshot);

/* Do pending changes depend on a version of the table (see pin_keep)? */
extern bool pin_is_kept(const char *key);

/*
 * Reports an opened version in lake.pins().  If the transaction uses a single
 * snapshot, the entry lasts until it ends.  Otherwise the entry lasts as long
 * as the current memory context, which must own the strings.
 */
extern void pin_show(const PinInfo *pin);

/* Records that the transaction scans a table, if it is SERIALIZABLE. */
extern void pin_note_scan(const char *key);

/* Has pin_note_scan() recorded the table? */
extern bool pin_was_scanned(const char *key);

#endif							/* LAKE_PIN_H */
