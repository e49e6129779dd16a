/*
 * Comparing the rows that a snapshot has removed with those that it has added.
 *
 * What is written anew has the same rows again, mostly in the same order.  Both
 * sides are therefore read at the same pace, and rows wait for their equals in
 * a table of digests, which stays small.  Where it does not, its rows go to a
 * sort, which may go to disk.
 *
 * What is left are positions, so that the scan reads those rows alone, and of
 * them the columns that the query wants.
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
#include "pg/executor/scan/changelog_match.h"
#include "pg/relation/relation.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/runtime_pg.h"
#include "types/batch.h"
#include "types/type.h"
#include "types/vector.h"

/* rows that wait in the sort */
enum
{
	SORT_LOW = 1,
	SORT_HIGH,
	SORT_FILE,
	SORT_POSITION,
	SORT_COLUMNS = SORT_POSITION
};

/* the files of one side, gone or added ones */
typedef struct MatchSide
{
	TaskReader *reader;
	TaskDifference *difference;
	int			next_source;
	int			source;			/* that is being read; -1: none */
	LakeBatch	batch;
	uint64		rows;			/* that were read */
	bool		is_done;
} MatchSide;

/* one look at the rows, by some of their columns */
typedef struct MatchPass
{
	ChangeMatching *matching;
	bool		by_identifier;	/* of the rows that the first pass left */
	int			field_count;
	const LakeField **fields;
	const LakeVector **vectors;
	RowDigester *digester;
	RowDigest	digests[BATCH_MAX_ROWS];
	RowMatch   *waiting;
	MatchSide	sides[2];
	Tuplesortstate *sort;		/* NULL while there is room */
	TupleTableSlot *slot;
	LakeBitmap **found;			/* rows with an equal, of each source */
	LakeBitmap **left;			/* without one */
} MatchPass;

/* ---- results ---- */

static void
add_position(const MatchPass *pass, LakeBitmap **bitmap, uint64 position)
{
	if (*bitmap == NULL)
		*bitmap = bitmap_create(lake_arena_of(pass->matching->context));
	bitmap_add(*bitmap, position);
}

/* rows that were found equal as a whole are no change */
static void
settle_row(MatchPass *pass, const RowPlace *place, bool has_equal)
{
	if (!has_equal)
		add_position(pass, &pass->left[place->file], place->position);
	else if (pass->by_identifier)
		add_position(pass, &pass->found[place->file], place->position);
}

/* ---- the sort ---- */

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
	pass->slot = MakeSingleTupleTableSlot(desc, &TTSOpsMinimalTuple);
	pass->sort = tuplesort_begin_heap(desc, SORT_COLUMNS, columns, operators,
									  collations, nulls_first, work_mem, NULL,
									  TUPLESORT_RANDOMACCESS);
}

/* moves all rows that wait */
static void
empty_table(MatchPass *pass)
{
	TupleTableSlot *slot;
	RowDigest	digest;
	RowPlace	place;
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

/* the sort's next row; false after the last */
static bool
next_sorted(MatchPass *pass, RowDigest *digest, RowPlace *place)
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

static int
set_of(const MatchPass *pass, const RowPlace *place)
{
	return pass->matching->sources[place->file].file->is_added;
}

/*
 * Counts the equal rows of both sides from the sort's place on, and goes back
 * there.  False at the end.
 */
static bool
count_equals(MatchPass *pass, uint64 counts[2])
{
	RowDigest	first;
	RowDigest	digest;
	RowPlace	place;

	counts[0] = counts[1] = 0;
	tuplesort_markpos(pass->sort);
	if (!next_sorted(pass, &first, &place))
		return false;
	digest = first;
	do
	{
		CHECK_FOR_INTERRUPTS();
		counts[set_of(pass, &place)]++;
	} while (next_sorted(pass, &digest, &place) &&
			 digest.low == first.low && digest.high == first.high);
	tuplesort_restorepos(pass->sort);
	return true;
}

/* of equal rows as many have an equal as there are on the smaller side */
static void
settle_sorted(MatchPass *pass)
{
	uint64		counts[2];
	RowDigest	digest;
	RowPlace	place;

	tuplesort_performsort(pass->sort);
	while (count_equals(pass, counts))
	{
		uint64		pairs = Min(counts[0], counts[1]);
		uint64		paired[2] = {pairs, pairs};

		for (uint64 i = counts[0] + counts[1]; i > 0; i--)
		{
			uint64	   *rest;

			if (!next_sorted(pass, &digest, &place))
				elog(ERROR, "sorted rows of a changelog are gone");
			rest = &paired[set_of(pass, &place)];
			settle_row(pass, &place, *rest > 0);
			*rest -= *rest > 0;
		}
	}
	tuplesort_end(pass->sort);
	ExecDropSingleTupleTableSlot(pass->slot);
}

/* ---- reading ---- */

/* begins the side's next file that has rows to be looked at; false: none */
static bool
begin_source(MatchPass *pass, int set)
{
	MatchSide  *side = &pass->sides[set];
	const ChangeMatching *matching = pass->matching;

	while (side->next_source < matching->source_count)
	{
		const ChangeSource *source = &matching->sources[side->next_source++];

		if (source->file->is_added != set ||
			(pass->by_identifier && source->single == NULL))
			continue;
		side->source = side->next_source - 1;
		task_reader_begin(side->reader, source->file->task);
		if (pass->by_identifier)
			task_reader_select(side->reader, source->single);
		else if (source->file->other != NULL)
			task_difference_apply(side->difference, side->reader,
								  source->file->task, source->file->other);
		return true;
	}
	return false;
}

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
		RowPlace	place = {side->source, batch->first_position +
			batch->selection[i]};
		RowPlace	partner;
		MatchResult result;

		result = row_match_add(pass->waiting, set, &pass->digests[i], &place,
							   &partner);
		if (result == MATCH_FULL)
		{
			empty_table(pass);
			result = row_match_add(pass->waiting, set, &pass->digests[i],
								   &place, &partner);
		}
		if (result != MATCH_FOUND)
			continue;
		settle_row(pass, &place, true);
		settle_row(pass, &partner, true);
	}
	side->rows += batch->selected_count;
}

