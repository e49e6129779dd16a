/*
 * Verifying the new constraints of a transparent table on its cold rows.
 *
 * The server verifies a constraint by scanning the heap.  Once the command has ended, this module
 * finds the new constraints, and verify_rows.c repeats their verification on the whole table.  They
 * are enforced for new rows by then, so no violation can slip in.
 *
 * Existing keys can be violated too: by rows from a time when they covered only the heap, and by
 * another engine's commit.  The worker looks for such rows once, and lake.mirrors reports them.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/partition.h"
#include "catalog/pg_am.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_trigger.h"
#include "commands/trigger.h"
#include "utils/rel.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/mirror/cold/cold_version.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/empty_partition.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/cold_constraints.h"
#include "pg/mirror/transparent/verify_rows.h"
#include "pg/util/compat.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

/* ---- new constraints ---- */

/* Has an index become valid since a snapshot?  If that is NULL, every valid index counts. */
static bool
is_new_index(Relation index, Snapshot before)
{
	HeapTuple	old = before == NULL ? NULL :
		system_row(IndexRelationId, IndexRelidIndexId, RelationGetRelid(index), before);

	return index->rd_index->indisvalid &&
		(old == NULL || !((Form_pg_index) GETSTRUCT(old))->indisvalid);
}

/*
 * Is this a unique index that has become valid since a snapshot?  skips_inherited excludes the
 * partitions of a parent's index.
 */
static bool
needs_verification(Relation index, Snapshot before, bool skips_inherited)
{
	return index->rd_index->indisunique && index->rd_rel->relam == BTREE_AM_OID &&
		!(skips_inherited && index->rd_rel->relispartition) && is_new_index(index, before);
}

/* Verifies the indexes of a table that needs_verification() selects. */
static void
verify_indexes(const Verification *self, Snapshot before, bool skips_inherited)
{
	foreach_oid(oid, RelationGetIndexList(self->rel))
	{
		Relation	index = index_open(oid, AccessShareLock);

		if (needs_verification(index, before, skips_inherited))
			verify_index(self, index);
		index_close(index, AccessShareLock);
	}
}

/* Returns the names of a table's NOT NULL columns as Strings, under a snapshot or as of now. */
static List *
not_null_columns(Oid relid, Snapshot snapshot)
{
	SysScanDesc scan = system_scan(AttributeRelationId, AttributeRelidNumIndexId,
								   Anum_pg_attribute_attrelid, relid, snapshot);
	List	   *names = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_attribute column = (Form_pg_attribute) GETSTRUCT(row);

		if (column->attnum > 0 && column->attnotnull)
			names = lappend(names, makeString(pstrdup(NameStr(column->attname))));
	}
	return names;
}

/* Verifies a partition's own NOT NULL columns, except for those that it had under a snapshot. */
static void
verify_not_null_columns(const Verification *self, Snapshot before)
{
	Oid			relid = RelationGetRelid(self->rel);
	List	   *known = list_concat(not_null_columns(get_partition_parent(relid, true), NULL),
									before != NULL ? not_null_columns(relid, before) : NIL);

	foreach_node(String, added, list_difference(not_null_columns(relid, NULL), known))
		verify_not_null(self, strVal(added));
}

/* Returns the mirror of a transparent table or of its partition, if it may have cold rows. */
static Mirror *
mirror_to_verify(Oid relid)
{
	Mirror	   *mirror = transparent_mirror_containing(relid);

	if (mirror == NULL || mirror->phase != MIRROR_TIERED || !mirror_has_cold_rows(mirror))
		return NULL;
	return mirror;
}

/* Returns the OIDs of the foreign keys that refer to a table. */
static List *
referring_constraints(Oid relid)
{
	SysScanDesc scan = system_scan(TriggerRelationId, TriggerRelidNameIndexId,
								   Anum_pg_trigger_tgrelid, relid, NULL);
	List	   *constraints = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_trigger trigger = (Form_pg_trigger) GETSTRUCT(row);

		if (RI_FKey_trigger_type(trigger->tgfoid) == RI_TRIGGER_PK)
			constraints = list_append_unique_oid(constraints, trigger->tgconstraint);
	}
	return constraints;
}

