/*
 * The differences between PostgreSQL 15 through 19 in direct access to tables and indexes.
 */
#ifndef LAKE_COMPAT_HEAP_H
#define LAKE_COMPAT_HEAP_H

#include "access/genam.h"
#include "access/tableam.h"
#include "catalog/index.h"
#include "executor/executor.h"
#include "utils/rel.h"
#include "utils/tuplesort.h"

#include "pg/util/compat.h"

/* PostgreSQL 19 checks most references of a foreign key without planning a query. */
#define COMPAT_CHECKS_REFERENCES_BY_QUERY (PG_VERSION_NUM < 190000)

/* Returns the OID of the table of a PgStat_TableXactStatus. */
#if PG_VERSION_NUM >= 160000
#define compat_counted_table(status) ((status)->parent->id)
#else
#define compat_counted_table(status) ((status)->parent->t_id)
#endif

/* Returns, for each column of the second descriptor, its number in the first. */
#if PG_VERSION_NUM >= 160000
#define compat_map_by_name(first, second) build_attrmap_by_name(first, second, false)
#else
#define compat_map_by_name build_attrmap_by_name
#endif

/* Would a row violate none of the listed indexes?  If it would, sets *other to the other row. */
#if PG_VERSION_NUM >= 180000
#define compat_fits_indexes(table, row, estate, other, indexes) \
	ExecCheckIndexConstraints(table, row, estate, other, &(ItemPointerData) {0}, indexes)
#else
#define compat_fits_indexes ExecCheckIndexConstraints
#endif

/* The parameters of ExecutorCheckPerms_hook */
#if PG_VERSION_NUM >= 160000
#define COMPAT_CHECK_PERMS_PARAMETERS List *range_table, List *permissions, bool reports
#define COMPAT_CHECK_PERMS_ARGUMENTS range_table, permissions, reports
#else
#define COMPAT_CHECK_PERMS_PARAMETERS List *range_table, bool reports
#define COMPAT_CHECK_PERMS_ARGUMENTS range_table, reports
#endif

#if PG_VERSION_NUM >= 190000
#define compat_begin_index_scan(rel, index, snapshot, keys) \
	index_beginscan(rel, index, snapshot, NULL, keys, 0, SO_NONE)
#elif PG_VERSION_NUM >= 180000
#define compat_begin_index_scan(rel, index, snapshot, keys) \
	index_beginscan(rel, index, snapshot, NULL, keys, 0)
#else
#define compat_begin_index_scan(rel, index, snapshot, keys) \
	index_beginscan(rel, index, snapshot, keys, 0)
#endif

/* Like compat_try_delete() for a row that moves, but waits for other transactions' locks. */
static inline bool
compat_delete_moved_row(Relation rel, ItemPointer tid, Snapshot snapshot)
{
	CommandId	command = GetCurrentCommandId(true);
	TM_FailureData failure;

#if PG_VERSION_NUM >= 190000
	return table_tuple_delete(rel, tid, command, TABLE_DELETE_CHANGING_PARTITION, snapshot,
							  InvalidSnapshot, true, &failure) == TM_Ok;
#else
	return table_tuple_delete(rel, tid, command, snapshot, InvalidSnapshot, true, &failure,
							  true) == TM_Ok;
#endif
}

/* Indexes a new row.  Returns the OIDs of the deferrable unique indexes that it may violate. */
static inline List *
compat_index_new_row(ResultRelInfo *table, TupleTableSlot *row, EState *estate)
{
#if PG_VERSION_NUM >= 190000
	return ExecInsertIndexTuples(table, estate, 0, row, NIL, NULL);
#elif PG_VERSION_NUM >= 160000
	return ExecInsertIndexTuples(table, row, estate, false, false, NULL, NIL, false);
#else
	return ExecInsertIndexTuples(table, row, estate, false, false, NULL, NIL);
#endif
}

/*
 * Replaces a locked tuple by a copy, which the slot then holds.  Returns whether that needs index
 * entries.
 */
static inline bool
compat_renew_row(Relation rel, TupleTableSlot *row, CommandId command)
{
	ItemPointerData tid = row->tts_tid;
	TM_FailureData failure;
	LockTupleMode mode;
#if PG_VERSION_NUM >= 160000
	TU_UpdateIndexes indexes;
#else
	bool		indexes;
#endif

	ExecMaterializeSlot(row);
	if (table_tuple_update(rel, &tid, row, command,
#if PG_VERSION_NUM >= 190000
						   0,
#endif
						   InvalidSnapshot, InvalidSnapshot, true, &failure, &mode,
						   &indexes) != TM_Ok)
		elog(ERROR, "could not update a locked row");
	return indexes != 0;
}

/* The length of the array of replication slots.  REPACK has its own since PostgreSQL 19. */
#if PG_VERSION_NUM >= 190000
#define compat_replication_slot_count() (max_replication_slots + max_repack_replication_slots)
#else
#define compat_replication_slot_count() max_replication_slots
#endif

/* Renamed in PostgreSQL 16 */
#if PG_VERSION_NUM < 160000
#define RelationSetNewRelfilenumber RelationSetNewRelfilenode
#endif

/* Rebuilds the indexes of a table and of its TOAST table. */
static inline void
compat_reindex_table(Oid relid)
{
	ReindexParams params = {0};

#if PG_VERSION_NUM >= 170000
	(void) reindex_relation(NULL, relid, REINDEX_REL_PROCESS_TOAST, &params);
#else
	(void) reindex_relation(relid, REINDEX_REL_PROCESS_TOAST, &params);
#endif
}

/* Fetches the next value of a sort of non-null Datums that are passed by value. */
static inline bool
compat_next_sorted_value(Tuplesortstate *sort, Datum *value)
{
	bool		is_null;

#if PG_VERSION_NUM >= 160000
	return tuplesort_getdatum(sort, true, false, value, &is_null, NULL);
#else
	return tuplesort_getdatum(sort, true, value, &is_null, NULL);
#endif
}

#endif							/* LAKE_COMPAT_HEAP_H */
