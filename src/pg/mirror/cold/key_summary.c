/*
 * The summary of a transparent table's keys, as stored in lake_private.key_summaries.
 *
 * The sorted fingerprints of a key are divided into pages.  A page covers the values above those of
 * its predecessor, up to its column "last".  It stores the difference between each fingerprint and
 * the one before as a varint, which takes three or four bytes in a large table.  So a lookup reads
 * one index entry and one page, however many rows are cold.
 *
 * The last page ends at END_OF_RANGE.  It exists even if it is empty, so a key without pages has no
 * summary yet.
 *
 * The range of a key's positions is in a row before its pages, as two varints.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "base/bytes.h"
#include "pg/mirror/cold/cold_keys.h"
#include "pg/mirror/cold/cold_version.h"
#include "pg/mirror/cold/key_summary.h"
#include "pg/mirror/cold/known_row.h"
#include "pg/util/compat_heap.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"

/* The columns of lake_private.key_summaries, counting from 0 */
enum
{
	PAGE_TARGET,
	PAGE_SIGNATURE,
	PAGE_LAST,
	PAGE_FINGERPRINTS,
	PAGE_COLUMNS
};

/* This is above every fingerprint. */
#define END_OF_RANGE ((uint64) 1 << FINGERPRINT_BITS)

/* The column "last" of the row for the range.  This is below every fingerprint. */
#define RANGE_ROW (-1)

/* A page is split before it has more fingerprints.  That keeps it below the threshold of TOAST. */
#define PAGE_CAPACITY 320

typedef struct SummaryPage
{
	HeapTuple	row;
	uint64		last;
	ByteCursor	fingerprints;	/* encoded */
} SummaryPage;

/* ---- reading ---- */

/* Begins a scan in the order of the primary key.  A NULL snapshot stands for the latest. */
static SysScanDesc
begin_scan(Relation rel, Snapshot snapshot, ScanKey keys, int count)
{
	return systable_beginscan(rel, linitial_oid(RelationGetIndexList(rel)), true, snapshot, count,
							  keys);
}

static void
init_target_key(ScanKey key, Oid target)
{
	ScanKeyInit(key, PAGE_TARGET + 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(target));
}

