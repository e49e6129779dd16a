/*
 * Conversion between lists of numbers and pgvector's types.
 */
#ifndef LAKE_EMBEDDING_H
#define LAKE_EMBEDDING_H

#include "pg/datum/converter.h"
#include "pg/datum/datum_writer.h"

/*
 * Sets up the conversion to a base type for which extension_type_is_embedding() holds, in the
 * current memory context.  A list that the type cannot hold exactly raises a data exception.
 */
extern void converter_init_embedding(ColumnConverter *converter, Oid base, int32 typmod);

/* Sets up the inverse of converter_init_embedding(), which never changes a value. */
extern void datum_writer_init_embedding(DatumWriter *writer, Oid base);

#endif							/* LAKE_EMBEDDING_H */
