/*
 * Comparing the rows of sets by value.
 *
 * We sort the digests of the rows.  Unlike the pairing in changelog_match.c, this shows all rows
 * that cannot be told apart.  Two shortcuts keep most rows of large files out of the sort: a Bloom
 * filter of the rows of interest, and pairing copies that are still in the same order.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "base/bytes.h"
#include "compute/row_digest.h"
#include "data/sort/record_sorter.h"
#include "pg/history/merge/row_groups.h"
#include "pg/util/runtime_pg.h"

#define MAX_SORT_BYTES		((Size) 64 << 20)

/* The number of unpaired rows that are remembered; small enough for the CPU's cache */
#define WINDOW_ROWS			(1 << 15)

/* More rows of interest than this leave few batches without one. */
#define MAX_SCREENED_ROWS	(1 << 15)

/* A screen is sized for this many times its rows, since one false positive passes a whole batch. */
#define SCREEN_SLACK		32

/* Consecutive rows of a file */
typedef struct RowRun
{
	int32		file;			/* index into RowGroups.files */
	uint32		count;
	uint64		position;
} RowRun;

/* The rows that one of the compared sets has in a file */
typedef struct GroupFile
{
	int			set;			/* its index among those sets */
	const FileRows *rows;
} GroupFile;

/* The sorted digests of all rows, and the group that was read last */
struct RowGroups
{
	MemoryContext context;
	int			set_count;
	int			file_count;
	GroupFile  *files;			/* in the order of their sets */
	const LakeField **fields;
	int			field_count;
	RowDigester *digester;
	RecordSorter *sorter;		/* maps a digest and set to a run of one row */
	LakeBytes	key;			/* of the first row of the next group */
	LakeBytes	payload;
	bool		has_next;
	LakeBuffer	runs;			/* of the current group */
	RowRun	   *next_run;		/* the first that has not been taken */
};

/* A row's address, and the digest of its compared fields */
typedef struct DigestedRow
{
	RowDigest	digest;
	RowRun		run;			/* of one row, or of none in an empty slot */
	int64		number;			/* among the rows of its cursor */
} DigestedRow;

/* A Bloom filter of the values that the rows of interest have in the first field */
typedef struct Screen
{
	int			needed;			/* the number of sets with such rows */
	RowDigester *digester;
	DigestFilter filter;
} Screen;

/* An iterator over the digested rows of some of RowGroups.files */
typedef struct DigestCursor
{
	RowGroups  *groups;
	int			next_file;
	int			end_file;
	const Screen *screen;		/* for skipping batches, or NULL */
	bool		is_open;
	RowReader	reader;
	const LakeVector **vectors;
	LakeBatch	batch;
	RowDigest  *digests;		/* of its selected rows */
	uint32		next_row;
	int64		count;			/* of the rows returned */
} DigestCursor;

/* ---- reading ---- */

/* Returns a cursor over the sets from first_set to before end_set. */
static DigestCursor
begin_cursor(RowGroups *groups, int first_set, int end_set)
{
	DigestCursor cursor = {
		.groups = groups,
		.reader = {lake_current_arena(), groups->fields, groups->field_count},
		.vectors = palloc((groups->field_count + 1) * sizeof(LakeVector *)),
		.digests = palloc(BATCH_MAX_ROWS * sizeof(RowDigest))
	};

	for (int i = 0; i < groups->file_count; i++)
	{
		cursor.next_file += groups->files[i].set < first_set;
		cursor.end_file += groups->files[i].set < end_set;
	}
	return cursor;
}

/*
 * Can the cursor's batch have a row of interest, judging by its first field?  A batch of a needed
 * set always passes, and adds its values to the screen.
 *
 * Compaction keeps the rows of a commit together, so most pages of a large file's other columns
 * need not be read.
 */
