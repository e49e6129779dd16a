/*
 * Hive-style partitioning, which stores column values in directory names such
 * as "day=2024-05-01".
 */
#ifndef LAKE_HIVE_PARTITION_H
#define LAKE_HIVE_PARTITION_H

#include "types/value.h"

/* The type of a column that was inferred from directory names with integers */
extern const LakeType hive_inferred_long;

/* Likewise for fractions.  It rejects 1.10, which would become equal to 1.1. */
extern const LakeType hive_inferred_double;

/*
 * Finds the next directory of the form key=value in a file's location, and
 * advances *position past it.  *key and the string *text, which can be NULL, are
 * percent-decoded into arena.  Returns false if there are no more.
 */
extern bool hive_next_partition(LakeArena *arena, const char **position, const char **key,
								LakeValue *text);

/* The inverse: returns key=value in arena, with percent-encoding.  value may be NULL. */
extern char *hive_directory_name(LakeArena *arena, const char *key, const char *value);

/*
 * Converts the text of a partition value to a type.  *value borrows from text or
 * is allocated in arena.  Returns false if the text is invalid for the type, or if
 * an inferred type would change it.
 */
extern bool hive_parse_value(LakeArena *arena, const LakeType *type, const LakeValue *text,
							 LakeValue *value);

/* Like hive_parse_value(), but throws INVALID, naming the field and the file. */
extern LakeValue hive_field_value(LakeArena *arena, const LakeField *field,
								  const LakeValue *text, const char *location);

#endif							/* LAKE_HIVE_PARTITION_H */
