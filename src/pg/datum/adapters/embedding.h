/*
 * Conversion between lists of numbers and pgvector's types.
 */
#ifndef LAKE_EMBEDDING_H
#define LAKE_EMBEDDING_H

#include "types/row_buffer.h"

typedef struct EmbeddingForm EmbeddingForm;

/*
 * Prepares conversions for a pair of types for which extension_type_is_embedding() holds, in the
 * current memory context.  name is the column's, and is borrowed.
 */
extern EmbeddingForm *embedding_form_create(const LakeType *type, Oid base, int32 typmod,
											const char *name);

/* Converts a list that is not NULL.  Raises a data exception unless the result is exact. */
extern Datum embedding_from_list(const EmbeddingForm *form, const LakeVector *list, uint32 row,
								 MemoryContext context);

/* Appends a value as a list, which never changes it. */
extern void embedding_put(const EmbeddingForm *form, Datum datum, VectorBuilder *out);

#endif							/* LAKE_EMBEDDING_H */
