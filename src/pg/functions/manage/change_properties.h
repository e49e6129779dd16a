/*
 * The part of lake.set_properties() that other ways of setting a property need too.
 */
#ifndef LAKE_CHANGE_PROPERTIES_H
#define LAKE_CHANGE_PROPERTIES_H

#include "pg/relation/relation.h"

/* Records the directories that count new properties name.  Raises 42P17 if one is in use. */
extern void properties_add_directories(const LakeRelation *relation, int count,
									   const KeyValue *pairs);

#endif							/* LAKE_CHANGE_PROPERTIES_H */
