/*
 * Matching the rows that a snapshot removed with the rows that it added.
 *
 * A rewritten file contains mostly the same rows in the same order, and these
 * must not be reported as changes.  We read both sides at the same rate and
 * keep the digests of unmatched rows in a hash table, which normally stays
 * small.  If it fills up, its entries are spilled to a tuplesort.  A second
 * pass matches the remaining rows on their identifier columns to detect
 * updates.
 *
 * The result is a bitmap of positions for each file, so that the scan reads
 * only the changed rows and the columns that the query needs.
 */
#include "postgres.h"

#include "access/tupdesc.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"
#include "executor/tuptable.h"
#include "miscadmin.h"
#include "nodes/execnodes.h"
#include "utils/memutils.h"
#include "utils/tuplesort.h"

#include "base/roaring/bitmap_build.h"
#include "base/roaring/bitmap_int.h"
#include "compute/row_digest.h"
#include "compute/row_match.h"
#include "data/read/task_difference.h"
#include "data/read/task_reader.h"
#include "pg/executor/changelog/changelog_match.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "types/batch.h"
#include "types/type.h"
#include "types/vector.h"

/* Columns of the tuplesort: a row's digest and its location */
enum
{
	SORT_LOW = 1,
	SORT_HIGH,
	SORT_FILE,
	SORT_POSITION,
	SORT_COLUMNS = SORT_POSITION
};

/* Read state of one side: 0 for removed rows, 1 for added rows */
typedef struct MatchSide
{
	TaskReader *reader;
	TaskDifference *difference;
	int			next_source;
	int			source;			/* source being read, or -1 */
	LakeBatch	batch;
	uint64		rows;			/* rows read so far */
	bool		is_done;
} MatchSide;

/* One pass over both sides, comparing either all or the identifier columns */
typedef struct MatchPass
{
	ChangeMatching *matching;
	bool		is_selective;	/* read only the "single" rows? */
	int			field_count;
	const LakeField **fields;
	const LakeVector **vectors;
	RowDigester *digester;
	RowDigest	digests[BATCH_MAX_ROWS];
	RowMatch   *waiting;
	MatchSide	sides[2];
	Tuplesortstate *sort;		/* NULL until the hash table overflows */
	TupleTableSlot *slot;
	LakeBitmap **matched;		/* matched rows, by source */
	LakeBitmap **unmatched;		/* unmatched rows, by source */
} MatchPass;

/* ---- results ---- */

/* Adds a position to a result bitmap, creating it if necessary. */
static void
add_position(const MatchPass *pass, LakeBitmap **bitmap, uint64 position)
{
	if (*bitmap == NULL)
		*bitmap = bitmap_create(lake_arena_of(pass->matching->context));
	bitmap_add(*bitmap, position);
}

/* Records a row's outcome. Rows that match on all columns are dropped. */
static void
record_row(MatchPass *pass, const MatchRowLocation *place, bool is_matched)
{
	if (!is_matched)
		add_position(pass, &pass->unmatched[place->file], place->position);
	else if (pass->is_selective)
		add_position(pass, &pass->matched[place->file], place->position);
}

/* ---- spilling ---- */

/* Creates the tuplesort for spilled rows. */
static void
begin_sort(MatchPass *pass)
{
	AttrNumber	columns[] = {SORT_LOW, SORT_HIGH, SORT_FILE, SORT_POSITION};
	Oid			operators[SORT_COLUMNS];
	Oid			collations[SORT_COLUMNS] = {0};
	bool		nulls_first[SORT_COLUMNS] = {0};
	TupleDesc	desc = CreateTemplateTupleDesc(SORT_COLUMNS);

	for (int i = 0; i < SORT_COLUMNS; i++)
	{
		TupleDescInitEntry(desc, i + 1, NULL, INT8OID, -1, 0);
		operators[i] = Int8LessOperator;
	}
	TupleDescFinalize(desc);
	pass->slot = MakeSingleTupleTableSlot(desc, &TTSOpsMinimalTuple);
	pass->sort = tuplesort_begin_heap(desc, SORT_COLUMNS, columns, operators,
									  collations, nulls_first, work_mem, NULL,
									  TUPLESORT_RANDOMACCESS);
}

/* Moves all entries of the hash table to the tuplesort. */
static void
spill_table(MatchPass *pass)
{
	TupleTableSlot *slot;
	RowDigest	digest;
	MatchRowLocation place;
	int			set;

	if (pass->sort == NULL)
		begin_sort(pass);
	slot = MakeSingleTupleTableSlot(pass->slot->tts_tupleDescriptor,
									&TTSOpsVirtual);
	memset(slot->tts_isnull, false, sizeof(bool) * SORT_COLUMNS);
	while (row_match_take(pass->waiting, &set, &digest, &place))
	{
		CHECK_FOR_INTERRUPTS();
		ExecClearTuple(slot);
		slot->tts_values[SORT_LOW - 1] = Int64GetDatum((int64) digest.low);
		slot->tts_values[SORT_HIGH - 1] = Int64GetDatum((int64) digest.high);
		slot->tts_values[SORT_FILE - 1] = Int64GetDatum((int64) place.file);
		slot->tts_values[SORT_POSITION - 1] =
			Int64GetDatum((int64) place.position);
		ExecStoreVirtualTuple(slot);
		tuplesort_puttupleslot(pass->sort, slot);
	}
	ExecDropSingleTupleTableSlot(slot);
}

