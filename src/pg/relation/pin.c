/*
 * Pins: which metadata file each lake table is read from.
 *
 * Everything that runs under one snapshot of the server reads one version of a
 * lake table.  For hosted tables the snapshot itself says which.  For tables of
 * a file catalog it is remembered here: for the transaction where that has one
 * snapshot, else for the snapshot, which is known by a mark in a field that MVCC
 * snapshots have no use for.  Copies inherit the mark, a new snapshot has none;
 * addresses would be used again, and two snapshots can look alike.
 *
 * Pins are kept by the table's identity, never by relid: two foreign tables of
 * one lake table share a pin.
 */
#include "postgres.h"

#include "access/xact.h"
#include "lib/ilist.h"
#include "tcop/pquery.h"
#include "utils/memutils.h"
#include "utils/portal.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/relation/pin.h"
#include "pg/relation/relation.h"
#include "table/catalog.h"
#include "table/handle.h"

/*
 * Pins that no portal holds are kept as long as there are no more than these: a
 * function that a cursor calls may come back to one that it took under a portal
 * of its own.
 */
#define MAX_LOOSE_PINS	100

typedef struct PinHold PinHold;

typedef struct Pin
{
	dlist_node	node;
	char	   *key;			/* of the lake table */
	TableHandle handle;
	char	   *packed;			/* owns the strings of handle */
	/* marks of snapshots that it is for; 0: the transaction's */
	uint32		first_mark;
	uint32		last_mark;
	PinTime		time;			/* of the last lookup that found it */
	dlist_head	holds;
} Pin;

/* a portal that may ask again, in its context */
struct PinHold
{
	dlist_node	node;
	MemoryContext portal_context;
	uint64		epoch;			/* that the pin is of */
	MemoryContextCallback callback;
};

/* in TopTransactionContext, newest first */
static dlist_head pins = DLIST_STATIC_INIT(pins);

/* of the newest snapshot that was marked in this transaction */
static uint32 last_mark = 0;

/* counts lookups in file catalogs */
static uint64 lookups = 0;

/* counts transactions: a portal can outlive the one of its pins */
static uint64 epoch = 0;

/* LakePin of the transaction, oldest first, in TopTransactionContext */
static List *transaction_pins = NIL;

/*
 * A table that this transaction has changed by what it read, or whose history it
 * has changed: a version that nobody else sees then, for later commands only.
 */
typedef struct KeptPin
{
	dlist_node	node;
	MemoryContext context;		/* of all of it: exception blocks keep and
								 * release pins in a loop */
	LakePin    *pin;
	Snapshot	snapshot;		/* registered with the transaction; or NULL */
} KeptPin;

/* in TopTransactionContext; of a table the newest first */
static dlist_head kept_pins = DLIST_STATIC_INIT(kept_pins);

/* before the server looks whether all have been given back */
static void
release_snapshots(void)
{
	dlist_iter	iter;

	dlist_foreach(iter, &kept_pins)
	{
		KeptPin    *kept = dlist_container(KeptPin, node, iter.cur);

		if (kept->snapshot != NULL)
			UnregisterSnapshotFromOwner(kept->snapshot,
										TopTransactionResourceOwner);
		kept->snapshot = NULL;
	}
}

static void
forget_pins(XactEvent event, void *arg)
{
	switch (event)
	{
		case XACT_EVENT_COMMIT:
		case XACT_EVENT_ABORT:
		case XACT_EVENT_PREPARE:
		case XACT_EVENT_PARALLEL_COMMIT:
		case XACT_EVENT_PARALLEL_ABORT:
			dlist_init(&pins);
			dlist_init(&kept_pins);
			last_mark = 0;
			epoch++;
			transaction_pins = NIL;
			break;
		case XACT_EVENT_PRE_COMMIT:
			release_snapshots();
			break;
		default:
			break;
	}
}

static void
forget_pins_at_end(void)
{
	static bool is_registered = false;

	if (!is_registered)
		RegisterXactCallback(forget_pins, NULL);
	is_registered = true;
}

static char *
copy_or_null(const char *text)
{
	return text == NULL ? NULL : pstrdup(text);
}

