/*
 * A hash set of byte strings that numbers its keys in insertion order.
 *
 * Callers use the numbers as indexes into their own arrays.  The table uses
 * linear probing, and key data is copied into one buffer.  Keys cannot be
 * removed.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/key_set.h"

#define FIRST_SLOTS		64		/* a power of two */
#define HASH_BLOCK		256		/* rows hashed ahead of their lookup */

/* A slot stores the hash, so most mismatches need no access to key data. */
typedef struct KeySlot
{
	uint32_t	hash;
	uint32_t	number;			/* key number + 1, or 0 if the slot is free */
} KeySlot;

typedef struct KeyEntry
{
	uint32_t	offset;			/* in bytes.data */
	uint32_t	len;
} KeyEntry;

struct KeySet
{
	LakeArena  *arena;
	uint64_t	seed;
	uint32_t	count;
	uint32_t	capacity;		/* allocated length of entries */
	KeyEntry   *entries;
	LakeBuffer	bytes;			/* concatenated key data */
	uint32_t	slot_count;		/* a power of two > count */
	KeySlot    *slots;
};

KeySet *
key_set_create(LakeArena *arena)
{
	KeySet	   *set = lake_alloc(arena, sizeof(KeySet));
	uintptr_t	address = (uintptr_t) set;

	set->arena = arena;
	set->seed = hash_xxh64(&address, sizeof address, 0);
	buffer_init(&set->bytes, arena);
	set->slot_count = FIRST_SLOTS;
	set->slots = lake_alloc_array(arena, FIRST_SLOTS, sizeof(KeySlot));
	return set;
}

LakeBytes
key_set_get(const KeySet *set, uint32_t number)
{
	const KeyEntry *entry = &set->entries[number];

	return (LakeBytes) {entry->len == 0 ? NULL : set->bytes.data + entry->offset, entry->len};
}

uint32_t
key_set_count(const KeySet *set)
{
	return set->count;
}

uint64_t
key_set_size(const KeySet *set)
{
	return set->bytes.capacity + set->capacity * sizeof(KeyEntry) +
		set->slot_count * sizeof(KeySlot);
}

/* Compares keys, avoiding the cost of calling memcmp for common lengths. */
static inline bool
is_equal(const uint8_t *a, const uint8_t *b, size_t len)
{
	if (len >= 8 && len <= 16)
		return bits_load_u64le(a) == bits_load_u64le(b) &&
			bits_load_u64le(a + len - 8) == bits_load_u64le(b + len - 8);
	return len == 0 || memcmp(a, b, len) == 0;
}

/* Returns the slot holding the key, or the free slot where it belongs. */
static inline KeySlot *
find_slot(const KeySet *set, const uint8_t *data, size_t len, uint32_t hash)
{
	uint32_t	mask = set->slot_count - 1;

	for (uint32_t i = hash & mask;; i = (i + 1) & mask)
	{
		KeySlot    *slot = &set->slots[i];
		const KeyEntry *entry;

		if (slot->number == 0)
			return slot;
		if (slot->hash != hash)
			continue;
		entry = &set->entries[slot->number - 1];
		if (entry->len == len &&
			is_equal(set->bytes.data + entry->offset, data, len))
			return slot;
	}
}

static void
grow_slots(KeySet *set)
{
	uint32_t	slot_count = set->slot_count * 2;
	KeySlot    *slots = lake_alloc_array(set->arena, slot_count,
										 sizeof(KeySlot));

	for (uint32_t i = 0; i < set->slot_count; i++)
	{
		uint32_t	place = set->slots[i].hash & (slot_count - 1);

		if (set->slots[i].number == 0)
			continue;
		while (slots[place].number != 0)
			place = (place + 1) & (slot_count - 1);
		slots[place] = set->slots[i];
	}
	lake_free(set->arena, set->slots);
	set->slots = slots;
	set->slot_count = slot_count;
}

