/*
 * A sequence of rows that any number of cursors read at their own pace.
 */
#ifndef LAKE_WORD_SPOOL_H
#define LAKE_WORD_SPOOL_H

#include "kernel/word.h"

typedef struct WordSpool WordSpool;
typedef struct SpoolCursor SpoolCursor;

/*
 * Creates a spool in arena for rows of column_count columns.  types is borrowed.  The
 * rows beyond memory_limit bytes go to a temporary file, which is deleted with arena.
 */
extern WordSpool *word_spool_create(LakeArena *arena, const WordType *const *types,
									int column_count, size_t memory_limit);

/*
 * Appends copies of count rows.  Cursors need not see them before the next flush.
 * Throws if the file cannot be written.
 */
extern void word_spool_add(WordSpool *spool, const WordColumn *columns, uint32_t count);

/* Makes all rows visible.  Frequent calls make the batches small. */
extern void word_spool_flush(WordSpool *spool);

/* Removes all rows.  Each cursor must be rewound before it is used again. */
extern void word_spool_clear(WordSpool *spool);

/* Reports the most bytes that the rows have ever taken in memory and on disk. */
extern void word_spool_usage(const WordSpool *spool, size_t *memory, uint64_t *disk);

/* Creates a cursor before the first row, in the spool's arena. */
extern SpoolCursor *word_spool_open(WordSpool *spool);

/*
 * Reads the next rows and returns their number, or 0 if no more are visible yet.
 * *columns is valid until the cursor's next read, or until the spool is cleared.
 */
extern uint32_t word_spool_read(SpoolCursor *cursor, const WordColumn **columns);

/* Moves the cursor before the first row. */
extern void word_spool_rewind(SpoolCursor *cursor);

#endif							/* LAKE_WORD_SPOOL_H */