/* Copies the first page whose column "last" is in a range.  Returns false if there is none. */
static bool
find_first(Oid target, int64 signature, KeyRange last, Snapshot snapshot, SummaryPage *page)
{
	Relation	rel = private_table_open("key_summaries", AccessShareLock);
	ScanKeyData keys[4];
	SysScanDesc scan;

	init_target_key(&keys[0], target);
	ScanKeyInit(&keys[1], PAGE_SIGNATURE + 1, BTEqualStrategyNumber, F_INT8EQ,
				Int64GetDatum(signature));
	ScanKeyInit(&keys[2], PAGE_LAST + 1, BTGreaterEqualStrategyNumber, F_INT8GE,
				Int64GetDatum(last.low));
	ScanKeyInit(&keys[3], PAGE_LAST + 1, BTLessEqualStrategyNumber, F_INT8LE,
				Int64GetDatum(last.high));
	scan = begin_scan(rel, snapshot, keys, lengthof(keys));
	page->row = heap_copytuple(systable_getnext(scan));
	if (page->row != NULL)
	{
		Datum		values[PAGE_COLUMNS];
		bool		nulls[PAGE_COLUMNS];
		const bytea *data;

		heap_deform_tuple(page->row, RelationGetDescr(rel), values, nulls);
		data = DatumGetByteaPP(values[PAGE_FINGERPRINTS]);
		page->last = DatumGetInt64(values[PAGE_LAST]);
		cursor_init(&page->fingerprints, VARDATA_ANY(data), VARSIZE_ANY_EXHDR(data), "key summary");
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
	return page->row != NULL;
}

/*
 * Copies the page that covers a fingerprint.  Returns false if the key has no summary.
 *
 * An index scan tests all entries of its leaf that follow the first, until one is out of range.  So
 * this first tries a range in which the page is likely to end.  Fingerprints are evenly spread, so
 * earlier searches for the key tell how long that is: it grows after a miss, and shrinks slowly.
 */
static bool
find_page(Oid target, int64 signature, uint64 fingerprint, Snapshot snapshot, SummaryPage *page)
{
	static uint64 reaches[64];
	uint64	   *reach = &reaches[((uint64) signature + target) % lengthof(reaches)];
	KeyRange	near = {fingerprint, fingerprint + *reach};
	KeyRange	far = {near.high + 1, END_OF_RANGE};

	if (find_first(target, signature, near, snapshot, page))
	{
		*reach -= *reach / 64;
		return true;
	}
	if (!find_first(target, signature, far, snapshot, page))
		return false;
	*reach = 4 * (page->last - fingerprint);
	return true;
}

/* Copies the row for a key's range, and decodes that.  Returns NULL if there is none. */
static HeapTuple
find_range(Oid target, int64 signature, Snapshot snapshot, KeyRange *range)
{
	SummaryPage page;

	if (!find_first(target, signature, (KeyRange) {RANGE_ROW, RANGE_ROW}, snapshot, &page))
		return NULL;
	range->low = (int64) cursor_varint(&page.fingerprints);
	range->high = (int64) cursor_varint(&page.fingerprints);
	return page.row;
}

/* Returns the fingerprint that follows "previous" in a page, or END_OF_RANGE. */
static uint64
next_stored(ByteCursor *cursor, uint64 previous)
{
	return cursor_left(cursor) == 0 ? END_OF_RANGE : previous + cursor_varint(cursor);
}

KeySummary
key_summary_open(Oid target, Snapshot snapshot)
{
	return (KeySummary) {target, snapshot, cold_version_is_known(target, snapshot)};
}

bool
key_summary_may_have(const KeySummary *summary, int64 signature, uint64 fingerprint)
{
	SummaryPage page;
	uint64		stored;

	if (!summary->is_trusted ||
		!find_page(summary->target, signature, fingerprint, summary->snapshot, &page))
		return true;
	stored = next_stored(&page.fingerprints, 0);
	while (stored < fingerprint)
		stored = next_stored(&page.fingerprints, stored);
	return stored == fingerprint;
}

bool
key_summary_may_overlap(const KeySummary *summary, int64 signature, KeyRange range)
{
	KnownRowKey key = {KNOWN_KEY_RANGE, summary->target, signature};
	const KeyRange *cold;
	KeyRange	stored;

	if (!summary->is_trusted)
		return true;
	cold = known_row_get(key, summary->snapshot);
	if (cold == NULL)
	{
		HeapTuple	row = find_range(summary->target, signature, summary->snapshot, &stored);

		if (row == NULL)
			return true;
		known_row_put(key, row, &stored, sizeof stored);
		cold = &stored;
	}
	return Max(range.low, cold->low) <= Min(range.high, cold->high);
}

bool
key_summary_exists(Oid target, int64 signature)
{
	SummaryPage page;

	return find_page(target, signature, END_OF_RANGE, NULL, &page);
}

/* ---- writing ---- */

/* The state of key_summary_add() */
typedef struct SummaryMerge
{
	Relation	rel;
	Oid			target;
	int64		signature;
	Tuplesortstate *input;
	uint64		next;			/* of the input, or END_OF_RANGE */
	int			count;
	uint64		output[PAGE_CAPACITY];	/* not yet written */
} SummaryMerge;

/* Moves to the next value of the input that differs from the current one. */
static void
advance_input(SummaryMerge *merge)
{
	uint64		current = merge->next;
	Datum		value;

	do
	{
		CHECK_FOR_INTERRUPTS();
		if (!compat_next_sorted_value(merge->input, &value))
		{
			merge->next = END_OF_RANGE;
			return;
		}
		merge->next = DatumGetInt64(value);
	} while (merge->next == current);
}

static void
insert_row(const SummaryMerge *merge, int64 last, const LakeBuffer *encoded)
{
	Datum		values[PAGE_COLUMNS] = {
		[PAGE_TARGET] = ObjectIdGetDatum(merge->target),
		[PAGE_SIGNATURE] = Int64GetDatum(merge->signature),
		[PAGE_LAST] = Int64GetDatum(last),
		[PAGE_FINGERPRINTS] =
		PointerGetDatum(cstring_to_text_with_len((const char *) encoded->data, encoded->len))
	};
	bool		nulls[PAGE_COLUMNS] = {0};

	extension_table_insert(merge->rel,
						   heap_form_tuple(RelationGetDescr(merge->rel), values, nulls), 0);
}

/* Stores the range of a new summary, or widens that of an existing one. */
static void
write_range(const SummaryMerge *merge, KeyRange range, bool is_new)
{
	LakeBuffer	encoded;

	if (!is_new)
	{
		KeyRange	old;
		HeapTuple	row = find_range(merge->target, merge->signature, NULL, &old);

		if (row == NULL || (old.low <= range.low && range.high <= old.high))
			return;
		extension_table_delete(merge->rel, &row->t_self);
		range.low = Min(range.low, old.low);
		range.high = Max(range.high, old.high);
	}
	buffer_init(&encoded, lake_current_arena());
	buffer_append_varint(&encoded, (uint64) range.low);
	buffer_append_varint(&encoded, (uint64) range.high);
	insert_row(merge, RANGE_ROW, &encoded);
}

/* Writes the first "count" fingerprints of the output as a page, and removes them. */
static void
write_page(SummaryMerge *merge, int count, uint64 last)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "key summary page",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	LakeBuffer	encoded;

	buffer_init(&encoded, lake_current_arena());
	for (int i = 0; i < count; i++)
		buffer_append_varint(&encoded, merge->output[i] - (i == 0 ? 0 : merge->output[i - 1]));
	insert_row(merge, last, &encoded);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	merge->count -= count;
	memmove(merge->output, &merge->output[count], merge->count * sizeof *merge->output);
}

