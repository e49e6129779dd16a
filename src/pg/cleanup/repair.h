/*
 * Rebuilding the metadata files that a restored catalog points to.
 */
#ifndef LAKE_REPAIR_H
#define LAKE_REPAIR_H

/*
 * Repairs the tables of all hosted catalogs, and warns of each that it cannot.  The catalog must
 * have been claimed.  A rollback leaves the files, which does no harm.
 */
extern void repair_hosted_tables(void);

#endif							/* LAKE_REPAIR_H */