static bool
passes_screen(DigestCursor *cursor)
{
	const Screen *screen = cursor->screen;
	const LakeVector *column = task_reader_column(cursor->reader.task_reader, 0);
	bool		is_needed = cursor->groups->files[cursor->next_file - 1].set < screen->needed;

	row_digester_apply(screen->digester, &column, cursor->batch.selection,
					   cursor->batch.selected_count, cursor->digests);
	for (uint32 i = 0; i < cursor->batch.selected_count; i++)
	{
		if (is_needed)
			digest_filter_add(screen->filter, cursor->digests[i]);
		else if (digest_filter_may_have(screen->filter, cursor->digests[i]))
			return true;
	}
	return is_needed;
}

/* Reads the next batch, opening further files as needed.  Returns false after the last. */
static bool
read_batch(DigestCursor *cursor)
{
	CHECK_FOR_INTERRUPTS();
	while (!cursor->is_open || !task_reader_next(cursor->reader.task_reader, &cursor->batch))
	{
		cursor->batch.selected_count = 0;
		cursor->is_open = cursor->next_file < cursor->end_file;
		if (!cursor->is_open)
			return false;
		(void) row_reader_begin(&cursor->reader, cursor->groups->files[cursor->next_file++].rows);
	}
	return true;
}

/* Digests the next batch that passes the screen.  Returns false if there is none. */
static bool
next_batch(DigestCursor *cursor)
{
	RowGroups  *groups = cursor->groups;

	cursor->next_row = 0;
	do
	{
		if (!read_batch(cursor))
			return false;
	} while (cursor->screen != NULL && !passes_screen(cursor));
	for (int i = 0; i < groups->field_count; i++)
		cursor->vectors[i] = task_reader_column(cursor->reader.task_reader, i);
	row_digester_apply(groups->digester, cursor->vectors, cursor->batch.selection,
					   cursor->batch.selected_count, cursor->digests);
	return true;
}

/* Fetches the cursor's next row.  Returns false at the end. */
static inline bool
next_row(DigestCursor *cursor, DigestedRow *row)
{
	const LakeBatch *batch = &cursor->batch;

	if (cursor->next_row == batch->selected_count && !next_batch(cursor))
		return false;
	row->digest = cursor->digests[cursor->next_row];
	row->run.file = cursor->next_file - 1;
	row->run.count = 1;
	row->number = ++cursor->count;
	row->run.position = batch->first_position + batch->selection[cursor->next_row++];
	return true;
}

/* ---- sorting ---- */

/* Creates a RowGroups in its own memory context, and lists the sets' files without reading them. */
static RowGroups *
create_groups(RowSet *const *sets, int count, const LakeField **fields, int field_count)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake row groups",
												  ALLOCSET_DEFAULT_SIZES);
	LakeArena  *arena = lake_arena_of(context);
	RowGroups  *groups = lake_alloc(arena, sizeof *groups);
	size_t		capacity = 1;

	groups->context = context;
	groups->set_count = count;
	groups->fields = fields;
	groups->field_count = field_count;
	groups->digester = row_digester_create(arena, fields, field_count);
	groups->sorter = record_sorter_create(arena, Min(get_hash_memory_limit(), MAX_SORT_BYTES));
	buffer_init(&groups->runs, arena);
	for (int i = 0; i < count; i++)
		capacity += sets[i]->by_path.count;
	groups->files = lake_alloc_array(arena, capacity, sizeof *groups->files);
	for (int i = 0; i < count; i++)
	{
		for (const FileRows *file = sets[i]->files; file != NULL; file = file->next)
		{
			if (file->count > 0)
				groups->files[groups->file_count++] = (GroupFile) {i, file};
		}
	}
	return groups;
}

/* Adds a row to the sorter, which orders it by its digest and then by its set. */
static void
sort_row(RowGroups *groups, const DigestedRow *row)
{
	uint8		key[sizeof row->digest + 1];

	memcpy(key, &row->digest, sizeof row->digest);
	key[sizeof row->digest] = groups->files[row->run.file].set;
	record_sorter_add(groups->sorter, (LakeBytes) {key, sizeof key},
					  (LakeBytes) {(const uint8 *) &row->run, sizeof row->run});
}

