/*
 * Loading the columns of a lake scan as words.
 */
#ifndef LAKE_SCAN_WORDS_H
#define LAKE_SCAN_WORDS_H

#include "kernel/vector_words.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/vector_type.h"
#include "pg/vector/node/domain_batch.h"

/* What it takes to load an attribute of the scan tuple */
typedef struct WordLoader
{
	int			attribute;		/* its index */
	VectorType *type;
	DomainBatchCheck *domain;	/* created on first use */
} WordLoader;

/* Returns a palloc'd loader.  The current memory context must last as long as the scan. */
extern WordLoader *word_loader_create(const LakeScan *scan, int attribute);

/*
 * Loads an attribute for count rows of the reader's current batch.  Allocates in the current
 * memory context.
 *
 * A value that cannot be converted raises an error, or abandons the attempt if
 * missing_ok is set.
 */
extern WordColumn scan_fetch_words(LakeScan *scan, WordLoader *loader, const uint32 *rows,
								   uint32 count, bool missing_ok, BatchAttempt *attempt);

/* Are an attribute's values made by the input function of their type? */
extern bool scan_parses_text(LakeScan *scan, const WordLoader *loader);

/* Like scan_fetch_words(), for the ctid or the whole row of a statement's target. */
extern WordColumn scan_fetch_row_identity(LakeScan *scan, AttrNumber attnum, const uint32 *rows,
										  uint32 count, BatchAttempt *attempt);

/*
 * Returns the reader's own vector for those rows of an attribute, and sets *mapping.  Returns NULL
 * if its values cannot be mapped to words directly.  Their precision and domain are not checked.
 */
extern const LakeVector *scan_fetch_vector(LakeScan *scan, const WordLoader *loader,
										   const uint32 *rows, uint32 count, WordMapping *mapping);

/* Implements BatchSource.fetch_cast for an attribute that is a member of a document. */
extern bool scan_fetch_cast(LakeScan *scan, int attribute, Oid type, const uint32 *rows,
							uint32 count, WordColumn *result);

#endif							/* LAKE_SCAN_WORDS_H */
