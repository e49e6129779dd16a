/*
 * Following each changed row of an ordinary table back through its history.
 *
 * The entries are sorted by key, and then from the newest to the oldest.  Each key starts from its
 * current row, and undoes one transaction after another.
 *
 * Within a transaction, entries are ordered by command.  That misplaces an insertion whose BEFORE
 * trigger has deleted the previous row of the key, since the trigger's command is the later one.
 * So insertions and deletions are only counted, and their balance tells whether the row existed.
 * The values come from the other entries, whose order is right.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "lib/qunique.h"
#include "miscadmin.h"
#include "port/pg_bswap.h"
#include "utils/memutils.h"

#include "data/sort/record_sorter.h"
#include "pg/mirror/undo/removed_rows.h"
#include "pg/mirror/undo/row_walk.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "types/value.h"

/* The number of keys whose current rows are fetched together */
#define BATCH_KEYS		2048

/* Up to this many keys are looked up in the log, instead of a range. */
#define MAX_LISTED_KEYS	1000

/* When the entries of one key have taken this much memory, its row is copied and they are freed. */
#define MAX_ENTRY_BYTES	(256 * 1024)

/* What follows the key of an entry in the sorter.  The numbers are inverted and big-endian. */
typedef struct[[gnu::packed]]
EntryOrder
{
	uint64		time;
	uint64		xid;
	uint32		command;
	bool		follows;		/* an ENTRY_OUTDATED comes first */
} EntryOrder;

struct RowKeys
{
	RecordSorter *sorter;
	LakeBuffer	last;			/* the key that was added or returned last */
	bool		is_read;
	int64		count;			/* of the additions */
	LakeBytes	listed[MAX_LISTED_KEYS];	/* the first of those */
	bool		(*accepts) (int64 xid, void *arg);
	void	   *arg;
};

typedef struct Walk
{
	const SourceHistory *history;
	RowWalker  *walker;
	RecordSorter *sorter;
	RowKeys    *collected;		/* gets the keys of the entries, or NULL */
	LakeBuffer	sort_key;
	bool		has_entry;		/* is the sorter's next one in "entry"? */
	LogEntry	entry;

	/* The state of one key */
	LakeBytes	key;
	LakeBytes  *row;			/* as the transactions so far have found it */
	LakeBytes  *earlier;		/* as the entries so far have found it */
	bool		exists;
	MemoryContext key_context;
	MemoryContext entry_context;	/* has the bytes of the cells */
	MemoryContext spare_context;
	Size		entry_bytes;
} Walk;

static RecordSorter *
create_sorter(void)
{
	return record_sorter_create(lake_current_arena(), (Size) work_mem * 1024);
}

/* ---- keys ---- */

static RowKeys *
create_keys(void)
{
	RowKeys    *keys = palloc0(sizeof *keys);

	keys->sorter = create_sorter();
	keys->last = log_buffer();
	return keys;
}

/* Makes a key the last one, and returns whether it differs from the previous. */
static bool
is_next_key(RowKeys *keys, LakeBytes key)
{
	if (keys->last.len == key.len && memcmp(keys->last.data, key.data, key.len) == 0)
		return false;
	keys->last.len = 0;
	buffer_append(&keys->last, key.data, key.len);
	return true;
}

/* Adds the key of an entry to the RowKeys arg, if that accepts it. */
static void
add_key(const LogEntry *entry, void *arg)
{
	RowKeys    *keys = arg;

	if ((keys->accepts != NULL && !keys->accepts(entry->xid, keys->arg)) ||
		!is_next_key(keys, entry->key))
		return;
	if (keys->count < MAX_LISTED_KEYS)
		keys->listed[keys->count] = bytes_copy(keys->last.arena, entry->key);
	keys->count++;
	record_sorter_add(keys->sorter, entry->key, (LakeBytes) {entry->key.data, 0});
}

RowKeys *
row_keys_collect(const SourceHistory *history, const EntryFilter *filter,
				 bool (*accepts) (int64 xid, void *arg), void *arg)
{
	RowKeys    *keys = create_keys();

	keys->accepts = accepts;
	keys->arg = arg;
	source_history_visit(history, filter, &(LogVisitor) {.entry = add_key, .arg = keys});
	return keys;
}

bool
row_keys_next(RowKeys *keys, LakeBytes *key)
{
	LakeBytes	payload;

	if (!keys->is_read)
		keys->last.len = 0;
	keys->is_read = true;
	while (keys->sorter != NULL && record_sorter_next(keys->sorter, key, &payload))
	{
		if (is_next_key(keys, *key))
			return true;
	}
	if (keys->sorter != NULL)
		record_sorter_destroy(keys->sorter);
	keys->sorter = NULL;
	return false;
}

/* ---- sorting the entries ---- */

