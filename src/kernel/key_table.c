/*
 * A hash table with linear probing.
 *
 * A slot keeps 32 bits of its key's hash.  They avoid most comparisons, and
 * their leading bits are the preferred slot, so the table can grow without
 * reading any record.  The slots and records of a batch are prefetched, which
 * lets their cache misses overlap.
 */
#include "kernel/key_table.h"

#define MIN_SLOT_BITS		6
#define HASH_MASK			(~UINT64_C(0) << 32)

/* Smaller tables stay in the cache, where prefetching only costs time. */
#define PREFETCH_SLOT_BITS	16

typedef enum OnAbsent
{
	ABSENT_IGNORE,
	ABSENT_APPEND,				/* append a record */
	ABSENT_INDEX				/* the record exists already */
} OnAbsent;

/* The table is kept at most 5/8 full. */
static int
slot_bits_for(uint32_t key_count)
{
	int			bits = MIN_SLOT_BITS;

	while ((UINT64_C(5) << bits) / 8 < key_count)
		bits++;
	return bits;
}

size_t
key_table_slot_bytes(uint32_t key_count)
{
	return sizeof(uint64_t) << slot_bits_for(key_count);
}

void
key_table_init(KeyTable *table, LakeArena *arena, const WordType *const *types,
			   int column_count, int key_count, size_t state_size)
{
	*table = (KeyTable) {.key_count = key_count, .max_value_bytes = SIZE_MAX};
	record_array_init(&table->records, arena, types, column_count, state_size);
}

/* Clearing gigabytes takes seconds, so it must be interruptible. */
static uint64_t *
allocate_slots(LakeArena *arena, size_t count)
{
	const size_t piece = (size_t) 1 << 17;
	uint64_t   *slots = word_alloc_large(arena, count * sizeof *slots);

	for (size_t i = 0; i < count; i += piece)
	{
		lake_check_interrupts();
		memset(slots + i, 0, (count - i < piece ? count - i : piece) * sizeof *slots);
	}
	return slots;
}

static void
replace_slots(KeyTable *table, uint64_t *slots, int bits)
{
	uint64_t   *old_slots = table->slots;
	size_t		old_size = sizeof *slots << table->slot_bits;

	table->slots = slots;
	table->slot_bits = bits;
	word_free_large(table->records.arena, old_slots, old_size);
}

void
key_table_reserve(KeyTable *table, uint32_t key_count)
{
	size_t		old_count = table->slots == NULL ? 0 : (size_t) 1 << table->slot_bits;
	int			bits;
	size_t		mask;
	uint64_t   *slots;

	if (table->slots != NULL && key_count <= old_count * 5 / 8)
		return;
	bits = slot_bits_for(key_count);
	mask = ((size_t) 1 << bits) - 1;
	slots = allocate_slots(table->records.arena, mask + 1);
	for (size_t start = 0; start < old_count; start += 1 << MIN_SLOT_BITS)
	{
		uint64_t	used[1 << MIN_SLOT_BITS];
		int			count = 0;

		if (start % 65536 == 0)
			lake_check_interrupts();
		/* A branch on whether a slot is used would be unpredictable. */
		for (size_t i = 0; i < 1 << MIN_SLOT_BITS; i++)
		{
			used[count] = table->slots[start + i];
			count += used[count] != 0;
		}
		for (int i = 0; i < count; i++)
		{
			size_t		position = used[i] >> (64 - bits);

			while (slots[position] != 0)
				position = (position + 1) & mask;
			slots[position] = used[i];
		}
	}
	replace_slots(table, slots, bits);
}

void
key_table_discard(KeyTable *table)
{
	replace_slots(table, NULL, 0);
	record_array_discard(&table->records);
}

/* How the keys of a batch are compared */
typedef enum Comparison
{
	COMPARE_ONE_WORD,
	COMPARE_TWO_WORDS,
	COMPARE_WORDS,
	COMPARE_VALUES,				/* some by their type's function */
	COMPARE_NULLABLE_VALUES
} Comparison;

