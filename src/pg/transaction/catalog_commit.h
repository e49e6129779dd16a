/*
 * The pointers of lake tables: which metadata file is a table's current one.
 */
#ifndef LAKE_CATALOG_COMMIT_H
#define LAKE_CATALOG_COMMIT_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"

typedef struct TablePointer
{
	PendingTable *table;
	const char *location;		/* where it is, as far as known */
	const char *next;			/* where it shall be; NULL: it must stay */
	bool		may_move;		/* next can still be something */
	instr_time	locked_at;		/* since when; zero: it is not */
	int64		snapshot_id;	/* that next leads to; -1: none */
	/* of a file catalog: see metastore.h */
	uint64		file;
} TablePointer;

/* where a table's is now, whatever snapshots say; NULL: there is no such table */
extern const char *pointer_latest(const LakeRelation *relation);

/* the same; throws 42P01 if it is gone */
extern void pointer_find(TablePointer *pointer);

/*
 * The order in which pointers must be given: by key, those of file catalogs
 * after all others.
 */
extern int	pointer_compare(const LakeRelation *a, const LakeRelation *b);

/*
 * Moves each pointer to next, in this order, if it is still at location, and
 * locks it for the rest of the transaction.  Otherwise none of them, and
 * returns the one that was somewhere else, which its location tells then.
 * Throws 42P01 and 42809 if one is gone or has become a view's.
 */
extern const TablePointer *pointers_swap(TablePointer *pointers, int count);

/*
 * Locks them where they are now, so that nobody else can move them; those of file
 * catalogs against sessions of this database only.
 */
extern void pointers_lock(TablePointer *pointers, int count);

/* 42P01: another table has its name by now, or none */
extern _Noreturn void pointer_throw_gone(const TablePointer *pointer);

#endif							/* LAKE_CATALOG_COMMIT_H */
