/*
 * Aggregating a process's own rows before they are exchanged.
 *
 * No estimate can tell whether that pays.  It depends on the order of the rows as much as on the
 * number of groups, and can change in the middle of the input.  So we work in rounds.  A round
 * aggregates rows until its table is full, or until keeping its groups no longer seems useful.
 * It then writes the groups to the exchange, as extended rows that have their states.  If those
 * are not much fewer than the input rows, the next rows are written as they are, and a later
 * round tries again.  The table therefore never spills.
 *
 * The columns that DISTINCT aggregates use are further keys of the table.  Those aggregates
 * ignore the duplicates that this removes, and are computed only after the exchange.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "base/hash.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/agg/agg_input.h"
#include "pg/vector/agg/agg_local.h"
#include "pg/vector/plan/partial_agg.h"

/* The rate of growth is measured each time that the table has gained this many groups. */
#define GROUPS_PER_CHECK 4096

/* A round has paid if it has had this many rows for each group. */
#define MIN_ROWS_PER_GROUP 2

/* After one that has not, this multiple of its rows bypasses the table. */
#define BYPASS_FACTOR 32

struct LocalAgg
{
	BatchSource source;			/* the table's groups, or else input rows */
	VectorAgg  *agg;

	/*
	 * A record has the node's keys, the columns of DISTINCT aggregates, and
	 * then the others.
	 */
	int			key_count;
	int			column_count;
	int		   *columns;		/* the input column of each */
	const WordType **types;
	int		   *positions;		/* by input column; -1 if it is not stored */

	/* The current round */
	MemoryContext context;
	MemoryContext values;		/* its child, for the values of states */
	GroupTable *table;			/* NULL while rows bypass it */
	uint64		rows;			/* that it has aggregated */
	uint32		old_groups;		/* those that it had at the last check */
	uint64		old_hits;		/* the rows for those since then */
	uint32		last_count;		/* of the groups of the round before */
	uint64		rows_to_bypass;
	bool		is_at_end;		/* of the input */

	/* The current batch of groups */
	uint32		first_group;
	uint32		group_count;
};

/* ---- the source ---- */

static uint32
local_next(BatchSource *source, uint32 limit, bool may_stop)
{
	LocalAgg   *self = (LocalAgg *) source;
	uint32		count;

	if (self->table != NULL)
	{
		self->first_group += self->group_count;
		self->group_count = Min(limit, self->table->keys.records.count - self->first_group);
		return self->group_count;
	}
	if (self->rows_to_bypass == 0)
		return 0;
	count = self->agg->input->next(self->agg->input, limit, may_stop);
	self->rows_to_bypass -= Min(count, self->rows_to_bypass);
	self->is_at_end = count == 0;
	return count;
}

static uint8 **
find_states(const LocalAgg *self, const uint32 *ids, uint32 count)
{
	const RecordArray records = self->table->keys.records;
	uint8	  **states = palloc(count * sizeof *states);

	for (uint32 i = 0; i < count; i++)
		states[i] = record_state(&records, ids[i]);
	return states;
}

static WordColumn
fetch_state(const LocalAgg *self, int column, const uint32 *ids, uint32 count)
{
	foreach_ptr(const AggInput, input, self->agg->inputs)
	{
		if (input->transfer != NULL &&
			column < input->state_column + list_length(input->transfer->types))
			return state_transfer_export(input->transfer, column - input->state_column,
										 find_states(self, ids, count), count, self->values);
	}
	pg_unreachable();
}

static WordColumn
local_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count,
			BatchAttempt *attempt)
{
	LocalAgg   *self = (LocalAgg *) source;
	uint32	   *ids;

	if (self->table == NULL)
		return self->agg->input->fetch(self->agg->input, column, rows, count, attempt);
	ids = palloc(count * sizeof *ids);
	for (uint32 i = 0; i < count; i++)
		ids[i] = self->first_group + rows[i];
	if (column >= self->agg->input_width)
		return fetch_state(self, column, ids, count);
	if (self->positions[column] < 0)
		return word_null_column();
	return record_array_column(lake_current_arena(), &self->table->keys.records,
							   self->positions[column], ids, count);
}

BatchSource *
agg_local_source(LocalAgg *local)
{
	return &local->source;
}

/* ---- rounds ---- */

static uint32
count_below(const uint32 *ids, uint32 count, uint32 limit)
{
	uint32		found = 0;

	for (uint32 i = 0; i < count; i++)
		found += ids[i] < limit;
	return found;
}

