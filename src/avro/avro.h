/*
 * Reader and writer for Avro object container files, the format of Iceberg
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
#include "codec/codec.h"
#include "io/store.h"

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

typedef struct AvroReader AvroReader;

/*
 * Create a reader in arena and read the file's header and schema. "what"
 * describes the file in error messages, for example "manifest". Both file and
 * what must outlive the reader.
 *
 * Throws CORRUPT or LIMIT for an invalid or oversized header, and UNSUPPORTED
 * if the schema is recursive or its top-level type is not a record.
 */
extern AvroReader *avro_reader_open(LakeArena *arena, LakeFile *file,
									const char *what);

/* An entry of a name mapping. A NULL name terminates an array of entries. */
typedef struct AvroFieldName
{
	const char *name;
	int32_t		id;
	const struct AvroFieldName *fields; /* nested record's fields, or NULL */
} AvroFieldName;

/*
 * Assigns ids by name to fields that have none in the writer's schema.  Ids
 * that the writer did declare take precedence.  Call it before projecting.
 */
extern void avro_reader_map_names(AvroReader *reader,
								  const AvroFieldName *names);

/*
 * Look up a key in the header's metadata; return false if it is absent. *value
 * points into the reader's arena.
 */
extern bool avro_reader_header(const AvroReader *reader, const char *key,
							   LakeBytes *value);

/*
 * Project a scalar field, or an array of scalars (decoded as AVRO_LIST), and
 * return its slot number. Projecting an existing field again returns the same
 * slot. Throws UNSUPPORTED for any other type.
 */
extern int	avro_reader_project(AvroReader *reader, const int32_t *path,
								int depth);

/*
 * Project the value stored under "key" in a map with integer keys, and return
 * its slot number. The slot is AVRO_NULL if the key is absent; if the key is
 * repeated, the last value wins.
 *
 * Iceberg stores such a map as an array of key/value records, with or without
 * logicalType "map". Throws UNSUPPORTED for any other type.
 */
extern int	avro_reader_project_map_entry(AvroReader *reader,
										  const int32_t *path, int depth,
										  int32_t key);

/*
 * Project all entries of a map with integer keys and return the slot number.
 * The slot is an AVRO_LIST of alternating keys and values, including repeated
 * keys. Throws UNSUPPORTED if the field is not such a map, and INTERNAL if the
 * map or one of its entries is already projected.
 */
extern int	avro_reader_project_map(AvroReader *reader, const int32_t *path,
									int depth);

/*
 * Project "count" scalar fields of an array of records and return the slot
 * number. The slot is an AVRO_LIST with count consecutive items per record, in
 * the order of element_ids. Throws UNSUPPORTED if the types do not match, and
 * INTERNAL if the array is already projected.
 */
extern int	avro_reader_project_records(AvroReader *reader,
										const int32_t *path, int depth,
										const int32_t *element_ids, int count);

/*
 * Return the number of fields in the record at path, or 0 if the record is
 * absent. Depth 0 means the top-level record. Throws UNSUPPORTED if the field
 * is not a record.
 */
extern int	avro_reader_record_fields(AvroReader *reader, const int32_t *path,
									  int depth);

/*
 * Return the ID of the field at a zero-based position in the record at path,
 * or -1 if the field is absent or has no ID. Throws UNSUPPORTED if path leads
 * to a field that is not a record.
 */
extern int32_t avro_reader_record_field_id(AvroReader *reader,
										   const int32_t *path, int depth,
										   int position);

/*
 * Project the field at a zero-based position in the record at path and return
 * its slot number; see avro_reader_project for the supported types. This is
 * needed for Iceberg v1 partition tuples without usable field IDs.
 */
extern int	avro_reader_project_position(AvroReader *reader,
										 const int32_t *path, int depth,
										 int position);

/*
 * Decode the next record and return its slots, indexed by slot number, or NULL
 * at end of file. The result is valid until the next call. Throws CORRUPT for
 * invalid data and LIMIT for an oversized block or record.
 */
extern const AvroSlot *avro_reader_next(AvroReader *reader);

/* ---- avro_writer.c ---- */

typedef struct AvroWriter AvroWriter;

/*
 * Create a writer in arena and write the file header to output, which must
 * outlive the writer. Throws IO if no random sync marker can be generated.
 *
 * schema is the Avro schema in JSON; records are not validated against it.
 * header holds header_count metadata pairs as alternating keys and values, to
 * which "avro.schema" and "avro.codec" are added. codec is CODEC_NONE,
 * CODEC_DEFLATE, CODEC_SNAPPY_AVRO or CODEC_ZSTD, and level is its compression
 * level.
 */
extern AvroWriter *avro_writer_create(LakeArena *arena, LakeOutput *output,
									  const char *schema,
									  const char *const *header,
									  int header_count, LakeCodec codec,
									  int32_t level);

/*
 * Append one primitive value to the current record. All avro_write functions
 * must be called in schema order. See "Binary Encoding" in the Avro
 * specification.
 */
extern void avro_write_long(AvroWriter *writer, int64_t value); /* or int */
extern void avro_write_bool(AvroWriter *writer, bool value);
extern void avro_write_float(AvroWriter *writer, float value);
extern void avro_write_double(AvroWriter *writer, double value);

/* Append a copy of a bytes or string value, prefixed with its length. */
extern void avro_write_bytes(AvroWriter *writer, LakeBytes value);

/* Append a copy of a fixed value, whose length must match the schema. */
extern void avro_write_fixed(AvroWriter *writer, LakeBytes value);

/* Select a union's branch by zero-based index; its value must follow. */
extern void avro_write_branch(AvroWriter *writer, int branch);

/* Begin an array. The caller must then append exactly count items. */
extern void avro_write_array_begin(AvroWriter *writer, size_t count);

/* End an array. This is required even if the array is empty. */
extern void avro_write_array_end(AvroWriter *writer);

/* End the current record, and write the block out if it is full. */
extern void avro_writer_end_record(AvroWriter *writer);

/* Write the last block. The caller must still finish the output. */
extern void avro_writer_finish(AvroWriter *writer);

#endif							/* LAKE_AVRO_H */
