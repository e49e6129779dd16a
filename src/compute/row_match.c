/*
 * A hash table of unmatched rows, keyed by digest, with linear probing.
 *
 * All rows stored under one digest belong to one set, since rows of different
 * sets would have been paired. They form a linked list in a single slot, so
 * duplicates do not lengthen probe sequences.
 */
#include "compute/row_match.h"

#define FIRST_SLOTS		256		/* a power of two */
#define FIRST_ROWS		128

/* A digest and its list of unmatched rows. */
typedef struct MatchSlot
{
	RowDigest	digest;
	uint32_t	first;			/* first row's index + 1; 0 if the slot is
								 * free */
	int			set;
} MatchSlot;

typedef struct UnmatchedRow
{
	uint64_t	position;
	uint32_t	file;
	uint32_t	next;			/* next row's index + 1; 0 at the end */
} UnmatchedRow;

struct RowMatch
{
	LakeArena  *arena;
	size_t		max_bytes;
	size_t		slot_count;		/* a power of two */
	size_t		used;			/* occupied slots, at most three quarters */
	MatchSlot  *slots;
	uint32_t	row_capacity;
	uint32_t	row_count;		/* high-water mark of the rows array */
	uint32_t	free_row;		/* free list head, as index + 1; 0 if empty */
	UnmatchedRow *rows;
	size_t		next_slot;		/* where row_match_take() resumes */
};

RowMatch *
row_match_create(LakeArena *arena, size_t max_bytes)
{
	RowMatch   *match = lake_alloc(arena, sizeof *match);

	lake_arena_exempt(arena, max_bytes);
	match->arena = arena;
	match->max_bytes = max_bytes;
	match->slot_count = FIRST_SLOTS;
	match->slots = lake_alloc_array(arena, FIRST_SLOTS, sizeof(MatchSlot));
	match->row_capacity = FIRST_ROWS;
	match->rows = lake_alloc_array(arena, FIRST_ROWS, sizeof(UnmatchedRow));
	return match;
}

/*
 * Can "more" bytes be allocated within the limit? The old array counts too,
 * because it exists until it has been copied.
 */
static bool
has_capacity(const RowMatch *match, size_t more)
{
	return match->slot_count * sizeof(MatchSlot) +
		match->row_capacity * sizeof(UnmatchedRow) + more <= match->max_bytes;
}

/* ---- slots ---- */

static size_t
home(const RowMatch *match, const RowDigest *digest)
{
	return (size_t) digest->low & (match->slot_count - 1);
}

/* Returns the digest's slot, or the free slot in which to insert it. */
static MatchSlot *
find_slot(const RowMatch *match, const RowDigest *digest)
{
	size_t		i = home(match, digest);

	while (match->slots[i].first != 0 &&
		   (match->slots[i].digest.low != digest->low ||
			match->slots[i].digest.high != digest->high))
		i = (i + 1) & (match->slot_count - 1);
	return &match->slots[i];
}

static bool
grow_slots(RowMatch *match)
{
	MatchSlot  *old = match->slots;
	size_t		old_count = match->slot_count;

	if (!has_capacity(match, old_count * 2 * sizeof(MatchSlot)))
		return false;
	match->slots = lake_alloc_array(match->arena, old_count * 2,
									sizeof(MatchSlot));
	match->slot_count = old_count * 2;
	for (size_t i = 0; i < old_count; i++)
	{
		if (old[i].first != 0)
			*find_slot(match, &old[i].digest) = old[i];
	}
	lake_free(match->arena, old);
	return true;
}

/* Frees a slot, shifting later entries back to keep probe sequences intact. */
static void
remove_slot(RowMatch *match, MatchSlot *slot)
{
	size_t		mask = match->slot_count - 1;
	size_t		hole = (size_t) (slot - match->slots);
	size_t		i = hole;

	for (;;)
	{
		i = (i + 1) & mask;
		if (match->slots[i].first == 0)
			break;
		if (((i - home(match, &match->slots[i].digest)) & mask) <
			((i - hole) & mask))
			continue;
		match->slots[hole] = match->slots[i];
		hole = i;
	}
	match->slots[hole].first = 0;
	match->used--;
}

/* ---- rows ---- */

/* Allocates a row entry. Returns its index + 1, or 0 at the memory limit. */
static uint32_t
new_row(RowMatch *match)
{
	uint32_t	row = match->free_row;
	size_t		size = match->row_capacity * sizeof(UnmatchedRow);

	if (row != 0)
	{
		match->free_row = match->rows[row - 1].next;
		return row;
	}
	if (match->row_count == match->row_capacity)
	{
		if (match->row_capacity > UINT32_MAX / 2 ||
			!has_capacity(match, size * 2))
			return 0;
		match->rows = lake_realloc(match->arena, match->rows, size, size * 2);
		match->row_capacity *= 2;
	}
	return ++match->row_count;
}

/* Removes the slot's first row, and frees the slot if it becomes empty. */
static MatchRowLocation
take_row(RowMatch *match, MatchSlot *slot)
{
	uint32_t	number = slot->first;
	UnmatchedRow *row = &match->rows[number - 1];
	MatchRowLocation place = {row->file, row->position};

	slot->first = row->next;
	row->next = match->free_row;
	match->free_row = number;
	if (slot->first == 0)
		remove_slot(match, slot);
	return place;
}

MatchResult
row_match_add(RowMatch *match, int set, const RowDigest *digest,
			  const MatchRowLocation *place, MatchRowLocation *partner)
{
	MatchSlot  *slot = find_slot(match, digest);
	uint32_t	number;

	if (slot->first != 0 && slot->set != set)
	{
		*partner = take_row(match, slot);
		return MATCH_FOUND;
	}
	if (slot->first == 0 && match->used >= match->slot_count / 4 * 3)
	{
		if (!grow_slots(match))
			return MATCH_FULL;
		slot = find_slot(match, digest);
	}
	number = new_row(match);
	if (number == 0)
		return MATCH_FULL;
	match->rows[number - 1] = (UnmatchedRow)
	{
		place->position, place->file, slot->first
	};
	match->used += slot->first == 0;
	slot->digest = *digest;
	slot->set = set;
	slot->first = number;
	match->next_slot = 0;
	return MATCH_STORED;
}

bool
row_match_take(RowMatch *match, int *set, RowDigest *digest, MatchRowLocation *place)
{
	MatchSlot  *slot;

	while (match->next_slot < match->slot_count &&
		   match->slots[match->next_slot].first == 0)
		match->next_slot++;
	if (match->next_slot == match->slot_count)
		return false;
	slot = &match->slots[match->next_slot];
	*set = slot->set;
	*digest = slot->digest;
	*place = take_row(match, slot);
	return true;
}