static void
grow_entries(KeySet *set)
{
	uint32_t	capacity = set->capacity == 0 ? FIRST_SLOTS :
		set->capacity * 2;

	set->entries = lake_realloc(set->arena, set->entries,
								set->capacity * sizeof(KeyEntry),
								capacity * sizeof(KeyEntry));
	set->capacity = capacity;
}

static uint32_t
add_hashed(KeySet *set, const uint8_t *data, size_t len, uint32_t hash)
{
	KeySlot    *slot = find_slot(set, data, len, hash);
	KeyEntry   *entry;

	if (slot->number != 0)
		return slot->number - 1;
	if (set->count >= KEY_SET_MAX_KEYS ||
		set->bytes.len + len > KEY_SET_MAX_BYTES)
		lake_throw(LAKE_ERROR_LIMIT,
				   "key set exceeds the limit of %u distinct keys or %zu bytes",
				   KEY_SET_MAX_KEYS, KEY_SET_MAX_BYTES);
	if (set->count == set->capacity)
		grow_entries(set);
	entry = &set->entries[set->count];
	entry->offset = (uint32_t) set->bytes.len;
	entry->len = (uint32_t) len;
	buffer_append(&set->bytes, data, len);
	slot->hash = hash;
	slot->number = ++set->count;
	/* Keep the table at most three quarters full. */
	if (set->count > set->slot_count / 4 * 3)
		grow_slots(set);
	return set->count - 1;
}

uint32_t
key_set_add(KeySet *set, LakeBytes key)
{
	return add_hashed(set, key.data, key.len,
					  key_hash(key.data, key.len, set->seed));
}

uint32_t
key_set_find(const KeySet *set, LakeBytes key)
{
	uint32_t	hash = key_hash(key.data, key.len, set->seed);

	/* For a free slot, 0 - 1 wraps around to KEY_SET_NONE. */
	return find_slot(set, key.data, key.len, hash)->number - 1;
}

/*
 * Hashes a block of keys and prefetches their slots.  The table is often
 * larger than the CPU caches, so this overlaps the cache misses.
 */
static void
hash_rows(const KeySet *set, const KeyRows *rows, uint32_t first,
		  uint32_t count, uint32_t *hashes)
{
	for (uint32_t i = 0; i < count; i++)
	{
		uint32_t	start = rows->starts[first + i];

		hashes[i] = key_hash(rows->data + start,
							 rows->starts[first + i + 1] - start, set->seed);
		__builtin_prefetch(&set->slots[hashes[i] & (set->slot_count - 1)]);
	}
}

static uint32_t
block_size(const KeyRows *rows, uint32_t first)
{
	return rows->count - first < HASH_BLOCK ? rows->count - first : HASH_BLOCK;
}

void
key_set_add_rows(KeySet *set, const KeyRows *rows, uint32_t *numbers)
{
	uint32_t	hashes[HASH_BLOCK];

	for (uint32_t first = 0; first < rows->count; first += HASH_BLOCK)
	{
		uint32_t	count = block_size(rows, first);
		const uint32_t *starts = rows->starts + first;

		hash_rows(set, rows, first, count, hashes);
		for (uint32_t i = 0; i < count; i++)
			numbers[first + i] = add_hashed(set, rows->data + starts[i],
											starts[i + 1] - starts[i],
											hashes[i]);
	}
}

void
key_set_find_rows(const KeySet *set, const KeyRows *rows, uint32_t *numbers)
{
	uint32_t	hashes[HASH_BLOCK];

	for (uint32_t first = 0; first < rows->count; first += HASH_BLOCK)
	{
		uint32_t	count = block_size(rows, first);
		const uint32_t *starts = rows->starts + first;

		hash_rows(set, rows, first, count, hashes);
		for (uint32_t i = 0; i < count; i++)
			numbers[first + i] = find_slot(set, rows->data + starts[i],
										   starts[i + 1] - starts[i],
										   hashes[i])->number - 1;
	}
}
