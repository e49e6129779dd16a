/*
 * Dictionary encoder that maps the values of a Parquet column chunk to codes.
 *
 * The hash table uses linear probing. Each slot holds a code and a 32-bit tag,
 * so most mismatches are detected, and the table is resized, without reading
 * the values. The tag is the value's hash, or for four-byte types the value
 * itself.
 *
 * A probe longer than MAX_STEPS is treated like a full dictionary, so that
 * colliding values cannot make writing take quadratic time.
 */
#include <string.h>

#include "base/bits.h"
#include "base/key_set.h"
#include "parquet/write/dictionary_writer.h"
#include "types/vector.h"

#define FIRST_SLOT_BITS	6
#define MAX_SLOT_BITS	24
#define MAX_STEPS		128

/* Tables up to this size are kept sparse: a collision costs a mispredicted branch. */
#define SPARSE_SLOTS	512

/* From this size on, a table misses the cache, so slots are requested some values ahead. */
#define PREFETCH_SLOTS	32768
#define PREFETCH_VALUES 16

#define MULTIPLIER	UINT64_C(0x9e3779b97f4a7c15)

void
dict_init(DictWriter *dict, LakeArena *arena, const ParquetField *field,
		  size_t limit)
{
	memset(dict, 0, sizeof *dict);
	dict->arena = arena;
	dict->kind = value_kind(field);
	dict->width = dict->kind == KIND_FIXED ? (uint32_t) field->type_length :
		(uint32_t) vector_layout_width(field->layout);
	dict->limit = limit < UINT32_MAX / 2 ? limit : UINT32_MAX / 2;
	dict->slot_bits = FIRST_SLOT_BITS;
	dict->slots = lake_alloc_array(arena, (size_t) 1 << FIRST_SLOT_BITS,
								   sizeof *dict->slots);
	buffer_init(&dict->values, arena);
	buffer_init(&dict->starts, arena);
}

void
dict_close(DictWriter *dict)
{
	lake_free(dict->arena, dict->slots);
	dict->slots = NULL;
}

/* ---- 32-bit hashes, whose high bits select the slot ---- */

static inline uint32_t
hash_u64(uint64_t value)
{
	return (uint32_t) (key_hash_mix(value ^ MULTIPLIER,
									UINT64_C(0xd6e8feb86659fd93)) >> 32);
}

static inline uint32_t
hash_wide(LakeInt128 value)
{
	uint64_t	low = (uint64_t) value;
	uint64_t	high = (uint64_t) ((unsigned __int128) value >> 64);

	return hash_u64(low ^ key_hash_mix(high ^ MULTIPLIER, MULTIPLIER));
}

/* Fibonacci hashing, under which a dense range of integers has few collisions. */
static inline uint32_t
hash_integer(uint64_t value)
{
	return (int64_t) value == (int32_t) value ? (uint32_t) (value * MULTIPLIER >> 32) :
		hash_u64(value);
}

#define MAX_SHORT_KEY	16

/* Two words that, together with its length, identify a short string. */
typedef struct ShortKey
{
	uint64_t	head;
	uint64_t	tail;
} ShortKey;

/* Overlapping loads avoid most branches on the unpredictable length. */
static inline ShortKey
short_key(const uint8_t *data, size_t len)
{
	ShortKey	key = {0, 0};

	if (len >= 4)
	{
		size_t		step = len / 8 * 4;
		const uint8_t *last = data + len - 4;

		key.head = (uint64_t) bits_load_u32le(data) << 32 | bits_load_u32le(data + step);
		key.tail = (uint64_t) bits_load_u32le(last) << 32 | bits_load_u32le(last - step);
	}
	else if (len > 0)
		key.tail = (uint64_t) data[0] << 16 | (uint64_t) data[len / 2] << 8 | data[len - 1];
	return key;
}

static inline __attribute__((always_inline))
uint32_t
hash_bytes(const uint8_t *data, size_t len)
{
	uint64_t	hash = len * MULTIPLIER;

	if (len <= MAX_SHORT_KEY)
	{
		ShortKey	key = short_key(data, len);

		return hash_u64(key_hash_mix(hash ^ key.head, MULTIPLIER) ^ key.tail);
	}
	for (size_t i = 0; i + 8 < len; i += 8)
		hash = key_hash_mix(hash ^ bits_load_u64le(data + i), MULTIPLIER);
	return hash_u64(hash ^ bits_load_u64le(data + len - 8));
}

/* Hashes the tag of a four-byte value, which is just the value's bits. */
static inline uint32_t
spread(uint32_t tag)
{
	return (uint32_t) (tag * MULTIPLIER >> 32);
}

static inline size_t
slot_of(uint32_t tag, bool tag_is_value, size_t mask)
{
	uint64_t	hash = tag_is_value ? spread(tag) : tag;

	return hash * (mask + 1) >> 32;
}

/* ---- the hash table ---- */

