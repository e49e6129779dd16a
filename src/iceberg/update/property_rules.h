/*
 * The table properties that are implemented, and their valid values.
 */
#ifndef LAKE_PROPERTY_RULES_H
#define LAKE_PROPERTY_RULES_H

#include "io/store.h"
#include "table/changes.h"
#include "table/format.h"

/*
 * Validates a property that a user sets, without regard to a table.  Throws
 * INVALID for a bad value, CORRUPT for a malformed name mapping, and UNSUPPORTED
 * for a key in one of Iceberg's namespaces that is not implemented.  Any other
 * key is user-defined and accepted.  Allocates in arena.
 */
extern void iceberg_check_property(LakeArena *arena, const char *key,
								   const char *value);

/*
 * Checks that count changes (key, value, key, value, ...; a NULL value removes
 * the key) can take effect on the table: its columns, format version, codecs and
 * allowed locations.  The values must have passed iceberg_check_property.
 * Properties unrelated to the changes are not examined, so bad ones can be
 * repaired one at a time.  Allocates in arena.
 */
extern void iceberg_check_property_changes(LakeArena *arena, ObjectStore *store,
										   const LakeTable *table, int count,
										   const KeyValue *changes);

/*
 * Throws INVALID if a stored property has a value that would make a write or its
 * commit fail.  Properties that are not implemented are not examined.
 */
extern void iceberg_check_write_properties(const LakeTable *table);

/*
 * Parses none, counts, truncate(n) or full into column. Returns false,
 * leaving column unchanged, for any other text.
 */
extern bool metrics_mode_parse(const char *text, ColumnWriteOptions *column);

/* Implements PropertyOps.correct_name. */
extern const char *iceberg_correct_property_name(const char *key);

/* Does the property have an effect here, rather than only in other engines? */
extern bool iceberg_property_is_implemented(const char *key);

#endif							/* LAKE_PROPERTY_RULES_H */
