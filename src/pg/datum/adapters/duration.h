/*
 * Choosing between an interval and a number for a column of plain files.
 */
#ifndef LAKE_DURATION_H
#define LAKE_DURATION_H

#include "types/type.h"

/*
 * Returns the field to read for a column of a type.  If that is a number or an array of numbers,
 * and the field has durations, this is a copy that counts their units.  Reading it fails for a file
 * whose unit is not that of "overall", the field's type in all files.
 */
extern const LakeField *duration_field(const LakeField *field, const LakeType *overall,
									   Oid type_oid);

/* Raises 42804 if a field has numbers and a column has intervals, since the unit is unknown. */
extern void duration_reject_numbers(const LakeType *type, Oid type_oid, const char *column_name);

#endif							/* LAKE_DURATION_H */
