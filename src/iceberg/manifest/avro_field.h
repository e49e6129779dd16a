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
 * Throws MISSING, UNSUPPORTED when the file is encrypted.  For size, see
 * lake_file_open_sized().
 */
extern AvroReader *avro_field_open(LakeArena *arena, ObjectStore *store,
								   const char *path, int64_t size, AvroFileKind kind);

/* the same, but NULL when there is no such file */
extern AvroReader *avro_field_find(LakeArena *arena, ObjectStore *store,
								   const char *path, AvroFileKind kind);

/* Return an integer field; throws CORRUPT, citing name, for other types. */
static inline int64_t
avro_field_int64(const AvroSlot *slot, const char *name, int64_t if_null)
{
	if (slot->kind == AVRO_NULL)
		return if_null;
	if (slot->kind != AVRO_INT && slot->kind != AVRO_BOOL)
		lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" is not an integer", name);
	return slot->i;
}

/* Borrow a string or bytes field, with NULL data if the field is NULL. */
static inline LakeBytes
avro_field_bytes(const AvroSlot *slot, const char *name)
{
	static const LakeBytes none = {NULL, 0};

	if (slot->kind == AVRO_NULL)
		return none;
	if (slot->kind != AVRO_BYTES)
		lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" is neither text nor bytes",
				   name);
	return slot->bytes;
}

/* is it that word (given in lower case) in any case? */
extern bool avro_field_is_word(LakeBytes bytes, const char *word);

/* a required location: CORRUPT when it is NULL, empty or has a NUL */
extern LakeBytes avro_field_location(const AvroSlot *slot, const char *name);

#endif							/* LAKE_AVRO_FIELD_H */
