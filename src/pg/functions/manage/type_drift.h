/*
 * Finding out whether a column's type has been left behind by a change in the lake.
 */
#ifndef LAKE_TYPE_DRIFT_H
#define LAKE_TYPE_DRIFT_H

#include "types/type.h"

/* In order of precedence */
typedef enum TypeDrift
{
	DRIFT_NONE,
	DRIFT_IN_COMPOSITE,			/* an attribute of a composite type has
								 * drifted */
	DRIFT_REPLACED,				/* by an unrelated type */
	DRIFT_WIDENED
} TypeDrift;

/*
 * Compares an earlier type of a field with its present one.  Returns DRIFT_NONE unless the SQL type
 * is the default for the earlier one, and may not hold all new values.  The user has chosen
 * any other.
 */
extern TypeDrift type_drift(const LakeType *old, const LakeType *new, Oid type_oid, int32 typmod);

/* Returns the palloc'd error that any query of such a column would get, or NULL. */
extern const char *type_read_error(const LakeType *type, Oid type_oid, int32 typmod,
								   const char *column_name);

#endif							/* LAKE_TYPE_DRIFT_H */
