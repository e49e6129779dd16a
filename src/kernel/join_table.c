/*
 * The hash table of a join, and the enumeration of its matches.
 *
 * Each record has a link: the number of the next record in its chain, and a bit
 * that tells whether the record has been matched.  The links are in an array of
 * their own, so that following a chain does not wait for the records.
 */
#include "base/hash.h"
#include "kernel/join_table.h"
#include "runtime/interrupts.h"

#define LINK_MATCHED		UINT32_C(0x80000000)

/* Keys are dense if there are at most this many possible values per row. */
#define MAX_HEADS_PER_ROW	5

/* An array of this many heads is cheap however few rows there are. */
#define FREE_HEADS			8192

#define MATCH_BLOCK_ROWS	32

/* Limits for SharedValues, each of which takes about 200 kB besides its values */
#define MIN_SHARING_ROWS	64
#define MAX_SHARED_COLUMNS	32
#define MAX_SHARED_VALUES	2048
#define MAX_SHARED_BYTES	((size_t) 256 << 10)

/* Limits for ColumnCopy: the reads per record, and the size of all copies */
#define MIN_READS_TO_COPY	4
#define MAX_COPIED_WORDS	(UINT32_C(1) << 18)

/* A dimension's attribute takes several times less of the cache as an array than in the records. */
struct ColumnCopy
{
	uint64_t	reads;
	WordColumn	words;			/* by record; values is NULL until it is made */
};

static inline uint32_t *
link_of(const JoinTable *table, uint32_t id)
{
	return &table->links[id];
}

/* ---- loading ---- */

/*
 * Rows with equal values in a column share one copy.  Besides saving memory, that
 * makes their words identical, so that grouping by an attribute of a dimension or
 * computing with it hits a small cache.
 */
struct SharedValues
{
	WordType	type;			/* compares bytes */
	const WordType *type_list;	/* points to that */
	const WordType *column_type;
	KeyTable	values;
};

static size_t
shared_size(const WordType *type, Word word)
{
	const WordType *column_type = ((const SharedValues *) type)->column_type;

	return column_type->size(column_type, word);
}

static uint64_t
shared_hash(const WordType *type, Word word)
{
	size_t		size = shared_size(type, word);

	return size == 0 ? (uint64_t) word : hash_xxh3(word_to_pointer(word), size);
}

static bool
shared_equal(const WordType *type, Word a, Word b)
{
	size_t		size = shared_size(type, a);

	return size > 0 && size == shared_size(type, b) &&
		memcmp(word_to_pointer(a), word_to_pointer(b), size) == 0;
}

/* Replaces a column with pointers to shared copies, unless it has too many values. */
static void
share_values(JoinTable *table, int column, WordColumn *words, uint32_t count, LakeArena *batch)
{
	RecordArray *records = &table->keys.records;
	SharedValues *shared = &table->shared[column];
	const RecordArray *copies = &shared->values.records;
	uint32_t	ids[VECTOR_ROWS];

	if (shared->column_type == NULL)
	{
		shared->type = (WordType) {.size = shared_size, .hash = shared_hash, .equal = shared_equal};
		shared->type_list = &shared->type;
		shared->column_type = table->types[column];
		key_table_init(&shared->values, records->arena, &shared->type_list, 1, 1, 0);
	}
	if (copies->count > MAX_SHARED_VALUES || copies->value_bytes > MAX_SHARED_BYTES)
		return;
	table->shared_bytes -= record_array_size(copies);
	key_table_insert(&shared->values, words, count, ids);
	table->shared_bytes += record_array_size(copies);
	*words = record_array_column(batch, copies, 0, ids, count);
	table->types[column] = &word_type_plain;
	records->columns[column].has_pointers = true;
}

