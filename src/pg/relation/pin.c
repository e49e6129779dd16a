/*
 * Pins, which record the metadata file that each lake table is read from.
 *
 * If each scan looked its table up again, a commit between two lookups would let a
 * self-join, a cursor or a REPEATABLE READ transaction see two versions of one table.
 * In a hosted catalog, MVCC prevents that.  For an external catalog we remember the
 * first lookup.
 *
 * Invariants:
 *
 * 1. Everything that runs under one PostgreSQL snapshot reads the same version of a
 * table.  The exception is pin_advance().
 *
 * 2. A pin is keyed by the lake table's identity rather than by relid, so all foreign
 * tables that map one lake table share it.
 *
 * 3. If the transaction uses a single snapshot, a pin lasts until it ends.  Otherwise
 * it lasts while a portal that has used it exists, or while it is among the newest
 * MAX_UNHELD_PINS others.
 *
 * 4. While pending changes depend on a version, a snapshot stays registered, which
 * keeps cleanup from deleting that version's files.
 *
 * A snapshot cannot be identified by its address, which is reused, or by its
 * contents, which need not be unique.  Instead we store a serial number, its
 * "mark", in speculativeToken, which MVCC snapshots do not use.  Copies of a
 * snapshot inherit the mark, and a new snapshot has none.
 */
#include "postgres.h"

#include "access/xact.h"
#include "lib/ilist.h"
#include "tcop/pquery.h"
#include "utils/memutils.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"

#include "pg/relation/pin.h"
#include "pg/util/list_buckets.h"
#include "pg/util/runtime_pg.h"

/*
 * Number of pins to retain although no portal holds them.  A function called
 * by a cursor may need a pin again that it took under a different portal.
 */
#define MAX_UNHELD_PINS	100

typedef struct PinHold PinHold;

/* The version of one table that a range of snapshots reads. */
typedef struct SnapshotPin
{
	dlist_node	node;
	char	   *key;			/* see LakeRelation.key */
	TableHandle handle;
	char	   *packed;			/* owns the strings of handle */
	char	   *uuid;			/* of the table, or NULL until it is opened */
	PinnedMetadata metadata;
	/* range of snapshot marks covered; 0 for the transaction snapshot */
	uint32		first_mark;
	uint32		last_mark;
	PinTime		time;			/* time of the latest lookup that found it */
	dlist_head	holds;
} SnapshotPin;

/* A portal's reference to a pin, allocated in the portal's context. */
struct PinHold
{
	dlist_node	node;
	MemoryContext portal_context;
	uint64		epoch;			/* transaction that the pin belongs to */
	MemoryContextCallback callback;
};

/* All SnapshotPins, newest first, in TopTransactionContext. */
static dlist_head pins = DLIST_STATIC_INIT(pins);

/* The latest mark assigned in this transaction. */
static uint32 last_mark = 0;

/* Number of lookups in external catalogs so far. */
static uint64 lookups = 0;

/* Transaction counter; a portal can outlive the transaction of its pins. */
static uint64 epoch = 0;

/* Transaction-level PinInfos, oldest first, in TopTransactionContext. */
static List *transaction_pins = NIL;

/* Keys of the tables that a SERIALIZABLE transaction has scanned, likewise. */
static List *scanned_keys = NIL;

/*
 * A version that this transaction's pending changes depend on, or that it has
 * created by changing the table's history.  A version of the second kind is
 * visible only to later commands of this transaction.
 */
typedef struct WritePin
{
	dlist_node	node;
	dlist_node	key_node;		/* in kept_by_key */
	MemoryContext context;		/* owns this struct, so that exception blocks
								 * in a loop do not leak memory */
	PinInfo    *pin;
	Snapshot	snapshot;		/* registered with the transaction, or NULL */
} WritePin;

/* All WritePins, newest first, under TopTransactionContext. */
static dlist_head kept_pins = DLIST_STATIC_INIT(kept_pins);

/* The same by key, each table's newest first */
static ListBuckets kept_by_key;

/* Unregisters our snapshots before commit would report them as leaked. */
static void
release_snapshots(void)
{
	dlist_iter	iter;

	dlist_foreach(iter, &kept_pins)
	{
		WritePin   *kept = dlist_container(WritePin, node, iter.cur);

		if (kept->snapshot != NULL)
			UnregisterSnapshotFromOwner(kept->snapshot,
										TopTransactionResourceOwner);
		kept->snapshot = NULL;
	}
}

