/*
 * Aggregates that need all values of a group at once, or in some order.
 *
 * In general, the rows are sorted by group number and by the aggregate's own keys, and
 * the groups are then finished one after the other.  Two shortcuts apply while their
 * memory lasts.  Percentiles of numbers keep an array for each group, and select from
 * it.  mode() and DISTINCT count equal rows in a hash table, and sort only one of them.
 *
 * A sorted row has the group number, the arguments, and a last column with the number of
 * rows that it stands for or, if the aggregate has no order, its position in the input.
 */
#include "postgres.h"

#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/memutils.h"

#include "kernel/group_table.h"
#include "kernel/rank_select.h"
#include "kernel/sort/column_buffer.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/agg/collector.h"
#include "pg/vector/agg/percentile.h"
#include "pg/vector/agg/transition.h"
#include "pg/vector/sort/sort_node.h"
#include "runtime/temp_file.h"

/* The collectors of a node share this much beyond hash memory, and twice that for arrays. */
#define RESERVE_BYTES ((Size) 8 << 20)

/* The state of a group for percentiles */
typedef struct GroupValues
{
	uint64		count;
	uint64		capacity;
	Word	   *codes;			/* see encode(); unused once the rows are
								 * sorted */
} GroupValues;

/* The state of a group for an output */
typedef struct GroupResult
{
	Word		value;			/* or its offset in the file */
	uint32		file_size;		/* 0 if it is in memory */
	bool		is_set;			/* false if the group has no rows */
	bool		is_null;
} GroupResult;

typedef struct Output
{
	VectorType *type;
	Size		offset;			/* of its GroupResult */
} Output;

struct Collector
{
	const Aggref *aggref;
	CollectKind kind;
	Size		offset;			/* of its GroupValues */
	List	   *outputs;
	Percentiles percentiles;
	Transition *transition;
	SpillCounters *spilled;
	int			arg_count;
	int			width;			/* of the sorted rows */
	const WordType **types;
	OrderKey   *keys;			/* the first is the group number */
	int			key_count;
	bool		merges;			/* are equal rows merged? */

	/* The following last from collector_begin() on. */
	const RecordArray *groups;
	MemoryContext context;
	Size		memory;
	Size		slack;
	MemoryContext shortcut;		/* has the arrays or the table; NULL if none */
	GroupTable *counts;			/* NULL if there is no such table */
	Word		decimal_tag;	/* of all values in the arrays; 0 at first */
	int64		added;			/* rows */
	WordSort   *sorter;
	MemoryContext results;
	LakeTempFile *file;			/* for the results that do not fit */
	uint64		file_size;

	/* The group that is being finished */
	uint32		group;			/* RECORD_NONE if none */
	MemoryContext group_context;
	AggregateState state;		/* for mode(), the best value and its count */
	uint64		position;		/* rows so far; for mode(), of this value */
	int			next_rank;
};

static inline void *
state_of(const Collector *self, uint32 group, Size offset)
{
	return (char *) record_state(self->groups, group) + offset;
}

/* ---- setup ---- */

/* A constant argument outlives the rows, so it is neither copied nor compared. */
static void
set_up_columns(Collector *self, List *order)
{
	List	   *args = self->aggref->args;

	self->arg_count = list_length(args);
	self->width = 1 + self->arg_count + (self->kind == COLLECT_MODE || order == NIL);
	self->types = palloc(sizeof *self->types * self->width);
	self->keys = palloc0(sizeof *self->keys * (list_length(order) + 2));
	for (int i = 0; i < self->width; i++)
	{
		Node	   *arg = i == 0 || i > self->arg_count ? NULL :
			(Node *) list_nth_node(TargetEntry, args, i - 1)->expr;

		self->types[i] = arg == NULL || IsA(arg, Const) ? &word_type_plain :
			&vector_type_create(exprType(arg))->words;
	}
	order_key_init(&self->keys[self->key_count++], 0, INT8OID, Int8LessOperator, InvalidOid, false);
	if (order == NIL)
		order_key_init(&self->keys[self->key_count++], self->width - 1, INT8OID, Int8LessOperator,
					   InvalidOid, false);
	foreach_ptr(SortGroupClause, clause, order)
	{
		const TargetEntry *entry = get_sortgroupclause_tle(clause, args);
		Node	   *arg = (Node *) entry->expr;

		if (IsA(arg, Const) && self->kind == COLLECT_TRANSITION)
			continue;
		order_key_init(&self->keys[self->key_count++], entry->resno, exprType(arg), clause->sortop,
					   exprCollation(arg), clause->nulls_first);
		if (self->merges)
			self->types[entry->resno] =
				&vector_type_create_key(exprType(arg), clause->eqop, exprCollation(arg))->words;
	}
}

