/*
 * A hash table from keys to record numbers, which processes a batch of rows at
 * a time.  Grouping, DISTINCT, joins and cached expressions all use it.
 *
 * The key is the first few columns of a record.  NULL keys are equal to each
 * other, as in GROUP BY.  In the functions below, columns has at least the key
 * columns of count rows, and ids receives a record number for each row.
 */
#ifndef LAKE_KEY_TABLE_H
#define LAKE_KEY_TABLE_H

#include "kernel/record_array.h"

typedef struct KeyTable
{
	RecordArray records;
	int			key_count;
	uint64_t   *slots;			/* high half of the hash, record number + 1 */
	int			slot_bits;		/* base-2 logarithm of the number of slots */
	uint32_t	slots_used;
	size_t		max_value_bytes;	/* see key_table_insert(); initially no
									 * limit */

	/* For key_table_find() */
	uint64_t	misses;			/* in consecutive batches that found few keys */
	uint64_t   *bitmap;			/* by the leading bits of each hash; or NULL */
	uint32_t	bitmap_keys;	/* slots_used when it was built */
} KeyTable;

/* Initializes an empty table.  The other arguments are for record_array_init(). */
extern void key_table_init(KeyTable *table, LakeArena *arena, const WordType *const *types,
						   int column_count, int key_count, size_t state_size);

/* Looks up the rows.  The number of an absent key is RECORD_NONE. */
extern void key_table_find(KeyTable *table, const WordColumn *columns, uint32_t count,
						   uint32_t *ids);

/*
 * Looks up the rows, and appends a record for each absent key, in row order.
 * columns must have all columns of a record.  Once the records' values exceed
 * max_value_bytes, absent keys get RECORD_NONE instead.
 */
extern void key_table_insert(KeyTable *table, const WordColumn *columns, uint32_t count,
							 uint32_t *ids);

/* Inserts or only finds the rows, whose hashes come from word_hash_rows(). */
extern void key_table_lookup(KeyTable *table, const WordColumn *columns, const uint64_t *hashes,
							 uint32_t count, bool inserts, uint32_t *ids);

/*
 * Like key_table_insert(), for rows that are already the consecutive records
 * from number "first" on.  Of records with equal keys, the first one is found.
 */
extern void key_table_index(KeyTable *table, const WordColumn *columns, uint32_t first,
							uint32_t count, uint32_t *ids);

/* Makes room for key_count keys in total, so that the table need not grow. */
extern void key_table_reserve(KeyTable *table, uint32_t key_count);

/* Like record_array_discard(), for the whole table. */
extern void key_table_discard(KeyTable *table);

/* Returns the bytes of slots that key_count keys need, apart from their records. */
extern size_t key_table_slot_bytes(uint32_t key_count);

#endif							/* LAKE_KEY_TABLE_H */
