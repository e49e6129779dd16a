/*
 * Column vectors to Datums: which way a column goes, and what holds for all.
 */
#ifndef LAKE_TO_DATUM_H
#define LAKE_TO_DATUM_H

#include "pg/datum/converter.h"
#include "types/type.h"
#include "types/vector.h"

/*
 * Throws 0A000 or 42804, naming column and types, when the pair is not
 * readable.
 */
extern ColumnConverter *column_converter_create(MemoryContext context,
												const LakeType *type,
												Oid type_oid, int32 typmod,
												const char *column_name);

/* Returns whether conversion evaluates domain constraints, at any depth. */
extern bool column_converter_checks_domains(const ColumnConverter *converter);

/* Turns those checks off, for values that no query result depends on. */
extern void column_converter_ignore_domains(ColumnConverter *converter);

/*
 * Datums of the selected rows, in selection order.  By-reference Datums are in
 * context (reset by the caller a batch) or, for dictionary entries, owned by
 * the converter until it meets another dictionary.  Returns the number of rows
 * converted: fewer than count, but one at least, once Datums in context have
 * taken room bytes.  Throws 22003, 22001, 22008, 22021 as decisions 3.5 says.
 */
extern uint32_t column_converter_convert(ColumnConverter *converter,
										 const LakeVector *vector,
										 const uint32_t *selection,
										 uint32_t count, Size room,
										 MemoryContext context,
										 Datum *values, bool *nulls);

/* column_converter_convert without a frame of its own */
extern uint32 converter_convert(ColumnConverter *converter,
								const LakeVector *vector,
								const uint32 *selection, uint32 count,
								Size room, MemoryContext context,
								Datum *values, bool *nulls);

#endif							/* LAKE_TO_DATUM_H */
