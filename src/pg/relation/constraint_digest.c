/*
 * Recognizing the snapshots that were committed under a foreign table's present constraints.
 *
 * After a TRUNCATE or a compaction, a rollback restores every file, and validating them would
 * read the whole table.  So each commit records a hash of the types, constraints and options in
 * force.  Constraints count by OID, since users add one again to check another engine's rows.
 *
 * A commit checks only its own rows, so it keeps the digest only if its parent has it too or is
 * empty (see SUMMARY_CONSTRAINTS).  A parent with an earlier digest of ours does not suffice, since
 * another engine may have rolled back to it after ALTER TABLE validated a later snapshot.
 * After such a command, a table with rows therefore gets no digest until it has been emptied.
 *
 * Partition bounds are not covered.  They depend on other tables, which COMMIT must not lock.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_type.h"
#include "foreign/foreign.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "base/hash.h"
#include "pg/datum/typemap.h"
#include "pg/relation/constraint_digest.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "table/history.h"
#include "table/stored_keys.h"

static void
describe_constraints(StringInfo out, Oid index, AttrNumber column, Oid owner)
{
	SysScanDesc scan = system_scan(ConstraintRelationId, index, column, owner, NULL);
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(tuple);

		appendStringInfo(out, " %u %d", form->oid, form->convalidated);
	}
}

/* Describes a table's or composite type's attributes, and returns their user-defined types. */
static List *
describe_attributes(StringInfo out, Oid relid)
{
	List	   *types = NIL;
	HeapTuple	tuple;

	for (int i = 1; (tuple = SearchSysCache2(ATTNUM, ObjectIdGetDatum(relid), Int16GetDatum(i)));
		 i++)
	{
		Form_pg_attribute column = (Form_pg_attribute) GETSTRUCT(tuple);

		appendStringInfo(out, " %u %d %d %u %s", column->atttypid, column->atttypmod,
						 column->attnotnull,
						 column->attgenerated ? GetAttrDefaultOid(relid, i) : InvalidOid,
						 nodeToString(GetForeignColumnOptions(relid, i)));
		if (column->atttypid >= FirstNormalObjectId)
			types = list_concat_unique_oid(types, typemap_contained_types(column->atttypid));
		ReleaseSysCache(tuple);
	}
	return types;
}

char *
constraint_digest(const LakeRelation *relation, const char *branch)
{
	Oid			relid = relation->relid;
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake constraint digest",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	StringInfo	out = makeStringInfo();
	uint64		hash;
	ListCell   *cell;

	appendStringInfo(out, "%d %s ", relation->table->schema->id, branch);
	if (SearchSysCacheExists1(FOREIGNTABLEREL, ObjectIdGetDatum(relid)))
		appendStringInfoString(out, nodeToString(GetForeignTable(relid)->options));
	describe_constraints(out, ConstraintRelidTypidNameIndexId, Anum_pg_constraint_conrelid, relid);
	foreach(cell, describe_attributes(out, relid))
	{
		Form_pg_type type = (Form_pg_type) GETSTRUCT(system_cached_row(TYPEOID, lfirst_oid(cell)));

		appendStringInfo(out, " %d", type->typnotnull);
		describe_constraints(out, ConstraintTypidIndexId, Anum_pg_constraint_contypid, type->oid);
		(void) describe_attributes(out, type->typrelid);
	}
	hash = hash_xxh64(out->data, out->len, relid);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
	return psprintf("%016llx", (unsigned long long) hash);
}

bool
constraint_digest_matches(const LakeRelation *relation, const char *branch, int64 snapshot_id)
{
	LakeArena  *arena = lake_current_arena();
	SnapshotIterator *iterator;
	const SnapshotInfo *info;

	/* Not every format numbers its schemas. */
	if (!lake_schema_equal(relation_snapshot_schema(relation, snapshot_id),
						   relation->table->schema))
		return false;
	iterator = table_snapshots(arena, relation->table, relation->store);
	if (iterator->seek != NULL)
		(void) iterator->seek(iterator, snapshot_id);
	else if (iterator->skip_to != NULL)
		iterator->skip_to(iterator, snapshot_id);
	info = snapshot_iterator_next(iterator, arena);
	return info != NULL && info->id == snapshot_id &&
		strings_equal(snapshot_summary_value(info, SUMMARY_CONSTRAINTS),
					  constraint_digest(relation, branch));
}
