/*
 * Keys whose rows a reader leaves out, like an equality delete that applies to every file.
 *
 * Few rows have such a key, and encoding each row's key for an exact lookup would take longer
 * than the rest of a scan.  So the keys' range excludes row groups, and a Bloom filter rows.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/key_set.h"
#include "data/read/delete_keys.h"
#include "data/read/hidden_keys.h"
#include "types/batch.h"

/* With two bits set for each key, the filter passes less than 1% of the other rows. */
#define KEYS_PER_WORD	2
#define MULTIPLIER		UINT64_C(0x9e3779b97f4a7c15)

typedef struct HiddenSet
{
	LakeArena  *arena;
	DeleteKeys *keys;
	LakeBuffer	key_hashes;		/* a uint64_t for each key */
	LakeValue  *bounds;			/* each field's least and greatest value */
	bool		has_null;

	/* Set by hidden_keys_finish() */
	KeyProbe   *probe;
	uint64_t	word_count;
	uint64_t   *words;

	/* Working space for one batch */
	LakeVector *candidates;		/* the keys that have passed the filter */
	uint64_t	hashes[BATCH_MAX_ROWS];
	uint32_t	rows[BATCH_MAX_ROWS];
} HiddenSet;

HiddenKeys *
hidden_keys_create(LakeArena *arena, const LakeField *const *fields, int count)
{
	HiddenKeys *hidden = lake_alloc(arena, sizeof *hidden);
	HiddenSet  *set = lake_alloc(arena, sizeof *set);

	*hidden = (HiddenKeys) {.field_count = count, .fields = fields, .set = set};
	set->arena = arena;
	set->keys = delete_keys_create(arena, count);
	buffer_init(&set->key_hashes, arena);
	set->bounds = lake_alloc_array(arena, 2 * (size_t) count, sizeof *set->bounds);
	set->candidates = lake_alloc_array(arena, (size_t) count, sizeof *set->candidates);
	for (int i = 0; i < count; i++)
	{
		LakeVector *part = &set->candidates[i];

		part->layout = lake_type_layout(fields[i]->type);
		part->nulls = lake_alloc(arena, BATCH_MAX_ROWS);
		part->values = lake_alloc_array(arena, BATCH_MAX_ROWS, vector_layout_width(part->layout));
	}
	return hidden;
}

/* Inlined for each layout.  Floats are ignored, because equal NaNs can have different bits. */
static inline __attribute__((always_inline))
void
hash_part(LakeVector part, VectorLayout layout, const uint32_t *rows, uint32_t count,
		  uint64_t *hashes)
{
	const uint8_t *values = part.dict != NULL ? part.dict->values : part.values;

	for (uint32_t i = 0; i < count; i++)
	{
		size_t		index = part.dict != NULL ? part.codes[rows[i]] : rows[i];
		const uint8_t *slot;
		uint64_t	word;

		if (vector_is_null(&part, rows[i]))
			continue;
		slot = values + vector_layout_width(layout) * index;
		if (layout == VECTOR_BYTES)
			word = key_hash(((const LakeBytes *) slot)->data, ((const LakeBytes *) slot)->len, 0);
		else
			word = layout == VECTOR_I32 ? bits_load_u32le(slot) : bits_load_u64le(slot);
		hashes[i] = key_hash_mix(hashes[i] ^ word, MULTIPLIER);
	}
}

/* Sets set->hashes for the listed rows. */
static void
hash_rows(const HiddenKeys *hidden, const LakeVector *parts, const uint32_t *rows, uint32_t count)
{
	uint64_t   *hashes = memset(hidden->set->hashes, 0, count * sizeof *hashes);

	for (int i = 0; i < hidden->field_count; i++)
	{
		if (parts[i].layout == VECTOR_I32)
			hash_part(parts[i], VECTOR_I32, rows, count, hashes);
		else if (parts[i].layout == VECTOR_I64)
			hash_part(parts[i], VECTOR_I64, rows, count, hashes);
		else if (parts[i].layout == VECTOR_I128)
			hash_part(parts[i], VECTOR_I128, rows, count, hashes);
		else if (parts[i].layout == VECTOR_BYTES)
			hash_part(parts[i], VECTOR_BYTES, rows, count, hashes);
	}
}

static inline uint64_t
filter_bits(uint64_t hash)
{
	return UINT64_C(1) << (hash & 63) | UINT64_C(1) << (hash >> 6 & 63);
}