/* Sorts the rows of the first "needed" sets, and those of the others that may equal one. */
static void
sort_filtered(RowGroups *groups, int needed, int64 needed_rows)
{
	DigestFilter filter = digest_filter_create(lake_current_arena(), needed_rows);
	DigestCursor cursor = begin_cursor(groups, 0, groups->set_count);
	Screen		screen = {needed};
	DigestedRow row;

	if (groups->field_count > 1 && needed_rows <= MAX_SCREENED_ROWS)
	{
		screen.digester = row_digester_create(lake_current_arena(), groups->fields, 1);
		screen.filter = digest_filter_create(lake_current_arena(), needed_rows * SCREEN_SLACK);
		cursor.screen = &screen;
	}
	while (next_row(&cursor, &row))
	{
		if (groups->files[row.run.file].set < needed)
			digest_filter_add(filter, row.digest);
		if (digest_filter_may_have(filter, row.digest))
			sort_row(groups, &row);
	}
}

/*
 * Reads two sets side by side.  If a row equals a recent one of the other set, each goes to its
 * set's entry of "paired", and the cursors are aligned on that pair.  The remaining rows are
 * sorted.  A copy keeps the order of its rows, so this pairs most of them without a sort.
 */
static void
pair_neighbors(RowGroups *groups, RowSet *const *paired)
{
	DigestCursor cursors[2] = {begin_cursor(groups, 0, 1), begin_cursor(groups, 1, 2)};
	DigestedRow *window = palloc0(WINDOW_ROWS * sizeof *window);
	int64		offset = 0;		/* of the last pair in the first set */

	for (;;)
	{
		int			side = cursors[0].count - offset > cursors[1].count;
		DigestedRow row;
		DigestedRow *slot;

		if (!next_row(&cursors[side], &row))
		{
			side = !side;
			if (!next_row(&cursors[side], &row))
				break;
		}
		slot = &window[row.digest.low % WINDOW_ROWS];
		if (slot->run.count > 0 && groups->files[slot->run.file].set != side &&
			memcmp(&slot->digest, &row.digest, sizeof row.digest) == 0)
		{
			row_set_add_row(paired[side], groups->files[row.run.file].rows, row.run.position);
			row_set_add_row(paired[!side], groups->files[slot->run.file].rows, slot->run.position);
			offset = side == 0 ? row.number - slot->number : slot->number - row.number;
			slot->run.count = 0;
			continue;
		}
		if (slot->run.count > 0)
			sort_row(groups, slot);
		*slot = row;
	}
	for (int i = 0; i < WINDOW_ROWS; i++)
	{
		if (window[i].run.count > 0)
			sort_row(groups, &window[i]);
	}
}

/* ---- groups ---- */

RowGroups *
row_groups_begin(RowSet *const *sets, int count, int needed, const LakeField **fields,
				 int field_count)
{
	RowGroups  *groups = create_groups(sets, count, fields, field_count);
	MemoryContext caller = MemoryContextSwitchTo(groups->context);
	int64		needed_rows = 0;

	for (int i = 0; i < needed; i++)
		needed_rows += sets[i]->count;
	if (needed_rows > 0)
		sort_filtered(groups, needed, needed_rows);
	groups->has_next = record_sorter_next(groups->sorter, &groups->key, &groups->payload);
	MemoryContextSwitchTo(caller);
	return groups;
}

