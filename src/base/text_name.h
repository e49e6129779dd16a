/*
 * Escaping of field names for Avro, which allows only ASCII letters, digits
 * and underscores.
 */
#ifndef LAKE_TEXT_NAME_H
#define LAKE_TEXT_NAME_H

#include "runtime/runtime.h"

/*
 * Convert a UTF-8 name to one that Avro allows (Avro specification, "Names"),
 * using the escapes of Iceberg's Java library.  A leading digit is prefixed
 * with an underscore.  For a character outside [A-Za-z0-9_], each UTF-16 code
 * unit becomes "_x" and its hexadecimal value.  The result is allocated in
 * arena.
 */
extern const char *text_avro_name(LakeArena *arena, const char *name);

#endif							/* LAKE_TEXT_NAME_H */
