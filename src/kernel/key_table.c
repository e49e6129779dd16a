/*
 * A hash table with linear probing.
 *
 * A slot keeps 32 bits of its key's hash.  They avoid most comparisons, and
 * their leading bits are the preferred slot, so the table can grow without
 * reading any record.  The slots and records of a batch are prefetched, which
 * lets their cache misses overlap.
 *
 * Whether a key is present, and whether its slot is the preferred one, cannot be predicted, and a
 * mispredicted branch keeps cache misses from overlapping.  So for a large table, a batch is first
 * divided without branches into the rows whose hashes are present and the others.
 */
#include "kernel/key_table.h"
#include "types/selection_vector.h"

#define MIN_SLOT_BITS		6
#define HASH_MASK			(~UINT64_C(0) << 32)

/* Smaller tables stay in the cache, where prefetching only costs time. */
#define PREFETCH_SLOT_BITS	16

/* The same for short batches, between which a selective scan has flushed the cache */
#define COLD_SLOT_BITS		11

/* The bitmap has 2 ^ BITMAP_EXTRA_BITS bits for each slot, and at most 4 MB. */
#define BITMAP_EXTRA_BITS	3
#define MAX_BITMAP_BITS		25

/* Equal keys in adjacent rows are looked up once if their runs average this length. */
#define MIN_RUN_LENGTH		8

typedef enum OnAbsent
{
	ABSENT_IGNORE,
	ABSENT_APPEND,				/* append a record */
	ABSENT_INDEX				/* the record exists already */
} OnAbsent;

/*
 * The table is kept at most 5/8 full.  A small one gets twice the room, because in the cache
 * a lookup mostly waits for the mispredicted branch of a collision.
 */
static int
slot_bits_for(uint32_t key_count)
{
	int			bits = MIN_SLOT_BITS;

	while ((UINT64_C(5) << bits) / 8 < key_count)
		bits++;
	return bits + (bits < PREFETCH_SLOT_BITS);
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

	lake_free(table->records.arena, table->bitmap);
	table->bitmap = NULL;
	table->slots = slots;
	table->slot_bits = bits;
	word_free_large(table->records.arena, old_slots, old_size);
}