/* Appends a fingerprint to the output.  If that is full, its first half becomes a page. */
static void
append_output(SummaryMerge *merge, uint64 fingerprint)
{
	if (merge->count == PAGE_CAPACITY)
		write_page(merge, PAGE_CAPACITY / 2, merge->output[PAGE_CAPACITY / 2 - 1]);
	merge->output[merge->count++] = fingerprint;
}

/* Writes the fingerprints of a page together with those of the input that it covers. */
static void
merge_page(SummaryMerge *merge, const SummaryPage *page)
{
	ByteCursor	cursor = page->fingerprints;
	uint64		stored = next_stored(&cursor, 0);
	uint64		lowest;

	while ((lowest = Min(stored, merge->next)) <= page->last && lowest != END_OF_RANGE)
	{
		append_output(merge, lowest);
		if (stored == lowest)
			stored = next_stored(&cursor, stored);
		if (merge->next == lowest)
			advance_input(merge);
	}
	write_page(merge, merge->count, page->last);
}

void
key_summary_add(Oid target, int64 signature, Tuplesortstate *fingerprints, const KeyRange *range)
{
	SummaryMerge merge = {
		.rel = private_table_open("key_summaries", RowExclusiveLock),
		.target = target,
		.signature = signature,
		.input = fingerprints,
		.next = END_OF_RANGE
	};
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "key summary",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	SummaryPage page = {.last = END_OF_RANGE};
	bool		is_new = !key_summary_exists(target, signature);

	if (range != NULL)
		write_range(&merge, *range, is_new);
	advance_input(&merge);
	if (is_new)
		merge_page(&merge, &page);
	while (merge.next != END_OF_RANGE)
	{
		if (!find_page(target, signature, merge.next, NULL, &page))
			elog(ERROR, "key summary has no last page");
		extension_table_delete(merge.rel, &page.row->t_self);
		merge_page(&merge, &page);
		MemoryContextReset(context);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	table_close(merge.rel, NoLock);
	CommandCounterIncrement();
}

static bool
is_listed(const List *keys, int64 signature)
{
	foreach_ptr(const ColdKey, key, keys)
	{
		if (key->signature == signature)
			return true;
	}
	return false;
}

/* Begins a scan of the latest pages whose signatures compare with a value in some way. */
static SysScanDesc
scan_signatures(Relation rel, Oid target, StrategyNumber strategy, Oid function, int64 signature)
{
	ScanKeyData keys[2];

	init_target_key(&keys[0], target);
	ScanKeyInit(&keys[1], PAGE_SIGNATURE + 1, strategy, function, Int64GetDatum(signature));
	return begin_scan(rel, NULL, keys, lengthof(keys));
}

/* Advances *signature to the first stored one that no listed key has.  Returns false at the end. */
static bool
find_unlisted(Relation rel, Oid target, const List *keys, int64 *signature)
{
	for (;;)
	{
		SysScanDesc scan = scan_signatures(rel, target, BTGreaterStrategyNumber, F_INT8GT,
										   *signature);
		HeapTuple	tuple = systable_getnext(scan);
		bool		is_null;

		if (tuple != NULL)
			*signature = DatumGetInt64(heap_getattr(tuple, PAGE_SIGNATURE + 1,
													RelationGetDescr(rel), &is_null));
		systable_endscan(scan);
		if (tuple == NULL || !is_listed(keys, *signature))
			return tuple != NULL;
	}
}

bool
key_summary_has_others(Oid target, const List *keys)
{
	Relation	rel = private_table_open("key_summaries", AccessShareLock);
	int64		signature = PG_INT64_MIN;
	bool		is_found = find_unlisted(rel, target, keys, &signature);

	table_close(rel, NoLock);
	return is_found;
}

void
key_summary_keep(Oid target, const List *keys)
{
	Relation	rel = private_table_open("key_summaries", RowExclusiveLock);
	int64		signature = PG_INT64_MIN;

	while (find_unlisted(rel, target, keys, &signature))
	{
		SysScanDesc scan = scan_signatures(rel, target, BTEqualStrategyNumber, F_INT8EQ, signature);
		HeapTuple	tuple;

		while ((tuple = systable_getnext(scan)) != NULL)
			extension_table_delete(rel, &tuple->t_self);
		systable_endscan(scan);
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
}