/* in the current memory context */
static LakePin *
copy_pin(const LakePin *pin)
{
	LakePin    *copy = palloc(sizeof *copy);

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
	if (catalog->ops->transactional)
		return snapshot_time(GetLatestSnapshot());
	return (PinTime) {.step = ++lookups};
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

static KeptPin *
find_kept(const char *key)
{
	dlist_iter	iter;

	dlist_foreach(iter, &kept_pins)
	{
		KeptPin    *kept = dlist_container(KeptPin, node, iter.cur);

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

static KeptPin *
keep_pin(const LakePin *pin)
{
	MemoryContext context;
	MemoryContext caller;
	KeptPin    *kept;

	forget_pins_at_end();
	context = AllocSetContextCreate(TopTransactionContext, "lake kept pin",
									ALLOCSET_SMALL_SIZES);
	caller = MemoryContextSwitchTo(context);
	kept = palloc0(sizeof *kept);
	kept->context = context;
	kept->pin = copy_pin(pin);
	kept->pin->is_transaction = true;
	MemoryContextSwitchTo(caller);
	dlist_push_head(&kept_pins, &kept->node);
	return kept;
}

void
pin_keep(const LakePin *pin, Snapshot snapshot)
{
	if (find_kept(pin->key) != NULL)
		return;

	/*
	 * Whoever removes files sees that somebody may still read them.  A copy:
	 * SQL functions move their snapshot on to the next command.
	 */
	PushCopiedSnapshot(snapshot);
	keep_pin(pin)->snapshot =
		RegisterSnapshotOnOwner(GetActiveSnapshot(),
								TopTransactionResourceOwner);
	PopActiveSnapshot();
}

void
pin_replace(const LakePin *pin)
{
	(void) keep_pin(pin);
}

void
pin_move(const LakePin *pin)
{
	KeptPin    *old = find_kept(pin->key);
	KeptPin    *kept = keep_pin(pin);

	kept->snapshot = old->snapshot;
	dlist_delete(&old->node);
	MemoryContextDelete(old->context);
}

void
pin_release(const char *key)
{
	KeptPin    *kept = find_kept(key);

	if (kept == NULL)
		return;
	dlist_delete(&kept->node);
	if (kept->snapshot != NULL)
		UnregisterSnapshotFromOwner(kept->snapshot,
									TopTransactionResourceOwner);
	MemoryContextDelete(kept->context);
}

/* ---- pins of file catalogs ---- */

static void
release_hold(void *arg)
{
	PinHold    *hold = arg;

	if (hold->epoch == epoch)
		dlist_delete(&hold->node);
}

/* the pin stays while the running portal lives, which may ask again */
static void
hold_pin(Pin *pin)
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

/* 0 where the transaction has one snapshot, a new mark for a new snapshot */
static uint32
mark_snapshot(Snapshot snapshot)
{
	forget_pins_at_end();
	if (IsolationUsesXactSnapshot())
		return 0;
	if (snapshot->speculativeToken == 0)
		snapshot->speculativeToken = ++last_mark;
	return snapshot->speculativeToken;
}

static Pin *
find_pin(const char *key, Snapshot snapshot)
{
	uint32		mark;
	dlist_iter	iter;

	if (dlist_is_empty(&pins))
		return NULL;
	mark = mark_snapshot(snapshot);
	dlist_foreach(iter, &pins)
	{
		Pin		   *pin = dlist_container(Pin, node, iter.cur);

		if (pin->first_mark <= mark && mark <= pin->last_mark &&
			strcmp(pin->key, key) == 0)
			return pin;
	}
	return NULL;
}

const TableHandle *
pin_find(const char *key, Snapshot snapshot)
{
	Pin		   *pin = find_pin(key, snapshot);

	if (pin == NULL)
		return NULL;
	hold_pin(pin);
	return &pin->handle;
}

PinTime
pin_time(const char *key, Snapshot snapshot)
{
	const Pin  *pin = find_pin(key, snapshot);

	return pin != NULL ? pin->time : snapshot_time(snapshot);
}

static void
drop_loose_pins(void)
{
	int			count = 0;
	dlist_mutable_iter iter;

	dlist_foreach_modify(iter, &pins)
	{
		Pin		   *pin = dlist_container(Pin, node, iter.cur);

		if (pin->first_mark == 0 || !dlist_is_empty(&pin->holds) ||
			++count <= MAX_LOOSE_PINS)
			continue;
		dlist_delete(&pin->node);
		pfree(pin->key);
		pfree(pin->packed);
		pfree(pin);
	}
}

/*
 * Makes the table's pin of the highest marks serve a higher one too, if it has
 * the same location: the table was at that version before and after every
 * snapshot in between.  So a loop that reads a table a million times keeps one
 * pin.
 */
static bool
widen_pin(const char *key, uint32 mark, const TableHandle *handle)
{
	Pin		   *highest = NULL;
	dlist_iter	iter;

	dlist_foreach(iter, &pins)
	{
		Pin		   *pin = dlist_container(Pin, node, iter.cur);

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

/* The new pin hides an older one with the same mark. */
static void
create_pin(const char *key, uint32 mark, const TableHandle *handle,
		   PinTime time)
{
	MemoryContext caller;
	Pin		   *pin;

	drop_loose_pins();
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

	if (!widen_pin(key, mark, handle))
		create_pin(key, mark, handle, (PinTime) {.step = ++lookups});
}

void
pin_advance(const Catalog *catalog, const char *key, Snapshot snapshot,
			const TableHandle *latest)
{
	create_pin(key, mark_snapshot(snapshot), latest, pin_time_now(catalog));
}

/* ---- what lake.pins() shows ---- */

/* a pin that is shown as long as its memory context lives */
typedef struct ShownPin
{
	dlist_node	node;
	LakePin		pin;
	MemoryContextCallback callback;
} ShownPin;

/* of statements that run and cursors that are open, newest first */
static dlist_head statement_pins = DLIST_STATIC_INIT(statement_pins);

static bool
equal_or_null(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

/* the same version of the same lake table, by whichever name? */
static bool
is_same_version(const LakePin *a, const LakePin *b)
{
	return a->snapshot_id == b->snapshot_id &&
		a->is_transaction == b->is_transaction &&
		strcmp(a->key, b->key) == 0 &&
		strcmp(a->metadata_location, b->metadata_location) == 0 &&
		equal_or_null(a->ref, b->ref);
}

static bool
has_version(List *list, const LakePin *wanted)
{
	ListCell   *cell;

	foreach(cell, list)
	{
		if (is_same_version(lfirst(cell), wanted))
			return true;
	}
	return false;
}

static void
hide_pin(void *arg)
{
	dlist_delete(&((ShownPin *) arg)->node);
}

void
pin_show(const LakePin *pin)
{
	const KeptPin *kept = find_kept(pin->key);

	if (kept != NULL && strcmp(kept->pin->metadata_location,
							   pin->metadata_location) == 0)
		return;
	if (IsolationUsesXactSnapshot())
	{
		LakePin		wanted = *pin;
		MemoryContext caller;

		wanted.is_transaction = true;
		if (has_version(transaction_pins, &wanted))
			return;
		forget_pins_at_end();
		caller = MemoryContextSwitchTo(TopTransactionContext);
		transaction_pins = lappend(transaction_pins, copy_pin(&wanted));
		MemoryContextSwitchTo(caller);
	}
	else
	{
		ShownPin   *shown = palloc0(sizeof *shown);

		shown->pin = *pin;
		shown->callback.func = hide_pin;
		shown->callback.arg = shown;
		MemoryContextRegisterResetCallback(CurrentMemoryContext,
										   &shown->callback);
		dlist_push_head(&statement_pins, &shown->node);
	}
}

/* has the transaction kept the version, be it an earlier one of several? */
static bool
is_kept(const LakePin *pin)
{
	LakePin		kept = *pin;
	dlist_iter	iter;

	kept.is_transaction = true;
	dlist_foreach(iter, &kept_pins)
	{
		if (is_same_version(dlist_container(KeptPin, node, iter.cur)->pin,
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
		KeptPin    *kept = dlist_container(KeptPin, node, iter.cur);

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
		const ShownPin *shown = dlist_container(ShownPin, node, iter.cur);

		/* an INSERT's stays, and says nothing beside one that is kept */
		if (!has_version(list, &shown->pin) && !is_kept(&shown->pin))
			list = lappend(list, copy_pin(&shown->pin));
	}
	return list;
}