/* Accumulates the arguments of count rows in the groups that ids has for them. */
static void
add_rows(LocalAgg *self, const uint32 *ids, const Arguments *arguments, uint32 count)
{
	LakeArena  *arena = lake_current_arena();
	uint8	  **all_states = self->agg->extended_width == self->agg->input_width ? NULL :
		find_states(self, ids, count);

	for (int i = 0; i < list_length(self->agg->inputs); i++)
	{
		const Arguments *passed = &arguments[i];
		uint8	  **states = all_states;

		if (passed->count == 0)
			continue;
		if (passed->count < count)
			states = find_states(self, word_select_rows(arena, ids, passed->positions,
														passed->count), passed->count);
		agg_input_accumulate(self->agg, list_nth(self->agg->inputs, i), passed, states, false,
							 self->values);
	}
	self->rows += count;
	if (self->old_groups > 0)
		self->old_hits += count_below(ids, count, self->old_groups);
}

/*
 * Aggregates the reader's slice, unless the table has no room for all of its groups.  The next
 * round then reads the slice again, so any groups that this one has created for it do no harm.
 */
static void
add_slice(LocalAgg *self, const WordColumn *columns, const Arguments *arguments)
{
	BatchReader *reader = &self->agg->reader;
	const uint32 *ids = group_table_lookup(self->table, lake_current_arena(), columns,
										   reader->count, 0);

	if (self->table->is_full && count_below(ids, reader->count, RECORD_NONE) < reader->count)
	{
		/* A slice that is too large for an empty table must shrink. */
		if (self->rows == 0)
			batch_memory_shorten(reader->memory, reader->count);
		return;
	}
	add_rows(self, ids, arguments, reader->count);
	(void) batch_reader_end(reader);
}

/* Tries to aggregate the next rows of the input. */
static void
consume_batch(LocalAgg *self)
{
	VectorAgg  *agg = self->agg;
	BatchReader *reader = &agg->reader;
	MemoryContext caller = batch_memory_begin(reader->memory);
	uint32		count = batch_reader_begin(reader, agg->input, false);
	WordColumn *known = palloc0_array(WordColumn, agg->input_width);
	WordColumn *columns = palloc_array(WordColumn, self->column_count);

	self->is_at_end = count == 0;
	for (int i = 0; i < self->column_count && count > 0 && !reader->attempt.is_abandoned; i++)
	{
		columns[i] = agg->input->fetch(agg->input, self->columns[i], reader->rows, count,
									   &reader->attempt);
		known[self->columns[i]] = columns[i];
	}
	if (count > 0)
	{
		const Arguments *arguments = agg_input_fetch(agg, agg->input, reader->rows, count, known);

		if (reader->attempt.is_abandoned)
			(void) batch_reader_end(reader);
		else
			add_slice(self, columns, arguments);
	}
	MemoryContextSwitchTo(caller);
}

/* Returns the bytes that the table has, and those that its slots may need for another batch. */
static Size
table_size(const LocalAgg *self)
{
	const RecordArray *records = &self->table->keys.records;

	/* While the table grows, its old slots exist too. */
	return record_array_size(records) + self->values->mem_allocated +
		key_table_slot_bytes(records->count + VECTOR_ROWS) * 3 / 2;
}

/*
 * Aggregates rows until the round or the input ends.
 *
 * How often a row finds one of the old groups, rather than starting a new one, tells what fraction
 * of all groups they are.  The round ends if all would not fit.  If the input is ordered by its
 * keys, no row finds an old group, so the rounds are short and their tables stay in the CPU cache.
 */
static void
fill_table(LocalAgg *self)
{
	const RecordArray *records = &self->table->keys.records;
	Size		limit = get_hash_memory_limit();
	Size		old_size = 0;

	self->old_groups = self->old_hits = 0;
	do
	{
		uint32		new_groups = records->count - self->old_groups;

		if (new_groups >= GROUPS_PER_CHECK)
		{
			double		fraction = (double) self->old_hits / (self->old_hits + new_groups);

			if (old_size > limit * fraction || records->count > RECORD_MAX_COUNT / 2)
				break;
			old_size = table_size(self);
			self->old_groups = records->count;
			self->old_hits = 0;
		}
		consume_batch(self);
	} while (!self->is_at_end && !self->table->is_full && table_size(self) <= limit);
	self->agg->node.peak_memory = Max(self->agg->node.peak_memory,
									  MemoryContextMemAllocated(self->context, true));
}

