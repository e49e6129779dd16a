/*
 * Conversion of Avro records to JSON, for metadata that is written in either form.
 */
#ifndef LAKE_AVRO_JSON_H
#define LAKE_AVRO_JSON_H

#include "avro/avro_schema.h"

/*
 * Selects the fields to convert, in records at any depth of schema.  names ends
 * with NULL.  A nested field is converted only if its parents are too.
 */
extern void avro_json_select(const AvroNode *schema, const char *const *names);

/*
 * Returns the selected fields of an encoded record as JSON text in arena.  Unions
 * are replaced by their value, and floating-point and binary values by null.  Throws
 * CORRUPT, or LIMIT if the text would exceed limit bytes.
 */
extern LakeBytes avro_record_to_json(LakeArena *arena, const AvroNode *schema, LakeBytes record,
									 const char *what,
									 size_t limit);

/*
 * Likewise for the named fields of the first record of a container file.  Returns an
 * empty text if it has none.  See avro_reader_open() for cache and for further errors.
 */
extern LakeBytes avro_file_to_json(LakeArena *arena, InputFile *file, const char *const *names,
								   const char *what, size_t limit, LakeCache *cache);

#endif							/* LAKE_AVRO_JSON_H */
