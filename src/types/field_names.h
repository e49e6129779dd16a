/*
 * Field names as they are written to Avro and Parquet files.
 */
#ifndef LAKE_FIELD_NAMES_H
#define LAKE_FIELD_NAMES_H

#include "runtime/runtime.h"

/*
 * Returns distinct, valid Avro names for the count fields of one record,
 * allocated in arena.  A name that is already valid is kept.  Other names are
 * escaped by text_avro_name, and get a numeric suffix if the result is taken.
 * Readers match fields by id, but Java fails on a file with duplicate names.
 */
extern const char **field_names_escape(LakeArena *arena,
									   const char *const *names, int count);

#endif							/* LAKE_FIELD_NAMES_H */
