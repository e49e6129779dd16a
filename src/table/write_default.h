/*
 * The value that is written for a field that a row does not supply.
 */
#ifndef LAKE_WRITE_DEFAULT_H
#define LAKE_WRITE_DEFAULT_H

#include "types/type.h"
#include "types/vector.h"

/*
 * Returns the field's write-default as a vector of one row, allocated in
 * arena, or NULL if the field has none.  Throws CORRUPT if the default is not
 * a value of the field's type.
 *
 * Iceberg spec, "Default values" and "JSON single-value serialization".
 */
extern const LakeVector *write_default_vector(LakeArena *arena,
											  const LakeField *field);

#endif							/* LAKE_WRITE_DEFAULT_H */
