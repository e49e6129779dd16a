/*
 * The per-column state for converting Datums to vectors.
 */
#ifndef LAKE_DATUM_WRITER_H
#define LAKE_DATUM_WRITER_H

#include "types/row_buffer.h"
#include "types/type.h"

typedef struct DatumWriter DatumWriter;

/*
 * Appends one value that is not NULL; allocates in the current memory context,
 * which the caller resets.
 */
typedef void (*WriteDatum) (const DatumWriter *writer, Datum datum,
							VectorBuilder *out);

typedef struct ArrayWriter ArrayWriter;
typedef struct CompositeWriter CompositeWriter;
typedef struct JsonWriter JsonWriter;

/* how one column's, or one part's, Datums become values; made once a statement */
struct DatumWriter
{
	WriteDatum	write;
	const char *name;			/* of the column, with the path in it */
	const LakeType *type;
	bool		required;
	int64		limit;			/* 10^precision of short decimals */
	/* arrays, composites, jsonb; NULL for other types */
	ArrayWriter *array;
	CompositeWriter *composite;
	JsonWriter *json;
};

extern _Noreturn void writer_throw_null(const char *name);

static inline void
datum_writer_put(const DatumWriter *writer, Datum datum, bool is_null,
				 VectorBuilder *out)
{
	if (likely(!is_null))
		writer->write(writer, datum, out);
	else if (unlikely(writer->required))
		writer_throw_null(writer->name);
	else
		vector_append_null(out);
}

#endif							/* LAKE_DATUM_WRITER_H */
