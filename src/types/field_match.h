/*
 * Finding a field by a name that may differ in case.
 */
#ifndef LAKE_FIELD_MATCH_H
#define LAKE_FIELD_MATCH_H

#include "base/name_match.h"
#include "types/type.h"

static inline NameMatchKind
field_compare_name(const char *name, const void *fields, int index)
{
	return name_compare(name, ((const LakeField *) fields)[index].name);
}

/* Calls name_match() for count fields. */
static inline NameMatch
fields_match_name(const LakeField *fields, int count, const char *name, bool may_fold)
{
	return name_match(name, may_fold, fields, count, field_compare_name);
}

#endif							/* LAKE_FIELD_MATCH_H */