Collector *
collector_create(const Aggref *aggref, Size *state_size, SpillCounters *spilled)
{
	Collector  *self = palloc0(sizeof *self);

	self->aggref = aggref;
	self->kind = vector_collect_kind(aggref);
	self->merges = self->kind == COLLECT_MODE || aggref->aggdistinct != NIL;
	self->spilled = spilled;
	self->offset = *state_size;
	if (self->kind == COLLECT_PERCENTILE)
		*state_size += sizeof(GroupValues);
	else if (self->kind == COLLECT_TRANSITION)
		self->transition = transition_create(aggref, false);
	set_up_columns(self, aggref->aggdistinct != NIL ? aggref->aggdistinct : aggref->aggorder);
	return self;
}

bool
collector_can_share(const Collector *self, const Aggref *aggref)
{
	return self->kind == COLLECT_PERCENTILE && vector_collect_kind(aggref) == COLLECT_PERCENTILE &&
		equal(self->aggref->aggorder, aggref->aggorder);
}

int
collector_add_output(Collector *self, const Aggref *aggref, Size *state_size)
{
	Output	   *output = palloc(sizeof *output);

	*output = (Output) {vector_type_create(aggref->aggtype), *state_size};
	*state_size += sizeof(GroupResult);
	self->outputs = lappend(self->outputs, output);
	if (self->kind == COLLECT_PERCENTILE)
		percentiles_add(&self->percentiles, aggref);
	return list_length(self->outputs) - 1;
}

void
collector_begin(Collector *self, const RecordArray *groups, MemoryContext context, Size memory,
				int sharers)
{
	OrderKind	kind = self->keys[1].kind;

	self->groups = groups;
	self->context = context;
	self->slack = RESERVE_BYTES / sharers;
	self->memory = memory += self->slack;
	self->shortcut = NULL;
	self->counts = NULL;
	self->decimal_tag = 0;
	self->file = NULL;
	self->file_size = 0;
	self->group = RECORD_NONE;
	self->results = AllocSetContextCreate(context, "lake collected results",
										  ALLOCSET_DEFAULT_SIZES);
	self->group_context = AllocSetContextCreate(context, "lake group", ALLOCSET_DEFAULT_SIZES);

	/*
	 * The last third of the memory is for the counts, and then for the
	 * results.
	 */
	self->sorter = word_sort_create(context, self->types, self->width, self->keys, self->key_count,
									memory / 3 * 2);
	if (self->merges || (self->kind == COLLECT_PERCENTILE &&
						 (kind == ORDER_INTEGER || kind == ORDER_DOUBLE || kind == ORDER_DECIMAL)))
		self->shortcut = AllocSetContextCreate(context, "lake collected values",
											   ALLOCSET_DEFAULT_MINSIZE, ALLOCSET_DEFAULT_INITSIZE,
											   1024 * 1024);
	if (self->merges)
		self->counts = group_table_create(lake_arena_of(self->shortcut), self->types,
										  1 + self->arg_count, 1 + self->arg_count, sizeof(int64),
										  memory / 3);
}

/* ---- collecting rows ---- */

/* Reverses the order of negative doubles as integers.  This is its own inverse. */
static inline Word
mirror_double(const OrderKey *key, Word word)
{
	return key->kind == ORDER_DOUBLE && word < 0 ? word ^ PG_INT64_MAX : word;
}

/* Returns an integer that sorts like a number.  A NaN can have either sign. */
static inline Word
encode(const OrderKey *key, Word word)
{
	if (key->kind == ORDER_DOUBLE && isnan(word_to_double(word)))
		word &= PG_INT64_MAX;
	return mirror_double(key, word) ^ -(Word) key->support.ssup_reverse;
}

static inline Word
decode(const OrderKey *key, Word code)
{
	return mirror_double(key, code ^ -(Word) key->support.ssup_reverse);
}