/* Fetches the next row from the tuplesort. Returns false at the end. */
static bool
next_sorted(MatchPass *pass, RowDigest *digest, MatchRowLocation *place)
{
	const Datum *values = pass->slot->tts_values;

	if (!tuplesort_gettupleslot(pass->sort, true, false, pass->slot, NULL))
		return false;
	slot_getallattrs(pass->slot);
	digest->low = (uint64) DatumGetInt64(values[SORT_LOW - 1]);
	digest->high = (uint64) DatumGetInt64(values[SORT_HIGH - 1]);
	place->file = (uint32) DatumGetInt64(values[SORT_FILE - 1]);
	place->position = (uint64) DatumGetInt64(values[SORT_POSITION - 1]);
	return true;
}

/* Returns the side that a row belongs to. */
static int
side_of(const MatchPass *pass, const MatchRowLocation *place)
{
	return pass->matching->sources[place->file].file->is_added;
}

/*
 * Counts the rows of each side in the next group of equal digests, then
 * restores the read position.  Returns false at the end.
 */
static bool
count_equals(MatchPass *pass, uint64 counts[2])
{
	RowDigest	first;
	RowDigest	digest;
	MatchRowLocation place;

	counts[0] = counts[1] = 0;
	tuplesort_markpos(pass->sort);
	if (!next_sorted(pass, &first, &place))
		return false;
	digest = first;
	do
	{
		CHECK_FOR_INTERRUPTS();
		counts[side_of(pass, &place)]++;
	} while (next_sorted(pass, &digest, &place) &&
			 digest.low == first.low && digest.high == first.high);
	tuplesort_restorepos(pass->sort);
	return true;
}

/*
 * Matches the spilled rows.  In each group of equal digests, the surplus rows
 * of the larger side remain unmatched.
 */
static void
match_sorted(MatchPass *pass)
{
	uint64		counts[2];
	RowDigest	digest;
	MatchRowLocation place;

	tuplesort_performsort(pass->sort);
	while (count_equals(pass, counts))
	{
		uint64		pairs = Min(counts[0], counts[1]);
		uint64		paired[2] = {pairs, pairs};

		for (uint64 i = counts[0] + counts[1]; i > 0; i--)
		{
			uint64	   *rest;

			if (!next_sorted(pass, &digest, &place))
				elog(ERROR, "unexpected end of sorted changelog rows");
			rest = &paired[side_of(pass, &place)];
			record_row(pass, &place, *rest > 0);
			*rest -= *rest > 0;
		}
	}
	tuplesort_end(pass->sort);
	ExecDropSingleTupleTableSlot(pass->slot);
}

/* ---- reading ---- */

static bool
reads_source(const MatchPass *pass, int set, const ChangeSource *source)
{
	return source->file->is_added == set &&
		(source->changed == NULL || bitmap_cardinality(source->changed) > 0) &&
		(!pass->is_selective || source->single != NULL);
}

/* Starts reading the side's next file. Returns false if there is none. */
static bool
begin_source(MatchPass *pass, int set)
{
	MatchSide  *side = &pass->sides[set];
	const ChangeMatching *matching = pass->matching;

	for (int i = 0; side->next_source == 0 && i < matching->source_count; i++)
	{
		const ChangeSource *source = &matching->sources[i];

		if (reads_source(pass, set, source))
			task_reader_declare(side->reader, source->task,
								pass->is_selective || source->changed != NULL ? NULL :
								source->file->other);
	}
	while (side->next_source < matching->source_count)
	{
		const ChangeSource *source = &matching->sources[side->next_source++];

		if (!reads_source(pass, set, source))
			continue;
		side->source = side->next_source - 1;
		task_reader_advance(side->reader, source->task);
		if (pass->is_selective)
			task_reader_select(side->reader, source->single);
		else if (source->changed != NULL)
			task_reader_select(side->reader, source->changed);
		else if (source->file->other != NULL)
			task_difference_apply(side->difference, side->reader,
								  source->file->task, source->file->other);
		return true;
	}
	return false;
}

