/*
 * Reader for Avro container files: parses the header, records the caller's
 * projections in the schema tree, and decompresses blocks for the decoder. See
 * "Object Container Files" in the Avro specification.
 */
#ifndef LAKE_AVRO_READER_H
#define LAKE_AVRO_READER_H

#include "avro/avro.h"
#include "base/cache.h"
#include "io/store.h"

typedef struct AvroReader AvroReader;

/*
 * Creates a reader in arena and reads the file's header and schema. "what"
 * describes the file in error messages, for example "manifest". Both file and
 * what must outlive the reader.  The parsed schema is kept in cache, unless that is NULL.
 *
 * Throws CORRUPT or LIMIT for an invalid or oversized header, and UNSUPPORTED
 * if the schema is recursive or its top-level type is not a record.
 */
extern AvroReader *avro_reader_open(LakeArena *arena, InputFile *file,
									const char *what, LakeCache *cache);

/* Like avro_schema_parse(), but keeps the result in cache, unless that is NULL. */
extern struct AvroNode *avro_reader_parse_schema(LakeArena *arena, LakeCache *cache,
												 LakeBytes text);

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
 * Looks up a key in the header's metadata; returns false if it is absent. *value
 * points into the reader's arena.
 */
extern bool avro_reader_header(const AvroReader *reader, const char *key,
							   LakeBytes *value);

/*
 * Projects a scalar field, or an array of scalars (decoded as AVRO_LIST), and
 * returns its slot number. Projecting an existing field again returns the same
 * slot. Throws UNSUPPORTED for any other type.
 */
extern int	avro_reader_project(AvroReader *reader, const int32_t *path,
								int depth);

/*
 * Projects the value stored under "key" in a map with integer keys, and returns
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
 * Projects all entries of a map with integer keys and returns the slot number.
 * The slot is an AVRO_LIST of alternating keys and values, including repeated
 * keys. Throws UNSUPPORTED if the field is not such a map, and INTERNAL if the
 * map or one of its entries is already projected.
 */
extern int	avro_reader_project_map(AvroReader *reader, const int32_t *path,
									int depth);

/*
 * Projects "count" scalar fields of an array of records and returns the slot
 * number. The slot is an AVRO_LIST with count consecutive items per record, in
 * the order of element_ids. Throws UNSUPPORTED if the types do not match, and
 * INTERNAL if the array is already projected.
 */
extern int	avro_reader_project_records(AvroReader *reader,
										const int32_t *path, int depth,
										const int32_t *element_ids, int count);

/*
 * Returns the number of fields in the record at path, or 0 if the record is
 * absent. Depth 0 means the top-level record. Throws UNSUPPORTED if the field
 * is not a record.
 */
extern int	avro_reader_record_fields(AvroReader *reader, const int32_t *path,
									  int depth);

/*
 * Returns the ID of the field at a zero-based position in the record at path,
 * or -1 if the field is absent or has no ID. Throws UNSUPPORTED if path leads
 * to a field that is not a record.
 */
extern int32_t avro_reader_record_field_id(AvroReader *reader,
										   const int32_t *path, int depth,
										   int position);

/*
 * Is the field at a zero-based position in the record at path declared as a
 * 32-bit int, possibly optional? Decoded slots do not tell int from long.
 */
extern bool avro_reader_record_field_is_int(AvroReader *reader,
											const int32_t *path, int depth,
											int position);

/*
 * Projects the field at a zero-based position in the record at path and returns
 * its slot number; see avro_reader_project for the supported types. This is
 * needed for Iceberg v1 partition tuples without usable field IDs.
 */
extern int	avro_reader_project_position(AvroReader *reader,
										 const int32_t *path, int depth,
										 int position);

/*
 * Decodes the next record and returns its slots, indexed by slot number, or NULL
 * at end of file. The result is valid until the next call. Throws CORRUPT for
 * invalid data and LIMIT for an oversized block or record.
 */
extern const AvroSlot *avro_reader_next(AvroReader *reader);

/* Returns the file's schema, which belongs to the reader. */
extern const struct AvroNode *avro_reader_schema(const AvroReader *reader);

/*
 * An alternative to avro_reader_next: fetch the next block of *count encoded
 * records, or return false at end of file. *data is valid until the next call.
 */
extern bool avro_reader_next_block(AvroReader *reader, LakeBytes *data,
								   uint64_t *count);

#endif							/* LAKE_AVRO_READER_H */
