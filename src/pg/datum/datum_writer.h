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

/* Writer of one column or nested field, created once per statement */
struct DatumWriter
{
	WriteDatum	write;
	const char *name;			/* column name and field path, for messages */
	const LakeType *type;
	bool		required;
	int64		limit;			/* 10^precision, for 64-bit decimals */
	/* At most one of these is set, depending on the column's type. */
	ArrayWriter *array;
	CompositeWriter *composite;
	JsonWriter *json;
	struct TextForm *text_form;
	struct EmbeddingForm *embedding;
	struct SpatialForm *spatial;
};

/* Reports a not-null violation for the named column or field. */
[[noreturn]] extern void writer_throw_null(const char *name);

/*
 * Appends a Datum or NULL to out.  Raises an error if the value does not fit
 * the lake type, or is NULL in a required field.
 */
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
