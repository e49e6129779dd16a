/*
 * A bounded cache of the results of a function, by the words of its arguments.
 */
#include "kernel/key_table.h"
#include "kernel/word_cache.h"

/* A cache that exceeds this size starts again. */
#define MAX_CACHE_BYTES		((size_t) 2 << 20)

/* With more arguments, one block of entries would almost fill the cache. */
#define MAX_ARGUMENTS		128

/* The hit rate is judged only after this many misses. */
#define MIN_MISSES			4096

/* A useless cache is bypassed for this many times the rows that it has seen. */
#define SUSPEND_FACTOR		32

/*
 * A few distinct arguments, as in a dictionary or a dimension, are found faster in a direct-mapped
 * array than in the hash table.  It serves up to two arguments, and holds no NULLs.
 */
#define DIRECT_BITS			10
#define MAX_DIRECT_ENTRIES	400

typedef struct DirectSlot
{
	Word		first;
	Word		last;
	Word		result;
} DirectSlot;

typedef struct CachedResult
{
	Word		value;
	bool		is_null;
} CachedResult;

struct WordCache
{
	LakeArena  *arena;
	int			column_count;
	const WordType **types;
	CachedFunction function;
	void	   *arg;

	LakeArena  *entries;		/* holds the table and values; NULL if empty */
	KeyTable	table;
	DirectSlot *direct;			/* in "entries"; created on first use */
	uint64_t   *generations;	/* of each argument */
	bool		has_nulls;

	/* Since the hit rate was last judged */
	uint64_t	lookups;
	uint64_t	misses;
	uint64_t	rows_to_bypass;
};

WordCache *
word_cache_create(LakeArena *arena, int column_count, CachedFunction function, void *arg)
{
	WordCache  *cache = lake_alloc(arena, sizeof *cache);

	cache->arena = arena;
	cache->column_count = column_count;
	cache->types = lake_alloc_array(arena, (size_t) column_count, sizeof *cache->types);
	for (int i = 0; i < column_count; i++)
		cache->types[i] = &word_type_plain;
	cache->generations = lake_alloc_array(arena, (size_t) column_count, sizeof(uint64_t));
	cache->function = function;
	cache->arg = arg;
	return cache;
}

void
word_cache_clear(WordCache *cache)
{
	if (cache->entries != NULL)
		lake_arena_destroy(cache->entries);
	cache->entries = NULL;
}

static bool
is_usable(const WordCache *cache, const WordColumn *columns)
{
	for (int i = 0; i < cache->column_count; i++)
	{
		if (columns[i].generation != cache->generations[i])
			return false;
	}
	return true;
}

/*
 * Empties the cache, and suspends it if most lookups have missed.  Results
 * for the current batch may still point to the old entries.
 */
static void
retire_entries(WordCache *cache, LakeArena *batch)
{
	lake_arena_adopt(batch, cache->entries);
	cache->entries = NULL;
	if (cache->misses < MIN_MISSES)
		return;
	if (cache->misses * 2 > cache->lookups)
		cache->rows_to_bypass = cache->lookups * SUSPEND_FACTOR;
	cache->lookups = cache->misses = 0;
}

/* Gets the table ready for a batch.  Returns false to bypass the cache. */
static bool
prepare(WordCache *cache, LakeArena *batch, const WordColumn *columns, uint32_t count)
{
	for (int i = 0; i < cache->column_count; i++)
	{
		if (columns[i].generation == GENERATION_NONE)
			return false;
	}
	if (cache->entries != NULL && !is_usable(cache, columns))
		retire_entries(cache, batch);
	if (cache->rows_to_bypass >= count)
	{
		cache->rows_to_bypass -= count;
		return false;
	}
	if (cache->entries == NULL)
	{
		cache->entries = lake_arena_create(cache->arena, "word cache");
		key_table_init(&cache->table, cache->entries, cache->types, cache->column_count,
					   cache->column_count, sizeof(CachedResult));
		for (int i = 0; i < cache->column_count; i++)
			cache->generations[i] = columns[i].generation;
		cache->direct = NULL;
		cache->has_nulls = false;
		cache->rows_to_bypass = 0;
	}
	return true;
}

/* Computes the results of the records from number "first" on. */
static void
fill_entries(WordCache *cache, LakeArena *batch, uint32_t first)
{
	const RecordArray *records = &cache->table.records;
	uint32_t	count = records->count - first;
	WordColumn *columns = record_array_range(batch, records, cache->column_count, first, count);
	WordColumn	results;

	for (int i = 0; i < cache->column_count; i++)
		columns[i].generation = cache->generations[i];
	results = cache->function(cache->arg, columns, count, cache->entries);
	for (uint32_t i = 0; i < count; i++)
	{
		CachedResult *entry = record_state(records, first + i);

		entry->value = results.values[i];
		entry->is_null = word_is_null(&results, i);
		cache->has_nulls |= entry->is_null;
	}
	cache->misses += count;
}