/* takes the side's next batch; false at its end */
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

static void
create_side(MatchPass *pass, int set)
{
	const ChangeMatching *matching = pass->matching;
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	MatchSide  *side = &pass->sides[set];

	side->source = -1;
	side->reader = scan_reader_create(arena, matching->relation, pass->fields,
									  pass->field_count,
									  pass->by_identifier ? NULL :
									  matching->predicate);
	side->difference = scan_difference_create(arena, matching->relation);
}

/* the declared columns, but for those that say where a row is */
static void
choose_fields(MatchPass *pass)
{
	const ChangeMatching *matching = pass->matching;
	const LakeRelation *relation = matching->relation;

	pass->fields = palloc(sizeof *pass->fields *
						  (relation->column_count + 1));
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeField *field = relation->columns[i].field;
		bool		is_wanted = field != NULL &&
			field->id <= LAKE_MAX_USER_FIELD_ID;

		for (int j = 0; pass->by_identifier && is_wanted; j++)
		{
			if (j == matching->identifier_count)
				is_wanted = false;
			else if (matching->identifiers[j] == field->id)
				break;
		}
		if (is_wanted)
			pass->fields[pass->field_count++] = field;
	}
}

/*
 * Looks for rows that are equal in the pass's columns: one at least of each two
 * is on each side.
 */
static void
run_pass(MatchPass *pass)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	MatchSide  *sides = pass->sides;
	RowDigest	digest;
	RowPlace	place;
	int			set;

	choose_fields(pass);
	pass->vectors = palloc(sizeof *pass->vectors * (pass->field_count + 1));
	pass->digester = row_digester_create(arena, pass->field_count);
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
		empty_table(pass);
		settle_sorted(pass);
		return;
	}
	while (row_match_take(pass->waiting, &set, &digest, &place))
		settle_row(pass, &place, false);
}

/* results are in the current memory context, all else goes with the pass */
static MatchPass *
make_pass(ChangeMatching *matching, bool by_identifier)
{
	MatchPass  *pass = palloc0(sizeof *pass);
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext,
												  "lake changes matching",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext old_context;

	pass->matching = matching;
	pass->by_identifier = by_identifier;
	pass->found = palloc0(sizeof *pass->found * matching->source_count);
	pass->left = palloc0(sizeof *pass->left * matching->source_count);
	old_context = MemoryContextSwitchTo(context);
	run_pass(pass);
	MemoryContextSwitchTo(old_context);
	MemoryContextDelete(context);
	return pass;
}

void
changelog_match(ChangeMatching *matching)
{
	const MatchPass *pass = make_pass(matching, false);

	matching->rows += pass->sides[0].rows + pass->sides[1].rows;
	for (int i = 0; i < matching->source_count; i++)
		matching->sources[i].single = pass->left[i];
	if (matching->identifier_count == 0)
		return;
	pass = make_pass(matching, true);
	for (int i = 0; i < matching->source_count; i++)
	{
		matching->sources[i].single = pass->left[i];
		matching->sources[i].updated = pass->found[i];
	}
}
