/*
 * Keeping a parallel pg_dump of a transparent table from waiting forever.
 *
 * The leader has locked all tables.  If DDL is waiting for one of them, a worker that needs it
 * waits for the DDL, and the leader for the worker, in a cycle that the server cannot see.  pg_dump
 * prevents that with NOWAIT, but only for the table that a worker copies.  The cold rows of a
 * partition, and the count of all rows, need the other partitions and their parent too.
 */
#include "postgres.h"

#include "catalog/pg_inherits.h"
#include "tcop/tcopprot.h"
#include "utils/lsyscache.h"

#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/dump_locks.h"
#include "pg/util/compat.h"
#include "pg/util/relation_locks.h"

/* Long enough for the worker, and for most DDL that has a lock_timeout, to give up */
#define PATIENCE_MS 5000

void
dump_locks_acquire(Oid relid)
{
	/* pg_dump sets this restriction in each of its sessions. */
	bool		is_dump = restrict_nonsystem_relation_kind != 0;
	const Mirror *mirror = is_dump ? transparent_mirror_containing(relid) : NULL;

	if (mirror == NULL)
		return;
	foreach_oid(table, find_all_inheritors(mirror->source, NoLock, NULL))
	{
		if (!lock_relation_within(table, AccessShareLock, PATIENCE_MS))
			ereport(ERROR,
					errcode(ERRCODE_LOCK_NOT_AVAILABLE),
					errmsg("could not obtain lock on relation \"%s\"", get_rel_name(table)),
					errdetail("Another session has requested an ACCESS EXCLUSIVE lock, and may be waiting for this dump."),
					errhint("Repeat the dump, or run it without --jobs."));
	}
}
