/*
 * Loading the columns of a lake scan as words.
 */
#ifndef LAKE_SCAN_WORDS_H
#define LAKE_SCAN_WORDS_H

#include "kernel/vector_words.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/vector_type.h"

/*
 * Loads an attribute of the scan tuple, given by its index and type, for count
 * rows of the reader's current batch.  Allocates in the current memory context.
 * A value that cannot be converted raises an error, or abandons the attempt if
 * missing_ok is set.
 */
extern WordColumn scan_fetch_words(LakeScan *scan, int attribute, const VectorType *type,
								   const uint32 *rows, uint32 count, bool missing_ok,
								   BatchAttempt *attempt);

/* Likewise for the ctid or the whole row of a statement's target. */
extern WordColumn scan_fetch_row_identity(LakeScan *scan, AttrNumber attnum, const uint32 *rows,
										  uint32 count, BatchAttempt *attempt);

/*
 * Returns the reader's own vector for those rows of an attribute, and sets *mapping.  Returns NULL
 * if its values cannot be mapped to words directly.
 */
extern const LakeVector *scan_fetch_vector(LakeScan *scan, int attribute, const VectorType *type,
										   const uint32 *rows, uint32 count, WordMapping *mapping);

#endif							/* LAKE_SCAN_WORDS_H */
