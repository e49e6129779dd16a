/*
 * A hash set of byte strings that numbers its keys in insertion order.
 */
#ifndef LAKE_KEY_SET_H
#define LAKE_KEY_SET_H

#include "base/bits.h"
#include "base/hash.h"
#include "runtime/interrupts.h"

/* Limits on one key set and on key columns; exceeding them throws LIMIT. */
#define KEY_SET_MAX_KEYS		(UINT32_C(1) << 25)
#define KEY_SET_MAX_BYTES		((size_t) 512 << 20)

/* A set of byte strings, numbered from 0 in insertion order. */
typedef struct KeySet KeySet;

#define KEY_SET_NONE			UINT32_MAX

/* Creates an empty set that allocates all its memory in arena. */
extern KeySet *key_set_create(LakeArena *arena);

/*
 * Returns the number of key, adding a copy of it if it is new.  Throws LIMIT
 * beyond KEY_SET_MAX_KEYS or KEY_SET_MAX_BYTES.
 */
extern uint32_t key_set_add(KeySet *set, LakeBytes key);

/* Returns the number of key, or KEY_SET_NONE if it is absent. */
extern uint32_t key_set_find(const KeySet *set, LakeBytes key);

/* Returns the key with this number, which is valid until another is added. */
extern LakeBytes key_set_get(const KeySet *set, uint32_t number);

/* Returns the number of keys in the set. */
extern uint32_t key_set_count(const KeySet *set);

/* Returns the memory used by the set, in bytes. */
extern uint64_t key_set_size(const KeySet *set);

/* A batch of keys; key i is data[starts[i]..starts[i + 1]). */
typedef struct KeyRows
{
	uint32_t	count;
	const uint8_t *data;
	const uint32_t *starts;		/* count + 1 byte offsets */
} KeyRows;

/*
 * Adds each key as key_set_add does and stores its number in numbers, which
 * must have rows->count elements.
 */
extern void key_set_add_rows(KeySet *set, const KeyRows *rows,
							 uint32_t *numbers);

/*
 * Stores the number of each key, or KEY_SET_NONE, in numbers, which must have
 * rows->count elements.
 */
extern void key_set_find_rows(const KeySet *set, const KeyRows *rows,
							  uint32_t *numbers);

/* Multiplies to 128 bits and folds the product to 64. */
static inline uint64_t
key_hash_mix(uint64_t a, uint64_t b)
{
	unsigned __int128 product = (unsigned __int128) a * b;

	return (uint64_t) product ^ (uint64_t) (product >> 64);
}

/*
 * Hashes a key.  Most keys are short and need only two multiplications.  A seed
 * that comes from an address makes it harder to craft a file whose keys collide.
 */
static inline uint32_t
key_hash(const uint8_t *data, size_t len, uint64_t seed)
{
	uint64_t	low;
	uint64_t	high;

	if (len > 16)
	{
		lake_check_long_value(len);
		return (uint32_t) hash_xxh64(data, len, seed);
	}
	if (len >= 8)
	{
		low = bits_load_u64le(data);
		high = bits_load_u64le(data + len - 8);
	}
	else if (len >= 4)
	{
		low = bits_load_u32le(data);
		high = bits_load_u32le(data + len - 4);
	}
	else
	{
		low = len > 0 ? data[0] : 0;
		high = len > 0 ? (uint64_t) data[len / 2] << 8 | data[len - 1] : 0;
	}
	low = key_hash_mix(low ^ seed, high ^ UINT64_C(0x9e3779b97f4a7c15));
	return (uint32_t) key_hash_mix(low ^ len, seed ^ UINT64_C(0xd6e8feb86659fd93));
}

#endif							/* LAKE_KEY_SET_H */
