/*
 * Tables of file catalogs, whose versions are committed by giving them names.
 */
#ifndef LAKE_EXTERNAL_COMMIT_H
#define LAKE_EXTERNAL_COMMIT_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"
#include "pg/transaction/catalog_commit.h"

extern bool is_in_files(const LakeRelation *relation);

/*
 * Throws 0A000 if the table cannot be written to: it is in a file catalog that
 * has other rules, or such a table has been changed before.
 */
extern void file_table_check(PendingTable *table);
extern void file_table_check_property(const char *key);
extern _Noreturn void file_table_throw_second(const LakeRelation *first,
											  const LakeRelation *second);

extern const char *file_pointer_latest(const LakeRelation *relation);
extern bool file_pointer_find(TablePointer *pointer);
extern void file_pointer_lock(TablePointer *pointer);

/*
 * False: it has moved.  A name that was given cannot be taken back, so this must
 * be the transaction's last step; interrupts are held from then on, until
 * file_pointer_rest, when all of the commit that is ours has been done.
 */
extern bool file_pointer_swap(TablePointer *pointer);
extern void file_pointer_rest(void);

/* before any other callback of transactions is registered */
extern void file_pointer_init(void);

#endif							/* LAKE_EXTERNAL_COMMIT_H */
