/*
 * The hash table of a join, and the enumeration of its matches.
 *
 * All build rows are added first, and then indexed.  Rows with equal keys form
 * a chain.  A key that contains a NULL matches nothing.
 */
#ifndef LAKE_JOIN_TABLE_H
#define LAKE_JOIN_TABLE_H

#include "kernel/join_index.h"
#include "kernel/key_table.h"

typedef struct SharedValues SharedValues;
typedef struct ColumnCopy ColumnCopy;

typedef struct JoinTable
{
	KeyTable	keys;			/* one record per build row */
	const WordType **types;		/* of the records */
	SharedValues *shared;		/* by column */
	size_t		shared_bytes;
	ColumnCopy *copies;			/* by column */
	uint32_t	copied_words;
	uint32_t   *links;			/* by record */
	uint32_t	chain_count;	/* of distinct keys */

	/* A single key of dense integers is an index into this array instead. */
	uint32_t   *heads;
	Word		first_key;
	Word		last_key;
	uint64_t	head_count;
} JoinTable;

/* The state of matching one batch of probe rows */
typedef struct JoinProbe
{
	/* Set by the caller */
	bool		once_per_probe; /* skip probe rows that have matched */
	bool		once_per_build; /* skip build rows that have matched */
	bool		matched[VECTOR_ROWS];	/* by probe row */

	const JoinIndex *index;		/* narrows the chains for this batch, or NULL */

	/* The range of the batch's rows that is being matched; initially all */
	uint32_t	first_row;
	uint32_t	end_row;
	uint32_t	row_count;
	uint32_t	postponed[VECTOR_ROWS]; /* the next candidate of later rows */

	/*
	 * The rows of the range that have more candidates, and the next one of
	 * each
	 */
	uint32_t	rows[VECTOR_ROWS];
	uint32_t	candidates[VECTOR_ROWS];
	uint32_t	count;
	uint32_t	position;		/* next index to visit in this round */
	uint32_t	kept;			/* entries that remain for the next round */
	uint32_t	round_length;	/* maximum candidates per row and round */
} JoinProbe;

/*
 * Creates an empty table in arena.  The first key_count of column_count columns
 * are the key.  types is borrowed.
 */
extern JoinTable *join_table_create(LakeArena *arena, const WordType *const *types,
									int column_count, int key_count);

/* Copies count rows into the table.  The arena "batch" is for temporary data. */
extern void join_table_add(JoinTable *table, LakeArena *batch, const WordColumn *columns,
						   uint32_t count);

/* Returns the size in bytes that the table will have when it is indexed. */
extern size_t join_table_size(const JoinTable *table);

/* Like record_array_discard(), for the whole table. */
extern void join_table_discard(JoinTable *table);

/* Indexes the rows and marks them as unmatched.  This can be repeated. */
extern void join_table_index(JoinTable *table);

/* Returns the lowest record number in the chain of each record, in arena. */
extern uint32_t *join_table_chains(const JoinTable *table, LakeArena *arena);

/*
 * Looks up count probe rows.  keys need not outlive the call, and the arena
 * "batch" is for temporary data.  probe->matched is left as it is.
 */
extern void join_probe_begin(JoinTable *table, JoinProbe *probe, LakeArena *batch,
							 const WordColumn *keys, uint32_t count);

/*
 * Restricts a batch that has just begun to the candidates of an index on the table.
 * columns has the words for the probe->count rows in probe->rows.
 */
extern void join_probe_narrow(JoinProbe *probe, JoinIndex *index, const WordColumn *columns);

/*
 * Stores up to limit pairs of a probe row and a build record with equal keys in
 * rows and ids, and returns their number, or 0 if the range has no more.
 */
extern uint32_t join_probe_next(JoinTable *table, JoinProbe *probe, uint32_t limit,
								uint32_t *rows, uint32_t *ids);

/*
 * Takes back the count pairs that join_probe_next() has just returned, and shorten
 * the range of probe rows to at most length.
 */
extern void join_probe_undo(JoinProbe *probe, const uint32_t *rows, const uint32_t *ids,
							uint32_t count, uint32_t length);

/* Advances to a range of up to length probe rows.  Returns false if none are left. */
extern bool join_probe_continue(JoinProbe *probe, uint32_t length);

/*
 * Records count pairs as matches, in the build rows too if marks_build is set.
 * Removes the pairs that once_per_probe or once_per_build exclude, and returns
 * the number left.
 */
extern uint32_t join_probe_accept(JoinTable *table, JoinProbe *probe, bool marks_build,
								  uint32_t *rows, uint32_t *ids, uint32_t count);

/*
 * Stores up to limit unmatched build records in ids, and returns their number.
 * The search starts at *next, which is advanced.
 */
extern uint32_t join_table_unmatched(const JoinTable *table, uint32_t *next,
									 uint32_t limit, uint32_t *ids);

/* Like record_array_column(), for a table that has been indexed. */
extern WordColumn join_table_column(JoinTable *table, LakeArena *batch, int column,
									const uint32_t *ids, uint32_t count);

#endif							/* LAKE_JOIN_TABLE_H */