/* Empties kept_by_key. */
static void
unlink_keys(void)
{
	dlist_iter	iter;

	dlist_foreach(iter, &kept_pins)
		dlist_delete(&dlist_container(WritePin, node, iter.cur)->key_node);
}

/* Transaction callback.  The pins are freed with TopTransactionContext. */
static void
pin_xact_callback(XactEvent event, void *arg)
{
	switch (event)
	{
		case XACT_EVENT_COMMIT:
		case XACT_EVENT_ABORT:
		case XACT_EVENT_PREPARE:
		case XACT_EVENT_PARALLEL_COMMIT:
		case XACT_EVENT_PARALLEL_ABORT:
			dlist_init(&pins);
			unlink_keys();
			dlist_init(&kept_pins);
			last_mark = 0;
			epoch++;
			transaction_pins = NIL;
			scanned_keys = NIL;
			break;
		case XACT_EVENT_PRE_COMMIT:
			release_snapshots();
			break;
		default:
			break;
	}
}

static void
register_xact_callback(void)
{
	static bool is_registered = false;

	if (!is_registered)
		RegisterXactCallback(pin_xact_callback, NULL);
	is_registered = true;
}

static char *
copy_or_null(const char *text)
{
	return text == NULL ? NULL : pstrdup(text);
}

/* Returns a deep copy in the current memory context. */
static PinInfo *
copy_pin(const PinInfo *pin)
{
	PinInfo    *copy = palloc(sizeof *copy);

	*copy = *pin;
	copy->key = pstrdup(pin->key);
	copy->catalog = copy_or_null(pin->catalog);
	copy->ident = pstrdup(pin->ident);
	copy->ref = copy_or_null(pin->ref);
	copy->metadata_location = pstrdup(pin->metadata_location);
	return copy;
}

/* ---- the order of lookups ---- */

static PinTime
snapshot_time(Snapshot snapshot)
{
	return (PinTime) {snapshot->xmax, snapshot->xcnt, snapshot->curcid};
}

