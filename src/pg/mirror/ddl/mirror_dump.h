/*
 * Carrying mirrors through a dump and its restore.
 */
#ifndef LAKE_MIRROR_DUMP_H
#define LAKE_MIRROR_DUMP_H

/*
 * Registers the mirror that a restore has created the row trigger of, unless the locked source
 * already has one.  name is the label of the trigger and of the foreign table.
 */
extern void mirror_adopt(Oid source, const char *name);

#endif							/* LAKE_MIRROR_DUMP_H */
