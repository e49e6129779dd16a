/*
 * Table properties.
 */
#ifndef LAKE_PROPERTIES_H
#define LAKE_PROPERTIES_H

#include "iceberg/metadata/iceberg_table.h"
#include "table/format.h"

/*
 * A table property; NULL when it is not set, or null.  Throws CORRUPT when it is
 * not a string, or has a NUL character.
 */
extern const char *iceberg_property(const LakeTable *table, const char *key);

/* Is the value the string "true", in any case?  A malformed value is no error. */
extern bool iceberg_property_is_true(const LakeTable *table, const char *key);

/* all of them, which must be well-formed keys and strings or null (CORRUPT) */
extern int	iceberg_property_count(const LakeTable *table);
extern void iceberg_property_at(const LakeTable *table, int index,
								const char **key, const char **value);

/*
 * Totals from a snapshot's manifest list alone (no manifest is opened): live
 * data files and rows, -1 where a writer left counts out.  For estimates.
 * arena is for what is needed meanwhile: the table's own may be a cache's, where
 * a throw would leave it, with the open file.
 */
typedef struct IcebergTotals
{
	int64_t		data_files;
	int64_t		data_rows;
	int64_t		delete_manifests;	/* with live entries */
} IcebergTotals;

/* text: a JSON object, which must live as long as the table */
extern void properties_parse(LakeArena *arena, LakeBytes text,
							 IcebergTable *table);

/* Like iceberg_property, but returns NULL for a value that is not a string. */
extern const char *properties_get_if_valid(const LakeTable *table, const char *key);

/*
 * Does the property have this value (NULL for unset)?  A malformed value equals
 * nothing and is not an error, so that it can be replaced.
 */
extern bool properties_have_value(const LakeTable *table, const char *key,
								  const char *value);

/* as Java reads it: everything but "true", in any case, is false */
extern bool iceberg_property_bool(const LakeTable *table, const char *key,
								  bool if_unset);

/* a property as a number; throws INVALID, naming it */
extern int64_t iceberg_property_int64(const LakeTable *table, const char *key,
									  int64_t minimum, int64_t if_unset);

/* Returns a number strictly between 0 and 1.  Throws INVALID for other values. */
extern double iceberg_property_fraction(const LakeTable *table, const char *key,
										double if_unset);

#endif							/* LAKE_PROPERTIES_H */