/* Adds an entry to the sorter of the Walk arg. */
static void
sort_entry(const LogEntry *entry, void *arg)
{
	Walk	   *walk = arg;
	EntryOrder	order = {
		pg_hton64(~entry->time), pg_hton64(~entry->xid), pg_hton32(~entry->command),
		entry_kind(entry) != ENTRY_OUTDATED
	};

	walk->sort_key.len = 0;
	buffer_append(&walk->sort_key, entry->key.data, entry->key.len);
	buffer_append(&walk->sort_key, &order, sizeof order);
	record_sorter_add(walk->sorter, buffer_bytes(&walk->sort_key), entry->data);
	if (walk->collected != NULL)
		add_key(entry, walk->collected);
}

static void
next_entry(Walk *walk)
{
	LogEntry   *entry = &walk->entry;
	EntryOrder	order;

	CHECK_FOR_INTERRUPTS();
	walk->has_entry = record_sorter_next(walk->sorter, &entry->key, &entry->data);
	if (!walk->has_entry)
		return;
	entry->key.len -= sizeof order;
	memcpy(&order, entry->key.data + entry->key.len, sizeof order);
	entry->time = ~pg_ntoh64(order.time);
	entry->xid = ~pg_ntoh64(order.xid);
	entry->command = ~pg_ntoh32(order.command);
}

static bool
has_entry_of_key(const Walk *walk)
{
	return walk->has_entry && value_compare_bytes(walk->entry.key, walk->key) == 0;
}

/* ---- undoing them ---- */

/* Returns a cursor on a copy of the next entry's values. */
static ByteCursor
keep_values(Walk *walk)
{
	LogEntry	copy = walk->entry;

	copy.data = bytes_copy(lake_arena_of(walk->entry_context), copy.data);
	walk->entry_bytes += copy.data.len + sizeof(LakeBytes);
	return entry_cursor(&copy);
}

/* Sets the earlier row to the whole one in the next entry. */
static void
restore_row(Walk *walk)
{
	const SourceHistory *history = walk->history;
	ByteCursor	values = keep_values(walk);
	ByteCursor	key = log_cursor(walk->key);
	uint64		known_columns = cursor_varint(&values);

	for (int i = 0; i < history->desc->natts; i++)
		walk->earlier[i] = i < known_columns ? null_cell : history->fills[i];
	for (int i = 0; i < history->kept->key_count; i++)
		walk->earlier[history->kept->key[i] - 1] = cell_read(&key);
	cell_read_columns(&values, walk->earlier, history->desc->natts);
}

/* Undoes the next entry, and returns the new number of rows with the key, given the old one. */
static int
undo_entry(Walk *walk, int rows)
{
	ByteCursor	values;

	switch (entry_kind(&walk->entry))
	{
		case ENTRY_INSERT:
		case ENTRY_ATTACH:
			return rows - 1;
		case ENTRY_UPDATE:
			values = keep_values(walk);
			cell_read_columns(&values, walk->earlier, walk->history->desc->natts);
			return rows;
		case ENTRY_DELETE:
			restore_row(walk);
			return rows + 1;
		case ENTRY_REMOVAL:
		case ENTRY_VERSION_ROW:
			restore_row(walk);
			return 1;
		case ENTRY_LOSS:
			source_history_throw_start(walk->history,
									   (HistoryStart) {walk->entry.time, OBSTACLE_OMITTED_VALUE});
		default:
			log_throw_corrupt();
	}
}

/* Frees the bytes of the entries, apart from those that the two rows still use. */
static void
compact(Walk *walk)
{
	MemoryContext old = walk->entry_context;
	Size		size = walk->history->desc->natts * sizeof(LakeBytes);

	walk->entry_context = walk->spare_context;
	walk->spare_context = old;
	MemoryContextSwitchTo(walk->entry_context);
	memcpy(walk->row, source_history_copy(walk->history, walk->row), size);
	memcpy(walk->earlier, source_history_copy(walk->history, walk->earlier), size);
	MemoryContextSwitchTo(walk->key_context);
	MemoryContextReset(old);
	walk->entry_bytes = 0;
}

static Oid
attached_partition(const LogEntry *entry)
{
	ByteCursor	data = entry_cursor(entry);

	return entry_kind(entry) == ENTRY_ATTACH ? cursor_varint(&data) : InvalidOid;
}