static WordColumn
look_up_hashed(WordCache *cache, LakeArena *batch, const WordColumn *columns, uint32_t count)
{
	RecordArray records;
	uint32_t	first_new;
	uint32_t   *ids;
	Word	   *values;
	bool	   *nulls = NULL;

	first_new = cache->table.records.count;
	ids = word_alloc_rows(batch, count);
	key_table_insert(&cache->table, columns, count, ids);
	records = cache->table.records;
	if (records.count > first_new)
		fill_entries(cache, batch, first_new);
	values = word_alloc(batch, count);
	for (uint32_t i = 0; i < count; i++)
		values[i] = ((const CachedResult *) record_state(&records, ids[i]))->value;
	if (cache->has_nulls)
	{
		nulls = lake_alloc_raw(batch, count);
		for (uint32_t i = 0; i < count; i++)
			nulls[i] = ((const CachedResult *) record_state(&records, ids[i]))->is_null;
	}
	return (WordColumn) {values, nulls, records.generation};
}

static inline DirectSlot *
direct_slot(DirectSlot *slots, Word first, Word last)
{
	uint64_t	hash = (uint64_t) first * UINT64_C(0x9e3779b97f4a7c15) +
		(uint64_t) last * UINT64_C(0xd6e8feb86659fd93);

	return &slots[hash >> (64 - DIRECT_BITS)];
}

/*
 * Sets the values of the rows that are in the array.  Stores the other rows in "missed", and
 * returns their number.  The compiler specializes this for a single column without NULLs.
 */
static inline __attribute__((always_inline))
uint32_t
read_slots(DirectSlot *slots, WordColumn first, WordColumn last, uint32_t count, Word *values,
		   uint32_t *missed)
{
	uint32_t	misses = 0;

	for (uint32_t i = 0; i < count; i++)
	{
		const DirectSlot *slot = direct_slot(slots, first.values[i], last.values[i]);

		if (__builtin_expect(slot->first == first.values[i] && slot->last == last.values[i] &&
							 !word_is_null(&first, i) && !word_is_null(&last, i), 1))
			values[i] = slot->result;
		else
			missed[misses++] = i;
	}
	return misses;
}

static WordColumn
look_up_direct(WordCache *cache, LakeArena *batch, const WordColumn *columns, uint32_t count)
{
	const WordColumn *last = &columns[cache->column_count - 1];
	WordColumn	only = {.values = columns->values};
	Word	   *values = word_alloc(batch, count);
	bool	   *nulls = NULL;
	uint32_t	missed[VECTOR_ROWS];
	uint32_t	misses;
	WordColumn	found;

	if (cache->direct == NULL)
	{
		/* An empty slot has arguments that belong in another. */
		cache->direct = lake_alloc(cache->entries, sizeof(DirectSlot) << DIRECT_BITS);
		direct_slot(cache->direct, 0, 0)->first = 1;
	}
	if (last == columns && last->nulls == NULL)
		misses = read_slots(cache->direct, only, only, count, values, missed);
	else
		misses = read_slots(cache->direct, *columns, *last, count, values, missed);
	if (misses == 0)
		return (WordColumn) {values, NULL, cache->table.records.generation};
	found = look_up_hashed(cache, batch,
						   word_select_all(batch, columns, cache->column_count, missed, misses),
						   misses);
	if (found.nulls != NULL)
		nulls = lake_alloc(batch, count);
	for (uint32_t i = 0; i < misses; i++)
	{
		uint32_t	row = missed[i];
		DirectSlot	entry = {columns->values[row], last->values[row], found.values[i]};

		values[row] = entry.result;
		if (nulls != NULL && found.nulls[i])
			nulls[row] = true;
		else if (!word_is_null(columns, row) && !word_is_null(last, row))
			*direct_slot(cache->direct, entry.first, entry.last) = entry;
	}
	return (WordColumn) {values, nulls, found.generation};
}

WordColumn
word_cache_apply(WordCache *cache, LakeArena *batch, const WordColumn *columns,
				 uint32_t count)
{
	uint32_t	entries;
	WordColumn	result;

	if (cache->column_count > MAX_ARGUMENTS || !prepare(cache, batch, columns, count))
		return cache->function(cache->arg, columns, count, batch);
	entries = cache->table.records.count;
	if ((cache->column_count == 1 || cache->column_count == 2) && entries > 0 &&
		entries <= MAX_DIRECT_ENTRIES && entries < count)
		result = look_up_direct(cache, batch, columns, count);
	else
		result = look_up_hashed(cache, batch, columns, count);
	cache->lookups += count;

	/*
	 * Large results must count towards this batch, so that the next is
	 * shorter.
	 */
	if (lake_arena_size(cache->entries) > MAX_CACHE_BYTES)
		retire_entries(cache, batch);
	return result;
}