static void
grow(DictWriter *dict)
{
	size_t		old_count = (size_t) 1 << dict->slot_bits;
	uint64_t   *old = dict->slots;
	size_t		mask;

	dict->slot_bits++;
	mask = ((size_t) 1 << dict->slot_bits) - 1;
	dict->slots = lake_alloc_array(dict->arena, mask + 1,
								   sizeof *dict->slots);
	for (size_t i = 0; i < old_count; i++)
	{
		size_t		at;

		if (old[i] == 0)
			continue;
		at = slot_of((uint32_t) (old[i] >> 32), dict->kind == KIND_4, mask);
		while (dict->slots[at] != 0)
			at = (at + 1) & mask;
		dict->slots[at] = old[i];
	}
	lake_free(dict->arena, old);
}

/* Is there space for another entry of size bytes? */
static bool
has_room(DictWriter *dict, size_t size)
{
	size_t		used = dict->values.len;

	if (used > dict->limit || size > dict->limit - used)
		return false;
	return dict->count < 1u << (MAX_SLOT_BITS - 1);
}

static inline const uint8_t *
entry_bytes(const DictWriter *dict, uint32_t code, uint32_t *len)
{
	const uint32_t *starts = (const uint32_t *) (void *) dict->starts.data;
	const uint8_t *entry = dict->values.data + starts[code];

	*len = bits_load_u32le(entry);
	return entry + 4;
}

/* Tests for equality, avoiding a memcmp call for short strings. */
static inline __attribute__((always_inline))
bool
are_equal(const uint8_t *a, const uint8_t *b, size_t len)
{
	ShortKey	x;
	ShortKey	y;

	if (len > MAX_SHORT_KEY)
		return memcmp(a, b, len) == 0;
	x = short_key(a, len);
	y = short_key(b, len);
	return x.head == y.head && x.tail == y.tail;
}

static inline bool
entry_is(const DictWriter *dict, uint32_t code, LakeBytes bytes)
{
	uint32_t	len;
	const uint8_t *entry = entry_bytes(dict, code, &len);

	return len == bytes.len && are_equal(entry, bytes.data, len);
}

static void
append_bytes(DictWriter *dict, LakeBytes bytes)
{
	uint32_t	start = (uint32_t) dict->values.len;
	uint32_t	len = (uint32_t) bytes.len;

	buffer_append(&dict->starts, &start, sizeof start);
	buffer_append(&dict->values, &len, sizeof len);
	buffer_append(&dict->values, bytes.data, len);
}

/*
 * Define the dict_add loop for one kind of value. REPEATS tests whether the
 * previous value's code can be reused. TAG computes the value's tag. IS tests
 * whether entry "code", whose tag matches, equals the value. SIZE is the size
 * of a new entry in bytes, and APPEND stores it.
 */
#define ADDER(name, type, REPEATS, TAG, IS, SIZE, APPEND) \
static __attribute__((noinline)) bool \
name(DictWriter *dict, const type *values, uint32_t count, uint32_t *codes) \
{ \
	size_t		mask = ((size_t) 1 << dict->slot_bits) - 1; \
	const uint64_t *slots = dict->slots; \
	for (uint32_t i = 0; i < count; i++) \
	{ \
		const type	value = values[i]; \
		uint32_t	tag; \
		size_t		at; \
		size_t		steps = 0; \
		if (sizeof value == 4 && mask >= PREFETCH_SLOTS && count - i > PREFETCH_VALUES) \
		{ \
			memcpy(&tag, &values[i + PREFETCH_VALUES], sizeof tag); \
			__builtin_prefetch(&slots[slot_of(tag, true, mask)]); \
		} \
		if (REPEATS) \
		{ \
			codes[i] = codes[i - 1]; \
			continue; \
		} \
		tag = TAG; \
		at = slot_of(tag, sizeof value == 4, mask); \
		for (;;) \
		{ \
			uint64_t	slot = slots[at]; \
			uint32_t	code = (uint32_t) slot - 1; \
			if (__builtin_expect(slot == 0, 0)) \
			{ \
				if (!has_room(dict, SIZE)) \
					return false; \
				APPEND; \
				codes[i] = dict->count++; \
				dict->slots[at] = (uint64_t) tag << 32 | dict->count; \
				if ((size_t) dict->count * (mask < SPARSE_SLOTS ? 8 : 2) > mask) \
				{ \
					grow(dict); \
					slots = dict->slots; \
					mask = mask * 2 + 1; \
				} \
				break; \
			} \
			if (__builtin_expect((uint32_t) (slot >> 32) == tag && IS, 1)) \
			{ \
				codes[i] = code; \
				break; \
			} \
			if (++steps > MAX_STEPS) \
				return false; \
			at = (at + 1) & mask; \
		} \
	} \
	return true; \
}

#define ENTRY_IS(type) \
	(((const type *) (void *) dict->values.data)[code] == value)
#define APPEND_VALUE	buffer_append(&dict->values, &value, sizeof value)