JoinTable *
join_table_create(LakeArena *arena, const WordType *const *types, int column_count,
				  int key_count)
{
	JoinTable  *table = lake_alloc(arena, sizeof *table);
	size_t		size = (size_t) column_count * sizeof *types;

	table->types = memcpy(lake_alloc_raw(arena, size), types, size);
	table->shared = lake_alloc_array(arena, (size_t) column_count, sizeof *table->shared);
	table->copies = lake_alloc_array(arena, (size_t) column_count, sizeof *table->copies);
	table->first_key = INT64_MAX;
	table->last_key = INT64_MIN;
	key_table_init(&table->keys, arena, table->types, column_count, key_count, 0);
	return table;
}

void
join_table_add(JoinTable *table, LakeArena *batch, const WordColumn *columns, uint32_t count)
{
	RecordArray *records = &table->keys.records;
	int			width = records->column_count;
	WordColumn *words = word_select_all(batch, columns, width, word_all_rows(), count);

	for (int i = table->keys.key_count; i < width && i < MAX_SHARED_COLUMNS; i++)
	{
		if (records->count + count >= MIN_SHARING_ROWS && table->types[i]->size != NULL &&
			words[i].generation != GENERATION_PERMANENT)
			share_values(table, i, &words[i], count, batch);
	}
	for (uint32_t i = 0; i < count; i++)
	{
		Word		key = words[0].values[i];

		record_array_add(records, words, i);
		table->first_key = key < table->first_key ? key : table->first_key;
		table->last_key = key > table->last_key ? key : table->last_key;
	}
	for (int i = 0; i < width; i++)
	{
		if (table->shared[i].column_type != NULL)
			table->types[i] = table->shared[i].column_type;
	}
}

/* Returns the length of the array of heads, or 0 if the key does not suit one. */
static uint64_t
count_heads(const JoinTable *table)
{
	const RecordArray *records = &table->keys.records;
	uint64_t	range = (uint64_t) table->last_key - (uint64_t) table->first_key;

	if (table->keys.key_count != 1 || records->types[0]->equal != NULL ||
		records->columns[0].has_nulls || records->count == 0)
		return 0;
	return range < (uint64_t) records->count * MAX_HEADS_PER_ROW + FREE_HEADS ? range + 1 : 0;
}

size_t
join_table_size(const JoinTable *table)
{
	size_t		count = table->keys.records.count;
	size_t		slots = key_table_slot_bytes(table->keys.records.count);
	size_t		heads = count_heads(table) * sizeof *table->heads;

	return record_array_size(&table->keys.records) + table->shared_bytes +
		count * sizeof *table->links + (heads > 0 ? heads : slots);
}

void
join_table_discard(JoinTable *table)
{
	uint32_t   *heads = table->heads;
	uint32_t   *links = table->links;

	table->heads = table->links = NULL;
	word_free_large(table->keys.records.arena, links, table->keys.records.count * sizeof *links);
	word_free_large(table->keys.records.arena, heads, table->head_count * sizeof *heads);
	key_table_discard(&table->keys);
}

/* ---- indexing ---- */

static void
index_by_heads(JoinTable *table)
{
	const RecordArray *records = &table->keys.records;

	for (uint64_t i = 0; i < table->head_count; i++)
	{
		if (i % 65536 == 0)
			lake_check_interrupts();
		table->heads[i] = RECORD_NONE;
	}
	for (uint32_t id = records->count; id-- > 0;)
	{
		uint32_t   *head = &table->heads[*(const Word *) record_at(records, id) - table->first_key];

		if (id % 65536 == 0)
			lake_check_interrupts();
		table->chain_count += *head == RECORD_NONE;
		*link_of(table, id) = *head;
		*head = id;
	}
}

static void
index_by_hash(JoinTable *table)
{
	KeyTable   *keys = &table->keys;
	uint32_t	total = keys->records.count;
	LakeArena  *batch = lake_arena_create(keys->records.arena, "join index");
	uint32_t	heads[VECTOR_ROWS];

	key_table_reserve(keys, total);
	for (uint32_t first = 0; first < total; first += VECTOR_ROWS)
	{
		uint32_t	count = total - first < VECTOR_ROWS ? total - first : VECTOR_ROWS;

		lake_check_interrupts();
		key_table_index(keys, record_array_range(batch, &keys->records, keys->key_count,
												 first, count), first, count, heads);
		for (uint32_t i = 0; i < count; i++)
		{
			uint32_t	id = first + i;

			*link_of(table, id) = heads[i] == id ? RECORD_NONE : *link_of(table, heads[i]);
			if (heads[i] != id)
				*link_of(table, heads[i]) = id;
		}
		lake_arena_reset(batch);
	}
	table->chain_count = keys->slots_used;
	lake_arena_destroy(batch);
}

