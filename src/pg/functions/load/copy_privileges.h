/*
 * Giving one relation the privileges of another.
 */
#ifndef LAKE_COPY_PRIVILEGES_H
#define LAKE_COPY_PRIVILEGES_H

/*
 * Replaces the table and column privileges of target with those of source.  Both
 * must be locked, and have the same owner and column names.
 */
extern void copy_privileges(Oid source, Oid target);

#endif							/* LAKE_COPY_PRIVILEGES_H */