/* *INDENT-OFF* */
ADDER(add_u32, Bits32, false, value, true, sizeof value, APPEND_VALUE)
ADDER(add_u32_runs, Bits32, i > 0 && value == values[i - 1],
	  value, true, sizeof value, APPEND_VALUE)
ADDER(add_u64, Bits64, false, hash_integer(value), ENTRY_IS(Bits64),
	  sizeof value, APPEND_VALUE)
ADDER(add_u64_runs, Bits64, i > 0 && value == values[i - 1],
	  hash_integer(value), ENTRY_IS(Bits64), sizeof value, APPEND_VALUE)
ADDER(add_wide, LakeInt128, false, hash_wide(value), ENTRY_IS(LakeInt128),
	  sizeof value, APPEND_VALUE)
ADDER(add_bytes, LakeBytes, false, hash_bytes(value.data, value.len),
	  entry_is(dict, code, value), 4 + value.len, append_bytes(dict, value))
ADDER(add_fixed, LakeBytes, false, hash_bytes(value.data, dict->width),
	  are_equal(dict->values.data + (size_t) code * dict->width, value.data,
				dict->width), dict->width,
	  buffer_append(&dict->values, value.data, dict->width))
/* *INDENT-ON* */

/* number of leading values that HAS_RUNS examines */
#define SAMPLE 64

/*
 * Do most sampled values equal their predecessor? If not, the REPEATS test
 * costs more than it saves.
 */
#define HAS_RUNS(type) \
static bool \
has_runs_##type(const type *values, uint32_t count) \
{ \
	uint32_t	sample = count < SAMPLE ? count : SAMPLE; \
	uint32_t	same = 0; \
	for (uint32_t i = 1; i < sample; i++) \
		same += values[i] == values[i - 1]; \
	return same > sample / 2; \
}

/* *INDENT-OFF* */
HAS_RUNS(Bits32)
HAS_RUNS(Bits64)
/* *INDENT-ON* */

/* Discards all but the first count entries, without updating the slots. */
static void
roll_back(DictWriter *dict, uint32_t count)
{
	const uint32_t *starts = (const uint32_t *) (void *) dict->starts.data;

	if (dict->kind != KIND_BYTES)
		dict->values.len = (size_t) count * dict->width;
	else if (count < dict->count)
	{
		dict->values.len = starts[count];
		dict->starts.len = count * sizeof *starts;
	}
	dict->count = count;
}

bool
dict_add(DictWriter *dict, const void *values, uint32_t count,
		 uint32_t *codes)
{
	uint32_t	before = dict->count;
	bool		is_added = false;

	switch (dict->kind)
	{
		case KIND_1:
			break;
		case KIND_4:
			is_added = has_runs_Bits32(values, count) ?
				add_u32_runs(dict, values, count, codes) :
				add_u32(dict, values, count, codes);
			break;
		case KIND_8:
			is_added = has_runs_Bits64(values, count) ?
				add_u64_runs(dict, values, count, codes) :
				add_u64(dict, values, count, codes);
			break;
		case KIND_16:
			is_added = add_wide(dict, values, count, codes);
			break;
		case KIND_BYTES:
			is_added = add_bytes(dict, values, count, codes);
			break;
		case KIND_FIXED:
			is_added = add_fixed(dict, values, count, codes);
			break;
	}
	if (!is_added)
		roll_back(dict, before);
	return is_added;
}

/* ---- converting codes back to values ---- */

static void
look_up_bytes(const DictWriter *dict, const uint32_t *codes, size_t count,
			  LakeBuffer *out)
{
	for (size_t i = 0; i < count; i++)
	{
		uint32_t	len;
		const uint8_t *entry = entry_bytes(dict, codes[i], &len);

		buffer_append(out, entry - 4, (size_t) len + 4);
	}
}

#define LOOK_UP(width) \
	for (size_t i = 0; i < count; i++) \
		memcpy(to + i * (width), from + (size_t) codes[i] * (width), (width))

void
dict_look_up(const DictWriter *dict, const uint32_t *codes, size_t count,
			 LakeBuffer *out)
{
	const uint8_t *from = dict->values.data;
	size_t		size = count * dict->width;
	uint8_t    *to;

	if (count == 0)
		return;
	if (dict->kind == KIND_BYTES)
	{
		look_up_bytes(dict, codes, count, out);
		return;
	}
	buffer_reserve(out, size);
	to = out->data + out->len;
	if (dict->kind == KIND_4)
		LOOK_UP(4);
	else if (dict->kind == KIND_8)
		LOOK_UP(8);
	else
		LOOK_UP(dict->width);
	out->len += size;
}

size_t
dict_measure(const DictWriter *dict, const uint32_t *codes, size_t count,
			 size_t limit)
{
	size_t		size = 0;

	if (dict->kind != KIND_BYTES)
		return count * dict->width;
	for (size_t i = 0; i < count && size <= limit; i++)
	{
		uint32_t	len;

		(void) entry_bytes(dict, codes[i], &len);
		size += (size_t) len + 4;
	}
	return size;
}