bool
row_groups_next(RowGroups *groups, int64 *counts)
{
	RowRun	   *last = NULL;
	RowDigest	digest;

	if (!groups->has_next)
	{
		record_sorter_destroy(groups->sorter);
		MemoryContextDelete(groups->context);
		return false;
	}
	memset(counts, 0, groups->set_count * sizeof *counts);
	memcpy(&digest, groups->key.data, sizeof digest);
	groups->runs.len = 0;

	/* The rows arrive in the order of their sets. */
	do
	{
		RowRun		run;

		CHECK_FOR_INTERRUPTS();
		memcpy(&run, groups->payload.data, sizeof run);
		counts[groups->files[run.file].set]++;
		if (last != NULL && last->file == run.file &&
			last->position + last->count == run.position &&
			last->count < PG_UINT32_MAX)
			last->count++;
		else
		{
			buffer_append(&groups->runs, &run, sizeof run);
			last = (RowRun *) (groups->runs.data + groups->runs.len) - 1;
		}
		groups->has_next = record_sorter_next(groups->sorter, &groups->key, &groups->payload);
	} while (groups->has_next && memcmp(groups->key.data, &digest, sizeof digest) == 0);
	groups->next_run = (RowRun *) groups->runs.data;
	return true;
}

void
row_groups_take(RowGroups *groups, int set, int64 count, RowSet *target, RowSet *also)
{
	for (; count > 0; count--)
	{
		const FileRows *rows;
		RowRun	   *run = groups->next_run;

		CHECK_FOR_INTERRUPTS();
		while (run->count == 0 || groups->files[run->file].set != set)
		{
			run++;
			Assert((uint8 *) run < groups->runs.data + groups->runs.len);
		}
		rows = groups->files[run->file].rows;
		row_set_add_row(target, rows, run->position);
		if (also != NULL)
			row_set_add_row(also, rows, run->position);
		run->position++;
		run->count--;
		groups->next_run = run;
	}
}

/* ---- comparing two sets ---- */

void
row_set_match(RowSet *wanted, RowSet *set, const LakeField **fields, int field_count,
			  RowSet *found, RowSet *target)
{
	int			own = wanted->count > set->count ? 1 : 0;
	RowSet	   *sets[2];
	RowSet	   *paired[2];
	RowGroups  *groups;
	MemoryContext caller;
	int64		counts[2];

	Assert(found != wanted && found != set && target != wanted && target != set);

	/* The smaller set comes first. */
	sets[own] = wanted;
	sets[!own] = set;
	paired[own] = found;
	paired[!own] = target;
	if (sets[0]->count <= 0)
		return;
	groups = create_groups(sets, 2, fields, field_count);
	caller = MemoryContextSwitchTo(groups->context);
	if (sets[0]->count > Max(sets[1]->count / 2, WINDOW_ROWS))
		pair_neighbors(groups, paired);
	else
		sort_filtered(groups, 1, sets[0]->count);
	groups->has_next = record_sorter_next(groups->sorter, &groups->key, &groups->payload);
	MemoryContextSwitchTo(caller);
	while (row_groups_next(groups, counts))
	{
		for (int i = 0; i < 2; i++)
			row_groups_take(groups, i, Min(counts[0], counts[1]), paired[i], NULL);
	}
}

void
row_set_cancel(RowSet *set, RowSet *other, const LakeField **fields, int field_count,
			   RowSet *target)
{
	RowSet	   *found = row_set_create(set->source);
	RowSet	   *partners = row_set_create(set->source);

	row_set_match(set, other, fields, field_count, found, partners);
	row_set_move(set, found, NULL);
	row_set_move(other, partners, target);
}

RowSet *
row_set_semijoin(RowKey key, RowSet *set, RowSet *other)
{
	RowSet	   *result = row_set_create(set->source);
	int			own = set->count > other->count ? 1 : 0;
	RowSet	   *sets[2];
	RowGroups  *groups;
	int64		counts[2];

	if (set->count == 0 || other->count == 0)
		return result;

	/* The smaller set comes first. */
	sets[own] = set;
	sets[!own] = other;
	groups = row_groups_begin(sets, 2, 1, key.fields, key.count);
	while (row_groups_next(groups, counts))
		row_groups_take(groups, own, counts[!own] > 0 ? counts[own] : 0, result, NULL);
	return result;
}