/* Undoes the key's entries of the next transaction, and reports that step if it is one. */
static void
undo_transaction(Walk *walk)
{
	RowStep		step = {walk->entry.time, walk->entry.xid,
	.after = walk->exists ? walk->row : NULL};
	CommandId	outdated = InvalidCommandId;
	int			rows = walk->exists;
	bool		exists_after = walk->exists;
	bool		has_change = false;
	bool		has_update = false;
	bool		has_insert = false;

	for (; has_entry_of_key(walk) && walk->entry.time == step.time && walk->entry.xid == step.xid;
		 next_entry(walk))
	{
		EntryKind	kind = entry_kind(&walk->entry);

		if (kind == ENTRY_OUTDATED)
			outdated = walk->entry.command;
		if (kind == ENTRY_OUTDATED ||
			(kind == ENTRY_VERSION_ROW && walk->entry.command == outdated))
			continue;
		rows = undo_entry(walk, rows);
		has_change = true;
		has_update |= kind == ENTRY_UPDATE;
		has_insert |= kind == ENTRY_INSERT || kind == ENTRY_ATTACH;
		step.attached = attached_partition(&walk->entry);
		if (walk->entry_bytes > MAX_ENTRY_BYTES)
			compact(walk);
	}
	if (rows < 0 || rows > 1 || (rows == 0 && has_update && !has_insert))
		log_throw_corrupt();
	walk->exists = rows == 1;
	step.before = walk->exists ? walk->earlier : NULL;
	if (has_change && walk->walker->step != NULL && (walk->exists || exists_after))
		walk->walker->step(walk->walker, &step);
	memcpy(walk->row, walk->earlier, walk->history->desc->natts * sizeof(LakeBytes));
}

static void
walk_key(Walk *walk, const CurrentRow *current)
{
	int			count = walk->history->desc->natts;

	walk->key = current->key;
	walk->exists = current->tuple != NULL;
	walk->entry_bytes = 0;
	if (walk->exists)
	{
		Datum	   *values = palloc_array(Datum, count);
		bool	   *nulls = palloc_array(bool, count);

		heap_deform_tuple(current->tuple, walk->history->desc, values, nulls);
		source_history_cells(walk->history, values, nulls, walk->row);
	}
	else
		memset(walk->row, 0, count * sizeof(LakeBytes));
	memcpy(walk->earlier, walk->row, count * sizeof(LakeBytes));
	if (walk->walker->begin != NULL)
		walk->walker->begin(walk->walker, current, walk->exists ? walk->row : NULL);
	while (walk->has_entry && value_compare_bytes(walk->entry.key, walk->key) < 0)
		next_entry(walk);
	while (has_entry_of_key(walk))
		undo_transaction(walk);
	walk->walker->end(walk->walker, walk->exists ? walk->row : NULL);
}

/* Walks the next batch of keys in the current memory context.  Returns false at the end. */
static bool
walk_batch(Walk *walk, RowKeys *keys, CurrentRow *rows)
{
	MemoryContext caller = CurrentMemoryContext;
	int			count = 0;
	LakeBytes	key;

	while (count < BATCH_KEYS && row_keys_next(keys, &key))
		rows[count++] = (CurrentRow) {bytes_copy(lake_current_arena(), key)};
	if (count > 0)
		current_rows_fetch(walk->history, rows, count, walk->walker->recalls);
	MemoryContextSwitchTo(walk->key_context);
	for (int i = 0; i < count; i++)
	{
		walk_key(walk, &rows[i]);
		MemoryContextReset(walk->key_context);
		MemoryContextReset(walk->entry_context);
	}
	MemoryContextSwitchTo(caller);
	return count == BATCH_KEYS;
}

/* Creates a memory context below the current one. */
static MemoryContext
create_context(void)
{
	return AllocSetContextCreate(CurrentMemoryContext, "history walk", ALLOCSET_DEFAULT_SIZES);
}

void
row_walk(const SourceHistory *history, EntryFilter filter, RowKeys *keys, RowWalker *walker)
{
	MemoryContext context = create_context();
	MemoryContext caller = MemoryContextSwitchTo(context);
	MemoryContext batch_context = create_context();
	CurrentRow *rows = palloc_array(CurrentRow, BATCH_KEYS);
	Walk		walk = {history, walker, create_sorter(), .sort_key = log_buffer()};

	if (keys == NULL)
		keys = walk.collected = create_keys();
	else if (keys->count > 0 && keys->count <= MAX_LISTED_KEYS)
	{
		qsort(keys->listed, keys->count, sizeof(LakeBytes), log_compare_keys);
		filter.key_count = qunique(keys->listed, keys->count, sizeof(LakeBytes), log_compare_keys);
		filter.keys = keys->listed;
	}
	filter.until = DT_NOEND;
	source_history_visit(history, &filter, &(LogVisitor) {.entry = sort_entry, .arg = &walk});
	walk.row = palloc_array(LakeBytes, history->desc->natts);
	walk.earlier = palloc_array(LakeBytes, history->desc->natts);
	walk.key_context = create_context();
	walk.entry_context = create_context();
	walk.spare_context = create_context();
	next_entry(&walk);
	MemoryContextSwitchTo(batch_context);
	while (walk_batch(&walk, keys, rows))
		MemoryContextReset(batch_context);
	record_sorter_destroy(walk.sorter);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}