void
key_table_reserve(KeyTable *table, uint32_t key_count)
{
	size_t		old_count = table->slots == NULL ? 0 : (size_t) 1 << table->slot_bits;
	int			bits = slot_bits_for(key_count);
	size_t		mask;
	uint64_t   *slots;

	if (table->slots != NULL && bits <= table->slot_bits)
		return;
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
 * Loads the records of some rows, and the values that their keys point to.
 *
 * Unless this is inlined, GCC concludes that it has no effect, and removes the call.
 */
static inline __attribute__((always_inline))
void
prefetch_records(const KeyTable *table, const uint32_t *ids, const uint32_t *rows, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
	{
		const uint8_t *record = record_at(&table->records, ids[rows[i]]);

		__builtin_prefetch(record);
		__builtin_prefetch(record + table->records.width - 1);
	}
	for (int key = 0; key < table->key_count; key++)
	{
		for (uint32_t i = 0; i < count && table->records.columns[key].has_pointers; i++)
		{
			Word		value = ((const Word *) record_at(&table->records, ids[rows[i]]))[key];

			__builtin_prefetch(word_to_pointer(value));
			__builtin_prefetch(word_to_pointer((Word) ((uint64_t) value + 64)));
		}
	}
}

/* What the first slots of each row of a batch have shown */
typedef struct Guesses
{
	uint32_t	positions[VECTOR_ROWS]; /* where the search continues */
	uint8_t		is_found[VECTOR_ROWS];	/* has that slot the row's hash? */
	uint8_t		is_open[VECTOR_ROWS];	/* must the search continue? */
} Guesses;

/* Returns 1 if a slot is in use for another hash, and otherwise 0. */
static inline size_t
is_other(uint64_t slot, uint64_t hash)
{
	return (slot != 0) & ((slot ^ hash) >> 32 != 0);
}

/* Sets the number of each row to that of the record with its hash, or to RECORD_NONE. */
static void
guess_records(const KeyTable *table, const uint64_t *hashes, uint32_t count, bool inserts,
			  Guesses *restrict guesses, uint32_t *restrict ids)
{
	const uint64_t *slots = table->slots;
	int			shift = 64 - table->slot_bits;
	size_t		mask = ((size_t) 1 << table->slot_bits) - 1;

	for (size_t row = 0; row < count; row++)
	{
		uint64_t	hash = hashes[row];
		size_t		position = hash >> shift;
		uint64_t	slot;
		uint32_t	is_found;

		position = (position + is_other(slots[position], hash)) & mask;
		slot = slots[position];
		is_found = (slot != 0) & ((slot ^ hash) >> 32 == 0);
		ids[row] = RECORD_NONE ^ ((RECORD_NONE ^ ((uint32_t) slot - 1)) & -is_found);
		guesses->positions[row] = (uint32_t) ((position + is_other(slot, hash)) & mask);
		guesses->is_found[row] = (uint8_t) is_found;
		guesses->is_open[row] = (uint8_t) ((is_found ^ 1) & (inserts | (slot != 0)));
	}
}

/* Returns a row's record number.  If there is none, *position becomes that of a free slot. */
static inline __attribute__((always_inline))
uint32_t
find_slot(const KeyTable *table, const uint64_t *slots, size_t mask, size_t *position,
		  uint64_t hash, const WordColumn *columns, uint32_t row, Comparison comparison)
{
	for (uint64_t slot; (slot = slots[*position]) != 0; *position = (*position + 1) & mask)
	{
		if (((slot ^ hash) & HASH_MASK) == 0 &&
			keys_equal(table, (const Word *) record_at(&table->records, (uint32_t) slot - 1),
					   columns, row, comparison))
			return (uint32_t) slot - 1;
	}
	return RECORD_NONE;
}

/* The rows that are looked up, and what becomes of absent keys */
typedef struct Probe
{
	const WordColumn *columns;
	const uint64_t *hashes;
	uint32_t	count;
	OnAbsent	on_absent;
	uint32_t	first;			/* for ABSENT_INDEX */
} Probe;

/*
 * Searches for count rows one by one, from their positions on.  If rows is NULL, it searches for
 * all of them from their preferred slots.
 */
static inline __attribute__((always_inline))
void
search_rows(KeyTable *table, Probe probe, const uint32_t *rows, uint32_t count,
			const uint32_t *positions, Comparison comparison, uint32_t *restrict ids)
{
	RecordArray *records = &table->records;
	uint64_t   *slots = table->slots;
	int			shift = 64 - table->slot_bits;
	size_t		mask = ((size_t) 1 << table->slot_bits) - 1;
	bool		is_plain = probe.on_absent == ABSENT_APPEND &&
		has_plain_columns(records, probe.columns);

	for (uint32_t i = 0; i < count; i++)
	{
		uint32_t	row = rows != NULL ? rows[i] : i;
		uint64_t	hash = probe.hashes[row];
		size_t		position = rows != NULL ? positions[row] : hash >> shift;
		uint32_t	id = find_slot(table, slots, mask, &position, hash, probe.columns, row,
								   comparison);

		if (id == RECORD_NONE && probe.on_absent != ABSENT_IGNORE &&
			records->value_bytes <= table->max_value_bytes)
		{
			id = probe.on_absent == ABSENT_INDEX ? probe.first + row : records->count;
			if (is_plain)
			{
				Word	   *words = record_array_append(records);

				for (int column = 0; column < records->column_count; column++)
					words[column] = probe.columns[column].values[row];
			}
			else if (probe.on_absent == ABSENT_APPEND)
				record_array_add(records, probe.columns, row);
			slots[position] = (hash & HASH_MASK) | (id + 1);
			table->slots_used++;
		}
		ids[row] = id;
	}
}

/* Looks up one batch.  The compiler specializes these loops for each comparison. */
static inline __attribute__((always_inline))
void
probe_rows(KeyTable *table, Probe probe, Comparison comparison, uint32_t *restrict ids)
{
	bool		is_cold = table->slot_bits >
		(probe.count > VECTOR_ROWS / 4 ? PREFETCH_SLOT_BITS : COLD_SLOT_BITS);
	int			shift = 64 - table->slot_bits;
	uint32_t	rows[VECTOR_ROWS];
	Guesses		guesses;
	uint32_t	count;

	if (!is_cold)
	{
		search_rows(table, probe, NULL, probe.count, NULL, comparison, ids);
		return;
	}
	for (uint32_t row = 0; row < probe.count; row++)
		__builtin_prefetch(&table->slots[probe.hashes[row] >> shift]);
	guess_records(table, probe.hashes, probe.count, probe.on_absent != ABSENT_IGNORE, &guesses,
				  ids);
	count = selection_keep(word_all_rows(), probe.count, guesses.is_found, rows);
	prefetch_records(table, ids, rows, count);
	for (uint32_t i = 0; i < count; i++)
	{
		const Word *record = (const Word *) record_at(&table->records, ids[rows[i]]);

		if (__builtin_expect(!keys_equal(table, record, probe.columns, rows[i], comparison), 0))
			guesses.is_open[rows[i]] = 1;
	}
	count = selection_keep(word_all_rows(), probe.count, guesses.is_open, rows);
	search_rows(table, probe, rows, count, guesses.positions, comparison, ids);
}

static void
probe_hashed(KeyTable *table, const WordColumn *columns, const uint64_t *hashes, uint32_t count,
			 OnAbsent on_absent, uint32_t first, uint32_t *ids)
{
	Comparison	comparison = choose_comparison(table, columns);
	Probe		probe = {columns, hashes, count, on_absent, first};

	key_table_reserve(table, table->slots_used + (on_absent == ABSENT_IGNORE ? 0 : count));
	if (comparison == COMPARE_ONE_WORD)
		probe_rows(table, probe, COMPARE_ONE_WORD, ids);
	else if (comparison == COMPARE_TWO_WORDS)
		probe_rows(table, probe, COMPARE_TWO_WORDS, ids);
	else if (comparison == COMPARE_WORDS)
		probe_rows(table, probe, COMPARE_WORDS, ids);
	else
		probe_rows(table, probe, comparison, ids);
}

static void
probe(KeyTable *table, const WordColumn *columns, uint32_t count, OnAbsent on_absent,
	  uint32_t first, uint32_t *ids)
{
	uint64_t	hashes[VECTOR_ROWS];

	word_hash_rows(table->records.types, columns, table->key_count, count, hashes);
	probe_hashed(table, columns, hashes, count, on_absent, first, ids);
}

/*
 * Looks up a single column once for each run of equal words, as a table that is loaded by
 * day has in its date.  Returns false, having done nothing, if the runs are too short.
 */
static bool
probe_runs(KeyTable *table, const WordColumn *column, uint32_t count, OnAbsent on_absent,
		   uint32_t *ids)
{
	const Word *values = column->values;
	Word		keys[VECTOR_ROWS / MIN_RUN_LENGTH];
	uint32_t	ends[VECTOR_ROWS / MIN_RUN_LENGTH];
	uint32_t	found[VECTOR_ROWS / MIN_RUN_LENGTH];
	uint32_t	runs = 0;

	if (column->nulls != NULL)
		return false;
	for (uint32_t row = 0; row < count; runs++)
	{
		/* Giving up early keeps the attempt cheap for keys in no order. */
		if (runs >= count / MIN_RUN_LENGTH || runs > row / MIN_RUN_LENGTH + 4)
			return false;
		for (keys[runs] = values[row]; row < count && values[row] == keys[runs];)
			row++;
		ends[runs] = row;
	}
	probe(table, &(WordColumn) {keys, NULL, column->generation}, runs, on_absent, 0, found);
	for (uint32_t run = 0, row = 0; run < runs; run++)
	{
		for (uint32_t end = ends[run], id = found[run]; row < end; row++)
			ids[row] = id;
	}
	return true;
}

static void
build_bitmap(KeyTable *table)
{
	int			bits = table->slot_bits + BITMAP_EXTRA_BITS;

	if (table->bitmap == NULL)
		table->bitmap = allocate_slots(table->records.arena, (size_t) 1 << (bits - 6));
	for (size_t i = 0; i < (size_t) 1 << table->slot_bits; i++)
	{
		uint64_t	bit = table->slots[i] >> (64 - bits);

		table->bitmap[bit / 64] |= (uint64_t) (table->slots[i] != 0) << bit % 64;
	}
	table->bitmap_keys = table->slots_used;
}

/*
 * Whether the slot of an absent key is free cannot be predicted, so a miss costs more than
 * a hit.  The bitmap rejects most absent keys without a branch.
 */
static void
find_few(KeyTable *table, const WordColumn *columns, uint32_t count, uint32_t *ids)
{
	const uint64_t *bitmap = table->bitmap;
	int			shift = 64 - table->slot_bits;
	size_t		mask = ((size_t) 1 << table->slot_bits) - 1;
	uint64_t	hashes[VECTOR_ROWS];
	uint32_t	rows[VECTOR_ROWS];
	uint32_t	left = 0;

	word_hash_rows(table->records.types, columns, table->key_count, count, hashes);
	for (uint32_t row = 0; row < count; row++)
	{
		uint64_t	bit = hashes[row] >> (shift - BITMAP_EXTRA_BITS);

		ids[row] = RECORD_NONE;
		rows[left] = row;
		left += (uint32_t) (bitmap[bit / 64] >> bit % 64) & 1;
	}
	for (uint32_t i = 0; i < left; i++)
		__builtin_prefetch(&table->slots[hashes[rows[i]] >> shift]);
	for (uint32_t i = 0; i < left; i++)
	{
		size_t		position = hashes[rows[i]] >> shift;

		ids[rows[i]] = find_slot(table, table->slots, mask, &position, hashes[rows[i]], columns,
								 rows[i], COMPARE_NULLABLE_VALUES);
	}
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
	uint32_t	misses = 0;

	if (table->key_count == 1 && probe_runs(table, columns, count, ABSENT_IGNORE, ids))
		return;
	/* The misses so far must have cost more than building the bitmap does. */
	if (table->slots != NULL && table->misses >> table->slot_bits > 0 &&
		table->slot_bits + BITMAP_EXTRA_BITS <= MAX_BITMAP_BITS)
	{
		if (table->bitmap == NULL || table->bitmap_keys != table->slots_used)
			build_bitmap(table);
		find_few(table, columns, count, ids);
	}
	else
		probe(table, columns, count, ABSENT_IGNORE, 0, ids);
	for (uint32_t row = 0; row < count; row++)
		misses += ids[row] == RECORD_NONE;
	table->misses = misses * 4 >= count * 3 ? table->misses + misses : 0;
}

void
key_table_insert(KeyTable *table, const WordColumn *columns, uint32_t count, uint32_t *ids)
{
	if (table->key_count != 1 || table->records.column_count != 1 ||
		!probe_runs(table, columns, count, ABSENT_APPEND, ids))
		probe(table, columns, count, ABSENT_APPEND, 0, ids);
}

void
key_table_index(KeyTable *table, const WordColumn *columns, uint32_t first, uint32_t count,
				uint32_t *ids)
{
	probe(table, columns, count, ABSENT_INDEX, first, ids);
}
