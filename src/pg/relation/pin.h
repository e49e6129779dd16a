/*
 * Pins: which metadata file each lake table is read from.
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
	uint64		step;			/* its command id, or a count of file lookups */
} PinTime;

/* The committed version that a catalog entry named at some time. */
typedef struct LakePointer
{
	TableHandle handle;			/* zero: not looked up under a snapshot */
	PinTime		time;
} LakePointer;

/* what lake.pins() shows of one pin */
typedef struct LakePin
{
	Oid			relid;			/* by which it was taken */
	const char *key;			/* of the lake table, whatever maps it */
	const char *catalog;		/* the server's; NULL: a metadata_location */
	const char *ident;			/* ns.table, or the metadata location */
	const char *ref;			/* NULL: none was asked for */
	int64		snapshot_id;	/* -1: an empty table */
	const char *metadata_location;
	TimestampTz pinned_at;
	bool		is_transaction; /* else a statement's */
} LakePin;

/*
 * LakePin, oldest first, in the current memory context: one for each version of
 * a lake table that running statements and open cursors, or the transaction,
 * read.
 */
extern List *pin_list(void);

/* The time of a lookup in the catalog that has just been made. */
extern PinTime pin_time_now(const Catalog *catalog);

/* Was lookup a made strictly before lookup b? */
extern bool pin_time_precedes(const PinTime *a, const PinTime *b);

/*
 * Makes everything under the snapshot read the table at its latest version, which
 * the caller has just looked up after waiting for a lock.  READ COMMITTED only.
 */
extern void pin_advance(const Catalog *catalog, const char *key,
						Snapshot snapshot, const TableHandle *latest);

/*
 * Records that pending changes depend on this version, until pin_release or the
 * end of the transaction.  snapshot stays registered to protect the files.
 */
extern void pin_keep(const LakePin *pin, Snapshot snapshot);

/* Adds a kept pin for a version that this transaction has created. */
extern void pin_replace(const LakePin *pin);

/* Updates the table's newest kept pin after a rebase. */
extern void pin_move(const LakePin *pin);

/* Undoes the table's latest pin_keep or pin_replace. */
extern void pin_release(const char *key);

/*
 * The version that pin_add or pin_advance has pinned a lake table to
 * under the snapshot, valid until the next pin is added; NULL when there is none.
 * key is the lake table's identity.
 */
extern const TableHandle *pin_find(const char *key, Snapshot snapshot);
extern void pin_add(const char *key, Snapshot snapshot,
					const TableHandle *handle);

/* When the table was pinned under the snapshot; else the snapshot's own time. */
extern PinTime pin_time(const char *key, Snapshot snapshot);

/* Do pending changes depend on a version of the table (see pin_keep)? */
extern bool pin_is_kept(const char *key);

/*
 * Lets lake.pins() show a version that was opened: to the end of the transaction
 * where that has one snapshot, else as long as the current memory context lives,
 * which must own the strings.
 */
extern void pin_show(const LakePin *pin);

#endif							/* LAKE_PIN_H */