void
join_table_index(JoinTable *table)
{
	table->chain_count = 0;
	if (table->links == NULL)
		table->links = word_alloc_rows(table->keys.records.arena, table->keys.records.count);
	if (table->heads == NULL && (table->head_count = count_heads(table)) > 0)
		table->heads = lake_alloc_raw(table->keys.records.arena,
									  table->head_count * sizeof *table->heads);
	if (table->heads != NULL)
		index_by_heads(table);
	else
		index_by_hash(table);
}

uint32_t *
join_table_chains(const JoinTable *table, LakeArena *arena)
{
	uint32_t	count = table->keys.records.count;
	uint32_t   *chains = word_alloc_rows(arena, count);

	for (uint32_t id = 0; id < count; id++)
	{
		lake_poll_interrupts();
		chains[id] = RECORD_NONE;
	}
	for (uint32_t head = 0; head < count; head++)
	{
		for (uint32_t id = head; id != RECORD_NONE && chains[id] == RECORD_NONE;
			 id = *link_of(table, id) & ~LINK_MATCHED)
		{
			lake_poll_interrupts();
			chains[id] = head;
		}
	}
	return chains;
}

/* ---- probing ---- */

WordColumn
join_table_column(JoinTable *table, LakeArena *batch, int column, const uint32_t *ids,
				  uint32_t count)
{
	const RecordArray *records = &table->keys.records;
	ColumnCopy *copy = &table->copies[column];

	if (copy->words.values == NULL)
	{
		uint32_t   *all;

		copy->reads += count;
		if (copy->reads <= (uint64_t) records->count * MIN_READS_TO_COPY ||
			table->copied_words + records->count > MAX_COPIED_WORDS)
			return record_array_column(batch, records, column, ids, count);
		all = word_alloc_rows(batch, records->count);
		for (uint32_t id = 0; id < records->count; id++)
			all[id] = id;
		copy->words = record_array_column(records->arena, records, column, all, records->count);
		table->copied_words += records->count;
	}
	return word_select(batch, &copy->words, ids, count);
}

static void
find_heads(const JoinTable *table, const Word *keys, uint32_t count, uint32_t *ids)
{
	const uint32_t *heads = table->heads;
	uint64_t	first_key = (uint64_t) table->first_key;
	uint64_t	head_count = table->head_count;

	for (uint32_t i = 0; i < count; i++)
	{
		uint64_t	index = (uint64_t) keys[i] - first_key;

		ids[i] = index < head_count ? heads[index] : RECORD_NONE;
	}
}

/*
 * Returns a number of leading rows that all have a candidate.  With a foreign key or a run-time
 * filter, that is nearly all.  Working in blocks lets compilers vectorize the loop at -O2.
 */
static uint32_t
count_leading_matches(const uint32_t *candidates, uint32_t count)
{
	size_t		done = 0;

	for (; done + MATCH_BLOCK_ROWS <= count; done += MATCH_BLOCK_ROWS)
	{
		uint32_t	bits = 0;

		for (size_t i = 0; i < MATCH_BLOCK_ROWS; i++)
			bits |= candidates[done + i];
		if (bits >= RECORD_NONE)
			break;
	}
	return (uint32_t) done;
}

