/*
 * Orphan removal, for callers other than lake.remove_orphan_files().
 */
#ifndef LAKE_REMOVE_ORPHANS_H
#define LAKE_REMOVE_ORPHANS_H

/*
 * Queues the orphans that finished transactions of this cluster have left in a
 * table, and returns their number.  Sets *has_more if some cannot be
 * judged until a day has passed.  The caller must have locked the foreign table
 * and checked privileges.
 */
extern int64 remove_own_orphans(Oid relid, bool *has_more);

#endif							/* LAKE_REMOVE_ORPHANS_H */
