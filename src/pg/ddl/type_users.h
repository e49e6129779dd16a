/*
 * Finding the tables that a change of a type affects.
 */
#ifndef LAKE_TYPE_USERS_H
#define LAKE_TYPE_USERS_H

#include "nodes/parsenodes.h"

/* Returns the sorted OIDs of the relations that contain a type, at any depth. */
extern List *type_users(Oid type_oid);

/* Returns those that contain it within a range, in any order. */
extern List *range_users(Oid type_oid);

/* Raises 0A000 if the statement renames a label that a lake table may store. */
extern void check_enum_change(const AlterEnumStmt *statement);

/* Returns the domain if its stored values must be checked, or else InvalidOid. */
extern Oid	constrained_domain(const AlterDomainStmt *statement);

#endif							/* LAKE_TYPE_USERS_H */