/* Starts the first round on those of count rows that have candidates. */
static void
begin_rounds(JoinProbe *probe, const uint32_t *rows, const uint32_t *candidates, uint32_t count)
{
	uint32_t	found = count_leading_matches(candidates, count);

	memmove(probe->rows, rows, found * sizeof *rows);
	memmove(probe->candidates, candidates, found * sizeof *candidates);
	for (uint32_t i = found; i < count; i++)
	{
		uint32_t	id = candidates[i];

		probe->rows[found] = rows[i];
		probe->candidates[found] = id;
		found += id != RECORD_NONE;
	}
	probe->count = found;
	probe->position = probe->kept = 0;
	probe->round_length = probe->once_per_probe ? 1 : VECTOR_ROWS;
}

void
join_probe_begin(JoinTable *table, JoinProbe *probe, LakeArena *batch,
				 const WordColumn *keys, uint32_t row_count)
{
	int			key_count = table->keys.key_count;
	uint32_t	count = row_count;
	const uint32_t *rows = word_rows_without_nulls(batch, keys, key_count, &count);
	WordColumn *present = word_select_all(batch, keys, key_count, rows, count);

	for (int i = 0; i < key_count; i++)
		present[i].nulls = NULL;
	if (table->heads != NULL)
		find_heads(table, present[0].values, count, probe->candidates);
	else
		key_table_find(&table->keys, present, count, probe->candidates);
	probe->index = NULL;
	probe->first_row = 0;
	probe->end_row = probe->row_count = row_count;
	begin_rounds(probe, rows, probe->candidates, count);
}

void
join_probe_narrow(JoinProbe *probe, JoinIndex *index, const WordColumn *columns)
{
	probe->index = index;
	join_index_search(index, columns, probe->rows, probe->count, probe->candidates);
	begin_rounds(probe, probe->rows, probe->candidates, probe->count);
}

bool
join_probe_continue(JoinProbe *probe, uint32_t length)
{
	uint32_t	left = probe->row_count - probe->end_row;

	probe->first_row = probe->end_row;
	probe->end_row += length < left ? length : left;
	begin_rounds(probe, word_all_rows() + probe->first_row, probe->postponed + probe->first_row,
				 probe->end_row - probe->first_row);
	return left > 0;
}

void
join_probe_undo(JoinProbe *probe, const uint32_t *rows, const uint32_t *ids, uint32_t count,
				uint32_t length)
{
	uint32_t	old_length = probe->end_row - probe->first_row;

	for (uint32_t row = probe->first_row; row < probe->end_row; row++)
		probe->postponed[row] = RECORD_NONE;
	for (uint32_t i = 0; i < probe->count; i++)
	{
		if (i < probe->kept || i >= probe->position)
			probe->postponed[probe->rows[i]] = probe->candidates[i];
	}
	/* Each row resumes at its first pair. */
	for (uint32_t i = count; i-- > 0;)
		probe->postponed[rows[i]] = ids[i];
	probe->end_row = probe->first_row;
	join_probe_continue(probe, length < old_length ? length : old_length);
}

/*
 * Returns the first unmatched record of the chain from id on.  Shortening the
 * chain keeps many probe rows from walking over the same matched records.
 */
static uint32_t
skip_matched(JoinTable *table, uint32_t id)
{
	uint32_t	result = id;

	while (result != RECORD_NONE && (*link_of(table, result) & LINK_MATCHED) != 0)
		result = *link_of(table, result) & ~LINK_MATCHED;
	if (result != id)
		*link_of(table, id) = result | LINK_MATCHED;
	return result;
}

/* Stores pairs of one probe row from its index, like join_index_walk(). */
static uint32_t
walk_index(const JoinTable *table, const JoinProbe *probe, uint32_t row, uint32_t *next,
		   uint32_t limit, uint32_t *rows, uint32_t *ids)
{
	uint32_t	found = join_index_walk(probe->index, row, next, limit, ids);
	uint32_t	count = 0;

	lake_poll_interrupts();
	for (uint32_t i = 0; i < found; i++)
	{
		uint32_t	id = ids[i];

		rows[count] = row;
		ids[count] = id;
		count += !probe->once_per_build || (*link_of(table, id) & LINK_MATCHED) == 0;
	}
	return count;
}