PinTime
pin_time_now(const Catalog *catalog)
{
	PinTime		time;

	if (!catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
		return (PinTime) {.step = ++lookups};

	/* Unless it is popped, the snapshot's xmin holds back VACUUM. */
	PushActiveSnapshot(GetLatestSnapshot());
	time = snapshot_time(GetActiveSnapshot());
	PopActiveSnapshot();
	return time;
}

/*
 * Of two snapshots of a session, the later one has the higher xmax, or fewer
 * transactions below it that are still running.
 */
bool
pin_time_precedes(const PinTime *a, const PinTime *b)
{
	if (a->xmax != b->xmax)
		return TransactionIdPrecedes(a->xmax, b->xmax);
	if (a->running != b->running)
		return a->running > b->running;
	return a->step < b->step;
}

/* ---- versions that pending changes depend on ---- */

/* Returns the table's newest kept pin, or NULL. */
static WritePin *
find_kept(const char *key)
{
	dlist_iter	iter;

	dlist_foreach(iter, bucket_of_text(&kept_by_key, key))
	{
		WritePin   *kept = dlist_container(WritePin, key_node, iter.cur);

		if (strcmp(kept->pin->key, key) == 0)
			return kept;
	}
	return NULL;
}

bool
pin_is_kept(const char *key)
{
	return find_kept(key) != NULL;
}

/* Adds a copy of pin to kept_pins, without a snapshot. */
static WritePin *
keep_pin(const PinInfo *pin)
{
	MemoryContext context;
	MemoryContext caller;
	WritePin   *kept;

	register_xact_callback();
	context = AllocSetContextCreate(TopTransactionContext, "lake kept pin",
									ALLOCSET_SMALL_SIZES);
	caller = MemoryContextSwitchTo(context);
	kept = palloc0(sizeof *kept);
	kept->context = context;
	kept->pin = copy_pin(pin);
	kept->pin->is_transaction = true;
	MemoryContextSwitchTo(caller);
	dlist_push_head(&kept_pins, &kept->node);
	dlist_push_head(bucket_of_text(&kept_by_key, pin->key), &kept->key_node);
	return kept;
}

void
pin_keep(const PinInfo *pin, Snapshot snapshot)
{
	WritePin   *kept = find_kept(pin->key) == NULL ? keep_pin(pin) : NULL;

	if (kept == NULL || snapshot == NULL)
		return;

	/*
	 * A registered snapshot holds back the horizon for deleting files.  Use a
	 * copy, because SQL functions advance their snapshot's command id in
	 * place.
	 */
	PushCopiedSnapshot(snapshot);
	kept->snapshot = RegisterSnapshotOnOwner(GetActiveSnapshot(), TopTransactionResourceOwner);
	PopActiveSnapshot();
}

void
pin_replace(const PinInfo *pin)
{
	/* Invariant 4: an earlier pin holds the snapshot. */
	Assert(pin_is_kept(pin->key));
	(void) keep_pin(pin);
}

void
pin_move(const PinInfo *pin)
{
	WritePin   *old = find_kept(pin->key);
	WritePin   *kept = keep_pin(pin);

	kept->snapshot = old->snapshot;
	dlist_delete(&old->node);
	dlist_delete(&old->key_node);
	MemoryContextDelete(old->context);
}

void
pin_release(const char *key)
{
	WritePin   *kept = find_kept(key);

	if (kept == NULL)
		return;
	dlist_delete(&kept->node);
	dlist_delete(&kept->key_node);
	if (kept->snapshot != NULL)
		UnregisterSnapshotFromOwner(kept->snapshot,
									TopTransactionResourceOwner);
	MemoryContextDelete(kept->context);
}

static const char *
exchange_key(const char *key, const char *a, const char *b)
{
	return strcmp(key, a) == 0 ? b : strcmp(key, b) == 0 ? a : key;
}

void
pin_exchange(const char *a, const char *b)
{
	dlist_iter	iter;
	ListCell   *cell;

	unlink_keys();
	dlist_foreach(iter, &kept_pins)
	{
		WritePin   *kept = dlist_container(WritePin, node, iter.cur);

		kept->pin->key = exchange_key(kept->pin->key, a, b);
		dlist_push_tail(bucket_of_text(&kept_by_key, kept->pin->key), &kept->key_node);
	}
	foreach(cell, scanned_keys)
		lfirst(cell) = (void *) exchange_key(lfirst(cell), a, b);
}

/* ---- pins for external catalogs ---- */

/* Reset callback of a portal's context: drops its reference to a pin. */
static void
release_hold(void *arg)
{
	PinHold    *hold = arg;

	if (hold->epoch == epoch)
		dlist_delete(&hold->node);
}

/* Retains the pin for the life of the active portal, which may reuse it. */
static void
hold_pin(SnapshotPin *pin)
{
	PinHold    *hold;
	dlist_iter	iter;

	if (ActivePortal == NULL || pin->first_mark == 0)
		return;
	dlist_foreach(iter, &pin->holds)
	{
		hold = dlist_container(PinHold, node, iter.cur);
		if (hold->portal_context == ActivePortal->portalContext)
			return;
	}
	hold = MemoryContextAllocZero(ActivePortal->portalContext, sizeof *hold);
	hold->portal_context = ActivePortal->portalContext;
	hold->epoch = epoch;
	hold->callback.func = release_hold;
	hold->callback.arg = hold;
	MemoryContextRegisterResetCallback(hold->portal_context, &hold->callback);
	dlist_push_head(&pin->holds, &hold->node);
}

/*
 * Returns the snapshot's mark, assigning one if needed, or 0 if the
 * transaction uses a single snapshot.
 */
static uint32
mark_snapshot(Snapshot snapshot)
{
	register_xact_callback();
	if (IsolationUsesXactSnapshot())
		return 0;
	if (snapshot->speculativeToken == 0)
		snapshot->speculativeToken = ++last_mark;
	return snapshot->speculativeToken;
}

void
pin_share_with_copies(void)
{
	if (ActiveSnapshotSet())
		(void) mark_snapshot(GetActiveSnapshot());
}

/* Returns the table's newest pin that covers the snapshot, or NULL. */
static SnapshotPin *
find_pin(const char *key, Snapshot snapshot)
{
	uint32		mark;
	dlist_iter	iter;

	if (dlist_is_empty(&pins))
		return NULL;
	mark = mark_snapshot(snapshot);
	dlist_foreach(iter, &pins)
	{
		SnapshotPin *pin = dlist_container(SnapshotPin, node, iter.cur);

		if (pin->first_mark <= mark && mark <= pin->last_mark &&
			strcmp(pin->key, key) == 0)
			return pin;
	}
	return NULL;
}

const TableHandle *
pin_find(const char *key, Snapshot snapshot)
{
	SnapshotPin *pin = find_pin(key, snapshot);

	if (pin == NULL)
		return NULL;
	hold_pin(pin);
	return &pin->handle;
}

PinTime
pin_time(const char *key, Snapshot snapshot)
{
	const SnapshotPin *pin = find_pin(key, snapshot);

	return pin != NULL ? pin->time : snapshot_time(snapshot);
}

/* Frees all but the newest of the statement pins that no portal holds. */
static void
evict_unheld_pins(void)
{
	int			count = 0;
	dlist_mutable_iter iter;

	dlist_foreach_modify(iter, &pins)
	{
		SnapshotPin *pin = dlist_container(SnapshotPin, node, iter.cur);

		if (pin->first_mark == 0 || !dlist_is_empty(&pin->holds) ||
			++count <= MAX_UNHELD_PINS)
			continue;
		dlist_delete(&pin->node);
		pfree(pin->key);
		pfree(pin->packed);
		if (pin->uuid != NULL)
			pfree(pin->uuid);
		pfree(pin);
	}
}

/*
 * Tries to extend the table's latest pin to a higher mark.  That is valid if
 * the location is unchanged, since the table was then at that version before
 * and after every snapshot in between.  A loop that reads a table repeatedly
 * therefore needs only one pin.
 */
static bool
extend_pin(const char *key, uint32 mark, const TableHandle *handle)
{
	SnapshotPin *highest = NULL;
	dlist_iter	iter;

	dlist_foreach(iter, &pins)
	{
		SnapshotPin *pin = dlist_container(SnapshotPin, node, iter.cur);

		if (strcmp(pin->key, key) == 0 &&
			(highest == NULL || pin->last_mark > highest->last_mark))
			highest = pin;
	}
	if (highest == NULL || highest->last_mark >= mark ||
		strcmp(highest->handle.location, handle->location) != 0)
		return false;
	highest->last_mark = mark;
	highest->time.step = ++lookups;
	hold_pin(highest);
	return true;
}

/* Creates a pin, which hides any older one with the same mark. */
static void
create_pin(const char *key, uint32 mark, const TableHandle *handle,
		   PinTime time)
{
	MemoryContext caller;
	SnapshotPin *pin;

	evict_unheld_pins();
	caller = MemoryContextSwitchTo(TopTransactionContext);
	pin = palloc0(sizeof *pin);
	pin->key = pstrdup(key);
	pin->packed = palloc(handle_packed_size(handle));
	handle_pack(handle, pin->packed);
	pin->handle = handle_unpack(handle->format, pin->packed);
	pin->first_mark = pin->last_mark = mark;
	pin->time = time;
	dlist_init(&pin->holds);
	MemoryContextSwitchTo(caller);
	dlist_push_head(&pins, &pin->node);
	hold_pin(pin);
}

void
pin_add(const char *key, Snapshot snapshot, const TableHandle *handle)
{
	uint32		mark = mark_snapshot(snapshot);

	/* Invariant 1 */
	Assert(find_pin(key, snapshot) == NULL);
	if (!extend_pin(key, mark, handle))
		create_pin(key, mark, handle, (PinTime) {.step = ++lookups});
}

void
pin_advance(const Catalog *catalog, const char *key, Snapshot snapshot,
			const TableHandle *latest)
{
	create_pin(key, mark_snapshot(snapshot), latest, pin_time_now(catalog));
}

bool
pin_confirm(const char *key, const char *location, const char *uuid)
{
	dlist_iter	iter;

	dlist_foreach(iter, &pins)
	{
		SnapshotPin *pin = dlist_container(SnapshotPin, node, iter.cur);

		if (strcmp(pin->key, key) != 0 || strcmp(pin->handle.location, location) != 0)
			continue;
		if (pin->uuid == NULL)
			pin->uuid = MemoryContextStrdup(TopTransactionContext, uuid);
		else if (strcmp(pin->uuid, uuid) != 0)
			return false;
	}
	return true;
}

void
pin_note_creation(const char *key)
{
	dlist_iter	iter;

	dlist_foreach(iter, &pins)
	{
		SnapshotPin *pin = dlist_container(SnapshotPin, node, iter.cur);

		if (strcmp(pin->key, key) != 0)
			continue;
		pin->uuid = NULL;
		pin->metadata.table = NULL;
	}
}

PinnedMetadata *
pin_metadata(const char *key, const char *location)
{
	dlist_iter	iter;

	dlist_foreach(iter, &pins)
	{
		SnapshotPin *pin = dlist_container(SnapshotPin, node, iter.cur);

		if (pin->first_mark == 0 && strcmp(pin->key, key) == 0 &&
			strcmp(pin->handle.location, location) == 0)
			return &pin->metadata;
	}
	return NULL;
}

/* ---- reporting for lake.pins() ---- */

/* A pin that is reported until its memory context is reset. */
typedef struct ListedPin
{
	dlist_node	node;
	PinInfo		pin;
	MemoryContextCallback callback;
} ListedPin;

/* ListedPins of running statements and open cursors, newest first. */
static dlist_head statement_pins = DLIST_STATIC_INIT(statement_pins);

/* Are the pins duplicates, ignoring which foreign table took them? */
static bool
is_same_version(const PinInfo *a, const PinInfo *b)
{
	return a->snapshot_id == b->snapshot_id &&
		a->is_transaction == b->is_transaction &&
		strcmp(a->key, b->key) == 0 &&
		strcmp(a->metadata_location, b->metadata_location) == 0 &&
		strings_equal(a->ref, b->ref);
}

static bool
has_version(List *list, const PinInfo *wanted)
{
	ListCell   *cell;

	foreach(cell, list)
	{
		if (is_same_version(lfirst(cell), wanted))
			return true;
	}
	return false;
}

/* Memory context reset callback: stops reporting a ListedPin. */
static void
hide_pin(void *arg)
{
	dlist_delete(&((ListedPin *) arg)->node);
}

void
pin_show(const PinInfo *pin)
{
	const WritePin *kept = find_kept(pin->key);

	if (kept != NULL && strcmp(kept->pin->metadata_location,
							   pin->metadata_location) == 0)
		return;
	if (IsolationUsesXactSnapshot())
	{
		PinInfo		wanted = *pin;
		MemoryContext caller;

		wanted.is_transaction = true;
		if (has_version(transaction_pins, &wanted))
			return;
		register_xact_callback();
		caller = MemoryContextSwitchTo(TopTransactionContext);
		transaction_pins = lappend(transaction_pins, copy_pin(&wanted));
		MemoryContextSwitchTo(caller);
	}
	else
	{
		ListedPin  *shown = palloc0(sizeof *shown);

		shown->pin = *pin;
		shown->callback.func = hide_pin;
		shown->callback.arg = shown;
		MemoryContextRegisterResetCallback(CurrentMemoryContext,
										   &shown->callback);
		dlist_push_head(&statement_pins, &shown->node);
	}
}

/* Does any kept pin, not necessarily the newest, have this version? */
static bool
is_kept(const PinInfo *pin)
{
	PinInfo		kept = *pin;
	dlist_iter	iter;

	kept.is_transaction = true;
	dlist_foreach(iter, &kept_pins)
	{
		if (is_same_version(dlist_container(WritePin, node, iter.cur)->pin,
							&kept))
			return true;
	}
	return false;
}

List *
pin_list(void)
{
	List	   *list = NIL;
	ListCell   *cell;
	dlist_iter	iter;

	dlist_reverse_foreach(iter, &kept_pins)
	{
		WritePin   *kept = dlist_container(WritePin, node, iter.cur);

		if (find_kept(kept->pin->key) == kept)
			list = lappend(list, copy_pin(kept->pin));
	}
	foreach(cell, transaction_pins)
	{
		if (!has_version(list, lfirst(cell)))
			list = lappend(list, copy_pin(lfirst(cell)));
	}
	dlist_reverse_foreach(iter, &statement_pins)
	{
		const ListedPin *shown = dlist_container(ListedPin, node, iter.cur);

		/* An INSERT's pin outlives it; omit it if it duplicates a kept pin. */
		if (!has_version(list, &shown->pin) && !is_kept(&shown->pin))
			list = lappend(list, copy_pin(&shown->pin));
	}
	return list;
}

bool
pin_was_scanned(const char *key)
{
	ListCell   *cell;

	foreach(cell, scanned_keys)
	{
		if (strcmp(lfirst(cell), key) == 0)
			return true;
	}
	return false;
}

void
pin_note_scan(const char *key)
{
	MemoryContext caller;

	if (!IsolationIsSerializable() || pin_was_scanned(key))
		return;
	register_xact_callback();
	caller = MemoryContextSwitchTo(TopTransactionContext);
	scanned_keys = lappend(scanned_keys, pstrdup(key));
	MemoryContextSwitchTo(caller);
}
