/*
 * Reusing an open relation for the next scan of its table, as in a PL/pgSQL loop.
 */
#ifndef LAKE_RELATION_REUSE_H
#define LAKE_RELATION_REUSE_H

#include "lib/ilist.h"

#include "data/read/read_options.h"
#include "pg/relation/relation.h"

/* Changes whenever an open LakeRelation may have become outdated by DDL or a transaction's end. */
extern uint64 relation_generation;

/* An open relation with a memory context of its own.  Callers use only the first member. */
typedef struct ReusableRelation
{
	LakeRelation *relation;
	MemoryContext context;		/* contains this struct */
	MemoryContextCallback callback;
	dlist_node	node;			/* in the list of idle relations, if is_idle */
	bool		is_idle;
	uint64		generation;		/* before it was opened */
	TimestampTz statement;		/* start of the top-level statement */
	Oid			role;			/* the current user at that time */
	DeleteCache *deletes;		/* created on first use */
	MemoryContext deletes_context;	/* holds "deletes"; a child of "context" */
} ReusableRelation;

/* Registers the callbacks that maintain relation_generation. */
extern void relation_reuse_init(void);

/*
 * Like lake_relation_open(), for a scan that only reads, but may return a relation that an earlier
 * scan has released.  how may set only snapshot, which is required, user and defers_checks.  The
 * result is in a child of the current memory context.  The caller may change only its store's
 * "uncommitted".
 */
extern ReusableRelation *relation_acquire(Oid relid, const LakeOpen *how);

/*
 * Returns the cache for a relation's delete files, which may have some that earlier scans have
 * loaded.  It is for readers that do not truncate nanoseconds, and is valid until the relation is
 * released.
 */
extern DeleteCache *relation_delete_cache(ReusableRelation *reusable);

/*
 * Offers a relation to later scans, which may move it to another memory context.  The caller must
 * close its readers before another scan begins.  After an error, this need not be called.
 */
extern void relation_release(ReusableRelation *reusable);

#endif							/* LAKE_RELATION_REUSE_H */