/*
 * Verifies the foreign keys that other tables have gained on a table since a snapshot.  ALTER
 * COLUMN TYPE creates those again, and the command does not report their tables.
 */
static void
verify_referrers(Oid relid, Snapshot before)
{
	foreach_oid(oid, referring_constraints(relid))
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(system_cached_row(CONSTROID, oid));

		if (form->convalidated && !OidIsValid(form->conparentid) && form->conrelid != relid &&
			system_row(ConstraintRelationId, ConstraintOidIndexId, oid, before) == NULL &&
			(mirror_to_verify(relid) != NULL || mirror_to_verify(form->conrelid) != NULL))
			verify_reference(form);
	}
}

/* Returns copies of the rows of the table's own constraints that are valid since a snapshot. */
static List *
new_constraints(Oid relid, Snapshot before)
{
	SysScanDesc scan = system_scan(ConstraintRelationId, ConstraintRelidTypidNameIndexId,
								   Anum_pg_constraint_conrelid, relid, NULL);
	List	   *constraints = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(row);
		HeapTuple	old = before == NULL ? NULL :
			system_row(ConstraintRelationId, ConstraintOidIndexId, form->oid, before);
		bool		was_valid = old != NULL && ((Form_pg_constraint) GETSTRUCT(old))->convalidated;

		if (form->convalidated && !was_valid && form->coninhcount == 0)
			constraints = lappend(constraints, heap_copytuple(row));
	}
	return constraints;
}

/* ---- all keys ---- */

/* One unique index or foreign key of a table that has been tiered for some time */
typedef struct ExistingKey
{
	const Verification *table;
	Relation	index;
	Form_pg_constraint reference;	/* if index is NULL */
} ExistingKey;

/* lake_try callback: verifies the ExistingKey arg. */
static void
verify_existing_key(void *arg)
{
	const ExistingKey *key = arg;

	if (key->index != NULL)
		verify_index(key->table, key->index);
	else
		verify_reference(key->reference);
}

/*
 * Returns the error for rows that violate a key, or NULL.  Skips a key whose verification needs
 * privileges that the user lacks, or a function that the worker must not run.
 */
static ErrorData *
find_violation(ExistingKey key)
{
	ErrorData  *error = lake_try(verify_existing_key, &key);

	if (error == NULL || error->sqlerrcode == ERRCODE_INSUFFICIENT_PRIVILEGE)
		return NULL;
	if (error->sqlerrcode != ERRCODE_UNIQUE_VIOLATION &&
		error->sqlerrcode != ERRCODE_FOREIGN_KEY_VIOLATION)
		ReThrowError(error);
	error->message = psprintf(_("existing rows of table \"%s\" violate constraint \"%s\""),
							  error->table_name, error->constraint_name);
	return error;
}

/* Likewise, for the first unique index that has duplicates, in a source or its partitions. */
static ErrorData *
find_duplicate(const Mirror *mirror)
{
	Verification self = {mirror, table_open(mirror->source, AccessShareLock)};
	ErrorData  *error = NULL;

	foreach_oid(relid, mirror_source_tables(mirror->source, AccessShareLock))
	{
		self.rel = table_open(relid, NoLock);
		foreach_oid(oid, RelationGetIndexList(self.rel))
		{
			Relation	index = index_open(oid, AccessShareLock);

			if (error == NULL && needs_verification(index, NULL, true))
				error = find_violation((ExistingKey) {&self, index});
			index_close(index, AccessShareLock);
		}
		table_close(self.rel, NoLock);
	}
	table_close(self.source, NoLock);
	return error;
}

/*
 * Likewise, for the foreign keys from and to a source.  Skips those whose referenced rows a policy
 * could hide.
 */