static Comparison
choose_comparison(const KeyTable *table, const WordColumn *columns)
{
	Comparison	comparison = table->key_count == 1 ? COMPARE_ONE_WORD :
		table->key_count == 2 ? COMPARE_TWO_WORDS : COMPARE_WORDS;

	for (int i = 0; i < table->key_count; i++)
	{
		if (columns[i].nulls != NULL || table->records.columns[i].has_nulls)
			return COMPARE_NULLABLE_VALUES;
		if (table->records.types[i]->equal != NULL)
			comparison = COMPARE_VALUES;
	}
	return comparison;
}

static inline __attribute__((always_inline))
bool
keys_equal(const KeyTable *table, const Word *record, const WordColumn *columns, uint32_t row,
		   Comparison comparison)
{
	if (comparison <= COMPARE_TWO_WORDS)
		return record[0] == columns[0].values[row] &&
			(comparison == COMPARE_ONE_WORD || record[1] == columns[1].values[row]);
	for (int i = 0; i < table->key_count; i++)
	{
		const WordType *type = table->records.types[i];
		Word		value = columns[i].values[row];

		if (comparison == COMPARE_NULLABLE_VALUES && word_is_null(&columns[i], row) !=
			record_is_null(&table->records, (const uint8_t *) record, i))
			return false;
		if (record[i] != value && (comparison == COMPARE_WORDS || type->equal == NULL ||
								   !type->equal(type, record[i], value)))
			return false;
	}
	return true;
}

/* Can the rows be stored as bare words? */
static bool
has_plain_columns(const RecordArray *records, const WordColumn *columns)
{
	for (int i = 0; i < records->column_count; i++)
	{
		if (records->types[i]->size != NULL || columns[i].nulls != NULL)
			return false;
	}
	return true;
}

/*
 * Loads the slots of a batch, the records that they probably lead to, and the values of
 * those.  A mispredicted branch would keep the cache misses from overlapping, so each
 * step has its own loop without any.
 *
 * Unless this is inlined, GCC concludes that it has no effect, and removes the call.
 */
static inline __attribute__((always_inline))
void
prefetch(const KeyTable *table, const uint64_t *hashes, uint32_t count)
{
	const uint64_t *slots = table->slots;
	int			shift = 64 - table->slot_bits;
	size_t		mask = ((size_t) 1 << table->slot_bits) - 1;
	uint32_t	ids[VECTOR_ROWS];
	uint32_t	found = 0;

	for (uint32_t i = 0; i < count; i++)
		__builtin_prefetch(&slots[hashes[i] >> shift]);
	for (uint32_t i = 0; i < count; i++)
	{
		size_t		position = hashes[i] >> shift;
		uint64_t	slot = slots[(position + ((slots[position] ^ hashes[i]) >> 32 != 0)) & mask];

		ids[found] = (uint32_t) slot - 1;
		found += (slot != 0) & ((slot ^ hashes[i]) >> 32 == 0);
	}
	for (uint32_t i = 0; i < found; i++)
	{
		const uint8_t *record = record_at(&table->records, ids[i]);

		__builtin_prefetch(record);
		__builtin_prefetch(record + table->records.width - 1);
	}
	for (int key = 0; key < table->key_count; key++)
	{
		for (uint32_t i = 0; i < found && table->records.columns[key].has_pointers; i++)
		{
			Word		value = ((const Word *) record_at(&table->records, ids[i]))[key];

			__builtin_prefetch(word_to_pointer(value));
			__builtin_prefetch(word_to_pointer((Word) ((uint64_t) value + 64)));
		}
	}
}

