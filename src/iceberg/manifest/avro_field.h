/*
 * Helpers for opening manifests and manifest lists, and for reading their
 * Avro fields with type checks.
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
 * Opens a manifest or manifest list until arena is reset.  For size, see
 * lake_file_open_sized().  Throws MISSING, CORRUPT, or UNSUPPORTED if the
 * file is encrypted.
 */
extern AvroReader *avro_field_open(LakeArena *arena, ObjectStore *store,
								   const char *path, int64_t size, AvroFileKind kind);

/* Like avro_field_open(), but returns NULL if the file is missing and not cached. */
extern AvroReader *avro_field_find(LakeArena *arena, ObjectStore *store,
								   const char *path, AvroFileKind kind);

/* Returns an integer field; throws CORRUPT, citing name, for other types. */
static inline int64_t
avro_field_int64(const AvroSlot *slot, const char *name, int64_t if_null)
{
	if (slot->kind == AVRO_NULL)
		return if_null;
	if (slot->kind != AVRO_INT && slot->kind != AVRO_BOOL)
		lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" is not an integer", name);
	return slot->i;
}

/* Borrows a string or bytes field, with NULL data if the field is NULL. */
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

/* Does bytes equal word, ignoring ASCII case?  word must be in lower case. */
extern bool avro_field_is_word(LakeBytes bytes, const char *word);

/*
 * Borrows a required location field.  Throws CORRUPT, citing name, if it is
 * NULL, is empty or contains a NUL character.
 */
extern LakeBytes avro_field_location(const AvroSlot *slot, const char *name);

#endif							/* LAKE_AVRO_FIELD_H */
