/*
 * Finding the tables that a change of a type affects.
 */
#ifndef LAKE_TYPE_USERS_H
#define LAKE_TYPE_USERS_H

#include "nodes/parsenodes.h"

/* Adds to relids the relations that contain a type, at any depth. */
extern List *add_type_users(List *relids, Oid type_oid);

/* Likewise, but only those that contain it within a range. */
extern List *add_range_users(List *relids, Oid type_oid);

/* Raises 0A000 if the statement renames a label that a lake table may store. */
extern void check_enum_change(const AlterEnumStmt *statement);

/* Returns the domain if its stored values must be checked, or else InvalidOid. */
extern Oid	constrained_domain(const AlterDomainStmt *statement);

#endif							/* LAKE_TYPE_USERS_H */