static void
extend_bounds(HiddenSet *set, const LakeType *type, const LakeVector *part, uint32_t count,
			  LakeValue *bounds)
{
	for (uint32_t row = 0; row < count; row++)
	{
		LakeValue	value = {0};

		set->has_null |= vector_is_null(part, row);
		if (set->has_null)
			return;
		lake_value_from_slot(type, vector_value(part, row), &value);
		for (int side = 0; side < 2; side++)
		{
			if (set->key_hashes.len + row > 0 &&
				lake_value_compare(type, &value, &bounds[side]) * (side == 0 ? -1 : 1) <= 0)
				continue;
			bounds[side] = value;
			if (lake_type_has_bytes(type) && value.bytes.len > 0)
				bounds[side].bytes.data = memcpy(lake_alloc(set->arena, value.bytes.len),
												 value.bytes.data, value.bytes.len);
		}
	}
}

void
hidden_keys_add(HiddenKeys *hidden, const LakeVector *parts, uint32_t count)
{
	HiddenSet  *set = hidden->set;

	delete_keys_add(set->keys, 0, parts, count);
	for (int i = 0; i < hidden->field_count; i++)
		extend_bounds(set, hidden->fields[i]->type, &parts[i], count, &set->bounds[2 * i]);
	for (uint32_t i = 0; i < count; i++)
		set->rows[i] = i;
	hash_rows(hidden, parts, set->rows, count);
	buffer_append(&set->key_hashes, set->hashes, count * sizeof *set->hashes);
}

uint64_t
hidden_keys_size(const HiddenKeys *hidden)
{
	return delete_keys_size(hidden->set->keys) + hidden->set->key_hashes.capacity;
}

void
hidden_keys_finish(HiddenKeys *hidden)
{
	static const uint8_t applies = true;
	HiddenSet  *set = hidden->set;
	const uint64_t *hashes = (const uint64_t *) set->key_hashes.data;
	size_t		count = set->key_hashes.len / sizeof *hashes;
	int			term_count = 2 * hidden->field_count;
	Predicate **terms = lake_alloc_array(set->arena, (size_t) term_count, sizeof *terms);

	set->probe = key_probe_create(set->arena, set->keys, &applies);
	set->word_count = count / KEYS_PER_WORD + 1;
	set->words = lake_alloc_array(set->arena, set->word_count, sizeof *set->words);
	for (size_t i = 0; i < count; i++)
		set->words[(hashes[i] >> 32) * set->word_count >> 32] |= filter_bits(hashes[i]);
	if (count == 0 || set->has_null)
		return;
	for (int i = 0; i < term_count; i++)
		terms[i] = predicate_leaf(set->arena, i % 2 == 0 ? PREDICATE_GE : PREDICATE_LE,
								  hidden->fields[i / 2], &set->bounds[i], 1);
	hidden->range = predicate_normalize(set->arena,
										predicate_combine(set->arena, PREDICATE_AND, terms,
														  term_count));
}

/* Copies the listed rows of a vector into the arrays of another. */
static void
gather(const LakeVector *from, const uint32_t *rows, uint32_t count, LakeVector *to)
{
	size_t		width = vector_layout_width(to->layout);

	to->count = count;
	for (uint32_t i = 0; i < count; i++)
	{
		((uint8_t *) to->nulls)[i] = vector_is_null(from, rows[i]);
		if (!to->nulls[i])
			memcpy((uint8_t *) to->values + i * width, vector_value(from, rows[i]), width);
	}
}

uint32_t
hidden_keys_drop(const HiddenKeys *hidden, const LakeVector *parts, uint32_t *selection,
				 uint32_t count)
{
	HiddenSet  *set = hidden->set;
	uint8_t		matches[BATCH_MAX_ROWS];
	uint8_t		is_hidden[BATCH_MAX_ROWS] = {0};
	uint32_t	found = 0;
	uint32_t	left = 0;

	hash_rows(hidden, parts, selection, count);
	for (uint32_t i = 0; i < count; i++)
	{
		uint64_t	bits = filter_bits(set->hashes[i]);

		if ((set->words[(set->hashes[i] >> 32) * set->word_count >> 32] & bits) == bits)
			set->rows[found++] = selection[i];
	}
	if (found == 0)
		return count;
	for (int i = 0; i < hidden->field_count; i++)
		gather(&parts[i], set->rows, found, &set->candidates[i]);
	key_probe_mark(set->probe, set->candidates, found, memset(matches, 0, found));
	for (uint32_t i = 0; i < found; i++)
		is_hidden[set->rows[i]] = matches[i];
	for (uint32_t i = 0; i < count; i++)
	{
		selection[left] = selection[i];
		left += is_hidden[selection[i]] == 0;
	}
	return left;
}