/* Looks up one batch.  The compiler specializes this loop for each comparison. */
static inline __attribute__((always_inline))
void
probe_rows(KeyTable *table, const WordColumn *columns, const uint64_t *hashes,
		   uint32_t count, OnAbsent on_absent, uint32_t first, Comparison comparison,
		   uint32_t *restrict ids)
{
	RecordArray *records = &table->records;
	uint64_t   *slots = table->slots;
	int			shift = 64 - table->slot_bits;
	size_t		mask = ((size_t) 1 << table->slot_bits) - 1;
	bool		is_plain = on_absent == ABSENT_APPEND && has_plain_columns(records, columns);

	for (uint32_t row = 0; row < count; row++)
	{
		size_t		position = hashes[row] >> shift;
		uint32_t	id = RECORD_NONE;
		uint64_t	slot;

		for (; (slot = slots[position]) != 0; position = (position + 1) & mask)
		{
			if (((slot ^ hashes[row]) & HASH_MASK) == 0 &&
				keys_equal(table, (const Word *) record_at(records, (uint32_t) slot - 1), columns,
						   row, comparison))
			{
				id = (uint32_t) slot - 1;
				break;
			}
		}
		if (slot == 0 && on_absent != ABSENT_IGNORE &&
			records->value_bytes <= table->max_value_bytes)
		{
			id = on_absent == ABSENT_INDEX ? first + row : records->count;
			if (is_plain)
			{
				Word	   *words = record_array_append(records);

				for (int i = 0; i < records->column_count; i++)
					words[i] = columns[i].values[row];
			}
			else if (on_absent == ABSENT_APPEND)
				record_array_add(records, columns, row);
			slots[position] = (hashes[row] & HASH_MASK) | (id + 1);
			table->slots_used++;
		}
		ids[row] = id;
	}
}

static void
probe_hashed(KeyTable *table, const WordColumn *columns, const uint64_t *hashes, uint32_t count,
			 OnAbsent on_absent, uint32_t first, uint32_t *ids)
{
	Comparison	comparison = choose_comparison(table, columns);

	key_table_reserve(table, table->slots_used + (on_absent == ABSENT_IGNORE ? 0 : count));
	if (table->slot_bits > PREFETCH_SLOT_BITS)
		prefetch(table, hashes, count);
	if (comparison == COMPARE_ONE_WORD)
		probe_rows(table, columns, hashes, count, on_absent, first, COMPARE_ONE_WORD, ids);
	else if (comparison == COMPARE_TWO_WORDS)
		probe_rows(table, columns, hashes, count, on_absent, first, COMPARE_TWO_WORDS, ids);
	else if (comparison == COMPARE_WORDS)
		probe_rows(table, columns, hashes, count, on_absent, first, COMPARE_WORDS, ids);
	else
		probe_rows(table, columns, hashes, count, on_absent, first, comparison, ids);
}

static void
probe(KeyTable *table, const WordColumn *columns, uint32_t count, OnAbsent on_absent,
	  uint32_t first, uint32_t *ids)
{
	uint64_t	hashes[VECTOR_ROWS];

	word_hash_rows(table->records.types, columns, table->key_count, count, hashes);
	probe_hashed(table, columns, hashes, count, on_absent, first, ids);
}

void
key_table_lookup(KeyTable *table, const WordColumn *columns, const uint64_t *hashes,
				 uint32_t count, bool inserts, uint32_t *ids)
{
	probe_hashed(table, columns, hashes, count, inserts ? ABSENT_APPEND : ABSENT_IGNORE, 0, ids);
}

void
key_table_find(KeyTable *table, const WordColumn *columns, uint32_t count, uint32_t *ids)
{
	probe(table, columns, count, ABSENT_IGNORE, 0, ids);
}

void
key_table_insert(KeyTable *table, const WordColumn *columns, uint32_t count, uint32_t *ids)
{
	probe(table, columns, count, ABSENT_APPEND, 0, ids);
}

void
key_table_index(KeyTable *table, const WordColumn *columns, uint32_t first, uint32_t count,
				uint32_t *ids)
{
	probe(table, columns, count, ABSENT_INDEX, first, ids);
}