/* Aggregates some rows, writes their groups, and decides how many rows to bypass. */
static void
run_round(LocalAgg *self)
{
	VectorAgg  *agg = self->agg;
	bool		has_paid;

	self->context = AllocSetContextCreate(agg->run_context, "lake local groups",
										  ALLOCSET_DEFAULT_SIZES);
	self->values = AllocSetContextCreate(self->context, "lake aggregate values",
										 ALLOCSET_DEFAULT_SIZES);
	lake_arena_exempt(lake_arena_of(self->context), SIZE_MAX);
	self->table = group_table_create(lake_arena_of(self->context), self->types, self->column_count,
									 self->key_count, agg->state_size, get_hash_memory_limit());
	key_table_reserve(&self->table->keys, Min(self->last_count, 3 * GROUPS_PER_CHECK));
	self->rows = self->first_group = self->group_count = 0;
	fill_table(self);
	shared_source_write(agg->exchange->shared, agg->exchange->written, true);
	self->last_count = self->table->keys.records.count;
	has_paid = self->rows >= (uint64) self->last_count * MIN_ROWS_PER_GROUP;
	key_table_discard(&self->table->keys);
	self->table = NULL;
	MemoryContextDelete(self->context);

	/*
	 * A bypass begins with a new batch of the input, so this one must be
	 * finished.
	 */
	self->rows_to_bypass = 0;
	if (!has_paid && !self->is_at_end && agg->reader.done == agg->reader.total)
		self->rows_to_bypass = self->rows * BYPASS_FACTOR;
}

void
agg_local_write_input(LocalAgg *local)
{
	Exchange   *exchange = local->agg->exchange;

	local->agg->stage = AGG_STAGE_LOCAL;
	local->is_at_end = !shared_source_begin(exchange->shared);
	while (!local->is_at_end)
	{
		run_round(local);
		shared_source_write(exchange->shared, exchange->written, false);
	}
	exchange_finish_writing(exchange);
}

/* ---- setup ---- */

static uint64_t
image_hash(const WordType *type, Word word)
{
	size_t		size = type->size(type, word);

	return size == 0 ? (uint64) word : hash_xxh3(word_to_pointer(word), size);
}

static bool
image_equal(const WordType *type, Word a, Word b)
{
	size_t		size = type->size(type, a);

	if (size == 0)
		return a == b;
	return size == type->size(type, b) && memcmp(word_to_pointer(a), word_to_pointer(b), size) == 0;
}

/* Returns a type whose values are equal only if they are identical, unlike 1.0 and 1.00. */
static const WordType *
create_image_type(const VectorAgg *agg, int column)
{
	VectorType *type = vector_type_create(vector_node_var(&agg->node, column)->vartype);

	if (!type->by_value)
	{
		type->words.hash = image_hash;
		type->words.equal = image_equal;
	}
	return &type->words;
}

static void
store_column(LocalAgg *self, int column, const WordType *type)
{
	self->positions[column] = self->column_count;
	self->columns[self->column_count] = column;
	self->types[self->column_count++] = type;
}

static void
set_up_columns(LocalAgg *self)
{
	const VectorAgg *agg = self->agg;
	Bitmapset  *distinct = NULL;

	self->columns = palloc_array(int, agg->key_count + agg->input_width);
	self->types = palloc_array(const WordType *, agg->key_count + agg->input_width);
	self->positions = palloc_array(int, agg->input_width);
	for (int i = 0; i < agg->input_width; i++)
		self->positions[i] = -1;
	for (int i = 0; i < agg->key_count; i++)
		store_column(self, agg->stored_columns[i], agg->stored_types[i]);
	foreach_ptr(const AggInput, input, agg->inputs)
	{
		if (input->distinct != NULL)
			distinct = bms_join(distinct, vector_node_references(input->exprs));
	}
	for (int i = -1; (i = bms_next_member(distinct, i)) >= 0;)
		store_column(self, i, create_image_type(agg, i));
	self->key_count = self->column_count;
	for (int i = agg->key_count; i < agg->stored_count; i++)
	{
		if (self->positions[agg->stored_columns[i]] < 0)
			store_column(self, agg->stored_columns[i], agg->stored_types[i]);
	}
}

/* Adds the columns of an input's states to the extended rows. */
static void
set_up_transfer(VectorAgg *agg, AggInput *input, const Aggref *aggref)
{
	input->transfer = state_transfer_create(&input->accumulator, aggref);
	input->state_column = agg->extended_width;
	agg->input_types = repalloc(agg->input_types, sizeof *agg->input_types *
								(agg->extended_width + list_length(input->transfer->types)));
	foreach_ptr(const WordType, type, input->transfer->types)
		agg->input_types[agg->extended_width++] = type;
}

LocalAgg *
agg_local_create(VectorAgg *agg)
{
	int			output_count = list_length(vector_node_exprs(&agg->node));
	LocalAgg   *self;

	for (int i = 0; i < output_count; i++)
	{
		if (!vector_agg_has_partial_states(agg->outputs[i].result.aggref))
			return NULL;
	}

	/*
	 * The inputs are in the order of their first outputs, which fetch_state()
	 * relies on.
	 */
	for (AggOutput *output = agg->outputs; output < agg->outputs + output_count; output++)
	{
		if (output->input->distinct == NULL && output->input->transfer == NULL)
			set_up_transfer(agg, output->input, output->result.aggref);
	}
	self = palloc0(sizeof *self);
	self->source = (BatchSource) {local_next, local_fetch};
	self->agg = agg;
	set_up_columns(self);
	return self;
}
