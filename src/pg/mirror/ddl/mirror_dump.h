/*
 * Carrying mirrors through a dump and its restore.
 */
#ifndef LAKE_MIRROR_DUMP_H
#define LAKE_MIRROR_DUMP_H

/*
 * Gives a locked table without a mirror to the detached one that its new row trigger names, unless
 * that may have cold rows.  name is the label of the trigger and of the foreign table.  Reports
 * errors as warnings.
 */
extern void mirror_adopt(Oid source, const char *name);

/*
 * Ends a restore, once the catalog is claimed.  Resumes each restored mirror whose source matches
 * its lake table, and detaches the others with a warning.  After an error, such as an outage, a
 * mirror stays restored until the next claim.
 */
extern void mirror_finish_restore(void);

#endif							/* LAKE_MIRROR_DUMP_H */