static void
end_shortcut(Collector *self)
{
	MemoryContextDelete(self->shortcut);
	self->shortcut = NULL;
	self->counts = NULL;
}

static void
move_arrays_to_sorter(Collector *self)
{
	Word	   *words = palloc(2 * VECTOR_ROWS * sizeof *words);
	WordColumn	columns[] = {{words, NULL, GENERATION_PERMANENT},
	{words + VECTOR_ROWS, NULL, GENERATION_PERMANENT}};
	uint32		count = 0;

	for (uint32 group = 0; group < self->groups->count; group++)
	{
		const GroupValues *values = state_of(self, group, self->offset);

		for (uint64 i = 0; i < values->count; i++)
		{
			words[count] = group;
			words[VECTOR_ROWS + count] = decode(&self->keys[1], values->codes[i]);
			if ((count = (count + 1) % VECTOR_ROWS) == 0)
				word_sort_add(self->sorter, columns, VECTOR_ROWS);
		}
	}
	word_sort_add(self->sorter, columns, count);
	end_shortcut(self);
}

/* Decimals sort like their words only if all are packed with the same scale. */
static bool
fits_arrays(Collector *self, const Word *words, uint32 count)
{
	for (uint32 i = 0; i < count && self->keys[1].kind == ORDER_DECIMAL; i++)
	{
		if (self->decimal_tag == 0)
			self->decimal_tag = (words[i] & PACKED_TAG_MASK) | 1;
		if ((words[i] & PACKED_TAG_MASK) != self->decimal_tag)
			return false;
	}
	return self->shortcut->mem_allocated < self->memory + self->slack;
}

static void
add_percentile_rows(Collector *self, const WordColumn *columns, uint32 count)
{
	const OrderKey key = self->keys[1];

	if (self->shortcut != NULL && !fits_arrays(self, columns[1].values, count))
		move_arrays_to_sorter(self);
	if (self->shortcut == NULL)
		word_sort_add(self->sorter, columns, count);
	for (uint32 i = 0; i < count; i++)
	{
		GroupValues *values = state_of(self, columns[0].values[i], self->offset);

		if (self->shortcut != NULL && values->count == values->capacity)
		{
			Size		size;

			values->capacity += Min(Max(values->count, 4), values->count / 4 + 1024);
			size = values->capacity * sizeof(Word);
			values->codes = values->count == 0 ? MemoryContextAlloc(self->shortcut, size) :
				repalloc_huge(values->codes, size);
		}
		if (self->shortcut != NULL)
			values->codes[values->count] = encode(&key, columns[1].values[i]);
		values->count++;
	}
}

/* Counts rows in the table.  Returns those for which it has no room, and their count. */
static const uint32 *
count_rows(Collector *self, const WordColumn *columns, uint32 *count)
{
	const uint32 *ids = group_table_lookup(self->counts, lake_current_arena(), columns, *count, 0);
	uint32	   *absent = palloc(*count * sizeof *absent);
	uint32		length = 0;

	for (uint32 i = 0; i < *count; i++)
	{
		if (ids[i] == RECORD_NONE)
			absent[length++] = i;
		else
			++*(int64 *) record_state(&self->counts->keys.records, ids[i]);
	}
	*count = length;
	return absent;
}

void
collector_add(Collector *self, const uint32 *ids, const WordColumn *args, uint32 count)
{
	LakeArena  *arena = lake_current_arena();
	WordColumn *columns = palloc(sizeof *columns * (self->arg_count + 2));
	Word	   *groups = word_alloc(arena, count);
	Word	   *last = word_alloc(arena, count);
	const uint32 *rows;

	for (uint32 i = 0; i < count; i++)
	{
		groups[i] = ids[i];
		last[i] = self->merges ? 1 : self->added + i;
	}
	self->added += count;
	columns[0] = (WordColumn) {groups, NULL, GENERATION_PERMANENT};
	memcpy(columns + 1, args, sizeof *args * self->arg_count);
	columns[self->arg_count + 1] = (WordColumn) {last, NULL, GENERATION_PERMANENT};
	/* Ordered-set aggregates ignore NULLs. */
	rows = word_rows_without_nulls(arena, args, self->kind != COLLECT_TRANSITION, &count);
	columns = word_select_all(arena, columns, self->width, rows, count);
	if (self->merges && count > 0)
	{
		rows = count_rows(self, columns, &count);
		columns = word_select_all(arena, columns, self->width, rows, count);
	}
	if (self->kind == COLLECT_PERCENTILE)
		add_percentile_rows(self, columns, count);
	else
		word_sort_add(self->sorter, columns, count);
}

