/*
 * Discarding the rows that cannot be among the first N of their group.
 *
 * Each group remembers the N best codes that it has seen, and rejects a row whose code is
 * worse than all of them.  Ties are kept, so different values can share a code.
 */
#include "postgres.h"

#include "kernel/group_table.h"
#include "kernel/sort/radix_sort.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/decimal_rows.h"
#include "pg/vector/sort/group_bound.h"

/* Doubles represent the integers up to 2^53, and the powers of ten up to this, exactly. */
#define MAX_EXACT_SCALE 22

#define PREFETCH_ROWS 16

struct GroupBound
{
	const OrderKey *key;
	int			bound;
	bool		is_dense;
	double		powers[MAX_EXACT_SCALE + 1];

	/*
	 * A group's state has N scores in ascending order, initially zeros.  A
	 * score is greater for a row that sorts earlier.
	 */
	GroupTable *groups;
};

GroupBound *
group_bound_create(const OrderKey *keys, const WordType *const *types, int group_count, int bound,
				   bool is_dense, Size memory)
{
	GroupBound *self = palloc(sizeof *self);

	*self = (GroupBound) {&keys[group_count], bound, is_dense, {1}};
	for (int i = 1; i <= MAX_EXACT_SCALE; i++)
		self->powers[i] = self->powers[i - 1] * 10;
	self->groups = group_table_create(lake_current_arena(), types, group_count, group_count,
									  bound * sizeof(uint64), memory);
	if (group_count == 0)
		record_array_add(&self->groups->keys.records, NULL, 0);
	return self;
}

WordColumn
group_bound_lookup(GroupBound *bound, const WordColumn *keys, uint32 count)
{
	Word	   *groups = palloc0(count * sizeof *groups);

	if (bound->groups->keys.key_count > 0)
	{
		const uint32 *ids = group_table_lookup(bound->groups, lake_current_arena(), keys, count, 0);

		for (uint32 i = 0; i < count; i++)
			groups[i] = ids[i];
	}
	return (WordColumn) {groups, NULL, GENERATION_PERMANENT};
}

bool
group_bound_is_complete(const GroupBound *bound)
{
	return !bound->groups->is_full;
}

/*
 * Computes the score of a row, or returns false.  A decimal is rounded to the nearest
 * double, which preserves the order of values with different scales.
 */
static inline bool
find_score(const GroupBound *bound, const WordColumn *column, uint32 row, uint64 *score)
{
	const OrderKey *key = bound->key;
	Word		word = column->values[row];
	uint64		code;
	WideDecimal wide;
	double		nearest;

	if (word_is_null(column, row))
	{
		*score = key->support.ssup_nulls_first ? PG_UINT64_MAX : 0;
		return true;
	}
	if (key->kind != ORDER_DECIMAL)
		code = order_code(key->kind, word);
	else if (packed_is_valid(word) && packed_scale(word) <= MAX_EXACT_SCALE &&
			 llabs(packed_value(word)) <= INT64CONST(1) << 53)
		code = order_code_of_double(packed_value(word) / bound->powers[packed_scale(word)]);
	else if (decimal_from_word(word, &wide) && wide_to_double(&wide, &nearest))
		code = order_code_of_double(nearest);
	else
		return false;
	*score = key->support.ssup_reverse ? code : ~code;
	return true;
}

uint32
group_bound_filter(const GroupBound *bound, const WordColumn *groups, const WordColumn *key,
				   uint32 count, uint32 *rows)
{
	const RecordArray records = bound->groups->keys.records;
	uint32		found = 0;

	for (uint32 i = 0; i < count; i++)
	{
		uint64		score;

		if (i + PREFETCH_ROWS < count && groups->values[i + PREFETCH_ROWS] != RECORD_NONE)
			__builtin_prefetch(record_state(&records, groups->values[i + PREFETCH_ROWS]));
		rows[found] = i;
		found += groups->values[i] == RECORD_NONE || !find_score(bound, key, i, &score) ||
			score >= *(uint64 *) record_state(&records, groups->values[i]);
		radix_poll(i);
	}
	return found;
}

void
group_bound_add(GroupBound *bound, const WordColumn *groups, const WordColumn *key, uint32 count)
{
	const RecordArray records = bound->groups->keys.records;

	for (uint32 i = 0; i < count; i++)
	{
		uint64	   *scores;
		uint64		score;
		int			worse = 0;

		if (groups->values[i] == RECORD_NONE || !find_score(bound, key, i, &score))
			continue;
		scores = record_state(&records, groups->values[i]);
		while (worse < bound->bound && scores[worse] < score)
			worse++;
		if (worse == 0 || (bound->is_dense && worse < bound->bound && scores[worse] == score))
			continue;
		for (int j = 1; j < worse; j++)
			scores[j - 1] = scores[j];
		scores[worse - 1] = score;
	}
}
