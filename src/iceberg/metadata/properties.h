/*
 * Parsing and typed lookup of table properties.  Returned strings are owned
 * by the table.
 */
#ifndef LAKE_PROPERTIES_H
#define LAKE_PROPERTIES_H

#include "iceberg/metadata/iceberg_table.h"
#include "table/format.h"

/* Whether writers shred variants.  It is off by default, because not all readers can read them. */
#define PROPERTY_SHRED_VARIANTS "write.parquet.shred-variants"

/*
 * Returns the value of a property, or NULL if it is unset or null.  Throws
 * CORRUPT if the value is malformed: not a string, or containing a NUL.
 */
extern const char *iceberg_property(const LakeTable *table, const char *key);

/* Is the value "true", ignoring case?  Returns false if it is malformed. */
extern bool iceberg_property_is_true(const LakeTable *table, const char *key);

/* Returns the number of properties, including null and malformed ones. */
extern int	iceberg_property_count(const LakeTable *table);

/*
 * Gets the property at a zero-based index; *value is NULL for a JSON null.
 * Throws CORRUPT if the key or the value is malformed.
 */
extern void iceberg_property_at(const LakeTable *table, int index,
								const char **key, const char **value);

/*
 * The result of iceberg_totals(): numbers of live data files and their rows,
 * or -1 if the manifest list omits the counts.
 */
typedef struct IcebergTotals
{
	int64_t		data_files;
	int64_t		data_rows;
} IcebergTotals;

/*
 * Parses the JSON object text into table's properties, allocating in arena.
 * text must live as long as the table.  Throws CORRUPT for invalid JSON, but
 * malformed values are reported only when they are used.
 */
extern void properties_parse(LakeArena *arena, LakeBytes text,
							 IcebergTable *table);

/* Like iceberg_property(), but return NULL for a malformed value. */
extern const char *properties_get_if_valid(const LakeTable *table, const char *key);

/*
 * Does the property have this value (NULL for unset)?  A malformed value equals
 * nothing and is not an error, so that it can be replaced.
 */
extern bool properties_have_value(const LakeTable *table, const char *key,
								  const char *value);

/*
 * Returns a Boolean property, or if_unset.  As in Java, any string other than
 * "true", ignoring case, is false.  Throws CORRUPT for a malformed value.
 */
extern bool iceberg_property_bool(const LakeTable *table, const char *key,
								  bool if_unset);

/*
 * Returns an integer property, or if_unset.  Throws INVALID if the value is
 * not an integer or is less than minimum.
 */
extern int64_t iceberg_property_int64(const LakeTable *table, const char *key,
									  int64_t minimum, int64_t if_unset);

/*
 * Returns a numeric property, or if_unset.  Throws INVALID unless the value is
 * strictly between 0 and 1.
 */
extern double iceberg_property_fraction(const LakeTable *table, const char *key,
										double if_unset);

#endif							/* LAKE_PROPERTIES_H */