/* Continues the current round.  See join_probe_next() for the arguments. */
static uint32_t
continue_round(JoinTable *table, JoinProbe *probe, uint32_t limit, uint32_t *rows,
			   uint32_t *ids)
{
	const uint32_t *links = table->links;
	bool		once_per_build = probe->once_per_build;
	bool		has_index = probe->index != NULL;
	uint32_t	position = probe->position;
	uint32_t	count = 0;

	for (; position < probe->count && count < limit; position++)
	{
		uint32_t	row = probe->rows[position];
		uint32_t	id = probe->candidates[position];
		uint32_t	end = limit - count < probe->round_length ? limit :
			count + probe->round_length;

		if (probe->once_per_probe && probe->matched[row])
			continue;
		if (has_index)
		{
			count += walk_index(table, probe, row, &probe->candidates[position], end - count,
								rows + count, ids + count);
			id = probe->candidates[position];
		}
		while (!has_index && count < end && id != RECORD_NONE)
		{
			if (once_per_build && (id = skip_matched(table, id)) == RECORD_NONE)
				break;
			rows[count] = row;
			ids[count++] = id;
			id = links[id] & ~LINK_MATCHED;
		}

		/*
		 * Keep the pairs in the order of the probe rows, as a row executor
		 * does.
		 */
		if (id != RECORD_NONE && !probe->once_per_probe)
		{
			probe->candidates[position] = id;
			break;
		}
		if (id != RECORD_NONE)
		{
			probe->rows[probe->kept] = row;
			probe->candidates[probe->kept++] = id;
		}
	}
	probe->position = position;
	return count;
}

/* With unique keys, the pairs are known without reading any record. */
static uint32_t
copy_pairs(JoinProbe *probe, uint32_t limit, uint32_t *rows, uint32_t *ids)
{
	uint32_t	count = probe->count - probe->position < limit ? probe->count - probe->position :
		limit;

	memcpy(rows, probe->rows + probe->position, count * sizeof *rows);
	memcpy(ids, probe->candidates + probe->position, count * sizeof *ids);
	probe->position += count;
	return count;
}

/*
 * The probe rows are visited in rounds.  Where one match per row suffices, the
 * first round offers one candidate each, and later rounds twice as many as the
 * one before, so a long chain costs at most twice the work of a row executor.
 */
uint32_t
join_probe_next(JoinTable *table, JoinProbe *probe, uint32_t limit, uint32_t *rows,
				uint32_t *ids)
{
	uint32_t	count = 0;

	if (table->chain_count == table->keys.records.count && !probe->once_per_probe &&
		!probe->once_per_build)
		return copy_pairs(probe, limit, rows, ids);
	while (count == 0 && probe->count > 0)
	{
		count = continue_round(table, probe, limit, rows, ids);
		if (probe->position == probe->count)
		{
			probe->count = probe->kept;
			probe->position = probe->kept = 0;
			if (probe->round_length < VECTOR_ROWS)
				probe->round_length *= 2;
		}
	}
	return count;
}

uint32_t
join_probe_accept(JoinTable *table, JoinProbe *probe, bool marks_build, uint32_t *rows,
				  uint32_t *ids, uint32_t count)
{
	uint32_t	kept = 0;

	for (uint32_t i = 0; i < count; i++)
	{
		uint32_t	row = rows[i];
		uint32_t	id = ids[i];

		if (probe->once_per_probe && probe->matched[row])
			continue;
		if (probe->once_per_build && (*link_of(table, id) & LINK_MATCHED) != 0)
			continue;
		probe->matched[row] = true;
		if (marks_build)
			*link_of(table, id) |= LINK_MATCHED;
		rows[kept] = row;
		ids[kept++] = id;
	}
	return kept;
}

uint32_t
join_table_unmatched(const JoinTable *table, uint32_t *next, uint32_t limit, uint32_t *ids)
{
	uint32_t	count = 0;

	for (; *next < table->keys.records.count && count < limit; (*next)++)
	{
		if (*next % 65536 == 0)
			lake_check_interrupts();
		ids[count] = *next;
		count += (*link_of(table, *next) & LINK_MATCHED) == 0;
	}
	return count;
}
