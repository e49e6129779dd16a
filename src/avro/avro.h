/*
 * Decoded values of Avro object container files, the format of Iceberg
 * manifests and manifest lists. See "Object Container Files" in the Avro
 * specification.
 *
 * To read a file, open it, project each field that you need, and call
 * avro_reader_next until it returns NULL. Each projection returns a slot
 * number, which is the field's index in the decoded record. Other fields are
 * skipped. Projecting after the first avro_reader_next throws INTERNAL.
 *
 * A field is identified by a path of "depth" Iceberg field IDs, starting at
 * the top-level record; for example, {2, 134} is data_file.content. A field
 * that is missing from the file's schema decodes as AVRO_NULL. A path through
 * a field that is not a record throws UNSUPPORTED.
 *
 * The reader throws LIMIT beyond 64 MiB of header, 256 MiB per block
 * (compressed or not), 2^22 list values per record, 64 levels of nesting or
 * 100,000 types in the schema.
 */
#ifndef LAKE_AVRO_H
#define LAKE_AVRO_H

#include "runtime/runtime.h"

typedef enum AvroKind
{
	AVRO_NULL,					/* null, or the field is not in the file */
	AVRO_BOOL,					/* stored in i, as 0 or 1 */
	AVRO_INT,					/* int, long or enum index, stored in i */
	AVRO_FLOAT,					/* stored in d */
	AVRO_DOUBLE,				/* stored in d */
	AVRO_BYTES,					/* bytes, string or fixed, stored in bytes */
	AVRO_LIST					/* array, stored in list */
} AvroKind;

/*
 * A decoded value. The memory that bytes and list.items point to belongs to
 * the reader and is valid until the next avro_reader_next.
 */
typedef struct AvroSlot AvroSlot;
struct AvroSlot
{
	AvroKind	kind;
	union
	{
		int64_t		i;
		double		d;
		LakeBytes	bytes;
		struct
		{
			AvroSlot   *items;
			size_t		count;
		}			list;
	};
};

#endif							/* LAKE_AVRO_H */
