/*
 * Converting the result of a query to Parquet.
 */
#ifndef LAKE_EXPORT_PARQUET_H
#define LAKE_EXPORT_PARQUET_H

#include "executor/tuptable.h"
#include "utils/tuplestore.h"

#include "pg/datum/datum_writer.h"
#include "plain_files/plain_writer.h"

typedef struct Export
{
	MemoryContext context;		/* owns everything */
	MemoryContext row_context;
	OutputFile *output;
	LakeCodec	codec;
	Size		memory_limit;	/* bytes for a row group */
	TupleDesc	desc;			/* attndims is -1 while it is unknown */
	int			unknown_arrays; /* number of such columns */
	Tuplestorestate *held_rows; /* rows received meanwhile, or NULL */
	LakeSchema	schema;
	DatumWriter **columns;
	LakeArena  *batch_arena;	/* owns rows */
	RowBuffer  *rows;
	PlainWriter *writer;
} Export;

/*
 * Starts an export in a child of context.  output is NULL in each of "encoders" processes that only
 * pack row groups, which must not have array columns.  Raises 0A000 for an unsupported type.
 */
extern Export *export_parquet_begin(MemoryContext context, TupleDesc desc, OutputFile *output,
									LakeCodec codec, int encoders);

extern void export_parquet_row(Export *export, TupleTableSlot *slot);

/* Encodes export->rows if they fill a batch or force is set.  That can replace the buffer. */
extern void export_parquet_flush(Export *export, bool force);

/* Writes the remaining rows and the footer.  The caller must then finish the output. */
extern void export_parquet_finish(Export *export);

#endif							/* LAKE_EXPORT_PARQUET_H */
