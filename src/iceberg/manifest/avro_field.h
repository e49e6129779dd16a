/*
 * Fields of manifest lists and manifests as checked C values.
 */
#ifndef LAKE_AVRO_FIELD_H
#define LAKE_AVRO_FIELD_H

#include "avro/avro.h"
#include "avro/avro_reader.h"
#include "io/store.h"

typedef enum AvroFileKind
{
	AVRO_MANIFEST,
	AVRO_MANIFEST_LIST
} AvroFileKind;

/*
 * Opens a manifest list or manifest.  The file is closed with arena.
 * Throws MISSING, UNSUPPORTED when the file is encrypted.
 */
extern AvroReader *avro_field_open(LakeArena *arena, ObjectStore *store,
								   const char *path, AvroFileKind kind);

/* the same, but NULL when there is no such file */
extern AvroReader *avro_field_find(LakeArena *arena, ObjectStore *store,
								   const char *path, AvroFileKind kind);

/* name: the spec's word for the field; CORRUPT when it is no integer */
extern int64_t avro_field_int64(const AvroSlot *slot, const char *name,
								int64_t if_null);

/* data is NULL when the field is; CORRUPT when it has other than bytes */
extern LakeBytes avro_field_bytes(const AvroSlot *slot, const char *name);

/* is it that word (given in lower case) in any case? */
extern bool avro_field_is_word(LakeBytes bytes, const char *word);

/* a required location: CORRUPT when it is NULL, empty or has a NUL */
extern LakeBytes avro_field_location(const AvroSlot *slot, const char *name);

#endif							/* LAKE_AVRO_FIELD_H */