static ErrorData *
find_orphan(const Mirror *mirror)
{
	List	   *constraints = referring_constraints(mirror->source);
	Relation	source = table_open(mirror->source, AccessShareLock);

	foreach_node(ForeignKeyCacheInfo, key, RelationGetFKeyList(source))
		constraints = list_append_unique_oid(constraints, key->conoid);
	table_close(source, NoLock);
	foreach_oid(oid, constraints)
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(system_cached_row(CONSTROID, oid));
		ErrorData  *error;

		if (!form->convalidated || OidIsValid(form->conparentid) ||
			check_enable_rls(form->confrelid, InvalidOid, true) == RLS_ENABLED)
			continue;
		error = find_violation((ExistingKey) {.reference = form});
		if (error != NULL)
			return error;
	}
	return NULL;
}

/* Likewise, for all keys of a transparent table. */
static ErrorData *
find_any_violation(Oid source)
{
	const Mirror *mirror = mirror_to_verify(source);
	ErrorData  *error;

	if (mirror == NULL)
		return NULL;
	error = find_duplicate(mirror);
	return error != NULL ? error : find_orphan(mirror);
}

/* ---- entry points ---- */

void
cold_constraints_verify_keys(Oid source)
{
	const ErrorData *error = find_any_violation(source);

	if (error != NULL)
		ereport(ERROR,
				errcode(error->sqlerrcode),
				errmsg_internal("%s", error->message),
				error->detail != NULL ? errdetail_internal("%s", error->detail) : 0,
				errhint("Delete or change those rows first: cold ones in the mirror, and hot ones in the table."));
}

void
cold_constraints_record_violation(Oid target, bool repeats)
{
	const Mirror *mirror = mirror_get(target);
	const char *known = cold_version_violation(target, NULL);
	Snapshot	snapshot;

	if (mirror == NULL || !mirror_is_transparent(mirror) ||
		(known != NULL && (known[0] == '\0' || !repeats)))
		return;
	mirror = refresh_lock(target);
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	if (mirror != NULL && cold_version_is_known(target, snapshot))
	{
		SavedIdentity caller = mirror_become_owner(mirror);
		const ErrorData *error = find_any_violation(mirror->source);

		identity_restore(&caller);
		cold_version_set_violation(target, snapshot, error == NULL ? "" : error_text(error));
	}
	UnregisterSnapshot(snapshot);
}

/*
 * Verifies the constraints that one table has gained.  With has_new_values, also verifies the NOT
 * NULL columns that it had before.
 */
static void
verify_table(const Mirror *mirror, Oid relid, Snapshot before, bool has_new_values)
{
	Verification self = {
		mirror, table_open(mirror->source, AccessShareLock), table_open(relid, AccessShareLock)
	};

	/* The rows of an attached table can collide in the parent's indexes. */
	verify_indexes(&self, before, before != NULL || partition_page_count(relid) == 0);
	if (self.rel != self.source)
		verify_not_null_columns(&self, has_new_values ? NULL : before);
	foreach_ptr(HeapTupleData, row, new_constraints(relid, before))
	{
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(row);

		if (form->contype == CONSTRAINT_CHECK)
			verify_check(&self, row);
		else if (form->contype == CONSTRAINT_FOREIGN && self.rel == self.source)
			verify_reference(form);
	}
	table_close(self.rel, NoLock);
	table_close(self.source, NoLock);
}

void
cold_constraints_verify(Oid relid, Snapshot before, bool has_new_values)
{
	const Mirror *mirror = mirror_to_verify(relid);

	if (before != NULL && transparency_is_in_use())
		verify_referrers(relid, before);
	if (mirror == NULL)
		return;
	foreach_oid(table, has_new_values ?
				mirror_source_tables(relid, AccessShareLock) : list_make1_oid(relid))
		verify_table(mirror, table, before, has_new_values);
}

void
cold_constraints_verify_domain(Oid relid, Oid domain)
{
	Verification self = {.mirror = mirror_to_verify(relid)};

	if (self.mirror == NULL || self.mirror->source != relid)
		return;
	self.source = self.rel = table_open(relid, ShareLock);
	verify_domain(&self, domain);
	table_close(self.source, NoLock);
}