/* Matches each row of the current batch, or adds it to the hash table. */
static void
add_batch(MatchPass *pass, int set)
{
	MatchSide  *side = &pass->sides[set];
	const LakeBatch *batch = &side->batch;

	for (int i = 0; i < pass->field_count; i++)
		pass->vectors[i] = task_reader_column(side->reader, i);
	row_digester_apply(pass->digester, pass->vectors, batch->selection,
					   batch->selected_count, pass->digests);
	for (uint32 i = 0; i < batch->selected_count; i++)
	{
		MatchRowLocation place = {side->source, batch->first_position +
			batch->selection[i]};
		MatchRowLocation partner;
		MatchResult result;

		result = row_match_add(pass->waiting, set, &pass->digests[i], &place,
							   &partner);
		if (result == MATCH_FULL)
		{
			spill_table(pass);
			result = row_match_add(pass->waiting, set, &pass->digests[i],
								   &place, &partner);
		}
		if (result != MATCH_FOUND)
			continue;
		record_row(pass, &place, true);
		record_row(pass, &partner, true);
	}
	side->rows += batch->selected_count;
}

/* Reads and matches the side's next batch. Returns false at the end. */
static bool
read_side(MatchPass *pass, int set)
{
	MatchSide  *side = &pass->sides[set];

	for (;;)
	{
		CHECK_FOR_INTERRUPTS();
		if (side->source >= 0 && task_reader_next(side->reader, &side->batch))
			break;
		side->source = -1;
		if (!begin_source(pass, set))
			return false;
	}
	add_batch(pass, set);
	return true;
}

/* ---- passes ---- */

/* Creates the readers for one side. */
static void
create_side(MatchPass *pass, int set)
{
	const ChangeMatching *matching = pass->matching;
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	MatchSide  *side = &pass->sides[set];

	side->source = -1;
	side->reader = scan_reader_create(arena, matching->relation, pass->fields,
									  pass->field_count,
									  pass->is_selective ? NULL :
									  matching->predicate);
	side->difference = scan_difference_create(arena, matching->relation);
}

/*
 * Chooses the fields to compare: the identifier columns in the second pass,
 * and otherwise all declared columns except metadata columns.  Returns their count.
 */
static int
choose_fields(const ChangeMatching *matching, bool by_identifier,
			  const LakeField **fields)
{
	const LakeRelation *relation = matching->relation;
	int			count = 0;

	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeField *field = relation->columns[i].field;
		bool		is_wanted = field != NULL &&
			field->id <= LAKE_MAX_USER_FIELD_ID;

		for (int j = 0; by_identifier && is_wanted; j++)
		{
			if (j == matching->identifier_count)
				is_wanted = false;
			else if (matching->identifiers[j] == field->id)
				break;
		}
		if (is_wanted)
			fields[count++] = field;
	}
	return count;
}

/*
 * Pairs removed rows with added rows that are equal in the pass's columns,
 * always reading from the side that is behind.
 */
static void
run_pass(MatchPass *pass)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	MatchSide  *sides = pass->sides;
	RowDigest	digest;
	MatchRowLocation place;
	int			set;

	pass->vectors = palloc(sizeof *pass->vectors * (pass->field_count + 1));
	pass->digester = row_digester_create(arena, pass->fields, pass->field_count);
	pass->waiting = row_match_create(arena, get_hash_memory_limit());
	create_side(pass, 0);
	create_side(pass, 1);
	while (!sides[0].is_done || !sides[1].is_done)
	{
		set = sides[0].is_done ||
			(!sides[1].is_done && sides[1].rows < sides[0].rows);
		sides[set].is_done = !read_side(pass, set);
	}
	if (pass->sort != NULL)
	{
		spill_table(pass);
		match_sorted(pass);
		return;
	}
	while (row_match_take(pass->waiting, &set, &digest, &place))
		record_row(pass, &place, false);
}

/*
 * Runs a pass in a temporary memory context.  Only the row counts and the
 * result bitmaps of the returned struct remain valid.
 */
static MatchPass *
make_pass(ChangeMatching *matching, bool is_selective,
		  const LakeField **fields, int count)
{
	MatchPass  *pass = palloc0(sizeof *pass);
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext,
												  "lake changes matching",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext old_context;

	pass->matching = matching;
	pass->is_selective = is_selective;
	pass->fields = fields;
	pass->field_count = count;
	pass->matched = palloc0(sizeof *pass->matched * matching->source_count);
	pass->unmatched = palloc0(sizeof *pass->unmatched * matching->source_count);
	old_context = MemoryContextSwitchTo(context);
	run_pass(pass);
	MemoryContextSwitchTo(old_context);
	MemoryContextDelete(context);
	return pass;
}

void
changelog_match(ChangeMatching *matching)
{
	const LakeField **fields = palloc(sizeof *fields *
									  (matching->relation->column_count + 1));
	const MatchPass *pass = make_pass(matching, false, fields,
									  choose_fields(matching, false, fields));

	matching->rows += pass->sides[0].rows + pass->sides[1].rows;
	for (int i = 0; i < matching->source_count; i++)
		matching->sources[i].single = pass->unmatched[i];
	if (matching->identifier_count == 0)
		return;
	pass = make_pass(matching, true, fields, choose_fields(matching, true, fields));
	for (int i = 0; i < matching->source_count; i++)
	{
		matching->sources[i].single = pass->unmatched[i];
		matching->sources[i].updated = pass->matched[i];
	}
}
