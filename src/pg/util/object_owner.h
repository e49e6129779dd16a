/*
 * Finding the owner of any object.
 */
#ifndef LAKE_OBJECT_OWNER_H
#define LAKE_OBJECT_OWNER_H

#include "catalog/objectaddress.h"

/* Returns the owner of an object, which must exist and be of a kind that has one. */
extern Oid	object_owner(ObjectAddress object);

#endif							/* LAKE_OBJECT_OWNER_H */