static void
move_counts_to_sorter(Collector *self)
{
	const RecordArray *records = &self->counts->keys.records;
	MemoryContext caller = MemoryContextSwitchTo(self->group_context);

	for (uint32 first = 0, count; first < records->count; first += count)
	{
		LakeArena  *arena = lake_current_arena();
		WordColumn *columns = palloc(sizeof *columns * (records->column_count + 1));
		Word	   *weights = word_alloc(arena, VECTOR_ROWS);

		count = Min(records->count - first, VECTOR_ROWS);
		memcpy(columns, record_array_range(arena, records, records->column_count, first, count),
			   sizeof *columns * records->column_count);
		for (uint32 i = 0; i < count; i++)
			weights[i] = *(const int64 *) record_state(records, first + i);
		columns[records->column_count] = (WordColumn) {weights, NULL, GENERATION_PERMANENT};
		word_sort_add(self->sorter, columns, count);
		MemoryContextReset(self->group_context);
	}
	MemoryContextSwitchTo(caller);
	end_shortcut(self);
}

/* ---- finishing groups ---- */

static void
store_result(Collector *self, const Output *output, Datum datum, bool is_null)
{
	GroupResult *result = state_of(self, self->group, output->offset);
	Word		word = is_null ? 0 : vector_type_word(output->type, datum, CurrentMemoryContext);
	Size		size = is_null ? 0 : vector_type_size(output->type, word);

	*result = (GroupResult) {word, 0, true, is_null};
	if (size == 0)
		return;
	if (self->results->mem_allocated + size < self->memory / 3)
	{
		result->value = word_from_pointer(memcpy(MemoryContextAlloc(self->results, size),
												 word_to_pointer(word), size));
		return;
	}
	if (self->file == NULL)
		self->file = lake_temp_create(lake_arena_of(self->results));
	lake_temp_write(self->file, self->file_size, word_to_pointer(word), size);
	*result = (GroupResult) {self->file_size, size, true};
	self->file_size += size;
	self->spilled->bytes += size;
}

