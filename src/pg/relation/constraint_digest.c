/*
 * Recognizing the snapshots that were committed under a foreign table's present constraints.
 *
 * After a TRUNCATE or a compaction, a rollback restores every file, and validating them would
 * read the whole table.  So each commit records a hash of the types, constraints and options in
 * force.  Constraints count by OID, since users add one again to check another engine's rows.
 *
 * A commit vouches only for its own rows.  The digest therefore begins with a hash of the foreign
 * table and the branch, which the snapshot's ancestors must share.
 *
 * Partition bounds are not covered.  They depend on other tables, which COMMIT must not lock.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_type.h"
#include "foreign/foreign.h"
#include "utils/syscache.h"

#include "base/hash.h"
#include "pg/datum/typemap.h"
#include "pg/relation/constraint_digest.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "table/history.h"

#define WRITER_DIGITS 8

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

	for (int i = 1; (tuple = SearchSysCache2(ATTNUM, ObjectIdGetDatum(relid), Int16GetDatum(i))); i++)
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
constraint_digest(Oid relid, const char *branch)
{
	StringInfo	out = makeStringInfo();
	uint32		writer = (uint32) hash_xxh64(branch, strlen(branch), relid);
	ListCell   *cell;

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
	return psprintf("%0*x%016llx", WRITER_DIGITS, writer,
					(unsigned long long) hash_xxh64(out->data, out->len, 0));
}

/* Compactions add none, and neither do the versions that create or alter a Delta table. */
static bool
may_add_rows(const SnapshotInfo *info)
{
	return !snapshot_has_operation(info, "replace") &&
		(info->label == NULL || !strings_equal(snapshot_summary_value(info, "added-data-files"), "0"));
}

bool
constraint_digest_matches(const LakeRelation *relation, const char *branch, int64 snapshot_id,
						  double max_summaries)
{
	LakeArena  *arena = lake_current_arena();
	const char *expected = constraint_digest(relation->relid, branch);
	const SnapshotIndex *index = table_snapshot_index(arena, relation->table, relation->store);
	const bool *is_ancestor = snapshot_index_ancestors(arena, index, snapshot_id);
	SnapshotIterator *iterator;
	const SnapshotInfo *info;
	bool		matches = snapshot_index_find(index, snapshot_id) != NULL && index->count <= max_summaries;

	/*
	 * ALTER TABLE ends earlier writes after the catalog, but not the schema,
	 * has changed.
	 */
	if (!matches ||
		!lake_schema_equal(relation_snapshot_schema(relation, snapshot_id), relation->table->schema))
		return false;
	iterator = table_snapshots(arena, relation->table, relation->store);
	arena = lake_arena_create(arena, "lake snapshot summary");
	while (matches && (info = snapshot_iterator_next(iterator, arena)) != NULL)
	{
		const SnapshotInfo *entry = snapshot_index_find(index, info->id);
		const char *digest = snapshot_summary_value(info, SUMMARY_CONSTRAINTS);

		if (info->id == snapshot_id)
			matches = strings_equal(digest, expected);
		else if (entry != NULL && is_ancestor[entry - index->snapshots] && may_add_rows(info))
			matches = digest != NULL && strncmp(digest, expected, WRITER_DIGITS) == 0;
		lake_arena_reset(arena);
	}
	lake_arena_destroy(arena);
	return matches;
}
