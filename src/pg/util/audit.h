/*
 * Showing other extensions the rows that a function reads or changes without running a query.
 */
#ifndef LAKE_AUDIT_H
#define LAKE_AUDIT_H

#include "nodes/parsenodes.h"

#define ACL_CHANGE_ROWS (ACL_INSERT | ACL_UPDATE | ACL_DELETE)

/*
 * Passes an access to a locked table through the executor's permission hook, where an extension
 * such as pgaudit can log it or raise an error.  The caller must have checked its own rules.
 * access is either ACL_SELECT or a subset of ACL_CHANGE_ROWS.
 */
extern void audit_access(Oid relid, AclMode access);

#endif							/* LAKE_AUDIT_H */