/* Stores the results of the current group, if there is one, and begins another. */
static void
switch_group(Collector *self, uint32 group)
{
	MemoryContext caller = MemoryContextSwitchTo(self->group_context);

	for (int i = 0; i < list_length(self->outputs) && self->group != RECORD_NONE; i++)
	{
		bool		is_null = false;
		Datum		result = self->kind == COLLECT_PERCENTILE ?
			percentiles_result(&self->percentiles, i, self->keys[1].type) :
			self->kind == COLLECT_MODE ? vector_type_datum(self->keys[1].type, self->state.value) :
			transition_finish(self->transition, &self->state, self->group_context, &is_null);

		store_result(self, list_nth(self->outputs, i), result, is_null);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(self->group_context);
	CHECK_FOR_INTERRUPTS();
	self->group = group;
	self->state = (AggregateState) {0};
	self->position = self->next_rank = 0;
	if (self->kind == COLLECT_PERCENTILE && group != RECORD_NONE)
		percentiles_begin(&self->percentiles,
						  ((const GroupValues *) state_of(self, group, self->offset))->count);
}

static void
select_from_arrays(Collector *self)
{
	Percentiles *wanted = &self->percentiles;

	for (uint32 group = 0; group < self->groups->count; group++)
	{
		GroupValues *values = state_of(self, group, self->offset);

		if (values->count == 0)
			continue;
		switch_group(self, group);
		rank_select(values->codes, values->count, wanted->ranks, wanted->rank_count);
		for (int i = 0; i < wanted->rank_count; i++)
			wanted->values[i] = decode(&self->keys[1], values->codes[wanted->ranks[i]]);
	}
	end_shortcut(self);
}

/* Returns a value of the first key that lasts as long as the current group. */
static Word
keep_value(const Collector *self, Word word)
{
	return !vector_type_is_pointer(self->keys[1].type, word) ? word :
		vector_type_word(self->keys[1].type, (Datum) word, self->group_context);
}

static void
advance_state(Collector *self, const WordColumn *columns, uint32 row)
{
	WordColumn	args[FUNC_MAX_ARGS];
	uint8	   *state = (uint8 *) &self->state;

	for (int i = 0; i < list_length(self->aggref->aggargtypes); i++)
		args[i] = word_column_from(columns[i], row);
	transition_advance(self->transition, &(AccumulateRows) {&state, .count = 1}, args,
					   self->group_context);
}

/* Processes a sorted row.  is_repeated tells that it is to be merged with the one before. */
static void
consume_row(Collector *self, const WordColumn *columns, uint32 row, bool is_repeated)
{
	Percentiles *wanted = &self->percentiles;

	if (columns[0].values[row] != self->group)
		switch_group(self, columns[0].values[row]);
	if (self->kind == COLLECT_PERCENTILE)
	{
		while (self->next_rank < wanted->rank_count &&
			   wanted->ranks[self->next_rank] == self->position)
			wanted->values[self->next_rank++] = keep_value(self, columns[1].values[row]);
		self->position++;
	}
	else if (self->kind == COLLECT_MODE)
	{
		self->position = (is_repeated ? self->position : 0) + columns[2].values[row];
		if (self->position <= self->state.count)
			return;
		MemoryContextReset(self->group_context);
		self->state = (AggregateState) {self->position, keep_value(self, columns[1].values[row])};
	}
	else if (!is_repeated)
		advance_state(self, columns + 1, row);
}

static void
consume_sorted_rows(Collector *self)
{
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(self->context, "lake rows",
																	   ALLOCSET_SMALL_SIZES));
	BatchSource *source = word_sort_finish(self->sorter, self->spilled);
	BatchMemory memory;
	BatchReader reader = {&memory};
	ColumnBuffer last;			/* the row before the batch */
	const WordColumn *columns;

	batch_memory_init(&memory);
	column_buffer_init(&last, lake_current_arena(), self->types, self->width);
	while ((columns = batch_reader_columns(&reader, source, false, self->width, NULL)) != NULL)
	{
		MemoryContextSwitchTo(memory.context);
		for (uint32 i = 0; i < reader.count; i++)
			consume_row(self, columns, i, self->merges && i + last.count > 0 &&
						order_keys_compare(self->keys, self->key_count, columns, i,
										   i > 0 ? columns : last.columns, i - (i > 0)) == 0);
		column_buffer_clear(&last);
		column_buffer_add(&last, columns, reader.count - 1, self->merges);
		MemoryContextSwitchTo(memory.parent);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(memory.parent);
}

void
collector_finish(Collector *self)
{
	if (self->counts != NULL)
		move_counts_to_sorter(self);
	if (self->shortcut != NULL)
		select_from_arrays(self);
	else
		consume_sorted_rows(self);
	switch_group(self, RECORD_NONE);
}

WordColumn
collector_fetch(Collector *self, int index, uint32 first, const uint32 *rows, uint32 count,
				BatchAttempt *attempt)
{
	const Output *output = list_nth(self->outputs, index);
	Word	   *values = palloc0(count * sizeof *values);
	bool	   *nulls = palloc(count);

	for (uint32 i = 0; i < count; i++)
	{
		const GroupResult *result = state_of(self, first + rows[i], output->offset);

		batch_attempt_charge(attempt, result->file_size);
		nulls[i] = !result->is_set || result->is_null || attempt->is_abandoned;
		if (!nulls[i] && result->file_size > 0)
		{
			values[i] = word_from_pointer(palloc(result->file_size));
			lake_temp_read(self->file, result->value, word_to_pointer(values[i]),
						   result->file_size);
		}
		else if (!nulls[i])
			values[i] = result->value;
		else if (!result->is_set && self->kind == COLLECT_TRANSITION)
		{
			Datum		empty = transition_finish(self->transition, &(AggregateState) {0},
												  CurrentMemoryContext, &nulls[i]);

			values[i] = nulls[i] ? 0 : vector_type_word(output->type, empty, NULL);
		}
	}
	return (WordColumn) {values, nulls, output->type->by_value ? GENERATION_PERMANENT :
						 GENERATION_NONE};
}
